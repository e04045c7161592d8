#include <algorithm>
#include <chrono>
#include <cmath>
#include <filesystem>
#include <limits>
#include <map>
#include <set>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

#include <bookstore/base/money.hpp>
#include <bookstore/import/catalog_file.hpp>

#include "ctl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using shop::BookRow;
using shop::CatalogFile;
using shop::RowProblem;

constexpr std::int64_t any = std::numeric_limits<std::int64_t>::max();

/// The outcome of each row.
struct Counters {
    static constexpr std::size_t problems_max = 1'000;

    std::uint64_t added = 0;
    std::uint64_t present = 0; ///< in the shop already, with the same id, title and topic
    std::uint64_t refused = 0;
    std::vector<RowProblem> problems;
    std::uint64_t problems_not_shown = 0;

    std::uint64_t rows() const { return added + present + refused; }

    void refuse(std::vector<RowProblem> reasons) {
        ++refused;
        for (RowProblem& reason : reasons) {
            if (problems.size() < problems_max)
                problems.push_back(std::move(reason));
            else
                ++problems_not_shown;
        }
    }
};

/// Sends the books of a file, several at a time. Loop thread only. References outlive it.
class Importer {
public:
    /// Skips the first `skip` rows.
    Importer(CatalogFile& rows, std::uint64_t skip) : rows_(rows), skip_(skip) {}

    /// Sends rows until none is left or stop() is called. Runs in several tasks at a time. Counts refused
    /// rows and goes on; throws CommandFailed and CatalogFileError for problems that every row would have.
    awaitable<void> run(ShopClient client) {
        try {
            while (auto row = next_row()) {
                const std::uint64_t number = row->number;
                co_await add(client, std::move(*row));
                pending_.erase(number);
            }
        } catch (...) {
            stopped_ = true; // the other tasks finish their rows
            throw;
        }
    }

    void stop() { stopped_ = true; }

    const Counters& counters() const { return counters_; }

    /// Number of rows, from the beginning of the file, that are all in the shop.
    std::uint64_t done() const {
        return std::min(pending_.empty() ? last_read_ : *pending_.begin() - 1, first_refused_ - 1);
    }

private:
    std::optional<BookRow> next_row() {
        while (!stopped_) {
            auto row = rows_.next();
            if (!row) return std::nullopt;
            last_read_ = row->number;
            if (row->number <= skip_) continue;
            if (row->problems.empty()) {
                pending_.insert(row->number);
                return row;
            }
            refuse(*row, std::move(row->problems));
        }
        return std::nullopt;
    }

    void refuse(const BookRow& row, std::vector<RowProblem> reasons) {
        first_refused_ = std::min(first_refused_, row.number);
        counters_.refuse(std::move(reasons));
    }

    /// Can be repeated, because each book has an id. There is no Idempotency-Key: the shop remembers only
    /// some hundred thousand of these.
    awaitable<void> add(ShopClient& client, BookRow row) {
        constexpr int created = 201, unauthorized = 401, forbidden = 403, conflict = 409, server_error = 500;
        const shop::Book& book = row.book;
        http::ClientRequest request;
        request.verb = http::Verb::post;
        request.target = "/v1/books";
        request.body = boost::json::serialize(new_book_json(book));
        const http::Response response = co_await client.send(std::move(request), Repeat::always);
        const int status = response.status;
        if (status == created) {
            ++counters_.added;
            co_return;
        }
        if (status == unauthorized || status == forbidden || status >= server_error)
            require_success(response);
        std::string reason = problem_text(response);
        if (status == conflict) {
            const bool present = co_await is_present(client, book);
            if (present) {
                ++counters_.present;
                co_return;
            }
            reason = "the shop has another book with the id " + decimal(book.id);
        }
        std::vector<RowProblem> reasons;
        reasons.push_back({row.line, status == conflict ? "id" : "", std::move(reason)});
        refuse(row, std::move(reasons));
    }

    static awaitable<bool> is_present(ShopClient& client, const shop::Book& book) {
        const http::Response response = co_await fetch(client, "/v1/books/" + decimal(book.id));
        const Book found = parse<Book>(response);
        co_return found.title == book.title&& found.topic == book.topic;
    }

    CatalogFile& rows_;
    std::uint64_t skip_;
    Counters counters_;
    std::set<std::uint64_t>
        pending_; ///< numbers of rows that were read and have no outcome yet, or have failed
    std::uint64_t last_read_ = 0;
    std::uint64_t first_refused_ = std::numeric_limits<std::uint64_t>::max();
    bool stopped_ = false;
};

/// "title=Titel,stock=Bestand"
std::map<std::string, std::string> parse_pairs(const Options& options, const std::string& name) {
    std::map<std::string, std::string> pairs;
    const auto given = options.setting(name);
    if (!given) return pairs;
    std::vector<std::string> parts;
    boost::split(parts, *given, boost::is_any_of(","));
    for (const std::string& part : parts) {
        const std::size_t equals = part.find('=');
        if (equals == std::string::npos ||
            !pairs.emplace(part.substr(0, equals), part.substr(equals + 1)).second)
            throw UsageError("--" + name + "=" + *given +
                             ": allowed is FIELD=TEXT[,FIELD=TEXT]..., each field once");
    }
    return pairs;
}

