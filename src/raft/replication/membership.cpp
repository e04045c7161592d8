#include "raft/replication/membership.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/log.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

using consensus::Change;
using consensus::ChangeError;
using Peer = consensus::Raft::Peer;

/// A member that has been silent for this many election time-outs while another node lives in its slot does
/// not come back.
constexpr int lost_after_timeouts = 4;

constexpr std::uint8_t members_version = 1;
constexpr std::size_t member_bytes_min = 12;

std::string_view log_text(Change::Kind kind) {
    constexpr std::array<std::string_view, 3> texts{"adds a learner", "promotes a learner",
                                                    "removes a member"};
    return texts[static_cast<std::size_t>(kind)];
}

/// The same change may be possible a moment later.
bool is_temporary(ChangeError error) {
    return error == ChangeError::change_in_progress || error == ChangeError::leader_not_ready ||
           error == ChangeError::transferring_leadership;
}

bool answers(const Peer& peer, base::Duration timeout) {
    return peer.heard != base::TimePoint{} && peer.silence < timeout;
}

const Peer* other_member_in_slot(const ReplicaOptions& options, const std::vector<Peer>& peers,
                                 const Peer& peer, bool voter) {
    const auto found = std::find_if(peers.begin(), peers.end(), [&](const Peer& other) {
        return other.node != peer.node && slot_in(options, other.node) == slot_in(options, peer.node) &&
               !other.joining && other.voter == voter;
    });
    return found == peers.end() ? nullptr : &*found;
}

/// The next step for a node that is to take the place in its slot.
std::optional<Change> advance(const ReplicaOptions& options, const std::vector<Peer>& peers,
                              const Peer& newcomer, base::Duration timeout) {
    if (newcomer.voter || !newcomer.caught_up || !answers(newcomer, timeout)) return std::nullopt;
    if (!is_wanted(options, newcomer.node)) return std::nullopt;
    const auto* voter = other_member_in_slot(options, peers, newcomer, true);
    const auto* learner = other_member_in_slot(options, peers, newcomer, false); // its disk was lost, too
    for (const auto* former : {voter, learner})
        if (former != nullptr && former->silence < timeout) return std::nullopt;
    if (newcomer.joining) {
        const bool empty_slot = voter == nullptr && learner == nullptr;
        if (empty_slot && (newcomer.former_member || newcomer.joining_for < timeout)) return std::nullopt;
        return Change{Change::Kind::add_learner, newcomer.node};
    }
    if (learner != nullptr) return Change{Change::Kind::remove, learner->node};
    if (voter != nullptr) return Change{Change::Kind::remove, voter->node};
    return Change{Change::Kind::promote, newcomer.node};
}

/// Removes a silent learner if the voter that it was to replace is back.
std::optional<Change> cancel(const ReplicaOptions& options, const std::vector<Peer>& peers,
                             const Peer& learner, base::Duration timeout) {
    if (learner.voter || learner.joining || learner.silence < timeout) return std::nullopt;
    const auto* voter = other_member_in_slot(options, peers, learner, true);
    if (voter == nullptr || !answers(*voter, timeout)) return std::nullopt;
    return Change{Change::Kind::remove, learner.node};
}

} // namespace

std::optional<Change> next_replacement(const consensus::Raft& raft, base::Duration timeout,
                                       const ReplicaOptions& options, bool holds_tie_breakers) {
    const auto peers = raft.peers();
    for (const auto& peer : peers) {
        auto change = advance(options, peers, peer, timeout);
        if (!change) change = cancel(options, peers, peer, timeout);
        if (!change || raft.check_change(*change)) continue;
        const bool is_tie_breaker = slot_in(options, peer.node) >= first_frontend_slot;
        if (!holds_tie_breakers || !is_tie_breaker || change->kind != Change::Kind::promote) return change;
    }
    return std::nullopt;
}

void Membership::listen() {
    node_.serve(GroupMethod::members, *this, &Membership::serve_members);
    node_.serve(GroupMethod::change, *this, &Membership::serve_change);
}

void Membership::check() {
    const auto& raft = *node_.raft();
    if (removed()) return leave_group();
    was_member_ = was_member_ || raft.configuration_at(raft.commit_index()).contains(node_.identity.node);
    if (!node_.leading()) return;
    committed(raft.commit_index());
    if (node_.batcher.announced_index() != 0) return; // the pending batch has to get the announced index
    const auto change = next_change();
    if (!change) return;
    if (change->node != consensus::no_node) // a new level or roster is logged when it is committed
        base::log::info(log_text(change->kind), {{"group", node_.options.group},
                                                 {"replica", node_.peers.name_of(change->node)},
                                                 {"node", number(change->node)}});
    node_.driver.step(consensus::ChangeRequested{*change});
}

