#pragma once
/// \file
/// One run: a group under faults, then without them, when it must recover.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/raft/checker.hpp"
#include "sim/raft/node.hpp"

namespace bookstore::sim {

struct Setup {
    std::uint64_t seed = 1;
    const Profile* profile = nullptr;                    ///< null: the seed's choice
    std::optional<int> voters{};                         ///< empty: the seed's choice
    base::Duration fault_time = std::chrono::seconds(3); ///< virtual
};

struct Report {
    base::Duration virtual_time{};
    std::uint64_t events = 0;
    std::uint64_t acknowledged = 0;
};

class Simulation {
public:
    explicit Simulation(const Setup& setup);

    /// Throws Failure when a property of Raft is violated.
    Report run();

private:
    void run_with_faults();
    void run_without_faults();
    void repeat(const base::Duration& interval, void (Simulation::*action)());
    template <typename Condition>
    void run_until(Condition condition, int timeouts, const char* failure);
    void restart_all_but_permanently_down();
    bool agreed() const;
    std::string describe() const;

    // Clients.
    void propose();
    void read();

    // Faults.
    void partition();
    void isolate(const Node& node);
    void disconnect(const Node& a, const Node& b);
    void crash_any();
    void crash(Node& node);
    void fail_leaders();
    void fail(Node& leader);
    void leader_elected(Node& leader);
    void pause();
    void stall_disk();
    void lose_connection();
    void suspect(const Node& leader);

    // Operations.
    void transfer();
    void compact();
    void send_snapshot(Node& from, consensus::NodeId to);
    void change_membership();
    void change_membership(Node& leader);
    void lose_disk();
    bool may_lose_disk() const;
    void return_old_copy();
    void lost_entries(Node& node);

    Node& add_node(consensus::Configuration configuration);
    bool is_voter(const Node& node) const { return checker_.configuration().has_voter(node.id()); }
    Node& any();
    Node& leader_or_any();
    Node& find(consensus::NodeId id) { return *nodes_.at(static_cast<std::size_t>(number(id) - 1)); }

    base::Duration fault_time_;
    base::Random random_;
    Conditions conditions_;
    Schedule schedule_;
    Network network_;
    Checker checker_;
    Environment environment_;
    std::vector<std::unique_ptr<Node>> nodes_;
    base::TimePoint last_change_{}; ///< of the membership
    bool faults_over_ = false;
    const Node* outdated_ = nullptr; ///< its disk went back to an older copy
    std::uint64_t proposals_ = 0;
    std::uint64_t events_ = 0;
};

} // namespace bookstore::sim
