// Reads the tables of CSV and workbooks: their sheets, headings and totals, and a book for each other row.
#include <algorithm>
#include <array>
#include <cmath>
#include <ranges>
#include <valarray>

#include "shop/files/rows/plain_text.hpp"
#include "shop/files/rows/workbook.hpp"
#include "shop/files/tables/table.hpp"
#include "shop/files/values/exports.hpp"

namespace bookstore::shop::files {
namespace {

/// Opens the next sheet, and returns its name.
using Sheets = std::function<std::optional<std::string>()>;

/// So many codes and titles are compared with the first rows of a later sheet.
constexpr std::size_t book_keys_max = 100'000;
/// The copies in all rows, in those that came, in those with a code, and in those with a code that came.
using Sums = std::valarray<std::int64_t>;

std::multiset<std::string> keys_of(const std::vector<Cell>& names) {
    std::multiset<std::string> keys;
    std::ranges::transform(texts_in(names), std::inserter(keys, keys.end()), key_of);
    return keys;
}

/// Whether a word of the row is an amount other than 0.00.
bool has_money(const TextRecord& row) {
    const std::string text = whole_text(row);
    return std::ranges::any_of(split(text, " ()"), [](std::string_view word) {
        return has_cents(word) && !word.ends_with('%') && has_any_part(word, "1 2 3 4 5 6 7 8 9");
    });
}

class TableReader : Table {
public:
    /// `separator` is 0 for a workbook, and a blank for plain text. Reads the first rows.
    TableReader(Rows rows, Sheets sheets, char separator, const CatalogFileOptions& options, Notes& notes)
        : Table(separator, options),
          rows_(std::move(rows)),
          sheets_(std::move(sheets)),
          notes_(notes),
          mapper_(columns_, options, notes) {
        read_header();
    }

    bool has_books() const {
        return (columns_.identify_books() && columns_.score() > 1) ||
               (columns_.score() > 0 && std::ranges::any_of(ahead_, has_isbn));
    }

    /// Throws CatalogFileError if the header is unusable. `format` is e.g. "CSV".
    void start(const std::string& format, const std::string& sheet = "") {
        if (ahead_.empty()) return;
        notes_.add("format",
                   "The file is " +
                       join({format, std::string(columns_.system == "own" ? "" : columns_.system)},
                            ", exported by ") +
                       ".",
                   separator_ == 0 ? "xlsx" : format);
        if (const std::string line = std::to_string(ahead_[header_first_].line); header_first_ > 0)
            notes_.add("header-line",
                       "The names of the columns are in line " + line + "; the lines above it are skipped.",
                       line);
        if (header_end_ - header_first_ > 1) notes_.add("header-rows", "The header has two rows.");
        first_keys_ = keys_of(names_);
        are_parcels_ = mentions(sheet, word_list("parcels"));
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
            empty_rows_.add(1, EmptyRows::row_bytes_min * row.cells.size() / 8);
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
        columns_ = Columns(names_, options_, books.empty() ? sample : books);
        const Column* sku = columns_.find("sku");
        has_isbns_ = !books.empty() && columns_.system.empty() &&
                     (columns_.have_isbn() ||
                      (sku != nullptr && parse_isbn_cell(text_at(*books.front(), sku->index), false).isbn));
        starts_[2] = sums_;
        describe_columns(columns_, sample, notes_);
        check_header(ahead_[header_first_]);
        ask_about_guesses(columns_, sample, separator_ == 0, options_, notes_);
        const Column* stock = columns_.find("stock");
        names_arrival_ =
            (stock != nullptr && stock->weight > 0) || mentions(sheet, word_list("arrivals")) ||
            std::any_of(
                ahead_.begin(), ahead_.begin() + static_cast<std::ptrdiff_t>(header_first_),
                [](const TextRecord& row) { return mentions(whole_text(row), word_list("arrivals")); });
        take_title(sheet, ahead_.front().line);
        if (!sheet.empty()) heading_ = sounds_doubtful(sheet) ? sheet : "";
        for (std::size_t i = 0; i < header_first_; ++i) {
            for (const Cell& cell : ahead_[i].cells)
                take_title(cell.text, ahead_[i].line);
            const std::string text = show_text(ahead_[i]);
            if (i + 1 == header_first_ && split(text, " ").size() < 5 && std::ranges::none_of(text, is_digit))
                take_heading(text);
        }
        note_columns(columns_, notes_);
        for (top_.clear(); top_.size() < header_end_; ahead_.pop_front())
            top_.push_back(std::move(ahead_.front()));
    }

