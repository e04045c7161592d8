#pragma once
/// \file
/// Remote procedure calls between the processes of a cluster: numbered methods, and streams between pairs of
/// processes. rpc::TcpTransport sends them over TCP; the simulator over a virtual network. The layers above
/// know only this interface.
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/net/endpoint.hpp>

namespace bookstore::rpc {

/// Numbers are assigned in one table per user of the transport and never reused. 0 is the transport's own.
enum class Method : std::uint16_t {};

/// Keeps the processes of different shops apart. Every call and message carries the greeting that its sender
/// had at that moment; that of an earlier release is 0.
class Gate {
public:
    virtual ~Gate() = default;
    /// The id of this process's shop; 0: unknown.
    virtual std::uint64_t greeting() const = 0;
    /// Called before each handler. With an error, a call gets it as its answer, and a message is dropped.
    virtual std::optional<base::Errc> refusal(std::uint64_t theirs, Method method) = 0;
};

class Transport {
public:
    /// Answers one call. The deadline is the caller's: work that cannot end before it need not begin. An
    /// error is returned to the caller as its code.
    using CallHandler = std::function<boost::asio::awaitable<base::result<std::string>>(
        std::string request, base::TimePoint deadline)>;
    using MessageHandler = std::function<void(std::string message)>;
    using StateHandler = std::function<void(const net::Endpoint& peer, bool connected)>;

    virtual ~Transport() = default;

    /// Registration: at start, before the first message; one handler a method. Loop thread, as is all below.
    virtual void on_call(Method method, CallHandler handler) = 0;
    virtual void on_message(Method method, MessageHandler handler) = 0;
    /// Called when a stream that this process opened is established, and when it breaks. Any number of
    /// handlers.
    virtual void on_state(StateHandler handler) = 0;
    /// For the transport of a whole process. Without a gate, everything passes.
    virtual void set_gate(const std::shared_ptr<Gate>& /*gate*/) {}
    /// Calls and messages of `method` are small, and must not wait behind large ones on a narrow link. They
    /// take a second stream, of which on_state() says nothing.
    virtual void set_urgent(Method /*method*/) {}
    /// Ends the streams to `peer` as if they had broken.
    virtual void disconnect(const net::Endpoint& /*peer*/) {}

    /// Sends a one-way message, best effort: lost when the stream is down or limits::peer_queue_bytes_max are
    /// waiting. Opens the stream if there is none; messages on one stream arrive in order.
    virtual void notify(const net::Endpoint& to, Method method, std::string message) = 0;

    /// Sends a request and waits for the answer, until `deadline` at the longest.
    /// Errc::unreachable: nothing was sent. timed_out, connection_lost: it may have been executed.
    /// Any other: the handler's. Both sides refuse a message over limits::frame_bytes_max (too_large).
    virtual boost::asio::awaitable<base::result<std::string>>
    call(net::Endpoint to, Method method, std::string request, base::TimePoint deadline) = 0;

    /// The measured time of a call between two processes, with a surcharge for lost packets. Either may be
    /// this process. Zero if the time is unknown.
    virtual base::Duration delay(const net::Endpoint& /*from*/, const net::Endpoint& /*to*/) const {
        return {};
    }
};

} // namespace bookstore::rpc
