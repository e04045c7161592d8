// Contents of a log, also after restarts, kills and power cuts.
#include <bookstore/raft/storage/log_store.hpp>

#include <algorithm>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>

#include "support/memory_log.hpp"
#include "unit/storage/log_fixture.hpp"

namespace log_store_test {

using namespace bookstore;
using namespace bookstore::storage;
using namespace bookstore::storage::test;
using Catch::Contains;

namespace {

std::unique_ptr<LogStore> opened(const std::filesystem::path& directory) {
    auto log = open_small(directory);
    log->load();
    return log;
}

bool one_in(base::Random& random, std::uint64_t n) {
    return random.below(n) == 0;
}

/// Any write that may come next, as the core or a snapshot could ask for it.
LogWrite random_write(base::Random& random, const LoadedLog& log) {
    LogWrite write;
    auto last = log.base_index + log.entries.size();
    if (one_in(random, 4)) write.vote = VoteRecord{log.vote.term + random.below(2), random.below(5)};
    if (one_in(random, 6)) {
        const auto from = log.base_index + 1 + random.below(log.entries.size() + 2);
        write.truncate_from = from;
        last = std::min(last, from - 1);
    }
    const auto entries = one_in(random, 3) ? 0 : random.below(6);
    const std::size_t longest = one_in(random, 30) ? 9'000 : 400;
    for (std::uint64_t i = 0; i < entries; ++i)
        write.append.push_back(
            record(++last, log.vote.term + random.below(2),
                   std::string(random.below(longest), static_cast<char>(random.below(256)))));
    if (one_in(random, 5)) write.compact_to = random.below(last + 1);
    if (one_in(random, 50)) write.reset = LogWrite::Reset{random.below(2 * last + 10), log.vote.term};
    if (one_in(random, 10)) write.metadata = std::string(random.below(100), 'm');
    return write;
}

/// One log through `steps` steps, some of which are the last of their process.
void live(std::uint64_t seed, int steps) {
    INFO("seed " << seed);
    base::Random random(seed);
    const TemporaryFolder folder;
    FaultyEnv env;
    if (seed % 4 == 0) env.use_threads(FaultyEnv::Threads::real);
    bookstore::test::LogDisk disk;
    bookstore::test::MemoryLog model(disk);
    auto path = folder.path() / "0";
    std::filesystem::create_directory(path);
    auto log = open_small(path, env);
    REQUIRE(summary(log->load()) == summary(model.load()));
    for (int i = 1; i <= steps; ++i) {
        const auto write = random_write(random, model.load());
        env.fail_names(one_in(random, 20)); // whatever needs them is tried another time
        log->write(write);
        model.write(write);
        if (one_in(random, 3)) REQUIRE_NOTHROW(log->scrub(random.below(3'000)));
        if (!one_in(random, 8)) continue;
        const auto next = folder.path() / std::to_string(i);
        if (one_in(random, 2))
            env.power_cut(path, next, [&] { return one_in(random, 2); });
        else
            kill_copy_of_log(path, next);
        log.reset();
        env.fail_names(false);
        path = next;
        env.adopt(path);
        REQUIRE(contents(path) == summary(model.load()));
        log = open_small(path, env);
        REQUIRE(summary(log->load()) == summary(model.load()));
        if (one_in(random, 3)) REQUIRE(summary(log->load()) == summary(model.load()));
    }
    REQUIRE(list_segments(path / "log").size() < 60);
}

} // namespace

TEST_CASE("a new log is empty", "[storage][log]") {
    const TemporaryFolder folder;
    CHECK(summary(open_log(folder.string())->load()) == "0/0 @0:0 ");
    CHECK(summary(open_log(folder.string())->load()) == "0/0 @0:0 ");
}

TEST_CASE("everything written is there after a restart", "[storage][log]") {
    const TemporaryFolder folder;
    const std::string payload("\0binary\xff", 8);
    const std::uint64_t vote = 0xfedc'ba98'7654'3210; // an identity may use all 64 bits
    {
        const auto log = opened(folder.path());
        log->write({.vote = VoteRecord{7, vote}, .append = {record(1, 6, payload), record(2, 7, "")}});
        log->write({.metadata = std::string("members\0", 8)});
        append(*log, 3, 7, "c");
    }
    const auto log = inspect_log(folder.string());
    CHECK(log.vote.term == 7);
    CHECK(log.vote.vote == vote);
    CHECK(log.metadata == std::string("members\0", 8));
    REQUIRE(log.entries.size() == 3);
    CHECK(log.entries[0].kind == 1);
    CHECK(*log.entries[0].payload == payload);
    CHECK(log.entries[1].payload->empty());
    CHECK(log.entries[2].term == 7);
}

TEST_CASE("the parts of a write take effect in order", "[storage][log]") {
    const TemporaryFolder folder;
    const auto log = opened(folder.path());
    log->write({.append = {record(1, 1, "a"), record(2, 1, "b"), record(3, 2, "c"), record(4, 2, "d")}});
    const auto now = [&] { return summary(log->load()); };

    SECTION("a conflict: truncate, then append") {
        log->write({.vote = VoteRecord{3, 1}, .truncate_from = 3, .append = {record(3, 3, "x")}});
        CHECK(now() == "3/1 @0:0 1:1:a 2:1:b 3:3:x ");
    }
    SECTION("to truncate above the end is nothing") {
        log->write({.truncate_from = 5, .append = {record(5, 2, "e")}});
        CHECK(now() == "0/0 @0:0 1:1:a 2:1:b 3:2:c 4:2:d 5:2:e ");
    }
    SECTION("compaction keeps the term of what it erased last") {
        log->write({.append = {record(5, 3, "e")}, .compact_to = 3});
        CHECK(now() == "0/0 @3:2 4:2:d 5:3:e ");
        log->write({.compact_to = 2}); // done already
        CHECK(now() == "0/0 @3:2 4:2:d 5:3:e ");
    }
    SECTION("a write may compact what it appends") {
        log->write({.append = {record(5, 3, "e"), record(6, 4, "f")}, .compact_to = 5});
        CHECK(now() == "0/0 @5:3 6:4:f ");
    }
    SECTION("everything can be compacted, and the log goes on behind it") {
        log->write({.compact_to = 4});
        append(*log, 5, 4, "e");
        CHECK(now() == "0/0 @4:2 5:4:e ");
    }
    SECTION("a reset starts behind a snapshot, above or below") {
        const std::uint64_t base = GENERATE(100u, 2u);
        log->write({.reset = LogWrite::Reset{base, 9}});
        append(*log, base + 1, 9, "z");
        const auto index = std::to_string(base);
        CHECK(now() == "0/0 @" + index + ":9 " + std::to_string(base + 1) + ":9:z ");
    }
    SECTION("metadata goes with the rest of a write") {
        log->write({.compact_to = 3, .metadata = "who counts"});
        CHECK(log->load().metadata == "who counts");
        log->write({.reset = LogWrite::Reset{100, 9}, .metadata = "who counts now"});
        CHECK(log->load().metadata == "who counts now");
        log->write({.vote = VoteRecord{7, 1}});
        CHECK(log->load().metadata == "who counts now");
    }
}

TEST_CASE("a reopened log continues at its end", "[storage][log]") {
    const TemporaryFolder folder;
    opened(folder.path())->write({.reset = LogWrite::Reset{10, 2}});
    append(*opened(folder.path()), 11, 3, "a");
    append(*opened(folder.path()), 12, 3, "b");
    CHECK(contents(folder.path()) == "0/0 @10:2 11:3:a 12:3:b ");
}

TEST_CASE("inspecting a log changes nothing", "[storage][log]") {
    const TemporaryFolder folder;
    append(*opened(folder.path()), 1, 1, "a");
    std::filesystem::resize_file(segment(folder.path(), 2), small_segment + 100); // as if it had grown
    const auto before = read_file(segment(folder.path(), 1));
    CHECK(contents(folder.path()) == "0/0 @0:0 1:1:a ");
    CHECK(contents(folder.path()) == "0/0 @0:0 1:1:a ");
    CHECK(read_file(segment(folder.path(), 1)) == before);
    CHECK(std::filesystem::file_size(segment(folder.path(), 2)) == small_segment + 100);
    CHECK_THROWS_WITH(inspect_log((folder.path() / "none").string()), Contains("none/log"));
}

TEST_CASE("the log equals its model after random writes, restarts, kills and power cuts",
          "[storage][log][property][heavy]") {
    for (std::uint64_t seed = 1; seed <= 24; ++seed)
        live(seed, 150);
}

TEST_CASE("a power cut between any two system calls leaves the log before or after a write",
          "[storage][log][property][crash]") {
    base::Random random(1);
    const TemporaryFolder folder;
    FaultyEnv env;
    bookstore::test::LogDisk disk;
    bookstore::test::MemoryLog model(disk);
    const auto path = folder.path() / "log-of-it";
    const auto cut = folder.path() / "cut";
    std::filesystem::create_directory(path);
    auto log = open_small(path, env);
    log->load();
    int cuts = 0;
    for (int i = 1; i <= 200; ++i) {
        INFO("write " << i);
        const auto write = random_write(random, model.load());
        const auto before = summary(model.load());
        model.write(write);
        const auto after = summary(model.load());
        std::string found = before;
        env.before_call = [&] {
            env.power_cut(path, cut, [&] { return one_in(random, 2); });
            const auto now = contents(cut);
            REQUIRE((now == before || now == after));
            REQUIRE((found == before || now == after)); // there is no way back
            found = now;
            ++cuts;
        };
        log->write(write);
        env.before_call = [] {};
        env.power_cut(path, cut);
        REQUIRE(contents(cut) == after);
    }
    CHECK(cuts > 400);
}

} // namespace log_store_test
