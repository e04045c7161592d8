#include <bookstore/shop/ledger.hpp>

#include <map>
#include <numeric>

#include <bookstore/platform/base/time_zone.hpp>

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

std::int64_t kept_copies(const OrderView& order, const OrderLine& line, Basis basis = Basis::charged) {
    const bool needs_payment = basis == Basis::paid || (basis == Basis::supplied && order.is_open());
    return order.is_cancelled() || (needs_payment && order.is_unpaid()) ? 0 : line.left();
}

/// An order without an account does not record what a refund was for. Its refunds go to the returned copies,
/// up to their price, and beyond that to the rest.
Charges prices_after(const OrderView& order, std::int64_t refunded) {
    const Charges ordered = ordered_prices(order);
    Charges kept = prices_of_rest(order);
    if (order.is_cancelled()) std::fill(kept.begin(), kept.end() - 1, 0);
    const Charges returned = plus(ordered, kept, -1);
    const std::int64_t for_returns = std::min(refunded, sum_of(returned));
    return plus(plus(ordered, apportion(for_returns, returned), -1), apportion(refunded - for_returns, kept),
                -1);
}

/// The money of failed refunds that was not sent again. A refund without a method is from below level 11,
/// and the order does not record its repetition.
std::int64_t unsent_refunds(const OrderView& order) {
    std::int64_t failed = 0;
    for (const Refund& refund : order.refunds)
        if (refund.failed && refund.method.empty()) failed = std::min(failed + refund.amount, order.total);
    return std::max(failed, order.unsent);
}

/// Gives up to `money` of failed refunds back to the prices, which have `held`. A repaid debt had no price.
Charges unsent_prices(const OrderView& order, const Charges& held, std::int64_t money) {
    const Charges room = beyond(ordered_prices(order), held);
    if (!order.by_totals || order.unsent == 0 || order.unsent != unsent_refunds(order))
        return part_of(money, room);
    if (order.is_cancelled()) return Charges(held.size());
    const Purposes purposes = purposes_of(order);
    const Uses unsent = unsent_uses(order, purposes);
    const Charges lowered = beyond(agreed_prices(order, purposes), order.charges);
    const Charges prices = part_of(money, lesser(plus(part_of(unsent.back(), lowered), unsent), room));
    // If a failed refund has got a new purpose after its repetition, money is left that was no debt. It goes
    // to the billed prices that are not fully paid.
    const Charges billed = adjusted_bill(order);
    const std::int64_t lower_tax = std::max<std::int64_t>(order.total - sum_of(ordered_prices(order)), 0);
    const std::int64_t debt =
        std::clamp<std::int64_t>(order.received() - sum_of(billed), 0, unsent[held.size()] + lower_tax);
    return plus(prices, part_of(money - debt - sum_of(prices), beyond(billed, plus(held, prices))));
}

std::vector<Share> by_recorded_rate(const OrderView& order, const std::vector<TaxPart>& parts,
                                    const Charges& amounts, Basis basis) {
    std::vector<Share> shares(parts.size());
    Charges shipping(parts.size());
    const Charges ordered = ordered_prices(order);
    for (std::size_t r = 0; r < parts.size(); ++r) {
        shipping[r] = parts[r].gross;
        for (std::size_t i = 0; i < order.lines.size(); ++i) {
            const OrderLine& line = order.lines[i];
            if (line.tax_rate != parts[r].rate) continue;
            shares[r].copies += kept_copies(order, line, basis);
            shares[r].gross += amounts[i];
            shipping[r] = std::max<std::int64_t>(shipping[r] - ordered[i], 0);
        }
    }
    shipping = apportion(amounts.back(), shipping);
    for (std::size_t r = 0; r < parts.size(); ++r) {
        shares[r].shipping = shipping[r];
        shares[r].gross += shipping[r];
        shares[r].tax = tax_at(parts[r].rate, shares[r].gross);
    }
    return shares;
}

