#pragma once

/// \file
/// The JSON documents of reservations and checkouts in docs/openapi.json.

#include <bookstore/protocol/json.hpp>

namespace bookstore::roles::json {

/// POST /v1/reservations.
struct NewReservation : shop::Reserve {
    static constexpr auto fields() { return record::slice<1, 3>(Reserve::fields()); }
};

struct ShownReservation {
    std::string reservation;
    std::vector<shop::SoldLine> lines;
    std::int64_t total = 0;
    base::WallTime expires_at{};
    static constexpr auto fields() {
        using R = ShownReservation;
        return list(field("reservation", &R::reservation), field("lines", &R::lines),
                    field("total", &R::total), field("expires_at", &R::expires_at));
    }
};

/// POST /v1/orders, for reserved copies.
struct ReservedOrder {
    std::string reservation;
    std::optional<std::int64_t> expected_total = {};
    static constexpr auto fields() {
        return list(field("reservation", &ReservedOrder::reservation,
                          {.min = 1, .max = base::limits::idempotency_key_bytes_max}),
                    field("expected_total", &ReservedOrder::expected_total, {.min = 0, .optional = true}));
    }
};

/// POST /v1/quotes.
struct NewQuote {
    std::vector<shop::Line> lines;
    std::string delivery = {}, country = {};
    static constexpr auto fields() {
        return list(field("lines", &NewQuote::lines, shop::lines_rules),
                    field("delivery", &NewQuote::delivery, {.max = 100, .optional = true}),
                    field("country", &NewQuote::country, {.min = 2, .max = 2, .optional = true}));
    }
    record::Problem problem() const { return shop::problem_with(lines); }
};

/// POST /v1/checkouts. `delivery` and `payment` may be left out when the shop has only one.
struct NewCheckout {
    std::vector<shop::Line> lines;
    std::string delivery = {}, payment = {};
    std::optional<std::int64_t> expected_total = {};
    std::optional<shop::Customer> customer = {}; ///< only the staff may leave it out
    static constexpr auto fields() {
        using C = NewCheckout;
        constexpr record::Rules name{.max = 100, .optional = true};
        return list(field("lines", &C::lines, shop::lines_rules), field("delivery", &C::delivery, name),
                    field("payment", &C::payment, name),
                    field("expected_total", &C::expected_total, {.min = 0, .optional = true}),
                    field("customer", &C::customer, {.optional = true}));
    }
    record::Problem problem() const { return shop::problem_with(lines); }
};

struct ShownCheckout : shop::CheckoutTerms {
    shop::EntryNumber id{};
    std::string key, status;
    shop::OrderNumber order{};
    std::string payment_url;
    std::optional<base::WallTime> expires_at;
    std::vector<shop::OrderLine> lines;
    std::int64_t total = 0;
    static constexpr auto fields() {
        using C = ShownCheckout;
        constexpr record::Rules optional{.optional = true};
        return list(field("checkout", &C::id), field("key", &C::key), field("status", &C::status),
                    field("order", &C::order, optional), field("payment_url", &C::payment_url, optional),
                    field("expires_at", &C::expires_at, optional), field("lines", &C::lines),
                    field("total", &C::total)) +
               record::slice<0, record::original_count<CheckoutTerms>>(CheckoutTerms::fields());
    }
};

struct CheckoutPage {
    std::vector<ShownCheckout> checkouts;
    std::optional<shop::EntryNumber> next = {};
    static constexpr auto fields() {
        return list(field("checkouts", &CheckoutPage::checkouts), field("next", &CheckoutPage::next));
    }
};

} // namespace bookstore::roles::json
