/// \file
/// Sales at the counter: prices, tenders, goods, voids, and returns by line.
#include <bookstore/platform/base/random.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::sales_test {

using namespace counter;
using Catch::Contains;

const std::string in_cash = R"({"payments": [{"method": "cash"}]})";
const std::string later = R"({"refund": "later"})";
const std::string unclear_payment = R"({"type": "urn:bookstored:unclear-payment"})";
const std::string card_and_cash =
    R"({"lines": [{"item": 1}, {"item": 2}], "payments": [{"method": "card", "amount": 1070}, {"method": "cash"}]})";

struct Clerk : Counter {
    using Counter::Counter;

    Answer offer(const std::string& body, const std::string& with_key = "") const {
        return (with_key.empty() ? shop.staff.new_key() : shop.staff.key(with_key))
            .post("/v1/sales", merged(in_cash, body));
    }
    Answer sell(const std::string& body, std::string_view pattern = "{}", Where where = Where::current()) {
        Answer made = offer(body).expect(201, pattern, where);
        path = made.header("Location");
        return made;
    }
    Answer price(const std::string& body) const { return shop.staff.post("/v1/sales?dry_run=true", body); }
    std::int64_t add_card() const {
        return shop.staff
            .post(
                "/v1/books",
                R"({"title": "Card", "topic": "Goods", "cost": 0, "stock": 0, "untracked": true, "tax_class": "goods"})")
            .expect(201, R"({"counter_only": true})")
            .number("/id");
    }
    void drawer(const std::string& rows, Where where = Where::current()) const {
        shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=method")
            .expect(200, R"({"rows": )" + rows + "}", where);
    }
    /// The report has a row for the book, and then one for the map, both by book and by rate.
    void book_and_map_report(const std::string& book, const std::string& map,
                             Where where = Where::current()) const {
        const std::string report = "/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=";
        const std::string rows = R"({"rows": [)" + book + ", " + map + "]}";
        for (const char* by : {"book", "tax"})
            shop.staff.get(report + by).expect(200, rows, where);
    }
    std::int64_t suggested(const std::string& query) const {
        return shop.staff.get(path + "/suggested-refund" + query).expect(200).number("/refund");
    }
    std::int64_t account(std::string_view name) const {
        std::int64_t sum = 0;
        const Json all = shop.staff.all("/v1/ledger?from=2000-01-01", "transactions");
        for (const Json& transaction : all.as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                if (std::string_view(posting.at("account").as_string()) == name)
                    sum += posting.at("amount").as_int64();
        return sum;
    }
    void set(const std::string& patch) {
        shop.staff.patch("/v1/settings", patch).expect(200);
        shop.settle();
    }
    std::int64_t await_novel() const {
        return shop.staff
            .post("/v1/books",
                  R"({"title": "Novel", "topic": "t", "cost": 2140, "stock": 0, "orderable": 5})")
            .expect(201)
            .number("/id");
    }
};

TEST_CASE_METHOD(Clerk, "a sale has discounts, own prices, goods and several tenders", "[api][sales]") {
    REQUIRE(add_card() == 4);
    const std::string sale = R"({
        "lines": [{"item": 1, "quantity": 2, "discount": {"percent": "10"}}, {"item": 1, "cost": 900}, {"item": 4, "cost": 350}],
        "discount": {"amount": 100}, "tendered": 5000, "expected_total": 3076,
        "payments": [{"method": "voucher", "amount": 1000}, {"method": "cash"}]})";
    CHECK_THAT(offer(sale).expect(400).text("/type"), Contains("method-off"));
    set(R"({"staff_payments": ["cash", "card", "bank", "voucher"], "paused": true})");
    const std::string lines =
        R"("lines": [{"line": 1, "item": 1, "quantity": 2, "cost": 933, "list_cost": 1070},
                                  {"line": 2, "cost": 871}, {"line": 3, "item": 4, "cost": 339, "untracked": true}])";
    price(sale).expect(
        200, "{" + lines +
                 R"(, "total": 3076, "tax": [{"rate": "7", "amount": 179}, {"rate": "19", "amount": 54}]})");
    CHECK(stock(1) == 10);
    sell(
        sale,
        "{" + lines +
            R"(, "status": "completed", "payment": "paid", "balance": 0, "change": 2924, "clerk": "alice", "flags": null})");
    CHECK(stock(1) == 7);
    CHECK(stock(4) == 0);
    drawer(R"([{"method": "cash", "takings": 2076}, {"method": "voucher", "takings": 1000}])");
    CHECK(account("assets:voucher") == 1000);
    CHECK(each(shop.staff.get("/v1/journal?order=1").json("/entries"), "type") ==
          R"(["order.placed","order.paid","order.paid","order.shipped"])");
    shop.restart_all();
    shows(R"({"total": 3076, "change": 2924})");
}

TEST_CASE_METHOD(Clerk, "copies whose discounts differ by a cent are two lines", "[api][sales]") {
    price(R"({"lines": [{"item": 1, "quantity": 3, "cost": 1000}], "discount": {"amount": 100}})")
        .expect(200,
                R"({"total": 2900, "lines": [{"quantity": 2, "cost": 967}, {"quantity": 1, "cost": 966}]})");
    price(R"({"lines": [{"item": 1, "cost": 1005, "discount": {"percent": "10"}}]})")
        .expect(200, R"({"total": 904})");
}

TEST_CASE_METHOD(Clerk, "an adjustment of an item passes over a line that has come back", "[api][sales]") {
    sell(R"({"lines": [{"item": 1, "cost": 500}, {"item": 1}]})");
    post("returns", copies_of(1, 1, R"({"refund": 500})")).expect(201);
    post("adjustments", R"({"item": 1, "amount": -200})").expect(201, R"({"balance": -200})");
}

TEST_CASE_METHOD(Clerk, "a surplus that Stripe has refunded after all can be given up", "[api][sales]") {
    by_card(book_and_map);
    post("returns", copies_of(2, 1, later)).expect(201);
    post("adjustments", R"({"write_off": true})").expect(201);
    REQUIRE(stripe.refund(session, 2260, shop.now()));
    shows(R"({"refunded": 2260, "undoes": "write_off"})");
    post("undo").expect(200, R"({"balance": 0, "reduced_total": 0})");
    for (const char* name : {"income:surplus", "assets:receivable", "assets:stripe"})
        CHECK(account(name) == 0);
}

