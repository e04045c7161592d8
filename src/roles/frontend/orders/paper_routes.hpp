#pragma once

/// \file
/// A frontend's routes for papers, and the parts of other routes that serve papers.

#include "roles/frontend/orders/checkout_routes.hpp"

namespace bookstore::roles::frontend {

std::vector<http::Route> paper_routes(const RouteContext& context);

/// See papers::describe_delivery().
void add_paper_fields(const shop::Settings& settings, ShownOrder& order);

/// Stores the recipient of an invoice: `given`, or else the order's customer. Returns the id for
/// shop::Invoice::billing, which is 0 without either, or the refusal. Data that no invoice uses is erased.
boost::asio::awaitable<std::variant<std::uint64_t, http::Response>>
store_billing(const RouteContext& context, shop::OrderNumber order, std::optional<shop::Billing> given,
              base::TimePoint deadline);

} // namespace bookstore::roles::frontend
