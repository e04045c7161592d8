#include "ctl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

boost::asio::awaitable<int> restock(Context& context) {
    const ItemId item = parse_item(context.options.arguments[0]);
    const std::int64_t delta =
        parse_integer("delta", context.options.arguments[1], -shop::amount_max, shop::amount_max);
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await change_book(context, item, "delta", delta);
    print_book(context, response, decimals);
    co_return 0;
}

} // namespace

const Command restock_command{
    .name = "restock",
    .synopsis = "ITEM DELTA",
    .summary = "Adds copies to the stock of a book, or takes some away.",
    .details =
        "DELTA is a whole number: 10 adds ten copies, -2 takes two away, if there are two. Needs the admin\n"
        "credential when the shop has one.\n",
    .options = {},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = &restock,
};

} // namespace bookstore::ctl
