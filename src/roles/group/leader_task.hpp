#pragma once

/// \file
/// The background work of a group's leader: its timer, its check of the leadership, its pauses after
/// failures, and the metric for stuck work.

#include <functional>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/raft/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles {

/// bookstored_stuck_seconds: for how long `work` has been failing, or 0.
prometheus::Gauge& stuck_gauge(base::Metrics& metrics, const std::string& work);

/// The failures of one step in a row, and the pause before its next attempt.
struct Backoff {
    static constexpr base::Duration pause_min = base::seconds(1), pause_max = base::seconds(60);
    static constexpr unsigned stuck_failures = 3;

    unsigned failures = 0;
    base::TimePoint since{}, next_attempt{};
    base::Duration pause{};

    /// For a step that chooses its own pauses.
    void count(bool failed, base::TimePoint now) {
        if (failures == 0) since = now;
        failures = failed ? failures + 1 : 0;
    }
    /// Also doubles the pause.
    void fail(base::TimePoint now, base::Random& random);
    bool is_stuck() const { return failures >= stuck_failures; }
    base::Duration failing_for(base::TimePoint now) const {
        return failures == 0 ? base::Duration{} : now - since;
    }
};

/// Every member of the group checks from time to time; only the leader runs the work, one run at a time.
/// Thread: the loop. References outlive this, and this its executor's handlers.
class LeaderTask {
public:
    /// Only `name` and `pause` are required.
    struct Options {
        std::string name; ///< in logs and metrics
        /// The time until the next check. It counts from the end of a run, but see `failing_for`.
        std::function<base::Duration()> pause = {};
        /// Forgets what another leader may have outdated. Called at each check between runs, unless active().
        std::function<void()> reset = {};
        /// Every member calls these two at each check between runs. Without `is_due`, work is always due.
        std::function<void()> observe = {};
        std::function<bool()> is_due = {};
        std::function<boost::asio::awaitable<void>()> run = {};
        /// Reports an exception from `run`; the task goes on. The default logs "task failed".
        std::function<void(const std::string& reason)> report = {};
        /// Gives the task a stuck_gauge(). Its checks then keep their pace during a run, to update the gauge.
        std::function<base::Duration()> failing_for = {};
    };

    LeaderTask(const NodeContext& context, const replication::RaftNode& replica, Options options);

    void start() { start(options_.pause()); }
    void start(base::Duration first_pause);
    /// A run that has begun sees it in leads().
    void stop();

    bool stopped() const { return stopped_; }
    bool leads() const {
        return !stopped_ && replica_.leading() && replica_.feature_level() >= base::feature_floor;
    }
    /// This replica leads in the term in which the run began.
    bool active() const { return leads() && replica_.term() == term_; }
    std::uint64_t term() const { return term_; }

    /// No run begins before its `next_attempt`. It starts anew with each `reset`.
    Backoff backoff;

private:
    void check();
    boost::asio::awaitable<void> run();

    boost::asio::any_io_executor executor_;
    base::Scheduler& scheduler_;
    const replication::RaftNode& replica_;
    Options options_;
    prometheus::Gauge* stuck_seconds_; ///< null without `failing_for`
    std::unique_ptr<base::Timer> timer_;
    std::uint64_t term_ = 0;
    bool running_ = false, stopped_ = false;
};

} // namespace bookstore::roles
