#pragma once

/// \file
/// From the settings of [checkout] to the prices of one delivery, and to the choices that customers see.
/// Pure.

#include <bookstore/cluster/config.hpp>
#include <bookstore/protocol/json.hpp>

namespace bookstore::roles::frontend {

/// `country`: capital letters, or empty. It counts only for a delivery that has countries. Without a
/// `delivery` there is no shipping.
record::Parsed<shop::Tariff> tariff_for(const cluster::CheckoutSettings& settings,
                                        const std::string& delivery, std::string country);

/// Whether the delivery needs an address, whose country then decides the tax.
bool is_shipped(const cluster::CheckoutSettings& settings, const std::string& delivery);
/// The seller for an invoice that is issued `now`.
shop::Issuer issuer_of(const cluster::Config& config, base::WallTime now);
/// Whether payments with Stripe move no money.
bool is_test_mode(const cluster::Config& config);

/// GET /v1/shop.
json::Shop describe_shop(const cluster::Config& config, bool closed);

} // namespace bookstore::roles::frontend
