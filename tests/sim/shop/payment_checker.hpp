#pragma once

/// \file
/// Checks a shop with a checkout: its journal against the requests, its answers against the journal, and its
/// money against Stripe's.

#include "sim/shop/journal_checker.hpp"
#include "sim/shop/stripe.hpp"

namespace bookstore::shopsim {

/// Returns the first thing that a quiet shop has yet to do: release an expired reservation, cancel an unpaid
/// order, or bring its payments and refunds into line with Stripe's.
std::optional<std::string> find_unsettled(const Ledger& ledger, const SimStripe& stripe,
                                          const Observations& seen, base::WallTime now);

/// Each entry must follow from a request or from a deadline, at the total that the customer accepted. Throws
/// sim::Failure.
void check_decisions(const Entries& entries, const Ledger& ledger, const SimStripe& stripe,
                     const Observations& seen);

/// No answer may show personal data that was corrected or erased before its request, or that of another
/// customer. Throws sim::Failure. In customer_checker.cpp.
void check_customers(const Ledger& ledger, const Observations& seen);

/// The answers to Observations::exchanges, for check_books(). They refer to all arguments. In
/// checkout_answers.cpp.
std::vector<Claim> claims_of(const Ledger& ledger, const SimStripe& stripe, const Observations& seen);

/// Checks that the copies on each shelf go to the open orders in the order of their numbers, and that
/// deliveries, counts and their corrections leave the real number there. The journal has no gap. In
/// shelves.cpp.
void check_shelves(const Entries& entries, const Ledger& ledger, const Observations& seen,
                   const std::vector<shop::StoredBook>& books);

/// For a settled shop that has begun at feature level 14. In embargoes.cpp.
void check_embargoes(const Entries& entries, const Ledger& ledger, const Observations& seen);

} // namespace bookstore::shopsim
