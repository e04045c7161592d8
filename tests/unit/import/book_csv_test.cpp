#include "import/book_csv.hpp"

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

} // namespace bookstore::shop::book_csv_test