/// Without the rates of the lines, all is divided in proportion.
std::vector<Share> by_estimated_rate(const OrderView& order, const std::vector<TaxPart>& parts,
                                     const Charges& amounts, Basis basis) {
    Charges weights(parts.size());
    std::ranges::transform(parts, weights.begin(), &TaxPart::gross);
    std::int64_t kept = 0;
    for (const OrderLine& line : order.lines)
        kept += kept_copies(order, line, basis);
    const Charges copies = apportion(kept, weights), shipping = apportion(amounts.back(), weights);
    const std::vector<TaxPart> gone = tax_in(order.total - sum_of(amounts), parts);
    std::vector<Share> shares(parts.size());
    for (std::size_t r = 0; r < parts.size(); ++r)
        shares[r] = {
            {}, "", copies[r], parts[r].gross - gone[r].gross, parts[r].amount - gone[r].amount, shipping[r]};
    return shares;
}

bool is_from_dashboard(const Refund& refund) {
    return !refund.failed && !refund.lost && refund.id.find_first_not_of("0123456789") != std::string::npos;
}

using Accounts = std::map<std::string, std::int64_t>;

std::string subaccount(const OrderView& order, const std::string& rate) {
    const std::string country = order.tax_place().value_or("");
    if (rate.empty()) return country.empty() ? "" : ":" + country;
    return ":" +
           (!order.country && order.is_checkout() ? "unknown"
            : country.empty()                     ? "home"
                                                  : country) +
           ":" + rate;
}

/// Adds the order's position, whose amounts add up to 0.
void add_position(Accounts& accounts, const OrderView& order, const std::string& money_account,
                  std::int64_t sign) {
    const std::int64_t balance = balance_of(order), money = order.refundable();
    accounts[money_account] += sign * (money + order.kept_surplus());
    accounts["income:surplus"] -= sign * order.kept_surplus();
    if (order.prepays) {
        // A dispute may take more than the shop had left.
        const std::int64_t loss = std::clamp<std::int64_t>(-money, 0, order.charged_back());
        accounts["liabilities:prepayments"] -= sign * (money + loss);
        accounts["expenses:disputes"] += sign * loss;
        return;
    }
    std::int64_t charged = 0;
    for (const Share& share : by_rate(order, Basis::charged)) {
        const std::string where = subaccount(order, share.rate);
        const std::int64_t shipping = share.shipping - share.shipping_tax;
        accounts["income:sales" + where] -= sign * (share.gross - share.tax - shipping);
        accounts["income:shipping" + where] -= sign * shipping;
        accounts["liabilities:tax" + where] -= sign * share.tax;
        charged += share.gross;
    }
    accounts["assets:receivable"] += sign * balance;
    accounts["expenses:disputes"] += sign * (charged - money - balance);
}

std::string money_account(const OrderView& order, const Entry& entry) {
    const std::string method = method_of(order, entry);
    if (method != money_method::gift_card) return "assets:" + method;
    // Without a movement, the order's checkout has taken the money off the card.
    return entry.gift_cards ? "liabilities:gift-cards" : "liabilities:prepayments";
}

/// Adds the movements of gift cards that are neither a payment nor a refund of an order.
void add_cards(Accounts& accounts, const Entry& entry, const CardChange& change) {
    if (entry.order != OrderNumber{} && change.payments.empty()) return;
    const std::int64_t amount = change.amount();
    accounts["liabilities:gift-cards"] -= amount;
    for (const Payment& payment : change.payments)
        accounts["assets:" + payment.method] += (amount < 0 ? -1 : 1) * payment.amount.value_or(0);
    if (!change.payments.empty()) return;
    accounts[change.opening                       ? "equity:opening"
             : entry.reservation != EntryNumber{} ? "liabilities:prepayments"
                                                  : "expenses:gift-cards"] += amount;
}

