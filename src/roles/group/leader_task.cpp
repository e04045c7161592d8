#include "roles/group/leader_task.hpp"

#include <algorithm>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::roles {

prometheus::Gauge& stuck_gauge(base::Metrics& metrics, const std::string& work) {
    return metrics.gauge("bookstored_stuck_seconds",
                         "For how long work of the order group's leader has been failing.", {{"work", work}});
}

void Backoff::fail(base::TimePoint now, base::Random& random) {
    count(true, now);
    pause = std::clamp(2 * pause, pause_min, pause_max);
    const auto jitter = random.below(static_cast<std::uint64_t>(pause.count()) / 4);
    next_attempt = now + pause - base::Duration(static_cast<base::Duration::rep>(jitter));
}

LeaderTask::LeaderTask(const NodeContext& context, const replication::RaftNode& replica, Options options)
    : executor_(context.executor),
      scheduler_(context.scheduler),
      replica_(replica),
      options_(std::move(options)),
      stuck_seconds_(options_.failing_for ? &stuck_gauge(context.metrics, options_.name) : nullptr) {}

void LeaderTask::start(base::Duration first_pause) {
    if (!stopped_) timer_ = scheduler_.after(first_pause, [this] { check(); });
}

void LeaderTask::stop() {
    stopped_ = true;
    timer_.reset();
}

void LeaderTask::check() {
    if (!running_ && !active()) {
        term_ = replica_.term();
        backoff = {};
        if (options_.reset) options_.reset();
    }
    if (stuck_seconds_ != nullptr) {
        start();
        stuck_seconds_->Set(std::chrono::duration<double>(options_.failing_for()).count());
    }
    if (running_) return;
    if (options_.observe) options_.observe();
    const bool is_due = !options_.is_due || options_.is_due();
    running_ = is_due && options_.run && leads() && scheduler_.now() >= backoff.next_attempt;
    if (running_)
        net::spawn(executor_, options_.name, [this] { return run(); });
    else if (stuck_seconds_ == nullptr)
        start();
}

boost::asio::awaitable<void> LeaderTask::run() {
    try {
        co_await options_.run();
    } catch (const std::exception& failure) {
        if (options_.report)
            options_.report(failure.what());
        else
            base::log::error("task failed", {{"task", options_.name}, {"reason", failure.what()}});
    }
    running_ = false;
    if (stuck_seconds_ == nullptr) start();
}

} // namespace bookstore::roles
