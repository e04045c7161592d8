#include <algorithm>
#include <iterator>

#include <bookstore/base/limits.hpp>

#include "ctl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

std::string page_target(const Options& options, std::int64_t wanted, std::optional<ItemId> after) {
    const auto limit = std::min(wanted, static_cast<std::int64_t>(base::limits::page_books_max));
    std::string target = "/v1/books?limit=" + std::to_string(limit);
    if (!options.arguments.empty()) target += "&topic=" + http::percent_encode(options.arguments.front());
    if (const auto words = options.setting("query")) target += "&q=" + http::percent_encode(*words);
    if (after) target += "&after=" + decimal(*after);
    return target;
}

/// The argument is a topic, but people take it for a word of the title.
void hint_at_query(Context& context) {
    if (context.options.arguments.empty() || context.options.has("query")) return;
    context.err << "No book has the topic '" << printable(context.options.arguments.front())
                << "'; upper and lower case differ. To search the titles, use --query=WORDS.\n";
}

boost::asio::awaitable<int> search(Context& context) {
    const std::int64_t limit = context.options.number("limit", 100, 1, 1'000'000);
    Page found;
    do {
        const std::int64_t wanted = limit - static_cast<std::int64_t>(found.books.size());
        const http::Response response =
            co_await fetch(context.shop, page_target(context.options, wanted, found.next));
        Page page = parse<Page>(response);
        found.next = page.books.empty() ? std::nullopt : page.next; // so that this always ends
        std::ranges::move(page.books, std::back_inserter(found.books));
    } while (found.next && static_cast<std::int64_t>(found.books.size()) < limit);

    if (context.json()) {
        context.out << R"({"books":)" << record::to_json(found.books) << "}\n";
    } else {
        const int decimals = co_await fetch_decimals(context.shop);
        context.out << show_books(found.books, decimals, context.style);
        if (found.next) context.out << context.style.dim("there are more; --limit=N shows them") << "\n";
    }
    if (found.books.empty()) hint_at_query(context);
    co_return 0;
}

constexpr CommandOption search_options[] = {
    {"query", "WORDS", "Books whose titles contain these words."},
    {"limit", "N", "Shows at most N books: 100."},
};

} // namespace

const Command search_command{
    .name = "search",
    .synopsis = "[TOPIC] [--query=WORDS]",
    .summary = "Lists books by topic, by words of the title, or all.",
    .details = "Lists the books of a topic (ds, gs), those whose titles contain all the words, or, without\n"
               "either, the whole catalogue. Prices are amounts; the interface has the smallest unit.\n",
    .options = search_options,
    .arguments_min = 0,
    .arguments_max = 1,
    .run = &search,
};

} // namespace bookstore::ctl
