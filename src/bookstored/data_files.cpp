/// \file
/// The files in a process's data directory, and their checks before it starts.
#include <filesystem>
#include <stdexcept>

#include <bookstore/bookstored/node.hpp>
#include <bookstore/bookstored/process.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/replication/replica.hpp>

#include "bookstored/currency_watch.hpp"
#include "roles/catalog/catalog_loader.hpp"
#include "roles/group/group_member.hpp"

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
        if (config.role != Role::catalog) continue;
        if (found == replication::OnDisk::nothing)
            check_first_catalogue(config);
        else if (!config.catalog_file.empty())
            base::log::info("the catalogue file is not read once the shop has its books; to add some, use "
                            "bookstorectl import",
                            {{"file", config.catalog_file.string()}});
    }
}

void check_data(const cluster::Config& config) {
    const auto& data = config.data_dir; // empty: of no process in particular
    if (!data.empty()) require_stored_currency(config);
    if (!data.empty() && config.role != Role::catalog) return;
    std::error_code ignored;
    if (data.empty() || !std::filesystem::exists(data / to_string(Role::catalog), ignored))
        check_first_catalogue(config);
}

} // namespace bookstore::server
