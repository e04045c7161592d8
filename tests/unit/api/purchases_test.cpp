/// \file
/// Purchases without a checkout: the total that a buyer has seen, repeated keys, and the last copies.
#include <set>

#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::purchases_test {

ShopOptions yen_shop(unsigned replicas = 1) {
    return {.catalogs = replicas,
            .orders = replicas,
            .frontends = 2,
            .settings = "[shop]\nname = Harbour & \"Sons\"\ncurrency = JPY\nlocale = ja-JP",
            .books = "id,title,topic,price,stock\n2,Knots,sea,200,1000"};
}

std::string at_total(int total) {
    return copies_of(2, 1, filled(R"({"expected_total": $})", total));
}
void set_cost(Shop& shop, int cost) {
    shop.staff.repeating().patch("/v1/books/2", filled(R"({"cost": $})", cost)).expect(200);
}
std::int64_t stock(Shop& shop) {
    return shop.guest.get("/v1/books/2").number("/stock");
}

TEST_CASE("the shop names its currency", "[api][purchases]") {
    const Shop shop(yen_shop());
    const Json expected =
        parse(R"({"name": "Harbour & \"Sons\"", "currency": "JPY", "decimals": 0, "locale": "ja-JP"})");
    CHECK(shop.guest.get("/v1/shop").json() == expected);
}

TEST_CASE("nothing is bought at another total", "[api][purchases]") {
    Shop shop(yen_shop());
    const Client buyer = shop.guest.key("seen-at-200");
    set_cost(shop, 4900);
    const Answer refusal = buyer.post("/v1/orders", at_total(200)).expect(409, R"({"total": 4900})");
    CHECK(refusal.json("/lines") == parse(R"([{"item": 2, "title": "Knots", "quantity": 1, "cost": 4900}])"));
    set_cost(shop, 200);
    CHECK(buyer.at("frontend-1").post("/v1/orders", at_total(200)).json() == refusal.json());
    CHECK(stock(shop) == 1000);
}

TEST_CASE("a repetition gets its order only at the same total", "[api][purchases]") {
    Shop shop(yen_shop());
    const Client buyer = shop.guest.key("k");
    const Answer first = buyer.post("/v1/orders", at_total(200)).expect(201);
    set_cost(shop, 4900);
    CHECK(buyer.at("frontend-1").post("/v1/orders", at_total(200)).json() == first.json());
    buyer.post("/v1/orders", at_total(4900)).expect(422);                   // the catalog compares
    shop.guest.key("\"k\"").post("/v1/orders", at_total(4900)).expect(422); // the frontend compares
}

TEST_CASE("a key with and without quotes is one purchase", "[api][purchases]") {
    Shop shop(yen_shop());
    const auto buy = [&](const char* frontend, const char* key) {
        return shop.guest.at(frontend).key(key).post("/v1/orders", copies_of(2)).expect(201).json();
    };
    const Json bare = buy("frontend-0", "k-1");
    CHECK(buy("frontend-1", "\"k-1\"") == bare);
    CHECK(stock(shop) == 999);
    const Json quoted = buy("frontend-0", "\"k-2\"");
    CHECK(buy("frontend-1", "k-2") == quoted);
    CHECK(stock(shop) == 998);
}

