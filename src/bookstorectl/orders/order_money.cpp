// The commands that book payments, returns and adjustments.

#include <map>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>

#include <bookstore/protocol/joint_payment.hpp>

#include "bookstorectl/orders/order_changes.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// Adds `sign` times the amount in `option`, if it is given, to `body`. It is in the order's currency.
awaitable<int> send_with_money(Context& context, http::ClientRequest request, boost::json::object body,
                               std::string option, int sign = 1) {
    if (const auto text = context.options.setting(option); text && !body.contains(option)) {
        const int shop_decimals = co_await fetch_decimals(context.shop);
        const roles::ShownOrder order = co_await fetch_shown_order(context);
        body[option] = sign * parse_money(option, *text, order_decimals(order, shop_decimals));
    }
    if (request.verb == http::Verb::post) request.body = boost::json::serialize(body);
    std::string remedy = context.options.setting(option) == "suggested" ? "" : remedy_by_key(request);
    co_return co_await change_and_print(context, std::move(request), std::move(remedy));
}

/// Books one payment for several orders. Returns 1 if it could not be booked for one of them.
awaitable<int> book_joint_payment(Context& context) {
    for (const char* option : {"amount", "code", "for-returns", "undo"})
        if (context.options.has(option))
            throw UsageError("--" + std::string(option) + ": allowed for one order");
    boost::json::object body = option_members(context.options);
    boost::json::array& orders = body["orders"].emplace_array();
    for (const std::string& argument : context.options.arguments)
        orders.emplace_back(
            parse_integer("order", argument, 1, static_cast<std::int64_t>(shop::order_number_max)));
    auto request = request_to(http::Verb::post, "/v1/order-payments", boost::json::serialize(body));
    request.headers.emplace_back("Idempotency-Key", purchase_key(context));
    add_till(context, request);
    const int decimals = co_await shown_decimals(context);
    const std::string remedy = remedy_by_key(request);
    const http::Response response = co_await send_order_change(context, request, remedy);
    require_success(response);
    const auto paid = parse<roles::json::PaidOrders>(response).orders;
    if (context.json()) context.out << response.body << "\n";
    for (const roles::json::PaidOrder& one : paid)
        if (!context.json())
            context.out << "Order " << decimal(one.order) << ": "
                        << (one.amount ? "paid " + amount(*one.amount, decimals) : printable(one.problem))
                        << "\n";
    co_return std::ranges::all_of(paid, &std::string::empty, &roles::json::PaidOrder::problem) ? 0 : 1;
}

awaitable<int> book_payment(Context& context) {
    const Options& options = context.options;
    if (options.arguments.size() > 1) return book_joint_payment(context);
    boost::json::object body = option_members(options);
    if (const auto answer = options.setting("for-returns")) {
        if (answer != "yes" && answer != "no") throw UsageError("--for-returns: allowed are yes and no");
        body["for_returns"] = answer == "yes";
    }
    if (options.has("undo") && (options.has("amount") || !body.empty()))
        throw UsageError("--undo: allowed without --amount, --method, --date and --for-returns; it takes "
                         "back the last payment");
    const OrderAction action = options.has("undo") ? OrderAction::undo_payment : OrderAction::pay;
    return send_with_money(context, order_change(context, action), std::move(body), "amount");
}

awaitable<http::Response> ask_for_refund(Context& context, const std::string& query) {
    return context.shop.send(request_to(http::Verb::get, order_path(context) + "/suggested-refund" + query),
                             Repeat::always);
}

/// After a return or an adjustment, which is made whatever happens here.
awaitable<void> suggest_further_refund(Context& context) {
    const std::string no_copies = "?lines=";
    try {
        const http::Response response = co_await ask_for_refund(context, no_copies);
        const std::int64_t refund =
            response.status == 200 ? parse<roles::json::SuggestedRefund>(response).refund : 0;
        if (refund == 0) co_return;
        const int decimals = co_await fetch_decimals(context.shop);
        const roles::ShownOrder order = co_await fetch_shown_order(context);
        context.err << "To repay the customer in full: bookstorectl return " << decimal(order.number)
                    << " --money-only --refund=" << amount(refund, order_decimals(order, decimals)) << "\n";
    } catch (const CommandFailed&) {
        context.warn("cannot tell whether a further refund is due");
    }
}

