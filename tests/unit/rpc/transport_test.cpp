#include <bookstore/platform/base/limits.hpp>

#include "unit/rpc/transport_fixture.hpp"

namespace transport_test {

using namespace bookstore;
using namespace bookstore::rpc::test;
using base::Errc;
using base::milliseconds;
using boost::asio::awaitable;

namespace {

/// Lets `caller` make `count` calls of `method` at once and collects how they end.
void call_many(LoopFixture& fixture, Process& caller, const net::Endpoint& to, rpc::Method method, int count,
               std::vector<Process::Answer>& answers, base::Duration within = base::seconds(15)) {
    for (int n = 0; n < count; ++n) {
        const auto call = [&caller, &answers, to, method, n,
                           deadline = fixture.in(within)]() -> awaitable<void> {
            answers.push_back(co_await caller.transport.call(to, method, std::to_string(n), deadline));
        };
        net::spawn(fixture.loop.get_executor(), "call", call);
    }
}

} // namespace

TEST_CASE("a call is answered by the handler of its method", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        const auto deadline = fixture.in(base::seconds(15));
        const auto answer = co_await here.transport.call(there.where, echo, "books", deadline);
        CHECK(answer.value() == "books");
        const auto refused = co_await here.transport.call(there.where, refuse, "", deadline);
        CHECK(refused.error() == Errc::not_leader);
        const auto failed = co_await here.transport.call(there.where, fault, "", deadline);
        CHECK(failed.error() == Errc::outcome_unknown);
        const auto unhandled = co_await here.transport.call(there.where, unknown, "", deadline);
        CHECK(unhandled.error() == Errc::protocol_error);
        CHECK(here.states == std::vector{true});
        CHECK(there.states.empty());
        CHECK(fixture.metric("bookstored_peer_streams") == 2); // both ends are in this process
    };
    fixture.run(scenario);
}

TEST_CASE("urgent methods take a second stream, and disconnect() ends the calls on both", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    here.transport.set_urgent(never);
    std::vector<Process::Answer> answers;
    const auto scenario = [&]() -> awaitable<void> {
        call_many(fixture, here, there.where, never, 1, answers);
        const auto answer =
            co_await here.transport.call(there.where, echo, "a", fixture.in(base::seconds(15)));
        CHECK(answer.has_value());
        const auto is_waiting = [&] { return there.waiting == 1; };
        CHECK_AWAITED(co_await fixture.eventually(is_waiting));
        CHECK(fixture.metric("bookstored_peer_streams") == 4);
        CHECK(here.states == std::vector{true});

        here.transport.disconnect(there.where);
        const auto is_connected_again = [&] { return answers.size() == 1 && here.states.size() == 3; };
        CHECK_AWAITED(co_await fixture.eventually(is_connected_again));
        CHECK(answers.at(0).error() == Errc::connection_lost);
        CHECK(here.states == std::vector{true, false, true});
        there.release.open();
    };
    fixture.run(scenario);
}

TEST_CASE("a process may call itself", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        const auto answer =
            co_await here.transport.call(here.where, echo, "me", fixture.in(base::seconds(15)));
        CHECK(answer.value() == "me");
    };
    fixture.run(scenario);
}

TEST_CASE("messages arrive in order, from the first one on", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        std::vector<std::string> sent;
        for (int n = 0; n < 1'000; ++n) {
            sent.push_back(std::to_string(n));
            here.transport.notify(there.where, echo, sent.back());
        }
        here.transport.notify(there.where, unknown, "nobody's");
        CHECK_AWAITED(co_await fixture.eventually([&] { return there.messages.size() == sent.size(); }));
        CHECK(there.messages == sent);
    };
    fixture.run(scenario);
}

