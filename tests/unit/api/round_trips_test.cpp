/// \file
/// What requests cost between distant hosts, and the shortcuts that keep this low.
#include <cmath>
#include <map>
#include <set>

#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::round_trips_test {
namespace {

constexpr int round_trip_ms = 40;
constexpr base::Duration learning_time = base::seconds(10); ///< of enough heartbeats

/// The mean time of each request of a visit, over three hosts.
std::map<std::string, double> visit_ms(Shop& shop) {
    std::map<std::string, double> means;
    for (const char* frontend : {"frontend-0", "frontend-1", "frontend-2"}) {
        for (const bool counts : {false, true}) { // the first visit opens streams
            const Client customer = shop.guest.at(frontend).in_public().new_key();
            const auto timed = [&](const char* name, const auto& request) {
                const auto began = static_cast<std::int64_t>(shop.now());
                Answer answer = request();
                if (counts)
                    means[name] += static_cast<double>(static_cast<std::int64_t>(shop.now()) - began) / 3;
                return answer;
            };
            const Answer made = timed("checkout", [&] { return customer.post("/v1/checkouts", cart()); });
            const std::string order = filled("/v1/orders/$", made.expect(201).number("/order"));
            timed("page", [&] { return customer.get("/?book=1"); }).expect(200);
            shop.run_for(base::milliseconds(300));
            timed("order", [&] { return customer.get(order); }).expect(200);
        }
    }
    return means;
}

/// The replicas that answer six searches which no cache has.
std::set<std::string> sources(Shop& shop) {
    std::set<std::string> found;
    for (int i = 0; i < 6; ++i) {
        const std::string search = filled("/v1/books?q=$", static_cast<std::int64_t>(shop.now()));
        found.insert(shop.guest.get(search).expect(200).header("Bookstore-Source"));
    }
    return found;
}

/// Rises by the same amount with each customer that the order group stores.
double stored_customers(Shop& shop) {
    shop.run_for(base::seconds(16));
    const std::string metrics = shop.peer.at("order-0").get("/metrics").response.body;
    const std::string name = R"(bookstored_limit_used_ratio{limit="checkout_keys"} )";
    return std::stod(metrics.substr(metrics.find(name) + name.size()));
}

void set_stock(Shop& shop, int copies) {
    shop.staff.patch("/v1/books/1", filled(R"({"stock": $})", copies)).expect(200);
}

} // namespace

TEST_CASE("requests take few round trips between three hosts", "[api][round_trips]") {
    const bool one_host_leads = GENERATE(true, false);
    CAPTURE(one_host_leads);
    Shop shop({.catalogs = 3, .orders = 3, .frontends = 3, .settings = pay_later});
    shop.run_until([&] {
        const std::string leader = shop.leader("order");
        const bool is_placed = (leader.back() == shop.leader("catalog").back()) == one_host_leads;
        if (!is_placed) shop.restart(leader);
        return is_placed;
    });
    set_stock(shop, 100);
    const auto together = visit_ms(shop);
    shop.spread_hosts(base::milliseconds(round_trip_ms));
    shop.run_for(learning_time);
    const auto apart = visit_ms(shop);
    const auto trips = [&](const char* name) { return (apart.at(name) - together.at(name)) / round_trip_ms; };
    // The way to a leader costs 2/3 on average, its majority 1, and the invalidation 1.
    CHECK(trips("checkout") == Approx(13.0 / 3).margin(0.2));
    CHECK(trips("order") == Approx(one_host_leads ? 5.0 / 3 : 2).margin(0.2));
    CHECK(trips("page") < 1);
}

TEST_CASE("a frontend asks the near replica, and equally near ones in turn", "[api][round_trips]") {
    using Names = std::set<std::string>;
    Shop shop({.catalogs = 3});
    shop.run_for(learning_time);
    CHECK(sources(shop) == Names{"replica 0", "replica 1", "replica 2"});
    shop.spread_hosts(base::milliseconds(round_trip_ms));
    shop.run_for(learning_time);
    CHECK(sources(shop) == Names{"replica 0"});
    shop.kill("catalog-0");
    shop.run_for(base::seconds(3));
    CHECK(sources(shop) == Names{"replica 1", "replica 2"});
}

