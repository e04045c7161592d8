#pragma once

/// \file
/// The request and the document of GET /v1/reports/sales. Pure.

#include <variant>

#include <bookstore/http/message.hpp>

#include <bookstore/protocol/sales_figures.hpp>

namespace bookstore::roles::frontend {

struct ReportRequest {
    std::vector<std::string> days; ///< "2026-12-01", from the first to the last
    std::string by;                ///< day, book or tax
    bool as_csv = false;
    SalesScope scope = {};
};

/// The request, or 400. `time_zone` is a name of the IANA database.
std::variant<ReportRequest, http::Response> parse_report(const http::Request& request,
                                                         const std::string& time_zone);

struct ReportRate {
    std::string rate;
    std::int64_t takings = 0, refunds = 0, tax = 0;
    static constexpr auto fields() {
        using R = ReportRate;
        return list(field("rate", &R::rate), field("takings", &R::takings), field("refunds", &R::refunds),
                    field("tax", &R::tax));
    }
};

/// Of a day, a book or a rate.
struct ReportRow : SalesFigures {
    std::string day = {};
    shop::ItemId item{};
    std::string title = {}, rate = {};
    std::optional<std::int64_t> orders = {};
    std::optional<std::vector<ReportRate>> by_rate = {};
    static constexpr auto fields() {
        using R = ReportRow;
        constexpr record::Rules optional{.optional = true};
        return list(field("day", &R::day, optional), field("item", &R::item, optional),
                    field("title", &R::title, optional), field("rate", &R::rate, optional),
                    field("orders", &R::orders, optional)) +
               SalesFigures::fields() + list(field("by_rate", &R::by_rate, optional));
    }
};

struct SalesReport {
    std::string from, to, by, currency;
    std::vector<ReportRow> rows = {};
    std::optional<SalesFigures> shipping = {}; ///< in a report by book; with the rows it adds up to `total`
    SalesFigures total = {};
    static constexpr auto fields() {
        using R = SalesReport;
        return list(field("from", &R::from), field("to", &R::to), field("by", &R::by),
                    field("currency", &R::currency), field("rows", &R::rows),
                    field("shipping", &R::shipping, {.optional = true}), field("total", &R::total));
    }
};

/// `parts` are those of `request.scope`.
SalesReport make_report(const ReportRequest& request, std::vector<SalesPart> parts, std::string currency);

/// For spreadsheets: amounts are decimals, and titles stay text. A report by day has a line for each day and
/// rate with sales.
std::string to_csv(const SalesReport& report);

} // namespace bookstore::roles::frontend
