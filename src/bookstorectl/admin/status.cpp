#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>

#include <bookstore/protocol/heartbeat.hpp>

#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using roles::find_member, roles::member_or_default;
namespace json = boost::json;

/// The time limit for each process's answer. A paused process delays the output by this much.
constexpr base::Duration answer_time_max = base::seconds(3);

/// The answer of /v1/status comes from a frontend of any version: members that are missing are shown as "-".
std::string text(const json::value& from, std::string_view name) {
    if (const auto number = find_member<std::uint64_t>(from, name)) return std::to_string(*number);
    return printable(find_member<std::string>(from, name).value_or("-"));
}

std::string show_state(const std::string& state, const Style& style) {
    if (state == "up") return style.green(state);
    return state == "down" ? style.red(state) : style.yellow(state);
}

/// When state and log were last verified on disk: the earlier of both, to the minute.
std::string show_verified(const json::value& replica, const Style& style) {
    const auto verified = member_or_default<json::value>(replica, "verified");
    if (!verified.is_object()) return "";
    if (!member_or_default<std::string>(replica, "damage").empty()) return style.red("damaged");
    const auto state = text(verified, "state");
    const auto log = text(verified, "log");
    if (state.size() != 24 || log.size() != 24) return "not yet";
    auto earlier = std::min(state, log).substr(0, 16);
    earlier[10] = ' ';
    return earlier;
}

std::string place_of(const json::value& replica) {
    return text(replica, "role") + text(replica, "version");
}

/// The role and version at which running replicas have different digests.
std::set<std::string> find_disagreements(const json::array& replicas) {
    std::map<std::string, std::set<std::string>> digests;
    for (const json::value& replica : replicas)
        if (text(replica, "state") == "up") digests[place_of(replica)].insert(text(replica, "digest"));
    std::set<std::string> found;
    for (const auto& [place, seen] : digests)
        if (seen.size() > 1) found.insert(place);
    return found;
}

std::string show_replicas(const json::array& replicas, const Style& style) {
    TextTable table({{"ROLE", Align::left},
                     {"ID", Align::right},
                     {"ADDRESS", Align::left},
                     {"STATE", Align::left},
                     {"LEADER", Align::left},
                     {"VERSION", Align::right},
                     {"DIGEST", Align::left},
                     {"VERIFIED", Align::left},
                     {"LAST SEEN", Align::left}});
    const auto disagreements = find_disagreements(replicas);
    for (const json::value& replica : replicas) {
        const std::string state = text(replica, "state"), digest = text(replica, "digest");
        const std::string seen = text(replica, "last_seen"); // "2026-01-31T12:00:00.000Z"
        const bool leads = member_or_default<bool>(replica, "leader");
        const bool agrees = state != "up" || !disagreements.contains(place_of(replica));
        table.add({text(replica, "role"), text(replica, "id"), text(replica, "address"),
                   show_state(state, style), leads ? style.cyan("leader") : "", text(replica, "version"),
                   agrees ? digest : style.red(digest + " differs"), show_verified(replica, style),
                   seen.size() == 24 ? seen.substr(11, 8) : seen});
    }
    return table.text(style);
}

/// Problems that an operator must solve, one per line.
std::string show_problems(const json::array& replicas, const Style& style) {
    std::string out;
    for (const json::value& replica : replicas) {
        const auto show = [&](std::string_view member, const std::string& what) {
            const auto problem = printable(member_or_default<std::string>(replica, member));
            if (problem.empty()) return;
            out +=
                style.red(text(replica, "role") + " " + text(replica, "id") + " " + what + ": " + problem) +
                "\n";
        };
        show("damage", "has a damaged disk");
        show("shortage", "accepts no writes");
        for (const auto& stuck : member_or_default<std::vector<std::string>>(replica, "stuck"))
            out +=
                style.red(text(replica, "role") + " " + text(replica, "id") + ": " + printable(stuck)) + "\n";
    }
    return out;
}

