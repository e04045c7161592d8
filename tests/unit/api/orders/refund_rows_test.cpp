/// \file
/// The rows of reports in which refunds count.
#include <bookstore/shop/refund_rows.hpp>

#include "unit/api/accountant.hpp"

namespace bookstore::api::refund_rows_test {

using namespace counter;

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

} // namespace bookstore::api::refund_rows_test
