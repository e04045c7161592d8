#pragma once

/// \file
/// The sections [checkout], [stripe], [mail] and [webhook] of the configuration.

#include <filesystem>
#include <string>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::cluster {

/// The keys of [checkout] that are no members of shop::Settings. They also count after a save.
struct CheckoutSettings {
    bool sell_without_payment = false; ///< to everybody, although the shop has had a checkout
    std::string url;                   ///< without a slash at its end
    base::Duration hold = base::seconds(1'800);
    /// From the checkout until its personal data is erased, unless the order is open. 0: never.
    base::Duration keep_customers = std::chrono::days(730);
    /// Erased data has left every file after this time, and the data of a checkout without an order is
    /// erased.
    base::Duration erase_within = std::chrono::hours(24);
};

struct StripeSettings {
    std::filesystem::path secret_key_file, webhook_secret_file;
    std::string secret_key, webhook_secret; ///< the contents of these files; empty: Stripe is not used
    std::string api_url = "https://api.stripe.com";
};

struct MailSettings {
    std::string server; ///< smtp:// or smtps://; empty: no mail is sent
    std::string user, password;
    std::filesystem::path password_file;
    std::filesystem::path ca_file; ///< empty: the system's authorities
    std::string from, staff;
    std::string alerts;        ///< gets the mails about findings; empty: nobody
    std::string greeting = {}; ///< the name in EHLO; empty: one that the server accepts
    std::string login = {};    ///< a mechanism of SASL, such as "PLAIN"; empty: one that the server offers
};

struct WebhookEndpoint {
    std::string url;
    std::filesystem::path secret_file = {};
    std::string secret = {}; ///< the contents of that file: "whsec_" and base64
};

} // namespace bookstore::cluster
