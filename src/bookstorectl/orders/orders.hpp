#pragma once
/// \file
/// Shared by the commands for orders, payments and sales. Text from the shop is made safe for a terminal.
#include <bookstore/protocol/checkout.hpp>
#include <bookstore/protocol/order_queries.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {

extern const Command orders_command, slip_command, receipt_command, sales_command, payments_command,
    mails_command, counter_command, till_command, gift_cards_command, statement_command;
/// Those and the commands that change an order, as the help lists them.
std::vector<const Command*> order_commands();

/// "/v1/orders/N" for the command's first argument. Throws UsageError.
std::string order_path(const Context& context);

/// All decimals are required: `price` takes 500 for 5.00, and a refund of 500.00 cannot be undone. Throws
/// UsageError.
std::int64_t parse_money(const std::string& option, const std::string& text, int decimals);

/// GET /v1/shop. Throws CommandFailed.
boost::asio::awaitable<roles::json::Shop> fetch_settings(ShopClient& shop);

/// "2026-01-31" in the shop's time zone.
std::string shop_day(base::WallTime time, const roles::json::Shop& settings);

/// Of the currency that the order was placed in. A plain purchase records none.
int order_decimals(const shop::OrderView& order, int shop_decimals);

/// The media type of papers, by --format. Throws UsageError.
std::string paper_type(const Context& context);
/// Prints a paper of the shop. Throws CommandFailed.
boost::asio::awaitable<void> print_paper(Context& context, std::string target, std::string type);
inline constexpr CommandOption paper_format_option{"format", "text|html",
                                                   "Plain text, or a page for a browser: text."};

inline constexpr CommandOption discount_option{"discount", "AMOUNT|N%", "On all the books."},
    discount_code_option{"code", "CODE", "A discount code."},
    tax_exempt_option{"tax-exempt", "REASON", "The order has no tax; its papers print the reason."},
    reference_option{"reference", "TEXT", "The customer's own order number."};
/// Parses a discount such as "10%" or "1.50". The shop checks the percentage. Throws UsageError.
boost::json::object parse_discount(const std::string& text, int decimals);
/// Adds the discount, the code, the tax exemption and the reference to `body`. Throws UsageError.
void add_order_terms(const Options& options, int decimals, boost::json::object& body);

inline constexpr CommandOption till_option{"till", "NAME", "The till that has the money: main."};
/// Adds the header for --till, if that is given. Throws UsageError.
void add_till(const Context& context, http::ClientRequest& request);
/// Returns `code`. If `code` is "new", makes a random code and prints it for the user.
std::string card_code(Context& context, const std::string& code);

inline constexpr CommandOption test_option{"test", "", "Also counts the orders of Stripe's test mode."};

// For reports.

/// Whether --format=csv is given. Throws UsageError.
bool asks_for_csv(const Context& context);
/// "from=DAY&to=DAY", by --from and --to; by default this month.
std::string report_days(const Context& context, const roles::json::Shop& settings);
void print_csv(Context& context, const std::string& csv);

/// "open, unpaid, disputed"
std::string order_state_text(const roles::ShownOrder& order);

} // namespace bookstore::ctl
