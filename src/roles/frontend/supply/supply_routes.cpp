// The books to reorder, orders to suppliers, and the back office's CSV files.

#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/supply.hpp>

#include "roles/frontend/orders/sales_report.hpp"
#include "roles/frontend/routes.hpp"
#include "shop/files/book_csv.hpp"

namespace bookstore::roles::frontend {
namespace {

struct ReorderFilter : FindSupplies {
    void read(http::Parameters& given) {
        read_after(given, after, "an item number");
        limit = base::limits::page_books_default;
        given.number("limit", limit, {.max = base::limits::page_books_max});
        given.flag("all", all);
    }
};

struct RecentSales {
    std::map<shop::ItemId, std::int64_t> copies;
    std::optional<shop::ItemId> end = {}; ///< the first book that is not covered
};

/// Returns the copies sold in the last 30 days, including today, for one page of books after `after`.
Checking<RecentSales> recent_sales(const RouteContext& context, shop::ItemId after,
                                   base::TimePoint deadline) {
    constexpr std::chrono::days earlier_days{29};
    CO_TRY(view, co_await context.settings.read(deadline));
    const std::string& time_zone = view->settings.time_zone;
    ReportRequest days;
    days.by = "book";
    days.last =
        base::parse_day(base::local_day(context.node.scheduler.wall_now(), time_zone)).value_or(days.last);
    days.first = days.last - earlier_days;
    ReadSales wanted{days.scope(time_zone)};
    wanted.by = days.by;
    wanted.first = shop::ItemId{number(after) + 1};
    RecentSales sold;
    do {
        CO_TRY(page, co_await context.link.ask(method::read_sales, wanted, deadline));
        for (const SalesPart& part : page.parts)
            if (!part.test) sold.copies[part.item] += part.figures.copies;
        sold.end = page.next == SalesPart::no_order ? std::nullopt : page.next;
    } while (sold.end == wanted.first); // ask again while the replica builds its sums
    std::erase_if(sold.copies, [](const auto& book) { return book.second <= 0; });
    co_return sold;
}

Handling list_reorder(const RouteContext& context, http::Request& request, ReorderFilter filter,
                      Answers<ReorderPage> reply) {
    const base::Scheduler& clock = context.node.scheduler;
    const base::TimePoint stop = request.deadline - (request.deadline - clock.now()) / 2;
    RecentSales sold{{}, shop::ItemId{}};
    ReorderPage found;
    do {
        filter.after = found.next.value_or(filter.after);
        if (sold.end && number(filter.after) + 1 >= number(*sold.end)) {
            CO_TRY(further, co_await recent_sales(context, filter.after, request.deadline));
            sold = std::move(further);
            filter.sold.clear();
            for (const auto& book : sold.copies)
                filter.sold.push_back(book.first);
        }
        CO_TRY(page, co_await context.link.ask(method::find_supplies, filter, request.deadline));
        if (const shop::ItemId end = sold.end.value_or(shop::ItemId{});
            sold.end && page.next.value_or(end) >= end) {
            std::erase_if(page.books, [end](const ReorderedBook& book) { return book.item >= end; });
            page.next = shop::ItemId{number(end) - 1};
        }
        filter.limit -= page.books.size();
        for (ReorderedBook& book : page.books) {
            if (const auto copies = sold.copies.find(book.item); copies != sold.copies.end())
                book.sold = copies->second;
            found.books.push_back(std::move(book));
        }
        found.next = page.next;
    } while (found.next && filter.limit > 0 && clock.now() < stop);
    co_return reply(found).with("Cache-Control", "no-store");
}

Handling show_supply(const RouteContext& context, http::Request& request, BookQuery path,
                     Answers<Supply> reply) {
    const FindSupplies wanted{shop::ItemId{path.item - 1}, 1, true};
    CO_TRY(found, co_await context.link.ask(method::find_supplies, wanted, request.deadline));
    if (found.books.empty() || number(found.books.front().item) != path.item)
        co_return refusal_response(shop::UnknownItem{shop::ItemId{path.item}}.refusal());
    const Supply& supply = found.books.front();
    co_return reply(supply)
        .with("ETag", entity_tag(found.books.front().version))
        .with("Cache-Control", "no-store");
}

Handling edit_supply(const RouteContext& context, http::Request& request, BookQuery path,
                     record::Patch<json::SupplyEdit> patch, Confirmation answers, Answers<Supply> reply) {
    if (patch.members.empty())
        co_return http::problem(400, "name at least one of supplier, minimum, on_order and purchase_price");
    shop::EditBook edit{shop::ItemId{path.item},
                        {static_cast<const shop::BookEdit&>(patch.values), patch.members}};
    if (const auto problem = edit.problem()) co_return http::problem(400, *problem);
    Reply changed =
        co_await propose_change(context.changes, request, std::move(edit), false, answers.confirmed);
    if (changed.status != 200) co_return changed;
    co_return co_await show_supply(context, request, std::move(path), reply);
}

Handling order_from_supplier(const RouteContext& context, http::Request& request,
                             shop::OrderFromSupplier order, Answers<shop::OrderFromSupplier, 201> reply) {
    Reply changed = co_await propose_change(context.changes, request, order);
    if (changed.status != 200) co_return changed;
    co_return reply(order);
}

struct CsvCell {
    std::string text = {}, code = {}; ///< see shop::csv_text() and shop::csv_code()
    static constexpr auto fields() {
        constexpr record::Rules any{.optional = true, .free_text = true};
        return record::list(record::field("text", &CsvCell::text, any),
                            record::field("code", &CsvCell::code, any));
    }
};

struct CsvRow {
    std::vector<CsvCell> cells;
    static constexpr auto fields() {
        return record::list(record::field("cells", &CsvRow::cells, {.min = 1, .max = 100}));
    }
};

struct CsvFile {
    static constexpr std::size_t json_bytes_max = 1u << 20;
    std::vector<CsvRow> rows;
    static constexpr auto fields() {
        return record::list(record::field("rows", &CsvFile::rows, {.min = 1, .max = 2'000}));
    }
};

Handling write_csv_file(const RouteContext&, http::Request&, CsvFile file) {
    http::Response response = http::json_response(std::string(shop::csv_byte_order_mark));
    response.content_type = "text/csv; charset=utf-8";
    for (const CsvRow& row : file.rows)
        for (const CsvCell& cell : row.cells) {
            if (!cell.text.empty() && !cell.code.empty())
                co_return http::problem(400, "a cell has either a text or a code");
            response.body += cell.code.empty() ? shop::csv_text(cell.text) : shop::csv_code(cell.code);
            response.body += &cell == &row.cells.back() ? "\r\n" : ",";
        }
    co_return response;
}

} // namespace

void supply_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    constexpr RouteRules rules{http::Access::administrator, shop::OrderFromSupplier::feature_level};
    const auto route = routes.of(context);
    route(get, "/v1/reorder", rules, &list_reorder);
    route(get, "/v1/books/{id}/supply", rules, &show_supply);
    route(patch, "/v1/books/{id}/supply", {rules.access, rules.level, BodyType::merge_patch}, &edit_supply);
    route(post, "/v1/supplier-orders", rules, &order_from_supplier);
    route(post, "/v1/csv-files",
          {.access = rules.access, .body = BodyType::json, .body_bytes_max = CsvFile::json_bytes_max},
          &write_csv_file);
}

} // namespace bookstore::roles::frontend
