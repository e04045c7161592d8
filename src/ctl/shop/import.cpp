#include <algorithm>
#include <deque>
#include <span>
#include <utility>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/serialize.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include <bookstore/base/money.hpp>
#include <bookstore/protocol/import_protocol.hpp>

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
    return options.has("update") || options.has("update-stock") || options.has("fields");
}

/// --fields, as members of a book.
std::vector<std::string> chosen_fields(const Options& options) {
    std::vector<std::string> names;
    if (const auto given = options.setting("fields"))
        boost::split(names, *given, [](char c) { return c == ','; });
    std::ranges::replace(names, std::string("price"), std::string("cost"));
    std::ranges::replace(names, std::string("author"), std::string("authors"));
    if (ImportBooks{.books = {}, .only = names}.problem())
        throw UsageError("--fields: allowed are fields of a book, such as price,stock");
    return names;
}

/// The members of a batch that need shop::release_0_3_level, each after a comma.
std::string purpose_members(const Options& options, shop::Purpose purpose) {
    std::string json;
    if (purpose != shop::Purpose::catalogue)
        json +=
            R"(,"purpose":")" + std::string(shop::purpose_names.at(static_cast<std::size_t>(purpose))) + '"';
    if (options.has("fields")) json += R"(,"fields":)" + record::to_json(chosen_fields(options));
    if (options.has("add-new")) json += R"(,"add_new":true)";
    if (const auto reason = options.setting("reason")) json += R"(,"reason":)" + record::to_json(*reason);
    return json;
}

Progress progress_of(Context& context) {
    return {context.live() ? context.out : context.err, context.live(), context.scheduler.now()};
}

/// --match: the book of each line; 0 for a new one, and nothing for a line to leave out. Throws UsageError.
std::map<std::uint64_t, std::optional<ItemId>> chosen_books(const Options& options) {
    std::map<std::uint64_t, std::optional<ItemId>> chosen;
    for (const auto& [line, book] : parse_pairs(options, "match"))
        chosen[static_cast<std::uint64_t>(parse_integer("line", line, 1, INT64_MAX))] =
            book == "skip" ? std::nullopt : std::optional(book == "new" ? ItemId{} : parse_item(book));
    return chosen;
}

/// Previews all rows of a file, and then sends those that change something, each with the book that the
/// preview has found. Only one batch is under way, so new books get their ids in the order of the file.
/// References outlive it.
class Importer {
public:
    /// Throws UsageError.
    Importer(Context& context, ImportReport& report)
        : context_(context),
          report_(report),
          skip_(static_cast<std::uint64_t>(context.options.number("skip", 0, 0, INT64_MAX))),
          batch_books_(static_cast<std::size_t>(
              context.options.number("clients", ImportBooks::books_max, 1, ImportBooks::books_max))),
          chosen_(chosen_books(context.options)),
          purpose_members_(purpose_members(context.options, report.purpose)),
          quantities_(lists_quantities(report.purpose)),
          key_(quantities_ ? purchase_key(context) : ""),
          has_answers_(!purpose_members_.empty()),
          shop_plans_(has_answers_) {}

    // `total`: the number of rows. Both functions count refused rows and go on. They throw CommandFailed and
    // CatalogFileError for problems that every row would have.

    /// `counted`: see ImportBooks.
    awaitable<void> preview(CatalogFile rows, std::uint64_t total, bool counted) {
        counted_ = counted && (context_.options.has("update-stock") || context_.options.has("fields"));
        opening_ = R"({"defaults":)" + record::to_json(rows.defaults()) + R"(,"update":)" +
                   record::to_json(takes_values(context_.options)) + R"(,"update_stock":)" +
                   record::to_json(context_.options.has("update-stock")) + purpose_members_ + R"(,"books":[)";
        co_await run(rows, total);
    }

    /// True if rows of different batches have meant the same book. The preview then has to be repeated with a
    /// new report, and asks about these rows.
    bool forget_contested_preview() {
        if (contested_.empty()) return false;
        plan_.clear();
        matched_.clear();
        return true;
    }

