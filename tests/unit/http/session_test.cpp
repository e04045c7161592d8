// One connection: HTTP/1.1, upgrades, CORS.
#include "unit/http/server_fixture.hpp"

namespace session_test {

using namespace bookstore;
using namespace bookstore::http::test;
using boost::asio::awaitable;
using boost::asio::ip::tcp;

namespace {

std::string post(const std::string& body) {
    return "POST /echo HTTP/1.1\r\nHost: shop\r\nContent-Length: " + std::to_string(body.size()) +
           "\r\n\r\n" + body;
}

} // namespace

TEST_CASE("a response has the headers that HTTP requires, and no others", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask(get_hello);
        CHECK(answer.status == 200);
        CHECK(answer.body == "hello");
        CHECK(answer.header("Content-Type") == "text/plain; charset=utf-8");
        CHECK(answer.header("Content-Length") == "5");
        CHECK(answer.header("X-Shop") == "open");
        CHECK(answer.header("Date").ends_with(" GMT"));
        CHECK(answer.headers.count("Server") == 0);
        CHECK(answer.headers.count("Connection") == 0);
    };
    shop.run(scenario);
}

TEST_CASE("a connection is kept for the next request", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        for (int round = 0; round < 100; ++round) {
            const auto body = std::string(static_cast<std::size_t>(round) * 97, 'b');
            const auto answer = co_await client.ask(post(body));
            REQUIRE(answer.status == 200);
            REQUIRE(answer.body == body);
        }
        CHECK(shop.server.connections() == 1);
        CHECK(shop.metric("bookstored_http_connections") == 1);
        CHECK(shop.metric("bookstored_http_requests_total{code=\"2xx\"}") == 100);
        CHECK(shop.metric("bookstored_http_request_seconds_count") == 100);
    };
    shop.run(scenario);
}

TEST_CASE("a request with Connection: close ends the connection", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer =
            co_await client.ask("GET /hello HTTP/1.1\r\nHost: shop\r\nConnection: close\r\n\r\n");
        CHECK(answer.status == 200);
        CHECK(answer.header("Connection") == "close");
        CHECK_AWAITED(co_await client.closed());
        client.socket().close();
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
        CHECK(shop.metric("bookstored_http_connections") == 0);
    };
    shop.run(scenario);
}

TEST_CASE("HTTP/1.0 closes after the answer unless it was asked not to", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto kept = shop.connect();
        for (int round = 0; round < 2; ++round) {
            const auto answer = co_await kept.ask("GET /hello HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
            CHECK(answer.body == "hello");
            CHECK(answer.header("Connection") == "keep-alive");
        }
        auto closed = shop.connect();
        const auto answer = co_await closed.ask("GET /hello HTTP/1.0\r\n\r\n");
        CHECK(answer.body == "hello");
        CHECK(answer.header("Connection") == "close");
        CHECK_AWAITED(co_await closed.closed());
    };
    shop.run(scenario);
}

TEST_CASE("pipelined requests are answered in their order", "[http]") {
    http::Limits limits;
    limits.pipelined_max = 8; // several turns of the loop for what follows
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        std::string all;
        for (int n = 0; n < 500; ++n)
            all += post("request " + std::to_string(n));
        co_await client.send(all);
        for (int n = 0; n < 500; ++n) {
            const auto answer = co_await client.answer();
            REQUIRE(answer.body == "request " + std::to_string(n));
        }
    };
    shop.run(scenario);
}

TEST_CASE("a pipelining client does not keep others waiting", "[http]") {
    http::Limits limits;
    limits.pipelined_max = 1;
    limits.header_bytes_max = 65'536; // all that follows is read at once
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto greedy = shop.connect();
        auto modest = shop.connect();
        std::string all;
        for (int n = 0; n < 80; ++n)
            all += get_hello;
        co_await greedy.send(all);
        CHECK_AWAITED((co_await modest.ask(get_hello)).body == "hello");
        CHECK(shop.metric("bookstored_http_requests_total{code=\"2xx\"}") < 81);
    };
    shop.run(scenario);
}

