#include <deque>

#include <catch2/catch.hpp>

#include <bookstore/platform/rpc/detour.hpp>

#include "platform/rpc/link_measure.hpp"
#include "support/virtual_network.hpp"

namespace detour_test {
namespace {

using namespace bookstore;
using base::Errc;
using base::seconds;
using Answer = base::result<std::string>;

constexpr rpc::Method echo_method{1};

struct ShopOf final : rpc::Gate {
    explicit ShopOf(std::uint64_t shop) : id(shop) {}
    std::uint64_t greeting() const override { return id; }
    std::optional<Errc> refusal(std::uint64_t theirs, rpc::Method method) override {
        if (method == echo_method && theirs != id) return Errc::unauthorized;
        return std::nullopt;
    }
    std::uint64_t id;
};

net::Endpoint address_of(std::size_t process) {
    return {"host-" + std::to_string(100 + process), 1};
}

/// Answers a call of `echo_method` with its request, and keeps such messages.
struct Member {
    Member(test::VirtualNetwork& network, std::size_t number)
        : direct(network, address_of(number)),
          detour(rpc::Detour::over(direct, network.scheduler().executor(), network.scheduler(), metrics,
                                   std::to_string(number), base::milliseconds(500))) {
        detour.on_call(echo_method,
                       [](std::string request, base::TimePoint) -> boost::asio::awaitable<Answer> {
                           co_return request;
                       });
        detour.on_message(echo_method,
                          [this](std::string message) { messages.push_back(std::move(message)); });
    }
    bool has_detour() { return metrics.expose().find("\nbookstored_detours 1") != std::string::npos; }

    base::Metrics metrics;
    test::VirtualTransport direct;
    rpc::Detour& detour;
    std::vector<std::string> messages;
};

/// Process 0 talks to process 1.
struct Members {
    explicit Members(std::size_t count) {
        for (std::size_t number = 0; number < count; ++number) {
            std::vector<rpc::Detour::Peer> peers;
            for (std::size_t other = 0; other < count; ++other)
                if (other != number) peers.push_back({std::to_string(other), address_of(other)});
            all.emplace_back(network, number).detour.set_peers(peers);
        }
    }

    void cut(std::size_t one, std::size_t other) { network.cut(address_of(one), address_of(other)); }
    void delay(std::size_t one, std::size_t other, int round_trip_ms) {
        network.slow_down(address_of(one), address_of(other), base::milliseconds(round_trip_ms / 2));
    }
    Answer call(rpc::Method method = echo_method) {
        const auto deadline = scheduler.now() + base::milliseconds(100);
        const auto answer =
            test::begin(scheduler, all[0].detour.call(address_of(1), method, "hello", deadline));
        scheduler.run_for(base::milliseconds(101));
        return answer->value();
    }
    /// Returns the last answer.
    Answer call_for(base::Duration time) {
        for (const auto end = scheduler.now() + time; scheduler.now() < end;)
            static_cast<void>(call());
        return call();
    }

