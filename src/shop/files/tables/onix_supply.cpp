// Numbers in quotes are codes of EDItEUR's code lists.
#include "shop/files/tables/onix_supply.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "shop/files/cells.hpp"

namespace bookstore::shop::files {
namespace {

/// Retail prices of list 58, best first: fixed, recommended, agency, and before publication.
constexpr std::string_view gross_price_types = "04 34 02 42 24 22", net_price_types = "03 33 01 31 41 23 21";

/// The digits of YYYY, YYYYMM or YYYYMMDD with which a date begins.
std::string day_digits(std::string_view date) {
    const std::string text = replaced(date, "-", "");
    return text.substr(0, std::min<std::size_t>(text.find_first_not_of(decimal_digits), 8));
}

/// The day_digits() of a price's first and last day; empty for an open end.
std::pair<std::string, std::string> period_of_price(const XmlElement& price) {
    std::string_view from = price.value("priceeffectivefrom"), until = price.value("priceeffectiveuntil");
    for (const XmlElement* dated : price.all("pricedate")) {
        const std::string_view role = dated->value("pricedaterole"), date = dated->value("date");
        const std::string_view format =
            first_of({dated->child("date").attribute("dateformat"), dated->value("dateformat")});
        // Of a week, quarter or season only the year is compared.
        const std::size_t size = is_among(format, "02 03 04 08 09 10") ? 4 : date.size();
        if (role == "14") from = date.substr(0, size);
        if (role == "15") until = date.substr(0, size);
        if (role != "24") continue;
        from = date.substr(0, std::min(date.size() / 2, size));
        until = date.substr(date.size() / 2, size);
    }
    return {day_digits(from), day_digits(until)};
}

/// How a territory covers the shop's country; best first.
enum class Coverage { named, included, excluded };

/// `place` is a price, a market or a supply detail. ONIX 3 has the lists in a composite, and 2.1 beside it.
/// A place without a territory of its own has the `outer` coverage.
Coverage coverage_of(const XmlElement& place, std::string_view country, Coverage outer = Coverage::included) {
    const auto codes = [&](std::string_view names) {
        std::set<std::string_view> found;
        for (const XmlElement* parent : {&place, &place.child("territory")})
            for (const XmlElement& child : parent->children)
                if (is_among(child.name, names))
                    std::ranges::copy(split(child.text, " \t\r\n"), std::inserter(found, found.end()));
        found.erase("");
        return found;
    };
    if (country.empty()) return Coverage::included;
    if (codes("countriesexcluded countryexcluded supplytocountryexcluded").contains(country))
        return Coverage::excluded;
    const auto included =
        codes("countriesincluded regionsincluded countrycode territory supplytocountry supplytoterritory");
    if (included.contains(country)) return Coverage::named;
    // The currency decides about the eurozone.
    const bool is_wide = included.empty() || included.contains("WORLD") || included.contains("ROW") ||
                         included.contains("ECZ");
    return is_wide ? outer : Coverage::excluded;
}

std::vector<std::pair<const XmlElement*, Coverage>> supply_details(const XmlElement& product,
                                                                   std::string_view country) {
    std::vector<std::pair<const XmlElement*, Coverage>> details;
    Elements supplies = product.all("productsupply");
    supplies.push_back(&product);
    for (const XmlElement* supply : supplies) {
        const Elements markets = supply->all("market");
        Coverage best = markets.empty() ? Coverage::included : Coverage::excluded;
        for (const XmlElement* market : markets)
            best = std::min(best, coverage_of(*market, country));
        for (const XmlElement* detail : supply->all("supplydetail"))
            details.emplace_back(detail, coverage_of(*detail, country, best));
    }
    return details;
}

/// Whether any consumer can buy one copy at this price. Rentals and linked purchases have conditions.
bool is_unconditional(const XmlElement& price) {
    return is_among(first_of({price.value("pricequalifier"), "00"}), "00 05") &&
           first_of({price.value("minimumorderquantity"), "1"}) == "1" &&
           std::ranges::all_of(price.all("pricecondition"), [](const XmlElement* condition) {
               return is_among(condition->value("priceconditiontype"), "00 01 03");
           });
}

} // namespace

struct OnixSupply::Offer {
    std::string amount;
    std::string_view currency;
    Coverage coverage = Coverage::included;
    bool is_net = false, is_future = false, ends = false, has_ended = false, is_provisional = false;
    bool is_subscription = false; ///< a price before publication
    std::size_t type = 0;
    int first_day = 0;                                       ///< YYYYMMDD
    std::pair<const XmlElement*, std::string_view> market{}; ///< the supply detail, and the countries

