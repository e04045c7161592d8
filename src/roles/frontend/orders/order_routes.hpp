#pragma once

/// \file
/// The helpers that a frontend's routes for reservations, checkouts and orders share.

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {

/// The answer to any outcome of shop::Reserve but Reserved.
http::Response reservation_refusal(const shop::CatalogOutcome& outcome, const shop::Tariff& tariff = {});
inline shop::Destination destination_of(const shop::Customer& customer) {
    const shop::Address address = customer.address.value_or(shop::Address());
    return {address.country, address.state, address.postal_code};
}
/// Adds the members that frontends derive. A person gets no key, which would outlive their removal.
void complete_order(const RouteContext& context, const shop::Settings& settings, ShownOrder& order,
                    const http::Request& request);
/// The order that `found` has, with its entity tag.
http::Response shown_order(const RouteContext& context, ReadOrderAnswer found, const http::Request& request,
                           int status = 200);
/// Returns the order as the command has left it.
Checking<ReadOrderAnswer> make_order_change(const RouteContext& context, shop::ChangeOrder command,
                                            base::TimePoint deadline);
/// Gives the order in `found` the tax of its corrected customer's address. After a failure, the request can
/// be repeated.
Checking<void> follow_country(const RouteContext& context, const http::Request& request,
                              ReadOrderAnswer& found, shop::Address former);

} // namespace bookstore::roles::frontend
