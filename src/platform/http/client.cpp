#include <bookstore/platform/http/client.hpp>

#include <array>
#include <list>
#include <optional>

#include <sys/socket.h>

#include <boost/asio/write.hpp>

#include "platform/http/parser.hpp"
#include "platform/http/wire.hpp"
#include "platform/net/connect.hpp"

namespace bookstore::http {
namespace {

using base::Errc;

constexpr std::size_t header_bytes_max = 64u << 10;

// Kept connections

/// Whether a kept connection is open and silent, as it should be: a server that closed it, or that speaks
/// unasked, cannot be used again.
bool is_usable(net::Stream& stream) {
    char byte = 0;
    const auto got = ::recv(stream.socket().native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
}

/// Loop thread only.
class ConnectionPool {
public:
    /// `scheduler` outlives it.
    ConnectionPool(base::Scheduler& scheduler, std::size_t connections_max, base::Duration idle_time);

    /// The connection to `to` that was used last, of those whose server has not closed them yet.
    std::optional<net::Stream> take(const net::Endpoint& to);
    /// Closes the one unused for longest when there are too many.
    void put(const net::Endpoint& to, net::Stream stream);

private:
    struct Idle {
        net::Endpoint to;
        net::Stream stream;
        base::TimePoint until;
    };

    void close_old();

    base::Scheduler& scheduler_;
    std::size_t connections_max_;
    base::Duration idle_time_;
    std::list<Idle> idle_; ///< oldest first
    std::unique_ptr<base::Timer> timer_;
};

ConnectionPool::ConnectionPool(base::Scheduler& scheduler, std::size_t connections_max,
                               base::Duration idle_time)
    : scheduler_(scheduler), connections_max_(connections_max), idle_time_(idle_time) {}

std::optional<net::Stream> ConnectionPool::take(const net::Endpoint& to) {
    for (auto at = idle_.end(); at != idle_.begin();) {
        --at;
        if (at->to != to) continue;
        net::Stream stream = std::move(at->stream);
        at = idle_.erase(at);
        if (is_usable(stream)) return stream;
    }
    return std::nullopt;
}

void ConnectionPool::put(const net::Endpoint& to, net::Stream stream) {
    idle_.push_back({to, std::move(stream), scheduler_.now() + idle_time_});
    if (idle_.size() > connections_max_) idle_.pop_front();
    if (!timer_ && !idle_.empty()) timer_ = scheduler_.at(idle_.front().until, [this] { close_old(); });
}

void ConnectionPool::close_old() {
    timer_.reset();
    const auto now = scheduler_.now();
    while (!idle_.empty() && idle_.front().until <= now)
        idle_.pop_front();
    if (!idle_.empty()) timer_ = scheduler_.at(idle_.front().until, [this] { close_old(); });
}

// Requests

/// Harmless to send twice.
bool is_repeatable(Verb verb) {
    return verb == Verb::get || verb == Verb::head || verb == Verb::options;
}

std::string request_head(const net::Endpoint& to, const ClientRequest& request) {
    std::string head = std::string(to_string(request.verb)) + ' ' + request.target + " HTTP/1.1\r\n";
    append_header(head, "Host", to_string(to));
    const bool has_body = !request.body.empty();
    if (has_body && !find_header(request.headers, "Content-Type"))
        append_header(head, "Content-Type", "application/json");
    if (has_body || !is_repeatable(request.verb))
        append_header(head, "Content-Length", std::to_string(request.body.size()));
    for (const auto& [name, value] : request.headers)
        append_header(head, name, value);
    return head.append("\r\n");
}

/// One request and its answer on one connection.
struct Exchange {
    base::result<Response> answer = Errc::connection_lost;
    bool silent = true;    ///< the server said nothing at all
    bool reusable = false; ///< the connection may carry another request
};

asio::awaitable<Exchange> exchange(net::Stream& stream, std::string_view head, std::string_view body,
                                   ResponseParser& parser) {
    Exchange result;
    const std::array<asio::const_buffer, 2> pieces{asio::buffer(head), asio::buffer(body)};
    const auto [write_failed, sent] = co_await asio::async_write(stream, pieces, as_result);
    // Even then: a server that refuses a request early answers, and closes with the rest unread.
    std::string in(16u << 10, '\0');
    std::size_t filled = 0;
    for (;;) {
        if (filled == in.size() && filled >= header_bytes_max) {
            result.answer = Errc::too_large;
            co_return result;
        }
        if (filled == in.size()) in.resize(in.size() * 2);
        const auto [ec, bytes] =
            co_await stream.async_read_some(asio::buffer(in.data() + filled, in.size() - filled), as_result);
        filled += bytes;
        if (bytes > 0) result.silent = false;
        if (ec) {
            if (ec == asio::error::eof && parser.end_of_stream()) result.answer = parser.take();
            // It refused our certificate, and read no request.
            if (result.silent && net::is_alert(ec)) result.answer = ec;
            co_return result;
        }
        std::string_view unparsed(in.data(), filled);
        const auto state = parser.feed(unparsed);
        if (state == ParseState::failed) {
            result.answer = parser.failure();
            co_return result;
        }
        if (state == ParseState::done) {
            result.reusable = !write_failed && parser.keep_alive() && unparsed.empty();
            result.answer = parser.take();
            co_return result;
        }
        in.replace(0, unparsed.size(), unparsed);
        filled = unparsed.size();
    }
}

} // namespace

struct Client::Impl {
    Impl(asio::io_context& where, base::Scheduler& clock, ClientLimits bounds,
         const net::ConnectOptions& connect)
        : loop(where),
          scheduler(clock),
          limits(bounds),
          options(connect),
          pool(clock, bounds.idle_connections_max, bounds.idle_time) {}

