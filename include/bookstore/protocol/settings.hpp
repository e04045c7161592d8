#pragma once

/// \file
/// The settings between processes, and their relation to the configuration file.

#include <bookstore/cluster/config.hpp>
#include <bookstore/protocol/protocol.hpp>

namespace bookstore::roles {

struct ReadSettings {
    std::uint64_t minimum_version = 0; ///< of the catalog
    static constexpr auto fields() { return list(&ReadSettings::minimum_version); }
};
struct SavedSettings {
    std::optional<shop::Settings> settings = {};
    shop::Staff staff = {};
    bool has_pages = false; ///< the owner has written some
    static constexpr auto fields() {
        return list(&SavedSettings::settings, &SavedSettings::staff,
                    field(&SavedSettings::has_pages, {.since = 10}));
    }
};

/// The answer relies on no clock.
struct FindPerson {
    std::string token; ///< its stored hash
    static constexpr auto fields() { return list(&FindPerson::token); }
};
struct FoundPerson {
    std::string name = {}, role = {}; ///< empty: nobody holds the token
    static constexpr auto fields() { return list(&FoundPerson::name, &FoundPerson::role); }
};

struct ReadPages {
    std::vector<std::string> names;
    static constexpr auto fields() {
        return list(field(&ReadPages::names, {.max = shop::OwnerPage::count_max}));
    }
};
struct FoundPages {
    std::vector<shop::OwnerPage> pages; ///< those that exist, in the order of the names
    static constexpr auto fields() { return list(&FoundPages::pages); }
};

/// Asks for the images that the books above `after` name, listed or not. The last answer adds those of the
/// settings and the owner's pages.
struct FindUsedImages {
    static constexpr std::size_t books_max = 20'000; ///< examined for one answer
    shop::ItemId after{};
    static constexpr auto fields() { return list(&FindUsedImages::after); }
};
struct UsedImages {
    std::vector<std::uint64_t> ids; ///< shop::image_id(); unsorted, with repetitions
    shop::ItemId next{};            ///< the next request's `after`; 0: this is the last answer
    static constexpr auto fields() { return list(&UsedImages::ids, &UsedImages::next); }
};

/// The services that a frontend's file names.
struct ConfiguredServices {
    bool mail = false, stripe = false;
    static constexpr auto fields() {
        return list(field("mail", &ConfiguredServices::mail), field("stripe", &ConfiguredServices::stripe));
    }
};

/// GET /v1/settings.
struct ShownSettings : shop::Settings {
    ConfiguredServices services;
    static constexpr auto fields() {
        return Settings::fields() + list(field("services", &ShownSettings::services, {.read_only = true}));
    }
};

/// POST /v1/settings/test-mail.
struct TestMail {
    std::string to;
    static constexpr auto fields() {
        return list(field("to", &TestMail::to, {.max = 254, .optional = true}));
    }
};

/// The result of a test mail, or of a check of the Stripe key.
struct ServiceCheck {
    bool ok = false;
    std::string code, detail;
    static constexpr auto fields() {
        return list(field("ok", &ServiceCheck::ok), field("code", &ServiceCheck::code),
                    field("detail", &ServiceCheck::detail));
    }
};

/// The settings in force: `saved`, or while that is null, those of the file.
inline const shop::Settings& settings_of(const cluster::Config& config, const shop::Settings* saved) {
    return saved == nullptr ? config.settings : *saved;
}

/// The seller for an invoice that is issued `now`.
shop::Issuer issuer_of(const shop::Settings& settings, base::WallTime now);
/// Whether the staff must still confirm an invoice that lacks details of the seller or of `recipient`. The
/// result goes into shop::Issuer::asks. `recipient` is null if the request cannot name one.
bool needs_invoice_question(const shop::Settings& settings, const shop::Billing* recipient,
                            shop::Questions confirmed);
/// Whether payments with Stripe move no money.
bool is_test_mode(const cluster::Config& config);

} // namespace bookstore::roles
