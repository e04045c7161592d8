/// \file
/// Tills and gift cards: the examples of the manual, and the limits.
#include "roles/order/tills/tills.hpp"
#include "unit/api/counter.hpp"

namespace bookstore::api::till_test {

const std::string code = "ABCD-EFGH-JKLM-2345";

struct Till : counter::Counter {
    explicit Till(const std::string& more = "") : Counter(more) {
        shop.staff.patch("/v1/settings", R"({"staff_payments": ["bank", "cash"]})").expect(200);
    }
    Answer send(const std::string& to, std::string_view body) const {
        return shop.staff.new_key().post(to, body);
    }
    Answer sell(std::int64_t cost, const std::string& changes = "{}") const {
        return send(
            "/v1/sales",
            merged(filled(R"({"lines": [{"item": 1, "cost": $}], "payments": [{"method": "cash"}]})", cost),
                   changes));
    }
    Answer issue(std::int64_t amount, const std::string& given = code) const {
        return send("/v1/gift-cards", filled(R"({"code": $, "amount": $})", given, amount));
    }
    Answer look_up(const std::string& given = code) const {
        return shop.guest.in_public().post("/v1/gift-card-lookups", filled(R"({"code": $})", given));
    }
    std::int64_t balance() {
        shop.settle();
        return look_up().expect(200).number("/balance");
    }
    std::int64_t posted(std::string_view account) const {
        std::int64_t sum = 0;
        const Json ledger = shop.staff.get("/v1/ledger").json();
        for (const Json& transaction : ledger.at("transactions").as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                if (posting.at("account").as_string() == account) sum += posting.at("amount").as_int64();
        return sum;
    }
    Answer order_online(std::int64_t cost) {
        shop.staff.patch("/v1/books/1", filled(R"({"cost": $})", cost)).expect(200);
        return check_out(shop,
                         cart(filled(R"({"lines": [{"item": 1}], "delivery": "pickup", "payment": "stripe",
                                               "gift_card": $})",
                                     code)));
    }
};

TEST_CASE_METHOD(Till, "a closing has the difference of the day, and never changes", "[api][till]") {
    const std::string closings = "/v1/tills/main/closings";
    send(closings, R"({"counted": 15000})").expect(201, R"({"closing": 1, "left": 15000})");
    CHECK(posted("assets:cash") == 15000);
    sell(5600, R"({"tendered": 10000})").expect(201, R"({"change": 4400})");
    sell(33505).expect(201);
    const std::string back = filled("/v1/orders/$/returns", sell(2125).number("/order"));
    send(back, R"({"refund": 2125})").expect(201);
    send("/v1/tills/main/movements", R"({"amount": -1200, "reason": "=Stamps"})").expect(201);
    const Answer closed =
        send(closings, R"({"counted": 52705, "left": 15000})")
            .expect(201, R"({"closing": 2, "opening": 15000, "expected": 52905, "difference": -200,
                                  "methods": [{"method": "cash", "takings": 41230, "refunds": 2125}]})");
    CHECK(posted("expenses:cash-difference") == 200);
    CHECK(posted("expenses:till") == 1200);
    CHECK(posted("assets:transit") == 37705);
    sell(100).expect(201);
    shop.restart_all();
    CHECK(shop.staff.get(closed.header("Location")).json() == closed.json());
    shop.staff.get("/v1/tills/main").expect(200, R"({"opening": 15000, "expected": 15100})");
    CHECK_THAT(shop.staff.get(closings + "?format=csv").response.body,
               Catch::Contains(",529.05,527.05,-2.00,150.00,"));
    CHECK_THAT(shop.staff.get(closings + "/2/paper").response.body,
               Catch::Contains("377.05") && Catch::Contains("-€21.25"));
    shop.staff.get(closings + "/3").expect(404);
    send(closings, R"({"counted": 100, "left": 101})").expect(400);
    send("/v1/tills/" + std::string(41, 'x') + "/closings", R"({"counted": 1})").expect(400);
}

