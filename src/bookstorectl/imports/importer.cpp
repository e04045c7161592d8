#include "bookstorectl/imports/importer.hpp"

#include <algorithm>
#include <utility>

#include <format>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>

#include <bookstore/protocol/supply.hpp>

#include "bookstorectl/imports/book_file.hpp"
#include "shop/files/later_fields.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using shop::BookRow;
using shop::ImportBooks;
using ImportKind = ImportReport::Kind;

/// Returns the names in --fields, translated to the names of a book's JSON members.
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

/// The members of a batch that its purpose needs, each after a comma.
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

/// --match: the book of each line; 0 for a new one, and nothing for a line to leave out. Throws UsageError.
std::map<std::uint64_t, std::optional<ItemId>> chosen_books(const Options& options) {
    std::map<std::uint64_t, std::optional<ItemId>> chosen;
    for (const auto& [line, book] : parse_pairs(options, "match"))
        chosen[static_cast<std::uint64_t>(parse_integer("line", line, 1, INT64_MAX))] =
            book == "skip" ? std::nullopt : std::optional(book == "new" ? ItemId{} : parse_item(book));
    return chosen;
}

} // namespace

bool takes_values(const Options& options) {
    return options.has("update") || options.has("update-stock") || options.has("fields");
}

bool confirms(const Options& options, std::string_view question) {
    std::vector<std::string> questions;
    boost::split(questions, options.setting("confirm").value_or(""), [](char c) { return c == ','; });
    return std::ranges::contains(questions, question);
}

Progress progress_of(Context& context) {
    return {context.live() ? context.out : context.err, context.live(), context.scheduler.now()};
}

Importer::Importer(Context& context, ImportReport& report)
    : context_(context),
      report_(report),
      skip_(static_cast<std::uint64_t>(context.options.number("skip", 0, 0, INT64_MAX))),
      batch_books_(static_cast<std::size_t>(
          context.options.number("clients", ImportBooks::books_max, 1, ImportBooks::books_max))),
      chosen_(chosen_books(context.options)),
      purpose_members_(purpose_members(context.options, report.purpose)),
      quantities_(lists_quantities(report.purpose)),
      key_(quantities_ && !context.options.has("replaces") ? purchase_key(context) : ""),
      needs_shop_(!purpose_members_.empty()) {}

awaitable<void> Importer::leave_out_unknown(const RowSpool& rows) {
    constexpr std::size_t batch_rows = 50;
    const bool takes_all = skips_unknown(context_.options);
    std::vector<BookRow> batch;
    const RowSource next = rows.rows();
    while (auto row = next()) {
        const bool may_be_left_out = row->if_known || (takes_all && !row->left_out && row->problems.empty());
        if (row->number % rows_between_signals == 0) co_await check_interruption(context_);
        if (may_be_left_out && !chosen_.contains(row->line)) batch.push_back(std::move(*row));
        if (batch.size() == batch_rows) co_await look_up(std::exchange(batch, {}));
    }
    if (!batch.empty()) co_await look_up(std::move(batch));
    for (shop::RowRemark& remark : report_.remarks)
        if (unknown_lines_.contains(remark.line)) remark.outcome = "left-out";
}

awaitable<void> Importer::preview(const RowSpool& rows, std::string defaults, bool counted) {
    counted_ = counted && (report_.purpose == shop::Purpose::count || context_.options.has("update-stock") ||
                           context_.options.has("fields"));
    if (context_.options.has("replaces")) {
        const auto id = static_cast<shop::EntryNumber>(context_.options.number("replaces", 0, 1, INT64_MAX));
        replaced_ = co_await read_delivery(context_, id);
        purpose_members_ += R"(,"replaces":)" + decimal(replaced_.id) + R"(,"replaced_entries":)" +
                            std::to_string(replaced_.entries);
    }
    opening_ = R"({"defaults":)" + defaults + R"(,"update":)" +
               record::to_json(takes_values(context_.options)) + R"(,"update_stock":)" +
               record::to_json(context_.options.has("update-stock")) + purpose_members_ + R"(,"books":[)";
    co_await run(rows);
}

