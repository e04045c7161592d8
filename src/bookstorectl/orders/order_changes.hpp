#pragma once

/// \file
/// Shared by the commands that enter or change an order.

#include <bookstore/protocol/order_actions.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {

extern const Command sell_command, invoice_command, customer_command, erase_command, paid_command,
    return_command, adjust_command;

using OrderAction = shop::ChangeOrder::Action;

/// For the order in the first argument. Every attempt has the same key, so the change is made once. Throws
/// UsageError.
http::ClientRequest order_change(Context& context, OrderAction action);
/// `remedy` says what to do when the outcome is unknown; without it, to look at the order.
boost::asio::awaitable<http::Response> send_order_change(Context& context, http::ClientRequest request,
                                                         std::string remedy);
/// For a change that would count twice if the user ran the command again.
std::string remedy_by_key(const http::ClientRequest& request);
boost::asio::awaitable<int> change_and_print(Context& context, http::ClientRequest request,
                                             std::string remedy);
/// The members of a body that options give as they are.
boost::json::object option_members(const Options& options);
boost::asio::awaitable<roles::ShownOrder> fetch_shown_order(Context& context);
std::int64_t parse_line_number(const std::string& text);
/// "3", "3:2", or "3x2" as `buy` takes it. `by_line`: 3 is no item, but a line of the order.
boost::json::object wanted_line(const std::string& text, bool by_line = false);

} // namespace bookstore::ctl
