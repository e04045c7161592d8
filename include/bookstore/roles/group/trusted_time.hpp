#pragma once
/// \file
/// The time on which the shop's hosts agree (docs/design/failover.md#wrong-clocks).
#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/platform/base/scheduler.hpp>

namespace bookstore::roles {

/// A wall clock minus this process's monotonic clock. It changes only when that wall clock is set or drifts.
using ClockOffset = base::milliseconds;
ClockOffset clock_offset(base::WallTime wall, base::TimePoint now);

/// The clock of one process of the shop.
struct ClockVote {
    std::string host;
    std::optional<ClockOffset> offset = {}; ///< nothing: the process has not told its time lately
    std::optional<ClockOffset> held = {};   ///< the agreed time that it continues
};

/// A scheduler whose wall_now() is the shop's time. Until the first count() it believes the host's clock and
/// every stamp. Thread: the loop, except as base::Scheduler allows.
class TrustedTime final : public base::Scheduler {
public:
    /// A host's clock that is so near the shop's time is used as it is.
    static constexpr base::seconds error_max{2};
    /// Clocks that are so near each other agree.
    static constexpr base::seconds spread_max{20};
    static constexpr base::seconds stamp_error_max{60};
    /// The last agreed time is kept so long without any clock that supports it.
    static constexpr base::seconds holdover_max{600};

    /// `host` outlives this.
    explicit TrustedTime(base::Scheduler& host) : host_(host) {}

    base::TimePoint now() const override { return host_.now(); }
    base::WallTime wall_now() const override;
    void post(std::function<void()> task) override { host_.post(std::move(task)); }
    std::unique_ptr<base::Timer> at(base::TimePoint when, std::function<void()> task) override {
        return host_.at(when, std::move(task));
    }

    /// `votes` has every process of the shop, and this one with an offset. `listening`: the process has just
    /// started, and further answers may come.
    void count(const std::vector<ClockVote>& votes, bool listening);

    /// A majority agrees on the time. Steps that cannot be undone wait for this.
    bool is_agreed() const { return basis_ == Basis::majority; }
    /// False only in the first seconds after a start, while wall_now() is the host's unchecked clock.
    bool is_known() const { return basis_ != Basis::none; }
    /// Whether a leader takes a command with this time.
    bool accepts(base::WallTime stamp) const;

    /// How far the host's clock is ahead of the shop's time.
    ClockOffset host_error() const;
    /// wall_now() continues a time on which a majority has agreed.
    bool holds_agreed_time() const { return basis_ >= Basis::former_majority; }

private:
    enum class Basis : std::uint8_t { none, latest_clock, former_majority, majority };

    base::Scheduler& host_;
    std::atomic<bool> counted_ = false;
    std::atomic<ClockOffset> offset_{};
    Basis basis_ = Basis::majority;
    base::TimePoint supported_at_{}; ///< when a clock last showed the time of a majority
};

} // namespace bookstore::roles
