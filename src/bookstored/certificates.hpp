#pragma once
/// \file
/// The certificates that a configuration gives to the listeners of a process.
#include <optional>
#include <vector>

#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/net/watched_tls.hpp>

namespace bookstore::server {

struct Certificates {
    /// Reads the files. Throws cluster::ConfigError.
    explicit Certificates(const cluster::Config& config);
    /// For a reload, which switches neither on or off: see net::WatchedTls::successor(). Throws
    /// std::invalid_argument.
    Certificates successor(const cluster::Config& config, base::WallTime now) const;

    /// Those of the two that are configured.
    std::vector<net::WatchedTls*> all();

    std::optional<net::WatchedTls> for_cluster; ///< [tls]
    std::optional<net::WatchedTls> for_public;  ///< [frontend] public-cert-file; only on a frontend
};

} // namespace bookstore::server
