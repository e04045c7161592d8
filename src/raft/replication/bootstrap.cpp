#include "raft/replication/bootstrap.hpp"

#include <algorithm>
#include <filesystem>
#include <stdexcept>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/raft/consensus/message.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

using Position = storage::StateStore::Position;

constexpr base::Duration fast_ask_interval = base::milliseconds(100);
constexpr base::Duration ask_timeout = base::milliseconds(500);
constexpr base::Duration slow_ask_interval = base::seconds(1); ///< once the group is known
constexpr base::Duration survey_time = base::seconds(3);
/// In election time-outs: between two leaders a group has none for a moment.
constexpr int leaderless_timeouts = 4;

constexpr std::uint8_t peer_info_version = 4;

constexpr const char* other_shop_reason =
    "this data directory belongs to another shop than those of the other replicas: bookstorectl doctor shows "
    "the ids. Stop the process that has the wrong directory, move that away, and start it again";

[[noreturn]] void refuse(const ReplicaOptions& options, const std::string& why) {
    throw std::runtime_error(options.group + " replica " + std::to_string(options.slot) + ": " + why);
}

void check_first_start(const ReplicaOptions& options, bool has_data) {
    if (has_data && options.first_start.value_or(false))
        refuse(options,
               "--first-start=1, but the data directory holds data already: start without it to resume, or "
               "name an empty directory");
}

void require_other_members(const ReplicaOptions& options, const std::string& damage) {
    if (std::ranges::count_if(options.members, &Member::wanted) == 1 && !options.frontend_slot)
        refuse(options, damage + ". There is no other replica to join: restore a backup");
    check_first_start(options, true);
}

bool is_empty(const storage::LoadedLog& log) {
    return log.metadata.empty() && log.vote.term == 0 && log.base_index == 0 && log.entries.empty();
}

consensus::Restored to_core(storage::LoadedLog log, Position state, const Identity& identity) {
    consensus::Restored restored;
    restored.hard_state = {consensus::Term{log.vote.term}, consensus::NodeId{log.vote.vote}};
    restored.base_index = consensus::LogIndex{log.base_index};
    restored.base_term = consensus::Term{log.base_term};
    restored.applied = consensus::LogIndex{state.index};
    restored.configuration = identity.configuration;
    restored.entries.reserve(log.entries.size());
    for (auto& record : log.entries)
        restored.entries.push_back({consensus::LogIndex{record.index}, consensus::Term{record.term},
                                    static_cast<consensus::EntryKind>(record.kind),
                                    std::move(record.payload)});
    return restored;
}

std::string missing_entry(Position state) {
    return "the log does not hold entry " + std::to_string(state.index) + ", which the state has applied";
}

/// A damaged log may have lost votes and acknowledged entries, so this replica cannot continue under its node
/// id. The log is kept for an operator, and a new one begins.
storage::LoadedLog replace_damaged_log(const ReplicaOptions& options, storage::LogStore& store,
                                       const std::string& damage) {
    require_other_members(options, damage);
    const auto kept = store.preserve_corrupt();
    base::log::error("the log is damaged: keeping it for inspection and rejoining the group as a new member",
                     {{"group", options.group}, {"cause", damage}, {"kept_as", kept}});
    return store.load();
}

storage::LoadedLog load_log(const ReplicaOptions& options, storage::LogStore& store) {
    try {
        return store.load();
    } catch (const storage::CorruptionError& damage) {
        return replace_damaged_log(options, store, damage.what());
    }
}

/// Nothing of a damaged state is kept, because nobody knows which rows are right.
Position load_state(const ReplicaOptions& options, storage::StateStore& store, base::StateMachine& machine) {
    try {
        return store.load(machine);
    } catch (const storage::CorruptionError& damage) {
        machine.clear();
        const auto kept = store.preserve_corrupt();
        base::log::error("the state is damaged: keeping the file for inspection and rebuilding the state",
                         {{"group", options.group}, {"cause", damage.what()}, {"kept_as", kept}});
        return {};
    }
}

