#pragma once
/// \file
/// Recognises the messages on a connection between two processes of the shop, so that `demo` can show them.
#include <array>
#include <cstdint>
#include <functional>
#include <string_view>
#include <unordered_map>

#include <boost/json/object.hpp>

#include <bookstore/rpc/frame.hpp>

namespace bookstore::ctl::demo {

enum class MessageKind : std::uint8_t {
    heartbeat,    ///< of a Raft leader
    replication,  ///< log entries, and entries of the journal for the order group
    vote,         ///< elections and transfers of leadership
    purchase,     ///< between customers, frontends, order servers and the catalog's leader
    read,         ///< books, orders and the journal
    lease,        ///< of a frontend's cache
    invalidation, ///< of cached answers
    health,       ///< checks by frontends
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
    boost::json::object contents{}; ///< see demo_contents.hpp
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
    struct Call {
        rpc::Method method{};
        MessageKind kind = MessageKind::other;
    };

    void read_request(std::string_view bytes);
    void read_response(std::string_view bytes);
    void read_frames(bool from_client, std::string_view bytes);
    Recognized recognize(const rpc::Frame& frame);
    Recognized recognize_raft(std::string_view group, std::string_view payload);

    Sink sink_;
    Protocol protocol_ = Protocol::http;
    bool awaits_response_ = false;
    MessageKind requested_ = MessageKind::other;    ///< by the last HTTP request
    std::array<rpc::FrameReader, 2> frames_;        ///< by direction: from the server, from the client
    std::unordered_map<std::uint64_t, Call> calls_; ///< without an answer yet, by id
    std::uint64_t acknowledged_ = 0; ///< highest log index that a follower has acknowledged here
};

} // namespace bookstore::ctl::demo
