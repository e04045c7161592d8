/// \file
/// Tax on top of the price, tax by region and postal code, and the tax of plain purchases.
#include <bookstore/platform/base/random.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::tax_test {

using namespace counter;
using Catch::Contains;

std::string to(const std::string& state, std::string_view more = "{}") {
    return merged(
        filled(R"({"lines": [{"item": 1, "quantity": 2}], "delivery": "post", "customer": {"name": "A Reader",
        "email": "reader@mail.example", "address": {"line1": "1 Main St", "city": "Salem", "country": "US", "state": $}}})",
               state),
        more);
}

/// The book costs 10.00.
struct Massachusetts : Counter {
    Massachusetts() {
        shop.staff.patch("/v1/books/1", R"({"cost": 1000})").expect(200);
        shop.staff
            .patch("/v1/settings", R"({"prices": "without-tax", "seller": ["1 Pond Rd"],
            "deliveries": [{"name": "pickup", "price": 0}, {"name": "post", "price": 500, "countries": ["US", "CA", "ES"]}],
            "taxes": [{"class": "books", "rate": "6.25"}, {"class": "books", "rate": "0", "countries": ["*"]},
                      {"class": "books", "rate": "6.25", "countries": ["us-ma"], "shipping": false},
                      {"class": "books", "rate": "4", "countries": ["US-NY", "ES"]},
                      {"class": "books", "rate": "8.875", "countries": ["US-NY"], "postal_codes": ["100*", "11201"]},
                      {"class": "books", "rate": "5", "countries": ["CA-QC"]},
                      {"class": "books", "rate": "0", "countries": ["ES"], "postal_codes": ["35*", "38*"]}]})")
            .expect(200);
    }

    Answer correct(const std::string& state) const {
        return shop.staff.patch(path + "/customer", filled(R"({"address": {"state": $}})", state));
    }
    Answer quote(const std::string& country, const std::string& state, const std::string& code = "") const {
        return shop.guest.post(
            "/v1/quotes",
            copies_of(1, 2,
                      filled(R"({"delivery": "post", "country": $, "state": $, "postal_code": $})", country,
                             state, code)));
    }
    Answer by_country() const {
        return shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=country");
    }
};

TEST_CASE_METHOD(Massachusetts, "a postal code wins over a region, and a region over its country",
                 "[api][tax]") {
    for (const char* state : {"MA", "ma", "Massachusetts", "US-MA", "M.A."})
        quote("US", state).expect(200, R"({"total": 2625, "shipping": 500, "added_tax": [125, 0]})");
    quote("US", "New Hampshire").expect(200, R"({"total": 2500})");
    quote("US", "NY", "12207").expect(200, R"({"total": 2600, "added_tax": [80, 20]})");
    for (const char* code : {"10001", "11201", "11201-1234", "112011234"})
        quote("US", "NY", code).expect(200, R"({"total": 2722, "tax": [{"rate": "8.875", "amount": 222}]})");
    quote("US", "NH", "10001").expect(200, R"({"total": 2500})");
    for (const char* province : {"QC", "Québec", "quebec"})
        quote("CA", province).expect(200, R"({"total": 2625})");
    quote("ES", "", "28001").expect(200, R"({"total": 2600})");
    quote("ES", "Las Palmas", "35 001").expect(200, R"({"total": 2500})");
    for (const char* state : {"", "Mass", "QC"}) {
        quote("US", state).expect(400);
        check_out(shop, cart(to(state))).expect(400);
    }
    CHECK_THAT(shop.guest.get("/?book=1").response.body, Contains("plus tax") && !Contains("incl. tax"));
}

TEST_CASE_METHOD(Massachusetts, "settings with wrong places are refused", "[api][tax][settings]") {
    for (const char* line : {R"("countries": ["US-XX"])", R"("countries": ["XX-MA"])",
                             R"("postal_codes": ["35*"])", R"("countries": ["ES"], "postal_codes": ["3*5"])",
                             R"("countries": ["ES"], "postal_codes": ["35*", "35*"])"})
        shop.staff
            .patch("/v1/settings",
                   std::string(
                       R"({"taxes": [{"class": "books", "rate": "0"}, {"class": "books", "rate": "1", )") +
                       line + "}]}")
            .expect(400);
    shop.staff
        .patch("/v1/settings", R"({"deliveries": [{"name": "post", "price": 1, "countries": ["US-MA"]}]})")
        .expect(400);
    shop.staff.patch("/v1/settings", R"({"prices": "net"})").expect(400);
}

