#pragma once
/// \file
/// The counter's shop, with short steps for money, and the rows of its reports.
#include <map>
#include <ostream>

#include "unit/api/counter.hpp"

namespace bookstore::api::counter {

struct Money {
    std::int64_t takings = 0, refunds = 0;
    bool operator==(const Money&) const = default;
};
inline std::ostream& operator<<(std::ostream& out, const Money& money) {
    return out << "{" << money.takings << ", " << money.refunds << "}";
}
struct Rows : std::map<std::string, Money> {
    using map::map;
};
inline std::ostream& operator<<(std::ostream& out, const Rows& rows) {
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

inline const std::string by_supply = "&basis=supply";

} // namespace bookstore::api::counter
