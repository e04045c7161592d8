/// \file
/// `host add` and `host remove` only write files and print commands: the shop changes its members when its
/// processes have read the new replica lines. `host wait` watches that. `host entrance` changes no member.
#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <bookstore/net/certificates.hpp>
#include <bookstore/protocol/directory.hpp>
#include <bookstore/protocol/heartbeat.hpp>

#include "ctl/admin/entrance_check.hpp"
#include "ctl/admin/init.hpp"
#include "ctl/replicas.hpp"
#include "ctl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using cluster::Role;
namespace fs = std::filesystem;
namespace json = boost::json;

constexpr std::array host_roles{Role::catalog, Role::order, Role::frontend};

// The replica lines

std::vector<net::Endpoint>& lines_in(cluster::Replicas& replicas, Role role) {
    return replicas[static_cast<std::size_t>(role)];
}

/// The processes that are not retired, such as "catalog-0", with their hosts.
std::map<std::string, std::string> hosts_by_process(const cluster::Replicas& replicas) {
    std::map<std::string, std::string> found;
    for (const Role role : host_roles)
        for (std::size_t id = 0; const net::Endpoint& line : replicas[static_cast<std::size_t>(role)]) {
            const std::string name = roles::process_name(role, id++);
            if (!cluster::is_retired(line)) found[name] = line.host;
        }
    return found;
}

std::vector<std::string> hosts_in(const cluster::Config& config) {
    std::vector<std::string> hosts;
    for (const Role role : host_roles)
        for (const net::Endpoint& address : config.addresses(role))
            if (std::ranges::count(hosts, address.host) == 0) hosts.push_back(address.host);
    return hosts;
}

/// Empty without --roles.
std::set<Role> chosen_roles(const Options& options) {
    std::set<Role> roles;
    const auto given = options.setting("roles");
    if (!given) return roles;
    std::vector<std::string> names;
    for (const std::string& name : boost::split(names, *given, [](char c) { return c == ','; })) {
        const auto* role = std::ranges::find(host_roles, name, [](Role one) { return to_string(one); });
        if (role == host_roles.end())
            throw UsageError("--roles=" + *given + ": allowed are catalog, order and frontend, with commas");
        roles.insert(*role);
    }
    return roles;
}

cluster::Replicas with_hosts(const cluster::Config& config, const std::vector<std::string>& hosts,
                             const std::set<Role>& chosen) {
    cluster::Replicas replicas = config.replicas;
    const std::vector<std::string> present = hosts_in(config);
    for (const std::string& host : hosts) {
        if (std::ranges::count(present, host) > 0)
            throw CommandFailed(host + " is a host of the shop already");
        const bool is_local = net::is_loopback({present.front(), 1});
        if (is_local != net::is_loopback({host, 1}))
            throw CommandFailed(is_local ? host + " cannot reach " + present.front() +
                                               "; first write this host's name into the replica lines, and "
                                               "restart its processes"
                                         : "the other hosts cannot reach " + host + " under this name");
        for (const Role role : host_roles) {
            auto& lines = lines_in(replicas, role);
            const auto retired = static_cast<std::size_t>(std::ranges::count_if(lines, cluster::is_retired));
            const bool is_usual = role == Role::frontend || lines.size() - retired < usual_replicas_max;
            if (chosen.empty() ? is_usual : chosen.contains(role))
                lines.push_back({host, config.addresses(role).front().port});
            if (role != Role::frontend && lines.size() > cluster::group_lines_max)
                throw CommandFailed("[" + std::string(to_string(role)) + "] would have more than " +
                                    std::to_string(cluster::group_lines_max) + " replica lines");
        }
    }
    return replicas;
}

cluster::Replicas without_hosts(const cluster::Config& config, const std::vector<std::string>& hosts) {
    const std::vector<std::string> present = hosts_in(config);
    for (const std::string& host : hosts)
        if (std::ranges::count(present, host) == 0)
            throw CommandFailed(host + " is not a host of the shop, which has " + boost::join(present, ", "));
    cluster::Replicas replicas = config.replicas;
    for (const Role role : host_roles) {
        auto& lines = lines_in(replicas, role);
        for (net::Endpoint& line : lines)
            if (std::ranges::count(hosts, line.host) > 0) line = {};
        if (std::ranges::all_of(lines, cluster::is_retired))
            throw CommandFailed("no " + std::string(to_string(role)) +
                                " process would be left; first add another host");
    }
    return replicas;
}

