#include "roles/group/backup_source.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <exception>
#include <stdexcept>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <prometheus/gauge.h>
#include <sys/stat.h>

#include <bookstore/cluster/description.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/shop/commands.hpp>

#include "roles/group/group_member.hpp"

#include "raft/replication/async.hpp"

namespace bookstore::roles {
namespace {

using base::Errc;
using boost::asio::awaitable;

/// The state's store trails what is applied a little: looked at so often until it has what is asked for.
constexpr base::Duration look_again = base::milliseconds(50);
constexpr std::string_view file_beginning = "backup-";
/// Then a following backup gets the commands that this replica has, and may ask another replica.
constexpr base::Duration log_barrier_time = base::seconds(1);

/// The modification time of an empty file is that of the last report.
struct ReportedTime {
    const char* file;
    const char* metric;
    const char* help;
};
/// By BackupSource::Report.
constexpr std::array reported_times{
    ReportedTime{"last-backup-attempt", "bookstored_backup_attempt_timestamp_seconds",
                 "When a backup was last begun; 0: never"},
    ReportedTime{"last-backup", "bookstored_backup_timestamp_seconds",
                 "When a backup was last stored and verified; 0: never"},
    ReportedTime{"last-daily", "bookstored_backup_daily_timestamp_seconds",
                 "When a daily backup was last stored; 0: never"},
    ReportedTime{"last-offsite", "bookstored_backup_offsite_timestamp_seconds",
                 "When a backup was last stored off-site; 0: never"},
    ReportedTime{"last-offsite-failure", "bookstored_backup_offsite_failure_timestamp_seconds",
                 "When an off-site backup last failed; 0: never"},
    ReportedTime{"last-offsite-end", "bookstored_backup_offsite_end_timestamp_seconds",
                 "When off-site backups were last switched off; 0: never"},
    ReportedTime{"last-followed", "bookstored_backup_followed_timestamp_seconds",
                 "When a following backup last reported that it has every change; 0: never"},
};

void touch_durably(const std::filesystem::path& path) {
    storage::File file(path, storage::File::Mode::create);
    if (::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) != 0)
        throw std::system_error(errno, std::generic_category(), path.string() + ": set the time");
    file.sync();
    storage::sync_directory(path.parent_path());
}

/// In seconds since 1970; 0 when there is no such file.
double modified_at(const std::filesystem::path& path) {
    struct stat status{};
    if (::stat(path.c_str(), &status) != 0) return 0;
    return static_cast<double>(status.st_mtim.tv_sec) + static_cast<double>(status.st_mtim.tv_nsec) / 1e9;
}

/// Snapshots of a process that was killed during a backup.
std::vector<std::filesystem::path> leftovers_in(const std::filesystem::path& folder) {
    std::vector<std::filesystem::path> leftovers;
    std::error_code no_folder; // in simulations
    for (const auto& entry : std::filesystem::directory_iterator(folder, no_folder))
        if (entry.path().filename().string().starts_with(file_beginning)) leftovers.push_back(entry.path());
    return leftovers;
}

/// The copy must leave the reserve to the log.
void require_room(const std::filesystem::path& folder, std::uint64_t reserve) {
    const auto needed = storage::bytes_to_copy(folder.string()) + reserve;
    if (storage::disk_space_at(folder).free_bytes < needed)
        throw std::runtime_error(folder.string() + ": no room for a snapshot beside the state");
}

} // namespace

struct BackupSource::Current {
    std::string name;
    std::filesystem::path file; ///< of its own: one that was given up may be written for a while yet
    std::uint64_t least = 0;    ///< version
    std::uint64_t generation = 0;
    std::optional<storage::SnapshotSummary> summary; ///< when it is complete
    std::optional<Errc> failure;
    base::TimePoint asked{};           ///< the last time that somebody did
    std::atomic<bool> given_up{false}; ///< told to the worker
};

BackupSource::BackupSource(const NodeContext& context, replication::RaftNode& replica,
                           std::filesystem::path folder, std::span<const base::Table> tables,
                           MakeWorker make_worker)
    : context_(context),
      replica_(replica),
      folder_(std::move(folder)),
      tables_(tables),
      make_worker_(std::move(make_worker)),
      self_(std::make_shared<BackupSource*>(this)) {
    show_times();
    for (const auto& leftover : leftovers_in(folder_))
        remove(leftover);
}

