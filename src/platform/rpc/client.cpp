#include "platform/rpc/client.hpp"

#include <prometheus/counter.h>

#include "platform/net/connect.hpp"
#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::rpc {

using base::Errc;

PendingCalls::PendingCalls(base::Scheduler& scheduler) : scheduler_(scheduler) {}

PendingCalls::~PendingCalls() {
    fail_all(UINT64_MAX);
}

void PendingCalls::add(std::uint64_t id, Answer answer, base::TimePoint deadline, std::uint64_t frame_end) {
    calls_.emplace(id, Call{std::move(answer), deadline, frame_end});
    deadlines_.emplace(deadline, id);
    if (!timer_ || deadline < timer_due_) start_timer();
}

void PendingCalls::complete(std::uint64_t id, base::result<std::string> answer) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) return;
    found->second.answer.set(std::move(answer));
    deadlines_.erase({found->second.deadline, id});
    calls_.erase(found); // the timer stays; expire() looks for the next deadline
}

void PendingCalls::fail_all(std::uint64_t started_bytes) {
    timer_.reset();
    deadlines_.clear();
    for (const auto& [id, call] : std::exchange(calls_, {}))
        call.answer.set(call.frame_end <= started_bytes ? Errc::connection_lost : Errc::unreachable);
}

void PendingCalls::start_timer() {
    timer_due_ = deadlines_.begin()->first;
    timer_ = scheduler_.at(timer_due_, [this] { expire(); });
}

void PendingCalls::expire() {
    timer_.reset();
    const auto now = scheduler_.now();
    while (!deadlines_.empty() && deadlines_.begin()->first <= now)
        complete(deadlines_.begin()->second, Errc::timed_out);
    if (!deadlines_.empty()) start_timer();
}

namespace {

/// After this time without a message the client does not connect again.
constexpr base::Duration unused_time = base::seconds(60);
constexpr base::Duration address_check_interval = base::seconds(1);
/// TCP repeats its first packet ever more rarely, so a longer attempt would notice a repaired link later.
constexpr int connect_factor_max = 8;
/// A peer that has accepted the connection is only slow, and a second handshake would add to its work.
constexpr int handshake_factor = 16;

/// The time to `deadline`, rounded up: 0 only when it has passed.
std::uint64_t milliseconds_left(base::TimePoint now, base::TimePoint deadline) {
    if (deadline <= now) return 0;
    return static_cast<std::uint64_t>(std::chrono::ceil<base::milliseconds>(deadline - now).count());
}

/// A newer peer's error that this version does not know may have had an effect.
Errc to_errc(std::uint64_t code) {
    return code <= static_cast<std::uint64_t>(Errc::stopping) ? static_cast<Errc>(code)
                                                              : Errc::outcome_unknown;
}

} // namespace

Client::Client(std::shared_ptr<TransportContext> context, net::Endpoint peer, bool is_urgent)
    : context_(std::move(context)),
      peer_(std::move(peer)),
      is_urgent_(is_urgent),
      pending_(context_->scheduler),
      back_off_(context_->limits.reconnect_min) {}

void Client::notify(Method method, std::string_view message) {
    if (!send({.method = method, .payload = message})) context_->metrics.messages_dropped.Increment();
}

void Client::call(Method method, std::string_view request, base::TimePoint deadline,
                  PendingCalls::Answer answer) {
    Frame frame;
    frame.kind = FrameKind::call;
    frame.method = method;
    frame.id = next_id_++;
    frame.left_ms = milliseconds_left(context_->scheduler.now(), deadline);
    frame.payload = request;
    const auto frame_end = send(frame);
    if (frame_end) return pending_.add(frame.id, std::move(answer), deadline, *frame_end);
    const bool full = state_ == State::up || state_ == State::connecting;
    answer.set(full ? Errc::overloaded : Errc::unreachable);
}

/// Returns where the frame ends in the stream, or nothing when it cannot be sent.
std::optional<std::uint64_t> Client::send(const Frame& frame) {
    last_used_ = context_->scheduler.now();
    if (state_ == State::unused) connect();
    if (const std::uint64_t greeting = context_->gate ? context_->gate->greeting() : 0;
        greeting != greeted_) {
        const std::string digits = base::hex(greeting);
        if (!append({.method = greeting_method, .payload = digits})) return std::nullopt;
        greeted_ = greeting;
    }
    return append(frame);
}

std::optional<std::uint64_t> Client::append(const Frame& frame) {
    if (state_ == State::up) return connection_->send(frame);
    if (state_ != State::connecting) return std::nullopt;
    if (queued_.size() + frame.payload.size() > base::limits::peer_queue_bytes_max) return std::nullopt;
    append_frame(queued_, frame);
    return queued_.size();
}

void Client::begin_queue() {
    queued_ = {};
    greeted_ = 0;
    if (!context_->fingerprint.empty())
        append_frame(queued_, {.method = fingerprint_method, .payload = context_->fingerprint});
}

