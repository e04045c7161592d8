// Every limit is reached, and hostile input harms nobody but its sender.
#include <bookstore/platform/base/random.hpp>

#include "unit/http/server_fixture.hpp"

namespace limits_test {

using namespace bookstore;
using namespace bookstore::http::test;
using base::milliseconds;
using boost::asio::awaitable;

namespace {

/// Short times, so that what is cut off is cut off soon.
http::Limits short_limits() {
    http::Limits limits;
    limits.header_bytes_max = 1'024;
    limits.body_bytes_max = 2'048;
    return limits;
}

/// The one problem that `request` meets, after which the server ends the connection.
awaitable<void> meets(ServerFixture& shop, std::string request, int status) {
    auto client = shop.connect();
    const auto answer = co_await client.ask(std::move(request));
    CHECK(answer.status == status);
    CHECK(answer.header("Content-Type") == "application/problem+json");
    CHECK(answer.header("Connection") == "close");
    CHECK(answer.body.find("\"status\": " + std::to_string(status)) != std::string::npos);
    CHECK_AWAITED(co_await client.closed());
}

} // namespace

TEST_CASE("a header over the limit is refused", "[http][limits]") {
    ServerFixture shop(short_limits());
    const auto scenario = [&]() -> awaitable<void> {
        const std::string filler(1'000, 'f');
        co_await meets(shop, "GET /hello HTTP/1.1\r\nHost: shop\r\nX: " + filler + "\r\n\r\n", 431);
        co_await meets(
            shop, "GET /" + filler + " HTTP/1.1\r\nHost: shop\r\nX: " + filler.substr(500) + "\r\n\r\n", 431);
        co_await meets(shop, "GET /" + filler + filler, 431);
        CHECK(shop.rejected("header_bytes") == 3);
        auto client = shop.connect();
        CHECK_AWAITED((co_await client.ask("GET /hello HTTP/1.1\r\nHost: shop\r\nX: " + filler.substr(100) +
                                           "\r\n\r\n"))
                          .status == 200);
    };
    shop.run(scenario);
}

TEST_CASE("a header over the limit is refused when it comes in small pieces", "[http][limits]") {
    ServerFixture shop(short_limits());
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        co_await client.send("GET /hello HTTP/1.1\r\nHost: shop\r\n");
        for (int field = 0; field < 40; ++field) {
            co_await client.send("Field-" + std::to_string(field) + ": 0123456789012345678901234567890\r\n");
            co_await net::sleep_until(*shop.scheduler, shop.scheduler->now()); // lets the server look at it
        }
        CHECK_AWAITED((co_await client.answer()).status == 431);
    };
    shop.run(scenario);
}

TEST_CASE("a body over the limit is refused, announced or not", "[http][limits]") {
    ServerFixture shop(short_limits());
    const auto scenario = [&]() -> awaitable<void> {
        const std::string body(2'049, 'b');
        co_await meets(shop, post_head + "Content-Length: 2049\r\n\r\n", 413);
        co_await meets(shop, post_head + "Content-Length: 2049\r\n\r\n" + body, 413);
        co_await meets(shop, post_head + "Content-Length: 18446744073709551615\r\n\r\n", 413);
        co_await meets(shop, post_head + "Transfer-Encoding: chunked\r\n\r\n801\r\n" + body + "\r\n0\r\n\r\n",
                       413);
        co_await meets(shop,
                       post_head + "Transfer-Encoding: chunked\r\n\r\n400\r\n" + body.substr(0, 1'024) +
                           "\r\n401\r\n",
                       413);
        CHECK(shop.rejected("body_bytes") == 5);
        auto client = shop.connect();
        const auto largest = body.substr(1);
        const auto answer = co_await client.ask(post_head + "Content-Length: 2048\r\n\r\n" + largest);
        CHECK(answer.body == largest);
    };
    shop.run(scenario);
}

TEST_CASE("a client that has sent more than the server reads still gets its refusal", "[http][limits]") {
    ServerFixture shop(short_limits());
    const auto scenario = [&]() -> awaitable<void> {
        co_await meets(shop, post_head + "Content-Length: 500000\r\n\r\n" + std::string(500'000, 'b'), 413);
    };
    shop.run(scenario);
}

TEST_CASE("an incomplete header is refused after its time limit", "[http][limits]") {
    auto limits = short_limits();
    limits.header_time = milliseconds(500); // far longer than a whole request takes
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        co_await meets(shop, "GET /hello HTTP/1.1\r\nHost: sh", 408);
        auto second = shop.connect(); // the time counts anew for each request, and from its first byte
        CHECK_AWAITED((co_await second.ask(get_hello)).status == 200);
        CHECK_AWAITED((co_await second.ask("GET")).status == 408);
        CHECK(shop.rejected("header_time") == 2);
    };
    shop.run(scenario);
}

TEST_CASE("an incomplete body is refused after its time limit", "[http][limits]") {
    auto limits = short_limits();
    limits.body_time = milliseconds(40);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        co_await meets(shop, post_head + "Content-Length: 10\r\n\r\nhalf", 408);
        CHECK(shop.rejected("body_time") == 1);
    };
    shop.run(scenario);
}

TEST_CASE("an idle connection is closed without a response", "[http][limits]") {
    auto limits = short_limits();
    limits.idle_time = milliseconds(500); // far longer than a request takes to come
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto fresh = shop.connect();
        CHECK_AWAITED(co_await fresh.closed());
        auto used = shop.connect();
        CHECK_AWAITED((co_await used.ask(get_hello)).status == 200);
        CHECK_AWAITED(co_await used.closed());
        CHECK_THAT(shop.metrics.expose(), Catch::Contains("bookstored_http_closed_idle_total 2\n"));
    };
    shop.run(scenario);
}

TEST_CASE("a request that comes at the very end of the idle time is answered", "[http][limits]") {
    auto limits = short_limits();
    limits.idle_time = milliseconds(200);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        CHECK_AWAITED((co_await client.ask(get_hello)).status == 200);
        // One turn of the loop has both: the client's request, and after it the server's look at who is idle.
        const auto send = shop.scheduler->after(
            milliseconds(0), [&] { boost::asio::write(client.socket(), boost::asio::buffer(get_hello)); });
        for (const auto end = shop.in(2 * limits.idle_time); shop.scheduler->now() < end;) {
        }
        const auto last = co_await client.answer();
        CHECK(last.body == "hello");
        CHECK(last.header("Connection") == "close");
    };
    shop.run(scenario);
}

TEST_CASE("a request whose handler takes too long gets 503", "[http][limits]") {
    auto limits = short_limits();
    limits.request_time = milliseconds(40);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto began = shop.scheduler->now();
        const auto answer = co_await client.ask(post_wait + get_hello);
        CHECK(shop.scheduler->now() - began >= milliseconds(40));
        CHECK(answer.status == 503);
        CHECK(answer.header("Retry-After") == "1");
        CHECK(answer.header("Connection") == "close");
        CHECK(shop.server.connections() == 1); // it counts for as long as its handler runs
        shop.release.open();
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
        CHECK(shop.rejected("request_time") == 1);
    };
    shop.run(scenario);
}

