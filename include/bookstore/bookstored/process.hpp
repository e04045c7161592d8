#pragma once
/// \file
/// A whole bookstored, from its start until it has drained.
#include <functional>
#include <string>
#include <vector>

#include <bookstore/cluster/config.hpp>

namespace bookstore::server {

/// ConfigReader::reread()
using Reread = std::function<cluster::Config(const cluster::Config& running)>;

/// Runs until SIGTERM or SIGINT. Returns 0 when drained, and 1 after a second signal or a fatal error, which
/// is in the log. Throws std::runtime_error when it cannot start. Call once, on the main thread. SIGHUP
/// and request_reload() apply what `reread` returns.
int run(const cluster::Config& config, Reread reread);

/// Makes the bookstored with this process id reload, and waits until it has. Throws cluster::ConfigError with
/// its reason when it refuses, and std::runtime_error when it does not answer.
void request_reload(int process);

/// For --check-config: throws cluster::ConfigError when a certificate cannot be used at `now`. Returns
/// warnings.
std::vector<std::string> check_certificates(const cluster::Config& config, base::WallTime now);

/// For --check-config: throws cluster::ConfigError when the data directory has another currency, or when a
/// catalog replica that has no data yet cannot use the catalogue file.
void check_data(const cluster::Config& config);

/// Asks the process that runs with this configuration whether it can serve. Throws std::runtime_error with
/// the reason when it cannot.
void check_ready(const cluster::Config& config);

} // namespace bookstore::server
