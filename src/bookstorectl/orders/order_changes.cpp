// The commands that enter or change an order.

#include <algorithm>
#include <array>
#include <map>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/money.hpp>
#include <bookstore/protocol/joint_payment.hpp>
#include <bookstore/protocol/order_actions.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

using Action = shop::ChangeOrder::Action;

/// For the order in the first argument. Every attempt has the same key, so the change is made once. Throws
/// UsageError.
http::ClientRequest order_change(Context& context, Action action) {
    http::ClientRequest request;
    roles::for_each_order_route([&](const auto& row) {
        if (row.action == action) // the caller adds an id
            request = request_to(row.verb, order_path(context) + "/" +
                                               std::string(row.part.substr(0, row.part.find('{'))));
    });
    request.headers.emplace_back("Idempotency-Key", purchase_key(context));
    add_till(context, request);
    return request;
}

/// `remedy` says what to do when the outcome is unknown; without it, to look at the order.
awaitable<http::Response> send_order_change(Context& context, http::ClientRequest request,
                                            std::string remedy) {
    if (remedy.empty())
        remedy = "it may have been done: see `bookstorectl order " + context.options.arguments.front() + "`";
    add_confirmation(context, request);
    try {
        co_return co_await context.shop.send(std::move(request), Repeat::always);
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; " + remedy);
    }
}

/// For a change that would count twice if the user ran the command again.
std::string remedy_by_key(const http::ClientRequest& request) {
    return "repeat it with --key=" + request.headers.front().second +
           " to learn the outcome: it will not be done twice";
}

awaitable<int> change_and_print(Context& context, http::ClientRequest request, std::string remedy) {
    const int decimals = co_await shown_decimals(context);
    const http::Response response =
        co_await send_order_change(context, std::move(request), std::move(remedy));
    print_order(context, response, decimals);
    co_return 0;
}

/// The members of a body that options give as they are.
boost::json::object option_members(const Options& options) {
    boost::json::object body;
    for (const char* name : {"tracking", "reason", "method", "code", "delivery", "date"})
        if (const auto value = options.setting(name)) body[name] = *value;
    if (options.has("no-restock")) body["restock"] = false;
    if (options.has("refund-later")) body["refund"] = "later";
    return body;
}

template <Action action>
awaitable<int> send_options(Context& context) {
    http::ClientRequest request = order_change(context, action);
    request.body = boost::json::serialize(option_members(context.options));
    return change_and_print(context, std::move(request), "");
}

awaitable<int> ship_order(Context& context) {
    if (!context.options.has("correct")) return send_options<Action::ship>(context);
    if (!context.options.has("tracking")) throw UsageError("--correct: allowed with --tracking");
    if (context.options.has("confirm")) throw UsageError("--correct: allowed without --confirm");
    return send_options<Action::correct_tracking>(context);
}

awaitable<roles::ShownOrder> fetch_shown_order(Context& context) {
    const http::Response response = co_await fetch(context.shop, order_path(context));
    co_return parse<roles::ShownOrder>(response);
}

/// A corrected tax is no step, so a user who wants to take it back would void its sale. Throws CommandFailed.
awaitable<void> refuse_unmeant_void(Context& context, shop::OrderNumber sale) {
    const http::Response response =
        co_await fetch(context.shop, "/v1/journal?limit=1000&order=" + decimal(sale));
    if (std::ranges::count(parse<EntryPage>(response).entries, shop::entry_type::tax_changed,
                           &shop::Entry::type) > 0)
        throw CommandFailed("only the whole sale is left to undo: add --void to void it, or correct its tax "
                            "again with `adjust --tax-class`");
}

