#include "roles/compat/shop_levels.hpp"

#include <algorithm>

#include <bookstore/net/loop.hpp>
#include <bookstore/protocol/http_api.hpp>

namespace bookstore::roles::compat {

using cluster::Role;

std::uint64_t ShopLevels::of(Role role) const {
    std::uint64_t level = 0;
    for (unsigned id = 0; id < monitor_.ids(role); ++id)
        level = std::max(level, monitor_.view(role, id).last.group_feature_level);
    return level;
}

std::uint64_t ShopLevels::of_shop() const {
    const std::uint64_t catalog = of(Role::catalog), order = of(Role::order);
    return order == 0 ? catalog : std::min(catalog, order);
}

boost::asio::awaitable<bool> ShopLevels::wait_until(std::function<bool()> reached,
                                                    base::TimePoint deadline) const {
    constexpr base::Duration poll_interval = base::milliseconds(50);
    const auto began = scheduler_.now();
    const auto until = began + std::min(2 * config_.health.interval, (deadline - began) / 2);
    while (!reached() && scheduler_.now() < until)
        co_await net::sleep_until(scheduler_, scheduler_.now() + poll_interval);
    co_return reached();
}

Checking<void> ShopLevels::require(std::uint64_t level, base::TimePoint deadline) const {
    const std::function<bool()> reached = [this, level] { return has(level); };
    if (!has(level)) co_await wait_until(reached, deadline);
    co_return check(level);
}

boost::asio::awaitable<bool> ShopLevels::wait_until_certain(std::uint64_t level,
                                                            base::TimePoint deadline) const {
    const auto denies = [level, began = scheduler_.now()](const cluster::ReplicaView& view) {
        return view.last.leader && view.level_asked_at >= began && view.last.group_feature_level < level;
    };
    const auto check_or_ask = [this, level, denies] {
        const bool is_certain = has(level) || std::ranges::any_of(monitor_.views(), denies);
        if (!is_certain) monitor_.refresh();
        return is_certain;
    };
    return wait_until(check_or_ask, deadline);
}

http::Response ShopLevels::refusal(std::uint64_t level) const {
    for (const Role role : {Role::catalog, Role::order})
        if (const auto used = of(role); used != 0 && used < level && monitor_.up(role) > 0)
            return feature_level_response(level);
    const Role silent = of(Role::catalog) < level ? Role::catalog : Role::order;
    return http::problem_from(
        base::Errc::not_ready,
        "This frontend reaches no " + std::string(to_string(silent)) +
            " replica that is ready. Check that they run, and that no firewall blocks them.");
}

Checked<void> ShopLevels::check(const shop::Customer& customer) const {
    if (has_accounts() || record::feature_level_of<shop::Customer>(record::encode(customer)) < 10) return {};
    return refusal(10);
}

Checked<void> ShopLevels::check_customer_patch(std::string_view patch) const {
    if (has(10) || !(record::has_member(patch, "phone") || record::has_member(patch, "note"))) return {};
    return refusal(10);
}

ListOrders ShopLevels::fitted(ListOrders wanted) const {
    wanted.with_mails = has(10);
    if (wanted.needs == "overdue") wanted.needs = "payment";
    wanted.flagged = wanted.flagged || wanted.needs == "refund";
    if (wanted.needs == "refund") wanted.needs.clear();
    if (wanted.needs == "payment" && wanted.payment.empty()) wanted.payment = shop::payment_status::unpaid;
    if (wanted.needs == "packing" && wanted.status.empty()) wanted.status = shop::order_status::open;
    if (wanted.needs == "books" && wanted.status.empty()) wanted.status = shop::order_status::open;
    if (wanted.needs == "books" && !has_totals()) wanted.needs.clear();
    if (!has_accounts()) wanted.needs.clear(); // such replicas take only the two filters above
    return wanted;
}

Checked<void> ShopLevels::fit(ReadSales& wanted, const std::string& by) const {
    if (wanted.by_supply && !has_totals()) return refusal(11);
    wanted.with_country = wanted.with_country && has_totals();
    if (has_accounts()) wanted.by = by;
    if (has_accounts() || (by != "country" && by != "method")) return {};
    return refusal(10);
}

Checked<void> ShopLevels::fit(shop::ChangeOrder& command, const ShopLink& link) const {
    if (has_accounts()) command.opens_account = true;
    if (const auto level = link.missing_level(shop::encode(command))) return refusal(*level);
    return {};
}

Call<ReadOrderAnswer> ShopLevels::read_order(ShopLink& link, shop::OrderNumber order, bool with_mails,
                                             base::TimePoint deadline) const {
    const ReadOrder wanted{order, "", {}, true, with_mails && has(10), has_accounts()};
    auto answer = co_await link.ask(method::read_order, wanted, deadline);
    if (!lacks_method(answer)) co_return answer;
    // No order changes while its group has such a replica.
    const FindOrderRequest by_number{number(order)};
    CO_TRY(plain, co_await link.ask(method::find_order, by_number, deadline));
    ReadOrderAnswer found;
    if (plain.order) found.order = shop::OrderView::of(*plain.order);
    co_return found;
}

} // namespace bookstore::roles::compat
