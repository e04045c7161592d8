#include <bookstore/cluster/health.hpp>

#include <algorithm>
#include <array>
#include <deque>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::cluster {

std::string_view to_string(ReplicaState state) {
    return std::array{"down", "resyncing", "up"}.at(static_cast<std::size_t>(state));
}

bool ReplicaView::is_nearer_than(const ReplicaView& other) const {
    constexpr base::Duration noise = base::milliseconds(2);
    return usually_within < other.quickest / 2 - noise;
}

ReplicaHealth::ReplicaHealth(unsigned rise, unsigned fall, ReplicaView replica)
    : rise_(rise), fall_(fall), view_(std::move(replica)) {
    INVARIANT(rise > 0 && fall > 0);
}

void ReplicaHealth::note_round_trip(base::Duration time) {
    std::array<base::Duration, 8> sorted{};
    round_trips_.push_back(time);
    if (round_trips_.size() < sorted.size()) return;
    std::ranges::partial_sort_copy(round_trips_, sorted);
    round_trips_.erase(round_trips_.begin());
    view_.quickest = sorted.front();
    view_.usually_within = sorted[sorted.size() - 2];
}

void ReplicaHealth::answered(const Heartbeat& heartbeat, base::WallTime at) {
    note_round_trip(heartbeat.round_trip);
    // Until a replica has caught up, it may report an earlier level or none, and no checkout.
    const bool knows_level = heartbeat.ready && heartbeat.group_feature_level != 0;
    const std::uint64_t level = (knows_level ? heartbeat : view_.last).group_feature_level;
    const bool checkout = heartbeat.checkout || (!heartbeat.ready && view_.last.checkout);
    view_.last = heartbeat;
    view_.last.checkout = checkout;
    view_.last.group_feature_level = level;
    view_.last_seen = at;
    view_.unresponsive = false;
    missed_ = 0;
    if (answered_ < rise_) ++answered_;
    if (view_.state == ReplicaState::down && answered_ < rise_) {
        view_.last.leader = false;
        return;
    }
    view_.state = heartbeat.ready ? ReplicaState::up : ReplicaState::resyncing;
    if (!heartbeat.ready) return;
    ever_up_ = true;
    view_.crashed = false;
}

void ReplicaHealth::missed() {
    answered_ = 0;
    if (missed_ < fall_) ++missed_;
    if (missed_ < fall_) return;
    view_.state = ReplicaState::down;
    view_.unresponsive = true;
    view_.last.leader = false; // another replica may lead by now
    view_.crashed = ever_up_;  // a replica that has not started yet has not crashed
}

void ReplicaHealth::refused() {
    missed_ = fall_;
    missed();
}

/// Kept alive by pending heartbeats; after stop() they change nothing.
struct HealthMonitor::Impl : std::enable_shared_from_this<Impl> {
    struct Watched {
        ReplicaHealth health;
        bool retired = false;
        bool polling = false;                 ///< a heartbeat is pending
        std::unique_ptr<base::Timer> timer{}; ///< for the next one
        /// In time-outs. A late answer counts as none, but leaves a connection for the next heartbeat.
        int patience = 1;
    };

    Impl(boost::asio::any_io_executor on, base::Scheduler& s, const Config& config, Probe p)
        : executor(std::move(on)),
          scheduler(s),
          settings(config.health),
          request_time(config.http.request_time),
          probe(std::move(p)),
          may_close(!config.settings.has_checkout() && !config.checkout.sell_without_payment) {
        set_replicas(config.replicas);
    }

    void set_replicas(const Replicas& replicas) {
        for (const Role role : {Role::catalog, Role::order, Role::frontend}) {
            const auto& lines = replicas[static_cast<std::size_t>(role)];
            for (unsigned id = 0; id < std::max(lines.size(), of(role).size()); ++id) {
                if (id == of(role).size()) {
                    of(role).push_back({ReplicaHealth(settings.rise, settings.fall, {role, id, {}}), true});
                    of(role).back().health.refused();
                }
                set_address(of(role)[id], id < lines.size() ? lines[id] : net::Endpoint{});
            }
        }
    }

