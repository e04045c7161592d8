// Sends a file of any purpose to the shop: a preview of all its batches, and then those that change
// something.

#include <algorithm>
#include <deque>
#include <set>
#include <span>
#include <utility>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/serialize.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include <bookstore/protocol/import_protocol.hpp>

#include "ctl/shop/book_file.hpp"
#include "ctl/shop/books.hpp"
#include "ctl/shop/import_report.hpp"
#include "import/later_fields.hpp"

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

/// The members of a batch that need level 11, each after a comma.
std::string purpose_members(const Options& options, shop::Purpose purpose) {
    std::string json;
    if (purpose != shop::Purpose::catalogue)
        json +=
            R"(,"purpose":")" + std::string(shop::purpose_names.at(static_cast<std::size_t>(purpose))) + '"';
    if (options.has("fields")) json += R"(,"fields":)" + record::to_json(chosen_fields(options));
    if (options.has("add-new")) json += R"(,"add_new":true)";
    if (options.has("take-from-orders") && purpose == shop::Purpose::count)
        json += R"(,"take_from_orders":true)";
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
          key_(quantities_ && !context.options.has("replaces") ? purchase_key(context) : ""),
          has_answers_(!purpose_members_.empty()),
          shop_plans_(has_answers_) {}

    // `total`: the number of rows. Both functions count refused rows and go on. They throw CommandFailed and
    // CatalogFileError for problems that every row would have.

    /// Before the preview: leaves out each row with BookRow::if_known whose book the shop does not have.
    awaitable<void> leave_out_unknown(CatalogFile rows) {
        constexpr std::size_t batch_rows = 50;
        std::vector<BookRow> batch;
        while (auto row = rows.next()) {
            if (row->number % rows_between_signals == 0) co_await check_interruption(context_);
            if (row->if_known && !chosen_.contains(row->line)) batch.push_back(std::move(*row));
            if (batch.size() == batch_rows) co_await look_up(std::exchange(batch, {}));
        }
        if (!batch.empty()) co_await look_up(std::move(batch));
        for (shop::RowRemark& remark : report_.remarks)
            if (unknown_lines_.contains(remark.line)) remark.outcome = "left-out";
    }

    /// `counted`: see ImportBooks.
    awaitable<void> preview(CatalogFile rows, std::uint64_t total, bool counted) {
        counted_ = counted && (report_.purpose == shop::Purpose::count ||
                               context_.options.has("update-stock") || context_.options.has("fields"));
        if (context_.options.has("replaces")) {
            const auto id =
                static_cast<shop::EntryNumber>(context_.options.number("replaces", 0, 1, INT64_MAX));
            replaced_ = co_await read_delivery(context_, id);
            purpose_members_ += R"(,"replaces":)" + decimal(replaced_.id) + R"(,"replaced_entries":)" +
                                std::to_string(replaced_.entries);
        }
        opening_ = R"({"defaults":)" + record::to_json(rows.defaults()) + R"(,"update":)" +
                   record::to_json(takes_values(context_.options)) + R"(,"update_stock":)" +
                   record::to_json(context_.options.has("update-stock")) + purpose_members_ + R"(,"books":[)";
        co_await run(rows, total);
    }

    /// True if rows of different batches have found the same book. The preview then has to be repeated with a
    /// new report. It sends these rows together, so that the shop decides between them.
    bool forget_contested_preview() {
        groups_rows_ = has_split_group_;
        if (groups_rows_) plan_.clear();
        first_rows_.clear();
        return groups_rows_;
    }

    bool corrects() const { return replaced_.id != shop::EntryNumber{}; }

    /// After the preview of a corrected note, which has found its books: plans one row for each book whose
    /// copies differ from the booked ones, and previews those. It needs a new report.
    awaitable<void> preview_differences() {
        std::map<ItemId, BookRow> totals;
        for (Waiting& one : std::exchange(corrected_, {})) {
            const ItemId item = one.match.value_or(ItemId{});
            if (item == ItemId{}) // a new title
                corrected_.push_back(std::move(one));
            else if (const auto [total, is_first] = totals.try_emplace(item, one.row); !is_first)
                total->second.book.stock += one.row.book.stock;
        }
        for (const auto& booked : replaced_.copies)
            totals.try_emplace(booked.first);
        for (auto& [item, row] : totals) {
            if (row.book.stock == replaced_.copies[item]) continue;
            if (row.members.empty()) row.members.emplace_back("stock");
            corrected_.push_back({row, record::to_json(shop::to_patch(row)), item, replaced_.copies[item]});
        }
        has_differences_ = true;
        co_await send_differences();
    }

    /// After the preview: reads the imports that may have had the same key, or the same copies.
    awaitable<void> read_earlier() {
        if (corrects() || (!context_.options.has("key") && checksum_ == 0)) co_return;
        const http::Response response = co_await fetch(context_.shop, "/v1/imports");
        earlier_ = parse<roles::FoundImports>(response).imports;
    }

    /// Throws unless --key says that a repetition is meant. The customers who wait would be told of copies
    /// that have not come.
    awaitable<void> refuse_same_delivery() {
        if (context_.options.has("key")) co_return;
        const auto refusal = [](const std::string& delivery, const char* rows) {
            return CommandFailed(delivery + " has booked " + rows +
                                 ". If this is another delivery, add a new --key");
        };
        for (const std::uint32_t part : checksums_)
            if (const auto delivery = delivery_with(part); delivery && part != checksum_)
                throw refusal(*delivery, "its first rows; if that was interrupted, undo it first");
        const auto same = delivery_with(checksum_);
        if (!same) co_return;
        const http::Response awaited = co_await fetch(context_.shop, "/v1/books?waiting=true&limit=1");
        if (!parse<Page>(awaited).books.empty()) throw refusal(*same, "the same copies");
    }

    /// Says nothing if the key has kept the delivery from counting twice.
    void warn_of_same_delivery() const {
        if (const auto same = delivery_with(checksum_))
            context_.warn(*same +
                          " has booked the same copies of the same books; if this is the same note, " +
                          (saving_ ? "run `bookstorectl import --undo " + decimal(report_.import) + "`"
                                   : "do not book it again"));
    }

    /// The copies that an undoing could not take back are still booked.
    void warn_of_undone_delivery() const {
        const auto last = std::ranges::find(earlier_, "delivery", &shop::ImportRecord::purpose);
        if (report_.purpose != shop::Purpose::delivery || last == earlier_.end() || last->gone.empty())
            return;
        context_.warn(
            "copies of the undone delivery " + decimal(last->id) +
            " are sold or shipped. If this is its corrected note, they count twice: " +
            (saving_ ? "run `bookstorectl import --undo " + decimal(report_.import) + "`, and " : "") +
            "book it with --replaces=" + decimal(last->original()));
    }

    /// `rows`: the same file again.
    awaitable<void> save(CatalogFile rows, std::uint64_t total) {
        if (plan_.empty()) co_return;
        std::ranges::sort(plan_, {}, &Planned::number);
        saving_ = true;
        first_saved_ = plan_.front().number;
        report_.added = 0;
        report_.updated = {};
        report_.copies = 0;
        report_.booked.clear();
        report_.put_aside.clear();
        report_.taken.clear();
        if (corrects()) co_return co_await send_differences();
        co_await run(rows, total);
        if (!plan_.empty()) throw CommandFailed(changed_file);
    }

    /// How to go on after a failure of save(). `is_open`: the outcome of its last batch is unknown.
    std::string remedy(bool is_open) const {
        if (quantities_ && !is_open && report_.import == shop::EntryNumber{}) return "";
        if (corrects()) return "; a part may be corrected. Repeat the command: it books only the rest";
        if (quantities_)
            return "; a part may be booked. Repeat it unchanged with --key=" + key_ +
                   ": no row will count twice. Or see `import --list`, and undo it";
        std::string text = is_open ? "; further rows may have been saved" : "";
        if (report_.done() > 0 && report_.purpose == shop::Purpose::catalogue)
            text += "; to continue from there, add --skip=" + std::to_string(report_.done());
        return text;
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
                if (!saving_) stored.stock = std::max<std::int64_t>(book->stock - stored.waiting, 0);
                *book = std::move(stored);
            }
        }
    }

