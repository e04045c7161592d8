#pragma once
/// \file
/// Certificates in a folder that goes with its object.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>

#include <stdlib.h>

#include <bookstore/platform/net/certificates.hpp>
#include <bookstore/platform/net/tls.hpp>

namespace bookstore::test {

/// An authority that has signed a certificate for 127.0.0.1.
class Certificates {
public:
    Certificates() {
        std::signal(SIGPIPE, SIG_IGN); // see net::Tls
        std::string name = (std::filesystem::temp_directory_path() / "bookstored-test-XXXXXX").string();
        if (::mkdtemp(name.data()) == nullptr) throw std::runtime_error("mkdtemp " + name);
        folder = name;
        renew();
    }
    ~Certificates() {
        std::error_code ignored;
        std::filesystem::remove_all(folder, ignored);
    }
    Certificates(const Certificates&) = delete;
    Certificates& operator=(const Certificates&) = delete;

    void renew() { net::write_certificates(folder, {"127.0.0.1"}); }

    net::TlsFiles files() const { return {host() / "cert.pem", host() / "key.pem", host() / "ca.pem"}; }
    /// Of a client that shows no certificate.
    net::TlsFiles authority_only() const { return {{}, {}, host() / "ca.pem"}; }
    /// Of a client that shows this authority's certificate, and trusts a server of `other`, too.
    net::TlsFiles trusting(const Certificates& other) const {
        const auto both = folder / "both.pem";
        std::ofstream(both) << std::ifstream(host() / "ca.pem").rdbuf()
                            << std::ifstream(other.host() / "ca.pem").rdbuf();
        return {host() / "cert.pem", host() / "key.pem", both};
    }

    std::filesystem::path host() const { return folder / "127.0.0.1"; }
    std::filesystem::path folder;
};

} // namespace bookstore::test
