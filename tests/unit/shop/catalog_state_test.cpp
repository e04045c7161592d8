#include <bookstore/shop/catalog_state.hpp>

#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/limits.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::catalog_state_test {
namespace {

using test::noon;
using test::open;
using test::sell;
using test::stock_of;

Book a_book(std::uint64_t id) {
    return {ItemId{id}, "A Book", "new topic", 50, 3};
}

TEST_CASE("the last part of the first catalogue opens the shop", "[shop][catalog]") {
    CatalogState shop;
    const std::vector<Book> books = default_catalog();
    CHECK_FALSE(shop.open());

    SECTION("parts out of sequence are ignored") {
        CHECK(shop.apply(LoadCatalog{1, true, {books[0]}}) == CatalogOutcome{Done{}});
        CHECK(shop.size() == 0);
        shop.apply(LoadCatalog{0, false, {books[0], books[1]}});
        CHECK(shop.next_part() == 1);
        shop.apply(LoadCatalog{0, false, {books[2]}}); // repeated by the next leader
        CHECK(shop.size() == 2);
        CHECK_FALSE(shop.open());
        shop.apply(LoadCatalog{1, true, {books[2]}});
        CHECK(shop.open());
        CHECK(shop.size() == 3);
        shop.apply(LoadCatalog{2, true, {books[3]}});
        CHECK(shop.size() == 3);
    }
    SECTION("sales and changes are refused before") {
        shop.apply(LoadCatalog{0, false, books});
        CHECK(shop.apply(sell("k", {{ItemId{1}, 1}})) == CatalogOutcome{NotReady{}});
        CHECK(shop.apply(Update{ItemId{1}, 1, {}}) == CatalogOutcome{NotReady{}});
        CHECK(shop.apply(AddBook{a_book(0)}) == CatalogOutcome{NotReady{}});
        CHECK(shop.outcome_count() == 0);
    }
    SECTION("a part with an invalid book is refused") {
        Book nameless = books[1];
        nameless.title.clear();
        Book no_id = books[1];
        no_id.id = ItemId{0};
        CHECK(shop.apply(LoadCatalog{0, true, {books[0], nameless}}) == CatalogOutcome{InvalidCommand{}});
        CHECK(shop.apply(LoadCatalog{0, true, {books[0], no_id}}) == CatalogOutcome{InvalidCommand{}});
        CHECK(shop.apply(LoadCatalog{0, true, {books[0], books[0]}}) == CatalogOutcome{InvalidCommand{}});
        CHECK(shop.size() == 0);
        CHECK_FALSE(shop.open());
    }
    SECTION("the catalogue can be empty") {
        shop.apply(LoadCatalog{0, true, {}});
        CHECK(shop.open());
    }
    shop.check_invariants();
}

TEST_CASE("an update changes stock, cost, both or nothing", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    Book book = shop.find(ItemId{3})->book();
    const auto update = [&](std::optional<std::int64_t> delta, std::optional<std::int64_t> cost) {
        return shop.apply(Update{ItemId{3}, delta, cost});
    };

    book.stock = 15, book.change_number = 8;
    CHECK(update(10, std::nullopt) == CatalogOutcome{Updated{book}});
    book.cost = 0, book.change_number = 9;
    CHECK(update(std::nullopt, 0) == CatalogOutcome{Updated{book}});
    book.stock = 0, book.cost = 7, book.change_number = 10;
    CHECK(update(-15, 7) == CatalogOutcome{Updated{book}});
    CHECK(update(std::nullopt, std::nullopt) == CatalogOutcome{Updated{book}});

    const CatalogOutcome refused{UpdateRefused{book}};
    CHECK(update(-1, 100) == refused);
    CHECK(update(5, -1) == refused);
    CHECK(update(5, amount_max + 1) == refused);
    CHECK(update(std::numeric_limits<std::int64_t>::max(), std::nullopt) == refused);
    CHECK(update(std::numeric_limits<std::int64_t>::min(), std::nullopt) == refused);
    CHECK(shop.find(ItemId{3})->book() == book);

    book.stock = amount_max, book.change_number = 11;
    CHECK(update(amount_max, std::nullopt) == CatalogOutcome{Updated{book}});
    CHECK(update(1, std::nullopt) == CatalogOutcome{UpdateRefused{book}});
    CHECK(shop.apply(Update{ItemId{8}, 1, {}}) == CatalogOutcome{UnknownItem{ItemId{8}}});
    shop.check_invariants();
}

TEST_CASE("a new book has its own id or the next free one", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    const auto added = [](std::uint64_t id, std::uint64_t change_number) {
        Book book = a_book(id);
        book.change_number = change_number;
        return CatalogOutcome{Updated{std::move(book)}};
    };
    CHECK(shop.apply(AddBook{a_book(0)}) == added(8, 8));
    CHECK(shop.apply(AddBook{a_book(20)}) == added(20, 9));
    CHECK(shop.apply(AddBook{a_book(0)}) == added(21, 10));
    CHECK(shop.apply(AddBook{a_book(20)}) == CatalogOutcome{IdTaken{}});
    CHECK(shop.size() == 10);

    Book wrong = a_book(0);
    wrong.stock = -1;
    CHECK(shop.apply(AddBook{wrong}) == CatalogOutcome{InvalidCommand{}});
    CHECK(shop.apply(AddBook{a_book(item_number_max + 1)}) == CatalogOutcome{InvalidCommand{}});
    shop.apply(AddBook{a_book(item_number_max)});
    CHECK(shop.apply(AddBook{a_book(0)}) == CatalogOutcome{IdTaken{}}); // no higher id exists
    shop.check_invariants();
}

TEST_CASE("pages are ordered by id and begin after any id", "[shop][catalog]") {
    CatalogState shop;
    open(shop);
    shop.apply(AddBook{{ItemId{30}, "T", "ds", 1, 1}});
    shop.apply(AddBook{{ItemId{10}, "T", "ds", 1, 1}}); // between existing ids
    const auto ids = [&](std::optional<std::string_view> topic, std::uint64_t after, std::size_t limit) {
        std::vector<std::uint64_t> found;
        for (const StoredBook* book : shop.page(topic, ItemId{after}, limit))
            found.push_back(number(book->id));
        return found;
    };
    using Ids = std::vector<std::uint64_t>;
    CHECK(ids("ds", 0, 100) == Ids{1, 2, 5, 10, 30});
    CHECK(ids("ds", 2, 2) == Ids{5, 10});
    CHECK(ids("ds", 3, 1) == Ids{5});
    CHECK(ids("ds", 30, 10).empty());
    CHECK(ids("gs", 0, 100) == Ids{3, 4, 6, 7});
    CHECK(ids("DS", 0, 100).empty());
    CHECK(ids(std::nullopt, 5, 4) == Ids{6, 7, 10, 30});
    CHECK(ids(std::nullopt, 0, 0).empty());
}

TEST_CASE("the observer is called for every new book", "[shop][catalog]") {
    struct Listener : InventoryObserver {
        std::vector<std::uint64_t> heard;
        std::shared_ptr<int> kept = std::make_shared<int>();
        void book_added(const StoredBook& book) override { heard.push_back(number(book.id)); }
        void book_removed(const StoredBook&) override { FAIL("no book has changed"); }
        std::shared_ptr<void> inventory_cleared() override { return std::exchange(kept, nullptr); }
    } listener;
    CatalogState shop(&listener);
    shop.apply(LoadCatalog{0, true, {a_book(2), a_book(1)}});
    shop.apply(AddBook{a_book(0)});
    shop.apply(AddBook{a_book(2)}); // taken
    CHECK(listener.heard == std::vector<std::uint64_t>{2, 1, 3});
    const auto changes = shop.take_changes();
    const std::weak_ptr<int> kept = listener.kept;
    auto held = shop.clear();
    CHECK(!kept.expired()); // until the result of clear() is released
    held.reset();
    CHECK(kept.expired());
    REQUIRE(std::get<std::int64_t>(changes[0].key()) == 2);
    shop.load(changes[0].table(), changes[0].row());
    CHECK(listener.heard.size() == 4);
    CHECK(listener.heard.back() == 2);
}

TEST_CASE("every change to a book has its own number", "[shop][catalog][version]") {
    CatalogState shop;
    open(shop);
    const auto version = [&](std::uint64_t item) { return shop.find(ItemId{item})->change_number; };
    CHECK(version(1) == 1);
    CHECK(version(7) == 7);
    shop.apply(sell("k", {{ItemId{2}, 1}, {ItemId{5}, 1}}));
    CHECK(version(2) == 8);
    CHECK(version(5) == 9);
    CHECK(version(1) == 1);

    const std::uint64_t last = shop.last_change();
    shop.apply(sell("k", {{ItemId{2}, 1}, {ItemId{5}, 1}})); // repeated
    shop.apply(sell("refused", {{ItemId{2}, 100}}));
    shop.apply(Update{ItemId{2}, -100, {}});
    shop.apply(AddBook{a_book(3)});
    CHECK(shop.last_change() == last);
    shop.check_invariants();
}

TEST_CASE("a restored group does not reuse change numbers", "[shop][catalog][version]") {
    CatalogState shop;
    open(shop);
    const std::uint64_t known = shop.last_change();
    // The former group may have used these two numbers for other changes.
    shop.apply(Update{ItemId{4}, 1, {}});
    shop.apply(Update{ItemId{2}, 1, {}});
    CHECK(shop.apply(RenumberChanges{known, 1'000}) == CatalogOutcome{Done{}});
    CHECK(shop.find(ItemId{4})->change_number == 1'000);
    CHECK(shop.find(ItemId{2})->change_number == 1'001);
    CHECK(shop.find(ItemId{1})->change_number == 1);
    shop.apply(Update{ItemId{1}, 1, {}});
    CHECK(shop.find(ItemId{1})->change_number == 1'002);
    shop.check_invariants();

    shop.apply(RenumberChanges{2'000, 5}); // numbers never decrease
    shop.apply(Update{ItemId{1}, 1, {}});
    CHECK(shop.find(ItemId{1})->change_number == 1'003);
    const std::uint64_t digest = shop.digest();
    CHECK(shop.apply(RenumberChanges{0, 0}) == CatalogOutcome{InvalidCommand{}});
    CHECK(shop.apply(RenumberChanges{0, change_number_max}) == CatalogOutcome{InvalidCommand{}});
    CHECK(shop.digest() == digest);
}

Update delivery(std::string key, std::int64_t copies) {
    return {ItemId{1}, copies, std::nullopt, {std::move(key), noon, std::nullopt}};
}

TEST_CASE("a repeated change with the same key is made once", "[shop][catalog][keys]") {
    CatalogState shop;
    open(shop);
    const CatalogOutcome first = shop.apply(delivery("delivery-4711", 5));
    shop.apply(Update{ItemId{1}, 100, 7});
    CHECK(shop.apply(delivery("delivery-4711", 5)) == first); // the original outcome
    CHECK(stock_of(shop, 1) == 110);

    const AddBook knots{{ItemId{0}, "Knots", "sea", 900, 2}, {"new-17", noon, {}}};
    const CatalogOutcome added = shop.apply(knots);
    CHECK(std::get<Updated>(added).book.id == ItemId{8});
    CHECK(shop.apply(knots) == added);
    CHECK(shop.size() == 8);
    shop.check_invariants();

    SECTION("refusals are remembered, too") {
        const CatalogOutcome refused = shop.apply(delivery("return", -1'000));
        REQUIRE(std::holds_alternative<UpdateRefused>(refused));
        shop.apply(Update{ItemId{1}, 5'000, {}});
        CHECK(shop.apply(delivery("return", -1'000)) == refused);

        Update unknown = delivery("unknown", 1);
        unknown.item = ItemId{9};
        const AddBook taken{{ItemId{1}, "Knots", "sea", 900, 2}, {"taken", noon, {}}};
        CHECK(shop.apply(unknown) == CatalogOutcome{UnknownItem{ItemId{9}}});
        CHECK(shop.apply(taken) == CatalogOutcome{IdTaken{}});
        shop.apply(AddBook{a_book(9)});
        CHECK(shop.apply(unknown) == CatalogOutcome{UnknownItem{ItemId{9}}});
        CHECK(shop.apply(taken) == CatalogOutcome{IdTaken{}});
    }
    SECTION("another request with the same key is refused") {
        const CatalogOutcome reused{KeyReused{}};
        CHECK(shop.apply(delivery("delivery-4711", 6)) == reused);
        CHECK(shop.apply(sell("delivery-4711", {{ItemId{1}, 1}})) == reused);
        CHECK(shop.apply(AddBook{a_book(0), {"delivery-4711", noon, {}}}) == reused);
        shop.apply(sell("cart", {{ItemId{1}, 1}}));
        CHECK(shop.apply(delivery("cart", 1)) == reused);
        CHECK(stock_of(shop, 1) == 109);
    }
    SECTION("the key can be reused after it was forgotten") {
        CHECK(shop.unconfirmed_count() == 0);
        test::forget_all(shop);
        CHECK(shop.apply(delivery("delivery-4711", 5)) != first);
        CHECK(stock_of(shop, 1) == 115);
    }
    SECTION("an invalid key is refused") {
        CHECK(shop.apply(delivery("two words", 5)) == CatalogOutcome{InvalidCommand{}});
        CHECK(stock_of(shop, 1) == 110);
    }
    shop.check_invariants();
}

TEST_CASE("a change can require a version", "[shop][catalog][version]") {
    CatalogState shop;
    open(shop);
    const auto sell_off = [&](std::string key, std::vector<std::uint64_t> versions) {
        return shop.apply(Update{ItemId{3}, {}, 1, {std::move(key), noon, std::move(versions)}});
    };
    const std::uint64_t read = shop.find(ItemId{3})->change_number;
    shop.apply(sell("k", {{ItemId{3}, 1}}));
    const std::uint64_t now = shop.find(ItemId{3})->change_number;
    CHECK(sell_off("", {read}) == CatalogOutcome{ConditionFailed{now}});
    CHECK(sell_off("", {}) == CatalogOutcome{ConditionFailed{now}});
    CHECK(sell_off("key", {read}) == CatalogOutcome{ConditionFailed{now}});
    CHECK(shop.outcome_count() == 1); // the sale: the client can retry with the same key
    const CatalogOutcome done = sell_off("key", {read, now});
    CHECK(std::get<Updated>(done).book.cost == 1);
    CHECK(sell_off("key", {now}) == done); // the key takes precedence
    CHECK(shop.apply(Update{ItemId{9}, 1, {}, {"", noon, std::vector<std::uint64_t>{1}}}) ==
          CatalogOutcome{UnknownItem{ItemId{9}}});
    shop.check_invariants();
}

TEST_CASE("the memory for keyed changes is limited", "[shop][catalog][keys][heavy]") {
    CatalogState shop;
    open(shop);
    const auto key = [](int i) {
        std::string text = std::to_string(i);
        return text + std::string(base::limits::idempotency_key_bytes_max - text.size(), 'k');
    };
    int made = 0;
    while (std::holds_alternative<Updated>(shop.apply(delivery(key(made), 1))))
        ++made;
    CHECK(made > 100'000);
    CHECK(stock_of(shop, 1) == 5 + made);
    CHECK(shop.apply(delivery("one-more", 1)) == CatalogOutcome{MemoryFull{}});
    CHECK(test::reached_limits(shop) == "change_keys ");
    CHECK(std::holds_alternative<Updated>(shop.apply(delivery("", 1)))); // changes without a key still work
    CHECK(std::holds_alternative<Updated>(shop.apply(delivery(key(0), 1))));
    CHECK(stock_of(shop, 1) == 5 + made + 1);
}

} // namespace
} // namespace bookstore::shop::catalog_state_test
