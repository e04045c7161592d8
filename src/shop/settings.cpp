// The validation of settings.

#include <bookstore/shop/settings.hpp>

#include <set>
#include <utility>

#include <unicode/uloc.h>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/shop/customer.hpp>
#include <bookstore/shop/images.hpp>

#include "shop/money/places.hpp"

namespace bookstore::shop {
namespace {

bool is_web_link(std::string_view text) {
    if (!text.starts_with("https://") && !text.starts_with("http://")) return false;
    const std::string_view rest = text.substr(text.find('/') + 2);
    const std::string_view host = rest.substr(0, rest.find_first_of("/?#"));
    return !host.empty() && host.find_first_of("@{") == std::string_view::npos &&
           rest.find_first_of(" \"<>\\") == std::string_view::npos;
}

/// The length of "https://host:port" in a web link, and 0 for any other text.
std::size_t origin_length(std::string_view text) {
    return is_web_link(text) ? std::min(text.find_first_of("/?#", text.find('/') + 2), text.size()) : 0;
}

bool is_language_tag(const std::string& text) {
    std::array<char, ULOC_FULLNAME_CAPACITY> locale{};
    std::int32_t parsed = 0;
    UErrorCode status = U_ZERO_ERROR;
    uloc_forLanguageTag(text.c_str(), locale.data(), ULOC_FULLNAME_CAPACITY, &parsed, &status);
    const std::size_t language_bytes = std::min(text.find('-'), text.size());
    return U_SUCCESS(status) && std::cmp_equal(parsed, text.size()) && language_bytes >= 2 &&
           language_bytes <= 3;
}

bool has_tax_class(const std::vector<Tax>& taxes, const std::string& name) {
    return std::ranges::any_of(
        taxes, [&](const Tax& tax) { return base::lower_ascii(tax.tax_class) == base::lower_ascii(name); });
}

/// The rules of settings, from a request or from the configuration file.
class SettingsForm final : public record::Form {
public:
    std::vector<FieldError> errors;

    void fail(FieldError error) {
        constexpr std::size_t errors_max = 100;
        if (errors.size() == errors_max || std::ranges::count(errors, error.path, &FieldError::path) > 0)
            return;
        error.detail = (error.path.empty() ? "the settings" : error.path) + " " + error.detail;
        errors.push_back(std::move(error));
    }

    void refuse(const std::string& path, std::string_view code, std::string_view what) override {
        fail({path, std::string(code), std::string(what)});
    }

    void refuse_unknown(const std::string& path) override {
        // Answers have "services", and may be sent back.
        if (path != "services") fail({path, "unknown", "is not a setting"});
    }

    void check_value(const std::string& path, std::int64_t number, const record::Rules& own) override {
        const record::Rules& rules = own.max == record::Rules{}.max ? item_rules : own;
        if (number < rules.min || number > rules.max)
            fail({path, "range",
                  "must be from " + std::to_string(rules.min) + " to " + std::to_string(rules.max), rules.min,
                  rules.max});
    }

    void check_value(const std::string& path, const std::string& text, const record::Rules& own) override {
        const record::Rules& rules = own.max == record::Rules{}.max ? Seller::text : own;
        if (text.empty() && rules.min > 0) fail({path, "required", "must not be blank"});
        if (std::cmp_greater(text.size(), rules.max))
            fail({path,
                  "too-long",
                  "must not be longer than " + std::to_string(rules.max) + " bytes",
                  {},
                  rules.max});
        if (record::problem_with_text(path, text, rules))
            fail({path, "characters", "must not contain control characters"});
    }

    bool check_length(const std::string& path, std::size_t length, const record::Rules& rules) override {
        if (std::cmp_less_equal(length, rules.max)) return true;
        fail(
            {path, "too-many", "may have at most " + std::to_string(rules.max) + " elements", {}, rules.max});
        return false;
    }

    /// The checks above, for a value that no reader has read.
    template <typename T>
    void check_limits(const T& value, const record::Place& at = {}, const record::Rules& rules = {}) {
        if constexpr (record::Record<T>) {
            record::for_each_field<T>([&]<typename F>(F) {
                if constexpr (!F::rules.read_only) this->check_limits(F::of(value), {F::name, &at}, F::rules);
            });
        } else if constexpr (record::is_list<T>) {
            if (!check_length(at.path(), value.size(), rules)) return;
            for (std::size_t i = 0; i < value.size(); ++i)
                check_limits(value[i],
                             record::Record<typename T::value_type> ? record::Place{at.name, &at, i} : at);
        } else if constexpr (record::is_optional<T>) {
            if (value) check_limits(*value, at, rules);
        } else if constexpr (!std::is_same_v<T, bool>) {
            check_value(at.path(), value, rules);
        }
    }

