#include <bookstore/platform/http/router.hpp>

#include "unit/net/loop_fixture.hpp"

namespace router_test {

using namespace bookstore;
using namespace bookstore::net::test;
using boost::asio::awaitable;
using http::Access;
using http::Request;
using http::Response;
using http::Verb;

namespace {

/// Answers its name and what was captured.
http::Handler named(std::string name) {
    return [name](Request request) -> awaitable<Response> {
        std::string text = name;
        for (const auto& capture : request.captures)
            text += ' ' + capture;
        co_return http::text_response(std::move(text));
    };
}

std::vector<http::Route> table() {
    return {
        {.verb = Verb::get, .pattern = "/v1/books/{id}", .handler = named("book"), .in_api = true},
        {.verb = Verb::get, .pattern = "/v1/books?topic&limit", .handler = named("books"), .in_api = true},
        {Verb::get, "/search?topic", named("found")},
        {Verb::get, "/v1/books/new", named("new")},
        {Verb::patch, "/v1/books/{id}", named("change"), Access::administrator},
        {Verb::get, "/v1/{kind}/{id}/log", named("log")},
        {Verb::get, "/resync", named("resync"), Access::cluster},
        {Verb::post, "/orders", named("order")},
        {Verb::get, "/buy", named("bought"), Access::open, false},
        {Verb::get, "/", named("root")}};
}

Response ask(Request request, http::Credentials known = {"inside", {{"alice", "first"}, {"bob", "second"}}}) {
    LoopFixture fixture;
    const http::Router router(table(), std::move(known));
    Response answer;
    bool answered = false;
    const auto done = [&](Response response) {
        answer = std::move(response);
        answered = true;
    };
    router.handle(request, http::Responder(fixture.loop.get_executor(), done));
    fixture.loop.run_for(base::seconds(60));
    REQUIRE(answered);
    return answer;
}

Response ask(Verb verb, std::string path, std::string credential = {},
             http::Credentials known = {"inside", {{"alice", "first"}, {"bob", "second"}}}) {
    Request request;
    request.verb = verb;
    request.path = std::move(path);
    if (!credential.empty()) request.headers.emplace_back("authorization", std::move(credential));
    return ask(std::move(request), std::move(known));
}
} // namespace

TEST_CASE("a request finds its route and captures the route's names", "[http][router]") {
    CHECK(ask(Verb::get, "/v1/books/17").body == "book 17");
    CHECK(ask(Verb::get, "/v1/books/new").body == "new"); // the exact pattern is preferred
    CHECK(ask(Verb::get, "/v1/orders/5/log").body == "log orders 5");
    CHECK(ask(Verb::get, "/").body == "root");
    CHECK(ask(Verb::post, "/orders").body == "order");
    CHECK(ask(Verb::head, "/v1/books/17").status == 200);
}

TEST_CASE("HEAD is answered and does nothing where GET changes something", "[http][router]") {
    const auto head = ask(Verb::head, "/buy");
    CHECK(head.status == 200); // link checkers send GET after a 405
    CHECK(head.body.empty());
    CHECK(ask(Verb::get, "/buy").body == "bought");
}

TEST_CASE("a prefetch changes nothing", "[http][router]") {
    const auto* purpose = GENERATE("Sec-Purpose: prefetch", "sec-purpose: prefetch;prerender",
                                   "Purpose: Prefetch", "X-Purpose: preview", "X-Moz: prefetch");
    const std::string_view text = purpose;
    Request request;
    request.headers.emplace_back(text.substr(0, text.find(':')), text.substr(text.find(' ') + 1));
    request.path = "/buy";
    CHECK(ask(request).status == 503);
    request.path = "/search"; // reading ahead is welcome
    CHECK(ask(request).status == 200);
    request.verb = Verb::post;
    request.path = "/orders";
    CHECK(ask(request).status == 503);
    request.headers.front().second = "something else";
    CHECK(ask(request).status == 200);
}

TEST_CASE("a query parameter that a route below /v1 does not know is refused by name", "[http][router]") {
    const auto with = [](std::string path, decltype(Request::query) query) {
        Request request;
        request.path = std::move(path);
        request.query = std::move(query);
        return ask(std::move(request));
    };
    CHECK(with("/v1/books", {{"limit", "3"}, {"topic", "gs"}}).status == 200);
    const auto* unknown = GENERATE("page", "Topic", "amp;limit", "");
    const auto refused = with("/v1/books", {{"limit", "3"}, {unknown, "2"}});
    CHECK(refused.status == 400);
    CHECK_THAT(refused.body, Catch::Contains("\\\"" + std::string(unknown) + "\\\"") &&
                                 Catch::Contains(R"(allowed: \"topic\", \"limit\".)"));
    CHECK_THAT(with("/v1/books/1", {{unknown, "2"}}).body, Catch::Contains("none is allowed"));
    CHECK(with("/search", {{"topic", "gs"}, {unknown, "2"}}).status == 200);
    CHECK(with("/search", {{"topic", "gs"}, {"topic", "ds"}}).status == 200);

    const auto twice = with("/v1/books", {{"limit", "3"}, {"topic", "gs"}, {"limit", "5"}});
    CHECK(twice.status == 400);
    CHECK_THAT(twice.body, Catch::Contains("more than once"));
}

TEST_CASE("a path that no pattern matches gets 404", "[http][router]") {
    const auto* path =
        GENERATE("/v1/book", "/v1/books/", "/v1/books/1/2", "/v1/books/1/", "//", "/orders/", "", "/v1//log");
    CAPTURE(path);
    CHECK(ask(Verb::get, path).status == 404);
}

TEST_CASE("an unsupported verb gets 405 with Allow", "[http][router]") {
    const auto refused = ask(Verb::delete_, "/v1/books/17");
    CHECK(refused.status == 405);
    CHECK(refused.header("Allow") == "GET, HEAD, PATCH");
    CHECK(ask(Verb::get, "/orders").header("Allow") == "POST");
    CHECK(ask(Verb::head, "/orders").status == 405);
    CHECK(ask(Verb::other, "/orders").status == 405);
    CHECK(ask(Verb::options, "*").header("Allow") == "GET, HEAD, PATCH, POST");
}

TEST_CASE("a route of the cluster needs the cluster's credential", "[http][router]") {
    const auto missing = ask(Verb::get, "/resync");
    CHECK(missing.status == 401);
    CHECK(missing.header("WWW-Authenticate") == "Bearer");
    CHECK(ask(Verb::get, "/resync", "Basic inside").status == 401);
    CHECK(ask(Verb::get, "/resync", "Bearer guess!").status == 403);
    CHECK(ask(Verb::get, "/resync", "Bearer inside1").status == 403);
    CHECK(ask(Verb::get, "/resync", "Bearer first").status == 403);
    CHECK(ask(Verb::get, "/resync", "Bearer inside").status == 200);
    CHECK(ask(Verb::get, "/resync", "bearer inside").status == 200);
    CHECK(ask(Verb::get, "/resync", "", {"", {{"alice", "first"}}}).status == 200);
    CHECK(ask(Verb::get, "/resync", "Bearer ", {"", {{"alice", "first"}}}).status == 200);
}

TEST_CASE("an administrator's route needs the credential of any administrator", "[http][router]") {
    CHECK(ask(Verb::patch, "/v1/books/1").status == 401);
    CHECK(ask(Verb::patch, "/v1/books/1", "Bearer ").status == 403);
    CHECK(ask(Verb::patch, "/v1/books/1", "Bearer guess").status == 403);
    CHECK(ask(Verb::patch, "/v1/books/1", "Bearer inside").status == 403);
    CHECK(ask(Verb::patch, "/v1/books/1", "Bearer alice: first").status == 403);
    CHECK(ask(Verb::patch, "/v1/books/1", "Bearer first").body == "change 1");
    CHECK(ask(Verb::patch, "/v1/books/1", "Bearer second").body == "change 1");
    CHECK(ask(Verb::patch, "/v1/books/1", "", {"inside", {}}).status == 200);
}

TEST_CASE("a listener for the public has only the open routes, and ignores credentials", "[http][router]") {
    std::vector<http::Route> routes = table();
    const auto credential = [](const Request& request) {
        return http::text_response(http::bearer(request.headers) ? "a credential" : "none");
    };
    routes.push_back({Verb::get, "/who", credential});
    routes.push_back({Verb::get, "/metrics", named("metrics"), Access::internal});
    const http::Router inside(routes, {}), outside(http::public_routes(routes), {});
    const auto body = [](const http::Router& router, const std::string& path) {
        LoopFixture fixture;
        Request request;
        request.path = path;
        request.headers.emplace_back("authorization", "Bearer first");
        Response answer;
        const auto done = [&](Response response) { answer = std::move(response); };
        router.handle(request, http::Responder(fixture.loop.get_executor(), done));
        fixture.loop.run_for(base::seconds(60));
        return answer.status == 200 ? answer.body : std::to_string(answer.status);
    };
    CHECK(body(inside, "/who") == "a credential");
    CHECK(body(outside, "/who") == "none");
    CHECK(body(inside, "/metrics") == "metrics");
    CHECK(body(outside, "/metrics") == "404");
    CHECK(body(inside, "/resync") == "resync");
    CHECK(body(outside, "/resync") == "404");
    CHECK(body(outside, "/v1/books/7") == "book 7");
}

} // namespace router_test
