#include <bookstore/platform/record/codec.hpp>
#include <bookstore/shop/commands.hpp>

#include <limits>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/bytes.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::commands_test {
namespace {

constexpr auto int_min = std::numeric_limits<std::int64_t>::min();
constexpr auto int_max = std::numeric_limits<std::int64_t>::max();
constexpr auto id_max = std::numeric_limits<std::uint64_t>::max();

const std::vector<SoldLine> two_lines{{ItemId{1}, "RPCs for Dummies", 2, 200}, {ItemId{300}, "", 1, 0}};

const std::vector<CatalogCommand> catalog_commands{
    LoadCatalog{},
    LoadCatalog{3, true, default_catalog()},
    Sell{"key", {{ItemId{1}, 2}, {ItemId{id_max}, int_max}}, base::WallTime{1'700'000'000'000}},
    Sell{"", {}, base::WallTime{int_min}},
    Update{ItemId{1}, 5, std::nullopt},
    Update{ItemId{1}, std::nullopt, 0},
    Update{ItemId{1}, int_min, int_max},
    Update{ItemId{1}, std::nullopt, std::nullopt},
    Update{ItemId{1}, 5, 7, {"key", base::WallTime{9}, std::vector<std::uint64_t>{0, id_max}}},
    Update{ItemId{1}, 5, {}, {"", {}, std::vector<std::uint64_t>{}}},
    AddBook{default_catalog().front(), {"key", base::WallTime{9}, {}}},
    AddBook{{ItemId{0}, "title \n\" with anything", std::string("to\0pic", 6), -1, int_max}},
    ConfirmSales{},
    ConfirmSales{{{OrderNumber{1}, OrderNumber{7}}, {OrderNumber{9}, OrderNumber{id_max}}}},
    ForgetKeys{OrderNumber{17}, 0, id_max},
    KeyAge{OrderNumber{7}, 3, 86'400},
    HashKeys{},
    SellAtTotal{{"key", {{ItemId{1}, 2}}, base::WallTime{9}}, int_max},
    MatchQuotedKeys{},
    CountInvoicesByYear{},
    SwitchRules{},
    ServeQueues{{ItemId{1}, ItemId{2}}, base::WallTime{9}},
    LimitMemory{id_max},
    RenumberChanges{17, id_max},
    ContinueOrders{OrderNumber{100'000}},
};

const std::vector<CatalogOutcome> catalog_outcomes{
    Done{},
    Sold{OrderNumber{17}, two_lines, 400, base::WallTime{5}},
    Sold{},
    AlreadySold{OrderNumber{17}},
    OutOfStock{{{ItemId{1}, 0}, {ItemId{id_max}, int_max}}},
    UnknownItem{ItemId{9}},
    KeyReused{},
    Updated{default_catalog().front()},
    UpdateRefused{default_catalog().back()},
    IdTaken{},
    InvalidCommand{},
    NotReady{},
    MemoryFull{},
    ConditionFailed{id_max},
    TotalChanged{two_lines},
};

const std::vector<OrderCommand> order_commands{
    RecordOrder{{OrderNumber{17}, "key", base::WallTime{-5}, two_lines, 400}},
    RecordOrder{},
    NoteFollowing{true},
};

const std::vector<OrderOutcome> order_outcomes{
    Done{},
    InvalidCommand{},
};

template <typename T>
using Decode = base::result<T> (*)(std::string_view bytes);

template <typename T>
void check_round_trip(const std::vector<T>& values, Decode<T> decode) {
    for (const T& value : values) {
        const auto decoded = decode(encode(value));
        REQUIRE(decoded.has_value());
        CHECK(*decoded == value);
    }
}

TEST_CASE("commands and outcomes can be encoded and decoded", "[shop][codec]") {
    check_round_trip(catalog_commands, decode_catalog_command);
    check_round_trip(catalog_outcomes, decode_catalog_outcome);
    check_round_trip(order_commands, decode_order_command);
    check_round_trip(order_outcomes, record::decode<OrderOutcome>);
}

TEST_CASE("the encoding in existing logs does not change", "[shop][codec]") {
    CHECK(encode(CatalogCommand{Sell{"k", {{ItemId{3}, 1}}, base::WallTime{1}}}) ==
          std::string("\x02\x01k\x01\x03\x02\x02"));
    CHECK(encode(CatalogCommand{Update{ItemId{3}, -1, 7}}) == std::string("\x03\x03\x03\x01\x0e\0", 6));
    CHECK(encode(CatalogCommand{ForgetKeys{OrderNumber{7}, 5, 6}}) == std::string("\x06\x07\x05\x06"));
    CHECK(encode(CatalogCommand{KeyAge{OrderNumber{7}, 5, 6}}) == std::string("\x0a\x07\x05\x06"));
    CHECK(encode(CatalogCommand{HashKeys{}}) == std::string("\x0b"));
    CHECK(encode(CatalogOutcome{NotReady{}}) == std::string("\x0b"));
    CHECK(encode(OrderCommand{
              RecordOrder{{OrderNumber{9}, "k", base::WallTime{1}, {{ItemId{3}, "T", 1, 5}}, 5}}}) ==
          std::string("\x01\x09\x01k\x02\x01\x03\x01T\x02\x0a\x0a"));
    CHECK(encode(OrderCommand{NoteFollowing{true}}) == std::string("\x0c\x01"));
    CHECK(encode(OrderOutcome{InvalidCommand{}}) == std::string("\x02"));
}

template <typename T>
void check_damage(const std::vector<T>& values, Decode<T> decode) {
    base::Random random(2024);
    for (const T& value : values) {
        test::truncate(encode(value), [decode](std::string_view bytes) {
            CHECK(decode(bytes).error() == base::Errc::corrupt);
        });
        test::flip(encode(value), random, 500, [decode](std::string_view bytes) {
            const auto decoded = decode(bytes);
            if (decoded) CHECK(decode(encode(*decoded)).value() == *decoded);
        });
        CHECK_FALSE(decode(encode(value) + '\0').has_value());
    }
}

TEST_CASE("damaged bytes are refused or decode to a valid value", "[shop][codec]") {
    check_damage(catalog_commands, decode_catalog_command);
    check_damage(catalog_outcomes, decode_catalog_outcome);
    check_damage(order_commands, decode_order_command);
    check_damage(order_outcomes, record::decode<OrderOutcome>);
}

TEST_CASE("unknown kinds are refused", "[shop][codec]") {
    CHECK_FALSE(decode_catalog_command(std::string(1, '\0')).has_value());
    CHECK_FALSE(decode_catalog_command("\x0e").has_value());
    CHECK_FALSE(decode_catalog_outcome(std::string(1, '\0')).has_value());
    CHECK_FALSE(decode_catalog_outcome("\x0f").has_value());
    CHECK_FALSE(decode_order_command("\x02").has_value());
    CHECK_FALSE(record::decode<OrderOutcome>("\x03").has_value());
}

TEST_CASE("a length that exceeds the input is refused before memory is allocated", "[shop][codec]") {
    const auto claim = [](std::string before, std::uint64_t count) {
        base::ByteWriter out;
        out.raw(before);
        out.varint(count);
        out.raw(std::string(1000, '\1'));
        return out.take();
    };
    CHECK_FALSE(decode_catalog_command(claim({"\x01\0\0", 3}, id_max)).has_value()); // LoadCatalog's books
    CHECK_FALSE(decode_catalog_command(claim("\x02\1k", id_max / 16)).has_value());  // Sell's lines
    CHECK_FALSE(decode_catalog_command(claim("\x05", 1'000'000'000)).has_value());   // ConfirmSales' ranges
    CHECK_FALSE(decode_catalog_outcome(claim("\x02\1", 1'000'000)).has_value());     // Sold's lines
    CHECK_FALSE(decode_catalog_outcome(claim("\x04", 101)).has_value()); // above the limit of lines
}

} // namespace
} // namespace bookstore::shop::commands_test
