#include "raft/replication/log_writer.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <prometheus/counter.h>
#include <prometheus/histogram.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/storage/write_blocked.hpp>

namespace bookstore::replication {
namespace {

constexpr base::Duration latency_memory = base::seconds(60);
constexpr base::Duration slow_write = base::seconds(1);
constexpr base::Duration blocked_write_pause = base::milliseconds(100);
constexpr std::size_t shared_write_bytes_max = 4u << 20;

void add_to(storage::LogWrite& write, const consensus::Persist& update) {
    if (update.hard_state)
        write.vote = storage::VoteRecord{number(update.hard_state->term), number(update.hard_state->vote)};
    if (update.truncate_from) write.truncate_from = number(*update.truncate_from);
    for (const auto& entry : update.append)
        write.append.push_back(
            {number(entry.index), number(entry.term), static_cast<std::uint8_t>(entry.kind), entry.payload});
    if (update.compact_to) write.compact_to = number(*update.compact_to);
}

std::size_t payload_bytes(const consensus::Persist& update) {
    std::size_t bytes = 0;
    for (const auto& entry : update.append)
        bytes += entry.payload->size();
    return bytes;
}

} // namespace

void DiskLatency::write_started(base::TimePoint now) {
    if (forgotten(now)) {
        average_ = {};
        slow_ = false;
    }
    started_ = now;
}

void DiskLatency::write_ended(base::TimePoint now) {
    average_ += (std::min(in_progress(now), 2 * threshold_) - average_) / 4;
    slow_ = average_ >= (slow_ ? threshold_ / 2 : threshold_);
    started_.reset();
    ended_ = now;
}

base::Duration DiskLatency::typical(base::TimePoint now) const {
    return std::max(forgotten(now) ? base::Duration{} : average_, in_progress(now));
}

bool DiskLatency::forgotten(base::TimePoint now) const {
    return !started_ && now - ended_ > latency_memory;
}

struct LogWriter::Job {
    storage::LogWrite write;
    std::uint64_t sequence = 0; ///< of the last update in it; 0: none
    std::size_t bytes = 0;
    std::size_t preallocated_bytes = 0; ///< after this write
    std::function<void()> done;

