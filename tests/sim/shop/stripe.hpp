#pragma once

/// \file
/// Stripe behind an unreliable network, with the banks and the dashboard that act on its sessions.

#include <bookstore/services/outside/stand_in.hpp>

#include "sim/shop/mail_server.hpp"
#include "sim/shop/network.hpp"

namespace bookstore::shopsim {

class SimStripe {
public:
    using Session = outside::StripeStandIn::Session;

    struct Hooks {
        /// Posts an event to a frontend, and calls `done` with the status; 0: no answer.
        std::function<void(http::Request event, std::function<void(int)> done)> post;
        /// Stripe is making a refund. Runs outside any loop.
        std::function<void()> on_refund;
        /// The last entry that an order server has stored.
        std::function<std::uint64_t()> last_entry;
        std::function<void(const std::string&)> trace; ///< may be empty
    };

    /// References outlive this.
    SimStripe(sim::Schedule& schedule, base::Random& random, const Scenario& scenario, const HostClock& clock,
              Hooks hooks);

    /// Calls `answer` at most once, outside any loop. Stripe may act after an answer with status 0.
    void request(const outside::HttpCall& call, const std::function<void(outside::Reply)>& answer);

    /// A customer submits the page at `url` after `delay`. A `delayed` payment succeeds or fails later.
    void pay_after(base::Duration delay, std::string url, bool delayed);
    void refund_in_dashboard();
    void dispute();
    /// The bank fails all refunds of a payment.
    void fail_refunds(const std::string& payment_id);

    void go_down(base::Duration duration) { down_until_ = schedule_.now() + duration; }
    /// No request is under way for as long as Stripe keeps its key.
    void drop_requests() { ++epoch_; }
    /// Delivers all events once more, if this Stripe delivers any.
    void repeat_events();

    /// No customer, bank or delivery has anything left to do.
    bool idle() const { return pending_ == 0; }
    std::vector<Session> sessions() const { return stand_in_.sessions(); }
    bool was_submitted(const std::string& session) const {
        return stand_in_.find(session)->status == "complete";
    }
    /// The last stored entry at the time when a session expired or its payment failed; nothing before that.
    std::optional<std::uint64_t> closed_after(const std::string& session) const;

    SimMailServer mail_server; ///< the same shops have one
    /// These processes connect to neither. True: a firewall refuses at once; false: it drops the packets.
    std::map<HostId, bool> cut_off;

private:
    void execute(const outside::HttpCall& call, const std::function<void(outside::Reply)>& answer);
    /// Follows each action at the stand-in.
    void note_changes();
    void deliver(const std::string& event, base::Duration delay, int failures = 0);
    void settle_later(const std::string& session);
    void fail_refund_later(const std::string& session, const std::string& refund);
    void act_after(base::Duration delay, std::function<void()> action);
    std::optional<Session> random_paid_session();
    base::Duration transit_time();
    bool misbehaves() { return sim::one_in(random_, scenario_.payments->trouble); }
    base::WallTime now() const { return clock_.wall(schedule_.now()); }
    void trace(const std::string& line) const;

    sim::Schedule& schedule_;
    base::Random& random_;
    const Scenario& scenario_;
    const HostClock& clock_;
    Hooks hooks_;
    outside::StripeStandIn stand_in_;
    base::TimePoint down_until_{};
    std::uint64_t epoch_ = 0;
    std::size_t pending_ = 0;
    std::vector<std::string> events_;
    std::set<std::string> refunds_;
    std::map<std::string, std::uint64_t> closed_after_;
};

/// The way of one process to Stripe and the mail server.
class SimOutside final : public outside::Network {
public:
    /// `stripe` is null in a shop without payments, which makes no calls.
    SimOutside(SimStripe* stripe, std::shared_ptr<NetworkPeer> self)
        : stripe_(stripe), self_(std::move(self)) {}

    boost::asio::awaitable<outside::Reply> call(outside::HttpCall request, base::TimePoint deadline) override;
    boost::asio::awaitable<outside::Reply> send(cluster::MailSettings server, outside::Mail mail,
                                                base::TimePoint deadline) override;

private:
    using Start = std::function<void(const std::function<void(outside::Reply)>& answer)>;
    boost::asio::awaitable<outside::Reply> exchange(Start start, base::Duration connect_time,
                                                    base::TimePoint deadline);

    SimStripe* stripe_;
    std::shared_ptr<NetworkPeer> self_;
};

} // namespace bookstore::shopsim
