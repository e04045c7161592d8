#include "raft/replication/health.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <vector>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

/// A transfer of leadership ends the caches' leases for an election time-out, so it is not repeated often if
/// every replica has the same problem. A leader whose disk is stuck completes no write: trying costs less.
constexpr base::Duration full_disk_transfer_interval = base::seconds(5);
constexpr base::Duration bad_disk_transfer_interval = base::seconds(10);
constexpr base::Duration stuck_disk_transfer_interval = base::seconds(2);
constexpr base::Duration retired_transfer_interval = base::seconds(2);
constexpr base::Duration quarantine_transfer_interval = base::milliseconds(500);
/// A peer that was asked to lead in the last minute is asked again after all others.
constexpr base::Duration asked_memory = base::seconds(60);

constexpr base::Duration slow_report_interval = base::seconds(1);
constexpr base::Duration slow_report_lifetime = base::seconds(3);

constexpr base::Duration offline_request_interval = base::seconds(2);
constexpr base::Duration offline_request_timeout = base::seconds(1);
/// Replicas that have lost their files at the same time notice it within this time.
constexpr base::Duration lost_file_pause = base::seconds(5);

long long in_ms(base::Duration time) {
    return std::chrono::duration_cast<base::milliseconds>(time).count();
}

/// Whether the other voters that answer are a majority.
bool majority_without(const std::vector<MemberStatus>& members, consensus::NodeId node) {
    std::size_t voters = 0;
    std::size_t others = 0;
    for (const auto& member : members) {
        if (member.standing != MemberStatus::Standing::voter) continue;
        ++voters;
        if (member.node != node && member.answers) ++others;
    }
    return others >= voters / 2 + 1;
}

} // namespace

bool Readiness::silent(base::TimePoint now) const {
    return !contact_ || (contact_->last_heard && now - *contact_->last_heard > timeout_);
}

void Readiness::heard(consensus::NodeId leader, consensus::Term term, std::uint64_t commit,
                      base::TimePoint now) {
    if (silent(now) || contact_->leader != leader || contact_->term != term)
        contact_ = Contact{leader, term, commit, now, commit, now};
    contact_->last_heard = now;
    if (now < contact_->next_target_at || MUTANT("ready-while-behind")) return;
    contact_->target = std::exchange(contact_->next_target, commit);
    contact_->next_target_at = now + target_interval;
}

void Readiness::lead(consensus::NodeId self, consensus::Term term, std::uint64_t commit) {
    contact_ = Contact{self, term, commit, std::nullopt};
}

void Readiness::lost(std::string reason) {
    contact_.reset();
    lost_reason_ = std::move(reason);
}

std::optional<base::Duration> Readiness::since_contact(base::TimePoint now) const {
    if (!contact_ || !contact_->last_heard) return std::nullopt;
    return now - *contact_->last_heard;
}

std::optional<std::string> Readiness::not_ready_reason(std::uint64_t applied, base::TimePoint now) const {
    if (!contact_) return lost_reason_;
    if (silent(now)) return "no leader";
    if (applied < contact_->target)
        return "catching up: " + std::to_string(applied) + " of " + std::to_string(contact_->target);
    return std::nullopt;
}

Health::Health(Node& node)
    : readiness(2 * node.options.election_timeout),
      space(node.options.group, node.env.space, node.options.reserve_bytes, node.env.state_worker,
            node.env.scheduler, node.env.metrics),
      state_scrubber(node.options.group, "state",
                     {node.options.scrub_bytes_per_second, node.options.scrub_every}, node.env.state_worker,
                     node.env.scheduler, node.env.random, node.env.metrics,
                     {[&store = node.env.state](std::size_t bytes) { return store.scrub(bytes); },
                      [&node] { return node.contents.quarantined() || node.snapshots.installing(); }}),
      // Not on the log's worker, whose writes must not wait. The store allows a second thread for this.
      log_scrubber(node.options.group, "log", {node.options.scrub_bytes_per_second, node.options.scrub_every},
                   node.env.snapshot_worker, node.env.scheduler, node.env.random, node.env.metrics,
                   {[&store = node.env.log](std::size_t bytes) { return store.scrub(bytes); },
                    [&node] { return node.snapshots.installing(); }}),
      node_(node),
      slow_gauge_(node.env.metrics.gauge("bookstored_log_slow",
                                         "1 while the log's disk is too slow for its replica to lead well",
                                         {{"group", node.options.group}})),
      blocked_gauge_(node.env.metrics.gauge("bookstored_state_blocked",
                                            "1 while a lock or a full disk keeps state.db from being written",
                                            {{"group", node.options.group}})) {}

