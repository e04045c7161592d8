#include <bookstore/shop/pricing.hpp>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>

namespace bookstore::shop {
namespace {

__extension__ using Wide = __int128;

constexpr std::int64_t whole_rate = 100 * TaxRate::per_percent;

std::int64_t rounded_tax(std::int64_t rate, std::int64_t gross) {
    const Wide divisor = whole_rate + rate;
    return static_cast<std::int64_t>((2 * Wide{gross} * rate + (gross < 0 ? -divisor : divisor)) /
                                     (2 * divisor));
}

TaxPart tax_part(std::int64_t rate, std::int64_t gross) {
    return {percent_text(rate), rounded_tax(rate, gross), gross};
}

/// The parts of a quote that have one rate.
struct AtRate {
    std::vector<std::int64_t> prices; ///< of each line, and then of the shipping
    std::set<std::string> notes;
};

std::map<std::int64_t, AtRate> divide_by_rate(const Quote& quote, const std::vector<std::string>& classes,
                                              const std::vector<TaxRate>& rates) {
    std::map<std::int64_t, AtRate> parts;
    const auto part = [&](std::int64_t rate) -> AtRate& {
        parts[rate].prices.resize(quote.lines.size() + 1);
        return parts[rate];
    };
    std::map<std::int64_t, std::int64_t> books; // by the rate of their shipping
    for (std::size_t i = 0; i < quote.lines.size(); ++i) {
        const auto named = std::ranges::find(rates, classes.at(i), &TaxRate::tax_class);
        const TaxRate& own = named == rates.end() ? rates.front() : *named;
        books[own.spares_shipping ? 0 : own.rate] += part(own.rate).prices[i] =
            quote.lines[i].quantity * quote.lines[i].cost;
        if (!own.note.empty()) part(own.rate).notes.insert(own.note);
    }
    std::vector<std::int64_t> weights;
    weights.reserve(books.size());
    for (const auto& [rate, amount] : books)
        weights.push_back(amount);
    auto rate = books.begin();
    for (const std::int64_t shipping : apportion(quote.shipping, weights))
        if (const std::int64_t own = rate++->first; shipping > 0) part(own).prices.back() = shipping;
    return parts;
}

} // namespace

std::string percent_text(std::int64_t rate) {
    std::string fraction = std::to_string(TaxRate::per_percent + rate % TaxRate::per_percent).substr(1);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    return std::to_string(rate / TaxRate::per_percent) + (fraction.empty() ? "" : "." + fraction);
}

std::int64_t tax_at(std::string_view rate, std::int64_t gross) {
    return rounded_tax(base::parse_amount(rate, 3).value_or(0), gross);
}

const TaxRate& rate_of(std::string_view tax_class, const std::vector<TaxRate>& rates) {
    const auto lowered = [](const TaxRate& rate) { return base::lower_ascii(rate.tax_class); };
    auto own = std::ranges::find(rates, tax_class, &TaxRate::tax_class);
    if (own == rates.end()) own = std::ranges::find(rates, base::lower_ascii(tax_class), lowered);
    return own == rates.end() ? rates.front() : *own;
}

std::vector<std::int64_t> apportion(std::int64_t amount, const std::vector<std::int64_t>& weights) {
    std::vector<std::int64_t> parts(weights.size());
    const Wide sum = std::accumulate(weights.begin(), weights.end(), Wide{0});
    if (sum == 0) {
        if (!parts.empty()) parts.front() = amount;
        return parts;
    }
    const std::int64_t sign = amount < 0 ? -1 : 1;
    std::int64_t rest = sign * amount;
    std::vector<std::pair<Wide, std::size_t>> remainders; // negated, so that the largest sorts first
    for (std::size_t i = 0; i < weights.size(); ++i) {
        const Wide share = Wide{sign} * amount * weights[i];
        parts[i] = sign * static_cast<std::int64_t>(share / sum);
        rest -= sign * parts[i];
        remainders.emplace_back(-(share % sum), i);
    }
    std::ranges::sort(remainders);
    for (std::size_t i = 0; std::cmp_less(i, rest); ++i)
        parts[remainders[i].second] += sign;
    return parts;
}

std::int64_t Tariff::shipping_for(const std::vector<SoldLine>& lines) const {
    if (free_from > 0 && total_of(lines) >= free_from) return 0;
    std::int64_t copies = 0;
    for (const SoldLine& line : lines)
        copies += line.quantity;
    return std::min(shipping + std::max<std::int64_t>(copies - 1, 0) * per_further_copy, amount_max);
}

Quote make_quote(std::vector<SoldLine> lines, const std::vector<std::string>& classes, const Tariff& tariff) {
    Quote quote{std::move(lines)};
    quote.shipping = tariff.shipping_for(quote.lines);
    quote.total = total_of(quote.lines) + quote.shipping;
    if (tariff.on_top) quote.added_tax.resize(quote.lines.size() + 1);
    if (tariff.rates.empty()) return quote;
    for (const auto& [rate, part] : divide_by_rate(quote, classes, tariff.rates)) {
        const std::int64_t price = std::reduce(part.prices.begin(), part.prices.end());
        const auto added =
            static_cast<std::int64_t>(tariff.on_top ? (Wide{price} * rate + whole_rate / 2) / whole_rate : 0);
        // The tax in this sum, rounded, is exactly the added one. So all later steps need only sums with tax.
        quote.tax.push_back(tax_part(rate, price + added));
        quote.tax.back().note = boost::join(part.notes, "; ");
        quote.total += added;
        if (added > 0)
            std::ranges::transform(quote.added_tax, apportion(added, part.prices), quote.added_tax.begin(),
                                   std::plus());
    }
    return quote;
}

std::vector<TaxPart> tax_in(std::int64_t amount, const std::vector<TaxPart>& parts) {
    std::vector<std::int64_t> weights(parts.size());
    std::ranges::transform(parts, weights.begin(), &TaxPart::gross);
    std::vector<TaxPart> found;
    for (const std::int64_t gross : apportion(amount, weights))
        found.push_back(tax_part(base::parse_amount(parts[found.size()].rate, 3).value_or(0), gross));
    return found;
}

} // namespace bookstore::shop
