#include <algorithm>
#include <deque>
#include <utility>

#include <boost/algorithm/string/join.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/base/limits.hpp>
#include <bookstore/base/output.hpp>
#include <bookstore/import/catalog_file.hpp>

#include "ctl/shop/books.hpp"
#include "ctl/shop/export_ledger.hpp"
#include "ctl/shop/orders.hpp"
#include "import/book_csv.hpp"
#include "import/later_fields.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// The ids of one list of books, in rising order. `shop` outlives it.
class IdCursor {
public:
    IdCursor(ShopClient& shop, const std::string& filter)
        : shop_(shop), target_("/v1/books?limit=" + std::to_string(base::limits::page_books_max) + filter) {}

    /// The lowest id above `after`; nothing at the end of the list.
    awaitable<std::optional<ItemId>> first_after(ItemId after) {
        while (!ids_.empty() && ids_.front() <= after)
            ids_.pop_front();
        if (ids_.empty() && more_) {
            const std::string target = after == ItemId{} ? target_ : target_ + "&after=" + decimal(after);
            const http::Response response = co_await fetch(shop_, target);
            const Page page = parse<Page>(response);
            for (const Book& book : page.books)
                if (book.id > after) ids_.push_back(book.id);
            more_ = page.next && !ids_.empty();
        }
        if (ids_.empty()) co_return std::nullopt;
        co_return ids_.front();
    }

private:
    ShopClient& shop_;
    std::string target_;
    std::deque<ItemId> ids_;
    bool more_ = true;
};

/// Reads all books by rising id, a page at a time. `context` outlives it.
class BookPages {
public:
    explicit BookPages(Context& context)
        : context_(context), listed_(context.shop, ""), unlisted_(context.shop, "&listed=false") {}

    /// Empty at the end.
    awaitable<std::vector<Book>> next() {
        constexpr std::size_t readers = 16;
        co_await find_ids();
        next_ = 0;
        TaskGroup tasks(co_await boost::asio::this_coro::executor);
        const auto task = [this] { return read_books(); };
        for (std::size_t i = 0; i < std::min(readers, page_.size()); ++i)
            tasks.start(task);
        co_await tasks.wait();
        co_return std::exchange(page_, {});
    }

private:
    awaitable<void> find_ids() {
        while (page_.size() < base::limits::page_books_max) {
            const auto listed = co_await listed_.first_after(last_);
            const auto unlisted = co_await unlisted_.first_after(last_);
            if (listed && (!unlisted || *listed < *unlisted))
                last_ = *listed;
            else if (unlisted)
                last_ = *unlisted;
            else
                break;
            page_.emplace_back().id = last_;
        }
    }

    /// Only a single book has its description. Runs in several tasks at a time.
    awaitable<void> read_books() {
        const Options& options = context_.options;
        ShopClient client(context_.http, context_.scheduler, options.endpoints, options.timeout,
                          options.admin_secret);
        while (next_ < page_.size()) {
            Book& book = page_[next_++];
            const http::Response response = co_await fetch(client, "/v1/books/" + decimal(book.id));
            book = parse<Book>(response);
        }
    }

    Context& context_;
    IdCursor listed_, unlisted_;
    ItemId last_{};
    std::vector<Book> page_;
    std::size_t next_ = 0; ///< index of the first book that no task has taken
};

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
    BookPages pages(context);
    for (std::uint64_t written = 0;;) {
        std::vector<Book> books = co_await pages.next();
        if (with_supply && !books.empty()) co_await add_supply(context.shop, books);
        if (csv && written == 0) context.out << shop::book_csv_header(with_supply);
        if (books.empty()) co_return 0;
        for (const Book& book : books)
            context.out << (csv ? shop::book_csv_line(book, decimals, with_supply)
                                : boost::json::serialize(new_book_json(book)) + "\n");
        base::finish(context.out);
        written += books.size();
        progress.show(context.scheduler.now(), "books written", written);
        if (context.interruption.happened()) throw CommandFailed("interrupted; the output is incomplete");
    }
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
