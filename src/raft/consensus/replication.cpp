// Replication of the log (3.5), commit (3.6, 10.2.1), linearizable reads and the leader's lease (6.4),
// snapshots (5).
#include <algorithm>

#include <bookstore/platform/base/error.hpp>

#include "raft/consensus/core.hpp"

namespace bookstore::consensus {
namespace {

/// Check-quorum, in T: by then every voter may have started an election. The lease ended at T, so reads are
/// safe long before.
constexpr int quorum_silence = 2;
/// A peer that has not answered for so many heartbeat intervals gets keep-alives.
constexpr int keep_alive_heartbeats = 2;
/// CommitUpdateRequested is valid for so many heartbeat intervals.
constexpr int commit_update_heartbeats = 2;
/// More reads than these wait for one confirmation only when the caller has a bug.
constexpr std::size_t pending_reads_max = 65'536;

/// Removes the entries that the compacted prefix of `log` covers: they are committed, so they are the same.
void skip_compacted(const Log& log, AppendRequest& request) {
    if (request.prev_index >= log.base()) return;
    if (MUTANT("appends-below-base")) {
        request.prev_index = log.base();
        for (auto index = log.base(); auto& entry : request.entries)
            entry.index = index = index + 1;
        return;
    }
    const auto covered = std::min<std::uint64_t>(log.base() - request.prev_index, request.entries.size());
    request.entries.erase(request.entries.begin(),
                          request.entries.begin() + static_cast<std::ptrdiff_t>(covered));
}

} // namespace

// ---- Leader: sending ----

void Core::on(Proposed proposed) {
    INVARIANT(leadership && !leadership->transfer);
    append(EntryKind::command, std::move(proposed.payload));
    replicate_to_all();
}

void Core::tick_leader() {
    const auto silence = options.election_timeout * quorum_silence;
    if (leadership->since + silence <= now && majority_heard() + silence <= now)
        return become_follower(hard_state.term, no_node);
    abort_overdue_transfer();
    if (!leadership || leadership->next_heartbeat > now) return;
    leadership->next_heartbeat = now + options.heartbeat_interval;
    drop_silent_learners();
    send_heartbeats();
    for (auto& peer : leadership->peers)
        send_keep_alive(peer);
    consider_transfer();
    send_timeout_now();
}

void Core::replicate_to_all() {
    for (auto& peer : leadership->peers)
        replicate(peer);
}

void Core::replicate(Progress& peer) {
    // The next entry may be compacted. The next heartbeat finds out whether the peer lacks it.
    if (peer.next <= log.base()) return;
    while (peer.next <= log.last_index() && peer.can_send(options.appends_in_flight_max)) {
        auto request = start_request(peer, peer.next - 1);
        request.entries = log.slice(peer.next, log.last_index(), options.append_bytes_max);
        peer.sent(request.entries.back().index);
        send(peer.node, hard_state.term, std::move(request));
    }
    const bool idle = peer.mode == Progress::Mode::replicate && peer.in_flight.empty();
    const bool lacks_commit = peer.commit_sent < std::min(commit_index, peer.match);
    const bool urgent = now < peer.commit_updates_until ||
                        peer.commit_sent < std::max(leadership->first_index, configurations.index());
    if (idle && lacks_commit && urgent) send_heartbeat(peer);
}

AppendRequest Core::start_request(Progress& peer, LogIndex prev) {
    peer.commit_sent = std::max(peer.commit_sent, commit_index);
    // Unique, so of several requests sent at once the last is dated some nanoseconds late. The drift margin
    // is far larger.
    leadership->last_sent = std::max(now, leadership->last_sent + base::Duration(1));
    return {.prev_index = prev,
            .prev_term = log.term_at(prev).value(),
            .commit = commit_index,
            .sent_at = leadership->last_sent};
}

void Core::send_heartbeat(Progress& peer) {
    // Below the base no term is known. A peer that has the base entry needs no snapshot, even if its
    // acknowledgement was lost; a peer that refuses does.
    send(peer.node, hard_state.term, start_request(peer, std::max(peer.next - 1, log.base())));
}

void Core::send_heartbeats() {
    for (auto& peer : leadership->peers)
        send_heartbeat(peer);
}

void Core::send_keep_alive(Progress& peer) {
    if (peer.in_flight.empty() || peer.match < log.base() || MUTANT("sends-no-keep-alive")) return;
    if (peer.heard + options.heartbeat_interval * keep_alive_heartbeats > now) return;
    effects.messages.push_back(
        {options.self, peer.node, hard_state.term, start_request(peer, peer.match), true});
}

void Core::on(const CommitUpdateRequested& request) {
    auto* peer = leadership ? leadership->find(request.by) : nullptr;
    if (!peer) return;
    peer->commit_updates_until = now + options.heartbeat_interval * commit_update_heartbeats;
    replicate(*peer);
}

void Core::resend_to(NodeId node) {
    auto* peer = leadership->find(node);
    if (peer && peer->mode == Progress::Mode::replicate)
        peer->probe_from(peer->match + 1, leadership->last_sent);
}

// ---- Leader: replies and commit ----

void Core::receive(NodeId from, Term term, const AppendReply& reply) {
    if (term > hard_state.term) return become_follower(term, no_node);
    if (!leadership || term < hard_state.term) return;
    auto* peer = leadership->find(from);
    if (!peer || reply.request_sent_at > leadership->last_sent) return;
    peer->heard = std::max(peer->heard, MUTANT("dates-lease-by-answer") ? now : reply.request_sent_at);
    peer->feature_level = reply.feature_level;
    if (reply.success)
        append_succeeded(*peer, reply);
    else
        append_failed(*peer, reply);
    answer_confirmed_reads();
}

void Core::append_succeeded(Progress& peer, const AppendReply& reply) {
    if (reply.match > log.last_index()) return; // not a reply to this leader
    peer.matched(reply.match, leadership->last_sent);
    peer.acknowledged(reply.match, reply.request_sent_at > peer.probe_start);
    if (peer.mode == Progress::Mode::snapshot && peer.next > log.base()) // no longer needs the snapshot
        peer.probe_from(peer.next, leadership->last_sent);
    if (peer.voter)
        advance_commit();
    else
        check_caught_up(peer);
    replicate(peer);
    consider_transfer();
    if (leadership->transfer && !leadership->transfer->timeout_now_sent) send_timeout_now();
}

void Core::append_failed(Progress& peer, const AppendReply& reply) {
    const auto agreed = log.find_conflict_by_term(reply.conflict_index, reply.conflict_term);
    if (agreed < peer.match) {
        // A refusal may be older than what the peer has acknowledged since. One of a request that left later
        // shows that the peer has less now.
        const bool current = reply.request_sent_at > peer.match_known || MUTANT("trusts-old-refusals");
        if (current && !MUTANT("ignores-lost-entries")) send(peer.node, hard_state.term, LostEntries{});
        return;
    }
    if (peer.mode == Progress::Mode::snapshot || reply.request_sent_at <= peer.probe_start) return;
    peer.probe_from(agreed + 1, leadership->last_sent);
    if (peer.next > log.base()) return replicate(peer);
    peer.start_snapshot();
    effects.snapshots.push_back({peer.node});
}

void Core::advance_commit() {
    std::vector<LogIndex> held;
    if (is_voter()) // false while the leader removes itself
        held.push_back(MUTANT("forgets-own-disk") ? log.last_index() : disk.durable_index());
    for (const auto& peer : leadership->peers)
        if (peer.voter || MUTANT("counts-learners")) held.push_back(peer.match);
    const auto reached = reached_by_majority(std::move(held));
    if (reached <= commit_index) return;
    if (MUTANT("commits-last-only") && reached != log.last_index()) return;
    // An entry of a former term is committed only together with a later one of this term: copies on a
    // majority do not keep another leader from replacing it (3.6.2, figure 8 of the paper).
    if (log.term_at(reached) != hard_state.term && !MUTANT("commits-former-terms")) return;
    commit_index = reached;
    replicate_to_all();
}

// ---- Follower ----

void Core::receive(NodeId from, Term term, AppendRequest request) {
    if (term < hard_state.term) return refuse(from, request); // the reply tells the sender the new term
    heard_from_leader(from, term);
    if (!log.contains(request.prev_index, request.prev_term)) return refuse(from, request);

    const auto matched = request.prev_index + request.entries.size();
    const bool heartbeat = request.entries.empty();
    skip_compacted(log, request);
    append_missing(request.entries);
    commit_index = std::max(commit_index, std::min(request.commit, matched));

    // Acknowledges only what this request matched: entries after it may be another leader's. The reply to a
    // heartbeat leaves at once and acknowledges what is durable, so a slow disk does not look like silence.
    AppendReply reply{.success = true,
                      .match = matched,
                      .request_sent_at = request.sent_at,
                      .feature_level = options.feature_level};
    if (MUTANT("acks-stale-tail")) reply.match = log.last_index();
    if (heartbeat) reply.match = std::min(reply.match, disk.durable_index());
    const bool durable = reply.match <= disk.durable_index() || MUTANT("acks-before-sync");
    send(from, hard_state.term, reply, durable ? DurabilityNeeded::hard_state : DurabilityNeeded::log);
}

void Core::receive(NodeId, Term, const LostEntries&) {
    effects.lost_entries = true;
}

void Core::heard_from_leader(NodeId from, Term term) {
    INVARIANT(role != Role::leader || term > hard_state.term); // one leader per term
    become_follower(term, from);
    leader_contact = now;
    suspected = no_node;
    election_deadline = now + random_election_timeout();
}

void Core::refuse(NodeId to, const AppendRequest& request) {
    AppendReply reply{.request_sent_at = request.sent_at, .feature_level = options.feature_level};
    reply.conflict_index = log.find_conflict_by_term(request.prev_index, request.prev_term);
    reply.conflict_term = log.term_at(reply.conflict_index).value_or(Term{});
    send(to, hard_state.term, reply, DurabilityNeeded::hard_state);
}

/// Keeps the entries that it has already: requests may arrive late and out of order, and later entries may
/// have been acknowledged.
void Core::append_missing(std::vector<Entry>& entries) {
    for (auto& entry : entries) {
        if (log.contains(entry.index, entry.term)) continue;
        if (entry.index <= log.last_index()) {
            INVARIANT(entry.index > commit_index);
            disk.truncate_from(entry.index);
            log.truncate_from(entry.index);
            if (!MUTANT("keeps-truncated-configuration")) configurations.truncate_from(entry.index);
        }
        append(std::move(entry));
    }
}

// ---- Snapshots ----

bool Core::wants_snapshot(LogIndex index, Term term) const {
    return index > commit_index && !log.contains(index, term);
}

void Core::on(SnapshotInstalled snapshot) {
    INVARIANT(snapshot.last_index >= commit_index);
    configurations.reset(std::move(snapshot.configuration));
    log.reset(snapshot.last_index, snapshot.last_term);
    disk.reset(snapshot.last_index);
    commit_index = applied_index = snapshot.last_index;
    if (snapshot.term >= hard_state.term) heard_from_leader(snapshot.leader, snapshot.term);
    INVARIANT(role != Role::leader); // a leader's log has everything that is committed
}

void Core::on(const SnapshotSent& sent) {
    auto* peer = leadership ? leadership->find(sent.to) : nullptr;
    if (!peer || peer->mode != Progress::Mode::snapshot) return;
    if (sent.success) peer->matched(std::min(sent.last_index, log.last_index()), leadership->last_sent);
    // After a failure the peer refuses the next heartbeat, which starts the next attempt.
    const auto from = sent.success ? peer->match + 1 : log.last_index() + 1;
    peer->probe_from(from, leadership->last_sent);
    if (sent.success) advance_commit();
    replicate(*peer);
}

// ---- Reads and lease ----

void Core::on(const ReadRequested& request) {
    if (!leadership || leadership->reads.size() >= pending_reads_max) {
        effects.reads.push_back({request.id, false, {}});
        return;
    }
    // Until its no-op is committed, a new leader does not know its predecessors' commit index. But everything
    // that they committed is below the no-op.
    const auto index = std::max(commit_index, leadership->first_index);
    const bool is_majority = is_voter() && configuration().voters.size() == 1;
    const bool trusts_lease = is_majority || MUTANT("trusts-stopped-clock");
    if ((trusts_lease && lease_until() > now) || MUTANT("reads-without-confirmation")) {
        effects.reads.push_back({request.id, true, index});
        return;
    }
    leadership->reads.push_back({request.id, index, leadership->last_sent});
    // One round of heartbeats at a time: reads that arrive meanwhile share the next one.
    if (leadership->reads.size() == 1) send_heartbeats();
}

void Core::answer_confirmed_reads() {
    auto& reads = leadership->reads;
    if (reads.empty()) return;
    const auto heard = majority_heard();
    const auto pending =
        std::find_if(reads.begin(), reads.end(), [&](const auto& read) { return read.last_sent >= heard; });
    if (pending == reads.begin()) return;
    for (auto read = reads.begin(); read != pending; ++read)
        effects.reads.push_back({read->id, true, read->index});
    reads.erase(reads.begin(), pending);
    if (!reads.empty()) send_heartbeats();
}

bool Core::answers(const Progress& peer) const {
    return peer.heard + options.election_timeout > now;
}

base::TimePoint Core::majority_heard() const {
    std::vector<base::TimePoint> heard;
    if (is_voter()) heard.push_back(std::max(now, leadership->last_sent));
    for (const auto& peer : leadership->peers)
        if (peer.voter) heard.push_back(peer.heard);
    return reached_by_majority(std::move(heard));
}

base::TimePoint Core::lease_until() const {
    if (!leadership) return {};
    const auto& transfer = leadership->transfer;
    if (transfer && transfer->timeout_now_sent && !MUTANT("keeps-lease-in-transfer")) return {};
    const auto heard = majority_heard();
    if (heard == base::TimePoint{}) return {};
    return heard + options.election_timeout - options.drift_margin;
}

} // namespace bookstore::consensus