Identity new_identity(const ReplicaOptions& options, storage::LogStore& store, base::Random& random,
                      bool must_join) {
    Identity identity;
    identity.node = make_node_id(options.slot, random);
    identity.must_join = must_join;
    store.write({.metadata = encode(identity)});
    return identity;
}

/// The log is lost, and this slot was in a group before. The replica rejoins under a new node id; votes cast
/// under the old one do not bind it. The old state is kept for an operator. A crash between any two steps
/// leads here again.
Identity identity_without_log(const ReplicaOptions& options, const Environment& environment,
                              base::StateMachine& machine, Position& state) {
    require_other_members(options, "the log is lost");
    if (state.index > 0) {
        machine.clear();
        const auto kept = environment.state.preserve_corrupt();
        base::log::error(
            "the log is lost: keeping the state for inspection and rejoining the group as a new member",
            {{"group", options.group}, {"version", state.index}, {"kept_as", kept}});
        state = {};
    }
    return new_identity(options, environment.log, environment.random, true);
}

/// A tie-breaker that is older than the first roster keeps its node id. One that has received nothing may
/// have taken its slot from an outdated file.
bool is_own_node(const ReplicaOptions& options, consensus::NodeId node, const Roster& roster, bool has_log) {
    if (!options.frontend_slot) return slot_in(node) == options.slot;
    if (slot_in(node) == *options.frontend_slot || !has_log) return true;
    if (roster.empty()) return slot_in(node) == options.slot;
    const unsigned frontend = *options.frontend_slot - first_frontend_slot;
    return frontend < roster.frontends.size() && roster.frontends[frontend].first_node == node;
}

/// Without a roster only the configuration says where the members are, so it has to describe them.
void check_founding_layout(const ReplicaOptions& options, const Identity& identity,
                           const consensus::Configuration& configuration) {
    if (!configuration.roster.empty() || !configuration.contains(identity.node)) return;
    const std::string advice =
        ". Start it with the former replica lines, and reload the new ones when it runs";
    if (identity.initial_members.size() != options.members.size())
        refuse(options, "the configuration names " + std::to_string(options.members.size()) +
                            " members, but this replica's group was formed with " +
                            std::to_string(identity.initial_members.size()) + advice);
    for (const auto voter : configuration.voters)
        if (slot_in(voter) < options.members.size() && options.members[slot_in(voter)].vacant())
            refuse(options, "the configuration retires replica " + std::to_string(slot_in(voter)) +
                                ", whose address this replica has not stored yet" + advice);
}

Identity known_identity(const ReplicaOptions& options, const storage::LoadedLog& log) {
    auto identity = decode_identity(log.metadata);
    if (identity.has_error() && identity.error() == base::Errc::protocol_error)
        refuse(options,
               "another version of this program wrote the data directory. Install that version again, "
               "or restore a backup with this one");
    if (!identity)
        refuse(options, "the log's metadata is damaged. Move the data directory away and start with "
                        "--first-start=0");
    if (const auto used = feature_level(log, *identity); used > options.feature_level)
        refuse(options, feature_level_refusal(used, options.feature_level));
    const auto configuration = last_configuration(log, *identity);
    const bool has_log = log.base_index > 0 || !log.entries.empty();
    if (!is_own_node(options, identity->node, roster_in(configuration), has_log))
        refuse(options, "the data directory is that of replica " + std::to_string(slot_in(identity->node)) +
                            ", or of an earlier format");
    check_founding_layout(options, *identity, configuration);
    return std::move(*identity);
}

} // namespace

