#pragma once
/// \file
/// The state that all sessions of one server share: limits, metrics, and the list of open connections, from
/// which a full server evicts the one that wastes its place.
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "platform/http/wire.hpp"
#include "platform/net/asio.hpp"
#include <bookstore/platform/base/limit_gauges.hpp>
#include <bookstore/platform/http/request_scheduler.hpp>
#include <bookstore/platform/http/server.hpp>

namespace bookstore::http {

class ConnectionManager;
class Session;

/// The limit that refused a request or ended a connection.
enum class Rejection {
    connections,
    evicted,
    queue_time,
    header_time,
    body_time,
    request_time,
    write_time,
    unsent_bytes,
    header_bytes,
    body_bytes,
    malformed,
    long_polls
};
inline constexpr std::size_t rejections_count = 12;

class ServerMetrics {
public:
    /// The references outlive this.
    ServerMetrics(base::Metrics& metrics, const base::Scheduler& scheduler);

    void connections(std::size_t open);
    /// `took`: nothing for a long poll.
    void answered(int status, std::optional<base::Duration> took);
    /// Counts a cached response. The registry gets these numbers with the next flush(), because one of its
    /// counters costs as much as the rest of such a response.
    void answered_from_cache(int status);
    /// The time of all cached responses since the last call.
    void time_of_cached(base::Duration took);
    /// Brings the registry up to date: before other requests, one of which may read it, and once a second.
    void flush();
    void rejected(Rejection why);
    void closed_idle();

private:
    base::LimitGauges limits_;
    prometheus::Counter& closed_idle_;
    prometheus::Gauge& connections_; ///< of all servers of the process
    double own_connections_ = 0;
    prometheus::Histogram& seconds_;
    std::array<prometheus::Counter*, 6> answers_{}; ///< by the status' first digit
    std::array<prometheus::Counter*, rejections_count> rejections_{};

    // Not in the registry yet.
    std::array<std::uint64_t, 6> cached_{}; ///< by the status' first digit
    std::uint64_t untimed_ = 0;             ///< those of cached_ whose time is still to come
    std::vector<double> cached_by_time_;    ///< by bucket of seconds_
    double cached_seconds_ = 0;
    bool unflushed_ = false;
};

/// The responses of a server that has no connection, or no time, for a client: 503 with Retry-After.
Response full_response();
Response overloaded_response();

/// A large response that its client has not read completely, and whose memory counts for
/// Limits::unsent_bytes_max until it is destroyed or its client is cut off.
class UnsentResponse {
public:
    /// `manager` outlives it.
    UnsentResponse(ConnectionManager& manager, Session& session, std::size_t bytes);
    ~UnsentResponse();
    UnsentResponse(const UnsentResponse&) = delete;
    UnsentResponse& operator=(const UnsentResponse&) = delete;

    double bytes_per_second(base::TimePoint now) const;

    std::size_t sent = 0;
    const std::size_t bytes;
    const base::TimePoint began;
    Session& session;

private:
    ConnectionManager& manager_;
};

/// Loop thread only. Sessions share its ownership: it may outlive its server, and is `detached` then.
class ConnectionManager {
public:
    struct Upgrade {
        std::string protocol;
        std::string credential;
        UpgradeHandler handler;
    };

    ConnectionManager(asio::io_context& loop, base::Scheduler& scheduler, const Router& router, Limits limits,
                      base::Metrics& metrics);

    void add(Session& session);
    /// Also called when the loop is destroyed with a session still in it. May be called twice.
    void remove(Session& session);
    std::size_t connections() const { return sessions_.size(); }
    /// Whether another session fits into Limits::connections_max. Evicts the one that has waited for its
    /// client for longest if that makes room, but none within Limits::evict_after.
    bool make_room();
    /// Whether another session fits into the reserve. Evicts the oldest one there that waits for its
    /// client if that makes room; otherwise silent clients could fill the reserve and lock out the peers.
    bool make_room_in_reserve();

    /// Gives the session one of the places of Limits::long_polls_max. False when requests wait in all of
    /// them.
    bool park(Session& session);
    /// The session keeps its place until another one needs it. Otherwise thousands of long polls that are
    /// answered together would fill Limits::connections_max until their clients ask again.
    void unpark(Session& session);

    /// Whether another large response fits into Limits::unsent_bytes_max. Cuts off the slowest clients if
    /// that makes room, but none within Limits::evict_after.
    bool make_room_for_response();
    void add(UnsentResponse& response);
    /// Does nothing for one that was cut off.
    void remove(UnsentResponse& response);

    /// Counts a request's body for Limits::uploads_bytes_max. False when it does not fit.
    bool add_upload(std::size_t bytes, bool from_stranger);
    void remove_upload(std::size_t bytes) { uploads_bytes_ -= bytes; }

    /// See Server::drain().
    void drain();
    void resume();
    void set_limits(const Limits& limits);
    bool draining() const { return draining_; }
    /// Limits::drain_idle_time has passed: idle connections are closed.
    bool closes_idle() const { return closes_idle_; }
    /// Closes every connection at once.
    void cut();
    /// The server is destroyed, and the objects behind its references may be next.
    void detach();
    bool detached() const { return detached_; }

    /// See CommonHeaders.
    std::string_view common_lines(std::size_t origin = 0) {
        return common_headers.lines(origin, scheduler.wall_now());
    }

    base::Scheduler& scheduler;
    const Router& router;
    Limits limits;
    ServerMetrics metrics;
    RequestScheduler request_scheduler;
    CommonHeaders common_headers;
    std::vector<Upgrade> upgrades;
    CachedResponder cached_responder;                    ///< may be empty
    std::function<bool(const Request&)> admits_to_cache; ///< may be empty
    const net::Tls* tls = nullptr;                       ///< null: plain TCP
    net::ClientCertificate client_certificate = net::ClientCertificate::none;
    std::function<void()> on_empty; ///< called when the last session has ended

private:
    void check_deadlines();
    std::size_t long_polls() const { return parked_.size() + between_polls_.size(); }
    void count_connections() { metrics.connections(sessions_.size() - long_polls()); }

    std::unordered_set<Session*> sessions_;
    std::vector<Session*> reserve_; ///< those of sessions_ that are in the reserve, oldest first
    std::unordered_set<Session*> parked_, between_polls_; ///< those that have a place for long polls
    std::unordered_set<UnsentResponse*> unsent_responses_;
    std::size_t unsent_bytes_ = 0; ///< of unsent_responses_
    std::size_t uploads_bytes_ = 0;
    std::unique_ptr<base::Timer> check_timer_;
    std::unique_ptr<base::Timer> idle_timer_; ///< while draining
    base::Duration check_period_;
    bool draining_ = false;
    bool closes_idle_ = false;
    bool detached_ = false;
};

} // namespace bookstore::http
