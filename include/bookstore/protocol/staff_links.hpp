#pragma once
/// \file
/// The links that sign the staff in. Frontends make them, and so does `bookstorectl restore`.
#include <bookstore/cluster/config.hpp>
#include <bookstore/http/router.hpp>

namespace bookstore::roles {

/// Of a link's code, and of a token.
inline constexpr std::size_t secret_digits = 40;

/// Has no secret key, so that tokens outlive a change of the cluster's secret. They are too long to guess.
inline std::string stored_hash_of(std::string_view secret) {
    return http::hmac_hex("bookstored staff", secret);
}

/// The link leads to `frontend` unless the shop's url has the back office.
inline std::string invitation_link(const cluster::Config& config, const net::Endpoint& frontend,
                                   const std::string& code) {
    const bool url_has_office =
        !config.checkout.url.empty() && (config.public_office || config.public_addresses.empty());
    const std::string own = (config.tls.certificate.empty() ? "http://" : "https://") + to_string(frontend);
    return (url_has_office ? config.checkout.url : own) + "/office#/join/" + code;
}

} // namespace bookstore::roles
