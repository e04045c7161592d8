// The commands that list: orders, sales and payments.

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/money.hpp>

#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// The value of an option, if it is `allowed`. Throws UsageError.
std::optional<std::string> one_of(const Options& options, const std::string& name,
                                  const std::vector<std::string>& allowed) {
    auto value = options.setting(name);
    if (!value || std::ranges::count(allowed, *value) > 0) return value;
    throw UsageError("--" + name + "=" + *value + ": allowed is one of " + boost::join(allowed, ", "));
}

// ---- Orders ----

std::string order_filters(const Options& options) {
    std::string query;
    if (const auto status = one_of(options, "status", {"open", "completed", "cancelled"}))
        query += "&status=" + *status;
    if (const auto email = options.setting("email")) query += "&email=" + http::percent_encode(*email);
    if (const auto text = options.setting("find")) query += "&q=" + http::percent_encode(*text);
    if (options.has("unpaid")) query += "&payment=unpaid";
    const std::size_t before = query.size();
    for (const auto& [option, need] : {std::pair("to-pack", "packing"),
                                       {"overdue", "overdue"},
                                       {"owed", "refund"},
                                       {"waiting", "books"},
                                       {"embargoed", "embargo"}}) {
        if (!options.has(option)) continue;
        if (query.size() > before)
            throw UsageError(
                "allowed is only one of --to-pack, --overdue, --owed, --waiting and --embargoed");
        query.append("&needs=").append(need);
    }
    if (options.has("flagged")) query += "&flagged=true";
    if (options.has("test")) query += "&test=true";
    return query;
}

/// With --owed, --unpaid or --overdue, shows each order's debt instead of its total.
std::string show_orders(const std::vector<roles::ShownOrder>& orders, int decimals, const Context& context) {
    if (orders.empty()) return "no such orders\n";
    const bool owed = context.options.has("owed");
    const bool due = context.options.has("unpaid") || context.options.has("overdue");
    const auto money_of = [&](const roles::ShownOrder& order) {
        if (owed) return -order.balance.value_or(0);
        if (due) return order.due.value_or(0);
        return order.is_cancelled() ? order.total : order.reduced_total.value_or(order.total);
    };
    TextTable table({{"ORDER", Align::right},
                     {"PLACED", Align::left},
                     {"STATE", Align::left},
                     {"DELIVERY", Align::left},
                     {owed  ? "OWED"
                      : due ? "DUE"
                            : "TOTAL",
                      Align::right},
                     {"CUSTOMER", Align::left}});
    for (const roles::ShownOrder& order : orders)
        table.add({decimal(order.number), utc_text(order.at), order_state_text(order),
                   order.at_counter ? "counter" : printable(order.delivery),
                   amount(money_of(order), order_decimals(order, decimals)),
                   order.person ? printable(order.person->name) : ""});
    return table.text(context.style);
}