TEST_CASE("the answer to HEAD is GET's without the body", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        auto whole = co_await client.ask(get_hello);
        co_await client.send("HEAD /hello HTTP/1.1\r\nHost: shop\r\n\r\n");
        auto head = co_await client.answer(true);
        whole.headers.erase("Date");
        head.headers.erase("Date");
        CHECK(head.status == 200);
        CHECK(head.headers == whole.headers);
        CHECK_AWAITED((co_await client.ask(get_hello)).body == "hello"); // nothing was left over
    };
    shop.run(scenario);
}

TEST_CASE("a client that expects 100 Continue gets it", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto go_on = co_await client.ask("POST /echo HTTP/1.1\r\nHost: shop\r\nContent-Length: 4\r\n"
                                               "Expect: 100-continue\r\n\r\n");
        CHECK(go_on.status == 100);
        const auto answer = co_await client.ask("body");
        CHECK(answer.status == 200);
        CHECK(answer.body == "body");
    };
    shop.run(scenario);
}

TEST_CASE("no 100 Continue for a body that is too long or has come already", "[http]") {
    http::Limits limits;
    limits.body_bytes_max = 10;
    ServerFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto sent = shop.connect();
        const auto answer = co_await sent.ask("POST /echo HTTP/1.1\r\nHost: shop\r\nContent-Length: 4\r\n"
                                              "Expect: 100-continue\r\n\r\nbody");
        CHECK(answer.status == 200);
        auto refused = shop.connect();
        const auto refusal =
            co_await refused.ask("POST /echo HTTP/1.1\r\nHost: shop\r\nContent-Length: 11\r\n"
                                 "Expect: 100-continue\r\n\r\n");
        CHECK(refusal.status == 413);
    };
    shop.run(scenario);
}

TEST_CASE("a chunked body is put together", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer =
            co_await client.ask("POST /echo HTTP/1.1\r\nHost: shop\r\nTransfer-Encoding: chunked\r\n\r\n"
                                "5;x=y\r\nhello\r\n6\r\n world\r\n0\r\nTrailer: dropped\r\n\r\n");
        CHECK(answer.status == 200);
        CHECK(answer.body == "hello world");
        CHECK_AWAITED((co_await client.ask(get_hello)).body == "hello");
    };
    shop.run(scenario);
}

TEST_CASE("a request may arrive in any pieces", "[http]") {
    ServerFixture shop;
    const std::string request = "POST /echo HTTP/1.1\r\nHost: shop\r\nTransfer-Encoding: chunked\r\n\r\n"
                                "5\r\nhello\r\n0\r\n\r\n";
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        for (std::size_t cut = 1; cut < request.size(); ++cut) {
            co_await client.send(request.substr(0, cut));
            co_await net::sleep_until(*shop.scheduler, shop.scheduler->now()); // lets the server look at it
            const auto answer = co_await client.ask(request.substr(cut));
            REQUIRE(answer.body == "hello");
        }
        const std::string empty =
            "POST /echo HTTP/1.1\r\nHost: shop\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r";
        for (const char byte : empty) {
            const std::string piece(1, byte);
            co_await client.send(piece);
            co_await net::sleep_until(*shop.scheduler, shop.scheduler->now());
        }
        CHECK_AWAITED((co_await client.ask("\n")).status == 200);
    };
    shop.run(scenario);
}

TEST_CASE("targets come in absolute form and as an asterisk too", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto proxied = co_await client.ask("GET http://shop:80/hello HTTP/1.1\r\nHost: shop\r\n\r\n");
        CHECK(proxied.body == "hello");
        const auto options = co_await client.ask("OPTIONS * HTTP/1.1\r\nHost: shop\r\n\r\n");
        CHECK(options.status == 204);
        CHECK(options.header("Allow") == "GET, HEAD, POST");
        CHECK(options.headers.count("Content-Length") == 0);
    };
    shop.run(scenario);
}

TEST_CASE("an exception in a handler gives 500 and ends only its request", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask("GET /throw HTTP/1.1\r\nHost: shop\r\n\r\n");
        CHECK(answer.status == 500);
        CHECK(answer.header("Content-Type") == "application/problem+json");
        CHECK(answer.body.find("a fault in a handler") == std::string::npos);
        CHECK_AWAITED((co_await client.ask(get_hello)).body == "hello");
    };
    shop.run(scenario);
}

