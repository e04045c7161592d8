#pragma once
/// \file
/// rpc::Transport over framed TCP streams, which begin as an HTTP/1.1 upgrade on the port of the HTTP server.
///
/// Frame: u32 length of the rest, u32 checksum of it, u8 kind, then by kind
///   message: varint method, payload
///   call:    varint method, varint id, varint milliseconds left, payload
///   answer:  varint id, varint error (0 = ok), payload
/// The first frame of a stream is a message of method 0 with the sender's configuration fingerprint, if it
/// has one. A frame that is too long, fails its checksum or is malformed ends the stream. Frames that are
/// queued during a write leave together in the next one.
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/rpc/transport.hpp>

namespace bookstore::rpc {

inline constexpr std::string_view upgrade_protocol = "bookstored-peer/1";

struct Limits {
    /// For the first attempt. It doubles after each one that expires, up to eight times this value.
    base::Duration connect_time = base::milliseconds(500);
    /// The pause between attempts to connect; it doubles up to the maximum. An incoming stream ends it early.
    /// If a stream has lasted at least `reconnect_min`, the first attempt to reconnect needs no pause.
    base::Duration reconnect_min = base::milliseconds(20);
    base::Duration reconnect_max = base::milliseconds(500);
    base::Duration dead_time =
        base::seconds(3); ///< a stream whose other end acknowledges nothing for so long ends
    std::size_t calls_in_flight_max = 4'096; ///< per accepted stream; beyond: overloaded
    std::size_t streams_max = 512;           ///< accepted; one more is closed at once
};

/// Loop thread only. Streams to others are opened on first use and kept; each carries this process's calls
/// and messages and the answers to them.
class TcpTransport final : public Transport {
public:
    /// `credential` is sent to, and required of, every peer (empty: none). `fingerprint`: the settings that
    /// must be equal in all processes, as text (empty: not compared). Messages of a peer with another
    /// fingerprint are dropped, its calls refused with not_ready, and the log shows both. All references
    /// outlive the transport.
    TcpTransport(boost::asio::io_context& loop, base::Scheduler& scheduler, base::Metrics& metrics,
                 std::string credential, Limits limits = {}, std::string fingerprint = {},
                 const net::ConnectOptions& connect = net::plain_tcp);
    ~TcpTransport() override;

    /// For new streams. Also call attach() again.
    void set_credential(std::string credential);

    /// `accepts` is asked about each call and message of a peer whose fingerprint differs, and may let it
    /// pass.
    void tolerate(std::function<bool(std::string_view fingerprint, Method method)> accepts);

    /// Sets the function that names a peer in log lines, which otherwise show its address.
    void name_peers(std::function<std::string(const net::Endpoint&)> name_of);

    /// Accepts streams through `server`.
    void attach(http::Server& server);

    void on_call(Method method, CallHandler handler) override;
    void on_message(Method method, MessageHandler handler) override;
    void on_state(StateHandler handler) override;
    void set_gate(const std::shared_ptr<Gate>& gate) override;
    void set_urgent(Method method) override;
    void disconnect(const net::Endpoint& peer) override;
    void notify(const net::Endpoint& to, Method method, std::string message) override;
    boost::asio::awaitable<base::result<std::string>>
    call(net::Endpoint to, Method method, std::string request, base::TimePoint deadline) override;

    /// For the administrator: that a connected peer has another configuration or shop id, with both values.
    /// Empty: none has.
    std::string config_mismatch() const;

    /// Closes every stream; calls in flight end with connection_lost (unreachable: not sent yet), later ones
    /// with stopping. Running handlers continue; their answers are dropped.
    void close();

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

} // namespace bookstore::rpc
