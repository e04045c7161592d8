#pragma once
/// \file
/// The entrance: how customers who know only the shop's domain reach a host that works. Each host with a
/// frontend runs Caddy, and keepalived moves a shared address between these hosts. Pure.
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/net/endpoint.hpp>

namespace bookstore::ctl {

struct Entrance {
    std::string domain;
    std::string shared_address{};              ///< empty: the domain has a DNS record for each host
    std::vector<std::string> former_domains{}; ///< the latest first; they redirect, like www.
};

inline constexpr std::size_t former_domains_max = 8;

/// Beside bookstored.conf. It keeps the Entrance for later commands.
inline constexpr std::string_view entrance_record = "entrance.env";
/// With the argument `on`, it gives a host's entrance_files() to Caddy and keepalived; `off` undoes that.
inline constexpr std::string_view entrance_script = "/usr/share/bookstored/entrance";
/// The public listener of entrance_keys().
inline const net::Endpoint entrance_listener{"127.0.0.1", 8080};

/// Caddy signs the certificate of such a name itself, and no customer reaches it.
inline bool is_local_domain(std::string_view domain) {
    return domain.ends_with(".localhost");
}

/// `before` with the values of --domain and --shared-address, which may be "none". Another domain makes
/// that of `before` a former one. The result is safe in configuration files and shell commands. Throws
/// UsageError.
std::optional<Entrance> choose_entrance(std::optional<Entrance> before,
                                        const std::optional<std::string>& domain,
                                        const std::optional<std::string>& shared_address);
/// Reads the text of entrance_record. Throws UsageError.
Entrance parse_entrance_record(std::string_view text);

/// The sections that bookstored.conf needs behind this entrance.
std::string entrance_keys(const Entrance& entrance);

/// The texts of the files for /etc/bookstored of `host`, by their names. `hosts`: all that have a frontend.
/// `listener`: the public listener, without TLS. Throws UsageError if a host has the shared address or, among
/// several, the domain as its name.
std::map<std::string, std::string> entrance_files(const Entrance& entrance, const std::string& host,
                                                  const std::vector<std::string>& hosts,
                                                  const net::Endpoint& listener = entrance_listener);
/// Whether `text` is a file of entrance_files(), of any release, that nobody has edited.
bool is_generated(std::string_view text);

/// A sentence that names the DNS records which the entrance needs.
std::string dns_advice(const Entrance& entrance, const std::vector<std::string>& hosts);
/// Lines about what a change of the domain leaves to the owner; empty: the domain stays.
std::string move_advice(const std::optional<Entrance>& before, const Entrance& now);

} // namespace bookstore::ctl
