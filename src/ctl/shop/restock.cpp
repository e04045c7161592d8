#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/base/text.hpp>

#include "ctl/shop/book_file.hpp"
#include "ctl/shop/books.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using shop::ChangeStock;
using shop::StockChange;

/// StockChange::delta for a delivery, StockChange::counted for a count.
using StockMember = std::optional<std::int64_t> StockChange::*;

/// The rows of a file that name a book in the same way.
struct StockLine {
    std::uint64_t line = 0; ///< of the first one
    ItemId item{};
    std::string isbn, variant;
    std::int64_t copies = 0;
    std::string title;
};

/// The books and quantities in the file of a delivery or a count. Collects the problems of all rows.
class StockFile {
public:
    explicit StockFile(bool has_default_quantity) : has_default_(has_default_quantity) {}

    /// Throws CommandFailed when there are too many books.
    void add(const shop::BookRow& row) {
        const std::uint64_t before = problem_count_;
        for (const shop::RowProblem& problem : row.problems)
            if (matters(problem.field, row.book)) refuse(row.line, problem.reason);
        if (problem_count_ > before) return;
        const Book& book = row.book;
        if (book.id == ItemId{} && book.isbn.empty())
            return refuse(row.line, "the ISBN or the id is missing");
        if (!gives(row, "stock") && !has_default_)
            return refuse(row.line, "the quantity is missing; --columns=stock=NAME names its column, and "
                                    "--defaults=stock=1 counts each row as one copy");
        auto known = std::ranges::find_if(lines_, [&](const StockLine& line) {
            return line.item == book.id && line.isbn == book.isbn && line.variant == book.variant;
        });
        if (known == lines_.end()) {
            if (std::ssize(lines_) == ChangeStock::changes_max)
                throw CommandFailed("it has more than " + std::to_string(ChangeStock::changes_max) +
                                    " different books, and only so many can change together; nothing was "
                                    "changed. Split the file before line " +
                                    std::to_string(row.line));
            known = lines_.insert(known, {row.line, book.id, book.isbn, book.variant, 0, book.title});
        }
        known->copies = std::min(known->copies + book.stock, shop::amount_max + 1); // the shop refuses that
    }

    const std::vector<StockLine>& lines() const { return lines_; }

    std::vector<std::string> isbns() const {
        std::set<std::string> all;
        for (const StockLine& line : lines_)
            if (!line.isbn.empty()) all.insert(line.isbn);
        return {all.begin(), all.end()};
    }

    /// One change for each book, with the sum of its rows. `books`: those with isbns(). Throws CommandFailed
    /// if any row has a problem.
    std::vector<StockChange> changes(const std::vector<Book>& books, StockMember member) {
        std::vector<StockChange> all;
        for (const StockLine& line : lines_) {
            const ItemId item = line.isbn.empty() ? line.item : item_of(line, books);
            auto change = std::ranges::find(all, item, &StockChange::item);
            if (change == all.end()) change = all.insert(change, {.item = item});
            (*change).*member = ((*change).*member).value_or(0) + line.copies;
        }
        if (problem_count_ > problems_.size())
            problems_.push_back("and " + std::to_string(problem_count_ - problems_.size()) + " more");
        if (!problems_.empty())
            throw CommandFailed("nothing was changed, because of these rows:\n" +
                                boost::join(problems_, "\n"));
        if (all.empty()) throw CommandFailed("there is no book in it");
        return all;
    }

private:
    static constexpr std::size_t problems_max = 100;

    /// A delivery note also has prices and titles, which are not used, and it may repeat a valid id.
    static bool matters(const std::string& field, const Book& book) {
        if (field == "id") return book.id == ItemId{};
        return field.empty() || field == "isbn" || field == "variant" || field == "stock";
    }

    void refuse(std::uint64_t line, const std::string& reason) {
        if (++problem_count_ <= problems_max)
            problems_.push_back("line " + std::to_string(line) + ": " + printable(reason));
    }

