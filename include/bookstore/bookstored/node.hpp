#pragma once
/// \file
/// Puts the nodes of a process together, and checks its files before it starts.
#include <bookstore/roles/group/node.hpp>

namespace bookstore::server {

/// Files in the folder `group` of `directory`, each kind with its own thread. Both arguments outlive the
/// disks. Opening throws std::runtime_error that names the file.
roles::Disks files_in(const storage::DataDirectory& directory, base::Scheduler& scheduler);

/// The nodes of this process. The last one belongs to the role itself and speaks for the process's readiness.
/// `more_metrics` returns those that `context.metrics` lacks.
std::vector<std::unique_ptr<roles::Node>> make_nodes(const roles::NodeContext& context,
                                                     const roles::Disks& disks,
                                                     cluster::HealthMonitor::Probe probe,
                                                     std::function<std::string()> more_metrics = {});

/// For a process whose line is retired: its address in the roster on its disk, because its group may still
/// need its vote. Throws cluster::ConfigError when no group does.
net::Endpoint former_address(const cluster::Config& config);
/// The same for the rosters that `stored` returns; empty when no group needs the process.
net::Endpoint former_address(const cluster::Config& config,
                             const std::function<replication::Roster(cluster::Role group)>& stored);

/// Refuses a start before the process changes a file or opens a port. `directory` is config.data_dir. Throws
/// std::runtime_error when its contents belong to another replica, need a newer program or contradict
/// --first-start, and cluster::ConfigError when this replica has to open a new shop and cannot use the
/// catalogue file.
void check_start(const cluster::Config& config, const storage::DataDirectory& directory);

} // namespace bookstore::server
