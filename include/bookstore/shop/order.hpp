#pragma once
/// \file
/// The lines of a purchase, and a recorded order.
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/shop/book.hpp>

namespace bookstore::shop {

/// The number of a journal entry: 1, 2, 3, ... After a restore or a recovery, numbering continues above every
/// number that was ever used.
enum class EntryNumber : std::uint64_t {};
constexpr std::uint64_t number(EntryNumber n) {
    return static_cast<std::uint64_t>(n);
}

/// 1, 2, 3, ... After the catalog group was restored or recovered, numbers jump to a multiple of 100,000;
/// see following().
enum class OrderNumber : std::uint64_t {};
constexpr std::uint64_t number(OrderNumber n) {
    return static_cast<std::uint64_t>(n);
}

/// JSON numbers are exact up to here.
inline constexpr std::uint64_t order_number_max = (std::uint64_t{1} << 53) - 1;

inline constexpr record::Rules lines_rules{.min = 1, .max = base::limits::lines_per_order_max};

/// Orders `first` to `last`.
struct OrderRange {
    OrderNumber first{};
    OrderNumber last{};
    static constexpr auto fields() { return list(&OrderRange::first, &OrderRange::last); }
    auto operator<=>(const OrderRange&) const = default;
};

/// A requested line.
struct Line {
    ItemId item{};
    std::int64_t quantity = 1; ///< >= 1
    static constexpr auto fields() {
        return list(field("item", &Line::item, item_rules),
                    field("quantity", &Line::quantity,
                          {.min = 1, .max = base::limits::quantity_max, .optional = true}));
    }
    auto operator<=>(const Line&) const = default;
};

/// Names one of an order's lines, from 1. Records have it only where the item stands in several lines.
inline constexpr record::Rules line_rules{.min = 1, .max = lines_rules.max, .since = 13, .optional = true};

/// Copies that come back. A request has `item` or `line`; an item alone means its lines in their order.
struct ReturnedLine {
    ItemId item{};
    std::int64_t quantity = 1;
    std::int64_t line = 0;

    static constexpr auto fields() {
        return list(field("item", &ReturnedLine::item, {.min = 1, .optional = true}),
                    field("quantity", &ReturnedLine::quantity,
                          {.min = 1, .max = base::limits::quantity_max, .optional = true}),
                    field("line", &ReturnedLine::line, line_rules));
    }
    auto operator<=>(const ReturnedLine&) const = default;
};

/// A sold line, with title and cost at the time of the sale.
struct SoldLine {
    ItemId item{};
    std::string title;
    std::int64_t quantity = 1;
    std::int64_t cost = 0; ///< of one copy
    static constexpr auto fields() {
        return list(field("item", &SoldLine::item, item_rules), field("title", &SoldLine::title, title_rules),
                    field("quantity", &SoldLine::quantity, {.min = 1, .max = base::limits::quantity_max}),
                    field("cost", &SoldLine::cost, amount_rules));
    }
    auto operator<=>(const SoldLine&) const = default;
};

struct Order {
    OrderNumber number{};
    std::string key;
    base::WallTime at{};
    std::vector<SoldLine> lines;
    std::int64_t total = 0;
    std::int64_t shipping = 0, tax_on_top = 0; ///< parts of the total
    static constexpr auto fields() {
        return list(
            field("order", &Order::number, {.min = 1}), field("key", &Order::key), field("at", &Order::at),
            field("lines", &Order::lines, lines_rules), field("total", &Order::total),
            field("shipping", &Order::shipping, {.min = 0, .max = amount_max, .since = 8, .optional = true}),
            field("tax_on_top", &Order::tax_on_top, {.min = 0, .since = 11, .optional = true}));
    }
    auto operator<=>(const Order&) const = default;

    /// For record::check().
    record::Problem problem() const;
    /// With the `tax_on_top` that its total has.
    static Order of(OrderNumber number, std::string key, base::WallTime at, std::vector<SoldLine> lines,
                    std::int64_t total, std::int64_t shipping = 0);
};

/// Where numbers continue when `last` is the highest order known (0: none), and orders of sales that are lost
/// may still arrive.
OrderNumber following(OrderNumber last);
/// The same, but at least 100,000 for each second from 2025 until `now`. Orders may have been lost with all
/// their traces, as when a backup is restored twice; a shop that sells less than 100,000 a second has not
/// reached that number in an earlier second.
OrderNumber following(OrderNumber last, base::WallTime now);
/// Whether no order is missing between `before` (0: none) and `after`.
bool are_consecutive(OrderNumber before, OrderNumber after);

/// Sum of quantity * cost. Cannot overflow for valid lines.
std::int64_t total_of(const std::vector<SoldLine>& lines);

/// Items and quantities of `lines`.
std::vector<Line> lines_asked(const std::vector<SoldLine>& lines);

/// Compares two valid lists as sets: a client may repeat a purchase with its lines in another order.
bool same_lines(const std::vector<Line>& one, const std::vector<Line>& other);

/// Returns nothing when `lines` are valid: 1 to limits::lines_per_order_max lines, quantities from 1 to
/// limits::quantity_max, no item twice. Otherwise returns the reason, for the client.
std::optional<std::string> problem_with(const std::vector<Line>& lines);

/// Idempotency keys have 1 to 255 visible ASCII characters.
bool is_idempotency_key(std::string_view key);

} // namespace bookstore::shop
