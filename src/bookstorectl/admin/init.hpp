#pragma once
/// \file
/// The code that `init` and `host` share: both write a folder for each host, and print commands.
#include <cstddef>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace bookstore::ctl {

/// In the current directory.
inline constexpr std::string_view top_folder = "bookstore";
/// In one command.
inline constexpr std::size_t hosts_max = 100;
/// Further hosts get only a frontend, because each purchase waits for a majority.
inline constexpr std::size_t usual_replicas_max = 5;

/// How many of a new shop's hosts get a replica of each group.
std::size_t replicas_on(std::size_t hosts);

/// Names or IP addresses that are safe in paths and shell commands. Throws UsageError.
std::vector<std::string> parse_hosts(const std::vector<std::string>& arguments);

/// bookstored.conf and new secrets for a shop on localhost, by the file's name.
std::map<std::string, std::string> single_host_files();

/// Throws CommandFailed.
void write_file(const std::filesystem::path& file, const std::string& content,
                std::filesystem::perms permissions);

/// Creates `folder`, and writes texts that everybody may read, by their names. Throws CommandFailed.
void write_public_files(const std::filesystem::path& folder, const std::map<std::string, std::string>& files);
/// Throws CommandFailed.
std::string contents_of_file(const std::filesystem::path& file);

} // namespace bookstore::ctl
