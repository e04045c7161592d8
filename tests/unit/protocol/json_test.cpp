#include <catch2/catch.hpp>

#include <string>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/protocol.hpp>

namespace json_test {

using namespace bookstore;
using namespace bookstore::roles;

namespace {

const shop::Book rpcs{shop::ItemId{2}, "RPCs for Dummies", "ds", 200, 5, 17};
const shop::Book odd{shop::ItemId{9}, "\"Back\\slash\" \xe2\x82\xac\x7f", "a\tb", 0, 0};

std::string escaped(std::string_view text) {
    std::string out;
    record::append_string(out, text);
    return out;
}

template <typename T>
void check_refused(const record::Parsed<T>& parsed, const std::string& words) {
    CHECK_FALSE(parsed.value);
    CHECK_THAT(parsed.problem, Catch::Contains(words));
}

} // namespace

TEST_CASE("books are written in the API's shapes", "[roles][json]") {
    CHECK(record::to_json(rpcs) ==
          R"({"id":2,"title":"RPCs for Dummies","topic":"ds","cost":200,"stock":5,"version":17})");
    CHECK(record::to_json(odd) ==
          "{\"id\":9,\"title\":\"\\\"Back\\\\slash\\\" \xe2\x82\xac\x7f\",\"topic\":\"a\\u0009b\","
          "\"cost\":0,\"stock\":0,\"version\":0}");
    CHECK(record::to_json(json::Books{}) == R"({"books":[]})");
    CHECK(record::to_json(json::Books{{{rpcs}, {rpcs}}}) ==
          R"({"books":[)" + record::to_json(rpcs) + "," + record::to_json(rpcs) + "]}");
    CHECK(record::to_json(json::BookPage{{}, std::nullopt}) == R"({"books":[],"next":null})");
    CHECK(record::to_json(json::BookPage{{rpcs}, 2}) ==
          R"({"books":[)" + record::to_json(rpcs) + R"(],"next":2})");
}

TEST_CASE("orders and shortages are written in the API's shapes", "[roles][json]") {
    const shop::Order order{shop::OrderNumber{17},
                            "a\"key",
                            base::WallTime{1'769'860'800'000},
                            {{shop::ItemId{1}, "T", 2, 100}},
                            200};
    CHECK(
        record::to_json(order) ==
        R"({"order":17,"key":"a\"key","at":"2026-01-31T12:00:00.000Z","lines":[{"item":1,"title":"T","quantity":2,"cost":100}],"total":200})");
    CHECK(record::to_members(shop::OutOfStock{{{shop::ItemId{1}, 0}, {shop::ItemId{4}, 2}}}) ==
          R"("short":[{"item":1,"stock":0},{"item":4,"stock":2}])");
}

TEST_CASE("every control character is escaped, and nothing else that need not be", "[roles][json]") {
    CHECK(escaped(std::string_view("\0\n\x1f", 3)) == "\"\\u0000\\u000a\\u001f\"");
    CHECK(escaped("/<>&'\xf0\x9f\x93\x9a") == "\"/<>&'\xf0\x9f\x93\x9a\"");
    CHECK(escaped("") == "\"\"");
}

TEST_CASE("an order request is read, a quantity left out is one", "[roles][json]") {
    const auto parsed =
        record::parse_json<Purchase>(R"( {"lines": [{"item": 1}, {"item": 2, "quantity": 3}]} )");
    REQUIRE(parsed.value);
    CHECK_FALSE(parsed.value->expected_total);
    CHECK(parsed.value->lines == std::vector<shop::Line>{{shop::ItemId{1}, 1}, {shop::ItemId{2}, 3}});
}

