#pragma once
/// \file
/// The terms of Raft (Ongaro, "Consensus: Bridging Theory and Practice", 2014) as types.
#include <algorithm>
#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace bookstore::consensus {

/// One life of one replica's disk. A replica that lost its disk returns under a new NodeId, so votes and
/// acknowledgements of the old disk never count for the new one.
enum class NodeId : std::uint64_t {};
inline constexpr NodeId no_node{0};

enum class Term : std::uint64_t {};

/// Position in the log; the first entry is 1.
enum class LogIndex : std::uint64_t {};

constexpr std::uint64_t number(NodeId n) {
    return static_cast<std::uint64_t>(n);
}
constexpr std::uint64_t number(Term t) {
    return static_cast<std::uint64_t>(t);
}
constexpr std::uint64_t number(LogIndex i) {
    return static_cast<std::uint64_t>(i);
}
constexpr LogIndex operator+(LogIndex i, std::uint64_t n) {
    return LogIndex{number(i) + n};
}
constexpr LogIndex operator-(LogIndex i, std::uint64_t n) {
    return LogIndex{number(i) - n};
}
constexpr std::uint64_t operator-(LogIndex a, LogIndex b) {
    return number(a) - number(b);
}
constexpr Term next(Term t) {
    return Term{number(t) + 1};
}

enum class EntryKind : std::uint8_t {
    noop = 0,    ///< the first entry of each leader
    command = 1, ///< a batch of commands of the state machine
    configuration = 2,
};

struct Entry {
    LogIndex index{};
    Term term{};
    EntryKind kind = EntryKind::noop;
    std::shared_ptr<const std::string> payload; ///< never null; shared by log, network, disk and apply
};

struct HardState {
    Term term{};
    NodeId vote = no_node;

    auto operator<=>(const HardState&) const = default;
};

/// Group membership. Learners receive the log but do not vote and do not count for a majority.
struct Configuration {
    std::vector<NodeId> voters;
    std::vector<NodeId> learners;
    /// What the members may send each other, and write to the log: every member supports this level, and a
    /// node that does not must not join. It only grows.
    std::uint64_t feature_level = 1;
    /// Bytes of the caller, which the core only replicates: see replication::Roster. Empty: none.
    std::string roster{};

    bool has_voter(NodeId node) const {
        return std::find(voters.begin(), voters.end(), node) != voters.end();
    }
    bool has_learner(NodeId node) const {
        return std::find(learners.begin(), learners.end(), node) != learners.end();
    }
    bool contains(NodeId node) const { return has_voter(node) || has_learner(node); }
    bool operator==(const Configuration&) const = default;
};

/// A single-server change of the configuration (chapter 4).
struct Change {
    enum class Kind : std::uint8_t {
        add_learner, ///< a node that has asked to join
        promote,     ///< a learner that has caught up becomes a voter
        remove,      ///< voter or learner
        raise_level, ///< to the highest feature level that all members support; has no node
        set_roster,  ///< has no node
    };
    Kind kind = Kind::add_learner;
    NodeId node = no_node;
    std::string roster{}; ///< of set_roster

    bool operator==(const Change&) const = default;
};

/// Why a change is refused.
enum class ChangeError : std::uint8_t {
    not_leader = 1,
    transferring_leadership,
    leader_not_ready,   ///< the leader has not committed an entry of its own term yet
    change_in_progress, ///< the previous change is not committed yet
    unknown_node,       ///< not a member; add_learner: has not asked to join
    no_effect,          ///< the node has that role already; raise_level: a member does not support more
    learner_not_ready,  ///< it has not caught up, does not answer, or does not support the feature level
    last_voter,         ///< no voter would remain
    unhealthy,          ///< too few of the remaining voters answer
};

enum class Role : std::uint8_t { follower, pre_candidate, candidate, leader };

} // namespace bookstore::consensus
