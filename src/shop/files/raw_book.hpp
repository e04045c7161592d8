#pragma once
/// \file
/// The common result of the readers of all formats: a book's values as text, before they are checked.
#include "shop/files/cells.hpp"
#include "shop/files/rows/text_records.hpp"

namespace bookstore::shop::files {

/// A literal: the name of a field of Book, "price", or the role of a column in another system's export.
using Field = std::string_view;

/// Visits the fields of a book that a file can give.
constexpr void for_each_column(auto visit) {
    record::for_each_field<Book>([&]<typename F>(F field) {
        if constexpr (!F::rules.read_only && !F::rules.hidden) visit(field);
    });
}

/// The field with this name, "price", "purchase_discount" or "purchase_total". Empty if there is none.
Field field_named(std::string_view name);
/// Whether the field or role gives what the shop pays. "purchase_total" is for all copies of the line.
bool is_purchase_field(Field field);

struct Remark {
    static constexpr std::size_t bytes_max = 200;
    /// The kind of remark:
    /// - "status", "remark" or "total": the text is from a column with that role.
    /// - "heading" or "title": a heading or the title raises a doubt. "title" also covers the whole file.
    /// - "text": the line has no book.
    /// - "amount": a delivery's line does not add up.
    /// - "unfollowed": a cell of an export would change an amount, but the import does not apply it.
    /// A cell of any other column has one of these roles, or an empty one:
    /// - "pack" or "carton": the quantity may count packs or cartons.
    /// - "detail": the column has a Column::kind.
    /// - "odd": the value is not Column::usual.
    Field role;
    std::string column, text;
    bool is_constant = false; ///< all sampled rows have this text in this column
};

struct RawBook {
    std::uint64_t line = 0;
    std::map<Field, Cell> cells; ///< normalised and not empty
    /// The candidates for the ISBN, best first: "isbn", "barcode" (may be another EAN) or "sku" (anything).
    std::vector<std::pair<Field, std::string>> codes;
    std::vector<std::string> authors;
    std::vector<RowProblem> problems; ///< with any, the values are not examined
    std::string currency;             ///< the price's, if the file names it outside the cell
    std::string why_no_price;
    std::string form;        ///< BookRow::form
    bool keeps_cost = false; ///< BookRow::keeps_cost
    bool from_spreadsheet = false;
    bool is_foreign = false;     ///< a heading names another currency than the shop's
    bool is_own = false;         ///< from the shop's export
    bool lists_supplied = false; ///< the name of the stock's column says that these copies came
    bool left_out = false;       ///< BookRow::left_out
    bool if_known = false;       ///< BookRow::if_known
    bool is_confirmed = false;   ///< Columns::confirms
    std::vector<Remark> remarks;

    /// Keeps an earlier value of the field. Ignores a blank one.
    void put(Field field, const Cell& cell);
    void add_author(std::string_view name);
    void refuse(std::string_view code, Field field, std::string reason, std::string value = {}) {
        problems.push_back(
            {line, std::string(field), std::move(reason), std::string(code), std::move(value)});
    }

    bool has(Field field) const { return cells.contains(field); }
    /// Empty if the field has no value.
    std::string_view text(Field field) const;
};

/// Returns nothing at the end. Throws CatalogFileError.
using RawBooks = std::function<std::optional<RawBook>()>;

/// The findings about a file beside its books. Memory does not grow with the number of rows.
class Notes {
public:
    static constexpr std::size_t notes_max = 100;

    /// Ignores a repetition.
    void add(std::string_view code, const std::string& sentence, std::string_view value = {});
    /// Counts the rows to which `what` applies: "line 3 ('a.jpg') and 11 more: what."
    void count(std::string_view code, std::uint64_t line, const std::string& what,
               std::string_view example = {});
    void add_remark(RowRemark remark);
    void ignore_column(const std::string& name);
    /// The line of the next record, which begins in `line`. The staff names records by it, so it is unique.
    std::uint64_t own_line(std::uint64_t line);

    std::vector<FileNote> all() const;
    const std::vector<std::string>& ignored_columns() const { return ignored_; }

    std::vector<FileColumn> columns;
    std::vector<ColumnDoubt> doubts;
    std::vector<RowRemark> remarks;
    bool counts_shelf = false;
    bool has_shelves = false; ///< a column tells where the copies stand

private:
    FileNote* find_or_add(std::string_view code, const std::string& text, std::string_view value);

    std::vector<FileNote> notes_; ///< their texts do not name the rows yet
    std::vector<std::string> ignored_;
    std::uint64_t last_line_ = 0;
};

// The readers of the formats. Each reads the file's beginning and throws CatalogFileError if that is
// unusable. The arguments must outlive the result.
RawBooks read_csv(TextReader& text, const CatalogFileOptions& options, Notes& notes);
RawBooks read_xlsx(TextReader& bytes, const CatalogFileOptions& options, Notes& notes);
RawBooks read_json(TextReader& text, const CatalogFileOptions& options, Notes& notes);
RawBooks read_onix(TextReader& text, const CatalogFileOptions& options, Notes& notes);

/// Adds the split_authors() of a cell, and notes a comma that may have separated two of them.
void add_authors(RawBook& book, std::string_view text, bool commas, Notes& notes);

/// Whether the text is exactly a status that means "none came", such as "Cancelled".
bool says_not_delivered(std::string_view text);
/// Whether the text may mean that copies did not come, or were counted before.
bool sounds_doubtful(std::string_view text);
/// Whether the text names a beginning or an end that may exclude `today`.
bool names_other_day(std::string_view text, std::string_view today);
/// The code of a note if the text may mean that prices are not today's selling prices; else empty.
std::string_view price_doubt(std::string_view text, const CatalogFileOptions& options);

/// Whether a flaw in this field or role costs only its value, and not the row.
bool is_detail(Field field, const CatalogFileOptions& options);

/// Removes the fields that the options leave out, applies exact statuses and answers, and asks about remarks.
void apply_purpose(RawBook& book, const CatalogFileOptions& options, Notes& notes);

} // namespace bookstore::shop::files
