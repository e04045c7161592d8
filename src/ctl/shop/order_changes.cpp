// The commands that change an order: paid, ship, cancel, return, customer and erase.

#include <algorithm>
#include <array>

#include <boost/json/serialize.hpp>

#include <bookstore/base/limits.hpp>
#include <bookstore/base/money.hpp>

#include "ctl/shop/orders.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// `part` of the order in the first argument. Every attempt has the same key, so the change is made once.
/// Throws UsageError.
http::ClientRequest order_change(Context& context, http::Verb verb, const std::string& part) {
    auto request = request_to(verb, order_path(context) + "/" + part);
    if (verb == http::Verb::post) request.headers.emplace_back("Idempotency-Key", purchase_key(context));
    return request;
}

/// `remedy` says what to do when the outcome is unknown; without it, to look at the order.
awaitable<http::Response> send_order_change(Context& context, http::ClientRequest request,
                                            std::string remedy) {
    if (remedy.empty())
        remedy = "it may have been done: see `bookstorectl order " + context.options.arguments.front() + "`";
    try {
        co_return co_await context.shop.send(std::move(request), Repeat::always);
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; " + remedy);
    }
}

awaitable<int> change_and_print(Context& context, http::ClientRequest request) {
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await send_order_change(context, std::move(request), "");
    print_order(context, response, decimals);
    co_return 0;
}

/// The command's options are the members of the body.
awaitable<int> post_options(Context& context, const std::string& part) {
    http::ClientRequest request = order_change(context, http::Verb::post, part);
    boost::json::object body;
    for (const auto& [name, value] : context.options.settings)
        body[name] = value;
    request.body = boost::json::serialize(body);
    return change_and_print(context, std::move(request));
}

// ---- Returns ----

/// "3", "3:2", or "3x2" as `buy` takes it.
boost::json::object returned_line(const std::string& text) {
    const std::size_t sign = text.find_first_of(":x");
    const auto quantity_max = static_cast<std::int64_t>(base::limits::quantity_max);
    const std::int64_t quantity =
        sign == std::string::npos ? 1 : parse_integer("quantity", text.substr(sign + 1), 1, quantity_max);
    return {{"item", number(parse_item(text.substr(0, sign)))}, {"quantity", quantity}};
}

/// All decimals are required: `price` takes 500 for 5.00, and a refund of 500.00 cannot be undone.
std::int64_t parse_refund(const std::string& text, int decimals) {
    const std::size_t point = text.find_first_of(".,");
    const std::size_t given = point == std::string::npos ? 0 : text.size() - point - 1;
    const auto refund = base::parse_amount(text, decimals);
    if (refund && !text.starts_with('-') && *refund < INT64_MAX &&
        given == static_cast<std::size_t>(decimals))
        return *refund;
    throw UsageError("--refund=" + text + ": allowed is an amount with " + std::to_string(decimals) +
                     " decimals, e.g. " + amount(950, decimals));
}

awaitable<int> take_back(Context& context) {
    const Options& options = context.options;
    http::ClientRequest request = order_change(context, http::Verb::post, "returns");
    boost::json::array lines;
    for (const std::string& argument : std::span(options.arguments).subspan(1))
        lines.push_back(returned_line(argument));
    if (options.has("money-only") && (!lines.empty() || !options.has("refund")))
        throw UsageError("--money-only: allowed with --refund, and without items");
    boost::json::object body;
    if (!lines.empty() || options.has("money-only")) body["lines"] = std::move(lines);
    if (options.has("no-restock")) body["restock"] = false;
    const int decimals = co_await fetch_decimals(context.shop);
    if (const auto refund = options.setting("refund")) body["refund"] = parse_refund(*refund, decimals);
    request.body = boost::json::serialize(body);

    const std::string remedy = "repeat it with --key=" + request.headers.front().second +
                               " to learn the outcome: it will not be done twice";
    const http::Response response = co_await send_order_change(context, std::move(request), remedy);
    print_order(context, response, decimals);
    co_return 0;
}

// ---- Personal data ----