void Health::listen() {
    node_.receive(GroupMethod::slow_disk, *this, &Health::slow_disk_reported);
    node_.serve(GroupMethod::request_offline, *this, &Health::serve_request_offline);
}

void Health::start() {
    const auto require_files = [&log = node_.env.log, &state = node_.env.state] {
        log.require_file();
        state.require_file();
    };
    space.start({require_files, std::bind_front(&Health::file_lost, this)});
    state_scrubber.start();
    log_scrubber.start();
}

void Health::halt() {
    space.halt();
    state_scrubber.halt();
    log_scrubber.halt();
}

void Health::check() {
    const bool has_space = node_.has_disk_space();
    if (!std::exchange(had_disk_space_, has_space) && has_space) node_.applier.store();
    if (space.level() == DiskSpaceMonitor::Level::enough) tried_to_transfer_ = false;
    check_latency();
    const bool blocked = !node_.applier.blockage().empty();
    blocked_gauge_.Set(blocked ? 1 : 0);
    if (blocked) node_.notify_leader(GroupMethod::slow_disk, slow_report_interval);
    compare_links();
    if (node_.is_leader()) return step_down_if_needed();
    const auto now = node_.env.scheduler.now();
    const auto why = needs_repair();
    if (!why || now < next_offline_request_at_) return;
    next_offline_request_at_ = now + offline_request_interval;
    auto task = [node = node_.shared_from_this(), why = *why] { return node->health.request_offline(why); };
    net::spawn(node_.env.executor, "request offline", std::move(task));
}

void Health::heard_leader(consensus::NodeId leader, consensus::Term term, std::uint64_t commit) {
    const auto now = node_.env.scheduler.now();
    readiness.heard(leader, term, commit, now);
    if (node_.log.latency().stuck(now)) readiness.lost(slowness());
}

std::optional<base::Errc> Health::write_refusal() const {
    if (space.level() == DiskSpaceMonitor::Level::enough) return std::nullopt;
    // Another replica may have space: callers retry there until that was tried.
    return tried_to_transfer_ || node_.membership.alone() ? base::Errc::overloaded : base::Errc::not_leader;
}

bool Health::willing_to_lead() const {
    return node_.state == Node::State::running && space.level() == DiskSpaceMonitor::Level::enough;
}

std::optional<Health::StepDownReason> Health::step_down_reason() const {
    if (!node_.is_leader() || node_.membership.alone()) return std::nullopt;
    if (node_.state == Node::State::stopping) return StepDownReason::stopping;
    if (node_.contents.quarantined()) return StepDownReason::quarantined;
    if (!node_.leader_ready())
        return std::nullopt; // until then other replicas may not have reported a slow disk
    if (space.level() != DiskSpaceMonitor::Level::enough) return StepDownReason::disk_full;
    const auto repair = needs_repair();
    if (repair &&
        (repair == Offline::to_rebuild || majority_without(node_.membership.list(), node_.identity.node)))
        return StepDownReason::disk_damaged;
    if (node_.log.latency().slow(node_.env.scheduler.now())) return StepDownReason::disk_slow;
    if (!node_.applier.blockage().empty()) return StepDownReason::blocked;
    if (!is_wanted(node_.options, node_.identity.node)) return StepDownReason::retired;
    return std::nullopt;
}

base::Duration Health::transfer_interval(StepDownReason reason) const {
    switch (reason) {
    case StepDownReason::stopping:
        return node_.options.election_timeout; // a transfer that takes longer has failed
    case StepDownReason::quarantined:
        return quarantine_transfer_interval;
    case StepDownReason::retired:
        return retired_transfer_interval;
    case StepDownReason::disk_full:
        return full_disk_transfer_interval;
    case StepDownReason::disk_damaged:
    case StepDownReason::blocked:
    case StepDownReason::asked:
        return bad_disk_transfer_interval;
    case StepDownReason::disk_slow:
        return node_.log.latency().stuck(node_.env.scheduler.now()) ? stuck_disk_transfer_interval
                                                                    : bad_disk_transfer_interval;
    }
    return bad_disk_transfer_interval;
}

