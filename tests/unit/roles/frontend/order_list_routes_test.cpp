#include "unit/roles/frontend/shop_fixture.hpp"
#include <bookstore/protocol/order_queries.hpp>

namespace bookstore::roles::frontend::test::order_list_routes_test {
namespace {

Pending begin_report(Shop& shop) {
    return shop.begin(Verb::get, "/v1/reports/sales?from=2026-12-01&to=2026-12-01&by=book", {},
                      {{"Authorization", "Bearer admin"}});
}

/// Order replicas that have `pages` pages, each with `books` further books.
void serve_sales(Shop& shop, std::uint64_t pages, std::uint64_t books, std::int64_t takings = 1) {
    shop.transport.answerers[method::read_sales] = [=](const SentCall& call) -> Answer {
        const std::uint64_t done = number(call.as<ReadSales>().first) / books;
        SalesPage page;
        if (done + 1 < pages) page.next = shop::ItemId{(done + 1) * books};
        for (std::uint64_t book = 1; book <= books; ++book)
            page.parts.push_back({.item = shop::ItemId{done * books + book}, .figures = {1, takings}});
        return encode(page);
    };
}

void check_too_large(const http::Response& response, const std::string& reason) {
    CHECK(response.status == 422);
    CHECK_THAT(response.body, Catch::Contains("report-too-large") && Catch::Contains(reason));
}

TEST_CASE("orders and the journal are read from replicas that are all slow", "[frontend][faults]") {
    const auto shop = Shop::open();
    std::vector<std::unique_ptr<base::Timer>> timers;
    const auto answer_after = [&](base::Duration time, const SentCall& call, const std::string& bytes) {
        timers.push_back(shop->scheduler.after(time, [to = call.answer, bytes] { to.set(bytes); }));
        return Answer();
    };
    // The first attempt gets a third of 3 s, and times out. A third of the rest would be too short, too.
    shop->transport.answerers[method::read_order] = [&](const SentCall& call) {
        return answer_after(milliseconds(timers.empty() ? 2'000 : 800), call,
                            encode(ReadOrderAnswer{shop::OrderView()}));
    };
    shop->transport.answerers[method::read_journal] = [&](const SentCall& call) {
        return answer_after(milliseconds(1'300), call, encode(ReadJournalAnswer()));
    };
    for (const char* target : {"/v1/orders/1", "/v1/journal"})
        CHECK(shop->send(Verb::get, target, {}, {{"Authorization", "Bearer admin"}}).status == 200);
    CHECK(timers.size() == 3);
}

TEST_CASE("a report is limited in the rows that it shows", "[frontend][sales][limits]") {
    const auto shop = Shop::open();
    serve_sales(*shop, 10, 5'000);
    CHECK_THAT(shop->finish(begin_report(*shop)).body,
               Catch::EndsWith(R"("total":{"copies":50000,"takings":50000,"refunds":0,"tax":0}})"));
    serve_sales(*shop, 3, 16'667);
    check_too_large(shop->finish(begin_report(*shop)), "50000 rows");
    serve_sales(*shop, 2, 1, INT64_MAX);
    check_too_large(shop->finish(begin_report(*shop)), "64 bits");
}

TEST_CASE("a report may take longer than other requests, up to a minute", "[frontend][sales][limits]") {
    const auto shop = Shop::open();
    const base::TimePoint began = shop->scheduler.now();
    const Pending report = begin_report(*shop);
    const std::string endless = encode(SalesPage{.parts = {}, .next = shop::ItemId{}});
    while (!report->has_value() && shop->scheduler.now() < began + seconds(70)) {
        shop->scheduler.run_for(milliseconds(100));
        shop->transport.made(method::read_sales).back()->answer.set(endless);
    }
    CHECK(shop->scheduler.now() >= began + seconds(60));
    CHECK(report->value().status == 503);
    CHECK_THAT(report->value().body, Catch::Contains("Ask for fewer days"));
}

TEST_CASE("a report is never made of some of its pages", "[frontend][sales]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::read_sales] = [](const SentCall& call) -> Answer {
        if (call.as<ReadSales>().first != shop::ItemId{}) return Errc::storage_failed;
        return encode(SalesPage{{{.item = shop::ItemId{1}, .figures = {1, 5}}}, {}, 1, shop::ItemId{2}});
    };
    CHECK(shop->finish(begin_report(*shop)).status == 503);
}

} // namespace
} // namespace bookstore::roles::frontend::test::order_list_routes_test
