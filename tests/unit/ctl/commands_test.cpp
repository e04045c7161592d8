#include <chrono>
#include <filesystem>
#include <fstream>

#include <unistd.h>

#include <catch2/catch.hpp>

#include "unit/ctl/fake_shop.hpp"

namespace bookstore::ctl::commands_test {
namespace {

/// Answers every request alike.
FakeShop::Handler answers(int status, const std::string& body) {
    return [status, body](const http::Request&) { return http::json_response(body, status); };
}

const std::string xen =
    R"({"id":3,"title":"Xen and the Art","topic":"gs","cost":123456,"stock":0,"version":1})";

TEST_CASE("search shows books in columns", "[ctl][commands]") {
    FakeShop shop(answers(200, "{\"books\":[" + rpcs + "," + xen + "],\"next\":null}"));
    const Ran ran = at(shop.address(), {"search", "d&s", "--query=two words"});
    CHECK(ran.status == 0);
    CHECK(ran.out == "ID  TITLE             TOPIC     PRICE  STOCK\n"
                     " 2  RPCs for Dummies  ds         2.00      5\n"
                     " 3  Xen and the Art   gs     1,234.56      0\n");
    REQUIRE(shop.requests().size() == 1);
    const http::Request request = shop.requests().front();
    CHECK(request.parameter("topic") == "d&s");
    CHECK(request.parameter("q") == "two words");
}

TEST_CASE("search goes from page to page, up to its limit", "[ctl][commands]") {
    FakeShop shop([](const http::Request& request) {
        const bool first = !request.parameter("after");
        return http::json_response("{\"books\":[" + (first ? rpcs : xen) +
                                   "],\"next\":" + (first ? "2" : "3") + "}");
    });
    const Ran ran = at(shop.address(), {"search", "--limit=2", "--output=json"});
    CHECK(ran.out == "{\"books\":[" + rpcs + "," + xen + "]}\n");
    REQUIRE(shop.requests().size() == 2);
    CHECK(shop.requests()[0].parameter("limit") == "2");
    CHECK(shop.requests()[1].parameter("limit") == "1");
    CHECK(shop.requests()[1].parameter("after") == "2");
    CHECK_THAT(at(shop.address(), {"search", "--limit=2"}).out, Catch::Contains("there are more"));
}

TEST_CASE("a search without results succeeds", "[ctl][commands]") {
    FakeShop shop(answers(200, R"({"books":[],"next":null})"));
    const Ran ran = at(shop.address(), {"search", "zz"});
    CHECK(ran.status == 0);
    CHECK(ran.out == "no such books\n");
}

TEST_CASE("lookup shows a book, or that it does not exist", "[ctl][commands]") {
    FakeShop shop([](const http::Request& request) {
        if (request.parameter("sku")) return http::json_response(R"({"books":[]})");
        return request.path == "/v1/books/2" ? http::json_response(rpcs)
                                             : http::problem(404, "There is no item 9.");
    });
    CHECK(at(shop.address(), {"lookup", "2"}).out ==
          "RPCs for Dummies\n  item   2\n  topic  ds\n  price  2.00\n  stock  5\n");
    CHECK(at(shop.address(), {"lookup", "2", "--output=json"}).out == rpcs + "\n");
    const Ran none = at(shop.address(), {"lookup", "9"});
    CHECK(none.status == 1);
    CHECK(none.out.empty());
    CHECK(none.err == "bookstorectl: There is no item 9.\n");
    CHECK(at(shop.address(), {"lookup", "two"}).status == 2);
    CHECK(at(shop.address(), {"lookup", "0"}).status == 2);
}

TEST_CASE("an order is shown with its total", "[ctl][commands]") {
    FakeShop shop(answers(200,
                          R"({"order":17,"key":"k","at":"2026-01-31T12:00:00.000Z","lines":[)"
                          R"({"item":2,"title":"RPCs for Dummies","quantity":2,"cost":200}],"total":400,)"
                          R"("status":"completed"})"));
    const Ran ran = at(shop.address(), {"order", "17", "--key=k"});
    CHECK(ran.out == "Order 17  2026-01-31 12:00:00 UTC  key k\n"
                     "ITEM  TITLE             PRICE  COPIES  AMOUNT\n"
                     "   2  RPCs for Dummies   2.00       2    4.00\n"
                     "----  ----------------  -----  ------  ------\n"
                     "      total                              4.00\n");
    CHECK(shop.requests().front().path == "/v1/orders/17");
    CHECK(shop.requests().front().header("Idempotency-Key") == "k");
    CHECK(at(shop.address(), {"order", "17"}).status == 0);
    CHECK_FALSE(shop.requests().back().header("Idempotency-Key").has_value());
    CHECK(at(shop.address(), {"order", "17", "--key=two words"}).status == 2);
}

TEST_CASE("the refusal of another buyer's order mentions the key", "[ctl][commands]") {
    FakeShop shop([](const http::Request&) { return http::problem(404, "No."); });
    CHECK_THAT(at(shop.address(), {"order", "17"}).err, Catch::Contains("--key"));
}

TEST_CASE("a purchase that is out of stock shows what is left", "[ctl][commands]") {
    FakeShop shop([](const http::Request&) {
        return http::problem(409, "Some books are out of stock.", "out-of-stock",
                             R"("short":[{"item":3,"stock":1}])");
    });
    const Ran ran = at(shop.address(), {"buy", "3x2"});
    CHECK(ran.status == 1);
    CHECK(ran.err == "bookstorectl: out of stock: item 3 has 1 left\n");
    CHECK(at(shop.address(), {"buy", "3x0"}).status == 2);
    CHECK(at(shop.address(), {"buy", "3x"}).status == 2);
    CHECK(at(shop.address(), {"buy", "3", "--key=two words"}).status == 2);
    CHECK(shop.requests().size() == 1); // bad usage is not sent
}

TEST_CASE("restock and price change one thing each, with the credential", "[ctl][commands]") {
    const auto file =
        std::filesystem::temp_directory_path() / ("bookstorectl-secret-" + std::to_string(::getpid()));
    std::ofstream(file) << "alice: 0123456789abcdef\n";
    std::filesystem::permissions(file, std::filesystem::perms::owner_read);
    FakeShop shop(answers(200, rpcs));
    CHECK(at(shop.address(), {"restock", "2", "-3", "--admin-secret-file=" + file.string()}).status == 0);
    CHECK(at(shop.address(), {"price", "2", "250"}).status == 0);
    CHECK(at(shop.address(), {"price", "2", "12.05"}).status == 0);
    CHECK(at(shop.address(), {"price", "2", "12.5"}).status == 2);
    CHECK(at(shop.address(), {"price", "2", "-1"}).status == 2);
    std::filesystem::remove(file);

    const auto requests = shop.requests();
    REQUIRE(requests.size() == 3);
    CHECK(requests[0].verb == http::Verb::patch);
    CHECK(requests[0].path == "/v1/books/2");
    CHECK(requests[0].body == R"({"delta":-3})");
    CHECK(requests[0].header("Authorization") == "Bearer 0123456789abcdef");
    CHECK(requests[1].body == R"({"cost":250})");
    CHECK_FALSE(requests[1].header("Authorization").has_value());
    CHECK(requests[2].body == R"({"cost":1205})");
}

TEST_CASE("amounts have the decimals of the shop's currency", "[ctl][commands]") {
    FakeShop yen(answers(200, xen), 0), dinar(answers(200, xen), 3);
    CHECK_THAT(at(yen.address(), {"lookup", "3"}).out, Catch::Contains("price  123,456\n"));
    CHECK_THAT(at(dinar.address(), {"lookup", "3"}).out, Catch::Contains("price  123.456\n"));
    CHECK(at(yen.address(), {"price", "3", "15.00"}).status == 2);
    CHECK(at(yen.address(), {"price", "3", "1500"}).status == 0);
    CHECK(yen.requests().back().body == R"({"cost":1500})");
    CHECK(at(dinar.address(), {"price", "3", "2.50"}).status == 2);
    CHECK(at(dinar.address(), {"price", "3", "2.500"}).status == 0);
    CHECK(dinar.requests().back().body == R"({"cost":2500})");
}

TEST_CASE("invalid amounts and numbers of copies are refused", "[ctl][commands]") {
    FakeShop shop(answers(200, rpcs));
    for (const char* cost : {"-0.50", "1.+5", "1.-5", "-1.50", "+1", "0x10", "1e2", "2,50", "2.5", ".50",
                             "1.", "", " 1", "-0", "10000000001", "99999999999999999999", "100000000.01"}) {
        INFO(cost);
        const Ran ran = at(shop.address(), {"price", "7", cost});
        CHECK(ran.status == 2);
        CHECK_THAT(ran.err, Catch::Contains("from 0 to 10000000000, e.g. 250, or an amount with 2 decimals"));
    }
    for (const char* copies : {"+-5", "--5", "1.5", "0x5", "5x2", "10000000001", ""})
        CHECK(at(shop.address(), {"restock", "7", copies}).status == 2);
    for (const char* line : {"5x-2", "5x+-2", "x2", "5x2x3", "0x5", "5X2", "5x1000001"})
        CHECK(at(shop.address(), {"buy", line}).status == 2);
    CHECK(shop.requests().empty());
    CHECK(at(shop.address(), {"price", "7", "100000000.00"}).status == 0);
    FakeShop stocked(answers(200, R"({"books":[)" + rpcs + "]}"));
    CHECK(at(stocked.address(), {"restock", "7", "+5"}).status == 0);
    CHECK_THAT(stocked.requests().at(0).body, Catch::Contains(R"({"item":7,"delta":5})"));
}

TEST_CASE("a failure to write the output is reported", "[ctl][commands]") {
    FakeShop shop(answers(200, "{\"books\":[" + rpcs + "],\"next\":null}"));
    const auto run_into = [&](std::vector<const char*> arguments) {
        const std::string endpoints = "--endpoints=" + shop.address();
        arguments.insert(arguments.begin(), {"bookstorectl", endpoints.c_str()});
        std::ofstream full("/dev/full");
        std::ostringstream err;
        const int status = run(all_commands(), static_cast<int>(arguments.size()), arguments.data(), {}, "1",
                               {full, err, false});
        CHECK_FALSE(err.str().empty());
        return status;
    };
    CHECK(run_into({"search"}) == 1);
    CHECK(run_into({"--output=json", "search"}) == 1);
    CHECK(run_into({"--help"}) == 1);
    CHECK(run_into({"simulate", "--interval=0.001"}) == 1); // would run forever
    CHECK(run_into({"status", "--watch", "--interval=0.001"}) == 1);
}

TEST_CASE("a missing credential is reported with its option", "[ctl][commands]") {
    FakeShop shop([](const http::Request&) { return http::problem(401, "A credential is needed."); });
    CHECK_THAT(at(shop.address(), {"restock", "2", "1"}).err, Catch::Contains("--admin-secret-file"));
}

TEST_CASE("status shows the replicas, and which differ", "[ctl][commands]") {
    const auto replica = [](int id, const char* state, const char* leader, const char* digest) {
        return R"({"role":"catalog","id":)" + std::to_string(id) + R"(,"address":"h:)" + std::to_string(id) +
               R"(","state":")" + state + R"(","leader":)" + leader + R"(,"version":12,"digest":")" + digest +
               R"(","last_seen":"2026-01-31T12:00:00.000Z"})";
    };
    FakeShop shop(
        answers(200, "{\"replicas\":[" + replica(0, "up", "true", "aa") + "," +
                         replica(1, "up", "false", "bb") + "," + replica(2, "down", "false", "cc") +
                         R"(],"cache":{"hits":3,"misses":1,"entries":2,"bytes":1025,"invalidations":4},)" +
                         R"("frontend":{"address":"h:9"},"missing":["catalog-2 does not answer"]})"));
    const Ran ran = at(shop.address(), {"status"});
    CHECK(ran.status == 1);
    CHECK(ran.out ==
          "The shop as h:9 sees it\n"
          "ROLE     ID  ADDRESS  STATE  LEADER  VERSION  DIGEST      VERIFIED  LAST SEEN\n"
          "catalog   0  h:0      up     leader       12  aa differs            12:00:00\n"
          "catalog   1  h:1      up                  12  bb differs            12:00:00\n"
          "catalog   2  h:2      down                12  cc                    12:00:00\n"
          "cache: 75 % hits (3 of 4), 2 entries, 2 KiB, 4 invalidations, 0 evictions, 0 lease losses\n"
          "\nThe shop is not whole:\n  catalog-2 does not answer\n");
}

