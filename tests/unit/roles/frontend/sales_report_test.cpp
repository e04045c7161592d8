#include "roles/frontend/orders/sales_report.hpp"

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/protocol/route.hpp>
#include <bookstore/shop/journal.hpp>

namespace bookstore::roles::frontend::sales_report_test {
namespace {

namespace happened = shop::entry_type;

Checked<ReportRequest> parsed_report(const http::Headers& query) {
    return read_parameters<ReportRequest>(http::Parameters(query));
}

ReportRequest report_request(const std::string& from, const std::string& to, const std::string& by = "day") {
    const auto parsed = parsed_report({{"from", from}, {"to", to}, {"by", by}});
    REQUIRE(parsed.has_value());
    return *parsed;
}

/// Orders and their changes on the first three days of December.
class Ledger {
public:
    /// Books with an even number have 19 % tax, the others 7 %.
    shop::OrderView check_out(std::uint32_t day, std::vector<shop::SoldLine> lines, std::int64_t shipping) {
        std::vector<std::string> classes;
        classes.reserve(lines.size());
        for (const shop::SoldLine& line : lines)
            classes.emplace_back(number(line.item) % 2 == 0 ? "other" : "books");
        const shop::Quote quote =
            shop::make_quote(std::move(lines), classes, {shipping, {{"books", 7'000}, {"other", 19'000}}});
        auto order = shop::OrderView::of({shop::OrderNumber{1}, "k", {}, quote.lines, quote.total, shipping});
        shop::Entry placed;
        placed.type = happened::order_placed;
        placed.checkout = shop::CheckoutTerms{"later", "post", shipping, quote.tax};
        shop::advance(order, placed);
        add(day, order);
        return order;
    }

    shop::OrderView buy(std::uint32_t day, const shop::SoldLine& line) {
        auto order = shop::OrderView::of({shop::OrderNumber{1}, "k", {}, {line}, line.quantity * line.cost});
        add(day, order);
        return order;
    }

    void change(std::uint32_t day, shop::OrderView& order, std::string_view type, std::int64_t refund = 0,
                std::vector<shop::ReturnedLine> returned = {}) {
        shop::Entry entry;
        entry.number = shop::EntryNumber{++entries_};
        entry.type = type;
        entry.order = order.number;
        entry.refund = refund;
        entry.returned = std::move(returned);
        if (type == happened::refund_failed) entry.refund_id = order.refunds.back().id;
        const shop::OrderView before = order;
        shop::advance(order, entry);
        add(day, before, entry, order);
    }

    SalesReport report(const std::string& by, const std::string& currency = "EUR") const {
        return make_report(report_request("2026-12-01", "2026-12-03", by),
                           (by == "book" ? by_book_ : by_rate_).parts(), currency);
    }
    SalesFigures on_day(std::size_t day) const {
        const SalesReport days = report("day");
        const ReportRow& row = days.rows.at(day);
        return {row.copies, row.takings, row.refunds, row.tax};
    }

private:
    void add(std::uint32_t day, const shop::OrderView& order) {
        add(day, order, {{}, {}, {}, std::string(happened::order_placed), order.number}, order);
    }
    void add(std::uint32_t day, const shop::OrderView& before, const shop::Entry& entry,
             const shop::OrderView& after) {
        for (const bool by_book : {false, true}) {
            for (SalesPart& part : sales_of(before, entry, after, by_book)) {
                part.day = day;
                (by_book ? by_book_ : by_rate_).add(std::move(part));
            }
        }
    }

