#include <catch2/catch.hpp>

#include "platform/http/parser.hpp"

namespace parser_test {

using namespace bookstore;
using namespace bookstore::http;

namespace {

constexpr http::ParserLimits limits{8'192, 65'536};

bool may_use_cache(std::string_view bytes) {
    http::RequestParser parser(limits);
    return parser.feed(bytes) == http::ParseState::done && is_cacheable(parser.request());
}

} // namespace

TEST_CASE("a cache may answer a GET with the fields that browsers and tools send", "[http][parser]") {
    const std::string fields = GENERATE(as<std::string>(), "", "User-Agent: curl/7.88.1\r\nAccept: */*\r\n",
                                        "Accept-Encoding: gzip, deflate\r\nConnection: keep-alive\r\n",
                                        "Origin: http://page:1\r\nVia: 1.1 a\r\nX-Varnish: 2\r\n",
                                        "cookie: a=b; c=\"d\"\r\nSEC-FETCH-MODE: cors\r\n");
    CHECK(may_use_cache("GET /a?b=c HTTP/1.1\r\nHost: shop\r\n" + fields + "\r\n"));
    CHECK_FALSE(may_use_cache("HEAD /a?b=c HTTP/1.1\r\nHost: shop\r\n" + fields + "\r\n"));
}

TEST_CASE("no cache answers a request with any other field", "[http][parser]") {
    const std::string field =
        GENERATE(as<std::string>(), "Host: a", "Content-Length: 0", "Upgrade: x", "Expect: 100-continue",
                 "Authorization: Bearer x", "If-None-Match: \"1\"", "Sec-Purpose: prefetch",
                 "Bookstore-Timing: 1", "Something-Else: x");
    CHECK_FALSE(may_use_cache("GET / HTTP/1.1\r\nHost: a\r\n" + field + "\r\n\r\n"));
}

TEST_CASE("a head may have the greatest length", "[http][parser]") {
    std::string head = "GET / HTTP/1.1\r\nHost:shop\r\n";
    const std::string field = "Cookie:x\r\n";
    while (head.size() + field.size() + 2 <= limits.header_bytes_max)
        head += field;
    CHECK(may_use_cache(head + "\r\n"));
    CHECK_FALSE(may_use_cache(head + field + field + "\r\n"));
}

TEST_CASE("large fields in changing places do not add up in memory", "[http][parser]") {
    http::RequestParser parser(limits);
    for (int large = 0; large < 20; ++large) {
        std::string head = "GET / HTTP/1.1\r\nHost: shop\r\n";
        for (int field = 0; field < 20; ++field)
            head += "A: " + std::string(field == large ? 4'000 : 1, 'x') + "\r\n";
        std::string_view in = head.append("\r\n");
        parser.start();
        REQUIRE(parser.feed(in) == http::ParseState::done);
    }
    std::size_t kept_bytes = 0;
    for (const auto& header : parser.request().headers)
        kept_bytes += header.second.capacity();
    CHECK(kept_bytes < 2 * limits.header_bytes_max);
}

TEST_CASE("a request keeps nothing of the one before it", "[http][parser]") {
    http::RequestParser parser(limits);
    std::string_view in =
        "POST /a?b=c HTTP/1.1\r\nHost: one\r\nAuthorization: Bearer x\r\nIf-Match: \"1\"\r\n"
        "Content-Length: 2\r\n\r\n{}OPTIONS * HTTP/1.1\r\nIf-Match: \"2\"\r\nHost: two\r\n\r\n";
    REQUIRE(parser.feed(in) == http::ParseState::done);
    Request& request = parser.request();
    request.client = "192.0.2.1";
    request.person = Person{"owner", true};
    request.captures = {"7"};
    parser.start();
    REQUIRE(parser.feed(in) == http::ParseState::done);
    CHECK(request.headers == Headers{{"If-Match", "\"2\""}, {"Host", "two"}});
    CHECK((request.body.empty() && request.query.empty() && request.captures.empty()));
    CHECK((request.client.empty() && !request.person));
}

namespace {

Request parsed_target(std::string_view target, Verb verb = Verb::get) {
    Request request;
    request.verb = verb;
    REQUIRE(parse_target(target, request));
    return request;
}

bool refused(std::string_view target, Verb verb = Verb::get) {
    Request request;
    request.verb = verb;
    return !parse_target(target, request);
}

} // namespace

TEST_CASE("several lines of a list are one", "[http][parser]") {
    http::RequestParser parser(limits);
    std::string_view in = "GET / HTTP/1.1\r\nHost: shop\r\nIf-Match: \"1\"\r\nIf-None-Match: \"7\"\r\n"
                          "if-match: \"2\", \"3\"\r\nIdempotency-Key: a\r\nIdempotency-Key: b\r\n\r\n";
    REQUIRE(parser.feed(in) == http::ParseState::done);
    const auto request = parser.take();
    CHECK(request.header("If-Match") == R"("1", "2", "3")");
    CHECK(request.header("If-None-Match") == "\"7\"");
    CHECK(request.header("Idempotency-Key") == "a, b"); // which is no key
}

TEST_CASE("a target in origin form is decoded", "[http][target]") {
    const auto request = parsed_target("/v1/b%6Foks/a+b?topic=d%20s&q=two+words&empty=&bare&topic=second");
    CHECK(request.path == "/v1/books/a+b");
    CHECK(request.parameter("topic") == "d s");
    CHECK(request.parameter("q") == "two words");
    CHECK(request.parameter("empty") == "");
    CHECK(request.parameter("bare") == "");
    CHECK(request.parameter("absent") == std::nullopt);
    CHECK(request.query.size() == 5);
}

TEST_CASE("an '=' in a value and empty pairs are kept apart", "[http][target]") {
    const auto request = parsed_target("/?a=b=c&&=x&");
    CHECK(request.query == std::vector<std::pair<std::string, std::string>>{{"a", "b=c"}, {"", "x"}});
}

TEST_CASE("characters that browsers leave unescaped are accepted", "[http][target]") {
    const auto request = parsed_target("/a|b[%31]?q[]=%7C|{^}`\\Bücher+%c3%a4%2B%2500");
    CHECK(request.path == "/a|b[1]");
    CHECK(request.parameter("q[]") == "||{^}`\\Bücher ä+%00");
}

TEST_CASE("a target in absolute form loses its authority", "[http][target]") {
    CHECK(parsed_target("http://shop.example:80/lookup?item=2").path == "/lookup");
    CHECK(parsed_target("HTTP://shop.example").path == "/");
    CHECK(parsed_target("https://shop.example?item=2").parameter("item") == "2");
}

TEST_CASE("the asterisk is a target of OPTIONS only", "[http][target]") {
    CHECK(parsed_target("*", Verb::options).path == "*");
    CHECK(refused("*"));
}

TEST_CASE("a malformed target is refused", "[http][target]") {
    const auto* target = GENERATE("", "lookup", "/a%", "/a%2", "/a%zz", "/a%00b", "/a%%2F", "/a#b",
                                  "shop.example:80", "ftp://x/");
    CAPTURE(target);
    CHECK(refused(target));
}

TEST_CASE("a query that cannot be decoded has no parameters, and is recognised", "[http][target]") {
    const auto* target =
        GENERATE("/?q=%", "/?a=1&q=%0", "/?%00=1", "/?q=50%-off", "/?q=%41%", "/?q=%41%4", "/?q=%4g");
    CAPTURE(target);
    auto request = parsed_target(target);
    request.target = target;
    CHECK(request.query.empty());
    CHECK(has_malformed_query(request));
    request.target = "/?&";
    CHECK_FALSE(has_malformed_query(request));
}

TEST_CASE("an encoded slash separates no segments", "[http][target]") {
    CHECK(parsed_target("/v1%2Fbooks%2f%31").path == "/v1%2Fbooks%2F1");
    CHECK(parsed_target("/?topic=a%2Fb").parameter("topic") == "a/b");
}

TEST_CASE("percent-encoded text decodes to itself", "[http][target]") {
    std::string every;
    for (int c = 1; c < 256; ++c)
        every.push_back(static_cast<char>(c));
    const auto encoded = percent_encode(every);
    CHECK(encoded.find_first_of(" +&=?#/\"<>") == std::string::npos);
    std::string decoded;
    REQUIRE(percent_decode(encoded, true, decoded));
    CHECK(decoded == every);
    CHECK(percent_encode("a-._~ ä/") == "a-._~%20%C3%A4%2F");
}

} // namespace parser_test