    /// `rows`: the same file again.
    awaitable<void> save(CatalogFile rows, std::uint64_t total) {
        if (plan_.empty()) co_return;
        if (context_.options.has("key")) {
            const http::Response response = co_await fetch(context_.shop, "/v1/imports");
            earlier_ = parse<roles::FoundImports>(response).imports;
        }
        saving_ = true;
        report_.added = 0;
        report_.updated = {};
        report_.copies = 0;
        report_.booked.clear();
        co_await run(rows, total);
        if (!plan_.empty()) throw CommandFailed(changed_file);
    }

    /// How to go on after a failure of save(). `is_open`: the outcome of its last batch is unknown.
    std::string remedy(bool is_open) const {
        if (quantities_ && !is_open && report_.import == shop::EntryNumber{}) return "";
        if (quantities_)
            return "; a part may be booked. Repeat it unchanged with --key=" + key_ +
                   ": no row will count twice. Or see `import --list`, and undo it";
        return report_.done() > 0 && report_.purpose == shop::Purpose::catalogue
                   ? "; to continue from there, add --skip=" + std::to_string(report_.done())
                   : "";
    }

    /// Completes ImportReport::booked.
    awaitable<void> read_booked() {
        std::vector<Book>& books = report_.booked;
        for (std::size_t first = 0; first < books.size(); first += base::limits::lookup_books_max) {
            const auto part = std::span(books).subspan(
                first, std::min(books.size() - first, base::limits::lookup_books_max));
            std::vector<std::string> ids;
            for (const Book& book : part)
                if (book.id != ItemId{}) ids.push_back(decimal(book.id));
            if (ids.empty()) continue;
            const http::Response response =
                co_await fetch(context_.shop, "/v1/books?ids=" + boost::join(ids, ","));
            for (Book& stored : parse<Page>(response).books) {
                const auto book = std::ranges::find(part, stored.id, &Book::id);
                if (book == part.end()) continue;
                if (!saving_) stored.stock = book->stock;
                *book = std::move(stored);
            }
        }
    }

private:
    static constexpr const char* changed_file = "the file has changed during the import";
    static constexpr std::size_t match_bytes_max = 40, closing_bytes_max = 100; ///< in a request

    struct Waiting {
        BookRow row;
        std::string json;
        std::optional<ItemId> match;
    };
    /// A row that changes something.
    struct Planned {
        std::uint64_t number = 0;
        std::size_t hash = 0; ///< of its JSON
        ItemId item{};
    };

    bool is_dry() const { return report_.kind != ImportKind::import; }

    awaitable<void> run(CatalogFile& rows, std::uint64_t total) {
        Progress progress = progress_of(context_);
        report_.answered = std::min(skip_, total);
        while (auto row = rows.next()) {
            const std::uint64_t number = row->number;
            auto wanted = saving_ ? select_planned(std::move(*row)) : select_valid(std::move(*row));
            if (wanted) co_await take(std::move(*wanted));
            if (number % std::min<std::uint64_t>(rows_between_signals, batch_books_) != 0) continue;
            progress.show(context_.scheduler.now(), saving_ ? "rows" : "rows compared", number, total);
            co_await check_interruption(context_);
        }
        co_await flush();
        report_.answered = total;
    }

    std::optional<Waiting> select_valid(BookRow row) {
        const auto chosen = chosen_.find(row.line);
        if (row.number <= skip_ || (chosen != chosen_.end() && !chosen->second)) return std::nullopt;
        const bool repeats = !row.problems.empty() && row.problems.front().code == "repeated";
        if (repeats) ++report_.repeated;
        if ((repeats || row.problems.empty()) && ++report_.valid <= ImportReport::books_max)
            report_.first_valid.push_back(row.book);
        if (row.problems.empty()) return waiting_for(std::move(row));
        report_.refuse(row, row.problems);
        return std::nullopt;
    }

    std::optional<Waiting> select_planned(BookRow row) {
        if (plan_.empty() || plan_.front().number != row.number) return std::nullopt;
        Waiting one = waiting_for(std::move(row));
        if (std::hash<std::string>()(one.json) != plan_.front().hash) throw CommandFailed(changed_file);
        // A repetition with the same key has to send the same batch, also when its new titles are known.
        if (!quantities_) one.match = plan_.front().item;
        plan_.pop_front();
        return one;
    }

