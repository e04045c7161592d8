/// \file
/// The rows of reports in which refunds count.
#include <map>
#include <ostream>

#include <bookstore/base/random.hpp>
#include <bookstore/record/json_reader.hpp>
#include <bookstore/shop/refund_rows.hpp>

#include "ctl/admin/audit_journal.hpp"
#include "unit/api/counter.hpp"

namespace bookstore::api::refund_rows_test {

using namespace counter;

struct Money {
    std::int64_t takings = 0, refunds = 0;
    bool operator==(const Money&) const = default;
};
std::ostream& operator<<(std::ostream& out, const Money& money) {
    return out << "{" << money.takings << ", " << money.refunds << "}";
}
struct Rows : std::map<std::string, Money> {
    using map::map;
};
std::ostream& operator<<(std::ostream& out, const Rows& rows) {
    for (const auto& [name, money] : rows)
        out << name << ": " << money << " ";
    return out;
}

struct Accountant : Counter {
    using Counter::Counter;

    /// The rows that have money, by rate or title. Overpayments count as "shipping" by book.
    Rows rows(const std::string& by) const {
        const Json report =
            parse(shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=" + by).response.body);
        Rows found;
        const auto add = [&](std::string_view name, const Json& row) {
            if (const Money money{row.at("takings").as_int64(), row.at("refunds").as_int64()};
                money != Money())
                found[std::string(name)] = money;
        };
        const bool by_book = by.starts_with("book");
        for (const Json& row : report.at("rows").as_array())
            add(row.at(by_book ? "title" : "rate").as_string(), row);
        if (by_book) add("shipping", report.at("shipping"));
        return found;
    }
    /// For an order of books and maps without shipping, both by rate and by book.
    void has(Money book, Money map, Money beyond = {}, const std::string& basis = "",
             Where where = Where::current()) {
        INFO("line " << where.line());
        shop.settle();
        const auto wanted = [&](const char* first, const char* second, const char* third) {
            Rows all{{first, book}, {second, map}, {third, beyond}};
            std::erase_if(all, [](const auto& row) { return row.second == Money(); });
            return all;
        };
        CHECK(rows("tax" + basis) == wanted("7", "19", "none"));
        CHECK(rows("book" + basis) == wanted("Book", "Map", "shipping"));
    }
    void pay(std::int64_t amount, const std::string& method = "bank") const {
        post("payment", filled(R"({"amount": $, "method": $})", amount, method)).expect(200);
    }
    Answer take_back(int item, std::int64_t refund) const {
        return post("returns", copies_of(item, 1, filled(R"({"refund": $})", refund))).expect(201);
    }
    Answer owe(int item) const {
        return post("returns", copies_of(item, 1, R"({"refund": "later"})")).expect(201);
    }
    Answer refund(std::int64_t amount) const {
        return post("returns", filled(R"({"lines": [], "refund": $})", amount)).expect(201);
    }
    Answer refund_by_bank(std::int64_t amount) const {
        return post("returns", filled(R"({"lines": [], "refund": $, "method": "bank"})", amount)).expect(201);
    }
    /// Lets the session's refund at `place` fail.
    void fail(std::size_t place) {
        shop.settle();
        REQUIRE(stripe.fail_refund(session, stripe.sessions().back().refunds.at(place).id, shop.now()));
        shop.settle();
    }
    void undo_refund(const std::string& id) const { shop.staff.remove(path + "/refunds/" + id).expect(200); }
};

const std::string by_supply = "&basis=supply";

TEST_CASE_METHOD(Accountant, "a part payment that moves to the other book is no refund", "[api][refunds]") {
    place(book_and_map);
    if (GENERATE(false, true)) {
        pay(1500);
    } else {
        pay(1200);
        pay(300, "cash");
    }
    has({710, 0}, {790, 0});
    const Answer returned = take_back(2, 700);
    returned.expect(201, R"({"balance": 270})");
    has({800, 0}, {700, 700});
    has({800, 0}, {700, 700}, {}, by_supply);
    SECTION("the step is undone") {
        post("undo").expect(200);
        has({710, 0}, {790, 0});
        has({710, 0}, {790, 0}, {}, by_supply);
    }
    SECTION("the rest is paid") {
        pay(270);
        has({1070, 0}, {700, 700});
    }
    SECTION("the map gets the book's rate") {
        post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
        CHECK(rows("tax") == Rows{{"7", {1500, 700}}});
    }
}

TEST_CASE_METHOD(Accountant, "a refund that is taken back leaves its own row", "[api][refunds]") {
    place(R"({"lines": [{"item": 1, "quantity": 2}, {"item": 2}]})");
    pay(1665);
    take_back(1, 400);
    has({999, 400}, {666, 0});
    const std::string id = take_back(2, 600).text("/refunds/1/id");
    has({1065, 400}, {600, 600});
    undo_refund(id);
    has({1470, 400}, {}, {195, 0});
}

TEST_CASE_METHOD(Accountant, "a return without money moves no refund of a part payment", "[api][refunds]") {
    place(book_and_map);
    pay(1130);
    const std::string id = refund(226).text("/refunds/0/id");
    has({535, 107}, {595, 119});
    take_back(2, 0);
    has({1011, 107}, {119, 119});
    undo_refund(id);
    has({1070, 0}, {}, {60, 0});
}

TEST_CASE_METHOD(Accountant, "money that the shop still owes is no negative refund", "[api][refunds]") {
    place(book_and_map);
    pay(1130);
    pay(1130, "cash");
    SECTION("after an adjustment that follows a refund") {
        take_back(2, 1190);
        post("adjustments", R"({"item": 1, "amount": -107})").expect(201);
        has({963, 0}, {1190, 1190}, {107, 0});
        refund(107);
        has({963, 0}, {1190, 1190}, {107, 107});
    }
    SECTION("after a cancellation whose refund is taken back") {
        const std::string id = post("cancellation").expect(200).text("/refunds/0/id");
        has({1070, 1070}, {1190, 1190});
        undo_refund(id);
        has({535, 535}, {595, 595}, {1130, 0});
        post("undo").expect(200);
        has({1070, 0}, {1190, 0});
    }
}

TEST_CASE_METHOD(Accountant, "a return gives earlier goodwill its purpose", "[api][refunds]") {
    place(book_and_map);
    pay(2260);
    refund(226);
    has({1070, 107}, {1190, 119});
    take_back(2, 964);
    has({1070, 0}, {1190, 1190});
    post("undo").expect(200);
    has({1070, 107}, {1190, 119});
}

TEST_CASE_METHOD(Accountant, "a refund by two methods pays for its copy before a debt", "[api][refunds]") {
    place(book_and_map);
    pay(2260);
    refund(600);
    pay(200, "cash");
    take_back(2, 700).expect(201,
                             R"({"refunds": [{}, {"method": "cash"}, {"method": "bank"}], "balance": -200})");
}

TEST_CASE_METHOD(Accountant, "a failed refund goes back to its own book", "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    take_back(1, 1070);
    take_back(2, 1190);
    const bool book_fails = GENERATE(false, true);
    fail(book_fails ? 0 : 1);
    has({1070, book_fails ? 0 : 1070}, {1190, book_fails ? 1190 : 0});
    reports(filled(R"({"tax": $})", book_fails ? 70 : 190));
    refund(book_fails ? 1070 : 1190);
    has({1070, 1070}, {1190, 1190});
}

TEST_CASE_METHOD(Accountant, "a failed refund stays apart from goodwill and from repetitions",
                 "[api][refunds]") {
    by_card(R"({"lines": [{"item": 1, "quantity": 2}, {"item": 2}]})");
    post("shipment").expect(200);
    take_back(1, 1070);
    take_back(2, 1190);
    refund(300);
    fail(1);
    has({2140, 1370}, {1190, 0});
    refund(1190);
    fail(0);
    has({2140, 300}, {1190, 1190});
    fail(3);
    has({2140, 300}, {1190, 0});
    fail(2);
    has({2140, 0}, {1190, 0});
    refund(1190);
    has({2140, 0}, {1190, 1190});
}

TEST_CASE_METHOD(Accountant, "a part of a repetition stays with its book when another refund fails",
                 "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    take_back(1, 1070);
    take_back(2, 1190);
    fail(1);
    refund(500);
    fail(0);
    has({1070, 0}, {1190, 500});
    refund(1070);
    has({1070, 1070}, {1190, 500});
    reports(R"({"tax": 110})");
}

TEST_CASE_METHOD(Accountant, "only a repetition that is taken back makes a failed refund due again",
                 "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    const std::string earlier = refund_by_bank(100).text("/refunds/0/id");
    refund(200);
    fail(0);
    const std::string repetition = refund_by_bank(250).text("/refunds/2/id");
    undo_refund(GENERATE(false, true) ? earlier : refund_by_bank(700).text("/refunds/3/id"));
    shows(R"({"balance": 0})");
    undo_refund(repetition);
    shows(R"({"balance": -200, "flags": ["refund_failed"]})");
}

TEST_CASE_METHOD(Accountant, "a part in cash is taken back after a failed refund", "[api][refunds]") {
    by_card(book_and_map);
    refund(200);
    fail(0);
    SECTION("it has repeated that refund, and repaid a part of an overpayment") {
        pay(500, "cash");
        undo_refund(refund(700).text("/refunds/1/id"));
        shows(R"({"balance": -500, "flags": ["refund_failed"]})");
        has({1070, 0}, {1190, 0}, {500, 200});
    }
    SECTION("it belongs to a cancellation after the repetition") {
        refund(200);
        pay(500, "cash");
        undo_refund(post("cancellation").expect(200).text("/refunds/2/id"));
        shows(R"({"balance": -500, "flags": ["refund_due"]})");
    }
}

TEST_CASE_METHOD(Accountant, "a return that a restore has lost repeats no failed refund", "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    take_back(2, 1190);
    fail(0);
    shop.back_up();
    take_back(1, 1070);
    shop.run_until([&] { return stripe.balance("eur") == 1190; });
    shop.settle();
    shop.restore();
    shop.run_for(base::seconds(10));
    shows(R"({"flags": ["refund_failed", "refund_unexplained"]})");
    take_back(1, 1070).expect(201, R"({"balance": -1190, "flags": ["refund_failed"]})");
    has({1070, 1070}, {1190, 0});
}

TEST_CASE_METHOD(Accountant, "each method of a refund has its share of all copies", "[api][refunds]") {
    place(book_and_map);
    pay(1130);
    pay(1130, "cash");
    post("shipment").expect(200);
    undo_refund(post("returns", R"({"refund": 2260})").expect(201).text("/refunds/0/id"));
    has({1070, 535}, {1190, 595});
}

TEST_CASE_METHOD(Accountant, "a failed refund of a debt gets no tax", "[api][refunds]") {
    by_card(book_and_map);
    SECTION("after an adjustment") {
        post("adjustments", R"({"item": 1, "amount": -107})").expect(201);
        refund(107);
        fail(0);
        has({963, 0}, {1190, 0}, {107, 0});
        reports(R"({"tax": 253})");
    }
    SECTION("after a cancellation") {
        post("cancellation").expect(200);
        fail(0);
        has({}, {}, {2260, 0});
        reports(R"({"tax": 0})");
    }
    SECTION("goodwill, after a cancellation") {
        refund(226);
        post("cancellation").expect(200);
        fail(0);
        has({963, 963}, {1071, 1071}, {226, 0});
        reports(R"({"tax": 0})");
    }
}

TEST_CASE_METHOD(Accountant, "a failed refund is followed by other money", "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    take_back(2, 1190);
    SECTION("its repetition by another method has its tax") {
        fail(0);
        post("returns", R"({"lines": [], "refund": 1190, "method": "bank"})").expect(201);
        shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=method")
            .expect(200, R"({"rows": [{"method": "bank", "tax": -190}, {"method": "stripe", "tax": 260}]})");
    }
    SECTION("a lost dispute has taken it back") {
        shop.settle();
        REQUIRE(stripe.dispute(session, "lost", shop.now()));
        fail(0);
        has({1070, 1070}, {1190, 1190});
    }
}

TEST_CASE_METHOD(Accountant, "the first method of a refund repays the debt", "[api][refunds]") {
    place(book_and_map);
    pay(2260);
    pay(500, "cash");
    const bool undoes_cash = GENERATE(false, true);
    undo_refund(refund(700).text(undoes_cash ? "/refunds/0/id" : "/refunds/1/id"));
    // The other 200 then repay a part of it.
    shows(undoes_cash ? R"({"balance": -300})" : R"({"balance": 0})");
}

TEST_CASE_METHOD(Accountant, "the first method of a return's refund repays an overpayment",
                 "[api][refunds]") {
    place(book_and_map);
    pay(2260);
    pay(500, "cash");
    const Answer returned = take_back(2, 1690);
    SECTION("the cash is taken back") {
        undo_refund(returned.text("/refunds/0/id"));
        shows(R"({"balance": -500, "flags": ["overpaid"]})");
        has({1070, 0}, {1190, 1190}, {500, 0});
    }
    SECTION("the transfer is taken back") {
        undo_refund(returned.text("/refunds/1/id"));
        shows(R"({"balance": 0})");
        has({1070, 0}, {1190, 0}, {500, 500});
    }
}

TEST_CASE_METHOD(Accountant, "the last method of a return's refund pays an owed return", "[api][refunds]") {
    place(book_and_map);
    pay(1190);
    pay(1070, "cash");
    post("shipment").expect(200);
    owe(2);
    undo_refund(take_back(1, 2260).text("/refunds/1/id"));
    shows(R"({"balance": -1190, "flags": ["refund_due"]})");
    has({1070, 1070}, {1190, 0});
}

TEST_CASE_METHOD(Accountant, "each method of a refund keeps its purpose beside an owed return",
                 "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    pay(500, "cash");
    owe(2);
    const std::int64_t goodwill = GENERATE(0, 300);
    undo_refund(refund(1690 + goodwill).text("/refunds/0/id"));
    shows(filled(R"({"balance": $, "flags": ["overpaid"]})", goodwill - 500));
    has({1070, 0}, {1190, 1190}, {500, goodwill});
}

TEST_CASE_METHOD(Accountant, "the first method of a refund pays an owed return before goodwill",
                 "[api][refunds]") {
    place(book_and_map);
    pay(1070);
    pay(1190, "cash");
    owe(2);
    undo_refund(refund(1490).text("/refunds/0/id"));
    shows(R"({"balance": -890, "flags": ["refund_due"]})");
    has({1070, 0}, {1190, 300});
}

TEST_CASE_METHOD(Accountant, "the right refund may be entered before the wrong one is taken back",
                 "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    const bool repeats = GENERATE(false, true);
    if (repeats) {
        take_back(2, 1190);
        fail(0);
    } else {
        owe(2);
    }
    const char* const first = repeats ? "/refunds/1/id" : "/refunds/0/id";
    const std::string wrong = refund_by_bank(GENERATE(119, 1000)).text(first);
    post("returns", R"({"lines": [], "refund": 1190, "method": "cash"})").expect(201);
    undo_refund(wrong);
    const std::string right = shows(R"({"balance": 0})").text(first);
    has({1070, 0}, {1190, 1190});
    shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=method")
        .expect(200, R"({"rows": [{"method": "cash", "tax": -190}, {"method": "stripe", "tax": 260}]})");
    undo_refund(right);
    shows(filled(R"({"balance": -1190, "flags": [$]})", repeats ? "refund_failed" : "refund_due"));
    has({1070, 0}, {1190, 0});
}

TEST_CASE_METHOD(Accountant, "earlier goodwill stays when a refund is taken back", "[api][refunds]") {
    place(book_and_map);
    pay(2260);
    refund(226);
    pay(500);
    undo_refund(refund(500).text("/refunds/1/id"));
    shows(R"({"balance": -500})");
}

TEST_CASE_METHOD(Accountant, "kept money still pays a higher tax after a refund is taken back",
                 "[api][refunds]") {
    shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
    shop.settle();
    place(book_and_map);
    pay(2561);
    post("shipment").expect(200);
    take_back(1, 0);
    post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
    owe(2);
    const std::string id = refund(300).text("/refunds/0/id");
    if (GENERATE(false, true))
        undo_refund(id);
    else
        post("undo").expect(200);
    shows(R"({"balance": -1416})");
    CHECK(rows("tax") == Rows{{"19", {2561, 0}}});
}

TEST_CASE_METHOD(Accountant, "a cancellation takes the tax from an owed return, too", "[api][refunds]") {
    place(book_and_map);
    pay(2260);
    owe(2);
    post("cancellation", R"({"refund": "later"})").expect(200);
    has({}, {}, {2260, 0});
    post("undo").expect(200);
    has({1070, 0}, {1190, 0});
}

TEST_CASE_METHOD(Accountant, "failed goodwill goes to the copy whose refund is owed", "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    refund(226);
    const bool fails_first = GENERATE(false, true);
    if (fails_first) fail(0);
    owe(2);
    if (!fails_first) fail(0);
    shows(R"({"balance": -1190})");
    has({1070, 0}, {1190, 0});
    reports(R"({"tax": 260})");
    refund(1190);
    has({1070, 0}, {1190, 1190});
    fail(1);
    has({1070, 0}, {1190, 0});
}

TEST_CASE_METHOD(Accountant, "a refund that is taken back goes to the copy whose refund is owed",
                 "[api][refunds]") {
    place(book_and_map);
    const auto [paid, refunded] =
        GENERATE(table<int, int>({{2260, 226}, {2260, 1300}, {2000, 200}, {1100, 200}}));
    pay(paid);
    const std::string id = refund(refunded).text("/refunds/0/id");
    owe(2);
    undo_refund(id);
    shows(filled(R"({"balance": $, "flags": ["refund_due"]})", 1070 - paid));
    has({1070, 0}, {paid - 1070, 0});
}

TEST_CASE_METHOD(Accountant, "an owed return has no more than its price under a lower tax",
                 "[api][refunds]") {
    shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
    shop.staff.patch("/v1/books/2", R"({"stock": 2})").expect(200);
    shop.settle();
    by_card(R"({"lines": [{"item": 2, "quantity": 2}]})");
    post("shipment").expect(200);
    take_back(2, 1416);
    owe(2);
    const bool fails = GENERATE(false, true);
    const std::string id = (fails ? refund(1416) : refund_by_bank(1416)).text("/refunds/1/id");
    post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
    if (fails)
        fail(1);
    else
        undo_refund(id);
    // Two maps now cost 2547, so one has 1274.
    CHECK(rows("tax") == Rows{{"7", {1416 + 1274, 1416}}, {"none", {142, 0}}});
}

TEST_CASE_METHOD(Accountant, "a class that is corrected back leaves an owed return as it was",
                 "[api][refunds]") {
    shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
    shop.settle();
    by_card(book_and_map);
    post("shipment").expect(200);
    const auto set_class = [&](int item, const char* name) {
        post("tax-class", filled(R"({"item": $, "tax_class": $})", item, name)).expect(200);
    };
    SECTION("after goodwill") {
        refund(500);
        owe(2);
        set_class(2, "books");
        set_class(2, "goods");
        has({1145, 0}, {1416, 500});
    }
    SECTION("another line had a higher tax at the return") {
        set_class(1, "goods");
        owe(2);
        set_class(1, "books");
        has({1145, 0}, {1416, 0});
    }
    SECTION("its refund is taken back") {
        owe(1);
        const bool refunds_first = GENERATE(false, true);
        if (!refunds_first) set_class(1, "goods");
        const std::string id = refund_by_bank(1145).text("/refunds/0/id");
        set_class(1, refunds_first ? "goods" : "books");
        undo_refund(id);
        if (refunds_first) set_class(1, "books");
        has({1145, 0}, {1416, 0});
    }
}

TEST_CASE_METHOD(Accountant, "the rounding of an owed return stays within its line's price",
                 "[api][refunds]") {
    shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
    shop.staff.patch("/v1/books/2", R"({"stock": 2})").expect(200);
    shop.settle();
    by_card(R"({"lines": [{"item": 1, "quantity": 2}, {"item": 2, "quantity": 2}]})");
    owe(1);
    post("tax-class", R"({"item": 2, "tax_class": "books"})").expect(200);
    post("tax-class", R"({"item": 1, "tax_class": "goods"})").expect(200);
    CHECK(rows("tax")["19"].takings == 2547);
}

TEST_CASE_METHOD(Accountant, "a refund that is taken back leaves the rows that it has by then",
                 "[api][refunds]") {
    place(book_and_map);
    SECTION("an adjustment has given it to the book") {
        pay(2260);
        const std::string id = refund(200).text("/refunds/0/id");
        post("adjustments", R"({"item": 1, "amount": -200})").expect(201);
        take_back(2, 1190);
        undo_refund(id);
        has({870, 0}, {1190, 1190}, {200, 0});
    }
    SECTION("it has repaid a payment that is taken back first") {
        pay(2260);
        pay(300, "cash");
        const std::string id = take_back(2, 1490).text("/refunds/0/id");
        shop.staff.remove(path + "/payment").expect(200);
        undo_refund(id);
        has({1070, 0}, {1190, 1190});
    }
    SECTION("it has given back a part payment") {
        pay(2000);
        const std::string id = refund(500).text("/refunds/0/id");
        owe(2);
        refund(100);
        undo_refund(id);
        has({1070, 0}, {930, 100});
    }
}

TEST_CASE_METHOD(Accountant, "a corrected class takes along the refund of its own line", "[api][refunds]") {
    path =
        shop.staff.new_key()
            .post(
                "/v1/sales",
                R"({"lines": [{"item": 1, "cost": 1000}, {"item": 1, "cost": 500}], "payments": [{"method": "cash"}]})")
            .expect(201)
            .header("Location");
    post("returns", R"({"lines": [{"line": 1}], "refund": "later"})").expect(201);
    post("returns", R"({"lines": [{"line": 2}], "refund": 500})").expect(201);
    post("tax-class", R"({"line": 2, "tax_class": "goods"})").expect(200);
    CHECK(rows("tax") == Rows{{"7", {1000, 0}}, {"19", {500, 500}}});
}

TEST_CASE_METHOD(Accountant, "a refund that is forgotten leaves all rows in proportion", "[api][refunds]") {
    place(book_and_map);
    pay(1500);
    const std::string id = take_back(2, 700).text("/refunds/0/id");
    constexpr std::size_t small_refunds = 89;
    for (std::size_t made = 0; made < small_refunds; ++made)
        refund(7);
    post("payment").expect(200);
    const bool forgets = GENERATE(false, true);
    for (std::size_t made = 1 + small_refunds; made < shop::RefundRows::changes_max + (forgets ? 1 : 0);
         ++made)
        post("adjustments", R"({"item": 1, "amount": -1})").expect(201);
    undo_refund(id);
    // The book has refunds of 623, and the map of 700.
    CHECK(rows("tax")["19"].refunds == (forgets ? 330 : 0));
}

TEST_CASE_METHOD(Accountant, "by supply, a payment takes back only a write-off that was a refund",
                 "[api][refunds]") {
    place(book_and_map);
    pay(1130);
    const bool ships_first = GENERATE(false, true);
    if (ships_first) post("shipment").expect(200);
    post("adjustments", R"({"write_off": true})").expect(201);
    if (!ships_first) post("shipment").expect(200);
    const Rows before = rows("tax" + by_supply);
    pay(1130);
    has({1070, 0}, {1190, 0}, {}, by_supply);
    shop.staff.remove(path + "/payment").expect(200);
    CHECK(rows("tax" + by_supply) == before);
}

/// An order of three books and two maps with shipping, and random changes of it.
struct Story : Accountant {
    using Change = std::pair<std::string, std::string>; ///< the path, and the body; none: DELETE

