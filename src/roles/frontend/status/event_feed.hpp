#pragma once
/// \file
/// What happened to the cluster, as this frontend saw it: GET /v1/events.
#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include <bookstore/cluster/config.hpp>
#include <bookstore/cluster/health.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/protocol/http_api.hpp>

namespace bookstore::roles::frontend {

/// Remembers the latest events. docs/openapi.json describes each kind. Thread: the loop. References outlive
/// this.
class EventFeed {
public:
    static constexpr std::size_t events_max = 500;

    EventFeed(const cluster::Config& config, base::Scheduler& scheduler);

    /// A replica's state or leadership has changed.
    void replica_changed(const cluster::ReplicaView& replica);
    /// The frontend lost its lease, or has one again.
    void lease_changed(bool live, std::uint64_t term);
    void purchase_failed();

    std::uint64_t last_id() const { return last_id_; }
    struct After {
        std::uint64_t id = 0;
        void read(http::Parameters& given) { read_after(given, id, "the id of an event"); }
    };
    http::Response respond(const http::Request& request, After wanted) const;

private:
    /// What the feed knows about a group.
    struct Group {
        std::vector<cluster::ReplicaState> states; ///< by replica
        std::optional<unsigned> leader;
        std::optional<unsigned> last_leader;
        std::unique_ptr<base::Timer> count_failures;
    };

    std::uint64_t record(std::string_view type, boost::json::object event);
    void leader_elected(Group& group, const cluster::ReplicaView& replica);
    std::uint64_t failed_since(base::TimePoint since) const;

    const cluster::Config& config_;
    base::Scheduler& scheduler_;
    std::array<Group, 3> groups_; ///< by role
    std::deque<std::string> events_;
    std::uint64_t last_id_ = 0;
    std::deque<base::TimePoint> failures_; ///< times of the latest failed purchases
    std::optional<base::TimePoint> lease_lost_at_;
};

} // namespace bookstore::roles::frontend