    Waiting waiting_for(BookRow row) const {
        auto patch = shop::to_patch(row);
        std::optional<ItemId> match;
        if (const auto chosen = chosen_.find(row.line); chosen != chosen_.end()) {
            match = chosen->second;
            std::erase(patch.members, "id");
        }
        return {std::move(row), record::to_json(patch), match};
    }

    awaitable<void> take(Waiting one) {
        const std::size_t bytes = one.json.size() + 1 + match_bytes_max;
        if (opening_.size() + batch_bytes_ + bytes + closing_bytes_max > ImportBooks::json_bytes_max)
            co_await flush();
        batch_bytes_ += bytes;
        batch_.push_back(std::move(one));
        // Checkouts wait behind a batch, which takes its time on a narrow link between the hosts.
        constexpr std::size_t full_batch_bytes = 64u << 10;
        if (batch_.size() == batch_books_ || (batch_bytes_ >= full_batch_bytes && !quantities_))
            co_await flush();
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

    std::string older_json(const BookRow& row) const {
        auto patch = shop::to_patch(row);
        shop::fit_before_release_0_3(patch);
        if (shop_plans_) return record::to_json(patch);
        std::erase(patch.members, "condition"); // the first request only asks for the shop's level
        shop::fit_before_release_0_2(patch, context_.options.has("update"));
        return record::to_json(patch);
    }

    http::ClientRequest request_for(std::span<const Waiting> batch) {
        auto request =
            request_to(http::Verb::post, saving_ ? "/v1/book-batches" : "/v1/book-batches?dry_run=true");
        if (const std::uint64_t first = batch.front().row.number; saving_)
            request.headers.emplace_back("Idempotency-Key", !quantities_ ? context_.random.uuid()
                                                            : first == 1
                                                                ? key_
                                                                : key_ + "/" + std::to_string(first));
        request.body = opening_;
        std::vector<shop::ChosenMatch> matches;
        for (std::size_t i = 0; i < batch.size(); ++i) {
            (request.body += shop_plans_ && !is_before_0_3_ ? batch[i].json : older_json(batch[i].row)) +=
                ',';
            if (const auto match = batch[i].match) matches.push_back({i, *match});
        }
        request.body.back() = ']';
        if (shop_plans_)
            request.body += R"(,"import":)" + decimal(report_.import) + R"(,"counted":)" +
                            record::to_json(counted_) + R"(,"matches":)" + record::to_json(matches);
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
            const bool tries_again =
                shop_plans_ && purpose_members_.empty() && !std::exchange(is_before_0_3_, true);
            if (!tries_again && (!is_dry() || has_answers_)) throw;
            if (!tries_again) refusal = e.what();
        }
        if (refusal.empty()) co_return co_await post(batch);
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
        const auto answer = parse<shop::Imported>(*response);
        if (const auto known = std::ranges::find(earlier_, answer.import, &shop::ImportRecord::id);
            known != earlier_.end()) {
            if (known->pending < known->last)
                throw CommandFailed("this key belongs to import " + decimal(known->id) +
                                    ", which is undone; use a new key");
            context_.warn("this key was used for import " + decimal(known->id) +
                          "; its rows are not booked again");
            earlier_.clear();
        }
        if (quantities_ && saving_ && answer.results.empty()) { // a recovered shop knows only the key
            report_.import = answer.import;
            co_return;
        }
        if (answer.results.size() != batch.size()) fail_shape("it has not one result for each book");
        // The first answer tells whether the shop knows the members of shop::release_0_2_level.
        if (!std::exchange(has_answers_, true)) {
            shop_plans_ = answer.planned;
            if (!shop_plans_ && !chosen_.empty())
                throw CommandFailed("--match needs a shop whose upgrade is finished");
            if (shop_plans_) {
                co_await send(batch);
                co_return;
            }
        }
        const bool was_undone = report_.import != shop::EntryNumber{} && answer.import != report_.import;
        report_.import = answer.import;
        for (std::size_t i = 0; i < batch.size(); ++i)
            co_await count(batch[i], answer.results[i]);
        if (quantities_ && saving_ && report_.refused > 0)
            throw CommandFailed(
                "the shop has changed since the preview, and has refused the rows from line " +
                std::to_string(batch.front().row.line) + " on");
        if (was_undone) throw CommandFailed("the import was undone while it ran; see `import --list`");
    }

