#pragma once
/// \file
/// A shop with a book at 10.70 and 7 %, a map at 11.90 and 19 %, and shipping at 3.90.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::counter {

inline const std::string settings =
    "[shop]\ncurrency = EUR\ntime-zone = Europe/Berlin\n[checkout]\npayment = later\npayment = stripe\n"
    "url = https://books.example\ndelivery = pickup 0\ndelivery = post 3.90 DE AT\ntax = books 7\ntax = "
    "books 10 AT\ntax = goods 19\n";
inline const std::string test_key = "sk_test_stand_in";
inline const std::string any_invoice = "?confirm=incomplete-invoice";
inline const std::string book_and_map = R"({"lines": [{"item": 1}, {"item": 2}]})";

/// The steps concern the order that was placed last.
struct Counter {
    using Where = std::source_location;

    explicit Counter(const std::string& more = "", const std::string& stripe_key = ShopOptions().stripe_key)
        : shop({.settings = settings + more,
                .books = "id,title,topic,price,stock,tax_class,variant,isbn\n"
                         "1,Book,t,10.70,10,,signed,9781000000016\n"
                         "2,Map,t,11.90,1,Goods,,\n"
                         "3,Leaflet,t,0,10,,,\n",
                .stripe_key = stripe_key}) {}

    Answer place(const std::string& changes) {
        Answer made = check_out(shop, cart(merged(R"({"delivery": "pickup"})", changes))).expect(201);
        key = made.text("/key");
        if (made.text("/status") == "open") {
            session = stripe.sessions().back().id;
            REQUIRE(stripe.pay(session, shop.now()));
            shop.settle();
            made = shop.staff.get(made.header("Location"));
        }
        path = filled("/v1/orders/$", made.number("/order"));
        return made;
    }
    Answer by_card(const std::string& changes) { return place(merged(changes, R"({"payment": "stripe"})")); }
    /// The settings have no seller, so a step without a query confirms an incomplete invoice.
    Answer post(const std::string& step, std::string_view body = {}) const {
        return shop.staff.post(path + "/" + step + (step.contains('?') ? "" : any_invoice), body);
    }
    Answer shows(std::string_view pattern, Where where = Where::current()) {
        shop.settle();
        return shop.staff.get(path).expect(200, pattern, where);
    }
    void reports(const std::string& total, Where where = Where::current()) const {
        shop.staff.get("/v1/reports/sales?from=2026-01-01&to=2026-12-31&by=tax")
            .expect(200, R"({"total": )" + total + "}", where);
    }
    std::int64_t stock(int item) const {
        return shop.guest.get(filled("/v1/books/$", item)).number("/stock");
    }
    void restart_with(const std::string& changed) {
        shop.configure(changed);
        shop.restart_all();
    }

    Shop shop;
    outside::StripeStandIn& stripe = shop.outside.stripe;
    std::string path, key, session;
};

} // namespace bookstore::api::counter
