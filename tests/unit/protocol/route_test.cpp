#include <bookstore/protocol/route.hpp>

#include <catch2/catch.hpp>

#include <bookstore/platform/net/loop.hpp>

#include "support/virtual_scheduler.hpp"

namespace bookstore::roles::route_test {
namespace {

using enum http::Verb;

struct Shelf {
    std::uint64_t id = 0, limit = 10;
    bool all = false;
    std::string sort = "title";
    void read(http::Parameters& given) {
        id = given.id("id", "A shelf's id");
        given.number("limit", limit, {.max = 20});
        given.flag("all", all);
        given.choice("sort", sort, {"title", "price", "age"});
    }
};

struct Label {
    std::string text = "none";
    static constexpr auto fields() {
        return record::list(record::field("text", &Label::text, {.optional = true}));
    }
};

struct Store {
    Handling label(http::Request&, Shelf shelf, OrEmpty<Label> body, shop::ChangeTerms terms) {
        ++calls;
        if (shelf.id == 404) co_return base::Errc::not_found;
        co_return Label{body.text + " " + std::to_string(shelf.limit) + " " + shelf.sort + " " + terms.key};
    }

    http::Response send(const std::string& path, http::Headers query = {}, std::string body = "",
                        http::Headers headers = {}) {
        http::Request request;
        request.verb = post;
        request.path = path;
        request.query = std::move(query);
        request.body = std::move(body);
        request.headers = std::move(headers);
        const http::Router router(routes.all, {});
        std::optional<http::Response> answer;
        router.handle(request, http::Responder(scheduler.executor(),
                                               [&](http::Response given) { answer = std::move(given); }));
        scheduler.run_for({});
        return answer.value_or(http::Response{0, "", {}, ""});
    }

    Checking<void> require(std::uint64_t wanted, base::TimePoint) const {
        co_return wanted <= level ? Checked<void>() : base::Errc::not_ready;
    }

    test::VirtualScheduler scheduler;
    std::uint64_t level = 5;
    int calls = 0;
    Routes routes{scheduler, std::bind_front(&Store::require, this)};
};

TEST_CASE("a handler gets its inputs, and returns a record or an error", "[route]") {
    Store store;
    store.routes.of(store)(post, "/v1/shelves/{id}", {http::Access::open, 5}, &Store::label);
    CHECK(store.send("/v1/shelves/1").body == R"({"text":"none 10 title "})");
    CHECK(store
              .send("/v1/shelves/1", {{"limit", "20"}, {"sort", "age"}}, R"({"text": "new"})",
                    {{"Idempotency-Key", "k"}})
              .body == R"({"text":"new 20 age k"})");
    CHECK(store.send("/v1/shelves/404").status == 404);
}

TEST_CASE("a route checks the type, the level, and then the inputs from left to right", "[route]") {
    Store store;
    store.routes.of(store)(post, "/v1/shelves/{id}", {http::Access::open, 6}, &Store::label);
    const http::Headers bad_key{{"Idempotency-Key", "two words"}};
    const auto refusal = [&](const std::string& id, const http::Headers& query, const std::string& body) {
        const http::Response response = store.send("/v1/shelves/" + id, query, body, bad_key);
        CHECK(response.status == 400);
        return response.body;
    };
    CHECK(store.send("/v1/shelves/x", {}, "{", {{"Content-Type", "text/plain"}}).status == 415);
    CHECK(store.send("/v1/shelves/x", {}, "{").status == 503);
    store.level = 6;
    CHECK_THAT(refusal("x", {{"limit", "21"}}, "{"), Catch::Contains("A shelf's id is a positive integer."));
    CHECK_THAT(refusal("1", {{"limit", "21"}}, "{"), Catch::Contains("must be 1 to 20."));
    CHECK_THAT(refusal("1", {{"all", "1"}}, "{"), Catch::Contains("must be true or false."));
    CHECK_THAT(refusal("1", {{"sort", ""}}, "{"), Catch::Contains("must be title, price or age."));
    CHECK_THAT(refusal("1", {{"id", "1"}}, "{"),
               Catch::Contains(R"(allowed: \"limit\", \"all\", \"sort\".)"));
    CHECK_THAT(refusal("1", {}, R"({"text": 1})"), Catch::Contains("must be a string"));
    CHECK_THAT(refusal("1", {}, ""), Catch::Contains("bad-idempotency-key"));
    CHECK(store.calls == 0);
}

TEST_CASE("a handler decides about an input that it takes as Checked", "[route]") {
    Store store;
    store.routes.of(store)(
        post, "/labels", {http::Access::open}, [](http::Request&, const Checked<Label>& body) {
            return http::text_response(body ? body->text : std::to_string(body.error().status));
        });
    CHECK(store.send("/labels", {}, R"({"text": "new"})").body == "new");
    CHECK(store.send("/labels", {}, "").body == "400");
}

} // namespace
} // namespace bookstore::roles::route_test
