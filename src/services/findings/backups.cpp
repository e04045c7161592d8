// The rules about backups.
#include <algorithm>
#include <cmath>

#include <bookstore/services/findings/alarm.hpp>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

constexpr double backup_age_max = 1.5 * day;
constexpr double backup_time_max = hour / 4; ///< a backup that still runs looks like one that has failed
constexpr double following_delay_max = 60;

bool has_replica_of(const Facts& facts, std::string_view group) {
    return std::ranges::any_of(facts.processes, [&](const Process& process) {
        return process.name.starts_with(group) && !process.samples.empty();
    });
}

/// Whether this is a trial shop: started by hand or by scripts/run-local, on loopback, and without secrets.
bool is_sample_shop(const Facts& facts) {
    return highest(facts, "bookstored_start_info") > 0 &&
           highest(facts, "bookstored_has_administrators") == 0 &&
           std::ranges::all_of(facts.processes,
                               [](const Process& one) { return net::is_loopback(one.endpoint); });
}

void check_last_backup(const Facts& facts, Check& check) {
    check.summary = "unknown while a group does not answer";
    if (!has_replica_of(facts, "catalog") || !has_replica_of(facts, "order")) return;
    const double last = last_backup(facts);
    const std::string remedy = highest(facts, "bookstored_start_info") > 0 // without systemd
                                   ? "bookstorectl backup FILE now, and then every day"
                                   : "bookstorectl backup FILE now; journalctl -u bookstored-backup says why "
                                     "the daily one is missing";
    check.summary = "the last backup was made on " + date(last);
    if (last == 0 && is_sample_shop(facts)) {
        check.summary = "none yet";
        check.hint = "this looks like a sample shop; a real one needs " + remedy;
        return;
    }
    if (last == 0)
        check.warning("backup-missing", "shop", "no replica knows of a backup", remedy);
    else if (facts.now - last >= backup_age_max)
        check.warning("backup-old", "shop", check.summary, remedy);
    const auto has_failed = [&](std::string_view group) {
        const double begun = highest(facts, "bookstored_backup_attempt_timestamp_seconds", group);
        return begun > highest(facts, "bookstored_backup_timestamp_seconds", group) &&
               facts.now - begun > backup_time_max;
    };
    if (std::ranges::any_of(groups, has_failed))
        check.warning("backup-failed", "shop", "the last backup was begun, but not completed", remedy);
}

void check_offsite(const Facts& facts, Check& check) {
    if (!has_replica_of(facts, "order")) return;
    const double stored = last_offsite(facts);
    const double failed = highest(facts, "bookstored_backup_offsite_failure_timestamp_seconds");
    const std::string remedy = "journalctl -u bookstored-backup says why; systemctl start bookstored-backup "
                               "tries again; bookstorectl setup --offsite=none ends these backups";
    if (failed > std::max(stored, highest(facts, "bookstored_backup_offsite_end_timestamp_seconds")))
        check.warning("offsite-failed", "shop", "the last off-site backup has failed", remedy);
    else if (stored > 0 && facts.now - stored >= backup_age_max)
        check.warning("offsite-failed", "shop", "the last off-site backup was made on " + date(stored),
                      remedy);
    else if (stored > 0)
        check.summary += "; the last off-site one on " + date(stored);
    else if (last_followed(facts) == 0 && check.hint.empty())
        check.hint = "the shop knows of no backup outside its hosts; see bookstorectl setup --offsite";
}

/// The process that has the follower's last report, or null, and the age of that report.
std::pair<const Process*, double> last_follower_report(const Facts& facts) {
    double delay = INFINITY;
    const Process* informed = nullptr;
    for (const Process& process : facts.processes)
        if (const double at = total(process, "bookstored_backup_followed_timestamp_seconds");
            at > 0 && facts.now + process.ahead - at < delay) {
            delay = facts.now + process.ahead - at;
            informed = &process;
        }
    return {informed, delay};
}

void check_follower(const Facts& facts, Check& check) {
    const std::string remedy = "on its machine, journalctl -u bookstored-follow says why";
    const std::string or_end = "; if it is to stay off, run bookstorectl backup --unfollow";
    const auto [informed, delay] = last_follower_report(facts);
    if (informed == nullptr) {
        if (highest(facts, "bookstored_backup_followed") > 0)
            check.warning("follower-behind", "shop", "the following backup has stopped", remedy + or_end);
        return;
    }
    const std::string behind =
        "the following backup is up to " + whole(std::max(delay, 0.0) + 1) + " s behind";
    check.summary += "; " + behind;
    if (delay > following_delay_max) check.warning("follower-behind", "shop", behind, remedy + or_end);
    if (total(*informed, "bookstored_backup_follower_ahead") > 0)
        check.error("follower-ahead", "shop", "the following backup has changes that the shop has lost",
                    "see docs/operate/restore.md#if-the-shop-has-gone-back-in-time");
    if (total(*informed, "bookstored_backup_follower_cannot_mail") > 0)
        check.warning("follower-cannot-mail", "shop",
                      "the following backup cannot mail the owner if the shop goes silent",
                      remedy + "; then restart that unit");
    if (is_follower_locked_out(facts))
        check.error("entrance-unreachable", key_in_force(*informed, "checkout.url"),
                    "the following backup does not reach the shop at its public address", Visit::remedy);
}

} // namespace

bool is_follower_locked_out(const Facts& facts) {
    const auto [informed, delay] = last_follower_report(facts);
    return informed != nullptr && delay <= following_delay_max &&
           total(*informed, "bookstored_backup_follower_locked_out") > 0;
}

double last_backup(const Facts& facts) {
    return std::min(highest(facts, "bookstored_backup_timestamp_seconds", "catalog"),
                    highest(facts, "bookstored_backup_timestamp_seconds", "order"));
}

double last_followed(const Facts& facts) {
    return highest(facts, "bookstored_backup_followed_timestamp_seconds");
}

double last_offsite(const Facts& facts) {
    const double stored = highest(facts, "bookstored_backup_offsite_timestamp_seconds");
    return stored > highest(facts, "bookstored_backup_offsite_end_timestamp_seconds") ? stored : 0;
}

void check_backups(const Facts& facts, Check& check) {
    if (highest(facts, "bookstored_rehearsal") > 0)
        return check.warning("rehearsal", "shop",
                             "is a rehearsal: it sends no mail and no webhook, and never calls Stripe",
                             "to open it for customers, restore again without --rehearsal");
    check_last_backup(facts, check);
    check_offsite(facts, check);
    check_follower(facts, check);
}

} // namespace bookstore::findings
