/// \file
/// Ordinary events of a shop's day, and what they do to an order's account.
#include "unit/api/counter.hpp"

namespace bookstore::api::accounts_test {

using namespace counter;

TEST_CASE_METHOD(Counter, "a line records what was sold, and goes back with its own tax", "[api][accounts]") {
    const std::string lines =
        R"({"lines": [{"variant": "signed", "isbn": "9781000000016", "tax_rate": "7"}, {"tax_rate": "19"}]})";
    by_card(book_and_map).expect(200, lines);
    CHECK(stripe.sessions().back().lines.at(0).name == "Book (signed)");
    shows(merged(lines, R"({"currency": "EUR", "balance": 0, "invoices": [], "test": false})"));
    post("shipment").expect(200);
    post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201, R"({"total": 2260, "balance": 0})");
    reports(R"({"copies": 1, "takings": 2260, "refunds": 1190, "tax": 70})");
}

TEST_CASE_METHOD(Counter, "a return lowers an unpaid bill", "[api][accounts]") {
    place(copies_of(1, 2));
    post("shipment").expect(200, R"({"balance": 2140, "test": false})");
    post("returns", copies_of(1)).expect(201, R"({"balance": 1070, "payment": "unpaid"})");
    post("payment").expect(200, R"({"balance": 0, "payment": "paid", "paid": 1070})");
    reports(R"({"copies": 1, "takings": 1070, "refunds": 0, "tax": 70})");
}

TEST_CASE_METHOD(Counter, "an unpaid order that comes back whole owes no shipping", "[api][accounts]") {
    place(R"({"delivery": "post"})");
    post("shipment").expect(200);
    post("returns").expect(201, R"({"balance": 0})");
}

TEST_CASE_METHOD(Counter, "a refund that the staff has paid does not go to Stripe", "[api][accounts]") {
    by_card("{}");
    post("shipment").expect(200);
    post("returns", R"({"refund": 1070, "method": "stripe"})").expect(400);
    post("returns", R"({"refund": 1070, "method": "bank"})").expect(201, R"({"balance": 0})");
    shop.run_for(base::seconds(10));
    CHECK(stripe.balance("eur") == 1070);
    shop.staff.get("/v1/journal?order=1")
        .expect(200, R"({"entries": [{}, {}, {"booking": {"method": "bank"}}]})");
}

TEST_CASE_METHOD(Counter, "a return that is repeated after a restore is refunded once", "[api][accounts]") {
    const std::string one = copies_of(1, 1, R"({"refund": 1070})");
    by_card(copies_of(1, 2));
    post("shipment").expect(200);
    post("invoices").expect(201);
    shop.back_up();
    post("returns", one).expect(201, R"({"invoices": [{}, {"number": "2026-0002"}]})");
    shop.run_until([&] { return stripe.balance("eur") == 1070; });
    shop.settle();
    const bool staff_is_first = GENERATE(false, true);
    if (staff_is_first) stripe.behaviour().forbidden = "GET /v1/refunds";
    shop.restore();
    shop.run_for(base::seconds(10));
    shows(staff_is_first ? R"({"refunded": 0})" : R"({"flags": ["refund_unexplained"], "due": null})");
    CHECK_THAT(post("returns", one).expect(201).text("/invoices/1/number"),
               Catch::Matches("2026-R20260131[0-9]{6}-0001"));
    stripe.behaviour().forbidden = "";
    shop.run_for(base::seconds(70));
    shows(R"({"refunded": 1070, "balance": 0, "flags": null})");
    CHECK(stripe.balance("eur") == 1070);
    post("returns", one).expect(201);
    shop.run_until([&] { return stripe.balance("eur") == 0; });
}

TEST_CASE_METHOD(Counter, "a missing book leaves the parcel, and stays off sale", "[api][accounts]") {
    by_card(book_and_map);
    post("returns", copies_of(2, 1, R"({"refund": 1190, "restock": false})"))
        .expect(201, R"({"status": "open", "balance": 0, "reduced_total": 1070})");
    post("returns", copies_of(1)).expect(409);
    const bool restock = GENERATE(false, true);
    post("cancellation", filled(R"({"restock": $})", restock))
        .expect(200, R"({"refunded": 2260, "actions": ["pay_more"]})");
    CHECK(stock(1) == (restock ? 10 : 9));
    CHECK(stock(2) == 0);
}

