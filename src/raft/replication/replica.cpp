// The public API, and the life cycle and status of a replica.
#include <algorithm>
#include <array>
#include <utility>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/raft/replication/protocol.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

constexpr base::Duration poll_interval = base::milliseconds(2); ///< of stop() alone
constexpr std::size_t stored_reads_max = 256; ///< so that the state's own writes do not wait for long

using Self = std::shared_ptr<Node>;

/// Polls until `condition` holds, the deadline passes or the replica has ended.
boost::asio::awaitable<void> wait_until(Self self, base::TimePoint deadline,
                                        std::function<bool()> condition) {
    auto& scheduler = self->env.scheduler;
    while (!self->ended() && !condition() && scheduler.now() < deadline)
        co_await net::sleep_until(scheduler, scheduler.now() + poll_interval);
}

/// How long a replica stays below the floor before it logs an error.
constexpr base::Duration floor_patience = base::seconds(5);

std::string floor_refusal(std::uint64_t used, std::uint64_t floor) {
    return "its group uses feature level " + std::to_string(used) + ", and this release serves from level " +
           std::to_string(floor) +
           " on: stop all processes, install this release on every host, and start them";
}

Node::Call<BatchResult> propose_here(Self self, PackedStrings commands, base::TimePoint deadline) {
    if (const auto refusal = self->refusal()) co_return *refusal;
    if (!self->driver.next_index()) co_return base::Errc::not_leader;
    if (self->is_below_floor()) co_return base::Errc::not_ready;
    if (const auto refusal = self->health.write_refusal()) co_return *refusal;
    for (const std::string_view command : commands) {
        const auto level = self->machine.feature_level_of(command);
        if (!level || *level > self->options.feature_level) co_return base::Errc::invalid_argument;
        // The caller may know of a new level before a new leader knows that it is committed.
        if (*level > self->feature_level()) co_return base::Errc::not_ready;
    }
    auto promise = self->batcher.add(std::move(commands), deadline);
    if (promise.has_error()) co_return promise.error();
    co_return co_await std::move(*promise).wait();
}

Node::Call<BatchResult> propose_anywhere(Self self, PackedStrings commands, base::TimePoint deadline) {
    if (const auto refusal = self->refusal()) co_return *refusal;
    if (self->is_leader()) co_return co_await propose_here(self, std::move(commands), deadline);
    auto request = encode_commands(commands);
    const auto answer =
        co_await self->peers.call(self->leader_slot(), GroupMethod::propose, std::move(request), deadline);
    if (answer.has_error()) co_return answer.error();
    co_return decode_batch_result(*answer);
}

Node::Call<std::vector<base::Row>> read_stored(Self self, base::Selection selection,
                                               base::TimePoint deadline) {
    if (self->absence() || self->contents.quarantined()) co_return base::Errc::not_ready;
    if (self->stored_reads >= stored_reads_max) co_return base::Errc::overloaded;
    ++self->stored_reads;
    net::Promise<base::result<std::vector<base::Row>>> promise;
    const auto rows = std::make_shared<std::vector<base::Row>>();
    self->env.state_worker.submit(
        [&store = self->env.state, selection, rows] { *rows = store.read(selection); },
        [self, rows, promise](const std::exception_ptr& failure) {
            --self->stored_reads;
            if (!failure) return promise.set(std::move(*rows));
            if (const auto others = self->stored_read_log_limit.pass(self->env.scheduler.now()))
                base::log::error("cannot read stored rows", {{"group", self->options.group},
                                                             {"cause", base::describe(failure)},
                                                             {"others", *others}});
            if (is_damage(failure)) self->health.state_scrubber.set_damage(base::describe(failure));
            promise.set(base::Errc::storage_failed);
        });
    const auto expiry = self->env.scheduler.at(deadline, [promise] { promise.set(base::Errc::timed_out); });
    auto result = co_await std::move(promise).wait();
    if (self->contents.quarantined()) co_return base::Errc::not_ready;
    co_return result;
}

/// Keeps the node alive during the call of one of its parts.
template <typename T>
boost::asio::awaitable<T> hold(Self, boost::asio::awaitable<T> call) {
    co_return co_await std::move(call);
}