TEST_CASE_METHOD(Massachusetts, "the tax on top goes from the quote through Stripe to refunds and reports",
                 "[api][tax]") {
    check_out(shop, cart(to("MA", R"({"expected_total": 2500})"))).expect(409, R"({"total": 2625})");
    by_card(to("MA", R"({"expected_total": 2625})")).expect(200, R"({"total": 2625})");
    CHECK(stripe.sessions().back().amount == 2625);
    shop.staff.patch("/v1/settings", R"({"prices": "with-tax"})").expect(200);
    post("shipment").expect(200);
    const std::string number = post("invoices").expect(201).text("/number");
    CHECK_THAT(shop.staff.with("Accept", "text/plain").get(path + "/papers/" + number).response.body,
               Contains("(signed): €20.00") && Contains("Shipping: €5.00\nTax: €1.25\n\nTotal: €26.25"));
    by_country().expect(200, R"({"rows": [{"country": "US-MA", "rate": "0", "takings": 500, "tax": 0},
                                          {"country": "US-MA", "rate": "6.25", "takings": 2125, "tax": 125}]})");
    for (const int refund : {1062, 1063}) {
        CHECK(shop.staff.get(path + "/suggested-refund?lines=1").number("/refund") == refund);
        post("returns", copies_of(1, 1, filled(R"({"refund": $})", refund))).expect(201, R"({"balance": 0})");
    }
    shows(R"({"refunded": 2125, "reduced_total": 500})");
    reports(R"({"takings": 2625, "refunds": 2125, "tax": 0})");
}

TEST_CASE_METHOD(Massachusetts, "the tax on top follows an adjustment, and a corrected state", "[api][tax]") {
    place(to("MA"));
    post("adjustments", R"({"item": 1, "amount": -400})").expect(201, R"({"balance": 2200})");
    post("payment").expect(200);
    post("invoices").expect(201);
    shop.staff.patch(path + "/customer", R"({"address": {"state": "Mass"}})").expect(400);
    shop.staff.patch(path + "/customer", R"({"address": {"state": "NH"}})")
        .expect(200,
                R"({"balance": -100, "invoices": [{"total": 2200}, {"total": -2200}, {"total": 2100}]})");
    shop.settle();
    CHECK(each(shop.staff.all("/v1/invoices?limit=9", "invoices"), "country") ==
          R"(["US-MA","US-MA","US-NH"])");
    const bool pays_by_card = GENERATE(false, true);
    place(to("NH", filled(R"({"payment": $})", pays_by_card ? "stripe" : "later")));
    if (!pays_by_card) post("payment").expect(200);
    shop.staff.patch(path + "/customer", R"({"address": {"state": "MA"}})")
        .expect(200, R"({"payment": "paid", "balance": 125, "flags": ["underpaid"]})");
    post("adjustments", R"({"write_off": true})").expect(201, R"({"balance": 0, "flags": null})");
}

TEST_CASE_METHOD(Massachusetts, "a returned copy pays the tax that a corrected state has added",
                 "[api][tax]") {
    place(to("NH", filled(R"({"payment": $})", GENERATE("stripe", "later"))));
    if (shows("{}").text("/payment") == "unpaid") post("payment").expect(200);
    post("shipment").expect(200);
    const auto suggestion = [&](const char* query) {
        return shop.staff.get(path + "/suggested-refund" + query).number("/refund");
    };
    // The customer has paid 25.00, and keeps one copy: 10.63 with tax, and 5.00 for the shipping.
    SECTION("with the refund") {
        correct("MA").expect(200);
        CHECK(suggestion("?lines=1") == 937);
        post("returns", copies_of(1, 1, R"({"refund": 937})")).expect(201);
    }
    SECTION("before the refund") {
        const bool corrects_first = GENERATE(true, false);
        if (corrects_first) correct("MA").expect(200);
        post("returns", copies_of(1)).expect(201, R"({"balance": 0})");
        if (!corrects_first) correct("MA").expect(200);
        shows(R"({"balance": 0, "flags": null})");
        post("returns", R"({"lines": [], "refund": 937})").expect(201);
    }
    SECTION("after a refund that is taken back") {
        post("returns", copies_of(1, 1, R"({"refund": 1000, "method": "cash"})")).expect(201);
        correct("MA").expect(200);
        const std::string refund = shows(R"({"balance": 63})").text("/refunds/0/id");
        shop.staff.remove(path + "/refunds/" + refund).expect(200, R"({"balance": -937})");
        post("returns", R"({"lines": [], "refund": 937})").expect(201);
    }
    SECTION("after a payment that is taken back") {
        correct("MA").expect(200);
        post("payment", R"({"amount": 125})").expect(200);
        post("returns", copies_of(1)).expect(201);
        shop.staff.remove(path + "/payment").expect(200, R"({"balance": 0})");
        post("returns", R"({"lines": [], "refund": 937})").expect(201);
    }
    shows(R"({"balance": 0, "reduced_total": 1563, "flags": null})");
    post("returns", copies_of(1, 1, R"({"refund": 1563})")).expect(201, R"({"balance": 0})");
    shows(R"({"refunded": 2500, "reduced_total": 0})");
}

