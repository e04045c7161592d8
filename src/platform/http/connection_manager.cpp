#include "platform/http/connection_manager.hpp"

#include <algorithm>
#include <utility>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>

#include "platform/http/session.hpp"
#include <bookstore/platform/http/problem.hpp>

namespace bookstore::http {
namespace {

constexpr std::array<std::string_view, rejections_count> reasons{
    "connections", "evicted",      "queue_time",   "header_time", "body_time", "request_time",
    "write_time",  "unsent_bytes", "header_bytes", "body_bytes",  "malformed", "long_polls"};

const std::vector<double> second_bounds{0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01,
                                        0.025,  0.05,    0.1,    0.25,  0.5,    1,     2.5};

/// One timer checks the deadlines of all sessions, often enough for the shortest limit.
base::Duration check_period(const Limits& limits) {
    const auto shortest = std::min(
        {limits.header_time, limits.body_time, limits.idle_time, limits.request_time, limits.write_time});
    return std::clamp<base::Duration>(shortest / 8, base::milliseconds(1), base::seconds(1));
}

} // namespace

ServerMetrics::ServerMetrics(base::Metrics& metrics, const base::Scheduler& scheduler)
    : limits_(metrics, scheduler),
      closed_idle_(
          metrics.counter("bookstored_http_closed_idle_total",
                          "Connections closed because the client sent no request for http.idle-ms.")),
      connections_(metrics.gauge("bookstored_http_connections",
                                 "HTTP connections that are open, without those of long polls.")),
      seconds_(metrics.histogram("bookstored_http_request_seconds",
                                 "Time from a request's last byte to its answer's being written.",
                                 second_bounds)),
      cached_by_time_(second_bounds.size() + 1) {
    for (std::size_t digit = 1; digit < answers_.size(); ++digit) {
        answers_[digit] =
            &metrics.counter("bookstored_http_requests_total", "Requests answered, by class of status.",
                             {{"code", std::to_string(digit) + "xx"}});
    }
    for (std::size_t why = 0; why < rejections_count; ++why) {
        rejections_[why] =
            &metrics.counter("bookstored_http_rejected_total",
                             "Connections and requests refused or cut off, by the limit they met.",
                             {{"reason", std::string(reasons[why])}});
    }
}

void ServerMetrics::connections(std::size_t open) {
    const auto own = static_cast<double>(open);
    connections_.Increment(own - std::exchange(own_connections_, own));
}

void ServerMetrics::answered(int status, std::optional<base::Duration> took) {
    if (auto* counter = answers_[static_cast<std::size_t>(status / 100) % answers_.size()])
        counter->Increment();
    if (took) seconds_.Observe(std::chrono::duration<double>(*took).count());
}

void ServerMetrics::answered_from_cache(int status) {
    ++cached_[static_cast<std::size_t>(status / 100) % cached_.size()];
    ++untimed_;
}

void ServerMetrics::time_of_cached(base::Duration took) {
    const double seconds = std::chrono::duration<double>(took).count();
    const auto count = static_cast<double>(std::exchange(untimed_, 0));
    const auto bucket = std::lower_bound(second_bounds.begin(), second_bounds.end(), seconds);
    cached_by_time_[static_cast<std::size_t>(bucket - second_bounds.begin())] += count;
    cached_seconds_ += seconds * count;
    unflushed_ = true;
}

void ServerMetrics::flush() {
    if (!std::exchange(unflushed_, false)) return;
    for (std::size_t digit = 1; digit < cached_.size(); ++digit)
        answers_[digit]->Increment(static_cast<double>(std::exchange(cached_[digit], 0)));
    seconds_.ObserveMultiple(cached_by_time_, std::exchange(cached_seconds_, 0));
    std::fill(cached_by_time_.begin(), cached_by_time_.end(), 0);
}

void ServerMetrics::rejected(Rejection why) {
    rejections_[static_cast<std::size_t>(why)]->Increment();
    if (why == Rejection::connections || why == Rejection::queue_time || why == Rejection::unsent_bytes)
        limits_.reach(reasons[static_cast<std::size_t>(why)]);
}

void ServerMetrics::closed_idle() {
    closed_idle_.Increment();
}

Response full_response() {
    return problem(503, "Too many connections; try again later.", "not-done").with("Retry-After", "1");
}

Response overloaded_response() {
    return problem(503, "Server overloaded; try again later.", "not-done").with("Retry-After", "1");
}

UnsentResponse::UnsentResponse(ConnectionManager& manager, Session& whose, std::size_t size)
    : bytes(size), began(manager.scheduler.now()), session(whose), manager_(manager) {
    manager.add(*this);
}

UnsentResponse::~UnsentResponse() {
    manager_.remove(*this);
}

double UnsentResponse::bytes_per_second(base::TimePoint now) const {
    return static_cast<double>(sent) / std::chrono::duration<double>(now - began).count();
}

ConnectionManager::ConnectionManager(asio::io_context& loop, base::Scheduler& clock, const Router& routes,
                                     Limits bounds, base::Metrics& registry)
    : scheduler(clock),
      router(routes),
      limits(bounds),
      metrics(registry, clock),
      request_scheduler(loop.get_executor(), clock),
      check_period_(check_period(bounds)) {}

void ConnectionManager::set_limits(const Limits& bounds) {
    limits = bounds;
    check_period_ = check_period(bounds);
}

void ConnectionManager::add(Session& session) {
    sessions_.insert(&session);
    if (session.in_reserve()) reserve_.push_back(&session);
    count_connections();
    if (!check_timer_) check_timer_ = scheduler.after(check_period_, [this] { check_deadlines(); });
}

void ConnectionManager::remove(Session& session) {
    if (detached_) return;
    sessions_.erase(&session);
    if (session.in_reserve()) std::erase(reserve_, &session);
    parked_.erase(&session);
    between_polls_.erase(&session);
    count_connections();
    metrics.flush();
    if (sessions_.empty() && on_empty) on_empty();
}

bool ConnectionManager::make_room() {
    const std::size_t regular = sessions_.size() - reserve_.size() - long_polls();
    if (regular < limits.connections_max) return true;
    Session* longest = nullptr;
    for (auto* session : sessions_) {
        if (session->in_reserve() || !session->waits_for_client() || between_polls_.contains(session))
            continue;
        if (longest == nullptr || session->waits_since() < longest->waits_since()) longest = session;
    }
    if (longest == nullptr || scheduler.now() - longest->waits_since() < limits.evict_after) return false;
    metrics.rejected(Rejection::evicted);
    longest->evict();
    return regular < limits.connections_max + limits.closing_max;
}

bool ConnectionManager::make_room_in_reserve() {
    if (reserve_.size() < limits.reserve_max) return true;
    const auto oldest = std::ranges::find_if(reserve_, &Session::waits_for_client);
    if (oldest == reserve_.end()) return false;
    (*oldest)->evict_from_reserve();
    remove(**oldest); // its descriptor is free already
    return true;
}

bool ConnectionManager::park(Session& session) {
    if (parked_.size() >= limits.long_polls_max) {
        metrics.rejected(Rejection::long_polls);
        return false;
    }
    between_polls_.erase(&session);
    parked_.insert(&session);
    if (long_polls() > limits.long_polls_max) between_polls_.erase(between_polls_.begin());
    count_connections();
    return true;
}

void ConnectionManager::unpark(Session& session) {
    between_polls_.insert(parked_.extract(&session));
}

bool ConnectionManager::make_room_for_response() {
    const auto now = scheduler.now();
    while (unsent_bytes_ >= limits.unsent_bytes_max) {
        UnsentResponse* slowest = nullptr;
        for (auto* response : unsent_responses_) {
            if (now - response->began < limits.evict_after) continue;
            if (slowest == nullptr || response->bytes_per_second(now) < slowest->bytes_per_second(now))
                slowest = response;
        }
        if (slowest == nullptr) return false;
        metrics.rejected(Rejection::evicted);
        slowest->session.cut();
        remove(*slowest);
    }
    return true;
}

void ConnectionManager::add(UnsentResponse& response) {
    unsent_responses_.insert(&response);
    unsent_bytes_ += response.bytes;
}

void ConnectionManager::remove(UnsentResponse& response) {
    if (unsent_responses_.erase(&response) == 1) unsent_bytes_ -= response.bytes;
}

bool ConnectionManager::add_upload(std::size_t bytes, bool from_stranger) {
    const std::size_t room = limits.uploads_bytes_max / (from_stranger ? 2 : 1);
    if (uploads_bytes_ > 0 && uploads_bytes_ + bytes > room) return false;
    uploads_bytes_ += bytes;
    return true;
}

void ConnectionManager::check_deadlines() {
    check_timer_.reset();
    metrics.flush();
    if (sessions_.empty()) return;
    const auto now = scheduler.now();
    for (auto* session : sessions_)
        session->check_deadline(now);
    check_timer_ = scheduler.after(check_period_, [this] { check_deadlines(); });
}

void ConnectionManager::drain() {
    const auto drain_sessions = [this] {
        for (auto* session : sessions_)
            session->drain();
    };
    draining_ = true;
    drain_sessions();
    idle_timer_ = scheduler.after(limits.drain_idle_time, [this, drain_sessions] {
        closes_idle_ = true;
        drain_sessions();
    });
}

void ConnectionManager::resume() {
    draining_ = closes_idle_ = false;
    idle_timer_.reset();
}

void ConnectionManager::cut() {
    for (auto* session : sessions_)
        session->cut();
}

void ConnectionManager::detach() {
    drain();
    cut();
    detached_ = true;
    request_scheduler.abandon();
    check_timer_.reset();
    idle_timer_.reset();
    if (on_empty) on_empty(); // the remaining sessions no longer report
    on_empty = nullptr;
}

} // namespace bookstore::http
