#include "roles/frontend/pages/page_reader.hpp"

namespace bookstore::roles::frontend {
namespace {

constexpr std::uint64_t list_page_topics = 200, menu_topics = 24;
static_assert(sitemap_addresses_max <= Query::sitemap_books_max);

/// Has the checks of GET /v1/books.
Checked<BookListQuery> list_query(const PageAddress& address) {
    std::vector<std::pair<std::string, std::string>> parameters;
    const auto add = [&](const char* name, const std::string& value) {
        if (!value.empty()) parameters.emplace_back(name, value);
    };
    add("limit", std::to_string(list_page_books));
    add("topic", address.topic);
    add("after", address.after);
    add("q", address.words);
    add("sort", address.sort.empty() && !address.words.empty() ? "relevance" : address.sort);
    add("in_stock", address.in_stock ? "true" : "");
    add("author", address.author);
    return read_parameters<BookListQuery>(http::Parameters(parameters));
}

} // namespace

boost::asio::awaitable<std::string> PageReader::read_json(Query query, Part part) {
    const bool is_main = part == Part::main;
    if (contents_.status == 503) co_return "";
    auto found =
        co_await reads_.find(query, is_main ? deadline_ : clock_.now() + (deadline_ - clock_.now()) / 4);
    const int status = found ? found->status : found.error().status;
    if (is_main) contents_.has_main = status == 200;
    if (is_main && status != 200) contents_.status = status < 500 ? 404 : 503;
    if (status >= 500) is_complete_ = false;
    parts_.push_back({query.cache_key(), found ? std::move(found->body) : found.error().body});
    co_return status == 200 ? parts_.back().body : "";
}

boost::asio::awaitable<void> PageReader::read_book(std::uint64_t item) {
    co_await read(Query::of(Query::Shape::book, item), contents_.book, Part::main);
    if (contents_.has_main && !contents_.book.is_public()) contents_ = PageContents{.status = 404};
    if (contents_.status != 200) co_return;
    co_await read(Query::of(Query::Shape::variants, item), contents_.variants);
    co_await read(Query::of(Query::Shape::related, item, related_books), contents_.related);
}

boost::asio::awaitable<void> PageReader::read_list(const PageAddress& address) {
    const auto query = list_query(address);
    json::SortedPage& list = contents_.list;
    if (query && query->sort != Query::Sort::id) {
        co_await read(*query, list, Part::main);
    } else if (query) {
        json::BookPage by_id;
        co_await read(*query, by_id, Part::main);
        list.books = std::move(by_id.books);
        if (by_id.next) list.next = std::to_string(*by_id.next);
    }
    if (contents_.status == 503) co_return;
    const bool may_be_empty =
        !address.words.empty() || address.in_stock || (address.topic.empty() && address.author.empty());
    if (!contents_.has_main || (list.books.empty() && !list.next && !may_be_empty)) {
        contents_.status = 404;
        contents_.has_main = false;
        co_return;
    }
    Query topics = Query::of(Query::Shape::topics, 0, list_page_topics);
    if (!address.topics_after.empty()) topics.topic = address.topics_after;
    co_await read(topics, contents_.topics);
}

boost::asio::awaitable<void> PageReader::read_home(const shop::Settings& settings) {
    Query picks = Query::of(Query::Shape::books);
    for (const auto item : settings.picks)
        picks.ids.push_back(static_cast<std::uint64_t>(item));
    if (!picks.ids.empty()) co_await read(picks, contents_.picks);
    Query arrivals = Query::of(Query::Shape::page, 0, static_cast<std::uint64_t>(settings.new_arrivals));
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
        co_await read(Query::of(Query::Shape::sitemap, address.number, sitemap_addresses_max),
                      contents_.listed, Part::main);
        if (contents_.status == 200 && contents_.listed.ids.empty()) contents_.status = 404;
    } else if (address.kind == Kind::page && shop::is_page_name(address.name)) {
        Query page = Query::of(Query::Shape::owner_page);
        page.topic = address.name;
        co_await read(page, contents_.page, Part::main);
    } else if (address.kind != Kind::app) {
        contents_.status = 404;
    }
    co_await read(Query::of(Query::Shape::owner_pages), contents_.pages);
    if (is_complete_) co_await read(Query::of(Query::Shape::topics, 0, menu_topics), contents_.menu);
}

boost::asio::awaitable<void> PageReader::read_sitemap(std::uint64_t part) {
    co_await read(Query::of(Query::Shape::sitemap, part, sitemap_addresses_max), contents_.listed,
                  Part::main);
    co_await read(Query::of(Query::Shape::owner_pages), contents_.pages);
    co_await read(Query::of(Query::Shape::topics, 0, base::limits::page_topics_max), contents_.topics);
}

} // namespace bookstore::roles::frontend
