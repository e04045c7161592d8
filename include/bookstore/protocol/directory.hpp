#pragma once
/// \file
/// The processes of the shop and their addresses, as one process knows them: from its configuration, and from
/// the rosters of both groups. docs/design/membership.md has the whole protocol.
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/rpc/transport.hpp>
#include <bookstore/raft/replication/roster.hpp>

namespace bookstore::replication {
struct Layout;
}

namespace bookstore::roles {

/// A group's leader → every process: Announcement → FileReport.
inline constexpr rpc::Method announcement_method{0x3000};

/// A leader announces its group at least this often.
base::Duration announcement_interval(const cluster::Timings& timings);

/// "catalog-2".
std::string process_name(cluster::Role role, std::size_t id);

/// The progress of a change to the `replica` lines.
struct ChangeStatus {
    enum class State : std::uint8_t { none, in_progress, refused };
    State state = State::none;
    std::string detail{};
    std::vector<std::string> files_differ{}; ///< processes whose lines are not those of the roster

    bool operator==(const ChangeStatus&) const = default;
};

/// A group as its leader describes it. All of it is committed.
struct Announcement {
    cluster::Role group = cluster::Role::catalog;
    std::uint64_t lineage = 0; ///< replication::Status::lineage
    std::uint64_t generation = 0, term = 0;
    unsigned leader_slot = 0;
    replication::Roster roster{};           ///< not empty
    std::vector<consensus::NodeId> nodes{}; ///< voters and learners
    ChangeStatus change{};

    bool operator==(const Announcement&) const = default;
};

/// The lines that concern a group in the file of one process.
struct FileReport {
    std::string process;
    replication::Roster lines; ///< each a member or retired
};

std::string encode(const Announcement& announcement);
std::string encode(const FileReport& report);
/// Errc::protocol_error for anything that encode() did not write.
base::result<Announcement> decode_announcement(std::string_view bytes);
base::result<FileReport> decode_file_report(std::string_view bytes);

/// The lines of `group` and of the frontends.
replication::Roster lines_for(const cluster::Replicas& file, cluster::Role group);

/// A roster decides whether a process exists. The own file decides its address, and adds the processes that
/// no roster has yet. Thread: the loop.
class Directory {
public:
    /// After this time without an announcement, one of an earlier term or generation counts, too: the group
    /// may have been restored.
    static constexpr base::Duration announcement_lifetime = base::seconds(5);

    explicit Directory(const cluster::Replicas& file);

    void reload(const cluster::Replicas& file);
    void learn(Announcement announcement, base::TimePoint now);
    /// `handler` runs when addresses or rosters have changed. It stays valid as long as the process runs.
    void on_change(std::function<void()> handler) { handlers_.push_back(std::move(handler)); }

    const cluster::Replicas& file() const { return file_; }
    /// The file as it was at the start. It describes a group that has no roster.
    const cluster::Replicas& first_file() const { return first_file_; }
    /// The processes that exist; other ids are retired.
    const cluster::Replicas& replicas() const { return replicas_; }
    const std::vector<net::Endpoint>& of(cluster::Role role) const;
    /// The latest address of a process that exists or has existed. The reference stays valid.
    const net::Endpoint& address(cluster::Role role, unsigned id) const;
    /// Returns the name of the process at `address`, such as "catalog-1", or the address if there is none.
    std::string name_of(const net::Endpoint& address) const;
    /// Empty for a slot without a process.
    net::Endpoint address_of_slot(cluster::Role group, unsigned slot) const;
    /// The processes that may lead `group`.
    cluster::Group group(cluster::Role group) const;

    /// The latest announcement, however old; null: none since the start.
    const Announcement* announced(cluster::Role group) const;
    /// The same, unless it is older than announcement_lifetime.
    const Announcement* current(cluster::Role group, base::TimePoint now) const;

    /// For replication::ReplicaOptions::layout. `logged`: the roster in the log of this process's replica.
    replication::Layout layout(cluster::Role group, const replication::Roster& logged);
    /// Whether this process has a replica of a group without a roster. Leases and elections then depend on
    /// equal numbers of lines in all files.
    bool needs_equal_files() const;
    /// Where a replica of `group` may start with an empty disk and a file that names no other host: the
    /// address of replica 0, and Roster::origins. None while this process has no roster in its log.
    std::vector<net::Endpoint> origins(cluster::Role group) const;

private:
    struct Known {
        std::optional<replication::Roster> logged; ///< nothing: this process has no replica of the group
        std::optional<Announcement> announced;
        base::TimePoint announced_at{};
    };

    const Known& known(cluster::Role group) const;
    std::vector<const replication::Seat*> seats(cluster::Role role, std::size_t id) const;
    net::Endpoint find_address(cluster::Role role, std::size_t id) const;
    replication::Layout first_layout(cluster::Role group) const;
    void update();

    const cluster::Replicas first_file_;
    cluster::Replicas file_, replicas_;
    std::array<std::deque<net::Endpoint>, 3> addresses_; ///< by Role and id
    std::array<Known, 2> groups_;                        ///< by Role
    std::vector<std::function<void()>> handlers_;
};

} // namespace bookstore::roles