TEST_CASE_METHOD(Clerk, "a refused sale takes nothing", "[api][sales]") {
    const auto refuses = [&](const std::string& body, int status, const char* type) {
        INFO(body);
        CHECK_THAT(offer(merged(R"({"lines": [{"item": 1}]})", body)).expect(status).text("/type"),
                   Contains(type));
    };
    refuses(R"({"lines": [{"item": 1}, {"item": 2}, {"item": 2, "cost": 1}]})", 409, "out-of-stock");
    refuses(R"({"lines": [{"item": 1}, {"item": 99}]})", 404, "unknown-item");
    refuses(R"({"expected_total": 1000})", 409, "total-changed");
    refuses(R"({"discount": {"amount": 1071}})", 400, "discount-above-price");
    refuses(R"({"lines": [{"item": 1, "discount": {"percent": "100.1"}}]})", 400, "discount-above-price");
    refuses(R"({"payments": []})", 400, "payments-differ");
    refuses(R"({"payments": [{"method": "card", "amount": 1000}]})", 400, "payments-differ");
    refuses(
        R"({"payments": [{"method": "card", "amount": 1000}, {"method": "bank", "amount": 100}, {"method": "cash"}]})",
        400, "payments-differ");
    refuses(R"({"tendered": 1069})", 400, "too-little-cash");
    refuses(R"({"tendered": 2000, "payments": [{"method": "card"}]})", 400, "too-little-cash");
    for (const char* body :
         {R"({"discount": {}})", R"({"discount": {"percent": "10", "amount": 1}})",
          R"({"discount": {"percent": "ten"}})", R"({"payments": [{"method": "stripe"}]})",
          R"({"payments": [{"method": "cash"}, {"method": "card"}]})", R"({"customer": {}})"})
        refuses(body, 400, "");
    refuses(R"({"payments": [)" + repeated(R"({"method": "cash", "amount": 0})", 21) + "]}", 400, "");
    const std::int64_t card = add_card();
    refuses(R"({"lines": [)" +
                repeated(filled(R"({"item": $, "quantity": 2, "cost": 9, "discount": {"amount": 1}})", card),
                         51) +
                "]}",
            400, "too-many-lines");
    shop.guest.post("/v1/sales", merged(in_cash, copies_of(1))).expect(401);
    CHECK(stock(1) == 10);
    drawer("[]");
}

TEST_CASE_METHOD(Clerk, "a sale happens once for its key, and so does a refusal", "[api][sales]") {
    offer(copies_of(1), "sale").expect(201, R"({"order": 1})");
    offer(copies_of(2, 2), "refused").expect(409);
    shop.staff.patch("/v1/books/2", R"({"delta": 5})").expect(200);
    shop.staff.patch("/v1/books/1", R"({"cost": 1})").expect(200);
    shop.restart_all();
    offer(copies_of(1), "sale").expect(201, R"({"order": 1, "total": 1070})");
    offer(copies_of(1, 2), "sale").expect(422);
    offer(copies_of(2, 2), "refused").expect(409);
    shop.staff.key("sale").post("/v1/orders", copies_of(1)).expect(422);
    CHECK(stock(1) == 9);
    drawer(R"([{"takings": 1070}])");
}

TEST_CASE("a sale is whole or missing, whenever a process dies", "[api][sales]") {
    Shop shop({.catalogs = 3,
               .orders = 3,
               .frontends = 2,
               .settings = settings,
               .books = "id,title,topic,price,stock\n1,Book,t,10.70,100\n"});
    shop.spread_hosts(base::milliseconds(2));
    const std::string sale =
        R"({"lines": [{"item": 1}], "payments": [{"method": "card", "amount": 70}, {"method": "cash"}]})";
    int sales = 0;
    for (const std::string role : {"frontend", "catalog", "order"}) {
        for (int ms = 0; ms < 10; ms += 2) {
            const std::string victim = role == "frontend" ? "frontend-0" : shop.leader(role);
            const Client clerk = shop.staff.new_key();
            clerk.begin("POST", "/v1/sales", sale);
            shop.run_for(base::milliseconds(ms));
            shop.kill(victim);
            clerk.at("frontend-1")
                .repeating()
                .post("/v1/sales", sale)
                .expect(201, filled(R"({"order": $, "status": "completed", "paid": 1070})", ++sales));
            shop.restart(victim);
        }
    }
    shop.guest.get("/v1/books/1").expect(200, filled(R"({"stock": $})", 100 - sales));
    shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=method")
        .expect(200,
                filled(R"({"rows": [{"method": "card", "takings": $}, {"method": "cash", "takings": $}]})",
                       70 * sales, 1000 * sales));
}

TEST_CASE_METHOD(Clerk, "the money of an owed return stays with its book until the refund", "[api][sales]") {
    sell(R"({"lines": [{"item": 1, "quantity": 3}, {"item": 2}],
             "payments": [{"method": "card", "amount": 200}, {"method": "cash"}]})");
    const auto book_and_map_have = [&](int book_refunds, int book_tax, int map_refunds, int map_tax) {
        book_and_map_report(filled(R"({"takings": 3210, "refunds": $, "tax": $})", book_refunds, book_tax),
                            filled(R"({"takings": 1190, "refunds": $, "tax": $})", map_refunds, map_tax));
    };
    post("returns", copies_of(1, 1, later)).expect(201);
    book_and_map_have(0, 210, 0, 190);
    post("returns", R"({"lines": [], "refund": 1070})").expect(201);
    book_and_map_have(1070, 140, 0, 190);
    post("returns", copies_of(2, 1, later)).expect(201);
    book_and_map_have(1070, 140, 0, 190);
    post("undo").expect(200);
    book_and_map_have(1070, 140, 0, 190);
    post("returns", copies_of(2, 1, later)).expect(201);
    post("returns", copies_of(1, 2, R"({"refund": 3330})")).expect(201);
    book_and_map_have(3210, 0, 1190, 0);
}

