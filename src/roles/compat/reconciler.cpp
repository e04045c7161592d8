#include "roles/compat/reconciler.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/base/log.hpp>
#include <bookstore/net/loop.hpp>

namespace bookstore::roles::order {
namespace {

constexpr base::Duration call_time = base::seconds(2);
constexpr std::size_t ranges_per_command = 1'000;
/// A purchase takes less. An older sale without an order has lost the replica that executed it.
constexpr base::Duration orphan_age = base::seconds(5);

} // namespace

Reconciler::Reconciler(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog)
    : context_(context), replica_(replica), catalog_(catalog), clock_(orphan_age) {}

base::TimePoint Reconciler::deadline() const {
    return context_.scheduler.now() + call_time;
}

boost::asio::awaitable<bool> Reconciler::reconcile() {
    const auto unconfirmed = co_await fetch_unconfirmed();
    if (!unconfirmed || !active()) co_return false;
    if (unconfirmed->waits_for_order_number) {
        const auto current = co_await replica_.read_barrier(deadline()); // a new leader may still be applying
        if (!current) co_return false;
        // A recovered log may end with sales that were never committed, and whose numbers other orders have
        // got. Confirm first: the key of a confirmed sale is compared with its order when it is repeated.
        const bool confirmed = co_await confirm(unconfirmed->first);
        if (!confirmed) co_return false;
        co_await continue_orders(unconfirmed->last);
        co_return false;
    }
    const bool complete = co_await record_missing(unconfirmed->sales);
    if (!active()) co_return false;
    const bool confirmed = co_await confirm(unconfirmed->first);
    co_return !unconfirmed->sales.empty() && complete && confirmed && active();
}

bool Reconciler::is_new_shop(shop::OrderNumber last_sale) const {
    return shop::number(std::max(last_sale, replica_.state().last_number())) == 0 &&
           replica_.status().generation == 0;
}

boost::asio::awaitable<shop::OrderNumber> Reconciler::next_order(shop::OrderNumber last_sale) {
    // An earlier shop with the same data may have used the numbers of this second.
    auto& clock = context_.scheduler;
    const auto into_second = base::milliseconds(static_cast<std::int64_t>(clock.wall_now()) % 1'000);
    co_await net::sleep_until(clock, clock.now() + base::seconds(1) - into_second);
    co_return shop::following(std::max(last_sale, replica_.state().last_number()), clock.wall_now());
}

boost::asio::awaitable<void> Reconciler::continue_orders(shop::OrderNumber last_sale) {
    shop::OrderNumber next{1};
    if (!is_new_shop(last_sale)) next = co_await next_order(last_sale);
    if (!active()) co_return;
    std::string command = encode(shop::CatalogCommand{shop::ContinueOrders{next}});
    co_await propose(std::move(command));
}

boost::asio::awaitable<bool> Reconciler::confirm(shop::OrderNumber first) {
    if (shop::number(first) == 0) co_return true;
    const shop::ConfirmSales sales{replica_.state().recorded(first, ranges_per_command)};
    if (sales.recorded.empty()) co_return true;
    std::string command = encode(shop::CatalogCommand{sales});
    const auto applied = co_await propose(std::move(command));
    co_return applied.has_value();
}

boost::asio::awaitable<base::result<UnconfirmedAnswer>> Reconciler::fetch_unconfirmed() {
    const shop::OrderNumber until{clock_.old_number(context_.scheduler.now())};
    const std::string request = encode(UnconfirmedRequest{until, UnconfirmedAnswer::sales_max});
    auto answer = decode_answer<UnconfirmedAnswer>(
        co_await catalog_.call(method::unconfirmed, request, deadline(), cluster::Repeat::always));
    if (answer) clock_.record(shop::number(answer->last), context_.scheduler.now());
    co_return answer;
}

boost::asio::awaitable<bool> Reconciler::record_missing(const std::vector<shop::Order>& sales) {
    replication::PackedStrings records;
    for (const shop::Order& sale : sales)
        if (!replica_.state().is_recorded(sale.number))
            records.add(encode(shop::OrderCommand{shop::RecordOrder{sale}}));
    if (records.empty()) co_return true;
    const std::size_t count = records.size();
    const auto recorded = co_await replica_.propose_all(std::move(records), deadline());
    if (!recorded) co_return false;
    base::log::info("recorded orders for sales that had none", {{"sales", count}});
    co_return std::ranges::all_of(
        sales, [&](const shop::Order& sale) { return replica_.state().is_recorded(sale.number); });
}

boost::asio::awaitable<base::result<replication::CommandResult>> Reconciler::propose(std::string command) {
    return propose_to(catalog_, catalog_group_methods, std::move(command), deadline(),
                      cluster::Repeat::always);
}

} // namespace bookstore::roles::order