std::string show_group(const json::value& group, const Style& style) {
    std::string slots;
    for (const json::value& slot : member_or_default<json::array>(group, "without_voter"))
        slots += (slots.empty() ? "" : ", ") + text(slot, "slot") + " (" + text(slot, "address") + ")";
    const std::string name = "the " + text(group, "group") + " group";
    std::string out;
    if (!slots.empty()) out += style.yellow(name + " is degraded: no voter in slot " + slots) + "\n";
    if (const auto change = member_or_default<json::value>(group, "change"); change.is_object())
        out += (text(change, "state") == "refused"
                    ? style.red(name + " refuses a change: " + text(change, "detail"))
                    : style.yellow(name + " is changing: " + text(change, "detail"))) +
               "\n";
    const std::string processes =
        printable(boost::join(member_or_default<std::vector<std::string>>(group, "files_differ"), ", "));
    if (!processes.empty())
        out +=
            style.yellow("the replica lines of " + processes + " differ from the members of " + name) + "\n";
    return out;
}

/// During an upgrade: which processes run which version. Otherwise nothing.
std::string show_versions(const json::array& replicas, const Style& style) {
    std::map<std::string, std::string> processes;
    for (const json::value& replica : replicas) {
        if (text(replica, "state") == "down" || !find_member<std::string>(replica, "program")) continue;
        auto& list = processes[text(replica, "program")];
        list += (list.empty() ? "" : ", ") + text(replica, "role") + " " + text(replica, "id");
    }
    std::string out;
    if (processes.size() > 1)
        for (const auto& [version, list] : processes)
            out += style.yellow("version " + version + ": " + list) + "\n";
    return out;
}

std::string show_findings(const json::array& findings, const Style& style) {
    std::string out;
    for (const json::value& finding : findings) {
        const std::string severity = text(finding, "severity");
        out += (severity == "error" ? style.red(severity) : style.yellow(severity)) + ": " +
               text(finding, "where") + ": " + text(finding, "problem") + "\n";
    }
    return out.empty() ? out
                       : "\n" + out +
                             "Findings can be some seconds old. bookstorectl doctor checks anew, and names "
                             "the remedies.\n";
}