TEST_CASE_METHOD(Clerk, "an order remembers more owed returns than steps", "[api][sales]") {
    sell(R"({"lines": [{"item": 1, "quantity": 8}, {"item": 2}]})");
    post("returns", copies_of(2, 1, later)).expect(201);
    for (int copy = 0; copy < 7; ++copy)
        post("returns", copies_of(1, 1, later)).expect(201);
    book_and_map_report(R"({"copies": 1, "takings": 8560, "refunds": 0, "tax": 560})",
                        R"({"copies": 0, "takings": 1190, "refunds": 0, "tax": 190})");
    post("returns", R"({"lines": [], "refund": 4340})").expect(201);
    book_and_map_report(R"({"takings": 8560, "refunds": 3745, "tax": 315})",
                        R"({"takings": 1190, "refunds": 595, "tax": 95})");
    post("returns", R"({"lines": [], "refund": 4340})").expect(201);
    book_and_map_report(R"({"takings": 8560, "refunds": 7490, "tax": 70})",
                        R"({"takings": 1190, "refunds": 1190, "tax": 0})");
}

TEST_CASE_METHOD(Clerk, "a refund that is taken back is owed for its book again", "[api][sales]") {
    sell(R"({"lines": [{"item": 1, "quantity": 3}, {"item": 2}]})");
    post("returns", copies_of(2, 1, later)).expect(201);
    const std::string id =
        post("returns", R"({"lines": [], "refund": 1190})").expect(201).text("/refunds/0/id");
    post("returns", copies_of(1, 1, later)).expect(201);
    shop.staff.remove(path + "/refunds/" + id).expect(200, R"({"balance": -2260})");
    book_and_map_report(R"({"takings": 3210, "refunds": 0, "tax": 210})",
                        R"({"takings": 1190, "refunds": 0, "tax": 190})");
}

TEST_CASE_METHOD(Clerk, "an owed return outlasts the correction of a payment or a shipment", "[api][sales]") {
    place(book_and_map);
    post("payment", R"({"method": "cash"})").expect(200);
    post("returns", copies_of(2, 1, later)).expect(201);
    SECTION("the payment had another method") {
        shop.staff.remove(path + "/payment").expect(200);
        reports(R"({"takings": 0, "tax": 0})");
        post("payment", R"({"amount": 2260, "method": "card"})").expect(200);
    }
    SECTION("the payment came in two parts") {
        shop.staff.remove(path + "/payment").expect(200);
        post("payment", R"({"amount": 1500, "method": "card", "for_returns": true})")
            .expect(200, R"({"balance": -430})");
        post("payment", R"({"amount": 760, "method": "cash"})").expect(200);
    }
    SECTION("the payment came in three parts") {
        shop.staff.remove(path + "/payment").expect(200);
        post("payment", R"({"amount": 1070})").expect(200, R"({"balance": 0})");
        post("payment", R"({"amount": 400})").expect(409, unclear_payment);
        shows(R"({"balance": 0, "paid": 1070})");
        post("payment", R"({"amount": 400, "for_returns": true})").expect(200);
        reports(R"({"takings": 1470, "tax": 134})");
        post("payment", R"({"amount": 790})").expect(200);
    }
    SECTION("the payment was entered again as an overpayment, by mistake") {
        shop.staff.remove(path + "/payment").expect(200);
        post("payment", R"({"amount": 2260, "for_returns": false})")
            .expect(200, R"({"flags": ["overpaid"]})");
        reports(R"({"takings": 2260, "tax": 70})");
        shop.staff.remove(path + "/payment").expect(200);
        post("payment", R"({"amount": 2260})").expect(200);
    }
    SECTION("neither the refund nor the parcel has left") {
        const std::string id = post("returns", R"({"lines": [], "refund": 1190})").text("/refunds/0/id");
        post("shipment").expect(200);
        shop.staff.remove(path + "/refunds/" + id).expect(200);
        post("undo").expect(200, R"({"status": "open"})");
    }
    shows(R"({"balance": -1190, "flags": ["refund_due"]})");
    reports(R"({"takings": 2260, "refunds": 0, "tax": 260})");
}

TEST_CASE_METHOD(Clerk, "an owed return that was never paid for claims no later debt", "[api][sales]") {
    place(book_and_map);
    post("payment").expect(200);
    post("returns", copies_of(2, 1, later)).expect(201);
    shop.staff.remove(path + "/payment").expect(200);
    post("payment", R"({"amount": 1070})").expect(200, R"({"balance": 0})");
    SECTION("another return") {
        post("shipment").expect(200);
        post("returns", copies_of(1, 1, later)).expect(201);
        reports(R"({"takings": 1070, "tax": 70})");
    }
    SECTION("a second payment") {
        post("payment", R"({"amount": 1070})").expect(409, unclear_payment);
        post("payment", R"({"amount": 1070, "for_returns": false})")
            .expect(200, R"({"flags": ["overpaid"]})");
        reports(R"({"takings": 2140, "tax": 70})");
    }
    SECTION("both payments at once") {
        shop.staff.remove(path + "/payment").expect(200);
        post("payment", R"({"amount": 2140})").expect(409, unclear_payment);
        post("payment", R"({"amount": 2140, "for_returns": false})")
            .expect(200, R"({"flags": ["overpaid"]})");
        reports(R"({"takings": 2140, "tax": 70})");
    }
    SECTION("a discount") {
        post("adjustments", R"({"item": 1, "amount": -535})");
        reports(R"({"takings": 1070, "tax": 35})");
    }
    SECTION("a cancellation") {
        post("cancellation", later).expect(200);
        reports(R"({"takings": 1070, "tax": 0})");
    }
}

