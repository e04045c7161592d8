/// \file
/// Reservations, quotes and checkouts: who may make them, what caches show, and the limits for strangers.
#include <catch2/catch.hpp>

#include "support/captured_stderr.hpp"
#include "unit/api/samples.hpp"

namespace bookstore::api::checkout_test {

ShopOptions options(unsigned catalogs = 1) {
    return {.catalogs = catalogs,
            .frontends = 2,
            .settings = pay_later + "copies-max = 10\nunpaid-per-client-max = 2\nmails-per-address-max = 3\n"
                                    "[frontend]\nclient-header = X-Forwarded-For",
            .books = R"({"id": 1, "title": "Book", "topic": "t", "cost": 1499, "stock": 5}
                {"id": 2, "title": "Map", "topic": "t", "cost": 1499, "stock": 100, "tax_class": "gifts"})"};
}

/// Through the cache of the frontend that makes no changes.
Answer book(Shop& shop, int item = 1) {
    return shop.guest.at("frontend-1").get(filled("/v1/books/$", item));
}

TEST_CASE("only the staff takes copies without payment", "[api][checkout]") {
    Shop shop(options());
    shop.guest.post("/buy?item=1").expect(401);
    shop.guest.get("/buy?item=1").expect(401);
    shop.guest.post("/v1/orders", copies_of(1)).expect(401);
    shop.guest.post("/v1/reservations", copies_of(1)).expect(401);
    shop.guest.post("/v1/orders", R"({"reservation": "k"})").expect(401);
    shop.guest.remove("/v1/reservations/k").expect(401);
    shop.staff.post("/v1/orders", R"({"lines": [{"item": 1}]})").expect(201, R"({"status": "completed"})");
}

TEST_CASE("a reservation is bought once, at its prices", "[api][checkout]") {
    Shop shop(options());
    const test::CapturedStderr log;
    base::log::set_level(base::log::Level::info);
    book(shop).expect(200, R"({"stock": 5, "reserved": null})");
    const Answer made = shop.staff.key("a/b?c").post("/v1/reservations", copies_of(1, 2));
    made.expect(201, R"({"reservation": "a/b?c", "total": 2998})");
    book(shop).expect(200, R"({"stock": 3, "reserved": 2})");
    shop.staff.patch("/v1/books/1", R"({"reserved": 0})").expect(400);
    shop.staff.patch("/v1/books/1", R"({"cost": 1})").expect(200);

    const Answer bought = shop.staff.post("/v1/orders", R"({"reservation": "a/b?c"})");
    bought.expect(201, R"({"key": "a/b?c", "total": 2998})");
    CHECK(shop.staff.post("/v1/orders", R"({"reservation": "a/b?c"})").json() == bought.json());
    shop.staff.get(bought.header("Location"))
        .expect(200, bought.response.body)
        .expect(200, R"({"tax": [{"rate": "7", "amount": 196}]})");
    shop.staff.remove(made.header("Location")).expect(409);
    book(shop).expect(200, R"({"stock": 3, "reserved": null})");
    CHECK_THAT(log.text(), Catch::Contains("path=/v1/reservations/{key}"));
    CHECK_THAT(log.text(), !Catch::Contains("/v1/reservations/a"));
}

TEST_CASE("a released reservation cannot be bought", "[api][checkout]") {
    Shop shop(options());
    const std::string key = shop.staff.post("/v1/reservations", copies_of(1, 5)).text("/reservation");
    book(shop).expect(200, R"({"stock": 0, "reserved": 5})");
    shop.staff.post("/v1/reservations", copies_of(1)).expect(409);
    shop.staff.remove("/v1/reservations/" + key).expect(204);
    shop.staff.remove("/v1/reservations/" + key).expect(204);
    book(shop).expect(200, R"({"stock": 5, "reserved": null})");
    shop.staff.post("/v1/orders", filled(R"({"reservation": $})", key)).expect(410);
    shop.staff.post("/v1/orders", R"({"reservation": "unknown"})").expect(404);
    for (const char* wrong : {R"({"expires_in": 0})", R"({"expires_in": 86401})",
                              R"({"lines": [{"item": 1}, {"item": 1}]})", R"({"checkout": {}})"})
        shop.staff.post("/v1/reservations", copies_of(1, 1, wrong)).expect(400);
}

TEST_CASE("a new leader lets a reservation expire", "[api][checkout]") {
    Shop shop(options(3));
    shop.staff.post("/v1/reservations", copies_of(1, 1, R"({"expires_in": 600})")).expect(201);
    const std::string leader = shop.leader("catalog");
    shop.kill(leader);
    shop.skip(std::chrono::minutes(9));
    book(shop).expect(200, R"({"stock": 4, "reserved": 1})");
    shop.skip(std::chrono::minutes(1));
    book(shop).expect(200, R"({"stock": 5, "reserved": null})");
    shop.restart(leader);
}

TEST_CASE("a quote has the rates of the country", "[api][checkout]") {
    Shop shop(options());
    const auto quote = [&](const char* terms) {
        return shop.guest.post("/v1/quotes", copies_of(1, 1, terms));
    };
    quote(R"({"delivery": "post", "country": "DE"})")
        .expect(200, R"({"shipping": 390, "tax": [{"rate": "7", "amount": 124}], "total": 1889})");
    CHECK(quote(R"({"delivery": "post", "country": "at"})").text("/tax") ==
          R"([{"rate":"10","amount":172}])");
    CHECK(quote(R"({"delivery": "pickup", "country": "AT"})").text("/tax") ==
          R"([{"rate":"7","amount":98}])");
    CHECK_THAT(quote(R"({"delivery": "post", "country": "FR"})").text("/detail"), Catch::Contains("AT, DE"));
    CHECK_THAT(quote(R"({"delivery": "drone"})").text("/detail"), Catch::Contains("pickup, post"));
    quote(R"({"delivery": "pickup", "lines": [{"item": 1}, {"item": 2}]})")
        .expect(200, R"({"tax": [{"rate": "7"}, {"rate": "19"}]})");
}

TEST_CASE("a checkout is made once, and only its key opens it", "[api][checkout]") {
    Shop shop(options());
    const std::string key = "a-key-of-the-customer-0123456789", seen = R"({"expected_total": 1889})";
    const Client customer = shop.guest.key(key);
    shop.guest.key(key.substr(0, 19)).post("/v1/checkouts", cart()).expect(400);
    check_out(shop, cart(R"({"expected_total": 1499})")).expect(409, R"({"total": 1889})");

    const Answer made = customer.post("/v1/checkouts", cart(seen)).expect(201, R"({"status": "ordered"})");
    CHECK(customer.post("/v1/checkouts", cart(seen)).json() == made.json());
    customer.post("/v1/checkouts", cart(seen, "other@mail.example")).expect(422);
    customer.post("/v1/checkouts", cart(copies_of(1, 2))).expect(422);
    book(shop).expect(200, R"({"stock": 4, "reserved": null})");

    for (const std::string& target : {made.header("Location"), "/v1/orders/" + made.text("/order")}) {
        customer.get(target).expect(200);
        shop.guest.key(key.substr(1)).get(target).expect(404);
    }
    customer.remove(made.header("Location")).expect(409);
    customer.remove(made.header("Location") + "?force=true").expect(401);
    customer.with("Authorization", "Bearer guessed")
        .remove(made.header("Location") + "?force=true")
        .expect(403);
}

TEST_CASE("strangers have limits", "[api][checkout][limits]") {
    Shop shop(options());
    const auto from = [&](const char* addresses, int quantity = 1) {
        const Client client = shop.guest.new_key().with("X-Forwarded-For", addresses);
        return client.post("/v1/checkouts", cart(copies_of(2, quantity)));
    };
    from("192.0.2.1", 11).expect(429);
    // A client can put anything before the address that the proxy appends.
    from("192.0.2.2, 192.0.2.9").expect(201);
    from("192.0.2.3, 192.0.2.9").expect(201);
    from("192.0.2.4, 192.0.2.9").expect(429);
    shop.staff.post("/v1/orders/1/payment").expect(200);
    from("192.0.2.9").expect(201);
    CHECK_THAT(from("192.0.2.5").expect(429).text("/detail"), Catch::Contains("e-mail address"));
    book(shop, 2).expect(200, R"({"stock": 97, "reserved": null})");
}

} // namespace bookstore::api::checkout_test
