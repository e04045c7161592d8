/// \file
/// New and topped-up gift cards, refused checkouts, and the cards of a restored shop.
#include "unit/api/counter.hpp"

namespace bookstore::api::gift_cards_test {

const std::string code = "BCDEFGHJKLNP2345";

std::string problem(const std::string& type, const std::string& members = "{}") {
    return merged(filled(R"({"type": $})", "urn:bookstored:" + type), members);
}

/// The shop has one card, with 20.00.
struct Cards : counter::Counter {
    Cards() : Counter("unpaid-per-client-max = 0\nmails-per-address-max = 0\n") {
        load(code, 2000).expect(201);
    }

    Answer load(const std::string& card, int amount, const std::string& more = "{}") const {
        const std::string sold = merged(filled(R"({"code": $, "amount": $})", card, amount), more);
        return shop.staff.post("/v1/sales",
                               R"({"payments": [{"method": "cash"}], "gift_cards": [)" + sold + "]}");
    }
    Answer look_up(const std::string& card = code) const {
        return shop.staff.post("/v1/gift-card-lookups", filled(R"({"code": $})", card));
    }
    Answer replace(const std::string& card) const {
        return shop.staff.post("/v1/gift-cards/1/replacement", filled(R"({"code": $})", card));
    }
    Answer spend(const std::string& query = "") const {
        return shop.staff.post(
            "/v1/sales" + query,
            filled(R"({"lines": [{"item": 1}], "payments": [{"method": "gift_card", "code": $}]})", code));
    }
    /// A cart for 10.70.
    static std::string collected(const std::string& changes) {
        return cart(merged(R"({"delivery": "pickup"})", changes));
    }
    static std::string with_card(const std::string& changes = "{}") {
        return collected(merged(filled(R"({"gift_card": $})", code), changes));
    }
    void restore() {
        shop.restore();
        shop.run_for(base::seconds(10));
    }
    bool has_finding() {
        shop.run_for(base::seconds(15));
        return shop.staff.get("/v1/findings").expect(200).response.body.contains("cards-held");
    }
};

TEST_CASE_METHOD(Cards, "money goes only to the card that the clerk means", "[api][gift cards]") {
    const std::string entrance = GENERATE("sale", "return", "adjustment");
    path =
        filled("/v1/orders/$",
               shop.staff.post("/v1/sales", R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}]})")
                   .number("/order"));
    const auto credit = [&](const std::string& card, const std::string& intent) {
        const std::string way = merged(filled(R"({"method": "gift_card", "code": $})", card), intent);
        if (entrance == "return") return post("returns", merged(way, R"({"lines": [], "refund": 100})"));
        if (entrance == "sale") return load(card, 100, intent);
        return post("adjustments", R"({"item": 1, "amount": -100, "refund": )" + way + "}");
    };
    shop.staff.patch("/v1/books/3", R"({"sku": "0123456789012"})").expect(200);
    for (const char* next : {"SECOND-CODE", "THIRD-CODE"})
        replace(next).expect(201);
    shop.restart_all();

    credit("THIRD-CODE", R"({"new": true})").expect(409, problem("card-exists"));
    credit("THIRD-CDOE", R"({"new": false})").expect(404, problem("unknown-card"));
    // Replaced codes, a book with and without its price's digits, one that the shop lacks, and goods.
    for (const char* unfit : {code.c_str(), "second code", "9781000000016", "978100000001651070",
                              "9780131103627", "0123456789012", "123456789012"}) {
        credit(unfit, "{}").expect(409, problem("card-code"));
        replace(unfit).expect(409, problem("card-code"));
    }
    shop.staff.get("/v1/gift-cards").expect(200, R"({"gift_cards": [{"balance": 2000}]})");

    credit("THIRD-CODE", R"({"new": false})").expect(201);
    credit("FOURTH-CODE", R"({"new": true})").expect(201);
    shop.staff.get("/v1/gift-cards").expect(200, R"({"gift_cards": [{"balance": 2100}, {"balance": 100}]})");
}

TEST_CASE_METHOD(Cards, "a card keeps working when goods get its code", "[api][gift cards]") {
    shop.staff.patch("/v1/books/3", filled(R"({"sku": $})", code)).expect(200);
    load(code, 100).expect(201);
    spend().expect(201);
}

TEST_CASE_METHOD(Cards, "a card remembers its first code and its last 20", "[api][gift cards][limits]") {
    for (int i = 0; i < 22; ++i)
        replace("CODE-NO-" + std::to_string(i)).expect(201);
    load(code, 100).expect(409);
    load("CODE-NO-1", 100).expect(409);
    load("CODE-NO-0", 100).expect(201);
}

