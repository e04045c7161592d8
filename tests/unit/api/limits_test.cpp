/// \file
/// Limits that refuse customers, and the findings that tell the owner.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::limits_test {

const std::string many_copies = "id,title,topic,price,stock\n1,Tides,sea,10.00,1000";
const std::string pay_by_card = "[shop]\ncurrency = EUR\n[checkout]\npayment = stripe\nurl = "
                                "https://books.example\ndelivery = pickup 0\n";
const std::string by_card = R"({"delivery": "pickup", "payment": "stripe"})";

/// The codes of limits.cpp that the shop has after `time`, with a blank after each.
std::string codes_after(Shop& shop, base::Duration time = base::seconds(20)) {
    shop.run_for(time);
    const Json findings = shop.staff.get("/v1/findings").expect(200).json("/findings");
    std::string codes;
    for (const Json& finding : findings.as_array()) {
        const std::string code(finding.at("code").as_string());
        if (code.ends_with("-limit") || code == "overloaded" || code == "unknown-tax-class")
            codes += code + " ";
    }
    return codes;
}

TEST_CASE("the owner hears of unpaid orders before their limit, and at it", "[api][limits]") {
    Shop shop({.settings = pay_later + "unpaid-max = 5", .books = many_copies});
    for (int n = 0; n < 3; ++n)
        check_out(shop).expect(201);
    CHECK(codes_after(shop).empty());
    check_out(shop).expect(201);
    CHECK(codes_after(shop) == "unpaid-orders-near-limit ");
    check_out(shop).expect(201);
    check_out(shop).expect(429);
    CHECK(codes_after(shop) == "unpaid-orders-at-limit ");
    shop.staff.repeating().patch("/v1/settings", R"({"unpaid_max": 50})").expect(200);
    CHECK(codes_after(shop).empty());
}

TEST_CASE("a limit that is reached only for a moment stays a finding for minutes", "[api][limits]") {
    Shop shop({.settings = pay_by_card + "open-max = 1", .books = many_copies});
    const Answer open = check_out(shop, cart(by_card)).expect(201);
    check_out(shop, cart(by_card)).expect(429);
    shop.run_for(base::seconds(1));
    shop.staff.remove(filled("/v1/checkouts/$", open.number("/checkout"))).expect(204);
    CHECK(codes_after(shop, base::seconds(120)) == "checkouts-at-limit ");
    CHECK(codes_after(shop, base::seconds(80)).empty());
}

TEST_CASE("the limits of one client are no finding", "[api][limits]") {
    Shop shop({.settings = pay_later + "unpaid-per-client-max = 1\ncopies-max = 2", .books = many_copies});
    check_out(shop, cart(copies_of(1, 3))).expect(429);
    check_out(shop).expect(201);
    check_out(shop).expect(429);
    CHECK(codes_after(shop).empty());
}

TEST_CASE("free orders count for their client until they are handed over", "[api][limits]") {
    Shop shop(
        {.settings = pay_by_card + "payment = later\nunpaid-per-client-max = 2\nopen-per-client-max = 2",
         .books = many_copies + "\n2,Leaflet,sea,0,1000"});
    const std::string payment = GENERATE("later", "stripe");
    const std::string leaflet =
        cart(copies_of(2, 1, filled(R"({"delivery": "pickup", "payment": $})", payment)));
    check_out(shop, leaflet).expect(201);
    check_out(shop, leaflet).expect(201);
    shop.restart_all();
    check_out(shop, leaflet).expect(429);
    shop.staff.post("/v1/checkouts", leaflet).expect(201);
    shop.staff.post("/v1/orders/1/shipment").expect(200);
    check_out(shop, leaflet).expect(201);
    check_out(shop, leaflet).expect(429);
    check_out(shop, cart(by_card)).expect(201);
}

TEST_CASE("the rate at Stripe is a finding when it refuses a checkout", "[api][limits]") {
    Shop shop({.settings = pay_by_card, .books = many_copies});
    shop.outside.stripe_failure = outside::Reply{429};
    check_out(shop, cart(by_card)).expect(503);
    CHECK(codes_after(shop) == "overloaded ");
    CHECK_THAT(shop.staff.get("/v1/findings").response.body, Catch::Contains("stripe_rate"));
}

TEST_CASE("every limit that fills up has a gauge", "[api][limits]") {
    Shop shop({.settings = pay_later});
    check_out(shop).expect(201);
    shop.run_for(base::seconds(61));
    const std::string metrics = shop.peer.at("catalog-0").get("/metrics").response.body +
                                shop.peer.at("order-0").get("/metrics").response.body;
    for (const std::string name : {"unpaid_orders", "open_checkouts", "held_orders", "purchase_keys",
                                   "refusal_keys", "change_keys", "journal_backlog"})
        CHECK_THAT(metrics, Catch::Contains("bookstored_limit_used_ratio{limit=\"" + name + "\"} "));
    CHECK_THAT(metrics, Catch::Contains(R"(bookstored_limit_used_ratio{limit="checkout_keys"} 4.768)"));
}

TEST_CASE("a listed book whose tax class has no rate is a finding", "[api][limits]") {
    std::string books = "id,title,topic,price,stock";
    for (int id = 1; id <= 450; ++id)
        books += filled("\n$,Tides $,sea,10.00,1", id, id);
    Shop shop({.settings = pay_later, .books = books});
    shop.staff.patch("/v1/books/1", R"({"tax_class": "Gifts"})").expect(200);
    CHECK(codes_after(shop).empty());
    shop.staff.patch("/v1/books/440", R"({"tax_class": "maps"})").expect(200);
    CHECK(codes_after(shop) == "unknown-tax-class ");
    CHECK_THAT(shop.staff.get("/v1/findings").response.body, Catch::Contains("book 440"));
    shop.staff.patch("/v1/books/440", R"({"listed": false})").expect(200);
    CHECK(codes_after(shop).empty());
}

} // namespace bookstore::api::limits_test
