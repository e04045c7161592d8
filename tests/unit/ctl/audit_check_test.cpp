#include <catch2/catch.hpp>

#include "bookstorectl/admin/audit_check.hpp"

namespace bookstore::ctl::audit_check_test {
namespace {

ReplicaFacts catalog(int id, const std::string& digest, std::int64_t stock = 4, std::int64_t sold = 1) {
    ReplicaFacts facts;
    facts.name = "catalog " + std::to_string(id);
    facts.version = 7;
    facts.digest = facts.recomputed = digest;
    Contents& contents = facts.contents.emplace();
    contents.entries[3] = R"({"id":3,"cost":100,"stock":)" + std::to_string(stock) + "}";
    contents.copies[3] = sold;
    contents.count = 1;
    return facts;
}

ReplicaFacts order(std::map<std::uint64_t, std::string> keys, StateAudit::Copies copies) {
    ReplicaFacts facts;
    facts.name = "order 0";
    facts.version = 5;
    facts.digest = "o";
    facts.contents.emplace().copies = std::move(copies);
    for (const auto& [number, key] : keys)
        facts.contents->add_order(number, R"({"key":")" + key + "\"}");
    return facts;
}

const ReplicaFacts one_order = order({{1, "a"}}, {{3, 1}});

std::vector<std::string> texts(const ShopFacts& facts) {
    std::vector<std::string> all;
    for (const Disagreement& one : find_disagreements(facts))
        all.push_back((one.lasting ? "lasting: " : "passing: ") + one.text);
    return all;
}

using Texts = std::vector<std::string>;

TEST_CASE("equal replicas whose sales match the orders agree", "[ctl][audit]") {
    CHECK(texts({{catalog(0, "x"), catalog(1, "x")}, {one_order}, ""}).empty());
    CHECK(texts({}).empty());
    CHECK(summary({{catalog(0, "x"), catalog(1, "x")}, {one_order}, ""}) ==
          "1 books, 1 copies gone; 1 orders, 1 copies on order; 2 catalog replicas at version 7, 1 order "
          "replicas at version 5");
}

TEST_CASE("the replica that differs from the majority is named, with the differences", "[ctl][audit]") {
    CHECK(texts({{catalog(0, "y", 9), catalog(1, "x"), catalog(2, "x")}, {one_order}, ""}) ==
          Texts{"lasting: catalog 0 differs from catalog 1 at version 7: digest y, not x\n"
                "  item 3: stock 9, not 4"});
    CHECK(texts({{catalog(0, "y"), catalog(1, "x"), catalog(2, "x")}, {one_order}, ""}) ==
          Texts{"lasting: catalog 0 differs from catalog 1 at version 7: digest y, not x\n"
                "  every item is the same; other remembered data differs"});
    ReplicaFacts empty = catalog(1, "z");
    empty.contents->entries.clear();
    CHECK(texts({{catalog(0, "x"), empty, catalog(2, "x")}, {one_order}, ""}) ==
          Texts{"lasting: catalog 1 differs from catalog 0 at version 7: digest z, not x\n"
                R"(  item 3: missing here: {"id":3,"cost":100,"stock":4})"});
}

TEST_CASE("a replica that is behind, and a digest that does not match the data", "[ctl][audit]") {
    ReplicaFacts behind = catalog(1, "w");
    behind.version = 6;
    CHECK(texts({{catalog(0, "x"), behind}, {one_order}, ""}) ==
          Texts{"passing: catalog 1 is at version 6, catalog 0 at 7"});
    ReplicaFacts strange = catalog(0, "x");
    strange.recomputed = "q";
    CHECK(texts({{strange}, {one_order}, ""}) ==
          Texts{"lasting: catalog 0: its digest is x, but that of its data is q"});
}

TEST_CASE("copies gone and copies on order are compared item by item", "[ctl][audit]") {
    CHECK(texts({{catalog(0, "x", 3, 2)}, {one_order}, ""}) ==
          Texts{"passing: item 3: 2 copies gone, 1 on order"});
    CHECK(texts({{catalog(0, "x")}, {order({{1, "a"}}, {{3, 1}, {4, 2}})}, ""}) ==
          Texts{"passing: item 4: 0 copies gone, 2 on order"});
    ReplicaFacts waiting = catalog(0, "x");
    waiting.unconfirmed = 2;
    CHECK(texts({{waiting}, {one_order}, ""}) ==
          Texts{"passing: 2 sales wait for the order book to confirm them"});
    CHECK(texts({{catalog(0, "x", -1)}, {one_order}, ""}) == Texts{"lasting: item 3: stock -1"});
}

TEST_CASE("missing order numbers are listed, except before those of a recovered shop", "[ctl][audit]") {
    CHECK(texts({{catalog(0, "x")}, {order({{2, "a"}, {3, "b"}, {6, "c"}, {100'000, "d"}}, {{3, 1}})}, ""}) ==
          Texts{"lasting: order 1 is missing", "lasting: orders 4 to 5 are missing"});
    constexpr std::uint64_t by_clock = 3'417'120'000'000;
    const auto restored_twice =
        order({{1, "a"}, {100'000, "b"}, {by_clock, "c"}, {by_clock + 2, "d"}}, {{3, 1}});
    CHECK(texts({{catalog(0, "x")}, {restored_twice}, ""}) ==
          Texts{"lasting: order 3417120000001 is missing"});
}

TEST_CASE("only the last orders are kept for a comparison", "[ctl][audit]") {
    Contents contents;
    for (std::uint64_t number = 1; number <= Contents::orders_max + 9; ++number)
        contents.add_order(number, "{}");
    CHECK(contents.entries.size() == Contents::orders_max);
    CHECK(contents.entries.begin()->first == 10);
    CHECK(contents.count == Contents::orders_max + 9);
}

TEST_CASE("replicas that could not be read are ignored", "[ctl][audit]") {
    ReplicaFacts down;
    down.name = "catalog 1";
    down.failure = "connection refused";
    CHECK(texts({{catalog(0, "x"), down}, {one_order}, ""}).empty());
    CHECK(summary({{down}, {}, ""}) == "no replica of a group could be read");
}

TEST_CASE("long lists of disagreements are cut short", "[ctl][audit]") {
    ReplicaFacts many = order({}, {});
    for (std::uint64_t item = 10; item < 40; ++item)
        many.contents->copies[item] = 1;
    const Texts all = texts({{catalog(0, "x")}, {many}, ""});
    CHECK(all.size() == 11);
    CHECK(all.back() == "passing: and 21 more of that kind");
}

TEST_CASE("at one entry, only versions and confirmations may differ", "[ctl][audit]") {
    ShopFacts facts{{catalog(0, "x"), catalog(1, "y")}, {one_order}, ""};
    facts.catalogs[0].at_entry = facts.orders[0].at_entry = true;
    facts.catalogs[0].unconfirmed = 1;
    facts.catalogs[1].version = 8;
    facts.catalogs[1].contents.reset();
    CHECK(texts(facts).empty());
    facts.catalogs[0].contents.value().copies[3] = 2;
    facts.catalogs[1].version = 7;
    CHECK(texts(facts) == Texts{"lasting: catalog 1 differs from catalog 0 at version 7: digest y, not x",
                                "lasting: item 3: 2 copies gone, 1 on order"});
}

} // namespace
} // namespace bookstore::ctl::audit_check_test
