#pragma once
/// \file
/// Only the order group's leader sends mail, webhooks and refunds. If its host cannot connect to one of
/// their servers, it hands over.
#include <map>

#include <prometheus/gauge.h>

#include <bookstore/base/log.hpp>
#include <bookstore/base/mutant.hpp>
#include <bookstore/consensus/growing_pause.hpp>
#include <bookstore/outside/notifications.hpp>
#include <bookstore/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles::order {

/// Thread: the loop.
class WatchedNetwork final : public outside::Network {
public:
    /// Takes the place of `node.outside`, and passes all calls on to it. `replica` outlives this.
    WatchedNetwork(NodeContext& node, replication::RaftNode& replica) : node_(node), replica_(replica) {
        if (node.outside != nullptr) node.outside = this;
    }

    boost::asio::awaitable<outside::Reply> call(outside::HttpCall request,
                                                base::TimePoint deadline) override {
        const bool is_stripe = request.url.starts_with(node_.config.stripe.api_url + "/v");
        std::string server = is_stripe ? "Stripe" : outside::name_of({.url = request.url});
        return watch(std::move(server), node_.outside->call(std::move(request), deadline));
    }
    boost::asio::awaitable<outside::Reply> send(cluster::MailSettings server, outside::Mail mail,
                                                base::TimePoint deadline) override {
        return watch("mail", node_.outside->send(std::move(server), std::move(mail), deadline));
    }

private:
    /// A follower makes no calls, so it does not see the end of an outage.
    static constexpr base::Duration outage_memory = std::chrono::hours(24);

    struct Outage {
        consensus::GrowingPause pause{base::seconds(10)};
        std::uint64_t term = 0;
        base::TimePoint since{}; ///< the first failure in `term`, or the last attempt to hand over
    };

    boost::asio::awaitable<outside::Reply> watch(std::string server,
                                                 boost::asio::awaitable<outside::Reply> pending) {
        outside::Reply reply = co_await std::move(pending);
        if (!reply.cannot_connect)
            outages_.erase(server);
        else if (replica_.leading() && !MUTANT("keeps-unconnected-leader"))
            note_failure(server);
        co_return reply;
    }

    void note_failure(const std::string& server) {
        const base::TimePoint now = node_.scheduler.now();
        Outage& outage = outages_[server];
        if (now - outage.since > outage_memory) outage = {};
        if (std::exchange(outage.term, replica_.term()) != replica_.term()) outage.since = now;
        if (!outage.pause.ends_after(now - outage.since)) return;
        outage.since = now;
        if (!replica_.hand_over()) return;
        for (auto& [name, other] : outages_) // this hand-over counts for the other failing servers, too
            if (name != server && other.term == outage.term) other.pause.ends_after(base::Duration::max());
        base::log::warning("transferring leadership: this host cannot connect", {{"server", server}});
        node_.metrics
            .gauge("bookstored_cannot_connect_timestamp_seconds",
                   "When this replica last handed over because it could not connect to the outside")
            .Set(base::unix_seconds(node_.scheduler.wall_now()));
    }

    NodeContext node_;
    replication::RaftNode& replica_;
    std::map<std::string, Outage> outages_; ///< by configured server
};

} // namespace bookstore::roles::order
