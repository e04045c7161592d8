#pragma once
/// \file
/// Finds a frontend's process by a Unix socket, and waits for its end on a pidfd.
#include <list>
#include <optional>

#include <boost/asio/posix/stream_descriptor.hpp>

#include <bookstore/roles/group/node.hpp>

#include "bookstored/local_socket.hpp"

namespace bookstore::server {

/// Can watch only processes with the same user, network namespace and pid namespace as this one.
class KernelRuns final : public roles::LocalRuns {
public:
    /// Each watched process needs a descriptor. If an unwatched frontend dies, its lease has to expire.
    static constexpr std::size_t watched_max = 32;

    KernelRuns(boost::asio::io_context& loop, base::Scheduler& scheduler)
        : loop_(loop), scheduler_(scheduler) {}

    void offer(std::uint64_t session) override;
    bool watch(std::uint64_t session, std::function<void()> on_end) override;

private:
    using Processes = std::list<boost::asio::posix::stream_descriptor>; ///< their pidfds

    void wait_for_end(Processes::iterator process, std::function<void()> on_end);

    boost::asio::io_context& loop_;
    base::Scheduler& scheduler_;
    std::optional<LocalListener> listener_;
    Processes watched_;
    bool has_warned_ = false;
};

} // namespace bookstore::server
