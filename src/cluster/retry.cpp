#include <bookstore/cluster/retry.hpp>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::cluster {

using base::Errc;

bool is_unavailable(boost::system::error_code failure) {
    return failure == Errc::unreachable || failure == Errc::not_ready || failure == Errc::not_leader ||
           failure == Errc::stopping;
}

Retry::Retry(const RetryPolicy& policy, base::TimePoint deadline, Repeat repeat, RetryBudget* budget)
    : policy_(policy), deadline_(deadline), repeat_(repeat), budget_(budget), pause_(policy.pause_min) {}

base::TimePoint Retry::attempt_deadline(base::TimePoint now) const {
    if (repeat_ == Repeat::if_refused) return deadline_;
    const auto share =
        std::clamp((deadline_ - now) / policy_.attempts, policy_.attempt_min, policy_.attempt_max);
    return std::min(now + share, deadline_);
}

base::TimePoint Retry::next_round(base::TimePoint now) {
    const base::TimePoint next = std::min(now + pause_, deadline_);
    pause_ = std::min(2 * pause_, policy_.pause_max);
    return next;
}

void Retry::succeeded() {
    if (budget_ != nullptr) budget_->succeeded(timeouts_);
}

void Retry::record(boost::system::error_code why) {
    if (why == Errc::timed_out) ++timeouts_;
    if (why == Errc::timed_out && policy_.attempt_max < base::Duration::max() / 2) policy_.attempt_max *= 2;
    if (!base::outcome_is_unknown(failure_) || base::outcome_is_unknown(why) ||
        MUTANT("refusal-hides-unknown"))
        failure_ = why;
}

bool Retry::may_repeat(boost::system::error_code why) {
    if (is_unavailable(why)) return true;
    if (base::outcome_is_unknown(why)) {
        if (repeat_ == Repeat::if_refused) return false;
    } else if (policy_.leader_only || why == Errc::invalid_argument || why == Errc::too_large) {
        return false;
    }
    return budget_ == nullptr || budget_->take();
}

boost::asio::awaitable<OverlappingAttempts::Answer> OverlappingAttempts::call(net::Endpoint to,
                                                                              rpc::Method method,
                                                                              std::string request,
                                                                              base::TimePoint overdue) {
    if (shared_->answer) co_return *std::exchange(shared_->answer, std::nullopt);
    net::Promise<Answer> result;
    auto held = std::make_shared<net::Promise<Answer>>(result);
    shared_->latest = held;
    const base::TimePoint until = MUTANT("abandons-slow-attempt") ? overdue : deadline_;
    auto attempt = [&transport = transport_, shared = shared_, own = std::move(held), peer = std::move(to),
                    method, bytes = std::move(request), until]() mutable -> boost::asio::awaitable<void> {
        Answer answer = co_await transport.call(std::move(peer), method, std::move(bytes), until);
        const auto waiter = answer ? shared->latest.lock() : own;
        if (waiter && !waiter->given()) co_return waiter->set(std::move(answer));
        if (answer) shared->answer = std::move(answer);
    };
    const auto executor = co_await boost::asio::this_coro::executor;
    net::spawn(executor, "attempt", std::move(attempt));
    const auto timer = scheduler_.at(overdue, [result] { result.set(Errc::timed_out); });
    co_return co_await std::move(result).wait();
}

} // namespace bookstore::cluster