private:
    static constexpr const char* changed_file = "the file has changed during the import";
    static constexpr std::size_t match_bytes_max = 40, closing_bytes_max = 100; ///< in a request
    static constexpr std::size_t sharing_rows_max = 1'000; ///< further repeats are refused

    struct Waiting {
        BookRow row;
        std::string json;
        std::optional<ItemId> match;
        std::int64_t booked = 0; ///< see shop::ChosenMatch
    };
    /// A row that changes something.
    struct Planned {
        std::uint64_t number = 0;
        std::size_t hash = 0; ///< of its JSON
        ItemId item{};
    };

    bool is_dry() const { return report_.kind != ImportKind::import; }

    /// Names an earlier delivery that is not undone.
    std::optional<std::string> delivery_with(std::uint32_t checksum) const {
        std::map<shop::EntryNumber, std::uint32_t> sums; // with the corrections, which come first
        for (const shop::ImportRecord& one : earlier_) {
            if (one.undone) continue;
            sums[one.original()] += one.checksum;
            if (checksum != 0 && one.original() == one.id &&
                (sums[one.id] == checksum || one.checksum == checksum))
                return "delivery " + decimal(one.id) + " of " + utc_text(one.at);
        }
        return std::nullopt;
    }

    /// The preview of a price list adds no book, and judges each row alone.
    awaitable<void> look_up(std::vector<BookRow> batch) {
        std::vector<std::string> books;
        books.reserve(batch.size());
        for (BookRow& row : batch) {
            std::erase(row.members, "description");
            books.push_back(record::to_json(shop::to_patch(row)));
        }
        auto request = request_to(http::Verb::post, "/v1/book-batches?dry_run=true",
                                  R"({"purpose":"prices","books":[)" + boost::join(books, ",") + "]}");
        const http::Response response = co_await send_to_upgraded(context_.shop, std::move(request));
        require_success(response);
        const auto answer = parse<shop::Imported>(response);
        if (answer.results.size() != batch.size()) fail_shape("it has not one result for each book");
        for (std::size_t i = 0; i < batch.size(); ++i) {
            const shop::ImportResult& result = answer.results[i];
            if (result.reason != "unknown" && (result.reason != "repeated" || result.item != ItemId{}))
                continue;
            unknown_lines_.insert(batch[i].line);
            if (!quantities_ && !batch[i].book.isbn.empty()) ++report_.unknown;
        }
    }

    awaitable<void> send_differences() {
        report_.corrections.emplace();
        for (const Waiting& one : corrected_) {
            co_await take(one);
            co_await check_interruption(context_);
        }
        co_await flush();
    }

    awaitable<void> run(CatalogFile& rows, std::uint64_t total) {
        Progress progress = progress_of(context_);
        report_.answered = std::min(skip_, total);
        std::map<ItemId, std::vector<Waiting>> groups;
        while (auto row = rows.next()) {
            const std::uint64_t number = row->number;
            auto wanted = saving_ ? select_planned(std::move(*row)) : select_valid(std::move(*row));
            if (wanted && groups_rows_ && (!saving_ || quantities_) && sharing_rows_.contains(number))
                groups[sharing_rows_[number]].push_back(std::move(*wanted));
            else if (wanted)
                co_await take(std::move(*wanted));
            if (number % std::min<std::uint64_t>(rows_between_signals, batch_books_) != 0) continue;
            progress.show(context_.scheduler.now(), saving_ ? "rows" : "rows compared", number, total);
            co_await check_interruption(context_);
        }
        co_await flush();
        for (const auto& group : groups)
            co_await send(group.second);
        report_.answered = total;
    }

    std::optional<Waiting> select_valid(BookRow row) {
        if (row.number <= skip_ || row.left_out || unknown_lines_.contains(row.line)) return std::nullopt;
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
        // The preview has to tell whether a doubtful price would change anything.
        if (report_.purpose == shop::Purpose::prices) std::erase(patch.members, "keeps_cost");
        std::optional<ItemId> match;
        if (const auto chosen = chosen_.find(row.line); chosen != chosen_.end()) {
            match = chosen->second;
            std::erase(patch.members, "id");
        }
        return {std::move(row), record::to_json(patch), match};
    }

    awaitable<void> take(Waiting one) {
        const std::size_t bytes = one.json.size() + 1 + match_bytes_max * (corrects() ? 2 : 1);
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
                report_.count_new(one.row);
        report_.answered = batch_.back().row.number;
        batch_.clear();
        batch_bytes_ = 0;
    }

    std::string older_json(BookRow row) const {
        shop::fit_below_level_13(row.book, row.members);
        if (shop_plans_ && !is_below_level_11_) return waiting_for(std::move(row)).json;
        auto patch = shop::to_patch(row);
        shop::fit_below_level_11(patch);
        if (shop_plans_) return record::to_json(patch);
        std::erase(patch.members, "condition"); // the first request only asks for the shop's level
        shop::fit_below_level_10(patch, context_.options.has("update"));
        return record::to_json(patch);
    }

    http::ClientRequest request_for(std::span<const Waiting> batch) {
        auto request =
            request_to(http::Verb::post, saving_ ? "/v1/book-batches" : "/v1/book-batches?dry_run=true");
        if (const std::uint64_t first = batch.front().row.number; saving_)
            request.headers.emplace_back("Idempotency-Key", key_.empty() ? context_.random.uuid()
                                                            : first == first_saved_
                                                                ? key_
                                                                : key_ + "/" + std::to_string(first));
        request.body = opening_;
        std::vector<shop::ChosenMatch> matches;
        for (std::size_t i = 0; i < batch.size(); ++i) {
            (request.body += shop_plans_ && !is_below_level_13_ ? batch[i].json : older_json(batch[i].row)) +=
                ',';
            if (const auto match = batch[i].match) matches.push_back({i, *match, batch[i].booked});
        }
        request.body.back() = ']';
        if (shop_plans_)
            request.body += R"(,"import":)" + decimal(report_.import) + R"(,"counted":)" +
                            record::to_json(counted_) + R"(,"matches":)" + record::to_json(matches);
        request.body += '}';
        return request;
    }

    static bool has_later_members(std::span<const Waiting> batch) {
        return std::ranges::any_of(batch, [](const Waiting& one) {
            return std::ranges::any_of(one.row.members, shop::is_field_of_level_13);
        });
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
            const bool drops_members = !std::exchange(is_below_level_13_, true) && has_later_members(batch);
            if (drops_members)
                context_.warn(
                    "the shop cannot store supplier, minimum and on_order before its upgrade is finished");
            const bool tries_again = drops_members || (shop_plans_ && purpose_members_.empty() &&
                                                       !std::exchange(is_below_level_11_, true));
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
                report_.refuse(batch.front().row,
                               shop::ImportResult{.result = {}, .problem = problem_text(*response)});
            } else {
                co_await send(batch.first(batch.size() / 2));
                co_await check_interruption(context_);
                co_await send(batch.subspan(batch.size() / 2));
            }
            co_return;
        }
        if (response->status == 422 && report_.purpose == shop::Purpose::delivery)
            throw CommandFailed(
                "this key was used for other rows. To correct that delivery, add --replaces=ID with its id "
                "from `import --list`; only another delivery needs a new key");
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
            report_.repeats_key = true;
        }
        if (quantities_ && saving_ && answer.results.empty()) { // a recovered shop knows only the key
            report_.import = answer.import;
            co_return;
        }
        if (answer.results.size() != batch.size()) fail_shape("it has not one result for each book");
        // The first answer tells whether the shop knows the members of level 10.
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
        report_.put_aside.insert(report_.put_aside.end(), answer.put_aside.begin(), answer.put_aside.end());
        report_.taken.insert(report_.taken.end(), answer.taken.begin(), answer.taken.end());
        if (answer.checksum != 0) checksums_.insert(checksum_ += answer.checksum);
        ++answers_;
        for (std::size_t i = 0; i < batch.size(); ++i)
            co_await count(batch[i], answer.results[i]);
        if (quantities_ && saving_ && report_.refused > 0)
            throw CommandFailed(
                "the shop has changed since the preview, and has refused the rows from line " +
                std::to_string(batch.front().row.line) + " on");
        if (was_undone) throw CommandFailed("the import was undone while it ran; see `import --list`");
    }

    /// Notes the rows that share a book. True if the first of them was in another batch.
    bool repeats_other_batch(const BookRow& row, const shop::ImportResult& result) {
        if (saving_ || result.item == ItemId{} || report_.purpose == shop::Purpose::delivery) return false;
        const auto [first, is_first] =
            first_rows_.try_emplace(number(result.item), std::pair(row.number, answers_));
        if (is_first) return false;
        if (!groups_rows_ && sharing_rows_.size() < sharing_rows_max)
            sharing_rows_[row.number] = sharing_rows_[first->second.first] = result.item;
        const bool is_apart = first->second.second != answers_ || !shop_plans_;
        has_split_group_ = has_split_group_ || is_apart;
        return is_apart;
    }

    awaitable<void> count(const Waiting& one, shop::ImportResult result) {
        namespace is = shop::import_result;
        const BookRow& row = one.row;
        if (result.reason == "other_row") co_return;
        // A book with two prices may have a third row in another batch.
        if (result.result == is::refused && result.reason == "repeated") repeats_other_batch(row, result);
        if (result.result != is::refused &&
            (repeats_other_batch(row, result) || (result.reason == "repeated" && !quantities_)))
            result = {.result = std::string(is::refused), .reason = "repeated"};
        const bool taken = result.result == is::updated;
        if (taken && row.keeps_cost && report_.purpose == shop::Purpose::prices) {
            report_.refuse_price(row);
            co_return;
        }
        if (!saving_ && (taken || result.result == is::added || quantities_))
            plan_.push_back({row.number, std::hash<std::string>()(one.json), result.item});
        if (!saving_) report_.note_surprises(row, result);
        if (result.reason == "unknown" && !quantities_) {
            ++report_.unknown;
        } else if (result.result == is::refused) {
            report_.refuse(row, result);
        } else if (has_differences_) {
            report_.count_correction(row, result, one.booked);
        } else if (corrects()) {
            if (row.book.stock > 0) corrected_.push_back(one);
            if (row.book.stock > 0 && result.item != ItemId{}) corrected_.back().match = result.item;
        } else if (quantities_) {
            report_.count_copies(row, result);
        } else if (result.result == is::added) {
            report_.count_new(row);
        } else if (result.result == is::same) {
            ++report_.same;
        } else {
            (taken ? report_.updated : report_.kept).add(result.changed);
            if ((taken && !is_dry()) || report_.differences.size() == ImportReport::differences_max)
                co_return;
            const http::Response old = co_await fetch(context_.shop, "/v1/books/" + decimal(result.item));
            report_.differences.push_back({row.line, parse<Book>(old), row.book, result.changed, taken});
            report_.differences.back().in_file.stock = result.stock.value_or(row.book.stock);
        }
    }

    Context& context_;
    ImportReport& report_;
    std::uint64_t skip_;
    std::size_t batch_books_;
    std::map<std::uint64_t, std::optional<ItemId>> chosen_;
    std::set<std::uint64_t> unknown_lines_; ///< see leave_out_unknown()
    std::string purpose_members_;
    bool quantities_;
    std::string key_; ///< of a delivery or a count; a correction can be repeated without one
    bool has_answers_, shop_plans_;
    std::string opening_; ///< of each request's body, up to its first book
    std::vector<Waiting> batch_;
    std::size_t batch_bytes_ = 0;
    /// For each known book, the numbers of its first row and of the answer about that row.
    boost::unordered_flat_map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> first_rows_;
    std::map<std::uint64_t, ItemId> sharing_rows_; ///< by their number
    std::uint64_t answers_ = 0;
    std::uint64_t first_saved_ = 0;     ///< the number of the row whose batch has key_ itself
    std::uint32_t checksum_ = 0;        ///< of a delivery
    std::set<std::uint32_t> checksums_; ///< after each of its batches
    std::deque<Planned> plan_;
    std::vector<shop::ImportRecord> earlier_;
    BookedDelivery replaced_;
    std::vector<Waiting> corrected_; ///< the rows of a corrected note, and then its differences
    bool has_differences_ = false;
    bool is_below_level_13_ = false, is_below_level_11_ = false, counted_ = false, saving_ = false;
    bool has_split_group_ = false, groups_rows_ = false;
};

