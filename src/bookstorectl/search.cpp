#include <algorithm>
#include <array>
#include <iterator>

#include <boost/json/serialize.hpp>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/limits.hpp>

#include "bookstorectl/books/books.hpp"

namespace bookstore::ctl {
namespace {

struct FoundBooks {
    std::vector<Book> books;
    std::string corrected;               ///< the words that the shop has used instead of the query
    std::string next;                    ///< value of ?after= for the next page; empty: there is none
    std::vector<std::string> words_used; ///< set if the shop has dropped others
    static constexpr auto fields() {
        return list(field("books", &FoundBooks::books),
                    field("corrected", &FoundBooks::corrected, {.optional = true}),
                    field("words_used", &FoundBooks::words_used, {.optional = true}));
    }
};

/// The parameters that are the same for all pages. Throws UsageError.
std::string search_parameters(const Options& options) {
    std::string text;
    if (!options.arguments.empty()) text += "&topic=" + http::percent_encode(options.arguments.front());
    if (const auto words = options.setting("query")) text += "&q=" + http::percent_encode(*words);
    if (options.has("in-stock")) text += "&in_stock=true";
    if (options.has("unlisted")) text += "&listed=false";
    if (const auto sort = options.setting("sort")) {
        constexpr std::array orders{"id", "relevance", "title", "price", "newest"};
        if (std::ranges::count(orders, *sort) == 0)
            throw UsageError("--sort=" + *sort + ": allowed is id, relevance, title, price or newest");
        text += "&sort=" + *sort;
    }
    return text;
}

/// It is a number for the order by id, and a text for the others.
std::string next_in(const boost::json::value& page) {
    const auto* next = page.as_object().if_contains("next");
    if (next == nullptr || next->is_null()) return "";
    return next->is_string() ? std::string(next->get_string()) : boost::json::serialize(*next);
}

boost::asio::awaitable<FoundBooks> find_books(Context& context, std::string parameters) {
    const auto limit = static_cast<std::size_t>(context.options.number("limit", 100, 1, 1'000'000));
    FoundBooks found;
    do {
        const std::size_t wanted = std::min(limit - found.books.size(), base::limits::page_books_max);
        auto request = request_to(http::Verb::get, "/v1/books?limit=" + std::to_string(wanted) + parameters);
        if (!found.next.empty()) request.target += "&after=" + http::percent_encode(found.next);
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        require_success(response);
        auto page = parse<FoundBooks>(response);
        found.next = page.books.empty() ? "" : with_json(response, next_in); // so that this always ends
        if (found.books.empty()) {
            found.corrected = page.corrected;
            found.words_used = page.words_used;
        }
        std::ranges::move(page.books, std::back_inserter(found.books));
    } while (!found.next.empty() && found.books.size() < limit);
    co_return found;
}

/// The argument is a topic, but people take it for a word of the title.
void hint_at_query(Context& context) {
    const Options& options = context.options;
    if (options.arguments.empty() || options.has("query") || options.has("in-stock") ||
        options.has("unlisted"))
        return;
    context.err << "No book has the topic '" << printable(options.arguments.front())
                << "'; upper and lower case differ. To search the titles, use --query=WORDS.\n";
}

boost::asio::awaitable<int> search(Context& context) {
    std::string parameters = search_parameters(context.options);
    // People get the best book first. Programs get the order of the interface, and no corrected query.
    if (context.options.has("query") && !context.options.has("sort") && !context.json())
        parameters += "&sort=relevance";
    const FoundBooks found = co_await find_books(context, std::move(parameters));

    if (context.json()) {
        context.out << record::to_json(found) << "\n";
    } else {
        const int decimals = co_await fetch_decimals(context.shop);
        const std::string used =
            found.corrected.empty() ? boost::join(found.words_used, " ") : found.corrected;
        if (!used.empty())
            context.out << "no book has these words; showing those for \"" << printable(used) << "\"\n";
        context.out << show_books(found.books, decimals, context.style);
        if (!found.next.empty())
            context.out << context.style.dim("there are more; --limit=N shows them") << "\n";
    }
    if (found.books.empty()) hint_at_query(context);
    co_return 0;
}

constexpr CommandOption search_options[] = {
    {"query", "WORDS", "Books with these words in title or authors, or\nwith this ISBN."},
    {"sort", "ORDER",
     "id, relevance, title, price or newest. Default:\nrelevance for a table with --query, else id."},
    {"in-stock", "", "Only books that can be bought now."},
    {"unlisted", "", "The unlisted books instead, for an administrator."},
    {"limit", "N", "Shows at most N books: 100."},
};

} // namespace

const Command search_command{
    .name = "search",
    .synopsis = "[TOPIC] [--query=WORDS]",
    .summary = "Lists books by topic, title, author or ISBN.",
    .details = "Lists the books of a topic (ds, gs), those that have all the words, or, without either, the\n"
               "whole catalogue. With the order by relevance, the shop corrects words that find nothing.\n"
               "Prices are amounts; the interface has the smallest unit.\n",
    .options = search_options,
    .arguments_max = 1,
    .run = &search,
};

} // namespace bookstore::ctl
