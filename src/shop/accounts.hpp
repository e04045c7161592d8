#pragma once

/// \file
/// The arithmetic of accounts that their rules, their state and the ledger share.

#include <bookstore/shop/ledger.hpp>

namespace bookstore::shop {

/// An amount for each line, and then one for the shipping.
using Charges = std::vector<std::int64_t>;

std::int64_t sum_of(const Charges& amounts);
Charges plus(Charges amounts, const Charges& more, std::int64_t sign = 1);

// ---- charges.cpp ----

/// The charges that follow from the order's totals, in whatever order its entries came.
Charges charges_by_totals(const OrderView& order);
/// Whether an order from below release_0_3_level can follow its totals from now on, and keep its sums.
bool agrees_with_totals(const OrderView& order);
/// OrderView::unsent for `after`, which follows `before`.
std::int64_t unsent_after(const OrderView& before, const OrderView& after);
/// Sets the members of a new payment that charges_by_totals() needs.
void note_state_before(Payment& payment, const OrderView& order);
/// Adjustment::lowers; empty if all adjustments together would exceed the price.
Charges lowered_by(const Adjustment& adjustment, const OrderView& order);
/// A refund may not record it.
std::string method_of(const OrderView& order, const Refund& refund);
/// Divides a refund among the methods by which the money came, beginning with the last payment.
std::vector<Payment> ways_back(const OrderView& order, std::int64_t refund);

// ---- invoices.cpp ----

/// The figures of the change between two states of an order that have the same rates, as below
/// release_0_3_level.
Invoice invoice_between(const OrderView& before, const OrderView& after);
/// The figures that the order's papers lack to show its charges.
Invoice missing_figures(const OrderView& order);
/// Adds the day of supply and the state of the payment.
void complete_invoice(Invoice& paper, const OrderView& order, std::optional<base::WallTime> shipped_at);

// ---- checkout.cpp ----

/// Records the charges and the payment of a checkout that has no account.
void open_account(OrderView& order);

inline bool has_copies(const OrderView& order) {
    return std::ranges::any_of(order.lines, [](const OrderLine& line) { return line.left() > 0; });
}

} // namespace bookstore::shop
