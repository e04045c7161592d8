#include <bookstore/server/node.hpp>

#include <filesystem>
#include <stdexcept>

#include <bookstore/base/log.hpp>
#include <bookstore/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/replication/protocol.hpp>
#include <bookstore/replication/replica.hpp>
#include <bookstore/rpc/detour.hpp>
#include <bookstore/server/process.hpp>

#include "roles/catalog/catalog_loader.hpp"
#include "roles/group/clock_exchange.hpp"
#include "roles/group/group_member.hpp"
#include "server/process_metrics.hpp"
#include "server/watches.hpp"

namespace bookstore::server {

using namespace roles;
using cluster::Role;

namespace {

OpenDisk open_files_in(const storage::DataDirectory& directory, base::Scheduler& scheduler) {
    return [&directory, &scheduler](const std::string& group, std::span<const base::Table> tables) {
        const std::string folder = directory.subfolder(group).string();
        GroupDisk disk;
        disk.log = storage::open_log(folder);
        disk.state = storage::open_sqlite_state(folder, tables);
        disk.snapshots = storage::open_sqlite_snapshots(folder, tables);
        disk.log_worker = base::make_thread_worker(scheduler, group + "-log");
        // Orders and entries are written in bursts of 60 ms, which would delay purchases on a busy host.
        disk.state_worker =
            base::make_thread_worker(scheduler, group + "-state",
                                     group == "order" ? base::Priority::background : base::Priority::normal);
        disk.snapshot_worker =
            base::make_thread_worker(scheduler, group + "-snap", base::Priority::background);
        disk.space = [folder] { return storage::disk_space_at(folder); };
        if (group == "order") {
            disk.cache_file = std::filesystem::path(folder) / "ledger.db";
            disk.cache_worker = base::make_thread_worker(scheduler, "order-ledger");
        }
        return disk;
    };
}

/// The folder of a group gets this name before it is removed, so that a crash leaves no part of it in use.
std::filesystem::path erased_folder(const std::filesystem::path& directory, const std::string& group) {
    return directory / (group + ".erased");
}

/// A group refuses changes until its leader has heard of the other group's roster. Each leader may be retired
/// in the other's file, so a frontend passes the announcements on.
void pass_on_to_other_leader(const NodeContext& context, Role from, std::string request) {
    const Role group = from == Role::catalog ? Role::order : Role::catalog;
    const auto now = context.scheduler.now();
    const Announcement* other = context.directory->current(group, now);
    if (context.config.role != Role::frontend || other == nullptr ||
        other->change.state != ChangeStatus::State::refused ||
        other->leader_slot >= replication::first_frontend_slot)
        return;
    net::Endpoint leader = context.directory->address_of_slot(group, other->leader_slot);
    if (cluster::is_retired(leader)) return;
    auto task = [&transport = context.transport, leader = std::move(leader), request = std::move(request),
                 deadline = now + base::seconds(1)]() -> boost::asio::awaitable<void> {
        co_await transport.call(leader, announcement_method, request, deadline);
    };
    net::spawn(context.executor, "announcement", std::move(task));
}

/// Below the level of rosters, a process answers like the releases that do not know the method.
void answer_announcements(const NodeContext& context) {
    if (supported_feature_level(context.config) < replication::roster_level) return;
    auto handler = [context](std::string request,
                             base::TimePoint) -> boost::asio::awaitable<base::result<std::string>> {
        auto announcement = decode_announcement(request);
        if (!announcement) co_return announcement.error();
        const FileReport report{context.config.name(),
                                lines_for(context.directory->file(), announcement->group)};
        pass_on_to_other_leader(context, announcement->group, std::move(request));
        context.directory->learn(std::move(*announcement), context.scheduler.now());
        co_return encode(report);
    };
    context.transport.on_call(announcement_method, std::move(handler));
    auto tell_level = [level = supported_feature_level(context.config)](
                          NoRequest, base::TimePoint) -> Call<std::uint64_t> { co_return level; };
    serve(context.transport, method::supported_level, std::move(tell_level));
}

/// No rule reads comments and histograms' buckets, which are most of the text.
std::string plain_samples(std::string_view metrics) {
    std::string kept;
    while (!metrics.empty()) {
        const std::string_view line = metrics.substr(0, std::min(metrics.find('\n'), metrics.size() - 1) + 1);
        if (!line.starts_with('#') && line.find("_bucket{") == std::string_view::npos) kept += line;
        metrics.remove_prefix(line.size());
    }
    return kept;
}

void answer_reports(const NodeContext& context, const Node& own, std::function<std::string()> more_metrics) {
    auto report = [&metrics = context.metrics, &own,
                   more = std::move(more_metrics)](NoRequest, base::TimePoint) -> Call<ProcessReport> {
        const Readiness readiness = own.readiness();
        ProcessReport made;
        if (!readiness.ready) made.unready = readiness.reason;
        made.metrics = plain_samples(metrics.expose() + (more ? more() : ""));
        made.status = own.status_report();
        co_return made;
    };
    serve(context.transport, method::report, std::move(report));
}

/// A text that is lost costs one mail too many or too few, so a failure is only logged.
Memo memo_in(const std::filesystem::path& file, base::Scheduler& scheduler) {
    constexpr std::size_t bytes_max = 1 << 20;
    Memo memo;
    try {
        if (std::filesystem::exists(file))
            memo.at_start = storage::File(file, storage::File::Mode::read).read_at(0, bytes_max);
    } catch (const std::exception& e) {
        base::log::warning("cannot read which findings were mailed", {{"reason", e.what()}});
    }
    memo.keep = [file, &scheduler, worker = std::shared_ptr<base::Worker>()](std::string text) mutable {
        if (!worker) worker = base::make_thread_worker(scheduler, "alarm", base::Priority::background);
        auto job = [file, text = std::move(text)] {
            storage::File written(file, storage::File::Mode::truncate);
            written.append(text);
            written.sync_data();
        };
        worker->submit(std::move(job), [](const std::exception_ptr& failure) {
            if (failure)
                base::log::warning("cannot store which findings were mailed",
                                   {{"reason", base::describe(failure)}});
        });
    };
    return memo;
}

/// The transport of all nodes. Leases and elections must not wait behind large messages.
rpc::Transport& with_detours(const NodeContext& host) {
    const base::Duration probe_time = std::max(cluster::Health().timeout, host.config.health.timeout);
    rpc::Detour& detour = rpc::Detour::over(host.transport, host.executor, host.scheduler, host.metrics,
                                            host.config.name(), probe_time);
    const auto set_peers = [&detour, &directory = *host.directory, self = host.config.name()] {
        std::vector<rpc::Detour::Peer> peers;
        for (const Role role : {Role::catalog, Role::order, Role::frontend})
            for (std::size_t id = 0; id < directory.of(role).size(); ++id)
                if (!cluster::is_retired(directory.of(role)[id]) && process_name(role, id) != self)
                    peers.push_back({process_name(role, id), directory.of(role)[id]});
        // A relay hides the sender's fingerprint, whose numbers of replicas matter until there is a roster.
        if (directory.needs_equal_files()) peers.clear();
        detour.set_peers(peers);
    };
    set_peers();
    host.directory->on_change(set_peers);
    for (const std::uint16_t group : {catalog_group_methods, order_group_methods})
        detour.set_urgent(method_of(group, replication::GroupMethod::keep_alive));
    detour.set_urgent(method::lease);
    detour.set_urgent(method::invalidate);
    return detour;
}

} // namespace

Disks files_in(const storage::DataDirectory& directory, base::Scheduler& scheduler) {
    const auto exists = [&directory](const std::string& group) {
        std::filesystem::remove_all(erased_folder(directory.path(), group));
        return std::filesystem::exists(directory.path() / group);
    };
    auto erase = [&directory, &scheduler, worker = std::shared_ptr<base::Worker>()](
                     const std::string& group, GroupDisk disk, base::Worker::Done done) mutable {
        if (!worker) worker = base::make_thread_worker(scheduler, "erase", base::Priority::background);
        auto job = [path = directory.path(), group, open = std::make_shared<GroupDisk>(std::move(disk))] {
            {
                const GroupDisk closed = std::move(*open);
            }
            std::filesystem::remove_all(erased_folder(path, group));
            storage::rename_durably(path / group, erased_folder(path, group));
            std::filesystem::remove_all(erased_folder(path, group));
        };
        worker->submit(std::move(job), std::move(done));
    };
    return {open_files_in(directory, scheduler), exists, std::move(erase),
            memo_in(directory.path() / "alarm", scheduler)};
}

std::vector<std::unique_ptr<Node>> make_nodes(const NodeContext& host, const Disks& disks,
                                              cluster::HealthMonitor::Probe probe,
                                              std::function<std::string()> more_metrics) {
    rpc::Transport& transport = with_detours(host);
    const NodeContext context = host.with(*host.time, transport);
    std::vector<std::unique_ptr<Node>> nodes;
    nodes.push_back(make_clock_exchange(host.with(host.scheduler, transport)));
    if (context.config.role != Role::frontend) {
        auto replica =
            (context.config.role == Role::catalog ? make_catalog_node : make_order_node)(context, disks.open);
        nodes.push_back(make_frontend_watch(context, *replica, disks.alarm));
        nodes.push_back(std::move(replica));
    } else {
        nodes.push_back(make_tie_breaker_host(context, Role::catalog, &make_catalog_node, disks));
        nodes.push_back(make_tie_breaker_host(context, Role::order, &make_order_node, disks));
        nodes.push_back(make_frontend_node(context, std::move(probe), disks.alarm));
    }
    nodes.insert(nodes.begin(), make_process_gauges(context, *nodes.back()));
    context.transport.set_gate(context.gate);
    answer_announcements(context);
    answer_reports(context, *nodes.back(), std::move(more_metrics));
    return nodes;
}

net::Endpoint former_address(const cluster::Config& config,
                             const std::function<replication::Roster(cluster::Role group)>& stored) {
    for (const Role group : {Role::catalog, Role::order}) {
        if (config.role != group && config.role != Role::frontend) continue;
        const auto roster = stored(group);
        const auto& seats = config.role == group ? roster.replicas : roster.frontends;
        if (config.id < seats.size() && seats[config.id].standing < replication::Seat::Standing::expiring)
            return seats[config.id].address;
    }
    return {};
}

net::Endpoint former_address(const cluster::Config& config) {
    net::Endpoint address = former_address(config, [&](Role group) {
        return replication::inspect_roster((config.data_dir / to_string(group)).string());
    });
    if (!cluster::is_retired(address)) return address;
    throw cluster::ConfigError(config.name() + " is retired in the configuration; do not start it again");
}

namespace {

/// A replica without data opens a new shop, for which it needs the file, or joins an existing one, which does
/// not. It learns which from its group. An unusable file therefore prevents a start only where the shop is
/// certainly new; otherwise the replica that has to open the shop reports it in /readyz. --check-config
/// refuses every invalid file.
void check_first_catalogue(const cluster::Config& config) {
    const std::filesystem::path& file = config.catalog_file;
    if (file.empty() || config.first_start == false) return;
    std::error_code ignored;
    const bool is_new = config.first_start == true || config.of(Role::catalog).size() == 1;
    const bool must_be_valid = is_new || (config.check_only && std::filesystem::exists(file, ignored));
    try {
        catalog::check_catalog_file(file, config.currency);
    } catch (const std::exception& problem) {
        if (must_be_valid)
            throw cluster::ConfigError(
                "--catalog-file=" + std::string(problem.what()) +
                "; a replica that lost its disk needs no file: start it with --first-start=0");
        base::log::warning(
            "cannot use the catalogue file: this replica can join a shop, but not open a new one",
            {{"reason", problem.what()}});
    }
}

} // namespace

void check_start(const cluster::Config& config, const storage::DataDirectory& directory) {
    if (config.first_start == true && !directory.empty())
        throw std::runtime_error("--first-start=1, but the data directory " + directory.path().string() +
                                 " is not empty: start without it to resume, or name an empty directory");
    for (const Role role : {Role::catalog, Role::order}) {
        const std::filesystem::path folder = config.data_dir / to_string(role);
        if (role != config.role && !std::filesystem::exists(folder)) continue;
        if (role != config.role && config.role != Role::frontend)
            throw std::runtime_error("data directory " + config.data_dir.string() + ": holds the data of " +
                                     (role == Role::order ? "an " : "a ") + std::string(to_string(role)) +
                                     " replica, which " + config.name() + " is not; name another directory");
        const auto options = replica_options(config, config.replicas, role, 0);
        const auto found = replication::inspect_disk(options, folder.string());
        if (role == config.role && role == Role::catalog && found == replication::OnDisk::nothing)
            check_first_catalogue(config);
    }
}

void check_catalog_file(const cluster::Config& config) {
    const auto& data = config.data_dir; // empty: of no process in particular
    if (!data.empty() && config.role != Role::catalog) return;
    std::error_code ignored;
    if (data.empty() || !std::filesystem::exists(data / to_string(Role::catalog), ignored))
        check_first_catalogue(config);
}

} // namespace bookstore::server
