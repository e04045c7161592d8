#pragma once
/// \file
/// How a call to one of several servers is repeated: deadline, back-off, budget, and what may be repeated.
#include <algorithm>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/platform/rpc/transport.hpp>

namespace bookstore::cluster {

/// May a call be repeated when its outcome is unknown?
enum class Repeat {
    if_refused, ///< no: only when it certainly had no effect
    always,     ///< yes: it carries an idempotency key, or changes nothing
};

/// The server did nothing and cannot serve now. Another one may, so trying it costs next to nothing.
bool is_unavailable(boost::system::error_code failure);

/// Limits retries to a share of the successes. The full reserve lets every request in flight go to another
/// replica when one dies; in an outage the reserve runs dry, so that retries do not multiply the load.
/// Thread: the loop.
class RetryBudget {
public:
    /// `reserve`: retries; `share`: retries earned by one success.
    RetryBudget(double reserve, double share) : reserve_(reserve), share_(share), left_(reserve) {}

    /// A call that succeeds returns the retries that its `timeouts` have cost: slowness is no outage.
    void succeeded(int timeouts = 0) { left_ = std::min(left_ + share_ + timeouts, reserve_); }
    bool take() {
        if (left_ < 1) return false;
        left_ -= 1;
        return true;
    }

private:
    double reserve_, share_, left_;
};

struct RetryPolicy {
    /// One attempt gets 1/attempts of the time that is left, within these bounds, so that a server that hangs
    /// leaves time for another. `attempt_max` doubles with each time-out, because all servers may be slow.
    int attempts = 3;
    base::Duration attempt_min{};
    base::Duration attempt_max = base::Duration::max();
    /// Pause after each round of all servers; it doubles.
    base::Duration pause_min = base::milliseconds(10);
    base::Duration pause_max = base::milliseconds(200);
    /// Only the leader refuses a call for another reason than is_unavailable(), and its refusal stands.
    bool leader_only = false;
};

/// The attempts of one call. Pure; thread: the loop.
class Retry {
public:
    /// `budget` is shared by all calls of a kind and outlives them.
    Retry(const RetryPolicy& policy, base::TimePoint deadline, Repeat repeat, RetryBudget* budget = nullptr);

    base::TimePoint deadline() const { return deadline_; }
    /// When an attempt that starts now is overdue. A call that must not be repeated gets all the time.
    base::TimePoint attempt_deadline(base::TimePoint now) const;
    /// When the next round of all servers begins, if the last one ends now.
    base::TimePoint next_round(base::TimePoint now);

    void succeeded();
    void record(boost::system::error_code why);
    /// Whether another attempt is allowed after `why`, which has been recorded. Takes from the budget.
    bool may_repeat(boost::system::error_code why);
    /// The error to answer with: a later refusal never hides a failure that leaves the outcome open.
    /// not_ready when there was no attempt.
    boost::system::error_code failure() const { return failure_; }

private:
    RetryPolicy policy_;
    base::TimePoint deadline_;
    Repeat repeat_;
    RetryBudget* budget_;
    base::Duration pause_;
    int timeouts_ = 0;
    boost::system::error_code failure_ = base::Errc::not_ready;
};

/// The attempts of one call. An overdue attempt goes on beside the later ones, and the first answer counts:
/// its server may be slow, and not dead. Thread: the loop. References outlive the loop's tasks.
class OverlappingAttempts {
public:
    using Answer = base::result<std::string>;

    OverlappingAttempts(rpc::Transport& transport, base::Scheduler& scheduler, base::TimePoint deadline)
        : transport_(transport), scheduler_(scheduler), deadline_(deadline) {}

    /// Returns the answer to this attempt or an earlier one, this attempt's error, or timed_out at `overdue`.
    boost::asio::awaitable<Answer> call(net::Endpoint to, rpc::Method method, std::string request,
                                        base::TimePoint overdue);

private:
    struct Shared {
        std::optional<Answer> answer;               ///< that came between two attempts
        std::weak_ptr<net::Promise<Answer>> latest; ///< weak, because the waiter must not own its promise
    };

    rpc::Transport& transport_;
    base::Scheduler& scheduler_;
    base::TimePoint deadline_;
    std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

} // namespace bookstore::cluster
