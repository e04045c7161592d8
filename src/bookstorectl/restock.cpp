
#include <utility>

#include "bookstorectl/books/books.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using shop::ChangeStock;
using shop::StockChange;

/// StockChange::delta for a delivery, StockChange::counted for a count.
using StockMember = std::optional<std::int64_t> StockChange::*;

/// POST /v1/stock-changes. Throws CommandFailed unless the status is 2xx; OutcomeUnknown ends with `advice`.
awaitable<http::Response> send_stock_changes(Context& context, ChangeStock change, std::string key,
                                             std::string advice) {
    auto request = request_to(http::Verb::post, "/v1/stock-changes", record::to_json(change));
    request.headers.emplace_back("Idempotency-Key", std::move(key));
    add_confirmation(context, request);
    try {
        http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        require_success(response);
        co_return response;
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(e.what() + advice);
    } catch (const CommandFailed& e) {
        const std::string problem = e.what();
        if (!problem.starts_with("out of stock")) throw;
        throw CommandFailed(problem + (change.take_from_orders
                                           ? ", and open orders have too few; reservations keep theirs, so "
                                             "count again when those have ended"
                                           : "; any other copies are reserved or in open orders, and "
                                             "--take-from-orders takes them from the newest orders"));
    }
}

ChangeStock change_with_reason(const Options& options, StockMember member) {
    ChangeStock change;
    change.reason = options.setting("reason").value_or(member == &StockChange::delta ? "delivery" : "count");
    change.take_from_orders = options.has("take-from-orders");
    return change;
}

bool gives_price(const Options& options) {
    return options.has("purchase-price") || options.has("purchase-discount") || options.has("purchase-total");
}

awaitable<int> change_stock_of_book(Context& context, StockMember member) {
    const Options& options = context.options;
    const bool is_delta = member == &StockChange::delta;
    const std::int64_t copies = parse_integer(is_delta ? "delta" : "copies", options.arguments[1],
                                              is_delta ? -shop::amount_max : 0, shop::amount_max);
    const ItemId item = co_await find_item(context.shop, options.arguments[0]);
    const auto price = options.setting("purchase-price"), discount = options.setting("purchase-discount");
    const auto total = options.setting("purchase-total");
    auto asking = price || total ? fetch_decimals(context.shop) : shown_decimals(context);
    const int decimals = co_await std::move(asking);
    http::Response response;
    shop::StockChanged changed;
    const bool is_delivery = is_delta && copies > 0;
    if (gives_price(options) && !is_delivery)
        throw UsageError(
            "--purchase-total, --purchase-price and --purchase-discount: allowed only for copies that come");
    if (is_delta && !is_delivery && !options.has("reason") && !options.has("take-from-orders")) {
        response = co_await change_book(context, item, "delta", copies);
    } else {
        ChangeStock change = change_with_reason(options, member);
        if (copies < 0 && !options.has("reason") && change.take_from_orders) change.reason = "shortfall";
        change.delivery = is_delivery;
        change.changes.push_back({.item = item, .purchase_discount = discount.value_or("")});
        if (price)
            change.changes.back().purchase_price = parse_book_price("--purchase-price", *price, decimals);
        if (total)
            change.changes.back().purchase_total = parse_book_price("--purchase-total", *total, decimals);
        change.changes.back().*member = copies;
        std::string advice = "; it may have been done: see `bookstorectl journal --item=" + decimal(item) +
                             "` before trying again";
        response =
            co_await send_stock_changes(context, std::move(change), context.random.uuid(), std::move(advice));
        changed = parse<shop::StockChanged>(response);
        if (changed.books.size() != 1) fail_shape("it has not one book");
        response.body = record::to_json(changed.books.front());
    }
    print_book(context, response, decimals);
    const std::string moved =
        co_await show_moved_copies(context, changed.put_aside, changed.taken, changed.books);
    (context.json() ? context.err : context.out) << moved;
    co_return 0;
}

