#include <bookstore/bookstorectl/offline/following.hpp>

#include <catch2/catch.hpp>

#include <bookstore/bookstorectl/offline/backup.hpp>
#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/restore.hpp>
#include <bookstore/bookstorectl/offline/verify.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include "unit/storage/files_fixture.hpp"

namespace bookstore::offline::following_test {
namespace {

using Catch::Contains;
using replication::LogPage;
using storage::test::read_file;
using storage::test::TemporaryFolder;
using storage::test::write_file;

/// A shop with one set. The orders of its backup are ahead of the catalog, unless it `begins_empty`.
struct FollowedShop {
    explicit FollowedShop(base::WallTime opened = base::WallTime{1}, bool begins_empty = false) {
        catalog.apply(shop::LoadCatalog{0, true, {{shop::ItemId{1}, "A title", "ds", 100, 50'000}}});
        catalog.apply(shop::StartJournal{opened});
        BackupWriter out(set.backup());
        BackupSummary summary;
        summary.catalog = save("catalog", catalog, out);
        if (!begins_empty) sell();
        summary.order = save("order", orders, out);
        out.finish(summary);
        log.emplace(set.log(), point(), base::WallTime{1});
    }

    BackupPart save(const char* group, base::StateMachine& machine, BackupWriter& out) const {
        const TemporaryFolder place;
        const auto state = storage::open_sqlite_state(place.string(), machine.tables());
        state->apply(machine.take_changes(), {version, 1}, machine.digest());
        const auto copy =
            storage::copy_sqlite_state(place.string(), machine.tables(), 1, place.path() / "copy", [] {
                return true;
            }).value();
        out.append(group, read_file(place.path() / "copy"));
        return {0, version, 1, copy.rows, copy.digest, copy.bytes};
    }

    replication::LogPoint point() const { return {77, version, 1, orders.digest()}; }

    LogPage sell(int count = 1) {
        LogPage page{point(), {}};
        for (; count > 0; --count) {
            catalog.apply(
                shop::Sell{"key" + std::to_string(++version), {{shop::ItemId{1}, 1}}, base::WallTime{7}});
            const std::string command =
                shop::encode(shop::FollowJournal{catalog.waiting_entries(orders.cursor().number), {}});
            orders.apply(command);
            catalog.apply(shop::ConfirmJournal{orders.cursor()});
            page.commands.add(command);
        }
        page.to = point();
        return page;
    }

    /// Returns the size of the log.
    std::size_t append(const LogPage& page) {
        log->append(page, base::WallTime{2});
        return std::filesystem::file_size(set.log());
    }

    LogEnd read_as(const std::string& bytes) const {
        std::filesystem::remove(set.log());
        write_file(set.log(), bytes);
        CommandLogReader reader(set.log());
        while (reader.next()) {
        }
        return reader.end();
    }

    Restored restore(bool until_damage = false) const {
        const TemporaryFolder place;
        auto restored = restore_backup(set.folder, place.path(),
                                       {.group = "order", .slots = 1, .until_damage = until_damage});
        CHECK_FALSE(verify_directory(place.path()).damaged());
        return restored;
    }

    void add_to(FollowingFolder& sets, const std::string& day) const {
        const ScratchFolder scratch(sets.path());
        std::filesystem::copy(set.folder, scratch.path());
        sets.add({scratch.path()}, day);
    }

    TemporaryFolder folder;
    BackupSet set{folder.path()};
    shop::CatalogState catalog;
    shop::OrderState orders;
    std::uint64_t version = 1;
    std::optional<CommandLog> log;
};

TEST_CASE("a set is restored to the state after its last command", "[offline][following]") {
    FollowedShop followed;
    CHECK(followed.restore().digest == followed.orders.digest());
    for (const int count : {1, 2'000, 1}) // more rows than one transaction takes
        followed.append(followed.sell(count));
    const Restored restored = followed.restore();
    CHECK(restored.digest == followed.orders.digest());
    CHECK(restored.version == followed.version);
    CHECK(restored.loss.empty());
}

TEST_CASE("a torn end loses only the last record, and other damage is named", "[offline][following]") {
    FollowedShop followed;
    const std::size_t first_end = followed.append(followed.sell());
    const auto after_first = followed.point();
    const std::size_t second_end = followed.append(followed.sell());
    const LogPage last = followed.sell();
    followed.append(last);
    const std::string whole = read_file(followed.set.log());

    for (std::size_t at = 0; at < whole.size(); ++at) {
        CAPTURE(at);
        std::string changed = whole;
        changed[at] ^= 0x10;
        if (at < second_end) {
            CHECK_THROWS_AS(followed.read_as(changed), DamagedLog);
            continue;
        }
        for (const std::string& torn : {changed, whole.substr(0, at)}) {
            const LogEnd end = followed.read_as(torn);
            CHECK(end.point.matches(last.from));
            CHECK(end.torn_bytes == torn.size() - second_end);
        }
    }

    followed.read_as(whole.substr(0, second_end) + std::string(4'096, '\0'));
    CHECK_THAT(followed.restore().loss, Contains("4096 bytes"));
    CommandLog(followed.set.log()).append(last, base::WallTime{2});
    CHECK(read_file(followed.set.log()) == whole);

    CHECK_THROWS_AS(followed.read_as(whole + std::string(5 * LogPage::bytes_max, '\0')), DamagedLog);
    CHECK_THROWS_WITH(followed.read_as(whole.substr(0, first_end) + whole.substr(second_end)),
                      Contains("damaged at byte " + std::to_string(first_end)));
    CHECK(verify_sets(followed.set.folder).damaged());
    CHECK_THROWS_AS(followed.restore(), DamagedLog);
    CHECK(followed.restore(true).digest == after_first.digest);
}

TEST_CASE("a log with right checksums and wrong contents is not restored", "[offline][following]") {
    FollowedShop followed;
    LogPage page = followed.sell();
    SECTION("a lost command") {
        page.commands = {};
        followed.append(page);
        CHECK_THROWS_WITH(followed.restore(true), Contains("digest"));
    }
    SECTION("an unknown command") {
        page.commands.add("\x7f");
        followed.append(page);
        CHECK_THROWS_WITH(followed.restore(true), Contains("upgrade"));
    }
    SECTION("another backup's log") {
        followed.read_as(read_file(FollowedShop(base::WallTime{2}).set.log()));
        CHECK_THROWS_WITH(followed.restore(), Contains("another backup"));
    }
    SECTION("no log") {
        std::filesystem::remove(followed.set.log());
        CHECK_THROWS_WITH(followed.restore(), Contains("is missing"));
    }
    SECTION("a page that no reader would take") {
        page.commands.add(std::string(4 * LogPage::bytes_max, 'x'));
        CHECK_THROWS_WITH(followed.append(page), Contains("too large"));
    }
}

TEST_CASE("a folder keeps the last days of one shop, whatever the clock says", "[offline][following]") {
    const TemporaryFolder folder;
    std::filesystem::create_directory(folder.path() / "backup.partial-killed");
    FollowingFolder sets(folder.path());
    CHECK_FALSE(exists(folder.path() / "backup.partial-killed"));
    FollowedShop followed(base::WallTime{1}, true);
    followed.append(followed.sell());
    for (const char* day : {"2099-01-01", "2026-01-01"})
        followed.add_to(sets, day);
    for (const bool empty : {false, true})
        CHECK_THROWS_AS(FollowedShop(base::WallTime{2}, empty).add_to(sets, "2026-01-02"), AnotherShop);

    const FollowedShop later;
    for (std::size_t count = 0; count <= FollowingFolder::sets_per_day_max; ++count)
        later.add_to(sets, "2026-03-01");
    std::vector<std::string> removed;
    for (const BackupSet& set : sets.remove_old(2))
        removed.push_back(set.folder.filename());
    CHECK(removed == std::vector<std::string>{"000003-2026-03-01", "000001-2099-01-01"});
    CHECK(find_sets(folder.path()).size() == FollowingFolder::sets_per_day_max + 1);
}

TEST_CASE("a set with changes that the shop has lost stays, and is not passed over", "[offline][following]") {
    const TemporaryFolder folder;
    FollowingFolder sets(folder.path());
    FollowedShop longer;
    longer.append(longer.sell());
    longer.add_to(sets, "2026-01-01");
    const FollowedShop set_back;
    for (const char* day : {"2026-01-02", "2026-01-03"})
        set_back.add_to(sets, day);
    CHECK(sets.remove_old(1).size() == 1);
    CHECK_THROWS_WITH(choose_backup(folder.path(), {}), Contains("000001-2026-01-01: has changes"));
    const auto first = folder.path() / "000001-2026-01-01";
    CHECK(choose_backup(first, {}) == first);
    std::filesystem::remove_all(first);
    CHECK(choose_backup(folder.path(), {}).filename() == "000003-2026-01-03");
}

} // namespace
} // namespace bookstore::offline::following_test
