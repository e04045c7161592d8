#include "bookstorectl/admin/backup.hpp"

#include <array>
#include <cerrno>
#include <ctime>
#include <exception>
#include <fstream>
#include <map>
#include <system_error>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/poll.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/platform/base/output.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/raft/storage/file.hpp>

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using offline::BackupPart;
namespace json = boost::json;

struct BackupTarget {
    BackupTarget(std::filesystem::path name, std::optional<std::uint64_t> spare)
        : file(std::move(name)), spare_bytes(spare) {}

    std::filesystem::path file;
    std::optional<std::uint64_t> spare_bytes;
    offline::BackupWriter writer{file};
    std::uint64_t received_bytes = 0;

    /// Besides the new part, the size of the whole backup must stay free. The writer needs some of that to
    /// join the parts; a replica on the same disk needs it to grow, and to copy its state.
    void make_sure_of_room(std::uint64_t part_bytes) {
        const std::uint64_t needed = 2 * part_bytes + std::exchange(received_bytes, part_bytes);
        if (!spare_bytes) return;
        const auto folder = std::filesystem::absolute(file).parent_path();
        const std::uint64_t free = storage::disk_space_at(folder).free_bytes;
        if (free < needed + *spare_bytes)
            throw CommandFailed(folder.string() + ": no room for a backup: " + std::to_string(free >> 20) +
                                " MiB are free, and " + std::to_string((needed + *spare_bytes) >> 20) +
                                " are needed; free disk space, for example by removing old backups");
    }
};

awaitable<BackupPart> read_snapshot(Context& context, ReplicaSnapshot& from, BackupTarget& out) {
    const BackupPart part = co_await from.wait_until_complete();
    out.make_sure_of_room(part.bytes);
    for (std::uint64_t offset = 0; offset < part.bytes;) {
        const std::string piece = co_await from.read(offset);
        if (context.interruption.happened()) throw CommandFailed("interrupted");
        if (piece.empty() || piece.size() > part.bytes - offset)
            throw CommandFailed(from.replica().name() + " sent another number of bytes than it announced");
        out.writer.append(from.replica().role, piece);
        offset += piece.size();
    }
    co_return part;
}

/// Drops the snapshot after a failure, too: the replica would refuse the next attempt for some time.
awaitable<BackupPart> copy(Context& context, ReplicaSnapshot& from, BackupTarget& out) {
    BackupPart part;
    std::exception_ptr failure;
    try {
        part = co_await read_snapshot(context, from, out);
    } catch (const std::exception&) {
        failure = std::current_exception();
    }
    co_await from.drop();
    if (failure) std::rethrow_exception(failure);
    co_return part;
}

/// Returns advice if a replica of `role` wants the cluster's credential and the user lacks it; else nothing.
awaitable<std::string> credential_advice(Context& context, const std::vector<ReplicaAddress>& replicas,
                                         std::string role) {
    const std::string file = context.options.shop.secret_file.string();
    const std::string advice = file.empty() ? "; give --config and --secret-file"
                                            : ", but this user cannot read " + file + "; use sudo";
    for (const ReplicaAddress& replica : replicas) {
        if (replica.role != role) continue;
        const auto answer = co_await send_to(context, replica.endpoint, "", http::Verb::get, "/heartbeat");
        if (answer && answer->status == 401)
            co_return replica.name() + " wants the cluster's credential" + advice;
    }
    co_return std::string();
}

/// Prefers followers, because the leader has more work. Waits up to --timeout for a replica that serves,
/// because none does during an election.
awaitable<ReplicaSnapshot> begin_snapshot(Context& context, const std::vector<ReplicaAddress>& replicas,
                                          std::string role, const std::string& secret) {
    const base::TimePoint deadline = context.scheduler.now() + context.options.timeout;
    for (;;) {
        const bool last_round = context.scheduler.now() >= deadline; // a frozen leader makes a round long
        std::string cause;
        std::multimap<int, ReplicaSnapshot> by_rank;
        for (const ReplicaAddress& replica : replicas) {
            if (replica.role != role) continue;
            ReplicaSnapshot source(context, replica, secret);
            const std::optional<int> rank = co_await source.rank();
            if (rank) by_rank.emplace(*rank, source);
        }
        for (auto& ranked : by_rank) {
            try {
                co_await ranked.second.begin();
                co_return ranked.second;
            } catch (const ReplicaUnavailable& failure) {
                cause = std::string("; ") + failure.what();
            }
        }
        if (last_round && by_rank.empty() && secret.empty()) {
            const std::string advice = co_await credential_advice(context, replicas, role);
            if (!advice.empty()) throw CommandFailed(advice);
        }
        if (last_round)
            throw CommandFailed("no replica of the " + role + " group serves" + cause +
                                "; bookstorectl doctor says why");
        co_await pause_between_polls(context);
    }
}

