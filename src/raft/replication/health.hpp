#pragma once
/// \file
/// Whether this replica is fit to serve and to lead: is it up to date, is its disk full, slow or damaged? And
/// when a leader steps down.
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/consensus/types.hpp>

#include "raft/replication/disk_monitor.hpp"

namespace prometheus {
class Gauge;
}

namespace bookstore::replication {

struct Node;

/// Whether this replica is as new as its group, as far as it can tell. This is for load balancing and for
/// people; reads are correct whatever it says. Pure.
///
/// A follower is ready when it has applied what its leader had committed at first contact. It stays ready
/// while it hears from that leader and keeps up: the target follows the leader's commit index at a distance.
class Readiness {
public:
    /// The target is the commit index of one to two such intervals ago. An election, two intervals and a
    /// health check must fit into the 5 s of promise 12.
    static constexpr base::Duration target_interval = base::milliseconds(1'500);

    /// A leader that is silent for longer than `timeout` is lost.
    explicit Readiness(base::Duration timeout) : timeout_(timeout) {}

    /// The leader of `term` sent a message with its commit index.
    void heard(consensus::NodeId leader, consensus::Term term, std::uint64_t commit, base::TimePoint now);
    /// This replica leads, and has committed an entry of its own term.
    void lead(consensus::NodeId self, consensus::Term term, std::uint64_t commit);
    /// There is no leader any more, or this replica cannot follow it.
    void lost(std::string reason = "no leader");

    /// How long ago the leader was heard; nothing without one, and when this replica leads.
    std::optional<base::Duration> since_contact(base::TimePoint now) const;
    /// Nothing when it is ready.
    std::optional<std::string> not_ready_reason(std::uint64_t applied, base::TimePoint now) const;

private:
    struct Contact {
        consensus::NodeId leader = consensus::no_node;
        consensus::Term term{};
        std::uint64_t target = 0;
        std::optional<base::TimePoint> last_heard; ///< nothing: this replica leads
        std::uint64_t next_target = 0;
        base::TimePoint next_target_at{};
    };
    bool silent(base::TimePoint now) const;

    base::Duration timeout_;
    std::string lost_reason_ = "no leader";
    std::optional<Contact> contact_;
};

/// Loop thread only; the node outlives its coroutines.
class Health {
public:
    explicit Health(Node& node);
    void listen();
    void start();
    void halt();

    /// Transfers leadership if necessary, or reports a bad disk to the leader.
    void check();
    bool hand_over() { return transfer(StepDownReason::asked); }
    void heard_leader(consensus::NodeId leader, consensus::Term term, std::uint64_t commit);

    /// Why proposals are refused although this replica leads.
    std::optional<base::Errc> write_refusal() const;
    bool willing_to_lead() const;
    std::string slowness() const; ///< empty unless the log's disk is slow or the state is blocked
    std::string damage() const;   ///< empty unless damage was found on the disk

    /// As leader: a replica leaves service for a while, or a former leader may have allowed one to. No other
    /// may follow until it is known to be missing.
    void replica_went_offline();

    Readiness readiness;
    DiskSpaceMonitor space;
    Scrubber state_scrubber;
    Scrubber log_scrubber;

private:
    enum class StepDownReason : std::uint8_t {
        stopping,     ///< the process ends
        quarantined,  ///< its contents are wrong
        disk_full,    ///< another replica may have space
        disk_damaged, ///< only a follower can repair its disk
        disk_slow,    ///< every write waits for the leader's disk
        blocked,      ///< its state cannot be written, so it will soon stop applying entries
        retired,      ///< the next leader removes it
        asked,        ///< by RaftNode::hand_over()
    };
    std::optional<StepDownReason> step_down_reason() const;
    base::Duration transfer_interval(StepDownReason reason) const;
    void step_down_if_needed();
    bool transfer(StepDownReason reason);
    consensus::NodeId successor(StepDownReason reason) const;

    void compare_links();
    consensus::NodeId better_connected_voter() const;
    /// The time in which the replica in `slot` would hear from a majority.
    base::Duration majority_delay(unsigned slot) const;

    void file_lost(const std::string& cause);
    boost::asio::awaitable<void> end_when_group_continues();

    void check_latency();
    bool is_slow(consensus::NodeId node) const;
    void slow_disk_reported(const std::string& message);

    enum class Offline : std::uint8_t {
        to_rebuild = 0, ///< replaces its state with a snapshot; its log and its vote remain
        for_good = 1,   ///< its log is damaged: it rejoins as a new member
    };
    std::optional<Offline> needs_repair() const;
    bool may_go_offline(consensus::NodeId node, Offline why) const;
    boost::asio::awaitable<void> request_offline(Offline why);
    boost::asio::awaitable<base::result<std::string>> serve_request_offline(std::string request,
                                                                            base::TimePoint deadline);

    Node& node_;
    prometheus::Gauge& slow_gauge_;
    prometheus::Gauge& blocked_gauge_;
    bool had_disk_space_ = true;
    bool was_slow_ = false;
    std::map<consensus::NodeId, base::TimePoint> slow_until_; ///< other replicas, by their own reports

    std::optional<base::TimePoint> last_transfer_at_;
    std::map<consensus::NodeId, base::TimePoint> asked_to_lead_at_;
    bool tried_to_transfer_ = false; ///< since the disk is full
    base::TimePoint next_comparison_{};
    std::optional<base::TimePoint> outdone_since_; ///< another voter has had better links since then
    /// The hand-overs for better links after which this replica was at once elected again.
    struct Attempts {
        consensus::NodeId to = consensus::no_node;
        consensus::Term term{};
        base::TimePoint at{};
        unsigned count = 0;
    } attempts_;

    base::TimePoint next_offline_request_at_{};
    base::TimePoint next_offline_at_{}; ///< as leader: nobody may go offline before
};

} // namespace bookstore::replication
