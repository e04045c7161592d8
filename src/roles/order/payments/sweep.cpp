#include "roles/order/payments/sweep.hpp"

#include <algorithm>

#include <bookstore/platform/base/hash.hpp>

namespace bookstore::roles::payments {
namespace {

std::uint64_t hash_with_state(const stripe::Session& session) {
    return base::hash64(session.id + (session.state == stripe::Session::State::paid ? " paid" : ""));
}

std::uint64_t hash_with_state(const stripe::Refund& refund) {
    return base::hash64(refund.id + (refund.failed ? " failed" : refund.pending ? " pending" : ""));
}

std::uint64_t hash_with_state(const stripe::Dispute& dispute) {
    return base::hash64(dispute.id + " " + dispute.status);
}

} // namespace

Sweep::Sweep(const NodeContext& context, StripeLink& link, std::optional<base::WallTime> since)
    : context_(context), link_(link) {
    sessions_.filter.status = "complete";
    sessions_.filter.since = refunds_.filter.since = disputes_.filter.since = since;
}

Call<void> Sweep::commit(stripe::Session session) {
    if (!link_.is_ours(session)) co_return base::result<void>();
    co_return co_await link_.record(std::move(session), deadline());
}

template <typename Object>
Call<void> Sweep::commit(Object of_payment) {
    if (of_payment.payment_id.empty()) co_return base::result<void>();
    co_return co_await link_.review(of_payment.payment_id, deadline());
}

/// The next run begins `seconds_back` before the newest object, or at a slow payment.
template <typename Object>
Call<void> Sweep::read(List& list, std::int64_t seconds_back, std::function<bool()> active) {
    for (;;) {
        if (!active()) co_return base::Errc::not_leader;
        CO_TRY(page, co_await link_.client().page<Object>(list.filter, deadline()));
        for (const Object& object : page.objects) {
            list.newest = std::max(list.newest.value_or(object.created), object.created);
            if (!list.filter.since) list.filter.since = shop::later_by(object.created, -late_seconds);
            const std::uint64_t hash = hash_with_state(object);
            const bool is_done = list.done.contains(hash) || list.done_before.contains(hash);
            if (!is_done && object.created >= list.filter.since) {
                if (!active()) co_return base::Errc::not_leader;
                const auto committed = co_await commit(object);
                if (!committed) co_return committed;
            }
            list.done.insert(hash);
            if constexpr (std::is_same_v<Object, stripe::Session>)
                if (object.state == stripe::Session::State::processing && link_.is_ours(object) &&
                    object.created >= shop::later_by(list.newest.value_or(object.created), -late_seconds))
                    list.oldest_unpaid = object.created;
        }
        list.filter.after = page.more ? page.objects.back().id : "";
        if (page.more) continue;
        list.done_before = std::exchange(list.done, {});
        if (list.newest) {
            const base::WallTime since = shop::later_by(*list.newest, -seconds_back);
            list.filter.since = std::min(since, std::exchange(list.oldest_unpaid, {}).value_or(since));
        }
        co_return base::result<void>();
    }
}

Call<void> Sweep::run(std::function<bool()> active) {
    // A session that is older than the newest one by more than its own life cannot be paid any more.
    const std::int64_t life = std::chrono::ceil<base::seconds>(context_.config.checkout.hold).count() +
                              stripe::session_margin_seconds;
    // One list may fail for good, for example when a restricted key lacks the right to read it.
    const auto sessions = co_await read<stripe::Session>(sessions_, 2 * life, active);
    const auto refunds = co_await read<stripe::Refund>(refunds_, late_seconds, active);
    const auto disputes = co_await read<stripe::Dispute>(disputes_, late_seconds, active);
    const base::result<void> result = !sessions ? sessions : !refunds ? refunds : disputes;
    co_return result;
}

} // namespace bookstore::roles::payments
