#include <catch2/catch.hpp>

#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::counter_test {
namespace {

TEST_CASE("a shop has at most 100,000 gift cards, and still tops them up", "[shop][counter]") {
    test::CheckoutShop shop;
    shop.state.apply(SwitchRules{.level_12 = true, .is_last_page = true, .level_13 = true, .level_14 = true});
    const auto sell = [&](int first, int cards) {
        SellAtCounter sale{.lines = {}, .payments = {{"cash"}}, .currency = "EUR"};
        for (int i = first; i < first + cards; ++i)
            sale.gift_cards.push_back({CardCode::of("SERIAL" + std::to_string(i)), 1});
        sale.terms = {.key = std::to_string(first) + "+" + std::to_string(cards), .at = test::noon};
        return shop.state.apply(sale);
    };
    for (int first = 0; first < 100'000; first += 20)
        REQUIRE(std::holds_alternative<MoneyBooked>(sell(first, 20)));
    CHECK(sell(100'000, 1) == CatalogOutcome(Refused{Refused::Reason::too_many_cards}));
    CHECK(std::holds_alternative<MoneyBooked>(sell(0, 1)));
    CHECK(shop.state.outstanding() == 100'001);
}

TEST_CASE("no page of the journal ends between an order and the payment by its gift card",
          "[shop][counter]") {
    test::CheckoutShop shop;
    shop.state.apply(SwitchRules{.level_12 = true, .is_last_page = true, .level_13 = true, .level_14 = true});
    const CardCode code = CardCode::of("SERIAL-0001");
    REQUIRE(!std::holds_alternative<InvalidCommand>(shop.state.apply(
        ChangeGiftCard{.code = code, .amount = 100, .terms = {.author = {"alice", test::noon}}})));
    Reserve wanted = test::CheckoutShop::checkout("web", "stripe");
    wanted.checkout->sale.emplace();
    wanted.checkout->gift_card = OfferedCard{code};
    Reservation checkout = shop.reserved(wanted);
    checkout.session = "cs_web";
    ConfirmPayment payment = shop.payment_for(shop.act(test::ReservationAction::open_session, checkout));
    payment.amount -= 100;

    // Enough entries for a full page come first, so that one of the pages below would end with the order.
    for (std::size_t i = 0; i < JournalPage::entries_max; ++i)
        shop.state.apply(Update{ItemId{1}, 1, std::nullopt});
    REQUIRE(shop.reserved(payment).order == OrderNumber{1});
    REQUIRE(shop.entries().back().type == entry_type::order_paid);

    const EntryNumber paid = shop.state.journal().head.number;
    const EntryNumber placed{number(paid) - 1};
    // Confirms up to `last`, so that a stored page ends there.
    const auto confirm = [&](EntryNumber last) {
        while (shop.state.journal().confirmed.number < last) {
            const JournalPage page = shop.state.waiting_entries({});
            Cursor end = page.after;
            for (const std::string& entry : page.entries)
                if (end.number < last) end = end.next(entry);
            shop.state.apply(ConfirmJournal{end});
        }
    };
    SECTION("both entries wait") {}
    SECTION("only the order is confirmed") {
        confirm(placed);
    }
    SECTION("the payment is on the next stored page") {
        const EntryNumber earlier{number(placed) - 2};
        for (const EntryNumber last : {earlier, placed, paid})
            confirm(last);
        const auto one =
            shop.state.not_stored({confirmed_entries_table, static_cast<std::int64_t>(earlier), 1});
        CHECK(number(shop.state.entries_after(earlier, one).end().number) == number(placed) - 1);
    }

    // From each of these positions, the order group gets the whole change in one page.
    constexpr std::size_t full = JournalPage::entries_max;
    for (const std::size_t behind : std::vector<std::size_t>{1, 2, 3, full / 2, full - 1, full, full + 1}) {
        for (EntryNumber after{number(placed) - behind}; after < paid;) {
            const base::Selection pages{confirmed_entries_table, static_cast<std::int64_t>(after), 2};
            const EntryNumber end =
                shop.state.entries_after(after, shop.state.not_stored(pages)).end().number;
            REQUIRE(end > after);
            REQUIRE(end != placed);
            after = end;
        }
    }
}

TEST_CASE("a repetition completes a sale of which a recovery has kept a part", "[shop][counter]") {
    const SwitchRules rules{.level_12 = true, .is_last_page = true, .level_13 = true};
    SellAtCounter sale{.lines = {{ItemId{2}}}, .payments = {{"card", 50}, {"cash"}}, .currency = "EUR"};
    sale.terms = {.key = "sale", .at = test::noon, .author = {"alice", test::noon}};
    test::CheckoutShop lost;
    lost.state.apply(rules);
    const std::size_t before = lost.entries().size();
    REQUIRE(std::holds_alternative<Sold>(lost.state.apply(sale)));
    REQUIRE(lost.entries().size() == before + 4);

    const std::size_t kept = GENERATE(1u, 2u, 3u, 4u);
    test::CheckoutShop recovered;
    recovered.state.apply(rules);
    recovered.state.apply(RenumberChanges{recovered.state.last_change(), 1'000});
    lost.journal.resize(before + kept);
    REQUIRE(recovered.state.apply(TakeOver{{}, lost.journal}) == CatalogOutcome(Done{}));
    const Cursor end = lost.journal.back().cursor();
    REQUIRE(recovered.state.apply(ResumeJournal{
                end, {}, EntryNumber{1'000}, OrderNumber{100'000}, test::noon}) == CatalogOutcome(Done{}));
    recovered.journal = lost.journal;
    recovered.read = end;

    for (int times = 0; times < 2; ++times)
        CHECK(recovered.state.apply(sale) == CatalogOutcome(AlreadySold{OrderNumber{1}}));
    const OrderView order = recovered.order(OrderNumber{1});
    CHECK(order.status == order_status::completed);
    CHECK(order.payments.size() == 2);
    CHECK(order.received() == 200);
    CHECK(recovered.state.find(ItemId{2})->stock == 4);
}

} // namespace
} // namespace bookstore::shop::counter_test
