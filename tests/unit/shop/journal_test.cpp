#include <set>

#include <catch2/catch.hpp>

#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/order_state.hpp>

#include "shop/catalog/catalog.hpp"
#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::journal_test {
namespace {

using Texts = std::vector<std::string>;

template <typename T>
bool is(const auto& outcome) {
    return std::holds_alternative<T>(outcome);
}

Sell buy(std::string key, std::uint64_t item, std::int64_t copies = 1) {
    return test::sell(std::move(key), {{ItemId{item}, copies}});
}

/// Both groups, and the follower's steps between them.
struct Groups {
    Groups() {
        test::open(catalog);
        catalog.apply(StartJournal{test::noon});
        follow(catalog);
    }

    void follow(CatalogState& from) {
        while (orders.cursor() != from.journal().head)
            REQUIRE(is<Done>(
                orders.apply(FollowJournal{from.waiting_entries(orders.cursor().number), test::noon})));
        from.apply(ConfirmJournal{orders.cursor()});
    }

    std::vector<StoredEntry> entries(EntryNumber after = {}) const {
        std::vector<StoredEntry> found;
        for (const base::Row& row : orders.not_stored(OrderState::select_entries(after, SIZE_MAX)))
            found.push_back(OrderState::entry_of(row));
        return found;
    }

    Texts shown(std::uint64_t after) const {
        Texts texts;
        for (const StoredEntry& stored : entries(EntryNumber{after}))
            texts.push_back(record::to_json(stored.entry));
        return texts;
    }

    void check_deltas(const CatalogState& of) const {
        std::map<ItemId, std::int64_t> sums, stock;
        for (const StoredEntry& stored : entries())
            for (const auto& [item, delta] : stored.entry.stock)
                sums[item] += delta;
        for (const StoredBook* book : of.page(std::nullopt, {}, SIZE_MAX))
            stock[book->id] = book->stock;
        CHECK(sums == stock);
        of.check_invariants();
    }

    /// `copy` becomes what a replica of the catalog has stored now.
    void copy_to(CatalogState& copy) {
        disk.store(catalog);
        disk.load_into(copy);
        REQUIRE(copy.digest() == catalog.digest());
    }

    void take_over(CatalogState& recovered) {
        recovered.apply(RenumberChanges{recovered.last_change(), 1'000'000});
        TakeOver command{recovered.journal().confirmed, entries(recovered.journal().confirmed.number)};
        for (auto& [entry, hash] : command.entries)
            for (const base::Row& row : orders.not_stored({OrderState::orders_table, 0, SIZE_MAX}))
                if (const Order order = OrderState::order_of(row); order.number == entry.order)
                    entry.key = order.key;
        CHECK(is<NotReady>(recovered.apply(buy("early", 1))));
        REQUIRE(is<Done>(recovered.apply(command)));
        CHECK(is<InvalidCommand>(recovered.apply(command)));
        CHECK(is<NotReady>(recovered.apply(Update{ItemId{1}, 1, std::nullopt})));
        REQUIRE(is<Done>(recovered.apply(resume())));
        follow(recovered);
    }

    ResumeJournal resume() const {
        return {orders.cursor(), {}, EntryNumber{5'000}, OrderNumber{100'000}, test::noon};
    }

