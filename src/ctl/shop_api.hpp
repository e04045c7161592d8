#pragma once
/// \file
/// The HTTP interface of a shop's frontends: requests, and answers as values and as text. Functions that
/// parse an answer throw CommandFailed when it does not have the documented shape.
#include <cstdint>
#include <exception>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>

#include <bookstore/ctl/shop_client.hpp>
#include <bookstore/http/message.hpp>

#include "ctl/command.hpp"

namespace bookstore::ctl {

/// GET from whichever frontend answers. Throws CommandFailed, also when the status is not 2xx.
boost::asio::awaitable<http::Response> fetch(ShopClient& shop, std::string target);

/// Throws CommandFailed with the problem's text and a remedy unless the status is 2xx.
void require_success(const http::Response& response);
/// The detail of a problem+json answer, in one line; its status when there is no detail.
std::string problem_text(const http::Response& response);

/// Calls `use` with the parsed answer. Turns exceptions about missing or mistyped members into CommandFailed.
template <typename Use>
auto with_json(const http::Response& response, Use use) {
    try {
        return use(boost::json::parse(response.body));
    } catch (const CommandFailed&) {
        throw;
    } catch (const std::exception& e) { // Boost.JSON throws several types
        throw CommandFailed(std::string("the answer has an unexpected shape (") + e.what() +
                            "); is that really a frontend of the shop?");
    }
}

/// A string in an answer, made safe for a terminal. Throws when it is missing: call it within with_json().
std::string string_member(const boost::json::object& from, std::string_view member);

// Money

/// The decimals of the shop's currency. Throws CommandFailed.
boost::asio::awaitable<int> fetch_decimals(ShopClient& shop);
/// The same for showing amounts; asks nothing for JSON output. Call it before a change, so that its failure
/// cannot hide one that was made.
boost::asio::awaitable<int> shown_decimals(Context& context);

// Books

struct Book {
    std::int64_t id = 0;
    std::string title, topic;
    std::int64_t cost = 0, stock = 0;
};

struct Page {
    std::vector<Book> books;
    std::string next; ///< value of ?after= for the next page; empty: this is the last
    boost::json::array raw;
};

Book parse_book(const http::Response& response);
Page parse_page(const http::Response& response);
std::string show_books(const std::vector<Book>& books, int decimals, const Style& style);
/// Prints the answer to a command about one book: as text, or its JSON unchanged. Throws CommandFailed unless
/// the status is 2xx.
void print_book(Context& context, const http::Response& response, int decimals);

/// PATCH /v1/books/{item} with one member, and a key of its own, so that a repetition counts once. Throws
/// CommandFailed; OutcomeUnknown says how to find out.
boost::asio::awaitable<http::Response> change_book(Context& context, std::int64_t item, std::string member,
                                                   std::int64_t value);

// Orders

struct OrderLine {
    std::int64_t item = 0;
    std::string title;
    std::int64_t quantity = 0, cost = 0;
};

struct Order {
    std::int64_t number = 0;
    std::string key, at;
    std::vector<OrderLine> lines;
    std::int64_t total = 0;
};

Order parse_order(const http::Response& response);
/// As print_book().
void print_order(Context& context, const http::Response& response, int decimals);

/// A line of a purchase.
struct Line {
    std::int64_t item = 0;
    std::int64_t quantity = 1;
};

/// The value of --key, or a random key. Throws UsageError.
std::string purchase_key(Context& context);
http::ClientRequest purchase_request(const std::vector<Line>& lines, const std::string& key);
/// POST /v1/orders. Every attempt has the same key, so the purchase is executed at most once. Throws
/// CommandFailed; OutcomeUnknown names the key.
boost::asio::awaitable<http::Response> send_purchase(ShopClient& shop, std::vector<Line> lines,
                                                     std::string key);

} // namespace bookstore::ctl