/// A page may be short although more follow.
awaitable<int> list_orders(Context& context) {
    const Options& options = context.options;
    const std::string filters = order_filters(options);
    const auto limit = static_cast<std::size_t>(options.number("limit", 100, 1, 100'000));
    const bool skips_cancelled = options.has("unpaid") && !options.has("status"); // nobody owes their money
    roles::OrderList all;
    if (options.has("after"))
        all.next = static_cast<shop::OrderNumber>(options.number("after", 0, 1, shop::order_number_max));
    const int decimals = co_await shown_decimals(context);
    for (bool more = true; more; more = all.next && all.orders.size() < limit) {
        const std::size_t wanted =
            std::min<std::size_t>(limit - all.orders.size(), base::limits::page_orders_max);
        std::string target = "/v1/orders?sort=newest&limit=" + std::to_string(wanted) + filters;
        if (all.next) target += "&after=" + decimal(*all.next);
        const http::Response response = co_await fetch(context.shop, std::move(target));
        auto page = parse<roles::OrderList>(response);
        if (page.next && all.next && *page.next >= *all.next) fail_shape("the pages do not advance");
        for (roles::ShownOrder& order : page.orders)
            if (!skips_cancelled || order.status != shop::order_status::cancelled)
                all.orders.push_back(std::move(order));
        all.next = page.next;
    }
    context.out << (context.json() ? record::to_json(all) + "\n"
                                   : show_orders(all.orders, decimals, context));
    if (all.next && !context.json())
        context.err << "There may be older ones: --after=" << decimal(*all.next) << " shows them.\n";
    co_return 0;
}

// ---- Sales ----

struct SalesRow : roles::SalesFigures {
    std::string day = {}, title = {}, rate = {}, country = {}, method = {};
    ItemId item{};
    static constexpr auto fields() {
        using R = SalesRow;
        constexpr record::Rules optional{.optional = true};
        return list(field("day", &R::day, optional), field("title", &R::title, optional),
                    field("rate", &R::rate, optional), field("country", &R::country, optional),
                    field("method", &R::method, optional), field("item", &R::item, optional)) +
               SalesFigures::fields();
    }
};

struct Sales {
    std::string from, to, by, currency;
    std::vector<SalesRow> rows;
    std::optional<SalesRow> shipping, other, test;
    std::vector<std::string> other_currencies;
    SalesRow total;
    static constexpr auto fields() {
        return list(field("from", &Sales::from), field("to", &Sales::to), field("by", &Sales::by),
                    field("currency", &Sales::currency), field("rows", &Sales::rows),
                    field("shipping", &Sales::shipping), field("other", &Sales::other),
                    field("test", &Sales::test),
                    field("other_currencies", &Sales::other_currencies, {.optional = true}),
                    field("total", &Sales::total));
    }
};

std::string label_of(const SalesRow& row) {
    if (!row.day.empty()) return row.day;
    if (row.item != ItemId{}) return row.title + " (" + decimal(row.item) + ")";
    if (!row.method.empty()) return row.method;
    return (row.country.empty() ? "" : row.country + ", ") +
           (row.rate == "none" || row.rate == shop::exempt_rate ? row.rate : row.rate + " %");
}

std::string show_sales(const Sales& sales, const Style& style) {
    const int decimals = base::decimals_of(sales.currency);
    TextTable table({{sales.by == "tax" ? "RATE" : printable(boost::to_upper_copy(sales.by)), Align::left},
                     {"COPIES", Align::right},
                     {"TAKINGS", Align::right},
                     {"REFUNDS", Align::right},
                     {"TAX", Align::right}});
    const auto add = [&](const std::string& label, const SalesRow& row) {
        table.add({printable(label), std::to_string(row.copies), amount(row.takings, decimals),
                   amount(row.refunds, decimals), amount(row.tax, decimals)});
    };
    for (const SalesRow& row : sales.rows)
        add(label_of(row), row);
    if (sales.shipping) add("shipping", *sales.shipping);
    if (sales.other) add("other", *sales.other);
    table.rule();
    add("total", sales.total);
    if (sales.test) add("of which tests", *sales.test);
    std::string others;
    for (const std::string& currency : sales.other_currencies)
        others += "There are more sales in another currency: --currency=" + printable(currency) + "\n";
    const std::string title = sales.by == "gift-cards" ? "Money for gift cards (not yet takings)" : "Sales";
    return printable(title + " from " + sales.from + " to " + sales.to + ", in " + sales.currency) + "\n" +
           table.text(style) + others;
}

awaitable<int> report_sales(Context& context) {
    const Options& options = context.options;
    const std::string by =
        one_of(options, "by", {"day", "book", "tax", "country", "method", "gift-cards"}).value_or("day");
    const bool csv = asks_for_csv(context);
    const roles::json::Shop settings = co_await fetch_settings(context.shop);
    std::string target = "/v1/reports/sales?" + report_days(context, settings);
    if (const auto currency = options.setting("currency"))
        target += "&currency=" + http::percent_encode(*currency);
    if (const auto basis = one_of(options, "basis", {"money", "supply"})) target += "&basis=" + *basis;
    if (csv) target += "&format=csv";
    if (options.has("test")) target += "&test=true";
    const http::Response response = co_await fetch(context.shop, target + "&by=" + by);
    if (context.json()) {
        context.out << response.body << "\n";
    } else if (!csv) {
        context.out << show_sales(parse<Sales>(response), context.style);
    } else {
        print_csv(context, response.body);
    }
    if (context.json() || csv || by != "method") co_return 0;
    const http::Response more = co_await fetch(context.shop, target + "&by=gift-cards");
    if (const auto cards = parse<Sales>(more); !cards.rows.empty())
        context.out << '\n' << show_sales(cards, context.style);
    co_return 0;
}

// ---- Payments without an order ----

/// Each has its own currency: it may not be the shop's.
std::string show_payments(const std::vector<shop::StrayPayment>& payments, const Style& style) {
    if (payments.empty()) return "every payment has its order\n";
    TextTable table({{"PAYMENT", Align::left},
                     {"NOTICED", Align::left},
                     {"AMOUNT", Align::right},
                     {"STATUS", Align::left},
                     {"REASON", Align::left}});
    for (const shop::StrayPayment& payment : payments) {
        const std::string currency = boost::to_upper_copy(payment.currency);
        const std::string status = printable(payment.status);
        table.add({printable(payment.payment_id), utc_text(payment.at),
                   amount(payment.amount, base::decimals_of(currency)) + " " + printable(currency),
                   status == shop::stray_status::unmatched ? style.red(status) : status,
                   printable(payment.reason)});
    }
    return table.text(style);
}

awaitable<int> list_payments(Context& context) {
    roles::FoundStrayPayments all;
    shop::EntryNumber after{};
    for (bool more = true; more;) {
        const http::Response response = co_await fetch(context.shop, "/v1/payments?after=" + decimal(after));
        const auto page = parse<roles::FoundStrayPayments>(response).payments;
        all.payments.insert(all.payments.end(), page.begin(), page.end());
        more = page.size() == roles::FindStrayPayments::count_max && page.back().id > after;
        if (more) after = page.back().id;
    }
    context.out << (context.json() ? record::to_json(all) + "\n"
                                   : show_payments(all.payments, context.style));
    co_return 0;
}

awaitable<int> decide_payment(Context& context, std::string target) {
    auto request = request_to(http::Verb::post, std::move(target));
    const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
    require_success(response);
    context.out << (context.json() ? response.body + "\n"
                                   : show_payments({parse<shop::StrayPayment>(response)}, context.style));
    co_return 0;
}

awaitable<int> handle_payments(Context& context) {
    const std::vector<std::string>& words = context.options.arguments;
    if (words.empty() || (words.size() == 1 && words[0] == "list")) return list_payments(context);
    if (words.size() != 2 || words[1].empty() || (words[0] != "refund" && words[0] != "settle"))
        throw UsageError("payments: allowed is list, refund PAYMENT or settle PAYMENT");
    return decide_payment(context, "/v1/payments/" + http::percent_encode(words[1]) +
                                       (words[0] == "refund" ? "/refund" : "/settlement"));
}

// ---- Unsent mails ----

std::string show_mails(const roles::UnsentMails& found, const Style& style) {
    if (found.mails.empty()) return "no mail has failed\n";
    TextTable table({{"ORDER", Align::right},
                     {"ABOUT", Align::left},
                     {"TO", Align::left},
                     {"STATUS", Align::left},
                     {"REASON", Align::left}});
    for (const shop::UnsentMail& mail : found.mails)
        table.add({number(mail.order) == 0 ? "" : decimal(mail.order), printable(mail.about),
                   printable(mail.recipient), printable(mail.status), printable(mail.reason)});
    const std::uint64_t more = found.total - found.mails.size();
    return table.text(style) + (more > 0 ? "and " + std::to_string(more) + " more\n" : "");
}

awaitable<int> handle_mails(Context& context) {
    using enum http::Verb;
    const std::vector<std::string>& words = context.options.arguments;
    const std::string action = words.empty() ? "list" : words[0];
    if (action != "list" && action != "retry" && action != "dismiss")
        throw UsageError("mails: allowed is list, retry or dismiss, and then the number of an order");
    std::string target = action == "retry" ? "/v1/mails/retry" : "/v1/mails";
    if (words.size() == 2)
        target += "?order=" + std::to_string(parse_integer("order number", words[1], 1, INT64_MAX));
    auto request = request_to(action == "list" ? get : action == "retry" ? post : delete_, std::move(target));
    const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
    require_success(response);
    if (context.json())
        context.out << response.body << "\n";
    else if (action == "retry")
        context.out << "the shop tries again; `bookstorectl mails` shows what fails\n";
    else
        context.out << show_mails(parse<roles::UnsentMails>(response), context.style);
    co_return 0;
}

constexpr CommandOption orders_options[] = {
    {"status", "STATUS", "Only open, completed or cancelled orders."},
    {"email", "ADDRESS", "Only the orders of this customer."},
    {"find", "TEXT", "A part of the customer's name, a telephone number,\na book, or an invoice's number."},
    {"unpaid", "", "Only orders that wait for their money."},
    {"to-pack", "",
     "Only open orders that are paid or will be collected, may\nleave, and are not ready yet."},
    {"test", "", "--to-pack also shows orders of Stripe's test mode."},
    {"overdue", "", "Only unpaid orders whose day to pay has passed."},
    {"owed", "", "Only orders for which the shop owes money."},
    {"waiting", "", "Only orders that wait for books."},
    {"embargoed", "", "Only orders with a book that is here, but not out yet."},
    {"flagged", "", "Only orders that need attention, e.g. after a withdrawal."},
    {"limit", "N", "Shows at most N orders: 100."},
    {"after", "N", "Begins below this order."},
};

constexpr CommandOption sales_options[] = {
    {"from", "YYYY-MM-DD", "The first day: the first of the month of --to."},
    {"to", "YYYY-MM-DD", "The last day: today."},
    {"by", "ROWS", "day, book, tax (by rate), country, method or gift-cards: day."},
    {"basis", "BASIS",
     "money, or supply: a sale counts when it is shipped, or\npaid before that. Default: money."},
    test_option,
    {"currency", "CODE", "For orders from before a change of currency."},
    {"format", "csv",
     "For a spreadsheet. By day it has a line for each day,\ntax rate and country, for the accountant."},
};

} // namespace

const Command orders_command{
    .name = "orders",
    .synopsis = "[--status=open]",
    .summary = "Lists orders, the newest first.",
    .details = "Open orders wait to be shipped or collected. `order NUMBER` shows one of them.\n"
               "Needs the admin credential when the shop has one.\n",
    .options = orders_options,
    .run = &list_orders,
};

const Command sales_command{
    .name = "sales",
    .synopsis = "[--from=DAY] [--to=DAY]",
    .summary = "Shows takings, refunds and tax.",
    .details =
        "Money counts on the day on which it is received or refunded, in the shop's time zone. The tax\n"
        "is that in the takings, less that in the refunds. A long period may need a longer --timeout.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = sales_options,
    .run = &report_sales,
};

const Command payments_command{
    .name = "payments",
    .synopsis = "[refund|settle ID]",
    .summary = "Lists and resolves payments without an order.",
    .details =
        "Lists the payments at Stripe that became no order. An unmatched one waits for you, e.g. after\n"
        "a restore: `payments refund pi_...` gives the money back, and `payments settle pi_...` notes\n"
        "that you have dealt with it otherwise. Both are safe to repeat.\n"
        "Needs the admin credential when the shop has one.\n",
    .arguments_max = 2,
    .run = &handle_payments,
};

const Command mails_command{
    .name = "mails",
    .synopsis = "[retry|dismiss [ORDER]]",
    .summary = "Lists and resolves mails that were not sent.",
    .details =
        "The shop keeps trying a waiting mail. A failed one waits for you: `mails retry` sends it again,\n"
        "e.g. after you have corrected the address, and `mails dismiss` forgets it. With ORDER they\n"
        "apply to that order only, and `dismiss` also ends its waiting mails.\n"
        "Needs the admin credential when the shop has one.\n",
    .arguments_max = 2,
    .run = &handle_mails,
};

} // namespace bookstore::ctl