Accounts stray_accounts(const Entry& entry, bool first) {
    const std::int64_t amount = entry.total.value_or(0);
    if (entry.type == entry_type::payment_adjusted)
        return {{"assets:stripe", amount},
                {entry.reason == stray_status::settled ? "income:sales" : "liabilities:unmatched", -amount}};
    const std::int64_t arrives = first || entry.type == entry_type::refund_failed ? amount : 0;
    const std::int64_t leaves = entry.type == entry_type::payment_refunded ? amount : 0;
    const std::int64_t earned = entry.type == entry_type::payment_settled ? amount : 0;
    return {{"assets:stripe", arrives - leaves},
            {"income:sales", -earned},
            {"liabilities:unmatched", leaves + earned - arrives}};
}

} // namespace

std::int64_t sum_of(const Charges& amounts) {
    return std::reduce(amounts.begin(), amounts.end());
}

Charges plus(Charges amounts, const Charges& more, std::int64_t sign) {
    for (std::size_t i = 0; i < std::min(amounts.size(), more.size()); ++i)
        amounts[i] += sign * more[i];
    return amounts;
}

Charges charges_of(const OrderView& order) {
    if (order.has_account()) return order.charges;
    if (order.is_cancelled()) return Charges(order.lines.size() + 1);
    if (order.is_unpaid() || order.version == 1) return prices_of_rest(order);
    return prices_after(order, std::min(order.refunded.value_or(0), order.total));
}

std::int64_t balance_of(const OrderView& order) {
    const std::int64_t missing = sum_of(charges_of(order)) - order.refundable();
    return missing - std::min(std::max<std::int64_t>(missing - order.unexplained, 0), order.charged_back());
}

Charges amounts_on(const OrderView& order, Basis basis) {
    if (basis == Basis::charged || (basis == Basis::supplied && order.status == order_status::completed))
        return charges_of(order);
    const std::int64_t money = order.refundable();
    const std::int64_t for_returns = order.is_cancelled() ? 0 : money - sum_of(order.charges);
    const Charges held = plus(order.charges, part_of(for_returns, plus(order.owed, order.unfunded, -1)));
    const std::int64_t charged = sum_of(held);
    if (!order.has_account()) return prices_after(order, sum_of(ordered_prices(order)) - money);
    // A dispute may take money that was refunded already. Its tax has come back then.
    if (money < 0 && order.by_totals) return Charges(order.charges.size());
    if (money <= charged) return apportion(money, money < 0 ? ordered_prices(order) : held);
    return plus(held, unsent_prices(order, held, std::min(money - charged, unsent_refunds(order))));
}

std::vector<Share> shares_of(const OrderView& order, const Charges& amounts, Basis basis) {
    std::vector<TaxPart> parts = order.tax.value_or(std::vector<TaxPart>());
    if (parts.empty()) parts.push_back({std::string(order.exempt ? exempt_rate : ""), 0, order.total});
    auto shares = (records_rates(order) ? by_recorded_rate : by_estimated_rate)(order, parts, amounts, basis);
    for (std::size_t r = 0; r < parts.size(); ++r) {
        Share& share = shares[r];
        share.rate = parts[r].rate;
        share.shipping_tax = share.shipping == share.gross ? share.tax : tax_at(share.rate, share.shipping);
    }
    return shares;
}

std::vector<Share> by_rate(const OrderView& order, Basis basis) {
    const Charges amounts = amounts_on(order, basis);
    std::vector<Share> shares = shares_of(order, amounts, basis);
    if (const std::int64_t surplus = order.refundable() + order.kept_surplus() - sum_of(amounts);
        basis == Basis::paid && surplus != 0)
        (shares.back().rate.empty() ? shares.back() : shares.emplace_back()).gross += surplus;
    return shares;
}