    awaitable<void> count(const Waiting& one, const shop::ImportResult& result) {
        namespace is = shop::import_result;
        const BookRow& row = one.row;
        const bool taken = result.result == is::updated;
        const bool known = taken || result.result == is::same || result.result == is::differs;
        if (result.reason == "other_row") co_return;
        if (quantities_ && (known || result.result == is::added)) co_return count_copies(one, result);
        if (known && !one.match && row.book.id != result.item && contested_.contains(number(result.item))) {
            refuse(row, "",
                   "another row may mean item " + decimal(result.item) + ", too; " +
                       match_advice(row, result.item));
            co_return;
        }
        if (result.reason == "repeated" ||
            (known && !saving_ && !matched_.insert(number(result.item)).second)) {
            if (known) contested_.insert(number(result.item));
            refuse_repeated(row);
            co_return;
        }
        if (!saving_ && (taken || result.result == is::added))
            plan_.push_back({row.number, std::hash<std::string>()(one.json), result.item});
        if (!saving_) report_.note_surprises(row, result);
        if (result.result == is::added) {
            count_new(row);
        } else if (result.result == is::same) {
            ++report_.same;
        } else if (!result.candidates.empty()) {
            refuse(row, "", result.problem + ", or " + match_advice(row, result.candidates.front()));
        } else if (result.reason == "unknown" && !quantities_) {
            ++report_.unknown;
        } else if (result.reason == "outdated") {
            refuse(row, "",
                   result.problem + "; export it again, name the fields to take with --fields, or " +
                       match_advice(row, result.item));
        } else if (result.reason == "other_book" && !gives(row, "id")) {
            refuse(row, "",
                   "item " + decimal(result.item) + " has this code, but is another book; " +
                       match_advice(row, result.item));
        } else if (!known) {
            refuse(row, gives(row, "id") && result.item == row.book.id ? "id" : "",
                   result.reason != "other_book"
                       ? result.problem
                       : result.problem + "; --columns=id= ignores the file's ids, or " +
                             match_advice(row, result.item));
        } else {
            (taken ? report_.updated : report_.kept).add(result.changed);
            if ((taken && !is_dry()) || report_.differences.size() == ImportReport::differences_max)
                co_return;
            const http::Response old = co_await fetch(context_.shop, "/v1/books/" + decimal(result.item));
            report_.differences.push_back({row.line, parse<Book>(old), row.book, result.changed, taken});
            report_.differences.back().in_file.stock = result.stock.value_or(row.book.stock);
        }
    }

    /// For a row of a delivery or a count that is not refused.
    void count_copies(const Waiting& one, const shop::ImportResult& result) {
        const bool is_new = result.result == shop::import_result::added;
        const bool is_missing = report_.purpose == shop::Purpose::delivery && one.row.book.stock == 0;
        const bool is_further = !is_missing && result.item != ItemId{} && !saving_ &&
                                !matched_.insert(number(result.item)).second;
        // Rows add up only within a batch, and a later batch would replace the count.
        if (is_further && result.reason != "repeated" && report_.purpose == shop::Purpose::count)
            return refuse_repeated(one.row);
        if (!saving_) plan_.push_back({one.row.number, std::hash<std::string>()(one.json), result.item});
        if (!saving_) report_.note_surprises(one.row, result);
        if (is_missing) return;
        report_.copies += static_cast<std::uint64_t>(one.row.book.stock);
        if (is_new) ++report_.added;
        if (result.result == shop::import_result::updated) ++report_.updated.count;
        if (result.reason == "repeated") {
            const auto first =
                std::ranges::find(report_.booked.rbegin(), report_.booked.rend(), result.item, &Book::id);
            if (first != report_.booked.rend()) first->stock = result.stock.value_or(first->stock);
            return;
        }
        Book& book = report_.booked.emplace_back(one.row.book);
        book.id = result.item;
        book.description.clear();
        book.stock = result.stock.value_or(result.changed.empty() && !is_new ? result.former.values.stock
                                                                             : book.stock);
    }

    static std::string match_advice(const BookRow& row, ItemId item) {
        const std::string option = "--match=" + std::to_string(row.line) + "=";
        return "decide with " + option + decimal(item) + " or " + option + "new";
    }