Node::Call<CommandResult> single(Node::Call<BatchResult> call) {
    auto result = co_await std::move(call);
    co_return single_result(std::move(result));
}

} // namespace

// Every call holds the node, because the RaftNode may be destroyed meanwhile.

RaftNode::RaftNode(ReplicaOptions options, Environment environment, base::StateMachine& machine,
                   PreProposeHook* hook)
    : node_(std::make_shared<Node>(std::move(options), environment, machine, hook)) {}

RaftNode::~RaftNode() {
    node_->close();
}

void RaftNode::start() {
    node_->start();
}

boost::asio::awaitable<base::result<CommandResult>> RaftNode::propose(std::string command,
                                                                      base::TimePoint deadline) {
    return single(propose_here(node_, PackedStrings{command}, deadline));
}

boost::asio::awaitable<base::result<BatchResult>> RaftNode::propose_all(PackedStrings commands,
                                                                        base::TimePoint deadline) {
    return propose_here(node_, std::move(commands), deadline);
}

boost::asio::awaitable<base::result<CommandResult>> RaftNode::propose_anywhere(std::string command,
                                                                               base::TimePoint deadline) {
    return single(replication::propose_anywhere(node_, PackedStrings{command}, deadline));
}

boost::asio::awaitable<base::result<BatchResult>> RaftNode::propose_all_anywhere(PackedStrings commands,
                                                                                 base::TimePoint deadline) {
    return replication::propose_anywhere(node_, std::move(commands), deadline);
}

boost::asio::awaitable<base::result<std::uint64_t>> RaftNode::read_barrier(base::TimePoint deadline) {
    return hold(node_, node_->reads.read_barrier(deadline));
}

boost::asio::awaitable<base::result<std::uint64_t>> RaftNode::confirm_leader(base::TimePoint deadline) {
    return hold(node_, node_->reads.confirm_leader(deadline));
}

void RaftNode::skip_terms(std::uint64_t terms) {
    node_->driver.step(consensus::TermsSkipped{terms});
}

boost::asio::awaitable<base::result<std::uint64_t>> RaftNode::wait_applied(std::uint64_t version,
                                                                           base::TimePoint deadline) {
    return hold(node_, node_->reads.wait_applied(version, deadline));
}

boost::asio::awaitable<base::result<std::vector<base::Row>>> RaftNode::read_stored(base::Selection selection,
                                                                                   base::TimePoint deadline) {
    return replication::read_stored(node_, std::move(selection), deadline);
}

std::uint64_t RaftNode::feature_level() const {
    return node_->feature_level();
}

boost::asio::awaitable<base::result<std::vector<MemberStatus>>> RaftNode::members(base::TimePoint deadline) {
    return hold(node_, node_->membership.members(deadline));
}

boost::asio::awaitable<base::result<ChangeOutcome>> RaftNode::change_member(consensus::Change change,
                                                                            base::TimePoint deadline) {
    return hold(node_, node_->membership.change(change, deadline));
}

std::vector<MemberStatus> RaftNode::settled_members() const {
    if (!node_->leading() || node_->raft()->configuration_index() > node_->raft()->commit_index()) return {};
    return node_->membership.list();
}

const Roster& RaftNode::roster() const {
    return node_->roster;
}

const Roster& RaftNode::committed_roster() const {
    return node_->committed_roster;
}

const std::vector<Member>& RaftNode::slots() const {
    return node_->options.members;
}

void RaftNode::update_layout() {
    if (node_->state != Node::State::created && !node_->ended()) node_->update_layout();
}

void RaftNode::note_existing_group() {
    node_->bootstrap.note_existing_group();
}

std::uint64_t RaftNode::keep_shop_id(std::uint64_t in_state) {
    Identity& identity = node_->identity;
    if (identity.shop_id == 0 && in_state != 0) {
        identity.shop_id = in_state;
        if (!node_->ended()) node_->log.write_metadata(encode(identity), {});
    }
    return identity.shop_id;
}

bool RaftNode::hand_over() {
    return node_->leading() && node_->health.hand_over();
}

bool RaftNode::hand_over_to(unsigned slot) {
    if (!node_->leading()) return false;
    for (const auto& peer : node_->raft()->peers()) {
        if (node_->peers.slot_of(peer.node) != slot || !node_->membership.can_lead(peer)) continue;
        node_->driver.step(consensus::TransferRequested{peer.node});
        return true;
    }
    return false;
}

