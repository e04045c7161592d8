// `bookstorectl import`: requests, and the outcome of each row. File formats are tested in
// tests/unit/import/catalog_file_test.cpp.
#include <map>

#include <catch2/catch.hpp>

#include <boost/json/parse.hpp>

#include <bookstore/protocol/http_api.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/imports/book_file.hpp"
#include "bookstorectl/imports/row_spool.hpp"
#include "unit/ctl/fake_shop.hpp"

namespace import_test {

using namespace bookstore;
using Catch::Contains;
using Catch::EndsWith;

namespace {

constexpr auto three_books = R"({"id":1,"title":"a","topic":"t","cost":1,"stock":5}
{"id":2,"title":"b","topic":"t","cost":1,"stock":5}

{"id":3,"title":"c","topic":"t","cost":1,"stock":5}
)";

boost::json::array books_in(const http::Request& request) {
    return boost::json::parse(request.body).at("books").as_array();
}

/// Answers a batch with the result for each title, by default "added". Its books are all `ctl::rpcs`.
ctl::FakeShop::Handler results_by_title(std::map<std::string, std::string> results = {}) {
    return [results = std::move(results)](const http::Request& request) {
        if (request.verb == http::Verb::get) return http::json_response(ctl::rpcs);
        std::string all;
        for (const auto& book : books_in(request)) {
            const auto found = results.find(std::string(book.at("title").as_string()));
            (all += all.empty() ? "" : ",") +=
                found == results.end() ? R"({"result":"added"})" : found->second;
        }
        return http::json_response(R"({"results":[)" + all + "]}");
    };
}

/// The requests after the preview.
std::vector<http::Request> saved_by(const ctl::FakeShop& shop) {
    auto requests = shop.requests();
    std::erase_if(requests,
                  [](const http::Request& request) { return request.parameter("dry_run").has_value(); });
    return requests;
}

std::string rows_titled(int count, const std::string& description = "") {
    std::string rows = "title,topic,price,description\n";
    for (int i = 0; i < count; ++i)
        rows += "Volume " + std::to_string(i) + ",t,1," + description + "\n";
    return rows;
}

TEST_CASE("a batch has what the rows give, and numbered ids as wishes", "[ctl][import]") {
    ctl::FakeShop shop(results_by_title());
    const ctl::TempFile file(".CSV", "Title;Price;Stock\r\n\"a, b\";2,50;5\r\nc;0,01;\r\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--first-id=100", "--defaults=topic=t"});
    CHECK_THAT(ran.out, EndsWith("\n2 books added\n"));
    CHECK(ran.status == 0);
    REQUIRE(saved_by(shop).size() == 1);
    CHECK(boost::json::parse(shop.requests()[0].body) ==
          boost::json::parse(
              R"({"defaults":{"topic":"t"},"update":false,"update_stock":false,"books":[)"
              R"({"title":"a, b","cost":250,"stock":5,"new_id":100},)"
              R"({"title":"c","cost":1,"new_id":101}],"import":0,"counted":false,"matches":[]})"));
}

TEST_CASE("a row without an id does not take the id of a later row", "[ctl][import]") {
    ctl::FakeShop shop(results_by_title());
    const ctl::TempFile file(".csv", "id,title,topic,price\n,a,t,1\n8,b,t,1\n");
    CHECK(ctl::at(shop.address(), {"import", file.path()}).status == 0);
    CHECK(books_in(shop.requests().at(0)).at(0).at("new_id") == 9);
}

