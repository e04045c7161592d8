// Listening sockets and graceful shutdown.
#include <algorithm>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "unit/http/server_fixture.hpp"

namespace server_test {

using namespace bookstore;
using namespace bookstore::http::test;
using boost::asio::awaitable;
using boost::asio::ip::tcp;

namespace {

/// Takes every descriptor that this process may still open, and gives them back.
class NoDescriptors {
public:
    NoDescriptors() {
        ::getrlimit(RLIMIT_NOFILE, &before_);
        rlimit low = before_;
        low.rlim_cur = 256; // few enough to take them all
        REQUIRE(::setrlimit(RLIMIT_NOFILE, &low) == 0);
        for (int taken = ::open("/dev/null", O_RDONLY | O_CLOEXEC); taken >= 0; taken = ::dup(taken))
            taken_.push_back(taken);
        REQUIRE(errno == EMFILE);
    }
    ~NoDescriptors() {
        for (const int taken : taken_)
            ::close(taken);
        ::setrlimit(RLIMIT_NOFILE, &before_);
    }
    NoDescriptors(const NoDescriptors&) = delete;
    NoDescriptors& operator=(const NoDescriptors&) = delete;

    void give_back_one() {
        ::close(taken_.back());
        taken_.pop_back();
    }

private:
    rlimit before_{};
    std::vector<int> taken_;
};

/// Processor time of this process.
base::Duration cpu_time() {
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    const auto sum = [](timeval t) { return base::seconds(t.tv_sec) + std::chrono::microseconds(t.tv_usec); };
    return sum(usage.ru_utime) + sum(usage.ru_stime);
}

/// Repeats `listen` while its port is taken: a port that is free on one address may be in use on another.
template <class Listen>
auto with_free_port(Listen listen) {
    for (int attempts_left = 20;; --attempts_left) {
        try {
            return listen();
        } catch (const std::system_error& error) {
            if (error.code() != std::errc::address_in_use || attempts_left == 0) throw;
        }
    }
}

} // namespace

TEST_CASE("a server listens on IPv6, and there only", "[http][listener]") {
    ServerFixture shop;
    net::Endpoint six;
    const auto four = with_free_port([&] {
        six = shop.server.listen({"::1", 0});
        return shop.server.listen({"127.0.0.1", six.port});
    });
    CHECK(six.port != 0);
    CHECK(four.port == six.port);
    const auto scenario = [&]() -> awaitable<void> {
        for (const auto& where : {six, four}) {
            RawClient client(shop.loop, where);
            const auto answer = co_await client.ask(get_hello);
            CHECK(answer.body == "hello");
        }
    };
    shop.run(scenario);
}

TEST_CASE("a server with a host name listens on every local address, without resolving it",
          "[http][listener]") {
    ServerFixture shop;
    const auto named = with_free_port([&] { return shop.server.listen({"no-such-host.invalid", 0}); });
    CHECK(named.host == "no-such-host.invalid");
    const auto scenario = [&]() -> awaitable<void> {
        for (const std::string host : {"127.0.0.1", "127.0.1.1", "::1"}) {
            RawClient client(shop.loop, {host, named.port});
            const auto answer = co_await client.ask(get_hello);
            CHECK(answer.body == "hello");
        }
    };
    shop.run(scenario);
}

TEST_CASE("a server lists the addresses of its sockets", "[http][listener]") {
    ServerFixture shop;
    const auto named = with_free_port([&] { return shop.server.listen({"localhost", 0}); });
    const auto addresses = shop.server.addresses();
    CHECK(std::ranges::count(addresses, net::Endpoint{"127.0.0.1", named.port}) == 1);
    CHECK(std::ranges::count(addresses, net::Endpoint{"::1", named.port}) == 1);
    CHECK(std::ranges::count(addresses, shop.where) == 1);
}

TEST_CASE("a failure to listen names the address", "[http][listener]") {
    ServerFixture shop;
    CHECK_THROWS_WITH(shop.server.listen(shop.where), Catch::Contains(net::to_string(shop.where)));
    CHECK_THROWS_AS(shop.server.listen(shop.where), std::system_error);
    CHECK_THROWS_WITH(shop.server.listen({"192.0.2.1", 3211}), Catch::Contains("192.0.2.1:3211"));
    CHECK_THROWS_WITH(shop.server.listen({"taken.invalid", shop.where.port}),
                      Catch::Contains("taken.invalid:" + std::to_string(shop.where.port)));
}

TEST_CASE("a server takes over a listening socket", "[http][listener]") {
    ServerFixture shop;
    const int descriptor = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in any{};
    any.sin_family = AF_INET;
    any.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    REQUIRE(::bind(descriptor, reinterpret_cast<const sockaddr*>(&any), sizeof any) == 0);
    REQUIRE(::listen(descriptor, 16) == 0);
    const auto where = shop.server.adopt(descriptor);
    CHECK(where.host == "127.0.0.1");
    const auto scenario = [&]() -> awaitable<void> {
        RawClient client(shop.loop, where);
        const auto answer = co_await client.ask(get_hello);
        CHECK(answer.body == "hello");
    };
    shop.run(scenario);
}

TEST_CASE("only listening sockets are taken over", "[http][listener]") {
    ServerFixture shop;
    CHECK_THROWS_AS(shop.server.adopt(-1), std::system_error);
    const int file = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    CHECK_THROWS_AS(shop.server.adopt(file), std::system_error);
    ::close(file);
    const int silent = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK_THROWS_AS(shop.server.adopt(silent), std::system_error);
    ::close(silent);
}

TEST_CASE("without descriptors the server waits for some, and does not spin", "[http][listener]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto before = shop.connect();
        const auto served = co_await before.ask(get_hello);
        CHECK(served.body == "hello");
        const auto waiting_costs = [&]() -> awaitable<base::Duration> { // processor time
            const auto began = shop.scheduler->now();
            const auto cpu_began = cpu_time();
            const auto over = [&]() -> bool {
                return shop.scheduler->now() - began > base::milliseconds(300);
            };
            const bool waited = co_await shop.eventually(over);
            co_return waited ? cpu_time() - cpu_began : base::Duration(base::seconds(1'000));
        };
        const auto usual = co_await waiting_costs();
        CHECK(usual < base::seconds(1'000));

        std::optional<NoDescriptors> none(std::in_place);
        none->give_back_one();
        auto waiting = shop.connect(); // into the kernel's queue, with the last descriptor
        co_await waiting.send(get_hello);
        const auto without = co_await waiting_costs();
        const auto connections = shop.server.connections();
        const auto meanwhile = co_await before.ask(get_hello);

        none->give_back_one();
        const auto late = co_await waiting.answer();
        none.reset();
        // Not before: a sanitizer that sees an expression for the first time looks at memory through a pipe.
        CHECK(without < 3 * usual + base::milliseconds(100));
        CHECK(connections == 1);
        CHECK(meanwhile.body == "hello");
        CHECK(late.body == "hello");
    };
    shop.run(scenario);
}

TEST_CASE("draining closes idle connections and lets requests end", "[http][drain]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto idle = shop.connect();
        const auto greeted = co_await idle.ask(get_hello);
        CHECK(greeted.status == 200);
        auto busy = shop.connect();
        co_await busy.send(post_wait);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.waiting == 1; }));

        shop.server.drain();
        CHECK_AWAITED(co_await idle.closed());
        shop.release.open();
        const auto last = co_await busy.answer();
        CHECK(last.body == "waited");
        CHECK(last.header("Connection") == "close");
        CHECK_AWAITED(co_await busy.closed());
        busy.socket().close();
        co_await shop.server.drained(shop.in(base::seconds(15)));
        CHECK(shop.server.connections() == 0);
    };
    shop.run(scenario);
}

