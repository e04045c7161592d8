// Reads of orders, the sales report and the ledger.

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/services/papers/papers.hpp>

#include "roles/frontend/orders/order_routes.hpp"
#include "roles/frontend/orders/sales_report.hpp"

namespace bookstore::roles::frontend {
namespace {

// ---- Orders ----

Handling show_order(const RouteContext& context, http::Request& request, OrderPath path) {
    const ReadOrder wanted{
        .number = path.order, .with_customer = true, .with_mails = is_staff(context.config, request)};
    CO_TRY(found, co_await context.link.read(wanted, request.deadline));
    if (auto& order = found.order; order && may_read(context.config, request, order->key)) {
        if (auto& papers = order->invoices; papers && !found.customer && is_staff(context.config, request))
            for (shop::Invoice& paper : *papers) {
                const std::uint64_t id = paper.billing;
                CO_TRY(named, co_await context.link.ask(method::read_billing, id, request.deadline));
                paper.erased = !named && (id != 0 || order->customer != 0);
            }
        co_return shown_order(context, std::move(found), request);
    }
    co_return http::problem(404,
                            "There is no such order, or it is somebody else's. To read an order, send "
                            "the Idempotency-Key of its purchase or an administrator's credential.",
                            "unknown-order");
}

struct OrderFilter : ListOrders {
    void read(http::Parameters& given) {
        using namespace shop::order_status;
        constexpr std::size_t orders_default = 100, email_bytes_max = 254, sought_bytes_max = 200;
        given.choice("status", status, {open, completed, cancelled});
        given.choice("payment", payment, {shop::payment_status::unpaid, shop::payment_status::paid});
        if (const auto text = given.text({.name = "email", .min = 1, .max = email_bytes_max})) {
            email = shop::ascii_email(base::normalise(*text).value_or(""));
            if (email.empty() || email.size() > email_bytes_max)
                given.refuse("email",
                             "must be text of 1 to " + std::to_string(email_bytes_max) + " bytes in UTF-8");
        }
        if (const auto text = given.text({.name = "q", .min = 1, .max = sought_bytes_max})) {
            sought = base::normalise(*text).value_or("");
            if (record::problem_with_text("q", sought, {.min = 1, .max = sought_bytes_max}))
                given.refuse("q",
                             "must be text of 1 to " + std::to_string(sought_bytes_max) + " bytes in UTF-8");
        }
        given.flag("flagged", flagged);
        given.choice("needs", needs, {"payment", "packing", "overdue", "refund", "books", "embargo"});
        given.flag("test", with_tests);
        std::string sort = "number";
        given.choice("sort", sort, {"number", "newest"});
        newest = sort == "newest";
        read_after(given, after, "an order number");
        limit = orders_default;
        given.number("limit", limit, {.max = base::limits::page_orders_max});
    }
};

/// Translates `needs` into filters that the replicas can serve. The caller must filter by `needs` again.
ListOrders for_replicas(ListOrders wanted) {
    wanted.with_mails = true;
    const bool is_unpaid = wanted.needs == "payment" || wanted.needs == "overdue";
    wanted.flagged = wanted.flagged || wanted.needs == "refund";
    if (wanted.needs == "refund") wanted.needs.clear();
    if (is_unpaid && wanted.payment.empty()) wanted.payment = shop::payment_status::unpaid;
    if (!wanted.needs.empty() && !is_unpaid && wanted.status.empty())
        wanted.status = shop::order_status::open;
    return wanted;
}

Handling answer_order_list(const RouteContext& context, http::Request& request, OrderFilter filter) {
    const base::Scheduler& clock = context.node.scheduler;
    const base::TimePoint stop = request.deadline - (request.deadline - clock.now()) / 2;
    const bool searches = !filter.sought.empty();
    std::vector<shop::Book> books; // with the sought ISBN
    if (const auto isbn = filter.sought.size() >= 13 ? shop::parse_isbn(filter.sought)
                                                     : std::nullopt) { // orders are sought by title
        Query by_isbn = Query::of(Query::Shape::books);
        by_isbn.isbns.push_back(*isbn);
        CO_TRY(answer, co_await context.link.ask(method::query, by_isbn, request.deadline));
        books = record::own_json<json::FoundBooks>(answer.body).books;
        if (!books.empty()) filter.sought = books.front().title;
    }
    ListOrders wanted = for_replicas(filter);
    OrderList found;
    do {
        wanted.after = found.next.value_or(wanted.after);
        CO_TRY(page, co_await context.link.ask(method::list_orders, wanted, request.deadline));
        std::erase_if(page.orders, [&](const ShownOrder& order) {
            return !books.empty() && std::ranges::all_of(books, [&](const shop::Book& book) {
                return order.index_of(book.id) == order.lines.size();
            });
        });
        found = std::move(page);
    } while (searches && found.orders.empty() && found.next && clock.now() < stop);
    const auto view = co_await context.settings.read_or_last();
    for (ShownOrder& order : found.orders)
        shop::correct_deadline(order, view->settings.time_zone);
    std::erase_if(found.orders, [&, now = context.node.scheduler.wall_now()](const ShownOrder& order) {
        return !has_need(order, order.person, filter.needs, filter.with_tests) ||
               (filter.needs == "overdue" && !is_overdue(order, now));
    });
    for (ShownOrder& order : found.orders)
        complete_order(context, view->settings, order, request);
    co_return Reply(found).with("Cache-Control", "no-store");
}

Handling answer_overdue(const RouteContext& context, http::Request& request, Answers<Overdue> reply) {
    const auto found = co_await context.link.ask(method::find_overdue, no_request, request.deadline);
    if (!found) co_return found.error();
    co_return reply(*found).with("Cache-Control", "no-store");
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
    std::string csv = to_csv(report);
    if (request.currency.empty()) { // each line names its currency
        for (const std::string& other : report.other_currencies) {
            request.currency = other;
            const SalesReport more = make_report(request, sum.parts(), currency);
            if (more.total.has_overflow()) return report_too_large(overflow);
            csv += to_csv(more, false);
        }
    }
    return csv_response(std::move(csv), "sales-by-" + report.by + (report.basis.empty() ? "-" : "-supply-") +
                                            report.from + "-" + report.to);
}

/// A report may take longer than other requests, so its request is parked.
struct PendingReport {
    ReportRequest request;
    base::TimePoint deadline;
    http::Responder responder;
    bool by_owner = false, client_left = false;
};

Handling compile_report(const RouteContext& context, const PendingReport& pending) {
    const NodeContext& node = context.node;
    const auto call_deadline = [&] { return step_deadline(context, pending.deadline); };
    const auto view = co_await context.settings.read_or_last();
    // Any employee may count the drawer.
    const auto today = base::parse_day(base::local_day(node.scheduler.wall_now(), view->settings.time_zone));
    if (const ReportRequest& asked = pending.request;
        !pending.by_owner && (!asked.has_methods() || asked.first != today || asked.last != today))
        co_return http::owners_only();
    CO_CHECK(co_await context.levels.require(pending.request.feature_level(), call_deadline()));

    SalesSum sum;
    ReadSales wanted{pending.request.scope(view->settings.time_zone)};
    wanted.by_supply = pending.request.basis == "supply";
    wanted.with_country = pending.request.as_csv && pending.request.by == "day";
    wanted.by = pending.request.by;
    for (bool more = true; more;) {
        auto page = co_await context.link.ask(method::read_sales, wanted, call_deadline());
        if (pending.client_left || node.scheduler.now() >= pending.deadline)
            co_return http::problem_from(base::Errc::timed_out,
                                         "The report took too long. Ask for fewer days.");
        if (!page && page.error() != base::Errc::too_large) co_return page.error();
        if (page)
            for (SalesPart& part : page->parts)
                if (!part.test || pending.request.with_tests) sum.add(std::move(part));
        if (!page || sum.size() > SalesSum::parts_max)
            co_return report_too_large("The report has more than " + std::to_string(SalesSum::parts_max) +
                                       " rows.");
        wanted.first = page->next.value_or(shop::ItemId{});
        more = page->next.has_value();
    }
    co_return report_response(pending.request, sum, node.config.currency);
}

boost::asio::awaitable<void> send_report(const RouteContext& context,
                                         std::shared_ptr<PendingReport> pending) {
    Reply reply = co_await compile_report(context, *pending);
    std::move(pending->responder).send(std::move(reply));
}

void start_report(const RouteContext& context, http::Request& request, http::Responder responder,
                  ReportRequest wanted, Answers<SalesReport>) {
    const bool by_owner = http::is_owner(context.config.credentials, request);
    const auto pending = std::make_shared<PendingReport>(PendingReport{
        std::move(wanted), context.node.scheduler.now() + report_time_max, std::move(responder), by_owner});
    const auto on_close = [weak = std::weak_ptr(pending)] {
        if (const auto report = weak.lock()) report->client_left = true;
    };
    if (!pending->responder.park(pending->deadline, on_close))
        return std::move(pending->responder).send(http::problem_from(base::Errc::overloaded));
    const auto task = [&context, pending] { return send_report(context, pending); };
    net::spawn(context.node.executor, "sales report", task);
}

Handling answer_ledger(const RouteContext& context, http::Request& request, LedgerRequest wanted,
                       Answers<LedgerPage> reply) {
    CO_TRY(view, co_await context.settings.read(request.deadline));
    const std::string& time_zone = view->settings.time_zone;
    const ReadLedger read = wanted.in(time_zone);
    CO_TRY(page, co_await context.link.ask(method::read_ledger, read, request.deadline));
    if (!wanted.with_tests) std::erase_if(page.transactions, std::mem_fn(&LedgerTransaction::test));
    for (LedgerTransaction& posted : page.transactions) {
        posted.day = base::local_day(posted.at, time_zone);
        if (posted.currency.empty()) posted.currency = context.config.currency;
        posted.decimals = base::decimals_of(posted.currency);
    }
    co_return reply(page).with("Cache-Control", "no-store");
}

struct InvoiceFilter {
    LedgerRequest days;
    ReadInvoices wanted{.span = {}, .limit = 100};
    void read(http::Parameters& given) {
        days.read(given);
        wanted.number = given.text({.name = "number"}).value_or("");
        given.number("limit", wanted.limit, {.max = base::limits::page_orders_max});
    }
};

Handling answer_invoices(const RouteContext& context, http::Request& request, InvoiceFilter filter,
                         Answers<InvoicePage> reply) {
    CO_TRY(view, co_await context.settings.read(request.deadline));
    filter.wanted.span = filter.days.in(view->settings.time_zone);
    CO_TRY(page, co_await context.link.ask(method::read_invoices, filter.wanted, request.deadline));
    if (!filter.days.with_tests && filter.wanted.number.empty())
        std::erase_if(page.invoices, std::mem_fn(&ListedInvoice::test));
    co_return reply(page).with("Cache-Control", "no-store");
}

} // namespace

void order_list_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    const auto route = routes.of(context);
    route(get, "/v1/orders/{number}", {http::Access::open}, &show_order);
    route(get, "/v1/orders", for_staff, &answer_order_list);
    route(get, "/v1/overdue", for_staff, &answer_overdue);
    route(get, "/v1/ledger", for_owners, &answer_ledger);
    route(get, "/v1/invoices", for_owners, &answer_invoices);
    route(get, "/v1/reports/sales", {http::Access::administrator}, &start_report);
}

