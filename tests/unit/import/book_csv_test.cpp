#include "shop/files/book_csv.hpp"

#include <catch2/catch.hpp>

namespace bookstore::shop::book_csv_test {

TEST_CASE("no separator that a spreadsheet may assume begins a formula", "[import]") {
    const auto [text, cell] = GENERATE(table<std::string, std::string>({
        {"Ann", "Ann"},
        {"Ann; Bo-Cy", R"("Ann; Bo-Cy")"},
        {"=1+1", "'=1+1"},
        {"007", "'007"},
        {" ＝1+1", "' ＝1+1"},
        {"Ann;=1+1;", R"("Ann;'=1+1;")"},
        {R"(Ann; "@A1)", R"("Ann;' ""@A1")"},
        {"Ann\t+A1\r\n-A2", "\"Ann\t'+A1\r\n'-A2\""},
    }));
    CHECK(csv_text(text) == cell);
}

TEST_CASE("only a text that a spreadsheet would convert gets an apostrophe", "[import]") {
    for (const std::string text :
         {"DE000000000", "FR12345678901", "CHE-123.456.789", "NL123456789B01", "B2", "K-1"})
        CHECK(csv_text(text) == text);
    for (const std::string text :
         {"August 1914", "1. Mai", "5 PM", "1e5", "CHF 12.50", "€5", "123456789", "'B2"})
        CHECK(csv_text(text) == "'" + text);
    CHECK(without_csv_guards("'B2") == "B2"); // as release 0.5.0 has exported it
}

TEST_CASE("a code stays as it is, unless it is a formula", "[import]") {
    for (const std::string code : {"01234", "1-2", "+49 (30) 123-45"})
        CHECK(csv_code(code) == code);
    CHECK(csv_code("+1+A1") == "'+1+A1");
    CHECK(csv_code("1;=A1") == R"("1;'=A1")");
}

} // namespace bookstore::shop::book_csv_test
