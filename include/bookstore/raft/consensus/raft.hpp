#pragma once
/// \file
/// Raft as a pure function of events and time: one event in, effects out. Section numbers in this folder are
/// those of Ongaro's dissertation. The core owns no socket, file, clock or thread; production and the
/// simulators run the same code.
///
/// Contract of the caller:
///   - it passes one event at a time, and carries out all effects before it passes the next;
///   - it writes the Persist updates to disk in order, and reports Persisted in order once they are durable;
///   - it sends a deferred message only when its sequence is durable, and never after a restart;
///   - it applies committed entries in order;
///   - after a failed write it passes no more events.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/consensus/message.hpp>
#include <bookstore/raft/consensus/types.hpp>

namespace bookstore::consensus {

/// \name Events
/// @{

/// Time has passed. Due at Raft::next_deadline(), harmless at any other time.
struct Tick {};

struct Received {
    Message message;
};

/// Appends one entry of kind `command`. Only while Raft::may_propose().
struct Proposed {
    std::shared_ptr<const std::string> payload;
};

/// Every Persist update up to this sequence is durable.
struct Persisted {
    std::uint64_t sequence = 0;
};

/// Changes the membership, unless Raft::check_change() reports an error. The new configuration takes effect
/// at once and is final when Raft::configuration_index() is committed; until then a new leader may undo it.
struct ChangeRequested {
    Change change;
};

/// A linearizable read; ReadResult gives the applied index from which it may be answered. A majority confirms
/// the read even while the leader has a lease, because a lease may outlast the leadership.
struct ReadRequested {
    std::uint64_t id = 0; ///< chosen by the caller, unique among the pending ones
};

/// Follower `by` has readers that wait for the commit index. For two heartbeat intervals the leader sends it
/// every new commit index at once, instead of with the next entries or heartbeat.
struct CommitUpdateRequested {
    NodeId by = no_node;
};

/// Transfers leadership to `to`, or without a name to the voter with the longest log. Proposals stop
/// meanwhile. After T without success the leader continues; if TimeoutNow was sent already, it does so in a
/// new term.
struct TransferRequested {
    NodeId to = no_node;
    bool resigns = false; ///< for a leader with slow links: it tries for 2T, and then steps down
};

/// The leader starts an election `terms` later, which the voters grant at once.
struct TermsSkipped {
    std::uint64_t terms = 0;
};

/// The connection to a peer broke as it does when a process dies. May start an election earlier, but voters
/// still refuse votes for T after they heard from a leader.
struct PeerLost {
    NodeId peer = no_node;
};

/// The leader's process seems to have ended. This voter stops refusing votes, and starts an election within
/// milliseconds. A wrong suspicion is always safe; the leader's next message ends it.
struct LeaderSuspected {
    NodeId leader = no_node;
};

/// The caller installed a snapshot from a leader of `term`: state and log base are durable, the old log is
/// erased. Before that it stops passing events other than Persisted, waits until every write is reported, and
/// asks Raft::wants_snapshot(). This event comes next: an entry acknowledged in between would be lost.
struct SnapshotInstalled {
    NodeId leader = no_node;
    Term term{};
    LogIndex last_index{};
    Term last_term{};
    Configuration configuration; ///< as of last_index
};

/// The caller has sent the snapshot that SendSnapshot asked for, or failed to.
struct SnapshotSent {
    NodeId to = no_node;
    LogIndex last_index{}; ///< what the receiver holds now
    bool success = false;
};

/// Removes the log up to `index`, which is applied and durable in the state.
struct CompactionRequested {
    LogIndex index{};
};

using Event = std::variant<Tick, Received, Proposed, Persisted, ChangeRequested, ReadRequested,
                           CommitUpdateRequested, TransferRequested, TermsSkipped, PeerLost, LeaderSuspected,
                           SnapshotInstalled, SnapshotSent, CompactionRequested>;
/// @}

/// \name Effects
/// @{

/// One atomic write. Writes become durable in the order of their sequences.
struct Persist {
    std::uint64_t sequence = 0;
    std::optional<HardState> hard_state;
    std::optional<LogIndex> truncate_from;
    std::vector<Entry> append;
    std::optional<LogIndex> compact_to;
    /// With compact_to: the configuration as of that index, if it differs from the previous base's.
    std::optional<Configuration> base_configuration;
};

/// Leaves when every write up to `after` is durable.
struct DeferredMessage {
    std::uint64_t after = 0;
    Message message;
};

struct ReadResult {
    std::uint64_t id = 0;
    bool ok = false;  ///< false: not the leader, or no longer
    LogIndex index{}; ///< answer the read once this is applied
};

/// Send the state to `to`: the log no longer has the entries that it needs.
struct SendSnapshot {
    NodeId to = no_node;
};

struct RoleChange {
    Role role = Role::follower;
    Term term{};
    NodeId leader = no_node; ///< no_node: unknown