    /// A supplier's own numbers can look like ids, so an id has to agree with the ISBN.
    ItemId item_of(const StockLine& line, const std::vector<Book>& books) {
        std::vector<Book> with_isbn, matching;
        std::ranges::copy_if(books, std::back_inserter(with_isbn),
                             [&](const Book& book) { return book.isbn == line.isbn; });
        std::ranges::copy_if(with_isbn, std::back_inserter(matching),
                             [&](const Book& book) { return line.item == ItemId{} || book.id == line.item; });
        if (const auto chosen = choose_variant(matching, line.variant)) return *chosen;
        if (with_isbn.empty())
            refuse(line.line, "no book has the ISBN " + line.isbn + "; `import` adds books");
        else
            refuse(line.line,
                   "the ISBN " + line.isbn + " belongs to " + list_variants(with_isbn) +
                       (matching.empty() || !line.variant.empty() ? ", but the row has another id or variant"
                                                                  : "; give the variant or the id"));
        return {};
    }

    std::vector<StockLine> lines_;
    std::vector<std::string> problems_; ///< the first ones
    std::uint64_t problem_count_ = 0;
    bool has_default_ = false;
};

/// Without an ISBN, only the title can tell that an id is another system's.
awaitable<void> warn_of_foreign_ids(Context& context, const StockFile& file) {
    for (const StockLine& line : file.lines()) {
        if (!line.isbn.empty() || line.title.empty()) continue;
        auto request = request_to(http::Verb::get, "/v1/books/" + decimal(line.item));
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        if (response.status != 200) continue; // the change will be refused
        const std::string title = parse<Book>(response).title;
        if (base::lower_ascii(title) == base::lower_ascii(line.title)) continue;
        context.warn(printable("line " + std::to_string(line.line) + ": item " + decimal(line.item) +
                               " is \"" + title + "\", not \"" + line.title +
                               "\"; if the id is another system's, correct the stock of that item"));
    }
}

awaitable<std::vector<StockChange>> read_stock_file(Context& context, std::string name, StockMember member) {
    shop::CatalogFileOptions wanted = file_options(context.options);
    wanted.partial = wanted.lists_quantities = true;
    StockFile file(wanted.defaults.contains("stock"));
    try {
        shop::CatalogFile rows = open_rows(open_input(name), std::move(wanted));
        while (const auto row = rows.next()) {
            file.add(*row);
            co_await check_interruption(context);
        }
        for (const std::string& note : rows.notes())
            context.err << printable(note) << "\n";
        if (!rows.ignored_columns().empty())
            context.err << "ignored columns: " << printable(boost::join(rows.ignored_columns(), ", "))
                        << "\n";
        const std::vector<Book> books = co_await find_by_isbn(context.shop, file.isbns());
        co_await warn_of_foreign_ids(context, file);
        co_await check_interruption(context);
        co_return file.changes(books, member);
    } catch (const shop::CatalogFileError& e) {
        throw CommandFailed(name + ": " + e.what());
    } catch (const CommandFailed& e) {
        throw CommandFailed(name + ": " + e.what());
    }
}

/// POST /v1/stock-changes. Throws CommandFailed unless the status is 2xx; OutcomeUnknown ends with `advice`.
awaitable<http::Response> send_stock_changes(Context& context, ChangeStock change, std::string key,
                                             std::string advice) {
    auto request = request_to(http::Verb::post, "/v1/stock-changes", record::to_json(change));
    request.headers.emplace_back("Idempotency-Key", std::move(key));
    try {
        http::Response response = co_await send_to_upgraded(context.shop, std::move(request));
        require_success(response);
        co_return response;
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(e.what() + advice);
    }
}

ChangeStock change_with_reason(const Options& options, StockMember member) {
    ChangeStock change;
    change.reason = options.setting("reason").value_or(member == &StockChange::delta ? "delivery" : "count");
    return change;
}

awaitable<int> change_stock_by_file(Context& context, std::string name, StockMember member) {
    const std::string key = purchase_key(context);
    ChangeStock change = change_with_reason(context.options, member);
    change.changes = co_await read_stock_file(context, std::move(name), member);
    std::uint64_t copies = 0;
    for (const StockChange& one : change.changes)
        copies += static_cast<std::uint64_t>((one.*member).value_or(0));
    const int decimals = co_await shown_decimals(context);
    std::string advice = "; repeat it with --key=" + key + " to learn the outcome: it will not count twice";
    const http::Response response =
        co_await send_stock_changes(context, std::move(change), key, std::move(advice));
    if (context.json()) {
        context.out << response.body << "\n";
        co_return 0;
    }
    const std::vector<Book> books = parse<Page>(response).books;
    context.out << show_books(books, decimals, context.style) << quantity_of(copies, "copy", "copies")
                << " of " << quantity_of(books.size(), "book", "books")
                << (member == &StockChange::delta ? " added\n" : " counted\n");
    co_return 0;
}

