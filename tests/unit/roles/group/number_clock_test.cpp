#include "roles/group/number_clock.hpp"

#include <catch2/catch.hpp>

namespace number_clock_test {

using bookstore::roles::NumberClock;
using namespace bookstore;
using base::seconds;

namespace {
constexpr base::TimePoint start{seconds(1'000)};
}

TEST_CASE("a number is old enough once it was seen that long ago", "[roles][number_clock]") {
    NumberClock clock(seconds(100));
    CHECK(clock.old_number(start) == 0);
    clock.record(7, start);
    CHECK(clock.old_number(start + seconds(99)) == 0);
    CHECK(clock.old_number(start + seconds(100)) == 7);

    clock.record(9, start + seconds(50));
    CHECK(clock.old_number(start + seconds(149)) == 7);
    CHECK(clock.old_number(start + seconds(150)) == 9);
}

TEST_CASE("a number is as old as the first time it was seen", "[roles][number_clock]") {
    NumberClock clock(seconds(100));
    for (int second = 0; second <= 100; ++second)
        clock.record(7, start + seconds(second));
    CHECK(clock.old_number(start + seconds(100)) == 7);
}

TEST_CASE("lower numbers are ignored", "[roles][number_clock]") {
    NumberClock clock(seconds(100));
    clock.record(9, start);
    clock.record(7, start + seconds(60));
    CHECK(clock.old_number(start + seconds(100)) == 9);
    CHECK(clock.old_number(start + seconds(160)) == 9);
}

TEST_CASE("a number is never old too early, and at most a hundredth too late", "[roles][number_clock]") {
    NumberClock clock(seconds(100));
    for (int tenth = 0; tenth < 10'000; ++tenth) {
        const auto now = start + base::milliseconds(100 * tenth);
        clock.record(static_cast<std::uint64_t>(1 + tenth), now);
        const auto old = clock.old_number(now);
        CHECK((old > 0) == (tenth >= 1'000));
        if (old == 0) continue;
        const int age = tenth + 1 - static_cast<int>(old);
        CHECK(age >= 1'000);
        CHECK(age <= 1'010);
    }
}

} // namespace number_clock_test