std::string to_text(const BackupPart& part) {
    return "version " + std::to_string(part.version) + ", digest " + roles::json::hex(part.digest) +
           ", generation " + std::to_string(part.generation);
}

std::string to_text(const offline::BackupContents& contents) {
    const auto& [at, order, catalog] = contents.summary;
    return "  begun    " + base::to_iso8601(at) + ", " + std::to_string(contents.bytes) + " bytes\n" +
           "  orders   " + std::to_string(contents.orders) + "; " + to_text(order) + "\n" + "  catalog  " +
           std::to_string(contents.books) + " books; " + to_text(catalog) + "\n" +
           "  sales whose orders a restored shop records: " + std::to_string(contents.unrecorded) + "\n";
}

json::object to_json(const BackupPart& part) {
    return {{"version", part.version},
            {"digest", roles::json::hex(part.digest)},
            {"generation", part.generation}};
}

json::object to_json(const offline::BackupContents& contents) {
    return {{"at", base::to_iso8601(contents.summary.at)},
            {"bytes", contents.bytes},
            {"books", contents.books},
            {"orders", contents.orders},
            {"sales", contents.keys},
            {"unrecorded", contents.unrecorded},
            {"order", to_json(contents.summary.order)},
            {"catalog", to_json(contents.summary.catalog)}};
}

/// Waits until the standard output has taken everything: a file has it on its disk, or the reader of a pipe
/// has read it. A small backup fits into the buffer of a pipe that nobody reads.
awaitable<void> wait_for_output(Context& context) {
    const auto fail = [](int error) {
        throw std::system_error(error, std::generic_category(), "cannot write the output");
    };
    struct stat output{};
    if (::fstat(STDOUT_FILENO, &output) != 0) fail(errno);
    if (S_ISREG(output.st_mode) && ::fsync(STDOUT_FILENO) != 0) fail(errno);
    while (S_ISFIFO(output.st_mode)) {
        pollfd state{STDOUT_FILENO, 0, 0};
        const bool closed = ::poll(&state, 1, 0) > 0;
        int unread = 0;
        if (::ioctl(STDOUT_FILENO, FIONREAD, &unread) != 0 || unread == 0) break;
        if (closed) fail(EPIPE);
        co_await pause_between_polls(context);
    }
}

awaitable<void> write_to_output(Context& context, const std::filesystem::path& path) {
    constexpr std::size_t piece_bytes = 1u << 20;
    std::ifstream file(path, std::ios::binary);
    std::string piece(piece_bytes, '\0');
    while (!file.eof()) {
        file.read(piece.data(), piece_bytes);
        if (file.fail() && !file.eof()) throw CommandFailed(path.string() + ": cannot be read");
        context.out.write(piece.data(), file.gcount());
        base::finish(context.out);
        co_await pause_between_polls(context, base::Duration::zero());
    }
    co_await wait_for_output(context);
}

/// SQLite writes in no order. A FUSE mount such as rclone's may take a file only from its start to its end.
bool is_on_fuse(const std::filesystem::path& file) {
    struct statfs found{};
    return ::statfs(std::filesystem::absolute(file).parent_path().c_str(), &found) == 0 &&
           found.f_type == FUSE_SUPER_MAGIC;
}

void copy_and_verify(const std::filesystem::path& from, const std::filesystem::path& to) {
    const offline::ScratchFolder folder(std::filesystem::absolute(to).parent_path());
    const auto partial = folder.path() / "copy";
    {
        std::ofstream copy(partial, std::ios::binary);
        std::error_code ignored; // the mount may have fixed permissions
        std::filesystem::permissions(partial, std::filesystem::perms(0600), ignored);
        copy << std::ifstream(from, std::ios::binary).rdbuf();
        copy.close();
        if (!copy) throw CommandFailed(to.string() + ": cannot be written; is its storage full?");
    }
    storage::File(partial, storage::File::Mode::read).sync();
    offline::verify_backup(partial);
    if (std::filesystem::exists(to))
        throw CommandFailed(to.string() + ": exists, and a backup is never overwritten");
    storage::rename_durably(partial, to);
}

awaitable<int> end_following(Context& context) {
    const std::string secret = read_cluster_secret(context.options);
    std::string problem;
    const auto replicas = co_await find_replicas(context);
    for (const ReplicaAddress& replica : replicas) {
        if (replica.catalog()) continue;
        const auto answer =
            co_await send_to(context, replica.endpoint, secret, http::Verb::delete_, "/v1/backup-followed");
        if (answer && answer->status == 204) co_return 0;
        problem = replica.name() + ": " + (answer ? problem_text(*answer) : answer.error().message());
    }
    throw CommandFailed(problem + "; this needs a leader");
}

