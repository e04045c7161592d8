#pragma once
/// \file
/// Files that hold tokens, so that none stands in the configuration or on a command line.
///
/// A file has one entry a line, `TOKEN` or `NAME: TOKEN`; `#` begins a comment. A token has 16 to 512 of the
/// characters that RFC 6750 allows: letters, digits and - . _ ~ + / =. Only the owner and the group may have
/// access to the file. Errors are std::invalid_argument: they name the line and never quote a token.
#include <filesystem>
#include <string>
#include <vector>

#include <bookstore/platform/http/router.hpp>

namespace bookstore::cluster {

/// The token of a file with one entry.
std::string read_secret(const std::filesystem::path& file);

/// A key or password that another service has issued: the only line of the file, of any characters, without
/// white space at its ends.
std::string read_one_secret(const std::filesystem::path& file);

/// At least one, at most 100, no name and no token twice. An entry without a name counts as "admin".
std::vector<http::Administrator> read_administrators(const std::filesystem::path& file);

} // namespace bookstore::cluster
