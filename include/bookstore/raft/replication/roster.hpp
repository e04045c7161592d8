#pragma once
/// \file
/// The roster of a group: the processes that belong to it, and their addresses. It is a part of the group's
/// Raft configuration, so each leader knows every roster that was committed before it. The leader adds and
/// removes voters until they match it. docs/design/membership.md has the whole protocol.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/raft/consensus/types.hpp>

namespace bookstore::replication {

/// Replica N has the slot N. The tie-breaker on frontend N has this slot plus N.
inline constexpr unsigned first_frontend_slot = 128;
inline constexpr unsigned slots_max = 256;

/// One `replica` line of the configuration, as the group has accepted it.
struct Seat {
    /// Changes in this order only, so an outdated file undoes nothing.
    enum class Standing : std::uint8_t {
        joining, ///< added by a change that is still in progress
        member,
        leaving,  ///< retired by a change that is still in progress; works as a member meanwhile
        expiring, ///< has no vote and gets no lease, but may still hold one
        retired,  ///< has no address any more
    };
    net::Endpoint address;
    Standing standing = Standing::member;
    /// Of a frontend: its tie-breaker, if that is older than the first roster. The id of such a node names
    /// the slot behind the last replica of that time.
    consensus::NodeId first_node = consensus::no_node;

    bool stays() const { return standing <= Standing::member; }
    bool operator==(const Seat&) const = default;
};

struct Roster {
    std::vector<Seat> replicas, frontends; ///< by id
    /// Earlier addresses of replica 0 from times when its host had all replicas, the latest last.
    std::vector<net::Endpoint> origins{};
    static constexpr std::size_t origins_max = 4;

    /// The group has no roster yet.
    bool empty() const { return replicas.empty(); }
    /// If an even number of replicas stays: the first frontend that stays.
    std::optional<unsigned> tie_breaker() const;
    /// The slots that are to have a voter, ascending.
    std::vector<unsigned> voter_slots() const;
    bool operator==(const Roster&) const = default;
};

/// An empty roster has no bytes.
std::string encode(const Roster& roster);
/// Errc::corrupt for anything that encode() did not write.
base::result<Roster> decode_roster(std::string_view bytes);
/// For a configuration from a log or a snapshot, which have checksums.
Roster roster_in(const consensus::Configuration& configuration);

} // namespace bookstore::replication
