#pragma once
/// \file
/// The network between the processes of `demo`: a relay for each pair of processes. It forwards their
/// connections, reports their messages, and can cut processes off or delay their messages.
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/net/endpoint.hpp>

#include "bookstorectl/lab/demo/demo_messages.hpp"

namespace bookstore::ctl::demo {

/// The address at which this host reaches a server that listens on `where`.
net::Endpoint reached_at(net::Endpoint where);

/// A message that has reached the relay between two processes.
struct SeenMessage {
    std::size_t from = 0, to = 0; ///< numbers of processes
    Recognized what{};
    base::Duration delay{}; ///< until the relay forwards it
    bool lost = false;      ///< the relay drops it
};

/// Loop thread only. Processes have the numbers 0 to count - 1. The customers open connections but accept
/// none.
///
/// Each process listens on 127.0.0.1. Process N reaches process M on the same port of 127.0.(N + 1).(M + 1),
/// where a relay listens. So the relays know both ends of each connection, and need no ports of their own.
/// The shop sees each process on a host of its own, and therefore counts the file of a tie-breaker, too.
class Network {
public:
    using Watcher = std::function<void(const SeenMessage&)>;
    /// Returns true for the message that it catches. It may change the network.
    using Trap = std::function<bool(const SeenMessage&)>;
    using Link = std::pair<std::size_t, std::size_t>; ///< the lower number first

    static constexpr std::size_t customers = 21; ///< their number, above those of all processes

    /// Process N listens on port `first_port` + N. `loop` and `scheduler` outlive the network. Raises the
    /// limit of open files, and throws CommandFailed if that is still too low.
    Network(boost::asio::io_context& loop, base::Scheduler& scheduler, std::size_t count,
            std::uint16_t first_port, Watcher watcher);
    ~Network();

    /// One more process, with the next number, which is below `customers`. Throws std::runtime_error.
    void add();

    /// Lets other hosts reach process 0 at `where`, as customers. Throws std::system_error.
    void open_entrance(const net::Endpoint& where);

    /// Where `from` reaches `to`; for from == to, where it listens.
    net::Endpoint address(std::size_t from, std::size_t to) const;

    /// The relays to a process listen only while it does: connections to a dead process are refused at once.
    /// Throws std::system_error.
    void open(std::size_t process);
    void close(std::size_t process);

    /// Drops everything that the process sends and is sent. As in a real network, connections that lost
    /// something end: when the process is connected again, or after some seconds.
    void disconnect(std::size_t process);
    void connect(std::size_t process);
    bool connected(std::size_t process) const;

    /// The same for everything between the processes of `side` and the others. Customers reach both sides. An
    /// empty side ends the split.
    void split(const std::vector<std::size_t>& side);
    bool is_split_off(std::size_t process) const;
    bool is_split() const;

    /// The same for everything between these two processes, in both directions.
    void cut(std::size_t one, std::size_t other);
    /// The processes to which the link of `process` is cut.
    std::vector<std::size_t> cut_from(std::size_t process) const;
    /// Ends all cuts. Returns the two processes of each.
    std::vector<Link> mend_links();

    /// The first message that `trap` catches is lost. Its connection ends, unless the trap has cut it off.
    /// Replaces the trap before; empty: none.
    void set_trap(Trap trap);

    /// Delays what the process sends and is sent. 0: not at all.
    void slow(std::size_t process, base::Duration delay);
    base::Duration delay(std::size_t process) const;

private:
    struct State;
    std::shared_ptr<State> state_;
};

} // namespace bookstore::ctl::demo
