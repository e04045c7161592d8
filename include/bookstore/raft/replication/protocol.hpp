#pragma once
/// \file
/// The calls and messages between the replicas of a group, and how other processes propose commands to it.
#include <cstdint>
#include <string>
#include <string_view>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/raft/replication/replica.hpp>

namespace bookstore::replication {

/// Numbers on the transport, counted from ReplicaOptions::methods. A message has no answer.
enum class GroupMethod : std::uint16_t {
    raft = 0,             ///< message: consensus::Message
    peer_info = 1,        ///< call: a replica's identity and group, see bootstrap.hpp
    propose = 2,          ///< call to the leader: encode_commands() → BatchResult
    read_index = 3,       ///< call to the leader: the index that a linearizable read has to wait for
    snapshot = 4,         ///< call: one chunk of a snapshot
    members = 5,          ///< call to the leader: the members of the group
    change = 6,           ///< call to the leader: one change of membership
    digest = 7,           ///< call: the digest of the state at a version
    majority_digest = 8,  ///< message: the digest that a majority has at a version
    rebuild = 9,          ///< message to the leader: the sender is quarantined and needs a snapshot
    slow_disk = 10,       ///< message to the leader: the sender's disk is slow
    request_offline = 11, ///< call to the leader: may the sender leave service to repair its disk?
    commit_update = 12,   ///< message to the leader: readers at the sender wait for commits
    keep_alive = 13,      ///< message: an urgent consensus::Message
    connected = 14, ///< message of the order group's leader: the name of an outside server that it reaches
};
inline constexpr std::uint16_t group_methods = 16; ///< reserved for each group

/// `methods`: the first number of the group.
constexpr rpc::Method method_of(std::uint16_t methods, GroupMethod method) {
    return rpc::Method{static_cast<std::uint16_t>(methods + static_cast<std::uint16_t>(method))};
}

std::string encode_commands(const PackedStrings& commands);
std::string encode(const BatchResult& result);

/// Errc::protocol_error for anything that the functions above did not write, and for an empty list.
base::result<PackedStrings> decode_commands(std::string_view bytes);
base::result<BatchResult> decode_batch_result(std::string_view bytes);

/// The result of a batch of one command; Errc::protocol_error if it has another number of outcomes.
base::result<CommandResult> single_result(base::result<BatchResult> result);

} // namespace bookstore::replication
