#pragma once
/// \file
/// A file of books that the command line names: the options for reading it, and reading it more than once.
/// Loop thread only.
#include <cstddef>
#include <cstdint>
#include <memory>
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

/// The file with this name; "-" is the standard input. Throws CatalogFileError.
shop::ByteSource open_input(const std::string& name);

/// Lets the loop notice a signal. Throws CommandFailed after one.
boost::asio::awaitable<void> check_interruption(Context& context);

/// Gives the same bytes several times. The first reading of a pipe copies it to a temporary file without a
/// name.
class RepeatableInput {
public:
    static constexpr std::uint64_t copied_mb_max = 2'048;

    /// `name`: as for open_input().
    explicit RepeatableInput(std::string name, std::uint64_t mb_max = copied_mb_max);

    /// From the beginning. A later source of a pipe ends where the first one has stopped. It and this
    /// function throw CatalogFileError.
    shop::ByteSource open();

private:
    class Copy;
    std::string name_;
    std::uint64_t mb_max_;
    std::shared_ptr<Copy> copy_;
};

/// Whether --rows=unknown=skip leaves out all books that the shop does not have. Throws UsageError.
bool skips_unknown(const Options& options);

} // namespace bookstore::ctl
