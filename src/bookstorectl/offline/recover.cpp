#include <bookstore/bookstorectl/offline/recover.hpp>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <tuple>
#include <utility>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/raft/consensus/message.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>

#include "bookstorectl/offline/group_folder.hpp"

namespace bookstore::offline {
namespace {

[[noreturn]] void refuse(const GroupFolder& folder, const std::string& why) {
    throw std::runtime_error(folder.path.string() + ": " + why);
}

const GroupFolder& choose(const std::vector<GroupFolder>& folders, const std::string& group) {
    if (group.empty() && folders.size() == 1) return folders.front();
    for (const GroupFolder& folder : folders)
        if (folder.group == group) return folder;
    if (group.empty())
        throw std::runtime_error(
            "the directory has replicas of two groups; allowed is --group=catalog or --group=order");
    throw std::runtime_error("the directory has no replica of the " + group + " group");
}

void require_sound(const VerifiedGroup& group) {
    for (const Finding& finding : group.findings)
        if (finding.result == Finding::Result::damaged)
            throw std::runtime_error(finding.file +
                                     ": damaged; a group cannot be recovered from it: " + finding.text);
}

replication::Identity identity_in(const GroupFolder& folder, const storage::LoadedLog& log) {
    const auto identity = replication::decode_identity(log.metadata); // verified before
    if (!identity || !identity->formed()) refuse(folder, "this replica never belonged to a group");
    if (identity->removed)
        refuse(folder, "this replica was removed from its group, which continues without it");
    if (identity->superseded_by != 0 && !identity->provisional) // of two rivals, the operator may keep either
        refuse(folder, "the group was recovered without this replica, and continues");
    return *identity;
}

std::filesystem::file_time_type last_written(const std::filesystem::path& folder) {
    auto newest = std::filesystem::file_time_type::min();
    for (const auto& segment : std::filesystem::directory_iterator(folder / "log"))
        newest = std::max(newest, segment.last_write_time());
    return newest;
}

ReplicaInfo describe(const GroupFolder& folder, const replication::Identity& identity,
                     const storage::LoadedLog& log) {
    ReplicaInfo info;
    info.group = folder.group;
    info.node = base::hex(number(identity.node));
    const auto configuration = last_configuration(log, identity);
    info.roster = replication::roster_in(configuration);
    const auto slot_of = [&frontends = info.roster.frontends](consensus::NodeId node) {
        const auto seat = std::ranges::find(frontends, node, &replication::Seat::first_node);
        if (seat == frontends.end()) return replication::slot_in(node);
        return replication::first_frontend_slot + static_cast<unsigned>(seat - frontends.begin());
    };
    info.slot = slot_of(identity.node);
    info.slots = identity.initial_members.size();
    info.generation = identity.generation;
    info.provisional = identity.provisional;
    info.vote_term = log.vote.term;
    info.last_term = log.entries.empty() ? log.base_term : log.entries.back().term;
    info.last_index = log.entries.empty() ? log.base_index : log.entries.back().index;
    for (const auto voter : configuration.voters)
        info.voters.push_back({base::hex(number(voter)), slot_of(voter)});
    return info;
}

} // namespace

bool ReplicaInfo::is_voter() const {
    return std::any_of(voters.begin(), voters.end(), [&](const Voter& voter) { return voter.node == node; });
}

std::size_t ReplicaInfo::voters_among(const std::vector<ReplicaInfo>& others) const {
    const auto is_there = [&](const Voter& voter) {
        return voter.node == node || std::any_of(others.begin(), others.end(), [&](const ReplicaInfo& other) {
                   return other.node == voter.node;
               });
    };
    return static_cast<std::size_t>(std::count_if(voters.begin(), voters.end(), is_there));
}

bool ReplicaInfo::is_more_up_to_date(const ReplicaInfo& other) const {
    return std::tie(generation, last_term, last_index) >
           std::tie(other.generation, other.last_term, other.last_index);
}

struct Recovery::Impl {
    Impl(const std::filesystem::path& directory, const std::string& group)
        : folders(directory), folder(choose(folders.all(), group)) {
        const auto verified = verify_group(folder);
        require_sound(verified);
        state = *verified.state;
        command = first_command(*verified.machine);
        written = last_written(folder.path);
        read_log();
    }

    /// Also completes, in memory, the installation of a snapshot that a crash has interrupted.
    void read_log() {
        log = storage::inspect_log(folder.path.string());
        identity = identity_in(folder, log);
        completion.reset();
        if (continuity(log, state, identity) == replication::Continuity::interrupted)
            completion = complete_installation(log, identity);
        replica = describe(folder, identity, log);
        replica.version = state.index;
        replica.written = written;
    }

    GroupFolders folders;
    const GroupFolder& folder;
    storage::StateStore::Position state;
    std::filesystem::file_time_type written;
    storage::LoadedLog log;
    replication::Identity identity;
    std::optional<storage::LogWrite> completion; ///< of that installation; to be written first
    std::string command;                         ///< the first one of the recovered group
    ReplicaInfo replica;
};

Recovery::Recovery(const std::filesystem::path& directory, const std::string& group)
    : impl_(std::make_unique<Impl>(directory, group)) {}

Recovery::~Recovery() = default;

const ReplicaInfo& Recovery::replica() const {
    return impl_->replica;
}

ReplicaInfo Recovery::recover() {
    const PrivateUmask private_files;
    {
        const auto store = storage::open_log(impl_->folder.path.string());
        store->load(); // makes durable what the last process had not synced
        if (impl_->completion) store->write(*impl_->completion);
        base::Random random(base::random_seed());
        store->write(
            replication::force_new_cluster(impl_->identity, impl_->log, random, impl_->command).write);
    }
    give_to_owner_of(impl_->folder.path, impl_->folder.path / "log"); // it may have a new segment
    impl_->read_log();
    return impl_->replica;
}

} // namespace bookstore::offline