TEST_CASE_METHOD(Clerk, "an owed return without its money claims no debt that an undoing leaves",
                 "[api][sales]") {
    const auto undo_payment = [&] { shop.staff.remove(path + "/payment").expect(200); };
    const auto overpay = [&](int amount) {
        post("payment", filled(R"({"amount": $, "for_returns": false})", amount)).expect(200);
    };
    place(book_and_map);
    post("payment").expect(200);
    post("returns", copies_of(2, 1, later)).expect(201);
    SECTION("the order was cancelled, or its other book has come back") {
        const bool cancels = GENERATE(true, false);
        undo_payment();
        post("payment").expect(200);
        overpay(500);
        post(cancels ? "cancellation" : "shipment", cancels ? later : "{}").expect(200);
        if (!cancels) post("returns", copies_of(1, 1, later)).expect(201);
        undo_payment();
        reports(filled(R"({"takings": 1070, "tax": $})", cancels ? 0 : 70));
    }
    SECTION("it was refunded or kept by mistake") {
        undo_payment();
        overpay(1570);
        if (GENERATE(true, false))
            post("returns", R"({"lines": [], "refund": 500})").expect(201);
        else
            post("adjustments", R"({"write_off": true})").expect(201);
        post("undo").expect(200, R"({"flags": ["overpaid"]})");
        reports(R"({"takings": 1570, "refunds": 0, "tax": 70})");
    }
    SECTION("the refund of the cancelled order was a mistake") {
        undo_payment();
        post("payment", R"({"amount": 500})").expect(200);
        post("cancellation", later).expect(200);
        post("returns", R"({"lines": [], "refund": 500})").expect(201);
        post("undo").expect(200);
        reports(R"({"takings": 500, "refunds": 0, "tax": 0})");
    }
    SECTION("the return was undone") {
        undo_payment();
        overpay(2260);
        post("undo").expect(200);
        undo_payment();
        post("payment", R"({"amount": 3450})").expect(200, R"({"flags": ["overpaid"]})");
        reports(R"({"takings": 3450, "tax": 260})");
    }
    SECTION("an earlier step is undone") {
        post("adjustments", R"({"item": 1, "amount": -107})").expect(201);
        undo_payment();
        overpay(2260);
        post("undo").expect(200, R"({"flags": ["overpaid"]})");
        undo_payment();
        post("payment", R"({"amount": 2260})").expect(200, R"({"flags": ["refund_due"]})");
        reports(R"({"takings": 2260, "tax": 260})");
    }
}

TEST_CASE_METHOD(Clerk, "the money of an owed return can come again after other steps", "[api][sales]") {
    const auto pay = [&](int amount, bool for_returns) {
        post("payment", filled(R"({"amount": $, "for_returns": $})", amount, for_returns)).expect(200);
    };
    const std::string discount = R"({"item": 1, "amount": -200})";
    place(book_and_map);
    post("payment").expect(200);
    post("shipment").expect(200);
    post("returns", copies_of(2, 1, later)).expect(201);
    shop.staff.remove(path + "/payment").expect(200);
    SECTION("a discount") {
        post("adjustments", discount).expect(201);
        post("payment", R"({"amount": 2260})").expect(409, unclear_payment);
        pay(2260, true);
        reports(R"({"takings": 2260, "tax": 247})");
    }
    SECTION("a discount between its parts") {
        pay(2000, true);
        post("adjustments", discount).expect(201);
        pay(260, true);
        reports(R"({"takings": 2260, "tax": 247})");
    }
    SECTION("a write-off") {
        post("adjustments", R"({"write_off": true})").expect(201);
        post("payment", R"({"amount": 2260})").expect(200);
        reports(R"({"takings": 2260, "tax": 260})");
    }
    SECTION("a refund between its parts") {
        pay(1500, true);
        post("returns", R"({"lines": [], "refund": 430})").expect(201);
        post("payment", R"({"amount": 760})").expect(200);
        reports(R"({"takings": 2260, "refunds": 430, "tax": 191})");
    }
    SECTION("a lower tax class") {
        post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
        post("payment", R"({"amount": 2260})").expect(200);
        reports(R"({"takings": 2260, "tax": 148})");
    }
    SECTION("an overpayment") {
        pay(1570, false);
        pay(400, true);
        reports(R"({"takings": 1970, "tax": 134})");
        shop.staff.remove(path + "/payment").expect(200, R"({"flags": ["overpaid"]})");
        reports(R"({"takings": 1570, "tax": 70})");
    }
}

TEST_CASE_METHOD(Clerk, "an order with an owed return opens again after its lapse", "[api][sales]") {
    place(R"({"lines": [{"item": 1, "quantity": 2}]})");
    post("payment").expect(200);
    post("returns", copies_of(1, 1, later)).expect(201);
    shop.staff.remove(path + "/payment").expect(200);
    post("cancellation", R"({"reason": "unpaid"})").expect(200);
    const int amount = GENERATE(1070, 2140);
    post("payment", filled(R"({"amount": $})", amount)).expect(409, unclear_payment);
    shows(R"({"status": "cancelled"})");
    post("payment", filled(R"({"amount": $, "for_returns": true})", amount))
        .expect(200, filled(R"({"status": "open", "balance": $})", 1070 - amount));
    post("shipment").expect(200);
    reports(filled(R"({"takings": $, "tax": $})", amount, amount / 1070 * 70));
}

TEST_CASE_METHOD(Clerk, "a mistake leaves no trace while a higher tax hides an owed return", "[api][sales]") {
    set(R"({"prices": "without-tax"})");
    sell(R"({"lines": [{"item": 1, "cost": 1000}, {"item": 2, "cost": 1000}]})");
    post("returns", copies_of(2, 1, later)).expect(201);
    post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200, R"({"balance": -1070})");
    SECTION("an overpayment") {
        post("payment", R"({"amount": 100, "for_returns": false})").expect(200);
        shop.staff.remove(path + "/payment").expect(200);
    }
    SECTION("a discount") {
        post("adjustments", R"({"item": 1, "amount": -100})").expect(201);
        post("undo").expect(200);
    }
    post("tax-class", R"({"item": 1, "tax_class": "books"})").expect(200, R"({"balance": -1190})");
    reports(R"({"takings": 2260, "tax": 260})");
}

