#include "bookstorectl/lab/demo/demo_network.hpp"

#include <algorithm>
#include <list>
#include <map>
#include <string>

#include <boost/asio/write.hpp>
#include <sys/resource.h>

#include <bookstore/bookstorectl/shop_client.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>

#include "platform/net/asio.hpp"

namespace bookstore::ctl::demo {
namespace {

/// Two connections, which the relay joins.
struct Stream {
    Stream(asio::io_context& loop, tcp::socket accepted, std::size_t from_, std::size_t to_,
           MessageReader::Sink sink)
        : client(std::move(accepted)), server(loop), from(from_), to(to_), reader(std::move(sink)) {}

    void close() {
        error_code ignored;
        client.close(ignored);
        server.close(ignored);
    }

    tcp::socket client, server;
    std::size_t from, to; ///< numbers of the processes
    MessageReader reader;
    bool lost_something = false;
};

/// Each ordered pair of processes has a relay, and two descriptors for each of its connections.
void require_open_files(std::size_t processes) {
    const rlim_t needed = 200 + 6 * processes * processes;
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    const rlimit raised{limit.rlim_max, limit.rlim_max};
    const rlim_t allowed = ::setrlimit(RLIMIT_NOFILE, &raised) == 0 ? limit.rlim_max : limit.rlim_cur;
    if (allowed < needed)
        throw CommandFailed(std::to_string(processes) + " processes need " + std::to_string(needed) +
                            " open files, but the limit (ulimit -Hn) is " + std::to_string(allowed) +
                            "; raise it, or choose a smaller --layout");
}

} // namespace

net::Endpoint reached_at(net::Endpoint where) {
    if (where.host == "0.0.0.0") where.host = "127.0.0.1";
    if (where.host == "::") where.host = "::1";
    return where;
}

struct Network::State : std::enable_shared_from_this<State> {
    struct Process {
        bool connected = true;
        bool split_off = false;
        base::Duration delay{};
        std::vector<std::shared_ptr<tcp::acceptor>> relays; ///< to this process
        std::unique_ptr<base::Timer> timeout;
    };

    State(asio::io_context& l, base::Scheduler& s, std::size_t c, std::uint16_t port, Watcher w)
        : loop(l),
          scheduler(s),
          count(c),
          processes(customers + 1),
          first_port(port),
          watcher(std::move(w)) {}

    net::Endpoint address(std::size_t from, std::size_t to) const {
        const std::string relay = "127.0." + std::to_string(from + 1) + "." + std::to_string(to + 1);
        return {from == to ? "127.0.0.1" : relay, static_cast<std::uint16_t>(first_port + to)};
    }
    bool passes(const Stream& stream) const {
        const Process &from = processes[stream.from], &to = processes[stream.to];
        return from.connected && to.connected && !cuts.contains(std::minmax(stream.from, stream.to)) &&
               (stream.from == customers || from.split_off == to.split_off);
    }
    base::Duration delay(const Stream& stream) const {
        return processes[stream.from].delay + processes[stream.to].delay;
    }
    void report(Stream& stream, bool from_client, Recognized what) {
        SeenMessage seen{stream.from, stream.to, std::move(what), delay(stream),
                         stream.lost_something || !passes(stream)};
        if (!from_client) std::swap(seen.from, seen.to);
        if (trap && !seen.lost && trap(seen)) {
            trap = nullptr;
            seen.lost = stream.lost_something = true;
            if (passes(stream)) stream.close();
        }
        watcher(seen);
    }

    /// Ends the connections of `process` that have lost something.
    void reset(std::size_t process) {
        for (const auto& weak : streams)
            if (const auto stream = weak.lock())
                if (stream->lost_something && (stream->from == process || stream->to == process))
                    stream->close();
    }

    void reset(Link link) {
        for (const auto& weak : streams)
            if (const auto stream = weak.lock())
                if (stream->lost_something && Link(std::minmax(stream->from, stream->to)) == link)
                    stream->close();
    }

    void reset_split_off() {
        for (std::size_t process = 0; process < count; ++process)
            if (processes[process].split_off) reset(process);
    }

