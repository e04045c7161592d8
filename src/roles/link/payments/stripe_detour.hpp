#pragma once

/// \file
/// A frontend that cannot connect to Stripe lets another frontend make its calls (docs/design/payments.md).

#include <bookstore/protocol/methods.hpp>
#include <bookstore/roles/group/node.hpp>
#include <bookstore/services/outside/network.hpp>

namespace bookstore::roles::payments {

/// Thread: the loop. Outlives its calls.
class StripeDetour final : public outside::Network {
public:
    /// Takes the place of `node.outside` if the shop uses Stripe, and passes all other calls on to it.
    explicit StripeDetour(NodeContext& node);

    void start();
    void stop();

    boost::asio::awaitable<outside::Reply> call(outside::HttpCall request, base::TimePoint deadline) override;
    boost::asio::awaitable<outside::Reply> send(cluster::MailSettings server, outside::Mail mail,
                                                base::TimePoint deadline) override {
        return node_.outside->send(std::move(server), std::move(mail), deadline);
    }

private:
    struct Race;

    /// `tries_here_first`: also if this host could not connect the last time.
    boost::asio::awaitable<outside::Reply> route(outside::HttpCall request, bool tries_here_first,
                                                 base::TimePoint deadline);
    void begin_attempt(const std::shared_ptr<Race>& race);
    void go_on(const std::shared_ptr<Race>& race);
    boost::asio::awaitable<void> attempt(std::shared_ptr<Race> race, std::optional<net::Endpoint> host);
    /// Nothing: `other` has no answer from Stripe.
    boost::asio::awaitable<std::optional<outside::Reply>>
    call_through(net::Endpoint other, outside::HttpCall request, base::TimePoint deadline);
    boost::asio::awaitable<outside::Reply> call_here(outside::HttpCall request, base::TimePoint deadline);
    Call<StripeAnswer> call_for_other(StripeCall wanted, base::TimePoint deadline);
    std::vector<net::Endpoint> other_frontends() const;
    void schedule_probe();
    boost::asio::awaitable<void> probe();

    NodeContext node_;
    prometheus::Gauge& failing_;
    bool is_cut_off_ = false;   ///< this host's last call could not connect
    net::Endpoint last_helper_; ///< is asked before the other frontends
    bool is_stopped_ = false;
    std::unique_ptr<base::Timer> probe_timer_; ///< null: no probe is due
    base::LogLimit log_limit_{std::chrono::minutes(10)};
};

} // namespace bookstore::roles::payments