/// The text of the configuration with other replicas. Lines that keep their values keep their comments.
std::string text_with(const cluster::Config& config, cluster::Replicas wanted) {
    std::vector<std::string> text;
    boost::split(text, contents_of_file(config.file), [](char c) { return c == '\n'; });
    for (const Role role : host_roles) {
        const auto &before = config.of(role), &after = lines_in(wanted, role);
        const std::string key = std::string(to_string(role)) + ".replica";
        const auto& origins = std::ranges::find(config.keys, key, &cluster::KeyInForce::key)->from;
        // A line may have several values: those of the ids from `first` up to, and without, `end`.
        for (std::size_t first = 0, end = 0; first < before.size(); first = end) {
            const std::string& origin = origins.at(first); // "FILE:LINE"
            const std::size_t number = std::stoul(origin.substr(origin.rfind(':') + 1));
            if (number > text.size())
                throw CommandFailed(origin + ": lines end with CR; allowed is LF or CR LF");
            std::string& line = text[number - 1];
            const std::string start = line.substr(0, line.find('=') + 1) + " ";
            const auto line_for = [&](std::size_t id) {
                if (!cluster::is_retired(after[id])) return start + to_string(after[id]);
                return start + "retired" +
                       (before[id] == after[id] ? "" : "    # was " + to_string(before[id]));
            };
            std::vector<std::string> lines;
            bool changed = false;
            for (; end < before.size() && origins[end] == origin; ++end) {
                lines.push_back(line_for(end));
                changed = changed || before[end] != after[end];
            }
            if (changed) line = boost::join(lines, "\n");
            for (std::size_t id = end; end == before.size() && id < after.size(); ++id)
                line += "\n" + line_for(id);
        }
    }
    return boost::join(text, "\n");
}

/// Whether `other` has added or retired a process that `own` has not.
bool is_ahead_of(const cluster::Replicas& other, const cluster::Replicas& own) {
    for (std::size_t role = 0; role < own.size(); ++role)
        for (std::size_t id = 0; id < other[role].size(); ++id)
            if (id >= own[role].size() ||
                (cluster::is_retired(other[role][id]) && !cluster::is_retired(own[role][id])))
                return true;
    return false;
}

// The running shop

/// A comparison of the shop's members with the replica lines of a file.
struct MemberComparison {
    bool known = false;     ///< both groups have named their members
    std::string difference; ///< the first one; empty: none
    std::string unlisted;   ///< a member for which the file has no line, not even a retired one
};

void compare_group(const json::value& group, const cluster::Config& config, MemberComparison& found) {
    const std::string name(group.at("group").as_string());
    const auto differs = [&](const std::string& how) {
        if (found.difference.empty()) found.difference = "the " + name + " group " + how;
    };
    const json::value* members = group.as_object().if_contains("members");
    if (members == nullptr) {
        found.known = false;
        return differs("names no members: it has no leader, or a process runs an earlier release");
    }
    if (const json::value& change = group.at("change"); change.is_object())
        differs((change.at("state") == "refused" ? "refuses the change: " : "is changing: ") +
                std::string(change.at("detail").as_string()));
    auto expected = hosts_by_process(config.replicas);
    std::erase_if(expected, [&](const auto& one) {
        return !one.first.starts_with(name) && !one.first.starts_with("frontend");
    });
    const std::string hint = ": give every host the same file, and reload";
    for (const json::value& member : members->as_array()) {
        const std::string process(member.at("name").as_string());
        const Role role = process.starts_with("frontend") ? Role::frontend : parse_group_role("", name);
        if (std::stoul(process.substr(process.rfind('-') + 1)) >= config.of(role).size())
            found.unlisted = process;
        if (expected.erase(process) == 0) differs(std::string("still has ").append(process).append(hint));
    }
    if (!expected.empty()) differs("does not have " + expected.begin()->first + " yet" + hint);
    const auto others = roles::member_or_default<std::vector<std::string>>(group, "files_differ");
    if (!others.empty()) differs("finds other replica lines at " + boost::join(others, ", ") + hint);
}

