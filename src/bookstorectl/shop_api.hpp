#pragma once
/// \file
/// The HTTP interface of a shop's frontends: requests, and answers as values and as text. Functions that
/// parse an answer throw CommandFailed when it does not have the documented shape.
#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/json/parse.hpp>

#include <bookstore/bookstorectl/shop_client.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/shop/journal.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

using record::field, record::list;
using shop::Book, shop::ItemId, shop::Line, shop::Order;

/// The number of an item, an order or an entry.
template <typename Id>
    requires std::is_enum_v<Id>
std::string decimal(Id id) {
    return std::to_string(number(id));
}

/// GET from whichever frontend answers. Throws CommandFailed, also when the status is not 2xx.
boost::asio::awaitable<http::Response> fetch(ShopClient& shop, std::string target);

/// Throws CommandFailed with the problem's text and a remedy unless the status is 2xx.
void require_success(const http::Response& response);
/// The detail of a problem+json answer, in one line; its status when there is no detail.
std::string problem_text(const http::Response& response);

[[noreturn]] void fail_shape(const std::string& problem);

/// The answer as a record. Its texts are not safe for a terminal: see printable().
template <typename T>
T parse(const http::Response& response) {
    auto parsed = record::parse_json<T>(response.body, record::Source::own);
    if (!parsed.value) fail_shape(parsed.problem);
    return std::move(*parsed.value);
}

/// Calls `use` with an answer that has no record. Turns exceptions about its members into CommandFailed.
template <typename Use>
auto with_json(const http::Response& response, Use use) {
    try {
        return use(boost::json::parse(response.body));
    } catch (const CommandFailed&) {
        throw;
    } catch (const std::exception& e) { // Boost.JSON throws several types
        fail_shape(e.what());
    }
}

/// A header such as Bookstore-Version.
std::uint64_t header_number(const http::Response& response, std::string_view name);

// Money

/// The decimals of the shop's currency. Throws CommandFailed.
boost::asio::awaitable<int> fetch_decimals(ShopClient& shop);
/// The same for showing amounts; asks nothing for JSON output. Call it before a change, so that its failure
/// cannot hide one that was made.
boost::asio::awaitable<int> shown_decimals(Context& context);

// Books

struct Page {
    std::vector<Book> books;
    std::optional<ItemId> next; ///< value of ?after= for the next page
    static constexpr auto fields() { return list(field("books", &Page::books), field("next", &Page::next)); }
};

/// An element of a catalog replica's /resync.
struct SoldBook : Book {
    std::int64_t sold = 0;
    static constexpr auto fields() { return Book::fields() + list(field("sold", &SoldBook::sold)); }
};

/// Without the members that the shop sets.
boost::json::object new_book_json(const Book& book);
std::string show_books(const std::vector<Book>& books, int decimals, const Style& style);
/// Prints the answer to a command about one book: as text, or its JSON unchanged. Throws CommandFailed unless
/// the status is 2xx.
void print_book(Context& context, const http::Response& response, int decimals);

/// PATCH /v1/books/{item} with one member, and a key of its own, so that a repetition counts once. Throws
/// CommandFailed; OutcomeUnknown says how to find out.
boost::asio::awaitable<http::Response> change_book(Context& context, ItemId item, std::string member,
                                                   std::int64_t value);

// Orders

/// The problem that refuses a purchase.
struct Shortages {
    std::vector<shop::Shortage> items;
    static constexpr auto fields() { return list(field("short", &Shortages::items, {.optional = true})); }
};

/// As print_book().
void print_order(Context& context, const http::Response& response, int decimals);

inline constexpr CommandOption confirm_option{"confirm", "QUESTION,...",
                                              "Goes ahead although the shop asks these questions."};
/// Adds --confirm, if it is given, to the query of `request`.
void add_confirmation(const Context& context, http::ClientRequest& request);

/// The value of --key, or a random key. Throws UsageError.
std::string purchase_key(Context& context);
http::ClientRequest purchase_request(const std::vector<Line>& lines, const std::string& key);
/// POST /v1/orders. Every attempt has the same key, so the purchase is executed at most once. Throws
/// CommandFailed; OutcomeUnknown names the key.
boost::asio::awaitable<http::Response> send_purchase(Context& context, std::vector<Line> lines,
                                                     std::string key);

// The journal

struct EntryPage {
    std::vector<shop::Entry> entries;
    shop::EntryNumber next{}; ///< value of ?after= for the next page; unchanged at the end of the journal
    static constexpr auto fields() {
        return list(field("entries", &EntryPage::entries), field("next", &EntryPage::next));
    }
};

} // namespace bookstore::ctl
