#include <algorithm>
#include <map>
#include <set>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>

#include <bookstore/protocol/heartbeat.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using roles::find_member, roles::member_or_default;
namespace json = boost::json;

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
    return out.empty() ? out : "\n" + out + "bookstorectl doctor names the remedies.\n";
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

/// `frontend`: the one that answered.
std::string show_status(const json::value& status, const net::Endpoint& frontend, const Style& style) {
    const json::array& replicas = status.at("replicas").as_array();
    std::string out = style.bold("The shop as " + net::to_string(frontend) + " sees it") + "\n" +
                      show_replicas(replicas, style) + show_problems(replicas, style);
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

/// A frontend without a lease may be cut off. Its status then shows a healthy shop as down.
bool lacks_lease(const json::value& status) {
    return find_member<bool>(member_or_default<json::value>(status, "lease"), "live") == false;
}

awaitable<std::string> read_status(Context& context) {
    http::Response response = co_await fetch(context.shop, "/v1/status");
    for (std::size_t asked = 1; asked < context.shop.endpoint_count() && with_json(response, lacks_lease);
         ++asked) {
        context.shop.prefer_next();
        response = co_await fetch(context.shop, "/v1/status");
    }
    if (context.json()) co_return response.body + "\n";
    co_return with_json(response, [&](const json::value& status) {
        return show_status(status, context.shop.endpoint(), context.style);
    });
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
            text = co_await read_status(context);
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
    context.out << co_await read_status(context);
    co_return 0;
}

constexpr CommandOption status_options[] = {
    {"watch", "", "Repeats it until Ctrl-C, in place on a terminal."},
    {"interval", "SECONDS", "Between two repetitions: 1."},
    {"count", "N", "Ends after N repetitions."},
};

} // namespace

const Command status_command{
    .name = "status",
    .synopsis = "[--watch]",
    .summary = "Shows every replica as a frontend sees it.",
    .details =
        "For each catalog and order replica: its state, whether it leads its group, the version and digest\n"
        "of its data, when it last answered, and when everything on its disk was last verified, or that it\n"
        "is damaged. Replicas of a role that are at the same version must have the same digest; one that\n"
        "differs is shown in red. Below: slots of a group without a voter, a change of the members, "
        "processes\n"
        "whose replica lines differ from the members, which version each process runs while they differ,\n"
        "the frontend's cache, and the findings.\n",
    .options = status_options,
    .run = &status,
};

} // namespace bookstore::ctl
