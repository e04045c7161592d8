// The limit on wrong tokens, in virtual time.
#include "platform/http/token_guard.hpp"

#include <string>

#include <catch2/catch.hpp>

#include "support/virtual_scheduler.hpp"

namespace bookstore::http::token_guard_test {
namespace {

/// A router for the public with one route for the staff and one for everybody.
class GuardedRouter {
public:
    explicit GuardedRouter(const std::string& cluster_token = "cluster")
        : router(public_routes({{Verb::get, "/staff", &succeed, Access::administrator, true, false, 100'000},
                                {Verb::get, "/join/{code}", &join, Access::invited},
                                {Verb::get, "/open", &succeed}},
                               true),
                 {cluster_token, {{"alice", "right"}, {"bob", "also-right"}}}) {
        router.limit_wrong_tokens(scheduler);
    }

    static Request request(const std::string& client, const std::string& token,
                           const std::string& path = "/staff") {
        Request made;
        made.path = path;
        made.client = client;
        if (!token.empty()) made.headers.emplace_back("Authorization", "Bearer " + token);
        return made;
    }

    Response send(Request sent) {
        Response answer;
        answer.status = 0;
        router.handle(sent,
                      Responder(scheduler.executor(), [&](Response given) { answer = std::move(given); }));
        return answer;
    }

    int status(const std::string& client, const std::string& token, const std::string& path = "/staff") {
        return send(request(client, token, path)).status;
    }

    void use_up_allowance(const std::string& client) {
        for (int guess = 0; guess < TokenGuard::per_client.burst; ++guess)
            REQUIRE(status(client, "wrong") == 403);
    }

    bookstore::test::VirtualScheduler scheduler;
    Router router;

private:
    static Response join(const Request& request) {
        return text_response("", request.captures.at(0) == "right" ? 201 : 403);
    }
    static Response succeed(const Request& /*request*/) { return text_response("ok"); }
};

std::string nth_address(int n) {
    return "10.0." + std::to_string(n / 256) + "." + std::to_string(n % 256);
}

TEST_CASE("after ten wrong tokens a client has to wait, whatever its token", "[http][tokens]") {
    GuardedRouter shop;
    shop.use_up_allowance("10.0.0.1");
    const Response wrong = shop.send(GuardedRouter::request("10.0.0.1", "wrong"));
    const Response right = shop.send(GuardedRouter::request("10.0.0.1", "right"));
    CHECK(wrong.status == 429);
    CHECK(wrong.header("Retry-After") == "30");
    CHECK(right.body == wrong.body);
    CHECK(right.headers == wrong.headers);
    CHECK(shop.status("10.0.0.2", "right") == 200);
    CHECK(shop.status("10.0.0.1", "", "/open") == 200);
    CHECK(shop.status("10.0.0.1", "") == 401);

    shop.scheduler.pause_for(base::seconds(30));
    CHECK(shop.status("10.0.0.1", "right") == 200);
    CHECK(shop.status("10.0.0.1", "wrong") == 403);
    CHECK(shop.status("10.0.0.1", "wrong") == 429); // the right token has not renewed the allowance
}

TEST_CASE("open routes and uploads are no way around the limit", "[http][tokens]") {
    GuardedRouter shop;
    for (int guess = 0; guess < TokenGuard::per_client.burst / 2; ++guess) {
        CHECK(shop.status("10.0.0.1", "wrong", "/open") == 200);
        Request head = GuardedRouter::request("10.0.0.1", "wrong");
        CHECK(shop.router.allow_body(head).refusal.value_or(Response{}).status == 403);
    }
    CHECK(shop.status("10.0.0.1", "right", "/open") == 429);
    Request head = GuardedRouter::request("10.0.0.1", "right");
    CHECK(shop.router.allow_body(head).refusal.value_or(Response{}).status == 429);
}

TEST_CASE("wrong codes count as wrong tokens, but other clients cannot block a right one", "[http][tokens]") {
    GuardedRouter shop;
    for (int guess = 0; guess < TokenGuard::for_all.burst; ++guess)
        REQUIRE(shop.status(nth_address(guess / TokenGuard::per_client.burst), "", "/join/wrong") == 403);
    CHECK(shop.status(nth_address(0), "", "/join/right") == 429);
    CHECK(shop.status("10.1.0.1", "wrong") == 429);
    CHECK(shop.status("10.1.0.1", "", "/join/wrong") == 429);
    CHECK(shop.status("10.1.0.1", "", "/join/right") == 201);

    TokenGuard guard(shop.scheduler);
    for (int guess = 0; guess < TokenGuard::for_all.burst; ++guess)
        guard.count_wrong(nth_address(guess));
    Request signed_in = GuardedRouter::request("10.1.0.1", "staff_1");
    signed_in.person = Person{"packer"};
    CHECK_FALSE(guard.check({}, signed_in).has_value());
}

TEST_CASE("an IPv6 network is one client, and a mapped IPv4 address is itself", "[http][tokens]") {
    GuardedRouter shop;
    shop.use_up_allowance("2001:db8:0:1::1");
    CHECK(shop.status("2001:db8:0:1:ffff::2", "wrong") == 429);
    CHECK(shop.status("2001:db8:0:2::1", "wrong") == 403);
    shop.use_up_allowance("::ffff:10.0.0.1");
    CHECK(shop.status("10.0.0.1", "wrong") == 429);
    CHECK(shop.status("::ffff:10.0.0.2", "wrong") == 403);
}

TEST_CASE("many addresses together get one guess a second, in bounded memory", "[http][tokens]") {
    bookstore::test::VirtualScheduler scheduler;
    TokenGuard guard(scheduler);
    const Credentials known{"cluster", {{"alice", "right"}}};
    int tried = 0;
    for (int n = 0; n < 6'000; ++n) {
        if (!guard.check(known, GuardedRouter::request(nth_address(n), "wrong"))) ++tried;
        scheduler.pause_for(base::milliseconds(100));
    }
    CHECK(tried == 100 + 599);
    CHECK(guard.clients() == 30);
}

TEST_CASE("strangers cannot lock out a browser that has signed in before", "[http][tokens]") {
    GuardedRouter first, second, other_shop("another cluster");
    const Response signed_in = first.send(GuardedRouter::request("10.9.9.9", "right"));
    const std::string set_cookie(signed_in.header("Set-Cookie").value_or(""));
    CHECK_THAT(set_cookie, Catch::Contains("; Secure; HttpOnly") && !Catch::Contains("right"));
    const auto with_cookie = [&](const std::string& token) {
        Request request = GuardedRouter::request("10.9.9.9", token);
        request.headers.emplace_back("Cookie", "a=b; " + set_cookie.substr(0, set_cookie.find(';')));
        return request;
    };
    CHECK_FALSE(first.send(with_cookie("right")).header("Set-Cookie"));
    CHECK_FALSE(first.send(GuardedRouter::request("10.9.9.9", "wrong", "/open")).header("Set-Cookie"));

    for (GuardedRouter* frontend : {&second, &other_shop})
        for (int n = 0; n < TokenGuard::for_all.burst; ++n)
            REQUIRE(frontend->status(nth_address(n), "wrong") == 403);
    CHECK(second.status("10.9.9.9", "right") == 429);
    CHECK(second.send(with_cookie("right")).status == 200);
    CHECK(second.send(with_cookie("also-right")).status == 429);
    CHECK(second.send(with_cookie("")).status == 401);
    CHECK(other_shop.send(with_cookie("right")).status == 429);

    first.router.set_credentials({"cluster", {{"bob", "also-right"}}});
    CHECK(first.send(with_cookie("right")).status == 403);
}

} // namespace
} // namespace bookstore::http::token_guard_test
