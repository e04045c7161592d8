#pragma once
/// \file
/// The state of one node and all steps of the algorithm. The functions are defined by mechanism: raft.cpp
/// (events, log and roles), election.cpp (votes, transfer of leadership), replication.cpp (entries, commit,
/// reads, lease, snapshots) and membership.cpp (configuration changes, learners).
#include <memory>
#include <optional>
#include <vector>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/consensus/raft.hpp>

#include "raft/consensus/log.hpp"
#include "raft/consensus/membership.hpp"
#include "raft/consensus/progress.hpp"

namespace bookstore::consensus {

/// The writes that must be durable before a message leaves.
enum class DurabilityNeeded { nothing, hard_state, log };

/// A read that waits until a majority confirms that this node still leads.
struct PendingRead {
    std::uint64_t id = 0;
    LogIndex index{};            ///< at or above everything that was committed when the read began
    base::TimePoint last_sent{}; ///< replies to requests sent after this time confirm the read
};

/// A transfer of leadership in progress.
struct Transfer {
    NodeId to = no_node;
    base::TimePoint deadline{};
    bool timeout_now_sent = false;
    bool resigns = false; ///< the leader steps down even if the transfer fails
};

/// State that a node has only while it leads.
struct Leadership {
    base::TimePoint since{};
    LogIndex first_index{}; ///< of this term: its no-op
    base::TimePoint next_heartbeat{};
    std::vector<Progress> peers{};    ///< all others: voters, learners, joining learners
    base::TimePoint last_sent{};      ///< AppendRequest::sent_at of the newest request
    std::vector<PendingRead> reads{}; ///< the oldest first
    std::optional<Transfer> transfer{};

    Progress* find(NodeId node) {
        for (auto& peer : peers)
            if (peer.node == node) return &peer;
        return nullptr;
    }
};

struct Core {
    Core(Options chosen, Restored restored, base::Random& generator, base::TimePoint start);

    Effects step(Event event, base::TimePoint time);
    base::TimePoint next_deadline() const;

    // Events.
    void on(const Tick& tick);
    void on(Received received);
    void on(Proposed proposed);
    void on(const Persisted& persisted);
    void on(const ChangeRequested& request);
    void on(const ReadRequested& request);
    void on(const CommitUpdateRequested& request);
    void on(const TransferRequested& request);
    void on(const TermsSkipped& skipped);
    void on(const PeerLost& lost);
    void on(const LeaderSuspected& suspicion);
    void on(SnapshotInstalled snapshot);
    void on(const SnapshotSent& sent);
    void on(const CompactionRequested& request);

    // Messages; `term` is the sender's.
    void receive(NodeId from, Term term, const VoteRequest& request);
    void receive(NodeId from, Term term, const VoteReply& reply);
    void receive(NodeId from, Term term, AppendRequest request);
    void receive(NodeId from, Term term, const AppendReply& reply);
    void receive(NodeId from, Term term, const TimeoutNow& request);
    void receive(NodeId from, Term term, const JoinRequest& request);
    void receive(NodeId from, Term term, const LostEntries& lost);

    // raft.cpp
    /// Sends `body`, or defers it until what it depends on is durable.
    void send(NodeId to, Term term, decltype(Message::body) body,
              DurabilityNeeded needed = DurabilityNeeded::nothing);
    /// Appends an entry of the present term to the log of this leader.
    void append(EntryKind kind, std::shared_ptr<const std::string> payload);
    void append(Entry entry);
    /// Joins `term`, which is not below the present one, as follower of `new_leader`.
    void become_follower(Term term, NodeId new_leader);
    void become_leader();
    /// Fails what only a leader can answer.
    void end_leadership();
    /// Hands out what is committed and durable here: after a crash the state is never ahead of the log.
    void release_committed();

