// Peer streams under faults of the other end and of the network.
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/rpc/frame.hpp>

#include "unit/http/raw_client.hpp"
#include "unit/rpc/transport_fixture.hpp"

namespace fault_test {

using namespace bookstore;
using namespace bookstore::rpc::test;
using base::Errc;
using base::milliseconds;
using boost::asio::awaitable;

namespace {

const std::string hello = "GET /v1/peer HTTP/1.1\r\nHost: here\r\nConnection: Upgrade\r\n"
                          "Upgrade: bookstored-peer/1\r\nAuthorization: Bearer secret\r\n\r\n";

std::string message(std::string_view text) {
    std::string out;
    rpc::append_frame(out, {rpc::FrameKind::message, echo, 0, 0, 0, text});
    return out;
}

net::Endpoint free_port(LoopFixture& fixture) {
    boost::asio::ip::tcp::acceptor taken(fixture.loop, {boost::asio::ip::address_v4::loopback(), 0});
    return {"127.0.0.1", taken.local_endpoint().port()};
}

rpc::Limits impatient() {
    auto limits = generous_limits();
    limits.reconnect_min = milliseconds(1);
    limits.reconnect_max = milliseconds(4);
    return limits;
}

} // namespace

TEST_CASE("a stopped peer is unreachable, and is connected when it starts", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture, "secret", impatient());
    const auto where = free_port(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        const auto absent = co_await here.transport.call(where, echo, "", fixture.in(base::seconds(15)));
        CHECK(absent.error() == Errc::unreachable);
        here.transport.notify(where, echo, "lost");
        CHECK(here.states.empty());

        Process there(fixture, "secret", generous_limits(), where);
        CHECK_AWAITED(co_await fixture.eventually([&] { return here.states == std::vector{true}; }));
        const auto present =
            co_await here.transport.call(where, echo, "found", fixture.in(base::seconds(15)));
        CHECK(present.value() == "found");
    };
    fixture.run(scenario);
}

TEST_CASE("an incoming stream ends the back-off", "[rpc][fault]") {
    LoopFixture fixture;
    auto limits = generous_limits();
    limits.reconnect_min = limits.reconnect_max = base::seconds(3'600);
    Process here(fixture, "secret", limits);
    const auto where = free_port(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        const auto absent = co_await here.transport.call(where, echo, "", fixture.in(base::seconds(15)));
        CHECK(absent.error() == Errc::unreachable);

        Process there(fixture, "secret", generous_limits(), where);
        const auto called =
            co_await there.transport.call(here.where, echo, "", fixture.in(base::seconds(15)));
        CHECK(called.has_value());
        const auto back = co_await here.transport.call(where, echo, "", fixture.in(base::seconds(15)));
        CHECK(back.has_value());
    };
    fixture.run(scenario);
}

TEST_CASE("calls in flight on a stream that breaks may have been executed", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture, "secret", impatient());
    auto there = std::make_unique<Process>(fixture);
    const auto where = there->where;
    const auto scenario = [&]() -> awaitable<void> {
        Process::Answer answer = "none yet";
        const auto call = [&]() -> awaitable<void> {
            answer = co_await here.transport.call(where, never, "", fixture.in(base::seconds(15)));
        };
        net::spawn(fixture.loop.get_executor(), "call", call);
        CHECK_AWAITED(co_await fixture.eventually([&] { return there->waiting == 1; }));
        there->transport.close();
        CHECK_AWAITED(co_await fixture.eventually([&] { return answer.has_error(); }));
        CHECK(answer.error() == Errc::connection_lost);
        CHECK_AWAITED(co_await fixture.eventually([&] { return here.states.size() >= 2; }));
        CHECK_FALSE(here.states[1]);
        there->release.open();
        co_await net::sleep_until(*fixture.scheduler, fixture.scheduler->now());
        there.reset();

        Process again(fixture, "secret", generous_limits(), where); // restarted at the same address
        const auto retry = [&]() -> bool { return here.states.back(); };
        CHECK_AWAITED(co_await fixture.eventually(retry));
        const auto next = co_await here.transport.call(where, echo, "next", fixture.in(base::seconds(15)));
        CHECK(next.value() == "next");
    };
    fixture.run(scenario);
}

TEST_CASE("a peer that shows a wrong credential is not served", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture, "guess", impatient());
    Process there(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        const auto refused =
            co_await here.transport.call(there.where, echo, "", fixture.in(base::seconds(15)));
        CHECK(refused.error() == Errc::unreachable);
        CHECK(here.states.empty());
        CHECK(fixture.metric("bookstored_peer_streams") == 0);
    };
    fixture.run(scenario);
}

