#include "bookstorectl/lab/demo/demo_messages.hpp"

#include <algorithm>
#include <cstring>
#include <variant>

#include <boost/json/array.hpp>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/rpc/detour.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/consensus/message.hpp>
#include <bookstore/raft/replication/protocol.hpp>

#include "bookstorectl/lab/demo/demo_contents.hpp"

namespace bookstore::ctl::demo {
namespace {

using enum MessagePart;
using replication::GroupMethod;

/// The method of a group's own messages. None: the message is between roles.
std::optional<GroupMethod> group_method(std::uint16_t method) {
    for (const std::uint16_t first : {roles::catalog_group_methods, roles::order_group_methods})
        if (method >= first && method < first + replication::group_methods)
            return static_cast<GroupMethod>(method - first);
    return std::nullopt;
}

/// A reader's question is a read. A poll for new entries also happens in a quiet shop.
MessageKind kind_of_journal_call(const rpc::Frame& call) {
    if (call.method == roles::method::fetch_journal) {
        const auto fetch = record::decode<roles::FetchJournal>(call.payload);
        return fetch && !fetch->after ? MessageKind::read : MessageKind::other;
    }
    const auto read = record::decode<roles::ReadJournal>(call.payload);
    return read && read->wait_ms == 0 ? MessageKind::read : MessageKind::other;
}

/// The answer to a poll is shown when it has entries.
Recognized recognize_polled(rpc::Method method, std::string_view payload) {
    if (method == roles::method::fetch_journal) {
        const auto fetched = record::decode<roles::FetchJournalAnswer>(payload);
        // It brings entries, as a leader's request does.
        if (fetched && !fetched->page.entries.empty())
            return {MessageKind::replication, request, answer_contents(method, payload)};
    } else if (method == roles::method::read_journal) {
        const auto read = record::decode<roles::ReadJournalAnswer>(payload);
        if (read && !read->entries.empty()) return {MessageKind::read, answer};
    }
    return {MessageKind::other, answer};
}

MessageKind kind_of(const rpc::Frame& frame) {
    const rpc::Method method = frame.method;
    if (const auto of_group = group_method(static_cast<std::uint16_t>(method))) {
        if (*of_group == GroupMethod::read_index) return MessageKind::read;
        if (*of_group == GroupMethod::snapshot) return MessageKind::replication;
        return MessageKind::other;
    }
    if (method == rpc::probe_method || method == roles::method::report) return MessageKind::health;
    namespace between_roles = roles::method;
    if (method == between_roles::purchase) return MessageKind::purchase;
    if (method == between_roles::query || method == between_roles::find_order) return MessageKind::read;
    if (method == between_roles::lease || method == between_roles::new_leader) return MessageKind::lease;
    if (method == between_roles::invalidate) return MessageKind::invalidation;
    if (method == between_roles::fetch_journal || method == between_roles::read_journal)
        return kind_of_journal_call(frame);
    return MessageKind::other;
}

MessageKind kind_of_http(std::string_view request) {
    if (request.starts_with("GET /heartbeat")) return MessageKind::health;
    if (request.starts_with("POST /v1/orders")) return MessageKind::purchase;
    return request.starts_with("GET ") ? MessageKind::read : MessageKind::other;
}

bool is_message(const boost::json::object& contents, std::string_view name) {
    return contents.contains("is") && contents.at("is").as_string() == name;
}

Recognized answer_with(MessageKind kind, boost::json::object contents) {
    const MessagePart part = is_message(contents, "refused") ? refusal : answer;
    return {kind, part, std::move(contents)};
}

/// `method` and `kind`: of the call.
Recognized recognize_answer(const rpc::Frame& frame, rpc::Method method, MessageKind kind) {
    if (frame.error != 0) {
        const std::string reason = make_error_code(static_cast<base::Errc>(frame.error)).message();
        return {kind, refusal, {{"is", "refused"}, {"reason", reason}}};
    }
    return kind == MessageKind::other ? recognize_polled(method, frame.payload)
                                      : answer_with(kind, answer_contents(method, frame.payload));
}

Recognized on_detour(Recognized message, const std::string& from, const std::string& to) {
    if (!from.empty()) message.contents["detour"] = boost::json::array{from, to};
    return message;
}

} // namespace

void MessageReader::read(bool from_client, std::string_view bytes) {
    if (protocol_ == Protocol::frames)
        read_frames(from_client, bytes);
    else if (protocol_ != Protocol::unknown)
        from_client ? read_request(bytes) : read_response(bytes);
}

/// Our clients write a request at once, so its first bytes arrive together.
void MessageReader::read_request(std::string_view bytes) {
    if (bytes.find(rpc::upgrade_protocol) != std::string_view::npos) {
        protocol_ = Protocol::upgrading;
        return;
    }
    requested_ = kind_of_http(bytes);
    awaits_response_ = true;
    sink_(true, {requested_, request, http_request_contents(bytes)});
}

void MessageReader::read_response(std::string_view bytes) {
    if (protocol_ == Protocol::upgrading) {
        const std::size_t end = bytes.find("\r\n\r\n");
        const bool upgraded = bytes.starts_with("HTTP/1.1 101") && end != std::string_view::npos;
        protocol_ = upgraded ? Protocol::frames : Protocol::unknown;
        if (upgraded) read_frames(false, bytes.substr(end + 4));
    } else if (std::exchange(awaits_response_, false)) {
        sink_(false, answer_with(requested_, http_response_contents(bytes)));
    }
}

void MessageReader::read_frames(bool from_client, std::string_view bytes) {
    rpc::FrameReader& reader = frames_[from_client ? 1 : 0];
    while (!bytes.empty()) {
        const auto space = reader.space();
        const std::size_t taken = std::min(space.size, bytes.size());
        std::memcpy(space.data, bytes.data(), taken);
        reader.commit(taken);
        bytes.remove_prefix(taken);
        for (auto frame = reader.next();; frame = reader.next()) {
            if (!frame) {
                protocol_ = Protocol::unknown;
                return;
            }
            if (!*frame) break;
            if ((*frame)->kind == rpc::FrameKind::message && (*frame)->method == rpc::fingerprint_method)
                continue;
            sink_(from_client, recognize(**frame));
        }
    }
}

Recognized MessageReader::recognize(const rpc::Frame& frame) {
    if (frame.kind == rpc::FrameKind::answer) {
        const auto found = calls_.extract(frame.id);
        const Call call = found.empty() ? Call{} : found.mapped();
        return on_detour(recognize_answer(frame, call.method, call.kind), call.ends.to, call.ends.from);
    }
    if (frame.method != rpc::relay_method && frame.method != rpc::relayed_method)
        return recognize_request(frame, {});
    const auto envelope = rpc::decode_envelope(frame.payload);
    if (!envelope) return {MessageKind::other, request};
    rpc::Frame carried = frame;
    carried.method = envelope->method;
    carried.payload = envelope->payload;
    // The search for a third process sends probes, which are no detour in use.
    const Ends ends = carried.method == rpc::probe_method ? Ends{} : Ends{envelope->from, envelope->to};
    return on_detour(recognize_request(carried, ends), ends.from, ends.to);
}

Recognized MessageReader::recognize_request(const rpc::Frame& frame, const Ends& ends) {
    constexpr std::size_t calls_max = 4'096; // an answer may never come
    const auto of_group = group_method(static_cast<std::uint16_t>(frame.method));
    if (of_group == GroupMethod::raft || of_group == GroupMethod::keep_alive)
        return recognize_raft(frame, ends);
    boost::json::object contents = call_contents(frame.method, frame.payload);
    const MessageKind kind = is_message(contents, "buy") ? MessageKind::purchase : kind_of(frame);
    if (frame.kind == rpc::FrameKind::call) {
        if (calls_.size() >= calls_max) calls_.clear();
        calls_.emplace(frame.id, Call{frame.method, kind, ends});
    }
    return {kind, request, std::move(contents)};
}

Recognized MessageReader::recognize_raft(const rpc::Frame& frame, const Ends& ends) {
    const auto method = static_cast<std::uint16_t>(frame.method);
    const std::string group = method < roles::order_group_methods ? "catalog" : "order";
    base::ByteReader in(frame.payload);
    in.varint(); // the group's generation
    const auto message = consensus::decode_message(in.raw(in.remaining()));
    if (!message) return {MessageKind::other, request};
    const auto recognized = [&](MessageKind kind, MessagePart part) {
        return Recognized{kind, part, raft_contents(group, *message)};
    };
    if (const auto* append = std::get_if<consensus::AppendRequest>(&message->body))
        return recognized(append->entries.empty() ? MessageKind::heartbeat : MessageKind::replication,
                          request);
    if (const auto* reply = std::get_if<consensus::AppendReply>(&message->body)) {
        if (!reply->success) return recognized(MessageKind::replication, refusal);
        if (group_method(method) == GroupMethod::keep_alive)
            return recognized(MessageKind::heartbeat, answer);
        // A follower acknowledges new entries and heartbeats in the same way.
        std::uint64_t& acknowledged = acknowledged_[group + ends.from + ends.to];
        const bool more = number(reply->match) > acknowledged;
        acknowledged = std::max(acknowledged, number(reply->match));
        return recognized(more ? MessageKind::replication : MessageKind::heartbeat, answer);
    }
    if (const auto* vote = std::get_if<consensus::VoteReply>(&message->body))
        return recognized(MessageKind::vote, vote->granted ? answer : refusal);
    const bool election = std::holds_alternative<consensus::VoteRequest>(message->body) ||
                          std::holds_alternative<consensus::TimeoutNow>(message->body);
    return recognized(election ? MessageKind::vote : MessageKind::other, request);
}

} // namespace bookstore::ctl::demo