TEST_CASE_METHOD(Till, "a till's first closing posts its opening cash and its transfer", "[api][till]") {
    const auto [sold, counted, left] =
        GENERATE(table<int, int, int>({{10700, 25700, 15000}, {21250, 21250, 0}, {10700, 10000, 500}}));
    sell(sold).expect(201);
    const Answer closed =
        send("/v1/tills/main/closings", filled(R"({"counted": $, "left": $})", counted, left))
            .expect(201, filled(R"({"difference": null, "to_bank": $})", counted - left));
    CHECK(posted("assets:cash") == left);
    CHECK(posted("assets:transit") == counted - left);
    CHECK(posted("equity:opening") == sold - counted);
    CHECK(posted("expenses:cash-difference") == 0);
    if (left == 0) return;
    CHECK_THAT(shop.staff.get(closed.header("Location") + "/paper").response.body,
               Catch::Contains(left == 500 ? "€95.00" : "€107.00"));
}

/// Gives entries straight to the tables, because the shop makes none of level 14, and has no gaps here.
struct TillTables {
    using Posted = std::map<std::string, std::int64_t>;

    TillTables() { tables.database.execute("open", roles::order::till_schema); }
    Posted enter(std::string_view type, const shop::TillFacts& facts) {
        shop::Entry entry;
        entry.number = shop::EntryNumber{++last};
        entry.type = type;
        entry.till = facts;
        Posted posted;
        for (const shop::Posting& one : roles::order::count_money(tables, entry))
            posted[one.account] = one.amount;
        return posted;
    }
    Posted close(const std::string& name, bool level_15) {
        return enter(shop::entry_type::till_closed,
                     {.name = name, .counted = 900, .left = 200, .level_15 = level_15});
    }
    std::string closings(const std::string& name) {
        std::string found;
        for (const roles::TillClosing& one : roles::order::read_closings({name}, tables).closings)
            found += one.name + std::to_string(one.closing) + ' ';
        return found;
    }

    roles::order::LedgerTables tables{":memory:"};
    std::uint64_t last = 0;
};

TEST_CASE_METHOD(TillTables, "closings of level 14 keep their tills, numbers and postings", "[api][till]") {
    for (const char* name : {"front", "Front", "Main"})
        CHECK(close(name, false).empty());
    last = 5'000'000;
    enter(shop::entry_type::shop_restored, {.after_gap = true});
    CHECK(close("front", false).empty());
    for (const char* name : {"front", "FRONT", "Main", "MAIN"})
        close(name, true);
    CHECK(closings("front") == "front1 front2 front3 ");
    CHECK(closings("Front") == "Front1 Front5 ");
    CHECK(closings("Main") == "Main1 Main5 ");
    CHECK(closings("main") == "main5 ");
}

TEST_CASE_METHOD(TillTables, "a closing after a gap posts its transfer, and no opening", "[api][till]") {
    close("closed", true);
    enter(shop::entry_type::till_moved, {.name = "used", .amount = 100, .level_15 = true});
    enter(shop::entry_type::shop_restored, {.after_gap = true});
    for (const char* name : {"closed", "used"})
        CHECK(close(name, true) == Posted{{"assets:cash", -700}, {"assets:transit", 700}});
    CHECK(close("new", true) ==
          Posted{{"assets:cash", 200}, {"assets:transit", 700}, {"equity:opening", -900}});
}

const std::string asks = R"({"type": "urn:bookstored:needs-confirmation", "questions": ["large-amount"]})";

TEST_CASE_METHOD(Till, "the shop asks before it books an unusual amount", "[api][till]") {
    using Case = std::tuple<int, std::string, std::string, std::string>;
    const std::string closings = "/v1/tills/main/closings", movements = "/v1/tills/main/movements";
    const std::string sale = R"("lines": [{"item": 1}], "payments": [{"method": "cash"}]})";
    const std::string card =
        R"("gift_cards": [{"code": "PRINTED1", "amount": 500}], "payments": [{"method": "cash"}]})";
    for (const auto& [cash, to, large, usual] : std::vector<Case>{
             {15000, closings, R"({"counted": 30001})", R"({"counted": 30000})"},
             {5800, closings, R"({"counted": 15801})", R"({"counted": 15800})"},
             {5800, movements, R"({"amount": -5801})", R"({"amount": -5800})"},
             {0, "/v1/sales", R"({"tendered": 101071, )" + sale, R"({"tendered": 101070, )" + sale},
             {0, "/v1/sales", R"({"tendered": 100501, )" + card, R"({"tendered": 100500, )" + card}}) {
        INFO(to << ' ' << large);
        send(closings + "?confirm=large-amount", filled(R"({"counted": $})", cash)).expect(201);
        const Json before = shop.staff.get("/v1/tills/main").json();
        send(to, large).expect(409, asks);
        CHECK(shop.staff.get("/v1/tills/main").json() == before);
        send(to, usual).expect(201);
        send(to + "?confirm=large-amount", large).expect(201);
    }
    send("/v1/tills/new/closings", R"({"counted": 1500000})").expect(201); // nothing is expected yet
}

