#pragma once
/// \file
/// The queue of writes to the Raft log, and the messages that wait until a write is durable.
#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/raft/consensus/raft.hpp>
#include <bookstore/raft/storage/log_store.hpp>

#include "raft/replication/async.hpp"

namespace bookstore::replication {

/// Decides whether a disk is slow, from how long its writes take. Pure; one write at a time.
///
/// A disk is slow when the moving average of its writes exceeds `threshold`, until the average is below half
/// of it. A write moves the average by a quarter of the difference and counts for two thresholds at most, so
/// it takes three bad writes in a row. A disk is also slow while one write takes longer than `timeout`.
/// Without writes for a minute the average is forgotten.
class DiskLatency {
public:
    DiskLatency(base::Duration threshold, base::Duration timeout)
        : threshold_(threshold), timeout_(timeout) {}

    void write_started(base::TimePoint now);
    void write_ended(base::TimePoint now);

    bool slow(base::TimePoint now) const { return stuck(now) || (slow_ && !forgotten(now)); }
    /// The write in progress has taken longer than the timeout.
    bool stuck(base::TimePoint now) const { return in_progress(now) >= timeout_; }
    /// How long a write takes: the average, or the write in progress if that is longer.
    base::Duration typical(base::TimePoint now) const;

private:
    base::Duration in_progress(base::TimePoint now) const {
        return started_ ? now - *started_ : base::Duration{};
    }
    bool forgotten(base::TimePoint now) const;

    base::Duration threshold_;
    base::Duration timeout_;
    base::Duration average_{};
    bool slow_ = false; ///< by the average
    std::optional<base::TimePoint> started_;
    base::TimePoint ended_{};
};

/// Loop thread only; the store is used on the worker alone. One write is in progress at a time; appends that
/// arrive meanwhile share the next write and its sync. The first failure is final: nothing is written,
/// reported or sent after it. A full disk is no failure: the write stays in progress, and is repeated.
class LogWriter {
public:
    class Client {
    public:
        /// Everything up to this Persist::sequence is durable.
        virtual void persisted(std::uint64_t sequence) = 0;
        /// The write that a deferred message depends on is durable.
        virtual void send(const consensus::Message& message) = 0;
        /// Called once.
        virtual void log_failed(const std::string& cause) = 0;

    protected:
        ~Client() = default;
    };

    /// All references outlive the writer.
    LogWriter(const std::string& group, storage::LogStore& store, base::Worker& worker,
              base::Scheduler& scheduler, base::Metrics& metrics, DiskLatency latency, Client& client);
    ~LogWriter();

    /// After the store's load().
    void start() { preallocated_bytes_ = store_.preallocated_bytes(); }

    /// `metadata`, if any, is written in the same atomic step.
    void persist(const consensus::Persist& update, std::optional<std::string> metadata = {});
    /// Sends the message when the update that it depends on is durable, which may be now.
    void defer(consensus::DeferredMessage message);
    /// Calls `done`, if any, when the metadata is durable.
    void write_metadata(std::string metadata, std::function<void()> done);
    /// Restarts the log behind a snapshot.
    void reset(storage::LogWrite::Reset base, std::string metadata, std::function<void()> done);
    /// Later entries go into another segment than earlier ones.
    void begin_segment();
    /// Nothing more is written, reported or sent.
    void halt();

    /// How many bytes the log can take although the disk is full.
    std::size_t preallocated_bytes() const;
    const DiskLatency& latency() const { return latency_; }

private:
    struct Job;
    struct Metrics;
    void submit(std::unique_ptr<Job> job);
    void start_next();
    void write_running();
    void repeat_later(const std::string& cause);
    void completed(const std::exception_ptr& failure);
    void release_messages();
    void warn_when_stuck();

    const std::string group_;
    storage::LogStore& store_;
    base::Worker& worker_;
    base::Scheduler& scheduler_;
    std::unique_ptr<Metrics> metrics_;
    DiskLatency latency_;
    Client& client_;

    std::deque<std::unique_ptr<Job>> queue_;
    std::shared_ptr<Job> running_; ///< shared with the worker
    base::TimePoint started_{};
    std::unique_ptr<base::Timer> repeat_timer_; ///< set while a full disk blocks running_
    std::unique_ptr<base::Timer> stuck_timer_;
    base::TimePoint warned_about_{}; ///< start of the write that the last warning was about
    std::uint64_t durable_ = 0;
    std::size_t preallocated_bytes_ = 0;              ///< after the last completed write
    std::deque<consensus::DeferredMessage> deferred_; ///< by rising sequence
    bool halted_ = false;
    CallbackGuard guard_;
};

} // namespace bookstore::replication
