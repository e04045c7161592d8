#include <array>

#include <catch2/catch.hpp>

#include <bookstore/platform/http/static_files.hpp>

namespace static_files_test {

using namespace bookstore::http;

namespace {

constexpr std::array files{StaticFile{"app-1.js", "aaaaaaaa", "zip"},
                           StaticFile{"icon-2.svg", "<svg/>", "larger zip"}};

Response get(const std::string& name, Headers headers = {}) {
    Request request;
    request.captures = {name};
    request.headers = std::move(headers);
    return static_file_response(files, request);
}

} // namespace

TEST_CASE("files are sent compressed to clients that accept it", "[http][static]") {
    const auto plain = get("app-1.js");
    CHECK(plain.body == "aaaaaaaa");
    CHECK(plain.content_type == "text/javascript; charset=utf-8");
    CHECK_FALSE(plain.header("Content-Encoding"));
    const auto packed = get("app-1.js", {{"Accept-Encoding", "gzip, br"}});
    CHECK(packed.body == "zip");
    CHECK(packed.header("Content-Encoding") == "gzip");
    CHECK(packed.header("ETag") != plain.header("ETag"));
    CHECK(get("app-1.js", {{"Accept-Encoding", "br, GZIP; q=0.5"}}).body == "zip");
    for (const char* refused : {"gzip;q=0", "br, gzip; q=0.000", "not-gzip", "br;x=gzip"})
        CHECK(get("app-1.js", {{"Accept-Encoding", refused}}).body == "aaaaaaaa");
    CHECK(get("icon-2.svg", {{"Accept-Encoding", "gzip"}}).body == "<svg/>"); // compression does not help
    for (const char* unknown : {"app-2.css", "other-1.js", "app.js", "app-1", "-", ""})
        CHECK(get(unknown).status == 404);
}

TEST_CASE("a page of another version gets the file of this one, and does not keep it", "[http][static]") {
    const auto other = get("app-2.js", {{"Accept-Encoding", "gzip"}});
    CHECK(other.status == 200);
    CHECK(other.body == "aaaaaaaa");
    CHECK_FALSE(other.header("Cache-Control")); // the server adds "no-store"
}

TEST_CASE("clients keep files and ask again for pages", "[http][static]") {
    const auto file = get("app-1.js");
    CHECK(file.header("Cache-Control") == "public, max-age=31536000, immutable");
    const auto known = get("app-1.js", {{"If-None-Match", std::string(*file.header("ETag"))}});
    CHECK(known.status == 304);
    CHECK(known.body.empty());

    const HtmlPage page("<title>{{name}}</title>{{name}}", {{"name", "Books & <More> \"{{name}}\""}});
    const auto shown = page.respond({});
    CHECK(shown.body ==
          "<title>Books &amp; &lt;More&gt; &quot;{{name}}&quot;</title>Books &amp; &lt;More&gt; "
          "&quot;{{name}}&quot;");
    CHECK(shown.header("Cache-Control") == "no-cache");
    Request again;
    again.headers = {{"If-None-Match", std::string(*shown.header("ETag"))}};
    CHECK(page.respond(again).status == 304);
    CHECK(HtmlPage("other", {}).respond(again).status == 200);
}

} // namespace static_files_test
