#include <bookstore/platform/rpc/detour.hpp>

#include <algorithm>
#include <map>
#include <unordered_map>
#include <utility>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

#include "platform/rpc/link_measure.hpp"

namespace bookstore::rpc {

std::string encode(const Envelope& envelope) {
    base::ByteWriter out;
    out.string(envelope.from);
    out.string(envelope.to);
    out.varint(static_cast<std::uint64_t>(envelope.method));
    out.u64(envelope.greeting);
    out.string(envelope.payload);
    return out.take();
}

base::result<Envelope> decode_envelope(std::string_view bytes) {
    base::ByteReader in(bytes);
    Envelope envelope;
    envelope.from = in.string();
    envelope.to = in.string();
    const std::uint64_t method = in.varint();
    envelope.method = static_cast<Method>(method);
    envelope.greeting = in.u64();
    envelope.payload = in.string();
    if (!in.complete() || method > UINT16_MAX) return base::Errc::protocol_error;
    return envelope;
}

namespace {

using boost::asio::awaitable;

/// A link whose MTU is set wrongly loses only full packets, so some probes must fill one.
constexpr std::size_t large_probe_bytes = 1'500;
/// In probe times: between two large probes, and between two searches that find no relay.
constexpr int long_interval = 4;
/// A link that fails again this soon must answer four times as many probes, up to the maximum.
constexpr base::Duration flap_time = base::seconds(60);
constexpr unsigned answers_to_return_max = 256;
/// A detour begins if it saves this time. It ends if it saves less than half, which counts as noise.
constexpr base::Duration clear_saving = base::milliseconds(100), link_noise = clear_saving / 2;

class DetourTransport final : public Detour, public std::enable_shared_from_this<DetourTransport> {
public:
    using Answer = awaitable<base::result<std::string>>;

    DetourTransport(Transport& direct, boost::asio::any_io_executor executor, base::Scheduler& scheduler,
                    base::Metrics& metrics, std::string name, base::Duration probe_time)
        : direct_(direct),
          executor_(std::move(executor)),
          scheduler_(scheduler),
          metrics_(metrics),
          name_(std::move(name)),
          probe_time_(probe_time),
          detours_(metrics.gauge("bookstored_detours", "Peers that are reached through a third process.")) {}

    void listen() {
        const auto self = shared_from_this();
        set_urgent(probe_method);
        on_call(probe_method, std::bind_front(&DetourTransport::answer_probe, this));
        direct_.on_call(relay_method, std::bind_front(&DetourTransport::relay_call, self));
        direct_.on_call(relayed_method, std::bind_front(&DetourTransport::receive_call, self));
        direct_.on_message(relay_method, std::bind_front(&DetourTransport::relay_message, self));
        direct_.on_message(relayed_method, std::bind_front(&DetourTransport::receive_message, self));
    }

    void set_peers(const std::vector<Peer>& peers) override {
        const auto former = std::exchange(routes_, {});
        for (const auto& [address, route] : former)
            metrics_.set_hidden({"to", route->peer.name}, true);
        for (const Peer& peer : peers) {
            metrics_.set_hidden({"to", peer.name}, false);
            const auto known = former.find(peer.address);
            const bool stays = known != former.end() && known->second->peer.name == peer.name;
            routes_[peer.address] = stays ? known->second : std::make_shared<Route>(Route{peer});
        }
        count_detours();
    }

    void log_as(Method method, std::string_view name) override { logged_names_[method] = name; }
    void on_call(Method method, CallHandler handler) override {
        if (logged_names_.contains(method))
            handler = [this, name = logged_names_[method],
                       serve = std::move(handler)](std::string request, base::TimePoint deadline) {
                Answer answer = serve(std::move(request), deadline);
                return base::log::enabled(base::log::Level::debug) ? logged(name, std::move(answer))
                                                                   : std::move(answer);
            };
        calls_[method] = handler;
        direct_.on_call(method, std::move(handler));
    }
    void on_message(Method method, MessageHandler handler) override {
        messages_[method] = handler;
        direct_.on_message(method, std::move(handler));
    }
    void on_state(StateHandler handler) override { direct_.on_state(std::move(handler)); }
    void set_gate(const std::shared_ptr<Gate>& gate) override {
        gate_ = gate;
        direct_.set_gate(gate);
    }
    void set_urgent(Method method) override { direct_.set_urgent(method); }

