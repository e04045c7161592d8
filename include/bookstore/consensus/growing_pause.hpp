#pragma once
/// \file
/// When a leader hands over because of a trouble that its successor may have, too.
#include <algorithm>

#include <bookstore/base/time.hpp>

namespace bookstore::consensus {

/// Keep one for each kind of trouble, so that a long outage of one kind does not delay the cure of another.
/// It outlives terms. Pure.
class GrowingPause {
public:
    static constexpr int factor_max = 1'024;

    explicit GrowingPause(base::Duration first) : first_(first) {}

    /// Whether a leader that has had the trouble for so long hands over now. If so, the pause doubles.
    bool ends_after(base::Duration endured) {
        if (endured < first_ * factor_) return false;
        factor_ = std::min(2 * factor_, factor_max);
        return true;
    }
    /// The trouble is over.
    void reset() { factor_ = 1; }

private:
    base::Duration first_;
    int factor_ = 1;
};

} // namespace bookstore::consensus