bool is_overdue(const shop::OrderView& order, base::WallTime now) {
    if (!has_need(order, std::nullopt, "payment", true)) return false;
    if (order.due_days == 0) return order.pay_by.value_or(now) < now;
    const shop::Invoice* invoice = order.invoice();
    return invoice != nullptr && base::local_day(invoice->due_at.value_or(now), invoice->issuer.time_zone) <
                                     base::local_day(now, invoice->issuer.time_zone);
}

void complete_order(const RouteContext& context, const shop::Settings& settings, ShownOrder& order,
                    const http::Request& request) {
    if (request.person) order.key.clear();
    const bool staff = is_staff(context.config, request);
    order.complete(context.config.currency, staff);
    if (order.is_checkout()) papers::describe_delivery(settings, order);
    shop::correct_deadline(order, settings.time_zone);
    order.written_off = shop::forgiven_debt(order);
    if (!staff) return;
    // Steps cannot be undone after the customer's data has been erased.
    if (order.customer != 0 && !order.person) order.steps.clear();
    auto actions = shop::actions_of(order);
    order.undoable_refunds = shop::undoable_refunds(order);
    if (const shop::StaffStep* step = shop::last_step(order);
        step != nullptr && std::ranges::count(actions, "undo") > 0)
        order.undoes = step->kind;
    if (order.at_counter && order.undoes == shop::step_kind::shipment)
        order.give_back = shop::payouts_of_void(order);
    if (order.is_checkout()) order.actions = std::move(actions);
    order.overdue = is_overdue(order, context.node.scheduler.wall_now());
    order.flags = flags_at(order, context.node.scheduler.wall_now());
}

