#include <bookstore/protocol/settings.hpp>

#include <bookstore/platform/base/time_zone.hpp>

namespace bookstore::roles {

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

bool needs_invoice_question(const shop::Settings& settings, const shop::Billing* recipient,
                            shop::Questions confirmed) {
    const bool lacks_seller =
        settings.seller.empty() || (settings.tax_number.empty() && !settings.adds_tax());
    const bool lacks_recipient = recipient != nullptr && (recipient->name.empty() || !recipient->address);
    return (lacks_seller || lacks_recipient) && !has_question(confirmed, shop::Question::incomplete_invoice);
}

bool is_test_mode(const cluster::Config& config) {
    return config.stripe.secret_key.find("_test_") == 2;
}

} // namespace bookstore::roles
