// The parameters of requests that read the catalogue: the first part of http_api.hpp.

#include <bookstore/roles/http_api.hpp>

#include <boost/algorithm/string/split.hpp>

#include <bookstore/base/limits.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/roles/json.hpp>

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
    auto parsed = parse_page(request, "the \"next\" of the page before", limits::page_books_max);
    if (auto* refusal = std::get_if<http::Response>(&parsed)) return std::move(*refusal);
    const auto& page = std::get<PageRequest>(parsed);
    Query query;
    query.shape = Query::Shape::page;
    query.after = page.after;
    query.limit = page.limit.value_or(limits::page_books_default);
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
