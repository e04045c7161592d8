#pragma once
/// \file
/// Delays, loses, repeats and reorders messages, and cuts links.
#include <functional>
#include <map>
#include <set>
#include <vector>

#include <bookstore/raft/consensus/message.hpp>

#include "sim/raft/faults.hpp"

namespace bookstore::sim {

class Network {
public:
    using Receive = std::function<void(consensus::Message)>;

    /// The references outlive the network.
    Network(Schedule& schedule, base::Random& random, const Conditions& conditions, Receive receive)
        : schedule_(schedule), random_(random), conditions_(conditions), receive_(std::move(receive)) {}

    void attach(consensus::NodeId node) { nodes_.push_back(node); }

    /// A message to `no_node` goes to every other attached node.
    void send(consensus::Message message) {
        if (message.to == consensus::no_node) {
            for (const auto node : nodes_)
                if (node != message.from) send({message.from, node, message.term, message.body});
            return;
        }
        if (conditions_.encode_messages) {
            auto decoded = consensus::decode_message(consensus::encode(message));
            if (!decoded) throw Failure("encoding: a message cannot be decoded");
            message = std::move(*decoded);
        }
        if (!connected(message.from, message.to) || one_in(random_, conditions_.loss)) return;
        if (one_in(random_, conditions_.duplicate)) deliver(message);
        deliver(std::move(message));
    }

    /// Loses everything that `from` sends to `to` from now on.
    void cut(consensus::NodeId from, consensus::NodeId to) { cuts_.insert({from, to}); }
    void heal() { cuts_.clear(); }
    bool connected(consensus::NodeId from, consensus::NodeId to) const { return !cuts_.contains({from, to}); }

private:
    using Link = std::pair<consensus::NodeId, consensus::NodeId>;

    void deliver(consensus::Message message) {
        auto arrival = schedule_.now() + random_duration(random_, conditions_.message_delay);
        if (conditions_.in_order) {
            auto& last = last_arrival_[{message.from, message.to}];
            arrival = last = std::max(arrival, last);
        }
        schedule_.at(arrival, [this, m = std::move(message)]() mutable { receive_(std::move(m)); });
    }

    Schedule& schedule_;
    base::Random& random_;
    const Conditions& conditions_;
    Receive receive_;
    std::vector<consensus::NodeId> nodes_;
    std::set<Link> cuts_;
    std::map<Link, base::TimePoint> last_arrival_;
};

} // namespace bookstore::sim