LoadedDisk load_from_disk(const ReplicaOptions& options, const Environment& environment,
                          base::StateMachine& machine) {
    LoadedDisk loaded;
    auto log = load_log(options, environment.log);
    loaded.state = load_state(options, environment.state, machine);
    machine.take_changes();
    auto fit = Continuity::whole;
    if (!is_empty(log)) {
        loaded.identity = known_identity(options, log);
        check_first_start(options, loaded.identity.formed());
        fit = continuity(log, loaded.state, loaded.identity);
    }
    if (fit == Continuity::lost_entries)
        log = replace_damaged_log(options, environment.log, missing_entry(loaded.state));
    if (is_empty(log)) {
        const bool lost = log.corrupt_copy_exists || loaded.state.index > 0;
        loaded.identity = lost ? identity_without_log(options, environment, machine, loaded.state)
                               : new_identity(options, environment.log, environment.random, false);
        return loaded;
    }
    if (fit == Continuity::interrupted) {
        base::log::warning("a crash interrupted the installation of a snapshot: the log restarts behind it",
                           {{"group", options.group}, {"version", loaded.state.index}});
        environment.log.write(complete_installation(log, loaded.identity));
    } else if (std::exchange(loaded.identity.installing, std::nullopt)) {
        environment.log.write({.metadata = encode(loaded.identity)}); // the state was never replaced
    }
    if (fit == Continuity::gap) { // log and votes are intact, but the contents must come from another replica
        machine.clear();
        machine.take_changes();
        loaded.contents_lost = true;
        loaded.state = {log.base_index, log.base_term};
    }
    const auto configuration = last_configuration(log, loaded.identity);
    loaded.identity.only_voter = configuration.voters == std::vector{loaded.identity.node};
    loaded.roster = roster_in(configuration);
    loaded.restored = to_core(std::move(log), loaded.state, loaded.identity);
    return loaded;
}

OnDisk inspect_disk(const ReplicaOptions& options, const std::string& folder) {
    const auto must_join = [&](const std::string& damage) {
        require_other_members(options, damage);
        return OnDisk::must_join;
    };
    const Position state = storage::inspect_sqlite_state(folder);
    storage::LoadedLog log;
    try {
        if (std::filesystem::exists(std::filesystem::path(folder) / "log"))
            log = storage::inspect_log(folder);
    } catch (const storage::CorruptionError& damage) {
        return must_join(damage.what());
    }
    if (is_empty(log)) return state.index > 0 ? must_join("the log is lost") : OnDisk::nothing;
    const Identity identity = known_identity(options, log);
    check_first_start(options, identity.formed());
    if (continuity(log, state, identity) == Continuity::lost_entries) return must_join(missing_entry(state));
    if (identity.must_join) return OnDisk::must_join;
    return identity.formed() ? OnDisk::member : OnDisk::nothing;
}

Roster inspect_roster(const std::string& folder) {
    if (!std::filesystem::exists(std::filesystem::path(folder) / "log")) return {};
    try {
        const storage::LoadedLog log = storage::inspect_log(folder);
        const auto identity = decode_identity(log.metadata);
        if (!identity || identity->removed) return {};
        return roster_in(last_configuration(log, *identity));
    } catch (const storage::CorruptionError&) {
        return {};
    }
}

std::string encode(const PeerInfo& info) {
    base::ByteWriter out;
    out.u8(peer_info_version);
    out.string(info.group);
    out.varint(info.member_count);
    out.varint(info.slot);
    out.u64(number(info.node));
    out.boolean(info.may_form);
    consensus::write_nodes(out, info.initial_members);
    out.varint(info.generation);
    consensus::write_nodes(out, info.candidates);
    out.boolean(info.has_leader);
    return out.take();
}

base::result<PeerInfo> decode_peer_info(std::string_view bytes) {
    base::ByteReader in(bytes);
    if (in.u8() != peer_info_version) return base::Errc::protocol_error;
    PeerInfo info;
    info.group = in.string();
    info.member_count = in.varint();
    info.slot = in.varint();
    info.node = consensus::NodeId{in.u64()};
    info.may_form = in.boolean();
    info.initial_members = consensus::read_nodes(in);
    info.generation = in.varint();
    info.candidates = consensus::read_nodes(in);
    info.has_leader = in.boolean();
    if (!in.complete() || info.node == consensus::no_node) return base::Errc::protocol_error;
    return info;
}

Bootstrap::Bootstrap(Node& node) : node_(node), others_(slots_max) {}

void Bootstrap::listen() {
    node_.serve(GroupMethod::peer_info, *this, &Bootstrap::serve);
}

