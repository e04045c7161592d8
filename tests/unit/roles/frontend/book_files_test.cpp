// POST /v1/book-files: its limits, and its thread. tests/system/staff/public_office_test.py checks the
// answers.
#include "roles/frontend/imports/book_files.hpp"

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include <bookstore/protocol/route.hpp>

#include "support/virtual_scheduler.hpp"

namespace bookstore::roles::frontend::book_files_test {
namespace {

const std::string three_books = "title,topic,price\nEmma,novels,8.99\nKim,novels,7.99\nWalden,essays,8.49\n";

http::Response read_with(const std::string& file, const BookFileLimits& limits, bool cancelled = false) {
    return read_book_file(file, {}, limits, cancelled);
}

/// A handler whose loop runs only when the test says so.
class Uploads {
public:
    /// Appends a status to `statuses`: 0 until the upload is answered.
    void send() {
        http::Request request;
        request.body = three_books;
        const std::size_t at = statuses.size();
        statuses.push_back(0);
        const auto done = [this, at](const http::Response& response) {
            statuses[at] = response.status;
            last_body = response.body;
        };
        handler.answer(request, http::Responder(scheduler.executor(), done));
    }

    /// Runs the completions of the thread; virtual time stands still.
    void wait_for_last() {
        const auto limit = std::chrono::steady_clock::now() + base::seconds(60);
        while (statuses.back() == 0 && std::chrono::steady_clock::now() < limit)
            scheduler.run_for({});
    }

    bookstore::test::VirtualScheduler scheduler;
    std::vector<int> statuses;
    std::string last_body;
    BookFileHandler handler{scheduler, "KWD"};
};

TEST_CASE("a file with too many rows, or too large an answer, is refused", "[roles][book_files]") {
    CHECK(read_with(three_books, {.rows_max = 3}).status == 200);
    const http::Response refused = read_with(three_books, {.rows_max = 2});
    CHECK(refused.status == 413);
    CHECK_THAT(refused.body, Catch::Contains("more than 2 rows"));
    CHECK(read_with(three_books, {.answer_bytes_max = 100}).status == 413);
}

TEST_CASE("problems beyond the limit are only counted", "[roles][book_files]") {
    const std::string body =
        read_with(three_books + "A,novels,free\nB,novels,free\n", {.problems_max = 1}).body;
    CHECK_THAT(body, Catch::Contains(R"("problems":[{"line":5,)") && !Catch::Contains(R"("line":6)") &&
                         Catch::Contains(R"("refused":2)"));
}

TEST_CASE("a cancelled reading ends early", "[roles][book_files]") {
    CHECK(read_with(three_books, {}, true).status == 503);
}

TEST_CASE("the text of a default may have commas", "[roles][book_files]") {
    http::Request request;
    request.query = {{"defaults", "topic=crime, thrillers,price=9,90"}};
    const auto options = *read_input<BookFileOptions>(request);
    CHECK(options.defaults ==
          std::map<std::string, std::string>{{"topic", "crime, thrillers"}, {"price", "9,90"}});
    request.query = {{"columns", GENERATE("title", "title=a,title=b")}};
    CHECK(read_input<BookFileOptions>(request).error().status == 400);
}

TEST_CASE("a file is read for its purpose, and its repeated rows add up", "[roles][book_files]") {
    http::Request request;
    request.query = {{"purpose", "delivery"}};
    const auto options = *read_input<BookFileOptions>(request);
    CHECK_THAT(read_book_file("SKU,On hand,Shipped\nZ-1,90,2\nZ-1,90,3\n", options, {}, false).body,
               Catch::StartsWith(R"({"rows":[{"line":2,"book":{"stock":5,"sku":"Z-1"}}])"));
    request.query = {{"purpose", "gift"}};
    CHECK(read_input<BookFileOptions>(request).error().status == 400);
}

TEST_CASE("prices are read with the decimals of the shop's currency", "[roles][book_files]") {
    Uploads uploads;
    uploads.send();
    uploads.wait_for_last();
    CHECK_THAT(uploads.last_body, Catch::Contains(R"("cost":8990)"));
}

TEST_CASE("one file is read, one waits, and a third is refused", "[roles][book_files]") {
    Uploads uploads;
    for (int n = 0; n < 3; ++n)
        uploads.send();
    CHECK(uploads.statuses == std::vector{0, 0, 503});
    uploads.statuses.pop_back();
    uploads.wait_for_last();
    uploads.send();
    uploads.wait_for_last();
    CHECK(uploads.statuses == std::vector{200, 200, 200});
}

TEST_CASE("a stop answers uploads without waiting for the thread", "[roles][book_files]") {
    Uploads uploads;
    uploads.send();
    uploads.handler.stop();
    uploads.send();
    CHECK(uploads.statuses == std::vector{503, 503});
}

} // namespace
} // namespace bookstore::roles::frontend::book_files_test
