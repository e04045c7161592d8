#include "roles/group/group_member.hpp"

#include <algorithm>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/protocol/json.hpp>

namespace bookstore::roles {
namespace {

namespace bj = boost::json;
using consensus::Change;
using consensus::ChangeError;
using consensus::NodeId;
using replication::MemberStatus;

std::string_view to_string(MemberStatus::Standing standing) {
    return std::array{"voter", "learner", "joining"}.at(static_cast<std::size_t>(standing));
}

bj::object to_json(const MemberStatus& member, const std::vector<replication::Member>& slots) {
    bj::object out{{"node", base::hex(number(member.node))}, {"slot", member.slot}};
    if (member.slot < slots.size() && !slots[member.slot].vacant()) {
        out["address"] = net::to_string(slots[member.slot].endpoint);
        out["tie_breaker"] = slots[member.slot].tie_breaker;
    }
    out["standing"] = to_string(member.standing);
    out["leader"] = member.leader;
    out["answers"] = member.answers;
    out["durable"] = member.match;
    return out;
}

std::string text_of(ChangeError error) {
    switch (error) {
    case ChangeError::not_leader:
    case ChangeError::transferring_leadership:
        return "Leadership is changing; try again.";
    case ChangeError::leader_not_ready:
        return "The leader is new; try again.";
    case ChangeError::change_in_progress:
        return "Another change of the members is in progress; try again.";
    case ChangeError::unknown_node:
        return "The group has no such node; GET /v1/members lists them.";
    case ChangeError::no_effect:
        return "Nothing to change: the node has this standing already.";
    case ChangeError::learner_not_ready:
        return "The learner has not caught up, or does not answer; try again later.";
    case ChangeError::last_voter:
        return "The last voter cannot be removed.";
    case ChangeError::unhealthy:
        break;
    }
    return "Too few of the remaining voters answer: the group could not commit any more.";
}

http::Response answer_to(const base::result<replication::ChangeOutcome>& outcome, NodeId node) {
    if (!outcome) return http::problem_from(outcome.error());
    if (!outcome->error) return http::json_response(R"({"node":")" + base::hex(number(node)) + "\"}");
    const ChangeError error = *outcome->error;
    if (error == ChangeError::unknown_node) return http::problem(404, text_of(error), "unknown-member");
    return http::problem(409, text_of(error), "change-refused");
}

Handling list(replication::RaftNode& replica, cluster::Role group, base::TimePoint deadline) {
    CO_TRY(members, co_await replica.members(deadline));
    bj::array shown;
    for (const MemberStatus& member : members)
        shown.push_back(to_json(member, replica.slots()));
    const bj::object body{{"group", cluster::to_string(group)}, {"members", std::move(shown)}};
    co_return http::json_response(bj::serialize(body));
}

/// "0 to 2", or a list if there are gaps.
std::string wanted_slots_text(const std::vector<replication::Member>& slots) {
    std::string listed;
    std::size_t count = 0, last = 0;
    for (std::size_t slot = 0; slot < slots.size(); ++slot) {
        if (!slots[slot].wanted) continue;
        listed += (count++ == 0 ? "" : ", ") + std::to_string(slot);
        last = slot;
    }
    return last + 1 == count ? "0 to " + std::to_string(last) : listed;
}

Handling add_member(replication::RaftNode& replica, http::Request& request, Checked<json::NewMember> body) {
    const auto slot = body ? std::optional(body->slot) : std::nullopt;
    if (!slot || *slot < 0 || static_cast<std::size_t>(*slot) >= replica.slots().size() ||
        !replica.slots()[static_cast<std::size_t>(*slot)].wanted)
        co_return http::problem(400, "Give {\"slot\": n}; this group has the slots " +
                                         wanted_slots_text(replica.slots()) + ".");
    CO_TRY(members, co_await replica.members(request.deadline));
    const auto asked = std::ranges::find_if(members, [&](const MemberStatus& member) {
        return member.slot == static_cast<std::size_t>(*slot) &&
               member.standing == MemberStatus::Standing::joining;
    });
    if (asked == members.end())
        co_return http::problem(409, "No node in slot " + std::to_string(*slot) + " has asked to join.",
                                "change-refused");
    const NodeId node = asked->node;
    const Change change{Change::Kind::add_learner, node};
    const auto outcome = co_await replica.change_member(change, request.deadline);
    co_return answer_to(outcome, node);
}

/// Transfers the leadership to the replica in `wanted.slot`. Only the leader accepts the request. It answers
/// 202 when the transfer has begun, and 204 if it is that replica itself.
Reply hand_over(replication::RaftNode& replica, http::Request&, json::NewMember wanted) {
    if (!replica.leading()) return http::not_done(http::problem_from(base::Errc::not_leader));
    const auto slot = static_cast<unsigned>(std::clamp<std::int64_t>(wanted.slot, -1, 255));
    if (replica.status().leader_slot == slot) return http::Response{204, "", {}, ""};
    if (replica.hand_over_to(slot)) return http::Response{202, "", {}, ""};
    return http::problem(409,
                         "Slot " + std::to_string(wanted.slot) + " has no replica that votes and answers.",
                         "change-refused");
}

struct MemberPath {
    NodeId node{};
    void read(http::Parameters& given) {
        const std::string digits = given.segment("node");
        const auto value = base::parse_unsigned(digits, 16);
        if (!value || digits.size() != 16)
            given.refuse("A node is named by 16 hexadecimal digits; GET /v1/members shows them.");
        node = NodeId{value.value_or(0)};
    }
};

Handling remove_member(replication::RaftNode& replica, http::Request& request, MemberPath path) {
    const Change change{Change::Kind::remove, path.node};
    const auto outcome = co_await replica.change_member(change, request.deadline);
    co_return answer_to(outcome, change.node);
}

} // namespace

void member_routes(Routes& routes, replication::RaftNode& replica, cluster::Role group) {
    using enum http::Verb;
    const auto route = routes.of(replica);
    route(get, "/v1/members", for_cluster,
          [&replica, group](http::Request& r) { return list(replica, group, r.deadline); });
    route(post, "/v1/members", for_cluster, &add_member);
    route(delete_, "/v1/members/{node}", for_cluster, &remove_member);
    route(post, "/v1/leadership", for_cluster, &hand_over);
    route(post, "/v1/notice", {.access = http::Access::internal, .body = BodyType::any},
          [&replica](http::Request&) {
              replica.note_existing_group();
              return http::text_response("ok\n");
          });
}

} // namespace bookstore::roles