TEST_CASE("status waits until the shop is whole", "[ctl][commands]") {
    int asked = 0;
    FakeShop shop([&asked](const http::Request& request) {
        const bool is_whole = ++asked == 3 && request.header("Cache-Control") == "no-cache";
        return http::json_response(is_whole ? R"({"replicas":[],"missing":[]})"
                                            : R"({"replicas":[],"missing":["order-0 is not ready"]})");
    });
    const Ran ran = at(shop.address(), {"status", "--wait=60"});
    CHECK(ran.status == 0);
    CHECK(ran.out.ends_with("The shop is whole.\n"));
    CHECK(at(shop.address(), {"status", "--wait=0.001"}).status == 1);

    FakeShop last_release(answers(200, R"({"replicas":[]})"));
    CHECK(at(last_release.address(), {"status"}).status == 1);
}

TEST_CASE("status prefers a frontend that is not cut off", "[ctl][commands]") {
    FakeShop cut_off(
        answers(200, R"({"replicas":[],"lease":{"live":false},"frontend":{"address":"cut:1"}})"));
    FakeShop well(answers(200, R"({"replicas":[],"lease":{"live":true},"frontend":{"address":"well:1"}})"));
    CHECK(at(cut_off.address() + "," + well.address(), {"status"}).out.starts_with("The shop as well:1"));
    CHECK(at(cut_off.address(), {"status"}).out.starts_with("The shop as cut:1"));
}

