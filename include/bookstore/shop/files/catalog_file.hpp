#pragma once
/// \file
/// Reads files of books (CSV, JSON, xlsx and ONIX, recognised by their content), and writes CSV that reads
/// back unchanged. docs/use/file-formats.md describes the formats, columns and limits. One thread at a time.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <bookstore/shop/book.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

/// A named column of a table, or a member of JSON objects.
struct FileColumn {
    static constexpr std::size_t values_max = 3;

    std::string name;
    std::string field;               ///< a key of CatalogFileOptions::columns, or "remark"; empty: none
    std::vector<std::string> values; ///< the beginnings of its first values

    static constexpr auto fields() {
        return list(record::field("name", &FileColumn::name), record::field("field", &FileColumn::field),
                    record::field("values", &FileColumn::values));
    }
};

/// Several columns could give one field: the selling price, the stock or the purchase price.
struct ColumnDoubt {
    std::string field;
    std::vector<std::string> columns; ///< names, the likeliest first

    static constexpr auto fields() {
        return list(record::field("field", &ColumnDoubt::field),
                    record::field("columns", &ColumnDoubt::columns));
    }
};

/// A remark on a file. Pages translate it by its `code`.
struct FileNote {
    std::string code;
    std::string text;       ///< a whole sentence in English
    std::string value;      ///< the text in question, in the first such row
    std::uint64_t line = 0; ///< of the first such row; 0 for the whole file
    std::uint64_t rows = 0;

    static constexpr auto fields() {
        return list(field("code", &FileNote::code), field("text", &FileNote::text),
                    field("value", &FileNote::value), field("line", &FileNote::line),
                    field("rows", &FileNote::rows));
    }
};

/// A row with free text beside or above it, or one whose number is not taken as it stands.
struct RowRemark {
    static constexpr std::size_t count_max = 1'000; ///< then a note counts them; only questions pass half

    std::uint64_t line = 0;
    std::string book;    ///< its title, else its code
    std::string number;  ///< the quantity, or the price of a price list
    std::string text;    ///< "Notes: signed"
    std::string outcome; ///< "read", "asked", "not-delivered" or "left-out"; "text" for a line without a book
    std::string column{}; ///< raises the question; a key of CatalogFileOptions::rows

    static constexpr auto fields() {
        using R = RowRemark;
        return list(field("line", &R::line), field("book", &R::book), field("number", &R::number),
                    field("text", &R::text), field("outcome", &R::outcome),
                    field("column", &R::column, {.optional = true}));
    }
};

/// A line of a file, decoded with one encoding.
struct EncodedText {
    std::string encoding, text;

    static constexpr auto fields() {
        return list(record::field("encoding", &EncodedText::encoding),
                    record::field("text", &EncodedText::text));
    }
};

/// A file cannot be read, or not further. what() does not contain the file's name.
class CatalogFileError : public std::runtime_error {
public:
    explicit CatalogFileError(const std::string& text, std::string_view kind = "damaged")
        : runtime_error(text), code(kind) {}

    std::string code; ///< the kind of error, for pages that translate it
    /// Set if the header was read, so that the user can choose other columns.
    std::vector<FileColumn> columns;
    std::vector<ColumnDoubt> doubts;

    /// The fields that the file lacks and that a default can give: "topic", "price". what() names the option.
    std::vector<std::string> missing;
    /// The first unreadable line, decoded with each usual encoding, so that the user can choose one.
    std::vector<EncodedText> encodings;
};

/// Reads at most `size` bytes into `buffer` and returns their number; 0 at the end. Throws CatalogFileError.
using ByteSource = std::function<std::size_t(char* buffer, std::size_t size)>;

/// Throws CatalogFileError when the file cannot be opened or is a folder.
ByteSource open_file(const std::filesystem::path& file);

/// The names of the columns, for messages: "id, title, ..., and stock".
std::string allowed_columns();

struct CatalogFileOptions {
    /// ICU's name for the file's encoding. Empty: that of its byte order mark or XML declaration, else UTF-8.
    std::string encoding;
    /// Maps a field to the file's name for it. The field's own name is then ignored. An empty name
    /// takes no column for the field. "purchase_discount" and "purchase_total" count as fields.
    std::map<std::string, std::string> columns;
    /// Maps a field to the value of empty cells, written as in a cell. Not for id, title, isbn and sku.
    std::map<std::string, std::string> defaults;
    /// Maps a line to "take", "skip" or its copies. "all" stands for the other rows that are a question;
    /// with "ask" for it, a chosen column of quantities answers none of them. Maps a RowRemark::column to
    /// "take", "skip" or "ignore", which takes its rows unless their remark sounds like a status.
    std::map<std::string, std::string> rows;
    /// "price" and "stock", if known books take them from a catalogue. A similar column is then a question.
    std::vector<std::string> updates;
    /// Numbers books without an id, beginning here and continuing after the highest id so far. If not set,
    /// such books keep the id 0.
    std::optional<std::uint64_t> first_id;
    int decimals = 2;           ///< of the shop's currency
    bool rounds_prices = false; ///< to `decimals`
    /// The shop's ISO 4217 code. It selects among the prices of ONIX, and prices that are marked with another
    /// currency are refused. Empty: unknown.
    std::string currency;
    /// The file is a list of changes: a row only needs an id, an ISBN, a SKU or a title.
    bool partial = false;
    /// It decides what the columns mean. Every purpose but a catalogue implies `partial`.
    Purpose purpose = Purpose::catalogue;
    /// Merges rows with the same identity_of() if they are quantities, shelves or equal used copies. Any
    /// other repeated row gets the problem "repeated". There are two exceptions: rows that are far apart in a
    /// price list are left for the shop to compare, and a delivery's rows stay separate if add_copies()
    /// cannot join them.
    bool merges_repeats = false;
    /// YYYY-MM-DD. It selects among the prices of ONIX. Empty: the day on which the message was sent.
    std::string today;
    /// The shop's, such as "de-AT". Its country selects among the prices of ONIX, and its language names the
    /// forms.
    std::string locale;
    /// Books of ONIX, and rows that add up, wait for later rows until they take this much memory.
    std::size_t waiting_bytes_max = 32u << 20;
    /// Hashes that find repeated rows: one for a book, two for its SKU. So many need less than 40 MB.
    std::size_t repeats_max = 3'000'000;
};

