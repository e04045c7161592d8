#include "services/papers/markdown.hpp"

#include <catch2/catch.hpp>

namespace bookstore::papers::markdown_test {

using Catch::Contains;

TEST_CASE("Markdown adds no raw HTML and no script", "[papers][markdown]") {
    CHECK(markdown_html("a <b>c</b>\nd") == "<p>a &lt;b&gt;c&lt;/b&gt;<br />\nd</p>\n");
    CHECK(markdown_html("<script>x</script>") == "<p>&lt;script&gt;x&lt;/script&gt;\n</p>\n");
    CHECK(markdown_html("[a](JavaScript:x.y)") == "<p><a href=\"\">a</a></p>\n");
    CHECK_THAT(markdown_html("a|b\n-|-\n<i>|c"), Contains("<td>&lt;i&gt;</td>"));
    CHECK(markdown_html("### a\n# b\n#### c") == "<h2>a</h2>\n<h2>b</h2>\n<h3>c</h3>\n");
}

TEST_CASE("pasted text stays as it is typed, on pages and in mails", "[papers][markdown]") {
    for (std::string text : {"I/We (*) hereby give notice that I/We (*) withdraw", "a (**) b (**)",
                             "I/We [*] cancel my/our [*] contract", "Kund*innen und Leser*innen, 20*30*4 cm",
                             "24. December\n31. December", "1. January\n1. May", "06. January",
                             "24. 12. closed\n31. 12. open", "2) b\n5) e"}) {
        CHECK(plain_text_of(text, "") == text + "\n\n");
        const std::string html = markdown_html(text);
        if (const auto end = text.find('\n'); end != std::string::npos) text.insert(end, "<br />");
        CHECK(html == "<p>" + text + "</p>\n");
    }
    CHECK_THAT(markdown_html("Ö\r\n\r> -\t24. a\r\n>\t31. b"), Contains("24. a") && Contains("31. b"));
    CHECK(markdown_html("3. *a*\n4. (**b**) `(*)`") ==
          "<ol start=\"3\">\n<li><em>a</em></li>\n<li>(<strong>b</strong>) <code>(*)</code></li>\n</ol>\n");
}

TEST_CASE("links lead where the owner means", "[papers][markdown]") {
    for (const auto& [text, url] : {std::pair{"[x](www.example.org)", "https://www.example.org"},
                                    {"[x](example.org/a*b)", "https://example.org/a*b"},
                                    {"[x](shop@example.org)", "mailto:shop@example.org"},
                                    {"See https://example.org/a.", "https://example.org/a"},
                                    {"[x](./?q=a.b)", "./?q=a.b"},
                                    {"[x](terms.pdf)", "terms.pdf"}})
        CHECK_THAT(markdown_html(text), Contains("href=\"" + std::string(url) + "\""));
    CHECK(plain_text_of("[x](www.example.org), www.example.org", "https://shop.example") ==
          "x <https://www.example.org>, www.example.org\n\n");
}

TEST_CASE("a table has rows and cells, up to a limit", "[papers][markdown][limits]") {
    const std::string table = "| To | Price |\n|---|--:|\n| DE | 3.90 |\n\nEnd";
    CHECK_THAT(markdown_html(table), Contains("<th>To</th>") && Contains("<td align=\"right\">3.90</td>"));
    CHECK(plain_text_of(table, "") == "To · Price\nDE · 3.90\n\nEnd\n\n");
    CHECK_THAT(markdown_html(table + std::string(34'000, '\n')), Contains("| DE | 3.90 |"));
}

std::string times(int count, const std::string& part) {
    std::string text;
    while (count-- > 0)
        text += part;
    return text;
}

TEST_CASE("a stored text that is costly to format is shown as it is", "[papers][markdown][limits]") {
    for (const std::string& text :
         {times(9'900, "www._"), times(8'000, "[a]") + "\n\n[a]: /" + times(25'000, "x"),
          times(2'000, "a\r-|-\r"), times(3'000, "- ") + "a" + times(6'000, "\n"), times(9'000, "a <? "),
          times(7'000, "![[]() "), times(8'000, "a@b.c "), times(20'000, "|a") + "\n|-"}) {
        CAPTURE(text.substr(0, 20));
        REQUIRE(is_too_complex(text));
        CHECK(plain_text_of(text, "") == text + "\n\n");
        CHECK_THAT(markdown_html("<b>\n\n" + text), Catch::StartsWith("<pre><code>&lt;b&gt;"));
    }
}

// cmark-gfm 0.29.0.gfm.13 stops copying the title by itself. With gfm.6, the shop shows the text as it is.
TEST_CASE("the uses of a link do not multiply its title without limit", "[papers][markdown][limits]") {
    const std::string html = markdown_html(times(300, "[a] ") + "\n\n[a]: / '" + times(500, "x\n") + "'");
    CHECK(html.size() < 200'000);
    CHECK_THAT(html, Contains("[a] [a]"));
}

TEST_CASE("long ordinary texts are formatted", "[papers][markdown][limits]") {
    for (const std::string& text :
         {times(600, "(1) We (*) deliver **within** 3 days; see www.example.org, or ask a@example.org.\n"),
          times(900, "- [*Emma*, by Jane Austen](../?book=12)\n    - new\n"),
          "a|b|c\n-|-|-\n" + times(2'000, "| DE | 3.90 | 2 days |\n"),
          times(200, "Name: " + times(70, "_") + "\n"),
          times(150, "![A cover][1]\n\n") + times(150, "[1]: images/" + times(64, "a") + "\n")}) {
        CAPTURE(text.substr(0, 20));
        CHECK_FALSE(is_too_complex(text));
    }
}

} // namespace bookstore::papers::markdown_test
