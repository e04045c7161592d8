#include "roles/frontend/orders/sales_report.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <set>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>

#include "shop/files/book_csv.hpp"

namespace bookstore::roles::frontend {
namespace {

// ---- Days ----

std::string report_day_name(std::chrono::sys_days day) {
    const std::chrono::milliseconds since_1970 = day.time_since_epoch();
    return base::to_iso8601(base::WallTime{since_1970.count()}).substr(0, 10);
}

/// The parameters "from" and "to".
auto read_days(http::Parameters& given, bool required) {
    const auto read = [&](const char* name) {
        const auto text = given.text({.name = name, .required = required});
        const auto day = base::parse_day(text.value_or(""));
        if (!day && (text || required))
            given.refuse(R"(The parameters "from" and "to" must be days such as 2026-12-31.)");
        return day;
    };
    const auto from = read("from"), to = read("to");
    if (from && to && *to < *from) given.refuse(R"(The day "to" must not be before the day "from".)");
    return std::pair(from, to);
}

// ---- Rows ----

/// "5.5" is below "19", and the rates that are no number are below all.
bool is_lower_rate(const SalesPart& a, const SalesPart& b) {
    const auto rank = [](std::string_view rate) {
        return std::tuple(rate != SalesPart::no_rate && rate != shop::exempt_rate,
                          std::min(rate.find('.'), rate.size()), rate);
    };
    return rank(a.rate) < rank(b.rate);
}

void add_day_rows(SalesReport& report, const ReportRequest& request, std::vector<SalesPart> parts) {
    for (auto day = request.first; day <= request.last; day += std::chrono::days(1)) {
        ReportRow& row = report.rows.emplace_back();
        row.day = report_day_name(day);
        row.orders = 0;
        row.by_rate.emplace();
    }
    std::ranges::sort(parts, is_lower_rate);
    for (const SalesPart& part : parts) {
        ReportRow& row = report.rows.at(part.day);
        row.add(part.figures);
        row.orders = row.orders.value_or(0) + part.orders;
        if (row.by_rate)
            row.by_rate->push_back({part.rate, part.figures.takings, part.figures.refunds, part.figures.tax});
    }
}

/// By rate, by country and rate, or by method.
void add_named_rows(SalesReport& report, std::vector<SalesPart> parts) {
    std::ranges::sort(parts, is_lower_rate);
    std::ranges::stable_sort(parts, {}, &SalesPart::country);
    std::ranges::stable_sort(parts, {}, &SalesPart::method);
    for (SalesPart& part : parts) {
        if (report.by == "country" && part.country.empty()) part.country = "none";
        report.rows.push_back({part.figures, {}, {}, {}, part.rate, {}, {}, part.country, part.method});
    }
}

void add_book_rows(SalesReport& report, std::vector<SalesPart> parts) {
    std::ranges::sort(parts, [](const SalesPart& a, const SalesPart& b) {
        return std::tie(b.figures.copies, a.item) < std::tie(a.figures.copies, b.item);
    });
    SalesFigures& shipping = report.shipping.emplace();
    for (SalesPart& part : parts) {
        if (part.item == shop::ItemId{})
            shipping = part.figures;
        else if (part.item == SalesPart::no_order)
            report.other = part.figures;
        else
            report.rows.push_back({part.figures, {}, part.item, std::move(part.title)});
    }
}

void choose_currency(SalesReport& report, const std::vector<SalesPart>& parts,
                     const std::string& shop_currency) {
    std::set<std::string> used;
    for (const SalesPart& part : parts)
        used.insert(part.currency);
    if (report.currency.empty())
        report.currency = used.empty() || used.contains(shop_currency) ? shop_currency : *used.begin();
    used.erase(report.currency);
    report.other_currencies.assign(used.begin(), used.end());
    report.decimals = base::decimals_of(report.currency);
}

std::string_view first_report_columns(const std::string& by) {
    if (by == "day") return "day,rate";
    if (by == "book") return "item,title,copies";
    if (by == "country") return "country,rate,copies";
    return by == "tax" ? "rate,copies" : "method,copies";
}

} // namespace

void ReportDays::read_both(http::Parameters& given) {
    const auto [from, to] = read_days(given, true);
    first = from.value_or(first);
    last = to.value_or(last);
    if (std::cmp_greater_equal((last - first).count(), SalesScope::days_max))
        given.refuse("A report has at most " + std::to_string(SalesScope::days_max) +
                     " days; ask for several reports.");
}

std::vector<base::WallTime> ReportDays::day_starts(const std::string& time_zone) const {
    std::vector<base::WallTime> starts;
    for (auto day = first; day <= last + std::chrono::days(1); day += std::chrono::days(1))
        starts.push_back(base::start_of_day(day, time_zone));
    return starts;
}

void ReportRequest::read(http::Parameters& given) {
    read_both(given);
    given.choice("by", by, {"day", "book", "tax", "country", "method", "gift-cards"});
    given.choice("basis", basis, {"money", "supply"});
    if (basis == "supply" && has_methods())
        given.refuse("basis", "must be money for \"by=" + by + "\": a supply has no method");
    std::string format = "json";
    given.choice("format", format, {"json", "csv"});
    as_csv = format == "csv";
    const auto code = given.text({"currency"});
    currency = code.value_or("");
    if (code && !base::is_currency(currency))
        given.refuse("currency", "must be a code of ISO 4217, such as EUR");
    given.flag("test", with_tests);
}

SalesScope ReportRequest::scope(const std::string& time_zone) const {
    return {day_starts(time_zone), by == "book"};
}

SalesReport make_report(const ReportRequest& request, std::vector<SalesPart> parts,
                        const std::string& shop_currency) {
    SalesReport report{report_day_name(request.first), report_day_name(request.last), request.by,
                       request.currency};
    for (SalesPart& part : parts)
        if (part.currency.empty()) part.currency = shop_currency;
    choose_currency(report, parts, shop_currency);
    if (request.basis == "supply") report.basis = request.basis;
    SalesSum rows, lines;
    for (SalesPart& part : parts) {
        if (part.currency != report.currency) continue;
        (request.has_methods() ? part.rate : part.method).clear();
        if (request.by == "day") lines.add(part);
        if (std::exchange(part.test, false))
            (report.test ? *report.test : report.test.emplace()).add(part.figures);
        if (request.by != "day") part.day = 0;
        if (request.by != "country") part.country.clear();
        rows.add(std::move(part));
    }
    report.lines = lines.parts();
    std::ranges::stable_sort(report.lines, is_lower_rate);
    std::ranges::stable_sort(report.lines, {}, &SalesPart::day);
    if (request.by == "day")
        add_day_rows(report, request, rows.parts());
    else if (request.by == "book")
        add_book_rows(report, rows.parts());
    else
        add_named_rows(report, rows.parts());
    report.total = report.shipping.value_or(SalesFigures{});
    report.total.add(report.other.value_or(SalesFigures{}));
    for (const ReportRow& row : report.rows)
        report.total.add(row);
    return report;
}

std::string to_csv(const SalesReport& report, bool with_header) {
    const int decimals = base::decimals_of(report.currency);
    std::string csv;
    if (with_header)
        csv.append(shop::csv_byte_order_mark)
            .append(first_report_columns(report.by))
            .append(",takings,refunds,tax,currency") += report.by == "day" ? ",country,test\r\n" : "\r\n";
    const auto add_line = [&](const std::string& first_cells, const SalesFigures& amounts,
                              const std::string& last_cells = "") {
        csv += first_cells;
        for (const std::int64_t amount : {amounts.takings, amounts.refunds, amounts.tax})
            (csv += ',') += shop::csv_price(amount, decimals);
        csv.append(",").append(report.currency).append(last_cells) += "\r\n";
    };
    for (const SalesPart& line : report.lines)
        add_line(report.rows.at(line.day).day + ',' + line.rate, line.figures,
                 ',' + shop::csv_text(line.country) + (line.test ? ",true" : ",false"));
    if (report.by == "day") return csv;
    for (const ReportRow& row : report.rows) {
        const std::string copies = ',' + std::to_string(row.copies);
        if (report.by == "book") {
            add_line(std::to_string(number(row.item)) + ',' + shop::csv_text(row.title) + copies, row);
        } else {
            add_line((row.country.empty() ? row.method : shop::csv_text(row.country) + ',') + row.rate +
                         copies,
                     row);
        }
    }
    if (report.shipping && *report.shipping != SalesFigures{}) add_line(",shipping,0", *report.shipping);
    if (report.other) add_line(",other,0", *report.other);
    return csv;
}

void LedgerRequest::read(http::Parameters& given) {
    std::tie(first, last) = read_days(given, false);
    if (const auto text = given.text({"after", "integer"})) {
        const char* end = text->data() + text->size();
        if (const auto [stop, error] = std::from_chars(std::to_address(text->begin()), end, after);
            error != std::errc() || stop != end)
            given.refuse("after", "must be the \"next\" of the page before");
    }
    given.flag("test", with_tests);
}

ReadLedger LedgerRequest::in(const std::string& time_zone) const {
    ReadLedger wanted{after};
    if (first) wanted.since = base::start_of_day(*first, time_zone);
    if (last) wanted.until = base::start_of_day(*last + std::chrono::days(1), time_zone);
    return wanted;
}

} // namespace bookstore::roles::frontend
