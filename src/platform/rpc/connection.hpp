#pragma once
/// \file
/// One established stream between two processes, in either direction: frames in, frames out. And the state
/// that all streams of a transport share.
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include "platform/net/asio.hpp"
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/rpc/frame.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>

namespace bookstore::rpc {

struct TransportMetrics {
    explicit TransportMetrics(base::Metrics& metrics);

    prometheus::Gauge& streams;
    prometheus::Counter& messages_dropped;
    prometheus::Counter& calls_refused;
    prometheus::Counter& streams_refused;
    prometheus::Counter& streams_broken;
};

/// Loop thread only; shared by everything that runs.
struct TransportContext {
    asio::io_context& loop;
    base::Scheduler& scheduler;
    const net::ConnectOptions& connect;
    std::string credential;
    Limits limits;
    TransportMetrics metrics;
    std::string fingerprint{};                                 ///< of the configuration; see TcpTransport
    std::function<bool(std::string_view, Method)> tolerates{}; ///< see TcpTransport::tolerate()
    std::function<std::string(const net::Endpoint&)> name_of = [](const net::Endpoint& peer) {
        return to_string(peer);
    };
    std::shared_ptr<Gate> gate{};
    std::unordered_map<Method, Transport::CallHandler> call_handlers{};
    std::unordered_map<Method, Transport::MessageHandler> message_handlers{};
    std::vector<Transport::StateHandler> state_handlers{};
    std::set<std::string> logged_mismatches{}; ///< other fingerprints, a few
    base::LogLimit log_limit{};                ///< for streams that break the protocol
};

/// Loop thread only. Its reading coroutine keeps it alive until the stream ends.
class Connection : public std::enable_shared_from_this<Connection> {
public:
    /// False: this stream must not carry such a frame; it ends.
    using OnFrame = std::function<bool(const Frame&)>;
    using OnEnd = std::function<void()>;

    /// `queued`: bytes of whole frames that are sent first. `read_ahead`: bytes that came already.
    Connection(std::shared_ptr<TransportContext> context, net::Stream stream, std::string peer,
               std::string read_ahead, std::string queued);
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Begins to read and write. Calls `on_end` once, when the stream has ended, and never from inside a call
    /// to this object. Both functions are destroyed after that; they must not own this object.
    void start(OnFrame on_frame, OnEnd on_end);

    /// Sends a frame, behind those that the socket did not take yet. Returns the offset of its end in the
    /// stream, or nothing when limits::peer_queue_bytes_max are waiting.
    std::optional<std::uint64_t> send(const Frame& frame);
    /// Bytes that may have left: a frame that ends behind this has certainly not been sent.
    std::uint64_t started_bytes() const { return started_; }

    /// Ends the stream; `on_end` follows.
    void close();

    const std::string& peer() const { return peer_; }

private:
    static asio::awaitable<void> read(std::shared_ptr<Connection> self);
    bool handle_frames();
    void log_violation(error_code why);
    void flush();
    void on_written(error_code ec, std::size_t bytes);

    std::shared_ptr<TransportContext> context_;
    net::Stream stream_;
    std::string peer_;
    FrameReader reader_;
    OnFrame on_frame_;
    OnEnd on_end_;
    std::string queue_;         ///< frames for the next write
    std::string writing_;       ///< frames of the current write
    std::size_t written_ = 0;   ///< bytes of `writing_` that the kernel has
    std::uint64_t queued_ = 0;  ///< bytes of all frames so far
    std::uint64_t started_ = 0; ///< of these, given to a write
    bool blocked_ = false;      ///< the socket takes no more for now, and calls on_written() when it does
    bool closed_ = false;
};

struct OpenedStream {
    net::Stream stream;
    std::string read_ahead; ///< bytes behind the peer's response to the upgrade
};

/// Connects to a peer's HTTP port and upgrades the connection. Errc::unreachable: no connection, or not in
/// time; unauthorized: the credential was refused; protocol_error: the server there is no peer; an error of
/// net::tls_category(): a certificate was refused.
asio::awaitable<base::result<OpenedStream>> open_stream(asio::io_context& loop, base::Scheduler& scheduler,
                                                        const net::ConnectOptions& options, net::Endpoint to,
                                                        std::string credential, base::TimePoint deadline,
                                                        base::Duration handshake_extra);

} // namespace bookstore::rpc