/// An administrator's change, or else what this replica decides itself.
std::optional<Change> Membership::next_change() {
    const auto& raft = *node_.raft();
    while (!proposed_ && !waiting_.empty()) {
        auto& next = waiting_.front();
        const auto error = raft.check_change(next->change);
        if (error && is_temporary(*error) && !next->done()) return std::nullopt;
        auto pending = std::move(next);
        waiting_.pop_front();
        if (pending->done()) continue; // its deadline has passed
        if (error) {
            pending->complete(ChangeOutcome{error});
            continue;
        }
        pending->index = raft.last_index() + 1;
        proposed_ = std::move(pending);
        return proposed_->change;
    }
    const auto now = node_.env.scheduler.now();
    if (proposed_ || now < next_replacement_at_) return std::nullopt;
    next_replacement_at_ = now + node_.options.heartbeat_interval;
    const Change raise{Change::Kind::raise_level};
    if (!raft.check_change(raise) && (!node_.allows_higher_level || node_.allows_higher_level()))
        return raise;
    if (auto retirement = next_retirement()) return retirement;
    return next_replacement(raft, node_.options.election_timeout * lost_after_timeouts, node_.options,
                            awaits_new_replica());
}

/// A tie-breaker must not vote before the replica that makes the number even. Three replicas and a
/// tie-breaker need three votes, so they would stop with the host that has two of them.
bool Membership::awaits_new_replica() const {
    if (node_.raft()->configuration().voters.size() % 2 == 0) return false;
    const auto& seats = node_.roster.replicas;
    return std::ranges::any_of(slots_without_voter(), [&](unsigned slot) {
        return slot < seats.size() && seats[slot].standing == Seat::Standing::joining;
    });
}

/// Removes a member that the roster does not want. A voter goes only when all wanted slots have theirs, so
/// the number of voters never falls below that of the roster. The leader hands over instead (Health).
std::optional<Change> Membership::next_retirement() const {
    if (node_.roster.empty()) return std::nullopt;
    const auto& raft = *node_.raft();
    for (const auto& peer : raft.peers()) {
        if (peer.joining || is_wanted(node_.options, peer.node)) continue;
        if (peer.voter && !slots_without_voter().empty()) continue;
        if (Change removal{Change::Kind::remove, peer.node}; !raft.check_change(removal)) return removal;
    }
    return std::nullopt;
}

void Membership::committed(consensus::LogIndex index) {
    if (proposed_ && proposed_->index <= index) std::exchange(proposed_, {})->complete(ChangeOutcome{});
}

void Membership::fail(base::Errc refusal) {
    if (const auto proposed = std::exchange(proposed_, {})) proposed->complete(base::Errc::outcome_unknown);
    for (const auto& waiting : std::exchange(waiting_, {}))
        waiting->complete(refusal);
}

/// The committed configuration does not contain this replica any more.
bool Membership::removed() const {
    const auto& raft = *node_.raft();
    if (raft.configuration_index() > raft.commit_index() ||
        raft.configuration().contains(node_.identity.node))
        return false;
    return was_member_ || raft.ever_member();
}

void Membership::leave_group() {
    if (std::exchange(leaving_, true)) return;
    node_.identity.removed = true;
    node_.log.write_metadata(encode(node_.identity), [this] { node_.fail(removal_reason()); });
}

bool Membership::retired() const {
    return node_.identity.removed && !is_wanted(node_.options, node_.identity.node);
}

std::string Membership::removal_reason() const {
    if (retired())
        return "retired: the " + node_.options.group + " group does not need this replica any more";
    return "this replica was removed from the " + node_.options.group +
           " group: to join it again, move its data directory away and start it with --first-start=0";
}

bool Membership::removed_by(const consensus::Configuration& configuration) const {
    return was_member_ && !configuration.contains(node_.identity.node);
}

bool Membership::alone() const {
    const auto* raft = node_.raft();
    const auto& configuration = raft != nullptr ? raft->configuration() : node_.identity.configuration;
    return configuration.voters.size() <= 1 && configuration.has_voter(node_.identity.node);
}

bool Membership::can_lead(const Peer& peer) const {
    const auto slot = node_.peers.slot_of(peer.node);
    return peer.voter && slot && !node_.options.members[*slot].tie_breaker &&
           node_.options.members[*slot].wanted && answers(peer, node_.options.election_timeout);
}

std::vector<unsigned> Membership::slots_without_voter() const {
    std::vector<unsigned> slots;
    if (node_.raft() == nullptr) return slots;
    const auto& voters = node_.raft()->configuration().voters;
    for (unsigned slot = 0; slot < node_.options.members.size(); ++slot)
        if (node_.options.members[slot].wanted &&
            std::ranges::none_of(voters, [&](auto voter) { return slot_in(node_.options, voter) == slot; }))
            slots.push_back(slot);
    return slots;
}

std::vector<MemberStatus> Membership::list() const {
    const auto& raft = *node_.raft();
    using Standing = MemberStatus::Standing;
    std::vector<MemberStatus> list;
    list.push_back({.node = node_.identity.node,
                    .slot = node_.options.slot,
                    .standing = node_.voter() ? Standing::voter : Standing::joining,
                    .leader = true,
                    .answers = true,
                    .match = number(raft.durable_index())});
    for (const auto& peer : raft.peers())
        list.push_back({.node = peer.node,
                        .slot = slot_in(node_.options, peer.node),
                        .standing = peer.joining ? Standing::joining
                                    : peer.voter ? Standing::voter
                                                 : Standing::learner,
                        .answers = answers(peer, node_.options.election_timeout),
                        .match = number(peer.match)});
    return list;
}

