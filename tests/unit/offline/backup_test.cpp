#include <bookstore/bookstorectl/offline/backup.hpp>
#include <bookstore/bookstorectl/offline/restore.hpp>

#include <atomic>

#include <catch2/catch.hpp>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/recover.hpp>
#include <bookstore/bookstorectl/offline/verify.hpp>
#include <bookstore/raft/storage/corruption.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "unit/storage/faulty_disk.hpp"
#include "unit/storage/files_fixture.hpp"

namespace {
std::atomic<int> data_syncs = 0;
} // namespace

/// Replaces the C library's function, to count the syncs that do not pass through SQLite.
extern "C" int fdatasync(int fd) {
    ++data_syncs;
    return static_cast<int>(::syscall(SYS_fdatasync, fd));
}

namespace bookstore::offline::backup_test {
namespace {

using Catch::Contains;
using storage::test::read_file;
using storage::test::TemporaryFolder;
using storage::test::write_file;

constexpr shop::ItemId item{1};

/// A shop with a confirmed sale whose order is lost, an order that is not confirmed, a sale without order,
/// and an order that was made after the catalog's part.
struct SavedShop {
    SavedShop() {
        catalog.apply(shop::LoadCatalog{0, true, {{item, "A title", "ds", 100, 50}}});
        for (const char* key : {"confirmed", "recorded", "sold"})
            catalog.apply(shop::Sell{key, {{item, 2}}, base::WallTime{7}});
        for (const std::uint64_t number : {2u, 4u})
            orders.apply(shop::RecordOrder{{shop::OrderNumber{number},
                                            "k" + std::to_string(number),
                                            base::WallTime{7},
                                            {{item, "A title", 2, 100}},
                                            200}});
        catalog.apply(shop::ConfirmSales{{{shop::OrderNumber{1}, shop::OrderNumber{1}}}});
    }

    BackupPart append(const char* group, base::StateMachine& machine, storage::StateStore::Position position,
                      BackupWriter& out) {
        const TemporaryFolder folder;
        const auto state = storage::open_sqlite_state(folder.string(), machine.tables());
        state->apply(machine.take_changes(), position, machine.digest());
        const auto file = folder.path() / "copy";
        const auto summary =
            storage::copy_sqlite_state(folder.string(), machine.tables(), 1, file, [] { return true; });
        REQUIRE(summary);
        out.append(group, read_file(file));
        return {2, position.index, position.term, summary->rows, summary->digest, summary->bytes};
    }