void RaftNode::fail(const std::string& cause) {
    node_->fail(cause);
}

void RaftNode::discard() {
    INVARIANT(node_->ended());
    node_->driver.discard();
    // The worker destroys the contents, which takes seconds for a large catalogue.
    const auto former = std::make_shared<std::shared_ptr<void>>(node_->machine.clear());
    node_->env.snapshot_worker.submit([former] { former->reset(); }, {});
}

std::uint64_t RaftNode::term() const {
    return node_->raft() == nullptr ? 0 : number(node_->raft()->term());
}

bool RaftNode::leading() const {
    return node_->leading();
}

base::TimePoint RaftNode::lease_until() const {
    return node_->leading() ? node_->raft()->lease_until() : base::TimePoint{};
}

std::uint64_t RaftNode::announced_index() const {
    const auto* raft = node_->raft();
    if (MUTANT("registers-at-committed")) return raft ? number(raft->commit_index()) : 0;
    return std::max(raft ? number(raft->last_index()) : 0, node_->batcher.announced_index());
}

std::uint64_t RaftNode::applied() const {
    return node_->applier.applied();
}

void RaftNode::store_applied() {
    node_->applier.store();
}

void RaftNode::purge_within(base::Duration time) {
    node_->purger.start(time);
}

Phase RaftNode::phase() const {
    return node_->phase();
}

Status RaftNode::status() const {
    return node_->status();
}

void RaftNode::guard_feature_level(std::function<bool()> allows) {
    node_->allows_higher_level = std::move(allows);
}

void RaftNode::on_fatal(std::function<void(std::string)> handler) {
    node_->fatal_handler = std::move(handler);
}

boost::asio::awaitable<void> RaftNode::stop(base::TimePoint deadline) {
    return Node::stop(node_, deadline);
}

struct Node::Metrics {
    Metrics(base::Metrics& metrics, const std::string& group)
        : leader(gauge(metrics, group, "leader", "1 when this replica leads its group")),
          failed(gauge(metrics, group, "failed", "1 when this replica has failed and needs a restart")),
          behind(gauge(metrics, group, "behind", "1 while this replica has no leader, or catches up")),
          without_vote(
              gauge(metrics, group, "without_vote", "1 while this replica is no voter of its group")),
          voters(gauge(metrics, group, "voters", "Voters of the group, as far as this replica knows")),
          term(gauge(metrics, group, "term", "Raft term")),
          committed(gauge(metrics, group, "committed_index", "Highest index known to be committed")),
          applied(gauge(metrics, group, "applied_index", "Highest index applied here")),
          log_bytes(gauge(metrics, group, "log_bytes", "Payload of the log held in memory")),
          waiting(gauge(metrics, group, "proposals_waiting", "Commands waiting for their batch")),
          slots_without_voter(gauge(metrics, group, "slots_without_voter",
                                    "Configured replicas that do not vote: the group bears fewer losses")) {}

    static prometheus::Gauge& gauge(base::Metrics& metrics, const std::string& group, const std::string& name,
                                    const std::string& help) {
        return metrics.gauge("bookstored_raft_" + name, help, {{"group", group}});
    }

    prometheus::Gauge& leader;
    prometheus::Gauge& failed;
    prometheus::Gauge& behind;
    prometheus::Gauge& without_vote;
    prometheus::Gauge& voters;
    prometheus::Gauge& term;
    prometheus::Gauge& committed;
    prometheus::Gauge& applied;
    prometheus::Gauge& log_bytes;
    prometheus::Gauge& waiting;
    prometheus::Gauge& slots_without_voter;
};

