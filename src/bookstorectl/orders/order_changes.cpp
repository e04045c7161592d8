// The commands that ship, cancel or undo, and the requests that all changes to orders share.

#include "bookstorectl/orders/order_changes.hpp"

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/money.hpp>

namespace bookstore::ctl {

using boost::asio::awaitable;

namespace {

template <OrderAction action>
awaitable<int> send_options(Context& context) {
    http::ClientRequest request = order_change(context, action);
    request.body = boost::json::serialize(option_members(context.options));
    return change_and_print(context, std::move(request), "");
}

awaitable<int> ship_order(Context& context) {
    if (!context.options.has("correct")) return send_options<OrderAction::ship>(context);
    if (!context.options.has("tracking")) throw UsageError("--correct: allowed with --tracking");
    if (context.options.has("confirm")) throw UsageError("--correct: allowed without --confirm");
    return send_options<OrderAction::correct_tracking>(context);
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
    const http::ClientRequest request = order_change(context, OrderAction::undo);
    const roles::ShownOrder before = co_await fetch_shown_order(context);
    const bool voids = before.at_counter && before.undoes == shop::step_kind::shipment;
    if (voids && !context.options.has("void")) co_await refuse_unmeant_void(context, before.number);
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await send_order_change(context, request, remedy_by_key(request));
    print_order(context, response, decimals);
    if (context.json()) co_return 0;
    const auto order = parse<roles::ShownOrder>(response);
    // Tell the clerk to pay out only if the undo has voided the sale. Otherwise `give_back` only says what a
    // later void would pay out.
    for (const shop::Payment& way : order.is_cancelled() ? order.give_back : std::vector<shop::Payment>())
        context.out << "give back " << amount(way.amount.value_or(0), order_decimals(order, decimals)) << ", "
                    << printable(way.method) << "\n";
    const std::vector<Book> no_titles; // the order above has them
    const std::string moved = co_await show_moved_copies(context, order.put_aside, order.taken, no_titles);
    context.out << moved;
    co_return 0;
}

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

constexpr CommandOption undo_options[] = {
    {"void", "", "Allows the void of a sale at the counter whose tax was corrected."},
    till_option,
    {"key", "K", "The same key again takes back no further step."},
    confirm_option,
};

constexpr CommandOption ready_options[] = {confirm_option};

const Command ready_command{
    .name = "ready",
    .synopsis = "NUMBER",
    .summary = "Tells the customer to collect an order.",
    .details = "By mail, and on the order's page. Needs the admin credential when the shop has one.\n",
    .options = ready_options,
    .arguments_min = 1,
    .run = &send_options<OrderAction::ready>,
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
    .run = &send_options<OrderAction::cancel>,
};

const Command settle_command{
    .name = "settle",
    .synopsis = "NUMBER",
    .summary = "Ends the flag of a withdrawal.",
    .details = "For a customer who has withdrawn, but keeps some of the books. No money moves.\n"
               "Needs the admin credential when the shop has one.\n",
    .arguments_min = 1,
    .run = &send_options<OrderAction::settle_withdrawal>,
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

} // namespace

http::ClientRequest order_change(Context& context, OrderAction action) {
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

boost::json::object option_members(const Options& options) {
    boost::json::object body;
    for (const char* name : {"tracking", "reason", "method", "code", "delivery", "date"})
        if (const auto value = options.setting(name)) body[name] = *value;
    if (options.has("no-restock")) body["restock"] = false;
    if (options.has("refund-later")) body["refund"] = "later";
    return body;
}

awaitable<roles::ShownOrder> fetch_shown_order(Context& context) {
    const http::Response response = co_await fetch(context.shop, order_path(context));
    co_return parse<roles::ShownOrder>(response);
}

std::int64_t parse_line_number(const std::string& text) {
    return parse_integer("line", text, 1, shop::line_rules.max);
}

boost::json::object wanted_line(const std::string& text, bool by_line) {
    const std::size_t sign = text.find_first_of(":x");
    const auto quantity_max = static_cast<std::int64_t>(base::limits::quantity_max);
    const std::int64_t quantity =
        sign == std::string::npos ? 1 : parse_integer("quantity", text.substr(sign + 1), 1, quantity_max);
    if (by_line) return {{"line", parse_line_number(text.substr(0, sign))}, {"quantity", quantity}};
    return {{"item", number(parse_item(text.substr(0, sign)))}, {"quantity", quantity}};
}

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
