#pragma once
/// \file
/// Snapshots of the state, for followers that the log cannot bring up to date. The rest of the replica uses
/// only this class.
#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/raft/consensus/types.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>

#include "raft/replication/snapshot_receiver.hpp"

namespace bookstore::replication {

struct Node;

/// Loop thread only; files are written and read on the snapshots' worker. The leader makes one snapshot at a
/// time and sends it in chunks, one transfer to each follower. It keeps the file for a while after a transfer
/// broke off, so that the next one continues there.
class SnapshotTransfer final : SnapshotReceiver::Client {
public:
    explicit SnapshotTransfer(Node& node);
    void listen();
    void close();

    // As leader
    /// Sends the state to `to`, unless that is in progress. The core learns the result; of a failure after a
    /// pause, because it asks for the next attempt at once.
    void send(consensus::NodeId to);
    /// The log is about to be compacted up to `index`, and has to be up to `required`. Returns up to where
    /// the followers that receive a snapshot allow it; gives up a snapshot that would need more log.
    std::uint64_t limit_compaction(std::uint64_t index, std::uint64_t required);

    // As follower
    bool installing() const { return receiver_.installing(); }
    /// The log is about to be replaced: entries that are appended now would be lost.
    bool replaces_log() const { return replaces_log_; }
    std::string status_text() const { return receiver_.status_text(); }
    /// This replica is up to date without a snapshot.
    void forget() { receiver_.forget(); }

private:
    using Progress = base::result<SnapshotProgress>;
    using Stage = SnapshotProgress::Stage;
    struct Transfer {
        bool running = false;
        std::unique_ptr<base::Timer> pause; ///< after a failure
    };

    void make();
    void made(const std::optional<storage::SnapshotSummary>& summary, const std::exception_ptr& failure);
    void give_up(std::string cause);
    void start_transfer(consensus::NodeId to);
    boost::asio::awaitable<void> transfer(consensus::NodeId to);
    boost::asio::awaitable<base::result<Stage>> send_chunks(consensus::NodeId to, std::uint64_t& sent_bytes);
    boost::asio::awaitable<Progress> send_chunk(consensus::NodeId to, std::uint64_t offset, std::string data);
    boost::asio::awaitable<base::result<std::string>> read_chunk(std::uint64_t offset);
    std::optional<SnapshotHeader> header() const;
    void succeeded(consensus::NodeId to, std::uint64_t sent_bytes);
    void failed(consensus::NodeId to, const std::string& cause);
    void all_failed(const std::string& cause);
    bool any_running() const;
    void drop_or_keep();
    void drop();

    boost::asio::awaitable<base::result<std::string>> serve(std::string request, base::TimePoint deadline);
    std::optional<SnapshotReceiver::Answer> reject_snapshot(const SnapshotHeader& header) const override;
    void begin_install(const SnapshotHeader& header, std::function<void()> done) override;
    void restart_log(const SnapshotHeader& header, std::function<void()> done) override;
    void installed(const SnapshotHeader& header) override;
    void install_abandoned() override;
    void install_failed(const std::string& cause) override;

    Node& node_;
    const SpaceCheck space_;

    std::map<consensus::NodeId, Transfer> transfers_;     ///< until the core knows the result
    std::map<consensus::NodeId, std::string> last_cause_; ///< of a failure, which is logged once
    std::shared_ptr<std::atomic<bool>> making_;           ///< false: the worker gives the snapshot up
    std::uint64_t position_ = 0; ///< of the snapshot; a lower bound while it is being made
    std::optional<storage::SnapshotSummary> made_;
    std::unique_ptr<base::Timer> keep_timer_; ///< nobody reads the snapshot: until then it is kept
    std::string obsolete_;                    ///< why the snapshot is useless; empty: it is useful
    bool closed_ = false;
    CallbackGuard guard_;

    SnapshotReceiver receiver_;
    bool replaces_log_ = false;
    bool only_contents_ = false; ///< the snapshot being installed replaces the state, but not the log
};

} // namespace bookstore::replication