TEST_CASE("ten thousand calls at a time find their own answers", "[rpc]") {
    LoopFixture fixture;
    auto limits = generous_limits();
    limits.calls_in_flight_max = 10'000;
    Process here(fixture, "secret", limits);
    Process there(fixture, "secret", limits);
    const auto scenario = [&]() -> awaitable<void> {
        int matched = 0;
        for (int n = 0; n < 10'000; ++n) {
            const auto call = [&, n]() -> awaitable<void> {
                const auto answer = co_await here.transport.call(there.where, echo, std::to_string(n),
                                                                 fixture.in(base::seconds(15)));
                matched += answer && *answer == std::to_string(n) ? 1 : 0;
            };
            net::spawn(fixture.loop.get_executor(), "call", call);
        }
        CHECK_AWAITED(co_await fixture.eventually([&] { return matched == 10'000; }));
        CHECK(here.states.size() == 1); // over one stream
    };
    fixture.run(scenario);
}

TEST_CASE("large messages pass, larger ones than a frame do not", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        const auto deadline = fixture.in(base::seconds(15));
        const std::string large(base::limits::frame_bytes_max - 1'000, 'l');
        const auto answer = co_await here.transport.call(there.where, echo, large, deadline);
        CHECK((answer && *answer == large));
        const std::string larger(base::limits::frame_bytes_max, 'l');
        const auto refused = co_await here.transport.call(there.where, echo, larger, deadline);
        CHECK(refused.error() == Errc::too_large);
        here.transport.notify(there.where, echo, larger);
        CHECK(fixture.metric("bookstored_peer_messages_dropped_total") == 1);
    };
    fixture.run(scenario);
}

TEST_CASE("an answer that is too large is an error, not a broken stream", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    const rpc::Method boast{50};
    const auto answer_boast = [](std::string, base::TimePoint) -> awaitable<Process::Answer> {
        co_return std::string(base::limits::frame_bytes_max, 'b');
    };
    there.transport.on_call(boast, answer_boast);
    const auto scenario = [&]() -> awaitable<void> {
        const auto answer =
            co_await here.transport.call(there.where, boast, "", fixture.in(base::seconds(15)));
        CHECK(answer.error() == Errc::too_large);
        CHECK(here.states == std::vector{true});
    };
    fixture.run(scenario);
}

TEST_CASE("a call ends at its deadline, each at its own", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        const auto first =
            co_await here.transport.call(there.where, echo, "first", fixture.in(base::seconds(15)));
        CHECK(first.value() == "first"); // the stream is up: what follows waits for its answers only
        std::vector<int> ended;
        for (const int ms : {60, 20, 40}) { // the timer is set for 60 ms, and must be set anew
            const auto call = [&, ms, deadline = fixture.in(milliseconds(ms))]() -> awaitable<void> {
                const auto answer = co_await here.transport.call(there.where, never, "", deadline);
                CHECK(answer.error() == Errc::timed_out);
                CHECK(fixture.scheduler->now() >= deadline);
                ended.push_back(ms);
            };
            net::spawn(fixture.loop.get_executor(), "call", call);
        }
        CHECK_AWAITED(co_await fixture.eventually([&] { return ended.size() == 3; }));
        CHECK(ended == std::vector{20, 40, 60});
        there.release.open(); // an answer that nobody waits for any more does no harm
        const auto next =
            co_await here.transport.call(there.where, echo, "next", fixture.in(base::seconds(15)));
        CHECK(next.value() == "next");
        const auto past = co_await here.transport.call(there.where, echo, "", fixture.scheduler->now());
        CHECK(past.error() == Errc::timed_out);
    };
    fixture.run(scenario);
}

TEST_CASE("the handler receives the remaining time", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        std::vector<Process::Answer> answers;
        const auto deadline = fixture.in(base::seconds(60));
        call_many(fixture, here, there.where, never, 1, answers, base::seconds(60));
        CHECK_AWAITED(co_await fixture.eventually([&] { return there.waiting == 1; }));
        CHECK(there.last_deadline > deadline - base::seconds(1)); // what the way took is not taken off
        CHECK(there.last_deadline <= fixture.in(base::seconds(60)) + milliseconds(1));
        there.release.open();
        CHECK_AWAITED(co_await fixture.eventually([&] { return answers.size() == 1; }));
        CHECK(answers.front().value() == "late");
    };
    fixture.run(scenario);
}

TEST_CASE("the calls in flight of one peer are limited", "[rpc]") {
    LoopFixture fixture;
    auto limits = generous_limits();
    limits.calls_in_flight_max = 3;
    Process here(fixture, "secret", limits);
    Process there(fixture, "secret", limits);
    const auto scenario = [&]() -> awaitable<void> {
        std::vector<Process::Answer> answers;
        call_many(fixture, here, there.where, never, 3, answers);
        CHECK_AWAITED(co_await fixture.eventually([&] { return there.waiting == 3; }));
        const auto refused =
            co_await here.transport.call(there.where, echo, "", fixture.in(base::seconds(15)));
        CHECK(refused.error() == Errc::overloaded);
        CHECK(fixture.metric("bookstored_peer_calls_refused_total") == 1);
        there.transport.close();
        CHECK_AWAITED(co_await fixture.eventually([&] { return answers.size() == 3; }));
        there.release.open();
    };
    fixture.run(scenario);
}

TEST_CASE("the queue for a peer that does not read is limited", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    boost::asio::ip::tcp::acceptor silent(fixture.loop, {boost::asio::ip::address_v4::loopback(), 0});
    const net::Endpoint where{"127.0.0.1", silent.local_endpoint().port()};
    const auto scenario = [&]() -> awaitable<void> {
        const std::string megabyte(1u << 20, 'm');
        for (int n = 0; n < 40; ++n)
            here.transport.notify(where, echo, megabyte);
        CHECK(fixture.metric("bookstored_peer_messages_dropped_total") >= 8);
        const auto call = co_await here.transport.call(where, echo, megabyte, fixture.in(base::seconds(15)));
        CHECK(call.error() == Errc::overloaded);
    };
    fixture.run(scenario);
}

TEST_CASE("nothing is sent after close", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture);
    Process there(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        std::vector<Process::Answer> answers;
        call_many(fixture, here, there.where, never, 2, answers);
        CHECK_AWAITED(co_await fixture.eventually([&] { return there.waiting == 2; }));
        here.transport.close();
        CHECK_AWAITED(co_await fixture.eventually([&] { return answers.size() == 2; }));
        CHECK(answers.front().error() == Errc::connection_lost);
        const auto later = co_await here.transport.call(there.where, echo, "", fixture.in(base::seconds(15)));
        CHECK(later.error() == Errc::stopping);
        there.release.open();
        CHECK_AWAITED(
            co_await fixture.eventually([&] { return fixture.metric("bookstored_peer_streams") == 0; }));
    };
    fixture.run(scenario);
}

