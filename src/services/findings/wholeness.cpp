// Decides whether the shop is whole (every process serves and votes), and which processes it can spare. All
// commands, scripts and pages rely on this one definition.
#include <algorithm>
#include <format>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

bool is_serving(const Process& process) {
    return process.failure.empty() && process.unready.empty();
}

/// Whether `process` is a replica of `group`, or a frontend that hosts the group's tie-breaker.
bool takes_part(const Process& process, std::string_view group) {
    const auto is_of_group = [&](const Sample& sample) { return label(sample, "group") == group; };
    return process.name.starts_with(group) ||
           std::ranges::any_of(samples_of(process, "bookstored_raft_term"), is_of_group);
}

/// Whether `process` has a vote in `group` and keeps up with the leader. For a replica, being ready implies
/// both.
bool is_voting(const Process& process, std::string_view group) {
    if (process.name.starts_with(group)) return is_serving(process);
    return takes_part(process, group) && total(process, "bookstored_raft_without_vote", group) == 0 &&
           total(process, "bookstored_raft_behind", group) == 0 &&
           total(process, "bookstored_raft_failed", group) == 0;
}

/// Returns the number of voters that `group` should have: its replicas, plus a tie-breaker if their number is
/// even.
std::size_t votes_wanted(const Facts& facts, std::string_view group) {
    const auto is_replica = [&](const Process& process) { return process.name.starts_with(group); };
    return static_cast<std::size_t>(std::ranges::count_if(facts.processes, is_replica)) / 2 * 2 + 1;
}

/// Returns the number of voters that `group` reports. It differs from votes_wanted() during a membership
/// change.
std::size_t voters_of(const Facts& facts, std::string_view group) {
    const auto reported = static_cast<std::size_t>(highest(facts, "bookstored_raft_voters", group));
    return reported > 0 ? reported : votes_wanted(facts, group);
}

} // namespace

std::vector<std::string> find_missing(const Process& process) {
    if (!process.failure.empty()) return {process.name + " does not answer: " + process.failure};
    std::vector<std::string> missing;
    if (!process.unready.empty()) missing.push_back(process.name + " is not ready: " + process.unready);
    for (const std::string_view group : groups)
        if (process.name.starts_with("frontend") && takes_part(process, group) && !is_voting(process, group))
            missing.push_back(
                std::format("{} has a tie-breaker of the {} group that does not vote", process.name, group));
    return missing;
}

std::vector<std::string> find_missing(const Facts& facts) {
    std::vector<std::string> missing;
    for (const Process& process : facts.processes)
        missing.append_range(find_missing(process));
    if (!missing.empty()) return missing;

    for (const std::string_view group : groups) {
        const auto votes_here = [&](const Process& process) { return is_voting(process, group); };
        const auto votes = static_cast<std::size_t>(std::ranges::count_if(facts.processes, votes_here));
        const std::size_t wanted = votes_wanted(facts, group);
        const bool has_empty_slot = highest(facts, "bookstored_raft_slots_without_voter", group) > 0;
        if (votes != wanted || voters_of(facts, group) != wanted || has_empty_slot)
            missing.push_back(std::format(
                "the {} group does not have the {} voters that the replica lines call for", group, wanted));
    }
    return missing;
}

std::vector<std::string> find_missing_without(const Facts& facts, const std::set<std::string>& absent) {
    auto others =
        facts.processes | std::views::filter([&](const Process& one) { return !absent.contains(one.name); });
    std::vector<std::string> missing;
    for (const std::string_view group : groups) {
        const auto votes_here = [&](const Process& process) { return is_voting(process, group); };
        const auto votes = static_cast<std::size_t>(std::ranges::count_if(others, votes_here));
        if (const std::size_t voters = voters_of(facts, group); votes <= voters / 2)
            missing.push_back(std::format("the {} group would have {} of {} votes, and needs {}", group,
                                          votes, voters, voters / 2 + 1));
    }
    for (const std::string_view group : groups) {
        const auto takes_writes = [&](const Process& one) {
            return one.name.starts_with(group) && is_serving(one) &&
                   total(one, "bookstored_disk_free_bytes") >= total(one, "bookstored_disk_reserve_bytes");
        };
        if (missing.empty() && std::ranges::none_of(others, takes_writes))
            missing.push_back(std::format("the {} group would have no server with room on its disk", group));
    }
    const auto sells = [](const Process& one) { return one.name.starts_with("frontend") && is_serving(one); };
    if (std::ranges::none_of(others, sells)) missing.emplace_back("no frontend would serve");
    if (missing.empty()) return missing;

    for (const Process& process : others)
        missing.append_range(find_missing(process));
    return missing;
}

const Process* leader_of(const Facts& facts, std::string_view group) {
    const auto term = [&](const Process& process) {
        return total(process, "bookstored_raft_leader", group) *
               total(process, "bookstored_raft_term", group);
    };
    const auto latest = std::ranges::max_element(facts.processes, {}, term);
    return latest != facts.processes.end() && term(*latest) > 0 ? &*latest : nullptr;
}

const Process* last_with_data(const Facts& facts, std::string_view group) {
    const auto has_no_vote = [&](const Process& process) {
        return total(process, "bookstored_raft_without_vote", group) > 0;
    };
    const auto lost = static_cast<std::size_t>(std::ranges::count_if(facts.processes, has_no_vote));
    const auto is_silent = [&](const Process& process) {
        return process.name.starts_with(group) && !process.failure.empty();
    };
    if (std::ranges::any_of(facts.processes, is_silent) || lost <= votes_wanted(facts, group) / 2)
        return nullptr;

    const auto version = [&](const Process& process) {
        return has_no_vote(process) ? 0 : total(process, "bookstored_raft_applied_index", group);
    };
    const Process& newest = *std::ranges::max_element(facts.processes, {}, version);
    return version(newest) > 0 ? &newest : nullptr;
}

} // namespace bookstore::findings
