/// \file
/// Lists, papers and mails show an order as it is after its corrections.
#include "unit/api/counter.hpp"

namespace bookstore::api::present_order_test {

using Catch::Contains;

const std::string mail_section = "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n";
const std::string by_post = R"({"delivery": "post"})";

struct Desk : counter::Counter {
    Desk() : Counter(mail_section) {}

    Answer correct(std::string_view patch) const {
        return shop.staff.patch(path + "/customer" + counter::any_invoice, patch);
    }
    std::string paper(const std::string& name) const {
        return shop.staff.with("Accept", "text/plain")
            .get(path + "/papers/" + name)
            .expect(200)
            .response.body;
    }
    std::string needing(const std::string& need) {
        shop.settle();
        return each(shop.staff.all("/v1/orders?needs=" + need, "orders"), "order");
    }
};

TEST_CASE_METHOD(Desk, "nobody asks for the money of a withdrawn order", "[api][present order]") {
    place(by_post);
    if (GENERATE(false, true)) post("shipment").expect(200);
    shows(R"({"due": 1460})");
    shop.guest.key(key).post(path + "/withdrawal").expect(201, R"({"due": null})");
    CHECK(needing("payment") == "[]");
    CHECK_THAT(paper("receipt"), !Contains("Please pay"));
    post("withdrawal/settlement").expect(200, R"({"due": 1460})"); // the customer keeps the book after all
    CHECK(needing("payment") == "[1]");
}

TEST_CASE_METHOD(Desk, "a withdrawn or disputed order is not to be packed", "[api][present order]") {
    by_card(by_post);
    CHECK(needing("packing") == "[1]");
    if (GENERATE(false, true))
        post("withdrawal").expect(201);
    else
        REQUIRE(stripe.dispute(session, "needs_response", shop.now()));
    CHECK(needing("packing") == "[]");
}

TEST_CASE_METHOD(Desk, "a new invoice has the present name and address", "[api][present order]") {
    place(by_post);
    post("invoices").expect(201);
    correct(R"({"address": {"line1": "Ring 2"}})").expect(200);
    correct(R"({"name": "B Reader"})").expect(200);
    CHECK_THAT(paper("2026-0001"), Contains("A Reader") && Contains("Marktstraße 1"));

    SECTION("after a corrected country") {
        correct(R"({"address": {"country": "AT"}})").expect(200);
        CHECK_THAT(paper("2026-0003"), Contains("Austria"));
    }
    SECTION("after a corrected tax class") {
        post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
    }
    SECTION("as a replacement") {
        post("invoices", R"({"replace": true})").expect(201);
    }
    SECTION("when the order opens again") {
        post("cancellation").expect(200);
        post("undo").expect(200);
    }
    CHECK_THAT(paper("2026-0003"), Contains("B Reader") && Contains("Ring 2"));
}

TEST_CASE_METHOD(Desk, "an invoice to another address keeps that address", "[api][present order]") {
    place(by_post);
    post(
        "invoices",
        R"({"billing": {"name": "A Reader", "address": {"line1": "Office 9", "city": "Bonn", "country": "DE"}}})")
        .expect(201);
    correct(R"({"address": {"line1": "Ring 2"}})").expect(200);
    correct(R"({"address": {"country": "AT"}})").expect(200);
    CHECK_THAT(paper("2026-0003"), Contains("Office 9"));
}

TEST_CASE_METHOD(Desk, "a correction happens once for its key", "[api][present order]") {
    place(by_post);
    const Client once = shop.staff.key(GENERATE("a", "a-key-of-more-than-twenty-bytes"));
    // The second one changes nothing at first.
    const std::string first =
        GENERATE(R"({"address": {"line1": "A 1"}})", R"({"address": {"line1": "Marktstraße 1"}})");
    once.patch(path + "/customer", first).expect(200);
    correct(R"({"address": {"line1": "B 2"}})").expect(200);
    const std::string tag = shows("{}").header("ETag"),
                      at_b = R"({"customer": {"address": {"line1": "B 2"}}})";
    shop.restart_all();

    once.patch(path + "/customer", first).expect(200, at_b);
    once.with("If-Match", "\"1\"").patch(path + "/customer", first).expect(200, at_b);
    once.patch(path + "/customer", R"({"name": "C"})").expect(422);
    CHECK(shows(at_b).header("ETag") == tag);
    correct(R"({"corrections": ""})").expect(400);
}

TEST_CASE_METHOD(Desk, "the shop asks before it erases the customer of an unfinished order",
                 "[api][present order]") {
    place(by_post);
    const std::string asks = R"({"type": "urn:bookstored:needs-confirmation", "questions": ["open-order"]})";
    const bool is_open = GENERATE(true, false);
    post(is_open ? "payment" : "shipment").expect(200);
    shop.staff.remove(path + "/customer").expect(409, asks);
    shop.staff.remove(path + "/customer?keep=invoices").expect(409, asks);
    shows(R"({"customer": {"name": "A Reader"}})");

    SECTION("unless that is confirmed") {
        shop.staff.remove(path + "/customer?confirm=open-order").expect(204);
    }
    SECTION("but not of a finished one") {
        post(is_open ? "shipment" : "payment").expect(200);
    }
    shop.staff.remove(path + "/customer").expect(204);
    shows(R"({"customer": null})");
}

TEST_CASE_METHOD(Desk, "a payment is not older than its order", "[api][present order]") {
    place("{}");
    shop.skip(std::chrono::days(3));
    for (const char* day : {"2025-12-31", "2026-01-30", "2026-02-04"})
        post("payment", filled(R"({"date": $})", day)).expect(400);
    post("payment", R"({"date": "2026-01-31"})").expect(200);
}

TEST_CASE_METHOD(Desk, "a sale that is corrected to card has no change", "[api][present order]") {
    path = shop.staff
               .post("/v1/sales",
                     R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}], "tendered": 2000})")
               .expect(201, R"({"tendered": 2000, "change": 930})")
               .header("Location");
    shop.staff.remove(path + "/payment").expect(200);
    post("payment", R"({"method": "card"})").expect(200, R"({"tendered": null, "change": null})");
    CHECK_THAT(paper("receipt"), !Contains("Change"));
}

