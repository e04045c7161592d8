#pragma once
/// \file
/// The log's metadata: a replica's node id and group, whether log and state belong together, and how one
/// replica starts a new cluster after the others were lost.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/raft/consensus/types.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>

namespace bookstore::replication {

/// 56 random bits and the slot in the lowest eight, so that a node id tells where the node lives.
consensus::NodeId make_node_id(unsigned slot, base::Random& random);
constexpr unsigned slot_in(consensus::NodeId node) {
    return static_cast<unsigned>(number(node) & 0xff);
}

struct InstallingSnapshot {
    storage::StateStore::Position position;
    consensus::Configuration configuration; ///< as of `position`
    bool removes_node = false;              ///< this node was a member, and is not any more
};

struct Identity {
    consensus::NodeId node = consensus::no_node;
    /// The members that formed the group, by slot. The list identifies the group, whoever its members are
    /// now. After force_new_cluster(): one member, and nobody in the other slots. Empty until this replica
    /// knows of a formed group.
    std::vector<consensus::NodeId> initial_members;
    /// How often a new cluster was forced from one replica of this group. Members of an earlier generation do
    /// not belong to the group any more.
    std::uint64_t generation = 0;
    /// At the log's base, or a committed one after it. Empty on a new member.
    consensus::Configuration configuration;
    bool removed = false; ///< the group removed this node and does not take it back
    /// The generation of the new cluster that continues without this node; 0: none known.
    std::uint64_t superseded_by = 0;
    /// The disk of this slot was lost before: the replica may only join an existing group, not form one.
    bool must_join = false;
    /// The snapshot that is being installed. Durable before the state is replaced; the write that restarts
    /// the log behind the snapshot removes it.
    std::optional<InstallingSnapshot> installing;
    /// Another group may claim the same slots, and it is not decided yet which one runs. The replica takes no
    /// part in Raft meanwhile; see Bootstrap.
    bool provisional = false;
    /// At the start of the process, the log named no other voter. Not stored: load_from_disk() sets it.
    bool only_voter = false;
    /// A copy of the id in the state, which a start knows also when the state is behind or damaged. 0: none.
    std::uint64_t shop_id = 0;

    bool formed() const { return !initial_members.empty(); }
};

std::string encode(const Identity& identity);
/// Errc::protocol_error: another version of the program may have written it. Errc::corrupt for anything else
/// that encode() did not write.
base::result<Identity> decode_identity(std::string_view bytes);

/// How the log on a disk continues the state beside it.
enum class Continuity : std::uint8_t {
    whole,        ///< the log contains the last applied entry, or begins right behind it
    gap,          ///< the log begins later: the state has to come from another replica
    interrupted,  ///< a crash interrupted the installation of a snapshot: see complete_installation()
    lost_entries, ///< the log lacks entries that the state has applied: it is damaged
};
/// A state never applies an entry before its own log holds it durably. A log that does not reach the state is
/// therefore damaged, unless `identity` (of that log) says that a snapshot was being installed.
Continuity continuity(const storage::LoadedLog& log, storage::StateStore::Position state,
                      const Identity& identity);

/// The last configuration in `log`, or else the one in its `identity`.
consensus::Configuration last_configuration(const storage::LoadedLog& log, const Identity& identity);

/// The highest feature level that the group has used, as far as its log and `identity` know.
std::uint64_t feature_level(const storage::LoadedLog& log, const Identity& identity);
/// Why a process that supports a lower one cannot take part in the group.
std::string feature_level_refusal(std::uint64_t used, std::uint64_t supported);

/// Call this when the snapshot in `identity.installing` has replaced the state. Applies its configuration to
/// `identity`, clears `installing`, and returns the snapshot's position.
storage::StateStore::Position finish_installation(Identity& identity);

/// Completes an interrupted installation: restarts `log` behind the installed state and removes the mark from
/// `identity`. Returns the write that does the same on disk.
storage::LogWrite complete_installation(storage::LoadedLog& log, Identity& identity);

/// One replica that starts a cluster of its own. `write` is atomic: before it the replica is unchanged, after
/// it the replica is the only member. The others join it with empty disks.
struct NewCluster {
    Identity identity;
    storage::LogWrite write;
};

/// After the majority of a group was lost. `log` as loaded, `former` its identity, which is formed. The whole
/// log is kept, committed or not, because its entries may have been acknowledged. The replica gets a new node
/// id, so that messages of the former group do not count. `first_command`, if any, is applied before all
/// others of the new cluster.
NewCluster force_new_cluster(const Identity& former, const storage::LoadedLog& log, base::Random& random,
                             std::string_view first_command = {});

/// From a state without a log, such as a backup, at `position`, which a group of `generation` wrote. `slot`
/// of `slots` is this replica's. `feature_level`: the writer of the state used no higher one. The identity is
/// provisional if there are other slots, because they may have been given the same state.
NewCluster new_cluster_from_state(storage::StateStore::Position position, std::uint64_t generation,
                                  unsigned slot, std::size_t slots, std::uint64_t feature_level,
                                  base::Random& random);

} // namespace bookstore::replication
