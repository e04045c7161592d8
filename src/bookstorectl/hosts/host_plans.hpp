#pragma once
/// \file
/// The plans of `bookstorectl host`. Their steps take the files from top_folder: bookstored.conf, and a
/// folder for each host. Pure.
#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/hosts/entrance.hpp"
#include "bookstorectl/hosts/plan.hpp"

namespace bookstore::ctl {

inline const std::string planned_config = std::string(top_folder) + "/bookstored.conf";

/// "shop-1:" or "[fd00::1]:"
std::string address_start(const std::string& host);
/// The processes that are not retired, such as "catalog-0", with their hosts.
std::map<std::string, std::string> hosts_by_process(const cluster::Replicas& replicas);
/// In the order of the lines.
std::vector<std::string> hosts_in(const cluster::Replicas& replicas);

/// `secret`: the contents of `secret_file`, by which the check knows the shop.
HostCheck member_check(const std::string& host, const std::string& secret, const std::string& secret_file);
/// The host has no shop, or `config`, or `secret` and no running process. `config`: the text that it gets.
HostCheck free_host_check(const std::string& host, const std::string& config, const std::string& secret,
                          const std::string& secret_file = "/etc/bookstored/secret");
/// The host has no authority, or the one with this key.
HostCheck authority_check(const std::string& host, const std::string& key);
/// The processes on the host have sold in no other currency than that of `config`.
HostCheck currency_check(const std::string& host, const cluster::Config& config);
/// The host has the programs of the entrance.
HostCheck entrance_check(const std::string& host, const Entrance& entrance);
/// The host has restic and its helper, if `environment`, the text of its backup.env, names a repository.
HostCheck restic_check(const std::string& host, const std::string& environment);
/// No program but bookstored listens at the port.
HostCheck free_port_check(const std::string& host, std::uint16_t port);
/// The new `hosts` and all others know each other's names, no firewall drops their connections, and the new
/// ports are free. The processes need not run.
void add_port_checks(const cluster::Replicas& replicas, const std::vector<std::string>& hosts,
                     HostPlan& plan);
/// Finds a firewall that rejects these connections, once the processes listen. Only warns about processes
/// outside `hosts`, which may be stopped.
HostStep connect_step(const std::string& host, const cluster::Replicas& replicas,
                      const std::vector<std::string>& hosts);

/// A file of this machine that every host gets.
struct SharedFile {
    std::string name;              ///< in host_folder
    std::string contents, planned; ///< before and after the change
    base::WallTime changed;
};
/// The file would undo no later change on the host. The secret salts the hashes, because sudo logs commands.
HostCheck newer_file_check(const std::string& host, const SharedFile& file, const std::string& secret,
                           const std::string& secret_file);

/// Until the shop has the members of bookstored.conf; with `ready`, until all serve and vote, too.
HostStep wait_step(bool ready);

struct HostChange {
    cluster::Replicas before, after; ///< equal if a host is reinstalled, or a command is repeated
    std::vector<std::string> joining = {}, leaving = {};
    bool needs_restart = false; ///< the existing hosts must restart, as for a new name or TLS
    bool is_run = false;        ///< nobody watches the steps, and an earlier attempt may have taken some
};

std::vector<HostStep> steps_to_change(const HostChange& change);
/// Applies a bookstored.conf that needs a restart. `rolling`: waits for the whole shop around each host.
std::vector<HostStep> steps_to_reconfigure(const cluster::Replicas& replicas, bool rolling);

enum class UpgradeWay : std::uint8_t {
    host_by_host,
    all_at_once, ///< the shop is below the floor, so its programs cannot run beside the new ones
    resumed,     ///< all_at_once, interrupted: the backup exists, and the shop may be stopped
};
/// A marker file that exists while an upgrade has all hosts stopped.
inline const std::string stopped_upgrade_note = std::string(top_folder) + "/+stopped-for-upgrade";
/// `packages`: files of this machine. `backup`: the command that takes one.
std::vector<HostStep> steps_to_upgrade(const cluster::Replicas& replicas, const std::string& packages,
                                       const std::string& backup, UpgradeWay way);

} // namespace bookstore::ctl
