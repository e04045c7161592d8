#pragma once
/// \file
/// Connections with a deadline.
#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include "platform/net/asio.hpp"
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/platform/net/stream.hpp>

namespace bookstore::net {

/// Connects to the first address of `to` that answers; a name's addresses come from the loop's Resolver.
/// Errc::unreachable when none answers before the deadline; an error of lookup_category() when no address is
/// known; one of tls_category() when one side refuses the other. References outlive the call.
/// The TLS handshake may end `handshake_extra` after the deadline.
asio::awaitable<base::result<Stream>> connect(asio::io_context& loop, base::Scheduler& scheduler,
                                              const ConnectOptions& options, Endpoint to,
                                              base::TimePoint deadline, base::Duration handshake_extra = {});

/// The address of the other side; unspecified (0.0.0.0) when the stream has ended.
asio::ip::address remote_address(Stream& stream);

/// Whether the name of `to` has lost the `address` that connect() has used. Another host may have that
/// address by now, so whoever keeps a connection asks this now and then. Does not block. A name is
/// looked up after each connect() until a look-up succeeds, so a later change shows only after the next one.
bool has_moved(asio::io_context& loop, const Endpoint& to, const asio::ip::address& address,
               base::TimePoint now);

/// Closes the stream at `when`: the operation under way ends, and later ones fail at once. Lives in the frame
/// that owns the stream, and no longer than it.
class StreamDeadline {
public:
    StreamDeadline(base::Scheduler& scheduler, Stream& stream, base::TimePoint when) {
        timer_ = scheduler.at(when, [this, &stream] {
            passed_ = true;
            stream.close();
        });
    }
    StreamDeadline(const StreamDeadline&) = delete;
    StreamDeadline& operator=(const StreamDeadline&) = delete;

    bool passed() const { return passed_; }

private:
    bool passed_ = false;
    std::unique_ptr<base::Timer> timer_;
};

} // namespace bookstore::net
