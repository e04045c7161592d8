#pragma once
/// \file
/// Unix sockets with abstract names, for the processes of one host. Anybody can listen on such a name, so
/// both sides must check their peer.
#include <functional>
#include <memory>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>

#include <sys/socket.h>

#include <bookstore/platform/base/scheduler.hpp>

namespace bookstore::server {

using LocalSocket = boost::asio::local::stream_protocol::socket;

/// Connects without blocking. Returns the credentials of the process that listens on `name`, as peer_of()
/// does.
ucred connect_local(LocalSocket& socket, std::string_view name);
/// The pid is 0 if there is no peer, or if it lives in a pid namespace that this process cannot see.
ucred peer_of(LocalSocket& socket);

/// Thread: the loop.
class LocalListener {
public:
    using Handler = std::function<void(LocalSocket& caller)>;

    /// The connection ends when `handler` returns. Throws boost::system::system_error if it cannot listen.
    LocalListener(boost::asio::io_context& loop, base::Scheduler& scheduler, std::string_view name,
                  Handler handler);

private:
    void accept();

    base::Scheduler& scheduler_;
    Handler handler_;
    boost::asio::local::stream_protocol::acceptor acceptor_;
    std::unique_ptr<base::Timer> retry_;
};

} // namespace bookstore::server