TEST_CASE("a draining server takes no connection", "[http][drain]") {
    ServerFixture shop;
    shop.server.drain();
    CHECK_THROWS_AS(shop.connect(), boost::system::system_error);
}

TEST_CASE("a request that crosses the end of its connection is answered", "[http][drain]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto first = co_await client.ask(get_hello);
        CHECK(first.status == 200);
        // Written and drained in one turn of the loop: the server has not seen the bytes when it begins to
        // drain.
        boost::asio::write(client.socket(), boost::asio::buffer(get_hello));
        shop.server.drain();
        const auto last = co_await client.answer();
        CHECK(last.body == "hello");
        CHECK(last.header("Connection") == "close");
    };
    shop.run(scenario);
}

TEST_CASE("an idle connection still serves a request soon after draining began", "[http][drain]") {
    http::Limits limits;
    limits.drain_idle_time = base::seconds(60); // far longer than what follows takes
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto proxy = shop.connect();
        CHECK_AWAITED((co_await proxy.ask(get_hello)).status == 200);
        shop.server.drain();
        co_await net::sleep_until(*shop.scheduler, shop.in(base::milliseconds(20)));
        const auto last = co_await proxy.ask(post_echo);
        CHECK(last.body == "body");
        CHECK(last.header("Connection") == "close");
        CHECK_AWAITED(co_await proxy.closed());
    };
    shop.run(scenario);
}