void Health::step_down_if_needed() {
    const auto reason = step_down_reason();
    const auto now = node_.env.scheduler.now();
    if (!reason || (last_transfer_at_ && now < *last_transfer_at_ + transfer_interval(*reason))) return;
    // Accepted commands are completed first where no new ones are accepted.
    if (*reason == StepDownReason::disk_full && !node_.batcher.idle()) return;
    if (*reason == StepDownReason::stopping && !node_.batcher.idle() && now < node_.drain_until) return;
    if (*reason == StepDownReason::disk_full) tried_to_transfer_ = true;
    transfer(*reason);
}

bool Health::transfer(StepDownReason reason) {
    const auto now = node_.env.scheduler.now();
    const auto next = successor(reason);
    // Without a name the core takes any voter that answers, even the tie-breaker.
    const bool urgent = reason == StepDownReason::stopping || reason == StepDownReason::quarantined;
    if (next == consensus::no_node && !urgent) return false;
    last_transfer_at_ = now;
    asked_to_lead_at_[next] = now;
    if (reason == StepDownReason::disk_slow)
        base::log::warning("transferring leadership: the disk is slow",
                           {{"group", node_.options.group},
                            {"to", node_.peers.name_of(next)},
                            {"ms_of_a_write", in_ms(node_.log.latency().typical(now))}});
    node_.driver.step(consensus::TransferRequested{next});
    return true;
}

/// Of the voters that answer and are no tie-breaker: one that was not asked lately, then one with a fast
/// disk, then the one with the longest log. For hand_over() they take turns instead, so that two hosts with
/// the same trouble do not keep choosing each other.
consensus::NodeId Health::successor(StepDownReason reason) const {
    const auto now = node_.env.scheduler.now();
    const bool in_turn = reason == StepDownReason::asked;
    const auto rank = [&](const consensus::Raft::Peer& peer) {
        const auto asked = asked_to_lead_at_.find(peer.node);
        const bool lately =
            asked != asked_to_lead_at_.end() && (in_turn || now < asked->second + asked_memory);
        const unsigned turn =
            slot_in(node_.options, peer.node) - node_.options.slot; // lower slots wrap around
        return std::tuple(lately ? asked->second : base::TimePoint{}, is_slow(peer.node),
                          in_turn ? turn : ~number(peer.match));
    };
    const auto peers = node_.raft()->peers();
    const consensus::Raft::Peer* best = nullptr;
    for (const auto& peer : peers) {
        if (!node_.membership.can_lead(peer)) continue;
        const bool needs_fast_disk = reason == StepDownReason::disk_slow || reason == StepDownReason::blocked;
        if (needs_fast_disk && is_slow(peer.node)) continue;
        if (best == nullptr || rank(peer) < rank(*best)) best = &peer;
    }
    return best == nullptr ? consensus::no_node : best->node;
}

/// A better voter must stay so for two election time-outs, because its measures arrive later than this one's.
void Health::compare_links() {
    if (node_.raft() == nullptr || !node_.raft()->may_propose()) return outdone_since_.reset();
    const auto now = node_.env.scheduler.now();
    if (now < next_comparison_ || MUTANT("keeps-slow-leader")) return;
    next_comparison_ = now + node_.options.election_timeout / 10;
    const auto next = better_connected_voter();
    if (next == consensus::no_node) return outdone_since_.reset();
    if (!outdone_since_) outdone_since_ = now;
    if (now < *outdone_since_ + 2 * node_.options.election_timeout) return;
    outdone_since_.reset();
    const auto term = node_.raft()->term();
    const bool repeats = next == attempts_.to && number(term) <= number(attempts_.term) + 1;
    attempts_ = {next, term, now, repeats ? attempts_.count + 1 : 1};
    base::log::warning("transferring leadership: another replica has better links",
                       {{"group", node_.options.group},
                        {"to", node_.peers.name_of(next)},
                        {"ms_to_majority", in_ms(majority_delay(node_.options.slot))}});
    node_.driver.step(consensus::TransferRequested{next, true});
}

