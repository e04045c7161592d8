// What the money of a failed refund is for, and so that of the refund that repeats it.

#include <set>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

/// An amount for the returned copies of each charge, then one for a debt, and last the goodwill.
using Uses = Charges;

Uses named_uses(const Refund& refund, const OrderView& order, const Purposes& purposes) {
    Uses uses(order.charges.size() + 2);
    uses.back() = refund.amount;
    for (const RefundPart& part : purposes.refunds) {
        if (part.refund != refund.id) continue;
        const std::int64_t amount = std::min(part.amount, uses.back());
        uses[part.item == ItemId{} ? order.charges.size() : charge_of(part, order)] += amount;
        uses.back() -= amount;
    }
    return uses;
}

/// The part of each refund that repeats failed ones. The order records only their sum, and a repetition has
/// no purposes of its own. So it is a later refund of the same size, or else one of the last.
std::vector<std::int64_t> repetitions(const OrderView& order, const std::vector<Uses>& uses) {
    std::int64_t rest = -order.unsent;
    for (const Refund& refund : order.refunds)
        rest += refund.failed ? refund.amount : 0;
    std::vector<std::int64_t> repeats(uses.size());
    std::multiset<std::int64_t> failed;
    for (std::size_t i = 0; i < uses.size(); ++i) {
        if (uses[i].back() <= rest && !failed.extract(uses[i].back()).empty()) repeats[i] = uses[i].back();
        rest -= repeats[i];
        if (order.refunds[i].failed) failed.insert(order.refunds[i].amount);
    }
    for (std::size_t i = uses.size(); i-- > 0 && rest > 0;) {
        const std::int64_t more = std::min(uses[i].back() - repeats[i], rest);
        repeats[i] += more;
        rest -= more;
    }
    return repeats;
}

/// Takes up to `amount` from the failed refund of that size, or else from the oldest ones.
Uses take_failed(std::vector<Uses>& failed, std::int64_t amount) {
    if (const auto same = std::ranges::find(failed, amount, sum_of); same != failed.end())
        std::rotate(failed.begin(), same, same + 1);
    Uses taken(failed.front().size());
    for (Uses& uses : failed) {
        const Uses part = part_of(amount - sum_of(taken), uses);
        uses = plus(std::move(uses), part, -1);
        taken = plus(std::move(taken), part);
    }
    return taken;
}

RefundUse without_debt(Uses uses) {
    const std::int64_t goodwill = uses.back();
    uses.resize(uses.size() - 2);
    return {std::move(uses), goodwill};
}

} // namespace

RefundUses uses_of_refunds(const OrderView& order) {
    const Purposes purposes = purposes_of(order);
    std::vector<Uses> all, failed;
    for (const Refund& refund : order.refunds)
        all.push_back(named_uses(refund, order, purposes));
    const std::vector<std::int64_t> repeats = repetitions(order, all);
    RefundUses found;
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (!failed.empty() && repeats[i] > 0) {
            const Uses taken = take_failed(failed, repeats[i]);
            all[i] = plus(all[i], taken);
            all[i].back() -= sum_of(taken);
        }
        if (order.refunds[i].failed) failed.push_back(all[i]);
        found.refunds.push_back(without_debt(all[i]));
    }
    Uses unsent(order.charges.size() + 2);
    for (const Uses& uses : failed)
        unsent = plus(std::move(unsent), uses);
    found.unsent = without_debt(part_of(order.unsent, unsent));
    return found;
}

} // namespace bookstore::shop
