// The commands that take personal data: new orders, invoices, corrections and erasures.

#include <array>

#include <boost/algorithm/string/join.hpp>

#include "bookstorectl/orders/order_changes.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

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
    require_success(placed);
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
        http::ClientRequest request = order_change(context, OrderAction::invoice);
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

constexpr CommandOption invoice_options[] = {
    {"replace", "", "Credits the order's invoice, and issues a new one."},
    {"show", "NUMBER", "Only shows this invoice or credit note of the order."},
    paper_format_option,
    confirm_option,
};

constexpr CommandOption customer_options[] = {{"key", "K", "The same key again is the same correction."},
                                              confirm_option};

constexpr CommandOption erase_options[] = {
    {"with-invoices", "", "Also erases the recipients of invoices. Tax law demands\nthat you keep them."},
    confirm_option,
};

} // namespace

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

} // namespace bookstore::ctl
