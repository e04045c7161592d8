#include <bookstore/raft/storage/state_store.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <set>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/raft/storage/write_blocked.hpp>

#include "support/captured_stderr.hpp"
#include "unit/storage/faulty_disk.hpp"
#include "unit/storage/files_fixture.hpp"
#include "unit/storage/state_fixture.hpp"

namespace state_store_test {

using namespace bookstore;
using namespace bookstore::storage;
using namespace bookstore::storage::test;
using Catch::Contains;
using Rows = std::vector<base::Row>;

namespace {

std::unique_ptr<StateStore> open(const std::filesystem::path& directory) {
    return open_sqlite_state(directory.string(), test_tables);
}

struct Loaded {
    TestMachine machine;
    StateStore::Position position;
};

Loaded load(StateStore& store) {
    Loaded loaded;
    loaded.position = store.load(loaded.machine);
    return loaded;
}

Loaded load(const std::filesystem::path& directory) {
    return load(*open(directory));
}

/// Tables of another program version: books without stock, and no sales.
constexpr std::array old_book_columns{book_columns[0], book_columns[1]};
constexpr std::array old_tables{base::Table{"book", old_book_columns}};

void make_old(const std::filesystem::path& directory) {
    const auto store = open_sqlite_state(directory.string(), old_tables);
    apply(*store, {{RowChange::Kind::put, 0, {std::int64_t{1}, std::string("one")}}}, {5, 2});
}

} // namespace

TEST_CASE("a new state is empty, at position 0", "[storage][state]") {
    const TemporaryFolder folder;
    const auto loaded = load(folder.path());
    CHECK(loaded.position.index == 0);
    CHECK(loaded.position.term == 0);
    CHECK(loaded.machine.books().empty());
    CHECK(loaded.machine.sales().empty());
}

TEST_CASE("rows can be put, replaced and erased, and survive a restart", "[storage][state]") {
    const TemporaryFolder folder;
    {
        const auto store = open(folder.path());
        apply(*store, {put_book(2, "two", 5), put_book(1, "one", 5), put_sale("k2", 2), put_sale("k1", 1)},
              {7, 1});
        apply(*store, {put_book(2, "two", 4), erase_book(1), erase_sale("k2"), erase_sale("none")}, {8, 2});
    }
    const auto loaded = load(folder.path());
    CHECK(loaded.machine.books() == Rows{book(2, "two", 4)});
    CHECK(loaded.machine.sales() == Rows{sale("k1", 1)});
    CHECK(loaded.position.index == 8);
    CHECK(loaded.position.term == 2);
}

TEST_CASE("changes of one batch take effect in order", "[storage][state]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store,
          {put_book(1, "a", 1), erase_book(1), put_book(1, "b", 2), put_sale("k", 1), erase_sale("k")},
          {1, 1});
    CHECK(load(*store).machine.books() == Rows{book(1, "b", 2)});
    CHECK(load(*store).machine.sales().empty());
}

