#pragma once
/// \file
/// Checks whether a correct shop could have produced a history.
///
/// Linearizability is local (Herlihy and Wing, "Linearizability: a correctness condition for concurrent
/// objects", 1990): a history is linearizable if the history of each object is. So the checker decides item
/// by item. An order with several lines is checked for each of its items alone; that the lines belong
/// together is checked against the order book.
///
/// The search is that of Wing and Gong ("Testing and verifying concurrent objects", 1993) with Lowe's two
/// improvements ("Testing for linearizability", 2017): it remembers configurations that it has visited, and
/// places an operation only when the return of another one requires it.
///
/// Deterministic. Thread: any; calls are independent.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/bookstorectl/verify/history.hpp>

namespace bookstore::verify {

enum class Result {
    correct,
    violation,
    undecided, ///< the limit on work was reached before a violation was found
};

struct CheckLimits {
    /// For each item. One million take about a second and 100 MB. The search also ends after 100 times as
    /// many comparisons between configurations.
    std::uint64_t configurations_max = 5'000'000;
    std::size_t findings_max = 20; ///< further ones are only counted
};

/// Why the operations on one item cannot be linearized, reduced as far as a bounded effort allows. Numbers
/// are positions in the checked history. Of several attempts of one purchase, the position is that of the
/// attempt whose answer counts.
struct CounterExample {
    /// The item's state when the first of these operations began, after operations that are left out.
    struct Start {
        BookState shown;
        std::size_t operations = 0;
    };

    Item item = 0;
    std::optional<Start> start;
    std::vector<std::size_t> prefix; ///< a longest sequence that can be linearized, in that order
    std::size_t misfit = 0;          ///< the operation that fits nowhere
    std::vector<std::size_t> open;   ///< called before the misfit returned, and not in the prefix
};

/// Behaviour that no correct shop has.
struct Finding {
    std::string text; ///< a few lines
    std::optional<CounterExample> counter_example{};
};

struct Report {
    Result result = Result::correct;
    std::vector<Finding> findings;
    std::size_t findings_not_shown = 0;
    std::vector<Item> undecided_items;

    std::size_t operations = 0;
    std::size_t items = 0;
    std::uint64_t configurations = 0; ///< visited by the search, over all items
};

/// Checks each item's history for linearizability, and that
///  - all answers to one key agree,
///  - one key has one order number, and one number one key,
///  - an order that was answered before another was requested has the smaller number,
///  - an order that was answered can be read ever after, under its key.
/// `book` must have been read when the shop was quiet after the history. With it, unknown purchases are
/// resolved first, and the book must have the numbers 1 to n without gaps, no key twice, and every answered
/// order with the lines and costs of the answer.
Report check(const History& history, const std::optional<OrderBook>& book = std::nullopt,
             const CheckLimits& limits = {});

/// Replaces unknown purchases by what the book says: those in it took effect (bought, no return), the others
/// did not (refused). Purchases of which another attempt was answered with out_of_stock or unknown_item stay
/// unknown: the shop remembers a refusal, which may be as old as the first attempt.
History resolve(History history, const OrderBook& book);

/// A self-contained SVG document, without scripts, of the report's first counter-example: a lane for each
/// client, a bar for each operation from its call to its return, numbered in the order that explains them;
/// the operation that fits nowhere is marked. Calls and returns are in order of time, at equal distances. The
/// findings follow as text; without a counter-example there is only text. `history`: the one that was
/// checked; when an order book was given, the result of resolve().
std::string draw(const History& history, const Report& report);

} // namespace bookstore::verify
