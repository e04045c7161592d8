#include <algorithm>
#include <span>
#include <utility>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/base/money.hpp>

#include "ctl/shop/book_file.hpp"
#include "ctl/shop/books.hpp"
#include "ctl/shop/import_report.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using shop::BookRow;
using shop::CatalogFile;
using shop::ImportBooks;
using ImportKind = ImportReport::Kind;

/// Reading so many rows takes some milliseconds.
constexpr std::uint64_t rows_between_signals = 250;

bool takes_values(const Options& options) {
    return options.has("update") || options.has("update-stock");
}

Progress progress_of(Context& context) {
    return {context.live() ? context.out : context.err, context.live(), context.scheduler.now()};
}

/// Sends the rows of a file in batches. Only one batch is under way, so new books get their ids in the order
/// of the file. References outlive it.
class Importer {
public:
    /// Throws UsageError.
    Importer(Context& context, ImportReport& report)
        : context_(context),
          report_(report),
          skip_(static_cast<std::uint64_t>(context.options.number("skip", 0, 0, INT64_MAX))),
          batch_books_(static_cast<std::size_t>(
              context.options.number("clients", ImportBooks::books_max, 1, ImportBooks::books_max))) {}

    /// `total`: the number of rows. Counts refused rows and goes on; throws CommandFailed and
    /// CatalogFileError for problems that every row would have.
    awaitable<void> run(CatalogFile& rows, std::uint64_t total) {
        Progress progress = progress_of(context_);
        opening_ = R"({"defaults":)" + record::to_json(rows.defaults()) + R"(,"update":)" +
                   record::to_json(takes_values(context_.options)) + R"(,"update_stock":)" +
                   record::to_json(context_.options.has("update-stock")) + R"(,"books":[)";
        report_.answered = std::min(skip_, total);
        while (auto row = rows.next()) {
            const std::uint64_t number = row->number;
            if (number <= skip_ && row->problems.empty()) repeated_.is_repeated(*row); // remembers it
            if (number > skip_) co_await take(std::move(*row));
            if (number % std::min<std::uint64_t>(rows_between_signals, batch_books_) != 0) continue;
            progress.show(context_.scheduler.now(), "rows", number, total);
            co_await check_interruption(context_);
        }
        co_await flush();
        report_.answered = total;
        if (repeated_.overflowed())
            context_.warn(
                "the file is too long to find all repeated rows; the shop decides about the others");
    }

private:
    struct Waiting {
        BookRow row;
        std::string json;
    };

    bool is_dry() const { return report_.kind != ImportKind::import; }

    awaitable<void> take(BookRow row) {
        if (!row.problems.empty()) {
            report_.refuse(row, row.problems);
            co_return;
        }
        if (++report_.valid <= ImportReport::books_max) report_.first_valid.push_back(row.book);
        // The first row about a book counts. With --update, a later one would overwrite it.
        if (repeated_.is_repeated(row)) {
            ++report_.repeated;
            refuse(row, "",
                   std::string("repeats the book of an earlier row; if it is another book, give it ") +
                       (row.book.isbn.empty() ? "an id, an ISBN, authors or a variant" : "a variant"));
            co_return;
        }
        std::string json = record::to_json(shop::to_patch(row));
        if (opening_.size() + batch_bytes_ + json.size() + 2 > ImportBooks::json_bytes_max) co_await flush();
        batch_bytes_ += json.size() + 1;
        batch_.push_back({std::move(row), std::move(json)});
        if (batch_.size() == batch_books_) co_await flush();
    }

    awaitable<void> flush() {
        if (batch_.empty()) co_return;
        if (report_.kind != ImportKind::check) co_await send(batch_);
        if (report_.kind == ImportKind::check) // send() may have found that the shop gives no preview
            for (const Waiting& one : batch_)
                count_new(one.row);
        report_.answered = batch_.back().row.number;
        batch_.clear();
        batch_bytes_ = 0;
    }

    http::ClientRequest request_for(std::span<const Waiting> batch) {
        auto request =
            request_to(http::Verb::post, is_dry() ? "/v1/book-batches?dry_run=true" : "/v1/book-batches");
        if (!is_dry()) request.headers.emplace_back("Idempotency-Key", context_.random.uuid());
        request.body = opening_;
        for (const Waiting& one : batch)
            (request.body += one.json) += ',';
        request.body.back() = ']';
        request.body += '}';
        return request;
    }