TEST_CASE("runs of rising keys are stored like single rows", "[storage][state]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    std::map<std::int64_t, base::Row> expected;
    const auto last = std::numeric_limits<std::int64_t>::max();
    std::vector<RowChange> changes;
    const auto put_range = [&](std::int64_t from, std::int64_t count, std::int64_t stock) {
        for (std::int64_t i = 0; i < count; ++i) {
            changes.push_back(put_book(from + i, "book " + std::to_string(i), stock));
            expected[from + i] = changes.back().row;
        }
    };
    put_range(-20, 40, 1);
    put_range(100, 15, 1);
    put_range(200, 16, 1);
    put_range(217, 33, 1);
    for (std::int64_t key = 1'000; key < 1'300; key += 7)
        put_range(key, 1, 1);
    put_range(1'294, 20, 3); // begins with the last key
    put_range(last - 39, 40, 1);
    for (int order = 1; order <= 40; ++order)
        changes.push_back(put_sale("key " + std::to_string(100 + order), order));
    apply(*store, changes, {1, 1});
    changes.clear();
    put_range(0, 64, 2); // replaces and adds
    changes.push_back(erase_book(17));
    expected.erase(17);
    put_range(220, 8, 2);
    apply(*store, changes, {2, 1});

    Rows rows;
    for (const auto& [id, row] : expected)
        rows.push_back(row);
    const auto loaded = load(*store);
    CHECK(loaded.machine.books() == rows);
    CHECK(loaded.machine.sales().size() == 40);
}

namespace {

constexpr std::array archive_tables{base::Table{"sold", book_columns, true},
                                    base::Table{"sale", sale_columns}};

/// Keeps only the sum of the archived rows' hashes.
class ArchiveMachine final : public base::StateMachine {
public:
    std::string apply(std::string_view) override { return {}; }
    base::RowChanges take_changes() override { return {}; }
    std::size_t changed_rows() const override { return 0; }
    std::shared_ptr<void> clear() override { return nullptr; }
    void load(std::uint8_t table, const base::Row& row) override {
        REQUIRE(table == 1);
        sum = static_cast<std::uint64_t>(std::get<std::int64_t>(row.at(1))) + base::row_hash(table, row);
    }
    std::span<const base::Table> tables() const override { return archive_tables; }
    std::uint64_t digest() const override { return sum; }

    std::uint64_t sum = 0;
};

/// A state with 1,000 archived rows, and one row with the sum of their hashes.
std::unique_ptr<StateStore> make_archive(const std::filesystem::path& directory) {
    auto store = open_sqlite_state(directory.string(), archive_tables);
    base::RowChanges changes;
    std::uint64_t sum = 0;
    for (std::int64_t id = 1; id <= 1'000; ++id) {
        const base::Row row = book(id, "sold " + std::to_string(id), 1);
        changes.put(0, row);
        sum += base::row_hash(0, row);
    }
    const base::Row total = sale("sum", static_cast<std::int64_t>(sum));
    changes.put(1, total);
    store->apply(changes, {7, 1}, sum + base::row_hash(1, total));
    return store;
}

constexpr std::size_t table_root = page; ///< offset in the file of the first table's root page

/// Offset in the file of the root page's cell whose pointer is at `pointer`. See SQLite's file format.
std::size_t cell_at(const std::string& file, std::size_t pointer) {
    const auto byte = [&](std::size_t at) { return std::size_t{static_cast<unsigned char>(file[at])}; };
    return table_root + 256 * byte(pointer) + byte(pointer + 1);
}

} // namespace

TEST_CASE("archived rows are read by key, and not loaded", "[storage][state][archive]") {
    const TemporaryFolder folder;
    const auto store = make_archive(folder.path());
    ArchiveMachine machine;
    CHECK(store->load(machine).index == 7);
    CHECK(store->read({0, 16, 1}) == Rows{book(17, "sold 17", 1)});
    CHECK(store->read({0, 998, 10}) == Rows{book(999, "sold 999", 1), book(1'000, "sold 1000", 1)});
    CHECK(store->read({0, 1'000, 10}).empty());
    CHECK(store->scrub(1u << 20).pass_complete);
}

TEST_CASE("a changed archived row is found when it is read, and by a scrub", "[storage][state][archive]") {
    const TemporaryFolder folder;
    const auto store = make_archive(folder.path());
    Shell(folder.path() / "state.db").run("UPDATE sold SET stock = 2 WHERE id = 17");
    CHECK(store->read({0, 17, 1}) == Rows{book(18, "sold 18", 1)});
    CHECK_THROWS_AS(store->read({0, 16, 1}), CorruptionError);
    CHECK_THROWS_AS(store->scrub(1u << 20), CorruptionError);
    Shell(folder.path() / "state.db").run("DELETE FROM sold WHERE id = 17");
    CHECK_THROWS_AS(store->scrub(1u << 20), CorruptionError);
}

TEST_CASE("a scrub of archived rows lets the write-ahead log restart", "[storage][state][archive]") {
    const TemporaryFolder folder;
    const auto store = make_archive(folder.path());
    CHECK_FALSE(store->scrub(1'000).pass_complete);
    store->checkpoint();
    CHECK(std::filesystem::file_size(folder.path() / "state.db-wal") == 0);
    CHECK(store->scrub(1u << 20).pass_complete);
}

TEST_CASE("archived rows that are added during a scrub are no damage", "[storage][state][archive]") {
    const TemporaryFolder folder;
    const auto store = open_sqlite_state(folder.string(), archive_tables);
    base::Random random(GENERATE(1u, 2u, 3u));
    std::set<std::int64_t> ids;
    std::uint64_t digest = 0;
    std::int64_t keys = 0;
    // The rows fall before, into and behind the part that the pass has yet to read.
    const auto add_rows = [&](int count) {
        std::vector<RowChange> changes{put_sale("key " + std::to_string(++keys), 1)};
        for (int i = 0; i < count; ++i)
            if (const auto id = static_cast<std::int64_t>(random.below(1'000 + 2 * ids.size()));
                ids.insert(id).second)
                changes.push_back(put_book(id, "sold", 1));
        for (const RowChange& change : changes)
            digest += base::row_hash(change.table, change.row);
        store->apply(listed(changes), {static_cast<std::uint64_t>(keys), 1}, digest);
    };
    add_rows(500);
    for (int pass = 0; pass < 3; ++pass)
        while (!store->scrub(500).pass_complete)
            add_rows(10);
    CHECK(keys > 30); // each pass had many pieces
}

TEST_CASE("a scrub finds a wrong key in an inner page of an archived table", "[storage][state][archive]") {
    const TemporaryFolder folder;
    const auto store = make_archive(folder.path());
    store->checkpoint();
    // A cell of an inner page has a page number and the highest key in that page.
    std::string file = read_file(folder.path() / "state.db");
    const std::size_t key = cell_at(file, table_root + 12) + 5; // the second of its two bytes
    REQUIRE(static_cast<unsigned char>(file[key - 1]) >= 128);
    REQUIRE(static_cast<unsigned char>(file[key]) < 120);
    file[key] = static_cast<char>(file[key] + 5);
    write_file(folder.path() / "state.db", file);
    const auto scrub_row_by_row = [&] {
        for (int row = 0; row < 1'000; ++row)
            store->scrub(1);
    };
    CHECK_THROWS_WITH(scrub_row_by_row(), Contains("damaged: the rows of table sold are not in order"));
}

TEST_CASE("a scrub finds a damaged key of an archived row that is not in the digest",
          "[storage][state][archive]") {
    static constexpr std::array tables{base::Table{"sold", book_columns, true, false}};
    const TemporaryFolder folder;
    const auto store = open_sqlite_state(folder.string(), tables);
    store->apply(listed({put_book(11, "sold", 1), put_book(12, "sold", 1), put_book(13, "sold", 1)}), {1, 1},
                 0);
    store->checkpoint();
    CHECK(store->scrub(1u << 20).pass_complete);
    // The cell of a row begins with its size and its key.
    std::string file = read_file(folder.path() / "state.db");
    const auto [row, key] = GENERATE(std::pair(1u, 99), std::pair(2u, 1));
    const std::size_t at = cell_at(file, table_root + 8 + 2 * row) + 1;
    REQUIRE(file[at] == static_cast<char>(11 + row));
    file[at] = static_cast<char>(key);
    write_file(folder.path() / "state.db", file);
    CHECK_THROWS_WITH(store->scrub(1u << 20), Contains("does not match its checksum"));
}

TEST_CASE("a position can move without rows", "[storage][state]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {}, {99, 3});
    CHECK(load(*store).position.index == 99);
}

TEST_CASE("every value is returned unchanged", "[storage][state]") {
    const TemporaryFolder folder;
    using Limits = std::numeric_limits<std::int64_t>;
    const Rows rows{book(Limits::min(), "", Limits::max()), book(-1, std::string("nul\0inside", 10), 0),
                    book(Limits::max(), "caf\xc3\xa9 'quoted' \"twice\" 12", Limits::min())};
    const auto store = open(folder.path());
    for (const auto& row : rows)
        apply(*store, {{RowChange::Kind::put, 0, row}}, {1, 1});
    apply(*store, {put_sale("12", 1), put_sale("", 2)},
          {2, 1}); // a text that looks like a number stays a text
    CHECK(load(*store).machine.books() == rows);
    CHECK(load(*store).machine.sales() == Rows{sale("", 2), sale("12", 1)});
}

TEST_CASE("loading replaces the contents of the machine", "[storage][state]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {put_book(1, "one", 5)}, {1, 1});
    TestMachine machine;
    machine.load(0, book(9, "left over", 9));
    store->load(machine);
    CHECK(machine.books() == Rows{book(1, "one", 5)});
}

TEST_CASE("an operator's sqlite3 shows plain tables, while the store is open", "[storage][state]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {put_book(2, "RPCs for Dummies", 5), put_sale("key", 17)}, {7, 3});
    Shell shell(folder.path() / "state.db");
    CHECK(shell.run("SELECT id, title, stock, typeof(stock) FROM book") == "2|RPCs for Dummies|5|integer\n");
    CHECK(shell.run("SELECT key, \"order\", typeof(key) FROM sale") == "key|17|text\n");
    CHECK(shell.run("SELECT applied_index, applied_term FROM applied_position") == "7|3\n");
    CHECK(shell.run("PRAGMA user_version") == "1\n");
}

TEST_CASE("kill -9 loses nothing that was applied", "[storage][state][crash]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {put_book(1, "one", 5)}, {1, 1});
    store->checkpoint();
    apply(*store, {put_book(1, "one", 4), put_sale("k", 1)}, {2, 1});
    kill_copy(folder.path(), folder.path() / "after");
    const auto loaded = load(folder.path() / "after");
    CHECK(loaded.position.index == 2);
    CHECK(loaded.machine.books() == Rows{book(1, "one", 4)});
    CHECK(loaded.machine.sales() == Rows{sale("k", 1)});
}

TEST_CASE("a power cut takes rows and position back to the same checkpoint", "[storage][state][crash]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    for (std::uint64_t i = 1; i <= 30; ++i) {
        apply(*store, {put_book(1, std::string(10'000, 'x'), static_cast<std::int64_t>(i))}, {i, 1});
        if (i % 10 == 0) CHECK(store->checkpoint().index == i);
        const auto copy = folder.path() / std::to_string(i);
        disk.power_cut(folder.path(), copy);
        const auto loaded = load(copy);
        REQUIRE(loaded.position.index >= i / 10 * 10);
        if (loaded.position.index == 0) { // before the first checkpoint nothing was promised
            REQUIRE(loaded.machine.books().empty());
            continue;
        }
        REQUIRE(loaded.machine.books().size() == 1);
        REQUIRE(loaded.machine.books()[0][2] ==
                base::Value(static_cast<std::int64_t>(loaded.position.index)));
    }
}

TEST_CASE("only checkpoints sync", "[storage][state]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {put_book(1, "one", 1)}, {1, 1});
    store->checkpoint();
    const int before = disk.syncs();
    for (std::uint64_t i = 2; i <= 2'000; ++i)
        store->apply(listed({put_book(static_cast<std::int64_t>(i), std::string(1'000, 'x'), 1)}), {i, 1}, 0);
    // At most the header of the write-ahead log, which restarts after a checkpoint.
    CHECK(disk.syncs() - before <= 1);
    store->checkpoint();
    CHECK(disk.syncs() - before >= 2);
    CHECK(std::filesystem::file_size(folder.path() / "state.db-wal") == 0);
}

TEST_CASE("many small transactions do not let the write-ahead log grow without limit", "[storage][state]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    std::uintmax_t most = 0;
    for (std::int64_t i = 1; i <= 40'000; ++i) { // two pages each: 160 MB
        store->apply(listed({put_book(1, "one", i)}), {static_cast<std::uint64_t>(i), 1}, 0);
        most = std::max(most, std::filesystem::file_size(folder.path() / "state.db-wal"));
    }
    CHECK(most < 70'000'000);
}

TEST_CASE("a reader that keeps the write-ahead log long does not make each transaction sync",
          "[storage][state]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    Shell reader(folder.path() / "state.db");
    reader.run("BEGIN; SELECT * FROM book");
    store->apply(listed({put_book(1, std::string(70'000'000, 'x'), 1)}), {1, 1}, 0);
    const int before = disk.syncs();
    for (std::int64_t i = 2; i <= 10; ++i)
        store->apply(listed({put_book(i, "title", 1)}), {static_cast<std::uint64_t>(i), 1}, 0);
    CHECK(disk.syncs() == before);
}

TEST_CASE("a checkpoint makes changes durable although a reader keeps the write-ahead log from restarting",
          "[storage][state][crash]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {put_book(1, "one", 1)}, {1, 1});
    CHECK(store->checkpoint().index == 1);
    apply(*store, {put_book(1, "one", 2)}, {2, 1});
    {
        Shell reader(folder.path() / "state.db");
        reader.run("BEGIN; SELECT * FROM book");
        apply(*store, {put_book(1, "one", 3)}, {3, 1}); // a reader does not hold up writes
        for (std::uint64_t i = 3; i <= 6; ++i) {
            CHECK(store->checkpoint().index == i);
            const auto copy = folder.path() / std::to_string(i);
            disk.power_cut(folder.path(), copy);
            const auto loaded = load(copy);
            CHECK(loaded.position.index == i);
            CHECK(loaded.machine.books() == Rows{book(1, "one", static_cast<std::int64_t>(i))});
            apply(*store, {put_book(1, "one", static_cast<std::int64_t>(i + 1))}, {i + 1, 1});
        }
        disk.fail_syncs(true);
        CHECK_THROWS_WITH(store->checkpoint(), Contains("state.db"));
    }
}

TEST_CASE("a state on a full disk can be loaded, and written as soon as there is space",
          "[storage][state][fault]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    {
        const auto store = open(folder.path());
        apply(*store, {put_book(1, "one", 5)}, {1, 1});
        SECTION("which was closed in good order") {
            store->checkpoint();
        }
        SECTION("whose write-ahead log holds it") {
            kill_copy(folder.path(), folder.path() / "killed");
        }
    }
    const auto path =
        std::filesystem::exists(folder.path() / "killed") ? folder.path() / "killed" : folder.path();
    disk.leave_no_room(true);
    const bookstore::test::CapturedStderr log;
    const auto store = open(path);
    for (int i = 0; i < 2; ++i) {
        const auto loaded = load(*store);
        CHECK(loaded.position.index == 1);
        CHECK(loaded.machine.books() == Rows{book(1, "one", 5)});
    }
    const std::string lines = log.text();
    CHECK_THAT(lines, Contains("the disk is full"));
    CHECK(std::ranges::count(lines, '\n') == 1); // not one for each read
    CHECK_THROWS_WITH(apply(*store, {put_book(1, "one", 4)}, {2, 1}),
                      Contains("cannot be written: the disk is full"));
    disk.leave_no_room(false);
    apply(*store, {put_book(1, "one", 4)}, {2, 1});
    CHECK(store->checkpoint().index == 2);
    CHECK(load(path).machine.books() == Rows{book(1, "one", 4)});
}

TEST_CASE("after a failed checkpoint every further write is refused", "[storage][state][fault]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {put_book(1, "one", 1)}, {1, 1});
    disk.fail_syncs(true);
    CHECK_THROWS_WITH(store->checkpoint(), Contains("state.db: checkpoint: disk I/O error"));
    disk.fail_syncs(false);
    CHECK_THROWS_WITH(store->checkpoint(), Contains("refused after an earlier failure"));
    CHECK_THROWS_WITH(store->apply({}, {2, 1}, 0), Contains("refused after an earlier failure"));
}

TEST_CASE("a failed sync within a transaction is final, also for lack of space", "[storage][state][fault]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    store->checkpoint(); // the next transaction syncs the header of the write-ahead log
    disk.fail_syncs(true);
    CHECK_THROWS_WITH(store->apply({}, {1, 1}, 0), Contains("disk I/O error"));
    disk.fail_syncs(false);
    CHECK_THROWS_WITH(store->apply({}, {1, 1}, 0), Contains("refused after an earlier failure"));
}

TEST_CASE("another program's lock blocks changes until it ends, and nothing else",
          "[storage][state][fault]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    auto store = open(folder.path());
    apply(*store, {put_book(1, "one", 5)}, {1, 1});
    Shell other(folder.path() / "state.db");
    other.run("BEGIN IMMEDIATE");
    CHECK_THROWS_AS(apply(*store, {put_book(1, "one", 4)}, {2, 1}), WriteBlocked);

    CHECK(store->checkpoint().index == 1);
    disk.power_cut(folder.path(), folder.path() / "cut");
    CHECK(load(folder.path() / "cut").position.index == 1);
    CHECK(store->scrub(1u << 20).pass_complete);
    CHECK(open_sqlite_snapshots(folder.string(), test_tables)->make([] { return true; }).has_value());
    CHECK(load(folder.path()).position.index == 1); // a start

    other.run("ROLLBACK");
    apply(*store, {put_book(1, "one", 4)}, {2, 1});
    CHECK(load(*store).machine.books() == Rows{book(1, "one", 4)});
}

TEST_CASE("a snapshot replaces a state that another program has locked", "[storage][state][fault]") {
    const TemporaryFolder sender, folder;
    apply(*open(sender.path()), {put_book(1, "new", 1)}, {9, 1});
    const auto store = open(folder.path());
    apply(*store, {put_book(1, "old", 5)}, {1, 1});
    {
        Shell other(folder.path() / "state.db");
        other.run("BEGIN IMMEDIATE");
        std::filesystem::copy_file(sender.path() / "state.db", folder.path() / "snapshot.received");
        CHECK(store->install().index == 9);
        apply(*store, {put_book(1, "new", 0)}, {10, 1});
    }
    kill_copy(folder.path(), folder.path() / "killed");
    CHECK(load(folder.path() / "killed").machine.books() == Rows{book(1, "new", 0)});
}

TEST_CASE("a disk that fills up blocks changes and checkpoints until there is room",
          "[storage][state][fault]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    disk.fill("state.db-wal");
    CHECK_THROWS_AS(apply(*store, {put_book(1, "one", 5)}, {1, 1}), WriteBlocked);
    CHECK(load(*store).position.index == 0);

    disk.fill("state.db");
    apply(*store, {put_book(1, "one", 5)}, {1, 1});
    CHECK_THROWS_AS(store->checkpoint(), WriteBlocked);
    // This transaction begins a checkpoint, whose failure is not its own.
    apply(*store, {put_book(2, std::string(70'000'000, 'x'), 1), erase_book(2)}, {2, 1});

    disk.fill("");
    CHECK(store->checkpoint().index == 2);
    disk.power_cut(folder.path(), folder.path() / "cut");
    CHECK(load(folder.path() / "cut").machine.books() == Rows{book(1, "one", 5)});
}

TEST_CASE("a batch that fails with an I/O error has no effect, and none may follow it",
          "[storage][state][fault]") {
    const TemporaryFolder folder;
    const auto store = open(folder.path());
    apply(*store, {put_book(1, "one", 1)}, {1, 1});
    bool failed = false;
    {
        const FileSizeLimit full(200'000);
        try {
            apply(*store, {put_book(1, "one", 0), put_book(2, std::string(10'000'000, 'x'), 1)}, {2, 1});
        } catch (const std::runtime_error&) {
            failed = true;
        }
    }
    CHECK(failed);
    // Written now, the next batch would hide that this one is missing.
    CHECK_THROWS_WITH(store->apply(listed({put_sale("k", 1)}), {3, 1}, 0),
                      Contains("refused after an earlier failure"));
    CHECK(load(*store).machine.books() == Rows{book(1, "one", 1)});
    CHECK(load(*store).position.index == 1);
}

TEST_CASE("a newer schema is refused and not changed", "[storage][schema]") {
    const TemporaryFolder folder;
    open_sqlite_state(folder.string(), test_tables);
    Shell(folder.path() / "state.db").run("PRAGMA user_version = 99");
    const std::string before = read_file(folder.path() / "state.db");
    CHECK_THROWS_WITH(open_sqlite_state(folder.string(), test_tables),
                      Contains("state.db: schema version 99 is newer than this program knows"));
    CHECK(read_file(folder.path() / "state.db") == before);
}

TEST_CASE("different tables under the same version are refused", "[storage][schema]") {
    const TemporaryFolder folder;
    make_old(folder.path());
    CHECK_THROWS_WITH(
        open_sqlite_state(folder.string(), test_tables),
        Contains("table book has columns (\"id\" INTEGER, \"title\" TEXT) where this program needs") &&
            Contains("\"stock\" INTEGER"));
}

} // namespace state_store_test
