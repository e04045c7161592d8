#pragma once
/// \file
/// GET /heartbeat: written by every process, read by the frontends' health checks.
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/value_to.hpp>

#include <bookstore/cluster/config.hpp>
#include <bookstore/cluster/health.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/http/client.hpp>
#include <bookstore/raft/replication/replica.hpp>

namespace bookstore::roles {

/// The highest feature level that a process may use: the program's, or less by the configuration.
std::uint64_t supported_feature_level(const cluster::Config& config);

/// {"status":"up","role":"catalog","id":0,"program":"0.1.0","feature_level":2,"ready":true,"leader":true,
/// "version":12,"digest":"…"}, and for replicas also "verified":{"state":TIME,"log":TIME},"shortage":"",
/// "damage":"","without_voter":[SLOT],"term":3,"takeover_ms":340,"disk_free":BYTES,"group_feature_level":1,
/// and "stuck":[SENTENCE] while any work is. "checkout":true with `had_checkout`, a configured delivery,
/// or the keys of an entrance.
http::Response heartbeat_response(const cluster::Config& config, const replication::Status& status,
                                  bool ready, const std::vector<std::string>& stuck = {},
                                  bool had_checkout = false);

/// "ready", "leader", "version" and "digest" are required; other members may be missing or unknown.
/// Errc::protocol_error for anything else.
base::result<cluster::Heartbeat> parse_heartbeat(std::string_view body);

/// A member of a heartbeat or of a frontend's status. Any version may have written those, so a member may be
/// missing or have another type; then the result is nothing.
template <typename T>
std::optional<T> find_member(const boost::json::value& object, std::string_view name) {
    const auto* member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    if (member == nullptr) return std::nullopt;
    auto value = boost::json::try_value_to<T>(*member);
    return value ? std::optional<T>(std::move(*value)) : std::nullopt;
}

/// The same, with zero, false or empty in the place of nothing.
template <typename T>
T member_or_default(const boost::json::value& object, std::string_view name) {
    return find_member<T>(object, name).value_or(T());
}

/// Asks for heartbeats through `client`, with `secret` unless that is empty. Both outlive the probe; the
/// secret may change.
cluster::HealthMonitor::Probe http_probe(http::Client& client, const std::string& secret);

} // namespace bookstore::roles