void Bootstrap::start() {
    started_at_ = node_.env.scheduler.now();
    decided_ = node_.identity.formed();
    for (Other& other : others_)
        other.heard_at = node_.env.scheduler.now();
    if (is_initial_member()) node_.membership.joined();
    if (decided_)
        enter_group();
    else
        form_if_agreed();
    ask_all();
}

/// Not at once: the caller may be in the middle of an event.
void Bootstrap::slots_changed() {
    if (started_at_ && !node_.ended()) timer_ = node_.env.scheduler.after({}, [this] { ask_all(); });
}

/// Without a listen time the file names other hosts, and their answers decide.
void Bootstrap::note_existing_group() {
    if (node_.options.listen_time > base::Duration{}) group_exists_ = true;
}

std::vector<unsigned> Bootstrap::other_slots() const {
    std::vector<unsigned> slots;
    for (unsigned slot = 0; slot < node_.options.members.size(); ++slot) {
        const Member& member = node_.options.members[slot];
        if (slot != node_.options.slot && !member.vacant() && (member.wanted || !member.tie_breaker))
            slots.push_back(slot);
    }
    return slots;
}

std::size_t Bootstrap::wanted_slots() const {
    return static_cast<std::size_t>(std::ranges::count_if(node_.options.members, &Member::wanted));
}

bool Bootstrap::listens() const {
    return started_at_ && node_.env.scheduler.now() < *started_at_ + node_.options.listen_time;
}

bool Bootstrap::may_form() const {
    return !node_.options.has_roster && !node_.identity.formed() && !node_.identity.must_join &&
           node_.options.must_not_form.empty() &&
           node_.options.first_start.value_or(!listens() && !group_exists_);
}

bool Bootstrap::is_initial_member() const {
    const auto& identity = node_.identity;
    return std::ranges::count(identity.initial_members, identity.node) > 0;
}

/// Or it will in a moment: it needs no other vote.
bool Bootstrap::leads_alone() const {
    return node_.raft() != nullptr && node_.membership.alone();
}

bool Bootstrap::group_has_leader() const {
    if (leads_alone()) return true;
    return node_.last_leader_at &&
           node_.env.scheduler.now() <
               *node_.last_leader_at + node_.options.election_timeout * leaderless_timeouts;
}

/// It asked a group to join, but has neither voted there nor received anything.
bool Bootstrap::has_nothing() const {
    const auto* raft = node_.raft();
    return raft != nullptr && !node_.membership.was_member() && number(raft->term()) == 0 &&
           number(raft->last_index()) == 0 && node_.applier.applied() == 0 && !node_.snapshots.installing();
}

std::size_t Bootstrap::foreign_slots() const {
    const auto is_foreign = [this](unsigned slot) { return others_[slot].foreign; };
    return static_cast<std::size_t>(std::ranges::count_if(other_slots(), is_foreign));
}

/// It takes a majority, so that one wrong disk stops no other replica.
bool Bootstrap::is_in_other_shop() const {
    return node_.identity.shop_id != 0 && 2 * foreign_slots() > other_slots().size() + 1 &&
           (leads_alone() || !group_has_leader());
}

PeerInfo Bootstrap::own_info() const {
    PeerInfo info;
    info.group = node_.options.group;
    info.member_count = node_.options.has_roster ? 0 : node_.options.members.size();
    info.slot = slot_in(node_.identity.node);
    info.node = node_.identity.node;
    info.may_form = may_form();
    info.initial_members = node_.identity.initial_members;
    info.generation = node_.identity.generation;
    info.candidates = candidates();
    if (held_ && node_.identity.only_voter && node_.identity.superseded_by == 0)
        info.candidates[info.slot] = node_.identity.node;
    info.has_leader = group_has_leader();
    return info;
}

std::vector<consensus::NodeId> Bootstrap::candidates() const {
    std::vector<consensus::NodeId> nodes;
    for (unsigned slot = 0; slot < node_.options.members.size(); ++slot) {
        const auto& info = others_[slot].info;
        if (slot == node_.options.slot)
            nodes.push_back(may_form() ? node_.identity.node : consensus::no_node);
        else
            nodes.push_back(info && info->may_form ? info->node : consensus::no_node);
    }
    return nodes;
}

