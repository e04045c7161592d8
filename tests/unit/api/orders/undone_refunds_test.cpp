/// \file
/// The debts that return when the staff takes a refund back.
#include "unit/api/accountant.hpp"

namespace bookstore::api::undone_refunds_test {

using namespace counter;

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

TEST_CASE_METHOD(Accountant, "each method of a refund has its share of all copies", "[api][refunds]") {
    place(book_and_map);
    pay(1130);
    pay(1130, "cash");
    post("shipment").expect(200);
    undo_refund(post("returns", R"({"refund": 2260})").expect(201).text("/refunds/0/id"));
    has({1070, 535}, {1190, 595});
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
        shows(R"({"balance": -1190, "flags": ["refund_due"]})");
        has({1070, 0}, {1190, 0}, {500, 500});
    }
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

TEST_CASE_METHOD(Accountant, "a duplicate has paid for another copy when the first refund is taken back",
                 "[api][refunds]") {
    place(R"({"lines": [{"item": 1, "quantity": 3}, {"item": 2}]})");
    pay(4400);
    post("shipment").expect(200);
    SECTION("that copy was exchanged") {
        const bool exchanges_first = GENERATE(false, true);
        if (exchanges_first) take_back(1, 0);
        owe(2);
        const std::string id = refund(1190).text("/refunds/0/id");
        refund(1190);
        if (!exchanges_first) take_back(1, 0);
        undo_refund(id);
        shows(R"({"balance": 0})");
    }
    SECTION("the refund of that copy is owed") {
        const std::string id = take_back(2, 1190).text("/refunds/0/id");
        refund(1190);
        owe(1);
        undo_refund(id);
        shows(R"({"balance": -1070, "flags": ["refund_due"]})");
    }
    has({3210, 0}, {1190, 1190});
}

TEST_CASE_METHOD(Accountant, "the right refund has paid the rest of the debt, too", "[api][refunds]") {
    place(book_and_map);
    pay(2260);
    post("shipment").expect(200);
    SECTION("and an exchanged copy") {
        take_back(1, 0);
        owe(2);
        const std::string id = refund(1070).text("/refunds/0/id");
        refund(1190);
        undo_refund(id);
    }
    SECTION("the wrong one came with a copy") {
        pay(300);
        const std::string id = take_back(2, 1280).text("/refunds/0/id");
        refund(1190);
        undo_refund(id);
        shows(R"({"balance": -300})");
        refund(300);
    }
    SECTION("the wrong one went by two methods") {
        pay(300, "cash");
        const Answer wrong = take_back(2, 1190);
        refund_by_bank(1070);
        undo_refund(wrong.text("/refunds/0/id"));
        undo_refund(wrong.text("/refunds/1/id"));
        shows(R"({"balance": -420})");
        refund(420);
    }
    SECTION("the right one goes by two methods") {
        take_back(1, 0);
        owe(2);
        pay(300, "cash");
        const std::string id = refund_by_bank(1400).text("/refunds/0/id");
        refund(1070);
        undo_refund(id);
        refund(420);
    }
    SECTION("after two wrong ones") {
        if (GENERATE(false, true)) take_back(1, 0);
        owe(2);
        const std::string first = refund(1190).text("/refunds/0/id"),
                          second = refund(100).text("/refunds/1/id");
        refund(900);
        undo_refund(first);
        undo_refund(second);
        refund(290);
    }
    shows(R"({"balance": 0})");
    CHECK(rows("tax")["7"] == Money{1070, 0});
}

TEST_CASE_METHOD(Accountant, "a duplicate of a repetition has paid for another copy", "[api][refunds]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    take_back(1, 0);
    take_back(2, 500);
    fail(0);
    const std::string id = refund_by_bank(500).text("/refunds/1/id");
    refund_by_bank(500);
    undo_refund(id);
    shows(R"({"balance": 0})");
    has({1070, 0}, {1190, 500});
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

TEST_CASE("an entry has only the parts of refunds that it changes", "[api][refunds]") {
    constexpr int refunds = 12;
    counter::Counter till;
    till.shop.staff.patch("/v1/books/2", R"({"stock": 20})").expect(200);
    till.shop.staff.patch("/v1/books/1", R"({"stock": 20})").expect(200);
    const std::string lines = R"({"lines": [{"item": 1, "quantity": 20}, {"item": 2, "quantity": 20}]})";
    const std::int64_t order = till.place(lines).number("/order");
    till.post("payment").expect(200);
    till.post("shipment").expect(200);
    for (int i = 0; i < refunds; ++i)
        till.post("returns",
                  R"({"lines": [{"item": 1, "quantity": 1}, {"item": 2, "quantity": 1}], "refund": 2260})")
            .expect(201);
    till.post("undo").expect(200, filled(R"({"refunded": $})", (refunds - 1) * 2260));
    till.shop.staff.remove(till.path + "/refunds/" + till.shows("{}").text("/refunds/3/id")).expect(200);
    till.shop.restart_all();
    till.shows(filled(R"({"refunded": $, "balance": -2260})", (refunds - 2) * 2260));
    till.reports(filled(R"({"refunds": $})", (refunds - 2) * 2260));

    const std::string journal = till.shop.staff.get(filled("/v1/journal?order=$", order)).response.body;
    int parts = 0;
    for (std::size_t at = 0; (at = journal.find(R"({"refund":")", at + 1)) != std::string::npos;)
        ++parts;
    CHECK(parts == 2 * refunds);
}

} // namespace bookstore::api::undone_refunds_test