TEST_CASE("a request gets up to twice its time while a replica is distant", "[api][round_trips]") {
    const auto [distance_ms, seconds] = GENERATE(table<int, int>({{1, 3}, {100, 4}, {200, 6}}));
    Shop shop({.catalogs = 3, .orders = 3, .settings = pay_later});
    shop.set_round_trip(shop.leader("catalog") == "catalog-0" ? "catalog-1" : "catalog-0",
                        base::milliseconds(distance_ms));
    shop.run_for(learning_time);
    shop.set_round_trip("frontend-0", base::seconds(60));
    const auto began = static_cast<std::int64_t>(shop.now());
    shop.staff.patch("/v1/books/1", R"({"stock": 5})").expect(503);
    CHECK((static_cast<std::int64_t>(shop.now()) - began + 500) / 1'000 == seconds);
}

TEST_CASE("refused checkouts store few customers, and these are erased", "[api][round_trips]") {
    Shop shop({.settings = pay_later + "unpaid-per-client-max = 40\nmails-per-address-max = 0\n"
                                       "erase-within-seconds = 60\n"});
    set_stock(shop, 50);
    for (int i = 0; i < 40; ++i)
        check_out(shop).expect(201);
    const double one = stored_customers(shop) / 40;
    shop.guest.get("/v1/books/1").expect(200);
    long unused = 0;
    SECTION("the cache shows too few copies") {
        check_out(shop, cart(copies_of(1, 11))).expect(409);
    }
    SECTION("a client over its limit tries again and again") {
        for (int i = 0; i < 5; ++i) {
            check_out(shop).expect(429);
            shop.guest.get("/v1/books/1").expect(200);
        }
        unused = 1;
    }
    SECTION("it sends many at once") {
        std::vector<Pending> all(50);
        for (Pending& sent : all)
            sent = shop.guest.in_public().new_key().begin("POST", "/v1/checkouts", cart());
        for (const Pending& sent : all)
            shop.wait(sent).expect(429);
        unused = 32;
    }
    CHECK(std::lround(stored_customers(shop) / one) == 40 + unused);
    shop.run_until([&] { return stored_customers(shop) == 0; });
}

TEST_CASE("refused checkouts do not count for their e-mail address", "[api][round_trips]") {
    const int limit = GENERATE(1, 2, 3);
    Shop shop(
        {.settings = pay_later + filled("unpaid-per-client-max = 40\nmails-per-address-max = $\n", limit)});
    set_stock(shop, 10);
    for (int i = 0; i < limit; ++i) {
        check_out(shop, cart("{}", filled("other$@mail.example", i))).expect(201);
        shop.guest.get("/v1/books/1").expect(200);
        check_out(shop, cart(R"({"expected_total": 1})")).expect(409);
    }
    for (int i = 0; i < limit; ++i)
        check_out(shop).expect(201);
    check_out(shop).expect(429);
}

TEST_CASE("a checkout that no catalog server receives does not count for its e-mail address",
          "[api][round_trips]") {
    Shop shop({.settings = pay_later + "unpaid-per-client-max = 40\nmails-per-address-max = 2\n"});
    set_stock(shop, 10);
    check_out(shop, cart("{}", "other@mail.example")).expect(201);
    shop.run_for(base::seconds(16));
    shop.guest.get("/v1/books/1").expect(200);
    shop.set_round_trip("order-0", base::milliseconds(100));
    const Pending failed = shop.guest.in_public().new_key().begin("POST", "/v1/checkouts", cart());
    shop.run_for(base::milliseconds(30)); // the customer is on the way
    shop.kill("catalog-0");
    shop.wait(failed).expect(503);
    shop.restart("catalog-0");
    shop.run_for(base::seconds(5));
    check_out(shop).expect(201);
    check_out(shop).expect(201);
    check_out(shop).expect(429);
}

TEST_CASE("the order group is told of a refused checkout only once", "[api][round_trips]") {
    Shop shop({.orders = 3, .settings = pay_later});
    set_stock(shop, 10);
    check_out(shop).expect(201);
    shop.run_for(base::seconds(1));
    shop.guest.get("/v1/books/1").expect(200);
    const std::string leader = shop.leader("order");
    shop.set_round_trip("catalog-0", base::milliseconds(100));
    const Pending refused =
        shop.guest.in_public().new_key().begin("POST", "/v1/checkouts", cart(R"({"expected_total": 1})"));
    shop.run_for(base::milliseconds(50)); // the customer is stored
    shop.set_round_trip(leader, base::seconds(10));
    shop.wait(refused).expect(409);
    const std::string metrics = shop.peer.at("frontend-0").get("/metrics").response.body;
    CHECK(metrics.find("\nbookstored_read_retries_total 0\n") != std::string::npos);
}

TEST_CASE("simultaneous refusals leave an e-mail address its checkouts", "[api][round_trips]") {
    Shop shop({.settings = pay_later + "unpaid-per-client-max = 40\nmails-per-address-max = 2\n"});
    set_stock(shop, 10);
    for (int i = 0; i < 3; ++i)
        check_out(shop, cart("{}", filled("other$@mail.example", i))).expect(201);
    shop.guest.get("/v1/books/1").expect(200);
    const bool is_double_click = GENERATE(true, false);
    const Client first = shop.guest.in_public().new_key();
    const Client second = is_double_click ? first : shop.guest.in_public().new_key();
    const std::string outdated = cart(R"({"expected_total": 1})");
    const Pending one = first.begin("POST", "/v1/checkouts", outdated);
    const Pending other = second.begin("POST", "/v1/checkouts", outdated);
    check_out(shop).expect(201);
    shop.wait(one).expect(409);
    shop.wait(other).expect(409);
    check_out(shop).expect(201);
    check_out(shop).expect(429);
}

TEST_CASE("a repeated checkout of a cached book gets its order", "[api][round_trips]") {
    Shop shop({.settings = pay_later + "mails-per-address-max = 2\n"});
    set_stock(shop, 10);
    const Client customer = shop.guest.in_public().new_key();
    const auto send = [&](const std::string& body) {
        customer.get("/v1/books/1").expect(200);
        return customer.post("/v1/checkouts", body);
    };
    const Json first = send(cart()).expect(201).json();
    CHECK(send(cart()).expect(201).json() == first);
    send(cart("{}", "other@mail.example")).expect(422);
    customer.get("/v1/books/1").expect(200, R"({"stock": 9})");
}

} // namespace bookstore::api::round_trips_test
