/// \file
/// Orders that are paid in Stripe's test mode.
#include "unit/api/counter.hpp"

namespace bookstore::api::test_orders_test {

const std::string year = "from=2026-01-01&to=2026-12-31";

/// Order 1 has the map, paid by transfer. Order 2 has the book, paid with the test card.
struct Trial : counter::Counter {
    Trial() : Counter("", counter::test_key) {
        place(copies_of(2));
        post("payment").expect(200);
        post("invoices").expect(201);
        by_card("{}");
        post("invoices").expect(201);
    }
    std::string listed(const std::string& target, const std::string& list) {
        shop.settle();
        return each(shop.staff.all(target, list), "order");
    }
};

TEST_CASE_METHOD(Trial, "tests are no takings", "[api][test orders]") {
    for (const std::string by : {"day", "book", "tax", "country", "method", "day&basis=supply"}) {
        const std::string report = "/v1/reports/sales?" + year + "&by=" + by;
        shop.staff.get(report).expect(
            200, R"({"total": {"takings": 1190, "tax": 190, "copies": 1}, "test": null})");
        shop.staff.get(report + "&test=true")
            .expect(200, R"({"total": {"takings": 2260, "tax": 260}, "test": {"takings": 1070}})");
    }
    CHECK_THAT(shop.staff.get("/v1/reports/sales?format=csv&" + year).response.body,
               !Catch::Contains("10.70"));
    CHECK(listed("/v1/ledger?" + year, "transactions") == "[1,1]");
    CHECK(listed("/v1/ledger?test=true&" + year, "transactions") == "[1,1,2]");
    CHECK(listed("/v1/invoices?" + year, "invoices") == "[1]");
    CHECK(listed("/v1/invoices?test=true", "invoices") == "[1,2]");
    CHECK(listed("/v1/invoices?number=TEST-2026-0001", "invoices") == "[2]");
}

TEST_CASE_METHOD(Trial, "the shop asks before a test order leaves", "[api][test orders]") {
    CHECK(listed("/v1/orders?needs=packing", "orders") == "[1]");
    CHECK(listed("/v1/orders?needs=packing&test=true", "orders") == "[1,2]");
    post("ready").expect(409, R"({"questions": ["test-order"]})");
    shop.staff.patch("/v1/books/1", R"({"published": "2026-03-02"})").expect(200);
    post("shipment").expect(409, R"({"questions": ["embargo", "test-order"]})");
    post("shipment?confirm=embargo").expect(409, R"({"questions": ["test-order"], "embargo": null})");
    post("shipment?confirm=embargo,test-order").expect(200, R"({"status": "completed"})");
}

TEST_CASE_METHOD(Trial, "a test order takes and gives no other money", "[api][test orders]") {
    const std::string refused = R"({"type": "urn:bookstored:test-order"})";
    post("payment", R"({"amount": 500, "method": "cash"})").expect(409, refused);
    post("returns", R"({"lines": [], "refund": 500, "method": "cash"})").expect(409, refused);
    post("adjustments", R"({"item": 1, "amount": -100, "refund": {"method": "bank"}})").expect(409, refused);
    post("returns", R"({"lines": [], "refund": 500})").expect(201, R"({"refunded": 500, "balance": 0})");
    shop.settle();
    CHECK(stripe.sessions().back().refunds.size() == 1);
}

TEST_CASE_METHOD(Trial, "a live shop can cancel its test orders", "[api][test orders]") {
    shop.set_stripe_key("sk_live_of_the_owner");
    shop.restart_all();
    post("cancellation").expect(200);
    shop.run_for(base::seconds(30));
    shows(R"({"status": "cancelled", "balance": 0, "flags": null})");
    CHECK(stock(1) == 10);
    for (const outside::HttpCall& call : shop.outside.stripe_calls)
        CHECK_THAT(call.url + call.body, !Catch::Contains(stripe.sessions().back().payment_id));
}

TEST_CASE_METHOD(Trial, "a test payment without an order is in no ledger", "[api][test orders]") {
    const Answer made = check_out(shop, cart(R"({"delivery": "pickup", "payment": "stripe"})")).expect(201);
    shop.staff.remove(made.header("Location") + "?force=true").expect(204);
    shop.staff.patch("/v1/books/1", R"({"stock": 0})").expect(200);
    REQUIRE(stripe.pay(stripe.sessions().back().id, shop.now()));
    shop.settle();
    REQUIRE(stripe.fail_refund(stripe.sessions().back().id, stripe.sessions().back().refunds.at(0).id,
                               shop.now()));
    shop.settle();
    const Answer strays = shop.staff.get("/v1/payments").expect(200, R"({"payments": [{"test": true}]})");
    shop.staff.post("/v1/payments/" + strays.text("/payments/0/payment_id") + "/settlement").expect(200);
    CHECK(listed("/v1/ledger?" + year, "transactions") == "[1,1]");
    reports(R"({"takings": 1190})");
}

} // namespace bookstore::api::test_orders_test
