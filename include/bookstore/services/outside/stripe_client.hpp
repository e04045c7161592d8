#pragma once

/// \file
/// Calls to Stripe, at a rate that it accepts.

#include <map>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/services/outside/stripe.hpp>

namespace bookstore::outside::stripe {

/// Thread: the loop. The references must outlive the client, and the client must outlive its calls. A call
/// that changes data is attempted only once. Errors:
///   invalid_argument   Stripe refuses the request for good
///   overloaded         the rate is used up, here or at Stripe
///   outcome_unknown    Stripe has failed, and will answer the same to this idempotency key for a day
///   timed_out          no answer; Stripe may have acted
///   unreachable        any other answer, e.g. to a wrong secret key
class Client {
public:
    template <typename T>
    using Call = boost::asio::awaitable<base::result<T>>;

    /// A call that would have to wait longer for its turn fails at once.
    static constexpr base::Duration wait_max = base::seconds(1);
    /// How often a read is repeated after Stripe answers 429. Without repeats, a job that needs several reads
    /// would keep starting over and never finish.
    static constexpr int read_repeats_max = 4;
    /// For each call of background work.
    static constexpr base::Duration call_time = base::seconds(20);

    /// The time between two requests to one endpoint.
    struct Pace {
        base::Duration new_sessions, others;
    };

    Client(Network& network, base::Scheduler& scheduler, const cluster::StripeSettings& settings, Pace pace)
        : network_(network), scheduler_(scheduler), settings_(settings), pace_(pace) {}
    void set_pace(Pace pace) { pace_ = pace; }

    /// Returns the body of the answer.
    Call<std::string> send(Request request, base::TimePoint deadline);
    /// For a request whose answer is a session.
    Call<Session> session(Request request, base::TimePoint deadline);
    template <typename Object>
    Call<Page<Object>> page(Filter filter, base::TimePoint deadline);
    /// All pages. Each gets call_time, within `deadline`.
    template <typename Object>
    Call<std::vector<Object>> all(Filter filter, base::TimePoint deadline = base::TimePoint::max());

    /// The reason why the last answered or unanswered request failed; empty when it succeeded.
    const std::string& problem() const { return problem_; }
    /// The same for the last request for a new session, if the account or its key was the cause.
    const std::string& account_problem() const { return account_problem_; }

private:
    Call<std::string> attempt(Request request, base::TimePoint deadline);
    base::Errc fail(base::Errc error, std::string problem);
    base::Errc fail(const Reply& reply);

    Network& network_;
    base::Scheduler& scheduler_;
    const cluster::StripeSettings& settings_;
    Pace pace_;
    std::map<std::string, base::TimePoint> turns_; ///< of the next request, by verb and endpoint
    std::string problem_, account_problem_;
    base::LogLimit log_limit_{base::seconds(10)};
};

} // namespace bookstore::outside::stripe
