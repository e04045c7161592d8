#pragma once
/// \file
/// The safety properties of Raft, checked after every step of every node. A violation throws Failure.
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <bookstore/raft/consensus/raft.hpp>

namespace bookstore::sim {

class Node;

class Checker {
public:
    /// The nodes outlive the checker.
    void watch(const Node& node) { nodes_.push_back(&node); }
    /// Voters may then elect a leader during the lease of another.
    bool has_suspicions = false;

    /// Before the effects of the step are carried out.
    void stepped(const Node& node, const consensus::Effects& effects);
    void restarted(const Node& node);
    /// One vote per term, also across crashes (3.4).
    void sent(const Node& node, const consensus::Message& message);
    /// State machine safety: every node applies the same entries in order.
    void applied(const Node& node, const consensus::Entry& entry);
    /// A client got the answer to its command.
    void acknowledged(const consensus::Entry& entry);
    /// `at_least` was the newest index applied by any node when the read began.
    void read_answered(const Node& node, consensus::LogIndex index, consensus::LogIndex at_least) const;

    consensus::LogIndex newest_applied() const { return consensus::LogIndex{history_.size()}; }
    consensus::LogIndex newest_acknowledged() const { return newest_acknowledged_; }
    std::uint64_t acknowledgements() const { return acknowledgements_; }
    void set_initial_configuration(consensus::Configuration initial) { configuration_ = std::move(initial); }
    /// The newest that any node has applied.
    const consensus::Configuration& configuration() const { return configuration_; }
    consensus::LogIndex configuration_index() const { return configuration_index_; }
    /// Of an entry that some node has applied.
    consensus::Term applied_term(consensus::LogIndex index) const;

private:
    struct Written {
        std::string payload;
        consensus::Term previous_term{};
    };

    void check_log_matching(const Node& node, const consensus::Persist& step);
    void check_new_leader(const Node& node);
    void check_commit(const Node& node, bool as_leader);
    void check_copies(const Node& node) const;
    void check_configuration(const Node& node, const consensus::Entry& entry);
    void check_leases(const Node& node) const;
    consensus::Term committed_in(consensus::LogIndex index) const;

    std::vector<const Node*> nodes_;
    std::map<std::pair<consensus::LogIndex, consensus::Term>, Written> written_;
    std::map<consensus::Term, consensus::NodeId> leaders_;
    std::map<std::pair<consensus::NodeId, consensus::Term>, consensus::NodeId> votes_;
    /// By the clock of each term's leader: T after the first election in a later term.
    std::map<consensus::Term, base::TimePoint> lease_limits_;
    std::map<consensus::NodeId, consensus::LogIndex> commits_;
    std::set<consensus::NodeId> leaders_before_; ///< nodes that led after their last step
    // From index 1 on:
    std::vector<consensus::Entry> history_;     ///< entries that any node has applied
    std::vector<consensus::Term> committed_in_; ///< the lowest term whose leader committed the entry
    consensus::Configuration configuration_;
    consensus::LogIndex configuration_index_{};
    consensus::LogIndex newest_acknowledged_{};
    std::uint64_t acknowledgements_ = 0;
};

} // namespace bookstore::sim
