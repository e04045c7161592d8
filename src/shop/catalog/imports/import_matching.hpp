#pragma once

/// \file
/// Finds the book that a row of a file means. docs/use/file-formats.md has the rules.

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {

struct RowMatch {
    Inventory::Books books = {};             ///< none: a new book; several: any of them
    bool doubtful = false;                   ///< the row may also be a new book
    std::optional<std::size_t> repeats = {}; ///< the row that has got the same book
};

/// The row with the defaults. They help to recognise a book, so that a repetition finds what was added.
Book with_defaults(const ImportBooks& import, const record::Patch<ImportedBook>& row);

/// One match for each row. A book goes to the row that names it most exactly, and among equals to the first.
/// `adds_up`: the rows are quantities.
std::vector<RowMatch> match_rows(const Catalog& catalog, const ImportBooks& import, bool adds_up);

/// Whether the row would turn `book`, which it has matched, into another book. `takes_title`: it may rename
/// it.
bool names_other_book(const Catalog& catalog, const ImportedBook& row, const Book& book, bool takes_title);

/// "Cloth" of "Cloth, Vol. 2", as the reader writes a column Volume. Also knows "Band 2" and "II".
std::string without_volume(const std::string& variant);

/// Whether a condition has a dealer's grade, such as "Very good". "OK" may describe a parcel of new books.
bool names_used_state(const std::string& condition);

/// Whether a price halves or doubles, at least.
constexpr bool price_jumps(std::int64_t from, std::int64_t to) {
    return from > 0 && (to >= 2 * from || 2 * to <= from);
}

} // namespace bookstore::shop
