#include <bookstore/roles/group/trusted_time.hpp>

#include <algorithm>
#include <map>

#include <bookstore/platform/base/mutant.hpp>

namespace bookstore::roles {
namespace {

base::WallTime wall_time_at(base::TimePoint time, ClockOffset offset) {
    return base::WallTime{(std::chrono::floor<ClockOffset>(time.time_since_epoch()) + offset).count()};
}

/// Sorts `offsets`. Of two in the middle, returns the one that is nearer to `former`.
ClockOffset median_offset(std::vector<ClockOffset>& offsets, ClockOffset former) {
    std::ranges::sort(offsets);
    const ClockOffset low = offsets[(offsets.size() - 1) / 2], high = offsets[offsets.size() / 2];
    return abs(low - former) <= abs(high - former) ? low : high;
}

/// Each host has one vote; in a shop on a single host, each process.
std::optional<ClockOffset> majority_offset(const std::vector<ClockVote>& votes, ClockOffset former) {
    std::map<std::string_view, std::vector<ClockOffset>> hosts;
    for (const ClockVote& vote : votes) {
        auto& offsets = hosts[vote.host];
        if (vote.offset) offsets.push_back(*vote.offset);
    }
    std::vector<ClockOffset> cast;
    for (auto& [host, offsets] : hosts) {
        if (hosts.size() == 1)
            cast = offsets;
        else if (!offsets.empty())
            cast.push_back(median_offset(offsets, former));
    }
    const std::size_t needed = (hosts.size() == 1 ? votes.size() : hosts.size()) / 2 + 1;
    const ClockOffset median = median_offset(cast, former); // every majority includes it
    for (std::size_t first = 0; first + needed <= cast.size(); ++first)
        if (cast[first + needed - 1] - cast[first] <= TrustedTime::spread_max) return median;
    return std::nullopt;
}

} // namespace

ClockOffset clock_offset(base::WallTime wall, base::TimePoint now) {
    return ClockOffset(static_cast<std::int64_t>(wall)) -
           std::chrono::floor<ClockOffset>(now.time_since_epoch());
}

base::WallTime TrustedTime::wall_now() const {
    const base::WallTime own = host_.wall_now();
    if (!counted_) return own;
    const base::TimePoint time = now();
    const ClockOffset offset = offset_;
    return abs(clock_offset(own, time) - offset) <= error_max ? own : wall_time_at(time, offset);
}

void TrustedTime::count(const std::vector<ClockVote>& votes, bool listening) {
    if (MUTANT("trusts-own-clock")) return;
    const ClockOffset own = clock_offset(host_.wall_now(), now());
    const bool had_majority = counted_ && holds_agreed_time();
    const ClockOffset former = had_majority ? offset_.load() : own;

    // In doubt the latest clock counts: a deadline that it sets is never too early.
    ClockOffset latest = own;
    std::optional<ClockOffset> confirmed;
    for (const ClockVote& vote : votes) {
        if (!vote.offset) continue;
        latest = std::max(latest, *vote.offset);
        const auto holds_it = [shown = *vote.offset](const ClockVote& other) {
            return other.held && abs(*other.held - shown) <= error_max;
        };
        if (std::ranges::any_of(votes, holds_it) || (had_majority && abs(*vote.offset - former) <= error_max))
            confirmed = std::max(confirmed.value_or(*vote.offset), *vote.offset);
    }
    if (const auto agreed = majority_offset(votes, former); agreed || confirmed) {
        basis_ = agreed ? Basis::majority : Basis::former_majority;
        offset_ = agreed.value_or(confirmed.value_or(former));
        supported_at_ = now();
    } else if (had_majority && now() - supported_at_ <= holdover_max) {
        basis_ = Basis::former_majority;
    } else {
        basis_ = listening ? Basis::none : Basis::latest_clock;
        offset_ = listening ? own : latest;
    }
    counted_ = true;
}

bool TrustedTime::accepts(base::WallTime stamp) const {
    if (!counted_) return true;
    const base::TimePoint time = now();
    return stamp >= wall_time_at(time - stamp_error_max, offset_) &&
           stamp <= wall_time_at(time + stamp_error_max, offset_);
}

ClockOffset TrustedTime::host_error() const {
    return counted_ ? clock_offset(host_.wall_now(), now()) - offset_.load() : ClockOffset{};
}

} // namespace bookstore::roles
