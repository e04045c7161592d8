#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace json = boost::json;

std::string parse_group(const std::string& text) {
    parse_group_role("group ", text);
    return text;
}

std::string parse_node(const std::string& text) {
    if (text.size() != 16 || !base::parse_unsigned(text, 16))
        throw UsageError("node '" + text +
                         "': allowed are 16 hexadecimal digits, as `member list` shows them");
    return text;
}

/// Tries the group's replicas in turn; each forwards to the leader. A repeated change is made only once.
awaitable<http::Response> ask_group(Context& context, const std::vector<ReplicaAddress>& replicas,
                                    std::string name, std::string secret, http::ClientRequest request) {
    std::vector<net::Endpoint> found;
    for (const ReplicaAddress& replica : replicas)
        if (replica.role == name) found.push_back(replica.endpoint);
    if (found.empty()) throw CommandFailed("the shop has no " + name + " replica");
    ShopClient client(context.http, context.scheduler, found, context.options.timeout, secret);
    co_return co_await client.send(std::move(request), Repeat::always);
}

std::string string_member(const json::object& from, std::string_view member) {
    return printable(std::string_view(from.at(member).as_string()));
}

void add_rows(TextTable& table, const json::value& answer, const Style& style) {
    const std::string group = string_member(answer.as_object(), "group");
    for (const json::value& value : answer.at("members").as_array()) {
        const json::object& member = value.as_object();
        std::string standing = string_member(member, "standing");
        if (member.at("leader").as_bool()) standing += ", leads";
        const bool is_placed = member.contains("address"); // not so a node that was retired a moment ago
        if (is_placed && member.at("tie_breaker").as_bool()) standing += ", tie-breaker";
        const bool answers = member.at("answers").as_bool();
        table.add({group, json::serialize(member.at("slot")), string_member(member, "node"),
                   is_placed ? string_member(member, "address") : "", standing,
                   answers ? "yes" : style.red("no"), json::serialize(member.at("durable"))});
    }
}

awaitable<int> list_members(Context& context, std::vector<std::string> groups) {
    const std::string secret = read_cluster_secret(context.options);
    const auto replicas = co_await find_replicas(context);
    TextTable table({{"group", Align::left},
                     {"slot", Align::right},
                     {"node", Align::left},
                     {"address", Align::left},
                     {"standing", Align::left},
                     {"answers", Align::left},
                     {"durable", Align::right}});
    for (const std::string& name : groups) {
        const auto request = request_to(http::Verb::get, "/v1/members");
        const http::Response response = co_await ask_group(context, replicas, name, secret, request);
        require_success(response);
        if (context.json())
            context.out << response.body << "\n";
        else
            with_json(response, [&](const json::value& answer) { add_rows(table, answer, context.style); });
    }
    if (!context.json()) context.out << table.text(context.style);
    co_return 0;
}

awaitable<int> change_members(Context& context, std::string group, http::ClientRequest request) {
    const bool adds = request.verb == http::Verb::post;
    const std::string secret = read_cluster_secret(context.options);
    const auto replicas = co_await find_replicas(context);
    const http::Response response = co_await ask_group(context, replicas, group, secret, request);
    if (response.status == 409) throw CommandFailed("refused: " + problem_text(response));
    require_success(response);
    if (context.json()) {
        context.out << response.body << "\n";
        co_return 0;
    }
    const std::string node = with_json(
        response, [](const json::value& answer) { return string_member(answer.as_object(), "node"); });
    context.out << (adds ? "added; becomes a voter when it has caught up: " : "removed: ") << node << "\n";
    co_return 0;
}

/// Makes the replica `name`, such as "catalog-1", the leader of its group. Only the current leader answers
/// the request, so it is repeated until the answer comes from that replica.
awaitable<int> let_lead(Context& context, std::string name) {
    const std::string secret = read_cluster_secret(context.options);
    const auto replicas = co_await find_replicas(context);
    const auto wanted = std::ranges::find(replicas, name, &ReplicaAddress::instance);
    if (wanted == replicas.end())
        throw UsageError("member lead " + name +
                         ": allowed is a catalog or order server of the shop, such as " +
                         (replicas.empty() ? "catalog-0" : replicas.front().instance()));

    const auto request =
        request_to(http::Verb::post, "/v1/leadership", record::to_json(roles::json::NewMember{wanted->id}));
    const base::TimePoint began = context.scheduler.now();
    for (;;) {
        const http::Response response = co_await ask_group(context, replicas, wanted->role, secret, request);
        if (response.status == 204) break;
        // A new leader needs a moment to hear from its followers.
        const base::Duration waited = context.scheduler.now() - began;
        if (response.status != 409) require_success(response);
        if (response.status == 409 && waited > base::seconds(1))
            throw CommandFailed("refused: " + name +
                                " does not vote, or does not answer its leader; see bookstorectl status");
        if (waited > context.options.timeout)
            throw CommandFailed(name + " has not become the leader; see its log");
        co_await pause_between_polls(context);
    }
    if (context.json())
        context.print_json({{"leader", name}});
    else
        context.out << name << " leads the " << wanted->role << " group\n";
    co_return 0;
}

awaitable<int> member(Context& context) {
    const std::vector<std::string>& arguments = context.options.arguments;
    const std::string& verb = arguments.front();
    if (verb == "list" && arguments.size() == 1) return list_members(context, {"catalog", "order"});
    if (verb == "list" && arguments.size() == 2) return list_members(context, {parse_group(arguments[1])});
    if (verb == "lead" && arguments.size() == 2) return let_lead(context, arguments[1]);
    if ((verb != "add" && verb != "remove") || arguments.size() != 3)
        throw UsageError("member " + verb +
                         ": allowed are member list [GROUP], member lead NAME, member add GROUP SLOT and "
                         "member remove GROUP NODE");
    const std::string group = parse_group(arguments[1]);
    if (verb == "remove")
        return change_members(context, group,
                              request_to(http::Verb::delete_, "/v1/members/" + parse_node(arguments[2])));
    const roles::json::NewMember added{parse_integer("slot", arguments[2], 0, 255)};
    return change_members(context, group,
                          request_to(http::Verb::post, "/v1/members", record::to_json(added)));
}

} // namespace

const Command member_command{
    .name = "member",
    .synopsis = "list|lead|add|remove ...",
    .summary = "Shows or changes the members of a group.",
    .details =
        "`member list [GROUP]`, `member lead NAME`, `member add GROUP SLOT`, `member remove GROUP NODE`.\n\n"
        "GROUP is catalog or order. `member list` shows every node: its slot, which is its place in the\n"
        "configuration, its standing, whether it answers the leader, and up to which entry its log is\n"
        "durable. A learner receives the log, and becomes a voter when it has caught up; a joining node\n"
        "waits to become a learner. A replica that lost its disk comes back as a new node, and replaces\n"
        "the old one by itself when that has been silent for some time. `member add` admits the joining\n"
        "node in a slot at once; `member remove` removes a node for good. Changes that would leave too\n"
        "few healthy voters are refused.\n"
        "\n`member lead` hands the leadership of a group to a replica, such as catalog-1, and returns when\n"
        "that leads. Use it before work on the leader's host.\n",
    .options = replica_call_options,
    .arguments_min = 1,
    .arguments_max = 3,
    .run = &member,
};

} // namespace bookstore::ctl