TEST_CASE_METHOD(Cards, "a checkout is refused if its card would pay another amount", "[api][gift cards]") {
    const std::string expecting = with_card(R"({"expected_gift_card": 1070})");
    spend().expect(201);
    check_out(shop, expecting).expect(409, problem("card-balance", R"({"balance": 930})"));
    check_out(shop, with_card(R"({"expected_gift_card": 500})")).expect(409);
    check_out(shop, collected(R"({"expected_gift_card": 0})")).expect(400);
    CHECK(stock(1) == 9);
    check_out(shop, with_card(R"({"expected_gift_card": 930})")).expect(201, R"({"due": 140})");
}

TEST_CASE_METHOD(Cards, "a refused checkout stays refused when its cause has gone", "[api][gift cards]") {
    const auto settings = [&](const char* patch) { shop.staff.patch("/v1/settings", patch).expect(200); };
    const Client customer = shop.guest.in_public().new_key();
    std::string body;
    const auto attempt = [&] { return customer.post("/v1/checkouts", body); };
    std::string refusal = "refused-before";
    SECTION("the card is topped up") {
        body = with_card(R"({"lines": [{"item": 1, "quantity": 2}], "expected_gift_card": 2140})");
        attempt().expect(409);
        load(code, 140).expect(201);
        refusal = "card-balance";
    }
    SECTION("the card is sold") {
        body = collected(R"({"gift_card": "UNSOLDCARDOFTHESHOP"})");
        attempt().expect(404);
        load("UNSOLDCARDOFTHESHOP", 100).expect(201);
    }
    SECTION("the code is added") {
        body = collected(R"({"code": "TEN"})");
        attempt().expect(422);
        settings(R"({"codes": [{"code": "TEN", "percent": "10"}]})");
    }
    SECTION("the pause ends") {
        body = collected("{}");
        settings(R"({"paused": true})");
        attempt().expect(409);
        settings(R"({"paused": false})");
        refusal = "shop-paused";
    }
    SECTION("the limit on copies rises") {
        body = collected(copies_of(1, 2));
        settings(R"({"copies_max": 1})");
        attempt().expect(429);
        settings(R"({"copies_max": 2})");
    }
    SECTION("the limit of the address rises") {
        body = collected("{}");
        settings(R"({"mails_per_address_max": 1})");
        check_out(shop, collected(copies_of(2))).expect(201);
        attempt().expect(429);
        settings(R"({"mails_per_address_max": 9})");
    }
    shop.restart_all();
    attempt().expect(409, problem(refusal));
    customer.post("/v1/checkouts", collected(copies_of(3))).expect(422, problem("key-reused"));
    CHECK(stock(1) == 10);
    check_out(shop, body).expect(201);
}

TEST_CASE_METHOD(Cards, "a checkout that was made is repeated, although it would now be refused",
                 "[api][gift cards]") {
    const Client customer = shop.guest.in_public().new_key();
    const std::int64_t order = customer.post("/v1/checkouts", with_card()).expect(201).number("/order");
    replace("SECOND-CODE").expect(201);
    customer.post("/v1/checkouts", with_card()).expect(201, filled(R"({"order": $})", order));
}

TEST_CASE_METHOD(Cards, "a discount gives way to Stripe's minimum", "[api][gift cards]") {
    const bool on_top = GENERATE(false, true);
    shop.staff
        .patch("/v1/settings", filled(R"({"codes": [{"code": "TEN", "amount": 1040}], "prices": $})",
                                      on_top ? "without-tax" : "with-tax"))
        .expect(200);
    const auto total_with = [&](const std::string& changes) {
        const std::string wanted = merged(
            R"({"lines": [{"item": 1}], "delivery": "pickup", "code": "TEN", "payment": "stripe"})", changes);
        const std::int64_t total =
            shop.guest.in_public().post("/v1/quotes", wanted).expect(200).number("/total");
        check_out(shop, cart(merged(wanted, filled(R"({"expected_total": $})", total)))).expect(201);
        return total;
    };
    CHECK(total_with("{}") == (on_top ? 51 : 50));
    CHECK(total_with(R"({"payment": "later"})") == (on_top ? 32 : 30));
    CHECK(total_with(filled(R"({"gift_card": $})", code)) == (on_top ? 32 : 30));
}

