#include "import/raw_book.hpp"

#include <algorithm>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"
#include "import/columns.hpp"
#include "import/html_text.hpp"

namespace bookstore::shop::files {
namespace {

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

bool says_not_delivered(const std::string& key) {
    return is_among(key, "bo op os oos oop nyp") ||
           std::ranges::any_of(split(undelivered_words, " "),
                               [&](std::string_view word) { return key.starts_with(word); });
}

namespace {

/// A status or a remark such as "2 to follow", "only 4 sent" or "Backorder now supplied".
bool leaves_copies_open(std::string_view text, std::string_view quantity) {
    const std::string key = key_of(text), lower = lower_ascii(text);
    const auto words = split(lower, " ,;:()");
    const auto has_word = [&](std::string_view wanted) {
        return std::ranges::any_of(words,
                                   [&](std::string_view word) { return is_among(key_of(word), wanted); });
    };
    const auto is_part = [&](std::string_view word) {
        return parse_count(word, 0).value_or(amount_max) < parse_count(quantity, 0).value_or(0);
    };
    if (says_not_delivered(key)) return has_word("now released jetzt") || is_part(words.back());
    return has_any_part(key, undelivered_words) ||
           has_word("partly partial missing damaged returned nyp oos oop fehlt fehlen beschaedigt "
                    "teillieferung manque abime bo op os") ||
           (has_word("short only nur seulement") && std::ranges::any_of(words, is_part));
}

void take_delivered(RawBook& book, const CatalogFileOptions& options, Notes& notes) {
    const std::string status = key_of(book.text("status"));
    const bool is_missing = book.lists_supplied
                                ? book.text("stock").empty() || book.text("stock") == "-"
                                : says_not_delivered(status) || !parse_truth(status).value_or(true) ||
                                      says_not_delivered(key_of(book.text("remark")));
    const bool has_come =
        status.empty() || is_digit(status.front()) || parse_truth(status).has_value() ||
        is_among(status, "shipped supplied delivered dispatched despatched sent received invoiced complete "
                         "completed ok active instock available geliefert lieferbar versandt livre expedie");
    const std::string_view total = book.text("total");
    std::string_view doubt = is_missing || has_come ? "" : book.text("status");
    for (const Field field : {"status", "remark"})
        if (leaves_copies_open(book.text(field), book.text("stock"))) doubt = book.text(field);
    if (book.lists_supplied || book.text("stock") == "0") doubt = {};
    if (has_any_part(total, "- ( − CR") && std::ranges::any_of(total, is_digit) &&
        !has_any_part(total, ",- .-"))
        doubt = total; // a credit
    if (!doubt.empty() && !options.columns.contains("stock")) {
        book.refuse("unclear-status", "stock",
                    shown(doubt) + " does not tell whether the copies came; correct the row, or book its "
                                   "quantity with --columns=stock=NAME",
                    excerpt(doubt));
    } else if (!doubt.empty()) {
        notes.count("unclear-status", book.line,
                    "the line may not have come in full, but its quantity is booked", doubt);
    } else if (is_missing) {
        notes.count("not-delivered", book.line, "the line did not come, and counts as 0 copies",
                    book.text("title"));
        book.cells["stock"] = {"0"};
    }
}

/// The columns "Valid from" and "Valid until". Both readings of a day such as 03/04/2027 must include today.
void take_period(RawBook& book, std::string_view today, Notes& notes) {
    for (const Field field : {"begins", "ends"}) {
        std::string text(unwrapped(book.text(field)));
        if (text.size() > 3 && text.find_last_of("./") == text.size() - 3 && text.find_first_of("./") < 3)
            text.insert(text.size() - 2, "20"); // 01.03.27
        const auto includes_today = [&](DateOrder order) {
            const std::string day = parse_date_cell(text, order).date;
            return !day.empty() && (field == "begins" ? day <= today : day >= today.substr(0, day.size()));
        };
        if (std::ranges::none_of(text, is_digit) ||
            (includes_today(DateOrder::day_first) && includes_today(DateOrder::month_first)))
            continue;
        book.keeps_cost = true;
        return notes.count("price-period", book.line,
                           "the price may not be valid today, so only a new book takes it", text);
    }
}

void take_offered(RawBook& book, Notes& notes) {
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
    if (!status.empty() && book.text("listed") == "false")
        notes.count("hidden-row", book.line, "the book is sold or hidden, and is taken as unlisted",
                    book.text("title"));
}

} // namespace

bool is_detail(Field field, const CatalogFileOptions& options) {
    if (field == "topic") return options.partial || options.defaults.contains("topic");
    return is_among(field, "description authors coauthors publisher published cover sku shelf remark "
                           "orderable arrives total") ||
           (options.purpose != Purpose::catalogue && is_among(field, "title tax_class listed")) ||
           (lists_quantities(options.purpose) && is_among(field, "price cost currency sale"));
}

void apply_purpose(RawBook& book, const CatalogFileOptions& options, Notes& notes) {
    if (options.purpose == Purpose::catalogue) take_offered(book, notes);
    if (!options.today.empty()) take_period(book, options.today, notes);
    const auto is_forgiven = [&](const RowProblem& problem) { return is_detail(problem.field, options); };
    if (options.purpose == Purpose::delivery && std::ranges::all_of(book.problems, is_forgiven))
        take_delivered(book, options, notes);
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
    if (lists_quantities(options.purpose) && options.defaults.contains("stock"))
        book.put("stock", {options.defaults.at("stock")});
}

} // namespace bookstore::shop::files
