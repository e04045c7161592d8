#pragma once
/// \file
/// Whether the contents of the state machine may be read. The leader compares the digests of all voters; the
/// digest that a majority has is right.
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/consensus/types.hpp>

namespace prometheus {
class Gauge;
}

namespace bookstore::replication {

struct Node;

/// The digests of the latest versions.
class RecentDigests {
public:
    static constexpr std::size_t versions_max = 4'096;

    /// Versions are consecutive; after a gap the list begins again.
    void add(std::uint64_t version, std::uint64_t digest);
    std::optional<std::uint64_t> at(std::uint64_t version) const;

private:
    std::uint64_t first_ = 0;
    std::deque<std::uint64_t> digests_;
};

/// Loop thread only; the node outlives its coroutines.
///
/// After a start nothing is read until the group has confirmed the contents, because a disk may have changed
/// them. A replica whose contents are wrong or lost is quarantined: it serves nothing, does not lead, and
/// replaces its contents with a snapshot. Its log and its vote are intact, so it remains a member.
class Contents {
public:
    enum class State : std::uint8_t {
        unconfirmed, ///< as loaded from the disk
        confirmed,
        quarantined,
        loading, ///< a snapshot is being loaded: the machine holds no consistent version
    };

    explicit Contents(Node& node);
    void listen();
    /// `lost`: the disk did not have them.
    void start(std::uint64_t version, bool lost);

    bool confirmed() const { return state_ == State::confirmed; }
    bool quarantined() const { return state_ == State::quarantined || state_ == State::loading; }
    bool consistent() const { return state_ != State::loading; }
    /// Why they are quarantined, and what happens next.
    std::string quarantine_reason() const;
    std::uint64_t digest() const;
    std::optional<std::uint64_t> digest_at(std::uint64_t version) const { return digests_.at(version); }

    void applied(std::uint64_t version);
    void quarantine(std::string cause);
    void loading_snapshot();
    void loaded_snapshot(std::uint64_t version);

    /// Runs what is due: confirmation, comparison, a request for a snapshot.
    void check();
    void compare_soon() { next_comparison_at_ = {}; }
    void leadership_lost() { divergent_.clear(); }

private:
    struct Comparison;
    void wait_for_confirmation();
    void confirm();
    void compare();
    boost::asio::awaitable<void> ask_digest(consensus::NodeId voter, std::shared_ptr<Comparison> comparison);
    boost::asio::awaitable<base::result<std::string>> serve_digest(std::string request,
                                                                   base::TimePoint deadline);
    void evaluate(Comparison& comparison);
    void mark_divergent(consensus::NodeId node);
    void majority_digest_received(const std::string& message);
    void compare_with_majority(std::uint64_t version, std::uint64_t digest);
    void rebuild_requested(const std::string& message);
    void notify_hook() const;

    Node& node_;
    prometheus::Gauge& undecided_;
    State state_ = State::confirmed;
    std::string cause_; ///< of the quarantine
    RecentDigests digests_;
    std::optional<base::TimePoint> confirm_at_; ///< then without a majority
    base::TimePoint next_comparison_at_{};
    std::set<consensus::NodeId> divergent_; ///< as leader: replicas that differ and perhaps still serve
};

} // namespace bookstore::replication
