#pragma once
/// \file
/// A replica's part of a backup: a snapshot of its group's state in a file, made off the loop, handed out
/// piece by piece, and kept for a bounded time.
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/leader_client.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/protocol/route.hpp>
#include <bookstore/raft/replication/log_page.hpp>
#include <bookstore/raft/replication/replica.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/roles/group/node.hpp>
#include <bookstore/shop/order_state.hpp>

namespace bookstore::roles {

/// Thread: the loop. One backup at a time. What it is given outlives it.
class BackupSource {
public:
    static constexpr std::size_t piece_bytes = 1u << 20;
    static constexpr base::Duration kept_for = base::seconds(60);   ///< after it was last asked for
    static constexpr base::Duration in_use_for = base::seconds(10); ///< then the next one may replace it

    using MakeWorker = std::function<std::unique_ptr<base::Worker>()>;

    /// `folder`: of the group; snapshots that an earlier process left there are removed. `make_worker`
    /// returns the worker for all files, and is called when the first one needs it.
    BackupSource(const NodeContext& context, replication::RaftNode& replica, std::filesystem::path folder,
                 std::span<const base::Table> tables, MakeWorker make_worker);
    /// With a thread of its own, of low priority.
    BackupSource(const NodeContext& context, replication::RaftNode& replica, std::filesystem::path folder,
                 std::span<const base::Table> tables);
    ~BackupSource();

    /// Completes when the replica has all that was answered before the call, and returns its version.
    using Barrier =
        std::function<boost::asio::awaitable<base::result<std::uint64_t>>(base::TimePoint deadline)>;
    /// In place of the replica's own read barrier.
    void use_barrier(Barrier barrier) { barrier_ = std::move(barrier); }

    struct Made {
        bool complete = false;
        std::uint64_t generation = 0;
        storage::SnapshotSummary summary; ///< right when it is complete
    };

    /// Begins a snapshot of a state at least as new as all that was answered before the call, and gives its
    /// name. overloaded while another is in use: it was asked for within in_use_for; not_ready without a
    /// leader.
    boost::asio::awaitable<base::result<std::string>> begin(base::TimePoint deadline);
    /// Errors: not_found if the snapshot was dropped or `name` is not the current one; corrupt if the state
    /// is damaged; storage_failed if the disk is full or fails.
    base::result<Made> look(const std::string& name);
    /// At most piece_bytes from `offset` on; nothing behind the end. not_ready until it is complete.
    boost::asio::awaitable<base::result<std::string>> read(std::string name, std::uint64_t offset);
    void drop(const std::string& name);

    /// For a following backup, as RaftNode::read_log(). The page is not `current` if a group has no leader.
    boost::asio::awaitable<base::result<replication::LogPage>> read_log(std::uint64_t after,
                                                                        base::TimePoint deadline);

    /// The command reports how far its backup is. A replica cannot know: a snapshot that was read to its end
    /// may not have been stored, and `verify` asks for snapshots, too.
    enum class Report : std::uint8_t {
        begun,
        stored,
        daily, ///< the stored one is the shop's backup of the day
        offsite_stored,
        offsite_failed,
        offsite_ended, ///< the operator wants no more off-site backups
        followed,      ///< a following backup has everything on its disk
    };
    /// Shows the present time in the metric of `report`, also after a restart. False when the disk fails.
    boost::asio::awaitable<bool> record(Report report);

    /// The order group calls this before the functions below. Both arguments outlive this.
    void serve_follower(const shop::OrderState& state, cluster::LeaderClient& group);
    /// As cluster::Description::to_json().
    boost::asio::awaitable<base::result<std::string>> describe(base::TimePoint deadline);
    /// Makes the group remember whether a backup follows.
    boost::asio::awaitable<base::result<void>> note_following(bool followed, base::TimePoint deadline);
    struct FollowerReport {
        bool ahead = false;       ///< it has changes that the shop has lost
        bool cannot_mail = false; ///< the owner
        bool locked_out = false;  ///< the shop does not answer it at its public address
        void read(http::Parameters& given) {
            given.flag("ahead", ahead);
            given.flag("cannot_mail", cannot_mail);
            given.flag("locked_out", locked_out);
        }
    };
    void show(FollowerReport report);

private:
    struct Current;
    void show_times();
    void show_following();
    base::Worker& worker();
    /// Runs `job` on a worker that copies no state, and so answers soon. False if the job throws.
    boost::asio::awaitable<bool> use_small_files(std::function<void()> job);
    void remove(const std::filesystem::path& file);
    void make(std::shared_ptr<Current> current);
    void make_later(const std::shared_ptr<Current>& current);
    void keep(const std::shared_ptr<Current>& current);
    std::shared_ptr<Current> find(const std::string& name);
    void give_up();

    NodeContext context_;
    replication::RaftNode& replica_;
    Barrier barrier_ = [this](base::TimePoint deadline) { return replica_.read_barrier(deadline); };
    const std::filesystem::path folder_;
    const std::span<const base::Table> tables_;
    const MakeWorker make_worker_;
    std::shared_ptr<Current> current_;   ///< shared with the worker's job
    std::unique_ptr<base::Timer> timer_; ///< then it is given up
    std::unique_ptr<base::Timer> again_;
    const shop::OrderState* orders_ = nullptr;
    cluster::LeaderClient* order_group_ = nullptr;
    double followed_at_ = 0;
    std::unique_ptr<base::Timer> next_showing_;
    std::unique_ptr<base::Worker> worker_, small_files_; ///< null until they are needed
    std::shared_ptr<BackupSource*> self_;
};

/// /v1/backup, for bookstorectl. `source` outlives the routes. Thread: the loop.
/// The order group also has those for `backup --follow`.
void backup_routes(Routes& routes, BackupSource& source, cluster::Role group);

} // namespace bookstore::roles
