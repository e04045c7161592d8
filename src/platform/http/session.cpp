#include "platform/http/session.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/http/client_address.hpp>
#include <bookstore/platform/http/problem.hpp>

namespace bookstore::http {
namespace {

constexpr std::size_t first_buffer_bytes = 4'096;
/// Cached responses are written when they are this large together.
constexpr std::size_t cached_bytes_max = 32u << 10;
/// Bodies up to this size are copied behind their head, which costs less than a second piece in the write.
constexpr std::size_t copied_body_bytes_max = 16u << 10;
/// Memory that an idle session keeps for its next responses, and for the next request's body.
constexpr std::size_t kept_out_bytes_max = 2 * cached_bytes_max;
constexpr std::size_t kept_body_bytes_max = 8u << 10;
/// A request that has queued for this part of its time is refused: it would end too late as well.
constexpr int queueing_share = 3;
/// Input that is discarded behind the last response.
constexpr std::size_t discarded_bytes_max = 1u << 20;
constexpr base::Duration discarding_time = base::seconds(1);
constexpr base::Duration discarding_time_draining = base::milliseconds(100);

/// A browser asks whether a script of another origin may send a request (Fetch, section 3.3).
bool is_preflight(const Request& request) {
    return request.verb == Verb::options && request.header("Origin") &&
           request.header("Access-Control-Request-Method");
}

/// It may send anything. Routes refuse unknown requests with a status that the script can read.
Response preflight_response(const Request& request) {
    Response response;
    response.status = 204;
    const auto allow = [&](const char* allowed, const char* wanted) {
        if (const auto value = request.header(wanted)) response.with(allowed, std::string(*value));
    };
    allow("Access-Control-Allow-Methods", "Access-Control-Request-Method");
    allow("Access-Control-Allow-Headers", "Access-Control-Request-Headers");
    return std::move(response).with("Access-Control-Max-Age", "7200");
}

bool is_broken(error_code ec) {
    return ec && ec != asio::error::would_block;
}

/// Assigning an empty string would keep the memory.
void free_memory(std::string& text) {
    std::string().swap(text);
}

} // namespace

Session::Session(net::Stream stream, std::shared_ptr<ConnectionManager> manager, bool in_reserve)
    : manager_(std::move(manager)),
      stream_(std::move(stream)),
      in_reserve_(in_reserve),
      parser_({manager_->limits.header_bytes_max, manager_->limits.body_bytes_max},
              std::bind_front(&Session::limit_body, this)) {
    error_code ignored; // a socket that is dead already fails its first read
    stream_.socket().non_blocking(true, ignored);
    stream_.socket().set_option(tcp::no_delay(true), ignored);
    buffer_.resize(std::min(first_buffer_bytes, manager_->limits.header_bytes_max));
    const auto handshake_time = std::min(manager_->limits.header_time, idle_time());
    enter(Phase::idle, stream_.has_tls() ? handshake_time : idle_time());
    manager_->add(*this);
}

Session::~Session() {
    manager_->remove_upload(upload_bytes_);
    manager_->remove(*this);
}

void Session::enter(Phase phase, base::Duration limit) {
    phase_ = phase;
    since_ = manager_->scheduler.now();
    deadline_ = since_ + limit;
}

base::Duration Session::idle_time() const {
    return in_reserve_ ? manager_->limits.reserve_time : manager_->limits.idle_time;
}

bool Session::stays_open() const {
    return !manager_->draining() && !in_reserve_ && !evicted_;
}

// Requests

void Session::serve() {
    if (manager_->detached()) return;
    arrived_ = manager_->scheduler.now();
    serving_ = true;
    try {
        while (serve_next()) {
        }
    } catch (const std::exception& e) {
        base::log::error("http session failed, closing", {{"reason", e.what()}});
        cut();
    }
    serving_ = false;
}

/// For callers that must not run other requests inside a response.
void Session::serve_soon() {
    asio::post(stream_.get_executor(), [self = shared_from_this()] { self->serve(); });
}

/// Lets other connections continue first.
bool Session::yield() {
    if (!flush()) return false;
    in_a_row_ = 0;
    serve_soon();
    return false;
}

bool Session::serve_next() {
    if (in_a_row_ >= manager_->limits.pipelined_max) return yield();
    if (has_request_) return dispatch();
    if (!parsing_) {
        // Some clients send an empty line behind a body (RFC 9112, section 2.2).
        while (used_ < filled_ && (buffer_[used_] == '\r' || buffer_[used_] == '\n'))
            ++used_;
        if (used_ == filled_) return receive();
    }
    return parse();
}

/// Whether request_ takes only microseconds here: the cache may have its answer, or other processes do its
/// work.
bool Session::is_brief() const {
    if (!options_.keep_alive || options_.http_1_0 || may_upload_) return false;
    if (request_.verb != Verb::post) return is_cacheable(request_);
    return !request_.header("Authorization") && manager_->router.is_from_buyer(request_) &&
           !manager_->router.needs_client(request_);
}

bool Session::answer_from_cache() {
    if (request_.verb != Verb::get || !manager_->cached_responder || !stays_open() || overdue_) return false;
    if (manager_->admits_to_cache && !manager_->admits_to_cache(request_)) return false;
    const auto origin = manager_->common_headers.find_origin(request_.header("Origin"));
    const int status =
        manager_->cached_responder(request_.target, request_.header("Accept-Encoding").value_or(""), arrived_,
                                   manager_->common_lines(origin), out_);
    if (status == 0) return false;
    has_turn_ = false;
    ++in_a_row_;
    manager_->metrics.answered_from_cache(status);
    log_answer(status);
    return true;
}

void Session::log_answer(int status) {
    if (described_.empty()) return;
    base::log::debug(std::exchange(described_, {}),
                     {{"status", status}, {"ms", manager_->scheduler.now() - arrived_}});
}

/// A request that has to wait for its turn, or for cached responses to leave, stays in the buffer and is
/// parsed again.
bool Session::parse() {
    std::string_view unparsed(buffer_.data() + used_, filled_ - used_);
    if (!unparsed.starts_with("GET ") && !flush()) return false;
    const bool is_new = !std::exchange(parsing_, false);
    if (is_new) parser_.start();
    const auto state = parser_.feed(unparsed);
    const std::size_t end = filled_ - unparsed.size();
    if (state == ParseState::done) {
        options_ = {parser_.keep_alive(), parser_.is_http_1_0(), parser_.is_upgrade()};
        if (base::log::enabled(base::log::Level::debug)) described_ = manager_->router.describe(request_);
    }
    if (state == ParseState::done && is_new && is_brief()) {
        const bool admitted = has_turn_ || manager_->request_scheduler.take_briefly(arrived_);
        if (!admitted && !in_reserve_) return wait_for_turn();
        if (answer_from_cache()) {
            used_ = end;
            return out_.size() < cached_bytes_max || flush();
        }
        if (request_.verb == Verb::post) has_turn_ = admitted; // a GET that is not cached may take long
    }
    if (!out_.empty()) return flush();
    to_head_ = parser_.is_head();
    used_ = end;
    if (state == ParseState::done) {
        name_client(request_);
        return begin_request();
    }
    parsing_ = true;
    if (state == ParseState::failed) {
        if (body_refusal_) return reject(*body_refusal_, Rejection::body_bytes);
        const int status = parser_.failure_status();
        const auto why = status == 431   ? Rejection::header_bytes
                         : status == 413 ? Rejection::body_bytes
                                         : Rejection::malformed;
        return reject(problem(status, parser_.failure_detail()), why);
    }
    if (parser_.header_done()) {
        if (phase_ != Phase::body && !begin_body()) return false;
    } else if (phase_ == Phase::idle && filled_ > used_) {
        const auto& limits = manager_->limits;
        enter(Phase::header,
              in_reserve_ ? std::min(limits.reserve_time, limits.header_time) : limits.header_time);
    }
    return receive();
}

std::optional<std::size_t> Session::limit_body(Request& head, std::optional<std::uint64_t> length) {
    if (in_reserve_) return 0;
    name_client(head);
    auto [bytes_max, refusal, is_open] = manager_->router.allow_body(head);
    body_refusal_ = std::move(refusal);
    if (body_refusal_) return std::nullopt;
    if (bytes_max <= manager_->limits.body_bytes_max) return 0;
    may_upload_ = true;
    const std::uint64_t bytes = length.value_or(bytes_max);
    if (bytes > bytes_max) {
        body_refusal_ =
            problem(413, "The request's body is longer than " + std::to_string(bytes_max) + " bytes.");
    } else if (!manager_->add_upload(bytes, is_open)) {
        body_refusal_ =
            problem(503, "Too many uploads at once; try again later.", "not-done").with("Retry-After", "1");
    } else {
        upload_bytes_ = bytes;
        return bytes_max;
    }
    return std::nullopt;
}

void Session::name_client(Request& request) {
    if (!request.header("Authorization") && !manager_->router.needs_client(request)) return;
    request.client = forwarded_client(request).value_or("");
    if (!request.client.empty()) return;
    error_code gone;
    const auto peer = stream_.socket().remote_endpoint(gone);
    if (!gone) request.client = peer.address().to_string();
}

/// The header is complete and the body is not. Sends 100 Continue if the client waits for it.
bool Session::begin_body() {
    const auto& limits = manager_->limits;
    enter(Phase::body,
          limits.body_time + base::seconds(static_cast<std::int64_t>(upload_bytes_ / limits.write_rate_min)));
    if (!parser_.expects_continue() || filled_ > used_) return true;
    static constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    error_code ec;
    return stream_.write_some(asio::buffer(go_on), ec) == go_on.size();
}

/// request_ is complete.
bool Session::begin_request() {
    const base::Duration limit = manager_->limits.request_time;
    enter(Phase::handling, limit + limit / 10);
    arrived_ = since_;
    request_.deadline = since_ + limit;
    origin_ = manager_->common_headers.find_origin(request_.header("Origin"));
    to_head_ = request_.verb == Verb::head;
    has_request_ = true;
    return dispatch();
}

bool Session::dispatch() {
    manager_->metrics.flush();
    if (options_.upgrade) {
        if (const auto* to = wanted_upgrade()) return upgrade(*to);
    }
    if (in_reserve_ && !manager_->router.serves_in_reserve(request_))
        return reject(full_response(), Rejection::connections);
    const auto slice = manager_->router.is_from_buyer(request_) ? RequestScheduler::long_slice_time
                                                                : RequestScheduler::slice_time;
    if (!has_turn_ && !manager_->request_scheduler.take(since_, slice)) return wait_for_turn();
    has_turn_ = has_request_ = false;
    if (std::exchange(overdue_, false)) {
        manager_->metrics.rejected(Rejection::queue_time);
        return respond(overloaded_response());
    }
    if (manager_->common_headers.allows(origin_) && is_preflight(request_))
        return respond(preflight_response(request_));
    goes_on_ = false;
    owned_ = shared_from_this();
    manager_->router.handle(request_, Responder(*this));
    return goes_on_;
}

bool Session::wait_for_turn() {
    if (!flush()) return false;
    phase_ = Phase::queued;
    const auto too_late = manager_->scheduler.now() + manager_->limits.request_time / queueing_share;
    const auto run = [self = shared_from_this(), too_late] {
        self->phase_ = self->has_request_ ? Phase::handling : Phase::idle;
        self->has_turn_ = true;
        self->overdue_ = self->manager_->scheduler.now() >= too_late;
        self->serve();
    };
    using Urgency = RequestScheduler::Urgency;
    const Urgency urgency = manager_->router.is_from_buyer(request_)       ? Urgency::buyer
                            : manager_->router.serves_in_reserve(request_) ? Urgency::urgent
                                                                           : Urgency::normal;
    manager_->request_scheduler.wait(urgency, run);
    return false;
}

const ConnectionManager::Upgrade* Session::wanted_upgrade() const {
    const auto wanted = request_.header("Upgrade");
    if (!wanted || request_.verb != Verb::get || options_.http_1_0) return nullptr;
    for (const auto& known : manager_->upgrades) {
        if (iequals(known.protocol, *wanted)) return &known;
    }
    return nullptr;
}

bool Session::upgrade(const ConnectionManager::Upgrade& to) {
    has_request_ = false;
    const auto token = bearer(request_.headers);
    if (!to.credential.empty() && (!token || !same_secret(*token, to.credential)))
        return respond(token ? credential_wrong() : credential_missing());
    if (stream_.has_tls() && !stream_.has_peer_certificate())
        return respond(problem(403, "This needs a certificate that the cluster's authority has signed."));
    const std::string head =
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " + to.protocol + "\r\n\r\n";
    error_code ec;
    const auto sent = stream_.write_some(asio::buffer(head), ec);
    if (sent == head.size()) to.handler(std::move(stream_), buffer_.substr(used_, filled_ - used_));
    return false;
}

// Input

/// Waits for bytes. True when some have come already.
bool Session::receive() {
    if (!flush()) return false;
    if (!make_room()) {
        const int status = parser_.header_done() ? 400 : 431;
        const auto why = status == 431 ? Rejection::header_bytes : Rejection::malformed;
        return reject(problem(status, "A line of the request is too long."), why);
    }
    if (phase_ == Phase::idle && (evicted_ || manager_->closes_idle())) return receive_last();
    in_a_row_ = 0;
    stream_.async_read_some(
        asio::buffer(buffer_.data() + filled_, buffer_.size() - filled_),
        [self = shared_from_this()](error_code ec, std::size_t bytes) { self->on_received(ec, bytes); });
    return false;
}

void Session::on_received(error_code ec, std::size_t bytes) {
    if (in_reserve_ && evicted_) return; // it was refused after this read had completed
    filled_ += bytes;
    if (std::exchange(expired_, false)) return on_expired();
    if (ec.category() == net::tls_category()) {
        base::log::debug("closing a client's connection", {{"reason", ec.message()}});
        stream_.leave_tls();
        if (!net::is_plain_http(ec)) return drain_input(); // so that the client gets the alert
        reject(problem(400, "This port uses TLS: connect with https."), Rejection::malformed);
        return;
    }
    // A cancelled read of an idle connection: it is evicted, or the server drains.
    const bool cancelled = ec == asio::error::operation_aborted && phase_ == Phase::idle;
    if (!ec || (cancelled && receive_last())) serve();
}

/// On an idle connection that is about to be closed: takes requests that the client sent before it could
/// know.
bool Session::receive_last() {
    error_code ec;
    filled_ += stream_.read_some(asio::buffer(buffer_.data() + filled_, buffer_.size() - filled_), ec);
    return !ec;
}

/// Makes space behind what is buffered. False when that fills the largest buffer allowed.
bool Session::make_room() {
    if (used_ > 0) {
        if (used_ < filled_) buffer_.replace(0, filled_ - used_, buffer_, used_, filled_ - used_);
        filled_ -= std::exchange(used_, 0);
    }
    if (filled_ < buffer_.size()) return true;
    const auto larger = std::min(buffer_.size() * 2, manager_->limits.header_bytes_max);
    if (larger <= buffer_.size()) return false; // the limit may have been lowered
    buffer_.resize(larger);
    return true;
}

// Long polls

bool Session::park(base::TimePoint deadline, const std::function<void()>& on_close) {
    if (in_reserve_ || answered_late_ || manager_->detached() || !manager_->park(*this)) return false;
    phase_ = Phase::parked;
    deadline_ = deadline + manager_->limits.request_time / 10;
    long_poll_ = true;
    on_close_ = on_close;
    watch_for_close();
    return true;
}

/// Only a read shows that the client has closed. Pipelined requests stay in the buffer; a client that fills
/// it is not watched any longer.
void Session::watch_for_close() {
    const auto on_readable = [weak = weak_from_this()](error_code ec) {
        const auto self = weak.lock();
        if (ec || !self || self->phase_ != Phase::parked || self->manager_->detached() || !self->make_room())
            return;
        const auto room = asio::buffer(self->buffer_) + self->filled_;
        self->filled_ += self->stream_.read_some(room, ec);
        if (!is_broken(ec)) return self->watch_for_close();
        if (const auto on_close = std::exchange(self->on_close_, nullptr)) on_close();
    };
    stream_.socket().async_wait(tcp::socket::wait_read, on_readable);
}

// Responses

void Session::write(Response response) {
    const auto self = std::exchange(owned_, nullptr);
    if (answered_late_ || manager_->detached()) return;
    if (phase_ == Phase::parked) {
        phase_ = Phase::handling;
        on_close_ = nullptr;
        stream_.cancel();
        manager_->unpark(*this);
    }
    goes_on_ = respond(std::move(response));
    if (serving_ || !goes_on_) return;
    if (used_ < filled_ || in_a_row_ >= manager_->limits.pipelined_max || receive()) serve_soon();
}

/// Without its owner the session ends.
void Session::abandon() {
    const auto self = std::exchange(owned_, nullptr);
}

bool Session::respond(Response response) {
    // Responses that hold a resource have a limit of their own.
    const bool is_large = !to_head_ && response.body.size() >= large_body_bytes && !response.held;
    if (is_large && !manager_->make_room_for_response()) {
        manager_->metrics.rejected(Rejection::unsent_bytes);
        response =
            problem(503, "Server overloaded; try again later.", "outcome-unknown").with("Retry-After", "1");
    }
    closing_ = !options_.keep_alive || !stays_open();
    const auto connection = closing_            ? Connection::close
                            : options_.http_1_0 ? Connection::keep_alive
                                                : Connection::persistent;
    append_response_head(out_, response, connection, manager_->common_lines(origin_), to_head_);
    status_ = response.status;
    log_answer(status_);
    held_ = std::move(response.held);
    if (!to_head_ && response.body.size() <= copied_body_bytes_max) {
        out_ += response.body;
    } else if (!to_head_) {
        body_ = std::move(response.body);
    }
    ++in_a_row_;
    return flush();
}

/// Writes out_ and body_.
bool Session::flush() {
    if (out_.empty()) return true;
    error_code ec;
    sent_ = body_.empty() ? stream_.write_some(asio::buffer(out_), ec) : stream_.write_some(unsent(), ec);
    if (is_broken(ec)) return false;
    const std::size_t bytes = out_.size() + body_.size();
    if (sent_ == bytes) return written();
    const auto& limits = manager_->limits;
    enter(Phase::writing,
          limits.write_time + base::seconds(static_cast<std::int64_t>(bytes / limits.write_rate_min)));
    if (body_.size() >= large_body_bytes && !held_) unsent_response_.emplace(*manager_, *this, body_.size());
    write_rest();
    return false;
}

std::array<asio::const_buffer, 2> Session::unsent() const {
    const std::size_t of_body = sent_ - std::min(sent_, out_.size());
    return {asio::buffer(out_) + sent_, asio::buffer(body_) + of_body};
}

void Session::write_rest() {
    stream_.async_write_some(unsent(), [self = shared_from_this()](error_code ec, std::size_t bytes) {
        Session& s = *self;
        s.sent_ += bytes;
        if (s.unsent_response_) s.unsent_response_->sent += bytes;
        if (bytes > 0) s.since_ = s.manager_->scheduler.now();
        if (ec) return;
        if (s.sent_ < s.out_.size() + s.body_.size()) return s.write_rest();
        if (s.written()) s.serve();
    });
}

bool Session::written() {
    enter(Phase::idle, idle_time());
    const auto took = since_ - std::exchange(arrived_, since_);
    if (status_ == 0)
        manager_->metrics.time_of_cached(took);
    else
        manager_->metrics.answered(std::exchange(status_, 0),
                                   long_poll_ ? std::nullopt : std::optional(took));
    if (out_.capacity() > kept_out_bytes_max) free_memory(out_);
    if (request_.body.capacity() > kept_body_bytes_max) free_memory(request_.body);
    manager_->remove_upload(std::exchange(upload_bytes_, 0));
    may_upload_ = false;
    out_.clear();
    if (!body_.empty()) free_memory(body_);
    sent_ = 0;
    to_head_ = long_poll_ = false;
    held_.reset();
    unsent_response_.reset();
    if (!std::exchange(closing_, false)) return true;
    drain_input();
    return false;
}

// The end of a connection

/// Writes a response after which the connection ends. A client that does not take a few hundred bytes at once
/// is not waited for. False when the connection is broken.
bool Session::write_last(const Response& response) {
    log_answer(response.status);
    std::string text;
    append_response_head(text, response, Connection::close, manager_->common_lines(origin_));
    const std::string_view unparsed(buffer_.data() + used_, filled_ - used_);
    if (!to_head_ && !(phase_ == Phase::idle && is_head(unparsed))) text += response.body;
    error_code ec;
    stream_.write_some(asio::buffer(text), ec);
    return !is_broken(ec);
}

/// Answers a request that is not served, and ends the connection. Always false.
bool Session::reject(const Response& response, Rejection why) {
    manager_->metrics.rejected(why);
    if (phase_ != Phase::handling) // a part of the request may name its origin
        origin_ = manager_->common_headers.find_origin(parsing_ ? request_.header("Origin") : std::nullopt);
    if (write_last(response)) drain_input();
    return false;
}

/// Reads what the client still sends, for a while: closing with unread bytes resets the connection, and the
/// reset may overtake the response.
void Session::drain_input() {
    // Browsers read the response only when they have sent their whole file.
    const base::Duration time = may_upload_ ? manager_->limits.body_time : discarding_time;
    enter(Phase::draining_input, manager_->draining() ? discarding_time_draining : time);
    manager_->remove_upload(std::exchange(upload_bytes_, 0));
    error_code failed;
    stream_.shutdown_send(failed);
    if (!failed) discard_input(may_upload_ ? SIZE_MAX : discarded_bytes_max);
}

void Session::discard_input(std::size_t bytes_max) {
    const auto on_read = [self = shared_from_this(), bytes_max](error_code ec, std::size_t bytes) {
        if (!ec && !self->expired_ && bytes < bytes_max) self->discard_input(bytes_max - bytes);
    };
    stream_.async_read_some(asio::buffer(buffer_), on_read);
}

void Session::check_deadline(base::TimePoint now) {
    if (now < deadline_ || answered_late_) return;
    switch (phase_) {
    case Phase::idle:
        if (now < since_ + idle_time() && !stream_.in_handshake()) { // the handshake has ended in time
            deadline_ = since_ + idle_time();
            return;
        }
        if (in_reserve_) break;
        manager_->metrics.closed_idle();
        return evict();
    case Phase::queued: // refused when its turn comes
        return;
    case Phase::handling:
    case Phase::parked:
        return answer_late();
    case Phase::writing:
        manager_->metrics.rejected(Rejection::write_time);
        return cut();
    case Phase::header:
    case Phase::body:
    case Phase::draining_input:
        break;
    }
    expired_ = true;
    stream_.cancel();
}

/// The client has not sent a request in time.
void Session::on_expired() {
    if (phase_ == Phase::header)
        reject(problem(408, "The request's header took too long."), Rejection::header_time);
    else if (phase_ == Phase::body)
        reject(problem(408, "The request's body took too long."), Rejection::body_time);
    else if (in_reserve_)
        reject(full_response(), Rejection::connections);
}

/// The handler took too long: the client gets 503 now, and the connection ends when the handler does.
void Session::answer_late() {
    answered_late_ = true;
    manager_->metrics.rejected(Rejection::request_time);
    const auto late =
        problem(503, "The request took too long; whether it had an effect is not known.", "outcome-unknown")
            .with("Retry-After", "1");
    error_code ignored;
    if (write_last(late)) stream_.shutdown_send(ignored);
    manager_->metrics.answered(late.status, manager_->scheduler.now() - arrived_);
}

void Session::drain() {
    if (phase_ == Phase::idle && manager_->closes_idle()) stream_.cancel();
    if (phase_ == Phase::draining_input)
        deadline_ = std::min(deadline_, manager_->scheduler.now() + discarding_time_draining);
}

bool Session::waits_for_client() const {
    return phase_ != Phase::queued && phase_ != Phase::handling && phase_ != Phase::parked && !evicted_;
}

void Session::evict() {
    evicted_ = true;
    if (phase_ != Phase::idle) return cut();
    stream_.cancel();
}

void Session::evict_from_reserve() {
    evicted_ = true;
    if (phase_ != Phase::writing && phase_ != Phase::draining_input) {
        manager_->metrics.rejected(Rejection::connections);
        if (!stream_.in_handshake()) {
            receive_last(); // closing with unread bytes would reset the connection
            write_last(full_response());
        }
    }
    cut();
}

void Session::cut() {
    stream_.close();
}

} // namespace bookstore::http
