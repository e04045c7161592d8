#include "unit/findings/healthy.hpp"

namespace bookstore::findings::backups_test {
namespace {

using namespace healthy;
using healthy::findings, healthy::shop;

TEST_CASE("a backup that is old, or of one group only", "[findings]") {
    Facts facts = shop();
    facts.now += 86'400;
    const std::string remedy =
        " -> bookstorectl backup FILE now; journalctl -u bookstored-backup says why the daily one is missing";
    CHECK(findings(facts) == Texts{"warning backup: shop: the last backup was made on 2027-01-14" + remedy});
    facts = shop();
    std::erase_if(facts.processes[3].samples,
                  [](const Sample& sample) { return sample.name == "bookstored_backup_timestamp_seconds"; });
    CHECK(findings(facts) == Texts{"warning backup: shop: no replica knows of a backup" + remedy});
}

TEST_CASE("a following backup that is behind", "[findings]") {
    Facts facts = shop();
    facts.processes[3].samples.push_back({"bookstored_backup_followed_timestamp_seconds", {}, facts.now - 4});
    CHECK(findings(facts).empty());
    facts.now += 60;
    CHECK(findings(facts) ==
          Texts{"warning backup: shop: the following backup is up to 65 s behind -> on its "
                "machine, journalctl -u bookstored-follow says why; if it is to stay off, run bookstorectl "
                "backup --unfollow"});
}

TEST_CASE("a follower that has never reached the present hosts has stopped", "[findings]") {
    CHECK(codes(shop("bookstored_backup_followed 0\n")).empty());
    CHECK(codes(shop("bookstored_backup_followed 1\n")) == Texts{"follower-behind"});
}

TEST_CASE("only the follower's last report says whether it is ahead or cannot mail", "[findings]") {
    Facts facts = shop("bookstored_backup_followed_timestamp_seconds 1799999990\n"
                       "bookstored_backup_follower_ahead 1\nbookstored_backup_follower_cannot_mail 1\n");
    CHECK(codes(facts) == Texts{"follower-ahead", "follower-cannot-mail"});
    facts.processes[3].samples.push_back({"bookstored_backup_followed_timestamp_seconds", {}, facts.now - 4});
    CHECK(codes(facts).empty());
}

TEST_CASE("a backup has failed when it is not complete after a quarter of an hour", "[findings]") {
    Facts facts = shop("bookstored_backup_attempt_timestamp_seconds{group=\"catalog\"} 1799999200\n");
    CHECK(codes(facts).empty());
    facts.now += 101;
    CHECK(codes(facts) == Texts{"backup-failed"});
}

TEST_CASE("off-site backups that fail or stop are a finding until they are ended", "[findings]") {
    const auto at = [](const std::string& event, const std::string& time) {
        return "bookstored_backup_offsite_" + event + "timestamp_seconds " + time + "\n";
    };
    const std::string recent = at("", "1799990000"), old = at("", "1799870000");
    CHECK(codes(shop(recent + at("failure_", "1799980000"))).empty());
    for (const std::string& trouble : {old, recent + at("failure_", "1799995000")}) {
        CHECK(codes(shop(trouble)) == Texts{"offsite-failed"});
        CHECK(codes(shop(trouble + at("end_", "1799999000"))).empty());
    }
}

TEST_CASE("a group that does not answer says nothing about backups", "[findings]") {
    Facts facts = shop();
    facts.processes[3] = {"order-0", {"shop-1", 12}, "connection refused"};
    CHECK(codes(facts) == Texts{"replica-down", "order-no-leader"});
}

} // namespace
} // namespace bookstore::findings::backups_test
