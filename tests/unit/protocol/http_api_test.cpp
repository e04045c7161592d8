#include <catch2/catch.hpp>

#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>

#include "support/catch_result.hpp"
#include "support/virtual_scheduler.hpp"

namespace bookstore::roles::http_api_test {

namespace {

http::Request buy(std::string item, http::Headers headers = {}) {
    http::Request request;
    request.path = "/buy";
    request.query = {{"item", std::move(item)}};
    request.headers = std::move(headers);
    return request;
}

http::Request order(std::string body, http::Headers headers = {}) {
    http::Request request;
    request.verb = http::Verb::post;
    request.path = "/v1/orders";
    request.body = std::move(body);
    request.headers = std::move(headers);
    return request;
}

template <typename Input>
Checked<Input> parse_purchase(const http::Request& request, base::Random& random) {
    auto purchase = read_input<Input>(request);
    if (purchase)
        if (auto refusal = set_key(*purchase, request, random)) return *refusal;
    return purchase;
}
constexpr auto parse_buy = &parse_purchase<OneCopy>;
constexpr auto parse_order = &parse_purchase<Purchase>;

int status_of(const auto& input) {
    return input ? 0 : input.error().status;
}

std::string header_of(const http::Response& response, std::string_view name) {
    return std::string(http::find_header(response.headers, name).value_or("(none)"));
}

PurchaseAnswer bought() {
    PurchaseAnswer answer;
    answer.order = {
        shop::OrderNumber{17}, "k", base::WallTime{0}, {{shop::ItemId{2}, "RPCs for Dummies", 1, 200}}, 200};
    return answer;
}

} // namespace

TEST_CASE("a purchase has the client's key", "[roles][purchase_http]") {
    base::Random random(1);
    const auto request = parse_buy(buy("2", {{"idempotency-key", "mine"}}), random);
    REQUIRE(request.has_value());
    CHECK(request->key == "mine");
    CHECK(request->lines == std::vector<shop::Line>{{shop::ItemId{2}, 1}});
}

TEST_CASE("a purchase without a key gets a random one", "[roles][purchase_http]") {
    base::Random random(1);
    const auto first = parse_buy(buy("2"), random);
    const auto second = parse_buy(buy("2"), random);
    CHECK(shop::is_idempotency_key(first->key));
    CHECK(first->key != second->key);
}

TEST_CASE("an invalid key is refused", "[roles][purchase_http]") {
    base::Random random(1);
    for (const std::string& key :
         {std::string(), std::string("two words"), std::string("\xc3\xa9"), std::string(256, 'k')}) {
        CHECK(status_of(parse_buy(buy("2", {{"Idempotency-Key", key}}), random)) == 400);
        CHECK(status_of(parse_order(order(R"({"lines":[{"item":1}]})", {{"Idempotency-Key", key}}),
                                    random)) == 400);
    }
    CHECK(status_of(parse_buy(buy("2", {{"Idempotency-Key", std::string(255, 'k')}}), random)) == 0);
}

TEST_CASE("an invalid purchase is refused", "[roles][purchase_http]") {
    base::Random random(1);
    for (const char* item : {"", "0", "-1", "x", "1.5"})
        CHECK(status_of(parse_buy(buy(item), random)) == 400);
    http::Request nothing;
    nothing.path = "/buy";
    CHECK(status_of(parse_buy(nothing, random)) == 400);
    CHECK(status_of(parse_order(order("{}"), random)) == 400);
    CHECK(status_of(parse_order(order(R"({"lines":[{"item":1},{"item":2,"quantity":3}]})"), random)) == 0);
}

TEST_CASE("a purchase is answered on both surfaces", "[roles][purchase_http]") {
    const auto original = buy_response(bought());
    CHECK(original.status == 200);
    CHECK(original.body == "Bought RPCs for Dummies");
    CHECK_THAT(original.content_type, Catch::StartsWith("text/plain"));
    CHECK(header_of(original, "Bookstore-Order") == "17");

    const auto v1 = order_response(bought());
    CHECK(v1.status == 201);
    CHECK(v1.body == record::to_json(shop::OrderView::of(bought().order)));
    CHECK(header_of(v1, "Location") == "/v1/orders/17");
    CHECK(header_of(original, "Idempotency-Key") == "k");
    CHECK(header_of(v1, "Idempotency-Key") == "k");
}

TEST_CASE("out of stock is an answer on the one surface and a conflict on the other",
          "[roles][purchase_http]") {
    PurchaseAnswer answer;
    answer.result = PurchaseAnswer::Result::out_of_stock;
    answer.shortages = {{shop::ItemId{1}, 0}};
    CHECK(buy_response(answer).status == 200);
    CHECK(buy_response(answer).body == "Out of Stock");
    const auto v1 = order_response(answer);
    CHECK(v1.status == 409);
    CHECK(v1.content_type == "application/problem+json");
    CHECK_THAT(v1.body, Catch::Contains(R"("short":[{"item":1,"stock":0}])"));
}

TEST_CASE("refusals have the same status on both surfaces", "[roles][purchase_http]") {
    PurchaseAnswer unknown;
    unknown.result = PurchaseAnswer::Result::unknown_item;
    unknown.item = 99;
    PurchaseAnswer reused;
    reused.result = PurchaseAnswer::Result::key_reused;
    for (const auto respond : {&buy_response, &order_response}) {
        CHECK(respond(unknown).status == 404);
        CHECK_THAT(respond(unknown).body, Catch::Contains("99"));
        CHECK(respond(reused).status == 422);
        const auto late = respond(base::Errc::timed_out);
        CHECK(late.status == 503);
        CHECK(header_of(late, "Retry-After") != "(none)");
        CHECK_THAT(late.body, Catch::Contains("same Idempotency-Key"));
        CHECK(respond(base::Errc::not_ready).status == 503);
    }
}

TEST_CASE("an order is found by its number", "[roles][purchase_http]") {
    http::Request request;
    request.captures = {"17"};
    CHECK(read_input<OrderPath>(request)->order == shop::OrderNumber{17});
    request.captures = {"seventeen"};
    CHECK(status_of(read_input<OrderPath>(request)) == 400);
}

namespace {

using base::milliseconds;
using boost::asio::awaitable;

/// One route that takes 5 ms and says what the tiers below it took.
struct TimedRoute {
    http::Response get(http::Headers headers) {
        http::Request request;
        request.headers = std::move(headers);
        std::optional<http::Response> answer;
        const auto done = [&answer](http::Response response) { answer = std::move(response); };
        routes.front().handler(request, http::Responder(scheduler.executor(), done));
        REQUIRE(scheduler.run_until([&] { return answer.has_value(); }, base::seconds(1)));
        return *answer;
    }