    std::uint64_t entries_ = 0;
    SalesSum by_rate_, by_book_;
};

shop::SoldLine line_of_book(std::uint64_t item, std::int64_t quantity, std::int64_t cost) {
    return {shop::ItemId{item}, "Book " + std::to_string(item), quantity, cost};
}

TEST_CASE("money counts on the day it is received or refunded", "[roles][sales]") {
    Ledger ledger;
    auto order = ledger.check_out(0, {line_of_book(1, 2, 1'070)}, 0);
    ledger.change(0, order, happened::order_shipped);
    ledger.change(1, order, happened::order_paid);
    ledger.change(2, order, happened::order_returned, 1'070, {{shop::ItemId{1}, 1}});
    CHECK(record::to_json(ledger.report("day")) ==
          R"({"from":"2026-12-01","to":"2026-12-03","by":"day","currency":"EUR","decimals":2,"rows":[)"
          R"({"day":"2026-12-01","orders":0,"copies":0,"takings":0,"refunds":0,"tax":0,"by_rate":[]},)"
          R"({"day":"2026-12-02","orders":1,"copies":2,"takings":2140,"refunds":0,"tax":140,)"
          R"("by_rate":[{"rate":"7","takings":2140,"refunds":0,"tax":140}]},)"
          R"({"day":"2026-12-03","orders":0,"copies":-1,"takings":0,"refunds":1070,"tax":-70,)"
          R"("by_rate":[{"rate":"7","takings":0,"refunds":1070,"tax":-70}]}],)"
          R"("total":{"copies":1,"takings":2140,"refunds":1070,"tax":70}})");
}

TEST_CASE("an order that is cancelled unpaid never counts, and a paid one counts back", "[roles][sales]") {
    Ledger ledger;
    auto unpaid = ledger.check_out(0, {line_of_book(1, 1, 500)}, 0);
    ledger.change(0, unpaid, happened::order_cancelled);
    CHECK(ledger.report("book").rows.empty());
    auto paid = ledger.check_out(0, {line_of_book(1, 1, 1'000)}, 70);
    ledger.change(1, paid, happened::order_paid);
    ledger.change(2, paid, happened::order_cancelled, 1'070);
    CHECK(ledger.on_day(1) == SalesFigures{1, 1'070, 0, 70});
    CHECK(ledger.on_day(2) == SalesFigures{-1, 0, 1'070, -70});
    CHECK(ledger.report("book").shipping == SalesFigures{0, 70, 70, 0});
}

TEST_CASE("a failed refund counts back, and small refunds return exactly the tax", "[roles][sales]") {
    Ledger ledger;
    auto order = ledger.check_out(0, {line_of_book(1, 1, 107)}, 0);
    ledger.change(0, order, happened::order_paid);
    ledger.change(0, order, happened::order_refunded, 107);
    ledger.change(1, order, happened::refund_failed, 107);
    CHECK(ledger.on_day(1) == SalesFigures{0, 0, -107, 7});
    for (int refunded = 0; refunded < 107; refunded += 5) // the tax in 5 is rounded to 0
        ledger.change(2, order, happened::order_refunded, std::min(5, 107 - refunded));
    CHECK(ledger.on_day(2) == SalesFigures{0, 0, 107, -7});
}

TEST_CASE("a refund belongs to the books that were returned", "[roles][sales]") {
    Ledger ledger;
    auto order = ledger.check_out(0, {line_of_book(1, 1, 1'070), line_of_book(3, 2, 1'070)}, 107);
    ledger.change(0, order, happened::order_paid);
    const std::int64_t earlier = GENERATE(0, 1'070);
    ledger.change(0, order, happened::order_returned, earlier);
    ledger.change(1, order, happened::order_returned, 1'070 - earlier, {{shop::ItemId{1}, 1}});
    CHECK(to_csv(ledger.report("book")) == "\xef\xbb\xbf"
                                           "item,title,copies,takings,refunds,tax,currency\r\n"
                                           "3,Book 3,2,21.40,0.00,1.40,EUR\r\n"
                                           "1,Book 1,0,10.70,10.70,0.00,EUR\r\n"
                                           ",shipping,0,1.07,0.00,0.07,EUR\r\n");
}

TEST_CASE("the export has a line for each day and rate, and titles stay text", "[roles][sales]") {
    Ledger ledger;
    auto order = ledger.check_out(0, {line_of_book(1, 1, 107), line_of_book(2, 1, 119)}, 0);
    ledger.change(0, order, happened::order_paid);
    ledger.change(2, order, happened::order_cancelled, 226);
    ledger.buy(0, {shop::ItemId{5}, "=SUM(1,\"2\")", 3, 5});
    CHECK(to_csv(ledger.report("day")).substr(3) == "day,rate,takings,refunds,tax,currency,country,test\r\n"
                                                    "2026-12-01,none,0.15,0.00,0.00,EUR,,false\r\n"
                                                    "2026-12-01,7,1.07,0.00,0.07,EUR,unknown,false\r\n"
                                                    "2026-12-01,19,1.19,0.00,0.19,EUR,unknown,false\r\n"
                                                    "2026-12-03,7,0.00,1.07,-0.07,EUR,unknown,false\r\n"
                                                    "2026-12-03,19,0.00,1.19,-0.19,EUR,unknown,false\r\n");
    CHECK(to_csv(ledger.report("tax", "JPY")).substr(3) == "rate,copies,takings,refunds,tax,currency\r\n"
                                                           "none,3,15,0,0,JPY\r\n"
                                                           "7,0,107,107,0,JPY\r\n"
                                                           "19,0,119,119,0,JPY\r\n");
    CHECK_THAT(to_csv(ledger.report("country")),
               Catch::Contains("\nnone,none,3,0.15,0.00,0.00,EUR\r\nunknown,7,0,1.07,"));
    CHECK_THAT(to_csv(ledger.report("book")), Catch::Contains("\r\n5,\"'=SUM(1,\"\"2\"\")\",3,0.15,"));
}

TEST_CASE("the reports by day, by tax and by book have one total", "[roles][sales]") {
    base::Random random(GENERATE(range(1u, 20u)));
    const auto below = [&](std::int64_t end) {
        return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(end)));
    };
    Ledger ledger;
    SalesFigures expected;
    for (int i = 0; i < 30; ++i) {
        const std::int64_t copies = 1 + below(4);
        auto order = ledger.check_out(
            0, {line_of_book(1 + random.below(2), copies, below(3'000)), line_of_book(3, 1, below(9))},
            below(2) * 390);
        if (below(4) == 0) continue;
        ledger.change(1, order, happened::order_paid);
        // Refunds in Stripe's dashboard and in the shop together may exceed the total.
        for (std::int64_t back = below(copies + 1); back > 0; --back)
            ledger.change(2, order, happened::order_returned, below(order.total + 1),
                          {{order.lines[0].item, 1}});
        expected.add(
            {copies + 1 - order.lines[0].returned.value_or(0), order.total, order.refunded.value_or(0)});
        for (const shop::TaxPart& part : shop::tax_in(order.refundable(), order.tax.value()))
            expected.tax += part.amount;
    }
    const SalesFigures total = ledger.report("day").total;
    CHECK(ledger.report("tax").total == total);
    CHECK(ledger.report("book").total == total);
    CHECK(std::abs(total.tax - expected.tax) <= 30); // each order is rounded
    expected.tax = total.tax;
    CHECK(total == expected);
}

TEST_CASE("a sum beyond 64 bits is marked and stays so", "[roles][sales]") {
    Ledger ledger;
    for (int i = 0; i < 922; ++i)
        ledger.buy(0, line_of_book(1, 1'000'000, shop::amount_max));
    CHECK_FALSE(ledger.report("day").total.has_overflow());
    for (int i = 0; i < 2; ++i)
        ledger.buy(0, line_of_book(1, 1'000'000, shop::amount_max));
    CHECK(ledger.report("day").total.has_overflow());
    CHECK(ledger.report("book").total.has_overflow());
}

TEST_CASE("days begin at midnight in the shop's time zone", "[roles][sales]") {
    const auto starts = [](const std::string& day, const std::string& zone) {
        const SalesScope scope = report_request(day, day).scope(zone);
        return base::to_iso8601(scope.day_starts.at(0)).substr(5, 11) + " " +
               base::to_iso8601(scope.day_starts.at(1)).substr(5, 11);
    };
    CHECK(starts("2024-02-29", "UTC") == "02-29T00:00 03-01T00:00");
    CHECK(starts("2022-03-27", "Europe/Berlin") == "03-26T23:00 03-27T22:00");
    CHECK(starts("2022-10-30", "Europe/Berlin") == "10-29T22:00 10-30T23:00");
    CHECK(starts("2018-11-04", "America/Sao_Paulo") == "11-04T03:00 11-05T02:00"); // it has no midnight
    CHECK(starts("2021-11-07", "America/Havana") == "11-07T04:00 11-08T05:00");    // it has two
    // These rules are newer than ICU 72.
    CHECK(starts("2024-07-01", "America/Mexico_City") == "07-01T06:00 07-02T06:00");
    CHECK(starts("2024-07-01", "Africa/Cairo") == "06-30T21:00 07-01T21:00");
}

TEST_CASE("a report needs real days in order, and not too many", "[roles][sales]") {
    const auto is_refused = [](const http::Headers& query) { return !parsed_report(query); };
    for (const char* day : {"", "2026-02-29", "2026-1-01", "2026-+1-01", "1969-12-31", "2026-12-01T00"})
        CHECK(is_refused({{"from", day}, {"to", "2026-12-31"}}));
    CHECK(is_refused({{"from", "2026-12-02"}, {"to", "2026-12-01"}}));
    CHECK(is_refused({{"from", "2026-12-01"}, {"to", "2026-12-01"}, {"by", "week"}}));
    CHECK(is_refused({{"from", "2026-12-01"}, {"to", "2026-12-01"}, {"format", "xlsx"}}));
    CHECK(report_request("2024-01-01", "2027-01-04").scope("UTC").day_starts.size() ==
          SalesScope::days_max + 1);
    CHECK(is_refused({{"from", "2024-01-01"}, {"to", "2027-01-05"}}));
}

} // namespace
} // namespace bookstore::roles::frontend::sales_report_test