awaitable<int> take_back(Context& context) {
    const Options& options = context.options;
    if (const auto id = options.setting("undo-refund")) {
        if (options.arguments.size() > 1 || options.has("line") || options.has("refund"))
            throw UsageError("--undo-refund: allowed without items and --refund");
        http::ClientRequest request = order_change(context, OrderAction::undo_refund);
        request.target += http::percent_encode(*id);
        co_return co_await change_and_print(context, std::move(request), "");
    }
    http::ClientRequest request = order_change(context, OrderAction::take_back);
    boost::json::array lines;
    std::string query;
    std::vector<std::string> copies(options.arguments.begin() + 1, options.arguments.end());
    const bool by_line = options.has("line");
    if (by_line && !copies.empty()) throw UsageError("--line: allowed in place of items");
    if (const auto text = options.setting("line"))
        boost::split(copies, *text, [](char c) { return c == ','; });
    for (const std::string& argument : copies) {
        const boost::json::value& line = lines.emplace_back(wanted_line(argument, by_line));
        query += !query.empty() ? "," : by_line ? "?line=" : "?lines=";
        query.append(serialize(line.at(by_line ? "line" : "item"))).append(":") +=
            serialize(line.at("quantity"));
    }
    if (options.has("money-only") && (!lines.empty() || !options.has("refund")))
        throw UsageError("--money-only: allowed with --refund, and without items");
    if (options.has("money-only")) query = "?lines=";
    boost::json::object body = option_members(options);
    if (const auto code = options.setting("code")) body["code"] = card_code(context, *code);
    if (!query.empty()) body["lines"] = std::move(lines);
    if (options.setting("refund") == "later") body["refund"] = "later";
    if (options.setting("refund") == "suggested") {
        if (options.has("key"))
            throw UsageError("--key: allowed with an amount, because the suggestion changes with the return");
        const http::Response response = co_await ask_for_refund(context, query);
        require_success(response);
        body["refund"] = parse<roles::json::SuggestedRefund>(response).refund;
    }
    const std::string option = "refund";
    co_await send_with_money(context, std::move(request), std::move(body), option);
    if (!context.json()) co_await suggest_further_refund(context);
    co_return 0;
}

awaitable<int> adjust_charge(Context& context) {
    const Options& options = context.options;
    const auto line = options.setting("line"), tax_class = options.setting("tax-class");
    if (line.has_value() == (options.arguments.size() == 2))
        throw UsageError("adjust: allowed is one of an item, --line, shipping and write-off");
    const std::string what = line ? "" : options.arguments.at(1);
    if (tax_class &&
        (what == "write-off" || what == "shipping" || options.has("amount") || options.has("reason")))
        throw UsageError("--tax-class: allowed for an item or a line, without --amount and --reason");
    if (!tax_class && (what == "write-off") == options.has("amount"))
        throw UsageError("adjust: allowed is an item or shipping with --amount, or write-off without it");
    boost::json::object body = option_members(options);
    if (options.has("refund-now") ? tax_class || what == "write-off" : options.has("method"))
        throw UsageError("--refund-now: allowed with --amount; --method: allowed with --refund-now");
    if (options.has("refund-now")) body["refund"].emplace_object();
    for (const char* name : {"method", "code"})
        if (const auto value = options.setting(name); value && options.has("refund-now")) {
            body["refund"].as_object()[name] = *value;
            body.erase(name);
        }
    if (tax_class) body["tax_class"] = *tax_class;
    if (line)
        body["line"] = parse_line_number(*line);
    else if (what == "write-off" || what == "shipping")
        body[what == "shipping" ? "shipping" : "write_off"] = true;
    else
        body["item"] = number(parse_item(what));
    const std::string option = "amount";
    http::ClientRequest request =
        order_change(context, tax_class ? OrderAction::correct_tax_class : OrderAction::adjust);
    co_await send_with_money(context, std::move(request), std::move(body), option, -1);
    if (!context.json()) co_await suggest_further_refund(context);
    co_return 0;
}

constexpr CommandOption code_option{
    "code", "CODE", "The gift card, for --method=gift_card. In a return,\n`new` makes a card."};

