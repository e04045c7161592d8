// The command `import`, with its list and its undoing. import.cpp sends the files.

#include <set>
#include <utility>

#include <bookstore/protocol/imports.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/imports/book_file.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

std::string show_import(const shop::ImportRecord& import) {
    return (import.purpose.empty() ? "import" : import.purpose) + " " + decimal(import.id) + " of " +
           utc_text(import.at) + (import.by.empty() ? "" : " by " + printable(import.by)) + ": " +
           std::to_string(import.added) + " added, " + std::to_string(import.updated) + " updated" +
           (import.original() == import.id ? "" : "; corrects delivery " + decimal(import.replaces)) +
           (import.undone                  ? "; undone"
            : import.pending < import.last ? "; partly undone"
                                           : "") +
           "\n";
}

/// What the undoing has taken from orders, and what it could not take.
std::string show_undoing(const shop::ImportRecord& import) {
    const auto copies = [](std::int64_t count) {
        return quantity_of(static_cast<std::uint64_t>(count), "copy", "copies");
    };
    std::string text;
    if (import.from_orders > 0)
        text += "open orders and reservations give up " + copies(import.from_orders) +
                "; orders that lose one wait again\n";
    if (import.original() != import.id || import.purpose == "count")
        text += "copies that return go to waiting orders first; `bookstorectl journal` names those\n";
    if (import.kept > 0)
        text += "not all of it could be taken back: later corrections, sales or counts stay in " +
                quantity_of(static_cast<std::uint64_t>(import.kept), "book", "books") + "\n";
    for (const shop::GoneCopies& gone : import.gone)
        text += "sold or shipped already: " + copies(gone.quantity) + " of item " + decimal(gone.item) + "\n";
    if (import.gone.size() == shop::GoneCopies::count_max) text += "and perhaps copies of further books\n";
    if (!import.gone.empty() && import.purpose == "delivery")
        text += "book the corrected note with `restock --file=FILE --replaces=" + decimal(import.original()) +
                "`, or these copies count twice\n";
    return text;
}

/// Without an argument the last one, even if it is undone: a repeated command must not undo another import.
/// It follows the corrections that rest on it.
awaitable<std::vector<shop::ImportRecord>> choose_imports(Context& context) {
    const std::vector<std::string>& arguments = context.options.arguments;
    const auto id = static_cast<shop::EntryNumber>(
        arguments.empty() ? 0 : parse_integer("import", arguments.front(), 1, INT64_MAX));
    const http::Response response = co_await fetch(context.shop, "/v1/imports");
    const auto found = parse<roles::FoundImports>(response);
    for (const shop::ImportRecord& import : found.imports) {
        if (!arguments.empty() && import.id != id) continue;
        std::vector<shop::ImportRecord> chosen;
        for (const shop::ImportRecord& one : found.imports)
            if (one.id == import.id || (!import.undone && one.rests_on(import))) chosen.push_back(one);
        co_return chosen;
    }
    throw CommandFailed("the shop has no such import; `import --list` shows those that can be undone");
}

/// A file that changed nothing leaves no import, so the last one may be another than the user means. Throws
/// CommandFailed if its undoing would unlist books that have been on sale.
awaitable<void> require_recent(Context& context, const shop::ImportRecord& import) {
    if (import.added == 0 || import.pending < import.last) co_return;
    const http::Response response = co_await fetch(context.shop, "/v1/orders?sort=newest&limit=1");
    const bool has_sold = with_json(response, [&](const boost::json::value& page) {
        const boost::json::array& orders = page.at("orders").as_array();
        return !orders.empty() &&
               std::string_view(orders.front().at("at").as_string()) >= base::to_iso8601(import.at);
    });
    constexpr std::int64_t recent_seconds = 900;
    if (has_sold || shop::later_by(import.at, recent_seconds) < context.scheduler.wall_now())
        throw CommandFailed("the last file that changed anything is " + show_import(import) +
                            "To unlist its " +
                            quantity_of(static_cast<std::uint64_t>(import.added), "book", "books") +
                            ", name it: bookstorectl import --undo " + decimal(import.id));
}

awaitable<int> list_imports(Context& context) {
    const http::Response response = co_await fetch(context.shop, "/v1/imports");
    const auto found = parse<roles::FoundImports>(response);
    std::string text = found.imports.empty() ? "no imports\n" : "";
    for (const shop::ImportRecord& import : found.imports)
        text += show_import(import);
    context.out << (context.json() ? response.body + "\n" : text);
    co_return 0;
}

awaitable<void> undo_all_steps(Context& context, shop::ImportRecord& import) {
    for (Progress progress(context.err, false, context.scheduler.now()); !import.undone;) {
        co_await check_interruption(context);
        auto request = request_to(http::Verb::post, "/v1/imports/" + decimal(import.id) + "/undo", "{}");
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        require_success(response);
        import = parse<shop::ImportRecord>(response);
        progress.show(context.scheduler.now(), "books", static_cast<std::uint64_t>(import.reverted),
                      static_cast<std::uint64_t>(import.added + import.updated));
    }
}

awaitable<int> undo_import(Context& context) {
    std::vector<shop::ImportRecord> imports = co_await choose_imports(context);
    const bool undoes = !imports.back().undone && !context.options.has("dry-run");
    if (undoes && context.options.arguments.empty()) co_await require_recent(context, imports.back());
    for (shop::ImportRecord& import : imports) {
        if (undoes) co_await undo_all_steps(context, import);
        if (!context.json()) context.out << show_import(import) << (undoes ? show_undoing(import) : "");
    }
    if (context.json())
        context.out << record::to_json(imports.back()) << "\n";
    else if (!undoes)
        context.out << "nothing was changed\n";
    co_return 0;
}

