#include "roles/frontend/books/book_data.hpp"

#include <catch2/catch.hpp>

#include <bookstore/shop/book.hpp>

namespace bookstore::roles::frontend::book_data_test {
namespace {

using Keys = std::vector<std::string>;
using namespace std::string_literals;

SourceRecord record_of(const std::string& json) {
    return read_source_record(json).value();
}

TEST_CASE("an edition gives its details and its keys", "[book data]") {
    const SourceRecord found =
        record_of(R"({"title": "Tides", "subtitle": "A Guide", "publishers": ["Quay", "Pier"],
        "publish_date": "Sep 08, 2020", "description": {"type": "/type/text", "value": "High.\r\n\r\nLow."},
        "authors": [{"key": "/authors/OL1A"}, {"author": {"key": "/authors/OL2A"}}, {"author": "/authors/OL3A"}],
        "works": [{"key": "/works/OL4W"}], "covers": [-1, null, 77, 78]})");
    CHECK(found.book.title == "Tides: A Guide");
    CHECK(found.book.publisher == "Quay");
    CHECK(found.book.published == "2020-09-08");
    CHECK(found.book.description == "High.\n\nLow.");
    CHECK(found.author_keys == Keys{"/authors/OL1A", "/authors/OL2A", "/authors/OL3A"});
    CHECK(found.work_key == "/works/OL4W");
    CHECK(found.cover_id == 77);
    CHECK(record_of(R"({"location": "/authors/OL9A"})").merged_into == "/authors/OL9A");
}

TEST_CASE("Markdown becomes text, and marks of unknown values are left out", "[book data]") {
    const SourceRecord found = record_of(R"({"publishers": ["????"], "publish_date": "January 1, 1900",
        "name": "[s.n.]", "description": "A **bold** _tale_ ([source][1]).\r\n\r\n[1]: https://other.example/"})");
    CHECK(found.book.description == "A bold tale (source).");
    CHECK((found.book.publisher + found.book.published + found.name).empty());
    CHECK(record_of(R"({"location": "/works/OL9W"})").merged_into == "/works/OL9W");
}

TEST_CASE("a date is as exact as its text, or left out", "[book data]") {
    const auto date = [](const std::string& text) {
        return record_of(R"({"publish_date": ")" + text + "\"}").book.published;
    };
    CHECK(date("1988") == "1988");
    CHECK(date("March 1988") == "1988-03");
    CHECK(date("October 1, 1988") == "1988-10-01");
    CHECK(date("1988-10-01") == "1988-10-01");
    CHECK(date("03/04/1988") == "1988");
    for (const char* text : {"", "19xx", "February 30, 1988", "99999999999999999999"})
        CHECK(date(text).empty());
}

TEST_CASE("members of another type, and keys that lead elsewhere, are left out", "[book data]") {
    for (const char* json : {"", "<html>", "[]", "null", R"({"title": "cut)"})
        CHECK(!read_source_record(json));
    const SourceRecord found = record_of(R"({"title": 5, "publishers": [], "description": {"value": [1]},
        "covers": "7", "works": [{"key": "/works/../admin"}], "authors": [null, 3, {"key": "@other.example/"},
        {"key": "/authors/OL1A?x"}, {"key": "/authors/"}]})");
    CHECK((found.book.title + found.book.publisher + found.book.description + found.work_key).empty());
    CHECK(found.author_keys.empty());
    CHECK(found.cover_id == 0);
}

TEST_CASE("any text becomes one that a book may have", "[book data][limits]") {
    std::string text = R"(<b>a\u0000b\nc\u0085)";
    for (int i = 0; i < 15'000; ++i)
        text += "ü";
    std::string json = "{";
    for (const char* name : {"title", "publishers", "description", "name"})
        json.append("\"").append(name).append("\": \"").append(text).append("\",");
    json.back() = '}';
    const SourceRecord found = record_of(json);
    shop::Book book{.title = found.book.title, .topic = "sea"};
    book.publisher = found.book.publisher;
    book.description = found.book.description;
    book.authors = {found.name};
    CHECK(record::check(book).value_or("").empty());
    CHECK(book.title.starts_with("<b>a b c ü"));
    CHECK(book.description.size() > 19'990);
}

TEST_CASE("a dot is no cover", "[book data]") {
    const std::string rest(900, 'x');
    const auto jpeg = [&](char width) {
        return "\xff\xd8\xff\xe0\0\4ab\xff\xc0\0\x11\x08\0\1\0"s + width + rest;
    };
    const auto png = [&](char width) { return "\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0"s + width + rest; };
    CHECK(is_real_cover(jpeg(100)));
    CHECK(is_real_cover(png(100)));
    for (const std::string& file :
         {jpeg(1), png(1), "GIF89a" + rest, "<html>" + rest, jpeg(100).substr(0, 9), ""s})
        CHECK(!is_real_cover(file));
}

TEST_CASE("a redirect keeps https, and only the configured server may be private", "[book data]") {
    const std::string secure = "https://data.example/isbn/1.json",
                      plain = "http://data.example:81/isbn/1.json";
    CHECK(redirect_rule(secure, secure, "https://data.example/books/1.json") == RedirectRule::same_server);
    CHECK(redirect_rule(plain, plain, "http://data.example:81/books/1.json") == RedirectRule::same_server);
    for (const char* to :
         {"https://other.example/", "https://data.example:8443/", "https://data.example@other.example/"})
        CHECK(redirect_rule(secure, secure, to) == RedirectRule::public_only);
    CHECK(redirect_rule(secure, secure, "http://data.example/") == RedirectRule::refused);
    CHECK(redirect_rule(plain, secure, plain) == RedirectRule::refused);
    CHECK(redirect_rule(plain, plain, "ftp://data.example/") == RedirectRule::refused);
}

} // namespace
} // namespace bookstore::roles::frontend::book_data_test
