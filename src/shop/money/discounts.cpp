// Turns the discounts of a sale into the prices of its copies.
#include <algorithm>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/shop/counter.hpp>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

__extension__ using WideAmount = __int128;

/// In the unit of TaxRate::rate.
std::optional<std::int64_t> rate_in(const Discount& discount) {
    return base::parse_amount(discount.percent, 3);
}

void add_copies(std::vector<PricedCopies>& all, const PricedCopies& more) {
    const auto same = std::ranges::find_if(
        all, [&](const PricedCopies& one) { return one.origin == more.origin && one.cost == more.cost; });
    if (same != all.end())
        same->quantity += more.quantity;
    else if (more.quantity > 0)
        all.push_back(more);
}

} // namespace

record::Problem Discount::problem() const {
    if (percent.empty() != amount.has_value()) return "a discount must have either percent or amount";
    if (!amount && rate_in(*this).value_or(-1) < 0) return R"(percent must be a text such as "10" or "12.5")";
    return std::nullopt;
}

std::optional<std::vector<PricedCopies>> discounted(const std::vector<PricedCopies>& copies,
                                                    const Discount& discount) {
    constexpr std::int64_t whole = 100 * TaxRate::per_percent;
    std::int64_t price = 0;
    for (const PricedCopies& some : copies)
        price += some.quantity * some.cost;
    const std::int64_t rate = rate_in(discount).value_or(0);
    if (rate > whole || discount.amount > price) return std::nullopt;
    const std::int64_t amount = discount.amount.value_or(fraction(price, rate, whole)); // rounds half up
    if (amount == 0) return copies;

    std::vector<std::int64_t> shares(copies.size()), one_more(copies.size());
    std::vector<std::pair<WideAmount, std::size_t>> remainders; // negated, so that the largest sorts first
    std::int64_t rest = amount;
    for (std::size_t i = 0; i < copies.size(); ++i) {
        const WideAmount share = WideAmount{amount} * copies[i].cost;
        shares[i] = static_cast<std::int64_t>(share / price);
        rest -= shares[i] * copies[i].quantity;
        remainders.emplace_back(-(share % price), i);
    }
    std::ranges::sort(remainders);
    for (const auto& [remainder, i] : remainders)
        rest -= one_more[i] = std::min(rest, copies[i].quantity);

    std::vector<PricedCopies> lowered;
    for (std::size_t i = 0; i < copies.size(); ++i) {
        const auto& [origin, quantity, cost] = copies[i];
        add_copies(lowered, {origin, quantity - one_more[i], cost - shares[i]});
        add_copies(lowered, {origin, one_more[i], cost - shares[i] - 1});
    }
    return lowered;
}

} // namespace bookstore::shop