TEST_CASE_METHOD(Cards, "a restore holds the cards until a person has checked them", "[api][gift cards]") {
    load("SECONDCARDOFTHESHOP", 500).expect(201);
    place("{}");
    CHECK(!has_finding());
    shop.back_up();
    spend().expect(201);
    restore();

    look_up().expect(200, R"({"balance": 2000, "held": true})");
    CHECK(has_finding());
    check_out(shop, with_card()).expect(409, problem("card-held"));
    shop.guest.in_public()
        .post("/v1/gift-card-lookups", filled(R"({"code": $})", code))
        .expect(409, problem("card-held"));
    const std::string asks = R"({"questions": ["restored-card"]})";
    spend().expect(409, asks);
    shop.staff.new_key().post("/v1/checkouts", with_card()).expect(409, asks);
    post("payment", filled(R"({"method": "gift_card", "code": $})", code)).expect(409, asks);
    shop.staff.post("/v1/gift-cards/1/movements", R"({"amount": -1, "method": "cash"})").expect(409, asks);

    load(code, 100).expect(201);
    load("THIRDCARDOFTHESHOP", 100).expect(201);
    shop.restart_all();
    shop.staff.get("/v1/gift-cards")
        .expect(200, R"({"gift_cards": [{"held": true}, {"held": true}, {"held": null}]})");
    spend("?confirm=restored-card").expect(201);
    check_out(shop, with_card()).expect(201);
    look_up("SECONDCARDOFTHESHOP").expect(200, R"({"held": true})");

    shop.staff.post("/v1/gift-card-releases", "{}").expect(204);
    look_up("SECONDCARDOFTHESHOP").expect(200, R"({"held": null})");
    CHECK(!has_finding());
    shop.back_up();
    restore();
    shop.staff.get("/v1/gift-cards")
        .expect(200, R"({"gift_cards": [{"held": true}, {"held": true}, {"held": true}]})");
}

TEST_CASE("a restore also holds the cards of a backup of level 14", "[api][gift cards]") {
    counter::Counter old("[consensus]\nfeature-level-max = 14\n");
    old.shop.staff.post("/v1/gift-cards", filled(R"({"code": $, "amount": 2000})", code)).expect(201);
    old.shop.back_up();
    old.shop.configure(counter::settings);
    old.shop.restore();
    old.shop.run_for(base::seconds(10));
    old.shop.staff.get("/v1/gift-cards").expect(200, R"({"gift_cards": [{"held": true}]})");
}

TEST_CASE("until the upgrade ends, only the requests that need a rule of level 15 wait",
          "[api][gift cards]") {
    counter::Counter old("[consensus]\nfeature-level-max = 14\n");
    const Client& staff = old.shop.staff;
    const auto sale_of = [](std::string_view code) {
        return filled(R"({"payments": [{"method": "cash"}], "gift_cards": [{"code": $, "amount": 1}]})",
                      code);
    };
    old.place("{}");
    staff.post("/v1/sales", sale_of("A-CARD-OF-LEVEL-14")).expect(201);
    staff.post("/v1/tills/main/movements", R"({"amount": -1})").expect(201);

    staff.post("/v1/sales", sale_of("9781000000016")).expect(503);
    staff.post("/v1/tills/main/movements", R"({"amount": -999999})").expect(503);
    staff.post(old.path + "/invoices").expect(503);
    staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=gift-cards").expect(503);
    old.post("invoices").expect(201);
}

TEST_CASE_METHOD(Cards, "only a void tells the clerk to pay a sale back", "[api][gift cards]") {
    path =
        filled("/v1/orders/$",
               shop.staff.post("/v1/sales", R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}]})")
                   .number("/order"));
    post("undo").expect(200, R"({"give_back": [{"amount": 1070}]})");
    post("payment", R"({"amount": 500, "method": "cash"})").expect(200);
    post("returns", R"({"lines": [], "refund": 500})").expect(201);
    post("undo").expect(200, R"({"balance": -500, "give_back": null})");
}

TEST_CASE_METHOD(Cards, "after an erasure, the refund of a lower price is owed again", "[api][gift cards]") {
    place("{}");
    post("payment", R"({"method": "cash"})").expect(200);
    post("shipment").expect(200);
    const std::string id =
        post("adjustments", R"({"item": 1, "amount": -300, "refund": {}})").expect(201).text("/refunds/0/id");
    shop.staff.remove(path + "/customer").expect(204);
    shop.staff.remove(path + "/refunds/" + id).expect(200, R"({"balance": -300})");
}

TEST_CASE_METHOD(Cards, "a late payment debits no held card", "[api][gift cards]") {
    const Answer made =
        check_out(shop, with_card(merged(copies_of(1, 3), R"({"payment": "stripe"})"))).expect(201);
    shop.staff.remove(made.header("Location") + "?force=true").expect(204);
    const std::string late = stripe.sessions().back().id;
    shop.back_up();
    restore();
    stripe.pay(late, shop.now());
    shop.run_for(base::seconds(120));
    look_up().expect(200, R"({"balance": 2000, "held": true})");
    shop.staff.get("/v1/payments").expect(200, R"({"payments": [{"amount": 1210, "status": "refunded"}]})");
}

} // namespace bookstore::api::gift_cards_test
