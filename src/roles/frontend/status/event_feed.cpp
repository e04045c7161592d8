#include "roles/frontend/status/event_feed.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json/serialize.hpp>

#include <bookstore/protocol/directory.hpp>

namespace bookstore::roles::frontend {
namespace {

namespace bj = boost::json;

constexpr std::size_t failures_max = 1'000;

std::int64_t to_ms(base::Duration time) {
    return std::chrono::duration_cast<base::milliseconds>(time).count();
}

} // namespace

EventFeed::EventFeed(const cluster::Config& config, base::Scheduler& scheduler)
    : config_(config), scheduler_(scheduler) {}

std::uint64_t EventFeed::record(std::string_view type, bj::object event) {
    event["id"] = ++last_id_;
    event["at"] = base::to_iso8601(scheduler_.wall_now());
    event["type"] = type;
    if (events_.size() == events_max) events_.pop_front();
    events_.push_back(bj::serialize(event));
    return last_id_;
}

void EventFeed::replica_changed(const cluster::ReplicaView& replica) {
    Group& group = groups_.at(static_cast<std::size_t>(replica.role));
    const std::string name = process_name(replica.role, replica.id);
    if (replica.id >= group.states.size()) group.states.resize(replica.id + 1);
    if (std::exchange(group.states.at(replica.id), replica.state) != replica.state)
        record("replica-" + std::string(to_string(replica.state)), {{"replica", name}});
    if (replica.last.leader && group.leader != replica.id) {
        leader_elected(group, replica);
    } else if (!replica.last.leader && group.leader == replica.id) {
        group.leader.reset();
        record("leader-lost", {{"group", to_string(replica.role)}, {"replica", name}});
    }
}

/// Purchases that fail because of the change do so after the time for a request. They are counted then.
void EventFeed::leader_elected(Group& group, const cluster::ReplicaView& replica) {
    bj::object event{{"group", to_string(replica.role)},
                     {"replica", process_name(replica.role, replica.id)},
                     {"previous", nullptr},
                     {"term", replica.last.term},
                     {"takeover_ms", nullptr}};
    const auto& takeover = replica.last.takeover;
    if (takeover) event["takeover_ms"] = to_ms(*takeover);
    if (group.last_leader) event["previous"] = process_name(replica.role, *group.last_leader);
    group.leader = group.last_leader = replica.id;
    const auto id = record("leader-elected", std::move(event));
    const auto since = scheduler_.now() - takeover.value_or(base::Duration{}) - config_.health.interval;
    group.count_failures = scheduler_.after(config_.http.request_time, [this, id, since] {
        record("takeover-ended", {{"takeover", id}, {"failed_purchases", failed_since(since)}});
    });
}

void EventFeed::lease_changed(bool live, std::uint64_t term) {
    const auto now = scheduler_.now();
    if (!live) {
        lease_lost_at_ = now;
        record("lease-lost", {{"term", term}});
    } else if (const auto lost_at = std::exchange(lease_lost_at_, std::nullopt)) {
        record("lease-renewed", {{"term", term}, {"after_ms", to_ms(now - *lost_at)}});
    }
}

void EventFeed::purchase_failed() {
    if (failures_.size() == failures_max) failures_.pop_front();
    failures_.push_back(scheduler_.now());
}

std::uint64_t EventFeed::failed_since(base::TimePoint since) const {
    const auto first = std::ranges::lower_bound(failures_, since);
    return static_cast<std::uint64_t>(failures_.end() - first);
}

http::Response EventFeed::respond(const http::Request&, After wanted) const {
    std::uint64_t after = wanted.id;
    if (after > last_id_) after = 0; // known from before this process started
    const std::uint64_t count = std::min(last_id_ - after, std::uint64_t{events_.size()});
    std::string body = R"({"events":[)";
    for (auto event = events_.end() - static_cast<std::ptrdiff_t>(count); event != events_.end(); ++event)
        body.append(body.back() == '[' ? "" : ",").append(*event);
    return http::json_response(body + R"(],"last":)" + std::to_string(last_id_) + "}");
}

} // namespace bookstore::roles::frontend
