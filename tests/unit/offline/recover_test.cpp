#include <bookstore/bookstorectl/offline/recover.hpp>

#include <functional>

#include <catch2/catch.hpp>

#include <bookstore/bookstorectl/offline/verify.hpp>
#include <bookstore/raft/storage/file.hpp>

#include <sys/wait.h>
#include <unistd.h>

#include "unit/offline/shop_folder.hpp"
#include "unit/storage/files_fixture.hpp"

namespace bookstore::offline::recover_test {
namespace {

using Catch::Contains;
using storage::test::TemporaryFolder;

void change_identity(const std::filesystem::path& data,
                     const std::function<void(replication::Identity&)>& how) {
    const auto log = storage::open_log((data / "catalog").string());
    auto identity = replication::decode_identity(log->load().metadata);
    REQUIRE(identity.has_value());
    how(*identity);
    storage::LogWrite write;
    write.metadata = replication::encode(*identity);
    log->write(write);
}

} // namespace

TEST_CASE("recover describes a replica and makes it the only member of its group", "[offline][recover]") {
    const TemporaryFolder folder;
    fill_catalog(folder.path());
    Recovery recovery(folder.path(), "");
    const ReplicaInfo before = recovery.replica();
    CHECK(before.group == "catalog");
    CHECK(before.node == "0000000000000100");
    CHECK(before.slots == 3);
    CHECK(before.generation == 0);
    CHECK(before.last_index == 4);
    CHECK(before.version == 3);
    CHECK(before.voters.size() == 3);
    CHECK(before.majority() == 2);
    CHECK(before.is_voter());
    CHECK(before.written > std::filesystem::file_time_type::clock::now() - std::chrono::hours(1));

    const ReplicaInfo after = recovery.recover();
    CHECK(after.generation == 1);
    CHECK(after.slot == 0);
    CHECK(after.node != before.node);
    CHECK(after.last_index == 6); // who counts now, and where change numbers go on; all before it is kept
    CHECK(after.last_term > before.vote_term);
    REQUIRE(after.voters.size() == 1);
    CHECK(after.voters[0].node == after.node);
}

TEST_CASE("recover completes the interrupted installation of a snapshot", "[offline][recover]") {
    const TemporaryFolder folder;
    fill_catalog(folder.path() / "behind");
    fill_catalog(folder.path() / "installed");
    interrupt_installation(folder.path() / "installed");
    const ReplicaInfo behind = Recovery(folder.path() / "behind", "").replica();
    Recovery recovery(folder.path() / "installed", "");
    const ReplicaInfo before = recovery.replica();
    CHECK(before.last_index == 9);
    CHECK(before.last_term == 3);
    CHECK(before.version == 9);
    CHECK(before.voters.size() == 2);
    CHECK(before.is_more_up_to_date(behind));

    const ReplicaInfo after = recovery.recover();
    CHECK(after.last_index == 11);
    CHECK(after.version == 9);
    CHECK(after.voters.size() == 1);
    const auto log = storage::inspect_log((folder.path() / "installed/catalog").string());
    CHECK(log.base_index == 9);
    CHECK(log.entries.size() == 2);
}

TEST_CASE("a recovered directory is sound and can be recovered again", "[offline][recover]") {
    const TemporaryFolder folder;
    fill_catalog(folder.path());
    Recovery(folder.path(), "").recover();
    CHECK_FALSE(verify_directory(folder.path()).damaged());
    Recovery again(folder.path(), "catalog");
    CHECK(again.replica().voters.size() == 1);
    CHECK(again.recover().generation == 2);
}

TEST_CASE("a majority counts each voter once and no others", "[offline][recover]") {
    ReplicaInfo one, learner, other;
    one.node = "a", learner.node = "g", other.node = "b";
    one.voters = {{"a", 0}, {"b", 1}, {"c", 2}};
    CHECK(one.voters_among({}) == 1);
    CHECK(one.voters_among({learner, one}) == 1);
    CHECK(one.voters_among({learner, other, other}) == 2);
}

TEST_CASE("the more up-to-date replica has the later term or, in the same term, the longer log",
          "[offline][recover]") {
    ReplicaInfo one, other;
    one.last_term = 3, one.last_index = 7;
    other.last_term = 2, other.last_index = 90;
    CHECK(one.is_more_up_to_date(other));
    CHECK_FALSE(other.is_more_up_to_date(one));
    other.last_term = 3;
    CHECK(other.is_more_up_to_date(one));
    one.generation = 1;
    CHECK(one.is_more_up_to_date(other));
    CHECK_FALSE(one.is_more_up_to_date(one));
}

TEST_CASE("recover refuses replicas that must not continue, and does not change them", "[offline][recover]") {
    const TemporaryFolder folder;
    fill_catalog(folder.path());
    const auto refusal = [&](const std::string& group = "") -> std::string {
        try {
            Recovery recovery(folder.path(), group);
            return "none";
        } catch (const std::runtime_error& refused) {
            return refused.what();
        }
    };
    SECTION("another group") {
        CHECK_THAT(refusal("order"), Contains("no replica of the order group"));
    }
    SECTION("two, and no word which") {
        std::filesystem::copy(folder.path() / "catalog", folder.path() / "order");
        CHECK_THAT(refusal(), Contains("--group="));
        CHECK(refusal("catalog") == "none");
    }
    SECTION("a process uses it") {
        const storage::DataDirectory process(folder.path());
        CHECK_THAT(refusal(), Contains("used by process"));
    }
    SECTION("it was removed") {
        change_identity(folder.path(), [](auto& identity) { identity.removed = true; });
        CHECK_THAT(refusal(), Contains("was removed from its group"));
    }
    SECTION("the group was recovered elsewhere") {
        change_identity(folder.path(), [](auto& identity) { identity.superseded_by = 1; });
        CHECK_THAT(refusal(), Contains("recovered without this replica"));
    }
    SECTION("it never belonged to one") {
        change_identity(folder.path(), [](auto& identity) { identity.initial_members.clear(); });
        CHECK_THAT(refusal(), Contains("never belonged"));
    }
    SECTION("it is damaged") {
        storage::test::Shell(folder.path() / "catalog/state.db").run("UPDATE books SET stock = 4");
        CHECK_THAT(refusal(), Contains("damaged"));
    }
}

TEST_CASE("a recovery that is killed has happened completely or not at all", "[offline][recover][crash]") {
    // The bytes that a write reaches the files with are limited: the process dies within it.
    bool happened = false, not_happened = false;
    for (rlim_t bytes = 16; bytes <= (1u << 30) && !(happened && not_happened); bytes *= 2) {
        const TemporaryFolder folder;
        fill_catalog(folder.path());
        const pid_t child = ::fork();
        if (child == 0) {
            Recovery recovery(folder.path(), "");
            const rlimit limit{bytes, bytes}; // SIGXFSZ kills
            ::setrlimit(RLIMIT_FSIZE, &limit);
            recovery.recover();
            ::_exit(0);
        }
        int status = 0;
        REQUIRE(::waitpid(child, &status, 0) == child);
        CHECK_FALSE(verify_directory(folder.path()).damaged());
        const auto generation = Recovery(folder.path(), "").replica().generation;
        const bool ended = WIFEXITED(status) && WEXITSTATUS(status) == 0;
        if (ended) CHECK(generation == 1);
        (generation == 1 ? happened : not_happened) = true;
    }
    CHECK(happened);
    CHECK(not_happened);
}

} // namespace bookstore::offline::recover_test
