#include <bookstore/cluster/leader_client.hpp>

#include <catch2/catch.hpp>

#include <bookstore/platform/net/loop.hpp>

#include "support/virtual_scheduler.hpp"

namespace bookstore::cluster::leader_client_test {
namespace {

using base::Errc;
using base::milliseconds;
using boost::asio::awaitable;
using Answer = base::result<std::string>;

/// A member's reaction to a call: an answer at once, or silence until the deadline.
using Behaviour = std::function<Answer(const std::string& request)>;

class FakeTransport final : public rpc::Transport {
public:
    explicit FakeTransport(base::Scheduler& scheduler) : scheduler_(scheduler) {}

    void on_call(rpc::Method, CallHandler) override {}
    void on_message(rpc::Method, MessageHandler) override {}
    void on_state(StateHandler) override {}
    void notify(const net::Endpoint&, rpc::Method, std::string) override {}

    awaitable<Answer> call(net::Endpoint to, rpc::Method, std::string request,
                           base::TimePoint deadline) override {
        calls.push_back(to.port);
        allowed.push_back(deadline - scheduler_.now());
        Answer answer = Errc::unreachable;
        if (const auto member = members.find(to.port); member != members.end())
            answer = member->second(request);
        if (!answer && answer.error() == Errc::timed_out) co_await net::sleep_until(scheduler_, deadline);
        if (answer && answer_time > base::Duration::zero()) {
            co_await net::sleep_until(scheduler_, std::min(deadline, scheduler_.now() + answer_time));
            if (scheduler_.now() >= deadline) answer = Errc::timed_out;
        }
        co_return answer;
    }

    std::map<unsigned, Behaviour> members; ///< by port; others are unreachable
    std::vector<unsigned> calls;           ///< the ports called, in order
    std::vector<base::Duration> allowed;   ///< the time that each was given
    base::Duration answer_time{};          ///< refusals take none

private:
    base::Scheduler& scheduler_;
};

Behaviour leads() {
    return [](const std::string& request) -> Answer { return "did " + request; };
}
Behaviour fails(Errc with) {
    return [with](const std::string&) -> Answer { return with; };
}

/// Members at ports 1, 2, 3.
struct Fixture {
    test::VirtualScheduler time;
    FakeTransport transport{time};
    LeaderClient client{transport, time,
                        Group{Role::catalog, {{{"h", 1}, false}, {{"h", 2}, false}, {{"h", 3}, true}}}};