/// The decimals of the prices in a file.
struct Decimals {
    int number = 2;
    std::string unknown; ///< why the shop could not be asked; `number` is then a guess
};

awaitable<Decimals> find_decimals(Context& context) {
    Decimals decimals;
    if (auto currency = context.options.setting("currency")) {
        boost::to_upper(*currency, std::locale::classic());
        if (!context.options.has("dry-run") || !base::is_currency(*currency))
            throw UsageError("--currency=" + *currency +
                             ": allowed is a code of ISO 4217, e.g. JPY, with --dry-run");
        decimals.number = base::decimals_of(*currency);
        co_return decimals;
    }
    try {
        decimals.number = co_await fetch_decimals(context.shop);
    } catch (const CommandFailed& e) {
        decimals.unknown = e.what();
    }
    co_return decimals;
}

CatalogFile open_rows(const Options& options, int decimals) {
    const std::string& file = options.arguments.front();
    shop::CatalogFileOptions wanted;
    wanted.decimals = decimals;
    wanted.encoding = options.setting("encoding").value_or("");
    wanted.columns = parse_pairs(options, "columns");
    wanted.defaults = parse_pairs(options, "defaults");
    if (options.has("first-id"))
        wanted.first_id = static_cast<std::uint64_t>(options.number("first-id", 0, 1, any / 2));
    try {
        return {shop::open_file(file == "-" ? "/dev/stdin" : file), std::move(wanted)};
    } catch (const std::invalid_argument& e) {
        throw UsageError(e.what());
    }
}

/// Clients with consecutive numbers prefer different frontends.
ShopClient make_client(Context& context, std::size_t number) {
    auto endpoints = context.options.endpoints;
    std::ranges::rotate(endpoints,
                        endpoints.begin() + static_cast<std::ptrdiff_t>(number % endpoints.size()));
    return ShopClient(context.http, context.scheduler, std::move(endpoints), context.options.timeout,
                      context.options.admin_secret);
}

std::string progress_bar(double share) {
    constexpr int width = 30;
    const int full = static_cast<int>(std::lround(share * width));
    return "[" + std::string(static_cast<std::size_t>(full), '#') +
           std::string(static_cast<std::size_t>(width - full), '.') + "] " +
           std::to_string(std::lround(share * 100)) + " %";
}

/// Shows the progress until all tasks have ended or the user interrupts them.
awaitable<void> watch(Context& context, Importer& importer, const CatalogFile& rows, const TaskGroup& tasks) {
    std::error_code no_size; // of a pipe, for example
    const auto bytes = std::filesystem::file_size(context.options.arguments.front(), no_size);
    const auto start = context.scheduler.now();
    while (!tasks.idle()) {
        const bool interrupted = co_await context.interruption.sleep(base::milliseconds(200));
        if (interrupted) {
            importer.stop();
            co_return;
        }
        if (!context.live()) continue;
        const auto seconds = std::chrono::duration<double>(context.scheduler.now() - start).count();
        const double share =
            no_size || bytes == 0 ? 0 : static_cast<double>(rows.bytes_read()) / static_cast<double>(bytes);
        const std::uint64_t done = importer.counters().rows();
        context.out << "\r" << progress_bar(std::min(share, 1.0)) << "  " << done << " books, "
                    << std::lround(static_cast<double>(done) / seconds) << " a second\x1b[K" << std::flush;
    }
}

std::string counted(std::uint64_t number, const char* one, const char* many) {
    return std::to_string(number) + " " + (number == 1 ? one : many);
}

/// Prints the problems, and `result` as JSON or `summary` as text.
void report(Context& context, Counters counters, const CatalogFile& rows, boost::json::object result,
            const std::string& summary) {
    std::ranges::stable_sort(counters.problems, {}, &RowProblem::line);
    if (context.json()) {
        boost::json::array problems;
        for (const RowProblem& problem : counters.problems)
            problems.push_back(boost::json::object{
                {"line", problem.line}, {"field", problem.field}, {"reason", problem.reason}});
        result["refused"] = counters.refused;
        result["problems"] = std::move(problems);
        result["ignored_columns"] = boost::json::value_from(rows.ignored_columns());
        context.out << boost::json::serialize(result) << "\n";
        return;
    }
    if (context.interactive) context.out << "\r\x1b[K";
    for (const RowProblem& problem : counters.problems)
        context.out << printable(to_string(problem)) << "\n";
    if (counters.problems_not_shown > 0)
        context.out << "and " << counted(counters.problems_not_shown, "more problem", "more problems")
                    << "\n";
    std::string ignored;
    for (const std::string& column : rows.ignored_columns())
        ignored += (ignored.empty() ? "" : ", ") + printable(column);
    if (!ignored.empty()) context.out << "ignored columns: " << ignored << "\n";
    context.out << summary;
    if (counters.refused > 0) context.out << ", " << counted(counters.refused, "row", "rows") << " refused";
    context.out << "\n" << std::flush;
}