TEST_CASE_METHOD(Massachusetts, "a wrong state that is corrected back leaves the account as it was",
                 "[api][tax]") {
    const bool undoes_a_step = GENERATE(false, true);
    const auto meanwhile = [&] {
        shop.restart_all();
        if (!undoes_a_step) return;
        post("adjustments", R"({"item": 1, "amount": -100})").expect(201);
        post("undo").expect(200);
    };
    SECTION("with money for a returned copy") {
        place(to("NH"));
        post("payment").expect(200);
        post("shipment").expect(200);
        const bool corrects_first = GENERATE(false, true);
        if (corrects_first) correct("MA").expect(200, R"({"balance": 125})");
        post("returns", copies_of(1)).expect(201);
        if (!corrects_first) correct("MA").expect(200, R"({"balance": 0})");
        post("payment", R"({"amount": 50})").expect(200, R"({"balance": -50})");
        shop.staff.remove(path + "/payment").expect(200, R"({"balance": 0})");
        meanwhile();
        correct("NH").expect(200, R"({"balance": 0, "flags": null})");
        post("returns", R"({"lines": [], "refund": 1000})").expect(201);
        shows(R"({"balance": 0, "reduced_total": 1500})");
    }
    SECTION("but a tax that was deducted from a full refund is owed") {
        place(to("NH"));
        post("payment").expect(200);
        post("shipment").expect(200);
        correct("MA").expect(200);
        post("returns", copies_of(1, 1, R"({"refund": 937})")).expect(201, R"({"balance": 0})");
        meanwhile();
        correct("NH").expect(200, R"({"balance": -63})");
    }
    SECTION("with a refund that has no purpose") {
        place(to("MA"));
        post("payment").expect(200);
        post("shipment").expect(200);
        post("returns", R"({"lines": [], "refund": 300})").expect(201);
        correct("NH").expect(200, R"({"balance": 0, "reduced_total": 2325})");
        meanwhile();
        correct("MA").expect(200, R"({"balance": 0, "reduced_total": 2325, "flags": null})");
    }
    SECTION("with a debt that the wrong state has hidden") {
        place(to("NH"));
        post("payment").expect(200);
        post("shipment").expect(200);
        correct("MA").expect(200);
        post("returns", R"({"lines": [], "refund": 2500})").expect(201, R"({"balance": 125})");
        correct("NH").expect(200, R"({"balance": 0})");
        meanwhile();
        correct("MA").expect(200, R"({"balance": 125})");
    }
    SECTION("but a tax that was paid back is owed again") {
        place(to("MA"));
        post("payment").expect(200);
        post("shipment").expect(200);
        correct("NH").expect(200, R"({"balance": -125})");
        post("returns", R"({"lines": [], "refund": 125})").expect(201, R"({"balance": 0})");
        meanwhile();
        correct("MA").expect(200, R"({"balance": 125, "payment": "paid", "flags": ["underpaid"]})");
    }
    SECTION("with a write-off that covers the bill only under the wrong state") {
        place(to("MA"));
        post("shipment").expect(200);
        post("payment", R"({"amount": 2100})").expect(200);
        post("adjustments", R"({"write_off": true})").expect(201);
        correct("NH").expect(200);
        shop.staff.remove(path + "/payment").expect(200);
        post("adjustments", R"({"item": 1, "amount": -2000})").expect(201, R"({"balance": 100})");
        correct("MA").expect(200, R"({"balance": 0})");
        correct("NH").expect(200, R"({"balance": 100})");
    }
}

