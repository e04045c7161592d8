#pragma once

/// \file
/// The contents of a CatalogState, for the rules that change them.

#include "shop/inventory.hpp"
#include "shop/remembered_outcomes.hpp"
#include "shop/sales.hpp"

namespace bookstore::shop {

struct Catalog {
    explicit Catalog(InventoryObserver* observer) : inventory(tables, shop, observer) {}

    bool is_open() const { return shop.open != ShopRow::Open::no; }
    bool is_waiting() const { return shop.open == ShopRow::Open::waiting; }

    /// Limits of remembered outcomes: see CatalogState::memory_max().
    std::uint64_t memory_max() const { return shop.memory == 0 ? 1u << 30 : shop.memory; }
    std::uint64_t refusals_bytes_max() const { return memory_max() / 16; }
    std::uint64_t changes_bytes_max() const { return memory_max() / 8; }

    record::Tables tables;
    ShopRow shop;
    record::Numbers<ShopRow> shop_rows{tables, {shop_table, "shop"}, shop};
    Inventory inventory;
    Sales sales{tables, shop};
    RememberedOutcomes outcomes{tables, shop};
};

CatalogOutcome apply_command(Catalog& catalog, const CatalogCommand& command);

} // namespace bookstore::shop
