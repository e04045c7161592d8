#pragma once

/// \file
/// The requests and documents of GET /v1/reports/sales and GET /v1/ledger. Pure.

#include <bookstore/platform/http/parameters.hpp>
#include <bookstore/protocol/order_queries.hpp>

namespace bookstore::roles::frontend {

// A time zone is a name of the IANA database.

/// The parameters "from" and "to".
struct ReportDays {
    std::chrono::sys_days first, last;

    void read_both(http::Parameters& given);
    /// With the start of the day after `last`.
    std::vector<base::WallTime> day_starts(const std::string& time_zone) const;
};

struct ReportRequest : ReportDays {
    std::string by = "day";      ///< or book, tax, country, method or gift-cards
    std::string basis = "money"; ///< or supply
    bool as_csv = false;
    bool with_tests = false; ///< the orders of Stripe's test mode count, too
    std::string currency;    ///< empty: see make_report()

    void read(http::Parameters& given);
    bool has_methods() const { return by == "method" || by == "gift-cards"; }
    std::uint64_t feature_level() const { return by == "gift-cards" ? 15 : base::feature_floor; }
    SalesScope scope(const std::string& time_zone) const;
};

struct LedgerRequest {
    std::optional<std::chrono::sys_days> first, last;
    std::int64_t after = LedgerTransaction::before_all;
    bool with_tests = false;

    void read(http::Parameters& given);
    ReadLedger in(const std::string& time_zone) const;
};

struct ReportRate {
    std::string rate;
    std::int64_t takings = 0, refunds = 0, tax = 0;
    static constexpr auto fields() {
        using R = ReportRate;
        return list(field("rate", &R::rate), field("takings", &R::takings), field("refunds", &R::refunds),
                    field("tax", &R::tax));
    }
};

/// Of a day, a book, a rate, a country and a rate, or a method.
struct ReportRow : SalesFigures {
    std::string day = {};
    shop::ItemId item{};
    std::string title = {}, rate = {};
    std::optional<std::int64_t> orders = {};
    std::optional<std::vector<ReportRate>> by_rate = {};
    std::string country = {}, method = {};
    static constexpr auto fields() {
        using R = ReportRow;
        constexpr record::Rules optional{.optional = true};
        return list(field("day", &R::day, optional), field("item", &R::item, optional),
                    field("title", &R::title, optional), field("country", &R::country, optional),
                    field("method", &R::method, optional), field("rate", &R::rate, optional),
                    field("orders", &R::orders, optional)) +
               SalesFigures::fields() + list(field("by_rate", &R::by_rate, optional));
    }
};

struct SalesReport {
    std::string from, to, by, currency;
    std::vector<ReportRow> rows = {};
    std::optional<SalesFigures> shipping = {}; ///< in a report by book; with the rows it adds up to `total`
    std::optional<SalesFigures> other = {};    ///< the same for stray payments that the shop keeps
    SalesFigures total = {};
    std::optional<SalesFigures> test = {};          ///< the share of Stripe's test mode in `total`
    std::vector<std::string> other_currencies = {}; ///< that have sales on these days
    std::int64_t decimals = 0;
    std::string basis = {};            ///< "supply", or empty
    std::vector<SalesPart> lines = {}; ///< of a report by day, for its CSV
    static constexpr auto fields() {
        using R = SalesReport;
        constexpr record::Rules optional{.optional = true};
        return list(field("from", &R::from), field("to", &R::to), field("by", &R::by),
                    field("basis", &R::basis, optional), field("currency", &R::currency),
                    field("decimals", &R::decimals),
                    field("other_currencies", &R::other_currencies, optional), field("rows", &R::rows),
                    field("shipping", &R::shipping, optional), field("other", &R::other, optional),
                    field("test", &R::test, optional), field("total", &R::total));
    }
};

/// `parts` are those of `request.scope()`. Unless the request names a currency, the report has the shop's, or
/// another one if only that has sales.
SalesReport make_report(const ReportRequest& request, std::vector<SalesPart> parts,
                        const std::string& shop_currency);

/// For spreadsheets: amounts are decimals, and titles stay text. A report by day has a line for each day,
/// rate and country with sales, and a further one for tests.
std::string to_csv(const SalesReport& report, bool with_header = true);

} // namespace bookstore::roles::frontend
