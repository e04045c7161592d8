// Crashes, and disks that fail or are full.
#include <algorithm>
#include <random>
#include <vector>

#include <sys/wait.h>

#include <catch2/catch.hpp>

#include <bookstore/raft/storage/write_blocked.hpp>

#include "unit/storage/log_fixture.hpp"

namespace log_crash_test {

using namespace bookstore::storage;
using namespace bookstore::storage::test;
using Catch::Contains;

namespace {

constexpr std::size_t sector = 512;

/// A log before and after its last write, which is in `file` at [from, to).
struct LastWrite {
    TemporaryFolder folder;
    std::filesystem::path file;
    std::string before, after; ///< the whole file
    std::size_t from = 0, to = 0;
    std::string old_contents, new_contents;

    explicit LastWrite(const LogWrite& write, std::size_t filler = 300) {
        auto log = open_small(folder.path());
        log->load();
        log->write({.vote = VoteRecord{1, 2}, .append = {record(1, 1, "first"), record(2, 1, "second")}});
        log->write({.append = {record(3, 1, std::string(filler, 'x'))}, .metadata = "members"});
        const auto segments = [&] {
            std::map<std::filesystem::path, std::string> files;
            for (const auto& entry : std::filesystem::directory_iterator(folder.path() / "log"))
                if (entry.path().extension() == ".log") files[entry.path()] = read_file(entry.path());
            return files;
        };
        old_contents = summary(log->load()); // waits for the next segment
        const auto files_before = segments();
        log->write(write);
        new_contents = summary(log->load());
        log.reset();
        for (const auto& [path, bytes] : segments())
            if (const auto was = files_before.find(path); was != files_before.end() && was->second != bytes) {
                file = path;
                before = was->second;
                after = bytes;
            }
        REQUIRE_FALSE(file.empty());
        before.resize(std::max(before.size(), after.size()), '\0');
        while (before[from] == after[from])
            ++from;
        to = after.size();
        while (before[to - 1] == after[to - 1])
            --to;
        copy_ = folder.path() / "copy";
    }

