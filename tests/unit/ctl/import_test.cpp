// `bookstorectl import`: requests, and the outcome of each row. File formats are tested in
// tests/unit/import/catalog_file_test.cpp.
#include <atomic>

#include <catch2/catch.hpp>

#include <boost/json/parse.hpp>

#include "unit/ctl/fake_shop.hpp"

using namespace bookstore;
using Catch::Contains;

namespace {

constexpr auto three_books = R"({"id":1,"title":"a","topic":"t","cost":1,"stock":5}
{"id":2,"title":"b","topic":"t","cost":1,"stock":5}

{"id":3,"title":"c","topic":"t","cost":1,"stock":5}
)";

int id_in(const http::Request& request) {
    return boost::json::parse(request.body).at("id").to_number<int>();
}

TEST_CASE("books are sent with their ids, given ones or counted ones", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request&) { return http::json_response("{}", 201); });
    const ctl::TempFile file(".CSV", "Title;Topic;Price;Stock\r\n\"a, b\";t;2,50;5\r\nc;t;0,01;2\r\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--first-id=100", "--clients=1"});
    CHECK(ran.out == "2 books added\n");
    CHECK(ran.status == 0);
    const auto requests = shop.requests();
    REQUIRE(requests.size() == 2);
    CHECK(boost::json::parse(requests[0].body) ==
          boost::json::parse(R"({"title":"a, b","topic":"t","cost":250,"stock":5,"id":100})"));
    CHECK(id_in(requests[1]) == 101);
}

TEST_CASE("a book whose answer was lost is not added twice", "[ctl][import]") {
    std::atomic<int> tries = 0;
    ctl::FakeShop shop([&](const http::Request& request) {
        if (request.verb == http::Verb::get)
            return http::json_response(R"({"id":2,"title":"b","topic":"t","cost":1,"stock":5,"version":1})");
        if (id_in(request) != 2) return http::json_response("{}", 201);
        return http::json_response("{}", ++tries == 1 ? 504 : 409); // it was added the first time
    });
    const ctl::TempFile file(".jsonl", three_books);
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--clients=1"});
    CHECK(ran.out == "2 books added, 1 was there already\n");
    CHECK(ran.status == 0);
    CHECK(tries == 2);
}

TEST_CASE("a file that is imported again adds what is missing", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request& request) {
        if (request.verb == http::Verb::get)
            return http::json_response(R"({"id":2,"title":"b","topic":"t","cost":9,"stock":0,"version":1})");
        return http::json_response("{}", id_in(request) == 2 ? 409 : 201);
    });
    const ctl::TempFile file(".jsonl", three_books);
    const auto again = ctl::at(shop.address(), {"import", file.path()});
    CHECK(again.out == "2 books added, 1 was there already\n");
    CHECK(again.status == 0);

    const auto rest = ctl::at(shop.address(), {"--output=json", "import", file.path(), "--skip=2"});
    CHECK(boost::json::parse(rest.out) ==
          boost::json::parse(
              R"({"added":1,"there_already":0,"done":3,"refused":0,"problems":[],"ignored_columns":[]})"));
}

TEST_CASE("bad rows are named, and all others are added", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request& request) {
        if (request.verb == http::Verb::get)
            return http::json_response(
                R"({"id":3,"title":"other","topic":"t","cost":9,"stock":0,"version":1})");
        if (id_in(request) == 4) return http::problem(400, "No such luck.");
        return http::json_response("{}", id_in(request) == 3 ? 409 : 201);
    });
    const ctl::TempFile file(
        ".csv", "id,title,topic,cost,stock\n1,a,t,1,5\n2,,t,1,x\n3,c,t,1,5\n4,d,t,1,5\n5,e,t,1,5\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path()});
    CHECK(ran.out == "line 3: title must not be blank\n"
                     "line 3: stock 'x': allowed is a whole number, without thousands separator\n"
                     "line 4: the shop has another book with the id 3\n"
                     "line 5: No such luck.\n"
                     "2 books added, 3 rows refused\n");
    CHECK_THAT(ran.err, Contains(file.path() + ": some rows were refused"));
    CHECK(ran.status == 1);
    // Only the first row is certainly there, with all before it.
    const auto json =
        boost::json::parse(ctl::at(shop.address(), {"--output=json", "import", file.path()}).out);
    CHECK(json.at("done") == 1);
    CHECK(json.at("problems").as_array().size() == 4);
    CHECK(json.at("problems").at(0) ==
          boost::json::parse(R"({"line":3,"field":"title","reason":"title must not be blank"})"));
}