std::vector<Share> held_by_rate(const OrderView& order) {
    Charges amounts = amounts_on(order, Basis::paid);
    const auto fill_up_to = [&](const Charges& prices) {
        amounts = plus(amounts, part_of(order.refundable() - sum_of(amounts), beyond(prices, amounts)));
    };
    if (order.has_account() && order.refundable() > sum_of(amounts)) {
        if (order.is_cancelled()) fill_up_to(agreed_prices(order, purposes_of(order)));
        fill_up_to(prices_of_rest(order));
        if (order.is_cancelled()) fill_up_to(ordered_prices(order));
    }
    return shares_of(order, amounts, Basis::paid);
}

std::vector<Share> by_line(const OrderView& order, Basis basis) {
    const Charges amounts = amounts_on(order, basis);
    Charges taxes(amounts.size()), weights(amounts.size());
    std::int64_t unassigned = 0;
    for (const Share& share : by_rate(order, basis)) {
        if (!records_rates(order)) {
            unassigned += share.tax;
            continue;
        }
        for (std::size_t i = 0; i < order.lines.size(); ++i)
            weights[i] = order.lines[i].tax_rate == share.rate ? std::abs(amounts[i]) : 0;
        taxes = plus(std::move(taxes), apportion(share.tax - share.shipping_tax, weights));
        taxes.back() += share.shipping_tax;
    }
    std::ranges::transform(amounts, weights.begin(),
                           [](std::int64_t n) { return std::max<std::int64_t>(n, 0); });
    taxes = plus(std::move(taxes), apportion(unassigned, weights));

    const std::string only_rate = order.tax && order.tax->size() == 1 ? order.tax->front().rate : "";
    std::vector<Share> shares(amounts.size());
    for (std::size_t i = 0; i < order.lines.size(); ++i) {
        const OrderLine& line = order.lines[i];
        shares[i] = {line.item, line.tax_rate.empty() ? only_rate : line.tax_rate,
                     kept_copies(order, line, basis), amounts[i], taxes[i]};
    }
    shares.back().gross =
        amounts.back() +
        (basis == Basis::paid ? order.refundable() + order.kept_surplus() - sum_of(amounts) : 0);
    shares.back().tax = taxes.back();
    return shares;
}

std::string method_of(const OrderView& order, const Entry& entry) {
    if (entry.booking && !entry.booking->method.empty()) return entry.booking->method;
    if (!entry.payment_id.empty() || !order.payment_id.empty()) return std::string(money_method::stripe);
    return order.payments.empty() ? std::string(money_method::bank) : order.payments.back().method;
}

std::int64_t cash_in(const std::vector<Payment>& payments) {
    std::int64_t cash = 0;
    for (const Payment& one : payments)
        cash += one.method == money_method::cash ? one.amount.value_or(0) : 0;
    return cash;
}

std::vector<Posting> postings(const OrderView& order, const Entry& entry, bool first) {
    Accounts accounts;
    if (entry.subject() == Subject::payment) {
        accounts = stray_accounts(entry, first);
    } else if (entry.order != OrderNumber{}) {
        OrderView after = order;
        advance(after, entry);
        const std::string account = money_account(order, entry);
        if (entry.type != entry_type::order_placed) add_position(accounts, order, account, -1);
        add_position(accounts, after, account, 1);
    }
    if (entry.gift_cards) add_cards(accounts, entry, *entry.gift_cards);
    std::vector<Posting> found;
    for (const auto& [account, amount] : accounts)
        if (amount != 0) found.push_back({account, amount});
    return found;
}

std::int64_t amount_due(const OrderView& order) {
    return order.is_withdrawn() ? 0 : std::max<std::int64_t>(balance_of(order) - order.unexplained, 0);
}

std::optional<base::WallTime> deadline_in(const OrderView& order, const std::string& time_zone) {
    using namespace std::chrono;
    if (!order.pay_by || seconds(order.pay_seconds) < days(1)) return order.pay_by;

    // A deadline is in the last second of a day.
    const milliseconds local(static_cast<std::int64_t>(base::local_time(*order.pay_by, time_zone)));
    const seconds end = floor<seconds>(local) + seconds(1);
    const seconds slip = end - round<days>(end);
    const bool has_slipped = abs(slip) <= hours(1) && slip % minutes(30) == seconds(0);
    return has_slipped ? later_by(*order.pay_by, -slip.count()) : *order.pay_by;
}

