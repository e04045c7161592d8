#pragma once
/// \file
/// A history: what clients of a shop asked and saw, and when. The input of the checker (check.hpp).
///
/// A history begins with an empty shop. Books that existed before are recorded as adds that returned before
/// every other call.
///
/// As text a history is JSON Lines, one operation per line:
///
///   {"client":3,"call":100,"return":250,"op":"buy","key":"k-1","lines":[{"item":1,"quantity":1,"cost":100}],
///    "outcome":"bought","order":17}
///
///   "return" is null when no answer came that tells the outcome; the outcome is "unknown" then.
///
///   buy     key, lines, outcome: bought (order; a cost in every line), out_of_stock ("short":
///           [{"item":1,"stock":0}]), unknown_item, refused, unknown
///   read    item, stock, cost, version, source; or item, "absent": true
///   update  item, delta, cost, outcome: done (stock: after the update), refused, unknown_item, unknown.
///           An update of the stock alone gives the cost after it as "cost_after"
///   add     item (may be missing when unknown), stock, cost, outcome: done, unknown
///   order   order, found, key
///
/// An order book has one order per line:
/// {"order":17,"key":"k-1","lines":[{"item":1,"quantity":1,"cost":100}]}. Unknown members are ignored in
/// both, so an answer of the shop can be stored as it came.
#include <cstdint>
#include <istream>
#include <optional>
#include <ostream>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

namespace bookstore::verify {

/// Nanoseconds on the monotonic clock of the process that recorded the history.
using Instant = std::int64_t;
using Item = std::uint64_t;

/// The part of a book that changes.
struct BookState {
    std::int64_t stock = 0;
    std::int64_t cost = 0;

    bool operator==(const BookState&) const = default;
};

struct BuyLine {
    Item item = 0;
    std::int64_t quantity = 1;
    std::int64_t cost = 0; ///< of one copy; known when it was bought

    bool operator==(const BuyLine&) const = default;
};

/// An item that an order was refused for, and its stock.
struct Shortage {
    Item item = 0;
    std::int64_t stock = 0;

    bool operator==(const Shortage&) const = default;
};

/// One attempt of a purchase. All attempts of one purchase have the same key.
struct Buy {
    enum class Outcome {
        bought,       ///< without a return: took effect at an unknown time
        out_of_stock, ///< the shop remembers this refusal under the key
        unknown_item,
        refused, ///< this attempt certainly had no effect
        unknown, ///< may have taken effect, or may still do so
    };

    std::string key;
    std::vector<BuyLine> lines;
    Outcome outcome = Outcome::unknown;
    std::uint64_t order = 0;           ///< bought: its number; 0 when the answer did not name it
    std::vector<Shortage> shortages{}; ///< out_of_stock: those that the answer named

    bool operator==(const Buy&) const = default;
};

/// One book in an answer. An answer with several books is recorded as several reads.
struct Read {
    Item item = 0;
    std::optional<BookState> shown{}; ///< none: the shop had no such book
    std::uint64_t version = 0;        ///< 0: not named
    std::string source{};             ///< "cache", "replica 2"; only for reports

    bool operator==(const Read&) const = default;
};

struct Update {
    enum class Outcome { done, refused, unknown_item, unknown };

    Item item = 0;
    std::optional<std::int64_t> delta{}; ///< change of the stock
    std::optional<std::int64_t> cost{};  ///< the new cost
    Outcome outcome = Outcome::unknown;
    std::optional<BookState> after{}; ///< done: the book after the update, if the answer had it

    bool operator==(const Update&) const = default;
};

struct Add {
    enum class Outcome { done, unknown };

    Item item = 0; ///< 0: unknown, because the shop assigns numbers and no answer came
    BookState shown{};
    Outcome outcome = Outcome::unknown;

    bool operator==(const Add&) const = default;
};

/// GET of an order.
struct ReadOrder {
    std::uint64_t order = 0;
    bool found = false;
    std::string key{}; ///< of the order found

    bool operator==(const ReadOrder&) const = default;
};

struct Operation {
    std::uint64_t client = 0;
    Instant call = 0;
    std::optional<Instant> returned{}; ///< none: no answer that tells the outcome
    std::variant<Buy, Read, Update, Add, ReadOrder> what{};

    bool operator==(const Operation&) const = default;
};

/// In any order.
using History = std::vector<Operation>;

/// An order as the order book has it.
struct BookedOrder {
    std::uint64_t number = 0;
    std::string key;
    std::vector<BuyLine> lines;

    bool operator==(const BookedOrder&) const = default;
};

/// All orders of a shop, in any order.
using OrderBook = std::vector<BookedOrder>;

/// Invalid input: "line 17: ...", with the problem and the allowed values.
class ParseError : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

constexpr std::size_t line_bytes_max = 64u << 10;
constexpr std::size_t operations_max = 10'000'000;

/// Read line by line, so the text is never in memory as a whole. Empty lines are skipped. Throw ParseError.
History read_history(std::istream& in);
OrderBook read_orders(std::istream& in);

void write(std::ostream& out, const Operation& operation); ///< one line
void write(std::ostream& out, const History& history);
void write(std::ostream& out, const BookedOrder& order); ///< one line

} // namespace bookstore::verify