TEST_CASE("an import that no row could survive ends at once, and says how to go on", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request& request) {
        return id_in(request) == 3 ? http::problem(403, "Wrong credential.") : http::json_response("{}", 201);
    });
    const ctl::TempFile file(".jsonl", three_books);
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--clients=1"});
    CHECK(ran.out == "2 books added\n");
    CHECK_THAT(ran.err, Contains("Wrong credential.") && Contains("add --skip=2"));
    CHECK(ran.status == 1);
}

TEST_CASE("a dry run lists what is wrong and sends nothing", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request&) { return http::json_response("{}", 201); });
    std::string rows = "id,title,topic,cost,stock,author\n1,a,t,1,5,x\n";
    for (int line = 3; line < 1'503; ++line)
        rows += "0,a,t,1,5,x\n";
    const ctl::TempFile file(".csv", rows);
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--dry-run"});
    CHECK_THAT(ran.out, Catch::StartsWith("line 3: id must be a positive number\nline 4: "));
    CHECK_THAT(ran.out, Catch::EndsWith("line 1002: id must be a positive number\nand 500 more problems\n"
                                        "ignored columns: author\n"
                                        "ID  TITLE  TOPIC  PRICE  STOCK\n"
                                        " 1  a      t       0.01      5\n"
                                        "1 book could be added; nothing was sent, 1500 rows refused\n"));
    CHECK(ran.status == 1);
    CHECK(shop.requests().empty());
}

TEST_CASE("a dry run without a shop says which decimals it has used", "[ctl][import]") {
    const ctl::TempFile file(".csv", "id,title,topic,price,stock\n1,a,t,1500,5\n");
    CHECK_THAT(ctl::at(ctl::nowhere, {"import", file.path(), "--dry-run"}).out,
               Contains("1,500.00 ") && Contains("see --currency"));
    CHECK_THAT(ctl::at(ctl::nowhere, {"import", file.path(), "--dry-run", "--currency=jpy"}).out,
               Contains("1,500 ") && !Contains("see --currency"));
    CHECK(ctl::at(ctl::nowhere, {"import", file.path(), "--dry-run", "--currency=YEN"}).status == 2);
    CHECK(ctl::at(ctl::nowhere, {"import", file.path(), "--currency=JPY"}).status == 2);
    CHECK_THAT(ctl::at(ctl::nowhere, {"import", file.path()}).err, Contains("no frontend answered"));
}

TEST_CASE("a file without a book is no success", "[ctl][import]") {
    const auto error_of = [](std::vector<std::string> arguments) {
        const auto ran = ctl::at(ctl::nowhere, std::move(arguments));
        CHECK(ran.status == 1);
        return ran.err;
    };
    const std::string folder = std::filesystem::temp_directory_path().string();
    CHECK(error_of({"import", folder}) == "bookstorectl: " + folder + ": is a folder; name a file in it\n");
    CHECK_THAT(error_of({"import", "/proc/self/mem"}), Contains("cannot be read: Input/output error"));
    CHECK_THAT(error_of({"import", "/dev/null"}), Contains("there is no book in it"));
    CHECK_THAT(error_of({"import", "/dev/null", "--dry-run"}), Contains("there is no book in it"));
    CHECK(ctl::at(ctl::nowhere, {"import", "/dev/null", "--columns=titel=Titel"}).status == 2);
    CHECK(ctl::at(ctl::nowhere, {"import", "/dev/null", "--columns=title"}).status == 2);
    CHECK(ctl::at(ctl::nowhere, {"import", "/dev/null", "--encoding=klingon"}).status == 2);
}

} // namespace