TEST_CASE("a large answer arrives whole at a client that reads slowly", "[http]") {
    ServerFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask("GET /large HTTP/1.1\r\nHost: shop\r\n\r\n");
        CHECK(answer.body == std::string(shop.large_bytes, 'x'));
        CHECK_AWAITED((co_await client.ask(get_hello)).body == "hello");
    };
    shop.run(scenario);
}

namespace {

std::string upgrade(const std::string& credential, const std::string& protocol = "talk/1") {
    return "GET /anything HTTP/1.1\r\nHost: shop\r\nConnection: keep-alive, Upgrade\r\nUpgrade: " + protocol +
           "\r\n" + (credential.empty() ? "" : "Authorization: Bearer " + credential + "\r\n") + "\r\n";
}

class UpgradeFixture : public ServerFixture {
public:
    explicit UpgradeFixture(bookstore::http::Limits limits = {}) : ServerFixture(limits) {
        server.on_upgrade("talk/1", "secret", [this](bookstore::net::Stream stream, std::string bytes) {
            taken.emplace(std::move(stream.socket()));
            read_ahead = std::move(bytes);
        });
    }

    std::optional<tcp::socket> taken;
    std::string read_ahead;
};

} // namespace

TEST_CASE("an upgrade passes on the bytes that followed the request", "[http][upgrade]") {
    UpgradeFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask(upgrade("secret") + "first words");
        CHECK(answer.status == 101);
        CHECK(answer.header("Upgrade") == "talk/1");
        CHECK(answer.header("Connection") == "Upgrade");
        REQUIRE(shop.taken);
        CHECK(shop.read_ahead == "first words");
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
        shop.server.drain(); // is none of its business any more
        const std::string greeting = "HTTP/1.1 200 as it were\r\n\r\n";
        co_await boost::asio::async_write(*shop.taken, boost::asio::buffer(greeting),
                                          boost::asio::use_awaitable);
        const auto greeted = co_await client.answer();
        CHECK(greeted.status == 200);
    };
    shop.run(scenario);
}

TEST_CASE("an upgrade needs the credential", "[http][upgrade]") {
    UpgradeFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto missing = co_await client.ask(upgrade(""));
        CHECK(missing.status == 401);
        const auto wrong = co_await client.ask(upgrade("guess"));
        CHECK(wrong.status == 403);
        CHECK_FALSE(shop.taken);
    };
    shop.run(scenario);
}

TEST_CASE("an unknown or incomplete upgrade is handled as a normal request", "[http][upgrade]") {
    UpgradeFixture shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto unknown = co_await client.ask(upgrade("secret", "websocket"));
        CHECK(unknown.status == 404);
        const auto unconnected =
            co_await client.ask("GET /hello HTTP/1.1\r\nHost: shop\r\nUpgrade: talk/1\r\n\r\n");
        CHECK(unconnected.status == 200);
        const auto posted = co_await client.ask("POST /hello HTTP/1.1\r\nHost: shop\r\nContent-Length: 0\r\n"
                                                "Connection: Upgrade\r\nUpgrade: talk/1\r\n\r\n");
        CHECK(posted.status == 405);
        CHECK_FALSE(shop.taken);
    };
    shop.run(scenario);
}

TEST_CASE("a full server still takes its peers' streams", "[http][upgrade]") {
    http::Limits limits;
    limits.connections_max = 1;
    UpgradeFixture shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto buyer = shop.connect();
        CHECK_AWAITED((co_await buyer.ask("GET /hello HTTP/1.1\r\nHost: shop\r\n\r\n")).status == 200);
        auto stranger = shop.connect();
        CHECK_AWAITED((co_await stranger.ask(upgrade("guess"))).status == 403);
        CHECK_AWAITED(co_await stranger.closed());
        auto peer = shop.connect();
        CHECK_AWAITED((co_await peer.ask(upgrade("secret"))).status == 101);
        CHECK(shop.taken);
    };
    shop.run(scenario);
}

