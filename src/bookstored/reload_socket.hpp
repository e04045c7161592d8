#pragma once
/// \file
/// A reload whose caller learns the outcome. A signal has no answer, and systemd takes the outcome of a
/// reload only from the exit status of a command.
///
/// Each process listens on an abstract Unix socket that is named after its process id. A connection is the
/// request. The answer is "applied" or the reason of the refusal, and then the process closes the connection.
#include <functional>
#include <optional>
#include <string>

#include "bookstored/local_socket.hpp"

namespace bookstore::server {

/// Serves request_reload() for those who may also send SIGHUP: root and the user of this process. Loop thread
/// only.
class ReloadSocket {
public:
    /// Returns why the configuration is refused; empty when it is applied.
    using Reload = std::function<std::string()>;

    /// Logs a warning when it cannot listen. `loop` and `scheduler` outlive it.
    ReloadSocket(boost::asio::io_context& loop, base::Scheduler& scheduler, Reload reload);

private:
    void answer(LocalSocket& caller);

    Reload reload_;
    std::optional<LocalListener> listener_;
};

} // namespace bookstore::server
