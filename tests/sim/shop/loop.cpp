#include "sim/shop/loop.hpp"

#include <boost/asio/post.hpp>

namespace bookstore::shopsim {

class Loop::LoopTimer final : public base::Timer {
public:
    LoopTimer(std::weak_ptr<Timers> timers, Key key) : timers_(std::move(timers)), key_(key) {}
    ~LoopTimer() override {
        if (const auto timers = timers_.lock()) timers->erase(key_);
    }
    LoopTimer(const LoopTimer&) = delete;
    LoopTimer& operator=(const LoopTimer&) = delete;

private:
    std::weak_ptr<Timers> timers_;
    Key key_;
};

Loop::Loop(sim::Schedule& schedule, const HostClock& clock) : schedule_(schedule), clock_(clock) {}

/// Destroying a sleeping coroutine posts to the loop, so destroy them while it exists.
Loop::~Loop() {
    std::exchange(backlog_, {}).clear();
    std::exchange(*timers_, {}).clear();
}

void Loop::post(std::function<void()> task) {
    boost::asio::post(io_, std::move(task));
}

std::unique_ptr<base::Timer> Loop::at(base::TimePoint when, std::function<void()> task) {
    if (const base::Duration slack = clock_.timer_slack; slack > base::Duration{} &&
                                                         when >= now() + base::milliseconds(20) &&
                                                         when < base::TimePoint::max() - slack)
        when += (slack - when.time_since_epoch() % slack) % slack;
    const Key key{when, next_timer_++};
    timers_->emplace(key, std::move(task));
    arm();
    return std::make_unique<LoopTimer>(timers_, key);
}

void Loop::deliver(std::function<void()> event) {
    if (paused_) {
        backlog_.push_back(std::move(event));
        return;
    }
    event();
    run();
}

void Loop::pause_after(unsigned handlers) {
    handlers_left_ = handlers;
    if (handlers == 0) paused_ = true;
}

void Loop::resume(bool timers_first) {
    handlers_left_ = 0;
    if (!std::exchange(paused_, false)) return;
    run();
    if (timers_first) run_timers();
    for (auto due = std::exchange(backlog_, {}); !due.empty(); due.pop_front()) {
        if (paused_) {
            backlog_.push_back(std::move(due.front())); // paused again
            continue;
        }
        due.front()();
        run();
    }
    run_timers();
}

void Loop::run() {
    while (!paused_ && io_.poll_one() > 0) {
        ++steps_;
        if (handlers_left_ > 0 && --handlers_left_ == 0) paused_ = true;
    }
}

void Loop::run_timers() {
    while (!paused_ && !timers_->empty() && timers_->begin()->first.first <= now()) {
        const auto first = timers_->begin();
        const auto task = std::move(first->second);
        timers_->erase(first);
        ++steps_;
        task();
        run();
    }
    if (!paused_) arm();
}

/// Schedules the first timer only.
void Loop::arm() {
    if (timers_->empty() || timers_->begin()->first.first >= armed_for_) return;
    armed_for_ = timers_->begin()->first.first;
    schedule_.at(clock_.when(armed_for_), [weak = std::weak_ptr(self_), due = armed_for_] {
        const auto alive = weak.lock();
        if (!alive) return;
        Loop& loop = **alive;
        if (loop.armed_for_ == due) loop.armed_for_ = base::TimePoint::max();
        loop.run_timers();
    });
}

} // namespace bookstore::shopsim
