#include <algorithm>

#include <catch2/catch.hpp>

#include "bookstorectl/admin/audit_check.hpp"

namespace bookstore::ctl::audit_journal_test {
namespace {

using Entries = std::vector<shop::Entry>;
using Orders = std::vector<shop::Order>;
using Found = std::vector<std::string>;
namespace type = shop::entry_type;

constexpr shop::ItemId audited_item{3};

shop::Entry entry_of(std::uint64_t number, std::string_view kind, std::optional<std::int64_t> delta = {}) {
    shop::Entry entry;
    entry.number = shop::EntryNumber{number};
    entry.type = kind;
    if (delta) entry.stock = {{audited_item, *delta}};
    return entry;
}

/// Of one copy at 100. Without `delta`: from before the journal.
shop::Entry sale_entry(std::uint64_t number, std::uint64_t order, std::optional<std::int64_t> delta = -1) {
    shop::Entry entry = entry_of(number, type::order_placed, delta);
    entry.order = shop::OrderNumber{order};
    entry.total = 100;
    return entry;
}

Orders orders_of(const std::vector<std::uint64_t>& numbers) {
    Orders orders;
    orders.reserve(numbers.size());
    for (const std::uint64_t number : numbers)
        orders.push_back({shop::OrderNumber{number}, "k", {}, {{audited_item, "t", 1, 100}}, 100});
    return orders;
}

/// Reads as the command does, in pages of one entry.
struct Walk {
    Walk(const Entries& entries, const Orders& orders) {
        auto next = entries.begin();
        const auto read_for = [&](std::optional<shop::OrderNumber> order) {
            while (audit.wants_entries(order) && next != entries.end()) {
                audit.add_entry(*next++);
                most_waiting = std::max(most_waiting, audit.waiting_entries());
            }
        };
        for (const shop::Order& order : orders) {
            read_for(order.number);
            audit.add_order(shop::OrderView::of(order));
        }
        read_for(std::nullopt);
    }

