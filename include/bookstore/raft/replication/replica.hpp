#pragma once
/// \file
/// A replicated state machine: Raft with its disk, its network and its timers.
///
/// A command goes through these parts, all in src/raft/replication:
///
///   RaftNode::propose → Batcher (one log entry for many commands) → RaftDriver (consensus::Raft)
///     → LogWriter and Peers (durable on a majority) → Applier (state machine) → Batcher → the caller
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/platform/rpc/transport.hpp>
#include <bookstore/raft/consensus/raft.hpp>
#include <bookstore/raft/replication/packed_strings.hpp>
#include <bookstore/raft/replication/roster.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>

namespace bookstore::replication {

/// A slot of the group.
struct Member {
    net::Endpoint endpoint;   ///< empty: the slot is vacant
    bool tie_breaker = false; ///< votes, but leads only while nobody else can
    bool wanted = true;       ///< the slot is to have a voter

    bool vacant() const { return endpoint.host.empty(); }
    bool operator==(const Member&) const = default;
};

/// The one node whose id does not name its slot: see Seat::first_node.
struct MovedNode {
    consensus::NodeId node = consensus::no_node;
    unsigned slot = 0;

    bool operator==(const MovedNode&) const = default;
};

/// The slots of a group as one process knows them. See the same members of ReplicaOptions.
struct Layout {
    std::vector<Member> members;
    MovedNode moved{};
    bool has_roster = false;
};

struct ReplicaOptions {
    std::string group;           ///< "catalog": in logs, metrics and on the wire
    std::uint16_t methods = 0;   ///< first method number of this group, see protocol.hpp
    std::vector<Member> members; ///< by slot; the same on every host while the group has no roster
    MovedNode moved{};
    bool has_roster = false; ///< the group has one, but the log of this replica may lack it
    /// Replaces the three members above after the disk is loaded, and whenever the roster in the log changes.
    /// Without it they stay.
    std::function<Layout(const Roster&)> layout{};
    unsigned slot = 0; ///< of this replica
    /// Of a tie-breaker: its slot in a group with a roster. The disk may have either slot.
    std::optional<unsigned> frontend_slot{};
    /// Unless first_start is set, the replica waits this long to hear of an existing group.
    base::Duration listen_time{};
    std::optional<bool> first_start;
    /// Unless empty: the replica forms no group, and gives this reason while it waits for one.
    std::string must_not_form{};
    /// The highest feature level that this process supports.
    std::uint64_t feature_level = 1;
    /// A new group begins at this level. Below it, the replica is not serving and takes no command.
    std::uint64_t feature_floor = 1;
    base::Duration election_timeout = base::milliseconds(300);
    base::Duration heartbeat_interval = base::milliseconds(50);
    base::Duration drift_margin = base::milliseconds(30);
    std::size_t log_keep_bytes = 64u << 20;
    /// While a follower receives a snapshot, the log keeps at most this many times log_keep_bytes for it.
    std::size_t log_growth_max = 2;
    std::size_t checkpoint_bytes = 16u << 20;
    std::size_t reserve_bytes = 64u << 20;              ///< with less free disk space writes are refused
    std::size_t snapshot_piece_bytes = 256u << 10;      ///< of a snapshot in one message
    std::uint64_t scrub_bytes_per_second = 1u << 20;    ///< of state and log each; 0: no scrubbing
    base::Duration scrub_every = base::seconds(86'400); ///< from the start of one pass to the next
    /// Asked about the first command of each proposal from another process. False: it gets not_ready.
    std::function<bool(std::string_view command)> admits{};
    /// Names a member in log lines. If unset, log lines show the member's address.
    std::function<std::string(const net::Endpoint&)> name_of{};
    /// Called for each applied command while the log level is debug. Without it, writes are not logged.
    std::function<void(std::string_view command)> log_applied{};
};

/// The contents of a replica's folder before the replica starts.
enum class OnDisk : std::uint8_t {
    nothing,   ///< no group yet: the replica forms a new one or joins the existing one
    member,    ///< the replica belongs to a group
    must_join, ///< the log was damaged or lost: the replica rejoins its group as a new member
};
/// Throws what RaftNode::start() would throw (std::runtime_error) without writing to `folder`, which need not
/// exist. Nobody else uses the folder meanwhile.
OnDisk inspect_disk(const ReplicaOptions& options, const std::string& folder);
/// The latest roster in the log in `folder`. Empty if there is none, or the log cannot be read.
Roster inspect_roster(const std::string& folder);

/// The resources of a replica. All outlive it.
struct Environment {
    boost::asio::any_io_executor executor;
    base::Scheduler& scheduler;
    base::Random& random;
    base::Metrics& metrics;
    rpc::Transport& transport;
    storage::LogStore& log;
    base::Worker& log_worker; ///< for the log alone: nothing else may delay its syncs
    storage::StateStore& state;
    base::Worker& state_worker; ///< rows and checkpoints
    storage::SnapshotStore& snapshots;
    base::Worker& snapshot_worker;  ///< long jobs without urgency
    storage::SpaceProbe space = {}; ///< free space of the disk; none: unlimited
};

/// Called before a batch of commands is proposed, e.g. to invalidate caches. Nothing else is appended between
/// prepare() and `ready`, so the batch gets the announced index.
class PreProposeHook {
public:
    virtual ~PreProposeHook() = default;
    virtual void leading(std::uint64_t term, std::uint64_t last_index) = 0;
    virtual void not_leading() = 0;
    /// While leading: another replica's state differed from the group's, and readers may have seen it.
    virtual void contents_differed() {}
    /// `commands` will be proposed at `index` after `ready` was called, once, now or later. The views are
    /// valid during this call. If leadership is lost meanwhile, `ready` has no effect.
    virtual void prepare(const std::vector<std::string_view>& commands, std::uint64_t index,
                         std::function<void()> ready) = 0;
};

enum class Phase {
    forming,   ///< first start: waits for every configured member to confirm that there is no group yet
    joining,   ///< new to the group: not a voter yet, and behind
    resyncing, ///< behind the group, or its contents are being replaced
    serving,
    failed,  ///< the disk failed, or the group continues without this replica: it needs a restart
    stopped, ///< or stopping: accepts no new work
};
std::string_view to_string(Phase phase);

struct Status {
    Phase phase = Phase::forming;
    std::string reason;   ///< why it is not serving; empty while it is
    std::string shortage; ///< why it refuses writes although it serves: the disk is nearly full
    std::string slowness; ///< why it should not lead: its disk is slow, or its state cannot be written
    std::string damage;   ///< damage found on the disk and not repaired yet
    /// When a complete pass last found no damage, since the process started.
    std::optional<base::WallTime> state_verified, log_verified;
    std::vector<unsigned> slots_without_voter; ///< configured, but the group tolerates fewer failures
    consensus::Role role = consensus::Role::follower;
    std::uint64_t term = 0;
    bool voter = true; ///< in the latest configuration, and in the committed one
    consensus::NodeId node = consensus::no_node;
    bool removed = false;      ///< from its group, for good
    std::uint64_t lineage = 0; ///< the same on all members of a group, and only there; 0: it has no group
    std::optional<unsigned> leader_slot;
    std::uint64_t applied = 0, committed = 0, last_index = 0;
    std::uint64_t digest = 0; ///< of the state at `applied`
    /// False while a snapshot is loaded into the state machine, which then holds no consistent version.
    bool contents_whole = true;
    std::uint64_t generation = 0;    ///< how often a new cluster was forced from one replica
    std::uint64_t feature_level = 1; ///< of the group
    std::size_t waiting = 0;         ///< commands in the queue
    /// Of a leader: from its last contact with the former one until it led. Nothing when there was none.
    std::optional<base::Duration> takeover{};
    std::optional<std::uint64_t> disk_free{}; ///< bytes, when known
};

/// A node that the leader replicates to, or the leader itself.
struct MemberStatus {
    enum class Standing : std::uint8_t {
        voter,
        learner, ///< in the configuration without a vote
        joining, ///< asked to join or is being removed; not in the configuration
    };
    consensus::NodeId node = consensus::no_node;
    unsigned slot = 0;
    Standing standing = Standing::voter;
    bool leader = false;
    bool answers = false;
    std::uint64_t match = 0; ///< highest index known to be durable there
};

/// The outcome of a change of membership: committed, or refused with the reason.
struct ChangeOutcome {
    std::optional<consensus::ChangeError> error;
};

/// The outcome of one command, and the version that it was applied at.
struct CommandResult {
    std::string outcome;
    std::uint64_t version = 0;
    base::Duration took{}; ///< at the leader, if another process proposed it
};

/// The outcomes of commands that were proposed together, in their order. All were applied at one version.
struct BatchResult {
    PackedStrings outcomes;
    std::uint64_t version = 0;
    base::Duration took{}; ///< at the leader, if another process proposed them
};

struct LogPage;
struct Node;

/// Commands and outcomes are bytes. Loop thread only.
class RaftNode {
public:
    RaftNode(ReplicaOptions options, Environment environment, base::StateMachine& machine,
             PreProposeHook* hook = nullptr);
    ~RaftNode();

