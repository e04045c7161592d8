#include "sim/raft/simulation.hpp"

#include <algorithm>
#include <array>
#include <sstream>

#include "raft/consensus/progress.hpp"

namespace bookstore::sim {

using namespace consensus;
using base::milliseconds;

namespace {

/// In election time-outs: from the end of the faults until a new command is committed...
constexpr int recovery_timeouts = 50;
/// ...and from there, without load, until all nodes agree. Some seeds send one entry per round trip.
constexpr int agreement_timeouts = 300;
/// Uncommitted entries with which clients wait before they propose more.
constexpr std::uint64_t backlog_max = 50;
/// Time between a membership change and the loss of a disk: messages about the change have arrived by then.
constexpr base::Duration disk_loss_delay = milliseconds(600);

} // namespace

Simulation::Simulation(const Setup& setup)
    : fault_time_(setup.fault_time),
      random_(setup.seed),
      conditions_(random_conditions(random_, setup.voters, setup.profile)),
      network_(schedule_, random_, conditions_,
               [this](Message message) { find(message.to).handle(Received{std::move(message)}); }),
      environment_{schedule_,
                   random_,
                   conditions_,
                   network_,
                   checker_,
                   [this](Node& from, NodeId to) { send_snapshot(from, to); },
                   [this](Node& leader) { leader_elected(leader); },
                   [this](Node& node) { lost_entries(node); }} {
    Configuration configuration;
    for (int i = 1; i <= conditions_.voters; ++i)
        configuration.voters.push_back(NodeId{static_cast<std::uint64_t>(i)});
    checker_.set_initial_configuration(configuration);
    checker_.has_suspicions = setup.seed % 3 == 2;
    for (int i = 1; i <= conditions_.voters; ++i)
        add_node(configuration);
    for (int i = 1; i <= conditions_.spare_nodes; ++i)
        add_node({});
}

Node& Simulation::add_node(Configuration configuration) {
    const auto range = static_cast<std::uint64_t>(conditions_.drift_ppm);
    const int drift = static_cast<int>(random_.below(2 * range + 1)) - conditions_.drift_ppm;
    const auto offset = milliseconds(random_.below(60'000));
    const NodeId id{nodes_.size() + 1};
    nodes_.push_back(
        std::make_unique<Node>(environment_, id, std::move(configuration), Clock(offset, drift)));
    network_.attach(id);
    checker_.watch(*nodes_.back());
    return *nodes_.back();
}

// ---- The run ----

Report Simulation::run() try {
    const auto begin = schedule_.now();
    run_with_faults();
    run_without_faults();
    return {schedule_.now() - begin, events_, checker_.acknowledgements()};
} catch (const Failure& failure) {
    throw Failure(failure.what() + describe());
}

void Simulation::run_with_faults() {
    repeat(conditions_.proposals, &Simulation::propose);
    repeat(conditions_.reads, &Simulation::read);
    repeat(conditions_.partitions, &Simulation::partition);
    repeat(conditions_.crashes, &Simulation::crash_any);
    repeat(conditions_.leader_failures, &Simulation::fail_leaders);
    repeat(conditions_.pauses, &Simulation::pause);
    repeat(conditions_.disk_stalls, &Simulation::stall_disk);
    repeat(conditions_.transfers, &Simulation::transfer);
    repeat(conditions_.compactions, &Simulation::compact);
    repeat(conditions_.lost_connections, &Simulation::lose_connection);
    repeat(conditions_.membership_changes, &Simulation::change_membership);
    repeat(conditions_.disk_losses, &Simulation::lose_disk);
    const auto end = schedule_.now() + fault_time_;
    while (schedule_.run_one(end))
        ++events_;
}

/// `interval` refers to the conditions: end_faults() sets it to zero, which ends the repetition.
void Simulation::repeat(const base::Duration& interval, void (Simulation::*action)()) {
    if (interval == base::Duration{}) return;
    const auto wait = base::Duration(random_.below(2 * static_cast<std::uint64_t>(interval.count())));
    schedule_.after(wait, [this, &interval, action] {
        if (interval == base::Duration{}) return;
        (this->*action)();
        repeat(interval, action);
    });
}

/// Liveness: with a majority up and a working network, new commands are committed under load. When the load
/// ends, all nodes that are up agree.
void Simulation::run_without_faults() {
    faults_over_ = true;
    conditions_.end_faults();
    network_.heal();
    restart_all_but_permanently_down();
    LogIndex known{};
    for (const auto& node : nodes_)
        if (node->up()) known = std::max(known, node->core().last_index());
    run_until([&] { return checker_.newest_acknowledged() > known; }, recovery_timeouts,
              "liveness: nothing is committed after the faults have ended");
    if (one_in(random_, 2)) return_old_copy();
    conditions_.proposals = {};
    run_until([&] { return agreed(); }, agreement_timeouts,
              "liveness: the nodes do not agree after the faults have ended");
}

template <typename Condition>
void Simulation::run_until(Condition condition, int timeouts, const char* failure) {
    const auto end = schedule_.now() + conditions_.election_timeout * timeouts;
    while (!condition()) {
        if (!schedule_.run_one(end)) throw Failure(failure);
        ++events_;
    }
}

void Simulation::restart_all_but_permanently_down() {
    int down = 0;
    for (const auto& node : nodes_)
        if (!node->up() && !node->disk_lost() && is_voter(*node)) ++down;
    while (down < conditions_.permanently_down)
        if (auto& node = any(); node.up() && is_voter(node)) node.crash(), ++down;
    while (down > conditions_.permanently_down)
        if (auto& node = any(); !node.up() && !node.disk_lost() && is_voter(node)) node.restart(), --down;
    for (const auto& node : nodes_)
        if (!node->up() && !node->disk_lost() && !is_voter(*node)) node->restart();
}

/// All nodes that are up have applied everything, and the tie-breaker leads only if it is the only voter
/// left.
bool Simulation::agreed() const {
    bool led = false;
    bool other_voter_up = false;
    for (const auto& node : nodes_) {
        if (!node->up()) continue;
        if (node->applied() < checker_.newest_applied()) return false;
        const bool tie_breaker = node->options().tie_breaker;
        other_voter_up = other_voter_up || (!tie_breaker && is_voter(*node));
        led = led || (node->leads() && !tie_breaker);
    }
    return led || !other_voter_up;
}

/// The state of all nodes, for a failure's message.
std::string Simulation::describe() const {
    static constexpr std::array roles{"follower", "pre-candidate", "candidate", "leader"};
    std::ostringstream text;
    for (const auto& node : nodes_) {
        text << "\n  node " << number(node->id()) << (is_voter(*node) ? "" : " (no voter)");
        if (!node->up()) {
            text << (node->disk_lost() ? " lost its disk" : " down");
            continue;
        }
        const auto& core = node->core();
        text << (node->paused() ? " paused" : "") << (node->options().tie_breaker ? " tie-breaker " : " ")
             << roles.at(static_cast<std::size_t>(core.role())) << " in term " << number(core.term())
             << ", leader " << number(core.leader()) << ", log " << number(core.first_index()) << ".."
             << number(core.last_index()) << ", durable " << number(core.durable_index()) << ", commit "
             << number(core.commit_index()) << ", applied " << number(node->applied()) << ", voters";
        for (const auto voter : core.configuration().voters)
            text << ' ' << number(voter);
        text << " since index " << number(core.configuration_index());
        for (const auto& peer : core.peers())
            text << "\n    peer " << number(peer.node) << ": match " << number(peer.match)
                 << (peer.snapshotting ? ", receives a snapshot" : "");
    }
    return text.str();
}

Node& Simulation::any() {
    return *nodes_[static_cast<std::size_t>(random_.below(nodes_.size()))];
}

Node& Simulation::leader_or_any() {
    const auto leader =
        std::find_if(nodes_.begin(), nodes_.end(), [](const auto& node) { return node->leads(); });
    return leader == nodes_.end() ? any() : **leader;
}

// ---- Clients ----

void Simulation::propose() {
    for (auto& node : nodes_) {
        if (!node->leads()) continue;
        const bool busy = node->core().last_index() - node->core().commit_index() > backlog_max;
        if (busy && !faults_over_) continue;
        auto payload = std::to_string(++proposals_);
        payload.resize(
            payload.size() + static_cast<std::size_t>(random_.below(conditions_.payload_bytes_max)), '.');
        node->propose(std::make_shared<const std::string>(std::move(payload)));
    }
}

void Simulation::read() {
    for (auto& node : nodes_)
        if (node->leads() || one_in(random_, 8)) node->read();
    if (one_in(random_, 4)) leader_or_any().handle(CommitUpdateRequested{any().id()});
}

// ---- Faults ----

void Simulation::partition() {
    switch (random_.below(3)) {
    case 0:
        return network_.heal();
    case 1:
        return isolate(any());
    default:
        return disconnect(leader_or_any(), any());
    }
}

void Simulation::disconnect(const Node& a, const Node& b) {
    network_.cut(a.id(), b.id());
    network_.cut(b.id(), a.id());
}

/// Cuts some or all links of a node, in one direction or both.
void Simulation::isolate(const Node& node) {
    const bool all = one_in(random_, 2);
    const bool incoming = !one_in(random_, 3);
    const bool outgoing = !incoming || !one_in(random_, 3);
    for (const auto& other : nodes_) {
        if (other->id() == node.id() || (!all && !one_in(random_, 2))) continue;
        if (incoming) network_.cut(other->id(), node.id());
        if (outgoing) network_.cut(node.id(), other->id());
    }
}

/// Spares most leaders: fail_leaders() is for them.
void Simulation::crash_any() {
    auto& node = any();
    if (!node.leads() || one_in(random_, 4)) crash(node);
}

void Simulation::crash(Node& node) {
    if (!node.up()) return;
    node.crash();
    for (const auto& other : nodes_)
        if (other->up() && one_in(random_, 2)) other->handle(PeerLost{node.id()});
    suspect(node);
    schedule_.after(random_duration(random_, conditions_.downtime), [this, &node] {
        if (!node.up() && !node.disk_lost() && !faults_over_) node.restart();
    });
}

void Simulation::fail_leaders() {
    for (const auto& node : nodes_)
        if (node->leads()) fail(*node);
}

void Simulation::fail(Node& leader) {
    if (!one_in(random_, 3)) network_.heal(); // nodes return that were disconnected during its election
    if (one_in(random_, 3)) return crash(leader);
    if (one_in(random_, 4)) return isolate(leader);
    for (const auto& other : nodes_)
        disconnect(leader, *other);
}

void Simulation::leader_elected(Node& leader) {
    if (conditions_.membership_changes != Interval{} &&
        one_in(random_, 2)) // before it has committed anything
        schedule_.after({}, [this, &leader] { change_membership(leader); });
    if (!one_in(random_, conditions_.new_leader_failures)) return;
    schedule_.after(random_duration(random_, {{}, conditions_.message_delay.max / 8}), [this, &leader] {
        if (leader.leads() && !faults_over_) fail(leader);
    });
}

void Simulation::pause() {
    any().pause(random_duration(random_, {milliseconds(10), milliseconds(500)}));
}

void Simulation::stall_disk() {
    any().stall_disk(random_duration(random_, conditions_.disk_stall));
}

void Simulation::lose_connection() {
    any().handle(PeerLost{any().id()});
    if (checker_.has_suspicions) suspect(any());
}

/// Most nodes suspect `leader`, rightly or not.
void Simulation::suspect(const Node& leader) {
    if (!checker_.has_suspicions) return;
    for (const auto& other : nodes_)
        if (other->up() && !one_in(random_, 4)) other->handle(LeaderSuspected{leader.id()});
}

// ---- Operations ----

void Simulation::transfer() {
    for (auto& node : nodes_)
        if (node->leads())
            node->handle(TransferRequested{one_in(random_, 2) ? no_node : any().id(), one_in(random_, 4)});
}

void Simulation::compact() {
    any().compact(static_cast<std::uint64_t>(conditions_.compaction_tail));
}

void Simulation::send_snapshot(Node& from, NodeId to) {
    const Snapshot snapshot{from.id(), from.core().term(), from.applied(),
                            checker_.applied_term(from.applied()),
                            from.core().configuration_at(from.applied())};
    auto finish = [this, &from, to, crashes = from.crashes()](std::optional<LogIndex> installed) {
        schedule_.after(random_duration(random_, conditions_.message_delay), [&from, to, crashes, installed] {
            if (from.crashes() == crashes)
                from.handle(SnapshotSent{to, installed.value_or(LogIndex{}), installed.has_value()});
        });
    };
    schedule_.after(random_duration(random_, conditions_.message_delay), [this, &from, to, snapshot, finish] {
        const bool lost = !network_.connected(from.id(), to) || one_in(random_, conditions_.loss);
        if (lost || !find(to).receive(snapshot, finish)) finish(std::nullopt);
    });
}

void Simulation::change_membership() {
    for (const auto& node : nodes_)
        if (node->leads()) change_membership(*node);
}

/// Any change that `leader` accepts. While a voter's disk is lost, no other voter is removed: the group may
/// need its vote.
void Simulation::change_membership(Node& leader) {
    if (!leader.leads() || faults_over_) return;
    const bool voter_lost = std::any_of(
        nodes_.begin(), nodes_.end(), [&](const auto& node) { return node->disk_lost() && is_voter(*node); });
    std::vector<Change> possible;
    using enum Change::Kind;
    for (const auto& node : nodes_)
        for (const auto kind : {add_learner, promote, remove}) {
            const Change change{kind, node->id()};
            if (kind == remove ? voter_lost && !node->disk_lost() : node->disk_lost()) continue;
            if (!leader.core().check_change(change)) possible.push_back(change);
        }
    if (!leader.core().check_change({raise_level})) possible.push_back({raise_level});
    if (possible.empty()) return;
    last_change_ = schedule_.now();
    leader.handle(ChangeRequested{possible[static_cast<std::size_t>(random_.below(possible.size()))]});
}

void Simulation::lose_disk() {
    auto& node = any();
    if (!is_voter(node) || !may_lose_disk()) return;
    node.lose_disk();
    add_node({});
}

/// The disk of a follower goes back to an older copy, which lacks acknowledged entries. The group tolerates
/// that like a lost disk, so a majority is up without the follower, and the leader has committed what the
/// follower has acknowledged.
void Simulation::return_old_copy() {
    const auto& leader = leader_or_any();
    auto& follower = any();
    const auto majority = majority_of(checker_.configuration().voters.size());
    const auto others = std::count_if(nodes_.begin(), nodes_.end(), [&](const auto& node) {
        return node.get() != &follower && node->up() && !node->paused() && is_voter(*node);
    });
    if (!leader.leads() || !follower.up() || follower.leads() || !is_voter(follower) ||
        static_cast<std::size_t>(others) < majority)
        return;
    conditions_.proposals = milliseconds(20); // some seeds send one entry per round trip
    const auto term = leader.core().term();
    const auto leads = [&] { return leader.leads() && leader.core().term() == term; };
    const auto copy = follower.durable();
    const auto has_committed = [&](LogIndex above) {
        const auto peers = leader.core().peers();
        return std::any_of(peers.begin(), peers.end(), [&](const Raft::Peer& peer) {
            return peer.node == follower.id() && peer.match > above &&
                   peer.match <= leader.core().commit_index();
        });
    };
    run_until([&] { return !leads() || has_committed(copy.last_index()); }, agreement_timeouts,
              "liveness: a follower gets no entries");
    follower.crash();
    const auto replies_arrived = schedule_.now() + conditions_.election_timeout;
    run_until(
        [&] { return !leads() || (schedule_.now() > replies_arrived && has_committed(copy.last_index())); },
        agreement_timeouts, "liveness: nothing is committed without a follower");
    if (!leads()) return follower.restart();
    outdated_ = &follower;
    follower.restart_from(copy);
    run_until([&] { return follower.disk_lost() || !leads(); }, recovery_timeouts,
              "a log that lost acknowledged entries keeps its vote");
}

/// The replica returns under another node id.
void Simulation::lost_entries(Node& node) {
    if (&node != outdated_) throw Failure("a complete log is taken for one that lost entries");
    node.lose_disk();
    add_node({});
}

/// A group tolerates one lost disk at a time, and none during a membership change.
bool Simulation::may_lose_disk() const {
    if (checker_.configuration().voters.size() < 3) return false;
    if (last_change_ + disk_loss_delay > schedule_.now()) return false;
    const auto committed = checker_.configuration_index();
    return std::none_of(nodes_.begin(), nodes_.end(), [&](const auto& node) {
        if (node->disk_lost()) return is_voter(*node);
        if (node->up()) return node->core().configuration_index() > committed;
        for (auto index = node->durable().last_index(); index > committed; index = index - 1)
            if (const auto* entry = node->durable().find(index);
                entry && entry->kind == EntryKind::configuration)
                return true;
        return false;
    });
}

} // namespace bookstore::sim
