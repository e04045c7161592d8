#pragma once

/// \file
/// Checks the journal of a quiet shop against its orders, its books and what the clients saw.

#include <bookstore/shop/catalog_state.hpp>

#include "sim/shop/observations.hpp"
#include "support/memory_state.hpp"

namespace bookstore::shopsim {

/// `orders` is the stored state of an order replica. Throws sim::Failure when a promise is broken.
void check_journal(const shop::CatalogState& catalog, test::StateDisk& orders, const Observations& seen);

} // namespace bookstore::shopsim
