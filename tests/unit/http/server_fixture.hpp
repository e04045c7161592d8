#pragma once
/// \file
/// A server on a free loopback port with a few handlers to talk to.
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "unit/http/raw_client.hpp"
#include "unit/net/loop_fixture.hpp"

namespace bookstore::http::test {

using namespace net::test;

inline const std::string get_hello = "GET /hello HTTP/1.1\r\nHost: shop\r\n\r\n";
inline const std::string post_head = "POST /echo HTTP/1.1\r\nHost: shop\r\n";
inline const std::string post_echo = post_head + "Content-Length: 4\r\n\r\nbody";
inline const std::string post_wait = "POST /wait HTTP/1.1\r\nHost: shop\r\nContent-Length: 0\r\n\r\n";

/// The part of a response that does not depend on its time.
inline std::string without_date(std::string response) {
    const auto date = response.find("Date: ");
    return response.erase(date, response.find("\r\n", date) - date);
}

class ServerFixture : public LoopFixture {
public:
    /// Whether a cached responder answers a plain GET /hello.
    enum class Cache { off, on };

    /// A test that does not say which runs with both.
    explicit ServerFixture(Limits limits = {}) : ServerFixture(limits, GENERATE(Cache::off, Cache::on)) {}
    ServerFixture(Limits limits, Cache cache)
        : router(routes(), {"secret", {{"alice", "admin"}}}),
          server(loop, *scheduler, router, limits, metrics) {
        if (cache == Cache::on) server.set_cached_responder(cached_hello());
        where = server.listen({"127.0.0.1", 0});
    }

    RawClient connect() { return RawClient(loop, where); }

    double rejected(const std::string& why) const {
        return metric("bookstored_http_rejected_total{reason=\"" + why + "\"}");
    }
    bool has_reached(const std::string& limit) const {
        return metric("bookstored_limit_reached_timestamp_seconds{limit=\"" + limit + "\"}") > 0;
    }

    Latch release;                 ///< lets /wait answer
    int waiting = 0;               ///< requests in /wait
    int cached = 0;                ///< responses from the cache
    std::optional<Responder> kept; ///< of the last request for /keep
    std::size_t large_bytes = 16u << 20;
    std::string greeting = "hello";
    Router router;
    Server server;
    net::Endpoint where;

private:
    using Coroutine = boost::asio::awaitable<Response>;

    Response hello() const { return text_response(greeting).with("X-Shop", "open"); }

    CachedResponder cached_hello() {
        return [this](std::string_view target, std::string_view, base::TimePoint, std::string_view common,
                      std::string& out) {
            if (target != "/hello") return 0;
            ++cached;
            append_prepared_head(out, prepare_head(hello()), common);
            out += greeting;
            return 200;
        };
    }

    /// GET /hello, POST /echo, POST /keep (see `kept`), GET and POST /wait (until `release`), GET /large, GET
    /// /work (keeps the loop busy for 5 ms), GET /throw, GET /items/{id}, GET /health
    std::vector<Route> routes() {
        const auto greet = [this](Request) { return hello(); };
        const auto echo = [](Request request) { return text_response(std::move(request.body)); };
        const auto keep = [this](Request&, Responder responder) { kept.emplace(std::move(responder)); };
        const auto wait = [this](Request) -> Coroutine {
            ++waiting;
            co_await release.wait();
            co_return text_response("waited");
        };
        const auto large = [this](Request) { return text_response(std::string(large_bytes, 'x')); };
        const auto work = [this](Request) -> Coroutine {
            for (const auto end = in(base::milliseconds(5)); scheduler->now() < end;) {
            }
            co_return text_response("worked");
        };
        const auto fault = [](Request) -> Coroutine {
            throw std::runtime_error("a fault in a handler");
            co_return Response{};
        };
        const auto item = [](Request request) -> Coroutine {
            co_return text_response(request.captures.at(0) + '|' +
                                    std::string(request.parameter("q").value_or("")));
        };
        return {{Verb::get, "/hello", greet},     {Verb::post, "/echo", echo},
                {Verb::post, "/keep", keep},      {Verb::get, "/wait", wait},
                {Verb::post, "/wait", wait},      {Verb::get, "/large", large},
                {Verb::get, "/work", work},       {Verb::get, "/throw", fault},
                {Verb::get, "/items/{id}", item}, {Verb::get, "/health", greet, Access::open, true, true}};
    }
};

} // namespace bookstore::http::test
