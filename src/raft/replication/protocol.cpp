#include <bookstore/raft/replication/protocol.hpp>

#include <utility>

#include <bookstore/platform/base/bytes.hpp>

namespace bookstore::replication {

using base::Errc;

std::string encode_commands(const PackedStrings& commands) {
    base::ByteWriter out;
    commands.write(out);
    return out.take();
}

std::string encode(const BatchResult& result) {
    base::ByteWriter out;
    out.varint(result.version);
    out.varint(static_cast<std::uint64_t>(result.took.count()));
    result.outcomes.write(out);
    return out.take();
}

base::result<PackedStrings> decode_commands(std::string_view bytes) {
    auto commands = PackedStrings::read(bytes);
    if (!commands || commands->empty()) return Errc::protocol_error;
    return std::move(*commands);
}

base::result<BatchResult> decode_batch_result(std::string_view bytes) {
    base::ByteReader in(bytes);
    BatchResult result;
    result.version = in.varint();
    result.took = base::Duration(static_cast<std::int64_t>(in.varint()));
    auto outcomes = PackedStrings::read(in.raw(in.remaining()));
    if (in.failed() || !outcomes) return Errc::protocol_error;
    result.outcomes = std::move(*outcomes);
    return result;
}

base::result<CommandResult> single_result(base::result<BatchResult> result) {
    if (result.has_error()) return result.error();
    if (result->outcomes.size() != 1) return Errc::protocol_error;
    return CommandResult{std::string(result->outcomes.front()), result->version, result->took};
}

} // namespace bookstore::replication
