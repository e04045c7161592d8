#include "roles/catalog/query_service.hpp"

#include <boost/json.hpp>
#include <catch2/catch.hpp>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/shop/book.hpp>

#include "support/catch_result.hpp"

namespace bookstore::roles::catalog::query_service_test {
namespace {

using base::Errc;
using Shape = Query::Shape;
using Tags = std::vector<roles::Tag>;

class QueryTest {
protected:
    void open(std::vector<shop::Book> books = shop::default_catalog()) {
        state_.apply(shop::CatalogCommand{shop::LoadCatalog{0, true, std::move(books)}});
    }
    base::result<QueryAnswer> ask(const Query& query) const {
        return answer_query(query, state_, index_, 42);
    }
    base::result<QueryAnswer> one(Shape shape, std::uint64_t item) const {
        Query query;
        query.shape = shape;
        query.item = item;
        return ask(query);
    }
    base::result<QueryAnswer> search(const std::string& topic) const {
        Query query;
        query.shape = Shape::search;
        query.topic = topic;
        return ask(query);
    }
    static Query page(std::uint64_t limit, std::uint64_t after = 0) {
        Query query;
        query.shape = Shape::page;
        query.limit = limit;
        query.after = after;
        return query;
    }
    std::string page_json(const std::vector<std::uint64_t>& ids, std::optional<std::uint64_t> next) const {
        std::vector<shop::Book> books;
        for (const std::uint64_t id : ids)
            books.push_back(state_.find(shop::ItemId{id})->book());
        return record::to_json(json::BookPage{books, next});
    }

    BookIndex index_;
    shop::CatalogState state_{&index_};
};

TEST_CASE_METHOD(QueryTest, "only searches and sorted lists wait for their index", "[roles][query]") {
    state_.clear();
    open();
    Query sorted = page(10), words = page(10);
    sorted.sort = Query::Sort::title;
    words.words = "spring";
    CHECK(one(Shape::book, 7).has_value());
    CHECK(search("ds").has_value());
    CHECK(ask(page(2, 5)).value().body == page_json({6, 7}, std::nullopt));
    CHECK(ask(sorted).error() == Errc::not_ready);
    index_.build(state_, state_.size() + 1);
    CHECK(ask(sorted).has_value());
    CHECK(ask(words).error() == Errc::not_ready);
    index_.build(state_, state_.size());
    CHECK(ask(words).value().body == page_json({7}, std::nullopt));
}

TEST_CASE_METHOD(QueryTest, "before the shop is open nothing is answered", "[roles][query]") {
    CHECK(one(Shape::lookup, 1).error() == Errc::not_ready);
    CHECK(search("ds").error() == Errc::not_ready);
    CHECK(ask(page(10)).error() == Errc::not_ready);
}

TEST_CASE_METHOD(QueryTest, "a book is shown in the shape of each surface", "[roles][query]") {
    open();
    const shop::Book book = state_.find(shop::ItemId{2})->book();
    const auto lookup = one(Shape::lookup, 2);
    REQUIRE(lookup);
    CHECK(lookup->status == 200);
    CHECK(lookup->body == record::to_json(json::FoundBooks{{book}}));
    CHECK(lookup->version == 42);
    CHECK(lookup->tags == Tags{"item/2"});
    CHECK(one(Shape::book, 2)->body == record::to_json(book));
}

TEST_CASE_METHOD(QueryTest, "the answer 404 depends on new books", "[roles][query]") {
    open();
    const auto missing = one(Shape::lookup, 99);
    REQUIRE(missing);
    CHECK(missing->status == 404);
    CHECK(missing->tags == Tags{"item/99", "new"});
    CHECK_THAT(missing->body, Catch::Contains("99"));
}

TEST_CASE_METHOD(QueryTest, "a search returns the whole topic in id order", "[roles][query]") {
    open();
    const auto found = search("ds");
    REQUIRE(found);
    CHECK(found->body == record::to_json(json::FoundBooks{{state_.find(shop::ItemId{1})->book(),
                                                           state_.find(shop::ItemId{2})->book(),
                                                           state_.find(shop::ItemId{5})->book()}}));
    CHECK(found->tags == Tags{"topic/ds", "item/1", "item/2", "item/5"});
    CHECK(search("none")->body == R"({"books":[]})");
    CHECK(search("none")->tags == Tags{"topic/none"});
}

TEST_CASE_METHOD(QueryTest, "the catalogue is paged through without a gap", "[roles][query]") {
    open();
    CHECK(ask(page(3))->body == page_json({1, 2, 3}, 3));
    CHECK(ask(page(3, 3))->body == page_json({4, 5, 6}, 6));
    CHECK(ask(page(3, 6))->body == page_json({7}, std::nullopt));
    CHECK(ask(page(7))->body == page_json({1, 2, 3, 4, 5, 6, 7}, std::nullopt));
    CHECK(ask(page(3, 100))->body == page_json({}, std::nullopt));
    CHECK(ask(page(2))->tags == Tags{"new", "item/1", "item/2"});
    Query gs = page(2, 3);
    gs.topic = "gs";
    CHECK(ask(gs)->body == page_json({4, 6}, 6));
    CHECK(ask(gs)->tags == Tags{"topic/gs", "item/4", "item/6"});
}

TEST_CASE_METHOD(QueryTest, "topics are listed page by page, and depend on new books", "[roles][query]") {
    open({{shop::ItemId{1}, "A", "sea", 1, 1},
          {shop::ItemId{2}, "B", "\"air\"", 1, 1},
          {shop::ItemId{3}, "C", "sea", 1, 1},
          {shop::ItemId{4}, "D", "land", 1, 1}});
    Query query;
    query.shape = Shape::topics;
    query.limit = 3;
    const auto all = ask(query);
    REQUIRE(all);
    CHECK(all->body == R"({"topics":["\"air\"","land","sea"],"next":null})");
    CHECK(all->tags == Tags{"new"});
    query.limit = 2;
    CHECK(ask(query)->body == R"({"topics":["\"air\"","land"],"next":"land"})");
    query.topic = "land";
    CHECK(ask(query)->body == R"({"topics":["sea"],"next":null})");
    query.topic = "sea";
    CHECK(ask(query)->body == R"({"topics":[],"next":null})");
}

