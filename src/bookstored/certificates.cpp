#include "bookstored/certificates.hpp"

#include <algorithm>
#include <stdexcept>
#include <string>

#include <bookstore/bookstored/process.hpp>

namespace bookstore::server {
namespace {

net::TlsFiles public_files(const cluster::Config& config) {
    return {config.public_cert_file, config.public_key_file, {}};
}

/// --check-config needs no role and id.
bool names_a_process(const cluster::Config& config) {
    return std::ranges::none_of(config.keys, [](const cluster::KeyInForce& key) {
        return (key.key == "process.role" || key.key == "process.id") && key.from.front() == "default";
    });
}

} // namespace

Certificates::Certificates(const cluster::Config& config) {
    try {
        if (config.tls != net::TlsFiles{}) for_cluster.emplace(config.tls, config.self().host);
        if (config.role == cluster::Role::frontend && !config.public_cert_file.empty())
            for_public.emplace(public_files(config), "");
    } catch (const std::invalid_argument& e) {
        throw cluster::ConfigError(e.what());
    }
}

Certificates Certificates::successor(const cluster::Config& config, base::WallTime now) const {
    Certificates next = *this;
    if (for_cluster) next.for_cluster = for_cluster->successor(config.tls, config.self().host, now);
    if (for_public) next.for_public = for_public->successor(public_files(config), "", now);
    return next;
}

std::vector<net::WatchedTls*> Certificates::all() {
    std::vector<net::WatchedTls*> configured;
    if (for_cluster) configured.push_back(&*for_cluster);
    if (for_public) configured.push_back(&*for_public);
    return configured;
}

std::vector<std::string> check_certificates(const cluster::Config& config, base::WallTime now) {
    std::error_code ignored;
    if (!names_a_process(config) && !config.public_cert_file.empty() &&
        !std::filesystem::exists(config.public_cert_file, ignored)) {
        cluster::Config without = config; // this host may have no frontend
        without.public_cert_file.clear();
        auto warnings = check_certificates(without, now);
        warnings.push_back(config.public_cert_file.string() + ": there is no such file; frontends need it");
        return warnings;
    }
    Certificates certificates(config);
    for (const net::WatchedTls* tls : certificates.all())
        if (const std::string fault = net::why_invalid_at(tls->current(), now); !fault.empty())
            throw cluster::ConfigError(fault);
    if (!certificates.for_cluster || !names_a_process(config) || config.retired()) return {};
    // Only a warning: nobody may call this process by the name in its replica line.
    const std::string fault = net::why_invalid_for(certificates.for_cluster->current(), config.self().host);
    if (fault.empty()) return {};
    return {fault};
}

} // namespace bookstore::server
