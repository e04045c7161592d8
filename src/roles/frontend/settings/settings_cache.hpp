#pragma once

/// \file
/// A frontend's copy of the settings and the staff. Like a cached book, it counts only under a lease, and the
/// catalog invalidates it before each change.

#include <bookstore/protocol/settings.hpp>

#include "roles/frontend/leased_cache.hpp"

namespace bookstore::roles::frontend {

struct ShopView {
    shop::Settings settings; ///< of the file until the first save
    shop::Staff staff = {};
    bool has_pages = false; ///< the owner has written some
};

/// The way in which customers can buy. The staff can always take copies without payment.
enum class Selling : std::uint8_t { without_payment, checkout, closed };
/// For the pages' scripts.
const char* checkout_attribute(Selling selling);

ConfiguredServices configured_services(const cluster::Config& config);
/// The payments of `settings` that work with this host's file, which may have lost its Stripe key.
std::vector<std::string> usable_payments(const cluster::Config& config, const shop::Settings& settings);
/// The sites from which pages may load pictures: those of the file, and the owner's.
std::vector<std::string> cover_origins(const cluster::Config& config, const shop::Settings& settings);

/// Thread: the loop. References outlive this, and this its loop's tasks.
class SettingsCache {
public:
    using View = std::shared_ptr<const ShopView>;

    SettingsCache(const NodeContext& context, cluster::LeaderClient& catalog, LeasedCache& cache,
                  LeaseRenewer& lease, const cluster::HealthMonitor& monitor);

    /// Has every change that was answered before the call. not_ready without a lease.
    boost::asio::awaitable<base::result<View>> read(base::TimePoint deadline);
    /// The same without waiting: null where read() would wait.
    View current() const { return is_current() ? view_ : nullptr; }
    /// Never null, but perhaps outdated. Not for prices or tokens.
    const View& last() const { return view_; }
    /// last(), after a short wait for read(). For pages, which load also when the shop does not work.
    boost::asio::awaitable<View> read_or_last();

    // These go by last().

    Selling selling() const;
    /// Whether a stranger's purchase has to wait for read(). Without a lease it need not, if the heartbeats
    /// of the order servers can tell of a checkout.
    bool delays_purchases() const;

private:
    bool covers(const Cache::Ticket& needed) const;
    bool is_current() const;
    void start_fetch();
    boost::asio::awaitable<void> fetch();

    NodeContext context_;
    cluster::LeaderClient& catalog_;
    LeasedCache& cache_;
    LeaseRenewer& lease_;
    const cluster::HealthMonitor& monitor_;
    View view_;
    Cache::Ticket ticket_; ///< with which `view_` was read
    bool fetching_ = false;
    std::vector<net::Promise<bool>> waiters_; ///< for the next answer in fetch()
};

} // namespace bookstore::roles::frontend