TEST_CASE("processes without a credential serve each other", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture, "");
    Process there(fixture, "");
    const auto scenario = [&]() -> awaitable<void> {
        const auto answer =
            co_await here.transport.call(there.where, echo, "open", fixture.in(base::seconds(15)));
        CHECK(answer.value() == "open");
    };
    fixture.run(scenario);
}

TEST_CASE("a server that is no peer is unreachable", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture, "secret", impatient());
    const http::Router router({}, {});
    http::Server other(fixture.loop, *fixture.scheduler, router, {}, fixture.metrics);
    const auto where = other.listen({"127.0.0.1", 0});
    const auto scenario = [&]() -> awaitable<void> {
        const auto answer = co_await here.transport.call(where, echo, "", fixture.in(base::seconds(15)));
        CHECK(answer.error() == Errc::unreachable);
    };
    fixture.run(scenario);
}

TEST_CASE("connecting to a silent peer ends at the time limit", "[rpc][fault]") {
    LoopFixture fixture;
    auto limits = impatient();
    limits.connect_time = milliseconds(30);
    Process here(fixture, "secret", limits);
    boost::asio::ip::tcp::acceptor silent(fixture.loop, {boost::asio::ip::address_v4::loopback(), 0});
    const net::Endpoint where{"127.0.0.1", silent.local_endpoint().port()};
    const auto scenario = [&]() -> awaitable<void> {
        const auto answer = co_await here.transport.call(where, echo, "", fixture.in(base::seconds(15)));
        CHECK(answer.error() == Errc::unreachable);
    };
    fixture.run(scenario);
}

TEST_CASE("a slow handshake goes on after the time limit, but not for ever", "[rpc][fault]") {
    LoopFixture fixture;
    auto limits = impatient();
    limits.connect_time = milliseconds(20);
    Process here(fixture, "secret", limits);
    boost::asio::ip::tcp::acceptor silent(fixture.loop, {boost::asio::ip::address_v4::loopback(), 0});
    const net::Endpoint where{"127.0.0.1", silent.local_endpoint().port()};
    const auto scenario = [&]() -> awaitable<void> {
        const auto not_before = fixture.in((1 + 16 + 2 + 16) * limits.connect_time);
        here.transport.notify(where, echo, "");
        std::vector<boost::asio::ip::tcp::socket> attempts;
        while (attempts.size() < 3)
            attempts.push_back(co_await silent.async_accept(boost::asio::use_awaitable));
        CHECK(fixture.scheduler->now() >= not_before);
    };
    fixture.run(scenario);
}

TEST_CASE("frames may come in the packet of the upgrade, and in any pieces", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture);
    const auto scenario = [&]() -> awaitable<void> {
        http::test::RawClient peer(fixture.loop, here.where);
        const auto upgraded = co_await peer.ask(hello + message("first") + message("second").substr(0, 6));
        CHECK(upgraded.status == 101);
        CHECK_AWAITED(co_await fixture.eventually([&] { return here.messages.size() == 1; }));
        co_await peer.send(message("second").substr(6));
        CHECK_AWAITED(co_await fixture.eventually([&] { return here.messages.size() == 2; }));
        CHECK(here.messages == std::vector<std::string>{"first", "second"});
    };
    fixture.run(scenario);
}

TEST_CASE("a protocol violation ends its stream and no other", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture);
    std::string answer;
    rpc::append_frame(answer, {rpc::FrameKind::answer, {}, 1, 0, 0, "unasked"});
    std::string damaged = message("damaged");
    damaged.back() = '!';
    const std::string bytes = GENERATE_COPY(std::string("GET / HTTP/1.1\r\n\r\n"), std::string(64, '\xff'),
                                            std::string(64, '\0'), answer, damaged);
    const auto scenario = [&]() -> awaitable<void> {
        http::test::RawClient peer(fixture.loop, here.where);
        const auto upgraded = co_await peer.ask(hello);
        CHECK(upgraded.status == 101);
        co_await peer.send(message("sound"));
        CHECK_AWAITED(co_await fixture.eventually([&] { return here.messages.size() == 1; }));
        co_await peer.send(bytes);
        CHECK_AWAITED(co_await peer.closed());
        CHECK(fixture.metric("bookstored_peer_streams_broken_total") == 1);
        CHECK(fixture.metric("bookstored_peer_streams") == 0);
        const auto next =
            co_await here.transport.call(here.where, echo, "next", fixture.in(base::seconds(15)));
        CHECK(next.value() == "next");
    };
    fixture.run(scenario);
}

