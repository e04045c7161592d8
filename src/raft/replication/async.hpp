#pragma once
/// \file
/// Deadlines, callers that wait for an answer, and callbacks that may outlive their object.
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/raft/storage/corruption.hpp>
#include <bookstore/raft/storage/write_blocked.hpp>

namespace bookstore::replication {

/// Many deadlines over one timer. Loop thread only; the scheduler outlives the queue.
class TimerQueue {
public:
    using Key = std::multimap<base::TimePoint, std::function<void()>>::iterator;

    explicit TimerQueue(base::Scheduler& scheduler) : scheduler_(scheduler) {}

    /// Calls `expired` once at `when` or soon after, never from inside this call. The key is invalid then.
    Key add(base::TimePoint when, std::function<void()> expired) {
        const auto key = entries_.emplace(when, std::move(expired));
        arm();
        return key;
    }
    void remove(Key key) { entries_.erase(key); }

private:
    void arm() {
        if (entries_.empty()) return;
        const auto earliest = entries_.begin()->first;
        if (timer_ && armed_for_ <= earliest) return;
        armed_for_ = earliest;
        timer_ = scheduler_.at(earliest, [this] { expire(); });
    }
    void expire() {
        timer_.reset();
        const auto now = scheduler_.now();
        while (!entries_.empty() && entries_.begin()->first <= now) {
            const auto expired = std::move(entries_.begin()->second);
            entries_.erase(entries_.begin());
            expired();
        }
        arm();
    }

    base::Scheduler& scheduler_;
    std::multimap<base::TimePoint, std::function<void()>> entries_;
    base::TimePoint armed_for_{};
    std::unique_ptr<base::Timer> timer_; ///< may fire early: removing an entry does not re-arm it
};

/// A caller that waits for one answer. It gets exactly one: complete()'s first, timed_out at the deadline, or
/// stopping when the waiter is destroyed.
template <typename T>
class Waiter {
public:
    using Answer = base::result<T>;

    Waiter(TimerQueue& timers, base::TimePoint deadline)
        : timers_(timers), expiry_(timers.add(deadline, [this] {
              done_ = true;
              promise_.set(base::Errc::timed_out);
          })) {}
    ~Waiter() { complete(base::Errc::stopping); }
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

    void complete(Answer answer) {
        if (std::exchange(done_, true)) return;
        timers_.remove(expiry_);
        promise_.set(std::move(answer));
    }
    bool done() const { return done_; }
    const net::Promise<Answer>& promise() const { return promise_; }

private:
    TimerQueue& timers_;
    net::Promise<Answer> promise_;
    bool done_ = false;
    TimerQueue::Key expiry_;
};

/// Member of an object whose callbacks may run after it was destroyed, such as a worker's completions.
/// Loop thread only.
class CallbackGuard {
public:
    /// `callback`, but it does nothing once this guard was destroyed or cancelled.
    template <typename Callback>
    auto wrap(Callback callback) const {
        return [alive = std::weak_ptr(alive_), callback = std::move(callback)](auto&&... arguments) {
            if (const auto locked = alive.lock()) callback(std::forward<decltype(arguments)>(arguments)...);
        };
    }
    void cancel() { alive_.reset(); }

private:
    std::shared_ptr<char> alive_ = std::make_shared<char>();
};

/// `failure` is not null.
template <typename Exception>
bool is_a(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const Exception&) {
        return true;
    } catch (...) {
        return false;
    }
}

inline bool is_damage(const std::exception_ptr& failure) {
    return is_a<storage::CorruptionError>(failure);
}

} // namespace bookstore::replication
