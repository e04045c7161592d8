#pragma once
/// \file
/// Load balancing and fail-over between the replicas of a role.
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/health.hpp>
#include <bookstore/cluster/retry.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/limit_gauges.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/shop_levels.hpp"

namespace bookstore::roles::frontend {

/// Round-robin over the replicas that are up. Health checks need seconds to find a replica that hangs, so one
/// that lets a request time out is ejected for one health interval, unless no other is left. That time
/// doubles while time-outs repeat. Thread: the loop. References outlive this.
class ReplicaSelector {
public:
    /// In health intervals: the longest ejection, and the time after its end in which a time-out repeats it.
    static constexpr int ejection_intervals_max = 16;

    ReplicaSelector(const NodeContext& context, cluster::HealthMonitor& monitor);

    /// The next replica, preferably not `avoided`, not ejected and not slow. Without `avoided`, a near one.
    std::optional<unsigned> next(cluster::Role role, std::optional<unsigned> avoided);
    /// Counts a request that goes to `replica`.
    void chosen(cluster::Role role, unsigned replica);
    void answered(cluster::Role role, unsigned replica) {
        Ejection& ejected = ejection(role, replica);
        if (ejected.length > base::Duration::zero())
            ejected.until = std::min(ejected.until, scheduler_.now());
    }
    void failed(cluster::Role role, unsigned replica, boost::system::error_code why);

    /// Whether a replica of `role` answers heartbeats, ready or not. True before the first heartbeats have
    /// ended, so that the first requests of a new frontend wait for them.
    bool any_alive(cluster::Role role) const;
    /// See HealthMonitor::awaited_until().
    bool awaits(cluster::Role role) const { return scheduler_.now() < monitor_.awaited_until(role); }
    std::size_t up(cluster::Role role) const { return monitor_.up(role); }
    /// Of the last heartbeat.
    base::Duration round_trip(cluster::Role role, unsigned replica) const {
        return monitor_.view(role, replica).last.round_trip;
    }
    /// The extra time for a request while a replica is distant; at most http.request-ms.
    base::Duration time_for_distance() const;
    /// The replicas whose disks are nearly full, and why; empty: none.
    std::string full_disks() const;
    /// A customer's request ends with `why`. Tells the owner if the cause is a full queue.
    void note_refusal(boost::system::error_code why) {
        if (why == base::Errc::overloaded && full_disks().empty()) limits.reach("queues");
    }
    /// By the heartbeats; nothing if it is down or has just let a request time out.
    std::optional<unsigned> leader(cluster::Role role);

    const ShopLevels levels;
    base::LimitGauges limits;

private:
    /// Shows the result of a heartbeat in the metrics and in the debug log.
    void show(const cluster::ReplicaView& replica);
    /// Another replica that is up has answered its last heartbeat much sooner.
    bool is_slow(cluster::Role role, unsigned replica) const;
    /// Another replica that may be asked is clearly nearer.
    bool is_distant(cluster::Role role, unsigned replica);
    struct Ejection {
        base::TimePoint until{};
        base::Duration length{}; ///< zero: the replica has never been ejected
    };
    Ejection& ejection(cluster::Role role, unsigned replica) {
        auto& ejections = ejections_[static_cast<std::size_t>(role)];
        if (replica >= ejections.size()) ejections.resize(replica + 1);
        return ejections[replica];
    }

    const cluster::Config& config_;
    base::Scheduler& scheduler_;
    base::Metrics& metrics_;
    cluster::HealthMonitor& monitor_;
    std::array<std::vector<Ejection>, 3> ejections_; ///< by role and id
    std::map<std::pair<cluster::Role, unsigned>, prometheus::Counter*> requests_;
};

/// Budget of all requests of a kind: every request in flight may be repeated once when a replica dies, and
/// after that one for five that succeed.
inline cluster::RetryBudget request_budget() {
    return {1'024, 0.2};
}
/// A replica that is behind says so after 100 ms; any other answers in a few milliseconds.
inline constexpr cluster::RetryPolicy read_retries{.attempt_min = base::milliseconds(50),
                                                   .attempt_max = base::milliseconds(200),
                                                   .pause_max = base::milliseconds(100)};
/// A replica may wait for an election in either group. The next replica would wait for the same.
inline constexpr cluster::RetryPolicy purchase_retries{.attempt_min = base::milliseconds(200),
                                                       .attempt_max = base::seconds(2),
                                                       .pause_max = base::milliseconds(100)};

/// The attempts of one idempotent request at the replicas of a role. Thread: the loop. References outlive
/// this.
class ReplicaAttempts {
public:
    struct Attempt {
        unsigned replica = 0;
        const net::Endpoint* endpoint = nullptr; ///< in the directory
        base::TimePoint deadline;
        base::Duration length{}; ///< from its start to `deadline`
    };

    ReplicaAttempts(const NodeContext& context, ReplicaSelector& selector, cluster::RetryBudget& budget,
                    cluster::Role role, base::TimePoint deadline, const cluster::RetryPolicy& policy);

    /// The next replica to ask, after a pause when all have been asked. While replicas are alive but not
    /// ready, waits for one for the time of an election. Nothing at the deadline, or when no replica is
    /// alive or awaited.
    boost::asio::awaitable<std::optional<Attempt>> next();
    /// The same without waiting: nothing where next() would wait or has nothing. The first attempt goes to
    /// `preferred` if that is given.
    std::optional<Attempt> try_next(std::optional<unsigned> preferred = {});
    void answered(const Attempt& attempt);
    /// Whether to make another attempt. Overloaded replicas are asked once each.
    bool failed(const Attempt& attempt, boost::system::error_code why);
    /// The error to answer with.
    boost::system::error_code failure() const { return retry_.failure(); }

private:
    bool all_asked() const;
    boost::asio::awaitable<void> pause();

    const NodeContext& context_;
    ReplicaSelector& selector_;
    cluster::Role role_;
    cluster::Retry retry_;
    base::TimePoint wait_until_; ///< for a replica that gets ready
    std::size_t asked_ = 0;      ///< in this round
    std::optional<unsigned> last_failed_;
    /// The length of the last attempt that timed out. No later one is shorter: on a full link all replicas
    /// are slow, and more attempts only add to its load.
    base::Duration too_short_{};
};

/// A frontend's way to the order group, for ShopLink. Thread: the loop. References outlive this and its
/// calls.
struct OrderCaller {
    const NodeContext& context;
    ReplicaSelector& selector;
    cluster::RetryBudget& budget;
    prometheus::Counter& retries;

    /// Asks replica after replica, until one answers.
    Call<std::string> operator()(MethodId called, std::string request, base::TimePoint deadline) const;
};

} // namespace bookstore::roles::frontend
