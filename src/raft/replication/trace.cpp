#include "raft/replication/trace.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/replication/identity.hpp>

namespace bookstore::replication {
namespace {

constexpr std::uint64_t traced_entries_max = 8;

std::int64_t traced_time_us(base::TimePoint time) {
    return std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count();
}

auto traced_positions(const consensus::Raft& raft) {
    return std::tuple(raft.role(), raft.term(), raft.last_index(), raft.durable_index(), raft.commit_index());
}

std::uint64_t traced_term(const consensus::Raft& raft, std::uint64_t index) {
    return number(raft.term_at(consensus::LogIndex{index}).value_or(consensus::Term{}));
}

void trace_state(const consensus::Raft& raft, base::TimePoint now, std::string_view group,
                 consensus::NodeId self) {
    constexpr std::array<std::string_view, 4> roles{"follower", "pre-candidate", "candidate", "leader"};
    const std::uint64_t last = number(raft.last_index());
    const std::uint64_t count = std::min(traced_entries_max, last + 1 - number(raft.first_index()));
    std::string terms;
    for (std::uint64_t index = last + 1 - count; index <= last; ++index)
        terms += (terms.empty() ? "" : ",") + std::to_string(traced_term(raft, index));
    const bool leads = raft.role() == consensus::Role::leader;
    const bool has_leader = raft.leader() != consensus::no_node;
    base::log::write(base::log::Level::trace, "raft state",
                     {{"group", group},
                      {"at_us", traced_time_us(now)},
                      {"slot", slot_in(self)},
                      {"role", roles.at(static_cast<std::size_t>(raft.role()))},
                      {"term", number(raft.term())},
                      {"leader", has_leader ? std::to_string(slot_in(raft.leader())) : "none"},
                      {"voter", raft.configuration().has_voter(self)},
                      {"voters", raft.configuration().voters.size()},
                      {"last", last},
                      {"durable", number(raft.durable_index())},
                      {"commit", number(raft.commit_index())},
                      {"terms", terms},
                      {"timer_us", leads ? "none" : std::to_string(traced_time_us(raft.next_deadline()))}});
}

bool refuses_vote(const consensus::Effects& effects) {
    const auto is_refusal = [](const consensus::Message& message) {
        const auto* reply = std::get_if<consensus::VoteReply>(&message.body);
        return reply != nullptr && !reply->granted;
    };
    return std::ranges::any_of(effects.messages, is_refusal) ||
           std::ranges::any_of(effects.deferred, is_refusal, &consensus::DeferredMessage::message);
}

/// `raft` has just refused `request` of `term`. The reply has no reason, but the state allows only these.
std::string_view vote_refusal_reason(const consensus::Raft& raft, consensus::Term term,
                                     const consensus::VoteRequest& request) {
    if (request.pre ? term <= raft.term() : term < raft.term()) return "term";
    const std::uint64_t last = number(raft.last_index());
    if (std::pair(number(request.last_term), number(request.last_index)) <
        std::pair(traced_term(raft, last), last))
        return "log";
    return request.pre || raft.leader() != consensus::no_node ? "leader" : "voted";
}

} // namespace

consensus::Effects traced_step(consensus::Raft& raft, consensus::Event event, base::TimePoint now,
                               std::string_view group, consensus::NodeId self) {
    std::optional<consensus::Message> asked;
    if (const auto* received = std::get_if<consensus::Received>(&event))
        if (std::holds_alternative<consensus::VoteRequest>(received->message.body)) asked = received->message;
    const auto before = traced_positions(raft);
    consensus::Effects effects = raft.step(std::move(event), now);
    if (raft.role() != consensus::Role::leader || traced_positions(raft) != before)
        trace_state(raft, now, group, self);
    if (asked && refuses_vote(effects)) {
        const auto& request = std::get<consensus::VoteRequest>(asked->body);
        base::log::write(base::log::Level::trace, "refused a vote",
                         {{"group", group},
                          {"at_us", traced_time_us(now)},
                          {"candidate", slot_in(asked->from)},
                          {"reason", vote_refusal_reason(raft, asked->term, request)}});
    }
    return effects;
}

} // namespace bookstore::replication