Node::Node(ReplicaOptions o, const Environment& e, base::StateMachine& m, PreProposeHook* h)
    : options(std::move(o)),
      env(e),
      machine(m),
      hook(h),
      timers(env.scheduler),
      peers(options, env.transport),
      driver(*this),
      log(options.group, env.log, env.log_worker, env.scheduler, env.metrics,
          DiskLatency(options.election_timeout / 2, options.election_timeout), driver),
      batcher(env.scheduler, timers, hook, driver),
      applier(
          machine, env.state, env.state_worker, env.scheduler,
          {options.checkpoint_bytes, options.log_keep_bytes, options.log_growth_max * options.log_keep_bytes},
          *this),
      reads(*this),
      membership(*this),
      bootstrap(*this),
      snapshots(*this),
      contents(*this),
      health(*this),
      purger(*this),
      metrics_(std::make_unique<Metrics>(env.metrics, options.group)) {
    INVARIANT(options.slot < options.members.size() || options.frontend_slot);
    metrics_->failed.Set(0); // an earlier tie-breaker of this process may have set it
    metrics_->without_vote.Set(1);
}

Node::~Node() = default;

void Node::start() {
    auto loaded = load_from_disk(options, env, machine);
    state = State::running;
    identity = std::move(loaded.identity);
    roster = std::move(loaded.roster);
    roster_bytes_ = encode(roster);
    update_layout();
    log.start();
    applier.start(loaded.state, loaded.restored.entries);
    restored_ = std::move(loaded.restored);
    resync_from_ = applier.applied();
    listen();
    if (identity.removed) return fail(membership.removal_reason());
    if (identity.superseded_by != 0) return fail(bootstrap.superseded_reason());
    contents.start(loaded.state.index, loaded.contents_lost);
    health.start();
    bootstrap.start();
    update_phase();
}

void Node::listen() {
    serve(GroupMethod::propose, *this, &Node::serve_propose);
    driver.listen();
    reads.listen();
    membership.listen();
    bootstrap.listen();
    snapshots.listen();
    contents.listen();
    health.listen();
}

void Node::start_raft() {
    consensus::Options core;
    core.self = identity.node;
    core.election_timeout = options.election_timeout;
    core.heartbeat_interval = options.heartbeat_interval;
    core.drift_margin = options.drift_margin;
    core.tie_breaker = options.members[options.slot].tie_breaker || options.frontend_slot;
    core.feature_level = options.feature_level;
    core.feature_floor = options.feature_floor;
    core.suspicion_level = 15;
    restored_.configuration = identity.configuration;
    feature_level_ = identity.configuration.feature_level;
    floor_warning_at_ = env.scheduler.now() + floor_patience;
    driver.start(core, std::move(restored_));
}

Node::Call<std::string> Node::serve_propose(std::string request, base::TimePoint deadline) {
    auto commands = decode_commands(request);
    if (commands.has_error()) co_return commands.error();
    if (is_leader() && options.admits && !commands->empty() && !options.admits(commands->front()))
        co_return base::Errc::not_ready;
    const auto began = env.scheduler.now();
    auto result = co_await propose_here(shared_from_this(), std::move(*commands), deadline);
    if (result.has_error()) co_return result.error();
    result->took = env.scheduler.now() - began;
    co_return encode(*result);
}

void Node::notify_leader(GroupMethod method, base::Duration interval) {
    if (raft() == nullptr || is_leader() || !leader_slot()) return;
    const auto now = env.scheduler.now();
    auto& last = sent_to_leader_[method];
    if (last.term == raft()->term() && now < last.at + interval) return;
    last = {raft()->term(), now};
    peers.notify(leader_slot(), method, encode(NumberPair{number(identity.node), 0}));
}

void Node::update_layout() {
    if (!options.layout) return;
    Layout layout = options.layout(roster);
    options.moved = layout.moved;
    options.has_roster = layout.has_roster;
    options.slot = slot_in(options, identity.node);
    layout.members.resize(
        std::max<std::size_t>({layout.members.size(), options.members.size(), options.slot + 1}),
        {.endpoint = {}, .wanted = false});
    if (std::exchange(options.members, layout.members) != layout.members) bootstrap.slots_changed();
}

void Node::update_rosters() {
    if (const auto& committed = raft()->configuration_at(raft()->commit_index());
        committed.roster != committed_roster_bytes_) {
        committed_roster_bytes_ = committed.roster;
        committed_roster = roster_in(committed);
    }
    if (raft()->configuration().roster == roster_bytes_) return;
    roster_bytes_ = raft()->configuration().roster;
    roster = roster_in(raft()->configuration());
    update_layout();
}

