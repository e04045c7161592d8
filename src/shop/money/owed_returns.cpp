// The returns whose refund is owed, and the refunds that pay them (docs/design/checkout.md).

#include <ranges>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

/// Notes that the debts which the newest refunds have repaid were the owed returns `amounts`.
void name_debts(Purposes& purposes, const OrderView& order, Charges amounts) {
    amounts.resize(order.lines.size());
    for (const Refund& refund : order.refunds | std::views::reverse) {
        if (sum_of(amounts) == 0) break;
        const auto debt = std::ranges::find_if(purposes.refunds, [&](const RefundPart& part) {
            return part.refund == refund.id && !names_line(part);
        });
        if (debt == purposes.refunds.end()) continue;
        const Charges share = part_of(debt->amount, amounts);
        debt->amount -= sum_of(share);
        std::vector<RefundPart> named(share.size());
        for (std::size_t i = 0; i < share.size(); ++i)
            named[i] = {.refund = refund.id, .amount = share[i], .line = static_cast<std::int64_t>(i) + 1};
        purposes.refunds.insert(debt, named.begin(), named.end()); // see hand_on_purposes()
        amounts = plus(std::move(amounts), share, -1);
    }
    drop_empty_parts(purposes);
}

/// The refunds that each line has had for owed returns.
Charges paid_for_owed_returns(const OrderView& order) {
    Charges amounts(order.charges.size());
    for (const RefundPart& part : purposes_of(order).refunds)
        if (part.item == ItemId{} && names_line(part))
            amounts[charge_of(part, order)] += present_amount(part, order);
    return amounts;
}

/// Corrected taxes round the owed amounts, and a higher one in between can shrink them. They stay within
/// their prices, and get the debt that nothing else explains.
void fit_to_prices(Charges& owed, Charges& unfunded, const OrderView& order) {
    owed = lesser(std::move(owed), beyond(ordered_prices(order), order.charges));
    unfunded = lesser(std::move(unfunded), owed);
    const Charges bill = adjusted_bill(order), funded = plus(owed, unfunded, -1);
    Charges room = beyond(bill, plus(order.charges, funded));
    for (std::size_t i = 0; i < room.size(); ++i)
        if (owed[i] == 0) room[i] = 0;
    const std::int64_t other_debts =
        order.unsent + std::max<std::int64_t>(order.received() - sum_of(bill), 0);
    const Charges more = part_of(shop_debt(order) - other_debts - sum_of(funded), room);
    owed = plus(std::move(owed), beyond(more, unfunded));
    unfunded = beyond(unfunded, more);
}

} // namespace

void pay_with_earlier_refunds(Purposes& purposes, const OrderView& before, const OrderView& after,
                              std::int64_t goodwill) {
    const Purposes former = present_purposes(before);
    std::int64_t given_back = 0;
    for (const RefundPart& part : former.refunds)
        given_back += names_line(part) ? 0 : part.amount;
    given_back = std::clamp<std::int64_t>(unpaid_part(before, former), 0, given_back);
    const std::int64_t still_unpaid = std::max<std::int64_t>(unpaid_part(after, purposes) + goodwill, 0);

    Charges prices = beyond(agreed_prices(before, former), agreed_prices(after, purposes));
    prices.pop_back();
    const Charges paid = part_of(goodwill + given_back - still_unpaid, prices),
                  by_goodwill = part_of(goodwill, paid);
    for (std::size_t i = 0; i < paid.size(); ++i)
        earmark(purposes, after, i, by_goodwill[i], true);
    earmark(purposes, after, after.lines.size(), goodwill - sum_of(by_goodwill));
    name_debts(purposes, after, plus(paid, by_goodwill, -1));
}

Purposes with_owed_returns_paid(const OrderView& before, const OrderView& after) {
    Purposes purposes = purposes_of(after);
    name_debts(purposes, after, beyond(before.owed, after.owed));
    return purposes;
}

Charges missing_funds(const OrderView& order) {
    return plus(order.owed, part_of(shop_debt(order), plus(order.owed, order.unfunded, -1)), -1);
}

OwedReturns owed_after(const OrderView& before, const OrderView& after, const Entry& entry,
                       std::uint64_t level) {
    using namespace entry_type;
    const auto settled = [](const OrderView& order) {
        return order.refunded.value_or(0) - order.unexplained + order.kept_surplus();
    };
    const bool restores = entry.undone && entry.step && entry.step->kind != step_kind::shipment;
    const bool settles = settled(after) > settled(before);
    // A payment that is taken back, a dispute or a higher tax hides the debt, and a correction restores it.
    // The hidden part must not claim a debt with another cause.
    const bool corrects =
        entry.type == order_disputed || (entry.tax_change && sum_of(ordered_prices(before)) > before.total);
    const bool adds_debt = !corrects && shop_debt(after) > shop_debt(before);
    const Charges none(after.charges.size());
    Charges owed = plus(none, restores ? entry.step->owed : after.owed);
    Charges unfunded = plus(none, adds_debt || settles ? missing_funds(before) : before.unfunded);
    if (entry.type == order_paid) unfunded = plus(std::move(unfunded), after.payments.back().funds, -1);
    if (entry.type == order_unpaid) unfunded = plus(std::move(unfunded), before.payments.back().funds);
    unfunded = lesser(std::move(unfunded), owed);
    if (entry.type == order_returned && entry.reason == entry_reason::owed) {
        const auto accounted = [](const OrderView& order) {
            return plus(agreed_prices(order, purposes_of(order)), paid_for_owed_returns(order));
        };
        owed = plus(std::move(owed), part_of(shop_debt(after) - shop_debt(before),
                                             beyond(accounted(before), accounted(after))));
    }
    if (entry.type == refund_undone)
        owed = plus(std::move(owed), beyond(paid_for_owed_returns(before), paid_for_owed_returns(after)));
    if (entry.tax_change) {
        const Charges former = ordered_prices(before), prices = ordered_prices(after);
        for (std::size_t i = 0; i < owed.size(); ++i) {
            owed[i] = fraction(prices[i], owed[i], former[i]);
            unfunded[i] = fraction(prices[i], unfunded[i], former[i]);
        }
    }
    // Taking a refund back does not uncover the hidden part, unless a correction has followed that refund.
    const auto is_repriced = [&](const RefundPart& part) {
        return part.refund == entry.refund_id && part.price != 0;
    };
    const bool refits =
        entry.type == refund_undone &&
        (level < 14 || unfunded == none || std::ranges::any_of(purposes_of(before).refunds, is_repriced));
    if ((entry.tax_change || refits) && !after.is_cancelled()) fit_to_prices(owed, unfunded, after);
    if (settles) owed = plus(unfunded, part_of(shop_debt(after), plus(owed, unfunded, -1)));
    // Without another debt it is only hidden again, so that a step and its undoing leave no trace.
    if (unfunded != none &&
        part_of(shop_debt(after), owed) == part_of(shop_debt(after), plus(owed, unfunded, -1)))
        unfunded = none;
    return {std::move(owed), std::move(unfunded)};
}

} // namespace bookstore::shop