    // election.cpp
    /// Starts elections: a voter, or one whose removal may not be committed. The latter may be the only node
    /// with an entry that the group needs, and the others can need its log although it does not count itself
    /// (4.2.2).
    bool promotable() const;
    /// Leads, or heard from a leader within T: votes only for the successor that this leader chose (4.2.3).
    bool in_lease() const;
    /// Random in [T, 2T]; one T more for the tie-breaker.
    base::Duration random_election_timeout();
    /// Asks who would vote for this node. Changes no term (9.6).
    void start_pre_vote();
    /// Starts an election in the next term. `transfer`: at the request of the present leader.
    void campaign(bool transfer);
    void request_votes(VoteRequest request, Term term, DurabilityNeeded needed);
    void answer_pre_vote(NodeId to, Term term, const VoteRequest& request, bool up_to_date);
    /// Whether this node began to suspect its leader less than an election time-out ago, and knows of no
    /// election yet.
    bool suspects() const;
    /// Ends the suspicion because an election has begun, and postpones this node's next one to let it finish.
    void end_suspicion();
    /// Returns the zero-based position of `node` among the voters, not counting the suspected leader.
    std::int64_t turn_of(NodeId node) const;
    /// Whether this node is a better candidate than `other`. Two voters that suspect their leader never both
    /// think so, which avoids a split vote.
    bool is_better_candidate(NodeId other, const VoteRequest& request) const;
    void count_votes();
    /// The voter with the longest log, of those that answer; null when none does.
    const Progress* find_successor() const;
    void start_transfer(NodeId to, bool resigns = false);
    /// Sends TimeoutNow once the successor has the whole log.
    void send_timeout_now();
    void abort_overdue_transfer();
    /// Transfers leadership if this node is the tie-breaker or its disk is stuck.
    void consider_transfer();

    // replication.cpp: leader
    /// Heartbeats, check-quorum and everything else that a leader does as time passes.
    void tick_leader();
    /// Sends `peer` the entries that it lacks, as far as its pipeline has room. The commit index travels with
    /// the next entries or heartbeat: a message for it alone costs both sides as much as one with entries. It
    /// leaves at once when the peer's readers wait for it, and for a leader's first entry and for
    /// configurations.
    void replicate(Progress& peer);
    void replicate_to_all();
    AppendRequest start_request(Progress& peer, LogIndex prev);
    /// An empty request: proves leadership, detects lost entries, carries the commit index.
    void send_heartbeat(Progress& peer);
    void send_heartbeats();
    /// Heartbeats wait behind entries, which may take longer than T on a narrow link. This request needs no
    /// entry that is on its way, so it may overtake them.
    void send_keep_alive(Progress& peer);
    /// Messages in flight to `node` are probably lost.
    void resend_to(NodeId node);
    void append_succeeded(Progress& peer, const AppendReply& reply);
    void append_failed(Progress& peer, const AppendReply& reply);
    /// Commits what a majority holds durably; this node's own disk counts like any other.
    void advance_commit();

    // replication.cpp: follower
    void heard_from_leader(NodeId from, Term term);
    void refuse(NodeId to, const AppendRequest& request);
    void append_missing(std::vector<Entry>& entries);
    bool wants_snapshot(LogIndex index, Term term) const;

    // replication.cpp: reads and lease
    bool answers(const Progress& peer) const; ///< within T
    /// A majority has answered requests that this leader sent at this time or later; TimePoint{}: none.
    base::TimePoint majority_heard() const;
    base::TimePoint lease_until() const;
    void answer_confirmed_reads();

    // membership.cpp
    const Configuration& configuration() const;
    bool is_voter(NodeId node) const { return configuration().has_voter(node); }
    bool is_voter() const { return is_voter(options.self); }
    std::optional<ChangeError> check_change(const Change& change) const;
    std::optional<ChangeError> check_subject(const Change& change) const;
    /// The configuration after `change`.
    Configuration changed_by(const Change& change) const;
    /// The highest feature level that all members support; 0 while one does not answer.
    std::uint64_t common_feature_level() const;
    /// Makes Leadership::peers match the configuration.
    void update_peers();
    /// Measures whether a peer without a vote keeps up with the log.
    void check_caught_up(Progress& peer);
    /// Once its own removal is committed, a leader names a successor and steps down (4.2.2).
    void step_down_if_removed();
    /// As a node that starts no elections and hears no leader.
    void ask_to_join();
    void drop_silent_learners();

    Options options;
    base::Random& random;

    ConfigurationHistory configurations;
    HardState hard_state;
    Log log;
    PersistTracker disk;
    LogIndex commit_index{};
    LogIndex applied_index{}; ///< handed out to be applied

    Role role = Role::follower;
    NodeId leader = no_node;
    base::TimePoint now{}; ///< time of the current event
    /// Not as leader: when to start an election, or to ask to join again.
    base::TimePoint election_deadline{};
    /// When this node last heard from a leader, or after a restart may have done so. TimePoint{}: never.
    base::TimePoint leader_contact{};
    NodeId suspected = no_node; ///< the suspected leader, from LeaderSuspected until end_suspicion()
    base::TimePoint suspected_at{};
    std::vector<NodeId> votes;              ///< granted to this (pre-)candidate by others
    std::unique_ptr<Leadership> leadership; ///< exactly as leader
    base::TimePoint next_transfer{};        ///< consider_transfer() does nothing before this time

    Effects effects; ///< of the current event
};

} // namespace bookstore::consensus
