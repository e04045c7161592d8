// Bytes of the log that change on the disk are found, by a start and by a scrub.
#include <catch2/catch.hpp>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/hash.hpp>

#include "unit/storage/log_fixture.hpp"

namespace log_damage_test {

using namespace bookstore;
using namespace bookstore::storage;
using namespace bookstore::storage::test;
using Catch::Contains;

namespace {

std::string what_is_wrong(const std::filesystem::path& directory) {
    try {
        inspect_log(directory.string());
        return "nothing";
    } catch (const CorruptionError& damage) {
        return damage.what();
    } catch (const std::system_error&) {
        throw;
    } catch (const std::runtime_error& refusal) {
        return std::string("refused: ") + refusal.what();
    }
}

/// Finishes a pass. Returns the verified bytes.
std::size_t scrub_all(LogStore& log, std::size_t piece) {
    std::size_t bytes = 0;
    for (int i = 0; i < 1'000; ++i) {
        const auto scrubbed = log.scrub(piece);
        bytes += scrubbed.bytes;
        if (scrubbed.pass_complete) return bytes;
    }
    FAIL("no end");
    return 0;
}

} // namespace

TEST_CASE("every flipped bit in a record is found; others have no effect", "[storage][log][damage][heavy]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto all = contents(folder.path());
    std::size_t found = 0;
    for (unsigned number = 1; number <= 4; ++number) {
        const auto file = segment(folder.path(), number);
        const std::string before = read_file(file);
        const auto used = before.find_last_not_of(unwritten) + 1;
        // Samples of the unused space.
        for (std::size_t at = 0; at < before.size(); at += at < used ? 1 : 97) {
            INFO("segment " << number << " offset " << at << " of " << used);
            std::string bytes = before;
            bytes[at] = static_cast<char>(bytes[at] ^ (1 << (at % 8)));
            write_file(file, bytes);
            const auto wrong = what_is_wrong(folder.path());
            if (wrong == "nothing")
                REQUIRE(contents(folder.path()) == all);
            else
                ++found;
            // No bit of a record is unused.
            REQUIRE((wrong != "nothing" || at >= used));
        }
        write_file(file, before);
    }
    CHECK(found > 8'000);
}

TEST_CASE("damage is reported with file, place and kind", "[storage][log][damage]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto offset_of = [&](unsigned number, const std::string& text) {
        const auto at = read_file(segment(folder.path(), number)).find(text);
        REQUIRE(at != std::string::npos);
        return at;
    };
    SECTION("a payload in the middle") {
        flip(segment(folder.path(), 1), offset_of(1, "ccccc"));
        CHECK_THAT(
            what_is_wrong(folder.path()),
            Contains("log/0000000001.log: damaged: at offset ") &&
                Contains("where record 3 belongs, there is record 3 (entries 2 to 2), which does not match "
                         "its checksum, but 0000000002.log begins with record "));
    }
    SECTION("a payload in the last segment") {
        flip(segment(folder.path(), 3), offset_of(3, "ppppp"));
        CHECK_THAT(what_is_wrong(folder.path()), Contains("0000000003.log: damaged: ") &&
                                                     Contains("(entries 15 to 15), which does not match "
                                                              "its checksum, and record ") &&
                                                     Contains(" behind it"));
    }
    SECTION("the last record") {
        flip(segment(folder.path(), 3), offset_of(3, "the last"));
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("0000000003.log: damaged: ") &&
                       Contains("there is record 17 (entries 16 to 16), which does not match its checksum"));
    }
    SECTION("a header") {
        flip(segment(folder.path(), 2), 52);
        CHECK_THAT(
            what_is_wrong(folder.path()),
            Contains("0000000002.log: damaged: at offset 32 there is no record, though segments follow it"));
    }
    SECTION("a segment in the middle is missing") {
        std::filesystem::remove(segment(folder.path(), 2));
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("0000000002.log: damaged: missing, and with it entries 1 to "));
    }
    SECTION("the first segment is missing") {
        std::filesystem::remove(segment(folder.path(), 1));
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("0000000001.log: damaged: missing, and with it entries 1 to "));
    }
    SECTION("the last one is missing, and the preallocated one is there") {
        std::filesystem::remove(segment(folder.path(), 3));
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("0000000003.log: damaged: missing, though the one after it is there"));
    }
    SECTION("a whole segment of zeros") {
        write_file(segment(folder.path(), 2), std::string(small_segment, '\0'));
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("0000000002.log: damaged: at offset 0 there is no header of a segment"));
    }
    SECTION("all records of a segment are zeros") {
        auto bytes = read_file(segment(folder.path(), 2)).substr(0, segment_header_bytes);
        write_file(segment(folder.path(), 2), bytes + std::string(small_segment - bytes.size(), '\0'));
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("0000000002.log: damaged: at offset 32 there is nothing but zeros, though "
                            "segments follow"));
    }
    SECTION("a segment under another name") {
        std::filesystem::copy_file(segment(folder.path(), 1), segment(folder.path(), 2),
                                   std::filesystem::copy_options::overwrite_existing);
        CHECK_THAT(what_is_wrong(folder.path()), Contains("0000000002.log: damaged: it is segment 1"));
    }
    SECTION("the number of the format") {
        flip(segment(folder.path(), 1), 3);
        CHECK_THAT(what_is_wrong(folder.path()), Contains("no header of a segment"));
    }
    SECTION("the magic of a record") {
        flip(segment(folder.path(), 1), segment_header_bytes + 3);
        CHECK_THAT(what_is_wrong(folder.path()), Contains("at offset 32 there is no record, though"));
    }
    SECTION("a segment, used or preallocated, was cut short") {
        const unsigned number = GENERATE(1u, 2u, 3u, 4u);
        const auto length = GENERATE(0u, 10u, 32u, 100u, 3'000u, 4'095u);
        std::filesystem::resize_file(segment(folder.path(), number), length);
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("000000000" + std::to_string(number) + ".log: damaged: ") &&
                       (length < 32 ? Contains("no header")
                                    : Contains("cut short: it was created with 4096 bytes")));
        const auto log = open_small(folder.path());
        CHECK_THROWS_AS(log->load(), CorruptionError);
    }
    SECTION("somebody else's file") {
        for (unsigned number = 2; number <= 4; ++number)
            std::filesystem::remove(segment(folder.path(), number));
        write_file(segment(folder.path(), 1), std::string(10'000, '?'));
        CHECK_THAT(what_is_wrong(folder.path()),
                   Contains("0000000001.log: damaged: at offset 0 there is no header of a segment"));
    }
}

TEST_CASE("records that have turned into zeros are damage", "[storage][log][damage]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto file = segment(folder.path(), 3); // the one that is written
    const auto before = read_file(file);
    const auto used = before.find_last_not_of(unwritten) + 1;
    const auto to = GENERATE_REF(used, small_segment); // only in the records, or up to the end of the segment
    for (std::size_t from = 0; from < used; from += 64) {
        INFO("zeros from " << from << " to " << to);
        write_file(file, before.substr(0, from) + std::string(to - from, '\0') + before.substr(to));
        REQUIRE(what_is_wrong(folder.path()) != "nothing");
    }
    SECTION("also of one whole sector of the last step") {
        const auto sector = (used - 1) / 512 * 512;
        write_file(file, before.substr(0, sector) + std::string(512, '\0') + before.substr(sector + 512));
        CHECK_THAT(what_is_wrong(folder.path()), Contains("0000000003.log: damaged"));
    }
}

TEST_CASE("a segment of another log is damage", "[storage][log][damage]") {
    const TemporaryFolder folder;
    const auto make = [&](const std::string& name, char letter) {
        const auto path = folder.path() / name;
        std::filesystem::create_directory(path);
        const auto log = open_small(path);
        log->load();
        for (std::uint64_t i = 1; i <= 12; ++i)
            append(*log, i, 1, std::string(900, letter)); // as many records of the same lengths
        log->load();
        return path;
    };
    const auto one = make("one", 'a');
    const auto other = make("other", 'b');
    std::filesystem::copy_file(segment(other, 2), segment(one, 2),
                               std::filesystem::copy_options::overwrite_existing);
    CHECK_THAT(what_is_wrong(one),
               Contains("0000000001.log: damaged: ") && Contains("but 0000000002.log begins with record "));
}

TEST_CASE("obsolete segments may be missing or come back", "[storage][log]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto kept = folder.path() / "kept";
    kill_copy_of_log(folder.path(), kept);
    {
        const auto log = open_small(folder.path());
        log->load();
        log->write({.compact_to = 13});
        log->load();
        CHECK(list_segments(folder.path() / "log").front() == 3);
    }
    const auto all = contents(folder.path());
    // A power cut has undone the removal of one, but not of the other.
    std::filesystem::copy_file(segment(kept, 1), segment(folder.path(), 1));
    CHECK(contents(folder.path()) == all);
    const auto log = open_small(folder.path());
    CHECK(summary(log->load()) == all);
    CHECK_FALSE(std::filesystem::exists(segment(folder.path(), 1)));
}

TEST_CASE("a corrupt log is refused and can be kept under another name", "[storage][log][damage]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    flip(segment(folder.path(), 1), 100);
    const auto log = open_small(folder.path());
    CHECK_THROWS_AS(log->load(), CorruptionError);
    CHECK_THROWS_WITH(log->load(), Contains("0000000001.log: damaged: ") && Contains("under its old name"));
    const std::string kept = log->preserve_corrupt();
    CHECK_THAT(kept, Contains("log.damaged-"));
    CHECK(list_segments(kept).size() == 4);
    CHECK(summary(log->load()) == "0/0 @0:0 ");
    append(*log, 1, 1, "a");
    CHECK(summary(log->load()) == "0/0 @0:0 1:1:a ");
}

TEST_CASE("a read error is not damage", "[storage][log][damage]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    // A read error that needs no broken disk.
    std::filesystem::remove(segment(folder.path(), 3));
    std::filesystem::create_directory(segment(folder.path(), 3));
    CHECK_THROWS_AS(inspect_log(folder.string()), std::system_error);
    CHECK_THROWS_WITH(inspect_log(folder.string()),
                      Contains("0000000003.log: read at offset 0: Is a directory"));
    const auto log = open_small(folder.path());
    CHECK_THROWS_AS(log->load(), std::system_error);
}

TEST_CASE("the latest corrupt log that held entries is kept", "[storage][log][damage]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto kept = [&] {
        std::vector<std::filesystem::path> found;
        for (const auto& entry : std::filesystem::directory_iterator(folder.path()))
            if (entry.path().filename().string().starts_with("log.damaged-")) found.push_back(entry.path());
        REQUIRE(found.size() == 1);
        return found.front();
    };
    const auto log = open_small(folder.path());
    log->load();
    const auto good = log->preserve_corrupt();
    CHECK(kept() == good);
    const auto bytes = read_file(std::filesystem::path(good) / "0000000001.log");

    // The next log has only an identity when it is damaged.
    log->load();
    log->write({.vote = VoteRecord{1, 2}, .metadata = "a name"});
    CHECK(log->preserve_corrupt() == good);
    CHECK(kept() == good);
    CHECK(read_file(kept() / "0000000001.log") == bytes);

    log->load();
    append(*log, 1, 1, "a");
    const auto later = log->preserve_corrupt();
    CHECK(later != good);
    CHECK(kept() == later);
}

