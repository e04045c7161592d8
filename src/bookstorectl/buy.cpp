#include <bookstore/platform/base/limits.hpp>

#include "bookstorectl/books/books.hpp"

namespace bookstore::ctl {

boost::asio::awaitable<Line> find_line(ShopClient& shop, std::string text) {
    std::size_t times = shop::parse_isbn(text) ? std::string::npos : text.rfind('x');
    const bool has_letters = text.find_first_not_of("0123456789+-xX") != std::string::npos;
    if (has_letters && times != std::string::npos) { // the SKU "box12" is not 12 copies of "bo"
        const std::vector<Book> books =
            co_await find_by_code(shop, text.substr(text.starts_with("sku:") ? 4 : 0));
        if (!books.empty()) times = std::string::npos;
    }
    const std::string name = text.substr(0, times);
    Line line;
    if (times != std::string::npos)
        line.quantity = parse_integer("quantity", text.substr(times + 1), 1,
                                      static_cast<std::int64_t>(base::limits::quantity_max));
    if (!has_letters && name.find_first_of("xX+") != std::string::npos && !shop::parse_isbn(name))
        line.item = parse_item(name);
    else
        line.item = co_await find_item(shop, name);
    co_return line;
}

namespace {

boost::asio::awaitable<int> buy(Context& context) {
    std::vector<Line> lines;
    for (const std::string& argument : context.options.arguments)
        lines.push_back(co_await find_line(context.shop, argument));
    std::string key = purchase_key(context);
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await send_purchase(context, std::move(lines), std::move(key));
    print_order(context, response, decimals);
    co_return 0;
}

constexpr CommandOption buy_options[] = {
    {"key", "K", "The purchase's own key: the same key again is the same purchase."},
    confirm_option,
};

} // namespace

const Command buy_command{
    .name = "buy",
    .synopsis = "ITEM[xN]... [--key=K]",
    .summary = "Buys books: all of them, or none.",
    .details = "`buy 3` buys a copy of book 3, `buy 3x2 5` two of book 3 and one of book 5, as one order.\n"
               "An ISBN or a SKU also names a book: `buy U-204x2`.\n"
               "The purchase carries a random key, or the one given, so it is executed only once even if it\n"
               "is sent to several frontends. If the outcome cannot be established, the command prints the\n"
               "key: repeating the command with it is always safe. `order NUMBER --key=K` shows the order\n"
               "again. The key gives access to the order: choose one that nobody can guess.\n"
               "A shop with a checkout needs the admin credential: this sale records no payment.\n",
    .options = buy_options,
    .arguments_min = 1,
    .arguments_max = base::limits::lines_per_order_max,
    .run = &buy,
};

} // namespace bookstore::ctl
