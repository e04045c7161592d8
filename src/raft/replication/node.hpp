#pragma once
/// \file
/// A replica from the inside. Node holds the parts, which call each other directly through it, and the state
/// that they share.
///
///   command   Batcher → RaftDriver → LogWriter, Peers → Applier → Batcher
///   read      ReadIndex → RaftDriver or the leader → ReadIndex, when the Applier has got there
///   snapshot  RaftDriver → SnapshotTransfer (leader) → SnapshotTransfer (follower) → LogWriter, Applier
///   digests   Contents (leader) → Contents (followers) → quarantine and a snapshot, if one differs
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/replication/replica.hpp>

#include "raft/replication/applier.hpp"
#include "raft/replication/async.hpp"
#include "raft/replication/batcher.hpp"
#include "raft/replication/bootstrap.hpp"
#include "raft/replication/contents.hpp"
#include "raft/replication/health.hpp"
#include "raft/replication/log_writer.hpp"
#include "raft/replication/membership.hpp"
#include "raft/replication/peers.hpp"
#include "raft/replication/purger.hpp"
#include "raft/replication/raft_driver.hpp"
#include "raft/replication/read_index.hpp"
#include "raft/replication/snapshot_transfer.hpp"

namespace bookstore::replication {

/// Loop thread only. Lives until its RaftNode was destroyed and the last call has ended. After close() it
/// uses nothing outside itself.
struct Node final : std::enable_shared_from_this<Node>, Applier::Client {
    template <typename T>
    using Call = boost::asio::awaitable<base::result<T>>;

    enum class State : std::uint8_t {
        created,
        running, ///< forms or joins a group, or is a member
        stopping,
        failed, ///< for good: the disk failed, or the group does not want this replica
        stopped,
    };

    Node(ReplicaOptions o, const Environment& e, base::StateMachine& m, PreProposeHook* h);
    ~Node();

    // Life cycle
    void start();
    void start_raft();
    /// The disk failed, or this replica must not take part any more. Final.
    void fail(const std::string& cause);
    /// The same, and the process should exit.
    void fail_fatally(const std::string& cause);
    /// The only replica of a group exits, because only a restart can bring the shop back.
    void disk_failed(const std::string& cause) { membership.alone() ? fail_fatally(cause) : fail(cause); }
    /// Returns true if this program supports the feature level of `configuration`. Otherwise fails fatally:
    /// the group may use commands that this program does not know.
    bool require_feature_level(const consensus::Configuration& configuration);
    std::uint64_t feature_level() const { return feature_level_; } ///< of the group
    bool is_below_floor() const { return feature_level_ < options.feature_floor; }
    /// The log on disk does not fit the group's. Renames the log and ends the process; the next start finds
    /// no log and joins anew.
    void give_up_log(const std::string& cause);
    static boost::asio::awaitable<void> stop(std::shared_ptr<Node> self, base::TimePoint deadline);
    void close();
    bool ended() const { return state == State::failed || state == State::stopped; }

    // Status
    const consensus::Raft* raft() const { return driver.raft(); } ///< null unless it takes part in a group
    bool is_leader() const;    ///< may not have committed an entry of its term yet
    bool leader_ready() const; ///< it has; its contents may still be unconfirmed
    bool leading() const;      ///< and its contents are confirmed: it serves as the leader
    std::optional<unsigned> leader_slot() const;
    bool voter() const;
    bool has_committed_vote() const; ///< it is a voter in the committed configuration, too
    /// Why it does not take part in its group.
    std::optional<base::Errc> absence() const;
    /// Why it refuses calls: it is absent, or its contents must not be read.
    std::optional<base::Errc> refusal() const;
    Phase phase() const;
    std::string reason() const;
    Status status() const;
    void update_phase(); ///< logs a new phase, and discards partial snapshots once it serves