    Answer call(Repeat repeat, base::Duration within = milliseconds(3'000)) {
        const auto answer = test::begin(time, client.call(rpc::Method{7}, "it", time.now() + within, repeat));
        time.run_for(within);
        REQUIRE(answer->has_value()); // the deadline is kept
        return **answer;
    }
};

TEST_CASE_METHOD(Fixture, "the leader is found and remembered", "[cluster][leader_client]") {
    transport.members = {{1, fails(Errc::not_leader)}, {2, leads()}, {3, fails(Errc::not_leader)}};
    CHECK(call(Repeat::if_refused).value() == "did it");
    CHECK(call(Repeat::if_refused).has_value());
    CHECK(transport.calls == std::vector<unsigned>{1, 2, 2});
}

TEST_CASE_METHOD(Fixture, "a leader on a slow network has time to commit", "[cluster][leader_client]") {
    transport.members = {{1, leads()}};
    transport.answer_time = milliseconds(GENERATE(700, 1'005, 1'500, 2'900)); // the second ends in a pause
    const auto answer = test::begin(
        time, client.call(rpc::Method{7}, "it", time.now() + milliseconds(3'000), Repeat::always));
    time.run_for(transport.answer_time + milliseconds(10));
    REQUIRE(answer->has_value());
    CHECK((*answer)->value() == "did it");
}

TEST_CASE_METHOD(Fixture, "the member that is said to lead is asked first", "[cluster][leader_client]") {
    transport.members = {{3, leads()}};
    client.set_leader({"h", 3});
    CHECK(call(Repeat::if_refused).has_value());
    client.set_leader({"elsewhere", 1}); // not a member
    CHECK(call(Repeat::if_refused).has_value());
    CHECK(transport.calls == std::vector<unsigned>{3, 3});
}

TEST_CASE_METHOD(Fixture, "news of a leader redirects a pending call", "[cluster][leader_client]") {
    transport.members = {{1,
                          [this](const std::string&) -> Answer {
                              client.set_leader({"h", 3});
                              return Errc::not_leader;
                          }},
                         {3, leads()}};
    CHECK(call(Repeat::if_refused).has_value());
    CHECK(transport.calls == std::vector<unsigned>{1, 3});
}

TEST_CASE_METHOD(Fixture, "a late answer does not replace newer news of a leader",
                 "[cluster][leader_client]") {
    transport.members = {{1,
                          [this](const std::string& request) {
                              client.set_leader({"h", 3});
                              return leads()(request);
                          }},
                         {3, leads()}};
    CHECK(call(Repeat::always).has_value());
    CHECK(call(Repeat::always).has_value());
    CHECK(transport.calls == std::vector<unsigned>{1, 3});
}

TEST_CASE_METHOD(Fixture, "calls wait for an election, with growing pauses", "[cluster][leader_client]") {
    const auto elected = time.now() + milliseconds(600);
    transport.members = {{1, fails(Errc::not_leader)},
                         {2, [&](const std::string& request) -> Answer {
                              return time.now() < elected ? Answer(Errc::not_ready) : leads()(request);
                          }}};
    CHECK(call(Repeat::if_refused).has_value());
    CHECK(transport.calls.size() > 9);
    CHECK(transport.calls.size() < 50);
}

TEST_CASE_METHOD(Fixture, "a call finds a new leader soon after the election", "[cluster][leader_client]") {
    const auto election = milliseconds(GENERATE(range(300, 600, 30)));
    const auto answer = test::begin(
        time, client.call(rpc::Method{7}, "it", time.now() + milliseconds(3'000), Repeat::always));
    time.run_for(election);
    transport.members[2] = leads();
    time.run_for(milliseconds(60));
    REQUIRE(answer->has_value());
    CHECK((*answer)->value() == "did it");
}

TEST_CASE_METHOD(Fixture, "without a leader a few calls search for it, and the others wait",
                 "[cluster][leader_client]") {
    const auto elected = time.now() + milliseconds(600);
    for (const unsigned port : {1u, 2u, 3u})
        transport.members[port] = [&, port](const std::string& request) -> Answer {
            return time.now() < elected || port != 2 ? Answer(Errc::not_leader) : leads()(request);
        };
    std::vector<std::shared_ptr<std::optional<Answer>>> answers;
    for (int n = 0; n < 1'000; ++n)
        answers.push_back(
            test::begin(time, client.call(rpc::Method{7}, "it", time.now() + milliseconds(3'000),
                                          n % 2 == 0 ? Repeat::always : Repeat::if_refused)));
    time.run_for(elected - time.now());
    CHECK(transport.calls.size() < 50 * LeaderClient::searches_max);
    time.run_for(milliseconds(100)); // more than the longest pause between two rounds
    CHECK(std::all_of(answers.begin(), answers.end(),
                      [](const auto& answer) { return answer->has_value() && (*answer)->has_value(); }));
}

TEST_CASE_METHOD(Fixture, "a waiting call keeps its own deadline", "[cluster][leader_client]") {
    transport.members = {{1, fails(Errc::not_leader)}, {2, fails(Errc::timed_out)}};
    std::vector<std::shared_ptr<std::optional<Answer>>> answers;
    const auto began = time.now();
    for (int n = 0; n < 100; ++n)
        answers.push_back(test::begin(
            time, client.call(rpc::Method{7}, "it", began + milliseconds(500 + n), Repeat::always)));
    time.run_for(began + milliseconds(500) - time.now());
    CHECK(answers.front()->has_value());
    CHECK_FALSE(answers.back()->has_value());
    time.run_for(began + milliseconds(600) - time.now());
    CHECK(
        std::all_of(answers.begin(), answers.end(), [](const auto& answer) { return answer->has_value(); }));
}

TEST_CASE_METHOD(Fixture, "waiting calls replace searching calls that time out", "[cluster][leader_client]") {
    transport.members = {{1, fails(Errc::timed_out)}, {2, fails(Errc::timed_out)}};
    std::vector<std::shared_ptr<std::optional<Answer>>> answers;
    const auto began = time.now();
    const auto ask = [&](int count, milliseconds timeout) {
        for (int n = 0; n < count; ++n)
            answers.push_back(
                test::begin(time, client.call(rpc::Method{7}, "it", began + timeout, Repeat::always)));
    };
    ask(16, milliseconds(1'000)); // they look, and those behind them wait
    time.run_for(milliseconds(700));
    ask(40, milliseconds(1'000));
    ask(1, milliseconds(4'000));
    time.run_for(began + milliseconds(1'100) - time.now());
    transport.members[2] = leads(); // the first look finds out
    time.run_for(began + milliseconds(3'000) - time.now());
    REQUIRE(answers.back()->has_value());
    CHECK((*answers.back())->value() == "did it");
}

TEST_CASE_METHOD(Fixture, "a final refusal shows that there is a leader", "[cluster][leader_client]") {
    transport.members = {{1, fails(Errc::not_leader)}, {2, fails(Errc::not_leader)}};
    std::vector<std::shared_ptr<std::optional<Answer>>> answers;
    for (int n = 0; n < 100; ++n)
        answers.push_back(test::begin(
            time, client.call(rpc::Method{7}, "it", time.now() + milliseconds(3'000), Repeat::always)));
    time.run_for(milliseconds(300));
    transport.members[2] = fails(Errc::overloaded);
    time.run_for(milliseconds(500));
    CHECK(std::all_of(answers.begin(), answers.end(), [](const auto& answer) {
        return answer->has_value() && (*answer)->error() == Errc::overloaded;
    }));
}

TEST_CASE_METHOD(Fixture, "news of a leader ends all waits", "[cluster][leader_client]") {
    transport.members = {{1, fails(Errc::timed_out)}, {3, fails(Errc::not_leader)}}; // 1 is paused
    std::vector<std::shared_ptr<std::optional<Answer>>> answers;
    for (int n = 0; n < 100; ++n)
        answers.push_back(test::begin(
            time, client.call(rpc::Method{7}, "it", time.now() + milliseconds(3'000), Repeat::always)));
    time.run_for(milliseconds(1'500));
    transport.members[2] = leads();
    client.set_leader({"h", 2});
    time.run_for(milliseconds(1'100));
    CHECK(std::all_of(answers.begin(), answers.end(),
                      [](const auto& answer) { return answer->has_value() && (*answer)->has_value(); }));
}

TEST_CASE_METHOD(Fixture, "without a leader the last refusal is given at the deadline",
                 "[cluster][leader_client]") {
    transport.members = {
        {1, fails(Errc::not_leader)}, {2, fails(Errc::not_leader)}, {3, fails(Errc::not_ready)}};
    const auto began = time.now();
    const auto answer =
        test::begin(time, client.call(rpc::Method{7}, "it", began + milliseconds(500), Repeat::if_refused));
    time.run_for(began + milliseconds(499) - time.now());
    CHECK_FALSE(answer->has_value());
    time.run_for(began + milliseconds(500) - time.now());
    REQUIRE(answer->has_value());
    CHECK_FALSE(base::outcome_is_unknown((*answer)->error()));
}

TEST_CASE_METHOD(Fixture, "a call with an unknown outcome is not repeated without a key",
                 "[cluster][leader_client]") {
    const Errc unknown = GENERATE(Errc::connection_lost, Errc::outcome_unknown, Errc::timed_out);
    transport.members = {{1, fails(unknown)}, {2, leads()}};
    CHECK(call(Repeat::if_refused).error() == unknown);
    CHECK(transport.calls == std::vector<unsigned>{1});
}

TEST_CASE_METHOD(Fixture, "a call with a key is repeated at another member, in time",
                 "[cluster][leader_client]") {
    transport.members = {{1, fails(Errc::timed_out)}, {2, leads()}}; // 1 is paused
    const auto answer = test::begin(
        time, client.call(rpc::Method{7}, "it", time.now() + milliseconds(3'000), Repeat::always));
    time.run_for(milliseconds(1'000)); // a share, not all that is left
    REQUIRE(answer->has_value());
    CHECK((*answer)->value() == "did it");
    CHECK(transport.calls == std::vector<unsigned>{1, 2});
}

TEST_CASE_METHOD(Fixture, "a call that cannot be repeated gets all the time", "[cluster][leader_client]") {
    transport.members = {{1, leads()}};
    CHECK(call(Repeat::if_refused, milliseconds(900)).has_value());
    CHECK(transport.allowed[0] == milliseconds(900));
}

TEST_CASE_METHOD(Fixture, "an unknown outcome is not hidden by later refusals", "[cluster][leader_client]") {
    transport.members = {{1, fails(Errc::connection_lost)}, {2, fails(Errc::not_leader)}};
    CHECK(call(Repeat::always).error() == Errc::connection_lost);
    CHECK(transport.calls.size() > 3);
}

TEST_CASE_METHOD(Fixture, "a final refusal is returned at once", "[cluster][leader_client]") {
    const Errc failure =
        GENERATE(Errc::invalid_argument, Errc::overloaded, Errc::too_large, Errc::unauthorized);
    transport.members = {{1, fails(failure)}, {2, leads()}};
    CHECK(call(Repeat::always).error() == failure);
    CHECK(transport.calls == std::vector<unsigned>{1});
}

TEST_CASE_METHOD(Fixture, "nothing is sent after the deadline", "[cluster][leader_client]") {
    transport.members = {{1, leads()}};
    CHECK(call(Repeat::always, milliseconds(0)).error() == Errc::not_ready);
    CHECK(transport.calls.empty());
}

} // namespace
} // namespace bookstore::cluster::leader_client_test