/// A leader needs none while its majority answers within half of its lease. Of the voters that would save a
/// quarter of that delay, returns the one with the longest log.
consensus::NodeId Health::better_connected_voter() const {
    const auto own = majority_delay(node_.options.slot);
    if (own <= node_.options.election_timeout / 2) return consensus::no_node;
    consensus::Raft::Peer best;
    for (const auto& peer : node_.raft()->peers()) {
        const auto slot = node_.peers.slot_of(peer.node);
        if (!peer.voter || !slot || peer.silence > 2 * node_.options.election_timeout) continue;
        // It may be far behind, or have a full disk. Each attempt stops writes for a moment.
        const bool has_declined = peer.node == attempts_.to && attempts_.count >= 3 &&
                                  number(node_.raft()->term()) <= number(attempts_.term) + 1 &&
                                  node_.env.scheduler.now() < attempts_.at + asked_memory;
        if (peer.snapshotting || has_declined) continue;
        const auto& member = node_.options.members[*slot];
        if (member.tie_breaker || !member.wanted || is_slow(peer.node) || peer.match < best.match) continue;
        if (majority_delay(*slot) < own * 3 / 4 || MUTANT("ignores-successors-links")) best = peer;
    }
    return best.node;
}

base::Duration Health::majority_delay(unsigned slot) const {
    const auto& members = node_.options.members;
    std::vector<base::Duration> delays;
    for (const auto voter : node_.raft()->configuration().voters)
        if (const auto other = node_.peers.slot_of(voter); other && slot < members.size())
            delays.push_back(node_.env.transport.delay(members[slot].endpoint, members[*other].endpoint));
    std::ranges::sort(delays);
    return delays.empty() ? base::Duration{} : delays[delays.size() / 2];
}

/// Writes to a removed file succeed, but the next start would lack them.
void Health::file_lost(const std::string& cause) {
    const bool is_hidden = cause.ends_with("mounted after the start"); // see storage::require_inode()
    node_.env.metrics
        .gauge(is_hidden ? "bookstored_files_hidden" : "bookstored_files_lost",
               is_hidden ? "1 if a volume covers the data directory"
                         : "1 if files have left the data directory",
               {{"group", node_.options.group}})
        .Set(1);
    node_.applier.store(); // for an operator who copies the open file
    node_.fail(cause + (is_hidden
                            ? "; if that volume has the shop's data, restart this process"
                            : "; restart this process only when the files are back, because it may have "
                              "the last copy. It ends by itself if its group has the data"));
    auto task = [node = node_.shared_from_this()] { return node->health.end_when_group_continues(); };
    net::spawn(node_.env.executor, "lost files", std::move(task));
}

/// A leader that confirms a read has a majority without this replica, and so all committed data.
boost::asio::awaitable<void> Health::end_when_group_continues() {
    const auto waits = [this] { return node_.state == Node::State::failed; };
    while (waits()) {
        co_await net::sleep_until(node_.env.scheduler, node_.env.scheduler.now() + lost_file_pause);
        for (unsigned slot = 0; waits() && slot < node_.options.members.size(); ++slot) {
            const auto deadline = node_.env.scheduler.now() + lost_file_pause;
            const auto read =
                co_await node_.peers.call(slot, GroupMethod::read_index, std::string{}, deadline);
            if (!read || !waits()) continue;
            node_.fail_fatally(
                "its files were removed: it gets the data from its group when it is started again");
            co_return;
        }
    }
}

/// A leader applies only what is durable on its own disk, so every write waits for that disk. Followers
/// report a slow disk to the leader, so that it does not transfer leadership to one of them.
void Health::check_latency() {
    const auto now = node_.env.scheduler.now();
    const auto& latency = node_.log.latency();
    const bool slow = latency.slow(now);
    if (slow != std::exchange(was_slow_, slow)) {
        slow_gauge_.Set(slow ? 1 : 0);
        const auto ms = in_ms(latency.typical(now));
        if (slow)
            base::log::warning("the log's disk is slow",
                               {{"group", node_.options.group}, {"ms_of_a_write", ms}});
        else
            base::log::info("the log's disk is fast enough again",
                            {{"group", node_.options.group}, {"ms_of_a_write", ms}});
    }
    if (slow) node_.notify_leader(GroupMethod::slow_disk, slow_report_interval);
}

