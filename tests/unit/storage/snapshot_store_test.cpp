// Snapshots: made while the state changes, received in pieces, and installed in place of the state.
#include <bookstore/raft/storage/snapshot_store.hpp>

#include <algorithm>

#include <fcntl.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "raft/storage/state_schema.hpp"
#include "unit/storage/faulty_disk.hpp"
#include "unit/storage/files_fixture.hpp"
#include "unit/storage/state_fixture.hpp"

namespace snapshot_store_test {

using namespace bookstore;
using namespace bookstore::storage;
using namespace bookstore::storage::test;
using Catch::Contains;
using Rows = std::vector<base::Row>;

namespace {

struct Snapshot {
    std::string bytes;
    SnapshotSummary summary;
};

struct Folder {
    explicit Folder(std::filesystem::path path, std::span<const base::Table> tables = test_tables)
        : directory(std::move(path)) {
        std::filesystem::create_directories(directory);
        state = open_sqlite_state(directory.string(), tables);
        snapshots = open_sqlite_snapshots(directory.string(), tables);
    }

    Snapshot make(const std::function<bool()>& wanted = [] { return true; }) {
        const auto summary = snapshots->make(wanted);
        REQUIRE(summary);
        return {snapshots->read_made(0, summary->bytes + 1), *summary};
    }
    void receive(const std::string& bytes, const std::string& label = "a") {
        CHECK(snapshots->resume(label) == 0);
        for (std::size_t at = 0; at < bytes.size(); at += 100'000)
            snapshots->append(std::string_view(bytes).substr(at, 100'000));
    }
    SnapshotSummary verify(const Snapshot& sent) {
        auto verified = snapshots->verify(sent.summary.checksum);
        for (steps = 1; !verified; ++steps)
            verified = snapshots->verify(sent.summary.checksum);
        return *verified;
    }
    StateStore::Position install(const Snapshot& sent) {
        receive(sent.bytes);
        verify(sent);
        return state->install();
    }

    std::filesystem::path directory;
    std::unique_ptr<StateStore> state;
    std::unique_ptr<SnapshotStore> snapshots;
    int steps = 0;
};

struct Content {
    Content(StateStore& store) : position(store.load(machine)) {} // NOLINT(google-explicit-constructor)
    TestMachine machine;
    StateStore::Position position;
};

/// Some six megabytes.
void fill_large(StateStore& store) {
    std::vector<RowChange> changes;
    for (int i = 1; i <= 4'000; ++i) {
        changes.push_back(put_book(i, "title " + std::to_string(i) + std::string(1'400, 'x'), i));
        changes.push_back(put_sale("key-" + std::to_string(i), i));
    }
    apply(store, changes, {7'000, 3});
}

Snapshot small_snapshot(const std::filesystem::path& directory) {
    Folder source(directory);
    apply(*source.state, {put_book(1, "one", 5), put_book(-2, "", 0), put_sale("k", 1)}, {7, 3});
    return source.make();
}
const std::vector<base::Row> small_books{book(-2, "", 0), book(1, "one", 5)};

} // namespace

TEST_CASE("a snapshot carries the whole state to another replica, in steps", "[storage][snapshot][heavy]") {
    const TemporaryFolder folder;
    Folder source(folder.path() / "source");
    fill_large(*source.state);
    Folder target(folder.path() / "target");
    apply(*target.state, {put_book(1, "other", 1), put_book(5'000, "gone after", 1), put_sale("gone", 1)},
          {10, 1});

    const auto sent = source.make();
    CHECK(sent.summary.bytes == sent.bytes.size());
    CHECK(sent.summary.rows == 8'000);
    CHECK(source.snapshots->read_made(sent.bytes.size() - 10, 100) ==
          sent.bytes.substr(sent.bytes.size() - 10));
    target.receive(sent.bytes);
    const auto verified = target.verify(sent);
    CHECK(target.steps > 1);
    CHECK(verified.position.index == 7'000);
    CHECK(Content(*target.state).position.index == 10); // not yet
    const auto position = target.state->install();
    CHECK(position.index == 7'000);
    CHECK(position.term == 3);
    const Content theirs(*source.state);
    const Content ours(*target.state);
    CHECK(ours.position.index == 7'000);
    CHECK(ours.machine.books() == theirs.machine.books());
    CHECK(ours.machine.sales() == theirs.machine.sales());
    CHECK(verified.digest == ours.machine.digest());

    TestMachine filled;
    std::size_t most = 0;
    while (const auto rows = target.snapshots->next_rows()) {
        most = std::max(most, rows->size());
        for (const auto& [table, row] : *rows)
            filled.load(table, row);
    }
    CHECK(filled.books() == ours.machine.books());
    CHECK(filled.sales() == ours.machine.sales());
    CHECK(most < 8'000);
    target.snapshots->drop_received();
    source.snapshots->drop_made();
    for (const Folder* replica : {&source, &target})
        for (const auto& file : std::filesystem::directory_iterator(replica->directory))
            CHECK_THAT(file.path().filename().string(), Catch::StartsWith("state.db"));
}

TEST_CASE("a snapshot that is made again is the same, so that a transfer can continue",
          "[storage][snapshot][heavy]") {
    const TemporaryFolder folder;
    Folder source(folder.path());
    fill_large(*source.state);
    const auto first = source.make();
    CHECK(source.state->checkpoint().index == 7'000);
    const auto second = source.make();
    CHECK(first.bytes == second.bytes);
    CHECK(first.summary.checksum == second.summary.checksum);
}

TEST_CASE("a snapshot has one version although the state changes meanwhile", "[storage][snapshot][heavy]") {
    const TemporaryFolder folder;
    Folder source(folder.path() / "source");
    fill_large(*source.state);
    CHECK(source.state->checkpoint().index == 7'000);
    int questions = 0;
    const auto sent = source.make([&] {
        if (++questions == 2) { // the first comes before the snapshot is begun
            apply(*source.state, {put_book(3'999, "changed", 0), erase_book(1)}, {7'001, 3});
            CHECK(source.state->checkpoint().index == 7'001); // the log may be compacted meanwhile
        }
        return true;
    });
    CHECK(questions > 2);
    CHECK(sent.summary.position.index == 7'000);
    CHECK(source.state->checkpoint().index == 7'001);
    Folder target(folder.path() / "target");
    target.install(sent);
    CHECK(Content(*target.state).machine.books().size() == 4'000);
    CHECK(Content(*source.state).machine.books().size() == 3'999);
}

TEST_CASE("a snapshot that is given up leaves no file and does not delay checkpoints",
          "[storage][snapshot]") {
    const TemporaryFolder folder;
    Folder source(folder.path() / "source");
    fill_large(*source.state);
    const int questions = GENERATE(1, 2, 3);
    int asked = 0;
    CHECK_FALSE(source.snapshots->make([&] { return ++asked < questions; }));
    CHECK(asked == questions);
    asked = 0;
    const auto fail = [&]() -> bool {
        if (++asked == questions) throw std::runtime_error("no room");
        return true;
    };
    CHECK_THROWS_WITH(source.snapshots->make(fail), "no room");
    CHECK_FALSE(std::filesystem::exists(source.directory / "snapshot.made"));
    CHECK(source.state->checkpoint().index == 7'000);
}

TEST_CASE("no snapshot is made of changed rows", "[storage][snapshot][damage]") {
    const TemporaryFolder folder;
    Folder source(folder.path() / "source");
    fill_large(*source.state);
    Shell(source.directory / "state.db").run("UPDATE book SET stock = 9 WHERE id = 17");
    CHECK_THROWS_WITH(source.make(), Contains("state.db: damaged: its rows do not add up to the digest"));
    CHECK_FALSE(std::filesystem::exists(source.directory / "snapshot.made"));
}

TEST_CASE("receiving a snapshot continues after a restart, if the label is the same",
          "[storage][snapshot][crash]") {
    const TemporaryFolder folder;
    const auto sent = small_snapshot(folder.path() / "source");
    const auto directory = folder.path() / "target";
    {
        Folder target(directory);
        CHECK(target.snapshots->resume("a") == 0);
        target.snapshots->append(sent.bytes.substr(0, 50));
        CHECK(target.snapshots->resume("a") == 50);
    }
    Folder target(directory);
    SECTION("the same goes on") {
        CHECK(target.snapshots->resume("a") == 50);
        target.snapshots->append(sent.bytes.substr(50));
        target.verify(sent);
        CHECK(target.state->install().index == 7);
    }
    SECTION("another begins anew") {
        CHECK(target.snapshots->resume("ab") == 0);
        CHECK(target.snapshots->resume("a") == 0);
    }
    SECTION("a file whose label was cut off begins anew") {
        write_file(directory / "snapshot.received.label", "");
        CHECK(target.snapshots->resume("a") == 0);
    }
}

TEST_CASE("on a full disk the received part of a snapshot is kept", "[storage][snapshot][fault]") {
    const TemporaryFolder folder;
    Folder target(folder.path() / "target");
    CHECK(target.snapshots->resume("a") == 0);
    {
        const FileSizeLimit full(100'000);
        target.snapshots->append(std::string(60'000, 'x'));
        CHECK_THROWS_WITH(target.snapshots->append(std::string(60'000, 'x')),
                          Contains("snapshot.received: write: File too large"));
    }
    const auto there = target.snapshots->resume("a");
    CHECK(there >= 60'000);
    CHECK(there < 120'000);
}

TEST_CASE("the snapshot of an earlier process can be removed", "[storage][snapshot]") {
    const TemporaryFolder folder;
    {
        Folder former(folder.path());
        fill_large(*former.state);
        former.make();
    }
    REQUIRE(std::filesystem::exists(folder.path() / "snapshot.made"));
    const Folder next(folder.path());
    next.snapshots->drop_made();
    CHECK_FALSE(std::filesystem::exists(folder.path() / "snapshot.made"));
    CHECK(Content(*next.state).position.index == 7'000);
}

TEST_CASE("an empty state can be sent and installed", "[storage][snapshot]") {
    const TemporaryFolder folder;
    const auto sent = Folder(folder.path() / "source").make();
    Folder target(folder.path() / "target");
    apply(*target.state, {put_book(1, "other", 1)}, {10, 1});
    CHECK(target.install(sent).index == 0);
    CHECK(Content(*target.state).machine.books().empty());
}

TEST_CASE("the size of a snapshot is known before it is made", "[storage][snapshot]") {
    const TemporaryFolder folder;
    Folder source(folder.path());
    fill_large(*source.state); // in the write-ahead log alone
    if (GENERATE(false, true)) {
        std::vector<RowChange> changes;
        for (int i = 1; i <= 3'000; ++i)
            changes.push_back(erase_book(i));
        source.state->checkpoint();
        apply(*source.state, changes, {7'001, 3}); // leaves free pages
    }
    const auto expected = static_cast<double>(source.snapshots->bytes_to_make());
    CHECK(static_cast<double>(source.make().summary.bytes) == Approx(expected).epsilon(0.1));
}

TEST_CASE("an installation frees the old state in steps", "[storage][snapshot]") {
    const TemporaryFolder folder;
    const auto sent = small_snapshot(folder.path() / "source");
    Folder target(folder.path() / "target");
    fill_large(*target.state);
    target.state->checkpoint();
    const auto path = target.directory / "state.db";
    const auto bytes = std::filesystem::file_size(path);
    const int old = ::open(path.c_str(), O_PATH); // does not count as a reader
    target.install(sent);
    CHECK(std::filesystem::file_size("/proc/self/fd/" + std::to_string(old)) < bytes);
    ::close(old);
}

TEST_CASE("a reader of the old state does not delay an installation", "[storage][snapshot]") {
    const TemporaryFolder folder;
    const auto sent = small_snapshot(folder.path() / "source");
    Folder target(folder.path() / "target");
    fill_large(*target.state); // more than one step of a removal
    target.state->checkpoint();
    Shell reader(target.directory / "state.db");
    reader.run("BEGIN; SELECT * FROM book");
    CHECK(target.install(sent).index == 7);
    CHECK(reader.run("SELECT count(*) FROM book") == "4000\n"); // it goes on seeing what it saw
    CHECK(Content(*target.state).machine.books() == small_books);
}

TEST_CASE("a crash during an installation leaves the old state or the new one",
          "[storage][snapshot][crash]") {
    const TemporaryFolder folder;
    const auto sent = small_snapshot(folder.path() / "source");
    const auto copy = folder.path() / "copy";
    {
        Folder target(folder.path() / "target");
        apply(*target.state, {put_book(9, "mine", 9)}, {2, 1}); // in the write-ahead log alone
        target.receive(sent.bytes);
        target.verify(sent);
        kill_copy(target.directory, copy);
    }
    const StateFiles files(copy);
    REQUIRE(std::filesystem::exists(files.received));
    REQUIRE(std::filesystem::file_size(files.current.string() + "-wal") > 0);
    const auto content = [&] { return Content(*open_sqlite_state(copy.string(), test_tables)); };

    SECTION("before the new state counts") {
        CHECK(content().position.index == 2);
        CHECK(content().machine.books() == Rows{book(9, "mine", 9)});
        Folder again(copy);
        CHECK(again.snapshots->resume("a") == sent.bytes.size());
        again.verify(sent);
        CHECK(again.state->install().index == 7);
    }
    SECTION("after that") {
        files.stage_install(); // and the old log beside it
        SECTION("when the old log has gone") {
            std::filesystem::remove(files.current.string() + "-wal");
        }
        SECTION("when the old state has gone") {
            std::filesystem::remove(files.current.string() + "-wal");
            std::filesystem::remove(files.current);
            CHECK(inspect_sqlite_state(copy.string()).index == 0);
            TestMachine machine;
            if (GENERATE(false, true)) CHECK(check_sqlite_state(copy.string(), machine).index == 7);
        }
        SECTION("when it is in place") {
            files.finish_install();
        }
        CHECK(content().position.index == 7);
        CHECK(content().machine.books() == small_books);
        CHECK_FALSE(std::filesystem::exists(files.next));
    }
}

TEST_CASE("an installed state can be written and checkpointed", "[storage][snapshot]") {
    FaultyDisk disk;
    const TemporaryFolder folder;
    const auto sent = small_snapshot(folder.path() / "source");
    Folder target(folder.path() / "target");
    target.install(sent);
    const int before = disk.syncs();
    apply(*target.state, {put_book(1, "one", 4)}, {8, 3});
    apply(*target.state, {put_book(1, "one", 3)}, {9, 3});
    CHECK(disk.syncs() - before <= 1);
    CHECK(target.state->checkpoint().index == 9);
    CHECK(Content(*target.state).machine.books() == Rows{book(-2, "", 0), book(1, "one", 3)});
}

TEST_CASE("a damaged snapshot is refused and does not change the state", "[storage][snapshot][damage]") {
    const TemporaryFolder folder;
    const auto sent = small_snapshot(folder.path() / "source");
    Folder target(folder.path() / "target");
    apply(*target.state, {put_book(9, "mine", 9)}, {2, 1});

    const auto refused = [&](const std::string& bytes) {
        target.receive(bytes);
        CHECK_THROWS_WITH(target.verify(sent),
                          Contains("snapshot.received: damaged: it does not match its sender's checksum"));
        target.snapshots->drop_received();
    };
    for (std::size_t at = 0; at < sent.bytes.size(); at += 101) {
        CAPTURE(at);
        std::string damaged = sent.bytes;
        damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
        refused(damaged);
        refused(sent.bytes.substr(0, at));
    }
    CHECK(Content(*target.state).machine.books() == Rows{book(9, "mine", 9)});
    CHECK_NOTHROW(apply(*target.state, {put_book(10, "still written", 1)}, {3, 1}));
    CHECK(target.install(sent).index == 7);
}

TEST_CASE("a snapshot of other tables is refused", "[storage][snapshot]") {
    static constexpr std::array renamed_columns{book_columns[0], base::Column{"name", base::ColumnType::text},
                                                book_columns[2]};
    static constexpr std::array retyped_columns{book_columns[0], book_columns[1],
                                                base::Column{"stock", base::ColumnType::text}};
    static constexpr std::array renamed{base::Table{"book", renamed_columns}, test_tables[1]};
    static constexpr std::array retyped{base::Table{"book", retyped_columns}, test_tables[1]};
    static constexpr std::array other_name{base::Table{"volume", book_columns}, test_tables[1]};
    const TemporaryFolder folder;
    Folder source(folder.path() / "source");
    const auto refused = [&](std::span<const base::Table> tables, const std::string& reason) {
        const auto sent = source.make();
        Folder target(folder.path() / "target", tables);
        target.receive(sent.bytes);
        CHECK_THROWS_WITH(target.verify(sent), Contains("snapshot.received: " + reason));
    };
    SECTION("another column") {
        refused(renamed, "table book has columns");
    }
    SECTION("another type") {
        refused(retyped, "table book has columns");
    }
    SECTION("another table") {
        refused(other_name, "table volume has columns ()");
    }
    SECTION("an older version") {
        Shell(source.directory / "state.db").run("PRAGMA user_version = 0");
        refused(test_tables, "schema version 0 where this program needs 1");
    }
    SECTION("a newer version") {
        Shell(source.directory / "state.db").run("PRAGMA user_version = 99");
        refused(test_tables, "schema version 99 is newer than this program knows");
    }
}

TEST_CASE("a copy of the state that is given up or does not fit leaves no file",
          "[storage][snapshot][fault]") {
    const TemporaryFolder folder;
    Folder source(folder.path() / "source");
    fill_large(*source.state);
    const auto file = folder.path() / "copy";
    const auto copy = [&](std::uint64_t least, bool wanted) {
        return copy_sqlite_state(source.directory.string(), test_tables, least, file, [&] { return wanted; });
    };
    CHECK_FALSE(copy(7'001, true));
    CHECK_FALSE(copy(1, false));
    {
        const FileSizeLimit full(1'000'000);
        CHECK_THROWS_WITH(copy(1, true), Contains("copy to " + file.string()));
    }
    CHECK_FALSE(std::filesystem::exists(file));
    const auto summary = copy(7'000, true);
    REQUIRE(summary);
    CHECK(summary->bytes == std::filesystem::file_size(file));
}

} // namespace snapshot_store_test