awaitable<MemberComparison> compare_members(Context& context, const cluster::Config& config) {
    MemberComparison found;
    try {
        const http::Response status = co_await fetch(context.shop, "/v1/status");
        found = with_json(status, [&](const json::value& answer) {
            MemberComparison compared{.known = true, .difference = "", .unlisted = ""};
            for (const json::value& group : answer.at("groups").as_array())
                compare_group(group, config, compared);
            return compared;
        });
    } catch (const CommandFailed& failure) {
        found.difference = failure.what();
    }
    co_return found;
}

awaitable<int> wait_for_members(Context& context) {
    const auto deadline = context.scheduler.now() + context.options.duration("wait", base::seconds(600));
    const cluster::Config& config = context.options.shop;
    for (std::string shown;;) {
        const MemberComparison found = co_await compare_members(context, config);
        if (found.difference.empty()) break;
        if (context.scheduler.now() >= deadline)
            throw CommandFailed(printable(found.difference) + "; the change stays pending, so wait again");
        if (std::exchange(shown, found.difference) != shown)
            context.err << printable(shown) << "\n" << std::flush;
        co_await pause_between_polls(context);
    }
    const std::vector<std::string> hosts = hosts_in(config);
    if (context.json())
        context.print_json(json::object{{"hosts", json::array(hosts.begin(), hosts.end())}});
    else
        context.out << "The shop runs on " << boost::join(hosts, ", ") << ".\n";
    co_return 0;
}

/// Two changes that begin with the same file would give one id to two hosts. A removal may begin during
/// another change, because it cancels an addition that cannot complete.
awaitable<void> require_current_file(Context& context, const cluster::Config& config,
                                     const cluster::Replicas& wanted, bool adding) {
    const fs::path written = fs::path(top_folder) / "bookstored.conf";
    if (fs::exists(written)) {
        const cluster::Replicas earlier = cluster::read_for_client(written).replicas;
        if (earlier != wanted && is_ahead_of(earlier, config.replicas))
            throw CommandFailed(
                written.string() + " has a change that " + config.file.string() +
                " lacks; run the commands of that change, or remove the first file if no host has it");
    }
    const MemberComparison found = co_await compare_members(context, config);
    if (!found.unlisted.empty())
        throw CommandFailed(config.file.string() + " is outdated: it has no line for " +
                            printable(found.unlisted) + "; copy the file of another host");
    if (!found.known)
        context.warn("cannot compare the file with the shop: " + found.difference);
    else if (adding && !found.difference.empty())
        throw CommandFailed("another change is not complete: " + printable(found.difference));
}

/// A second name of a host would give that host two votes, and its new processes would find their ports in
/// use.
awaitable<void> require_distinct_hosts(Context& context, std::vector<std::string> hosts,
                                       const std::vector<std::string>& added, std::string shared_address) {
    hosts.insert(hosts.end(), added.begin(), added.end());
    std::map<std::string, std::string> owners; // by address or name
    for (const std::string& host : hosts) {
        HostAddresses addresses = co_await addresses_of_host(context, host);
        if (addresses.contains(shared_address))
            throw CommandFailed(shared_address.append(" is the address of ").append(host) +
                                "; the shared address must be a free one");
        addresses.insert(boost::to_lower_copy(host));
        for (const std::string& address : addresses)
            if (!owners.emplace(address, host).second && std::ranges::count(added, host) > 0)
                throw CommandFailed(host + " is the same host as " + owners[address] +
                                    "; name each host once");
    }
}

// The entrance

std::vector<std::string> frontend_hosts(cluster::Replicas replicas) {
    std::vector<std::string> hosts;
    for (const net::Endpoint& line : lines_in(replicas, Role::frontend))
        if (!cluster::is_retired(line) && std::ranges::count(hosts, line.host) == 0)
            hosts.push_back(line.host);
    return hosts;
}

