#include <catch2/catch.hpp>

#include "bookstorectl/admin/audit_check.hpp"

namespace bookstore::ctl::audit_states_test {
namespace {

using Faults = std::vector<std::string>;
using History = std::vector<shop::Entry>;
namespace step = shop::entry_type;

constexpr shop::ItemId novel{3};

/// Of order 1.
shop::Entry change_entry(std::string_view type, std::int64_t delta = 0, std::int64_t refund = 0) {
    shop::Entry entry;
    entry.type = type;
    entry.order = shop::OrderNumber{1};
    if (delta != 0) entry.stock = {{novel, delta}};
    entry.refund = refund;
    return entry;
}

shop::Entry return_entry(std::int64_t copies, std::int64_t put_back, std::int64_t refund) {
    shop::Entry entry = change_entry(step::order_returned, put_back, refund);
    entry.returned = {{novel, copies}};
    return entry;
}

/// Two copies at 100, and 50 for shipping.
shop::Entry checkout_entry() {
    shop::Entry entry = change_entry(step::order_placed, -2);
    entry.total = 250;
    entry.checkout = shop::CheckoutTerms{"later", "post", 50};
    return entry;
}

/// Of the reservation that entry 1 makes.
shop::Entry reservation_entry(std::string_view type, std::int64_t delta) {
    shop::Entry entry = change_entry(type, delta);
    entry.order = shop::OrderNumber{type == step::order_placed ? 1u : 0u};
    entry.reservation = shop::EntryNumber{1};
    entry.total = 200;
    return entry;
}

History numbered(History history) {
    for (std::size_t i = 0; i < history.size(); ++i)
        history[i].number = shop::EntryNumber{i + 1};
    return history;
}

shop::OrderView shown_after(const History& history, std::int64_t shipping = 50) {
    auto order = shop::OrderView::of(
        {shop::OrderNumber{1}, "k", {}, {{novel, "t", 2, 100}}, 200 + shipping, shipping});
    for (const shop::Entry& entry : numbered(history))
        if (entry.order == order.number) shop::advance(order, entry);
    return order;
}

/// The order comes after `early` entries.
JournalAudit audit_of(const History& history, const shop::OrderView& shown, std::size_t early) {
    JournalAudit audit;
    for (const shop::Entry& entry : numbered(history)) {
        audit.add_entry(entry);
        if (number(entry.number) == early) audit.add_order(shown);
    }
    return audit;
}

Faults faults_of(const History& history) {
    return audit_of(history, shown_after(history), history.size()).states().faults().kept;
}

TEST_CASE("entries explain an order whether they are read before or after it", "[ctl][audit]") {
    const History life{checkout_entry(), change_entry(step::order_paid), change_entry(step::order_shipped),
                       return_entry(1, 1, 100), return_entry(1, 0, 150)};
    const JournalAudit audit = audit_of(life, shown_after(life), GENERATE(1u, 3u, 5u));
    CHECK(audit.states().faults().kept.empty());
    CHECK(audit.mismatches.kept.empty());
    CHECK(audit.states().waiting_orders() == 0);
    CHECK(audit.states().put_back() == StateAudit::Copies{{3, 1}});
}

TEST_CASE("an order whose state is not that of its entries is named", "[ctl][audit]") {
    const History unpaid{checkout_entry()}, paid{checkout_entry(), change_entry(step::order_paid)};
    CHECK(audit_of(unpaid, shown_after(paid), 1).states().faults().kept ==
          Faults{R"(order 1 differs from its entries: payment "paid", not "unpaid"; balance 0, not 250)"});
    CHECK(audit_of(paid, shown_after(unpaid), 2).states().faults().kept ==
          Faults{R"(order 1 differs from its entries: payment "unpaid", not "paid"; balance 250, not 0)"});
    CHECK(audit_of(paid, shown_after(unpaid), 1).states().faults().kept ==
          Faults{"order 1 does not show entry 2 (order.paid)"});
}

TEST_CASE("an entry that the state of its order rules out is named", "[ctl][audit]") {
    const shop::Entry paid = change_entry(step::order_paid), shipped = change_entry(step::order_shipped);
    const auto rule_after = [](History history) {
        history.insert(history.begin(), checkout_entry());
        const Faults faults = faults_of(history);
        return faults.size() == 1 ? faults.front().substr(faults.front().find(": ") + 2) : "not one fault";
    };
    CHECK(faults_of({checkout_entry(), paid, paid}) ==
          Faults{"entry 3 (order.paid) does not fit order 1: it is paid or cancelled already"});
    CHECK(faults_of({checkout_entry(), paid, change_entry(step::order_cancelled, 2, 250)}).empty());
    CHECK(rule_after({shipped, change_entry(step::order_cancelled, 2)}) == "it is not open");
    CHECK(rule_after({change_entry(step::order_cancelled, 3)}) == "other copies are put back than it has");
    CHECK(rule_after({change_entry(step::order_cancelled)}) == "other copies are put back than it has");
    CHECK(rule_after({paid, change_entry(step::order_cancelled, 2)}) ==
          "the refund is not the money that is left");
    CHECK(rule_after({return_entry(1, 1, 0)}) == "it is not completed");
    CHECK(rule_after({shipped, return_entry(1, 1, 0), return_entry(2, 2, 0)}) ==
          "more copies are returned than are left");
    CHECK(rule_after({shipped, return_entry(1, 2, 0)}) == "more copies are put back than are returned");
    CHECK(rule_after({paid, shipped, return_entry(1, 1, 200), return_entry(1, 1, 51)}) ==
          "more money is refunded than is left");
    CHECK(
        audit_of({checkout_entry()}, shown_after({checkout_entry()}, 60), 1).states().faults().kept ==
        Faults{"entry 1 (order.placed) does not fit order 1: lines and shipping do not add up to the total"});
}

TEST_CASE("the failed refund of a cancelled order can be repeated, without copies", "[ctl][audit]") {
    shop::Entry failed = change_entry(step::refund_failed, 0, 250);
    failed.refund_id = "3";
    const auto after_cancellation = [](History history) {
        history.insert(history.begin(), {checkout_entry(), change_entry(step::order_paid),
                                         change_entry(step::order_cancelled, 2, 250)});
        return faults_of(history);
    };
    const auto refund = [](std::int64_t amount) { return change_entry(step::order_returned, 0, amount); };
    CHECK(after_cancellation({failed, refund(250)}).empty());
    CHECK(after_cancellation({failed, refund(200), refund(50)}).empty());
    CHECK(after_cancellation({refund(250)}) ==
          Faults{"entry 4 (order.returned) does not fit order 1: more money is refunded than is left"});
    CHECK(after_cancellation({failed, return_entry(1, 1, 250)}) ==
          Faults{"entry 5 (order.returned) does not fit order 1: it is not completed"});
    CHECK(faults_of({checkout_entry(), change_entry(step::order_paid), refund(50)}) ==
          Faults{"entry 3 (order.returned) does not fit order 1: it is not completed"});
}

shop::Entry booked(shop::Entry entry, std::vector<std::int64_t> charges = {}) {
    entry.booking = shop::Booking{std::move(charges), "bank"};
    entry.total = 250;
    return entry;
}

shop::Entry invoice_entry(std::string invoice, std::int64_t total) {
    shop::Entry entry = booked(change_entry(step::invoice_issued));
    entry.invoice = shop::Invoice{.number = std::move(invoice), .total = total};
    return entry;
}

using Cases = std::vector<std::pair<History, std::string>>; ///< with the end of the only fault, if any

/// Each history follows the checkout, under the rule of charges of that feature level.
void check_cases(int level, const Cases& cases) {
    for (auto [history, fault] : cases) {
        shop::Booking& first = *history.front().booking;
        first.by_totals = level >= 11;
        if (level >= 12 && !first.purposes && !history.front().queue &&
            history.front().type != step::order_shipped)
            first.purposes = {{0, 0}, {0, 0}};
        history.insert(history.begin(), checkout_entry());
        const Faults found = audit_of(history, shown_after(history), 1).states().faults().kept;
        CAPTURE(level, fault, found);
        CHECK((fault.empty() ? found.empty() : found.size() == 1 && found[0].ends_with(fault)));
    }
}

TEST_CASE("an account that does not balance is named", "[ctl][audit]") {
    const shop::Entry paid = booked(change_entry(step::order_paid)),
                      invoice = invoice_entry("2027-0001", 250);
    const shop::Entry back = booked(return_entry(1, 1, 100), {-100, 0});
    const Cases cases{
        {{paid, booked(change_entry(step::order_unpaid)), paid}, ""},
        {{paid, invoice, back, invoice_entry("2027-0002", -100)}, ""},
        {{paid, invoice, back, invoice_entry("2028-0001", -100)}, ""},
        {{paid, invoice, back, invoice_entry("2027-0001", -100)}, "the next one of its series is 2"},
        {{paid, invoice, back, invoice_entry("2027-0003", -100)}, "the next one of its series is 2"},
        {{paid, invoice, back}, "charges of 150, but invoices and credit notes of 250"},
        {{paid, booked(return_entry(1, 1, 100), {-80, -20})}, "keep their charges and their tax"},
        {{booked(return_entry(1, 1, 0))}, "keep their charges and their tax"},
        {{paid, booked(return_entry(1, 1, 100))}, "keep their charges and their tax"},
        {{paid, booked(return_entry(1, 1, 100), {-99, 0})}, "keep their charges and their tax"},
        {{paid, booked(return_entry(1, 1, 10), {-100, 0})}, "fall by more than the refund"},
        {{booked(change_entry(step::order_cancelled), {-200, 0})}, "charges remain"},
        {{booked(change_entry(step::order_shipped), {-1, 0})}, "it changes the charges"},
        {{booked(change_entry(step::order_shipped), {1, -1})}, "above its price"},
        {{booked(change_entry(step::order_unpaid))}, "more money is taken back than is left"}};
    check_cases(GENERATE(10, 11, 12), cases);
}

/// With the discount of the novels that are left, and the money that is kept for returned ones.
shop::Entry with_purposes(shop::Entry entry, std::int64_t discount, std::int64_t kept = 0) {
    entry.booking->purposes = {{discount, 0}, {kept, 0}};
    return entry;
}

shop::Entry adjusting_entry(shop::Adjustment adjustment, std::vector<std::int64_t> charges) {
    shop::Entry entry = booked(change_entry(step::order_adjusted), std::move(charges));
    entry.adjustment = std::move(adjustment);
    return entry;
}

TEST_CASE("a discount, a refund or a write-off that loses its purpose is named", "[ctl][audit]") {
    const shop::Entry paid = booked(change_entry(step::order_paid));
    const shop::Adjustment discount{.item = novel, .amount = -20};
    const shop::Entry lowered = with_purposes(adjusting_entry(discount, {-20, 0}), 20);
    const shop::Entry back = booked(return_entry(1, 1, 100), {-100, 0});
    const shop::Entry forgiven = adjusting_entry({.write_off = true, .amount = -250}, {-200, -50});
    shop::Entry waiving = with_purposes(booked(paid, {-20, 0}), 0);
    waiving.booking->purposes.value().waived_tax = 20;
    check_cases(
        12,
        {{{lowered, with_purposes(booked(return_entry(1, 1, 0), {-90, 0}), 10)}, ""},
         {{lowered, booked(return_entry(1, 1, 0), {-100, 0})}, "not that of the copies that are left"},
         {{paid, with_purposes(booked(return_entry(1, 1, 0)), 0, 100)}, ""},
         {{paid, with_purposes(booked(return_entry(1, 1, 100)), 0, 100)}, "keep their charges and their tax"},
         {{paid, back, lowered}, ""},
         {{paid, back, with_purposes(adjusting_entry(discount, {}), 20, 20)}, "a refund loses its purpose"},
         {{paid, booked(change_entry(step::order_disputed), {-200, -50})}, "it changes the charges"},
         {{waiving}, "it waives a tax that is due"},
         {{forgiven, booked(paid, {200, 50})}, ""},
         {{forgiven, paid}, "fall by more than the refund"}});
}

/// Undoes entry 2.
shop::Entry undoing_entry(std::string_view kind, std::int64_t delta, std::vector<std::int64_t> charges) {
    shop::Entry entry = booked(change_entry(step::order_undone, delta), std::move(charges));
    entry.undone = shop::Undone{std::string(kind), "", shop::EntryNumber{2}, {{novel}}};
    return entry;
}

shop::Entry losing_entry(std::int64_t lost, std::int64_t waiting) {
    shop::Entry entry = booked(change_entry(step::order_deallocated));
    entry.stock = {{novel, 0}};
    entry.shortfall = shop::Shortfall{{{novel, -lost}}};
    entry.queue = shop::QueueChange{{{novel, waiting}}};
    return entry;
}

TEST_CASE("an undoing or a shortfall that makes or loses copies or money is named", "[ctl][audit]") {
    using shop::step_kind::cancellation, shop::step_kind::shipment;
    const shop::Entry cancelled = booked(change_entry(step::order_cancelled, 2), {-200, -50});
    const shop::Entry shipped = booked(change_entry(step::order_shipped));
    const shop::Entry unshipped = undoing_entry(shipment, 0, {});
    shop::Entry counted = change_entry(step::stock_changed, 2);
    counted.order = {};
    shop::Entry prepaid = booked(change_entry(step::order_paid));
    prepaid.booking->prepays = true;
    shop::Entry unrefunded = booked(change_entry(step::refund_undone, 0, 10));
    unrefunded.booking->method = "stripe";
    check_cases(
        12, {{{cancelled, undoing_entry(cancellation, -2, {200, 50})}, ""},
             {{cancelled, undoing_entry(cancellation, 0, {200, 50})}, "it moves other copies than the step"},
             {{cancelled, undoing_entry(cancellation, -2, {200, 0})}, "not as it was before the step"},
             {{shipped, booked(change_entry(step::order_paid)), unshipped}, ""},
             {{shipped, undoing_entry(shipment, 2, {})}, "it moves other copies than the step"},
             {{shipped, counted, undoing_entry(shipment, -2, {})}, ""},
             {{shipped, undoing_entry(shipment, -2, {}), counted}, "it moves other copies than the step"},
             {{shipped, unshipped, unshipped}, "the order has no such step"},
             {{unrefunded}, "a refund that Stripe has"},
             {{losing_entry(1, 1)}, ""},
             {{losing_entry(2, 1)}, "does not wait for the copies that it loses"},
             {{shipped, losing_entry(1, 1)}, "does not wait for the copies that it loses"},
             {{losing_entry(3, 3)}, "more copies than it has ordered"},
             {{prepaid}, "a complete order stays a prepayment"}});
}

constexpr shop::ItemId card{4};

/// Order 1 is a sale at the counter: a novel at 100, one at 60, and an untracked card at 40. It is paid in
/// cash, and handed over in entry 3.
History counter_sale(const History& further = {}) {
    shop::Entry placed = change_entry(step::order_placed, -2), paid = booked(change_entry(step::order_paid));
    placed.total = paid.total = 200;
    placed.checkout = shop::CheckoutTerms{"later", ""};
    placed.checkout->sale = {.lines = {{}, {}, {.untracked = true}},
                             .by_totals = true,
                             .counter = shop::CounterFacts{"", 500, 300}};
    paid.booking->method = "cash";
    paid.booking->purposes = {{0, 0, 0, 0}, {0, 0, 0, 0}};
    History history{placed, paid, booked(change_entry(step::order_shipped))};
    history.insert(history.end(), further.begin(), further.end());
    return history;
}

/// The end of the first fault; empty: none.
std::string counter_fault(const History& history) {
    auto shown = shop::OrderView::of({shop::OrderNumber{1},
                                      "k",
                                      {},
                                      {{novel, "t", 1, 100}, {novel, "t", 1, 60}, {card, "c", 1, 40}},
                                      200});
    for (const shop::Entry& entry : numbered(history))
        if (entry.order == shown.number) shop::advance(shown, entry);
    const JournalAudit audit = audit_of(history, shown, 1);
    const Faults found = audit.mismatches.kept.empty() ? audit.states().faults().kept : audit.mismatches.kept;
    return found.empty() ? "" : found[0];
}

void check_counter_cases(const Cases& cases) {
    for (const auto& [history, fault] : cases) {
        const std::string found = counter_fault(history);
        CAPTURE(fault, found);
        CHECK((fault.empty() ? found.empty() : found.ends_with(fault)));
    }
}

TEST_CASE("a sale at the counter or its void with wrong copies or money is named", "[ctl][audit]") {
    const auto changed = [](std::size_t index, auto change) {
        History history = counter_sale();
        change(history[index]);
        return history;
    };
    const shop::Entry reopened = undoing_entry(shop::step_kind::shipment, 0, {});
    shop::Entry unpaid = booked(change_entry(step::order_unpaid));
    unpaid.total = 200;
    unpaid.booking->payment = shop::Payment{200, "cash"};
    const auto voided = [&](History before, std::int64_t copies) {
        before.push_back(reopened);
        *before.back().undone = {std::string(shop::step_kind::shipment), "", shop::EntryNumber{3}};
        before.push_back(unpaid);
        before.push_back(booked(change_entry(step::order_cancelled, copies), {-100, -60, -40, 0}));
        before.back().reason = shop::entry_reason::voided;
        return counter_sale(before);
    };
    History still_paid = voided({}, 2);
    still_paid.erase(still_paid.end() - 2);
    shop::Entry untracks = change_entry(step::book_changed);
    untracks.order = {};
    untracks.book.emplace().id = novel;
    untracks.book->untracked = true;
    check_counter_cases(
        {{counter_sale(), ""},
         {changed(0, [](shop::Entry& one) { one.stock = {{novel, -1}}; }), "other copies than the order has"},
         {changed(0, [](shop::Entry& one) { one.stock.clear(); }), "other copies than the order has"},
         {changed(0, [](shop::Entry& one) { one.stock.push_back({card, -1}); }),
          "other copies than the order has"},
         {changed(1, [](shop::Entry& one) { one.total = 190; }), "do not add up to the total"},
         {changed(1, [](shop::Entry& one) { one.booking->method = "voucher"; }), "less the paid one"},
         {voided({}, 2), ""},
         {voided({}, 3), "other copies are put back than it has"},
         {voided({}, 0), "other copies are put back than it has"},
         {voided({untracks}, 0), ""},
         {voided({untracks}, 2), "moves copies of the untracked item 3"},
         {still_paid, "a void leaves a payment"}});
}

TEST_CASE("a change of level 13 that does not fit its order or its book is named", "[ctl][audit]") {
    const auto back = [](shop::ReturnedLine line, std::string reason, std::int64_t kept) {
        shop::Entry entry = booked(change_entry(step::order_returned, 1), {0, kept - 60, 0, 0});
        entry.returned = {line};
        entry.reason = std::move(reason);
        entry.booking->purposes = {{0, 0, 0, 0}, {0, kept, 0, 0}};
        return entry;
    };
    const shop::Entry owed = back({novel, 1, 2}, "owed", 0);
    const auto lowered = [](std::int64_t line, std::int64_t amount, std::int64_t first, std::int64_t second) {
        shop::Entry entry =
            adjusting_entry({.item = novel, .amount = -amount, .line = line}, {-first, -second, 0, 0});
        entry.booking->purposes = {{first, second, 0, 0}, {0, 0, 0, 0}};
        return entry;
    };
    const auto keeps = [](std::int64_t surplus) {
        return adjusting_entry({.write_off = true, .surplus = surplus}, {});
    };
    const auto corrected = [](std::vector<std::string> rates) {
        shop::Entry entry = booked(change_entry(step::tax_changed));
        entry.tax_change = shop::TaxChange{{"", {"7", "7", "7"}, {}}, {"", std::move(rates), {}}};
        entry.tax_change->to.collected = true;
        entry.tax_change->to.classes = {"", "", "goods"};
        return entry;
    };
    const auto supplied = [](std::string_view type, std::int64_t stock, std::int64_t on_order) {
        shop::Entry entry = change_entry(type, stock);
        entry.order = {};
        entry.supply = shop::SupplyChange{{{novel, on_order}}};
        return entry;
    };
    const auto sent_back = [](std::int64_t stock) {
        shop::Entry entry = change_entry(step::supplier_returned, stock);
        entry.order = {};
        return entry;
    };
    const shop::Entry settled = booked(change_entry(step::withdrawal_settled));
    Cases cases{{{owed}, ""},
                {{back({novel, 1, 2}, "", 60)}, ""},
                {{back({novel, 1, 2}, "", 0)}, "fall by more than the refund"},
                {{back({novel, 1, 2}, "owed", 60)}, "a refund loses its purpose"},
                {{owed, owed}, "more copies are returned than are left"},
                {{back({novel, 1}, "owed", 0)}, "which line of an item is returned"},
                {{lowered(2, 10, 0, 10)}, ""},
                {{lowered(0, 110, 100, 10)}, ""},
                {{lowered(2, 10, 10, 0)}, "not that of the copies that are left"},
                {{owed, keeps(60)}, ""},
                {{owed, keeps(70)}, "another surplus than the shop owes"},
                {{corrected({"7", "7", "19"})}, ""},
                {{corrected({"19", "7", "19"})}, "more than a tax class"},
                {{booked(change_entry(step::order_withdrawn)), settled}, ""},
                {{settled}, "no open withdrawal"},
                {{supplied(step::supplier_ordered, 0, 5), supplied(step::stock_changed, 2, -2)}, ""},
                {{supplied(step::supplier_ordered, 5, 5)}, "the copies on order of item 3"},
                {{sent_back(-2)}, ""},
                {{sent_back(2)}, "other than free copies to a supplier"},
                {{supplied(step::stock_changed, 2, -3)}, "the copies on order of item 3"}};
    for (auto& one : cases)
        one.first = counter_sale(one.first);
    check_counter_cases(cases);
}

TEST_CASE("a shortfall takes its copies from the newest open order", "[ctl][audit]") {
    const auto of_order = [](std::uint64_t order, shop::Entry entry) {
        entry.order = shop::OrderNumber{order};
        return entry;
    };
    shop::Entry damage = of_order(0, change_entry(step::stock_changed));
    damage.shortfall = shop::Shortfall{{{novel, 1}}};
    const auto after_damage = [&](History history) {
        history.insert(history.begin(), {of_order(0, change_entry(step::stock_changed, 4)), checkout_entry(),
                                         of_order(2, checkout_entry()), damage});
        return audit_of(history, {}, 0);
    };
    CHECK(after_damage({of_order(2, losing_entry(1, 1))}).mismatches.kept.empty());
    CHECK(after_damage({of_order(2, change_entry(step::order_shipped)), losing_entry(1, 1)})
              .mismatches.kept.empty());
    CHECK(after_damage({losing_entry(1, 1)}).mismatches.kept ==
          Faults{"entry 5 takes item 3 from an order before order 2, which has copies"});

    // A shortfall may last beyond a recovery, which opens the stock again.
    shop::Entry opened = of_order(0, change_entry(step::stock_opened)), settled = damage;
    opened.book.emplace().id = novel;
    settled.shortfall = shop::Shortfall{{{novel, -1}}};
    CHECK(after_damage({opened, settled}).shortfalls().at(number(novel)) == 0);

    ShopFacts facts{{ReplicaFacts{}}, {ReplicaFacts{}}, ""};
    facts.catalogs[0].journal_head = shop::EntryNumber{4};
    facts.catalogs[0].contents.emplace().entries[3] = R"({"stock":0})";
    facts.orders[0].contents.emplace().journal = after_damage({});
    const auto found = find_disagreements(facts);
    REQUIRE(found.size() == 1);
    CHECK(found[0].text == "item 3: open orders have 1 copies that the shelf lacks");
}

TEST_CASE("an order of reserved copies has those of its reservation, once", "[ctl][audit]") {
    const shop::Entry ordered = reservation_entry(step::order_placed, 0);
    const shop::OrderView order = shown_after({}, 0);
    const JournalAudit right =
        audit_of({reservation_entry(step::reservation_created, -2), ordered}, order, 2);
    CHECK(right.mismatches.kept.empty());
    CHECK(right.states().faults().kept.empty());
    CHECK(right.states().reserved().empty());
    CHECK(audit_of({reservation_entry(step::reservation_created, -1), ordered}, order, 2).mismatches.kept ==
          Faults{"entry 2 places order 1 with other copies than the order has"});
    const History released{reservation_entry(step::reservation_created, -2),
                           reservation_entry(step::reservation_released, 2), ordered};
    CHECK(audit_of(released, order, 3).states().faults().kept ==
          Faults{"entry 3 (order.placed) closes reservation 1, which is not open"});
}

TEST_CASE("the reserved copies of a book are those of its open reservations", "[ctl][audit]") {
    shop::Entry delivery = change_entry(step::stock_changed, 5);
    delivery.order = {};
    ShopFacts facts{{ReplicaFacts{}}, {ReplicaFacts{}}, ""};
    facts.catalogs[0].journal_head = shop::EntryNumber{2};
    Contents& books = facts.catalogs[0].contents.emplace();
    books.entries[3] = R"({"stock":3})";
    facts.orders[0].contents.emplace().journal =
        audit_of({reservation_entry(step::reservation_created, -2), delivery}, {}, 0);
    const auto found = find_disagreements(facts);
    REQUIRE(found.size() == 1);
    CHECK(found[0].text == "item 3: 0 copies reserved, but open reservations have 2");
    books.reserved[3] = 2;
    CHECK(find_disagreements(facts).empty());
}

} // namespace
} // namespace bookstore::ctl::audit_states_test
