#pragma once

/// \file
/// The arithmetic of accounts that their rules, their state and the ledger share.

#include <bookstore/shop/ledger.hpp>

namespace bookstore::shop {

/// An amount for each line, and then one for the shipping.
using Charges = std::vector<std::int64_t>;

std::int64_t sum_of(const Charges& amounts);
Charges plus(Charges amounts, const Charges& more, std::int64_t sign = 1);
/// The full prices of the copies that are not returned, and of the shipping.
Charges prices_of_rest(const OrderView& order);
/// The figures of the change between two states of an order that have the same rates.
Invoice invoice_between(const OrderView& before, const OrderView& after);

/// Records the charges and the payment of a checkout that has no account.
void open_account(OrderView& order);

inline bool has_copies(const OrderView& order) {
    return std::ranges::any_of(order.lines, [](const OrderLine& line) { return line.left() > 0; });
}

} // namespace bookstore::shop
