#include <catch2/catch.hpp>

#include "unit/ctl/fake_shop.hpp"

namespace bookstore::ctl::journal_test {
namespace {

std::string entry_json(int number, const std::string& members = R"("type":"stock.changed","stock":[])") {
    return R"({"number":)" + std::to_string(number) + R"(,"at":"2026-01-31T12:00:00.000Z",)" + members + "}";
}

http::Response entry_page(const std::string& entries, int next) {
    return http::json_response(R"({"entries":[)" + entries + R"(],"next":)" + std::to_string(next) + "}");
}

http::Response beyond_journal(int last) {
    return http::problem(410, "The journal ends earlier.", "beyond-journal",
                         R"("last":)" + std::to_string(last));
}

/// Gives `answers` in turn, and refuses all further requests.
FakeShop::Handler in_turn(std::vector<http::Response> answers) {
    return [answers = std::move(answers), next = std::size_t{0}](const http::Request&) mutable {
        return next < answers.size() ? answers[next++] : http::problem(401, "Enough.");
    };
}

std::string afters_at(const FakeShop& shop) {
    std::string all;
    for (const http::Request& request : shop.requests())
        all += std::string(request.parameter("after").value_or("none")) + " ";
    return all;
}

TEST_CASE("the journal has a readable line for each entry", "[ctl][journal]") {
    const std::string book =
        R"("book":{"id":2,"title":"A\u001b[2J","topic":"ds","cost":1500,"stock":5,"version":1})";
    const std::string entries =
        entry_json(1, R"("type":"book.added","stock":[{"item":2,"delta":5}],)" + book) + "," +
        entry_json(2, R"("type":"order.placed","order":9,"total":3000,"stock":[{"item":2,"delta":-2}])") +
        "," + entry_json(3, R"("type":"book.changed","by":"al\nice","stock":[],"changed":["cost"],)" + book) +
        "," + entry_json(70, R"("type":"shop.restored","stock":[],"kept":3)");
    const FakeShop dinar(in_turn({beyond_journal(70), entry_page(entries, 70)}), 3);
    const Ran ran = at(dinar.address(), {"journal"});
    CHECK(ran.status == 0);
    CHECK(ran.out ==
          "1  2026-01-31 12:00:00 UTC  book.added     item 2 +5, \"A?[2J\" (ds) at 1.500\n"
          "2  2026-01-31 12:00:00 UTC  order.placed   order 9, total 3.000, item 2 -2\n"
          "3  2026-01-31 12:00:00 UTC  book.changed   item 2, \"A?[2J\" (ds) at 1.500, new cost, by al?ice\n"
          "70  2026-01-31 12:00:00 UTC  shop.restored  continues after entry 3\n");
}

TEST_CASE("the journal is read past empty pages, up to its end at the start", "[ctl][journal]") {
    const std::string later = entry_json(8, R"("type":"of.later","stock":[],"unknown":[1])");
    const FakeShop shop(in_turn(
        {beyond_journal(8), entry_page("", 6), entry_page(later, 9), entry_page(entry_json(10), 10)}));
    const Ran ran = at(shop.address(), {"journal", "--after=4", "--item=2", "--order=3", "--output=json"});
    CHECK(ran.status == 0);
    CHECK(ran.out == later + "\n");
    CHECK(afters_at(shop) == "9007199254740991 4 6 ");
    CHECK(shop.requests().back().parameter("item") == "2");
    CHECK(shop.requests().back().parameter("order") == "3");
}

TEST_CASE("following goes on after the last entry when frontends fail", "[ctl][journal]") {
    const http::Response busy = http::problem(503, "Busy.");
    const FakeShop first(in_turn({entry_page(entry_json(1), 1), busy, busy}));
    const FakeShop second(in_turn({busy, entry_page("", 1), entry_page(entry_json(2), 2)}));
    const Ran ran = at(nowhere + "," + first.address() + "," + second.address(),
                       {"journal", "--follow", "--output=json"});
    CHECK(ran.out == entry_json(1) + "\n" + entry_json(2) + "\n");
    CHECK(afters_at(first) == "0 1 1 ");
    CHECK(afters_at(second) == "1 1 1 2 ");
    CHECK(second.requests().back().parameter("wait") == "10");
    CHECK_THAT(ran.err, Catch::StartsWith("bookstorectl: warning: no frontend answers"));
    CHECK(ran.status == 1);
    CHECK_THAT(ran.err, Catch::Contains("Enough; --admin-secret-file"));
}

TEST_CASE("journal explains bad options and refusals", "[ctl][journal]") {
    const FakeShop shop([](const http::Request&) { return beyond_journal(5); });
    for (const char* option : {"--item=0", "--order=x", "--after=-1", "--after=9007199254740992"})
        CHECK(at(shop.address(), {"journal", option}).status == 2);
    CHECK(shop.requests().empty());
    CHECK(at(shop.address(), {"journal", "--after=6"}).err == "bookstorectl: The journal ends earlier.\n");
    CHECK(at(shop.address(), {"journal", "--after=6", "--follow"}).status == 1);
    const FakeShop earlier([](const http::Request&) { return http::problem(404, "No."); });
    CHECK_THAT(at(earlier.address(), {"journal"}).err, Catch::Contains("upgrade all processes"));
}

TEST_CASE("the journal shows reasons, and that a book was unlisted", "[ctl][journal]") {
    const std::string entries =
        entry_json(
            1, R"("type":"stock.changed","by":"alice","reason":"note 47","stock":[{"item":2,"delta":5}])") +
        "," +
        entry_json(
            2, R"("type":"book.changed","stock":[],"changed":["listed"],)"
               R"("book":{"id":2,"title":"A","topic":"ds","cost":1,"stock":5,"version":1,"listed":false})");
    const FakeShop shop(in_turn({beyond_journal(2), entry_page(entries, 2)}));
    CHECK_THAT(at(shop.address(), {"journal"}).out,
               Catch::Contains("item 2 +5, reason \"note 47\", by alice\n") &&
                   Catch::EndsWith(", unlisted\n"));
}

TEST_CASE("the journal shows checkouts, shipments, returns and payments", "[ctl][journal]") {
    const std::string entries =
        entry_json(1, R"("type":"reservation.created","total":900,"stock":[{"item":2,"delta":-1}],)"
                      R"("expires_at":"2026-01-31T12:30:00.000Z","checkout":{"payment_method":"stripe",)"
                      R"("delivery":"post","shipping":0,"tax":[],"currency":"EUR"})") +
        "," + entry_json(2, R"("type":"order.shipped","order":9,"stock":[],"tracking":"1Z\u001b")") + "," +
        entry_json(3, R"("type":"order.returned","order":9,"stock":[],"refund":450,"payment_id":"pi_1",)"
                      R"("returned":[{"item":2,"quantity":1}])") +
        "," + entry_json(4, R"("type":"payment.unmatched","stock":[],"total":500,"currency":"jpy")");
    const FakeShop shop(in_turn({beyond_journal(4), entry_page(entries, 4)}));
    const std::string out = at(shop.address(), {"journal"}).out;
    for (const char* line :
         {"reservation.created  total 9.00, item 2 -1, payment stripe, post, until 2026-01-31 12:30:00 UTC\n",
          "order.shipped  order 9, tracking \"1Z?\"\n",
          "order.returned  order 9, 1 of item 2 returned, refund 4.50, pi_1\n",
          "payment.unmatched  total 500 JPY\n"})
        CHECK_THAT(out, Catch::Contains(line));
}

} // namespace
} // namespace bookstore::ctl::journal_test