TEST_CASE("a client that does not read its answer is cut off", "[http][limits]") {
    auto limits = short_limits();
    limits.write_time = milliseconds(40);
    limits.write_rate_min = 1u << 30;
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        co_await client.send("GET /large HTTP/1.1\r\nHost: shop\r\n\r\n");
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.rejected("write_time") == 1; }));
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
    };
    shop.run(scenario);
}

namespace {

const std::string get_large = "GET /large HTTP/1.1\r\nHost: shop\r\n\r\n"; // 16 MiB, more than sockets take

/// Clients that ask for large answers and read nothing.
awaitable<std::vector<RawClient>> lazy_readers(ServerFixture& shop, int count) {
    std::vector<RawClient> readers;
    for (int n = 0; n < count; ++n) {
        readers.push_back(shop.connect());
        co_await readers.back().send(get_large);
    }
    co_return readers;
}

} // namespace

TEST_CASE("clients that do not read large answers cannot take all memory", "[http][limits]") {
    auto limits = short_limits();
    limits.unsent_bytes_max = 64u << 20;
    limits.evict_after = base::seconds(600);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        const auto readers = co_await lazy_readers(shop, 10);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.rejected("unsent_bytes") == 6; }));
        CHECK(shop.has_reached("unsent_bytes"));
        auto other = shop.connect();
        CHECK_AWAITED((co_await other.ask(get_hello)).status == 200);
        const auto refusal = co_await other.ask(get_large);
        CHECK(refusal.status == 503);
        CHECK(refusal.header("Retry-After") == "1");
        CHECK(shop.rejected("evicted") == 0);
    };
    shop.run(scenario);
}

