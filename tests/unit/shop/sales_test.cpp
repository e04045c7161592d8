#include <catch2/catch.hpp>

#include <bookstore/platform/base/limits.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::sales_test {
namespace {

using test::forget_all;
using test::noon;
using test::one_order;
using test::open;
using test::sell;
using test::stock_of;

Book a_book(std::uint64_t id) {
    return {ItemId{id}, "A Book", "new topic", 50, 3};
}

TEST_CASE("a sale takes all lines and remembers their titles and costs", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    const CatalogOutcome outcome = shop.apply(sell("k", {{ItemId{2}, 2}, {ItemId{7}, 5}}));
    const Sold expected{
        OrderNumber{1},
        {{ItemId{2}, "RPCs for Dummies", 2, 200}, {ItemId{7}, "Spring in the Pioneer Valley", 5, 400}},
        2400,
        noon};
    CHECK(outcome == CatalogOutcome{expected});
    CHECK(stock_of(shop, 2) == 3);
    CHECK(stock_of(shop, 7) == 0);
    CHECK(shop.sold(ItemId{2}) == 2);
    CHECK(shop.sold(ItemId{1}) == 0);
    CHECK(shop.last_order() == OrderNumber{1});

    SECTION("the same key returns the same outcome, with the old price and time") {
        shop.apply(Update{ItemId{2}, 10, 999});
        CHECK(shop.apply(sell("k", {{ItemId{2}, 2}, {ItemId{7}, 5}}, base::WallTime{5})) == outcome);
        CHECK(stock_of(shop, 2) == 13);
    }
    SECTION("the same key with its lines in another order is the same purchase") {
        CHECK(shop.apply(sell("k", {{ItemId{7}, 5}, {ItemId{2}, 2}})) == outcome);
        CHECK(stock_of(shop, 2) == 3);
    }
    SECTION("other lines with the same key are refused") {
        const CatalogOutcome reused{KeyReused{}};
        CHECK(shop.apply(sell("k", {{ItemId{2}, 2}})) == reused);
        CHECK(shop.apply(sell("k", {{ItemId{2}, 1}, {ItemId{7}, 5}})) == reused);
        CHECK(shop.apply(sell("k", {{ItemId{7}, 2}, {ItemId{2}, 5}})) == reused);
        CHECK(stock_of(shop, 2) == 3);
    }
    shop.check_invariants();
}

TEST_CASE("a purchase with insufficient stock takes nothing", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    const Sell too_much = sell("k", {{ItemId{5}, 6}, {ItemId{1}, 5}, {ItemId{2}, 1'000'000}});
    const CatalogOutcome outcome = shop.apply(too_much);
    CHECK(outcome == CatalogOutcome{OutOfStock{{{ItemId{5}, 5}, {ItemId{2}, 5}}}});
    CHECK(stock_of(shop, 1) == 5);
    CHECK(shop.unconfirmed_count() == 0);

    SECTION("its key stays refused after a delivery") {
        shop.apply(Update{ItemId{5}, 1'000'000, {}});
        shop.apply(Update{ItemId{2}, 1'000'000, {}});
        CHECK(shop.apply(too_much) == outcome);
        CHECK(shop.apply(sell("k", {too_much.lines.rbegin(), too_much.lines.rend()})) == outcome);
        CHECK(shop.apply(sell("other", too_much.lines)) != outcome);
    }
    SECTION("its key cannot be used for another purchase") {
        CHECK(shop.apply(sell("k", {{ItemId{1}, 1}})) == CatalogOutcome{KeyReused{}});
    }
    SECTION("the key can be reused after it was forgotten") {
        shop.apply(Update{ItemId{5}, 1, {}});
        forget_all(shop);
        CHECK(std::holds_alternative<Sold>(shop.apply(sell("k", {{ItemId{5}, 6}}))));
    }
    shop.check_invariants();
}

TEST_CASE("the last copy is sold once", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    int sold = 0;
    for (int i = 0; i < 64; ++i) {
        const CatalogOutcome outcome = shop.apply(sell("k" + std::to_string(i), {{ItemId{1}, 1}}));
        if (std::holds_alternative<Sold>(outcome)) ++sold;
    }
    CHECK(sold == 5);
    CHECK(stock_of(shop, 1) == 0);
    shop.check_invariants();
}

// Simulator seed 1144, 2026-11-23: two order servers attempted the same purchase. The second got "unknown
// item" and told the buyer. Then the item was added, and the attempt of the first server sold it.
TEST_CASE("a purchase refused for an unknown item stays refused when the item is added", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    const Sell of_two = sell("k", {{ItemId{1}, 9}, {ItemId{9}, 1}, {ItemId{8}, 1}});
    const CatalogOutcome unknown{UnknownItem{ItemId{9}}};
    CHECK(shop.apply(of_two) == unknown);
    shop.apply(AddBook{a_book(9)});
    shop.apply(AddBook{a_book(8)});
    shop.apply(Update{ItemId{1}, 4, {}});
    CHECK(shop.apply(of_two) == unknown);
    CHECK(shop.apply(sell("k", {{ItemId{9}, 1}})) == CatalogOutcome{KeyReused{}});
    CHECK(std::holds_alternative<Sold>(shop.apply(sell("k2", {{ItemId{9}, 1}}))));
    shop.check_invariants();
}

TEST_CASE("invalid sales are refused and not remembered", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    const std::uint64_t before = shop.digest();
    const CatalogOutcome refused{InvalidCommand{}};
    CHECK(shop.apply(sell("", {{ItemId{1}, 1}})) == refused);
    CHECK(shop.apply(sell("k k", {{ItemId{1}, 1}})) == refused);
    CHECK(shop.apply(sell("k", {})) == refused);
    CHECK(shop.apply(sell("k", {{ItemId{1}, 0}})) == refused);
    CHECK(shop.apply(sell("k", {{ItemId{1}, -1}})) == refused);
    CHECK(shop.apply(sell("k", {{ItemId{1}, 1}, {ItemId{1}, 1}})) == refused);
    CHECK_THROWS_AS(shop.apply("\xffnonsense"), base::UnknownCommand);
    CHECK(shop.digest() == before);
}

TEST_CASE("a sale is unconfirmed until its order is recorded", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    for (const char* key : {"a", "b", "refused", "c", "d"})
        shop.apply(sell(key, {{ItemId{1}, key == std::string("refused") ? 100 : 1}}));
    const auto keys = [&](std::uint64_t until, std::size_t limit) {
        std::string all;
        for (const Order& sale : shop.unconfirmed(OrderNumber{until}, limit))
            all += sale.key + std::to_string(number(sale.number));
        return all;
    };
    CHECK(keys(9, 9) == "a1b2c3d4");
    CHECK(keys(2, 9) == "a1b2");
    CHECK(keys(9, 1) == "a1");

    const CatalogOutcome sold = shop.apply(sell("c", {{ItemId{1}, 1}}));
    shop.apply(
        ConfirmSales{{{OrderNumber{2}, OrderNumber{3}}, one_order(9), {OrderNumber{4}, OrderNumber{1}}}});
    CHECK(keys(9, 9) == "a1d4");
    CHECK(shop.first_unconfirmed() == OrderNumber{1});
    CHECK(shop.unconfirmed_count() == 2);
    CHECK(std::get<Sold>(sold).number == OrderNumber{3});
    CHECK(shop.apply(sell("c", {{ItemId{1}, 1}})) == CatalogOutcome{AlreadySold{OrderNumber{3}}});
    CHECK(stock_of(shop, 1) == 1);
    shop.check_invariants();
}

TEST_CASE("the key of an unconfirmed sale is not forgotten, nor are those after it", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    for (const char* key : {"a", "b", "c"})
        shop.apply(sell(key, {{ItemId{1}, 1}}));
    shop.apply(ConfirmSales{{one_order(1), one_order(3)}});
    CHECK(shop.forgettable({OrderNumber{3}}, 10) == ForgetKeys{OrderNumber{1}});
    shop.apply(ForgetKeys{OrderNumber{3}});
    CHECK(std::holds_alternative<Sold>(shop.apply(sell("b", {{ItemId{1}, 1}}))));
    CHECK(std::holds_alternative<AlreadySold>(shop.apply(sell("c", {{ItemId{1}, 1}}))));
    CHECK(stock_of(shop, 1) == 2);
    CHECK(std::get<Sold>(shop.apply(sell("a", {{ItemId{1}, 1}}))).number == OrderNumber{4}); // a new purchase
    CHECK(stock_of(shop, 1) == 1);
    shop.apply(ConfirmSales{{one_order(2)}});
    CHECK(shop.forgettable({OrderNumber{4}}, 1) == ForgetKeys{OrderNumber{2}});
    CHECK(shop.forgettable({OrderNumber{4}}, 10) == ForgetKeys{OrderNumber{3}});
    CHECK(shop.forgettable({OrderNumber{1}}, 10) == ForgetKeys{});
    shop.check_invariants();
}

TEST_CASE("refusals and changes are forgotten by their own numbers", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    const Sell too_much = sell("k", {{ItemId{1}, 9}});
    const CatalogOutcome refused = shop.apply(too_much);
    shop.apply(sell("other", {{ItemId{1}, 9}}));
    shop.apply(Update{ItemId{1}, 1, {}, {"change", noon, {}}});
    CHECK(shop.last_outcome() == 3);
    CHECK(shop.forgettable({{}, 9, 9}, 1) == ForgetKeys{{}, 1, 3});
    CHECK(shop.forgettable({{}, 2, 2}, 9) == ForgetKeys{{}, 2, 0});

    CHECK(shop.apply(too_much) == refused); // becomes as recent as a new one
    shop.apply(ForgetKeys{{}, 3, 0});
    shop.apply(Update{ItemId{1}, 10, {}});
    CHECK(shop.apply(too_much) == refused);
    CHECK(std::holds_alternative<Sold>(shop.apply(sell("other", {{ItemId{1}, 9}}))));
    CHECK(shop.outcome_count() == 3);
    shop.check_invariants();
}

TEST_CASE("a recovered group sells nothing until it knows which order numbers are free", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    shop.apply(sell("a", {{ItemId{1}, 1}}));
    shop.apply(RenumberChanges{shop.last_change(), 1'000});
    CHECK(shop.waits_for_order_number());
    CHECK(shop.apply(sell("b", {{ItemId{1}, 1}})) == CatalogOutcome{NotReady{}});

    test::StoredRows rows;
    rows.store(shop);
    CatalogState reloaded;
    rows.load_into(reloaded);
    CHECK(reloaded.waits_for_order_number());
    CHECK(reloaded.digest() == shop.digest());
    CHECK(shop.apply(ContinueOrders{OrderNumber{1}}) == CatalogOutcome{InvalidCommand{}});
    CHECK(shop.apply(ContinueOrders{following(OrderNumber{3})}) == CatalogOutcome{Done{}});
    shop.apply(ContinueOrders{following(OrderNumber{300'000})}); // repeated by another leader
    CHECK(std::get<Sold>(shop.apply(sell("b", {{ItemId{1}, 1}}))).number == OrderNumber{100'000});
    CHECK(shop.unconfirmed(OrderNumber{100'000}, 9).size() == 2);
    shop.check_invariants();
}

TEST_CASE("the memory for refusals is limited", "[shop][catalog][heavy]") {
    CatalogState shop;
    open(shop);
    // Keys and lines of maximum size, with unknown items.
    std::vector<Line> lines;
    for (std::uint64_t i = 0; i < base::limits::lines_per_order_max; ++i)
        lines.push_back({ItemId{item_number_max - i}, base::limits::quantity_max});
    const auto key = [](int i) {
        std::string text = std::to_string(i);
        return text + std::string(base::limits::idempotency_key_bytes_max - text.size(), 'k');
    };
    const CatalogOutcome unknown{UnknownItem{ItemId{item_number_max}}}, no_room{MemoryFull{}};
    int refused = 0;
    while (shop.apply(sell(key(refused), lines)) == unknown)
        ++refused;
    CHECK(refused > 10'000);
    CHECK(shop.crowded_by_refusals());
    const std::size_t remembered = shop.outcome_count();
    for (int i = 0; i < 1'000; ++i)
        REQUIRE(shop.apply(sell("more" + std::to_string(i), {{ItemId{1}, 9}})) == no_room);
    CHECK(shop.outcome_count() == remembered);

    CHECK(shop.apply(sell(key(0), lines)) == unknown); // remembered refusals stay
    CHECK(std::holds_alternative<Sold>(shop.apply(sell("buyer", {{ItemId{1}, 1}}))));
    shop.apply(ForgetKeys{{}, 3, 0});
    CHECK(std::holds_alternative<OutOfStock>(shop.apply(sell("more1", {{ItemId{1}, 9}}))));
    shop.check_invariants();
}

TEST_CASE("equal refusals share their outcome, so each takes 40 bytes", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    constexpr std::uint64_t refusals_bytes = 400'000;
    shop.apply(LimitMemory{16 * refusals_bytes});
    shop.apply(HashKeys{});
    const auto refuse = [&](std::int64_t i) {
        const base::WallTime at{test::noon_ms + i};
        return shop.apply(sell(std::string(200, 'k') + std::to_string(i), {{ItemId{1}, 9}}, at));
    };
    for (int round = 0; round < 2; ++round) {
        std::int64_t refused = 0;
        while (std::holds_alternative<OutOfStock>(refuse(refused)))
            ++refused;
        CHECK(refused == refusals_bytes / 40 - 3); // the outcome takes the rest
        CHECK(refuse(refused) == CatalogOutcome{MemoryFull{}});
        CHECK(test::reached_limits(shop) == "refusal_keys ");
        CHECK(std::holds_alternative<OutOfStock>(refuse(7)));
        shop.check_invariants();
        test::forget_all(shop);
    }
}

TEST_CASE("the memory for sold keys is limited, and no key is forgotten for a new one", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    constexpr std::uint64_t limit = 40'000;
    shop.apply(LimitMemory{limit});
    CHECK(shop.memory_max() == limit);
    shop.apply(Update{ItemId{1}, 5'000, {}});
    const auto buy = [&](std::uint64_t i) {
        return shop.apply(sell("k" + std::to_string(i), {{ItemId{1}, 1}}));
    };
    std::uint64_t sold = 0;
    while (std::holds_alternative<Sold>(buy(sold + 1)))
        shop.apply(ConfirmSales{{one_order(++sold)}});
    CHECK(sold == limit / 40);
    CHECK(buy(sold + 1) == CatalogOutcome{MemoryFull{}});
    CHECK(buy(1) == CatalogOutcome{AlreadySold{OrderNumber{1}}});
    CHECK(test::reached_limits(shop) == "purchase_keys ");
    CHECK(stock_of(shop, 1) == 5'005 - static_cast<std::int64_t>(sold));
    shop.apply(ForgetKeys{OrderNumber{1}});
    CHECK(std::holds_alternative<Sold>(buy(sold + 1)));
    CHECK(shop.apply(LimitMemory{0}) == CatalogOutcome{InvalidCommand{}});
    shop.check_invariants();
}

} // namespace
} // namespace bookstore::shop::sales_test