    /// All that limits cannot say, except check_rates_cover_deliveries().
    void check_rules(Settings& settings, const Settings& before, bool has_stripe) {
        check_texts(settings, before);
        check_window(settings);
        check_cover_origins(settings.cover_origins);
        check_redirects(settings.redirects);
        check_payments(settings, has_stripe || before.offers(payment_method::stripe));
        check_money(settings);
        check_deliveries(settings.deliveries);
        check_taxes(settings.taxes);
        check_codes(settings);
        if (record::to_json(settings).size() > Settings::json_bytes_max)
            fail({"", "too-large", "must not exceed " + std::to_string(Settings::json_bytes_max) + " bytes"});
    }

    /// Only changed texts are checked, so that nothing that the file allows stops the first save.
    void check_texts(const Settings& now, const Settings& before) {
        const auto is_new = [&](std::string Settings::* text) {
            return !(now.*text).empty() && now.*text != before.*text;
        };
        Customer mailbox;
        mailbox.email = now.email;
        if (is_new(&Settings::email) && mailbox.problem())
            fail({"email", "email", "must be one address such as shop@example.org"});
        if (is_new(&Settings::locale) && !is_language_tag(now.locale))
            fail({"locale", "locale", "must be a language tag such as en-GB or de-DE"});
        if (is_new(&Settings::time_zone) && now.time_zone != "UTC" &&
            (!now.time_zone.contains('/') || !base::is_time_zone(now.time_zone)))
            fail({"time_zone", "time-zone", "must be UTC or a name such as Europe/Berlin"});
        if (is_new(&Settings::terms_url)) check_link("terms_url", now.terms_url);
        if (is_new(&Settings::privacy_url)) check_link("privacy_url", now.privacy_url);
        if (now.invoices != "on-request" && now.invoices != "always")
            fail({"invoices", "choice", "must be on-request or always", {}, {}, now.invoices});
    }

    void check_window(const Settings& settings) {
        if (!settings.logo.empty() && !is_image_url(settings.logo))
            fail({"logo", "image", "must be the url of an uploaded image: images/ and its hash"});
        if (const std::string& colour = settings.colour;
            !colour.empty() && (colour.size() != 7 || colour.front() != '#' ||
                                colour.find_first_not_of("0123456789abcdefABCDEF", 1) != std::string::npos))
            fail({"colour", "colour", "must be # and six hexadecimal digits, such as #1f5c54"});
        for (const std::int64_t item : settings.picks)
            if (const std::string id = std::to_string(item); std::ranges::count(settings.picks, item) > 1)
                fail({"picks", "duplicate", "has " + id + " twice", {}, {}, id});
    }

    /// Also cuts the address of a picture down to its origin.
    void check_cover_origins(std::vector<std::string>& origins) {
        for (std::string& given : origins) {
            std::string origin = base::lower_ascii(given);
            origin.resize(origin_length(origin));
            if (!is_cover_origin(origin))
                fail({"cover_origins",
                      "url",
                      "must have sites such as https://covers.example",
                      {},
                      {},
                      given});
            given = std::move(origin);
        }
    }

    /// Also cuts a whole former address down to the part that a request has.
    void check_redirects(std::vector<Redirect>& redirects) {
        std::set<std::string> seen;
        for (std::size_t i = 0; i < redirects.size(); ++i) {
            auto& [from, to] = redirects[i];
            const std::string path = "redirects." + std::to_string(i) + ".";
            from = from.substr(0, from.find('#')).substr(origin_length(from));
            if (!from.starts_with('/') || from == "/" || from.starts_with("/v1/"))
                fail({path + "from", "path", "must be an address of the former shop such as /products/emma"});
            if (!seen.insert(from).second)
                fail({path + "from", "duplicate", "is in an earlier line already", {}, {}, from});
            if (to.starts_with('?')) to.insert(0, "/");
            if (!is_web_link(to) && (!to.starts_with('/') || to.starts_with("//") || to.starts_with("/\\")))
                fail({path + "to", "url", "must be an address such as /?book=12, or begin with https://"});
        }
    }

