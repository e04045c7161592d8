// GET /v1/orders, GET /v1/overdue and GET /v1/reports/sales.

#include <bookstore/base/text.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/net/loop.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/record/json.hpp>

#include "roles/frontend/orders/checkout_routes.hpp"
#include "roles/frontend/orders/sales_report.hpp"
#include <bookstore/protocol/order_queries.hpp>

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

// ---- Lists ----

std::variant<ListOrders, http::Response> parse_order_list(const http::Request& request) {
    constexpr std::size_t orders_default = 100, email_bytes_max = 254;
    namespace status = shop::order_status;
    const auto parsed = parse_page(request, "an order number", base::limits::page_orders_max);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) return *refusal;
    const auto is_among = [&request](std::string_view name, std::initializer_list<std::string_view> values) {
        const auto value = request.parameter(name);
        return !value || std::ranges::count(values, *value) > 0;
    };
    if (!is_among("status", {status::open, status::completed, status::cancelled}))
        return http::problem(400, R"(The parameter "status" must be open, completed or cancelled.)");
    if (!is_among("payment", {shop::payment_status::unpaid, shop::payment_status::paid}))
        return http::problem(400, R"(The parameter "payment" must be unpaid or paid.)");
    if (!is_among("flagged", {"true", "false"}))
        return http::problem(400, R"(The parameter "flagged" must be true or false.)");
    if (!is_among("sort", {"number", "newest"}))
        return http::problem(400, R"(The parameter "sort" must be number or newest.)");

    ListOrders wanted;
    if (const auto email = request.parameter("email")) {
        wanted.email = base::normalise(*email).value_or("");
        if (wanted.email.empty() || wanted.email.size() > email_bytes_max)
            return http::problem(400, R"(The parameter "email" must be text of 1 to )" +
                                          std::to_string(email_bytes_max) + " bytes in UTF-8.");
    }
    wanted.status = request.parameter("status").value_or("");
    wanted.payment = request.parameter("payment").value_or("");
    wanted.flagged = request.parameter("flagged") == "true";
    wanted.newest = request.parameter("sort") == "newest";
    wanted.after = shop::OrderNumber{std::get<PageRequest>(parsed).after};
    wanted.limit = std::get<PageRequest>(parsed).limit.value_or(orders_default);
    return wanted;
}

awaitable<http::Response> answer_order_list(const RouteContext& context, http::Request request) {
    auto parsed = parse_order_list(request);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    std::get<ListOrders>(parsed).with_mails = context.selector.has_level(shop::outbox_level);
    const std::string wanted = encode(std::get<ListOrders>(parsed));
    const auto found = decode_answer<OrderList>(
        co_await context.link.ask_orders(method::list_orders, wanted, request.deadline));
    if (!found) co_return http::problem_from(found.error());
    co_return http::json_response(record::to_json(*found)).with("Cache-Control", "no-store");
}

awaitable<http::Response> answer_overdue(const RouteContext& context, http::Request request) {
    const auto answer =
        co_await context.link.ask_catalog(method::find_overdue, std::string(), request.deadline);
    const auto found = decode_answer<Overdue>(answer);
    if (!found && found.error() == base::Errc::protocol_error)
        co_return feature_level_response(shop::NoteTime::feature_level);
    if (!found) co_return http::problem_from(found.error());
    co_return http::json_response(record::to_json(*found)).with("Cache-Control", "no-store");
}

// ---- Reports ----

constexpr std::uint64_t report_rows_max = 2'000'000; ///< orders and entries that one report reads
constexpr std::size_t report_parts_max = 50'000;     ///< books, or pairs of a day and a rate
constexpr base::Duration report_time_max = base::seconds(60);

http::Response report_too_large(const std::string& reason) {
    return http::problem(422, reason + " Ask for fewer days.", "report-too-large");
}

http::Response report_response(const ReportRequest& request, const SalesSum& sum, std::string currency) {
    const SalesReport report = make_report(request, sum.parts(), std::move(currency));
    if (report.total.has_overflow()) return report_too_large("The sums of these days do not fit in 64 bits.");
    if (!request.as_csv) return http::json_response(record::to_json(report));
    http::Response response = http::text_response(to_csv(report));
    response.content_type = "text/csv; charset=utf-8";
    const std::string name = "sales-by-" + report.by + "-" + report.from + "-" + report.to + ".csv";
    return std::move(response).with("Content-Disposition", "attachment; filename=\"" + name + '"');
}

