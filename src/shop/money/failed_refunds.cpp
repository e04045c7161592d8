// The purposes of failed refunds, and of the refunds that repeat them.

#include <ranges>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

/// The tax that the copies have lost since was a debt.
void add_use(Uses& uses, const RefundPart& part, const OrderView& order) {
    const std::int64_t for_copies = names_line(part) ? present_amount(part, order) : 0;
    uses[charge_of(part, order)] += for_copies;
    uses[order.charges.size()] += part.amount - for_copies;
}

} // namespace

std::int64_t failed_amount(const OrderView& order) {
    std::int64_t sum = 0;
    for (const Refund& refund : order.refunds)
        sum += refund.failed ? refund.amount : 0;
    return sum;
}

Uses uses_of(const Refund& refund, const OrderView& order, const Purposes& purposes) {
    Uses uses(order.charges.size() + 2);
    for (const RefundPart& part : purposes.refunds)
        if (part.refund == refund.id) add_use(uses, part, order);
    const Uses repeated = part_of(refund.amount - sum_of(uses), refund.repeats);
    uses = plus(std::move(uses), repeated);
    uses.back() += std::max<std::int64_t>(refund.amount - sum_of(uses), 0);
    return uses;
}

Uses unsent_uses(const OrderView& order, const Purposes& purposes) {
    Uses failed(order.charges.size() + 2), repeated = failed;
    for (const Refund& refund : order.refunds) {
        if (refund.failed) failed = plus(std::move(failed), uses_of(refund, order, purposes));
        repeated = plus(std::move(repeated), refund.repeats);
    }
    // A repetition that is taken back keeps the purposes that it has got since.
    for (const RefundPart& part : purposes.refunds)
        if (std::ranges::count(order.refunds, part.refund, &Refund::id) == 0) add_use(failed, part, order);
    return part_of(order.unsent, beyond(failed, repeated));
}

void note_repetition(const OrderView& before, const Entry& entry, OrderView& after) {
    const std::int64_t amount = before.unsent - after.unsent;
    if (entry.type == entry_type::refund_undone && !after.refunds.empty()) {
        // A later refund now repeats the part that is not due again.
        Uses& repeats = after.refunds.back().repeats;
        for (const Refund& gone : before.refunds)
            if (gone.id == entry.refund_id && !gone.repeats.empty())
                repeats = plus(part_of(sum_of(gone.repeats) + amount, gone.repeats), repeats);
    }
    if (amount <= 0 || entry.undone || after.refunds.empty() || !before.by_totals) return;
    const Purposes purposes = purposes_of(before);
    const Uses unsent = unsent_uses(before, purposes);
    Uses repeats = part_of(amount, unsent);
    for (const Refund& refund : before.refunds | std::views::reverse) {
        if (!refund.failed || refund.amount != amount) continue;
        if (const Uses own = uses_of(refund, before, purposes); lesser(own, unsent) == own) repeats = own;
    }
    after.refunds.back().repeats = plus(std::move(repeats), after.refunds.back().repeats);
}

} // namespace bookstore::shop
