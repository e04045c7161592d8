#include <algorithm>
#include <map>
#include <set>

#include <boost/json/object.hpp>

#include "ctl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace json = boost::json;

// The answer of /v1/status comes from a frontend of any version: members that are missing are shown as "-".

std::string text(const json::object& from, std::string_view name) {
    const json::value* value = from.if_contains(name);
    if (value == nullptr) return "-";
    if (value->is_string()) return printable(std::string_view(value->get_string()));
    if (value->is_uint64()) return std::to_string(value->get_uint64());
    if (value->is_int64()) return std::to_string(value->get_int64());
    return "-";
}

std::uint64_t count(const json::object& from, std::string_view name) {
    const json::value* value = from.if_contains(name);
    boost::system::error_code failure;
    const auto number = value == nullptr ? 0 : value->to_number<std::uint64_t>(failure);
    return failure ? 0 : number;
}

bool flag(const json::object& from, std::string_view name) {
    const json::value* value = from.if_contains(name);
    return value != nullptr && value->is_bool() && value->get_bool();
}

/// An empty one when the member is missing.
json::array array(const json::object& from, std::string_view name) {
    const json::value* value = from.if_contains(name);
    return value == nullptr ? json::array() : value->as_array();
}

std::string show_state(const std::string& state, const Style& style) {
    if (state == "up") return style.green(state);
    return state == "down" ? style.red(state) : style.yellow(state);
}

/// When state and log were last verified on disk: the earlier of both, to the minute.
std::string show_verified(const json::object& replica, const Style& style) {
    const json::value* verified = replica.if_contains("verified");
    if (verified == nullptr || !verified->is_object()) return "";
    if (const auto damage = text(replica, "damage"); damage != "-" && !damage.empty())
        return style.red("damaged");
    const auto state = text(verified->get_object(), "state");
    const auto log = text(verified->get_object(), "log");
    if (state.size() != 24 || log.size() != 24) return "not yet";
    auto earlier = std::min(state, log).substr(0, 16);
    earlier[10] = ' ';
    return earlier;
}

std::string place_of(const json::object& replica) {
    return text(replica, "role") + text(replica, "version");
}

/// The role and version at which running replicas have different digests.
std::set<std::string> find_disagreements(const json::array& replicas) {
    std::map<std::string, std::set<std::string>> digests;
    for (const json::value& value : replicas) {
        const json::object& replica = value.as_object();
        if (text(replica, "state") == "up") digests[place_of(replica)].insert(text(replica, "digest"));
    }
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
    for (const json::value& value : replicas) {
        const json::object& replica = value.as_object();
        const std::string state = text(replica, "state"), digest = text(replica, "digest");
        const std::string seen = text(replica, "last_seen"); // "2026-01-31T12:00:00.000Z"
        const bool agrees = state != "up" || !disagreements.contains(place_of(replica));
        table.add({text(replica, "role"), text(replica, "id"), text(replica, "address"),
                   show_state(state, style), flag(replica, "leader") ? style.cyan("leader") : "",
                   text(replica, "version"), agrees ? digest : style.red(digest + " differs"),
                   show_verified(replica, style), seen.size() == 24 ? seen.substr(11, 8) : seen});
    }
    return table.text(style);
}

/// Problems that an operator must solve, one per line.
std::string show_problems(const json::array& replicas, const Style& style) {
    std::string out;
    for (const json::value& value : replicas) {
        const json::object& replica = value.as_object();
        const auto show = [&](std::string_view member, const std::string& what) {
            const auto problem = text(replica, member);
            if (problem == "-" || problem.empty()) return;
            out +=
                style.red(text(replica, "role") + " " + text(replica, "id") + " " + what + ": " + problem) +
                "\n";
        };
        show("damage", "has a damaged disk");
        show("shortage", "accepts no writes");
    }
    return out;
}

std::string show_group(const json::object& group, const Style& style) {
    std::string slots;
    for (const json::value& value : array(group, "without_voter")) {
        const json::object& slot = value.as_object();
        slots += (slots.empty() ? "" : ", ") + text(slot, "slot") + " (" + text(slot, "address") + ")";
    }
    if (slots.empty()) return "";
    return style.yellow("the " + text(group, "group") + " group is degraded: no voter in slot " + slots) +
           "\n";
}

/// During an upgrade: which processes run which version. Otherwise nothing.
std::string show_versions(const json::array& replicas, const Style& style) {
    std::map<std::string, std::string> processes;
    for (const json::value& value : replicas) {
        const json::object& replica = value.as_object();
        if (text(replica, "state") == "down" || replica.if_contains("program") == nullptr) continue;
        auto& list = processes[text(replica, "program")];
        list += (list.empty() ? "" : ", ") + text(replica, "role") + " " + text(replica, "id");
    }
    std::string out;
    if (processes.size() > 1)
        for (const auto& [version, list] : processes)
            out += style.yellow("version " + version + ": " + list) + "\n";
    return out;
}

std::string show_cache(const json::object& cache) {
    const std::uint64_t hits = count(cache, "hits"), reads = hits + count(cache, "misses");
    const std::string rate = reads == 0 ? "no reads yet" : std::to_string(100 * hits / reads) + " % hits";
    return "cache: " + rate + " (" + std::to_string(hits) + " of " + std::to_string(reads) + "), " +
           std::to_string(count(cache, "entries")) + " entries, " +
           std::to_string((count(cache, "bytes") + 1'023) / 1'024) + " KiB, " +
           std::to_string(count(cache, "invalidations")) + " invalidations, " +
           std::to_string(count(cache, "evictions")) + " evictions, " +
           std::to_string(count(cache, "lease_losses")) + " lease losses\n";
}

/// `frontend`: the one that answered.
std::string show_status(const json::object& status, const net::Endpoint& frontend, const Style& style) {
    const json::array& replicas = status.at("replicas").as_array();
    std::string out = style.bold("The shop as " + net::to_string(frontend) + " sees it") + "\n" +
                      show_replicas(replicas, style) + show_problems(replicas, style);
    for (const json::value& group : array(status, "groups"))
        out += show_group(group.as_object(), style);
    out += show_versions(replicas, style);
    std::string switches;
    for (const json::value& name : array(status, "unsafe"))
        switches += (switches.empty() ? "" : ", ") + printable(std::string_view(name.as_string()));
    if (!switches.empty()) out += style.red("UNSAFE, for measurement only: " + switches) + "\n";
    for (const json::value& value : array(status, "tie_breakers")) {
        const json::object& breaker = value.as_object();
        out += "tie-breaker of the " + text(breaker, "group") + " group: " + text(breaker, "address") + "\n";
    }
    if (const json::value* cache = status.if_contains("cache")) out += show_cache(cache->as_object());
    return out;
}

awaitable<std::string> read_status(Context& context) {
    const http::Response response = co_await fetch(context.shop, "/v1/status");
    if (context.json()) co_return response.body + "\n";
    co_return with_json(response, [&](const json::value& status) {
        return show_status(status.as_object(), context.shop.endpoint(), context.style);
    });
}

/// Overwrites the previous display: starts at the top left corner and clears what is left of each line.
std::string in_place(const std::string& text) {
    std::string out = "\x1b[H";
    for (const char c : text)
        out += c == '\n' ? std::string("\x1b[K\n") : std::string(1, c);
    return out + "\x1b[J";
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
        "differs is shown in red. Below: slots of a group without a voter, which version each process runs\n"
        "while they differ, and the frontend's cache.\n",
    .options = status_options,
    .arguments_min = 0,
    .arguments_max = 0,
    .run = &status,
};

} // namespace bookstore::ctl