/// A report may take longer than other requests, so its request is parked.
struct PendingReport {
    ReportRequest request;
    base::TimePoint deadline;
    http::Responder responder;
    bool client_left = false;
};

awaitable<http::Response> compile_report(const RouteContext& context, const PendingReport& pending) {
    const NodeContext& node = context.link.context();
    const auto call_deadline = [&] {
        return std::min(pending.deadline, node.scheduler.now() + node.config.http.request_time);
    };
    const bool has_level = co_await context.has_level(call_deadline());
    if (!has_level) co_return context.selector.level_refusal(shop::checkout_level);

    SalesSum sum;
    ReadSales wanted{pending.request.scope};
    for (std::uint64_t rows = 0; !wanted.rest || !wanted.rest->empty();) {
        auto page = decode_answer<SalesPage>(
            co_await context.link.ask_orders(method::read_sales, encode(wanted), call_deadline()));
        if (pending.client_left || node.scheduler.now() >= pending.deadline)
            co_return http::problem_from(base::Errc::timed_out,
                                         "The report took too long. Ask for fewer days.");
        if (!page) co_return http::problem_from(page.error());
        for (SalesPart& part : page->parts)
            sum.add(std::move(part));
        rows += page->rows;
        if (rows > report_rows_max)
            co_return report_too_large("These days have more than " + std::to_string(report_rows_max) +
                                       " orders and journal entries.");
        if (sum.size() > report_parts_max)
            co_return report_too_large("The report has more than " + std::to_string(report_parts_max) +
                                       " rows.");
        wanted.rest = page->rest;
    }
    co_return report_response(pending.request, sum, node.config.currency);
}

awaitable<void> send_report(RouteContext context, std::shared_ptr<PendingReport> pending) {
    http::Response response = co_await compile_report(context, *pending);
    std::move(pending->responder).send(std::move(response));
}

void start_report(const RouteContext& context, const http::Request& request, http::Responder responder) {
    const NodeContext& node = context.link.context();
    auto parsed = parse_report(request, context.settings.last()->settings.time_zone);
    if (auto* refusal = std::get_if<http::Response>(&parsed))
        return std::move(responder).send(std::move(*refusal));
    const auto pending = std::make_shared<PendingReport>(
        PendingReport{std::get<ReportRequest>(std::move(parsed)), node.scheduler.now() + report_time_max,
                      std::move(responder)});
    const auto on_close = [weak = std::weak_ptr(pending)] {
        if (const auto report = weak.lock()) report->client_left = true;
    };
    if (!pending->responder.park(pending->deadline, on_close))
        return std::move(pending->responder).send(http::problem_from(base::Errc::overloaded));
    const auto task = [context, pending] { return send_report(context, pending); };
    net::spawn(node.executor, "sales report", task);
}

/// The days of a report depend on the time zone in the settings.
awaitable<void> start_report_later(RouteContext context, http::Request request, http::Responder responder) {
    co_await context.settings.read_or_last();
    start_report(context, request, std::move(responder));
}

} // namespace

std::vector<http::Route> order_list_routes(const RouteContext& context) {
    const auto report = [context](http::Request& request, http::Responder responder) {
        if (context.settings.current()) return start_report(context, request, std::move(responder));
        const auto task = [context, request, to = std::make_shared<http::Responder>(std::move(responder))] {
            return start_report_later(context, request, std::move(*to));
        };
        net::spawn(context.link.context().executor, "sales report", task);
    };
    return {checkout_route(context, http::Verb::get,
                           "/v1/orders?status&payment&email&flagged&sort&after&limit", &answer_order_list),
            checkout_route(context, http::Verb::get, "/v1/overdue", &answer_overdue),
            {http::Verb::get, "/v1/reports/sales?from&to&by&format", report, http::Access::owner}};
}

} // namespace bookstore::roles::frontend
