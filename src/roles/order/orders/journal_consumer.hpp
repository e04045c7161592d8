#pragma once

/// \file
/// A reader of the journal with a replicated cursor, run by the order group's leader: mail, a webhook's
/// endpoint, or refunds. Each entry is handled at least once, and in order within its lane.

#include "roles/order/services.hpp"

namespace bookstore::roles::order {

struct JournalConsumer {
    static constexpr base::Duration handle_time = base::seconds(30); ///< for one attempt
    /// The cursor is stored at the end of a page with a handled entry, and meanwhile after this time.
    static constexpr base::Duration unstored_time_max = base::milliseconds(100);
    /// It is also stored after this many entries that were not handled.
    static constexpr std::uint64_t passed_entries_max = 10'000;
    /// When this many lanes wait for a retry, a failure in any other lane blocks all later entries.
    static constexpr std::size_t waiting_lanes_max = 100;
    static constexpr base::Duration lane_pause_max = std::chrono::minutes(30);

    std::string name; ///< of its cursor, and in logs and metrics; it has no secret
    /// Where it begins when it has no cursor: after this entry. Empty: after the entries from before this
    /// process started.
    std::function<shop::EntryNumber()> first_cursor = {};
    /// Whether handle() is called for an entry. The cursor passes the others.
    std::function<bool(const shop::Entry& entry)> wants;
    /// Returns the reason when the entry has to be handled again, after a pause that grows.
    std::function<boost::asio::awaitable<std::optional<std::string>>(shop::Entry entry,
                                                                     base::TimePoint deadline)>
        handle;
    /// Returns the entry's lane: a key for entries that must be handled in order. A failed entry blocks only
    /// the later entries of its lane, or all later entries if it has no lane. The cursor stays before the
    /// oldest waiting entry, so a new leader repeats all entries from there.
    std::function<std::string(const shop::Entry& entry)> lane = {};
    /// Commits what handle() has gathered, before the cursor passes those entries. Returns like handle().
    std::function<boost::asio::awaitable<std::optional<std::string>>(base::TimePoint deadline)> commit = {};
    /// Of the work that handle() has only queued, for stuck_gauge(). It outlives the consumer.
    const Backoff* queued = nullptr;
};

/// A consumer that is stuck delays no other.
std::unique_ptr<Service> make_service(const ServiceContext& context, JournalConsumer consumer);

} // namespace bookstore::roles::order