/// A replica that knows its group asks, too, until every member has answered once: a member may know of a
/// later generation. One that leads alone keeps asking, because no election would tell it of a rival.
void Bootstrap::ask_all() {
    if (node_.ended()) return;
    if (wanted_slots() == 1 && !decided_) form_if_agreed(); // no answer of another slot leads there
    if (wanted_slots() == 1 && held_) release_if_decided();
    const bool undecided = !decided_ || held_;
    bool all_known = true;
    for (const unsigned slot : other_slots()) {
        if (!undecided && !leads_alone() && others_[slot].info) continue;
        all_known = false;
        if (!others_[slot].asking) ask(slot);
    }
    if (!undecided && all_known) return timer_.reset();
    timer_ =
        node_.env.scheduler.after(undecided ? fast_ask_interval : slow_ask_interval, [this] { ask_all(); });
}

void Bootstrap::ask(unsigned slot) {
    others_[slot].asking = true;
    auto task = [node = node_.shared_from_this(), slot]() -> boost::asio::awaitable<void> {
        if (node->ended()) co_return;
        auto request = encode(node->bootstrap.own_info());
        const auto time = std::max(ask_timeout, node->options.election_timeout);
        const auto answer = co_await node->peers.call(slot, GroupMethod::peer_info, std::move(request),
                                                      node->env.scheduler.now() + time);
        if (!node->ended()) node->bootstrap.answered(slot, answer);
    };
    net::spawn(node_.env.executor, "peer info", std::move(task));
}

void Bootstrap::answered(unsigned slot, const base::result<std::string>& answer) {
    others_[slot].asking = false;
    others_[slot].foreign = answer.has_error() && answer.error() == base::Errc::unauthorized;
    if (others_[slot].foreign) {
        warn(slot, "a peer has the data of another shop");
        if (is_in_other_shop()) return node_.fail(other_shop_reason);
    }
    const bool is_late = answer.has_error() && answer.error() == base::Errc::timed_out;
    // learn() clears it for a valid answer.
    others_[slot].failed = !is_late || node_.env.scheduler.now() >= others_[slot].heard_at + survey_time;
    // A tie-breaker is refused until both sides know the roster; see is_plausible().
    if (answer.has_error() && answer.error() == base::Errc::invalid_argument && !node_.options.frontend_slot)
        warn(slot, "a peer refuses this replica's configuration: compare the configuration files");
    if (answer.has_value()) {
        const auto info = decode_peer_info(*answer);
        if (info && is_plausible(*info, slot)) return learn(*info);
    }
    if (!held_) return;
    others_[slot].info.reset();
    if (answer.has_value() || answer.error() != base::Errc::timed_out) others_[slot].absent = true;
    release_if_decided();
}

boost::asio::awaitable<base::result<std::string>> Bootstrap::serve(std::string request, base::TimePoint) {
    if (node_.ended()) co_return base::Errc::stopping;
    const auto info = decode_peer_info(request);
    if (!info) co_return info.error();
    if (!is_plausible(*info, std::nullopt)) co_return base::Errc::invalid_argument;
    // Encoded first: what learn() leads to is not durable yet.
    auto answer = encode(own_info());
    learn(*info);
    co_return answer;
}

bool Bootstrap::is_plausible(const PeerInfo& info, std::optional<unsigned> expected_slot) {
    const auto& options = node_.options;
    const auto slot = slot_in(options, info.node);
    const bool same_count =
        options.has_roster || info.member_count == 0 || info.member_count == options.members.size();
    if (info.group != options.group || !same_count || !node_.peers.slot_of(info.node) ||
        slot == options.slot || slot_in(info.node) != info.slot || expected_slot.value_or(slot) != slot) {
        // Do not warn about a possible tie-breaker: the roster moves it to another slot, but a process with
        // an empty disk uses the slot from its configuration file until it receives the roster. So the slots
        // can differ although the files agree.
        const Member* asked = expected_slot ? &options.members[*expected_slot] : nullptr;
        const bool may_be_tie_breaker =
            asked != nullptr ? asked->tie_breaker || asked->vacant() : !node_.peers.slot_of(info.node);
        if (may_be_tie_breaker && (options.has_roster || info.member_count == 0)) return false;
        const std::string count = info.member_count == 0 ? "" : " of " + std::to_string(info.member_count);
        warn(expected_slot.value_or(options.slot), "a peer claims to be replica " +
                                                       std::to_string(info.slot) + count + " in group " +
                                                       info.group + ": compare the configuration files");
        return false;
    }
    if (info.node == node_.identity.node) {
        warn(slot, "a peer has this replica's identity: is its data directory a copy of this one?");
        return false;
    }
    return true;
}