TEST_CASE("batches keep the order of the file and the limits of the shop", "[ctl][import]") {
    const auto [count, description, batches] =
        GENERATE(table<int, std::string, std::size_t>({{1'001, "", 3}, {30, std::string(20'000, 'x'), 8}}));
    ctl::FakeShop shop(results_by_title());
    const ctl::TempFile file(".csv", rows_titled(count, description));
    CHECK(ctl::at(shop.address(), {"import", file.path()}).status == 0);
    CHECK(saved_by(shop).size() == batches);
    int sent = 0, misplaced = 0;
    for (const http::Request& request : saved_by(shop)) {
        CHECK(request.body.size() <= shop::ImportBooks::json_bytes_max);
        CHECK(request.body.size() < 64 * 1024 + 21'000); // a batch ends with the row that fills it
        CHECK(std::ssize(books_in(request)) <= shop::ImportBooks::books_max);
        for (const auto& book : books_in(request))
            misplaced += book.at("title").as_string() == "Volume " + std::to_string(sent++) ? 0 : 1;
    }
    CHECK(sent == count);
    CHECK(misplaced == 0);
}

TEST_CASE("a batch whose answer was lost is repeated with its key", "[ctl][import]") {
    ctl::FakeShop shop([tries = 0](const http::Request& request) mutable {
        return !request.parameter("dry_run") && ++tries == 1 ? http::problem(503, "No leader.")
                                                             : results_by_title()(request);
    });
    const ctl::TempFile file(".jsonl", three_books);
    CHECK_THAT(ctl::at(shop.address(), {"import", file.path(), "--clients=2"}).out,
               EndsWith("3 books added\n"));
    const auto requests = saved_by(shop);
    REQUIRE(requests.size() == 3);
    CHECK(requests[0].header("Idempotency-Key") == requests[1].header("Idempotency-Key"));
    CHECK(requests[1].header("Idempotency-Key") != requests[2].header("Idempotency-Key"));
}

TEST_CASE("a file that is imported again names the values that differ", "[ctl][import]") {
    ctl::FakeShop shop(results_by_title({{"a", R"({"result":"same","item":1})"},
                                         {"b", R"({"result":"differs","item":2,"changed":["cost"]})"}}));
    const ctl::TempFile file(".jsonl", three_books);
    const auto again = ctl::at(shop.address(), {"import", file.path()});
    CHECK_THAT(again.out,
               EndsWith("line 2, item 2 \"RPCs for Dummies\": price 2.00 in the shop, 0.01 in the file\n"
                        "the shop has other values for 1 book (price: 1) and keeps them; --update takes "
                        "those of the file\n1 book added, 2 were there already\n"));
    CHECK(again.status == 0);

    auto rest =
        boost::json::parse(ctl::at(shop.address(), {"--output=json", "import", file.path(), "--skip=1"}).out);
    CHECK(rest.as_object().erase("notes") == 1);
    CHECK(rest ==
          boost::json::parse(R"({"added":1,"updated":0,"there_already":1,"differing":1,"done":3,"refused":0,)"
                             R"("repeated":0,"problems":[],"ignored_columns":[],"first_differences":[)"
                             R"({"line":2,"item":2,"taken":false,"shop":{"cost":200},"file":{"cost":1}}]})"));
}

TEST_CASE("bad rows are named, and all others are added", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request& request) {
        if (request.body.find(R"("title":"d")") != std::string::npos)
            return http::problem(400, "No such luck.");
        return results_by_title({{"c", R"({"result":"refused","item":3,"problem":"id taken"})"},
                                 {"f", R"({"result":"refused","problem":"ISBN taken"})"}})(request);
    });
    const ctl::TempFile file(".csv",
                             "id,title,topic,cost\n1,a,t,1\n2,,t,1\n3,c,t,1\n4,d,t,1\n5,e,t,1\n6,f,t,1\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path()});
    CHECK_THAT(ran.out, Contains("line 3: title") && EndsWith("line 4: id taken\n"
                                                              "line 5: No such luck.\n"
                                                              "line 7: ISBN taken\n"
                                                              "2 books added, 4 rows refused\n"));
    CHECK_THAT(ran.err, Contains(file.path() + ": some rows were refused"));
    CHECK(ran.status == 1);
    // Only the first row is certainly there, with all before it.
    const auto json =
        boost::json::parse(ctl::at(shop.address(), {"--output=json", "import", file.path()}).out);
    CHECK(json.at("done") == 1);
    CHECK(json.at("problems").as_array().size() == 4);
    CHECK(json.at("problems").at(1) == boost::json::parse(R"({"line":4,"field":"id","reason":"id taken"})"));
}

