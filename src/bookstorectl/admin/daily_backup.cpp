/// \file
/// The timer of each host runs `backup --daily`. The replicas know when a backup was last begun and when a
/// daily one was last stored, so the first host takes it and the others see that. Nothing locks: at worst, a
/// day has two backups.
#include <algorithm>
#include <cmath>
#include <ctime>
#include <exception>
#include <filesystem>
#include <map>

#include <boost/asio/ip/host_name.hpp>
#include <boost/json/object.hpp>
#include <fnmatch.h>
#include <unistd.h>

#include <bookstore/raft/storage/file.hpp>
#include <bookstore/services/outside/notifications.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/offsite.hpp"
#include "bookstorectl/replicas.hpp"
#include <bookstore/services/findings/findings.hpp>

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace fs = std::filesystem;

constexpr int daily_attempts = 3;
constexpr base::Duration daily_wait_default = base::seconds(600);
constexpr base::Duration daily_retry_pause = base::seconds(30), daily_poll_pause = base::seconds(1);
constexpr auto abandoned_after = std::chrono::hours(12); ///< the unit's time limit

struct DailyRun {
    cluster::Config config;
    fs::path folder;
    std::size_t keep = 0;
    base::Duration wait{};
    std::string day;
    std::string offsite;       ///< the repository; empty: none
    std::uint64_t shop_id = 0; ///< 0: unknown

    fs::path file(std::string_view extension) const { return folder / ("daily-" + day).append(extension); }
    /// The day's file with this number, from 1. Further ones come from --again.
    fs::path numbered(int number) const {
        return file(number == 1 ? ".shop" : "x" + std::to_string(number) + ".shop");
    }
    int count_of_day() const {
        int count = 0;
        while (fs::exists(numbered(count + 1)))
            ++count;
        return count;
    }
    bool is_of_other_shop(const fs::path& backup) const {
        const std::uint64_t id = offline::shop_id_of_backup(backup);
        return id != 0 && id != shop_id;
    }
};

enum class BackupOfDay { missing, begun, stored };

/// Replicas that do not answer count as knowing nothing.
awaitable<BackupOfDay> ask_about_backup(Context& context, const DailyRun& run) {
    auto known = BackupOfDay::missing;
    const auto replicas = co_await find_replicas(context);
    for (const ReplicaAddress& replica : replicas) {
        const auto answer = co_await send_to(context, replica.endpoint, "", http::Verb::get, "/metrics");
        if (!answer || answer->status != 200) continue;
        const double now = base::unix_seconds(context.scheduler.wall_now());
        findings::Process process;
        process.samples = findings::parse_metrics(answer->body);
        if (local_day(total(process, "bookstored_backup_daily_timestamp_seconds")) == run.day)
            co_return BackupOfDay::stored;
        const double begun = total(process, "bookstored_backup_attempt_timestamp_seconds");
        if (begun > total(process, "bookstored_backup_timestamp_seconds") &&
            std::abs(now - begun) < std::chrono::duration<double>(run.wait).count())
            known = BackupOfDay::begun;
    }
    co_return known;
}

/// Returns when the other backup is stored, or when `run.wait` has passed since one was last begun.
awaitable<void> wait_for_other_backup(Context& context, const DailyRun& run) {
    for (bool first = true;; first = false) {
        const BackupOfDay known = co_await ask_about_backup(context, run);
        if (known != BackupOfDay::begun) co_return;
        if (first)
            context.err << "A backup was begun a moment ago; waiting for it, at most for --wait.\n"
                        << std::flush;
        co_await pause_between_polls(context, std::min(run.wait, daily_poll_pause));
    }
}

struct OldBackups {
    std::vector<fs::path> expired, foreign;
};

