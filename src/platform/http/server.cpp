#include <bookstore/platform/http/server.hpp>

#include <array>
#include <system_error>

#include <sys/socket.h>

#include <boost/asio/ip/v6_only.hpp>

#include "platform/http/connection_manager.hpp"
#include "platform/http/session.hpp"
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

namespace bookstore::http {

using net::Endpoint;

// Listening sockets

namespace {

constexpr base::Duration back_off = base::milliseconds(50);
/// Connections accepted in one round of the loop. With one per round, a client of a busy server would wait
/// for a round for each that came before.
constexpr int accepted_at_once_max = 64;
/// No kernel queue is longer by default (net.core.somaxconn).
constexpr int kernel_queue_max = 4'096;

using Acceptor = std::shared_ptr<tcp::acceptor>;

Endpoint to_endpoint(const tcp::endpoint& e) {
    return {e.address().to_string(), e.port()};
}

[[noreturn]] void fail(error_code why, const std::string& what) {
    throw std::system_error(why.value(), std::system_category(), what);
}

/// Asio has no name for this option of Linux.
void share_port(tcp::acceptor& acceptor) {
    const int on = 1;
    if (::setsockopt(acceptor.native_handle(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0)
        throw boost::system::system_error(error_code(errno, boost::system::system_category()));
}

Acceptor bind(asio::io_context& loop, const tcp::endpoint& where, bool shared) {
    auto acceptor = std::make_shared<tcp::acceptor>(loop);
    acceptor->open(where.protocol());
    acceptor->set_option(tcp::acceptor::reuse_address(true));
    if (shared) share_port(*acceptor);
    if (where.address().is_v6()) acceptor->set_option(asio::ip::v6_only(true));
    acceptor->bind(where);
    acceptor->non_blocking(true);
    return acceptor;
}

/// Sockets on listening_addresses(where), except those of an address family that the host lacks; at least
/// one.
std::vector<Acceptor> bind_all(asio::io_context& loop, const Endpoint& where, bool shared) {
    const std::string what = "cannot listen on " + to_string(where);
    error_code why;
    std::vector<Acceptor> bound;
    std::uint16_t port = where.port; // port 0: the second address gets the port that the first one was given
    for (const Endpoint& local : listening_addresses(where)) {
        try {
            bound.push_back(bind(loop, {asio::ip::make_address(local.host), port}, shared));
            port = bound.back()->local_endpoint().port();
        } catch (const boost::system::system_error& e) {
            why = e.code();
            if (why == asio::error::address_in_use || why == asio::error::access_denied) fail(why, what);
        }
    }
    if (bound.empty()) fail(why, what);
    return bound;
}

/// Accepts connections without ever spinning. Loop thread only.
class Listener : public std::enable_shared_from_this<Listener> {
public:
    using Accepted = std::function<void(tcp::socket)>;

    /// `loop` and `scheduler` outlive it.
    Listener(asio::io_context& loop, base::Scheduler& scheduler, Accepted accepted)
        : loop_(loop), scheduler_(scheduler), accepted_(std::move(accepted)) {}

    /// See Server.
    std::uint16_t listen(const Endpoint& where, bool shared);
    Endpoint adopt(int descriptor);
    std::vector<Endpoint> addresses() const;

    /// Accepts the connections in the kernel's queue, which close() would reset.
    void accept_waiting();
    void close();

private:
    void start(Acceptor acceptor);
    static asio::awaitable<void> accept(std::shared_ptr<Listener> self, Acceptor from);
    void accept_waiting(tcp::acceptor& from, int count_max);

    asio::io_context& loop_;
    base::Scheduler& scheduler_;
    Accepted accepted_;
    std::vector<Acceptor> acceptors_;
    base::LogLimit log_limit_;
};

std::uint16_t Listener::listen(const Endpoint& where, bool shared) {
    const auto bound = bind_all(loop_, where, shared);
    for (const auto& acceptor : bound) {
        error_code why;
        acceptor->listen(tcp::acceptor::max_listen_connections, why);
        if (why) fail(why, "cannot listen on " + to_string(where));
    }
    for (const auto& acceptor : bound)
        start(acceptor);
    return bound.front()->local_endpoint().port();
}

Endpoint Listener::adopt(int descriptor) {
    const std::string what = "cannot take over listening socket " + std::to_string(descriptor);
    sockaddr_storage name{};
    socklen_t size = sizeof name;
    if (::getsockname(descriptor, reinterpret_cast<sockaddr*>(&name), &size) != 0)
        throw std::system_error(errno, std::system_category(), what);
    if (name.ss_family != AF_INET && name.ss_family != AF_INET6)
        throw std::system_error(std::make_error_code(std::errc::address_family_not_supported), what);
    int listening = 0;
    socklen_t listening_size = sizeof listening;
    if (::getsockopt(descriptor, SOL_SOCKET, SO_ACCEPTCONN, &listening, &listening_size) != 0 ||
        listening == 0)
        throw std::system_error(std::make_error_code(std::errc::invalid_argument), what);
    auto acceptor = std::make_shared<tcp::acceptor>(loop_);
    error_code why;
    acceptor->assign(name.ss_family == AF_INET ? tcp::v4() : tcp::v6(), descriptor, why);
    if (!why) acceptor->non_blocking(true, why);
    if (why) fail(why, what);
    start(acceptor);
    return to_endpoint(acceptor->local_endpoint());
}

std::vector<Endpoint> Listener::addresses() const {
    std::vector<Endpoint> found;
    for (const auto& acceptor : acceptors_)
        found.push_back(to_endpoint(acceptor->local_endpoint()));
    return found;
}

void Listener::start(Acceptor acceptor) {
    acceptors_.push_back(acceptor);
    auto task = [self = shared_from_this(), acceptor] { return accept(self, acceptor); };
    net::spawn(loop_.get_executor(), "http listener", task);
}

asio::awaitable<void> Listener::accept(std::shared_ptr<Listener> self, Acceptor from) {
    while (from->is_open()) {
        auto [ec, socket] = co_await from->async_accept(as_result);
        if (!ec) {
            self->accepted_(std::move(socket)); // also when the listener was closed meanwhile
            self->accept_waiting(*from, accepted_at_once_max - 1);
        } else if (from->is_open() && ec != asio::error::connection_aborted) {
            // Out of descriptors or memory, most likely: the connection stays in the kernel's queue, and
            // trying again at once would only spin.
            if (self->log_limit_.pass(self->scheduler_.now()))
                base::log::warning("cannot accept connections, will try again", {{"reason", ec.message()}});
            co_await net::sleep_until(self->scheduler_, self->scheduler_.now() + back_off);
        }
    }
}

/// Accepts up to `count_max` more. An error here occurs again in the next asynchronous accept, which handles
/// it.
void Listener::accept_waiting(tcp::acceptor& from, int count_max) {
    for (int accepted = 0; accepted < count_max; ++accepted) {
        error_code ec;
        tcp::socket socket(loop_);
        from.accept(socket, ec);
        if (ec) return;
        accepted_(std::move(socket));
    }
}

void Listener::accept_waiting() {
    for (const auto& acceptor : acceptors_)
        accept_waiting(*acceptor, kernel_queue_max);
}

void Listener::close() {
    error_code ignored;
    for (const auto& acceptor : acceptors_)
        acceptor->close(ignored);
    acceptors_.clear();
}

// Accepted connections

/// Writes 503 without waiting for anything. Reads what the client has sent by now: closing with unread bytes
/// resets the connection, and the reset may overtake the response.
void refuse(tcp::socket socket, ConnectionManager& manager) {
    manager.metrics.rejected(Rejection::connections);
    if (manager.tls != nullptr) return; // a response would have to wait for the handshake
    error_code ignored;
    socket.non_blocking(true, ignored);
    std::array<char, 4'096> unread; // NOLINT(cppcoreguidelines-pro-type-member-init)
    const std::string_view request(unread.data(), socket.read_some(asio::buffer(unread), ignored));
    std::string text;
    const Response response = full_response();
    append_response_head(text, response, Connection::close, manager.common_lines());
    if (!is_head(request)) text += response.body;
    socket.write_some(asio::buffer(text), ignored);
    socket.shutdown(tcp::socket::shutdown_send, ignored);
}

void start_session(tcp::socket socket, const std::shared_ptr<ConnectionManager>& manager) {
    const bool in_reserve = !manager->make_room();
    if (in_reserve && !manager->make_room_in_reserve()) return refuse(std::move(socket), *manager);
    net::Stream stream(std::move(socket));
    if (manager->tls != nullptr) stream.accept_tls(*manager->tls, manager->client_certificate);
    std::make_shared<Session>(std::move(stream), manager, in_reserve)->serve();
}

} // namespace

void check_address(const Endpoint& where, bool shared) {
    asio::io_context loop;
    bind_all(loop, where, shared);
}

struct Server::Impl {
    std::shared_ptr<ConnectionManager> manager;
    std::shared_ptr<Listener> listener;
};

Server::Server(asio::io_context& loop, base::Scheduler& scheduler, const Router& router, Limits limits,
               base::Metrics& metrics)
    : impl_(std::make_shared<Impl>()) {
    impl_->manager = std::make_shared<ConnectionManager>(loop, scheduler, router, limits, metrics);
    const auto accepted = [manager = impl_->manager](tcp::socket socket) {
        if (!manager->detached()) start_session(std::move(socket), manager);
    };
    impl_->listener = std::make_shared<Listener>(loop, scheduler, accepted);
}

Server::~Server() {
    impl_->listener->close();
    impl_->manager->detach();
}

void Server::use_tls(const net::Tls& tls, net::ClientCertificate wanted) {
    impl_->manager->tls = &tls;
    impl_->manager->client_certificate = wanted;
}

void Server::set_limits(const Limits& limits) {
    impl_->manager->set_limits(limits);
}

void Server::on_upgrade(std::string protocol, std::string credential, UpgradeHandler handler) {
    std::erase_if(impl_->manager->upgrades, [&](const auto& known) { return known.protocol == protocol; });
    impl_->manager->upgrades.push_back({std::move(protocol), std::move(credential), std::move(handler)});
}

void Server::set_cached_responder(CachedResponder responder, std::function<bool(const Request&)> admits) {
    impl_->manager->admits_to_cache = std::move(admits);
    impl_->manager->cached_responder = std::move(responder);
}

void Server::allow_origins(const std::vector<std::string>& origins) {
    impl_->manager->common_headers.allow_origins(origins);
}

Endpoint Server::listen(const Endpoint& where, Port port) {
    const std::uint16_t taken = impl_->listener->listen(where, port == Port::shared);
    impl_->manager->resume();
    return {where.host, taken};
}

Endpoint Server::adopt(int descriptor) {
    return impl_->listener->adopt(descriptor);
}

std::vector<Endpoint> Server::addresses() const {
    return impl_->listener->addresses();
}

void Server::drain() {
    impl_->listener->accept_waiting();
    impl_->listener->close();
    impl_->manager->drain();
}

asio::awaitable<void> Server::drained(base::TimePoint deadline) {
    const auto manager = impl_->manager;
    if (manager->connections() == 0) co_return;
    net::Promise<bool> ended;
    manager->on_empty = [ended] { ended.set(true); };
    const auto timer = manager->scheduler.at(deadline, [ended] { ended.set(false); });
    const bool all = co_await std::move(ended).wait();
    if (!all) manager->cut();
}

std::size_t Server::connections() const {
    return impl_->manager->connections();
}

} // namespace bookstore::http