TEST_CASE("a client that reads its large response replaces one that does not", "[http][limits]") {
    auto limits = short_limits();
    limits.unsent_bytes_max = 64u << 20;
    limits.evict_after = {};
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        const auto readers = co_await lazy_readers(shop, 10);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.rejected("evicted") == 6; }));
        auto other = shop.connect();
        const auto answer = co_await other.ask(get_large);
        CHECK(answer.body.size() == shop.large_bytes);
        CHECK(shop.rejected("evicted") == 7);
        CHECK(shop.rejected("unsent_bytes") == 0);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 4; }));
    };
    shop.run(scenario);
}

TEST_CASE("a connection over the limit gets 503 with Retry-After", "[http][limits]") {
    auto limits = short_limits();
    limits.connections_max = 2;
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto first = shop.connect();
        auto second = shop.connect();
        CHECK_AWAITED((co_await first.ask(get_hello)).status == 200);
        CHECK_AWAITED((co_await second.ask(get_hello)).status == 200);
        auto third = shop.connect();
        const auto refusal = co_await third.ask(get_hello);
        CHECK(refusal.status == 503);
        CHECK(refusal.header("Retry-After") == "1");
        CHECK(refusal.header("Connection") == "close");
        CHECK_AWAITED(co_await third.closed());
        CHECK(shop.rejected("connections") == 1);
        CHECK(shop.has_reached("connections"));
        CHECK_AWAITED((co_await first.ask(get_hello)).status == 200);

        second.socket().close();
        third.socket().close();
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 1; }));
        auto fourth = shop.connect();
        CHECK_AWAITED((co_await fourth.ask(get_hello)).status == 200);
    };
    shop.run(scenario);
}

TEST_CASE("a server that is full still answers health checks, one for a connection", "[http][limits]") {
    auto limits = short_limits();
    limits.connections_max = 1;
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto first = shop.connect();
        CHECK_AWAITED((co_await first.ask(get_hello)).status == 200);
        auto check = shop.connect();
        const auto healthy = co_await check.ask("GET /health HTTP/1.1\r\nHost: shop\r\n\r\n");
        CHECK(healthy.status == 200);
        CHECK(healthy.header("Connection") == "close");
        CHECK_AWAITED(co_await check.closed());
        CHECK(shop.rejected("connections") == 0);
    };
    shop.run(scenario);
}

TEST_CASE("clients that fill the reserve do not lock out health checks", "[http][limits]") {
    const std::string unfinished = GENERATE(as<std::string>(), "", "GET /hello HTTP/1.1\r\nHo",
                                            "POST /wait HTTP/1.1\r\nHost: shop\r\nContent-Length: 9\r\n\r\n");
    http::Limits limits;
    limits.connections_max = 1;
    limits.reserve_max = 2;
    limits.reserve_time = limits.evict_after = base::seconds(600);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        const std::string get_health = "GET /health HTTP/1.1\r\nHost: shop\r\n\r\n";
        auto regular = shop.connect();
        auto oldest = shop.connect();
        auto younger = shop.connect();
        co_await oldest.send(unfinished);
        CHECK_AWAITED((co_await regular.ask(get_hello)).status == 200);

        auto check = shop.connect();
        CHECK_AWAITED((co_await check.ask(get_health)).status == 200);
        CHECK_AWAITED((co_await oldest.answer()).status == 503);
        CHECK_AWAITED(co_await oldest.closed());
        CHECK_AWAITED((co_await younger.ask(get_health)).status == 200);
        CHECK_AWAITED((co_await regular.ask(get_hello)).status == 200);
        CHECK(shop.rejected("connections") == 1);
    };
    shop.run(scenario);
}

