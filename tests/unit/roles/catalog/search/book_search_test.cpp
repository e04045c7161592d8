#include "roles/catalog/search/book_search.hpp"

#include <algorithm>
#include <random>

#include <boost/algorithm/string/replace.hpp>
#include <catch2/catch.hpp>

#include <bookstore/protocol/json.hpp>

namespace bookstore::roles::catalog::book_search_test {
namespace {

using ItemNumbers = std::vector<std::uint64_t>;
using Sort = Query::Sort;

Query page_query(Sort sort, std::optional<std::string> words = {}, std::uint64_t limit = 100) {
    Query query;
    query.shape = Query::Shape::page;
    query.sort = sort;
    query.words = std::move(words);
    query.limit = limit;
    return query;
}

ItemNumbers numbers_of(const FoundPage& page) {
    ItemNumbers numbers;
    for (const shop::StoredBook* book : page.books)
        numbers.push_back(shop::number(book->id));
    return numbers;
}

class SearchTest {
protected:
    shop::Book& add(std::string title, std::vector<std::string> authors = {}) {
        shop::Book& book = books_.emplace_back(
            shop::Book{shop::ItemId{books_.size() + 1}, std::move(title), "novels", 1, 1});
        book.authors = std::move(authors);
        return book;
    }
    void open() {
        state_.apply(shop::CatalogCommand{shop::LoadCatalog{0, true, books_}});
        REQUIRE(state_.size() == books_.size());
    }
    void edit(std::uint64_t id, const std::vector<std::string>& members, const auto& set) {
        shop::EditBook command{shop::ItemId{id}, {{}, members}};
        set(command.patch.values);
        REQUIRE(std::holds_alternative<shop::Updated>(state_.apply(shop::CatalogCommand{command})));
    }
    FoundPage page(const Query& query, const PagePosition& after = {}) const {
        return find_page(query, after, state_, index_);
    }
    ItemNumbers best(const std::string& words) const {
        return numbers_of(page(page_query(Sort::relevance, words)));
    }
    /// The books of all pages. Each position passes through its text.
    ItemNumbers all(const Query& query) const {
        ItemNumbers numbers;
        for (PagePosition after;;) {
            const FoundPage found = page(query, after);
            REQUIRE(found.books.size() <= query.limit);
            std::ranges::copy(numbers_of(found), std::back_inserter(numbers));
            if (!found.next) return numbers;
            REQUIRE(*found.next != after);
            after = PagePosition::parse(found.next->cursor(query.sort), query.sort).value_or(PagePosition{});
            REQUIRE(after == *found.next);
        }
    }
    /// The same from `books_`, without any index.
    ItemNumbers expected(const Query& query) const {
        const storage::TextQuery words(query.words.value_or(""));
        std::vector<PagePosition> positions;
        for (const shop::Book& book : books_)
            if (book.listed != query.unlisted && book.topic == query.topic.value_or(book.topic) &&
                book.stock >= (query.in_stock ? 1 : 0) &&
                book.stock <= query.stock_max.value_or(book.stock) &&
                (!query.words || words.matches(book.title)))
                positions.push_back(position_of(shop::StoredBook::of(book), query.sort));
        std::ranges::sort(positions);
        if (query.sort == Sort::newest) std::ranges::reverse(positions);
        ItemNumbers numbers;
        for (const PagePosition& position : positions)
            numbers.push_back(position.id);
        return numbers;
    }
    void check_all_orders(Query query) const {
        for (const Sort sort : {Sort::id, Sort::relevance, Sort::title, Sort::price, Sort::newest}) {
            INFO("sort " << static_cast<int>(sort));
            query.sort = sort;
            ItemNumbers found = all(query);
            if (sort == Sort::relevance) std::ranges::sort(found);
            REQUIRE(found == expected(query));
        }
    }

