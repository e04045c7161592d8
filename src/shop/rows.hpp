#pragma once
/// \file
/// The stored form of the shop: tables and columns, checked access to a stored row, and the text form of a
/// purchase's lines, of a remembered change, of a set of orders and of a hashed key.
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/base/state_machine.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

// ---- Tables. CatalogState and OrderState document the columns. ----

inline constexpr std::uint8_t books_table = 0; ///< index into catalog_tables
inline constexpr std::uint8_t sales_table = 1;
inline constexpr std::uint8_t confirmed_table = 2;
inline constexpr std::uint8_t sold_keys_table = 3;
inline constexpr std::uint8_t outcomes_table = 4;
inline constexpr std::uint8_t shop_table = 5;
inline constexpr std::uint8_t recorded_table = 1; ///< index into order_tables

inline constexpr std::array books_columns{
    base::Column{"id", base::ColumnType::integer},       base::Column{"title", base::ColumnType::text},
    base::Column{"topic", base::ColumnType::text},       base::Column{"cost", base::ColumnType::integer},
    base::Column{"stock", base::ColumnType::integer},    base::Column{"sold", base::ColumnType::integer},
    base::Column{"received", base::ColumnType::integer}, base::Column{"version", base::ColumnType::integer},
};
inline constexpr std::array sale_columns{
    // and of orders
    base::Column{"number", base::ColumnType::integer}, base::Column{"key", base::ColumnType::text},
    base::Column{"at", base::ColumnType::integer},     base::Column{"total", base::ColumnType::integer},
    base::Column{"lines", base::ColumnType::text},
};
inline constexpr std::array sold_keys_columns{
    base::Column{"number", base::ColumnType::integer},
    base::Column{"hash", base::ColumnType::integer},
};
inline constexpr std::array outcomes_columns{
    base::Column{"number", base::ColumnType::integer}, base::Column{"key", base::ColumnType::text},
    base::Column{"at", base::ColumnType::integer},     base::Column{"kind", base::ColumnType::text},
    base::Column{"outcome", base::ColumnType::text},
};
inline constexpr std::array shop_columns{
    base::Column{"name", base::ColumnType::text},
    base::Column{"value", base::ColumnType::integer},
};
inline constexpr std::array recorded_columns{
    base::Column{"id", base::ColumnType::integer},
    base::Column{"numbers", base::ColumnType::text},
    base::Column{"digest", base::ColumnType::integer},
};
inline constexpr std::array catalog_tables{
    base::Table{"books", books_columns},
    base::Table{"sales", sale_columns},
    base::Table{"confirmed_sales", sale_columns, true, false},
    base::Table{"sold_keys", sold_keys_columns},
    base::Table{"outcomes", outcomes_columns},
    base::Table{"shop", shop_columns},
};
inline constexpr std::array order_tables{
    base::Table{"orders", sale_columns, true},
    base::Table{"recorded", recorded_columns},
};

/// Reads a stored row value by value. Errors are std::runtime_error and name the table, the row and the
/// column.
class RowReader {
public:
    /// Throws when the number of values is wrong. `table` and `row` outlive the reader.
    RowReader(const base::Table& table, const base::Row& row);

    std::int64_t integer();
    std::int64_t integer(std::int64_t min, std::int64_t max);
    /// A positive integer.
    std::uint64_t number();
    const std::string& text();

    /// Reports that the value read last is invalid; `reason` follows the column's name.
    [[noreturn]] void reject(const char* reason) const;

private:
    const base::Table& table_;
    const base::Row& row_;
    std::size_t next_ = 0;
};

// ---- Text forms ----
//
// A purchase has one line of text for each of its lines. Titles have no control characters, so nothing needs
// escaping:
//     sold       "<item> x <quantity> @ <cost> <title>"
//     refused    "<item> x <quantity>", then ", <stock> left" for an item with insufficient stock, or
//                ", unknown" for an item that does not exist; or in each line " @ <cost>" when the total had
//                changed
// A change has one line, "request <hash>: ", then
//     made       "<item> x <stock> @ <cost>, version <change number>"
//     refused    the same with ", refused", or "<item> unknown", or "id taken"
// A set of orders is the list of its ranges, "1-1204 1207-1207".
// The hash of an idempotency key is "hash <number>". No idempotency key has a space.

struct KeyHash {
    std::uint64_t value = 0;
};

/// A line of a refused purchase, with the reason if this line caused the refusal.
struct RefusedLine {
    Line line;
    std::optional<std::int64_t> left = {}; ///< the stock, if it was insufficient
    bool unknown = false;                  ///< the item did not exist
    std::optional<std::int64_t> cost = {}; ///< of one copy, if the total was not the expected one
};

/// Outcome of a change that had an idempotency key.
struct RememberedChange {
    std::uint64_t request = 0; ///< hash of the request
    CatalogOutcome outcome; ///< Updated, UpdateRefused (both without title and topic), UnknownItem or IdTaken
};

std::string to_text(const std::vector<SoldLine>& lines);
std::string to_text(const std::vector<RefusedLine>& lines);
std::string to_text(const RememberedChange& change);
std::string to_text(const std::vector<OrderRange>& ranges);
std::string to_text(KeyHash hash);

/// Return nothing when `text` is not exactly what to_text() produces.
std::optional<std::vector<SoldLine>> parse_sold_lines(std::string_view text);
std::optional<std::vector<RefusedLine>> parse_refused_lines(std::string_view text);
std::optional<RememberedChange> parse_change(std::string_view text);
std::optional<std::vector<OrderRange>> parse_ranges(std::string_view text);
std::optional<KeyHash> parse_key_hash(std::string_view text);

} // namespace bookstore::shop
