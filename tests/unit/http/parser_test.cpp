#include <catch2/catch.hpp>

#include <bookstore/base/random.hpp>

#include "http/parser.hpp"

namespace parser_test {

using namespace bookstore;
using namespace bookstore::http;

namespace {

constexpr http::ParserLimits limits{8'192, 65'536};

auto parse(std::string_view bytes) {
    return http::parse_fast(bytes, limits.body_bytes_max);
}

using Parts = std::tuple<http::Verb, std::string, std::optional<std::string>, std::optional<std::string>,
                         std::optional<std::string>, std::string, std::size_t>;

std::optional<std::string> owned(std::optional<std::string_view> text) {
    return text ? std::optional(std::string(*text)) : std::nullopt;
}

Parts parts_of(const http::FastRequest& fast) {
    return {fast.verb,
            std::string(fast.target),
            owned(fast.content_type),
            owned(fast.idempotency_key),
            owned(fast.origin),
            std::string(fast.body),
            fast.bytes};
}

/// The result of RequestParser; nothing if it refuses the bytes, waits for more, or finds a part that the
/// fast parser must refuse.
std::optional<Parts> parsed(std::string_view bytes) {
    http::RequestParser parser(limits);
    const auto all = bytes.size();
    if (parser.feed(bytes) != http::ParseState::done) return std::nullopt;
    if (!parser.keep_alive() || parser.is_http_1_0() || parser.expects_continue()) return std::nullopt;
    const auto request = parser.take();
    if (request.verb == http::Verb::get && !request.body.empty()) return std::nullopt;
    return Parts{request.verb,
                 request.target,
                 owned(request.header("Content-Type")),
                 owned(request.header("Idempotency-Key")),
                 owned(request.header("Origin")),
                 request.body,
                 all - bytes.size()};
}

} // namespace

TEST_CASE("the fast parser takes a GET with the fields that browsers and tools send", "[http][parser]") {
    const std::string request = GENERATE(
        as<std::string>(), "GET /lookup?item=1 HTTP/1.1\r\nHost: shop\r\n\r\n",
        "GET / HTTP/1.1\r\nhost:\r\n\r\n", "GET /a?b=c&d=+e~!*'() HTTP/1.1\r\nHOST: \t[::1]:3213 \r\n\r\n",
        "GET /v1/books/7 HTTP/1.1\r\nHost: shop\r\nUser-Agent: curl/7.88.1\r\nAccept: */*\r\n\r\n",
        "GET /v1/books/7 HTTP/1.1\r\nAccept-Encoding: gzip, deflate\r\nConnection: keep-alive\r\nHost: "
        "a\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: shop\r\nOrigin: http://page:1\r\nVia: 1.1 a\r\nX-Varnish: 2\r\n\r\n",
        "GET /v1/books/7 HTTP/1.1\r\nHost: shop\r\ncookie: a=b; c=\"d\"\r\nSEC-FETCH-MODE: cors\r\n\r\n");
    const std::string two = request + "GET /next";
    const auto fast = parse(two);
    REQUIRE(fast);
    CHECK(fast->bytes == request.size());
    CHECK(fast->target == request.substr(4, request.find(" HTTP") - 4));
    CHECK(parse(request)->bytes == request.size());
    for (std::size_t bytes = 0; bytes < request.size(); ++bytes)
        CHECK_FALSE(parse(request.substr(0, bytes)));
}

TEST_CASE("the fast parser rejects wrong and unusual request lines", "[http][parser]") {
    const std::string start =
        GENERATE(as<std::string>(), "HEAD / HTTP/1.1", "get / HTTP/1.1", "GET  / HTTP/1.1", "GET / HTTP/1.0",
                 "GET / HTTP/1.1 ", "GET /a b HTTP/1.1", "GET a HTTP/1.1", "GET * HTTP/1.1",
                 "GET http://a/ HTTP/1.1", "GET /%41 HTTP/1.1", "GET /#a HTTP/1.1", "GET /\x7f HTTP/1.1",
                 "GET /\xc3\xa4 HTTP/1.1", "GET /\tHTTP/1.1");
    CHECK_FALSE(parse(start + "\r\nHost: shop\r\n\r\n"));
    CHECK_FALSE(parse("\r\n" + start + "\r\nHost: shop\r\n\r\n"));
    CHECK(parse("GET / HTTP/1.1\r\nHost: shop\r\n\r\n"));
}

TEST_CASE("the fast parser rejects unusual fields", "[http][parser]") {
    const std::string fields = GENERATE(
        as<std::string>(), "", "Host: a\r\nHost: a\r\n", "Host : a\r\n", " Host: a\r\n", "Host: a\r\n b\r\n",
        "Host: a\n", "Host: a\rb\r\n", "Host\r\n", "Host: \x01\r\n", "Host: \x7f\r\n", "Host: \xe4\r\n",
        "Host: a\r\nConnection: close\r\n", "Host: a\r\nContent-Type: x\r\n",
        "Host: a\r\nConnection: keep-alive, upgrade\r\n", "Host: a\r\nProxy-Connection: close\r\n",
        "Host: a\r\nContent-Length: 0\r\n", "Host: a\r\nTransfer-Encoding: chunked\r\n",
        "Host: a\r\nUpgrade: x\r\n", "Host: a\r\nExpect: 100-continue\r\n",
        "Host: a\r\nAuthorization: Bearer x\r\n", "Host: a\r\nIdempotency-Key: x\r\n",
        "Host: a\r\nSec-Purpose: prefetch\r\n", "Host: a\r\nPurpose: prefetch\r\n",
        "Host: a\r\nOrigin: x\r\nOrigin: x\r\n", "Host: a\r\nSomething-Else: x\r\n", "Host: a\r\n: x\r\n");
    CHECK_FALSE(parse("GET / HTTP/1.1\r\n" + fields + "\r\n"));
}

/// Found by the fuzzer: the parser counted a space behind each colon, so it refused heads that were no longer
/// than is allowed.
TEST_CASE("both parsers take a head of the greatest length", "[http][parser]") {
    std::string head = "GET / HTTP/1.1\r\nHost:shop\r\n";
    const std::string field = "Cookie:x\r\n";
    while (head.size() + field.size() + 2 <= limits.header_bytes_max)
        head += field;
    head += "\r\n";
    REQUIRE(parse(head));
    CHECK(parsed(head) == parts_of(*parse(head)));
}

TEST_CASE("the fast parser takes a POST with a length, a key and a type", "[http][parser]") {
    const std::string head = GENERATE(
        as<std::string>(), "POST /buy?item=1 HTTP/1.1\r\nHost: shop\r\nContent-Length: 0\r\n\r\n",
        "POST /v1/orders HTTP/1.1\r\ncontent-length: 7\r\nHost: a\r\n\r\n{\"a\":1}",
        "POST / HTTP/1.1\r\nHost:\r\nIdempotency-Key:\t k 1 \r\nContent-Type: \r\nContent-Length:3 "
        "\r\n\r\n\r\n\r",
        "POST / HTTP/1.1\r\nHost: a\r\nAccept: */*\r\nUser-Agent: x\r\nContent-Type: application/json; "
        "charset=utf-8\r\nIDEMPOTENCY-KEY: mine\r\nContent-Length: 2\r\nConnection: keep-alive\r\n\r\n{}");
    const std::string two = head + "POST /next";
    const auto fast = parse(two);
    REQUIRE(fast);
    CHECK(fast->bytes == head.size());
    CHECK(parsed(head) == parts_of(*fast));
    for (std::size_t bytes = 0; bytes < head.size(); ++bytes)
        CHECK_FALSE(parse(head.substr(0, bytes)));
}

TEST_CASE("the fast parser rejects a POST with unusual framing", "[http][parser]") {
    const std::string fields = GENERATE(
        as<std::string>(), "", "Content-Length: 2\r\nContent-Length: 2\r\n", "Content-Length: 2, 2\r\n",
        "Content-Length: +2\r\n", "Content-Length: -2\r\n", "Content-Length: 2x\r\n", "Content-Length:\r\n",
        "Content-Length: 0x2\r\n", "Content-Length: 2 2\r\n", "Content-Length: 0000000002\r\n",
        "Content-Length: 18446744073709551618\r\n", "Content-Length: 2\r\nTransfer-Encoding: chunked\r\n",
        "Content-Length: 2\r\nExpect: 100-continue\r\n", "Content-Length: 2\r\nAuthorization: Bearer x\r\n",
        "Content-Length: 2\r\nBookstore-Timing: 1\r\n", "Content-Length: 2\r\nContent-Encoding: gzip\r\n",
        "Content-Length: 2\r\nIdempotency-Key: a\r\nIdempotency-Key: a\r\n",
        "Content-Length: 2\r\nContent-Type: a\r\nContent-Type: b\r\n");
    CHECK_FALSE(parse("POST / HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n{}{}"));
    CHECK(parse("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}"));
}

TEST_CASE("the fast parser rejects a body that is too long", "[http][parser]") {
    const auto with_body = [](std::size_t bytes) {
        return "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(bytes) + "\r\n\r\n" +
               std::string(bytes, 'x');
    };
    CHECK(parse(with_body(limits.body_bytes_max)));
    CHECK_FALSE(parse(with_body(limits.body_bytes_max + 1)));
}

TEST_CASE("both parsers agree on every request that the fast one accepts", "[http][parser][property]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 21));
    CAPTURE(seed);
    base::Random rng(seed);
    const std::vector<std::string> pieces{"GET ",
                                          "POST ",
                                          "/lookup?item=1",
                                          " HTTP/1.1",
                                          "\r\n",
                                          "Host: shop",
                                          "\r\n\r\n",
                                          "/",
                                          "Accept: */*",
                                          "Cookie:",
                                          "Connection:",
                                          "keep-alive",
                                          " ",
                                          "\t",
                                          "\r",
                                          "\n",
                                          ":",
                                          "%41",
                                          "%",
                                          "#",
                                          "close",
                                          "HTTP/1.0",
                                          "Content-Length: 1",
                                          "Content-Length:",
                                          "0",
                                          "3",
                                          "Content-Type: a",
                                          "Idempotency-Key: k",
                                          "Origin: o",
                                          "\x80",
                                          "a"};
    const bool post = GENERATE(false, true);
    const std::vector<std::string> frame =
        post ? std::vector<std::string>{"POST ",
                                        "/",
                                        " HTTP/1.1",
                                        "\r\n",
                                        "Host: shop",
                                        "\r\n",
                                        "Content-Length: ",
                                        "2",
                                        "\r\n",
                                        "\r\n",
                                        "ab"}
             : std::vector<std::string>{"GET ", "/", " HTTP/1.1", "\r\n", "Host: shop", "\r\n", "\r\n"};
    int fast_ones = 0;
    for (int n = 0; n < 20'000; ++n) {
        std::string bytes;
        for (const auto& piece : frame) {
            if (rng.below(8) != 0) bytes += piece;
            if (rng.below(6) == 0) bytes += pieces[rng.below(pieces.size())];
        }
        const auto fast = parse(bytes);
        if (!fast) continue;
        ++fast_ones;
        CAPTURE(bytes);
        REQUIRE(parsed(bytes) == parts_of(*fast));
    }
    CHECK(fast_ones > 500);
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
