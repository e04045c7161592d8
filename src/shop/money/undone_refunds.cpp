// A refund that the staff takes back. The spare money of later refunds takes its place, as if it had never
// been made. So the staff may enter the right refund before it removes the wrong one.

#include <ranges>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

using Parts = std::vector<RefundPart>;

/// Moves up to `most` from the `parts` of the refund `from` into new ones of the refund `to`, and returns
/// that amount.
std::int64_t move_parts(auto&& parts, const std::string& from, std::int64_t most, const std::string& to,
                        Parts& moved) {
    std::int64_t sum = 0;
    for (RefundPart& part : parts) {
        if (sum >= most) break;
        if (part.amount <= 0 || part.refund != from) continue;
        const std::int64_t amount = std::min(part.amount, most - sum);
        moved.push_back(
            {.refund = to, .item = part.item, .amount = amount, .price = part.price, .line = part.line});
        part.amount -= amount;
        sum += amount;
    }
    return sum;
}

auto refunds_after(const std::string& id, const OrderView& order) {
    const auto own = std::ranges::find(order.refunds, id, &Refund::id);
    return std::ranges::subrange(own, order.refunds.end()) | std::views::drop(1);
}

} // namespace

std::int64_t spare_money(const OrderView& before, const OrderView& after, const Purposes& purposes) {
    const Purposes former = present_purposes(before);
    return std::max<std::int64_t>(goodwill_of(after, purposes) - goodwill_of(before, former) +
                                      sum_of(former.kept) - sum_of(purposes.kept),
                                  0);
}

std::int64_t not_due_again(const OrderView& order, const std::string& id) {
    const auto own = std::ranges::find(order.refunds, id, &Refund::id);
    if (own == order.refunds.end()) return 0;
    // Repetitions whose place spare money has taken before.
    std::int64_t taken_over = failed_amount(order) - order.unsent;
    for (const Refund& refund : order.refunds)
        taken_over -= refund.amount - refund.original;
    std::int64_t later = 0;
    for (const Refund& refund : refunds_after(id, order))
        later += refund.failed ? 0 : refund.spare;
    const std::int64_t free = later - std::clamp<std::int64_t>(taken_over, 0, later + own->spare);
    return std::min(own->original + free, own->amount);
}

void hand_on_purposes(Purposes& purposes, const OrderView& before, const std::string& id) {
    const auto is_debt = [](const RefundPart& part) { return part.item == ItemId{}; };
    Parts& parts = purposes.refunds;
    for (const Refund& refund : refunds_after(id, before)) {
        if (refund.spare == 0) continue;
        const std::int64_t goodwill =
            std::max<std::int64_t>(refund.original - earmarked(purposes, refund), 0);
        // Its spare money has got its purposes last. It keeps these only if some of it is left.
        Parts former, taken;
        std::int64_t spare = refund.spare;
        move_parts(parts | std::views::reverse, refund.id, spare - goodwill, id, former);
        spare -= move_parts(parts | std::views::filter(is_debt), id, spare, refund.id, taken);
        spare -= move_parts(parts, id, spare, refund.id, taken);
        move_parts(former | std::views::reverse, id, spare, refund.id, taken);
        std::ranges::move(former, std::back_inserter(parts));
        std::ranges::move(taken, std::back_inserter(parts));
    }
}

Charges kept_from_refund(const OrderView& before, const Purposes& purposes, const std::string& id) {
    const Purposes former = present_purposes(before);
    const Charges prices = ordered_prices(before);
    Charges paid(prices.size());
    for (const RefundPart& part : former.refunds) {
        if (part.refund != id || part.item == ItemId{}) continue;
        const std::size_t i = charge_of(part, before);
        const std::int64_t amount = part.amount + part.deducted;
        paid[i] += std::max(amount, part.price == 0 ? 0 : fraction(prices[i], amount, part.price));
    }

    // Also count the money that was kept only to cover the refund's higher tax: the undo has freed it.
    Charges kept_again = beyond(purposes.kept, former.kept);
    const Charges freed = above_zero(plus(former.kept_for_tax, purposes.kept_for_tax, -1));
    for (std::size_t i = 0; i < std::min(kept_again.size(), freed.size()); ++i)
        if (kept_again[i] > 0) kept_again[i] = std::min(kept_again[i] + freed[i], purposes.kept[i]);
    return lesser(std::move(paid), kept_again);
}

bool has_only_repaid_debts(const OrderView& order, const Purposes& purposes, const std::string& id) {
    std::int64_t debts = 0;
    for (const RefundPart& part : purposes.refunds)
        debts += part.refund == id && part.item == ItemId{} ? part.amount : 0;
    return std::ranges::any_of(order.refunds, [&](const Refund& refund) {
        return refund.id == id && refund.original > 0 && refund.original == debts;
    });
}

} // namespace bookstore::shop
