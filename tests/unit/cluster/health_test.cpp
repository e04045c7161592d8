#include <map>

#include <catch2/catch.hpp>

#include <bookstore/cluster/health.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "support/virtual_scheduler.hpp"

namespace bookstore::cluster::health_test {
namespace {

using base::Errc;
using base::milliseconds;

const Heartbeat ready{.ready = true, .leader = false, .version = 7, .digest = 9};
const Heartbeat behind{.ready = false, .leader = false, .version = 3, .digest = 1};

ReplicaView after_round_trips(std::initializer_list<int> times_ms) {
    ReplicaHealth health(1, 1);
    for (const int time : times_ms)
        health.answered({.round_trip = milliseconds(time)}, {});
    return health.view();
}

TEST_CASE("only a steady difference makes a replica nearer", "[cluster][health]") {
    const auto local = after_round_trips({1, 1, 90, 1, 1, 1, 1, 1});
    const auto distant = after_round_trips({1, 40, 40, 41, 40, 45, 40, 40, 40});
    CHECK(local.is_nearer_than(distant));
    CHECK_FALSE(distant.is_nearer_than(local));
    CHECK_FALSE(after_round_trips({25, 25, 25, 25, 25, 25, 25, 25}).is_nearer_than(distant));
    CHECK_FALSE(local.is_nearer_than(after_round_trips({5, 5, 5, 5, 5, 5, 5, 5})));
    // A busy machine
    CHECK_FALSE(local.is_nearer_than(after_round_trips({30, 80, 20, 3, 60, 40, 90, 25})));
    CHECK_FALSE(after_round_trips({1, 1, 30, 1, 1, 50, 1, 1}).is_nearer_than(distant));
    // Too few heartbeats
    CHECK_FALSE(after_round_trips({1, 1, 1}).is_nearer_than(distant));
    CHECK_FALSE(local.is_nearer_than(after_round_trips({40, 40, 40})));
}

TEST_CASE("rise good answers in a row make a replica up", "[cluster][health]") {
    ReplicaHealth health(2, 3);
    CHECK(health.view().state == ReplicaState::down);
    CHECK_FALSE(health.view().last_seen.has_value());
    health.answered(ready, base::WallTime{1});
    CHECK(health.view().state == ReplicaState::down);
    health.missed();
    health.answered(ready, base::WallTime{2});
    CHECK(health.view().state == ReplicaState::down);
    health.answered(ready, base::WallTime{3});
    CHECK(health.view().state == ReplicaState::up);
    CHECK(health.view().last_seen == base::WallTime{3});
    CHECK(health.view().last.version == 7);
}

TEST_CASE("fall missing answers in a row make it down", "[cluster][health]") {
    ReplicaHealth health(1, 2);
    health.answered(ready, base::WallTime{1});
    health.missed();
    health.answered(ready, base::WallTime{2});
    health.missed();
    CHECK(health.view().state == ReplicaState::up);
    health.missed();
    CHECK(health.view().state == ReplicaState::down);
    CHECK(health.view().last_seen == base::WallTime{2});
}

TEST_CASE("one refused connection makes it down at once", "[cluster][health]") {
    ReplicaHealth health(1, 5);
    health.answered(ready, base::WallTime{1});
    health.refused();
    CHECK(health.view().state == ReplicaState::down);
    health.answered(ready, base::WallTime{2});
    health.missed();
    CHECK(health.view().state == ReplicaState::up); // the refusal is forgotten
}

TEST_CASE("only a ready replica tells the feature level of its group", "[cluster][health]") {
    ReplicaHealth health(1, 1);
    const auto level_after = [&](bool is_ready, std::uint64_t level) {
        health.answered({.ready = is_ready, .group_feature_level = level}, base::WallTime{1});
        return health.view().last.group_feature_level;
    };
    CHECK(level_after(false, 1) == 0);
    CHECK(level_after(true, 7) == 7);
    CHECK(level_after(false, 1) == 7); // restarted
    CHECK(level_after(true, 0) == 7);  // restarted with its whole group
    CHECK(level_after(true, 5) == 5);  // restored from an older backup
}

TEST_CASE("up but not ready is resyncing", "[cluster][health]") {
    ReplicaHealth health(1, 1);
    health.answered(behind, base::WallTime{1});
    CHECK(health.view().state == ReplicaState::resyncing);
    health.answered(ready, base::WallTime{2});
    CHECK(health.view().state == ReplicaState::up);
}

TEST_CASE("crashed means seen down and not resynchronised since", "[cluster][health]") {
    ReplicaHealth health(1, 2);
    health.refused();
    CHECK_FALSE(health.view().crashed); // it has not been there yet
    health.answered(ready, base::WallTime{1});
    CHECK_FALSE(health.view().crashed);
    health.missed();
    CHECK_FALSE(health.view().crashed); // not down yet
    health.missed();
    CHECK(health.view().crashed);
    health.answered(behind, base::WallTime{2});
    CHECK(health.view().crashed);
    health.answered(ready, base::WallTime{3});
    CHECK_FALSE(health.view().crashed);
}

/// Catalogs at ports 1, 2, 3, an order at 4, a frontend at 5; heartbeats every 1,000 ms, time-out 500 ms,
/// rise 1, fall 2.
struct Fixture {
    Fixture() {
        config.replicas = {{{{"h", 1}, {"h", 2}, {"h", 3}}, {{"h", 4}}, {{"h", 5}}}};
        for (unsigned port = 1; port <= 5; ++port)
            says[port] = Heartbeat{.ready = true, .leader = port == 1, .version = 1, .digest = 1};
        monitor.emplace(time.executor(), time, config,
                        [this](net::Endpoint to, base::TimePoint deadline) { return probe(to, deadline); });
        monitor->on_change([this](const ReplicaView& view) {
            changes.push_back(std::string(to_string(view.role)) + std::to_string(view.id) + " " +
                              std::string(to_string(view.state)) + (view.last.leader ? " leads" : ""));
        });
    }

