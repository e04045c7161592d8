/// \file
/// `host` writes files, and prints or runs a plan that applies them. The shop changes its members when its
/// processes have read the new replica lines; `host wait` watches that.
#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <sys/file.h>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/net/certificates.hpp>
#include <bookstore/protocol/heartbeat.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/admin/offsite.hpp"
#include "bookstorectl/hosts/entrance_check.hpp"
#include "bookstorectl/hosts/host_files.hpp"
#include "bookstorectl/hosts/host_members.hpp"
#include "bookstorectl/hosts/host_move.hpp"
#include "bookstorectl/hosts/safe_config.hpp"
#include "bookstorectl/hosts/setup_files.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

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

cluster::Replicas with_hosts(cluster::Replicas replicas, const std::vector<std::string>& hosts,
                             const std::set<Role>& chosen) {
    const std::vector<std::string> present = hosts_in(replicas);
    for (const std::string& host : hosts) {
        if (std::ranges::count(present, host) > 0)
            throw CommandFailed(host + " is a host of the shop already");
        if (net::is_loopback({present.front(), 1}) != net::is_loopback({host, 1}))
            throw CommandFailed(host + " and " + present.front() + " cannot reach each other by these names");
        for (const Role role : host_roles) {
            auto& lines = lines_in(replicas, role);
            const auto retired = static_cast<std::size_t>(std::ranges::count_if(lines, cluster::is_retired));
            const bool is_usual = role == Role::frontend || lines.size() - retired < usual_replicas_max;
            if (chosen.empty() ? is_usual : chosen.contains(role))
                lines.push_back({host, std::ranges::find_if_not(lines, cluster::is_retired)->port});
            if (role != Role::frontend && lines.size() > cluster::group_lines_max)
                throw CommandFailed("[" + std::string(to_string(role)) + "] would have more than " +
                                    std::to_string(cluster::group_lines_max) + " replica lines");
        }
    }
    return replicas;
}