    /// Equal seeds give equal changes, whatever the `methods` of the payments are.
    Story(std::uint64_t seed, std::vector<std::string> methods)
        : random_(seed), methods_(std::move(methods)) {
        if (seed % 2 == 0) shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
        shop.staff.patch("/v1/books/2", R"({"stock": 5})").expect(200);
        shop.settle();
        place(R"({"delivery": "post", "lines": [{"item": 1, "quantity": 3}, {"item": 2, "quantity": 2}]})");
    }
    Change next() {
        const std::string amount = one_of({"200", "700", "1190", "2500"}), item = one_of({"1", "2"});
        const std::string copy = R"({"lines": [{"item": )" + item + R"(}], "refund": )";
        const std::string payment = R"({"for_returns": false, "amount": )" + amount + R"(, "method": ")" +
                                    methods_[changes_++ % methods_.size()] + R"("})";
        const std::string tax_class = one_of({"books", "goods"});
        const std::vector<Change> changes{
            {"payment", payment},
            {"payment", payment},
            {"payment", one_of({payment, ""})},
            {"returns", copy + one_of({R"("later")", "0", amount, amount}) + "}"},
            {"returns", R"({"lines": [], "refund": )" + amount + "}"},
            {"adjustments", one_of({R"({"item": 1, "amount": -107})", R"({"write_off": true})"})},
            {"tax-class", R"({"item": )" + item + R"(, "tax_class": ")" + tax_class + R"("})"},
            {one_of({"undo", "undo", "shipment", "cancellation"}), "{}"}};
        return changes[random_.below(changes.size())];
    }
    /// False: the order's state does not allow it.
    bool make(const Change& change) {
        const auto& [step, body] = change;
        told.append(step).append(" ").append(body) += "\n";
        INFO(told);
        const auto status = (body.empty() ? shop.staff.remove(path + "/" + step) : post(step, body)).status();
        REQUIRE((status < 300 || status == 409));
        return status < 300;
    }
    Json order() const { return parse(shop.staff.get(path).response.body); }
    std::vector<Rows> all_rows() const {
        return {rows("tax"), rows("book"), rows("tax" + by_supply), rows("book" + by_supply)};
    }
    void audit() const {
        ctl::JournalAudit audit;
        const Json entries = shop.peer.at("order-0").all("/v1/journal?limit=1000", "entries");
        for (const Json& entry : entries.as_array())
            audit.add_entry(
                record::parse_json<shop::Entry>(filled("$", entry), record::Source::own).value.value());
        CAPTURE(told, audit.states().faults().kept);
        REQUIRE(audit.states().faults().count == 0);
    }
    std::size_t below(std::size_t count) { return random_.below(count); }

    std::string told;

