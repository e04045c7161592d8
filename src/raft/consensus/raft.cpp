#include <bookstore/raft/consensus/raft.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include <bookstore/platform/base/error.hpp>

#include "raft/consensus/core.hpp"

namespace bookstore::consensus {

Core::Core(Options chosen, Restored restored, base::Random& generator, base::TimePoint start)
    : options(chosen),
      random(generator),
      configurations(std::move(restored.configuration)),
      hard_state(restored.hard_state),
      log(restored.base_index, restored.base_term, {}),
      disk(restored.base_index + restored.entries.size()),
      commit_index(restored.applied),
      applied_index(restored.applied),
      now(start) {
    INVARIANT(options.self != no_node);
    for (auto& entry : restored.entries) {
        configurations.appended(entry);
        log.append(std::move(entry));
    }
    INVARIANT(log.base() <= applied_index && applied_index <= log.last_index());
    // A snapshot can be durable before the term that it came with. This node has not voted in that term.
    if (log.last_term() > hard_state.term) hard_state = {log.last_term(), no_node};
    // Before the restart this node may have promised a leader not to vote for another.
    const bool had_term = hard_state.term > Term{};
    if (had_term && !MUTANT("forgets-contact")) leader_contact = start;
    // A learner asks to join at once, and a new group of one elects itself at once. But a single voter with a
    // term may be the rest of a larger group, whose former leader still trusts its lease.
    const bool waits = promotable() && (configuration().voters.size() > 1 || had_term);
    election_deadline = waits ? start + random_election_timeout() : start;
}

Effects Core::step(Event event, base::TimePoint time) {
    now = std::max(now, time);
    const RoleChange before{role, hard_state.term, leader};
    std::visit([this](auto& concrete) { on(std::move(concrete)); }, event);
    step_down_if_removed();
    release_committed();
    const RoleChange after{role, hard_state.term, leader};
    if (after != before) effects.role_change = after;
    effects.persist = disk.take(now);
    return std::exchange(effects, {});
}

base::TimePoint Core::next_deadline() const {
    if (!leadership) return election_deadline;
    if (!leadership->transfer) return leadership->next_heartbeat;
    return std::min(leadership->next_heartbeat, leadership->transfer->deadline);
}

void Core::on(const Tick&) {
    if (leadership) return tick_leader();
    if (now < election_deadline) return;
    if (promotable())
        start_pre_vote();
    else
        ask_to_join();
}

void Core::on(Received received) {
    auto& message = received.message;
    const bool to_all = message.to == no_node && std::holds_alternative<JoinRequest>(message.body);
    if ((message.to != options.self && !to_all) || message.from == options.self) return;
    std::visit([&](auto& body) { receive(message.from, message.term, std::move(body)); }, message.body);
}

void Core::on(const Persisted& persisted) {
    disk.persisted(persisted.sequence);
    if (role == Role::candidate) count_votes(); // its own vote may be durable now
    if (leadership) advance_commit();
}

void Core::on(const CompactionRequested& request) {
    const auto index = std::min(request.index, applied_index);
    if (index <= log.base()) return;
    log.compact_to(index);
    disk.compact_to(index, configurations.compact_to(index));
}

void Core::send(NodeId to, Term term, decltype(Message::body) body, DurabilityNeeded needed) {
    std::uint64_t after = 0;
    if (needed != DurabilityNeeded::nothing) after = disk.hard_state_sequence();
    if (needed == DurabilityNeeded::log) after = std::max(after, disk.log_sequence());
    Message message{options.self, to, term, std::move(body)};
    if (disk.is_durable(after))
        effects.messages.push_back(std::move(message));
    else
        effects.deferred.push_back({after, std::move(message)});
}

void Core::append(EntryKind kind, std::shared_ptr<const std::string> payload) {
    append({log.last_index() + 1, hard_state.term, kind, std::move(payload)});
}

void Core::append(Entry entry) {
    disk.append(entry);
    configurations.appended(entry);
    log.append(std::move(entry));
}

void Core::become_follower(Term term, NodeId new_leader) {
    INVARIANT(term >= hard_state.term);
    if (role == Role::leader) {
        end_leadership();
        election_deadline = now + random_election_timeout();
    }
    if (term > hard_state.term) {
        hard_state = {term, no_node};
        disk.write(hard_state);
        end_suspicion();
    }
    role = Role::follower;
    leader = new_leader;
    votes.clear();
}

void Core::become_leader() {
    role = Role::leader;
    leader = options.self;
    votes.clear();
    leadership = std::make_unique<Leadership>(Leadership{.since = now,
                                                         .first_index = log.last_index() + 1,
                                                         .next_heartbeat = now + options.heartbeat_interval});
    update_peers();
    append(EntryKind::noop, std::make_shared<const std::string>()); // (3.6.2, 6.4)
    replicate_to_all();
}

void Core::end_leadership() {
    for (const auto& read : leadership->reads)
        effects.reads.push_back({read.id, false, {}});
    leadership.reset();
}

void Core::release_committed() {
    const auto last = std::min(commit_index, disk.durable_index());
    if (last <= applied_index) return;
    effects.committed = log.slice(applied_index + 1, last, std::numeric_limits<std::size_t>::max());
    applied_index = last;
}

Raft::Raft(Options options, Restored restored, base::Random& random, base::TimePoint now)
    : core_(std::make_unique<Core>(options, std::move(restored), random, now)) {}
Raft::~Raft() = default;
Raft::Raft(Raft&&) noexcept = default;

Effects Raft::step(Event event, base::TimePoint now) {
    return core_->step(std::move(event), now);
}
base::TimePoint Raft::next_deadline() const {
    return core_->next_deadline();
}
Role Raft::role() const {
    return core_->role;
}
Term Raft::term() const {
    return core_->hard_state.term;
}
NodeId Raft::leader() const {
    return core_->leader;
}
bool Raft::may_propose() const {
    return core_->leadership && !core_->leadership->transfer;
}
bool Raft::has_committed_in_term() const {
    return core_->leadership && core_->commit_index >= core_->leadership->first_index;
}
LogIndex Raft::last_index() const {
    return core_->log.last_index();
}
LogIndex Raft::commit_index() const {
    return core_->commit_index;
}
LogIndex Raft::first_index() const {
    return core_->log.base() + 1;
}
LogIndex Raft::durable_index() const {
    return core_->disk.durable_index();
}
std::optional<Term> Raft::term_at(LogIndex index) const {
    return core_->log.term_at(index);
}
std::vector<Entry> Raft::entries(LogIndex first, LogIndex last, std::size_t bytes_max) const {
    return core_->log.slice(first, last, bytes_max);
}
bool Raft::wants_snapshot(LogIndex index, Term term) const {
    return core_->wants_snapshot(index, term);
}
std::size_t Raft::log_bytes() const {
    return core_->log.bytes();
}
const Configuration& Raft::configuration() const {
    return core_->configuration();
}
LogIndex Raft::configuration_index() const {
    return core_->configurations.index();
}
const Configuration& Raft::configuration_at(LogIndex index) const {
    return core_->configurations.at(index);
}
bool Raft::ever_member() const {
    return core_->configurations.ever_had(core_->options.self);
}
std::optional<ChangeError> Raft::check_change(const Change& change) const {
    return core_->check_change(change);
}
base::TimePoint Raft::lease_until() const {
    return core_->lease_until();
}

std::vector<Raft::Peer> Raft::peers() const {
    std::vector<Peer> all;
    if (!core_->leadership) return all;
    const auto now = core_->now;
    for (const auto& peer : core_->leadership->peers)
        all.push_back({.node = peer.node,
                       .match = peer.match,
                       .voter = peer.voter,
                       .joining = peer.joining,
                       .former_member = peer.joining && core_->configurations.ever_had(peer.node),
                       .joining_for = peer.joining ? now - peer.joined_at : base::Duration{},
                       .caught_up = peer.caught_up,
                       .snapshotting = peer.mode == Progress::Mode::snapshot,
                       .heard = peer.heard,
                       .silence = now - std::max(peer.heard, core_->leadership->since)});
    return all;
}

} // namespace bookstore::consensus
