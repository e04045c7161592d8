#pragma once

/// \file
/// A stand-in for the part of Stripe that the shop uses, for tests, the simulator and the demo. It moves no
/// money. Pure: the time is a parameter.

#include <bookstore/services/outside/network.hpp>

namespace bookstore::outside {

class StripeStandIn {
public:
    struct Options {
        std::string secret_key = "sk_test_stand_in", webhook_secret = "whsec_test_stand_in";
        std::string url = {};                             ///< its own, for the addresses of payment pages
        std::int64_t requests_per_second = 25;            ///< for each endpoint; then 429. 0: no limit
        base::Duration key_time = std::chrono::hours(24); ///< of idempotency keys
        std::string id_prefix = {}; ///< keeps its ids apart from those of another stand-in
    };
    /// The ways in which accounts differ.
    struct Behaviour {
        std::string refusal = {};   ///< the code with which new sessions are refused
        std::string forbidden = {}; ///< an endpoint that the key has no right to: "GET /v1/disputes"
        bool thin_events = false;
        std::size_t evidence_bytes = 0; ///< in each dispute
        bool managed_payments = false;  ///< on for each session that does not switch it off
        bool lacks_funds = false;       ///< new refunds are pending until finish_refund() or fail_refund()
        std::vector<std::string> broken_payments = {}; ///< refunding these payments fails with 500
    };
    struct Refund {
        std::string id, ours; ///< `ours`: metadata[refund]; empty when it was made in the dashboard
        std::int64_t amount = 0;
        std::string status; ///< pending, succeeded or failed
    };
    struct Line {
        std::string name;
        std::int64_t quantity = 0, unit_amount = 0;
    };
    /// Amounts are Stripe's, and the currency is in lower case.
    struct Session {
        std::string id, url, checkout; ///< `checkout`: metadata[checkout]
        std::string status;            ///< open, complete or expired
        bool paid = false;
        std::string payment_id, currency;
        std::int64_t amount = 0;
        std::vector<Refund> refunds;
        bool failed = false; ///< its delayed payment
        std::string dispute; ///< the status of the last one, if there is one
        std::vector<Line> lines;
        std::string success_url, cancel_url;
    };

    explicit StripeStandIn(Options options);
    ~StripeStandIn();

    /// Answers a request to the API. Only the path and the query of its `url` count.
    Reply answer(const HttpCall& call, base::WallTime now);

    Behaviour& behaviour();
    /// The number of GET requests so far. Stripe allows a small account 10,000 a month.
    std::uint64_t reads() const;
    /// Payments, less lost disputes and the refunds that have not failed. There are no fees and no payouts.
    std::int64_t balance(const std::string& currency) const;

    // The actions of customers, banks and the dashboard. False: the session's state does not allow it.

    /// `delayed`: the session completes unpaid, as with a direct debit; settle() follows.
    bool pay(const std::string& session, base::WallTime now, bool delayed = false);
    bool settle(const std::string& session, bool succeeds, base::WallTime now);
    bool refund(const std::string& session, std::int64_t amount, base::WallTime now);
    bool fail_refund(const std::string& session, const std::string& refund, base::WallTime now);
    bool finish_refund(const std::string& session, const std::string& refund, base::WallTime now);
    /// Changes the last dispute, or opens one about the whole payment. An `amount` opens a further one.
    bool dispute(const std::string& session, const std::string& status, base::WallTime now,
                 std::int64_t amount = 0);

    /// The bodies of the events since the last call. The caller delivers them.
    std::vector<std::string> take_events(base::WallTime now);
    /// The header Stripe-Signature for a delivery of `event`.
    std::string signature(const std::string& event, base::WallTime now) const;

    /// In the order of their creation.
    std::vector<Session> sessions() const;
    std::optional<Session> find(const std::string& session) const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::outside
