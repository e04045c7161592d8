// Applies discounts and discount codes to the lines of quotes, checkouts and sales
// (docs/use/schools-and-codes.md).

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {
namespace {

bool has_name(const std::vector<std::string>& names, std::string_view name) {
    return std::ranges::count(names, base::lower_ascii(name), &base::lower_ascii) > 0;
}

bool applies_to(const DiscountCode& code, const StoredBook& book, const Settings& settings) {
    if (!code.topics.empty() && !has_name(code.topics, book.topic)) return false;
    if (code.except_tax_classes.empty()) return true;
    std::vector<TaxRate> classes;
    classes.reserve(settings.taxes.size());
    for (const Tax& tax : settings.taxes)
        classes.push_back({tax.tax_class});
    const std::string own = book.book().tax_class;
    return !has_name(code.except_tax_classes, classes.empty() ? own : rate_of(own, classes).tax_class);
}

/// Lowers the price of the copies that the code applies to. A code worth more than their price makes them
/// free.
std::optional<CodeRefused> apply_code(const Catalog& catalog, const std::vector<SaleLine>& lines,
                                      std::vector<PricedCopies>& all, const std::string& text, ShopDay day) {
    const Settings* settings = catalog.settings();
    const auto today = static_cast<std::int64_t>(day);
    const DiscountCode* code = settings == nullptr ? nullptr : settings->find_code(text, today);
    if (code == nullptr) return CodeRefused::as(CodeRefused::unknown);
    if (const auto last = base::parse_day(code->until); last && last->time_since_epoch().count() < today)
        return CodeRefused::as(CodeRefused::expired);
    std::vector<PricedCopies> covered;
    std::int64_t price = 0;
    for (const PricedCopies& some : std::exchange(all, {})) {
        const bool applies = applies_to(*code, *catalog.inventory.find(lines[some.origin].item), *settings);
        (applies ? covered : all).push_back(some);
        price += applies ? some.quantity * some.cost : 0;
    }
    if (covered.empty()) return CodeRefused::as(CodeRefused::not_applicable);
    if (price < code->minimum) return CodeRefused::as(CodeRefused::below_minimum, code->minimum);
    const Discount off{code->percent, std::min(code->amount, std::optional(price))};
    std::ranges::copy(discounted(covered, off).value_or(covered), std::back_inserter(all));
    std::ranges::stable_sort(all, {}, &PricedCopies::origin);
    return std::nullopt;
}

/// Reduces the discounts just enough for the total to reach NewCheckout::rest_min. `before` has the lines
/// without discounts, and `lowered` has them with discounts.
std::vector<SoldLine> with_minimum(const Catalog& catalog, const std::vector<SoldLine>& before,
                                   std::vector<SoldLine> lowered, const NewCheckout& checkout) {
    const GiftCard* card = checkout.gift_card ? find_card(catalog, *checkout.gift_card) : nullptr;
    if (checkout.rest_min == 0 || (card != nullptr && card->balance >= checkout.rest_min)) return lowered;
    const std::int64_t total = total_for(catalog, lowered, checkout.tariff);
    if (total == 0 || total >= checkout.rest_min) return lowered;

    const auto full_cost = [&](const SoldLine& line) {
        return std::ranges::find(before, line.item, &SoldLine::item)->cost;
    };
    std::vector<PricedCopies> savings;
    savings.reserve(lowered.size());
    for (const SoldLine& line : lowered)
        savings.push_back({savings.size(), line.quantity, full_cost(line) - line.cost});
    const auto smaller = discounted(savings, {"", checkout.rest_min - total});
    if (!smaller || std::ssize(*smaller) > lines_rules.max) return lowered;

    std::vector<SoldLine> raised;
    for (const auto& [origin, quantity, saving] : *smaller)
        raised.push_back(
            {lowered[origin].item, lowered[origin].title, quantity, full_cost(lowered[origin]) - saving});
    return raised;
}

} // namespace

PricedLines lowered_lines(const Catalog& catalog, const std::vector<SaleLine>& lines, const OrderTerms& terms,
                          ShopDay day) {
    const Refused too_much{Refused::Reason::discount_above_price};
    std::vector<PricedCopies> all;
    for (std::size_t i = 0; i < lines.size(); ++i) {
        const SaleLine& line = lines[i];
        const std::int64_t cost = line.cost.value_or(catalog.inventory.find(line.item)->cost);
        const auto copies = discounted({{i, line.quantity, cost}}, line.discount.value_or(Discount()));
        if (!copies) return too_much;
        all.insert(all.end(), copies->begin(), copies->end());
    }
    auto lowered = discounted(all, terms.discount.value_or(Discount()));
    if (!lowered) return too_much;
    if (!terms.code.empty())
        if (auto refusal = apply_code(catalog, lines, *lowered, terms.code, day)) return std::move(*refusal);
    if (std::ssize(*lowered) > lines_rules.max) return Refused{Refused::Reason::too_many_lines};
    std::vector<SoldLine> sold;
    for (const auto& [origin, quantity, cost] : *lowered) {
        const StoredBook& book = *catalog.inventory.find(lines[origin].item);
        sold.push_back({book.id, book.title, quantity, cost});
    }
    return sold;
}

PricedLines agreed_lines(const Catalog& catalog, std::vector<SoldLine> lines, const NewCheckout& checkout) {
    for (SoldLine& line : lines) {
        const auto agreed = std::ranges::find(checkout.costs, line.item, &AgreedCost::item);
        if (agreed == checkout.costs.end()) continue;
        if (agreed->cost > line.cost) return Refused{Refused::Reason::cost_above_price};
        line.cost = agreed->cost;
    }
    if (!checkout.terms) return lines;
    const AskedTerms& terms = *checkout.terms;
    std::vector<SaleLine> wanted;
    for (const SoldLine& line : lines) {
        wanted.push_back({line.item, line.quantity, line.cost});
        if (const auto own = std::ranges::find(terms.lines, line.item, &LineDiscount::item);
            own != terms.lines.end())
            wanted.back().discount = own->discount;
    }
    PricedLines priced = lowered_lines(catalog, wanted, terms, checkout.day);
    auto* lowered = std::get_if<std::vector<SoldLine>>(&priced);
    if (lowered == nullptr || catalog.rules_level() < 15) return priced;
    return with_minimum(catalog, lines, std::move(*lowered), checkout);
}

Boxed<OrderTerms> recorded_terms(const Catalog& catalog, OrderTerms terms) {
    if (const Settings* settings = catalog.settings())
        if (const DiscountCode* code = settings->find_code(terms.code)) terms.code = code->code;
    return terms == OrderTerms() ? std::nullopt : Boxed(std::move(terms));
}

const DiscountCode* Settings::find_code(std::string_view code, std::int64_t day) const {
    const auto found = std::ranges::find(codes, base::lower_ascii(code),
                                         [](const DiscountCode& one) { return base::lower_ascii(one.code); });
    if (found == codes.end()) return nullptr;
    const auto first = base::parse_day(found->from);
    return first && first->time_since_epoch().count() > day ? nullptr : &*found;
}

Refusal CodeRefused::refusal() const {
    const std::string why = reason == expired          ? "has expired"
                            : reason == below_minimum  ? "needs more eligible books"
                            : reason == not_applicable ? "applies to none of these books"
                                                       : "is not known";
    return {422, "code-refused", "The discount code " + why + "; nothing was ordered."};
}

} // namespace bookstore::shop
