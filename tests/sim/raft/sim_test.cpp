#include <catch2/catch.hpp>

#include "sim/raft/simulation.hpp"

using namespace bookstore::sim;

TEST_CASE("the core is safe under faults, and recovers when they end", "[sim]") {
    Report total;
    const auto seeds = for_each_seed(2'000, [&](std::uint64_t seed) {
        INFO("replay: tests/sim/simulate raft --seeds 1 --first-seed " << seed << " --virtual-seconds 1");
        Report report;
        REQUIRE_NOTHROW(report = Simulation({.seed = seed, .fault_time = std::chrono::seconds(1)}).run());
        total.acknowledged += report.acknowledged;
    });
    WARN(seeds << " seeds, no violation");
    CHECK(total.acknowledged > seeds); // the conditions allow progress
}

TEST_CASE("the same seed gives the same run", "[sim]") {
    const Setup setup{.seed = 42, .voters = 3};
    const auto first = Simulation(setup).run();
    const auto second = Simulation(setup).run();
    CHECK(first.events == second.events);
    CHECK(first.virtual_time == second.virtual_time);
    CHECK(first.acknowledged == second.acknowledged);
}