    /// Loads the disk and starts taking part. Throws std::runtime_error when the disk's content cannot be
    /// trusted or contradicts first_start; the folder is unchanged then.
    void start();

    /// On the leader: queues, replicates and applies a command. Refused: not_leader, not_ready (also: the
    /// group is below its feature level), overloaded (a full queue or a disk that is nearly full), too_large,
    /// invalid_argument (it cannot be decoded, or needs a higher feature level than this process supports).
    /// Unknown outcome: outcome_unknown (leadership lost), timed_out, storage_failed: repeat only with the
    /// same key.
    boost::asio::awaitable<base::result<CommandResult>> propose(std::string command,
                                                                base::TimePoint deadline);

    /// One or more commands in one log entry: all are applied, one after the other, or none. A failure
    /// applies to all; too_large is about their sum.
    boost::asio::awaitable<base::result<BatchResult>> propose_all(PackedStrings commands,
                                                                  base::TimePoint deadline);

    /// The same on any replica: a follower forwards to the leader, once.
    boost::asio::awaitable<base::result<CommandResult>> propose_anywhere(std::string command,
                                                                         base::TimePoint deadline);
    boost::asio::awaitable<base::result<BatchResult>> propose_all_anywhere(PackedStrings commands,
                                                                           base::TimePoint deadline);

