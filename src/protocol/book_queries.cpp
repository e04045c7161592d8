// The parameters of requests that read the catalogue: the first part of http_api.hpp.

#include <bookstore/protocol/http_api.hpp>

#include <algorithm>
#include <array>

#include <boost/algorithm/string/split.hpp>

#include <bookstore/base/limits.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/json.hpp>

#include <bookstore/protocol/page_position.hpp>

namespace bookstore::roles {

namespace limits = base::limits;

namespace {

/// Sets the limit if there is one, or returns the error.
std::optional<http::Response> read_limit(const http::Request& request, std::size_t limit_max,
                                         std::optional<std::uint64_t>& limit) {
    const auto text = request.parameter("limit");
    if (!text) return std::nullopt;
    limit = json::parse_positive(*text);
    if (limit && *limit <= limit_max) return std::nullopt;
    return http::problem(400, "The parameter \"limit\" must be 1 to " + std::to_string(limit_max) + ".");
}

} // namespace

std::variant<PageRequest, http::Response> parse_page(const http::Request& request, std::string_view number,
                                                     std::size_t limit_max) {
    PageRequest page;
    if (const auto after = request.parameter("after"); after && *after != "0") {
        const auto parsed = json::parse_positive(*after);
        if (!parsed)
            return http::problem(400, "The parameter \"after\" must be " + std::string(number) + ", or 0.");
        page.after = *parsed;
    }
    if (auto refusal = read_limit(request, limit_max, page.limit)) return std::move(*refusal);
    return page;
}

namespace {

/// Sets the topic from a parameter, or returns the error.
std::optional<http::Response> read_topic(std::string_view parameter, std::string_view topic, Query& query) {
    query.topic = json::parse_topic(topic);
    if (!query.topic)
        return http::problem(400, "The parameter \"" + std::string(parameter) + "\" must be text of 1 to " +
                                      std::to_string(limits::topic_bytes_max) + " bytes in UTF-8.");
    return std::nullopt;
}

std::optional<http::Response> read_sort(const http::Request& request, Query& query) {
    // In the order of Query::Sort.
    constexpr std::array<std::string_view, 5> names{"id", "relevance", "title", "price", "newest"};
    const auto* found = std::ranges::find(names, request.parameter("sort").value_or("id"));
    if (found == names.end())
        return http::problem(400, "The parameter \"sort\" must be id, relevance, title, price or newest.");
    query.sort = static_cast<Query::Sort>(found - names.begin());
    return std::nullopt;
}

/// `query` has its sort already.
std::optional<http::Response> read_paging(const http::Request& request, Query& query) {
    if (const auto after = request.parameter("after"); after && *after != "0") {
        if (query.sort == Query::Sort::id)
            query.after = json::parse_positive(*after).value_or(0);
        else if (PagePosition::parse(*after, query.sort))
            query.cursor = *after;
        if (query.after == 0 && query.cursor.empty())
            return http::problem(400,
                                 "The parameter \"after\" must be the \"next\" of the page before, or 0.");
    }
    std::optional<std::uint64_t> limit;
    auto refusal = read_limit(request, limits::page_books_max, limit);
    query.limit = limit.value_or(limits::page_books_default);
    return refusal;
}

std::optional<http::Response> read_filters(const http::Request& request, Query& query) {
    for (const std::string name : {"in_stock", "listed"})
        if (const auto text = request.parameter(name); text && *text != "true" && *text != "false")
            return http::problem(400, "The parameter \"" + name + "\" must be true or false.");
    query.in_stock = request.parameter("in_stock") == "true";
    query.unlisted = request.parameter("listed") == "false";
    if (const auto name = request.parameter("author")) {
        query.author = base::normalise(*name).value_or("");
        if (const auto problem = record::check(query.author, "The parameter \"author\"", shop::author_rules))
            return http::problem(400, *problem + ".");
    }
    if (const auto text = request.parameter("stock_max")) {
        const auto copies = json::parse_positive(*text);
        if (!copies && *text != "0")
            return http::problem(400, "The parameter \"stock_max\" must be a number of copies, 0 or more.");
        query.stock_max = static_cast<std::int64_t>(copies.value_or(0));
    }
    return std::nullopt;
}

/// ?ids=1,2,3 or ?isbn=...,...
ReadRequest parse_lookups(const http::Request& request, bool by_id) {
    const std::string name = by_id ? "ids" : "isbn";
    if (request.query.size() > 1)
        return http::problem(400, "The parameter \"" + name + "\" cannot be combined with another one.");
    std::vector<std::string> texts;
    const std::string given(request.parameter(name).value_or(""));
    boost::algorithm::split(texts, given, [](char c) { return c == ','; });
    if (texts.size() > limits::lookup_books_max)
        return http::problem(400, "The parameter \"" + name + "\" may name at most " +
                                      std::to_string(limits::lookup_books_max) + " books.");
    Query query;
    query.shape = Query::Shape::books;
    for (const std::string& text : texts) {
        if (const auto id = by_id ? json::parse_positive(text) : std::nullopt)
            query.ids.push_back(*id);
        else if (auto isbn = by_id ? std::nullopt : shop::parse_isbn(text))
            query.isbns.push_back(std::move(*isbn));
        else
            return http::problem(400, "The parameter \"" + name + "\" must list " +
                                          (by_id ? "positive integers" : "ISBNs with the right check digit") +
                                          ", separated by commas.");
    }
    return query;
}

} // namespace

ReadRequest parse_search(const http::Request& request) {
    const auto topic = request.parameter("topic");
    if (!topic) return http::problem(400, "The parameter \"topic\" is missing: /search?topic=T.");
    Query query;
    query.shape = Query::Shape::search;
    if (auto refusal = read_topic("topic", *topic, query)) return std::move(*refusal);
    return query;
}

ReadRequest parse_lookup(const http::Request& request) {
    const auto text = request.parameter("item");
    if (!text) return http::problem(400, "The parameter \"item\" is missing: /lookup?item=N.");
    const auto item = json::parse_positive(*text);
    if (!item) return http::problem(400, "The parameter \"item\" must be a positive integer.");
    Query query;
    query.shape = Query::Shape::lookup;
    query.item = *item;
    return query;
}

ReadRequest parse_books(const http::Request& request) {
    if (request.parameter("ids") || request.parameter("isbn"))
        return parse_lookups(request, request.parameter("ids").has_value());
    Query query;
    query.shape = Query::Shape::page;
    if (auto refusal = read_sort(request, query)) return std::move(*refusal);
    if (auto refusal = read_paging(request, query)) return std::move(*refusal);
    if (auto refusal = read_filters(request, query)) return std::move(*refusal);
    if (const auto topic = request.parameter("topic"))
        if (auto refusal = read_topic("topic", *topic, query)) return std::move(*refusal);
    if (const auto words = request.parameter("q")) {
        if (words->empty() || words->size() > limits::query_bytes_max)
            return http::problem(400, "The parameter \"q\" must be words of 1 to " +
                                          std::to_string(limits::query_bytes_max) + " bytes together.");
        query.words = *words;
    }
    return query;
}

ReadRequest parse_book(const http::Request& request) {
    const auto item = json::parse_positive(request.captures.at(0));
    if (!item) return http::problem(400, "A book's id is a positive integer.");
    Query query;
    query.shape = Query::Shape::book;
    query.item = *item;
    return query;
}

ReadRequest parse_topics(const http::Request& request) {
    Query query;
    query.shape = Query::Shape::topics;
    std::optional<std::uint64_t> limit;
    if (auto refusal = read_limit(request, limits::page_topics_max, limit)) return std::move(*refusal);
    query.limit = limit.value_or(limits::page_topics_max);
    if (const auto after = request.parameter("after"))
        if (auto refusal = read_topic("after", *after, query)) return std::move(*refusal);
    return query;
}

} // namespace bookstore::roles
