#pragma once
/// \file
/// The simulated network: TCP-like streams between hosts, and over them rpc::Transport and HTTP requests.
///
/// A stream delivers messages in order or breaks. Nothing more is guaranteed: messages of a stream that its
/// sender has closed may arrive long after newer messages of another stream.
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/rpc/transport.hpp>

#include "platform/rpc/client.hpp"
#include "sim/shop/loop.hpp"
#include "sim/shop/scenario.hpp"
#include "sim/simulator.hpp"

namespace bookstore::shopsim {

class SimTransport;
using HostId = unsigned;
using HostIds = std::map<net::Endpoint, HostId>;

/// A running process as the network sees it.
struct NetworkPeer {
    HostId host = 0;
    Loop* loop = nullptr;
    SimTransport* transport = nullptr;        ///< null for clients
    const http::Router* router = nullptr;     ///< null for clients
    http::CachedResponder cached_responder{}; ///< asked before the router
    /// Ends the pending HTTP requests of this process. Must run before the process is destroyed.
    std::map<std::uint64_t, std::function<void()>> pending_requests{};
    std::uint64_t requests = 0;

    void fail_pending_requests() {
        for (const auto& [number, fail] : std::exchange(pending_requests, {}))
            fail();
    }
};

class Network;

/// One connection. End 0 opened it; end 1 is the process that runs at the other host when the first message
/// arrives. Its users and its messages keep it alive.
class Stream : public std::enable_shared_from_this<Stream> {
public:
    /// Runs in the loop of the receiving process.
    using Message = std::function<void(NetworkPeer& receiver)>;
    using Broken = std::function<void()>;

    Stream(Network& network, const std::shared_ptr<NetworkPeer>& opener, HostId to, Broken broken);

    /// `bytes`: its size on a narrow link.
    void send(unsigned from_end, Message message, std::size_t bytes = 0);
    /// For the opener, whose `broken` is not called.
    void close() { close_end(0, false); }

private:
    friend class Network;
    struct Packet {
        base::TimePoint sent, arrives;
        Message message;
        std::size_t bytes = 0;
    };
    /// Messages from one end to the other.
    struct Direction {
        std::deque<Packet> in_transit;
        base::TimePoint last_arrival{};
        std::optional<base::TimePoint> unacknowledged; ///< since when acknowledgements are lost
        bool delivering = false, watched = false;
    };

    void deliver_at(unsigned from_end, base::TimePoint when);
    void deliver_due(unsigned from_end);
    /// Returns false when no process accepts the message.
    bool deliver(unsigned from_end, Message message);
    void watch(unsigned from_end);
    void check_timeout(unsigned from_end);
    /// Closes one end now and the other end later. `notify`: call `broken` if it is the opener's end.
    void close_end(unsigned end, bool notify);
    void close_other_end(unsigned end);

    Network& network_;
    HostId hosts_[2];
    std::weak_ptr<NetworkPeer> peers_[2];
    bool accepted_ = false; ///< peers_[1] is set
    bool open_[2] = {true, true};
    Broken broken_;
    Direction directions_[2];
};

/// What a bad link adds to each message.
struct Lag {
    base::Duration min{}, max{};    ///< every delay between these is equally likely
    std::uint64_t lost_percent = 0; ///< of packets, which TCP repeats after a time-out that doubles
};

class Network {
public:
    /// All outlive the network.
    Network(sim::Schedule& schedule, base::Random& random, const Scenario& scenario);

    /// Hosts are numbered from 0.
    HostId add_host();
    /// Sets the process that runs at `host`; null: none.
    void set_process(HostId host, std::shared_ptr<NetworkPeer> process);
    /// A host without power does not even refuse connections.
    void set_power(HostId host, bool on) { hosts_[host].power = on; }

    /// `broken` runs in the opener's loop when the stream breaks.
    std::shared_ptr<Stream> connect(const std::shared_ptr<NetworkPeer>& opener, HostId to,
                                    Stream::Broken broken);

    /// Links are one-way.
    void cut(HostId from, HostId to) { cuts_.insert({from, to}); }
    void mend(HostId from, HostId to) { cuts_.erase({from, to}); }
    /// Forgets the messages that `host` has sent and that have not arrived. Its process must have ended.
    void drop_messages_of(HostId host);
    void set_extra_delay(HostId from, HostId to, base::Duration delay) { extra_delays_[{from, to}] = delay; }
    void add_lag(HostId from, HostId to, const Lag& lag) { lags_.insert({{from, to}, lag}); }
    /// The link loses every message that needs a full packet.
    void shrink_mtu(HostId from, HostId to) { small_mtus_.insert({from, to}); }
    /// A firewall refuses or drops everything on the streams that `from` opens to `to`.
    void close_port(HostId from, HostId to, bool refuses) { closed_ports_[{from, to}] = refuses; }
    /// Resets all streams between the two, and refuses new ones: each looks dead to the other.
    void refuse_between(HostId one, HostId other);
    /// The hosts of one `machine` share 10 Mbit/s for all that they send to other machines.
    void narrow(HostId host, unsigned machine) { machines_[host] = machine; }
    void mend_all() {
        cuts_.clear();
        small_mtus_.clear();
        closed_ports_.clear();
        machines_.clear();
        extra_delays_.clear();
        lags_.clear();
    }
    /// Breaks some of the streams of `host`.
    void reset_streams_of(HostId host);

private:
    friend class Stream;
    struct Host {
        std::shared_ptr<NetworkPeer> process;
        bool power = true;
    };