    test::VirtualScheduler scheduler;
    TierTimes below;
    std::vector<http::Route> routes =
        with_timing({{http::Verb::get, "/",
                      [this](http::Request request) -> awaitable<http::Response> {
                          co_await net::sleep_until(scheduler, scheduler.now() + milliseconds(5));
                          co_return with_times(http::json_response("{}"), request, below);
                      }}},
                    "frontend", scheduler);
};

std::string times_in(const http::Response& response) {
    return response.timings.empty() ? "none" : http::to_server_timing(response.timings);
}

} // namespace

TEST_CASE("Server-Timing is sent only on request", "[roles][timing]") {
    TimedRoute route;
    route.below.catalog = milliseconds(1);
    CHECK(times_in(route.get({})) == "none");
}

TEST_CASE("Server-Timing lists every tier, the outer ones first", "[roles][timing]") {
    TimedRoute route;
    const http::Headers asking{{"bookstore-timing", "1"}};
    CHECK(times_in(route.get(asking)) == "frontend;dur=5.000");
    route.below.catalog = milliseconds(1);
    CHECK(times_in(route.get(asking)) == "frontend;dur=5.000, catalog;dur=1.000");
    route.below.order = milliseconds(3);
    CHECK(times_in(route.get(asking)) == "frontend;dur=5.000, order;dur=3.000, catalog;dur=1.000");
}

TEST_CASE("no tier is shown longer than the one above it", "[roles][timing]") {
    TimedRoute route;
    route.below = {milliseconds(3), milliseconds(9)};
    CHECK(times_in(route.get({{"Bookstore-Timing", "1"}})) ==
          "frontend;dur=5.000, order;dur=3.000, catalog;dur=3.000");
}

TEST_CASE("times are sent in microseconds, at most a day", "[roles][timing]") {
    QueryAnswer answer;
    answer.times.catalog = std::chrono::nanoseconds(1'600);
    answer.times.order = std::chrono::hours(1'000);
    const auto arrived = decode<QueryAnswer>(encode(answer)).value();
    CHECK(arrived.times.catalog == std::chrono::microseconds(2));
    CHECK(arrived.times.order == std::chrono::hours(24));
    const auto none = decode<QueryAnswer>(encode(QueryAnswer())).value();
    CHECK_FALSE(none.times.catalog.has_value());
    CHECK_FALSE(none.times.order.has_value());
}

} // namespace bookstore::roles::http_api_test
