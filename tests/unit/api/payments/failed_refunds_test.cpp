/// \file
/// Refunds that fail at Stripe, and their repetitions.
#include "unit/api/accountant.hpp"

namespace bookstore::api::failed_refunds_test {

using namespace counter;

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

} // namespace bookstore::api::failed_refunds_test
