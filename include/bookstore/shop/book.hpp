#pragma once
/// \file
/// A book, its limits, and the default catalogue.
#include <compare>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/base/limits.hpp>
#include <bookstore/record/fields.hpp>

namespace bookstore::shop {

using record::field;
using record::list;

/// From 1 to item_number_max, assigned in rising order.
enum class ItemId : std::uint64_t {};
constexpr std::uint64_t number(ItemId i) {
    return static_cast<std::uint64_t>(i);
}

/// SQLite stores ids as signed 64-bit integers.
inline constexpr std::uint64_t item_number_max = std::numeric_limits<std::int64_t>::max();

/// JSON readers that store numbers as doubles represent these exactly.
inline constexpr std::uint64_t change_number_max = (std::uint64_t{1} << 53) - 1;

/// Maximum of a cost, a stock and a stock change. The total of the largest order still fits 64 bits.
inline constexpr std::int64_t amount_max = 10'000'000'000;

inline constexpr record::Rules item_rules{.min = 1};
inline constexpr record::Rules amount_rules{.min = 0, .max = amount_max};
inline constexpr record::Rules title_rules{.min = 1, .max = base::limits::title_bytes_max};
inline constexpr record::Rules topic_rules{.min = 1, .max = base::limits::topic_bytes_max};

struct Book {
    ItemId id{}; ///< 0 in a new book: the next free one
    std::string title;
    std::string topic;
    std::int64_t cost = 0;  ///< in the store's smallest currency unit, >= 0
    std::int64_t stock = 0; ///< copies, >= 0
    /// Number of the latest change to this book; the API's `version`. The catalogue numbers all changes in
    /// rising order and never reuses a number.
    std::uint64_t change_number = 0;
    static constexpr auto fields() {
        return list(field("id", &Book::id, {.min = 1, .optional = true}),
                    field("title", &Book::title, title_rules), field("topic", &Book::topic, topic_rules),
                    field("cost", &Book::cost, amount_rules), field("stock", &Book::stock, amount_rules),
                    field("version", &Book::change_number, {.read_only = true}));
    }
    auto operator<=>(const Book&) const = default;
};

/// The seven books of the original system: ids 1 to 7, five copies each.
std::vector<Book> default_catalog();

} // namespace bookstore::shop