    void open_relay(std::size_t from, std::size_t to) { listen(address(from, to), from, to, processes[to]); }
    void listen(const net::Endpoint& where, std::size_t from, std::size_t to, Process& owner);
    static asio::awaitable<void> accept(std::shared_ptr<State> self, std::shared_ptr<tcp::acceptor> relay,
                                        std::size_t from, std::size_t to);
    static asio::awaitable<void> run(std::shared_ptr<State> self, std::shared_ptr<Stream> stream);
    static asio::awaitable<void> forward(std::shared_ptr<State> self, std::shared_ptr<Stream> stream,
                                         bool from_client);

    asio::io_context& loop;
    base::Scheduler& scheduler;
    std::size_t count;
    std::vector<Process> processes; ///< by number, up to the customers
    std::uint16_t first_port;
    Watcher watcher;
    Trap trap;
    std::unique_ptr<base::Timer> split_timeout;
    std::map<Link, std::unique_ptr<base::Timer>> cuts; ///< with the timeout of their connections
    std::list<std::weak_ptr<Stream>> streams;
};

void Network::State::listen(const net::Endpoint& where, std::size_t from, std::size_t to, Process& owner) {
    const tcp::endpoint local(asio::ip::make_address(where.host), where.port);
    auto& relays = owner.relays;
    try {
        relays.push_back(std::make_shared<tcp::acceptor>(loop, local));
    } catch (const boost::system::system_error& e) {
        throw std::system_error(e.code(), "cannot listen on " + net::to_string(where));
    }
    const auto task = [self = shared_from_this(), relay = relays.back(), from, to] {
        return accept(self, relay, from, to);
    };
    net::spawn(loop.get_executor(), "relay", task);
}

asio::awaitable<void> Network::State::accept(std::shared_ptr<State> self,
                                             std::shared_ptr<tcp::acceptor> relay, std::size_t from,
                                             std::size_t to) {
    while (relay->is_open()) {
        auto [failure, socket] = co_await relay->async_accept(as_result);
        if (failure) { // closed, or out of descriptors
            co_await net::sleep_until(self->scheduler, self->scheduler.now() + base::milliseconds(100));
            continue;
        }
        auto stream = std::make_shared<Stream>(self->loop, std::move(socket), from, to, nullptr);
        stream->reader =
            MessageReader([state = self.get(), connection = stream.get()](bool from_client, Recognized what) {
                state->report(*connection, from_client, std::move(what));
            });
        self->streams.remove_if([](const auto& weak) { return weak.expired(); });
        self->streams.push_back(stream);
        const auto task = [self, stream] { return run(self, stream); };
        net::spawn(self->loop.get_executor(), "relay", task);
    }
}

asio::awaitable<void> Network::State::run(std::shared_ptr<State> self, std::shared_ptr<Stream> stream) {
    const tcp::endpoint target(asio::ip::address_v4::loopback(),
                               static_cast<std::uint16_t>(self->first_port + stream->to));
    const auto [failure] = co_await stream->server.async_connect(target, as_result);
    if (failure) co_return stream->close();
    error_code ignored;
    stream->client.set_option(tcp::no_delay(true), ignored);
    stream->server.set_option(tcp::no_delay(true), ignored);
    const auto answers = [self, stream] { return forward(self, stream, false); };
    net::spawn(self->loop.get_executor(), "relay", answers);
    co_await forward(self, stream, true);
}

asio::awaitable<void> Network::State::forward(std::shared_ptr<State> self, std::shared_ptr<Stream> stream,
                                              bool from_client) {
    tcp::socket& from = from_client ? stream->client : stream->server;
    tcp::socket& to = from_client ? stream->server : stream->client;
    std::string buffer(64u << 10, '\0');
    for (;;) {
        const auto [failure, size] = co_await from.async_read_some(asio::buffer(buffer), as_result);
        if (failure) break;
        stream->reader.read(from_client, std::string_view(buffer).substr(0, size));
        if (!self->passes(*stream)) stream->lost_something = true;
        if (stream->lost_something) continue;
        if (const auto delay = self->delay(*stream); delay > base::Duration{})
            co_await net::sleep_until(self->scheduler, self->scheduler.now() + delay);
        const auto [broken, written] = co_await asio::async_write(to, asio::buffer(buffer, size), as_result);
        if (broken) break;
    }
    stream->close();
}

Network::Network(asio::io_context& loop, base::Scheduler& scheduler, std::size_t count,
                 std::uint16_t first_port, Watcher watcher)
    : state_(std::make_shared<State>(loop, scheduler, count, first_port, std::move(watcher))) {
    require_open_files(count);
}

Network::~Network() {
    for (std::size_t process = 0; process < state_->processes.size(); ++process)
        close(process);
    for (const auto& weak : state_->streams)
        if (const auto stream = weak.lock()) stream->close();
    state_->watcher = [](const SeenMessage&) {};
    state_->trap = nullptr;
    state_->split_timeout.reset();
    state_->cuts.clear();
}

void Network::open_entrance(const net::Endpoint& where) {
    state_->listen(where, customers, 0, state_->processes[customers]);
}

void Network::add() {
    require_open_files(state_->count + 1);
    const std::size_t added = state_->count++;
    for (std::size_t to = 0; to < added; ++to)
        if (!state_->processes[to].relays.empty()) state_->open_relay(added, to);
}

net::Endpoint Network::address(std::size_t from, std::size_t to) const {
    return state_->address(from, to);
}

void Network::open(std::size_t process) {
    if (!state_->processes[process].relays.empty()) return;
    for (std::size_t from = 0; from < state_->count; ++from)
        if (from != process) state_->open_relay(from, process);
    state_->open_relay(customers, process);
}

void Network::close(std::size_t process) {
    for (const auto& relay : state_->processes[process].relays)
        relay->close();
    state_->processes[process].relays.clear();
}

void Network::disconnect(std::size_t process) {
    auto& cut_off = state_->processes[process];
    cut_off.connected = false;
    cut_off.timeout = state_->scheduler.after(rpc::Limits().dead_time,
                                              [state = state_.get(), process] { state->reset(process); });
}

void Network::connect(std::size_t process) {
    state_->processes[process].connected = true;
    state_->processes[process].timeout.reset();
    state_->reset(process);
}

bool Network::connected(std::size_t process) const {
    return state_->processes[process].connected;
}

void Network::split(const std::vector<std::size_t>& side) {
    state_->reset_split_off();
    for (std::size_t process = 0; process < state_->count; ++process)
        state_->processes[process].split_off = std::ranges::count(side, process) > 0;
    state_->split_timeout = state_->scheduler.after(rpc::Limits().dead_time,
                                                    [state = state_.get()] { state->reset_split_off(); });
}

bool Network::is_split_off(std::size_t process) const {
    return state_->processes[process].split_off;
}

bool Network::is_split() const {
    return std::ranges::any_of(state_->processes, &State::Process::split_off);
}

void Network::cut(std::size_t one, std::size_t other) {
    const Link link = std::minmax(one, other);
    state_->cuts[link] = state_->scheduler.after(rpc::Limits().dead_time,
                                                 [state = state_.get(), link] { state->reset(link); });
}

std::vector<std::size_t> Network::cut_from(std::size_t process) const {
    std::vector<std::size_t> others;
    for (std::size_t other = 0; other < state_->count; ++other)
        if (state_->cuts.contains(std::minmax(process, other))) others.push_back(other);
    return others;
}

std::vector<Network::Link> Network::mend_links() {
    std::vector<Link> mended;
    for (const auto& [link, timeout] : std::exchange(state_->cuts, {})) {
        state_->reset(link);
        mended.push_back(link);
    }
    return mended;
}

void Network::set_trap(Trap trap) {
    state_->trap = std::move(trap);
}

void Network::slow(std::size_t process, base::Duration delay) {
    state_->processes[process].delay = delay;
}

base::Duration Network::delay(std::size_t process) const {
    return state_->processes[process].delay;
}

} // namespace bookstore::ctl::demo
