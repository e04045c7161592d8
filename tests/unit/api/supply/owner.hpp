#pragma once

/// \file
/// A shop whose owner books deliveries and reads the stock's value.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::value_test {

using Where = std::source_location;

inline const std::string untaxed =
    "[shop]\ncurrency = EUR\ntime-zone = Europe/Berlin\n[checkout]\npayment = later\n"
    "payment = stripe\nurl = https://books.example\ndelivery = pickup 0\n";
inline const std::string shelves = "id,title,topic,price,stock,isbn,supplier,minimum\n"
                                   "1,Tides,sea,20.00,0,9781000000016,Quay,3\n"
                                   "2,=Maps,land,10.70,4,,Quay,0\n"
                                   "3,Dunes,land,5.00,2,,,0\n";

/// The shop begins on 2026-01-31.
struct Owner {
    explicit Owner(ShopOptions options = {.settings = untaxed}) : shop((options.books = shelves, options)) {
        shop.staff.patch("/v1/settings", R"({"staff_payments": ["bank", "cash"]})").expect(200);
    }

    Answer post(std::string_view target, std::string_view body = "{}") const {
        return shop.staff.repeating().new_key().post(target, body);
    }
    /// `terms` has further members of the change.
    Answer receive(int item, std::int64_t copies, const std::string& terms, const std::string& reason = "",
                   const std::string& query = "") const {
        const std::string change = merged(filled(R"({"item": $, "delta": $})", item, copies), terms);
        return post("/v1/stock-changes" + query,
                    filled(R"({"delivery": true, "reason": $, "changes": [$]})", reason, parse(change)));
    }
    void count(int item, int copies) const {
        post("/v1/stock-changes", filled(R"({"changes": [{"item": $, "counted": $}]})", item, copies))
            .expect(200);
    }
    /// Returns the order's path.
    std::string sell(int item, int copies, int cost) const {
        const std::string sale =
            filled(R"({"lines": [{"item": $, "quantity": $, "cost": $}], "payments": [{"method": "cash"}]})",
                   item, copies, cost);
        return filled("/v1/orders/$", post("/v1/sales", sale).expect(201).number("/order"));
    }
    std::int64_t import(const std::string& purpose, const std::string& rows,
                        const std::string& more = "{}") const {
        const std::string batch = merged(filled(R"({"purpose": $, "books": $})", purpose, parse(rows)), more);
        return post("/v1/book-batches?confirm=repeated-delivery,purchase-price", batch)
            .expect(200)
            .number("/import");
    }
    std::int64_t book_note(int copies, int price, const std::string& more = "{}") const {
        return import("delivery", filled(R"([{"id": 1, "stock": $, "purchase_price": $}])", copies, price),
                      more);
    }
    void undo(std::int64_t id) const {
        post(filled("/v1/imports/$/undo", id)).expect(200, R"({"undone": true})");
    }
    Answer supply(int item, const std::string& patch) const {
        return shop.staff.patch(filled("/v1/books/$/supply", item), patch);
    }

    Answer stock(const std::string& query = "") const {
        return shop.staff.repeating().get("/v1/reports/stock?" + query);
    }
    Answer margins(const std::string& query = "") const {
        return shop.staff.repeating().get("/v1/reports/margins?from=2026-01-31&to=2026-02-02" + query);
    }
    /// Of book 1.
    void is_worth(std::int64_t copies, std::int64_t value, Where where = Where::current()) const {
        stock("topic=sea")
            .expect(
                200,
                filled(R"({"total": {"copies": $, "value": $, "copies_without_value": 0}})", copies, value),
                where);
    }
    void has_margin(int copies, int sales, int value, Where where = Where::current()) const {
        margins().expect(200,
                         filled(R"({"total": {"copies": $, "sales": $, "purchase_value": $, "margin": $}})",
                                copies, sales, value, sales - value),
                         where);
    }
    void next_day() { shop.skip(std::chrono::days(1)); }

    Shop shop;
};

} // namespace bookstore::api::value_test
