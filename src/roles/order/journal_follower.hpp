#pragma once

/// \file
/// A reader of the journal with a replicated cursor, run by the order group's leader: mail, a webhook's
/// endpoint, or refunds. Each entry is handled at least once and in order.

#include "roles/order/services.hpp"

namespace bookstore::roles::order {

/// Thread: the loop. A follower that is stuck delays no other.
class JournalFollower final : public Service {
public:
    struct Options {
        std::string name; ///< of its cursor, and in logs and metrics; it has no secret
        /// Where it begins when it has no cursor: after this entry.
        std::function<shop::EntryNumber()> first_cursor;
        /// Whether handle() is called for an entry. The cursor passes the others.
        std::function<bool(const shop::Entry& entry)> wants;
        /// Returns the reason when the entry has to be handled again, after a pause that grows.
        std::function<boost::asio::awaitable<std::optional<std::string>>(shop::Entry entry,
                                                                         base::TimePoint deadline)>
            handle;
        /// When it has no cursor, it also leaves out the entries from before this process started.
        bool only_new = false;
        /// Of the work that handle() has only queued, for stuck_gauge(). It outlives the follower.
        const Backoff* queued = nullptr;
    };

    static constexpr base::Duration handle_time = base::seconds(30); ///< for one attempt
    /// The cursor is stored after each handled entry, and otherwise after this many.
    static constexpr std::uint64_t passed_entries_max = 10'000;

    JournalFollower(const ServiceContext& context, Options options);
    ~JournalFollower() override;

    void start() override;
    void stop() override;
    std::vector<std::string> stuck() const override;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::roles::order