    BackupContents write(const std::filesystem::path& file) {
        BackupWriter out(file);
        BackupSummary summary;
        summary.at = base::WallTime{1'000};
        summary.catalog = append("catalog", catalog, {90, 5}, out);
        summary.order = append("order", orders, {30, 4}, out);
        return out.finish(summary);
    }

    shop::CatalogState catalog;
    shop::OrderState orders;
};

std::string query(const std::filesystem::path& state, const char* sql) {
    return storage::test::Shell(state / "state.db").run(sql);
}

/// Makes four entries.
void pay_and_dispute(shop::CatalogState& catalog, shop::OrderState& orders) {
    const base::WallTime at{7};
    const auto stored = orders.apply(shop::StoreCustomer{1, {"A Reader", "reader@example.org"}, at});
    shop::Reserve reserve{"paid", {{item, 1}}};
    reserve.checkout = {"stripe", "pickup", {}, "EUR", "u", std::get<shop::CustomerStored>(stored).id, 1'800};
    auto checkout = std::get<shop::Reserved>(catalog.apply(reserve)).reservation;
    checkout.session = "cs";
    catalog.apply(shop::ChangeReservation::of(shop::ChangeReservation::Action::open_session, checkout, {}));
    const auto paid = catalog.apply(shop::ConfirmPayment{checkout.id, {item}, "cs", "pi", 100, "EUR"});
    shop::ChangeOrder dispute{shop::ChangeOrder::Action::note_dispute,
                              std::get<shop::Reserved>(paid).reservation.order, "under_review"};
    dispute.known = shop::OrderView::of(shop::Order{dispute.order, "paid", at, checkout.lines, 100});
    REQUIRE(std::holds_alternative<shop::OrderChanged>(catalog.apply(dispute)));
}

TEST_CASE("a restore keeps every table, and the orders that are newer than the catalog",
          "[offline][backup]") {
    const TemporaryFolder folder;
    SavedShop saved;
    const auto follow = [](const shop::CatalogState& catalog, shop::OrderState& orders) {
        orders.apply(shop::FollowJournal{catalog.waiting_entries(orders.cursor().number), {}});
    };
    const auto trade = [&](shop::CatalogState& catalog, shop::OrderState& orders) {
        catalog.apply(shop::LoadCatalog{0, true, {{item, "A title", "ds", 100, 50}}});
        catalog.apply(shop::StartJournal{});
        catalog.apply(shop::Sell{"kept", {{item, 2}}, base::WallTime{7}});
        pay_and_dispute(catalog, orders);
        shop::SaveSettings save;
        save.settings.name = "Saved";
        catalog.apply(save);
        follow(catalog, orders);
        orders.apply(shop::AdvanceFollower{"mail", orders.cursor().number});
        orders.apply(shop::NoteStripeAccount{"refused", base::WallTime{9'000'000}}); // and a mail about it
        shop::ChangeMails retry{shop::ChangeMails::Action::retry};
        retry.key_hash = 1;
        orders.apply(retry);
        orders.apply(shop::StoreImage{"\xff\xd8\xff", UINT64_MAX});
    };
    saved.catalog.clear();
    saved.orders.clear();
    shop::OrderState earlier;
    trade(saved.catalog, earlier);
    shop::CatalogState later;
    trade(later, saved.orders);
    later.apply(shop::Sell{"later", {{item, 3}}, base::WallTime{8}});
    follow(later, saved.orders);
    CHECK(saved.write(folder.path() / "backup").orders == 3);

    CHECK(restore_backup(folder.path() / "backup", folder.path() / "order", {"order", 0, 1}).digest ==
          saved.orders.digest());
    CHECK_FALSE(verify_directory(folder.path() / "order").damaged());
    // A new table fails here until this test fills it.
    for (const base::Table& table : earlier.tables())
        CHECK(query(folder.path() / "order/order",
                    ("SELECT count(*) > 0 FROM " + std::string(table.name)).c_str()) == "1\n");
    restore_backup(folder.path() / "backup", folder.path() / "catalog", {"catalog", 0, 1});
    CHECK(query(folder.path() / "catalog/catalog", "SELECT count(*) FROM waiting_entries") == "7\n");
}

} // namespace

TEST_CASE("a backup reports its contents and is never overwritten", "[offline][backup]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop shop;
    const auto written = shop.write(file);
    CHECK(written.books == 1);
    CHECK(written.orders == 2);
    CHECK(written.unrecorded == 1);
    CHECK(verify_backup(file).summary.catalog.version == 90);
    CHECK_THROWS_WITH(BackupWriter(file), Contains("exists"));
}

TEST_CASE("of two backups into one file the first to finish stays", "[offline][backup]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / std::string(255, 'x');
    {
        SavedShop shop;
        BackupWriter slow(file);
        BackupSummary summary;
        summary.catalog = shop.append("catalog", shop.catalog, {91, 5}, slow);
        SavedShop().write(file);
        summary.order = shop.append("order", shop.orders, {31, 4}, slow);
        CHECK_THROWS_WITH(slow.finish(summary), Contains("never overwritten"));
    }
    CHECK(verify_backup(file).summary.catalog.version == 90);
    CHECK(std::distance(std::filesystem::directory_iterator(folder.path()), {}) == 1);
}

TEST_CASE("a file that is no backup of this format is not called damaged", "[offline][backup]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    const auto refusal = [](const std::filesystem::path& path) -> std::string {
        try {
            verify_backup(path);
            return "none";
        } catch (const UnreadableBackup& refused) {
            return refused.what();
        }
    };
    CHECK_THAT(refusal(file), Contains("No such file"));
    CHECK_THAT(refusal(folder.path()), Contains("Is a directory"));

    SavedShop().write(file);
    const std::string whole = read_file(file);
    storage::test::Shell(file).run("PRAGMA user_version = 99");
    CHECK_THAT(refusal(file), Contains("newer program"));
    storage::test::Shell(file).run("DROP TABLE backup");
    CHECK_THAT(refusal(file), Contains("not a backup"));
    write_file(file, whole.substr(0, whole.size() / 2));
    CHECK_THROWS_WITH(verify_backup(file), Contains("damaged: cut short"));