cluster::Replicas without_hosts(cluster::Replicas replicas, const std::vector<std::string>& hosts) {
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

cluster::Replicas with_only_host(cluster::Replicas replicas, const std::string& name) {
    for (auto& lines : replicas)
        for (net::Endpoint& line : lines)
            if (!cluster::is_retired(line)) line.host = name;
    return replicas;
}

/// A shop on localhost gets a name that new hosts can reach.
cluster::Replicas with_own_name(cluster::Replicas replicas, const Options& options) {
    const auto name = parse_hosts({options.setting("own-name").value_or(boost::asio::ip::host_name())})[0];
    if (net::is_loopback({name, 1})) throw UsageError("--own-name: allowed is a name that other hosts know");
    return with_only_host(std::move(replicas), name);
}

/// With --run, the file may have the change already, because an earlier run was interrupted.
HostChange choose_change(const Options& options, const cluster::Config& config) {
    const std::string& action = options.arguments.front();
    HostChange change{.before = config.replicas, .after = config.replicas, .is_run = options.has("run")};
    if (action == "localhost") {
        if (hosts_in(config.replicas).size() > 1 || !can_return_to_localhost(config))
            throw CommandFailed("this needs a shop of one host, without TLS or with that of host tls");
        change.after = with_only_host(change.before, this_machine);
    }
    if (action != "add" && action != "remove" && action != "replace") return change;
    std::vector<std::string> named(options.arguments.begin() + 1, options.arguments.end());
    named = action == "replace" ? std::vector{parse_hosts({named[0]})[0], parse_hosts({named.back()})[0]}
                                : parse_hosts(named);
    const bool is_reinstalled = action == "replace" && named[0] == named[1];
    if (action != "remove") change.joining = action == "add" ? named : std::vector{named.back()};
    if (action != "add" && !is_reinstalled)
        change.leaving = action == "remove" ? named : std::vector{named[0]};
    const auto is_local = [](const std::string& host) { return net::is_loopback({host, 1}); };
    if (const auto own = hosts_in(change.before);
        own.size() == 1 && is_local(own[0]) && !std::ranges::all_of(change.joining, is_local))
        change.before = with_own_name(change.before, options);

    std::vector<std::string> present = hosts_in(change.before), added = change.joining;
    const auto is_present = [&](const std::string& host) { return std::ranges::count(present, host) > 0; };
    const std::string text = contents_of_file(config.file);
    for (const std::string& host : is_reinstalled ? named : change.leaving) {
        const bool was_retired = boost::contains(text, "# was " + address_start(host));
        if (!is_present(host) && (is_reinstalled || !change.is_run || !was_retired))
            throw CommandFailed(host + " is not a host of the shop, which has " + boost::join(present, ", "));
    }
    if (action == "replace" && !is_present(named[0]) && !is_present(named[1]))
        throw CommandFailed(named[0] + " was replaced or removed already; the shop has " +
                            boost::join(present, ", ") + ". For a further host, run host add " + named[1]);
    if (is_reinstalled && present.size() == 1)
        throw CommandFailed("no other host has the data of " + named[0] + "; restore a backup");
    std::set<Role> roles = chosen_roles(options);
    for (const Role role : host_roles)
        if (action == "replace" &&
            std::ranges::count(lines_in(change.before, role), named[0], &net::Endpoint::host) > 0)
            roles.insert(role);
    if (is_reinstalled || (change.is_run && std::ranges::none_of(change.leaving, is_present)))
        std::erase_if(added, is_present);
    change.after = without_hosts(with_hosts(change.before, added, roles), change.leaving);
    change.needs_restart = change.before != config.replicas;
    return change;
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

// The entrance

std::vector<std::string> frontend_hosts(cluster::Replicas replicas) {
    return hosts_in({lines_in(replicas, Role::frontend)});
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

/// Writes the files of the hosts, and adds the steps that apply them. Leaving hosts come first and new hosts
/// last, so that the holder of the shared address knows all hosts that could claim it, and passes their
/// challenges on. Customers reach a host only while it is a member.
void add_entrance(const cluster::Config& config, const HostChange& change, const Entrance& entrance,
                  HostPlan& plan) {
    const net::Endpoint listener = listener_behind_proxy(config);
    for (const char* name : {"Caddyfile", "keepalived.conf"})
        if (const fs::path file = config.file.parent_path() / name;
            fs::exists(file) && !is_generated(contents_of_file(file)))
            throw CommandFailed(
                file.string() +
                " has lines that bookstorectl did not write, and they would be lost; "
                "move the file away. Your own directives belong in /etc/caddy/bookstored/*.caddy");

    const std::string script(entrance_script);
    const std::vector<std::string> hosts = frontend_hosts(change.after);
    std::vector<HostStep> first;
    first.reserve(change.leaving.size());
    for (const std::string& host : change.leaving)
        first.push_back({host, "leaves the entrance", script + " off"});
    for (const std::string& host : hosts) {
        const fs::path folder = fs::path(top_folder) / host;
        const auto files = entrance_files(entrance, host, hosts, listener);
        write_public_files(folder, files);
        // By name, because the folder may still have the outdated configuration of an earlier command.
        std::vector<std::string> paths;
        paths.reserve(files.size());
        for (const auto& [name, text] : files)
            paths.push_back((folder / name).string());
        const std::string& where = net::is_loopback({host, 1}) ? this_machine : host;
        plan.checks.push_back(entrance_check(where, entrance));
        auto& steps = change.joining.empty() && !change.needs_restart ? first : plan.steps;
        steps.push_back(copy_step(where, "gets the files of the entrance", boost::join(paths, " ")));
        steps.push_back({where, "opens its entrance", script + " on"});
    }
    const auto settles_race = [&](const HostStep& step) {
        return change.is_run && step.files == planned_config;
    };
    plan.steps.insert(std::ranges::find_if_not(plan.steps, settles_race), first.begin(), first.end());
}

// Plans

void append_steps(HostPlan& plan, const std::vector<HostStep>& steps) {
    plan.steps.insert(plan.steps.end(), steps.begin(), steps.end());
}

void add_host_checks(const cluster::Config& config, const HostChange& change, const std::string& text,
                     const std::string& release, HostPlan& plan) {
    const std::string file = config.secret_file.string(), secret = file.empty() ? "" : contents_of_file(file);
    for (const std::string& host : hosts_in(change.after)) {
        if (std::ranges::count(change.joining, host) == 0) {
            plan.checks.push_back(member_check(host, secret, file));
            plan.checks.push_back(currency_check(host, config));
            continue;
        }
        plan.checks.push_back(free_host_check(host, text, secret, file));
        plan.checks.push_back(restic_check(host, backup_env_in(config.file.parent_path())));
        plan.checks.push_back({host, "needs both packages, of the shop's release or a later one",
                               "hash bookstorectl && set -- $(bookstored --version) && "
                               "dpkg --compare-versions \"${2:?}\" ge " +
                                   shell_word(release)});
    }
    for (const std::string& host : change.leaving)
        plan.checks.push_back(member_check(host, secret, file));
    add_port_checks(change.after, change.joining, plan);
    plan.may_be_down = change.leaving;
}

/// Plans the certificates for a shop without TLS. `present`: the hosts that are in the shop already.
void add_first_certificates(const cluster::Config& config, const std::vector<std::string>& present,
                            const std::vector<std::string>& joining, HostPlan& plan) {
    const fs::path top(top_folder);
    take_own_authority(config);
    write_host_certificates(top, present);
    write_host_certificates(top, joining);
    for (const std::string& host : present) {
        plan.checks.push_back(authority_check(host, contents_of_file(top / "ca-key.pem")));
        plan.steps.push_back(copy_step(host, "gets its certificate", (top / host / "*.pem").string()));
    }
    plan.steps.push_back({this_machine, "lets a following backup fetch the authority", "sleep 5"});
}

/// Plans a new certificate for each of `hosts`. Running processes load it without a restart.
void add_new_certificates(const cluster::Config& config, const std::vector<std::string>& hosts,
                          HostPlan& plan) {
    for (const std::string& host : hosts)
        plan.steps.push_back(copy_step(host, "gets a new certificate", provide_certificate(config, host)));
}

/// Gives a shop that gains hosts or TLS the defaults of a new one. Returns advice.
std::string add_safe_defaults(const Options& options, const cluster::Config& config, HostChange& change,
                              std::string& text, HostPlan& plan) {
    const bool asks_for_tls = options.arguments.front() == "tls";
    if (!asks_for_tls && change.joining.empty()) return "";
    const std::vector<std::string> present = hosts_in(change.before);
    const bool has_tls = !config.tls.certificate.empty();
    if (has_tls && options.has("no-tls"))
        throw UsageError("--no-tls: allowed only for a shop that has no TLS yet");
    const bool adds_tls = !has_tls && !options.has("no-tls") &&
                          (asks_for_tls || gets_tls(hosts_in(config.replicas), hosts_in(change.after)));
    text = with_safe_keys(text, fs::absolute(config.file).parent_path(), adds_tls);
    if (has_tls && (asks_for_tls || change.before != config.replicas))
        add_new_certificates(config, present, plan);
    if (!adds_tls) return "";
    add_first_certificates(config, present, change.joining, plan);
    change.needs_restart = true;
    return std::string(tls_advice);
}

/// Gives a shop with its first entrance the checkout and the limits for strangers that `setup` writes.
std::string add_checkout(const Options& options, const cluster::Config& config, HostChange& change,
                         std::string& text) {
    if (!options.has("domain") || recorded_entrance(config.file) || with_checkout(text) == text) return "";
    text = with_checkout(text);
    change.needs_restart = true;
    return "Unless the shop has a payment already, it takes no orders until you choose one in the back "
           "office.\n";
}

void add_configure(const cluster::Config& config, HostPlan& plan) {
    for (const net::Endpoint& listener : config.public_addresses)
        for (const std::string& host : frontend_hosts(config.replicas))
            plan.checks.push_back(free_port_check(host, listener.port));
    // Processes that differ in these keys ignore each other, so a rolling restart would never end.
    for (const std::string key : {"consensus.election-ms", "consensus.drift-margin-ms", "cache.lease-ms"}) {
        const std::string start = "'^" + key.substr(key.find('.') + 1) + " = ";
        const std::string& value =
            std::ranges::find(config.keys, key, &cluster::KeyInForce::key)->values.front();
        std::string command = "! bookstored --print-config --config=/etc/bookstored/bookstored.conf | grep ";
        command.append(start).append("' | grep -qv ").append(start).append(value).append(" '");
        for (const std::string& host : hosts_in(config.replicas))
            plan.checks.push_back(
                {host, "has another " + key + "; stop all processes to change it", command});
    }
    append_steps(plan, steps_to_reconfigure(config.replicas, true));
}

/// Adds the steps of `host upgrade` to `plan`. Returns advice for the operator.
std::string add_upgrade(const Options& options, const cluster::Config& config, bool is_below_floor,
                        std::string& text, HostPlan& plan) {
    std::vector<std::string> packages;
    for (const std::string& file : std::span(options.arguments).subspan(1)) {
        if (file.ends_with(".deb") && !fs::is_regular_file(file))
            throw UsageError("'" + file + "': there is no such file");
        if (!file.ends_with(".deb"))
            throw UsageError("'" + file + "': allowed is the file of a package, which ends with .deb");
        packages.push_back(shell_word(fs::absolute(file).string()));
        plan.checks.push_back({this_machine, "finds neither bookstored nor bookstorectl in " + file,
                               "dpkg-deb -f " + packages.back() + " Package | grep -qxE 'bookstore(d|ctl)'"});
    }
    // A repetition on the same day keeps the backup that the former release has made.
    const std::string backup = std::string(top_folder) + "/before-" +
                               fs::path(options.arguments[1]).stem().string() + "-" +
                               local_day(static_cast<double>(std::time(nullptr))) + ".shop";
    std::string command = "test -e " + shell_word(backup) +
                          " || bookstorectl --config=" + shell_word(config.file.string()) + " backup " +
                          shell_word(backup);
    if (config.client_cert_auth)
        command += " --cert=" + shell_word(config.tls.certificate.string()) +
                   " --key=" + shell_word(config.tls.key.string());
    UpgradeWay way = is_below_floor ? UpgradeWay::all_at_once : UpgradeWay::host_by_host;
    if (fs::exists(stopped_upgrade_note)) way = UpgradeWay::resumed;
    append_steps(plan, steps_to_upgrade(config.replicas, boost::join(packages, " "), command, way));
    // A single host that boots without its data would open a new, empty shop.
    if (hosts_in(config.replicas).size() == 1 && with_safe_keys(text, {}, false) != text) {
        text = with_safe_keys(text, {}, false);
        append_steps(plan, steps_to_reconfigure(config.replicas, true));
    }
    std::string advice = "Later, remove the backup " +
                         (way == UpgradeWay::resumed ? "in " + std::string(top_folder) : backup) + ".\n";
    const base::WallTime end = end_of_certificates(config);
    if (end != net::no_expiry && can_replace_certificates(config))
        add_new_certificates(config, hosts_in(config.replicas), plan);
    else if (end != net::no_expiry)
        advice += "The certificates end on " + base::to_iso8601(end).substr(0, 10) +
                  ". If init has made them, put its ca-key.pem and ca.pem into the folder\nbookstore, and "
                  "run bookstorectl host tls --run.\n";
    if (recorded_entrance(config.file)) // in another directory, because this command has locked its own
        plan.steps.push_back({this_machine, "renews the files of the entrance",
                              "(cd " + std::string(top_folder) + " && bookstorectl --config=" +
                                  shell_word(fs::absolute(config.file)) + " host entrance --run" +
                                  (options.has("ssh-user") ? " --ssh-user=" + ssh_user(options) : "") + ")"});
    return advice;
}

/// Adds the steps for the entrance, if there is one, and returns advice. Another domain changes `text`.
awaitable<std::string> plan_entrance(Context& context, const cluster::Config& config,
                                     const HostChange& change, std::string& text, HostPlan& plan) {
    const Options& options = context.options;
    const bool is_named = options.arguments.front() == "entrance";
    auto recorded = recorded_entrance(config.file);
    // A host that removes itself has lost its record before the others get their files.
    if (!recorded && !change.leaving.empty() && options.has("run"))
        recorded =
            recorded_entrance(fs::path(top_folder) / frontend_hosts(change.after)[0] / "bookstored.conf");
    const auto entrance =
        choose_entrance(recorded, options.setting("domain"), options.setting("shared-address"));
    if (is_named && !entrance) throw UsageError("--domain is missing: this host has no entrance yet");
    const std::string shared_address = entrance ? entrance->shared_address : "";
    if (is_named || !change.joining.empty())
        co_await require_distinct_hosts(context, hosts_in(change.before), change.joining, shared_address);
    if (!entrance) co_return "";
    const std::string url = "https://" + entrance->domain;
    const bool moves = recorded && recorded->domain != entrance->domain;
    if (is_named && options.has("domain") && (moves || options.has("run") || change.needs_restart)) {
        text = with_configured_value(text, "checkout.url", url);
        append_steps(plan, steps_to_reconfigure(change.after, true));
    } else if (!config.checkout.url.empty() && config.checkout.url != url) {
        context.warn("links in mails lead to [checkout] url = " + config.checkout.url + ", not to " +
                     entrance->domain);
    }
    add_entrance(config, change, *entrance, plan);
    co_await add_dns_check(context, change, *entrance, plan);
    co_return dns_advice(*entrance, frontend_hosts(change.after)) + "\n" + move_advice(recorded, *entrance);
}

awaitable<void> print_or_run(Context& context, HostPlan& plan, std::vector<std::string> hosts) {
    if (!context.options.has("run")) {
        fs::rename(planned_config + ".new", planned_config);
        co_return print_plan(context, plan, "The folder bookstore has the hosts' files, secrets included.");
    }
    // Only after the checks, because this file makes other changes wait.
    const std::string note = "mv " + planned_config + ".new " + planned_config;
    plan.steps.insert(plan.steps.begin(), HostStep{this_machine, "notes the change", note});
    co_await run_plan(context, plan);
    fs::remove(planned_config);
    fs::remove_all(planned_secrets);
    for (const std::string& host : hosts)
        fs::remove_all(fs::path(top_folder) / host);
    if (context.json())
        context.print_json({{"hosts", json::array(hosts.begin(), hosts.end())}});
    else
        context.out << "Done. The shop runs on " << boost::join(hosts, ", ") << ".\n";
}

awaitable<int> change_hosts(Context& context, const std::string& action) {
    const std::unique_ptr<FILE, int (*)(FILE*)> lock(std::fopen(".", "re"), &std::fclose);
    if (lock && ::flock(::fileno(lock.get()), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        throw CommandFailed("another bookstorectl host runs in this directory; wait until it has ended");
    std::vector files{read_shared(context.options.config, "bookstored.conf")};
    const cluster::Config config = read_cluster_config(context.options);
    HostChange change = choose_change(context.options, config);
    std::string text = text_with(config, change.after);
    const MemberComparison shop = co_await require_current_file(context, config, change);
    // These give every host this file, which may have missed a removal.
    if (change.is_run && (action == "tls" || action == "entrance" || action == "configure") && shop.known &&
        !shop.difference.empty())
        throw CommandFailed("the shop differs from " + config.file.string() + ": " +
                            printable(shop.difference));
    HostPlan plan;
    if (!shop.known && change.after != config.replicas)
        plan.checks.push_back({this_machine, "finds no running shop", "false"});

    fs::create_directory(top_folder);
    fs::permissions(top_folder, fs::perms::owner_all);
    std::string advice = add_safe_defaults(context.options, config, change, text, plan);
    advice += add_checkout(context.options, config, change, text);
    if (!change.joining.empty() || !change.leaving.empty()) append_steps(plan, steps_to_change(change));
    if (action == "tls") {
        append_steps(plan, steps_to_reconfigure(config.replicas, false));
    } else if (action == "configure") {
        add_configure(config, plan);
        if (const fs::path& tokens = config.admin_secret_file; is_beside(config, tokens))
            files.push_back(read_shared(tokens, tokens.filename()));
    } else if (action == "localhost") {
        boost::replace_all(text, "\n" + localhost_note + "\n", "");
        const std::string unit = "bookstored@frontend-" + std::to_string(config.ids(Role::frontend).front());
        plan.checks.push_back({this_machine, "is not the shop's host", "systemctl is-enabled " + unit});
        append_steps(plan, steps_to_reconfigure(change.after, false));
    } else if (action == "upgrade") {
        advice += add_upgrade(context.options, config, shop.is_below_floor, text, plan);
    } else {
        advice += co_await plan_entrance(context, config, change, text, plan);
    }
    add_host_checks(config, change, text, shop.release, plan);
    for (const std::string& host : change.joining)
        write_new_host(context, config, host, text);
    files.front().planned = text;
    add_shared_files(config, files, change, plan);
    write_file(planned_config + ".new", text, fs::status(config.file).permissions());
    if (!change.leaving.empty()) advice += removed_host_advice;
    co_await print_or_run(context, plan, hosts_in(change.after));
    for (const std::string& host : change.leaving)
        if (change.is_run) fs::remove(move_note(config, host)); // the move is taken back
    if (!context.json()) context.out << advice;
    co_return 0;
}

struct HostAction {
    std::string_view name;
    std::size_t arguments_min, arguments_max;
    std::string_view options; ///< each between blanks
};

constexpr HostAction host_actions[] = {
    {"add", 1, hosts_max, " run roles own-name no-tls domain shared-address "},
    {"remove", 1, hosts_max, " run "},
    {"replace", 1, 2, " run own-name no-tls "},
    {"localhost", 0, 0, " run "},
    {"entrance", 0, 0, " run domain shared-address "},
    {"configure", 0, 0, " run "},
    {"tls", 0, 0, " run "},
    {"upgrade", 1, 2, " run "},
    {"wait", 0, 0, " wait ready "},
};

awaitable<int> run_host_command(Context& context) {
    const Options& options = context.options;
    const std::string& name = options.arguments.front();
    const auto* action = std::ranges::find(host_actions, name, &HostAction::name);
    const std::size_t count = options.arguments.size() - 1;
    if (action == std::end(host_actions) || count < action->arguments_min || count > action->arguments_max)
        throw UsageError("host " + boost::join(options.arguments, " ") +
                         ": allowed is add NAME..., remove NAME..., replace OLD [NEW], entrance, configure, "
                         "tls, localhost, "
                         "upgrade DEB... or wait");
    ssh_user(options);
    for (const auto& setting : options.settings)
        if (setting.first != "ssh-user" && !boost::contains(action->options, " " + setting.first + " "))
            throw UsageError("--" + setting.first + ": not allowed with host " + name);
    if (options.config.empty())
        throw UsageError("--config is missing: run this on a host of the shop, or name its configuration");
    if (name == "wait") co_return co_await wait_for_members(context);
    const cluster::Config config = read_cluster_config(options);
    const auto move = choose_move(options, config);
    if (!move) co_return co_await change_hosts(context, name);
    co_await move_shop(context, config, *move);
    co_return 0;
}

constexpr CommandOption host_options[] = {
    run_option,
    ssh_user_option,
    {"roles", "ROLE,...", "With add: the processes of each new host."},
    {"own-name", "NAME", "With add or replace, from localhost: this host's name."},
    no_tls_option,
    {"domain", "NAME", "With add or entrance: the shop's name for customers."},
    {"shared-address", "IP",
     "With add or entrance: a free address that moves to a\nhost that works, or none."},
    {"wait", "SECONDS", "With wait: gives up after this time: 600."},
    {"ready", "", "With wait: also until the shop is whole; see status."},
};

} // namespace

const Command host_command{
    .name = "host",
    .synopsis = "ACTION [NAME...]",
    .summary = "Grows, shrinks, repairs or upgrades a running shop.",
    .details =
        "`host add NAME...` gives each a frontend, and a replica of each group that has fewer than five.\n"
        "  A shop of one host gets TLS.\n"
        "`host remove NAME...` retires hosts, also dead ones.\n"
        "`host replace OLD [NEW]` puts NEW in the place of OLD. Without NEW, OLD was reinstalled.\n"
        "  If OLD is the only host, the shop moves: it sells on both until the domain leads to NEW.\n"
        "`host localhost` lets the only host of a shop listen on localhost alone.\n"
        "`host entrance` sets up Caddy and keepalived, or changes the domain or the shared address.\n"
        "`host configure` gives all hosts this one's configuration, admin tokens, and secrets for Stripe and "
        "mail.\n"
        "`host tls` switches TLS on between the hosts, or renews their certificates.\n"
        "`host upgrade DEB...` takes a backup, and installs the packages on one host after the other.\n"
        "  A shop from before release 0.6.0 stops meanwhile.\n"
        "`host wait` returns when the members of the shop are those of this host's configuration.\n"
        "\nRun it as root on a host of the shop. It writes files to the folder bookstore, and prints the\n"
        "commands that apply them. With --run it checks all hosts over ssh, and then runs the commands.\n"
        "If it is interrupted, repeat it in the same folder.\n"
        "\nExit status: 0 done; 1 refused, or the change is not complete; 2 bad usage.\n",
    .options = host_options,
    .arguments_min = 1,
    .arguments_max = 1 + hosts_max,
    .run = &run_host_command,
};

} // namespace bookstore::ctl