    void check_payments(const Settings& settings, bool allows_stripe) {
        for (const std::string& payment : settings.payments) {
            if (payment != payment_method::later && payment != payment_method::stripe)
                fail({"payments", "choice", "may have only later and stripe", {}, {}, payment});
            if (std::ranges::count(settings.payments, payment) > 1)
                fail({"payments", "duplicate", "has " + payment + " twice", {}, {}, payment});
        }
        if (settings.offers(payment_method::stripe) && !allows_stripe)
            fail({"payments", "no-stripe",
                  "can have stripe only when the configuration has [stripe] and [checkout] url; "
                  "run bookstorectl setup"});
        if (settings.has_checkout() && settings.deliveries.empty())
            fail({"deliveries", "no-delivery", "must not be empty while the shop has payments"});
    }

    /// Also empties the members that have their default.
    void check_money(Settings& settings) {
        if (settings.offers_withdrawal()) settings.withdrawal.reset();
        if (settings.prices == "with-tax") settings.prices.clear();
        if (!settings.prices.empty() && !settings.adds_tax())
            fail({"prices", "choice", "must be with-tax or without-tax", {}, {}, settings.prices});
        const auto takes = [&](std::string_view method) { return settings.lets_staff_take(method); };
        for (const std::string& method : settings.staff_payments.value_or(std::vector<std::string>()))
            if (problem_with_method(method))
                fail({"staff_payments",
                      "choice",
                      "may have only bank, cash, card and voucher",
                      {},
                      {},
                      method});
        if (std::ranges::none_of(Settings::staff_methods, takes))
            fail({"staff_payments", "required", "must have bank, cash or card"});
        if (std::ranges::all_of(Settings::staff_methods, takes) && !takes(money_method::voucher))
            settings.staff_payments.reset();
    }

    void check_deliveries(std::vector<Delivery>& deliveries) {
        SeenCountries seen;
        for (std::size_t i = 0; i < deliveries.size(); ++i) {
            Delivery& line = deliveries[i];
            const std::string path = "deliveries." + std::to_string(i) + ".";
            check_countries(path, "name", line.name, line.countries, seen);
            if (std::ranges::find(deliveries, line.name, &Delivery::name)->countries.empty() !=
                line.countries.empty())
                fail({path + "countries", "mixed-countries",
                      "must be given in all lines with this name, or in none"});
            if (line.tracking_url.empty()) continue;
            check_link(path + "tracking_url", line.tracking_url);
            if (!line.tracking_url.contains("{tracking}"))
                fail({path + "tracking_url", "tracking-url", "must have {tracking} in place of the number"});
        }
    }

