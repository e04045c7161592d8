#include <bookstore/platform/record/codec.hpp>
#include <bookstore/shop/order_state.hpp>

#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::levels_test {
namespace {

constexpr std::array papers{Word("plain", 2), Word("gift", 5)};

struct Wrap {
    enum class Ribbon : std::uint8_t { none, red };
    friend constexpr auto levels_of(Ribbon) { return std::array{1u, 4u}; }

    Ribbon ribbon = Ribbon::none;
    std::optional<std::string> paper = {};
    static constexpr auto fields() {
        return list(&Wrap::ribbon, field(&Wrap::paper, {.since = 3, .level_of = record::level_in<papers>}));
    }
};

template <typename T>
std::uint64_t level_needed(const T& value) {
    record::Encoder encoder;
    encoder.value(value);
    CHECK(record::feature_level_of<T>(encoder.take()) == encoder.feature_level());
    return encoder.feature_level();
}

TEST_CASE("a record needs the highest level of its values", "[shop][levels]") {
    using enum Wrap::Ribbon;
    CHECK(level_needed(Wrap{}) == 1);
    CHECK(level_needed(Wrap{none, "plain"}) == 3);
    CHECK(level_needed(Wrap{red, "plain"}) == 4);
    CHECK(level_needed(std::vector<Wrap>{{red}, {none, "gift"}}) == 5);
    CHECK(level_needed(Wrap{none, "foil"}) > feature_level);
    CHECK_FALSE(record::decode<Wrap>("\x02").has_value());
}

TEST_CASE("no group accepts a payment method, a status or an entry type without a level", "[shop][levels]") {
    test::CheckoutShop shop;
    const auto level = [&](const CatalogCommand& command) {
        return shop.state.feature_level_of(encode(command));
    };
    CHECK(level(test::CheckoutShop::checkout("k", "stripe")) == 8);
    CHECK(level(test::CheckoutShop::checkout("k", "shells")) > feature_level);

    const OrderNumber order = shop.reserved(test::CheckoutShop::checkout("k", "later")).order;
    for (const auto member : {&OrderView::status, &OrderView::payment, &OrderView::method}) {
        ChangeOrder change = shop.command(ChangeOrder::Action::ship, order);
        CHECK(level(change) == 8);
        change.known.*member = "unheard-of";
        CHECK(level(change) > feature_level);
    }

    const auto level_of_type = [](std::string_view type) {
        Entry entry;
        entry.type = type;
        return OrderState().feature_level_of(encode(FollowJournal{{{}, {record::encode(entry)}}}));
    };
    CHECK(level_of_type(entry_type::stock_changed) == 6);
    CHECK(level_of_type(entry_type::order_shipped) == 8);
    CHECK(level_of_type("order.wrapped") > feature_level);
}

/// Raise it with each release, and add the values of that release below.
constexpr std::uint64_t released_level = 14;

std::string released_words(const auto& words) {
    std::string all;
    for (const Word& word : words) {
        CHECK(word.since <= feature_level);
        if (word.since <= released_level)
            all += std::string(word.text) + ":" + std::to_string(word.since) + " ";
    }
    return all;
}

template <typename Enum>
std::string released_levels() {
    std::string all;
    for (const std::uint64_t level : levels_of(Enum())) {
        CHECK(level <= feature_level);
        all += level <= released_level ? std::to_string(level) : "-";
    }
    return all.substr(0, all.find_last_not_of('-') + 1);
}

TEST_CASE("a released feature level gets no further values", "[shop][levels]") {
    CHECK(released_levels<ChangeOrder::Action>() == "88888881010101010101011111112121313");
    CHECK(released_levels<ChangeReservation::Action>() == "88888814");
    CHECK(released_levels<ChangeStrayPayment::Action>() == "88810");
    CHECK(released_levels<ChangeStaff::Action>() == "1010101011");
    CHECK(released_levels<ChangeMails::Action>() == "101010101011");
    CHECK(released_levels<Refused::Reason>() == "8888888888881010101010101010101111111111111112121212121212"
                                                "1313131313131313131313"
                                                "1414141414141414141414");
    CHECK(released_levels<Denied::Reason>() == "1010101011");
    CHECK(released_words(money_method::words) ==
          "stripe:10 bank:10 cash:10 card:10 voucher:13 gift_card:14 ");
    CHECK(released_words(mail_recipient::words) == "staff:10 customer:10 ");
    CHECK(released_words(mail_status::words) == "waiting:10 failed:10 ");
    CHECK(released_words(staff_role::words) == "staff:10 owner:10 ");
    CHECK(released_words(payment_method::words) == "later:8 stripe:8 ");
    CHECK(released_words(payment_status::words) == "unpaid:8 paid:8 ");
    CHECK(released_words(order_status::words) == "open:8 completed:8 cancelled:8 ");
    CHECK(released_words(reservation_status::words) == "open:8 ordered:8 expired:8 ");
    CHECK(released_words(stray_status::words) == "unmatched:8 refunded:8 settled:8 ");
    CHECK(released_words(entry_type::words) ==
          "order.placed:6 book.added:6 book.changed:6 stock.changed:6 stock.opened:6 shop.restored:6 "
          "reservation.created:8 reservation.released:8 checkout.opened:8 order.paid:8 order.shipped:8 "
          "order.cancelled:8 order.returned:8 order.refunded:8 order.disputed:8 refund.failed:8 "
          "payment.unmatched:8 payment.refunded:8 payment.settled:8 order.unpaid:10 order.reopened:10 "
          "order.ready:10 order.withdrawn:10 tracking.changed:10 tax.changed:10 invoice.issued:10 "
          "refund.pending:10 refund.succeeded:10 refund.covered:10 payment.adjusted:10 settings.changed:10 "
          "staff.invited:10 staff.signed_in:10 staff.signed_out:10 staff.removed:10 page.changed:10 "
          "page.removed:10 order.adjusted:11 refund.undone:11 order.allocated:11 order.rescheduled:11 "
          "order.deallocated:12 order.undone:12 customer.changed:12 withdrawal.settled:13 "
          "supplier.ordered:13 embargo.changed:14 supplier.returned:14 till.moved:14 till.closed:14 "
          "gift_card.sold:14 gift_card.issued:14 gift_card.paid_out:14 gift_card.corrected:14 "
          "gift_card.replaced:14 gift_card.opened:14 ");
}

TEST_CASE("the type of an entry gives its subject, whatever else the entry names", "[shop]") {
    Entry entry;
    entry.order = OrderNumber{1};
    entry.reservation = EntryNumber{2};
    entry.payment_id = "pi_3";
    const auto subject_of = [&](std::string_view type) {
        entry.type = type;
        return entry.subject();
    };
    CHECK(subject_of(entry_type::stock_changed) == Subject::stock);
    CHECK(subject_of(entry_type::order_paid) == Subject::order);
    CHECK(subject_of(entry_type::payment_settled) == Subject::payment);
    CHECK(subject_of(entry_type::order_placed) == Subject::reservation);
    CHECK(subject_of(entry_type::refund_failed) == Subject::order);
    entry = {};
    CHECK(subject_of(entry_type::order_placed) == Subject::sale);
    CHECK(subject_of(entry_type::refund_failed) == Subject::payment);
}

} // namespace
} // namespace bookstore::shop::levels_test
