#include <bookstore/platform/http/request_scheduler.hpp>

#include <algorithm>
#include <utility>

#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace bookstore::http {

namespace asio = boost::asio;

RequestScheduler::RequestScheduler(asio::any_io_executor loop, base::Scheduler& scheduler)
    : executor_(std::move(loop)), scheduler_(scheduler), self_(std::make_shared<RequestScheduler*>(this)) {}

RequestScheduler::~RequestScheduler() {
    abandon();
}

bool RequestScheduler::take(base::TimePoint now, base::Duration slice) {
    if (anybody_waits()) return false;
    if (!in_slice_) begin_slice(now);
    return now < slice_began_ + slice;
}

bool RequestScheduler::take_briefly(base::TimePoint now) {
    return (!in_slice_ && now < unsliced_until_) || take(now, long_slice_time);
}

void RequestScheduler::wait(Urgency urgency, Waiter waiter) {
    queues_[static_cast<std::size_t>(urgency)].emplace_back(std::move(waiter), scheduler_.now());
}

asio::awaitable<bool> RequestScheduler::admit(Urgency urgency, base::TimePoint deadline) {
    if (take(scheduler_.now())) co_return true;
    if (queues_[static_cast<std::size_t>(urgency)].size() >= waiting_max) co_return false;
    const auto join = [this, urgency](auto handler) { wait(urgency, std::move(handler)); };
    co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(join, asio::use_awaitable);
    co_return scheduler_.now() < deadline;
}

base::Duration RequestScheduler::longest_wait(Urgency urgency) const {
    const Queue& queue = queues_[static_cast<std::size_t>(urgency)];
    return queue.empty() ? base::Duration{} : scheduler_.now() - queue.front().second;
}

bool RequestScheduler::anybody_waits() const {
    return std::any_of(queues_.begin(), queues_.end(), [](const Queue& queue) { return !queue.empty(); });
}

/// A posted task runs after everything that is ready now. Posted to Asio directly, which reuses memory for
/// it.
void RequestScheduler::begin_slice(base::TimePoint now) {
    in_slice_ = true;
    slice_began_ = now;
    asio::post(executor_, [weak = std::weak_ptr(self_)] {
        if (const auto self = weak.lock()) (*self)->end_slice();
    });
}

void RequestScheduler::end_slice() {
    in_slice_ = false;
    const auto now = scheduler_.now();
    unsliced_until_ = now + unsliced_time;
    if (!anybody_waits()) return;
    begin_slice(now);
    Queue& buyers = queues_[static_cast<std::size_t>(Urgency::buyer)];
    while (!buyers.empty()) {
        resume_first(buyers);
        if (scheduler_.now() >= now + long_slice_time) break;
    }
    const base::TimePoint end = scheduler_.now() + slice_time;
    while (!queues_[0].empty() || !queues_[1].empty()) {
        if (queues_[next_queue_].empty()) next_queue_ = 1 - next_queue_;
        resume_first(queues_[std::exchange(next_queue_, 1 - next_queue_)]);
        if (scheduler_.now() >= end) break;
    }
}

/// Runs the waiter until it suspends again, so that its time counts for the slice.
void RequestScheduler::resume_first(Queue& queue) {
    Waiter waiter = std::move(queue.front().first);
    queue.pop_front();
    std::move(waiter)();
}

void RequestScheduler::abandon() {
    for (auto& queue : queues_) {
        const Queue ended = std::exchange(queue, {});
    }
}

} // namespace bookstore::http