private:
    std::string one_of(const std::vector<std::string>& texts) { return texts[below(texts.size())]; }

    base::Random random_;
    std::vector<std::string> methods_;
    std::size_t changes_ = 0;
};

TEST_CASE("after any changes, no row has refunds below 0, and an undo restores all rows",
          "[api][refunds][heavy]") {
    const std::uint64_t seed = GENERATE(range(1U, 9U));
    Story story(seed, {"bank", "cash"});
    std::vector<Rows> before = story.all_rows();
    for (int steps = 0; steps < 30; ++steps) {
        Story::Change change = story.next();
        const Json order = story.order();
        if (const Json* refunds = order.as_object().if_contains("refunds");
            refunds != nullptr && !refunds->as_array().empty() && story.below(8) == 0) {
            const Json& id = refunds->at(story.below(refunds->as_array().size())).at("id");
            change = {"refunds/" + std::string(id.as_string()), ""};
        }
        if (!story.make(change)) continue;
        const std::vector<Rows> after = story.all_rows();
        CAPTURE(seed, story.told);
        for (const Rows& rows : after)
            for (const auto& [name, money] : rows) {
                CAPTURE(name, money);
                REQUIRE((money.refunds >= 0 && money.takings >= money.refunds));
            }
        const std::string& step = change.first;
        if ((step == "returns" || step == "adjustments" || step == "cancellation") && story.below(3) == 0) {
            REQUIRE(story.make({"undo", "{}"}));
            REQUIRE(story.all_rows() == before);
        } else {
            before = after;
        }
    }
    story.audit();
}

