// Reads CSV, workbooks and JSON: finds the header, and refuses rows whose cells may be in the wrong columns.
#include <algorithm>
#include <array>
#include <charconv>
#include <deque>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"
#include "import/exports.hpp"
#include "import/workbook.hpp"

namespace bookstore::shop::files {
namespace {

using Rows = std::function<std::optional<TextRecord>()>;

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
                      join({"The column", shown(column.name), "has no usual name, and is taken as",
                            std::string(option_field(column.field)) + "."},
                           " "),
                      column.name);
        if (columns.keeps_cost && is_among(column.field, "price cost"))
            notes.add("invoice-prices",
                      "The file looks like an invoice, so " + shown(column.name) +
                          " may be a purchase price: known books keep their price, and new ones need a "
                          "check. --columns=price=NAME takes it for all.",
                      column.name);
    }
    if (const std::string renamed = columns.renamed(); !renamed.empty())
        notes.add("columns", "Columns: " + renamed + ".");
    for (const std::string& name : columns.ignored) {
        notes.ignore_column(printable_name(name));
        const Column* price = columns.find("price");
        if (price != nullptr && folded(name) == "cost")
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
        const auto taken = std::ranges::find(columns.taken, i, &Column::index);
        if (taken != columns.taken.end()) described->field = option_field(taken->field);
        const auto remark = std::ranges::find(columns.remarks, i, &Column::index);
        if (remark != columns.remarks.end() && is_among(remark->field, "remark status"))
            described->field = "remark";
        for (const TextRecord* row : rows) {
            if (text_at(*row, i).empty() || described->values.size() == FileColumn::values_max) continue;
            const Cell& cell = row->cells[i];
            described->values.push_back(excerpt(cell.display.empty() ? cell.text : cell.display));
        }
    }
}

/// Throws as soon as the rows show that a second column could be the price or the stock, and differs.
void compare_rivals(Columns& columns, const std::vector<Cell>& names, const TextRecord& row,
                    const CatalogFileOptions& options, Notes& notes) {
    using enum Rival::Asks;
    for (Rival& rival : columns.rivals) {
        if (rival.asks == never || is_detail(rival.field, options)) continue;
        const bool is_stock = rival.field == "stock";
        const auto value_of = [&](std::string_view text) {
            return is_stock ? parse_count(text, 0) : parse_grouped(split_quantity(text).number, 2, 0);
        };
        const std::string_view first = text_at(row, rival.taken), second = text_at(row, rival.other);
        const std::int64_t taken = value_of(first).value_or(-1), other = value_of(second).value_or(-1);
        const std::string digits = split_quantity(second).number;
        const bool is_near = columns.find("cost") == nullptr && other / 2 <= taken && taken / 2 <= other;
        const bool fits =
            other >= 0 && !second.ends_with('%') &&
            (is_stock ? other < 1'000
                      : is_near || (digits.size() > 3 && digits.find_first_of(".,") == digits.size() - 3));
        const bool counts = rival.asks == numbers ? fits
                            : rival.asks == fewer ? other >= 0 && other < taken
                                                  : !second.empty() && (rival.asks != copies || other != 0);
        const bool is_same =
            rival.asks != copies &&
            (first == second || (taken >= 0 && taken == other && columns.find("cost") == nullptr));
        rival.has_value |= counts;
        rival.differs |= !is_same && (counts || lists_quantities(options.purpose));
        if (!rival.has_value || !rival.differs) continue;
        note_rival(rival, names, notes);
        throw CatalogFileError(
            join({"both", shown(names[rival.taken].text), "and", shown(names[rival.other].text),
                  is_stock ? "are quantities; choose one with --columns=stock=NAME"
                           : "could be the price; choose one with --columns=price=NAME",
                  is_stock && lists_quantities(options.purpose)
                      ? "(and --rows for lines that need the other, or a sum)"
                      : ""},
                 " "),
            "ambiguous-columns");
    }
}

