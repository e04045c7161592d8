#include <bookstore/bookstored/node.hpp>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/rpc/detour.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/raft/replication/protocol.hpp>
#include <bookstore/raft/replication/replica.hpp>

#include "bookstored/process_metrics.hpp"
#include "bookstored/watches.hpp"
#include "roles/group/clock_exchange.hpp"
#include "roles/group/debug_log.hpp"
#include "roles/group/group_member.hpp"
#include "roles/group/witness.hpp"

namespace bookstore::server {

using namespace roles;
using cluster::Role;

namespace {

/// A group refuses changes until its leader has heard of the other group's roster. Each leader may be retired
/// in the other's file, so a frontend passes the announcements on.
void pass_on_to_other_leader(const NodeContext& context, Role from, std::string request) {
    const Role group = from == Role::catalog ? Role::order : Role::catalog;
    const auto now = context.scheduler.now();
    const Announcement* other = context.directory->current(group, now);
    if (context.config.role != Role::frontend || other == nullptr ||
        other->change.state != ChangeStatus::State::refused ||
        other->leader_slot >= replication::first_frontend_slot)
        return;
    net::Endpoint leader = context.directory->address_of_slot(group, other->leader_slot);
    if (cluster::is_retired(leader)) return;
    auto task = [&transport = context.transport, leader = std::move(leader), request = std::move(request),
                 deadline = now + base::seconds(1)]() -> boost::asio::awaitable<void> {
        co_await transport.call(leader, announcement_method, request, deadline);
    };
    net::spawn(context.executor, "announcement", std::move(task));
}

void answer_announcements(const NodeContext& context) {
    auto handler = [context](std::string request,
                             base::TimePoint) -> boost::asio::awaitable<base::result<std::string>> {
        auto announcement = decode_announcement(request);
        if (!announcement) co_return announcement.error();
        const FileReport report{context.config.name(),
                                lines_for(context.directory->file(), announcement->group)};
        pass_on_to_other_leader(context, announcement->group, std::move(request));
        context.directory->learn(std::move(*announcement), context.scheduler.now());
        co_return encode(report);
    };
    context.transport.on_call(announcement_method, std::move(handler));
    auto tell_level = [level = supported_feature_level(context.config)](
                          NoRequest, base::TimePoint) -> Call<std::uint64_t> { co_return level; };
    serve(context.transport, method::supported_level, std::move(tell_level));
}

/// No rule reads comments and histograms' buckets, which are most of the text.
std::string plain_samples(std::string_view metrics) {
    std::string kept;
    while (!metrics.empty()) {
        const std::string_view line = metrics.substr(0, std::min(metrics.find('\n'), metrics.size() - 1) + 1);
        if (!line.starts_with('#') && line.find("_bucket{") == std::string_view::npos) kept += line;
        metrics.remove_prefix(line.size());
    }
    return kept;
}

void answer_reports(const NodeContext& context, const Node& own, std::function<std::string()> more_metrics) {
    auto report = [&metrics = context.metrics, &own,
                   more = std::move(more_metrics)](NoRequest, base::TimePoint) -> Call<ProcessReport> {
        const Readiness readiness = own.readiness();
        ProcessReport made;
        if (!readiness.ready) made.unready = readiness.reason;
        made.metrics = plain_samples(metrics.expose() + (more ? more() : ""));
        made.status = own.status_report();
        co_return made;
    };
    serve(context.transport, method::report, std::move(report));
}

/// The transport of all nodes. Leases and elections must not wait behind large messages.
rpc::Transport& with_detours(const NodeContext& host) {
    const base::Duration probe_time = std::max(cluster::Health().timeout, host.config.health.timeout);
    rpc::Detour& detour = rpc::Detour::over(host.transport, host.executor, host.scheduler, host.metrics,
                                            host.config.name(), probe_time);
    const auto set_peers = [&detour, &directory = *host.directory, self = host.config.name()] {
        std::vector<rpc::Detour::Peer> peers;
        for (const Role role : {Role::catalog, Role::order, Role::frontend})
            for (std::size_t id = 0; id < directory.of(role).size(); ++id)
                if (!cluster::is_retired(directory.of(role)[id]) && process_name(role, id) != self)
                    peers.push_back({process_name(role, id), directory.of(role)[id]});
        // A relay hides the sender's fingerprint, whose numbers of replicas matter until there is a roster.
        if (directory.needs_equal_files()) peers.clear();
        detour.set_peers(peers);
    };
    set_peers();
    host.directory->on_change(set_peers);
    for (const std::uint16_t group : {catalog_group_methods, order_group_methods})
        detour.set_urgent(method_of(group, replication::GroupMethod::keep_alive));
    detour.set_urgent(method::lease);
    detour.set_urgent(method::invalidate);
    log_served_calls(detour);
    return detour;
}

} // namespace

std::vector<std::unique_ptr<Node>> make_nodes(const NodeContext& host, const Disks& disks,
                                              cluster::HealthMonitor::Probe probe,
                                              std::function<std::string()> more_metrics) {
    rpc::Transport& transport = with_detours(host);
    const NodeContext context = host.with(*host.time, transport);
    std::vector<std::unique_ptr<Node>> nodes;
    nodes.push_back(make_clock_exchange(host.with(host.scheduler, transport)));
    const auto add_replica = [&](std::unique_ptr<GroupNode> replica) {
        nodes.push_back(make_frontend_watch(context, *replica, disks.alarm));
        nodes.push_back(std::move(replica));
    };
    switch (context.config.role) {
    case Role::catalog:
        add_replica(make_catalog_node(context, disks.open));
        break;
    case Role::order:
        add_replica(make_order_node(context, disks.open));
        break;
    case Role::frontend:
        nodes.push_back(make_tie_breaker_host(context, Role::catalog, &make_catalog_node, disks));
        nodes.push_back(make_tie_breaker_host(context, Role::order, &make_order_node, disks));
        nodes.push_back(make_frontend_node(context, std::move(probe), disks.alarm));
        break;
    }
    nodes.insert(nodes.begin(), make_process_gauges(context, *nodes.back()));
    context.transport.set_gate(context.gate);
    answer_announcements(context);
    serve_as_witness(context);
    answer_reports(context, *nodes.back(), std::move(more_metrics));
    return nodes;
}

} // namespace bookstore::server