awaitable<int> undo_last_step(Context& context) {
    const http::ClientRequest request = order_change(context, Action::undo);
    const roles::ShownOrder before = co_await fetch_shown_order(context);
    const bool voids = before.at_counter && before.undoes == shop::step_kind::shipment;
    if (voids && !context.options.has("void")) co_await refuse_unmeant_void(context, before.number);
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await send_order_change(context, request, remedy_by_key(request));
    print_order(context, response, decimals);
    if (context.json()) co_return 0;
    const auto order = parse<roles::ShownOrder>(response);
    // An undo that leaves the sale completed only names what a void would give back.
    for (const shop::Payment& way : order.is_cancelled() ? order.give_back : std::vector<shop::Payment>())
        context.out << "give back " << amount(way.amount.value_or(0), order_decimals(order, decimals)) << ", "
                    << printable(way.method) << "\n";
    const std::vector<Book> no_titles; // the order above has them
    const std::string moved = co_await show_moved_copies(context, order.put_aside, order.taken, no_titles);
    context.out << moved;
    co_return 0;
}

// ---- Payments and returns ----

std::int64_t parse_line_number(const std::string& text) {
    return parse_integer("line", text, 1, shop::line_rules.max);
}

/// "3", "3:2", or "3x2" as `buy` takes it. `by_line`: 3 is no item, but a line of the order.
boost::json::object wanted_line(const std::string& text, bool by_line = false) {
    const std::size_t sign = text.find_first_of(":x");
    const auto quantity_max = static_cast<std::int64_t>(base::limits::quantity_max);
    const std::int64_t quantity =
        sign == std::string::npos ? 1 : parse_integer("quantity", text.substr(sign + 1), 1, quantity_max);
    if (by_line) return {{"line", parse_line_number(text.substr(0, sign))}, {"quantity", quantity}};
    return {{"item", number(parse_item(text.substr(0, sign)))}, {"quantity", quantity}};
}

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
    const Action action = options.has("undo") ? Action::undo_payment : Action::pay;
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
        http::ClientRequest request = order_change(context, Action::undo_refund);
        request.target += http::percent_encode(*id);
        co_return co_await change_and_print(context, std::move(request), "");
    }
    http::ClientRequest request = order_change(context, Action::take_back);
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
        order_change(context, tax_class ? Action::correct_tax_class : Action::adjust);
    co_await send_with_money(context, std::move(request), std::move(body), option, -1);
    if (!context.json()) co_await suggest_further_refund(context);
    co_return 0;
}

// ---- Personal data ----

enum class EmptyField : bool { left_out, removed };

/// Arguments such as city=Ulm, for `fields` and those of an address. In a merge patch, null removes a member.
boost::json::object person_members(std::span<const std::string> arguments,
                                   const std::vector<std::string>& fields, EmptyField empty) {
    constexpr auto address_fields =
        std::to_array<std::string_view>({"line1", "line2", "postal_code", "city", "state", "country"});
    boost::json::object patch, address;
    for (const std::string& argument : arguments) {
        const std::size_t equals = argument.find('=');
        const std::string name = argument.substr(0, equals);
        const bool of_address = std::ranges::count(address_fields, name) > 0;
        if (equals == std::string::npos || (!of_address && std::ranges::count(fields, name) == 0))
            throw UsageError("'" + argument + "': allowed is FIELD=VALUE with the fields " +
                             boost::join(fields, ", ") +
                             ", line1, line2, postal_code, city, state and country");
        boost::json::object& object = of_address ? address : patch;
        if (object.contains(name)) throw UsageError(name + ": given twice; allowed is once");
        if (empty == EmptyField::removed) object[name] = nullptr;
        if (equals + 1 < argument.size()) object[name] = argument.substr(equals + 1);
    }
    if (!address.empty()) patch["address"] = std::move(address);
    return patch;
}

awaitable<int> correct_customer(Context& context) {
    http::ClientRequest request = request_to(http::Verb::patch, order_path(context) + "/customer");
    request.headers.emplace_back("Idempotency-Key", purchase_key(context));
    request.body = boost::json::serialize(
        person_members(std::span(context.options.arguments).subspan(1),
                       {"name", "email", "phone", "note", "reference", "tax_exempt"}, EmptyField::removed));
    return change_and_print(context, std::move(request), "");
}