/// The public listener for Caddy. These keys need a restart, so the command does not add them.
net::Endpoint listener_behind_proxy(const cluster::Config& config) {
    const auto listener = std::ranges::find_if(config.public_addresses, net::is_loopback);
    const bool has_tls =
        config.public_tls && !(config.tls.certificate.empty() && config.public_cert_file.empty());
    if (listener == config.public_addresses.end() || has_tls ||
        !boost::iequals(config.client_header, "X-Forwarded-For"))
        throw CommandFailed(
            "the entrance needs public = " + to_string(entrance_listener) +
            ", public-tls = no and client-header = X-Forwarded-For in [frontend]; set them on "
            "every host, and restart its processes");
    return *listener;
}

std::string command_on(const std::string& host, const std::string& line) {
    return "ssh root@" + host + " '" + line + "'";
}

/// Writes the files of the hosts in `wanted`, and returns the commands that apply them. Leaving hosts come
/// first and new hosts last, so that the holder of the shared address knows all hosts that could claim it,
/// and passes their challenges on.
std::vector<std::string> write_entrance(Context& context, const cluster::Config& config,
                                        const cluster::Replicas& wanted, const Entrance& entrance) {
    const net::Endpoint listener = listener_behind_proxy(config);
    for (const char* name : {"Caddyfile", "keepalived.conf"})
        if (const fs::path file = config.file.parent_path() / name;
            fs::exists(file) && !is_generated(contents_of_file(file)))
            throw CommandFailed(
                file.string() +
                " has lines that bookstorectl did not write, and they would be lost; "
                "move the file away. Your own directives belong in /etc/caddy/bookstored/*.caddy");
    if (!config.checkout.url.empty() && config.checkout.url != "https://" + entrance.domain)
        context.warn("links in mails lead to [checkout] url = " + config.checkout.url + ", not to " +
                     entrance.domain);

    const std::string script(entrance_script);
    const std::vector<std::string> hosts = frontend_hosts(wanted);
    std::vector<std::string> commands;
    for (const std::string& host : frontend_hosts(config.replicas))
        if (std::ranges::count(hosts, host) == 0) commands.push_back(command_on(host, script + " off"));
    for (const std::string& host : hosts) {
        const fs::path folder = fs::path(top_folder) / host;
        const auto files = entrance_files(entrance, host, hosts, listener);
        write_public_files(folder, files);
        // By name, because the folder may still have the outdated configuration of an earlier command.
        std::vector<std::string> paths;
        paths.reserve(files.size());
        for (const auto& [name, text] : files)
            paths.push_back((folder / name).string());
        const std::string all = boost::join(paths, " ");
        if (net::is_loopback({host, 1}))
            commands.insert(commands.end(), {"cp " + all + " /etc/bookstored/", script + " on"});
        else
            commands.insert(commands.end(), {copy_command(all, host), command_on(host, script + " on")});
    }
    return commands;
}

// Files and commands

/// The files that the configuration names, except the certificate and key of this host.
std::set<fs::path> files_for_all_hosts(const cluster::Config& config) {
    std::set<fs::path> files;
    for (const cluster::KeyInForce& key : config.keys)
        if (key.key.ends_with("-file") && key.key != "tls.cert-file" && key.key != "tls.key-file" &&
            !key.values.front().empty())
            files.insert(key.values.front());
    for (const cluster::WebhookEndpoint& webhook : config.webhooks)
        files.insert(webhook.secret_file);
    if (const fs::path backups = config.file.parent_path() / "backup.env"; fs::exists(backups))
        files.insert(backups);
    return files;
}