    void notify(const net::Endpoint& to, Method method, std::string message) override {
        const Route* route = unusual_route(to);
        if (route == nullptr) return direct_.notify(to, method, std::move(message));
        if (!route->is_detour()) return;
        direct_.notify(route->relay.address, relay_method, enclose(*route, method, std::move(message)));
    }

    Answer call(net::Endpoint to, Method method, std::string request, base::TimePoint deadline) override {
        const Route* route = unusual_route(to);
        if (route == nullptr) return direct_.call(std::move(to), method, std::move(request), deadline);
        if (!route->is_detour()) return refuse();
        return direct_.call(route->relay.address, relay_method, enclose(*route, method, std::move(request)),
                            deadline);
    }

    base::Duration delay(const net::Endpoint& from, const net::Endpoint& to) const override {
        const auto sender = routes_.find(from), receiver = routes_.find(to);
        // A peer that names no slow link may run a release that measures none. It is no quicker than it seems
        // from here.
        if (sender != routes_.end() && sender != receiver && sender->second->peers_links.empty()) {
            if (receiver == routes_.end()) return sender->second->link.round_trip();
            if (receiver->second->is_silent) return LinkMeasure::no_answer;
        }
        if (sender != routes_.end())
            return sender->second->delay_to(receiver == routes_.end() ? name_ : receiver->second->peer.name);
        if (receiver == routes_.end()) return {};
        const Route& route = *receiver->second;
        return route.is_detour() ? route.detour_time : route.link.delay();
    }

private:
    Answer logged(std::string_view name, Answer pending) const {
        const base::TimePoint began = scheduler_.now();
        auto answer = co_await std::move(pending);
        base::log::debug(name, {{"result", answer ? "answered" : answer.error().message()},
                                {"ms", scheduler_.now() - began}});
        co_return answer;
    }

    struct Route {
        Peer peer;
        Peer relay{};                 ///< without a name: the way is direct
        base::TimePoint next_check{}; ///< TimePoint::max() during a check
        base::TimePoint next_large_probe{}, next_search{};
        unsigned direct_answers = 0; ///< good probes in a row
        unsigned answers_to_return = probes_to_return;
        std::optional<base::TimePoint> returned_at{}; ///< from the last detour
        bool is_silent = false;                       ///< on all ways
        LinkMeasure link{!net::is_loopback(peer.address)};
        base::Duration late_answer = LinkMeasure::no_answer; ///< the time of a probe that was overdue
        base::Duration detour_time{};                        ///< of the last probe through a relay
        std::map<std::string, base::Duration>
            peers_links{}; ///< the slow ones, by the name of their other end
        std::unique_ptr<base::Timer> next_probe{};

        bool is_detour() const { return !relay.name.empty(); }
        base::Duration delay_to(const std::string& name) const {
            const auto found = peers_links.find(name);
            return found == peers_links.end() ? base::Duration{} : found->second;
        }
    };

    // ---- The sender ----

    static Answer refuse() { co_return base::Errc::unreachable; }

    /// Null if messages take the direct way. Starts a check of the way when one is due.
    const Route* unusual_route(const net::Endpoint& to) {
        const auto found = routes_.find(to);
        if (found == routes_.end() || MUTANT("takes-no-detour")) return nullptr;
        const std::shared_ptr<Route>& route = found->second;
        if (scheduler_.now() >= route->next_check) {
            // Without traffic nothing was probed, so the peer may have returned long ago.
            if (scheduler_.now() - route->next_check > long_interval * probe_time_) route->is_silent = false;
            route->next_check = base::TimePoint::max();
            net::spawn(executor_, "probe", [self = shared_from_this(), route] { return self->check(route); });
        }
        return route->is_detour() || route->is_silent ? route.get() : nullptr;
    }

    std::string enclose(const Route& route, Method method, std::string payload) const {
        return encode({name_, route.peer.name, method, gate_ ? gate_->greeting() : 0, std::move(payload)});
    }