namespace {

const std::string page = "http://localhost:5173";

/// `request` with a browser's Origin.
std::string from(const std::string& origin, std::string request) {
    return request.insert(request.find("\r\n") + 2, "Origin: " + origin + "\r\n");
}

http::Limits small_limits() {
    http::Limits limits;
    limits.header_bytes_max = 1'024;
    limits.body_bytes_max = 2'048;
    limits.connections_max = 1;
    return limits;
}

} // namespace

TEST_CASE("a page of an allowed origin may read every response", "[http][cors]") {
    ServerFixture shop(small_limits());
    shop.server.allow_origins({"https://other.example", page});
    const auto request =
        GENERATE(as<std::string>(), get_hello, post_echo, "GET /none HTTP/1.1\r\nHost: shop\r\n\r\n",
                 "GET /throw HTTP/1.1\r\nHost: shop\r\n\r\n", "PUT /hello HTTP/1.1\r\nHost: shop\r\n\r\n",
                 post_head + "Content-Length: 5000\r\n\r\n"); // 413
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        const auto answer = co_await client.ask(from(page, request));
        CHECK(answer.header("Access-Control-Allow-Origin") == page);
        CHECK(answer.header("Vary") == "Origin");
        CHECK_THAT(answer.header("Access-Control-Expose-Headers"),
                   Catch::Contains("ETag") && Catch::Contains("Bookstore-Order"));
    };
    shop.run(scenario);
}

TEST_CASE("a full server's 503 has CORS headers", "[http][cors]") {
    ServerFixture shop(small_limits());
    shop.server.allow_origins({page});
    const auto scenario = [&]() -> awaitable<void> {
        auto first = shop.connect();
        CHECK_AWAITED((co_await first.ask(get_hello)).status == 200);
        auto second = shop.connect();
        const auto full = co_await second.ask(from(page, get_hello));
        CHECK(full.status == 503);
        CHECK(full.header("Access-Control-Allow-Origin") == page);
    };
    shop.run(scenario);
}

TEST_CASE("CORS headers depend on the origin of each request", "[http][cors]") {
    ServerFixture shop;
    shop.server.allow_origins({page});
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        for (const auto& request : {get_hello, post_echo}) {
            const auto allowed = co_await client.ask(from(page, request));
            CHECK(allowed.header("Access-Control-Allow-Origin") == page);
            const auto other = co_await client.ask(from("http://localhost:5174", request));
            CHECK(other.status == 200);
            CHECK(other.headers.count("Access-Control-Allow-Origin") == 0);
            CHECK(other.header("Vary") == "Origin");
            const auto none = co_await client.ask(request);
            CHECK(none.headers.count("Access-Control-Allow-Origin") == 0);
        }
    };
    shop.run(scenario);
}

TEST_CASE("a preflight request is answered for any path", "[http][cors]") {
    ServerFixture shop;
    const auto origins =
        GENERATE(std::vector<std::string>{}, std::vector<std::string>{page}, std::vector<std::string>{"*"});
    shop.server.allow_origins(origins);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        for (const std::string path : {"/echo", "/none"}) {
            const auto answer = co_await client.ask(
                from(page, "OPTIONS " + path +
                               " HTTP/1.1\r\nHost: shop\r\nAccess-Control-Request-Method: PATCH\r\n"
                               "Access-Control-Request-Headers: authorization,idempotency-key\r\n\r\n"));
            if (origins.empty()) {
                CHECK(answer.status >= 400);
                CHECK(answer.headers.count("Access-Control-Allow-Origin") == 0);
                continue;
            }
            CHECK(answer.status == 204);
            CHECK(answer.header("Access-Control-Allow-Origin") == origins.front());
            CHECK(answer.header("Access-Control-Allow-Methods") == "PATCH");
            CHECK(answer.header("Access-Control-Allow-Headers") == "authorization,idempotency-key");
        }
        const auto refused = co_await client.ask(from(page, "OPTIONS /echo HTTP/1.1\r\nHost: shop\r\n\r\n"));
        CHECK(refused.status == 405); // no preflight: it does not say what it wants to send
    };
    shop.run(scenario);
}

} // namespace session_test
