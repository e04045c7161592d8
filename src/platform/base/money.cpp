#include <bookstore/platform/base/money.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <string>

namespace bookstore::base {
namespace {

/// The codes of ISO 4217, by their number of decimals. ICU and browsers have another table, which follows
/// local custom and changes between versions; stored amounts must keep their meaning.
constexpr std::array<std::string_view, decimals_max + 1> currencies{
    "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF",
    "",
    "AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD "
    "CDF CHE CHF CHW CNY COP COU CRC CUC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP "
    "GMD GTQ GYD HKD HNL HRK HTG HUF IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD "
    "MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MXV MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR "
    "PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SLL SOS SRD SSP STN SVC SYP SZL THB TJS TMT TOP "
    "TRY TTD TWD TZS UAH USD USN UYU UZS VED VES WST XAD XCD XCG YER ZAR ZMW ZWG ZWL",
    "BHD IQD JOD KWD LYD OMR TND",
    "CLF UYW",
};

std::optional<int> listed_decimals(std::string_view code) {
    if (code.size() != 3 || code.contains(' ')) return std::nullopt;
    for (std::size_t decimals = 0; decimals < currencies.size(); ++decimals)
        if (currencies[decimals].find(code) != std::string_view::npos) return static_cast<int>(decimals);
    return std::nullopt;
}

} // namespace

bool is_currency(std::string_view code) {
    return listed_decimals(code).has_value();
}

int decimals_of(std::string_view code) {
    return listed_decimals(code).value_or(2);
}

std::optional<std::int64_t> parse_amount(std::string_view text, int decimals) {
    const std::size_t point = std::min(text.find_first_of(".,"), text.size());
    std::string digits(text.substr(0, point));
    std::string fraction(text.substr(std::min(point + 1, text.size())));
    const bool is_ambiguous = fraction.size() == 3 && decimals != 3;
    if (digits.empty() || is_ambiguous || (point < text.size() && fraction.empty())) return std::nullopt;
    const auto kept = static_cast<std::size_t>(decimals);
    if (fraction.find_first_not_of('0', kept) != std::string::npos) return std::nullopt;
    fraction.resize(kept, '0');
    digits += fraction;
    std::int64_t value = 0;
    const auto [end, failure] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (end != digits.data() + digits.size()) return std::nullopt;
    if (failure == std::errc::result_out_of_range) return std::numeric_limits<std::int64_t>::max();
    return failure == std::errc{} ? std::optional(value) : std::nullopt;
}

} // namespace bookstore::base