    /// Returns nothing when a dry run has to go on without the shop.
    awaitable<std::optional<http::Response>> post(std::span<const Waiting> batch) {
        std::string refusal;
        try {
            http::Response response = co_await send_to_upgraded(context_.shop, request_for(batch));
            if (!is_dry() || has_answers_ || (response.status != 401 && response.status != 403))
                co_return response;
            refusal = "it needs the credential that --admin-secret-file names";
        } catch (const NotUpgraded& e) {
            if (!is_dry() || has_answers_) throw;
            refusal = e.what();
        }
        context_.warn("the shop gives no preview, so each book counts as new: " + refusal);
        report_.kind = ImportKind::check;
        co_return std::nullopt;
    }

    awaitable<void> send(std::span<const Waiting> batch) {
        const auto response = co_await post(batch);
        if (!response) co_return;
        // One book can make the whole batch invalid, and a proxy can have a lower limit than the shop.
        if (response->status == 400 || response->status == 413) {
            if (batch.size() == 1) {
                refuse(batch.front().row, "", problem_text(*response));
            } else {
                co_await send(batch.first(batch.size() / 2));
                co_await check_interruption(context_);
                co_await send(batch.subspan(batch.size() / 2));
            }
            co_return;
        }
        require_success(*response);
        has_answers_ = true;
        const auto results = parse<shop::Imported>(*response).results;
        if (results.size() != batch.size()) fail_shape("it has not one result for each book");
        for (std::size_t i = 0; i < batch.size(); ++i)
            co_await count(batch[i].row, results[i]);
    }

    awaitable<void> count(const BookRow& row, const shop::ImportResult& result) {
        namespace is = shop::import_result;
        const bool taken = result.result == is::updated;
        if (result.result == is::added) {
            count_new(row);
        } else if (result.result == is::same) {
            ++report_.same;
        } else if (!taken && result.result != is::differs) {
            refuse(row, gives(row, "id") && result.item == row.book.id ? "id" : "", result.problem);
        } else {
            (taken ? report_.updated : report_.kept).add(result.changed);
            const bool shop_has_old_values = !taken || is_dry();
            if (!shop_has_old_values || report_.differences.size() == ImportReport::differences_max)
                co_return;
            const http::Response old = co_await fetch(context_.shop, "/v1/books/" + decimal(result.item));
            report_.differences.push_back({row.line, parse<Book>(old), row.book, result.changed, taken});
        }
    }

    void count_new(const BookRow& row) {
        if (++report_.added <= ImportReport::books_max) report_.first_added.push_back(row.book);
    }

    void refuse(const BookRow& row, std::string field, std::string reason) {
        if (reason.starts_with("the shop has another book"))
            reason += "; --columns=id= ignores the file's ids";
        // With --update the reader cannot know which books are new, so the shop asks for these values.
        if (reason.ends_with("needs a topic")) reason += "; --defaults=topic=books gives it one";
        if (reason.ends_with("needs a price")) reason += "; --defaults=price=AMOUNT gives it one";
        report_.refuse(row, {{row.line, std::move(field), std::move(reason)}});
    }

    Context& context_;
    ImportReport& report_;
    std::uint64_t skip_;
    std::size_t batch_books_;
    std::string opening_; ///< of each request's body, up to its first book
    std::vector<Waiting> batch_;
    std::size_t batch_bytes_ = 0;
    RepeatedRows repeated_;
    bool has_answers_ = false;
};

/// Sets the currency and its decimals. Returns why the shop could not be asked; the decimals are then a
/// guess.
awaitable<std::string> find_currency(Context& context, shop::CatalogFileOptions& into) {
    if (const auto given = context.options.setting("currency")) {
        into.currency = boost::to_upper_copy(*given, std::locale::classic());
        if (!context.options.has("dry-run") || !base::is_currency(into.currency))
            throw UsageError("--currency=" + into.currency +
                             ": allowed is a code of ISO 4217, e.g. JPY, with --dry-run");
        into.decimals = base::decimals_of(into.currency);
        co_return std::string();
    }
    try {
        into.decimals = co_await fetch_decimals(context.shop);
        auto request = request_to(http::Verb::get, "/v1/shop");
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        if (response.status == 200) into.currency = parse<roles::json::Shop>(response).currency;
    } catch (const CommandFailed& e) {
        co_return std::string(e.what());
    }
    co_return std::string();
}

/// The result of reading a file to its end.
struct FileSurvey {
    std::uint64_t rows = 0;
    std::uint64_t highest_id = 0;
};

awaitable<FileSurvey> survey(Context& context, CatalogFile rows, ImportReport& report) {
    Progress progress = progress_of(context);
    FileSurvey found;
    while (const auto row = rows.next()) {
        found.highest_id = std::max(found.highest_id, number(row->book.id));
        if (++found.rows % rows_between_signals != 0) continue;
        progress.show(context.scheduler.now(), "rows read", found.rows);
        co_await check_interruption(context);
    }
    co_await check_interruption(context); // Ctrl-C also ends the writer of a pipe, which cuts the file short
    if (found.rows == 0) throw CommandFailed("there is no book in it");
    report.notes = rows.notes();
    report.ignored_columns = rows.ignored_columns();
    co_return found;
}

