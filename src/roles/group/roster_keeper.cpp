#include "roles/group/roster_keeper.hpp"

#include <algorithm>
#include <utility>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "roles/group/group_member.hpp"

namespace bookstore::roles {
namespace {

constexpr int keeper_ticks_per_interval = 5;
constexpr base::Duration file_report_timeout = base::seconds(1);
/// A process counts as silent when it has not answered for this time.
constexpr base::Duration file_report_lifetime = base::seconds(2);
constexpr base::Duration roster_proposal_timeout = base::seconds(2);

} // namespace

using cluster::Role;
using replication::MemberStatus;

RosterKeeper::RosterKeeper(const NodeContext& context, Role group, replication::RaftNode& replica,
                           std::function<std::uint64_t()> shop_id_in_state)
    : context_(context),
      group_(group),
      replica_(replica),
      shop_id_in_state_(std::move(shop_id_in_state)),
      interval_(announcement_interval(context.config.timings)) {}

void RosterKeeper::start() {
    context_.directory->on_change([this] { replica_.update_layout(); });
    replica_.guard_feature_level([this] { return frontends_allow_higher_level(); });
    tick();
}

/// Most frontends are not members, but must be able to read the data of the new level. A frontend that does
/// not answer is ignored. A new group, which has no roster yet, and a group below the floor skip this check.
bool RosterKeeper::frontends_allow_higher_level() {
    if (replica_.roster().empty() || replica_.feature_level() < base::feature_floor) return true;
    if (probed_at_ && context_.scheduler.now() < *probed_at_ + file_report_lifetime)
        return old_frontend_.empty();
    if (!std::exchange(probing_, true))
        net::spawn(context_.executor, "frontends' releases", [this] { return find_old_frontend(); });
    return false;
}

boost::asio::awaitable<void> RosterKeeper::find_old_frontend() {
    const std::vector<net::Endpoint> frontends = context_.directory->of(Role::frontend);
    std::string found;
    for (std::size_t id = 0; id < frontends.size() && found.empty(); ++id) {
        const std::string name = process_name(Role::frontend, id);
        if (cluster::is_retired(frontends[id]) || name == context_.config.name()) continue;
        const auto level = co_await level_of(frontends[id]);
        if (level && *level <= replica_.feature_level()) found = name;
    }
    if (!found.empty() && found != old_frontend_)
        base::log::info("keeping the feature level: a frontend runs an earlier release",
                        {{"process", found}});
    old_frontend_ = std::move(found);
    probed_at_ = context_.scheduler.now();
    probing_ = false;
}

boost::asio::awaitable<std::optional<std::uint64_t>> RosterKeeper::level_of(net::Endpoint process) {
    const auto answer = co_await call_process(context_.transport, std::move(process), method::supported_level,
                                              no_request, context_.scheduler.now() + file_report_timeout);
    if (answer) co_return *answer;
    co_return lacks_method(answer) ? std::optional<std::uint64_t>(0) : std::nullopt;
}

bool RosterKeeper::is_below_floor(std::uint32_t frontend, std::uint64_t session) {
    if (frontend >= context_.directory->of(Role::frontend).size()) return false;
    CheckedFrontend& known = frontends_[frontend];
    if (known.session == session) return known.is_below_floor;
    known = {session};
    net::spawn(context_.executor, "frontend's release",
               [this, frontend, session] { return check_frontend(frontend, session); });
    return false;
}

boost::asio::awaitable<void> RosterKeeper::check_frontend(std::uint32_t id, std::uint64_t session) {
    const auto level = co_await level_of(context_.directory->of(Role::frontend).at(id));
    CheckedFrontend& known = frontends_[id];
    if (known.session != session) co_return;
    if (!level) known = {}; // no answer: check again at the frontend's next request
    if (!level || *level >= base::feature_floor) co_return;
    known.is_below_floor = true;
    base::log::error(
        "refusing a frontend: its release is too old to run beside this one; install this release there",
        {{"process", process_name(Role::frontend, id)}});
}

void RosterKeeper::note_shop_id() {
    const std::uint64_t id = replica_.keep_shop_id(shop_id_in_state_());
    if (std::exchange(shop_id_, id) == id) return;
    context_.gate->set_stored(group_, id);
    context_.metrics
        .gauge("bookstored_shop_info",
               "Always 1. The label shop is the id of the shop that the data belongs to.",
               {{"group", std::string(to_string(group_))}, {"shop", base::hex(id)}})
        .Set(1);
    leadership_.announced_at = {}; // the frontends learn the id with the next announcement
}

Readiness RosterKeeper::readiness() const {
    if (context_.gate->hears_other_shop() && replica_.settled_members().size() == 1)
        return {false,
                "a leader of another shop calls this process: bookstorectl doctor shows the ids. Stop the "
                "process that has the wrong data directory"};
    return readiness_of(replica_.status());
}

void RosterKeeper::tick() {
    timer_ = context_.scheduler.after(interval_ / keeper_ticks_per_interval, [this] { tick(); });
    note_shop_id();
    if (proposing_ || replica_.feature_level() < base::feature_floor) return;
    auto members = replica_.settled_members();
    if (members.empty()) return;
    if (members.size() == 1 && context_.gate->is_claimed())
        return replica_.fail(
            "this address is a member of another shop, which has a leader: both may have sold. "
            "To join that shop, give this host its file, and move this data directory away");
    if (!replica_.roster().empty()) return lead(std::move(members));
    // All voters have these lines: see Directory::needs_equal_files().
    if (const auto first = first_roster(lines_for(context_.directory->first_file(), group_), members))
        propose(*first);
}

void RosterKeeper::lead(std::vector<MemberStatus> members) {
    const auto now = context_.scheduler.now();
    if (leadership_.term != replica_.term()) leadership_ = {.term = replica_.term()};
    if (!leadership_.announced || leadership_.announced->roster != replica_.roster())
        leadership_.roster_since = now;
    const auto processes = other_processes();
    const bool has_new_process = std::ranges::any_of(
        processes, [this](const auto& process) { return !leadership_.asked.contains(process.first); });
    if (has_new_process) leadership_.complete_from = now + interval_;

    const replication::Status status = replica_.status();
    Announcement announcement{group_,      status.lineage,       status.generation,
                              status.term, members.front().slot, replica_.roster()};
    for (const MemberStatus& member : members)
        if (member.standing != MemberStatus::Standing::joining) announcement.nodes.push_back(member.node);
    RosterFacts known = facts(std::move(members));
    // Without the answers, a change is neither started nor refused.
    if (now < leadership_.complete_from) known.files.clear();
    RosterPlan plan = plan_roster(known);
    announcement.change = std::move(plan.status);

    if (has_new_process || leadership_.announced != announcement ||
        now >= leadership_.announced_at + interval_)
        announce(announcement, processes);
    if (plan.next != announcement.roster) propose(plan.next);
}

RosterFacts RosterKeeper::facts(std::vector<MemberStatus> members) const {
    const auto now = context_.scheduler.now();
    const cluster::Timings& timings = context_.config.timings;
    RosterFacts known{group_, replica_.roster(), std::move(members)};
    // A deposed leader may renew leases for an election time-out.
    known.leases_expired =
        now >= leadership_.roster_since + timings.election + timings.lease + timings.drift_margin;
    known.files[context_.config.name()] = lines_for(context_.directory->file(), group_);
    const Role other = group_ == Role::catalog ? Role::order : Role::catalog;
    if (context_.directory->announced(other) == nullptr)
        known.obstacle = "the " + std::string(to_string(other)) + " group has no leader";
    for (const auto& [process, answer] : leadership_.answers)
        if (now < answer.at + file_report_lifetime) known.files[process] = answer.lines;
    return known;
}

/// Also those that only the files of others name: the leader's own file may be outdated.
std::map<std::string, net::Endpoint> RosterKeeper::other_processes() const {
    std::map<std::string, net::Endpoint> processes;
    for (const Role role : {Role::catalog, Role::order, Role::frontend})
        for (std::size_t id = 0; const net::Endpoint& address : context_.directory->of(role))
            processes.emplace(process_name(role, id++), address);
    std::erase_if(processes, [](const auto& process) { return cluster::is_retired(process.second); });
    const auto add_new = [&](Role role, const std::vector<replication::Seat>& lines, std::size_t first) {
        for (std::size_t id = first; id < lines.size(); ++id)
            if (lines[id].stays()) processes.emplace(process_name(role, id), lines[id].address);
    };
    for (const auto& [process, answer] : leadership_.answers) {
        if (context_.scheduler.now() >= answer.at + file_report_lifetime) continue;
        add_new(group_, answer.lines.replicas, replica_.roster().replicas.size());
        add_new(Role::frontend, answer.lines.frontends, replica_.roster().frontends.size());
    }
    processes.erase(context_.config.name());
    return processes;
}

void RosterKeeper::announce(const Announcement& announcement,
                            const std::map<std::string, net::Endpoint>& processes) {
    log_change(announcement);
    leadership_.announced = announcement;
    leadership_.announced_at = context_.scheduler.now();
    leadership_.asked = processes;
    std::erase_if(leadership_.answers, [&](const auto& answer) { return !processes.contains(answer.first); });
    context_.directory->learn(announcement, context_.scheduler.now());
    const std::string request = encode(announcement);
    for (const auto& process : processes)
        if (asking_.insert(process.first).second)
            net::spawn(context_.executor, "announcement",
                       [this, process, request] { return ask(process.first, process.second, request); });
}

void RosterKeeper::log_change(const Announcement& announcement) const {
    const ChangeStatus before = leadership_.announced ? leadership_.announced->change : ChangeStatus{};
    const ChangeStatus& now = announcement.change;
    if (before.state == now.state && before.detail == now.detail) return;
    const std::string_view group = to_string(group_);
    if (now.state == ChangeStatus::State::refused)
        base::log::warning("refusing to change the members", {{"group", group}, {"reason", now.detail}});
    else if (now.state == ChangeStatus::State::in_progress)
        base::log::info("changing the members", {{"group", group}, {"step", now.detail}});
    else
        base::log::info("no change of the members is pending", {{"group", group}});
}

boost::asio::awaitable<void> RosterKeeper::ask(std::string process, net::Endpoint address,
                                               std::string request) {
    const std::uint64_t term = leadership_.term;
    const auto asked_at = context_.scheduler.now();
    const auto answer = co_await context_.transport.call(std::move(address), announcement_method,
                                                         std::move(request), asked_at + file_report_timeout);
    asking_.erase(process);
    if (leadership_.term != term) co_return;
    if (answer) {
        auto report = decode_file_report(*answer);
        // A mistyped address may lead to another process.
        if (report && report->process == process)
            leadership_.answers[process] = {std::move(report->lines), asked_at};
    } else if (answer.error() != base::Errc::timed_out) {
        leadership_.answers.erase(process);
    }
}

/// Whatever the outcome, the next tick starts from the roster as it is then.
void RosterKeeper::propose(const replication::Roster& roster) {
    proposing_ = true;
    const consensus::Change change{consensus::Change::Kind::set_roster, consensus::no_node,
                                   replication::encode(roster)};
    auto task = [this, change, term = replica_.term()]() -> boost::asio::awaitable<void> {
        // In another term, the roster may not be the one that `change` continues.
        if (replica_.leading() && replica_.term() == term)
            co_await replica_.change_member(change, context_.scheduler.now() + roster_proposal_timeout);
        proposing_ = false;
    };
    net::spawn(context_.executor, "roster", std::move(task));
}

} // namespace bookstore::roles
