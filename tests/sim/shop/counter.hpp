#pragma once

/// \file
/// Shops whose clerks sell at the counter and order from suppliers. A clerk repeats each request until it is
/// answered, and has one book alone, so it knows what each answer must say.

#include "sim/shop/client.hpp"
#include "sim/shop/ledger.hpp"

namespace bookstore::shopsim {

inline constexpr std::uint64_t clerk_count = 4;

/// Whether the shop of this seed has clerks, unless an option asks for another kind of shop.
constexpr bool is_counter_seed(std::uint64_t seed) {
    return seed % 20 == 16;
}

/// `number` is from 1 to `clerk_count`.
boost::asio::awaitable<void> run_clerk(ClientContext& context, std::uint64_t number, const bool& stopped);
/// Compares the ledger and the shelves with the clerks' notes, once they have stopped.
boost::asio::awaitable<void> close_till(ClientContext& context);

/// A sale happens whole, and once for its key. No gift card is overdrawn. Throws sim::Failure.
/// `may_lack_level`: the shop began at the previous feature level.
void check_sales(const Entries& entries, const Observations& seen, bool may_lack_level);

} // namespace bookstore::shopsim
