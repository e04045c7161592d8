#include <bookstore/shop/order.hpp>

#include <algorithm>
#include <limits>

#include <bookstore/platform/base/limits.hpp>

namespace bookstore::shop {
namespace limits = base::limits;

static_assert(amount_max <= std::numeric_limits<std::int64_t>::max() /
                                static_cast<std::int64_t>(limits::quantity_max * limits::lines_per_order_max),
              "the total of the largest order must fit 64 bits");

namespace {

constexpr std::uint64_t jump = 100'000;
constexpr std::uint64_t lost_numbers_max = 20'000;    ///< of sales that may be under way when a group is lost
constexpr std::int64_t clock_start_s = 1'735'689'600; ///< 2025-01-01T00:00:00Z
/// Leaves room for orders after a jump by a clock that is centuries ahead.
constexpr std::int64_t clock_seconds_max = order_number_max / 4 / jump;

} // namespace

OrderNumber following(OrderNumber last) {
    if (number(last) == 0) return OrderNumber{1};
    return OrderNumber{((number(last) + lost_numbers_max) / jump + 1) * jump};
}

OrderNumber following(OrderNumber last, base::WallTime now) {
    const auto seconds = std::clamp<std::int64_t>(static_cast<std::int64_t>(now) / 1'000 - clock_start_s, 0,
                                                  clock_seconds_max);
    return std::max(following(last), OrderNumber{static_cast<std::uint64_t>(seconds) * jump});
}

bool are_consecutive(OrderNumber before, OrderNumber after) {
    const bool is_jump = number(after) % jump == 0 && number(after) > number(before) + lost_numbers_max;
    return number(after) == number(before) + 1 || is_jump;
}

std::int64_t total_of(const std::vector<SoldLine>& lines) {
    std::int64_t total = 0;
    for (const SoldLine& line : lines)
        total += line.quantity * line.cost;
    return total;
}

std::vector<Line> lines_asked(const std::vector<SoldLine>& lines) {
    std::vector<Line> asked;
    asked.reserve(lines.size());
    for (const SoldLine& line : lines)
        asked.push_back({line.item, line.quantity});
    return asked;
}

bool same_lines(const std::vector<Line>& one, const std::vector<Line>& other) {
    return std::ranges::is_permutation(one, other);
}

std::optional<std::string> problem_with(const std::vector<Line>& lines) {
    if (auto problem = record::check(lines, "lines", lines_rules)) return problem;
    if (lines.size() == 1) return std::nullopt;
    std::vector<ItemId> items;
    items.reserve(lines.size());
    for (const Line& line : lines)
        items.push_back(line.item);
    std::ranges::sort(items);
    const auto duplicate = std::ranges::adjacent_find(items);
    if (duplicate != items.end())
        return "item " + std::to_string(number(*duplicate)) + " must not be on more than one line";
    return std::nullopt;
}

Order Order::of(OrderNumber number, std::string key, base::WallTime at, std::vector<SoldLine> lines,
                std::int64_t total, std::int64_t shipping) {
    const std::int64_t tax = std::max<std::int64_t>(total, 0) - shipping - total_of(lines);
    return {number, std::move(key), at, std::move(lines), total, shipping, std::max<std::int64_t>(tax, 0)};
}

record::Problem Order::problem() const {
    if (!is_idempotency_key(key)) return "key is not an idempotency key";
    if (total < 0 || total - tax_on_top != total_of(lines) + shipping)
        return "total is not that of the lines";
    return std::nullopt;
}

bool is_idempotency_key(std::string_view key) {
    return !key.empty() && key.size() <= limits::idempotency_key_bytes_max &&
           std::ranges::all_of(key, [](char c) { return c > ' ' && c < 0x7f; });
}

} // namespace bookstore::shop
