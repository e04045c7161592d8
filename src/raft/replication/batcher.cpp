#include "raft/replication/batcher.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/limits.hpp>

namespace bookstore::replication {

namespace limits = base::limits;

base::result<net::Promise<base::result<BatchResult>>> Batcher::add(PackedStrings commands,
                                                                   base::TimePoint deadline) {
    INVARIANT(!commands.empty());
    const std::size_t size = commands.size();
    const std::size_t bytes = commands.bytes();
    if (size > limits::batch_commands_max || bytes > limits::command_bytes_max) return base::Errc::too_large;
    if (waiting_ + size > limits::proposals_waiting_max) return base::Errc::overloaded;
    if (queue_bytes_ + bytes > waiting_bytes_max) return base::Errc::overloaded;
    waiting_ += size;
    queue_bytes_ += bytes;
    queue_.push_back(std::make_unique<PendingProposal>(std::move(commands), timers_, deadline));
    auto promise = queue_.back()->promise();
    schedule();
    return promise;
}

void Batcher::lead(consensus::Term term) {
    term_ = term;
    schedule();
}

void Batcher::stop(base::Errc in_flight, base::Errc refusal) {
    term_.reset();
    waiting_ = 0;
    queue_bytes_ = 0;
    for (const auto& proposal : std::exchange(queue_, {}))
        proposal->complete(refusal);
    if (const auto batch = std::exchange(pending_, std::nullopt)) {
        for (const auto& proposal : batch->proposals)
            proposal->complete(refusal);
    }
    for (const auto& batch : std::exchange(in_flight_, {})) {
        for (const auto& proposal : batch.proposals)
            proposal->complete(in_flight);
    }
}

void Batcher::committed(consensus::LogIndex index) {
    committed_ = std::max(committed_, index);
    schedule();
}

/// Commands that arrive in the same turn of the loop share a batch, so batches start in the next turn.
void Batcher::schedule() {
    if (scheduled_ || !term_ || pending_ || queue_.empty()) return;
    scheduled_ = true;
    scheduler_.post(guard_.wrap([this] {
        scheduled_ = false;
        start_batch();
    }));
}

void Batcher::start_batch() {
    if (!term_ || pending_ || !worth_a_batch()) return;
    // Nothing during a transfer of leadership: if it succeeds, the queue is refused; if not, it goes on.
    const auto index = log_.next_index();
    if (!index) return;
    auto batch = take_from_queue();
    if (batch.proposals.empty()) return;
    batch.index = *index;
    pending_ = std::move(batch);
    ++pending_number_;
    if (hook_ == nullptr) return append_pending();
    announce();
}

bool Batcher::worth_a_batch() const {
    const auto uncommitted = std::count_if(in_flight_.begin(), in_flight_.end(),
                                           [this](const Batch& batch) { return batch.index > committed_; });
    if (static_cast<std::size_t>(uncommitted) >= batches_in_flight_max) return false;
    if (in_flight_.size() >= batches_unapplied_max) return false;
    return uncommitted == 0 || waiting_ >= worth_a_second(in_flight_.back().size);
}

Batcher::Batch Batcher::take_from_queue() {
    Batch batch;
    std::size_t bytes = 0;
    while (!queue_.empty()) {
        auto& next = queue_.front();
        const std::size_t size = next->size;
        const std::size_t size_bytes = next->bytes;
        if (!next->done()) { // else its deadline passed, and it must not be proposed any more
            bytes += size_bytes;
            const bool fits =
                bytes <= limits::batch_bytes_max && batch.size + size <= limits::batch_commands_max;
            if (!fits && !batch.proposals.empty()) break;
            batch.size += size;
            batch.proposals.push_back(std::move(next));
        }
        waiting_ -= size;
        queue_bytes_ -= size_bytes;
        queue_.pop_front();
    }
    return batch;
}

void Batcher::announce() {
    std::vector<std::string_view> commands;
    commands.reserve(pending_->size);
    for (const auto& proposal : pending_->proposals)
        commands.insert(commands.end(), proposal->commands.begin(), proposal->commands.end());
    announcing_ = true;
    ready_at_once_ = false;
    hook_->prepare(commands, number(pending_->index),
                   guard_.wrap([this, batch = pending_number_] { ready(batch); }));
    announcing_ = false;
    if (ready_at_once_ && pending_) append_pending();
}

void Batcher::ready(std::uint64_t batch) {
    const auto still_pending = [this, batch] { return pending_ && batch == pending_number_; };
    if (!still_pending()) return;
    if (announcing_) {
        ready_at_once_ = true;
        return;
    }
    // Later, because a hook may call this from anywhere, even while the effects of a Raft event are carried
    // out.
    scheduler_.post(guard_.wrap([this, still_pending] {
        if (still_pending()) append_pending();
    }));
}

void Batcher::append_pending() {
    auto batch = std::move(*pending_);
    pending_.reset();
    const auto index = log_.next_index();
    if (!index) return return_to_queue(std::move(batch));
    INVARIANT(*index == batch.index); // nothing else is appended while a batch is pending
    std::vector<const PackedStrings*> commands;
    for (const auto& proposal : batch.proposals)
        commands.push_back(&proposal->commands);
    auto payload = std::make_shared<const std::string>(PackedStrings::join(commands));
    for (const auto& proposal : batch.proposals)
        proposal->commands = {};
    in_flight_.push_back(std::move(batch)); // before append(), which may commit and apply it at once
    log_.append(std::move(payload));
    schedule();
}

/// During a transfer of leadership. If the transfer fails, the batch is announced again, so that the
/// announced index gets its entry and readers that wait for it continue.
void Batcher::return_to_queue(Batch batch) {
    while (!batch.proposals.empty()) {
        auto& proposal = batch.proposals.back();
        waiting_ += proposal->size;
        queue_bytes_ += proposal->bytes;
        queue_.push_front(std::move(proposal));
        batch.proposals.pop_back();
    }
}

void Batcher::applied(const consensus::Entry& entry, PackedStrings& outcomes) {
    if (!awaits(entry.index)) return;
    INVARIANT(term_ == entry.term); // this replica has led since it appended the entry
    const auto batch = std::move(in_flight_.front());
    in_flight_.pop_front();
    INVARIANT(batch.size == outcomes.size());
    if (batch.proposals.size() == 1) {
        batch.proposals.front()->complete(BatchResult{std::move(outcomes), number(entry.index), {}});
        return schedule();
    }
    auto next = outcomes.begin();
    for (const auto& proposal : batch.proposals) {
        BatchResult result{{}, number(entry.index), {}};
        for (std::size_t i = 0; i < proposal->size; ++i, ++next)
            result.outcomes.add(*next);
        proposal->complete(std::move(result));
    }
    schedule();
}

} // namespace bookstore::replication
