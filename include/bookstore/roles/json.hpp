#pragma once
/// \file
/// The JSON documents of docs/openapi.json.
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/base/error.hpp>
#include <bookstore/shop/book.hpp>
#include <bookstore/shop/commands.hpp>
#include <bookstore/shop/order.hpp>

namespace bookstore::roles::json {

void append_string(std::string& out, std::string_view text); ///< UTF-8, quoted and escaped
/// 16 hexadecimal digits, not quoted. Many readers lose precision in JSON numbers of 64 bits.
std::string hex(std::uint64_t value);
void append_book(std::string& out, const shop::Book& book);
std::string book(const shop::Book& book);
std::string books(const std::vector<const shop::Book*>& books); ///< {"books": [...]}
/// {"books": [...], "next": cursor or null}
std::string page(const std::vector<const shop::Book*>& books, std::optional<std::uint64_t> next);
/// {"topics": [...], "next": the last one or null}
std::string topics(const std::vector<std::string_view>& topics, bool more);
std::string order(const shop::Order& order);
/// `"short": [{"item": 1, "stock": 0}]`, a member for http::problem().
std::string short_member(const std::vector<shop::Shortage>& shortages);

/// `"lines": [...], "total": 400`, the last members of an order.
std::string lines_and_total(const shop::Order& order);
/// GET /v1/shop.
std::string shop_settings(std::string_view name, std::string_view currency, std::string_view locale);

/// A value from a client, or the problem with it, for the client. An integer may be written as 5, 5.0 or 5e0.
template <typename T>
struct Parsed {
    std::optional<T> value;
    std::string problem;
};

struct OrderRequest {
    std::vector<shop::Line> lines;
    std::optional<std::int64_t> expected_total;
};
/// {"lines": [{"item": 1, "quantity": 1}, ...], "expected_total": int}; quantity (1) and expected_total may
/// be left out.
Parsed<OrderRequest> parse_order_request(std::string_view body);

struct BookChange {
    std::optional<std::int64_t> delta;
    std::optional<std::int64_t> cost;
    int order = 1; ///< of /update: 1 from outside the group, 0 forwarded already
};
/// {"delta": int, "cost": int, "order": 0 or 1}: delta, cost or both. `order` only with `with_order`.
Parsed<BookChange> parse_book_change(std::string_view body, bool with_order);

/// {"title", "topic", "cost", "stock", and optionally "id"}; also one line of a catalogue file. Title and
/// topic are normalised.
Parsed<shop::Book> parse_book(std::string_view body);

/// A topic in a query, normalised as a book's topic is. Nothing when it is blank, too long or not UTF-8.
std::optional<std::string> parse_topic(std::string_view text);

/// {"slot": int}: POST /v1/members.
Parsed<std::int64_t> parse_slot(std::string_view body);

/// A positive decimal integer that fits in 63 bits, nothing else.
std::optional<std::uint64_t> parse_positive(std::string_view text);

} // namespace bookstore::roles::json