TEST_CASE("after any corrections, an order takes changes, and a method without money has no tax",
          "[api][sales][heavy]") {
    const std::uint64_t seed = GENERATE(range(1U, 13U));
    base::Random random(seed);
    const auto one_of = [&](std::vector<std::string> texts) { return texts[random.below(texts.size())]; };
    Clerk clerk;
    if (seed % 2 == 0) clerk.set(R"({"prices": "without-tax"})");
    clerk.place(R"({"lines": [{"item": 1, "quantity": 2}, {"item": 2}]})");
    clerk.post("payment").expect(200);
    std::string story;
    for (int steps = 0; steps < 40; ++steps) {
        const std::string method = R"("method": ")" + one_of({"bank", "cash", "card"}) + R"("})";
        const std::string amount = one_of({"200", "1070", "1190", "2260"}), item = one_of({"1", "2"});
        const std::string copy = R"({"lines": [{"item": )" + item + R"(}], "refund": )";
        const std::vector<std::pair<std::string, std::string>> changes{
            {"payment",
             R"({"amount": )" + amount + R"(, "for_returns": )" + one_of({"true, ", "false, "}) + method},
            {"payment", ""},
            {"returns", copy + one_of({R"("later"})", R"("later"})", "1070, " + method})},
            {"returns", R"({"lines": [], "refund": )" + amount + ", " + method},
            {"adjustments", one_of({R"({"item": 1, "amount": -107})", R"({"write_off": true})"})},
            {"tax-class",
             R"({"item": )" + item + R"(, "tax_class": ")" + one_of({"books", "goods"}) + R"("})"},
            {one_of({"undo", "undo", "shipment"}), "{}"},
            {"cancellation", R"({"reason": "unpaid", "refund": "later"})"}};
        const auto& [step, body] = changes[random.below(changes.size())];
        story.append(step).append(" ").append(body) += "\n";
        INFO(story);
        const Answer answer =
            body.empty() ? clerk.shop.staff.remove(clerk.path + "/" + step) : clerk.post(step, body);
        REQUIRE((answer.status() < 300 || answer.status() == 409));
        const Json report = parse(
            clerk.shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=method").response.body);
        for (const Json& row : report.at("rows").as_array())
            if (row.at("takings") == row.at("refunds")) REQUIRE(row.at("tax") == 0);
    }
}

TEST_CASE_METHOD(Clerk, "the day of a payment that is taken back keeps none of its sales", "[api][sales]") {
    place(book_and_map);
    shop.skip(std::chrono::days(2));
    post("payment", R"({"amount": 1000, "method": "cash", "date": "2026-01-31"})").expect(200);
    post("payment", R"({"method": "card", "date": "2026-02-01"})").expect(200);
    if (GENERATE(false, true)) post("shipment").expect(200);
    const auto first_days_have = [&](const std::string& figures) {
        for (const std::string by : {"tax", "book", "method", "tax&basis=supply", "book&basis=supply"})
            shop.staff.get("/v1/reports/sales?from=2026-01-31&to=2026-02-01&by=" + by)
                .expect(200, R"({"total": )" + figures + "}");
    };
    const auto today_has = [&](const std::string& figures) {
        shop.staff.get("/v1/reports/sales?from=2026-02-02&to=2026-02-02&by=tax")
            .expect(200, R"({"total": )" + figures + "}");
    };
    SECTION("after an owed return") {
        post("returns", copies_of(2, 1, later)).expect(201);
        shop.staff.remove(path + "/payment").expect(200);
        first_days_have(R"({"copies": 0, "takings": 1000, "tax": 115})");
        post("payment", R"({"amount": 1260, "method": "card"})").expect(200);
        today_has(R"({"copies": 1, "takings": 1260, "tax": 145})");
    }
    SECTION("after a corrected tax class") {
        post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
        shop.staff.remove(path + "/payment").expect(200);
        shop.staff.remove(path + "/payment").expect(200);
        first_days_have(R"({"copies": 0, "takings": 0, "tax": 0})");
        today_has(R"({"copies": 0, "takings": 0, "tax": 0})");
    }
}

TEST_CASE_METHOD(Clerk, "a failed refund that was paid again explains no later debt", "[api][sales]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    post("returns", copies_of(2, 1, later)).expect(201);
    post("returns", R"({"lines": [], "refund": 1190})").expect(201);
    shop.settle();
    stripe.fail_refund(session, stripe.sessions().back().refunds.at(0).id, shop.now());
    shows(R"({"balance": -1190, "flags": ["refund_failed"]})");
    reports(R"({"takings": 2260, "refunds": 0, "tax": 260})");
    post("returns", R"({"lines": [], "refund": 1190, "method": "cash"})").expect(201);
    SECTION("another return") {
        post("returns", copies_of(1, 1, later)).expect(201, R"({"flags": ["refund_due"]})");
    }
    SECTION("an overpayment") {
        post("payment", R"({"amount": 500})").expect(200, R"({"flags": ["overpaid"]})");
    }
    reports(R"({"refunds": 1190, "tax": 70})");
}

TEST_CASE_METHOD(Clerk, "with tax on top, an owed return follows a corrected tax class", "[api][sales]") {
    set(R"({"prices": "without-tax"})");
    sell(R"({"lines": [{"item": 1, "cost": 1000}, {"item": 2, "cost": 1000}]})");
    post("returns", copies_of(2, 1, later)).expect(201);
    post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200, R"({"balance": -1070})");
    reports(R"({"takings": 2260, "tax": 361})");
    post("tax-class", R"({"item": 1, "tax_class": "books"})").expect(200, R"({"balance": -1190})");
    reports(R"({"takings": 2260, "tax": 260})");
    post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200, R"({"balance": -1190})");
    reports(R"({"takings": 2260, "tax": 140})");
}

TEST_CASE_METHOD(Clerk, "an owed return and an overpayment stay apart", "[api][sales]") {
    sell(book_and_map);
    post("payment", R"({"amount": 500})").expect(200);
    post("returns", R"({"lines": [], "refund": 500})").expect(201);
    post("returns", copies_of(2, 1, later)).expect(201);
    shows(R"({"flags": ["refund_due"]})");
    reports(R"({"takings": 2760, "refunds": 500, "tax": 260})");
    post("returns", R"({"lines": [], "refund": 1190})").expect(201);
    post("payment", R"({"amount": 300})").expect(200);
    shows(R"({"flags": ["overpaid"]})");
    reports(R"({"takings": 3060, "refunds": 1690, "tax": 70})");
}

TEST_CASE_METHOD(Clerk, "a tender that is refunded after an owed return keeps no tax", "[api][sales]") {
    sell(R"({"lines": [{"item": 1, "quantity": 3}],
             "payments": [{"method": "card", "amount": 214}, {"method": "cash"}]})");
    post("returns", copies_of(1, 1, later)).expect(201);
    drawer(R"([{"method": "card", "refunds": 0, "tax": 14}, {"method": "cash", "refunds": 0, "tax": 196}])");
    post("returns", copies_of(1, 2, R"({"refund": 3210})")).expect(201);
    drawer(
        R"([{"method": "card", "refunds": 214, "tax": 0}, {"method": "cash", "refunds": 2996, "tax": 0}])");
}