    /// Goes on with the next sheet, or below a second header. Other columns are a question.
    std::optional<RawBook> continue_with(const std::string& sheet) {
        read_header();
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
        bool is_same = keys_of(names_) == first_keys_ && !mentions(sheet, word_list("summary-sheet"));
        are_parcels_ &= sheet.empty() || mentions(sheet, word_list("parcels"));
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
            (mentions(text, word_list("no-delivery")) ||
             (!names_arrival_ && mentions(text, word_list("orders"))) ||
             (mentions(text, word_list("returns")) && !mentions(text, word_list("terms-of-returns")))))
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
        is_foreign_ |= price_doubt(text, options_) == "heading-currency";
    }

    /// Below a doubtful heading, a harmless one may begin only a part of its rows.
    void take_heading(const std::string& text) {
        if (!counts_copies_) return;
        const bool is_later =
            !mentions(text, word_list("order-of-day")) && names_other_day(text, options_.today);
        heading_ = is_later || sounds_doubtful(text) ? text : replaced(heading_, ":", "");
    }

    /// Nothing for a row that is no book and no question.
    std::optional<RawBook> book_of(TextRecord& row) {
        RawBook other;
        other.line = row.line;
        if (row.problem.empty() && skips(row, other)) {
            if (!fits_line_totals(row) && other.remarks.empty())
                other.remarks.push_back({"text", "", excerpt(whole_text(row))});
            return other.remarks.empty() ? std::nullopt : std::optional(other);
        }
        const bool if_known = has_isbns_ && row.problem.empty() && !has_code(row);
        add_line_total(row);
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
            compare_rivals(columns_, row, options_, notes_);
        else if (const Rival* rival = columns_.open_rival(rivals, row, options_))
            other.refuse("ambiguous-columns", "", question_of(*rival, columns_, options_.purpose));
        if (ahead_.empty() && columns_.system == "Wix") read_ahead();
        auto book = mapper_.book_of(row, ahead_.empty() ? nullptr : &ahead_.front());
        if (!book) return book;
        book->from_spreadsheet = true;
        book->is_foreign = is_foreign_;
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
        const bool is_text = !is_empty && !is_total &&
                             is_only_text(row, !is_catalogue_ && is_sum(copies_in(row).value_or(sums_[0])));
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
                !options_.defaults.contains("stock") && !mentions(text, word_list("back-orders"))) {
                show_text(row); // it says why none came
                return true;
            }
            take_heading(text);
            const bool names_parcel = mentions(text, word_list("parcels")) &&
                                      std::ranges::any_of(text, is_digit) &&
                                      mentions(text, word_list("parcel-missing"));
            const auto is_named = [&, key = key_of(whole_text(row))](const std::string& title) {
                return key.contains(title) && std::ranges::count_if(title, is_ascii_letter) > 5 &&
                       titles_.count(title) == 1;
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
        if (!total || mentions(whole_text(row), word_list("total-of-others"))) return true;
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

    std::optional<double> line_total(const TextRecord& row) const {
        const Column* total = columns_.is_delivery ? columns_.find("purchase_total") : nullptr;
        return total == nullptr ? std::nullopt : number_at(row, total->index);
    }

    void add_line_total(const TextRecord& row) {
        const Column* column = columns_.find("purchase_total");
        if (column == nullptr) return;
        const auto total = line_total(row);
        has_other_costs_ |= !total && std::ranges::any_of(text_at(row, column->index), is_digit);
        line_totals_ += total.value_or(0);
        rounding_ += 0.005;
    }

    /// Checks a row of a delivery that is not a book. Returns false in two cases:
    /// - The row gives a discount on the whole delivery.
    /// - The row gives a total that differs from the sum of the lines, and nothing, such as freight or tax,
    ///   explains the difference.
    bool fits_line_totals(const TextRecord& row) {
        if (!columns_.is_delivery || std::ranges::none_of(columns_.taken, is_purchase_field, &Column::field))
            return true;
        const std::string text = whole_text(row);
        const auto total = line_total(row);
        const auto is_near = [&](double one, double other) { return std::abs(one - other) <= rounding_; };
        const bool is_right =
            total && std::ranges::any_of(line_totals_, [&](double sum) { return is_near(*total, sum); });
        const bool is_total = looks_like_totals(row), has_amount = total.value_or(0) != 0 || has_money(row);
        const double all = line_totals_[0];
        line_totals_[is_total ? 1 : 2] = 0;
        if (is_right || !has_amount || has_only_formulas(row) || repeats_top(row)) return true;
        const auto is_label = [](std::string_view word) {
            return std::ranges::none_of(word, is_ascii_letter) || std::ranges::any_of(word, is_digit) ||
                   is_currency_mark(word) || mentions(word, word_list("totals")) ||
                   mentions(word, word_list("total-of-money"));
        };
        if (!is_total || !std::ranges::all_of(split(text, " "), is_label)) {
            has_other_costs_ = true;
            return !mentions(text, word_list("discounts"));
        }
        if (!total || all == 0 || has_other_costs_ || (!has_money(row) && is_sum(std::llround(*total))) ||
            (*total > all && std::ranges::contains(columns_.amounts, "tax", &Column::field)))
            return true;
        constexpr std::size_t footer_rows_max = 5; // a row such as "of which VAT" may follow the total
        while (ahead_.size() < footer_rows_max && read_ahead()) {
        }
        for (const TextRecord& below : ahead_ | std::views::take(footer_rows_max))
            for (std::size_t i = 0; i < below.cells.size() && !has_code(below); ++i)
                if (is_near(number_at(below, i).value_or(0), *total - all)) return true;
        notes_.count("wrong-total", row.line,
                     "the total is not the sum of the lines' totals; a row may be missing or wrong", text);
        return false;
    }

    /// A merged cell holds for each of its rows, but its copies exist only once.
    void fill_merged_cells(TextRecord& row) const {
        for (const auto& [index, cell] : row.merged) {
            if (is_among(option_field(columns_.field_at(index)), "stock purchase_total")) continue;
            row.cells.resize(std::max(row.cells.size(), index + 1));
            row.cells[index] = cell;
        }
    }

    void read_header() {
        while (ahead_.size() < header_rows_max + sample_rows_max && read_ahead()) {
        }
        find_header(ahead_);
    }

    Rows rows_;
    Sheets sheets_;
    Notes& notes_;
    std::deque<TextRecord> ahead_;
    RowMapper mapper_;
    Sums sums_{0, 0, 0, 0};                           ///< of the rows so far
    std::array<Sums, 3> starts_{sums_, sums_, sums_}; ///< at the top, the last total and the last heading
    std::multiset<std::string> first_keys_;           ///< of the first table
    std::multiset<std::string> titles_;               ///< the keys of the first texts that may be titles
    std::set<std::size_t> books_;                     ///< the book_key() of a workbook's codes and titles
    std::uint64_t last_book_ = 0;                     ///< its line
    std::int64_t last_copies_ = 0;                    ///< of that book
    /// Three running sums of the line totals: since the top, since the last total, and since the last
    /// heading.
    std::valarray<double> line_totals_{0, 0, 0};
    double rounding_ = 0.001;      ///< the rounding error allowed in these sums
    bool has_other_costs_ = false; ///< an amount was seen that line_totals_ lacks
    EmptyRows empty_rows_;
    bool are_parcels_ = false, is_foreign_ = false;
    bool names_arrival_ = false; ///< a heading or a column says that the table lists copies that have come
    bool copies_have_cents_ = false; ///< "3.00"
    std::string title_, heading_;    ///< those that are a question
};

} // namespace

RawBooks read_csv(TextReader& text, const CatalogFileOptions& options, Notes& notes) {
    const auto csv = std::make_shared<CsvReader>(
        text, [&](const std::vector<Cell>& names) { return Columns(names, options).score(); });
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

} // namespace bookstore::shop::files