int check_only(Context& context, CatalogFile& rows, const Decimals& decimals) {
    constexpr std::size_t shown_max = 5;
    Counters counters;
    std::uint64_t valid = 0;
    std::vector<Book> shown;
    boost::json::array first_books;
    while (auto row = rows.next()) {
        if (!row->problems.empty()) {
            counters.refuse(std::move(row->problems));
        } else if (++valid <= shown_max) {
            shown.push_back(row->book);
            first_books.push_back(new_book_json(row->book));
        }
    }
    if (valid + counters.refused == 0) throw CommandFailed("there is no book in it");
    const bool all_valid = counters.refused == 0;
    std::string summary = shown.empty() ? "" : show_books(shown, decimals.number, context.style);
    if (!decimals.unknown.empty())
        summary += "no shop has named its currency, so prices have two decimals; see --currency\n";
    report(context, std::move(counters), rows,
           {{"books", valid}, {"decimals", decimals.number}, {"first_books", std::move(first_books)}},
           summary + counted(valid, "book", "books") + " could be added; nothing was sent");
    return all_valid ? 0 : 1;
}

awaitable<int> send_books(Context& context, CatalogFile& rows, std::uint64_t skip, std::size_t clients) {
    Importer importer(rows, skip);
    TaskGroup tasks(co_await boost::asio::this_coro::executor);
    for (std::size_t i = 0; i < clients; ++i) {
        const auto task = [&context, &importer, i] { return importer.run(make_client(context, i)); };
        tasks.start(task);
    }
    co_await watch(context, importer, rows, tasks);
    std::string failure = context.interruption.happened() ? "interrupted" : "";
    try {
        co_await tasks.wait();
    } catch (const std::exception& e) {
        failure = e.what();
    }
    const Counters& counters = importer.counters();
    std::string summary = counted(counters.added, "book", "books") + " added";
    if (counters.present > 0) summary += ", " + counted(counters.present, "was", "were") + " there already";
    report(context, counters, rows,
           {{"added", counters.added}, {"there_already", counters.present}, {"done", importer.done()}},
           summary);
    if (!failure.empty())
        throw CommandFailed(failure +
                            "; to continue from there, add --skip=" + std::to_string(importer.done()));
    if (counters.rows() == 0 && skip == 0) throw CommandFailed("there is no book in it");
    if (counters.refused > 0)
        throw CommandFailed("some rows were refused; correct them and import the file again, which adds only "
                            "missing books");
    co_return 0;
}

awaitable<int> import_books(Context& context) {
    const auto clients = static_cast<std::size_t>(context.options.number("clients", 64, 1, 256));
    const auto skip = static_cast<std::uint64_t>(context.options.number("skip", 0, 0, any));
    const std::string file = context.options.arguments.front() + ": ";
    try {
        const Decimals decimals = co_await find_decimals(context);
        CatalogFile rows = open_rows(context.options, decimals.number);
        if (context.options.has("dry-run")) co_return check_only(context, rows, decimals);
        if (!decimals.unknown.empty())
            throw CommandFailed(rows.next() ? decimals.unknown : "there is no book in it");
        co_return co_await send_books(context, rows, skip, clients);
    } catch (const shop::CatalogFileError& e) {
        throw CommandFailed(file + e.what());
    } catch (const CommandFailed& e) {
        throw CommandFailed(file + e.what());
    }
}

constexpr CommandOption import_options[] = {
    {"dry-run", "", "Only checks the file, and shows its first books."},
    {"currency", "CODE", "For --dry-run without a shop, e.g. JPY."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g.\ntitle=Titel,stock=Bestand."},
    {"defaults", "FIELD=TEXT,...", "Values for empty fields, e.g.\ntopic=books,price=9.90,stock=1."},
    {"first-id", "N", "Numbers books without an id: N, N + 1 and so on."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
    {"skip", "N", "Begins after the first N books."},
    {"clients", "N", "Sends N books at a time: 64."},
};

} // namespace

const Command import_command{
    .name = "import",
    .synopsis = "FILE",
    .summary = "Adds the books in a file.",
    .details =
        "FILE is CSV, as spreadsheets and tills write it, or JSON, an object for each book; - is the\n"
        "standard input. Columns are id, title, topic, stock, and price (12.50 or 12,50) or cost (1250, in\n"
        "the smallest unit). A price has the decimals of the shop's currency: 1500 is 1,500 yen. Other\n"
        "columns are ignored, and listed.\n"
        "\n"
        "Rows that cannot be added are listed with line and reason, at most 1,000 problems of them; all\n"
        "others are added. Importing a file again adds missing books and changes nothing else: a book that\n"
        "the shop has, by id, title and topic, keeps its price and stock. After an interruption, --skip\n"
        "saves the time of asking for those. Needs the admin credential when the shop has one.\n"
        "\n"
        "Exit status: 0 all books are in the shop; 1 some are not; 2 bad usage.\n",
    .options = import_options,
    .arguments_min = 1,
    .arguments_max = 1,
    .run = &import_books,
};

} // namespace bookstore::ctl
