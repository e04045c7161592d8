#pragma once
/// \file
/// A simulated node: the core, its disk and clock, and the smallest caller that keeps the core's contract.
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include <bookstore/raft/consensus/raft.hpp>

#include "sim/raft/disk.hpp"
#include "sim/raft/network.hpp"

namespace bookstore::sim {

class Checker;
class Node;

/// Shared by all nodes; outlives them.
struct Environment {
    Schedule& schedule;
    base::Random& random;
    const Conditions& conditions;
    Network& network;
    Checker& checker;
    std::function<void(Node& from, consensus::NodeId to)> send_snapshot;
    std::function<void(Node& leader)> leader_elected;
    std::function<void(Node& node)> lost_entries; ///< the node has stopped
};

/// The state up to `index`.
struct Snapshot {
    consensus::NodeId leader = consensus::no_node;
    consensus::Term leader_term{};
    consensus::LogIndex index{};
    consensus::Term term{};
    consensus::Configuration configuration; ///< as of `index`
};

class Node {
public:
    Node(Environment& environment, consensus::NodeId id, consensus::Configuration configuration, Clock clock);

    /// Lost while the node is down; waits while it is paused.
    void handle(consensus::Event event);
    /// Proposes `payload`. It is acknowledged when this node applies it without a crash in between.
    void propose(std::shared_ptr<const std::string> payload);
    void read();
    /// Writes a checkpoint and compacts the log, except for the last `tail` entries.
    void compact(std::uint64_t tail);
    /// Index of the installed state; empty when the snapshot was not installed.
    using Installed = std::function<void(std::optional<consensus::LogIndex>)>;
    /// Returns false when the node cannot take a snapshot now; otherwise calls `done` in the end.
    bool receive(Snapshot snapshot, Installed done);

    void crash();
    void restart();
    /// With an older copy of its disk. The node is down.
    void restart_from(DurableState copy);
    /// The node never returns; another node takes its place.
    void lose_disk();
    void pause(base::Duration duration);
    void stall_disk(base::Duration duration) { disk_.stall(duration); }

    consensus::NodeId id() const { return id_; }
    bool up() const { return core_ != nullptr; }
    bool disk_lost() const { return disk_lost_; }
    bool paused() const { return paused_until_ > environment_.schedule.now(); }
    bool leads() const { return up() && core_->role() == consensus::Role::leader; }
    std::uint64_t crashes() const { return crashes_; }
    const consensus::Raft& core() const { return *core_; }
    const DurableState& durable() const { return disk_.content; }
    consensus::LogIndex applied() const { return applied_; }
    base::TimePoint local_now() const { return clock_.read(environment_.schedule.now()); }
    consensus::Options options() const;

private:
    std::uint64_t feature_level() const;
    /// While the node is paused, schedules `action` for the end of the pause and returns true.
    bool postpone(Schedule::Action action);
    /// `action`, or nothing after a crash.
    Schedule::Action until_crash(Schedule::Action action);
    void step(consensus::Event event);
    void carry_out(consensus::Effects effects);
    void send(consensus::Message message);
    void apply(const consensus::Entry& entry);
    void persisted(std::uint64_t sequence);
    void set_timer();
    void on_timer(std::uint64_t timer);
    void install_when_idle();
    void install();

    struct Installation {
        Snapshot snapshot;
        Installed done;
    };

    Environment& environment_;
    consensus::NodeId id_;
    Clock clock_;
    base::Random random_;
    Disk disk_;
    std::unique_ptr<consensus::Raft> core_; ///< null while the node is down
    bool disk_lost_ = false;
    std::uint64_t crashes_ = 0;
    base::TimePoint paused_until_{};
    base::TimePoint timer_at_{}; ///< local time; TimePoint{}: no timer
    std::uint64_t timer_ = 0;    ///< earlier ones are void
    consensus::LogIndex applied_{};
    std::uint64_t issued_ = 0;  ///< the newest write
    std::uint64_t durable_ = 0; ///< the newest write that the core knows to be durable
    std::deque<consensus::DeferredMessage> deferred_;
    std::map<consensus::LogIndex, consensus::Term> proposed_;
    std::map<std::uint64_t, consensus::LogIndex> reads_; ///< the least index that each pending read must show
    std::uint64_t read_count_ = 0;
    std::unique_ptr<Installation> installing_;
};

} // namespace bookstore::sim
