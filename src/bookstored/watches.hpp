#pragma once
/// \file
/// Background checks that a process runs in addition to its role. They only report facts, which
/// src/services/findings evaluates.
#include <filesystem>
#include <thread>

#include <bookstore/roles/group/node.hpp>

namespace bookstore::server {

/// Sets the gauges bookstored_entrance_* every few seconds, if entrance.env is beside `config_file`. Asks
/// only loopback. `metrics` outlives the thread, which stops within a second.
std::jthread watch_entrance(const std::filesystem::path& config_file, base::Metrics& metrics);

/// Frontends mail the findings to the owner. When none of them runs, this node of a catalog or order server
/// says so. It has no routes. `replica` lives as long as the loop runs.
std::unique_ptr<roles::Node> make_frontend_watch(const roles::NodeContext& context,
                                                 const roles::GroupNode& replica, roles::Memo memo);

} // namespace bookstore::server
