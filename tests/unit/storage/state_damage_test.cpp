// Rows of a state that change on the disk are found, by a start and by a scrub.
#include <algorithm>
#include <filesystem>
#include <map>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/raft/storage/state_store.hpp>

#include "unit/storage/files_fixture.hpp"
#include "unit/storage/state_fixture.hpp"

namespace state_damage_test {

using namespace bookstore;
using namespace bookstore::storage;
using namespace bookstore::storage::test;
using Catch::Contains;

namespace {

std::unique_ptr<StateStore> open_state(const std::filesystem::path& directory) {
    return open_sqlite_state(directory.string(), test_tables);
}

/// A state of some pages, closed.
void make_state(const std::filesystem::path& directory) {
    const auto store = open_state(directory);
    std::vector<RowChange> changes;
    for (std::int64_t id = 1; id <= 500; ++id)
        changes.push_back(put_book(id, "a title that takes some room " + std::to_string(id), 5));
    apply(*store, changes, {7, 1});
    store->checkpoint();
}

void overwrite(const std::filesystem::path& path, std::size_t from, std::size_t bytes) {
    std::string file = read_file(path);
    REQUIRE(file.size() >= from + bytes);
    std::transform(file.begin() + static_cast<std::ptrdiff_t>(from),
                   file.begin() + static_cast<std::ptrdiff_t>(from + bytes),
                   file.begin() + static_cast<std::ptrdiff_t>(from),
                   [](char c) { return static_cast<char>(c ^ 0x5a); });
    write_file(path, file);
}

/// Databases, without the logs beside them.
std::vector<std::filesystem::path> kept_in(const std::filesystem::path& directory) {
    std::vector<std::filesystem::path> kept;
    for (const auto& entry : std::filesystem::directory_iterator(directory))
        if (entry.path().filename().string().starts_with("state.db.damaged-") &&
            !entry.path().string().ends_with("-wal"))
            kept.push_back(entry.path());
    return kept;
}

/// Refuses every row.
struct RefusingMachine final : base::StateMachine {
    std::string apply(std::string_view) override { return {}; }
    base::RowChanges take_changes() override { return {}; }
    std::size_t changed_rows() const override { return 0; }
    std::shared_ptr<void> clear() override { return nullptr; }
    void load(std::uint8_t, const base::Row&) override { throw std::runtime_error("row 1: a stock below 0"); }
    std::span<const base::Table> tables() const override { return test_tables; }
    std::uint64_t digest() const override { return 0; }
};

constexpr std::size_t small_piece = 4'000; // a small part of the rows

struct ScrubbedState {
    ScrubbedState() {
        for (std::int64_t id = 1; id <= 2'000; ++id)
            change({put_book(id, "a title of some length " + std::to_string(id), 5)});
        for (std::int64_t order = 1; order <= 2'000; ++order)
            change({put_sale("key " + std::to_string(order), order)});
        write();
        store->checkpoint();
    }
    void change(const std::vector<RowChange>& more) {
        for (const auto& one : more) {
            auto& row = rows[{one.table, one.row.front()}];
            if (!row.empty()) digest -= base::row_hash(one.table, row);
            const bool put = one.kind == RowChange::Kind::put;
            row = put ? one.row : base::Row{};
            if (put) digest += base::row_hash(one.table, row);
            changes.push_back(one);
        }
    }
    void write() {
        store->apply(listed(changes), {++index, 1}, digest);
        changes.clear();
    }
    /// Finishes a pass. Returns the number of its pieces.
    std::size_t scrub() {
        for (std::size_t pieces = 1;; ++pieces)
            if (store->scrub(small_piece).pass_complete) return pieces;
    }
    /// Changes `text` in the file under the open store, also in pages that still have an old copy of it.
    void flip(const std::string& text) {
        std::string bytes = read_file(folder.path() / "state.db");
        auto at = bytes.find(text);
        REQUIRE(at != std::string::npos);
        for (; at != std::string::npos; at = bytes.find(text, at + 1))
            bytes[at] = static_cast<char>(bytes[at] ^ 1);
        write_file(folder.path() / "state.db", bytes);
    }

    TemporaryFolder folder;
    std::unique_ptr<StateStore> store = open_sqlite_state(folder.string(), test_tables);
    std::map<std::pair<std::uint8_t, base::Value>, base::Row> rows;
    std::uint64_t digest = 0;
    std::uint64_t index = 0;
    std::vector<RowChange> changes;
};

} // namespace

TEST_CASE("a state with a damaged page is preserved and replaced by an empty one",
          "[storage][state][damage]") {
    const TemporaryFolder folder;
    make_state(folder.path());
    const auto pages = std::filesystem::file_size(folder.path() / "state.db") / page;
    REQUIRE(pages > 6);
    // The header of the page that holds the first rows.
    std::size_t at = 0;
    const std::string file = read_file(folder.path() / "state.db");
    at = file.find("a title that takes some room 1") / page * page;
    REQUIRE(at >= page);
    overwrite(folder.path() / "state.db", at, 8);
    const std::string damaged = read_file(folder.path() / "state.db");

    const auto store = open_state(folder.path());
    TestMachine machine;
    CHECK_THROWS_AS(store->load(machine), CorruptionError);
    const std::string kept = store->preserve_corrupt();
    CHECK(read_file(kept) == damaged);
    CHECK(store->load(machine).index == 0);
    CHECK(machine.books().empty());

    // The new state works, and only one corrupt copy is kept.
    apply(*store, {put_book(1, "one", 5)}, {8, 1});
    CHECK(store->load(machine).index == 8);
    CHECK(kept_in(folder.path()).size() == 1);
    store->preserve_corrupt();
    CHECK(kept_in(folder.path()).size() == 1);
}

TEST_CASE("an impossible row is damage", "[storage][state][damage]") {
    const TemporaryFolder folder;
    make_state(folder.path());
    const auto store = open_state(folder.path());
    RefusingMachine machine;
    CHECK_THROWS_AS(store->load(machine), CorruptionError);
    CHECK_THROWS_WITH(store->load(machine), Contains("state.db: damaged: row 1: a stock below 0"));
}

TEST_CASE("a state that is too corrupt to be opened is replaced at once", "[storage][state][damage]") {
    const TemporaryFolder folder;
    make_state(folder.path());
    SECTION("its first bytes") {
        overwrite(folder.path() / "state.db", 0, 16);
    }
    SECTION("its schema") {
        overwrite(folder.path() / "state.db", 100, 8);
    }
    SECTION("no word of its version") {
        Shell(folder.path() / "state.db").run("DELETE FROM applied_position");
    }
    SECTION("another version than it holds") {
        Shell(folder.path() / "state.db").run("UPDATE applied_position SET applied_index = 1000007");
    }
    SECTION("another term") {
        Shell(folder.path() / "state.db").run("UPDATE applied_position SET applied_term = 9");
    }
    SECTION("another digest") {
        Shell(folder.path() / "state.db").run("UPDATE applied_position SET digest = digest + 1");
    }
    const auto store = open_state(folder.path());
    TestMachine machine;
    CHECK(store->load(machine).index == 0);
    CHECK(machine.books().empty());
    CHECK_FALSE(kept_in(folder.path()).empty());
}

TEST_CASE("plausible rows that were never written are damage", "[storage][state][damage]") {
    const TemporaryFolder folder;
    make_state(folder.path());
    const auto change = GENERATE("UPDATE book SET stock = 6 WHERE id = 250", "DELETE FROM book WHERE id = 7",
                                 "INSERT INTO sale VALUES('never made', 1)");
    Shell(folder.path() / "state.db").run(change);
    const auto store = open_state(folder.path());
    TestMachine machine;
    CHECK_THROWS_AS(store->load(machine), CorruptionError);
    CHECK_THROWS_WITH(store->load(machine), Contains("state.db: damaged: ") && Contains("of version 7"));
}

TEST_CASE("a state of an earlier format is refused", "[storage][state]") {
    const TemporaryFolder folder;
    make_state(folder.path());
    Shell(folder.path() / "state.db").run("ALTER TABLE applied_position DROP COLUMN digest");
    CHECK_THROWS_WITH(open_state(folder.path()),
                      Contains("table applied_position has columns") && Contains("where this program needs"));
}

TEST_CASE("a corrupt state is kept together with its write-ahead log", "[storage][state][damage]") {
    const TemporaryFolder folder;
    const auto copy = folder.path() / "killed";
    {
        const auto store = open_state(folder.path());
        apply(*store, {put_book(1, "one", 5)}, {7, 1});
        kill_copy(folder.path(), copy);
    }
    REQUIRE(std::filesystem::file_size(copy / "state.db-wal") > 0);
    const auto store = open_state(copy);
    const std::string kept = store->preserve_corrupt();
    CHECK(std::filesystem::exists(kept + "-wal"));
    TestMachine machine;
    CHECK(store->load(machine).index == 0);
    CHECK(Shell(kept).run("SELECT title FROM book") == "one\n");
}

TEST_CASE("a scrub verifies the rows in pieces, pass after pass", "[storage][state][scrub]") {
    ScrubbedState state;
    const auto pieces = state.scrub();
    CHECK(pieces >= 10);
    CHECK(state.scrub() == pieces);
    CHECK(state.store->scrub(100u << 20).pass_complete); // as much as asked for
    const TemporaryFolder folder;
    CHECK(open_sqlite_state(folder.string(), test_tables)->scrub(small_piece).pass_complete);
}

TEST_CASE("changes during a scrub are no damage", "[storage][state][scrub]") {
    base::Random random(GENERATE(1u, 2u, 3u));
    ScrubbedState state;
    std::size_t pieces = 0;
    for (int walk = 0; walk < 5; ++walk) {
        while (!state.store->scrub(small_piece).pass_complete) {
            ++pieces;
            for (int i = 0; i < 50; ++i) {
                const auto number = static_cast<std::int64_t>(random.below(3'000));
                const auto what = random.below(5);
                if (what == 0) state.change({erase_book(number)});
                if (what == 1) state.change({put_book(number, "another", static_cast<std::int64_t>(i))});
                if (what == 2) state.change({erase_sale("key " + std::to_string(number))});
                if (what == 3)
                    state.change({put_sale("key " + std::to_string(number), 1),
                                  put_sale("key " + std::to_string(number), i)});
                for (std::int64_t next = 0; what == 4 && next < 20; ++next) // put by one statement
                    state.change({put_book(number + next, "a neighbour", next)});
            }
            state.write();
            if (random.below(4) == 0) state.store->checkpoint();
        }
    }
    CHECK(pieces > 50);
}

TEST_CASE("a scrub finds a flipped bit", "[storage][state][scrub]") {
    ScrubbedState state;
    state.scrub();
    state.flip("a title of some length 1234");
    CHECK_THROWS_AS(state.scrub(), CorruptionError);
    CHECK_THROWS_WITH(state.scrub(), Contains("state.db: damaged: ") && Contains("do not add up"));
    state.flip("` title of some length 1234"); // restored
    CHECK_NOTHROW(state.scrub());
}

TEST_CASE("a scrub finds a damaged page", "[storage][state][scrub]") {
    ScrubbedState state;
    std::string bytes = read_file(state.folder.path() / "state.db");
    const auto start = bytes.find("a title of some length 1234") / page * page;
    bytes[start] = 0x7f; // an invalid page type
    write_file(state.folder.path() / "state.db", bytes);
    CHECK_THROWS_AS(state.scrub(), CorruptionError);
}

TEST_CASE("a scrub finds a row that another process has changed", "[storage][state][scrub]") {
    ScrubbedState state;
    CHECK_FALSE(state.store->scrub(small_piece).pass_complete);
    Shell(state.folder.path() / "state.db").run("UPDATE book SET stock = stock + 1 WHERE id = 1999");
    CHECK_NOTHROW(state.scrub()); // this pass began before the change, and sees that version
    CHECK_THROWS_AS(state.scrub(), CorruptionError);
}

TEST_CASE("a scrub does not let the write-ahead log grow without limit", "[storage][state][scrub]") {
    ScrubbedState state;
    CHECK_FALSE(state.store->scrub(small_piece).pass_complete);
    const auto wal_bytes = [&] { return std::filesystem::file_size(state.folder.path() / "state.db-wal"); };
    state.change({put_book(1, std::string(8'000'000, 'x'), 1)});
    state.write();
    state.store->checkpoint();
    CHECK(wal_bytes() > 8'000'000);
    for (int i = 0; i < 10; ++i) {
        state.change({put_book(1, std::string(8'000'000, 'x'), i)});
        state.write();
    }
    state.store->checkpoint();
    CHECK(wal_bytes() == 0);
    CHECK_NOTHROW(state.scrub());
}

} // namespace state_damage_test
