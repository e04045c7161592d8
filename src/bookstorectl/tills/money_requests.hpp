#pragma once

/// \file
/// Shared by the commands that move the money of a till or a gift card.

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {

/// Parses an amount that may be negative, such as "-12.00".
inline std::int64_t parse_signed_money(const std::string& option, const std::string& text, int decimals) {
    return text.starts_with('-') ? -parse_money(option, text.substr(1), decimals)
                                 : parse_money(option, text, decimals);
}

boost::asio::awaitable<http::Response> post_money(Context& context, std::string path, const auto& body) {
    auto request = request_to(http::Verb::post, std::move(path), record::to_json(body));
    add_till(context, request);
    add_confirmation(context, request);
    return send_with_key(context, std::move(request));
}

/// Prints the answer as it is for --output=json, and otherwise `text`.
inline int print_answer(Context& context, const http::Response& response, const std::string& text) {
    context.out << (context.json() ? response.body + "\n" : text);
    return 0;
}

} // namespace bookstore::ctl
