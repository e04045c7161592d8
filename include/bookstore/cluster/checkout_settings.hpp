#pragma once

/// \file
/// The sections [checkout], [stripe], [mail] and [webhook] of the configuration.

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <bookstore/base/time.hpp>

namespace bookstore::cluster {

struct DeliveryOption {
    std::string name;
    std::int64_t price = 0;                  ///< in the currency's smallest unit
    std::vector<std::string> countries = {}; ///< empty: it needs no address. A name may have several lines.
};

struct TaxOption {
    std::string tax_class;
    std::int64_t rate = 0;                   ///< 7 % is 7'000
    std::vector<std::string> countries = {}; ///< empty: for all others, and without an address
};

struct CheckoutSettings {
    std::vector<std::string> payments; ///< "later", "stripe"; empty: the shop has no checkout
    bool sell_without_payment = false; ///< to everybody, although the shop has had a checkout
    std::vector<DeliveryOption> deliveries;
    std::vector<TaxOption> taxes; ///< the first class is the default
    std::string url;              ///< without a slash at its end
    base::Duration hold = base::seconds(1'800);
    base::Duration unpaid_time = std::chrono::days(14);
    bool always_invoices = false; ///< otherwise on request

    // Texts for pages, mails and receipts. A list has one element for each line.
    std::vector<std::string> seller, bank_details, pickup;
    std::string tax_number, terms_url, privacy_url;

    /// From the checkout until its personal data is erased, unless the order is open. 0: never.
    base::Duration keep_customers = std::chrono::days(730);
    /// Erased data has left every file after this time, and the data of a checkout without an order is
    /// erased.
    base::Duration erase_within = std::chrono::hours(24);

    // Limits for strangers; 0: none.
    std::int64_t copies_max = 100; ///< in one checkout
    std::int64_t open_per_client_max = 20, open_max = 10'000;
    std::int64_t unpaid_per_client_max = 20, unpaid_max = 1'000;
    std::int64_t mails_per_address_max = 20; ///< checkouts with one e-mail address in a day

    bool enabled() const { return !payments.empty(); }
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
};

struct WebhookEndpoint {
    std::string url;
    std::filesystem::path secret_file = {};
    std::string secret = {}; ///< the contents of that file: "whsec_" and base64
};

} // namespace bookstore::cluster
