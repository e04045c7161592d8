#pragma once
/// \file
/// The defaults that every command gives to a shop that it makes, grows or restores.
#include <filesystem>
#include <string>
#include <vector>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

inline constexpr CommandOption no_tls_option{"no-tls", "",
                                             "The hosts send tokens and customers' data in plain text."};
inline constexpr std::string_view tls_advice =
    "The ports of the replica lines use TLS. Their clients on other machines, such as Prometheus, need\n"
    "/etc/bookstored/ca.pem of a host.\n";

/// Whether a shop without TLS gets it on `hosts`: it does if it leaves loopback, or grows from one host to
/// several. A shop that had several hosts keeps its choice. `former` is empty for a new shop.
bool gets_tls(const std::vector<std::string>& former, const std::vector<std::string>& hosts);

/// The text of a configuration in which empty replicas need a permit, and which has TLS if `tls` is set.
/// Keeps the keys that `text` sets. `folder`: where the hosts have their files.
std::string with_safe_keys(std::string text, const std::filesystem::path& folder, bool tls);

/// The text of a configuration for a shop that the public reaches. It takes no orders until its owner chooses
/// a payment. Returns `text` if that has a checkout, or sells without payment on purpose.
std::string with_checkout(std::string text);

/// Gives each host's folder in `top` the files that with_safe_keys() names, and the authority's key, so that
/// any host can add or replace another. Throws like net::write_certificates().
void write_host_certificates(const std::filesystem::path& top, const std::vector<std::string>& hosts);

} // namespace bookstore::ctl
