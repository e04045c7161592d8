#pragma once
/// \file
/// The certificates of a running server, which follow their files.
#include <string>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/net/tls.hpp>

namespace bookstore::net {

/// Never replaces certificates that clients accept by certificates that they would refuse. Loop thread only.
class WatchedTls {
public:
    /// `host`: the name or address that clients expect; empty: any. Throws like Tls. Accepts an expired
    /// certificate: the clock may still be wrong after a boot, and renew() takes a new one.
    WatchedTls(TlsFiles files, std::string host);

    /// Keeps its address for as long as this object lives, also when another one is assigned.
    const Tls& current() const { return current_; }
    /// Why the files on the disk are not in use; empty when they are.
    const std::string& refusal() const { return refusal_; }

    /// Reads files that are to replace these. Throws like Tls, and also when the certificate is invalid at
    /// `now` or for `host` while the current one is not.
    WatchedTls successor(TlsFiles files, std::string host, base::WallTime now) const;
    /// Uses the successor if the files have changed, or logs why not. Blocks on the disk for a moment.
    void renew(base::WallTime now);
    /// Logs why clients would refuse the current certificate, if they would.
    void warn_if_invalid(base::WallTime now) const;

private:
    Tls current_;
    std::string host_;
    std::string refusal_;
};

} // namespace bookstore::net