    void check_taxes(std::vector<Tax>& taxes) {
        SeenCountries seen;
        for (std::size_t i = 0; i < taxes.size(); ++i) {
            const std::string path = "taxes." + std::to_string(i) + ".";
            Tax& tax = taxes[i];
            if (tax.shipping == true) tax.shipping.reset();
            if (tax.postal_codes.empty())
                check_countries(path, "class", tax.tax_class, tax.countries, seen);
            else if (tax.countries.empty())
                fail({path + "countries", "required", "must be given in a line with postal codes"});
            for (std::string& code : tax.postal_codes) {
                code = plain_postal_code(code);
                const std::size_t end =
                    std::min(code.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"), code.size());
                if (end == 0 || end > 12 || (end < code.size() && code.substr(end) != "*"))
                    fail({path + "postal_codes",
                          "postal-code",
                          "has " + code + "; allowed are codes such as 35001, or 35* for all that begin so",
                          {},
                          {},
                          code});
                check_countries(path, "class", tax.tax_class + "\n" + code, tax.countries, seen);
            }
            if (const auto rate = parse_tax_rate(taxes[i].rate))
                taxes[i].rate = percent_text(*rate);
            else
                fail({path + "rate", "rate",
                      "must be from 0 to 100 with at most 3 decimals, such as 7 or 5.5"});
        }
    }

    void check_codes(const Settings& settings) {
        for (std::size_t i = 0; i < settings.codes.size(); ++i) {
            const DiscountCode& one = settings.codes[i];
            const std::string path = "codes." + std::to_string(i) + ".";
            if (base::lower_ascii(one.code).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") !=
                std::string::npos)
                fail({path + "code", "code", "may have only the letters A to Z, digits, - and _"});
            if (settings.find_code(one.code) != &one)
                fail({path + "code", "duplicate", "is in an earlier line already", {}, {}, one.code});
            if (one.percent.empty() ? one.amount.value_or(0) <= 0
                                    : one.amount || parse_tax_rate(one.percent).value_or(0) == 0)
                fail({path + (one.percent.empty() && one.amount ? "amount" : "percent"), "discount",
                      "must be above 0; a code has either a percent up to 100, or an amount"});
            for (const auto& [name, day] : {std::pair("from", one.from), std::pair("until", one.until)})
                if (!day.empty() && !base::parse_day(day))
                    fail({path + name, "day", "must be a day such as 2027-01-31"});
            if (!one.until.empty() && one.until < one.from)
                fail({path + "until", "day-order", "must not be before the first day"});
            for (const std::string& name : one.except_tax_classes)
                if (!settings.taxes.empty() && !has_tax_class(settings.taxes, name))
                    fail({path + "except_tax_classes",
                          "tax-class",
                          "has " + name + ", which taxes lacks",
                          {},
                          {},
                          name});
        }
    }

    /// A forgotten country would be sold to without tax.
    void check_rates_cover_deliveries(const Settings& settings) {
        std::set<std::string> served, classes;
        for (const Delivery& line : expanded_deliveries(settings)) {
            served.insert(line.countries.begin(), line.countries.end());
            if (line.countries.empty()) served.emplace();
        }
        for (const Tax& tax : settings.taxes) {
            if (!classes.insert(tax.tax_class).second) continue;
            for (const std::string& country : served)
                if (!has_rate(settings.taxes, tax.tax_class, country))
                    return fail({"taxes",
                                 "no-rate",
                                 "has no rate of " + tax.tax_class + " for " +
                                     (country.empty() ? "collections" : country) +
                                     "; add a line without countries",
                                 {},
                                 {},
                                 country});
        }
    }

private:
    using SeenCountries = std::set<std::pair<std::string, std::string>>; ///< with the name of their line

    void check_link(const std::string& path, const std::string& text) {
        if (!is_web_link(text))
            fail({path, "url", "must be an address that begins with https:// or http://"});
    }

    /// Also makes the codes capital letters.
    void check_countries(const std::string& prefix, const std::string& name_field, const std::string& name,
                         Countries& countries, SeenCountries& seen) {
        const std::string path = prefix + "countries";
        if (countries.empty() && !seen.emplace(name, "").second)
            fail({prefix + name_field, "duplicate", "is in an earlier line already", {}, {}, name});
        for (std::string& code : countries) {
            for (char& c : code)
                if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
            const bool of_tax = name_field == "class";
            if (!is_country_group(code) && !all_countries().contains(code) && !(of_tax && is_region(code)))
                fail({path,
                      "country",
                      "has " + code + "; allowed are EU, * and codes such as DE or " +
                          (of_tax ? "US-MA" : "GB"),
                      {},
                      {},
                      code});
            if (!seen.emplace(name, code).second)
                fail({path, "duplicate", "has " + code + " a second time", {}, {}, code});
        }
    }
};

/// In a merge patch, null stands for the default of a member.
void reset_nulls(Settings& settings, const boost::json::object& patch, SettingsForm& form) {
    record::for_each_field<Settings>([&]<typename F>(F) {
        const auto* member = patch.if_contains(F::name);
        if (F::rules.read_only || member == nullptr || !member->is_null()) return;
        F::of(settings) = Settings().*F::member;
        if (record::check(F::of(settings), F::name, F::rules))
            form.fail({std::string(F::name), "required", "is missing"});
    });
}

} // namespace

bool is_cover_origin(std::string_view origin) {
    constexpr std::size_t bytes_max = 100; // proxies limit the size of headers
    return is_web_link(origin) && origin.size() <= bytes_max &&
           origin.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-:/") == std::string_view::npos;
}

std::vector<FieldError> patch_settings(Settings& settings, std::string_view patch, bool has_stripe) {
    SettingsForm form;
    record::Patch<Settings> patched{settings};
    record::JsonReader reader(form);
    reader.parse(patch, [&](const boost::json::value& json) {
        if (json.is_object()) reset_nulls(patched.values, json.get_object(), form);
        reader.read(json, patched);
    });
    if (reader.problem()) form.fail({"", "type", "must be JSON"});
    form.check_rules(patched.values, settings, has_stripe);
    settings = std::move(patched.values);
    if (form.errors.empty()) form.check_rates_cover_deliveries(settings);
    return std::move(form.errors);
}

std::vector<FieldError> check_settings(Settings& settings) {
    SettingsForm form;
    form.check_limits(settings);
    form.check_rules(settings, {}, true);
    form.check_rates_cover_deliveries(settings);
    return std::move(form.errors);
}

} // namespace bookstore::shop