TEST_CASE("status shows damaged disks, slots without a voter, and findings", "[ctl][commands]") {
    const std::string start =
        R"({"role":"order","address":"h:1","state":"up","leader":false,"version":1,"digest":"aa",)"
        R"("last_seen":"2026-01-31T12:00:00.000Z","id":)";
    FakeShop shop(answers(
        200,
        "{\"replicas\":[" + start + R"(0,"damage":"page 7","verified":{"state":null,"log":null}},)" + start +
            R"(1,"damage":"","verified":{"state":"2026-01-31T09:10:11.000Z",)" +
            R"("log":"2026-01-30T23:59:00.000Z"}},)" + start +
            R"(2,"shortage":"the disk is full","verified":{"state":"2026-01-31T09:10:11.000Z","log":null}}],)" +
            R"("groups":[{"group":"catalog","slots":3,"degraded":false,"without_voter":[]},)" +
            R"({"group":"order","slots":3,"degraded":true,)" +
            R"("without_voter":[{"slot":2,"address":"h:3"}]}],)" +
            R"("frontend":{"address":"h:9"},"missing":[],)" +
            R"("findings":[{"severity":"warning","where":"shop","problem":"no backup"}]})"));
    const Ran ran = at(shop.address(), {"status"});
    CHECK(ran.status == 0);
    CHECK(ran.out == "The shop as h:9 sees it\n"
                     "ROLE   ID  ADDRESS  STATE  LEADER  VERSION  DIGEST  VERIFIED          LAST SEEN\n"
                     "order   0  h:1      up                   1  aa      damaged           12:00:00\n"
                     "order   1  h:1      up                   1  aa      2026-01-30 23:59  12:00:00\n"
                     "order   2  h:1      up                   1  aa      not yet           12:00:00\n"
                     "order 0 has a damaged disk: page 7\n"
                     "order 2 accepts no writes: the disk is full\n"
                     "the order group is degraded: no voter in slot 2 (h:3)\n"
                     "\nwarning: shop: no backup\n"
                     "Findings can be some seconds old. bookstorectl doctor checks anew, and names the "
                     "remedies.\n\nThe shop is whole.\n");
}

