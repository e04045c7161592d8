#pragma once
/// \file
/// Settings and requests that most tests need.
#include "unit/api/shop.hpp"

namespace bookstore::api {

/// Further keys of [checkout] may follow.
inline const std::string pay_later = R"(
[shop]
currency = EUR
[checkout]
payment = later
url = https://books.example
delivery = pickup 0
delivery = post 3.90 DE AT
tax = books 7
tax = books 10 AT
tax = gifts 19
)";

inline const std::string home_address =
    R"({"line1": "Marktstraße 1", "city": "Köln", "postal_code": "50667", "country": "DE"})";

/// The body of a purchase, a reservation or a return, with the further members of `more`.
inline std::string copies_of(int item, int quantity = 1, std::string_view more = "{}") {
    return merged(filled(R"({"lines": [{"item": $, "quantity": $}]})", item, quantity), more);
}

/// The body of a checkout: one copy of book 1, by post, paid later, unless `changes` says otherwise.
inline std::string cart(std::string_view changes = "{}", std::string_view email = "reader@mail.example") {
    const std::string body =
        R"({"lines": [{"item": 1, "quantity": 1}], "delivery": "post", "payment": "later",
        "customer": {"name": "A Reader", "email": $, "address": )" +
        home_address + "}}";
    return merged(filled(body, email), changes);
}

inline Answer check_out(Shop& shop, std::string_view body = cart()) {
    return shop.guest.in_public().new_key().post("/v1/checkouts", body);
}

} // namespace bookstore::api