TEST_CASE_METHOD(QueryTest, "titles are searched, within a topic or without", "[roles][query]") {
    open();
    Query query = page(10);
    query.words = "graduate";
    CHECK(ask(query)->body == page_json({3, 4}, std::nullopt));
    query.limit = 1;
    CHECK(ask(query)->body == page_json({3}, 3));
    query.after = 3;
    CHECK(ask(query)->body == page_json({4}, std::nullopt));
    query = page(10);
    query.words = "project";
    query.topic = "gs";
    CHECK(ask(query)->body == page_json({}, std::nullopt));
    query.topic = "ds";
    CHECK(ask(query)->body == page_json({5}, std::nullopt));
}

TEST_CASE_METHOD(QueryTest, "a sorted page has a cursor and its correction, and depends on all new books",
                 "[roles][query]") {
    open();
    Query query = page(1);
    query.sort = Query::Sort::relevance;
    query.words = "gradaute";
    query.topic = "gs";
    const auto first = ask(query);
    REQUIRE(first);
    CHECK(first->tags == Tags{"new", "item/4"});
    const auto body = boost::json::parse(first->body);
    CHECK(body.at("corrected") == "graduate");
    const std::string first_key = query.cache_key();
    query.cursor = std::string_view(body.at("next").as_string());
    CHECK(query.cache_key() != first_key);
    CHECK(ask(query)->body == record::to_json(json::SortedPage{
                                  {state_.find(shop::ItemId{3})->book()}, std::nullopt, "graduate"}));
    query.cursor = "3";
    CHECK(ask(query).error() == Errc::invalid_argument);
}

