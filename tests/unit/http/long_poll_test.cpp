// Parked requests have their own deadline and their own places.
#include <deque>

#include "unit/http/server_fixture.hpp"

namespace long_poll_test {

using namespace bookstore;
using namespace bookstore::http::test;
using base::milliseconds;
using base::seconds;
using boost::asio::awaitable;

namespace {

const std::string get_poll = "GET /poll HTTP/1.1\r\nHost: shop\r\n\r\n";

/// GET /poll waits until the test answers it. Its responder is an edited one, as with Server-Timing.
struct PollServer : LoopFixture {
    explicit PollServer(const http::Limits& limits)
        : router({{http::Verb::get, "/poll",
                   [this](http::Request&, http::Responder to) { poll(std::move(to)); }},
                  {http::Verb::get, "/hello",
                   [](const http::Request&) { return http::text_response("hello"); }}},
                 {}),
          server(loop, *scheduler, router, limits, metrics),
          where(server.listen({"127.0.0.1", 0})) {}

    void poll(http::Responder responder) {
        responder = std::move(responder).edited_by([](http::Response& response) { response.body += "!"; });
        if (only_prolongs) responder.prolong(wait);
        if (only_prolongs || responder.park(in(wait), [this] { ++closed; }))
            parked.push_back(std::move(responder));
        else
            std::move(responder).send(http::text_response("full", 503));
    }

    /// A new client whose long poll waits.
    awaitable<RawClient> waiting_client(std::string request = get_poll) {
        RawClient client(loop, where);
        const std::size_t before = parked.size();
        co_await client.send(std::move(request));
        const auto is_parked = [&] { return parked.size() > before; };
        CHECK_AWAITED(co_await eventually(is_parked));
        co_return client;
    }

    void answer_all() {
        for (http::Responder& responder : std::exchange(parked, {}))
            std::move(responder).send(http::text_response("news"));
    }

    double rejected(const std::string& why) const {
        return metric("bookstored_http_rejected_total{reason=\"" + why + "\"}");
    }

    base::Duration wait = seconds(60);
    bool only_prolongs = false;
    int closed = 0;
    std::deque<http::Responder> parked;
    http::Router router;
    http::Server server;
    net::Endpoint where;
};

http::Limits poll_limits() {
    http::Limits limits;
    limits.connections_max = 1;
    limits.long_polls_max = 2;
    limits.evict_after = {};
    return limits;
}

} // namespace

TEST_CASE("a long poll has its own deadline, and its time is not measured", "[http][long poll]") {
    http::Limits limits;
    limits.request_time = milliseconds(20);
    PollServer shop(limits);
    const auto scenario = [&]() -> awaitable<void> {
        auto patient = co_await shop.waiting_client();
        shop.wait = 3 * limits.request_time;
        auto forgotten = co_await shop.waiting_client();
        CHECK_AWAITED((co_await forgotten.answer()).status == 503);
        CHECK(shop.rejected("request_time") == 1);

        const double measured = shop.metric("bookstored_http_request_seconds_count");
        shop.answer_all();
        CHECK_AWAITED((co_await patient.answer()).body == "news!");
        CHECK(shop.metric("bookstored_http_requests_total{code=\"2xx\"}") == 1);
        CHECK(shop.metric("bookstored_http_request_seconds_count") == measured);
        CHECK_AWAITED((co_await patient.ask(get_hello)).body == "hello");
        CHECK(shop.metric("bookstored_http_request_seconds_count") == measured + 1);
    };
    shop.run(scenario);
}

TEST_CASE("a prolonged request has its own deadline, and takes no long poll's place", "[http][long poll]") {
    http::Limits limits;
    limits.request_time = milliseconds(20);
    PollServer shop(limits);
    shop.only_prolongs = true;
    const auto scenario = [&]() -> awaitable<void> {
        auto patient = co_await shop.waiting_client();
        CHECK(shop.metric("bookstored_http_connections") == 1);
        shop.wait = limits.request_time;
        auto forgotten = co_await shop.waiting_client();
        CHECK_AWAITED((co_await forgotten.answer()).status == 503);
        shop.answer_all();
        CHECK_AWAITED((co_await patient.answer()).body == "news!");
    };
    shop.run(scenario);
}

TEST_CASE("long polls have a limit of their own, also between their requests", "[http][long poll]") {
    PollServer shop(poll_limits());
    const auto scenario = [&]() -> awaitable<void> {
        auto first = co_await shop.waiting_client();
        auto second = co_await shop.waiting_client();
        CHECK(shop.metric("bookstored_http_connections") == 0);
        {
            RawClient third(shop.loop, shop.where);
            CHECK_AWAITED((co_await third.ask(get_poll)).body == "full!");
            CHECK(shop.rejected("long_polls") == 1);
            CHECK_AWAITED((co_await third.ask(get_hello)).body == "hello");
        }
        const auto third_is_gone = [&] { return shop.server.connections() == 2; };
        CHECK_AWAITED(co_await shop.eventually(third_is_gone));

        shop.answer_all();
        CHECK_AWAITED((co_await first.answer()).status == 200);
        CHECK_AWAITED((co_await second.answer()).status == 200);
        RawClient customer(shop.loop, shop.where);
        CHECK_AWAITED((co_await customer.ask(get_hello)).body == "hello");
        CHECK(shop.rejected("evicted") == 0);

        // A place in which nothing waits goes to the next long poll.
        co_await customer.send(get_poll);
        const auto is_parked = [&] { return shop.parked.size() == 1; };
        CHECK_AWAITED(co_await shop.eventually(is_parked));
        CHECK(shop.metric("bookstored_http_connections") == 1);
    };
    shop.run(scenario);
}

TEST_CASE("the handler of a long poll learns that its client has closed", "[http][long poll]") {
    PollServer shop(poll_limits());
    const bool pipelines = GENERATE(false, true);
    const auto scenario = [&]() -> awaitable<void> {
        auto client = co_await shop.waiting_client();
        if (pipelines) co_await client.send(get_hello);
        client.socket().close();
        const auto is_told = [&] { return shop.closed == 1; };
        CHECK_AWAITED(co_await shop.eventually(is_told));
        shop.answer_all();
        const auto is_gone = [&] { return shop.server.connections() == 0; };
        CHECK_AWAITED(co_await shop.eventually(is_gone));
        auto first = co_await shop.waiting_client();
        auto second = co_await shop.waiting_client();
        CHECK(shop.closed == 1);
    };
    shop.run(scenario);
}

TEST_CASE("requests behind a long poll are answered after it", "[http][long poll]") {
    http::Limits limits;
    limits.header_bytes_max = 1'024;
    PollServer shop(limits);
    const int behind = GENERATE(1, 100); // the latter are more than the session's buffer takes
    const auto scenario = [&]() -> awaitable<void> {
        auto client = co_await shop.waiting_client();
        for (int sent = 0; sent < behind; ++sent)
            co_await client.send(get_hello);
        RawClient other(shop.loop, shop.where); // the server has seen them when it answers this one
        CHECK_AWAITED((co_await other.ask(get_hello)).status == 200);
        shop.answer_all();
        CHECK_AWAITED((co_await client.answer()).body == "news!");
        for (int read = 0; read < behind; ++read)
            CHECK_AWAITED((co_await client.answer()).body == "hello");
        CHECK(shop.closed == 0);
    };
    shop.run(scenario);
}

} // namespace long_poll_test
