/// \file
/// Undone steps, corrected customers, and waiting orders that meet limits, erasure and Stripe's dashboard.
#include <map>

#include "unit/api/counter.hpp"

namespace bookstore::api::mistakes_test {

using Catch::Contains;

const std::string reader = "reader@mail.example";
const std::string awaited_map = R"({"lines": [{"item": 2, "wait": true}]})";
const std::string mixed_cart = R"({"lines": [{"item": 1}, {"item": 2, "wait": true}]})";

struct Office : counter::Counter {
    using Sums = std::map<std::string, std::int64_t>;

    explicit Office(const std::string& more = "")
        : Counter(more + "mails-per-address-max = 0\n[frontend]\nclient-header = X-Forwarded-For\n"
                         "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n") {}

    void await_map() const { staff.patch("/v1/books/2", R"({"stock": 0, "orderable": 100})").expect(200); }
    Answer move_maps(int delta) const {
        return staff
            .post("/v1/stock-changes",
                  filled(R"({"take_from_orders": true, "changes": [{"item": 2, "delta": $}]})", delta))
            .expect(200);
    }
    Answer order_from(int client, const std::string& lines) const {
        return shop.guest.in_public()
            .with("X-Forwarded-For", filled("192.0.2.$", client))
            .new_key()
            .post("/v1/checkouts", cart(lines));
    }
    /// The text of the mails since the last call.
    std::string new_mails() {
        shop.run_for(base::seconds(2));
        std::string all;
        for (const ReceivedMail& mail : std::exchange(shop.outside.mails, {}))
            all.append(mail.subject).append("\n").append(mail.text);
        return all;
    }
    /// Each is shorter than a jump in time, which would pause erasures.
    void pass_nights(int count) {
        for (int night = 0; night < count; ++night) {
            for (const char* process : {"catalog-0", "order-0", "frontend-0"})
                shop.kill(process);
            shop.skip(std::chrono::hours(20));
            shop.restart_all();
        }
        shop.run_for(base::seconds(10));
    }
    Sums accounts() const {
        Sums sums;
        const Json ledger = staff.get("/v1/ledger").json("/transactions");
        for (const Json& transaction : ledger.as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                sums[posting.at("account").as_string().c_str()] += posting.at("amount").as_int64();
        std::erase_if(sums, [](const auto& sum) { return sum.second == 0; });
        return sums;
    }
    /// All that a mistake and its undoing must leave as it was.
    std::string books() {
        const Json order = shows("{}").json();
        std::int64_t papers = 0;
        for (const Json& paper : order.at("invoices").as_array())
            papers += paper.at("total").as_int64();
        std::string all = filled("$ $ $ $ $ $\n", order.at("status"), order.at("balance"), order.at("lines"),
                                 papers, stock(1), stock(2));
        for (const auto& [account, amount] : accounts())
            all += filled("$ $\n", account, amount);
        for (const std::string by : {"tax", "book", "method", "tax&basis=supply", "book&basis=supply"})
            all += filled(
                "$\n",
                staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=" + by).expect(200).json());
        return all;
    }

    const Client& staff = shop.staff;
};

// ---- Undoing ----

TEST_CASE("an undone step leaves all sums as they were, and its customer is told", "[api][mistakes]") {
    struct Mistake {
        std::vector<std::string> before;
        std::string route, body, kind, mail;
    };
    const std::vector<Mistake> mistakes{
        {{}, "shipment", R"({"tracking": "X1"})", "shipment", "as sent by mistake"},
        {{}, "cancellation", "{}", "cancellation", "Please pay €26.50 by"},
        {{"payment"}, "cancellation", "{}", "cancellation", "It is open again"},
        {{"payment"}, "cancellation", R"({"refund": "later"})", "cancellation", "It is open again"},
        {{"shipment"}, "returns", copies_of(2), "return", "Please pay €26.50"},
        {{"payment", "shipment"},
         "returns",
         copies_of(2, 1, R"({"refund": 1190, "method": "cash"})"),
         "return",
         "1 × Map"},
        {{"payment", "shipment"}, "returns", copies_of(2), "return", ""},
        {{"payment"}, "returns", R"({"lines": [], "refund": 300})", "refund", "We entered a refund"},
        {{"payment"}, "adjustments", R"({"item": 1, "amount": -100})", "adjustment", "The earlier price"},
        {{"shipment"}, "adjustments", R"({"write_off": true})", "write_off", ""}};
    const Mistake mistake = mistakes.at(GENERATE_REF(range<std::size_t>(0, mistakes.size())));
    CAPTURE(mistake.before, mistake.route, mistake.body);
    Office at("invoices = always\n");
    at.place(merged(counter::book_and_map, R"({"delivery": "post"})"));
    for (const std::string& step : mistake.before)
        at.post(step).expect(200);
    const std::string before = at.books();
    CHECK(at.post(mistake.route, mistake.body).text("/undoes") == mistake.kind);
    at.new_mails();

    const Client once = at.staff.new_key();
    const Json undone =
        once.post(at.path + "/undo" + counter::any_invoice, "{}").expect(200, R"({"tracking": null})").json();
    CHECK(once.post(at.path + "/undo", "{}").json() == undone);
    CHECK(at.books() == before);
    if (mistake.mail.empty())
        CHECK_THAT(at.new_mails(), !Contains("by mistake"));
    else
        CHECK_THAT(at.new_mails(), Contains("A correction to your order 1") && Contains(mistake.mail));
}

TEST_CASE("a refused undo names its reason", "[api][mistakes]") {
    Office at("invoices = always\n");
    at.by_card("{}");
    const auto refusal = [&] { return at.post("undo", "{}").expect(409).text("/detail"); };
    refusal();
    SECTION("Stripe was asked") {
        at.post("cancellation").expect(200, R"({"undoes": null})");
        CHECK_THAT(refusal(), Contains("Stripe"));
    }
    SECTION("the customer is erased") {
        at.post("shipment").expect(200);
        at.shop.guest.key(at.key).post(at.path + "/undo").expect(401);
        at.shop.guest.key(at.key).get(at.path).expect(200, R"({"undoes": null})");
        at.staff.with("If-Match", "\"1\"").post(at.path + "/undo").expect(412);
        at.post("undo", R"({"step": 1})").expect(400);
        at.staff.remove(at.path + "/customer?keep=invoices").expect(204);
        CHECK_THAT(refusal(), Contains("erased"));
        at.staff.remove(at.path + "/customer?confirm=open-order").expect(204);
        CHECK_THAT(refusal(), Contains("erased"));
        at.shows(R"({"status": "completed", "undoes": null})");
    }
}

TEST_CASE("an order whose shipment is undone is to be packed, and is not supplied", "[api][mistakes]") {
    Office at;
    at.staff.new_key()
        .post("/v1/checkouts", copies_of(1, 1, R"({"delivery": "pickup", "payment": "later"})"))
        .expect(201);
    at.path = "/v1/orders/1";
    at.post("shipment").expect(200);
    at.post("undo").expect(200);
    at.staff.get("/v1/orders?needs=packing").expect(200, R"({"orders": [{"order": 1}]})");
    at.post("invoices", "{}").expect(201, R"({"supplied_at": null})");
    at.shop.skip(std::chrono::days(3));
    at.post("payment", R"({"date": "2026-02-01"})").expect(200);
    at.staff.get("/v1/reports/sales?from=2026-02-01&to=2026-02-01&basis=supply")
        .expect(200, R"({"total": {"takings": 1070}})");
}

TEST_CASE("the return of a plain purchase can be undone, and webhooks tell of it", "[api][mistakes]") {
    Shop shop({.webhook = true});
    shop.staff.post("/v1/orders", copies_of(2)).expect(201);
    shop.staff.post("/v1/orders/1/returns", R"({"refund": 200})").expect(201, R"({"undoes": "return"})");
    shop.staff.post("/v1/orders/1/undo").expect(200, R"({"refunded": 0, "lines": [{"returned": 0}]})");
    shop.staff.get("/v1/reports/sales?from=2026-01-31&to=2026-01-31")
        .expect(200, R"({"total": {"copies": 1, "takings": 200, "refunds": 0}})");
    shop.run_for(base::seconds(2));
    CHECK(matches(parse(shop.outside.webhooks.back().body),
                  parse(R"({"type": "order.undone", "data": {"undone": {"step": "return"}}})")));
}

TEST_CASE("money after a write-off is no second sale", "[api][mistakes]") {
    Office at;
    at.place("{}");
    at.post("shipment").expect(200);
    at.post("adjustments", R"({"write_off": true})").expect(201, R"({"written_off": 1070})");
    at.post("payment", R"({"amount": 1070})").expect(200, R"({"balance": 0, "written_off": 0})");
    for (const std::string basis : {"", "&basis=supply"})
        at.staff.get("/v1/reports/sales?from=2026-01-31&to=2026-01-31" + basis)
            .expect(200, R"({"total": {"copies": 1, "takings": 1070, "refunds": 0, "tax": 70}})");
}

TEST_CASE("copies that were booked after a step without restocking need a count", "[api][mistakes]") {
    Office at;
    at.place(counter::book_and_map);
    const auto [is_shipped, route] =
        GENERATE(table<bool, std::string>({{false, "cancellation"}, {false, "returns"}, {true, "returns"}}));
    if (is_shipped) at.post("shipment").expect(200);
    const std::string lost = R"({"restock": false})";
    at.post(route, route == "returns" ? copies_of(2, 1, lost) : lost);
    at.move_maps(1);
    at.post("undo").expect(409, R"({"type": "urn:bookstored:count-first"})");
    at.staff
        .post("/v1/stock-changes", filled(R"({"changes": [{"item": 2, "counted": $}]})", is_shipped ? 0 : 1))
        .expect(200);
    at.post("undo").expect(200, R"({"lines": [{}, {"returned": 0, "waiting": null}]})");
    CHECK(at.stock(1) == 9);
    CHECK(at.stock(2) == 0);
}

TEST_CASE("a copy that was found after a wrong shipment is not sold twice", "[api][mistakes]") {
    Office at;
    at.place(copies_of(2));
    at.post("shipment").expect(200);
    at.move_maps(1);
    at.post("undo").expect(409, R"({"type": "urn:bookstored:count-first"})");
    const int on_shelf = GENERATE(1, 2); // the booked copy was the order's own, or a further one
    at.staff.post("/v1/stock-changes", filled(R"({"changes": [{"item": 2, "counted": $}]})", on_shelf))
        .expect(200);
    at.post("undo").expect(200, R"({"status": "open", "lines": [{"waiting": null}]})");
    CHECK(at.stock(2) == on_shelf - 1);
}

TEST_CASE("an undo names the orders that lose or get copies", "[api][mistakes]") {
    Office at;
    at.place(copies_of(2));
    at.post("cancellation").expect(200);
    at.order_from(1, copies_of(2)).expect(201);
    const Client once = at.staff.new_key();
    for (int attempt = 0; attempt < 2; ++attempt)
        once.post(at.path + "/undo")
            .expect(200, R"({"taken_from_orders": [{"order": 2, "item": 2, "quantity": 1}]})");
    at.move_maps(1);
    at.staff.post("/v1/orders/2/shipment").expect(200);
    at.move_maps(-1);
    at.staff.post("/v1/orders/2/undo")
        .expect(200, R"({"put_aside": [{"order": 1}], "taken_from_orders": null})");
}

TEST_CASE("a step can be undone after an earlier payment was taken back", "[api][mistakes]") {
    Office at("invoices = always\n");
    at.place("{}");
    at.post("payment", R"({"amount": 500})").expect(200);
    at.post("adjustments",
            GENERATE(as<std::string>(), R"({"write_off": true})", R"({"item": 1, "amount": -100})"))
        .expect(201);
    at.staff.remove(at.path + "/payment").expect(200);
    at.post("undo").expect(200, R"({"balance": 1070, "payment": "unpaid", "written_off": null})");
    CHECK(at.accounts() == Office::Sums{{"assets:receivable", 1070},
                                        {"income:sales:home:7", -1000},
                                        {"liabilities:tax:home:7", -70}});
}

TEST_CASE("the customer is told once of a refund that is taken back", "[api][mistakes]") {
    Office at;
    at.place("{}");
    at.post("payment").expect(200);
    const std::string id = at.post("returns", R"({"lines": [], "refund": 300})").text("/refunds/0/id");
    CHECK_THAT(at.new_mails(), Contains("€3.00"));
    (GENERATE(false, true) ? at.post("undo") : at.staff.remove(at.path + "/refunds/" + id)).expect(200);
    at.shop.run_for(base::seconds(2));
    CHECK(at.shop.outside.mails_to(reader).size() == 1);
    CHECK_THAT(at.new_mails(),
               Contains("A correction") && Contains("We entered a refund") && !Contains("€3.00"));
}

TEST_CASE("a corrected tax does not ask for goodwill back", "[api][mistakes]") {
    Office at("prices = without-tax\n");
    at.place(R"({"delivery": "post"})");
    at.post("payment", R"({"amount": 1455})").expect(200, R"({"balance": 107})");
    at.post("adjustments", R"({"item": 1, "amount": -100})").expect(201, R"({"balance": 0})");
    at.post("returns", R"({"lines": [], "refund": 500})").expect(201, R"({"balance": 0})");
    at.staff.patch(at.path + "/customer", R"({"address": {"country": "AT", "postal_code": "1010"}})")
        .expect(200, R"({"balance": 41})");
}

// ---- Orders that wait ----

TEST_CASE("a customer whose order waits again is told, and may cancel", "[api][mistakes]") {
    Office at;
    at.place(copies_of(2));
    at.post("ready").expect(200);
    at.new_mails();
    at.move_maps(-1).expect(200, R"({"taken_from_orders": [{"order": 1, "item": 2, "quantity": 1}]})");
    CHECK_THAT(at.new_mails(), Contains("is delayed") && Contains("do not come") &&
                                   Contains("1 × Map: To order") && Contains("withdraw at no cost") &&
                                   Contains("falls due when"));
    at.shop.guest.key(at.key).post(at.path + "/withdrawal").expect(201, R"({"status": "cancelled"})");
}

TEST_CASE("a pre-order is no income until it is complete", "[api][mistakes]") {
    Office at;
    at.await_map();
    at.by_card(awaited_map);
    at.place(awaited_map);
    CHECK(at.accounts() == Office::Sums{{"assets:stripe", 1190}, {"liabilities:prepayments", -1190}});
    at.reports(R"({"takings": 1190, "tax": 190})");
    at.move_maps(2);
    CHECK(at.accounts() == Office::Sums{{"assets:stripe", 1190},
                                        {"assets:receivable", 1190},
                                        {"income:sales:home:19", -2000},
                                        {"liabilities:tax:home:19", -380}});
    at.reports(R"({"takings": 1190, "tax": 190})");
}

TEST_CASE("only orders that are due count for the limits of unpaid ones", "[api][mistakes][limits]") {
    const Office at("unpaid-per-client-max = 2\nunpaid-max = 4\n");
    at.await_map();
    for (const int client : {1, 1, 1, 2, 3})
        at.order_from(client, mixed_cart).expect(201);
    at.order_from(1, "{}").expect(201);
    at.move_maps(1);
    at.order_from(1, "{}").expect(429);
    at.order_from(4, "{}").expect(201);
    at.move_maps(1);
    at.order_from(5, "{}").expect(429);
}

TEST_CASE("a client places ten unpaid pre-orders a day, withdrawn ones included", "[api][mistakes][limits]") {
    Office at;
    at.await_map();
    for (int order = 1; order <= 10; ++order)
        at.shop.guest.key(at.order_from(1, awaited_map).expect(201).text("/key"))
            .post(filled("/v1/orders/$/withdrawal", order))
            .expect(201);
    at.shop.restart_all();
    at.order_from(1, awaited_map).expect(429, R"({"type": "urn:bookstored:too-many"})");
    at.order_from(1, R"({"lines": [{"item": 1, "wait": true}]})").expect(201);
    at.order_from(1, merged(awaited_map, R"({"payment": "stripe"})")).expect(201);
    at.order_from(2, awaited_map).expect(201);
    at.shop.skip(std::chrono::days(1));
    at.order_from(1, awaited_map).expect(201);
}

TEST_CASE("an unpaid order that holds copies while it waits is flagged in time", "[api][mistakes]") {
    Office at("unpaid-days = 7\n");
    at.await_map();
    at.by_card(mixed_cart);
    at.place(awaited_map);
    at.place(mixed_cart);
    at.new_mails();
    at.shop.skip(std::chrono::days(7));
    at.staff.get("/v1/orders?flagged=true").expect(200, R"({"orders": []})");
    at.shop.skip(std::chrono::days(1));
    at.staff.get("/v1/orders?flagged=true")
        .expect(200, R"({"orders": [{"order": 3, "flags": ["holds_copies"]}]})");
    at.post("payment").expect(200, R"({"flags": null})");
}

TEST_CASE("a waiting order that loses all its money at Stripe leaves the queue", "[api][mistakes]") {
    Office at;
    at.await_map();
    at.by_card(mixed_cart);
    at.order_from(1, awaited_map).expect(201);
    SECTION("by refunds in the dashboard") {
        REQUIRE(at.stripe.refund(at.session, 260, at.shop.now()));
        at.shows(R"({"status": "open"})");
        REQUIRE(at.stripe.refund(at.session, 2000, at.shop.now()));
    }
    SECTION("by a dispute") {
        REQUIRE(at.stripe.dispute(at.session, "needs_response", at.shop.now()));
        at.shows(R"({"status": "open"})");
        REQUIRE(at.stripe.dispute(at.session, "lost", at.shop.now()));
    }
    at.shows(R"({"status": "cancelled", "balance": 0, "flags": null, "undoes": null})");
    CHECK_THAT(at.new_mails(), Contains("Your order 1 is cancelled"));
    CHECK(at.stock(1) == 10);
    CHECK(at.accounts().empty());
    at.move_maps(1).expect(200, R"({"put_aside": [{"order": 2}]})");
}

TEST_CASE("a customer's age counts from the last change, and any balance keeps the customer",
          "[api][mistakes]") {
    Office at("keep-customers-days = 2\nerase-within-seconds = 8\n");
    at.await_map();
    for (int order = 1; order <= 2; ++order) {
        at.place(awaited_map);
        at.post("payment").expect(200);
    }
    at.pass_nights(3);
    at.post("cancellation", R"({"refund": "later"})").expect(200, R"({"balance": -1190})");
    at.move_maps(1);
    at.staff.post("/v1/orders/1/shipment").expect(200);
    at.pass_nights(2);
    at.staff.get("/v1/orders").expect(200, R"({"orders": [{"customer": {}}, {"customer": {}}]})");
    at.pass_nights(1);
    at.staff.get("/v1/orders").expect(200, R"({"orders": [{"customer": null}, {"customer": {}}]})");
}

TEST_CASE("an American shop's mails name the tax once, and offer no withdrawal", "[api][mistakes]") {
    Office at;
    at.staff.patch("/v1/settings", R"({"withdrawal": false, "prices": "without-tax"})").expect(200);
    at.staff.send("PUT", "/v1/pages/withdrawal", R"({"title": "Withdrawal", "markdown": "Within 14 days."})");
    at.shop.guest.get("/v1/pages/withdrawal").expect(200);
    at.place(copies_of(2));
    at.move_maps(-1);
    at.shop.guest.key(at.key).post(at.path + "/withdrawal").expect(201);
    CHECK_THAT(at.new_mails(), Contains("Tax: €2.26") && !Contains("Includes") &&
                                   Contains("you can cancel") && Contains("is cancelled") &&
                                   !Contains("withdraw", Catch::CaseSensitive::No));
}

// ---- Corrected customers ----

TEST_CASE("a correction is in the history, and cannot overwrite another one unseen", "[api][mistakes]") {
    Office at;
    at.place("{}");
    const std::string route = at.path + "/customer", street = R"({"address": {"line1": "Ring 2"}})";
    const Client first = at.staff.with("If-Match", at.shows("{}").header("ETag"));
    const Client second = at.staff.with("If-Match", first.patch(route, street).expect(200).header("ETag"));
    first.patch(route, street).expect(200);
    first.patch(route, R"({"phone": "0221", "address": )" + home_address + "}").expect(412);
    first.post(at.path + "/shipment").expect(412);
    second.patch(route, R"({"name": ""})").expect(400);

    const Pending one = second.begin("PATCH", route, R"({"name": "Ann", "phone": "1"})");
    const int other = second.patch(route, R"({"name": "Ben", "phone": "2"})").status();
    CHECK(at.shop.wait(one).status() == (other == 200 ? 412 : 200));
    at.shows(R"({"customer": )" + street + "}");
    const Answer history = at.staff.get("/v1/journal?order=1").expect(200, R"({"entries": [{},
        {"type": "customer.changed", "by": "alice", "changed": ["address"]}, {"changed": ["name", "phone"]}]})");
    CHECK_THAT(history.response.body, !Contains("Ring"));
}

TEST_CASE("an interrupted correction has one entry, and a tag of its own", "[api][mistakes]") {
    Office at;
    at.place("{}");
    const std::string route = at.path + "/customer", ann = R"({"name": "Ann"})";
    const auto entries = [&] {
        const Json all = at.shop.peer.at("order-0").get("/v1/journal").json("/entries");
        return std::ranges::count_if(all.as_array(),
                                     [](const Json& one) { return one.as_object().contains("order"); });
    };
    const Client clerk = at.staff.key("the-key-of-one-correction");
    at.shop.set_round_trip("frontend-0", base::milliseconds(100));
    clerk.begin("PATCH", route, ann);
    at.shop.run_until([&] { return entries() == 2; });
    at.shop.restart("frontend-0");
    const Client between =
        at.staff.with("If-Match", at.shows(R"({"customer": {"name": "A Reader"}})").header("ETag"));

    const Client after = at.staff.with("If-Match", clerk.patch(route, ann).expect(200).header("ETag"));
    CHECK(entries() == 2);
    between.patch(route, R"({"name": "A Reader", "phone": "1"})").expect(412);
    between.post(at.path + "/shipment").expect(412);
    between.remove(route).expect(412);
    for (int attempt = 0; attempt < 2; ++attempt)
        after.key("ship").post(at.path + "/shipment").expect(200);

    clerk.patch(route, R"({"name": "A Reader"})").expect(422);
    at.staff.patch(route, R"({"name": "A Reader"})").expect(200);
    const Client last = at.staff.with("If-Match", at.staff.patch(route, ann).expect(200).header("ETag"));
    CHECK(entries() == 5);
    for (int attempt = 0; attempt < 2; ++attempt)
        last.remove(route + "?confirm=open-order").expect(204);
}

TEST_CASE("a former e-mail address is told although its confirmation still waits", "[api][mistakes]") {
    Office at;
    int status = 450;
    at.shop.outside.mail_server = [&](const std::string&) {
        return outside::Reply{status, filled("$ mailbox", status)};
    };
    at.place("{}");
    at.new_mails();
    at.staff.patch(at.path + "/customer", R"({"email": "clerk@mail.example"})").expect(200);
    status = 250;
    at.shop.restart_all();
    at.shop.run_until([&] { return !at.shop.outside.mails_to(reader).empty(); });
    CHECK_THAT(at.shop.outside.mails_to(reader).front().text, Contains("removed this e-mail address"));
}

TEST_CASE("a former e-mail address is told, but gets neither the link nor personal data", "[api][mistakes]") {
    Office at;
    at.place("{}");
    at.new_mails();
    int status = 450;
    at.shop.outside.mail_server = [&](const std::string& to) {
        return to == reader ? outside::Reply{status, filled("$ mailbox", status)} : outside::Reply{250};
    };
    at.staff.patch(at.path + "/customer", R"({"email": "clerk@mail.example"})").expect(200);
    at.post("ready").expect(200);
    CHECK_THAT(at.new_mails(), Contains("Your order 1 is ready"));
    at.shows(R"({"unsent_mails": [{"about": "customer.changed"}]})");
    const auto mails_after = [&](int answer) {
        status = answer;
        at.shop.restart_all();
        at.shop.run_until([&] { return at.staff.get("/v1/mails").number("/total") == 0; });
        return at.shop.outside.mails_to(reader);
    };
    SECTION("after a delay") {
        const auto mails = mails_after(250);
        REQUIRE(mails.size() == 1);
        CHECK_THAT(mails[0].message + mails[0].text, Contains("removed this e-mail address from order 1") &&
                                                         !Contains(at.key) && !Contains("A Reader") &&
                                                         !Contains("clerk"));
    }
    SECTION("unless the customer is erased") {
        at.staff.remove(at.path + "/customer?confirm=open-order").expect(204);
        CHECK(mails_after(250).empty());
    }
}

} // namespace bookstore::api::mistakes_test
