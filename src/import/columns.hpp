#pragma once
/// \file
/// Finds the meaning of a table's columns from their names, and the system that exported the table.
#include <cstddef>
#include <string>
#include <vector>

#include "import/raw_book.hpp"

namespace bookstore::shop::files {

/// `own` is book_csv_header().
enum class System { unknown, own, shopify, woocommerce, square, goodreads };

struct Column {
    std::size_t index = 0;
    std::string name;
    Field field;
    std::size_t rank = 0;   ///< among the columns of one field, lower is better
    std::string currency;   ///< in the name of a price: "Price (EUR)"
    bool is_plural = false; ///< "Authors", whose commas may separate names
};

struct Columns {
    System system = System::unknown;
    std::vector<Column> taken;        ///< by rank; some fields have several
    std::vector<std::string> ignored; ///< names
    std::string duplicate;            ///< a name that leaves open which of two columns to take
    std::string other_quantity;       ///< the name of a column of copies beside the one that is taken

    /// The best column of a field, or null.
    const Column* find(Field field) const;
    /// The number of different fields of a book.
    std::size_t score() const;
    /// Whether there is an id, an ISBN or a title.
    bool identify_books() const;
    /// "title from 'Name', price from 'RRP'", without the columns that have their field's name.
    std::string renamed() const;
};

/// CatalogFileOptions::columns takes precedence over the usual names. Accepts names that are not UTF-8.
Columns columns_named(const std::vector<Cell>& names, const CatalogFileOptions& options);

/// The field for which `name` is a usual name in any system; else empty.
Field usual_field(std::string_view name);

/// `text` for comparison: case-folded, without surrounding blanks.
std::string folded(std::string_view text);

} // namespace bookstore::shop::files
