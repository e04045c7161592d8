#pragma once
/// \file
/// From an empty or used disk to a member of a group: loading log and state, and finding the group.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/raft/consensus/raft.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/replication/replica.hpp>

namespace bookstore::replication {

struct Node;

struct LoadedDisk {
    Identity identity;
    Roster roster;                ///< the latest in the log
    consensus::Restored restored; ///< meaningless until the identity is formed
    storage::StateStore::Position state;
    /// The state lacks what the log begins behind: the machine is empty, and `state` is the log's base.
    bool contents_lost = false;
};

/// Fills `machine` and gives a new folder its identity. A damaged state is kept under another name
/// and rebuilt from the log if that is complete. If the log is damaged or lost, both are kept, and the
/// replica has to rejoin its group under a new identity, unless it is the only member. Blocks; for the start,
/// before the workers have any job. Throws std::runtime_error when the disk's content cannot be trusted or
/// contradicts options.first_start; the disk is unchanged then.
LoadedDisk load_from_disk(const ReplicaOptions& options, const Environment& environment,
                          base::StateMachine& machine);

/// Request and answer of GroupMethod::peer_info. Everything but the last two members is durable at the
/// sender.
struct PeerInfo {
    std::string group;
    std::uint64_t member_count = 0; ///< configured; 0: the group has a roster
    std::uint64_t slot = 0;         ///< as the sender's node id names it
    consensus::NodeId node = consensus::no_node;
    bool may_form = false;                          ///< has no group and may form one
    std::vector<consensus::NodeId> initial_members; ///< by slot; empty: knows no formed group
    std::uint64_t generation = 0;                   ///< of that group
    /// The nodes that may form a group, by slot, as far as the sender knows; nobody where it does not. A
    /// founder that is held back names itself.
    std::vector<consensus::NodeId> candidates;
    bool has_leader = false; ///< the sender's group has a leader, or had one a moment ago
};

std::string encode(const PeerInfo& info);
/// Errc::protocol_error for anything that encode() did not write.
base::result<PeerInfo> decode_peer_info(std::string_view bytes);

/// Finds the group of this replica. Loop thread only.
///
/// A replica without a group asks every configured member. When all of them have answered, none knows a
/// formed group, and every one has heard of exactly the same nodes, these nodes form the group. All replicas
/// come to the same list, because a node id is durable before it is sent. A replica that knows a formed group
/// sends its initial members, so no second group forms; a replica that is not among them joins as a new
/// member, when that group has a leader or a founder without a known rival.
///
/// `restore` and `recover` make a group of one voter, the founder. An operator can run them on several
/// replicas, whose groups are then rivals. So a founder is held back from Raft until it has asked every other
/// slot. A provisional one (restored, or it has met a rival) also needs a majority of the slots in its group.
/// An empty replica joins one group, durably, and leaves it only for one that has a leader, so only one
/// founder gets a majority. That replica is held back, too, until its group has a leader: rivals may have the
/// same generation, and their Raft messages must not mix.
class Bootstrap {
public:
    explicit Bootstrap(Node& node);
    void listen();

    /// Asks until every member has answered once. See also ReplicaOptions::listen_time.
    void start();
    /// Asks the slots that are new.
    void slots_changed();
    void note_existing_group();
    void stop() { timer_.reset(); }

    /// A node of another generation sent a Raft message: one of the two groups is obsolete.
    void other_generation(unsigned slot, std::uint64_t generation);

    std::string waiting_reason() const;
    std::string superseded_reason() const;

private:
    struct Other {
        std::optional<PeerInfo> info;
        bool asking = false;
        base::TimePoint heard_at{}; ///< or when this replica started
        bool failed = false;        ///< the last call; a time-out counts only after a longer silence
        bool absent = false;        ///< a call has failed, and not by a time-out
        bool foreign = false;       ///< it has refused the last call because it belongs to another shop
        base::TimePoint told_at{};
        std::string problem; ///< logged last, so that it is logged once
    };

    /// What the other slots have answered.
    struct Survey {
        bool complete = true;     ///< each has answered or is absent
        std::size_t members = 1;  ///< slots in this replica's group, with its own
        bool has_leader = false;  ///< this replica's group
        bool contested = false;   ///< by a rival of the same or a later generation
        bool outnumbered = false; ///< half or more of the slots that answer belong to another shop
        const PeerInfo* leading_rival = nullptr;
        std::string rivals; ///< their addresses
    };

    /// The slots that may have a replica, except the own one.
    std::vector<unsigned> other_slots() const;
    std::size_t wanted_slots() const;
    /// Whether this replica still waits to hear of a group on other hosts.
    bool listens() const;
    bool may_form() const;
    bool is_initial_member() const;
    bool leads_alone() const;
    bool group_has_leader() const;
    bool has_nothing() const;
    std::size_t foreign_slots() const;
    bool is_in_other_shop() const;
    bool is_only_founder(const PeerInfo& info) const;
    PeerInfo own_info() const;
    std::vector<consensus::NodeId> candidates() const;

    void ask_all();
    void ask(unsigned slot);
    void answered(unsigned slot, const base::result<std::string>& answer);
    boost::asio::awaitable<base::result<std::string>> serve(std::string request, base::TimePoint deadline);
    bool is_plausible(const PeerInfo& info, std::optional<unsigned> expected_slot);
    void warn(unsigned slot, const std::string& problem);

    void learn(const PeerInfo& info);
    void form_if_agreed();
    void found_group(std::vector<consensus::NodeId> initial_members, std::uint64_t generation);
    void enter_group();
    Survey survey() const;
    void release_if_decided();
    bool founder_may_lead(const Survey& found);
    std::string held_reason(const Survey& found) const;
    void set_provisional(bool provisional);
    void compare_groups(const PeerInfo& info);
    void superseded(std::uint64_t generation);
    void follow(const PeerInfo& info);
    void yield_to(const PeerInfo& rival);

    Node& node_;
    std::vector<Other> others_; ///< by slot; the own one is unused
    std::unique_ptr<base::Timer> timer_;
    std::optional<base::TimePoint> started_at_;
    bool group_exists_ = false;      ///< on other hosts
    bool decided_ = false;           ///< the group is known, or this replica must not join it
    bool held_ = false;              ///< the group is known, but Raft has not started
    base::TimePoint survey_until_{}; ///< then a silent slot counts as absent
    std::string held_reason_;        ///< logged last
};

} // namespace bookstore::replication
