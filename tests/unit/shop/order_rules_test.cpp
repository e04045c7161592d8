// Changes to orders, and what a recovered catalog makes of their entries.

#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::order_rules_test {
namespace {

using namespace test;
using Copies = std::vector<std::int64_t>;
using enum Refused::Reason;
using OrderLines = std::vector<ReturnedLine>;

TEST_CASE_METHOD(CheckoutShop, "an order on invoice is shipped first and paid later", "[shop][orders]") {
    const OrderNumber n = reserved(checkout("k", "later", 2)).order;
    CHECK(state.apply(command(OrderAction::take_back, n)) == refused(not_completed));
    CHECK(changes(command(OrderAction::ship, n)));
    CHECK(state.expiries(later_by(noon, 1'000'000), 10).empty());
    CHECK(state.apply(command(OrderAction::ship, n)) == refused(not_open));
    CHECK(state.apply(command(OrderAction::cancel, n)) == refused(not_open));
    CHECK(state.apply(command(OrderAction::take_back, n, {{}, true, 1})) == refused(too_much_money));
    forget();
    CHECK(changes(command(OrderAction::pay, n)));
    CHECK(state.apply(command(OrderAction::pay, n)) == refused(not_unpaid));
    CHECK(std::tuple(order(n).status, order(n).payment, order(n).version) ==
          std::tuple("completed", "paid", 3));
}

TEST_CASE_METHOD(CheckoutShop, "an order that is not paid in time is cancelled", "[shop][orders]") {
    const OrderNumber n = reserved(checkout("k", "later", 2)).order;
    CHECK(state.expiries(later_by(noon, 1'799), 10).empty());
    const CatalogCommand expiry = state.expiries(later_by(noon, 1'800), 10).at(0);
    const bool paid_meanwhile = GENERATE(false, true);
    if (paid_meanwhile) CHECK(changes(command(OrderAction::pay, n)));
    state.apply(expiry);
    state.apply(expiry);
    CHECK(order(n).status == (paid_meanwhile ? "open" : "cancelled"));
    CHECK(order(n).refunded == 0);
    CHECK(copies() == (paid_meanwhile ? Copies{3, 0, 2} : Copies{5, 0, 0}));
    CHECK(state.apply(command(OrderAction::pay, n)) == refused(not_unpaid));
}

TEST_CASE_METHOD(CheckoutShop, "a cancellation returns the copies and the money that is left",
                 "[shop][orders]") {
    const OrderNumber n = reserved(payment_for(payable("k", 2))).order;
    ChangeOrder note = command(OrderAction::note_refund, n);
    note.refund = {"re_dashboard", 50};
    CHECK(changes(note));
    CHECK(!changes(note));
    ChangeOrder cancel = command(OrderAction::cancel, n);
    cancel.terms.key = "c";
    const CatalogOutcome cancelled = state.apply(cancel);
    const Entry entry = entries().back();
    CHECK(std::tuple(entry.refund, entry.payment_id, entry.by) == std::tuple(400, "pi_k", "alice"));
    cancel.known = order(n);
    CHECK(state.apply(cancel) == cancelled);
    CHECK(order(n).refunded == 450);
    CHECK(copies() == Copies{5, 0, 0});

    note.refund = {std::to_string(number(entry.number)), 400, true};
    CHECK(changes(note));
    note.refund->failed = false; // an earlier event
    CHECK(!changes(note));
    CHECK(order(n).refunded == 50);
    CHECK(state.apply(command(OrderAction::take_back, n)) == refused(not_completed));
    CHECK(changes(command(OrderAction::take_back, n, {OrderLines(), true, 400})));
    CHECK(order(n).refunded == 450);
}

TEST_CASE_METHOD(CheckoutShop, "events of Stripe may come in any order", "[shop][orders]") {
    const OrderNumber n = reserved(payment_for(payable("k"))).order;
    ChangeOrder note = command(OrderAction::note_refund, n);
    for (const bool failed : {true, false}) {
        note.refund = {"re", 100, failed};
        CHECK(changes(note) == failed);
    }
    CHECK(order(n).refunds == std::vector<Refund>{{"re", 100, true}});
    note.action = OrderAction::note_dispute;
    for (const char* status : {"needs_response", "lost", "under_review"}) {
        note.text = status;
        state.apply(note);
    }
    CHECK(order(n).dispute == "lost");
}

TEST_CASE_METHOD(CheckoutShop, "returns never exceed the order", "[shop][orders]") {
    const OrderNumber n = std::get<Sold>(state.apply(sell("k", {{ItemId{2}, 3}}))).number;
    const auto back = [&](Return returned) {
        return command(OrderAction::take_back, n, std::move(returned));
    };
    CHECK(state.apply(back({OrderLines{{ItemId{1}, 1}}})) == refused(not_in_order));
    CHECK(state.apply(back({OrderLines{{ItemId{2}, 4}}})) == refused(too_many_copies));
    const ChangeOrder concurrent = back({OrderLines{{ItemId{2}, 2}}, true, 400});
    CHECK(changes(concurrent));
    CHECK(state.apply(concurrent) == refused(too_many_copies));
    CHECK(copies() == Copies{4, 0, 1});

    forget();
    CHECK(state.apply(concurrent) == CatalogOutcome(Outdated{}));
    CHECK(state.apply(back({{}, true, 201})) == refused(too_much_money));
    CHECK(changes(back({{}, false, 200})));
    CHECK(state.apply(back({})) == refused(too_many_copies));
    CHECK(std::tuple(order(n).lines[0].returned, order(n).refunded, order(n).total) ==
          std::tuple(3, 600, 600));
    CHECK(copies() == Copies{4, 0, 1});
}

TEST_CASE_METHOD(CheckoutShop, "an order has a limit of refunds, and the catalog one of closed orders",
                 "[shop][orders]") {
    state.apply(Update{ItemId{2}, 20'000, {}});
    const Sold first = std::get<Sold>(state.apply(sell("k", {{ItemId{2}, 1}})));
    const ChangeOrder refund = command(OrderAction::take_back, first.number, {OrderLines(), true, 1});
    for (std::int64_t i = 1; i < Refund::count_max; ++i)
        REQUIRE(changes(refund));
    CHECK(state.apply(refund) == refused(too_many_refunds));

    for (int i = 0; i < 10'000; ++i) {
        const Sold sold = std::get<Sold>(state.apply(sell(std::to_string(i), {{ItemId{2}, 1}})));
        ChangeOrder change{OrderAction::take_back, sold.number};
        change.known = OrderView::of({sold.number, "key", noon, sold.lines, sold.total});
        change.seen = sold.entry;
        REQUIRE(changes(change));
    }
    CHECK(state.apply(refund) == CatalogOutcome(Outdated{}));
}

TEST_CASE_METHOD(CheckoutShop, "a failed condition or an outdated read leaves the key free",
                 "[shop][orders]") {
    const OrderNumber n = reserved(checkout("k", "later")).order;
    ChangeOrder ship = command(OrderAction::ship, n);
    ship.terms = {"s", noon, std::vector<std::uint64_t>{2}};
    CHECK(state.apply(ship) == refused(other_version));
    CHECK(changes(command(OrderAction::pay, n)));
    CHECK(changes(ship));

    ChangeOrder back = command(OrderAction::take_back, n);
    back.terms.key = "r";
    back.seen = {};
    forget();
    CHECK(state.apply(back) == CatalogOutcome(Outdated{}));
    back.seen = state.journal().head.number;
    CHECK(changes(back));
}

/// Makes an entry of each type.
void do_business(CheckoutShop& shop, const Reservation& open_one, OrderNumber unpaid) {
    shop.act(ReservationAction::buy, shop.reserved(CheckoutShop::reservation("bought")));
    const OrderNumber paid = shop.reserved(shop.payment_for(open_one)).order;
    const Reservation late = shop.payable("late");
    shop.act(ReservationAction::force_release, late);
    shop.state.apply(shop.payment_for(late));
    shop.state.apply(ConfirmPayment{{}, {}, "cs", "pi", 500, "EUR", {}, false, noon});
    ChangeOrder cancel = shop.command(OrderAction::cancel, paid);
    cancel.terms.key = "cancel";
    CHECK(shop.changes(cancel));
    CHECK(shop.changes(shop.command(OrderAction::pay, unpaid)));
    CHECK(shop.changes(shop.command(OrderAction::ship, unpaid)));
    CHECK(shop.changes(shop.command(OrderAction::take_back, unpaid, {{}, true, 10})));
    shop.reserved(CheckoutShop::checkout("open", "later"));
    shop.payable("payable");
}

TEST_CASE("a recovered catalog takes over the business of the order group", "[shop][orders]") {
    CheckoutShop ahead, recovered;
    const bool has_uncommitted = GENERATE(false, true);
    const bool business_was_committed = !has_uncommitted;
    Reservation open_one;
    OrderNumber unpaid{};
    const bool packs = GENERATE(false, true);
    for (CheckoutShop* shop : {&ahead, &recovered}) {
        if (packs) shop->state.apply(SwitchRules{});
        open_one = shop->payable("first");
        unpaid = shop->reserved(CheckoutShop::checkout("second", "later")).order;
        shop->entries();
    }
    const Cursor common = ahead.read;
    const auto known = static_cast<std::ptrdiff_t>(ahead.journal.size());
    do_business(business_was_committed ? ahead : recovered, open_one, unpaid);
    ahead.state.apply(Update{ItemId{1}, 1, {}});
    ahead.entries();
    recovered.state.apply(ConfirmJournal{common});
    recovered.state.apply(RenumberChanges{0, 1'000});
    REQUIRE(recovered.state.apply(TakeOver{common, {ahead.journal.begin() + known, ahead.journal.end()}}) ==
            CatalogOutcome(Done{}));
    recovered.state.apply(ResumeJournal{ahead.read, {}, EntryNumber{1'000}, OrderNumber{100}, noon});

    const auto numbers = [](const CheckoutShop& shop) {
        const StoredBook& book = *shop.state.find(ItemId{2});
        return Copies{book.stock, book.reserved, book.sold};
    };
    CHECK(numbers(recovered) == numbers(ahead));
    ahead.state.apply(ConfirmJournal{ahead.read});
    for (const char* key : {"first", "second", "bought", "late", "open", "payable"}) {
        CHECK(recovered.state.order_of_reservation(key) == ahead.state.order_of_reservation(key));
        const Reservation *ours = recovered.state.find_reservation(key),
                          *theirs = ahead.state.find_reservation(key);
        REQUIRE((ours == nullptr) == (theirs == nullptr));
        if (ours != nullptr) CHECK(*ours == *theirs);
    }
    CHECK(recovered.state.stray_payments({}, 10) == ahead.state.stray_payments({}, 10));
    const base::WallTime much_later = later_by(noon, 1'000'000);
    CHECK(recovered.state.expiries(much_later, 10) == ahead.state.expiries(much_later, 10));
    if (business_was_committed) {
        const OrderNumber first =
            packs ? ahead.state.order_of_reservation("first") : ahead.state.find_reservation("first")->order;
        ChangeOrder cancel = ahead.command(OrderAction::cancel, first);
        cancel.terms.key = "cancel";
        CHECK(recovered.state.apply(cancel) == ahead.state.apply(cancel));
    }
    recovered.state.check_invariants();
}

TEST_CASE("a recovered catalog holds an order again that it had forgotten before a late payment",
          "[shop][accounts]") {
    CheckoutShop ahead, recovered;
    OrderNumber lapsed{};
    for (CheckoutShop* shop : {&ahead, &recovered}) {
        lapsed = shop->reserved(CheckoutShop::checkout("late", "later")).order;
        ChangeOrder cancel = shop->command(OrderAction::cancel, lapsed);
        cancel.text = "unpaid";
        cancel.opens_account = true;
        REQUIRE(shop->changes(cancel));
        shop->forget();
    }
    REQUIRE(ahead.changes(ahead.command(OrderAction::pay, lapsed)));
    ahead.entries();
    recovered.state.apply(RenumberChanges{0, 1'000});
    recovered.state.apply(TakeOver{
        recovered.read, {ahead.journal.begin() + std::ssize(recovered.journal), ahead.journal.end()}});
    recovered.state.apply(ResumeJournal{ahead.read, {}, EntryNumber{1'000}, OrderNumber{100}, noon});
    recovered.state.apply(ChangeStock{"count", {{.item = ItemId{2}, .counted = 9}}});
    CHECK(recovered.state.find(ItemId{2})->stock == 8);
}

} // namespace
} // namespace bookstore::shop::order_rules_test
