#pragma once
/// \file
/// GET /v1/journal: pages of the journal, and long polls for its next entries.
#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>

#include <boost/asio/awaitable.hpp>

#include <bookstore/protocol/protocol.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/replica_selector.hpp"

namespace bookstore::roles::frontend {

struct JournalQuery {
    ReadJournal wanted;
    std::int64_t wait_seconds = 0;
    void read(http::Parameters& given);
};

/// The latest entries of the journal, from which a frontend answers the readers that wait. Has every entry
/// after some number, up to last(). Pure.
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

    /// Answers like a replica whose journal ends at last(). The window covers `wanted.after`.
    ReadJournalAnswer read(const ReadJournal& wanted) const;

private:
    shop::EntryNumber after_; ///< the number before the first entry
    std::deque<ShownEntry> entries_;
    std::size_t bytes_ = 0; ///< of their JSON
};

/// A request without `wait` is one linearizable read at an order replica. Requests with `wait` share one long
/// poll of the replicas, which fills a JournalWindow. They read at a replica only if the window does not
/// cover their `after`.
///
/// Thread: the loop. References outlive this, and this its loop's tasks.
class JournalHandler {
public:
    /// Further reads queue, so that thousands of readers cannot take the replicas from customers.
    static constexpr std::size_t reads_max = 32;
    /// Everything else on the loop runs after so many responses, or responses of so many bytes.
    static constexpr std::size_t slice_readers_max = 64;
    static constexpr std::size_t slice_bytes_max = 1u << 20;
    /// The window outlives the last waiting reader by this time, because readers ask again.
    static constexpr base::Duration linger_time = base::seconds(5);

    JournalHandler(const NodeContext& context, ReplicaSelector& selector);

    void answer(const http::Request& request, http::Responder responder, Checked<JournalQuery> query);
    /// Ends all waits, also those of later requests.
    void stop();

private:
    /// Until its response, a reader is in exactly one of `ready_`, `queued_`, `parked_` and a call of read().
    struct Reader {
        std::uint64_t id = 0;
        ReadJournal wanted; ///< `after` advances over entries that it does not select
        http::Responder responder;
        bool long_poll = false;                 ///< the request has `wait`
        std::unique_ptr<base::Timer> wait = {}; ///< null unless the request is waiting
        base::TimePoint read_deadline = {};     ///< while it is queued or reads
        bool checked = false;                   ///< `after` is known not to be beyond the journal
        boost::system::error_code failure = {}; ///< why it cannot go on waiting
    };
    /// Ordered so that an entry finds its readers without looking at the others.
    struct Parked {
        shop::OrderNumber order{};
        shop::ItemId item{};
        std::uint64_t id = 0;
        auto operator<=>(const Parked&) const = default;
    };

    void advance(Reader& reader);
    bool advance_without_read(Reader& reader);
    void wait_or_finish(Reader& reader);
    void finish(Reader& reader, http::Response response);
    void end_wait(std::uint64_t id);

    void start_reads();
    boost::asio::awaitable<void> read(Reader& reader);
    boost::asio::awaitable<base::result<ReadJournalAnswer>> ask(ReadJournal wanted, base::TimePoint deadline);

    void open_window(shop::EntryNumber last);
    boost::asio::awaitable<void> follow(std::shared_ptr<JournalWindow> window);
    bool append(const ShownEntry& entry);
    void drop_window(boost::system::error_code failure = {});
    void wake(Reader& reader, shop::EntryNumber passed);
    void run_slice();

    NodeContext context_;
    ReplicaSelector& selector_;
    cluster::RetryBudget budget_ = request_budget();
    prometheus::Gauge& long_polls_;

    std::map<std::uint64_t, Reader> readers_; ///< by id
    std::uint64_t last_id_ = 0;
    std::deque<Reader*> ready_;  ///< woken; run_slice() is posted or runs while there are any
    std::deque<Reader*> queued_; ///< for a read
    std::set<Parked> parked_;    ///< the window has no entry for them; empty without a window
    std::size_t reads_ = 0;
    std::size_t slice_bytes_ = 0;

    std::shared_ptr<JournalWindow> window_; ///< null: nobody has waited lately
    base::TimePoint window_used_;
    bool stopping_ = false;
};

} // namespace bookstore::roles::frontend
