#include <bookstore/raft/consensus/message.hpp>

#include <bookstore/platform/base/hash.hpp>

namespace bookstore::consensus {
namespace {

using base::ByteReader;
using base::ByteWriter;

using Body = decltype(Message::body);

constexpr std::size_t checksum_bytes = 4;
constexpr std::size_t entry_bytes_min = 3; ///< term, kind, length of the payload: a byte each at least

template <typename Id>
Id read_id(ByteReader& in) {
    return Id{in.varint()};
}

void write_time(ByteWriter& out, base::TimePoint time) {
    out.varint(static_cast<std::uint64_t>(time.time_since_epoch().count()));
}

base::TimePoint read_time(ByteReader& in) {
    return base::TimePoint{base::Duration(static_cast<base::Duration::rep>(in.varint()))};
}

void write(ByteWriter& out, const VoteRequest& request) {
    out.boolean(request.pre);
    out.boolean(request.transfer);
    out.varint(number(request.last_index));
    out.varint(number(request.last_term));
}

void read(ByteReader& in, VoteRequest& request) {
    request.pre = in.boolean();
    request.transfer = in.boolean();
    request.last_index = read_id<LogIndex>(in);
    request.last_term = read_id<Term>(in);
}

void write(ByteWriter& out, const VoteReply& reply) {
    out.boolean(reply.pre);
    out.boolean(reply.granted);
}

void read(ByteReader& in, VoteReply& reply) {
    reply.pre = in.boolean();
    reply.granted = in.boolean();
}

/// Indexes of entries are not sent: they follow prev_index.
void write(ByteWriter& out, const AppendRequest& request) {
    out.varint(number(request.prev_index));
    out.varint(number(request.prev_term));
    out.varint(number(request.commit));
    write_time(out, request.sent_at);
    out.varint(request.entries.size());
    for (const auto& entry : request.entries) {
        out.varint(number(entry.term));
        out.u8(static_cast<std::uint8_t>(entry.kind));
        out.string(*entry.payload);
    }
}

Entry read_entry(ByteReader& in, LogIndex index) {
    Entry entry;
    entry.index = index;
    entry.term = read_id<Term>(in);
    const auto kind = in.u8();
    if (kind > static_cast<std::uint8_t>(EntryKind::configuration)) in.fail();
    entry.kind = static_cast<EntryKind>(kind);
    entry.payload = std::make_shared<const std::string>(in.string());
    return entry;
}

void read(ByteReader& in, AppendRequest& request) {
    request.prev_index = read_id<LogIndex>(in);
    request.prev_term = read_id<Term>(in);
    request.commit = read_id<LogIndex>(in);
    request.sent_at = read_time(in);
    const auto entries = in.count(entry_bytes_min);
    request.entries.reserve(entries);
    for (auto index = request.prev_index; request.entries.size() < entries && !in.failed();)
        request.entries.push_back(read_entry(in, index = index + 1));
}

void write(ByteWriter& out, const AppendReply& reply) {
    out.boolean(reply.success);
    out.varint(number(reply.match));
    out.varint(number(reply.conflict_index));
    out.varint(number(reply.conflict_term));
    write_time(out, reply.request_sent_at);
    out.varint(reply.feature_level);
}

void read(ByteReader& in, AppendReply& reply) {
    reply.success = in.boolean();
    reply.match = read_id<LogIndex>(in);
    reply.conflict_index = read_id<LogIndex>(in);
    reply.conflict_term = read_id<Term>(in);
    reply.request_sent_at = read_time(in);
    reply.feature_level = in.varint();
}

void write(ByteWriter&, const TimeoutNow&) {}
void read(ByteReader&, TimeoutNow&) {}
void write(ByteWriter&, const JoinRequest&) {}
void read(ByteReader&, JoinRequest&) {}
void write(ByteWriter&, const LostEntries&) {}
void read(ByteReader&, LostEntries&) {}

std::size_t payload_bytes(const Message& message) {
    std::size_t bytes = 0;
    if (const auto* request = std::get_if<AppendRequest>(&message.body))
        for (const auto& entry : request->entries)
            bytes += entry.payload->size() + 16;
    return bytes;
}

/// `kind` is the index in the variant, counted from 1.
template <std::size_t Index = 0>
void read_body(ByteReader& in, std::size_t kind, Body& body) {
    if constexpr (Index == std::variant_size_v<Body>)
        in.fail();
    else if (kind == Index + 1)
        read(in, body.emplace<Index>());
    else
        read_body<Index + 1>(in, kind, body);
}

} // namespace

std::string encode(const Message& message) {
    ByteWriter out;
    encode(message, out);
    return out.take();
}

void encode(const Message& message, ByteWriter& out) {
    const std::size_t begin = out.size();
    out.reserve(begin + 64 + payload_bytes(message));
    out.u8(static_cast<std::uint8_t>(message.body.index() + 1));
    out.u64(number(message.from));
    out.u64(number(message.to));
    out.varint(number(message.term));
    std::visit([&](const auto& body) { write(out, body); }, message.body);
    out.u32(base::checksum32(std::string_view(out.view()).substr(begin)));
}

base::result<Message> decode_message(std::string_view bytes) {
    if (bytes.size() < checksum_bytes) return base::Errc::corrupt;
    const auto content = bytes.substr(0, bytes.size() - checksum_bytes);
    if (ByteReader(bytes.substr(content.size())).u32() != base::checksum32(content))
        return base::Errc::corrupt;
    ByteReader in(content);
    const auto kind = in.u8();
    Message message;
    message.from = NodeId{in.u64()};
    message.to = NodeId{in.u64()};
    message.term = read_id<Term>(in);
    read_body(in, kind, message.body);
    if (!in.complete()) return base::Errc::corrupt;
    return message;
}

void write_nodes(ByteWriter& out, const std::vector<NodeId>& nodes) {
    out.varint(nodes.size());
    for (const auto node : nodes)
        out.u64(number(node));
}

std::vector<NodeId> read_nodes(ByteReader& in) {
    std::vector<NodeId> nodes(in.count(sizeof(std::uint64_t)));
    for (auto& node : nodes)
        node = NodeId{in.u64()};
    return nodes;
}

std::string encode(const Configuration& configuration) {
    ByteWriter out;
    write_nodes(out, configuration.voters);
    write_nodes(out, configuration.learners);
    out.varint(configuration.feature_level);
    if (!configuration.roster.empty()) out.string(configuration.roster);
    return out.take();
}

base::result<Configuration> decode_configuration(std::string_view bytes) {
    ByteReader in(bytes);
    Configuration configuration;
    configuration.voters = read_nodes(in);
    configuration.learners = read_nodes(in);
    configuration.feature_level = in.varint();
    if (in.remaining() > 0) {
        configuration.roster = in.string();
        if (configuration.roster.empty()) in.fail();
    }
    if (!in.complete()) return base::Errc::corrupt;
    return configuration;
}

} // namespace bookstore::consensus
