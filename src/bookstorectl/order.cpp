#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {
namespace {

boost::asio::awaitable<int> order(Context& context) {
    auto request = request_to(http::Verb::get, order_path(context));
    if (context.options.has("key")) request.headers.emplace_back("Idempotency-Key", purchase_key(context));
    const int decimals = co_await shown_decimals(context);
    const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
    if (response.status == 404)
        throw CommandFailed("there is no order " + context.options.arguments.front() +
                            ", or it is somebody else's: give its --key, or --admin-secret-file");
    print_order(context, response, decimals);
    co_return 0;
}

constexpr CommandOption order_options[] = {
    {"key", "K", "The purchase's key. An administrator needs none."},
};

} // namespace

const Command order_command{
    .name = "order",
    .synopsis = "NUMBER [--key=K]",
    .summary = "Shows an order.",
    .details = "NUMBER and K are those that `buy` showed. With --admin-secret-file, shows every order.\n",
    .options = order_options,
    .arguments_min = 1,
    .run = &order,
};

} // namespace bookstore::ctl
