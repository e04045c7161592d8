#include "platform/net/connect.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "platform/net/resolver.hpp"

namespace bookstore::net {
namespace {

/// The bounds of RFC 8305's "Connection Attempt Delay".
constexpr base::Duration attempt_delay_min = base::milliseconds(10);
constexpr base::Duration attempt_delay_max = base::milliseconds(250);

/// Attempts to connect that run side by side. Its end closes their sockets.
struct Race {
    explicit Race(asio::io_context& loop) : pause(loop) {}

    std::vector<tcp::socket> sockets; ///< one for each attempt so far
    std::size_t failed = 0;
    std::optional<std::size_t> winner;
    asio::steady_timer pause; ///< cancelled when an attempt ends
};

/// Detects a TCP self-connection. If the target is a stopped server on this host, the kernel may choose that
/// server's port as the local port, and the socket then connects to itself.
bool is_own_peer(const tcp::socket& socket) {
    error_code ignored;
    return socket.local_endpoint(ignored) == socket.remote_endpoint(ignored);
}

void begin_attempt(asio::io_context& loop, const std::shared_ptr<Race>& race, const tcp::endpoint& to) {
    const auto ended = [weak = std::weak_ptr(race), number = race->sockets.size()](error_code failure) {
        const auto running = weak.lock();
        if (!running || running->winner) return;
        if (failure || is_own_peer(running->sockets[number]))
            ++running->failed;
        else
            running->winner = number;
        running->pause.cancel();
    };
    tcp::socket& socket = race->sockets.emplace_back(loop);
    error_code ignored; // async_connect() reports a socket that cannot be opened
    socket.open(to.protocol(), ignored);
    // Lets a server listen on the local port during this connection and its TIME_WAIT.
    socket.set_option(tcp::socket::reuse_address(true), ignored);
    socket.async_connect(to, ended);
}

/// Tries the next address when an attempt fails or stays silent for a moment, and returns the first
/// connection (RFC 8305, section 5). With a near deadline the moment is shorter, so that all are tried.
asio::awaitable<base::result<Stream>> connect_to_any(asio::io_context& loop, base::Scheduler& scheduler,
                                                     Resolver::Addresses addresses, std::uint16_t port,
                                                     base::TimePoint deadline) {
    const auto race = std::make_shared<Race>(loop);
    race->sockets.reserve(addresses.size());
    const base::Duration share = (deadline - scheduler.now()) / std::ssize(addresses);
    const base::Duration delay = std::clamp(share, attempt_delay_min, attempt_delay_max);
    while (!race->winner && race->failed < addresses.size() && scheduler.now() < deadline) {
        const std::size_t next = race->sockets.size();
        if (next < addresses.size()) begin_attempt(loop, race, {addresses[next], port});
        const base::Duration left = deadline - scheduler.now();
        race->pause.expires_after(next + 1 < addresses.size() ? std::min(delay, left) : left);
        co_await race->pause.async_wait(as_result);
    }
    const auto winner = race->winner;
    if (!winner) co_return base::Errc::unreachable;
    co_return Stream(std::move(race->sockets[*winner]));
}

asio::awaitable<base::result<Stream>> connect_tcp(asio::io_context& loop, base::Scheduler& scheduler,
                                                  Endpoint to, base::TimePoint deadline) {
    if (is_numeric(to)) {
        Resolver::Addresses literal(1, asio::ip::make_address(to.host));
        co_return co_await connect_to_any(loop, scheduler, std::move(literal), to.port, deadline);
    }
    auto& resolver = asio::use_service<Resolver>(loop);
    auto addresses = co_await resolver.resolve(scheduler, to.host, deadline);
    if (!addresses) co_return addresses.error();
    auto stream = co_await connect_to_any(loop, scheduler, std::move(*addresses), to.port, deadline);
    if (stream) resolver.prefer(to.host, remote_address(*stream));
    co_return std::move(stream);
}

} // namespace

asio::awaitable<base::result<Stream>> connect(asio::io_context& loop, base::Scheduler& scheduler,
                                              const ConnectOptions& options, Endpoint to,
                                              base::TimePoint deadline, base::Duration handshake_extra) {
    auto stream = co_await connect_tcp(loop, scheduler, to, deadline);
    if (!stream) co_return stream.error();
    error_code ignored;
    stream->socket().set_option(tcp::no_delay(true), ignored);
    if (options.tls != nullptr) {
        const StreamDeadline limit(scheduler, *stream, deadline + handshake_extra);
        const error_code refused = co_await stream->connect_tls(*options.tls, to.host);
        if (refused.category() == tls_category()) co_return refused;
        if (refused) co_return base::Errc::unreachable;
    }
    co_return std::move(stream);
}

asio::ip::address remote_address(Stream& stream) {
    error_code ignored;
    return stream.socket().remote_endpoint(ignored).address();
}

bool has_moved(asio::io_context& loop, const Endpoint& to, const asio::ip::address& address,
               base::TimePoint now) {
    return !is_numeric(to) && asio::use_service<Resolver>(loop).is_outdated(to.host, address, now);
}

} // namespace bookstore::net
