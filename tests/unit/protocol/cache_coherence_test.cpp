#include <array>
#include <map>
#include <optional>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/protocol/cache.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::roles::cache_coherence_test {
namespace {

using namespace shop;

/// Protocol mistakes that the test must detect. Names as in tests/model.
enum class Mistake {
    none,
    late,         ///< invalidates after the commit instead of before the proposal
    registration, ///< a reset while a change is pending uses the committed index as fence
    fill,         ///< stores a response although its tag was invalidated meanwhile
    no_fence,     ///< reads a miss at any version
    no_topic,     ///< invalidates the item but not its topic
    no_new,       ///< does not invalidate "new" for an unknown item
    lists,        ///< a correction does not invalidate "new"
    isbn,         ///< a stock change by ISBN does not invalidate its item
    behind,       ///< trusts the leader's state although a correction is not applied yet
};

/// Simulates one frontend's cache and the catalog's log. The leader invalidates, then commits; its state may
/// be behind the log. Replicas answer reads late, from any version at or above the fence. Counts stale reads.
class Shop {
public:
    Shop(std::uint64_t seed, Mistake mistake) : random_(seed), mistake_(mistake), cache_(CacheLimits{}) {
        commit(LoadCatalog{0, true, {{ItemId{1}, "T", "ds", 1, 1}, {ItemId{2}, "T", "gs", 1, 1}}});
        cache_.reset(last());
    }

    int stale_after(int steps) {
        for (int i = 0; i < steps; ++i)
            step();
        return stale_;
    }
    const CacheStats& stats() const { return cache_.stats(); }

private:
    struct Query {
        char kind; ///< 'i'tem, 't'opic, 'a'll, 's'earch for a title, or ISB'n'
        std::uint64_t item;
        std::string topic;
        std::string key() const { return kind + std::to_string(item) + topic; }
    };
    struct Miss {
        Query query;
        Cache::Ticket ticket;
        std::uint64_t asked_at; ///< last committed version then
    };
    using Books = std::map<std::uint64_t, StoredBook>; ///< by id
    static constexpr const char* isbn = "9780131103627";

    void step() {
        switch (random_.below(10)) {
        case 0:
            return announce_or_commit();
        case 1:
            return announce_or_commit();
        case 2:
            return catch_up();
        case 3:
            return random_.below(10) == 0 ? register_anew() : catch_up();
        case 4:
        case 5:
        case 6:
            return ask();
        default:
            return answer();
        }
    }

    void announce_or_commit() {
        if (!pending_) {
            pending_ = next_command();
            if (mistake_ != Mistake::late) invalidate(last() + 1);
            return;
        }
        commit(*pending_);
        if (mistake_ == Mistake::late && random_.below(2) == 0) invalidate(last());
        pending_.reset();
    }
    /// A new book, or a change of a book that the leader may not know yet.
    CatalogCommand next_command() {
        const auto cost = static_cast<std::int64_t>(last() + 1);
        if (random_.below(8) == 0 && history_.back().size() < 40)
            return AddBook{{ItemId{0}, "T", random_topic(), cost, 1}};
        if (random_.below(8) == 0) return next_correction();
        if (random_.below(5) == 0) return ChangeStock{"delivery", {{.isbn = isbn, .delta = 1}}};
        return Update{ItemId{1 + random_.below(history_.back().size())}, std::nullopt, cost};
    }
    /// Moves one of the first books into or out of a topic, the search, all lists, or the ISBN.
    CatalogCommand next_correction() {
        EditBook edit{ItemId{1 + random_.below(2)}, {}};
        Book& values = edit.patch.values;
        edit.patch.members = {std::array{"topic", "title", "listed", "isbn", "isbn"}.at(random_.below(5))};
        values.topic = random_topic();
        values.title = random_.below(2) == 0 ? "T" : "Wanted";
        values.listed = random_.below(3) != 0;
        values.isbn = truth_.find(edit.item)->isbn == 0 ? isbn : "";
        if (random_.below(4) != 0) return edit;
        record::Patch<ImportedBook> row{{values}, edit.patch.members};
        row.values.id = edit.item;
        row.members.emplace_back("id");
        return ImportBooks{.books = {row}, .update = true};
    }
    std::string random_topic() { return random_.below(2) == 0 ? "ds" : "gs"; }

    void invalidate(std::uint64_t index) {
        const bool known = !std::holds_alternative<Update>(*pending_) ||
                           leader_.find(std::get<Update>(*pending_).item) != nullptr;
        AffectedTags affected(leader_, applied_ >= last_placing_ || mistake_ == Mistake::behind);
        affected.add(*pending_);
        if (affected.places_books()) last_placing_ = index;
        for (const Tag& tag : affected.take()) {
            if (mistake_ == Mistake::no_topic && tag.starts_with("topic/")) continue;
            if (mistake_ == Mistake::no_new && !known && tag == new_books_tag()) continue;
            if (mistake_ == Mistake::isbn && std::holds_alternative<ChangeStock>(*pending_) &&
                tag.starts_with("item/"))
                continue;
            if (mistake_ == Mistake::lists && std::holds_alternative<EditBook>(*pending_) &&
                tag == new_books_tag())
                continue;
            cache_.invalidate(tag, index);
        }
    }
    void commit(const CatalogCommand& command) {
        log_.push_back(command);
        truth_.apply(command);
        Books books;
        for (const StoredBook* book : truth_.all(ItemId{0}, 1000))
            books[number(book->id)] = *book;
        history_.push_back(std::move(books));
    }
    void catch_up() {
        if (applied_ < log_.size()) leader_.apply(log_[applied_++]);
    }
    void register_anew() {
        const bool too_low = mistake_ == Mistake::registration || !pending_;
        cache_.reset(too_low ? last() : last() + 1);
    }