    void refuse_repeated(const BookRow& row) {
        ++report_.repeated;
        refuse(row, "",
               std::string("repeats the book of an earlier row; if it is another book, give it ") +
                   (row.book.isbn.empty() ? "an id, an ISBN, authors or a variant" : "a variant"));
    }

    void count_new(const BookRow& row) {
        if (++report_.added > ImportReport::books_max) return;
        Book& book = report_.first_added.emplace_back(row.book);
        if (book.variant.empty()) book.variant = row.form;
    }

    void refuse(const BookRow& row, std::string field, std::string reason) {
        if (reason.starts_with("the shop has another book") && reason.find(';') == std::string::npos)
            reason += "; --columns=id= ignores the file's ids";
        if (reason.ends_with("has this SKU already."))
            reason += " --columns=sku= ignores a supplier's numbers";
        if (reason == "the shop does not have this book") reason += "; --add-new adds it";
        // With --update the reader cannot know which books are new, so the shop asks for these values.
        if (reason.ends_with("needs a topic")) reason += "; --defaults=topic=books gives it one";
        if (reason.ends_with("needs a price")) reason += "; --defaults=price=AMOUNT gives it one";
        report_.refuse(row, {{row.line, std::move(field), std::move(reason)}});
    }

    Context& context_;
    ImportReport& report_;
    std::uint64_t skip_;
    std::size_t batch_books_;
    std::map<std::uint64_t, std::optional<ItemId>> chosen_;
    std::string purpose_members_;
    bool quantities_;
    std::string key_; ///< of a delivery or a count
    bool has_answers_, shop_plans_;
    std::string opening_; ///< of each request's body, up to its first book
    std::vector<Waiting> batch_;
    std::size_t batch_bytes_ = 0;
    boost::unordered_flat_set<std::uint64_t> matched_;   ///< the ids of the known books that rows mean
    boost::unordered_flat_set<std::uint64_t> contested_; ///< those that several rows mean
    std::deque<Planned> plan_;
    std::vector<shop::ImportRecord> earlier_; ///< one of them may have the key that the user gave
    bool is_before_0_3_ = false, counted_ = false, saving_ = false;
};

/// Sets the locale, the currency and its decimals. Returns why the shop could not be asked; the decimals are
/// then a guess.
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
        if (response.status == 200) {
            const auto settings = parse<roles::json::Shop>(response);
            into.currency = settings.currency;
            into.locale = settings.locale;
        }
    } catch (const CommandFailed& e) {
        co_return std::string(e.what());
    }
    co_return std::string();
}

/// The result of reading a file to its end.
struct FileSurvey {
    std::uint64_t rows = 0;
    std::uint64_t highest_id = 0;
    bool counts_shelf = false;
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
    found.counts_shelf = rows.counts_shelf();
    co_return found;
}

