#pragma once
/// \file
/// The round trip and the losses of the link to one peer, from the times of the last probes. Detours,
/// hand-overs and findings all derive from this measure. Pure.
#include <algorithm>
#include <array>
#include <cstddef>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::rpc {

class LinkMeasure {
public:
    static constexpr std::size_t probes_kept = 32;
    /// The time of a probe without an answer.
    static constexpr base::Duration no_answer = base::seconds(2);
    /// TCP repeats a lost packet after at least this time.
    static constexpr base::Duration retransmission = base::milliseconds(200);
    static constexpr unsigned losses_of_lossy_link = 3;

    /// `can_lose` is false within one host, where only a busy process delays a probe.
    explicit LinkMeasure(bool can_lose) : can_lose_(can_lose) {}

    /// The first answer after an outage replaces all earlier times.
    void add(base::Duration took) {
        if (is_cut()) times_.fill(took);
        std::shift_right(times_.begin(), times_.end(), 1);
        times_[0] = std::min(took, no_answer);
    }

    /// The median of the last three probes.
    base::Duration round_trip() const {
        return std::clamp(times_[0], std::min(times_[1], times_[2]), std::max(times_[1], times_[2]));
    }
    bool is_cut() const { return round_trip() == no_answer; }
    /// TCP hides a loss, so this counts the probes that took about a retransmission longer than the next one.
    unsigned losses() const {
        unsigned count = 0;
        for (std::size_t i = 1; i < probes_kept && can_lose_; ++i)
            if (times_[i] - times_[i - 1] > retransmission * 3 / 4) ++count;
        return count;
    }
    bool is_lossy() const { return losses() >= losses_of_lossy_link; }

    /// For a way in use.
    base::Duration delay() const { return round_trip() + (is_lossy() ? retransmission : base::Duration{}); }
    /// For a way that could replace it. This estimate is higher, so that noise changes no way.
    base::Duration cautious_delay() const {
        const bool may_be_lossy = losses() + 1 >= losses_of_lossy_link;
        return std::max({times_[0], times_[1], times_[2], times_[3]}) +
               (may_be_lossy ? retransmission : base::Duration{});
    }

private:
    bool can_lose_;
    std::array<base::Duration, probes_kept> times_{}; ///< the newest first
};

} // namespace bookstore::rpc
