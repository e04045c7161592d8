// An order as text for the staff, and the commands that fetch its papers.

#include <algorithm>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/algorithm/string/trim.hpp>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/time_zone.hpp>

#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using roles::ShownOrder;
using TextLines = std::vector<std::string>;

std::string bill_of(const ShownOrder& order, int decimals, const Style& style) {
    TextTable table({{"ITEM", Align::right},
                     {"TITLE", Align::left},
                     {"PRICE", Align::right},
                     {"COPIES", Align::right},
                     {"AMOUNT", Align::right}});
    const auto add = [&](const std::string& what, std::int64_t money) {
        table.add({"", printable(what), "", "", amount(money, decimals)});
    };
    for (const shop::OrderLine& line : order.lines) {
        const std::int64_t returned = line.returned.value_or(0);
        const bool is_repeated = std::ranges::count(order.lines, line.item, &shop::SoldLine::item) > 1;
        table.add({decimal(line.item),
                   printable(line.variant.empty() ? line.title : line.title + " (" + line.variant + ")") +
                       (is_repeated ? " (line " + std::to_string(line.line) + ")" : "") +
                       (line.list_cost ? " (list price " + amount(*line.list_cost, decimals) + ")" : "") +
                       (returned > 0 ? " (" + std::to_string(returned) + " returned)" : ""),
                   amount(line.cost, decimals), std::to_string(line.quantity),
                   amount(line.cost * line.quantity, decimals)});
    }
    if (order.shipping.value_or(0) > 0) add("shipping", order.shipping.value_or(0));
    const std::vector<shop::SoldLine> sold(order.lines.begin(), order.lines.end());
    const std::int64_t added = order.total - order.shipping.value_or(0) - shop::total_of(sold);
    if (added > 0) add("tax", added);
    table.rule();
    table.add({"", "total", "", "", style.bold(amount(order.total, decimals))});
    if (order.reduced_total) { // `tax` is that of the first total; the receipt has the present one
        add(order.reduced_total < order.total ? "reductions" : "further tax",
            *order.reduced_total - order.total);
        add("new total", *order.reduced_total);
    } else if (order.added_tax.empty()) {
        for (const shop::TaxPart& part : order.tax.value_or(std::vector<shop::TaxPart>()))
            add("includes " + part.rate + " % tax", part.amount);
    }
    for (const shop::Payment& payment : order.payments)
        add(boost::trim_copy("paid, " + payment.method + " " + payment.last4 + payment.date),
            payment.amount.value_or(0));
    for (const shop::CardMovement& card : order.gift_cards.value_or({}))
        add((order.is_cancelled() ? "taken back: gift card " : "also sold: gift card ") + card.last4,
            card.amount);
    if (!order.is_cancelled())
        for (const shop::Payment& payment : order.gift_card_payments.value_or({}))
            add("paid for gift cards, " + payment.method, payment.amount.value_or(0));
    if (order.tendered) add("tendered", *order.tendered);
    if (order.change) add("change", *order.change);
    if (order.refunded.value_or(0) > 0) add("refunded", order.refunded.value_or(0));
    for (const shop::Payment& way : order.refunded_to)
        if (!way.last4.empty()) add("of that, to gift card " + way.last4, way.amount.value_or(0));
    if (order.due) add("the customer owes", *order.due);
    if (const std::int64_t balance = order.balance.value_or(0); balance < 0) add("the shop owes", -balance);
    return table.text(style);
}

