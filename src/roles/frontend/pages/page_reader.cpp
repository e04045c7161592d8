#include "roles/frontend/pages/page_reader.hpp"

#include <boost/json/parse.hpp>

namespace bookstore::roles::frontend {
namespace {

constexpr std::uint64_t list_page_topics = 200;
static_assert(sitemap_addresses_max <= Query::sitemap_books_max);

Query shaped_query(Query::Shape shape, std::uint64_t item = 0, std::uint64_t limit = 0) {
    Query query;
    query.shape = shape;
    query.item = item;
    query.limit = limit;
    return query;
}

/// Has the checks of GET /v1/books. A catalog that cannot select an author searches for the name.
ReadRequest list_query(const PageAddress& address, std::uint64_t level) {
    http::Request request;
    const auto add = [&](const char* name, const std::string& value) {
        if (!value.empty()) request.query.emplace_back(name, value);
    };
    const bool knows_authors = level >= shop::window_level;
    add("limit", std::to_string(list_page_books));
    add("topic", address.topic);
    add("after", address.after);
    add("q", knows_authors || !address.words.empty() ? address.words : address.author);
    if (level >= shop::details_level) {
        add("sort", address.sort.empty() && !address.words.empty() ? "relevance" : address.sort);
        add("in_stock", address.in_stock ? "true" : "");
    }
    if (knows_authors) add("author", address.author);
    return parse_books(request);
}

} // namespace

boost::asio::awaitable<void> PageReader::read(Query query, boost::json::object& into) {
    const bool is_main = &into == &contents_.main;
    if (contents_.status == 503) co_return;
    if (query.feature_level() > level_) {
        if (is_main) contents_.status = 404;
        co_return;
    }
    http::Request request;
    request.deadline = is_main ? deadline_ : clock_.now() + (deadline_ - clock_.now()) / 4;
    std::string key = query.cache_key();
    ReadRequest parsed = std::move(query);
    http::Response answer = co_await reads_.answer(std::move(parsed), std::move(request));
    if (answer.status == 200)
        into = std::move(boost::json::parse(answer.body).as_object());
    else if (is_main)
        contents_.status = answer.status < 500 ? 404 : 503;
    if (answer.status >= 500) is_complete_ = false;
    parts_.push_back({std::move(key), std::move(answer.body)});
}

boost::asio::awaitable<void> PageReader::read_book(std::uint64_t item) {
    co_await read(shaped_query(Query::Shape::book, item), contents_.main);
    if (contents_.status != 200) co_return;
    if (text_in(contents_.main, "listed") == "false") contents_.status = 404;
    co_await read(shaped_query(Query::Shape::variants, item), contents_.variants);
    co_await read(shaped_query(Query::Shape::related, item, related_books), contents_.related);
}

boost::asio::awaitable<void> PageReader::read_list(const PageAddress& address) {
    const ReadRequest parsed = list_query(address, level_);
    if (const auto* query = std::get_if<Query>(&parsed)) co_await read(*query, contents_.main);
    if (contents_.status == 503) co_return;
    const bool may_be_empty =
        !address.words.empty() || address.in_stock || (address.topic.empty() && address.author.empty());
    const bool is_empty =
        array_in(contents_.main, "books").empty() && text_in(contents_.main, "next").empty();
    if (contents_.main.empty() || (is_empty && !may_be_empty)) {
        contents_.status = 404;
        contents_.main.clear();
        co_return;
    }
    contents_.unsorted = level_ < shop::details_level;
    contents_.has_index = level_ >= shop::window_level;
    Query topics = shaped_query(Query::Shape::topics, 0, list_page_topics);
    if (!address.topics_after.empty()) topics.topic = address.topics_after;
    co_await read(topics, contents_.topics);
}

boost::asio::awaitable<void> PageReader::read_home(const shop::Settings& settings) {
    Query picks = shaped_query(Query::Shape::books);
    for (const auto item : settings.picks)
        picks.ids.push_back(static_cast<std::uint64_t>(item));
    if (!picks.ids.empty()) co_await read(picks, contents_.picks);
    Query arrivals = shaped_query(Query::Shape::page, 0, static_cast<std::uint64_t>(settings.new_arrivals));
    arrivals.sort = Query::Sort::newest;
    if (arrivals.limit > 0) co_await read(arrivals, contents_.arrivals);
}

boost::asio::awaitable<void> PageReader::read_page(const PageAddress& address,
                                                   const shop::Settings& settings) {
    using Kind = PageAddress::Kind;
    if (address.kind == Kind::list) {
        co_await read_list(address);
        if (address.query().empty()) co_await read_home(settings);
    } else if (address.kind == Kind::book && address.number != 0) {
        co_await read_book(address.number);
    } else if (address.kind == Kind::index && address.number != 0) {
        co_await read(shaped_query(Query::Shape::sitemap, address.number, sitemap_addresses_max),
                      contents_.main);
        if (contents_.status == 200 && array_in(contents_.main, "ids").empty()) contents_.status = 404;
    } else if (address.kind == Kind::page && shop::is_page_name(address.name)) {
        Query page = shaped_query(Query::Shape::owner_page);
        page.topic = address.name;
        co_await read(page, contents_.main);
    } else if (address.kind != Kind::app) {
        contents_.status = 404;
    }
    co_await read(shaped_query(Query::Shape::owner_pages), contents_.pages);
}

boost::asio::awaitable<void> PageReader::read_sitemap(std::uint64_t part) {
    co_await read(shaped_query(Query::Shape::sitemap, part, sitemap_addresses_max), contents_.main);
    co_await read(shaped_query(Query::Shape::owner_pages), contents_.pages);
    co_await read(shaped_query(Query::Shape::topics, 0, base::limits::page_topics_max), contents_.topics);
}

} // namespace bookstore::roles::frontend
