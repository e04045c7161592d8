#pragma once

/// \file
/// Tells clients apart, for limits.

#include <string>

namespace bookstore::http {

/// The IPv4 address, or the first half of the IPv6 address: one subscriber has all of such a network.
std::string network_of(const std::string& client);

} // namespace bookstore::http
