#include "sim/raft/disk.hpp"

#include <bookstore/platform/base/error.hpp>

namespace bookstore::sim {

using consensus::LogIndex;

void DurableState::write(const consensus::Persist& step) {
    if (step.hard_state) hard_state_ = *step.hard_state;
    if (step.truncate_from) {
        INVARIANT(*step.truncate_from > base_ && *step.truncate_from <= last_index());
        entries_.resize(static_cast<std::size_t>(*step.truncate_from - base_ - 1));
    }
    for (const auto& entry : step.append) {
        INVARIANT(entry.index == last_index() + 1);
        entries_.push_back(entry);
    }
    if (step.compact_to) {
        INVARIANT(*step.compact_to > base_ && *step.compact_to <= applied_);
        const auto* last = find(*step.compact_to);
        INVARIANT(last != nullptr);
        base_term_ = last->term;
        entries_.erase(entries_.begin(),
                       entries_.begin() + static_cast<std::ptrdiff_t>(*step.compact_to - base_));
        base_ = *step.compact_to;
        if (step.base_configuration) configuration_ = *step.base_configuration;
    }
}

void DurableState::install(LogIndex base, consensus::Term base_term, consensus::Configuration configuration) {
    entries_.clear();
    base_ = applied_ = base;
    base_term_ = base_term;
    configuration_ = std::move(configuration);
}

const consensus::Entry* DurableState::find(LogIndex index) const {
    if (index <= base_ || index > last_index()) return nullptr;
    return &entries_[static_cast<std::size_t>(index - base_ - 1)];
}

consensus::Restored DurableState::restored() const {
    return {hard_state_, base_, base_term_, entries_, applied_, configuration_};
}

Disk::Disk(Schedule& schedule, base::Random& random, const Conditions& conditions, DurableState initial,
           Persisted persisted)
    : content(std::move(initial)),
      schedule_(schedule),
      random_(random),
      conditions_(conditions),
      persisted_(std::move(persisted)) {}

void Disk::write(consensus::Persist step) {
    queue_.push_back(std::move(step));
    if (writing_ == 0) start();
}

void Disk::start() {
    if (queue_.empty()) return;
    writing_ = 1 + static_cast<std::size_t>(random_.below(queue_.size())); // some steps share a sync
    const auto begin = std::max(schedule_.now(), stalled_until_);
    schedule_.at(begin + random_duration(random_, conditions_.disk_write), [this, crashes = crashes_] {
        if (crashes == crashes_) finish();
    });
}

void Disk::finish() {
    if (schedule_.now() < stalled_until_) {
        schedule_.at(stalled_until_, [this, crashes = crashes_] {
            if (crashes == crashes_) finish();
        });
        return;
    }
    std::uint64_t sequence = 0;
    for (; writing_ > 0; --writing_) {
        sequence = queue_.front().sequence;
        content.write(queue_.front());
        queue_.pop_front();
    }
    start();
    persisted_(sequence);
}

void Disk::crash() {
    const auto kept = random_.below(queue_.size() + 1);
    for (std::uint64_t i = 0; i < kept; ++i)
        content.write(queue_[static_cast<std::size_t>(i)]);
    queue_.clear();
    writing_ = 0;
    ++crashes_;
    stalled_until_ = {};
}

} // namespace bookstore::sim
