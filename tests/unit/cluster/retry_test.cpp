#include <catch2/catch.hpp>

#include <bookstore/cluster/retry.hpp>

namespace bookstore::cluster::retry_test {
namespace {

using base::Errc;
using base::milliseconds;
using base::seconds;

constexpr base::TimePoint start{seconds(100)};

TEST_CASE("the reserve lets requests in flight go to another replica when one dies", "[cluster][retry]") {
    RetryBudget budget(3, 0.5);
    CHECK((budget.take() && budget.take() && budget.take()));
    CHECK_FALSE(budget.take());
}

TEST_CASE("successes earn retries, up to the reserve", "[cluster][retry]") {
    RetryBudget budget(1, 0.5);
    REQUIRE(budget.take());
    budget.succeeded();
    CHECK_FALSE(budget.take());
    budget.succeeded();
    CHECK(budget.take());
    for (int i = 0; i < 100; ++i)
        budget.succeeded();
    CHECK(budget.take());
    CHECK_FALSE(budget.take());
}

TEST_CASE("an attempt gets a share of the time, within bounds", "[cluster][retry]") {
    RetryPolicy policy;
    policy.attempt_min = milliseconds(50);
    policy.attempt_max = milliseconds(200);
    const Retry retry(policy, start + seconds(3), Repeat::always);
    CHECK(retry.attempt_deadline(start) == start + milliseconds(200));
    CHECK(retry.attempt_deadline(start + milliseconds(2'700)) == start + milliseconds(2'800));
    CHECK(retry.attempt_deadline(start + milliseconds(2'940)) == start + milliseconds(2'990));
    CHECK(retry.attempt_deadline(start + milliseconds(2'980)) == start + seconds(3));
    CHECK(Retry(policy, start + seconds(3), Repeat::if_refused).attempt_deadline(start) ==
          start + seconds(3));
}

TEST_CASE("time-outs lengthen the attempts up to their share of the time", "[cluster][retry]") {
    Retry retry({.attempt_max = milliseconds(200)}, start + seconds(30), Repeat::always);
    retry.record(Errc::not_ready);
    retry.record(Errc::timed_out);
    CHECK(retry.attempt_deadline(start) == start + milliseconds(400));
    for (int i = 0; i < 100; ++i)
        retry.record(Errc::timed_out);
    CHECK(retry.attempt_deadline(start) == start + seconds(10));
}

TEST_CASE("pauses double up to their bound and end at the deadline", "[cluster][retry]") {
    RetryPolicy policy;
    policy.pause_max = milliseconds(30);
    Retry retry(policy, start + milliseconds(100), Repeat::always);
    CHECK(retry.next_round(start) == start + milliseconds(10));
    CHECK(retry.next_round(start) == start + milliseconds(20));
    CHECK(retry.next_round(start) == start + milliseconds(30));
    CHECK(retry.next_round(start) == start + milliseconds(30));
    CHECK(retry.next_round(start + milliseconds(90)) == start + milliseconds(100));
}

TEST_CASE("only refusals are repeated without a key, and final ones never", "[cluster][retry]") {
    RetryPolicy policy;
    const auto may_repeat = [&](Repeat repeat, Errc why) {
        return Retry(policy, start, repeat).may_repeat(why);
    };
    CHECK(may_repeat(Repeat::if_refused, Errc::unreachable));
    CHECK(may_repeat(Repeat::if_refused, Errc::overloaded));
    CHECK_FALSE(may_repeat(Repeat::if_refused, Errc::timed_out));
    CHECK(may_repeat(Repeat::always, Errc::timed_out));
    CHECK_FALSE(may_repeat(Repeat::always, Errc::invalid_argument));
    CHECK_FALSE(may_repeat(Repeat::always, Errc::too_large));
    policy.leader_only = true;
    CHECK(may_repeat(Repeat::always, Errc::not_leader));
    CHECK_FALSE(may_repeat(Repeat::always, Errc::overloaded));
}

TEST_CASE("a refusal by an unavailable server costs nothing of the budget", "[cluster][retry]") {
    RetryBudget budget(1, 0.2);
    Retry retry({}, start, Repeat::always, &budget);
    CHECK(retry.may_repeat(Errc::not_ready));
    CHECK(retry.may_repeat(Errc::timed_out));
    CHECK_FALSE(retry.may_repeat(Errc::timed_out));
    CHECK(retry.may_repeat(Errc::not_ready));
}

TEST_CASE("slow calls that succeed do not use up the budget", "[cluster][retry]") {
    RetryBudget budget(1, 0.2);
    for (int call = 0; call < 10; ++call) {
        Retry retry({}, start, Repeat::always, &budget);
        retry.record(Errc::timed_out);
        REQUIRE(retry.may_repeat(Errc::timed_out));
        retry.succeeded();
    }
}

TEST_CASE("a later refusal never hides an unknown outcome", "[cluster][retry]") {
    Retry retry({}, start, Repeat::always);
    CHECK(retry.failure() == Errc::not_ready);
    retry.record(Errc::overloaded);
    CHECK(retry.failure() == Errc::overloaded);
    retry.record(Errc::connection_lost);
    retry.record(Errc::not_ready);
    CHECK(retry.failure() == Errc::connection_lost);
}

} // namespace
} // namespace bookstore::cluster::retry_test
