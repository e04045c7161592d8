#include <algorithm>
#include <chrono>
#include <iostream>
#include <map>

#include <bookstore/bookstorectl/offline/recover.hpp>
#include <bookstore/cluster/config.hpp>
#include <bookstore/protocol/directory.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using offline::ReplicaInfo;

constexpr base::Duration probe_timeout = base::seconds(2);

/// Another replica of the group according to the configuration, and whether its process answers.
struct Other {
    unsigned slot = 0;
    net::Endpoint endpoint;
    bool answers = false;
};

std::string name_of(const Other& other) {
    return "slot " + std::to_string(other.slot) + " (" + net::to_string(other.endpoint) + ")";
}

std::string when(std::filesystem::file_time_type time) {
    const auto system = std::chrono::file_clock::to_sys(time).time_since_epoch();
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(system).count();
    return base::to_iso8601(base::WallTime{ms});
}

/// Every process that the disk or the file counts as a member. The file has the newer addresses.
std::vector<Other> members_of(const cluster::Config& config, const ReplicaInfo& replica) {
    const cluster::Role role = parse_group_role("", replica.group);
    const auto group = roles::Directory(config.replicas).group(role);
    std::map<unsigned, net::Endpoint> members;
    const auto add = [&](unsigned slot) {
        const bool is_replica = slot < replication::first_frontend_slot;
        const unsigned id = slot % replication::first_frontend_slot;
        const auto& seats = is_replica ? replica.roster.replicas : replica.roster.frontends;
        const auto& lines = config.of(is_replica ? role : cluster::Role::frontend);
        if (id < seats.size()) members[slot] = seats[id].address;
        if (id < lines.size() && !cluster::is_retired(lines[id])) members[slot] = lines[id];
    };
    if (!replica.roster.empty()) {
        for (const auto& slots :
             {replica.roster.voter_slots(), roles::lines_for(config.replicas, role).voter_slots()})
            std::ranges::for_each(slots, add);
        for (const auto& voter : replica.voters)
            add(voter.slot);
    } else if (group.slots.size() != replica.slots) {
        throw CommandFailed("the configuration has " + std::to_string(group.slots.size()) +
                            " members in the " + replica.group + " group, this disk knows " +
                            std::to_string(replica.slots));
    } else {
        for (unsigned slot = 0; slot < group.slots.size(); ++slot)
            members[slot] = group.slots[slot].endpoint;
    }
    std::vector<Other> found;
    for (const auto& [slot, endpoint] : members)
        if (!cluster::is_retired(endpoint)) found.push_back({slot, endpoint});
    return found;
}

awaitable<std::vector<Other>> probe_others(Context& context, const ReplicaInfo& replica) {
    std::vector<Other> others = members_of(read_cluster_config(context.options), replica);
    std::erase_if(others, [&](const Other& member) { return member.slot == replica.slot; });
    for (Other& other : others) {
        // Every process that runs answers this, ready or not.
        const auto answer = co_await context.get(other.endpoint, "/healthz", probe_timeout);
        other.answers = answer.has_value();
    }
    co_return others;
}

void show(const ReplicaInfo& replica, const std::vector<Other>& others, std::ostream& out) {
    out << "This disk: group " << replica.group << ", slot " << replica.slot << ", node " << replica.node
        << ", generation " << replica.generation << "\n"
        << "  version " << replica.version << "; the log ends at " << replica.last_index << " of term "
        << replica.last_term << "; the newest term it knows is " << replica.vote_term << "\n"
        << "  last written at " << when(replica.written) << "\n"
        << "Voters, according to its log: " << replica.voters.size() << "; " << replica.majority()
        << " are a majority\n";
    for (const auto& voter : replica.voters)
        out << "  slot " << voter.slot << ", node " << voter.node
            << (voter.node == replica.node ? ": this disk\n" : "\n");
    for (const Other& other : others)
        out << name_of(other) << (other.answers ? ": a process answers\n" : ": no answer\n");
}

void show_losses(const ReplicaInfo& replica, std::ostream& out) {
    out << "Possible losses: changes that the others committed without this replica. These are all changes\n"
           "answered after "
        << when(replica.written)
        << ", and earlier ones that this replica\nhad not received, if it had fallen behind. Everything in "
           "its "
           "log is kept.\n";
    if (replica.group == "catalog")
        out << "Of the catalog: sales, and changes of stock and prices, unless the order group has them in\n"
               "its journal. Even answered and paid orders can be lost; their copies are back in stock.\n"
               "A shop without a journal keeps the orders of all lost sales, but their copies are back in\n"
               "stock; bookstorectl audit lists these items.\n";
    else
        out << "Of the order book: orders and entries of the journal. It fetches them again, under their "
               "numbers,\n"
               "if the catalog still has them (sale-retention-hours). A shop without a journal gets back "
               "only\n"
               "the orders whose sale was not confirmed yet. bookstorectl audit lists the items of the "
               "rest.\n";
}

