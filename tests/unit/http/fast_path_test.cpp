// Cached responses and pipelined requests: the same bytes, order and limits as without the cache, and no
// allocation.
#include <cstdlib>
#include <new>

#include <boost/asio/write.hpp>

#include "unit/http/server_fixture.hpp"

namespace {

bool counting = false;
std::size_t allocations = 0; ///< by operator new while `counting`

} // namespace

// ThreadSanitizer has an operator new of its own, and then nothing is counted.
#if !defined(__has_feature)
#define __has_feature(feature) 0
#endif
#if !__has_feature(thread_sanitizer)
void* operator new(std::size_t bytes) {
    allocations += counting ? 1 : 0;
    if (void* memory = std::malloc(bytes)) return memory;
    throw std::bad_alloc();
}
void* operator new(std::size_t bytes, const std::nothrow_t&) noexcept {
    allocations += counting ? 1 : 0;
    return std::malloc(bytes);
}
void operator delete(void* memory) noexcept {
    std::free(memory);
}
void operator delete(void* memory, std::size_t) noexcept {
    std::free(memory);
}
#endif

namespace fast_path_test {

using namespace bookstore;
using namespace bookstore::http::test;
using boost::asio::awaitable;

namespace {

const std::string post_keep = "POST /keep HTTP/1.1\r\nHost: shop\r\nContent-Length: 0\r\n\r\n";
const std::string unusual_hello = "GET /hello HTTP/1.1\r\nHost: shop\r\nX-Unusual: yes\r\n\r\n";

std::string times(int count, const std::string& text) {
    std::string all;
    for (int n = 0; n < count; ++n)
        all += text;
    return all;
}

std::vector<RawClient> connected(ServerFixture& shop, int count) {
    std::vector<RawClient> clients;
    for (int n = 0; n < count; ++n)
        clients.push_back(shop.connect());
    return clients;
}

} // namespace

TEST_CASE("a cached response equals the route's, byte for byte", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::on);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        auto cached = co_await client.bytes_for(get_hello);
        CHECK(shop.cached == 1);
        auto routed = co_await client.bytes_for(unusual_hello);
        CHECK(shop.cached == 1);
        CHECK(cached.find("Date: ") != std::string::npos);
        CHECK(without_date(cached) == without_date(routed));
    };
    shop.run(scenario);
}

TEST_CASE("pipelined requests are answered in order, cached or not", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::on);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const std::string item = "GET /items/7?q=x HTTP/1.1\r\nHost: shop\r\n\r\n";
        co_await client.send(times(20, get_hello + item + get_hello + get_hello + post_echo));
        for (int round = 0; round < 20; ++round)
            for (const char* expected : {"hello", "7|x", "hello", "hello", "body"})
                CHECK_AWAITED((co_await client.answer()).body == expected);
        CHECK(shop.cached == 60);
        co_await client.ask(unusual_hello);
        CHECK(shop.metric("bookstored_http_requests_total{code=\"2xx\"}") >= 100);
    };
    shop.run(scenario);
}

TEST_CASE("a request may come in any pieces", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::on);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        auto other = shop.connect();
        for (std::size_t at = 0; at <= get_hello.size(); ++at) {
            co_await client.send(get_hello.substr(0, at));
            CHECK_AWAITED((co_await other.ask(get_hello)).body ==
                          "hello"); // so the server has seen the piece
            CHECK_AWAITED((co_await client.ask(get_hello.substr(at) + get_hello)).body == "hello");
            CHECK_AWAITED((co_await client.answer()).body == "hello");
        }
    };
    shop.run(scenario);
}

TEST_CASE("cached responses wait for a slow client", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::on);
    shop.greeting = std::string(256u << 10, 'x');
    const auto scenario = [&]() -> awaitable<void> {
        auto patient = shop.connect();
        co_await patient.send(times(64, get_hello));
        for (int n = 0; n < 64; ++n)
            CHECK_AWAITED((co_await patient.answer()).body.size() == shop.greeting.size());
    };
    shop.run(scenario);
}

TEST_CASE("a client that never reads cached responses is cut off", "[http][fast]") {
    http::Limits limits;
    limits.write_time = base::milliseconds(200);
    limits.write_rate_min = 64u << 20;
    ServerFixture shop(limits, ServerFixture::Cache::on);
    shop.greeting = std::string(256u << 10, 'x');
    const auto scenario = [&]() -> awaitable<void> {
        auto silent = shop.connect();
        co_await silent.send(times(64, get_hello));
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.rejected("write_time") == 1; }));
    };
    shop.run(scenario);
}

TEST_CASE("cached responses are counted before the next request can read the metrics", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::on);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        co_await client.send(times(10, get_hello));
        for (int n = 0; n < 10; ++n)
            co_await client.answer();
        co_await client.ask(post_echo);
        co_await client.ask("GET /health HTTP/1.1\r\nHost: shop\r\nX-Unusual: yes\r\n\r\n");
        CHECK(shop.cached == 10);
        CHECK(shop.metric("bookstored_http_requests_total{code=\"2xx\"}") >= 11);
        CHECK(shop.metric("bookstored_http_request_seconds_count") >= 11);
    };
    shop.run(scenario);
}