TEST_CASE_METHOD(Massachusetts, "a corrected state does not bring back a bill that is refunded or forgiven",
                 "[api][tax]") {
    place(to("NH"));
    post("invoices").expect(201);
    post("shipment").expect(200);
    const bool is_refunded = GENERATE(false, true);
    if (is_refunded) {
        post("payment").expect(200);
        post("returns", R"({"lines": [], "refund": 2500, "method": "cash"})").expect(201);
    } else {
        post("adjustments", R"({"write_off": true})").expect(201);
    }
    shop.settle();
    const std::string invoices = each(shop.staff.all("/v1/invoices?limit=9", "invoices"), "number");
    for (const char* state : {"MA", "NH", "NY", "MA"}) {
        shop.staff.patch(path + "/customer", filled(R"({"address": {"state": $}})", state)).expect(200);
        shows(R"({"balance": 0, "reduced_total": 0, "flags": null})");
        reports(R"({"tax": 0})");
    }
    CHECK(each(shop.staff.all("/v1/invoices?limit=9", "invoices"), "number") == invoices);
    if (is_refunded) {
        // A second transfer is owed in full.
        post("payment", R"({"amount": 2500})").expect(200, R"({"balance": -2500})");
        post("returns", R"({"lines": [], "refund": 2500})").expect(201, R"({"balance": 0})");
        shop.staff.remove(path + "/refunds/" + shows("{}").text("/refunds/1/id"))
            .expect(200, R"({"balance": -2500})");
        shop.staff.remove(path + "/payment").expect(200, R"({"balance": 0})");
        shop.staff.remove(path + "/refunds/" + shows("{}").text("/refunds/0/id"))
            .expect(200, R"({"balance": 125})");
    } else {
        shop.staff.patch(path + "/customer", R"({"address": {"state": "NH"}})").expect(200);
        post("undo").expect(200, R"({"balance": 2500})");
        shop.staff.patch(path + "/customer", R"({"address": {"state": "MA"}})")
            .expect(200, R"({"balance": 2625})");
    }
}

/// The tax is 8.875 % in New York, and a second book costs 19.99.
struct Brooklyn : Massachusetts {
    Brooklyn() {
        shop.staff.patch("/v1/books/1", R"({"stock": 1000})").expect(200);
        shop.staff.patch("/v1/books/3", R"({"cost": 1999, "stock": 1000})").expect(200);
    }
    std::string order(const std::string& state) {
        place(filled(
            R"({"lines": [{"item": 1, "quantity": 3}, {"item": 3}], "delivery": "post", "customer": {"name": "A",
            "email": $, "address": {"line1": "1 Main St", "city": "Salem", "country": "US", "state": $,
            "postal_code": "11201"}}})",
            filled("reader$@mail.example", ++customers), state));
        return path;
    }
    std::pair<std::int64_t, std::int64_t> balance_and_refund() const {
        return {shop.staff.get(path).number("/balance"),
                shop.staff.get(path + "/suggested-refund").number("/refund")};
    }

    int customers = 0;
};

TEST_CASE_METHOD(Brooklyn, "a wrong state leaves no cent of difference after a part refund", "[api][tax]") {
    for (int refund = 1040; refund < 1089; refund += 3) {
        CAPTURE(refund);
        order("NY");
        post("payment").expect(200);
        post("shipment").expect(200);
        post("returns", copies_of(1, 1, filled(R"({"refund": $})", refund))).expect(201, R"({"balance": 0})");
        const auto former = balance_and_refund();
        correct("NH").expect(200);
        post("payment", R"({"amount": 1})").expect(200);
        shop.staff.remove(path + "/payment").expect(200);
        correct("MA").expect(200);
        correct("NY").expect(200, R"({"balance": 0, "flags": null})");
        CHECK(balance_and_refund() == former);
    }
}

TEST_CASE_METHOD(Brooklyn, "a copy that comes back under a wrong state leaves no debt", "[api][tax]") {
    const std::array<std::string, 3> states{"NY", "MA", "NH"};
    for (std::size_t n = 0; n < 30; ++n) {
        CAPTURE(n);
        order(states[n % 3]);
        post("adjustments", filled(R"({"item": 1, "amount": -$})", 101 + 7 * n)).expect(201);
        post("payment").expect(200);
        post("shipment").expect(200);
        correct(states[(n + 1 + n % 2) % 3]).expect(200);
        post("returns", copies_of(1)).expect(201);
        correct(states[n % 3]).expect(200, R"({"balance": 0, "flags": null})");
    }
}

