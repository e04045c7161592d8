/// \file
/// A frontend whose replicas are distant or unreachable.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::reach_test {

TEST_CASE("a distant frontend finds the leader, reads and sells", "[api][reach]") {
    const int round_trip_ms = GENERATE(220, 300);
    const std::string leader = GENERATE("catalog-0", "catalog-2");
    INFO(round_trip_ms << " ms from " << leader);
    Shop shop({.catalogs = 3, .settings = pay_later});
    shop.run_until([&] {
        const std::string present = shop.leader("catalog");
        if (present == leader) return true;
        // Voters stand in the order of their slots, unless their log is short.
        const std::string other = present == "catalog-1" ? "catalog-0" : "catalog-1";
        shop.kill(other);
        shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 3, "delta": 1}]})").expect(200);
        shop.kill(present);
        shop.start(other);
        shop.leader("catalog");
        shop.restart(present);
        return false;
    });
    shop.set_round_trip("frontend-0", base::milliseconds(round_trip_ms));
    shop.restart("frontend-0");

    shop.guest.get("/v1/books/1").expect(200);
    shop.guest.get("/v1/books?q=spring").expect(200);
    CHECK_THAT(shop.peer.get("/metrics").response.body, Catch::Contains("bookstored_read_retries_total 0"));
    const auto began = static_cast<std::int64_t>(shop.now());
    const Answer order = shop.staff.post("/v1/orders", copies_of(2)).expect(201);
    // A new stream, the call and the invalidation take a round trip each. No lease has to expire.
    CHECK(static_cast<std::int64_t>(shop.now()) - began < std::int64_t{4} * round_trip_ms);
    shop.staff.get(order.header("Location")).expect(200);
    shop.staff.get("/v1/journal").expect(200);
    check_out(shop).expect(201);
}

TEST_CASE("a new frontend behind a firewall names the group that it cannot reach", "[api][reach]") {
    const std::string group = GENERATE("catalog", "order");
    Shop shop({.settings = pay_later});
    shop.kill("frontend-0");
    shop.cut("frontend-0", group + "-0");
    shop.start("frontend-0");
    shop.run_for(base::seconds(3));
    CHECK_THAT(check_out(shop).expect(503).text("/detail"),
               Catch::Contains("reaches no " + group + " replica"));
    for (const char* target : {"/v1/orders?status=open", "/v1/journal", "/v1/topics"})
        CHECK_THAT(shop.staff.get(target).response.body, !Catch::Contains("upgrade"));
}

TEST_CASE("a read waits for a catalog that is starting when the other one dies", "[api][reach]") {
    Shop shop({.catalogs = 2, .orders = 2});
    shop.kill("catalog-1");
    shop.settle();
    shop.kill("catalog-0");
    const Pending book = shop.guest.begin("GET", "/v1/books/5");
    shop.run_for(base::milliseconds(300));
    shop.start("catalog-1");
    shop.wait(book).expect(200);
}

TEST_CASE("a new leader without order servers changes books, but sells nothing", "[api][reach]") {
    Shop shop({.settings = pay_later});
    const std::string reservation = R"({"lines": [{"item": 1}], "expires_in": 600})";
    shop.kill("order-0");
    shop.staff.post("/v1/reservations", reservation).expect(201);
    shop.kill("catalog-0");
    shop.start("catalog-0");
    shop.run_for(base::seconds(3));
    shop.staff.patch("/v1/books/1", R"({"cost": 990})").expect(200);
    shop.guest.in_public().get("/?book=1").expect(200);
    shop.staff.post("/v1/reservations", reservation).expect(503);
    shop.restart("order-0");
    shop.staff.post("/v1/reservations", reservation).expect(201);
}

} // namespace bookstore::api::reach_test
