#pragma once
/// \file
/// The addresses of host names, remembered and refreshed in the background.
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include "platform/net/asio.hpp"
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/net/promise.hpp>

namespace bookstore::net {

/// The errors of name look-ups. Its values are those of getaddrinfo().
const boost::system::error_category& lookup_category() noexcept;
/// The deadline has passed, and the first look-up of the name is still running.
error_code lookup_unfinished() noexcept;

/// One for each loop: `asio::use_service<Resolver>(loop)`. Loop thread only.
///
/// getaddrinfo() blocks and cannot be interrupted, so each look-up has a thread of its own: no name waits for
/// another, and the end of the process waits for none. Names are never forgotten; they come from the
/// configuration.
class Resolver final : public asio::io_context::service {
public:
    using Addresses = std::vector<asio::ip::address>;
    /// Blocks. Any thread. Returns at least one address, or an error of lookup_category().
    using LookUp = std::function<base::result<Addresses>(const std::string& host)>;

    /// Between the starts of two look-ups of one name.
    static constexpr base::Duration interval_min = base::milliseconds(200);
    /// A look-up that takes longer may never return, so another one begins beside it.
    static constexpr base::Duration stuck_after = base::seconds(30);
    static constexpr std::size_t running_max = 4; ///< look-ups of one name

    static inline asio::io_context::id id; ///< Asio finds the service by it
    explicit Resolver(asio::io_context& loop);

    /// For tests: replaces getaddrinfo().
    void look_up_with(LookUp look_up) { look_up_ = std::move(look_up); }

    /// Returns the last known addresses of `host`, in the order in which to try them, and looks the name up
    /// again in the background. A failed look-up keeps the known addresses; without any, its error is the
    /// result. Only the first look-up of a name is waited for. `scheduler` outlives the call.
    asio::awaitable<base::result<Addresses>> resolve(base::Scheduler& scheduler, std::string host,
                                                     base::TimePoint deadline);

    /// `address` has accepted a connection: resolve() returns it first from now on.
    void prefer(const std::string& host, const asio::ip::address& address);

    /// Whether `address`, which resolve() has returned, no longer belongs to `host`. Looks the name up again
    /// if no look-up has succeeded since that call.
    bool is_outdated(const std::string& host, const asio::ip::address& address, base::TimePoint now);

private:
    struct Name {
        Addresses addresses;
        error_code failure; ///< of the last look-up
        std::optional<asio::ip::address> preferred;
        bool needs_lookup = false;
        std::size_t running = 0;
        std::optional<base::TimePoint> last_start;
        std::vector<Promise<bool>> waiting; ///< for the first look-up
    };
    /// Shared with the threads, which may outlive the loop.
    struct Destination {
        std::mutex mutex;
        asio::io_context* loop = nullptr; ///< null after shutdown()
    };

    void shutdown() override;
    void look_up_if_due(const std::string& host, Name& name, base::TimePoint now);
    void finished(const std::string& host, const base::result<Addresses>& found);

    LookUp look_up_;
    std::shared_ptr<Destination> destination_ = std::make_shared<Destination>();
    std::map<std::string, Name> names_;
};

} // namespace bookstore::net