    awaitable<void> check(std::shared_ptr<Route> route) {
        const base::TimePoint began = scheduler_.now();
        const bool is_large = route->direct_answers < probes_to_return || began >= route->next_large_probe;
        if (is_large) route->next_large_probe = began + long_interval * probe_time_;
        const bool answers = co_await measure(route, is_large);
        const bool was_silent = scheduler_.now() - began >= probe_time_ / 2;
        bool works = answers;
        if (route->is_detour()) {
            const base::TimePoint sent = scheduler_.now();
            const bool is_relayed = co_await answers_through(route->relay.address, route);
            route->detour_time = scheduler_.now() - sent;
            if (answers) consider_return(*route, is_relayed);
            works = answers || is_relayed;
        } else if (answers) {
            ++route->direct_answers;
            co_await find_quicker_way(route);
        }
        if (!answers) route->direct_answers = 0;
        if (!works && began >= route->next_search) {
            works = co_await find_way(route, was_silent);
            route->next_search = scheduler_.now() + long_interval * probe_time_;
            if (!works && was_silent) mark_silent(*route);
        }
        if (works) {
            route->is_silent = false;
            route->next_search = {};
        }
        count_detours();
        route->next_check = std::max(scheduler_.now(), began + probe_time_ / 2);
        // A doubtful link is probed without traffic, too, so that its measure follows a change at once.
        if (answers && (route->link.cautious_delay() > link_noise || route->link.losses() > 0))
            route->next_probe =
                scheduler_.at(route->next_check, [this, to = route->peer.address] { unusual_route(to); });
    }

    /// Whether the peer answers in time. The probe goes on after that, so that the measure shows a long
    /// delay.
    awaitable<bool> measure(std::shared_ptr<Route> route, bool is_large) {
        const base::TimePoint began = scheduler_.now();
        net::Promise<bool> in_time;
        auto probe = [self = shared_from_this(), route, is_large, began, in_time]() -> awaitable<void> {
            const base::Duration time = std::max(self->probe_time_, LinkMeasure::no_answer);
            const bool is_answered = co_await self->answers_directly(route, time, is_large);
            if (is_answered && in_time.given()) route->late_answer = self->scheduler_.now() - began;
            in_time.set(is_answered);
        };
        net::spawn(executor_, "probe", std::move(probe));
        const auto overdue = scheduler_.at(began + probe_time_, [in_time] { in_time.set(false); });
        const bool answers = co_await std::move(in_time).wait();
        const base::Duration late_answer = std::exchange(route->late_answer, LinkMeasure::no_answer);
        route->link.add(answers ? scheduler_.now() - began : late_answer);
        show_measure(*route);
        co_return answers;
    }

    void show_measure(const Route& route) {
        const base::Metrics::Labels to{{"to", route.peer.name}};
        metrics_.gauge("bookstored_link_round_trip_seconds", "The median of the last three probes.", to)
            .Set(std::chrono::duration<double>(route.link.round_trip()).count());
        metrics_.gauge("bookstored_link_loss_ratio", "Probes that TCP had to repeat; 1: no answer.", to)
            .Set(route.link.is_cut() ? 1
                                     : route.link.losses() / static_cast<double>(LinkMeasure::probes_kept));
    }

    /// By the measures of both hops.
    bool is_quicker_through(const net::Endpoint& relay, const Route& route) const {
        const auto first = routes_.find(relay);
        return first != routes_.end() && first->second->link.cautious_delay() +
                                                 first->second->delay_to(route.peer.name) + clear_saving <
                                             route.link.delay();
    }

    /// A link that is still on trial beats a relay that is dead or clearly slower.
    void consider_return(Route& route, bool is_relayed) {
        const bool saves_time = route.detour_time + link_noise < route.link.round_trip() ||
                                is_quicker_through(route.relay.address, route);
        route.direct_answers = saves_time ? 0 : route.direct_answers + 1;
        const bool is_usable = is_relayed && route.detour_time < route.link.delay() + clear_saving;
        if (is_usable && route.direct_answers < route.answers_to_return) return;
        route.returned_at = scheduler_.now();
        base::log::info("peer is reachable directly again", {{"peer", route.peer.name}});
        route.relay = {};
    }

