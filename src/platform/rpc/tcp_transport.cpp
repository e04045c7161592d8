#include <bookstore/platform/rpc/tcp_transport.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <unordered_set>

#include <prometheus/counter.h>

#include "platform/rpc/client.hpp"
#include "platform/rpc/connection.hpp"
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::rpc {

using base::Errc;

TransportMetrics::TransportMetrics(base::Metrics& metrics)
    : streams(metrics.gauge("bookstored_peer_streams", "Peer streams that are open, in both directions.")),
      messages_dropped(
          metrics.counter("bookstored_peer_messages_dropped_total",
                          "One-way messages not sent: the peer was unreachable or its queue full.")),
      calls_refused(metrics.counter("bookstored_peer_calls_refused_total",
                                    "Calls of peers refused: too many of one peer in flight.")),
      streams_refused(metrics.counter("bookstored_peer_streams_refused_total",
                                      "Peer streams refused: too many are open.")),
      streams_broken(metrics.counter("bookstored_peer_streams_broken_total",
                                     "Peer streams closed because the peer violated the protocol.")) {}

// The accepting side

namespace {

/// A longer time to a deadline is a mistake, and must not overflow the clock.
constexpr std::uint64_t left_ms_max = 3'600'000;
constexpr std::size_t mismatches_max = 16;

/// Errc has the same numbers everywhere. Other errors tell the caller only that the outcome is unknown.
std::uint64_t to_wire(error_code failure) {
    const bool ours = failure.category() == base::errc_category();
    return static_cast<std::uint64_t>(ours ? failure.value() : static_cast<int>(Errc::outcome_unknown));
}

/// Runs the handlers for an accepted stream and sends the answers back. Loop thread only. Kept alive by the
/// transport and by the calls being handled.
class AcceptedStream : public std::enable_shared_from_this<AcceptedStream> {
public:
    AcceptedStream(std::shared_ptr<TransportContext> context, std::shared_ptr<Connection> connection)
        : context_(std::move(context)),
          connection_(std::move(connection)),
          same_config_(context_->fingerprint.empty()) {}

    /// Calls `on_end` once, when the stream has ended.
    void start(Connection::OnEnd on_end) {
        const auto on_frame = [weak = weak_from_this()](const Frame& frame) {
            const auto self = weak.lock();
            return self && self->on_frame(frame);
        };
        connection_->start(on_frame, std::move(on_end));
    }
    void close() { connection_->close(); }
    /// The peer's fingerprint if it differs from ours; else empty.
    const std::string& other_fingerprint() const { return other_fingerprint_; }
    std::uint64_t greeting() const { return greeting_; }

private:
    bool on_frame(const Frame& frame);
    void on_fingerprint(std::string_view theirs);
    bool accepts(Method method);
    std::optional<Errc> refusal(Method method);
    void on_message(const Frame& frame);
    void on_call(const Frame& frame);
    static asio::awaitable<void> handle(std::shared_ptr<AcceptedStream> self,
                                        const Transport::CallHandler& handler, std::uint64_t id,
                                        std::string request, base::TimePoint deadline);
    void answer(std::uint64_t id, const base::result<std::string>& result);

    std::shared_ptr<TransportContext> context_;
    std::shared_ptr<Connection> connection_;
    std::size_t calls_in_flight_ = 0;
    bool same_config_;
    std::string other_fingerprint_;
    std::uint64_t greeting_ = 0; ///< of the peer
};

bool AcceptedStream::on_frame(const Frame& frame) {
    switch (frame.kind) {
    case FrameKind::message:
        if (frame.method == fingerprint_method)
            on_fingerprint(frame.payload);
        else if (frame.method == greeting_method)
            greeting_ = base::parse_unsigned(frame.payload, 16).value_or(0);
        else if (!refusal(frame.method))
            on_message(frame);
        return true;
    case FrameKind::call:
        if (const auto error = refusal(frame.method))
            answer(frame.id, *error);
        else
            on_call(frame);
        return true;
    case FrameKind::answer:
        break; // this side sends no calls on this stream
    }
    return false;
}

/// A stream with another fingerprint stays open: its peer would only connect again at once.
void AcceptedStream::on_fingerprint(std::string_view theirs) {
    const std::string& ours = context_->fingerprint;
    same_config_ = ours.empty() || theirs == ours;
    other_fingerprint_ = same_config_ ? "" : theirs;
}

bool AcceptedStream::accepts(Method method) {
    if (same_config_ || context_->tolerates(other_fingerprint_, method)) return true;
    auto& logged = context_->logged_mismatches;
    if (!other_fingerprint_.empty() && logged.size() < mismatches_max &&
        logged.insert(other_fingerprint_).second)
        base::log::error(
            "ignoring peer: it is configured differently",
            {{"peer", connection_->peer()}, {"there", other_fingerprint_}, {"here", context_->fingerprint}});
    return false;
}

std::optional<Errc> AcceptedStream::refusal(Method method) {
    if (!accepts(method)) return Errc::not_ready; // the caller tries another process
    return context_->gate ? context_->gate->refusal(greeting_, method) : std::nullopt;
}

void AcceptedStream::on_message(const Frame& frame) {
    const auto found = context_->message_handlers.find(frame.method);
    if (found == context_->message_handlers.end())
        return; // from a newer version; messages may be lost anyway
    try {
        found->second(std::string(frame.payload));
    } catch (const std::exception& e) {
        base::log::error("message handler failed", {{"peer", connection_->peer()}, {"reason", e.what()}});
    }
}

void AcceptedStream::on_call(const Frame& frame) {
    const auto found = context_->call_handlers.find(frame.method);
    if (found == context_->call_handlers.end()) return answer(frame.id, Errc::protocol_error);
    if (calls_in_flight_ >= context_->limits.calls_in_flight_max) {
        context_->metrics.calls_refused.Increment();
        return answer(frame.id, Errc::overloaded);
    }
    ++calls_in_flight_;
    const auto left = base::milliseconds(std::min(frame.left_ms, left_ms_max));
    const auto deadline = context_->scheduler.now() + left;
    auto task = [self = shared_from_this(), &handler = found->second, id = frame.id,
                 request = std::string(frame.payload),
                 deadline]() mutable { return handle(self, handler, id, std::move(request), deadline); };
    net::spawn(context_->loop.get_executor(), "peer call", std::move(task));
}

asio::awaitable<void> AcceptedStream::handle(std::shared_ptr<AcceptedStream> self,
                                             const Transport::CallHandler& handler, std::uint64_t id,
                                             std::string request, base::TimePoint deadline) {
    base::result<std::string> result = Errc::outcome_unknown;
    try {
        result = co_await handler(std::move(request), deadline);
    } catch (const std::exception& e) {
        base::log::error("call handler failed", {{"peer", self->connection_->peer()}, {"reason", e.what()}});
    }
    --self->calls_in_flight_;
    self->answer(id, result);
}

void AcceptedStream::answer(std::uint64_t id, const base::result<std::string>& result) {
    Frame frame;
    frame.kind = FrameKind::answer;
    frame.id = id;
    if (result.has_error()) {
        frame.error = to_wire(result.error());
    } else if (fits_frame(result->size())) {
        frame.payload = *result;
    } else {
        frame.error = static_cast<std::uint64_t>(Errc::too_large);
    }
    // A peer that does not read its answers is cut off; its calls then fail with the stream.
    if (!connection_->send(frame)) connection_->close();
}

} // namespace

// The transport

struct TcpTransport::Impl : std::enable_shared_from_this<Impl> {
    Impl(asio::io_context& loop, base::Scheduler& scheduler, base::Metrics& metrics, std::string credential,
         Limits limits, std::string fingerprint, const net::ConnectOptions& connect)
        : context(std::make_shared<TransportContext>(TransportContext{
              loop, scheduler, connect, std::move(credential), limits, TransportMetrics(metrics)})) {
        context->fingerprint = std::move(fingerprint);
        context->tolerates = [](std::string_view, Method) { return false; };
    }

    Client& client(const net::Endpoint& to, Method method) {
        const bool is_urgent = std::ranges::find(urgent_methods, method) != urgent_methods.end();
        auto& client = clients[is_urgent ? 1 : 0][to];
        if (!client) client = std::make_shared<Client>(context, to, is_urgent);
        return *client;
    }

    void accept(net::Stream stream, std::string read_ahead) {
        if (closed) return;
        if (accepted.size() >= context->limits.streams_max)
            return context->metrics.streams_refused.Increment();
        error_code ignored;
        const auto remote = stream.socket().remote_endpoint(ignored);
        const auto peer = to_string(net::Endpoint{remote.address().to_string(), remote.port()});
        auto connection =
            std::make_shared<Connection>(context, std::move(stream), peer, std::move(read_ahead), "");
        auto accepted_stream = std::make_shared<AcceptedStream>(context, std::move(connection));
        accepted.insert(accepted_stream);
        accepted_stream->start([weak = weak_from_this(), key = std::weak_ptr(accepted_stream)] {
            if (const auto self = weak.lock()) self->accepted.erase(key.lock());
        });
        // The peer has probably just started. The stream does not identify it, so retry every peer that could
        // not be reached.
        for (const auto& kind : clients)
            for (const auto& [to, client] : kind)
                client->skip_back_off();
    }

    void close() {
        closed = true;
        for (const auto& kind : clients)
            for (const auto& [to, client] : kind)
                client->close();
        for (const auto& stream : accepted)
            stream->close();
    }

    std::shared_ptr<TransportContext> context;
    std::array<std::map<net::Endpoint, std::shared_ptr<Client>>, 2> clients; ///< ordinary ones, urgent ones
    std::vector<Method> urgent_methods;
    std::unordered_set<std::shared_ptr<AcceptedStream>> accepted;
    bool closed = false;
};

TcpTransport::TcpTransport(asio::io_context& loop, base::Scheduler& scheduler, base::Metrics& metrics,
                           std::string credential, Limits limits, std::string fingerprint,
                           const net::ConnectOptions& connect)
    : impl_(std::make_shared<Impl>(loop, scheduler, metrics, std::move(credential), limits,
                                   std::move(fingerprint), connect)) {}

TcpTransport::~TcpTransport() {
    impl_->close();
}

void TcpTransport::set_credential(std::string credential) {
    impl_->context->credential = std::move(credential);
}

void TcpTransport::tolerate(std::function<bool(std::string_view, Method)> accepts) {
    impl_->context->tolerates = std::move(accepts);
}

void TcpTransport::name_peers(std::function<std::string(const net::Endpoint&)> name_of) {
    impl_->context->name_of = std::move(name_of);
}

void TcpTransport::attach(http::Server& server) {
    http::UpgradeHandler accept = [weak = std::weak_ptr(impl_)](net::Stream stream, std::string read_ahead) {
        if (const auto impl = weak.lock()) impl->accept(std::move(stream), std::move(read_ahead));
    };
    server.on_upgrade(std::string(upgrade_protocol), impl_->context->credential, std::move(accept));
}

void TcpTransport::on_call(Method method, CallHandler handler) {
    INVARIANT(impl_->context->call_handlers.emplace(method, std::move(handler)).second);
}

void TcpTransport::on_message(Method method, MessageHandler handler) {
    INVARIANT(method != fingerprint_method);
    INVARIANT(impl_->context->message_handlers.emplace(method, std::move(handler)).second);
}

void TcpTransport::on_state(StateHandler handler) {
    impl_->context->state_handlers.push_back(std::move(handler));
}

void TcpTransport::set_gate(const std::shared_ptr<Gate>& gate) {
    impl_->context->gate = gate;
}

void TcpTransport::set_urgent(Method method) {
    impl_->urgent_methods.push_back(method);
}

void TcpTransport::disconnect(const net::Endpoint& peer) {
    for (const auto& kind : impl_->clients)
        if (const auto client = kind.find(peer); client != kind.end()) client->second->disconnect();
}

void TcpTransport::notify(const net::Endpoint& to, Method method, std::string message) {
    if (impl_->closed) return;
    if (!fits_frame(message.size())) return impl_->context->metrics.messages_dropped.Increment();
    impl_->client(to, method).notify(method, message);
}

asio::awaitable<base::result<std::string>> TcpTransport::call(net::Endpoint to, Method method,
                                                              std::string request, base::TimePoint deadline) {
    if (impl_->closed) co_return Errc::stopping;
    if (!fits_frame(request.size())) co_return Errc::too_large;
    if (deadline <= impl_->context->scheduler.now()) co_return Errc::timed_out;
    PendingCalls::Answer answer;
    impl_->client(to, method).call(method, request, deadline, answer);
    co_return co_await std::move(answer).wait();
}

std::string TcpTransport::config_mismatch() const {
    const std::uint64_t own_shop = impl_->context->gate ? impl_->context->gate->greeting() : 0;
    for (const auto& stream : impl_->accepted) {
        if (own_shop != 0 && stream->greeting() != 0 && stream->greeting() != own_shop)
            return "a process belongs to another shop: id " + base::hex(stream->greeting()) + " there, " +
                   base::hex(own_shop) + " here";
        const std::string& theirs = stream->other_fingerprint();
        if (theirs.empty() || impl_->context->tolerates(theirs, fingerprint_method)) continue;
        return "another process is configured differently: " + theirs + " there, " +
               impl_->context->fingerprint + " here";
    }
    return {};
}

void TcpTransport::close() {
    impl_->close();
}

} // namespace bookstore::rpc
