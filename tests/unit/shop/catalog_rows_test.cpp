#include <map>
#include <memory>
#include <set>
#include <stdexcept>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/hash.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::catalog_rows_test {
namespace {

constexpr std::uint8_t books = 0;
constexpr std::uint8_t sales = 1;
constexpr std::uint8_t confirmed_sales = 2;
constexpr std::uint8_t sold_keys = 3;
constexpr std::uint8_t outcomes = 4;
constexpr std::uint8_t shop_table = 5;

using base::Row;
using test::noon;
using test::noon_ms;

struct StoredShop {
    CatalogState state;
    test::StoredRows rows;

    StoredShop() {
        test::open(state);
        store();
    }
    void store() { rows.store(state); }
};

TEST_CASE("rows are readable for operators", "[shop][rows]") {
    StoredShop shop;
    shop.state.apply(Sell{"s", {{ItemId{2}, 2}, {ItemId{1}, 1}}, noon});
    shop.state.apply(Sell{"r", {{ItemId{2}, 1}, {ItemId{3}, 9}}, noon});
    shop.state.apply(Update{ItemId{2}, 10, 250});
    shop.store();

    CHECK(shop.rows.row(books, 2) == Row{2, "RPCs for Dummies", "ds", 250, 13, 2, 15, 10});
    CHECK(
        shop.rows.row(sales, 1) ==
        Row{1, "s", noon_ms, 500,
            "2 x 2 @ 200 RPCs for Dummies\n1 x 1 @ 100 How to get a good grade in 677 in 20 minutes a day"});
    CHECK(shop.rows.row(sold_keys, 1) == Row{1, static_cast<std::int64_t>(base::hash64("s"))});
    CHECK(shop.rows.row(outcomes, 1) == Row{1, "r", noon_ms, "refusal", "2 x 1\n3 x 9, 5 left"});
    CHECK(shop.rows.row(shop_table, "parts") == Row{"parts", 1});
    CHECK(shop.rows.row(shop_table, "open") == Row{"open", 1});
    CHECK(shop.rows.row(shop_table, "orders") == Row{"orders", 1});
    CHECK(shop.rows.row(shop_table, "outcomes") == Row{"outcomes", 1});
    CHECK(shop.rows.row(shop_table, "changes") == Row{"changes", 10});

    CHECK(shop.rows.size() == 7 + 3 + 5);
    shop.state.apply(ConfirmSales{{test::one_order(1)}});
    shop.store();
    CHECK(shop.rows.row(sales, 1).empty());
    CHECK(shop.rows.row(confirmed_sales, 1)[1] == base::Value{"s"});
    CHECK(shop.rows.size() == 7 + 3 + 5);
    test::forget_all(shop.state);
    shop.store();
    CHECK(shop.rows.size() == 7 + 5);
}

TEST_CASE("after HashKeys, new keys are stored as hashes, and old ones stay whole", "[shop][rows]") {
    StoredShop shop;
    const auto refuse = [&](const char* key) { return shop.state.apply(Sell{key, {{ItemId{3}, 9}}, noon}); };
    const CatalogOutcome refusal = refuse("old");
    shop.state.apply(HashKeys{});
    CHECK(refuse("new") == refusal);
    shop.state.apply(Update{ItemId{3}, 100, {}, {"delivery", noon, {}}});
    CHECK(refuse("old") == refusal);
    shop.store();

    const auto hashed = [](const char* key) { return "hash " + std::to_string(base::hash64(key)); };
    CHECK(shop.rows.row(outcomes, 2) == Row{2, hashed("new"), 1'699'999'200'000, "refusal", "3 x 9, 5 left"});
    CHECK(shop.rows.row(outcomes, 3)[1] == base::Value{hashed("delivery")});
    CHECK(shop.rows.row(outcomes, 3)[2] == base::Value{noon_ms});
    CHECK(shop.rows.row(outcomes, 4) == Row{4, "old", noon_ms, "refusal", "3 x 9, 5 left"});
    CHECK(shop.rows.row(shop_table, "hash_keys") == Row{"hash_keys", 1});
    shop.rows.load_into(shop.state);
    CHECK(shop.state.digest() == shop.rows.digest());
    CHECK(refuse("old") == refusal);
    CHECK(refuse("new") == refusal);
    CHECK(refuse("delivery") == CatalogOutcome{KeyReused{}});
    CHECK(std::holds_alternative<Sold>(refuse("third")));
}

TEST_CASE("take_changes() returns each row once", "[shop][rows]") {
    StoredShop shop;
    CHECK(shop.state.take_changes().empty());
    shop.state.apply(Update{ItemId{1}, 1'000, {}});
    for (int i = 0; i < 1'000; ++i)
        shop.state.apply(Sell{"k" + std::to_string(i), {{ItemId{1}, 1}}, noon});
    shop.state.apply(ConfirmSales{{{OrderNumber{1}, OrderNumber{900}}}});
    CHECK(shop.state.changed_rows() == 1'000 + 1'000 + 1);
    CHECK(shop.state.take_changes().size() == 1'000 + 1'000 + 1 + 2);
    CHECK(shop.state.changed_rows() == 0);

    shop.state.apply(Update{ItemId{1}, std::nullopt, std::nullopt});
    shop.state.apply(Sell{"k1", {{ItemId{1}, 1}}, noon});
    CHECK(shop.state.take_changes().empty());
}

TEST_CASE("a key that is forgotten and used again is stored with its last state", "[shop][rows]") {
    StoredShop shop;
    const auto refuse = [&] { shop.state.apply(Sell{"k", {{ItemId{1}, 9}}, noon}); };
    refuse();
    test::forget_all(shop.state);
    shop.store();
    CHECK(shop.rows.row(outcomes, 1).empty());

    refuse();
    shop.store();
    CHECK_FALSE(shop.rows.row(outcomes, 2).empty());
    test::forget_all(shop.state);
    shop.state.apply(Sell{"k", {{ItemId{1}, 1}}, noon});
    shop.store();
    CHECK(shop.rows.row(outcomes, 2).empty());
    CHECK_FALSE(shop.rows.row(sales, 1).empty());
}

TEST_CASE("numbers of forgotten outcomes are not reused", "[shop][rows]") {
    StoredShop shop;
    shop.state.apply(Sell{"a", {{ItemId{1}, 1}}, noon});
    shop.state.apply(Sell{"b", {{ItemId{1}, 9}}, noon});
    shop.state.apply(ConfirmSales{{test::one_order(1)}});
    test::forget_all(shop.state);
    shop.store();
    CatalogState reloaded;
    shop.rows.load_into(reloaded);
    CHECK(reloaded.digest() == shop.state.digest());
    for (CatalogState* state : {&shop.state, &reloaded}) {
        CHECK(std::get<Sold>(state->apply(Sell{"c", {{ItemId{1}, 1}}, noon})).number == OrderNumber{2});
        state->apply(Sell{"d", {{ItemId{1}, 9}}, noon});
        CHECK(state->last_outcome() == 2);
        state->check_invariants();
    }
    CHECK(reloaded.digest() == shop.state.digest());
}

TEST_CASE("a reloaded shop returns the same outcomes for known purchases", "[shop][rows]") {
    StoredShop shop;
    if (GENERATE(false, true)) shop.state.apply(HashKeys{});
    const std::string tricky = "2 x 3 @ 4, 5 left \\n \"quoted\" \xe4\xb8\xad ";
    shop.state.apply(AddBook{{ItemId{0}, tricky, "an odd, topic", 0, 5}});
    const std::string sold = encode(CatalogCommand{Sell{"s", {{ItemId{8}, 2}, {ItemId{1}, 1}}, noon}});
    const std::string refused = encode(CatalogCommand{Sell{"r", {{ItemId{8}, 9}, {ItemId{1}, 1}}, noon}});
    const std::string sold_outcome = shop.state.apply(sold);
    const std::string refused_outcome = shop.state.apply(refused);
    shop.store();

    CatalogState reloaded;
    reloaded.apply(AddBook{}); // old contents
    shop.rows.load_into(reloaded);
    CHECK(reloaded.take_changes().empty());
    CHECK(reloaded.open());
    CHECK(reloaded.digest() == shop.state.digest());
    CHECK(reloaded.apply(sold) == sold_outcome);
    CHECK(reloaded.apply(refused) == refused_outcome);
    CHECK(reloaded.apply(Sell{"s", {{ItemId{8}, 2}}, noon}) == CatalogOutcome{KeyReused{}});
    CHECK(reloaded.apply(Sell{"r", {{ItemId{8}, 9}}, noon}) == CatalogOutcome{KeyReused{}});
    CHECK(reloaded.unconfirmed(OrderNumber{1}, 10).size() == 1);
    CHECK(reloaded.digest() == reloaded.recompute_digest());
    reloaded.check_invariants();
}

TEST_CASE("a reloaded shop returns the same outcomes for known changes", "[shop][rows]") {
    StoredShop shop;
    if (GENERATE(false, true)) shop.state.apply(HashKeys{});
    const auto terms = [](const char* key) { return ChangeTerms{key, noon, std::nullopt}; };
    std::vector<std::pair<std::string, std::string>> answered;
    for (const CatalogCommand& command : std::vector<CatalogCommand>{
             Update{ItemId{3}, 2, 350, terms("delivery")}, Update{ItemId{3}, -100, {}, terms("refused")},
             Update{ItemId{99}, 1, {}, terms("unknown")},
             AddBook{{ItemId{0}, "Knots", "sea", 9, 2}, terms("new")},
             AddBook{{ItemId{1}, "Knots", "sea", 9, 2}, terms("taken")}}) {
        const std::string bytes = encode(command);
        answered.emplace_back(bytes, shop.state.apply(bytes));
    }
    shop.store();
    CHECK(std::get<std::string>(shop.rows.row(outcomes, 1)[3]) == "change");
    CHECK_THAT(std::get<std::string>(shop.rows.row(outcomes, 1)[4]),
               Catch::EndsWith(": 3 x 7 @ 350, version 8"));

    shop.state.apply(Update{ItemId{3}, 1, 1});
    shop.store();
    CatalogState reloaded;
    shop.rows.load_into(reloaded);
    CHECK(reloaded.digest() == shop.state.digest());
    for (const auto& [command, outcome] : answered)
        CHECK(reloaded.apply(command) == outcome);
    CHECK(reloaded.digest() == shop.state.digest());
    reloaded.check_invariants();
}

TEST_CASE("loading the first catalogue continues after a restart", "[shop][rows]") {
    CatalogState state;
    test::StoredRows rows;
    state.apply(LoadCatalog{0, false, {default_catalog()[0]}});
    rows.apply(state.take_changes());
    CatalogState reloaded;
    rows.load_into(reloaded);
    CHECK_FALSE(reloaded.open());
    CHECK(reloaded.next_part() == 1);
    CHECK(reloaded.digest() == state.digest());
}

TEST_CASE("an empty shop has the digest 0", "[shop][rows]") {
    CatalogState state;
    CHECK(state.digest() == 0);
    state.apply(LoadCatalog{0, true, default_catalog()});
    const std::uint64_t full = state.digest();
    CHECK(full != 0);
    state.clear();
    CHECK(state.digest() == 0);
    CHECK(state.size() == 0);
    CHECK(state.take_changes().empty());
    state.apply(LoadCatalog{0, true, default_catalog()});
    CHECK(state.digest() == full);
}

TEST_CASE("invalid rows are refused", "[shop][rows]") {
    CatalogState state;
    const auto refused = [&](std::uint8_t table, Row row) {
        CHECK_THROWS_AS(state.load(table, row), std::runtime_error);
    };
    refused(books, {1, "T", "ds", 1, 1, 0, 1});      // a column short
    refused(books, {"1", "T", "ds", 1, 1, 0, 1, 1}); // a text for an integer
    refused(books, {1, 2, "ds", 1, 1, 0, 1, 1});     // an integer for a text
    refused(books, {0, "T", "ds", 1, 1, 0, 1, 1});   // no id
    refused(books, {1, "T", "ds", 1, -1, 2, 1, 1});  // oversold
    refused(books, {1, "T", "ds", 1, 1, 1, 1, 1});   // received is not stock + sold
    refused(books, {1, "", "ds", 1, 1, 0, 1, 1});    // no title
    refused(books, {1, "T", "ds", 1, 1, 0, 1, 0});   // no change number
    refused(sales, {1, "a key", 1, 1, "1 x 1 @ 1 T"});
    refused(sales, {1, "k", 1, 1, "1 x 1, 0 left"});
    refused(sales, {1, "k", 1, 1, "01 x 1 @ 1 T"});
    refused(sales, {1, "k", 1, 1, "1 x 1 @ 1"});
    refused(sales, {1, "k", 1, 1, ""});
    refused(sales, {0, "k", 1, 1, "1 x 1 @ 1 T"}); // no number
    refused(outcomes, {1, "k", 0, "refusal", "1 x 1 @ 1 T"});
    refused(outcomes, {1, "k", 0, "refusal", "1 x 1, 0"});
    refused(outcomes, {1, "k", 0, "refusal", "1 x 1 of 1"});
    refused(outcomes, {1, "k", 0, "refusal", "1 x 99999999999999999999"});
    refused(outcomes, {1, "k", 0, "change", "request 7: 1 x 1 @ 1"});
    refused(outcomes, {1, "k", 0, "change", "request 7: 1 x 1 @ 1, version 01"});
    refused(outcomes, {1, "k", 0, "forgotten", ""});
    refused(outcomes, {1, "hash 07", 0, "refusal", "1 x 1, unknown"});
    refused(outcomes, {1, "hash ", 0, "refusal", "1 x 1, unknown"});
    refused(shop_table, {"hash_keys", 0});
    refused(shop_table, {"closed", 1});
    refused(shop_table, {"orders", 0});
    refused(shop_table, {"open", 0});
    refused(6, {1});
    CHECK(state.digest() == 0);

    CHECK_THROWS_WITH(state.load(books, {7, "T", "ds", 1, 1, 1, 1, 1}),
                      "table books, row 7: received is not stock + sold + reserved");
    state.load(books, {7, "T", "ds", 1, 1, 1, 2, 9});
    refused(books, {7, "T", "ds", 1, 1, 1, 2, 9}); // twice
    refused(shop_table, {"changes", 8});           // before the last there is
    state.load(sales, {4, "k", 1, 1, "7 x 1 @ 1 T"});
    refused(sales, {4, "l", 1, 1, "7 x 1 @ 1 T"}); // twice
    state.load(sold_keys, {4, 17});
    refused(sold_keys, {4, 18});
    refused(sold_keys, {5, 17});
    state.load(outcomes, {1, "hash 7", 0, "refusal", "1 x 1, unknown"});
    refused(outcomes, {2, "hash 7", 0, "change", "request 7: id taken"});
    refused(shop_table, {"orders", 3}); // before the last there is
}

/// Random commands. Few items and keys, so that they affect each other.
class Commands {
public:
    explicit Commands(std::uint64_t seed) : random_(seed) {}

    CatalogCommand next() {
        if (++now_ == hash_keys_at) return HashKeys{};
        switch (random_.below(12)) {
        case 0:
            return Update{item(), amount(), random_.below(2) == 0 ? std::optional(amount()) : std::nullopt,
                          terms()};
        case 1:
            return Update{item(), 1 + amount() % 8, std::nullopt, terms()};
        case 2:
            return AddBook{book(random_.below(3) == 0 ? item() : ItemId{0}), terms()};
        case 3:
            return ConfirmSales{{recorded(), recorded()}};
        case 4:
            return forget();
        case 5:
            return load();
        default:
            return sell();
        }
    }

private:
    ItemId item() { return ItemId{1 + random_.below(9)}; }
    std::string key() { return "key-" + std::to_string(random_.below(40)); }
    ChangeTerms terms() {
        ChangeTerms terms;
        if (random_.below(2) == 0) terms = {key(), base::WallTime{now_}, std::nullopt};
        if (random_.below(4) == 0)
            terms.expected = std::vector<std::uint64_t>{random_.below(50), random_.below(500)};
        return terms;
    }
    std::int64_t amount() { return static_cast<std::int64_t>(random_.below(40)) - 12; }
    /// One of two parts; the second may contain a book of the first.
    LoadCatalog load() {
        const std::uint64_t part = random_.below(2);
        const Book one{item(), "Loaded", "ds", 5, static_cast<std::int64_t>(random_.below(20))};
        return {part, part == 1 || random_.below(2) == 0, {one}};
    }
    OrderRange recorded() {
        const std::uint64_t first = random_.below(500);
        return {OrderNumber{first}, OrderNumber{first + random_.below(100)}};
    }
    CatalogCommand forget() {
        if (random_.below(2) == 0)
            return ForgetKeys{OrderNumber{random_.below(500)}, random_.below(500), random_.below(500)};
        return KeyAge{OrderNumber{random_.below(50)}, random_.below(50), random_.below(3)};
    }
    Book book(ItemId id) {
        const std::string topic = random_.below(2) == 0 ? "ds" : "gs";
        return {id, "Title " + std::to_string(random_.below(100)), topic, amount(), 3 + amount()};
    }
    Sell sell() {
        Sell sell{key(), {}, base::WallTime{now_}};
        for (std::uint64_t lines = 1 + random_.below(3); lines > 0; --lines)
            sell.lines.push_back({item(), 1 + static_cast<std::int64_t>(random_.below(3))});
        return sell;
    }

    base::Random random_;
    std::int64_t now_ = 1000;
    static constexpr std::int64_t hash_keys_at = 1'400;
};

/// Computes the expected stock from the outcomes.
class Ledger {
public:
    void note(const CatalogCommand& command, const CatalogOutcome& outcome) {
        const auto* updated = std::get_if<Updated>(&outcome);
        // A remembered outcome has an old change number.
        if (updated != nullptr && changes_.insert(updated->book.change_number).second) {
            const auto* update = std::get_if<Update>(&command);
            copies_[updated->book.id] += update ? update->delta.value_or(0) : updated->book.stock;
        }
        const auto* sell = std::get_if<Sell>(&command);
        const auto* sold = std::get_if<Sold>(&outcome);
        // A remembered outcome has the time of the first sale.
        if (sell == nullptr || sold == nullptr || sold->at != sell->at) return;
        for (const SoldLine& line : sold->lines) {
            copies_[line.item] -= line.quantity;
            sold_[line.item] += line.quantity;
        }
    }
    void note_loaded(const LoadCatalog& load) {
        for (const Book& book : load.books)
            copies_[book.id] += book.stock;
    }
    void check(const CatalogState& state) const {
        for (const StoredBook* book : state.page(std::nullopt, ItemId{0}, 1000)) {
            CHECK(copies_.at(book->id) == book->stock);
            CHECK((sold_.contains(book->id) ? sold_.at(book->id) : 0) == state.sold(book->id));
        }
    }

private:
    std::set<std::uint64_t> changes_;
    std::map<ItemId, std::int64_t> copies_;
    std::map<ItemId, std::int64_t> sold_;
};

TEST_CASE("replicas that apply the same commands agree, reloaded or not", "[shop][catalog][property]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 31));
    CAPTURE(seed);
    Commands commands(seed);
    base::Random random(seed);
    CatalogState steady;
    auto restarted = std::make_unique<CatalogState>();
    test::StoredRows rows;
    Ledger ledger;
    std::size_t kinds[std::variant_size_v<CatalogOutcome>] = {};

    for (std::uint64_t version = 1; version <= 1'200; ++version) {
        const CatalogCommand command = commands.next();
        const std::uint64_t parts = steady.next_part();
        const std::string outcome = steady.apply(encode(command));
        REQUIRE(restarted->apply(encode(command)) == outcome);
        REQUIRE(steady.digest() == restarted->digest());

        const CatalogOutcome decoded = decode_catalog_outcome(outcome).value();
        ++kinds[decoded.index()];
        ledger.note(command, decoded);
        if (steady.next_part() != parts) ledger.note_loaded(std::get<LoadCatalog>(command));

        if (random.below(7) == 0) rows.store(*restarted);
        if (random.below(40) == 0) {
            rows.store(*restarted);
            restarted = std::make_unique<CatalogState>();
            rows.load_into(*restarted);
            REQUIRE(steady.digest() == restarted->digest());
        }
        if (version % 50 == 0) {
            steady.check_invariants();
            restarted->check_invariants();
            ledger.check(steady);
        }
    }
    CHECK(steady.open());
    CHECK(kinds[CatalogOutcome(Sold{}).index()] > 0);
    CHECK(kinds[CatalogOutcome(OutOfStock{}).index()] > 0);
    CHECK(kinds[CatalogOutcome(KeyReused{}).index()] > 0);
}

TEST_CASE("HashKeys changes no outcome while memory suffices", "[shop][catalog][property]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 11));
    Commands commands(seed);
    CatalogState whole;
    CatalogState hashed;
    for (int i = 0; i < 1'200; ++i) {
        const CatalogCommand command = commands.next();
        const CatalogOutcome outcome = hashed.apply(command);
        if (!std::holds_alternative<HashKeys>(command)) REQUIRE(whole.apply(command) == outcome);
    }
    CHECK(hashed.hashes_keys());
}

TEST_CASE("damaged commands have the same effect on all replicas", "[shop][catalog][property]") {
    Commands commands(77);
    base::Random random(77);
    CatalogState one;
    CatalogState other;
    for (std::uint64_t version = 1; version <= 5'000; ++version) {
        std::string command = encode(commands.next());
        if (random.below(2) == 0)
            command[random.below(command.size())] ^= static_cast<char>(1 + random.below(255));
        if (one.feature_level_of(command))
            REQUIRE(one.apply(command) == other.apply(command));
        else
            REQUIRE_THROWS_AS(one.apply(command), base::UnknownCommand);
    }
    CHECK(one.digest() == other.digest());
    one.check_invariants();
}

} // namespace
} // namespace bookstore::shop::catalog_rows_test
