#pragma once
/// \file
/// From callbacks to coroutines: a value that is set once and awaited once, and a queue that resumes waiting
/// coroutines sooner than the loop would.
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <bookstore/platform/base/error.hpp>

namespace bookstore::net {

/// While a queue is open on this thread, tasks run at its end instead of through the loop: never inside the
/// call that adds them, but without the loop's round that each link of a chain of coroutines would cost, and
/// before everything else that has become ready meanwhile. Open it only in functions that the loop calls
/// directly.
class ResumeQueue {
public:
    /// Further tasks go through the loop, so that others run in between.
    static constexpr std::size_t tasks_max = 256;

    /// Runs `body`, then the tasks that it has added, then those that these have added.
    template <typename Body>
    static void run(const boost::asio::any_io_executor& loop, Body&& body) {
        ResumeQueue queue(loop);
        std::forward<Body>(body)();
        queue.run_tasks();
    }

    /// Runs `task` once, on `executor`, never from inside this call.
    template <typename Task>
    static void resume(const boost::asio::any_io_executor& executor, Task task) {
        if (ResumeQueue* queue = open_for(executor))
            queue->tasks_.emplace_back(std::move(task));
        else
            boost::asio::post(executor, std::move(task));
    }

    ResumeQueue(const ResumeQueue&) = delete;
    ResumeQueue& operator=(const ResumeQueue&) = delete;

private:
    explicit ResumeQueue(const boost::asio::any_io_executor& loop);
    ~ResumeQueue();
    /// The open queue that takes one more task for `executor`, if there is one.
    static ResumeQueue* open_for(const boost::asio::any_io_executor& executor);
    void run_tasks();

    const boost::asio::any_io_executor& loop_;
    ResumeQueue* const outer_;
    std::vector<std::move_only_function<void() &&>> tasks_;
    std::size_t next_ = 0;
};

/// Copies share one value. Loop thread only. The holder must set a promise in the end: a waiter has no
/// deadline of its own. Setting a second value does nothing, so an answer and a deadline may race. The waiter
/// does not count as a holder: when all others have gone without setting a value, as when their process ends,
/// it is destroyed without being resumed.
template <typename T>
class Promise {
public:
    Promise() : state_(std::make_shared<State>()) {}

    /// Resumes the waiter through its executor, never from inside this call.
    void set(T value) const {
        if (state_->given) return;
        state_->given = true;
        if (!state_->waiter) {
            state_->value.emplace(std::move(value));
            return;
        }
        auto waiter = std::exchange(state_->waiter, nullptr);
        ResumeQueue::resume(state_->executor, [w = std::move(waiter), v = std::move(value)]() mutable {
            std::move(w)(std::move(v));
        });
    }

    bool given() const { return state_->given; }

    /// Once for all copies, and the last use of this one, which outlives the wait.
    boost::asio::awaitable<T> wait() && {
        auto state = std::move(state_); // kept by it, the waiter would keep itself
        INVARIANT(!state->waiter);
        if (state->value) co_return std::move(*state->value);
        state->executor = co_await boost::asio::this_coro::executor;
        const auto begin = [&state](auto handler) {
            // Swapped in: the move assignment of Boost 1.81's any_completion_handler recurses without end.
            Waiter(std::move(handler)).swap(state->waiter);
            state.reset();
        };
        co_return co_await boost::asio::async_initiate<const boost::asio::use_awaitable_t<>, void(T)>(
            begin, boost::asio::use_awaitable);
    }

private:
    using Waiter = boost::asio::any_completion_handler<void(T)>;
    struct State {
        bool given = false;
        std::optional<T> value;
        boost::asio::any_io_executor executor;
        Waiter waiter;
    };
    std::shared_ptr<State> state_;
};

} // namespace bookstore::net