void Bootstrap::warn(unsigned slot, const std::string& problem) {
    if (std::exchange(others_[slot].problem, problem) == problem) return;
    base::log::warning(problem, {{"group", node_.options.group}, {"peer", node_.peers.name_of(slot)}});
}

void Bootstrap::learn(const PeerInfo& info) {
    Other& other = others_[slot_in(node_.options, info.node)];
    other.info = info;
    other.heard_at = node_.env.scheduler.now();
    other.failed = false;
    other.foreign = false;
    if (held_) return release_if_decided();
    if (node_.identity.formed() && !info.initial_members.empty()) compare_groups(info);
    if (decided_) return;
    if (info.initial_members.empty()) return form_if_agreed();
    const bool is_member = std::ranges::count(info.initial_members, node_.identity.node) > 0;
    const bool refuses = !is_member && node_.options.first_start.value_or(false);
    if (!is_member && !refuses && !info.has_leader && !is_only_founder(info)) return;
    decided_ = true;
    if (refuses)
        return node_.fail_fatally(
            "the " + node_.options.group +
            " group exists already, without this replica: start it with --first-start=0 to have it "
            "brought up to date by the others");
    found_group(info.initial_members, info.generation);
}

/// Joining cannot be undone, so the choice between rivals is left to the operator.
bool Bootstrap::is_only_founder(const PeerInfo& info) const {
    const auto is_founder = [](const PeerInfo& peer) {
        return !peer.initial_members.empty() && peer.slot < peer.candidates.size() &&
               peer.candidates[peer.slot] == peer.node;
    };
    for (const unsigned slot : other_slots()) {
        const Other& other = others_[slot];
        if (slot == slot_in(node_.options, info.node) || other.failed) continue;
        if (!other.info || (is_founder(*other.info) && other.info->generation >= info.generation))
            return false;
    }
    return is_founder(info);
}

/// All members have to agree on the same list. A replica that knows only an old node id of a member, whose
/// disk was lost since, could otherwise form a second group.
void Bootstrap::form_if_agreed() {
    auto all = candidates();
    if (std::ranges::count(all, consensus::no_node) > 0) return;
    for (const unsigned slot : other_slots())
        if (others_[slot].info->candidates != all) return;
    decided_ = true;
    found_group(std::move(all), 0);
}

void Bootstrap::found_group(std::vector<consensus::NodeId> initial_members, std::uint64_t generation) {
    auto next = node_.identity;
    next.initial_members = std::move(initial_members);
    next.generation = generation;
    if (std::ranges::count(next.initial_members, next.node) > 0)
        next.configuration = {next.initial_members, {}, node_.options.feature_floor};
    else
        next.provisional = generation > 0;
    node_.log.write_metadata(encode(next), [this, next] {
        node_.identity = next;
        if (is_initial_member()) node_.membership.joined();
        base::log::info(is_initial_member() ? "the group has formed"
                                            : "joining the group: this data directory is new",
                        {{"group", node_.options.group}, {"members", next.initial_members.size()}});
        enter_group();
        if (held_) ask_all();
    });
}

void Bootstrap::enter_group() {
    held_ = node_.identity.provisional || (node_.identity.only_voter && !other_slots().empty());
    if (!held_) return node_.start_raft();
    survey_until_ = node_.env.scheduler.now() + survey_time;
    release_if_decided();
}