/// An empty file stands for each backup that is elsewhere. So all hosts together keep `run.keep` days, and
/// days without a backup remove nothing. Backups of another shop stay: this one may have lost its data, and
/// opened empty.
OldBackups find_old_backups(const DailyRun& run) {
    OldBackups old;
    std::map<std::string, std::vector<fs::path>> by_day{{"daily-" + run.day, {}}};
    std::error_code ignored; // the backup reports an unusable folder
    for (const auto& entry : fs::directory_iterator(run.folder, ignored)) {
        std::string stem = entry.path().stem();
        const std::string kind = entry.path().extension();
        if (::fnmatch("daily-[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]?(x+([0-9]))", stem.c_str(),
                      FNM_EXTMATCH) != 0)
            continue;
        stem = stem.substr(0, stem.find('x')); // of --again
        if (kind == ".shop" && run.is_of_other_shop(entry.path())) {
            old.foreign.push_back(entry.path());
            continue;
        }
        // Later days come from a wrong clock, and must not displace today's backup.
        if ((kind == ".shop" || kind == ".elsewhere") && stem <= "daily-" + run.day)
            by_day[stem].push_back(entry.path());
    }
    for (; by_day.size() > run.keep; by_day.erase(by_day.begin()))
        std::ranges::copy(by_day.begin()->second, std::back_inserter(old.expired));
    return old;
}

/// Another host's backup does not do for a repository, and only a new file removes an old one.
bool needs_own_file(const DailyRun& run) {
    return !run.offsite.empty() ||
           std::ranges::any_of(find_old_backups(run).expired,
                               [](const fs::path& file) { return file.extension() == ".shop"; });
}

/// Takes a backup into the day's next numbered file.
awaitable<void> take_numbered_backup(Context& context, const DailyRun& run) {
    // The folder may be on the disk of a replica, which refuses writes below its reserve.
    return take_backup(context, run.numbered(run.count_of_day() + 1), 2 * run.config.storage.reserve_bytes);
}

/// Returns false when the shop has the day's backup already. Throws the failure of the last attempt.
awaitable<bool> take_unless_stored(Context& context, const DailyRun& run) {
    if (run.shop_id != 0 && run.is_of_other_shop(run.file(".shop")))
        throw CommandFailed(run.file(".shop").string() +
                            ": is a backup of another shop. If this shop has lost its data, restore that "
                            "file; otherwise move it away");
    if (run.count_of_day() > 0 && !context.options.has("again")) co_return false;
    const bool is_needed = context.options.has("again") || needs_own_file(run);
    if (!is_needed) co_await wait_for_other_backup(context, run);
    for (int attempt = 1;; ++attempt) {
        const BackupOfDay known = co_await ask_about_backup(context, run);
        if (known == BackupOfDay::stored && !is_needed) co_return false;
        try {
            co_await take_numbered_backup(context, run);
            co_return true;
        } catch (const std::runtime_error& failure) {
            if (attempt == daily_attempts || context.interruption.happened()) throw;
            context.warn(std::string(failure.what()) + "; will try again");
        }
        co_await pause_between_polls(context, std::min(run.wait, daily_retry_pause));
    }
}

/// A killed command leaves its folder, which may be as large as a backup.
void remove_abandoned_backups(const fs::path& folder) {
    std::error_code ignored; // the backup reports an unusable folder, after it has told the replicas
    for (const auto& entry : fs::directory_iterator(folder, ignored))
        if (entry.path().filename().string().starts_with("backup.partial-") &&
            entry.last_write_time(ignored) < fs::file_time_type::clock::now() - abandoned_after)
            fs::remove_all(entry.path(), ignored);
}

void remove_old_backups(Context& context, const DailyRun& run) {
    if (!fs::exists(run.file(".shop")))
        storage::File(run.file(".elsewhere"), storage::File::Mode::create).sync();
    const OldBackups old = find_old_backups(run);
    for (const fs::path& file : old.foreign)
        if (run.shop_id != 0) context.warn(file.string() + ": kept, because it is a backup of another shop");
    for (const fs::path& file : old.expired) {
        storage::remove_stepwise(file);
        if (!context.json()) context.out << file.string() << ": removed\n";
    }
}