/// Nothing for a purchase without a checkout.
std::string facts_of(const ShownOrder& order, int decimals) {
    if (order.payment.empty()) return "";
    std::string text;
    const auto add = [&](std::string_view name, const std::string& value) {
        constexpr std::size_t name_width = 8;
        if (!value.empty()) text += "  " + padded(name, name_width) + "  " + printable(value) + "\n";
    };
    add("state", order_state_text(order));
    add("clerk", order.clerk.text());
    add("payment",
        order.at_counter ? "at the counter" : boost::trim_copy(order.method + " " + order.payment_id));
    if (order.pay_by && order.is_open() && order.is_unpaid() && !order.is_withdrawn())
        add("pay by", utc_text(*order.pay_by));
    for (const shop::OrderLine& line : order.lines)
        if (line.waiting > 0)
            add("waiting", std::to_string(line.waiting) + " of item " + decimal(line.item) +
                               (line.arrives.empty() ? "" : ", arrives " + line.arrives));
    add("embargo", order.out_on);
    add("dispute", order.dispute);
    for (const shop::Refund& refund : order.refunds)
        if (refund.failed)
            add("refund", amount(refund.amount, decimals) + " did not reach the customer");
        else if (!refund.method.empty())
            add("refund", amount(refund.amount, decimals) + ", " + refund.method + ", id " + refund.id);
    for (const shop::Adjustment& one : order.adjustments) {
        const std::string what = one.surplus > 0 ? "surplus kept"
                                 : one.write_off ? "write-off"
                                 : one.shipping  ? "shipping"
                                 : one.line != 0 ? "line " + std::to_string(one.line)
                                                 : "item " + decimal(one.item);
        add("adjusted", boost::trim_copy(amount(one.amount + one.surplus, decimals)
                                             .append(", ")
                                             .append(what)
                                             .append(" ")
                                             .append(one.reason)));
    }
    add("code", order.code.text());
    if (order.due_days > 0)
        add("due",
            std::to_string(order.due_days) + " days after its invoice" + (order.overdue ? ", overdue" : ""));
    if (order.exempt)
        add("exempt",
            order.person && !order.person->tax_exempt.empty() ? order.person->tax_exempt.text() : "yes");
    add("delivery", order.delivery);
    add("tracking", order.tracking);
    if (const auto& person = order.person) {
        TextLines postal = order.address_lines;
        postal.insert(postal.begin(), person->name);
        add("customer", boost::join(postal, ", "));
        add("reference", person->reference.text());
        add("e-mail", person->email);
        add("phone", person->phone);
        add("note", boost::replace_all_copy(person->note, "\n", " "));
    } else if (!order.at_counter) {
        add("customer", "(erased, or not given)");
    }
    for (const shop::Invoice& invoice : order.issued())
        add(invoice.is_credit_note() ? "credit" : "invoice",
            invoice.number + ", " + amount(invoice.total, decimals));
    add("currency", order.currency);
    if (order.actions) add("possible", boost::replace_all_copy(boost::join(*order.actions, ", "), "_", " "));
    add("undoes", order.at_counter && order.undoes == shop::step_kind::shipment
                      ? "sale"
                      : boost::replace_all_copy(order.undoes, "_", "-"));
    for (const shop::UnsentMail& mail : order.unsent_mails)
        add("not sent", mail.about + " to the " + mail.recipient + " (" + mail.status + "): " + mail.reason);
    return text;
}

// ---- Papers ----

/// The JSON of a paper is its order.
awaitable<int> show_paper(Context& context, std::string name) {
    const std::string path = order_path(context), type = paper_type(context);
    if (context.json()) {
        const http::Response response = co_await fetch(context.shop, path);
        context.out << response.body << "\n";
    } else {
        co_await print_paper(context, path + "/papers/" + name, type);
    }
    co_return 0;
}

awaitable<int> show_slips(Context& context) {
    const bool of_one = !context.options.arguments.empty();
    if (of_one == context.options.has("to-pack") || (!of_one && context.json()))
        throw UsageError("slip: allowed is the number of an order, or --to-pack without --output=json");
    if (of_one) co_return co_await show_paper(context, "slip");
    const std::string type = paper_type(context);
    bool printed = false;
    for (std::optional<shop::OrderNumber> after = shop::OrderNumber{}; after;) {
        const http::Response response =
            co_await fetch(context.shop, "/v1/orders?needs=packing&limit=100&after=" + decimal(*after));
        const auto page = parse<roles::OrderList>(response);
        if (page.next && page.next <= after) fail_shape("the pages do not advance");
        after = page.next;
        TextLines numbers;
        for (const ShownOrder& order : page.orders)
            numbers.push_back(decimal(order.number));
        if (numbers.empty()) continue;
        if (std::exchange(printed, true)) context.out << "\f";
        co_await print_paper(context, "/v1/papers/slips?orders=" + boost::join(numbers, ","), type);
    }
    if (!printed) context.err << "There is nothing to pack.\n";
    co_return 0;
}

constexpr CommandOption slip_options[] = {
    {"to-pack", "", "The slips of the orders that wait to be packed."},
    paper_format_option,
};

boost::asio::awaitable<int> show_statement(Context& context) {
    co_await print_paper(context, order_path(context) + "/statement", paper_type(context));
    co_return 0;
}

constexpr CommandOption statement_options[] = {paper_format_option};

constexpr CommandOption receipt_options[] = {paper_format_option};

} // namespace

std::string order_path(const Context& context) {
    const std::string& number = context.options.arguments.front();
    return "/v1/orders/" + std::to_string(parse_integer("order number", number, 1, INT64_MAX));
}

