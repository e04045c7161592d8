#pragma once

/// \file
/// The catalog leader gives the journal to the order group, and learns from that group's cursor whether the
/// catalog has lost entries (docs/design/purchase.md).

#include <optional>

#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/protocol.hpp>

#include "roles/group/group_member.hpp"

namespace bookstore::roles::catalog {

/// Thread: the loop. References outlive this, and this its executor's handlers.
class JournalSource {
public:
    /// A call waits this long for an entry.
    static constexpr base::Duration idle_time = base::milliseconds(250);
    /// Entries gather this long unless somebody reads: each page costs every order replica a sync, which
    /// would delay the syncs of purchases.
    static constexpr base::Duration gather_time = base::milliseconds(50);

    /// A catalog that has lost entries skips more terms than the lost ones can have had.
    static constexpr std::uint64_t terms_skipped = 1'000'000;

    /// `on_compared` runs when a new leader has checked the order group's cursor, and so begins to admit the
    /// commands that it has refused until then.
    JournalSource(const NodeContext& context, CatalogReplica& replica, std::function<void()> on_compared);

    /// Whether the leader may decide `command` now. Until the order group has named a cursor that the catalog
    /// has, nothing is sold. Other changes wait only for the time of an election: they need no order server.
    bool admits(std::string_view command);

    /// Answers method::fetch_journal. An answer on which the follower would do more than copy entries, and
    /// the answer to a reader, are linearizable.
    boost::asio::awaitable<base::result<FetchJournalAnswer>> answer(FetchJournal request,
                                                                    base::TimePoint deadline);

private:
    /// The order group has entries that this replica's state lacks.
    bool is_behind(const shop::Cursor& orders) const;
    /// Makes the catalog wait for the order group's entries, as after `recover`.
    boost::asio::awaitable<void> stop_selling(shop::Cursor orders, base::TimePoint deadline);
    boost::asio::awaitable<void> wait_for_entries(shop::Cursor after, base::TimePoint deadline);
    boost::asio::awaitable<base::result<FetchJournalAnswer>> read(shop::EntryNumber after,
                                                                  base::TimePoint deadline);
    FetchJournalAnswer status() const;

    NodeContext context_;
    base::Scheduler& scheduler_;
    CatalogReplica& replica_;
    std::function<void()> on_compared_;
    prometheus::Counter& found_behind_;
    std::uint64_t compared_term_ = 0; ///< in which the order group was not ahead
    std::uint64_t waiting_term_ = 0;  ///< of `changes_wait_until_`
    base::TimePoint changes_wait_until_{};
    std::uint64_t skipped_to_ = 0;                ///< the term, while stop_selling() has not finished
    shop::EntryNumber awaited_{};                 ///< the highest entry that a reader waits for
    std::optional<net::Promise<bool>> gathering_; ///< ends the wait of the latest call
};

} // namespace bookstore::roles::catalog