/// If the repository has a later backup, perhaps from another host of the shop, this tries once more with a
/// fresh backup. Only the second refusal is an error.
awaitable<void> store_newest_offsite(Context& context, const DailyRun& run) {
    for (bool is_fresh = false;; is_fresh = true) {
        try {
            co_return co_await store_offsite(context, run.offsite, run.config,
                                             run.numbered(run.count_of_day()), run.keep, run.wait);
        } catch (const OutdatedBackup&) {
            if (is_fresh) throw;
        }
        co_await take_numbered_backup(context, run);
    }
}

/// Tells the replicas the result, which makes a failure a finding.
awaitable<void> send_offsite(Context& context, const DailyRun& run) {
    std::exception_ptr failure;
    try {
        co_await store_newest_offsite(context, run);
    } catch (const std::runtime_error& cause) {
        failure = std::make_exception_ptr(
            CommandFailed("the backup is on this host, but " + std::string(cause.what())));
    }
    const auto replicas = co_await find_replicas(context);
    const std::string report =
        failure ? "/v1/backup-reports/offsite-failed" : "/v1/backup-reports/offsite-stored";
    co_await report_backup(context, replicas, read_cluster_secret(context.options), report);
    if (failure) std::rethrow_exception(failure);
}

awaitable<void> mail_backup_failure(Context& context, const DailyRun& run, std::string reason) {
    const outside::Letter letter{
        "The daily backup has failed on " + boost::asio::ip::host_name(),
        printable_lines(reason) + "\n\nOlder backups are kept. Remove the cause, and run on that host:\n\n" +
            "    systemctl start bookstored-backup\n"};
    shop::Entry dated; // gives the mail its Date and Message-ID
    dated.at = context.scheduler.wall_now();
    const outside::Mail mail =
        outside::make_mail(run.config, run.config.settings.name, dated, letter, std::nullopt);
    const auto network = outside::make_curl_network(context.scheduler);
    const outside::Reply reply =
        co_await network->send(run.config.mail, mail, context.scheduler.now() + base::seconds(60));
    if (outside::result_of_mail(reply) != outside::MailResult::sent)
        context.warn("cannot tell the staff by mail: " + reply.problem);
}

awaitable<void> back_up_and_rotate(Context& context, DailyRun& run) {
    run.shop_id = co_await ask_shop_id(context, "");
    remove_abandoned_backups(run.folder);
    const bool taken = co_await take_unless_stored(context, run);
    if (taken) run.shop_id = offline::shop_id_of_backup(run.file(".shop"));
    if (!taken && context.json())
        context.print_json(boost::json::object{{"already_stored", run.day}});
    else if (!taken)
        context.out << "The shop has a backup of " << run.day << " already.\n";
    remove_old_backups(context, run);
    if (!run.offsite.empty()) co_await send_offsite(context, run);
}

} // namespace

awaitable<int> daily_backup(Context& context) {
    const Options& options = context.options;
    if (options.arguments.front() == "-") throw UsageError("-: allowed with --daily is a folder");
    DailyRun run;
    run.folder = options.arguments.front();
    run.keep = kept_days(options);
    run.wait = options.duration("wait", daily_wait_default);
    // The unit leaves the address in the environment, because it may hold a password.
    const char* of_unit = std::getenv("OFFSITE");
    run.offsite = options.setting("offsite").value_or(of_unit == nullptr ? "" : of_unit);
    run.config = read_cluster_config(options);
    run.day = local_day(base::unix_seconds(context.scheduler.wall_now()));
    const auto replicas = co_await find_replicas(context);
    const bool rehearses = co_await is_rehearsal(context, replicas);
    if (rehearses) throw CommandFailed("the shop is a rehearsal, and gets no daily backup");
    std::string reason;
    try {
        co_await back_up_and_rotate(context, run);
        co_return 0;
    } catch (const std::runtime_error& failure) {
        if (run.config.mail.staff.empty() || context.interruption.happened()) throw;
        reason = failure.what();
    }
    co_await mail_backup_failure(context, run, reason);
    throw CommandFailed(reason);
}

} // namespace bookstore::ctl