    std::vector<shop::Book> books_;
    BookIndex index_;
    shop::CatalogState state_{&index_};
};

TEST_CASE_METHOD(SearchTest, "a search finds titles, authors and ISBNs", "[roles][search]") {
    add("Emma", {"Jane Austen"}).isbn = "9780131103627";
    add("Jane Eyre", {"Charlotte Bront\u00eb"});
    shop::Book& signed_copy = add("Emma", {"Jane Austen"});
    signed_copy.isbn = "9780131103627";
    signed_copy.variant = "signed";
    signed_copy.publisher = "Murray";
    open();
    CHECK(all(page_query(Sort::id, "jane")) == ItemNumbers{1, 2, 3});
    CHECK(all(page_query(Sort::id, "bronte eyre")) == ItemNumbers{2});
    CHECK(all(page_query(Sort::id, "murray")).empty());
    for (const char* isbn : {"9780131103627", "978-0-13-110362-7", "0-13-110362-8"}) {
        CHECK(all(page_query(Sort::relevance, isbn, 1)) == ItemNumbers{1, 3});
        CHECK(all(page_query(Sort::newest, isbn, 1)) == ItemNumbers{3, 1});
    }
    CHECK(best("9780131103628").empty());
    CHECK(best("?!").empty());
}

TEST_CASE_METHOD(SearchTest, "relevance puts the exact title first", "[roles][search]") {
    for (const char* title : {"Cooking in Italy", "Italy", "Just Do It", "It Happened One Night", "The It",
                              "It: A Novel", "I.T.", "It"})
        add(title);
    open();
    CHECK(best("it") == ItemNumbers{8, 7, 6, 5, 4, 3, 2, 1});
    CHECK(all(page_query(Sort::relevance, "it", 3)) == best("it"));
}

TEST_CASE_METHOD(SearchTest, "the exact title is first among more matches than are ranked",
                 "[roles][search]") {
    for (std::size_t i = 0; i < books_ranked_max + 10; ++i)
        add("Tales of the Sea");
    add("Sea Stories");
    add("The Sea");
    add("Sea");
    open();
    const ItemNumbers found = all(page_query(Sort::relevance, "sea", 335));
    ItemNumbers wanted{books_.size(), books_.size() - 1, books_.size() - 2};
    for (std::uint64_t id = 1; id <= books_ranked_max + 10; ++id)
        wanted.push_back(id);
    CHECK(found == wanted);
}

TEST_CASE_METHOD(SearchTest, "a query without results is corrected", "[roles][search]") {
    add("The Power of Habit").topic = "advice";
    add("The Annotated Hobbit");
    add("The Hobbit", {"J.R.R. Tolkien"});
    open();
    Query query = page_query(Sort::relevance, "Hobit", 1);
    CHECK(page(query).corrected == "hobbit");
    CHECK(all(query) == ItemNumbers{3, 2});
    CHECK(page(page_query(Sort::relevance, "tolkein hobbit")).corrected == "tolkien hobbit");
    CHECK(page(page_query(Sort::relevance, "habit")).corrected.empty());
    CHECK(page(page_query(Sort::relevance, "submarine")).corrected.empty());
    CHECK(all(page_query(Sort::id, "hobit")).empty());
    query.topic = "advice";
    CHECK(page(query).corrected == "habit");
}

TEST_CASE_METHOD(SearchTest, "searches and orders follow corrections", "[roles][search]") {
    add("Emma").cost = 300;
    add("Dracula").cost = 200;
    add("Persuasoin").cost = 100;
    open();
    edit(3, {"title", "authors", "cost"}, [](shop::BookEdit& book) {
        book.title = "A Persuasion";
        book.authors = {"Jane Austen"};
        book.cost = 250;
    });
    CHECK(best("austen") == ItemNumbers{3});
    CHECK(page(page_query(Sort::relevance, "persuasoin")).corrected == "persuasion");
    CHECK(all(page_query(Sort::title)) == ItemNumbers{3, 2, 1});
    CHECK(all(page_query(Sort::price)) == ItemNumbers{2, 3, 1});
    state_.apply(shop::CatalogCommand{shop::Update{shop::ItemId{1}, {}, 5}});
    CHECK(all(page_query(Sort::price)) == ItemNumbers{1, 2, 3});

    edit(2, {"listed"}, [](shop::BookEdit& book) { book.listed = false; });
    CHECK(all(page_query(Sort::newest)) == ItemNumbers{3, 1});
    CHECK(best("dracula").empty());
    CHECK(page(page_query(Sort::relevance, "drakula")).corrected.empty());
    Query unlisted = page_query(Sort::relevance, "drakula");
    unlisted.unlisted = true;
    CHECK(all(unlisted) == ItemNumbers{2});

    state_.clear();
    index_.build(state_, 1);
    CHECK(all(page_query(Sort::title)).empty());
    CHECK(best("emma").empty());
}

TEST_CASE_METHOD(SearchTest, "at most 10,000 changes wait for the text index, and a search sees them all",
                 "[roles][search]") {
    add("gull");
    add("tern");
    open();
    for (int i = 0; i < 5'010; ++i) // each edit removes the book, and adds it again
        edit(1, {"title"}, [i](shop::BookEdit& book) { book.title = i % 2 == 0 ? "gull" : "heron"; });
    CHECK(index_.update_text(9'999));
    CHECK_FALSE(index_.update_text(1));
    edit(2, {"title"}, [](shop::BookEdit& book) { book.title = "heron"; });
    CHECK(all(page_query(Sort::id, "heron")) == ItemNumbers{1, 2});
    CHECK(all(page_query(Sort::id, "gull")).empty());
}

TEST_CASE_METHOD(SearchTest, "a step of the text index takes fewer long texts than short ones",
                 "[roles][search]") {
    add("gull");
    open();
    CHECK_FALSE(index_.update_text(1));
    for (const char letter : {'a', 'b', 'c'}) // six changes, five of them long
        edit(1, {"title"},
             [letter](shop::BookEdit& book) { book.title = "heron " + std::string(200, letter); });
    CHECK(index_.update_text(6));
    CHECK(all(page_query(Sort::id, "heron")) == ItemNumbers{1});
    CHECK_FALSE(index_.update_text(0));
}

TEST_CASE_METHOD(SearchTest, "while the index is built and books change, a page is right or refused",
                 "[roles][search]") {
    const unsigned seed = GENERATE(range(1u, 9u));
    INFO("seed " << seed);
    std::mt19937 random(seed);
    const auto title = [&] { return (random() % 2 == 0 ? "red " : "blue ") + std::to_string(random() % 9); };
    for (int i = 0; i < 30; ++i)
        add(title());
    state_.clear();
    open();
    unsigned refused_lists = 0, refused_searches = 0;
    while (!index_.is_built()) {
        index_.build(state_, 1 + random() % 3);
        shop::Book& book = books_[random() % books_.size()];
        book.cost = static_cast<std::int64_t>(1 + random() % 50);
        if (random() % 2 == 0) book.title = title();
        if (random() % 4 == 0) book.listed = !book.listed;
        edit(shop::number(book.id), {"title", "cost", "listed"}, [&](shop::BookEdit& values) {
            values.title = book.title;
            values.cost = book.cost;
            values.listed = book.listed;
        });
        REQUIRE(can_find_page(page_query(Sort::id), index_));
        for (Query query :
             {page_query(Sort::id, {}, 7), page_query(Sort::title), page_query(Sort::price),
              page_query(Sort::newest), page_query(Sort::id, "red"), page_query(Sort::price, "blue")}) {
            query.unlisted = random() % 3 == 0;
            if (can_find_page(query, index_))
                REQUIRE(all(query) == expected(query));
            else
                ++(query.words ? refused_searches : refused_lists);
        }
    }
    CHECK(refused_lists > 0);
    CHECK(refused_searches > 0);
    check_all_orders(page_query(Sort::id, "red"));
}

TEST_CASE_METHOD(SearchTest, "titles are sorted without regard to case, accents and signs",
                 "[roles][search]") {
    const std::string series = "The Chronicles of Barsetshire: ";
    for (const std::string& title :
         {std::string("zoo"), std::string("\u00c9mile"), std::string("\"Eve\""), std::string("Adam Bede"),
          std::string("Adams"), series + "Warden", series + "Doctor Thorne", std::string(500, 'x')})
        add(title);
    open();
    CHECK(all(page_query(Sort::title, {}, 1)) == ItemNumbers{4, 5, 2, 3, 7, 6, 8, 1});
}

TEST_CASE_METHOD(SearchTest, "all filters and orders combine", "[roles][search]") {
    const auto seed = Catch::rngSeed();
    INFO("seed " << seed);
    std::mt19937 random(seed);
    const std::vector<std::string> words{"red", "reed", "river", "Road", "encyclopaedia"};
    for (int i = 0; i < 300; ++i) {
        shop::Book& book = add(words[random() % 5] + " " + words[random() % 5] + " " + words[random() % 5]);
        book.topic = random() % 2 == 0 ? "novels" : "poems";
        book.cost = static_cast<std::int64_t>(random() % 9);
        book.stock = static_cast<std::int64_t>(random() % 4);
        book.listed = random() % 2 == 0;
    }
    open();
    for (unsigned options = 0; options < 32; ++options) {
        INFO("options " << options);
        Query query = page_query(Sort::id, {}, 7);
        if ((options & 1U) != 0) query.words = "re";
        if ((options & 2U) != 0) query.topic = "poems";
        if ((options & 4U) != 0) query.stock_max = 2;
        query.in_stock = (options & 8U) != 0;
        query.unlisted = (options & 16U) != 0;
        check_all_orders(query);
    }
}

TEST_CASE_METHOD(SearchTest, "searches and topics too large to sort whole lose no book",
                 "[roles][search][heavy]") {
    for (std::int64_t i = 0; i < static_cast<std::int64_t>(books_sorted_max) + 200; ++i) {
        shop::Book& book = add((i % 100 == 0 ? "rare " : "common ") + std::to_string(i * 7919 % 10'007));
        book.cost = i * 31 % 500;
        book.stock = i % 10 == 3 ? 1 : 0;
        if (i % 200 == 3) book.topic = "poems";
    }
    open();
    Query query = page_query(Sort::id, "common", 600);
    query.in_stock = true;
    for (const char* topic : {"novels", "poems"}) {
        query.topic = topic;
        check_all_orders(query);
    }
}

TEST_CASE("a page ends when it has examined too many books", "[roles][search][heavy]") {
    // The index alone: a state of this size would only make the test slow.
    std::vector<shop::StoredBook> books(books_examined_max + 1);
    BookIndex index;
    for (std::size_t i = 0; i < books.size(); ++i) {
        books[i].id = shop::ItemId{i + 1};
        index.book_added(books[i]);
    }
    books.back().stock = 1;
    const shop::CatalogState state;
    Query query = page_query(Sort::price);
    query.in_stock = true;
    const FoundPage first = find_page(query, {}, state, index);
    CHECK(first.books.empty());
    CHECK(first.next == PagePosition{0, "", books_examined_max});
    CHECK(numbers_of(find_page(query, first.next.value_or(PagePosition{}), state, index)) ==
          ItemNumbers{books.size()});
}

TEST_CASE_METHOD(SearchTest, "a page of very large books is cut short", "[roles][search][heavy]") {
    for (int i = 0; i < 1'000; ++i)
        add(std::string(500, '"'), std::vector<std::string>(19, std::string(100, '"')));
    open();
    const Query query = page_query(Sort::id, {}, 1'000);
    json::BookPage shown;
    const FoundPage first = page(query);
    for (const shop::StoredBook* book : first.books)
        shown.books.push_back(book->book());
    CHECK(shown.books.size() < 1'000);
    CHECK(record::to_json(shown).size() <= page_bytes_max);
    CHECK(all(query).size() == 1'000);
}

TEST_CASE("only a cursor of the same order is accepted", "[roles][search]") {
    const PagePosition position{0, "emma", 7};
    const std::string cursor = position.cursor(Sort::title);
    CHECK(PagePosition::parse(cursor, Sort::title) == position);
    CHECK_FALSE(PagePosition::parse(cursor, Sort::price));
    for (const std::string& bad :
         {std::string("7"), std::string("2-0-7"), std::string("2-0-0-"), std::string("2-1-7-"),
          std::string("2-0-x-"), std::string("2-0-99999999999999999999-"), cursor + "6", cursor + "zz",
          cursor + std::string(400, '6')}) {
        INFO(bad);
        CHECK_FALSE(PagePosition::parse(bad, Sort::title));
    }
}

TEST_CASE_METHOD(SearchTest, "relevance forgives further words and other spellings", "[roles][search]") {
    add("Bleak House", {"Charles Dickens"}).isbn = "9780131103627";
    add("The House by the Churchyard").topic = "Ghost stories";
    add("Twenty Thousand Leagues").publisher = "Hetzel";
    add("The 39 Steps");
    add("Die drei Musketiere");
    add("홍길동전");
    add("House Rules");
    add("House Lies");
    open();
    for (const auto& [words, id] : {std::pair{"bleak house by charles dickens", 1u},
                                    {"the bleak house", 1u},
                                    {"bleak house steps", 1u},
                                    {"cheap bleak house", 1u},
                                    {"bleak house by dikens paperback", 1u},
                                    {"ISBN-10: 0-13-110362-8", 1u},
                                    {"ghost", 2u},
                                    {"hetzel", 3u},
                                    {"20,000", 3u},
                                    {"thirty nine", 4u},
                                    {"thirty-nine", 4u},
                                    {"3 die", 5u},
                                    {"길동", 6u},
                                    {"house les", 8u}}) {
        INFO(words);
        CHECK(all(page_query(Sort::relevance, words, 1)) == ItemNumbers{id});
    }
    CHECK(page(page_query(Sort::relevance, "The 39 Steps used")).words_used ==
          std::vector<std::string>{"the", "39", "steps"});
    CHECK(page(page_query(Sort::relevance, "3 musketiere")).words_used.empty());
    CHECK(best("the submarine").empty());
    CHECK(all(page_query(Sort::id, "the bleak house")).empty());
}

TEST_CASE_METHOD(SearchTest, "articles and prepositions alone find no book", "[roles][search]") {
    add("The Wind in the Willows", {"Kenneth Grahame"});
    add("Die Frau mit dem Hund", {"Ann Example"});
    add("Un hiver dans la ville", {"Bo Sample"});
    open();
    for (const char* words :
         {"The Catcher in the Rye", "Der Spion mit dem Schirm", "La poupée dans la malle"}) {
        INFO(words);
        CHECK(best(words).empty());
    }
    CHECK(best("The Wind in the Rye") == ItemNumbers{1});
}

TEST_CASE_METHOD(SearchTest, "books by an author precede books about the author", "[roles][search]") {
    add("Jane Austen: A Life", {"Emma Smith"});
    add("Austen: Her World", {"Jane Smith"});
    add("Emma: A Novel in Three Volumes", {"Jane Austen"});
    open();
    for (const char* words : {"jane austen", "austen, jane", "austen", "books by jane austen", "emma"})
        CHECK(best(words).at(0) == 3);
}

TEST_CASE_METHOD(SearchTest, "large topics and frequent words hide no title", "[roles][search]") {
    for (std::size_t i = 0; i < books_ranked_max + 10; ++i)
        add(i % 2 == 0 ? "Deep Sea" : "Cheap Wine");
    add("Three Novels");
    add("Sea");
    open();
    CHECK(best("novels").at(0) == books_.size() - 1);
    CHECK(all(page_query(Sort::relevance, "novels", 400)).size() == books_.size());
    CHECK(best("sea cheap").at(0) == books_.size());
}

TEST_CASE_METHOD(SearchTest, "a match by chance does not hide the better one", "[roles][search]") {
    add("The Month of Our Walk in the Rainforest");
    add("Month of Rain");
    add("Plum Jam", {"Jon Test", "Di Fielding"});
    add("High Water", {"John Field"});
    add("A Book of Salt and Other Roads");
    add("Salt Roads");
    add("The Colour Wheel Company");
    add("Color Wheel");
    add("Gray Owls and Their Nests");
    add("Nests of the Tawny Owl");
    add("Gray Owl").listed = false;
    add("Grey Owl: A Life");
    open();
    for (const auto& [words, ids] : {std::pair{"month of the rain", ItemNumbers{2, 1}},
                                     {"the month of rain", {2, 1}},
                                     {"jon field", {4, 3}},
                                     {"salt roads book", {6, 5}},
                                     {"gray owl", {9, 12}},
                                     {"colour wheel company", {7}},
                                     {"color", {8}}}) {
        INFO(words);
        CHECK(all(page_query(Sort::relevance, words, 1)) == ids);
    }
    CHECK(page(page_query(Sort::relevance, "jon field")).corrected.empty());
    CHECK(all(page_query(Sort::id, "jon field")) == ItemNumbers{3});
    Query elsewhere = page_query(Sort::relevance, "jon field");
    elsewhere.author = "Jon Test";
    CHECK(all(elsewhere) == ItemNumbers{3});
}

TEST_CASE_METHOD(SearchTest, "a title is found without its article behind more matches than are ranked",
                 "[roles][search]") {
    for (std::size_t i = 0; i < books_ranked_max + 10; ++i)
        add("The Month of the Rainbow");
    add("Month of Rain");
    open();
    const ItemNumbers found = all(page_query(Sort::relevance, "the month of rain", 600));
    CHECK(found.size() == books_.size());
    CHECK(found.at(0) == books_.size());
}

TEST_CASE_METHOD(SearchTest, "a series comes in its order, and a number finds its volume",
                 "[roles][search]") {
    const std::string form =
        GENERATE("Ida Finch and the % (Ida Finch, #@)", "% (The Ida Finch Series Book @)", "Ida Finch @ - %",
                 "Ida Finch: Vol.@: %", "% [Ida Finch, Band @]");
    INFO(form);
    add("Ida Finch: A Colouring Book");
    add("Ida Finch Quiz");
    for (const auto& [name, number] :
         {std::pair{"Owl", "10"}, {"Mill", "2.5"}, {"Old Harbour", "2"}, {"Very Long Summer", "1"}})
        add(boost::replace_first_copy(boost::replace_first_copy(form, "%", name), "@", number));
    add("Ida Finch Puzzle Book 2");
    add("Ida Finch Box (Ida Finch, #1-2)");
    open();
    CHECK(all(page_query(Sort::relevance, "ida finch", 3)) == ItemNumbers{6, 5, 4, 3, 7, 1, 2, 8});
    for (const char* words : {"ida finch book 2", "ida finch 2", "Ida Finch #2", "ida finch volume two",
                              "ida finch part II", "ida fnich book 2"}) {
        INFO(words);
        CHECK(best(words).at(0) == 5);
    }
    CHECK(best("ida finch book 10") == ItemNumbers{3});
}

TEST_CASE_METHOD(SearchTest, "a number in a title is not always a volume", "[roles][search]") {
    for (const char* title : {"Cellar 13", "Cellar: A Novel", "Cellar 9", "Cellar: 100 Wines", "Cellar 1999",
                              "Dust (Sector 7, #2)", "Long Shadows (Sector 7, #1)"})
        add(title);
    open();
    CHECK(best("cellar") == ItemNumbers{2, 4, 3, 1, 5});
    CHECK(best("sector 7") == ItemNumbers{7, 6});
    CHECK(page(page_query(Sort::relevance, "celar 13")).corrected == "cellar 13");
}

TEST_CASE_METHOD(SearchTest, "an author is found in any spelling, and among others", "[roles][search]") {
    for (const char* entry :
         {"J. K. O'Test", "O'Test, J.K.", "j.k.  o\u2019test", "J.K. O'TEST and Bo Lee",
          "Bo Lee & J. K. O'Test", "Cy Ash, J. K. O'Test und Bo Lee", "Lee, Bo; O'Test, J. K.",
          "J. K. O'Tester", "K. J. O'Test", "J. K. Lee and Bo O'Test"})
        add("Fog", {entry});
    add("J. K. O'Test", {"Bo Lee"});
    open();
    for (const Sort sort : {Sort::id, Sort::relevance, Sort::title, Sort::price}) {
        Query query = page_query(sort, {}, 2);
        for (const char* name : {"J. K. O'Test", "o'test, j.k.", "J.K.O\u2019Test"}) {
            INFO(name);
            query.author = name;
            CHECK(all(query) == ItemNumbers{1, 2, 3, 4, 5, 6, 7});
        }
        query.author = "O'Test";
        CHECK(all(query).empty());
        query.author = "J.K. O'Test and Bo Lee";
        CHECK(all(query) == ItemNumbers{4});
    }
}

TEST_CASE_METHOD(SearchTest, "a SKU finds its book, and hides no other", "[roles][search]") {
    add("Winter 1947");
    add("Tote Bag").sku = "1947";
    add("Bookmark").sku = "BM-07";
    add("A Blue Mug").sku = "MUG";
    add("Mug");
    shop::Book& hidden = add("Poster");
    hidden.sku = "P-1";
    hidden.listed = false;
    add("Emma").isbn = "9780131103627";
    add("Emma, worn").sku = "9780131103627-U1";
    open();
    CHECK(best("9780131103627-U1") == ItemNumbers{8});
    for (const Sort sort : {Sort::id, Sort::relevance, Sort::title, Sort::newest}) {
        CHECK(all(page_query(sort, " bm-07", 1)) == ItemNumbers{3});
        CHECK(all(page_query(sort, "BM-0")).empty());
        CHECK(all(page_query(sort, "P-1")).empty());
    }
    CHECK(all(page_query(Sort::relevance, "1947", 1)) == ItemNumbers{2, 1});
    CHECK(all(page_query(Sort::id, "1947", 1)) == ItemNumbers{1, 2});
    CHECK(all(page_query(Sort::relevance, "mug", 1)) == ItemNumbers{4, 5});
    CHECK(all(page_query(Sort::id, "mug", 1)) == ItemNumbers{4, 5});
}

} // namespace
} // namespace bookstore::roles::catalog::book_search_test
