#include <bookstore/protocol/settings.hpp>

#include <bookstore/base/time_zone.hpp>

namespace bookstore::roles {

shop::Settings settings_of(const cluster::Config& config, const shop::Settings* saved) {
    if (saved != nullptr) return *saved;
    const cluster::CheckoutSettings& file = config.checkout;
    shop::Settings settings;
    settings.name = config.shop_name;
    settings.locale = config.locale;
    settings.time_zone = config.time_zone;
    settings.seller = file.seller;
    settings.tax_number = file.tax_number;
    settings.bank_details = file.bank_details;
    settings.pickup = file.pickup;
    settings.terms_url = file.terms_url;
    settings.privacy_url = file.privacy_url;
    settings.payments = file.payments;
    for (const cluster::DeliveryOption& line : file.deliveries)
        settings.deliveries.push_back({line.name, line.price, line.countries});
    for (const cluster::TaxOption& line : file.taxes)
        settings.taxes.push_back({line.tax_class, shop::percent_text(line.rate), line.countries});
    if (file.always_invoices) settings.invoices = "always";
    settings.unpaid_days = std::chrono::ceil<std::chrono::days>(file.unpaid_time).count();
    settings.copies_max = file.copies_max;
    settings.open_per_client_max = file.open_per_client_max;
    settings.open_max = file.open_max;
    settings.unpaid_per_client_max = file.unpaid_per_client_max;
    settings.unpaid_max = file.unpaid_max;
    settings.mails_per_address_max = file.mails_per_address_max;
    return settings;
}

std::vector<std::string> overridden_keys(const cluster::Config& config) {
    std::vector<std::string> keys = record::differences(settings_of(config), settings_of(cluster::Config()));
    for (std::string& key : keys) {
        if (key == "payments") key = "payment";
        if (key == "deliveries") key = "delivery";
        if (key == "taxes") key = "tax";
        std::ranges::replace(key, '_', '-');
        key.insert(0, key == "name" || key == "locale" || key == "time-zone" ? "shop." : "checkout.");
    }
    return keys;
}

shop::Issuer issuer_of(const shop::Settings& settings, base::WallTime now) {
    using namespace std::chrono;
    const year_month_day today(
        floor<days>(sys_time<milliseconds>(milliseconds(static_cast<std::int64_t>(now)))));
    const sys_days new_year((today.year() + years(1)) / January / 1);
    const milliseconds start(static_cast<std::int64_t>(base::start_of_day(new_year, settings.time_zone)));
    return {settings.name,
            settings.seller,
            settings.tax_number,
            settings.bank_details,
            settings.locale,
            settings.time_zone,
            floor<seconds>(new_year.time_since_epoch() - start).count()};
}

bool is_test_mode(const cluster::Config& config) {
    return config.stripe.secret_key.find("_test_") == 2;
}

} // namespace bookstore::roles