    boost::asio::awaitable<base::result<Heartbeat>> probe(net::Endpoint to, base::TimePoint deadline) {
        ++probes[to.port];
        auto answer = says.at(to.port);
        if (!answer && answer.error() == Errc::timed_out) co_await net::sleep_until(time, deadline);
        co_return answer;
    }

    std::vector<unsigned> turns(unsigned count) {
        std::vector<unsigned> ids;
        for (unsigned i = 0; i < count; ++i)
            if (const auto id = monitor->next(Role::catalog)) ids.push_back(*id);
        return ids;
    }

    Config config;
    test::VirtualScheduler time;
    std::map<unsigned, base::result<Heartbeat>> says; ///< by port
    std::map<unsigned, unsigned> probes;
    std::vector<std::string> changes;
    std::optional<HealthMonitor> monitor;
};

TEST_CASE_METHOD(Fixture, "every replica is polled, all at once", "[cluster][health]") {
    CHECK(monitor->views().size() == 5);
    CHECK_FALSE(monitor->next(Role::catalog).has_value());
    monitor->start();
    time.run_for(milliseconds(1));
    CHECK(changes == std::vector<std::string>{"catalog0 up leads", "catalog1 up", "catalog2 up", "order0 up",
                                              "frontend0 up"});
    CHECK(monitor->view(Role::order, 0).endpoint.port == 4);
    CHECK(monitor->view(Role::order, 0).last_seen.has_value());
    time.run_for(milliseconds(9'990));
    CHECK(probes == std::map<unsigned, unsigned>{{1, 10}, {2, 10}, {3, 10}, {4, 10}, {5, 10}});
    CHECK(changes.size() == 5);
}

TEST_CASE_METHOD(Fixture, "round-robin uses the replicas that are up and ready", "[cluster][health]") {
    says[2] = Heartbeat{.ready = false};
    monitor->start();
    time.run_for(milliseconds(1));
    CHECK(monitor->view(Role::catalog, 1).state == ReplicaState::resyncing);
    CHECK(turns(4) == std::vector<unsigned>{0, 2, 0, 2});
    says[2] = Heartbeat{.ready = true};
    time.run_for(milliseconds(1'000));
    CHECK(turns(4) == std::vector<unsigned>{0, 1, 2, 0});
}

TEST_CASE_METHOD(Fixture, "a silent replica is down after fall time-outs, and no other waits for it",
                 "[cluster][health]") {
    monitor->start();
    time.run_for(milliseconds(1));
    changes.clear();
    says[1] = Errc::timed_out;
    time.run_for(milliseconds(1'501)); // asked at 1000, missed at 1500
    CHECK(changes.empty());
    CHECK(probes[2] == 2);
    time.run_for(milliseconds(1'000)); // asked at 2000, missed at 2500
    CHECK(changes == std::vector<std::string>{"catalog0 down"});
    CHECK(monitor->view(Role::catalog, 0).crashed);
    CHECK_FALSE(monitor->view(Role::catalog, 0).last.leader);
    CHECK(turns(2) == std::vector<unsigned>{1, 2});
}

TEST_CASE_METHOD(Fixture, "a refused or reset heartbeat is enough", "[cluster][health]") {
    monitor->start();
    time.run_for(milliseconds(1));
    changes.clear();
    says[1] = GENERATE(Errc::unreachable, Errc::connection_lost);
    time.run_for(milliseconds(1'000));
    CHECK(changes == std::vector<std::string>{"catalog0 down"});
}

TEST_CASE_METHOD(Fixture, "a refused request counts at once and asks again at once", "[cluster][health]") {
    monitor->start();
    time.run_for(milliseconds(1));
    changes.clear();
    monitor->report_refused(Role::catalog, 0);
    CHECK(changes == std::vector<std::string>{"catalog0 down"});
    CHECK(turns(2) == std::vector<unsigned>{1, 2});
    monitor->report_refused(Role::catalog, 0); // no news
    time.run_for(milliseconds(1));
    CHECK(probes[1] == 2);
    CHECK(changes == std::vector<std::string>{"catalog0 down", "catalog0 up leads"}); // restarted meanwhile
    time.run_for(milliseconds(998));
    CHECK(probes[1] == 2); // an interval counts from the last heartbeat
}

TEST_CASE_METHOD(Fixture, "when the last replica goes, the others are asked at once", "[cluster][health]") {
    says[2] = says[3] = Errc::unreachable;
    monitor->start();
    time.run_for(milliseconds(1));
    REQUIRE(monitor->view(Role::catalog, 1).unresponsive);
    says[1] = Errc::unreachable;
    says[2] = Heartbeat{.ready = true};
    monitor->report_refused(Role::catalog, 0);
    CHECK_FALSE(monitor->view(Role::catalog, 1).unresponsive); // so requests wait
    time.run_for(milliseconds(1));
    CHECK(turns(2) == std::vector<unsigned>{1, 1});
    CHECK(monitor->view(Role::catalog, 2).unresponsive);
}

TEST_CASE_METHOD(Fixture, "a change of leader is reported", "[cluster][health]") {
    monitor->start();
    time.run_for(milliseconds(1));
    changes.clear();
    says[1] = Heartbeat{.ready = true, .leader = false};
    says[2] = Heartbeat{.ready = true, .leader = true};
    time.run_for(milliseconds(1'000));
    CHECK(changes == std::vector<std::string>{"catalog0 up", "catalog1 up leads"});
}

TEST_CASE_METHOD(Fixture, "after stop() there are no heartbeats and no reports", "[cluster][health]") {
    says[1] = Errc::timed_out; // on its way when the monitor goes
    monitor->start();
    time.run_for(milliseconds(100));
    changes.clear();
    says[2] = Errc::unreachable;
    SECTION("stopped") {
        monitor->stop();
    }
    SECTION("gone") {
        monitor.reset();
    }
    time.run_for(milliseconds(5'000));
    CHECK(changes.empty());
    CHECK(probes[2] == 1);
}

} // namespace
} // namespace bookstore::cluster::health_test
