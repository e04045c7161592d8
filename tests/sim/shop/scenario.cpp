#include "sim/shop/scenario.hpp"

#include <algorithm>

namespace bookstore::shopsim {
namespace {

using base::Duration;
using base::milliseconds;
using sim::one_in;
using sim::pick;
using sim::random_interval;
using std::chrono::microseconds;

cluster::Config draw_config(base::Random& random) {
    cluster::Config config;
    auto& timings = config.timings;
    timings.election = pick(random, {milliseconds(100), milliseconds(150), milliseconds(300)});
    timings.peer_heartbeat = timings.election / 5;
    timings.lease =
        pick(random, {milliseconds(60), milliseconds(200), milliseconds(400), milliseconds(1'000)});
    timings.lease_renewal = timings.lease / 4;
    timings.drift_margin = pick(random, {milliseconds(10), milliseconds(20), milliseconds(40)});
    config.health.interval = pick(random, {milliseconds(100), milliseconds(400)});
    config.health.timeout = config.health.interval / 2;
    config.health.fall = pick(random, {1u, 2u});
    config.http.request_time = milliseconds(1'500);
    config.drain_time = milliseconds(800);
    // Clients use a key again for at most a third of this time, and the last attempt takes less than that.
    config.sale_retention = one_in(random, 3) ? base::seconds(30) : base::seconds(86'400);
    config.cache_entries_max = pick<std::size_t>(random, {3, 100'000});
    config.cache_bytes_max = pick<std::size_t>(random, {16'000, 64u << 20});
    if (one_in(random, 2)) {
        config.storage.log_keep_bytes = pick<std::size_t>(random, {256, 4'096});
        // The clients never rest. A replica that receives a snapshot in small pieces must still catch up.
        config.storage.log_growth_max = 16'384;
        config.storage.snapshot_piece_bytes = pick<std::size_t>(random, {64, 1'024, 256u << 10});
        config.storage.checkpoint_bytes = pick<std::size_t>(random, {256, 2'048});
    }
    return config;
}

/// The largest drift, of two clocks in opposite directions, that the drift margin covers for a lease.
int drift_allowed(const cluster::Timings& timings) {
    const auto longest = std::max(timings.lease, timings.election);
    const auto margin = timings.drift_margin;
    return static_cast<int>(margin * 900'000 / (2 * longest + margin));
}

/// Frontends learn late of their lease and then lose contact, while everything else is fast. Random scenarios
/// combine these too rarely.
void set_late_leases(Scenario& s) {
    s.end_faults();
    s.catalogs = 1;
    s.frontends = std::max(s.frontends, 2u);
    s.config.timings.lease = milliseconds(400);
    s.config.timings.lease_renewal = milliseconds(40);
    s.config.timings.drift_margin = milliseconds(10);
    s.drift_ppm = 0;
    s.message_delay = s.disk_delay = {microseconds(100), milliseconds(1)};
    s.think_time = {milliseconds(0), milliseconds(5)};
    s.every(Fault::late_lease) = 2 * s.config.timings.lease;
}

/// Frontends register again and again, each time while a write is pending.
void set_repeated_registrations(Scenario& s) {
    s.end_faults();
    s.catalogs = 3;
    s.frontends = std::max(s.frontends, 2u);
    s.config.timings.lease = milliseconds(60);
    s.config.timings.lease_renewal = milliseconds(15);
    s.config.timings.drift_margin = milliseconds(10);
    s.drift_ppm = 0;
    s.message_delay = {microseconds(100), milliseconds(1)};
    s.disk_delay = {milliseconds(5), milliseconds(40)};
    s.think_time = {milliseconds(0), milliseconds(5)};
    s.every(Fault::late_lease) = s.config.timings.lease;
}

/// All order servers die during a purchase, so the frontend's retries fail after an attempt that may have
/// sold. The clients wait long enough to see what the frontend then answers.
void add_order_outages(Scenario& s) {
    s.every(Fault::order_outage) = milliseconds(1'000);
    s.down_time = {milliseconds(200), milliseconds(1'500)};
    s.client_timeout = 2 * s.config.http.request_time;
}

Upgrade draw_upgrade(base::Random& random) {
    using enum cluster::Role;
    Upgrade upgrade;
    upgrade.roles =
        pick<std::set<cluster::Role>>(random, {{catalog}, {order}, {catalog, order}, {catalog, order}});
    if (one_in(random, 2)) upgrade.roles.insert(frontend);
    upgrade.stalls = one_in(random, 4);
    return upgrade;
}

void set_recovery(Scenario& s, base::Random& random) {
    using enum cluster::Role;
    s.recovered = pick<std::set<cluster::Role>>(random, {{catalog}, {order}, {order}, {catalog, order}});
    s.short_retention = !s.recovered.contains(catalog) && one_in(random, 2);
    s.every(Fault::disk_loss) = {}; // the survivor has the only copy
    // After a recovery, numbers continue at one that the wall clock gives.
    if (s.recovered.contains(catalog)) s.every(Fault::clock_jump) = {};
    s.config.sale_retention = base::seconds(s.short_retention ? 1 : 86'400);
    if (!s.short_retention) return;
    // The other replicas must go on without the survivor.
    s.orders = 3;
    s.every(Fault::partition) = s.every(Fault::blackout) = {};
}

void set_checkout(cluster::Config& config, base::Random& random) {
    config.credentials.administrators = {{"staff", "token of the staff"}};
    config.stripe.secret_key = "sk_live_simulated";
    config.stripe.webhook_secret = "whsec_simulated";
    config.stripe.api_url = "http://stripe.invalid";
    config.mail.server = "smtp://127.0.0.1:1";
    config.mail.from = config.mail.staff = "staff@shop.example";
    shop::Settings& settings = config.settings;
    settings.payments = {"later", "stripe"};
    settings.deliveries = {{"pickup", 0}, {"post", Payments::postage, {"DE", "AT"}}};
    settings.taxes = {{"books", "7"}, {"books", "10", {"AT"}}, {"gifts", "19"}};
    if (one_in(random, 3)) settings.invoices = "always";
    config.checkout.url = "http://shop.invalid";
    config.checkout.hold = base::seconds(pick(random, {1, 1, 2}));
    settings.unpaid_days = 1;
    settings.open_per_client_max = settings.unpaid_per_client_max = one_in(random, 6) ? 2 : 0;
}

void set_payments(Scenario& s, base::Random& random) {
    set_checkout(s.config, random);
    // These shops store over 1 MiB, which would take a minute in pieces of 64 bytes.
    std::size_t& piece = s.config.storage.snapshot_piece_bytes;
    piece = std::max<std::size_t>(piece, 1'024);
    Payments& payments = s.payments.emplace();
    payments.customers = pick(random, {4u, 7u});
    payments.staff = pick(random, {2u, 3u});
    payments.trouble = pick<std::uint64_t>(random, {0, 20, 8, 3});
    payments.event_loss = pick<std::uint64_t>(random, {0, 0, 3, 1});
    payments.requests_per_second = pick(random, {25, 25, 5});
    payments.stops = pick(random, {Payments::Stops::none, Payments::Stops::day, Payments::Stops::nights});
    payments.short_keys = s.recovered.empty() && one_in(random, 3);
    s.every(Fault::stripe_down) = one_in(random, 3) ? milliseconds(2'500) : milliseconds(0);
    if (payments.short_keys) s.config.sale_retention = base::seconds(1);
    if (!payments.short_keys) s.config.sale_retention = base::seconds(86'400);
    s.short_retention = false; // nobody can tell what became of the payments in a gap of the journal
    if (s.upgrade) s.upgrade->stalls = false;
    if (one_in(random, 3)) s.config.settings.prices = "without-tax";
    // The other clients change prices and stock, and read the books.
    s.clients = 3;
    s.readers = std::min(s.readers, 1u);
    s.think_time = {milliseconds(10), milliseconds(200)};
}

void set_resizing(Scenario& s, base::Random& random) {
    Resizing& resizing = s.resizing.emplace();
    resizing.keeps_pairs = s.catalogs > 1 && s.orders > 1 && !one_in(random, 3);
    if (!resizing.keeps_pairs) s.every(Fault::disk_loss) = {};
    const auto replicas = [&] {
        return std::max(pick(random, {1u, 2u, 3u, 3u, 4u, 5u}), resizing.keeps_pairs ? 2u : 1u);
    };
    resizing.sizes.resize(pick<std::size_t>(random, {1, 2, 3}));
    for (auto& sizes : resizing.sizes)
        sizes = {replicas(), replicas(), pick(random, {1u, 2u, 3u, 4u})};
    // A second frontend, whose lease outlasts an election in a calm shop. Random scenarios rarely have that.
    if (s.config.timings.lease >= milliseconds(1'000) && s.catalogs >= 3 && one_in(random, 2)) {
        s.end_faults();
        s.config.timings.lease = milliseconds(3'000);
        s.drift_ppm = 0;
        s.frontends = s.readers = 1;
        s.client_timeout = milliseconds(300);
        resizing.sizes = {{s.catalogs, s.orders, 2u}};
    }
    // A change takes several election time-outs. It should end among the faults, not after them.
    cluster::Timings& timings = s.config.timings;
    timings.election = std::min<Duration>(timings.election, milliseconds(150));
    timings.peer_heartbeat = timings.election / 5;
    s.message_delay.max = std::min<Duration>(s.message_delay.max, milliseconds(60));
    s.think_time.max = std::max<Duration>(s.think_time.max, milliseconds(30));
}

void draw_layout(Scenario& s, base::Random& random) {
    switch (random.below(6)) {
    case 0:
    case 1:
        s.frontends = pick(random, {6u, 6u, 9u});
        break;
    case 2:
        s.machines = s.catalogs = s.orders = s.frontends = 5;
        break;
    case 3: // the frontend runs both tie-breakers
        s.catalogs = s.orders = 2;
        s.frontends = 1;
        s.first_frontend_at = pick(random, {0u, 2u, 2u});
        break;
    default:
        break;
    }
}

} // namespace

Scenario Scenario::draw(base::Random& random, bool with_payments, bool with_resizing) {
    Scenario s;
    s.catalogs = pick(random, {1u, 2u, 3u, 3u, 3u});
    s.orders = pick(random, {1u, 2u, 3u, 3u});
    s.frontends = pick(random, {1u, 2u, 2u, 3u});
    s.clients = pick(random, {3u, 5u, 7u});
    s.config = draw_config(random);
    s.drift_ppm = one_in(random, 2) ? drift_allowed(s.config.timings) : 0;

    s.message_delay = pick<sim::DurationRange>(random, {{microseconds(100), milliseconds(1)},
                                                        {microseconds(500), milliseconds(10)},
                                                        {milliseconds(1), milliseconds(60)},
                                                        {microseconds(500), milliseconds(300)}});
    s.loss = pick<std::uint64_t>(random, {0, 0, 2'000, 300});
    s.dead_time = pick(random, {milliseconds(300), milliseconds(1'000), milliseconds(3'000)});
    s.disk_delay = pick<sim::DurationRange>(random, {{microseconds(100), milliseconds(1)},
                                                     {microseconds(500), milliseconds(8)},
                                                     {milliseconds(1), milliseconds(40)}});
    s.down_time = pick<sim::DurationRange>(
        random, {{milliseconds(5), milliseconds(100)}, {milliseconds(20), milliseconds(1'500)}});
    s.pause_time = pick<sim::DurationRange>(
        random, {{milliseconds(5), milliseconds(150)}, {milliseconds(50), milliseconds(2'500)}});
    s.stall_time = {milliseconds(50), milliseconds(1'200)};

    s.every(Fault::kill) = random_interval(random, milliseconds(200), milliseconds(1'500));
    s.every(Fault::power_cut) = random_interval(random, milliseconds(300), milliseconds(2'000));
    s.every(Fault::blackout) = one_in(random, 4) ? milliseconds(2'000) : milliseconds(0);
    s.every(Fault::stop) = random_interval(random, milliseconds(400), milliseconds(2'000));
    s.every(Fault::leader_failure) = random_interval(random, milliseconds(300), milliseconds(2'000));
    s.every(Fault::pause) = random_interval(random, milliseconds(150), milliseconds(1'000));
    s.every(Fault::partition) = random_interval(random, milliseconds(200), milliseconds(1'200));
    s.every(Fault::stream_reset) = random_interval(random, milliseconds(100), milliseconds(1'000));
    s.every(Fault::disk_stall) = random_interval(random, milliseconds(300), milliseconds(1'500));
    s.every(Fault::slow_disk) = random_interval(random, milliseconds(300), milliseconds(1'500));
    s.every(Fault::disk_error) = one_in(random, 3) ? milliseconds(1'500) : milliseconds(0);
    s.every(Fault::misread) = one_in(random, 3) ? milliseconds(1'000) : milliseconds(0);
    s.every(Fault::clock_jump) = random_interval(random, milliseconds(300), milliseconds(2'000));
    s.every(Fault::disk_loss) = one_in(random, 3) ? milliseconds(600) : milliseconds(0);

    s.think_time = pick<sim::DurationRange>(
        random, {{milliseconds(0), milliseconds(5)}, {milliseconds(1), milliseconds(80)}});
    s.client_timeout = pick(random, {milliseconds(300), milliseconds(900), milliseconds(1'700)});
    if (one_in(random, with_payments || with_resizing ? 12 : 5))
        set_late_leases(s);
    else if (one_in(random, with_payments || with_resizing ? 12 : 6))
        set_repeated_registrations(s);
    else if (one_in(random, with_payments   ? 5
                            : with_resizing ? 10
                                            : 2)) // a third of the shops without payments
        s.upgrade = draw_upgrade(random);
    else if (!with_resizing && (with_payments ? one_in(random, 3) : !one_in(random, 3)))
        set_recovery(s, random);
    else if (!with_resizing && !with_payments && one_in(random, 2))
        add_order_outages(s);
    s.attempts_max = pick(random, {1u, 3u, 6u});
    s.readers = pick(random, {0u, 1u, 1u, 2u});
    s.corrections_percent = pick(random, {3u, 8u, 16u});
    if (with_payments) set_payments(s, random);
    if (with_resizing) set_resizing(s, random);
    return s;
}

Scenario Scenario::with(LastingFault fault, base::Random& random) {
    Scenario s;
    s.lasting_fault = fault;
    s.frontends = 3;
    using enum LastingFault;
    if (std::set{slow_machine, lost_packets, no_calls_out, no_outside, closed_port, crash_loop, slow_disk}
            .contains(fault))
        draw_layout(s, random);
    s.clients = 3;
    s.readers = 1;
    s.end_faults();
    s.dead_time = base::seconds(3);
    s.think_time = {milliseconds(20), milliseconds(300)};
    s.pause_factor = 5;
    s.client_timeout = base::seconds(
        std::set{slow_machine, lost_packets, slow_link, lossy_link, two_troubles}.contains(fault) ? 7 : 5);
    s.corrections_percent = 8;
    set_checkout(s.config, random);
    s.config.settings.open_per_client_max = s.config.settings.unpaid_per_client_max = 0;
    s.payments = Payments{.customers = 2, .staff = 2, .requests_per_second = 100};
    // The distance doubles this time, which would hide a wasted attempt.
    if (fault == distant_hosts) s.config.http.request_time /= 2;
    if (fault == LastingFault::older_disk) s.recovered = {cluster::Role::catalog};
    return s;
}

Scenario Scenario::with_suspicions(base::Random& random) {
    Scenario s;
    s.catalogs = pick(random, {2u, 3u, 3u, 3u, 5u});
    s.orders = pick(random, {2u, 3u});
    s.frontends = pick(random, {2u, 2u, 3u});
    s.end_faults();
    s.config.timings.lease = pick(random, {milliseconds(200), milliseconds(400)});
    s.config.timings.lease_renewal = s.config.timings.lease / 8;
    s.config.http.request_time = milliseconds(1'500);
    s.dead_time = base::seconds(3);
    s.down_time = {milliseconds(1), milliseconds(30)};
    s.think_time = {milliseconds(0), milliseconds(10)};
    s.client_timeout = milliseconds(100);
    s.every(Fault::false_death) = milliseconds(200);
    s.every(Fault::kill) = one_in(random, 2) ? milliseconds(1'000) : milliseconds(0);
    return s;
}

void Scenario::end_faults() {
    message_delay = disk_delay = {microseconds(200), milliseconds(2)};
    loss = 0;
    every_ = {};
    if (payments) payments->trouble = 0;
}

} // namespace bookstore::shopsim
