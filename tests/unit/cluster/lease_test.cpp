#include <catch2/catch.hpp>

#include <bookstore/cluster/lease.hpp>

namespace bookstore::cluster::lease_test {
namespace {

using base::milliseconds;
using base::TimePoint;
using Sessions = std::vector<FrontendSession>;

constexpr TimePoint at(int ms) {
    return TimePoint{} + milliseconds(10'000 + ms);
}
constexpr LeaseGrant grant_of(std::uint64_t term) {
    return {term, 7, milliseconds(1'000)};
}

TEST_CASE("a lease counts from before it was asked for", "[cluster][lease]") {
    ClientLease lease;
    CHECK_FALSE(lease.live(at(0)));
    CHECK(lease.known_term() == 0);
    CHECK(lease.granted(grant_of(5), at(0), at(400)));
    CHECK(lease.known_term() == 5);
    CHECK(lease.until() == at(1'000));
    CHECK(lease.live(at(999)));
    CHECK_FALSE(lease.live(at(1'000)));
}

TEST_CASE("a renewal prolongs and is no new registration", "[cluster][lease]") {
    ClientLease lease;
    lease.granted(grant_of(5), at(0), at(10));
    CHECK_FALSE(lease.granted(grant_of(5), at(250), at(260)));
    CHECK(lease.until() == at(1'250));
    CHECK_FALSE(lease.granted(grant_of(5), at(100), at(270))); // overtaken by the other
    CHECK(lease.until() == at(1'250));
}

TEST_CASE("a later epoch is a new registration in the same term, an earlier one that comes late is not",
          "[cluster][lease]") {
    ClientLease lease;
    auto later = grant_of(5);
    later.epoch = 1;
    lease.granted(grant_of(5), at(0), at(10));
    CHECK(lease.granted(later, at(250), at(260)));
    CHECK(lease.live(at(1'249)));
    CHECK_FALSE(lease.granted(later, at(300), at(310)));
    CHECK_FALSE(lease.granted(grant_of(5), at(100), at(320)));
    CHECK_FALSE(lease.granted(later, at(400), at(410)));
    CHECK(lease.granted(grant_of(6), at(500), at(510))); // another leader counts anew
}

TEST_CASE("an expired grant changes nothing", "[cluster][lease]") {
    ClientLease lease;
    CHECK_FALSE(lease.granted(grant_of(5), at(0), at(1'000)));
    CHECK_FALSE(lease.live(at(1'000)));
    CHECK(lease.known_term() == 0);
}

TEST_CASE("another leader's grant is a new registration", "[cluster][lease]") {
    ClientLease lease;
    lease.granted(grant_of(5), at(0), at(10));
    CHECK(lease.granted(grant_of(6), at(20), at(30)));
    CHECK(lease.known_term() == 6);
}

TEST_CASE("a deposed leader's grant changes nothing, even without a registration", "[cluster][lease]") {
    ClientLease lease;
    lease.granted(grant_of(6), at(0), at(10));
    CHECK_FALSE(lease.granted(grant_of(5), at(20), at(30)));
    CHECK(lease.known_term() == 6);
    lease.lost();
    CHECK_FALSE(lease.granted(grant_of(5), at(20), at(40)));
    CHECK_FALSE(lease.live(at(40)));
}

TEST_CASE("after a lapse, or a loss, the same leader's grant is a new registration", "[cluster][lease]") {
    ClientLease lease;
    lease.granted(grant_of(5), at(0), at(10)); // until 1000
    CHECK(lease.granted(grant_of(5), at(900), at(1'000)));
    CHECK(lease.until() == at(1'900));
    lease.lost();
    CHECK_FALSE(lease.live(at(1'001)));
    CHECK(lease.known_term() == 0);
    CHECK(lease.granted(grant_of(5), at(901), at(1'002)));
    CHECK(lease.live(at(1'002)));
}

constexpr FrontendSession f0{0, 100}, f1{1, 200}, f0_again{0, 101};
constexpr TimePoint for_ever = at(1'000'000);

/// Two frontends, leases of 1,000 ms, a margin of 30 ms; leads term 5 from at(0) on.
struct Fixture {
    Fixture() { table.lead(5, at(0)); }

    /// Leads on its own: no predecessor's lease is left. Ends at at(1'100).
    void outwait_predecessors() { REQUIRE(table.may_propose(at(1'100))); }

    LeaseTable table{2, milliseconds(1'000), milliseconds(30)};
};

/// Number of leases that a batch would wait for, if it were announced now.
std::size_t live(LeaseTable table, base::TimePoint now) {
    table.end();
    return table.begin(1'000, now).size();
}

TEST_CASE_METHOD(Fixture, "a grant names the term, the fence and the time", "[cluster][lease]") {
    const auto grant = table.ask(f0, 0, 42, at(10), for_ever);
    REQUIRE(grant.has_value());
    CHECK(grant->term == 5);
    CHECK(grant->fence == 42);
    CHECK(grant->duration == milliseconds(1'000));
    CHECK(live(table, at(10)) == 1);
}

TEST_CASE_METHOD(Fixture,
                 "a new epoch registers every frontend anew with its next renewal, and delays no write",
                 "[cluster][lease]") {
    outwait_predecessors();
    const auto before = table.ask(f0, 0, 42, at(1'110), for_ever);
    table.bump_epoch();
    CHECK(table.may_propose(at(1'120)));
    const auto after = table.ask(f0, 5, 42, at(1'130), for_ever);
    REQUIRE((before && after));
    CHECK(after->epoch > before->epoch);
    CHECK(table.ask(f0, 5, 42, at(1'140), for_ever)->epoch == after->epoch);
}

TEST_CASE_METHOD(Fixture, "nothing is granted at or beyond the leader's authority", "[cluster][lease]") {
    CHECK(table.ask(f0, 0, 1, at(99), at(100)).has_value());
    CHECK_FALSE(table.ask(f0, 5, 1, at(100), at(100)).has_value());
    CHECK_FALSE(table.ask(f1, 0, 1, at(101), at(100)).has_value());
    CHECK(live(table, at(101)) == 1);
    CHECK(live(table, at(1'128)) == 1); // what was refused has not prolonged it
    CHECK(live(table, at(1'129)) == 0);
}

TEST_CASE_METHOD(Fixture, "only a leader grants leases, and only to configured frontends",
                 "[cluster][lease]") {
    CHECK_FALSE(table.ask({2, 300}, 0, 1, at(1), for_ever).has_value());
    CHECK_FALSE(table.ask(f0, 6, 1, at(1), for_ever).has_value()); // registered with a later leader
    table.step_down();
    CHECK_FALSE(table.leading());
    CHECK_FALSE(table.ask(f0, 5, 1, at(1), for_ever).has_value());
    CHECK_FALSE(table.may_propose(at(5'000)));
}

TEST_CASE_METHOD(Fixture, "a new leader waits for its predecessors' leases", "[cluster][lease]") {
    CHECK_FALSE(table.may_propose(at(0)));
    CHECK(table.latest_wait(at(0)) == at(1'030));
    CHECK_FALSE(table.may_propose(at(1'029)));
    CHECK(table.may_propose(at(1'030)));
}

TEST_CASE_METHOD(Fixture, "or until every configured frontend has registered", "[cluster][lease]") {
    table.ask(f0, 4, 1, at(10), for_ever);
    table.ask(f0_again, 0, 1, at(11), for_ever);
    CHECK_FALSE(table.may_propose(at(12))); // two sessions of one frontend are one
    table.ask(f1, 4, 1, at(20), for_ever);
    CHECK(table.may_propose(at(20)));
    CHECK(table.begin(2, at(20)) == Sessions{f0, f0_again, f1});
    CHECK_FALSE(table.may_propose(at(20)));
}

TEST_CASE_METHOD(Fixture, "expired leases do not undo that all frontends have registered",
                 "[cluster][lease]") {
    table.ask(f0, 0, 1, at(0), for_ever);
    table.ask(f1, 0, 1, at(1), for_ever);
    CHECK(table.begin(2, at(1'029)) == Sessions{f0, f1});
    table.end();
    CHECK(table.begin(2, at(1'030)) == Sessions{f1});
    table.end();
    CHECK(table.begin(2, at(1'031)).empty());
    CHECK(table.may_propose(at(1'031)));
}

TEST_CASE_METHOD(Fixture, "a batch waits for every acknowledgement", "[cluster][lease]") {
    outwait_predecessors();
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.ask(f1, 0, 1, at(1'100), for_ever);
    CHECK(table.begin(2, at(1'200)) == Sessions{f0, f1});
    table.acknowledge(f0, 5, 2);
    CHECK(table.waiting(at(1'200)) == Sessions{f1});
    CHECK_FALSE(table.may_propose(at(1'200)));
    table.acknowledge(f1, 5, 2);
    CHECK(table.may_propose(at(1'200)));
    CHECK(table.latest_wait(at(1'200)) == at(1'200));
    table.end();
    CHECK(table.begin(3, at(1'201)) == Sessions{f0, f1}); // each batch anew
    CHECK_FALSE(table.may_propose(at(1'201)));
}

TEST_CASE_METHOD(Fixture, "or until the lease has run out, with the margin", "[cluster][lease]") {
    outwait_predecessors();
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.begin(2, at(1'200));
    CHECK(table.latest_wait(at(1'200)) == at(2'130));
    CHECK_FALSE(table.may_propose(at(2'129)));
    CHECK(table.may_propose(at(2'130)));
    CHECK(table.waiting(at(2'130)).empty());
}

TEST_CASE_METHOD(Fixture, "a frontend that renews but never acknowledges delays a write by one lease at most",
                 "[cluster][lease]") {
    // A frontend whose port refuses the leader's stream while its own streams to the leader are fine.
    outwait_predecessors();
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.begin(2, at(1'200));
    for (int ms = 1'300; ms < 2'200; ms += 100) {
        const auto grant = table.ask(f0, 5, 2, at(ms), for_ever);
        REQUIRE(grant.has_value());
        CHECK(at(ms) + grant->duration == at(2'200));
        CHECK(table.latest_wait(at(ms)) == at(2'230));
        CHECK(table.waiting(at(ms)) == Sessions{f0}); // a renewal is no acknowledgement
    }
    CHECK(table.may_propose(at(2'230)));
}

TEST_CASE_METHOD(Fixture, "a repeated registration is no acknowledgement", "[cluster][lease]") {
    // It may have been long on its way, and its sender have cached under a later grant since.
    outwait_predecessors();
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.begin(2, at(1'200));
    const auto grant = table.ask(f0, 0, 1, at(1'300), for_ever);
    REQUIRE(grant.has_value());
    CHECK(grant->fence == 2); // the announced index, whatever the caller says
    CHECK_FALSE(table.may_propose(at(1'300)));
}

TEST_CASE_METHOD(Fixture, "a frontend that registers while a batch is pending has nothing to acknowledge",
                 "[cluster][lease]") {
    outwait_predecessors();
    table.begin(2, at(1'200));
    CHECK(table.ask(f0, 0, 2, at(1'300), for_ever)->fence == 2);
    CHECK(table.may_propose(at(1'300)));
}

TEST_CASE_METHOD(Fixture, "unless it may still use a predecessor's lease", "[cluster][lease]") {
    table.begin(2, at(100));
    table.ask(f0, 4, 2, at(200), for_ever);
    table.ask(f1, 4, 2, at(200), for_ever);
    CHECK(table.waiting(at(200)) == Sessions{f0, f1});
    CHECK_FALSE(table.may_propose(at(200)));
    table.acknowledge(f0, 5, 2);
    table.acknowledge(f1, 5, 2);
    CHECK(table.may_propose(at(200)));
}

TEST_CASE_METHOD(Fixture, "a restart does not erase the lease of the session before it", "[cluster][lease]") {
    outwait_predecessors();
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.ask(f0_again, 0, 1, at(1'200), for_ever);
    CHECK(live(table, at(1'200)) == 2);
    CHECK(table.begin(2, at(1'300)) == Sessions{f0, f0_again});
    table.acknowledge(f0_again, 5, 2);
    CHECK_FALSE(table.may_propose(at(2'129)));
    CHECK(table.may_propose(at(2'130)));
}

TEST_CASE_METHOD(Fixture, "acknowledgements of another term, index or session count for nothing",
                 "[cluster][lease]") {
    outwait_predecessors();
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.begin(3, at(1'200));
    table.acknowledge(f0, 4, 3);
    table.acknowledge(f0, 5, 2);
    table.acknowledge(f0_again, 5, 3);
    CHECK_FALSE(table.may_propose(at(1'200)));
}

TEST_CASE_METHOD(Fixture, "a frontend whose clock was stopped learns from the epoch that its lease had ended",
                 "[cluster][lease]") {
    ClientLease lease;
    CHECK(lease.granted(*table.ask(f0, 0, 1, at(0), for_ever), at(0), at(1)));
    table.ask(f1, 0, 1, at(100), for_ever);
    CHECK_FALSE(lease.granted(*table.ask(f0, 5, 1, at(250), for_ever), at(250), at(251)));
    table.ask(f0, 5, 1, at(2'500), for_ever); // after a pause of two seconds; this grant is lost
    CHECK(lease.granted(*table.ask(f0, 5, 1, at(2'750), for_ever), at(750), at(751)));
}

TEST_CASE("a new leader also outwaits the renewals of a deposed one", "[cluster][lease]") {
    LeaseTable table(2, milliseconds(1'000), milliseconds(30), base::Duration::max(), milliseconds(300));
    table.lead(5, at(0));
    CHECK(table.latest_wait(at(0)) == at(1'330));

    // These grants may be lost.
    table.ask(f0, 4, 1, at(10), for_ever);
    table.ask(f1, 4, 1, at(10), for_ever);
    table.begin(2, at(20));
    CHECK(table.latest_wait(at(20)) == at(1'330));
}

TEST_CASE_METHOD(Fixture, "one session holds a frontend's id, for one term", "[cluster][lease]") {
    table.admit(f0, 4);
    CHECK_FALSE(table.is_admitted(f0));
    table.admit(f0, 5);
    CHECK(table.is_admitted(f0));
    table.admit(f0_again, 5);
    CHECK_FALSE(table.is_admitted(f0));
    table.lead(6, at(10));
    CHECK_FALSE(table.is_admitted(f0_again));
}

TEST_CASE_METHOD(Fixture, "a death ends the lease of that session alone, for good and without probation",
                 "[cluster][lease]") {
    outwait_predecessors();
    table.admit(f0, 5);
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.begin(2, at(1'200));
    table.died(f0_again);
    CHECK_FALSE(table.may_propose(at(1'200)));
    table.died(f0);
    CHECK(table.may_propose(at(1'200)));
    table.end();
    CHECK_FALSE(table.on_probation(0));
    table.admit(f0, 5); // it had answered before it died
    CHECK_FALSE(table.is_admitted(f0));
}

TEST_CASE_METHOD(Fixture, "a death is no registration", "[cluster][lease]") {
    table.ask(f1, 4, 1, at(10), for_ever);
    table.died(f0);
    CHECK_FALSE(table.may_propose(at(20)));
}

TEST_CASE("a frontend that has forgotten its terms takes the grant of an earlier one", "[cluster][lease]") {
    ClientLease lease;
    lease.granted(grant_of(6), at(0), at(10));
    lease.forget_terms();
    CHECK(lease.known_term() == 0);
    CHECK(lease.granted(grant_of(5), at(2'000), at(2'010)));
}

/// Three frontends, which are slow beyond 250 ms. Each call continues at `now`.
struct ThreeFrontends {
    ThreeFrontends() { table.lead(5, at(-2'000)); }

    bool gets_lease(FrontendSession who) { return table.ask(who, 0, index, at(now), for_ever).has_value(); }
    /// A batch, which the frontends confirm after these times; nothing: never.
    void write(std::array<std::optional<int>, 3> took_ms) {
        for (const FrontendSession who : all)
            gets_lease(who);
        table.begin(++index, at(now));
        for (const FrontendSession who : all)
            if (const auto ms = took_ms.at(who.frontend)) table.acknowledge(who, 5, index, milliseconds(*ms));
        while (!table.may_propose(at(now)))
            now += 10;
        table.end();
    }
    /// The time until `who` gets a lease, if it answers every probe and the others renew theirs.
    int probation_ms(FrontendSession who) {
        for (const int began = now;; now += 10) {
            gets_lease(all[1]);
            table.probed(who, milliseconds(1), at(now));
            if (gets_lease(who)) return now - began;
        }
    }

    static constexpr std::array<FrontendSession, 3> all{f0, f1, FrontendSession{2, 300}};
    LeaseTable table{3, milliseconds(1'000), milliseconds(30), milliseconds(250)};
    int now = 0;
    std::uint64_t index = 1;
};

TEST_CASE_METHOD(ThreeFrontends,
                 "a frontend that has missed an invalidation gets no lease until it is reached",
                 "[cluster][lease]") {
    write({std::nullopt, 1, 1});
    CHECK(now == 1'030);
    CHECK_FALSE(gets_lease(f0));
    CHECK_FALSE(gets_lease(f0_again));
    CHECK(gets_lease(f1));
    table.probed(f0, std::nullopt, at(now));
    write({std::nullopt, 1, 1});
    CHECK(now == 1'030);
    CHECK(probation_ms(f0) == 0);
}

TEST_CASE_METHOD(ThreeFrontends, "probation doubles up to a limit, and starts anew after a quiet time",
                 "[cluster][lease]") {
    for (const int leases : {0, 1, 2, 2, 2}) {
        write({std::nullopt, 1, 1});
        CHECK(probation_ms(f0) == leases * 1'000);
    }
    now += Probation::memory_leases * 1'000;
    write({std::nullopt, 1, 1});
    CHECK(probation_ms(f0) == 0);
}

TEST_CASE_METHOD(ThreeFrontends, "a repeated probation needs one run of the process, unless no other serves",
                 "[cluster][lease]") {
    write({std::nullopt, 1, 1});
    probation_ms(f0);
    write({std::nullopt, 1, 1});
    for (std::uint64_t session = 1; session < 10; ++session, now += 400) {
        gets_lease(f1);
        table.probed({0, session}, milliseconds(1), at(now));
        CHECK(table.on_probation(0));
    }
    now += 1'000;
    table.probed(f0_again, std::nullopt, at(now));
    CHECK(gets_lease(f0_again));
}

TEST_CASE_METHOD(ThreeFrontends, "only the one slow frontend among fast ones is put on probation",
                 "[cluster][lease]") {
    now += 3'000; // long after the election
    for (unsigned batch = 0; batch < 2 * LeaseTable::slow_batches_max; ++batch)
        write({400, batch % 2 == 0 ? 300 : 200, 1});
    CHECK(gets_lease(f0));
    write({1, 1, 1});
    for (unsigned batch = 0; batch < LeaseTable::slow_batches_max; ++batch) {
        CHECK(gets_lease(f0));
        write({400, 1, 1});
    }
    table.probed(f0, milliseconds(400), at(now));
    CHECK_FALSE(gets_lease(f0));
    table.probed(f0, milliseconds(200), at(now));
    CHECK(gets_lease(f0));
}

TEST_CASE("a frontend is slow compared with the median one", "[cluster][lease]") {
    constexpr unsigned frontends = 6;
    const unsigned late = GENERATE(1u, 2u, 3u, 4u);
    LeaseTable table{frontends, milliseconds(1'000), milliseconds(30), milliseconds(250)};
    table.lead(5, at(0));
    for (unsigned id = 0; id < frontends; ++id)
        table.ask({id, 1}, 0, 1, at(0), for_ever);
    table.begin(2, at(0));
    for (unsigned id = 0; id < frontends; ++id)
        table.acknowledge({id, 1}, 5, 2, milliseconds(id + late < frontends ? 1 : 400));
    for (unsigned id = 0; id < frontends; ++id)
        CHECK(table.on_probation(id) == (late <= 2 && id + late >= frontends));
}

TEST_CASE_METHOD(ThreeFrontends, "just after an election, one slow write is enough for probation",
                 "[cluster][lease]") {
    write({1, 1, 1});
    CHECK(gets_lease(f0));
    write({400, 1, 1});
    CHECK_FALSE(gets_lease(f0));
}

TEST_CASE_METHOD(Fixture, "a new term starts without registrations", "[cluster][lease]") {
    outwait_predecessors();
    table.ask(f0, 0, 1, at(1'100), for_ever);
    table.step_down();
    table.lead(7, at(1'150));
    CHECK(table.term() == 7);
    CHECK(live(table, at(1'150)) == 0);
    CHECK(table.latest_wait(at(1'150)) == at(2'180));
}

} // namespace
} // namespace bookstore::cluster::lease_test