std::string Health::slowness() const {
    const auto now = node_.env.scheduler.now();
    const std::string& blockage = node_.applier.blockage();
    if (!node_.log.latency().slow(now)) return blockage.empty() ? "" : "cannot write its state: " + blockage;
    return "its disk is slow: a write to the log takes " +
           std::to_string(in_ms(node_.log.latency().typical(now))) + " ms";
}

void Health::slow_disk_reported(const std::string& message) {
    const auto sender = decode_numbers(message);
    if (!sender || node_.raft() == nullptr) return;
    const consensus::NodeId node{sender->first};
    if (!node_.raft()->configuration().contains(node)) return;
    const auto now = node_.env.scheduler.now();
    std::erase_if(slow_until_, [&](const auto& report) { return report.second <= now; });
    slow_until_[node] = now + slow_report_lifetime;
}

bool Health::is_slow(consensus::NodeId node) const {
    const auto report = slow_until_.find(node);
    return report != slow_until_.end() && report->second > node_.env.scheduler.now();
}

std::string Health::damage() const {
    if (!log_scrubber.damage().empty()) return log_scrubber.damage();
    if (state_scrubber.damage().empty()) return "";
    return state_scrubber.damage() +
           (node_.membership.alone()
                ? ", and there is no other replica to take it from"
                : ": it is replaced from another replica as soon as the leader allows it");
}

// Damage that scrubbing finds is not urgent, because reads come from memory or verify a checksum. A damaged
// state is replaced with a snapshot; a replica with a damaged log stops, to rejoin as a new member after its
// restart. Disks that were bought together fail together, so the leader lets one replica go at a time, and
// none that the majority needs.
std::optional<Health::Offline> Health::needs_repair() const {
    if (node_.membership.alone()) return std::nullopt;
    if (!log_scrubber.damage().empty()) return Offline::for_good;
    if (!state_scrubber.damage().empty() && !node_.contents.quarantined()) return Offline::to_rebuild;
    return std::nullopt;
}

boost::asio::awaitable<void> Health::request_offline(Offline why) {
    if (node_.absence()) co_return;
    const auto deadline = node_.env.scheduler.now() + offline_request_timeout;
    auto request = encode(NumberPair{number(node_.identity.node), static_cast<std::uint64_t>(why)});
    const auto answer = co_await node_.peers.call(node_.leader_slot(), GroupMethod::request_offline,
                                                  std::move(request), deadline);
    // After the deadline the leader may have let another replica go.
    if (answer.has_error() || node_.absence() || node_.env.scheduler.now() > deadline) co_return;
    if (needs_repair() != why) co_return;
    if (why == Offline::for_good) {
        node_.fail_fatally("its log is damaged on its disk (" + log_scrubber.damage() +
                           "): it rejoins its group as a new member when it is started again");
        co_return;
    }
    const auto damage = state_scrubber.damage();
    state_scrubber.set_damage({});
    node_.contents.quarantine("its state is damaged on its disk (" + damage + ")");
}

boost::asio::awaitable<base::result<std::string>> Health::serve_request_offline(std::string request,
                                                                                base::TimePoint) {
    const auto numbers = decode_numbers(request);
    if (!numbers || numbers->second > static_cast<std::uint64_t>(Offline::for_good))
        co_return base::Errc::protocol_error;
    if (const auto refusal = node_.refusal()) co_return *refusal;
    if (!node_.is_leader()) co_return base::Errc::not_leader;
    if (!may_go_offline(consensus::NodeId{numbers->first}, static_cast<Offline>(numbers->second)))
        co_return base::Errc::not_ready;
    replica_went_offline();
    co_return std::string{};
}

/// Snapshots are made from the state on disk, so a leader with a damaged state has none to give.
bool Health::may_go_offline(consensus::NodeId node, Offline why) const {
    if (!node_.leading() || node_.env.scheduler.now() < next_offline_at_) return false;
    return why == Offline::to_rebuild ? state_scrubber.damage().empty()
                                      : majority_without(node_.membership.list(), node);
}

/// A replica that may go does so before its request times out, and is known to be missing an election
/// time-out later.
void Health::replica_went_offline() {
    next_offline_at_ =
        node_.env.scheduler.now() + offline_request_timeout + 4 * node_.options.election_timeout;
}

} // namespace bookstore::replication