    void ask() {
        const std::uint64_t item = 1 + random_.below(history_.back().size() + 1);
        const char kind = "iiittasn"[random_.below(8)];
        const Query query{kind, kind == 'i' ? item : 0, kind == 't' ? (item % 2 == 0 ? "ds" : "gs") : ""};
        if (const CachedResponse* hit = cache_.find(query.key())) {
            if (hit->body != body(query, last())) ++stale_;
            return;
        }
        const std::vector<Tag> known{query.kind == 'i'   ? item_tag(ItemId{query.item})
                                     : query.kind == 't' ? topic_tag(query.topic)
                                                         : new_books_tag()};
        misses_.push_back({query, cache_.ticket(known), last()});
    }
    /// Answers one of the pending reads at any version that its fence allows.
    void answer() {
        if (misses_.empty()) return;
        const auto chosen = misses_.begin() + static_cast<std::ptrdiff_t>(random_.below(misses_.size()));
        const Miss miss = *chosen;
        const std::uint64_t least = mistake_ == Mistake::no_fence ? 1 : miss.ticket.fence;
        if (least > last()) return; // the replica waits
        misses_.erase(chosen);
        const std::uint64_t at = least + random_.below(last() - least + 1);
        const std::string shown = body(miss.query, at);
        bool fresh = false;
        for (std::uint64_t v = miss.asked_at; v <= last(); ++v)
            fresh = fresh || body(miss.query, v) == shown;
        if (!fresh) ++stale_;
        const bool lie = mistake_ == Mistake::fill;
        const Cache::Ticket ticket = lie ? cache_.ticket({}) : miss.ticket;
        const std::uint64_t read_at = lie ? last() + 1'000 : at; // above all fences
        cache_.fill(miss.query.key(), ticket, {200, shown, read_at, tags(miss.query, at)});
    }

    std::uint64_t last() const { return history_.size(); } ///< versions begin at 1
    static bool shows(const Query& query, const StoredBook& book) {
        if (query.kind == 'i') return number(book.id) == query.item;
        if (query.kind == 'n') return book.isbn != 0;
        return !book.unlisted && (query.kind == 'a' || (query.kind == 't' && book.topic == query.topic) ||
                                  (query.kind == 's' && book.title == "Wanted"));
    }
    std::string body(const Query& query, std::uint64_t version) const {
        std::string text;
        for (const auto& [id, book] : history_[version - 1])
            if (shows(query, book))
                text += std::to_string(id) + '=' + std::to_string(book.change_number) + ' ';
        return text;
    }
    std::vector<Tag> tags(const Query& query, std::uint64_t version) const {
        std::vector<Tag> tags;
        for (const auto& [id, book] : history_[version - 1])
            if (shows(query, book)) tags.push_back(item_tag(ItemId{id}));
        if (query.kind == 't') tags.push_back(topic_tag(query.topic));
        if (query.kind != 't' && (query.kind != 'i' || tags.empty())) tags.push_back(new_books_tag());
        if (query.kind == 'i') tags.push_back(item_tag(ItemId{query.item}));
        return tags;
    }

    base::Random random_;
    Mistake mistake_;
    Cache cache_;
    CatalogState truth_;
    CatalogState leader_;
    std::vector<CatalogCommand> log_;
    std::size_t applied_ = 0;      ///< of log_, by leader_
    std::size_t last_placing_ = 0; ///< version of the last command that places books
    std::vector<Books> history_;
    std::optional<CatalogCommand> pending_;
    std::vector<Miss> misses_;
    int stale_ = 0;
};

TEST_CASE("no read through the cache is stale", "[shop][cache][property]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 31));
    CAPTURE(seed);
    Shop shop(seed, Mistake::none);
    CHECK(shop.stale_after(8'000) == 0);
    CHECK(shop.stats().hits > 100);
    CHECK(shop.stats().invalidations > 20);
    CHECK(shop.stats().fills_rejected > 10);
}

TEST_CASE("every protocol mistake causes stale reads", "[shop][cache][property]") {
    const auto mistake =
        GENERATE(Mistake::late, Mistake::registration, Mistake::fill, Mistake::no_fence, Mistake::no_topic,
                 Mistake::no_new, Mistake::lists, Mistake::isbn, Mistake::behind);
    CAPTURE(static_cast<int>(mistake));
    int seeds_that_show_it = 0;
    for (std::uint64_t seed = 1; seed <= 30 && seeds_that_show_it == 0; ++seed)
        if (Shop(seed, mistake).stale_after(4'000) > 0) ++seeds_that_show_it;
    CHECK(seeds_that_show_it > 0);
}

} // namespace
} // namespace bookstore::roles::cache_coherence_test
