#pragma once
/// \file
/// Decides whether the operations on one item can be linearized: put in an order that agrees with real time
/// and that the sequential model allows.
#include <cstdint>
#include <optional>
#include <vector>

#include <bookstore/bookstorectl/verify/check.hpp>

#include "bookstorectl/verify/item_history.hpp"

namespace bookstore::verify {

/// Positions are those in ItemHistory::operations.
struct SearchResult {
    Result result = Result::correct;
    std::uint64_t configurations = 0; ///< visited

    // Of a violation:
    std::size_t misfit = 0;          ///< the operation that fits nowhere
    std::vector<std::size_t> prefix; ///< a longest sequence without it, in order
    std::vector<std::size_t> open;   ///< called before the misfit returned, and not in `prefix`
    std::vector<State> states;       ///< in which the misfit was tried; a few
};

SearchResult search(const ItemHistory& item, std::uint64_t configurations_max);

/// A smaller history that still cannot be linearized.
struct Shrunk {
    ItemHistory item;
    SearchResult failed;
};

/// `failed`: the violation that search() found in `item`. Bounded in effort; returns `item` itself when it
/// cannot be reduced.
///
/// Each step keeps this rule: if the whole history could be linearized, so could the rest. Operations that
/// return after the misfit count as not returned. Reads can be left out, because they change nothing for the
/// others. The beginning is replaced by one operation that creates the state it led to. Other changes stay:
/// without them a correct history could look wrong.
Shrunk shrink(const ItemHistory& item, const SearchResult& failed);

/// `item` with all operations that returned by `until` replaced by a single one (ItemHistory::folded), and
/// without the reads that were pending then. None when the state at that time is not certain.
std::optional<ItemHistory> fold(const ItemHistory& item, Instant until);

} // namespace bookstore::verify
