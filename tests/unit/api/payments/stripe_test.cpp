/// \file
/// Payments, refunds and disputes with the stand-in for Stripe.
#include <catch2/catch.hpp>

#include <bookstore/services/outside/stripe.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::stripe_test {

struct StripeShop {
    std::string hold_seconds = "1800"; ///< a shop with a short hold sweeps often
    Shop shop{
        {.settings = "[shop]\ncurrency = EUR\n[checkout]\npayment = stripe\nurl = https://books.example\n"
                     "delivery = pickup 0\nhold-seconds = " +
                     hold_seconds,
         .books = R"({"id": 1, "title": "Émile", "topic": "t", "cost": 1200, "stock": 1000}
                           {"id": 2, "title": "The last copy", "topic": "t", "cost": 900, "stock": 1}
                           {"id": 3, "title": "A postcard", "topic": "t", "cost": 20, "stock": 5})"}};
    outside::StripeStandIn& stripe = shop.outside.stripe;

    static std::string card_cart(int item) {
        return cart(copies_of(item, 1, R"({"delivery": "pickup", "payment": "stripe"})"));
    }
    Answer begin_checkout(int item) { return check_out(shop, card_cart(item)).expect(201); }
    outside::StripeStandIn::Session session(const Answer& checkout) const {
        const std::string url = checkout.text("/payment_url");
        return stripe.find(url.substr(url.rfind('/') + 1)).value();
    }
    bool pay(const Answer& checkout) { return stripe.pay(session(checkout).id, shop.now()); }
    /// Their amounts, such as "[200,1000]".
    std::string refunds(const Answer& checkout) const {
        boost::json::array amounts;
        for (const auto& refund : session(checkout).refunds)
            amounts.emplace_back(refund.amount);
        return filled("$", amounts);
    }
    std::int64_t stock(int item) const {
        return shop.guest.get(filled("/v1/books/$", item)).number("/stock");
    }
    /// Returns the paid checkout.
    Answer order_by_staff() {
        Answer checkout = shop.staff.post("/v1/checkouts", card_cart(1)).expect(201);
        REQUIRE(pay(checkout));
        shop.run_for(base::milliseconds(200));
        return checkout;
    }
    bool is_stuck() const {
        return shop.peer.at("order-0").get("/heartbeat").json("").as_object().contains("stuck");
    }
    /// After Stripe's events have come.
    Answer first_order() {
        shop.settle();
        return shop.staff.get("/v1/orders/1");
    }
};

TEST_CASE_METHOD(StripeShop, "a repeated checkout has one session, and its payment becomes one order",
                 "[api][stripe]") {
    const Answer checkout = begin_checkout(1);
    const std::string key = checkout.text("/key");
    CHECK(shop.guest.key(key).post("/v1/checkouts", card_cart(1)).expect(201).text("/payment_url") ==
          checkout.text("/payment_url"));
    REQUIRE(pay(checkout));
    first_order().expect(
        200, filled(R"({"payment": "paid", "total": 1200, "payment_id": $})", session(checkout).payment_id));
    shop.staff.get("/v1/orders/2").expect(404);
    for (const outside::HttpCall& call : shop.outside.stripe_calls)
        CHECK_THAT(call.url + call.body, !Catch::Contains(key));
}

TEST_CASE_METHOD(StripeShop, "a checkout can be given up until it is paid", "[api][stripe]") {
    const Answer unpaid = begin_checkout(1);
    shop.guest.key(unpaid.text("/key")).remove(unpaid.header("Location")).expect(204);
    CHECK(stock(1) == 1000);
    CHECK_FALSE(pay(unpaid));

    const Answer paid = begin_checkout(1);
    REQUIRE(pay(paid));
    shop.lose_stripe_events();
    shop.guest.key(paid.text("/key")).remove(paid.header("Location")).expect(409);
    CHECK(stock(1) == 999);
    CHECK_FALSE(pay(paid));
}

TEST_CASE_METHOD(StripeShop, "two payments for the last copy become one order and one refund",
                 "[api][stripe]") {
    const Answer late = begin_checkout(2);
    shop.staff.remove(late.header("Location") + "?force=true").expect(204);
    const Answer other = begin_checkout(2);
    REQUIRE(pay(late));
    REQUIRE(pay(other));
    first_order().expect(200, filled(R"({"payment_id": $})", session(other).payment_id));
    shop.staff.get("/v1/orders/2").expect(404);
    CHECK(refunds(late) == "[900]");
    shop.staff.get("/v1/payments").expect(200, R"({"payments": [{"status": "refunded", "reason": "late"}]})");
    CHECK(stock(2) == 0);
}

TEST_CASE_METHOD(StripeShop, "the staff learns of a failed refund whose entry a restore has lost",
                 "[api][stripe]") {
    const Answer late = begin_checkout(2);
    shop.staff.remove(late.header("Location") + "?force=true").expect(204);
    shop.staff.patch("/v1/books/2", R"({"stock": 0})").expect(200);
    shop.back_up();
    REQUIRE(pay(late));
    shop.run_for(base::seconds(10));
    const auto restore = [&] {
        shop.restore();
        shop.run_for(base::seconds(10));
    };
    const bool fails_first = GENERATE(false, true);
    if (!fails_first) restore();
    REQUIRE(refunds(late) == "[900]");
    REQUIRE(stripe.fail_refund(session(late).id, session(late).refunds.at(0).id, shop.now()));
    shop.run_for(base::seconds(10));
    if (fails_first) restore();
    shop.staff.get("/v1/payments")
        .expect(200, R"({"payments": [{"status": "unmatched", "reason": "refund_failed"}]})");
    CHECK(session(late).refunds.size() == 1); // the staff may pay by hand, so the shop must not

    shop.staff.post("/v1/payments/" + session(late).payment_id + "/refund").expect(200);
    shop.run_for(base::seconds(10));
    shop.staff.get("/v1/payments").expect(200, R"({"payments": [{"status": "refunded"}]})");
    CHECK(session(late).refunds.size() == 2);
}

TEST_CASE_METHOD(StripeShop, "a refund that Stripe answers with 500 holds up only its own payment",
                 "[api][stripe]") {
    const Answer broken = order_by_staff(), second = order_by_staff(), third = order_by_staff();
    stripe.behaviour().broken_payments = {session(broken).payment_id};
    shop.staff.post("/v1/orders/1/shipment").expect(200);
    shop.staff.post("/v1/orders/1/returns", R"({"refund": 200})").expect(201);
    shop.staff.post("/v1/orders/2/cancellation").expect(200);
    shop.run_for(base::seconds(10));
    CHECK(refunds(second) == "[1200]");
    CHECK(is_stuck());

    shop.restart("order-0");
    shop.staff.post("/v1/orders/1/returns", R"({"refund": 300})").expect(201);
    shop.staff.post("/v1/orders/3/cancellation").expect(200);
    shop.run_for(base::seconds(5));
    CHECK(refunds(third) == "[1200]");
    CHECK(refunds(broken) == "[]");
    first_order().expect(200, R"({"flags": ["refund_waiting"]})");
    shop.guest.key(broken.text("/key"))
        .get("/v1/orders/1")
        .expect(200, R"({"refunds": [{"amount": 200, "pending": true}, {"amount": 300, "pending": true}]})");
    CHECK_THAT(shop.staff.get("/v1/orders/1/papers/receipt").expect(200).response.body,
               Catch::Contains("a refund still waits"));

    stripe.behaviour().broken_payments = {};
    const bool has_new_leader = GENERATE(false, true);
    if (has_new_leader) shop.restart("order-0");
    shop.run_until([&] {
        shop.lose_stripe_events();
        return refunds(broken) == "[200,300]";
    });
    first_order().expect(200, R"({"refunded": 500, "refunds": [{"pending": null}, {"pending": null}]})");
    CHECK(refunds(second) == "[1200]");
    CHECK(refunds(third) == "[1200]");
    CHECK_FALSE(is_stuck());
}

TEST_CASE_METHOD(StripeShop, "a refund that the key has no right to make shows as waiting", "[api][stripe]") {
    const Answer paid = order_by_staff();
    stripe.behaviour().forbidden = "POST /v1/refunds";
    shop.staff.post("/v1/orders/1/cancellation").expect(200);
    shop.run_for(base::seconds(5));
    first_order().expect(200, R"({"flags": ["refund_waiting"]})");
    stripe.behaviour().forbidden = "";
    shop.run_until([&] { return refunds(paid) == "[1200]"; });
}

TEST_CASE_METHOD(StripeShop, "when the refunds of 100 payments wait, one more holds up all",
                 "[api][stripe][limits][heavy]") {
    std::vector<Answer> checkouts;
    const auto cancel_new_order = [&](bool is_broken) {
        checkouts.push_back(order_by_staff());
        if (is_broken) stripe.behaviour().broken_payments.push_back(session(checkouts.back()).payment_id);
        shop.staff.post(filled("/v1/orders/$/cancellation", checkouts.size())).expect(200);
    };
    for (int i = 0; i < 100; ++i)
        cancel_new_order(true);
    cancel_new_order(false);
    shop.run_until([&] { return refunds(checkouts.back()) == "[1200]"; });
    cancel_new_order(true);
    cancel_new_order(false);
    shop.run_for(base::seconds(30));
    CHECK(refunds(checkouts.back()) == "[]");

    stripe.behaviour().broken_payments = {};
    shop.run_until([&] { return stripe.balance("eur") == 0; });
}

TEST_CASE("an old failed refund does not fail the staff's new one", "[api][stripe]") {
    StripeShop at{GENERATE("1800", "10")};
    Shop& shop = at.shop;
    shop.back_up();
    const Answer lost = at.order_by_staff();
    const auto session = at.session(lost);
    shop.staff.post("/v1/orders/1/cancellation").expect(200);
    shop.run_until([&] { return at.refunds(lost) == "[1200]"; });
    REQUIRE(at.stripe.fail_refund(session.id, at.session(lost).refunds.at(0).id, shop.now()));
    const std::string old_event = at.stripe.take_events(shop.now()).back();
    shop.restore();
    shop.run_for(base::seconds(10));

    at.stripe.behaviour().broken_payments = {session.payment_id};
    shop.staff.post("/v1/payments/" + session.payment_id + "/refund").expect(200);
    shop.guest.with("Stripe-Signature", at.stripe.signature(old_event, shop.now()))
        .post("/v1/stripe/events", old_event)
        .expect(200);
    shop.restart("order-0"); // a new leader's sweep meets the old refund, too
    shop.run_for(base::seconds(10));
    at.stripe.behaviour().broken_payments = {};
    shop.run_until([&] { return at.refunds(lost) == "[1200,1200]"; });
    shop.run_for(base::seconds(10));
    shop.staff.get("/v1/payments").expect(200, R"({"payments": [{"status": "refunded"}]})");
}

TEST_CASE("the staff learns of a failed refund that has left its own with nothing to send", "[api][stripe]") {
    StripeShop at{"10"};
    Shop& shop = at.shop;
    shop.back_up();
    const Answer lost = at.order_by_staff(), other = at.order_by_staff();
    const auto session = at.session(lost);
    shop.restore();
    shop.run_for(base::seconds(10));
    const bool other_waits =
        GENERATE(false, true); // then the cursor does not show what the leader has handled
    if (other_waits) at.stripe.behaviour().broken_payments = {at.session(other).payment_id};
    shop.staff.post("/v1/payments/" + at.session(other).payment_id + "/refund").expect(200);

    REQUIRE(at.stripe.refund(session.id, 1200, shop.now()));
    shop.lose_stripe_events();
    shop.staff.post("/v1/payments/" + session.payment_id + "/refund").expect(200);
    shop.run_for(base::seconds(5));
    REQUIRE(at.stripe.fail_refund(session.id, at.session(lost).refunds.at(0).id, shop.now()));
    shop.run_for(base::seconds(10));
    at.stripe.behaviour().broken_payments = {};
    shop.run_until([&] { return shop.staff.get("/v1/payments").response.body.contains("refund_failed"); });
    CHECK(at.refunds(lost) == "[1200]");
}

TEST_CASE_METHOD(StripeShop, "a quote names an embargo, and a withdrawal before its end refunds the order",
                 "[api][stripe][embargo]") {
    shop.staff.patch("/v1/books/1", R"({"published": "2026-03-02"})").expect(200);
    shop.guest.post("/v1/quotes", R"({"lines": [{"item": 1}, {"item": 2}]})")
        .expect(200, R"({"lines": [{"embargo": "2026-03-02"}, {"embargo": null}]})");
    const Answer checkout = begin_checkout(1);
    REQUIRE(pay(checkout));
    shop.settle();
    shop.guest.key(checkout.text("/key")).post("/v1/orders/1/withdrawal").expect(201);
    first_order().expect(200, R"({"status": "cancelled"})");
    shop.run_until([&] { return refunds(checkout) == "[1200]"; });
    CHECK(stock(1) == 1000);
}

TEST_CASE_METHOD(StripeShop, "an amount below Stripe's minimum reserves nothing", "[api][stripe]") {
    check_out(shop, card_cart(3)).expect(422, R"({"type": "urn:bookstored:payment-refused"})");
    CHECK(stock(3) == 5);
    shop.settle();
    CHECK_FALSE(is_stuck());
}

TEST_CASE_METHOD(StripeShop, "refunds and disputes reach the other side, by thin and by large events",
                 "[api][stripe]") {
    stripe.behaviour() = {.thin_events = GENERATE(false, true), .evidence_bytes = 150'000};
    const Answer checkout = begin_checkout(1);
    const std::string id = session(checkout).id;
    REQUIRE(pay(checkout));
    first_order().expect(200);
    REQUIRE(stripe.refund(id, 200, shop.now()));
    first_order().expect(200, R"({"refunded": 200})");
    shop.staff.post("/v1/orders/1/cancellation").expect(200);
    first_order().expect(200, R"({"refunded": 1200})");
    REQUIRE(refunds(checkout) == "[200,1000]");
    REQUIRE(stripe.fail_refund(id, session(checkout).refunds[1].id, shop.now()));
    first_order().expect(200, R"({"refunded": 200})");
    for (const char* status : {"needs_response", "won"}) {
        REQUIRE(stripe.dispute(id, status, shop.now()));
        first_order().expect(200, filled(R"({"dispute": $})", status));
    }
}

TEST_CASE_METHOD(StripeShop, "an unpaid checkout expires at Stripe, and gives its copy back",
                 "[api][stripe]") {
    const Answer checkout = begin_checkout(2);
    shop.skip(std::chrono::minutes(29));
    CHECK(stock(2) == 0);
    shop.skip(std::chrono::minutes(1));
    shop.run_until([&] { return stock(2) == 1; });
    CHECK(session(checkout).status == "expired");
}

TEST_CASE_METHOD(StripeShop, "an account with Managed Payments on by default takes a payment",
                 "[api][stripe]") {
    stripe.behaviour().managed_payments = true;
    CHECK(pay(begin_checkout(1)));
}

TEST_CASE_METHOD(StripeShop, "a thin event is answered only after its object is read",
                 "[api][stripe][limits]") {
    const auto post = [&](const std::string& event) {
        return shop.guest.with("Stripe-Signature", stripe.signature(event, shop.now()))
            .post("/v1/stripe/events", event);
    };
    std::string event = R"({"type": "v1.refund.failed", "related_object": {"id": "re_unknown"}})";
    event.resize(outside::stripe::event_bytes_max, ' ');
    post(event).expect(200);
    post(event + " ").expect(413);
    stripe.behaviour().forbidden = "GET /v1/refunds/{id}";
    post(event).expect(503);
}

TEST_CASE_METHOD(StripeShop, "Stripe shows the label of a delivery", "[api][stripe]") {
    shop.staff
        .patch("/v1/settings", R"({"deliveries": [{"name": "buchersendung", "label": "Büchersendung",
                                          "price": 250, "countries": ["DE"]}]})")
        .expect(200);
    const Answer made =
        check_out(shop, cart(R"({"delivery": "buchersendung", "payment": "stripe"})")).expect(201);
    CHECK(session(made).lines.back().name == "Büchersendung");
}

TEST_CASE_METHOD(StripeShop, "a page that waits for a slow payment seldom asks Stripe", "[api][stripe]") {
    const Answer made = begin_checkout(1);
    REQUIRE(stripe.pay(session(made).id, shop.now(), true));
    shop.skip(std::chrono::hours(1));
    const Client customer = shop.guest.key(made.text("/key"));
    std::uint64_t reads = 0;
    for (int n = 0; n < 10; ++n) {
        shop.run_for(base::seconds(2));
        const std::uint64_t before = stripe.reads();
        customer.get(made.header("Location")).expect(200, R"({"status": "open"})");
        reads += stripe.reads() - before;
    }
    CHECK(reads == 1);
    REQUIRE(stripe.settle(session(made).id, true, shop.now()));
    first_order().expect(200);
}

} // namespace bookstore::api::stripe_test
