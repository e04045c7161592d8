#pragma once

/// \file
/// Keeps strangers from guessing codes. Each frontend counts for itself.

#include <algorithm>
#include <deque>
#include <map>
#include <string>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::roles::frontend {

/// An attempt counts as wrong from its beginning, so that simultaneous ones cannot pass the limit. Thread:
/// the loop.
class WrongCodes {
public:
    static constexpr std::size_t per_client_max = 10;    ///< in one period
    static constexpr std::size_t attempts_max = 100'000; ///< of all clients; then the oldest is forgotten
    static constexpr base::Duration period = std::chrono::hours(1);

    /// Counts an attempt, and returns 0. At the limit it returns how long the client has to wait instead.
    base::Duration begin(const std::string& client, base::TimePoint now) {
        while (!attempts_.empty() &&
               (attempts_.size() >= attempts_max || attempts_.front().second + period <= now)) {
            forgive(attempts_.front().first, attempts_.front().second);
            attempts_.pop_front();
        }
        const auto [first, end] = wrong_.equal_range(client);
        if (static_cast<std::size_t>(std::distance(first, end)) >= per_client_max)
            return first->second + period - now;
        wrong_.emplace(client, now);
        attempts_.emplace_back(client, now);
        return {};
    }

    /// Stops counting the client's attempt that began at time `at`.
    void forgive(const std::string& client, base::TimePoint at) {
        const auto [first, end] = wrong_.equal_range(client);
        const auto found = std::find_if(first, end, [at](const auto& one) { return one.second == at; });
        if (found != end) wrong_.erase(found);
    }

private:
    std::multimap<std::string, base::TimePoint> wrong_;
    std::deque<std::pair<std::string, base::TimePoint>> attempts_; ///< the oldest first
};

} // namespace bookstore::roles::frontend
