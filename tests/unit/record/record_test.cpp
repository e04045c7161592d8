#include <bookstore/platform/record/codec.hpp>
#include <bookstore/platform/record/table.hpp>

#include <catch2/catch.hpp>

#include "support/catch_result.hpp"

namespace bookstore::record::record_test {
namespace {

// Two releases of one record.

struct OldPart {
    std::int64_t id = 0;
    std::string name;
    static constexpr auto fields() { return list(field("id", &OldPart::id), field("name", &OldPart::name)); }
    bool operator==(const OldPart&) const = default;
};

struct Part : OldPart {
    std::int64_t weight = 0;
    std::vector<std::string> colours = {};
    static constexpr auto fields() {
        return OldPart::fields() +
               list(field("weight", &Part::weight, {.min = 1, .max = 9, .since = 7, .optional = true}),
                    field("colours", &Part::colours, {.max = 2, .since = 8, .optional = true}));
    }
    bool operator==(const Part&) const = default;
};

template <typename P>
struct Box {
    std::vector<P> parts;
    std::string label;
    static constexpr auto fields() { return list(field("parts", &Box::parts), field("label", &Box::label)); }
    bool operator==(const Box&) const = default;
};

const Box<OldPart> old_box{{{1, "a"}, {2, "b"}}, "box"};
const Box<Part> plain_box{{{{1, "a"}}, {{2, "b"}}}, "box"};

TEST_CASE("a record that gets a field keeps its bytes, also inside a list", "[record][codec]") {
    CHECK(encode(plain_box) == encode(old_box));
    CHECK(decode<Box<Part>>(encode(old_box)).value() == plain_box);
    CHECK(feature_level_of<Box<Part>>(encode(plain_box)) == 1);
}

TEST_CASE("an added field reaches its record, and raises the feature level", "[record][codec]") {
    Box<Part> box = plain_box;
    box.parts[1].weight = 3;
    CHECK(encode(box) == encode(old_box) + "\x01\x02\x01\x06");
    CHECK(feature_level_of<Box<Part>>(encode(box)) == 7);
    box.parts[0].colours = {"red"};
    CHECK(decode<Box<Part>>(encode(box)).value() == box);
    CHECK(feature_level_of<Box<Part>>(encode(box)) == 8);
    CHECK_FALSE(decode<Box<OldPart>>(encode(box))); // an earlier program never drops a field in silence
}

TEST_CASE("added fields have one encoding", "[record][codec]") {
    using namespace std::string_literals;
    const std::string added = GENERATE("\x01\x02\x01\x00"s,                 // the default
                                       "\x01\x02\x01\x06\x00\x02\x01\x06"s, // out of order
                                       "\x01\x02\x01\x06\x01\x02\x01\x06"s, // twice
                                       "\x05\x02\x01\x06"s,                 // no such record
                                       "\x01\x04\x01\x06"s,                 // no such field
                                       "\x01\x01\x01\x00"s,                 // an original field
                                       "\x01\x03\x04\x03\x00\x00\x00"s,     // over the limit
                                       "\x01\x02\x02\x06"s, "\x00"s);
    CHECK_FALSE(decode<Box<Part>>(encode(old_box) + added));
}

TEST_CASE("JSON and validation follow from the list of fields", "[record][json]") {
    const Part full{{1, "a\"b"}, 3, {"red", "blue"}};
    CHECK(to_json(Part{{1, "a"}}) == R"({"id":1,"name":"a"})");
    CHECK(to_json(full) == R"({"id":1,"name":"a\"b","weight":3,"colours":["red","blue"]})");
    CHECK(parse_json<Part>(to_json(full)).value == full);
    CHECK(parse_json<OldPart>(to_json(full), Source::own).value == OldPart{1, "a\"b"});
    CHECK(parse_json<OldPart>(to_json(full)).problem ==
          R"(there is no member "weight" here, only "id", "name")");
    CHECK(parse_json<Part>(R"({"id":1})").problem == "\"name\" is missing");
    CHECK(parse_json<Part>(R"({"id":1,"name":"","weight":0})").problem == "weight must be from 1 to 9");
    CHECK(check(Part{{1, ""}, 1, {"a", "b", "c"}}) == "colours must not have more than 2 elements");
    CHECK(check(Part{{1, ""}, 1, {"a\n"}}) == "colours must not contain control characters");
    CHECK(differences(full, Part{{1, "c"}, 3}) == std::vector<std::string>{"name", "colours"});
}

TEST_CASE("times are read as they are written", "[record][json]") {
    const base::WallTime time{GENERATE(0ll, 1'800'000'000'123ll, -1ll)};
    CHECK(parse_json<base::WallTime>(to_json(time)).value == time);
    CHECK_FALSE(parse_json<base::WallTime>(R"("2026-02-30T12:00:00.000Z")").value);
    CHECK_FALSE(parse_json<base::WallTime>(R"("2026-01-31")").value);
}

TEST_CASE("the hash of a request ignores an added field only while it has its default", "[record]") {
    const auto values = [](const auto& record) {
        base::Row row;
        flatten<void>(record, row);
        return row;
    };
    CHECK(values(plain_box) == values(old_box));
    CHECK(values(Part{{1, "a"}, 3}) != values(Part{{1, "a"}}));
}

template <typename Row>
struct PartsMachine final : Machine {
    std::string apply(std::string_view) override { return {}; }
    std::shared_ptr<void> clear() override { return {}; }
    std::span<const base::Table> tables() const override { return layouts; }
    const Tables& contents() const override { return all; }