awaitable<int> backup(Context& context) {
    const Options& options = context.options;
    if (options.has("unfollow") != options.arguments.empty())
        throw UsageError(options.has("unfollow")
                             ? "--unfollow: allowed only without FILE"
                             : "backup: an argument is missing; usage: bookstorectl backup FILE");
    if (options.has("unfollow")) co_return co_await end_following(context);
    if (options.has("daily") && options.has("follow"))
        throw UsageError("--follow: allowed only without --daily");
    if (options.has("daily")) co_return co_await daily_backup(context);
    for (const std::string option : {"wait", "again", "offsite"})
        if (options.has(option)) throw UsageError("--" + option + ": allowed only with --daily");
    if (options.has("follow")) co_return co_await following_backup(context);
    if (options.has("keep")) throw UsageError("--keep: allowed only with --daily or --follow");
    co_await take_backup(context, context.options.arguments.front(), std::nullopt);
    co_return 0;
}

constexpr CommandOption backup_options[] = {
    {"secret-file", "FILE", "The cluster's credential, when it has one."},
    {"daily", "", "FILE is a folder for one backup a day."},
    {"follow", "", "FILE is a folder that gets every change at once."},
    {"unfollow", "", "Without FILE: no backup follows the shop any more."},
    {"again", "", "With --daily: also if the shop has one of today."},
    {"offsite", "REPOSITORY", "With --daily: also stores it there, with restic.\nDefault: $OFFSITE."},
    {"keep", "N", "With --daily or --follow: the days to keep: 7."},
    {"wait", "SECONDS", "With --daily: for a backup that another host has\nbegun: 600."},
};

} // namespace

std::size_t kept_days(const Options& options) {
    constexpr std::int64_t kept_days_default = 7, kept_days_max = 10'000;
    return static_cast<std::size_t>(options.number("keep", kept_days_default, 1, kept_days_max));
}

std::string local_day(double unix_seconds) {
    const auto time = static_cast<std::time_t>(unix_seconds);
    std::tm parts{};
    ::localtime_r(&time, &parts);
    std::array<char, 32> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%F", &parts)};
}