TEST_CASE_METHOD(Clerk, "tenders share the tax by the money that they still have", "[api][sales]") {
    sell(card_and_cash);
    const std::string as_sold = R"([{"method": "card", "copies": 0, "refunds": 0, "tax": 123},
                                    {"method": "cash", "copies": 2, "refunds": 0, "tax": 137}])";
    drawer(as_sold);
    SECTION("the map comes back, and then the book") {
        post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201);
        drawer(R"([{"method": "card", "copies": 1, "refunds": 0, "tax": 70},
                   {"method": "cash", "copies": 0, "refunds": 1190, "tax": 0}])");
        post("returns", copies_of(1, 1, R"({"refund": 1070})")).expect(201);
    }
    SECTION("the book comes back, and then the map") {
        post("returns", copies_of(1, 1, R"({"refund": 1070})")).expect(201);
        drawer(R"([{"method": "card", "tax": 171}, {"method": "cash", "refunds": 1070, "tax": 19}])");
        post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201);
    }
    SECTION("a tax class is corrected first") {
        post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
        drawer(R"([{"method": "card", "tax": 70}, {"method": "cash", "tax": 78}])");
        post("returns", R"({"refund": 2260})").expect(201);
    }
    SECTION("a refund by transfer is undone first") {
        post("returns", copies_of(2, 1, R"({"refund": 1190, "method": "bank"})")).expect(201);
        drawer(R"([{"method": "bank", "copies": -1, "refunds": 1190, "tax": -190},
                   {"method": "card", "tax": 123}, {"method": "cash", "copies": 2, "tax": 137}])");
        post("undo").expect(200);
        drawer(as_sold);
        post("returns", R"({"refund": 2260})").expect(201);
    }
    drawer(R"([{"method": "card", "copies": 0, "takings": 1070, "refunds": 1070, "tax": 0},
               {"method": "cash", "copies": 0, "takings": 1190, "refunds": 1190, "tax": 0}])");
    reports(R"({"copies": 0, "tax": 0})");
}

TEST_CASE_METHOD(Clerk, "an overpayment by another method gets no tax", "[api][sales]") {
    sell(card_and_cash);
    post("payment", R"({"amount": 2260})").expect(200);
    post("payment", R"({"amount": 500, "method": "card"})").expect(200);
    drawer(R"([{"method": "bank", "copies": 0, "takings": 2260, "tax": 0},
               {"method": "card", "copies": 0, "tax": 123}, {"method": "cash", "copies": 2, "tax": 137}])");
}

TEST_CASE_METHOD(Clerk, "a method that refunds the money of others has that refund's tax", "[api][sales]") {
    place(book_and_map);
    post("payment", R"({"amount": 1070, "method": "card"})").expect(200);
    post("payment", R"({"method": "cash"})").expect(200);
    const auto has_taxes = [&](int bank, int card, int cash) {
        drawer(filled(
            R"([{"method": "bank", "tax": $}, {"method": "card", "tax": $}, {"method": "cash", "tax": $}])",
            bank, card, cash));
    };
    SECTION("for a cancelled order") {
        post("cancellation", later).expect(200);
        post("returns", R"({"lines": [], "refund": 2260, "method": "bank"})").expect(201);
        has_taxes(0, 0, 0);
    }
    SECTION("for the second of two returns") {
        post("shipment").expect(200);
        post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201);
        post("returns", copies_of(1, 1, R"({"refund": 1070, "method": "bank"})")).expect(201);
        has_taxes(-70, 70, 0);
    }
    SECTION("for an owed return") {
        post("returns", copies_of(2, 1, later)).expect(201);
        post("returns", R"({"lines": [], "refund": 1190, "method": "bank"})").expect(201);
        has_taxes(-190, 123, 137);
    }
    SECTION("of a part payment") {
        shop.staff.remove(path + "/payment").expect(200);
        post("returns", R"({"lines": [], "refund": 1070, "method": "bank"})").expect(201);
        drawer(R"([{"method": "bank", "tax": -123}, {"method": "card", "tax": 123}])");
    }
    SECTION("as goodwill") {
        post("returns", R"({"lines": [], "refund": 1130, "method": "bank"})").expect(201);
        has_taxes(-130, 123, 137);
    }
}

TEST_CASE_METHOD(Clerk, "tax on top is added to the lowered price", "[api][sales]") {
    set(R"({"prices": "without-tax", "taxes": [{"class": "books", "rate": "6.25"}]})");
    sell(R"({"lines": [{"item": 1, "cost": 1800}], "discount": {"percent": "10"}})",
         R"({"total": 1721, "lines": [{"cost": 1620}]})");
}

TEST_CASE_METHOD(Clerk, "each line of one item comes back at its own price", "[api][sales]") {
    sell(R"({"lines": [{"item": 1, "cost": 500}, {"item": 1, "quantity": 2}]})",
         R"({"total": 2640, "lines": [{"list_cost": 1070}, {"list_cost": null}]})");
    post("invoices").expect(201);
    CHECK(suggested("?line=1") == 500);
    CHECK(suggested("?line=2") == 1070);
    CHECK(suggested("?lines=1:2") == 1570);
    shop.staff.get(path + "/suggested-refund?line=3").expect(400);
    post("returns", R"({"lines": [{"line": 3}]})").expect(400);
    post("returns", R"({"lines": [{"line": 1, "quantity": 2}]})").expect(409);

    post("returns", R"({"lines": [{"item": 1, "quantity": 2}], "refund": 1570})")
        .expect(201, R"({"balance": 0, "lines": [{"returned": 1}, {"returned": 1}],
                         "invoices": [{}, {"lines": [{"line": 1, "amount": -500}, {"line": 2, "amount": -1070}]}]})");
    CHECK(stock(1) == 9);
    post("undo").expect(200, R"({"balance": 0, "refunded": 0, "lines": [{"returned": 0}, {"returned": 0}]})");
    CHECK(stock(1) == 7);

    post("adjustments", R"({"line": 1, "amount": -501})").expect(409);
    post("adjustments", R"({"item": 1, "amount": -600})").expect(201, R"({"balance": -600})");
    post("returns", R"({"lines": [], "refund": 600})").expect(201, R"({"balance": 0})");
    CHECK(suggested("?line=1") == 0);
    CHECK(suggested("?line=2:2") == 2040);
}

