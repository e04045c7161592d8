#include <bookstore/bookstorectl/shop_client.hpp>

#include <optional>

#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/stream.hpp>

#include "bookstorectl/shop_api.hpp"
#include "platform/net/resolver.hpp"

namespace bookstore::ctl {
namespace {

using base::Errc;
using base::result;

constexpr base::Duration pause_between_rounds = base::milliseconds(200);

cluster::RetryPolicy policy_for(std::size_t endpoints) {
    cluster::RetryPolicy policy;
    policy.attempts = static_cast<int>(endpoints);
    policy.pause_min = pause_between_rounds;
    return policy;
}

/// The proxy's or the frontend's way to say that it cannot serve now.
bool cannot_serve(int status) {
    return status == 502 || status == 503 || status == 504;
}

/// Classifies a failed attempt; returns nothing if the command can use the response. Only the problem type
/// not-done proves that the request was not executed. After any other 502, 503 or 504, or a malformed
/// response, the outcome is unknown.
std::optional<boost::system::error_code> failure_of(const result<http::Response>& attempt) {
    if (attempt && !cannot_serve(attempt->status)) return std::nullopt;
    if (attempt && attempt->body.contains(http::not_done_type)) return Errc::not_ready;
    if (attempt || attempt.error() == Errc::protocol_error) return Errc::outcome_unknown;
    return attempt.error();
}

/// The latest failure at each endpoint, for the message in the end.
class Failures {
public:
    explicit Failures(const std::vector<net::Endpoint>& endpoints)
        : endpoints_(endpoints), said_(endpoints.size()) {}

    /// `late`: the attempt has used up its time.
    void note(std::size_t endpoint, const result<http::Response>& attempt, bool late) {
        if (!attempt && attempt.error() == Errc::unreachable) {
            said_[endpoint] = late ? "does not answer" : "connection refused";
            return;
        }
        if (!attempt && (attempt.error().category() == net::lookup_category() ||
                         attempt.error().category() == net::tls_category())) {
            said_[endpoint] = attempt.error().message();
            if (attempt.error() == net::lookup_unfinished()) worth_waiting_ = true;
            return;
        }
        worth_waiting_ = true;
        said_[endpoint] = attempt ? "says: " + problem_text(*attempt) : attempt.error().message();
    }
    /// Whether more time may bring an answer.
    bool worth_waiting() const { return worth_waiting_; }
    std::string text() const {
        std::string all;
        for (std::size_t i = 0; i < said_.size(); ++i)
            if (!said_[i].empty())
                all += (all.empty() ? "" : ", ") + net::to_string(endpoints_[i]) + " " + said_[i];
        return all;
    }

private:
    const std::vector<net::Endpoint>& endpoints_;
    std::vector<std::string> said_;
    bool worth_waiting_ = false;
};

[[noreturn]] void give_up(const Failures& failures, bool perhaps_executed) {
    if (perhaps_executed) throw OutcomeUnknown("no frontend could say what happened: " + failures.text());
    const std::string advice =
        failures.worth_waiting()
            ? "; see `bookstorectl status`, or try again with a longer --timeout"
            : "; is the shop running? --endpoints, --config or BOOKSTORECTL_ENDPOINTS say where it is";
    throw CommandFailed("no frontend answered: " + failures.text() + advice);
}

} // namespace

AttemptOutcome classify(const result<http::Response>& attempt, Repeat repeat) {
    const auto failure = failure_of(attempt);
    if (!failure) return AttemptOutcome::answered;
    return repeat == Repeat::if_refused && base::outcome_is_unknown(*failure) ? AttemptOutcome::unknown
                                                                              : AttemptOutcome::try_another;
}

ShopClient::ShopClient(http::Client& http, base::Scheduler& scheduler, std::vector<net::Endpoint> endpoints,
                       base::Duration timeout, std::string admin_secret)
    : http_(http),
      scheduler_(scheduler),
      endpoints_(std::move(endpoints)),
      timeout_(timeout),
      admin_secret_(std::move(admin_secret)) {
    INVARIANT(!endpoints_.empty());
}

boost::asio::awaitable<http::Response> ShopClient::send(http::ClientRequest request, Repeat repeat) {
    if (!admin_secret_.empty()) request.headers.emplace_back("Authorization", "Bearer " + admin_secret_);
    cluster::Retry retry(policy_for(endpoints_.size()), scheduler_.now() + timeout_, repeat);

    const std::size_t first = preferred_;
    Failures failures(endpoints_);
    bool may_repeat = true;
    while (scheduler_.now() < retry.deadline()) {
        for (std::size_t step = 0; step < endpoints_.size() && may_repeat; ++step) {
            const auto now = scheduler_.now();
            if (now >= retry.deadline()) break;
            const std::size_t index = (first + step) % endpoints_.size();
            const auto deadline = retry.attempt_deadline(now);
            auto attempt = co_await http_.send(endpoints_[index], request, deadline);
            const auto failure = failure_of(attempt);
            const bool lacks_level =
                failure && attempt && attempt->body.find("needs feature level") != std::string::npos;
            if (!failure) {
                preferred_ = index;
                co_return std::move(*attempt);
            }
            failures.note(index, attempt, scheduler_.now() >= deadline);
            retry.record(*failure);
            // A frontend waits for the level before it refuses. An attempt that is cut short would hide why.
            const base::Duration next_attempt = pause_between_rounds + 2 * (scheduler_.now() - now);
            may_repeat = retry.may_repeat(*failure) &&
                         !(lacks_level && scheduler_.now() + next_attempt > retry.deadline());
        }
        if (!may_repeat || !failures.worth_waiting()) break;
        co_await net::sleep_until(scheduler_, retry.next_round(scheduler_.now()));
    }
    const bool reading = request.verb == http::Verb::get;
    give_up(failures, !reading && base::outcome_is_unknown(retry.failure()));
}

} // namespace bookstore::ctl