TEST_CASE_METHOD(Till, "a repeated request gets its answer, although the drawer has changed", "[api][till]") {
    send("/v1/tills/main/closings", R"({"counted": 90000})").expect(201);
    for (const auto& [to, body] :
         {std::pair("/v1/tills/main/movements", R"({"amount": -50000})"),
          std::pair("/v1/tills/main/closings", R"({"counted": 40000, "left": 100})")}) {
        const Client clerk = shop.staff.new_key();
        const Json first = clerk.post(to, body).expect(201).json();
        CHECK(clerk.post(to, body).expect(201).json() == first);
        send(to, body).expect(409, asks);
    }
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 100, "last_closing": 2})");
}

TEST_CASE_METHOD(Till, "without the ledger, only cash that needs no check is booked", "[api][till]") {
    const std::string movements = "/v1/tills/main/movements";
    shop.kill("order-0");
    send(movements, R"({"amount": 900})").expect(201);
    send(movements + "?confirm=large-amount", R"({"amount": -100})").expect(201);
    const Client clerk = shop.staff.new_key();
    clerk.post(movements, R"({"amount": -20})").expect(503);
    send("/v1/tills/main/closings", R"({"counted": 5})").expect(503);
    shop.restart("order-0");
    shop.staff.repeating().get("/v1/tills/main").expect(200, R"({"expected": 800, "open": false})");
    clerk.post(movements, R"({"amount": -20})").expect(201);
}

TEST_CASE_METHOD(Till, "capitals make no other till", "[api][till]") {
    send("/v1/tills/Front/movements", R"({"amount": 500})").expect(201);
    for (const char* name : {"Main", "FRONT"})
        shop.staff.with("Bookstore-Till", name)
            .new_key()
            .post("/v1/sales", R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}]})")
            .expect(201);
    shop.staff.get("/v1/tills")
        .expect(200,
                R"({"tills": [{"name": "Front", "expected": 1570}, {"name": "main", "expected": 1070}]})");
    send("/v1/tills/front/movements", R"({"amount": -1570})").expect(201);
    CHECK(send("/v1/tills/front/closings", R"({"counted": 0})").expect(201).header("Location") ==
          "/v1/tills/Front/closings/1");
    shop.staff.get("/v1/tills/fRONT/closings/1").expect(200, R"({"name": "Front"})");
}

TEST_CASE_METHOD(Till, "a closing after a restore gets a number that was never used", "[api][till]") {
    std::map<std::string, std::int64_t> highest;
    const auto close = [&](const std::string& name) {
        const std::int64_t closing =
            send("/v1/tills/" + name + "/closings", R"({"counted": 0})").expect(201).number("/closing");
        CHECK(closing > highest[name]);
        return highest[name] = closing;
    };
    close("main");
    shop.back_up();
    for (int restores = 0; restores < 3; ++restores) {
        if (restores > 0) shop.restore();
        const std::int64_t first = close("main");
        CHECK(close("main") == first + 1);
        close("newer");
        shop.run_for(base::seconds(2));
    }
}

