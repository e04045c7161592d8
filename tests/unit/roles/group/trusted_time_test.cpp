#include <catch2/catch.hpp>

#include "roles/catalog/checkout/pause_clock.hpp"
#include "roles/group/clock_exchange.hpp"
#include "support/virtual_scheduler.hpp"

namespace bookstore::roles::trusted_time_test {

using base::seconds;
constexpr std::int64_t day = 86'400;

/// A process on the host "a".
struct Voter {
    test::VirtualScheduler host;
    TrustedTime time{host};
    const ClockOffset truth = clock_offset(host.wall_now(), host.now());

    ClockVote vote(const char* name, std::int64_t ahead = 0) const { return {name, truth + seconds(ahead)}; }
    static ClockVote silent(const char* name) { return {name}; }
    void count(std::vector<ClockVote> others, bool listening = false) {
        others.push_back({"a", clock_offset(host.wall_now(), host.now())});
        time.count(others, listening);
    }
    std::int64_t error() const { return (clock_offset(time.wall_now(), host.now()) - truth) / seconds(1); }
};

TEST_CASE_METHOD(Voter, "a host has one vote, however many processes it runs", "[roles][time]") {
    host.move_wall_clock(seconds(day));
    count({vote("a", day), vote("a", day), vote("a", day), vote("b"), vote("c")});
    CHECK(time.is_agreed());
    CHECK(error() == 0);
    CHECK(time.host_error() == seconds(day));
}

TEST_CASE_METHOD(Voter, "two hosts must agree, also when a third is down", "[roles][time]") {
    const std::int64_t ahead = GENERATE(-21, -20, 0, 20, 21);
    std::vector<ClockVote> others{vote("b", ahead)};
    if (GENERATE(false, true)) others.push_back(silent("c"));
    count(others);
    CHECK(time.is_agreed() == (std::abs(ahead) <= 20));
    CHECK(error() == (ahead == 21 ? 21 : 0));
}

TEST_CASE_METHOD(Voter, "without a majority the last agreed time goes on", "[roles][time]") {
    count({vote("b"), silent("c")});
    host.move_wall_clock(seconds(day));
    CHECK(error() == 0);
    host.run_for(seconds(day));
    count({vote("b"), silent("c")});
    CHECK_FALSE(time.is_agreed());
    CHECK(error() == 0);

    host.run_for(TrustedTime::holdover_max);
    count({silent("b"), silent("c")});
    CHECK(error() == 0);
    host.run_for(seconds(1));
    count({silent("b"), silent("c")});
    CHECK(error() == day);
}

TEST_CASE_METHOD(Voter, "a new process follows a clock that a majority has confirmed", "[roles][time]") {
    host.move_wall_clock(seconds(day));
    count({vote("b"), silent("c")}, true);
    CHECK_FALSE(time.is_known());
    count({{"b", truth, truth}, silent("c")}, true);
    CHECK(time.is_known());
    CHECK_FALSE(time.is_agreed());
    CHECK(error() == 0);
}

TEST_CASE_METHOD(Voter, "a new process keeps its clock if a wrong host still holds that time",
                 "[roles][time]") {
    count({{"b", truth + seconds(day), truth}, silent("c")});
    CHECK_FALSE(time.is_agreed());
    CHECK(error() == 0);
}

TEST_CASE_METHOD(Voter, "a leader refuses stamps that are over a minute off", "[roles][time]") {
    const std::int64_t ahead = GENERATE(-61, -60, 60, 61);
    const base::WallTime at = shop::later_by(host.wall_now(), ahead);
    const bool fits = std::abs(ahead) <= 60;
    const shop::Sell sell{"key", {{shop::ItemId{1}, 1}}, at};
    const shop::Reserve reserve{.key = "key", .lines = sell.lines, .author = {"", at}};
    const shop::SellAtCounter sale{.lines = {}, .terms = {.author = {"", at}}};
    const auto takes = [&](const shop::CatalogCommand& command) {
        return is_timely(time, cluster::Role::catalog, shop::encode(command));
    };
    count({silent("b")}, true);
    CHECK(takes(sell) == fits);
    CHECK_FALSE(takes(reserve));
    CHECK_FALSE(takes(sale)); // it may date an invoice
    count({vote("b")});
    CHECK(takes(reserve) == fits);
    CHECK(takes(sale) == fits);
    CHECK(takes(shop::SellAtTotal{sell, 1}) == fits);
    CHECK(takes(shop::Update{shop::ItemId{1}, 1, {}, {.author = {"", at}}}) == fits);
    CHECK(takes(shop::HashKeys{}));
    const shop::OrderCommand change = shop::ChangeCustomers{0, {}, at};
    CHECK(is_timely(time, cluster::Role::order, shop::encode(change)) == fits);
}

struct Leader {
    test::VirtualScheduler host;
    catalog::PauseClock clock;
    shop::NoteTime stored;
    shop::EntryNumber restored{};

    std::int64_t pause() {
        for (;;) {
            const auto reading = clock.read(stored, restored, host.wall_now(), host.now());
            if (!reading.is_due) return reading.note.pause_seconds;
            REQUIRE(std::exchange(stored, reading.note) != reading.note);
        }
    }
    std::int64_t pause_after_running(std::int64_t time) {
        for (; time > 0; time -= 60) {
            pause();
            host.pause_for(seconds(60));
        }
        return pause();
    }
    std::int64_t pause_after_stop(std::int64_t time) {
        clock = {};
        host.pause_for(seconds(time));
        return pause();
    }
};

TEST_CASE_METHOD(Leader, "a pause lasts for a day of running time", "[roles][time]") {
    CHECK(pause_after_running(day) == 0);
    CHECK(pause_after_stop(day) == 0);
    SECTION("after a jump") {
        host.move_wall_clock(seconds(GENERATE(-3'601, 3'601)));
    }
    SECTION("after a long stop") {
        pause_after_stop(day + 1);
    }
    SECTION("after days without a majority") {
        host.pause_for(seconds(2 * day));
    }
    CHECK(pause_after_running(day / 2) == day / 2);
    CHECK(pause_after_stop(day / 2) == day / 2);
    CHECK(pause_after_running(day / 2 - 60) == 60);
    CHECK(pause_after_running(60) == 0);
    CHECK(pause_after_stop(1) == 0);
}

TEST_CASE_METHOD(Leader, "a restore pauses for three days, also from a backup without a note",
                 "[roles][time]") {
    if (GENERATE(false, true)) pause();
    restored = shop::EntryNumber{static_cast<std::uint64_t>(host.wall_now()) * 1'000};
    CHECK(pause() == 3 * day);
    CHECK(pause_after_stop(9 * day) == 3 * day);
    CHECK(pause_after_running(3 * day) == 0);
    stored = {}; // an upgrade long after a restore
    CHECK(pause() == 0);
}

} // namespace bookstore::roles::trusted_time_test