awaitable<int> import_file(Context& context) {
    const Options& options = context.options;
    const bool dry = options.has("dry-run");
    ImportReport report;
    Importer importer(context, report);
    shop::CatalogFileOptions wanted = file_options(options);
    wanted.partial = takes_values(options);
    wanted.today = base::to_iso8601(context.scheduler.wall_now()).substr(0, 10);
    const std::string no_shop = co_await find_currency(context, wanted);
    report.decimals = wanted.decimals;
    if (dry)
        report.kind = no_shop.empty() && !options.has("currency") ? ImportKind::preview : ImportKind::check;

    RepeatableInput input(options.arguments.front());
    CatalogFile first_reading = open_rows(input.open(), wanted);
    if (!dry && !no_shop.empty())
        throw CommandFailed(first_reading.next() ? no_shop : "there is no book in it");
    const FileSurvey file = co_await survey(context, std::move(first_reading), report);
    if (!no_shop.empty())
        report.notes.emplace_back(
            "no shop has named its currency, so prices have two decimals; see --currency");
    if (!context.json())
        for (const std::string& note : report.notes)
            context.out << printable(note) << std::endl;
    // A row without an id must not take the id of a later row.
    if (!wanted.first_id && file.highest_id > 0 && file.highest_id < shop::item_number_max / 2)
        wanted.first_id = file.highest_id + 1;

    CatalogFile rows = open_rows(input.open(), wanted);
    std::string failure;
    try {
        co_await importer.run(rows, file.rows);
    } catch (const std::exception& e) {
        if (dry) throw;
        failure = e.what();
    }
    context.out << (context.json() ? boost::json::serialize(report.json()) + "\n"
                                   : report.text(context.style))
                << std::flush;
    if (!failure.empty() && report.done() > 0)
        failure += "; to continue from there, add --skip=" + std::to_string(report.done());
    if (!failure.empty()) throw CommandFailed(failure);
    if (report.refused > 0 && !dry)
        throw CommandFailed("some rows were refused; correct them and import the file again, which adds only "
                            "missing books");
    co_return report.refused > 0 ? 1 : 0;
}

awaitable<int> import_books(Context& context) {
    const std::string file = context.options.arguments.front() + ": ";
    try {
        co_return co_await import_file(context);
    } catch (const shop::CatalogFileError& e) {
        const std::string problem = e.what();
        const bool lacks_values = !e.missing.empty() || problem.find("is named title;") != std::string::npos;
        throw CommandFailed(file + problem +
                            (lacks_values ? ". For a list of changes to known books, add --update" : ""));
    } catch (const CommandFailed& e) {
        throw CommandFailed(file + e.what());
    }
}

constexpr CommandOption import_options[] = {
    {"dry-run", "", "Only shows what would change."},
    {"update", "", "Known books take the file's prices and details."},
    {"update-stock", "", "As --update, and they also take the file's stock."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g.\ntitle=Titel,stock=Bestand."},
    {"defaults", "FIELD=TEXT,...", "Values that new books lack, e.g.\ntopic=books,price=9.90,stock=1."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
    {"first-id", "N", "Numbers new books without an id: N, N + 1 and so on."},
    {"currency", "CODE", "For --dry-run without a shop, e.g. JPY."},
    {"skip", "N", "Begins after the first N books."},
    {"clients", "N", "Sends N books at a time: 500."},
};

} // namespace

const Command import_command{
    .name = "import",
    .synopsis = "FILE [--update]",
    .summary = "Adds the books in a file, or updates them.",
    .details =
        "FILE is CSV, xlsx, JSON or ONIX; - is the standard input. Usual names of columns and the exports\n"
        "of Shopify, WooCommerce, Square and Goodreads need no options. A new book needs a title, a topic\n"
        "and a price. A file that cannot be read to its end imports nothing. Rows that cannot be imported\n"
        "are listed with line and reason, at most 1,000 problems of them; all others are imported.\n"
        "\n"
        "The shop recognises a book by its id, else by ISBN and variant, else by title, authors and "
        "variant,\n"
        "so a second import adds only missing books. Known books keep their values, and the command names\n"
        "those that differ. With --update they take the file's, and a list of ISBNs and prices is enough.\n"
        "Empty cells change nothing. Needs the admin credential when the shop has one.\n"
        "\n"
        "Exit status: 0 all books are in the shop; 1 some are not; 2 bad usage.\n",
    .options = import_options,
    .arguments_min = 1,
    .run = &import_books,
};

} // namespace bookstore::ctl