void Node::on_idle() {
    update_rosters();
    if (leading() && !batcher.leads()) start_leading();
    if (leader_slot()) last_leader_at = env.scheduler.now();
    membership.check();
    contents.check();
    health.check();
    if (raft() == nullptr) return;
    update_metrics();
    update_feature_level();
    update_phase();
}

void Node::update_feature_level() {
    const auto now = raft()->configuration_at(raft()->commit_index()).feature_level;
    if (std::exchange(feature_level_, now) != now && served_before_)
        base::log::info("the group uses a new feature level", {{"group", options.group}, {"level", now}});
    if (is_below_floor() && voter() && leader_slot() && env.scheduler.now() >= floor_warning_at_) {
        floor_warning_at_ = base::TimePoint::max();
        base::log::error("not serving",
                         {{"group", options.group}, {"reason", floor_refusal(now, options.feature_floor)}});
    }
}

void Node::check_leadership() {
    const bool leads = is_leader();
    const auto term = raft()->term();
    if (leader_term_ == term)
        membership.committed(raft()->commit_index()); // perhaps the leader's own removal
    if (leader_term_ && (!leads || leader_term_ != term)) stop_leading();
    if (leads) leader_term_ = term;
}

/// The leader has committed an entry of its own term, so it knows the group's commit index and may propose.
void Node::start_leading() {
    const auto term = raft()->term();
    health.replica_went_offline(); // the former leader may have allowed it
    takeover = health.readiness.since_contact(env.scheduler.now());
    health.readiness.lead(identity.node, term, number(raft()->commit_index()));
    if (hook != nullptr) hook->leading(number(term), number(raft()->last_index()));
    batcher.lead(term);
}

void Node::stop_leading() {
    if (!std::exchange(leader_term_, std::nullopt)) return;
    if (batcher.leads() && hook != nullptr) hook->not_leading();
    batcher.stop(base::Errc::outcome_unknown, base::Errc::not_leader);
    membership.fail(base::Errc::not_leader);
    contents.leadership_lost();
    reads.leadership_lost();
    health.readiness.lost();
}

void Node::entry_applied(const consensus::Entry& entry, PackedStrings& outcomes) {
    contents.applied(number(entry.index));
    if (base::log::enabled(base::log::Level::debug) && options.log_applied &&
        entry.kind == consensus::EntryKind::command) {
        const auto commands = read_views(*entry.payload);
        base::log::debug("applied a write",
                         {{"version", number(entry.index)}, {"commands", commands->size()}});
        std::ranges::for_each(*commands, std::ref(options.log_applied));
    }
    batcher.applied(entry, outcomes);
}

void Node::progressed() {
    reads.applied(applier.applied());
}

void Node::compact_log(std::uint64_t index, std::uint64_t required) {
    if (raft() == nullptr || snapshots.installing()) return;
    index = snapshots.limit_compaction(index, required);
    if (consensus::LogIndex{index} < raft()->first_index()) return;
    base::log::debug("compacts the log", {{"group", options.group}, {"up_to", index}});
    driver.step(consensus::CompactionRequested{consensus::LogIndex{index}});
}

bool Node::has_disk_space() const {
    return health.space.level() != DiskSpaceMonitor::Level::exhausted;
}

bool Node::is_leader() const {
    return raft() != nullptr && raft()->role() == consensus::Role::leader;
}

bool Node::leader_ready() const {
    return is_leader() && raft()->has_committed_in_term();
}

bool Node::leading() const {
    return leader_ready() && contents.confirmed();
}

std::optional<unsigned> Node::leader_slot() const {
    return raft() == nullptr ? std::nullopt : peers.slot_of(raft()->leader());
}

bool Node::voter() const {
    return (raft() != nullptr ? raft()->configuration() : identity.configuration).has_voter(identity.node);
}

bool Node::has_committed_vote() const {
    return voter() &&
           (raft() == nullptr || raft()->configuration_at(raft()->commit_index()).has_voter(identity.node));
}

std::optional<base::Errc> Node::absence() const {
    if (state == State::stopping || state == State::stopped) return base::Errc::stopping;
    if (raft() == nullptr) return base::Errc::not_ready;
    return std::nullopt;
}

std::optional<base::Errc> Node::refusal() const {
    return contents.confirmed() ? absence() : base::Errc::not_ready;
}