TEST_CASE_METHOD(Till, "the money for gift cards has a report of its own", "[api][till]") {
    const std::string today = base::to_iso8601(shop.now()).substr(0, 10);
    const std::string report = "/v1/reports/sales?from=" + today + "&to=" + today + "&by=";
    const std::string card = filled(R"({"gift_cards": [{"code": $, "amount": 2500}]})", code);
    send("/v1/sales", merged(card, R"({"payments": [{"method": "cash"}]})")).expect(201);
    shop.staff.get(report + "gift-cards").expect(200, R"({"rows": [{"method": "cash", "takings": 2500}]})");
    sell(1000, card).expect(201);
    send(filled("/v1/orders/$/undo", sell(700, card).number("/order")), "{}").expect(200);
    send("/v1/gift-cards/1/movements", R"({"amount": -300, "method": "cash"})").expect(201);
    issue(900, "A-PRESENT").expect(201);
    shop.staff.get(report + "gift-cards")
        .expect(200, R"({"rows": [{"method": "cash", "takings": 5000, "refunds": 300, "tax": 0}]})");
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 5700})");
    for (const char* by : {"method", "day", "tax", "country", "book", "day&basis=supply"}) {
        const Answer sales = shop.staff.get(report + by).expect(200);
        CHECK(sales.number("/total/takings") - sales.number("/total/refunds") == 1000);
    }
    shop.staff.get(report + "gift-cards&basis=supply").expect(400);
}

TEST_CASE_METHOD(Till, "the tax of a closing follows the money of a changed order", "[api][till]") {
    const auto closes_with = [&](const std::string& tax, Where where = Where::current()) {
        send("/v1/tills/main/closings", R"({"counted": 0})").expect(201, R"({"tax": )" + tax + "}", where);
    };
    const auto refund = [&](std::int64_t amount) {
        post("returns", filled(R"({"lines": [], "refund": $})", amount)).expect(201);
    };
    place(merged(counter::book_and_map, R"({"payment": "later"})"));
    post("payment", R"({"method": "cash"})").expect(200);
    closes_with(
        R"([{"rate": "19", "gross": 1190, "amount": 190}, {"rate": "7", "gross": 1070, "amount": 70}])");

    post("adjustments", R"({"item": 1, "amount": -107})").expect(201);
    closes_with("[]");
    refund(107);
    closes_with(R"([{"rate": "7", "gross": -107, "amount": -7}])");

    post("cancellation", R"({"refund": "later"})").expect(200);
    closes_with("[]");
    refund(963 + 1190);
    closes_with(
        R"([{"rate": "19", "gross": -1190, "amount": -190}, {"rate": "7", "gross": -963, "amount": -63}])");
}

TEST_CASE_METHOD(Till, "a corrected tax goes to the open period of the till that took the money",
                 "[api][till]") {
    const auto at_front = [&] { return shop.staff.with("Bookstore-Till", "front").new_key(); };
    const auto closes_with = [&](const std::string& tax, Where where = Where::current()) {
        send("/v1/tills/front/closings", R"({"counted": 0})").expect(201, R"({"tax": )" + tax + "}", where);
    };
    place(merged(counter::book_and_map, R"({"payment": "later"})"));
    at_front().post(path + "/payment", R"({"method": "cash"})").expect(200);
    closes_with(
        R"([{"rate": "19", "gross": 1190, "amount": 190}, {"rate": "7", "gross": 1070, "amount": 70}])");

    post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
    closes_with(
        R"([{"rate": "19", "gross": -1190, "amount": -190}, {"rate": "7", "gross": 1190, "amount": 78}])");
    shop.staff.get("/v1/tills/main").expect(200, R"({"tax": []})");

    at_front().post(path + "/cancellation", "{}").expect(200, R"({"refunded": 2260})");
    closes_with(R"([{"rate": "7", "gross": -2260, "amount": -148}])");
}

