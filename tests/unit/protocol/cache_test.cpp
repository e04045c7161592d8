#include <bookstore/protocol/cache.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::roles::cache_test {
namespace {

using namespace shop;

std::vector<Tag> affected_tags(const CatalogCommand& command, const CatalogState& state) {
    AffectedTags tags(state);
    tags.add(command);
    return tags.take();
}

const Tag item3 = item_tag(ItemId{3});
const Tag item4 = item_tag(ItemId{4});
const Tag topic = topic_tag("gs");

CachedResponse answer(std::uint64_t version, std::vector<Tag> tags, std::string body = "{}") {
    return {200, std::move(body), version, std::move(tags)};
}

TEST_CASE("an entry is found until one of its tags is invalidated", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.reset(10);
    CHECK(cache.find("lookup/3") == nullptr);
    REQUIRE(cache.fill("lookup/3", cache.ticket({item3}), answer(10, {item3, topic}, "three")));
    REQUIRE(cache.fill("search/gs", cache.ticket({topic}), answer(12, {topic, item3, item4}, "all")));
    REQUIRE(cache.fill("lookup/4", cache.ticket({item4}), answer(12, {item4}, "four")));
    REQUIRE(cache.find("lookup/3") != nullptr);
    CHECK(cache.find("lookup/3")->body == "three");
    CHECK(cache.find("lookup/3")->version == 10);

    cache.invalidate(item3, 13);
    CHECK(cache.find("lookup/3") == nullptr);
    CHECK(cache.find("search/gs") == nullptr);
    CHECK(cache.find("lookup/4") != nullptr);
    cache.drop(topic);
    CHECK(cache.find("lookup/4") != nullptr);
    cache.drop(item4);
    CHECK(cache.find("lookup/4") == nullptr);

    const CacheStats& stats = cache.stats();
    CHECK(stats.fills == 3);
    CHECK(stats.hits == 5);
    CHECK(stats.misses == 4);
    CHECK(stats.invalidations == 2);
    CHECK(stats.drops == 1);
    CHECK(stats.entries == 0);
    CHECK(stats.bytes == 0);
}

TEST_CASE("an entry is found by its aliases", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.add_alias("lookup/3", "/lookup?item=3"); // no such entry
    CHECK(cache.find_alias("/lookup?item=3") == nullptr);
    REQUIRE(cache.fill("lookup/3", cache.ticket({item3}), answer(10, {item3}, "three")));
    CHECK(cache.find_alias("/lookup?item=3") == nullptr);
    cache.add_alias("lookup/3", "/lookup?item=3");
    cache.add_alias("lookup/3", "/lookup?item=3");
    cache.add_alias("lookup/3", "/lookup?item=3&a=b");
    REQUIRE(cache.find_alias("/lookup?item=3") != nullptr);
    CHECK(cache.find_alias("/lookup?item=3")->body == "three");
    CHECK(cache.find_alias("/lookup?item=3&a=b") == cache.find("lookup/3"));
    CHECK(cache.find_alias("lookup/3") == nullptr);
    CHECK(cache.stats().hits == 4);
    CHECK(cache.stats().misses == 0);

    SECTION("invalidated") {
        cache.invalidate(item3, 11);
    }
    SECTION("dropped") {
        cache.drop(item3);
    }
    SECTION("reset") {
        cache.reset(0);
    }
    SECTION("replaced") {
        REQUIRE(cache.fill("lookup/3", cache.ticket({item3}), answer(11, {item3}, "anew")));
        cache.invalidate(item4, 12);
    }
    CHECK(cache.find_alias("/lookup?item=3") == nullptr);
    CHECK(cache.find_alias("/lookup?item=3&a=b") == nullptr);
}

TEST_CASE("an entry has at most aliases_max aliases, which count as memory", "[shop][cache]") {
    Cache cache{CacheLimits{.bytes_max = 6'000}};
    const auto name = [](std::size_t n) { return "/lookup?item=3&n=" + std::to_string(n); };
    REQUIRE(cache.fill("lookup/4", cache.ticket({item4}), answer(10, {item4})));
    REQUIRE(cache.fill("lookup/3", cache.ticket({item3}), answer(10, {item3})));
    const std::size_t bare = cache.stats().bytes;
    for (std::size_t n = 0; n < 100; ++n)
        cache.add_alias("lookup/3", name(n));
    for (std::size_t n = 0; n < 100; ++n)
        CHECK((cache.find_alias(name(n)) != nullptr) == (n >= 100 - Cache::aliases_max));
    CHECK(cache.stats().bytes > bare + Cache::aliases_max * name(0).size());
    cache.add_alias("lookup/3", std::string(Cache::alias_bytes_max + 1, 'x'));
    CHECK(cache.find_alias(std::string(Cache::alias_bytes_max + 1, 'x')) == nullptr);

    CHECK(cache.find("lookup/4") != nullptr);
}

TEST_CASE("aliases evict the least recently used entries", "[shop][cache]") {
    Cache cache{CacheLimits{.bytes_max = 5'000}};
    REQUIRE(cache.fill("lookup/4", cache.ticket({item4}), answer(10, {item4})));
    REQUIRE(cache.fill("lookup/3", cache.ticket({item3}), answer(10, {item3})));
    for (const std::string key : {"lookup/3", "lookup/4"})
        for (std::size_t n = 0; n < Cache::aliases_max; ++n)
            cache.add_alias(key, key + std::string(500, static_cast<char>('a' + n)));
    CHECK(cache.stats().bytes <= 5'000);
    CHECK(cache.stats().evictions == 1);
    CHECK(cache.find("lookup/4") == nullptr);
    CHECK(cache.find("lookup/3") != nullptr);
}

TEST_CASE("a ticket has the highest fence of its tags", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.reset(10);
    CHECK(cache.ticket({}).fence == 10);
    CHECK(cache.ticket({item3}).fence == 10);
    cache.invalidate(item3, 20);
    cache.invalidate(topic, 15);
    CHECK(cache.ticket({item4}).fence == 10);
    CHECK(cache.ticket({item3}).fence == 20);
    CHECK(cache.ticket({topic, item3}).fence == 20);
    CHECK(cache.ticket({topic}).fence == 15);
    CHECK(cache.ticket({new_books_tag()}).fence == 20); // may contain any book, including item 3
    cache.invalidate(item3, 12);                        // lower than the current fence
    CHECK(cache.ticket({item3}).fence == 20);
}

TEST_CASE("\"new\" raises all fences and removes the entries that depend on it", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.reset(10);
    REQUIRE(cache.fill("page/0", cache.ticket({new_books_tag()}), answer(10, {new_books_tag(), item3})));
    REQUIRE(cache.fill("lookup/3", cache.ticket({item3}), answer(10, {item3})));
    cache.invalidate(new_books_tag(), 11);
    CHECK(cache.find("page/0") == nullptr);
    CHECK(cache.find("lookup/3") != nullptr);
    CHECK(cache.ticket({item4}).fence == 11);
    CHECK(cache.ticket({}).fence == 11);
}

TEST_CASE("a response that was read before an invalidation is not stored", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.reset(10);
    const Cache::Ticket ticket = cache.ticket({topic});

    SECTION("when it is older than the change") {
        cache.invalidate(topic, 11);
        CHECK_FALSE(cache.fill("search/gs", ticket, answer(10, {topic})));
        CHECK(cache.stats().fills_rejected == 1);
        CHECK(cache.find("search/gs") == nullptr);
    }
    SECTION("when a book in it has changed") {
        cache.invalidate(item3, 11);
        CHECK_FALSE(cache.fill("search/gs", ticket, answer(10, {topic, item3})));
    }
    SECTION("it is stored when it was read after the change") {
        cache.invalidate(topic, 11);
        CHECK(cache.fill("search/gs", ticket, answer(11, {topic})));
    }
    SECTION("it is stored when only another tag was invalidated") {
        cache.invalidate(item4, 11);
        CHECK(cache.fill("search/gs", ticket, answer(10, {topic, item3})));
    }
    SECTION("it is stored after a drop, which raises no fence") {
        cache.drop(topic);
        CHECK(cache.fill("search/gs", ticket, answer(10, {topic})));
    }
}

TEST_CASE("a response requested before a reset is not stored", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.reset(10);
    const Cache::Ticket ticket = cache.ticket({item3});
    REQUIRE(cache.fill("lookup/4", cache.ticket({item4}), answer(10, {item4})));
    cache.reset(10);
    CHECK(cache.find("lookup/4") == nullptr);
    CHECK(cache.stats().drops == 1);
    CHECK_FALSE(cache.fill("lookup/3", ticket, answer(99, {item3})));
    CHECK(cache.fill("lookup/3", cache.ticket({item3}), answer(10, {item3})));
}

TEST_CASE("a response below the ticket's fence is not stored", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.reset(10);
    cache.invalidate(topic, 20);
    const Cache::Ticket ticket = cache.ticket({topic});
    CHECK_FALSE(cache.fill("search/gs", ticket, answer(19, {})));
    CHECK_FALSE(cache.fill("lookup/3", cache.ticket({item3}), answer(9, {item3})));
}

TEST_CASE("a reset sets all fences, higher or lower", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.reset(10);
    cache.invalidate(item3, 50); // announced by a leader that then failed
    cache.reset(12);
    CHECK(cache.ticket({item3}).fence == 12);
    CHECK(cache.ticket({new_books_tag()}).fence == 12);
    CHECK(cache.ticket({}).fence == 12);
}

TEST_CASE("the newer of two responses for a key is kept", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    const Cache::Ticket ticket = cache.ticket({item3});
    REQUIRE(cache.fill("lookup/3", ticket, answer(5, {item3}, "five")));
    CHECK_FALSE(cache.fill("lookup/3", ticket, answer(4, {item3}, "four")));
    CHECK(cache.find("lookup/3")->body == "five");
    REQUIRE(cache.fill("lookup/3", ticket, answer(6, {item4}, "six")));
    CHECK(cache.find("lookup/3")->body == "six");
    CHECK(cache.stats().entries == 1);
    cache.invalidate(item3, 7); // a tag of the replaced response
    CHECK(cache.find("lookup/3") != nullptr);
}

TEST_CASE("entries_max limits the number of entries", "[shop][cache]") {
    Cache cache{{.entries_max = 2}};
    const Cache::Ticket ticket = cache.ticket({});
    cache.fill("a", ticket, answer(1, {item3}));
    cache.fill("b", ticket, answer(1, {item3}));
    cache.find("a");
    cache.fill("c", ticket, answer(1, {item3}));
    CHECK(cache.find("a") != nullptr);
    CHECK(cache.find("b") == nullptr);
    CHECK(cache.find("c") != nullptr);
    CHECK(cache.stats().evictions == 1);
    cache.fill("a", ticket, answer(2, {item3})); // replaces the entry
    CHECK(cache.stats().evictions == 1);
    CHECK(cache.stats().entries == 2);
}

TEST_CASE("a crawler does not evict popular entries", "[shop][cache]") {
    for (const CacheLimits limits : {CacheLimits{.entries_max = 20}, CacheLimits{.bytes_max = 12'000}}) {
        Cache cache{limits};
        for (int i = 0; i < 1'000; ++i) {
            cache.fill(std::to_string(i), cache.ticket({}), answer(1, {item3}));
            if (i < 10) cache.find(std::to_string(i));
        }
        CHECK(cache.peek("0") != nullptr);
        CHECK(cache.peek("10") == nullptr);
        CHECK(cache.peek("999") != nullptr);
    }
}

TEST_CASE("a page is stored only while its parts are current", "[shop][cache]") {
    Cache cache{CacheLimits{}};
    cache.fill("3", cache.ticket({}), answer(1, {item3}, "three"));
    cache.fill("4", cache.ticket({}), answer(1, {item4}, "four"));
    const std::vector<CachedPart> parts{{"3", "three"}, {"4", "four"}};
    CHECK(cache.fill_from("page", parts, {}));
    cache.invalidate(item4, 2);
    CHECK(cache.peek("page") == nullptr);
    CHECK_FALSE(cache.fill_from("page", parts, {}));
    cache.fill("4", cache.ticket({}), answer(2, {item4}, "sold"));
    CHECK_FALSE(cache.fill_from("page", parts, {}));
}

TEST_CASE("bytes_max limits the memory", "[shop][cache]") {
    Cache cache{{.bytes_max = 64'000}};
    const Cache::Ticket ticket = cache.ticket({});
    for (int i = 0; i < 100; ++i) {
        REQUIRE(cache.fill("k" + std::to_string(i), ticket, answer(1, {item3}, std::string(5'000, 'x'))));
        REQUIRE(cache.stats().bytes <= 64'000);
    }
    CHECK(cache.stats().entries == 11);
    CHECK(cache.find("k99") != nullptr);
    CHECK(cache.find("k89") != nullptr);
    CHECK(cache.find("k88") == nullptr);

    // Larger than an eighth of bytes_max.
    CHECK_FALSE(cache.fill("large", ticket, answer(1, {item3}, std::string(8'000, 'x'))));
    CHECK(cache.stats().entries == 11);
    cache.invalidate(item3, 2);
    CHECK(cache.stats().bytes == 0);
}

TEST_CASE("a cache with a limit of 0 stores nothing", "[shop][cache]") {
    Cache no_entries{{.entries_max = 0}};
    Cache no_bytes{{.bytes_max = 0}};
    for (Cache* cache : {&no_entries, &no_bytes}) {
        CHECK_FALSE(cache->fill("a", cache->ticket({}), answer(1, {})));
        CHECK(cache->find("a") == nullptr);
    }
}

TEST_CASE("beyond fences_max all tags share the highest fence", "[shop][cache]") {
    Cache cache{{.fences_max = 3}};
    cache.reset(10);
    for (std::uint64_t i = 1; i <= 3; ++i)
        cache.invalidate(item_tag(ItemId{i}), 20 + i);
    CHECK(cache.ticket({}).fence == 10);
    const Cache::Ticket before = cache.ticket({item4});
    cache.invalidate(item_tag(ItemId{1}), 30); // has its own fence
    CHECK(cache.ticket({}).fence == 10);
    cache.invalidate(item4, 25);
    CHECK(cache.ticket({}).fence == 30);
    CHECK(cache.ticket({item_tag(ItemId{1})}).fence == 30);
    CHECK(cache.ticket({item_tag(ItemId{9})}).fence == 30);
    CHECK_FALSE(cache.fill("lookup/9", before, answer(29, {item_tag(ItemId{9})})));

    cache.invalidate(item4, 31); // below the limit again
    CHECK(cache.ticket({}).fence == 30);
    CHECK(cache.ticket({item4}).fence == 31);
}

/// A slow reference implementation. Entries are in order of use.
class PlainCache {
public:
    explicit PlainCache(std::size_t entries_max) : entries_max_(entries_max) {}

    void reset(std::uint64_t fence) {
        ++registration_;
        entries_.clear();
        fences_.clear();
        base_ = fence;
    }
    const CachedResponse* find(const std::string& key) {
        const auto found = at(key);
        if (found == entries_.end()) return nullptr;
        popular_.insert(key);
        std::rotate(entries_.begin(), found, found + 1);
        return &entries_.front().second;
    }
    Cache::Ticket ticket(const std::vector<Tag>& tags) const {
        if (std::find(tags.begin(), tags.end(), new_books_tag()) == tags.end())
            return {registration_, fence(tags)};
        std::uint64_t highest = base_;
        for (const auto& [tag, own] : fences_)
            highest = std::max(highest, own);
        return {registration_, highest};
    }
    bool fill(const std::string& key, const Cache::Ticket& ticket, const CachedResponse& answer) {
        const auto kept = at(key);
        if (kept != entries_.end() && kept->second.version > answer.version) return false;
        if (ticket.registration != registration_) return false;
        if (answer.version < std::max(ticket.fence, fence(answer.tags))) return false;
        if (kept != entries_.end()) entries_.erase(kept);
        if (entries_.size() == entries_max_) evict();
        popular_.erase(key);
        entries_.insert(entries_.begin(), {key, answer});
        return true;
    }
    void invalidate(const Tag& tag, std::uint64_t index) {
        drop(tag);
        std::uint64_t& raised = tag == new_books_tag() ? base_ : fences_[tag];
        raised = std::max(raised, index);
    }
    void drop(const Tag& tag) {
        std::erase_if(entries_, [&](const auto& entry) {
            const std::vector<Tag>& tags = entry.second.tags;
            return std::find(tags.begin(), tags.end(), tag) != tags.end();
        });
    }
    std::size_t size() const { return entries_.size(); }

private:
    using Entries = std::vector<std::pair<std::string, CachedResponse>>;

    void evict() {
        const auto is_popular = [&](const auto& entry) { return popular_.contains(entry.first); };
        const bool too_many =
            static_cast<std::size_t>(std::ranges::count_if(entries_, is_popular)) * 5 > entries_max_ * 4;
        auto oldest = entries_.end() - 1;
        while (is_popular(*oldest) != too_many)
            --oldest;
        entries_.erase(oldest);
    }
    Entries::iterator at(const std::string& key) {
        return std::find_if(entries_.begin(), entries_.end(), [&](const auto& e) { return e.first == key; });
    }
    std::uint64_t fence(const std::vector<Tag>& tags) const {
        std::uint64_t highest = base_;
        for (const Tag& tag : tags)
            if (fences_.contains(tag)) highest = std::max(highest, fences_.at(tag));
        return highest;
    }

    std::size_t entries_max_;
    Entries entries_;
    std::set<std::string> popular_;
    std::map<Tag, std::uint64_t> fences_;
    std::uint64_t base_ = 0;
    std::uint64_t registration_ = 0;
};

TEST_CASE("the cache behaves like a simple reference implementation", "[shop][cache][property]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 41));
    CAPTURE(seed);
    base::Random random(seed);
    constexpr std::size_t entries_max = 6;
    Cache cache{{.entries_max = entries_max}};
    PlainCache plain{entries_max};
    std::vector<Cache::Ticket> tickets{cache.ticket({})};
    std::uint64_t index = 10;

    const auto key = [&] { return "key/" + std::to_string(random.below(20)); };
    const auto tag = [&] {
        return random.below(12) == 0 ? new_books_tag() : item_tag(ItemId{random.below(8)});
    };
    const auto tags = [&] {
        std::vector<Tag> some(random.below(4)); // none, some, one twice
        std::generate(some.begin(), some.end(), tag);
        return some;
    };
    for (int step = 0; step < 3'000; ++step) {
        const std::uint64_t move = random.below(100);
        if (move < 45) {
            const std::string k = key();
            const bool by_name = random.below(2) == 0;
            if (by_name) cache.add_alias(k, "/" + k);
            const CachedResponse* found = by_name ? cache.find_alias("/" + k) : cache.find(k);
            const CachedResponse* expected = plain.find(k);
            REQUIRE((found != nullptr) == (expected != nullptr));
            if (found != nullptr) REQUIRE(found->body == expected->body);
        } else if (move < 80) {
            const std::vector<Tag> before = tags();
            tickets.push_back(cache.ticket(before));
            REQUIRE(tickets.back().fence == plain.ticket(before).fence);
            REQUIRE(tickets.back().registration == plain.ticket(before).registration);
            const std::uint64_t age = random.below(std::min<std::size_t>(5, tickets.size()));
            const Cache::Ticket& ticket = tickets[tickets.size() - 1 - age];
            const CachedResponse answer{200, std::to_string(step), index - random.below(4), tags()};
            const std::string k = key();
            REQUIRE(cache.fill(k, ticket, answer) == plain.fill(k, ticket, answer));
        } else if (move < 95) {
            const Tag t = tag();
            index += random.below(2);
            cache.invalidate(t, index);
            plain.invalidate(t, index);
        } else if (move < 99) {
            const Tag t = tag();
            cache.drop(t);
            plain.drop(t);
        } else {
            cache.reset(index);
            plain.reset(index);
        }
        REQUIRE(cache.stats().entries == plain.size());
        REQUIRE((cache.stats().bytes == 0) == (plain.size() == 0));
    }
    const CacheStats& stats = cache.stats();
    CHECK(stats.hits > 0);
    CHECK(stats.evictions > 0);
    CHECK(stats.fills_rejected > 0);
}

using Tags = std::vector<Tag>;

TEST_CASE("a change affects its items and their topics", "[shop][tags]") {
    CatalogState state;
    state.apply(LoadCatalog{0, true, default_catalog()});
    CHECK(affected_tags(Update{ItemId{3}, 1, {}}, state) == Tags{"item/3", "topic/gs"});
    CHECK(affected_tags(Sell{"k", {{ItemId{3}, 1}, {ItemId{1}, 1}, {ItemId{4}, 1}}, {}}, state) ==
          Tags{"item/1", "item/3", "item/4", "topic/ds", "topic/gs"});
}

TEST_CASE("a new book affects \"new\" and its topic", "[shop][tags]") {
    CatalogState state;
    state.apply(LoadCatalog{0, true, default_catalog()});
    CHECK(affected_tags(AddBook{{ItemId{0}, "T", "ml", 1, 1}}, state) ==
          Tags{"joins/ml", "new", "title/t", "topic/ml"});
    CHECK(affected_tags(AddBook{{ItemId{9}, "T", "ml", 1, 1}}, state) ==
          Tags{"item/9", "joins/ml", "new", "title/t", "topic/ml"});
}

TEST_CASE("an unknown item affects \"new\"", "[shop][tags]") {
    CatalogState state;
    CHECK(affected_tags(Update{ItemId{3}, 1, {}}, state) == Tags{"item/3", "new"});
    CHECK(affected_tags(Sell{"k", {{ItemId{3}, 1}, {ItemId{4}, 1}}, {}}, state) ==
          Tags{"item/3", "item/4", "new"});
}

TEST_CASE("the first catalogue affects its books until the shop is open", "[shop][tags]") {
    CatalogState state;
    const LoadCatalog part{0, true, {default_catalog()[0], default_catalog()[4]}};
    CHECK(affected_tags(part, state) == Tags{"item/1", "item/5", "new", "topic/ds"});
    state.apply(part);
    CHECK(affected_tags(part, state).empty());
}

TEST_CASE("confirming and forgetting sales affects no tags", "[shop][tags]") {
    const CatalogState state;
    CHECK(affected_tags(ConfirmSales{{test::one_order(1)}}, state).empty());
    CHECK(affected_tags(ForgetKeys{OrderNumber{1}}, state).empty());
}

TEST_CASE("a purchase at a total invalidates what a plain one does", "[cache][total]") {
    CatalogState state;
    test::open(state);
    const Sell sell = test::sell("k", {{ItemId{2}, 2}});
    CHECK_FALSE(affected_tags(sell, state).empty());
    CHECK(affected_tags(SellAtTotal{sell, 400}, state) == affected_tags(sell, state));
}

TEST_CASE("a sale behind an unapplied change of topic raises the fence of every topic", "[cache]") {
    CatalogState state;
    test::open(state);
    StoredEntry moved;
    moved.entry.book = Book{ItemId{2}, "Title", "novels", 1, 1};
    AffectedTags change(state);
    change.add(TakeOver{{}, {moved}});
    CHECK(change.places_books());
    CHECK(change.take() ==
          std::vector<Tag>{"item/2", "joins/novels", "new", "title/title", "topic/ds", "topic/novels"});

    AffectedTags sale(state, false);
    sale.add(test::sell("k", {{ItemId{2}, 1}}));
    Cache cache({});
    for (const Tag& tag : sale.take())
        cache.invalidate(tag, 9);
    CHECK(cache.ticket({topic_tag("novels")}).fence == 9);
}

} // namespace
} // namespace bookstore::roles::cache_test