    awaitable<void> find_quicker_way(std::shared_ptr<Route> route) {
        if (route->link.delay() <= clear_saving || MUTANT("keeps-slow-link")) co_return;
        Peer relay = co_await find_relay(route, true);
        const base::Duration time_to_beat = route->detour_time + clear_saving;
        if (relay.name.empty() || time_to_beat >= route->link.delay()) co_return;
        if (!route->link.is_lossy()) { // one of the two processes may only have been busy
            const bool has_recovered = co_await answers_directly(route, time_to_beat, false);
            if (has_recovered) co_return;
        }
        base::log::warning(
            "link to peer is slow or loses packets; using a detour",
            {{"peer", route->peer.name}, {"via", relay.name}, {"ms", route->link.round_trip()}});
        begin_detour(*route, std::move(relay));
    }

    void begin_detour(Route& route, Peer relay) {
        const bool flaps = route.returned_at && scheduler_.now() - *route.returned_at < flap_time;
        if (!route.is_detour())
            route.answers_to_return =
                flaps ? std::min(4 * route.answers_to_return, answers_to_return_max) : probes_to_return;
        route.direct_answers = 0;
        route.relay = std::move(relay);
    }

    /// A leader that got only small messages through would keep its followers, and stall its clients.
    static void mark_silent(Route& route) {
        if (std::exchange(route.is_silent, true)) return;
        base::log::warning("peer is silent: it is down or paused, or its link loses packets",
                           {{"peer", route.peer.name}});
    }

    awaitable<bool> find_way(std::shared_ptr<Route> route, bool was_silent) {
        Peer relay = co_await find_relay(route, false);
        // A peer that was paused or down may have returned during the search.
        const bool has_returned = co_await answers_directly(route, probe_time_ / 2, true);
        if (relay.name.empty()) route->relay = {};
        if (relay.name.empty() || (has_returned && !route->is_detour())) co_return has_returned;
        base::log::warning("cannot reach peer directly; using a detour",
                           {{"peer", route->peer.name}, {"via", relay.name}});
        begin_detour(*route, std::move(relay));
        // Calls that wait on the silent stream fail now, so that their callers repeat them.
        if (was_silent) direct_.disconnect(route->peer.address);
        co_return true;
    }

    /// The process that relays a probe first; without a name if none does.
    awaitable<Peer> find_relay(std::shared_ptr<Route> route, bool must_be_quicker) {
        std::vector<Peer> relays;
        for (const auto& other : routes_)
            if (other.second != route && !other.second->is_detour() &&
                (!must_be_quicker || is_quicker_through(other.first, *route)))
                relays.push_back(other.second->peer);
        if (relays.empty()) co_return Peer();
        if (relays.size() > relays_asked_max) {
            const auto first = static_cast<std::ptrdiff_t>(searches_++ * relays_asked_max % relays.size());
            std::ranges::rotate(relays, relays.begin() + first);
            relays.resize(relays_asked_max);
        }
        net::Promise<Peer> found;
        const auto unanswered = std::make_shared<std::size_t>(relays.size());
        for (const Peer& relay : relays) {
            auto ask = [self = shared_from_this(), route, relay, found, unanswered]() -> awaitable<void> {
                const bool works = co_await self->answers_through(relay.address, route);
                if (works) found.set(relay);
                if (--*unanswered == 0) found.set(Peer());
            };
            net::spawn(executor_, "probe", std::move(ask));
        }
        const base::TimePoint began = scheduler_.now();
        Peer first = co_await std::move(found).wait();
        route->detour_time = scheduler_.now() - began;
        co_return first;
    }

    awaitable<bool> answers_directly(std::shared_ptr<Route> route, base::Duration time, bool is_large) {
        const std::size_t bytes = is_large && !MUTANT("sends-small-probes") ? large_probe_bytes : 0;
        std::string probe(bytes, ' ');
        const auto answer = co_await direct_.call(route->peer.address, probe_method, std::move(probe),
                                                  scheduler_.now() + time);
        if (answer) read_links(*route, *answer, bytes);
        co_return answer ||
            (answer.error() != base::Errc::unreachable && !base::outcome_is_unknown(answer.error()));
    }

    /// A refusal does not count: it may be the relay's, or come from a release that accepts no envelopes.
    awaitable<bool> answers_through(net::Endpoint relay, std::shared_ptr<Route> route) {
        std::string probe = enclose(*route, probe_method, std::string(large_probe_bytes, ' '));
        const auto answer = co_await direct_.call(std::move(relay), relay_method, std::move(probe),
                                                  scheduler_.now() + probe_time_);
        if (answer) read_links(*route, *answer, large_probe_bytes);
        co_return answer.has_value();
    }