/// Throws CommandFailed unless the majority of the group is certainly lost.
void require_lost_majority(const Context& context, const ReplicaInfo& replica,
                           const std::vector<ReplicaInfo>& more, const std::vector<Other>& others) {
    if (!replica.is_voter())
        throw CommandFailed("refused: this replica is no voter of its group; recover one that is");
    std::string up, silent;
    for (const Other& other : others)
        (other.answers ? up : silent) += ((other.answers ? up : silent).empty() ? "" : ", ") + name_of(other);
    if (!up.empty())
        throw CommandFailed(
            "refused: " + up +
            " is up. If a majority can be started, start it: nothing is lost then. If not, "
            "stop all processes of the group and name the directories of all remaining replicas");
    if (!replica.provisional && replica.voters_among(more) >= replica.majority())
        throw CommandFailed("refused: a majority is left. Start these replicas: nothing is lost then");
    for (const ReplicaInfo& other : more) {
        if (other.group != replica.group || other.slot == replica.slot)
            throw CommandFailed("refused: the directories do not belong to different replicas of one group");
        if (other.is_more_up_to_date(replica))
            throw CommandFailed("refused: slot " + std::to_string(other.slot) +
                                " has newer data: its log ends at " + std::to_string(other.last_index) +
                                " of term " + std::to_string(other.last_term) + ". Recover that one");
    }
    if (!silent.empty() && !context.options.has("others-are-gone"))
        throw CommandFailed(
            "refused: " + silent +
            " may only be unreachable. If they can ever form a majority without this replica, two "
            "separate shops will sell. Give --others-are-gone when they are gone for good");
}

bool confirmed(const Context& context, const ReplicaInfo& replica) {
    if (context.options.has("yes")) return true;
    context.out << "Type the name of the group to continue: " << std::flush;
    std::string typed;
    std::getline(std::cin, typed);
    return typed == replica.group;
}

awaitable<int> recover(Context& context) {
    const auto& arguments = context.options.arguments;
    const auto group = context.options.setting("group").value_or("");
    if (!group.empty()) parse_group_role("--group=", group);
    offline::Recovery recovery(arguments.front(), group);
    const ReplicaInfo before = recovery.replica();
    std::vector<ReplicaInfo> more;
    for (auto other = arguments.begin() + 1; other != arguments.end(); ++other)
        more.push_back(offline::Recovery(*other, before.group).replica());
    const auto others = co_await probe_others(context, before);
    show(before, others, context.out);
    require_lost_majority(context, before, more, others);
    show_losses(before, context.out);
    if (!confirmed(context, before)) throw CommandFailed("not confirmed: nothing was changed");
    const ReplicaInfo after = recovery.recover();
    context.out
        << "Done: node " << after.node << " is the " << after.group << " group, generation "
        << after.generation
        << ".\nStart its process. Start each other replica on an empty data directory with "
           "--first-start=0;\nuntil they have joined, the group tolerates no failure. Never start one "
           "with its former data.\n";
    co_return 0;
}

constexpr CommandOption recover_options[] = {
    {"group", "NAME", "Needed when the directory has replicas of both groups."},
    {"others-are-gone", "", "The replicas that do not answer are gone for good."},
    {"yes", "", "Asks for no confirmation."},
};

} // namespace

const Command recover_command{
    .name = "recover",
    .synopsis = "DIR [OTHER-DIR]...",
    .summary = "Continues a group with one replica when the majority is lost.",
    .details =
        "For a group that has lost its majority for good. DIR is the data directory of a remaining replica,\n"
        "whose process is stopped; OTHER-DIRs are copies of those of other remaining replicas, to find the\n"
        "newest. Shows what DIR has, probes the other processes in --config, and explains what may be lost.\n"
        "After a confirmation the replica becomes the only member of its group; the others join it again,\n"
        "with empty directories. Each group takes back from the other what that has in its journal.\n"
        "Answered orders and customers' data can be lost; see docs/operate/restore.md.\n"
        "\nRefused when another replica answers, when a majority is left, when an OTHER-DIR has newer data,\n"
        "and, without --others-are-gone, when a replica does not answer: two separated halves could both\n"
        "sell. Former members are never admitted again.\n"
        "\nRecover only one replica: it sells alone when no other answers. For the same reason, recover lets "
        "a\n"
        "restored replica sell without waiting for a majority.\n"
        "\nExit status: 0 done; 1 refused, nothing was changed; 2 bad usage.\n",
    .options = recover_options,
    .arguments_min = 1,
    .arguments_max = 8,
    .run = &recover,
};

} // namespace bookstore::ctl
