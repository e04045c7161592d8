#pragma once
/// \file
/// Nobody can contradict clocks that are wrong together, and a restored shop lacks the last payments. So
/// cancellations and erasures by age pause after a jump, a long stop or a restore
/// (docs/design/failover.md#the-pause).
#include <algorithm>

#include <bookstore/roles/group/trusted_time.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::roles::catalog {

/// Derives the pause from the last shop::NoteTime and the running time since this process first saw it. Pure.
class PauseClock {
public:
    static constexpr base::seconds note_interval{600};
    static constexpr base::seconds jump_max = std::chrono::hours(1);
    /// With less, a shop that is switched off every night would pause for ever.
    static constexpr base::seconds stop_max = std::chrono::days(1);
    static constexpr base::seconds pause_after_jump = std::chrono::days(1);
    static constexpr base::seconds pause_after_restore = std::chrono::days(3);

    struct Reading {
        shop::NoteTime note; ///< as of now
        bool is_due = false; ///< the note should be stored
    };

    /// `last` has the default value before the first note. `restored`: JournalStatus::restored. `wall` is the
    /// agreed time.
    Reading read(const shop::NoteTime& last, shop::EntryNumber restored, base::WallTime wall,
                 base::TimePoint now) {
        const ClockOffset offset = clock_offset(wall, now);
        if (last != seen_) {
            seen_ = last;
            seen_at_ = now;
            seen_offset_ = offset;
        }
        const auto reading = [&](base::seconds pause, bool is_due) {
            return Reading{{wall, std::max<std::int64_t>(pause.count(), 0), restored}, is_due};
        };
        if (last == shop::NoteTime{}) {
            // The number of shop.restored is its time in microseconds, or more.
            const base::WallTime at{static_cast<std::int64_t>(number(restored) / 1'000)};
            const bool is_recent =
                number(restored) != 0 && wall < shop::later_by(at, pause_after_restore.count());
            return reading(is_recent ? pause_after_restore : base::seconds(0), true);
        }
        if (restored != last.restored) return reading(pause_after_restore, true);

        // A group that stores no notes has no majority, so the shop is not running.
        const auto running = std::min(std::chrono::floor<base::seconds>(now - seen_at_), 2 * note_interval);
        const auto left = base::seconds(last.pause_seconds) - running;
        const ClockOffset missed = offset - clock_offset(last.at, now) - running;
        if (abs(offset - seen_offset_) > jump_max || missed > stop_max || missed < -jump_max)
            return reading(std::max(left, pause_after_jump), true);
        const bool has_ended = last.pause_seconds > 0 && left.count() <= 0;
        return reading(left, std::max<ClockOffset>(running, running + missed) >= note_interval || has_ended);
    }

private:
    shop::NoteTime seen_;
    base::TimePoint seen_at_{};
    ClockOffset seen_offset_{};
};

} // namespace bookstore::roles::catalog
