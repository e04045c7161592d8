// Shipping prices and tax rates by country, region and postal code.

#include "shop/money/places.hpp"

#include <ranges>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <unicode/uloc.h>

#include <bookstore/platform/base/money.hpp>

namespace bookstore::shop {
namespace {

constexpr auto eu_members = std::to_array<std::string_view>(
    {"AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES", "FI", "FR", "GR", "HR", "HU",
     "IE", "IT", "LT", "LU", "LV", "MT", "NL", "PL", "PT", "RO", "SE", "SI", "SK"});

/// The codes of ISO 3166-2, and those of the US Postal Service for the armed forces.
constexpr std::string_view region_list =
    "US-AL Alabama,US-AK Alaska,US-AS American Samoa,US-AZ Arizona,US-AR Arkansas,US-AA Armed Forces "
    "Americas,"
    "US-AE Armed Forces Europe,US-AP Armed Forces Pacific,US-CA California,US-CO Colorado,US-CT Connecticut,"
    "US-DE Delaware,US-DC District of Columbia,US-FL Florida,US-GA Georgia,US-GU Guam,US-HI Hawaii,"
    "US-ID Idaho,US-IL Illinois,US-IN Indiana,US-IA Iowa,US-KS Kansas,US-KY Kentucky,US-LA Louisiana,"
    "US-ME Maine,US-MD Maryland,US-MA Massachusetts,US-MI Michigan,US-MN Minnesota,US-MS Mississippi,"
    "US-MO Missouri,US-MT Montana,US-NE Nebraska,US-NV Nevada,US-NH New Hampshire,US-NJ New Jersey,"
    "US-NM New Mexico,US-NY New York,US-NC North Carolina,US-ND North Dakota,US-MP Northern Mariana Islands,"
    "US-OH Ohio,US-OK Oklahoma,US-OR Oregon,US-PA Pennsylvania,US-PR Puerto Rico,US-RI Rhode Island,"
    "US-SC South Carolina,US-SD South Dakota,US-TN Tennessee,US-TX Texas,US-UT Utah,US-VT Vermont,"
    "US-VI Virgin Islands,US-VA Virginia,US-WA Washington,US-WV West Virginia,US-WI Wisconsin,US-WY Wyoming,"
    "CA-AB Alberta,CA-BC British Columbia/Colombie-Britannique,CA-MB Manitoba,"
    "CA-NB New Brunswick/Nouveau-Brunswick,CA-NL Newfoundland and Labrador/Terre-Neuve-et-Labrador,"
    "CA-NT Northwest Territories/Territoires du Nord-Ouest,CA-NS Nova Scotia/Nouvelle-Écosse,CA-NU Nunavut,"
    "CA-ON Ontario,CA-PE Prince Edward Island/Île-du-Prince-Édouard,CA-QC Québec,CA-SK Saskatchewan,"
    "CA-YT Yukon";

bool has_known_regions(std::string_view country) {
    return country == "US" || country == "CA";
}

/// Ignores case, blanks, dots, hyphens and the accents of these names.
std::string region_key(std::string_view name) {
    std::string key = plain_postal_code(name);
    for (const auto& [accented, plain] : {std::pair("é", "E"), {"É", "E"}, {"î", "I"}, {"Î", "I"}})
        boost::replace_all(key, accented, plain);
    std::erase_if(key, [](char c) { return c == '.' || c == '-'; });
    return key;
}

/// "US-MA"; empty if the state is unknown. Outside the US and Canada, only a code counts.
std::string region_of(const Destination& to) {
    const std::string state = region_key(to.state);
    if (!has_known_regions(to.country)) {
        const std::string given = plain_postal_code(to.state), prefix = to.country + "-";
        const std::string code = given.starts_with(prefix) ? given : prefix + given;
        return is_region(code) ? code : "";
    }
    for (const Region& region : known_regions()) {
        if (!region.code.starts_with(to.country)) continue;
        if (state == region.code.substr(3) || state == region_key(region.code)) return region.code;
        for (const auto name : std::views::split(region.name, '/'))
            if (state == region_key({name.begin(), name.end()})) return region.code;
    }
    return "";
}

/// How closely a line names the place. 0: it is for other places.
int closeness(const Countries& named, std::string_view country, std::string_view region) {
    if (named.empty()) return 1;
    if (country.empty() || !all_countries().contains(country)) return 0;
    const auto names = [&](std::string_view word) { return std::ranges::count(named, word) > 0; };
    if (names(region)) return 5;
    if (names(country)) return 4;
    if (names("EU") && std::ranges::binary_search(eu_members, country)) return 3;
    return names("*") ? 2 : 0;
}

/// "02134" also fits the codes "02134-1234" and "021341234".
bool fits_postal_code(std::string_view pattern, std::string_view code) {
    if (pattern.ends_with('*')) return code.starts_with(pattern.substr(0, pattern.size() - 1));
    return code == pattern || code.substr(0, code.size() == 9 ? 5 : code.find('-')) == pattern;
}

/// The longest postal code wins, and then the closest place.
const Tax* find_tax(const std::vector<Tax>& taxes, std::string_view tax_class, const Destination& to,
                    std::string_view region) {
    static const std::vector<std::string> everywhere(1);
    const std::string code = plain_postal_code(to.postal_code);
    const Tax* found = nullptr;
    std::pair<std::size_t, int> best{};
    for (const Tax& line : taxes) {
        const int close = line.tax_class == tax_class ? closeness(line.countries, to.country, region) : 0;
        if (close == 0) continue;
        for (const std::string& pattern : line.postal_codes.empty() ? everywhere : line.postal_codes) {
            const std::pair rank(2 * pattern.size() - (pattern.ends_with('*') ? 1 : 0), close);
            if (rank <= best || (!pattern.empty() && !fits_postal_code(pattern, code))) continue;
            best = rank;
            found = &line;
        }
    }
    return found;
}

record::Parsed<Tariff> with_rates(Tariff tariff, const Settings& settings, const Destination& to) {
    const bool is_regional = !to.country.empty() && has_regional_tax(settings, to.country);
    const std::string region = is_regional ? region_of(to) : "";
    if (is_regional && region.empty() && has_known_regions(to.country))
        return {std::nullopt, to.country == "US"
                                  ? "state must be the code or the name of a state, such as MA"
                                  : "state must be the code or the name of a province, such as ON"};
    const auto names_region = [&](const Tax& tax) { return std::ranges::count(tax.countries, region) > 0; };
    if (has_known_regions(to.country) || std::ranges::any_of(settings.taxes, names_region))
        tariff.area = region;
    tariff.on_top = settings.adds_tax();
    for (const Tax& tax : settings.taxes) {
        if (std::ranges::count(tariff.rates, tax.tax_class, &TaxRate::tax_class) > 0) continue;
        TaxRate& rate = tariff.rates.emplace_back(TaxRate{tax.tax_class});
        const Tax* line = find_tax(settings.taxes, tax.tax_class, to, region);
        if (line == nullptr) continue;
        rate = {tax.tax_class, parse_tax_rate(line->rate).value_or(0), line->shipping == false, line->note};
        if (line->postal_codes.empty()) continue;
        if (tariff.area.empty()) tariff.area = to.country;
        tariff.area.append(" ").append(line->rate);
    }
    return {std::move(tariff), {}};
}

} // namespace

const std::set<std::string, std::less<>>& all_countries() {
    static const auto all = [] {
        std::set<std::string, std::less<>> codes{
            "XK"}; // Kosovo: carriers use it, and ISO has not assigned it
        for (const char* const* code = uloc_getISOCountries(); *code != nullptr; ++code)
            codes.emplace(*code);
        return codes;
    }();
    return all;
}

bool is_country_group(std::string_view word) {
    return word == "EU" || word == "*";
}

const std::vector<Region>& known_regions() {
    static const auto all = [] {
        std::vector<Region> regions;
        for (const auto part : std::views::split(region_list, ','))
            regions.push_back({{part.begin(), part.begin() + 5}, {part.begin() + 6, part.end()}});
        return regions;
    }();
    return all;
}

bool is_region(std::string_view code) {
    const std::string_view country = code.substr(0, 2);
    if (has_known_regions(country)) return std::ranges::count(known_regions(), code, &Region::code) > 0;
    return code.size() >= 4 && code.size() <= 6 && code[2] == '-' && all_countries().contains(country) &&
           code.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", 3) == std::string_view::npos;
}

std::string plain_postal_code(std::string_view code) {
    std::string plain = boost::to_upper_copy(std::string(code), std::locale::classic());
    std::erase(plain, ' ');
    return plain;
}

std::optional<std::int64_t> parse_tax_rate(std::string_view percent) {
    const auto rate = base::parse_amount(percent, 3);
    return rate && *rate >= 0 && *rate <= 100 * TaxRate::per_percent ? rate : std::nullopt;
}

bool has_regional_tax(const Settings& settings, std::string_view country) {
    for (const Tax& tax : settings.taxes)
        for (const std::string& place : tax.countries)
            if (place.size() > 2 && place.starts_with(country)) return true;
    return false;
}

bool has_rate(const std::vector<Tax>& taxes, std::string_view tax_class, const std::string& country) {
    return find_tax(taxes, tax_class, {country}, "") != nullptr;
}

bool lacks_tax_rate(const Settings& settings, const Destination& to) {
    const std::string region = region_of(to);
    return std::ranges::any_of(settings.taxes, [&](const Tax& tax) {
        return find_tax(settings.taxes, tax.tax_class, to, region) == nullptr;
    });
}

const Delivery* Settings::find_delivery(std::string_view delivery, std::string_view country) const {
    const auto rank = [&](const Delivery& line) {
        return line.name == delivery ? closeness(line.countries, country, "") : 0;
    };
    const auto best = std::ranges::max_element(deliveries, {}, rank);
    return best == deliveries.end() || rank(*best) == 0 ? nullptr : &*best;
}

std::optional<Tariff> tariff_at_counter(const Settings& settings) {
    return settings.taxes.empty() || lacks_tax_rate(settings, {}) ? std::nullopt
                                                                  : with_rates({}, settings, {}).value;
}

record::Parsed<Tariff> tariff_for(const Settings& settings, const std::string& delivery, Destination to) {
    if (delivery.empty()) return with_rates({}, settings, to);
    if (const Delivery* line = settings.find_delivery(delivery, to.country)) {
        if (line->countries.empty()) to = {};
        return with_rates({line->price, {}, line->per_further_copy, line->free_from}, settings, to);
    }
    std::set<std::string> names, countries;
    for (const Delivery& line : settings.deliveries) {
        names.insert(line.name);
        if (line.name == delivery) countries.insert(line.countries.begin(), line.countries.end());
    }
    if (countries.empty())
        return {std::nullopt, names.empty() ? "this shop has no deliveries"
                                            : "delivery must be one of " + boost::join(names, ", ")};
    return {std::nullopt,
            "the delivery " + delivery + " needs an address " +
                (countries.contains("*") ? "with a country of ISO 3166"
                                         : "in one of these countries: " + boost::join(countries, ", "))};
}

std::vector<Delivery> expanded_deliveries(const Settings& settings) {
    std::vector<Delivery> expanded;
    for (const Delivery& line : settings.deliveries) {
        Delivery shown = line;
        if (std::erase_if(shown.countries, is_country_group) > 0)
            for (const std::string& code : all_countries())
                if (settings.find_delivery(line.name, code) == &line &&
                    std::ranges::count(line.countries, code) == 0)
                    shown.countries.push_back(code);
        // Other lines may have taken all its countries.
        if (shown.countries.empty() == line.countries.empty()) expanded.push_back(std::move(shown));
    }
    return expanded;
}

} // namespace bookstore::shop
