#pragma once

/// \file
/// The clients of a shop with a checkout. They only record their requests and the answers, which
/// the checkers examine in the end.

#include "sim/shop/client.hpp"
#include "sim/shop/stripe.hpp"

namespace bookstore::shopsim {

class CheckoutClient : private Caller {
public:
    /// Both outlive the client.
    CheckoutClient(ClientContext& context, SimStripe& stripe, std::uint64_t number)
        : Caller(context, number), stripe_(stripe) {}

    /// Checks out again and again, without a credential, until `stopped`.
    boost::asio::awaitable<void> run_customer(const bool& stopped);
    /// Works on reservations, orders and payments until `stopped`.
    boost::asio::awaitable<void> run_staff(const bool& stopped);
    /// Reads all orders, checkouts and payments without an order.
    boost::asio::awaitable<void> read_everything(std::vector<std::uint64_t> orders);

private:
    using Kind = Exchange::Kind;

    boost::asio::awaitable<void> check_out();
    boost::asio::awaitable<void> follow_checkout(Exchange checkout);
    /// Returns whether the customer pays at once.
    bool plan_payment(const std::string& url);
    boost::json::object random_cart();

    boost::asio::awaitable<void> random_work();
    boost::asio::awaitable<void> reserve();
    boost::asio::awaitable<void> close_reservation();
    boost::asio::awaitable<void> change_order();
    boost::asio::awaitable<void> force_release();
    boost::asio::awaitable<void> resolve_payment();
    Exchange random_return(const boost::json::object& order);

    /// Retries until there is an outcome, at most Scenario::attempts_max times, and records it.
    boost::asio::awaitable<Exchange> send(Exchange exchange);
    Exchange about(Kind kind, std::uint64_t id, std::string key = {}) const;
    std::string new_key();

    SimStripe& stripe_;
    bool is_staff_ = true;
    std::vector<std::string> reservations_; ///< their keys
};

/// The personal data that is sent under the key of a checkout.
std::string customer_name(const std::string& key);
std::vector<shop::Line> lines_in(const boost::json::object& body);
std::int64_t shipping_for(const boost::json::object& body);
std::string describe(const Exchange& exchange);

} // namespace bookstore::shopsim
