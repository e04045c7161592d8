#pragma once

/// \file
/// The clients of a shop with a checkout. They only record their requests and the answers, which
/// the checkers examine in the end.

#include "sim/shop/client.hpp"
#include "sim/shop/stripe.hpp"

namespace bookstore::shopsim {

/// The name in checkouts that must be refused.
inline constexpr std::string_view refused_customer = "A customer without an order";

class CheckoutClient : private Client {
public:
    /// Both outlive the client.
    CheckoutClient(ClientContext& context, SimStripe& stripe, std::uint64_t number)
        : Client(context, number), stripe_(stripe) {}

    /// Checks out again and again, without a credential, until `stopped`.
    boost::asio::awaitable<void> run_customer(const bool& stopped);
    /// Browses, checks out and reads the order, always at `frontend`, until `stopped`.
    boost::asio::awaitable<void> run_regular(HostId frontend, const bool& stopped);
    /// Works on reservations, orders and payments until `stopped`.
    boost::asio::awaitable<void> run_staff(const bool& stopped);
    /// Reads all orders, checkouts and payments without an order.
    boost::asio::awaitable<void> read_everything(std::vector<std::uint64_t> orders);
    /// Refunds or settles the unmatched payments.
    boost::asio::awaitable<void> resolve_payments();
    /// Repeats the failed refunds of cancelled orders.
    boost::asio::awaitable<void> refund_again(std::vector<std::uint64_t> orders);
    /// `frontend` has accepted `event` of Stripe. If it tells of a payment, its checkout must have ended.
    boost::asio::awaitable<void> read_event_back(HostId frontend, http::Request event);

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
    /// Repeats or dismisses a failed mail.
    boost::asio::awaitable<void> resolve_mail();
    /// Empty without an answer.
    boost::asio::awaitable<boost::json::array> unsent_mails(HostId frontend);
    /// `order` is an answer that shows a customer.
    boost::asio::awaitable<void> edit_customer(boost::json::object order);
    boost::asio::awaitable<void> read_accounts();
    Exchange random_change(const boost::json::object& order);
    /// `order` allows the action.
    Exchange random_mending(const boost::json::object& order, std::string_view action);
    Exchange random_return(const boost::json::object& order);

    /// Retries until there is an outcome, at most Scenario::attempts_max times, and records it.
    /// The first attempt goes to `frontend`, if that is given.
    boost::asio::awaitable<Exchange> send(Exchange exchange, std::optional<HostId> frontend = std::nullopt);
    /// Caller::read_back() with this request. Returns the answer; empty: there is none.
    boost::asio::awaitable<boost::json::object> read_elsewhere(Exchange wanted);
    Exchange about(Kind kind, std::uint64_t id, std::string key = {}) const;
    std::string new_key();

    SimStripe& stripe_;
    bool is_staff_ = true;
    std::vector<std::string> reservations_; ///< their keys
};

/// The name and the e-mail address that are sent under the key of a checkout or a correction.
boost::json::object customer_with(const std::string& key);
std::vector<shop::Line> lines_in(const boost::json::object& body);
std::int64_t shipping_for(const boost::json::object& body, std::int64_t postage);
std::string describe(const Exchange& exchange);

} // namespace bookstore::shopsim
