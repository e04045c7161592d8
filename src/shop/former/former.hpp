#pragma once

/// \file
/// Rules that later feature levels have replaced. Only old logs and the orders that they placed need them.
/// Never change their results: tests/unit/shop/replay_test.cpp replays the logs of the releases.

#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {

class Inventory;
struct RowMatch;

// ---- level9_imports.cpp ----

/// The book that a row of an import means.
RowMatch match_at_level_9(const Inventory& inventory, const Book& row);

// ---- level10_orders.cpp ----

/// In a paid order the charges fall by the refund: first those of the returned copies, then the shipping,
/// then all in proportion. Money that the shop owed already lowers none.
Charges charges_after_return(const OrderView& order, const std::vector<ReturnedLine>& returned,
                             std::int64_t refund);
/// The figures of the change between two states of an order that have the same rates.
Invoice invoice_between(const OrderView& before, const OrderView& after);

// ---- level11_charges.cpp ----

/// The charges that follow from the order's totals, in whatever order its entries came.
Charges charges_by_totals(const OrderView& order);
/// Whether an order from below level 11 can follow its totals from now on, and keep its sums.
bool agrees_with_totals(const OrderView& order);
/// The amount by which refunds have lowered those charges.
std::int64_t reduction_by_totals(const OrderView& order);
/// The charges for returned copies, before any refund.
Charges returned_by_totals(const OrderView& order);
/// The charges without those for returned copies.
Charges rest_by_totals(const OrderView& order);

} // namespace bookstore::shop
