#include <bookstore/shop/pricing.hpp>

#include <numeric>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>

namespace bookstore::shop::pricing_test {
namespace {

using Amounts = std::vector<std::int64_t>;

SoldLine line_of(std::int64_t quantity, std::int64_t cost) {
    return {ItemId{1}, "T", quantity, cost};
}

TEST_CASE("tax is a part of the total, rounded half up for each rate", "[shop][pricing]") {
    const Quote quote = make_quote({line_of(1, 1499)}, {""}, {390, {{"books", 7'000}}});
    CHECK(quote.total == 1889);
    CHECK(quote.tax == std::vector<TaxPart>{{"7", 124, 1889}});
    CHECK(make_quote({line_of(1, 3)}, {""}, {0, {{"books", 20'000}}}).tax.at(0).amount == 1); // 0.5
    CHECK(make_quote({line_of(1, 2)}, {""}, {0, {{"books", 20'000}}}).tax.at(0).amount == 0);
    CHECK(make_quote({line_of(2, 500)}, {""}, {100}) == Quote{{line_of(2, 500)}, 100, {}, 1100});
}

TEST_CASE("shipping is divided among the rates, and an unknown class has the first one", "[shop][pricing]") {
    const Tariff tariff{400, {{"books", 5'500}, {"gifts", 20'000}, {"maps", 5'500}}};
    const Quote quote = make_quote({line_of(1, 1000), line_of(1, 1000), line_of(1, 1000), line_of(1, 1000)},
                                   {"gifts", "maps", "", "unknown"}, tariff);
    CHECK(quote.tax == std::vector<TaxPart>{{"5.5", 172, 3300}, {"20", 183, 1100}});
    CHECK(tax_in(quote.total, quote.tax) == quote.tax);
    CHECK(tax_in(440, quote.tax) == std::vector<TaxPart>{{"5.5", 17, 330}, {"20", 18, 110}});
}

TEST_CASE("the largest order has exact tax", "[shop][pricing]") {
    const std::vector<SoldLine> lines(base::limits::lines_per_order_max,
                                      line_of(base::limits::quantity_max, amount_max));
    const Quote quote = make_quote(lines, std::vector<std::string>(lines.size()), {0, {{"books", 25'000}}});
    CHECK(quote.tax.at(0).amount == quote.total / 5);
}

TEST_CASE("apportioned parts add up, and each is within 1 of its share", "[shop][pricing]") {
    CHECK(apportion(100, {1, 1, 1}) == Amounts{34, 33, 33});
    CHECK(apportion(-100, {1, 1, 1}) == Amounts{-34, -33, -33});
    CHECK(apportion(5, {0, 0}) == Amounts{5, 0});
    base::Random random(1);
    for (int round = 0; round < 1'000; ++round) {
        const auto amount = static_cast<std::int64_t>(random.below(10'000));
        Amounts weights(1 + random.below(5));
        std::ranges::generate(weights, [&] { return static_cast<std::int64_t>(1 + random.below(1'000)); });
        const std::int64_t sum = std::reduce(weights.begin(), weights.end());
        const Amounts parts = apportion(amount, weights);
        REQUIRE(std::reduce(parts.begin(), parts.end()) == amount);
        for (std::size_t i = 0; i < parts.size(); ++i)
            REQUIRE(std::abs(parts[i] * sum - amount * weights[i]) < sum);
    }
}

} // namespace
} // namespace bookstore::shop::pricing_test
