#pragma once
/// \file
/// Threads for blocking work (SQLite, fsync), so that the event loop never waits for a disk.
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <string>

#include <bookstore/platform/base/scheduler.hpp>

namespace bookstore::base {

/// Runs jobs one after another, in the order of submission. Completions reach the loop in the same order.
class Worker {
public:
    /// `failure` is the job's exception, or null.
    using Done = std::function<void(std::exception_ptr failure)>;

    virtual ~Worker() = default;

    /// Runs `job` off the loop, then `done` on it, never inside this call. Thread: the loop. The queue is
    /// unbounded: callers limit their outstanding jobs.
    virtual void submit(std::function<void()> job, Done done) = 0;
};

/// The message of a job's exception. `failure` is not null.
std::string describe(const std::exception_ptr& failure);

enum class Priority : std::uint8_t {
    normal,
    background, ///< lower CPU and I/O priority than all other threads
};

/// Starts a thread named `name` (at most 15 characters). The destructor waits for all submitted jobs; their
/// completions are posted and run if the loop still runs.
std::unique_ptr<Worker> make_thread_worker(Scheduler& scheduler, const std::string& name,
                                           Priority priority = Priority::normal);

} // namespace bookstore::base
