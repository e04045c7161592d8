#include <bookstore/base/limits.hpp>

#include "ctl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

/// "3" or "3x2". Throws UsageError.
Line parse_line(const std::string& text) {
    const std::size_t times = text.find('x');
    if (times == std::string::npos) return {parse_item(text), 1};
    const auto quantity_max = static_cast<std::int64_t>(base::limits::quantity_max);
    return {parse_item(text.substr(0, times)),
            parse_integer("quantity", text.substr(times + 1), 1, quantity_max)};
}

boost::asio::awaitable<int> buy(Context& context) {
    std::vector<Line> lines;
    for (const std::string& argument : context.options.arguments)
        lines.push_back(parse_line(argument));
    std::string key = purchase_key(context);
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await send_purchase(context.shop, std::move(lines), std::move(key));
    print_order(context, response, decimals);
    co_return 0;
}

constexpr CommandOption buy_options[] = {
    {"key", "K", "The purchase's own key: the same key again is the same purchase."},
};

} // namespace

const Command buy_command{
    .name = "buy",
    .synopsis = "ITEM[xN]... [--key=K]",
    .summary = "Buys books: all of them, or none.",
    .details = "`buy 3` buys a copy of book 3, `buy 3x2 5` two of book 3 and one of book 5, as one order.\n"
               "The purchase carries a random key, or the one given, so it is executed only once even if it\n"
               "is sent to several frontends. If the outcome cannot be established, the command prints the\n"
               "key: repeating the command with it is always safe. `order NUMBER --key=K` shows the order\n"
               "again. The key gives access to the order: choose one that nobody can guess.\n"
               "A shop with a checkout needs the admin credential: this is a sale at the counter.\n",
    .options = buy_options,
    .arguments_min = 1,
    .arguments_max = base::limits::lines_per_order_max,
    .run = &buy,
};

} // namespace bookstore::ctl
