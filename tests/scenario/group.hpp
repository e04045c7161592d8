#pragma once
/// \file
/// A group of cores under full control of a test: it decides what is delivered, what becomes durable and how
/// time passes. Nodes are called 1, 2, 3...
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/raft/consensus/raft.hpp>

#include "sim/raft/disk.hpp"

namespace bookstore::scenario {

using namespace std::chrono_literals;
using namespace consensus;

using Configure = std::function<void(Options&)>;
using Filter = std::function<bool(const Message&)>;

inline constexpr auto election_timeout = 300ms;
inline constexpr auto heartbeat_interval = 50ms;

class Group {
public:
    /// Starts voters 1 to `voters`, and after them `spare` nodes without a configuration.
    explicit Group(int voters, const Configure& configure = {}, int spare = 0);

    // Events.
    void step(int node, Event event);
    void tick(int node) { step(node, Tick{}); }
    /// Returns the index of the new entry.
    LogIndex propose(int node, std::string command = "x");
    void propose_many(int node, int count);
    /// The node must accept the change.
    void change(int node, Change::Kind kind, int subject);

    // Messages wait in `wire`; cut links lose them.
    /// Delivers all messages, also those that result from them.
    void deliver();
    /// Delivers the messages that match, and none that result from them.
    void deliver_only(const Filter& filter);
    void drop(const Filter& filter) { std::erase_if(wire, filter); }
    void cut(int from, int to) { cuts_.insert({from, to}); }
    void cut_both(int a, int b);
    void isolate(int node);
    void heal() { cuts_.clear(); }

    // Time.
    /// Nodes tick when they are due, and all messages are delivered.
    void advance(base::Duration duration);
    /// Nothing else happens.
    void advance_clock(base::Duration duration) { now += duration; }
    void advance_to_deadline(int node) { now = std::max(now, raft(node).next_deadline()); }
    [[nodiscard]] bool run_until(const std::function<bool()>& condition, base::Duration limit);

    // Disks and processes.
    /// Nothing becomes durable until release_disk().
    void stall_disk(int node);
    void release_disk(int node);
    /// Loses what is not durable.
    void crash(int node);
    void restart(int node);
    const sim::DurableState& disk(int node) { return at(node).disk; }
    /// With an older copy of its disk.
    void restart_from(int node, sim::DurableState copy);
    /// The node was told that its log lost acknowledged entries. It has stopped.
    bool lost_entries(int node) { return at(node).lost_entries; }
    /// Writes a checkpoint and compacts the log up to `index`.
    void compact(int node, LogIndex index);
    /// Sends a snapshot of the applied state, as the caller of the core does.
    void install_snapshot(int from, int to);

    /// Lets leases expire and makes `node` the leader.
    void elect(int node);
    /// The same, but the others get nothing from it except vote requests.
    void elect_without_appends(int node);

    // State.
    Raft& raft(int node) { return *at(node).raft; }
    LogIndex last(int node) { return raft(node).last_index(); }
    LogIndex commit(int node) { return raft(node).commit_index(); }
    bool leads(int node) { return at(node).raft && raft(node).role() == Role::leader; }
    /// The leader of the highest term; 0: none.
    int leader();
    std::optional<ChangeError> check_change(int node, Change::Kind kind, int subject) {
        return raft(node).check_change({kind, NodeId{static_cast<std::uint64_t>(subject)}});
    }
    /// The voters in the configuration that `node` uses, in order.
    std::vector<int> voters(int node);
    const std::vector<Entry>& applied(int node) { return at(node).applied; }
    bool has_applied(int node, const std::string& command);
    /// Empty while the read is pending.
    std::optional<ReadResult> read_result(int node, std::uint64_t read);
    const std::vector<NodeId>& snapshots_requested(int node) { return at(node).snapshots; }
    /// Messages that wait for the disk.
    std::size_t deferred(int node) { return at(node).deferred.size(); }
    /// The messages in `wire` with a `Body`.
    template <typename Body>
    std::vector<Body> on_wire(int from, int to) const;

    base::TimePoint now{10s};
    std::deque<Message> wire;

private:
    struct Member {
        Member(Options chosen, Configuration configuration);

        Options options;
        base::Random random;
        sim::DurableState disk;
        std::unique_ptr<Raft> raft; ///< null while the node is down
        bool stalled = false;
        bool lost_entries = false;
        std::deque<Persist> writing;
        std::deque<DeferredMessage> deferred;
        std::vector<Entry> applied;
        std::vector<ReadResult> reads;
        std::vector<NodeId> snapshots;
    };

    Member& at(int node) { return members_.at(node); }
    void carry_out(Member& member, Effects effects);
    void write_all(Member& member);
    void receive(Message message);

    std::map<int, Member> members_;
    std::set<std::pair<int, int>> cuts_;
};

inline NodeId id(int node) {
    return NodeId{static_cast<std::uint64_t>(node)};
}
inline int name(NodeId node) {
    return static_cast<int>(number(node));
}

inline Filter to(int node) {
    return [node](const Message& message) { return message.to == id(node); };
}
inline Filter from(int node) {
    return [node](const Message& message) { return message.from == id(node); };
}
template <typename Body>
Filter is() {
    return [](const Message& message) { return std::holds_alternative<Body>(message.body); };
}
inline Filter operator&&(Filter a, Filter b) {
    return [a = std::move(a), b = std::move(b)](const Message& message) { return a(message) && b(message); };
}
inline Filter operator!(Filter a) {
    return [a = std::move(a)](const Message& message) { return !a(message); };
}

template <typename Body>
std::vector<Body> Group::on_wire(int from, int to) const {
    std::vector<Body> found;
    for (const auto& message : wire)
        if (message.from == id(from) && message.to == id(to))
            if (const auto* body = std::get_if<Body>(&message.body)) found.push_back(*body);
    return found;
}

} // namespace bookstore::scenario