awaitable<roles::json::Shop> fetch_settings(ShopClient& shop) {
    const http::Response response = co_await fetch(shop, "/v1/shop");
    auto settings = parse<roles::json::Shop>(response);
    if (settings.decimals < 0 || settings.decimals > base::decimals_max)
        fail_shape("decimals are out of range");
    co_return settings;
}

std::string shop_day(base::WallTime time, const roles::json::Shop& settings) {
    return base::local_day(time, settings.time_zone);
}

int order_decimals(const shop::OrderView& order, int shop_decimals) {
    return order.currency.empty() ? shop_decimals : base::decimals_of(order.currency);
}

std::string paper_type(const Context& context) {
    const std::string format = context.options.setting("format").value_or("text");
    if (format != "text" && format != "html")
        throw UsageError("--format=" + format + ": allowed is text or html");
    return format == "text" ? "text/plain" : "text/html";
}

awaitable<void> print_paper(Context& context, std::string target, std::string type) {
    auto request = request_to(http::Verb::get, std::move(target));
    request.headers.emplace_back("Accept", type);
    const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
    require_success(response);
    TextLines sheets;
    boost::split(sheets, response.body, [](char c) { return c == '\f'; });
    if (type == "text/plain" || context.interactive)
        std::ranges::transform(sheets, sheets.begin(), printable_lines);
    context.out << boost::join(sheets, "\f");
}

std::string order_state_text(const ShownOrder& order) {
    const bool is_forgiven =
        order.written_off != 0 && std::ranges::any_of(order.adjustments, [](const shop::Adjustment& one) {
            return one.write_off && one.surplus == 0;
        });
    TextLines words{order.status, is_forgiven && !order.is_unpaid() ? "written off" : order.payment};
    if (std::ranges::any_of(order.lines, [](const shop::OrderLine& line) { return line.returned > 0; }))
        words.emplace_back("returns");
    if (order.at_counter && order.is_cancelled()) words.assign(1, "void");
    if (order.withdrawal_settled_at) words.emplace_back("withdrawal settled");
    if (order.waits()) words.emplace_back("waiting");
    if (!order.out_on.empty()) words.emplace_back("embargo");
    if (order.is_open() && order.ready_at) words.emplace_back("ready");
    if (order.refunded > 0)
        words.emplace_back(order.refunded < order.paid.value_or(order.total) ? "partly refunded"
                                                                             : "refunded");
    for (const std::string& flag : order.flags)
        words.push_back(boost::replace_all_copy(flag, "_", " "));
    if (order.dispute == "lost") words.emplace_back("dispute lost");
    if (order.test.value_or(false)) words.emplace_back("test");
    if (!order.unsent_mails.empty()) words.emplace_back("mail not sent");
    std::erase(words, "");
    return printable(boost::join(words, ", "));
}

void print_order(Context& context, const http::Response& response, int decimals) {
    require_success(response);
    if (context.json()) {
        context.out << response.body << "\n";
        return;
    }
    const auto order = parse<ShownOrder>(response);
    decimals = order_decimals(order, decimals);
    const Style& style = context.style;
    context.out << style.bold("Order " + decimal(order.number)) << style.dim("  " + utc_text(order.at))
                << (order.key.empty() ? "" : "  key " + printable(order.key)) << "\n"
                << facts_of(order, decimals) << bill_of(order, decimals, style);
}

const Command slip_command{
    .name = "slip",
    .synopsis = "NUMBER | --to-pack",
    .summary = "Shows packing slips.",
    .details =
        "In the shop's language, without prices; `slip --to-pack | lp` prints a sheet for each order.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = slip_options,
    .arguments_max = 1,
    .run = &show_slips,
};

const Command statement_command{
    .name = "statement",
    .synopsis = "NUMBER",
    .summary = "Shows the open invoices of an order's customer.",
    .details =
        "In the shop's language. It has the orders with the same e-mail address, or without one, with the\n"
        "same name and postal address, less credits. Needs the admin credential when the shop has one.\n",
    .options = statement_options,
    .arguments_min = 1,
    .run = &show_statement,
};

const Command receipt_command{
    .name = "receipt",
    .synopsis = "NUMBER",
    .summary = "Shows the receipt of an order.",
    .details = "In the shop's language, with the tax by rate; `receipt 12 | lp` prints it.\n"
               "Needs the admin credential when the shop has one.\n",
    .options = receipt_options,
    .arguments_min = 1,
    .run = [](Context& context) { return show_paper(context, "receipt"); },
};

} // namespace bookstore::ctl
