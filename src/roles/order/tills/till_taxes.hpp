#pragma once

/// \file
/// Decides how much of an order's tax counts at the tills (docs/use/till.md). Pure.

#include <bookstore/protocol/stock_value.hpp>
#include <bookstore/protocol/tills.hpp>
#include <bookstore/shop/ledger.hpp>

namespace bookstore::roles::order {

inline void add_money(std::int64_t& sum, std::int64_t amount) {
    sum = std::clamp(sum + amount, -value_max, value_max);
}

/// Returns the element of the sorted `rows` with this key, and inserts it if it is missing.
template <typename Row>
Row& row_for(std::vector<Row>& rows, std::string Row::* member, const std::string& key) {
    const auto found = std::ranges::lower_bound(rows, key, {}, member);
    return found != rows.end() && (*found).*member == key ? *found : *rows.insert(found, Row{key});
}

/// Money and its tax, sorted by rate. The empty rate has the money without tax.
using Taxes = std::vector<shop::InvoiceTax>;

/// Adds `sign` times `more` to `sums`, and removes the rows that become zero.
void add_taxes(Taxes& sums, const Taxes& more, std::int64_t sign = 1);

/// The effect of an order's change on the money in the tills.
enum class TillMoney : std::uint8_t {
    stays,
    moves,     ///< a payment or a refund
    is_undone, ///< an undone payment or refund
};

/// The part of an order's money that went through tills.
struct TillShare {
    std::string name; ///< the first till that took or refunded this money; tax corrections count there
    Taxes taxes = {};
    /// The payments since the order was cancelled. They buy nothing, so they have no tax until it reopens.
    std::int64_t late = 0;
    /// While `late` is above 0, at most this much of the order's money has tax. So a refund takes the late
    /// payments first.
    std::int64_t taxable = 0;
    static constexpr auto fields() {
        return list(field("name", &TillShare::name), field("taxes", &TillShare::taxes),
                    field("late", &TillShare::late), field("taxable", &TillShare::taxable));
    }
    bool operator==(const TillShare&) const = default;
};

TillShare share_after(TillShare share, const shop::OrderView& before, const shop::OrderView& after,
                      TillMoney money);

/// The share as closings show it. A payment is spread over all rates, but a refund has the rate of its line.
/// So if a part of the order was paid online, a full refund can leave too much at one rate and too little at
/// another. This offsets them.
Taxes counted_part(Taxes share, const shop::OrderView& order);

} // namespace bookstore::roles::order
