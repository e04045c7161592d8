#include "roles/frontend/orders/paper_routes.hpp"

#include <boost/algorithm/string/split.hpp>

#include <bookstore/base/hash.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/net/loop.hpp>
#include <bookstore/papers/papers.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/order_queries.hpp>

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

constexpr std::size_t slips_at_once_max = 100;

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

/// The order with its customer, if the client may read it.
awaitable<std::variant<ShownOrder, http::Response>>
order_to_print(const RouteContext& context, const http::Request& request, std::uint64_t number) {
    const ReadOrder wanted{.number = shop::OrderNumber{number}, .with_customer = true};
    auto found = co_await context.link.read(wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    auto& order = found->order;
    if (order && may_read(context.link.context().config, request, order->key))
        co_return ShownOrder::of(std::move(*order), std::move(found->customer));
    co_return http::problem(
        404,
        "There is no order " + std::to_string(number) +
            ", or it is somebody else's. Send its Idempotency-Key or an administrator's credential.",
        "unknown-order");
}

awaitable<http::Response> print_paper(const RouteContext& context, http::Request request) {
    const cluster::Config& config = context.link.context().config;
    const auto parsed = parse_find_order(request);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    const std::string& name = request.captures.at(1);
    if (name == "slip" && !is_staff(config, request))
        co_return http::bearer(request.headers) ? http::credential_wrong() : http::credential_missing();
    const auto found = co_await order_to_print(context, request, std::get<FindOrderRequest>(parsed).number);
    if (const auto* refusal = std::get_if<http::Response>(&found)) co_return *refusal;
    const auto& order = std::get<ShownOrder>(found);

    const auto view = co_await context.settings.read(request.deadline);
    if (!view) co_return http::problem_from(view.error());
    const shop::OrderView& placed = order;
    const auto then = co_await context.link.settings_for(placed, (*view)->settings, request.deadline);
    if (!then) co_return http::problem_from(then.error());
    const papers::Shop settings = papers::Shop::of(config, *then);
    papers::Printer printer(paper_format(request));
    if (name == "slip") {
        printer.add_slip(settings, order);
    } else if (name == "receipt") {
        printer.add_receipt(settings, order);
    } else {
        const auto invoice = std::ranges::find(order.issued(), name, &shop::Invoice::number);
        if (invoice == order.issued().end())
            co_return http::problem(
                404, "The papers of an order are slip, receipt, and the numbers in its invoices.");
        const auto billing =
            co_await context.link.ask(method::read_billing, invoice->billing, request.deadline);
        if (!billing) co_return http::problem_from(billing.error());
        printer.add_invoice(settings, order, *invoice, *billing);
    }
    co_return paper_response(request, printer);
}

/// The orders that the request names, or else a page of the open ones.
awaitable<std::variant<OrderList, http::Response>> orders_to_pack(const RouteContext& context,
                                                                  const http::Request& request) {
    const auto page = parse_page(request, "an order number", slips_at_once_max);
    if (const auto* refusal = std::get_if<http::Response>(&page)) co_return *refusal;
    std::vector<std::uint64_t> numbers;
    ListOrders wanted{.status = std::string(shop::order_status::open),
                      .after = shop::OrderNumber{std::get<PageRequest>(page).after},
                      .limit = slips_at_once_max,
                      .with_mails = context.selector.has_level(shop::outbox_level)};
    if (const auto named = request.parameter("orders")) {
        std::vector<std::string> words;
        for (const std::string& word : boost::split(words, *named, [](char c) { return c == ','; }))
            numbers.push_back(json::parse_positive(word).value_or(0));
        if (numbers.size() > slips_at_once_max || std::ranges::count(numbers, 0u) > 0 ||
            request.parameter("after"))
            co_return http::problem(
                400, R"(The parameter "orders" must be 1 to )" + std::to_string(slips_at_once_max) +
                         R"( order numbers with commas between them, and excludes "after".)");
        wanted.after = shop::OrderNumber{std::ranges::min(numbers) - 1};
    }
    const auto open = co_await context.link.ask(method::list_orders, wanted, request.deadline);
    if (!open) co_return http::problem_from(open.error());
    if (numbers.empty()) co_return *open;

    OrderList chosen; // most of them are in that page, which saves a call for each
    for (const std::uint64_t one : numbers) {
        const auto listed = std::ranges::find(open->orders, shop::OrderNumber{one}, &ShownOrder::number);
        if (listed != open->orders.end()) {
            chosen.orders.push_back(*listed);
            continue;
        }
        auto found = co_await order_to_print(context, request, one);
        if (const auto* refusal = std::get_if<http::Response>(&found)) co_return *refusal;
        chosen.orders.push_back(std::get<ShownOrder>(std::move(found)));
    }
    co_return chosen;
}

awaitable<http::Response> print_slips(const RouteContext& context, http::Request request) {
    const NodeContext& node = context.link.context();
    const auto found = co_await orders_to_pack(context, request);
    if (const auto* refusal = std::get_if<http::Response>(&found)) co_return *refusal;
    const auto view = co_await context.settings.read(request.deadline);
    if (!view) co_return http::problem_from(view.error());
    papers::Shop settings;
    const shop::OrderView* previous = nullptr;
    papers::Printer printer(paper_format(request));
    for (const ShownOrder& order : std::get<OrderList>(found).orders) {
        if (previous == nullptr || previous->settings != order.settings ||
            previous->delivery != order.delivery) {
            previous = &order;
            const auto then =
                co_await context.link.settings_for(*previous, (*view)->settings, request.deadline);
            if (!then) co_return http::problem_from(then.error());
            settings = papers::Shop::of(node.config, *then);
        }
        printer.add_slip(settings, order);
        co_await net::sleep_until(node.scheduler, node.scheduler.now()); // lets other requests run
    }
    http::Response response = paper_response(request, printer);
    if (const auto next = std::get<OrderList>(found).next)
        response.with("Link", "<slips?after=" + std::to_string(number(*next)) + R"(>; rel="next")");
    co_return response;
}

} // namespace

