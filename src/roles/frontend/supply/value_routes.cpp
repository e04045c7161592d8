// The reports of the stock's value, its movements and margins, and deliveries and returns to suppliers.

#include <charconv>
#include <format>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/stock_value.hpp>

#include "roles/frontend/orders/sales_report.hpp"
#include "roles/frontend/routes.hpp"
#include "shop/files/book_csv.hpp"

namespace bookstore::roles::frontend {
namespace {

/// Formats times as days in the shop's time zone. Caches them, because time zone look-ups are slow.
class DayNames {
public:
    explicit DayNames(std::string time_zone = "") : time_zone_(std::move(time_zone)) {}

    /// Empty for the time 0.
    const std::string& of(base::WallTime time) {
        std::string& name = by_quarter_[static_cast<std::int64_t>(time) / 900'000];
        if (name.empty() && time != base::WallTime{}) name = base::local_day(time, time_zone_);
        return name;
    }

private:
    std::string time_zone_;
    std::unordered_map<std::int64_t, std::string> by_quarter_;
};

/// Sets the currency of `document`, and returns a formatter for days in the shop's time zone.
Checking<DayNames> localise(const RouteContext& context, auto& document, base::TimePoint deadline) {
    CO_TRY(view, co_await context.settings.read(step_deadline(context, deadline)));
    document.currency = context.config.currency;
    document.decimals = base::decimals_of(document.currency);
    co_return DayNames(view->settings.time_zone);
}

http::Response report_too_large() {
    return http::problem(422, "The sums of this report are too large. Check the purchase prices.",
                         "report-too-large");
}

// ---- Reports ----

struct ValueRequest : ReadValues {
    bool as_csv = false;

    void read_page(http::Parameters& given, std::uint64_t usual_limit) {
        limit = usual_limit;
        given.number("limit", limit, {.max = shown_rows_max});
        if (const auto text = given.text({"after"}); text && *text != "0") {
            const char* end = text->data() + text->size();
            const char* dot = std::from_chars(std::to_address(text->begin()), end, after.rank).ptr;
            if (dot != end) std::from_chars(dot + 1, end, after.key);
            if (cursor_of(after) != *text) given.refuse("after", R"(must be the "next" of the page before)");
        }
        std::string format = "json";
        given.choice("format", format, {"json", "csv"});
        as_csv = format == "csv";
        if (as_csv && (given.peek("limit") || given.peek("after") || given.peek("sort")))
            given.refuse("format", R"(csv has all rows, so it excludes "limit", "after" and "sort")");
        if (!as_csv) return;
        // Do not rank the rows: a sale between two reads could move a row to another page.
        ranked = with_total = false;
        limit = rows_max;
    }

    static std::string cursor_of(const RowPosition& position) {
        return std::to_string(position.rank) + '.' + std::to_string(position.key);
    }
};

struct StockRequest : ValueRequest {
    std::optional<std::chrono::sys_days> day, unsold_day;

    void read(http::Parameters& given) {
        for (const auto& [name, into] : {std::pair("at", &day), {"unsold_since", &unsold_day}}) {
            const auto text = given.text({name});
            *into = base::parse_day(text.value_or(""));
            if (text && !*into) given.refuse(name, "must be a day such as 2026-12-31");
        }
        supplier = read_name(given, "supplier", shop::supplier_rules.max);
        topic = read_name(given, "topic", shop::topic_rules.max);
        std::string sort = "item";
        given.choice("sort", sort, {"item", "value"});
        ranked = sort == "value";
        std::string total = "all";
        given.choice("total", total, {"all", "page"});
        with_total = total == "all";
        read_page(given, base::limits::page_books_default);
    }
};

struct MarginRequest : ValueRequest {
    ReportDays days;