    asio::io_context& loop;
    base::Scheduler& scheduler;
    ClientLimits limits;
    const net::ConnectOptions& options;
    ConnectionPool pool;

    bool has_moved(const net::Endpoint& to, net::Stream& stream) {
        return net::has_moved(loop, to, net::remote_address(stream), scheduler.now());
    }

    asio::awaitable<Exchange> on(net::Stream stream, net::Endpoint to, const ClientRequest& request,
                                 base::TimePoint deadline) {
        ResponseParser parser({header_bytes_max, limits.body_bytes_max}, request.verb == Verb::head);
        const net::StreamDeadline limit(scheduler, stream, deadline);
        const auto head = request_head(to, request);
        auto result = co_await exchange(stream, head, request.body, parser);
        if (limit.passed()) {
            result.answer = Errc::timed_out;
            result.silent = false;
        } else if (result.reusable) {
            pool.put(to, std::move(stream));
        }
        co_return result;
    }

    static asio::awaitable<base::result<Response>> send(std::shared_ptr<Impl> self, net::Endpoint to,
                                                        ClientRequest request, base::TimePoint deadline) {
        if (auto kept = self->pool.take(to); kept && !self->has_moved(to, *kept)) {
            auto first = co_await self->on(std::move(*kept), to, request, deadline);
            // Silence on a kept connection: its server closed it just before the request came.
            const bool stale = first.answer.has_error() && first.silent && is_repeatable(request.verb);
            if (!stale) co_return std::move(first.answer);
        }
        auto fresh = co_await net::connect(self->loop, self->scheduler, self->options, to, deadline);
        if (!fresh) co_return fresh.error();
        auto only = co_await self->on(std::move(*fresh), to, request, deadline);
        co_return std::move(only.answer);
    }
};

Client::Client(asio::io_context& loop, base::Scheduler& scheduler, ClientLimits limits,
               const net::ConnectOptions& options)
    : impl_(std::make_shared<Impl>(loop, scheduler, limits, options)) {}
Client::~Client() = default;

asio::awaitable<base::result<Response>> Client::send(net::Endpoint to, ClientRequest request,
                                                     base::TimePoint deadline) {
    return Impl::send(impl_, std::move(to), std::move(request), deadline);
}

} // namespace bookstore::http