TEST_CASE_METHOD(Brooklyn, "a wrong state leaves a single kept cent as it was", "[api][tax]") {
    order("MA");
    post("adjustments", R"({"item": 1, "amount": -12})").expect(201);
    post("payment").expect(200);
    post("shipment").expect(200);
    post("returns", copies_of(1, 1, R"({"refund": 1056})")).expect(201);
    post("adjustments", R"({"shipping": true, "amount": -100})").expect(201, R"({"balance": -100})");
    correct("NH").expect(200);
    correct("MA").expect(200, R"({"balance": -100})");
}

TEST_CASE_METHOD(Brooklyn, "a refund that is taken back under a wrong state is owed", "[api][tax]") {
    const std::array<std::string, 3> states{"NY", "MA", "NH"};
    for (std::size_t n = 0; n < 24; ++n) {
        CAPTURE(n);
        order(states[n % 3]);
        post("payment").expect(200);
        post("shipment").expect(200);
        const bool refunds_first = n % 4 < 2;
        const auto refund = [&] {
            post("returns", copies_of(1, 1, filled(R"({"refund": $})", 1000 - 7 * n))).expect(201);
        };
        if (refunds_first) refund();
        correct(states[(n + 1 + n % 2) % 3]).expect(200);
        if (!refunds_first) refund();
        if (!refunds_first) correct(states[n % 3]).expect(200);
        const Answer before = shows("{}");
        shop.staff.remove(path + "/refunds/" + before.text("/refunds/0/id")).expect(200);
        const std::int64_t owed =
            before.number("/refunded") - (refunds_first ? 0 : before.number("/balance"));
        // Each correction rounds the tax.
        const Answer after = correct(states[n % 3]).expect(200, R"({"flags": ["refund_due"]})");
        CHECK(std::abs(after.number("/balance") + owed) <= 1);
    }
}

TEST_CASE_METHOD(Massachusetts, "a paid order does not lapse for a tax that was refunded", "[api][tax]") {
    place(to("MA"));
    post("payment").expect(200);
    correct("NH").expect(200);
    post("returns", R"({"lines": [], "refund": 125})").expect(201);
    correct("MA").expect(200, R"({"status": "open", "payment": "paid", "flags": ["underpaid"]})");
    SECTION("also after a mistaken payment") {
        post("payment", R"({"amount": 125})").expect(200, R"({"balance": 0, "flags": null})");
        shop.staff.remove(path + "/payment").expect(200, R"({"balance": 125, "payment": "paid"})");
    }
    SECTION("but for more than its tax") {
        post("payment", R"({"amount": 2625})").expect(200);
        post("returns", R"({"lines": [], "refund": 2500})").expect(201);
        shop.staff.remove(path + "/payment")
            .expect(200, R"({"balance": 2625, "payment": "unpaid", "flags": null})");
    }
    SECTION("and a return takes the write-off of that tax back") {
        post("adjustments", R"({"write_off": true})").expect(201);
        post("returns", copies_of(1)).expect(201, R"({"balance": -937})");
    }
}

TEST_CASE_METHOD(Massachusetts, "a bill that was paid under a wrong state stays paid", "[api][tax]") {
    place(to("MA"));
    correct("NH").expect(200);
    post("payment").expect(200, R"({"paid": 2500})");
    correct("MA").expect(200, R"({"balance": 125, "payment": "paid", "flags": ["underpaid"]})");
    shop.staff.remove(path + "/payment").expect(200);
    post("payment", R"({"amount": 2600})").expect(200, R"({"balance": 25, "payment": "unpaid"})");
}

TEST_CASE_METHOD(Massachusetts, "a bill that was settled under a wrong state stays paid", "[api][tax]") {
    place(to("MA"));
    correct("NH").expect(200);
    post("payment", R"({"amount": 1500})").expect(200, R"({"payment": "unpaid"})");
    SECTION("by an adjustment") {
        post("adjustments", R"({"item": 1, "amount": -1000})").expect(201);
    }
    SECTION("by a return") {
        post("returns", copies_of(1)).expect(201);
    }
    SECTION("by a write-off") {
        post("adjustments", R"({"write_off": true})").expect(201);
    }
    shows(R"({"balance": 0, "payment": "paid"})");
    for (const char* state : {"NY", "MA"})
        correct(state).expect(200, R"({"payment": "paid", "flags": ["underpaid"]})");
    post("adjustments", R"({"shipping": true, "amount": -1})").expect(201, R"({"payment": "paid"})");
    shop.staff.remove(path + "/payment").expect(200, R"({"payment": "unpaid"})");
}

