// The order of off-site snapshots, and which of them expire.
#include <catch2/catch.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/offsite_restic.hpp"
#include "bookstorectl/admin/offsite_snapshots.hpp"

namespace bookstore::ctl::offsite_test {
namespace {

using Ids = std::vector<std::string>;

std::string snapshot(const std::string& id, const std::string& time, int generation, int journal) {
    return R"({"id":")" + id + R"(","time":"2026-01-)" + time +
           R"(:00:00.123456789+01:00","tags":["shop-7",)" + R"("generation-)" + std::to_string(generation) +
           R"(","journal-)" + std::to_string(journal) + "\"]}";
}

const base::WallTime now = parse_time_with_zone("2026-01-20T12:00:00+01:00").value_or(base::WallTime{});

TEST_CASE("the newest snapshot is that of the newest generation, whenever it was stored", "[ctl][offsite]") {
    const auto found = parse_snapshots(
        "[" + snapshot("former", "19T04", 0, 90) + "," + snapshot("overtaken", "18T05", 100, 101) + "," +
        snapshot("living", "18T04", 100, 102) + "," + snapshot("same", "17T04", 100, 102) +
        R"(,{"id":"untagged","time":"2026-01-20T04:00:00Z","tags":["shop-7"]}])");
    Ids ids;
    for (const OffsiteSnapshot& one : found)
        ids.push_back(one.id);
    CHECK(ids == Ids{"living", "same", "overtaken", "former", "untagged"});
    CHECK(base::to_iso8601(found.front().at) == "2026-01-18T03:00:00.123Z");
    CHECK(tags_of(found.front().origin) == "bookstored,shop-7,generation-100,journal-102");
    CHECK(parse_snapshots("null").empty());
}

TEST_CASE("each kept day keeps the newest snapshot of each generation", "[ctl][offsite]") {
    const auto found = parse_snapshots(
        "[" + snapshot("old", "02T04", 0, 1) + "," + snapshot("early", "10T04", 0, 2) + "," +
        snapshot("last-of-former", "10T05", 0, 3) + "," + snapshot("restored", "10T09", 100, 101) + "," +
        snapshot("recent", "20T04", 100, 102) + "," + snapshot("today", "20T11", 100, 103) + "," +
        snapshot("future", "30T04", 100, 103) + "]");
    CHECK(expired_snapshots(found, 3, now) == Ids{"early"});
    CHECK(expired_snapshots(found, 2, now) == Ids{"early", "old"});
    CHECK(expired_snapshots(found, 1, now) == Ids{"restored", "last-of-former", "early", "old"});
}

TEST_CASE("both forms of an SFTP address name their server", "[ctl][offsite]") {
    CHECK(ssh_destination("sftp:shop@host:/backups") == "shop@host");
    CHECK(ssh_destination("sftp://shop@[::1]:23//backups") == "ssh://shop@[::1]:23");
    CHECK(ssh_destination("s3:https://host/bucket").empty());
}

} // namespace
} // namespace bookstore::ctl::offsite_test
