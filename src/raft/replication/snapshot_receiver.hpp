#pragma once
/// \file
/// The follower's side of a snapshot: it arrives in chunks, and then replaces state, log and machine. Also
/// the messages between both sides.
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/raft/consensus/types.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>

#include "raft/replication/async.hpp"
#include "raft/replication/disk_monitor.hpp"

namespace bookstore::replication {

/// Common to all chunks of one transfer.
struct SnapshotHeader {
    consensus::NodeId from = consensus::no_node;
    consensus::NodeId to = consensus::no_node;
    consensus::Term term{}; ///< the sender's
    consensus::LogIndex last_index{};
    consensus::Term last_term{};
    consensus::Configuration configuration; ///< as of last_index
    std::uint64_t bytes = 0;                ///< of the whole snapshot
    std::uint64_t checksum = 0;             ///< storage::SnapshotSummary::checksum
};

/// Identifies a snapshot across restarts: equal labels mean equal bytes from the same sender.
std::string label_of(const SnapshotHeader& header);

struct SnapshotChunk {
    SnapshotHeader header;
    std::uint64_t offset = 0;
    std::string_view data; ///< a view into the encoded bytes; empty: only asks for the progress
};

std::string encode(const SnapshotChunk& chunk);
/// Errc::protocol_error for anything that encode() did not write, and for a chunk outside the snapshot.
base::result<SnapshotChunk> decode_snapshot_chunk(std::string_view bytes);

/// The answer to a chunk.
struct SnapshotProgress {
    enum class Stage : std::uint8_t {
        receiving = 0,  ///< `done` bytes have arrived: continue there
        installing = 1, ///< all have arrived: ask again; `done` rises meanwhile
        installed = 2,  ///< the receiver durably holds everything up to the snapshot's last index
        outdated = 3,   ///< the receiver needs a later version
    };
    Stage stage = Stage::receiving;
    std::uint64_t done = 0;

    bool operator==(const SnapshotProgress&) const = default;
};

std::string encode(SnapshotProgress progress);
base::result<SnapshotProgress> decode_snapshot_progress(std::string_view bytes);

/// Loop thread only; files are written and read on the workers. One snapshot at a time. What has arrived
/// survives a lost connection and a restart.
///
/// An installation verifies the received file, puts it in place of the state, restarts the log behind it and
/// loads the machine, in this order, so that the next start can complete it after a crash. Neither the loop
/// nor the memory handles more than some hundred rows at once.
class SnapshotReceiver {
public:
    using Answer = base::result<SnapshotProgress>;

    class Client {
    public:
        /// Nothing if the snapshot is useful and safe to install; else the answer to the sender.
        virtual std::optional<Answer> reject_snapshot(const SnapshotHeader& header) const = 0;
        /// From now on nothing else may change log, state or machine until one of the last three calls. Call
        /// `done` when the header's configuration is durable.
        virtual void begin_install(const SnapshotHeader& header, std::function<void()> done) = 0;
        /// The new state is durable. Restart the log behind it, then call `done`. The machine holds nothing
        /// that may be read any more.
        virtual void restart_log(const SnapshotHeader& header, std::function<void()> done) = 0;
        /// State, log and machine are the snapshot's.
        virtual void installed(const SnapshotHeader& header) = 0;
        /// Nothing has changed.
        virtual void install_abandoned() = 0;
        /// The state is the snapshot's, but the machine is not.
        virtual void install_failed(const std::string& cause) = 0;

    protected:
        ~Client() = default;
    };
    struct Stores {
        storage::StateStore& state;
        base::Worker& state_worker;
        storage::SnapshotStore& snapshots;
        base::Worker& snapshot_worker;
    };

    /// All references outlive the receiver.
    SnapshotReceiver(base::StateMachine& machine, Stores stores, SpaceCheck space, base::Scheduler& scheduler,
                     Client& client)
        : machine_(machine),
          stores_(stores),
          space_(std::move(space)),
          scheduler_(scheduler),
          client_(client) {}

    /// One chunk. If it is not the next one, the answer tells which is. Refused: overloaded (another chunk is
    /// being written), not_ready (it could not be written, see status_text()). The receiver outlives the
    /// call.
    boost::asio::awaitable<Answer> receive(SnapshotHeader header, std::uint64_t offset, std::string data);

    bool installing() const { return install_.has_value(); }
    /// What is being received or installed, or why that fails; empty: nothing.
    std::string status_text() const;
    /// No snapshot is needed any more.
    void forget();
    void close();

private:
    using Rows = storage::SnapshotStore::Rows;
    struct Install {
        SnapshotHeader header;
        std::uint64_t steps = 0;  ///< completed, as a sign of life for the sender
        std::uint64_t digest = 0; ///< of the new state
        bool loading = false;     ///< rows into the machine
        std::uint64_t rows_loaded = 0;
    };

    boost::asio::awaitable<std::optional<base::Errc>> write(SnapshotHeader header,
                                                            std::function<std::uint64_t()> job);
    std::function<std::uint64_t()> resume_job(const SnapshotHeader& header) const;
    std::function<std::uint64_t()> append_job(std::string data) const;
    SnapshotProgress install_progress() const {
        return {SnapshotProgress::Stage::installing, install_->steps};
    }

    void verify();
    void verified(const std::optional<storage::SnapshotSummary>& summary, const std::exception_ptr& failure);
    void put_in_place(const std::exception_ptr& failure);
    void start_loading();
    void read_rows();
    void load(std::shared_ptr<const Rows> rows, std::size_t next);
    void loaded();
    void abandon(const std::string& cause);
    void fail(const std::string& cause);

    base::StateMachine& machine_;
    const Stores stores_;
    const SpaceCheck space_;
    base::Scheduler& scheduler_;
    Client& client_;

    std::optional<SnapshotHeader> current_; ///< the snapshot whose file is open in the store
    std::uint64_t received_ = 0;            ///< bytes in that file
    bool writing_ = false;
    bool forgotten_ = false;                  ///< by forget() during a write
    std::string problem_;                     ///< why the last write failed
    std::unique_ptr<base::Timer> idle_timer_; ///< the sender is silent
    std::optional<Install> install_;
    bool closed_ = false;
    CallbackGuard guard_;
    CallbackGuard install_guard_; ///< cancelled by close()
};

} // namespace bookstore::replication
