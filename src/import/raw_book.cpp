#include "import/raw_book.hpp"

#include <algorithm>
#include <set>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"
#include "import/columns.hpp"
#include "import/html_text.hpp"

namespace bookstore::shop::files {
namespace {

/// A text that begins like this is a question in any column. It decides nothing.
constexpr std::string_view undelivered_words =
    "backorder onbackorder onorder cancel outofstock outofprint soldout notyet notship notsuppl notdeliver "
    "notavail notinstock unavail tofollow pending reprinting discontinued storn nachliefer rueckstand "
    "vorgemerkt vergriffen nichtliefer nichtgeliefer annul manquant epuise reliquat nonlivr";

/// Replaces line ends and tabs by spaces: long titles are often broken to fit a column.
std::string on_one_line(std::string text) {
    if (text.find('\r') != std::string::npos) text = replaced(text, "\r\n", " ");
    std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
    return text;
}

/// Windows-1252 that was read as Latin-1 has control characters for its quotes, dashes and "œ". After "Â",
/// "Ã" and "â" they are parts of UTF-8 instead, and stay.
std::string with_windows_letters(std::string text) {
    for (int code = 0x80; code < 0xa0 && text.find('\xc2') != std::string::npos; ++code) {
        const std::string control{'\xc2', static_cast<char>(code)};
        const std::size_t at = text.find(control);
        if (at != std::string::npos && (at < 2 || !is_among(text.substr(at - 2, 2), "Â Ã â")))
            text = replaced(text, control, html_entity("#" + std::to_string(code)));
    }
    return text;
}

std::string normalised_cell(std::uint64_t line, Field field, std::string_view text) {
    auto normalised = base::normalise(with_windows_letters(std::string(text)));
    if (!normalised)
        throw NotUtf8("line " + std::to_string(line) + ": " + std::string(field), std::string(text));
    return field == "description" ? std::move(*normalised) : on_one_line(std::move(*normalised));
}

} // namespace

Field field_named(std::string_view name) {
    Field found = name == "price" ? "price" : "";
    for_each_column([&]<typename F>(F) { found = F::name == name ? F::name : found; });
    return found;
}

void RawBook::put(Field field, const Cell& cell) {
    if (cell.text.empty() || has(field)) return;
    std::string value = normalised_cell(line, field, cell.text);
    if (field == "isbn" || field == "barcode" || (field == "sku" && !is_own)) {
        if (value.starts_with('[') && value.ends_with(']')) // LibraryThing
            value = value.substr(1, value.size() - 2);
        if (const std::string_view code = unwrapped(value); !code.empty()) codes.emplace_back(field, code);
        value = std::string(field == "sku" ? trimmed(unwrapped(value)) : "");
    }
    if (!value.empty())
        cells.emplace(field, Cell{std::move(value), cell.kind, cell.currency, {}, cell.decimals});
}

void RawBook::add_author(std::string_view name) {
    std::string value = normalised_cell(line, "authors", name);
    if (!value.empty()) authors.push_back(std::move(value));
}

std::string_view RawBook::text(Field field) const {
    const auto found = cells.find(field);
    return found == cells.end() ? std::string_view() : found->second.text;
}

FileNote* Notes::find_or_add(std::string_view code, const std::string& text, std::string_view value) {
    const auto found = std::ranges::find(notes_, text, &FileNote::text);
    if (found != notes_.end()) return &*found;
    if (notes_.size() == notes_max) return nullptr;
    return &notes_.emplace_back(FileNote{std::string(code), text, excerpt(value)});
}

void Notes::add(std::string_view code, const std::string& sentence, std::string_view value) {
    find_or_add(code, sentence, value);
}

void Notes::count(std::string_view code, std::uint64_t line, const std::string& what,
                  std::string_view example) {
    FileNote* note = find_or_add(code, what, example);
    if (note != nullptr && note->rows++ == 0) note->line = line;
}

std::uint64_t Notes::own_line(std::uint64_t line) {
    if (line == last_line_) add("shared-line", "Records that share a line are counted as one line each.");
    return last_line_ = std::max(line, last_line_ + 1);
}

void Notes::add_remark(RowRemark remark) {
    if (remarks.size() < RowRemark::count_max) return remarks.push_back(std::move(remark));
    count("more-remarks", remark.line, "further remarks, and rows that are left out, are not listed");
}

void Notes::ignore_column(const std::string& name) {
    if (ignored_.size() < CatalogFile::ignored_columns_max &&
        std::ranges::find(ignored_, name) == ignored_.end())
        ignored_.push_back(name);
}

std::vector<FileNote> Notes::all() const {
    std::vector<FileNote> notes = notes_;
    for (FileNote& note : notes) {
        if (note.rows == 0) continue;
        std::string rows = "Line " + std::to_string(note.line);
        if (!note.value.empty() && note.code != "default-needed") rows += " ('" + note.value + "')";
        if (note.rows > 1) rows += " and " + std::to_string(note.rows - 1) + " more";
        note.text = join({rows, note.text + "."}, ": ");
    }
    return notes;
}

void add_authors(RawBook& book, std::string_view text, bool commas, Notes& notes) {
    const std::vector<std::string> names = split_authors(text, commas);
    for (const std::string& name : names)
        book.add_author(name);
    if (names.size() == 1 && text.find(',') != std::string_view::npos)
        notes.count("author-comma", book.line,
                    "a name with a comma is taken as one author; a semicolon separates several", text);
}

bool says_not_delivered(std::string_view text) {
    return is_among(
        key_of(text),
        "backordered onbackorder cancelled canceled outofstock outofprint soldout notyetpublished nyp oos "
        "oop notshipped notsupplied notdelivered notavailable notinstock unavailable tofollow reprinting "
        "storniert vergriffen nichtlieferbar nichtgeliefert annule manquant epuise nonlivre");
}

bool includes_today(std::string text, bool ends, std::string_view today) {
    if (text.size() > 3 && text.find_last_of("./-") == text.size() - 3 && text.find_first_of("./-") < 3)
        text.insert(text.size() - 2, "20"); // 01.03.27
    return std::ranges::all_of(
        std::array{DateOrder::day_first, DateOrder::month_first}, [&](DateOrder order) {
            const std::string day = parse_date_cell(text, order).date;
            return !day.empty() && (ends ? day >= today.substr(0, day.size()) : day <= today);
        });
}

namespace {

/// What a remark says about a delivery. Naming the column of quantities answers `open`, but not `doubtful`.
enum class Saying { nothing, came, missing, open, doubtful, other_paper };

Saying saying_of(const Remark& remark, std::string_view today) {
    const auto& [role, column, text] = remark;
    const std::string key = key_of(text);
    const auto digits = std::ranges::count_if(text, is_digit);
    if (role == "total") // a credit
        return digits > 0 && has_any_part(text, "- ( − CR") && !has_any_part(text, ",- .-") ? Saying::open
                                                                                            : Saying::nothing;
    if (role == "title" || role == "text") return Saying::other_paper; // such as a credit note
    if (role == "heading")
        return text.ends_with(':') && says_not_delivered(text) ? Saying::missing : Saying::doubtful;
    if (const auto truth = parse_truth(key); truth && digits == 0 && role == "status")
        return *truth ? Saying::came : Saying::missing;
    if (is_among(role, "status remark") && says_not_delivered(text)) return Saying::missing;
    if (std::ranges::any_of(split(undelivered_words, " "),
                            [&](auto word) { return key.starts_with(word); }) ||
        is_among(key, role == "status" ? "bo op os 0" : "bo op os oos oop nyp"))
        return Saying::doubtful;
    if (role.empty() && !has_any_part(key_of(column), "status availability")) return Saying::nothing;
    if (const std::string day = parse_date_cell(text).date; day.size() > 4)
        return !today.empty() && day > today ? Saying::open : Saying::nothing;
    if ((digits >= 4 && text.find(' ') == std::string::npos) ||
        (role == "odd" && digits > 0 &&
         (std::ranges::none_of(text, is_ascii_letter) || is_currency_mark(split_quantity(text).mark))))
        return Saying::nothing; // a reference or an amount
    return is_among(key, "shipped supplied delivered dispatched despatched sent received invoiced complete "
                         "completed ok active instock available geliefert lieferbar versandt livre expedie")
               ? Saying::came
               : Saying::open;
}

/// A book that lacks a recount may have been counted once.
bool is_other_count(const Remark& remark) {
    return remark.role == "other-count" && remark.text != "-";
}

/// Sets RowRemark::text, and the outcome that the row has without an answer.
void judge_row(const RawBook& book, const CatalogFileOptions& options, bool is_confirmed, RowRemark& into) {
    const bool is_delivery = options.purpose == Purpose::delivery;
    std::set<Saying> said;
    for (const Remark& remark : book.remarks) {
        const Saying saying = saying_of(remark, options.today);
        if (is_delivery || is_among(remark.role, "remark heading title text")) said.insert(saying);
        if ((saying > Saying::came || remark.role == "remark") && into.text.size() < Remark::bytes_max)
            into.text = join({into.text, join({remark.column, remark.text}, ": ")}, "; ");
    }
    const Saying worst = said.empty() ? Saying::nothing : *said.rbegin();
    const bool is_open = worst > Saying::open || (worst == Saying::open && !is_confirmed);
    if (!lists_quantities(options.purpose) && (book.keeps_cost || is_open)) into.outcome = "asked";
    const auto is_forgiven = [&](const RowProblem& problem) { return is_detail(problem.field, options); };
    if (!lists_quantities(options.purpose) || (is_delivery && book.text("stock") == "0") ||
        !std::ranges::all_of(book.problems, is_forgiven))
        return;
    const bool may_be_day = !is_confirmed && parse_count(book.text("stock"), 0) >= lowest_day_number;
    if ((book.lists_supplied || options.columns.contains("stock")) &&
        (!book.has("stock") || book.text("stock") == "-"))
        into.outcome = is_delivery                                         ? "not-delivered"
                       : std::ranges::any_of(book.remarks, is_other_count) ? "asked"
                                                                           : "left-out";
    else if (is_delivery && !book.lists_supplied && said.contains(Saying::missing))
        into.outcome = said.contains(Saying::came) ? "asked" : "not-delivered";
    else if (worst == Saying::other_paper || (book.lists_supplied && may_be_day) ||
             (is_open && !(is_delivery && book.lists_supplied)))
        into.outcome = "asked";
}

void take_answer(RawBook& book, const CatalogFileOptions& options, Notes& notes) {
    const auto answer_for = [&](const std::string& key) {
        return options.rows.contains(key) ? options.rows.at(key) : "";
    };
    const bool is_price = !lists_quantities(options.purpose);
    const std::string line = std::to_string(book.line);
    const std::string_view code = book.codes.empty() ? book.text("id") : book.codes.front().second;
    const Field price = book.has("cost") ? "cost" : "price";
    RowRemark row{book.line, excerpt(book.has("title") ? book.text("title") : code),
                  excerpt(book.text(is_price ? price : "stock")), "", "read"};
    // Suppliers write 0 for "no price yet". Only an answer for this line makes a book free.
    const bool is_free =
        options.purpose == Purpose::prices && parse_grouped(split_quantity(row.number).number, 2, 0) == 0;
    book.keeps_cost |= is_free;
    judge_row(book, options, book.is_confirmed && answer_for("all").empty(), row);
    const bool is_text = !book.remarks.empty() && book.remarks.front().role == "text";
    if (is_text) row.outcome = "asked";
    book.keeps_cost |= is_price && row.outcome == "asked";
    const std::string answer =
        answer_for(row.outcome == "asked" && !options.rows.contains(line) ? "all" : line);
    if (!answer.empty() && answer != "ask") row.outcome = answer == "skip" || is_text ? "left-out" : "read";
    if (!answer.empty() && is_digit(answer.front())) book.cells["stock"] = {row.number = answer};
    if (const auto other = std::ranges::find_if(book.remarks, is_other_count);
        answer == "take" && other != book.remarks.end() && (row.number.empty() || row.number == "-"))
        book.cells["stock"] = {row.number = other->text};
    if (answer == "take") book.keeps_cost = is_free && !options.rows.contains(line);
    book.left_out = row.outcome == "left-out";
    if (row.outcome == "not-delivered") {
        notes.count("not-delivered", book.line, "the line did not come, and counts as 0 copies",
                    book.text("title"));
        book.cells["stock"] = {"0"};
    } else if (row.outcome == "asked" && is_text) {
        book.refuse("unclear-text", "",
                    shown(row.text) + " may concern other rows; check them, and then add --rows=" + line +
                        "=skip",
                    row.text);
    } else if (row.outcome == "asked" && !is_price) { // only the shop knows whether a price would change
        book.refuse("unclear-status", "stock",
                    "the quantity " + shown(row.number) + " may not hold" +
                        (row.text.empty() ? "" : " (" + row.text + ")") + "; answer with --rows=" + line +
                        "=take, --rows=" + line + "=skip or --rows=" + line + "=COPIES",
                    row.text);
    }
    if (!row.text.empty() || options.rows.contains(line) || (!is_price && row.outcome != "read"))
        notes.add_remark(std::move(row));
}

/// The columns "Valid from" and "Valid until".
void take_period(RawBook& book, std::string_view today, Notes& notes) {
    for (const Field field : {"begins", "ends"}) {
        const std::string text(unwrapped(book.text(field)));
        if (std::ranges::none_of(text, is_digit) || includes_today(text, field == "ends", today)) continue;
        book.keeps_cost = true;
        return notes.count("price-period", book.line,
                           "the price may not be valid today, so only a new book takes it", text);
    }
}

void take_offered(RawBook& book, bool updates_stock, Notes& notes) {
    const std::string stock = key_of(book.text("stock"));
    if (stock == "instock" || (stock.empty() && book.text("available") == "1")) {
        book.cells.erase("stock");
        notes.count("stock-unknown", book.line,
                    "the product is in stock, but the file has no number of copies; a new book is sold out "
                    "unless --defaults=stock=1 gives it one");
    }
    const bool is_negative = parse_count(book.text("stock"), 0).value_or(0) < 0;
    if (is_negative)
        notes.count("negative-stock", book.line, "the stock is below zero and is taken as 0",
                    book.text("stock"));
    const std::string status = key_of(book.text("status"));
    const bool is_sold = is_among(status, "sold verkauft vendu vendue vendido venduto verkocht");
    if (is_negative || is_sold || is_among(stock, "outofstock soldout")) book.cells["stock"] = {"0"};
    if (is_sold ||
        is_among(status, "reserved onhold notforsale withdrawn hidden draft archived false reserviert"))
        book.cells["listed"] = {"false"};
    if (is_among(status, "forsale onsale visible true") ||
        (updates_stock && is_among(status, "available active instock")))
        book.put("listed", {"true"}); // without the stock, "available" may be a supplier's word
    if (!status.empty() && book.text("listed") == "false")
        notes.count("hidden-row", book.line, "the book is sold or hidden, and is taken as unlisted",
                    book.text("title"));
}

} // namespace

bool is_detail(Field field, const CatalogFileOptions& options) {
    if (field == "topic") return options.partial || options.defaults.contains("topic");
    return is_among(field, "description authors coauthors publisher published cover sku shelf binding "
                           "orderable arrives") ||
           (options.purpose != Purpose::catalogue && is_among(field, "title tax_class listed")) ||
           (lists_quantities(options.purpose) && is_among(field, "price cost currency sale"));
}

void apply_purpose(RawBook& book, const CatalogFileOptions& options, Notes& notes) {
    if (options.purpose == Purpose::catalogue)
        take_offered(book, std::ranges::count(options.updates, "stock") > 0, notes);
    if (!options.today.empty()) take_period(book, options.today, notes);
    if (const std::string_view volume = book.text("volume"); !volume.empty() && !is_among(volume, "0 -"))
        book.cells["variant"] = {join({std::string(book.text("variant")),
                                       (is_digit(volume.front()) ? "Vol. " : "") + std::string(volume)},
                                      ", ")};
    for (const auto& [field, name] : options.columns) {
        if (field == "isbn")
            std::erase_if(book.codes,
                          [all = name.empty()](const auto& code) { return all || code.first == "sku"; });
        if (!name.empty()) continue;
        book.cells.erase(field == "cost" && !options.columns.contains("price") ? "price"
                                                                               : field_named(field));
        if (field == "authors") book.authors.clear();
        if (field == "variant") book.form.clear();
    }
    if (lists_quantities(options.purpose) && options.defaults.contains("stock") &&
        !(book.lists_supplied && options.purpose == Purpose::delivery))
        book.put("stock", {options.defaults.at("stock")});
    if (options.purpose != Purpose::catalogue || !options.rows.empty()) take_answer(book, options, notes);
}

} // namespace bookstore::shop::files
