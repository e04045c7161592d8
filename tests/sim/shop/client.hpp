#pragma once
/// \file
/// Simulated clients. Each performs one random operation after another through any frontend and records it in
/// the observations, which the checker examines in the end.
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/bookstorectl/verify/history.hpp>
#include <bookstore/shop/order.hpp>

#include "sim/shop/network.hpp"
#include "sim/shop/observations.hpp"

namespace bookstore::shopsim {

/// The ISBNs, and the words of titles and authors, that the staff gives to books and readers ask for.
inline constexpr std::array isbn_pool{"9780131103627", "9780201633610", "9780262033848", "9780141439518"};
inline constexpr std::array title_pool{"Zebra", "Quokka"};
inline constexpr std::array author_pool{"Austen", "Melville"};
inline constexpr std::array topic_pool{"ds", "gs", "poetry"};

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
    /// The catalogs and order servers that clients may call directly.
    std::map<HostId, cluster::Role> replicas = {};
};

/// The means that all kinds of clients share.
class Caller {
protected:
    using Lines = std::vector<shop::Line>;
    using Result = base::result<http::Response>;
    static constexpr sim::DurationRange retry_pause{base::milliseconds(1), base::milliseconds(200)};

    Caller(ClientContext& context, std::uint64_t number) : context_(context), number_(number) {}

    /// `as_staff`: with the administrator's token, if the shop has one.
    boost::asio::awaitable<Result> request(HostId frontend, http::Request request, bool as_staff = true);
    /// If the last request has succeeded, calls `read` with a frontend other than its server. `read` must
    /// record an answer that shows the change. Does nothing without Scenario::all_routes.
    boost::asio::awaitable<void> read_back(std::function<boost::asio::awaitable<void>(HostId)> read);
    boost::asio::awaitable<void> pause(sim::DurationRange duration);

    std::int64_t random_number(std::int64_t min, std::int64_t max);
    Lines random_lines();
    HostId random_frontend();
    /// Sometimes one of ClientContext::replicas.
    std::optional<HostId> maybe_replica(cluster::Role role);
    std::uint64_t random_item();
    verify::Instant now() const { return context_.schedule.now().time_since_epoch().count(); }

    ClientContext& context_;
    std::uint64_t number_;
    std::uint64_t keys_ = 0;                                  ///< used by this client
    std::optional<std::pair<HostId, SentRequest>> succeeded_; ///< the last request, and its server
};

class Client : protected Caller {
public:
    Client(ClientContext& context, std::uint64_t number) : Caller(context, number) {}

    /// Performs operations until `stopped`.
    boost::asio::awaitable<void> run(const bool& stopped);
    /// Reads all books, orders and entries through one frontend.
    boost::asio::awaitable<void> read_everything(HostId frontend);
    /// Imports one batch of nearly the largest size, and then 3 MB as `bookstorectl` does.
    boost::asio::awaitable<void> import_much();
    /// Lets `frontend` cache a book, changes the book during its pause, and reads it there afterwards.
    boost::asio::awaitable<void> change_during_pause(HostId frontend);
    boost::asio::awaitable<void> look_up(HostId frontend, std::uint64_t item);

protected:
    boost::asio::awaitable<void> restock(std::uint64_t item, std::int64_t copies);
    /// Counts so few copies that orders may have to wait.
    boost::asio::awaitable<void> lose_copies(std::uint64_t item);
    boost::asio::awaitable<void> read_books_back();

private:
    struct ShownBook {
        verify::Read read;
        std::uint64_t version = 0; ///< change number
    };

    boost::asio::awaitable<void> random_operation();
    boost::asio::awaitable<void> random_read();

    boost::asio::awaitable<void> buy();
    boost::asio::awaitable<bool> attempt_purchase(std::string key, Lines lines);
    verify::Buy::Outcome outcome_of(const http::Response& response, verify::Buy& buy, const Lines& lines);
    verify::Buy::Outcome outcome_of_conflict(const http::Response& response, verify::Buy& buy);
    verify::Buy::Outcome outcome_of_unknown_item(const verify::Buy& buy, const Lines& lines);
    void record_order(const http::Response& response, verify::Buy& buy, const Lines& lines);

    boost::asio::awaitable<void> search_topic(HostId frontend);
    boost::asio::awaitable<void> search_title(HostId frontend);
    boost::asio::awaitable<void> list_books(HostId frontend);
    /// Several ids, ISBNs, words of corrections, filters and sorted pages. The history has the books that
    /// they show; the journal tells which ones they must show.
    boost::asio::awaitable<void> select_books(HostId frontend);
    /// Fails when a topic is missing whose first book was added before.
    boost::asio::awaitable<void> list_topics(HostId frontend);
    /// `expected`: books that the response must contain, unless they were corrected.
    boost::asio::awaitable<void> read(HostId frontend, std::string path, http::Headers query,
                                      std::set<std::uint64_t> expected);
    boost::asio::awaitable<void> look_up_order(HostId frontend, std::uint64_t order);
    /// Sends the parameters in `wanted`. Returns `next`, or `after` when the read has failed.
    boost::asio::awaitable<std::uint64_t> read_journal(HostId frontend, JournalRead wanted);
    boost::asio::awaitable<void> follow_journal(HostId frontend);
    void record_read(verify::Instant call, const http::Request& request,
                     std::optional<boost::json::object> answer);
    std::vector<ShownBook> parse_books(const http::Response& response, const boost::json::object& body);
    std::set<std::uint64_t> existing(const std::function<bool(std::uint64_t, const std::string&)>& filter);

    // The staff: staff.cpp.
    boost::asio::awaitable<void> update_book();
    boost::asio::awaitable<void> add_book();
    boost::asio::awaitable<void> random_correction();
    SentChange random_edit();
    SentChange random_stock_change();
    SentChange random_import(const std::string& key);
    SentChange random_quantities(const std::string& key);
    std::string new_description();
    boost::asio::awaitable<void> correct(SentChange change);
    /// Retries until there is an outcome, at most Scenario::attempts_max times, and records `change`. Returns
    /// the books of the answer.
    boost::asio::awaitable<std::vector<ShownBook>> send_change(SentChange& change);
    std::string new_change_key();

    const char* random_of(const auto& pool) { return pool.at(context_.random.below(pool.size())); }
    std::uint64_t random_order();
    std::optional<std::int64_t> random_total(const Lines& lines);
    void record(verify::Instant call, bool answered, decltype(verify::Operation::what) what);

    std::uint64_t cursor_ = 0;          ///< in the journal
    std::optional<SentChange> undoing_; ///< of this client's last import; not sent yet
};

http::Request make_request(http::Verb verb, std::string path, http::Headers query = {},
                           std::string body = {});

/// Compares items and quantities only.
bool same_lines(const std::vector<verify::BuyLine>& a, const std::vector<verify::BuyLine>& b);

} // namespace bookstore::shopsim