TEST_CASE_METHOD(Clerk, "a void takes back the money, the copies and the invoice", "[api][sales]") {
    set(R"({"invoices": "always", "seller": ["A Shop", "Marktstraße 1"], "tax_number": "DE1"})");
    const std::int64_t card = add_card();
    const Answer made =
        sell(filled(R"({"lines": [{"item": 1, "cost": 500}, {"item": 1}, {"item": $, "cost": 350}],
                    "payments": [{"method": "card", "amount": 1000}, {"method": "cash"}]})",
                    card),
             R"({"invoices": [{"total": 1920, "due": null}]})");
    CHECK_FALSE(made.text("/invoices/0/paid_at").empty());
    post("undo").expect(
        200,
        R"({"status": "cancelled", "balance": 0, "paid": 0, "payments": null, "flags": null, "invoices": [{}, {"total": -1920}]})");
    post("undo").expect(409);
    CHECK(stock(1) == 10);
    CHECK(stock(static_cast<int>(card)) == 0);
    reports(R"({"copies": 0, "takings": 0, "refunds": 0, "tax": 0})");
    for (const char* name : {"assets:cash", "assets:card", "assets:receivable"})
        CHECK(account(name) == 0);

    sell(copies_of(1));
    shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 1, "counted": 10}]})").expect(200);
    CHECK_THAT(post("undo").expect(409).text("/type"), Contains("counted-since"));
    CHECK(stock(1) == 10);
}

TEST_CASE_METHOD(Clerk, "a receipt has no change for cash that was taken back", "[api][sales]") {
    sell(R"({"lines": [{"item": 1}], "tendered": 2000})");
    const auto receipt = [&] { return shop.staff.get(path + "/papers/receipt").expect(200).response.body; };
    CHECK_THAT(receipt(), Contains("Cash given"));
    shop.staff.remove(path + "/payment").expect(200);
    CHECK_THAT(receipt(), !Contains("Cash given"));
}

TEST_CASE_METHOD(Clerk, "customers cannot find or buy goods", "[api][sales]") {
    shop.guest.get("/v1/books?topic=t").expect(200, R"({"books": [{}, {}, {}]})");
    shop.staff.patch("/v1/books/2", R"({"counter_only": true})").expect(200);
    shop.guest.get("/v1/books?topic=t").expect(200, R"({"books": [{"id": 1}, {"id": 3}]})");
    shop.guest.get("/v1/books?q=map").expect(200, R"({"books": []})");
    shop.staff.get("/v1/books?q=map&listed=false").expect(200, R"({"books": [{"id": 2, "listed": null}]})");
    check_out(shop, cart(copies_of(2))).expect(404);
    sell(copies_of(2));
    shop.staff.patch("/v1/books/3", R"({"listed": false})").expect(200);
    offer(copies_of(3)).expect(404);
}

TEST_CASE_METHOD(Clerk, "an untracked item never has copies", "[api][sales]") {
    const std::string untracked = R"({"untracked": true})";
    shop.staff.patch("/v1/books/2", untracked).expect(409);
    place(copies_of(2));
    shop.staff.patch("/v1/books/2", untracked).expect(409);
    post("shipment").expect(200);
    shop.staff.patch("/v1/books/2", untracked).expect(200, R"({"counter_only": true})");
    post("returns").expect(201);
    shop.staff.patch("/v1/books/2", R"({"delta": 1})").expect(409);
    shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 2, "delta": 1}]})").expect(409);
    sell(copies_of(2, 3));
    post("returns", copies_of(2)).expect(201);
    post("undo").expect(200);
    CHECK(stock(2) == 0);
    shop.staff.get("/v1/books?untracked=true").expect(200, R"({"books": [{"id": 2}]})");
    shop.guest.get("/v1/books?untracked=true").expect(401);
}

TEST_CASE_METHOD(Clerk, "a count is refused for books that have changed since", "[api][sales]") {
    place(copies_of(3));
    const auto count = [&](int item, int copies) {
        return filled(R"({"item": $, "counted": $, "version": $})", item, copies,
                      shop.guest.get(filled("/v1/books/$", item)).number("/version"));
    };
    const std::string first = count(1, 3), second = count(2, 4), third = count(3, 10);
    (GENERATE(true, false) ? post("shipment") : post("cancellation", R"({"restock": false})")).expect(200);
    sell(copies_of(1));
    shop.staff.post("/v1/stock-changes", R"({"changes": [)" + first + "," + second + "," + third + "]}")
        .expect(409, R"({"items": [1, 3]})");
    CHECK(stock(2) == 1);
    shop.staff.post("/v1/stock-changes", R"({"changes": [)" + count(1, 2) + "," + second + "]}").expect(200);
    CHECK(stock(2) == 4);
    shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 1, "delta": 1, "version": 1}]})")
        .expect(400);
}

TEST_CASE_METHOD(Clerk, "a refund that is sent later is owed", "[api][sales]") {
    GENERATE(false, true) ? void(by_card(book_and_map))
                          : void((place(book_and_map), post("payment").expect(200)));
    post("shipment").expect(200);
    post("returns", R"({"lines": [], "refund": "later"})").expect(400);
    post("returns", R"({"refund": "soon"})").expect(400);
    post("returns", copies_of(2, 1, later))
        .expect(201, R"({"balance": -1190, "refunded": 0, "flags": ["refund_due"]})");
    shop.staff.get("/v1/orders?needs=refund").expect(200, R"({"orders": [{"order": 1}]})");
    CHECK(suggested("?lines=") == 1190);
    post("returns", R"({"lines": [], "refund": 1190, "method": "cash"})")
        .expect(201, R"({"balance": 0, "reduced_total": 1070, "flags": null})");
    reports(R"({"copies": 1, "takings": 2260, "refunds": 1190, "tax": 70})");
}

TEST_CASE_METHOD(Clerk, "money that was kept is not suggested for other copies", "[api][sales]") {
    sell(book_and_map);
    post("returns", copies_of(1, 1, R"({"refund": 770})")).expect(201, R"({"balance": 0})");
    CHECK(suggested("?lines=2") == 1190);
    CHECK(suggested("") == 1190);
    CHECK(suggested("?lines=") == 300);
}