    bool operator==(const RoleChange&) const = default;
};

/// Carry them out in the order of the members. They cannot be refused: the core's state has changed already.
struct Effects {
    std::optional<Persist> persist;
    std::vector<Message> messages; ///< may leave at once
    std::vector<DeferredMessage> deferred;
    std::vector<Entry> committed; ///< to apply, in order; each entry once per life of the core
    std::vector<ReadResult> reads;
    std::vector<SendSnapshot> snapshots;
    std::optional<RoleChange> role_change; ///< role, term or known leader changed
    /// The disk lost entries that this node has acknowledged, and perhaps votes. The caller passes no more
    /// events; the replica may return under another node id only.
    bool lost_entries = false;
};
/// @}

struct Options {
    NodeId self = no_node;
    /// T. A follower starts an election after a random time in [T, 2T] without a leader. It refuses votes for
    /// T after it heard from a leader (4.2.3), unless it suspects that leader, and for T after a restart. A
    /// leader steps down when no majority answers for 2T (6.2), and transfers leadership when its own disk is
    /// stuck for 4T.
    base::Duration election_timeout = base::milliseconds(300);
    base::Duration heartbeat_interval = base::milliseconds(50);
    /// Largest drift between two clocks within T: a leader's lease ends this much before T.
    base::Duration drift_margin = base::milliseconds(30);
    std::size_t append_bytes_max = 1u << 20; ///< payload in one AppendRequest
    std::size_t appends_in_flight_max = 4;   ///< per follower
    /// Leads only while nobody else can: waits T longer before an election, and transfers leadership.
    bool tie_breaker = false;
    /// The highest that this node supports. The caller stops when configuration() has a higher one.
    std::uint64_t feature_level = 1;
    /// A majority suffices to raise the group to this level. Higher ones need every member.
    std::uint64_t feature_floor = 1;
    /// LeaderSuspected is ignored below this feature level, because leaders of older releases rely on
    /// followers refusing votes.
    std::uint64_t suspicion_level = 1;
};

/// The contents of the disk when the process started.
struct Restored {
    HardState hard_state;
    LogIndex base_index{}; ///< last compacted index
    Term base_term{};
    std::vector<Entry> entries;  ///< from base_index + 1
    LogIndex applied{};          ///< what the state machine holds; base_index <= applied <= last entry
    Configuration configuration; ///< at base_index; empty for a node that is new to its group
};

struct Core;

class Raft {
public:
    /// `random` outlives the core. A node that is not a voter asks to join and starts no elections. It
    /// answers vote requests all the same: the candidate's configuration decides whether the vote counts
    /// (4.1).
    Raft(Options options, Restored restored, base::Random& random, base::TimePoint now);
    ~Raft();
    Raft(Raft&&) noexcept;

    [[nodiscard]] Effects step(Event event, base::TimePoint now);

    /// When the next Tick is due.
    base::TimePoint next_deadline() const;

    Role role() const;
    Term term() const;
    NodeId leader() const; ///< no_node when unknown
    /// Leader, and no transfer in progress: Proposed appends at last_index() + 1.
    bool may_propose() const;
    /// Leader, and an entry of its own term is committed: commit_index() is the group's (6.4).
    bool has_committed_in_term() const;
    LogIndex last_index() const;
    LogIndex commit_index() const;
    LogIndex first_index() const; ///< of the entries in the log; base + 1
    LogIndex durable_index() const;
    std::optional<Term> term_at(LogIndex index) const;
    /// From `first` to `last`, which are in the log: as many as fit into `bytes_max`, but at least one.
    std::vector<Entry> entries(LogIndex first, LogIndex last, std::size_t bytes_max) const;
    /// False when the log holds (`index`, `term`) or is committed beyond it. See SnapshotInstalled.
    bool wants_snapshot(LogIndex index, Term term) const;
    /// Bytes of payload in memory.
    std::size_t log_bytes() const;
    const Configuration& configuration() const;
    /// Index of the entry that brought configuration(); 0 when that is compacted.
    LogIndex configuration_index() const;
    /// As of `index`, which is not below the log's base: what a snapshot up to there must contain.
    const Configuration& configuration_at(LogIndex index) const;
    /// This node is, or was, in a configuration that the log still knows.
    bool ever_member() const;
    /// Why this node cannot make `change` now; empty when it can.
    std::optional<ChangeError> check_change(const Change& change) const;

    /// Returns the end of the leader's lease: the time at which it sent the requests that a majority
    /// answered, plus T, minus the drift margin (6.4.1). After LeaderSuspected, another node may be elected
    /// before then; this lease still ends within T of that election. Returns TimePoint{} if there is no
    /// lease, e.g. during a transfer of leadership.
    base::TimePoint lease_until() const;

    struct Peer {
        NodeId node = no_node;
        LogIndex match{};
        bool voter = true;
        bool joining = false;         ///< receives the log without being in the configuration
        bool former_member = false;   ///< joining, and in an earlier configuration that the log still knows
        base::Duration joining_for{}; ///< since it asked to join, or was removed
        bool caught_up = false;       ///< not a voter: keeps up with the log
        bool snapshotting = false;
        base::TimePoint heard{};  ///< sending time of the newest request that it answered; TimePoint{}: none
        base::Duration silence{}; ///< since then, or since this node leads if that is shorter
    };
    /// As leader: replication progress of all others.
    std::vector<Peer> peers() const;

private:
    std::unique_ptr<Core> core_;
};

} // namespace bookstore::consensus
