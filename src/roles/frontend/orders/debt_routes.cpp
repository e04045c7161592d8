// The debts of several orders together: a customer's statement, and one payment for all of them.

#include <boost/json/parse.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/protocol/joint_payment.hpp>
#include <bookstore/protocol/order_actions.hpp>
#include <bookstore/services/papers/papers.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/orders/order_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

constexpr std::size_t statement_invoices_max = 500;

/// Identifies customers who have no e-mail address. Two people may share a name, so the postal addresses must
/// match, too.
bool is_same_customer(const shop::Customer& one, const shop::Customer& other) {
    const auto address_of = [](const shop::Customer& person) {
        return person.address ? person.address : person.as_billing().address;
    };
    return one.email == other.email && one.name == other.name && address_of(one) == address_of(other);
}

/// The customer's unpaid orders with an invoice, and then those for which the shop owes money.
Checking<std::vector<ShownOrder>> open_orders(const RouteContext& context, shop::Customer customer,
                                              std::string currency, base::TimePoint deadline) {
    std::vector<ShownOrder> open;
    for (const bool credits : {false, true}) {
        ListOrders wanted{
            .email = customer.email, .limit = base::limits::page_orders_max, .with_mails = true};
        wanted.flagged = credits; // an order for which the shop owes money is always flagged
        if (!credits) wanted.payment = shop::payment_status::unpaid;
        for (bool more = true; more;) {
            CO_TRY(page, co_await context.link.ask(method::list_orders, wanted, deadline));
            for (ShownOrder& order : page.orders) {
                shop::correct_deadline(order, context.settings.last()->settings.time_zone);
                order.overdue = is_overdue(order, context.node.scheduler.wall_now());
                const bool is_open = credits ? shop::balance_of(order) < 0 && !order.is_test()
                                             : order.invoice() != nullptr && shop::amount_due(order) > 0;
                if (is_open && order.currency == currency &&
                    (!customer.email.empty() ||
                     is_same_customer(order.person.value_or(shop::Customer()), customer)))
                    open.push_back(std::move(order));
            }
            if (open.size() > statement_invoices_max)
                co_return http::problem(422,
                                        "A statement has at most " + std::to_string(statement_invoices_max) +
                                            " open invoices.",
                                        "report-too-large");
            wanted.after = page.next.value_or(wanted.after);
            more = page.next.has_value();
        }
    }
    co_return open;
}

Handling print_statement(const RouteContext& context, http::Request& request, OrderPath path) {
    const ReadOrder wanted{.number = path.order, .with_customer = true, .with_erasure = true};
    CO_TRY(found, co_await context.link.read(wanted, request.deadline));
    if (!found.order) co_return unknown_order();
    const shop::Customer customer = found.customer.value_or(shop::Customer());
    if (customer.name.empty() || found.erased)
        co_return http::problem(409, "The order has no customer: it is erased, or there was none.",
                                "order-state");
    CO_TRY(view, co_await context.settings.read(request.deadline));
    papers::Shop settings = papers::Shop::of(context.config, view->settings);
    const shop::OrderView order = found.order.value_or(shop::OrderView());
    if (!order.currency.empty()) settings.currency = order.currency;
    CO_TRY(open, co_await open_orders(context, customer, settings.currency, request.deadline));
    std::optional<shop::Billing> recipient;
    if (const shop::Invoice* invoice = order.invoice(); invoice != nullptr && !invoice->outdated) {
        CO_TRY(named, co_await context.link.ask(method::read_billing, invoice->billing, request.deadline));
        recipient = std::move(named);
    }
    papers::Printer printer(paper_format(request));
    printer.add_statement(settings, recipient.value_or(customer.own_billing()), open,
                          context.node.scheduler.wall_now());
    co_return paper_response(request, printer);
}

/// Each order gets a payment of its balance, with a key that follows from the request's. So a repetition
/// finishes a request that has failed halfway, and gives the same answer.
Handling pay_orders(const RouteContext& context, http::Request& request, json::JointPayment body,
                    shop::ChangeTerms terms, Answers<json::PaidOrders> reply) {
    if (terms.expected)
        co_return http::problem(400, "This request takes neither If-Match nor If-None-Match.");
    const std::string key = terms.key.empty() ? context.node.random.uuid() : terms.key;
    std::vector<shop::ChangeOrder> commands;
    for (const shop::OrderNumber order : body.orders) {
        terms.key =
            base::sha256_hex(std::string(shop::unquoted_key(key)) + "\n" + std::to_string(number(order)));
        if (!body.balances.empty()) {
            const ReadOrder wanted{order};
            CO_TRY(found, co_await context.link.read(wanted, request.deadline));
            const shop::OrderView now = found.order.value_or(shop::OrderView());
            // If the balance has changed, expect version 0, so that the catalog refuses the payment. A retry
            // still succeeds, because the catalog checks the key first.
            const std::uint64_t version = now.balance == body.balances.at(commands.size()) ? now.version : 0;
            terms.expected = std::vector{version};
        }
        shop::ChangeOrder command{.action = shop::ChangeOrder::Action::pay, .order = order, .terms = terms};
        json::Payment{std::nullopt, body.method, body.date}.fill(command);
        const auto completed = co_await complete_change(context, request, command);
        if (!completed && completed.error().status == 404)
            co_return http::problem(
                404, "There is no order " + std::to_string(number(order)) + "; nothing was paid.",
                "unknown-order");
        if (!completed) co_return completed.error();
        commands.push_back(std::move(command));
    }
    json::PaidOrders answer;
    for (const shop::ChangeOrder& command : commands) {
        const auto made = co_await make_order_change(context, command, request.deadline);
        const int status = made ? 200 : made.error().status;
        if (!made && status != 409 && status != 412 && answer.orders.empty())
            co_return http::Response(made.error()).with("Idempotency-Key", key);
        if (status >= 500)
            co_return change_failure(base::Errc::outcome_unknown, true).with("Idempotency-Key", key);
        json::PaidOrder& paid = answer.orders.emplace_back(json::PaidOrder{command.order});
        if (made)
            paid.amount = made->order.value_or(shop::OrderView()).payments.back().amount;
        else
            paid.problem = boost::json::parse(made.error().body).at("detail").as_string();
    }
    co_return reply(answer).with("Idempotency-Key", key);
}

} // namespace

void debt_routes(Routes& routes, const RouteContext& context) {
    RouteRules rules{for_staff.access, 14};
    rules.time = 4 * context.node.config.http.request_time; // these routes make many calls in turn
    const auto route = routes.of(context);
    route(http::Verb::get, "/v1/orders/{number}/statement", rules, &print_statement);
    route(http::Verb::post, "/v1/order-payments", rules, &pay_orders);
}

} // namespace bookstore::roles::frontend
