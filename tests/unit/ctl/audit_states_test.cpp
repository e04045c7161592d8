#include <catch2/catch.hpp>

#include "ctl/admin/audit_check.hpp"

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
    entry.checkout = {"later", "post", 50};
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
    entry.booking = {std::move(charges), "bank"};
    entry.total = 250;
    return entry;
}

shop::Entry invoice_entry(std::string invoice, std::int64_t total) {
    shop::Entry entry = booked(change_entry(step::invoice_issued));
    entry.invoice = {.number = std::move(invoice), .total = total};
    return entry;
}

TEST_CASE("an account that does not balance is named", "[ctl][audit]") {
    const shop::Entry paid = booked(change_entry(step::order_paid)),
                      invoice = invoice_entry("2027-0001", 250);
    const shop::Entry back = booked(return_entry(1, 1, 100), {-100, 0});
    const std::vector<std::pair<History, std::string>> cases{
        {{paid, booked(change_entry(step::order_unpaid)), paid}, ""},
        {{paid, invoice, back, invoice_entry("2027-0002", -100)}, ""},
        {{paid, invoice, back, invoice_entry("2028-0001", -100)}, ""},
        {{paid, invoice, back, invoice_entry("2027-0001", -100)}, "the next one of its series is 2"},
        {{paid, invoice, back, invoice_entry("2027-0003", -100)}, "the next one of its series is 2"},
        {{paid, invoice, back}, "charges of 150, but invoices and credit notes of 250"},
        {{paid, booked(return_entry(1, 1, 100), {-80, -20})}, "keep their charges and their tax"},
        {{booked(return_entry(1, 1, 0))}, "keep their charges and their tax"},
        {{paid, booked(return_entry(1, 1, 10), {-100, 0})}, "fall by more than the refund"},
        {{booked(change_entry(step::order_cancelled), {-200, 0})}, "charges remain"},
        {{booked(change_entry(step::order_shipped), {-1, 0})}, "it changes the charges"},
        {{booked(change_entry(step::order_shipped), {1, -1})}, "above its price"},
        {{booked(change_entry(step::order_unpaid))}, "more money is taken back than is left"}};
    for (auto [history, fault] : cases) {
        history.insert(history.begin(), checkout_entry());
        const Faults found = audit_of(history, shown_after(history), 1).states().faults().kept;
        CAPTURE(fault, found);
        CHECK((fault.empty() ? found.empty() : found.size() == 1 && found[0].ends_with(fault)));
    }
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