TEST_CASE("connections in the reserve do not count towards the limit", "[http][limits]") {
    http::Limits limits;
    limits.connections_max = 1;
    limits.reserve_time = limits.evict_after = base::seconds(600);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto regular = shop.connect();
        const auto silent = shop.connect();
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 2; }));
        regular.socket().close();
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 1; }));
        auto next = shop.connect();
        CHECK_AWAITED((co_await next.ask(get_hello)).status == 200);
    };
    shop.run(scenario);
}

TEST_CASE("after the limit is lowered, health checks pass and idle clients are evicted", "[http][limits]") {
    http::Limits limits;
    limits.closing_max = limits.reserve_max = 1;
    limits.evict_after = {};
    limits.reserve_time = base::seconds(600);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        std::vector<RawClient> idle;
        for (int n = 0; n < 5; ++n)
            idle.push_back(shop.connect());
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 5; }));
        limits.connections_max = 1;
        shop.server.set_limits(limits);

        auto check = shop.connect();
        const auto healthy = co_await check.ask("GET /health HTTP/1.1\r\nHost: shop\r\n\r\n");
        CHECK(healthy.status == 200);
        CHECK(healthy.header("Connection") == "close");
        CHECK(shop.rejected("evicted") == 1);
    };
    shop.run(scenario);
}

TEST_CASE("the reserve is bounded, and a connection holds its place for a short time", "[http][limits]") {
    auto limits = short_limits();
    limits.connections_max = 1;
    limits.reserve_max = 8;
    limits.reserve_time = milliseconds(40);
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        std::vector<RawClient> clients;
        for (int n = 0; n < 100; ++n)
            clients.push_back(shop.connect());
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.rejected("connections") >= 91; }));
        CHECK(shop.server.connections() <= 9);
        // Those in the reserve that ask for nothing are told 503 when their time is over.
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.rejected("connections") == 99; }));
    };
    shop.run(scenario);
}

TEST_CASE("a full server evicts the client that has kept it waiting for longest", "[http][limits]") {
    auto limits = short_limits();
    limits.connections_max = 3;
    limits.evict_after = base::seconds(1); // far longer than what follows takes
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto slow = shop.connect();
        co_await slow.send("GET /hello HTTP/1.1\r\nHo"); // and no more
        auto idle = shop.connect();
        CHECK_AWAITED((co_await idle.ask(get_hello)).status == 200);
        auto busy = shop.connect();
        co_await busy.send(post_wait);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.waiting == 1; }));
        co_await net::sleep_until(*shop.scheduler, shop.in(limits.evict_after));

        auto first = shop.connect();
        CHECK_AWAITED((co_await first.ask(get_hello)).status == 200);
        CHECK_AWAITED(co_await slow.closed());
        auto second = shop.connect();
        CHECK_AWAITED((co_await second.ask(get_hello)).status == 200);
        CHECK_AWAITED(co_await idle.closed());
        CHECK(shop.rejected("evicted") == 2);

        // One is being served and two have not kept anybody waiting for long.
        auto third = shop.connect();
        CHECK_AWAITED((co_await third.ask(get_hello)).status == 503);
        CHECK_AWAITED((co_await first.ask(get_hello)).status == 200);
        shop.release.open();
        CHECK_AWAITED((co_await busy.answer()).status == 200);
    };
    shop.run(scenario);
}

TEST_CASE("a connection beyond the reserve gets 503 before it asks", "[http][limits]") {
    auto limits = short_limits();
    limits.connections_max = 1;
    limits.reserve_max = 0;
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto first = shop.connect();
        CHECK_AWAITED((co_await first.ask(get_hello)).status == 200);
        auto second = shop.connect();
        const auto refusal = co_await second.answer();
        CHECK(refusal.status == 503);
        CHECK(refusal.header("Retry-After") == "1");
        CHECK_AWAITED(co_await second.closed());
    };
    shop.run(scenario);
}

