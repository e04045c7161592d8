#include "ctl/shop_api.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/base/limits.hpp>
#include <bookstore/base/money.hpp>

namespace bookstore::ctl {
namespace {

namespace json = boost::json;

std::int64_t integer(const json::object& from, std::string_view member) {
    return from.at(member).to_number<std::int64_t>();
}

Book read_book(const json::value& value) {
    const json::object& from = value.as_object();
    return {integer(from, "id"), string_member(from, "title"), string_member(from, "topic"),
            integer(from, "cost"), integer(from, "stock")};
}

Page read_page(const json::value& value) {
    Page page;
    page.raw = value.at("books").as_array();
    for (const json::value& book : page.raw)
        page.books.push_back(read_book(book));
    const json::value* next = value.as_object().if_contains("next");
    if (next != nullptr && !next->is_null())
        page.next = next->is_string() ? std::string(next->as_string()) : json::serialize(*next);
    return page;
}

Order read_order(const json::value& value) {
    const json::object& from = value.as_object();
    Order order{integer(from, "order"),
                string_member(from, "key"),
                string_member(from, "at"),
                {},
                integer(from, "total")};
    for (const json::value& line : from.at("lines").as_array()) {
        const json::object& fields = line.as_object();
        order.lines.push_back({integer(fields, "item"), string_member(fields, "title"),
                               integer(fields, "quantity"), integer(fields, "cost")});
    }
    return order;
}

/// "item 3 has 1 left", from the problem that refuses a purchase.
std::string read_shortages(const json::value& problem) {
    const json::value* items = problem.as_object().if_contains("short");
    if (items == nullptr || !items->is_array()) return {};
    std::string all;
    for (const json::value& item : items->get_array()) {
        const json::object& fields = item.as_object();
        all += (all.empty() ? "" : ", ") + ("item " + std::to_string(integer(fields, "item"))) + " has " +
               std::to_string(integer(fields, "stock")) + " left";
    }
    return all;
}

int read_decimals(const json::value& shop) {
    const std::int64_t decimals = integer(shop.as_object(), "decimals");
    if (decimals < 0 || decimals > base::decimals_max) throw std::out_of_range("decimals are out of range");
    return static_cast<int>(decimals);
}

/// Yellow when few copies are left, red when none.
std::string show_stock(std::int64_t stock, const Style& style) {
    constexpr std::int64_t few = 2;
    const std::string text = std::to_string(stock);
    if (stock == 0) return style.red(text);
    return stock <= few ? style.yellow(text) : text;
}

std::string show_book(const Book& book, int decimals, const Style& style) {
    return style.bold(book.title) + "\n" +                    //
           "  item   " + std::to_string(book.id) + "\n" +     //
           "  topic  " + book.topic + "\n" +                  //
           "  price  " + amount(book.cost, decimals) + "\n" + //
           "  stock  " + show_stock(book.stock, style) + "\n";
}

/// "2026-01-31T12:00:00.000Z" -> "2026-01-31 12:00:00 UTC"; other text unchanged.
std::string show_time(const std::string& iso8601) {
    constexpr std::size_t to_the_second = 19; // "2026-01-31T12:00:00"
    if (iso8601.size() < to_the_second || iso8601[10] != 'T' || iso8601.back() != 'Z') return iso8601;
    return iso8601.substr(0, 10) + " " + iso8601.substr(11, 8) + " UTC";
}

std::string show_order(const Order& order, int decimals, const Style& style) {
    TextTable table({{"ITEM", Align::right},
                     {"TITLE", Align::left},
                     {"PRICE", Align::right},
                     {"COPIES", Align::right},
                     {"AMOUNT", Align::right}});
    for (const OrderLine& line : order.lines)
        table.add({std::to_string(line.item), line.title, amount(line.cost, decimals),
                   std::to_string(line.quantity), amount(line.cost * line.quantity, decimals)});
    table.rule();
    table.add({"", "total", "", "", style.bold(amount(order.total, decimals))});
    return style.bold("Order " + std::to_string(order.number)) + style.dim("  " + show_time(order.at)) +
           "  key " + order.key + "\n" + table.text(style);
}

} // namespace

std::string string_member(const json::object& from, std::string_view member) {
    return printable(std::string_view(from.at(member).as_string()));
}

boost::asio::awaitable<http::Response> fetch(ShopClient& shop, std::string target) {
    http::ClientRequest request;
    request.target = std::move(target);
    http::Response response = co_await shop.send(std::move(request), Repeat::always);
    require_success(response);
    co_return response;
}

void require_success(const http::Response& response) {
    if (response.status >= 200 && response.status < 300) return;
    std::string message = problem_text(response);
    if (response.status == 401 || response.status == 403)
        message += "; --admin-secret-file names the file with the credential";
    if (response.status == 409) {
        const std::string shortages = with_json(response, read_shortages);
        if (!shortages.empty()) message = "out of stock: " + shortages;
    }
    throw CommandFailed(message);
}

std::string problem_text(const http::Response& response) {
    const std::string status = "status " + std::to_string(response.status);
    boost::system::error_code failure;
    const json::value value = json::parse(response.body, failure);
    if (failure || !value.is_object()) return status;
    for (const char* member : {"detail", "title"}) {
        const json::value* text = value.get_object().if_contains(member);
        if (text != nullptr && text->is_string() && !text->get_string().empty())
            return printable(std::string_view(text->get_string()));
    }
    return status;
}

boost::asio::awaitable<int> fetch_decimals(ShopClient& shop) {
    http::ClientRequest request;
    request.target = "/v1/shop";
    const http::Response response = co_await shop.send(request, Repeat::always);
    if (response.status != 404) {
        require_success(response);
        co_return with_json(response, read_decimals);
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

Book parse_book(const http::Response& response) {
    return with_json(response, read_book);
}

Page parse_page(const http::Response& response) {
    return with_json(response, read_page);
}

std::string show_books(const std::vector<Book>& books, int decimals, const Style& style) {
    if (books.empty()) return "no such books\n";
    TextTable table({{"ID", Align::right},
                     {"TITLE", Align::left},
                     {"TOPIC", Align::left},
                     {"PRICE", Align::right},
                     {"STOCK", Align::right}});
    for (const Book& book : books)
        table.add({std::to_string(book.id), book.title, book.topic, amount(book.cost, decimals),
                   show_stock(book.stock, style)});
    return table.text(style);
}

void print_book(Context& context, const http::Response& response, int decimals) {
    require_success(response);
    context.out << (context.json() ? response.body + "\n"
                                   : show_book(parse_book(response), decimals, context.style));
}

boost::asio::awaitable<http::Response> change_book(Context& context, std::int64_t item, std::string member,
                                                   std::int64_t value) {
    http::ClientRequest request;
    request.verb = http::Verb::patch;
    request.target = "/v1/books/" + std::to_string(item);
    request.headers.emplace_back("Idempotency-Key", context.random.uuid());
    request.body = "{\"" + member + "\":" + std::to_string(value) + "}";
    try {
        co_return co_await context.shop.send(std::move(request), Repeat::always);
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; it may have been done: see `bookstorectl lookup " +
                             std::to_string(item) + "` before trying again");
    }
}

Order parse_order(const http::Response& response) {
    return with_json(response, read_order);
}

void print_order(Context& context, const http::Response& response, int decimals) {
    require_success(response);
    context.out << (context.json() ? response.body + "\n"
                                   : show_order(parse_order(response), decimals, context.style));
}

std::string purchase_key(Context& context) {
    const auto given = context.options.setting("key");
    if (!given) return context.random.uuid();
    const bool visible = std::ranges::all_of(*given, [](char c) { return c > ' ' && c < '\x7f'; });
    if (given->empty() || given->size() > base::limits::idempotency_key_bytes_max || !visible)
        throw UsageError("--key=" + *given + ": allowed are 1 to " +
                         std::to_string(base::limits::idempotency_key_bytes_max) +
                         " visible ASCII characters");
    return *given;
}

http::ClientRequest purchase_request(const std::vector<Line>& lines, const std::string& key) {
    json::array out;
    for (const Line& line : lines)
        out.push_back(json::object{{"item", line.item}, {"quantity", line.quantity}});
    http::ClientRequest request;
    request.verb = http::Verb::post;
    request.target = "/v1/orders";
    request.headers.emplace_back("Idempotency-Key", key);
    request.body = json::serialize(json::object{{"lines", std::move(out)}});
    return request;
}

boost::asio::awaitable<http::Response> send_purchase(ShopClient& shop, std::vector<Line> lines,
                                                     std::string key) {
    http::ClientRequest request = purchase_request(lines, key);
    try {
        co_return co_await shop.send(std::move(request), Repeat::always);
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; repeat it with --key=" + key +
                             " to learn the outcome: it will not be bought twice");
    }
}

} // namespace bookstore::ctl