TEST_CASE("an import that no row could survive ends at once, and says how to go on", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request& request) {
        return !request.parameter("dry_run") && books_in(request).at(0).at("id") == 3
                   ? http::problem(403, "Wrong credential.")
                   : results_by_title()(request);
    });
    const ctl::TempFile file(".jsonl", three_books);
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--clients=1"});
    CHECK_THAT(ran.out, EndsWith("2 books added\n"));
    CHECK_THAT(ran.err, Contains("Wrong credential;") && Contains("add --skip=2"));
    CHECK(ran.status == 1);
}

TEST_CASE("up to 1,000 rows that share a book are previewed together", "[ctl][import][limits]") {
    ctl::FakeShop shop([](const http::Request& request) {
        std::string all;
        for (std::size_t i = books_in(request).size(); i > 0; --i)
            (all += all.empty() ? "" : ",") += R"({"result":"same","item":1})";
        return http::json_response(R"({"planned":true,"results":[)" + all + "]}");
    });
    const ctl::TempFile file(".csv", rows_titled(1'010));
    CHECK(ctl::at(shop.address(), {"import", file.path(), "--dry-run"}).status == 1);
    CHECK(books_in(shop.requests().back()).size() == 1'000);
}

TEST_CASE("a file that changes after its preview is imported as it was previewed", "[ctl][import]") {
    const ctl::TempFile file(".csv", rows_titled(2));
    ctl::FakeShop shop([&](const http::Request& request) {
        std::ofstream(file.path()) << rows_titled(2, "other");
        return results_by_title()(request);
    });
    CHECK(ctl::at(shop.address(), {"import", file.path()}).status == 0);
    CHECK(books_in(saved_by(shop).at(0)) == books_in(shop.requests().front()));
}

TEST_CASE("a file that cannot be read to its end imports nothing", "[ctl][import]") {
    ctl::FakeShop shop(results_by_title());
    const ctl::TempFile file(".csv", rows_titled(6'000) + "B\xe4ren,t,1,\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path()});
    CHECK(ran.status == 1);
    CHECK_THAT(ran.err, Contains("--encoding="));
    CHECK(shop.requests().empty());
}

TEST_CASE("a dry run shows old and new values, and refuses a repeated row", "[ctl][import]") {
    ctl::FakeShop shop(
        results_by_title({{"b", R"({"result":"updated","item":2,"changed":["cost","authors"]})"}}));
    const ctl::TempFile file(".csv", "title,authors,topic,price\na,,t,1\nb,Homer,t,2.50\na,,t,1\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--dry-run", "--update"});
    CHECK_THAT(ran.out,
               EndsWith(" ID  TITLE  TOPIC  PRICE  STOCK\n"
                        "new  a      t       1.00      0\n"
                        "line 3, item 2 \"RPCs for Dummies\": price 2.00 -> 2.50; authors none -> \"Homer\"\n"
                        "would update 1 book (authors: 1, price: 1)\n"
                        "1 book could be added, 1 updated; nothing was changed, 1 row refused\n"));
    CHECK(ran.status == 1);
    CHECK(shop.requests().at(0).parameter("dry_run") == "true");
}

TEST_CASE("a dry run lists what is wrong, also without the credential", "[ctl][import]") {
    ctl::FakeShop shop([](const http::Request&) { return http::problem(401, "A credential is needed."); });
    std::string rows = "id,title,topic,cost,stock,colour\n1,a,t,1,5,x\n";
    for (int line = 3; line < 1'503; ++line)
        rows += "0,a,t,1,5,x\n";
    const ctl::TempFile file(".csv", rows);
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--dry-run"});
    CHECK_THAT(ran.out, EndsWith("line 1002: id must be a positive number\nand 500 more problems\n"
                                 "ignored columns: colour\n"
                                 "ID  TITLE  TOPIC  PRICE  STOCK\n"
                                 " 1  a      t       0.01      5\n"
                                 "1 book could be added; nothing was sent, 1500 rows refused\n"));
    CHECK_THAT(ran.err, Contains("--admin-secret-file"));
    CHECK(ran.status == 1);
}

TEST_CASE("a stream is read up to a limit", "[ctl][import]") {
    std::string bytes(1 << 20, 'a');
    const shop::ByteSource stream = ctl::open_input("/dev/urandom", 1);
    for (std::size_t at = 0; at < bytes.size();)
        at += stream(bytes.data() + at, bytes.size() - at);
    CHECK_THROWS_WITH(stream(bytes.data(), 1), Contains("at most 1 MiB"));
}

TEST_CASE("the spool repeats its rows, and numbers those without an id", "[ctl][import]") {
    ctl::RowSpool spool(GENERATE(1U, 100U, 1U << 20));
    for (std::uint64_t line = 1; line <= 9; ++line) {
        shop::BookRow row;
        row.line = line;
        row.book.title = std::string(line * 7, 't');
        row.book.id = shop::ItemId{line == 2 ? 50U : 0U};
        row.without_id = line == 1 ? 1 : line > 3 ? line - 2 : 0;
        if (line == 3) row.problems = {{line, "id", "is wrong"}};
        spool.add(row);
    }
    spool.number_from(51);
    for (int reading = 0; reading < 2; ++reading) {
        std::vector<std::uint64_t> ids;
        const ctl::RowSource next = spool.rows();
        while (const auto row = next()) {
            ids.push_back(number(row->book.id));
            CHECK(row->book.title.size() == 7 * ids.size());
        }
        CHECK(ids == std::vector<std::uint64_t>{51, 50, 0, 52, 53, 54, 55, 56, 57});
    }
}

TEST_CASE("progress is a line now and then, or a bar on a terminal", "[ctl][import]") {
    const auto shown = [](bool terminal, base::Duration step) {
        std::ostringstream out;
        {
            ctl::Progress progress(out, terminal, base::TimePoint());
            for (int i = 1; i <= 4; ++i)
                progress.show(base::TimePoint() + i * step, "rows", static_cast<std::uint64_t>(i), 4);
        }
        return out.str();
    };
    CHECK(shown(false, base::seconds(1)).empty());
    CHECK(shown(false, base::seconds(3)) == "50 %: 2 of 4 rows\n100 %: 4 of 4 rows\n");
    CHECK(shown(true, base::milliseconds(70)) ==
          "\r[######################........] 75 %: 3 of 4 rows\x1b[K\r\x1b[K");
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

TEST_CASE("a row that repeats an ISBN is refused", "[ctl][import]") {
    ctl::FakeShop shop(results_by_title({}));
    const ctl::TempFile file(".csv", "isbn,title,topic,price\n0141439580,a,t,1\n9780141439587,b,t,2\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--update"});
    CHECK_THAT(ran.out, Contains("line 3: repeats the book of an earlier row") &&
                            EndsWith("1 book added, 1 row refused\n"));
    CHECK(ran.status == 1);
    const auto rest =
        ctl::at(shop.address(), {"--output=json", "import", file.path(), "--update", "--skip=1"});
    CHECK(boost::json::parse(rest.out).at("repeated") == 1);
    CHECK(saved_by(shop).size() == 1);
}

TEST_CASE("the refusal of an equal title says what tells two books apart", "[ctl][import]") {
    ctl::FakeShop shop(results_by_title());
    const ctl::TempFile file(".csv", "title,topic,price,stock\nPoems,english,5,1\nPoems,french,9,4\n");
    const auto ran = ctl::at(shop.address(), {"import", file.path(), "--first-id=100"});
    CHECK_THAT(ran.out,
               Contains("line 3: repeats") && Contains("give it an id, an ISBN, authors or a variant"));
    CHECK(ran.status == 1);
}

} // namespace

} // namespace import_test
