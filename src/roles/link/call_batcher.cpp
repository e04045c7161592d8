#include "roles/link/call_batcher.hpp"

#include <bookstore/platform/base/mutant.hpp>

namespace bookstore::roles {

struct CallBatcher::Batch {
    static constexpr std::size_t bytes_max = 32u << 10;
    static constexpr std::size_t requests_max = 32; ///< their answers fit into a frame
    /// A batch has the earliest deadline of its requests.
    static constexpr base::Duration deadline_difference_max = base::milliseconds(100);

    bool takes(const std::string& request, base::TimePoint until) const {
        return !requests.empty() && requests.size() < requests_max && bytes + request.size() <= bytes_max &&
               std::chrono::abs(until - deadline) <= deadline_difference_max;
    }

    Encoded requests;
    std::size_t bytes = 0;
    base::TimePoint deadline = base::TimePoint::max();
    std::vector<net::Promise<base::result<std::string>>> others; ///< for the requests after the first
};

/// The caller with the first request of a batch sends it.
Call<std::string> CallBatcher::call(std::string request, base::TimePoint deadline) {
    std::shared_ptr<Batch> batch = latest_.lock();
    const bool joins = batch && batch->takes(request, deadline);
    if (!joins) latest_ = batch = std::make_shared<Batch>();
    batch->bytes += request.size();
    batch->requests.push_back(std::move(request));
    batch->deadline = std::min(batch->deadline, deadline);
    if (joins) {
        auto own = batch->others.emplace_back();
        batch.reset();
        co_return co_await std::move(own).wait();
    }
    net::Promise<bool> turn_ended;
    scheduler_.post([turn_ended] { turn_ended.set(true); });
    co_await std::move(turn_ended).wait();

    Encoded requests = std::exchange(batch->requests, {});
    auto answers = co_await send_(std::move(requests), batch->deadline);
    if (answers && answers->size() != batch->others.size() + 1) answers = base::Errc::protocol_error;
    if (answers && MUTANT("swaps-batched-answers")) std::swap(answers->front(), answers->back());
    const auto answer = [&](std::size_t at) -> base::result<std::string> {
        if (!answers) return answers.error();
        return std::move((*answers)[at]);
    };
    for (std::size_t at = 0; at < batch->others.size(); ++at)
        batch->others[at].set(answer(at + 1));
    co_return answer(0);
}

} // namespace bookstore::roles
