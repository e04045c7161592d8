#include <bookstore/base/money.hpp>

#include "ctl/shop/books.hpp"

namespace bookstore::ctl {
namespace {

/// "250", or "2.50" with exactly the currency's `decimals`. Throws UsageError.
std::int64_t parse_price(const std::string& text, int decimals) {
    const std::size_t point = text.find('.');
    const bool is_whole = point == std::string::npos;
    const bool has_form = text.find_first_not_of("0123456789.") == std::string::npos &&
                          (is_whole || text.size() - point - 1 == static_cast<std::size_t>(decimals));
    const auto cost = base::parse_amount(text, is_whole ? 0 : decimals);
    if (has_form && cost && *cost <= shop::amount_max) return *cost;
    const std::string as_amount =
        ", or an amount with " + std::to_string(decimals) + " decimals, e.g. " + amount(250, decimals);
    throw UsageError("cost '" + text + "': allowed is a whole number of the smallest unit from 0 to " +
                     std::to_string(shop::amount_max) + ", e.g. 250" + (decimals > 0 ? as_amount : ""));
}

boost::asio::awaitable<int> price(Context& context) {
    const ItemId item = co_await find_item(context.shop, context.options.arguments[0]);
    const int decimals = co_await fetch_decimals(context.shop);
    const std::int64_t cost = parse_price(context.options.arguments[1], decimals);
    const http::Response response = co_await change_book(context, item, "cost", cost);
    print_book(context, response, decimals);
    co_return 0;
}

} // namespace

const Command price_command{
    .name = "price",
    .synopsis = "ITEM COST",
    .summary = "Sets the price of a book.",
    .details =
        "ITEM is the book's number or its ISBN.\n"
        "COST is a whole number of the smallest unit, as the interface has it (250), or an amount with all\n"
        "decimals of the shop's currency (2.50). Needs the admin credential when the shop has one.\n",
    .arguments_min = 2,
    .run = &price,
};

} // namespace bookstore::ctl