    // Events
    /// The Raft core has no event left. Every part checks whether it has something to do.
    void on_idle();
    /// The core's role may have changed: stops leading if it did.
    void check_leadership();
    void start_leading();
    void stop_leading();
    bool awaits_outcomes(consensus::LogIndex index) const override { return batcher.awaits(index); }
    void entry_applied(const consensus::Entry& entry, PackedStrings& outcomes) override;
    void progressed() override;
    void compact_log(std::uint64_t index, std::uint64_t required) override;
    bool has_disk_space() const override;
    void state_failed(const std::string& cause) override { disk_failed(cause); }

    // Network
    /// Registers `handler`, a member function of one of the parts, for a method of the group.
    template <typename Part>
    void serve(GroupMethod method, Part& part,
               Call<std::string> (Part::*handler)(std::string, base::TimePoint)) {
        env.transport.on_call(peers.number_of(method), [weak = weak_from_this(), &part, handler](
                                                           std::string request, base::TimePoint deadline) {
            return answer(weak.lock(), part, handler, std::move(request), deadline);
        });
    }
    template <typename Part>
    void receive(GroupMethod method, Part& part, void (Part::*handler)(const std::string&)) {
        env.transport.on_message(peers.number_of(method),
                                 [weak = weak_from_this(), &part, handler](const std::string& message) {
                                     if (const auto self = weak.lock()) (part.*handler)(message);
                                 });
    }
    /// Sends this replica's node id to the leader, at most once per `interval` and term.
    void notify_leader(GroupMethod method, base::Duration interval);

    /// Takes the slots from ReplicaOptions::layout.
    void update_layout();

    ReplicaOptions options; ///< only the layout and the slot change; `members` never gets shorter
    const Environment env;
    base::StateMachine& machine;
    PreProposeHook* const hook;

    State state = State::created;
    std::string failure; ///< the cause of State::failed
    Identity identity;   ///< durable, but for the moment while a change of it is written
    Roster roster, committed_roster;
    /// While stopping: when to transfer leadership although accepted commands are not applied yet.
    base::TimePoint drain_until{};
    std::optional<base::Duration> takeover;        ///< Status::takeover
    std::optional<base::TimePoint> last_leader_at; ///< when the group was last known to have a leader

    TimerQueue timers;
    Peers peers;
    RaftDriver driver;
    LogWriter log;
    Batcher batcher;
    Applier applier;
    ReadIndex reads;
    Membership membership;
    Bootstrap bootstrap;
    SnapshotTransfer snapshots;
    Contents contents;
    Health health;
    Purger purger;

    std::size_t stored_reads = 0;           ///< in progress, see RaftNode::read_stored()
    base::LogLimit stored_read_log_limit{}; ///< for those that fail
    std::function<void(std::string)> fatal_handler;
    std::function<bool()> allows_higher_level; ///< may be empty

private:
    template <typename Part>
    static Call<std::string> answer(std::shared_ptr<Node> self, Part& part,
                                    Call<std::string> (Part::*handler)(std::string, base::TimePoint),
                                    std::string request, base::TimePoint deadline) {
        if (!self) co_return base::Errc::stopping;
        co_return co_await (part.*handler)(std::move(request), deadline);
    }
    void listen();
    Call<std::string> serve_propose(std::string request, base::TimePoint deadline);
    boost::asio::awaitable<void> make_state_durable(base::TimePoint deadline);
    void end(base::Errc in_flight, base::Errc refusal);
    void update_metrics();
    void update_feature_level(); ///< logs a new one
    void update_rosters();

    struct Metrics;
    std::unique_ptr<Metrics> metrics_;
    consensus::Restored restored_;               ///< until the core starts
    std::optional<consensus::Term> leader_term_; ///< the term that the core leads, as the parts know it
    Phase logged_phase_ = Phase::forming;
    /// When this replica started or last stopped serving, and its applied version at that time.
    base::TimePoint resync_began_ = env.scheduler.now();
    std::uint64_t resync_from_ = 0;
    bool served_before_ = false;      ///< since the process started
    std::uint64_t feature_level_ = 1; ///< of the group
    base::TimePoint floor_warning_at_{};
    std::string roster_bytes_, committed_roster_bytes_;
    struct Sent {
        consensus::Term term{};
        base::TimePoint at{};
    };
    std::map<GroupMethod, Sent> sent_to_leader_;
};

} // namespace bookstore::replication
