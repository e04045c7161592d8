#include "roles/group/group_member.hpp"

#include <algorithm>

#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/raft/replication/protocol.hpp>

#include "roles/group/clock_exchange.hpp"
#include "roles/group/debug_log.hpp"

namespace bookstore::roles {

namespace {

/// An existing shop sends a notice every second.
constexpr base::Duration new_shop_listen_time = base::seconds(3);

/// Replicas that share a host can ask no other host whether the shop exists, so they wait for a notice. None
/// reaches a loopback address.
bool listens_for_shop(const net::Endpoint& self, const std::vector<replication::Member>& members) {
    return !net::is_loopback(self) && std::ranges::all_of(members, [&](const replication::Member& member) {
        return member.vacant() || member.endpoint.host == self.host || net::is_loopback(member.endpoint);
    });
}

} // namespace

replication::ReplicaOptions replica_options(const NodeContext& context, cluster::Role group,
                                            std::uint16_t methods) {
    auto options = replica_options(context.config, context.directory->first_file(), group, methods);
    if (options.frontend_slot && context.directory->announced(group) != nullptr) {
        options.slot = *options.frontend_slot;
        options.first_start = false;
    }
    options.layout = [directory = context.directory.get(), group](const replication::Roster& logged) {
        return directory->layout(group, logged);
    };
    options.name_of = std::bind_front(&Directory::name_of, context.directory.get());
    // The commands of one proposal have one stamp.
    options.admits = [time = context.time, group](std::string_view command) {
        return is_timely(*time, group, command);
    };
    if (group == cluster::Role::order && context.config.role == group)
        options.log_applied = [logged = shop::EntryNumber{}](std::string_view bytes) mutable {
            const auto command = shop::decode_order_command(bytes);
            if (const auto* follow = command ? std::get_if<shop::FollowJournal>(&*command) : nullptr)
                log_entries(follow->page, logged);
        };
    return options;
}

replication::ReplicaOptions replica_options(const cluster::Config& config, const cluster::Replicas& file,
                                            cluster::Role group, std::uint16_t methods) {
    replication::ReplicaOptions options;
    options.group = to_string(group);
    options.methods = methods;
    options.members = Directory(file).layout(group, {}).members;
    options.slot = config.id;
    options.first_start = config.first_start;
    // A group forms only if all its members may, so one permit is enough.
    if (config.needs_permit && !config.first_start && config.role == group && config.id == 0)
        options.must_not_form =
            "the data directory is empty, and has no permit to open a new shop. If the shop runs on other "
            "hosts, give this host their file. If its data is lost, restore a backup. To open a new shop, "
            "create the folder " +
            config.permit().string() + " and restart this process";
    // Only a shop that exists has retired lines.
    for (const auto& lines : file)
        if (!config.first_start && std::ranges::any_of(lines, cluster::is_retired))
            options.first_start = false;
    if (config.role != group) {
        options.frontend_slot = replication::first_frontend_slot + config.id;
        const bool is_in_file = lines_for(file, group).tie_breaker() == config.id;
        options.slot =
            is_in_file ? static_cast<unsigned>(options.members.size()) - 1 : *options.frontend_slot;
        if (!is_in_file) options.first_start = false;
    }
    if (listens_for_shop(config.self(), options.members)) options.listen_time = new_shop_listen_time;
    options.feature_level = supported_feature_level(config);
    options.feature_floor = base::feature_floor;
    options.election_timeout = config.timings.election;
    options.heartbeat_interval = config.timings.peer_heartbeat;
    options.drift_margin = config.timings.drift_margin;
    options.log_keep_bytes = config.storage.log_keep_bytes;
    options.log_growth_max = config.storage.log_growth_max;
    options.checkpoint_bytes = config.storage.checkpoint_bytes;
    options.reserve_bytes = config.storage.reserve_bytes;
    options.snapshot_piece_bytes = config.storage.snapshot_piece_bytes;
    options.scrub_bytes_per_second = config.storage.scrub_bytes_per_second;
    options.scrub_every = config.storage.scrub_every;
    return options;
}

replication::Environment environment_of(const NodeContext& context, const GroupDisk& disk) {
    return {context.executor,   context.scheduler, context.random,        context.metrics,
            context.transport,  *disk.log,         *disk.log_worker,      *disk.state,
            *disk.state_worker, *disk.snapshots,   *disk.snapshot_worker, disk.space};
}

Readiness readiness_of(const replication::Status& status) {
    if (status.phase != replication::Phase::serving) {
        if (status.reason.starts_with("retired")) return {false, status.reason};
        std::string reason(replication::to_string(status.phase));
        if (!status.reason.empty()) reason += ": " + status.reason;
        return {false, std::move(reason)};
    }
    if (!status.voter)
        return {.reason =
                    "has no vote yet: it answers reads, but its group still depends on the other replicas",
                .answers_reads = true};
    std::string summary = status.role == consensus::Role::leader ? "leader" : "follower";
    summary += " in term " + std::to_string(status.term) + ", version " + std::to_string(status.applied);
    if (!status.shortage.empty()) summary += "; takes on no writes: " + status.shortage;
    if (!status.slowness.empty()) summary += "; " + status.slowness;
    if (!status.damage.empty()) summary += "; damaged on its disk: " + status.damage;
    return {true, std::move(summary)};
}

boost::asio::awaitable<base::result<std::vector<base::Row>>> read_archive(replication::RaftNode& replica,
                                                                          const record::Machine& state,
                                                                          base::Selection selection,
                                                                          base::TimePoint deadline) {
    // Memory first: rows move from there to the disk.
    std::vector<base::Row> rows = state.not_stored(selection);
    if (rows.size() == selection.limit &&
        (rows.empty() || std::get<std::int64_t>(rows.back().front()) - selection.after == std::ssize(rows)))
        co_return rows;
    co_return co_await add_stored(replica, std::move(rows), std::move(selection), deadline);
}

boost::asio::awaitable<base::result<std::vector<base::Row>>> add_stored(replication::RaftNode& replica,
                                                                        std::vector<base::Row> rows,
                                                                        base::Selection selection,
                                                                        base::TimePoint deadline) {
    CO_TRY(stored, co_await replica.read_stored(selection, deadline));
    std::ranges::move(stored, std::back_inserter(rows));
    selection.sort_and_cut(rows);
    co_return rows;
}

boost::asio::awaitable<base::result<replication::BatchResult>>
propose_all_to(cluster::LeaderClient& group, std::uint16_t methods, replication::PackedStrings commands,
               base::TimePoint deadline, cluster::Repeat repeat) {
    const rpc::Method propose = method_of(methods, replication::GroupMethod::propose);
    const auto bytes = co_await group.call(propose, replication::encode_commands(commands), deadline, repeat);
    if (!bytes) co_return bytes.error();
    co_return replication::decode_batch_result(*bytes);
}

boost::asio::awaitable<base::result<replication::CommandResult>>
propose_to(cluster::LeaderClient& group, std::uint16_t methods, std::string command, base::TimePoint deadline,
           cluster::Repeat repeat) {
    replication::PackedStrings commands;
    commands.add(command);
    auto applied = co_await propose_all_to(group, methods, std::move(commands), deadline, repeat);
    co_return replication::single_result(std::move(applied));
}

} // namespace bookstore::roles