TEST_CASE_METHOD(Massachusetts, "a wrong state alone does not settle a bill for good", "[api][tax]") {
    place(to("MA"));
    post("payment", R"({"amount": 2500})").expect(200);
    correct("NH").expect(200, R"({"payment": "paid"})");
    correct("MA").expect(200, R"({"balance": 125, "payment": "unpaid"})");
}

TEST_CASE_METHOD(Massachusetts, "goodwill survives money that moves under a wrong state", "[api][tax]") {
    place(to("MA"));
    post("payment").expect(200);
    post("shipment").expect(200);
    post("returns", R"({"lines": [], "refund": 300})").expect(201);
    correct("NH").expect(200, R"({"balance": 0})");
    post("payment", R"({"amount": 100})").expect(200, R"({"balance": -100})");
    shop.restart_all();
    SECTION("a further transfer") {
        correct("MA").expect(200, R"({"balance": -100, "reduced_total": 2325})");
    }
    SECTION("a payment that is taken back") {
        shop.staff.remove(path + "/payment").expect(200);
        correct("MA").expect(200, R"({"balance": 0, "reduced_total": 2325, "flags": null})");
    }
    SECTION("further goodwill") {
        post("returns", R"({"lines": [], "refund": 150})").expect(201);
        correct("MA").expect(200, R"({"balance": 0, "reduced_total": 2275})");
    }
    SECTION("a return") {
        post("returns", copies_of(1)).expect(201);
        correct("MA").expect(200, R"({"balance": -100, "reduced_total": 2325})");
        reports(R"({"tax": 107})"); // the goodwill pays for that copy, and not for the untaxed shipping
    }
    SECTION("unless it is taken back itself") {
        shop.staff.remove(path + "/refunds/" + shows("{}").text("/refunds/0/id"))
            .expect(200, R"({"balance": -225})");
        correct("MA").expect(200, R"({"balance": -100})");
    }
}

TEST_CASE_METHOD(Massachusetts, "refunding a copy does not forgive the tax of the other", "[api][tax]") {
    place(to("NH"));
    const int cash = GENERATE(500, 937, 950, 2000); // it goes back first
    post("payment", filled(R"({"amount": $, "method": "bank"})", 2500 - cash)).expect(200);
    post("payment", filled(R"({"amount": $, "method": "cash"})", cash)).expect(200);
    post("shipment").expect(200);
    correct("MA").expect(200, R"({"balance": 125})");
    const int refund = GENERATE(1000, 1062); // the copy's price as it was paid, and with its tax
    post("returns", copies_of(1, 1, filled(R"({"refund": $})", refund))).expect(201);
    shows(filled(R"({"balance": $, "reduced_total": 1563, "flags": ["underpaid"]})", refund - 937));
    SECTION("so a payment of that tax is no surplus") {
        post("payment", filled(R"({"amount": $})", refund - 937))
            .expect(200, R"({"balance": 0, "flags": null})");
    }
    SECTION("until that one comes back, too") {
        post("returns", copies_of(1, 1, filled(R"({"refund": $})", 2500 - refund))).expect(201);
        shows(R"({"balance": 0, "reduced_total": 0})");
    }
}

TEST_CASE_METHOD(Brooklyn, "no tax is deducted from an earlier refund", "[api][tax]") {
    shop.staff.patch("/v1/books/3", R"({"cost": 100})").expect(200);
    order("NH");
    post("payment", R"({"amount": 3700})").expect(200);
    post("shipment").expect(200);
    post("returns", R"({"lines": [], "refund": 100})").expect(201, R"({"balance": 0})");
    correct("NY").expect(200);
    post("returns", copies_of(3)).expect(201);
    correct("NH").expect(200, R"({"balance": 0})");
}

