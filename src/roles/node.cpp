#include <bookstore/roles/node.hpp>

#include <filesystem>
#include <stdexcept>

#include <bookstore/base/log.hpp>
#include <bookstore/replication/replica.hpp>

#include "roles/catalog/catalog_loader.hpp"
#include "roles/group_member.hpp"
#include "roles/process_gauges.hpp"

namespace bookstore::roles {

using cluster::Role;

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
        return disk;
    };
}

std::vector<std::unique_ptr<Node>> make_nodes(const NodeContext& context, const OpenDisk& open_disk,
                                              cluster::HealthMonitor::Probe probe) {
    const auto is_member = [&](Role group) {
        return cluster::slot_of(context.config, cluster::group_of(context.config, group)) >= 0;
    };
    std::vector<std::unique_ptr<Node>> nodes;
    if (is_member(Role::catalog)) nodes.push_back(make_catalog_node(context, open_disk));
    if (is_member(Role::order)) nodes.push_back(make_order_node(context, open_disk));
    if (context.config.role == Role::frontend) nodes.push_back(make_frontend_node(context, std::move(probe)));
    nodes.insert(nodes.begin(), make_process_gauges(context, *nodes.back()));
    return nodes;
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
        if (cluster::slot_of(config, cluster::group_of(config, role)) < 0) {
            if (std::filesystem::exists(folder))
                throw std::runtime_error("data directory " + config.data_dir.string() +
                                         ": holds the data of " + (role == Role::order ? "an " : "a ") +
                                         std::string(to_string(role)) + " replica, which " + config.name() +
                                         " is not; name another directory");
            continue;
        }
        const auto options = replica_options(config, Membership(config, role), 0);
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

} // namespace bookstore::roles