TEST_CASE("the log of a newer program is refused and is not damage", "[storage][log]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    auto file = read_file(segment(folder.path(), 1));
    file[3] = segment_format + 1;
    base::ByteWriter hash;
    hash.u64(base::hash64(std::string_view(file).substr(0, 24)));
    write_file(segment(folder.path(), 1), file.replace(24, 8, hash.view()));
    const auto before = read_file(segment(folder.path(), 1));
    CHECK_THAT(what_is_wrong(folder.path()), Contains("0000000001.log: a newer program wrote this log") &&
                                                 Contains("run the program that wrote it"));
    CHECK_THROWS_WITH(open_small(folder.path())->load(), Contains("run the program that wrote it"));
    CHECK_THAT(what_is_wrong(folder.path()), Catch::StartsWith("refused: "));
    CHECK(read_file(segment(folder.path(), 1)) == before);
}

TEST_CASE("a scrub verifies the whole log in pieces while it is written", "[storage][log][scrub]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto log = open_small(folder.path());
    log->load();
    std::size_t used = 0;
    for (unsigned number = 1; number <= 3; ++number)
        used +=
            read_file(segment(folder.path(), number)).find_last_not_of(unwritten) + 1 - segment_header_bytes;
    for (const std::size_t piece : {1u, 600u, 5'000u, 1'000'000u})
        CHECK(scrub_all(*log, piece) == used);
    // The log grows and is compacted during a pass.
    CHECK_FALSE(log->scrub(600).pass_complete);
    for (std::uint64_t i = 17; i <= 33; ++i)
        append(*log, i, 2, std::string(700, 'x'));
    log->write({.compact_to = 28});
    log->load();
    append(*log, 34, 2, "y");
    CHECK(scrub_all(*log, 600) > 0);
}

TEST_CASE("a scrub finds every damage that a start finds", "[storage][log][scrub]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto log = open_small(folder.path());
    log->load();
    const std::string before[] = {read_file(segment(folder.path(), 1)), read_file(segment(folder.path(), 2)),
                                  read_file(segment(folder.path(), 3))};
    for (unsigned number = 1; number <= 3; ++number) {
        const auto& bytes = before[number - 1];
        for (std::size_t at = 0; at <= bytes.find_last_not_of(unwritten); at += 37) {
            INFO("segment " << number << " offset " << at);
            flip(segment(folder.path(), number), at);
            REQUIRE_THROWS_AS(scrub_all(*log, 2'000), CorruptionError);
            write_file(segment(folder.path(), number), bytes);
            log->load();
        }
    }
    std::filesystem::remove(segment(folder.path(), 2));
    CHECK_THROWS_WITH(scrub_all(*log, 2'000), Contains("0000000002.log: damaged: missing"));
}

TEST_CASE("a scrub names the damaged record", "[storage][log][scrub]") {
    const TemporaryFolder folder;
    make_log(folder.path());
    const auto log = open_small(folder.path());
    log->load();
    const auto at = read_file(segment(folder.path(), 1)).find("eeeee");
    REQUIRE(at != std::string::npos);
    flip(segment(folder.path(), 1), at);
    for (const std::size_t piece : {2'000u, 100'000u})
        CHECK_THROWS_WITH(
            scrub_all(*log, piece),
            Contains("0000000001.log: damaged: at offset ") &&
                Contains("where record 5 belongs, there is record 5 (entries 4 to 4), which does "
                         "not match its checksum"));
}

} // namespace log_damage_test