http::Response shown_order(const RouteContext& context, ReadOrderAnswer found, const http::Request& request,
                           int status, const shop::OrderChanged& change,
                           std::vector<shop::Payment> give_back) {
    const std::string tag = entity_tag(tag_number(found));
    auto order = ShownOrder::of(std::move(found.order).value_or(shop::OrderView()), std::move(found.customer),
                                std::move(found.unsent_mails));
    order.give_back = std::move(give_back);
    complete_order(context, context.settings.last()->settings, order, request);
    order.put_aside = change.put_aside;
    order.taken = change.taken;
    return Reply(order, status).with("ETag", tag);
}

Handling shown_undoing(const RouteContext& context, ReadOrderAnswer found, const http::Request& request,
                       shop::OrderChanged change) {
    // A void removes the payments, so they are read from the sale as it was before the void's entries.
    std::vector<shop::Payment> payouts;
    ReadOrder wanted{.until = change.entry};
    auto sale = found.order;
    const bool is_void = sale && sale->at_counter && sale->is_cancelled() && sale->payments.empty();
    while (is_void && sale && sale->status != shop::order_status::completed) {
        wanted.number = sale->number;
        wanted.until = shop::EntryNumber{number(wanted.until) - 1};
        auto earlier = co_await context.link.read(wanted, request.deadline);
        if (!earlier) co_return change_failure(base::Errc::outcome_unknown, true);
        sale = std::move(earlier->order);
        payouts = shop::payouts_of_void(sale.value_or(shop::OrderView()));
    }
    co_return shown_order(context, std::move(found), request, 200, change, std::move(payouts));
}

} // namespace bookstore::roles::frontend