std::string_view to_string(Phase phase) {
    constexpr std::array<std::string_view, 6> names{"forming", "joining", "resyncing",
                                                    "serving", "failed",  "stopped"};
    return names[static_cast<std::size_t>(phase)];
}

Phase Node::phase() const {
    switch (state) {
    case State::created:
        return Phase::forming;
    case State::stopping:
    case State::stopped:
        return Phase::stopped;
    case State::failed:
        return Phase::failed;
    case State::running:
        break;
    }
    if (!identity.formed())
        return options.first_start.value_or(true) && !identity.must_join ? Phase::forming : Phase::joining;
    if (contents.quarantined()) return Phase::resyncing;
    const bool ready = !health.readiness.not_ready_reason(applier.applied(), env.scheduler.now());
    if (ready && contents.confirmed() && !is_below_floor()) return Phase::serving;
    return !voter() && !served_before_ ? Phase::joining : Phase::resyncing;
}

std::string Node::reason() const {
    if (state == State::stopping || state == State::stopped) return "stopping";
    if (state == State::failed) return failure;
    if (!identity.formed()) return bootstrap.waiting_reason();
    if (contents.quarantined()) return contents.quarantine_reason();
    const auto not_ready = health.readiness.not_ready_reason(applier.applied(), env.scheduler.now());
    if (!contents.confirmed() && (leader_ready() || !not_ready))
        return "its contents are being compared with the group's";
    if (!not_ready && is_below_floor()) return floor_refusal(feature_level_, options.feature_floor);
    if (!not_ready) return "";
    const auto progress = snapshots.status_text();
    return progress.empty() ? *not_ready : *not_ready + "; " + progress;
}

Status Node::status() const {
    Status status;
    if (state == State::created) return status;
    status.phase = phase();
    status.reason = reason();
    status.shortage = health.space.shortage();
    status.slowness = health.slowness();
    status.damage = health.damage();
    status.state_verified = health.state_scrubber.verified_at();
    status.log_verified = health.log_scrubber.verified_at();
    status.voter = has_committed_vote();
    status.node = identity.node;
    status.removed = identity.removed;
    for (const auto member : identity.initial_members)
        status.lineage ^= number(member);
    status.slots_without_voter = membership.slots_without_voter();
    status.applied = applier.applied();
    status.digest = contents.digest();
    status.contents_whole = contents.consistent();
    status.generation = identity.generation;
    status.waiting = batcher.waiting();
    status.disk_free = health.space.free_bytes();
    if (is_leader())
        status.takeover = batcher.leads() ? takeover : health.readiness.since_contact(env.scheduler.now());
    if (raft() == nullptr) return status;
    status.role = raft()->role();
    status.term = number(raft()->term());
    status.committed = number(raft()->commit_index());
    // After a restart of the whole group, a replica may serve before it knows that its level is committed.
    status.feature_level = raft()->configuration().feature_level > feature_level_ ? 0 : feature_level_;
    status.last_index = number(raft()->last_index());
    status.leader_slot = leader_slot();
    return status;
}

void Node::update_phase() {
    const auto now = phase();
    metrics_->behind.Set(now == Phase::serving ? 0 : 1);
    const auto before = std::exchange(logged_phase_, now);
    if (before == now) return;
    if (before == Phase::serving) {
        resync_began_ = env.scheduler.now();
        resync_from_ = applier.applied();
    }
    if (now != Phase::serving)
        return base::log::info(to_string(now), {{"group", options.group}, {"reason", reason()}});

    served_before_ = true;
    snapshots.forget();
    base::log::info("serving after a resync", {{"group", options.group},
                                               {"from_version", resync_from_},
                                               {"to_version", applier.applied()},
                                               {"ms", env.scheduler.now() - resync_began_}});
}

void Node::update_metrics() {
    metrics_->leader.Set(is_leader() ? 1 : 0);
    metrics_->without_vote.Set(has_committed_vote() ? 0 : 1);
    metrics_->voters.Set(static_cast<double>(raft()->configuration().voters.size()));
    metrics_->term.Set(static_cast<double>(number(raft()->term())));
    metrics_->committed.Set(static_cast<double>(number(raft()->commit_index())));
    metrics_->applied.Set(static_cast<double>(applier.applied()));
    metrics_->log_bytes.Set(static_cast<double>(raft()->log_bytes()));
    metrics_->waiting.Set(static_cast<double>(batcher.waiting()));
    metrics_->slots_without_voter.Set(static_cast<double>(membership.slots_without_voter().size()));
}