TEST_CASE_METHOD(Till, "a till gets only its own part of a corrected tax", "[api][till]") {
    const auto order_with_card = [&](std::int64_t amount, const std::string& lines) {
        issue(amount).expect(201);
        place(filled(R"({"payment": "later", "delivery": "pickup", "gift_card": $, "lines": )", code) +
              lines + "}");
    };
    const auto has_tax = [&](const std::string& tax, Where where = Where::current()) {
        shop.staff.get("/v1/tills/main").expect(200, R"({"tax": )" + tax + "}", where);
    };
    SECTION("it has nothing of the order") {
        order_with_card(1070, R"([{"item": 1}])");
        post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
        has_tax("[]");
    }
    SECTION("it has a part, and pays that back") {
        order_with_card(470, R"([{"item": 1}])");
        post("payment", R"({"method": "cash"})").expect(200, R"({"balance": 0})");
        post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
        has_tax(R"([{"rate": "19", "gross": 600, "amount": 96}])");
        post("cancellation", "{}").expect(200);
        has_tax("[]");
    }
    SECTION("a refund of its half leaves no cent from rounding") {
        order_with_card(535, R"([{"item": 1}])");
        post("payment", R"({"method": "cash"})").expect(200, R"({"balance": 0})");
        post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
        post("cancellation", "{}").expect(200);
        has_tax("[]");
    }
    SECTION("it also has an overpayment") {
        order_with_card(535, R"([{"item": 1}])");
        post("payment", R"({"method": "cash", "amount": 1605})").expect(200, R"({"balance": -1070})");
        has_tax(R"([{"rate": "7", "gross": 535, "amount": 35}])");
        post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
        has_tax(R"([{"rate": "19", "gross": 535}])");
    }
    SECTION("a higher tax on top takes a part of its overpayment") {
        shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
        shop.staff.patch("/v1/books/1", R"({"cost": 1000})").expect(200);
        order_with_card(535, R"([{"item": 1}])");
        post("payment", R"({"method": "cash", "amount": 735})").expect(200, R"({"balance": -200})");
        post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200, R"({"balance": -80})");
        has_tax(R"([{"rate": "19", "gross": 655, "amount": 105}])");
    }
    SECTION("it refunds one line for exactly what it has taken") {
        order_with_card(1190, R"([{"item": 1}, {"item": 2}])");
        post("payment", R"({"method": "cash"})").expect(200, R"({"balance": 0})");
        send("/v1/tills/main/closings", R"({"counted": 0})").expect(201);
        post("returns", R"({"lines": [{"item": 1}], "refund": 1070, "method": "cash"})").expect(201);
        has_tax(R"([{"rate": "7", "gross": -1070, "amount": -70}])");
    }
    SECTION("the lines come back one at a time") {
        order_with_card(1130, R"([{"item": 1}, {"item": 2}])");
        post("payment", R"({"method": "cash"})").expect(200, R"({"balance": 0})");
        post("shipment").expect(200);
        post("returns", R"({"lines": [{"item": 2}], "refund": 1190})").expect(201);
        post("returns", R"({"lines": [{"item": 1}], "refund": 1070})").expect(201, R"({"refunded": 2260})");
        shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 0})");
        has_tax("[]");
        post("undo").expect(200);
        post("undo").expect(200);
        has_tax(R"([{"rate": "19", "gross": 595, "amount": 95}, {"rate": "7", "gross": 535, "amount": 35}])");
    }
    SECTION("it pays back more than it has taken, after a lower tax on top") {
        shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
        shop.staff.patch("/v1/books/2", R"({"cost": 10000})").expect(200);
        order_with_card(5950, R"([{"item": 2}])");
        post("payment", R"({"method": "bank"})").expect(200, R"({"balance": 0})");
        post("returns", R"({"lines": [], "refund": 200, "method": "cash"})").expect(201);
        post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
        post("cancellation", "{}").expect(200, R"({"refunded": 11900})");
        const Json till = shop.staff.get("/v1/tills/main").expect(200, R"({"expected": -200})").json();
        CHECK(std::ranges::all_of(till.at("tax").as_array(), [](const Json& row) {
            return row.at("gross").as_int64() <= 0 && row.at("gross").as_int64() >= -200;
        }));
    }
    SECTION("another till has taken and undone a payment") {
        order_with_card(470, R"([{"item": 1}])");
        const Client front = shop.staff.with("Bookstore-Till", "front");
        front.post(path + "/payment", R"({"method": "cash"})").expect(200);
        front.remove(path + "/payment").expect(200);
        post("payment", R"({"method": "cash"})").expect(200);
        post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
        has_tax(R"([{"rate": "19", "gross": 600, "amount": 96}])");
        shop.staff.get("/v1/tills/front").expect(200, R"({"tax": []})");
    }
    SECTION("it has refunded the other line") {
        order_with_card(1130, R"([{"item": 1}, {"item": 2}])");
        post("payment", R"({"method": "cash"})").expect(200, R"({"balance": 0})");
        post("returns", R"({"lines": [{"item": 1}], "refund": 1070, "method": "cash"})").expect(201);
        has_tax(R"([{"rate": "19", "gross": 595}, {"rate": "7", "gross": -535}])");
        post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
        has_tax(R"([{"rate": "7", "gross": 60, "amount": 4}])");
    }
}

