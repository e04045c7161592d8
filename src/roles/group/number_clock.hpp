#pragma once
/// \file
/// The age of numbers that are given in order, such as order numbers, by this process's monotonic clock: wall
/// clocks may be wrong.
#include <cstdint>
#include <deque>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/time.hpp>

namespace bookstore::roles {

/// Tells which number was the last one at least `age` ago. Keeps about `marks_max` marks, so the answer may
/// be late by a `marks_max`th of the age, and is never early. A new process knows no ages. Pure.
class NumberClock {
public:
    static constexpr int marks_max = 100;

    explicit NumberClock(base::Duration age) : age_(age) { INVARIANT(age > base::Duration::zero()); }

    /// `last` is the last number now. Lower numbers than before, from a replica that trails, are ignored.
    void record(std::uint64_t last, base::TimePoint now) {
        if (!marks_.empty()) {
            const Mark& mark = marks_.back();
            if (last <= mark.last || now - mark.seen < age_ / marks_max) return;
        }
        marks_.push_back({now, last});
        while (marks_.size() > 1 && now - marks_[1].seen >= age_)
            marks_.pop_front();
    }

    /// All numbers up to this one are at least `age` old. 0: none.
    std::uint64_t old_number(base::TimePoint now) const {
        std::uint64_t found = 0;
        for (const Mark& mark : marks_) {
            if (now - mark.seen < age_) break;
            found = mark.last;
        }
        return found;
    }

private:
    struct Mark {
        base::TimePoint seen;
        std::uint64_t last;
    };
    base::Duration age_;
    std::deque<Mark> marks_; ///< oldest first; at most the first few are old enough
};

} // namespace bookstore::roles