/// "Subtotal" or "Summe"; outside the column of titles also "Novels total".
bool is_label_of_totals(std::string_view text, bool is_title) {
    constexpr std::string_view labels =
        "total totals subtotal grandtotal summe zwischensumme gesamt gesamtsumme ergebnis gesamtergebnis "
        "soustotal totalgénéral totale totaal";
    const std::string label = lower_ascii(text);
    if (is_among(replaced(replaced(label, " ", ""), "-", ""), labels)) return true;
    const auto words = split(label, " ");
    return !is_title && (is_among(words.front(), labels) || is_among(words.back(), labels));
}

bool is_other_currency(std::string_view mark, const CatalogFileOptions& options) {
    return !options.currency.empty() && !lists_quantities(options.purpose) && is_currency_mark(mark) &&
           !marks_currency(mark, options.currency);
}

/// Notes a title such as "Credit note", "Trade prices" or "All prices in GBP". True if it is a question.
bool note_title(const std::string& title, std::uint64_t line, const CatalogFileOptions& options,
                Notes& notes) {
    const auto note = [&](const char* code, const char* words, const char* text) {
        const bool applies = has_any_part(key_of(title), words);
        if (applies) notes.count(code, line, text, title);
        return applies;
    };
    if (lists_quantities(options.purpose))
        return options.purpose == Purpose::delivery &&
               note("heading-no-delivery",
                    "creditnote creditmemo returns orderconfirm "
                    "quotation proforma gutschrift remission retour "
                    "auftragsbest remittende ruecksend returnnote",
                    "the heading may mean that no copies came; a file cannot take copies away");
    bool asks =
        note("heading-net",
             "tradeprice netprice wholesaleprice exclvat exvat nettopreis einkaufspreis zzglmwst prixht",
             "the heading names trade or net prices, but they are read as selling prices");
    bool is_dated = note("heading-period", "validfrom validuntil effective gueltigab gueltigbis apartirdu",
                         "the heading says when the file is valid, but prices change at once");
    const std::string day = title.substr(std::min(title.find_first_of(decimal_digits), title.size()));
    is_dated &= day.size() <= 4 ||
                !includes_today(day, has_any_part(key_of(title), "until gueltigbis"), options.today);
    for (const std::string_view word : split(title, " ,.:;()")) { // many other codes are also words
        if (!is_among(word, "USD EUR GBP CHF CAD AUD JPY $ € £") || !is_other_currency(word, options))
            continue;
        notes.count("heading-currency", line, "the heading names another currency, and no price is converted",
                    word);
        asks = true;
    }
    return options.purpose == Purpose::prices && (asks || is_dated);
}

class TableReader {
public:
    /// `separator` is 0 for a workbook. Reads the first rows.
    TableReader(Rows rows, char separator, const CatalogFileOptions& options, Notes& notes)
        : rows_(std::move(rows)),
          separator_(separator),
          options_(options),
          notes_(notes),
          mapper_(columns_, notes) {
        while (ahead_.size() <= header_rows_max && read_ahead()) {
        }
        find_header();
    }

    bool has_books() const { return columns_.identify_books() && columns_.score() > 1; }

