/// \file
/// Shortfalls, the purposes of money, prepayments, and the undoing of steps.
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/shop/ledger.hpp>

#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::corrections_test {
namespace {

using Action = ChangeOrder::Action;
using Reason = Refused::Reason;
using Numbers = std::vector<std::int64_t>;
using Balances = std::map<std::string, std::int64_t>;
using test::refused;

constexpr ItemId book{101}, map{102}, novel{103};
constexpr std::int64_t day = 86'400;

ChangeOrder paying(std::int64_t amount, const char* method = "bank") {
    return {.action = Action::pay, .payment = Payment{amount, method}};
}
ChangeOrder returning(std::vector<ReturnedLine> lines, std::int64_t refund = 0, bool restock = true) {
    return {.action = Action::take_back, .returned = {std::move(lines), restock, refund}};
}
ChangeOrder lowering(ItemId item, std::int64_t amount) {
    return {.action = Action::adjust, .adjustment = Adjustment{.item = item, .amount = -amount}};
}
ChangeOrder losing(std::int64_t amount) {
    return {.action = Action::note_dispute, .text = "lost", .dispute = Dispute{"dp_1", "lost", amount}};
}
const ChangeOrder shipping{Action::ship}, cancelling{Action::cancel}, undoing{Action::undo},
    invoicing{Action::invoice};
const ChangeOrder writing_off{.action = Action::adjust, .adjustment = Adjustment{.write_off = true}};

/// The book costs 10.70 and the awaited novel 21.40, both at 7 %; the map costs 11.90 at 19 %.
struct Shop : test::CheckoutShop {
    explicit Shop(bool level_12 = true) {
        state.apply(SwitchRules{{}, level_12});
        Book awaited{novel, "Novel", "sea", 2'140, 0}, goods{map, "Map", "sea", 1'190, 50};
        awaited.orderable = 5'000;
        goods.tax_class = "goods";
        for (const Book& one : {Book{book, "Book", "sea", 1'070, 50}, goods, awaited})
            state.apply(AddBook{one});
    }

    Reserve cart(std::vector<Line> lines, const char* method = "later") {
        NewCheckout terms{method,    "pickup", {0, {{"books", 7'000}, {"goods", 19'000}}}, "EUR", "u", 77,
                          day + 100, quota};
        terms.sale = SaleFacts();
        terms.waits.items = {novel};
        return {"k" + std::to_string(++keys), std::move(lines), 900, {}, terms, {"", now}};
    }
    OrderNumber place(std::vector<Line> lines) { return reserved(cart(std::move(lines))).order; }
    OrderNumber place_by_card(ItemId item) { return reserved(pay_at_stripe(item)).order; }
    ConfirmPayment pay_at_stripe(ItemId item) {
        Reservation made = reserved(cart({{item, 1}}, "stripe"));
        made.session = "cs_" + made.key;
        ConfirmPayment payment = payment_for(act(ChangeReservation::Action::open_session, made));
        payment.items = {item};
        return payment;
    }

    CatalogOutcome attempt(OrderNumber which, ChangeOrder step) {
        step.order = which;
        step.known = order(which);
        step.seen = state.journal().head.number;
        step.terms.author = {"alice", now};
        return state.apply(step);
    }
    OrderView take(OrderNumber which, const std::vector<ChangeOrder>& steps) {
        for (const ChangeOrder& step : steps)
            REQUIRE(std::holds_alternative<OrderChanged>(attempt(which, step)));
        return order(which);
    }

    CatalogOutcome restock(ItemId item, std::int64_t delta, bool from_orders = true) {
        return state.apply(
            ChangeStock{"", {{.item = item, .delta = delta}}, {.author = {"alice", now}}, from_orders});
    }
    void serve() {
        for (const StoredBook* awaited : state.awaited({}, 10))
            for (int steps = 0; state.needs_serving(*awaited); ++steps) {
                REQUIRE(steps < 100);
                const EntryNumber before = state.journal().head.number;
                state.apply(ServeQueues{{awaited->id}, now});
                REQUIRE(number(state.journal().head.number) - number(before) <= 100);
            }
    }
    /// On sale, sold and awaited.
    Numbers shelf(ItemId item) const {
        const StoredBook& found = *state.find(item);
        return {found.on_sale(), found.sold, found.waiting};
    }

    Balances ledger() {
        Balances sums;
        std::map<OrderNumber, OrderView> orders;
        for (const Entry& entry : entries()) {
            if (entry.order == OrderNumber{}) continue;
            if (entry.type == entry_type::order_placed) orders[entry.order] = OrderView::of(entry.placed());
            for (const auto& [account, amount] : postings(orders[entry.order], entry))
                sums[account] += amount;
            advance(orders[entry.order], entry);
        }
        std::erase_if(sums, [](const auto& sum) { return sum.second == 0; });
        return sums;
    }

    /// Replaces the entries that `other` does not have by its own, as after a recovery.
    void take_over(Shop& other) {
        other.entries();
        state.apply(RenumberChanges{state.last_change(), 1'000'000});
        REQUIRE(state.apply(TakeOver{state.journal().confirmed, other.journal}) == CatalogOutcome(Done{}));
        state.apply(ResumeJournal{other.read, {}, EntryNumber{1'000'000}, OrderNumber{1'000}, now});
        journal = other.journal;
        read = other.read;
    }

    base::WallTime now = test::noon;
    Quota quota;
    int keys = 0;
};

std::int64_t invoiced(const OrderView& order) {
    std::int64_t sum = 0;
    for (const Invoice& paper : order.issued())
        sum += paper.total;
    return sum;
}

// ---- Shortfalls ----

TEST_CASE_METHOD(Shop, "an order whose copy is damaged waits again, and is first", "[shop][corrections]") {
    const OrderNumber first = place({{novel, 1}}), second = place({{novel, 1}});
    restock(novel, 1);
    CHECK(take(first, {{Action::ready}}).pay_by.has_value());
    CHECK(std::holds_alternative<StockShort>(restock(novel, -1, false)));
    CHECK(std::holds_alternative<StockShort>(restock(novel, -2)));
    CHECK(std::get<StockChanged>(restock(novel, -1)).taken == std::vector<PutAside>{{first, novel, 1}});
    CHECK(shelf(novel) == Numbers{0, 0, 2});
    CHECK_FALSE(order(first).pay_by.has_value());
    CHECK_FALSE(order(first).ready_at.has_value());
    restock(novel, 1);
    CHECK_FALSE(order(first).waits());
    CHECK(order(second).waits());
}

TEST_CASE_METHOD(Shop, "a shortfall spares reservations, and makes no book orderable",
                 "[shop][corrections]") {
    const OrderNumber first = place({{book, 1}}), second = place({{book, 1}});
    reserved(cart({{book, 1}}, "stripe"));
    CHECK(std::holds_alternative<StockShort>(restock(book, -50)));
    restock(book, -49);
    take(second, {cancelling});
    CHECK(state.find(book)->orderable == 0);
    now = later_by(now, 10 * day);
    restock(book, 1);
    CHECK(order(first).pay_by == later_by(now, day + 100));
}

TEST_CASE_METHOD(Shop, "a large shortfall goes in steps, and no missing copy leaves meanwhile",
                 "[shop][corrections]") {
    restock(novel, 300);
    for (int n = 0; n < 300; ++n)
        place({{novel, 1}});
    CHECK(std::get<StockChanged>(restock(novel, -290)).taken.size() == 290);
    CHECK(state.find(novel)->waiting == 20);
    copies(); // the stored rows have the rest
    CHECK(std::holds_alternative<StockShort>(restock(novel, -11)));
    CHECK(attempt(OrderNumber{11}, shipping) == refused(Reason::waiting));
    take(OrderNumber{10}, {shipping});
    take(OrderNumber{1}, {cancelling});
    CHECK(std::get<StockChanged>(restock(novel, 2)).put_aside.empty());
    Shop recovered;
    recovered.take_over(*this);
    for (Shop* one : std::vector<Shop*>{this, &recovered}) {
        one->serve();
        CHECK(one->shelf(novel) == Numbers{0, 12, 287});
        CHECK_FALSE(one->order(OrderNumber{13}).waits());
        CHECK(one->order(OrderNumber{14}).waits());
    }
}

TEST_CASE_METHOD(Shop, "a shortfall of a book without a queue is not forgotten", "[shop][corrections]") {
    for (int n = 0; n < 25; ++n)
        place({{book, 1}, {map, 1}});
    state.apply(ChangeStock{"", {{.item = book, .counted = 0}, {.item = map, .counted = 1}}, {}, true});
    CHECK(state.find(map)->waiting == 0);
    serve();
    CHECK(shelf(map) == Numbers{0, 1, 24});
}

// ---- Money ----

TEST_CASE("adjustments and refunds keep their purpose, also those from before the upgrade",
          "[shop][corrections]") {
    Shop shop(GENERATE(true, false));
    const auto upgrade = [&] { shop.state.apply(SwitchRules{{}, true}); };
    SECTION("a returned copy takes its discount along") {
        const OrderNumber owed = shop.place({{book, 30}}), paid = shop.place({{book, 10}});
        shop.take(owed, {lowering(book, 3'210), shipping, invoicing});
        shop.take(paid, {lowering(book, 1'070), paying(9'630), shipping});
        upgrade();
        CHECK(shop.take(owed, {returning({{book, 10}})}).balance == 19'260);
        CHECK(invoiced(shop.order(owed)) == 19'260);
        CHECK(suggested_refund(shop.order(paid), {{book, 1}}, 12) == 963);
    }
    SECTION("the refund of a map does not pay for a discount") {
        const OrderNumber both = shop.place({{book, 1}, {map, 1}});
        shop.take(both, {paying(2'260), shipping, returning({{map, 1}}, 1'190)});
        upgrade();
        const OrderView lowered = shop.take(both, {lowering(book, 300)});
        CHECK(lowered.charges == Numbers{770, 0, 0});
        CHECK(lowered.balance == -300);
        CHECK(shop.take(both, {{Action::undo_refund, both, lowered.refunds[0].id}}).charges ==
              Numbers{770, 1'190, 0});
    }
    SECTION("a lost dispute after a repaid transfer is an expense") {
        const OrderNumber twice = shop.place_by_card(book);
        shop.take(twice, {shipping, invoicing, paying(1'070), returning({}, 1'070)});
        upgrade();
        CHECK(shop.take(twice, {losing(1'070)}).issued().size() == 1);
        CHECK(shop.ledger()["expenses:disputes"] == 1'070);
    }
    SECTION("a write-off forgives only what stays unpaid") {
        const OrderNumber late = shop.place({{book, 2}});
        shop.take(late, {shipping, invoicing, writing_off});
        upgrade();
        CHECK(shop.take(late, {paying(2'140)}).balance == 0);
        CHECK(shop.ledger()["liabilities:tax:home:7"] == -140);
        CHECK(invoiced(shop.take(late, {{Action::undo_payment}})) == 0);
        CHECK(shop.take(late, {paying(1'070), returning({{book, 1}})}).balance == 0);
        CHECK(invoiced(shop.order(late)) == 1'070);
    }
    SECTION("a second payment does not take goodwill back") {
        const OrderNumber twice = shop.place({{book, 1}});
        shop.take(twice, {paying(1'070), returning({}, 100)});
        upgrade();
        CHECK(shop.take(twice, {paying(1'070)}).balance == -1'070);
        CHECK(shop.take(twice, {returning({}, 1'070)}).charges == Numbers{970, 0});
    }
}

TEST_CASE("an order of level 11 keeps the sum that its customer was told", "[shop][corrections]") {
    Shop shop(false);
    const OrderNumber school = shop.place({{book, 30}});
    CHECK(shop.take(school, {lowering(book, 3'210), shipping, returning({{book, 10}})}).balance == 18'190);
    CHECK(shop.attempt(school, undoing) == CatalogOutcome(NotReady{}));
    shop.state.apply(SwitchRules{{}, true});
    CHECK(shop.attempt(school, undoing) == refused(Reason::no_step));
    CHECK(shop.take(school, {paying(18'190)}).balance == 0);
}

TEST_CASE_METHOD(Shop, "a refund by two methods pays for its copies before a debt", "[shop][corrections]") {
    const OrderNumber both = place({{book, 1}, {map, 1}});
    take(both, {paying(2'000), paying(260, "cash"), shipping, lowering(book, 300)});
    CHECK(take(both, {returning({{map, 1}}, 1'190)}).charges == Numbers{770, 0, 0});
}

TEST_CASE_METHOD(Shop, "an order that a return or a discount has settled can keep a fee",
                 "[shop][corrections]") {
    Reserve parcel = cart({{book, 3}});
    if (parcel.checkout) parcel.checkout->tariff.shipping = 400;
    const OrderNumber three = reserved(parcel).order;
    take(three,
         {shipping, paying(2'540), GENERATE(true, false) ? returning({{book, 1}}) : lowering(book, 1'070)});
    CHECK(take(three, {returning({{book, 1}}, 600)}).balance == 0);
    CHECK(take(three, {paying(50), {Action::undo_payment}}).balance == 0);
    CHECK(take(three, {returning({{book, order(three).lines[0].left()}}, 1'440)}).charges ==
          Numbers{100, 400});
}

// ---- Orders that wait ----

TEST_CASE_METHOD(Shop, "money is a prepayment until its order is complete", "[shop][corrections]") {
    take(place({{novel, 1}}), {paying(2'140)});
    place({{novel, 1}});
    CHECK(ledger() == Balances{{"assets:bank", 2'140}, {"liabilities:prepayments", -2'140}});
    const Balances earned{
        {"assets:bank", 2'140}, {"income:sales:home:7", -2'000}, {"liabilities:tax:home:7", -140}};
    restock(novel, 1);
    CHECK(ledger() == earned);
    restock(novel, -1);
    CHECK(ledger() == earned);
}

TEST_CASE_METHOD(Shop, "waiting orders have a daily limit instead of those for unpaid orders",
                 "[shop][corrections]") {
    quota = {7, 3, 3};
    for (int n = 0; n < 9; ++n)
        place({{novel, 1}, {book, 1}});
    take(place({{novel, 1}}), {{Action::withdraw}});
    CHECK(state.apply(cart({{novel, 1}})) == refused(Reason::waiting_limit));
    place({{book, 1}});
    place_by_card(novel);
    now = later_by(now, day);
    place({{novel, 1}});
    restock(novel, 2);
    CHECK(state.apply(cart({{book, 1}})) == refused(Reason::client_limit));
    copies();
}

TEST_CASE_METHOD(Shop, "the time to pay begins when the book is out", "[shop][corrections]") {
    EditBook edit{novel, {{}, {"arrives"}}};
    edit.patch.values.arrives = base::local_day(later_by(now, 11 * day), "UTC");
    state.apply(edit);
    const OrderNumber early = place({{novel, 1}});
    restock(novel, 1);
    CHECK(order(early).pay_by >= later_by(now, 12 * day));
    CHECK(order(early).pay_by < later_by(now, 14 * day));
}

TEST_CASE_METHOD(Shop, "an order does not wait without its money", "[shop][corrections]") {
    const auto refunding = [](const char* id) {
        return ChangeOrder{.action = Action::note_refund, .refund = Refund{id, 1'070}};
    };
    const OrderNumber refunded = place_by_card(novel), complete = place_by_card(book);
    CHECK(take(refunded, {refunding("re_1")}).is_open());
    CHECK(take(refunded, {refunding("re_2")}).is_cancelled());
    CHECK(take(place_by_card(novel), {losing(2'140)}).is_cancelled());
    CHECK(take(complete, {refunding("re_3")}).is_open());
    restock(book, -50);
    for (const CatalogCommand& due : state.expiries(now, 10))
        state.apply(due);
    CHECK(order(complete).is_cancelled());
    CHECK(ledger().empty());
}

// ---- Undoing ----

TEST_CASE("a step and its undoing leave stock, balance, ledger and papers as they were",
          "[shop][corrections]") {
    const std::vector<std::vector<ChangeOrder>> stories{
        {shipping},
        {cancelling},
        {paying(1'000), paying(2'330, "cash"), cancelling},
        {returning({{novel, 1}})},
        {returning({{novel, 1}}, 0, false)},
        {paying(3'000), paying(330, "cash"), shipping, returning({{novel, 1}}, 2'140)},
        {paying(3'330), returning({}, 500)},
        {lowering(map, 100)},
        {shipping, writing_off}};
    const std::size_t story = GENERATE(range<std::size_t>(0, 9));
    CAPTURE(story);
    const OrderNumber first{1};
    Shop shop, other;
    for (Shop* one : {&shop, &other}) {
        one->restock(novel, 1);
        one->take(one->place({{novel, 1}, {map, 1}}), {invoicing});
        one->place({{novel, 1}});
        one->take(first, {stories[story].begin(), stories[story].end() - 1});
    }
    const auto facts = [&](Shop& one) {
        const OrderView view = one.order(first);
        one.state.check_invariants();
        return std::tuple(one.shelf(novel), one.shelf(map), one.state.find(novel)->orderable, one.ledger(),
                          view.status, view.waits(), view.charges, view.balance, invoiced(view));
    };
    shop.take(first, {stories[story].back()});
    CHECK(facts(shop) != facts(other));
    SECTION("when the catalog has forgotten closed orders") {
        shop.forget();
        shop.take(first, {undoing});
        CHECK(facts(shop) == facts(other));
    }
    SECTION("when a recovery takes both back") {
        shop.take(first, {undoing});
        other.restock(book, 1);
        shop.take_over(other);
        for (Shop* one : {&shop, &other})
            one->take(first, {stories[story].back()});
        CHECK(facts(shop) == facts(other));
    }
}

TEST_CASE_METHOD(Shop, "an order waits after an undone cancellation if its copy has left",
                 "[shop][corrections]") {
    const OrderNumber first = place({{book, 50}});
    take(first, {cancelling});
    take(place({{book, 1}}), {shipping});
    for (int n = 0; n < 30; ++n)
        place({{book, 1}});
    CHECK(take(first, {undoing}).lines[0].waiting == 1);
    serve();
    CHECK(shelf(book) == Numbers{0, 50, 31});
}

TEST_CASE_METHOD(Shop, "the copy of an undone shipment goes to an older order that has lost its own",
                 "[shop][corrections]") {
    restock(novel, 2);
    const OrderNumber first = place({{novel, 1}}), second = place({{novel, 1}});
    take(second, {shipping});
    restock(novel, -1);
    CHECK(take(second, {undoing}).waits());
    CHECK_FALSE(order(first).waits());
}

TEST_CASE_METHOD(Shop, "an undone shipment keeps the copy that its checkout had reserved",
                 "[shop][corrections]") {
    restock(novel, 1);
    const ConfirmPayment payment = pay_at_stripe(novel);
    place({{novel, 1}});
    CHECK_FALSE(take(reserved(payment).order, {shipping, undoing}).waits());
}

TEST_CASE_METHOD(Shop, "a count after a wrong shipment or return is not counted twice",
                 "[shop][corrections]") {
    const OrderNumber first = place({{book, 2}});
    take(first, {shipping});
    state.apply(ChangeStock{"", {{.item = book, .counted = 50}}});
    take(first, {undoing});
    CHECK(shelf(book) == Numbers{48, 2, 0});
    take(first, {shipping, returning({{book, 2}})});
    state.apply(ChangeStock{"", {{.item = book, .counted = 48}}});
    take(first, {undoing, returning({{book, 2}})});
    CHECK(shelf(book) == Numbers{50, 0, 0});
}

TEST_CASE_METHOD(Shop, "a count that has corrected an undone step stays when its file is undone",
                 "[shop][corrections]") {
    const auto count = [&](std::int64_t found) {
        ImportBooks file{.books = {{{}, {"id", "stock"}}}, .planned = true, .purpose = "count"};
        file.books[0].values.id = book;
        file.books[0].values.stock = found;
        const EntryNumber id = std::get<Imported>(state.apply(file)).import;
        REQUIRE(id != EntryNumber{});
        return UndoImport{id, id, {}, {ImportedChange::of(entries().back(), id).value_or(ImportedChange())}};
    };
    const OrderNumber first = place({{book, 2}});
    const bool returns = GENERATE(false, true);
    take(first, {shipping});
    if (returns) take(first, {returning({{book, 2}})});
    const UndoImport right = count(returns ? 48 : 50);
    take(first, {undoing});
    const int miscount = GENERATE(0, 1, 2); // none; undone first; undone last
    const UndoImport wrong = miscount > 0 ? count(9) : UndoImport();
    if (miscount == 1) state.apply(wrong);
    CHECK(std::get<ImportRecord>(state.apply(right)).kept == 1);
    if (miscount == 2) state.apply(wrong);
    CHECK(shelf(book) == Numbers{48, 2, 0});
    copies();
}

TEST_CASE("a recovery that discards a count restores the one before it", "[shop][corrections]") {
    const bool was_counted = GENERATE(false, true);
    const ChangeStock count{"", {{.item = book, .counted = 50}}};
    Shop shop, other;
    for (Shop* one : {&shop, &other}) {
        one->take(one->place({{book, 2}}), {shipping});
        if (was_counted) one->state.apply(count);
    }
    shop.state.apply(count);
    other.restock(map, 1);
    shop.take_over(other);
    shop.take(OrderNumber{1}, {undoing});
    CHECK(shop.shelf(book) == Numbers{48, 2, 0});
}

TEST_CASE_METHOD(Shop, "an order makes no more copies orderable than it has taken", "[shop][corrections]") {
    const std::int64_t arrived = GENERATE(0, 2);
    const std::int64_t left = GENERATE(0, 1);
    const ChangeOrder step = GENERATE(false, true) ? cancelling : returning({{novel, 2}});
    const OrderNumber first = place({{novel, 5}});
    restock(novel, arrived);
    take(first, {step});
    EditBook ordered_by_others{novel, {{}, {"orderable"}}};
    ordered_by_others.patch.values.orderable = left;
    state.apply(ordered_by_others);
    const std::int64_t still_claimed = order(first).lines[0].waiting;
    take(first, {undoing, cancelling, undoing, cancelling});
    CHECK(state.find(novel)->orderable == left + still_claimed);
}

TEST_CASE_METHOD(Shop, "a payment that is taken back leaves no trace in the bill", "[shop][corrections]") {
    const ChangeOrder unpaying{Action::undo_payment}, one_back = returning({{book, 1}});
    CHECK(take(place({{book, 2}}), {paying(1'070), paying(1'070), shipping, one_back, unpaying}).balance ==
          0);
    CHECK(take(place({{book, 2}}), {paying(2'140, "cash"), shipping, one_back, unpaying, paying(2'140),
                                    undoing, lowering(book, 100)})
              .balance == -100);
}

TEST_CASE_METHOD(Shop, "the refund of a return repeats no failed one", "[shop][corrections]") {
    const OrderNumber first = place({{book, 1}, {map, 1}});
    Refund refund = take(first, {paying(2'260), shipping, returning({{map, 1}}, 1'190)}).refunds.at(0);
    refund.failed = true;
    CHECK(take(first, {{.action = Action::note_refund, .refund = refund}, returning({{book, 1}}, 1'070)})
              .balance == -1'190);
    CHECK(take(first, {returning({}, 1'190)}).balance == 0);
    CHECK(ledger().empty());
}

TEST_CASE_METHOD(Shop, "the return of a plain purchase can be undone", "[shop][corrections]") {
    const OrderNumber plain = std::get<Sold>(state.apply(Sell{"plain", {{book, 2}}, now})).number;
    const Balances before = ledger();
    take(plain, {returning({{book, 1}}, 1'070), undoing});
    CHECK(ledger() == before);
    CHECK(shelf(book) == Numbers{48, 2, 0});
}

TEST_CASE_METHOD(Shop, "a refused undoing has its reason", "[shop][corrections]") {
    const OrderNumber first = place({{book, 50}}), card = place_by_card(map);
    take(first, std::vector(StaffStep::count_max + 1, lowering(book, 1)));
    take(first, {paying(100)});
    CHECK(attempt(first, undoing) == refused(Reason::step_superseded));
    take(first, {{Action::undo_payment}});
    CHECK(attempt(first, {.action = Action::undo, .customer_erased = true}) ==
          refused(Reason::customer_erased));
    CHECK(take(first, std::vector(StaffStep::count_max, undoing)).adjustments.size() == 1);
    CHECK(attempt(first, undoing) == refused(Reason::no_step));
    take(first, {shipping, returning({{book, 1}})});
    take(place({{book, 1}}), {shipping});
    CHECK(attempt(first, undoing) == refused(Reason::copies_gone));
    take(card, {cancelling});
    CHECK(attempt(card, undoing) == refused(Reason::step_at_stripe));
    const OrderNumber waiting = place({{novel, 1}});
    take(waiting, {paying(2'140), cancelling});
    EditBook give_up{novel, {{}, {"arrives"}}};
    give_up.patch.values.arrives = arrives_never;
    state.apply(give_up);
    CHECK(attempt(waiting, undoing) == refused(Reason::copies_gone));
}

} // namespace
} // namespace bookstore::shop::corrections_test