BackupSource::BackupSource(const NodeContext& context, replication::RaftNode& replica,
                           std::filesystem::path folder, std::span<const base::Table> tables)
    : BackupSource(context, replica, std::move(folder), tables, [&scheduler = context.scheduler] {
          return base::make_thread_worker(scheduler, "backup", base::Priority::background);
      }) {}

/// The worker completes its jobs, so the file is removed.
BackupSource::~BackupSource() {
    if (current_) give_up();
}

awaitable<base::result<std::string>> BackupSource::begin(base::TimePoint deadline) {
    if (current_ && context_.scheduler.now() < current_->asked + in_use_for) co_return Errc::overloaded;
    if (current_) give_up();
    const auto current = std::make_shared<Current>();
    current->asked = context_.scheduler.now();
    current->name = context_.random.uuid();
    current_ = current;
    const auto reached = co_await barrier_(deadline);
    if (reached.has_error()) {
        if (current_ == current) give_up();
        co_return reached.error();
    }
    if (current_ != current) co_return Errc::overloaded; // it has been waiting for too long
    current->asked = context_.scheduler.now();
    current->file = folder_ / (std::string(file_beginning) + current->name);
    current->least = *reached;
    current->generation = replica_.status().generation;
    keep(current);
    make(current);
    co_return current->name;
}

void BackupSource::show_times() {
    followed_at_ = modified_at(folder_ / reported_times.back().file);
    for (const auto& [file, metric, help] : reported_times)
        context_.metrics.gauge(metric, help, {{"group", folder_.filename()}})
            .Set(modified_at(folder_ / file));
    if (orders_ != nullptr) show_following();
}

/// Runs each second, because the group's state changes without a request to this replica.
void BackupSource::show_following() {
    const bool followed = orders_->is_followed().value_or(followed_at_ > 0);
    context_.metrics.gauge("bookstored_backup_followed", "1 if a following backup should run")
        .Set(followed ? 1 : 0);
    context_.metrics.gauge(reported_times.back().metric, reported_times.back().help, {{"group", "order"}})
        .Set(followed ? followed_at_ : 0);
    next_showing_ = context_.scheduler.after(base::seconds(1), [this] { show_following(); });
}

void BackupSource::show(FollowerReport report) {
    context_.metrics.gauge("bookstored_backup_follower_ahead", "1 if it has changes that the shop has lost")
        .Set(report.ahead ? 1 : 0);
    context_.metrics.gauge("bookstored_backup_follower_cannot_mail", "1 if it cannot mail the owner")
        .Set(report.cannot_mail ? 1 : 0);
    context_.metrics.gauge("bookstored_backup_follower_locked_out", "1 if the public address fails for it")
        .Set(report.locked_out ? 1 : 0);
}

void BackupSource::serve_follower(const shop::OrderState& state, cluster::LeaderClient& group) {
    orders_ = &state;
    order_group_ = &group;
    show({});
    show_following();
}

awaitable<base::result<void>> BackupSource::note_following(bool followed, base::TimePoint deadline) {
    if (followed && orders_->is_followed() == true) co_return base::result<void>();
    std::string command = shop::encode(shop::OrderCommand{shop::NoteFollowing{followed}});
    CO_CHECK(co_await propose_to(*order_group_, order_group_methods, std::move(command), deadline,
                                 cluster::Repeat::always));
    co_return base::result<void>();
}

awaitable<base::result<std::string>> BackupSource::describe(base::TimePoint deadline) {
    CO_CHECK(co_await barrier_(deadline)); // a replica that is cut off may know former members
    const auto described = std::make_shared<cluster::Description>(
        cluster::describe(context_.config, context_.directory->replicas()));
    const shop::Settings* saved = orders_->settings();
    const shop::Settings& settings = saved != nullptr ? *saved : context_.config.settings;
    described->values["about.feature-level"] = {std::to_string(base::feature_level)};
    described->values["about.name"] = {settings.name};
    described->values["about.locale"] = {settings.locale};
    described->values["about.time-zone"] = {settings.time_zone};
    if (is_test_mode(context_.config)) described->values["about.stripe-mode"] = {"test"};
    std::function<void()> job = [described, file = context_.config.file] {
        described->add_files_beside(file);
    };
    const bool complete = co_await use_small_files(std::move(job));
    if (!complete) co_return Errc::storage_failed;
    co_return described->to_json();
}

awaitable<bool> BackupSource::record(Report report) {
    const auto file = folder_ / reported_times.at(static_cast<std::size_t>(report)).file;
    std::function<void()> job = [file] { touch_durably(file); };
    const bool recorded = co_await use_small_files(std::move(job));
    show_times();
    co_return recorded;
}