/// Uses the authority of `init --tls`, or else files that the operator has put into the host's folder.
void provide_certificate(const net::TlsFiles& tls, const std::string& host) {
    const fs::path top(top_folder), folder = top / host;
    const fs::path certificate = folder / tls.certificate.filename(), key = folder / tls.key.filename();
    if (!fs::exists(top / "ca-key.pem")) {
        if (fs::exists(certificate) && fs::exists(key)) return;
        throw CommandFailed(host + " needs a certificate: put ca-key.pem and ca.pem of init --tls into " +
                            top.string() + ", or let your own authority make " + certificate.string() +
                            " and " + key.string());
    }
    net::write_certificates(top, {host});
    if (contents_of_file(tls.authority).find(contents_of_file(top / "ca.pem")) == std::string::npos)
        throw CommandFailed((top / "ca.pem").string() + " is not an authority of " + tls.authority.string() +
                            "; it may belong to another shop");
    fs::rename(folder / "cert.pem", certificate);
    fs::rename(folder / "key.pem", key);
}

void write_new_host(Context& context, const cluster::Config& config, const std::string& host,
                    const std::string& text) {
    const auto is_beside_config = [&](const fs::path& file) {
        std::error_code missing;
        const bool found = fs::equivalent(file, config.file.parent_path() / file.filename(), missing);
        if (!found)
            context.warn("the commands do not create " + file.string() + " on " + host + "; do that first");
        return found;
    };
    const fs::path folder = fs::path(top_folder) / host;
    if (!config.tls.certificate.empty()) {
        provide_certificate(config.tls, host);
        is_beside_config(config.tls.certificate);
        is_beside_config(config.tls.key);
    }
    fs::create_directory(folder);
    write_file(folder / "bookstored.conf", text, fs::status(config.file).permissions());
    for (const fs::path& file : files_for_all_hosts(config))
        if (is_beside_config(file))
            write_file(folder / file.filename(), contents_of_file(file), fs::status(file).permissions());
}

std::string units_on(const std::string& host, const cluster::Replicas& replicas) {
    std::string units;
    for (const auto& [process, its_host] : hosts_by_process(replicas))
        if (its_host == host) units += " bookstored@" + process;
    return units;
}

/// New hosts come first, so that a change never waits for them. `sync`, because a power cut must not bring
/// the former file back.
std::vector<std::string> commands_for_change(const cluster::Config& config, const cluster::Replicas& wanted,
                                             const std::vector<std::string>& hosts, bool adding) {
    const std::string top(top_folder);
    std::vector<std::string> commands;
    for (const std::string& host : adding ? hosts : std::vector<std::string>()) {
        commands.push_back(copy_command((fs::path(top) / host / "*").string(), host));
        commands.push_back(command_on(host, "systemctl enable --now" + units_on(host, wanted) +
                                                " bookstored-backup.timer && sync -f /etc"));
    }
    for (const std::string& host : hosts_in(config)) {
        commands.push_back(copy_command(top + "/bookstored.conf", host));
        commands.push_back(command_on(host, "sync -f /etc && systemctl reload \"bookstored@*\""));
    }
    const std::string wait = "bookstorectl --config=" + top + "/bookstored.conf host wait";
    if (adding) commands.push_back(wait);
    for (const std::string& host : adding ? std::vector<std::string>() : hosts)
        commands.push_back(wait + " && " +
                           command_on(host, "systemctl disable --now" + units_on(host, config.replicas) +
                                                " bookstored-backup.timer"));
    return commands;
}

void print_change(Context& context, const std::vector<std::string>& commands, const std::string& action) {
    const bool adding = action == "add";
    if (context.json()) {
        context.print_json(
            {{"folder", top_folder}, {"commands", json::array(commands.begin(), commands.end())}});
        return;
    }
    context.out
        << "The folder " << top_folder
        << (adding ? " has the new configuration, and the secrets for each new host. Install the\n"
                     "packages there, and run:"
                   : " has the new configuration. Run:")
        << "\n\n    " << boost::join(commands, "\n    ")
        << "\n\nEach command can be repeated. For a host that is down, run its commands when it is back.\n";
    if (action == "remove")
        context.out
            << "A removed host keeps its data and its secrets. Its /var/backups/bookstored may have the\n"
               "shop's only backups: move them elsewhere, and then purge the package there.\n";
}