TEST_CASE_METHOD(Brooklyn, "corrections in a row act like the last one alone", "[api][tax]") {
    const std::array<std::string, 3> states{"NY", "MA", "NH"};
    base::Random random(1);
    const auto any_state = [&] { return states[random.below(states.size())]; };
    for (int round = 0; round < 12; ++round) {
        const std::string first = any_state(), straight = order(first), winding = order(first);
        for (int step = 0; step < 12; ++step) {
            const std::uint64_t kind = random.below(9), amount = 1 + random.below(1200);
            const std::string state = any_state();
            CAPTURE(round, step, kind, amount, state);
            const auto take_step = [&] {
                if (step < 2) return post(step == 0 ? "shipment" : "payment");
                if (kind == 0) return post("returns", copies_of(1));
                if (kind == 1) return post("returns", copies_of(1, 1, filled(R"({"refund": $})", amount)));
                if (kind == 2) return post("returns", filled(R"({"lines": [], "refund": $})", amount));
                if (kind == 3)
                    return post("adjustments", filled(R"({"item": 1, "amount": -$})", 1 + amount / 4));
                if (kind == 4) return post("adjustments", R"({"write_off": true})");
                if (kind == 5) return post("payment", filled(R"({"amount": $})", amount));
                return kind == 6 ? shop.staff.remove(path + "/payment") : correct(state);
            };
            path = straight;
            const int status = take_step().status();
            const auto expected = balance_and_refund();
            const std::string right = shop.staff.get(path).text("/customer/address/state");
            path = winding;
            REQUIRE(take_step().status() == status);
            for (const std::string& next : {any_state(), any_state(), right})
                correct(next).expect(200);
            REQUIRE(balance_and_refund() == expected);
        }
    }
}

TEST_CASE_METHOD(Massachusetts, "a write-off falls with the tax of its bill", "[api][tax]") {
    const auto take_payment_back = [&] { shop.staff.remove(path + "/payment").expect(200); };
    SECTION("so that of a wrong tax goes with it") {
        place(to("NH"));
        post("payment").expect(200);
        post("shipment").expect(200);
        correct("MA").expect(200);
        post("adjustments", R"({"write_off": true})").expect(201, R"({"balance": 0})");
        const bool corrects_first = GENERATE(false, true);
        if (!corrects_first) take_payment_back();
        correct("NH").expect(200);
        if (corrects_first) take_payment_back();
        shows(R"({"balance": 2500, "written_off": 0})");
    }
    SECTION("also that of a copy that has come back since") {
        place(to("NH"));
        post("payment").expect(200);
        post("shipment").expect(200);
        correct("MA").expect(200);
        post("adjustments", R"({"write_off": true})").expect(201);
        post("returns", copies_of(1)).expect(201);
        correct("NH").expect(200);
        take_payment_back();
        shows(R"({"balance": 1500})");
    }
    SECTION("but does not rise with it") {
        place(to("NH"));
        post("shipment").expect(200);
        post("payment", R"({"amount": 2000})").expect(200);
        post("adjustments", R"({"write_off": true})").expect(201);
        correct("MA").expect(200, R"({"balance": 125})");
        post("returns", copies_of(1)).expect(201);
        correct("NH").expect(200);
        take_payment_back();
        shows(R"({"balance": 1000})");
    }
    SECTION("and a later one forgives all that is left") {
        place(to("NY"));
        post("payment").expect(200);
        post("shipment").expect(200);
        correct("MA").expect(200, R"({"balance": 25})");
        post("adjustments", R"({"write_off": true})").expect(201);
        correct("NH").expect(200, R"({"balance": -100})");
        take_payment_back();
        shows(R"({"balance": 2500})");
        post("adjustments", R"({"write_off": true})").expect(201, R"({"balance": 0})");
        post("undo").expect(200, R"({"balance": 2500})");
    }
}

TEST_CASE_METHOD(Massachusetts, "a corrected state takes its refunds along in the reports", "[api][tax]") {
    const std::string report = "/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=country" +
                               std::string(GENERATE("", "&basis=supply"));
    place(to("MA"));
    post("adjustments", R"({"shipping": true, "amount": -400})").expect(201);
    post("payment").expect(200);
    post("shipment").expect(200);
    post("returns", copies_of(1, 1, R"({"refund": 1062})")).expect(201);
    correct("NY").expect(200, R"({"balance": -19})");
    post("returns", R"({"lines": [], "refund": 100})").expect(201);
    shop.settle();
    CHECK_THAT(shop.staff.get(report).response.body, Contains("US-NY") && !Contains("US-MA"));
    shop.staff.remove(path + "/refunds/" + shows("{}").text("/refunds/1/id")).expect(200);
    shop.restart_all();
    correct("MA").expect(200, R"({"balance": 0})");
    shop.settle();
    shop.staff.get(report).expect(
        200, R"({"rows": [{"country": "US-MA", "rate": "0", "takings": 100, "refunds": 0},
        {"country": "US-MA", "rate": "6.25", "takings": 2125, "refunds": 1062, "tax": 63}]})");
}