    CatalogState catalog;
    OrderState orders;
    test::StoredRows disk;
};

TEST_CASE_METHOD(Groups, "each decision is one entry, and a refusal or a repetition none",
                 "[shop][journal]") {
    const ChangeTerms terms{"change", test::noon, {}, {"alice", base::WallTime{0}}};
    for (int round = 0; round < 2; ++round) {
        CHECK(std::get<Sold>(catalog.apply(buy("sale", 2, 3))).entry == EntryNumber{8});
        CHECK(is<OutOfStock>(catalog.apply(buy("more", 2, 3))));
        catalog.apply(Update{ItemId{2}, 20, std::nullopt, terms});
    }
    catalog.apply(Update{ItemId{2}, -99, std::nullopt});
    catalog.apply(Update{ItemId{2}, std::nullopt, 250});
    catalog.apply(AddBook{{{}, "New", "ds", 5, 6}});
    follow(catalog);

    const std::string at = R"(,"at":"2023-11-14T22:13:20.000Z","type":)";
    CHECK(shown(6) ==
          Texts{R"({"number":7)" + at + R"("stock.opened","stock":[{"item":7,"delta":5}],"book":)" +
                    record::to_json(catalog.find(ItemId{7})->book()) + "}",
                R"({"number":8)" + at +
                    R"("order.placed","order":1,"total":600,"stock":[{"item":2,"delta":-3}]})",
                R"({"number":9)" + at + R"("stock.changed","by":"alice","stock":[{"item":2,"delta":20}]})",
                R"({"number":10)" + at + R"("book.changed","stock":[],"book":)" +
                    record::to_json(catalog.find(ItemId{2})->book()) + R"(,"changed":["cost"]})",
                R"({"number":11)" + at + R"("book.added","stock":[{"item":8,"delta":6}],"book":)" +
                    record::to_json(catalog.find(ItemId{8})->book()) + "}"});
    CHECK(orders.is_recorded(OrderNumber{1}));
    CHECK(is<AlreadySold>(catalog.apply(buy("sale", 2, 3))));
    CHECK(orders.not_stored(OrderState::select_movements(EntryNumber{2}, 99, ItemId{2})).size() == 3);
    CHECK(orders.not_stored(OrderState::select_entries({}, 99, OrderNumber{1})).size() == 1);
    check_deltas(catalog);
}

TEST_CASE_METHOD(Groups, "the order group takes each entry once, and in order", "[shop][journal]") {
    catalog.apply(buy("first", 1));
    const JournalPage first = catalog.waiting_entries(EntryNumber{7});
    catalog.apply(buy("second", 1));
    CHECK(is<InvalidCommand>(orders.apply(FollowJournal{catalog.waiting_entries(EntryNumber{8})})));
    CHECK(is<Done>(orders.apply(FollowJournal{first})));
    CHECK(is<InvalidCommand>(orders.apply(FollowJournal{first})));
    CHECK(orders.cursor() == first.end());

    catalog.apply(ConfirmJournal{{EntryNumber{8}, first.end().hash + 1}}); // of another history
    CHECK(catalog.unconfirmed_count() == 2);
    CHECK_THROWS_AS(orders.apply(FollowJournal{{first.end(), {"\x09"}}}), base::UnknownCommand);
    CHECK_FALSE(orders.feature_level_of(encode(FollowJournal{{first.end(), {"\x09"}}})));
}

TEST_CASE("an upgraded shop opens its stock in pages while it sells", "[shop][journal]") {
    Groups groups;
    CatalogState& catalog = groups.catalog;
    catalog.clear();
    groups.orders.clear();
    LoadCatalog load{0, true, {}};
    for (std::uint64_t id = 1; id <= 1'200; ++id)
        load.books.push_back({ItemId{id}, "Title", "ds", 100, 5});
    catalog.apply(load);
    CHECK(std::get<Sold>(catalog.apply(buy("before", 900))).entry == EntryNumber{});

    catalog.apply(StartJournal{test::noon});
    CHECK(std::get<Sold>(catalog.apply(buy("before", 900))).entry == EntryNumber{501});
    for (const std::uint64_t item : {3u, 900u, 900u, 1'200u})
        catalog.apply(Update{ItemId{item}, -1, std::nullopt});
    catalog.apply(AddBook{{{}, "New", "ds", 5, 6}});
    CatalogState restarted;
    groups.copy_to(restarted);
    for (int page = 0; page < 2; ++page) {
        CHECK(restarted.journal().opening);
        restarted.apply(OpenStock{test::noon});
    }
    CHECK_FALSE(restarted.journal().opening);
    groups.follow(restarted);
    CHECK(groups.entries().size() == 1'200 + 6);
    CHECK(groups.orders.is_recorded(OrderNumber{1}));
    CHECK(restarted.unconfirmed_count() == 0);
    groups.check_deltas(restarted);
}

TEST_CASE_METHOD(Groups, "decisions are refused while too many entries wait", "[shop][journal][limits]") {
    std::vector<Line> lines;
    for (std::uint64_t id = 100; id < 200; ++id) {
        catalog.apply(AddBook{{ItemId{id}, std::string(500, 't'), "ds", 1, 1'000'000}});
        lines.push_back({ItemId{id}, 1});
    }
    int sales = 0;
    while (is<Sold>(catalog.apply(test::sell(std::to_string(sales), lines))))
        REQUIRE(++sales < 2'000);
    CHECK(catalog.journal_bytes() >= CatalogState::journal_bytes_max);
    CHECK(test::reached_limits(catalog) == "journal_backlog ");
    CHECK(is<MemoryFull>(catalog.apply(Update{ItemId{1}, 1, std::nullopt})));
    CHECK(is<Sold>(catalog.apply(test::sell("0", lines))));

    const JournalPage page = catalog.waiting_entries(orders.cursor().number);
    CHECK(encode(FollowJournal{page}).size() < base::limits::command_bytes_max);
    catalog.apply(ConfirmJournal{page.end()});
    CHECK(is<Sold>(catalog.apply(test::sell(std::to_string(sales), lines))));
}

TEST_CASE_METHOD(Groups, "confirmed entries stay on the disk until they are forgotten", "[shop][journal]") {
    catalog.apply(buy("first", 1));
    const JournalPage first = catalog.waiting_entries(EntryNumber{7});
    follow(catalog);
    const auto pages = catalog.not_stored({confirmed_entries_table, 0, 9});
    CHECK(catalog.entries_after({}, pages).entries.size() == 8);
    CHECK(catalog.entries_after(EntryNumber{7}, pages) == first);

    catalog.apply(buy("waits", 1));
    CHECK(catalog.entries_after({}, pages).end() == catalog.journal().head);
    catalog.apply(catalog.forgettable({.entries = EntryNumber{7}}, 1));
    disk.store(catalog);
    CHECK(disk.row(confirmed_entries_table, 7).empty());
    CHECK_FALSE(disk.row(confirmed_entries_table, 8).empty());
    CHECK(catalog.forgettable({.entries = EntryNumber{9}}, 1).entries == EntryNumber{8});
}

TEST_CASE_METHOD(Groups, "a catalog that is behind takes over stock, books and keys", "[shop][journal]") {
    catalog.apply(buy("both", 1));
    CatalogState recovered;
    copy_to(recovered);
    const Update delivery{ItemId{2}, 10, 250, {"delivery", test::noon}};
    catalog.apply(buy("last", 1, 4));
    catalog.apply(delivery);
    catalog.apply(AddBook{{{}, "New", "novels", 5, 6}});
    follow(catalog);

    take_over(recovered);
    CHECK(
        shown(11) ==
        Texts{
            R"({"number":5000,"at":"2023-11-14T22:13:20.000Z","type":"shop.restored","stock":[],"kept":11})"});
    CHECK(is<OutOfStock>(recovered.apply(buy("again", 1))));
    CHECK(recovered.apply(buy("last", 1, 4)) == CatalogOutcome{AlreadySold{OrderNumber{2}}});
    CHECK(std::get<Updated>(recovered.apply(delivery)).book.cost == 250);
    CHECK(test::stock_of(recovered, 2) == 15);
    CHECK(recovered.page("novels", {}, 9).size() == 1);
    CHECK(is<InvalidCommand>(recovered.apply(resume()))); // late
    CHECK(std::get<Sold>(recovered.apply(buy("next", 2))).number == OrderNumber{100'000});
    follow(recovered);
    check_deltas(recovered);
}

TEST_CASE_METHOD(Groups, "a takeover keeps the newest keys that fit", "[shop][journal][limits]") {
    CatalogState recovered;
    copy_to(recovered);
    recovered.apply(LimitMemory{4'000});
    for (int i = 0; i < 200; ++i) {
        catalog.apply(Update{ItemId{1}, 1, std::nullopt, {"d" + std::to_string(i), test::noon}});
        catalog.apply(buy("k" + std::to_string(i), 1));
    }
    follow(catalog);
    take_over(recovered);
    CHECK(recovered.outcome_count() < 4'000 / 40 + 12);
    CHECK(is<AlreadySold>(recovered.apply(buy("k100", 1))));
    CHECK(is<Updated>(recovered.apply(Update{ItemId{1}, 1, std::nullopt, {"d199", test::noon}})));
    check_deltas(recovered);
}

TEST_CASE_METHOD(Groups, "entries that were never committed give way to the order group's",
                 "[shop][journal]") {
    CatalogState recovered;
    copy_to(recovered);
    test::StoredRows recovered_disk = disk;
    const Update delivery{ItemId{3}, 10, std::nullopt, {"delivery", test::noon}};
    recovered.apply(buy("uncommitted", 2, 5));
    recovered.apply(delivery);
    recovered.apply(Update{ItemId{4}, std::nullopt, 1});
    recovered_disk.store(recovered);
    catalog.apply(buy("committed", 1, 5));
    follow(catalog);

    take_over(recovered);
    CHECK(recovered.apply(buy("committed", 1, 5)) == CatalogOutcome{AlreadySold{OrderNumber{1}}});
    CHECK(test::stock_of(recovered, 1) == 0);
    CHECK(std::get<Sold>(recovered.apply(buy("uncommitted", 2, 5))).number == OrderNumber{100'000});
    CHECK(std::get<Updated>(recovered.apply(delivery)).book.stock == 15);
    follow(recovered);
    check_deltas(recovered);
    recovered_disk.store(recovered);
    CHECK_FALSE(recovered_disk.row(sold_keys_table, 1).empty());
    CatalogState loaded;
    recovered_disk.load_into(loaded);
    CHECK(loaded.digest() == recovered.digest());
}

TEST_CASE("a catalog from before the journal takes it over, and drops its uncommitted sales",
          "[shop][journal]") {
    Groups groups;
    groups.catalog.apply(buy("committed", 1));
    groups.follow(groups.catalog);
    CatalogState recovered;
    test::open(recovered);
    recovered.apply(buy("numbered", 2, 5));
    recovered.apply(buy("unnumbered", 3, 5));
    recovered.apply(RenumberChanges{0, 1'000});
    CHECK(is<NotReady>(recovered.apply(Update{ItemId{1}, 1, std::nullopt, {.author = {"", test::noon}}})));
    recovered.apply(ConfirmSales{groups.orders.recorded({}, 9)});

    groups.take_over(recovered);
    CHECK(recovered.apply(buy("committed", 1)) == CatalogOutcome{AlreadySold{OrderNumber{1}}});
    CHECK(groups.orders.last_number() == OrderNumber{1});
    CHECK(std::get<Sold>(recovered.apply(buy("numbered", 2, 5))).number == OrderNumber{100'000});
    CHECK(std::get<Sold>(recovered.apply(buy("unnumbered", 3, 5))).number == OrderNumber{100'001});
    groups.follow(recovered);
    groups.check_deltas(recovered);
}

TEST_CASE_METHOD(Groups, "a large confirmation takes several commands", "[shop][journal][limits]") {
    for (int i = 0; i < 9'000; ++i)
        catalog.apply(Update{ItemId{1}, 1, std::nullopt});
    catalog.apply(ConfirmJournal{catalog.journal().head});
    CHECK(catalog.unconfirmed_count() > 0);
    catalog.apply(ConfirmJournal{catalog.journal().head});
    CHECK(catalog.unconfirmed_count() == 0);
}

TEST_CASE_METHOD(Groups, "after a gap the opened stock makes up for the lost entries", "[shop][journal]") {
    catalog.apply(buy("lost", 1, 2));
    catalog.apply(ConfirmJournal{catalog.journal().head});
    REQUIRE(is<Done>(catalog.apply(resume())));
    follow(catalog);
    const auto after_gap = entries(EntryNumber{7});
    REQUIRE(after_gap.size() == 8);
    CHECK(after_gap[0].entry.kept == EntryNumber{7});
    CHECK(after_gap[1].entry.stock == std::vector<StockDelta>{{ItemId{1}, -2}});
    check_deltas(catalog);
}

TEST_CASE("a book that gets another title and topic leaves its old ones everywhere", "[shop][journal]") {
    struct Titles final : InventoryObserver {
        void book_added(const StoredBook& book) override { all.insert(book.title); }
        void book_removed(const StoredBook& book) override { all.erase(book.title); }
        std::shared_ptr<void> inventory_cleared() override { return {}; }
        std::set<std::string> all;
    } titles;
    Catalog catalog(&titles);
    apply_command(catalog, LoadCatalog{0, true, {{ItemId{1}, "0", "old", 1, 1}}});
    const Update delivery{ItemId{1}, 10, std::nullopt, {"delivery", test::noon}};
    const CatalogOutcome first = apply_command(catalog, delivery);
    const auto rename = [&](std::size_t number) {
        Entry entry;
        entry.type = entry_type::book_changed;
        entry.book = Book{ItemId{1}, std::to_string(number), "new", 1, 11};
        publish(catalog, entry);
    };
    for (std::size_t number = 1; number <= FormerBook::count_max; ++number)
        rename(number);
    CHECK(titles.all == std::set<std::string>{std::to_string(FormerBook::count_max)});
    CHECK(catalog.inventory.topics("", 9) == std::vector<std::string_view>{"new"});
    CHECK(apply_command(catalog, delivery) == first);
    catalog.inventory.check_invariants();

    rename(0);
    CHECK(catalog.former_books.size() == FormerBook::count_max);
    CHECK(std::get<Updated>(apply_command(catalog, delivery)).book.title == "1");
}

TEST_CASE("every outcome can be remembered for a key", "[shop][keys]") {
    [&]<std::size_t... I>(std::index_sequence<I...>) {
        for (const CatalogOutcome& outcome : {CatalogOutcome(std::in_place_index<I>)...}) {
            CAPTURE(outcome.index());
            const auto again = parse_change(to_text(RememberedChange{7, outcome}));
            const bool has_own_bytes = !std::holds_alternative<CustomerNeeded>(outcome);
            CHECK((again && again->outcome == (has_own_bytes ? outcome : CatalogOutcome(Outdated{}))));
        }
    }(std::make_index_sequence<std::variant_size_v<CatalogOutcome>>());
    CHECK_FALSE(parse_change("request 7: bytes 0"));
    CHECK_FALSE(parse_change("request 7: bytes ff"));
}

} // namespace
} // namespace bookstore::shop::journal_test
