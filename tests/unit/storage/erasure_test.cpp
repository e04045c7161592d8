// Erased rows and compacted entries leave no bytes in any file.
#include <set>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>

#include "support/captured_stderr.hpp"
#include "unit/storage/log_fixture.hpp"
#include "unit/storage/state_fixture.hpp"

namespace erasure_test {

using namespace bookstore;
using namespace bookstore::storage;
using namespace bookstore::storage::test;

namespace {

constexpr std::array name_columns{base::Column{"id", base::ColumnType::integer},
                                  base::Column{"name", base::ColumnType::text},
                                  base::Column{"hash", base::ColumnType::integer, 0, true}};
constexpr std::array name_tables{
    base::Table{.name = "names", .columns = name_columns, .archived = true, .erasable = true}};

std::string name_of(std::int64_t id) {
    return "<name " + std::to_string(id) + ">";
}

/// The numbers of the name_of() texts in all files below `folder`.
std::set<std::int64_t> names_in(const std::filesystem::path& folder) {
    const std::string_view begin = "<name ";
    std::set<std::int64_t> found;
    for (const auto& file : std::filesystem::recursive_directory_iterator(folder)) {
        // Closing the index of the write-ahead log would release SQLite's locks.
        if (!file.is_regular_file() || file.path().extension() == ".db-shm") continue;
        const std::string bytes = read_file(file.path());
        for (auto at = bytes.find(begin); at != std::string::npos; at = bytes.find(begin, at + 1)) {
            const std::string rest = bytes.substr(at + begin.size(), 8);
            const auto end = rest.find_first_not_of("0123456789");
            if (end > 0 && end != std::string::npos && rest[end] == '>') found.insert(std::stoll(rest));
        }
    }
    return found;
}

/// A state whose rows are added and emptied at random. Some rows are longer than a page.
class Names {
public:
    Names(const std::filesystem::path& folder, std::uint64_t seed) : random_(seed) { open(folder); }

    void open(const std::filesystem::path& folder) {
        store_ = open_sqlite_state(folder.string(), name_tables);
    }
    StateStore& store() { return *store_; }
    const std::set<std::int64_t>& kept() const { return kept_; }

