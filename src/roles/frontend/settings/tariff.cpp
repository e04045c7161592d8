#include "roles/frontend/settings/tariff.hpp"

#include <set>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/base/money.hpp>
#include <bookstore/base/time_zone.hpp>

namespace bookstore::roles::frontend {
namespace {

/// A line for the country wins over the line without countries.
std::vector<shop::TaxRate> rates_in(const std::vector<cluster::TaxOption>& taxes,
                                    const std::string& country) {
    std::vector<shop::TaxRate> rates;
    for (const cluster::TaxOption& tax : taxes)
        if (std::ranges::count(rates, tax.tax_class, &shop::TaxRate::tax_class) == 0)
            rates.push_back({tax.tax_class, 0});
    for (const bool named : {false, true})
        for (const cluster::TaxOption& tax : taxes)
            if (named ? std::ranges::count(tax.countries, country) > 0 : tax.countries.empty())
                std::ranges::find(rates, tax.tax_class, &shop::TaxRate::tax_class)->rate = tax.rate;
    return rates;
}

} // namespace

record::Parsed<shop::Tariff> tariff_for(const cluster::CheckoutSettings& settings,
                                        const std::string& delivery, std::string country) {
    if (delivery.empty()) return {shop::Tariff{0, rates_in(settings.taxes, country)}, {}};
    std::set<std::string> names, countries;
    for (const cluster::DeliveryOption& option : settings.deliveries) {
        names.insert(option.name);
        if (option.name != delivery) continue;
        if (option.countries.empty()) country.clear();
        if (option.countries.empty() || std::ranges::count(option.countries, country) > 0)
            return {shop::Tariff{option.price, rates_in(settings.taxes, country)}, {}};
        countries.insert(option.countries.begin(), option.countries.end());
    }
    if (countries.empty())
        return {std::nullopt, names.empty() ? "this shop has no deliveries"
                                            : "delivery must be one of " + boost::join(names, ", ")};
    return {std::nullopt, "the delivery " + delivery +
                              " needs an address in one of these countries: " + boost::join(countries, ", ")};
}

bool is_shipped(const cluster::CheckoutSettings& settings, const std::string& delivery) {
    const auto option = std::ranges::find(settings.deliveries, delivery, &cluster::DeliveryOption::name);
    return option != settings.deliveries.end() && !option->countries.empty();
}

shop::Issuer issuer_of(const cluster::Config& config, base::WallTime now) {
    using namespace std::chrono;
    const year_month_day today(
        floor<days>(sys_time<milliseconds>(milliseconds(static_cast<std::int64_t>(now)))));
    const sys_days new_year((today.year() + years(1)) / January / 1);
    const milliseconds start(static_cast<std::int64_t>(base::start_of_day(new_year, config.time_zone)));
    const cluster::CheckoutSettings& settings = config.checkout;
    return {config.shop_name,
            settings.seller,
            settings.tax_number,
            settings.bank_details,
            config.locale,
            config.time_zone,
            floor<seconds>(new_year.time_since_epoch() - start).count()};
}

bool is_test_mode(const cluster::Config& config) {
    return config.stripe.secret_key.find("_test_") == 2;
}

json::Shop describe_shop(const cluster::Config& config, bool closed) {
    json::Shop shop{config.shop_name, config.currency, base::decimals_of(config.currency), config.locale,
                    config.cover_origins};
    if (config.time_zone != "UTC") shop.time_zone = config.time_zone;
    const cluster::CheckoutSettings& settings = config.checkout;
    if (!settings.enabled() && !closed) return shop; // the orders of a closed shop need these, too
    const bool test_mode = is_test_mode(config);
    json::CheckoutChoices& choices = shop.checkout.emplace(json::CheckoutChoices{settings.payments,
                                                                                 {},
                                                                                 settings.copies_max,
                                                                                 test_mode,
                                                                                 settings.seller,
                                                                                 settings.bank_details,
                                                                                 settings.pickup,
                                                                                 settings.tax_number,
                                                                                 settings.terms_url,
                                                                                 settings.privacy_url,
                                                                                 settings.url});
    for (const cluster::DeliveryOption& option : settings.deliveries)
        choices.deliveries.push_back({option.name, option.price, option.countries});
    for (const shop::TaxRate& rate : rates_in(settings.taxes, ""))
        choices.tax_classes.push_back(rate.tax_class);
    return shop;
}

} // namespace bookstore::roles::frontend
