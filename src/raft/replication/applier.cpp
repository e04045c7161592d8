#include "raft/replication/applier.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/log.hpp>

namespace bookstore::replication {
namespace {

constexpr std::size_t turn_commands_max = 4'096;        ///< then other work of the loop gets a turn
constexpr std::size_t stored_at_once_rows_max = 32'768; ///< collecting them takes the loop 4 ms
/// Orders are confirmed half a second after a purchase, which changes the same row again. A longer delay
/// writes such a row, and that of a popular book, only once.
constexpr base::Duration store_delay = base::seconds(3);
constexpr base::Duration blocked_retry_delay = base::seconds(1);

constexpr std::size_t marks_per_retention = 64;
constexpr std::size_t entry_overhead_bytes = 128; ///< memory of an entry beside its payload, roughly

std::size_t payload_bytes(const auto& entries) {
    std::size_t bytes = 0;
    for (const consensus::Entry& entry : entries)
        bytes += entry.payload->size();
    return bytes;
}

} // namespace

void LogRetention::applied(std::uint64_t index, std::size_t bytes) {
    total_ += bytes + entry_overhead_bytes;
    if (!marks_.empty() && total_ - marks_.back().total < keep_bytes_ / marks_per_retention) return;
    marks_.push_back({index, total_});
    // Of the marks with enough log behind them, only the last is useful.
    while (marks_.size() > 1 && total_ - marks_[1].total >= keep_bytes_)
        marks_.pop_front();
}

std::uint64_t LogRetention::compactable() const {
    return !marks_.empty() && total_ - marks_.front().total >= keep_bytes_ ? marks_.front().index : 0;
}

void LogRetention::clear() {
    total_ = 0;
    marks_.clear();
}

Applier::Applier(base::StateMachine& machine, storage::StateStore& store, base::Worker& worker,
                 base::Scheduler& scheduler, Options options, Client& client)
    : machine_(machine),
      store_(store),
      worker_(worker),
      scheduler_(scheduler),
      options_(options),
      client_(client),
      retention_(options.log_keep_bytes),
      longest_retention_(options.log_bytes_max) {}

void Applier::start(Position position, const std::vector<consensus::Entry>& log) {
    position_ = position;
    submitted_ = position.index;
    for (const auto& entry : log) {
        if (number(entry.index) > position.index) return;
        count_applied(entry);
    }
}

/// Entries from before the start count, too. Otherwise a shop that restarts more often than a checkpoint is
/// due would never compact its log.
void Applier::count_applied(const consensus::Entry& entry) {
    retention_.applied(number(entry.index), entry.payload->size());
    longest_retention_.applied(number(entry.index), entry.payload->size());
    bytes_since_checkpoint_ += entry.payload->size();
}

void Applier::add(std::vector<consensus::Entry> entries) {
    backlog_bytes_ += payload_bytes(entries);
    std::move(entries.begin(), entries.end(), std::back_inserter(backlog_));
    if (!turn_posted_) apply_some();
}

void Applier::apply_some() {
    if (paused_ || halted_ || backlog_.empty()) return;
    turn_commands_ = 0;
    while (!backlog_.empty() && turn_commands_ < turn_commands_max &&
           machine_.changed_rows() < changed_rows_max) {
        const auto entry = std::move(backlog_.front());
        backlog_.pop_front();
        backlog_bytes_ -= entry.payload->size();
        try {
            apply(entry);
        } catch (const base::UnknownCommand& unknown) {
            halt();
            return client_.state_failed("log entry " + std::to_string(number(entry.index)) + ": " +
                                        unknown.what() + "; run the newest program of the group");
        }
    }
    store_soon();
    if (!backlog_.empty() && machine_.changed_rows() < changed_rows_max && !turn_posted_) {
        turn_posted_ = true;
        scheduler_.post(guard_.wrap([this] {
            turn_posted_ = false;
            apply_some();
        }));
    }
    client_.progressed();
    checkpoint_if_due();
}

void Applier::apply(const consensus::Entry& entry) {
    const auto index = number(entry.index);
    INVARIANT(index == position_.index + 1);
    PackedStrings outcomes;
    if (entry.kind == consensus::EntryKind::command) {
        const auto commands = read_views(*entry.payload);
        INVARIANT(commands.has_value()); // checksummed on disk and on the wire: only a bug can break it
        const bool awaited = client_.awaits_outcomes(entry.index);
        for (const auto command : *commands) {
            if (awaited)
                outcomes.add(machine_.apply(command));
            else
                machine_.apply_without_result(command);
        }
        turn_commands_ += commands->size();
    }
    position_ = {index, number(entry.term)};
    client_.entry_applied(entry, outcomes);
    count_applied(entry);
}

void Applier::store_soon() {
    if (machine_.changed_rows() >= stored_at_once_rows_max) return store();
    if (store_timer_ || halted_ || submitted_ == position_.index) return;
    store_timer_ = scheduler_.after(store_delay, [this] { store(); });
}

bool Applier::may_store() const {
    if (paused_ || halted_ || retry_timer_ || !client_.has_disk_space()) return false;
    return transaction_ || submitted_ != position_.index;
}

void Applier::store() {
    store_timer_.reset();
    if (storing_ || !may_store()) return;
    storing_ = true;
    if (!transaction_) {
        submitted_ = position_.index;
        transaction_ =
            std::make_shared<Transaction>(Transaction{machine_.take_changes(), position_, machine_.digest()});
    }
    worker_.submit(
        [&store = store_, transaction = transaction_] {
            transaction->changes.sort();
            store.apply(transaction->changes, transaction->position, transaction->digest);
        },
        guard_.wrap([this](const std::exception_ptr& failure) { store_completed(failure); }));
}

void Applier::store_completed(const std::exception_ptr& failure) {
    storing_ = false;
    if (failure && is_a<storage::WriteBlocked>(failure)) return store_blocked(base::describe(failure));
    if (failure) return failed(failure);
    transaction_.reset();
    if (!std::exchange(blockage_, {}).empty()) base::log::info("the state can be written again");
    machine_.changes_stored();
    store_soon();
    if (!turn_posted_) apply_some();
}

void Applier::store_blocked(std::string cause) {
    if (halted_) return;
    if (cause != blockage_)
        base::log::warning("cannot write the state; will keep trying", {{"cause", cause}});
    blockage_ = std::move(cause);
    retry_timer_ = scheduler_.after(blocked_retry_delay, [this] {
        retry_timer_.reset();
        store();
    });
}

void Applier::checkpoint_if_due() {
    if (!checkpointing_ && bytes_since_checkpoint_ >= options_.checkpoint_bytes && client_.has_disk_space())
        checkpoint();
    compact();
}

void Applier::checkpoint(std::function<void()> done) {
    checkpointing_ = true;
    bytes_since_checkpoint_ = 0;
    store(); // so that the checkpoint covers what is applied
    const auto durable = std::make_shared<std::uint64_t>(0);
    worker_.submit([&store = store_, durable] { *durable = store.checkpoint().index; },
                   guard_.wrap([this, durable, done = std::move(done)](const std::exception_ptr& failure) {
                       checkpoint_completed(*durable, failure);
                       if (done && !halted_) done();
                   }));
}

void Applier::checkpoint_completed(std::uint64_t durable, const std::exception_ptr& failure) {
    checkpointing_ = false;
    if (failure && is_a<storage::WriteBlocked>(failure))
        return base::log::warning("skipping a checkpoint; the log is kept until the next one",
                                  {{"cause", base::describe(failure)}});
    if (failure) return failed(failure);
    durable_ = std::max(durable_, durable);
    compact();
}

/// The limit moves by one mark at a time, so each call removes little from the log.
void Applier::compact() {
    const auto index = std::min(durable_, retention_.compactable());
    if (index <= compacted_ || halted_) return;
    compacted_ = index;
    client_.compact_log(index, std::min(index, longest_retention_.compactable()));
}

void Applier::failed(const std::exception_ptr& failure) {
    if (halted_) return;
    halt();
    client_.state_failed(base::describe(failure));
}

void Applier::resume() {
    paused_ = false;
    store();
    apply_some();
}

void Applier::log_restarted() {
    backlog_.clear();
    backlog_bytes_ = 0;
    retention_.clear();
    longest_retention_.clear();
}

void Applier::continue_at(Position position) {
    INVARIANT(position.index >= position_.index);
    std::erase_if(backlog_, [&](const consensus::Entry& e) { return number(e.index) <= position.index; });
    backlog_bytes_ = payload_bytes(backlog_);
    store_timer_.reset();
    retry_timer_.reset();
    transaction_.reset(); // a blocked one is older than the snapshot
    blockage_.clear();
    machine_.take_changes();
    position_ = position;
    submitted_ = position.index;
    paused_ = false;
    client_.progressed();
    apply_some();
}

void Applier::halt() {
    halted_ = true;
    store_timer_.reset();
    retry_timer_.reset();
}

} // namespace bookstore::replication
