#pragma once
/// \file
/// A table's header (header.cpp), and the shapes of the rows below it that are no books (row_shapes.cpp).
#include <deque>

#include "shop/files/columns/columns.hpp"

namespace bookstore::shop::files {

/// So many rows below a header show what its columns hold.
inline constexpr std::size_t sample_rows_max = 20;

class Table {
protected:
    /// `separator` is 0 for a workbook, and a blank for plain text. `options` must outlive this object.
    Table(char separator, const CatalogFileOptions& options) : separator_(separator), options_(options) {}

    /// Throws CatalogFileError if the header lacks a column, or has one twice.
    void check_header(const TextRecord& header) const;
    /// The header is the first row, or pair of rows, with the most known names.
    void find_header(const std::deque<TextRecord>& ahead);
    /// Whether the row has no numbers and names no book, like a row of units.
    bool may_continue_header(const TextRecord& row) const;
    bool is_other_header(const TextRecord& row) const;
    /// Each page of a printed list begins with the same rows.
    bool repeats_top(const TextRecord& row) const;
    bool has_any_of(std::string_view fields, const TextRecord& row) const;
    bool is_in_top(const TextRecord& row) const;
    /// Whether the row has only zeros, errors and FALSE, as formulas give when filled down past the last
    /// book.
    bool has_only_formulas(const TextRecord& row) const;
    /// Whether the row has a code, or a cell that is a whole row with another separator.
    bool has_code(const TextRecord& row) const;
    /// Whether the row is a heading, a footer or a sum, and cannot be a book without its code or number.
    /// `has_sum`: its copies are the sum of rows above it.
    bool is_only_text(const TextRecord& row, bool has_sum) const;
    /// The sign that a separator or a quote of CSV is missing or one too many; else empty.
    std::string misplaced_cells(const TextRecord& row) const;
    /// Whether a stray quote has made one cell of several rows. Prose also has line ends and commas, so in
    /// other columns than the short ones the separators must add up to whole rows, with a number among them.
    bool contains_rows(const std::string& text, std::size_t index) const;
    /// "Total" in the first cell that is neither empty nor the quantity, and only numbers after it.
    bool looks_like_totals(const TextRecord& row) const;

    char separator_;
    const CatalogFileOptions& options_;
    bool counts_copies_ = lists_quantities(options_.purpose);
    bool is_catalogue_ = options_.purpose == Purpose::catalogue;
    std::vector<TextRecord> top_; ///< the header and the rows above it
    /// The header's rows, as a range of indexes into the rows that find_header() was given.
    std::size_t header_first_ = 0, header_end_ = 1;
    std::vector<Cell> names_;
    Columns columns_;
    bool after_totals_ = false, has_isbns_ = false, is_skipped_ = false;
};

/// Whether any cell has an ISBN-13, also a wrong or destroyed one.
bool has_isbn(const TextRecord& row);
/// The cells that are not empty.
std::vector<std::string> texts_in(const std::vector<Cell>& cells);
std::string whole_text(const TextRecord& row);
/// "Subtotal", "Summe" or "Total units"; outside the column of titles also "Novels total".
bool is_label_of_totals(std::string_view text, bool is_title);

// The notes and questions about the columns of a table or an object, in checks/questions.cpp.

/// Adds the columns and their first values to Notes::columns.
void describe_columns(const Columns& columns, const Sample& rows, Notes& notes);
void note_columns(const Columns& columns, Notes& notes);
/// Throws CatalogFileError if a price or a stock would rest on a guess.
void ask_about_guesses(const Columns& columns, const Sample& rows, bool is_workbook,
                       const CatalogFileOptions& options, Notes& notes);
std::string question_of(const Rival& rival, const Columns& columns, Purpose purpose);
/// Throws as soon as the rows show that a second column could be the price or the stock, and differs.
void compare_rivals(Columns& columns, const TextRecord& row, const CatalogFileOptions& options, Notes& notes);

} // namespace bookstore::shop::files
