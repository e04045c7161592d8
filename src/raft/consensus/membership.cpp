// Membership: one server is added or removed at a time, and new nodes learn the log before they vote (chapter
// 4).
#include "raft/consensus/membership.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/raft/consensus/message.hpp>

#include "raft/consensus/core.hpp"

namespace bookstore::consensus {
namespace {

constexpr std::ptrdiff_t joining_learners_max = 16;
/// In T. A joining learner that is silent for so long is dropped; if it is alive, it asks again.
constexpr int learner_silence = 20;

} // namespace

void ConfigurationHistory::appended(const Entry& entry) {
    if (entry.kind != EntryKind::configuration) return;
    auto configuration = decode_configuration(*entry.payload);
    INVARIANT(configuration.has_value()); // disk and network have checksums
    changes_.push_back({entry.index, std::move(*configuration)});
}

void ConfigurationHistory::truncate_from(LogIndex index) {
    while (!changes_.empty() && changes_.back().index >= index)
        changes_.pop_back();
}

std::optional<Configuration> ConfigurationHistory::compact_to(LogIndex index) {
    bool changed = false;
    for (; !changes_.empty() && changes_.front().index <= index; changed = true) {
        base_ = std::move(changes_.front().configuration);
        changes_.pop_front();
    }
    return changed ? std::optional(base_) : std::nullopt;
}

void ConfigurationHistory::reset(Configuration base) {
    changes_.clear();
    base_ = std::move(base);
}

const Configuration& ConfigurationHistory::at(LogIndex index) const {
    const auto later = std::find_if(changes_.begin(), changes_.end(),
                                    [&](const Change& change) { return change.index > index; });
    return later == changes_.begin() ? base_ : std::prev(later)->configuration;
}

bool ConfigurationHistory::may_be_voter(NodeId node, LogIndex commit) const {
    return at(commit).has_voter(node) ||
           std::any_of(changes_.begin(), changes_.end(), [&](const Change& change) {
               return change.index > commit && change.configuration.has_voter(node);
           });
}

bool ConfigurationHistory::ever_had(NodeId node) const {
    return base_.contains(node) || std::any_of(changes_.begin(), changes_.end(), [&](const Change& change) {
               return change.configuration.contains(node);
           });
}

const Configuration& Core::configuration() const {
    return MUTANT("configures-at-commit") ? configurations.at(commit_index) : configurations.current();
}

std::optional<ChangeError> Core::check_change(const Change& change) const {
    if (!leadership) return ChangeError::not_leader;
    if (leadership->transfer) return ChangeError::transferring_leadership;
    // Two leaders that each change what their predecessor left could both commit, with majorities that do not
    // overlap. A committed entry of the leader's own term rules that out (the correction of 2015 to 4.1).
    if (commit_index < leadership->first_index && !MUTANT("changes-before-own-commit"))
        return ChangeError::leader_not_ready;
    // Majorities of two configurations always overlap only when one change lies between them.
    if (configurations.index() > commit_index && !MUTANT("changes-twice"))
        return ChangeError::change_in_progress;
    if (const auto error = check_subject(change)) return error;

    const auto voters = changed_by(change).voters;
    if (voters.empty()) return ChangeError::last_voter;
    const auto healthy = std::count_if(voters.begin(), voters.end(), [&](NodeId voter) {
        const auto* peer = leadership->find(voter);
        return voter == options.self || (peer && answers(*peer));
    });
    if (static_cast<std::size_t>(healthy) < majority_of(voters.size())) return ChangeError::unhealthy;
    return std::nullopt;
}

std::optional<ChangeError> Core::check_subject(const Change& change) const {
    const bool voter = is_voter(change.node);
    const bool learner = configuration().has_learner(change.node);
    const auto* peer = leadership->find(change.node);
    switch (change.kind) {
    case Change::Kind::add_learner:
        if (voter || learner) return ChangeError::no_effect;
        if (!peer) return ChangeError::unknown_node;
        if (peer->feature_level < configuration().feature_level) return ChangeError::learner_not_ready;
        return std::nullopt;
    case Change::Kind::promote:
        if (voter) return ChangeError::no_effect;
        if (!learner) return ChangeError::unknown_node;
        if (!peer->caught_up || !answers(*peer)) return ChangeError::learner_not_ready;
        return std::nullopt;
    case Change::Kind::remove:
        if (!voter && !learner) return ChangeError::unknown_node;
        return std::nullopt;
    case Change::Kind::raise_level:
        if (common_feature_level() <= configuration().feature_level) return ChangeError::no_effect;
        return std::nullopt;
    case Change::Kind::set_roster:
        if (change.roster == configuration().roster) return ChangeError::no_effect;
        return std::nullopt;
    }
    return ChangeError::unknown_node;
}

Configuration Core::changed_by(const Change& change) const {
    auto next = configuration();
    if (change.kind == Change::Kind::raise_level) {
        next.feature_level = common_feature_level();
        return next;
    }
    if (change.kind == Change::Kind::set_roster) {
        next.roster = change.roster;
        return next;
    }
    std::erase(next.learners, change.node);
    std::erase(next.voters, change.node);
    if (change.kind == Change::Kind::add_learner) next.learners.push_back(change.node);
    if (change.kind == Change::Kind::promote) next.voters.push_back(change.node);
    return next;
}

std::uint64_t Core::common_feature_level() const {
    auto level = options.feature_level;
    std::size_t voters_at_floor = is_voter(options.self) ? 1 : 0;
    for (const auto& peer : leadership->peers) {
        if (!configuration().contains(peer.node) || MUTANT("ignores-old-programs")) continue;
        const std::uint64_t supported = answers(peer) ? peer.feature_level : 0;
        level = std::min(level, supported);
        if (is_voter(peer.node) && supported >= options.feature_floor) ++voters_at_floor;
    }
    // A group below the floor does not serve, so it must not wait for a dead host.
    const bool reaches_floor = voters_at_floor >= majority_of(configuration().voters.size());
    return reaches_floor ? std::max(level, options.feature_floor) : level;
}

void Core::on(const ChangeRequested& request) {
    if (check_change(request.change)) return;
    append(EntryKind::configuration, std::make_shared<const std::string>(encode(changed_by(request.change))));
    update_peers();
    replicate_to_all();
}

/// A removed node stays as a joining learner for a while, so it learns of its removal.
void Core::update_peers() {
    auto& peers = leadership->peers;
    const auto& members = configuration();
    for (auto& peer : peers) {
        peer.voter = members.has_voter(peer.node);
        const bool joining = !members.contains(peer.node);
        if (joining && !peer.joining) peer.joined_at = now;
        peer.joining = joining;
    }
    for (const auto* nodes : {&members.voters, &members.learners})
        for (const auto node : *nodes)
            if (node != options.self && !leadership->find(node))
                peers.push_back(
                    {.node = node, .voter = nodes == &members.voters, .next = log.last_index() + 1});
}

/// The rounds of 4.2.1: a learner has caught up when it takes less than T to get what the log held as the
/// round began.
void Core::check_caught_up(Progress& peer) {
    if (peer.match < peer.catch_up_target) return;
    peer.caught_up = peer.catch_up_start + options.election_timeout > now;
    peer.catch_up_target = log.last_index();
    peer.catch_up_start = now;
}

void Core::step_down_if_removed() {
    if (!leadership || is_voter() || configurations.index() > commit_index) return;
    if (const auto* successor = find_successor()) send(successor->node, hard_state.term, TimeoutNow{});
    become_follower(hard_state.term, no_node);
}

void Core::ask_to_join() {
    election_deadline = now + random_election_timeout();
    send(no_node, hard_state.term, JoinRequest{});
}

void Core::receive(NodeId from, Term, const JoinRequest&) {
    if (!leadership || leadership->find(from)) return;
    auto& peers = leadership->peers;
    const auto joining = std::count_if(peers.begin(), peers.end(), [](const auto& p) { return p.joining; });
    if (joining >= joining_learners_max) return;
    peers.push_back({.node = from, .voter = false, .joining = true, .next = log.last_index() + 1});
    peers.back().joined_at = now;
    send_heartbeat(peers.back());
}

void Core::drop_silent_learners() {
    const auto silence = options.election_timeout * learner_silence;
    std::erase_if(leadership->peers, [&](const Progress& peer) {
        return peer.joining && std::max(peer.heard, peer.joined_at) + silence <= now;
    });
}

} // namespace bookstore::consensus
