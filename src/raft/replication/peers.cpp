#include "raft/replication/peers.hpp"

#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/raft/replication/identity.hpp>

namespace bookstore::replication {

unsigned slot_in(const ReplicaOptions& options, consensus::NodeId node) {
    return node == options.moved.node ? options.moved.slot : slot_in(node);
}

bool is_wanted(const ReplicaOptions& options, consensus::NodeId node) {
    const auto slot = slot_in(options, node);
    return !options.has_roster || (slot < options.members.size() && options.members[slot].wanted);
}

Peers::Slot Peers::slot_of(consensus::NodeId node) const {
    const auto slot = slot_in(options_, node);
    if (node == consensus::no_node || slot >= options_.members.size() || options_.members[slot].vacant())
        return std::nullopt;
    return slot;
}

std::string Peers::name_of(unsigned slot) const {
    if (slot >= options_.members.size() || options_.members[slot].vacant()) return std::to_string(slot);
    const net::Endpoint& address = options_.members[slot].endpoint;
    return options_.name_of ? options_.name_of(address) : to_string(address);
}

rpc::Method Peers::number_of(GroupMethod method) const {
    return method_of(options_.methods, method);
}

boost::asio::awaitable<base::result<std::string>> Peers::call(Slot to, GroupMethod method,
                                                              std::string request, base::TimePoint deadline) {
    if (!to || options_.members[*to].vacant()) co_return base::Errc::not_ready;
    co_return co_await transport_.call(options_.members[*to].endpoint, number_of(method), std::move(request),
                                       deadline);
}

void Peers::notify(Slot to, GroupMethod method, std::string message) {
    if (to && *to != options_.slot && !options_.members[*to].vacant())
        transport_.notify(options_.members[*to].endpoint, number_of(method), std::move(message));
}

void Peers::send(const consensus::Message& message, std::uint64_t generation) {
    base::ByteWriter out;
    out.varint(generation);
    consensus::encode(message, out);
    const GroupMethod method = message.is_urgent ? GroupMethod::keep_alive : GroupMethod::raft;
    if (message.to != consensus::no_node) return notify(slot_of(message.to), method, out.take());
    for (unsigned slot = 0; slot < options_.members.size(); ++slot)
        notify(slot, GroupMethod::raft, std::string(out.view()));
}

base::result<Peers::Incoming> Peers::decode(std::string_view bytes) {
    base::ByteReader in(bytes);
    const auto generation = in.varint();
    auto message = consensus::decode_message(in.raw(in.remaining()));
    if (in.failed() || !message) return base::Errc::corrupt;
    return Incoming{generation, std::move(*message)};
}

std::string encode(const NumberPair& numbers) {
    base::ByteWriter out;
    out.u64(numbers.first);
    out.u64(numbers.second);
    return out.take();
}

std::optional<NumberPair> decode_numbers(std::string_view bytes) {
    base::ByteReader in(bytes);
    const NumberPair numbers{in.u64(), in.u64()};
    if (!in.complete()) return std::nullopt;
    return numbers;
}

} // namespace bookstore::replication
