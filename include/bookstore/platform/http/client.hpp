#pragma once
/// \file
/// A pooled keep-alive HTTP/1.1 client with deadlines, for heartbeats and for bookstorectl.
#include <memory>
#include <string>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/platform/net/tls.hpp>

namespace bookstore::http {

struct ClientLimits {
    std::size_t idle_connections_max = 64; ///< kept open, over all endpoints
    std::size_t body_bytes_max = 64u << 20;
    base::Duration idle_time =
        base::seconds(30); ///< shorter than the server's, so that it seldom closes first
};

struct ClientRequest {
    Verb verb = Verb::get;
    std::string target = "/"; ///< path and query, percent-encoded
    Headers headers;
    std::string body; ///< JSON, unless `headers` has a Content-Type
};

/// Loop thread only. Any number of requests at a time, each on a connection of its own.
class Client {
public:
    /// `scheduler` and `options` outlive the client.
    Client(boost::asio::io_context& loop, base::Scheduler& scheduler, ClientLimits limits = {},
           const net::ConnectOptions& options = net::plain_tcp);
    ~Client();

    /// Sends a request and reads its response. Errc::unreachable: not sent. An error of net::tls_category():
    /// not sent, because one side has refused the other's certificate or does not use TLS. One of
    /// net::lookup_category(): not sent, because no address of the name is known. timed_out, connection_lost:
    /// maybe executed. A GET on a kept connection that the server had closed is sent once more on a new one.
    boost::asio::awaitable<base::result<Response>> send(net::Endpoint to, ClientRequest request,
                                                        base::TimePoint deadline);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

} // namespace bookstore::http