    const std::vector<std::pair<std::string, std::string>> others{
        {"", "is empty"},
        {"id,title\n", "not a backup"},
        {"bkstbkup" + whole, "bookstorectl upgrade --to=FILE SOURCE..."},
        {"\x1f\x8b\x08", "gzip -dc"},
        {"\xfd\x37zXZ", "xz -dc"},
        {"\x28\xb5\x2f\xfd", "zstd -dc"},
        {"BZh9", "bzip2 -dc"},
        {"\x04\x22\x4d\x18", "lz4 -dc"},
        {"PK\x03\x04", "zip archive"},
        {std::string(257, 'x') + "ustar", "tar archive"}};
    for (const auto& [bytes, cause] : others) {
        write_file(file, bytes);
        CHECK_THAT(refusal(file), Contains(cause));
        CHECK_THROWS_WITH(restore_backup(file, folder.path() / "data", {"order", 0, 3}), Contains(cause));
    }
    CHECK_FALSE(std::filesystem::exists(folder.path() / "data"));
}

TEST_CASE("an unfinished backup leaves no file", "[offline][backup]") {
    const TemporaryFolder folder;
    {
        BackupWriter out(folder.path() / "shop.backup");
        out.append("order", "bytes");
    }
    CHECK(std::filesystem::is_empty(folder.path()));
    {
        BackupWriter out(folder.path() / "shop.backup");
        out.append("order", "no snapshots");
        CHECK_THROWS(out.finish({}));
    }
    CHECK(std::filesystem::is_empty(folder.path()));
}

TEST_CASE("sqlite3 opens a backup", "[offline][backup]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    storage::test::Shell shell(file);
    CHECK(shell.run("SELECT title FROM books") == "A title\n");
    CHECK(shell.run("SELECT count(*) FROM sales JOIN orders USING(number)") == "1\n");
    CHECK(shell.run("SELECT part, version, term FROM backup ORDER BY 1") == "catalog|90|5\norder|30|4\n");
    CHECK(shell.run("PRAGMA integrity_check") == "ok\n");
}

TEST_CASE("a changed backup is refused", "[offline][backup]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    const auto* const change =
        GENERATE("UPDATE books SET stock = stock + 1", "DELETE FROM orders", "DELETE FROM backup",
                 "UPDATE backup SET version = version + 1", "DROP TABLE sales", "DROP TABLE backup");
    CAPTURE(change);
    storage::test::Shell(file).run(change);
    CHECK_THROWS_AS(verify_backup(file), std::runtime_error);
}

TEST_CASE("the refusal of a changed row names the backup", "[offline][backup]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    const auto* const change = GENERATE("UPDATE books SET title = 'x'", "UPDATE orders SET key = 'x'");
    CAPTURE(change);
    storage::test::Shell(file).run(change);
    CHECK_THROWS_WITH(verify_backup(file), Catch::Contains("shop.backup: "));
}

TEST_CASE("a value whose stored type has changed is restored as it was checked", "[offline][restore]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    storage::test::Shell(file).run(
        "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, ') STRICT', ')')");
    storage::test::Shell(file).run("UPDATE books SET title = CAST(title AS BLOB)");
    restore_backup(file, folder.path() / "c", {"catalog", 0, 1});
    CHECK(query(folder.path() / "c/catalog", "SELECT title, typeof(title) FROM books") == "A title|text\n");
}

TEST_CASE("the second group of a checked backup has the same digest", "[offline][restore]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    RestoreTarget target{"order", 0, 1};
    const auto digest = restore_backup(file, folder.path() / "first", target).digest;
    target.is_checked = true;
    CHECK(restore_backup(file, folder.path() / "second", target).digest == digest);
}

TEST_CASE("a flipped bit in a backup is found or changes nothing that is restored",
          "[offline][backup][heavy]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    const auto written = SavedShop().write(file);
    const std::string whole = read_file(file);
    unsigned found = 0;
    for (std::size_t at = 0; at < whole.size(); at += 5) {
        std::string flipped = whole;
        flipped[at] = static_cast<char>(flipped[at] ^ (1 << (at % 8)));
        write_file(file, flipped);
        INFO("byte " << at);
        try {
            const auto read = verify_backup(file); // the rows add up
            CHECK(read.summary.catalog.digest == written.summary.catalog.digest);
            CHECK(read.summary.order.digest == written.summary.order.digest);
            CHECK(read.unrecorded == written.unrecorded);
        } catch (const std::runtime_error&) {
            ++found;
        }
    }
    CHECK(found > 0);
    for (std::size_t size = 0; size < whole.size(); size += 101) {
        write_file(file, whole.substr(0, size));
        CHECK_THROWS_AS(verify_backup(file), std::runtime_error);
    }
}

TEST_CASE("each group is restored as one replica; without a journal, later orders are left out",
          "[offline][restore]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    const auto catalog = restore_backup(file, folder.path() / "c", {"catalog", 1, 3});
    CHECK(catalog.version == 90);
    CHECK(catalog.generation == 3);
    CHECK(catalog.unrecorded == 1);
    CHECK_FALSE(verify_directory(folder.path() / "c").damaged());
    CHECK(query(folder.path() / "c/catalog", "SELECT number, key FROM sales") == "2|recorded\n3|sold\n");
    CHECK(query(folder.path() / "c/catalog", "SELECT value FROM shop WHERE name = 'open'") == "2\n");

    const auto order = restore_backup(file, folder.path() / "o", {"order", 0, 3});
    CHECK(order.version == 30);
    CHECK_FALSE(verify_directory(folder.path() / "o").damaged());
    CHECK(query(folder.path() / "o/order", "SELECT number, key FROM orders") == "1|confirmed\n2|k2\n");
    const Recovery recovery(folder.path() / "o", "");
    CHECK(recovery.replica().node == order.node);
    CHECK(recovery.replica().voters.size() == 1);
    CHECK(recovery.replica().slots == 3);
    CHECK(recovery.replica().provisional);
    CHECK(recovery.replica().last_index == 30);
}

TEST_CASE("a restore syncs the catalog and the orders that it adds in steps", "[offline][restore]") {
    const TemporaryFolder folder;
    const auto syncs_with = [&](int sales) {
        SavedShop shop;
        shop.catalog.apply(shop::Update{item, sales, std::nullopt});
        const std::string long_key(200, 'k'); // so that the catalog outgrows SQLite's cache
        for (int i = 0; i < sales; ++i)
            shop.catalog.apply(shop::Sell{long_key + std::to_string(i), {{item, 1}}, base::WallTime{7}});
        shop.catalog.apply(shop::ConfirmSales{{{shop::OrderNumber{1}, shop.catalog.last_order()}}});
        const auto file = folder.path() / std::to_string(sales);
        shop.write(file);
        const int before = data_syncs;
        restore_backup(file, file.string() + "-catalog", {"catalog", 0, 1});
        const int of_catalog = data_syncs - before;
        const storage::test::FaultyDisk disk;
        restore_backup(file, file.string() + "-restored", {"order", 0, 1});
        return std::pair(of_catalog, disk.syncs());
    };
    const auto large = syncs_with(16'000), small = syncs_with(0);
    CHECK(large.first >= small.first + 2);
    CHECK(large.second >= small.second + 3);
}

TEST_CASE("restore refuses directories in use or with content, and damaged backups", "[offline][restore]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    const auto data = folder.path() / "data";
    const auto refused = [&] {
        const auto* const group = GENERATE("order", "catalog");
        CHECK_THROWS_AS(restore_backup(file, data, {group, 0, 1}), std::runtime_error);
    };
    SECTION("a directory with something in it") {
        std::filesystem::create_directories(data / "other");
        refused();
    }
    SECTION("a process uses it") {
        const storage::DataDirectory process(data);
        refused();
        CHECK(process.empty());
    }
    SECTION("the backup is damaged") {
        const auto* const change =
            GENERATE("UPDATE orders SET total = total + 1 WHERE number = 4",
                     "DELETE FROM orders WHERE number = 4", "UPDATE books SET stock = stock + 1");
        storage::test::Shell(file).run(change);
        refused();
        CHECK(storage::DataDirectory(data).empty());
    }
}

TEST_CASE("a restore that is killed has either finished or can be repeated", "[offline][restore][crash]") {
    const TemporaryFolder folder;
    const auto file = folder.path() / "shop.backup";
    SavedShop().write(file);
    bool happened = false, not_happened = false;
    int attempt = 0;
    for (rlim_t bytes = 512; bytes <= (1u << 30) && !happened; bytes *= 2) {
        const auto data = folder.path() / std::to_string(attempt++);
        const pid_t child = ::fork();
        if (child == 0) {
            const rlimit limit{bytes, bytes}; // SIGXFSZ kills
            ::setrlimit(RLIMIT_FSIZE, &limit);
            restore_backup(file, data, {"catalog", 0, 3});
            ::_exit(0);
        }
        int status = 0;
        REQUIRE(::waitpid(child, &status, 0) == child);
        if (std::filesystem::exists(data / "catalog")) {
            happened = true;
            CHECK_FALSE(verify_directory(data).damaged());
        } else {
            not_happened = true;
            restore_backup(file, data, {"catalog", 0, 3});
            CHECK_FALSE(verify_directory(data).damaged());
        }
    }
    CHECK(happened);
    CHECK(not_happened);
}

} // namespace bookstore::offline::backup_test
