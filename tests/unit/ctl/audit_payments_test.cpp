#include <catch2/catch.hpp>

#include "bookstorectl/admin/audit_payments.hpp"

namespace bookstore::ctl::audit_payments_test {
namespace {

namespace stripe = outside::stripe;
namespace type = shop::entry_type;
using Found = std::vector<std::string>;

/// Of the payment pi_1, which is 500 EUR in the shop. Order 0: a stray payment.
shop::Entry payment_entry(std::string_view kind, std::uint64_t order, std::int64_t refund = 0) {
    shop::Entry entry;
    entry.type = kind;
    entry.order = shop::OrderNumber{order};
    entry.payment_id = "pi_1";
    entry.refund = refund;
    if (order == 0 || kind == type::order_placed) entry.total = 500;
    if (order == 0) entry.currency = "EUR";
    if (kind == type::order_placed)
        entry.checkout = shop::CheckoutTerms{.method = "stripe", .delivery = "", .currency = "EUR"};
    return entry;
}

/// `paid`: at Stripe; 0: nothing. A negative refund has failed.
Found compare(const std::vector<shop::Entry>& entries, std::int64_t paid,
              const std::vector<std::int64_t>& refunds = {},
              const std::string& url = "https://books.example") {
    PaymentComparison comparison("https://books.example");
    for (const shop::Entry& entry : entries)
        comparison.add(entry);
    comparison.add(
        stripe::Session{.id = "cs_1",
                        .url = "",
                        .state = paid > 0 ? stripe::Session::State::paid : stripe::Session::State::processing,
                        .shop = url,
                        .payment_id = "pi_1",
                        .currency = "EUR",
                        .amount = paid});
    for (const std::int64_t amount : refunds)
        comparison.add(stripe::Refund{.id = "re_1",
                                      .payment_id = "pi_1",
                                      .currency = "EUR",
                                      .amount = std::abs(amount),
                                      .failed = amount < 0});
    return comparison.differences();
}

TEST_CASE("audit accepts payments on which the shop and Stripe agree", "[ctl][audit]") {
    const shop::Entry placed = payment_entry(type::order_placed, 3);
    CHECK(compare({placed}, 500).empty());
    CHECK(compare({placed}, 500, {}, "https://former.example").empty());
    CHECK(compare({}, 500, {100}, "https://other.example").empty());
    CHECK(compare({placed, payment_entry(type::order_returned, 3, 200),
                   payment_entry(type::refund_failed, 3, 200), payment_entry(type::order_refunded, 3, 100)},
                  500, {-200, 100})
              .empty());
    CHECK(compare({payment_entry(type::payment_refunded, 0, 500)}, 500, {500}).empty());
    CHECK(compare({payment_entry(type::payment_unmatched, 0)}, 500, {100}).empty());
}

TEST_CASE("audit names each kind of difference from Stripe", "[ctl][audit]") {
    const shop::Entry placed = payment_entry(type::order_placed, 3);
    CHECK(compare({}, 500) == Found{"payment pi_1: Stripe has 500 EUR, and the shop has no order for it"});
    CHECK(compare({placed}, 0) == Found{"payment pi_1 (order 3): Stripe does not have it"});
    CHECK(compare({placed}, 400) == Found{"payment pi_1 (order 3): 500 EUR in the shop, 400 EUR at Stripe"});
    CHECK(compare({placed, payment_entry(type::order_returned, 3, 200)}, 500, {200, 200}) ==
          Found{"payment pi_1 (order 3): refunds of 200 in the shop, 400 at Stripe"});
    CHECK(compare({payment_entry(type::payment_refunded, 0, 500)}, 500, {-500}) ==
          Found{"payment pi_1 (a stray payment): refunds of 500 in the shop, 0 at Stripe"});
    CHECK(compare({placed, payment_entry(type::payment_refunded, 0, 500)}, 500, {500}) ==
          Found{"payment pi_1 counts twice: as order 3 and a stray payment"});
}

TEST_CASE("audit names a refund that was paid again after a restore", "[ctl][audit]") {
    const bool is_covered = GENERATE(false, true);
    shop::Entry restored{{}, shop::EntryNumber{100}, {}, std::string(type::shop_restored)};
    shop::Entry lost = payment_entry(type::order_refunded, 3, 200),
                covered = payment_entry(type::refund_covered, 3, 200);
    lost.booking = shop::Booking{.unexplained = 200};
    covered.booking = shop::Booking{.unexplained = -200};
    PaymentComparison comparison("");
    for (const auto& entry :
         {payment_entry(type::order_placed, 3), restored, payment_entry(type::order_returned, 3, 200), lost})
        comparison.add(entry);
    if (is_covered) comparison.add(covered);
    comparison.add(stripe::Session{.id = "cs_1",
                                   .url = "",
                                   .state = stripe::Session::State::paid,
                                   .shop = "",
                                   .payment_id = "pi_1",
                                   .currency = "EUR",
                                   .amount = 500});
    comparison.add(stripe::Refund{"re_1", "pi_1", {}, shop::EntryNumber{9}, "EUR", 200});
    if (!is_covered) comparison.add(stripe::Refund{"re_2", "pi_1", {}, shop::EntryNumber{101}, "EUR", 200});
    CHECK(comparison.differences() ==
          Found(is_covered ? 0 : 1,
                "payment pi_1 (order 3): 200 was refunded before a restore, and again after it"));
}

} // namespace
} // namespace bookstore::ctl::audit_payments_test