TEST_CASE_METHOD(Counter, "too little, too much and mistakes are booked", "[api][accounts]") {
    place("{}");
    shows(
        R"({"actions": ["pay", "ship", "ready", "cancel", "invoice", "withdraw", "adjust", "write_off", "correct_tax_class"]})");
    for (const char* body :
         {R"({"amount": 0})", R"({"method": "stripe"})", R"({"method": ""})", R"({"sum": 1})"})
        post("payment", body).expect(400);
    shop.staff.remove(path + "/payment").expect(409);
    for (int i = 0; i < 2; ++i)
        shop.staff.key("once")
            .post(path + "/payment", R"({"amount": 1000})")
            .expect(200, R"({"balance": 70, "payment": "unpaid"})");
    post("payment").expect(200, R"({"payment": "paid"})");
    post("payment").expect(409);
    CHECK(shows(R"({"reduced_total": null})").text("/actions/0") == "pay_more");
    shop.staff.remove(path + "/payment").expect(200, R"({"balance": 70, "payment": "unpaid"})");
    post("payment", R"({"amount": 100, "method": "cash"})")
        .expect(200, R"({"balance": -30, "flags": ["overpaid"]})");
    post("returns", R"({"lines": [], "refund": 30})").expect(201, R"({"balance": 0, "flags": null})");
    reports(R"({"copies": 1, "takings": 1100, "refunds": 30, "tax": 70})");

    post("ready").expect(200);
    post("ready").expect(409);
    const std::string right = R"({"tracking": "right"})";
    shop.staff.patch(path + "/shipment", right).expect(409);
    post("shipment", R"({"tracking": "wrong"})").expect(200);
    shop.staff.patch(path + "/shipment", right).expect(200, right);
}

TEST_CASE_METHOD(Counter, "the whole last day counts, and a late transfer opens the order again",
                 "[api][accounts]") {
    place(copies_of(2));
    CHECK_THAT(shows("{}").text("/pay_by"), Catch::StartsWith("2026-02-14T22:59:59"));
    post("invoices").expect(201);
    post("cancellation", R"({"reason": "unpaid"})")
        .expect(200, R"({"balance": 0, "actions": ["pay", "undo"]})");
    place(copies_of(2));
    shop.staff.post("/v1/orders/1/payment" + any_invoice)
        .expect(409, R"({"short": [{"item": 2, "stock": 0}]})");
    post("cancellation").expect(200);
    post("payment").expect(409);
    shop.staff.patch("/v1/settings", R"({"tax_number": "NEW"})").expect(200);
    shop.staff.post("/v1/orders/1/payment" + any_invoice).expect(200, R"({"status": "open", "payment": "paid",
        "invoices": [{"total": 1190}, {"total": -1190}, {"total": 1190, "issuer": {"tax_number": "NEW"}}]})");
    CHECK(stock(2) == 0);
}

TEST_CASE_METHOD(Counter, "each lost dispute counts once, and is not paid again", "[api][accounts]") {
    by_card("{}");
    stripe.dispute(session, "won", shop.now());
    shows(R"({"flags": null})");
    stripe.dispute(session, "needs_response", shop.now(), 1070);
    shows(R"({"flags": ["disputed"]})");
    stripe.dispute(session, "lost", shop.now());
    shows(R"({"disputes": [{"status": "won"}, {"status": "lost"}], "balance": 0})");
    post("cancellation").expect(200, R"({"refunded": 0, "balance": 0, "flags": null})");
    reports(R"({"copies": 0, "takings": 1070, "refunds": 1070, "tax": 0})");
}

TEST_CASE_METHOD(Counter, "a refund in the dashboard flags an open order", "[api][accounts]") {
    by_card("{}");
    stripe.refund(session, 1070, shop.now());
    shows(R"({"flags": ["refunded_open"], "balance": 0})");
    post("cancellation").expect(200, R"({"refunded": 1070, "flags": null})");
}

