// Routes with a body limit of their own.
#include <string>

#include <bookstore/platform/http/server.hpp>

#include "unit/http/raw_client.hpp"
#include "unit/net/loop_fixture.hpp"

namespace bookstore::http::test::upload_test {
namespace {

using boost::asio::awaitable;

/// Bodies may have 1,000 bytes, those for /upload 10,000, and all uploads together `uploads_bytes_max`.
class UploadServer : public net::test::LoopFixture {
public:
    explicit UploadServer(std::size_t uploads_bytes_max = 15'000)
        : router_({{Verb::post, "/upload", &count, Access::administrator, true, false, 10'000},
                   {Verb::post, "/open", &count, Access::open, true, false, 10'000},
                   {Verb::post, "/other", &count, Access::administrator}},
                  {"cluster", {{"alice", "right"}}}),
          server_(loop, *scheduler, router_,
                  {.body_bytes_max = 1'000, .uploads_bytes_max = uploads_bytes_max}, metrics),
          where_(server_.listen({"127.0.0.1", 0})) {}

    RawClient connect() { return {loop, where_}; }
    std::size_t connections() const { return server_.connections(); }

    /// On a new connection.
    awaitable<int> status(std::string request) {
        auto client = connect();
        const Answer answer = co_await client.ask(std::move(request));
        co_return answer.status;
    }

private:
    static Response count(const Request& request) {
        return text_response(std::to_string(request.body.size()));
    }

    Router router_;
    Server server_;
    net::Endpoint where_;
};

std::string upload_head(const std::string& fields, const std::string& token = "right",
                        const std::string& path = "/upload") {
    return "POST " + path + " HTTP/1.1\r\nHost: shop\r\n" +
           (token.empty() ? "" : "Authorization: Bearer " + token + "\r\n") + fields + "\r\n\r\n";
}

std::string upload_of(std::size_t bytes, const std::string& path = "/upload") {
    return upload_head("Content-Length: " + std::to_string(bytes), "right", path) + std::string(bytes, 'b');
}

TEST_CASE("a route's own limit applies to it alone, with a length or in chunks", "[http][upload]") {
    UploadServer shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto client = shop.connect();
        for (int again = 0; again < 3; ++again) {
            const Answer answer = co_await client.ask(upload_of(10'000));
            CHECK(answer.body == "10000");
        }
        const Answer other = co_await client.ask(upload_of(1'001, "/other"));
        CHECK(other.status == 413);
        CHECK_AWAITED(co_await shop.status(upload_of(10'001)) == 413);

        const std::string chunks =
            upload_head("Transfer-Encoding: chunked") + "2710\r\n" + std::string(10'000, 'b') + "\r\n";
        CHECK_AWAITED(co_await shop.status(chunks + "0\r\n\r\n") == 200);
        CHECK_AWAITED(co_await shop.status(chunks + "1\r\nb\r\n0\r\n\r\n") == 413);
    };
    shop.run(scenario);
}

TEST_CASE("without the credential an upload is refused before its body", "[http][upload]") {
    UploadServer shop;
    const auto scenario = [&]() -> awaitable<void> {
        CHECK_AWAITED(co_await shop.status(upload_head("Content-Length: 5000", "")) == 401);
        CHECK_AWAITED(co_await shop.status(upload_head("Transfer-Encoding: chunked", "")) == 401);
        const std::string waits = upload_head("Content-Length: 5000\r\nExpect: 100-continue", "wrong");
        CHECK_AWAITED(co_await shop.status(waits) == 403);
    };
    shop.run(scenario);
}

TEST_CASE("a client that sends all of a far too large file still gets its refusal", "[http][upload]") {
    UploadServer shop;
    const auto scenario = [&]() -> awaitable<void> {
        CHECK_AWAITED(co_await shop.status(upload_of(20'000'000)) == 413);
    };
    shop.run(scenario);
}

TEST_CASE("strangers leave half of the memory for uploads to the staff", "[http][upload]") {
    UploadServer shop;
    const auto scenario = [&]() -> awaitable<void> {
        auto slow = shop.connect();
        const Answer go_on =
            co_await slow.ask(upload_head("Content-Length: 5000\r\nExpect: 100-continue", "", "/open"));
        CHECK(go_on.status == 100);
        CHECK_AWAITED(co_await shop.status(upload_of(5'000, "/open")) == 503);
        CHECK_AWAITED(co_await shop.status(upload_of(5'000)) == 200);
    };
    shop.run(scenario);
}

TEST_CASE("an upload whose token cannot be checked yet counts as a stranger's", "[http][upload]") {
    struct Directory final : StaffDirectory {
        base::result<Person> answer = base::Errc::not_ready;
        awaitable<base::result<Person>> find(std::string, base::TimePoint) override { co_return answer; }
        base::result<Person> find_now(std::string_view) override { return answer; }
    } staff;
    const auto accept = [](const Request&) { return text_response(""); };
    const Router router({{Verb::post, "/upload", accept, Access::administrator, true, false, 10'000, &staff}},
                        {"cluster", {{"alice", "right"}}});
    const auto allowance = [&] {
        Request head;
        head.verb = Verb::post;
        head.path = "/upload";
        head.headers.emplace_back("Authorization", "Bearer staff_token");
        return router.allow_body(head);
    };
    CHECK(allowance().bytes_max == 10'000);
    CHECK(allowance().is_open);
    staff.answer = base::Errc::not_found;
    CHECK(allowance().refusal.value().status == 403);
    staff.answer = Person();
    CHECK(allowance().bytes_max == 10'000);
    CHECK_FALSE(allowance().is_open);
}

TEST_CASE("uploads share a limit of memory, which never refuses the only one", "[http][upload]") {
    UploadServer shop(GENERATE(15'000U, 2'000U));
    const auto scenario = [&]() -> awaitable<void> {
        auto slow = shop.connect();
        const Answer go_on = co_await slow.ask(upload_head("Content-Length: 10000\r\nExpect: 100-continue"));
        CHECK(go_on.status == 100);
        CHECK_AWAITED(co_await shop.status(upload_of(5'001)) == 503);
        CHECK_AWAITED(co_await shop.status(upload_of(1'000)) == 200);
        slow.socket().close();
        const auto all_closed = [&] { return shop.connections() == 0; };
        CHECK_AWAITED(co_await shop.eventually(all_closed));
        CHECK_AWAITED(co_await shop.status(upload_of(10'000)) == 200);
    };
    shop.run(scenario);
}

} // namespace
} // namespace bookstore::http::test::upload_test
