#pragma once
/// \file
/// Only the order group's leader sends mail, webhooks and refunds. If its host cannot connect to one of
/// their servers, it hands over.
#include <algorithm>
#include <map>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/raft/replication/protocol.hpp>
#include <bookstore/raft/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>
#include <bookstore/services/outside/notifications.hpp>

namespace bookstore::roles::order {

/// Thread: the loop.
class WatchedNetwork final : public outside::Network {
public:
    /// Takes the place of `node.outside`, and passes all calls on to it. `replica` outlives this.
    WatchedNetwork(NodeContext& node, replication::RaftNode& replica) : node_(node), replica_(replica) {
        if (node.outside == nullptr) return;
        node.outside = this;
        // A pause grows because no other replica could connect. Each of these events ends that reason.
        node.transport.on_message(connected_method,
                                  [this](const std::string& name) { outages_.erase(name); });
        node.transport.on_state([this](const net::Endpoint& peer, bool has_returned) {
            const bool is_other_replica =
                peer != node_.config.self() && std::ranges::contains(replicas(), peer);
            if (!has_returned || !is_other_replica) return;
            for (auto& entry : outages_)
                entry.second.pause = first_pause;
        });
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
    static constexpr rpc::Method connected_method =
        replication::method_of(order_group_methods, replication::GroupMethod::connected);
    /// A follower makes no calls, and may miss the leader's message about the end of an outage.
    static constexpr base::Duration outage_memory = std::chrono::hours(24);

    static constexpr base::Duration first_pause = base::seconds(10), longest_pause = 1'024 * first_pause;

    struct Outage {
        base::Duration pause = first_pause; ///< it doubles, because the server may be down for all hosts
        std::uint64_t term = 0;
        base::TimePoint since{}; ///< the first failure in `term`, or the last attempt to hand over
    };

    boost::asio::awaitable<outside::Reply> watch(std::string server,
                                                 boost::asio::awaitable<outside::Reply> pending) {
        outside::Reply reply = co_await std::move(pending);
        if (!reply.cannot_connect)
            note_success(server);
        else if (replica_.leading() && !MUTANT("keeps-unconnected-leader"))
            note_failure(server);
        co_return reply;
    }

    const std::vector<net::Endpoint>& replicas() const { return node_.directory->of(cluster::Role::order); }

    void note_success(const std::string& server) {
        const bool had_failed = outages_.erase(server) > 0;
        if (std::exchange(told_in_term_[server], replica_.term()) == replica_.term() && !had_failed) return;
        for (unsigned id = 0; const net::Endpoint& other : replicas())
            if (id++ != node_.config.id && !cluster::is_retired(other))
                node_.transport.notify(other, connected_method, server);
    }

    void note_failure(const std::string& server) {
        const base::TimePoint now = node_.scheduler.now();
        Outage& outage = outages_[server];
        if (now - outage.since > outage_memory) outage = {};
        if (std::exchange(outage.term, replica_.term()) != replica_.term()) outage.since = now;
        if (now - outage.since < outage.pause) return;
        outage.pause = std::min(2 * outage.pause, longest_pause);
        outage.since = now;
        if (!replica_.hand_over()) return;
        for (auto& [name, other] : outages_) // this hand-over counts for the other failing servers, too
            if (name != server && other.term == outage.term)
                other.pause = std::min(2 * other.pause, longest_pause);
        base::log::warning("transferring leadership: this host cannot connect", {{"server", server}});
        node_.metrics
            .gauge("bookstored_cannot_connect_timestamp_seconds",
                   "When this replica last handed over because it could not connect to the outside")
            .Set(base::unix_seconds(node_.scheduler.wall_now()));
    }

    NodeContext node_;
    replication::RaftNode& replica_;
    std::map<std::string, Outage> outages_; ///< by configured server
    std::map<std::string, std::uint64_t> told_in_term_;
};

} // namespace bookstore::roles::order
