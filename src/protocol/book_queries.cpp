// The parameters of requests that read the catalogue: the first part of http_api.hpp.

#include <bookstore/protocol/http_api.hpp>

#include <algorithm>
#include <array>

#include <boost/algorithm/string/split.hpp>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/json.hpp>

#include <bookstore/protocol/page_position.hpp>

namespace bookstore::roles {

namespace limits = base::limits;

namespace {

constexpr std::array<std::string_view, 5> sort_names{"id", "relevance", "title", "price",
                                                     "newest"}; // Query::Sort

/// `query` has its sort already.
void set_position(http::Parameters& given, std::string_view after, Query& query) {
    if (query.sort == Query::Sort::id)
        query.after = json::parse_positive(after).value_or(0);
    else if (PagePosition::parse(after, query.sort))
        query.cursor = after;
    if (query.after == 0 && query.cursor.empty())
        given.refuse("after", "must be the \"next\" of the page before, or 0");
}

/// ?ids=1,2,3, ?isbn=...,... or ?sku=...
void read_lookups(http::Parameters& given, const std::string& name, Query& query) {
    if (given.count() > 1) return given.refuse(name, "cannot be combined with another one");
    query.shape = Query::Shape::books;
    if (name == "sku") {
        query.sku = base::normalise(given.peek(name).value_or("")).value_or("");
        if (record::check(query.sku, name, {.min = 1, .max = shop::sku_rules.max}))
            given.refuse(name, "must be text of 1 to " + std::to_string(shop::sku_rules.max) + " bytes");
        return;
    }
    std::vector<std::string> texts;
    const std::string whole(given.peek(name).value_or(""));
    boost::algorithm::split(texts, whole, [](char c) { return c == ','; });
    if (texts.size() > limits::lookup_books_max)
        return given.refuse(name, "may name at most " + std::to_string(limits::lookup_books_max) + " books");
    const bool by_id = name == "ids";
    for (const std::string& text : texts) {
        if (const auto id = by_id ? json::parse_positive(text) : std::nullopt)
            query.ids.push_back(*id);
        else if (auto isbn = by_id ? std::nullopt : shop::parse_isbn(text))
            query.isbns.push_back(std::move(*isbn));
        else
            given.refuse(name, by_id ? "must list positive integers, separated by commas"
                                     : "must list ISBNs with the right check digit, separated by commas");
    }
}

} // namespace

void read_topic(http::Parameters& given, const std::string& name, Query& query, bool required) {
    const auto text =
        given.text({.name = name, .required = required, .min = 1, .max = limits::topic_bytes_max});
    if (text) query.topic = json::parse_topic(*text);
    if (!text && required) given.refuse(name, "is missing: /search?topic=T");
    if (text && !query.topic)
        given.refuse(name,
                     "must be text of 1 to " + std::to_string(limits::topic_bytes_max) + " bytes in UTF-8");
}

std::optional<std::string> read_name(http::Parameters& given, const std::string& name,
                                     std::int64_t bytes_max) {
    const auto text = given.text({.name = name, .min = 1, .max = bytes_max});
    if (!text) return std::nullopt;
    std::string normal = base::normalise(*text).value_or("");
    if (const auto problem =
            record::check(normal, "The parameter \"" + name + '"', {.min = 1, .max = bytes_max}))
        given.refuse(*problem + ".");
    return normal;
}

void SearchQuery::read(http::Parameters& given) {
    shape = Shape::search;
    read_topic(given, "topic", *this, true);
}

void LookupQuery::read(http::Parameters& given) {
    given.number("item", item, {.example = "/lookup?item=N"});
}

void BookListQuery::read(http::Parameters& given) {
    for (const std::string name : {"ids", "isbn", "sku"})
        if (given.peek(name)) return read_lookups(given, name, *this);
    shape = Shape::page;
    read_topic(given, "topic", *this);
    words = given.text({.name = "q", .min = 1, .max = limits::query_bytes_max});
    if (words && (words->empty() || words->size() > limits::query_bytes_max))
        given.refuse("q",
                     "must be words of 1 to " + std::to_string(limits::query_bytes_max) + " bytes together");
    limit = limits::page_books_default;
    given.number("limit", limit, {.max = limits::page_books_max});
    const auto position = given.text({.name = "after", .type = "integer string", .min = 0});
    given.text({"ids"}); // these three are read above, and only listed here
    given.text({"isbn"});
    given.text({"sku"});
    std::string sort_name = "id";
    given.choice("sort", sort_name, sort_names);
    sort = static_cast<Sort>(std::ranges::find(sort_names, sort_name) - sort_names.begin());
    if (position && position != "0") set_position(given, *position, *this);
    given.flag("in_stock", in_stock);
    given.number("stock_max", stock_max, {.min = 0, .must = "a number of copies, 0 or more"});
    bool listed = true;
    given.flag("listed", listed);
    given.flag("untracked", untracked);
    unlisted = !listed || untracked;
    author = read_name(given, "author", shop::author_rules.max).value_or("");
    supplier = read_name(given, "supplier", shop::supplier_rules.max).value_or("");
    given.flag("waiting", waiting);
    if (waiting && (topic || words || sort != Sort::id || in_stock || stock_max || unlisted ||
                    !(author + supplier).empty()))
        given.refuse("waiting", "can be combined only with after and limit");
}

void BookQuery::read(http::Parameters& given) {
    shape = Shape::book;
    item = given.id("id", "A book's id");
}

void TopicsQuery::read(http::Parameters& given) {
    shape = Shape::topics;
    limit = limits::page_topics_max;
    given.number("limit", limit, {.max = limits::page_topics_max});
    read_topic(given, "after", *this);
}

} // namespace bookstore::roles
