#pragma once
/// \file
/// Finds the meaning of a table's columns from their names, and the system that exported the table.
#include <cstddef>
#include <string>
#include <vector>

#include "import/raw_book.hpp"

namespace bookstore::shop::files {

/// `own` is book_csv_header().
enum class System { unknown, own, shopify, woocommerce, square, goodreads, amazon, wix };

struct Column {
    std::size_t index = 0;
    std::string name;
    Field field;
    std::size_t rank = 0;   ///< among the columns of one field, lower is better
    std::string currency;   ///< in the name of a price: "Price (EUR)"
    bool is_plural = false; ///< "Authors", whose commas may separate names
    int weight = 0;         ///< of a price or stock: how clearly the name says so. It counts before the rank.
    bool is_retail = false; ///< of a price: it cannot be a purchase price
    bool is_empty = false;  ///< of a price or stock, in the first rows of a table
    /// Whatever is taken from it, its whole name or its values show that it has a "price", another "amount",
    /// a "percent", the "stock", "ordered" or other "copies", a "backorder", the copies in a "pack" or a
    /// "carton", or a "detail". Else empty.
    Field kind{};
    std::string country{};              ///< of a price in the shop's currency, in lower case: "Preis (A)"
    std::optional<std::string> usual{}; ///< of an unknown column: the value that is no remark
};

/// A column that could give the price or the stock instead of the one that is taken.
struct Rival {
    Field field;                      ///< "price" or "stock"
    std::size_t taken = 0, other = 0; ///< indexes
    /// When the user must choose: never, if it has other values, any copies, other numbers, or fewer copies.
    enum class Asks { never, values, copies, numbers, fewer } asks = Asks::never;
    bool has_value = false, differs = false, is_computed = true; ///< in the rows so far
};

struct Columns {
    System system = System::unknown;
    std::vector<Column> all;          ///< by index
    std::vector<Column> taken;        ///< by rank; some fields have several
    std::vector<std::string> ignored; ///< names
    std::string duplicate;            ///< a name that leaves open which of two columns to take
    std::vector<Rival> rivals;
    std::vector<Column> remarks; ///< by Remark::role; none in a catalogue
    bool counts_shelf = false;   ///< CatalogFile::counts_shelf()
    bool keeps_cost = false;     ///< the price is an invoice's
    bool has_cents_only = false; ///< the prices are whole numbers that are too high for books
    bool is_delivery = false;
    bool confirms = false; ///< the user has named the only column of quantities, which answers remarks

    /// A row of the table with only its remarks.
    RawBook empty_book(const TextRecord& row) const;
    /// The best column of a field, or null.
    const Column* find(Field field) const;
    /// The field that is taken from a column; else empty.
    Field field_at(std::size_t index) const;
    /// Updates `so_far` with a row. Returns the first that differs, unless arithmetic explains it; else null.
    const Rival* open_rival(std::vector<Rival>& so_far, const TextRecord& row,
                            const CatalogFileOptions& options) const;
    /// The number of different fields of a book.
    std::size_t score() const;
    /// Whether there is an id, an ISBN, a SKU or a title.
    bool identify_books() const;
    bool have_isbn() const { return find("isbn") != nullptr || find("barcode") != nullptr; }
    /// "title from 'Name', price from 'RRP'", without the columns that have their field's name.
    std::string renamed() const;
};

/// The first rows below a header.
using Sample = std::vector<const TextRecord*>;

/// Column::rank from which a column has no usual name.
inline constexpr std::size_t guessed_rank = 40'000;
/// Spreadsheets count days from 1900, so a larger number under "Shipped" may be a day.
inline constexpr std::int64_t lowest_day_number = 40'000;

/// Empty also for a dash, which people write for "none".
std::string_view text_at(const TextRecord& row, std::size_t index);

/// CatalogFileOptions::columns takes precedence over the usual names. Accepts names that are not UTF-8.
Columns columns_named(const std::vector<Cell>& names, const CatalogFileOptions& options,
                      const Sample& rows = {});

/// The key of CatalogFileOptions::columns for a column with this field or role; else empty.
Field option_field(Field field);

/// The field for which `name` is a usual name in any system; else empty.
Field usual_field(std::string_view name);

/// Lower-case letters, digits and question marks: "In stock?" is no number of copies.
std::string key_of(std::string_view name);

/// Whether `text` has one of the `words`, such as "due", "back-order" or "cancel*". Use it only to ask.
bool mentions(std::string_view text, std::string_view words);

/// `text` for comparison: case-folded, without surrounding blanks.
std::string folded(std::string_view text);

} // namespace bookstore::shop::files