constexpr CommandOption paid_options[] = {
    {"amount", "AMOUNT", "The money that came, with all decimals: what is owed."},
    {"method", "METHOD", "bank, cash, voucher, gift_card, or card for the\nshop's terminal: bank."},
    code_option,
    till_option,
    {"date", "DAY", "When it came, such as 2026-12-28: today."},
    {"for-returns", "yes|no",
     "If the shop asks: whether this brings the money for\nreturned copies again, or is an overpayment."},
    {"undo", "", "Takes back the last payment that the staff entered."},
    {"key", "K", "The same key again is the same payment."},
    confirm_option,
};

constexpr CommandOption adjust_options[] = {
    {"amount", "AMOUNT",
     "The reduction, with all decimals. It is with or without\ntax, like the order's prices."},
    {"refund-now", "", "The reduction also goes back, with its tax, in the same step."},
    {"method", "METHOD", "You pay that refund yourself: bank, cash, card,\nvoucher or gift_card."},
    code_option,
    till_option,
    {"tax-class", "CLASS", "Gives the line this class's rate instead."},
    {"line", "LINE", "In place of ITEM: a line of the order, from 1."},
    {"reason", "TEXT", "For the journal, which is never erased: no personal data."},
    {"key", "K", "The same key again is the same adjustment."},
    confirm_option,
};

constexpr CommandOption return_options[] = {
    {"refund", "AMOUNT",
     "The money that goes back, with all decimals, or\n`suggested`. Without it, none does. With "
     "`later`,\nthe shop owes the price."},
    {"line", "LINE[:N],...", "In place of items: lines of the order, from 1."},
    {"undo-refund", "ID", "Takes back a refund that the staff entered."},
    {"no-restock", "", "The copies cannot be sold again."},
    {"method", "METHOD",
     "You pay the refund yourself: bank, cash, card,\nvoucher, or gift_card for store credit."},
    code_option,
    till_option,
    {"money-only", "", "Refunds, and takes no copies back."},
    {"key", "K", "The same key again is the same return."},
    confirm_option,
};

} // namespace

const Command paid_command{
    .name = "paid",
    .synopsis = "NUMBER... [--amount=AMOUNT]",
    .summary = "Records a payment, or takes it back.",
    .details =
        "For money that came by transfer or at the counter, also after the shipment. Too little leaves\n"
        "the order unpaid; give too much back with `return --money-only`. An order that was cancelled\n"
        "for lack of payment opens again if its copies are free. With --amount the money is booked in\n"
        "every state of the order, and what is not owed becomes the shop's debt.\n"
        "With several numbers, each order gets a payment of all that it owes.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = paid_options,
    .arguments_min = 1,
    .arguments_max = roles::json::JointPayment::orders_max,
    .run = &book_payment,
};

const Command return_command{
    .name = "return",
    .synopsis = "NUMBER [ITEM[:N]...]",
    .summary = "Takes copies of an order back, and refunds.",
    .details =
        "`return 12 3:2 --refund=19.80` takes back two copies of book 3. Without items, all copies\n"
        "that are left come back. Without --refund, no money goes back. The shop refunds a payment at\n"
        "Stripe; return other money yourself. If the outcome cannot be established, the command prints\n"
        "its key: repeating the command with it is always safe.\n"
        "In an open order the copies leave the parcel, and in an unpaid one their price leaves the debt.\n"
        "The shipping leaves that debt with the last copy.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = return_options,
    .arguments_min = 1,
    .arguments_max = 1 + base::limits::lines_per_order_max,
    .run = &take_back,
};

const Command adjust_command{
    .name = "adjust",
    .synopsis = "NUMBER ITEM|shipping|write-off",
    .summary = "Lowers a price, or ends a debt.",
    .details =
        "`adjust 12 3 --amount=1.07` lowers the line of book 3, and `adjust 12 write-off` forgives what the\n"
        "customer still owes. Without --refund no money moves: if the order is paid, the shop owes it.\n"
        "If the shop owes money, `write-off` keeps it as a surplus. `adjust 12 3 --tax-class=goods` "
        "corrects\n"
        "the tax of book 3, with new papers.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = adjust_options,
    .arguments_min = 1,
    .arguments_max = 2,
    .run = &adjust_charge,
};

} // namespace bookstore::ctl
