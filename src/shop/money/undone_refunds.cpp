// A refund that the staff takes back. The goodwill of later refunds takes its place, as if it had never been
// made. So it does not matter whether the staff enters the right refund before it removes the wrong one.

#include <ranges>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

/// The part that has no purpose, and repeats no failed refund. 0 for a refund from below level 13.
std::int64_t goodwill_in(const Refund& refund, const Purposes& purposes) {
    std::int64_t rest = refund.original;
    for (const RefundPart& part : purposes.refunds)
        rest -= part.refund == refund.id ? part.amount : 0;
    return std::max<std::int64_t>(rest, 0);
}

auto refunds_after(const std::string& id, const OrderView& order) {
    const auto own = std::ranges::find(order.refunds, id, &Refund::id);
    return std::ranges::subrange(own, order.refunds.end()) | std::views::drop(1);
}

} // namespace

std::int64_t not_due_again(const OrderView& order, const std::string& id) {
    const auto own = std::ranges::find(order.refunds, id, &Refund::id);
    if (own == order.refunds.end()) return 0;
    const Purposes purposes = purposes_of(order);
    std::int64_t taken_over = -order.unsent; // repetitions whose place goodwill has taken before
    for (const Refund& refund : order.refunds)
        taken_over += (refund.failed ? refund.amount : 0) - (refund.amount - refund.original);
    std::int64_t later = 0;
    for (const Refund& refund : refunds_after(id, order))
        later += refund.failed ? 0 : goodwill_in(refund, purposes);
    const std::int64_t free =
        later - std::clamp<std::int64_t>(taken_over, 0, later + goodwill_in(*own, purposes));
    return std::min(own->original + free, own->amount);
}

void hand_on_debts(Purposes& purposes, const OrderView& before, const std::string& id) {
    std::int64_t goodwill = goodwill_of(before, purposes);
    for (const Refund& refund : refunds_after(id, before)) {
        std::int64_t free = std::min(goodwill_in(refund, purposes), goodwill);
        for (std::size_t i = 0; i < purposes.refunds.size() && free > 0; ++i) {
            RefundPart moved = purposes.refunds[i];
            if (moved.refund != id || moved.item != ItemId{}) continue;
            moved.refund = refund.id;
            moved.amount = std::min(moved.amount, free);
            purposes.refunds[i].amount -= moved.amount;
            free -= moved.amount;
            goodwill -= moved.amount;
            purposes.refunds.push_back(std::move(moved));
        }
    }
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
