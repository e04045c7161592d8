#pragma once
/// \file
/// The customers of `demo`, and the check that the shop has kept what it promised them.
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/shop/checkout.hpp>

#include "bookstorectl/command.hpp"
#include "bookstorectl/lab/demo/demo_answers.hpp"

namespace bookstore::ctl::demo {

/// Loop thread only. Customers look at a book, buy a copy, and repeat a purchase with the same key until they
/// have an answer. A book that is sold out gets a delivery.
class Customers {
public:
    /// `frontends`: all of them, as customers reach them. `direct`: the same past the relays, for the check.
    /// `servers`: those of a role that can answer, as far as health checks know.
    Customers(Context& context, std::vector<net::Endpoint> frontends, std::vector<net::Endpoint> direct,
              std::function<std::vector<net::Endpoint>(cluster::Role)> servers);

    /// Reads the catalogue. Throws CommandFailed.
    boost::asio::awaitable<void> enter();
    /// `count` customers, and the check twice a second, until stop().
    void start(TaskGroup& tasks, std::size_t count);
    /// No new purchases. The tasks end when every purchase has an answer, or after some seconds.
    void stop() { stopped_ = true; }
    /// Between start() and stop().
    bool is_open() const { return started_visits_ && !stopped_; }
    /// No new requests while they rest. Customers who wait for an answer continue, and so does the check.
    void rest(bool rests) {
        resting_ = rests;
        if (!rests) follow({});
    }
    bool resting() const { return resting_; }
    /// Whether a lookup, a purchase or a delivery is under way.
    bool active() const { return active_ > 0; }
    /// One more check. False when the shop could not be read.
    boost::asio::awaitable<bool> check();

    /// As a load balancer would.
    net::Endpoint choose_frontend() const;
    /// Reads a book, and counts the answer if it is stale.
    boost::asio::awaitable<base::result<http::Response>> look_up(net::Endpoint frontend, shop::ItemId item,
                                                                 base::Duration time);
    /// A purchase is sent, perhaps again. `name` is its key, unless it is sent without one.
    void count_purchase(const std::string& name, shop::ItemId item);
    /// Sets the one purchase that the user is watching; an empty `name` means none. The customer of the
    /// previously watched purchase stops waiting for its answer.
    void follow(const std::string& name);
    /// Records the answer to a purchase. Call once for each name. Throws CommandFailed if the answer is
    /// unexpected.
    void confirmed(const http::Response& response, const std::string& name);
    /// The same for each further answer, and for one that was lost.
    void count_order(const std::string& name, std::uint64_t order) { answers_.sold(name, order); }
    /// Brackets an attempt without a key. Only its answer tells whose order it has made.
    void expect_unknown_key(bool expects) { keyless_ += expects ? 1 : -1; }

    /// A safeguard is left out on purpose. Holds until the counts have been reset.
    void allow_damage() { damage_allowed_ = true; }
    bool is_damage_allowed() const { return damage_allowed_; }
    /// The next check accepts the damage so far, and counts from 0.
    void reset_counts() { resets_ = true; }

    const Counts& counts() const { return counts_; }
    std::uint64_t bought() const { return answers_.bought(); }
    /// The longest wait among the customers who are still waiting.
    base::Duration longest_wait() const;
    /// The longest time that an answered purchase has taken since the last call.
    base::Duration take_slowest() { return std::exchange(slowest_, {}); }

private:
    static constexpr base::Duration attempt_time =
        base::seconds(1); ///< then a customer asks another frontend
    static constexpr base::Duration check_time = base::seconds(2);

    boost::asio::awaitable<void> visit(base::Random rng);
    boost::asio::awaitable<void> buy(shop::ItemId item, std::string key);
    boost::asio::awaitable<void> deliver(shop::ItemId item);
    /// The check covers the first catalogue. Books that people add may be too many to read twice a second.
    bool is_watched(shop::ItemId item) const;
    boost::asio::awaitable<void> check_regularly();
    void accept_damage();
    std::uint64_t lasting(std::uint64_t unexplained);
    boost::asio::awaitable<std::uint64_t> read_sold();
    boost::asio::awaitable<bool> count_put_back();
    boost::asio::awaitable<void> compare_orders(std::uint64_t& after, bool are_new);
    auto get(const net::Endpoint& to, const std::string& target) const {
        return context_.get(to, target, attempt_time);
    }

    Context& context_;
    std::vector<net::Endpoint> frontends_;
    std::function<std::vector<net::Endpoint>(cluster::Role)> servers_;
    ShopClient reader_; ///< for checks
    std::vector<shop::ItemId> items_;
    bool started_visits_ = false, resting_ = false, stopped_ = false;
    bool damage_allowed_ = false, resets_ = false;
    int keyless_ = 0;              ///< attempts without a key that are under way
    std::size_t active_ = 0;       ///< customers with a request under way
    base::TimePoint hold_until_{}; ///< no new purchase begins before

    std::uint64_t started_ = 0;
    std::string followed_;
    std::multiset<base::TimePoint> waiting_since_; ///< purchases without an answer
    base::Duration slowest_{};
    Answers answers_;
    std::uint64_t others_ = 0;   ///< copies on orders of other people
    std::uint64_t put_back_ = 0; ///< copies of cancellations and returns, up to `journal_until_`
    shop::EntryNumber journal_until_{};
    base::TimePoint explained_{};      ///< when orders last explained all sales
    std::uint64_t counted_until_ = 0;  ///< last order number that has been read at all
    std::uint64_t compared_until_ = 0; ///< the same of the current round through all orders
    std::size_t order_server_ = 0;     ///< index of the next one to compare with, modulo their number
    Counts counts_;
};

} // namespace bookstore::ctl::demo
