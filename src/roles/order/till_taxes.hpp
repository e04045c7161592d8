#pragma once

/// \file
/// Decides how much of an order's tax counts at the tills (docs/use/till.md). Pure.

#include <bookstore/protocol/till_protocol.hpp>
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

/// `share` is the part of the order's money that went through tills. Returns that part after the
/// order has changed.
Taxes share_after(Taxes share, const shop::OrderView& before, const shop::OrderView& after, TillMoney money);

/// The share as closings show it. A payment is spread over all rates, but a refund has the rate of its line.
/// So if a part of the order was paid online, a full refund can leave too much at one rate and too little at
/// another. This offsets them.
Taxes counted_part(Taxes share, const shop::OrderView& order);

} // namespace bookstore::roles::order
