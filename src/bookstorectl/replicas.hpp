#pragma once
/// \file
/// Calls to single catalog and order replicas, past the frontends.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/bookstorectl/offline/backup.hpp>
#include <bookstore/services/findings/findings.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

inline constexpr CommandOption replica_call_options[] = {
    {"secret-file", "FILE", "The cluster's credential, when it has one."},
};

struct ReplicaAddress {
    std::string role; ///< "catalog", "order" or "frontend"
    unsigned id = 0;
    net::Endpoint endpoint;

    bool catalog() const { return role == "catalog"; }
    std::string name() const { return role + " " + std::to_string(id); }
    std::string instance() const { return role + "-" + std::to_string(id); }
};

/// All processes that the configuration names; without one, those that a frontend names. Throws
/// CommandFailed.
boost::asio::awaitable<std::vector<ReplicaAddress>> find_processes(Context& context);
/// The catalog and order replicas among them. Also throws UsageError when a frontend would decide where the
/// cluster's credential is sent.
boost::asio::awaitable<std::vector<ReplicaAddress>> find_replicas(Context& context);

/// One attempt, within --timeout. `to` outlives the call. `secret`: the cluster's credential, or empty.
boost::asio::awaitable<base::result<http::Response>>
send_to(Context& context, const net::Endpoint& to, std::string secret, http::Verb verb, std::string target);

/// Asks `process` for its readiness and its metrics, and a frontend also for its status. `time` limits each
/// request. Returns the text of the metrics.
boost::asio::awaitable<std::string> ask_process(Context& context, findings::Process& process,
                                                base::Duration time);
/// Calls ask_process() for all `processes` concurrently.
boost::asio::awaitable<findings::Facts> ask_processes(Context& context, std::vector<ReplicaAddress> processes,
                                                      base::Duration time = base::seconds(3));

/// Adds the token of --admin-secret-file, if there is one.
http::ClientRequest with_token(const Context& context, http::ClientRequest request);

/// The shop id of most replicas that serve, without those of the group `except`. 0: none of them has one.
boost::asio::awaitable<std::uint64_t> ask_shop_id(Context& context, std::string except);

/// A replica gave no answer, 503 (as during an election), or 409 (it makes another snapshot).
struct ReplicaUnavailable : CommandFailed {
    using CommandFailed::CommandFailed;
};

/// A snapshot of one replica's state, which the replica makes on demand: its part of a backup, or the proof
/// that its rows are intact. Every call but rank() throws CommandFailed that names the replica, after three
/// attempts.
class ReplicaSnapshot {
public:
    /// `context` outlives it. `secret`: the cluster's credential, or empty.
    ReplicaSnapshot(Context& context, ReplicaAddress replica, std::string secret)
        : context_(&context), replica_(std::move(replica)), secret_(std::move(secret)) {}

    const ReplicaAddress& replica() const { return replica_; }

    /// 0 for a follower that serves, which is preferred; 1 for the leader; none when it does not serve.
    boost::asio::awaitable<std::optional<int>> rank();
    /// May be called again after ReplicaUnavailable.
    boost::asio::awaitable<void> begin();
    bool begun() const { return !target_.empty(); }
    /// None until the snapshot is complete. Then the replica has read all its rows and verified their digest.
    /// It drops the snapshot when nobody asks for some time.
    boost::asio::awaitable<std::optional<offline::BackupPart>> poll();
    boost::asio::awaitable<offline::BackupPart> wait_until_complete();
    /// Some bytes from `offset` on.
    boost::asio::awaitable<std::string> read(std::uint64_t offset);
    boost::asio::awaitable<void> drop();

private:
    boost::asio::awaitable<http::Response> request(http::Verb verb, std::string target);

    Context* context_;
    ReplicaAddress replica_;
    std::string secret_;
    std::string target_; ///< of the snapshot
};

/// The pause between two polls. Throws CommandFailed when interrupted.
boost::asio::awaitable<void> pause_between_polls(Context& context,
                                                 base::Duration time = base::milliseconds(100));

} // namespace bookstore::ctl