    /// In one transaction.
    void change(int added, int emptied) {
        base::RowChanges changes;
        for (int i = 0; i < added; ++i) {
            const auto id = static_cast<std::int64_t>(hashes_.size()) + 1;
            const std::string filling(random_.below(random_.below(20) == 0 ? 3'000 : 250), '.');
            put(changes,
                {id, name_of(id) + filling + name_of(id), static_cast<std::int64_t>(random_.next())});
            kept_.insert(id);
        }
        for (int i = 0; i < emptied; ++i) {
            const auto id = static_cast<std::int64_t>(random_.below(hashes_.size())) + 1;
            put(changes, {id, std::string(), std::int64_t{0}});
            kept_.erase(id);
        }
        changes.sort();
        store_->apply(changes, {++version_, 1}, digest_);
    }

private:
    void put(base::RowChanges& changes, const base::Row& row) {
        changes.put(0, row);
        const std::uint64_t hash = base::row_hash(0, row);
        digest_ += hash - std::exchange(hashes_[std::get<std::int64_t>(row.front())], hash);
    }

    base::Random random_;
    std::unique_ptr<StateStore> store_;
    std::set<std::int64_t> kept_;
    std::map<std::int64_t, std::uint64_t> hashes_;
    std::uint64_t digest_ = 0, version_ = 0;
};

using Ids = std::set<std::int64_t>;

} // namespace

TEST_CASE("emptied rows are in no file of the state after a checkpoint", "[storage][erasure]") {
    const TemporaryFolder folder;
    Names names(folder.path(), GENERATE(1U, 2U));
    names.change(100, 0);
    names.store().checkpoint();
    for (int round = 0; round < 100; ++round)
        names.change(40, 40);
    CHECK(names_in(folder.path()).size() > names.kept().size() + 1'000);
    names.store().checkpoint();
    CHECK(names_in(folder.path()) == names.kept());
}

TEST_CASE("a state that was a snapshot keeps no emptied row", "[storage][erasure]") {
    const TemporaryFolder first;
    const TemporaryFolder second;
    Names names(first.path(), 1);
    names.change(500, 100);
    REQUIRE(
        copy_sqlite_state(first.string(), name_tables, 0, second.path() / "state.db", [] { return true; }));
    CHECK(names_in(second.path()) == names.kept());
    names.open(second.path());
    names.change(100, 1'000);
    names.store().checkpoint();
    CHECK(names_in(second.path()) == names.kept());
}

TEST_CASE("rows that are emptied during a scrub are no damage", "[storage][erasure]") {
    const TemporaryFolder folder;
    Names names(folder.path(), GENERATE(1U, 2U, 3U));
    names.change(200, 0);
    int pieces = 0;
    for (int pass = 0; pass < 3; ++pass)
        for (; !names.store().scrub(2'000).pass_complete; ++pieces)
            names.change(3, 6);
    CHECK(pieces > 20);

    Shell(folder.path() / "state.db").run("DELETE FROM names WHERE id = 7");
    CHECK_THROWS_AS(names.store().scrub(1U << 24), CorruptionError);
}

TEST_CASE("a new segment lets compaction remove the entries of a short log", "[storage][erasure]") {
    const TemporaryFolder folder;
    FaultyEnv env;
    env.use_threads(FaultyEnv::Threads::real);
    auto log = open_small(folder.path(), env);
    log->load();
    log->write({.vote = VoteRecord{1, 2},
                .append = {storage::test::record(1, 1, name_of(1))},
                .metadata = "members"});
    log->write({.new_segment = true});
    append(*log, 2, 1, name_of(2));
    log->write({.compact_to = 1});
    log->write({.new_segment = true});
    log.reset();
    CHECK(names_in(folder.path()) == Ids{2});
    CHECK(contents(folder.path()) == "1/2 @1:1 2:1:<name 2> members");

    log = open_small(folder.path(), env);
    log->load();
    log->write({.compact_to = 2});
    for (int round = 0; round < 3; ++round)
        log->write({.new_segment = true});
    log.reset();
    CHECK(names_in(folder.path()).empty());
    CHECK(list_segments(folder.path() / "log") == std::vector<std::uint64_t>{3, 4});
    CHECK(contents(folder.path()) == "1/2 @2:1 members");
}

TEST_CASE("entries that were truncated or reset leave the log's files", "[storage][erasure]") {
    const TemporaryFolder folder;
    const auto log = open_small(folder.path());
    log->load();
    for (const std::int64_t index : {1, 2, 3})
        append(*log, static_cast<std::uint64_t>(index), 1, name_of(index));

    SECTION("truncated, and the log stays shorter") {
        log->write({.new_segment = true});
        log->write({.truncate_from = 2, .append = {storage::test::record(2, 2, "other")}});
        CHECK(names_in(folder.path()) == Ids{1, 2, 3});
        log->write({.compact_to = 1});
        CHECK(summary(log->load()) == "0/0 @1:1 2:2:other ");
    }
    SECTION("reset") {
        log->write({.reset = LogWrite::Reset{9, 2}});
        CHECK(names_in(folder.path()) == Ids{1, 2, 3});
        log->write({.new_segment = true});
        CHECK(summary(log->load()) == "0/0 @9:2 ");
    }
    CHECK(names_in(folder.path()).empty());
}

TEST_CASE("a new segment that the disk had no room for is begun later", "[storage][erasure]") {
    const bookstore::test::CapturedStderr quiet;
    const TemporaryFolder folder;
    FaultyEnv env;
    const auto log = open_small(folder.path(), env);
    log->load();
    env.leave_no_room(true);
    log->write({.append = {storage::test::record(1, 1, name_of(1))}, .compact_to = 1});
    log->write({.new_segment = true});
    CHECK(names_in(folder.path()) == Ids{1});
    env.leave_no_room(false);
    log->write({.new_segment = true});
    log->write({.new_segment = true});
    CHECK(names_in(folder.path()).empty());
}

TEST_CASE("corrupt copies are removed when they are old enough", "[storage][erasure]") {
    const bookstore::test::CapturedStderr quiet;
    const TemporaryFolder folder;
    std::filesystem::create_directory(folder.path() / "log");
    write_file(folder.path() / "log" / "0000000001.log", name_of(1));
    write_file(folder.path() / "state.db", name_of(2));
    write_file(folder.path() / "state.db-wal", name_of(3));
    preserve_corrupt(folder.path() / "log");
    preserve_corrupt(folder.path() / "state.db");
    write_file(folder.path() / "state.db", name_of(4));

    const auto snapshots = open_sqlite_snapshots(folder.string(), name_tables);
    snapshots->drop_corrupt_copies(std::chrono::hours(1));
    CHECK(names_in(folder.path()) == Ids{1, 2, 3, 4});
    snapshots->drop_corrupt_copies({});
    CHECK(names_in(folder.path()) == Ids{4});
}

} // namespace erasure_test