awaitable<int> change_stock(Context& context, StockMember member) {
    const Options& options = context.options;
    const auto file = options.setting("file");
    if (file && !options.arguments.empty())
        throw UsageError("'" + options.arguments.front() + "': allowed is either a book or --file");
    const auto purpose = member == &StockChange::delta ? shop::Purpose::delivery : shop::Purpose::count;
    if (file && gives_price(options))
        throw UsageError("--purchase-total, --purchase-price and --purchase-discount: not with --file, which "
                         "has them as columns");
    if (file) co_return co_await import_file(context, *file, purpose);
    if (options.arguments.size() < 2)
        throw UsageError(options.command + ": an argument is missing; usage: bookstorectl " +
                         options.command + " " + std::string(options.definition->synopsis));
    for (const std::string name :
         {"columns", "defaults", "encoding", "dry-run", "add-new", "rows", "match", "replaces"})
        if (options.has(name)) throw UsageError("--" + name + ": allowed only with --file");
    co_return co_await change_stock_of_book(context, member);
}

/// The command `count` lacks the last five options.
constexpr CommandOption stock_options[] = {
    {"file", "FILE", "Books and quantities, as CSV, xlsx or JSON; - is the\nstandard input."},
    {"take-from-orders", "",
     "The newest open orders give up the copies that the\nstock lacks, and wait again."},
    {"dry-run", "", "Only shows what the file would change."},
    {"add-new", "", "Adds the file's unknown titles."},
    {"rows", "LINE=ANSWER,...",
     "The answer for a line: take, skip or its copies, e.g.\n2=4,7=skip,all=take. all: the other "
     "questions.\nNotes=take answers for the column Notes, and\nunknown=skip leaves out all unknown books."},
    {"match", "LINE=ITEM,...", "The book that a line means, e.g. 2=41,7=new,9=skip."},
    {"reason", "TEXT", "For the journal, e.g. the number of the invoice."},
    {"key", "K", "With --file: the same key again changes nothing more."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g.\nisbn=EAN,stock=Menge."},
    {"defaults", "FIELD=TEXT,...", "Values that rows lack, e.g. stock=1,topic=books."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
    {"replaces", "ID",
     "The file corrects this delivery: only the differences\nare booked. `import --list` has the ids."},
    confirm_option,
    {"purchase-price", "AMOUNT", "Of one copy, without tax, e.g. 7.25. Default: the\nbook's last one."},
    {"purchase-discount", "PERCENT", "The same, as a discount off the list price without tax."},
    {"purchase-total", "AMOUNT", "The same, as the sum that all the copies have cost."},
};

} // namespace

const Command restock_command{
    .name = "restock",
    .synopsis = "ITEM DELTA | --file=F",
    .summary = "Books a delivery, or takes copies away.",
    .details =
        "ITEM is the book's number, ISBN or SKU. DELTA is a whole number: 10 adds ten copies, -2 takes two\n"
        "away, if there are two. The command says which copies to put aside for waiting orders.\n"
        "Copies that come are no longer on order; `count` books others, such as found ones.\n"
        "\n"
        "The file has a line of column names, and rows that name a book and a quantity. Rows about one book\n"
        "add up. One refused row stops the whole file. `import --undo` takes a file back. If the outcome\n"
        "cannot be established, the command prints its key: repeating the command with it is always safe.\n"
        "A column of purchase prices or discounts values the copies; --columns=purchase_price=Net names "
        "one.\n"
        "A file that equals a booked delivery needs --confirm=repeated-delivery, or a new --key.\n"
        "A purchase price above the selling price needs --confirm=purchase-price.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = stock_options,
    .arguments_max = 2,
    .run = [](Context& context) { return change_stock(context, &StockChange::delta); },
};

const Command count_command{
    .name = "count",
    .synopsis = "ITEM COPIES | --file=F",
    .summary = "Sets the stock to the copies that were counted.",
    .details =
        "ITEM is the book's number, ISBN or SKU. The journal shows the difference from the stock.\n"
        "\n"
        "The file is that of `restock --file`: rows about one book add up, and one refused row stops it.\n"
        "Books that it does not name keep their stock. Needs the admin credential when the shop has one.\n",
    .options = std::span(stock_options).first(std::size(stock_options) - 5),
    .arguments_max = 2,
    .run = [](Context& context) { return change_stock(context, &StockChange::counted); },
};

} // namespace bookstore::ctl