awaitable<int> erase_customer(Context& context) {
    http::ClientRequest request = request_to(http::Verb::delete_, order_path(context) + "/customer");
    const bool keeps = !context.options.has("with-invoices");
    if (keeps) request.target += "?keep=invoices";
    const http::Response response = co_await send_order_change(context, std::move(request), "");
    require_success(response);
    if (!context.json())
        context.out << "Order " << context.options.arguments.front()
                    << " has no name, e-mail or address any more" << (keeps ? ", except on any invoice" : "")
                    << ". Earlier backups still have them.\n";
    co_return 0;
}

// ---- New orders and invoices ----

awaitable<int> enter_order(Context& context) {
    boost::json::array lines;
    std::vector<std::string> fields;
    for (const std::string& argument : context.options.arguments) {
        if (argument.contains('=')) {
            fields.push_back(argument);
            continue;
        }
        const std::size_t at = argument.find('@');
        boost::json::object line = wanted_line(argument.substr(0, at));
        if (at != std::string::npos) {
            const int decimals = co_await fetch_decimals(context.shop);
            if (argument.ends_with('%'))
                line["discount"] = parse_discount(argument.substr(at + 1), decimals);
            else
                line["cost"] = parse_money("cost", argument.substr(at + 1), decimals);
        }
        if (context.options.has("special-order")) line["wait"] = true;
        lines.push_back(std::move(line));
    }
    if (lines.empty()) throw UsageError("sell: a book is missing; allowed is ITEM[xN]");
    boost::json::object body = option_members(context.options);
    body["lines"] = std::move(lines);
    body["payment"] = "later";
    int discount_decimals = 0;
    if (context.options.has("discount")) discount_decimals = co_await fetch_decimals(context.shop);
    add_order_terms(context.options, discount_decimals, body);
    if (const auto days = context.options.setting("due-days"))
        body["due_days"] = parse_integer("due-days", *days, 1, shop::OrderTerms::due_days_rules.max);
    if (context.options.has("special-order")) body["special_order"] = true;
    if (!fields.empty())
        body["customer"] = person_members(fields, {"name", "email", "phone", "note"}, EmptyField::left_out);
    auto request = request_to(http::Verb::post, "/v1/checkouts", boost::json::serialize(body));
    request.headers.emplace_back("Idempotency-Key", purchase_key(context));

    const int decimals = co_await shown_decimals(context);
    const std::string remedy = remedy_by_key(request);
    const http::Response placed = co_await send_order_change(context, request, remedy);
    co_await require_sale(context, placed);
    const std::string order = with_json(
        placed, [](const boost::json::value& json) { return std::to_string(json.at("order").as_int64()); });
    auto read = request_to(http::Verb::get, "/v1/orders/" + order);
    read.headers = request.headers;
    try {
        const http::Response response = co_await context.shop.send(std::move(read), Repeat::always);
        print_order(context, response, decimals);
    } catch (const CommandFailed& e) {
        throw CommandFailed("order " + order + " is placed, but cannot be shown: " + e.what());
    }
    co_return 0;
}

awaitable<int> issue_invoice(Context& context) {
    const std::string type = paper_type(context);
    const auto fields = std::span(context.options.arguments).subspan(1);
    std::optional<std::string> name = context.options.setting("show");
    if (name && (!fields.empty() || context.json()))
        throw UsageError("--show: allowed without fields, and not with --output=json");
    if (!name) {
        boost::json::object body;
        if (context.options.has("replace")) body["replace"] = true;
        if (!fields.empty())
            body["billing"] = person_members(fields, {"name", "tax_number"}, EmptyField::left_out);
        http::ClientRequest request = order_change(context, Action::invoice);
        request.body = boost::json::serialize(body);
        const http::Response response = co_await send_order_change(context, std::move(request), "");
        if (response.status == 409 && record::has_member(response.body, "replace"))
            throw CommandFailed(
                "the order has an invoice for another recipient; --replace credits it, and issues a new one");
        require_success(response);
        if (!fields.empty() && !body.at("billing").as_object().contains("address"))
            context.warn("the invoice has no address for its recipient, which all but small invoices need");
        if (context.json()) {
            context.out << response.body << "\n";
            co_return 0;
        }
        name = parse<shop::Invoice>(response).number;
    }
    co_await print_paper(context, order_path(context) + "/papers/" + http::percent_encode(*name), type);
    co_return 0;
}

