#pragma once
/// \file
/// Sends purchases to the order replicas in batches: a call for a whole batch costs the tiers below about as
/// much as a call for ten purchases.
#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles::frontend {

/// A purchase that waits for its answer.
class PendingPurchase {
public:
    explicit PendingPurchase(Purchase wanted) : purchase(std::move(wanted)) {}
    virtual ~PendingPurchase() = default;
    PendingPurchase(const PendingPurchase&) = delete;
    PendingPurchase& operator=(const PendingPurchase&) = delete;

    /// Called once for each send(), never from inside it. May send the purchase again. After a time-out,
    /// it is called once more if the replica still answers before `last_deadline`.
    virtual void on_response(const base::result<PurchaseAnswer>& answer) = 0;

    Purchase purchase;               ///< constant while it is being sent
    base::TimePoint last_deadline{}; ///< of all its attempts
};

/// The first purchase leaves at the end of the loop's current turn. While a batch is in flight, purchases
/// wait until they are as many as that batch had; while two are in flight, until one is answered. So both
/// groups below stay busy, and batches grow with the load. Thread: the loop. References outlive this, and
/// this its loop's tasks.
class PurchaseBatcher {
public:
    static constexpr std::size_t in_flight_max = 2;
    /// A batch that takes twice as long as the one before, within these bounds, delays the others no longer.
    static constexpr base::Duration stall_time_min = base::milliseconds(10);
    static constexpr base::Duration stall_time_max = base::milliseconds(100);
    /// Handling all answers of a large batch at once would delay other work, such as invalidations.
    static constexpr std::size_t answers_per_turn = 32;

    explicit PurchaseBatcher(const NodeContext& context);

    /// The order replica whose next batch has purchases and space for more.
    std::optional<unsigned> open_batch() const;
    /// Answers with what the replica says, or with timed_out at `deadline`.
    void send(unsigned replica, std::shared_ptr<PendingPurchase> purchase, base::TimePoint deadline);

private:
    struct BatchEntry {
        std::shared_ptr<PendingPurchase> purchase;
        base::TimePoint deadline;
        bool is_overdue = false;
    };
    struct Batch {
        unsigned replica;
        std::vector<BatchEntry> entries;
        base::TimePoint sent;
    };

    bool may_send(std::size_t waiting) const;
    void send_batches_soon();
    void send_batches();
    boost::asio::awaitable<void> send_batch(std::list<Batch>::iterator batch, std::string request);
    void wake_at(base::TimePoint when);
    void on_timer();
    base::Duration stall_time() const;

    NodeContext context_;
    std::deque<std::vector<BatchEntry>> waiting_; ///< by replica; may grow during send_batches()
    std::list<Batch> in_flight_;                  ///< in the order in which they were sent
    unsigned last_replica_ = 0;
    base::Duration last_took_{};
    bool sending_soon_ = false;
    std::unique_ptr<base::Timer> timer_;
    base::TimePoint timer_at_;
};

} // namespace bookstore::roles::frontend
