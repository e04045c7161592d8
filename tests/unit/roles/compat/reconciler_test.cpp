#include "unit/roles/shop_cluster.hpp"

#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "support/catch_result.hpp"

namespace bookstore::roles::reconciler_test {
namespace {

using cluster::Role;

constexpr std::uint64_t without_journal = 5;

std::string key_of(std::size_t sale) {
    return "left" + std::to_string(sale);
}

/// Copies taken, and no order written: as a restored shop finds them that was backed up under load.
void leave_unconfirmed(ShopCluster& shop, std::size_t sales, std::uint64_t lines_each = 1) {
    constexpr std::int64_t delivery = 1'000'000;
    replication::PackedStrings commands;
    std::vector<shop::Line> lines;
    for (std::uint64_t item = 1; item <= lines_each; ++item) {
        commands.add(encode(shop::CatalogCommand{shop::Update{shop::ItemId{item}, delivery, std::nullopt}}));
        lines.push_back({shop::ItemId{item}, 1});
    }
    for (std::size_t i = 0; i < sales; ++i)
        commands.add(encode(shop::CatalogCommand{shop::Sell{key_of(i), lines, {}}}));
    REQUIRE(shop.propose_to_catalog(std::move(commands)));
}

UnconfirmedAnswer ask_unconfirmed(ShopCluster& shop, std::uint64_t limit) {
    constexpr shop::OrderNumber any{shop::order_number_max};
    const auto answer =
        shop.call(shop.endpoint(Role::catalog, 0), method::unconfirmed, UnconfirmedRequest{any, limit});
    REQUIRE(answer);
    return *answer;
}

std::optional<shop::Order> order(ShopCluster& shop, unsigned replica, std::uint64_t number) {
    const auto answer =
        shop.call(shop.endpoint(Role::order, replica), method::find_order, FindOrderRequest{number});
    REQUIRE(answer);
    return answer->order;
}

/// Then the reconciler has begun to record them.
void wait_for_first_order(ShopCluster& shop) {
    const auto until = shop.scheduler.now() + base::seconds(20);
    while (!order(shop, 0, 1)) {
        REQUIRE(shop.scheduler.now() < until);
        shop.scheduler.run_for(base::milliseconds(1));
    }
}

/// In the order in which they were made, each once.
void check_orders(ShopCluster& shop, unsigned replica, std::size_t sales) {
    for (const std::size_t i : {std::size_t{0}, sales / 2, sales - 1}) {
        const auto found = order(shop, replica, i + 1);
        REQUIRE(found);
        CHECK(found->key == key_of(i));
    }
    CHECK_FALSE(order(shop, replica, sales + 1));
}

TEST_CASE("thousands of sales without an order are recorded within a second", "[roles][reconciler]") {
    constexpr std::size_t sales = 3'000;
    ShopCluster shop(1, 1, std::chrono::hours(24), without_journal);
    REQUIRE(shop.run_until_ready());
    leave_unconfirmed(shop, sales);
    wait_for_first_order(shop);
    shop.scheduler.run_for(base::seconds(1));
    CHECK(ask_unconfirmed(shop, 1).sales.empty());
    check_orders(shop, 0, sales);
}

TEST_CASE("a new leader completes what a lost one was recording, once", "[roles][reconciler]") {
    constexpr std::size_t sales = 3'000;
    ShopCluster shop(1, 3, std::chrono::hours(24), without_journal);
    REQUIRE(shop.run_until_ready());
    leave_unconfirmed(shop, sales);
    wait_for_first_order(shop);
    CHECK_FALSE(order(shop, 0, sales));

    unsigned leader = 0;
    while (!shop.node(Role::order, leader).readiness().reason.starts_with("leader"))
        ++leader;
    shop.cut_off(Role::order, leader);
    shop.scheduler.run_for(base::seconds(10));
    CHECK(ask_unconfirmed(shop, 1).sales.empty());
    check_orders(shop, (leader + 1) % 3, sales);
}

TEST_CASE("a recovered catalog never answers a purchase with the number of another order",
          "[roles][reconciler]") {
    ShopCluster shop(1, 1, std::chrono::hours(24), without_journal);
    REQUIRE(shop.run_until_ready());
    // The lost majority gave number 1 to one purchase, the recovered log gives it to another.
    const shop::Order recorded{shop::OrderNumber{1}, "committed", {}, {{shop::ItemId{2}, "Title", 1, 5}}, 5};
    REQUIRE(shop.propose(Role::order, order_group_methods,
                         {encode(shop::OrderCommand{shop::RecordOrder{recorded}})}));
    const std::vector<shop::Line> lines{{shop::ItemId{1}, 1}};
    REQUIRE(shop.propose_to_catalog({encode(shop::CatalogCommand{shop::Sell{"uncommitted", lines, {}}}),
                                     encode(shop::CatalogCommand{shop::RenumberChanges{0, 1'000}})}));
    REQUIRE(shop.run_until_ready());

    CHECK(shop.buy(0, "uncommitted", lines).value().result == PurchaseAnswer::Result::key_reused);
    CHECK(order(shop, 0, 1) == recorded);
}

TEST_CASE("a recovered catalog continues above all numbers that the clock has reached",
          "[roles][reconciler]") {
    ShopCluster shop(1, 1, std::chrono::hours(24), GENERATE(+without_journal, 6));
    REQUIRE(shop.run_until_ready());
    const std::vector<shop::Line> lines{{shop::ItemId{1}, 1}};
    CHECK(shop.buy(0, "first", lines).value().order.number == shop::OrderNumber{1});
    shop.scheduler.run_for(base::milliseconds(GENERATE(0, 250, 500, 750)));
    const auto reached = shop::following(shop::OrderNumber{1}, shop.scheduler.wall_now());
    REQUIRE(shop.propose_to_catalog({encode(shop::CatalogCommand{shop::RenumberChanges{0, 1'000}})}));
    REQUIRE(shop.run_until_ready());
    CHECK(shop.buy(0, "second", lines).value().order.number > reached);
}

TEST_CASE("one answer has no more unconfirmed sales than one proposal can record", "[roles][reconciler]") {
    ShopCluster shop(1, 1, std::chrono::hours(24), without_journal);
    REQUIRE(shop.run_until_ready());

    SECTION("in number") {
        leave_unconfirmed(shop, UnconfirmedAnswer::sales_max + 1);
        CHECK(ask_unconfirmed(shop, UnconfirmedAnswer::sales_max + 1).sales.size() ==
              UnconfirmedAnswer::sales_max);
    }
    SECTION("in lines") {
        constexpr std::size_t lines_each = 3; // of which the limit is no multiple
        leave_unconfirmed(shop, UnconfirmedAnswer::lines_max / lines_each + 1, lines_each);
        CHECK(ask_unconfirmed(shop, UnconfirmedAnswer::sales_max).sales.size() ==
              UnconfirmedAnswer::lines_max / lines_each);
    }
}

} // namespace
} // namespace bookstore::roles::reconciler_test
