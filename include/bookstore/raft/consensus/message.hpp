#pragma once
/// \file
/// The messages between the nodes of a group, and their encoding.
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/consensus/types.hpp>

namespace bookstore::consensus {

struct VoteRequest {
    bool pre = false;      ///< pre-vote: asks for a promise that changes no state (9.6)
    bool transfer = false; ///< the leader asked for this election, so its lease does not apply (4.2.3)
    LogIndex last_index{};
    Term last_term{};
};

struct VoteReply {
    bool pre = false;
    bool granted = false;
};

/// AppendEntries of the paper.
struct AppendRequest {
    LogIndex prev_index{};
    Term prev_term{};
    std::vector<Entry> entries{}; ///< consecutive from prev_index + 1; empty: a heartbeat
    LogIndex commit{};
    base::TimePoint sent_at{}; ///< by the leader's clock; unique, and echoed by the reply
};

struct AppendReply {
    bool success = false;
    LogIndex match{}; ///< on success: prev_index + number of entries of this request, never more
    /// On failure: the highest index at which the logs may agree, judging by the request, and the follower's
    /// term there. The leader skips a whole term at once (5.3 of the paper).
    LogIndex conflict_index{};
    Term conflict_term{};
    base::TimePoint request_sent_at{};
    std::uint64_t feature_level = 1; ///< the highest that the sender supports
};

/// Transfer of leadership: the receiver starts an election at once (3.10).
struct TimeoutNow {};

/// A node without a leader asks the leader to replicate to it. The node may be new, or may have been removed
/// without learning of it. Addressed to `no_node`, which stands for every node that can be reached.
struct JoinRequest {};

/// The receiver's log lacks entries that it has acknowledged: its disk went back to an older copy. This stays
/// true for its node id, so the message is never out of date.
struct LostEntries {};

struct Message {
    NodeId from = no_node;
    NodeId to = no_node;
    Term term{}; ///< the sender's; in a pre-vote request the term of the election that it prepares
    /// The order is part of the encoding: append new kinds at the end.
    std::variant<VoteRequest, VoteReply, AppendRequest, AppendReply, TimeoutNow, JoinRequest, LostEntries>
        body;
    /// The message should overtake earlier ones that are still on their way. Not encoded.
    bool is_urgent = false;
};

std::string encode(const Message& message);
/// Appends to `out`.
void encode(const Message& message, base::ByteWriter& out);
/// Errc::corrupt for anything that encode() did not write. Allocates no more than `bytes` justifies.
base::result<Message> decode_message(std::string_view bytes);

/// A list of node ids within another message.
void write_nodes(base::ByteWriter& out, const std::vector<NodeId>& nodes);
std::vector<NodeId> read_nodes(base::ByteReader& in);

/// The payload of a configuration entry; also stored as metadata.
std::string encode(const Configuration& configuration);
base::result<Configuration> decode_configuration(std::string_view bytes);

} // namespace bookstore::consensus