    /// Lower is better. Of two prices in force, the later one has replaced the other.
    auto rank() const {
        return std::tuple(coverage == Coverage::excluded, is_future, is_net, coverage, is_provisional,
                          !(is_subscription && ends), type, is_future ? first_day : -first_day);
    }
};

OnixSupply::OnixSupply(const CatalogFileOptions& options, Notes& notes)
    : options_(options),
      notes_(notes),
      country_(country_of(options.locale, options.currency)),
      today_(day_digits(options.today)) {}

void OnixSupply::take_header(const XmlElement& header) {
    default_currency_ = header.value("defaultcurrencycode");
    default_type_ = first_of({header.value("defaultpricetype"), header.value("defaultpricetypecode")});
    if (options_.today.empty())
        today_ = day_digits(first_of({header.value("sentdatetime"), header.value("sentdate")}));
}

/// Nothing unless it is a retail price. Senders write 0 for "not known".
std::optional<OnixSupply::Offer> OnixSupply::offer_of(const XmlElement& price) const {
    const std::string_view type =
        first_of({price.value("pricetype"), price.value("pricetypecode"), default_type_, "01"});
    Offer offer{std::string(price.value("priceamount")),
                first_of({price.value("currencycode"), default_currency_}), Coverage::included,
                is_among(type, net_price_types)};
    if (!offer.is_net && !is_among(type, gross_price_types)) return std::nullopt;
    if (!is_unconditional(price) || offer.amount.find_first_not_of("0.,") == std::string::npos)
        return std::nullopt;
    if (offer.amount.size() > 4 && offer.amount[offer.amount.size() - 4] == '.')
        offer.amount += '0'; // the point is a decimal point
    offer.type = (offer.is_net ? net_price_types : gross_price_types).find(type);
    auto [first, last] = period_of_price(price);
    offer.is_future = !today_.empty() && first > today_.substr(0, first.size());
    offer.has_ended = today_.substr(0, last.size()) > last;
    offer.ends = !last.empty();
    offer.is_subscription = type.starts_with('2');
    offer.is_provisional = price.value("pricestatus") == "01";
    first.resize(8, '0');
    offer.first_day = std::stoi(first);
    return offer;
}

/// The retail prices in the shop's currency that have not ended.
std::vector<OnixSupply::Offer> OnixSupply::offers_of(const XmlElement& product, std::string& why_none) const {
    std::vector<Offer> offers;
    std::set<std::string> currencies;
    bool has_ended = false;
    for (const auto& [detail, coverage] : supply_details(product, country_)) {
        for (const XmlElement* price : detail->all("price")) {
            auto offer = offer_of(*price);
            if (!offer) {
                why_none = "the prices are 0, or no retail prices";
            } else if (!offer->currency.empty() && offer->currency != options_.currency) {
                if (currencies.size() < 5) currencies.insert(shown(offer->currency));
            } else if (offer->has_ended) {
                has_ended = true;
            } else {
                offer->coverage = coverage_of(*price, country_, coverage);
                offer->market = {detail, first_of({price->child("territory").value("countriesincluded"),
                                                   price->value("countrycode")})};
                offers.push_back(std::move(*offer));
            }
        }
    }
    if (has_ended)
        why_none = "the prices have ended before " + parse_date_cell(today_).date;
    else if (!currencies.empty())
        why_none = "the prices are in " + join({currencies.begin(), currencies.end()}, " and ") +
                   ", and the shop's currency is " + std::string(first_of({options_.currency, "not known"}));
    return offers;
}

void OnixSupply::take_price(const XmlElement& product, RawBook& book) {
    const std::vector<Offer> offers = offers_of(product, book.why_no_price);
    if (offers.empty()) return;
    const Offer& best = *std::ranges::min_element(
        offers, {}, [](const Offer& offer) { return std::pair(offer.rank(), offer.ends); });
    // Books are priced without tax in North America, and have none in Britain and Ireland.
    const bool lacks_tax = best.is_net && !is_among(options_.currency, "USD CAD GBP") && country_ != "IE";
    const bool needs_country =
        country_.empty() && std::ranges::any_of(offers, [&](const Offer& other) {
            return other.market != best.market && other.amount != best.amount && other.is_net == best.is_net;
        });
    for (const auto& [applies, code, flaw] :
         {std::tuple{best.coverage == Coverage::excluded, "price-abroad", "the price is for another country"},
          {needs_country, "price-abroad", "the price may be for another country"},
          {best.is_future, "price-future", "the price has not yet begun"},
          {lacks_tax, "price-net", "the price does not include tax"}}) {
        if (!applies) continue;
        book.keeps_cost = true;
        notes_.count(code, book.line, std::string(flaw) + ", so only a new book takes it", best.amount);
    }
    book.put("price", {best.amount, Cell::Kind::number});
    if (best.currency.empty())
        notes_.count("price-no-currency", book.line,
                     "the price names no currency and is taken as the shop's");
    const auto competes = [&](const Offer& other) {
        return other.amount != best.amount &&
               (other.rank() == best.rank() || ((country_.empty() || other.is_subscription) &&
                                                other.is_net == best.is_net && other.type != best.type));
    };
    if (std::ranges::any_of(offers, competes))
        notes_.count(
            "price-several", book.line,
            std::string("there are several prices for different countries or periods; one is taken") +
                (country_.empty() ? ". A locale such as de-AT names the shop's country" : ""),
            best.amount);
}

/// Lists 64 and 65, and 54 of ONIX 2.1. The shop may still sell its copies of a book that is out of print.
void OnixSupply::take_availability(const XmlElement& product, std::string_view status, RawBook& book) {
    bool is_barred = is_among(status, "01 11 12 15 16 17"), has_supplier = false, can_be_ordered = false;
    for (const auto& [detail, coverage] : supply_details(product, country_)) {
        if (coverage == Coverage::excluded) continue;
        const std::string_view code =
            first_of({detail->value("productavailability"), detail->value("availabilitycode")});
        is_barred = is_barred || is_among(code, "01 34 46 49 AB WS");
        has_supplier = true;
        can_be_ordered =
            can_be_ordered || !is_among(code, "09 10 11 12 30 31 32 33 40 41 42 43 44 45 47 48 50 51 52 "
                                              "AD EX NP NY OF OI OP OR PP RF RM RP RU TP TU UR");
    }
    if (is_barred) {
        book.put("listed", {"false"});
        notes_.count("not-for-sale", book.line,
                     "the product is cancelled, recalled or withdrawn from sale, and is taken as unlisted",
                     book.text("title"));
    } else if (is_among(status, "02 03 05 06 07 08 10 13 18") || (has_supplier && !can_be_ordered)) {
        notes_.count("unavailable", book.line,
                     "the product is not yet or no longer available from the supplier", book.text("title"));
    }
}

} // namespace bookstore::shop::files