    void read_links(Route& route, std::string_view answer, std::size_t probe_bytes) const {
        route.peers_links.clear();
        base::ByteReader in(answer.substr(std::min(probe_bytes, answer.size())));
        while (in.remaining() > 0) {
            const std::string name(in.string());
            const auto ms = static_cast<std::int64_t>(std::min<std::uint64_t>(in.varint(), INT32_MAX));
            if (in.failed()) return;
            if (name == name_ || find_peer(name) != nullptr) route.peers_links[name] = base::milliseconds(ms);
        }
    }

    void count_detours() {
        const auto is_detour = [](const auto& route) { return route.second->is_detour(); };
        detours_.Set(static_cast<double>(std::ranges::count_if(routes_, is_detour)));
    }

    // ---- The relay ----

    const Peer* find_peer(std::string_view name) const {
        for (const auto& route : routes_)
            if (route.second->peer.name == name) return &route.second->peer;
        return nullptr;
    }

    /// Null unless the envelope goes from one peer to another.
    const Peer* receiver_of(std::string_view bytes) const {
        const auto envelope = decode_envelope(bytes);
        return envelope && find_peer(envelope->from) != nullptr ? find_peer(envelope->to) : nullptr;
    }

    Answer relay_call(std::string bytes, base::TimePoint deadline) {
        const Peer* receiver = receiver_of(bytes);
        if (receiver == nullptr) co_return base::Errc::unreachable;
        net::Endpoint address = receiver->address;
        co_return co_await direct_.call(std::move(address), relayed_method, std::move(bytes), deadline);
    }

    void relay_message(std::string bytes) {
        if (const Peer* receiver = receiver_of(bytes))
            direct_.notify(receiver->address, relayed_method, std::move(bytes));
    }

    // ---- The receiver ----

    Answer answer_probe(std::string request, base::TimePoint /*deadline*/) {
        base::ByteWriter links;
        for (const auto& route : routes_) {
            const base::Duration time = route.second->link.cautious_delay();
            if (time <= link_noise) continue;
            links.string(route.second->peer.name);
            links.varint(static_cast<std::uint64_t>(time / base::milliseconds(1)));
        }
        co_return request + links.take();
    }

    /// The gate judges the sender, because a relay without data belongs to no shop.
    base::result<Envelope> open(std::string_view bytes) {
        auto envelope = decode_envelope(bytes);
        if (!envelope || envelope->to != name_ || find_peer(envelope->from) == nullptr)
            return base::Errc::unreachable;
        if (const auto refusal = gate_ ? gate_->refusal(envelope->greeting, envelope->method) : std::nullopt)
            return *refusal;
        return envelope;
    }

    Answer receive_call(std::string bytes, base::TimePoint deadline) {
        CO_TRY(envelope, open(bytes));
        const auto handler = calls_.find(envelope.method);
        if (handler == calls_.end()) co_return base::Errc::protocol_error;
        co_return co_await handler->second(std::move(envelope.payload), deadline);
    }

    void receive_message(const std::string& bytes) {
        auto envelope = open(bytes);
        if (!envelope) return;
        if (const auto handler = messages_.find(envelope->method); handler != messages_.end())
            handler->second(std::move(envelope->payload));
    }

    Transport& direct_;
    boost::asio::any_io_executor executor_;
    base::Scheduler& scheduler_;
    base::Metrics& metrics_;
    std::string name_;
    base::Duration probe_time_;
    prometheus::Gauge& detours_;
    std::shared_ptr<Gate> gate_;
    std::map<net::Endpoint, std::shared_ptr<Route>> routes_; ///< a running check shares its route
    std::size_t searches_ = 0;
    std::unordered_map<Method, CallHandler> calls_;
    std::map<Method, std::string_view> logged_names_;
    std::unordered_map<Method, MessageHandler> messages_;
};

} // namespace

Detour& Detour::over(Transport& direct, const boost::asio::any_io_executor& executor,
                     base::Scheduler& scheduler, base::Metrics& metrics, std::string name,
                     base::Duration probe_time) {
    const auto detour =
        std::make_shared<DetourTransport>(direct, executor, scheduler, metrics, std::move(name), probe_time);
    detour->listen();
    return *detour;
}

} // namespace bookstore::rpc