TEST_CASE_METHOD(Massachusetts, "the journal learns no postal code", "[api][tax][customers]") {
    place(to("NY", R"({"customer": {"name": "A", "email": "a@mail.example", "address": {"line1": "1 Main St",
        "city": "Brooklyn", "country": "US", "state": "NY", "postal_code": "11201"}}})"));
    CHECK_THAT(shop.staff.get("/v1/journal?order=1").response.body,
               Contains("US-NY 8.875") && !Contains("11201"));
}

TEST_CASE_METHOD(Massachusetts, "a corrected delivery leaves another billing address alone",
                 "[api][invoices]") {
    place(to("MA"));
    post(
        "invoices",
        R"({"billing": {"name": "A Reader", "address": {"line1": "2 Home St", "city": "Salem", "country": "US"}}})")
        .expect(201);
    shop.staff.patch(path + "/customer", R"({"address": {"state": "NH"}})").expect(200);
    shop.settle();
    shop.staff.get("/v1/invoices")
        .expect(200, R"({"invoices": [{}, {}, {"billing": {"address": {"line1": "2 Home St"}}}]})");
}

TEST_CASE_METHOD(Massachusetts, "a sale at the counter adds the tax, too", "[api][tax]") {
    shop.staff.post("/v1/orders", copies_of(1, 2, R"({"expected_total": 2000})"))
        .expect(409, R"({"total": 2125})");
    const Client once = shop.staff.new_key();
    for (int twice = 0; twice < 2; ++twice) {
        once.post("/v1/orders", copies_of(1, 2, R"({"expected_total": 2125})"))
            .expect(201, R"({"order": 1, "total": 2125})");
        shop.settle();
    }
    shop.staff.key("held").post("/v1/reservations", copies_of(1)).expect(201, R"({"total": 1063})");
    shop.staff.post("/v1/orders", R"({"reservation": "held"})").expect(201, R"({"total": 1063})");
    shop.restart_all();
    reports(R"({"takings": 3188, "tax": 188})");
    shop.staff.post("/v1/orders/1/returns", R"({"refund": 2125})").expect(201);
    reports(R"({"refunds": 2125, "tax": 63})");
}

TEST_CASE_METHOD(Counter, "a plain purchase records the rates of the file, and then the saved ones",
                 "[api][tax]") {
    shop.staff.post("/v1/orders", book_and_map).expect(201, R"({"total": 2260})");
    shop.staff.get("/v1/orders/1").expect(200, R"({"lines": [{"tax_rate": "7"}, {"tax_rate": "19"}]})");
    reports(R"({"takings": 2260, "tax": 260})");
    shop.staff.get("/v1/ledger").expect(200, R"({"transactions": [{"postings": [{"account": "assets:bank"},
        {"account": "income:sales:home:19"}, {}, {}, {"account": "liabilities:tax:home:7", "amount": -70}]}]})");
    shop.staff.patch("/v1/settings", R"({"taxes": []})").expect(200);
    shop.staff.post("/v1/orders", copies_of(1)).expect(201);
    shop.staff.get("/v1/orders/2").expect(200, R"({"tax": null})");
}

TEST_CASE_METHOD(Counter, "an address is corrected only to a country with a delivery and a rate",
                 "[api][tax]") {
    const std::string rates = R"({"taxes": [{"class": "books", "rate": "7", "countries": ["DE", "AT")";
    shop.staff
        .patch("/v1/settings",
               rates + R"(]}], "deliveries": [{"name": "post", "price": 390, "countries": ["DE"]}]})")
        .expect(200);
    shop.staff.post("/v1/orders", copies_of(1)).expect(201);
    shop.staff.get("/v1/orders/1").expect(200, R"({"tax": null})"); // and not 0 %
    place(R"({"delivery": "post"})");
    const std::string to_france = R"({"address": {"country": "FR"}})";
    shop.staff.patch(path + "/customer", to_france).expect(400, R"({"type": "urn:bookstored:not-served"})");
    shows(R"({"country": "DE", "customer": {"address": {"country": "DE"}}})");
    shop.staff
        .patch("/v1/settings",
               rates + R"(, "FR"]}], "deliveries": [{"name": "far", "price": 900, "countries": ["FR"]}]})")
        .expect(200);
    shop.settle();
    shop.staff.patch(path + "/customer", to_france).expect(200, R"({"flags": null, "tax": [{"rate": "7"}]})");
}

} // namespace bookstore::api::tax_test
