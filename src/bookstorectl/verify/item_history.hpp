#pragma once
/// \file
/// The history of a single item, in terms of the sequential model: which states an operation can start from,
/// and which state it leads to.
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/bookstorectl/verify/history.hpp>

namespace bookstore::verify {

constexpr Instant never = std::numeric_limits<Instant>::max();
constexpr std::size_t no_position = std::numeric_limits<std::size_t>::max();

/// The state of one item. None: the shop does not have it.
using State = std::optional<BookState>;

/// Precondition and effect of an operation on one item. Members that are not set do not matter.
struct Effect {
    bool needs_absent = false;
    bool adds = false; ///< with needs_absent: creates the item as `result`
    std::optional<std::int64_t> stock_min{}, stock_max{}, cost_is{};
    std::int64_t delta = 0;
    std::optional<std::int64_t> new_cost{};
    std::optional<BookState> result{}; ///< the item after the operation

    bool operator==(const Effect&) const = default;

    /// The state after the operation; none when it is impossible in `state`.
    std::optional<State> apply(const State& state) const;
    bool is_read_only() const { return !adds && delta == 0 && !new_cost; }
    /// True when it only adds or takes copies and reveals nothing. Two such operations can be swapped.
    bool only_moves_stock() const { return delta != 0 && !adds && !new_cost && !result && !stock_max; }

    /// The stock that it requires, from required_stock_min() to required_stock_max(), and the cost, if any.
    std::int64_t required_stock_min() const;
    std::int64_t required_stock_max() const;
    std::optional<std::int64_t> required_cost() const;
};

Effect add_effect(const BookState& book);

struct ItemOperation {
    Effect effect;
    Instant call = 0;
    Instant returned = never; ///< it took effect before, if at all
    bool certain = true;      ///< false: may have had no effect; `returned` is `never` then
    std::size_t origin = 0;   ///< position in the history; no_position when it stands for several operations
};

struct ItemHistory {
    Item item = 0;
    std::vector<ItemOperation> operations;
    std::size_t folded = 0; ///< the first operation stands for so many; 0: for itself
};

/// The same items and quantities, whatever their costs.
bool have_same_copies(const std::vector<BuyLine>& a, const std::vector<BuyLine>& b);

/// All attempts of one purchase.
struct Purchase {
    Instant call = never;     ///< of the first attempt that may have had an effect
    Instant returned = never; ///< of the first answer that tells the outcome
    std::size_t origin = 0;   ///< the attempt with that answer, else the first one
    Buy buy;                  ///< of `origin`: bought, out_of_stock, unknown_item or unknown
};

/// By key. Ignores attempts that certainly had no effect, and purchases without others. Appends a description
/// of each key with contradictory answers to `problems`.
std::map<std::string_view, Purchase> merge_attempts(const History& history,
                                                    std::vector<std::string>& problems);

/// One history for each item, ordered by item. `problems`: as above.
std::vector<ItemHistory> split_by_item(const History& history, std::vector<std::string>& problems);

} // namespace bookstore::verify
