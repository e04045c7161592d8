#pragma once
/// \file
/// The lines with which --log-level=debug follows a request through the tiers. At other levels each function
/// returns at once. No line has a key, a token or a customer's data.

#include <bookstore/platform/rpc/detour.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/shop/journal.hpp>

namespace bookstore::roles {

/// `tags` say which books a cached answer or a write concerns.
void log_cache_hit(std::span<const Tag> tags);
void log_cache_miss(const Query& query, unsigned replica);
void log_invalidation(const Invalidation& message);
void log_query(const Query& query, const base::result<QueryAnswer>& answer);
/// `replica`: the order server that a frontend has chosen.
void log_purchase(const Purchase& purchase, const base::result<PurchaseAnswer>& answer, base::Duration took,
                  std::optional<unsigned> replica = {});
/// Skips the entries up to `logged`, and advances it.
void log_entries(const shop::JournalPage& page, shop::EntryNumber& logged);

/// A frontend's other calls for a client, and the same calls at the servers that answer them.
void log_call(rpc::Method called, unsigned order_replica);
void log_served_calls(rpc::Detour& transport);

/// As the log and the metrics name them.
inline constexpr std::array<std::string_view, 9> purchase_results{
    "bought",        "out_of_stock", "unknown_item", "key_reused", "repeated",
    "total_changed", "needs_day",    "unknown",      "refused"};
/// An index of `purchase_results`.
std::size_t purchase_result(const base::result<PurchaseAnswer>& answer);

} // namespace bookstore::roles
