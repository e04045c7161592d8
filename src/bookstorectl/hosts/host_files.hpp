#pragma once
/// \file
/// The secrets and certificates that `bookstorectl host` puts into top_folder. All throw std::runtime_error.
#include <set>

#include "bookstorectl/hosts/host_plans.hpp"

namespace bookstore::ctl {

inline const auto planned_secrets = std::filesystem::path(top_folder) / "+secrets"; ///< no host has this name

/// The files that the configuration and backup.env name, except the certificate and key of this host.
std::set<std::filesystem::path> files_for_all_hosts(const cluster::Config& config);
/// Only files beside the configuration travel.
bool is_beside(const cluster::Config& config, const std::filesystem::path& file);
SharedFile read_shared(const std::filesystem::path& file, const std::string& name);
/// Lets the files for Stripe, mail and webhooks travel with each copy of the configuration. A leaving host
/// learns no secret: it gets stand-ins for those that it lacks. `files`: the configuration, and any others
/// that travel, too.
void add_shared_files(const cluster::Config& config, std::vector<SharedFile> files, const HostChange& change,
                      HostPlan& plan);
/// Copies this host's authority to top_folder, unless that has one.
void take_own_authority(const cluster::Config& config);
/// Uses the shop's own authority, or else files that the operator has put into the host's folder. Returns the
/// files, as words of shell.
std::string provide_certificate(const cluster::Config& config, const std::string& host);
/// When this host's certificate or its authority expires; net::no_expiry without TLS.
base::WallTime end_of_certificates(const cluster::Config& config);
/// Whether this machine has the key of the authority that has signed the shop's certificates.
bool can_replace_certificates(const cluster::Config& config);
/// `text`: the configuration.
void write_new_host(Context& context, const cluster::Config& config, const std::string& host,
                    const std::string& text);

} // namespace bookstore::ctl
