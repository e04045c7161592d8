#pragma once

/// \file
/// The documents of POST /v1/order-payments, by which one payment settles several orders.

#include <set>

#include <bookstore/shop/checkout.hpp>

namespace bookstore::roles::json {

struct JointPayment {
    static constexpr std::int64_t orders_max = 100;

    std::vector<shop::OrderNumber> orders;
    std::string method{shop::money_method::bank};
    std::string date = {};
    std::vector<std::int64_t> balances = {}; ///< expected for each order; a mismatch skips that order
    static constexpr auto fields() {
        return list(field("orders", &JointPayment::orders, {.min = 1, .max = orders_max}),
                    field("method", &JointPayment::method, {.optional = true}),
                    field("date", &JointPayment::date, {.min = 10, .max = 10, .optional = true}),
                    field("balances", &JointPayment::balances, {.max = orders_max, .optional = true}));
    }
    record::Problem problem() const {
        if (std::set(orders.begin(), orders.end()).size() < orders.size())
            return "orders must not have a number twice";
        if (!balances.empty() && balances.size() != orders.size())
            return "balances must have one for each order";
        return shop::problem_with_method(method);
    }
};

/// Has either `amount` or `problem`.
struct PaidOrder {
    shop::OrderNumber order{};
    std::optional<std::int64_t> amount = {};
    std::string problem = {}; ///< why the order has taken no payment
    static constexpr auto fields() {
        return list(field("order", &PaidOrder::order),
                    field("amount", &PaidOrder::amount, {.optional = true}),
                    field("problem", &PaidOrder::problem, {.optional = true}));
    }
};

struct PaidOrders {
    std::vector<PaidOrder> orders;
    static constexpr auto fields() { return list(field("orders", &PaidOrders::orders)); }
};

} // namespace bookstore::roles::json
