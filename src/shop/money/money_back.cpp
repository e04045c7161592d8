// The money that goes back to a customer, as pages, papers, mails and commands show it.

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

/// Adds `money` to `ways`, which has one element for each method and each gift card.
void add_to_way(std::vector<Payment>& ways, Payment money) {
    const auto same = std::ranges::find_if(
        ways, [&](const Payment& way) { return way.method == money.method && way.card == money.card; });
    if (same == ways.end())
        ways.push_back(std::move(money));
    else
        same->amount = same->amount.value_or(0) + money.amount.value_or(0);
}

} // namespace

std::vector<Payment> refunds_by_way(const OrderView& order) {
    std::vector<Payment> ways;
    for (const Refund& one : order.refunds)
        if (!one.failed)
            add_to_way(ways, {.amount = one.amount,
                              .method = method_of(order, one),
                              .card = one.card,
                              .last4 = one.last4});
    return ways;
}

std::vector<Payment> tenders_of(const OrderView& sale) {
    std::vector<Payment> ways;
    for (const auto& payments : {sale.payments, sale.gift_card_payments.value_or({})})
        for (const Payment& one : payments)
            add_to_way(ways,
                       {.amount = one.amount, .method = one.method, .card = one.card, .last4 = one.last4});
    return ways;
}

std::vector<Payment> payouts_of_void(const OrderView& sale) {
    std::vector<Payment> ways = tenders_of(sale);
    std::erase_if(ways, [](const Payment& way) { return way.card != CardNumber{} || way.amount == 0; });
    std::ranges::sort(ways, {}, &Payment::method);
    return ways;
}

} // namespace bookstore::shop