/// The result of reading a file to its end.
struct FileSurvey {
    std::uint64_t rows = 0;
    std::uint64_t highest_id = 0;
    bool counts_shelf = false, has_if_known = false;
};

awaitable<FileSurvey> survey(Context& context, CatalogFile rows, ImportReport& report) {
    Progress progress = progress_of(context);
    FileSurvey found;
    while (const auto row = rows.next()) {
        found.highest_id = std::max(found.highest_id, number(row->book.id));
        found.has_if_known = found.has_if_known || row->if_known;
        if (++found.rows % rows_between_signals != 0) continue;
        progress.show(context.scheduler.now(), "rows read", found.rows);
        co_await check_interruption(context);
    }
    co_await check_interruption(context); // Ctrl-C also ends the writer of a pipe, which cuts the file short
    if (found.rows == 0) throw CommandFailed("there is no book in it");
    require_answered_lines(context.options, rows);
    report.notes = rows.notes();
    report.columns = rows.columns();
    report.remarks = rows.remarks();
    report.ignored_columns = rows.ignored_columns();
    found.counts_shelf = rows.counts_shelf() || context.options.has("stock-on-shelf");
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
    if (file.has_if_known) co_await importer.leave_out_unknown(open_rows(input.open(), wanted));
    if (!context.json() || quantities)
        (quantities ? context.err : context.out) << report.reading(context.style) << std::flush;
    // A row without an id must not take the id of a later row.
    if (!wanted.first_id && file.highest_id > 0 && file.highest_id < shop::item_number_max / 2)
        wanted.first_id = file.highest_id + 1;

    const ImportReport before_preview = report;
    co_await importer.preview(open_rows(input.open(), wanted), file.rows, file.counts_shelf);
    if (importer.forget_contested_preview()) {
        report = before_preview;
        co_await importer.preview(open_rows(input.open(), wanted), file.rows, file.counts_shelf);
    }
    if (importer.corrects() && report.refused == 0) {
        report = before_preview;
        co_await importer.preview_differences();
    }
    for (const std::string& warning : report.warnings())
        context.warn(warning);
    if (report.stops())
        throw CommandFailed("nothing was changed, because of these rows:\n" + report.problems_text() +
                            "--rows=LINE=skip leaves a row out" +
                            (importer.corrects() ? ", as if its copies had not come" : ""));
    co_await importer.read_earlier();
    co_await importer.refuse_same_delivery();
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
    importer.warn_of_same_delivery();
    importer.warn_of_undone_delivery();
    if (!context.json()) {
        const std::string moved =
            co_await show_moved_copies(context, report.put_aside, report.taken, report.booked);
        context.out << moved;
    }
    if (!failure.empty()) throw CommandFailed(failure + importer.remedy(is_open));
    if (report.refused > 0 && !dry && purpose == shop::Purpose::prices)
        throw CommandFailed("some prices were not taken; answer or correct their rows, and repeat the list");
    if (report.refused > 0 && !dry)
        throw CommandFailed("some rows were refused; correct them and import the file again, which adds only "
                            "missing books");
    co_return report.refused > 0 ? 1 : 0;
}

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

} // namespace bookstore::ctl