    void read(http::Parameters& given) {
        days.read_both(given);
        by = "book";
        given.choice("by", by, {"book", "topic", "supplier", "day"});
        ranked = by != "day";
        given.flag("test", with_tests);
        read_page(given, base::limits::page_books_max);
    }
};

Margin margin_of(const ValueFigures& sold) {
    return {sold.copies, sold.sales, sold.value, sold.sales - sold.value, sold.copies_without_value};
}

void add_report_page(StockReport& report, ValuePage page, const ReadValues&, DayNames& days) {
    for (ValueRow& row : page.rows) {
        const auto [copies, value, sales, without] = row.figures;
        report.rows.push_back({static_cast<shop::ItemId>(row.position.key), std::move(row.title),
                               std::move(row.isbn), std::move(row.topic), std::move(row.supplier),
                               copies + without, without > 0 ? std::nullopt : std::optional(value),
                               days.of(row.last_sale), days.of(row.last_delivery)});
    }
    const ValueFigures& total = page.total;
    report.total = {total.copies + total.copies_without_value, total.value, total.copies_without_value};
}

void add_report_page(MarginReport& report, ValuePage page, const ReadValues& wanted, DayNames& days) {
    for (ValueRow& row : page.rows) {
        MarginRow& shown = report.rows.emplace_back(MarginRow{margin_of(row.figures)});
        if (wanted.by == "book") shown.item = static_cast<shop::ItemId>(row.position.key);
        if (wanted.by == "book") shown.title = std::move(row.title);
        if (wanted.by == "topic") shown.topic = std::move(row.topic);
        if (wanted.by == "supplier") shown.supplier = std::move(row.supplier);
        if (wanted.by == "day")
            shown.day = days.of(wanted.day_starts.at(static_cast<std::size_t>(row.position.key)));
    }
    report.total = margin_of(page.total);
}

std::string csv_cells(const StockRow& row, int decimals) {
    return std::to_string(number(row.item)) + ',' + shop::csv_text(row.title) + ',' +
           shop::csv_isbn(row.isbn) + ',' + shop::csv_text(row.topic) + ',' + shop::csv_text(row.supplier) +
           ',' + std::to_string(row.copies) + ',' + (row.value ? shop::csv_price(*row.value, decimals) : "") +
           ',' + row.last_sale + ',' + row.last_delivery;
}

std::string csv_cells(const MarginRow& row, int decimals) {
    std::string cells = row.item == shop::ItemId{} ? "" : std::to_string(number(row.item)) + ',';
    cells += (row.day.empty() ? shop::csv_text(row.name()) : row.day) + ',' + std::to_string(row.copies);
    for (const std::int64_t amount : {row.sales, row.purchase_value, row.margin})
        (cells += ',') += shop::csv_price(amount, decimals);
    return cells + ',' + std::to_string(row.copies_without_value);
}

struct CsvHead {
    std::string file, columns;
};

/// One page as JSON, or all pages as CSV.
template <typename Report>
Handling answer_values(const RouteContext& context, base::TimePoint deadline, ValueRequest wanted,
                       Report report, DayNames days, CsvHead head) {
    constexpr std::size_t lines_at_once = 2'000;
    base::Scheduler& clock = context.node.scheduler;
    const int decimals = base::decimals_of(context.config.currency);
    report.currency = context.config.currency;
    report.decimals = decimals;
    std::string csv = std::string(shop::csv_byte_order_mark) + head.columns + ",currency\r\n";
    for (bool has_more = true; has_more; report.rows.clear()) {
        const ReadValues& next = wanted;
        CO_TRY(page, co_await ask_ledger(context, method::read_values, next, deadline));
        if (!wanted.with_total) {
            page.total = {};
            for (const ValueRow& row : page.rows)
                page.total.add(row.figures);
        }
        if (std::max(std::abs(page.total.value), std::abs(page.total.sales)) == value_max)
            co_return report_too_large();
        has_more = page.has_more && !page.rows.empty();
        if (has_more) report.next = ValueRequest::cursor_of(wanted.after = page.rows.back().position);
        add_report_page(report, std::move(page), wanted, days);
        if (!wanted.as_csv) co_return Reply(report).with("Cache-Control", "no-store");
        for (std::size_t i = 0; i < report.rows.size(); ++i) {
            if (i % lines_at_once == 0)
                co_await net::sleep_until(clock, clock.now()); // lets other requests run
            csv.append(csv_cells(report.rows[i], decimals)).append(",").append(report.currency) += "\r\n";
        }
    }
    co_return csv_response(std::move(csv), head.file);
}

Handling report_stock(const RouteContext& context, http::Request& request, StockRequest wanted,
                      Answers<StockReport>) {
    CO_TRY(view, co_await context.settings.read(step_deadline(context, request.deadline)));
    const std::string& zone = view->settings.time_zone;
    const base::WallTime now = context.node.scheduler.wall_now();
    const base::WallTime end =
        wanted.day ? base::start_of_day(*wanted.day + std::chrono::days(1), zone) : now;
    StockReport report;
    report.at = base::local_day(now, zone);
    if (wanted.day && end <= now) {
        wanted.until = end;
        report.at = base::local_day(base::start_of_day(*wanted.day, zone), zone);
    }
    if (wanted.unsold_day) // the time 0 stands for no sale
        wanted.unsold_since = std::max(base::start_of_day(*wanted.unsold_day, zone), base::WallTime{1});
    CsvHead head{"stock-" + report.at, "item,title,isbn,topic,supplier,copies,value,last_sale,last_delivery"};
    auto answer = answer_values(context, request.deadline, static_cast<const ValueRequest&>(wanted), report,
                                DayNames(zone), std::move(head));
    co_return co_await std::move(answer);
}

Handling report_margins(const RouteContext& context, http::Request& request, MarginRequest wanted,
                        Answers<MarginReport>) {
    CO_TRY(view, co_await context.settings.read(step_deadline(context, request.deadline)));
    const std::string& zone = view->settings.time_zone;
    wanted.day_starts = wanted.days.day_starts(zone);
    MarginReport report;
    report.from = base::local_day(wanted.day_starts.front(), zone);
    report.to = base::local_day(base::start_of_day(wanted.days.last, zone), zone);
    report.by = wanted.by;
    CsvHead head{"margins-by-" + report.by + '-' + report.from + '-' + report.to,
                 (report.by == "book" ? "item,title" : report.by) +
                     ",copies,sales,purchase_value,margin,copies_without_value"};
    auto answer = answer_values(context, request.deadline, static_cast<const ValueRequest&>(wanted), report,
                                DayNames(zone), std::move(head));
    co_return co_await std::move(answer);
}

struct MovementRequest : ReportDays {
    std::string format = "json";

