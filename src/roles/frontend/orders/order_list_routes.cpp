// GET /v1/orders, GET /v1/overdue, GET /v1/reports/sales and GET /v1/ledger.

#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/base/time_zone.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/net/loop.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/record/json.hpp>

#include "roles/frontend/orders/checkout_routes.hpp"
#include "roles/frontend/orders/paper_routes.hpp"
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
    if (!is_among("needs", {"payment", "packing"}))
        return http::problem(400, R"(The parameter "needs" must be payment or packing.)");
    if (!is_among("sort", {"number", "newest"}))
        return http::problem(400, R"(The parameter "sort" must be number or newest.)");

    ListOrders wanted;
    if (const auto email = request.parameter("email")) {
        wanted.email = shop::ascii_email(base::normalise(*email).value_or(""));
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
    auto& wanted = std::get<ListOrders>(parsed);
    wanted.with_mails = context.selector.has_level(shop::outbox_level);
    const bool has_accounts = context.selector.has_level(shop::account_level);
    const std::string need(request.parameter("needs").value_or(""));
    if (has_accounts) wanted.needs = need; // earlier replicas take only the two filters below
    if (need == "payment" && wanted.payment.empty()) wanted.payment = shop::payment_status::unpaid;
    if (need == "packing" && wanted.status.empty()) wanted.status = shop::order_status::open;
    auto found = co_await context.link.ask(method::list_orders, wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    std::erase_if(found->orders,
                  [&](const ShownOrder& order) { return !has_need(order, order.person, need); });
    const cluster::Config& config = context.link.context().config;
    const auto view = co_await context.settings.read_or_last();
    for (ShownOrder& order : found->orders) {
        order.complete(config.currency, true, has_accounts);
        add_paper_fields(view->settings, order);
    }
    co_return http::json_response(record::to_json(*found)).with("Cache-Control", "no-store");
}

awaitable<http::Response> answer_overdue(const RouteContext& context, http::Request request) {
    const auto found = co_await context.link.ask(method::find_overdue, no_request, request.deadline);
    if (lacks_method(found)) co_return feature_level_response(shop::NoteTime::feature_level);
    if (!found) co_return http::problem_from(found.error());
    co_return http::json_response(record::to_json(*found)).with("Cache-Control", "no-store");
}

// ---- Reports ----

constexpr base::Duration report_time_max = base::seconds(60);

http::Response report_too_large(const std::string& reason) {
    return http::problem(422, reason + " Ask for fewer days.", "report-too-large");
}

http::Response report_response(ReportRequest request, const SalesSum& sum, const std::string& currency) {
    const SalesReport report = make_report(request, sum.parts(), currency);
    const std::string overflow = "The sums of these days do not fit in 64 bits.";
    if (report.total.has_overflow()) return report_too_large(overflow);
    if (!request.as_csv) return http::json_response(record::to_json(report));
    http::Response response = http::text_response(to_csv(report));
    if (request.currency.empty()) { // each line names its currency
        for (const std::string& other : report.other_currencies) {
            request.currency = other;
            const SalesReport more = make_report(request, sum.parts(), currency);
            if (more.total.has_overflow()) return report_too_large(overflow);
            response.body += to_csv(more, false);
        }
    }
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
    const bool has_level = co_await context.selector.wait_for_level(shop::checkout_level, call_deadline());
    if (!has_level) co_return context.selector.level_refusal(shop::checkout_level);

    SalesSum sum;
    ReadSales wanted{pending.request.scope};
    if (context.selector.has_level(shop::account_level))
        wanted.by = pending.request.by;
    else if (pending.request.by == "country" || pending.request.by == "method")
        co_return context.selector.level_refusal(shop::account_level);
    for (bool more = true; more;) {
        auto page = co_await context.link.ask(method::read_sales, wanted, call_deadline());
        if (pending.client_left || node.scheduler.now() >= pending.deadline)
            co_return http::problem_from(base::Errc::timed_out,
                                         "The report took too long. Ask for fewer days.");
        if (!page && page.error() != base::Errc::too_large) co_return http::problem_from(page.error());
        if (page)
            for (SalesPart& part : page->parts)
                sum.add(std::move(part));
        if (!page || sum.size() > SalesSum::parts_max) {
            const std::size_t limit = !page && wanted.by.empty() ? SalesPage::books_max : SalesSum::parts_max;
            co_return report_too_large("The report has more than " + std::to_string(limit) + " rows.");
        }
        if (!page->rest.empty()) wanted.rest = page->rest;
        wanted.first = page->next.value_or(shop::ItemId{});
        more = page->next || !page->rest.empty();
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

awaitable<http::Response> answer_ledger(const RouteContext& context, http::Request request) {
    const cluster::Config& config = context.link.context().config;
    const auto view = co_await context.settings.read(request.deadline);
    if (!view) co_return http::problem_from(view.error());
    const std::string& time_zone = (*view)->settings.time_zone;
    const auto parsed = parse_ledger_request(request, time_zone);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    if (!context.selector.has_level(shop::account_level))
        co_return context.selector.level_refusal(shop::account_level);
    auto page =
        co_await context.link.ask(method::read_ledger, std::get<ReadLedger>(parsed), request.deadline);
    if (!page) co_return http::problem_from(page.error());
    for (LedgerTransaction& posted : page->transactions) {
        posted.day = base::to_iso8601(base::local_time(posted.at, time_zone)).substr(0, 10);
        if (posted.currency.empty()) posted.currency = config.currency;
        posted.decimals = base::decimals_of(posted.currency);
    }
    co_return http::json_response(record::to_json(*page)).with("Cache-Control", "no-store");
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
                           "/v1/orders?status&payment&email&flagged&needs&sort&after&limit",
                           &answer_order_list),
            checkout_route(context, http::Verb::get, "/v1/overdue", &answer_overdue),
            checkout_route(context, http::Verb::get, "/v1/ledger?from&to&after", &answer_ledger,
                           http::Access::owner),
            {http::Verb::get, "/v1/reports/sales?from&to&by&format&currency", report, http::Access::owner}};
}

} // namespace bookstore::roles::frontend
