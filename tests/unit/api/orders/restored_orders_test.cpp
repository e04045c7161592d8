/// \file
/// A backup copies the catalog first, and the orders afterwards. The shop sells in between.
#include <random>

#include <catch2/catch.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::restored_orders_test {

TEST_CASE_METHOD(counter::Counter, "a restore keeps the orders that came during its backup",
                 "[api][restore]") {
    std::mt19937 random(GENERATE(1U, 2U, 3U));
    shop.staff.patch("/v1/books/1", R"({"stock": 1000})").expect(200);
    const auto trade = [&] {
        for (int step = 0; step < 6; ++step) {
            const std::string copies = copies_of(1, static_cast<int>(random() % 3) + 1);
            const auto kind = random() % 5;
            if (kind == 0) shop.staff.post("/v1/orders", copies).expect(201);
            if (kind == 1) by_card(copies);
            if (kind >= 2) place(copies);
            if (kind == 3) post("payment").expect(200);
            if (kind == 4) post("cancellation").expect(200);
        }
    };
    const auto seen = [&] {
        const Json orders = shop.staff.all("/v1/orders?limit=100", "orders");
        std::string text = std::to_string(stock(1));
        for (const char* member : {"order", "status", "payment", "total", "customer"})
            text += each(orders, member);
        return text + filled("$", shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=method")
                                      .json("/total"));
    };
    trade();
    shop.back_up(trade);
    const std::string before = seen();
    const std::int64_t left = stock(1);
    shop.restore();
    CHECK(seen() == before);

    // The staff can go on with the last order, and a repeated checkout takes no further copy.
    shop.back_up([&] { place(copies_of(1, 2)); });
    shop.restore();
    shop.staff.key(key).post("/v1/checkouts", cart(merged(R"({"delivery": "pickup"})", copies_of(1, 2))));
    CHECK(stock(1) == left - 2);
    post("cancellation").expect(200);
    CHECK(stock(1) == left);
}

} // namespace bookstore::api::restored_orders_test
