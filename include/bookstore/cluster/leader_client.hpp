#pragma once
/// \file
/// Calls to the current leader of a replicated group.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/config.hpp>
#include <bookstore/cluster/retry.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/rpc/transport.hpp>

namespace bookstore::cluster {

/// Loop thread only. References outlive the client and its calls.
class LeaderClient {
public:
    /// Calls that ask all members while there is no leader; the others wait for what these find. Thousands of
    /// calls would otherwise take the members' time from the election. More than one, because a member that
    /// hangs delays the call that asks it.
    static constexpr std::size_t searches_max = 16;

    LeaderClient(rpc::Transport& transport, base::Scheduler& scheduler, Group group);

    /// Calls the believed leader, then the other members, round after round until `deadline`. Returns the
    /// leader's answer or refusal, or Retry::failure(). A call whose outcome is unknown is repeated only with
    /// Repeat::always.
    boost::asio::awaitable<base::result<std::string>> call(rpc::Method method, std::string request,
                                                           base::TimePoint deadline, Repeat repeat);

    /// Records the leader that a heartbeat or an announcement has named, and wakes the waiting calls.
    void set_leader(const net::Endpoint& leader);
    /// The members have changed. Calls in progress continue with the new ones.
    void set_group(Group group);
    /// Without retired slots.
    const Group& group() const { return group_; }

private:
    struct Search;
    class Searching;

    std::optional<std::size_t> next_member(std::vector<bool>& asked) const;

    rpc::Transport& transport_;
    base::Scheduler& scheduler_;
    Group group_;
    std::size_t leader_ = 0; ///< index into group_.slots
    std::shared_ptr<Search> search_;
};

} // namespace bookstore::cluster
