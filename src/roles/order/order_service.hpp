#pragma once
/// \file
/// Purchases, exactly once each (docs/design/purchase.md): the catalog group takes the copies from stock,
/// and the order group gets the order from the journal.

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/leader_client.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/shop/commands.hpp>

#include "roles/group/debug_log.hpp"
#include "roles/order/journal_reader.hpp"

namespace bookstore::roles::order {

/// How many purchases a replica executes at a time: as many as finish in time on this machine, so that an
/// overloaded replica refuses at once instead of after the deadline. Additive increase, multiplicative
/// decrease. Pure.
class ConcurrencyLimit {
public:
    static constexpr std::size_t initial = 256;
    static constexpr std::size_t min = 16;
    static constexpr base::Duration decrease_interval = base::milliseconds(100);

    explicit ConcurrencyLimit(std::size_t max) : max_(max) {}

    bool admits(std::size_t in_flight) const { return in_flight < limit_; }
    std::size_t limit() const { return limit_; }

    /// One of `in_flight` purchases has finished after `took` of the time `given`.
    void finished(base::Duration took, base::Duration given, std::size_t in_flight, base::TimePoint now) {
        if (took > given / 2) {
            if (now < next_decrease_) return;
            limit_ = std::max(min, limit_ - limit_ / 5);
            next_decrease_ = now + decrease_interval;
        } else if (2 * in_flight >= limit_ && took < given / 8) {
            limit_ = std::min(max_, limit_ + 1);
        }
    }

private:
    std::size_t max_;
    std::size_t limit_ = initial;
    base::TimePoint next_decrease_{};
};

/// The catalog group's outcomes, and the time that it took.
struct SaleOutcomes {
    std::vector<shop::CatalogOutcome> outcomes;
    base::Duration took{};
};

/// The catalog group, as purchases need it. sell() may be repeated with the same keys.
class PurchaseBackends {
public:
    virtual ~PurchaseBackends() = default;
    /// Gives one outcome for each Sell or SellAtTotal, in order, or fails for all.
    virtual boost::asio::awaitable<base::result<SaleOutcomes>> sell(std::vector<shop::CatalogCommand> sales,
                                                                    base::TimePoint deadline) = 0;
};

/// Executes batches of purchases. Thread: the loop. References outlive this, and this its calls.
class PurchaseExecutor {
public:
    using Answer = base::result<PurchaseAnswer>;
    static constexpr std::size_t in_flight_max = 4'096;

    PurchaseExecutor(base::Scheduler& scheduler, PurchaseBackends& backends, base::Metrics& metrics);

    /// One call to the catalog for the whole batch, and an answer for each purchase, in order. Refused:
    /// invalid_argument, overloaded, not_ready. Unknown: the copies may be taken; then the order is recorded
    /// all the same. Concurrent purchases with one key are safe, because the catalog group sells once and
    /// numbers the order.
    boost::asio::awaitable<std::vector<Answer>> execute(std::vector<Purchase> purchases,
                                                        base::TimePoint deadline);
    std::size_t in_flight() const { return in_flight_; }

private:
    struct Batch;

    void admit(Batch& batch) const;
    boost::asio::awaitable<void> sell(Batch& batch, base::TimePoint deadline);

    base::Scheduler& scheduler_;
    PurchaseBackends& backends_;
    std::array<prometheus::Counter*, purchase_results.size()> finished_; ///< by result
    ConcurrencyLimit limit_{in_flight_max};
    std::size_t in_flight_ = 0;
};

/// Purchases and orders at one replica. Thread: the loop. References outlive this, and
/// this its executor's handlers.
class OrderService final : private PurchaseBackends {
public:
    OrderService(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog,
                 JournalReader& journal);

    /// Answers method::purchase, as PurchaseExecutor::execute(). not_ready while the replica does not serve:
    /// it may lack recent orders.
    boost::asio::awaitable<base::result<PurchaseAnswers>> purchase(Purchases batch, base::TimePoint deadline);
    /// One purchase; never answered with `repeated`.
    boost::asio::awaitable<base::result<PurchaseAnswer>> purchase(Purchase purchase,
                                                                  base::TimePoint deadline);
    /// Answers method::find_order. Linearizable.
    boost::asio::awaitable<base::result<FindOrderAnswer>> find_order(FindOrderRequest request,
                                                                     base::TimePoint deadline);
    /// At most `limit` orders with numbers above `after`, by number, as far as this replica has applied them.
    boost::asio::awaitable<base::result<std::vector<shop::Order>>>
    list(shop::OrderNumber after, std::size_t limit, base::TimePoint deadline);

    /// Refuses new purchases (stopping) and waits for pending ones.
    boost::asio::awaitable<void> drain(base::TimePoint deadline);

private:
    boost::asio::awaitable<base::result<SaleOutcomes>> sell(std::vector<shop::CatalogCommand> sales,
                                                            base::TimePoint deadline) override;

    base::Scheduler& scheduler_;
    OrderReplica& replica_;
    cluster::LeaderClient& catalog_;
    PurchaseExecutor executor_;
    JournalReader& journal_;
    bool draining_ = false;
};

} // namespace bookstore::roles::order
