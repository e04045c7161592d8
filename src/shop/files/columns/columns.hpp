#pragma once
/// \file
/// Finds the meaning of a table's columns. names.cpp looks their names up in names.txt, columns.cpp chooses
/// the columns for the file's purpose, and rivals.cpp checks that choice against the values. purchase.cpp
/// adds what the shop pays.
#include <set>

#include "shop/files/raw_book.hpp"

namespace bookstore::shop::files {

/// The meanings that names.txt gives to the words of a column's name.
struct Sense {
    std::set<std::string_view> meanings;
    std::string currency, country;

    bool has(std::string_view any) const;
    bool is_within(std::string_view allowed) const; ///< also true if `meanings` is empty
    bool has_only(std::string_view allowed) const {
        return !meanings.empty() && is_within(allowed) && currency.empty();
    }
};

struct Column {
    std::size_t index = 0;
    std::string name;
    std::string key, remark; ///< "price" and "EUR" for "Price (EUR)", "Price in EUR" and "price_eur"
    Sense sense;             ///< empty unless all words of the name are known
    Sense hints; ///< the meanings of the known words; they may raise a question, but never set `field`
    Field field;
    std::size_t rank = 0;   ///< among the columns of one field, lower is better
    int weight = 0;         ///< of a price or stock: how clearly the name says so. It counts before the rank.
    bool is_retail = false; ///< of a price: it cannot be a purchase price
    bool is_empty = false;  ///< of a price or stock, in the first rows of a table
    /// Whatever is taken from it, its whole name or its values show that it has a "price", another "amount",
    /// a "total", a "percent", the "stock", "ordered" or other "copies", a "backorder", the copies in a
    /// "pack" or a "carton", or a "detail". Else empty.
    Field kind;
    std::string currency, country;    ///< of a price; `country` is set only for the shop's currency
    std::optional<std::string> usual; ///< of an unknown column: the value that is no remark
    std::string constant;             ///< the value that all sampled rows share; empty with only one row

    explicit Column(std::string_view text);
    /// Sets the field, the kind, the rank and the weight that the name has in an export of `system`.
    void look_up(std::string_view system);
    /// Sets the field and the rank if names.txt lists the name as a purchase column; else clears the field.
    void look_up_purchase(bool is_delivery);
    /// Whether the name is a plural such as "Authors", so that commas in a cell may separate people.
    bool is_plural() const { return is_among(key, word_list("plural-authors")) || remark == "s"; }
};

/// A column that could give the price or the stock instead of the one that is taken.
struct Rival {
    Field field;                      ///< "price" or "stock"
    std::size_t taken = 0, other = 0; ///< indexes
    /// When the user must choose: never, if it has other values, any copies, other numbers, or fewer copies.
    enum class Asks { never, values, copies, numbers, fewer } asks = Asks::never;
    bool has_value = false, differs = false, is_computed = true; ///< in the rows so far
};

/// A rule from names.txt for another system's export: a condition on a row's cells, and its effect.
struct ExportRule {
    std::string_view effect, condition;
};
/// Returns the rules for `system`, in the order of names.txt.
std::vector<ExportRule> rules_of(std::string_view system);

/// The first rows below a header.
using Sample = std::vector<const TextRecord*>;

struct Columns {
    std::string_view system;          ///< the table's source, such as "Shopify" or "own"; empty if unknown
    std::vector<Column> all;          ///< by index
    std::vector<Column> taken;        ///< by rank; some fields have several
    std::vector<std::size_t> ignored; ///< indexes
    std::string duplicate;            ///< a name that leaves open which of two columns to take
    std::vector<Rival> rivals;
    std::vector<Column> remarks;            ///< by Remark::role; none in a catalogue
    std::vector<Column> possible_purchases; ///< unused columns that may hold what the shop pays
    /// The columns that show what a delivery's line costs. Their fields are "list" for a selling price, "net"
    /// for a price that the shop may pay, "plain" for any other price, "discount", "tax" and "ordered".
    std::vector<Column> amounts;
    bool keeps_cost = false;     ///< the price is an invoice's
    bool has_cents_only = false; ///< the prices are whole numbers that are too high for books
    bool is_delivery = false;
    bool confirms = false; ///< the user has named the only column of quantities, which answers remarks

    Columns() = default;
    /// CatalogFileOptions::columns takes precedence over the usual names.
    Columns(const std::vector<Cell>& names, const CatalogFileOptions& options, const Sample& rows = {});

    /// A row of the table with only its remarks.
    RawBook empty_book(const TextRecord& row) const;
    /// The best column of a field, or null.
    const Column* find(Field field) const;
    /// The field that is taken from a column; else empty.
    Field field_at(std::size_t index) const;
    /// The number of different fields of a book.
    std::size_t score() const;
    /// Whether there is an id, an ISBN, a SKU or a title.
    bool identify_books() const { return have_isbn() || find("id") || find("sku") || find("title"); }
    bool have_isbn() const { return find("isbn") != nullptr || find("barcode") != nullptr; }

    // In purchase.cpp.
    void take_purchase_prices(const Sample& rows, const CatalogFileOptions& options);
    /// Keeps in `book` only the purchase cells that agree with the row's other amounts. If the amounts do not
    /// add up, adds a remark that becomes a question to the user.
    void settle_purchase(const TextRecord& row, const CatalogFileOptions& options, RawBook& book) const;

    // In rivals.cpp.
    void take_only_quantity(const Sample& rows, const CatalogFileOptions& options);
    void add_rivals(const Column& other, const Sample& rows, const CatalogFileOptions& options);
    /// Updates `so_far` with a row. Returns the first that differs, unless arithmetic explains it; else null.
    const Rival* open_rival(std::vector<Rival>& so_far, const TextRecord& row,
                            const CatalogFileOptions& options) const;
    /// Whether the quantity counts copies, although the column `pack` says that they come in packs.
    bool counts_copies(const TextRecord& row, std::size_t pack) const;
};

/// Column::rank from which a column has no usual name.
inline constexpr std::size_t guessed_rank = 40'000;
/// Spreadsheets count days from 1900, so a larger number under "Shipped" may be a day.
inline constexpr std::int64_t lowest_day_number = 40'000;

/// Empty also for a dash, which people write for "none".
std::string_view text_at(const TextRecord& row, std::size_t index);
/// 12.5 for "12,50 €" and for "12.5%".
std::optional<double> number_at(const TextRecord& row, std::size_t index);
/// Whether more than half of the column's values fit.
bool has_mostly(const Sample& rows, std::size_t index, const std::function<bool(std::string_view)>& fits);
/// Whether a column without a field sounds like a stock, as "Qty attic" does, and has whole numbers.
bool may_be_stock(const Column& column, const Sample& rows);
bool has_counts(const Sample& rows, std::size_t index);
/// 1, 2, 3 or 10, 20, 30.
bool counts_rows(const Sample& rows, std::size_t index);
/// Whether two prices may be for different countries, and the shop's country does not favour the first.
bool is_country_open(const Column& first, const Column& second, const CatalogFileOptions& options);

/// Recognises the exporting system by its column names; see Columns::system.
std::string_view system_of(const std::vector<Column>& columns);
/// The key of CatalogFileOptions::columns for a column with this field or role; else empty.
Field option_field(Field field);
/// Only one field of a group is taken. For example, a till's "Cost" is not taken as `cost` beside its price.
Field group_of(Field field);
/// The field for which `name` is a usual name in any system; else empty.
Field usual_field(std::string_view name);

} // namespace bookstore::shop::files