namespace {

net::Endpoint any_port() {
    return {"127.0.0.1", 0};
}

} // namespace

TEST_CASE("processes with equal configurations talk to each other", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture, "secret", generous_limits(), any_port(), "lease-ms: 1000");
    Process there(fixture, "secret", generous_limits(), any_port(), "lease-ms: 1000");
    const auto scenario = [&]() -> awaitable<void> {
        here.transport.notify(there.where, echo, "first");
        const auto deadline = fixture.in(base::seconds(15));
        const auto answer = co_await here.transport.call(there.where, echo, "books", deadline);
        CHECK((answer && *answer == "books"));
        CHECK(there.transport.config_mismatch().empty());
        CHECK(there.messages == std::vector<std::string>{"first"});
    };
    fixture.run(scenario);
}

TEST_CASE("processes with different configurations ignore each other", "[rpc]") {
    LoopFixture fixture;
    Process here(fixture, "secret", generous_limits(), any_port(), "lease-ms: 1000");
    Process there(fixture, "secret", generous_limits(), any_port(), "lease-ms: 2000");
    Process silent(fixture);
    const auto refused = [&](Process& from, Process& to) -> awaitable<void> {
        from.transport.notify(to.where, echo, "a message");
        const auto deadline = fixture.in(base::seconds(15));
        const auto answer = co_await from.transport.call(to.where, echo, "books", deadline);
        CHECK((answer.has_error() && answer.error() == Errc::not_ready));
        CHECK(to.messages.empty());
        CHECK_FALSE(to.transport.config_mismatch().empty());
    };
    const auto scenario = [&]() -> awaitable<void> {
        co_await refused(here, there);
        CHECK(there.transport.config_mismatch() ==
              "another process is configured differently: lease-ms: 1000 there, lease-ms: 2000 here");
        co_await refused(there, here);
        co_await refused(silent, here); // says nothing of what it is configured with
        // Refused on one stream, not by breaking it again and again.
        co_await refused(here, there);
        CHECK(here.states == std::vector{true});
        CHECK(fixture.metric("bookstored_peer_streams_broken_total") == 0);
    };
    fixture.run(scenario);
}

} // namespace transport_test
