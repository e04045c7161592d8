#pragma once
/// \file
/// systemd's protocol for services: readiness, status, watchdog and socket activation.
#include <memory>
#include <string>
#include <vector>

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/net/endpoint.hpp>

namespace bookstore::server {

/// Without systemd every call does nothing. Thread: the loop.
class Systemd {
public:
    /// Starts to notify the watchdog, if there is one. A loop that hangs stops notifying it.
    explicit Systemd(base::Scheduler& scheduler);

    void ready();
    /// The configuration is being read again; ready() ends that.
    void reloading();
    void status(const std::string& text);
    void stopping();

    struct Socket {
        int descriptor;
        net::Endpoint address;
        bool is_public; ///< FileDescriptorName=public
    };
    /// Sockets that systemd has opened for this process. Call once.
    static std::vector<Socket> listening_sockets();

private:
    void notify_watchdog();

    base::Scheduler& scheduler_;
    base::Duration watchdog_interval_{};
    std::unique_ptr<base::Timer> timer_;
};

} // namespace bookstore::server
