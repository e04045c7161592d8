#include <bookstore/platform/base/money.hpp>

#include "bookstorectl/books/books.hpp"

namespace bookstore::ctl {
namespace {

/// "250", or "2.50" with exactly the currency's `decimals`. Throws UsageError.
std::int64_t parse_price(const std::string& text, int decimals) {
    const std::size_t point = text.find('.');
    const bool is_whole = point == std::string::npos;
    const bool has_form = text.find_first_not_of("0123456789.") == std::string::npos &&
                          (is_whole || text.size() - point - 1 == static_cast<std::size_t>(decimals));
    const auto cost = base::parse_amount(text, is_whole ? 0 : decimals);
    if (has_form && cost && *cost <= shop::amount_max) return *cost;
    const std::string as_amount =
        ", or an amount with " + std::to_string(decimals) + " decimals, e.g. " + amount(250, decimals);
    throw UsageError("cost '" + text + "': allowed is a whole number of the smallest unit from 0 to " +
                     std::to_string(shop::amount_max) + ", e.g. 250" + (decimals > 0 ? as_amount : ""));
}

boost::asio::awaitable<int> price(Context& context) {
    const Options& options = context.options;
    const auto file = options.setting("file");
    if (options.arguments.size() != (file ? 0 : 2) || (!file && options.has("dry-run")))
        throw UsageError("price: an argument is missing, or is one too many; usage: bookstorectl price ITEM "
                         "COST, or price --file=F [--dry-run]");
    if (file) co_return co_await import_file(context, *file, shop::Purpose::prices);
    const ItemId item = co_await find_item(context.shop, context.options.arguments[0]);
    const int decimals = co_await fetch_decimals(context.shop);
    const std::int64_t cost = parse_price(context.options.arguments[1], decimals);
    const http::Response response = co_await change_book(context, item, "cost", cost);
    print_book(context, response, decimals);
    co_return 0;
}

constexpr CommandOption price_options[] = {
    {"file", "FILE", "A price list. Known books take its prices, and nothing else."},
    {"dry-run", "", "With --file: only shows what would change."},
    {"rows", "LINE=ANSWER,...",
     "Takes or skips a line, or those with a remark in a\ncolumn, e.g. 2=take,Notes=take,all=skip."},
    {"round-prices", "", "Rounds prices that have more decimals than the currency."},
    {"match", "LINE=ITEM,...", "The book that a line means, e.g. 2=41."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g. price=RRP."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
};

} // namespace

const Command price_command{
    .name = "price",
    .synopsis = "ITEM COST | --file=F",
    .summary = "Sets the price of a book.",
    .details =
        "ITEM is the book's number, ISBN or SKU. `import --undo` undoes a price list.\n"
        "COST is a whole number of the smallest unit, as the interface has it (250), or an amount with all\n"
        "decimals of the shop's currency (2.50). Needs the admin credential when the shop has one.\n",
    .options = price_options,
    .arguments_max = 2,
    .run = &price,
};

} // namespace bookstore::ctl
