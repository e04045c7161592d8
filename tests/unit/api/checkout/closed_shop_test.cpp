#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::closed_shop_test {
namespace {

const std::string no_payment = "[shop]\ncurrency = EUR\n[checkout]\n";

bool page_is_closed(const Client& client, std::string_view target = "/") {
    return client.get(target).expect(200).response.body.find(R"(data-checkout="closed")") !=
           std::string::npos;
}

/// Tries each route that takes copies without payment.
void expect_closed(const Client& client) {
    const std::int64_t stock = client.get("/v1/books/2").number("/stock");
    client.get("/buy?item=2").expect(403);
    client.post("/buy?item=2").expect(403);
    client.post("/v1/orders", copies_of(2)).expect(403);
    client.post("/v1/orders", copies_of(2, 1, R"({"expected_total": 200})")).expect(403);
    client.post("/v1/reservations", copies_of(2)).expect(403);
    client.post("/v1/orders", R"({"reservation": "held"})").expect(403);
    client.remove("/v1/reservations/held").expect(403);
    CHECK(client.get("/v1/books/2").number("/stock") == stock);
    CHECK(page_is_closed(client));
    CHECK(page_is_closed(client, "/?book=2"));
}

void expect_open(const Client& client) {
    client.post("/v1/orders", copies_of(2)).expect(201);
    client.post("/v1/reservations", copies_of(2)).expect(201);
    client.get("/v1/status").expect(200, R"({"closed": null})");
    CHECK_FALSE(page_is_closed(client));
}

TEST_CASE("a shop that has had a checkout sells only to its staff without payment", "[api][closed]") {
    Shop shop({.settings = pay_later});
    const std::string order = "/v1/orders/" + std::to_string(check_out(shop).expect(201).number("/order"));
    shop.staff.post(order + "/cancellation", "{}").expect(200);
    shop.skip(std::chrono::days(1'000));
    shop.configure(no_payment);
    shop.restart_all();

    shop.staff.key("held").post("/v1/reservations", copies_of(2)).expect(201);
    expect_closed(shop.guest);
    expect_closed(shop.guest.in_public());
    expect_closed(shop.guest.with("Authorization", "Bearer wrong"));
    expect_closed(shop.staff.in_public());
    shop.guest.get("/v1/status").expect(200, R"({"closed": true})");
    shop.staff.post("/v1/orders", R"({"reservation": "held"})").expect(201);
    shop.staff.post("/v1/orders", copies_of(2)).expect(201);

    shop.configure(no_payment + "sell-without-payment = yes");
    shop.restart("frontend-0");
    expect_open(shop.guest);

    shop.configure(pay_later);
    shop.restart("frontend-0");
    check_out(shop).expect(201);
}

TEST_CASE("one frontend without payment is closed, also before the first checkout", "[api][closed]") {
    Shop shop({.frontends = 2, .settings = pay_later, .credentials = false});
    shop.configure(no_payment);
    shop.restart("frontend-1");
    expect_closed(shop.guest.at("frontend-1").in_public());
    check_out(shop).expect(201);
}

TEST_CASE("a shop that closes before its first customer keeps the seller's details", "[api][closed]") {
    Shop shop({.settings = no_payment + "delivery = pickup 0\nbank-details = IBAN DE00"});
    expect_closed(shop.guest.in_public());
    shop.guest.get("/v1/shop")
        .expect(200, R"({"checkout": {"payments": [], "bank_details": ["IBAN DE00"]}})");
}

TEST_CASE("a shop that has only the keys of an entrance gives nothing away", "[api][closed]") {
    const std::string entrance = "[frontend]\npublic = 127.0.0.1:8080\nclient-header = X-Forwarded-For\n";
    Shop shop({.settings = entrance});
    expect_closed(shop.guest.in_public());
    shop.staff.post("/v1/orders", copies_of(2)).expect(201);

    shop.configure(entrance + "[checkout]\nsell-without-payment = yes");
    shop.restart_all();
    expect_open(shop.guest);
}

TEST_CASE("reservations and returns do not close a shop that never had a checkout", "[api][closed]") {
    Shop shop;
    const Answer bought = shop.guest.post("/v1/orders", copies_of(1)).expect(201);
    CHECK(shop.staff.post(bought.header("Location") + "/returns", "{}").number("/lines/0/returned") == 1);
    expect_open(shop.guest);
    shop.restart_all();
    expect_open(shop.guest);
}

TEST_CASE("sell-without-payment cannot stay behind in a file with payment", "[api][closed]") {
    ShopOptions options{.settings = pay_later + "sell-without-payment = yes"};
    CHECK_THROWS_WITH(std::make_unique<Shop>(options), Catch::Contains("not allowed with checkout.payment"));
    options.settings = no_payment + "sell-without-payment = perhaps";
    CHECK_THROWS_WITH(std::make_unique<Shop>(options), Catch::Contains("yes or no"));
}

TEST_CASE("the members of its body decide whether an order buys a reservation", "[api]") {
    Shop shop;
    shop.guest.key("held").post("/v1/reservations", copies_of(2)).expect(201);
    const auto refusal = [&](std::string_view body) {
        return shop.guest.post("/v1/orders", body).expect(400).text("/detail");
    };
    CHECK_THAT(refusal(R"({"lines": "reservation"})"), Catch::Contains("must be an array"));
    CHECK_THAT(refusal(copies_of(2, 1, R"({"reservation": "held"})")),
               Catch::Contains("no member \"lines\""));
    shop.guest.post("/v1/orders", R"({"\u0072eservation": "held"})").expect(201, R"({"key": "held"})");
}

} // namespace
} // namespace bookstore::api::closed_shop_test
