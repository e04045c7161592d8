#pragma once
/// \file
/// Single requests in `demo`, which people follow through the cluster while the customers rest.
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "bookstorectl/command.hpp"
#include "bookstorectl/lab/demo/demo_customers.hpp"
#include "bookstorectl/lab/demo/demo_network.hpp"

namespace bookstore::ctl::demo {

struct SingleRequest {
    enum class Kind : std::uint8_t { lookup, buy, stock };

    Kind kind = Kind::lookup;
    net::Endpoint frontend{};
    std::int64_t copies = 0; ///< Kind::stock: the new number
    std::string key{};       ///< Kind::buy; empty: a new one
    bool keyless = false;    ///< Kind::buy: `key` only names the purchase, and is not sent
    bool once = false;       ///< one attempt; else as many as it takes to get an answer
    Network::Trap trap{};    ///< while the request is under way

    std::uint64_t number = 0; ///< 1, 2, ...
    std::optional<base::TimePoint> began{}, ended{};
    int status = 0; ///< of the last attempt; 0: no answer
};

/// Loop thread only. Every request is about `followed_book`.
class SingleRequests {
public:
    /// All arguments outlive this.
    SingleRequests(Context& context, Customers& customers, Network& network, TaskGroup& tasks)
        : context_(context), customers_(customers), network_(network), tasks_(tasks) {}

    /// Sends `request` when the customers have their answers, or after a second. The request before it gets
    /// no further attempt.
    void send(SingleRequest request);
    /// The number is 0 before the first.
    const SingleRequest& latest() const { return latest_; }
    /// The latest purchase. Its key is empty before the first.
    const SingleRequest& purchase() const { return purchase_; }

private:
    boost::asio::awaitable<void> run(SingleRequest request);
    boost::asio::awaitable<base::result<http::Response>> attempt(SingleRequest request);
    bool is_current(const SingleRequest& request) const;

    Context& context_;
    Customers& customers_;
    Network& network_;
    TaskGroup& tasks_;
    SingleRequest latest_, purchase_;
    std::set<std::string> answered_; ///< keys whose purchase the customers have counted
};

} // namespace bookstore::ctl::demo
