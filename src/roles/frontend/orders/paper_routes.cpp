// Packing slips, receipts and invoices.

#include <boost/algorithm/string/split.hpp>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/services/papers/papers.hpp>

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

constexpr std::size_t slips_at_once_max = 100;

struct PaperPath {
    OrderPath of;
    std::string name;
    void read(http::Parameters& given) {
        of.read(given);
        name = given.segment("paper");
    }
};

/// The named orders, or else a page of the open ones.
struct OrdersToPack {
    std::vector<std::uint64_t> numbers;
    shop::OrderNumber after{};

    void read(http::Parameters& given) {
        const auto named = given.text({"orders"});
        read_after(given, after, "an order number");
        if (!named) return;
        std::vector<std::string> words;
        for (const std::string& word : boost::split(words, *named, [](char c) { return c == ','; }))
            numbers.push_back(json::parse_positive(word).value_or(0));
        if (numbers.size() > slips_at_once_max || std::ranges::count(numbers, 0u) > 0 || given.peek("after"))
            given.refuse("orders", "must be 1 to " + std::to_string(slips_at_once_max) +
                                       R"( order numbers with commas between them, and excludes "after")");
        after = shop::OrderNumber{std::ranges::min(numbers) - 1};
    }
};

/// The order with its customer, if the client may read it.
Checking<ShownOrder> order_to_print(const RouteContext& context, const http::Request& request,
                                    shop::OrderNumber wanted) {
    const ReadOrder read{.number = wanted, .with_customer = true};
    CO_TRY(found, co_await context.link.read(read, request.deadline));
    auto& order = found.order;
    if (order && may_read(context.config, request, order->key))
        co_return ShownOrder::of(std::move(*order), std::move(found.customer));
    co_return http::problem(
        404,
        "There is no order " + std::to_string(number(wanted)) +
            ", or it is somebody else's. Send its Idempotency-Key or an administrator's credential.",
        "unknown-order");
}

Handling print_paper(const RouteContext& context, http::Request& request, PaperPath path) {
    if (path.name == "slip" && !is_staff(context.config, request))
        co_return staff_only(http::bearer(request.headers).has_value());
    CO_TRY(order, co_await order_to_print(context, request, path.of.order));
    CO_TRY(view, co_await context.settings.read(request.deadline));
    const shop::OrderView& placed = order;
    CO_TRY(then, co_await context.link.settings_for(placed, view->settings, request.deadline));
    const papers::Shop settings = papers::Shop::of(context.config, then);
    papers::Printer printer(paper_format(request));
    if (path.name == "slip") {
        printer.add_slip(settings, order);
    } else if (path.name == "receipt") {
        printer.add_receipt(settings, order);
    } else {
        const auto invoice = std::ranges::find(order.issued(), path.name, &shop::Invoice::number);
        if (invoice == order.issued().end())
            co_return http::problem(
                404, "The papers of an order are slip, receipt, and the numbers in its invoices.");
        CO_TRY(billing, co_await context.link.ask(method::read_billing, invoice->billing, request.deadline));
        printer.add_invoice(settings, order, *invoice, billing);
    }
    co_return paper_response(request, printer);
}

Checking<OrderList> orders_to_pack(const RouteContext& context, const http::Request& request,
                                   const OrdersToPack& named) {
    const ListOrders wanted{.status = std::string(shop::order_status::open),
                            .after = named.after,
                            .limit = slips_at_once_max,
                            .with_mails = true};
    CO_TRY(open, co_await context.link.ask(method::list_orders, wanted, request.deadline));
    if (named.numbers.empty()) co_return std::move(open);

    OrderList chosen; // most of them are in that page, which saves a call for each
    for (const std::uint64_t one : named.numbers) {
        const auto listed = std::ranges::find(open.orders, shop::OrderNumber{one}, &ShownOrder::number);
        if (listed != open.orders.end()) {
            chosen.orders.push_back(*listed);
            continue;
        }
        CO_TRY(found, co_await order_to_print(context, request, shop::OrderNumber{one}));
        chosen.orders.push_back(std::move(found));
    }
    co_return chosen;
}

Handling print_slips(const RouteContext& context, http::Request& request, OrdersToPack named) {
    CO_TRY(found, co_await orders_to_pack(context, request, named));
    CO_TRY(view, co_await context.settings.read(request.deadline));
    papers::Shop settings;
    const shop::OrderView* previous = nullptr;
    papers::Printer printer(paper_format(request));
    for (const ShownOrder& order : found.orders) {
        if (previous == nullptr || previous->settings != order.settings ||
            previous->delivery != order.delivery) {
            previous = &order;
            CO_TRY(then, co_await context.link.settings_for(*previous, view->settings, request.deadline));
            settings = papers::Shop::of(context.config, then);
        }
        printer.add_slip(settings, order);
        co_await net::sleep_until(context.node.scheduler,
                                  context.node.scheduler.now()); // lets other requests run
    }
    http::Response response = paper_response(request, printer);
    if (const auto next = found.next)
        response.with("Link", "<slips?after=" + std::to_string(number(*next)) + R"(>; rel="next")");
    co_return response;
}

} // namespace

papers::Format paper_format(const http::Request& request) {
    return request.header("Accept").value_or("").starts_with("text/plain") ? papers::Format::text
                                                                           : papers::Format::html;
}

http::Response paper_response(const http::Request& request, papers::Printer& printer) {
    http::Response response = http::text_response(printer.document());
    if (paper_format(request) == papers::Format::html) response.content_type = "text/html; charset=utf-8";
    return std::move(response)
        .with("Cache-Control", "no-store")
        .with("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'");
}

void paper_routes(Routes& routes, const RouteContext& context) {
    const auto route = routes.of(context);
    route(http::Verb::get, "/v1/orders/{number}/papers/{paper}", for_customers, &print_paper);
    route(http::Verb::get, "/v1/papers/slips", for_staff, &print_slips);
}

} // namespace bookstore::roles::frontend