    /// Throws CatalogFileError if the header is unusable. `format` is e.g. "CSV".
    void start(const std::string& format) {
        if (ahead_.empty()) return;
        Sample sample;
        for (std::size_t i = header_end_; i < ahead_.size(); ++i)
            sample.push_back(&ahead_[i]);
        columns_ = columns_named(names_, options_, sample);
        describe_columns(columns_, names_, sample, notes_);
        check_header(ahead_[header_first_]);
        constexpr std::array origins{"",
                                     "",
                                     ", exported by Shopify",
                                     ", exported by WooCommerce",
                                     ", exported by Square",
                                     ", exported by Goodreads",
                                     ", exported by Amazon",
                                     ", exported by Wix"};
        notes_.add("format",
                   "The file is " + format + origins.at(static_cast<std::size_t>(columns_.system)) + ".",
                   separator_ == 0 ? "xlsx" : "CSV");
        if (header_first_ > 0)
            notes_.add("header-line",
                       "The names of the columns are in line " + std::to_string(ahead_[header_first_].line) +
                           "; the lines above it are skipped.",
                       std::to_string(ahead_[header_first_].line));
        for (std::size_t i = 0; i < header_first_; ++i) {
            std::string text;
            for (const Cell& cell : ahead_[i].cells) {
                if (note_title(cell.text, ahead_[i].line, options_, notes_)) title_ = excerpt(cell.text);
                text = excerpt(join({text, cell.text}, " "), Remark::bytes_max);
            }
            if (options_.purpose != Purpose::catalogue)
                notes_.add_remark({ahead_[i].line, "", "", text, "text"});
        }
        if (header_end_ - header_first_ > 1) notes_.add("header-rows", "The header has two rows.");
        note_columns(columns_, names_, notes_);
        for (; top_.size() < header_end_; ahead_.pop_front())
            top_.push_back(std::move(ahead_.front()));
    }

    std::optional<RawBook> next() {
        while (!ahead_.empty() || read_ahead()) {
            TextRecord row = std::move(ahead_.front());
            ahead_.pop_front();
            if (RawBook question; row.problem.empty() && skips(row, question)) {
                if (question.remarks.empty()) continue;
                return question;
            }
            copies_ += copies_in(row).value_or(0);
            std::string problem = row.problem.empty() && separator_ != 0 ? misplaced_cells(row) : row.problem;
            if (!problem.empty()) {
                RawBook refused;
                refused.line = row.line;
                refused.refuse(row.problem.empty() ? (row.last_line > row.line ? "quote" : "cell-count")
                                                   : row.code,
                               "", std::move(problem));
                return refused;
            }
            fill_merged_cells(row);
            compare_rivals(columns_, names_, row, options_, notes_);
            if (ahead_.empty() && columns_.system == System::wix) read_ahead();
            if (auto book = mapper_.book_of(row, ahead_.empty() ? nullptr : &ahead_.front())) {
                book->from_spreadsheet = true;
                if (row.is_hidden)
                    notes_.count("filtered-row", row.line, "a hidden row is read like the others",
                                 text_at(row, 0));
                if (!title_.empty()) book->remarks.push_back({"title", "", title_});
                if (!heading_.empty()) book->remarks.push_back({"heading", "", heading_});
                if (std::ranges::any_of(book->remarks, says_not_delivered, &Remark::text))
                    missing_copies_ += copies_in(row).value_or(0);
                return book;
            }
        }
        return std::nullopt;
    }

private:
    bool read_ahead() {
        auto row = rows_();
        if (row) ahead_.push_back(std::move(*row));
        return row.has_value();
    }

    /// Whether the row is no book. A line of text becomes the heading of the following rows. It
    /// fills `question` in a price list, and if it is indented or a footnote.
    bool skips(const TextRecord& row, RawBook& question) {
        const bool is_empty = repeats_top(row) || has_only_formulas(row), is_total = looks_like_totals(row);
        const std::string text = is_empty || is_total ? "" : lone_text(row);
        after_totals_ = is_total || (after_totals_ && (is_empty || !text.empty()));
        if (is_total) compare_total(row);
        if (!text.empty() && options_.purpose != Purpose::catalogue) {
            const bool is_price = options_.purpose == Purpose::prices;
            if (!is_price) heading_ = text;
            question.line = row.line;
            if (is_price || text.starts_with('*') ||
                (text_at(row, 0).empty() && !text.ends_with(':') && !after_totals_))
                question.remarks.push_back({"text", "", text});
            else
                notes_.add_remark({row.line, "", "", text, "text"});
        } else if (is_empty || after_totals_) {
            notes_.count("skipped-row", row.line,
                         is_empty ? "a repeated header, or a row without a book, is skipped"
                                  : "a row of totals, or a remark below it, is skipped",
                         text_at(row, 0));
        }
        return is_empty || after_totals_ || !text.empty();
    }

