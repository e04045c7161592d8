#include "roles/link/order_numbers.hpp"

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::roles::order {

constexpr base::Duration call_time = base::seconds(2);
constexpr std::size_t ranges_per_command = 1'000;

base::TimePoint OrderNumbers::deadline() const {
    return clock.now() + call_time;
}

bool OrderNumbers::is_new_shop(shop::OrderNumber last_sale) const {
    return shop::number(std::max(last_sale, replica.state().last_number())) == 0 &&
           replica.status().generation == 0;
}

boost::asio::awaitable<shop::OrderNumber> OrderNumbers::next_order(shop::OrderNumber last_sale) {
    // An earlier shop with the same data may have used the numbers of this second.
    const auto into_second = base::milliseconds(static_cast<std::int64_t>(clock.wall_now()) % 1'000);
    co_await net::sleep_until(clock, clock.now() + base::seconds(1) - into_second);
    co_return shop::following(std::max(last_sale, replica.state().last_number()), clock.wall_now());
}

boost::asio::awaitable<bool> OrderNumbers::confirm(shop::OrderNumber first) {
    if (shop::number(first) == 0) co_return true;
    const shop::ConfirmSales sales{replica.state().recorded(first, ranges_per_command)};
    if (sales.recorded.empty()) co_return true;
    std::string command = shop::EncodedCommand(sales).bytes;
    const auto applied = co_await propose(std::move(command));
    co_return applied.has_value();
}

boost::asio::awaitable<bool> OrderNumbers::record_missing(const std::vector<shop::Order>& sales) {
    replication::PackedStrings records;
    for (const shop::Order& sale : sales)
        if (!replica.state().is_recorded(sale.number))
            records.add(encode(shop::OrderCommand{shop::RecordOrder{sale}}));
    if (records.empty()) co_return true;
    const std::size_t count = records.size();
    const auto recorded = co_await replica.propose_all(std::move(records), deadline());
    if (!recorded) co_return false;
    base::log::info("recorded orders for sales that had none", {{"sales", count}});
    co_return std::ranges::all_of(
        sales, [&](const shop::Order& sale) { return replica.state().is_recorded(sale.number); });
}

boost::asio::awaitable<base::result<replication::CommandResult>> OrderNumbers::propose(std::string command) {
    return propose_to(catalog, catalog_group_methods, std::move(command), deadline(),
                      cluster::Repeat::always);
}

} // namespace bookstore::roles::order