awaitable<int> preview_and_save(Context& context, std::string name, shop::Purpose purpose) {
    const Options& options = context.options;
    const bool dry = options.has("dry-run");
    const bool quantities = lists_quantities(purpose);
    ImportReport report;
    report.purpose = purpose;
    Importer importer(context, report);
    shop::CatalogFileOptions wanted = file_options(options);
    wanted.partial = takes_values(options);
    wanted.purpose = purpose;
    wanted.merges_repeats = true;
    wanted.today = base::to_iso8601(context.scheduler.wall_now()).substr(0, 10);
    const std::string no_shop = co_await find_currency(context, wanted);
    report.decimals = wanted.decimals;
    if (dry && purpose != shop::Purpose::catalogue && !no_shop.empty()) throw CommandFailed(no_shop);
    if (dry)
        report.kind = no_shop.empty() && !options.has("currency") ? ImportKind::preview : ImportKind::check;

    RepeatableInput input(std::move(name));
    CatalogFile first_reading = open_rows(input.open(), wanted);
    if (!dry && !no_shop.empty())
        throw CommandFailed(first_reading.next() ? no_shop : "there is no book in it");
    const FileSurvey file = co_await survey(context, std::move(first_reading), report);
    if (!no_shop.empty())
        report.notes.emplace_back(
            "no shop has named its currency, so prices have two decimals; see --currency");
    if (!context.json() || quantities)
        for (const std::string& note : report.notes)
            (quantities ? context.err : context.out) << printable(note) << std::endl;
    // A row without an id must not take the id of a later row.
    if (!wanted.first_id && file.highest_id > 0 && file.highest_id < shop::item_number_max / 2)
        wanted.first_id = file.highest_id + 1;

    const ImportReport before_preview = report;
    co_await importer.preview(open_rows(input.open(), wanted), file.rows, file.counts_shelf);
    if (importer.forget_contested_preview()) {
        report = before_preview;
        co_await importer.preview(open_rows(input.open(), wanted), file.rows, file.counts_shelf);
    }
    for (const std::string& warning : report.warnings())
        context.warn(warning);
    if (quantities && report.refused > 0)
        throw CommandFailed("nothing was changed, because of these rows:\n" + report.problems_text() +
                            "--match=LINE=skip leaves a row out");
    std::string failure;
    bool is_open = false;
    try {
        if (!dry) co_await importer.save(open_rows(input.open(), wanted), file.rows);
        co_await importer.read_booked();
    } catch (const std::exception& e) {
        failure = e.what();
        is_open = dynamic_cast<const OutcomeUnknown*>(&e) != nullptr;
    }
    if (!failure.empty() && quantities)
        throw CommandFailed(report.problems_text() + failure + importer.remedy(is_open));
    context.out << (context.json() ? boost::json::serialize(report.json()) + "\n"
                                   : report.text(context.style))
                << std::flush;
    if (!failure.empty()) throw CommandFailed(failure + importer.remedy(is_open));
    if (report.refused > 0 && !dry)
        throw CommandFailed("some rows were refused; correct them and import the file again, which adds only "
                            "missing books");
    co_return report.refused > 0 ? 1 : 0;
}

awaitable<int> import_books(Context& context) {
    if (context.options.has("list")) co_return co_await list_imports(context);
    if (context.options.has("undo")) co_return co_await undo_import(context);
    if (context.options.arguments.empty())
        throw UsageError("import: an argument is missing; usage: bookstorectl import " +
                         std::string(context.options.definition->synopsis));
    const std::string file = context.options.arguments.front();
    co_return co_await import_file(context, file, shop::Purpose::catalogue);
}

constexpr CommandOption import_options[] = {
    {"dry-run", "", "Only shows what would change."},
    {"update", "", "Known books take the file's prices and details."},
    {"update-stock", "", "As --update, and they also take the file's stock."},
    {"fields", "FIELD,...", "Known books take only these fields, e.g. price,stock."},
    {"match", "LINE=ITEM,...", "The book that a line means, e.g. 2=41,7=new,9=skip."},
    {"undo", "", "Undoes the last import, or the one with the given ID."},
    {"list", "", "Lists the last imports."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g.\ntitle=Titel,stock=Bestand."},
    {"defaults", "FIELD=TEXT,...", "Values that new books lack, e.g.\ntopic=books,price=9.90,stock=1."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
    {"first-id", "N", "Numbers new books without an id: N, N + 1 and so on."},
    {"currency", "CODE", "For --dry-run without a shop, e.g. JPY."},
    {"skip", "N", "Begins after the first N books."},
    {"clients", "N", "Sends N books at a time: 500."},
};

} // namespace

awaitable<int> import_file(Context& context, std::string file, shop::Purpose purpose) {
    try {
        co_return co_await preview_and_save(context, file, purpose);
    } catch (const shop::CatalogFileError& e) {
        const std::string problem = e.what();
        const bool lacks_values =
            purpose == shop::Purpose::catalogue &&
            (!e.missing.empty() || problem.find("is named title;") != std::string::npos);
        throw CommandFailed(file + ": " + problem +
                            (lacks_values ? ". For a list of changes to known books, add --update" : ""));
    } catch (const NotUpgraded&) {
        throw;
    } catch (const CommandFailed& e) {
        throw CommandFailed(file + ": " + e.what());
    }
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
        "takes the imported copies away and unlists new books. Later sales, counts and corrections stay.\n"
        "\n"
        "Exit status: 0 all books are in the shop; 1 some are not; 2 bad usage.\n",
    .options = import_options,
    .arguments_max = 1,
    .run = &import_books,
};

} // namespace bookstore::ctl
