#include <bookstore/platform/net/loop.hpp>

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/cancellation_type.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <time.h>

#include "platform/net/asio.hpp"
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/promise.hpp>

namespace bookstore::net {
namespace {

/// A timer's wait and its task. Owned by the wait itself, so that it is destroyed with the io_context.
struct TimerTask {
    explicit TimerTask(asio::io_context& loop) : timer(loop) {}

    asio::steady_timer timer;
    std::function<void()> task;
};

class LoopTimer final : public base::Timer {
public:
    explicit LoopTimer(const std::shared_ptr<TimerTask>& state) : state_(state) {}
    ~LoopTimer() override {
        const auto state = state_.lock();
        if (!state) return;
        state->task = nullptr; // the wait may have ended already, with its completion queued
        state->timer.cancel();
    }
    LoopTimer(const LoopTimer&) = delete;
    LoopTimer& operator=(const LoopTimer&) = delete;

private:
    std::weak_ptr<TimerTask> state_;
};

class LoopScheduler final : public base::Scheduler {
public:
    explicit LoopScheduler(asio::io_context& loop) : loop_(loop) {}

    base::TimePoint now() const override {
        // This clock counts while the host is suspended: leases expire in that time, too.
        timespec t{};
        ::clock_gettime(CLOCK_BOOTTIME, &t);
        return base::TimePoint(base::seconds(t.tv_sec) + base::Duration(t.tv_nsec));
    }
    base::WallTime wall_now() const override {
        const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
        return base::WallTime{std::chrono::duration_cast<base::milliseconds>(since_epoch).count()};
    }
    void post(std::function<void()> task) override {
        asio::post(loop_,
                   [&loop = loop_, task = std::move(task)] { ResumeQueue::run(loop.get_executor(), task); });
    }

    std::unique_ptr<base::Timer> at(base::TimePoint when, std::function<void()> task) override {
        auto state = std::make_shared<TimerTask>(loop_);
        state->task = std::move(task);
        state->timer.expires_after(std::max(base::Duration::zero(), when - now()));
        state->timer.async_wait([state](error_code) {
            if (const auto due = std::exchange(state->task, nullptr)) due();
        });
        return std::make_unique<LoopTimer>(state);
    }

private:
    asio::io_context& loop_;
};

/// A sleeping coroutine. Owned by the timer's task; the coroutine owns the timer.
struct Sleeper {
    using Waiter = asio::any_completion_handler<void(error_code)>;

    asio::any_io_executor executor;
    Waiter waiter;

    void wake(error_code why) {
        if (!waiter) return;
        auto woken = std::exchange(waiter, nullptr);
        asio::post(executor, [w = std::move(woken), why]() mutable { std::move(w)(why); });
    }
};

thread_local ResumeQueue* current_queue = nullptr;

} // namespace

ResumeQueue::ResumeQueue(const asio::any_io_executor& loop)
    : loop_(loop), outer_(std::exchange(current_queue, this)) {}

/// Tasks are left when the body or one of them has thrown; the loop runs them.
ResumeQueue::~ResumeQueue() {
    current_queue = outer_;
    for (; next_ < tasks_.size(); ++next_)
        asio::post(loop_, std::move(tasks_[next_]));
}

ResumeQueue* ResumeQueue::open_for(const asio::any_io_executor& executor) {
    const bool open = current_queue != nullptr && current_queue->tasks_.size() < tasks_max &&
                      current_queue->loop_ == executor;
    return open ? current_queue : nullptr;
}

void ResumeQueue::run_tasks() {
    while (next_ < tasks_.size()) {
        auto task = std::move(tasks_[next_++]); // moved out, because running it may grow tasks_
        std::move(task)();
    }
}

std::unique_ptr<base::Scheduler> make_loop_scheduler(asio::io_context& loop) {
    return std::make_unique<LoopScheduler>(loop);
}

asio::awaitable<void> sleep_until(base::Scheduler& scheduler, base::TimePoint when) {
    std::unique_ptr<base::Timer> timer;
    const auto executor = co_await asio::this_coro::executor;
    const auto start = [&scheduler, &timer, &executor, when](auto handler) {
        auto sleeper = std::make_shared<Sleeper>();
        sleeper->executor = executor;
        Sleeper::Waiter(std::move(handler)).swap(sleeper->waiter); // not assigned: see promise.hpp
        if (auto slot = sleeper->waiter.get_cancellation_slot(); slot.is_connected()) {
            slot.assign([weak = std::weak_ptr(sleeper)](asio::cancellation_type) {
                if (const auto cancelled = weak.lock()) cancelled->wake(asio::error::operation_aborted);
            });
        }
        timer = scheduler.at(when, [sleeper] { sleeper->wake({}); });
    };
    co_await asio::async_initiate<const asio::use_awaitable_t<>, void(error_code)>(start,
                                                                                   asio::use_awaitable);
}

void spawn(asio::any_io_executor executor, std::string_view name,
           std::function<asio::awaitable<void>()> task) {
    const auto ended = [called = std::string(name)](std::exception_ptr fault) {
        if (!fault) return;
        try {
            std::rethrow_exception(fault);
        } catch (const boost::system::system_error& e) {
            if (e.code() == asio::error::operation_aborted) return;
            base::log::error("task failed", {{"task", called}, {"reason", e.what()}});
        } catch (const std::exception& e) {
            base::log::error("task failed", {{"task", called}, {"reason", e.what()}});
        } catch (...) {
            base::log::error("task failed", {{"task", called}, {"reason", "unknown exception"}});
        }
    };
    asio::co_spawn(executor, std::move(task), ended);
}

} // namespace bookstore::net
