// The status, the problem type and the text of each Refused::Reason.

#include <ranges>

#include <bookstore/shop/outcomes.hpp>

namespace bookstore::shop {
namespace {
namespace refusals {

struct Row {
    Refused::Reason reason;
    int status;
    std::string_view type, detail;
};

using enum Refused::Reason;
constexpr std::string_view order_state = "order-state";

/// In the order of the enum.
constexpr Row table[] = {
    {unknown, 404, "", "There is no such reservation or payment, or the shop has forgotten it."},
    {not_open, 409, order_state, "The order is completed or cancelled already; nothing was changed."},
    {not_completed, 409, order_state,
     "Only a completed order can be returned. An open one can be cancelled."},
    {not_unpaid, 409, order_state,
     "The order is paid or cancelled already; nothing was changed. A further payment needs its amount."},
    {not_in_order, 400, "not-in-order",
     "A line names an item that is not in the order; nothing was changed."},
    {too_many_copies, 409, "too-many-copies", "The order does not have that many copies left to return."},
    {too_much_money, 409, "too-much-money", "The refund is more than was paid and not refunded yet."},
    {too_many_refunds, 409, "too-many-refunds",
     "The order has reached its limit of refunds; nothing was changed."},
    {other_version, 412, "version-mismatch",
     "The order has a version that If-Match or If-None-Match rules out; nothing was changed. Read it again."},
    {client_limit, 429, "too-many",
     "You have too many checkouts or orders that are not paid. Pay those first; free orders count until you "
     "have the books."},
    {shop_limit, 429, "too-many", "The shop has too many checkouts or orders that are not paid. Try later."},
    {address_limit, 429, "too-many", "This e-mail address has had too many checkouts today. Try tomorrow."},
    {no_checkout, 409, order_state, "This order is a plain purchase, which can only be returned."},
    {cancelled, 409, order_state, "The order is cancelled; nothing was changed."},
    {no_payment, 409, order_state, "The staff has entered no payment for this order."},
    {payment_refunded, 409, order_state,
     "Money of this payment was refunded, so the payment cannot be taken back."},
    {not_shipped, 409, order_state, "The order is not shipped, so it has no tracking number."},
    {no_collection, 409, order_state, "The order is to be shipped, not collected."},
    {ready_already, 409, order_state, "The customer was told already that the order is ready."},
    {last_copies, 409, order_state, "No copy would be left in the order. Cancel it instead."},
    {too_many_records, 409, order_state,
     "The order would exceed its limit of money, payments, disputes, adjustments or credit notes."},
    {above_price, 409, "too-much-money",
     "The adjustments of a line or of the shipping would exceed its price."},
    {nothing_owed, 409, order_state, "The customer owes nothing that could be written off."},
    {no_refund, 404, "unknown-refund", "The order has no refund with this id."},
    {refund_at_stripe, 409, order_state,
     "Stripe has this refund, or it is from before release 0.3.0, so it cannot be taken back."},
    {method_off, 400, "method-off",
     "The setting staff_payments does not have this method; nothing was changed."},
    {cost_above_price, 400, "cost-above-price",
     "The cost of a line must not be above the book's price; nothing was ordered."},
    {waiting, 409, order_state,
     "The order waits for books. Book their delivery, or take them out of the order."},
    {waiting_limit, 429, "too-many",
     "You have placed too many orders today for books that have not arrived. Pay online, or try tomorrow."},
    {no_step, 409, order_state,
     "The order has no shipment, cancellation, return, adjustment or write-off by the staff that could be "
     "undone. It remembers only its last five steps."},
    {step_superseded, 409, order_state,
     "A later change depends on this step, so it cannot be undone. The order's payments, refunds and tax "
     "must first be as they were just after the step."},
    {step_at_stripe, 409, order_state,
     "Stripe was asked to refund money for this step, so it cannot be undone."},
    {copies_gone, 409, order_state,
     "The step cannot be undone: its copies are reserved, have left the shop, or will never arrive."},
    {customer_erased, 409, order_state, "The customer is erased, so the step cannot be undone."},
    {count_first, 409, "count-first",
     "The step has not restocked its copies, and copies were booked since, or their delivery was taken back. "
     "Count these books, with any copies that lie aside for this order, and undo again."},
    {discount_above_price, 400, "discount-above-price", "A discount exceeds the price; nothing was sold."},
    {too_many_lines, 400, "too-many-lines",
     "The discounts would split the books into more than 100 lines; nothing was sold. Make two sales or "
     "orders."},
    {payments_differ, 400, "payments-differ", "The payments do not add up to the total; nothing was sold."},
    {too_little_cash, 400, "too-little-cash",
     "tendered needs a payment in cash, and must not be below it; nothing was sold."},
    {untracked, 409, "untracked", "An untracked item has no stock; nothing was changed."},
    {has_stock, 409, "has-stock",
     "An item cannot be untracked while it has copies, open orders, copies on order or a minimum; nothing "
     "was changed."},
    {counted_since, 409, "counted-since",
     "Books of this sale were counted since, so the count may have their copies. Enter a return instead, and "
     "restock only copies that the count lacks."},
    {old_account, 409, order_state,
     "This order is a plain purchase, or from before release 0.3.0, and cannot record that."},
    {surplus_kept, 409, order_state, "The shop has kept a surplus of this order. Undo that step first."},
    {not_withdrawn, 409, order_state, "The customer has not withdrawn from this order."},
    {unclear_payment, 409, "unclear-payment",
     "The shop no longer has all the money for copies whose refund it owed. Repeat the payment with a new "
     "key, and say whether it brings that money again: for_returns, or --for-returns in bookstorectl. "
     "Nothing was changed."},
    {on_order_changed, 409, "on-order-changed",
     "A book's copies on order differ from the line's on_order, so nothing was ordered. Read /v1/reorder "
     "again."},
    {test_order, 409, "test-order",
     "The order was paid in Stripe's test mode, so it takes and gives no other money; nothing was changed."},
    {charge_gone, 409, "too-much-money",
     "The line or the shipping is no longer charged with that much: its copies have come back, or its price "
     "is lowered or refunded already. Nothing was changed."},
    {not_settled, 409, order_state,
     "The order is not paid in full, has a write-off, or has a refund that has failed or is unexplained. "
     "Lower the price without a refund, and then refund what the shop owes. Nothing was changed."},
    {unknown_card, 404, "unknown-card", "There is no such gift card."},
    {card_exists, 409, "card-exists", "A gift card has this code already; nothing was changed."},
    {card_for_card, 400, "card-for-card",
     "A gift card can pay for goods, but not for another card; nothing was sold."},
    {too_many_cards, 409, "too-many-cards",
     "The shop has 100000 gift cards, which is the limit. Top up a used card instead."},
    {card_full, 409, "card-full",
     "The balance of the gift card would exceed 10000000000; nothing was changed."},
    {unclear_line, 409, "unclear-line",
     "The order waits for books, and has this item on several lines. Name the line of the copies that are "
     "not restocked; nothing was changed."},
    {paid_for_cards, 409, order_state, "This payment has also bought gift cards. Void the sale instead."},
    {card_code, 409, "card-code",
     "This code was replaced, or is that of a book or of goods, so it cannot become a gift card's. Nothing "
     "was changed."},
    {card_held, 409, "card-held",
     "The shop has to check this gift card before it can pay again. Please ask the shop."},
    {refused_before, 409, "refused-before",
     "The checkout with this Idempotency-Key was refused. To try again, use a new key."},
};

static_assert(std::size(table) == levels_of(Refused::Reason()).size());
static_assert(std::ranges::equal(table, std::views::iota(std::size_t{0}, std::size(table)), {},
                                 [](const Row& row) { return static_cast<std::size_t>(row.reason); }));
static_assert(lines_rules.max == 100 && GiftCard::count_max == 100'000 && amount_max == 10'000'000'000,
              "three texts name these limits");

} // namespace refusals
} // namespace

Refusal Refused::refusal() const {
    const refusals::Row& row = refusals::table[std::to_underlying(reason)];
    return {row.status, row.type, std::string(row.detail)};
}

} // namespace bookstore::shop
