#include <catch2/catch.hpp>

#include <bookstore/platform/base/log.hpp>

#include "sim/shop/counter.hpp"
#include "sim/shop/simulation.hpp"
#include "sim/simulator.hpp"

using namespace bookstore;
using namespace bookstore::shopsim;

TEST_CASE("the shop keeps its promises under random faults", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    const auto seeds = sim::for_each_seed(40, [&](std::uint64_t seed) {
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

namespace {

/// The routes that need no simulated client, each with the reason.
std::map<std::string, std::string> exempt_routes() {
    std::map<std::string, std::string> routes{
        {"frontend POST /v1/quotes", "only computes a total"},
        {"frontend POST /v1/settings/sample-quote", "only prices a sample"},
        {"frontend POST /v1/settings/test-mail", "only sends a mail"},
        {"frontend POST /v1/settings/stripe-check", "only reads from Stripe"},
        {"frontend POST /v1/sign-ins/preview", "only names the person of a link"},
        {"frontend POST /v1/book-lookups", "only reads from a source, and stores a cover like an upload"},
        {"frontend POST /v1/gift-card-lookups", "only reads a balance"},
        {"frontend POST /v1/sku-lookups", "only reads a book"},
        {"frontend POST /v1/csv-files", "only writes cells as CSV"},
        {"frontend POST /v1/page-previews", "only converts Markdown"},
        {"frontend POST /v1/book-files", "only converts a file; /v1/book-batches stores its books"},

    };
    routes["order DELETE /v1/backup-followed"] = "owners send it, but only the metrics could show its mark";
    routes["order POST /v1/backup-followed"] = "has the command of DELETE, and writes a real file";
    for (const std::string role : {"catalog", "order"}) {
        for (const char* route : {" POST /v1/backup", " DELETE /v1/backup/{backup}", " POST /v1/backup-begun",
                                  " POST /v1/backup-stored", " POST /v1/backup-reports/{report}"})
            routes[role + route] = "changes only one replica's files about backups";
        for (const char* route : {" POST /v1/members", " DELETE /v1/members/{node}", " POST /v1/leadership"})
            routes[role + route] = "changes a group's members, not its data; the Raft simulator does that";
        routes[role + " POST /v1/notice"] = "only tells an empty replica that its group exists";
    }
    return routes;
}

std::vector<std::string> unchecked_routes(const Stats& stats) {
    const auto exempt = exempt_routes();
    std::vector<std::string> unchecked;
    for (const auto& [route, count] : stats.routes)
        if (count == 0 && !exempt.contains(route)) unchecked.push_back(route);
    return unchecked;
}

constexpr std::array counter_steps{"sale at the counter", "repeated sale",    "cancelled as void",
                                   "returned as owed",    "kept surplus",     "withdrawal.settled",
                                   "supplier.ordered",    "supplier.returned"};

/// Simulates shops with a counter until their rare cases have occurred.
Stats shops_with_counter() {
    Stats total;
    const auto lacks_case = [&] {
        const auto lacks_route = [&](const char* route) {
            return total.routes[std::string("frontend ") + route] == 0;
        };
        const std::array routes{"POST /v1/sales",
                                "POST /v1/orders/{number}/tax-class",
                                "POST /v1/orders/{number}/withdrawal/settlement",
                                "POST /v1/supplier-orders",
                                "POST /v1/supplier-returns",
                                "POST /v1/tills/{name}/closings",
                                "POST /v1/order-payments",
                                "POST /v1/gift-cards/{card}/movements",
                                "POST /v1/gift-card-releases",
                                "POST /v1/gift-card-batches",
                                "PATCH /v1/books/{id}/supply"};
        return total.upgraded == 0 || std::ranges::any_of(routes, lacks_route) ||
               std::ranges::any_of(counter_steps,
                                   [&](const char* step) { return !total.steps.contains(step); });
    };
    for (std::uint64_t seed = 1; seed <= 100 || (lacks_case() && seed <= 1'000); ++seed) {
        if (!is_counter_seed(seed)) continue;
        INFO("replay: tests/sim/simulate shop --seed " << seed << " --trace");
        REQUIRE_NOTHROW(total += Simulation({.seed = seed}).run());
    }
    return total;
}

/// Simulates shops, most with payments, until the rare cases have occurred. Three tests share the result.
const Stats& shops_with_all_routes() {
    static const Stats stats = [] {
        base::log::start("shop", base::log::Level::off);
        Stats total = shops_with_counter();
        const auto lacks_case = [&] {
            return !total.steps.contains("cancelled as unpaid") || total.late_orders == 0 ||
                   total.repeated_refunds == 0 || !unchecked_routes(total).empty();
        };
        for (std::uint64_t seed = 1; seed <= 7 || (lacks_case() && seed <= 200); ++seed) {
            const bool payments = seed % 5 != 3; // the others have more purchases
            INFO("replay: tests/sim/simulate shop --seed " << seed << (payments ? " --payments" : "")
                                                           << " --trace");
            REQUIRE_NOTHROW(total += Simulation({.seed = seed, .payments = payments}).run());
            if (seed % 10 == 0)
                WARN(seed << " seeds lack " << Catch::Detail::stringify(unchecked_routes(total)));
        }
        return total;
    }();
    return stats;
}

} // namespace

TEST_CASE("every route that changes the shop is simulated, and read back at another process", "[sim]") {
    const Stats& total = shops_with_all_routes();
    for (const auto& exempt : exempt_routes()) {
        INFO("an exemption needs a route: " << exempt.first << " " << exempt.second);
        CHECK(total.routes.contains(exempt.first));
    }
    INFO("Let a client in tests/sim/shop send the route, and then call read_back().");
    CHECK(unchecked_routes(total) == std::vector<std::string>());
}

TEST_CASE("a shop keeps its promises after the restore of a backup that was taken during sales", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    for (std::uint64_t seed = 1; total.restored < 4 && seed <= 300; ++seed) {
        Simulation simulation({.seed = seed});
        INFO("replay: tests/sim/simulate shop --seed " << seed << " --trace");
        if (simulation.restores()) REQUIRE_NOTHROW(total += simulation.run());
    }
    CHECK(total.restored == 4);
}

TEST_CASE("simulated shops with payments reach each outcome of a payment", "[sim]") {
    const Stats& total = shops_with_all_routes();
    CHECK(total.repeated_refunds > 0);
    CHECK(total.steps.contains("cancelled as unpaid"));
    CHECK(total.reservations > 0);
    CHECK(total.paid_orders > total.late_orders);
    CHECK(total.late_orders > 0);
    CHECK(total.stray_payments > 0);
    CHECK(total.refunds > total.stray_payments);
}

TEST_CASE("a sale at the counter happens whole and once among faults", "[sim]") {
    for (const char* step : counter_steps) {
        INFO(step);
        CHECK(shops_with_all_routes().steps.contains(step));
    }
}

TEST_CASE("waiting orders are served in their order among faults", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        INFO("replay: tests/sim/simulate shop --seed " << seed << " --preorders --trace");
        REQUIRE_NOTHROW(total += Simulation({.seed = seed, .preorders = true}).run());
    }
    CHECK(total.steps["order.allocated"] > 50);
    for (const char* step : {"order.deallocated", "undone shipment", "undone cancellation", "undone return",
                             "undone adjustment", "corrected delivery", "undone import that orders had",
                             "tax on top", "embargo.changed", "adjustment with a refund"}) {
        INFO(step);
        CHECK(total.steps[step] > 0);
    }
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

TEST_CASE("a wrong suspicion harms nobody", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        INFO("replay: tests/sim/simulate shop --seed " << seed << " --suspicions --trace");
        REQUIRE_NOTHROW(total += Simulation({.seed = seed, .suspicions = true}).run());
    }
    CHECK(total.purchases > 100);
    CHECK(total.compared_reads > 100);
}

TEST_CASE("a fault that lasts harms no other host", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    Stats total;
    for (std::size_t fault = 0; fault < lasting_faults.size(); ++fault) {
        INFO("replay: tests/sim/simulate shop --seed 1 --trace --lasting-fault " << lasting_faults.at(fault));
        REQUIRE_NOTHROW(total += Simulation({.lasting_fault = static_cast<LastingFault>(fault)}).run());
    }
    CHECK(total.compared_medians > lasting_faults.size());
}

TEST_CASE("long requests succeed beside a distant host that keeps its work", "[sim]") {
    base::log::start("shop", base::log::Level::off);
    const std::uint64_t seed = GENERATE(1'008U, 1'009U); // a checkout that saves overtake, and an invoice
    INFO("replay: tests/sim/simulate shop --trace --lasting-fault slow-machine --seed " << seed);
    REQUIRE_NOTHROW(Simulation({.seed = seed, .lasting_fault = LastingFault::slow_machine}).run());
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
