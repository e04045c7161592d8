#pragma once
/// \file
/// Simulated clients. Each performs one random operation after another through any frontend and records it in
/// the observations, which the checker examines in the end.
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/shop/order.hpp>
#include <bookstore/verify/history.hpp>

#include "sim/shop/network.hpp"

namespace bookstore::shopsim {

/// Everything that clients requested and saw.
struct Observations {
    /// Purchases attempted with one idempotency key.
    struct Key {
        base::TimePoint first_used{};
        std::set<std::vector<shop::Line>> requested;
        std::optional<std::vector<shop::Line>> bought;
    };

    verify::History history;
    std::map<std::string, Key> keys;
    std::map<std::uint64_t, std::string> topics;    ///< by id, of the books that exist for certain
    std::set<std::uint64_t> order_numbers;          ///< of successful purchases
    std::map<std::uint64_t, verify::Read> versions; ///< by change number: the book as it was shown
    std::uint64_t purchases = 0;                    ///< successful ones
    std::uint64_t reads = 0;
    std::uint64_t unknown = 0; ///< operations with an unknown outcome
};

/// Shared by all clients; outlives them.
struct ClientContext {
    sim::Schedule& schedule;
    base::Random& random;
    const Scenario& scenario;
    Network& network;
    std::shared_ptr<NetworkPeer> self; ///< all clients run in one process
    std::vector<HostId> frontends;
    Observations& seen;
    std::function<void(const std::string&)> trace; ///< may be empty
    std::function<void(const std::string&)> fail;  ///< a promise was broken
};

class Client {
public:
    Client(ClientContext& context, std::uint64_t number) : context_(context), number_(number) {}

    /// Performs operations until `stopped`.
    boost::asio::awaitable<void> run(const bool& stopped);
    /// Reads all books and orders through one frontend.
    boost::asio::awaitable<void> read_everything(HostId frontend);

private:
    using Lines = std::vector<shop::Line>;
    using Result = base::result<http::Response>;
    struct ShownBook {
        verify::Read read;
        std::uint64_t version = 0; ///< change number
    };

    boost::asio::awaitable<void> random_operation();

    boost::asio::awaitable<void> buy();
    boost::asio::awaitable<bool> attempt_purchase(std::string key, Lines lines);
    verify::Buy::Outcome outcome_of(const http::Response& response, verify::Buy& buy, const Lines& lines);
    void record_order(const http::Response& response, verify::Buy& buy, const Lines& lines);

    boost::asio::awaitable<void> look_up(HostId frontend, std::uint64_t item);
    boost::asio::awaitable<void> search_topic(HostId frontend);
    boost::asio::awaitable<void> search_title(HostId frontend);
    boost::asio::awaitable<void> list_books(HostId frontend);
    /// Fails when a topic is missing whose first book was added before.
    boost::asio::awaitable<void> list_topics(HostId frontend);
    /// `expected`: books that the response must contain.
    boost::asio::awaitable<void> read(HostId frontend, std::string path, http::Headers query,
                                      std::set<std::uint64_t> expected);
    boost::asio::awaitable<void> look_up_order(HostId frontend, std::uint64_t order);
    std::vector<ShownBook> parse_books(const http::Response& response);
    std::set<std::uint64_t> existing(const std::function<bool(std::uint64_t, const std::string&)>& filter);

    boost::asio::awaitable<void> update_book();
    boost::asio::awaitable<void> add_book();

    boost::asio::awaitable<Result> request(HostId frontend, http::Request request);
    /// Retries with an idempotency key until there is an outcome, at most Scenario::attempts_max times.
    boost::asio::awaitable<Result> request_with_key(http::Request request);
    boost::asio::awaitable<void> pause(sim::DurationRange duration);

    Lines random_lines();
    HostId random_frontend();
    std::uint64_t random_item();
    void record(verify::Instant call, bool answered, decltype(verify::Operation::what) what);
    verify::Instant now() const { return context_.schedule.now().time_since_epoch().count(); }

    ClientContext& context_;
    std::uint64_t number_;
    std::uint64_t keys_ = 0; ///< used by this client
};

/// Compares items and quantities only.
bool same_lines(const std::vector<verify::BuyLine>& a, const std::vector<verify::BuyLine>& b);

} // namespace bookstore::shopsim
