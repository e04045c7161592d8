// Elections: pre-vote (9.6), vote (3.4), the lease that voters grant a leader (4.2.3), transfer of
// leadership (3.10), and the early election after a suspicion. A vote counts when it is durable, the
// candidate's own vote included.
#include <algorithm>

#include "raft/consensus/core.hpp"

namespace bookstore::consensus {
namespace {

/// In T, between two attempts of consider_transfer(): each stops writers for up to T.
constexpr int transfer_pause = 10;
/// In T. A leader with a stuck disk cannot apply what it commits.
constexpr int disk_stuck_after = 4;
/// In T. A leader that has resigned leaves the next election to the others for so long.
constexpr int resignation_time = 4;
/// After a suspicion, the voters start their elections one after another, 1/100 of an election time-out
/// apart.
constexpr int turns_per_timeout = 100;

} // namespace

bool Core::promotable() const {
    return configurations.may_be_voter(options.self, commit_index);
}

bool Core::in_lease() const {
    return role == Role::leader ||
           (leader_contact != base::TimePoint{} && leader_contact + options.election_timeout > now);
}

base::Duration Core::random_election_timeout() {
    const auto t = options.election_timeout;
    const auto extra = base::Duration(random.below(static_cast<std::uint64_t>(t.count()) + 1));
    return t + extra + (options.tie_breaker ? t : base::Duration{});
}

void Core::start_pre_vote() {
    role = Role::pre_candidate;
    leader = no_node;
    votes.clear();
    // Pre-votes change no term, so this node may repeat them sooner than an election: after [T/4, T/2].
    const auto quarter = options.election_timeout / 4;
    const auto extra = base::Duration(random.below(static_cast<std::uint64_t>(quarter.count()) + 1));
    election_deadline =
        now + quarter + extra + (options.tie_breaker ? options.election_timeout : base::Duration{});
    // Retry soon: the other voters may refuse now, but begin to suspect the leader a moment later.
    if (suspects())
        election_deadline =
            now + std::clamp((now - suspected_at) / 2, options.election_timeout / turns_per_timeout, quarter);
    request_votes({.pre = true}, next(hard_state.term), DurabilityNeeded::nothing);
    // A leader that does not contact this node may have removed it; then it answers the join request.
    send(no_node, hard_state.term, JoinRequest{});
    count_votes();
}

void Core::campaign(bool transfer) {
    if (role == Role::leader) end_leadership();
    role = Role::candidate;
    leader = suspected = no_node;
    votes.clear();
    hard_state = {next(hard_state.term), options.self};
    disk.write(hard_state);
    election_deadline = now + random_election_timeout();
    request_votes({.transfer = transfer}, hard_state.term, DurabilityNeeded::hard_state);
}

void Core::request_votes(VoteRequest request, Term term, DurabilityNeeded needed) {
    request.last_index = log.last_index();
    request.last_term = log.last_term();
    for (const auto voter : configuration().voters)
        if (voter != options.self) send(voter, term, request, needed);
    if (MUTANT("counts-early-votes"))
        for (const auto learner : configuration().learners)
            send(learner, term, request, needed);
}

// The candidate need not be in this node's configuration, which may be older or newer than its own (4.1).
void Core::receive(NodeId from, Term term, const VoteRequest& request) {
    const bool up_to_date =
        log.is_up_to_date(request.last_index, request.last_term) || MUTANT("ignores-log-in-vote");
    if (request.pre) return answer_pre_vote(from, term, request, up_to_date);
    // Ignores the term as well: a node that merely lost contact with the leader must not depose it.
    if (in_lease() && !request.transfer) return;
    if (term > hard_state.term) become_follower(term, no_node);
    const bool free = hard_state.vote == no_node || hard_state.vote == from;
    const bool granted =
        term == hard_state.term && role == Role::follower && leader == no_node && free && up_to_date;
    if (granted) {
        if (hard_state.vote != from) {
            hard_state.vote = from;
            disk.write(hard_state);
        }
        election_deadline = now + random_election_timeout();
    }
    const auto needed =
        MUTANT("votes-before-sync") ? DurabilityNeeded::nothing : DurabilityNeeded::hard_state;
    send(from, hard_state.term, VoteReply{.granted = granted}, needed);
}

/// A refusal carries this node's own term. A candidate with the better log and the lower term learns from it
/// in which term it can win; otherwise two nodes could refuse each other forever, one for its log and one for
/// its term.
void Core::answer_pre_vote(NodeId to, Term term, const VoteRequest& request, bool up_to_date) {
    const bool stands_instead = suspects() && is_better_candidate(to, request);
    const bool granted = term > hard_state.term && !in_lease() && up_to_date && !stands_instead;
    const auto told = granted || MUTANT("hides-term-in-refusal") ? term : hard_state.term;
    send(to, told, VoteReply{.pre = true, .granted = granted});

    if (stands_instead) return start_pre_vote();
    if (!granted || !suspects()) return;
    end_suspicion();
    if (role == Role::pre_candidate) become_follower(hard_state.term, no_node);
}

bool Core::is_better_candidate(NodeId other, const VoteRequest& request) const {
    if (!promotable()) return false;
    const std::pair own(log.last_term(), log.last_index()), theirs(request.last_term, request.last_index);
    if (own != theirs) return own > theirs;
    return !options.tie_breaker && turn_of(options.self) < turn_of(other);
}

std::int64_t Core::turn_of(NodeId node) const {
    const auto& voters = configuration().voters;
    return std::count_if(voters.begin(), std::ranges::find(voters, node),
                         [&](NodeId voter) { return voter != suspected; });
}

bool Core::suspects() const {
    return suspected != no_node && now < suspected_at + options.election_timeout;
}

void Core::end_suspicion() {
    if (suspects()) election_deadline = now + random_election_timeout() / 4;
    suspected = no_node;
}

void Core::on(const LeaderSuspected& suspicion) {
    if (role != Role::follower || leader == no_node || suspicion.leader != leader) return;
    if (configurations.at(commit_index).feature_level < options.suspicion_level) return;

    suspected = leader;
    suspected_at = now;
    leader_contact = {};
    if (!promotable() || options.tie_breaker) return;
    const auto turn = now + turn_of(options.self) * options.election_timeout / turns_per_timeout;
    election_deadline = std::min(election_deadline, turn);
    on(Tick{});
}

void Core::receive(NodeId from, Term term, const VoteReply& reply) {
    if (!reply.granted) {
        if (term > hard_state.term && !(reply.pre && MUTANT("hides-term-in-refusal")))
            become_follower(term, no_node);
        return;
    }
    const bool current = reply.pre ? role == Role::pre_candidate && term == next(hard_state.term)
                                   : role == Role::candidate && term == hard_state.term;
    if (!current || (!is_voter(from) && !MUTANT("counts-early-votes"))) return;
    if (std::find(votes.begin(), votes.end(), from) == votes.end()) votes.push_back(from);
    count_votes();
}

void Core::count_votes() {
    const bool own_counts =
        is_voter() && (role == Role::pre_candidate || disk.is_durable(disk.hard_state_sequence()));
    const auto granted = std::count_if(votes.begin(), votes.end(), [&](NodeId node) {
        return is_voter(node) || MUTANT("counts-early-votes");
    });
    if (static_cast<std::size_t>(granted) + own_counts < majority_of(configuration().voters.size())) return;
    if (role == Role::pre_candidate)
        campaign(false);
    else if (role == Role::candidate)
        become_leader();
}

void Core::on(const PeerLost& lost) {
    if (leadership) return resend_to(lost.peer);
    if (role != Role::follower || lost.peer != leader || !promotable() || suspects()) return;
    const auto t = options.election_timeout;
    // All survivors notice at the same moment: the random part keeps them from starting elections together.
    const auto extra = base::Duration(random.below(static_cast<std::uint64_t>(t.count()) / 4 + 1));
    const auto earliest = leader_contact + t + (options.tie_breaker ? t : base::Duration{});
    election_deadline = std::min(election_deadline, earliest + extra);
}

void Core::on(const TransferRequested& request) {
    if (!leadership || leadership->transfer) return;
    const auto* successor = request.to == no_node ? find_successor() : leadership->find(request.to);
    if (successor && successor->voter) start_transfer(successor->node, request.resigns);
}

void Core::on(const TermsSkipped& skipped) {
    if (!leadership) return;
    hard_state.term = Term{number(hard_state.term) + skipped.terms};
    campaign(true);
}

const Progress* Core::find_successor() const {
    const Progress* best = nullptr;
    for (const auto& peer : leadership->peers)
        if (peer.voter && answers(peer) && (!best || peer.match > best->match)) best = &peer;
    return best;
}

void Core::start_transfer(NodeId to, bool resigns) {
    const auto time = options.election_timeout * (resigns ? 2 : 1);
    leadership->transfer = Transfer{.to = to, .deadline = now + time, .resigns = resigns};
    send_timeout_now();
}

void Core::send_timeout_now() {
    auto& transfer = leadership->transfer;
    const auto* successor = transfer ? leadership->find(transfer->to) : nullptr;
    if (!successor || successor->match < log.last_index()) return;
    transfer->timeout_now_sent = true; // ends the lease: voters no longer refuse the successor
    send(transfer->to, hard_state.term, TimeoutNow{});
}

void Core::receive(NodeId from, Term term, const TimeoutNow&) {
    const bool current = role == Role::follower && leader == from && hard_state.term == term;
    if (current && is_voter()) campaign(true);
}

void Core::abort_overdue_transfer() {
    auto& transfer = leadership->transfer;
    if (!transfer || transfer->deadline > now) return;
    if (transfer->resigns) {
        become_follower(hard_state.term, no_node);
        election_deadline += options.election_timeout * resignation_time;
        return;
    }
    next_transfer = now + options.election_timeout * transfer_pause;
    const bool sent = transfer->timeout_now_sent;
    transfer.reset();
    // TimeoutNow may still arrive, and voters would then not wait for this leader's lease to end. In a new
    // term, which the voters grant at once, that message is void and the lease is valid again.
    if (sent && !MUTANT("resumes-same-term")) campaign(true);
}

void Core::consider_transfer() {
    if (leadership->transfer || next_transfer > now) return;
    const auto waiting_since = disk.waiting_since();
    const bool disk_stuck =
        waiting_since && *waiting_since + options.election_timeout * disk_stuck_after <= now;
    const bool tie_breaker = options.tie_breaker && commit_index >= leadership->first_index;
    if (!tie_breaker && !disk_stuck) return;
    const auto* successor = find_successor();
    if (successor && successor->match >= commit_index) start_transfer(successor->node);
}

} // namespace bookstore::consensus
