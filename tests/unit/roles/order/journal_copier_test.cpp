#include "unit/roles/shop_cluster.hpp"

#include "roles/link/shop_link.hpp"
#include "support/catch_result.hpp"

namespace bookstore::roles::journal_copier_test {
namespace {

using base::Errc;
using cluster::Role;
using Numbers = std::vector<std::uint64_t>;

struct JournalShop : ShopCluster {
    explicit JournalShop(unsigned orders = 1, base::Duration retention = std::chrono::hours(24))
        : ShopCluster(1, orders, retention) {
        REQUIRE(run_until_ready());
    }

    PurchaseAnswer sell(const std::string& key, std::uint64_t item, std::int64_t copies = 1) {
        return buy(0, key, {{shop::ItemId{item}, copies}}).value();
    }

    base::result<ReadJournalAnswer> read(ReadJournal request, unsigned replica = 0) {
        return call(endpoint(Role::order, replica), method::read_journal, request);
    }

    Numbers numbers(const ReadJournal& request) {
        Numbers found;
        for (const auto answer = read(request).value(); const ShownEntry& entry : answer.entries)
            found.push_back(number(entry.number));
        return found;
    }

    base::result<FindOrderAnswer> order(std::uint64_t number, unsigned replica = 0) {
        return call(endpoint(Role::order, replica), method::find_order, FindOrderRequest{number});
    }
};

TEST_CASE("a read at any replica has the purchase that was just answered", "[roles][journal]") {
    JournalShop shop(3);
    shop.scheduler.run_for(base::seconds(1)); // a new leader first sends the catalog its rules
    for (unsigned replica = 0; replica < 3; ++replica) {
        const auto bought = shop.sell("k" + std::to_string(replica), 1).order;
        const auto began = shop.scheduler.now();
        CHECK(shop.order(number(bought.number), replica).value().order == bought);
        CHECK(shop.scheduler.now() - began < base::milliseconds(20)); // entries do not gather meanwhile
        shop.sell("l" + std::to_string(replica), 2);
        CHECK(number(shop.read({{}, 100}, replica).value().last) == 9 + 2 * replica);
    }
}

TEST_CASE("entries are selected alike from memory and from the disk", "[roles][journal]") {
    JournalShop shop;
    shop.sell("a", 1);
    shop.sell("b", 2);
    shop.scheduler.run_for(base::seconds(GENERATE(0, 5)));
    shop.sell("c", 1);
    shop.scheduler.run_for(base::seconds(GENERATE(0, 5)));
    CHECK(shop.numbers({shop::EntryNumber{6}, 3}) == Numbers{7, 8, 9});
    CHECK(shop.numbers({{}, 100, shop::ItemId{1}}) == Numbers{1, 8, 10});
    CHECK(shop.numbers({shop::EntryNumber{1}, 1, shop::ItemId{1}}) == Numbers{8});
    CHECK(shop.numbers({{}, 100, {}, shop::OrderNumber{2}}) == Numbers{9});
    CHECK(shop.numbers({{}, 100, shop::ItemId{1}, shop::OrderNumber{2}}).empty());
    CHECK(number(shop.read({{}, 2, shop::ItemId{1}}).value().next) == 8);
    CHECK(number(shop.read({{}, 2, shop::ItemId{3}}).value().next) == 10);
    CHECK(shop.read({{}, ReadJournal::limit_max + 1}).error() == Errc::invalid_argument);
}

TEST_CASE("a page of large entries ends early, and the next one continues it", "[roles][journal][limits]") {
    JournalShop shop;
    replication::PackedStrings books;
    for (int i = 0; i < 900; ++i)
        books.add(encode(shop::CatalogCommand{shop::AddBook{{{}, std::string(500, 't'), "ds", 1, 1}}}));
    REQUIRE(shop.propose_to_catalog(books));
    const auto first = shop.read({{}, 1'000}).value();
    CHECK(first.entries.size() < 900);
    CHECK(first.next == first.entries.back().number);
    CHECK(shop.numbers({first.next, 1}) == Numbers{first.entries.size() + 1});
}

TEST_CASE("without the catalog, stored orders are read, and nothing is said of others", "[roles][journal]") {
    JournalShop shop;
    shop.sell("a", 1);
    REQUIRE(shop.order(1).value().order);
    shop.cut_off(Role::catalog, 0);
    CHECK(shop.order(1).value().order);
    CHECK_FALSE(shop.order(2));
    CHECK_FALSE(shop.read({{}, 100}));
}

TEST_CASE("an order group that is behind fetches the entries again", "[roles][journal]") {
    JournalShop shop;
    const auto earlier = shop.disks_of(Role::order, 0);
    const auto bought = shop.sell("a", 1).order;
    shop.scheduler.run_for(base::seconds(5));
    shop.restart(Role::order, 0, &earlier);
    CHECK(shop.order(1).value().order == bought);
    CHECK(shop.numbers({shop::EntryNumber{6}, 100}) == Numbers{7, 8});
}

TEST_CASE("after a gap the journal continues with shop.restored, and keeps every order it can",
          "[roles][journal]") {
    JournalShop shop(1, base::seconds(20));
    shop.scheduler.run_for(base::seconds(1));
    const auto earlier = shop.disks_of(Role::order, 0);
    shop.sell("expires", 1);
    shop.scheduler.run_for(base::seconds(30));
    const auto bought = shop.sell("stays", 2).order;
    shop.scheduler.run_for(base::seconds(5));
    shop.restart(Role::order, 0, &earlier);

    CHECK(shop.order(2).value().order == bought);
    CHECK_FALSE(shop.order(1).value().order);
    const auto entries = shop.read({shop::EntryNumber{7}, 100}).value().entries;
    REQUIRE(entries.size() == 8);
    CHECK(entries[0].kept == shop::EntryNumber{7});
    CHECK(number(entries[0].number) > 1'000'000);
    CHECK_THAT(entries[1].json, Catch::Contains(R"("stock.opened","stock":[{"item":1,"delta":-1}])"));
}

TEST_CASE("a catalog that is behind sells nothing that the order group knows as sold", "[roles][journal]") {
    JournalShop shop;
    const auto earlier = shop.disks_of(Role::catalog, 0);
    replication::PackedStrings commands; // more than one page
    for (int i = 0; i < 1'200; ++i)
        commands.add(encode(shop::CatalogCommand{shop::Update{shop::ItemId{2}, 1, std::nullopt}}));
    REQUIRE(shop.propose_to_catalog(commands));
    const auto bought = shop.sell("all", 1, 5).order;
    REQUIRE(shop.order(1).value().order);

    shop.cut_off(Role::order, 0);
    shop.restart(Role::catalog, 0, &earlier);
    REQUIRE(shop.propose_to_catalog({encode(shop::CatalogCommand{shop::RenumberChanges{7, 100'000}})}));
    shop.reconnect(Role::order, 0);
    REQUIRE(shop.run_until_ready());
    CHECK(shop.sell("more", 1).result == PurchaseAnswer::Result::out_of_stock);
    CHECK(shop.sell("all", 1, 5).order == bought);
    CHECK(shop.sell("delivered", 2, 1'205).result == PurchaseAnswer::Result::bought);
    const auto entries = shop.read({shop::EntryNumber{1'208}, 100}).value().entries;
    REQUIRE(entries.size() == 2);
    CHECK(entries[0].kept == shop::EntryNumber{1'208});
}

TEST_CASE("a catalog takes nothing over from a disk that has lost a row", "[roles][journal]") {
    JournalShop shop;
    shop.scheduler.run_for(base::seconds(1));
    const auto earlier = shop.disks_of(Role::catalog, 0);
    shop.sell("a", 1);
    shop.sell("b", 1);
    shop.scheduler.run_for(base::seconds(5));
    using shop::OrderState;
    const auto lost =
        GENERATE(std::pair(OrderState::journal_table, 7), std::pair(OrderState::journal_table, 8),
                 std::pair(OrderState::orders_table, 1));
    auto row = shop.stored_orders(0).written.rows.extract({lost.first, lost.second});
    REQUIRE_FALSE(row.empty());

    shop.cut_off(Role::order, 0);
    shop.restart(Role::catalog, 0, &earlier);
    REQUIRE(shop.propose_to_catalog({encode(shop::CatalogCommand{shop::RenumberChanges{7, 100'000}})}));
    shop.reconnect(Role::order, 0);
    CHECK_FALSE(shop.run_until_ready());
    shop.stored_orders(0).written.rows.insert(std::move(row));
    REQUIRE(shop.run_until_ready());
    CHECK(shop.sell("c", 1, 4).result == PurchaseAnswer::Result::out_of_stock);
}

std::string command_of_level_15() {
    shop::SwitchRules rules;
    rules.level_15 = true;
    return shop::encode(shop::CatalogCommand(rules));
}

TEST_CASE("a leader refuses what its group cannot decode", "[roles][levels]") {
    ShopCluster shop(1, 1, std::chrono::hours(24), 14);
    REQUIRE(shop.run_until_ready());
    for (const std::string& command : {std::string("\x7f"), std::string("\x02\x01"), command_of_level_15()})
        CHECK(shop.propose_to_catalog({command}).error() == Errc::invalid_argument);
    CHECK(shop.buy(0, "k", {{shop::ItemId{1}, 5}}).value().result == PurchaseAnswer::Result::bought);
}

TEST_CASE("a replica stops at a command in its log that it cannot decode", "[roles][levels]") {
    JournalShop shop;
    shop.sell("a", 1);
    auto damaged = shop.disks_of(Role::catalog, 0);
    auto& log = damaged.at("catalog").log.content.entries;
    auto entry = *std::ranges::find_if(log.rbegin(), log.rend(), [](const auto& logged) {
        return logged.kind == static_cast<std::uint8_t>(consensus::EntryKind::command);
    });
    const replication::PackedStrings unknown{"\x7f"};
    entry.index = log.back().index + 1;
    entry.payload = std::make_shared<const std::string>(replication::PackedStrings::join({&unknown}));
    log.push_back(entry);
    shop.start_again(Role::catalog, 0, &damaged);
    shop.scheduler.run_for(base::seconds(5));
    CHECK_THAT(shop.node(Role::catalog, 0).readiness().reason,
               Catch::StartsWith("failed") && Catch::Contains("log entry " + std::to_string(entry.index) +
                                                              ": cannot decode a command of kind 127"));
}

TEST_CASE("a change is not sent to a group below the feature level of its command", "[roles][levels]") {
    JournalShop shop;
    base::Random random(1);
    base::Metrics metrics;
    const cluster::Config config;
    const NodeContext context{config,     shop.scheduler.executor(), shop.scheduler, random, metrics,
                              shop.client};
    ShopLink link(context, nullptr, [] { return 13U; });
    CHECK(link.missing_level(command_of_level_15()) == 15);
    const auto decided = test::begin(
        shop.scheduler,
        link.decide(command_of_level_15(), shop.scheduler.now() + base::seconds(1), cluster::Repeat::always));
    REQUIRE(shop.scheduler.run_until([&] { return decided->has_value(); }, base::seconds(1)));
    CHECK((*decided)->error() == Errc::not_ready);
}

} // namespace
} // namespace bookstore::roles::journal_copier_test