bool Importer::forget_contested_preview() {
    groups_rows_ = has_split_group_;
    if (groups_rows_) {
        plan_.clear();
        checksums_.clear();
    }
    first_rows_.clear();
    return groups_rows_;
}

awaitable<void> Importer::preview_differences() {
    std::map<ItemId, BookRow> totals;
    for (Waiting& one : std::exchange(corrected_, {})) {
        const ItemId item = one.match.value_or(ItemId{});
        if (item == ItemId{}) // a new title
            corrected_.push_back(std::move(one));
        else if (const auto [total, is_first] = totals.try_emplace(item, one.row);
                 !is_first && !shop::add_copies(total->second, one.row))
            throw CommandFailed("lines " + std::to_string(total->second.line) + " and " +
                                std::to_string(one.row.line) +
                                " give one book on different terms; a correction needs a purchase price or a "
                                "total in both");
    }
    for (const auto& booked : replaced_.copies)
        totals.try_emplace(booked.first);
    for (auto& [item, row] : totals) {
        const bool has_price = row.book.purchase_price || row.purchase_total || row.purchase_discount > 0;
        if (row.book.stock == replaced_.copies[item] && !has_price) continue;
        if (row.members.empty()) row.members.emplace_back("stock");
        corrected_.push_back({row, record::to_json(shop::to_patch(row)), item, replaced_.copies[item]});
    }
    has_differences_ = true;
    co_await send_differences();
}

awaitable<void> Importer::read_earlier() {
    if (corrects() || (!context_.options.has("key") && checksums_.empty())) co_return;
    const http::Response response = co_await fetch(context_.shop, "/v1/imports");
    earlier_ = parse<roles::FoundImports>(response).imports;
}

void Importer::warn_of_same_delivery() const {
    const shop::ImportRecord* same = shop::same_delivery(earlier_, checksums_);
    if (same == nullptr) return;
    context_.warn("delivery " + decimal(same->id) + " of " + utc_text(same->at) +
                  " has booked the same copies of the same books; if this is the same note, " +
                  (report_.import != shop::EntryNumber{}
                       ? "run `bookstorectl import --undo " + decimal(report_.import) + "`"
                       : "do not book it again"));
}

void Importer::warn_of_undone_delivery() const {
    const auto last = std::ranges::find(earlier_, "delivery", &shop::ImportRecord::purpose);
    if (report_.purpose != shop::Purpose::delivery || last == earlier_.end() || last->gone.empty()) return;
    context_.warn("copies of the undone delivery " + decimal(last->id) +
                  " are sold or shipped. If this is its corrected note, they count twice: " +
                  (saving_ ? "run `bookstorectl import --undo " + decimal(report_.import) + "`, and " : "") +
                  "book it with --replaces=" + decimal(last->original()));
}

awaitable<void> Importer::save(const RowSpool& rows) {
    if (plan_.empty()) co_return;
    std::ranges::sort(plan_, {}, &Planned::number);
    saving_ = true;
    first_saved_ = plan_.front().number;
    report_.added = 0;
    report_.updated = {};
    report_.copies = 0;
    report_.costs = {};
    report_.booked.clear();
    report_.put_aside.clear();
    report_.taken.clear();
    if (corrects()) co_return co_await send_differences();
    co_await run(rows);
}

