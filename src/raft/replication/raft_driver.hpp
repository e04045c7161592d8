#pragma once
/// \file
/// Feeds events to the Raft core, one at a time, and carries out the effects.
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/rpc/transport.hpp>
#include <bookstore/raft/consensus/raft.hpp>

#include "raft/replication/batcher.hpp"
#include "raft/replication/log_writer.hpp"

namespace bookstore::replication {

struct Node;

/// Loop thread only.
class RaftDriver final : public LogWriter::Client, public Batcher::Log {
public:
    explicit RaftDriver(Node& node) : node_(node) {}

    /// Registers with the transport.
    void listen();
    void start(const consensus::Options& options, consensus::Restored restored);
    /// Null before start() and after halt().
    const consensus::Raft* raft() const { return halted_ || !raft_ ? nullptr : &*raft_; }

    /// An event that arises while the effects of another are carried out is processed after it.
    void step(consensus::Event event) noexcept;
    /// While the log is restarted behind a snapshot the core only gets Persisted. All other events are lost,
    /// which is allowed for messages. resume() passes on `installed` and continues.
    void pause() { paused_ = true; }
    void resume(consensus::SnapshotInstalled installed);
    /// No more events.
    void halt();
    /// After halt(), and not during an event: frees the core and its log.
    void discard() { raft_.reset(); }

    void persisted(std::uint64_t sequence) override { step(consensus::Persisted{sequence}); }
    void send(const consensus::Message& message) override;
    void log_failed(const std::string& cause) override;
    std::optional<consensus::LogIndex> next_index() const override;
    void append(std::shared_ptr<const std::string> payload) override;

private:
    void arm_timer();
    void carry_out(consensus::Effects effects);
    void persist(consensus::Persist update);
    void log_role(const consensus::RoleChange& change) const;

    void receive(const std::string& bytes);
    bool ignores_leader(const consensus::Message& message);
    void receive_append(consensus::Message message);
    std::optional<std::string> cannot_take_entries() const;
    void commit_update_requested(const std::string& message);
    void connection_changed(const net::Endpoint& endpoint, bool connected);
    boost::asio::awaitable<void> check_leader(consensus::NodeId leader, consensus::Term term);

    Node& node_;
    std::optional<consensus::Raft> raft_;
    std::deque<consensus::Event> events_;
    bool running_ = false;
    bool paused_ = false;
    consensus::Term ignored_term_{}; ///< see ignores_leader()
    base::TimePoint ignored_since_{};
    bool halted_ = false;
    base::TimePoint armed_for_{};
    std::unique_ptr<base::Timer> timer_; ///< may fire early: a later deadline does not re-arm it
};

} // namespace bookstore::replication