std::vector<http::Route> paper_routes(const RouteContext& context) {
    using enum http::Verb;
    return {
        checkout_route(context, get, "/v1/orders/{number}/papers/{paper}", &print_paper, http::Access::open),
        checkout_route(context, get, "/v1/papers/slips?orders&after", &print_slips),
    };
}

void add_paper_fields(const shop::Settings& settings, ShownOrder& order) {
    if (order.is_checkout()) papers::describe_delivery(settings, order);
}

awaitable<std::variant<std::uint64_t, http::Response>> store_billing(const RouteContext& context,
                                                                     shop::OrderNumber order,
                                                                     std::optional<shop::Billing> given,
                                                                     base::TimePoint deadline) {
    if (!given) {
        const ReadOrder wanted{.number = order, .with_customer = true};
        const auto found = co_await context.link.read(wanted, deadline);
        if (!found) co_return http::problem_from(found.error());
        const auto& customer = found->customer;
        if (!customer) co_return std::uint64_t{0};
        given = customer->as_billing();
    }
    // A repetition gets the same id. No checkout's key has a line break.
    const std::uint64_t key_hash =
        base::hash64(std::to_string(number(order)) + "\n" + record::encode(*given));
    const shop::StoreCustomer command{key_hash, shop::Customer::of(*given),
                                      context.link.context().scheduler.wall_now()};
    const auto outcome = co_await context.link.ask(method::store_customer, command, deadline);
    if (!outcome) co_return http::problem_from(outcome.error());
    if (const auto* stored = std::get_if<shop::CustomerStored>(&*outcome)) co_return stored->id;
    co_return http::problem_from(base::Errc::overloaded);
}

} // namespace bookstore::roles::frontend
