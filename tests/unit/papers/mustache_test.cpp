#include "services/papers/mustache.hpp"

#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>

namespace bookstore::papers::mustache_test {

/// Puts escaped values in brackets.
std::string filled(std::string_view source, std::string_view values) {
    const auto append = [](std::string& out, std::string_view name, bool escapes, const Scopes& scopes) {
        out += escapes ? "[" + scopes.text(name) + "]" : scopes.text(name);
    };
    return Template(source).fill(boost::json::parse(values), append);
}

TEST_CASE("a name is looked up from the innermost section outwards", "[papers][mustache]") {
    const char* values = R"({"a": "outer", "b": {"c": 7}, "list": [{"a": "inner"}, {"a": null}, {"b": {}}]})";
    CHECK(filled("{{a}} {{{a}}} {{& a }} {{b.c}} {{b.d.e}}", values) == "[outer] outer outer [7] []");
    CHECK(filled("{{#list}}{{a}}{{b.c}} {{/list}}", values) == "[inner][7] [][7] [outer][] ");
    CHECK(filled("{{#a}}{{.}}{{^b.d}}{{.}}{{/b.d}}{{/a}}", values) == "[outer][outer]");
}

TEST_CASE("empty values are false", "[papers][mustache]") {
    const std::string value = GENERATE("null", "false", "0", R"("")", "[]");
    CHECK(filled("{{#a}}yes{{/a}}{{^a}}no{{/a}}{{a}}", R"({"a":)" + value + "}") == "no[]");
    CHECK(filled("{{#a}}yes{{/a}}{{^a}}no{{/a}}", R"({"a": {}})") == "yes");
}

TEST_CASE("a value is never read as a template", "[papers][mustache]") {
    CHECK(filled("{{{a}}}", R"({"a": "{{b}}\n", "b": "secret"})") == "{{b}}\n");
}

TEST_CASE("blank lines with a section or a comment are dropped", "[papers][mustache]") {
    CHECK(filled("a\n  {{#b}}\n{{.}}\n  {{/b}}\n{{! c\nd }}\n\ne", R"({"b": [1, 2]})") == "a\n[1]\n[2]\n\ne");
}

TEST_CASE("a template that is not closed is refused", "[papers][mustache]") {
    const char* source = GENERATE("{{", "{{a", "{{{a}}", "{{#a}}", "{{#a}}{{/b}}", "{{/a}}");
    CHECK_THROWS_AS(Template(source), std::logic_error);
}

} // namespace bookstore::papers::mustache_test