std::string Importer::remedy(bool is_open) const {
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

awaitable<void> Importer::read_booked() {
    std::vector<Book>& books = report_.booked;
    for (std::size_t first = 0; first < books.size(); first += base::limits::lookup_books_max) {
        const auto part =
            std::span(books).subspan(first, std::min(books.size() - first, base::limits::lookup_books_max));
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

awaitable<void> Importer::look_up(std::vector<BookRow> batch) {
    std::vector<std::string> books;
    books.reserve(batch.size());
    for (BookRow& row : batch) {
        std::erase(row.members, "description");
        books.push_back(record::to_json(shop::to_patch(row)));
    }
    auto request = request_to(http::Verb::post, "/v1/book-batches?dry_run=true",
                              R"({"purpose":"prices","books":[)" + boost::join(books, ",") + "]}");
    const http::Response response = co_await context_.shop.send(std::move(request), Repeat::always);
    require_success(response);
    const auto answer = parse<shop::Imported>(response);
    if (answer.results.size() != batch.size()) fail_shape("it has not one result for each book");
    for (std::size_t i = 0; i < batch.size(); ++i) {
        const shop::ImportResult& result = answer.results[i];
        if (result.reason != "unknown" && (result.reason != "repeated" || result.item != ItemId{})) continue;
        unknown_lines_.insert(batch[i].line);
        if (const Book& book = batch[i].book; !batch[i].if_known)
            context_.warn(std::format("line {} is left out: the shop does not have {}", batch[i].line,
                                      printable(!book.isbn.empty()    ? book.isbn
                                                : !book.sku.empty()   ? book.sku
                                                : !book.title.empty() ? book.title
                                                                      : "item " + decimal(book.id))));
        if (!quantities_ && !batch[i].book.isbn.empty()) ++report_.unknown;
    }
}

awaitable<void> Importer::send_differences() {
    report_.corrections.emplace();
    for (const Waiting& one : corrected_) {
        co_await take(one);
        co_await check_interruption(context_);
    }
    co_await flush();
}

awaitable<void> Importer::run(const RowSpool& rows) {
    const std::uint64_t total = rows.size();
    const RowSource next = rows.rows();
    Progress progress = progress_of(context_);
    report_.answered = std::min(skip_, total);
    std::map<ItemId, std::vector<Waiting>> groups;
    while (auto row = next()) {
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

std::optional<Importer::Waiting> Importer::select_valid(BookRow row) {
    if (row.number <= skip_ || row.left_out || unknown_lines_.contains(row.line)) return std::nullopt;
    const bool repeats = !row.problems.empty() && row.problems.front().code == "repeated";
    if (repeats) ++report_.repeated;
    if ((repeats || row.problems.empty()) && ++report_.valid <= ImportReport::books_max)
        report_.first_valid.push_back(row.book);
    if (row.problems.empty()) return waiting_for(std::move(row));
    report_.refuse(row, row.problems);
    return std::nullopt;
}

std::optional<Importer::Waiting> Importer::select_planned(BookRow row) {
    if (plan_.empty() || plan_.front().number != row.number) return std::nullopt;
    Waiting one = waiting_for(std::move(row));
    // Deliveries and counts omit the match: a retry must send the same batch, even once its new books exist.
    if (!quantities_) one.match = plan_.front().item;
    plan_.pop_front();
    return one;
}

Importer::Waiting Importer::waiting_for(BookRow row) const {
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

awaitable<void> Importer::take(Waiting one) {
    const std::size_t bytes = one.json.size() + 1 + match_bytes_max * (corrects() ? 2 : 1);
    if (opening_.size() + batch_bytes_ + bytes + closing_bytes_max > ImportBooks::json_bytes_max)
        co_await flush();
    batch_bytes_ += bytes;
    batch_.push_back(std::move(one));
    // Keep batches small: on a slow link between the hosts, a large one delays checkouts.
    constexpr std::size_t full_batch_bytes = 64u << 10;
    if (batch_.size() == batch_books_ || (batch_bytes_ >= full_batch_bytes && !quantities_)) co_await flush();
}

awaitable<void> Importer::flush() {
    if (batch_.empty()) co_return;
    if (report_.kind != ImportKind::check) co_await send(batch_);
    if (report_.kind == ImportKind::check) // send() may have found that the shop gives no preview
        for (const Waiting& one : batch_)
            report_.count_new(one.row);
    report_.answered = batch_.back().row.number;
    batch_.clear();
    batch_bytes_ = 0;
}

http::ClientRequest Importer::request_for(std::span<const Waiting> batch) {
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
        (request.body += batch[i].json) += ',';
        if (const auto match = batch[i].match) matches.push_back({i, *match, batch[i].booked});
    }
    request.body.back() = ']';
    request.body += R"(,"import":)" + decimal(report_.import) + R"(,"counted":)" + record::to_json(counted_) +
                    R"(,"matches":)" + record::to_json(matches);
    if (saving_) add_confirmation(context_, request);
    if (saving_ && !corrects() && report_.purpose == shop::Purpose::delivery &&
        batch.front().row.number == first_saved_) {
        // An explicit --key marks this as a new delivery, so confirm that it repeats an earlier one.
        if (context_.options.has("key") && !confirms(context_.options, "repeated-delivery") &&
            shop::same_delivery(earlier_, checksums_))
            request.target +=
                context_.options.has("confirm") ? ",repeated-delivery" : "?confirm=repeated-delivery";
        const auto last = std::min<std::ptrdiff_t>(std::ssize(checksums_), ImportBooks::checksums_max);
        if (checksums_.size() > 1)
            request.body +=
                R"(,"checksums":)" + record::to_json(std::vector(checksums_.end() - last, checksums_.end()));
    }
    request.body += '}';
    return request;
}

awaitable<std::optional<http::Response>> Importer::post(std::span<const Waiting> batch) {
    http::Response response = co_await context_.shop.send(request_for(batch), Repeat::always);
    if (!is_dry() || needs_shop_ || (response.status != 401 && response.status != 403)) co_return response;
    context_.warn("the shop gives no preview, so each book counts as new: it needs the credential that "
                  "--admin-secret-file names");
    report_.kind = ImportKind::check;
    co_return std::nullopt;
}

awaitable<void> Importer::send(std::span<const Waiting> batch) {
    const auto response = co_await post(batch);
    if (!response) co_return;
    // Retry in halves: one book can make the batch invalid, or a proxy may limit its size.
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
    needs_shop_ = true;
    const bool was_undone = report_.import != shop::EntryNumber{} && answer.import != report_.import;
    report_.import = answer.import;
    report_.put_aside.insert(report_.put_aside.end(), answer.put_aside.begin(), answer.put_aside.end());
    report_.taken.insert(report_.taken.end(), answer.taken.begin(), answer.taken.end());
    if (answer.checksum != 0)
        checksums_.push_back(answer.checksum + (checksums_.empty() ? 0 : checksums_.back()));
    ++answers_;
    for (std::size_t i = 0; i < batch.size(); ++i)
        co_await count(batch[i], answer.results[i]);
    if (quantities_ && saving_ && report_.refused > 0)
        throw CommandFailed("the shop has changed since the preview, and has refused the rows from line " +
                            std::to_string(batch.front().row.line) + " on");
    if (was_undone) throw CommandFailed("the import was undone while it ran; see `import --list`");
}

bool Importer::repeats_other_batch(const BookRow& row, const shop::ImportResult& result) {
    if (saving_ || result.item == ItemId{} || report_.purpose == shop::Purpose::delivery) return false;
    const auto [first, is_first] =
        first_rows_.try_emplace(number(result.item), std::pair(row.number, answers_));
    if (is_first) return false;
    if (!groups_rows_ && sharing_rows_.size() < sharing_rows_max)
        sharing_rows_[row.number] = sharing_rows_[first->second.first] = result.item;
    const bool is_apart = first->second.second != answers_;
    has_split_group_ = has_split_group_ || is_apart;
    return is_apart;
}

awaitable<void> Importer::count(const Waiting& one, shop::ImportResult result) {
    namespace is = shop::import_result;
    const BookRow& row = one.row;
    if (result.reason == "other_row") co_return;
    // Record this row's book too, so that a third row for it in another batch is refused.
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
        plan_.push_back({row.number, result.item});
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
        if ((taken && !is_dry()) || report_.differences.size() == ImportReport::differences_max) co_return;
        const http::Response old = co_await fetch(context_.shop, "/v1/books/" + decimal(result.item));
        report_.differences.push_back({row.line, parse<Book>(old), row.book, result.changed, taken});
        report_.differences.back().in_file.stock = result.stock.value_or(row.book.stock);
        if (std::ranges::none_of(result.changed, shop::is_supply_field)) co_return;
        const http::Response known =
            co_await fetch(context_.shop, "/v1/books/" + decimal(result.item) + "/supply");
        const auto supply = parse<roles::Supply>(known);
        Book& book = report_.differences.back().in_shop;
        std::tie(book.supplier, book.minimum, book.on_order, book.purchase_price) =
            std::tie(supply.supplier, supply.minimum, supply.on_order, supply.purchase_price);
    }
}

} // namespace bookstore::ctl
