#include "raft/consensus/log.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/error.hpp>

namespace bookstore::consensus {

Log::Log(LogIndex base, Term base_term, std::vector<Entry> entries) : base_(base), base_term_(base_term) {
    for (auto& entry : entries)
        append(std::move(entry));
}

std::optional<Term> Log::term_at(LogIndex index) const {
    if (index < base_ || index > last_index()) return std::nullopt;
    return index == base_ ? base_term_ : at(index).term;
}

bool Log::contains(LogIndex index, Term term) const {
    return index < base_ || term_at(index) == term;
}

bool Log::is_up_to_date(LogIndex index, Term term) const {
    return term > last_term() || (term == last_term() && index >= last_index());
}

LogIndex Log::find_conflict_by_term(LogIndex limit, Term term) const {
    limit = std::min(limit, last_index());
    if (limit < base_) return limit;
    // Terms never decrease along a log, so a binary search finds the boundary.
    const auto end = entries_.begin() + static_cast<std::ptrdiff_t>(limit - base_);
    const auto above =
        std::partition_point(entries_.begin(), end, [&](const Entry& e) { return e.term <= term; });
    if (above != entries_.begin()) return std::prev(above)->index;
    return base_term_ <= term ? base_ : base_ - 1;
}

void Log::append(Entry entry) {
    INVARIANT(entry.index == last_index() + 1);
    INVARIANT(entry.term >= last_term());
    bytes_ += entry.payload->size();
    entries_.push_back(std::move(entry));
}

void Log::truncate_from(LogIndex index) {
    INVARIANT(index > base_);
    while (last_index() >= index) {
        bytes_ -= entries_.back().payload->size();
        entries_.pop_back();
    }
}

void Log::compact_to(LogIndex index) {
    INVARIANT(index >= base_ && index <= last_index());
    base_term_ = *term_at(index);
    for (; base_ < index; base_ = base_ + 1) {
        bytes_ -= entries_.front().payload->size();
        entries_.pop_front();
    }
}

void Log::reset(LogIndex base, Term base_term) {
    entries_.clear();
    bytes_ = 0;
    base_ = base;
    base_term_ = base_term;
}

std::vector<Entry> Log::slice(LogIndex from, LogIndex last, std::size_t bytes_max) const {
    INVARIANT(from > base_ && last <= last_index());
    std::vector<Entry> taken;
    std::size_t bytes = 0;
    for (auto index = from; index <= last; index = index + 1) {
        const auto& entry = at(index);
        bytes += entry.payload->size();
        if (!taken.empty() && bytes > bytes_max) break;
        taken.push_back(entry);
    }
    return taken;
}

Persist& PersistTracker::current_update() {
    if (!update_) update_.emplace().sequence = ++sequence_;
    return *update_;
}

void PersistTracker::write(const HardState& hard_state) {
    current_update().hard_state = hard_state;
    hard_state_sequence_ = sequence_;
}

void PersistTracker::truncate_from(LogIndex index) {
    auto& update = current_update();
    INVARIANT(update.append.empty()); // an update truncates before it appends
    update.truncate_from = index;
    log_sequence_ = sequence_;
    durable_index_ = std::min(durable_index_, index - 1);
    for (auto& pending : pending_)
        pending.last_index = std::min(pending.last_index, index - 1);
}

void PersistTracker::append(Entry entry) {
    current_update().append.push_back(std::move(entry));
    log_sequence_ = sequence_;
}

void PersistTracker::compact_to(LogIndex index, std::optional<Configuration> base_configuration) {
    auto& update = current_update();
    update.compact_to = index;
    if (base_configuration) update.base_configuration = std::move(base_configuration);
}

std::optional<Persist> PersistTracker::take(base::TimePoint now) {
    if (update_) {
        const auto last = update_->append.empty() ? LogIndex{} : update_->append.back().index;
        pending_.push_back({update_->sequence, last, now});
    }
    return std::exchange(update_, std::nullopt);
}

void PersistTracker::persisted(std::uint64_t sequence) {
    INVARIANT(sequence <= sequence_);
    durable_sequence_ = std::max(durable_sequence_, sequence);
    while (!pending_.empty() && pending_.front().sequence <= sequence) {
        durable_index_ = std::max(durable_index_, pending_.front().last_index);
        pending_.pop_front();
    }
}

void PersistTracker::reset(LogIndex base) {
    INVARIANT(pending_.empty() && !update_);
    durable_index_ = base;
}

std::optional<base::TimePoint> PersistTracker::waiting_since() const {
    if (pending_.empty()) return std::nullopt;
    return pending_.front().issued;
}

} // namespace bookstore::consensus
