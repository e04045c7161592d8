#pragma once

/// \file
/// Reads Stripe's lists and commits what the shop lacks: payments that no open checkout names, refunds and
/// disputes. It makes up for lost events and for a restore.

#include <set>

#include "roles/link/payments/stripe_link.hpp"

namespace bookstore::roles::payments {

/// Thread: the loop; one run at a time. `link` outlives this, and this its calls.
///
/// Each list is read back from its newest object by Stripe's clock, so a wrong clock here hides nothing.
class Sweep {
public:
    /// A slow payment can arrive this late, and a refund can fail this late. The first run reads all objects
    /// of this time. Later ones leave out the sessions that cannot be paid any more.
    static constexpr std::int64_t late_seconds = 30 * std::int64_t{86'400};

    /// With `since`, the first run reads exactly the objects that were created from then on.
    Sweep(const NodeContext& context, StripeLink& link, std::optional<base::WallTime> since = {});

    /// A list that has failed continues at the same page next time. Ends with not_leader unless `active()`.
    Call<void> run(std::function<bool()> active);

private:
    struct List {
        stripe::Filter filter;                       ///< of the next page
        std::optional<base::WallTime> newest;        ///< of all objects so far
        std::optional<base::WallTime> oldest_unpaid; ///< of this run: a slow payment that may still arrive
        /// Hashes of the objects that are committed, with their state: of this run, and of the one before.
        std::set<std::uint64_t> done, done_before;
    };

    template <typename Object>
    Call<void> read(List& list, std::int64_t seconds_back, std::function<bool()> active);
    Call<void> commit(stripe::Session session);
    template <typename Object>
    Call<void> commit(Object of_payment);
    base::TimePoint deadline() const { return context_.scheduler.now() + stripe::Client::call_time; }

    NodeContext context_;
    StripeLink& link_;
    List sessions_, refunds_, disputes_;
};

} // namespace bookstore::roles::payments