TEST_CASE("the methods of the payments change neither the balance nor the rows", "[api][refunds][heavy]") {
    const std::uint64_t seed = GENERATE(1U, 2U, 3U, 4U, 224U, 232U, 346U, 1914U);
    Story one(seed, {"bank"}), three(seed, {"bank", "cash", "card"});
    for (int steps = 0; steps < 30; ++steps) {
        const bool is_made = one.make(one.next());
        const bool is_made_too = three.make(three.next());
        CAPTURE(seed, three.told);
        REQUIRE(is_made == is_made_too);
        REQUIRE(one.order().at("balance") == three.order().at("balance"));
        REQUIRE(one.all_rows() == three.all_rows());
    }
    three.audit();
}

TEST_CASE_METHOD(Accountant, "whichever refunds fail or are taken back, the money keeps its rate",
                 "[api][refunds][heavy]") {
    const std::uint64_t seed = GENERATE(1U, 17U, 23U, 57U, 82U, 128U, 141U, 180U, 198U);
    base::Random random(seed);
    const auto one_of = [&](const std::vector<std::string>& texts) {
        return texts[random.below(texts.size())];
    };
    shop.staff.patch("/v1/books/2", R"({"stock": 5})").expect(200);
    shop.settle();
    by_card(R"({"delivery": "post", "lines": [{"item": 1, "quantity": 3}, {"item": 2, "quantity": 2}]})");
    post("shipment").expect(200);
    const Rows paid = rows("book");
    std::string told;
    // False: no refund stands.
    const auto end_refund = [&] {
        std::vector<std::pair<Json, std::size_t>> standing; // with its place at Stripe
        std::size_t place = 0;
        const Json order = parse(shop.staff.get(path).response.body);
        if (const Json* refunds = order.as_object().if_contains("refunds"))
            for (const Json& one : refunds->as_array()) {
                if (!one.as_object().contains("failed")) standing.emplace_back(one, place);
                if (one.at("method") == "stripe") ++place;
            }
        if (standing.empty()) return false;
        const auto& [one, at] = standing[random.below(standing.size())];
        told += filled("end $\n", one);
        if (one.at("method") == "stripe")
            fail(at);
        else
            undo_refund(std::string(one.at("id").as_string()));
        return true;
    };
    for (int steps = 0; steps < 12 || end_refund(); ++steps) {
        if (steps < 12 && (random.below(3) > 0 || !end_refund())) {
            const std::string copy = R"({"lines": [{"item": )" + one_of({"1", "2"}) + R"(}], "refund": )";
            const std::string money =
                one_of({"200", "700", "1190"}) + one_of({"}", R"(, "method": "bank"})"});
            const std::string body = one_of({copy + R"("later"})", copy + one_of({"0}", money, money}),
                                             R"({"lines": [], "refund": )" + money});
            const auto status = post("returns", body).status();
            REQUIRE((status == 201 || status == 409));
            if (status == 201) told += body + "\n";
        }
        shop.settle();
        CAPTURE(seed, told);
        Rows all = rows("tax");
        REQUIRE(all["none"].takings == all["none"].refunds);
    }
    CAPTURE(seed, told);
    REQUIRE(rows("book") == paid);
}

} // namespace bookstore::api::refund_rows_test