TEST_CASE("streams that others open are counted, and one too many is closed", "[rpc][fault]") {
    LoopFixture fixture;
    auto limits = generous_limits();
    limits.streams_max = 2;
    Process here(fixture, "secret", limits);
    const auto scenario = [&]() -> awaitable<void> {
        http::test::RawClient first(fixture.loop, here.where), second(fixture.loop, here.where),
            third(fixture.loop, here.where);
        CHECK_AWAITED((co_await first.ask(hello)).status == 101);
        CHECK_AWAITED((co_await second.ask(hello)).status == 101);
        CHECK_AWAITED((co_await third.ask(hello)).status == 101);
        CHECK_AWAITED(co_await third.closed());
        CHECK(fixture.metric("bookstored_peer_streams_refused_total") == 1);
        co_await second.send(message("heard"));
        CHECK_AWAITED(co_await fixture.eventually([&] { return here.messages.size() == 1; }));

        first.socket().close();
        CHECK_AWAITED(
            co_await fixture.eventually([&] { return fixture.metric("bookstored_peer_streams") == 1; }));
        http::test::RawClient fourth(fixture.loop, here.where);
        CHECK_AWAITED((co_await fourth.ask(hello)).status == 101);
        co_await fourth.send(message("heard too"));
        CHECK_AWAITED(co_await fixture.eventually([&] { return here.messages.size() == 2; }));
    };
    fixture.run(scenario);
}

TEST_CASE("a peer that answers with noise loses its stream, and the calls on it", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture, "secret", impatient());
    const http::Router router({}, {});
    http::Server other(fixture.loop, *fixture.scheduler, router, {}, fixture.metrics);
    std::vector<net::Stream> taken;
    const auto make_noise = [&](net::Stream stream, std::string) {
        boost::asio::write(stream.socket(), boost::asio::buffer(std::string(100, 'n')));
        taken.push_back(std::move(stream));
    };
    other.on_upgrade("bookstored-peer/1", "secret", make_noise);
    const auto where = other.listen({"127.0.0.1", 0});
    const auto scenario = [&]() -> awaitable<void> {
        const auto answer = co_await here.transport.call(where, echo, "", fixture.in(base::seconds(15)));
        CHECK(answer.has_error());
        CHECK((answer.error() == Errc::connection_lost || answer.error() == Errc::unreachable));
        here.transport.close();
    };
    fixture.run(scenario);
}

TEST_CASE("a peer's bytes damaged at random never harm this process", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture);
    const std::uint64_t seed = base::random_seed();
    CAPTURE(seed);
    base::Random rng(seed);
    const auto scenario = [&]() -> awaitable<void> {
        for (int round = 0; round < 100; ++round) {
            std::string bytes;
            for (int n = 0; n < 4; ++n) {
                const auto kind = static_cast<rpc::FrameKind>(1 + rng.below(2));
                const auto method = static_cast<rpc::Method>(1 + rng.below(5));
                rpc::append_frame(bytes,
                                  {kind, method == never ? echo : method, rng.next(), rng.next(), 0, "text"});
            }
            bytes[rng.below(bytes.size())] = static_cast<char>(rng.below(256));
            http::test::RawClient peer(fixture.loop, here.where);
            const auto upgraded = co_await peer.ask(hello + bytes);
            REQUIRE(upgraded.status == 101);
        }
        CHECK_AWAITED(
            co_await fixture.eventually([&] { return fixture.metric("bookstored_peer_streams") == 0; }));
        const auto next =
            co_await here.transport.call(here.where, echo, "next", fixture.in(base::seconds(15)));
        CHECK(next.value() == "next");
    };
    fixture.run(scenario);
}

TEST_CASE("a transport may be destroyed while others call it", "[rpc][fault]") {
    LoopFixture fixture;
    Process here(fixture, "secret", impatient());
    auto there = std::make_unique<Process>(fixture);
    const auto where = there->where;
    const auto scenario = [&]() -> awaitable<void> {
        int ended = 0;
        for (int n = 0; n < 100; ++n) {
            const auto call = [&]() -> awaitable<void> {
                (void)co_await here.transport.call(where, echo, "x", fixture.in(base::seconds(15)));
                ++ended;
            };
            net::spawn(fixture.loop.get_executor(), "call", call);
        }
        CHECK_AWAITED(co_await fixture.eventually([&] { return ended > 0 || !here.states.empty(); }));
        there.reset();
        CHECK_AWAITED(co_await fixture.eventually([&] { return ended == 100; }));
    };
    fixture.run(scenario);
}

} // namespace fault_test
