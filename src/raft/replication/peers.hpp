#pragma once
/// \file
/// The other replicas of a group on the transport, addressed by slot.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/rpc/transport.hpp>
#include <bookstore/raft/consensus/message.hpp>
#include <bookstore/raft/replication/protocol.hpp>
#include <bookstore/raft/replication/replica.hpp>

namespace bookstore::replication {

/// The slot of `node`, configured or not.
unsigned slot_in(const ReplicaOptions& options, consensus::NodeId node);
/// Whether the slot of `node` is to have a voter.
bool is_wanted(const ReplicaOptions& options, consensus::NodeId node);

/// Loop thread only. `options` and `transport` outlive it.
class Peers {
public:
    using Slot = std::optional<unsigned>;

    Peers(const ReplicaOptions& options, rpc::Transport& transport)
        : options_(options), transport_(transport) {}

    /// Nothing for consensus::no_node and for a node in a slot that is vacant or unknown.
    Slot slot_of(consensus::NodeId node) const;
    /// For log lines: the name of the process in `slot`, or else the slot's number.
    std::string name_of(unsigned slot) const;
    std::string name_of(consensus::NodeId node) const { return name_of(slot_in(options_, node)); }
    rpc::Method number_of(GroupMethod method) const;

    /// Errc::not_ready without a slot; else as rpc::Transport::call().
    boost::asio::awaitable<base::result<std::string>> call(Slot to, GroupMethod method, std::string request,
                                                           base::TimePoint deadline);
    /// Best effort. Without a slot it does nothing.
    void notify(Slot to, GroupMethod method, std::string message);
    /// Sends a Raft message with the generation of this replica's group. To consensus::no_node: to all
    /// others.
    void send(const consensus::Message& message, std::uint64_t generation);

    struct Incoming {
        std::uint64_t generation = 0; ///< of the sender's group
        consensus::Message message;
    };
    /// Errc::corrupt for anything that send() did not write.
    static base::result<Incoming> decode(std::string_view bytes);

private:
    const ReplicaOptions& options_;
    rpc::Transport& transport_;
};

/// The content of most small calls and messages: a node id, or a version, and one more number.
struct NumberPair {
    std::uint64_t first = 0;
    std::uint64_t second = 0;
};
std::string encode(const NumberPair& numbers);
std::optional<NumberPair> decode_numbers(std::string_view bytes);

} // namespace bookstore::replication
