#pragma once

/// \file
/// A state machine whose whole state is in tables (table.hpp).

#include <vector>

#include <bookstore/platform/base/state_machine.hpp>

namespace bookstore::record {

class AnyTable;

/// The tables of a machine, by their index.
using Tables = std::vector<AnyTable*>;

std::vector<base::Table> layouts_of(const Tables& tables);

class Machine : public base::StateMachine {
public:
    base::RowChanges take_changes() final;
    std::size_t changed_rows() const final;
    void changes_stored() final;
    void load(std::uint8_t table, const base::Row& row) final;
    std::uint64_t digest() const final;

    /// The same sum, recomputed from the rows in memory.
    std::uint64_t recompute_digest() const;
    /// The selected rows that the store perhaps does not have yet, by key.
    std::vector<base::Row> not_stored(const base::Selection& selection) const;

private:
    virtual const Tables& contents() const = 0;
};

} // namespace bookstore::record
