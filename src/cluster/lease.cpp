#include <bookstore/cluster/lease.hpp>

#include <algorithm>
#include <ranges>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/mutant.hpp>

namespace bookstore::cluster {

void Probation::begin(unsigned frontend, base::TimePoint now) {
    if (has(frontend) || MUTANT("skips-probation")) return;
    const auto [entry, is_first] = records_.try_emplace(frontend);
    Record& record = entry->second;
    const bool repeats =
        !is_first && now - record.began < lease_ * memory_leases && !MUTANT("forgets-probation");
    const base::Duration wait = std::clamp(2 * record.wait, lease_, lease_ * wait_leases_max);
    record = {.active = true, .began = now, .wait = repeats ? wait : base::Duration{}};
}

void Probation::probed(FrontendSession who, bool reached, bool is_needed, base::TimePoint now) {
    if (!has(who.frontend)) return;
    Record& record = records_.at(who.frontend);
    if (!reached) return record.reached.reset();
    if (!record.reached || record.reached->first != who.session) record.reached.emplace(who.session, now);
    if (is_needed || now - record.reached->second >= record.wait) record.active = false;
}

bool Probation::has(unsigned frontend) const {
    const auto record = records_.find(frontend);
    return record != records_.end() && record->second.active;
}

LeaseTable::LeaseTable(unsigned frontends, base::Duration lease, base::Duration margin, base::Duration slow,
                       base::Duration overlap)
    : first_frontends_(frontends), lease_(lease), margin_(margin), slow_(slow), overlap_(overlap) {
    INVARIANT(lease > base::Duration::zero() && margin >= base::Duration::zero());
    for (unsigned id = 0; id < first_frontends_; ++id)
        frontends_.insert(id);
}

void LeaseTable::lead(std::uint64_t term, base::TimePoint now) {
    INVARIANT(term >= term_);
    leading_ = true;
    term_ = term;
    announced_ = 0;
    registered_.clear();
    admitted_.clear();
    leases_.clear();
    const base::TimePoint last_renewal = MUTANT("forgets-deposed-renewals") ? now : now + overlap_;
    predecessor_until_ = MUTANT("ignores-predecessors-leases") ? now : last_renewal + lease_ + margin_;
    if (MUTANT("counts-death-as-registration")) registered_.insert_range(dead_ | std::views::keys);
}

void LeaseTable::step_down() {
    leading_ = false;
    announced_ = 0;
    registered_.clear();
    admitted_.clear();
    leases_.clear();
}

void LeaseTable::admit(FrontendSession who, std::uint64_t term) {
    const auto dead = dead_.find(who.frontend);
    const bool has_died = dead != dead_.end() && dead->second == who.session;
    if (leading_ && term == term_ && !has_died) admitted_[who.frontend] = who.session;
}

bool LeaseTable::is_admitted(FrontendSession who) const {
    const auto holder = admitted_.find(who.frontend);
    return holder != admitted_.end() && holder->second == who.session;
}

// Does not mark the frontend as registered, because its next run may hold a lease from a previous leader.
void LeaseTable::died(FrontendSession who) {
    if (!frontends_.contains(who.frontend)) return;
    if (is_admitted(who)) admitted_.erase(who.frontend);
    dead_[who.frontend] = who.session;
    leases_.erase(who);
}

bool LeaseTable::leading() const {
    return leading_;
}

std::uint64_t LeaseTable::term() const {
    return term_;
}

void LeaseTable::bump_epoch() {
    ++epoch_;
    for (auto& [who, lease] : leases_)
        lease.epoch = epoch_;
}

void LeaseTable::probed(FrontendSession who, std::optional<base::Duration> took, base::TimePoint now) {
    const bool is_needed = std::ranges::none_of(leases_, [&](const auto& other) {
        return other.first.frontend != who.frontend && now < other.second.until;
    });
    // Slow writes are better than a shop without any frontend. After an election, the others need a moment.
    const bool is_alone = leading_ && is_needed && now >= predecessor_until_;
    probation_.probed(who, is_alone || (took && !is_slow(who.frontend, *took)), is_needed, now);
}

bool LeaseTable::is_slow(unsigned frontend, base::Duration took) const {
    if (took <= slow_ || MUTANT("keeps-slow-frontend")) return false;
    std::size_t faster = 0, others = 1; // `frontend` is one of the others
    for (const auto& [who, lease] : leases_)
        if (who.frontend != frontend) ++(lease.took && took - *lease.took > slow_ ? faster : others);
    return faster > others && (others == 1 || !MUTANT("excuses-slow-neighbours"));
}

std::optional<LeaseGrant> LeaseTable::ask(FrontendSession who, std::uint64_t known_term, std::uint64_t fence,
                                          base::TimePoint now, base::TimePoint authority) {
    if (!leading_ || known_term > term_ || now >= authority || !frontends_.contains(who.frontend))
        return std::nullopt;
    forget_expired(now);
    if (on_probation(who.frontend)) return std::nullopt;
    registered_.insert(who.frontend);
    // A new session without any older live lease starts with an empty cache and a fence that covers the
    // pending batch: nothing to acknowledge. Another one may use an older lease until this grant arrives: a
    // predecessor's, or ours, when this request was delayed.
    const auto [lease, is_new] = leases_.try_emplace(who);
    if (is_new) lease->second.epoch = MUTANT("repeats-epoch") ? epoch_ : ++epoch_;
    if (is_new && now >= predecessor_until_) lease->second.acknowledged = announced_;
    // A session that has not acknowledged the pending batch gets no more time than it could have had when the
    // batch was announced. It may reach us without receiving invalidations, and must not delay writes for
    // longer than one lease.
    const bool behind = lease->second.acknowledged < announced_;
    const base::TimePoint from = behind ? std::min(now, announced_at_) : now;
    const base::Duration left = std::max(base::Duration::zero(), from + lease_ - now);
    // If this grant is lost, the frontend may go on renewing with a deposed leader.
    lease->second.until = std::max({lease->second.until, from + lease_ + margin_, predecessor_until_});
    if (MUTANT("registers-at-committed")) return LeaseGrant{term_, fence, left, lease->second.epoch};
    return LeaseGrant{term_, std::max(fence, announced_), left, lease->second.epoch};
}

std::vector<FrontendSession> LeaseTable::begin(std::uint64_t index, base::TimePoint now) {
    INVARIANT(leading_ && announced_ == 0 && index > 0);
    forget_expired(now);
    announced_ = index;
    announced_at_ = now;
    for (auto& [who, lease] : leases_)
        lease.acknowledged = 0;
    return waiting(now);
}

std::vector<FrontendSession> LeaseTable::waiting(base::TimePoint now) const {
    std::vector<FrontendSession> sessions;
    for (const auto& [who, lease] : leases_)
        if (lease.acknowledged < announced_ && now < lease.until) sessions.push_back(who);
    return sessions;
}

void LeaseTable::acknowledge(FrontendSession who, std::uint64_t term, std::uint64_t index,
                             base::Duration took) {
    if (!leading_ || term != term_ || index != announced_) return;
    const auto found = leases_.find(who);
    if (found == leases_.end()) return;
    Lease& lease = found->second;
    lease.acknowledged = index;
    lease.took = took;
    lease.slow_batches = is_slow(who.frontend, took) ? lease.slow_batches + 1 : 0;
    // A slow host may have caused the election, and then customers have waited long enough.
    const bool is_after_election = announced_at_ < predecessor_until_ + lease_;
    if (lease.slow_batches >= (is_after_election ? 1 : slow_batches_max))
        probation_.begin(who.frontend, announced_at_);
}

bool LeaseTable::may_propose(base::TimePoint now) const {
    return leading_ && latest_wait(now) <= now;
}

base::TimePoint LeaseTable::latest_wait(base::TimePoint now) const {
    base::TimePoint wait = predecessors_gone(now) ? now : predecessor_until_;
    for (const auto& [who, lease] : leases_)
        if (lease.acknowledged < announced_) wait = std::max(wait, lease.until);
    return wait;
}

void LeaseTable::end() {
    for (const auto& [who, lease] : leases_)
        if (lease.acknowledged < announced_) probation_.begin(who.frontend, lease.until);
    announced_ = 0;
}

bool LeaseTable::predecessors_gone(base::TimePoint now) const {
    if (MUTANT("forgets-added-frontends") && registered_.size() >= first_frontends_) return true;
    return now >= predecessor_until_ || std::ranges::includes(registered_, frontends_);
}

void LeaseTable::forget_expired(base::TimePoint now) {
    for (const auto& [who, lease] : leases_)
        if (now >= lease.until && lease.acknowledged < announced_) probation_.begin(who.frontend, now);
    std::erase_if(leases_, [&](const auto& entry) { return now >= entry.second.until; });
}

bool ClientLease::granted(const LeaseGrant& grant, base::TimePoint asked_at, base::TimePoint now) {
    const base::TimePoint until = asked_at + grant.duration;
    if (grant.term < newest_term_ || until <= now) return false;
    if (term_ == grant.term && live(now)) {
        until_ = std::max(until_, until); // answers may overtake each other
        if (grant.epoch <= epoch_) return false;
        epoch_ = grant.epoch;
        return true;
    }
    term_ = newest_term_ = grant.term;
    epoch_ = grant.epoch;
    until_ = until;
    return true;
}

void ClientLease::lost() {
    term_ = 0;
}

bool ClientLease::live(base::TimePoint now) const {
    return term_ != 0 && now < until_;
}

} // namespace bookstore::cluster
