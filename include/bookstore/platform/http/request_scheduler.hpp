#pragma once
/// \file
/// Divides the loop's time between requests and everything else.
#include <array>
#include <deque>
#include <memory>

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/scheduler.hpp>

namespace bookstore::http {

/// A thousand requests that arrive together could keep the loop busy for seconds, and a leader that sends no
/// heartbeats for so long is replaced. So requests are handled in slices of time, and between two slices
/// everything else that is ready runs: peers, timers, new connections. Requests that do not fit into a slice
/// queue. A checkout needs about ten rounds of the loop, so slices of readers are short.
///
/// Loop thread only.
class RequestScheduler {
public:
    using Waiter = boost::asio::any_completion_handler<void()>;

    static constexpr base::Duration slice_time = std::chrono::microseconds(200);
    static constexpr base::Duration long_slice_time = base::milliseconds(2); ///< of buyers and brief requests
    static constexpr base::Duration unsliced_time = base::milliseconds(1);
    static constexpr std::size_t waiting_max = 1'024; ///< of each urgency, for admit()

    /// The first two queues are served in turn. Buyers get a long slice before each slice of those.
    enum class Urgency { urgent, normal, buyer };

    /// `scheduler`, which is the loop's, outlives it.
    RequestScheduler(boost::asio::any_io_executor loop, base::Scheduler& scheduler);
    ~RequestScheduler();
    RequestScheduler(const RequestScheduler&) = delete;
    RequestScheduler& operator=(const RequestScheduler&) = delete;

    /// True: the request may run now. False: wait().
    bool take(base::TimePoint now, base::Duration slice = slice_time);
    /// The same for requests of a few microseconds. After a slice such requests run for another
    /// `unsliced_time` before a new slice begins: to see its end costs a round of the loop, which under
    /// little load every request would pay.
    bool take_briefly(base::TimePoint now);
    /// Calls `waiter` when the request may run.
    void wait(Urgency urgency, Waiter waiter);

    /// Both in one: completes when the request may run. False: refused, because `waiting_max` others wait or
    /// `deadline` has passed.
    boost::asio::awaitable<bool> admit(Urgency urgency, base::TimePoint deadline);

    /// Among the requests that wait now; 0 without any.
    base::Duration longest_wait(Urgency urgency) const;

    /// Destroys all waiters without calling them.
    void abandon();

private:
    using Queue = std::deque<std::pair<Waiter, base::TimePoint>>; ///< and when each began to wait

    bool anybody_waits() const;
    void begin_slice(base::TimePoint now);
    void end_slice();
    static void resume_first(Queue& queue);

    boost::asio::any_io_executor executor_;
    base::Scheduler& scheduler_;
    std::array<Queue, 3> queues_; ///< by Urgency
    std::size_t next_queue_ = 0;
    bool in_slice_ = false;
    base::TimePoint slice_began_;
    base::TimePoint unsliced_until_;
    std::shared_ptr<RequestScheduler*> self_; ///< what posted tasks hold weakly
};

} // namespace bookstore::http
