#pragma once
/// \file
/// The event loop's interface: clocks, timers and posted tasks. Asio implements it in production, virtual
/// time in simulations.
#include <functional>
#include <memory>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::base {

/// Its destructor cancels the timer. Thread: the loop.
class Timer {
public:
    virtual ~Timer() = default;
};

class Scheduler {
public:
    virtual ~Scheduler() = default;

    /// Any thread.
    virtual TimePoint now() const = 0;
    virtual WallTime wall_now() const = 0;

    /// Runs `task` on the loop after all tasks posted before it, never inside this call. Any thread.
    virtual void post(std::function<void()> task) = 0;

    /// Runs `task` on the loop at `when` or soon after, unless the returned timer is destroyed first. Thread:
    /// the loop.
    [[nodiscard]] virtual std::unique_ptr<Timer> at(TimePoint when, std::function<void()> task) = 0;

    [[nodiscard]] std::unique_ptr<Timer> after(Duration delay, std::function<void()> task) {
        return at(now() + delay, std::move(task));
    }
};

} // namespace bookstore::base
