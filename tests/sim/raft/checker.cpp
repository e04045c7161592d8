#include "sim/raft/checker.hpp"

#include <algorithm>
#include <sstream>

#include "raft/consensus/progress.hpp"
#include "sim/raft/node.hpp"

namespace bookstore::sim {

using namespace consensus;

namespace {

template <typename... Parts>
[[noreturn]] void fail(const char* property, const Node& node, const Parts&... parts) {
    std::ostringstream text;
    text << property << ": node " << number(node.id()) << ", term " << number(node.core().term());
    ((text << parts), ...);
    throw Failure(text.str());
}

bool same(const Entry& a, const Entry& b) {
    return a.index == b.index && a.term == b.term && a.kind == b.kind && *a.payload == *b.payload;
}

} // namespace

void Checker::stepped(const Node& node, const Effects& effects) {
    if (effects.persist) check_log_matching(node, *effects.persist);
    const auto& configuration = node.core().configuration();
    if (configuration.contains(node.id()) && configuration.feature_level > node.options().feature_level)
        fail("unsupported feature level", node);
    if (effects.role_change && effects.role_change->role == Role::leader) check_new_leader(node);
    const bool led = leaders_before_.contains(node.id()); // a leader steps down when it commits its removal
    check_commit(node, led || node.leads());
    if (node.leads()) check_leases(node);
    if (node.leads())
        leaders_before_.insert(node.id());
    else
        leaders_before_.erase(node.id());
}

void Checker::restarted(const Node& node) {
    commits_[node.id()] = node.core().commit_index();
    leaders_before_.erase(node.id());
}

void Checker::sent(const Node& node, const Message& message) {
    const auto* reply = std::get_if<VoteReply>(&message.body);
    if (!reply || reply->pre || !reply->granted) return;
    const auto [known, fresh] = votes_.try_emplace({node.id(), message.term}, message.to);
    if (!fresh && known->second != message.to)
        fail("two votes", node, " in term ", number(message.term), ", for nodes ", number(known->second),
             " and ", number(message.to));
}

/// Log matching: entries with the same index and term are the same everywhere, and so are all before them
/// (3.6.1). The second half follows by induction when each entry is checked together with the term before it.
void Checker::check_log_matching(const Node& node, const Persist& step) {
    for (const auto& entry : step.append) {
        const auto previous = node.core().term_at(entry.index - 1);
        // The core may have compacted what it just appended.
        if (!previous) continue;
        const auto [known, fresh] =
            written_.try_emplace({entry.index, entry.term}, Written{*entry.payload, *previous});
        if (!fresh && (known->second.payload != *entry.payload || known->second.previous_term != *previous))
            fail("log matching", node, ", index ", number(entry.index), " of term ", number(entry.term));
    }
}

/// Election safety: one leader per term. Leader completeness: it has everything committed in earlier terms.
void Checker::check_new_leader(const Node& node) {
    const auto [known, fresh] = leaders_.try_emplace(node.core().term(), node.id());
    if (!fresh && known->second != node.id())
        fail("election safety", node, ": node ", number(known->second), " led this term already");
    for (const auto* other : nodes_)
        if (other->leads() && other->core().term() < node.core().term())
            lease_limits_.try_emplace(other->core().term(),
                                      other->local_now() + other->options().election_timeout);
    for (auto index = newest_applied(); index >= node.core().first_index(); index = index - 1)
        if (committed_in(index) < node.core().term() && node.core().term_at(index) != applied_term(index))
            fail("leader completeness", node, " leads without index ", number(index), " of term ",
                 number(applied_term(index)));
    if (node.core().first_index() - 1 > newest_applied())
        fail("leader completeness", node, ": compacted too much");
}

void Checker::check_commit(const Node& node, bool as_leader) {
    auto& before = commits_[node.id()];
    const auto commit = node.core().commit_index();
    if (commit < before) fail("commit went back", node, " from ", number(before), " to ", number(commit));
    if (commit > node.core().last_index()) fail("commit beyond the log", node);
    if (commit > before && as_leader) {
        check_copies(node);
        committed_in_.resize(std::max<std::size_t>(committed_in_.size(), number(commit)), node.core().term());
        for (auto index = number(before); index < number(commit); ++index)
            committed_in_[index] = std::min(committed_in_[index], node.core().term());
    }
    before = commit;
}

/// A leader commits only what is on the disks of a majority.
void Checker::check_copies(const Node& node) const {
    const auto commit = node.core().commit_index();
    const auto term = node.core().term_at(commit);
    std::size_t copies = 0;
    const auto& configuration = node.core().configuration();
    for (const auto* other : nodes_) {
        if (!configuration.has_voter(other->id())) continue;
        const auto* entry = other->durable().find(commit);
        if (other->durable().base() >= commit || (entry && entry->term == term)) ++copies;
    }
    if (copies < majority_of(configuration.voters.size()))
        fail("committed with too few copies", node, ", index ", number(commit));
}

/// A lease ends within T of a later election. Without suspicions, two nodes never have a lease at the same
/// time.
void Checker::check_leases(const Node& node) const {
    const auto limit = lease_limits_.find(node.core().term());
    if (limit != lease_limits_.end() && node.core().lease_until() > limit->second)
        fail("a deposed leader has prolonged its lease", node);
    if (has_suspicions || node.core().lease_until() <= node.local_now()) return;
    for (const auto* other : nodes_)
        if (other != &node && other->leads() && other->core().lease_until() > other->local_now())
            fail("two leases", node, " and node ", number(other->id()), ", term ",
                 number(other->core().term()));
}

void Checker::applied(const Node& node, const Entry& entry) {
    if (entry.index != node.applied() + 1)
        fail("applied out of order", node, ", index ", number(entry.index));
    if (entry.index == newest_applied() + 1) {
        history_.push_back(entry);
        if (entry.kind == EntryKind::configuration) check_configuration(node, entry);
    } else if (!same(history_.at(static_cast<std::size_t>(number(entry.index) - 1)), entry))
        fail("state machine safety", node, ", index ", number(entry.index));
}

/// Each configuration differs from the previous one by at most one voter.
void Checker::check_configuration(const Node& node, const Entry& entry) {
    const auto next = decode_configuration(*entry.payload).value();
    const auto kept =
        static_cast<std::size_t>(std::count_if(next.voters.begin(), next.voters.end(), [&](NodeId voter) {
            return configuration_.has_voter(voter);
        }));
    const auto changed = (next.voters.size() - kept) + (configuration_.voters.size() - kept);
    if (changed > 1) fail("one server at a time", node, ", index ", number(entry.index));
    if (next.voters.empty()) fail("no voter is left", node, ", index ", number(entry.index));
    configuration_ = next;
    configuration_index_ = entry.index;
}

void Checker::acknowledged(const Entry& entry) {
    ++acknowledgements_;
    newest_acknowledged_ = std::max(newest_acknowledged_, entry.index);
}

void Checker::read_answered(const Node& node, LogIndex index, LogIndex at_least) const {
    if (index < at_least)
        fail("stale read", node, ": index ", number(index), " though ", number(at_least),
             " was applied before");
}

Term Checker::committed_in(LogIndex index) const {
    return committed_in_.at(static_cast<std::size_t>(number(index) - 1));
}

Term Checker::applied_term(LogIndex index) const {
    return history_.at(static_cast<std::size_t>(number(index) - 1)).term;
}

} // namespace bookstore::sim
