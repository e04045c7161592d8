#include <bookstore/shop/order_state.hpp>

#include <memory>
#include <set>
#include <stdexcept>

#include <catch2/catch.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::order_state_test {
namespace {

constexpr std::uint8_t orders = OrderState::orders_table;
constexpr std::uint8_t recorded = 1;

using base::Row;
using test::noon;
using test::noon_ms;

const std::vector<SoldLine> two_lines{{ItemId{2}, "RPCs for Dummies", 2, 200}, {ItemId{7}, "Spring", 1, 400}};
const std::string two_lines_text = "2 x 2 @ 200 RPCs for Dummies\n7 x 1 @ 400 Spring";

Order order(std::uint64_t number, std::vector<SoldLine> lines = two_lines) {
    const std::int64_t total = total_of(lines);
    return {OrderNumber{number}, "k" + std::to_string(number), noon, std::move(lines), total};
}

std::string ranges_of(const OrderState& state) {
    std::string text;
    for (const auto& [first, last] : state.recorded({}, 100))
        text += std::to_string(number(first)) + "-" + std::to_string(number(last)) + " ";
    return text;
}

std::vector<Order> not_stored(const OrderState& state, OrderNumber after, std::size_t limit) {
    std::vector<Order> found;
    for (const base::Row& row :
         state.not_stored({OrderState::orders_table, static_cast<std::int64_t>(after), limit}))
        found.push_back(OrderState::order_of(row));
    return found;
}

TEST_CASE("orders are recorded once, in any sequence", "[shop][order]") {
    OrderState state;
    CHECK(state.last_number() == OrderNumber{0});
    const std::uint64_t empty = state.digest();
    for (const std::uint64_t number : {2u, 1u, 5u, 3u, 2u, 5u})
        CHECK(state.apply(RecordOrder{order(number)}) == OrderOutcome{Done{}});
    CHECK(state.changed_rows() == 4);
    CHECK(ranges_of(state) == "1-3 5-5 ");
    CHECK(state.last_number() == OrderNumber{5});
    CHECK(state.is_recorded(OrderNumber{3}));
    CHECK_FALSE(state.is_recorded(OrderNumber{4}));
    CHECK_FALSE(state.is_recorded(OrderNumber{6}));
    CHECK(state.recorded(OrderNumber{4}, 1) == std::vector{test::one_order(5)});
    CHECK(state.digest() != empty);
}

TEST_CASE("invalid orders are refused", "[shop][order]") {
    OrderState state;
    const auto refused = [&](const Order& invalid) {
        CHECK(state.apply(RecordOrder{invalid}) == OrderOutcome{InvalidCommand{}});
    };
    refused(order(0));
    refused(order(1, {}));
    refused(order(1, {{ItemId{1}, "T", 0, 1}}));
    refused(order(1, {{ItemId{1}, "T", 1, -1}}));
    refused(order(1, {{ItemId{1}, "", 1, 1}}));
    Order wrong = order(1);
    wrong.total += 1;
    refused(wrong);
    wrong = order(1);
    wrong.key.clear();
    refused(wrong);
    CHECK_THROWS_AS(state.apply("\xffnonsense"), base::UnknownCommand);
    CHECK(state.last_number() == OrderNumber{0});
    CHECK(state.digest() == 0);
}

TEST_CASE("an order is in memory until it is stored", "[shop][order][rows]") {
    OrderState state;
    test::StoredRows rows;
    state.apply(RecordOrder{order(1)});
    state.apply(RecordOrder{order(3)});
    rows.apply(state.take_changes());
    state.apply(RecordOrder{order(2)});
    CHECK(not_stored(state, {}, 10) == std::vector{order(1), order(2), order(3)});
    CHECK(not_stored(state, OrderNumber{1}, 1) == std::vector{order(2)});
    state.changes_stored();
    CHECK(not_stored(state, {}, 10) == std::vector{order(2)});
    rows.store(state);
    CHECK(not_stored(state, {}, 10).empty());
    CHECK(state.take_changes().empty());

    CHECK(rows.row(orders, 3) == Row{3, "k3", noon_ms, 800, two_lines_text});
    CHECK(OrderState::order_of(rows.row(orders, 3)) == order(3));
    CHECK(std::get<std::string>(rows.row(recorded, 1)[1]) == "1-3");
}

TEST_CASE("invalid order rows are refused", "[shop][order][rows]") {
    const auto refused = [](const Row& row) {
        CHECK_THROWS_AS(OrderState::order_of(row), std::runtime_error);
    };
    const std::string line = "1 x 1 @ 1 T";
    CHECK(OrderState::order_of({1, "k", 0, 1, line}).total == 1);
    refused({0, "k", 0, 1, line});
    refused({1, "k k", 0, 1, line});
    refused({1, "k", 0, 1});
    refused({1, "k", 0, 1, ""});
    refused({1, "k", 0, 1, "01 x 1 @ 1 T"});
    refused({1, "k", 0, 0, "1 x 0 @ 1 T"});
    refused({1, "k", 0, -1, "1 x 1 @ -1 T"});
    refused({1, "k", 0, 2, line}); // not the sum of the lines

    OrderState state;
    const char* numbers = GENERATE("", "1", "0-4", "5-4", "1-4 5-6", "5-6 1-2", "1-4,6-7", "01-4");
    CAPTURE(numbers);
    CHECK_THROWS_AS(state.load(recorded, {1, numbers, 7}), std::runtime_error);
    CHECK_THROWS_AS(state.load(orders, {1, "k", 0, 1, line}), std::runtime_error); // stays in the store
}

TEST_CASE("order replicas that apply the same commands agree, reloaded or not", "[shop][order][property]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 21));
    CAPTURE(seed);
    base::Random random(seed);
    OrderState steady;
    auto restarted = std::make_unique<OrderState>();
    test::StoredRows rows;
    std::set<std::uint64_t> numbers;

    for (int i = 0; i < 500; ++i) {
        // Roughly in sequence, some twice.
        const std::uint64_t next = 1 + random.below(numbers.size() + 5);
        const std::string command = encode(OrderCommand{RecordOrder{order(next)}});
        const std::string outcome = steady.apply(command);
        numbers.insert(next);
        REQUIRE(restarted->apply(command) == outcome);
        REQUIRE(steady.digest() == restarted->digest());
        REQUIRE(number(steady.last_number()) == *numbers.rbegin());

        if (random.below(7) == 0) rows.store(*restarted);
        if (random.below(40) == 0) {
            rows.store(*restarted);
            restarted = std::make_unique<OrderState>();
            rows.load_into(*restarted);
            REQUIRE(steady.digest() == restarted->digest());
            REQUIRE(steady.recorded({}, 1'000) == restarted->recorded({}, 1'000));
            REQUIRE(restarted->take_changes().empty());
        }
    }
    rows.store(*restarted);
    CHECK(rows.size() == numbers.size() + 1);
    CHECK(rows.digest() == steady.digest());
}

} // namespace
} // namespace bookstore::shop::order_state_test
