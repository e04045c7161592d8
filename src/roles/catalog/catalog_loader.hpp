#pragma once
/// \file
/// Reads the first catalogue of a shop, in parts that fit in one command each.
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/shop/book.hpp>
#include <bookstore/shop/commands.hpp>
#include <bookstore/shop/files/catalog_file.hpp>

namespace bookstore::roles::catalog {

/// Reads a catalogue file (bookstore/shop/files/catalog_file.hpp) or the default catalogue. A file always
/// gives the same parts, so that a new leader can continue. A book without an id gets the highest id before
/// it plus 1.
class CatalogLoader {
public:
    /// An empty `file` stands for the default catalogue, or with `start_empty` for one without books. Prices
    /// are in `currency`. Throws std::runtime_error for an invalid file.
    CatalogLoader(const std::filesystem::path& file, std::string_view currency, bool start_empty = false);

    /// The next part; nothing after the last. Throws std::runtime_error "FILE: line N: problem" for an
    /// invalid row, and for a file without books.
    std::optional<shop::LoadCatalog> next();
    /// The number of the part that next() returns.
    std::uint64_t next_number() const { return number_; }

private:
    std::optional<shop::Book> read_book();

    std::string file_;
    std::optional<shop::CatalogFile> rows_;
    std::vector<shop::Book> defaults_; ///< of the default catalogue, in reverse
    std::optional<shop::Book> ahead_;  ///< read already, to know whether a part is the last
    shop::TakenCodes codes_;
    std::uint64_t number_ = 0;
    bool finished_ = false;
};

/// Reads the whole file. Throws as CatalogLoader.
void check_catalog_file(const std::filesystem::path& file, std::string_view currency);

} // namespace bookstore::roles::catalog
