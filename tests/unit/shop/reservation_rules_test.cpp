// Reservations, checkouts and their payments.

#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::reservation_rules_test {
namespace {

using namespace test;
using Copies = std::vector<std::int64_t>;

TEST_CASE_METHOD(CheckoutShop, "a reservation fixes the prices, and becomes one order", "[shop][checkout]") {
    const Reservation held = reserved(reservation("k", 2));
    CHECK(held.expires_at == later_by(noon, 900));
    CHECK(copies() == Copies{3, 2, 0});
    CHECK(reserved(reservation("\"k\"", 2)) == held);
    CHECK(state.apply(reservation("k", 1)) == CatalogOutcome(KeyReused{}));
    CHECK(state.apply(sell("k", {{ItemId{2}, 2}})) == CatalogOutcome(KeyReused{}));
    CHECK(std::get<Updated>(state.apply(Update{ItemId{2}, {}, 999, {"u", noon, {}, {"a", noon}}}))
              .book.reserved == 2);

    const Reservation bought = act(ReservationAction::buy, held);
    CHECK(order(bought.order).total == 400);
    CHECK(order(bought.order).status == "completed");
    CHECK(act(ReservationAction::buy, held) == bought);
    CHECK(act(ReservationAction::release, held) == bought);
    CHECK(copies() == Copies{3, 0, 2});
    CHECK(std::get<Updated>(state.apply(Update{ItemId{2}, {}, 999, {"u", noon, {}, {"a", noon}}}))
              .book.reserved == 2);
}

TEST_CASE_METHOD(CheckoutShop, "a reservation ends when its time is over", "[shop][checkout]") {
    const Reservation held = reserved(reservation("k", 5));
    CHECK(state.expiries(later_by(noon, 899), 10).empty());
    CHECK(act(ReservationAction::expire, held, 899).is_open());
    SECTION("by the leader's command") {
        state.apply(state.expiries(later_by(noon, 900), 10).at(0));
    }
    SECTION("by a late purchase") {
        act(ReservationAction::buy, held, 900);
    }
    CHECK(act(ReservationAction::buy, held).status == "expired");
    CHECK(copies() == Copies{5, 0, 0});
    CHECK(entries().back().reason == "expired");
    forget();
    CHECK(state.find_reservation("k") == nullptr);
}

TEST_CASE_METHOD(CheckoutShop, "a refused reservation stays refused", "[shop][checkout]") {
    const Reservation held = reserved(reservation("first", 5));
    const CatalogOutcome sold_out = OutOfStock{{{ItemId{2}, 0}}};
    CHECK(state.apply(checkout("second", "later")) == sold_out);
    act(ReservationAction::release, held);
    CHECK(state.apply(checkout("second", "later")) == sold_out);

    Reserve dearer = checkout("third", "later");
    dearer.expected_total = 200; // without the shipping
    CHECK(std::holds_alternative<TotalChanged>(state.apply(dearer)));
    dearer.key = "fourth";
    dearer.expected_total = 250;
    CHECK(reserved(dearer).status == "ordered");
}

TEST_CASE_METHOD(CheckoutShop, "a refused total is repeated after postage or tax has changed back",
                 "[shop][checkout][total]") {
    state.apply(SwitchRules{.level_12 = true, .is_last_page = true, .level_13 = true});
    const auto asking = [](std::int64_t total, Tariff tariff) {
        Reserve command = checkout("k", "later");
        command.expected_total = total;
        command.checkout->tariff = std::move(tariff);
        command.checkout->sale.emplace();
        return command;
    };
    const Tariff quoted{50, {{"books", 10'000}}, 0, 0, true}; // 275
    Tariff changed = quoted;
    std::int64_t total = 0;
    SECTION("postage") {
        changed.shipping = 100;
        total = 330;
    }
    SECTION("tax") {
        changed.rates.front().rate = 20'000;
        total = 300;
    }
    SECTION("neither at first") {
        changed = {};
        total = 200;
    }
    const CatalogOutcome refusal = state.apply(asking(275, changed));
    CHECK(std::get<TotalChanged>(refusal).total == total);
    CHECK(copies() == Copies{5, 0, 0});
    rows.load_into(state);
    CHECK(state.apply(asking(275, quoted)) == refusal);
    CHECK(state.apply(asking(total, quoted)) == CatalogOutcome(KeyReused{}));
}

TEST_CASE_METHOD(CheckoutShop, "a command must name the books whose copies it moves", "[shop][checkout]") {
    const Reservation held = payable("k");
    CHECK(state.apply(ChangeReservation{ReservationAction::force_release, held.id}) ==
          CatalogOutcome(InvalidCommand{}));
    ConfirmPayment payment = payment_for(held);
    payment.items.clear();
    CHECK(state.apply(payment) == CatalogOutcome(Outdated{}));
}

TEST_CASE_METHOD(CheckoutShop, "a checkout without its customer takes nothing", "[shop][checkout]") {
    Reserve trial = checkout("k", "later");
    trial.checkout->customer = 0;
    CHECK(state.apply(trial) == CatalogOutcome(CustomerNeeded{}));
    CHECK(state.apply(encode(trial)) == "\x18"); // as in release 0.1.0
    CHECK(copies() == Copies{5, 0, 0});
    const Reservation made = reserved(checkout("k", "later"));
    trial.checkout->tariff.shipping = 60; // another frontend has another configuration
    CHECK(reserved(trial) == made);
}

TEST_CASE_METHOD(CheckoutShop, "strangers have a quota of checkouts that are not paid", "[shop][checkout]") {
    const std::string method = GENERATE("later", "stripe");
    const auto by = [&](std::uint32_t client, const std::string& key) {
        Reserve command = checkout(key, method);
        command.checkout->quota = {client, 1, 2};
        return command;
    };
    const Reservation first = reserved(by(1, "a"));
    CHECK(state.apply(by(1, "b")) == refused(Refused::Reason::client_limit));
    reserved(by(2, "c"));
    CHECK(state.apply(by(3, "d")) == refused(Refused::Reason::shop_limit));
    if (method == "later")
        CHECK(changes(command(OrderAction::pay, first.order)));
    else
        act(ReservationAction::release, first);
    CHECK(reserved(by(1, "b")).key == "b");
}

TEST_CASE_METHOD(CheckoutShop, "the memory for reservations has a limit", "[shop][checkout][heavy]") {
    Reserve command = reservation("");
    command.lines.clear();
    for (std::uint64_t id = 100; id < 200; ++id) {
        state.apply(AddBook{{ItemId{id}, std::string(500, 't'), "ds", 1, 1'000'000}});
        command.lines.push_back({ItemId{id}, 1});
    }
    CatalogOutcome outcome = Reserved{};
    std::size_t count = 0;
    for (; std::holds_alternative<Reserved>(outcome) && count < 3'000; ++count) {
        command.key = std::to_string(count);
        outcome = state.apply(command);
        state.apply(ConfirmJournal{state.journal().head});
        state.take_changes();
    }
    CHECK(outcome == CatalogOutcome(MemoryFull{}));
    CHECK(count > CatalogState::holdings_bytes_max / 70'000);
    CHECK(test::reached_limits(state) == "held_orders ");
    CHECK(std::holds_alternative<Sold>(state.apply(sell("plain", {{ItemId{2}, 1}}))));

    for (const char* key : {"0", "1", "2"}) { // released ones make room
        Reserve earlier = command;
        earlier.key = key;
        state.apply(ChangeReservation::of(ReservationAction::release, reserved(earlier), {"", noon}));
    }
    CHECK(test::reached_limits(state).empty());
    CHECK(std::holds_alternative<Reserved>(state.apply(command)));
}

TEST_CASE_METHOD(CheckoutShop, "the leader agrees to a checkout exactly when the log would",
                 "[shop][checkout]") {
    state.apply(SwitchRules{});
    const auto agrees = [&](const std::string& key, std::int64_t copies, std::int64_t total,
                            Quota quota = {}) {
        Reserve trial = checkout(key, "later", copies);
        trial.checkout->customer = 0;
        trial.checkout->quota = quota;
        trial.expected_total = total;
        const bool answer = state.needs_only_customer(trial);
        CHECK(answer == std::holds_alternative<CustomerNeeded>(state.apply(trial)));
        return answer;
    };
    reserved(checkout("ordered", "later"));
    payable("open");
    state.apply(sell("sold", {{ItemId{2}, 1}}));
    CHECK(agrees("new", 1, 250));
    CHECK_FALSE(agrees("many", 3, 650));
    CHECK_FALSE(agrees("dearer", 1, 200));
    CHECK_FALSE(agrees("new", 1, 250, {1, 0, 1}));
    for (const char* used : {"ordered", "\"ordered\"", "open", "sold", "many", "dearer", "no key"})
        CHECK_FALSE(agrees(used, 1, 250));
}

TEST_CASE_METHOD(CheckoutShop, "an order leaves only the key of its reservation", "[shop][checkout]") {
    const Reservation earlier = reserved(checkout("earlier", "later"));
    state.apply(SwitchRules{});
    const Reservation later = reserved(checkout("later", "later"));
    const Reservation paid = reserved(payment_for(payable("paid")));
    CHECK(state.find_reservation("later") == nullptr);
    CHECK(reserved(checkout("paid", "stripe")) == paid);

    entries();
    ConfirmPayment repeated = payment_for(paid);
    state.apply(ConfirmJournal{state.journal().head});
    CHECK(state.find_reservation("paid") == nullptr);
    repeated.seen = state.journal().head.number; // an order group that has lost the payment
    CHECK(state.apply(repeated) == CatalogOutcome(Done{}));
    repeated.payment_id += "_other";
    repeated.seen = paid.id; // its order may be missing there, and it would be refunded
    CHECK(state.apply(repeated) == CatalogOutcome(Outdated{}));
    CHECK(reserved(checkout("earlier", "later")) == earlier);
    CHECK(state.apply(checkout("later", "later")) == CatalogOutcome(AlreadySold{later.order}));
    CHECK(state.apply(checkout("paid", "stripe")) == CatalogOutcome(AlreadySold{paid.order}));
    CHECK(state.apply(sell("later", {{ItemId{2}, 1}})) == CatalogOutcome(KeyReused{}));
    CHECK(copies() == Copies{2, 0, 3});

    for (const CatalogCommand& expiry : state.expiries(later_by(noon, 1'800), 10))
        state.apply(expiry);
    CHECK(copies() == Copies{4, 0, 1});
    forget();
    CHECK(reserved(checkout("later", "later")).order > paid.order);
}

TEST_CASE_METHOD(CheckoutShop, "the default memory holds a million open orders", "[shop][checkout]") {
    state.apply(SwitchRules{});
    state.apply(AddBook{
        {.id = ItemId{100}, .title = std::string(60, 't'), .topic = "ds", .cost = 1'999, .stock = 1}});
    Reserve command = checkout(std::string(36, 'k'), "later");
    command.lines.push_back({ItemId{100}, 1});
    command.checkout->sale = SaleFacts{"DE"};
    reserved(command);
    const auto limits = state.limits({});
    const LimitUse& held = *std::ranges::find(limits, "held_orders", &LimitUse::name);
    CHECK(held.max / held.used >= 1'000'000);
    state.apply(LimitMemory{4ull << 30});
    CHECK(state.limits({}).at(2).max == 2ull << 30);
}

TEST_CASE_METHOD(CheckoutShop, "only Stripe or the staff releases copies that can be paid",
                 "[shop][checkout]") {
    const Reservation held = payable("k");
    CHECK(state.expiries(later_by(noon, 1'000'000), 10).empty());
    CHECK(state.payable({}, 10) == std::vector{held});
    for (const auto action : {ReservationAction::expire, ReservationAction::release, ReservationAction::buy})
        CHECK(act(action, held, 1'000'000).is_open());
    Reservation other = held;
    other.session = "cs_other";
    CHECK(act(ReservationAction::open_session, other) == held);
    CHECK(act(ReservationAction::session_closed, other).is_open());
    CHECK(act(GENERATE(ReservationAction::session_closed, ReservationAction::force_release), held).status ==
          "expired");
    CHECK(copies() == Copies{5, 0, 0});
}

TEST_CASE_METHOD(CheckoutShop, "a released checkout gets no session", "[shop][checkout]") {
    Reservation held = reserved(checkout("k", "stripe"));
    state.apply(state.expiries(later_by(noon, 1'800), 10).at(0));
    held.session = "cs";
    CHECK(act(ReservationAction::open_session, held).session.empty());
}

TEST_CASE_METHOD(CheckoutShop, "a payment becomes one order", "[shop][checkout]") {
    const ConfirmPayment payment = payment_for(payable("k", 2));
    const Reservation paid = reserved(payment);
    CHECK(reserved(payment) == paid);
    const OrderView made = order(paid.order);
    CHECK(std::tuple(made.status, made.payment, made.total, made.payment_id) ==
          std::tuple("open", "paid", 450, "pi_k"));
    CHECK(copies() == Copies{3, 0, 2});
    forget();
    CHECK(state.apply(payment) == CatalogOutcome(Outdated{})); // not a refund
}

TEST_CASE_METHOD(CheckoutShop, "a late payment takes free copies, or is refunded once", "[shop][checkout]") {
    const Reservation held = payable("k", 3);
    act(ReservationAction::force_release, held);
    ConfirmPayment payment = payment_for(held);
    SECTION("there are copies") {
        CHECK(reserved(payment).status == "ordered");
        CHECK(copies() == Copies{2, 0, 3});
        return;
    }
    SECTION("they are sold") {
        state.apply(sell("other", {{ItemId{2}, 3}}));
    }
    SECTION("the customer's data may be gone") {
        payment.at = later_by(noon, ConfirmPayment::late_seconds_max + 1);
    }
    const StrayPayment stray = std::get<PaymentNoted>(state.apply(payment)).payment;
    CHECK(std::tuple(stray.status, stray.reason) == std::tuple("refunded", "late"));
    state.apply(Update{ItemId{2}, 10, {}});
    CHECK(std::get<PaymentNoted>(state.apply(payment)).payment == stray);
    CHECK(std::ranges::count(entries(), 650, &Entry::refund) == 1);
}

TEST_CASE_METHOD(CheckoutShop, "a payment of another amount or currency is refunded", "[shop][checkout]") {
    ConfirmPayment payment = payment_for(payable("k"));
    GENERATE(false, true) ? void(payment.currency = "USD") : void(--payment.amount);
    CHECK(std::get<PaymentNoted>(state.apply(payment)).payment.reason == "other_amount");
    CHECK(entries().back().refund == payment.amount);
    CHECK(copies() == Copies{5, 0, 0});
}

TEST_CASE_METHOD(CheckoutShop, "a payment that a restore has lost waits for the staff", "[shop][checkout]") {
    using Action = ChangeStrayPayment::Action;
    const auto status_after = [&](const CatalogCommand& command) {
        return std::get<PaymentNoted>(state.apply(command)).payment.status;
    };
    ConfirmPayment payment{EntryNumber{99}, {}, "cs", "pi", 500, "EUR", {}, true, noon};
    CHECK(status_after(payment) == "unmatched");
    payment.hold = false;
    CHECK(status_after(payment) == "unmatched");
    CHECK(status_after(ChangeStrayPayment{Action::refund, "pi"}) == "refunded");
    const EntryNumber first = entries().back().number;
    CHECK(status_after(ChangeStrayPayment{Action::settle, "pi"}) == "refunded");
    CHECK(status_after(ChangeStrayPayment{Action::refund_failed, "pi", first}) == "unmatched");
    CHECK(status_after(ChangeStrayPayment{Action::refund, "pi"}) == "refunded");
    CHECK(status_after(ChangeStrayPayment{Action::refund_failed, "pi", first}) ==
          "refunded"); // a repeated event
    CHECK(copies() == Copies{5, 0, 0});

    const auto pay = [&](int id, base::WallTime at) {
        state.apply(ConfirmPayment{
            {}, {}, "cs", std::to_string(id), 1, "EUR", state.journal().head.number, false, at});
    };
    for (int i = 0; i < 1'000; ++i)
        pay(i, later_by(noon, 1));
    CHECK(state.stray_payments({}, SIZE_MAX).size() == 1'001); // their refunds may still fail
    pay(1'000, later_by(noon, 1 + std::int64_t{60} * 86'400));
    CHECK(state.stray_payments({}, SIZE_MAX).size() == 1'000);
    CHECK(state.apply(payment) == CatalogOutcome(Outdated{})); // the order group has to be asked
}

TEST_CASE_METHOD(CheckoutShop, "a checkout ends when the staff has its payment", "[shop][checkout]") {
    const ConfirmPayment payment = payment_for(payable("k"));
    ConfirmPayment lost = payment; // a restore had lost the session
    lost.reservation = EntryNumber{99};
    lost.hold = true;
    state.apply(lost);
    CHECK(std::get<PaymentNoted>(state.apply(payment)).payment.status == "unmatched");
    CHECK(copies() == Copies{5, 0, 0});
}

TEST_CASE_METHOD(CheckoutShop, "a count includes the copies that still stand on the shelf",
                 "[shop][checkout]") {
    reserved(reservation("r"));
    const OrderNumber open_order = reserved(checkout("c", "later", 2)).order;
    const auto count = [&](std::int64_t counted) {
        return state.apply(ChangeStock{"", {{ItemId{2}, "", "", {}, counted}}});
    };
    CHECK(std::holds_alternative<StockShort>(count(2)));
    count(4);
    CHECK(copies() == Copies{1, 1, 2});
    CHECK(changes(command(OrderAction::ship, open_order)));
    count(4);
    CHECK(copies() == Copies{3, 1, 2});
}

} // namespace
} // namespace bookstore::shop::reservation_rules_test
