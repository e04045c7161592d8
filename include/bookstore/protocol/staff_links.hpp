#pragma once
/// \file
/// The links that sign the staff in. Frontends make them, and so does `bookstorectl restore`.
#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/http/router.hpp>

namespace bookstore::roles {

/// The length of a sign-in link's code, and of a token.
inline constexpr std::size_t secret_digits = 40;

/// Uses no secret key, so tokens survive a change of the cluster's secret. Tokens are too long to guess.
inline std::string stored_hash_of(std::string_view secret) {
    return http::hmac_hex("bookstored staff", secret);
}

/// The link uses the shop's url if that serves the back office, and otherwise the address of `frontend`.
inline std::string invitation_link(const cluster::Config& config, const net::Endpoint& frontend,
                                   const std::string& code) {
    const bool url_has_office =
        !config.checkout.url.empty() && (config.public_office || config.public_addresses.empty());
    const std::string own = (config.tls.certificate.empty() ? "http://" : "https://") + to_string(frontend);
    return (url_has_office ? config.checkout.url : own) + "/office#/join/" + code;
}

} // namespace bookstore::roles
