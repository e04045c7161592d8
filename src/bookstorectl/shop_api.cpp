#include "bookstorectl/shop_api.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/money.hpp>

namespace bookstore::ctl {
namespace {

struct ProblemTexts {
    std::optional<std::string> detail, title;
    static constexpr auto fields() {
        return list(field("detail", &ProblemTexts::detail), field("title", &ProblemTexts::title));
    }
};

/// "item 3 has 1 left"
std::string show_shortages(const Shortages& shortages) {
    std::string all;
    for (const auto& [item, stock] : shortages.items)
        all +=
            (all.empty() ? "item " : ", item ") + decimal(item) + " has " + std::to_string(stock) + " left";
    return all;
}

/// Yellow when few copies are left, red when none.
std::string show_stock(const Book& book, const Style& style) {
    constexpr std::int64_t few = 2;
    if (book.untracked) return "untracked";
    const std::int64_t stock = book.stock;
    const std::string text = std::to_string(stock);
    if (stock == 0) return style.red(text);
    return stock <= few ? style.yellow(text) : text;
}

std::string show_book(const Book& book, int decimals, const Style& style) {
    std::vector<std::pair<std::string, std::string>> lines{
        {"item", decimal(book.id)},
        {"authors", printable(boost::join(book.authors, "; "))},
        {"isbn", printable(book.isbn)},
        {"sku", printable(book.sku)},
        {"variant", printable(book.variant)},
        {"condition", printable(book.condition)},
        {"publisher", printable(book.publisher)},
        {"published", printable(book.published)},
        {"topic", printable(book.topic)},
        {"price", amount(book.cost, decimals)},
        {"tax_class", printable(book.tax_class)},
        {"stock", show_stock(book, style)},
        {"orderable", book.orderable > 0 ? std::to_string(book.orderable) : ""},
        {"waiting", book.waiting > 0 ? std::to_string(book.waiting) : ""},
        {"arrives", printable(book.arrives)},
        {"listed", book.listed ? "" : style.red("no")},
        {"counter_only", book.counter_only ? "yes" : ""},
        {"cover", printable(book.cover)},
    };
    std::erase_if(lines, [](const auto& line) { return line.second.empty(); });
    std::size_t width = 0;
    for (const auto& line : lines)
        width = std::max(width, line.first.size());
    std::string text = style.bold(printable(book.title)) + "\n";
    for (const auto& [name, value] : lines)
        text += "  " + padded(name, width) + "  " + value + "\n";
    return book.description.empty() ? text : text + "\n" + printable_lines(book.description) + "\n";
}

/// The first author stands for many.
std::string show_authors(const Book& book) {
    return printable(book.authors.size() > 2 ? book.authors.front() + " and others"
                                             : boost::join(book.authors, "; "));
}

} // namespace

void fail_shape(const std::string& problem) {
    throw CommandFailed("the answer has an unexpected shape (" + problem +
                        "); is that really a frontend of the shop?");
}

std::uint64_t header_number(const http::Response& response, std::string_view name) {
    const auto text = response.header(name);
    if (!text) throw CommandFailed("its answer has no " + std::string(name));
    return static_cast<std::uint64_t>(parse_integer(name, std::string(*text), 0, INT64_MAX));
}

boost::asio::awaitable<http::Response> fetch(ShopClient& shop, std::string target) {
    auto request = request_to(http::Verb::get, std::move(target));
    http::Response response = co_await shop.send(std::move(request), Repeat::always);
    require_success(response);
    co_return response;
}

void require_success(const http::Response& response) {
    if (response.status >= 200 && response.status < 300) return;
    std::string message = problem_text(response);
    if (response.status == 401 || response.status == 403) {
        if (message.ends_with('.')) message.pop_back();
        message += "; --admin-secret-file names the file with the credential";
    }
    if (response.status == 409) {
        const std::string shortages = show_shortages(parse<Shortages>(response));
        if (!shortages.empty()) message = "out of stock: " + shortages;
    }
    throw CommandFailed(message);
}

std::string problem_text(const http::Response& response) {
    const auto problem = record::parse_json<ProblemTexts>(response.body, record::Source::own).value;
    if (problem)
        for (const auto& text : {problem->detail, problem->title})
            if (text && !text->empty()) return printable(*text);
    return "status " + std::to_string(response.status);
}

boost::asio::awaitable<int> fetch_decimals(ShopClient& shop) {
    auto request = request_to(http::Verb::get, "/v1/shop");
    const http::Response response = co_await shop.send(request, Repeat::always);
    if (response.status != 404) {
        require_success(response);
        const std::int64_t decimals = parse<roles::json::Shop>(response).decimals;
        if (decimals < 0 || decimals > base::decimals_max) fail_shape("decimals are out of range");
        co_return static_cast<int>(decimals);
    }
    // A frontend that is not upgraded yet names its currency only in the shop's page.
    request.target = "/";
    const http::Response page = co_await shop.send(request, Repeat::always);
    constexpr std::string_view attribute = "data-currency=\"";
    const std::size_t at = page.body.find(attribute);
    co_return base::decimals_of(at == std::string::npos ? "" : page.body.substr(at + attribute.size(), 3));
}

boost::asio::awaitable<int> shown_decimals(Context& context) {
    if (context.json()) co_return 0;
    co_return co_await fetch_decimals(context.shop);
}

boost::json::object new_book_json(const Book& book) {
    boost::json::object object = boost::json::parse(record::to_json(book)).as_object();
    record::for_each_field<Book>([&]<typename F>(F) {
        if (F::rules.read_only) object.erase(F::name);
    });
    return object;
}

std::string show_books(const std::vector<Book>& books, int decimals, const Style& style) {
    if (books.empty()) return "no such books\n";
    const bool with_authors =
        std::ranges::any_of(books, [](const Book& book) { return !book.authors.empty(); });
    constexpr std::ptrdiff_t authors_column = 2;
    std::vector<TextColumn> columns{{"ID", Align::right},
                                    {"TITLE", Align::left},
                                    {"TOPIC", Align::left},
                                    {"PRICE", Align::right},
                                    {"STOCK", Align::right}};
    if (with_authors) columns.insert(columns.begin() + authors_column, {"AUTHORS", Align::left});
    TextTable table(std::move(columns));
    for (const Book& book : books) {
        std::vector<std::string> cells{
            book.id == ItemId{} ? "new" : decimal(book.id),
            printable(edition_label(book).empty() ? book.title
                                                  : book.title + " (" + edition_label(book) + ")"),
            printable(book.topic), amount(book.cost, decimals), show_stock(book, style)};
        if (with_authors) cells.insert(cells.begin() + authors_column, show_authors(book));
        table.add(std::move(cells));
    }
    return table.text(style);
}

void print_book(Context& context, const http::Response& response, int decimals) {
    require_success(response);
    context.out << (context.json() ? response.body + "\n"
                                   : show_book(parse<Book>(response), decimals, context.style));
}

boost::asio::awaitable<http::Response> change_book(Context& context, ItemId item, std::string member,
                                                   std::int64_t value) {
    auto request = request_to(http::Verb::patch, "/v1/books/" + decimal(item),
                              "{\"" + member + "\":" + std::to_string(value) + "}");
    request.headers.emplace_back("Idempotency-Key", context.random.uuid());
    try {
        co_return co_await context.shop.send(std::move(request), Repeat::always);
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; it may have been done: see `bookstorectl lookup " +
                             decimal(item) + "` before trying again");
    }
}

void add_confirmation(const Context& context, http::ClientRequest& request) {
    if (const auto questions = context.options.setting("confirm"))
        request.target += (request.target.find('?') == std::string::npos ? "?confirm=" : "&confirm=") +
                          http::percent_encode(*questions);
}

std::string purchase_key(Context& context) {
    const auto given = context.options.setting("key");
    if (!given) return context.random.uuid();
    if (!shop::is_idempotency_key(*given))
        throw UsageError("--key=" + *given + ": allowed are 1 to " +
                         std::to_string(base::limits::idempotency_key_bytes_max) +
                         " visible ASCII characters");
    return *given;
}

http::ClientRequest purchase_request(const std::vector<Line>& lines, const std::string& key) {
    auto request = request_to(http::Verb::post, "/v1/orders", R"({"lines":)" + record::to_json(lines) + "}");
    request.headers.emplace_back("Idempotency-Key", key);
    return request;
}

boost::asio::awaitable<http::Response> send_purchase(Context& context, std::vector<Line> lines,
                                                     std::string key) {
    http::ClientRequest request = purchase_request(lines, key);
    add_confirmation(context, request);
    try {
        co_return co_await context.shop.send(std::move(request), Repeat::always);
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; repeat it with --key=" + key +
                             " to learn the outcome: it will not be bought twice");
    }
}

} // namespace bookstore::ctl