TEST_CASE("a large response must be read at the minimum rate", "[http][limits]") {
    auto limits = short_limits();
    limits.write_time = milliseconds(40);
    limits.write_rate_min = 1u << 30;
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        co_await client.send("GET /large HTTP/1.1\r\nHost: shop\r\n\r\n");
        std::string little(16'384, '\0');
        while (shop.rejected("write_time") == 0) { // and reads on: all of it would take some seconds
            const auto bytes = co_await client.socket().async_read_some(boost::asio::buffer(little),
                                                                        boost::asio::use_awaitable);
            REQUIRE(bytes > 0);
            co_await net::sleep_until(*shop.scheduler, shop.in(milliseconds(5)));
        }
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
    };
    shop.run(scenario);
}

TEST_CASE("malformed requests are refused, and the connection closed", "[http][hostile]") {
    ServerFixture shop;
    const std::string request = GENERATE(
        as<std::string>(), "\r\n \r\n\r\n", "nonsense\r\n\r\n", "GET\r\n\r\n", "GET /hello\r\n\r\n",
        "GET /hello HTTP/2.0\r\nHost: shop\r\n\r\n", "GET /hello HTTP/1.1\nHost: shop\n\n\r\n\r\n",
        "GET  /hello HTTP/1.1\r\nHost: shop\r\n\r\n", "GET hello HTTP/1.1\r\nHost: shop\r\n\r\n",
        "GET /he%zzo HTTP/1.1\r\nHost: shop\r\n\r\n", "GET /he%00o HTTP/1.1\r\nHost: shop\r\n\r\n",
        "GET /hello#part HTTP/1.1\r\nHost: shop\r\n\r\n", "GET * HTTP/1.1\r\nHost: shop\r\n\r\n",
        "GET /hello HTTP/1.1\r\n\r\n", "GET /hello HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
        "GET /hello HTTP/1.1\r\nHost : shop\r\n\r\n", "GET /hello HTTP/1.1\r\n: value\r\nHost: shop\r\n\r\n",
        "GET /hello HTTP/1.1\r\nHost: shop\r\nX\r\n\r\n",
        "\x16\x03\x01\x02\x01\x01\xfc\x03\x03 a TLS client hello\r\n\r\n");
    CAPTURE(request);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask(request);
        CHECK(answer.status == 400);
        CHECK(answer.header("Content-Type") == "application/problem+json");
        CHECK_AWAITED(co_await client.closed());
        CHECK(shop.rejected("malformed") == 1);
    };
    shop.run(scenario);
}

TEST_CASE("a request with ambiguous framing is refused", "[http][hostile]") {
    ServerFixture shop;
    const std::string framing = GENERATE(
        as<std::string>(), "Content-Length: 5\r\nContent-Length: 6\r\n",
        "Content-Length: 5\r\nContent-Length: 5\r\n", "Content-Length: 5, 5\r\n", "Content-Length: 5, 6\r\n",
        "Content-Length: -1\r\n", "Content-Length: +5\r\n", "Content-Length: 0x5\r\n",
        "Content-Length: 5 5\r\n", "Content-Length: \r\n", "Content-Length: 99999999999999999999999999\r\n",
        "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n",
        "Transfer-Encoding: chunked\r\nContent-Length: 5\r\n", "Transfer-Encoding: chunked, identity\r\n",
        "Transfer-Encoding: gzip, chunked\r\n", "Transfer-Encoding: gzip\r\n",
        "Transfer-Encoding: xchunked\r\n", "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n",
        "Transfer-Encoding: \"chunked\"\r\n",
        "Transfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n");
    CAPTURE(framing);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer =
            co_await client.ask(post_head + framing + "\r\n0\r\n\r\nGET /items/smuggled HTTP/1.1\r\n\r\n");
        CHECK(answer.status == 400);
        CHECK_AWAITED(co_await client.closed());
    };
    shop.run(scenario);
}