    Tables all;
    std::uint64_t archived_digest = 0;
    Table<Row> parts{all, {0, "parts"}};
    Archive<Row> archive{all, {1, "archive"}, &archived_digest};
    std::vector<base::Table> layouts = layouts_of(all);
};

TEST_CASE("a table that gets a column keeps its rows and its digest", "[record][table]") {
    PartsMachine<OldPart> before;
    before.parts.put({1, "a"});
    PartsMachine<Part> after;
    after.load(0, before.take_changes()[0].row());
    CHECK(after.digest() == before.digest());
    CHECK(after.changed_rows() == 0);

    const Part coloured = after.parts.change(1, [](Part& part) { part.colours = {"red"}; });
    const base::Row row = after.take_changes()[0].row();
    CHECK(row == base::Row{1, "a", 0, R"(["red"])"});
    CHECK(after.digest() == base::row_hash(0, row));
    PartsMachine<Part> loaded;
    loaded.load(0, row);
    CHECK(*loaded.parts.find(1) == coloured);
    CHECK_THROWS_WITH(loaded.load(0, row), "table parts, row 1: is a duplicate");
    CHECK_THROWS_WITH(loaded.load(0, {2, "a", 0, "["}), "table parts, row 2: colours is not in its format");
    CHECK_THROWS_WITH(loaded.load(0, {2, "a", 10}), "table parts, row 2: weight must be from 1 to 9");
}

TEST_CASE("a table reports each changed row once, and no row that was never stored", "[record][table]") {
    PartsMachine<OldPart> machine;
    for (const std::int64_t id : {1, 2, 3})
        machine.parts.put({id, "a"});
    machine.parts.erase(1);
    machine.parts.put({3, "b"});
    CHECK(machine.take_changes().size() == 2);

    machine.parts.erase(2);
    machine.parts.erase(3);
    machine.parts.put({3, "c"});
    auto changes = machine.take_changes();
    changes.sort();
    REQUIRE(changes.size() == 2);
    CHECK((changes[0].kind() == base::RowChanges::Kind::erase && changes[0].key() == base::Value(2)));
    CHECK(changes[1].row() == base::Row{3, "c"});
    CHECK(machine.digest() == base::row_hash(0, {3, "c"}));
}

TEST_CASE("archived rows can be selected until they are stored", "[record][table]") {
    PartsMachine<Part> machine;
    const auto keys = [&](const base::Selection& selection) {
        std::vector<std::int64_t> found;
        for (const base::Row& row : machine.not_stored(selection))
            found.push_back(std::get<std::int64_t>(row.front()));
        return found;
    };
    for (const std::int64_t id : {1, 2, 5})
        machine.archive.put({{id, "a"}, id % 2});
    CHECK(machine.take_changes().size() == 3);
    for (const std::int64_t id : {7, 3, 4})
        machine.archive.put({{id, "a"}, id % 2});
    using Keys = std::vector<std::int64_t>;
    CHECK(keys({1, 1, 3}) == Keys{2, 3, 4});
    CHECK(keys({1, 1, 9, 2, 1}) == Keys{3, 5, 7});
    CHECK(keys({.table = 1, .limit = 9, .keys = {2, 6, 7}}) == Keys{2, 7});
    machine.changes_stored();
    CHECK(keys({1, 0, 9}) == Keys{3, 4, 7});
}

} // namespace
} // namespace bookstore::record::record_test
