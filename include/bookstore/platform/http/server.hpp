#pragma once
/// \file
/// The HTTP/1.1 server of all roles: listening sockets, limits, and graceful shutdown.
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/platform/net/stream.hpp>

namespace bookstore::http {

struct Limits {
    std::size_t header_bytes_max = 32'768; ///< 431 beyond
    std::size_t body_bytes_max = 65'536;   ///< 413 beyond
    std::size_t connections_max = 1'024;   ///< beyond: 503 with Retry-After, then closed
    /// On a full server a new connection replaces the client that has kept it waiting (idle, in the middle of
    /// a request, not reading) for longest, if that is longer than this.
    base::Duration evict_after = base::milliseconds(250);
    /// Replaced connections that may still be open, to answer a request that had already arrived.
    std::size_t closing_max = 64;
    /// Further connections, for one request each: peers' upgrades and health checks; others get 503.
    /// A connection beyond these replaces the oldest of them that waits for its client. If there is none, it
    /// gets 503 before it asks.
    std::size_t reserve_max = 64;
    base::Duration reserve_time = base::milliseconds(500); ///< for such a connection to send its request
    /// Further connections, for requests that wait: see Responder::park(). A connection keeps this place
    /// between its requests, until another long poll needs it.
    std::size_t long_polls_max = 4'096;
    std::size_t pipelined_max = 64; ///< answered in a row on one connection before other connections continue
    base::Duration header_time =
        base::seconds(10); ///< from the first byte of a request to the end of its header, 408 beyond
    base::Duration body_time = base::seconds(30);
    /// Between requests; closed silently. Longer than proxies keep connections (Caddy 120 s, Google's load
    /// balancer 600 s): the side that closes first never meets a request that the other has just sent.
    base::Duration idle_time = base::seconds(620);
    base::Duration drain_idle_time = base::milliseconds(250); ///< see Server::drain()
    base::Duration request_time = base::seconds(3); ///< sets Request::deadline; 503 a little after it
    base::Duration write_time =
        base::seconds(30);                  ///< for a client to read its response, plus, when it is large:
    std::size_t write_rate_min = 16u << 10; ///< bytes that it has to read in each further second
    /// Large responses that clients have not read completely, all connections together. Beyond this the next
    /// one replaces that of the slowest client, whose connection is closed, or is refused with 503.
    std::size_t unsent_bytes_max = 64u << 20;
    /// Request bodies above body_bytes_max (Route::body_bytes_max), all connections together: 503 beyond,
    /// except for the only one. They get the time of body_time, and more at write_rate_min.
    std::size_t uploads_bytes_max = 64u << 20;
};

/// Bodies from this size on are large: sockets do not take them at once, and they count for
/// Limits::unsent_bytes_max.
inline constexpr std::size_t large_body_bytes = 64u << 10;

/// Takes over a connection after `101 Switching Protocols` has been sent; `read_ahead` are bytes that came
/// behind the request already.
using UpgradeHandler = std::function<void(net::Stream stream, std::string read_ahead)>;

/// Answers a GET from a cache, before the route table is asked: appends the whole response to `out`
/// (append_prepared_head) and returns its status, or returns 0 and leaves `out` alone. Only requests whose
/// response depends on nothing but the target and Accept-Encoding are offered. `target` is as sent; `arrived`
/// was read after the whole request had come and before the look-up; `common_lines` belong into the head.
/// Must not allocate or block, and must leave large responses to the route.
using CachedResponder =
    std::function<int(std::string_view target, std::string_view accept_encoding, base::TimePoint arrived,
                      std::string_view common_lines, std::string& out)>;

/// Throws what Server::listen() would throw at this moment, and listens nowhere.
void check_address(const net::Endpoint& where, bool shared);

/// Loop thread only. When accept fails for want of descriptors (EMFILE) it backs off and tries again.
class Server {
public:
    /// `scheduler`, `router` and `metrics` outlive the server.
    Server(boost::asio::io_context& loop, base::Scheduler& scheduler, const Router& router, Limits limits,
           base::Metrics& metrics);
    ~Server();

    /// Uses TLS for new connections. `tls` outlives the server. A connection that is refused before the end
    /// of its handshake is closed without a response.
    void use_tls(const net::Tls& tls, net::ClientCertificate wanted);

    /// Limits for headers and bodies apply to new connections, all others at once.
    void set_limits(const Limits& limits);

    /// `GET <any path>` with `Upgrade: <protocol>`, for clients that send `credential` (empty: anyone), and
    /// with TLS show a certificate, too. Replaces what was set for the same protocol.
    void on_upgrade(std::string protocol, std::string credential, UpgradeHandler handler);

    /// Call it before listen(). If `admits` returns false for a request, the router answers that request.
    void set_cached_responder(CachedResponder responder, std::function<bool(const Request&)> admits = {});

    /// CORS: scripts of pages of these origins ("https://shop.example") may send any request and read the
    /// response; {"*"}: those of all pages. Preflight requests are answered without the router. Before
    /// listen().
    void allow_origins(const std::vector<std::string>& origins);

    /// Listens so that others can connect to `where`: listening_addresses(). Port 0 takes a free one; returns
    /// `where` with the port. Throws std::system_error that names the address. May be called several times.
    /// `Port::shared`: other processes of this user may share the port (SO_REUSEPORT); the kernel distributes
    /// connections.
    enum class Port { own, shared };
    net::Endpoint listen(const net::Endpoint& where, Port port = Port::own);
    /// Takes over a listening socket that systemd opened.
    net::Endpoint adopt(int descriptor);
    /// The addresses of all listening sockets.
    std::vector<net::Endpoint> addresses() const;

    /// No new connections, and every response ends its connection. Idle connections are closed only after
    /// Limits::drain_idle_time: a proxy that uses one meanwhile gets its response instead of a reset. Ends
    /// with the next listen().
    void drain();
    /// Completes when every session has ended, or at `deadline`, when the rest are cut off.
    boost::asio::awaitable<void> drained(base::TimePoint deadline);

    std::size_t connections() const;

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

} // namespace bookstore::http