awaitable<int> import_books(Context& context) {
    if (context.options.has("list")) co_return co_await list_imports(context);
    if (context.options.has("undo")) co_return co_await undo_import(context);
    if (context.options.arguments.empty())
        throw UsageError("import: an argument is missing; usage: bookstorectl import " +
                         std::string(context.options.definition->synopsis));
    if (context.options.has("stock-on-shelf") && !context.options.has("update-stock") &&
        !context.options.has("fields"))
        throw UsageError("--stock-on-shelf: allowed only with --update-stock or --fields");
    const std::string file = context.options.arguments.front();
    co_return co_await import_file(context, file, shop::Purpose::catalogue);
}

constexpr CommandOption import_options[] = {
    {"dry-run", "", "Only shows what would change."},
    {"update", "", "Known books take the file's prices and details."},
    {"update-stock", "", "As --update, and they also take the file's stock."},
    {"stock-on-shelf", "", "The file's stock includes the copies of open orders."},
    {"fields", "FIELD,...", "Known books take only these fields, e.g. price,stock."},
    {"rows", "LINE=ANSWER,...", "Skips a line, or takes its doubtful price: 2=skip,7=take."},
    {"match", "LINE=ITEM,...", "The book that a line means, e.g. 2=41,7=new,9=skip."},
    confirm_option,
    {"undo", "", "Undoes the last import, or the one with the given ID."},
    {"list", "", "Lists the last imports."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g.\ntitle=Titel,stock=Bestand."},
    {"defaults", "FIELD=TEXT,...", "Values that new books lack, e.g.\ntopic=books,price=9.90,stock=1."},
    {"round-prices", "", "Rounds prices that have more decimals than the currency."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
    {"first-id", "N", "Numbers new books without an id: N, N + 1 and so on."},
    {"currency", "CODE", "For --dry-run without a shop, e.g. JPY."},
    {"skip", "N", "Begins after the first N books."},
    {"clients", "N", "Sends N books at a time: 500."},
};

} // namespace

awaitable<BookedDelivery> read_delivery(Context& context, shop::EntryNumber id) {
    const http::Response listed = co_await fetch(context.shop, "/v1/imports");
    const auto imports = parse<roles::FoundImports>(listed).imports;
    const auto named = std::ranges::find(imports, id, &shop::ImportRecord::id);
    if (named == imports.end() || named->purpose != "delivery")
        throw CommandFailed("the shop has no delivery " + decimal(id) + "; see `import --list`");
    BookedDelivery delivery{named->original()};
    std::int64_t unread = 0; // the undoing of a later count may take copies of the delivery, too
    std::set<shop::EntryNumber> parts;
    for (const shop::ImportRecord& import : imports) {
        if (import.id >= delivery.id) unread += import.entries();
        if (import.original() == delivery.id) parts.insert(import.id);
    }
    std::map<shop::EntryNumber, std::vector<shop::StockDelta>> deltas;
    for (shop::EntryNumber after{number(delivery.id) - 1}; unread > 0;) {
        co_await check_interruption(context);
        const http::Response response =
            co_await fetch(context.shop, "/v1/journal?limit=1000&after=" + decimal(after));
        const auto page = parse<EntryPage>(response);
        for (const shop::Entry& entry : page.entries) {
            if (!entry.import || entry.import->id < delivery.id) continue;
            --unread;
            if (parts.contains(entry.import->id)) deltas[entry.number] = entry.net_stock();
            for (const shop::EntryNumber completed : entry.import->completes)
                if (deltas.contains(completed)) deltas[completed].clear();
        }
        if (page.next <= std::exchange(after, page.next)) break;
    }
    delivery.entries = std::ssize(deltas);
    for (const auto& of_entry : deltas)
        for (const shop::StockDelta& change : of_entry.second)
            delivery.copies[change.item] += change.delta;
    co_return delivery;
}

const Command import_command{
    .name = "import",
    .synopsis = "FILE | --undo [ID]",
    .summary = "Adds the books in a file, or updates them.",
    .details =
        "FILE is CSV, xlsx, JSON or ONIX; - is the standard input. Usual names of columns and the exports\n"
        "of Shopify, WooCommerce, Square and Goodreads need no options. A new book needs a title, a topic\n"
        "and a price. A file that cannot be read to its end imports nothing. Rows that cannot be imported\n"
        "are listed with line and reason, at most 1,000 problems of them; all others are imported.\n"
        "\n"
        "The shop recognises a book by its id or SKU, else by ISBN and variant, else by title and authors,\n"
        "so a second import adds only missing books. Known books keep their values, and the command names\n"
        "those that differ. With --update they take the file's, and a list of ISBNs and prices is enough.\n"
        "Empty cells change nothing. Needs the admin credential when the shop has one.\n"
        "\n"
        "Surprises, such as a price of 0, come first, as warnings. --undo gives books their former values,\n"
        "takes the imported copies away, also from open orders, and unlists new books. Shipped copies,\n"
        "later counts and corrected values stay.\n"
        "\n"
        "Exit status: 0 all books are in the shop; 1 some are not; 2 bad usage.\n",
    .options = import_options,
    .arguments_max = 1,
    .run = &import_books,
};

} // namespace bookstore::ctl