TEST_CASE_METHOD(Clerk, "Stripe is not asked for money that was kept", "[api][sales]") {
    const bool has_book = GENERATE(true, false);
    const std::int64_t novel = await_novel();
    by_card(filled(R"({"lines": [{"item": 2}, {"item": $, "wait": true})", novel) +
            (has_book ? R"(, {"item": 1}]})" : "]}"));
    post("returns", copies_of(2)).expect(201);
    shop.staff.patch(filled("/v1/books/$", novel), R"({"arrives": "never"})").expect(200);
    shows(has_book ? R"({"refunded": 2140, "balance": 0})"
                   : R"({"refunded": 2140, "status": "cancelled", "flags": ["refund_due"]})");
    if (!has_book)
        post("adjustments", R"({"write_off": true})").expect(201, R"({"balance": 0, "flags": null})");
}

TEST_CASE_METHOD(Clerk, "the shop can keep a surplus", "[api][sales]") {
    place(R"({"delivery": "post"})");
    post("payment", R"({"amount": 1500})").expect(200, R"({"flags": ["overpaid"]})");
    post("adjustments", R"({"write_off": true})")
        .expect(
            201,
            R"({"balance": 0, "paid": 1500, "flags": null, "reduced_total": null, "adjustments": [{"surplus": 40}]})");
    post("adjustments", R"({"write_off": true})").expect(409);
    shop.staff.remove(path + "/payment").expect(409);
    CHECK(account("income:surplus") == -40);
    CHECK(account("assets:bank") == 1500);
    CHECK(account("assets:receivable") == 0);
    drawer(R"([{"method": "bank", "takings": 1500, "refunds": 0}])");
    post("undo").expect(200, R"({"balance": -40})");
    CHECK(account("income:surplus") == 0);
    post("adjustments", R"({"write_off": true})").expect(201);
    post("cancellation").expect(200, R"({"refunded": 1460, "balance": 0})");
}

TEST_CASE_METHOD(Clerk, "the staff can settle a withdrawal from a part of an order", "[api][sales]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    post("withdrawal/settlement").expect(409);
    const std::string at = shop.guest.key(key).post(path + "/withdrawal").expect(201).text("/withdrawn_at");
    post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201, R"({"flags": ["withdrawn"]})");
    for (int times = 0; times < 2; ++times)
        post("withdrawal/settlement").expect(200, filled(R"({"flags": null, "withdrawn_at": $})", at));
    shop.staff.get("/v1/orders?flagged=true").expect(200, R"({"orders": []})");
}

TEST_CASE_METHOD(Clerk, "a corrected tax class changes the tax, the papers and the ledger", "[api][sales]") {
    sell(R"({"lines": [{"item": 1, "cost": 1190}, {"item": 3, "cost": 107}]})",
         R"({"tax": [{"rate": "7", "amount": 85}]})");
    post("invoices").expect(201);
    shop.staff.patch("/v1/books/3", R"({"tax_class": "goods"})").expect(200); // its line keeps its rate
    post("tax-class", R"({"item": 1, "tax_class": "calendars"})").expect(400);
    post("tax-class", R"({"item": 2, "tax_class": "goods"})").expect(400);
    post("tax-class", R"({"line": 1, "tax_class": "goods"})")
        .expect(
            200,
            R"({"total": 1297, "balance": 0, "country": "", "tax": [{"rate": "7", "amount": 7}, {"rate": "19", "amount": 190}],
                         "invoices": [{}, {"total": -1297}, {"total": 1297, "tax": [{"amount": 7}, {"amount": 190}]}]})");
    CHECK(account("liabilities:tax:home:19") == -190);
    CHECK(account("liabilities:tax:home:7") == -7);
    reports(R"({"takings": 1297, "tax": 197})");
}

TEST_CASE_METHOD(Clerk, "a corrected address keeps a corrected tax class", "[api][sales]") {
    place(R"({"delivery": "post"})");
    post("tax-class", R"({"item": 1, "tax_class": "goods"})")
        .expect(200, R"({"lines": [{"tax_rate": "19"}]})");
    shop.staff.patch(path + "/customer", R"({"address": {"country": "AT"}})").expect(200);
    shows(R"({"country": "AT", "lines": [{"tax_rate": "19"}]})");
}

TEST_CASE_METHOD(Clerk, "a book's barcode is no tracking number", "[api][sales]") {
    place(R"({"delivery": "post"})");
    for (const char* code : {"9781000000016", "978100000001651299"})
        post("shipment", filled(R"({"tracking": $})", code)).expect(400);
    post("shipment", R"({"tracking": "0306406152"})").expect(200);
    shop.staff.patch(path + "/shipment", R"({"tracking": "9781000000016"})").expect(400);
}

TEST_CASE_METHOD(Clerk, "an order is found by its book and by a telephone number", "[api][sales]") {
    place(R"({"customer": {"name": "A Reader", "email": "reader@mail.example", "phone": "0221 555-0123"}})");
    sell(copies_of(2));
    const auto found = [&](const std::string& sought) {
        return each(shop.staff.all("/v1/orders?q=" + sought, "orders"), "order");
    };
    CHECK(found("map") == "[2]");
    for (const char* sought : {"9781000000016", "5550123", "%2B49%20221%205550123", "reader"})
        CHECK(found(sought) == "[1]");
    CHECK(found("5550124") == "[]");
}

TEST_CASE("the catalog alone answers a sale, with the order that the order group then has", "[api][sales]") {
    Clerk clerk(GENERATE("", "seller = The Shop\ntax-number = DE1\ninvoices = always\n"));
    const std::string body = merged(book_and_map, R"({"discount": {"percent": "10"}, "tendered": 5000})");
    clerk.shop.kill("order-0");
    const Answer first = clerk.offer(body, "once").expect(201);
    clerk.shop.restart("order-0");
    const Answer repeated = clerk.offer(body, "once").expect(201);
    CHECK(first.json() == repeated.json());
    CHECK(first.header("ETag") == repeated.header("ETag"));
}

TEST_CASE_METHOD(Clerk, "a new leader sells only after it has compared its journal", "[api][sales]") {
    shop.kill("order-0");
    shop.kill("catalog-0");
    shop.start("catalog-0");
    shop.run_until([&] { return shop.staff.patch("/v1/books/1", R"({"stock": 7})").response.status == 200; });
    offer(copies_of(1), "early").expect(503);
    CHECK(stock(1) == 7);
    shop.restart("order-0");
    offer(copies_of(1), "early").expect(201);
    CHECK(stock(1) == 6);
}

} // namespace bookstore::api::sales_test