constexpr CommandOption code_option{
    "code", "CODE", "The gift card, for --method=gift_card. In a return,\n`new` makes a card."};

constexpr CommandOption sell_options[] = {
    {"delivery", "NAME", "One of the shop's deliveries, such as pickup or post."},
    {"special-order", "", "The order waits for the copies that the stock lacks, of any book."},
    discount_option,
    discount_code_option,
    tax_exempt_option,
    reference_option,
    {"due-days", "N", "It is packed unpaid; its invoice is due after N days."},
    {"key", "K", "The same key again is the same order; at least 20 characters."},
    confirm_option,
};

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

constexpr CommandOption invoice_options[] = {
    {"replace", "", "Credits the order's invoice, and issues a new one."},
    {"show", "NUMBER", "Only shows this invoice or credit note of the order."},
    paper_format_option,
    confirm_option,
};

constexpr CommandOption ship_options[] = {
    {"tracking", "TEXT", "The parcel's number or link, for the customer."},
    {"correct", "", "Replaces the tracking of an order that is shipped."},
    confirm_option,
};

constexpr CommandOption cancel_options[] = {
    {"reason", "TEXT", "For the journal, which is never erased: no personal data."},
    {"no-restock", "", "The copies are missing, or cannot be sold again."},
    {"refund-later", "",
     "Money that you must send stays a debt, until you book it\nwith `return --money-only`."},
    till_option,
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

constexpr CommandOption undo_options[] = {
    {"void", "", "Allows the void of a sale at the counter whose tax was corrected."},
    till_option,
    {"key", "K", "The same key again takes back no further step."},
    confirm_option,
};

constexpr CommandOption ready_options[] = {confirm_option};

constexpr CommandOption customer_options[] = {{"key", "K", "The same key again is the same correction."},
                                              confirm_option};

constexpr CommandOption erase_options[] = {
    {"with-invoices", "", "Also erases the recipients of invoices. Tax law demands\nthat you keep them."},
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

const Command sell_command{
    .name = "sell",
    .synopsis = "ITEM[xN]... [FIELD=VALUE...]",
    .summary = "Enters an order for a customer.",
    .details =
        "For the telephone: `sell 3x2 5 name=Ann phone=0123 --delivery=pickup`. The\n"
        "fields are those of `customer`. A collection needs none, and no order needs an e-mail address.\n"
        "`3x2@8.50` gives each of the two copies a lower price, and `3x2@10%` a discount.\n"
        "The order is unpaid: continue with `paid` and `ship`.\n"
        "Needs a checkout, and the admin credential when the shop has one.\n",
    .options = sell_options,
    .arguments_min = 1,
    .arguments_max = base::limits::lines_per_order_max + 10,
    .run = &enter_order,
};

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

const Command ready_command{
    .name = "ready",
    .synopsis = "NUMBER",
    .summary = "Tells the customer to collect an order.",
    .details = "By mail, and on the order's page. Needs the admin credential when the shop has one.\n",
    .options = ready_options,
    .arguments_min = 1,
    .run = &send_options<Action::ready>,
};

const Command invoice_command{
    .name = "invoice",
    .synopsis = "NUMBER [FIELD=VALUE...]",
    .summary = "Makes and shows the invoice of an order.",
    .details =
        "It names the customer, or the recipient in the fields name, tax_number, line1, line2,\n"
        "postal_code, city, state and country. An invoice never changes: an order that has one shows it\n"
        "again. Later reductions get credit notes, which `order NUMBER` lists.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = invoice_options,
    .arguments_min = 1,
    .arguments_max = 9,
    .run = &issue_invoice,
};

const Command ship_command{
    .name = "ship",
    .synopsis = "NUMBER [--tracking=TEXT]",
    .summary = "Marks an order shipped or handed over.",
    .details =
        "Completes an open order, paid or not. The shop asks first if a book is not out yet (embargo), or\n"
        "if the order was paid in Stripe's test mode (test-order).\n"
        "Needs the admin credential when the shop has one.\n",
    .options = ship_options,
    .arguments_min = 1,
    .run = &ship_order,
};

const Command cancel_command{
    .name = "cancel",
    .synopsis = "NUMBER",
    .summary = "Cancels an open order.",
    .details = "Its copies go back to the stock, and a payment at Stripe is refunded. Return other money\n"
               "yourself. Needs the admin credential when the shop has one.\n",
    .options = cancel_options,
    .arguments_min = 1,
    .run = &send_options<Action::cancel>,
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

const Command settle_command{
    .name = "settle",
    .synopsis = "NUMBER",
    .summary = "Ends the flag of a withdrawal.",
    .details = "For a customer who has withdrawn, but keeps some of the books. No money moves.\n"
               "Needs the admin credential when the shop has one.\n",
    .arguments_min = 1,
    .run = &send_options<Action::settle_withdrawal>,
};

const Command undo_command{
    .name = "undo",
    .synopsis = "NUMBER",
    .summary = "Takes back the staff's last step in an order.",
    .details =
        "The step is a shipment, a cancellation, a return, a refund, an adjustment or a write-off. A\n"
        "customer who was told of it gets a mail. The shop refuses if a later change depends on the step,\n"
        "if Stripe was asked to move money for it, or if the customer is erased.\n"
        "A sale at the counter is voided: its payments are taken back, and its copies return.\n"
        "Other orders that have got its copies wait again, and the command names them.\n"
        "If you have corrected the stock with `restock` since the step, count the book first.\n"
        "`paid --undo` takes back a payment. Needs the admin credential when the shop has one.\n",
    .options = undo_options,
    .arguments_min = 1,
    .run = &undo_last_step,
};

const Command customer_command{
    .name = "customer",
    .synopsis = "NUMBER FIELD=VALUE...",
    .summary = "Corrects the name, e-mail or address of an order.",
    .details =
        "Fields: name, email, phone, note, reference, tax_exempt, line1, line2, postal_code, city, state,\n"
        "country. An empty value removes an optional one. The tax follows the address. A new e-mail\n"
        "address gets the confirmation, and the former one a notice.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = customer_options,
    .arguments_min = 2,
    .arguments_max = 13,
    .run = &correct_customer,
};

const Command erase_command{
    .name = "erase",
    .synopsis = "NUMBER",
    .summary = "Erases the name, e-mail and address of an order.",
    .details = "This cannot be undone. Books and amounts stay. `orders --email=ADDRESS` finds all orders of\n"
               "a customer. The shop asks first if the order is open or has a balance (open-order).\n"
               "Needs the admin credential when the shop has one.\n",
    .options = erase_options,
    .arguments_min = 1,
    .run = &erase_customer,
};

} // namespace

std::int64_t parse_money(const std::string& option, const std::string& text, int decimals) {
    const std::size_t point = text.find_first_of(".,");
    const std::size_t given = point == std::string::npos ? 0 : text.size() - point - 1;
    const auto money = base::parse_amount(text, decimals);
    if (money && !text.starts_with('-') && *money < INT64_MAX && given == static_cast<std::size_t>(decimals))
        return *money;
    throw UsageError("--" + option + "=" + text + ": allowed is an amount with " + std::to_string(decimals) +
                     " decimals, e.g. " + amount(950, decimals));
}

std::vector<const Command*> order_commands() {
    return {&orders_command,   &counter_command,   &sell_command,    &paid_command,     &ready_command,
            &ship_command,     &cancel_command,    &return_command,  &adjust_command,   &undo_command,
            &settle_command,   &slip_command,      &receipt_command, &invoice_command,  &statement_command,
            &customer_command, &erase_command,     &sales_command,   &payments_command, &mails_command,
            &till_command,     &gift_cards_command};
}

} // namespace bookstore::ctl
