#include "bookstorectl/hosts/host_members.hpp"

#include <filesystem>
#include <map>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/protocol/heartbeat.hpp>

#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/hosts/entrance_check.hpp"
#include "bookstorectl/hosts/host_files.hpp"
#include "bookstorectl/hosts/host_move.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {

using boost::asio::awaitable;

namespace {

using cluster::Role;
namespace fs = std::filesystem;
namespace json = boost::json;

/// Whether `other` has added or retired a process that `own` has not.
bool is_ahead_of(const cluster::Replicas& other, const cluster::Replicas& own) {
    for (std::size_t role = 0; role < own.size(); ++role)
        for (std::size_t id = 0; id < other[role].size(); ++id)
            if (id >= own[role].size() ||
                (cluster::is_retired(other[role][id]) && !cluster::is_retired(own[role][id])))
                return true;
    return false;
}

/// `wanted`: the lines of a change that may have begun.
void compare_group(const json::value& group, const cluster::Config& config, const cluster::Replicas& wanted,
                   MemberComparison& found) {
    const std::string name(group.at("group").as_string());
    const auto differs = [&](const std::string& how) {
        if (found.difference.empty()) found.difference = "the " + name + " group " + how;
    };
    const auto level = roles::member_or_default<std::uint64_t>(group, "feature_level"); // 0: unknown
    if (level > 0 && level < base::feature_floor) found.is_below_floor = true;
    const json::value* members = group.as_object().if_contains("members");
    if (members == nullptr) {
        found.known = false;
        return differs("names no members: it has no leader yet");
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
        const std::size_t id = std::stoul(process.substr(process.rfind('-') + 1));
        const auto& lines = wanted[static_cast<std::size_t>(role)];
        const bool is_wanted =
            id < lines.size() && to_string(lines[id]) == std::string_view(member.at("address").as_string());
        if (id >= config.of(role).size() && !is_wanted) found.unlisted = process;
        if (expected.erase(process) == 0) differs(std::string("still has ").append(process).append(hint));
    }
    if (!expected.empty()) differs("does not have " + expected.begin()->first + " yet" + hint);
    const auto others = roles::member_or_default<std::vector<std::string>>(group, "files_differ");
    if (!others.empty()) differs("finds other replica lines at " + boost::join(others, ", ") + hint);
}

/// Fetches this host's status. Also tries localhost without TLS: after an interrupted change, the processes
/// may still listen there although the file says otherwise.
awaitable<http::Response> fetch_own_status(Context& context) {
    const Options& options = context.options;
    const bool was_local = boost::contains(contents_of_file(options.config), localhost_note);
    const std::vector<net::Endpoint> local{{this_machine, options.endpoints.front().port}};
    std::vector<net::Endpoint> frontends = options.endpoints;
    if (was_local) frontends.push_back(local.front());
    std::string failure;
    try {
        ShopClient shop(context.http, context.scheduler, frontends, options.timeout, options.admin_secret);
        co_return co_await fetch(shop, "/v1/status");
    } catch (const CommandFailed& failed) {
        if (!was_local) throw;
        failure = failed.what();
    }
    try {
        http::Client plain(context.loop, context.scheduler);
        ShopClient shop(plain, context.scheduler, local, options.timeout, options.admin_secret);
        co_return co_await fetch(shop, "/v1/status");
    } catch (const CommandFailed&) {
        throw CommandFailed(failure);
    }
}

awaitable<MemberComparison> compare_members(Context& context, const cluster::Config& config,
                                            const cluster::Replicas& wanted) {
    MemberComparison found;
    try {
        const http::Response status = co_await fetch_own_status(context);
        found = with_json(status, [&](const json::value& answer) {
            MemberComparison compared;
            compared.known = true;
            for (const json::value& group : answer.at("groups").as_array())
                compare_group(group, config, wanted, compared);
            for (const json::value& replica : answer.at("replicas").as_array()) {
                const auto program = roles::member_or_default<std::string>(replica, "program");
                if (!program.empty()) compared.release = program.substr(0, program.find('+'));
            }
            return compared;
        });
    } catch (const CommandFailed& failure) {
        found.difference = failure.what();
    }
    co_return found;
}

} // namespace

awaitable<int> wait_for_members(Context& context) {
    const auto deadline = context.scheduler.now() + context.options.duration("wait", base::seconds(600));
    const cluster::Config& config = context.options.shop;
    for (std::string shown;;) {
        MemberComparison found = co_await compare_members(context, config, config.replicas);
        if (context.options.has("ready") && found.difference.empty()) {
            const auto processes = co_await find_processes(context);
            const auto missing = findings::find_missing(co_await ask_processes(context, processes));
            if (!missing.empty()) found.difference = missing.front();
        }
        if (found.difference.empty()) break;
        if (context.scheduler.now() >= deadline)
            throw CommandFailed(printable(found.difference) +
                                "; the change stays pending. Check that all processes run and that no "
                                "firewall closes the ports of the replica lines, and wait again");
        if (std::exchange(shown, found.difference) != shown)
            context.err << printable(shown) << "\n" << std::flush;
        co_await pause_between_polls(context);
    }
    const std::vector<std::string> hosts = hosts_in(config.replicas);
    if (context.json())
        context.print_json(json::object{{"hosts", json::array(hosts.begin(), hosts.end())}});
    else
        context.out << "The shop runs on " << boost::join(hosts, ", ") << ".\n";
    co_return 0;
}

awaitable<MemberComparison> require_current_file(Context& context, const cluster::Config& config,
                                                 const HostChange& change) {
    bool may_have_begun = change.after == config.replicas;
    if (fs::exists(planned_config)) {
        const cluster::Replicas earlier = cluster::read_for_client(planned_config).replicas;
        may_have_begun = may_have_begun || earlier == change.after;
        if (earlier != change.after && is_ahead_of(earlier, config.replicas))
            throw CommandFailed(planned_config + " has a change that " + config.file.string() +
                                " lacks; complete that change, or remove the first file if no host has it");
    }
    // After a restart, the groups need a moment to elect their leaders.
    const auto deadline = context.scheduler.now() + context.options.timeout;
    MemberComparison found = co_await compare_members(context, config, change.after);
    while (!found.known && !found.is_below_floor && context.scheduler.now() < deadline) {
        co_await pause_between_polls(context);
        found = co_await compare_members(context, config, change.after);
    }
    if (!found.unlisted.empty())
        throw CommandFailed(config.file.string() + " is outdated: it has no line for " +
                            printable(found.unlisted) + "; copy the file of another host");
    if (!found.known && !found.is_below_floor)
        context.warn("cannot compare the file with the shop: " + found.difference);
    else if (!change.joining.empty() && !found.difference.empty() && !may_have_begun)
        throw CommandFailed("another change is not complete: " + printable(found.difference));
    co_return found;
}

awaitable<void> require_distinct_hosts(Context& context, std::vector<std::string> hosts,
                                       const std::vector<std::string>& added, std::string shared_address) {
    std::erase_if(hosts, [&](const std::string& host) { return std::ranges::count(added, host) > 0; });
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

} // namespace bookstore::ctl