void correct_deadline(OrderView& order, const std::string& time_zone) {
    const auto stored = std::exchange(order.pay_by, deadline_in(order, time_zone));
    if (stored == order.pay_by || !order.invoices) return;
    for (Invoice& invoice : *order.invoices)
        if (invoice.due_at == stored) invoice.due_at = order.pay_by;
}

bool is_on_hold(const OrderView& order) {
    const auto puts_in_doubt = [](const std::string& flag) {
        return flag == "disputed" || flag == "refunded_open" || flag == "refund_unexplained";
    };
    return order.is_open() && (order.is_withdrawn() || std::ranges::any_of(flags_of(order), puts_in_doubt));
}

bool is_closed_dispute(std::string_view status) {
    constexpr std::array<std::string_view, 4> closed{"won", "lost", "warning_closed", "prevented"};
    return std::ranges::count(closed, status) > 0;
}

std::int64_t shop_debt(const OrderView& order) {
    return std::max<std::int64_t>(order.unexplained - balance_of(order), 0);
}

std::int64_t further_tax(const OrderView& order) {
    if (order.added_tax.empty()) return 0;
    // The payment, or a refund since, may have followed a wrong address without any tax.
    if (order.purposes && order.purposes->corrected_after_payment) return sum_of(order.added_tax);
    return std::max<std::int64_t>(sum_of(ordered_prices(order)) - order.total, 0);
}

bool waits_without_money(const OrderView& order) {
    return order.waits() && refund_max(order) == 0 &&
           (order.charged_back() > 0 || std::ranges::any_of(order.refunds, is_from_dashboard));
}

std::vector<std::string> flags_of(const OrderView& order) {
    if (!order.is_checkout()) return {};
    const auto matters = [&](const std::string& status) {
        return !status.empty() && (!is_closed_dispute(status) || (status == "lost" && order.is_open()));
    };
    const auto waits = [](const Refund& refund) { return refund.pending && !refund.failed; };
    const bool owes = balance_of(order) < 0, failed = unsent_refunds(order) > 0;
    // Below level 10, a failed refund raised the charges again.
    const bool failed_earlier =
        !order.country && !order.refunds.empty() && order.refunds.back().failed && order.refundable() > 0;

    std::vector<std::string> flags;
    if (matters(order.dispute) || std::ranges::any_of(order.disputes, matters, &Dispute::status))
        flags.emplace_back("disputed");
    if ((failed && owes) || failed_earlier) flags.emplace_back("refund_failed");
    if (std::ranges::any_of(order.refunds, waits)) flags.emplace_back("refund_waiting");
    if (order.unexplained > 0) flags.emplace_back("refund_unexplained");
    if (order.is_open() && std::ranges::any_of(order.refunds, is_from_dashboard))
        flags.emplace_back("refunded_open");
    const bool is_repaid = order.by_totals ? sum_of(order.charges) <= order.charged_back() &&
                                                 (order.total > 0 || !has_copies(order))
                                           : order.returns_since_withdrawal > 0 || !has_copies(order);
    if (order.is_withdrawn() && !order.is_cancelled() && !is_repaid) flags.emplace_back("withdrawn");
    const bool is_due = order.by_totals && !order.lapsed &&
                        (order.is_cancelled() || order.owed != order.unfunded ||
                         std::ranges::any_of(order.lines, &OrderLine::unsupplied));
    if (owes && !failed) flags.emplace_back(is_due ? "refund_due" : "overpaid");
    if (!order.is_unpaid() && further_tax(order) > 0 && balance_of(order) > order.unexplained)
        flags.emplace_back("underpaid");
    if (order.unrated && !order.is_cancelled()) flags.emplace_back("no_tax_rate");
    return flags;
}

} // namespace bookstore::shop
