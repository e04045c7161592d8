#include "roles/frontend/settings/settings_cache.hpp"

#include <prometheus/gauge.h>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::roles::frontend {

const char* checkout_attribute(Selling selling) {
    return selling == Selling::closed ? "closed" : selling == Selling::checkout ? "true" : "false";
}

ConfiguredServices configured_services(const cluster::Config& config) {
    return {!config.mail.server.empty(), !config.stripe.secret_key.empty() && !config.checkout.url.empty()};
}

std::vector<std::string> usable_payments(const cluster::Config& config, const shop::Settings& settings) {
    std::vector<std::string> payments = settings.payments;
    if (settings.is_saved() && !configured_services(config).stripe)
        std::erase(payments, shop::payment_method::stripe);
    return payments;
}

std::vector<std::string> cover_origins(const cluster::Config& config, const shop::Settings& settings) {
    std::vector<std::string> origins = config.cover_origins;
    origins.insert(origins.end(), settings.cover_origins.begin(), settings.cover_origins.end());
    return origins;
}

SettingsCache::SettingsCache(const NodeContext& context, cluster::LeaderClient& catalog, LeasedCache& cache,
                             LeaseRenewer& lease, const cluster::HealthMonitor& monitor)
    : context_(context),
      catalog_(catalog),
      cache_(cache),
      lease_(lease),
      monitor_(monitor),
      view_(std::make_shared<const ShopView>(ShopView{context.config.settings})) {
    cache_.on_settings_outdated([this] { start_fetch(); });
}

bool SettingsCache::covers(const Cache::Ticket& needed) const {
    return ticket_.registration > needed.registration ||
           (ticket_.registration == needed.registration && ticket_.fence >= needed.fence);
}

bool SettingsCache::is_current() const {
    return (lease_.live() || MUTANT("settings-without-lease")) && covers(cache_.settings_ticket());
}

boost::asio::awaitable<base::result<SettingsCache::View>> SettingsCache::read(base::TimePoint deadline) {
    if (is_current()) co_return view_;
    base::Scheduler& clock = context_.scheduler;
    std::optional<Cache::Ticket> needed; // later changes do not prolong the wait
    while (clock.now() < deadline) {
        if (!lease_.live()) {
            if (!lease_.running()) break;
            co_await lease_.wait_until_live(deadline);
            continue;
        }
        if (!needed) needed = cache_.settings_ticket();
        if (covers(*needed)) co_return view_;
        net::Promise<bool> fetched;
        waiters_.push_back(fetched);
        const auto timer = clock.at(deadline, [fetched] { fetched.set(false); });
        start_fetch();
        co_await std::move(fetched).wait();
    }
    co_return base::Errc::not_ready;
}

boost::asio::awaitable<SettingsCache::View> SettingsCache::read_or_last() {
    constexpr base::Duration patience = base::milliseconds(500);
    static_cast<void>(co_await read(context_.scheduler.now() + patience));
    co_return view_;
}

void SettingsCache::start_fetch() {
    if (!std::exchange(fetching_, true))
        net::spawn(context_.executor, "settings", [this] { return fetch(); });
}

boost::asio::awaitable<void> SettingsCache::fetch() {
    constexpr base::Duration pause = base::milliseconds(20);
    base::Scheduler& clock = context_.scheduler;
    do {
        const Cache::Ticket ticket = cache_.settings_ticket();
        const ReadSettings wanted{ticket.fence};
        auto saved = co_await call_leader(catalog_, method::read_settings, wanted,
                                          clock.now() + context_.config.timings.lease);
        if (saved) {
            view_ =
                std::make_shared<const ShopView>(ShopView{saved->settings.value_or(context_.config.settings),
                                                          std::move(saved->staff), saved->has_pages});
            context_.metrics
                .gauge("bookstored_time_zone_unknown", "1 if this host lacks the shop's time zone.")
                .Set(base::is_time_zone(view_->settings.time_zone) ? 0 : 1);
            ticket_ = ticket;
        } else {
            co_await net::sleep_until(clock, clock.now() + pause);
        }
        for (const auto& waiter : std::exchange(waiters_, {}))
            waiter.set(true);
    } while (!waiters_.empty() || (lease_.live() && !is_current()));
    fetching_ = false;
}

/// A shop that has had a checkout, or is being given one, closes instead of handing out books for free.
Selling SettingsCache::selling() const {
    const shop::Settings& settings = view_->settings;
    if (settings.has_checkout()) return Selling::checkout;
    const cluster::Config& file = context_.config;
    const bool is_prepared =
        settings.is_saved() && !settings.deliveries.empty() && !file.checkout.sell_without_payment;
    const bool is_closed =
        settings.paused || file.settings.has_checkout() || is_prepared || monitor_.shop_is_closed();
    return is_closed ? Selling::closed : Selling::without_payment;
}

bool SettingsCache::delays_purchases() const {
    return lease_.live() ? !covers(cache_.settings_ticket()) : context_.config.checkout.sell_without_payment;
}

} // namespace bookstore::roles::frontend