void Client::connect() {
    state_ = State::connecting;
    begin_queue();
    queue_timer_ = context_->scheduler.after(context_->limits.connect_time, [this] {
        state_ = State::connecting_longer;
        begin_queue();
        pending_.fail_all(0);
    });
    auto task = [self = shared_from_this()] { return open(self); };
    net::spawn(context_->loop.get_executor(), "peer connection", task);
}

asio::awaitable<void> Client::open(std::shared_ptr<Client> self) {
    auto& context = *self->context_;
    const auto deadline = context.scheduler.now() + self->connect_factor_ * context.limits.connect_time;
    auto stream =
        co_await open_stream(context.loop, context.scheduler, context.connect, self->peer_,
                             context.credential, deadline, handshake_factor * context.limits.connect_time);
    self->queue_timer_.reset();
    if (self->state_ == State::closed) co_return;
    const bool has_expired = !stream && context.scheduler.now() >= deadline;
    self->connect_factor_ = has_expired ? std::min(2 * self->connect_factor_, connect_factor_max) : 1;
    if (stream) {
        self->on_opened(std::move(*stream));
    } else {
        self->on_refused(stream.error());
    }
}

void Client::on_opened(OpenedStream stream) {
    state_ = State::up;
    opened_at_ = context_->scheduler.now();
    back_off_ = context_->limits.reconnect_min;
    const bool is_news = std::exchange(last_connect_failed_, false) && !is_urgent_;
    const auto level = is_news ? base::log::Level::info : base::log::Level::debug;
    base::log::write(level, "peer connected", {{"peer", context_->name_of(peer_)}});
    if (!net::is_numeric(peer_)) watch_address(net::remote_address(stream.stream));
    connection_ = std::make_shared<Connection>(context_, std::move(stream.stream), context_->name_of(peer_),
                                               std::move(stream.read_ahead), std::exchange(queued_, {}));
    const auto on_frame = [weak = weak_from_this()](const Frame& frame) {
        const auto self = weak.lock();
        return self && self->on_frame(frame);
    };
    const auto on_end = [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->on_broken();
    };
    connection_->start(on_frame, on_end);
    report_state(true);
}

/// Ends the stream when a look-up shows that the peer's name has lost its address; see net::has_moved().
void Client::watch_address(const asio::ip::address& address) {
    address_timer_ = context_->scheduler.after(address_check_interval, [this, address] {
        if (!net::has_moved(context_->loop, peer_, address, context_->scheduler.now()))
            return watch_address(address);
        base::log::info("peer has a new address; connecting again",
                        {{"peer", context_->name_of(peer_)}, {"was", address.to_string()}});
        connection_->close();
    });
}

void Client::on_refused(error_code why) {
    if (!std::exchange(last_connect_failed_, true) && !is_urgent_)
        base::log::warning(
            "cannot reach peer, will keep trying",
            {{"peer", context_->name_of(peer_)}, {"address", to_string(peer_)}, {"reason", why.message()}});
    queued_ = {};
    pending_.fail_all(0);
    retry_later();
}

void Client::on_broken() {
    address_timer_.reset();
    const auto started = std::exchange(connection_, nullptr)->started_bytes();
    if (state_ == State::closed) return;
    base::log::debug("peer connection broke",
                     {{"peer", context_->name_of(peer_)}, {"calls", pending_.size()}});
    pending_.fail_all(started);
    // Reconnect at once, to learn whether the peer's process has ended. Back off if the connection was
    // short-lived or has not been used recently.
    const auto now = context_->scheduler.now();
    if (now - opened_at_ >= context_->limits.reconnect_min && now - last_used_ <= unused_time)
        connect();
    else
        retry_later();
    report_state(false);
}

void Client::retry_later() {
    const auto now = context_->scheduler.now();
    if (now - last_used_ > unused_time) {
        state_ = State::unused;
        return;
    }
    state_ = State::backing_off;
    retry_timer_ = context_->scheduler.at(now + back_off_, [this] { connect(); });
    back_off_ = std::min(back_off_ * 2, context_->limits.reconnect_max);
}

void Client::skip_back_off() {
    if (state_ != State::backing_off || !last_connect_failed_) return;
    retry_timer_.reset();
    connect();
}

bool Client::on_frame(const Frame& frame) {
    if (frame.kind != FrameKind::answer) return false; // the accepting side only answers
    if (frame.error == 0) {
        pending_.complete(frame.id, std::string(frame.payload));
    } else {
        pending_.complete(frame.id, to_errc(frame.error));
    }
    return true;
}

void Client::disconnect() {
    if (connection_) connection_->close();
}

void Client::report_state(bool connected) {
    if (is_urgent_) return;
    for (const auto& handler : context_->state_handlers)
        handler(peer_, connected);
}

void Client::close() {
    state_ = State::closed;
    queue_timer_.reset();
    retry_timer_.reset();
    address_timer_.reset();
    queued_ = {};
    pending_.fail_all(connection_ ? connection_->started_bytes() : 0);
    if (connection_) connection_->close();
}

} // namespace bookstore::rpc
