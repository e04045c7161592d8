/// \file
/// Returns whose refund is owed, beside other refunds and corrected taxes.
#include "unit/api/accountant.hpp"

namespace bookstore::api::owed_returns_test {

using namespace counter;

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

} // namespace bookstore::api::owed_returns_test
