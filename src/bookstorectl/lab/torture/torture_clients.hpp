#pragma once
/// \file
/// The clients of `torture`, and the record of everything that they asked and saw.
#include <cstdint>
#include <deque>
#include <exception>
#include <limits>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/bookstorectl/verify/history.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl::torture {

using verify::Instant;

/// Times of events of one kind, in order.
class Timeline {
public:
    void add(Instant at) { all_.push_back(at); }
    std::size_t count() const { return all_.size(); }
    std::size_t count(Instant from, Instant to) const;
    Instant last() const { return all_.empty() ? 0 : all_.back(); }
    /// The longest time between two consecutive events that overlaps [from, to].
    Instant longest_gap(Instant from, Instant to) const;

private:
    std::vector<Instant> all_;
};

struct Calls {
    Timeline answered; ///< begins and ends with the run itself
    Timeline failed;   ///< no answer, or none that tells the outcome
};

/// The exception to linearizable reads: after its clocks were stopped, a frontend may show books as they were
/// when the pause began.
struct StoppedClocks {
    net::Endpoint frontend;
    Instant paused = 0;
    Instant until =
        std::numeric_limits<Instant>::max(); ///< its next contact with the leader, or its lease's end
};

/// The history for the checker, and figures for people. Loop thread only.
class Recorder {
public:
    static constexpr std::size_t operations_max = 2'000'000;

    explicit Recorder(base::Scheduler& scheduler) : scheduler_(scheduler) {}

    /// Nanoseconds on the loop's clock.
    Instant now() const { return scheduler_.now().time_since_epoch().count(); }

    /// The figures cover the time between these two.
    void begin();
    void finish();

    /// `returned`: false when the outcome is unknown.
    void add(std::uint64_t client, Instant call, decltype(verify::Operation::what) what,
             bool returned = true);
    /// An answer that no shop should give. Keeps the first twenty.
    void add_wrong(std::string what);

    /// For a read of books that `frontend` has just answered: the earliest time whose data it may show. That
    /// is `call`, unless `stopped_clocks` has an exception.
    Instant oldest_allowed(const net::Endpoint& frontend, Instant call) const;

    bool full() const { return history_.size() >= operations_max; }
    verify::History take_history() { return std::move(history_); }
    const std::vector<std::string>& wrong() const { return wrong_; }
    std::size_t wrong_count() const { return wrong_count_; }

    Calls buys, reads;
    Calls checkouts; ///< the steps of checkouts and their orders
    std::size_t changes = 0;
    std::size_t sold_out = 0; ///< of the answered buys
    Instant began = 0, ended = 0;
    std::deque<StoppedClocks> stopped_clocks; ///< each is added just before its machine resumes

private:
    base::Scheduler& scheduler_;
    verify::History history_;
    std::vector<std::string> wrong_;
    std::size_t wrong_count_ = 0;
};

struct Attempt {
    AttemptOutcome outcome = AttemptOutcome::unknown;
    http::Response response;
    Instant call = 0;
    Instant oldest_allowed = 0; ///< see Recorder; the history has it as the call of a read of books
};

/// State that all clients share. Outlives them. Loop thread only.
struct Load {
    static constexpr base::Duration resolving_time_max = base::seconds(60);

    Context& context;
    Recorder& recorder;
    std::string run;                 ///< unique prefix of the purchases' keys
    std::vector<verify::Item> items; ///< added for this run, in order
    bool stopped = false;            ///< no new operation begins
    base::TimePoint resolve_until{}; ///< after the stop, clients find out unknown outcomes until then

    std::ostream* requests = nullptr; ///< gets a line for each attempt

    /// One attempt with a random time-out. `frontend`: an index, modulo their number.
    boost::asio::awaitable<Attempt> send(std::size_t frontend, base::Random& rng,
                                         http::ClientRequest request) const;
};

/// Buys, reads and changes books at random, one request at a time, through all frontends in turn.
class Client {
public:
    Client(Load& load, std::uint64_t number, base::Random rng)
        : load_(load), number_(number), rng_(rng), frontend_(number) {}

    /// Until the load stops. Then it repeats purchases with an unknown outcome, and reads every order that
    /// was answered.
    boost::asio::awaitable<void> run();

private:
    struct Purchase {
        std::string key;
        std::vector<verify::BuyLine> lines;
    };

    boost::asio::awaitable<void> run_random_operation();
    boost::asio::awaitable<void> buy();
    /// True when the purchase needs no further attempt.
    boost::asio::awaitable<bool> try_to_buy(Purchase purchase);
    boost::asio::awaitable<void> look_up();
    boost::asio::awaitable<void> search();
    boost::asio::awaitable<void> change(bool stock);
    /// Reads one of `orders_`. False without an answer.
    boost::asio::awaitable<bool> read_order(std::size_t index);
    boost::asio::awaitable<void> resolve_outcomes();

    boost::asio::awaitable<Attempt> send(http::ClientRequest request) {
        return load_.send(frontend_++, rng_, std::move(request));
    }
    boost::asio::awaitable<Attempt> get(std::string target, http::Headers headers = {});
    verify::Item random_item() { return load_.items[rng_.below(load_.items.size())]; }
    void record_wrong(std::string_view what, const std::exception& e);

    Load& load_;
    std::uint64_t number_;
    base::Random rng_;
    std::size_t frontend_; ///< index of the next one, modulo their number
    std::uint64_t purchases_ = 0;
    std::vector<Purchase> unresolved_;                          ///< with an unknown outcome
    std::vector<std::pair<std::uint64_t, std::string>> orders_; ///< number and key of answered ones
};

} // namespace bookstore::ctl::torture
