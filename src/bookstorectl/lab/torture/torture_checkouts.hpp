#pragma once
/// \file
/// The checkouts of `torture` and of the fault drills. Each customer takes one order at a time through its
/// steps, and repeats each request until it is answered. So the customer knows the only right answer to every
/// read. The expected values use none of the shop's own rules.
#include <memory>
#include <optional>

#include <boost/json/object.hpp>

#include "bookstorectl/lab/torture/torture_clients.hpp"

namespace bookstore::ctl::torture {

/// Loop thread only. Wrong answers go to the recorder of `load`, which outlives it.
class Checkouts {
public:
    /// Each customer has one unpaid order at most, and a shop allows a client 20 by default.
    static constexpr std::int64_t customers_max = 16;

    explicit Checkouts(Load& load);
    ~Checkouts();

    /// Reads what the shop offers, and adds books. Checkouts cause mail, so without `wanted` there are
    /// customers only in a shop with the stand-in for Stripe. Throws CommandFailed when wanted customers
    /// cannot pay.
    boost::asio::awaitable<void> prepare(std::optional<std::size_t> wanted, std::uint64_t seed);
    std::size_t customers() const { return customers_.size(); }

    /// When the load stops, each task finishes its order, and reads all its orders and their journal entries.
    void start(TaskGroup& tasks);
    /// After the tasks: checks the stock of the book that all customers buy.
    boost::asio::awaitable<void> check();

    /// The number of answered steps of each kind.
    boost::json::object steps() const;
    /// Why a customer could not go on, although no answer was wrong. Empty: none.
    const std::string& trouble() const;

private:
    struct Shared;
    class Session;
    class Customer;

    boost::asio::awaitable<void> find_stand_in();
    boost::asio::awaitable<std::int64_t> add_book(std::size_t index, std::int64_t cost);

    std::unique_ptr<Shared> shared_;
    std::vector<std::unique_ptr<Customer>> customers_;
};

} // namespace bookstore::ctl::torture
