#include <bookstore/shop/order.hpp>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/limits.hpp>

namespace bookstore::shop::order_test {
namespace {

namespace limits = base::limits;

TEST_CASE("valid lines have no problem", "[shop][order]") {
    const auto most = static_cast<std::int64_t>(limits::quantity_max);
    CHECK(!problem_with(std::vector<Line>{{ItemId{1}, 1}}));
    CHECK(!problem_with(std::vector<Line>{{ItemId{2}, most}, {ItemId{1}, 1}}));
    CHECK(!problem_with(std::vector<Line>{{ItemId{item_number_max}, 1}}));

    std::vector<Line> full;
    for (std::uint64_t i = 1; i <= limits::lines_per_order_max; ++i)
        full.push_back({ItemId{i}, 1});
    CHECK(!problem_with(full));
    full.push_back({ItemId{full.size() + 1}, 1});
    CHECK(problem_with(full) == "lines must not have more than 100 elements");
}

TEST_CASE("the problem of invalid lines is described", "[shop][order]") {
    const auto most = static_cast<std::int64_t>(limits::quantity_max);
    CHECK(problem_with(std::vector<Line>{}) == "lines must not be empty");
    CHECK(problem_with(std::vector<Line>{{ItemId{0}, 1}}));
    CHECK(problem_with(std::vector<Line>{{ItemId{item_number_max + 1}, 1}}));
    CHECK(problem_with(std::vector<Line>{{ItemId{1}, 0}}) == "quantity must be from 1 to 1000000");
    CHECK(problem_with(std::vector<Line>{{ItemId{1}, -1}}));
    CHECK(problem_with(std::vector<Line>{{ItemId{1}, most + 1}}));
    CHECK(problem_with(std::vector<Line>{{ItemId{3}, 1}, {ItemId{1}, 1}, {ItemId{3}, 2}}) ==
          "item 3 must not be on more than one line");
}

TEST_CASE("an idempotency key is 1 to 255 visible ASCII characters", "[shop][order]") {
    CHECK(is_idempotency_key("!"));
    CHECK(is_idempotency_key("~"));
    CHECK(is_idempotency_key(std::string(255, 'k')));
    CHECK_FALSE(is_idempotency_key(""));
    CHECK_FALSE(is_idempotency_key(std::string(256, 'k')));
    CHECK_FALSE(is_idempotency_key("a key"));
    CHECK_FALSE(is_idempotency_key("tab\t"));
    CHECK_FALSE(is_idempotency_key("del\x7f"));
    CHECK_FALSE(is_idempotency_key("caf\xc3\xa9"));
    CHECK_FALSE(is_idempotency_key(std::string_view("nul\0", 4)));
}

TEST_CASE("order numbers continue by the clock, so that two restores of one backup share none",
          "[shop][order]") {
    constexpr std::int64_t now_ms = 1'769'860'800'000; // 2026-01-31T12:00:00Z
    for (const OrderNumber last : {OrderNumber{0}, OrderNumber{7}, OrderNumber{100'003}}) {
        const auto first = following(last, base::WallTime{now_ms});
        CHECK(number(first) == 3'417'120'000'000);
        CHECK(number(following(last, base::WallTime{now_ms + 1'000})) == number(first) + 100'000);
        CHECK(are_consecutive(last, first));
    }
    SECTION("a clock that is behind reuses no known number") {
        CHECK(following(OrderNumber{7}, base::WallTime{-5}) == OrderNumber{100'000});
        const OrderNumber last{9'000'000'000'005};
        CHECK(following(last, base::WallTime{now_ms}) == OrderNumber{9'000'000'100'000});
    }
    SECTION("a clock that is ahead leaves the numbers exact in JSON") {
        CHECK(number(following(OrderNumber{7}, base::WallTime{INT64_MAX})) <= order_number_max / 4);
    }
}

TEST_CASE("the total of the largest order fits 64 bits", "[shop][order]") {
    const SoldLine dearest{ItemId{1}, "t", static_cast<std::int64_t>(limits::quantity_max), amount_max};
    const std::vector<SoldLine> lines(limits::lines_per_order_max, dearest);
    CHECK(total_of(lines) == 1'000'000'000'000'000'000);
    CHECK(total_of({{ItemId{1}, "a", 2, 100}, {ItemId{2}, "b", 1, 50}}) == 250);
}

} // namespace
} // namespace bookstore::shop::order_test
