#pragma once

/// \file
/// A frontend's routes for reservations, checkouts and orders, and the helpers that they share.

#include "roles/frontend/orders/cashier.hpp"
#include "roles/frontend/replica_selector.hpp"
#include "roles/frontend/settings/settings_cache.hpp"

namespace bookstore::roles::frontend {

class ReadHandler;

/// The references outlive the routes.
struct RouteContext {
    ShopLink& link;
    payments::Cashier& cashier;
    ReplicaSelector& selector;
    SettingsCache& settings;
};

/// Quotes, checkouts and Stripe's events.
std::vector<http::Route> checkout_routes(const RouteContext& context);
std::vector<http::Route> reservation_routes(const RouteContext& context);
/// POST /v1/orders for a body that names a reservation.
http::Route reserved_order_route(const RouteContext& context);
/// Changes to orders; stray payments.
std::vector<http::Route> order_change_routes(const RouteContext& context);
/// GET /v1/orders and the reports.
std::vector<http::Route> order_list_routes(const RouteContext& context);
/// PATCH and DELETE /v1/orders/{number}/customer.
std::vector<http::Route> customer_routes(const RouteContext& context);
/// /v1/shop and /v1/settings.
std::vector<http::Route> settings_routes(const RouteContext& context);
/// /v1/pages.
std::vector<http::Route> page_routes(const RouteContext& context, ReadHandler& reads);

using CheckoutHandler = boost::asio::awaitable<http::Response> (*)(const RouteContext&, http::Request);
/// A route that answers 503 below shop::checkout_level, and 415 to a body that is not JSON.
http::Route checkout_route(const RouteContext& context, http::Verb verb, std::string pattern,
                           CheckoutHandler handler, http::Access access = http::Access::administrator);

/// Of the routes that take copies without payment: a shop with a checkout keeps them for the staff.
http::Access purchase_access(const cluster::Config& config);
/// Whether the request has an administrator's credential, on a listener where that counts.
bool is_staff(const cluster::Config& config, const http::Request& request);
/// Whether it is from the staff, or has `key` as its Idempotency-Key. Numbers are easy to guess; keys are
/// not.
bool may_read(const cluster::Config& config, const http::Request& request, std::string_view key);
shop::Author author_of(const NodeContext& context, const http::Request& request);

http::Response no_content();
/// The answer to a customer who wants copies while SettingsCache::refuses_purchases().
http::Response shop_closed(const SettingsCache& settings, bool has_credential);
/// The answer to any outcome of shop::Reserve but Reserved.
http::Response reservation_refusal(const shop::CatalogOutcome& outcome, const shop::Tariff& tariff = {});
/// The order that `found` has, with its entity tag.
http::Response shown_order(const cluster::Config& config, const shop::Settings& settings,
                           const ReplicaSelector& selector, ReadOrderAnswer found, bool for_staff,
                           int status = 200);
/// Gives the order in `found` the tax of its corrected customer's country. Returns a failure, after which the
/// request can be repeated.
boost::asio::awaitable<std::optional<http::Response>> follow_country(const RouteContext& context,
                                                                     const http::Request& request,
                                                                     ReadOrderAnswer& found,
                                                                     std::string former_country);

} // namespace bookstore::roles::frontend