TEST_CASE_METHOD(Desk, "an ISBN is no tracking number", "[api][present order]") {
    place(by_post);
    for (const char* isbn : {"9781000000016", "978-1-00-000001-6", "978100000001651299", "0-306-40615-2"})
        post("shipment", filled(R"({"tracking": $})", isbn)).expect(400);
    post("shipment", R"({"tracking": "0306406152"})").expect(200); // some carriers have ten digits
}

TEST_CASE_METHOD(Desk, "a customer learns that a slow payment has failed", "[api][present order]") {
    check_out(shop, cart(R"({"payment": "stripe"})")).expect(201);
    session = stripe.sessions().back().id;
    REQUIRE(stripe.pay(session, shop.now(), true));
    shop.settle();
    REQUIRE(stripe.settle(session, false, shop.now()));
    shop.run_until([&] { return !shop.outside.mails.empty(); });
    CHECK(stock(1) == 10);
    const ReceivedMail mail = shop.outside.mails_to("reader@mail.example").at(0);
    CHECK(mail.subject == "Your payment has failed");
    CHECK_THAT(mail.text, Contains("Hello A Reader,") && Contains("there is no order") &&
                              Contains("https://books.example"));
}

TEST_CASE_METHOD(Desk, "Stripe's page has the shop's words", "[api][present order]") {
    shop.staff.patch("/v1/settings", R"({"locale": "de-DE", "prices": "without-tax"})").expect(200);
    check_out(shop, cart(R"({"payment": "stripe"})")).expect(201);
    const auto made =
        std::ranges::find(shop.outside.stripe_calls, http::Verb::post, &outside::HttpCall::verb);
    REQUIRE(made != shop.outside.stripe_calls.end());
    CHECK_THAT(made->body,
               Contains("=Versand&") && Contains("Steuer") && !Contains("=post&") && !Contains("=Tax"));
}

TEST_CASE_METHOD(Desk, "a checkout that Stripe does not answer can be given up", "[api][present order]") {
    shop.outside.stripe_failure = outside::Reply{500};
    const Client customer = shop.guest.in_public().new_key();
    const Answer failed = customer.post("/v1/checkouts", cart(R"({"payment": "stripe"})")).expect(503);
    customer.remove(filled("/v1/checkouts/$", failed.number("/checkout"))).expect(204);
    CHECK(stock(1) == 10);
}

} // namespace bookstore::api::present_order_test
