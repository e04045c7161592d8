#pragma once

/// \file
/// The fields of a book that only the staff sees: those of supply, and those of goods.

#include <string_view>

namespace bookstore::shop {

constexpr bool is_supply_field(std::string_view name) {
    return name == "supplier" || name == "minimum" || name == "on_order" || name == "purchase_price";
}

/// Whether only a catalogue may set the field. In a supplier's file, its name means something else.
constexpr bool is_catalogue_field(std::string_view name) {
    return is_supply_field(name) || name == "counter_only" || name == "untracked";
}

} // namespace bookstore::shop
