#pragma once

/// \file
/// The catalog leader gives the journal to the order group (docs/architecture/journal.md).

#include <optional>

#include <bookstore/net/promise.hpp>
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
    static constexpr base::Duration gather_time = base::milliseconds(20);

    JournalSource(base::Scheduler& scheduler, CatalogReplica& replica)
        : scheduler_(scheduler), replica_(replica) {}

    /// Answers method::fetch_journal. An answer on which the follower would do more than copy entries, and
    /// the answer to a reader, are linearizable.
    boost::asio::awaitable<base::result<FetchJournalAnswer>> answer(FetchJournal request,
                                                                    base::TimePoint deadline);

private:
    boost::asio::awaitable<void> wait_for_entries(shop::Cursor after, base::TimePoint deadline);
    boost::asio::awaitable<base::result<FetchJournalAnswer>> read(shop::EntryNumber after,
                                                                  base::TimePoint deadline);
    FetchJournalAnswer status() const;

    base::Scheduler& scheduler_;
    CatalogReplica& replica_;
    shop::EntryNumber awaited_{};                 ///< the highest entry that a reader waits for
    std::optional<net::Promise<bool>> gathering_; ///< ends the wait of the latest call
};

} // namespace bookstore::roles::catalog
