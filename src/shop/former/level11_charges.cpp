// The charges at level 11, for its logs and its stored orders. They are a function of the order's
// totals, and no refund has a purpose. money/charges.cpp has the present rule.

#include <bookstore/platform/base/mutant.hpp>

#include "shop/former/former.hpp"

namespace bookstore::shop {
namespace {

/// The charges before any refund.
struct Bill {
    Charges all, returned; ///< the second is the part for copies that came back after the payment
    bool is_paid = false;
};

Bill bill_before_refunds(const OrderView& order) {
    const Charges prices = billed_prices(order);
    Bill bill{plus(prices, adjusted_amounts(order), -1), plus(prices, prices_of_rest(order), -1),
              was_paid_in_full(order)};
    for (std::size_t i = 0; i < prices.size(); ++i) {
        bill.all[i] = std::max<std::int64_t>(bill.all[i], 0);
        bill.returned[i] = std::clamp<std::int64_t>(bill.returned[i], 0, bill.all[i]);
    }
    return bill;
}

} // namespace

Charges charges_by_totals(const OrderView& order) {
    if (order.is_cancelled()) return Charges(order.lines.size() + 1);
    const Bill bill = bill_before_refunds(order);
    Charges charges = bill.all;
    std::int64_t given_back = 0;
    for (const Refund& refund : order.refunds)
        given_back += refund.gives_back && !refund.failed ? refund.amount : 0;
    const std::int64_t paid = order.received() - given_back, granted = granted_refunds(order) - given_back;
    // A payment that makes up for a lost dispute is no surplus.
    const std::int64_t made_up = std::clamp<std::int64_t>(paid - order.total, 0, order.charged_back());
    const std::int64_t debt = paid - made_up - sum_of(charges);
    // Refunds lower no charge of an order that is still unpaid.
    if (!bill.is_paid && (debt < 0 || charges == ordered_prices(order))) return charges;
    // A later payment does not take back a reduction.
    const std::int64_t earlier =
        order.payments.empty() ? 0 : std::min(order.payments.back().reduced, granted);
    const std::int64_t rest = std::max({granted - std::max<std::int64_t>(debt, 0), earlier, std::int64_t{0}});

    const Charges for_copies = part_of(rest, bill.returned);
    if (MUTANT("refunds-at-average-rate")) return after_goodwill(order, charges, rest);
    return after_goodwill(order, plus(charges, for_copies, -1), rest - sum_of(for_copies));
}

bool agrees_with_totals(const OrderView& order) {
    return (order.is_unpaid() || order.is_cancelled() || was_paid_in_full(order)) &&
           order.charges == charges_by_totals(order);
}

std::int64_t reduction_by_totals(const OrderView& order) {
    return order.is_cancelled() ? 0 : sum_of(bill_before_refunds(order).all) - sum_of(order.charges);
}

Charges returned_by_totals(const OrderView& order) {
    return bill_before_refunds(order).returned;
}

Charges rest_by_totals(const OrderView& order) {
    const Bill bill = bill_before_refunds(order);
    return lesser(charges_by_totals(order), plus(bill.all, bill.returned, -1));
}

} // namespace bookstore::shop
