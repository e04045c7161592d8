#pragma once

/// \file
/// The part of `audit` that compares the journal's payments and refunds with Stripe's.

#include <map>
#include <set>

#include <bookstore/services/outside/stripe.hpp>
#include <bookstore/shop/journal.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

/// Both sides of each payment. Pure.
class PaymentComparison {
public:
    /// `url` and `shop_id`: the shop's. Sessions of others count only when the journal has their payment.
    /// `is_live`: the key is a live one, so Stripe does not list the payments of the test mode.
    explicit PaymentComparison(std::string url, std::uint64_t shop_id = 0, bool is_live = false)
        : url_(std::move(url)), shop_id_(shop_id), is_live_(is_live) {}

    // All entries come first, then the sessions, then the refunds.
    void add(const shop::Entry& entry);
    void add(const outside::stripe::Session& session);
    void add(const outside::stripe::Refund& refund);

    std::vector<std::string> differences() const;
    std::size_t size() const { return payments_.size(); }

private:
    struct Side {
        std::int64_t amount = 0; ///< 0: this side does not have the payment
        std::string currency;
        std::int64_t refunded = 0;
    };
    struct Payment {
        Side shop, stripe;
        std::vector<std::string> uses; ///< "order 12", "a stray payment"
        bool is_with_staff = false;    ///< a stray payment that is unmatched or settled
        shop::OrderNumber order{};
        std::int64_t refunded_since_restore = 0; ///< at Stripe, on the shop's request
    };

    std::string url_;
    std::uint64_t shop_id_;
    bool is_live_;
    std::set<std::string> tests_; ///< ids of test-mode payments, which are not compared
    shop::EntryNumber restored_{};
    std::map<shop::OrderNumber, std::int64_t> unexplained_; ///< see shop::OrderView
    std::map<std::string, Payment> payments_;
};

/// All members are empty for a shop without Stripe.
struct PaymentAudit {
    std::vector<std::string> differences;
    std::string failure; ///< the reason why the comparison could not be made
    std::string summary; ///< ", 12 payments at Stripe"
};

/// Payments and refunds take a moment to reach the other side, so a difference counts only when it lasts
/// until `deadline`.
boost::asio::awaitable<PaymentAudit> audit_payments(Context& context, base::TimePoint deadline);

} // namespace bookstore::ctl
