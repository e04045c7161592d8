// A purchase at an expected total, and the two forms of an idempotency key.
#include <catch2/catch.hpp>

#include <bookstore/shop/quoted_key.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::purchase_terms_test {
namespace {

const Line two_copies{ItemId{2}, 2}; // at 200 each

class OpenShop {
protected:
    OpenShop() { test::open(shop); }

    CatalogOutcome buy(const std::string& key, std::int64_t total) {
        return shop.apply(SellAtTotal{test::sell(key, {two_copies}), total});
    }
    CatalogOutcome buy(const std::string& key) { return shop.apply(test::sell(key, {two_copies})); }
    void set_cost(std::int64_t cost) { shop.apply(Update{two_copies.item, std::nullopt, cost}); }
    std::int64_t sold() const { return shop.sold(two_copies.item); }
    void restart() {
        const std::uint64_t digest = shop.digest();
        rows.store(shop);
        rows.load_into(shop);
        CHECK(shop.digest() == digest);
        shop.check_invariants();
    }

    CatalogState shop;
    test::StoredRows rows;
};

template <typename Outcome>
bool is(const CatalogOutcome& outcome) {
    return std::holds_alternative<Outcome>(outcome);
}

TEST_CASE_METHOD(OpenShop, "a purchase is made at its expected total and at no other", "[shop][total]") {
    const CatalogOutcome changed = TotalChanged{{{two_copies.item, "RPCs for Dummies", 2, 200}}};
    CHECK(buy("less", 399) == changed);
    CHECK(buy("more", 401) == changed);
    CHECK(buy("nothing", 0) == changed);
    CHECK(sold() == 0);
    CHECK(std::get<Sold>(buy("exact", 400)).total == 400);
    CHECK(sold() == 2);
}

TEST_CASE_METHOD(OpenShop, "a late attempt buys nothing after the price has changed back", "[shop][total]") {
    if (GENERATE(false, true)) shop.apply(HashKeys{});
    set_cost(4'900);
    const CatalogOutcome refusal = buy("k", 400);
    REQUIRE(is<TotalChanged>(refusal));
    set_cost(200);
    restart();
    CHECK(buy("k", 400) == refusal);
    CHECK(is<KeyReused>(buy("k", 9'800)));
    CHECK(is<KeyReused>(buy("k")));
    CHECK(sold() == 0);
}

TEST_CASE_METHOD(OpenShop, "a repeated purchase keeps its total after the price has changed",
                 "[shop][total]") {
    const CatalogOutcome sale = buy("k", 400);
    set_cost(4'900);
    CHECK(buy("k", 400) == sale);
    CHECK(is<KeyReused>(buy("k", 9'800)));
    CHECK(sold() == 2);
}

TEST_CASE_METHOD(OpenShop, "missing copies are reported before another total", "[shop][total]") {
    CHECK(is<OutOfStock>(shop.apply(SellAtTotal{test::sell("k", {{ItemId{2}, 99}}), 1})));
    CHECK(is<UnknownItem>(shop.apply(SellAtTotal{test::sell("l", {{ItemId{99}, 1}}), 1})));
}

TEST_CASE("a key has a form with quotes and one without", "[shop][keys]") {
    const auto [plain, quoted] = GENERATE(table<std::string, std::string>({
        {"k-1", R"("k-1")"},
        {R"(a"b\c)", R"("a\"b\\c")"},
        {R"("")", R"("\"\"")"},
        {R"("a"b")", R"("\"a\"b\"")"},
        {R"("a\")", R"("\"a\\\"")"},
    }));
    CHECK(other_form(plain) == quoted);
    CHECK(other_form(quoted) == plain);
    CHECK(unquoted_key(plain) == plain);
    CHECK(unquoted_key(quoted) == plain);
}

TEST_CASE("a key in two pairs of quotes has no other form", "[shop][keys]") {
    const std::string twice = R"("\"k\"")";
    CHECK_FALSE(other_form(twice));
    CHECK(unquoted_key(twice) == twice);
}

TEST_CASE_METHOD(OpenShop, "both forms of a key are one purchase, refusal or change", "[shop][keys]") {
    const bool quoted_first = GENERATE(false, true);
    const auto first = [&](const std::string& key) { return quoted_first ? '"' + key + '"' : key; };
    const auto second = [&](const std::string& key) { return quoted_first ? key : '"' + key + '"'; };
    const auto deliver = [&](const std::string& key) {
        return shop.apply(Update{ItemId{2}, 10, std::nullopt, {key, test::noon}});
    };
    const Line too_many{ItemId{2}, 6};
    REQUIRE(is<Sold>(buy(first("sale"))));
    const CatalogOutcome refusal = shop.apply(test::sell(first("refusal"), {too_many}));
    const CatalogOutcome delivery = deliver(first("delivery"));
    shop.apply(MatchQuotedKeys{});
    restart();

    CHECK(buy(second("sale")) == CatalogOutcome{AlreadySold{OrderNumber{1}}});
    CHECK(is<Sold>(buy(first("sale"))));
    CHECK(shop.apply(test::sell(second("refusal"), {too_many})) == refusal);
    CHECK(deliver(second("delivery")) == delivery);
    CHECK(is<KeyReused>(deliver(second("sale"))));
    CHECK(test::stock_of(shop, 2) == 13);
}

TEST_CASE_METHOD(OpenShop, "two sales under both forms of a key keep their orders", "[shop][keys]") {
    const CatalogOutcome plain = buy("k");
    const CatalogOutcome quoted = buy("\"k\"");
    CHECK(sold() == 4); // a log from before MatchQuotedKeys keeps its meaning
    shop.apply(MatchQuotedKeys{});
    CHECK(buy("k") == plain);
    CHECK(buy("\"k\"") == quoted);
}

} // namespace
} // namespace bookstore::shop::purchase_terms_test