Bootstrap::Survey Bootstrap::survey() const {
    Survey found;
    found.complete = !node_.identity.provisional || !listens();
    std::size_t own_shop = 1;
    for (const unsigned slot : other_slots()) {
        const auto& info = others_[slot].info;
        if (!info && !others_[slot].absent && node_.env.scheduler.now() < survey_until_)
            found.complete = false;
        if (info) ++own_shop;
        if (!info || info->initial_members.empty()) continue;
        if (info->initial_members == node_.identity.initial_members) {
            if (node_.options.members[slot].wanted) ++found.members;
            found.has_leader = found.has_leader || info->has_leader;
            continue;
        }
        if (info->has_leader) found.leading_rival = &*info;
        if (info->generation >= node_.identity.generation) found.contested = true;
        found.rivals +=
            (found.rivals.empty() ? "" : ", ") + net::to_string(node_.options.members[slot].endpoint);
    }
    found.outnumbered = foreign_slots() >= own_shop;
    return found;
}

/// Starts Raft on a replica that is held back, unless a rival may still run instead of its group.
void Bootstrap::release_if_decided() {
    if (node_.identity.superseded_by != 0) return;
    const Survey found = survey();
    const bool founder = node_.identity.only_voter;
    if (!founder && !found.has_leader && found.leading_rival != nullptr) follow(*found.leading_rival);
    if (founder ? founder_may_lead(found) : found.has_leader || found.leading_rival != nullptr) {
        held_ = false;
        set_provisional(false);
        node_.health.readiness.lost("no leader");
        return node_.start_raft();
    }
    auto reason = held_reason(found);
    if (node_.identity.superseded_by != 0 || std::exchange(held_reason_, reason) == reason) return;
    base::log::write(found.rivals.empty() ? base::log::Level::info : base::log::Level::warning,
                     "the group does not start yet", {{"group", node_.options.group}, {"reason", reason}});
    node_.health.readiness.lost(std::move(reason));
}

/// A founder that has lost to a rival stops for good: otherwise it could win the next empty replica.
bool Bootstrap::founder_may_lead(const Survey& found) {
    if (found.contested || found.leading_rival != nullptr) set_provisional(true);
    if (found.leading_rival == nullptr)
        return found.complete && !found.outnumbered &&
               (!node_.identity.provisional || found.members > wanted_slots() / 2);
    superseded(std::max<std::uint64_t>(found.leading_rival->generation, 1));
    return false;
}

std::string Bootstrap::held_reason(const Survey& found) const {
    if (found.outnumbered) return other_shop_reason;
    if (!found.rivals.empty())
        return "the " + node_.options.group + " group has other data at " + found.rivals +
               ": restore or recover only one replica. Choose the one to keep. Stop all others, "
               "then move their data directories away, then start them again";
    if (!node_.identity.only_voter) return "no leader";
    if (!node_.identity.provisional)
        return "asking the other replicas whether the group runs without this one";
    return "waiting for a majority of the replicas to join: start the others with empty data directories. If "
           "they are gone for good, stop this one and run bookstorectl recover";
}

/// The log writes in order, so this is durable before anything that Raft writes later.
void Bootstrap::set_provisional(bool provisional) {
    if (std::exchange(node_.identity.provisional, provisional) != provisional)
        node_.log.write_metadata(encode(node_.identity), {});
}

/// For a replica that takes part in Raft. The later generation counts, unless the earlier group still has a
/// leader: then a new cluster was forced from one replica although the majority was not lost.
void Bootstrap::compare_groups(const PeerInfo& info) {
    if (info.initial_members == node_.identity.initial_members) return;
    const auto slot = slot_in(node_.options, info.node);
    if (info.has_leader && leads_alone()) return yield_to(info);
    if (info.generation < node_.identity.generation)
        return warn(
            slot,
            "a peer has data from before this cluster was made from one replica: it cannot rejoin with it");
    if (info.generation == node_.identity.generation)
        return warn(slot, "a peer belongs to a group that was formed with other members: erase the data of "
                          "one of the two");
    if (group_has_leader())
        return warn(slot, "a peer was made a new cluster although this group has a leader: stop that peer");
    if (!has_nothing()) return superseded(info.generation);
    if (info.has_leader) follow(info);
}

