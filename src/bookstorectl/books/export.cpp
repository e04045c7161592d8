#include <algorithm>
#include <utility>

#include <boost/algorithm/string/join.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/output.hpp>
#include <bookstore/shop/files/catalog_file.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/orders/export_ledger.hpp"
#include "bookstorectl/orders/orders.hpp"
#include "shop/files/book_csv.hpp"
#include "shop/files/later_fields.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// For a list of books. Throws UsageError.
bool wants_csv(const Context& context) {
    if (context.options.setting("from") || context.options.setting("to") || context.options.has("test"))
        throw UsageError("--from, --to and --test are allowed only for the ledger and the invoices");
    const std::string format = context.options.setting("format").value_or(context.json() ? "jsonl" : "csv");
    if (format != "csv" && format != "jsonl")
        throw UsageError("--format=" + format + ": allowed is csv or jsonl");
    return format == "csv";
}

awaitable<int> export_waiting(Context& context) {
    const bool csv = wants_csv(context);
    for (std::string after;;) {
        const http::Response response = co_await fetch(context.shop, "/v1/books?waiting=true" + after);
        const Page page = parse<Page>(response);
        if (csv && after.empty())
            context.out << shop::csv_byte_order_mark
                        << "isbn,sku,title,variant,authors,publisher,arrives,quantity\r\n";
        for (const Book& book : page.books) {
            std::string line = shop::csv_isbn(book.isbn) + ',';
            for (const std::string& text : {book.sku, book.title, edition_label(book),
                                            boost::join(book.authors, "; "), book.publisher, book.arrives})
                line += shop::csv_text(text) + ',';
            context.out << (csv ? line + std::to_string(book.waiting) + "\r\n"
                                : record::to_json(book) + "\n");
        }
        if (!page.next) co_return 0;
        after = "&after=" + decimal(*page.next);
    }
}

/// `books` are not empty, and have rising ids.
awaitable<void> add_supply(ShopClient& shop, std::vector<Book>& books) {
    const ItemId before{number(books.front().id) - 1};
    const roles::ReorderPage page = co_await fetch_supplies(shop, before, books.back().id);
    for (const roles::ReorderedBook& one : page.books) {
        const auto book = std::ranges::lower_bound(books, one.item, {}, &Book::id);
        if (book == books.end() || book->id != one.item) continue;
        book->supplier = one.supplier;
        book->minimum = one.minimum;
        book->on_order = one.on_order;
        book->purchase_price = one.purchase_price;
    }
}

awaitable<int> export_books(Context& context) {
    const bool csv = wants_csv(context);
    const bool with_supply = context.options.has("supply");
    const int decimals = co_await fetch_decimals(context.shop);
    Progress progress(context.err, false, context.scheduler.now());
    std::uint64_t written = 0;
    for (std::optional after = ItemId{}; after;) {
        const http::Response response =
            co_await fetch(context.shop, "/v1/book-exports?after=" + decimal(*after));
        Page page = parse<Page>(response);
        std::vector<Book>& books = page.books;
        if (page.next && *page.next <= *after) fail_shape("the pages do not advance");
        if (with_supply && !books.empty()) co_await add_supply(context.shop, books);
        if (csv && after == ItemId{}) context.out << shop::book_csv_header(with_supply);
        after = page.next;
        for (const Book& book : books)
            context.out << (csv ? shop::book_csv_line(book, decimals, with_supply)
                                : boost::json::serialize(new_book_json(book)) + "\n");
        base::finish(context.out);
        written += books.size();
        progress.show(context.scheduler.now(), "books written", written);
        if (context.interruption.happened()) throw CommandFailed("interrupted; the output is incomplete");
    }
    co_return 0;
}

awaitable<int> export_subject(Context& context) {
    const std::string& subject = context.options.arguments.front();
    if (subject != "books" && context.options.has("supply"))
        throw UsageError("--supply: allowed only for books");
    if (subject == "waiting") co_return co_await export_waiting(context);
    if (subject != "books" && subject != "ledger" && subject != "invoices")
        throw UsageError("'" + subject + "': allowed is books, waiting, ledger or invoices");
    auto task = subject == "books"    ? export_books(context)
                : subject == "ledger" ? export_ledger(context)
                                      : export_invoices(context);
    co_return co_await std::move(task);
}

constexpr CommandOption export_options[] = {
    {"format", "csv|jsonl|hledger",
     "For a spreadsheet, a JSON object on each line, or\nhledger. Default: csv, and for the ledger hledger."},
    {"supply", "", "Books also have minimum, on_order, supplier and\npurchase_price."},
    {"from", "DAY", "The first day, such as 2026-12-01."},
    {"to", "DAY", "The last day."},
    test_option,
};

} // namespace

const Command export_command{
    .name = "export",
    .synopsis = "books|waiting|ledger|invoices",
    .summary = "Writes books, the ledger, or the invoices.",
    .details =
        "Writes every book with all its details, unlisted ones too, by rising id. `import` reads the\n"
        "output back unchanged. The shop stays open meanwhile, so the books are not all of one moment;\n"
        "`backup` makes such a copy. Needs the admin credential when the shop has one.\n"
        "\n`export waiting` writes the copies that orders wait for; `reorder` also knows what is on order.\n"
        "\n`export ledger` writes the postings of every charge, payment and refund. Days are those of the\n"
        "shop's time zone. The output has no personal data.\n"
        "\n`export invoices` writes invoices and credit notes with their recipients, a line for each rate.\n",
    .options = export_options,
    .arguments_min = 1,
    .run = &export_subject,
};

} // namespace bookstore::ctl