std::optional<base::WallTime> parse_time_with_zone(const std::string& text) {
    std::tm parts{};
    std::int64_t ms = 0;
    const char* rest = ::strptime(text.c_str(), "%FT%T", &parts);
    if (rest != nullptr && *rest == '.')
        for (std::int64_t unit = 100; *++rest >= '0' && *rest <= '9'; unit /= 10)
            ms += unit * (*rest - '0');
    if (rest != nullptr) rest = ::strptime(rest, "%z", &parts);
    if (rest == nullptr || *rest != '\0') return std::nullopt;
    const std::int64_t offset = parts.tm_gmtoff; // saved first, because timegm() resets tm_gmtoff
    return base::WallTime{(::timegm(&parts) - offset) * 1'000 + ms};
}

awaitable<bool> is_rehearsal(Context& context, const std::vector<ReplicaAddress>& replicas) {
    for (const ReplicaAddress& replica : replicas) {
        const auto answer = co_await send_to(context, replica.endpoint, "", http::Verb::get, "/metrics");
        if (answer && answer->status == 200)
            co_return answer->body.find("\nbookstored_rehearsal 1") != std::string::npos;
    }
    co_return false;
}

awaitable<bool> report_backup(Context& context, const std::vector<ReplicaAddress>& replicas,
                              const std::string& secret, std::string target) {
    bool catalog_knows = false, order_knows = false;
    TaskGroup calls(context.loop.get_executor());
    for (const ReplicaAddress& replica : replicas) {
        auto call = [&, to = &replica]() -> awaitable<void> {
            const auto answer = co_await send_to(context, to->endpoint, secret, http::Verb::post, target);
            if (answer && answer->status == 204) (to->catalog() ? catalog_knows : order_knows) = true;
        };
        calls.start(std::move(call));
    }
    co_await calls.wait();
    co_return catalog_knows&& order_knows;
}

awaitable<std::string> ask_description(Context& context, const ReplicaAddress& replica,
                                       const std::string& secret) {
    auto answer =
        co_await send_to(context, replica.endpoint, secret, http::Verb::get, "/v1/backup-description");
    if (answer && answer->status == 404) co_return ""; // 0.2.0 and earlier lack this route
    if (answer && answer->status == 200) co_return std::move(answer->body);
    throw ReplicaUnavailable(replica.name() + ": " +
                             (answer ? problem_text(*answer) : answer.error().message()));
}

awaitable<offline::BackupContents> write_backup(Context& context, const std::vector<ReplicaAddress>& replicas,
                                                const std::string& secret, const std::filesystem::path& file,
                                                std::optional<std::uint64_t> spare_bytes) {
    constexpr int attempts = 3;
    std::optional<BackupTarget> out;
    offline::BackupSummary summary;
    std::string description;
    for (int attempt = 1;; ++attempt) {
        out.emplace(file, spare_bytes);
        summary.at = context.scheduler.wall_now();
        try {
            ReplicaSnapshot catalog = co_await begin_snapshot(context, replicas, "catalog", secret);
            summary.catalog = co_await copy(context, catalog, *out);
            ReplicaSnapshot orders = co_await begin_snapshot(context, replicas, "order", secret);
            summary.order = co_await copy(context, orders, *out);
            description = co_await ask_description(context, orders.replica(), secret);
            break;
        } catch (const ReplicaUnavailable& failure) {
            if (attempt == attempts) throw;
            context.warn(std::string(failure.what()) + "; beginning the backup again");
        }
    }

    offline::BackupContents contents;
    std::exception_ptr failure;
    net::Promise<bool> finished;
    const auto worker = base::make_thread_worker(context.scheduler, "backup");
    worker->submit([&] { contents = out->writer.finish(summary, description); },
                   [&failure, finished](std::exception_ptr thrown) {
                       failure = std::move(thrown);
                       finished.set(true);
                   });
    co_await std::move(finished).wait();
    if (failure) std::rethrow_exception(failure);
    co_return contents;
}

awaitable<void> take_backup(Context& context, std::string name, std::optional<std::uint64_t> spare_bytes) {
    const bool to_output = name == "-";
    if (to_output && context.interactive)
        throw UsageError("-: the standard output is a terminal; allowed is a pipe or a file");
    const std::string secret = read_cluster_secret(context.options);
    const auto replicas = co_await find_replicas(context);
    // Before anything can fail, so that monitoring sees the failure.
    co_await report_backup(context, replicas, secret, "/v1/backup-begun");
    std::optional<offline::ScratchFolder> folder;
    const bool is_copied = !to_output && is_on_fuse(name) && !std::filesystem::exists(name);
    const auto file =
        to_output || is_copied ? folder.emplace().path() / "output" : std::filesystem::path(name);
    const auto contents = co_await write_backup(context, replicas, secret, file, spare_bytes);
    if (to_output) co_await write_to_output(context, file);
    if (is_copied) copy_and_verify(file, name);
    // First, because the next report ends the wait of other hosts.
    if (context.options.has("daily"))
        co_await report_backup(context, replicas, secret, "/v1/backup-reports/daily");
    const bool reported = co_await report_backup(context, replicas, secret, "/v1/backup-stored");
    if (!reported)
        context.warn(
            "the backup is complete, but the shop could not be told: doctor and the metrics do not count it");
    std::ostream& out = to_output ? context.err : context.out;
    if (context.json())
        out << json::serialize(to_json(contents)) << "\n";
    else
        out << (to_output ? "standard output" : name) << ": written, read back and verified\n"
            << to_text(contents);
}

const Command backup_command{
    .name = "backup",
    .synopsis = "FILE",
    .summary = "Writes all of a running shop into one SQLite file.",
    .details =
        "Copies the catalog, then the orders and the journal, each from one replica, while the shop goes "
        "on;\n"
        "reads the whole file back, and only then gives it its name. FILE is never overwritten. It has "
        "every\n"
        "order and entry that was answered before the command began, and some of those that were answered\n"
        "meanwhile, and the configuration without secrets. See restore, and verify FILE.\n"
        "FILE may be -: the backup is verified in $TMPDIR or /var/tmp, then written to the standard\n"
        "output; the summary goes to the standard error. Doctor and the metrics count a backup when it is\n"
        "on the disk, or when the reader of the pipe has taken it: check that reader's exit status, too.\n"
        "With --daily, which the package's timer runs on every host, FILE is a folder. The command writes\n"
        "daily-DATE.shop there, unless the shop has a daily backup of today, and removes the oldest. It\n"
        "tries three times, and then tells [mail] staff. --offsite also stores the file, the configuration "
        "and\n"
        "the secrets in a restic repository; restic's own variables give the password and the credentials.\n"
        "With --follow, on another machine, FILE is a folder, too. The command runs until it is stopped.\n"
        "It takes a backup each day, appends the shop's changes four times a second, and tries again\n"
        "after every failure. It learns new hosts from the shop, and mails the owner when the shop is\n"
        "silent. Restore and verify take the folder in the place of a file.\n"
        "\nExit status: 0 done; 1 failed, and nothing is kept unless only --offsite has failed; 2 bad "
        "usage.\n",
    .options = backup_options,
    .arguments_max = 1,
    .run = &backup,
};

} // namespace bookstore::ctl
