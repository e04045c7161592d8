#include "bookstorectl/books/books.hpp"

namespace bookstore::ctl {
namespace {

boost::asio::awaitable<int> lookup(Context& context) {
    const ItemId item = co_await find_item(context.shop, context.options.arguments.front());
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await fetch(context.shop, "/v1/books/" + decimal(item));
    print_book(context, response, decimals);
    co_return 0;
}

} // namespace

const Command lookup_command{
    .name = "lookup",
    .synopsis = "ITEM",
    .summary = "Shows a book with its price, stock and details.",
    .details = "ITEM is the book's number, as `search` shows it, its ISBN or its SKU.\n",
    .arguments_min = 1,
    .run = &lookup,
};

} // namespace bookstore::ctl