    JournalAudit audit;
    std::size_t most_waiting = 0;
};

/// A catalog with `stock` copies of one book, at the end of `entries`.
ShopFacts facts_of(const Entries& entries, const Orders& orders, std::int64_t stock) {
    ShopFacts facts{{ReplicaFacts{}}, {ReplicaFacts{}}, ""};
    facts.catalogs[0].journal_head = entries.back().number;
    facts.catalogs[0].contents.emplace().entries[3] = R"({"stock":)" + std::to_string(stock) + "}";
    facts.orders[0].contents.emplace().journal = Walk(entries, orders).audit;
    return facts;
}

Found found_in(const ShopFacts& facts) {
    Found all;
    for (const Disagreement& one : find_disagreements(facts))
        all.push_back((one.lasting ? "lasting: " : "passing: ") + one.text);
    return all;
}

TEST_CASE("audit explains orderable copies, and finds a sale that overtakes the queue", "[ctl][audit]") {
    Entries entries{entry_of(1, type::book_added, 0), sale_entry(2, 1, 0),
                    entry_of(3, type::stock_changed, 1), sale_entry(4, 2)};
    entries[0].book.emplace().id = audited_item;
    entries[0].book->orderable = 5;
    entries[1].queue = shop::QueueChange{{{audited_item, 1, -1}}};
    CHECK(found_in(facts_of(entries, orders_of({1, 2}), 0)) ==
          Found{"lasting: entry 4 takes item 3, for which order 1 waits",
                "passing: item 3: orderable 0, but the journal explains 4",
                "passing: item 3: waiting 0, but the journal explains 1"});
}

Found found_in(const Entries& entries, const Orders& orders, std::int64_t stock) {
    return found_in(facts_of(entries, orders, stock));
}

shop::Entry five_opened() {
    return entry_of(1, type::stock_opened, 5);
}

TEST_CASE("an entry of an import is undone once, with its copies or all that are left", "[ctl][audit]") {
    const auto marked = [](std::uint64_t number, std::int64_t delta, std::uint64_t undoes) {
        shop::Entry entry = entry_of(number, type::stock_changed, delta);
        entry.import = shop::ImportMark{.id = shop::EntryNumber{1}, .undoes = shop::EntryNumber{undoes}};
        return entry;
    };
    const auto faults = [&](const Entries& more, std::int64_t stock) {
        Entries entries{marked(1, 5, 0), sale_entry(2, 1)};
        entries.insert(entries.end(), more.begin(), more.end());
        return found_in(facts_of(entries, orders_of({1}), stock)).size();
    };
    CHECK(faults({marked(3, -4, 1)}, 0) == 0);
    CHECK(faults({marked(3, -3, 1)}, 1) == 1);
    CHECK(faults({marked(3, -4, 2)}, 0) == 1);
    CHECK(faults({marked(3, -4, 1), marked(4, 0, 1)}, 0) == 1);
}

TEST_CASE("the numbers of entries rise by one, except at shop.restored", "[ctl][audit]") {
    const auto restocked = [](std::uint64_t number) { return entry_of(number, type::stock_changed, 1); };
    CHECK(found_in({five_opened(), entry_of(900, type::shop_restored), restocked(901)}, {}, 6).empty());
    CHECK(found_in({five_opened(), restocked(3)}, {}, 6) ==
          Found{"lasting: the journal goes from entry 1 to 3"});
    CHECK(found_in({restocked(2)}, {}, 1) == Found{"lasting: the journal goes from entry 0 to 2"});
    CHECK(found_in({five_opened(), entry_of(1, type::shop_restored)}, {}, 5) ==
          Found{"lasting: the journal goes from entry 1 to 1"});
}

TEST_CASE("the deltas of an item add up to its stock", "[ctl][audit]") {
    const Entries entries{five_opened(), sale_entry(2, 1)};
    CHECK(found_in(entries, orders_of({1}), 4).empty());
    CHECK(found_in(entries, orders_of({1}), 5) ==
          Found{"passing: item 3: stock 5, but the journal explains 4"});

    ShopFacts facts = facts_of(entries, orders_of({1}), 4);
    facts.catalogs[0].contents->entries = {{8, R"({"stock":2})"}};
    CHECK(found_in(facts) == Found{"passing: item 3: stock 0, but the journal explains 4",
                                   "passing: item 8: stock 2, but the journal explains 0"});
    facts.catalogs[0].journal_opening = true;
    CHECK(found_in(facts) == Found{"passing: the journal does not have the stock of every book yet"});
    facts.catalogs[0].journal_head = shop::EntryNumber{3};
    CHECK(found_in(facts) ==
          Found{"passing: the journal ends at entry 3 in the catalog, at 2 in the order book"});
}

TEST_CASE("an order.placed entry agrees with its order", "[ctl][audit]") {
    CHECK(found_in({five_opened(), sale_entry(2, 1), sale_entry(3, 2), sale_entry(4, 3)}, orders_of({2}),
                   2) == Found{"lasting: entry 2 places order 1, which is missing",
                               "lasting: entry 4 places order 3, which is missing"});
    CHECK(found_in({five_opened(), sale_entry(2, 1, -2)}, orders_of({1}), 3) ==
          Found{"lasting: entry 2 places order 1 with other copies than the order has"});
    CHECK(found_in({five_opened(), sale_entry(2, 1), sale_entry(3, 1)}, orders_of({1}), 3) ==
          Found{"lasting: entry 3 places order 1 after order 1"});
    Orders dearer = orders_of({1});
    dearer[0].total = dearer[0].lines[0].cost = 120;
    CHECK(found_in({five_opened(), sale_entry(2, 1, std::nullopt)}, dearer, 5) ==
          Found{"lasting: entry 2 places order 1 with the total 100, but the order has 120"});
}

TEST_CASE("only orders from before the journal or a restore may lack an entry", "[ctl][audit]") {
    CHECK(found_in({five_opened(), sale_entry(2, 1), sale_entry(3, 3)}, orders_of({1, 2, 3, 4}), 3) ==
          Found{"passing: order 2 has no entry in the journal",
                "passing: order 4 has no entry in the journal"});
    const Entries upgraded{five_opened(), sale_entry(2, 2, std::nullopt), sale_entry(3, 4)};
    CHECK(found_in(upgraded, orders_of({1, 2, 3, 4}), 4).empty());
    Entries restored{five_opened(), sale_entry(2, 1), entry_of(900, type::shop_restored)};
    CHECK(found_in(restored, orders_of({1, 2}), 4).empty());
    restored.push_back(sale_entry(901, 100'000));
    CHECK(found_in(restored, orders_of({1, 2, 100'000, 100'001}), 3) ==
          Found{"passing: order 100001 has no entry in the journal"});
}

TEST_CASE("the audit of a long journal keeps few entries and few texts", "[ctl][audit]") {
    Entries entries{entry_of(1, type::stock_opened, 1'000)};
    std::vector<std::uint64_t> numbers;
    for (std::uint64_t order = 1; order <= 1'000; ++order) {
        entries.push_back(sale_entry(order + 1, order));
        if (order <= 300 || order == 900) numbers.push_back(order);
    }
    CHECK(Walk(entries, orders_of(numbers)).most_waiting == 1);
    const Found found = found_in(entries, orders_of(numbers), 0);
    CHECK(found.size() == FirstTexts::kept_max + 1);
    CHECK(found.back() == "lasting: and 689 more of that kind");
}

} // namespace
} // namespace bookstore::ctl::audit_journal_test
