// Divides an order's money, and its tax, among the methods by which it has moved.

#include <ranges>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

/// Below 0, a method has refunded more than it has brought.
std::map<std::string, std::int64_t> money_by_method(const OrderView& order) {
    std::map<std::string, std::int64_t> held{{std::string(money_method::stripe), -order.charged_back()}};
    for (const Payment& payment : order.payments)
        held[payment.method] += payment.amount.value_or(0);
    for (const Refund& refund : order.refunds)
        held[method_of(order, refund)] -= refund.failed ? 0 : refund.amount;
    return held;
}

/// Takes the copies that `amounts` has paid for from `returned`, and counts them. A part counts as a copy.
std::int64_t take_copies(Copies& returned, const Charges& amounts, const OrderView& order) {
    const Charges prices = ordered_prices(order);
    std::int64_t count = 0;
    for (std::size_t i = 0; i < returned.size(); ++i) {
        if (amounts[i] <= 0) continue;
        const std::int64_t copies = fraction(order.lines[i].quantity, amounts[i], prices[i]);
        const std::int64_t taken = std::min(std::max<std::int64_t>(copies, 1), returned[i]);
        returned[i] -= taken;
        count += taken;
    }
    return count;
}

/// The sum of one figure over all rates.
std::int64_t paid_figure(std::int64_t Share::* figure, const OrderView& order, const Charges& amounts) {
    std::int64_t sum = 0;
    for (const Share& share : shares_of(order, amounts, Basis::paid))
        sum += share.*figure;
    return sum;
}

} // namespace

std::string method_of(const OrderView& order, const Refund& refund) {
    return refund.method.empty() ? method_of(order, Entry()) : refund.method;
}

/// A refund goes back by the methods that have brought the money, beginning with the last payment. Each
/// method gets an entry of its own, and the first entry repays an overpayment.
std::vector<Payment> ways_back(const OrderView& order, std::int64_t refund) {
    std::map<std::string, std::int64_t> held = money_by_method(order);
    std::vector<Payment> ways;
    for (const Payment& payment : order.payments | std::views::reverse) {
        const bool is_card = payment.card != CardNumber{};
        if (is_card && std::ranges::count(ways, payment.card, &Payment::card) > 0) continue;
        const std::int64_t part =
            std::min(is_card ? order.held_for(payment.card) : std::exchange(held[payment.method], 0), refund);
        if (part <= 0) continue;
        ways.push_back({.amount = part, .method = payment.method, .card = payment.card});
        refund -= part;
    }
    return ways;
}

void divide_among_methods(Purposes& purposes, const OrderView& before, const OrderView& after) {
    const auto refunds = after.refunds | std::views::drop(before.refunds.size());
    Charges copies(after.charges.size());
    for (RefundPart& part : purposes.refunds)
        if (std::ranges::count(refunds, part.refund, &Refund::id) > 0)
            copies[charge_of(part, after)] += std::exchange(part.amount, 0);
    drop_empty_parts(purposes);
    std::int64_t debt = std::exchange(copies.back(), 0);
    const bool has_own_copies = copies_left(after) < copies_left(before);
    const std::int64_t for_returns =
        has_own_copies ? sum_of(plus(before.owed, missing_funds(before), -1)) : 0;
    std::int64_t first = std::clamp<std::int64_t>(shop_debt(before) - before.unsent - for_returns, 0, debt);
    debt -= first;
    const auto fill = [&](const Refund& refund, std::int64_t amount) {
        const std::int64_t early = std::min(amount, first);
        const Charges share = part_of(amount - early, copies);
        const std::int64_t late = std::min(amount - early - sum_of(share), debt);
        first -= early;
        debt -= late;
        copies = plus(std::move(copies), share, -1);
        part_for(purposes, after, refund, after.lines.size()).amount += early + late;
        for (std::size_t i = 0; i < after.lines.size(); ++i)
            part_for(purposes, after, refund, i).amount += share[i];
    };
    for (const Refund& refund : refunds)
        fill(refund, refund.original);
    // A return gives failed goodwill a purpose, too. That goes to the parts which repeat it.
    for (const Refund& refund : refunds)
        fill(refund, refund.amount - refund.original);
    drop_empty_parts(purposes);
}

std::map<std::string, Share> by_method(const OrderView& order) {
    std::map<std::string, Share> shares;
    std::map<std::string, std::int64_t> held = money_by_method(order);
    const auto tax_within = [&](const Charges& amounts) { return paid_figure(&Share::tax, order, amounts); };

    // A method that has refunded the money of others has the tax and the copies of its last refunds, below 0.
    // The others keep theirs.
    Charges bill = amounts_on(order, Basis::paid);
    std::int64_t copies = paid_figure(&Share::copies, order, bill);
    Copies returned = returned_copies(order);
    for (const Refund& refund : order.refunds | std::views::reverse) {
        const std::string method = method_of(order, refund);
        const std::int64_t foreign = std::min(refund.amount, -held[method]);
        if (refund.failed || foreign <= 0 || order.refundable() < 0) continue;
        held[method] += foreign;
        const Uses uses = uses_of(refund, order, purposes_of(order));
        const Charges all_copies(uses.begin(), uses.end() - 2);
        const Charges for_copies = part_of(fraction(sum_of(all_copies), foreign, refund.amount), all_copies);
        const Charges lowered = part_of(fraction(uses.back(), foreign, refund.amount), prices_of_rest(order));
        const Charges taxed = part_of(foreign, plus(for_copies, lowered));
        const Charges unpaid = beyond(order.charges, plus(bill, taxed));
        Share& share = shares[method];
        share.tax += tax_within(bill);
        bill = plus(plus(std::move(bill), taxed), part_of(foreign - sum_of(taxed), unpaid));
        share.tax -= tax_within(bill);
        const std::int64_t back = order.is_unpaid() ? 0 : take_copies(returned, for_copies, order);
        share.copies -= back;
        copies += back;
    }

    // Each payment has the tax that it adds to the earlier ones.
    const std::int64_t charged = sum_of(order.charges), billed = sum_of(bill);
    std::string completes = method_of(order, Entry());
    std::int64_t paid = 0, tax = 0;
    for (const Payment& payment : order.payments) {
        const std::int64_t part = std::min(payment.amount.value_or(0), held[payment.method]);
        if (part <= 0) continue;
        held[payment.method] -= part;
        if (paid == 0 || paid < std::max(charged, billed)) completes = payment.method;
        paid += part;
        const std::int64_t more =
            tax_within(paid >= billed ? bill : apportion(paid, billed < charged ? order.charges : bill)) -
            tax;
        shares[payment.method].tax += more;
        tax += more;
    }
    shares[completes].copies += copies;
    return shares;
}

} // namespace bookstore::shop