awaitable<bool> BackupSource::use_small_files(std::function<void()> job) {
    if (!small_files_) small_files_ = make_worker_();
    net::Promise<bool> promise;
    small_files_->submit(std::move(job), [promise](const std::exception_ptr& failure) {
        if (failure)
            base::log::warning("cannot use a file for a backup", {{"cause", base::describe(failure)}});
        promise.set(!failure);
    });
    co_return co_await std::move(promise).wait();
}

base::Worker& BackupSource::worker() {
    if (!worker_) worker_ = make_worker_();
    return *worker_;
}

/// Removing gigabytes takes seconds. The worker does it after the jobs that still use the file.
void BackupSource::remove(const std::filesystem::path& file) {
    worker().submit([file] { storage::remove_stepwise(file); }, {});
}

void BackupSource::make(std::shared_ptr<Current> current) {
    replica_.store_applied();
    const auto made = std::make_shared<std::optional<storage::SnapshotSummary>>();
    const auto done = [weak = std::weak_ptr(self_), current, made](std::exception_ptr failure) {
        const auto self = weak.lock();
        if (!self || (*self)->current_ != current) return;
        if (failure) {
            current->failure = replication::is_damage(failure) ? Errc::corrupt : Errc::storage_failed;
            base::log::warning("a snapshot for a backup cannot be made",
                               {{"cause", base::describe(failure)}});
        } else if (!*made) {
            return (*self)->make_later(current);
        }
        current->summary = *made;
        (*self)->keep(current);
    };
    worker().submit(
        [current, made, folder = folder_, tables = tables_, reserve = context_.config.storage.reserve_bytes] {
            const auto wanted = [&current] { return !current->given_up; };
            if (!wanted()) return;
            require_room(folder, reserve);
            *made =
                storage::copy_sqlite_state(folder.string(), tables, current->least, current->file, wanted);
        },
        done);
}

/// For as long as somebody asks for it.
void BackupSource::make_later(const std::shared_ptr<Current>& current) {
    again_ = context_.scheduler.after(look_again, [this, current] {
        if (current_ == current) make(current);
    });
}

/// From now on for as long again.
void BackupSource::keep(const std::shared_ptr<Current>& current) {
    timer_ = context_.scheduler.after(kept_for, [this, current] {
        if (current_ == current) give_up();
    });
}

void BackupSource::give_up() {
    current_->given_up = true;
    timer_.reset();
    again_.reset();
    if (!current_->file.empty()) remove(current_->file);
    current_.reset();
}

std::shared_ptr<BackupSource::Current> BackupSource::find(const std::string& name) {
    return current_ && current_->name == name ? current_ : nullptr;
}

base::result<BackupSource::Made> BackupSource::look(const std::string& name) {
    const auto current = find(name);
    if (!current) return Errc::not_found;
    current->asked = context_.scheduler.now();
    keep(current);
    if (current->failure) return *current->failure;
    if (!current->summary) return Made{false, current->generation, {}};
    return Made{true, current->generation, *current->summary};
}

awaitable<base::result<std::string>> BackupSource::read(std::string name, std::uint64_t offset) {
    const auto current = find(name);
    if (!current) co_return Errc::not_found;
    if (!current->summary) co_return Errc::not_ready;
    current->asked = context_.scheduler.now();
    keep(current);
    net::Promise<base::result<std::string>> promise;
    const auto piece = std::make_shared<std::string>();
    worker().submit(
        [current, piece, offset] {
            const storage::File file(current->file, storage::File::Mode::read);
            if (offset < file.size()) *piece = file.read_uncached(offset, piece_bytes);
        },
        [promise, piece](std::exception_ptr failure) {
            if (failure)
                promise.set(Errc::storage_failed);
            else
                promise.set(std::move(*piece));
        });
    co_return co_await std::move(promise).wait();
}

awaitable<base::result<replication::LogPage>> BackupSource::read_log(std::uint64_t after,
                                                                     base::TimePoint deadline) {
    const auto until = std::min(deadline, context_.scheduler.now() + log_barrier_time);
    auto reached = co_await barrier_(until);
    // The reader concludes from a current replica that is behind it that the group was set back.
    if (reached && replica_.applied() < after) reached = co_await replica_.read_barrier(until);
    auto page = replica_.read_log(after);
    if (page) page->current = reached.has_value();
    co_return page;
}

void BackupSource::drop(const std::string& name) {
    if (find(name)) give_up();
}

} // namespace bookstore::roles