void Bootstrap::other_generation(unsigned slot, std::uint64_t generation) {
    if (generation > node_.identity.generation && !group_has_leader() && !has_nothing())
        return superseded(generation);
    // Exchange information with the peer, which tells one of the two that its group is obsolete.
    auto& other = others_[slot];
    const auto now = node_.env.scheduler.now();
    if (slot == node_.options.slot || slot >= node_.options.members.size() || other.asking ||
        now < other.told_at + slow_ask_interval)
        return;
    other.told_at = now;
    ask(slot);
}

/// Joins the other group instead. The log writes in order, so this is durable before any message of that
/// group is answered.
void Bootstrap::follow(const PeerInfo& info) {
    auto& identity = node_.identity;
    identity.initial_members = info.initial_members;
    identity.generation = info.generation;
    base::log::info("joining the new cluster that replaced the group",
                    {{"group", node_.options.group}, {"generation", info.generation}});
    node_.log.write_metadata(encode(identity), {});
}

/// From now on nothing is served, written or voted for. This survives a restart.
void Bootstrap::superseded(std::uint64_t generation) {
    if (node_.ended() || node_.identity.superseded_by >= generation) return;
    node_.identity.superseded_by = generation;
    node_.driver.halt();
    node_.stop_leading();
    node_.log.write_metadata(encode(node_.identity), [this] { node_.fail(superseded_reason()); });
}

/// Two groups have a leader, and this one has no other voter. It stops, and remembers that it needs a
/// majority.
void Bootstrap::yield_to(const PeerInfo& rival) {
    const auto reason = net::to_string(node_.options.members[slot_in(node_.options, rival.node)].endpoint) +
                        " belongs to another " + node_.options.group +
                        " group, and that group still has a leader: both may have sold. Keep the data of one "
                        "group, and move the data directories of the other away";
    node_.identity.provisional = true;
    node_.driver.halt();
    node_.stop_leading();
    node_.log.write_metadata(encode(node_.identity), [this, reason] { node_.fail_fatally(reason); });
}

std::string Bootstrap::superseded_reason() const {
    if (node_.identity.provisional)
        return "the " + node_.options.group +
               " group runs with the data of another replica: to join it, move this data directory away and "
               "start with --first-start=0. To keep this data instead, and lose the orders of the running "
               "group, see Restore in the operator's guide";
    return "the " + node_.options.group +
           " group was recovered as a new cluster without this replica (generation " +
           std::to_string(node_.identity.superseded_by) + ", this one is of " +
           std::to_string(node_.identity.generation) +
           "): to join it, move its data directory away and start it with --first-start=0";
}

std::string Bootstrap::waiting_reason() const {
    const auto has_group = [](const Other& other) {
        return other.info && !other.info->initial_members.empty();
    };
    if (std::ranges::any_of(others_, has_group))
        return "the group has no leader yet: see /readyz of the replicas that have data";
    std::string missing;
    for (const unsigned slot : other_slots()) {
        if (others_[slot].info) continue;
        missing += (missing.empty() ? "" : ", ") + net::to_string(node_.options.members[slot].endpoint);
    }
    if (node_.identity.must_join)
        return "its log was damaged or lost: waiting for another member that has data, to rejoin as a new "
               "member. If none has data, restore a backup or recover from the damaged files that were kept";
    if (node_.options.has_roster) return "waiting for an answer from a member that has data";
    if (std::ranges::any_of(node_.options.members, &Member::vacant))
        return "waiting for a member that has data: a file with a retired line opens no new shop";
    if (node_.options.first_start == false) return "waiting for a member that has data (--first-start=0)";
    if (!node_.options.must_not_form.empty() && !group_exists_) return node_.options.must_not_form;
    if (!listens() && !may_form())
        return "the shop runs on other hosts: give this host their file. To open another shop here, "
               "empty the data directory and start with --first-start=1";
    if (wanted_slots() == 1 || listens()) return "listening for a shop that exists already";
    if (missing.empty())
        return "waiting for every member to start without --first-start=0; see their /readyz";
    return "waiting for an answer from " + missing;
}

} // namespace bookstore::replication