TEST_CASE_METHOD(Till, "a payment for a cancelled order has no tax", "[api][till]") {
    place(merged(counter::book_and_map, R"({"payment": "later"})"));
    post("cancellation", "{}").expect(200);
    post("payment", R"({"method": "cash", "amount": 500})").expect(200);
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 500, "tax": []})");
    post("returns", R"({"lines": [], "refund": 200})").expect(201);
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 300, "tax": []})");
    post("returns", R"({"lines": [], "refund": 300})").expect(201);
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 0, "tax": []})");
    post("undo").expect(200);
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 300, "tax": []})");
}

TEST_CASE_METHOD(Till, "a refund takes the payment for a cancelled order first", "[api][till]") {
    place(merged(counter::book_and_map, R"({"payment": "later"})"));
    post("payment", R"({"method": "cash", "amount": 1130})").expect(200);
    post("cancellation", R"({"refund": "later"})").expect(200);
    const Client front = shop.staff.with("Bookstore-Till", "front");
    front.new_key().post(path + "/payment", R"({"method": "cash", "amount": 1130})").expect(200);
    front.new_key().post(path + "/returns", R"({"lines": [], "refund": 1130})").expect(201);
    shop.staff.get("/v1/tills/front").expect(200, R"({"expected": 0, "tax": []})");
    shop.staff.get("/v1/tills/main").expect(200, R"({"tax": [{"gross": 595}, {"gross": 535}]})");
    post("returns", R"({"lines": [], "refund": 1130})").expect(201);
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 0, "tax": []})");
}

TEST_CASE_METHOD(Till, "a deposit for a lapsed order gets its tax when the order reopens", "[api][till]") {
    place(merged(counter::book_and_map, R"({"payment": "later"})"));
    post("cancellation", R"({"reason": "unpaid"})").expect(200);
    shop.staff.patch("/v1/books/2", R"({"stock": 0})").expect(200);
    post("payment", R"({"method": "cash", "amount": 500})").expect(200, R"({"status": "cancelled"})");
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 500, "tax": []})");
    shop.staff.patch("/v1/books/2", R"({"stock": 1})").expect(200);
    post("payment", R"({"method": "cash", "amount": 1760})").expect(200, R"({"status": "open"})");
    shop.staff.get("/v1/tills/main")
        .expect(200, R"({"expected": 2260, "tax": [{"rate": "19", "gross": 1190, "amount": 190},
                                                   {"rate": "7", "gross": 1070, "amount": 70}]})");
}

TEST_CASE_METHOD(Till, "a refunded deposit leaves no tax, although a price was lowered", "[api][till]") {
    place(merged(counter::book_and_map, R"({"payment": "later"})"));
    post("payment", R"({"method": "cash", "amount": 1130})").expect(200);
    post("adjustments", R"({"item": 1, "amount": -535})").expect(201);
    // The deposit is now divided as 535 is to 1190.
    shop.staff.get("/v1/tills/main")
        .expect(200, R"({"tax": [{"rate": "19", "gross": 780}, {"rate": "7", "gross": 350}]})");
    post("cancellation", R"({"refund": "later"})").expect(200);
    post("returns", R"({"lines": [], "refund": 1130})").expect(201);
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 0, "tax": []})");
}

TEST_CASE_METHOD(Till, "the report by book counts a few sales, and a rush of them", "[api][till]") {
    std::int64_t sold = 0;
    for (const int sales : {1, 2, 120, 1}) {
        shop.staff.patch("/v1/books/1", R"({"stock": 500})").expect(200);
        for (int i = 0; i < sales; ++i, ++sold)
            sell(100).expect(201);
        shop.staff.get("/v1/reports/sales?from=2026-01-31&to=2026-01-31&by=book")
            .expect(200, filled(R"({"rows": [{"item": 1, "copies": $, "takings": $}]})", sold, 100 * sold));
    }
}

TEST_CASE_METHOD(Till, "an order shows that its last five steps can be undone, and no more", "[api][till]") {
    const std::string order = filled("/v1/orders/$", sell(1000).number("/order"));
    const auto can_undo = [&] {
        const Json actions = shop.staff.get(order).json("/actions");
        return std::ranges::count(actions.as_array(), Json("undo")) > 0;
    };
    for (int step = 0; step < 8; ++step)
        send(order + "/returns", R"({"lines": [], "refund": 10})").expect(201);
    for (int step = 0; step < 5; ++step) {
        CHECK(can_undo());
        send(order + "/undo", "{}").expect(200, filled(R"({"refunded": $})", 70 - 10 * step));
    }
    CHECK_FALSE(can_undo());
}

