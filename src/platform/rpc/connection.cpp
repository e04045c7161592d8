#include "platform/rpc/connection.hpp"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include "platform/http/parser.hpp"
#include "platform/http/wire.hpp"
#include "platform/net/connect.hpp"
#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

namespace bookstore::rpc {

using base::Errc;

// The upgrade

namespace {

constexpr http::ParserLimits answer_limits{8'192, 65'536};

std::string upgrade_request(const net::Endpoint& to, std::string_view credential) {
    std::string request = "GET /v1/peer HTTP/1.1\r\n";
    http::append_header(request, "Host", to_string(to));
    http::append_header(request, "Connection", "Upgrade");
    http::append_header(request, "Upgrade", upgrade_protocol);
    if (!credential.empty())
        http::append_header(request, "Authorization", "Bearer " + std::string(credential));
    return request.append("\r\n");
}

/// Reads the response to the upgrade. Returns the bytes behind it.
asio::awaitable<base::result<std::string>> read_answer(net::Stream& stream) {
    http::ResponseParser parser(answer_limits, true); // a refusal's body is not read: the connection ends
    std::string in(answer_limits.header_bytes_max, '\0');
    std::size_t filled = 0;
    while (filled < in.size()) {
        const auto [ec, bytes] =
            co_await stream.async_read_some(asio::buffer(in.data() + filled, in.size() - filled), as_result);
        if (net::is_alert(ec)) co_return ec;
        if (ec) co_return Errc::unreachable;
        filled += bytes;
        std::string_view unparsed(in.data(), filled);
        const auto state = parser.feed(unparsed);
        if (state == http::ParseState::failed) co_return Errc::protocol_error;
        if (state == http::ParseState::done) {
            const auto answer = parser.take();
            if (answer.status == 401 || answer.status == 403) co_return Errc::unauthorized;
            if (answer.status == 503) co_return Errc::unreachable; // too many connections
            const bool upgraded = answer.status == 101 &&
                                  http::iequals(answer.header("Upgrade").value_or(""), upgrade_protocol);
            if (!upgraded) co_return Errc::protocol_error;
            co_return std::string(unparsed);
        }
        in.replace(0, unparsed.size(), unparsed);
        filled = unparsed.size();
    }
    co_return Errc::protocol_error;
}

} // namespace

asio::awaitable<base::result<OpenedStream>> open_stream(asio::io_context& loop, base::Scheduler& scheduler,
                                                        const net::ConnectOptions& options, net::Endpoint to,
                                                        std::string credential, base::TimePoint deadline,
                                                        base::Duration handshake_extra) {
    auto connected = co_await net::connect(loop, scheduler, options, to, deadline, handshake_extra);
    if (!connected) co_return connected.error();
    auto stream = std::move(*connected);
    base::result<std::string> read_ahead;
    {
        const net::StreamDeadline limit(scheduler, stream, deadline + handshake_extra);
        const std::string request = upgrade_request(to, credential);
        co_await asio::async_write(stream, asio::buffer(request), as_result);
        read_ahead = co_await read_answer(stream); // also after a failed write: an alert may say why
        if (limit.passed()) co_return Errc::unreachable;
    }
    if (!read_ahead) co_return read_ahead.error();
    co_return OpenedStream{std::move(stream), std::move(*read_ahead)};
}

// An established stream

namespace {

constexpr std::size_t kept_capacity_bytes = 1u << 20;

void set(int descriptor, int level, int name, int value) {
    // A kernel that lacks one of these finds dead peers later; nothing else depends on them.
    (void)::setsockopt(descriptor, level, name, &value, sizeof value);
}

/// A host that died or was cut off sends nothing. Without these options its streams would stay open for many
/// minutes, and data after a healed partition would wait for TCP's long retransmission pauses.
void detect_death(tcp::socket& socket, base::Duration limit) {
    const auto ms = static_cast<int>(std::chrono::duration_cast<base::milliseconds>(limit).count());
    const int descriptor = socket.native_handle();
    set(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
    set(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, std::max(1, ms / 1000));
    set(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, 1);
    set(descriptor, IPPROTO_TCP, TCP_KEEPCNT, 3);
    set(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, ms);
}

/// Empties the queue, and releases the memory of a burst.
void reset(std::string& queue) {
    queue.clear();
    if (queue.capacity() > kept_capacity_bytes) queue.shrink_to_fit();
}

} // namespace

Connection::Connection(std::shared_ptr<TransportContext> context, net::Stream stream, std::string peer,
                       std::string read_ahead, std::string queued)
    : context_(std::move(context)),
      stream_(std::move(stream)),
      peer_(std::move(peer)),
      reader_(std::move(read_ahead)),
      queue_(std::move(queued)),
      queued_(queue_.size()) {
    error_code ignored;
    stream_.socket().non_blocking(true, ignored);
    stream_.socket().set_option(tcp::no_delay(true), ignored);
    detect_death(stream_.socket(), context_->limits.dead_time);
}

void Connection::start(OnFrame on_frame, OnEnd on_end) {
    on_frame_ = std::move(on_frame);
    on_end_ = std::move(on_end);
    context_->metrics.streams.Increment();
    if (!queue_.empty()) flush();
    auto task = [self = shared_from_this()] { return read(self); };
    net::spawn(stream_.get_executor(), "peer stream", task);
}

asio::awaitable<void> Connection::read(std::shared_ptr<Connection> self) {
    const asio::any_io_executor executor = self->stream_.get_executor();
    co_await asio::post(executor, asio::use_awaitable); // never on_end inside start()
    bool sound = self->handle_frames();
    while (sound && !self->closed_) {
        const auto space = self->reader_.space();
        const auto [ec, bytes] =
            co_await self->stream_.async_read_some(asio::buffer(space.data, space.size), as_result);
        if (ec) break;
        self->reader_.commit(bytes);
        net::ResumeQueue::run(executor, [&] { sound = self->handle_frames(); });
    }
    self->close();
    self->context_->metrics.streams.Decrement();
    self->on_frame_ = nullptr;
    if (const auto on_end = std::exchange(self->on_end_, nullptr)) on_end();
}

/// Handles every complete frame. False when the stream must end.
bool Connection::handle_frames() {
    while (!closed_) {
        const auto frame = reader_.next();
        if (!frame) return log_violation(frame.error()), false;
        if (!*frame) return true;
        if (!on_frame_(**frame)) return log_violation(Errc::protocol_error), false;
    }
    return false;
}

void Connection::log_violation(error_code why) {
    context_->metrics.streams_broken.Increment();
    if (const auto held_back = context_->log_limit.pass(context_->scheduler.now()))
        base::log::warning("peer violated the protocol, closing",
                           {{"peer", peer_}, {"reason", why.message()}, {"others", *held_back}});
}

std::optional<std::uint64_t> Connection::send(const Frame& frame) {
    const std::size_t unsent = queue_.size() + writing_.size() - written_;
    if (closed_ || unsent + frame.payload.size() > base::limits::peer_queue_bytes_max) return std::nullopt;
    const std::size_t before = queue_.size();
    append_frame(queue_, frame);
    queued_ += queue_.size() - before;
    if (!blocked_) flush();
    return queued_;
}

/// Writes at once: a shared write at the end of the loop's round would save less than the peer would wait.
/// Frames that come while the socket takes no more are sent together.
void Connection::flush() {
    if (closed_) return;
    writing_.swap(queue_);
    written_ = 0;
    started_ += writing_.size();
    error_code ec;
    const std::size_t bytes = stream_.write_some(asio::buffer(writing_), ec);
    on_written(ec == asio::error::would_block ? error_code() : ec, bytes);
}

void Connection::on_written(error_code ec, std::size_t bytes) {
    written_ += bytes;
    if (ec) return close(); // the reading coroutine notices and calls on_end
    blocked_ = written_ < writing_.size();
    if (blocked_) {
        const auto rest = asio::buffer(writing_) + written_;
        stream_.async_write_some(rest, [self = shared_from_this()](error_code failed, std::size_t more) {
            self->on_written(failed, more);
        });
        return;
    }
    reset(writing_);
    written_ = 0;
    if (!queue_.empty()) flush();
}

void Connection::close() {
    closed_ = true;
    stream_.close();
}

} // namespace bookstore::rpc
