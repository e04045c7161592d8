// The commands that keep the catalogue: set, unlist, restock, count and export, and books named by ISBN.
#include <algorithm>

#include <catch2/catch.hpp>

#include <bookstore/protocol/http_api.hpp>
#include <bookstore/shop/book.hpp>

#include "unit/ctl/fake_shop.hpp"

namespace bookstore::ctl::catalogue_test {
namespace {

using Catch::Contains;

const std::string emma_isbn = "9780141439587", dracula_isbn = "9780141439846";

std::string book_with(int id, const std::string& members) {
    return R"({"id":)" + std::to_string(id) + R"(,"title":"T","topic":"t","cost":1,"stock":5,"version":1)" +
           members + "}";
}

/// Item 3 has the ISBN of Emma, and items 4 and 5 that of Dracula. Every change succeeds.
http::Response three_editions(const http::Request& request) {
    const std::string emma = book_with(3, R"(,"isbn":")" + emma_isbn + '"');
    if (request.verb == http::Verb::patch) return http::json_response(emma);
    if (request.verb == http::Verb::post) return http::json_response(R"({"books":[)" + emma + "]}");
    if (request.path == "/v1/books/3") return http::json_response(emma);
    const auto isbns = request.parameter("isbn");
    if (!isbns) return http::problem(404, "There is no such item.");
    std::string books = isbns->find(emma_isbn) == std::string::npos ? "" : "," + emma;
    if (isbns->find(dracula_isbn) != std::string::npos)
        books += "," + book_with(4, R"(,"variant":"used","isbn":")" + dracula_isbn + '"') + "," +
                 book_with(5, R"(,"variant":"signed","isbn":")" + dracula_isbn + '"');
    return http::json_response(R"({"books":[)" + books.erase(0, 1) + "]}");
}

std::vector<http::Request> changes_at(const FakeShop& shop) {
    std::vector<http::Request> requests = shop.requests();
    std::erase_if(requests, [](const http::Request& request) { return request.verb == http::Verb::get; });
    return requests;
}

TEST_CASE("an ISBN names the only book that has it", "[ctl][catalogue]") {
    const FakeShop shop(three_editions);
    for (const char* isbn : {"9780141439587", "978-0-14-143958-7", "0141439580"})
        CHECK_THAT(at(shop.address(), {"lookup", isbn}).out, Contains("item   3\n"));
    CHECK_THAT(at(shop.address(), {"unlist", dracula_isbn}).err, Contains("item 4 (used), item 5 (signed)"));
    CHECK_THAT(at(shop.address(), {"count", "9780141439518", "1"}).err, Contains("no book has the ISBN"));
    const Ran mistyped = at(shop.address(), {"restock", "978-0-14-143958-8", "1"});
    CHECK(mistyped.status == 2);
    CHECK_THAT(mistyped.err, Contains("check digit"));
    CHECK(changes_at(shop).empty());
}

TEST_CASE("a book whose id looks like an ISBN is still found by its id", "[ctl][catalogue]") {
    const FakeShop shop([](const http::Request&) { return http::json_response(rpcs); });
    CHECK(at(shop.address(), {"price", emma_isbn, "100"}).status == 0);
    CHECK(changes_at(shop).at(0).path == "/v1/books/" + emma_isbn);
}

TEST_CASE("lookup and search show details, but no control characters", "[ctl][catalogue]") {
    const std::string book = book_with(3, R"(,"authors":["Jane Austen"],"variant":"signed","listed":false)");
    const FakeShop shop([&](const http::Request& request) {
        if (request.path == "/v1/books/3")
            return http::json_response(book.substr(0, book.size() - 1) + R"(,"description":"A\u001b\nB"})");
        return http::json_response(R"({"corrected":"austen","next":"x&y","books":[)" + book + "]}");
    });
    CHECK(at(shop.address(), {"lookup", "3"}).out ==
          "T\n  item     3\n  authors  Jane Austen\n  variant  signed\n  topic    t\n  price    0.01\n"
          "  stock    5\n  listed   no\n\nA?\nB\n");
    CHECK_THAT(at(shop.address(), {"search", "--query=austin", "--in-stock", "--limit=2"}).out,
               Catch::StartsWith("no book has these words; showing those for \"austen\"\n"
                                 "ID  TITLE       AUTHORS      TOPIC  PRICE  STOCK\n"
                                 " 3  T (signed)  Jane Austen  t       0.01      5\n"));
    const http::Request second_page = shop.requests().back();
    CHECK(second_page.parameter("after") == "x&y");
    CHECK(second_page.parameter("sort") == "relevance");
    CHECK(second_page.parameter("in_stock") == "true");
    CHECK(at(shop.address(), {"search", "--sort=colour"}).status == 2);
}

TEST_CASE("set sends one patch, in which an empty value removes a detail", "[ctl][catalogue]") {
    const FakeShop shop(three_editions);
    CHECK(at(shop.address(), {"set", "3", "title=E=mc2", "authors=Grimm, Jacob; Wilhelm Grimm", "price=12",
                              "cover=", "listed=yes"})
              .status == 0);
    for (const char* wrong : {"title", "title=", "id=4", "version=1", "colour=red", "price=1.234",
                              "price=", "price=-1", "stock=-1", "listed=", "cost=5"}) {
        INFO(wrong);
        CHECK(at(shop.address(), {"set", "3", wrong, "price=1"}).status == 2);
    }
    const auto changes = changes_at(shop);
    REQUIRE(changes.size() == 1);
    CHECK(changes[0].header("Idempotency-Key").has_value());
    CHECK(changes[0].body == R"({"title":"E=mc2","authors":["Grimm, Jacob","Wilhelm Grimm"],"cost":1200,)"
                             R"("cover":null,"listed":true})");
}

TEST_CASE("a delivery with an unknown outcome names its key", "[ctl][catalogue]") {
    const FakeShop shop([](const http::Request& request) {
        return request.parameter("dry_run")
                   ? http::json_response(R"({"results":[{"result":"updated","item":3}],"planned":true})")
                   : http::problem(504, "Too late.");
    });
    const TempFile file("id,quantity\n3,1\n");
    const Ran ran = at(shop.address(), {"restock", "--file=" + file.path(), "--timeout=1", "--output=json"});
    CHECK(ran.status == 1);
    CHECK_THAT(ran.err, Contains("--key=" +
                                 std::string(shop.requests().at(1).header("Idempotency-Key").value_or("?"))));
}

TEST_CASE("restock and count take a book or a file", "[ctl][catalogue]") {
    CHECK(at(nowhere, {"restock", "3"}).status == 2);
    CHECK(at(nowhere, {"restock", "3", "1", "--file=delivery.csv"}).status == 2);
    CHECK(at(nowhere, {"restock", "3", "1", "--encoding=latin1"}).status == 2);
    CHECK(at(nowhere, {"count", "3", "-1"}).status == 2);
}

TEST_CASE("export asks once for each page", "[ctl][catalogue]") {
    const FakeShop shop([](const http::Request& request) {
        if (request.path != "/v1/book-exports") return http::problem(404, "");
        const bool is_first = request.parameter("after") == "0";
        std::string books;
        for (const int id : is_first ? std::vector{1, 2, 3} : std::vector{4, 5})
            books += (books.empty() ? "" : ",") + book_with(id, R"(,"description":"D")");
        return http::json_response(R"({"books":[)" + books + R"(],"next":)" + (is_first ? "3}" : "null}"));
    });
    std::string expected;
    for (int id = 1; id <= 5; ++id)
        expected += R"({"id":)" + std::to_string(id) +
                    R"(,"title":"T","topic":"t","cost":1,"stock":5,"description":"D"})"
                    "\n";
    CHECK(at(shop.address(), {"export", "books", "--format=jsonl"}).out == expected);
    CHECK(std::ranges::count(at(shop.address(), {"export", "books"}).out, '\n') == 6);
    CHECK(at(shop.address(), {"export", "orders"}).status == 2);
    CHECK(at(shop.address(), {"export", "books", "--format=xml"}).status == 2);
}

} // namespace
} // namespace bookstore::ctl::catalogue_test
