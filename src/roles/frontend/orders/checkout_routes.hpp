#pragma once

/// \file
/// A frontend's routes for reservations, checkouts and orders, and the helpers that they share.

#include "roles/frontend/route_context.hpp"

namespace bookstore::roles::frontend {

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
/// /v1/mails.
std::vector<http::Route> mail_routes(const RouteContext& context);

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
