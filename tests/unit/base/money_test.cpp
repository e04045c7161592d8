#include <bookstore/platform/base/money.hpp>

#include <catch2/catch.hpp>

namespace bookstore::base::money_test {
namespace {

TEST_CASE("decimals follow ISO 4217, also where browsers differ", "[base][money]") {
    CHECK(decimals_of("USD") == 2);
    CHECK(decimals_of("JPY") == 0);
    CHECK(decimals_of("XPF") == 0);
    CHECK(decimals_of("KWD") == 3);
    CHECK(decimals_of("CLF") == 4);
    CHECK(decimals_of("IQD") == 3);
    CHECK(decimals_of("ALL") == 2);
    CHECK(decimals_of("UKP") == 2);
}

TEST_CASE("only whole codes are currencies", "[base][money]") {
    for (const char* code : {"AED", "GBP", "JPY", "ZWG"})
        CHECK(is_currency(code));
    for (const char* code : {"", "UKP", "usd", "US", "D A", "AED AFN", "XXX"})
        CHECK_FALSE(is_currency(code));
}

TEST_CASE("an amount is read with the decimals of its currency", "[base][money]") {
    CHECK(parse_amount("1500", 0) == 1'500);
    CHECK(parse_amount("1500.00", 0) == 1'500);
    CHECK(parse_amount("12,5", 2) == 1'250);
    CHECK(parse_amount("12", 2) == 1'200);
    CHECK(parse_amount("1.250", 3) == 1'250);
    CHECK(parse_amount("1.25", 3) == 1'250);
    CHECK(parse_amount("99999999999999999999", 2) == INT64_MAX);
}

TEST_CASE("an amount that could be misread is refused", "[base][money]") {
    for (const char* text : {"1,500", "1.000", "15.5", "1 500", "1,500.00", "1e3"})
        CHECK_FALSE(parse_amount(text, 0));
    for (const char* text : {"", ".5", "5.", "1.300", "1.2345", "1.-5", "$5", "1.2.3"})
        CHECK_FALSE(parse_amount(text, 2));
    CHECK_FALSE(parse_amount("1.2345", 3));
}

} // namespace
} // namespace bookstore::base::money_test