awaitable<int> change_hosts(Context& context, const std::string& action) {
    const bool adding = action == "add";
    const Options& options = context.options;
    const auto hosts = parse_hosts({options.arguments.begin() + 1, options.arguments.end()});
    const std::set<Role> roles = chosen_roles(options);
    const cluster::Config config = read_cluster_config(options);
    const cluster::Replicas wanted = adding ? with_hosts(config, hosts, roles) : without_hosts(config, hosts);
    const std::string text = text_with(config, wanted);
    const auto entrance = choose_entrance(recorded_entrance(config.file), options.setting("domain"),
                                          options.setting("shared-address"));
    if (action == "entrance" && !entrance)
        throw UsageError("--domain is missing: this host has no entrance yet");
    const std::string shared_address = entrance ? entrance->shared_address : "";
    if (action != "remove") co_await require_distinct_hosts(context, hosts_in(config), hosts, shared_address);
    co_await require_current_file(context, config, wanted, adding);

    fs::create_directory(top_folder);
    fs::permissions(top_folder, fs::perms::owner_all);
    std::vector<std::string> commands;
    if (entrance) commands = write_entrance(context, config, wanted, *entrance);
    if (adding)
        for (const std::string& host : hosts)
            write_new_host(context, config, host, text);
    if (action != "entrance") {
        write_file(fs::path(top_folder) / "bookstored.conf", text, fs::status(config.file).permissions());
        // Customers reach a host only while it is a member.
        const auto change = commands_for_change(config, wanted, hosts, adding);
        commands.insert(adding ? commands.begin() : commands.end(), change.begin(), change.end());
    }
    print_change(context, commands, action);
    if (entrance && !context.json()) context.out << dns_advice(*entrance, frontend_hosts(wanted)) << "\n";
    co_return 0;
}

awaitable<int> run_host_command(Context& context) {
    const Options& options = context.options;
    const std::string& action = options.arguments.front();
    const bool waiting = action == "wait", adding = action == "add";
    if (options.arguments.size() == 1 ? !waiting && action != "entrance" : !adding && action != "remove")
        throw UsageError("host " + boost::join(options.arguments, " ") +
                         ": allowed is add NAME..., remove NAME..., entrance or wait");
    for (const char* option : {"domain", "shared-address"})
        if (options.has(option) && !adding && action != "entrance")
            throw UsageError("--" + std::string(option) + ": allowed only with host add and host entrance");
    if (options.has("roles") && !adding) throw UsageError("--roles: allowed only with host add");
    if (options.has("wait") && !waiting) throw UsageError("--wait: allowed only with host wait");
    if (options.config.empty())
        throw UsageError("--config is missing: run this on a host of the shop, or name its configuration");
    if (waiting) co_return co_await wait_for_members(context);
    co_return co_await change_hosts(context, action);
}

constexpr CommandOption host_options[] = {
    {"roles", "ROLE,...", "With add: the processes of each new host."},
    {"domain", "NAME", "With add or entrance: the shop's name for customers."},
    {"shared-address", "IP",
     "With add or entrance: a free address that moves to a\nhost that works, or none."},
    {"wait", "SECONDS", "With wait: gives up after this time: 600."},
};

} // namespace

const Command host_command{
    .name = "host",
    .synopsis = "add|remove NAME... | entrance | wait",
    .summary = "Grows or shrinks a running shop.",
    .details =
        "Run it as root on a host of the shop. add and remove change nothing themselves: they write the new\n"
        "configuration to the folder bookstore, and print the commands that apply it. add also writes the\n"
        "secrets and the certificate of each new host; with TLS it needs ca-key.pem and ca.pem of init in\n"
        "that folder. A new host gets a frontend, and a replica of each group that has fewer than five.\n"
        "In a shop with a domain, both also write each host's Caddyfile and keepalived.conf. entrance "
        "writes\n"
        "only these. The hosts remember --domain and --shared-address.\n"
        "wait returns when the members of the shop are those of this host's configuration.\n"
        "\nExit status: 0 done; 1 refused, or the change is not complete in time; 2 bad usage.\n",
    .options = host_options,
    .arguments_min = 1,
    .arguments_max = 1 + hosts_max,
    .run = &run_host_command,
};

} // namespace bookstore::ctl
