#include "raft/replication/raft_driver.hpp"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "raft/replication/node.hpp"
#include "raft/replication/trace.hpp"

namespace bookstore::replication {
namespace {

/// With less preallocated log than this on a full disk, entries are refused: votes still need some of it.
constexpr std::size_t preallocated_bytes_min = 2u << 20;

/// In election time-outs. A leader without a majority steps down after two.
constexpr int ignored_timeouts_max = 6;

/// The request will be refused, or adds no entry to what is committed already.
bool changes_nothing(const consensus::Raft& raft, const consensus::AppendRequest& append) {
    if (append.prev_index > raft.commit_index()) return raft.term_at(append.prev_index) != append.prev_term;
    return append.entries.empty();
}

/// A leader has every committed entry, unless a voter has lost entries unnoticed, and has then elected it.
bool contradicts_committed(const consensus::Raft& raft, const consensus::AppendRequest& append) {
    const auto differs = [&](consensus::LogIndex index, consensus::Term term) {
        return index <= raft.commit_index() && raft.term_at(index).value_or(term) != term;
    };
    return differs(append.prev_index, append.prev_term) ||
           std::ranges::any_of(append.entries, [&](const auto& e) { return differs(e.index, e.term); });
}

} // namespace

void RaftDriver::listen() {
    node_.receive(GroupMethod::keep_alive, *this, &RaftDriver::receive);
    node_.receive(GroupMethod::raft, *this, &RaftDriver::receive);
    node_.receive(GroupMethod::commit_update, *this, &RaftDriver::commit_update_requested);
    node_.env.transport.on_state(
        [weak = node_.weak_from_this()](const net::Endpoint& endpoint, bool connected) {
            if (const auto node = weak.lock()) node->driver.connection_changed(endpoint, connected);
        });
}

void RaftDriver::start(const consensus::Options& options, consensus::Restored restored) {
    raft_.emplace(options, std::move(restored), node_.env.random, node_.env.scheduler.now());
    step(consensus::Tick{});
}

// noexcept: after an event that was carried out in part, a replica would look alive and take part in nothing.
// An exception here (out of memory, the machine's own tables) ends the process, which restarts from its disk.
void RaftDriver::step(consensus::Event event) noexcept {
    if (!raft_ || halted_) return;
    if (paused_ && !std::holds_alternative<consensus::Persisted>(event)) return;
    events_.push_back(std::move(event));
    if (running_) return;
    running_ = true;
    while (!events_.empty() && !halted_) {
        auto next = std::move(events_.front());
        events_.pop_front();
        const auto now = node_.env.scheduler.now();
        carry_out(base::log::enabled(base::log::Level::trace)
                      ? traced_step(*raft_, std::move(next), now, node_.options.group, node_.identity.node)
                      : raft_->step(std::move(next), now));
        if (events_.empty() && !halted_) node_.on_idle();
    }
    running_ = false;
    arm_timer();
}

void RaftDriver::arm_timer() {
    if (halted_ || paused_) return;
    const auto deadline = raft_->next_deadline();
    if (timer_ && armed_for_ <= deadline) return;
    armed_for_ = deadline;
    timer_ = node_.env.scheduler.at(deadline, [this] {
        timer_.reset();
        if (paused_) return; // resume() arms it again
        if (node_.env.scheduler.now() >= raft_->next_deadline())
            step(consensus::Tick{});
        else
            arm_timer();
    });
}

void RaftDriver::resume(consensus::SnapshotInstalled installed) {
    paused_ = false;
    step(std::move(installed));
}

void RaftDriver::halt() {
    halted_ = true;
    events_.clear();
    timer_.reset();
}

void RaftDriver::carry_out(consensus::Effects effects) {
    if (effects.lost_entries)
        return node_.give_up_log("its log lacks entries that it had acknowledged, as after the return of an "
                                 "older copy of its disk");
    // One message may bring a higher level together with commands of that level.
    if (!node_.require_feature_level(raft_->configuration())) return;
    node_.check_leadership(); // first, because entries committed below may replace those of a deposed leader
    for (const auto& message : effects.messages)
        send(message); // before the disk, because the network takes longer
    if (effects.persist) persist(std::move(*effects.persist));
    for (auto& message : effects.deferred)
        node_.log.defer(std::move(message));
    node_.batcher.committed(raft_->commit_index());
    if (!effects.committed.empty()) node_.applier.add(std::move(effects.committed));
    for (const auto& read : effects.reads)
        node_.reads.answered(read);
    for (const auto& snapshot : effects.snapshots)
        node_.snapshots.send(snapshot.to);
    if (effects.role_change) node_.reads.leader_changed();
    if (effects.role_change) log_role(*effects.role_change);
}

void RaftDriver::persist(consensus::Persist update) {
    std::optional<std::string> metadata;
    if (update.base_configuration) {
        node_.identity.configuration = std::move(*update.base_configuration);
        metadata = encode(node_.identity);
    }
    node_.log.persist(update, std::move(metadata));
}

void RaftDriver::send(const consensus::Message& message) {
    node_.peers.send(message, node_.identity.generation);
}

void RaftDriver::log_failed(const std::string& cause) {
    node_.disk_failed(cause);
}

std::optional<consensus::LogIndex> RaftDriver::next_index() const {
    if (raft() == nullptr || !raft()->may_propose()) return std::nullopt;
    return raft()->last_index() + 1;
}

void RaftDriver::append(std::shared_ptr<const std::string> payload) {
    step(consensus::Proposed{std::move(payload)});
}

void RaftDriver::log_role(const consensus::RoleChange& change) const {
    const auto& group = node_.options.group;
    const auto term = number(change.term);
    switch (change.role) {
    case consensus::Role::leader:
        return base::log::info("elected leader", {{"group", group}, {"term", term}});
    case consensus::Role::follower:
        if (const auto slot = node_.peers.slot_of(change.leader))
            return base::log::info(
                "follows", {{"group", group}, {"term", term}, {"leader", node_.peers.name_of(*slot)}});
        return base::log::info("has no leader", {{"group", group}, {"term", term}});
    case consensus::Role::pre_candidate:
    case consensus::Role::candidate:
        return base::log::debug("campaigns for leadership", {{"group", group}, {"term", term}});
    }
}

void RaftDriver::receive(const std::string& bytes) {
    auto incoming = Peers::decode(bytes);
    if (raft() == nullptr || !incoming) return;
    auto& message = incoming->message;
    if (!node_.peers.slot_of(message.from)) return;
    if (incoming->generation != node_.identity.generation)
        return node_.bootstrap.other_generation(slot_in(node_.options, message.from), incoming->generation);
    // A leader without disk space, or about to stop, would only transfer leadership again.
    if (std::holds_alternative<consensus::TimeoutNow>(message.body) && !node_.health.willing_to_lead())
        return;
    if (std::holds_alternative<consensus::AppendRequest>(message.body))
        receive_append(std::move(message));
    else
        step(consensus::Received{std::move(message)});
}

/// Ignores a leader that lacks committed entries. If a majority does so, that leader steps down. If it stays,
/// the majority has continued without those entries, and this replica must give them up.
bool RaftDriver::ignores_leader(const consensus::Message& message) {
    if (message.to != node_.identity.node || message.term < raft()->term() || node_.snapshots.replaces_log())
        return false;
    // The leader's clock tells how long it has stayed: a message may have waited while this process was
    // paused.
    const auto& append = std::get<consensus::AppendRequest>(message.body);
    if (message.term != ignored_term_) {
        if (!contradicts_committed(*raft(), append)) return false;
        ignored_term_ = message.term;
        ignored_since_ = append.sent_at;
        base::log::error("ignoring a leader that lacks committed entries",
                         {{"group", node_.options.group}, {"term", number(message.term)}});
    }
    if (append.sent_at >= ignored_since_ + ignored_timeouts_max * node_.options.election_timeout)
        node_.give_up_log("its log has entries that its group has lost, as after the return of an older copy "
                          "of another replica's disk");
    return true;
}

/// Refuses entries that this replica cannot take: it answers heartbeats as before, so that it follows its
/// leader and counts for the leader's majority, but falls behind. The leader sends the entries again.
void RaftDriver::receive_append(consensus::Message message) {
    auto& append = std::get<consensus::AppendRequest>(message.body);
    if (ignores_leader(message)) return;
    if (!changes_nothing(*raft(), append)) {
        if (node_.snapshots.replaces_log()) return; // entries for the old log would be lost
        if (const auto reason = cannot_take_entries()) {
            node_.health.readiness.lost(*reason);
            if (!append.entries.empty()) return;
            append.commit = std::min(append.commit, raft()->commit_index());
            return step(consensus::Received{std::move(message)});
        }
    }
    const auto from = message.from;
    const auto term = message.term;
    const auto commit = number(append.commit);
    step(consensus::Received{std::move(message)});
    if (raft() == nullptr || raft()->leader() != from || raft()->term() != term) return;
    node_.health.heard_leader(from, term, commit);
}

std::optional<std::string> RaftDriver::cannot_take_entries() const {
    if (!node_.has_disk_space() && node_.log.preallocated_bytes() < preallocated_bytes_min)
        return node_.health.space.shortage();
    if (node_.applier.backlog_full()) return "too many committed entries wait to be applied";
    return std::nullopt;
}

void RaftDriver::commit_update_requested(const std::string& message) {
    if (const auto sender = decode_numbers(message))
        step(consensus::CommitUpdateRequested{consensus::NodeId{sender->first}});
}

void RaftDriver::connection_changed(const net::Endpoint& endpoint, bool connected) {
    if (raft() == nullptr) return;
    if (connected) return node_.contents.compare_soon(); // the peer may have restarted with other contents
    std::vector<consensus::NodeId> nodes{raft()->leader()};
    for (const auto& peer : raft()->peers())
        nodes.push_back(peer.node);
    for (const auto node : nodes) {
        const auto slot = node_.peers.slot_of(node);
        if (slot && node_.options.members[*slot].endpoint == endpoint) step(consensus::PeerLost{node});
    }

    const auto leader = node_.leader_slot();
    if (raft() == nullptr || node_.is_leader() || !leader ||
        node_.options.members[*leader].endpoint != endpoint)
        return;
    auto task = [node = node_.shared_from_this(), led_by = raft()->leader(), term = raft()->term()] {
        return node->driver.check_leader(led_by, term);
    };
    net::spawn(node_.env.executor, "lost leader", std::move(task));
}

/// Probes the leader over a new stream. The call fails at once if the leader's process has ended or
/// restarted. A time-out proves nothing, so that case is left to the election time-out.
boost::asio::awaitable<void> RaftDriver::check_leader(consensus::NodeId leader, consensus::Term term) {
    const auto deadline = node_.env.scheduler.now() + node_.options.election_timeout;
    const auto answer = co_await node_.peers.call(node_.peers.slot_of(leader), GroupMethod::read_index,
                                                  std::string(), deadline);
    if (answer || answer.error() == base::Errc::timed_out || answer.error() == base::Errc::overloaded)
        co_return;
    if (raft() == nullptr || raft()->term() != term || raft()->leader() != leader) co_return;

    base::log::info(
        "suspects that the leader has ended",
        {{"group", node_.options.group}, {"term", number(term)}, {"reason", answer.error().message()}});
    step(consensus::LeaderSuspected{leader});
}

} // namespace bookstore::replication
