#pragma once
/// \file
/// Health checks: every replica's state as one frontend sees it, and the round-robin over those that are up.
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>

namespace bookstore::cluster {

/// Condition of a replica and its group, for people.
struct Condition {
    std::string state_verified, log_verified; ///< last successful verification; empty: none since the start
    std::string shortage;                     ///< why it refuses writes: its disk is nearly full
    std::string damage;                       ///< found on its disk and not repaired yet
    std::vector<unsigned> without_voter;      ///< slots of its group
    std::optional<std::uint64_t> disk_free{}; ///< bytes
    std::vector<std::string> stuck{};         ///< a sentence for each follower or payment that is stuck
};

/// A replica's answer to GET /heartbeat.
struct Heartbeat {
    bool ready = false;
    bool leader = false;
    std::uint64_t version = 0;
    std::uint64_t digest = 0;
    Condition condition{};
    std::uint64_t term = 0;                   ///< of its group; 0: unknown
    std::string program{};                    ///< version of the program; empty: unknown
    std::uint64_t feature_level = 0;          ///< the highest that it supports; 0: unknown
    std::uint64_t group_feature_level = 0;    ///< that its group uses; 0: unknown
    std::optional<base::Duration> takeover{}; ///< how long its group had no leader before this one
    base::Duration round_trip{};              ///< of the heartbeat; HealthMonitor sets it
    bool checkout = false; ///< its configuration has a delivery, or its data has had a customer
};

enum class ReplicaState { down, resyncing, up };
std::string_view to_string(ReplicaState state);

struct ReplicaView {
    Role role = Role::catalog;
    unsigned id = 0;
    net::Endpoint endpoint;
    ReplicaState state = ReplicaState::down;
    Heartbeat last{}; ///< the last answer
    std::optional<base::WallTime> last_seen{};
    bool crashed = false;      ///< seen down since it last resynchronised (GET /crashed)
    bool unresponsive = false; ///< does not answer; false before the first heartbeat has ended
    /// The least and the second greatest round trip of the last heartbeats, once there are enough of them.
    base::Duration quickest{}, usually_within = base::Duration::max();

    /// Distance delays every heartbeat, and a busy machine only some. So replicas on one machine are equal.
    bool is_nearer_than(const ReplicaView& other) const;
};

/// Rise and fall of one replica, as HAProxy counts them. Pure.
class ReplicaHealth {
public:
    ReplicaHealth(unsigned rise, unsigned fall, ReplicaView replica = {});
    void answered(const Heartbeat& heartbeat, base::WallTime at);
    void missed();
    void refused();                              ///< a refused or reset connection takes effect at once
    void doubt() { view_.unresponsive = false; } ///< until the next heartbeat has ended
    const ReplicaView& view() const { return view_; }

private:
    void note_round_trip(base::Duration time);

    unsigned rise_, fall_;
    unsigned answered_ = 0, missed_ = 0; ///< in a row
    bool ever_up_ = false;
    std::vector<base::Duration> round_trips_; ///< of the last heartbeats, the oldest first
    ReplicaView view_;
};

/// Polls every replica of every role, all in parallel. Loop thread only.
class HealthMonitor {
public:
    /// Sends one heartbeat and reads its answer; in production over http::Client.
    using Probe = std::function<boost::asio::awaitable<base::result<Heartbeat>>(net::Endpoint,
                                                                                base::TimePoint deadline)>;

    HealthMonitor(boost::asio::any_io_executor executor, base::Scheduler& scheduler, const Config& config,
                  Probe probe);
    ~HealthMonitor();
    void start();
    void stop();

    /// Polls these from now on. One that is retired or missing counts as down, and views() leaves it out.
    void set_replicas(const Replicas& replicas);
    /// The ids of `role` are below this number, which never falls.
    std::size_t ids(Role role) const;

    /// Called after every change of a replica's state or leadership.
    void on_change(std::function<void(const ReplicaView&)> handler);
    /// Called after each heartbeat, answered or not.
    void on_heartbeat(std::function<void(const ReplicaView&)> handler);
    /// A request met a refused or reset connection: counts at once, and the replica is polled again at once.
    void report_refused(Role role, unsigned id);

    /// Requests wait until this time for a replica of `role`: the last one that was up has just gone, and
    /// another may be starting. Meanwhile the replicas are polled ten times as often.
    base::TimePoint awaited_until(Role role) const;

    /// This process takes no payment, but the last heartbeats tell of a checkout, and the configuration does
    /// not allow sales without payment. False is certain only after an order replica has been up.
    bool shop_is_closed() const;
    /// The number of replicas that are up.
    std::size_t up(Role role) const;

    std::vector<ReplicaView> views() const;
    const ReplicaView& view(Role role, unsigned id) const;

    /// The next replica of `role` that is up and ready, round-robin; nothing when none is.
    std::optional<unsigned> next(Role role);

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

} // namespace bookstore::cluster
