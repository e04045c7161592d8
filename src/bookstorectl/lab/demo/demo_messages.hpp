#pragma once
/// \file
/// Recognises the messages on a connection between two processes of the shop, so that `demo` can show them.
#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

#include <boost/json/object.hpp>

#include <bookstore/platform/rpc/frame.hpp>

namespace bookstore::ctl::demo {

enum class MessageKind : std::uint8_t {
    heartbeat,    ///< of a Raft leader
    replication,  ///< log entries, and entries of the journal for the order group
    vote,         ///< elections and transfers of leadership
    purchase,     ///< between customers, frontends, order servers and the catalog's leader
    read,         ///< books, orders and the journal
    lease,        ///< of a frontend's cache
    invalidation, ///< of cached answers
    health,       ///< checks by frontends, and probes of links
    other,
};
/// By MessageKind.
inline constexpr std::array<std::string_view, 9> message_kinds{
    "heartbeat", "replication", "vote", "purchase", "read", "lease", "invalidation", "health", "other"};

/// A refusal is also a vote that is not granted, and a follower whose log does not match.
enum class MessagePart : std::uint8_t { request, answer, refusal };

struct Recognized {
    MessageKind kind = MessageKind::other;
    MessagePart part = MessagePart::request;
    /// See demo_contents.hpp. A message on a detour has the kind and contents of the message that it carries,
    /// and the member "detour": the names of its first sender and its last receiver.
    boost::json::object contents{};
};

/// Reads along on one connection, which may begin as HTTP and continue with the frames of rpc::TcpTransport.
/// Stops recognising messages when it cannot read one.
class MessageReader {
public:
    using Sink = std::function<void(bool from_client, Recognized message)>;

    explicit MessageReader(Sink sink) : sink_(std::move(sink)) {}

    /// `bytes`: the next ones in one direction. The client is the side that has opened the connection.
    void read(bool from_client, std::string_view bytes);

private:
    enum class Protocol : std::uint8_t { http, upgrading, frames, unknown };
    /// The first sender and the last receiver of a message on a detour; empty for a direct message.
    struct Ends {
        std::string from, to;
    };
    struct Call {
        rpc::Method method{};
        MessageKind kind = MessageKind::other;
        Ends ends;
    };

    void read_request(std::string_view bytes);
    void read_response(std::string_view bytes);
    void read_frames(bool from_client, std::string_view bytes);
    Recognized recognize(const rpc::Frame& frame);
    Recognized recognize_request(const rpc::Frame& frame, const Ends& ends);
    Recognized recognize_raft(const rpc::Frame& frame, const Ends& ends);

    Sink sink_;
    Protocol protocol_ = Protocol::http;
    bool awaits_response_ = false;
    MessageKind requested_ = MessageKind::other;    ///< by the last HTTP request
    std::array<rpc::FrameReader, 2> frames_;        ///< by direction: from the server, from the client
    std::unordered_map<std::uint64_t, Call> calls_; ///< without an answer yet, by id
    /// The highest log index that a follower has acknowledged here, by group and ends.
    std::unordered_map<std::string, std::uint64_t> acknowledged_;
};

} // namespace bookstore::ctl::demo