TEST_CASE("each key buys once and at its total while the price changes", "[api][purchases]") {
    const bool leaders_die = GENERATE(false, true);
    CAPTURE(leaders_die);
    Shop shop(yen_shop(leaders_die ? 3 : 1));
    const Client buyer = leaders_die ? shop.guest.repeating() : shop.guest;
    const auto total_of = [](std::size_t n) { return n % 2 == 0 ? 200 : 201; };
    std::vector<Pending> purchases;
    for (int turn = 0; turn < 30; ++turn) {
        for (int i = 0; i < 8; ++i) {
            const std::size_t n = purchases.size();
            const Client client = buyer.at(filled("frontend-$", i / 4)).key(filled("k-$", n));
            purchases.push_back(client.begin("POST", "/v1/orders", at_total(total_of(n))));
            shop.run_for(base::milliseconds(1));
        }
        if (leaders_die && turn == 4) shop.kill(shop.leader("catalog"));
        if (leaders_die && turn == 8) shop.kill(shop.leader("order"));
        set_cost(shop, 200 + turn % 2);
    }

    int sold = 0;
    for (std::size_t n = 0; n < purchases.size(); ++n) {
        const Answer answer = shop.wait(purchases[n]);
        answer.expect(answer.number("/total") == total_of(n) ? 201 : 409);
        CHECK(buyer.key(filled("\"k-$\"", n)).post("/v1/orders", at_total(total_of(n))).json() ==
              answer.json());
        if (answer.status() == 201) ++sold;
    }
    CHECK(sold > 0);
    CHECK(sold < std::ssize(purchases));
    CHECK(stock(shop) == 1000 - sold);
}

TEST_CASE("only frontends count the purchases that fail", "[api][purchases]") {
    Shop shop;
    shop.kill("catalog-0");
    shop.guest.new_key().post("/v1/orders", at_total(200)).expect(503);
    CHECK_THAT(shop.peer.get("/metrics").response.body,
               Catch::Contains(R"(bookstored_purchases_total{outcome="failed"})"));
    CHECK(shop.peer.get("/v1/status").number("/purchases/failed") > 0);
    CHECK_THAT(shop.peer.at("order-0").get("/metrics").expect(200).response.body,
               !Catch::Contains("bookstored_purchases_total"));
}

/// 64 clients buy one copy after the other, until each has been refused. Returns the numbers of the orders.
std::vector<std::int64_t> buy_out(Shop& shop, int item) {
    std::vector<std::int64_t> numbers;
    std::vector<Pending> purchases;
    const auto key_of = [&](std::size_t n) { return filled("k-$-$", item, n); };
    const auto buy = [&] {
        const Client buyer = shop.guest.at(filled("frontend-$", purchases.size() % 2));
        purchases.push_back(buyer.key(key_of(purchases.size())).begin("POST", "/v1/orders", copies_of(item)));
    };
    while (purchases.size() < 64)
        buy();
    for (std::size_t n = 0; n < purchases.size() && n < 1'000; ++n) {
        const Answer answer = shop.wait(purchases[n]);
        if (answer.status() == 409) continue;
        answer.expect(201, filled(R"({"key": $, "lines": [{"item": $}]})", key_of(n), item));
        numbers.push_back(answer.number("/order"));
        buy();
    }
    return numbers;
}

TEST_CASE("64 clients buy exactly the copies that exist", "[api][purchases]") {
    std::string books = "id,title,topic,price,stock";
    for (int item = 1; item <= 10; ++item)
        books += filled("\n$,Book $,ds,$,$", item, item, item, 40 + item);
    Shop shop({.catalogs = 3, .orders = 3, .frontends = 2, .books = books, .credentials = false});
    std::multiset<std::int64_t> numbers;
    for (int item = 1; item <= 10; ++item) {
        const auto sold = buy_out(shop, item);
        CHECK(std::ssize(sold) == 40 + item);
        numbers.insert(sold.begin(), sold.end());
    }
    std::int64_t last = 0;
    for (const std::int64_t number : numbers) {
        REQUIRE(number == ++last);
        CHECK(shop.guest.at(filled("frontend-$", number % 2))
                  .get(filled("/v1/orders/$", number))
                  .number("/order") == number);
    }
    shop.guest.get(filled("/v1/orders/$", last + 1)).expect(404);

    shop.settle();
    const Answer first = shop.peer.at("catalog-0").get("/resync");
    first.expect(200, "[" + repeated(R"({"stock": 0})", 10) + "]");
    for (const char* catalog : {"catalog-1", "catalog-2"}) {
        const Answer other = shop.peer.at(catalog).get("/resync");
        CHECK(other.json() == first.json());
        CHECK(other.header("Bookstore-Version") == first.header("Bookstore-Version"));
    }
}

} // namespace bookstore::api::purchases_test
