// The cash in the tills, its movements, and closings.

#include <bookstore/protocol/tills.hpp>

#include "bookstorectl/tills/money_requests.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

std::string till_path(const std::string& name) {
    return "/v1/tills/" + http::percent_encode(name);
}

awaitable<int> show_tills(Context& context, std::string path, int decimals) {
    if (context.options.arguments.empty()) path = "/v1/tills";
    const http::Response response = co_await fetch(context.shop, path);
    TextTable table({{"till"},
                     {"last closing"},
                     {"number", Align::right},
                     {"opening", Align::right},
                     {"expected", Align::right}});
    for (const roles::Till& till : context.options.arguments.empty()
                                       ? parse<roles::Tills>(response).tills
                                       : std::vector{parse<roles::Till>(response)})
        table.add({printable(till.name), till.is_open ? utc_text(till.since) : "close it once to open it",
                   till.last_closing > 0 ? std::to_string(till.last_closing) : "",
                   amount(till.opening, decimals), amount(till.expected, decimals)});
    co_return print_answer(context, response, table.text(context.style));
}

/// Prints the closings of the named till, or of all tills, as one table.
awaitable<int> list_closings(Context& context) {
    std::vector<std::string> names = context.options.arguments;
    if (names.empty()) {
        const http::Response response = co_await fetch(context.shop, "/v1/tills");
        const auto all = parse<roles::Tills>(response);
        std::ranges::transform(all.tills, std::back_inserter(names), &roles::Till::name);
    }
    std::string csv;
    for (const std::string& name : names) {
        const http::Response response =
            co_await fetch(context.shop, till_path(name) + "/closings?format=csv");
        csv.append(response.body, csv.empty() ? 0 : response.body.find('\n') + 1);
    }
    print_csv(context, csv);
    co_return 0;
}

awaitable<int> work_on_till(Context& context) {
    const Options& options = context.options;
    const auto move = options.setting("move"), counted = options.setting("close"),
               left = options.setting("left");
    const auto actions = std::ranges::count(
        std::array{options.has("move"), options.has("close"), options.has("closings"), options.has("paper")},
        true);
    if (actions > 1 || (left && !counted) || (!move && (options.has("bank") || options.has("reason"))))
        throw UsageError("till: allowed is one of --move with --reason and --bank, --close with --left, "
                         "--closings and --paper");
    const std::string type = paper_type(context);
    const std::string path = till_path(options.arguments.empty() ? "main" : options.arguments.front());
    const int decimals = co_await fetch_decimals(context.shop);
    if (actions == 0) co_return co_await show_tills(context, path, decimals);
    if (options.has("closings")) co_return co_await list_closings(context);
    if (move) {
        const roles::TillMovement moved{parse_signed_money("move", *move, decimals),
                                        options.setting("reason").value_or(""), options.has("bank")};
        const http::Response response = co_await post_money(context, path + "/movements", moved);
        co_return print_answer(context, response, "booked " + amount(moved.amount, decimals) + "\n");
    }
    std::int64_t closing = options.number("paper", 0, 1, shop::entry_number_max);
    if (counted) {
        roles::json::NewClosing count{parse_money("close", *counted, decimals)};
        if (left) count.left = parse_money("left", *left, decimals);
        const http::Response response = co_await post_money(context, path + "/closings", count);
        if (context.json()) co_return print_answer(context, response, "");
        closing = parse<roles::TillClosing>(response).closing;
        context.err << "closed; --paper=" << closing << " prints the closing again\n";
    }
    co_await print_paper(context, path + "/closings/" + std::to_string(closing) + "/paper", type);
    co_return 0;
}

constexpr CommandOption till_options[] = {
    {"move", "AMOUNT", "Cash that comes in or, below 0, leaves."},
    {"reason", "TEXT", "Of that movement."},
    {"bank", "", "That cash comes from the bank, or goes there."},
    {"close", "AMOUNT", "Closes the till with this count, and prints the closing."},
    {"left", "AMOUNT", "The cash that stays in the drawer: all."},
    {"closings", "", "Lists the closings as CSV; without NAME, of all tills.\nFor owners."},
    {"paper", "NUMBER", "Prints this closing again."},
    paper_format_option,
    confirm_option,
    {"key", "K", "The same key again is the same movement or closing."},
};

} // namespace

void add_till(const Context& context, http::ClientRequest& request) {
    const auto name = context.options.setting("till");
    if (!name) return;
    if (const auto problem = roles::problem_with_till(*name)) throw UsageError("--till " + *problem);
    request.headers.emplace_back("Bookstore-Till", *name);
}

const Command till_command{
    .name = "till",
    .synopsis = "[NAME]",
    .summary = "Shows the cash in the tills, and closes one.",
    .details = "`till --move=-12.00 --reason=Windows` pays out of the till main, and `till --close=527.05\n"
               "--left=150.00` closes it. An unusual amount needs --confirm=large-amount.\n"
               "Amounts have all decimals. Needs the admin credential when the shop has one.\n",
    .options = till_options,
    .arguments_max = 1,
    .run = &work_on_till,
};

} // namespace bookstore::ctl
