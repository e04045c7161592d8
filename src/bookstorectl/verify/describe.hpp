#pragma once
/// \file
/// Operations and counter-examples in words.
#include <string>

#include <bookstore/bookstorectl/verify/history.hpp>

#include "bookstorectl/verify/item_history.hpp"
#include "bookstorectl/verify/search.hpp"

namespace bookstore::verify {

/// "client 3 bought 2 of item 1 at 100 each, key k-1, order 17  [12.300 ms .. 15.220 ms]". Times count from
/// the call of the history's first operation.
std::string describe(const History& history, std::size_t position);

/// "stock 5 at 100", "absent"
std::string describe(const State& state);

/// "2 of item 1 at 100, 1 of item 3 at 200"
std::string describe(const std::vector<BuyLine>& lines, bool with_costs);

/// "buy 2 at 100: order 17": the part of the operation that concerns `item`.
std::string label(const Operation& operation, Item item);

/// Why the operations on `item` cannot be linearized, in a few lines.
std::string explain(const History& history, const ItemHistory& item, const SearchResult& failed);

} // namespace bookstore::verify