    std::optional<std::int64_t> copies_in(const TextRecord& row) const {
        const Column* stock = columns_.find("stock");
        const std::string_view text = stock == nullptr ? "" : text_at(row, stock->index);
        for (const char sign : {'.', ','})
            if (const auto copies = parse_count(text, sign))
                return std::clamp(*copies, -amount_max, amount_max);
        return std::nullopt;
    }

    /// A total covers all rows above it, those that came, or those since the last total.
    void compare_total(const TextRecord& row) {
        const auto total = copies_in(row);
        if (!total) return;
        const std::int64_t part = copies_ - std::exchange(totalled_copies_, copies_);
        if (*total != part && *total != copies_ && *total != copies_ - missing_copies_)
            notes_.count("wrong-total", row.line,
                         "the total is not the sum of the copies above it; a row may be missing or wrong",
                         std::to_string(*total) + " \u2260 " + std::to_string(part == 0 ? copies_ : part));
    }

    /// A merged cell holds for each of its rows, but its copies exist only once.
    void fill_merged_cells(TextRecord& row) const {
        for (const auto& [index, cell] : row.merged) {
            const auto column = std::ranges::find(columns_.taken, index, &Column::index);
            if (column != columns_.taken.end() && option_field(column->field) == "stock") continue;
            row.cells.resize(std::max(row.cells.size(), index + 1));
            row.cells[index] = cell;
        }
    }

    /// Each page of a printed list begins with the same rows.
    bool repeats_top(const TextRecord& row) const {
        const auto has_name = [&](const Column& column) {
            return key_of(text_at(row, column.index)) == key_of(column.name);
        };
        return std::ranges::all_of(columns_.taken, has_name) ||
               std::ranges::any_of(top_, [&](const TextRecord& above) {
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
            const bool is_taken = std::ranges::count(columns_.taken, i, &Column::index) > 0;
            if (number.find_first_not_of(is_taken ? "0.," : "0123456789.,") != std::string::npos)
                return false;
        }
        return true;
    }

    /// The only cell of a row, such as "Printed on Monday", unless it may be a book that lacks its number.
    std::string lone_text(const TextRecord& row) const {
        const auto is_filled = [](const Cell& cell) { return !trimmed(cell.text).empty(); };
        if (names_.size() < 2 || std::ranges::count_if(row.cells, is_filled) != 1) return "";
        const auto index =
            static_cast<std::size_t>(std::ranges::find_if(row.cells, is_filled) - row.cells.begin());
        const std::string_view text = text_at(row, index);
        const auto column = std::ranges::find(columns_.taken, index, &Column::index);
        const bool may_be_book = column != columns_.taken.end() && !text.ends_with(':') &&
                                 is_among(column->field, "title sku") &&
                                 (options_.defaults.contains("stock") ||
                                  (columns_.find("isbn") == nullptr && columns_.find("barcode") == nullptr));
        // A code, or a whole row with another separator.
        const bool is_code = has_any_part(text, "978 979") || std::ranges::none_of(text, is_ascii_letter) ||
                             (std::ranges::any_of(text, is_digit) &&
                              (text.find(' ') == std::string_view::npos ||
                               (is_digit(text.back()) && has_any_part(text, ", ; \t"))));
        const bool is_text =
            after_totals_ || (options_.purpose != Purpose::catalogue && !may_be_book && !is_code);
        return is_text ? excerpt(text, Remark::bytes_max) : "";
    }

    /// The header is the first row, or pair of rows, with the most known names.
    void find_header() {
        const auto consider = [&](std::vector<Cell> names, std::size_t first, std::size_t end, bool on_tie) {
            Columns columns = columns_named(names, options_);
            if (columns.score() + (on_tie ? 1 : 0) <= columns_.score()) return;
            columns_ = std::move(columns);
            names_ = std::move(names);
            header_first_ = first;
            header_end_ = end;
        };
        const std::size_t count = std::min(ahead_.size(), header_rows_max);
        for (std::size_t i = 0; i < count; ++i)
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
        const auto names_book = [&](const Column& column) {
            return is_among(column.field, "id title isbn barcode handle") &&
                   !text_at(row, column.index).empty();
        };
        return row.problem.empty() && std::ranges::none_of(columns_.taken, names_book) &&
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
                    (missing.front() == "price" ? "price" : "title") + "=NAME,...` takes other names",
                "no-column");
        // A workbook stores 12.00 as 12, so its cells do not tell an amount from the smallest unit.
        const Column* cost = columns_.find("cost");
        if (cost != nullptr && separator_ == 0 && options_.decimals > 0 && !options_.columns.contains("cost"))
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
                (options_.purpose == Purpose::catalogue || !is_detail(column.field, options_)) &&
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
        const auto column = std::ranges::find(columns_.taken, index, &Column::index);
        if (column != columns_.taken.end() && column->field != "description") return true;
        return columns_.system == System::unknown && separators % per_row == 0 &&
               separators <= line_ends * per_row &&
               std::ranges::any_of(split(lines, std::string(1, separator_)), [](std::string_view cell) {
                   return begins_with_digit(cell) &&
                          cell.find_first_not_of("0123456789.,") == std::string_view::npos;
               });
    }