struct RowProblem {
    std::uint64_t line = 0; ///< first line of the row, from 1
    std::string field;      ///< empty for the whole row
    std::string reason;     ///< a sentence that names the field
    std::string code{};     ///< the kind of reason, for pages that translate it
    std::string value{};    ///< the beginning of the cell

    static constexpr auto fields() {
        using P = RowProblem;
        return record::list(&P::line, &P::field, &P::reason, &P::code, &P::value);
    }
};

/// "line 3: cost must be ..."
std::string to_string(const RowProblem& problem);

struct BookRow {
    std::uint64_t number = 0; ///< from 1, without empty rows
    std::uint64_t line = 0;
    Book book;                        ///< normalised and valid if there are no problems
    std::vector<RowProblem> problems; ///< all problems of this row
    /// The names of the fields of Book that the row itself gives ("cost" also for a price). Empty cells give
    /// nothing. Defaults and numbered ids are only in `book`.
    std::vector<std::string> members;
    /// The product form of ONIX, such as "Paperback": the variant of a new book. It takes no part in
    /// matching.
    std::string form{};
    /// In thousandths of a percent. 0 if it is unknown, or if the row has a purchase price or total.
    std::int64_t purchase_discount = 0;
    std::optional<std::int64_t> purchase_total{}; ///< ImportedBook::purchase_total
    std::string former_sku{};                     ///< the file's SKU, which a barcode has replaced
    bool keeps_cost = false; ///< the price can start a new book, but must not replace one that the shop has
    std::uint64_t exported = 0; ///< the column "version" of the shop's own export
    bool left_out = false;      ///< by CatalogFileOptions::rows, or as uncounted. The row has no values.
    /// The row and its problems count only if the shop has its book. It lacks a code among rows with ISBNs,
    /// or it has an unreadable price in a price list.
    bool if_known = false;
    /// Numbers the rows that were given no id, starting at 1. It is 0 for all other rows.
    std::uint64_t without_id = 0;

    static constexpr auto fields() {
        using R = BookRow;
        return record::list(&R::number, &R::line, &R::book, &R::problems, &R::members, &R::form,
                            &R::purchase_discount, &R::purchase_total, &R::former_sku, &R::keeps_cost,
                            &R::exported, &R::left_out, &R::if_known, &R::without_id);
    }
};

/// Returns the total cost of the row's copies, or nothing if the row has only a discount or no purchase
/// price.
std::optional<std::int64_t> purchase_sum(const BookRow& row);
/// Adds the copies of `row` and their cost to `first`. Returns false and changes nothing if a single row
/// cannot express the exact cost of both, e.g. if their discounts differ.
bool add_copies(BookRow& first, const BookRow& row);

/// The problem "repeated".
RowProblem repetition_of(const BookRow& row);

/// The row for shop::ImportBooks: its `members`, and a numbered id as `new_id`.
record::Patch<ImportedBook> to_patch(const BookRow& row);

class CatalogFile {
public:
    /// Reads the beginning. Throws CatalogFileError when it is unusable, e.g. because a column is missing,
    /// and std::invalid_argument for invalid options.
    CatalogFile(ByteSource source, CatalogFileOptions options);
    ~CatalogFile();
    CatalogFile(CatalogFile&&) noexcept;

    /// Returns nothing at the end. Continues after a row with problems. Throws CatalogFileError when the rest
    /// of the file cannot be read.
    std::optional<BookRow> next();

    /// Sentences for the user: the format, the columns taken, and warnings. Complete after the last row.
    std::vector<std::string> notes() const;
    std::vector<FileNote> coded_notes() const;
    const std::vector<RowRemark>& remarks() const;
    /// In the file's order; none for ONIX. Those of JSON are complete after the last row.
    const std::vector<FileColumn>& columns() const;
    /// The choices among columns that the reader made by their names, and the unused columns that may hold
    /// purchase prices. Any other doubt makes the reader refuse the file.
    const std::vector<ColumnDoubt>& doubts() const;
    /// Whether the stock includes the copies in open orders: its column is not named "Stock" or "Available".
    bool counts_shelf() const;
    /// CatalogFileOptions::defaults, for shop::ImportBooks.
    const record::Patch<Book>& defaults() const;

    /// Unknown columns so far; at most ignored_columns_max.
    const std::vector<std::string>& ignored_columns() const;
    static constexpr std::size_t ignored_columns_max = 100;

private:
    class Reader;
    std::unique_ptr<Reader> reader_;
};

/// The beginning of a CSV file of books: a byte order mark, which Excel needs, and the line of column names.
std::string book_csv_header(bool with_supply = true);
/// One book, with the line's end. `decimals` are those of the shop's currency. A spreadsheet shows its texts
/// and its ISBN as text and evaluates none of them.
std::string book_csv_line(const Book& book, int decimals, bool with_supply = true);

} // namespace bookstore::shop
