#pragma once
/// \file
/// A whole shop in one process and in virtual time, for tests of its rules:
///
///     Shop shop({.settings = "[shop]\ncurrency = EUR"});
///     shop.staff.patch("/v1/books/1", R"({"cost": 990})").expect(200);
///     shop.guest.in_public().get("/v1/books/1").expect(200, R"({"cost": 990})");
///
/// The configuration reader, the HTTP parser, the routers and all roles are real. Loops, clocks and the
/// network are the simulator's, and disks are in memory. Time starts at 2026-01-31T12:01:40Z, and passes only
/// inside calls. There are no sockets and no threads, so limits of connections, uploads and backup files
/// need a system test.
#include <bookstore/platform/base/log.hpp>

#include "unit/api/client.hpp"
#include "unit/api/outside.hpp"

namespace bookstore::api {

struct ShopOptions {
    unsigned catalogs = 1, orders = 1, frontends = 1;
    /// Part of a configuration file. The shop adds replicas and secrets, and [stripe] if this names Stripe.
    std::string settings = {};
    std::string books = {};  ///< the contents of the catalogue file; empty: the default books
    bool credentials = true; ///< false: no secret files, so everybody is staff
    bool webhook = false;
    base::log::Level log_level = base::log::Level::off;
    std::string stripe_key = "sk_live_stand_in";
};

/// Processes have the names that they have in logs, such as "order-1".
class Shop {
public:
    /// Starts all processes, and settles. Throws cluster::ConfigError.
    explicit Shop(const ShopOptions& options = {});
    ~Shop();
    Shop(const Shop&) = delete;
    Shop& operator=(const Shop&) = delete;

    const Client guest{*this};
    const Client staff; ///< the administrator alice
    const Client peer;  ///< has the cluster's secret
    Outside outside;

    base::WallTime now() const;
    void run_for(base::Duration time);
    /// Ends the test if `done` is still false after two minutes. `done` may send requests.
    void run_until(const std::function<bool()>& done,
                   std::source_location where = std::source_location::current());
    Answer wait(const Pending& pending);
    /// Runs until all running processes are ready, and then until the frontends have heard of it.
    void settle();
    /// Moves all wall clocks, and settles. Unlike run_for(), it costs the same for a year as for a second.
    void skip(base::Duration time);
    /// From now on, timers fire only at multiples of `slack`, so that days become affordable. Messages are as
    /// fast as before. The settings need time-outs that are longer.
    void set_timer_slack(base::Duration slack);
    /// From now on, also after restarts, the wall clock of the process is ahead by `error`.
    void set_clock(const std::string& process, base::Duration error);

    /// The process that leads the group "catalog" or "order". Waits for one.
    std::string leader(const std::string& group);
    /// Like kill -9. The requests that the process is handling get no answer.
    void kill(const std::string& process);
    /// Kills the process if it runs, starts it on its disk, and settles.
    void restart(const std::string& process);
    /// The same for all processes at once.
    void restart_all();
    /// Lets the shop become quiet, and copies the states of both groups. `meanwhile` runs between the copies.
    void back_up(const std::function<void()>& meanwhile = {});
    /// Kills all processes, replaces their disks by that copy, as `bookstorectl restore` does, and settles.
    void restore();
    /// Starts a killed process, and returns at once.
    void start(const std::string& process);
    /// Delays all messages between `process` and the others.
    void set_round_trip(const std::string& process, base::Duration time);
    /// Processes with the same id share a host. Delays all messages between different hosts.
    void spread_hosts(base::Duration round_trip);
    /// Drops all messages between two processes. They soon find a detour, if there is one.
    void cut(const std::string& process, const std::string& other);
    /// The same between `process` and all others.
    void cut_off(const std::string& process);
    /// Replaces ShopOptions::settings for processes that start from now on.
    void configure(const std::string& settings);

    /// Replaces ShopOptions::stripe_key in the same way. The stand-in keeps its own.
    void set_stripe_key(const std::string& key);

    /// The routes of a frontend, such as "GET /v1/books/{id}".
    std::vector<std::string> frontend_routes();

    /// Stripe delivers its events by itself, except for those that this call drops.
    void lose_stripe_events();

private:
    friend class Client;
    struct Impl;

    void deliver(const Client& from, const std::string& bytes, const Pending& pending);
    void deliver_stripe_events();

    std::unique_ptr<Impl> impl_;
    unsigned keys_ = 0;
};

} // namespace bookstore::api
