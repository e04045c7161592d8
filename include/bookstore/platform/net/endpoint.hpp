#pragma once
/// \file
/// A TCP address: IPv4, IPv6 (`[::1]:3211`) or a host name, and a port.
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/error.hpp>

namespace bookstore::net {

struct Endpoint {
    std::string host; ///< without brackets
    std::uint16_t port = 0;

    auto operator<=>(const Endpoint&) const = default;
};

/// "127.0.0.1:3211", "[::1]:3211", "books.example:3211".
std::string to_string(const Endpoint& e);
/// `default_port` 0: the port is compulsory. An IPv6 address without brackets has none. Or invalid_argument.
base::result<Endpoint> parse_endpoint(std::string_view text, std::uint16_t default_port = 0);
/// 127.0.0.0/8, ::1 or "localhost".
bool is_loopback(const Endpoint& e);
/// An IPv4 or IPv6 address, not a name.
bool is_numeric(const Endpoint& e);

/// The local addresses to listen on so that others can connect to `e`: a numeric address is listened on
/// itself, "localhost" on both loopback addresses, any other name on every address of this host. The name is
/// not resolved: Debian's installer maps a host's own name to 127.0.1.1, which no other host can reach, and
/// behind NAT it maps to an address that this host does not have.
std::vector<Endpoint> listening_addresses(const Endpoint& e);

} // namespace bookstore::net
