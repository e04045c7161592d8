#pragma once
/// \file
/// The leader's work on the roster of its group: it announces the roster to every process, learns their files
/// from the answers, and proposes what plan_roster() decides. Every member also tells its process the shop
/// id.
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/raft/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/group/roster_plan.hpp"

namespace bookstore::roles {

/// Thread: the loop. `replica` outlives this, and this the executor's handlers.
class RosterKeeper {
public:
    RosterKeeper(const NodeContext& context, cluster::Role group, replication::RaftNode& replica,
                 std::function<std::uint64_t()> shop_id_in_state);

    void start();
    void stop() { timer_.reset(); }
    /// Runs with each tick.
    void note_shop_id();
    /// The replica's part of its node's readiness. A group of one has no majority that could tell which of
    /// two shops is the right one, so it is not ready while it hears another.
    Readiness readiness() const;
    /// Whether this session of a frontend is known to run a release below the floor. The first call asks it.
    bool is_below_floor(std::uint32_t frontend, std::uint64_t session);

private:
    struct Answer {
        replication::Roster lines;
        base::TimePoint at{};
    };
    struct CheckedFrontend {
        std::uint64_t session = 0;
        bool is_below_floor = false;
    };
    /// Forgotten with the term.
    struct Leadership {
        std::uint64_t term = 0;
        std::map<std::string, Answer> answers{};
        std::map<std::string, net::Endpoint> asked{}; ///< in the last round
        std::optional<Announcement> announced{};
        base::TimePoint announced_at{};
        base::TimePoint roster_since{};  ///< when this leader first saw the announced roster committed
        base::TimePoint complete_from{}; ///< by then each process in `asked` has had time to answer
    };

    bool frontends_allow_higher_level();
    boost::asio::awaitable<void> find_old_frontend();
    boost::asio::awaitable<void> check_frontend(std::uint32_t id, std::uint64_t session);
    /// The highest feature level that the process supports; nothing: it does not answer.
    boost::asio::awaitable<std::optional<std::uint64_t>> level_of(net::Endpoint process);
    void tick();
    void lead(std::vector<replication::MemberStatus> members);
    RosterFacts facts(std::vector<replication::MemberStatus> members) const;
    std::map<std::string, net::Endpoint> other_processes() const;
    void announce(const Announcement& announcement, const std::map<std::string, net::Endpoint>& processes);
    void log_change(const Announcement& announcement) const;
    void propose(const replication::Roster& roster);
    boost::asio::awaitable<void> ask(std::string process, net::Endpoint address, std::string request);

    NodeContext context_;
    cluster::Role group_;
    replication::RaftNode& replica_;
    std::function<std::uint64_t()> shop_id_in_state_;
    std::uint64_t shop_id_ = 0;
    base::Duration interval_;
    Leadership leadership_;
    std::set<std::string> asking_; ///< one call at a time to each process
    bool proposing_ = false;
    std::string old_frontend_;                 ///< runs an earlier release; empty: none
    std::optional<base::TimePoint> probed_at_; ///< when old_frontend_ was last set
    bool probing_ = false;
    std::map<std::uint32_t, CheckedFrontend> frontends_; ///< by id
    std::unique_ptr<base::Timer> timer_;
};

} // namespace bookstore::roles