    void read(http::Parameters& given) {
        read_both(given);
        given.choice("format", format, {"json", "csv"});
    }
};

Handling report_movements(const RouteContext& context, http::Request& request, MovementRequest wanted,
                          Answers<MovementReport> reply) {
    CO_TRY(view, co_await context.settings.read(step_deadline(context, request.deadline)));
    const std::string& zone = view->settings.time_zone;
    // A boundary in the future becomes "no limit". Today then includes all entries, as in the stock report,
    // even those stamped by a frontend whose clock is ahead.
    const auto start_of = [&, now = context.node.scheduler.wall_now()](std::chrono::sys_days day) {
        const base::WallTime start = base::start_of_day(day, zone);
        return start <= now ? start : base::WallTime{INT64_MAX};
    };
    const ReadMovements period{start_of(wanted.first), start_of(wanted.last + std::chrono::days(1))};
    CO_TRY(report, co_await ask_ledger(context, method::read_movements, period, request.deadline));

    const int decimals = base::decimals_of(context.config.currency);
    report.from = base::local_day(base::start_of_day(wanted.first, zone), zone);
    report.to = base::local_day(base::start_of_day(wanted.last, zone), zone);
    report.currency = context.config.currency;
    report.decimals = decimals;
    std::string csv = std::string(shop::csv_byte_order_mark) +
                      "from,to,opening,bought,sold,sent_back,counted,revalued,closing,currency\r\n" +
                      report.from + ',' + report.to + ',';
    for (const std::int64_t value : {report.opening, report.bought, report.sold, report.sent_back,
                                     report.counted, report.revalued, report.closing}) {
        if (std::abs(value) >= value_max) co_return report_too_large();
        csv += shop::csv_price(value, decimals) + ',';
    }
    if (wanted.format == "json") co_return reply(report).with("Cache-Control", "no-store");
    co_return csv_response(csv + report.currency + "\r\n",
                           "stock-movements-" + report.from + '-' + report.to);
}

// ---- Suppliers ----

Handling list_deliveries(const RouteContext& context, http::Request& request, BookQuery path,
                         Answers<BookDeliveries> reply) {
    const shop::ItemId item{path.item};
    CO_TRY(found, co_await ask_ledger(context, method::read_deliveries, item, request.deadline));
    if (found.item != item) co_return refusal_response(shop::UnknownItem{item}.refusal());
    CO_TRY(days, co_await localise(context, found, request.deadline));
    for (BookDelivery& delivery : found.deliveries)
        delivery.day = days.of(delivery.at);
    co_return reply(found).with("Cache-Control", "no-store");
}

struct ReturnsQuery : ReadReturns {
    void read(http::Parameters& given) {
        read_after(given, after, "the number of a return");
        given.number("limit", limit, {.max = base::limits::page_books_max});
    }
};

Handling list_returns(const RouteContext& context, http::Request& request, ReturnsQuery query,
                      Answers<ReturnPage> reply) {
    const ReadReturns& wanted = query;
    CO_TRY(page, co_await ask_ledger(context, method::read_returns, wanted, request.deadline));
    CO_TRY(days, co_await localise(context, page, request.deadline));
    for (ListedReturn& returned : page.returns)
        returned.day = days.of(returned.at);
    co_return reply(page).with("Cache-Control", "no-store");
}

Handling list_suppliers(const RouteContext& context, http::Request& request, Answers<Suppliers> reply) {
    CO_TRY(found, co_await ask_ledger(context, method::read_suppliers, no_request, request.deadline));
    co_return reply(found).with("Cache-Control", "no-store");
}

struct ReturnPath {
    shop::EntryNumber number{};
    void read(http::Parameters& given) {
        number = shop::EntryNumber{given.id("number", "A return's number")};
    }
};

Checking<SupplierReturn> find_return(const RouteContext& context, shop::EntryNumber entry,
                                     base::TimePoint deadline) {
    CO_TRY(found, co_await ask_ledger(context, method::read_supplier_return, entry, deadline));
    if (found.number != entry)
        co_return http::problem(404, "There is no return to a supplier with this number.", "unknown-return");
    CO_TRY(days, co_await localise(context, found, deadline));
    found.day = days.of(found.at);
    for (SupplierReturnLine& line : found.lines)
        line.last_delivery = days.of(line.delivered_at);
    co_return std::move(found);
}

Handling show_return(const RouteContext& context, http::Request& request, ReturnPath path) {
    CO_TRY(found, co_await find_return(context, path.number, request.deadline));
    co_return Reply(found).with("Cache-Control", "no-store");
}

Handling print_return(const RouteContext& context, http::Request& request, ReturnPath path) {
    CO_TRY(found, co_await find_return(context, path.number, request.deadline));
    papers::Printer printer(paper_format(request));
    printer.add_supplier_return(papers::Shop::of(context.config, context.settings.last()->settings), found);
    co_return paper_response(request, printer);
}

/// Refuses a return whose lines name an unknown delivery. A retry of a return that is already booked passes
/// this check, unless its delivery has been undone since.
Checking<void> check_deliveries(const RouteContext& context, SentBackLines named, base::TimePoint deadline) {
    std::erase_if(named.lines, [](const auto& line) { return line.delivery == shop::EntryNumber{}; });
    if (named.lines.empty()) co_return Checked<void>();
    if (context.link.feature_level() < 15) co_return feature_level_response(15);

    CO_TRY(unknown, co_await ask_ledger(context, method::find_unknown_deliveries, named, deadline));
    if (unknown.lines.empty()) co_return Checked<void>();
    const shop::SentBackLine& line = unknown.lines.front();
    co_return http::problem(
        404,
        std::format(
            "Item {0} has no delivery {1}; nothing was changed. GET /v1/books/{0}/deliveries lists them.",
            number(line.item), number(line.delivery)),
        "unknown-delivery");
}

Handling return_to_supplier(const RouteContext& context, http::Request& request, shop::ReturnToSupplier back,
                            Answers<SupplierReturn, 201>) {
    const base::TimePoint deadline = request.deadline;
    // Check first that the order servers answer, because they have to write the return's slip.
    CO_CHECK(co_await ask_ledger(context, method::read_supplier_return, shop::EntryNumber{}, deadline));
    SentBackLines named{back.lines};
    CO_CHECK(co_await check_deliveries(context, std::move(named), deadline));
    request.deadline = step_deadline(context, deadline);
    Reply changed = co_await propose_change(context.changes, request, std::move(back));
    if (changed.status != 200) co_return changed;
    const shop::EntryNumber entry = record::own_json<shop::ReturnedToSupplier>(changed.body).number;
    const std::string location = "/v1/supplier-returns/" + std::to_string(number(entry));
    const auto found = co_await find_return(context, entry, deadline);
    if (!found)
        co_return http::problem_from(base::Errc::outcome_unknown,
                                     "The return is booked, but cannot be read yet. Read " + location +
                                         ", or repeat the request with the same Idempotency-Key.");
    changed.status = 201;
    changed.body = record::to_json(*found);
    co_return std::move(changed).with("Location", location);
}

} // namespace

void value_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    constexpr std::uint64_t level = shop::ReturnToSupplier::feature_level;
    constexpr RouteRules owners{.access = http::Access::owner, .level = level, .time = ledger_wait_max},
        staff{.access = http::Access::administrator, .level = level, .time = ledger_wait_max};
    const auto route = routes.of(context);
    route(get, "/v1/reports/stock", owners, &report_stock);
    route(get, "/v1/reports/margins", owners, &report_margins);
    route(get, "/v1/reports/stock-movements", {.access = owners.access, .level = 15, .time = ledger_wait_max},
          &report_movements);
    route(get, "/v1/books/{id}/deliveries", {.access = staff.access, .level = 15, .time = ledger_wait_max},
          &list_deliveries);
    route(get, "/v1/supplier-returns", {.access = staff.access, .level = 15, .time = ledger_wait_max},
          &list_returns);
    route(get, "/v1/suppliers", {staff.access, level}, &list_suppliers);
    route(post, "/v1/supplier-returns", staff, &return_to_supplier);
    route(get, "/v1/supplier-returns/{number}", staff, &show_return);
    route(get, "/v1/supplier-returns/{number}/slip", staff, &print_return);
}

} // namespace bookstore::roles::frontend
