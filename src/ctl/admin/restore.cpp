#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/cluster/config.hpp>
#include <bookstore/offline/backup_file.hpp>
#include <bookstore/offline/restore.hpp>
#include <bookstore/roles/node.hpp>

#include "ctl/command.hpp"

namespace bookstore::ctl {
namespace {

/// Which replica of the group the backup becomes.
offline::RestoreTarget target_of(const Options& options) {
    const auto role = options.setting("role");
    if (!role) throw UsageError("--role is missing: allowed is catalog or order");
    const auto group_role = parse_group_role("--role=", *role);
    const cluster::Config config = read_cluster_config(options);
    const auto group = cluster::group_of(config, group_role);
    const auto replicas = static_cast<std::int64_t>(group.slots.size()) - (group.has_tie_breaker() ? 1 : 0);
    const auto id = options.number("id", 0, 0, replicas - 1);
    return {group.name(), static_cast<unsigned>(id), group.slots.size(),
            roles::supported_feature_level(config)};
}

offline::Restored restore_from(const std::string& backup, const std::string& directory,
                               const offline::RestoreTarget& target) {
    const offline::BackupInput input(backup);
    try {
        return offline::restore_backup(input.file(), directory, target);
    } catch (const std::runtime_error& failure) {
        throw CommandFailed(input.describe(failure));
    }
}

boost::asio::awaitable<int> restore(Context& context) {
    const auto& arguments = context.options.arguments;
    const offline::RestoreTarget target = target_of(context.options);
    const auto restored = restore_from(arguments[0], arguments[1], target);
    if (context.json()) {
        const boost::json::object out{{"group", target.group},
                                      {"node", restored.node},
                                      {"generation", restored.generation},
                                      {"version", restored.version},
                                      {"unrecorded", restored.unrecorded}};
        context.out << boost::json::serialize(out) << "\n";
        co_return 0;
    }
    context.out
        << arguments[1] << ": node " << restored.node << " is the " << target.group << " group, generation "
        << restored.generation << ", at version " << restored.version << "\n"
        << restored.unrecorded
        << " orders are written again when both groups run.\nStart this replica's process. Start every other "
           "replica of the group on an empty data directory with --first-start=0:\ndo not restore those. "
           "The group serves when a majority of its replicas has joined.\n";
    co_return 0;
}

constexpr CommandOption restore_options[] = {
    {"role", "ROLE", "catalog or order."},
    {"id", "N", "Which replica of it: 0."},
};

} // namespace

const Command restore_command{
    .name = "restore",
    .synopsis = "FILE DIR --role=ROLE [--id=N]",
    .summary = "Turns a backup into the first replica of a group.",
    .details =
        "Verifies the backup FILE and writes it into DIR, which must be empty. DIR becomes the data "
        "directory\n"
        "of one catalog or order replica of the shop in --config: the only member of its group, at the\n"
        "version of the backup. Restore one replica of each role, and start the others on empty directories\n"
        "with --first-start=0: they join it, and it serves when they are a majority. Replicas that were all\n"
        "restored sell nothing until you keep one. If the command is interrupted, DIR has everything or "
        "nothing.\n"
        "Orders and journal end where the backup's catalog ends. The journal goes on with shop.restored, "
        "and\n"
        "with higher numbers than it has ever used.\n"
        "FILE may be -, the standard input; it is copied to $TMPDIR or /var/tmp meanwhile. When root runs "
        "the\n"
        "command, the files belong to the owner of DIR.\n"
        "\nExit status: 0 done; 1 refused, or the backup is damaged; 2 bad usage.\n",
    .options = restore_options,
    .arguments_min = 2,
    .arguments_max = 2,
    .run = &restore,
};

} // namespace bookstore::ctl