    test::VirtualScheduler scheduler;
    test::VirtualNetwork network{scheduler};
    std::deque<Member> all;
};

TEST_CASE("calls and messages go around a cut link, and return to it when it works", "[rpc][detour]") {
    Members members(3);
    CHECK(members.call().value() == "hello");
    CHECK_FALSE(members.all[0].has_detour());

    members.cut(0, 1);
    CHECK(members.call().error() == Errc::timed_out);
    CHECK(members.call_for(base::milliseconds(1'200)).value() == "hello");
    CHECK(members.all[0].has_detour());
    members.all[0].detour.notify(address_of(1), echo_method, "news");
    CHECK(members.call(rpc::Method{99}).error() == Errc::protocol_error);
    CHECK(members.all[1].messages == std::vector<std::string>{"news"});
    CHECK(members.all[2].messages.empty());

    members.network.mend_all();
    CHECK(members.call_for(base::milliseconds(500)).has_value());
    CHECK(members.all[0].has_detour()); // the link may fail again
    CHECK(members.call_for(seconds(2)).has_value());
    CHECK_FALSE(members.all[0].has_detour());
}

TEST_CASE("calls go around a slow link at any delay, until it is quick again", "[rpc][detour]") {
    const int round_trip_ms = GENERATE(120, 250, 300, 420, 498, 600, 1'500, 5'000);
    CAPTURE(round_trip_ms);
    Members members(3);
    REQUIRE(members.call_for(seconds(2)).has_value());
    members.delay(0, 1, round_trip_ms);
    static_cast<void>(members.call_for(seconds(2)));
    for (int calls = 0; calls < 100; ++calls)
        REQUIRE(members.call().has_value());
    members.delay(0, 1, 0);
    CHECK(members.call_for(seconds(3)).has_value());
    CHECK_FALSE(members.all[0].has_detour());
}

TEST_CASE("a detour that saves little is not taken", "[rpc][detour]") {
    Members members(3);
    members.delay(0, 1, 300);
    members.delay(2, 1, GENERATE(220, 300));
    for (int calls = 0; calls < 100; ++calls) {
        static_cast<void>(members.call());
        REQUIRE_FALSE(members.all[0].has_detour());
    }
}

TEST_CASE("a process knows the delays of its own links, and those of its peers", "[rpc][detour]") {
    using base::milliseconds;
    Members members(3);
    members.delay(1, 2, 600);
    members.delay(0, 2, 600);
    members.all[1].detour.notify(address_of(2), echo_method, "news");
    members.scheduler.run_for(seconds(1));
    for (int round = 0; round < 50; ++round) {
        members.all[1].detour.notify(address_of(2), echo_method, "news");
        static_cast<void>(members.call());
    }
    CHECK(members.all[0].detour.delay(address_of(0), address_of(1)) == milliseconds(2));
    CHECK(members.all[1].detour.delay(address_of(1), address_of(2)) == milliseconds(602));
    CHECK(members.all[0].detour.delay(address_of(1), address_of(2)) >= milliseconds(602));
    CHECK_THAT(members.all[1].metrics.expose(), Catch::Contains("round_trip_seconds{to=\"2\"} 0.60"));
    members.all[1].detour.set_peers({});
    CHECK_THAT(members.all[1].metrics.expose(), !Catch::Contains("to=\"2\""));
}

TEST_CASE("a measure tells losses from distance, and forgets an outage at once", "[rpc][detour]") {
    using base::milliseconds;
    rpc::LinkMeasure link(true);
    const auto add = [&](std::initializer_list<int> times_ms) {
        for (const int ms : times_ms)
            link.add(milliseconds(ms));
    };
    add({300, 300, 300, 300});
    CHECK(link.delay() == milliseconds(300));
    add({2'000, 2'000, 2'000});
    CHECK(link.is_cut());
    add({1});
    CHECK(link.cautious_delay() == milliseconds(1));
    add({205, 1, 1, 610, 1, 1, 205, 1, 1});
    CHECK(link.round_trip() == milliseconds(1));
    CHECK(link.delay() == milliseconds(201));
    for (std::size_t probe = 0; probe < rpc::LinkMeasure::probes_kept; ++probe)
        add({1});
    CHECK(link.losses() == 0);
}

TEST_CASE("a link that keeps failing is avoided for longer each time, up to a limit", "[rpc][detour]") {
    Members members(3);
    std::vector<base::Duration> avoided;
    for (int cuts = 0; cuts < 5; ++cuts) {
        members.cut(0, 1);
        REQUIRE(members.call_for(seconds(2)).has_value());
        members.network.mend_all();
        const auto mended = members.scheduler.now();
        while (members.all[0].has_detour())
            REQUIRE(members.call_for(base::milliseconds(300)).has_value());
        avoided.push_back(members.scheduler.now() - mended);
    }
    for (std::size_t cut = 1; cut < 4; ++cut)
        CHECK(avoided[cut] > 2 * avoided[cut - 1]);
    CHECK(avoided[4] < avoided[3] + seconds(2));
}

TEST_CASE("a link that is avoided is used at once when the relay dies", "[rpc][detour]") {
    Members members(3);
    for (int cuts = 0; cuts < 4; ++cuts) {
        while (members.all[0].has_detour())
            REQUIRE(members.call_for(base::milliseconds(300)).has_value());
        members.cut(0, 1);
        REQUIRE(members.call_for(seconds(2)).has_value());
        members.network.mend_all();
    }
    members.cut(0, 2);
    CHECK(members.call_for(seconds(2)).has_value());
    CHECK_FALSE(members.all[0].has_detour());
}

TEST_CASE("a peer that was silent long ago gets the next call", "[rpc][detour]") {
    Members members(2);
    members.cut(0, 1);
    REQUIRE(members.call_for(seconds(2)).error() == Errc::unreachable);
    members.scheduler.run_for(seconds(2));
    members.network.mend_all();
    members.scheduler.run_for(seconds(10));
    CHECK(members.call().has_value());
}

TEST_CASE("a detour has one hop", "[rpc][detour]") {
    Members members(4);
    members.cut(0, 1);
    members.cut(0, 3);
    members.cut(2, 1);
    CHECK(members.call_for(seconds(5)).error() == Errc::unreachable);
    CHECK_FALSE(members.all[0].has_detour());
    members.network.mend_all();
    CHECK(members.call_for(seconds(1)).has_value());
}

TEST_CASE("another relay replaces one that fails", "[rpc][detour]") {
    Members members(4);
    members.cut(0, 1);
    members.cut(0, 3);
    REQUIRE(members.call_for(seconds(2)).has_value());
    members.network.mend(address_of(0), address_of(3));
    members.all[2].direct.close();
    CHECK(members.call_for(seconds(2)).has_value());
}

TEST_CASE("searches take turns among more processes than one of them asks", "[rpc][detour]") {
    const std::size_t count = 2 * rpc::Detour::relays_asked_max + 4;
    Members members(count);
    for (std::size_t other = 0; other < count - 1; ++other)
        members.cut(1, other);
    CHECK(members.call_for(seconds(1)).has_error());
    CHECK(members.call_for(seconds(10)).has_value());
}

TEST_CASE("a process relays and accepts envelopes only among its peers", "[rpc][detour]") {
    Members members(3);
    const auto forgetful = GENERATE(1U, 2U);
    const auto known = 3 - forgetful;
    members.all[forgetful].detour.set_peers({{std::to_string(known), address_of(known)}});
    members.cut(0, 1);
    CHECK(members.call_for(seconds(3)).error() == Errc::unreachable);
}

TEST_CASE("the receiver's gate judges the sender, not the relay", "[rpc][detour]") {
    Members members(3);
    const std::uint64_t senders_shop = GENERATE(7U, 8U);
    members.all[0].detour.set_gate(std::make_shared<ShopOf>(senders_shop));
    members.all[1].detour.set_gate(std::make_shared<ShopOf>(7));
    members.all[2].detour.set_gate(std::make_shared<ShopOf>(15 - senders_shop));
    members.cut(0, 1);
    CHECK(members.call_for(seconds(2)) == (senders_shop == 7 ? Answer("hello") : Answer(Errc::unauthorized)));
}

TEST_CASE("an envelope is decoded whole or not at all", "[rpc][detour]") {
    const std::string bytes = encode(rpc::Envelope{"order-0", "catalog-2", rpc::Method{0x1005}, 7, "books"});
    CHECK(bytes == std::string("\7order-0\11catalog-2\x85\x20\7\0\0\0\0\0\0\0\5books", 34));
    CHECK(encode(rpc::decode_envelope(bytes).value()) == bytes);
    for (std::size_t size = 0; size < bytes.size(); ++size)
        CHECK(rpc::decode_envelope(bytes.substr(0, size)).error() == Errc::protocol_error);
    CHECK(rpc::decode_envelope(bytes + "x").error() == Errc::protocol_error);
}

} // namespace
} // namespace detour_test
