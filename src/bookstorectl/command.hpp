#pragma once
/// \file
/// The commands of bookstorectl and their context. A command is in the folder of its feature; the tables
/// are in run.cpp and lab/commands.cpp.
#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/bookstorectl/shop_client.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

#include "bookstorectl/options.hpp"
#include "bookstorectl/output.hpp"

namespace bookstore::ctl {

/// Ctrl-C as an event. Loop thread only. Takes the first SIGINT or SIGTERM after construction; another one
/// kills the process as usual.
class Interruption {
public:
    Interruption(boost::asio::io_context& loop, base::Scheduler& scheduler);
    Interruption(const Interruption&) = delete;
    Interruption& operator=(const Interruption&) = delete;

    bool happened() const { return happened_; }
    /// Returns true at once when interrupted, else false after `time`. One caller at a time.
    boost::asio::awaitable<bool> sleep(base::Duration time);
    /// Takes another signal after the first.
    void rearm();

private:
    void wait_for_signal();

    base::Scheduler& scheduler_;
    boost::asio::signal_set signals_;
    bool happened_ = false;
    std::optional<net::Promise<bool>> sleeper_;
};

/// Coroutines that run at the same time. Loop thread only. Everything they refer to outlives wait(), which
/// must be called once.
class TaskGroup {
public:
    explicit TaskGroup(boost::asio::any_io_executor executor) : executor_(std::move(executor)) {}

    void start(std::function<boost::asio::awaitable<void>()> task);
    bool idle() const { return state_->running == 0; }
    /// Until all have ended. Throws the first exception that one of them has thrown.
    boost::asio::awaitable<void> wait();

private:
    struct State {
        std::size_t running = 0;
        bool waiting = false;
        std::exception_ptr failure;
        net::Promise<bool> done;
    };
    boost::asio::any_io_executor executor_;
    std::shared_ptr<State> state_ = std::make_shared<State>();
};

inline http::ClientRequest request_to(http::Verb verb, std::string target, std::string body = "") {
    return {verb, std::move(target), {}, std::move(body)};
}

/// Outlives the command.
struct Context {
    const Options& options;
    ShopClient& shop;
    http::Client& http; ///< for calls to one particular process
    boost::asio::io_context& loop;
    base::Scheduler& scheduler;
    base::Random& random;
    Interruption& interruption;
    std::ostream& out;
    std::ostream& err; ///< for warnings and hints, which are not part of the result
    Style style;
    bool interactive; ///< `out` is a terminal

    bool json() const { return options.output == Output::json; }
    /// True when progress may be shown in place on a terminal.
    bool live() const { return interactive && !json(); }
    /// Waits for `time`, also after Ctrl-C.
    auto pause(base::Duration time) const { return net::sleep_until(scheduler, scheduler.now() + time); }
    /// One attempt at one process, without a credential, which may take `time`.
    auto send(const net::Endpoint& to, http::ClientRequest request, base::Duration time) const {
        return http.send(to, std::move(request), scheduler.now() + time);
    }
    auto get(const net::Endpoint& to, std::string target, base::Duration time) const {
        return send(to, request_to(http::Verb::get, std::move(target)), time);
    }
    /// A copy with these two replaced.
    Context with(const Options& other, http::Client& client) const {
        return {other, shop, client, loop, scheduler, random, interruption, out, err, style, interactive};
    }
    void print_json(const boost::json::object& result) const { out << serialize(result) << "\n"; }
    void warn(std::string_view text) const { err << "bookstorectl: warning: " << printable(text) << "\n"; }
};

/// The reader of the standard output has gone, as `head` does. The command ends quietly, with status 0.
class PipeClosed : public std::exception {};

struct CommandOption {
    std::string_view name;
    std::string_view placeholder; ///< empty: a flag
    std::string_view help;
};

struct Command {
    std::string_view name;
    std::string_view synopsis; ///< of the arguments
    std::string_view summary;  ///< one line
    std::string_view details;  ///< for `bookstorectl COMMAND --help`; printed as it is
    std::span<const CommandOption> options = {};
    std::size_t arguments_min = 0, arguments_max = arguments_min;
    /// Returns the exit status. Throws UsageError, before anything is sent, and CommandFailed.
    boost::asio::awaitable<int> (*run)(Context& context);
};

extern const Command search_command, lookup_command, buy_command, order_command, restock_command,
    price_command, status_command, audit_command, member_command, verify_command, import_command,
    recover_command, backup_command, restore_command, init_command, host_command, doctor_command,
    upgrade_command, journal_command, setup_command, settings_command, staff_command;

} // namespace bookstore::ctl
