#pragma once

/// \file
/// The order group's leader copies the catalog's journal into its group, and makes the two groups agree after
/// a restore or a recovery. docs/design/purchase.md explains the protocol, tests/model/journal.pml
/// checks it.

#include <bookstore/platform/base/log.hpp>

#include "roles/group/leader_task.hpp"
#include "roles/link/order_numbers.hpp"

namespace bookstore::roles::order {

/// Thread: the loop. Every member of the group has one; it acts while its replica leads.
class JournalCopier {
public:
    /// References outlive this, and this its executor's handlers.
    JournalCopier(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog);

    void start() { task_.start(); }
    void stop() { task_.stop(); }

private:
    boost::asio::awaitable<void> run();
    /// Proposes the next shop::SwitchRules, if one is due.
    boost::asio::awaitable<void> set_rules(std::uint64_t level, bool catalog_waits);

    // These return false when something failed or nothing is left to do. The copier pauses then.
    boost::asio::awaitable<bool> step();
    /// Gives both groups the same shop id, unless they are known to have it.
    boost::asio::awaitable<bool> share_shop_id();
    /// Copies the page, confirms the stored entries, and lets the catalog open more books.
    boost::asio::awaitable<bool> keep_up(FetchJournalAnswer catalog);
    boost::asio::awaitable<bool> start_journal(FetchJournalAnswer catalog);
    boost::asio::awaitable<bool> close_gap(FetchJournalAnswer catalog);
    boost::asio::awaitable<bool> follow(shop::JournalPage page);
    boost::asio::awaitable<bool> record_orders(std::vector<std::string> entries);
    boost::asio::awaitable<bool> propose(shop::EncodedCommand command);

    /// Gives the catalog the next entries that it lacks. not_found: the group's journal does not continue the
    /// catalog's.
    boost::asio::awaitable<base::result<void>> hand_over(shop::Cursor after);
    /// Returns the number of the entry shop.restored; 0: failed.
    boost::asio::awaitable<shop::EntryNumber> resume(FetchJournalAnswer catalog);

    /// Tells the log and a metric if the group lacks entries that it has `confirmed` to the catalog.
    boost::asio::awaitable<void> note_loss(shop::Cursor confirmed);
    /// Logs a failure that may last, and makes the next pause longer.
    void report(const std::string& reason);
    bool active() const { return task_.active(); }
    base::TimePoint deadline() const { return numbers_.deadline(); }

    NodeContext context_;
    OrderReplica& replica_;
    cluster::LeaderClient& catalog_;
    OrderNumbers numbers_;
    base::Duration pause_; ///< before the next run
    prometheus::Counter& found_behind_;
    bool is_behind_ = false; ///< and that has been reported
    base::LogLimit log_limit_{};
    std::uint64_t applied_term_ = 0; ///< this leader has applied all entries before this term
    bool shares_shop_id_ = false;
    std::uint64_t rules_level_ = 0;             ///< of the last shop::SwitchRules
    std::optional<shop::OrderNumber> recalled_; ///< the catalog wants the open orders after this one
    shop::Cursor cursor_;                       ///< of the group, when the step began
    base::TimePoint next_confirmation_{};
    LeaderTask task_;
};

} // namespace bookstore::roles::order
