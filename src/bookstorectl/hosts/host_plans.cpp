#include "bookstorectl/hosts/host_plans.hpp"

#include <algorithm>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/protocol/directory.hpp>
#include <bookstore/raft/storage/file.hpp>

#include "bookstorectl/admin/offsite.hpp"

namespace bookstore::ctl {
namespace {

const std::string config_check =
    "bookstored --check-config --config=/etc/bookstored/bookstored.conf >/dev/null";

std::string units_on(const std::string& host, const cluster::Replicas& replicas) {
    std::string units;
    for (const auto& [process, its_host] : hosts_by_process(replicas))
        if (its_host == host) units += " bookstored@" + process;
    return units;
}

/// Compares hashes, because other users see the arguments of a command.
std::string has_contents(const std::string& file, const std::string& contents) {
    return "sha256sum " + shell_word(file) + " | grep -q ^" + base::sha256_hex(contents);
}

/// Processes refuse to reload what needs a restart, so a repetition restarts only those that still need it.
/// The frontend stops first: it completes its requests while the servers still answer where it expects them.
HostStep reload_or_restart(const std::string& host, const std::string& units) {
    std::string restart = "systemctl restart" + units;
    if (const std::size_t at = units.find(" bookstored@frontend-"); at != std::string::npos)
        restart =
            "{ systemctl stop" + units.substr(at, units.find(' ', at + 1) - at) + "; " + restart + "; }";
    return {host, "applies the configuration, with a restart if that is needed",
            "sync -f /etc && " + config_check + " && { systemctl reload" + units + " 2>/dev/null || " +
                restart + "; }"};
}

/// The processes of other hosts that `host` calls, if it or they are on one of `hosts`.
std::vector<net::Endpoint> new_peers(const std::string& host, const cluster::Replicas& replicas,
                                     const std::vector<std::string>& hosts) {
    std::vector<net::Endpoint> peers;
    for (const auto& lines : replicas)
        for (const net::Endpoint& line : lines)
            if (!cluster::is_retired(line) && line.host != host &&
                std::ranges::count(hosts, host) + std::ranges::count(hosts, line.host) > 0)
                peers.push_back(line);
    return peers;
}

/// One address of `to` is enough. `results`: a pattern for "open" and the errors that are as good.
HostCheck port_check(const std::string& host, const net::Endpoint& to, const std::string& results) {
    const std::string port = std::to_string(to.port);
    return {host,
            "cannot reach " + to.host + " at TCP port " + port + "; open that port for " + host +
                " in the firewall",
            "for to in " + to.host + " $(getent ahosts " + to.host +
                " | sed -n s/STREAM.*//p); do LC_ALL=C timeout 5 "
                "bash -c \": </dev/tcp/$to/" +
                port + " && echo open\" 2>&1 & done | grep -qE \"(" + results + ")$\""};
}

/// With two hosts, a change needs the files of both, unless one has no vote. The leader may remove a node
/// between the two commands, and lists it as joining for a while.
HostStep drop_silent_nodes(const std::string& host) {
    const std::string member = "bookstorectl --config=" + planned_config + " member ";
    const std::string silent =
        member + "list | awk '$(NF-1) == \"no\" && !/ joining[ ,]/ { print $1, $3, $4 }'";
    return {this_machine, "takes the votes of " + host + " away, if it does not answer",
            silent + " | grep -F " + shell_word(" " + address_start(host)) +
                " | while read -r group node _; do " + member + "remove $group $node || ! " + silent +
                " | grep -qF \"$group $node\"; done"};
}

} // namespace

std::string address_start(const std::string& host) {
    const std::string address = to_string(net::Endpoint{host, 1});
    return address.substr(0, address.size() - 1);
}

std::map<std::string, std::string> hosts_by_process(const cluster::Replicas& replicas) {
    std::map<std::string, std::string> found;
    for (std::size_t role = 0; role < replicas.size(); ++role)
        for (std::size_t id = 0; id < replicas[role].size(); ++id)
            if (const net::Endpoint& line = replicas[role][id]; !cluster::is_retired(line))
                found[roles::process_name(static_cast<cluster::Role>(role), id)] = line.host;
    return found;
}

std::vector<std::string> hosts_in(const cluster::Replicas& replicas) {
    std::vector<std::string> hosts;
    for (const auto& lines : replicas)
        for (const net::Endpoint& line : lines)
            if (!cluster::is_retired(line) && std::ranges::count(hosts, line.host) == 0)
                hosts.push_back(line.host);
    return hosts;
}

HostCheck member_check(const std::string& host, const std::string& secret, const std::string& secret_file) {
    return {host, "does not have the secret of this shop; if it was reinstalled, run host replace " + host,
            secret_file.empty() ? "true" : has_contents(secret_file, secret)};
}

HostCheck free_host_check(const std::string& host, const std::string& config, const std::string& secret,
                          const std::string& secret_file) {
    const std::string file = "/etc/bookstored/bookstored.conf";
    return {host,
            "has another shop. To give that up, stop it and move its files in /etc/bookstored and "
            "/var/lib/bookstored away",
            has_contents(file, config) + " || { " + has_contents(secret_file, secret) +
                " && ! systemctl is-active -q \"bookstored@*\"; } || { test ! -e " + file +
                " && ! find /var/lib/bookstored -type f | grep -q .; }",
            true};
}

HostCheck authority_check(const std::string& host, const std::string& key) {
    const std::string file = host_folder + "ca-key.pem";
    return {host,
            "has the authority of another host tls. Remove bookstore/ca*.pem here, and run the command there",
            "test ! -e " + file + " || " + has_contents(file, key)};
}

HostCheck currency_check(const std::string& host, const cluster::Config& config) {
    std::string files = "/dev/null";
    for (const auto& [process, its_host] : hosts_by_process(config.replicas))
        if (its_host == host)
            files.append(" /var/lib/bookstored/").append(process).append("/").append(storage::currency_file);
    return {host,
            "has sold in another currency than " + config.currency +
                ", and would not start; see shop.currency in bookstored.conf(5)",
            "! cat " + files + " | grep -vx " + config.currency};
}

HostCheck entrance_check(const std::string& host, const Entrance& entrance) {
    const std::string programs = entrance.shared_address.empty() ? "caddy curl" : "caddy curl keepalived";
    return {host, "needs: apt-get install " + programs, "hash " + programs};
}

HostCheck restic_check(const std::string& host, const std::string& environment) {
    const std::string repository = env_value(environment, "OFFSITE");
    if (repository.starts_with("sftp:"))
        return {host, "needs: apt-get install restic openssh-client", "hash restic ssh"};
    if (repository.starts_with("rclone:"))
        return {host, "needs: apt-get install restic rclone", "hash restic rclone"};
    return {host, "needs: apt-get install restic", repository.empty() ? "true" : "hash restic"};
}

HostCheck free_port_check(const std::string& host, std::uint16_t port) {
    const std::string number = std::to_string(port);
    return {host, "has another program at TCP port " + number,
            "users=$(ss -Hltnp sport = :" + number +
                R"(); test -z "$users" || echo "$users" | grep -q bookstored)"};
}

void add_port_checks(const cluster::Replicas& replicas, const std::vector<std::string>& hosts,
                     HostPlan& plan) {
    std::string names;
    for (const std::string& host : hosts_in(replicas))
        if (!hosts.empty() && !net::is_numeric({host, 1})) names += " " + host;
    for (const std::string& host : hosts_in(replicas)) {
        if (!names.empty())
            plan.checks.push_back({host, "must know the addresses of" + names, "getent hosts" + names});
        for (const net::Endpoint& peer :
             new_peers(host, replicas, hosts)) // "Invalid argument": the name is unknown
            plan.checks.push_back(port_check(host, peer, "open|refused|Invalid argument"));
    }
    for (const auto& lines : replicas)
        for (const net::Endpoint& line : lines) // with a name, a process needs the port of all addresses
            if (std::ranges::count(hosts, line.host) > 0 && !net::is_numeric(line))
                plan.checks.push_back(free_port_check(line.host, line.port));
}

HostStep connect_step(const std::string& host, const cluster::Replicas& replicas,
                      const std::vector<std::string>& hosts) {
    HostStep step{host, "connects to the other hosts", "status=0; "};
    for (const net::Endpoint& peer : new_peers(host, replicas, hosts)) {
        const HostCheck check = port_check(host, peer, "open");
        step.command +=
            check_line(check) + (std::ranges::count(hosts, peer.host) > 0 ? " || status=1; " : "; ");
    }
    step.command += "exit $status";
    return step;
}

HostCheck newer_file_check(const std::string& host, const SharedFile& file, const std::string& secret,
                           const std::string& secret_file) {
    const std::string path = shell_word(host_folder + file.name);
    return {host,
            "has a newer " + file.name +
                ". Copy its change to the file here; or touch the file here, and that change is lost",
            "! find -L " + path + " -newermt " + base::to_iso8601(file.changed) + " | grep -q . || cat " +
                shell_word(secret_file) + " " + path + " | sha256sum | grep -qE " +
                shell_word(base::sha256_hex(secret + file.contents) + "|" +
                           base::sha256_hex(secret + file.planned)),
            true};
}

HostStep wait_step(bool ready) {
    return {this_machine, ready ? "waits until all processes serve" : "waits until the change is complete",
            "bookstorectl --config=" + planned_config + " host wait" + (ready ? " --ready" : "")};
}

/// New hosts start before the others reload, so that a change never waits for them. With --run the others get
/// the file even earlier, in a fixed order: of two changes at once, one fails before it has used an id.
/// `sync`, because a power cut must not bring the former file back.
std::vector<HostStep> steps_to_change(const HostChange& change) {
    std::vector<std::string> former = hosts_in(change.before);
    for (const std::string& host : change.leaving)
        if (std::ranges::count(former, host) == 0) former.push_back(host);
    std::erase_if(former, [&](const auto& host) { return std::ranges::count(change.joining, host) > 0; });
    std::vector<HostStep> steps;
    for (const std::string& host : former)
        if (change.is_run) steps.push_back(copy_step(host, "gets the configuration", planned_config));
    for (const std::string& host : change.joining) {
        steps.push_back(copy_step(host, "gets its files", std::string(top_folder) + "/" + host + "/*"));
        steps.push_back({host, "starts its processes",
                         "systemctl enable --now" + units_on(host, change.after) +
                             " bookstored-backup.timer && sync -f /etc"});
    }
    const std::string running = " \"bookstored@*\"";
    for (const std::string& host : former) {
        if (!change.is_run) steps.push_back(copy_step(host, "gets the configuration", planned_config));
        const std::string units = units_on(host, change.after);
        if (change.is_run || change.needs_restart)
            steps.push_back(reload_or_restart(host, former.size() == 1 && !units.empty() ? units : running));
        else
            steps.push_back({host, "reloads", "sync -f /etc && systemctl reload" + running});
        // A retired process refuses to start unless its group needs it.
        if (change.is_run && units.empty()) steps.back().command += " || true";
    }
    for (const std::string& host : hosts_in(change.after))
        if (change.is_run && !change.joining.empty())
            steps.push_back(connect_step(host, change.after, change.joining));
    if (change.leaving.empty()) steps.push_back(wait_step(change.before == change.after));
    for (const std::string& host : change.leaving) {
        if (change.is_run && former.size() == 2) steps.push_back(drop_silent_nodes(host));
        steps.push_back(wait_step(false));
        std::string units = units_on(host, change.before);
        if (units.empty()) units = " $(ls /etc/systemd/system/bookstored.target.wants 2>/dev/null)";
        steps.push_back({host, "stops", "systemctl disable --now" + units + " bookstored-backup.timer"});
        steps.back().is_after_success = true;
    }
    return steps;
}

std::vector<HostStep> steps_to_reconfigure(const cluster::Replicas& replicas, bool rolling) {
    std::vector<HostStep> steps;
    const std::vector<std::string> hosts = hosts_in(replicas);
    steps.reserve(3 * hosts.size());
    for (const std::string& host : hosts)
        steps.push_back(copy_step(host, "gets the configuration", planned_config));
    for (const std::string& host : hosts)
        if (rolling)
            steps.push_back({host, "starts stopped processes", "systemctl start" + units_on(host, replicas)});
    if (rolling) steps.push_back(wait_step(true));
    for (const std::string& host : hosts) {
        steps.push_back(reload_or_restart(host, units_on(host, replicas)));
        if (rolling || host == hosts.back()) steps.push_back(wait_step(true));
    }
    return steps;
}

std::vector<HostStep> steps_to_upgrade(const cluster::Replicas& replicas, const std::string& packages,
                                       const std::string& backup, UpgradeWay way) {
    const std::string folder = "/var/cache/bookstored-upgrade/";
    const std::string apt = "DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o DPkg::Lock::Timeout=300 ";
    const std::string install = apt + "install " + folder + "*.deb >/dev/null";
    const std::string trial = install + " --simulate && " + config_check;
    // An installation goes on when its ssh is killed.
    const std::string lock = "exec 9>/run/bookstored-upgrade.lock && flock -w 900 9 && ";
    std::vector<std::string> hosts = hosts_in(replicas);
    std::ranges::reverse(hosts);
    const bool is_rolling = way == UpgradeWay::host_by_host;
    const std::string complete = lock + "{ dpkg --configure -a; rm -rf " + folder + "; } && mkdir " + folder;
    const auto start_on = [&](const std::string& host) {
        return "systemctl start" + units_on(host, replicas);
    };
    const auto and_start_on = [&](const std::string& host) {
        return is_rolling ? " && " + start_on(host) : "";
    };
    const std::string install_all = lock + install + " && sync", clear = " && rm -r " + folder;
    std::vector<HostStep> steps;
    for (const std::string& host : hosts) {
        steps.push_back(
            {host, "completes an interrupted installation, if it has one", complete + and_start_on(host)});
        steps.push_back({host, "gets the packages", folder, packages});
        steps.push_back({host, "tests whether it can install them and restart", trial});
    }
    if (is_rolling) steps.push_back(wait_step(true));
    if (way != UpgradeWay::resumed) steps.push_back({this_machine, "takes a backup", backup});
    if (!is_rolling) {
        steps.push_back({this_machine, "notes that the shop stops", "touch " + stopped_upgrade_note});
        for (const std::string& host : hosts)
            steps.push_back({host, "stops, because its release cannot run beside the new one",
                             "systemctl stop bookstored.target" + units_on(host, replicas)});
    }
    for (const std::string& host : hosts) {
        steps.push_back({host, is_rolling ? "installs the packages, and restarts" : "installs the packages",
                         std::string(install_all).append(and_start_on(host)).append(clear)});
        if (is_rolling) steps.push_back(wait_step(true));
    }
    if (is_rolling) return steps;
    for (const std::string& host : hosts)
        steps.push_back({host, "starts", start_on(host) + " bookstored.target"});
    steps.push_back(wait_step(true));
    steps.push_back({this_machine, "notes that the shop runs", "rm -f " + stopped_upgrade_note});
    return steps;
}

} // namespace bookstore::ctl