TEST_CASE_METHOD(Counter, "a waiting refund is watched to its end, also without events", "[api][accounts]") {
    by_card("{}");
    stripe.behaviour().lacks_funds = true;
    post("cancellation").expect(200);
    shows(R"({"flags": ["refund_waiting"]})");
    const auto waiting = stripe.sessions().back();
    shop.skip(std::chrono::days(45));
    stripe.behaviour().lacks_funds = false;
    by_card("{}");
    stripe.refund(session, 100, shop.now()); // sweeps look back from the newest refund
    shop.settle();

    const bool fails = GENERATE(false, true);
    const std::string& id = waiting.refunds.at(0).id;
    fails ? stripe.fail_refund(waiting.id, id, shop.now()) : stripe.finish_refund(waiting.id, id, shop.now());
    shop.lose_stripe_events();
    shop.restart("order-0");
    shop.run_for(base::seconds(10));
    path = "/v1/orders/1";
    if (fails) {
        shows(R"({"flags": ["refund_failed"], "balance": -1070})");
        post("returns", R"({"lines": [], "refund": 1070})").expect(201);
    }
    shows(R"({"flags": null, "balance": 0})");
}

TEST_CASE_METHOD(Counter, "a stray payment counts without what has gone back", "[api][accounts]") {
    place("{}");
    shop.back_up();
    by_card("{}");
    stripe.refund(session, 70, shop.now());
    shop.restore();
    shop.run_for(base::seconds(10));
    shop.staff.post("/v1/payments/" + stripe.sessions().back().payment_id + "/settlement")
        .expect(200, R"({"amount": 1070, "gone": 70})");
    stripe.dispute(session, "lost", shop.now(), 400);
    shop.settle();
    reports(R"({"takings": 1000, "refunds": 400})");
}

TEST_CASE_METHOD(Counter, "a corrected country changes the tax and the invoice, but not the total",
                 "[api][accounts]") {
    place(R"({"delivery": "post"})");
    post("ready").expect(409);
    post("payment").expect(200, R"({"country": "DE"})");
    post("invoices").expect(201);
    shop.staff.patch(path + "/customer" + any_invoice, R"({"address": {"country": "AT", "city": "Wien"}})")
        .expect(200, R"({
        "total": 1460, "country": "AT", "tax": [{"rate": "10", "amount": 133}], "lines": [{"tax_rate": "10"}],
        "invoices": [{"tax": [{"amount": 96}]}, {"tax": [{"amount": -96}]}, {"tax": [{"amount": 133}]}]})");
    reports(R"({"takings": 1460, "tax": 133})");
    CHECK_THAT(shop.staff.get(path + "/papers/2026-0001").response.body, Catch::Contains("Köln"));
    CHECK_THAT(shop.staff.get(path + "/papers/2026-0003").response.body, Catch::Contains("Wien"));
}

TEST_CASE_METHOD(Counter, "a total of 0 is paid, and only the staff orders without a customer",
                 "[api][accounts]") {
    for (const char* method : {"later", "stripe"}) {
        place(copies_of(3, 1, filled(R"({"payment": $})", method)));
        shows(R"({"payment": "paid", "status": "open", "pay_by": null})");
    }
    CHECK(stripe.sessions().empty());
    for (const char* customer : {"{}", R"({"customer": {"name": "A", "phone": "123"}})"}) {
        const std::string body =
            merged(copies_of(1, 1, R"({"delivery": "pickup", "payment": "later"})"), customer);
        check_out(shop, body).expect(400);
        const Client staff = shop.staff.new_key();
        staff.post("/v1/checkouts", merged(body, R"({"delivery": "post"})")).expect(400);
        CHECK(staff.post("/v1/checkouts", body).expect(201).json() ==
              staff.post("/v1/checkouts", body).json());
    }
}

TEST_CASE_METHOD(Counter, "a withdrawal needs the key, and flags the order until the return",
                 "[api][accounts]") {
    by_card("{}");
    post("shipment").expect(200);
    const Client guest = shop.guest.in_public();
    guest.new_key().post(path + "/withdrawal").expect(404);
    const Json first =
        guest.key(key).post(path + "/withdrawal").expect(201, R"({"actions": null, "refunded": 0})").json();
    shows(R"({"flags": ["withdrawn"]})");
    CHECK(guest.key(key).post(path + "/withdrawal").expect(201).json() == first);
    post("returns", R"({"refund": 1070})").expect(201, R"({"flags": null})");
}