    void set_address(Watched& replica, const net::Endpoint& address) {
        ReplicaView view = replica.health.view();
        if (is_retired(address)) {
            replica.retired = true;
            return replica.health.refused();
        }
        if (!replica.retired && view.endpoint == address) return;
        if (std::exchange(replica.retired, false)) view = {view.role, view.id, {}};
        view.endpoint = address;
        replica.health = ReplicaHealth(settings.rise, settings.fall, std::move(view));
        poll(replica);
    }

    std::deque<Watched>& of(Role role) { return watched[static_cast<std::size_t>(role)]; }

    std::size_t up(Role role) {
        const auto state = [](const Watched& replica) { return replica.health.view().state; };
        return static_cast<std::size_t>(std::ranges::count(of(role), ReplicaState::up, state));
    }

    void poll(Watched& replica) {
        if (!running || replica.polling || replica.retired) return;
        replica.polling = true;
        const base::TimePoint started = scheduler.now();
        auto task = [self = shared_from_this(), &replica, started]() -> boost::asio::awaitable<void> {
            const net::Endpoint& endpoint = replica.health.view().endpoint;
            constexpr int patience_max = 4;
            const base::Duration timeout = self->settings.timeout;
            auto answer = co_await self->probe(endpoint, started + replica.patience * timeout);
            const bool is_late = self->scheduler.now() >= started + timeout;
            if (answer && is_late && replica.patience > 1) answer = base::Errc::timed_out;
            const bool grows = is_late && !answer && replica.health.view().state == ReplicaState::down;
            replica.patience = grows ? std::min(2 * replica.patience, patience_max) : 1;
            self->finish(replica, answer, started);
        };
        net::spawn(executor, "heartbeat", std::move(task));
    }

    void finish(Watched& replica, const base::result<Heartbeat>& answer, base::TimePoint started) {
        replica.polling = false;
        if (!running || replica.retired) return;
        const ReplicaView before = replica.health.view();
        if (answer) {
            Heartbeat heartbeat = *answer;
            // Earlier releases report ready below the lowest level that this one serves; ignore that.
            if (const auto level = heartbeat.group_feature_level; level != 0 && level < base::feature_floor)
                heartbeat.ready = false;
            heartbeat.round_trip = scheduler.now() - started;
            replica.health.answered(heartbeat, scheduler.wall_now());
        } else if (answer.error() == base::Errc::unreachable || answer.error() == base::Errc::connection_lost)
            replica.health.refused();
        else
            replica.health.missed();
        report_change(before, replica.health.view());
        if (heartbeat_handler) heartbeat_handler(replica.health.view());
        const bool is_awaited = scheduler.now() < awaited_until[static_cast<std::size_t>(before.role)];
        const base::Duration interval = is_awaited ? settings.interval / 10 : settings.interval;
        const base::TimePoint next = std::max(started + interval, scheduler.now());
        replica.timer = scheduler.at(next, [this, &replica] { poll(replica); }); // destroyed with this
    }

    /// The last replica that was up has gone. Another may have restarted since its last heartbeat.
    void poll_others(const ReplicaView& gone) {
        if (up(gone.role) > 0) return;
        awaited_until[static_cast<std::size_t>(gone.role)] = scheduler.now() + request_time;
        for (Watched& other : of(gone.role)) {
            if (other.retired || other.health.view().id == gone.id) continue;
            other.health.doubt();
            poll(other);
        }
    }

    /// `now` is a copy: a handler may cause the next change.
    void report_change(const ReplicaView& before, const ReplicaView now) {
        if (before.state == now.state && before.last.leader == now.last.leader) return;
        if (before.state != now.state)
            base::log::info("replica is " + std::string(to_string(now.state)),
                            {{"replica", std::string(to_string(now.role)) + "-" + std::to_string(now.id)},
                             {"was", to_string(before.state)}});
        if (before.state == ReplicaState::up && now.state == ReplicaState::down) poll_others(now);
        if (now.state == ReplicaState::up) awaited_until[static_cast<std::size_t>(now.role)] = {};
        for (const auto& handler : handlers)
            handler(now);
    }