    /// A LogWrite is carried out in the order vote, truncation, appends, so only votes and appends may
    /// follow.
    bool accepts(const consensus::Persist& update, std::size_t update_bytes) const {
        return sequence != 0 && !update.truncate_from && !update.compact_to && !write.compact_to &&
               bytes + update_bytes <= shared_write_bytes_max;
    }
};

struct LogWriter::Metrics {
    prometheus::Histogram& seconds;
    prometheus::Counter& updates;
};

LogWriter::LogWriter(const std::string& group, storage::LogStore& store, base::Worker& worker,
                     base::Scheduler& scheduler, base::Metrics& metrics, DiskLatency latency, Client& client)
    : group_(group),
      store_(store),
      worker_(worker),
      scheduler_(scheduler),
      metrics_(std::make_unique<Metrics>(Metrics{
          metrics.histogram("bookstored_log_write_seconds", "Log writes with their sync",
                            {.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 5},
                            {{"group", group}}),
          metrics.counter("bookstored_log_requests_total",
                          "Writes requested from the log; several share one write to the disk",
                          {{"group", group}})})),
      latency_(latency),
      client_(client) {}

LogWriter::~LogWriter() = default;

void LogWriter::persist(const consensus::Persist& update, std::optional<std::string> metadata) {
    if (halted_) return;
    metrics_->updates.Increment();
    const auto bytes = payload_bytes(update);
    if (!metadata && !queue_.empty() && queue_.back()->accepts(update, bytes)) {
        add_to(queue_.back()->write, update);
        queue_.back()->sequence = update.sequence;
        queue_.back()->bytes += bytes;
        return;
    }
    auto job = std::make_unique<Job>();
    add_to(job->write, update);
    job->write.metadata = std::move(metadata);
    job->sequence = update.sequence;
    job->bytes = bytes;
    submit(std::move(job));
}

void LogWriter::defer(consensus::DeferredMessage message) {
    if (halted_) return;
    if (message.after <= durable_) return client_.send(message.message);
    deferred_.push_back(std::move(message));
}

void LogWriter::write_metadata(std::string metadata, std::function<void()> done) {
    auto job = std::make_unique<Job>();
    job->write.metadata = std::move(metadata);
    job->done = std::move(done);
    submit(std::move(job));
}

void LogWriter::reset(storage::LogWrite::Reset base, std::string metadata, std::function<void()> done) {
    auto job = std::make_unique<Job>();
    job->write.metadata = std::move(metadata);
    job->write.reset = base;
    job->done = std::move(done);
    submit(std::move(job));
}

void LogWriter::begin_segment() {
    auto job = std::make_unique<Job>();
    job->write.new_segment = true;
    submit(std::move(job));
}

void LogWriter::submit(std::unique_ptr<Job> job) {
    if (halted_) return;
    queue_.push_back(std::move(job));
    if (!running_) start_next();
}

void LogWriter::start_next() {
    if (queue_.empty()) return;
    running_ = std::move(queue_.front());
    queue_.pop_front();
    started_ = scheduler_.now();
    latency_.write_started(started_);
    warn_when_stuck();
    write_running();
}

void LogWriter::write_running() {
    worker_.submit(
        [&store = store_, job = running_] {
            store.write(job->write);
            job->preallocated_bytes = store.preallocated_bytes();
        },
        guard_.wrap([this](const std::exception_ptr& failure) { completed(failure); }));
}

void LogWriter::repeat_later(const std::string& cause) {
    if (!repeat_timer_)
        base::log::warning("cannot write the log; will keep trying", {{"group", group_}, {"cause", cause}});
    repeat_timer_ = scheduler_.after(blocked_write_pause, [this] { write_running(); });
}

void LogWriter::completed(const std::exception_ptr& failure) {
    if (halted_) return;
    if (failure && is_a<storage::WriteBlocked>(failure)) return repeat_later(base::describe(failure));
    repeat_timer_.reset();
    const auto took = scheduler_.now() - started_;
    metrics_->seconds.Observe(std::chrono::duration<double>(took).count());
    latency_.write_ended(scheduler_.now());
    const auto job = std::exchange(running_, nullptr);
    if (failure) {
        halt();
        return client_.log_failed(base::describe(failure));
    }
    preallocated_bytes_ = job->preallocated_bytes;
    if (took > slow_write)
        base::log::warning("slow log write",
                           {{"group", group_},
                            {"ms", std::chrono::duration_cast<base::milliseconds>(took).count()},
                            {"bytes", job->bytes}});
    start_next(); // first, so that the disk works while the results are processed
    if (job->sequence != 0) {
        durable_ = job->sequence;
        release_messages();
        client_.persisted(durable_);
    }
    if (job->done) job->done();
}

void LogWriter::release_messages() {
    while (!deferred_.empty() && deferred_.front().after <= durable_) {
        const auto message = std::move(deferred_.front().message);
        deferred_.pop_front();
        client_.send(message);
    }
}

std::size_t LogWriter::preallocated_bytes() const {
    std::size_t waiting = running_ ? running_->bytes : 0;
    for (const auto& job : queue_)
        waiting += job->bytes;
    return preallocated_bytes_ - std::min(preallocated_bytes_, waiting);
}

/// One timer serves many writes: most are complete long before it fires.
void LogWriter::warn_when_stuck() {
    if (stuck_timer_ || !running_ || warned_about_ == started_) return;
    stuck_timer_ = scheduler_.at(started_ + slow_write, [this] {
        stuck_timer_.reset();
        if (running_ && scheduler_.now() >= started_ + slow_write) {
            warned_about_ = started_;
            base::log::warning("log write still in progress after 1 s",
                               {{"group", group_}, {"queued_writes", queue_.size()}});
        }
        warn_when_stuck();
    });
}

void LogWriter::halt() {
    halted_ = true;
    queue_.clear();
    deferred_.clear();
    repeat_timer_.reset();
    stuck_timer_.reset();
}

} // namespace bookstore::replication
