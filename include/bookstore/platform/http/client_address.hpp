#pragma once
/// \file
/// The address of a client behind a proxy, for Request::client and for limits.
#include <optional>
#include <string>

#include <bookstore/platform/http/message.hpp>

namespace bookstore::http {

/// All servers of this process take the client's address from the header `name`, such as X-Forwarded-For.
/// Empty, as at the start: from the connection. Call it while no server runs.
void trust_client_header(std::string name);

/// The last address in the trusted header: the proxy has written that one, and the client all before it.
/// Nothing when no header is trusted, or when it is missing or does not end in an IP address.
std::optional<std::string> forwarded_client(const Request& request);

/// The IPv4 address, or the first half of the IPv6 address: one subscriber has all of such a network.
std::string network_of(const std::string& client);

} // namespace bookstore::http