    boost::asio::any_io_executor executor;
    base::Scheduler& scheduler;
    const Health settings;
    const base::Duration request_time;
    const Probe probe;
    const bool may_close;
    std::array<std::deque<Watched>, 3> watched; ///< by role and id; pending heartbeats refer to them
    std::array<std::size_t, 3> turn{};          ///< round-robin, by role
    std::array<base::TimePoint, 3> awaited_until{};
    std::vector<std::function<void(const ReplicaView&)>> handlers;
    std::function<void(const ReplicaView&)> heartbeat_handler;
    bool running = false;
};

HealthMonitor::HealthMonitor(boost::asio::any_io_executor executor, base::Scheduler& scheduler,
                             const Config& config, Probe probe)
    : impl_(std::make_shared<Impl>(std::move(executor), scheduler, config, std::move(probe))) {}

HealthMonitor::~HealthMonitor() {
    stop();
}

void HealthMonitor::start() {
    impl_->running = true;
    for (auto& replicas : impl_->watched)
        for (auto& replica : replicas)
            impl_->poll(replica);
}

void HealthMonitor::stop() {
    impl_->running = false;
    for (auto& replicas : impl_->watched)
        for (auto& replica : replicas)
            replica.timer.reset();
}

void HealthMonitor::set_replicas(const Replicas& replicas) {
    impl_->set_replicas(replicas);
}

std::size_t HealthMonitor::ids(Role role) const {
    return impl_->of(role).size();
}

void HealthMonitor::on_change(std::function<void(const ReplicaView&)> handler) {
    impl_->handlers.push_back(std::move(handler));
}

void HealthMonitor::on_heartbeat(std::function<void(const ReplicaView&)> handler) {
    impl_->heartbeat_handler = std::move(handler);
}

void HealthMonitor::report_refused(Role role, unsigned id) {
    auto& replica = impl_->of(role).at(id);
    const ReplicaView before = replica.health.view();
    if (before.state == ReplicaState::down) return; // the heartbeats show when it is back
    replica.health.refused();
    impl_->report_change(before, replica.health.view());
    impl_->poll(replica);
}

base::TimePoint HealthMonitor::awaited_until(Role role) const {
    return impl_->awaited_until[static_cast<std::size_t>(role)];
}

std::size_t HealthMonitor::up(Role role) const {
    return impl_->up(role);
}

bool HealthMonitor::shop_is_closed() const {
    // The last heartbeat of a retired process counts only while no order replica can tell.
    const bool current = up(Role::order) > 0;
    for (const auto& replicas : impl_->watched)
        for (const auto& replica : replicas)
            if (!(replica.retired && current) && replica.health.view().last.checkout) return impl_->may_close;
    return false;
}

std::vector<ReplicaView> HealthMonitor::views() const {
    std::vector<ReplicaView> all;
    for (const auto& replicas : impl_->watched)
        for (const auto& replica : replicas)
            if (!replica.retired) all.push_back(replica.health.view());
    return all;
}

const ReplicaView& HealthMonitor::view(Role role, unsigned id) const {
    return impl_->of(role).at(id).health.view();
}

std::optional<unsigned> HealthMonitor::next(Role role) {
    const auto& replicas = impl_->of(role);
    std::size_t& turn = impl_->turn[static_cast<std::size_t>(role)];
    for (std::size_t step = 0; step < replicas.size(); ++step) {
        const std::size_t id = (turn + step) % replicas.size();
        if (replicas[id].health.view().state != ReplicaState::up) continue;
        turn = (id + 1) % replicas.size();
        return static_cast<unsigned>(id);
    }
    return std::nullopt;
}

} // namespace bookstore::cluster
