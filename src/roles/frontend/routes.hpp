#pragma once

/// \file
/// The context of a frontend's routes, and the rules on who may do what.

#include <bookstore/services/papers/papers.hpp>

#include "roles/frontend/checkout/wrong_codes.hpp"
#include "roles/frontend/payments/cashier.hpp"
#include "roles/frontend/read_handler.hpp"
#include "roles/frontend/settings/settings_cache.hpp"
#include "roles/link/change_route.hpp"

namespace bookstore::roles::frontend {

/// The references outlive the routes.
struct RouteContext {
    ShopLink& link;
    payments::Cashier& cashier;
    ReplicaSelector& selector;
    SettingsCache& settings;
    ReadHandler& reads;
    ChangeContext changes;
    const NodeContext& node = link.context();
    const cluster::Config& config = node.config;
    const ShopLevels& levels = selector.levels;
    mutable WrongCodes wrong_codes = {};
};

/// The references outlive the routes.
void original_routes(Routes& routes, const RouteContext& context, cluster::HealthMonitor& monitor,
                     LeasedCache& cache);
/// POST /v1/orders with a body that names a reservation.
http::Handler reserved_order_handler(const Routes& routes, const RouteContext& context);

/// The rules of most routes for orders and the staff. Requests wait until both groups' levels are known.
inline constexpr RouteRules for_customers{.access = http::Access::open, .level = base::feature_floor},
    for_staff{http::Access::administrator, for_customers.level},
    for_owners{http::Access::owner, for_customers.level};

/// An order server may first have to build its `ledger.db`.
inline constexpr base::Duration ledger_wait_max = base::seconds(60);

inline base::TimePoint step_deadline(const RouteContext& context, base::TimePoint deadline) {
    return std::min(deadline, context.node.scheduler.now() + context.config.http.request_time);
}

template <typename Request, typename Answer>
Checking<Answer> ask_ledger(const RouteContext& context, Method<Request, std::optional<Answer>> method,
                            Request wanted, base::TimePoint deadline) {
    while (context.node.scheduler.now() < deadline) {
        CO_TRY(answer, co_await context.link.ask(method, wanted, step_deadline(context, deadline)));
        if (answer) co_return std::move(*answer);
    }
    co_return http::problem_from(base::Errc::not_ready,
                                 "The order servers are still reading the journal; try again later.");
}

/// Of the routes that take copies without payment: a shop with a checkout keeps them for the staff.
http::Access purchase_access(const cluster::Config& config);
/// Whether the request has an administrator's credential, on a listener where that counts.
bool is_staff(const cluster::Config& config, const http::Request& request);
/// Whether the request confirms a sale despite an embargo. Only the staff may do so.
inline bool confirms_embargo(const cluster::Config& config, const http::Request& request,
                             Confirmation answers) {
    return has_question(answers.confirmed, shop::Question::embargo) && is_staff(config, request);
}
/// Whether it is from the staff, or has `key` as its Idempotency-Key. Numbers are easy to guess; keys are
/// not.
bool may_read(const cluster::Config& config, const http::Request& request, std::string_view key);
shop::Author author_of(const NodeContext& context, const http::Request& request);
/// `terms` with the author and the time, and with a random key if they have none.
shop::ChangeTerms keyed_terms(const NodeContext& context, const http::Request& request,
                              shop::ChangeTerms terms);

/// Removes `key` from the answer that gives a person a new order or checkout. See complete_order().
void hide_key(http::Response& response);

/// HTML, unless the request accepts plain text first.
papers::Format paper_format(const http::Request& request);
http::Response paper_response(const http::Request& request, papers::Printer& printer);

/// `csv` as a download of the file `name`.csv.
http::Response csv_response(std::string csv, const std::string& name);

inline http::Response accepted() {
    return {202, "", {}, ""};
}
/// 401 or 403 to a request that only the staff may send.
http::Response staff_only(bool has_credential);
/// The answer to a customer who wants copies in a shop that does not sell without payment.
http::Response shop_closed(const SettingsCache& settings, bool has_credential);

} // namespace bookstore::roles::frontend
