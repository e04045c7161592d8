// The charges of an order as a function of its totals: copies ordered and returned, adjustments, money
// received and money refunded (docs/design/checkout.md).

#include <map>
#include <ranges>

#include <bookstore/base/mutant.hpp>

#include "shop/accounts.hpp"

namespace bookstore::shop {
namespace {

using Copies = std::vector<std::int64_t>; ///< for each line

Copies returned_copies(const OrderView& order) {
    Copies copies(order.lines.size());
    std::ranges::transform(order.lines, copies.begin(),
                           [](const OrderLine& line) { return line.returned.value_or(0); });
    return copies;
}

/// They have left the order while it waited, so they are never charged.
Copies unsupplied_copies(const OrderView& order) {
    Copies copies(order.lines.size());
    std::ranges::transform(order.lines, copies.begin(), &OrderLine::unsupplied);
    return copies;
}

Charges prices_without(const OrderView& order, const Copies& gone) {
    Charges prices = ordered_prices(order);
    for (std::size_t i = 0; i < std::min(order.lines.size(), gone.size()); ++i) {
        const std::int64_t all = order.lines[i].quantity;
        if (gone[i] > 0)
            prices[i] = gone[i] >= all ? 0 : apportion(prices[i], {all - gone[i], gone[i]}).front();
    }
    return prices;
}

/// The copies that had come back when the order was paid in full. Nothing: no payment has done that.
std::optional<Copies> removed_before_payment(const OrderView& order) {
    std::int64_t unnoted = order.received(); // from Stripe, or from below release_0_3_level
    std::optional<Copies> removed;
    for (const Payment& payment : order.payments) {
        if (payment.at != base::WallTime{}) unnoted -= payment.amount.value_or(0);
        if (!removed) removed = payment.removed;
    }
    return unnoted >= order.total ? Copies(order.lines.size()) : removed;
}

/// The position of its charge; without an item, that of the shipping.
std::size_t charge_of(const Adjustment& adjustment, const OrderView& order) {
    return static_cast<std::size_t>(std::ranges::find(order.lines, adjustment.item, &SoldLine::item) -
                                    order.lines.begin());
}

/// As the order shows it: without the tax on top.
std::int64_t shown_price(const OrderView& order, std::size_t i) {
    return i < order.lines.size() ? order.lines[i].quantity * order.lines[i].cost
                                  : order.shipping.value_or(0);
}

Charges named_adjustments(const OrderView& order) {
    Charges sums(order.lines.size() + 1);
    for (const Adjustment& one : order.adjustments)
        sums[charge_of(one, order)] -= one.write_off ? 0 : one.amount;
    return sums;
}

/// The charges before any refund.
struct Bill {
    Charges all, returned; ///< the second is the part for copies that came back after the payment
    bool is_paid = false;
};

Bill bill_before_refunds(const OrderView& order) {
    const std::optional<Copies> removed = removed_before_payment(order);
    const Copies gone = removed ? plus(*removed, unsupplied_copies(order)) : returned_copies(order);
    Charges prices = prices_without(order, gone);
    // Nothing else could end a debt for the shipping alone.
    if (std::ranges::equal(gone, order.lines, {}, {}, &OrderLine::quantity)) prices.back() = 0;
    Bill bill{plus(prices, adjusted_amounts(order), -1), plus(prices, prices_of_rest(order), -1),
              removed.has_value()};
    for (std::size_t i = 0; i < prices.size(); ++i) {
        bill.all[i] = std::max<std::int64_t>(bill.all[i], 0);
        bill.returned[i] = std::clamp<std::int64_t>(bill.returned[i], 0, bill.all[i]);
    }
    return bill;
}

/// A failed refund counts, because the shop still owes it. A lost one waits for the repetition of its return.
std::int64_t granted_refunds(const OrderView& order) {
    return order.refunded.value_or(0) - order.unexplained + order.unsent;
}

} // namespace

Charges ordered_prices(const OrderView& order) {
    Charges prices(order.lines.size() + 1, order.shipping.value_or(0));
    std::ranges::transform(order.lines, prices.begin(),
                           [](const OrderLine& line) { return line.quantity * line.cost; });
    return plus(std::move(prices), order.added_tax);
}

Charges prices_of_rest(const OrderView& order) {
    return prices_without(order, returned_copies(order));
}

Charges adjusted_amounts(const OrderView& order) {
    Charges lowered = named_adjustments(order);
    const Charges prices = ordered_prices(order);
    // The tax on top falls in proportion, at the present rates.
    for (std::size_t i = 0; i < lowered.size(); ++i)
        if (lowered[i] > 0)
            lowered[i] = apportion(prices[i], {lowered[i],
                                               std::max<std::int64_t>(shown_price(order, i) - lowered[i], 0)})
                             .front();
    for (const Adjustment& one : order.adjustments)
        if (one.write_off) lowered = plus(std::move(lowered), one.lowers);
    return lowered;
}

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
    std::int64_t rest = std::max({granted - std::max<std::int64_t>(debt, 0), earlier, std::int64_t{0}});