TEST_CASE("the error of an invalid order request says why", "[roles][json]") {
    check_refused(record::parse_json<Purchase>(""), "not JSON");
    check_refused(record::parse_json<Purchase>(R"({"lines": [{"item": 1}]} x)"), "not JSON");
    check_refused(record::parse_json<Purchase>(std::string(10'000, '[')),
                  "not JSON"); // deeper than anyone nests
    check_refused(record::parse_json<Purchase>("{\"lines\": \"\xff\"}"), "not JSON");
    check_refused(record::parse_json<Purchase>("[]"), "must be a JSON object");
    check_refused(record::parse_json<Purchase>("{}"), "\"lines\" is missing");
    check_refused(record::parse_json<Purchase>(R"({"lines": {}})"), "must be an array");
    check_refused(record::parse_json<Purchase>(R"({"lines": [1]})"), "must be an object");
    check_refused(record::parse_json<Purchase>(R"({"lines": [{"quantity": 1}]})"), "\"item\" is missing");
    check_refused(record::parse_json<Purchase>(R"({"lines": [{"item": 0}]})"), "positive");
    check_refused(record::parse_json<Purchase>(R"({"lines": [{"item": "1"}]})"), "must be an integer");
    check_refused(record::parse_json<Purchase>(R"({"lines": [{"item": 18446744073709551615}]})"),
                  "must be an integer");
    check_refused(record::parse_json<Purchase>(R"({"lines": [{"item": 1, "quantitty": 2}]})"),
                  "\"quantitty\"");
    check_refused(record::parse_json<Purchase>(R"({"lines": [{"item": 1}], "key": "x"})"), "only \"lines\"");
    for (const std::string total : {"-1", "1.5", "null", "\"200\""})
        check_refused(
            record::parse_json<Purchase>(R"({"lines": [{"item": 1}], "expected_total": )" + total + "}"),
            "expected_total");
}

TEST_CASE("a number without a fraction is an integer, however it is written", "[roles][json]") {
    const auto cost = [](const std::string& number) {
        return record::parse_json<shop::Update>(R"({"cost": )" + number + "}");
    };
    for (const auto& [written, meant] : std::vector<std::pair<std::string, std::int64_t>>{
             {"5.0", 5}, {"1e2", 100}, {"1300.000", 1300}, {"4.35E2", 435}, {"0.0", 0}, {"-0.0", 0}}) {
        CAPTURE(written);
        REQUIRE(cost(written).value);
        CHECK(cost(written).value->cost == meant);
    }
    for (const auto* written : {"5.5", "1e-2", "1e300", "9007199254740993.0", "-1e19", "\"5.0\"", "true"})
        check_refused(cost(written), "\"cost\" must be an integer");
    CHECK(record::parse_json<Purchase>(R"({"lines": [{"item": 1.0, "quantity": 2.0}]})").value->lines ==
          std::vector<shop::Line>{{shop::ItemId{1}, 2}});
    CHECK(record::parse_json<shop::Book>(
              R"({"id": 7.0, "title": "a", "topic": "b", "cost": 1.0, "stock": 5.0})")
              .value->stock == 5);
    CHECK(record::parse_json<json::NewMember>(R"({"slot": 2.0})").value->slot == 2);
}

TEST_CASE("an order request must follow the shop's rules", "[roles][json]") {
    CHECK_FALSE(record::parse_json<Purchase>(R"({"lines": []})").value);
    CHECK_FALSE(record::parse_json<Purchase>(R"({"lines": [{"item": 1, "quantity": 0}]})").value);
    CHECK_FALSE(record::parse_json<Purchase>(R"({"lines": [{"item": 1}, {"item": 1}]})").value);
    std::string many = R"({"lines": [)";
    for (std::size_t i = 1; i <= base::limits::lines_per_order_max + 1; ++i)
        many += (i > 1 ? "," : "") + std::string(R"({"item":)") + std::to_string(i) + "}";
    CHECK_FALSE(record::parse_json<Purchase>(many + "]}").value);
}

TEST_CASE("a change of a book is read", "[roles][json]") {
    const auto both = record::parse_json<json::ForwardedUpdate>(R"({"delta": -3, "cost": 250, "order": 0})");
    REQUIRE(both.value);
    CHECK(both.value->delta == -3);
    CHECK(both.value->cost == 250);
    CHECK(both.value->order == 0);
    const auto one = record::parse_json<json::ForwardedUpdate>(R"({"cost": 0})");
    REQUIRE(one.value);
    CHECK_FALSE(one.value->delta);
    CHECK(one.value->order == 1);
}

TEST_CASE("the error of an invalid change says why", "[roles][json]") {
    check_refused(record::parse_json<shop::Update>("{}"), "must be given");
    check_refused(record::parse_json<json::ForwardedUpdate>(R"({"order": 1})"), "must be given");
    check_refused(record::parse_json<shop::Update>(R"({"delta": 1, "order": 1})"), "\"order\"");
    check_refused(record::parse_json<json::ForwardedUpdate>(R"({"delta": 1, "order": 2})"), "from 0 to 1");
    check_refused(record::parse_json<shop::Update>(R"({"cost": -1})"), "cost must be from");
    check_refused(record::parse_json<shop::Update>(R"({"delta": null})"), "must be an integer");
    check_refused(record::parse_json<shop::Update>(R"({"delta": 9223372036854775807})"),
                  "delta must be from");
}

TEST_CASE("a book is read, with or without an id", "[roles][json]") {
    const auto parsed = record::parse_json<shop::Book>(record::to_json(rpcs)); // as it was exported
    REQUIRE(parsed.value);
    shop::Book to_add = rpcs;
    to_add.change_number = 0;
    CHECK(*parsed.value == to_add);
    const auto nameless =
        record::parse_json<shop::Book>(R"({"title": "\u20ac", "topic": "ds", "cost": 1, "stock": 0})");
    REQUIRE(nameless.value);
    CHECK(nameless.value->id == shop::ItemId{0});
    CHECK(nameless.value->title == "\xe2\x82\xac");
}

TEST_CASE("titles and topics that look the same are the same", "[roles][json]") {
    const auto parsed = record::parse_json<shop::Book>(
        R"({"title": " Poe\u0301sie\u00a0", "topic": "po\u00e9sie ", "cost": 1, "stock": 0})");
    REQUIRE(parsed.value);
    CHECK(parsed.value->title == "Po\u00e9sie");
    CHECK(parsed.value->topic == "po\u00e9sie");
    CHECK(json::parse_topic("poe\u0301sie ") == "po\u00e9sie");
    CHECK_FALSE(json::parse_topic(" \u3000"));
    CHECK_FALSE(json::parse_topic("po\xe9sie")); // Latin-1
    check_refused(record::parse_json<shop::Book>(R"({"title": " ", "topic": "ds", "cost": 1, "stock": 0})"),
                  "title must not be blank");
    check_refused(
        record::parse_json<shop::Book>(R"({"title": "t", "topic": "\u2003", "cost": 1, "stock": 0})"),
        "topic must not be blank");
}

TEST_CASE("the error of an invalid book says why", "[roles][json]") {
    check_refused(record::parse_json<shop::Book>(R"({"topic": "ds", "cost": 1, "stock": 0})"),
                  "\"title\" is missing");
    check_refused(record::parse_json<shop::Book>(R"({"title": 1, "topic": "ds", "cost": 1, "stock": 0})"),
                  "must be a string");
    check_refused(
        record::parse_json<shop::Book>(R"({"id": 0, "title": "t", "topic": "ds", "cost": 1, "stock": 0})"),
        "positive");
    CHECK_FALSE(
        record::parse_json<shop::Book>(R"({"title": "", "topic": "ds", "cost": 1, "stock": 0})").value);
    CHECK_FALSE(
        record::parse_json<shop::Book>(R"({"title": "t", "topic": "ds", "cost": -1, "stock": 0})").value);
    CHECK_FALSE(
        record::parse_json<shop::Book>(R"({"title": "a\u0000b", "topic": "ds", "cost": 1, "stock": 0})")
            .value);
}

TEST_CASE("a positive number is digits alone", "[roles][json]") {
    CHECK(json::parse_positive("1") == 1);
    CHECK(json::parse_positive("9223372036854775807") == 9'223'372'036'854'775'807u);
    for (const char* text : {"", "0", "-1", "+1", " 1", "1 ", "1.0", "1e3", "0x1", "9223372036854775808"})
        CHECK_FALSE(json::parse_positive(text));
}

} // namespace json_test
