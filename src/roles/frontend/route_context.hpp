#pragma once

/// \file
/// What the routes of a frontend share: their context, and the rules on who may do what.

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

} // namespace bookstore::roles::frontend