TEST_CASE("a drained server may listen again", "[http][drain]") {
    ServerFixture shop;
    shop.server.drain();
    const auto scenario = [&]() -> awaitable<void> {
        co_await shop.server.drained(shop.in(base::seconds(15)));
        shop.server.listen(shop.where, http::Server::Port::shared);
        auto client = shop.connect();
        for (int i = 0; i < 2; ++i) {
            const auto answer = co_await client.ask(get_hello);
            CHECK(answer.body == "hello");
            CHECK(answer.header("Connection").empty());
        }
    };
    shop.run(scenario);
}

TEST_CASE("a connection that the kernel has accepted is served by a draining server", "[http][drain]") {
    ServerFixture shop;
    auto client = shop.connect(); // the loop has not run since: the server has not seen it
    shop.server.drain();
    const auto scenario = [&]() -> awaitable<void> {
        const auto answer = co_await client.ask(get_hello);
        CHECK(answer.body == "hello");
        CHECK(answer.header("Connection") == "close");
    };
    shop.run(scenario);
}

TEST_CASE("draining ends at its deadline, even with requests in progress", "[http][drain]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto busy = shop.connect();
        co_await busy.send(post_wait);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.waiting == 1; }));
        shop.server.drain();
        const auto deadline = shop.in(base::milliseconds(30));
        co_await shop.server.drained(deadline);
        CHECK(shop.scheduler->now() >= deadline);
        const auto cut = co_await busy.answer();
        CHECK(cut.status == 0);
        shop.release.open();
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
    };
    shop.run(scenario);
}

TEST_CASE("a server without connections drains at once", "[http][drain]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        shop.server.drain();
        co_await shop.server.drained(shop.in(base::seconds(3'600)));
    };
    shop.run(scenario);
}

TEST_CASE("a server may be destroyed with active sessions", "[http][drain]") {
    LoopFixture fixture;
    const http::Handler hello = [](http::Request) { return http::text_response("hello"); };
    const http::Router router({{http::Verb::get, "/hello", hello}}, {});
    auto server = std::make_unique<http::Server>(fixture.loop, *fixture.scheduler, router, http::Limits{},
                                                 fixture.metrics);
    const auto where = server->listen({"127.0.0.1", 0});
    const auto scenario = [&]() -> awaitable<void> {
        RawClient idle(fixture.loop, where);
        const auto greeted = co_await idle.ask(get_hello);
        CHECK(greeted.status == 200);
        RawClient half(fixture.loop, where);
        co_await half.send(get_hello.substr(0, 10));
        CHECK_AWAITED(co_await fixture.eventually([&] { return server->connections() == 2; }));
        server.reset();
        const auto cut = co_await half.answer();
        CHECK(cut.status == 0);
    };
    fixture.run(scenario);
}

} // namespace server_test