/// A JSON merge patch, in which null removes a member.
boost::json::object customer_patch(std::span<const std::string> arguments) {
    constexpr auto address_fields =
        std::to_array<std::string_view>({"line1", "line2", "postal_code", "city", "state", "country"});
    boost::json::object patch, address;
    for (const std::string& argument : arguments) {
        const std::size_t equals = argument.find('=');
        const std::string name = argument.substr(0, equals);
        const bool of_address = std::ranges::count(address_fields, name) > 0;
        if (equals == std::string::npos || (!of_address && name != "name" && name != "email"))
            throw UsageError("'" + argument +
                             "': allowed is FIELD=VALUE with the fields name, email, line1, "
                             "line2, postal_code, city, state and country");
        boost::json::object& object = of_address ? address : patch;
        if (object.contains(name)) throw UsageError(name + ": given twice; allowed is once");
        object[name] = nullptr;
        if (equals + 1 < argument.size()) object[name] = argument.substr(equals + 1);
    }
    if (!address.empty()) patch["address"] = std::move(address);
    return patch;
}

awaitable<int> correct_customer(Context& context) {
    http::ClientRequest request = order_change(context, http::Verb::patch, "customer");
    request.body = boost::json::serialize(customer_patch(std::span(context.options.arguments).subspan(1)));
    return change_and_print(context, std::move(request));
}

awaitable<int> erase_customer(Context& context) {
    http::ClientRequest request = order_change(context, http::Verb::delete_, "customer");
    const http::Response response = co_await send_order_change(context, std::move(request), "");
    require_success(response);
    if (!context.json())
        context.out << "Order " << context.options.arguments.front()
                    << " has no name, e-mail or address any more. Earlier backups still have them.\n";
    co_return 0;
}

constexpr CommandOption ship_options[] = {
    {"tracking", "TEXT", "The parcel's number or link, for the customer."},
};

constexpr CommandOption cancel_options[] = {
    {"reason", "TEXT", "For the journal, which is never erased: no personal data."},
};

constexpr CommandOption return_options[] = {
    {"refund", "AMOUNT", "The money that goes back, with all decimals: none."},
    {"no-restock", "", "The copies cannot be sold again."},
    {"money-only", "", "Refunds, and takes no copies back."},
    {"key", "K", "The same key again is the same return."},
};

} // namespace

const Command paid_command{
    .name = "paid",
    .synopsis = "NUMBER",
    .summary = "Marks an order paid.",
    .details = "For money that came by transfer or at the counter, also after the shipment.\n"
               "Needs the admin credential when the shop has one.\n",
    .arguments_min = 1,
    .run = [](Context& context) { return post_options(context, "payment"); },
};

const Command ship_command{
    .name = "ship",
    .synopsis = "NUMBER [--tracking=TEXT]",
    .summary = "Marks an order shipped or handed over.",
    .details = "Completes an open order, paid or not. Needs the admin credential when the shop has one.\n",
    .options = ship_options,
    .arguments_min = 1,
    .run = [](Context& context) { return post_options(context, "shipment"); },
};

const Command cancel_command{
    .name = "cancel",
    .synopsis = "NUMBER",
    .summary = "Cancels an open order.",
    .details = "Its copies go back to the stock, and a payment at Stripe is refunded. Return other money\n"
               "yourself. Needs the admin credential when the shop has one.\n",
    .options = cancel_options,
    .arguments_min = 1,
    .run = [](Context& context) { return post_options(context, "cancellation"); },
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
        "Needs the admin credential when the shop has one.\n",
    .options = return_options,
    .arguments_min = 1,
    .arguments_max = 1 + base::limits::lines_per_order_max,
    .run = &take_back,
};

const Command customer_command{
    .name = "customer",
    .synopsis = "NUMBER FIELD=VALUE...",
    .summary = "Corrects the name, e-mail or address of an order.",
    .details =
        "Fields: name, email, line1, line2, postal_code, city, state, country. An empty value removes\n"
        "line2, postal_code or state. Amounts stay. Needs the admin credential when the shop has one.\n",
    .arguments_min = 2,
    .arguments_max = 9,
    .run = &correct_customer,
};

const Command erase_command{
    .name = "erase",
    .synopsis = "NUMBER",
    .summary = "Erases the name, e-mail and address of an order.",
    .details = "This cannot be undone. Books and amounts stay. `orders --email=ADDRESS` finds all orders of\n"
               "a customer. Needs the admin credential when the shop has one.\n",
    .arguments_min = 1,
    .run = &erase_customer,
};

} // namespace bookstore::ctl
