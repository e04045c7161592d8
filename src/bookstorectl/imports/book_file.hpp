#pragma once
/// \file
/// Opens a file of books that the command line names, and parses the options for it. Loop thread only.
#include <cstddef>
#include <cstdint>
#include <string>

#include <bookstore/shop/files/catalog_file.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

/// An option such as "title=Titel,stock=Bestand". Throws UsageError.
std::map<std::string, std::string> parse_pairs(const Options& options, const std::string& name);

/// --columns, --defaults, --encoding and --first-id. Throws UsageError.
shop::CatalogFileOptions file_options(const Options& options);

/// Throws UsageError if --rows names a line or a column that `rows`, read to their end, do not have.
void require_answered_lines(const Options& options, const shop::CatalogFile& rows);

/// Sets the locale, the currency and its decimals. Returns why the shop could not be asked; the decimals are
/// then a guess.
boost::asio::awaitable<std::string> find_currency(Context& context, shop::CatalogFileOptions& into);

/// Throws UsageError and CatalogFileError.
shop::CatalogFile open_rows(shop::ByteSource source, shop::CatalogFileOptions options);

/// Opens the file `name`; "-" is the standard input. A pipe may never end, so at most `pipe_mb_max` MB are
/// read from one. Both this function and the returned source throw CatalogFileError.
shop::ByteSource open_input(const std::string& name, std::uint64_t pipe_mb_max = 2'048);

/// Lets the loop notice a signal. Throws CommandFailed after one.
boost::asio::awaitable<void> check_interruption(Context& context);

/// Whether --rows=unknown=skip leaves out all books that the shop does not have. Throws UsageError.
bool skips_unknown(const Options& options);

} // namespace bookstore::ctl