    bool passes(HostId from, HostId to) const { return !cuts_.contains({from, to}); }
    base::Duration delay(HostId from, HostId to, std::size_t bytes);
    base::Duration draw_lag(HostId from, HostId to);

    sim::Schedule& schedule_;
    base::Random& random_;
    const Scenario& scenario_;
    std::vector<Host> hosts_;
    std::set<std::pair<HostId, HostId>> cuts_, small_mtus_;
    std::map<std::pair<HostId, HostId>, base::Duration> extra_delays_;
    std::multimap<std::pair<HostId, HostId>, Lag> lags_;
    std::map<std::pair<HostId, HostId>, bool> closed_ports_;
    std::map<HostId, unsigned> machines_;               ///< that have a narrow link
    std::map<unsigned, base::TimePoint> sending_until_; ///< by machine
    std::vector<std::weak_ptr<Stream>> streams_;
};

/// rpc::Transport with the guarantees of rpc::TcpTransport: two streams to each peer, opened on first use and
/// again when it breaks; calls end at their deadline.
class SimTransport final : public rpc::Transport {
public:
    /// All outlive the transport.
    SimTransport(Network& network, const HostIds& hosts, std::shared_ptr<NetworkPeer> self);

    void on_call(rpc::Method method, CallHandler handler) override {
        call_handlers_[method] = std::move(handler);
    }
    void on_message(rpc::Method method, MessageHandler handler) override {
        message_handlers_[method] = std::move(handler);
    }
    void on_state(StateHandler handler) override { state_handlers_.push_back(std::move(handler)); }
    void set_gate(const std::shared_ptr<rpc::Gate>& gate) override { gate_ = gate; }
    void set_urgent(rpc::Method method) override { urgent_methods_.insert(method); }
    void disconnect(const net::Endpoint& peer) override;
    void notify(const net::Endpoint& to, rpc::Method method, std::string message) override;
    boost::asio::awaitable<base::result<std::string>>
    call(net::Endpoint to, rpc::Method method, std::string request, base::TimePoint deadline) override;

private:
    enum class State { unused, connecting, up, waiting };
    using LinkId = std::pair<net::Endpoint, bool>; ///< the peer, and whether the stream is the urgent one
    /// A stream to one peer.
    struct Link {
        Link(base::Scheduler& scheduler, LinkId to) : id(std::move(to)), pending(scheduler) {}

        LinkId id;
        State state = State::unused;
        std::shared_ptr<Stream> stream;
        std::uint64_t stream_number = 0; ///< increased for each new and each broken stream
        std::vector<std::pair<Stream::Message, std::size_t>> queued; ///< while connecting
        rpc::PendingCalls pending;
        std::unique_ptr<base::Timer> timer; ///< connection time-out, or next attempt
        base::Duration retry_delay{};
        base::TimePoint opened_at{};
        int connect_timeouts = 0; ///< in a row
    };

    Link& link_to(const LinkId& id);
    /// Returns false while the link waits to reconnect.
    bool send(Link& link, Stream::Message message, std::size_t bytes);
    void connect(Link& link);
    void on_connected(Link& link);
    void on_broken(Link& link);
    void report_state(const Link& link, bool connected);
    /// Runs a call from `caller` and sends the result back.
    void serve(std::shared_ptr<Stream> stream, std::uint64_t stream_number, LinkId caller, std::uint64_t id,
               rpc::Method method, std::string request, base::Duration time_left, std::uint64_t greeting);

    Network& network_;
    const HostIds& hosts_;
    std::shared_ptr<NetworkPeer> self_;
    std::unordered_map<rpc::Method, CallHandler> call_handlers_;
    std::unordered_map<rpc::Method, MessageHandler> message_handlers_;
    std::vector<StateHandler> state_handlers_;
    std::set<rpc::Method> urgent_methods_;
    std::map<LinkId, std::unique_ptr<Link>> links_;
    std::shared_ptr<rpc::Gate> gate_; ///< server::make_nodes() sets it
    std::uint64_t next_call_ = 1;
};

/// Sends one HTTP request over its own connection. The server's handler gets `request_time`.
/// connection_lost, timed_out: the request may have been executed.
boost::asio::awaitable<base::result<http::Response>> fetch(Network& network,
                                                           std::shared_ptr<NetworkPeer> from, HostId to,
                                                           http::Request request, base::Duration request_time,
                                                           base::TimePoint deadline);

} // namespace bookstore::shopsim
