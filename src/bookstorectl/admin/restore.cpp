#include <algorithm>
#include <filesystem>
#include <set>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/following.hpp>
#include <bookstore/bookstorectl/offline/replacement.hpp>
#include <bookstore/bookstorectl/offline/restore.hpp>
#include <bookstore/cluster/config.hpp>
#include <bookstore/cluster/description.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/protocol/directory.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/staff_links.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/services/outside/network.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/admin/offsite.hpp"
#include "bookstorectl/hosts/plan.hpp"
#include "bookstorectl/hosts/safe_config.hpp"
#include "bookstorectl/replicas.hpp"

namespace bookstore::ctl {
namespace {

namespace fs = std::filesystem;

offline::RestoreTarget target_of(const cluster::Config& config, cluster::Role role, unsigned id) {
    const auto group = roles::Directory(config.replicas).group(role);
    return {group.name(), id, group.slots.size(), roles::supported_feature_level(config)};
}

/// Which replica of the group the backup becomes.
offline::RestoreTarget target_of(const Options& options) {
    const auto role = options.setting("role");
    if (!role) throw UsageError("--role is missing: allowed is catalog or order, or --host for a whole host");
    const auto group_role = parse_group_role("--role=", *role);
    const cluster::Config config = read_cluster_config(options);
    const auto& lines = config.of(group_role);
    const unsigned first = config.ids(group_role).front();
    const auto id = static_cast<unsigned>(options.number("id", first, 0, std::ssize(lines) - 1));
    if (cluster::is_retired(lines[id]))
        throw UsageError("--id=" + std::to_string(id) + ": is retired; allowed is another, such as " +
                         std::to_string(first));
    return target_of(config, group_role, id);
}

constexpr std::string_view rehearsal_note =
    "This is a rehearsal: the copy sends no mail and no webhook, and never calls Stripe.\n";

/// A running follower may begin a set at any time, and both groups must come from the same one.
std::string chosen_backup(const Options& options) {
    const std::string& argument = options.arguments[0];
    return argument == "-" && !options.has("until")
               ? argument
               : offline::choose_backup(argument, restored_until(options)).string();
}

cluster::Description description_in(const offline::BackupInput& input) {
    try {
        return cluster::parse_description(offline::description_of(input.file()));
    } catch (const std::runtime_error& failure) {
        throw CommandFailed(input.describe(failure));
    }
}

struct RestoredGroup : offline::Restored {
    std::string owner_link{}; ///< empty: there is none
};

/// Returns the owner's invitation link. A rehearsal ignores checkout.url, which leads to the real shop.
std::string owner_link_of(cluster::Config config, const std::string& code, bool rehearsal) {
    if (rehearsal) config.checkout.url.clear();
    for (const net::Endpoint& frontend : config.of(cluster::Role::frontend))
        if (!cluster::is_retired(frontend)) return roles::invitation_link(config, frontend, code);
    return {};
}

RestoredGroup restore_from(Context& context, const offline::BackupInput& input, const fs::path& directory,
                           offline::RestoreTarget target) {
    const cluster::Config config = read_cluster_config(context.options);
    if (const std::string saved = description_in(input).one("shop.currency");
        !saved.empty() && saved != config.currency)
        throw CommandFailed("the backup's prices are in " + printable(saved) + ", but " +
                            context.options.config.string() + " has " + config.currency +
                            "; set [shop] currency there");
    const std::string code =
        base::sha256_hex(single_host_files().at("secret")).substr(0, roles::secret_digits);
    if (!config.admin_secret_file.empty()) target.owner_code = roles::stored_hash_of(code);
    target.currency = config.currency;
    target.rehearsal = context.options.has("rehearsal");
    target.until_damage = context.options.has("until-damage");
    target.until = restored_until(context.options);
    RestoredGroup restored;
    try {
        restored = {offline::restore_backup(input.file(), directory, target)};
    } catch (const offline::DamagedLog& damage) {
        throw CommandFailed(std::string(damage.what()) +
                            ". To restore without the later changes, add --until-damage");
    } catch (const std::runtime_error& failure) {
        throw CommandFailed(input.describe(failure));
    }
    if (restored.has_owner_link) restored.owner_link = owner_link_of(config, code, target.rehearsal);
    if (restored.set.empty() || target.group != "order") return restored;
    if (!restored.loss.empty()) context.warn(restored.loss);
    (context.json() ? context.err : context.out)
        << restored.set.string() << ": replayed; the last change is of "
        << base::to_iso8601(restored.last_change) << "\n";
    return restored;
}

/// Prints `result` or `text`, with the owner's link if there is one.
void print_restored(Context& context, boost::json::object result, const std::string& text,
                    const std::string& owner_link) {
    if (!owner_link.empty()) result["owner_link"] = owner_link;
    if (context.json()) return context.print_json(result);
    context.out
        << text
        << "Gift cards have the balances of the backup: money that they have spent since is back on them.\n";
    if (!owner_link.empty())
        context.out
            << "All sign-ins have ended. When the shop serves, this link signs its owner in. It works "
               "once, within a day:\n\n    "
            << owner_link << "\n\n";
}

// A whole host

struct HostProcess {
    std::string name;                             ///< "catalog-0"
    std::optional<offline::RestoreTarget> target; ///< of the first replica of a group; the others start empty
};

std::vector<HostProcess> processes_on(const std::string& host, const cluster::Config& config,
                                      const std::vector<ReplicaAddress>& all) {
    const auto named = net::parse_endpoint(host, 1);
    std::vector<HostProcess> found;
    std::vector<std::string> hosts;
    for (const ReplicaAddress& process : all) {
        if (std::ranges::count(hosts, process.endpoint.host) == 0) hosts.push_back(process.endpoint.host);
        if (!named || process.endpoint.host != named->host) continue;
        found.push_back({process.role + "-" + std::to_string(process.id), std::nullopt});
        if (process.role != "frontend" &&
            &*std::ranges::find(all, process.role, &ReplicaAddress::role) == &process)
            found.back().target = target_of(config, parse_group_role("", process.role), process.id);
    }
    if (found.empty())
        throw UsageError("--host=" + host + ": no replica line names it; allowed are " +
                         boost::join(hosts, ", "));
    return found;
}

/// A restored replica would lose to a group that runs. Replicas that wait for it do not serve yet.
boost::asio::awaitable<void> require_group_stopped(Context& context, const std::vector<ReplicaAddress>& all,
                                                   std::string group) {
    const std::string secret = read_cluster_secret(context.options);
    for (const ReplicaAddress& replica : all) {
        if (replica.role != group) continue;
        ReplicaSnapshot probe(context, replica, secret);
        const std::optional<int> serves = co_await probe.rank();
        if (serves)
            throw CommandFailed(replica.name() + " still serves at " + net::to_string(replica.endpoint) +
                                (context.options.has("rehearsal")
                                     ? "; a rehearsal needs replica lines with addresses of its own"
                                     : "; first run systemctl stop bookstored.target on every host"));
    }
}

void require_no_real_data(const fs::path& directory) {
    if ((fs::exists(directory / "catalog") || fs::exists(directory / "order")) &&
        !fs::exists(directory / storage::rehearsal_mark))
        throw CommandFailed(
            directory.string() +
            ": has the data of a shop, which a rehearsal never replaces; use another host or folder");
}

/// systemd gives each data directory to the user of its unit.
void start_units(const std::vector<HostProcess>& processes) {
    std::vector<std::string> words{"systemctl", "enable", "--now", "--quiet"};
    for (const HostProcess& process : processes)
        words.push_back("bookstored@" + process.name);
    std::vector<char*> arguments(words.size() + 1, nullptr);
    std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
    pid_t child = 0;
    int status = 0;
    if (::posix_spawnp(&child, "systemctl", nullptr, nullptr, arguments.data(), environ) != 0 ||
        ::waitpid(child, &status, 0) != child || status != 0)
        throw CommandFailed("the data directories are ready, but this has failed: " +
                            boost::join(words, " "));
}

boost::asio::awaitable<int> restore_host(Context& context, std::string host) {
    const Options& options = context.options;
    const cluster::Config config = read_cluster_config(options);
    const auto all = co_await find_processes(context);
    const std::vector<HostProcess> processes = processes_on(host, config, all);
    const bool has_units = options.arguments.size() == 1, rehearsal = options.has("rehearsal");
    const fs::path top = fs::absolute(has_units ? "/var/lib/bookstored" : options.arguments[1]);
    std::vector<std::string> restored, empty;
    for (const HostProcess& process : processes) {
        (process.target ? restored : empty).push_back(process.name);
        if (process.target) co_await require_group_stopped(context, all, process.target->group);
        if (rehearsal) require_no_real_data(top / process.name);
    }
    std::optional<offline::BackupInput> input;
    std::set<std::string> urls;
    if (!restored.empty()) {
        input.emplace(chosen_backup(options));
        urls = {config.checkout.url, description_in(*input).one("checkout.url")};
    }
    for (const std::string& url : urls)
        co_await require_url_silent(context, url, config.of(cluster::Role::frontend));

    offline::Replacement replacement(base::to_iso8601(context.scheduler.wall_now()));
    std::string owner_link, text;
    bool is_checked = false;
    for (const HostProcess& process : processes) {
        const fs::path staged = replacement.add(top / process.name);
        if (auto target = process.target; target && input) {
            target->is_checked = std::exchange(is_checked, true);
            owner_link += restore_from(context, *input, staged, *target).owner_link;
        }
        if (rehearsal) offline::mark_rehearsal(staged);
        text +=
            process.name + (process.target ? ": restored" : ": empty") + (has_units ? ", started\n" : "\n");
    }
    const std::vector<std::string> moved = replacement.commit();
    if (has_units) start_units(processes);
    if (rehearsal) (context.json() ? context.err : context.out) << rehearsal_note;
    for (const std::string& directory : moved)
        text += directory + ": has the former data; remove it when the audit is clean\n";
    text += std::string(has_units ? "" : "Start these processes. ") +
            "The shop serves when this is done on a majority of its hosts.\n";
    print_restored(context,
                   {{"restored", boost::json::array(restored.begin(), restored.end())},
                    {"empty", boost::json::array(empty.begin(), empty.end())},
                    {"moved", boost::json::array(moved.begin(), moved.end())}},
                   text, owner_link);
    co_return 0;
}

/// The folder of the second argument gets the configuration, too.
boost::asio::awaitable<int> restore_into_bare_folder(Context& context, std::string host, fs::path stored) {
    Options options = context.options;
    const offline::BackupInput input(chosen_backup(options));
    options.arguments[0] = input.file();
    options.config = fs::absolute(options.arguments[1]) / "bookstored.conf";
    co_await configure_from_backup(context, input.file(), host, options.config.parent_path(), stored);
    options.shop = cluster::read_for_client(options.config);
    Context configured = context.with(options, context.http);
    co_return co_await restore_host(configured, host);
}

/// `stored`: OffsiteCopy::files(), or empty.
boost::asio::awaitable<int> restore_file(Context& context, fs::path stored) {
    const Options& options = context.options;
    const auto& arguments = options.arguments;
    const std::optional<std::string> host = options.setting("host"), hosts = options.setting("hosts");
    if ((host || hosts) && (options.has("role") || options.has("id")))
        throw UsageError("--host: allowed without --role and --id, which the configuration gives");
    if (hosts ? host || arguments.size() > 1
              : options.has("run") || options.has("ssh-user") || options.has("shared-address") ||
                    options.has("no-tls"))
        throw UsageError("--hosts: allowed without --host and DIR; --run, --ssh-user, --no-tls and "
                         "--shared-address need it");
    if (host && !options.config.empty()) co_return co_await restore_host(context, *host);
    if (host && arguments.size() > 1) co_return co_await restore_into_bare_folder(context, *host, stored);
    if (host) throw UsageError("--config is missing; on a bare host, use --hosts=localhost --run");
    if (hosts) {
        std::vector<std::string> names;
        boost::split(names, *hosts, [](char c) { return c == ','; });
        co_await restore_on_bare_hosts(context, parse_hosts(names), stored);
        co_return 0;
    }
    if (arguments.size() < 2)
        throw UsageError("restore: an argument is missing; allowed is FILE --hosts=A,B,C, FILE --host=NAME, "
                         "or FILE DIR --role=ROLE");
    offline::RestoreTarget target = target_of(context.options);
    target.shop_id = co_await ask_shop_id(context, target.group);
    const auto restored =
        restore_from(context, offline::BackupInput(chosen_backup(context.options)), arguments[1], target);
    if (context.options.has("rehearsal"))
        (context.json() ? context.err : context.out)
            << rehearsal_note << "Its other processes, also frontends, need an empty file "
            << storage::rehearsal_mark << " in their data directories.\n";
    print_restored(
        context,
        {{"group", target.group},
         {"node", restored.node},
         {"generation", restored.generation},
         {"version", restored.version},
         {"unrecorded", restored.unrecorded}},
        arguments[1] + ": node " + restored.node + " is the " + target.group + " group, generation " +
            std::to_string(restored.generation) + ", at version " + std::to_string(restored.version) + "\n" +
            std::to_string(restored.unrecorded) +
            " orders are written again when both groups run.\nStart this replica's process. Start "
            "every other replica of the group on an empty data directory with --first-start=0:\ndo "
            "not restore those. The group serves when a majority of its replicas has joined.\n",
        restored.owner_link);
    co_return 0;
}

boost::asio::awaitable<int> restore(Context& context) {
    Options options = context.options;
    if (!options.has("offsite")) {
        if (options.arguments.empty())
            throw UsageError("restore: an argument is missing; allowed is FILE, or --offsite=REPOSITORY");
        if (options.has("snapshot")) throw UsageError("--snapshot: allowed only with --offsite");
        co_return co_await restore_file(context, fs::path());
    }
    if (options.arguments.size() > 1 || options.has("until") ||
        !(options.has("hosts") || options.has("host") || options.has("role")))
        throw UsageError("--offsite: allowed without FILE and --until, and with --hosts, --host or --role");
    OffsiteCopy copy;
    co_await fetch_offsite(context, copy);
    context.err << "The off-site backup is " << printable(copy.backup.filename().string())
                << ", in the snapshot " << printable(copy.snapshot) << ".\n";
    options.arguments.insert(options.arguments.begin(), copy.backup);
    Context with_file = context.with(options, context.http);
    co_return co_await restore_file(with_file, copy.files());
}

constexpr CommandOption restore_options[] = {
    offsite_source_option,
    snapshot_option,
    {"hosts", "A,B,C", "Bare hosts for the whole shop."},
    run_option,
    ssh_user_option,
    no_tls_option,
    {"shared-address", "IP", "With --hosts: another one than the backup's, or none."},
    {"host", "NAME", "This host, as the replica lines name it."},
    {"role", "ROLE", "catalog or order."},
    {"id", "N", "Which replica of it: the first that is not retired."},
    {"rehearsal", "", "The copy sends no mail or webhook, and never calls\nStripe."},
    {"shop-is-gone", "", "Restores although the shop's url redirects or refuses."},
    {"until", "TIME", "What a following backup had then, such as\n2026-01-31T12:00:00Z."},
    {"until-damage", "", "Takes the intact beginning of a following backup."},
};

} // namespace

std::optional<base::WallTime> restored_until(const Options& options) {
    const auto text = options.setting("until");
    if (!text) return std::nullopt;
    const auto time = parse_time_with_zone(*text);
    if (!time)
        throw UsageError("--until=" + *text +
                         ": allowed is a time such as 2026-01-31T12:00:00Z or 2026-01-31T13:00:00+01:00");
    return time;
}

boost::asio::awaitable<void> require_url_silent(Context& context, std::string url,
                                                std::vector<net::Endpoint> own_frontends) {
    if (url.empty() || context.options.has("rehearsal")) co_return;
    const auto network = outside::make_curl_network(context.scheduler);
    constexpr base::Duration answer_time = base::seconds(12); // Caddy waits for a frontend for up to 8 s
    outside::HttpCall call{http::Verb::get, url + "/healthz?entrance"};
    const outside::Reply alive = co_await network->call(call, context.scheduler.now() + answer_time);
    // A redirect, a login or a check for robots may have the shop behind it.
    if ((alive.status / 100 == 3 || alive.status == 401 || alive.status == 403 || alive.status == 429) &&
        !context.options.has("shop-is-gone"))
        throw CommandFailed(printable(url) + " answers with status " + std::to_string(alive.status) +
                            ", so the shop may still run there. To try the backup, add --rehearsal. If the "
                            "shop is stopped or lost, add --shop-is-gone");
    if (alive.status != 200 || alive.body != "ok\n") co_return;
    call.url = url + "/v1/shop/ready";
    const outside::Reply ready = co_await network->call(call, context.scheduler.now() + answer_time);
    for (const net::Endpoint& frontend : own_frontends) {
        if (ready.status != 503 || cluster::is_retired(frontend)) continue;
        const auto answer = co_await context.get(frontend, "/healthz", base::seconds(2));
        if (answer) co_return;
    }
    throw CommandFailed("the shop still answers at " + printable(url) +
                        ", and a second one would mail its customers and refund their payments. To try the "
                        "backup, add --rehearsal. To replace the shop, first stop it");
}

const Command restore_command{
    .name = "restore",
    .synopsis = "FILE [DIR]",
    .summary = "Restores a shop, a host or one replica from a backup.",
    .details =
        "--hosts and --host refuse while the shop answers at its url, unless they make a rehearsal. A "
        "restored\n"
        "catalog ends all sign-ins of the staff, and the command prints a new link for the owner.\n"
        "\nWith --hosts, on any machine: makes a shop of hosts that have only the packages. The "
        "configuration\n"
        "comes from the backup FILE, the cluster's secrets are new, and other missing ones are named. "
        "Without\n"
        "--run it prints the steps. --host does the same for this host alone, if it has no configuration.\n"
        "\nWith --host, on each host of a stopped shop: moves the data directories of its processes away,\n"
        "restores the first replica of each group from the backup FILE if it is on this host, and starts "
        "the\n"
        "units. Other hosts do not read FILE. With DIR in the place of /var/lib/bookstored, nothing is "
        "started.\n"
        "\nWith --role: verifies FILE and writes it into DIR, which must be empty. DIR becomes the data "
        "directory\n"
        "of one catalog or order replica of the shop in --config: the only member of its group, at the\n"
        "version of the backup. Restore one replica of each role, and start the others on empty directories\n"
        "with --first-start=0: they join it, and it serves when they are a majority. Replicas that were all\n"
        "restored sell nothing until you keep one. If the command is interrupted, DIR has everything or "
        "nothing.\n"
        "The catalog takes over the orders that are newer than its copy. The journal goes on with\n"
        "shop.restored, and with higher numbers than it has ever used.\n"
        "FILE may be -, the standard input; it is copied to $TMPDIR or /var/tmp meanwhile. When root runs "
        "the\n"
        "command, the files belong to the owner of DIR.\n"
        "FILE may also be the folder of backup --follow, or one set in it. The changes after the backup\n"
        "are then restored, too. With --offsite, the secrets of Stripe and mail come from the repository.\n"
        "\nExit status: 0 done; 1 refused, or the backup is damaged; 2 bad usage.\n",
    .options = restore_options,
    .arguments_max = 2,
    .run = &restore,
};

} // namespace bookstore::ctl
