#pragma once
/// \file
/// Clocks and event loop of one simulated host. All loops of a simulation share one sim::Schedule and run on
/// virtual time.
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include <bookstore/platform/base/scheduler.hpp>

#include "sim/simulator.hpp"

namespace bookstore::shopsim {

/// The monotonic clock drifts; the wall clock can be wrong by any amount.
class HostClock {
public:
    HostClock(base::Duration offset, int drift_ppm) : monotonic_(offset, drift_ppm) {}

    base::TimePoint read(base::TimePoint now) const { return monotonic_.read(now - lost_); }
    /// When the monotonic clock will show `reading`.
    base::TimePoint when(base::TimePoint reading) const { return monotonic_.when(reading) + lost_; }

    base::WallTime wall(base::TimePoint now) const {
        constexpr std::int64_t start_ms = 1'769'860'800'000; // 2026-01-31T12:00:00Z
        const auto since =
            std::chrono::duration_cast<base::milliseconds>(now.time_since_epoch() + error_ + leaps_ - lost_);
        return base::WallTime{start_ms + since.count()};
    }
    void set_wall_error(base::Duration error) { error_ = error; }
    /// Time passes for the wall clock only.
    void leap(base::Duration time) { leaps_ += time; }
    /// Both clocks have been stopped for so long.
    void lose(base::Duration time) { lost_ += time; }
    /// The wall clock is right again.
    void set_right() { error_ = lost_; }

    /// Timers of 20 ms or more fire at the next multiple of this, as with a kernel's timer slack. 0: exactly.
    base::Duration timer_slack{};

private:
    sim::Clock monotonic_;
    base::Duration error_{}, leaps_{}, lost_{};
};

/// The event loop of one process. While it is paused, events and timers wait. Destroying it destroys all
/// pending handlers.
class Loop final : public base::Scheduler {
public:
    /// Both outlive the loop.
    Loop(sim::Schedule& schedule, const HostClock& clock);
    ~Loop() override;

    base::TimePoint now() const override { return clock_.read(schedule_.now()); }
    base::WallTime wall_now() const override { return clock_.wall(schedule_.now()); }
    void post(std::function<void()> task) override;
    std::unique_ptr<base::Timer> at(base::TimePoint when, std::function<void()> task) override;
    boost::asio::any_io_executor executor() { return io_.get_executor(); }

    /// Runs an external event, such as a message, and everything that it posts. Not from inside the loop.
    void deliver(std::function<void()> event);
    /// Pauses the loop after `handlers` more handlers, or at once if that is 0.
    void pause_after(unsigned handlers);
    /// `timers_first` selects whether due timers or waiting events run first.
    void resume(bool timers_first);
    bool paused() const { return paused_; }
    /// Number of handlers and timers run so far.
    std::uint64_t steps() const { return steps_; }

private:
    using Key = std::pair<base::TimePoint, std::uint64_t>;
    using Timers = std::map<Key, std::function<void()>>;
    class LoopTimer;

    void run();
    void run_timers();
    void arm();

    sim::Schedule& schedule_;
    const HostClock& clock_;
    std::shared_ptr<Timers> timers_ = std::make_shared<Timers>();
    std::shared_ptr<Loop*> self_ = std::make_shared<Loop*>(this); ///< expires with the loop
    std::uint64_t next_timer_ = 0;
    base::TimePoint armed_for_ = base::TimePoint::max();
    std::deque<std::function<void()>> backlog_; ///< events that arrived while it was paused
    bool paused_ = false;
    unsigned handlers_left_ = 0; ///< until it pauses; 0: no pause planned
    std::uint64_t steps_ = 0;
    boost::asio::io_context io_{1}; ///< last: its handlers may own timers
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
};

} // namespace bookstore::shopsim
