#pragma once
/// \file
/// Plans the way from a group's roster to the `replica` lines in the files, one step at a time. Pure.
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/protocol/directory.hpp>
#include <bookstore/raft/replication/replica.hpp>

namespace bookstore::roles {

/// A leader's view of its group. All changes of its Raft configuration are committed.
struct RosterFacts {
    cluster::Role group = cluster::Role::catalog;
    replication::Roster roster{};
    std::vector<replication::MemberStatus> members{};
    /// FileReport::lines of the processes that answer, the leader's included, by their names.
    std::map<std::string, replication::Roster> files{};
    /// Why a part of the shop could not follow a change; empty: all of it can.
    std::string obstacle{};
    /// The leases that were granted before the roster was committed have expired.
    bool leases_expired = false;
};

struct RosterPlan {
    replication::Roster next; ///< to propose, if it is not the present one
    ChangeStatus status;
};

RosterPlan plan_roster(const RosterFacts& facts);

/// The first roster of a group that runs with `lines`. Nothing while its tie-breaker is being replaced,
/// because only one node can keep the former slot.
std::optional<replication::Roster> first_roster(replication::Roster lines,
                                                const std::vector<replication::MemberStatus>& members);

} // namespace bookstore::roles
