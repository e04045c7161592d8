#pragma once
/// \file
/// Is the disk full, and is what it holds intact? (Whether it is slow: DiskLatency in log_writer.hpp.)
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/raft/storage/corruption.hpp>
#include <bookstore/raft/storage/file.hpp>

#include "raft/replication/async.hpp"

namespace bookstore::replication {

/// Looks at the free disk space once a second. Loop thread only; the disk is asked on the worker. While it
/// cannot be asked the level stays as it is.
class DiskSpaceMonitor {
public:
    enum class Level : std::uint8_t {
        enough,
        low,       ///< less than the reserve: new writes are refused; accepted ones still fit
        exhausted, ///< less than a quarter of it: only what cannot wait is written
    };

    /// `probe`: none means unlimited space. The reserve is `reserve_bytes` or a twentieth of the file system,
    /// whichever is smaller. All references outlive the monitor.
    DiskSpaceMonitor(std::string group, storage::SpaceProbe probe, std::uint64_t reserve_bytes,
                     base::Worker& worker, base::Scheduler& scheduler, base::Metrics& metrics);
    ~DiskSpaceMonitor();

    /// Each look also checks that the files are still there.
    struct Files {
        std::function<void()> require; ///< runs on the worker; throws storage::FileLost
        std::function<void(const std::string& cause)> lost;
    };
    /// Blocks for the first look.
    void start(Files files);
    void halt();

    Level level() const { return level_; }
    /// Why new writes are refused; empty while they are not.
    std::string shortage() const;
    /// At the last look; nothing without a probe.
    std::optional<std::uint64_t> free_bytes() const;

private:
    void look();
    void look_later();
    void update(const storage::DiskSpace& space);
    void probe_failed(const std::string& cause);
    Level level_for(std::uint64_t free_bytes) const;

    struct Metrics;
    const std::string group_;
    const storage::SpaceProbe probe_;
    const std::uint64_t reserve_bytes_;
    base::Worker& worker_;
    base::Scheduler& scheduler_;
    std::unique_ptr<Metrics> metrics_; ///< none without a probe

    Files files_;
    Level level_ = Level::enough;
    std::uint64_t free_ = 0;
    std::uint64_t reserve_ = 0;
    bool probe_failed_ = false; ///< the last time
    std::unique_ptr<base::Timer> timer_;
    CallbackGuard guard_;
};

/// The same rule for large writes, which must leave the reserve to the log. Any thread.
struct SpaceCheck {
    storage::SpaceProbe probe; ///< none means unlimited space
    std::uint64_t reserve_bytes = 0;

    /// Throws std::runtime_error with the amounts unless a snapshot's `bytes` fit. Blocks.
    void require(std::uint64_t bytes) const;
};

/// Shows when a replica of `group` last found damage, also after the repair.
prometheus::Gauge& damage_time_gauge(base::Metrics& metrics, const std::string& group);

/// Reads one store (state or log) back from the disk again and again and verifies it. Loop thread only; the
/// store is read on the worker, in pieces, so that other jobs wait little.
class Scrubber {
public:
    struct Options {
        std::uint64_t bytes_per_second = 1u << 20;    ///< 0: never
        base::Duration every = base::seconds(86'400); ///< from the start of one pass to the next
    };
    struct Store {
        /// Runs on the worker; throws storage::CorruptionError.
        std::function<storage::ScrubProgress(std::size_t max_bytes)> read;
        /// The store is being replaced: scrub it later.
        std::function<bool()> busy;
    };

    /// `name`: "state" or "log", in logs and metrics. The first pass starts at a random time within a period,
    /// so that replicas that were started together do not find damage together. All references outlive it.
    Scrubber(const std::string& group, const std::string& name, Options options, base::Worker& worker,
             base::Scheduler& scheduler, base::Random& random, base::Metrics& metrics, Store store);
    ~Scrubber();

    void start();
    void halt();

    /// When a complete pass last found no damage; nothing: not since the start.
    std::optional<base::WallTime> verified_at() const { return verified_at_; }
    /// The damage that was found and not repaired; empty: none.
    const std::string& damage() const { return damage_; }
    void set_damage(std::string cause);

private:
    void wait(base::Duration delay);
    void read_piece();
    void piece_read(const storage::ScrubProgress& scrubbed, const std::exception_ptr& failure);
    void pass_ended(bool found_damage);

    struct Metrics;
    const std::string group_;
    const std::string name_;
    const Options options_;
    base::Worker& worker_;
    base::Scheduler& scheduler_;
    base::Random& random_;
    std::unique_ptr<Metrics> metrics_;
    const Store store_;

    std::optional<base::TimePoint> pass_started_; ///< of the pass in progress
    std::optional<base::WallTime> verified_at_;
    std::string damage_;
    std::unique_ptr<base::Timer> timer_;
    CallbackGuard guard_;
};

} // namespace bookstore::replication
