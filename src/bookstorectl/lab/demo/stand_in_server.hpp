#pragma once

/// \file
/// outside::StripeStandIn as a server on loopback: the API, a page for each payment, and events.

#include <deque>

#include <bookstore/platform/http/server.hpp>
#include <bookstore/services/outside/stand_in.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl::demo {

/// Loop thread only. `context` outlives it.
class StandInServer {
public:
    struct Receiver {
        net::Endpoint endpoint;
        std::string target = "/v1/stripe/events";
    };

    /// Events go to the `receivers` in turn, until one takes them. Throws std::system_error when the port is
    /// in use. `in_lab`: it refuses other web sites, and so works behind no proxy.
    StandInServer(Context& context, const net::Endpoint& address, std::vector<Receiver> receivers,
                  std::int64_t requests_per_second, bool in_lab = false);

    const outside::StripeStandIn::Options& options() const { return options_; }

    /// Starts a task that delivers events until stop().
    void start(TaskGroup& tasks);
    void stop() { stopped_ = true; }

private:
    struct Delivery {
        std::string event;
        base::TimePoint due{};
        unsigned attempts = 0;
    };

    std::vector<http::Route> routes();
    http::Response call_api(const http::Request& request);
    http::Response show_page(const http::Request& request) const;
    http::Response pay(const http::Request& request);
    http::Response list_sessions() const;
    http::Response act(const http::Request& request);
    void queue_events();
    boost::asio::awaitable<void> deliver_events(TaskGroup& tasks);
    boost::asio::awaitable<void> deliver(Delivery delivery);

    Context& context_;
    std::vector<Receiver> receivers_;
    base::Metrics metrics_;
    http::Router router_;
    http::Server server_;
    outside::StripeStandIn::Options options_;
    outside::StripeStandIn stripe_;
    std::deque<Delivery> deliveries_;
    std::size_t sending_ = 0, next_receiver_ = 0;
    bool stopped_ = false;
};

} // namespace bookstore::ctl::demo