    const auto lower = [&](const Charges& limits) {
        const std::int64_t part = std::min(rest, sum_of(limits));
        charges = plus(charges, apportion(part, limits), -1);
        rest -= part;
    };
    if (!MUTANT("refunds-at-average-rate")) lower(bill.returned);
    Charges shipping(charges.size());
    if (sum_of(returned_copies(order)) > 0) shipping.back() = charges.back();
    lower(shipping);
    lower(charges);
    return charges;
}

bool agrees_with_totals(const OrderView& order) {
    return (order.is_unpaid() || order.is_cancelled() || removed_before_payment(order)) &&
           order.charges == charges_by_totals(order);
}

std::int64_t unsent_after(const OrderView& before, const OrderView& after) {
    std::int64_t failed = 0;
    for (const Refund& refund : after.refunds)
        failed += refund.failed ? refund.amount : 0;
    const std::int64_t sent = after.refunded.value_or(0) - after.unexplained;
    return std::max<std::int64_t>(std::min(granted_refunds(before) - sent, failed), 0);
}

void note_state_before(Payment& payment, const OrderView& order) {
    const Bill bill = bill_before_refunds(order);
    payment.reduced = order.is_cancelled() ? 0 : sum_of(bill.all) - sum_of(order.charges);
    if (!order.is_cancelled() && !bill.is_paid && payment.amount >= balance_of(order))
        payment.removed = plus(returned_copies(order), unsupplied_copies(order), -1);
}

Charges lowered_by(const Adjustment& adjustment, const OrderView& order) {
    if (adjustment.write_off) return apportion(-adjustment.amount, order.charges);
    const std::size_t i = charge_of(adjustment, order);
    if (-adjustment.amount > shown_price(order, i) - named_adjustments(order)[i]) return {};
    OrderView after = order;
    after.adjustments.push_back(adjustment);
    return plus(adjusted_amounts(after), adjusted_amounts(order), -1);
}

std::int64_t suggested_refund(OrderView order, const std::vector<Line>& returned) {
    for (OrderLine& line : order.lines)
        if (const auto back = std::ranges::find(returned, line.item, &Line::item); back != returned.end())
            line.returned = std::min(line.returned.value_or(0) + back->quantity, line.quantity);
    const Bill bill = bill_before_refunds(order);
    Charges fair = charges_by_totals(order);
    std::ranges::transform(fair, plus(bill.all, bill.returned, -1), fair.begin(), std::ranges::min);
    if (order.withdrawn_at && !has_copies(order)) fair.back() = 0;
    return std::max<std::int64_t>(refund_max(order) - sum_of(fair), 0);
}

std::string method_of(const OrderView& order, const Refund& refund) {
    return refund.method.empty() ? method_of(order, Entry()) : refund.method;
}

std::vector<Payment> ways_back(const OrderView& order, std::int64_t refund) {
    std::map<std::string, std::int64_t> held{{std::string(money_method::stripe), -order.charged_back()}};
    for (const Payment& payment : order.payments)
        held[payment.method] += payment.amount.value_or(0);
    for (const Refund& earlier : order.refunds)
        held[method_of(order, earlier)] -= earlier.failed ? 0 : earlier.amount;
    std::vector<Payment> ways;
    for (const Payment& payment : order.payments | std::views::reverse) {
        const std::int64_t part = std::min(std::exchange(held[payment.method], 0), refund);
        if (part <= 0) continue;
        ways.push_back({part, payment.method});
        refund -= part;
    }
    return ways;
}

} // namespace bookstore::shop