void Node::fail(const std::string& cause) {
    if (ended()) return;
    state = State::failed;
    failure = cause;
    if (!membership.retired()) {
        metrics_->failed.Set(1);
        base::log::error("replica failed", {{"group", options.group}, {"cause", cause}});
    }
    end(base::Errc::storage_failed, base::Errc::not_ready);
    update_phase();
}

void Node::fail_fatally(const std::string& cause) {
    fail(cause);
    if (fatal_handler) fatal_handler(cause);
}

bool Node::require_feature_level(const consensus::Configuration& configuration) {
    if (configuration.feature_level <= options.feature_level) return true;
    if (!ended()) fail_fatally(feature_level_refusal(configuration.feature_level, options.feature_level));
    return false;
}

void Node::give_up_log(const std::string& cause) {
    if (ended()) return;
    fail(cause + ": it rejoins its group as a new member when it is started again");
    env.log_worker.submit(
        [&store = env.log] { store.preserve_corrupt(); },
        [weak = weak_from_this()](const std::exception_ptr& problem) {
            const auto self = weak.lock();
            if (!self) return;
            if (problem) // the next start finds the same log, and its leader the same defect
                base::log::error("could not rename the outdated log",
                                 {{"group", self->options.group}, {"cause", base::describe(problem)}});
            if (self->fatal_handler) self->fatal_handler(self->failure);
        });
}

boost::asio::awaitable<void> Node::stop(Self self, base::TimePoint deadline) {
    auto& node = *self;
    if (node.state == State::created) node.close();
    if (node.state == State::stopped) co_return;
    const auto now = node.env.scheduler.now();
    if (node.state != State::failed) node.state = State::stopping;
    node.drain_until = now + (deadline - now) / 2;
    node.update_phase();
    const std::function<bool()> drained = [&node] { return !node.is_leader() || node.batcher.idle(); };
    co_await wait_until(self, node.drain_until, drained);
    if (node.is_leader() && !node.membership.alone()) {
        node.driver.step(consensus::Tick{}); // on_idle() transfers leadership
        const auto until = node.env.scheduler.now() + 2 * node.options.election_timeout;
        const std::function<bool()> transferred = [&node] { return !node.is_leader(); };
        co_await wait_until(self, std::min(deadline, until), transferred);
    }
    co_await node.make_state_durable(deadline);
    node.close();
}

/// So that the next start replays little of the log. Quarantined contents are replaced anyway.
boost::asio::awaitable<void> Node::make_state_durable(base::TimePoint deadline) {
    if (state != State::stopping || contents.quarantined()) co_return;
    const std::function<bool()> stored = [this] {
        applier.store();
        return applier.stored();
    };
    co_await wait_until(shared_from_this(), deadline, stored);
    if (ended()) co_return;
    net::Promise<bool> done;
    const auto expiry = env.scheduler.at(deadline, [done] { done.set(false); });
    env.state_worker.submit([&store = env.state] { store.checkpoint(); },
                            [done](std::exception_ptr) { done.set(true); });
    co_await std::move(done).wait();
}

void Node::close() {
    if (state == State::stopped) return;
    if (std::exchange(state, State::stopped) == State::created) return;
    end(base::Errc::outcome_unknown, base::Errc::stopping);
    update_phase();
}

/// Ends every part and every call: appended commands with `in_flight`, all others with `refusal`.
void Node::end(base::Errc in_flight, base::Errc refusal) {
    driver.halt();
    for (prometheus::Gauge* gauge : {&metrics_->leader, &metrics_->waiting, &metrics_->slots_without_voter})
        gauge->Set(0); // update_metrics() does not run again
    leader_term_.reset();
    if (batcher.leads() && hook != nullptr) hook->not_leading();
    batcher.stop(in_flight, refusal);
    reads.fail(refusal);
    membership.fail(refusal);
    log.halt();
    applier.halt();
    bootstrap.stop();
    health.halt();
    purger.halt();
    snapshots.close();
}

} // namespace bookstore::replication
