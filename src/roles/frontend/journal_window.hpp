#pragma once
/// \file
/// The latest entries of the journal, from which a frontend answers the readers that wait.
#include <cstddef>
#include <deque>

#include <bookstore/roles/protocol.hpp>

namespace bookstore::roles::frontend {

/// Has every entry after some number, up to last(). Pure.
class JournalWindow {
public:
    /// Beyond these the oldest entries are dropped.
    static constexpr std::size_t entries_max = 4'096;
    static constexpr std::size_t bytes_max = 4u << 20;

    /// Begins empty, behind the entry `last`.
    explicit JournalWindow(shop::EntryNumber last) : after_(last) {}

    shop::EntryNumber last() const { return entries_.empty() ? after_ : entries_.back().number; }
    bool covers(shop::EntryNumber after) const { return after_ <= after && after <= last(); }

    /// `entry` is the first one after last() that a replica has. False: it is a shop.restored that continues
    /// another history, so the window is wrong.
    [[nodiscard]] bool append(const ShownEntry& entry);

    /// What a replica would answer whose journal ends at last(). The window covers `wanted.after`.
    ReadJournalAnswer read(const ReadJournal& wanted) const;

private:
    shop::EntryNumber after_; ///< the number before the first entry
    std::deque<ShownEntry> entries_;
    std::size_t bytes_ = 0; ///< of their JSON
};

} // namespace bookstore::roles::frontend