boost::asio::awaitable<base::result<std::vector<MemberStatus>>>
Membership::members(base::TimePoint deadline) {
    if (const auto refusal = node_.refusal()) co_return *refusal;
    if (node_.is_leader()) co_return list();
    const auto answer =
        co_await node_.peers.call(node_.leader_slot(), GroupMethod::members, std::string{}, deadline);
    if (answer.has_error()) co_return answer.error();
    co_return decode_members(*answer);
}

boost::asio::awaitable<base::result<std::string>> Membership::serve_members(std::string, base::TimePoint) {
    if (const auto refusal = node_.refusal()) co_return *refusal;
    if (!node_.is_leader()) co_return base::Errc::not_leader;
    co_return encode(list());
}

boost::asio::awaitable<base::result<ChangeOutcome>> Membership::change(Change change,
                                                                       base::TimePoint deadline) {
    if (const auto refusal = node_.refusal()) co_return *refusal;
    if (node_.is_leader()) co_return co_await change_here(change, deadline);
    auto request = encode(change);
    const auto answer =
        co_await node_.peers.call(node_.leader_slot(), GroupMethod::change, std::move(request), deadline);
    if (answer.has_error()) co_return answer.error();
    co_return decode_change_outcome(*answer);
}

boost::asio::awaitable<base::result<ChangeOutcome>> Membership::change_here(Change change,
                                                                            base::TimePoint deadline) {
    if (!node_.leading()) co_return base::Errc::not_leader;
    std::erase_if(waiting_, [](const auto& waiting) { return waiting->done(); });
    if (waiting_.size() >= waiting_changes_max) co_return base::Errc::overloaded;
    waiting_.push_back(std::make_unique<PendingChange>(node_.timers, deadline, change));
    auto promise = waiting_.back()->promise();
    node_.driver.step(consensus::Tick{}); // on_idle() calls check()
    co_return co_await std::move(promise).wait();
}

boost::asio::awaitable<base::result<std::string>> Membership::serve_change(std::string request,
                                                                           base::TimePoint deadline) {
    if (const auto refusal = node_.refusal()) co_return *refusal;
    const auto change = decode_change(request);
    if (change.has_error()) co_return change.error();
    const auto outcome = co_await change_here(*change, deadline);
    if (outcome.has_error()) co_return outcome.error();
    co_return encode(*outcome);
}

std::string encode(const Change& change) {
    base::ByteWriter out;
    out.u8(members_version);
    out.u8(static_cast<std::uint8_t>(change.kind));
    out.u64(number(change.node));
    return out.take();
}

base::result<Change> decode_change(std::string_view bytes) {
    base::ByteReader in(bytes);
    if (in.u8() != members_version) return base::Errc::protocol_error;
    const auto kind = in.u8();
    const consensus::NodeId node{in.u64()};
    if (!in.complete() || kind > static_cast<std::uint8_t>(Change::Kind::remove))
        return base::Errc::protocol_error;
    return Change{static_cast<Change::Kind>(kind), node};
}

std::string encode(const ChangeOutcome& outcome) {
    base::ByteWriter out;
    out.u8(members_version);
    out.u8(outcome.error ? static_cast<std::uint8_t>(*outcome.error) : 0);
    return out.take();
}

base::result<ChangeOutcome> decode_change_outcome(std::string_view bytes) {
    base::ByteReader in(bytes);
    if (in.u8() != members_version) return base::Errc::protocol_error;
    const auto error = in.u8();
    if (!in.complete() || error > static_cast<std::uint8_t>(ChangeError::unhealthy))
        return base::Errc::protocol_error;
    if (error == 0) return ChangeOutcome{};
    return ChangeOutcome{static_cast<ChangeError>(error)};
}

std::string encode(const std::vector<MemberStatus>& members) {
    base::ByteWriter out;
    out.u8(members_version);
    out.varint(members.size());
    for (const auto& member : members) {
        out.u64(number(member.node));
        out.varint(member.slot);
        out.u8(static_cast<std::uint8_t>(member.standing));
        out.boolean(member.leader);
        out.boolean(member.answers);
        out.varint(member.match);
    }
    return out.take();
}

base::result<std::vector<MemberStatus>> decode_members(std::string_view bytes) {
    base::ByteReader in(bytes);
    if (in.u8() != members_version) return base::Errc::protocol_error;
    std::vector<MemberStatus> members(in.count(member_bytes_min));
    for (auto& member : members) {
        member.node = consensus::NodeId{in.u64()};
        member.slot = static_cast<unsigned>(in.varint());
        const auto standing = in.u8();
        if (standing > static_cast<std::uint8_t>(MemberStatus::Standing::joining)) in.fail();
        member.standing = static_cast<MemberStatus::Standing>(standing);
        member.leader = in.boolean();
        member.answers = in.boolean();
        member.match = in.varint();
    }
    if (!in.complete()) return base::Errc::protocol_error;
    return members;
}

} // namespace bookstore::replication
