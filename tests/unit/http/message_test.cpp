#include <catch2/catch.hpp>

#include "platform/http/wire.hpp"

namespace message_test {

using namespace bookstore;
using namespace bookstore::http;

TEST_CASE("dates are written as HTTP writes them", "[http][message]") {
    CHECK(to_http_date(base::WallTime{784'111'777'000}) == "Sun, 06 Nov 1994 08:49:37 GMT");
    CHECK(to_http_date(base::WallTime{0}) == "Thu, 01 Jan 1970 00:00:00 GMT");
    CHECK(to_http_date(base::WallTime{1'709'210'096'999}) == "Thu, 29 Feb 2024 12:34:56 GMT");
}

TEST_CASE("the Date header changes every second", "[http][message]") {
    CommonHeaders common;
    CHECK(common.lines(0, base::WallTime{0}) == "Date: Thu, 01 Jan 1970 00:00:00 GMT\r\n");
    CHECK(common.lines(0, base::WallTime{999}) == "Date: Thu, 01 Jan 1970 00:00:00 GMT\r\n");
    CHECK(common.lines(0, base::WallTime{1'000}) == "Date: Thu, 01 Jan 1970 00:00:01 GMT\r\n");
    CHECK(common.lines(0, base::WallTime{0}) ==
          "Date: Thu, 01 Jan 1970 00:00:00 GMT\r\n"); // clocks may be set back
}

TEST_CASE("each allowed origin gets its own CORS headers", "[http][message][cors]") {
    CommonHeaders common;
    const auto lines = [&](std::optional<std::string_view> origin) {
        return std::string(common.lines(common.find_origin(origin), base::WallTime{0}));
    };
    const auto allow = [](const std::string& headers, const std::string& origin) {
        return headers.find("Access-Control-Allow-Origin: " + origin + "\r\n") != std::string::npos &&
               headers.find("Access-Control-Expose-Headers: ") != std::string::npos;
    };
    CHECK(lines("http://a") == lines({}));
    common.allow_origins({"http://a", "https://b:1"});
    CHECK(allow(lines("http://a"), "http://a"));
    CHECK(lines("http://a").ends_with("Vary: Origin\r\n"));
    CHECK(allow(lines("https://b:1"), "https://b:1"));
    for (const auto* other : {"http://b", "http://a:1", "http://aa", "null", ""})
        CHECK(lines(other) == lines({}));
    CHECK(lines({}) == "Date: Thu, 01 Jan 1970 00:00:00 GMT\r\nVary: Origin\r\n");
    common.allow_origins({"*"});
    CHECK(allow(lines("http://c"), "*"));
    CHECK_THAT(lines("http://c"), !Catch::Contains("Vary"));
}

TEST_CASE("a header's value cannot end its line", "[http][message]") {
    std::string out;
    append_header(out, "Location", "/v1\r\nSet-Cookie: stolen\x7f");
    CHECK(out == "Location: /v1  Set-Cookie: stolen \r\n");
}

TEST_CASE("a response's head has the headers that HTTP requires", "[http][message]") {
    std::string out;
    append_response_head(out, text_response("12345"), Connection::close, "Date: now\r\n");
    CHECK(out ==
          "HTTP/1.1 200 OK\r\nDate: now\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: 5\r\n"
          "Cache-Control: no-store\r\nConnection: close\r\n\r\n");
    out.clear();
    append_response_head(out, Response{204, "", {{"Allow", "GET"}}, ""}, Connection::persistent, "");
    CHECK(out == "HTTP/1.1 204 No Content\r\nCache-Control: no-store\r\nAllow: GET\r\n\r\n");
    CHECK(reason_phrase(299) == "Unknown");
}

TEST_CASE("no cache may keep a response that does not allow it", "[http][message]") {
    const auto head = [](const Response& response) {
        std::string out;
        append_response_head(out, response, Connection::persistent, "");
        return out;
    };
    for (const int status : {200, 201, 204, 304, 404, 431, 503})
        CHECK_THAT(head(text_response("", status)), Catch::Contains("\r\nCache-Control: no-store\r\n"));
    const auto file = head(text_response("").with("cache-control", "max-age=60"));
    CHECK_THAT(file, Catch::Contains("\r\ncache-control: max-age=60\r\n") && !Catch::Contains("no-store"));
}

TEST_CASE("a response to HEAD has no Content-Length that GET's may not have", "[http][message]") {
    std::string out;
    append_response_head(out, text_response(""), Connection::persistent, "", true);
    CHECK_THAT(out, !Catch::Contains("Content-Length"));
    append_response_head(out, text_response("12345"), Connection::persistent, "", true);
    CHECK_THAT(out, Catch::Contains("Content-Length: 5"));
}

TEST_CASE("If-None-Match lists whole entity tags", "[http][message]") {
    const auto is_known = [](const char* known) {
        Request request;
        request.headers = {{"If-None-Match", known}};
        return is_not_modified(request, "\"17\"");
    };
    for (const char* known : {"*", "\"17\"", "W/\"17\"", "\"1\", W/\"2\" ,\t\"17\",", "\"a, b\", \"17\""})
        CHECK(is_known(known));
    for (const char* other : {"", "17", "\"1\"", "\"117\"", "\"1\"17\"", "\"1\" x\"17\"", "w/\"17\"", "\"17"})
        CHECK_FALSE(is_known(other));
    CHECK_FALSE(is_not_modified({}, "\"17\""));
}

TEST_CASE("tiers are written as milliseconds with three decimals", "[http][timing]") {
    CHECK(http::to_server_timing({}).empty());
    CHECK(http::to_server_timing(
              {{"frontend", std::chrono::microseconds(1'412)}, {"catalog", std::chrono::microseconds(4)}}) ==
          "frontend;dur=1.412, catalog;dur=0.004");
    CHECK(http::to_server_timing({{"order", std::chrono::nanoseconds(1'600)}}) == "order;dur=0.002");
}

} // namespace message_test