TEST_CASE_METHOD(QueryTest, "a page may be short and still have a next one", "[roles][query]") {
    std::vector<shop::Book> books;
    for (std::uint64_t id = 1; id <= 10'001; ++id)
        books.push_back({shop::ItemId{id}, "common", id > 10'000 ? "rare" : "often", 1, 1});
    open(std::move(books));
    Query query = page(10);
    query.words = "common";
    query.topic = "rare";
    CHECK(ask(query)->body == page_json({}, 10'000));
    query.after = 10'000;
    CHECK(ask(query)->body == page_json({10'001}, std::nullopt));
}

TEST_CASE_METHOD(QueryTest, "a topic too large for one answer is refused, and can be paged",
                 "[roles][query]") {
    std::vector<shop::Book> books;
    for (std::uint64_t id = 1; id <= 10'000; ++id)
        books.push_back({shop::ItemId{id}, std::string(base::limits::title_bytes_max, 't'), "ds", 1, 1});
    open(std::move(books));
    CHECK(search("ds").error() == Errc::too_large);
    Query query = page(base::limits::page_books_max);
    query.topic = "ds";
    CHECK(ask(query).has_value());
}

TEST_CASE_METHOD(QueryTest, "invalid queries are refused", "[roles][query]") {
    open();
    CHECK(one(Shape::lookup, 0).error() == Errc::invalid_argument);
    CHECK(ask(page(0)).error() == Errc::invalid_argument);
    CHECK(ask(page(base::limits::page_books_max + 1)).error() == Errc::invalid_argument);
    CHECK(search(std::string(base::limits::topic_bytes_max + 1, 't')).error() == Errc::invalid_argument);
    Query query = page(1);
    query.words = std::string(base::limits::query_bytes_max + 1, 'w');
    CHECK(ask(query).error() == Errc::invalid_argument);
    for (const std::uint64_t limit : {std::uint64_t{0}, std::uint64_t{base::limits::page_topics_max + 1}}) {
        Query topics;
        topics.shape = Shape::topics;
        topics.limit = limit;
        CHECK(ask(topics).error() == Errc::invalid_argument);
    }
}

/// A shop with so many books.
struct Books {
    explicit Books(std::uint64_t count) {
        shop::LoadCatalog stock{0, true, {}};
        for (std::uint64_t id = 1; id <= count; ++id)
            stock.books.push_back({shop::ItemId{id}, "A book", "ds", 1, 5});
        state.apply(shop::CatalogCommand{std::move(stock)});
        REQUIRE(state.size() == count);
    }
    http::Response ask(const std::vector<std::pair<std::string, std::string>>& query = {}) const {
        const auto page = read_parameters<ResyncPage>(http::Parameters(query));
        return page ? resync_response(*page, state) : page.error();
    }
    std::vector<std::uint64_t> ids(const std::vector<std::pair<std::string, std::string>>& query = {}) const {
        const auto answer = ask(query);
        REQUIRE(answer.status == 200);
        const auto books = boost::json::parse(answer.body);
        std::vector<std::uint64_t> ids;
        for (const auto& book : books.as_array())
            ids.push_back(book.at("id").to_number<std::uint64_t>());
        return ids;
    }

    shop::CatalogState state;
};

using Ids = std::vector<std::uint64_t>;

TEST_CASE("/resync returns all books, or a page", "[roles][resync]") {
    const Books shop(7);
    CHECK(shop.ids() == Ids{1, 2, 3, 4, 5, 6, 7});
    CHECK(shop.ids({{"limit", "3"}}) == Ids{1, 2, 3});
    CHECK(shop.ids({{"limit", "3"}, {"after", "3"}}) == Ids{4, 5, 6});
    CHECK(shop.ids({{"limit", "3"}, {"after", "6"}}) == Ids{7});
    CHECK(shop.ids({{"after", "7"}}).empty());
    CHECK(shop.ask().header("Bookstore-Digest") == json::hex(shop.state.digest()));
    CHECK(Books(0).ids().empty());
}

TEST_CASE("/resync tells how many copies were sold, and which sales have no order yet", "[roles][resync]") {
    Books shop(2);
    shop.state.apply(shop::Sell{"key", {{shop::ItemId{2}, 3}}, {}});
    const auto answer = shop.ask();
    const auto parsed = boost::json::parse(answer.body);
    const auto& books = parsed.as_array();
    CHECK(books[0].at("sold") == 0);
    CHECK(books[1].at("sold") == 3);
    CHECK(books[1].at("stock") == 2);
    CHECK(answer.header("Bookstore-Unconfirmed") == "1");
}

TEST_CASE("/resync refuses invalid pages", "[roles][resync]") {
    const Books shop(1);
    const std::vector<std::pair<std::string, std::string>> invalid = {
        {"after", "x"}, {"after", "-1"}, {"limit", "0"}, {"limit", "x"}, {"limit", "2001"}};
    for (const auto& parameter : invalid)
        CHECK(shop.ask({parameter}).status == 400);
}

TEST_CASE("/resync returns a large catalogue only page by page", "[roles][resync]") {
    CHECK(Books(resync_books_max).ids().size() == resync_books_max);
    const Books larger(resync_books_max + 1);
    CHECK(larger.ask().status == 422);
    CHECK(larger.ids({{"limit", "2000"}}).size() == 2'000);
    CHECK(larger.ids({{"after", "1"}}).size() == resync_books_max);
}

TEST_CASE("/resync has no digest for a very large state", "[roles][resync]") {
    CHECK(Books(resync_digest_rows_max).ask({{"limit", "1"}}).header("Bookstore-Digest"));
    CHECK_FALSE(Books(resync_digest_rows_max + 1).ask({{"limit", "1"}}).header("Bookstore-Digest"));
}

} // namespace
} // namespace bookstore::roles::catalog::query_service_test