TEST_CASE_METHOD(Till, "no discount or tax touches a gift card", "[api][till]") {
    shop.staff
        .patch("/v1/settings", R"({"prices": "without-tax", "taxes": [{"class": "books", "rate": "6.25"}]})")
        .expect(200);
    const std::string card = filled(R"({"gift_cards": [{"code": $, "amount": 5000}]})", code);
    sell(2000, merged(card, R"({"discount": {"percent": "10"}, "expected_total": 6913})"))
        .expect(201, R"({"total": 1913, "gift_cards": [{"last4": "2345", "balance": 5000}]})");
    CHECK(posted("assets:cash") == 6913);
    CHECK(posted("liabilities:gift-cards") == -5000);
    const std::string by_card =
        filled(R"({"payments": [{"method": "gift_card", "code": $}]})", "abcdefgh jklm2345");
    sell(2000, by_card).expect(201, R"({"total": 2125})");
    CHECK(balance() == 2875);
    sell(100, merged(card, by_card)).expect(400);
}

TEST_CASE_METHOD(Till, "Stripe gets what a gift card leaves: nothing, or at least its minimum",
                 "[api][till]") {
    const auto [has, cost, rest] =
        GENERATE(table<int, int, int>({{2875, 4750, 1875}, {4970, 5000, 50}, {5000, 4750, 0}}));
    issue(has).expect(201);
    order_online(cost).expect(201);
    CHECK(balance() == has - (cost - rest));
    REQUIRE(stripe.sessions().size() == (rest > 0 ? 1U : 0U));
    if (rest > 0) REQUIRE(stripe.pay(stripe.sessions().back().id, shop.now()));
    shop.settle();
    CHECK(stripe.balance("eur") == rest);
    path = "/v1/orders/" + boost::json::serialize(shop.staff.get("/v1/orders").json("/orders/0/order"));
    shows(filled(R"({"paid": $, "balance": 0})", cost));
    post("cancellation").expect(200);
    CHECK(balance() == has);
    CHECK(stripe.balance("eur") == 0);
    shop.staff.get("/v1/tills/main").expect(200, R"({"methods": [], "tax": []})");
}

TEST_CASE_METHOD(Till, "a stranger cannot guess the code of a gift card", "[api][till]") {
    issue(100).expect(201);
    issue(100).expect(409);
    issue(100, "12345").expect(400);
    issue(100, std::string(65, 'A')).expect(400);
    issue(100, "100200300400").expect(201);
    look_up("100200300400").expect(404);
    for (int i = 0; i < 9; ++i) {
        look_up().expect(200);
        look_up("WRONGWRONGWRONG").expect(404);
    }
    CHECK(std::stoi(look_up().expect(429).header("Retry-After")) == Approx(3600).margin(10));
    order_online(1000).expect(429);
    shop.guest.in_public()
        .post("/v1/quotes", filled(R"({"lines": [{"item": 1}], "delivery": "pickup", "gift_card": $})", code))
        .expect(429);
    shop.staff.post("/v1/gift-card-lookups", R"({"code": "100200300400"})").expect(200);
    const std::string journal = shop.staff.get("/v1/journal").expect(200).response.body;
    CHECK_THAT(journal, Catch::Contains("2345") && !Catch::Contains("EFGH") && !Catch::Contains("hash"));
}

TEST_CASE_METHOD(Till, "a sale has at most 20 gift cards, and its key sells them once", "[api][till]") {
    const auto sale = [](int cards) {
        std::string list;
        for (int i = 0; i < cards; ++i)
            list +=
                (i == 0 ? "" : ",") + filled(R"({"code": $, "amount": 100})", "SERIAL" + std::to_string(i));
        return R"({"payments": [{"method": "cash"}], "gift_cards": [)" + list + "]}";
    };
    send("/v1/sales", sale(21)).expect(400);
    const Client clerk = shop.staff.with("Idempotency-Key", "the-key-of-one-sale-of-cards");
    const Json first = clerk.post("/v1/sales", sale(20)).expect(201).json();
    CHECK(clerk.post("/v1/sales", sale(20)).expect(201).json() == first);
    shop.staff.get("/v1/gift-cards").expect(200, R"({"outstanding": 2000})");
}