    /// Loads the log with `bytes` in place of the file, and returns its contents or "damaged".
    std::string start_with(const std::string& bytes) {
        kill_copy_of_log(folder.path(), copy_);
        // The next segment was created only after the write.
        for (const auto number : list_segments(copy_ / "log"))
            if (segment_path(copy_ / "log", number).filename() > file.filename() && file_is_new_segment())
                std::filesystem::remove(segment_path(copy_ / "log", number));
        write_file(copy_ / "log" / file.filename(), bytes);
        try {
            auto log = open_small(copy_);
            auto loaded = log->load();
            auto found = summary(loaded);
            // The log can be written and read again.
            const auto next = loaded.base_index + loaded.entries.size() + 1;
            append(*log, next, 5, "next");
            log.reset();
            loaded = inspect_log(copy_.string());
            REQUIRE(loaded.entries.back().index == next);
            loaded.entries.pop_back();
            REQUIRE(summary(loaded) == found);
            return found;
        } catch (const CorruptionError&) {
            return "damaged";
        }
    }

private:
    bool file_is_new_segment() const { return from == segment_header_bytes; }
    std::filesystem::path copy_;
};

LogWrite several_sectors() {
    return {.vote = VoteRecord{3, 1},
            .truncate_from = 3,
            .append = {record(3, 3, std::string(900, 'y')), record(4, 3, std::string(800, 'z'))},
            .compact_to = 1,
            .metadata = "new members"};
}

} // namespace

TEST_CASE("a record that was cut off anywhere is dropped", "[storage][log][crash][heavy]") {
    const auto filler = GENERATE(300u, 3'500u); // in the same segment, and in the next
    LastWrite last(several_sectors(), filler);
    for (auto cut = last.from; cut < last.to; ++cut) {
        const auto bytes = last.after.substr(0, cut) + last.before.substr(cut);
        INFO("cut at " << cut << " of " << last.from << " to " << last.to);
        REQUIRE(last.start_with(bytes) == last.old_contents);
    }
    CHECK(last.start_with(last.after) == last.new_contents);
}

TEST_CASE("a record counts only if all its sectors reached the disk", "[storage][log][crash]") {
    const auto filler = GENERATE(300u, 3'500u);
    LastWrite last(several_sectors(), filler);
    std::mt19937 random(7);
    for (int round = 0; round < 300; ++round) {
        std::string bytes = last.after;
        for (std::size_t at = 0; at < bytes.size(); at += sector)
            if (random() % 2 == 0) bytes.replace(at, sector, last.before.substr(at, sector));
        const auto found = last.start_with(bytes);
        REQUIRE((found == last.old_contents || found == last.new_contents));
        REQUIRE((found == last.new_contents) == (bytes == last.after));
    }
}

TEST_CASE("a segment that was cut short is damaged, because no crash does that", "[storage][log][crash]") {
    LastWrite last(several_sectors());
    for (std::size_t length = 0; length < last.after.size(); length += 7)
        REQUIRE(last.start_with(last.after.substr(0, length)) == "damaged");
    CHECK(last.start_with(last.after) == last.new_contents);
}

TEST_CASE("garbage in place of the last record is damage, not an interrupted write",
          "[storage][log][crash]") {
    LastWrite last(several_sectors());
    std::mt19937 random(7);
    for (auto cut = last.from; cut < last.to; cut += 3) {
        std::string bytes = last.after;
        for (auto at = cut; at < last.to; ++at)
            bytes[at] =
                static_cast<char>(unwritten + static_cast<int>(1 + random() % 255)); // never `unwritten`
        REQUIRE(last.start_with(bytes) == "damaged");
    }
}

TEST_CASE("a killed process loses nothing that it has written", "[storage][log][crash]") {
    const TemporaryFolder folder;
    const auto log = open_small(folder.path());
    log->load();
    for (std::uint64_t i = 1; i <= 40; ++i) {
        append(*log, i, 1, std::string(300, 'x'));
        const auto copy = folder.path() / std::to_string(i);
        kill_copy_of_log(folder.path(), copy);
        CHECK(inspect_log(copy.string()).entries.size() == i);
    }
}

TEST_CASE("a power cut takes no completed write", "[storage][log][crash]") {
    FaultyEnv disk;
    const TemporaryFolder folder;
    const auto log = open_small(folder.path(), disk);
    log->load();
    const auto copy = folder.path() / "copy";
    for (std::uint64_t i = 1; i <= 60; ++i) {
        log->write({.vote = VoteRecord{i, 1},
                    .append = {record(i, i, std::string(i * 30, 'x'))},
                    .compact_to = i / 2});
        disk.power_cut(folder.path(), copy);
        const auto loaded = inspect_log(copy.string());
        REQUIRE(loaded.base_index == i / 2);
        REQUIRE(loaded.base_index + loaded.entries.size() == i);
        REQUIRE(loaded.vote.term == i);
    }
    log->write({.metadata = "members"});
    disk.power_cut(folder.path(), copy);
    CHECK(inspect_log(copy.string()).metadata == "members");
}

TEST_CASE("a write is one pwrite and one fdatasync", "[storage][log]") {
    FaultyEnv disk;
    const TemporaryFolder folder;
    const auto log = open_log(folder.string(), {.segment_bytes = 1u << 20, .env = &disk});
    log->load();
    append(*log, 1, 1, "a");
    log->load(); // waits for the next segment
    const auto writes = disk.writes();
    const auto syncs = disk.syncs();
    log->write({.vote = VoteRecord{2, 1}, .append = {record(2, 2, "b"), record(3, 2, "c")}, .metadata = "m"});
    CHECK(disk.writes() == writes + 1);
    CHECK(disk.syncs() == syncs + 1);
}

TEST_CASE("a record whose sync failed becomes durable when it is loaded", "[storage][log][fault]") {
    FaultyEnv disk;
    const TemporaryFolder folder;
    const auto survived = folder.path() / "survived";
    {
        const auto log = open_small(folder.path(), disk);
        log->load();
        append(*log, 1, 1, "a");
        log->load(); // waits for the next segment
        disk.fail_syncs(true);
        CHECK_THROWS(append(*log, 2, 1, "b"));
        kill_copy_of_log(folder.path(), survived);
        std::filesystem::remove(segment(survived, 2));
        disk.fail_syncs(false);
    }
    // The kernel has the entry, so it is loaded and will be acknowledged.
    const auto writes = disk.writes();
    const auto log = open_small(survived, disk);
    REQUIRE(summary(log->load()) == "0/0 @0:0 1:1:a 2:1:b ");
    CHECK(disk.writes() == writes + 1); // a sync alone would not write the page again
    disk.power_cut(survived, folder.path() / "after");
    CHECK(contents(folder.path() / "after") == "0/0 @0:0 1:1:a 2:1:b ");
}

TEST_CASE("after a failed write or sync every further write is refused", "[storage][log][fault]") {
    FaultyEnv disk;
    const TemporaryFolder folder;
    const auto log = open_small(folder.path(), disk);
    log->load();
    append(*log, 1, 1, "a");
    log->load(); // waits for the next segment
    SECTION("sync") {
        disk.fail_syncs(true);
        CHECK_THROWS_WITH(append(*log, 2, 1, "b"), Contains("0000000001.log: sync: Input/output error"));
    }
    SECTION("write") {
        disk.fail_writes(true);
        CHECK_THROWS_WITH(append(*log, 2, 1, "b"), Contains("0000000001.log: write: Input/output error"));
    }
    disk.fail_syncs(false); // repeated syncs may succeed although data was lost
    disk.fail_writes(false);
    const auto syncs = disk.syncs();
    CHECK_THROWS_WITH(append(*log, 2, 1, "b"), Contains("/log: write refused after an earlier failure: ") &&
                                                   Contains("0000000001.log: "));
    CHECK_THROWS_WITH(log->write({.metadata = "m"}), Contains("refused"));
    CHECK_THROWS_WITH(log->load(), Contains("refused"));
    CHECK(disk.syncs() == syncs);
}

TEST_CASE("after a write beyond the largest file size every further write is refused",
          "[storage][log][fault]") {
    const TemporaryFolder folder;
    const auto log = open_small(folder.path());
    log->load();
    append(*log, 1, 1, "a");
    std::string failure;
    {
        const FileSizeLimit full(200'000);
        try {
            append(*log, 2, 1, std::string(1'000'000, 'x'));
        } catch (const std::runtime_error& e) {
            failure = e.what();
        }
    }
    CHECK_THAT(failure, Contains(".log: write: File too large"));
    CHECK_THROWS_WITH(append(*log, 2, 1, "b"), Contains("refused"));
    kill_copy_of_log(folder.path(), folder.path() / "after");
    CHECK(contents(folder.path() / "after") == "0/0 @0:0 1:1:a ");
}

TEST_CASE("a write that finds the disk full can be repeated, or lost in a crash", "[storage][log][fault]") {
    struct FillingEnv final : QuickEnv {
        ssize_t write_at(int fd, const void* bytes, std::size_t count, off_t offset) override {
            count = std::min(count, room);
            room -= count;
            errno = ENOSPC;
            return count == 0 ? -1 : Env::write_at(fd, bytes, count, offset);
        }
        std::size_t room = SIZE_MAX;
    } disk;
    const TemporaryFolder folder;
    const auto log = open_small(folder.path(), disk);
    log->load();
    append(*log, 1, 1, "a");
    const std::string payload(GENERATE(1'000u, 4'000u, 9'000u), 'x'); // the longer ones begin a segment
    disk.room = GENERATE(0u, 10u, 700u);
    for (int attempt = 0; attempt < 2; ++attempt)
        CHECK_THROWS_AS(append(*log, 2, 1, payload), WriteBlocked);
    kill_copy_of_log(folder.path(), folder.path() / "after");
    CHECK(contents(folder.path() / "after") == "0/0 @0:0 1:1:a ");

    disk.room = SIZE_MAX;
    append(*log, 2, 1, payload);
    append(*log, 3, 1, "c");
    CHECK(summary(log->load()) == "0/0 @0:0 1:1:a 2:1:" + payload + " 3:1:c ");
}

TEST_CASE("without space for another segment the current one grows", "[storage][log][fault]") {
    FaultyEnv disk;
    const TemporaryFolder folder;
    std::uint64_t last = 0;
    {
        const auto log = open_small(folder.path(), disk);
        log->load();
        disk.leave_no_room(true);
        while (last < 20)
            append(*log, ++last, 1, std::string(300, 'x'));
        CHECK(std::filesystem::file_size(segment(folder.path(), 1)) > small_segment);
        CHECK(list_segments(folder.path() / "log").size() == 1);
        disk.leave_no_room(false);
        while (last < 40)
            append(*log, ++last, 1, std::string(300, 'x'));
    }
    CHECK(list_segments(folder.path() / "log").size() > 2);
    CHECK(inspect_log(folder.string()).entries.size() == 40);
}

TEST_CASE("a log that cannot be created is an error", "[storage][log][fault]") {
    const TemporaryFolder folder;
    const auto log = open_small(folder.path());
    {
        const FileSizeLimit full(100);
        CHECK_THROWS_WITH(log->load(), Contains("0000000001.log.new: ") && Contains("File too large"));
    }
    CHECK(list_segments(folder.path() / "log").empty());
    CHECK(summary(log->load()) == "0/0 @0:0 ");
}

TEST_CASE("an unfinished segment is removed", "[storage][log][crash]") {
    const TemporaryFolder folder;
    const auto unfinished = folder.path() / "log" / "0000000001.log.new";
    std::filesystem::create_directory(folder.path() / "log");
    write_file(unfinished, std::string(100, '\0'));
    const auto log = open_small(folder.path());
    CHECK(summary(log->load()) == "0/0 @0:0 ");
    CHECK_FALSE(std::filesystem::exists(unfinished));
}

TEST_CASE("a second store is refused", "[storage][log]") {
    const TemporaryFolder folder;
    const auto log = open_small(folder.path());
    CHECK_THROWS_WITH(open_small(folder.path()), Contains(folder.string() + ": used by another process"));
    const auto child = ::fork();
    if (child == 0) {
        try {
            open_small(folder.path());
        } catch (const std::runtime_error&) {
            ::_exit(0);
        }
        ::_exit(1);
    }
    int status = -1;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(status == 0);
}

TEST_CASE("a missing directory is an error", "[storage][log]") {
    const TemporaryFolder folder;
    CHECK_THROWS_WITH(open_log((folder.path() / "none").string()), Contains("none: lock: "));
}

TEST_CASE("compaction frees disk space", "[storage][log]") {
    const TemporaryFolder folder;
    const auto log = open_small(folder.path());
    log->load();
    std::size_t most = 0;
    for (std::uint64_t i = 1; i <= 300; ++i) {
        log->write({.append = {record(i, 1, std::string(300, 'x'))}, .compact_to = i > 20 ? i - 20 : 0});
        most = std::max(most, list_segments(folder.path() / "log").size());
    }
    CHECK(most <=
          7); // 20 entries need two or three; one before them, the next one, and some that are being removed
    log->load();
    CHECK(list_segments(folder.path() / "log").size() <= 5);
}

TEST_CASE("without a thread for the next segment the log goes on", "[storage][log][fault]") {
    FaultyEnv disk;
    const TemporaryFolder folder;
    {
        const auto log = open_small(folder.path(), disk);
        log->load();
        disk.use_threads(FaultyEnv::Threads::none);
        for (std::uint64_t i = 1; i <= 30; ++i)
            append(*log, i, 1, std::string(300, 'x'));
        CHECK(list_segments(folder.path() / "log").size() == 1);
        disk.use_threads(FaultyEnv::Threads::at_once);
        for (std::uint64_t i = 31; i <= 60; ++i)
            append(*log, i, 1, std::string(300, 'x'));
        CHECK(list_segments(folder.path() / "log").size() > 2);
        // Obsolete segments are removed later.
        disk.use_threads(FaultyEnv::Threads::none);
        log->write({.compact_to = 55});
        CHECK(list_segments(folder.path() / "log").front() == 1);
        CHECK_NOTHROW(log->scrub(100'000));
        disk.use_threads(FaultyEnv::Threads::at_once);
        append(*log, 61, 1, "y");
        CHECK(list_segments(folder.path() / "log").front() > 1);
    }
    CHECK(inspect_log(folder.string()).entries.size() == 6);
}

TEST_CASE("a write does not wait for the next segment", "[storage][log]") {
    /// The work does not finish before the log closes.
    struct Slow final : QuickEnv {
        std::future<bool> run_async(std::function<bool()>) override { return made.get_future(); }
        std::promise<bool> made;
    } env;
    const TemporaryFolder folder;
    {
        const auto log = open_log(folder.string(), {.segment_bytes = small_segment, .env = &env});
        log->load();
        for (std::uint64_t i = 1; i <= 30; ++i)
            append(*log, i, 1, std::string(300, 'x'));
        CHECK(std::filesystem::file_size(segment(folder.path(), 1)) > small_segment);
        env.made.set_value(false);
    }
    CHECK(inspect_log(folder.string()).entries.size() == 30);
}

TEST_CASE("load makes the name of the log's folder durable", "[storage][log][crash]") {
    struct Folders final : QuickEnv {
        int sync(int fd) override {
            synced.push_back(std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd)));
            return 0;
        }
        std::vector<std::filesystem::path> synced;
    } env;
    const TemporaryFolder folder;
    std::filesystem::create_directory(folder.path() / "log"); // by a process that was killed then
    open_log(folder.string(), {.segment_bytes = small_segment, .env = &env})->load();
    CHECK(std::count(env.synced.begin(), env.synced.end(), folder.path()) == 1);
}

TEST_CASE("a segment whose name cannot be made durable is removed", "[storage][log][fault]") {
    struct FolderFails final : QuickEnv {
        int sync(int fd) override {
            struct stat info{};
            if (::fstat(fd, &info) == 0 && !S_ISDIR(info.st_mode)) return 0;
            errno = EIO;
            return -1;
        }
    } env;
    const TemporaryFolder folder;
    CHECK_THROWS_WITH(create_segment(folder.path(), 1, small_segment, env), Contains("sync: "));
    CHECK(std::filesystem::is_empty(folder.path()));
}

} // namespace log_crash_test