    /// "Total" in the first cell that is not empty, and only numbers after it.
    bool looks_like_totals(const TextRecord& row) const {
        bool labelled = false, is_title = false;
        for (std::size_t i = 0; i < row.cells.size(); ++i) {
            std::string_view text = text_at(row, i);
            if (text.empty()) continue;
            if (text.ends_with(':')) text.remove_suffix(1);
            const auto column = std::ranges::find(columns_.taken, i, &Column::index);
            const Field field = column == columns_.taken.end() ? "" : column->field;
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
    char separator_;
    const CatalogFileOptions& options_;
    Notes& notes_;
    std::deque<TextRecord> ahead_;
    std::vector<TextRecord> top_;                   ///< the header and the rows above it
    std::size_t header_first_ = 0, header_end_ = 1; ///< places in ahead_, until start()
    std::vector<Cell> names_;
    Columns columns_;
    RowMapper mapper_;
    std::int64_t copies_ = 0, missing_copies_ = 0, totalled_copies_ = 0; ///< in the rows so far
    bool after_totals_ = false;
    std::string title_, heading_; ///< a title that is a question; the latest line of text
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
            if (i + 2 < parts.size() && usual_field(parts[i]) == "currency" &&
                is_other_currency(parts[i + 2], options_))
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
        if (const auto found = known_.find(key); ++objects_read_ > header_rows_max && found != known_.end())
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
    const auto table =
        std::make_shared<TableReader>([csv] { return csv->next(); }, csv->separator(), options, notes);
    table->start("CSV");
    return [table] { return table->next(); };
}

RawBooks read_xlsx(TextReader& bytes, const CatalogFileOptions& options, Notes& notes) {
    const auto workbook =
        std::make_shared<Workbook>([&](char* buffer, std::size_t size) { return bytes.read(buffer, size); });
    const auto open = [&](std::size_t sheet) {
        workbook->open_sheet(sheet);
        return std::make_shared<TableReader>([workbook] { return workbook->next(); }, '\0', options, notes);
    };
    const std::vector<std::string>& sheets = workbook->sheets();
    std::size_t sheet = 0;
    auto table = open(sheet);
    while (!table->has_books() && ++sheet < sheets.size())
        table = open(sheet);
    if (sheet == sheets.size()) table = open(sheet = 0);
    table->start("an xlsx workbook");
    if (sheets.size() > 1)
        notes.add("one-sheet",
                  "Of its " + std::to_string(sheets.size()) + " sheets only " + shown(sheets[sheet]) +
                      " is read.",
                  sheets[sheet]);
    return [table] { return table->next(); };
}

RawBooks read_json(TextReader& text, const CatalogFileOptions& options, Notes& notes) {
    return [reader = std::make_shared<ObjectReader>(text, options, notes)] { return reader->next(); };
}

} // namespace bookstore::shop::files