TEST_CASE_METHOD(Till, "a late payment debits the card again, or else goes back", "[api][till]") {
    const bool is_spent = GENERATE(false, true);
    issue(2000).expect(201);
    shop.staff.remove(order_online(5000).expect(201).header("Location") + "?force=true").expect(204);
    const std::string late = stripe.sessions().back().id;
    if (is_spent) send("/v1/gift-cards/1/movements", R"({"amount": -1, "method": "cash"})").expect(201);
    REQUIRE(stripe.pay(late, shop.now()));
    shop.run_for(base::seconds(120));
    CHECK(balance() == (is_spent ? 1999 : 0));
    CHECK(stripe.balance("eur") == (is_spent ? 0 : 3000));
    CHECK(shop.staff.get("/v1/orders").json("/orders").as_array().size() == (is_spent ? 0U : 1U));
}

TEST_CASE_METHOD(Till, "store credit that was spent cannot be undone", "[api][till]") {
    path = filled("/v1/orders/$", sell(1000).number("/order"));
    post("returns", filled(R"({"refund": 1000, "method": "gift_card", "code": $})", code)).expect(201);
    sell(300, filled(R"({"payments": [{"method": "gift_card", "code": $}]})", code)).expect(201);
    post("undo").expect(409, R"({"type": "urn:bookstored:card-balance", "balance": 700})");
    CHECK(balance() == 700);
}

TEST_CASE_METHOD(Till, "a repeated import does not revive the code of a lost card", "[api][till]") {
    const std::string former = filled(R"({"code": $, "amount": 5000, "opening": true})", code);
    send("/v1/gift-cards", former).expect(201);
    for (const char* next : {"SECONDCODEOFIT", "THIRDCODEOFIT"})
        send("/v1/gift-cards/1/replacement", filled(R"({"code": $})", next)).expect(201);
    shop.restart_all();
    look_up().expect(404);
    send("/v1/gift-cards", former).expect(409);
    issue(100).expect(409);
    look_up("THIRDCODEOFIT").expect(200, R"({"card": 1, "balance": 5000})");
}

TEST_CASE_METHOD(Till, "a balance, the movements of a till and the lists of tills have limits",
                 "[api][till][limits]") {
    issue(10'000'000'000).expect(201);
    send("/v1/gift-cards/1/movements", R"({"amount": 1, "reason": "More"})")
        .expect(409, R"({"type": "urn:bookstored:card-full"})");
    for (int i = 0; i < 201; ++i)
        send("/v1/tills/main/movements", R"({"amount": 1, "reason": "Coins"})").expect(201);
    CHECK(shop.staff.get("/v1/tills/main")
              .expect(200, R"({"expected": 201})")
              .json("/movements")
              .as_array()
              .size() == 200);
    for (int i = 0; i < 100; ++i)
        send(filled("/v1/tills/till$/movements", i), R"({"amount": 1, "reason": "Coins"})").expect(201);
    CHECK(shop.staff.get("/v1/tills").json("/tills").as_array().size() == 100);
    for (int i = 0; i < 51; ++i)
        send("/v1/tills/main/closings", R"({"counted": 0})").expect(201);
    shop.staff.get("/v1/tills/main/closings").expect(200, R"({"next": 50})");
    shop.staff.get("/v1/tills/main/closings?after=50").expect(200, R"({"closings": [{"closing": 51}]})");
}

TEST_CASE_METHOD(Till, "a restore keeps gift cards and closings", "[api][till]") {
    issue(5000).expect(201);
    send("/v1/tills/main/closings", R"({"counted": 700})").expect(201);
    shop.settle();
    shop.back_up();
    shop.restore();
    shop.run_for(base::seconds(10));
    shop.staff.get("/v1/gift-cards").expect(200, R"({"gift_cards": [{"balance": 5000, "held": true}]})");
    shop.staff.get("/v1/tills/main").expect(200, R"({"expected": 700})");
}

} // namespace bookstore::api::till_test