awaitable<int> change_stock_of_book(Context& context, StockMember member) {
    const Options& options = context.options;
    const bool is_delta = member == &StockChange::delta;
    const std::int64_t copies = parse_integer(is_delta ? "delta" : "copies", options.arguments[1],
                                              is_delta ? -shop::amount_max : 0, shop::amount_max);
    const ItemId item = co_await find_item(context.shop, options.arguments[0]);
    const int decimals = co_await shown_decimals(context);
    http::Response response;
    if (is_delta && !options.has("reason")) { // works at every feature level
        response = co_await change_book(context, item, "delta", copies);
    } else {
        ChangeStock change = change_with_reason(options, member);
        change.changes.push_back({.item = item});
        change.changes.back().*member = copies;
        std::string advice = "; it may have been done: see `bookstorectl journal --item=" + decimal(item) +
                             "` before trying again";
        response =
            co_await send_stock_changes(context, std::move(change), context.random.uuid(), std::move(advice));
        const std::vector<Book> books = parse<Page>(response).books;
        if (books.size() != 1) fail_shape("it has not one book");
        response.body = record::to_json(books.front());
    }
    print_book(context, response, decimals);
    co_return 0;
}

awaitable<int> change_stock(Context& context, StockMember member) {
    const Options& options = context.options;
    const auto file = options.setting("file");
    if (file && !options.arguments.empty())
        throw UsageError("'" + options.arguments.front() + "': allowed is either a book or --file");
    if (file) co_return co_await change_stock_by_file(context, *file, member);
    if (options.arguments.size() < 2)
        throw UsageError(options.command + ": an argument is missing; usage: bookstorectl " +
                         options.command + " " + std::string(options.definition->synopsis));
    for (const std::string name : {"columns", "defaults", "encoding"})
        if (options.has(name)) throw UsageError("--" + name + ": allowed only with --file");
    co_return co_await change_stock_of_book(context, member);
}

constexpr CommandOption stock_options[] = {
    {"file", "FILE", "Books and quantities, as CSV, xlsx or JSON; - is the\nstandard input."},
    {"reason", "TEXT", "For the journal, e.g. the number of the delivery note."},
    {"key", "K", "With --file: the same key again changes nothing more."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g.\nisbn=EAN,stock=Menge."},
    {"defaults", "stock=N", "The quantity of rows that have none."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
};

} // namespace

const Command restock_command{
    .name = "restock",
    .synopsis = "ITEM DELTA | --file=F",
    .summary = "Books a delivery, or takes copies away.",
    .details =
        "ITEM is the book's number or its ISBN. DELTA is a whole number: 10 adds ten copies, -2 takes two\n"
        "away, if there are two.\n"
        "\n"
        "The file has a line of column names, and rows with an ISBN or an id, and a quantity. Rows about "
        "one\n"
        "book add up. All rows are booked, or none; a file with more than 500 different books is refused. "
        "If\n"
        "the outcome cannot be established, the command prints its key: repeating the command with it is\n"
        "always safe. Needs the admin credential when the shop has one.\n",
    .options = stock_options,
    .arguments_max = 2,
    .run = [](Context& context) { return change_stock(context, &StockChange::delta); },
};

const Command count_command{
    .name = "count",
    .synopsis = "ITEM COPIES | --file=F",
    .summary = "Sets the stock to the copies that were counted.",
    .details =
        "ITEM is the book's number or its ISBN. The journal shows the difference from the stock.\n"
        "\n"
        "The file is that of `restock --file`: rows about one book add up, all rows count or none, and\n"
        "it has at most 500 different books. Books that it does not name keep their stock. Needs the\n"
        "admin credential when the shop has one.\n",
    .options = stock_options,
    .arguments_max = 2,
    .run = [](Context& context) { return change_stock(context, &StockChange::counted); },
};

} // namespace bookstore::ctl
