/// \file
/// The queries for rendered pages, and the changes that outdate their answers.
#include <set>

#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>

#include "roles/catalog/query_service.hpp"

namespace bookstore::roles::catalog::page_queries_test {

using Shape = Query::Shape;
using shop::ItemId;
constexpr std::array isbns{"", "9780131103627", "9780201633610"};

Query query_of(Shape shape, std::uint64_t item, std::uint64_t limit = 2) {
    return {shape, item, {}, {}, 0, limit};
}

shop::EditBook correction(std::uint64_t item, const char* member, const shop::Book& values) {
    return {ItemId{item}, {{values}, {member}}};
}

struct Catalogue {
    explicit Catalogue(std::uint64_t count) {
        shop::LoadCatalog load{0, true, {}};
        for (std::uint64_t id = 1; id <= count; ++id)
            load.books.push_back({ItemId{id}, "Book " + std::to_string(id), "a", 1, 9});
        state.apply(load);
    }
    QueryAnswer ask(const Query& query) const { return answer_query(query, state, index, 1).value(); }
    std::string ids(const Query& query) const {
        std::string text;
        const auto body = boost::json::parse(ask(query).body);
        for (const auto& book : body.at("books").as_array())
            text += std::to_string(book.at("id").as_int64()) + " ";
        return text;
    }

    BookIndex index;
    shop::CatalogState state{&index};
};

bool outdates(const std::vector<Tag>& tags, const QueryAnswer& answer) {
    return std::ranges::count(tags, all_tag()) > 0 ||
           std::ranges::find_first_of(tags, answer.tags) != tags.end();
}

shop::CatalogCommand random_change(base::Random& random) {
    shop::Book book{
        {}, std::array{"Emma", "EMMA", "Tides"}.at(random.below(3)), random.below(2) == 0 ? "a" : "b"};
    book.listed = random.below(3) != 0;
    book.isbn = isbns.at(random.below(3));
    book.authors.assign(random.below(2), "Ann");
    book.variant = std::to_string(random.below(4));
    const std::array members{"title", "topic", "listed", "isbn", "authors", "variant", "cost"};
    const auto kind = random.below(members.size() + 1);
    if (kind == members.size()) return shop::AddBook{book};
    return correction(1 + random.below(7), members.at(kind), book);
}

TEST_CASE("a change has a tag of every answer that it alters", "[roles][query][property]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 16));
    base::Random random(seed);
    std::vector<Query> queries(4, query_of(Shape::page, 0));
    queries[0].topic = queries[1].topic = queries[2].topic = "b";
    queries[1].words = "emma";
    queries[2].author = queries[3].author = "Ann";
    for (std::uint64_t item = 1; item <= 7; item += 2)
        for (const Shape shape : {Shape::variants, Shape::related, Shape::sitemap})
            queries.push_back(query_of(shape, item));

    Catalogue truth(5), leader(5);
    std::vector<shop::CatalogCommand> unapplied;
    bool is_current = true;
    std::vector<QueryAnswer> answers(queries.size());
    std::ranges::transform(queries, answers.begin(), [&](const Query& query) { return truth.ask(query); });
    for (int step = 0; step < 80; ++step) {
        AffectedTags affected(leader.state, is_current);
        affected.add(unapplied.emplace_back(random_change(random)));
        is_current = is_current && !affected.places_books();
        const std::vector<Tag> tags = affected.take();
        truth.state.apply(unapplied.back());
        for (std::size_t i = 0; i < queries.size(); ++i) {
            const QueryAnswer old = std::exchange(answers[i], truth.ask(queries[i]));
            if ((old.body != answers[i].body || old.tags != answers[i].tags) && !outdates(tags, old))
                FAIL("seed " << seed << ", step " << step << ": " << queries[i].cache_key()
                             << " stays cached");
        }
        if (random.below(3) == 0) continue;
        for (const auto& command : std::exchange(unapplied, {}))
            leader.state.apply(command);
        is_current = true;
    }
}

TEST_CASE("a sale or a correction outdates only the pages of books that show it", "[roles][query]") {
    const Catalogue books(100);
    for (const shop::CatalogCommand& command : std::vector<shop::CatalogCommand>{
             shop::Sell{"k", {{ItemId{1}, 1}}, {}}, correction(1, "title", {{}, "Emma", ""}),
             correction(1, "topic", {{}, "", "b"})}) {
        AffectedTags affected(books.state);
        affected.add(command);
        const std::vector<Tag> tags = affected.take();
        std::set<std::uint64_t> outdated;
        for (std::uint64_t item = 1; item <= 100; ++item)
            for (const Shape shape : {Shape::book, Shape::variants, Shape::related, Shape::owner_pages})
                if (outdates(tags, books.ask(query_of(shape, item)))) outdated.insert(item);
        CHECK(outdated == std::set<std::uint64_t>{1, 99, 100});
    }
}

TEST_CASE("variants share an ISBN, or title and authors", "[roles][query][limits]") {
    Catalogue books(0);
    const auto add = [&](const char* title, const char* author, std::size_t isbn, const char* variant,
                         bool listed = true) {
        books.state.apply(shop::AddBook{{.title = title,
                                         .topic = "a",
                                         .listed = listed,
                                         .isbn = isbns.at(isbn),
                                         .authors = {author},
                                         .variant = variant}});
    };
    add("Poems", "Ann", 1, "");
    add("Poems, signed", "Ann", 1, "signed");
    add("Poems", "Bob", 0, "");
    add("POEMS", "Ann", 2, "hardback");
    add("Poems", "Ann", 1, "used", false);
    CHECK(books.ids(query_of(Shape::variants, 1)) == "2 4 ");
    CHECK(books.ids(query_of(Shape::related, 3, 6)) == "4 1 2 ");
    for (int i = 0; i < 300; ++i)
        add("Poems", "Ann", 0, "");
    CHECK(std::ranges::count(books.ids(query_of(Shape::variants, 1)), ' ') == 12);
}

TEST_CASE("the sitemap and the search for images go through a large catalogue in parts",
          "[roles][query][limits]") {
    Catalogue books(FindUsedImages::books_max);
    const std::string hash = shop::image_hash("");
    books.state.apply(
        shop::AddBook{{.title = "T", .topic = "a", .listed = false, .cover = "images/" + hash}});
    const UsedImages first = find_used_images({}, books.state),
                     second = find_used_images({first.next}, books.state);
    CHECK((first.ids.empty() && second.next == ItemId{}));
    CHECK(second.ids == std::vector{shop::image_id(hash)});
    CHECK(books.ask(query_of(Shape::sitemap, 3, 9'999)).body == R"({"ids":[19999,20000],"count":20000})");
    CHECK(books.ask(query_of(Shape::sitemap, (1ull << 62) + 1, 4)).body == R"({"ids":[],"count":20000})");
    CHECK_FALSE(
        answer_query(query_of(Shape::sitemap, 1, Query::sitemap_books_max + 1), books.state, books.index, 1));
}

} // namespace bookstore::roles::catalog::page_queries_test