TEST_CASE("watching continues after a failure", "[ctl][commands]") {
    int asked = 0;
    FakeShop shop([&asked](const http::Request&) {
        return ++asked == 2 ? http::problem(500, "a fault") : http::json_response(R"({"replicas":[]})");
    });
    const Ran ran = at(shop.address(), {"status", "--watch", "--count=3", "--interval=0.001"});
    CHECK(ran.status == 0);
    CHECK(shop.requests().size() == 3);
    CHECK_THAT(ran.out, Catch::Contains("\na fault\n"));
}

TEST_CASE("an invalid answer is a failure, not a crash", "[ctl][commands]") {
    for (const char* body : {"", "hello", "{}", "[]", R"({"id":"x"})", R"({"books":3})"}) {
        FakeShop shop(answers(200, body));
        for (const std::vector<std::string>& command : {std::vector<std::string>{"lookup", "2"},
                                                        {"search"},
                                                        {"order", "1"},
                                                        {"buy", "1"},
                                                        {"status"}}) {
            const Ran ran = at(shop.address(), command);
            INFO(command.front() << " answered " << body);
            CHECK(ran.status == 1);
            CHECK_THAT(ran.err, Catch::Contains("is that really a frontend"));
        }
    }
}

TEST_CASE("doctor compares the clocks of all processes, and recognises a proxy", "[ctl][commands]") {
    const auto with_clock_ahead = [](double seconds) {
        return [seconds](const http::Request& request) {
            if (request.path != "/metrics") return http::text_response("ok").with("Via", "1.1 relay");
            const std::chrono::duration<double> now = std::chrono::system_clock::now().time_since_epoch();
            return http::text_response("bookstored_time_seconds " + std::to_string(now.count() + seconds) +
                                       "\n");
        };
    };
    const FakeShop right(with_clock_ahead(0)), wrong(with_clock_ahead(93));
    const TempFile config("[catalog]\nreplica = " + right.address() + "\nreplica = " + wrong.address() +
                          "\n[order]\nreplica = " + right.address() + "\n");
    const Ran ran = at(right.address(), {"doctor", "--config=" + config.path()});
    CHECK(ran.status == 1);
    CHECK_THAT(ran.out, Catch::Contains("catalog-1 (" + wrong.address() +
                                        "): its clock is 93 s ahead of most others"));
    CHECK_THAT(ran.out, Catch::Contains("1.1 relay at " + right.address()));
}

} // namespace
} // namespace bookstore::ctl::commands_test
