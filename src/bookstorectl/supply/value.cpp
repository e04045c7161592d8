// The value of the stock, margins, and returns to suppliers.

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/erase.hpp>

#include <bookstore/protocol/stock_value.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

std::string without_value_note(std::int64_t copies) {
    if (copies == 0) return "";
    return "Without a purchase price, and so in no amount: " + std::to_string(copies) +
           (copies == 1 ? " copy\n" : " copies\n");
}

std::string show_report(const roles::StockReport& report, const Style& style) {
    const auto decimals = static_cast<int>(report.decimals);
    TextTable table({{"ID", Align::right},
                     {"TITLE", Align::left},
                     {"SUPPLIER", Align::left},
                     {"COPIES", Align::right},
                     {"VALUE", Align::right},
                     {"LAST SALE", Align::left},
                     {"LAST DELIVERY", Align::left}});
    for (const roles::StockRow& row : report.rows)
        table.add({decimal(row.item), printable(row.title), printable(row.supplier),
                   std::to_string(row.copies), row.value ? amount(*row.value, decimals) : "",
                   printable(row.last_sale), printable(row.last_delivery)});
    table.rule();
    table.add(
        {"", "total", "", std::to_string(report.total.copies), amount(report.total.value, decimals), "", ""});
    return printable("Stock on " + report.at + ", in " + report.currency) + "\n" + table.text(style) +
           without_value_note(report.total.copies_without_value);
}

std::string show_report(const roles::MarginReport& report, const Style& style) {
    const auto decimals = static_cast<int>(report.decimals);
    std::vector<TextColumn> columns{{boost::to_upper_copy(printable(report.by)), Align::left}};
    for (const char* name : {"COPIES", "SALES", "PURCHASE VALUE", "MARGIN"})
        columns.push_back({name, Align::right});
    TextTable table(std::move(columns));
    const auto add = [&](const std::string& name, const roles::Margin& row) {
        table.add({printable(name), std::to_string(row.copies), amount(row.sales, decimals),
                   amount(row.purchase_value, decimals), amount(row.margin, decimals)});
    };
    for (const roles::MarginRow& row : report.rows)
        if (row.copies != 0 || row.sales != 0 || row.purchase_value != 0)
            add(row.name().empty() ? "none" : row.name(), row);
    table.rule();
    add("total", report.total);
    return printable("Margins from " + report.from + " to " + report.to + ", in " + report.currency) + "\n" +
           table.text(style) + without_value_note(report.total.copies_without_value);
}

/// `target` ends with the "?" or a "&" of its query.
template <typename Report>
awaitable<int> print_value_report(Context& context, std::string target) {
    for (std::string name : {"at", "unsold-since", "supplier", "topic", "by"})
        if (const auto value = context.options.setting(name)) {
            std::ranges::replace(name, '-', '_');
            target += name + '=' + http::percent_encode(*value) + '&';
        }
    if (asks_for_csv(context)) {
        const http::Response response = co_await fetch(context.shop, target + "format=csv");
        print_csv(context, response.body);
        co_return 0;
    }
    target += "limit=" + std::to_string(roles::ReadValues::shown_rows_max);
    // The first page has the whole total. Asking for it again would read all books for every page.
    const std::string later_pages =
        std::is_same_v<Report, roles::StockReport> ? "&total=page&after=" : "&after=";
    Report all;
    do {
        const std::string after = all.next ? later_pages + http::percent_encode(*all.next) : "";
        const http::Response response = co_await fetch(context.shop, target + after);
        auto page = parse<Report>(response);
        if (page.next && page.next == all.next) fail_shape("the pages do not advance");
        if (all.next) page.total = all.total;
        std::ranges::move(page.rows, std::back_inserter(all.rows));
        page.rows = std::move(all.rows);
        all = std::move(page);
    } while (all.next);
    context.out << (context.json() ? record::to_json(all) + "\n" : show_report(all, context.style));
    co_return 0;
}

awaitable<int> report_margins(Context& context) {
    const roles::json::Shop settings = co_await fetch_settings(context.shop);
    std::string target = "/v1/reports/margins?" + report_days(context, settings) +
                         (context.options.has("test") ? "&test=true&" : "&");
    co_return co_await print_value_report<roles::MarginReport>(context, std::move(target));
}

