// Stale reads, double orders and lost orders in the answers that the lab's customers get.
#include <catch2/catch.hpp>

#include <bookstore/bookstorectl/verify/check.hpp>
#include <bookstore/platform/base/random.hpp>

#include "bookstorectl/lab/demo/demo_answers.hpp"

namespace answers_test {

using namespace bookstore;
using ctl::demo::Answers;

TEST_CASE("a read is stale only if it began after the newer answer") {
    Answers answers;
    answers.read(2, 7, answers.version_due(2));
    answers.begin_purchase("a", 2);
    const std::uint64_t due_before = answers.version_due(2);
    answers.sold("a", 1);
    answers.read(2, 7, due_before);
    answers.read(3, 1, answers.version_due(3));
    CHECK(answers.stale() == 0);
    answers.read(2, 7, answers.version_due(2));
    CHECK(answers.stale() == 1);
    answers.reset();
    answers.read(2, 7, answers.version_due(2));
    CHECK(answers.stale() == 0);
}

TEST_CASE("a repeated purchase makes no newer version due, and is double only with another order") {
    Answers answers;
    CHECK(answers.begin_purchase("a", 2));
    answers.read(2, 8, answers.version_due(2)); // it shows the sale already
    CHECK_FALSE(answers.begin_purchase("a", 2));
    answers.sold("a", 1);
    answers.sold("a", 1);
    CHECK(answers.version_due(2) == 8);
    CHECK(answers.doubled() == 0);
    answers.sold("a", 2);
    CHECK(answers.doubled() == 1);
}

TEST_CASE("an order whose number another key has is lost, until the counts are reset") {
    Answers answers;
    for (const char* name : {"a", "b", "c"})
        answers.begin_purchase(name, 2);
    answers.confirmed("a", 1, "a");
    answers.confirmed("b", 2, "b");
    answers.shown(1, "a");
    CHECK(answers.replaced() == 0);
    answers.shown(1, "a visitor's");
    answers.confirmed("c", 2, "c");
    CHECK(answers.replaced() == 2);
    answers.reset();
    answers.shown(1, "a visitor's");
    answers.shown(2, "c");
    CHECK(answers.replaced() == 0);
    CHECK(answers.unheard() == 0);
}

TEST_CASE("a sale without an answer is known, so that its copy hides no lost order") {
    Answers answers;
    answers.begin_purchase("a", 2);
    answers.begin_purchase("b", 2);
    CHECK(answers.unheard() == 0);
    answers.sold("a", 1);
    answers.shown(1, "a");
    answers.shown(2, "b");
    CHECK(answers.unheard() == 2);
    answers.confirmed("b", 2, "b");
    answers.reset();
    CHECK(answers.unheard() == 1);
    CHECK(answers.doubled() == 0);
}

TEST_CASE("a sale for which nobody waits counts as bought, once") {
    Answers answers;
    answers.begin_purchase("a", 2);
    answers.begin_purchase("b", 2);
    answers.sold("a", 1);
    answers.stop_waiting("a");
    answers.stop_waiting("b");
    CHECK(answers.bought() == 1);
    answers.shown(2, "b");
    answers.confirmed("a", 1, "a");
    CHECK(answers.bought() == 2);
    CHECK(answers.unheard() == 0);
}

TEST_CASE("a reset counts a double order as bought, and a lost one as never made") {
    Answers answers;
    answers.begin_purchase("a", 2);
    answers.sold("a", 1);
    answers.confirmed("a", 2, "made up");
    answers.reset();
    CHECK(answers.bought() == 2);
    answers.reset(1);
    CHECK(answers.bought() == 1);
    CHECK(answers.unheard() == 0);
}

TEST_CASE("a double order is a fault unless a safeguard was left out, and other damage always is") {
    using ctl::demo::Counts;
    CHECK(Counts{.bought = 3, .sold = 4, .under_way = 1}.are_sound(false));
    CHECK_FALSE(Counts{.doubled = 1}.are_sound(false));
    CHECK(Counts{.doubled = 1}.are_sound(true));
    for (const Counts& counts : {Counts{.lost = 1}, Counts{.extra = 1}, Counts{.stale = 1}})
        CHECK_FALSE(counts.are_sound(true));
}

TEST_CASE("the lab finds a stale read in the same histories as the checker") {
    constexpr std::int64_t copies = 100;
    int stale_histories = 0;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        base::Random random(seed);
        Answers answers;
        verify::History history;
        const auto record = [&](auto what) {
            const auto call = static_cast<verify::Instant>(2 * history.size());
            history.push_back({0, call, call + 1, std::move(what)});
        };
        record(verify::Add{1, {copies, 5}, verify::Add::Outcome::done});
        std::uint64_t sales = 0, cached = 0;
        for (int step = 0; step < 6; ++step) {
            if (step > 0 && random.below(3) == 0) {
                const std::string key = std::to_string(++sales);
                answers.begin_purchase(key, 1);
                answers.sold(key, sales);
                record(verify::Buy{key, {{1, 1, 5}}, verify::Buy::Outcome::bought, sales});
            }
            if (random.below(4) != 0) cached = sales;
            answers.read(1, 1 + cached, answers.version_due(1));
            record(verify::Read{1, verify::BookState{copies - static_cast<std::int64_t>(cached), 5}});
        }
        CAPTURE(seed);
        REQUIRE((answers.stale() > 0) == (verify::check(history).result == verify::Result::violation));
        stale_histories += answers.stale() > 0 ? 1 : 0;
    }
    CHECK(stale_histories > 20);
    CHECK(stale_histories < 180);
}

} // namespace answers_test
