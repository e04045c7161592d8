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
    };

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