awaitable<int> return_books(Context& context) {
    const Options& options = context.options;
    const std::string type = paper_type(context);
    if (options.has("slip") == !options.arguments.empty())
        throw UsageError("supplier-return: allowed is either books, such as 3x5 7, or --slip=NUMBER");
    std::string path = "/v1/supplier-returns";
    auto entry = static_cast<std::uint64_t>(options.number("slip", 0, 1, shop::entry_number_max));
    if (entry == 0) {
        shop::ReturnToSupplier back{options.setting("supplier").value_or(""),
                                    {},
                                    options.setting("reason").value_or(""),
                                    options.has("clear-minimum")};
        const shop::EntryNumber delivery{
            static_cast<std::uint64_t>(options.number("delivery", 0, 1, shop::entry_number_max))};
        if (options.has("delivery") && options.arguments.size() > 1)
            throw UsageError("--delivery: allowed only with one book, because each has its own numbers");
        for (const std::string& argument : options.arguments) {
            const Line line = co_await find_line(context.shop, argument);
            back.lines.push_back({line, delivery});
        }
        auto request = request_to(http::Verb::post, path, record::to_json(back));
        const http::Response response = co_await send_with_key(context, std::move(request));
        entry = number(parse<roles::SupplierReturn>(response).number);
        context.err << "booked; `bookstorectl supplier-return --slip=" << entry
                    << "` prints the slip again\n";
    }
    path += '/' + std::to_string(entry);
    if (context.json()) {
        const http::Response response = co_await fetch(context.shop, path);
        context.out << response.body << "\n";
    } else {
        co_await print_paper(context, path + "/slip", type);
    }
    co_return 0;
}

constexpr CommandOption report_format_option{"format", "csv", "For a spreadsheet."};

constexpr CommandOption stock_report_options[] = {
    {"at", "YYYY-MM-DD", "The stock at the end of this day. Default: now."},
    {"unsold-since", "YYYY-MM-DD", "Only books without a sale on this day or later."},
    {"supplier", "NAME", "Only its books."},
    {"topic", "TOPIC", "Only its books."},
    report_format_option,
};

constexpr CommandOption margins_options[] = {
    {"from", "YYYY-MM-DD", "The first day: the first of the month of --to."},
    {"to", "YYYY-MM-DD", "The last day: today."},
    {"by", "ROWS", "book, topic, supplier or day: book."},
    test_option,
    report_format_option,
};

constexpr CommandOption supplier_return_options[] = {
    {"supplier", "NAME", "Who gets the books."},
    {"reason", "TEXT", "For the slip, e.g. the supplier's authorisation."},
    {"delivery", "ENTRY", "With one book: the delivery of its copies, by its number\nin `journal --item`."},
    {"clear-minimum", "", "`reorder` does not suggest these books again."},
    {"key", "K", "The same key again is the same return."},
    {"slip", "NUMBER", "Only prints the slip of this return."},
    paper_format_option,
};

} // namespace

bool asks_for_csv(const Context& context) {
    const auto format = context.options.setting("format");
    if (format && (format != "csv" || context.json()))
        throw UsageError("--format=" + *format + ": allowed is csv, and not with --output=json");
    return format.has_value();
}

std::string report_days(const Context& context, const roles::json::Shop& settings) {
    const Options& options = context.options;
    const std::string to = options.setting("to").value_or(shop_day(context.scheduler.wall_now(), settings));
    const std::string from = options.setting("from").value_or(to.substr(0, to.rfind('-')) + "-01");
    return "from=" + http::percent_encode(from) + "&to=" + http::percent_encode(to);
}

void print_csv(Context& context, const std::string& csv) {
    if (!context.interactive)
        context.out << csv;
    else
        context.out << printable_lines(
            boost::erase_all_copy(boost::erase_first_copy(csv, "\xef\xbb\xbf"), "\r"));
}

const Command stock_command{
    .name = "stock",
    .synopsis = "[--at=DAY]",
    .summary = "Shows what the stock is worth, and what does not sell.",
    .details =
        "Lists the books that have copies, at their average purchase price. Reserved copies, and those of\n"
        "open orders, count until they leave the shop. Needs an owner's credential when the shop has one.\n",
    .options = stock_report_options,
    .run =
        [](Context& context) {
            return print_value_report<roles::StockReport>(context, "/v1/reports/stock?");
        },
};

const Command margins_command{
    .name = "margins",
    .synopsis = "[--from=DAY] [--to=DAY]",
    .summary = "Shows sales less what the books cost.",
    .details =
        "Amounts are without tax and shipping. A copy counts on the day on which it leaves the shop, and a\n"
        "return or a reduction on its own day. Needs an owner's credential when the shop has one.\n",
    .options = margins_options,
    .run = &report_margins,
};

const Command supplier_return_command{
    .name = "supplier-return",
    .synopsis = "ITEM[xN]...",
    .summary = "Sends books back to a supplier, and prints the slip.",
    .details =
        "ITEM is the book's number, ISBN or SKU. All copies leave the stock, or none; reserved copies and\n"
        "those of open orders stay. The slip names each book's delivery and its price: by default the\n"
        "newest one that brought that many copies at a price, or else the largest.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = supplier_return_options,
    .arguments_max = shop::ChangeStock::changes_max,
    .run = &return_books,
};

} // namespace bookstore::ctl