    /// For linearizable reads: completes when this replica has applied everything that was answered before
    /// the call. Returns the version reached.
    boost::asio::awaitable<base::result<std::uint64_t>> read_barrier(base::TimePoint deadline);

    /// Completes when a majority has confirmed, after the call, that this replica leads. Returns the commit
    /// index, which need not be applied yet.
    boost::asio::awaitable<base::result<std::uint64_t>> confirm_leader(base::TimePoint deadline);

    /// Completes when `version` is applied here; timed_out otherwise.
    boost::asio::awaitable<base::result<std::uint64_t>> wait_applied(std::uint64_t version,
                                                                     base::TimePoint deadline);

    /// Reads archived rows that are stored here, as storage::StateStore::read(). Refused: not_ready while the
    /// contents are replaced; overloaded; timed_out; storage_failed. A damaged row makes the replica repair
    /// its state.
    boost::asio::awaitable<base::result<std::vector<base::Row>>> read_stored(base::Selection selection,
                                                                             base::TimePoint deadline);

    /// The applied commands that follow version `after` (log_page.hpp). If the log does not have that
    /// version, the page is empty and begins at applied(). Refused: not_ready, stopping.
    base::result<LogPage> read_log(std::uint64_t after) const;

    /// The members as the leader knows them; a follower asks the leader.
    boost::asio::awaitable<base::result<std::vector<MemberStatus>>> members(base::TimePoint deadline);

    /// One change of membership, on any replica; completes when it is committed. An added node becomes a
    /// voter by itself when it has caught up; replacing a lost disk needs no call. Errors as propose();
    /// repeating a change does no harm.
    boost::asio::awaitable<base::result<ChangeOutcome>> change_member(consensus::Change change,
                                                                      base::TimePoint deadline);

    /// As leader, and while no change is uncommitted: the same as members(). Otherwise empty.
    std::vector<MemberStatus> settled_members() const;
    /// References are valid until the loop continues.
    const Roster& roster() const; ///< the latest in the log
    const Roster& committed_roster() const;
    const std::vector<Member>& slots() const;
    /// ReplicaOptions::layout has another result now.
    void update_layout();
    /// The group exists on other hosts. A replica that has a ReplicaOptions::listen_time then forms no new
    /// one.
    void note_existing_group();
    /// Stores `in_state` with the log, unless that has a shop id already. Returns the log's; 0: none.
    std::uint64_t keep_shop_id(std::uint64_t in_state);
    /// As leader: starts an election in a term that is higher by more than `terms`.
    void skip_terms(std::uint64_t terms);
    /// As leader: asks the next replica in turn to lead. False if none can.
    bool hand_over();
    /// As leader: asks the replica in `slot` to lead. False if that replica is not a voter or does not
    /// answer.
    bool hand_over_to(unsigned slot);
    /// Stops taking part until the next start, as after a failure of the disk.
    void fail(const std::string& cause);

    bool leading() const;                ///< leader, with an entry of its own term committed
    base::TimePoint lease_until() const; ///< see consensus::Raft::lease_until()
    /// The highest index that was proposed or announced to the hook. A new cache registration covers it.
    std::uint64_t announced_index() const;
    std::uint64_t applied() const;
    /// Writes applied changes to the state's store as soon as possible, without the usual delay.
    void store_applied();
    /// From now on, commands and the rows that they have erased (base::Table::erasable) leave this replica's
    /// files within `time`. A follower that is away for a quarter of it may need a snapshot. Call after
    /// start().
    void purge_within(base::Duration time);
    Phase phase() const;                 ///< that of status(), but cheap
    std::uint64_t feature_level() const; ///< the same
    std::uint64_t term() const;          ///< the same
    Status status() const;

    /// `handler` runs with the reason when this replica must not continue, e.g. a first start where a group
    /// exists already. The process should exit with status 1. Call before start().
    void on_fatal(std::function<void(std::string)> handler);
    /// The leader asks `allows` again and again while all members support a higher feature level.
    void guard_feature_level(std::function<bool()> allows);

    /// Completes queued commands, transfers leadership and makes the state durable, at most until `deadline`.
    /// New proposals are refused.
    boost::asio::awaitable<void> stop(base::TimePoint deadline);
    /// After stop(): frees the memory of the log and of the state machine.
    void discard();

private:
    std::shared_ptr<Node> node_;
};

/// A RaftNode whose state machine can be read.
template <typename StateMachine>
class Replica : public RaftNode {
public:
    Replica(ReplicaOptions options, Environment environment, StateMachine& machine,
            PreProposeHook* hook = nullptr)
        : RaftNode(std::move(options), environment, machine, hook), machine_(machine) {}

    const StateMachine& state() const { return machine_; }

private:
    StateMachine& machine_;
};

} // namespace bookstore::replication
