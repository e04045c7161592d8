#include <bookstore/protocol/heartbeat.hpp>

#include <algorithm>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/text.hpp>

namespace bookstore::roles {
namespace {

namespace bj = boost::json;

bj::value time_or_null(const std::optional<base::WallTime>& time) {
    return time ? bj::value(base::to_iso8601(*time)) : bj::value(nullptr);
}

boost::asio::awaitable<base::result<cluster::Heartbeat>>
ask(http::Client& client, http::ClientRequest request, net::Endpoint to, base::TimePoint deadline) {
    const auto response = co_await client.send(std::move(to), std::move(request), deadline);
    if (!response) co_return response.error();
    if (response->status != 200) co_return base::Errc::protocol_error;
    co_return parse_heartbeat(response->body);
}

cluster::Condition condition_in(const bj::value& heartbeat) {
    const auto verified = member_or_default<bj::value>(heartbeat, "verified");
    return {.state_verified = member_or_default<std::string>(verified, "state"),
            .log_verified = member_or_default<std::string>(verified, "log"),
            .shortage = member_or_default<std::string>(heartbeat, "shortage"),
            .damage = member_or_default<std::string>(heartbeat, "damage"),
            .without_voter = member_or_default<std::vector<unsigned>>(heartbeat, "without_voter"),
            .disk_free = find_member<std::uint64_t>(heartbeat, "disk_free"),
            .stuck = member_or_default<std::vector<std::string>>(heartbeat, "stuck")};
}

/// Whether the shop has deliveries, or a proxy on its own host that lets the public in. Such a shop needs a
/// checkout, or strangers could take copies without paying.
bool expects_checkout(const cluster::Config& config) {
    return !config.settings.deliveries.empty() ||
           (!config.client_header.empty() && std::ranges::any_of(config.public_addresses, net::is_loopback));
}

} // namespace

std::uint64_t supported_feature_level(const cluster::Config& config) {
    return std::min(base::feature_level, config.feature_level_max);
}

http::Response heartbeat_response(const cluster::Config& config, const replication::Status& status,
                                  bool ready, const std::vector<std::string>& stuck, bool had_checkout) {
    bj::object body{{"status", "up"},
                    {"role", cluster::to_string(config.role)},
                    {"id", config.id},
                    {"program", config.program_version},
                    {"feature_level", supported_feature_level(config)},
                    {"ready", ready},
                    {"leader", status.role == consensus::Role::leader},
                    {"version", status.applied},
                    {"digest", base::hex(status.digest)}};
    if (config.role != cluster::Role::frontend) {
        body["verified"] = bj::object{{"state", time_or_null(status.state_verified)},
                                      {"log", time_or_null(status.log_verified)}};
        body["shortage"] = status.shortage;
        body["damage"] = status.damage;
        body["without_voter"] = bj::value_from(status.slots_without_voter);
        body["term"] = status.term;
        body["takeover_ms"] = status.takeover ? bj::value(*status.takeover / base::milliseconds(1)) : nullptr;
        body["disk_free"] = bj::value_from(status.disk_free);
        body["group_feature_level"] = status.feature_level;
    }
    if (had_checkout || expects_checkout(config)) body["checkout"] = true;
    if (!stuck.empty()) body["stuck"] = bj::value_from(stuck);
    return http::json_response(bj::serialize(body));
}

cluster::HealthMonitor::Probe http_probe(http::Client& client, const std::string& secret) {
    return [&client, &secret](net::Endpoint to, base::TimePoint deadline) {
        http::ClientRequest request;
        request.target = "/heartbeat";
        if (!secret.empty()) request.headers.emplace_back("Authorization", "Bearer " + secret);
        return ask(client, std::move(request), std::move(to), deadline);
    };
}

base::result<cluster::Heartbeat> parse_heartbeat(std::string_view body) {
    boost::system::error_code error;
    const bj::value answer = bj::parse(body, error); // null after an error
    const auto ready = find_member<bool>(answer, "ready");
    const auto leader = find_member<bool>(answer, "leader");
    const auto version = find_member<std::uint64_t>(answer, "version");
    const auto digest = base::parse_unsigned(member_or_default<std::string>(answer, "digest"), 16);
    if (!ready || !leader || !version || !digest) return base::Errc::protocol_error;

    cluster::Heartbeat heartbeat{*ready, *leader, *version, *digest, condition_in(answer)};
    heartbeat.term = member_or_default<std::uint64_t>(answer, "term");
    heartbeat.checkout = member_or_default<bool>(answer, "checkout");
    heartbeat.program = member_or_default<std::string>(answer, "program");
    heartbeat.feature_level = member_or_default<std::uint64_t>(answer, "feature_level");
    heartbeat.group_feature_level = member_or_default<std::uint64_t>(answer, "group_feature_level");
    constexpr std::uint64_t takeover_ms_max = 1'000'000'000;
    if (const auto ms = find_member<std::uint64_t>(answer, "takeover_ms"))
        heartbeat.takeover = base::milliseconds(std::min(*ms, takeover_ms_max));
    return heartbeat;
}

} // namespace bookstore::roles