TEST_CASE("HTTP/1.0 has no transfer codings", "[http][hostile]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer =
            co_await client.ask("POST /echo HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n");
        CHECK(answer.status == 400);
    };
    shop.run(scenario);
}

TEST_CASE("damaged chunks are refused", "[http][hostile]") {
    ServerFixture shop;
    const std::string chunks = GENERATE(
        as<std::string>(), "x\r\nhello\r\n0\r\n\r\n", "5\r\nhelloxx0\r\n\r\n", "-5\r\nhello\r\n0\r\n\r\n",
        "ffffffffffffffffff\r\nhello\r\n0\r\n\r\n", "5 hello\r\n0\r\n\r\n", "5;\r\nhello\r\n0\r\n\r\n");
    CAPTURE(chunks);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask(post_head + "Transfer-Encoding: chunked\r\n\r\n" + chunks);
        CHECK((answer.status == 400 || answer.status == 413));
        CHECK_AWAITED(co_await client.closed());
    };
    shop.run(scenario);
}

TEST_CASE("a chunk's line without end is refused", "[http][hostile]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask(post_head + "Transfer-Encoding: chunked\r\n\r\n5;" +
                                                std::string(80'000, 'x'));
        CHECK(answer.status == 400);
    };
    shop.run(scenario);
}

TEST_CASE("a client that disconnects in the middle ends only its own connection", "[http][hostile]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        const std::string request = post_head + "Content-Length: 5\r\n\r\nhello";
        for (std::size_t cut = 1; cut < request.size(); ++cut) {
            auto client = shop.connect();
            co_await client.send(request.substr(0, cut));
            if (cut % 2 == 0)
                client.socket().set_option(boost::asio::socket_base::linger(true, 0)); // a reset
            client.socket().close();
        }
        auto waiting = shop.connect();
        co_await waiting.send(post_wait);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.waiting == 1; }));
        waiting.socket().set_option(boost::asio::socket_base::linger(true, 0));
        waiting.socket().close();
        shop.release.open();
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
        auto next = shop.connect();
        CHECK_AWAITED((co_await next.ask(get_hello)).status == 200);
    };
    shop.run(scenario);
}

TEST_CASE("a request damaged at random never harms the server", "[http][hostile]") {
    http::Limits limits;
    limits.header_bytes_max = 512;
    limits.header_time = limits.body_time = limits.idle_time = base::milliseconds(500);
    ServerFixture shop(limits);
    const std::uint64_t seed = base::random_seed();
    CAPTURE(seed);
    base::Random rng(seed);
    const std::vector<std::string> good{
        get_hello, post_head + "Content-Length: 5\r\n\r\nhello",
        post_head + "Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\nT: x\r\n\r\n",
        "GET /items/7?q=a%20b HTTP/1.1\r\nHost: shop\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n"};
    const auto scenario = [&]() -> awaitable<void> {
        for (int round = 0; round < 300; ++round) {
            std::string bytes = good[rng.below(good.size())] + good[rng.below(good.size())];
            for (std::uint64_t damage = rng.below(4); damage > 0; --damage) {
                const auto at = rng.below(bytes.size());
                switch (rng.below(3)) {
                case 0:
                    bytes[at] = static_cast<char>(rng.below(256));
                    break;
                case 1:
                    bytes.erase(at, 1 + rng.below(8));
                    break;
                default:
                    bytes.insert(at, bytes.substr(rng.below(bytes.size()), rng.below(16)));
                }
            }
            auto client = shop.connect();
            co_await client.send(bytes);
            client.socket().shutdown(boost::asio::socket_base::shutdown_send);
            const auto answer = co_await client.answer();
            REQUIRE(answer.status < 500);
        }
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
        auto next = shop.connect();
        CHECK_AWAITED((co_await next.ask(get_hello)).status == 200);
    };
    shop.run(scenario, base::seconds(60));
}

} // namespace limits_test
