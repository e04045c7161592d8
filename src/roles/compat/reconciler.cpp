#include "roles/compat/reconciler.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/net/loop.hpp>

namespace bookstore::roles::order {
namespace {

/// A purchase takes less. An older sale without an order has lost the replica that executed it.
constexpr base::Duration orphan_age = base::seconds(5);
constexpr base::Duration pause_min = base::milliseconds(10);
constexpr base::Duration pause_max = base::milliseconds(100);

} // namespace

boost::asio::awaitable<base::result<void>> record_at(OrderReplica& replica, Records records,
                                                     base::TimePoint deadline) {
    replication::PackedStrings commands;
    for (const shop::RecordOrder& record : *records)
        commands.add(encode(shop::OrderCommand{record}));
    const auto applied = co_await replica.propose_all_anywhere(std::move(commands), deadline);
    if (!applied) co_return applied.error();
    const std::string done = encode(shop::OrderOutcome{shop::Done{}});
    const auto count = std::count(applied->outcomes.begin(), applied->outcomes.end(), std::string_view(done));
    if (static_cast<std::size_t>(count) != records->size()) co_return base::Errc::protocol_error;
    const base::result<void> recorded;
    co_return recorded;
}

boost::asio::awaitable<bool> record_until(base::Scheduler& clock, RecordAttempt attempt,
                                          base::TimePoint deadline) {
    for (base::Duration pause = pause_min; clock.now() < deadline; pause = std::min(2 * pause, pause_max)) {
        // Half of the time that is left: a leader that hangs must leave time for another attempt.
        const auto recorded = co_await attempt(clock.now() + (deadline - clock.now()) / 2);
        if (recorded) co_return true;
        // This replica will not recover in time; the frontend repeats the purchase at another one.
        if (recorded.error() == base::Errc::stopping || recorded.error() == base::Errc::storage_failed) break;
        co_await net::sleep_until(clock, std::min(clock.now() + pause, deadline));
    }
    co_return false;
}

Reconciler::Reconciler(OrderNumbers numbers) : numbers_(numbers), clock_(orphan_age) {}

boost::asio::awaitable<bool> Reconciler::reconcile() {
    const auto unconfirmed = co_await fetch_unconfirmed();
    if (!unconfirmed || !active()) co_return false;
    if (unconfirmed->waits_for_order_number) {
        const auto current =
            co_await numbers_.replica.read_barrier(numbers_.deadline()); // a new leader may still be applying
        if (!current) co_return false;
        // A recovered log may end with sales that were never committed, and whose numbers other orders have
        // got. Confirm first: the key of a confirmed sale is compared with its order when it is repeated.
        const bool confirmed = co_await numbers_.confirm(unconfirmed->first);
        if (!confirmed) co_return false;
        co_await continue_orders(unconfirmed->last);
        co_return false;
    }
    const bool complete = co_await numbers_.record_missing(unconfirmed->sales);
    if (!active()) co_return false;
    const bool confirmed = co_await numbers_.confirm(unconfirmed->first);
    co_return !unconfirmed->sales.empty() && complete && confirmed && active();
}

boost::asio::awaitable<void> Reconciler::continue_orders(shop::OrderNumber last_sale) {
    shop::OrderNumber next{1};
    if (!numbers_.is_new_shop(last_sale)) next = co_await numbers_.next_order(last_sale);
    if (!active()) co_return;
    std::string command = encode(shop::CatalogCommand{shop::ContinueOrders{next}});
    co_await numbers_.propose(std::move(command));
}

boost::asio::awaitable<base::result<UnconfirmedAnswer>> Reconciler::fetch_unconfirmed() {
    const shop::OrderNumber until{clock_.old_number(numbers_.clock.now())};
    const UnconfirmedRequest request{until, UnconfirmedAnswer::sales_max};
    auto answer = co_await call_leader(numbers_.catalog, method::unconfirmed, request, numbers_.deadline());
    if (answer) clock_.record(shop::number(answer->last), numbers_.clock.now());
    co_return answer;
}

} // namespace bookstore::roles::order