TEST_CASE_METHOD(Counter, "invoices have one series a year, and outlast changes of the settings",
                 "[api][accounts]") {
    place(book_and_map);
    const Json invoice = post("invoices").expect(201, R"({"number": "2026-0001", "total": 2260})").json();
    std::string changed = settings + "tax-number = NEW\ninvoices = always\n";
    restart_with(changed.replace(changed.find("EUR"), 3, "CHF"));
    post("returns", copies_of(2)).expect(201, R"({"currency": "EUR", "invoices": [{}, {"number": "2026-0002",
        "corrects": "2026-0001", "lines": [{"item": 2, "quantity": -1}], "tax": [{"amount": -190}]}]})");
    CHECK(post("invoices").expect(201).json() == invoice);
    post("payment").expect(200);
    shop.skip(std::chrono::days(334) + std::chrono::hours(10));
    by_card("{}");
    shows(R"({"invoices": [{"number": "2026-0003"}]})");
    place("{}");
    shows(R"({"invoices": [{"number": "2026-0004", "issuer": {"tax_number": "NEW"}}]})");
    shop.skip(std::chrono::hours(1)); // New Year in Berlin, but not in UTC
    place("{}");
    shows(R"({"invoices": [{"number": "2027-0001"}]})");
}

TEST_CASE("after a clock was a year ahead, invoices have the year of their date", "[api][accounts]") {
    Counter counter;
    const auto next_number = [&] {
        counter.place("{}");
        return counter.post("invoices").expect(201).text("/number");
    };
    CHECK(next_number() == "2026-0001");
    counter.shop.skip(std::chrono::days(365));
    CHECK(next_number() == "2027-0001");
    counter.shop.skip(-std::chrono::days(365));
    const std::string number = next_number();
    CHECK(number == "2026-0002");
    counter.shop.staff.get(counter.path + "/papers/" + number).expect(200);
}

TEST_CASE("checkouts at the same time each get their own answer", "[api][accounts][limits]") {
    Shop shop({.settings = pay_later, .books = "id,title,topic,price,stock\n1,Book,t,1.00,10000\n"});
    std::vector<Pending> answers;
    for (int copies = 1; copies <= 70; ++copies)
        answers.push_back(shop.staff.new_key().begin("POST", "/v1/checkouts", cart(copies_of(1, copies))));
    int copies = 0;
    for (const Pending& answer : answers)
        shop.wait(answer).expect(201, copies_of(1, ++copies));
}

TEST_CASE("a new feature level waits for the last frontend", "[api][accounts]") {
    Counter old("[consensus]\nfeature-level-max = 14\n");
    old.place("{}");
    old.shop.configure(settings);
    for (const char* process : {"catalog-0", "order-0"})
        old.shop.restart(process);
    old.shop.run_for(base::seconds(10));
    const auto level_at = [&](const char* process) {
        return static_cast<std::uint64_t>(
            old.shop.peer.at(process).get("/heartbeat").number("/group_feature_level"));
    };
    CHECK(level_at("catalog-0") == 14);
    CHECK(level_at("order-0") == 14);
    old.post("invoices").expect(201);
    old.shop.restart("frontend-0");
    old.shop.run_until([&] { return std::min(level_at("catalog-0"), level_at("order-0")) > 14; });
}

TEST_CASE("a page of overdue orders passes over those that have time left", "[api][orders]") {
    counter::Counter till;
    const auto ship_unpaid = [&] {
        till.place(R"({"lines": [{"item": 1}]})");
        till.post("shipment").expect(200);
    };
    for (int i = 0; i < 3; ++i)
        ship_unpaid();
    till.shop.staff.post("/v1/orders/2/payment").expect(200);
    till.shop.skip(std::chrono::days(60));
    for (int i = 0; i < 3; ++i)
        ship_unpaid();
    const std::string target = "/v1/orders?needs=overdue&limit=2&sort=";
    till.shop.staff.get(target + "newest")
        .expect(200, R"({"orders": [{"order": 3}, {"order": 1}], "next": null})");
    till.shop.staff.get(target + "number&after=1").expect(200, R"({"orders": [{"order": 3}], "next": null})");
    till.shop.staff.remove("/v1/orders/2/payment").expect(200);
    till.shop.staff.get(target + "number")
        .expect(200, R"({"orders": [{"order": 1}, {"order": 2}], "next": 2})");
}

} // namespace bookstore::api::accounts_test
