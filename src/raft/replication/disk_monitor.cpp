#include "raft/replication/disk_monitor.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>

namespace bookstore::replication {
namespace {

constexpr base::Duration look_interval = base::seconds(1);
constexpr std::uint64_t mebibyte = 1u << 20;

/// A process that has just started is busy, and has verified what it loaded.
constexpr base::Duration first_pass_delay = base::seconds(60);
constexpr base::Duration busy_delay = base::seconds(1);
constexpr std::size_t piece_bytes_max = 256u << 10;

std::uint64_t reserve_of(std::uint64_t configured, const storage::DiskSpace& space) {
    return std::min(configured, space.total_bytes / 20);
}

} // namespace

struct DiskSpaceMonitor::Metrics {
    prometheus::Gauge& free;
    prometheus::Gauge& reserve;
};

DiskSpaceMonitor::DiskSpaceMonitor(std::string group, storage::SpaceProbe probe, std::uint64_t reserve_bytes,
                                   base::Worker& worker, base::Scheduler& scheduler, base::Metrics& metrics)
    : group_(std::move(group)),
      probe_(std::move(probe)),
      reserve_bytes_(reserve_bytes),
      worker_(worker),
      scheduler_(scheduler) {
    if (!probe_) return;
    metrics_ = std::make_unique<Metrics>(
        Metrics{metrics.gauge("bookstored_disk_free_bytes",
                              "Free space on the file system of the data directory", {{"group", group_}}),
                metrics.gauge("bookstored_disk_reserve_bytes",
                              "Writes are refused when less space than this is free", {{"group", group_}})});
}

DiskSpaceMonitor::~DiskSpaceMonitor() = default;

void DiskSpaceMonitor::start(Files files) {
    files_ = std::move(files);
    if (!probe_) return;
    try {
        update(probe_());
    } catch (const std::runtime_error& failure) {
        probe_failed(failure.what());
    }
    look_later();
}

void DiskSpaceMonitor::halt() {
    guard_.cancel();
    timer_.reset();
}

void DiskSpaceMonitor::look_later() {
    timer_ = scheduler_.after(look_interval, [this] { look(); });
}

void DiskSpaceMonitor::look() {
    auto space = std::make_shared<storage::DiskSpace>();
    const auto job = [require = files_.require, probe = probe_, space] {
        require();
        *space = probe();
    };
    worker_.submit(job, guard_.wrap([this, space](const std::exception_ptr& failure) {
        if (failure && is_a<storage::FileLost>(failure)) return files_.lost(base::describe(failure));
        look_later();
        if (failure) return probe_failed(base::describe(failure));
        update(*space);
    }));
}

void DiskSpaceMonitor::probe_failed(const std::string& cause) {
    if (std::exchange(probe_failed_, true)) return;
    base::log::warning("could not determine the free disk space", {{"group", group_}, {"cause", cause}});
}

void DiskSpaceMonitor::update(const storage::DiskSpace& space) {
    probe_failed_ = false;
    free_ = space.free_bytes;
    reserve_ = reserve_of(reserve_bytes_, space);
    metrics_->free.Set(static_cast<double>(free_));
    metrics_->reserve.Set(static_cast<double>(reserve_));
    const auto level = level_for(free_);
    if (level == std::exchange(level_, level)) return;
    if (level == Level::enough)
        base::log::info("the disk has enough free space again",
                        {{"group", group_}, {"free_mb", free_ / mebibyte}});
    else
        base::log::error(
            "the disk is nearly full: refusing writes",
            {{"group", group_}, {"free_mb", free_ / mebibyte}, {"reserve_mb", reserve_ / mebibyte}});
}

/// The level rises only with a quarter more than the mark, so that a disk at the mark does not change its
/// level every second.
DiskSpaceMonitor::Level DiskSpaceMonitor::level_for(std::uint64_t free_bytes) const {
    const auto above = [&](std::uint64_t mark, bool was_below) {
        return free_bytes >= (was_below ? mark + mark / 4 : mark);
    };
    if (above(reserve_, level_ != Level::enough)) return Level::enough;
    return above(reserve_ / 4, level_ == Level::exhausted) ? Level::low : Level::exhausted;
}

std::string DiskSpaceMonitor::shortage() const {
    if (level_ == Level::enough) return {};
    return "the disk is nearly full: " + std::to_string(free_ / mebibyte) + " MiB are left, and " +
           std::to_string(reserve_ / mebibyte) + " MiB are kept in reserve";
}

std::optional<std::uint64_t> DiskSpaceMonitor::free_bytes() const {
    return probe_ ? std::optional(free_) : std::nullopt;
}

void SpaceCheck::require(std::uint64_t bytes) const {
    if (!probe) return;
    const auto space = probe();
    const auto reserve = reserve_of(reserve_bytes, space);
    if (space.free_bytes >= reserve && space.free_bytes - reserve >= bytes) return;
    throw std::runtime_error("no room for a snapshot: it takes " + std::to_string(bytes / mebibyte + 1) +
                             " MiB, and of " + std::to_string(space.free_bytes / mebibyte) +
                             " MiB that are free " + std::to_string(reserve / mebibyte) +
                             " MiB are kept in reserve");
}

prometheus::Gauge& damage_time_gauge(base::Metrics& metrics, const std::string& group) {
    return metrics.gauge("bookstored_damage_timestamp_seconds",
                         "When this replica last found damaged or differing data, repaired or not; 0: never",
                         {{"group", group}});
}

struct Scrubber::Metrics {
    prometheus::Counter& bytes;
    prometheus::Gauge& ended;
    prometheus::Gauge& damaged;
    prometheus::Gauge& damage_time;
};

Scrubber::Scrubber(const std::string& group, const std::string& name, Options options, base::Worker& worker,
                   base::Scheduler& scheduler, base::Random& random, base::Metrics& metrics, Store store)
    : group_(group),
      name_(name),
      options_(options),
      worker_(worker),
      scheduler_(scheduler),
      random_(random),
      store_(std::move(store)) {
    const base::Metrics::Labels labels{{"group", group}, {"part", name}};
    metrics_ = std::make_unique<Metrics>(Metrics{
        metrics.counter("bookstored_scrub_bytes_total", "Bytes that scrubbing has verified", labels),
        metrics.gauge("bookstored_scrub_ended_timestamp_seconds",
                      "When a complete pass last found no damage; 0: not since this process started", labels),
        metrics.gauge("bookstored_scrub_damaged", "1 when the last pass found damage", labels),
        damage_time_gauge(metrics, group)});
}

Scrubber::~Scrubber() = default;

void Scrubber::start() {
    if (options_.bytes_per_second == 0) return;
    const auto period = static_cast<std::uint64_t>(options_.every.count());
    const base::Duration offset{static_cast<base::Duration::rep>(random_.below(period))};
    wait(std::min(first_pass_delay, options_.every) + offset);
}

void Scrubber::halt() {
    guard_.cancel();
    timer_.reset();
}

void Scrubber::set_damage(std::string cause) {
    damage_ = std::move(cause);
    if (!damage_.empty()) metrics_->damage_time.Set(base::unix_seconds(scheduler_.wall_now()));
}

void Scrubber::wait(base::Duration delay) {
    timer_ = scheduler_.after(delay, [this] { read_piece(); });
}

void Scrubber::read_piece() {
    if (store_.busy()) {
        pass_started_.reset(); // what was read so far is being replaced
        return wait(busy_delay);
    }
    if (!pass_started_) pass_started_ = scheduler_.now();
    auto scrubbed = std::make_shared<storage::ScrubProgress>();
    const auto bytes = std::min<std::uint64_t>(options_.bytes_per_second, piece_bytes_max);
    worker_.submit(
        [read = store_.read, scrubbed, bytes] { *scrubbed = read(bytes); },
        guard_.wrap([this, scrubbed](const std::exception_ptr& failure) { piece_read(*scrubbed, failure); }));
}

void Scrubber::piece_read(const storage::ScrubProgress& scrubbed, const std::exception_ptr& failure) {
    if (failure) {
        const bool damaged = is_damage(failure);
        const auto cause = base::describe(failure);
        base::log::error(damaged ? "scrubbing found damage" : "scrubbing failed",
                         {{"group", group_}, {"part", name_}, {"cause", cause}});
        if (damaged) set_damage(cause);
        return pass_ended(damaged);
    }
    metrics_->bytes.Increment(static_cast<double>(scrubbed.bytes));
    if (!scrubbed.pass_complete) {
        const std::chrono::duration<double> seconds(static_cast<double>(scrubbed.bytes) /
                                                    static_cast<double>(options_.bytes_per_second));
        return wait(std::chrono::duration_cast<base::Duration>(seconds));
    }
    damage_.clear();
    verified_at_ = scheduler_.wall_now();
    metrics_->ended.Set(base::unix_seconds(*verified_at_));
    base::log::info("scrubbing found no damage", {{"group", group_}, {"part", name_}});
    pass_ended(false);
}

void Scrubber::pass_ended(bool found_damage) {
    metrics_->damaged.Set(found_damage ? 1 : 0);
    const auto started = pass_started_.value_or(scheduler_.now());
    pass_started_.reset();
    wait(std::max<base::Duration>(started + options_.every - scheduler_.now(), base::seconds(1)));
}

} // namespace bookstore::replication
