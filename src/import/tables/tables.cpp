// Reads CSV, workbooks and JSON: finds the header, and refuses rows whose cells may be in the wrong columns.
#include <algorithm>
#include <array>
#include <charconv>
#include <deque>
#include <set>
#include <valarray>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"
#include "import/rows/plain_text.hpp"
#include "import/rows/workbook.hpp"
#include "import/values/exports.hpp"

namespace bookstore::shop::files {
namespace {

/// Opens the next sheet, and returns its name.
using Sheets = std::function<std::optional<std::string>()>;

/// So many rows below a header show what its columns hold.
constexpr std::size_t sample_rows_max = 20;
/// So many codes and titles are compared with the first rows of a later sheet.
constexpr std::size_t book_keys_max = 100'000;
/// Sheets with these names may each have copies of one book.
constexpr std::string_view parcel_words =
    "box* carton* ctn* tote* pallet* karton* paket* packst* wanne* parcel* colis bulto* caja*";
/// A supplier's own code for one of these is no code of a book.
constexpr std::string_view charge_words =
    "postage carriage freight shipping handling bookmarks porto versandkosten versand verpackung "
    "lesezeichen frais-de-port marque-pages portes gastos-de-envio marcapaginas";

/// The copies in all rows, in those that came, in those with a code, and in those with a code that came.
using Sums = std::valarray<std::int64_t>;

std::string line_of(const TextRecord& row) {
    return "line " + std::to_string(row.line) + ": ";
}

bool begins_with_digit(std::string_view text) {
    return !text.empty() && is_digit(text.front());
}

/// The names of a header of two rows. A cell of the upper row also covers the empty cells to its right.
std::vector<Cell> merged_names(const TextRecord& upper, const TextRecord& lower) {
    std::vector<Cell> names;
    std::string group;
    for (std::size_t i = 0; i < std::max(upper.cells.size(), lower.cells.size()); ++i) {
        const std::string above(text_at(upper, i)), below(text_at(lower, i));
        if (!above.empty()) group = above.substr(0, 200);
        const std::string both = join({group, below}, " ");
        const bool is_purchase =
            is_among(folded(group), "purchase buying cost wholesale net einkauf ek netto");
        if (below.empty())
            names.push_back({above});
        else if (is_purchase ? usual_field(below) == "price" : !above.empty() && !usual_field(both).empty())
            names.push_back({both});
        else
            names.push_back({usual_field(below).empty() ? join({group, below}, " (") + ")" : below});
    }
    return names;
}

std::string printable_name(const std::string& name) {
    return base::normalise(name) && name.size() <= 200 ? name : shown(name);
}

void note_rival(const Rival& rival, const std::vector<Cell>& names, Notes& notes) {
    const std::string field(rival.field), taken = printable_name(names[rival.taken].text),
                                          other = printable_name(names[rival.other].text);
    auto doubt = std::ranges::find(notes.doubts, field, &ColumnDoubt::field);
    if (doubt == notes.doubts.end()) doubt = notes.doubts.insert(doubt, {field, {taken}});
    if (doubt->columns.size() < columns_max && std::ranges::count(doubt->columns, other) == 0)
        doubt->columns.push_back(other);
    notes.add("chosen-column",
              "The " + field + " is taken from " + shown(taken) + ", not from " + shown(other) +
                  "; --columns=" + field + "=NAME chooses another column.",
              taken);
}

void note_columns(const Columns& columns, const std::vector<Cell>& names, Notes& notes) {
    notes.counts_shelf = notes.counts_shelf || columns.counts_shelf;
    notes.has_shelves = notes.has_shelves || columns.find("shelf") != nullptr;
    for (const Column& column : columns.taken) {
        if (column.rank >= guessed_rank)
            notes.add("guessed-column",
                      "The column " + shown(column.name) + " has no usual name, and is taken as " +
                          std::string(option_field(column.field)) + ".",
                      column.name);
        if (columns.keeps_cost && is_among(column.field, "price cost"))
            notes.add("invoice-prices",
                      "The file looks like an invoice, so " + shown(column.name) +
                          " may be a purchase price: known books keep their price, and new ones need a "
                          "check. --columns=price=NAME takes it for all.",
                      column.name);
    }
    if (columns.has_cents_only)
        notes.add("price-cents", "The prices may be in cents, so known books keep their price. "
                                 "--columns=price=NAME takes them as they are.");
    if (const std::string renamed = columns.renamed(); !renamed.empty())
        notes.add("columns", "Columns: " + renamed + ".");
    for (const std::string& name : columns.ignored) {
        notes.ignore_column(printable_name(name));
        if (const Column* price = columns.find("price"); price != nullptr && folded(name) == "cost")
            notes.add("chosen-column",
                      "The selling price is taken from " + shown(price->name) + ", not from " + shown(name) +
                          ".",
                      price->name);
    }
    for (const Rival& rival : columns.rivals)
        if (rival.asks != Rival::Asks::numbers) note_rival(rival, names, notes);
}

/// Adds the columns and their first values to Notes::columns.
void describe_columns(const Columns& columns, const std::vector<Cell>& names, const Sample& rows,
                      Notes& notes) {
    for (std::size_t i = 0; i < names.size(); ++i) {
        const std::string name = printable_name(names[i].text);
        auto described = std::ranges::find(notes.columns, name, &FileColumn::name);
        if (described == notes.columns.end()) {
            if (trimmed(name).empty() || notes.columns.size() == columns_max) continue;
            described = notes.columns.insert(described, {name, "", {}});
        }
        if (const Field field = columns.field_at(i); !field.empty()) described->field = option_field(field);
        if (!columns.remarks.empty() && is_among(columns.all[i].field, "remark status"))
            described->field = "remark";
        for (const TextRecord* row : rows) {
            if (text_at(*row, i).empty() || described->values.size() == FileColumn::values_max) continue;
            const Cell& cell = row->cells[i];
            described->values.push_back(excerpt(cell.display.empty() ? cell.text : cell.display));
        }
    }
}

std::string question_of(const Rival& rival, const std::vector<Cell>& names, Purpose purpose) {
    return "both " + shown(names[rival.taken].text) + " and " + shown(names[rival.other].text) +
           (rival.field == "price" ? " could be the price; choose one with --columns=price=NAME"
                                   : " are quantities; choose one with --columns=stock=NAME") +
           (lists_quantities(purpose) ? " (and --rows for lines that need the other, or a sum)" : "");
}

/// Throws as soon as the rows show that a second column could be the price or the stock, and differs.
void compare_rivals(Columns& columns, const std::vector<Cell>& names, const TextRecord& row,
                    const CatalogFileOptions& options, Notes& notes) {
    const Rival* rival = columns.open_rival(columns.rivals, row, options);
    if (rival == nullptr) return;
    note_rival(*rival, names, notes);
    throw CatalogFileError(question_of(*rival, names, options.purpose), "ambiguous-columns");
}

/// Whether any cell has an ISBN-13, also a wrong or destroyed one.
bool has_isbn(const TextRecord& row) {
    return std::ranges::any_of(row.cells, [](const Cell& cell) {
        const std::string text = replaced(cell.text.substr(0, 1'000), "-", "");
        return (has_any_part(text, "+12") && parse_isbn_cell(unwrapped(text), false).destroyed) ||
               parse_isbn(text) ||
               std::ranges::any_of(split(text, " ,;|\t\r\n\"'"), [](std::string_view word) {
                   return word.size() >= 12 && is_among(word.substr(0, 3), "978 979");
               });
    });
}

/// The cells that are not empty.
std::vector<std::string> texts_in(const std::vector<Cell>& cells) {
    std::vector<std::string> texts;
    for (const Cell& cell : cells)
        if (!is_among(trimmed(cell.text), " -"))
            texts.push_back(excerpt(trimmed(cell.text), Remark::bytes_max));
    return texts;
}

std::string whole_text(const TextRecord& row) {
    return join(texts_in(row.cells), " ");
}

std::multiset<std::string> keys_of(const std::vector<Cell>& names) {
    std::multiset<std::string> keys;
    std::ranges::transform(texts_in(names), std::inserter(keys, keys.end()), key_of);
    return keys;
}

/// "Subtotal", "Summe" or "Total units"; outside the column of titles also "Novels total".
bool is_label_of_totals(std::string_view text, bool is_title) {
    constexpr std::string_view labels =
        "total totals subtotal grandtotal summe zwischensumme gesamt gesamtsumme ergebnis gesamtergebnis "
        "gesamtmenge soustotal totalgénéral totale totaal";
    const std::string label = lower_ascii(text);
    if (is_among(replaced(replaced(label, " ", ""), "-", ""), labels)) return true;
    const auto words = split(label, " ");
    return (is_among(words.front(), labels) || is_among(words.back(), labels)) &&
           (!is_title ||
            (words.size() < 4 && mentions(text, "units copies books goods merchandise qty quantity exemplare "
                                                "stueck menge exemplaires ejemplares unidades")));
}

class TableReader {
public:
    /// `separator` is 0 for a workbook, and a blank for plain text. Reads the first rows.
    TableReader(Rows rows, Sheets sheets, char separator, const CatalogFileOptions& options, Notes& notes)
        : rows_(std::move(rows)),
          sheets_(std::move(sheets)),
          separator_(separator),
          options_(options),
          notes_(notes),
          mapper_(columns_, notes) {
        find_header();
    }

    bool has_books() const {
        return (columns_.identify_books() && columns_.score() > 1) ||
               (columns_.score() > 0 && std::ranges::any_of(ahead_, has_isbn));
    }

    /// Throws CatalogFileError if the header is unusable. `format` is e.g. "CSV".
    void start(const std::string& format, const std::string& sheet = "") {
        if (ahead_.empty()) return;
        constexpr std::array origins{"",       "",          "Shopify", "WooCommerce",
                                     "Square", "Goodreads", "Amazon",  "Wix"};
        const char* origin = origins.at(static_cast<std::size_t>(columns_.system));
        notes_.add("format", "The file is " + join({format, origin}, ", exported by ") + ".",
                   separator_ == 0 ? "xlsx" : format);
        if (const std::string line = std::to_string(ahead_[header_first_].line); header_first_ > 0)
            notes_.add("header-line",
                       "The names of the columns are in line " + line + "; the lines above it are skipped.",
                       line);
        if (header_end_ - header_first_ > 1) notes_.add("header-rows", "The header has two rows.");
        first_keys_ = keys_of(names_);
        are_parcels_ = mentions(sheet, parcel_words);
        open_table(sheet);
    }

    std::optional<RawBook> next() {
        for (;;) {
            const bool has_row = !ahead_.empty() || read_ahead();
            const auto sheet = has_row ? "" : sheets_();
            if (!sheet) return std::nullopt;
            if (!has_row || is_other_header(ahead_.front())) {
                if (auto question = continue_with(*sheet)) return question;
                continue;
            }
            TextRecord row = std::move(ahead_.front());
            ahead_.pop_front();
            if (is_skipped_)
                show_text(row);
            else if (auto book = book_of(row))
                return book;
        }
    }

private:
    bool read_ahead() {
        auto row = rows_();
        if (row) ahead_.push_back(std::move(*row));
        return row.has_value();
    }

    std::string show_text(const TextRecord& row, const char* outcome = "text") {
        std::string text = excerpt(whole_text(row), Remark::bytes_max);
        if (!is_catalogue_ || !options_.rows.empty() || outcome != std::string("text"))
            notes_.add_remark({row.line, "", "", text, outcome});
        return text;
    }

    /// Takes the header that find_header() has found, with the rows above it.
    void open_table(const std::string& sheet) {
        Sample sample, books;
        for (std::size_t i = header_end_;
             i < ahead_.size() && sample.size() < sample_rows_max && !is_other_header(ahead_[i]); ++i) {
            sample.push_back(&ahead_[i]);
            if (has_isbn(ahead_[i]) && !is_catalogue_) books.push_back(&ahead_[i]);
        }
        columns_ = columns_named(names_, options_, books.empty() ? sample : books);
        const Column* sku = columns_.find("sku");
        has_isbns_ = !books.empty() && columns_.system == System::unknown &&
                     (columns_.have_isbn() ||
                      (sku != nullptr && parse_isbn_cell(text_at(*books.front(), sku->index), false).isbn));
        starts_[2] = sums_;
        describe_columns(columns_, names_, sample, notes_);
        check_header(ahead_[header_first_]);
        take_title(sheet, ahead_.front().line);
        if (!sheet.empty()) heading_ = sounds_doubtful(sheet) ? sheet : "";
        for (std::size_t i = 0; i < header_first_; ++i) {
            for (const Cell& cell : ahead_[i].cells)
                take_title(cell.text, ahead_[i].line);
            const std::string text = show_text(ahead_[i]);
            if (i + 1 == header_first_ && split(text, " ").size() < 5 && std::ranges::none_of(text, is_digit))
                take_heading(text);
        }
        note_columns(columns_, names_, notes_);
        for (top_.clear(); top_.size() < header_end_; ahead_.pop_front())
            top_.push_back(std::move(ahead_.front()));
    }

    /// Goes on with the next sheet, or below a second header. Other columns are a question.
    std::optional<RawBook> continue_with(const std::string& sheet) {
        find_header();
        is_skipped_ = true;
        if (!sheet.empty() && !has_books() && std::ranges::none_of(ahead_, has_isbn)) {
            if (!ahead_.empty())
                notes_.add("other-sheet", "The sheet " + shown(sheet) + " has no books.", sheet);
            for (ahead_.clear(); rows_();) {
            }
            return std::nullopt;
        }
        const TextRecord header = ahead_[header_first_];
        const auto line = std::to_string(header.line), key = options_.rows.contains(line) ? line : "all";
        if (!sheet.empty())
            notes_.count("sheet", header.line, "the header of the sheet " + shown(sheet), sheet);
        bool is_same =
            keys_of(names_) == first_keys_ &&
            !mentions(sheet,
                      "all summary total* gesamt* recap* resumen order ordered bestellung commande pedido");
        are_parcels_ &= sheet.empty() || mentions(sheet, parcel_words);
        for (const TextRecord& row : ahead_) // an invoice repeats the books of its delivery note
            for (std::size_t i = 0; i < names_.size() && !sheet.empty() && !are_parcels_; ++i)
                is_same = is_same && !books_.contains(book_key(row, i));
        // A table of a delivery that has only back orders has nothing to book.
        const bool has_only_dues = options_.purpose == Purpose::delivery &&
                                   std::ranges::count(columns_.all, "backorder", &Column::kind) > 0 &&
                                   std::ranges::all_of(columns_.all, [](const Column& column) {
                                       return column.kind != "stock" && !column.kind.empty();
                                   });
        const std::string answer = is_same && key == "all"         ? "take"
                                   : has_only_dues && key == "all" ? "skip"
                                   : options_.rows.contains(key)   ? options_.rows.at(key)
                                                                   : "ask";
        is_skipped_ = answer != "take";
        const char* outcome = answer == "ask" ? "asked" : is_skipped_ ? "left-out" : "text";
        const std::string text = is_same && key == "all" ? "" : show_text(header, outcome);
        if (is_skipped_)
            ahead_.erase(ahead_.begin(), ahead_.begin() + static_cast<std::ptrdiff_t>(header_end_));
        else
            open_table(sheet);
        if (answer != "ask") return std::nullopt;
        RawBook question;
        question.line = header.line;
        question.refuse("unclear-table", "",
                        "another table of books begins with " + shown(text) + "; leave it out with --rows=" +
                            line + "=skip, or read it with --rows=" + line + "=take",
                        text);
        return question;
    }

    std::size_t book_key(const TextRecord& row, std::size_t index) const {
        const std::string_view text = text_at(row, index);
        return std::hash<std::string>()(key_of(names_[index].text) + ' ' +
                                        parse_isbn_cell(text, false).isbn.value_or(key_of(text)));
    }

    bool is_other_header(const TextRecord& row) const {
        if (std::ranges::any_of(row.cells, begins_with_digit, &Cell::text) ||
            texts_in(row.cells).size() < 2 || (!is_skipped_ && is_in_top(row)) ||
            std::ranges::equal(texts_in(row.cells), texts_in(names_), {}, key_of, key_of))
            return false;
        const Columns found = columns_named(row.cells, options_);
        return found.have_isbn() || (found.identify_books() && found.score() > 1);
    }

    /// Notes a text such as "Credit note", "Trade prices" or "All prices in GBP". True if it is a question.
    bool notes_doubt(const std::string& text, std::uint64_t line) {
        const Column* price = columns_.find("price");
        std::string_view code = counts_copies_ ? "" : price_doubt(text, options_);
        if (price != nullptr && code == "heading-currency" && !price->currency.empty()) code = "";
        if (price != nullptr && code == "heading-net" && price->is_retail &&
            std::ranges::count(columns_.all, "amount", &Column::kind) > 0 &&
            !mentions(text, "all alle tous todos"))
            code = ""; // the text is about the other price
        if (price != nullptr && !price->is_retail && code.empty() && options_.purpose != Purpose::delivery &&
            mentions(text, "trade-price* wholesale-price*"))
            code = "heading-net";
        if (options_.purpose == Purpose::delivery &&
            (mentions(text, "credit-note credit-memo return-note order-confirm* quotation proforma pro-forma "
                            "auftragsbest*") ||
             (mentions(text, "returns gutschrift* remission* retour* remittende* ruecksend* avoir abono") &&
              !mentions(text, "accept* within policy remissionsrecht droit faculte"))))
            code = "heading-no-delivery";
        if (code.empty()) return false;
        notes_.count(code, line,
                     code == "heading-net"
                         ? "the heading names trade or net prices, but they are read as selling prices"
                     : code == "heading-period"
                         ? "the heading says when the file is valid, but prices change at once"
                     : code == "heading-currency"
                         ? "the heading names another currency, and no price is converted"
                         : "the heading may mean that no copies came; a file cannot take copies away",
                     text);
        return true;
    }

    void take_title(const std::string& text, std::uint64_t line) {
        if (notes_doubt(text, line)) title_ = excerpt(text);
    }

    /// Below a doubtful heading, a harmless one may begin only a part of its rows.
    void take_heading(const std::string& text) {
        if (!counts_copies_) return;
        constexpr std::string_view orders =
            "your-order order-of bestellung-vom auftrag-vom commande-du office-du pedido-del su-pedido";
        const bool is_later = !mentions(text, orders) && names_other_day(text, options_.today);
        heading_ = is_later || sounds_doubtful(text) ? text : replaced(heading_, ":", "");
    }

    /// Nothing for a row that is no book and no question.
    std::optional<RawBook> book_of(TextRecord& row) {
        RawBook other;
        other.line = row.line;
        if (row.problem.empty() && skips(row, other))
            return other.remarks.empty() ? std::nullopt : std::optional(other);
        const bool if_known = has_isbns_ && row.problem.empty() && !has_code(row);
        const std::string problem =
            row.problem.empty() && separator_ != 0 ? misplaced_cells(row) : row.problem;
        if (!problem.empty())
            other.refuse(row.problem.empty() ? (row.last_line > row.line ? "quote" : "cell-count") : row.code,
                         "", problem);
        if (!problem.empty() && !if_known) {
            sums_ += copies_in(row).value_or(0);
            return other;
        }
        fill_merged_cells(row);
        if (std::vector<Rival> rivals = columns_.rivals; !if_known)
            compare_rivals(columns_, names_, row, options_, notes_);
        else if (const Rival* rival = columns_.open_rival(rivals, row, options_))
            other.refuse("ambiguous-columns", "", question_of(*rival, names_, options_.purpose));
        if (ahead_.empty() && columns_.system == System::wix) read_ahead();
        auto book = mapper_.book_of(row, ahead_.empty() ? nullptr : &ahead_.front());
        if (!book) return book;
        book->from_spreadsheet = true;
        book->if_known = if_known;
        std::ranges::move(other.problems, std::back_inserter(book->problems));
        for (const std::string& text : if_known ? texts_in(row.cells) : std::vector<std::string>())
            if (std::ranges::count_if(text, is_ascii_letter) > 2 && text != book->text("sku"))
                book->put("title", {text});
        if (row.is_hidden)
            notes_.count("filtered-row", row.line, "a hidden row is read like the others", text_at(row, 0));
        book->keeps_cost |= !title_.empty() && is_catalogue_ && !options_.columns.contains("price");
        if (!title_.empty() && !is_catalogue_) book->remarks.push_back({"title", "", title_});
        if (!heading_.empty()) book->remarks.push_back({"heading", "", heading_});
        const bool came = std::ranges::none_of(book->remarks, says_not_delivered, &Remark::text);
        const std::int64_t copies = last_copies_ = copies_in(row).value_or(0);
        sums_ += Sums{copies, came ? copies : 0, if_known ? 0 : copies, came && !if_known ? copies : 0};
        last_book_ = if_known ? 0 : row.line;
        copies_have_cents_ |= !if_known && has_cents(book->text("stock"));
        if (if_known) { // or a heading
            const std::string text = excerpt(book->text("title"), Remark::bytes_max);
            take_heading(text);
            if (options_.purpose == Purpose::prices) take_title(text, row.line);
        }
        for (const Column& column : columns_.taken)
            if (separator_ == 0 && counts_copies_ && !if_known && books_.size() < book_keys_max &&
                is_among(column.field, "id isbn barcode sku title") && !text_at(row, column.index).empty())
                books_.insert(book_key(row, column.index));
        for (const Column& column : columns_.all)
            if (!if_known && titles_.size() < RowRemark::count_max && !is_catalogue_ &&
                (is_among(column.field, "title description") ||
                 (column.field.empty() && columns_.find("title") == nullptr)))
                titles_.insert(key_of(text_at(row, column.index).substr(0, Remark::bytes_max)));
        return book;
    }

    /// Whether the row is no book. A line of text may become the heading of the following rows. It fills
    /// `question` if it casts doubt on a price list, or on a row above it.
    bool skips(const TextRecord& row, RawBook& question) {
        const bool is_empty = repeats_top(row) || has_only_formulas(row), is_total = looks_like_totals(row);
        const bool is_text = !is_empty && !is_total && is_only_text(row);
        after_totals_ = is_total || (after_totals_ && (is_empty || is_text));
        if (is_total && !compare_total(row) && counts_copies_) {
            question.remarks.push_back({"text", "", excerpt(whole_text(row))});
            return true;
        }
        if (is_text) starts_[2] = sums_;
        if (is_text && !is_catalogue_) {
            const std::string text = excerpt(whole_text(row), Remark::bytes_max);
            const bool is_below = last_book_ + 1 == row.line,
                       is_footnote = text.starts_with('*') ||
                                     (text_at(row, 0).empty() && !text.ends_with(':') && is_below &&
                                      !(is_label_of_totals(text, false) && has_cents(text)));
            if (is_below && is_footnote && last_copies_ == 0 && counts_copies_ &&
                !options_.defaults.contains("stock") &&
                !mentions(text, "back-orders backorders dues nachlieferungen reliquats pendientes")) {
                show_text(row); // it says why none came
                return true;
            }
            take_heading(text);
            const bool names_parcel =
                mentions(text, parcel_words) && std::ranges::any_of(text, is_digit) &&
                mentions(text,
                         "separately missing missed separat getrennt fehlt separement manquant aparte falta");
            const auto is_named = [&, key = key_of(whole_text(row))](const std::string& title) {
                return key.find(title) != std::string::npos &&
                       std::ranges::count_if(title, is_ascii_letter) > 5 && titles_.count(title) == 1;
            };
            if (std::ranges::any_of(titles_, is_named) ||
                (options_.purpose == Purpose::prices
                     ? notes_doubt(text, row.line)
                     : names_parcel || (is_footnote && sounds_doubtful(text))))
                question.remarks.push_back({"text", "", text});
            else
                show_text(row);
        } else if (is_empty || after_totals_) {
            if (is_total || options_.rows.contains(std::to_string(row.line))) show_text(row);
            notes_.count("skipped-row", row.line,
                         is_empty ? "a repeated header, or a row without a book, is skipped"
                                  : "a row of totals, or a remark below it, is skipped",
                         text_at(row, 0));
        }
        return is_empty || after_totals_ || is_text;
    }

    std::optional<std::int64_t> copies_in(const TextRecord& row) const {
        const Column* stock = columns_.find("stock");
        const std::string_view text = stock == nullptr ? "" : text_at(row, stock->index);
        for (const char sign : {'.', ','})
            if (const auto copies = parse_count(text, sign))
                return std::clamp(*copies, -amount_max, amount_max);
        return std::nullopt;
    }

    /// A total covers all rows above it, those since the last total, or those since the last heading.
    bool is_sum(std::int64_t total) const {
        return std::ranges::any_of(starts_,
                                   [&](const Sums& start) { return (Sums(sums_ - start) == total).max(); });
    }

    /// False if the row has a total of copies that the rows do not bear out.
    bool compare_total(const TextRecord& row) {
        const auto total = copies_in(row);
        const std::vector<std::string> texts = texts_in(row.cells);
        if (!total ||
            mentions(whole_text(row),
                     "lines titles cartons boxes parcels weight positionen titel pakete packstuecke gewicht "
                     "lignes titres references colis poids lineas titulos bultos cajas peso"))
            return true;
        // A label with one number may stand below any column: "Total ordered, 7", "Total, 120.00".
        if (texts.size() == 2 && !is_sum(*total) &&
            ((has_cents(texts[1]) && !copies_have_cents_) ||
             (columns_.find("stock")->weight > 0 &&
              (sounds_doubtful(texts[0]) || mentions(texts[0], "ordered bestellt")))))
            return true;
        const bool is_right = is_sum(*total) || sums_[0] == 0; // a total may precede its rows
        const std::int64_t part = sums_[0] - starts_[1][0];
        starts_[1] = sums_;
        if (!is_right)
            notes_.count("wrong-total", row.line,
                         "the total is not the sum of the copies above it; a row may be missing or wrong",
                         std::to_string(*total) + " \u2260 " + std::to_string(part == 0 ? sums_[0] : part));
        return is_right;
    }

    /// A merged cell holds for each of its rows, but its copies exist only once.
    void fill_merged_cells(TextRecord& row) const {
        for (const auto& [index, cell] : row.merged) {
            if (option_field(columns_.field_at(index)) == "stock") continue;
            row.cells.resize(std::max(row.cells.size(), index + 1));
            row.cells[index] = cell;
        }
    }

    /// Each page of a printed list begins with the same rows.
    bool repeats_top(const TextRecord& row) const {
        const auto has_name = [&](const Column& column) {
            return key_of(text_at(row, column.index)) == key_of(column.name);
        };
        return std::ranges::all_of(columns_.taken, has_name) || is_in_top(row);
    }

    bool has_any_of(std::string_view fields, const TextRecord& row) const {
        return std::ranges::any_of(columns_.taken, [&](const Column& column) {
            return is_among(column.field, fields) && !text_at(row, column.index).empty();
        });
    }

    bool is_in_top(const TextRecord& row) const {
        return std::ranges::any_of(top_, [&](const TextRecord& above) {
            return std::ranges::equal(above.cells, row.cells, {}, &Cell::text, &Cell::text);
        });
    }

    /// Formulas that were filled down below the last book give zeros and errors.
    bool has_only_formulas(const TextRecord& row) const {
        for (std::size_t i = 0; i < row.cells.size(); ++i) {
            const std::string_view text = text_at(row, i);
            if (text.empty() || is_among(text, formula_errors)) continue;
            const auto [number, mark] = split_quantity(text);
            if (!begins_with_digit(number) || !(mark.empty() || mark == "%" || is_currency_mark(mark)))
                return false;
            if (number.find_first_not_of(columns_.field_at(i).empty() ? "0123456789.," : "0.,") !=
                std::string::npos)
                return false;
        }
        return true;
    }

    /// Whether the row has a code, or a cell that is a whole row with another separator.
    bool has_code(const TextRecord& row) const {
        for (std::size_t i = 0; i < names_.size(); ++i) {
            const std::string_view text = row.merged.contains(i) ? row.merged.at(i).text : text_at(row, i);
            const auto parts = split(text, ",;\t");
            if (parts.size() > 2 && separator_ != ' ' && parse_count(parts.back(), 0) &&
                begins_with_digit(parts.back()))
                return true;
            if (is_among(columns_.field_at(i), "id isbn barcode sku") && !has_any_part(text, "@ : /") &&
                std::ranges::any_of(text, is_digit) &&
                (text.find(' ') == std::string_view::npos ||
                 std::ranges::count_if(text, is_ascii_letter) < 2))
                return !has_isbns_ || parse_isbn_cell(text, false).isbn || has_isbn(row) ||
                       !(has_cents(text) || mentions(whole_text(row), charge_words));
            if (is_among(columns_.field_at(i), "isbn barcode") &&
                (text.starts_with('#') || parse_isbn_cell(text, false).isbn))
                return true;
        }
        return has_isbn(row);
    }

    /// Whether the row is a heading, a footer or a sum, and cannot be a book without its code or number.
    bool is_only_text(const TextRecord& row) const {
        const std::vector<std::string> texts = texts_in(row.cells);
        if (names_.size() > 1 && texts.size() == 1 && after_totals_) return true;
        if (is_catalogue_ || names_.size() < 2 || has_code(row)) return false;
        const auto has = [&](std::string_view fields) { return has_any_of(fields, row); };
        if (has("title sku") && !texts.back().ends_with(':') &&
            (options_.defaults.contains("stock") || !columns_.have_isbn()))
            return false;
        if (std::ranges::none_of(join(texts, ""), is_ascii_letter) && !has("title") && has_isbns_ &&
            counts_copies_)
            return is_sum(copies_in(row).value_or(sums_[0]));
        const bool has_number = has(options_.purpose == Purpose::prices ? "price cost" : "stock");
        const std::string text = join(texts, " ");
        const bool may_be_book = has("title") && !has("isbn barcode") && !sounds_doubtful(text); // "Kim, two"
        return has_isbns_ ? !has_number || texts.size() == 1 ||
                                (std::ranges::none_of(text, is_digit) && !may_be_book)
                          : texts.size() == 1 && std::ranges::any_of(texts[0], is_ascii_letter);
    }

    /// Reads the first rows. The header is the first row, or pair of rows, with the most known names.
    void find_header() {
        while (ahead_.size() < header_rows_max + sample_rows_max && read_ahead()) {
        }
        columns_ = {};
        names_.clear();
        header_first_ = 0;
        header_end_ = 1;
        const auto consider = [&](std::vector<Cell> names, std::size_t first, std::size_t end, bool on_tie) {
            Columns columns = columns_named(names, options_);
            if (columns.score() + (on_tie ? 1 : 0) <= columns_.score()) return;
            columns_ = std::move(columns);
            names_ = std::move(names);
            header_first_ = first;
            header_end_ = end;
        };
        const std::size_t count = std::min(ahead_.size(), header_rows_max);
        for (std::size_t i = 0; i < count && !(columns_.identify_books() && has_isbn(ahead_[i])); ++i)
            if (ahead_[i].problem.empty()) consider(ahead_[i].cells, i, i + 1, i == 0);
        const std::size_t best = header_first_;
        if (best > 0) consider(merged_names(ahead_[best - 1], ahead_[best]), best - 1, best + 1, false);
        if (header_first_ == best && best + 1 < ahead_.size() && may_continue_header(ahead_[best + 1]))
            consider(merged_names(ahead_[best], ahead_[best + 1]), best, best + 2, columns_.identify_books());
        // Spreadsheets leave unnamed columns at the end.
        while (!names_.empty() && folded(names_.back().text).empty())
            names_.pop_back();
    }

    /// Whether the row has no numbers and names no book, like a row of units.
    bool may_continue_header(const TextRecord& row) const {
        return row.problem.empty() && !has_any_of("id title isbn barcode handle", row) &&
               std::ranges::none_of(row.cells,
                                    [](const Cell& cell) { return begins_with_digit(trimmed(cell.text)); });
    }

    void check_header(const TextRecord& header) const {
        if (!header.problem.empty()) throw CatalogFileError(line_of(header) + header.problem);
        std::vector<std::string> names, missing;
        for (const Cell& name : names_) {
            if (!base::normalise(name.text))
                throw NotUtf8(line_of(header) + "the name of a column", name.text);
            if (names.size() < 30) names.push_back(shown(name.text));
        }
        if (!columns_.duplicate.empty())
            throw CatalogFileError(line_of(header) + "two columns are named " + shown(columns_.duplicate) +
                                       ", or alike; rename one, or choose with --columns=FIELD=NAME",
                                   "duplicate-column");
        for (const auto& [field, theirs] : options_.columns)
            if (!theirs.empty() && columns_.find(field) == nullptr) missing.push_back(theirs);
        const bool is_enough =
            options_.partial ? columns_.identify_books() : columns_.find("title") != nullptr;
        if (missing.empty() && !is_enough)
            missing.emplace_back(options_.partial ? "id, isbn or title" : "title");
        if (missing.empty() && options_.purpose == Purpose::prices && columns_.find("price") == nullptr &&
            columns_.find("cost") == nullptr)
            missing.emplace_back("price");
        if (!missing.empty())
            throw CatalogFileError(
                line_of(header) + "no column is named " + join(missing, ", ") + "; it names " +
                    join(names, ", ") +
                    (options_.partial ? ". `--columns=" : ". `bookstorectl import --columns=") +
                    (missing.front() == "price" ? "price" : "title") +
                    "=NAME,...` takes other names, in one of the first " + std::to_string(header_rows_max) +
                    " rows",
                "no-column");
        // A workbook stores 12.00 as 12, and a supplier's list knows nothing of the smallest unit.
        const bool is_ours =
            separator_ != 0 && (columns_.find("id") != nullptr || columns_.system == System::own ||
                                (columns_.find("topic") != nullptr && is_catalogue_));
        const Column* cost = columns_.find("cost");
        if (cost != nullptr && !is_ours && options_.decimals > 0 && !options_.columns.contains("cost"))
            throw CatalogFileError(
                line_of(header) + "the column " + shown(cost->name) +
                    " may have amounts or the smallest unit of the currency; name it Price if it "
                    "has the selling prices; --columns=price=NAME takes it as amounts, and "
                    "--columns=cost=NAME as the smallest unit",
                "cost-unit");
    }

    /// The sign that a separator or a quote of CSV is missing or one too many; else empty.
    std::string misplaced_cells(const TextRecord& row) const {
        for (std::size_t i = 0; row.last_line > row.line && i < row.cells.size(); ++i)
            if (contains_rows(row.cells[i].text, i))
                return "a quoted text runs to line " + std::to_string(row.last_line) +
                       " and looks like rows of the file; a quote within a text is written twice, and the "
                       "text in quotes";
        const auto counted = [&] {
            return "there are " + std::to_string(row.cells.size()) + " cells for " +
                   std::to_string(names_.size()) + " columns; ";
        };
        for (std::size_t i = names_.size(); i < row.cells.size(); ++i)
            if (!folded(row.cells[i].text).empty())
                return counted() + "a text with a separator in it needs quotes";
        for (const Column& column : columns_.taken)
            if (column.index >= row.cells.size() && is_among(column.field, "title topic cost price stock") &&
                (is_catalogue_ || !is_detail(column.field, options_)) &&
                !options_.defaults.contains(std::string(column.field)))
                return counted() + "a separator is missing, or the row is cut off";
        return {};
    }

    /// Whether a stray quote has made one cell of several rows. Prose also has line ends and commas, so in
    /// other columns than the short ones the separators must add up to whole rows, with a number among them.
    bool contains_rows(const std::string& text, std::size_t index) const {
        const std::string lines = replaced(text, "\r\n", "\n");
        const auto line_ends = std::ranges::count_if(lines, [](char c) { return c == '\n' || c == '\r'; });
        const auto separators = std::ranges::count(lines, separator_), per_row = std::ssize(names_) - 1;
        if (line_ends == 0 || separators < per_row || per_row < 1) return false;
        if (!is_among(columns_.field_at(index), " description")) return true;
        return columns_.system == System::unknown && separators % per_row == 0 &&
               separators <= line_ends * per_row &&
               std::ranges::any_of(split(lines, std::string(1, separator_)), [](std::string_view cell) {
                   return begins_with_digit(cell) &&
                          cell.find_first_not_of("0123456789.,") == std::string_view::npos;
               });
    }

    /// "Total" in the first cell that is neither empty nor the quantity, and only numbers after it.
    bool looks_like_totals(const TextRecord& row) const {
        bool labelled = false, is_title = false;
        for (std::size_t i = 0; i < row.cells.size(); ++i) {
            std::string_view text = text_at(row, i);
            const Field field = columns_.field_at(i);
            if (text.empty() || (field == "stock" && begins_with_digit(text) && counts_copies_)) continue;
            if (text.ends_with(':')) text.remove_suffix(1);
            const bool is_amount =
                !is_among(field, is_title ? "topic isbn barcode" : "title topic") && !parse_isbn(text);
            is_title = is_title || field == "title";
            if (labelled ? !is_amount || !begins_with_digit(split_quantity(text).number)
                         : !is_label_of_totals(text, is_title))
                return false;
            labelled = true;
        }
        return labelled;
    }

    Rows rows_;
    Sheets sheets_;
    char separator_;
    const CatalogFileOptions& options_;
    bool counts_copies_ = lists_quantities(options_.purpose);
    bool is_catalogue_ = options_.purpose == Purpose::catalogue;
    Notes& notes_;
    std::deque<TextRecord> ahead_;
    std::vector<TextRecord> top_;                   ///< the header and the rows above it
    std::size_t header_first_ = 0, header_end_ = 1; ///< places in ahead_, until open_table()
    std::vector<Cell> names_;
    Columns columns_;
    RowMapper mapper_;
    Sums sums_{0, 0, 0, 0};                           ///< of the rows so far
    std::array<Sums, 3> starts_{sums_, sums_, sums_}; ///< at the top, the last total and the last heading
    std::multiset<std::string> first_keys_;           ///< of the first table
    std::multiset<std::string> titles_;               ///< the keys of the first texts that may be titles
    std::set<std::size_t> books_;                     ///< the book_key() of a workbook's codes and titles
    std::uint64_t last_book_ = 0;                     ///< its line
    std::int64_t last_copies_ = 0;                    ///< of that book
    bool after_totals_ = false, has_isbns_ = false, is_skipped_ = false, are_parcels_ = false;
    bool copies_have_cents_ = false; ///< "3.00"
    std::string title_, heading_;    ///< those that are a question
};

/// The number of a member as the JSON text has it, if it has a fraction and no exponent. The parsed value
/// does not tell 15.00 from 15.0.
std::optional<std::string> written_fraction(std::string_view json, const std::string& member) {
    const std::string name = '"' + member + '"';
    do { // a value may have the same text
        const std::size_t at = json.find(name);
        if (at == std::string_view::npos) return std::nullopt;
        json = trimmed(json.substr(at + name.size()));
    } while (!json.starts_with(':'));
    json = trimmed(json.substr(1));
    const std::string_view number = json.substr(0, json.find_first_not_of("0123456789.eE+-"));
    if (number.find('.') == std::string_view::npos || number.find_first_of("eE") != std::string_view::npos)
        return std::nullopt;
    return std::string(number);
}

/// Nothing for arrays and objects.
std::optional<Cell> json_cell(const boost::json::value& value) {
    if (const auto* text = value.if_string()) return Cell{std::string(*text)};
    if (value.is_null()) return Cell{};
    if (value.is_bool()) return Cell{value.get_bool() ? "true" : "false"};
    if (value.is_int64()) return Cell{std::to_string(value.get_int64()), Cell::Kind::number};
    if (value.is_uint64()) return Cell{std::to_string(value.get_uint64()), Cell::Kind::number};
    if (!value.is_double()) return std::nullopt;
    std::array<char, 400> digits{}; // the largest double has 309
    char* end = std::to_chars(digits.begin(), digits.end(), value.get_double(), std::chars_format::fixed).ptr;
    return Cell{std::string(digits.data(), end), Cell::Kind::number};
}

/// Each object is a table of one row. Its texts are taken as they are.
class ObjectReader {
public:
    ObjectReader(TextReader& text, const CatalogFileOptions& options, Notes& notes)
        : objects_(text), options_(options), notes_(notes) {
        notes_.add("format", "The file is JSON.", "JSON");
    }

    std::optional<RawBook> next() {
        auto object = objects_.next();
        check_frame(objects_.frame());
        if (!object) return std::nullopt;
        RawBook book;
        book.line = object->line = notes_.own_line(object->line);
        if (object->problem.empty())
            take_members(*object, book);
        else
            book.refuse("unreadable-row", "", object->problem);
        return book;
    }

private:
    void check_frame(const std::string& frame) {
        const auto parts = split(frame, "\"");
        for (std::size_t i = 1; i + 1 < parts.size(); ++i) {
            if (parts[i + 1].starts_with(":[{"))
                notes_.add("one-list", "Only the first list is read, and not " + shown(parts[i]) + ".",
                           excerpt(parts[i]));
            if (i + 2 < parts.size() && usual_field(parts[i]) == "currency" && !options_.currency.empty() &&
                !lists_quantities(options_.purpose) && is_currency_mark(parts[i + 2]) &&
                !marks_currency(parts[i + 2], options_.currency))
                throw CatalogFileError("has prices in " + shown(parts[i + 2]) +
                                       ", but the shop's currency is " + options_.currency);
        }
    }

    /// A purchase price or an ordered quantity must not stand in where an object lacks the better member.
    void require_same_choice() const {
        for (const FileColumn& column : notes_.columns)
            if (column.field == (lists_quantities(options_.purpose) ? "stock" : "cost") &&
                std::ranges::count(notes_.ignored_columns(), column.name) > 0)
                throw CatalogFileError("some objects have only " + shown(column.name) +
                                           ", and others a better member; choose one with --columns=" +
                                           (column.field == "cost" ? "price" : "stock") + "=NAME",
                                       "ambiguous-columns");
    }

    void take_members(TextRecord& row, RawBook& book) {
        boost::json::parse_options lenient;
        lenient.allow_invalid_utf8 = true; // reported later, with the field's name
        lenient.allow_trailing_commas = true;
        boost::system::error_code failure;
        const auto parsed = boost::json::parse(row.json, failure, {}, lenient);
        if (failure) return book.refuse("unreadable-row", "", "is not JSON: " + failure.message());
        if (parsed.get_object().size() < row.members)
            return book.refuse("unreadable-row", "", "has two members with the same name");
        if (row.members > columns_max)
            return book.refuse("unreadable-row", "",
                               "has more than " + std::to_string(columns_max) + " members");
        std::vector<Cell> names;
        std::vector<const boost::json::value*> values;
        for (const auto& member : parsed.get_object()) {
            const auto* text = member.value().if_string();
            // An empty "supplied" must not leave the quantity to another member.
            const bool is_empty = member.value().is_null() || (text != nullptr && text->empty());
            if (is_empty && !lists_quantities(options_.purpose)) continue;
            names.push_back({std::string(member.key())});
            values.push_back(&member.value());
            auto cell = json_cell(member.value());
            row.cells.push_back(cell ? std::move(*cell) : Cell{boost::json::serialize(member.value())});
        }
        Columns& columns = columns_of(names, row);
        compare_rivals(columns, names, row, options_, notes_);
        if (!columns.duplicate.empty())
            return book.refuse("unreadable-row", "", "two members are named " + shown(columns.duplicate));
        book = columns.empty_book(row);
        for (const Column& column : columns.taken)
            take_member(column, *values[column.index], row.json, book);
        if (book.currency.empty()) book.currency = book.text("currency");
    }

    void take_member(const Column& column, const boost::json::value& value, const std::string& json,
                     RawBook& book) {
        const Field field = column.field;
        // Some programs write false for an empty text.
        if (value.is_bool() && !value.get_bool() &&
            !is_among(field, "listed status available archived stock price cost"))
            return;
        auto cell = json_cell(value);
        const auto is_text = [](const boost::json::value& element) { return element.is_string(); };
        if (field == "authors" && value.is_array() && std::ranges::all_of(value.get_array(), is_text)) {
            for (const auto& name : value.get_array())
                book.add_author(name.get_string());
        } else if (!cell && is_among(folded(column.name), "id title topic cost price stock isbn")) {
            book.refuse("invalid", field, folded(column.name) + " must be a text or a number");
        } else if (!cell) {
            notes_.count("member-left-out", book.line, "a member that is a list or an object is left out",
                         column.name);
        } else if (field == "authors") {
            add_authors(book, cell->text, column.is_plural, notes_);
        } else {
            if (field == "cost" && value.is_double())
                cell->text = written_fraction(json, column.name).value_or(cell->text);
            if (field == "price") book.currency = column.currency;
            book.put(field, *cell);
        }
    }

    Columns& columns_of(const std::vector<Cell>& names, const TextRecord& row) {
        constexpr std::size_t known_bytes_max = 256u << 10;
        std::string key;
        for (const Cell& name : names)
            (key += std::to_string(name.text.size()) + ':') += name.text;
        if (const auto found = known_.find(key); ++objects_read_ > sample_rows_max && found != known_.end())
            return found->second;
        known_bytes_ += key.size();
        if (known_bytes_ > known_bytes_max) {
            known_.clear();
            known_bytes_ = key.size();
        }
        Columns& columns =
            known_.insert_or_assign(std::move(key), columns_named(names, options_, {&row})).first->second;
        describe_columns(columns, names, {&row}, notes_);
        note_columns(columns, names, notes_);
        require_same_choice();
        return columns;
    }

    JsonReader objects_;
    const CatalogFileOptions& options_;
    Notes& notes_;
    std::unordered_map<std::string, Columns> known_; ///< by the names of an object's members
    std::size_t known_bytes_ = 0, objects_read_ = 0;
};

} // namespace

RawBooks read_csv(TextReader& text, const CatalogFileOptions& options, Notes& notes) {
    const auto csv = std::make_shared<CsvReader>(
        text, [&](const std::vector<Cell>& names) { return columns_named(names, options).score(); });
    const Rows plain = plain_rows(text, options, csv->names());
    const auto table = std::make_shared<TableReader>(
        plain ? plain : [csv] { return csv->next(); }, [] { return std::nullopt; },
        plain ? ' ' : csv->separator(), options, notes);
    table->start(plain ? "plain text" : "CSV");
    return [table] { return table->next(); };
}

RawBooks read_xlsx(TextReader& bytes, const CatalogFileOptions& options, Notes& notes) {
    const auto workbook =
        std::make_shared<Workbook>([&](char* buffer, std::size_t size) { return bytes.read(buffer, size); });
    const std::vector<std::string>& sheets = workbook->sheets();
    const auto open = [&](std::size_t first) {
        workbook->open_sheet(first, 0);
        // Each further sheet counts its lines from the next full thousand.
        const Sheets others = [workbook, first,
                               next = std::size_t{0}]() mutable -> std::optional<std::string> {
            if (next == first) ++next;
            if (next == workbook->sheets().size()) return std::nullopt;
            workbook->open_sheet(next, (workbook->last_line() / 1'000 + 1) * 1'000);
            return workbook->sheets()[next++];
        };
        return std::make_shared<TableReader>([workbook] { return workbook->next(); }, others, '\0', options,
                                             notes);
    };
    std::size_t sheet = 0;
    auto table = open(sheet);
    while (!table->has_books() && ++sheet < sheets.size())
        table = open(sheet);
    if (sheet == sheets.size()) table = open(sheet = 0);
    table->start("an xlsx workbook", sheets[sheet]);
    return [table] { return table->next(); };
}

RawBooks read_json(TextReader& text, const CatalogFileOptions& options, Notes& notes) {
    return [reader = std::make_shared<ObjectReader>(text, options, notes)] { return reader->next(); };
}

} // namespace bookstore::shop::files
