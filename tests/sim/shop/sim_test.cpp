#include <catch2/catch.hpp>

#include <bookstore/base/log.hpp>

#include "sim/shop/simulation.hpp"
#include "sim/simulator.hpp"

using namespace bookstore;
using namespace bookstore::shopsim;

TEST_CASE("the shop keeps its promises under random faults", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    const auto seeds = sim::for_each_seed([&](std::uint64_t seed) {
        INFO("replay: tests/sim/simulate shop --seed " << seed << " --trace");
        REQUIRE_NOTHROW(total += Simulation({.seed = seed}).run());
    });
    WARN(seeds << " seeds, no promise broken");
    CHECK(total.purchases > 10 * seeds); // the faults leave time for work
    CHECK(total.reads > 30 * seeds);
    CHECK(total.compared_reads > total.reads / 3);
    CHECK(total.corrections > 2 * seeds);
    CHECK(total.journal_reads > 5 * seeds);
    CHECK(total.linearized > 50 * total.undecided);
}

TEST_CASE("simulated shops with payments reach each outcome of a payment", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    for (std::uint64_t seed = 1; seed <= 6 || (total.stray_payments == 0 && seed <= 100); ++seed) {
        INFO("replay: tests/sim/simulate shop --seed " << seed << " --payments --trace");
        REQUIRE_NOTHROW(total += Simulation({.seed = seed, .payments = true}).run());
    }
    CHECK(total.reservations > 0);
    CHECK(total.paid_orders > total.late_orders);
    CHECK(total.late_orders > 0);
    CHECK(total.stray_payments > 0);
    CHECK(total.refunds > total.stray_payments);
}

TEST_CASE("simulated shops grow and shrink among faults", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        INFO("replay: tests/sim/simulate shop --seed " << seed << " --resizing --trace");
        REQUIRE_NOTHROW(total += Simulation({.seed = seed, .resizing = true}).run());
    }
    CHECK(total.added > 0);
    CHECK(total.retired > 0);
    CHECK(total.changed_among_faults > 0);
}

TEST_CASE("a change just after a restart of all processes has its author and details", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    REQUIRE_NOTHROW(Simulation({.seed = 1495, .resizing = true}).run());
}

TEST_CASE("a seed always gives the same simulation", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    const bool payments = GENERATE(false, true);
    std::string traces[2];
    for (auto& lines : traces)
        Simulation({.seed = 7,
                    .payments = payments,
                    .trace = [&lines](const std::string& line) { lines += line + '\n'; }})
            .run();
    CHECK(traces[0].size() > 10'000);
    CHECK(traces[0] == traces[1]);
}
