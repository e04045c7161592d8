/// \file
/// Wrong clocks, and the pause after all clocks have jumped.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::time_test {

using base::seconds;
using std::chrono::days;

/// Order 1 is unpaid. Order 2 is cancelled, so its customer can be erased by age.
struct ShopWithOrders {
    Shop shop{{.settings = pay_later + "erase-within-seconds = 8"}};

    ShopWithOrders() {
        check_out(shop).expect(201);
        check_out(shop).expect(201);
        shop.staff.post("/v1/orders/2/cancellation", "{}").expect(200);
    }
    void expect_no_loss() {
        shop.run_for(seconds(10));
        shop.staff.get("/v1/orders/1").expect(200, R"({"status": "open"})");
        shop.staff.get("/v1/orders/2").expect(200, R"({"customer": {"name": "A Reader"}})");
    }
    double metric(const std::string& process, const std::string& name) const {
        const std::string all = shop.peer.at(process).get("/metrics").expect(200).response.body;
        const std::string line = "\nbookstored_" + name + " ";
        return std::stod(all.substr(all.find(line)).substr(line.size()));
    }
};

TEST_CASE_METHOD(ShopWithOrders, "one wrong clock causes nothing but an alert", "[api][time]") {
    const std::string process = GENERATE("catalog-0", "order-0", "frontend-0");
    const seconds error = days(GENERATE(-30, 1'100));
    const bool from_start = GENERATE(false, true);
    CAPTURE(process, error.count(), from_start);
    shop.set_clock(process, error);
    if (from_start) shop.restart_all();
    check_out(shop).expect(201);

    expect_no_loss();
    CHECK(shop.staff.get("/v1/orders/3")
              .expect(200, R"({"status": "open"})")
              .text("/at")
              .starts_with("2026-01-31T12"));
    shop.staff.get("/v1/overdue").expect(200, R"({"clocks_agree": true, "pause_seconds": 0, "orders": []})");
    CHECK(metric(process, "clock_error_seconds") == Approx(error.count()).epsilon(0).margin(1));
}

TEST_CASE_METHOD(ShopWithOrders, "without a majority of clocks the shop sells, and cancels nothing",
                 "[api][time]") {
    shop.set_clock("catalog-0", days(1'100));
    shop.set_clock("frontend-0", -days(30));
    if (GENERATE(false, true)) shop.restart_all();
    expect_no_loss();
    check_out(shop).expect(201);
    shop.staff.get("/v1/overdue").expect(200, R"({"clocks_agree": false})");
    CHECK(metric("order-0", "clock_majority") == 0);

    shop.set_clock("catalog-0", {});
    expect_no_loss();
    shop.staff.get("/v1/orders/3").expect(200, R"({"status": "open"})");
    shop.staff.get("/v1/overdue").expect(200, R"({"clocks_agree": true, "pause_seconds": 0})");
}

TEST_CASE_METHOD(ShopWithOrders, "after a jump or a long stop only reservations expire", "[api][time]") {
    shop.staff.new_key().post("/v1/reservations", copies_of(2)).expect(201);
    const bool stops = GENERATE(false, true);
    if (stops)
        for (const char* process : {"catalog-0", "order-0", "frontend-0"})
            shop.kill(process);
    shop.skip(days(1'100));
    if (stops) shop.restart_all();
    expect_no_loss();
    shop.guest.get("/v1/books/2").expect(200, R"({"reserved": null})");

    shop.restart_all();
    expect_no_loss();
    const Answer overdue = shop.staff.get("/v1/overdue").expect(200, R"({"orders": [1]})");
    CHECK(overdue.number("/pause_seconds") == Approx(86'400).margin(60));
    CHECK(metric("catalog-0", "overdue_orders") == 1);
    CHECK(metric("order-0", "overdue_customers") == 1);
    shop.guest.get("/v1/overdue").expect(401);
}

TEST_CASE_METHOD(ShopWithOrders, "a shop that is off every night cancels on time", "[api][time]") {
    for (int night = 1; night <= 18; ++night) {
        shop.staff.get("/v1/orders/1").expect(200, R"({"status": "open"})");
        shop.kill("catalog-0");
        shop.kill("order-0");
        shop.kill("frontend-0");
        shop.skip(std::chrono::hours(20));
        shop.restart_all();
    }
    shop.staff.get("/v1/orders/1").expect(200, R"({"status": "cancelled"})");
}

TEST_CASE("more overdue orders than the list holds delay no reservation", "[api][time]") {
    Shop shop({.settings = pay_later});
    shop.staff.patch("/v1/books/1", R"({"delta": 2000})").expect(200);
    for (int order = 0; order < 501; ++order)
        shop.staff.new_key().post("/v1/checkouts", cart()).expect(201);
    shop.staff.new_key().post("/v1/reservations", copies_of(2)).expect(201);
    shop.skip(days(30));
    shop.run_for(seconds(10));
    CHECK(shop.staff.get("/v1/overdue").json("/orders").as_array().size() == 500);
    shop.guest.get("/v1/books/2").expect(200, R"({"reserved": null})");
}

TEST_CASE("a frontend with a wrong clock takes a card payment", "[api][time]") {
    Shop shop({.settings =
                   "[shop]\ncurrency = EUR\n[checkout]\npayment = stripe\nurl = https://books.example\n"
                   "delivery = post 3.90 DE"});
    shop.set_clock("frontend-0", days(GENERATE(-30, 30)));
    shop.restart("frontend-0");
    const std::string url =
        check_out(shop, cart(R"({"payment": "stripe"})")).expect(201).text("/payment_url");
    outside::StripeStandIn& stripe = shop.outside.stripe;
    REQUIRE(stripe.pay(url.substr(url.rfind('/') + 1), shop.now()));
    const std::string event = stripe.take_events(shop.now()).at(0);
    shop.guest.with("Stripe-Signature", stripe.signature(event, shop.now()))
        .post("/v1/stripe/events", event)
        .expect(200);
    shop.staff.get("/v1/orders/1").expect(200, R"({"payment": "paid"})");
}

} // namespace bookstore::api::time_test
