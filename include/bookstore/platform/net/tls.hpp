#pragma once
/// \file
/// The certificate that this process shows, and the authority whose certificates it accepts.
#include <filesystem>
#include <memory>
#include <string>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/net/endpoint.hpp>

struct ssl_ctx_st; // OpenSSL's SSL_CTX

namespace bookstore::net {

/// PEM files.
struct TlsFiles {
    std::filesystem::path certificate; ///< and the rest of its chain; empty, like the key: shows none
    std::filesystem::path key;
    /// Signs the certificates of all others; a root or an intermediate. Empty: a server that trusts nobody,
    /// with a certificate of any authority.
    std::filesystem::path authority;

    bool operator==(const TlsFiles&) const = default;
};

/// The contents of these files. Copies share them. Connections keep what they began with, so another Tls may
/// be assigned at any time. The program must ignore SIGPIPE.
///
/// TLS 1.2 or later. There is no session resumption and no early data, so a recorded handshake is useless.
class Tls {
public:
    /// Throws std::invalid_argument, which names the file: unreadable, not PEM, too weak, or a key that every
    /// user of this host can read, that has a passphrase or that is another certificate's. Also when the
    /// authority has not signed the certificate, for servers and for clients: others would refuse it. Dates
    /// are not checked.
    explicit Tls(TlsFiles files);

    const TlsFiles& files() const { return files_; }
    /// When the certificate expires, and the first of the authorities that vouch for it. 0 when there is
    /// none.
    base::WallTime certificate_expires() const { return certificate_expires_; }
    base::WallTime authority_expires() const { return authority_expires_; }
    /// Whether the files have changed since they were read. Blocks on the disk for a moment.
    bool outdated() const;

    ssl_ctx_st& context() const { return *context_; }

private:
    TlsFiles files_;
    std::string stamp_; ///< inodes, sizes and times
    std::shared_ptr<ssl_ctx_st> context_;
    base::WallTime certificate_expires_{}, authority_expires_{};
};

/// Why clients refuse the certificate at `now`, because of its dates or those of its authorities. Names the
/// file; empty when they do not. `tls` has a certificate.
std::string why_invalid_at(const Tls& tls, base::WallTime now);
/// The same for clients that expect `host`, a name or an IP address. An empty one stands for any host.
std::string why_invalid_for(const Tls& tls, const std::string& host);

/// How this process connects to others. Loop thread only.
struct ConnectOptions {
    const Tls* tls = nullptr; ///< null: plain TCP
};
inline const ConnectOptions plain_tcp;

} // namespace bookstore::net
