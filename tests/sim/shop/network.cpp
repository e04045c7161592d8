#include "sim/shop/network.hpp"

#include <algorithm>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

#include "support/cached_response.hpp"

namespace bookstore::shopsim {
namespace {

using base::Errc;

constexpr base::Duration retransmission_interval = base::milliseconds(20);
constexpr std::size_t small_mtu_bytes = 1'400;
constexpr base::Duration connect_timeout = base::milliseconds(500);
constexpr int connect_doublings_max = 3;
constexpr base::Duration reconnect_min = base::milliseconds(20);
constexpr base::Duration reconnect_max = base::milliseconds(500);

} // namespace

// ---- Streams ----

Stream::Stream(Network& network, const std::shared_ptr<NetworkPeer>& opener, HostId to, Broken broken)
    : network_(network), hosts_{opener->host, to}, peers_{opener, {}}, broken_(std::move(broken)) {}

void Stream::send(unsigned from_end, Message message, std::size_t bytes) {
    if (!open_[from_end]) return;
    const auto now = network_.schedule_.now();
    Direction& direction = directions_[from_end];
    auto arrives = now + network_.delay(hosts_[from_end], hosts_[1 - from_end], bytes);
    arrives = direction.last_arrival = std::max(arrives, direction.last_arrival);
    direction.in_transit.push_back({now, arrives, std::move(message), bytes});
    if (!direction.delivering) deliver_at(from_end, arrives);
    if (!direction.watched) watch(from_end);
    if (sim::one_in(network_.random_, network_.scenario_.loss)) close_end(from_end, true);
}

void Stream::deliver_at(unsigned from_end, base::TimePoint when) {
    directions_[from_end].delivering = true;
    network_.schedule_.at(when, [self = shared_from_this(), from_end] { self->deliver_due(from_end); });
}

void Stream::deliver_due(unsigned from_end) {
    Direction& direction = directions_[from_end];
    direction.delivering = false;
    const unsigned to_end = 1 - from_end;
    const auto now = network_.schedule_.now();
    while (!direction.in_transit.empty()) {
        const Packet& next = direction.in_transit.front();
        if (next.arrives > now) return deliver_at(from_end, next.arrives);
        const auto port = network_.closed_ports_.find({hosts_[0], hosts_[1]});
        const bool is_closed = port != network_.closed_ports_.end();
        const bool passes = network_.passes(hosts_[from_end], hosts_[to_end]) && (!is_closed || port->second);
        const bool fits = next.bytes <= small_mtu_bytes ||
                          !network_.small_mtus_.contains({hosts_[from_end], hosts_[to_end]});
        if (!passes || !fits || !network_.hosts_[hosts_[to_end]].power) {
            // The kernel stops retransmitting for a closed socket.
            if (!open_[from_end] && next.sent + network_.scenario_.dead_time <= now)
                return direction.in_transit.clear();
            return deliver_at(from_end, now + retransmission_interval);
        }
        if (network_.passes(hosts_[to_end], hosts_[from_end]))
            direction.unacknowledged.reset();
        else if (!direction.unacknowledged)
            direction.unacknowledged = now;
        auto message = std::move(direction.in_transit.front().message);
        direction.in_transit.pop_front();
        if (open_[to_end] && !is_closed && deliver(from_end, std::move(message))) continue;
        direction.in_transit.clear();
        if (is_closed && to_end == 0) return close_end(0, true); // the opener runs, and gets a reset
        open_[to_end] = false;
        return close_other_end(to_end);
    }
}

bool Stream::deliver(unsigned from_end, Message message) {
    const unsigned to_end = 1 - from_end;
    if (to_end == 1 && !accepted_) {
        peers_[1] = network_.hosts_[hosts_[1]].process;
        accepted_ = true;
    }
    const auto peer = peers_[to_end].lock();
    if (!peer) return false;
    peer->loop->deliver(
        [self = shared_from_this(), receiver = peer.get(), m = std::move(message)] { m(*receiver); });
    return true;
}

/// Checks for a time-out as long as messages are in transit.
void Stream::watch(unsigned from_end) {
    directions_[from_end].watched = true;
    network_.schedule_.after(network_.scenario_.dead_time,
                             [self = shared_from_this(), from_end] { self->check_timeout(from_end); });
}

void Stream::check_timeout(unsigned from_end) {
    Direction& direction = directions_[from_end];
    direction.watched = false;
    if (!open_[from_end]) return;
    const auto too_long_ago = network_.schedule_.now() - network_.scenario_.dead_time;
    if (network_.passes(hosts_[1 - from_end], hosts_[from_end])) direction.unacknowledged.reset();
    const bool stuck = !direction.in_transit.empty() && direction.in_transit.front().sent <= too_long_ago &&
                       direction.in_transit.front().arrives <= network_.schedule_.now();
    if (stuck || (direction.unacknowledged && *direction.unacknowledged <= too_long_ago))
        return close_end(from_end, true);
    if (!direction.in_transit.empty() || direction.unacknowledged) watch(from_end);
}

void Stream::close_end(unsigned end, bool notify) {
    if (!open_[end]) return;
    open_[end] = false;
    const auto opener = peers_[0].lock();
    if (end == 0 && notify && broken_ && opener) {
        // Not inside this call, which may come from send().
        network_.schedule_.after({}, [weak = std::weak_ptr(opener), self = shared_from_this()] {
            if (const auto alive = weak.lock()) alive->loop->deliver([self] { self->broken_(); });
        });
    }
    if (network_.hosts_[hosts_[end]].power) close_other_end(end);
}

/// The other end learns of it after all earlier messages, or by a time-out.
void Stream::close_other_end(unsigned end) {
    const auto& last = directions_[end].last_arrival;
    const auto arrives =
        network_.schedule_.now() + sim::random_duration(network_.random_, network_.scenario_.message_delay);
    network_.schedule_.at(std::max(arrives, last), [self = shared_from_this(), end] {
        const unsigned other = 1 - end;
        if (self->network_.passes(self->hosts_[end], self->hosts_[other]))
            return self->close_end(other, true);
        self->directions_[other].unacknowledged = self->network_.schedule_.now();
        if (!self->directions_[other].watched) self->watch(other);
    });
}

Network::Network(sim::Schedule& schedule, base::Random& random, const Scenario& scenario)
    : schedule_(schedule), random_(random), scenario_(scenario) {}

HostId Network::add_host() {
    hosts_.emplace_back();
    return static_cast<HostId>(hosts_.size() - 1);
}

void Network::set_process(HostId host, std::shared_ptr<NetworkPeer> process) {
    hosts_[host].process = std::move(process);
    if (hosts_[host].process) return;
    // The kernel closes the streams of a dead process, unless the power is gone.
    std::erase_if(streams_, [](const auto& stream) { return stream.expired(); });
    for (const auto& weak : std::vector(streams_)) {
        const auto stream = weak.lock();
        if (!stream) continue;
        if (stream->hosts_[0] == host) stream->close_end(0, false);
        if (stream->hosts_[1] == host && stream->accepted_) stream->close_end(1, false);
    }
}

std::shared_ptr<Stream> Network::connect(const std::shared_ptr<NetworkPeer>& opener, HostId to,
                                         Stream::Broken broken) {
    auto stream = std::make_shared<Stream>(*this, opener, to, std::move(broken));
    if (streams_.size() == streams_.capacity())
        std::erase_if(streams_, [](const auto& known) { return known.expired(); });
    streams_.push_back(stream);
    return stream;
}

void Network::drop_messages_of(HostId host) {
    for (const auto& weak : streams_)
        if (const auto stream = weak.lock())
            for (const unsigned end : {0U, 1U})
                if (stream->hosts_[end] == host) stream->directions_[end].in_transit.clear();
}

void Network::reset_streams_of(HostId host) {
    for (const auto& weak : std::vector(streams_)) {
        const auto stream = weak.lock();
        if (!stream || !stream->open_[0]) continue;
        const bool affected = stream->hosts_[0] == host || stream->hosts_[1] == host;
        if (affected && sim::one_in(random_, 2))
            stream->close_end(static_cast<unsigned>(random_.below(2)), true);
    }
}

void Network::refuse_between(HostId one, HostId other) {
    close_port(one, other, true);
    close_port(other, one, true);
    for (const auto& weak : std::vector(streams_))
        if (const auto stream = weak.lock();
            stream && std::minmax(stream->hosts_[0], stream->hosts_[1]) == std::minmax(one, other))
            stream->close_end(0, true);
}

base::Duration Network::draw_lag(HostId from, HostId to) {
    constexpr base::Duration first_timeout = base::milliseconds(200); // that of Linux
    base::Duration sum{};
    for (auto [at, end] = lags_.equal_range({from, to}); at != end; ++at) {
        const Lag& lag = at->second;
        sum += lag.min +
               base::Duration(random_.below(static_cast<std::uint64_t>((lag.max - lag.min).count()) + 1));
        for (auto timeout = first_timeout; random_.below(100) < lag.lost_percent; timeout *= 2)
            sum += timeout;
    }
    return sum;
}

base::Duration Network::delay(HostId from, HostId to, std::size_t bytes) {
    const auto extra = extra_delays_.find({from, to});
    const auto lag = draw_lag(from, to);
    const auto usual = lag + sim::random_duration(random_, scenario_.message_delay) +
                       (extra == extra_delays_.end() ? base::Duration{} : extra->second);
    if (!machines_.contains(from) || !machines_.contains(to) || machines_.at(from) == machines_.at(to))
        return usual;
    constexpr base::Duration byte_time = std::chrono::nanoseconds(800);
    // Streams share the link, so a small message waits only for the packets in its queue.
    constexpr std::size_t small_bytes_max = 16'384;
    constexpr base::Duration queue_time = base::milliseconds(30);
    const auto now = schedule_.now();
    base::TimePoint& busy_until = sending_until_[machines_.at(from)];
    busy_until = std::max(busy_until, now) + byte_time * static_cast<std::int64_t>(bytes);
    return usual + (bytes > small_bytes_max ? busy_until - now : std::min(busy_until - now, queue_time));
}

// ---- Transport ----

SimTransport::SimTransport(Network& network, const HostIds& hosts, std::shared_ptr<NetworkPeer> self)
    : network_(network), hosts_(hosts), self_(std::move(self)) {}

SimTransport::Link& SimTransport::link_to(const LinkId& id) {
    auto& link = links_[id];
    if (!link) link = std::make_unique<Link>(*self_->loop, id);
    return *link;
}

void SimTransport::disconnect(const net::Endpoint& peer) {
    for (const bool is_urgent : {false, true})
        if (Link& link = link_to({peer, is_urgent}); link.state == State::up) on_broken(link);
}

void SimTransport::notify(const net::Endpoint& to, rpc::Method method, std::string message) {
    const std::size_t bytes = message.size();
    send(
        link_to({to, urgent_methods_.contains(method)}),
        [method, greeting = gate_->greeting(), message = std::move(message)](NetworkPeer& receiver) {
            if (receiver.transport->gate_->refusal(greeting, method)) return;
            const auto& handlers = receiver.transport->message_handlers_;
            const auto handler = handlers.find(method);
            if (handler != handlers.end()) handler->second(message);
        },
        bytes);
}

boost::asio::awaitable<base::result<std::string>>
SimTransport::call(net::Endpoint to, rpc::Method method, std::string request, base::TimePoint deadline) {
    const LinkId link_id(std::move(to), urgent_methods_.contains(method));
    Link& link = link_to(link_id);
    const std::size_t bytes = request.size();
    const auto id = next_call_++;
    rpc::PendingCalls::Answer answer;
    const auto time_left = std::chrono::ceil<base::milliseconds>(
        std::max(base::Duration::zero(), deadline - self_->loop->now()));
    if (link.state == State::unused) connect(link);
    auto message = [stream = std::weak_ptr(link.stream), number = link.stream_number, peer = link_id, id,
                    method, time_left, greeting = gate_->greeting(),
                    request = std::move(request)](NetworkPeer& receiver) {
        if (const auto alive = stream.lock())
            receiver.transport->serve(alive, number, peer, id, method, request, time_left, greeting);
    };
    if (!send(link, std::move(message), bytes)) co_return Errc::unreachable;
    link.pending.add(id, answer, deadline, 1);
    co_return co_await std::move(answer).wait();
}

void SimTransport::serve(std::shared_ptr<Stream> stream, std::uint64_t stream_number, LinkId caller,
                         std::uint64_t id, rpc::Method method, std::string request, base::Duration time_left,
                         std::uint64_t greeting) {
    const auto handler = call_handlers_.find(method);
    if (handler == call_handlers_.end()) return;
    const auto deadline = self_->loop->now() + time_left;
    net::spawn(self_->loop->executor(), "call",
               [stream, stream_number, caller, id, deadline, request,
                refusal = gate_->refusal(greeting, method),
                handle = handler->second]() -> boost::asio::awaitable<void> {
                   base::result<std::string> answer = refusal.value_or(Errc::not_ready);
                   if (!refusal) answer = co_await handle(request, deadline);
                   const std::size_t bytes = answer ? answer->size() : 0;
                   stream->send(
                       1,
                       [stream_number, caller, id, answer = std::move(answer)](NetworkPeer& peer) {
                           // The caller may have reconnected meanwhile.
                           Link& link = peer.transport->link_to(caller);
                           if (link.stream_number == stream_number) link.pending.complete(id, answer);
                       },
                       bytes);
               });
}

bool SimTransport::send(Link& link, Stream::Message message, std::size_t bytes) {
    if (link.state == State::unused) connect(link);
    if (link.state == State::waiting || link.connect_timeouts > 0) return false;
    if (link.state == State::up)
        link.stream->send(0, std::move(message), bytes);
    else
        link.queued.emplace_back(std::move(message), bytes);
    return true;
}

void SimTransport::connect(Link& link) {
    link.state = State::connecting;
    const auto number = ++link.stream_number;
    link.stream = network_.connect(self_, hosts_.at(link.id.first), [this, &link, number] {
        if (link.stream_number == number) on_broken(link);
    });
    link.timer = self_->loop->after(connect_timeout * (1 << link.connect_timeouts), [this, &link] {
        const int timeouts = std::min(link.connect_timeouts + 1, connect_doublings_max);
        on_broken(link);
        link.connect_timeouts = timeouts;
    });
    // The peer's response to the HTTP upgrade completes the connection.
    link.stream->send(0,
                      [stream = std::weak_ptr(link.stream), peer = link.id, number](NetworkPeer& receiver) {
                          const auto alive = stream.lock();
                          if (!alive || receiver.transport == nullptr) return;
                          alive->send(1, [peer, number](NetworkPeer& opener) {
                              Link& own = opener.transport->link_to(peer);
                              if (own.stream_number == number && own.state == State::connecting)
                                  opener.transport->on_connected(own);
                          });
                      });
}

void SimTransport::on_connected(Link& link) {
    link.state = State::up;
    link.opened_at = self_->loop->now();
    link.timer.reset();
    link.connect_timeouts = 0;
    link.retry_delay = reconnect_min;
    for (auto& [message, bytes] : std::exchange(link.queued, {}))
        link.stream->send(0, std::move(message), bytes);
    report_state(link, true);
}

void SimTransport::on_broken(Link& link) {
    if (link.state != State::connecting && link.state != State::up) return;
    const bool was_up = link.state == State::up;
    link.state = State::waiting;
    ++link.stream_number; // ignore late messages of the old stream
    std::exchange(link.stream, nullptr)->close();
    link.queued.clear();
    link.connect_timeouts = 0;
    link.pending.fail_all(was_up ? 1 : 0);
    link.retry_delay = std::clamp(link.retry_delay, reconnect_min, reconnect_max);
    if (was_up && self_->loop->now() - link.opened_at >= reconnect_min) {
        connect(link);
    } else {
        link.timer = self_->loop->after(link.retry_delay, [this, &link] { connect(link); });
        link.retry_delay *= 2;
    }
    if (was_up) report_state(link, false);
}

void SimTransport::report_state(const Link& link, bool connected) {
    if (link.id.second) return;
    for (const auto& handler : state_handlers_)
        handler(link.id.first, connected);
}

// ---- HTTP ----

boost::asio::awaitable<base::result<http::Response>> fetch(Network& network,
                                                           std::shared_ptr<NetworkPeer> from, HostId to,
                                                           http::Request request, base::Duration request_time,
                                                           base::TimePoint deadline) {
    using Answer = base::result<http::Response>;
    net::Promise<Answer> answer;
    const auto stream = network.connect(from, to, [answer] { answer.set(Errc::connection_lost); });
    auto send_request = [weak = std::weak_ptr(stream), answer, request_time,
                         request = std::move(request)](NetworkPeer& server) {
        const auto connection = weak.lock();
        if (!connection || server.router == nullptr) return;
        auto received = request;
        received.deadline = server.loop->now() + request_time;
        received.target = test::target_of(received);
        const auto respond = [connection, answer](const http::Response& response) {
            connection->send(1, [answer, response](NetworkPeer&) { answer.set(response); });
        };
        if (const auto response =
                test::cached_response(server.cached_responder, received, server.loop->now()))
            return respond(*response);
        server.router->handle(received, http::Responder(server.loop->executor(), respond));
    };
    stream->send(0, std::move(send_request));
    const auto number = ++from->requests;
    from->pending_requests[number] = [answer] { answer.set(Errc::connection_lost); };
    const auto timer = from->loop->at(deadline, [answer] { answer.set(Errc::timed_out); });
    auto result = co_await std::move(answer).wait();
    from->pending_requests.erase(number);
    stream->close();
    co_return result;
}

} // namespace bookstore::shopsim
