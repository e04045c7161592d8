// Tables and columns that later feature levels add to state.db.

#include <array>

#include <catch2/catch.hpp>

#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>

#include "unit/storage/files_fixture.hpp"

namespace bookstore::storage::state_growth_test {
namespace {

using enum base::ColumnType;
using Rows = std::vector<base::Row>;

constexpr std::array grown_columns{base::Column{"id", integer}, base::Column{"name", text},
                                   base::Column{"owner", integer, 5, true}, base::Column{"data", blob, 6}};
constexpr std::array old_tables{base::Table{"parts", std::span(grown_columns).first(2), true}};
constexpr std::array grown_tables{base::Table{"parts", grown_columns, true},
                                  base::Table{"extras", grown_columns, true, false, 4}};

struct GrowingState {
    GrowingState() { put(0, {1, "old"}); }

    void put(std::uint8_t table, const base::Row& row) {
        base::RowChanges changes;
        changes.put(table, row);
        if (table == 0) digest += base::row_hash(table, row);
        store->apply(changes, {++version, 1}, digest);
    }

    void reopen(std::span<const base::Table> tables) {
        store.reset();
        store = open_sqlite_state(folder.string(), tables);
    }

    std::string sql(const char* text) const { return test::Shell(folder.path() / "state.db").run(text); }

    test::TemporaryFolder folder;
    std::unique_ptr<StateStore> store = open_sqlite_state(folder.string(), old_tables);
    std::uint64_t version = 0, digest = 0;
};

TEST_CASE_METHOD(GrowingState, "an earlier program opens the state until a row needs more",
                 "[storage][growth]") {
    reopen(grown_tables);
    put(0, {2, "plain"});
    CHECK(store->read({1, 0, 9}).empty());
    CHECK(store->read({0, 0, 9, 2, 7}).empty());
    CHECK(store->scrub(SIZE_MAX).pass_complete);
    CHECK(sql("PRAGMA user_version") == "1\n");
    reopen(old_tables);
    CHECK(store->read({0, 0, 9}) == Rows{{1, "old"}, {2, "plain"}});
}

TEST_CASE_METHOD(GrowingState, "added columns leave checksums and digest valid", "[storage][growth]") {
    const std::string bytes("\0\xff", 2);
    reopen(grown_tables);
    put(0, {2, "owned", 7});
    CHECK(sql("PRAGMA user_version") == "5\n");
    put(0, {3, "binary", 0, bytes});
    put(0, {4, "owned", 7});
    CHECK(sql("PRAGMA user_version") == "6\n");
    reopen(grown_tables);
    CHECK(store->read({0, 0, 3}) == Rows{{1, "old"}, {2, "owned", 7}, {3, "binary", 0, bytes}});
    CHECK(store->read({0, 2, 9, 2, 7}) == Rows{{4, "owned", 7}});
    CHECK(store->read({.table = 0, .limit = 9, .keys = {0, 1, 4, 5}}) == Rows{{1, "old"}, {4, "owned", 7}});
    CHECK_THAT(
        sql("EXPLAIN QUERY PLAN SELECT * FROM parts WHERE owner = 7 AND owner != 0 AND rowid > 2 ORDER BY 1"),
        Catch::Contains("parts by owner (owner=? AND rowid>?)"));
    CHECK(store->scrub(SIZE_MAX).pass_complete);
    CHECK_THROWS_WITH(reopen(old_tables), Catch::Contains("has columns"));
}

TEST_CASE_METHOD(GrowingState, "a snapshot is installed whichever side has grown", "[storage][growth]") {
    const bool sender_has_grown = GENERATE(false, true);
    const std::string sender = folder.string();
    reopen(grown_tables);
    if (sender_has_grown) put(0, {2, "owned", 7});
    const auto made = open_sqlite_snapshots(sender, grown_tables);
    const auto summary = made->make([] { return true; });
    REQUIRE(summary);

    GrowingState receiver;
    receiver.reopen(grown_tables);
    if (!sender_has_grown) receiver.put(1, {9, "extra", 7});
    const auto snapshots = open_sqlite_snapshots(receiver.folder.string(), grown_tables);
    snapshots->resume("label");
    snapshots->append(made->read_made(0, summary->bytes));
    REQUIRE(snapshots->verify(summary->checksum));
    receiver.store->install();
    CHECK(receiver.store->read({0, 0, 9}) == store->read({0, 0, 9}));
    CHECK(receiver.store->read({1, 0, 9}).empty());
    receiver.put(1, {10, "extra", 7});
    CHECK(receiver.store->read({1, 0, 9}) == Rows{{10, "extra", 7}});
}

TEST_CASE_METHOD(GrowingState, "rows are erased up to a key", "[storage][growth]") {
    reopen(grown_tables);
    base::RowChanges changes;
    changes.erase_until(1, 2); // of a table that the file lacks
    store->apply(changes, {++version, 1}, digest);
    for (const std::int64_t key : {1, 2, 3})
        put(1, {key, "extra"});
    store->apply(changes, {++version, 1}, digest);
    CHECK(store->read({1, 0, 9}) == Rows{{3, "extra"}});
}

} // namespace
} // namespace bookstore::storage::state_growth_test