TEST_CASE("requests that have queued are still answered from the cache", "[http][fast][scheduler]") {
    http::Limits limits;
    limits.request_time = base::seconds(60);
    ServerFixture shop(limits, ServerFixture::Cache::on);
    const auto scenario = [&]() -> awaitable<void> {
        auto busy = connected(shop, 8);
        auto plain = shop.connect();
        for (auto& client : busy)
            co_await client.send(times(4, "GET /work HTTP/1.1\r\nHost: shop\r\n\r\n"));
        co_await plain.send(times(200, get_hello));
        for (int n = 0; n < 200; ++n)
            CHECK_AWAITED((co_await plain.answer()).body == "hello");
        for (auto& client : busy)
            for (int n = 0; n < 4; ++n)
                CHECK_AWAITED((co_await client.answer()).body == "worked");
        CHECK(shop.cached > 190); // not one that came in two pieces
        CHECK(shop.rejected("queue_time") == 0);
    };
    shop.run(scenario);
}

TEST_CASE("a cached response that has queued for too long is refused", "[http][fast][scheduler]") {
    http::Limits limits;
    limits.request_time = base::milliseconds(60); // a third of it is four turns of work
    ServerFixture shop(limits, ServerFixture::Cache::on);
    const auto scenario = [&]() -> awaitable<void> {
        auto busy = connected(shop, 12);
        auto plain = shop.connect();
        for (auto& client : busy)
            co_await client.send("GET /work HTTP/1.1\r\nHost: shop\r\n\r\n");
        co_await plain.send(get_hello);
        const auto answer = co_await plain.answer();
        CHECK((answer.status == 503) == (shop.cached == 0));
        CHECK_AWAITED((co_await plain.ask(get_hello)).status != 0); // the connection is kept
    };
    shop.run(scenario);
}

TEST_CASE("neither a cached response nor the way to a handler allocates", "[http][fast]") {
    LoopFixture fixture;
    const auto empty = [](http::Request&, http::Responder responder) {
        std::move(responder).send({204, "", {}, ""});
    };
    const http::Router router({{http::Verb::post, "/v1/orders", empty}}, {"secret", {}});
    http::Server server(fixture.loop, *fixture.scheduler, router, {}, fixture.metrics);
    const std::string head = http::prepare_head(http::text_response("hello"));
    server.set_cached_responder([&head](std::string_view, std::string_view, base::TimePoint,
                                        std::string_view common, std::string& out) {
        http::append_prepared_head(out, head, common);
        out += "hello";
        return 200;
    });
    RawClient client(fixture.loop, server.listen({"127.0.0.1", 0}));
    client.socket().non_blocking(true);
    const std::string request = GENERATE(
        as<std::string>(), get_hello,
        "POST /v1/orders HTTP/1.1\r\nHost: shop\r\nContent-Type: application/json\r\nContent-Length: 40\r\n"
        "Idempotency-Key: 01234567-89ab-cdef-0123-456789abcdef\r\n\r\n" +
            std::string(40, ' '));
    std::array<char, 4'096> answer{};
    const auto ask = [&] {
        boost::system::error_code nothing_yet;
        client.socket().write_some(boost::asio::buffer(request));
        const auto limit = fixture.in(base::seconds(30));
        while (client.socket().read_some(boost::asio::buffer(answer), nothing_yet) == 0 &&
               fixture.scheduler->now() < limit)
            fixture.loop.poll();
        return !nothing_yet;
    };
    for (int warm_up = 0; warm_up < 100; ++warm_up)
        REQUIRE(ask());
    counting = true;
    bool answered = true;
    for (int n = 0; n < 1'000; ++n)
        answered = ask() && answered;
    counting = false;
    CHECK(answered);
    CHECK(std::exchange(allocations, 0) < 20); // by timers
}

TEST_CASE("requests behind a POST wait for its response", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::on);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        auto other = shop.connect();
        co_await client.send(get_hello + post_wait + get_hello + post_wait);
        CHECK_AWAITED((co_await client.answer()).body == "hello");
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.waiting == 1; }));
        co_await client.send(post_echo);
        CHECK_AWAITED((co_await other.ask(get_hello)).body == "hello");
        CHECK(shop.cached == 2);
        shop.release.open();
        for (const char* expected : {"waited", "hello", "waited", "body"})
            CHECK_AWAITED((co_await client.answer()).body == expected);
    };
    shop.run(scenario);
}

TEST_CASE("a client that shuts down its side still gets its response", "[http][fast]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        co_await client.send(post_wait);
        client.socket().shutdown(boost::asio::ip::tcp::socket::shutdown_send);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.waiting == 1; }));
        shop.release.open();
        CHECK_AWAITED((co_await client.answer()).body == "waited");
        CHECK_AWAITED(co_await client.closed());
    };
    shop.run(scenario);
}

TEST_CASE("a handler that drops its responder ends the connection", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::off);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        co_await client.send(post_keep);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.kept.has_value(); }));
        shop.kept.reset();
        CHECK_AWAITED(co_await client.closed());
        CHECK(shop.server.connections() == 0);
    };
    shop.run(scenario);
}

TEST_CASE("a server may be destroyed while a handler owes a response", "[http][fast]") {
    ServerFixture shop(http::Limits{}, ServerFixture::Cache::off);
    auto server =
        std::make_unique<http::Server>(shop.loop, *shop.scheduler, shop.router, http::Limits{}, shop.metrics);
    const auto where = server->listen({"127.0.0.1", 0});
    const bool answered = GENERATE(true, false);
    const auto scenario = [&]() -> awaitable<void> {
        RawClient client(shop.loop, where);
        co_await client.send(post_keep);
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.kept.has_value(); }));
        server.reset();
        if (answered) std::move(*shop.kept).send(http::text_response("too late"));
        shop.kept.reset();
        CHECK_AWAITED((co_await client.answer()).status == 0);
    };
    shop.run(scenario);
}

} // namespace fast_path_test
