#pragma once

/// \file
/// Reads of the journal at an order replica, and the wait that makes every read there linearizable.

#include "roles/group/group_member.hpp"

namespace bookstore::roles::order {

/// Asks the catalog's leader for the state of its journal, and for the page behind `after` if that is given.
boost::asio::awaitable<base::result<FetchJournalAnswer>>
fetch_journal(cluster::LeaderClient& catalog, std::optional<shop::Cursor> after, base::TimePoint deadline);

/// Whether `entry` comes directly after the entry `before`. If two stored ones do not, the disk has lost
/// rows.
bool is_next(const shop::Entry& entry, shop::EntryNumber before);

struct FoundEntries {
    std::vector<shop::StoredEntry> entries;
    bool more = false; ///< a limit has ended the list
};

/// The selected entries that this replica has applied. Fewer when they are large, but at least two.
boost::asio::awaitable<base::result<FoundEntries>>
read_entries(OrderReplica& replica, base::Selection selection, base::TimePoint deadline);

/// Thread: the loop. References outlive this, and this its executor's handlers.
class JournalReader {
public:
    JournalReader(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog)
        : context_(context), replica_(replica), catalog_(catalog) {}

    /// Completes when this replica has every order and entry that was answered before the call, and returns
    /// its version. not_ready while the catalog waits after a restore or a recovery.
    boost::asio::awaitable<base::result<std::uint64_t>> catch_up(base::TimePoint deadline);
    /// The same, and every correction and erasure of personal data, which the journal does not have.
    boost::asio::awaitable<base::result<std::uint64_t>> catch_up_with_customers(base::TimePoint deadline);

    /// Answers method::read_journal. Linearizable, unless it waits and finds an entry.
    boost::asio::awaitable<base::result<ReadJournalAnswer>> read(ReadJournal request,
                                                                 base::TimePoint deadline);

private:
    boost::asio::awaitable<base::result<std::uint64_t>> wait_for(shop::EntryNumber entry,
                                                                 base::TimePoint deadline);
    boost::asio::awaitable<base::result<ReadJournalAnswer>> select(ReadJournal request,
                                                                   base::TimePoint deadline);

    NodeContext context_;
    OrderReplica& replica_;
    cluster::LeaderClient& catalog_;
    bool opened_ = false; ///< the catalog has started its journal and opened the stock
};

} // namespace bookstore::roles::order