std::string show_cache(const json::value& cache) {
    const auto count = [&](std::string_view name) { return member_or_default<std::uint64_t>(cache, name); };
    const std::uint64_t hits = count("hits"), reads = hits + count("misses");
    const std::string rate = reads == 0 ? "no reads yet" : std::to_string(100 * hits / reads) + " % hits";
    return "cache: " + rate + " (" + std::to_string(hits) + " of " + std::to_string(reads) + "), " +
           std::to_string(count("entries")) + " entries, " +
           std::to_string((count("bytes") + 1'023) / 1'024) + " KiB, " +
           std::to_string(count("invalidations")) + " invalidations, " + std::to_string(count("evictions")) +
           " evictions, " + std::to_string(count("lease_losses")) + " lease losses\n";
}

std::string show_status(const json::value& status, const Style& style) {
    const json::array& replicas = status.at("replicas").as_array();
    const auto frontend = find_member<json::value>(status, "frontend");
    std::string out = style.bold(frontend ? "The shop as " + text(*frontend, "address") + " sees it"
                                          : "No frontend answers. The shop as each process sees itself") +
                      "\n" + show_replicas(replicas, style) + show_problems(replicas, style);
    for (const json::value& group : member_or_default<json::array>(status, "groups"))
        out += show_group(group, style);
    out += show_versions(replicas, style);
    std::string switches;
    for (const json::value& name : member_or_default<json::array>(status, "unsafe"))
        switches += (switches.empty() ? "" : ", ") + printable(std::string_view(name.as_string()));
    if (!switches.empty()) out += style.red("UNSAFE, for measurement only: " + switches) + "\n";
    for (const json::value& breaker : member_or_default<json::array>(status, "tie_breakers"))
        out += "tie-breaker of the " + text(breaker, "group") + " group: " + text(breaker, "address") + "\n";
    if (find_member<std::string>(status, "shop_id")) out += "shop id: " + text(status, "shop_id") + "\n";
    if (const auto cache = find_member<json::value>(status, "cache")) out += show_cache(*cache);
    return out + show_findings(member_or_default<json::array>(status, "findings"), style);
}

/// Formats the summary, followed by an indented line for each entry of `missing`. Scripts parse those lines.
std::string show_missing(const std::vector<std::string>& missing, const std::set<std::string>& absent,
                         const Style& style) {
    const std::string without = " without " + boost::join(absent, ", ");
    if (missing.empty())
        return style.green(absent.empty() ? "The shop is whole."
                                          : "The shop would go on selling" + without + ".") +
               "\n";
    std::string out =
        style.red(absent.empty() ? "The shop is not whole:" : "The shop would not sell" + without + ":") +
        "\n";
    for (const std::string& reason : missing)
        out += "  " + printable(reason) + "\n";
    return out;
}

/// A frontend without a lease may be cut off. Its status then shows a healthy shop as down.
bool lacks_lease(const json::value& status) {
    return find_member<bool>(member_or_default<json::value>(status, "lease"), "live") == false;
}

/// Returns a frontend's status, updated with the state that each process has just reported. The frontend's
/// own view may be stale, because it learns of a change only at its next heartbeat.
json::object current_status(const Context& context, const std::vector<ReplicaAddress>& processes,
                            const findings::Facts& facts, const std::set<std::string>& absent) {
    const auto rank = [&](const findings::Process& one) {
        return std::tuple(one.status.is_object(), !lacks_lease(one.status),
                          std::ranges::contains(context.options.endpoints, one.endpoint));
    };
    const json::value& best = std::ranges::max_element(facts.processes, {}, rank)->status;
    json::object status = best.is_object() ? best.get_object() : json::object();
    const auto seen = member_or_default<json::array>(best, "replicas");

    json::array& replicas = status["replicas"].emplace_array();
    for (const auto& [address, process] : std::views::zip(processes, facts.processes)) {
        const auto* known = std::ranges::find(seen, address.instance(), [](const json::value& one) {
            return text(one, "role") + "-" + text(one, "id");
        });
        json::object row{
            {"role", address.role}, {"id", address.id}, {"address", net::to_string(address.endpoint)}};
        if (known != seen.end())
            row = known->as_object();
        else if (process.failure.empty())
            row["version"] = static_cast<std::uint64_t>(
                findings::total(process, "bookstored_raft_applied_index", address.role));
        row["state"] = !process.failure.empty() ? "down" : process.unready.empty() ? "up" : "resyncing";
        row["leader"] = findings::leader_of(facts, address.role) == &process;
        replicas.push_back(std::move(row));
    }

    const auto missing =
        absent.empty() ? findings::find_missing(facts) : findings::find_missing_without(facts, absent);
    status["whole"] = findings::find_missing(facts).empty();
    status["missing"] = json::array(missing.begin(), missing.end());
    return status;
}

/// Returns the processes that --without names. "catalog-leader" and "order-leader" mean the current leaders.
std::set<std::string> absent_processes(const Options& options, const findings::Facts& facts) {
    std::vector<std::string> names;
    if (const auto given = options.setting("without"))
        boost::split(names, *given, [](char c) { return c == ','; });
    std::set<std::string> absent;
    for (const std::string& name : names) {
        if (name == "catalog-leader" || name == "order-leader") {
            const findings::Process* leader = findings::leader_of(facts, name.substr(0, name.find('-')));
            absent.insert(leader != nullptr ? leader->name
                                            : name); // a group without a leader can spare no voter
        } else if (std::ranges::contains(facts.processes, name, &findings::Process::name)) {
            absent.insert(name);
        } else {
            const auto all = facts.processes | std::views::transform(&findings::Process::name) |
                             std::ranges::to<std::vector>();
            throw UsageError("--without: '" + name + "' is no process; allowed are " +
                             boost::join(all, ", ") + ", catalog-leader and order-leader, between commas");
        }
    }
    return absent;
}

/// Gets a fresh status from a frontend. The frontend polls the processes, so this host needs no route to
/// them.
awaitable<json::object> ask_frontend(Context& context) {
    auto request = request_to(http::Verb::get, "/v1/status");
    request.headers.emplace_back("Cache-Control", "no-cache");
    for (std::size_t asked = 1;; ++asked) {
        const http::Response response = co_await context.shop.send(request, Repeat::always);
        require_success(response);
        json::object status = with_json(response, [](const json::value& answer) {
            answer.at("replicas").as_array();
            return answer.as_object();
        });
        status.emplace("missing", json::array{"this frontend's release cannot tell; add --config"});
        if (!lacks_lease(status) || asked == context.shop.endpoint_count()) co_return status;
        context.shop.prefer_next();
    }
}

struct ShownStatus {
    std::string text;
    bool is_good = false; ///< the shop is whole, or can spare the processes of --without
};

awaitable<ShownStatus> read_status(Context& context) {
    json::value status;
    std::set<std::string> absent;
    if (context.options.config.empty() && !context.options.has("without")) {
        status = co_await ask_frontend(context);
    } else {
        const auto processes = co_await find_processes(context);
        if (processes.empty()) throw CommandFailed("the shop names no process");
        const base::Duration time = std::min<base::Duration>(context.options.timeout, answer_time_max);
        const findings::Facts facts = co_await ask_processes(context, processes, time);
        absent = absent_processes(context.options, facts);
        status = current_status(context, processes, facts, absent);
    }

    const auto missing = member_or_default<std::vector<std::string>>(status, "missing");
    if (context.json()) co_return ShownStatus{serialize(status) + "\n", missing.empty()};
    co_return ShownStatus{show_status(status, context.style) + "\n" +
                              show_missing(missing, absent, context.style),
                          missing.empty()};
}

/// Overwrites the previous display: starts at the top left corner and clears what is left of each line.
std::string in_place(const std::string& text) {
    return "\x1b[H" + boost::replace_all_copy(text, "\n", "\x1b[K\n") + "\x1b[J";
}

awaitable<int> watch(Context& context, base::Duration interval, std::int64_t count) {
    if (context.live()) context.out << "\x1b[2J";
    for (std::int64_t shown = 1;; ++shown) {
        std::string text;
        try {
            text = (co_await read_status(context)).text;
        } catch (const CommandFailed& e) {
            text = context.style.red(e.what()) + "\n";
        }
        context.out << (context.live() ? in_place(text) : text) << std::flush;
        if (shown == count || !context.out) co_return 0; // the reader of a pipe may be gone
        const bool interrupted = co_await context.interruption.sleep(interval);
        if (interrupted) co_return 0;
        if (!context.interactive && !context.json()) context.out << "\n";
    }
}

awaitable<int> status(Context& context) {
    const base::Duration interval = context.options.duration("interval", base::seconds(1));
    const std::int64_t count = context.options.number("count", 0, 1, 1'000'000'000);
    if (context.options.has("watch")) co_return co_await watch(context, interval, count);

    const base::TimePoint deadline = context.scheduler.now() + context.options.duration("wait", {});
    for (;;) {
        const bool is_last = context.scheduler.now() >= deadline;
        try {
            const ShownStatus shown = co_await read_status(context);
            if (shown.is_good || is_last) {
                context.out << shown.text;
                co_return shown.is_good ? 0 : 1;
            }
        } catch (const CommandFailed&) { // a frontend may still be starting
            if (is_last) throw;
        }
        co_await pause_between_polls(context);
    }
}

constexpr CommandOption status_options[] = {
    {"wait", "SECONDS", "Waits this long at most for the exit status 0."},
    {"without", "NAME,...",
     "Asks whether the shop would go on selling without these\nprocesses, such as catalog-1 or "
     "order-leader."},
    {"watch", "", "Repeats it until Ctrl-C, in place on a terminal."},
    {"interval", "SECONDS", "Between two repetitions: 1."},
    {"count", "N", "Ends after N repetitions."},
};

} // namespace

const Command status_command{
    .name = "status",
    .synopsis = "[--wait=SECONDS] ...",
    .summary = "Shows every process, and whether the shop is whole.",
    .details =
        "For each catalog and order replica: its state, whether it leads its group, the version and digest\n"
        "of its data, when it last answered, and when everything on its disk was last verified, or that it\n"
        "is damaged. Replicas of a role that are at the same version must have the same digest; one that\n"
        "differs is shown in red. Below: slots of a group without a voter, a change of the members, "
        "processes\n"
        "whose replica lines differ from the members, which version each process runs while they differ,\n"
        "the frontend's cache, and the findings.\n"
        "\nThe shop is whole when every process serves, and every replica and tie-breaker votes. Wait for\n"
        "that before you stop or wipe the next process. With --config or --without, the command asks each\n"
        "process itself, and so must reach their ports; otherwise a frontend asks them.\n"
        "\nExit status: 0 the shop is whole, or would sell --without those processes; 1 otherwise.\n",
    .options = status_options,
    .run = &status,
};

} // namespace bookstore::ctl
