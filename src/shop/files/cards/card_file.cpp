#include "shop/files/cards/card_file.hpp"

#include <algorithm>
#include <functional>
#include <ranges>
#include <unordered_map>

#include <bookstore/shop/gift_cards.hpp>

#include "shop/files/rows/workbook.hpp"
#include "shop/files/tables/json_objects.hpp"
#include "shop/files/tables/table.hpp"

namespace bookstore::shop::files {

extern const std::string_view card_names_text;

namespace {

constexpr std::string_view card_fields = "code balance status active disabled expires spent currency";

std::string_view card_words(std::string_view head) {
    static const auto lists = lists_in(card_names_text);
    return std::ranges::find(lists, head, &std::pair<std::string, std::string>::first)->second;
}

bool has_any_digit(std::string_view text) {
    return std::ranges::any_of(text, is_digit);
}

bool is_money(std::string_view text) {
    const auto [number, mark] = split_quantity(text);
    return begins_with_digit(number) && number.find_first_not_of("0123456789.,") == std::string::npos &&
           (mark.empty() || is_currency_mark(mark));
}

struct CardColumn {
    std::size_t index = 0;
    std::string name, currency = {};
    std::string_view kind = {}; ///< the list in card_names.txt that has the name; empty if none does
};

CardColumn card_column(std::size_t index, std::string_view name, const CatalogFileOptions& options) {
    CardColumn column{index, excerpt(trimmed(name))};
    std::string key;
    for (const std::string_view word : split(name.substr(0, 200), " _/()[]?\n"))
        if (is_currency_mark(word))
            column.currency = word;
        else if (word != "in" && word != "en")
            key += key_of(replaced(word, "°", ""));
    for (const auto kind :
         split("code number last balance amount rival spent status active disabled expires currency other",
               " "))
        if (column.kind.empty() && is_among(key, card_words(kind))) column.kind = kind;
    for (const auto kind : split("face spent rival expires status disabled active", " "))
        if (column.kind.empty() && mentions(column.name, card_words("word " + std::string(kind))))
            column.kind = kind;
    if (options.columns.contains(std::string(column.kind)) ||
        (column.kind == "number" && options.columns.contains("code")))
        column.kind = "other";
    for (const auto& [field, theirs] : options.columns)
        if (!theirs.empty() && folded(theirs) == folded(name)) column.kind = field;
    return column;
}

/// The names in a row that may be a header.
struct CardHeader {
    std::vector<CardColumn> all;

    CardHeader(const std::vector<Cell>& names, const CatalogFileOptions& options) {
        for (const Cell& name : names)
            all.push_back(card_column(all.size(), name.text, options));
    }
    std::vector<CardColumn> of(std::string_view kinds) const {
        return all | std::views::filter([&](const CardColumn& one) { return is_among(one.kind, kinds); }) |
               std::ranges::to<std::vector>();
    }
    /// Gives one point for a column of codes and one for a column of money. A header needs both.
    std::size_t score() const {
        return (of("code number last").empty() ? 0u : 1u) +
               (of("balance amount face rival").empty() ? 0u : 1u);
    }
};

std::string names_of(const std::vector<CardColumn>& columns, std::string_view separator) {
    std::vector<std::string> names;
    for (const CardColumn& column : columns | std::views::take(30))
        if (!column.name.empty() && !has_any_digit(column.name)) // a JSON member's name may be a secret code
            names.push_back(shown(column.name));
    return join(names, separator);
}

/// Whether the date in `text` is before `today`. Returns nothing if `text` is not a date, or if the answer
/// depends on whether the day or the month comes first.
std::optional<bool> has_passed(std::string_view text, const std::string& today) {
    std::string day(
        text.substr(0, text.contains(':') ? text.find_last_of(" T", text.find(':')) : text.size()));
    if (const auto parts = split(day, "./"); parts.size() == 3 && parts[0].size() < 3 && parts[2].size() == 2)
        day.insert(day.size() - 2, "20");
    const std::string one = parse_date_cell(day, DateOrder::day_first).date,
                      other = parse_date_cell(day, DateOrder::month_first).date;
    const bool passed = one < today.substr(0, one.size());
    if (one.empty() || passed != (other < today.substr(0, other.size()))) return std::nullopt;
    return passed;
}

/// Spreadsheets keep this many digits of a number and turn the rest into zeros.
constexpr std::size_t exact_digits_max = 15;

/// Returns why `code`, the text of `cell`, cannot be the code printed on the card. Empty if it looks intact.
std::string_view damage_of(const std::string& code, const Cell& cell) {
    const std::string plain = lower_ascii(replaced(replaced(code, " ", ""), "-", ""));
    const auto crosses = static_cast<std::size_t>(std::ranges::count(plain, 'x'));
    if (has_any_part(plain, "* • ● … ...") || (code.contains(' ') && mentions(code, card_words("masks"))) ||
        (plain.contains("xxxx") && (2 * crosses >= plain.size() || all_digits(replaced(plain, "x", "")))))
        return "the code is masked or cut off; the file needs whole codes";
    const bool is_number = cell.kind == Cell::Kind::number || cell.text.ends_with(".0");
    if (plain.contains("e+") || cell.kind == Cell::Kind::date ||
        (is_number && plain.size() > exact_digits_max))
        return "a spreadsheet has turned the code into a number or a date; export the file again, and keep "
               "its codes as text";
    return CardCode::of(code).empty() ? "the code of a gift card must have 6 to 64 letters and digits" : "";
}

class CardReader {
public:
    /// `options` must outlive this object.
    explicit CardReader(const CatalogFileOptions& options) : options_(options) {}

    /// Reads a CSV file or a sheet. `separator` is 0 for a sheet.
    void read_table(const Rows& rows, char separator, const std::string& sheet = "") {
        separator_ = separator;
        std::vector<TextRecord> top;
        for (header_.clear(); header_.empty() && top.size() < header_rows_max;) {
            auto row = rows();
            if (!row) break;
            if (!takes_header(*row)) top.push_back(std::move(*row));
        }
        if (header_.empty()) {
            if (!top.empty()) add_other(CardRow{.line = top.front().line, .left_out = "text"});
            return;
        }
        check_heading(sheet);
        for (const TextRecord& row : top) {
            line_ = row.line;
            check_heading(whole_text(row));
            if (std::ranges::any_of(row.cells, is_money, &Cell::text))
                add_other(CardRow{.line = line_, .left_out = "text"});
        }
        if (!top.empty() && top.back().cells.size() > 1 && !is_chosen("balance") &&
            is_among(key_of(text_at(top.back(), balance_.index)), "initial original opening starting"))
            ask_for_balance({balance_});
        while (const auto row = rows())
            if (has_any_digit(text_at(*row, balance_.index)) || !takes_header(*row)) take_row(*row);
    }

    void read_object(const std::vector<Cell>& names, const TextRecord& row) {
        line_ = row.line;
        if (!row.problem.empty()) refuse(row.problem);
        if (header_.empty() || !std::ranges::equal(names, members_, {}, &Cell::text, &Cell::text))
            use_header(CardHeader(members_ = names, options_));
        take_row(row);
        // Count the whole numbers: they may be cents, which many programs and this shop's API use.
        const Cell& balance = row.cells[balance_.index];
        if (balance.kind == Cell::Kind::number && balance.display.empty() && balance.text != "0")
            ++whole_numbers_;
        has_fractions_ = has_fractions_ || !all_digits(balance.text);
    }

    CardFile finish() && {
        if (file_.code_column.empty())
            throw CatalogFileError("no row among the first " + std::to_string(header_rows_max) +
                                       " names the columns code and balance" + likeliest_names_ +
                                       "; --columns=code=NAME,balance=NAME takes other names",
                                   "no-column");
        if (whole_numbers_ > 0 && !has_fractions_ && options_.decimals > 0 && !is_chosen("balance"))
            throw CatalogFileError(
                "the balances are whole numbers, and may be cents; write them like 25.00, or "
                "confirm with --columns=balance=NAME that they are not");
        if (long_numbers_ >= 3 && long_numbers_ == rounded_numbers_ && !is_chosen("code"))
            throw CatalogFileError(
                "all long codes have only zeros after 15 digits, as if a spreadsheet had rounded "
                "them; export the file again, or confirm them with --columns=code=NAME");
        return std::move(file_);
    }

private:
    [[noreturn]] void refuse(std::string_view problem, std::string_view kind = "damaged") const {
        throw CatalogFileError("line " + std::to_string(line_) + ": " + std::string(problem), kind);
    }
    [[noreturn]] void ask_for_balance(const std::vector<CardColumn>& candidates) const {
        refuse("is " + names_of(candidates, " or ") +
                   " what is left on a card today? If so, name that column with --columns=balance=NAME",
               "ambiguous-columns");
    }
    bool is_chosen(const std::string& field) const { return options_.columns.contains(field); }
    bool is_foreign(std::string_view mark) const {
        return !mark.empty() && !options_.currency.empty() && !marks_currency(mark, options_.currency);
    }

    void add_other(std::optional<CardRow> row = {}) {
        if (++other_rows_ > CardFile::other_rows_max)
            refuse("a file has at most " + std::to_string(CardFile::other_rows_max) + " rows without a card",
                   "too-large");
        if (row) file_.rows.push_back(std::move(*row));
    }

    bool takes_header(const TextRecord& row) {
        line_ = row.line;
        if (!row.problem.empty() || std::ranges::any_of(row.cells, is_money, &Cell::text)) return false;
        CardHeader header(row.cells, options_);
        // Never quote a row with a digit in a message: it may contain a card's code.
        if (texts_in(row.cells).size() > 1 && !has_any_digit(whole_text(row)) &&
            (likeliest_names_.empty() || header.score() > 0))
            likeliest_names_ = "; line " + std::to_string(line_) + " has " + names_of(header.all, ", ");
        if (header.score() < 2) return false;
        add_other();
        use_header(std::move(header));
        return true;
    }

    void use_header(CardHeader header) {
        for (const auto& [field, theirs] : options_.columns)
            if (!theirs.empty() && header.of(field).empty())
                refuse("no column is named " + shown(theirs), "no-column");
        const auto codes = header.of(header.of("code").empty() ? "number" : "code");
        if (codes.empty() && !header.of("last").empty())
            refuse("the file has only the last characters of the codes, and needs whole codes", "no-column");
        if (codes.size() != 1)
            refuse("which column has the codes? Name one of " +
                       names_of(codes.empty() ? header.all : codes, ", ") + " with --columns=code=NAME",
                   "ambiguous-columns");
        const bool is_open = header.of("balance").empty();
        const auto balances = header.of(is_open ? "amount face rival" : "balance");
        if (balances.empty())
            refuse("no column is named balance; --columns=balance=NAME takes another", "no-column");
        if (is_open ? balances.size() > 1 || balances[0].kind != "amount"
                    : is_chosen("balance") && balances.size() > 1)
            ask_for_balance(balances);
        code_ = codes.front();
        balance_ = balances.front();
        is_amount_ = is_among(card_column(0, balance_.name, {}).kind, "amount face");
        if (options_.decimals > 0 && mentions(balance_.name, card_words("cents")))
            refuse(shown(balance_.name) + " counts cents; the file needs amounts such as 25.00");
        file_.code_column = code_.name;
        file_.balance_column = balance_.name;
        header_ = std::move(header.all);
    }

    void check_heading(const std::string& text) const {
        if (mentions(text, card_words("void-heading")))
            refuse("a heading or the sheet's name speaks of cards that no longer pay; delete those cards and "
                   "that text");
        if (price_doubt(text, options_) == "heading-currency" || (is_currency_mark(text) && is_foreign(text)))
            refuse("a heading names another currency than the shop's, and no balance is converted");
    }

    /// Returns the cell's amount, or nothing unless it is an amount from 0 to amount_max.
    std::optional<std::int64_t> amount_in(const TextRecord& row, std::size_t index) const {
        const std::string_view text = unwrapped(text_at(row, index));
        if (!is_money(text) || row.cells[index].kind == Cell::Kind::date) return std::nullopt;
        std::string number = split_quantity(text).number;
        const bool is_number = row.cells[index].kind == Cell::Kind::number;
        constexpr std::size_t noise_digits_min = 10; // programs write 12.350000000000001
        if (const auto parts = split(number, ".,"); parts.size() == 2 && parts[1].size() >= noise_digits_min)
            number = rounded_to(replaced(number, ",", "."), 6);
        const char of_text = options_.decimals > 0 ? '\0' : number.contains(',') ? '.' : ',';
        const auto amount = parse_grouped(number, options_.decimals, is_number ? '.' : of_text);
        return amount && *amount <= amount_max ? amount : std::nullopt;
    }

    /// Returns the reason why this column makes the row's card worthless, such as "disabled". Empty if none.
    std::string_view objection(const CardColumn& column, const TextRecord& row) const {
        const std::string_view text = text_at(row, column.index), kind = column.kind;
        if (kind == "currency" && (text.empty() || is_currency_mark(text)))
            return is_foreign(text) ? kind : "";
        if (kind.empty() && !is_chosen("status") && !text.empty() &&
            is_among(key_of(text), card_words("unusable")))
            return "disabled";
        if (!is_among(kind, "status active disabled expires spent currency")) return "";
        const std::string key = key_of(text);
        const bool is_yes = is_among(key, card_words("yes")),
                   is_no = text.empty() || is_among(key, card_words("no"));
        if (kind == "spent") {
            const bool is_day = is_amount_ && !is_money(text) && has_any_digit(text);
            return (is_yes && !has_any_digit(text)) || is_day ? kind : "";
        }
        if (kind == "status" || kind == "active") {
            if (is_yes || is_among(key, card_words("usable")) || (kind == "status" && text.empty()))
                return "";
            if (is_no || is_among(key, card_words("unusable"))) return "disabled";
        } else if (kind != "currency") {
            const auto passed = is_no || is_yes ? is_yes : has_passed(text, options_.today);
            if (kind == "disabled") return is_no ? "" : kind;
            if (passed) return *passed ? "expired" : "";
        }
        refuse("the value of " + shown(column.name) + " is unknown or ambiguous; correct it" +
               (kind == "expires" ? ", e.g. to 2030-12-31" : "") +
               ", or ignore the column with --columns=" + std::string(kind) + "=");
    }

    /// Asks the user to choose the balance column if another column suggests a different balance.
    void compare_balances(const TextRecord& row, std::int64_t balance) const {
        for (const CardColumn& column : header_) {
            const bool is_rival = is_among(column.kind, "balance rival"),
                       may_be_rest = is_amount_ && (column.kind.empty() || column.kind == "spent");
            if (column.index == balance_.index || is_chosen("balance") || !(is_rival || may_be_rest))
                continue;
            const auto other = amount_in(row, column.index);
            if (other && (column.kind == "spent" ? *other > 0
                          : is_rival             ? *other != balance
                                                 : *other < balance))
                ask_for_balance(column.kind == "spent" ? std::vector{balance_}
                                                       : std::vector{balance_, column});
        }
    }

    void check_cells(const TextRecord& row) const {
        const std::size_t width = header_.size();
        const auto has_rows = [&](const Cell& cell) {
            const auto parts = split(cell.text, std::string{separator_, '\n', '\r'});
            return parts.size() > width && std::ranges::any_of(parts, is_money);
        };
        // In "12,35" without quotes, the cents move into the next column.
        const bool is_shifted =
            separator_ != 0 && row.cells.size() > width &&
            (!texts_in({row.cells.begin() + static_cast<std::ptrdiff_t>(width), row.cells.end()}).empty() ||
             (all_digits(text_at(row, balance_.index)) &&
              begins_with_digit(text_at(row, balance_.index + 1))));
        if (is_shifted || (row.last_line > row.line && std::ranges::any_of(row.cells, has_rows)))
            refuse("its cells do not fit the columns; a text with a separator or a quote in it needs quotes");
    }

    std::string code_in(const TextRecord& row) const {
        std::string code(unwrapped(text_at(row, code_.index)));
        if (code.empty()) return code;
        if (const std::string& display = row.cells[code_.index].display; display.starts_with('0'))
            code = display;
        if (code.ends_with(".0")) code.resize(code.size() - 2); // written by pandas
        for (const std::string_view gap : {"\u00a0", "\u202f", "\u2010", "\u2011", "\u2013"})
            code = replaced(code, gap, " ");
        return code;
    }

    /// Returns "sum" or "text" for a row that is not a card, and an empty string for a card.
    std::string_view shape_of(const TextRecord& row, const std::string& code,
                              std::optional<std::int64_t> balance) const {
        if (has_any_digit(code) && !code.contains(' ') && balance) return "";
        const bool is_words = !has_any_digit(code) || code.contains(' ');
        if (is_words && mentions(code.empty() ? whole_text(row) : code, card_words("sums"))) return "sum";
        const bool is_unlike_codes = has_any_digit(code) ? !codes_have_blanks_ : codes_have_digits_;
        if (balance == sum_ && sum_ > 0 && is_words && (code.empty() || (cards_ > 1 && is_unlike_codes)))
            return "sum";
        const std::vector<std::string> texts = texts_in(row.cells);
        if (balance || texts.size() > 1) return "";
        const bool is_prose = code.contains(' ') && code != lower_ascii(code) &&
                              std::ranges::any_of(code, [](char c) { return c >= 'a' && c <= 'z'; });
        return code.empty() || is_prose || code.starts_with('#') ? "text" : "";
    }

    void take_row(const TextRecord& row) {
        line_ = row.line;
        if (!row.problem.empty()) refuse(row.problem);
        CardRow card{.line = line_, .code = code_in(row)};
        const auto balance = amount_in(row, balance_.index);
        card.left_out = shape_of(row, card.code, balance);
        if (card.left_out == "text") check_heading(whole_text(row));
        if (!card.left_out.empty()) return add_other(CardRow{.line = line_, .left_out = card.left_out});
        if (++cards_ > GiftCard::count_max)
            refuse("a shop has at most " + std::to_string(GiftCard::count_max) +
                       " cards; delete those without a balance",
                   "too-large");

        check_cells(row);
        for (const CardColumn& column : header_)
            if (card.left_out.empty()) card.left_out = objection(column, row);
        if (balance && card.left_out.empty()) {
            const Cell& cell = row.cells[balance_.index];
            if (cell.is_struck || (!card.code.empty() && row.cells[code_.index].is_struck))
                card.left_out = "disabled";
            if (is_foreign(split_quantity(unwrapped(trimmed(cell.text))).mark) || is_foreign(cell.currency) ||
                is_foreign(balance_.currency))
                card.left_out = "currency";
        }
        if (card.left_out.empty()) {
            if (!balance) refuse("the balance must be an amount such as 25.00");
            compare_balances(row, *balance);
            card.balance = *balance;
        }
        sum_ += balance.value_or(0);
        check_code(row, card);
        file_.rows.push_back(std::move(card));
    }

    /// Sets `last4`. An unusable code is an error, unless the card is left out; then the code is cleared.
    void check_code(const TextRecord& row, CardRow& card) {
        const std::string_view damage =
            card.code.empty() ? "the code is missing" : damage_of(card.code, row.cells[code_.index]);
        if (!damage.empty()) return card.left_out.empty() ? refuse(damage) : card.code.clear();
        const std::string plain = key_of(card.code);
        card.last4 = CardCode::of(card.code).last4;
        card.code = std::string(trimmed(card.code));
        for (const CardColumn& column : header_)
            if (column.kind == "last" && (code_.kind == "number" || is_chosen("code")) &&
                text_at(row, column.index).size() == 4 &&
                !plain.ends_with(key_of(text_at(row, column.index))))
                refuse(shown(code_.name) + " does not end in " + shown(column.name) +
                       ", so it is not the code");
        if (const auto [earlier, is_new] = lines_.emplace(plain, line_); !is_new)
            refuse("line " + std::to_string(earlier->second) + " has the same code");
        codes_have_digits_ = codes_have_digits_ && has_any_digit(plain);
        codes_have_blanks_ = codes_have_blanks_ || card.code.contains(' ');
        if (plain.size() <= exact_digits_max || !all_digits(card.code)) return;
        ++long_numbers_;
        if (plain.find_first_not_of('0', exact_digits_max) == std::string::npos) ++rounded_numbers_;
    }

    const CatalogFileOptions& options_;
    CardFile file_;
    std::vector<CardColumn> header_; ///< empty until it is found
    CardColumn code_, balance_;
    bool is_amount_ = false;    ///< the name of balance_ suggests a face value
    std::vector<Cell> members_; ///< the names of the last JSON object
    std::string likeliest_names_;
    char separator_ = 0;
    std::uint64_t line_ = 0;
    std::unordered_map<std::string, std::uint64_t> lines_; ///< the line of each code
    std::int64_t sum_ = 0;
    std::size_t cards_ = 0, other_rows_ = 0, long_numbers_ = 0, rounded_numbers_ = 0, whole_numbers_ = 0;
    bool has_fractions_ = false, codes_have_digits_ = true, codes_have_blanks_ = false;
};

CardFile read_cards(TextReader& text, const CatalogFileOptions& options) {
    CardReader reader(options);
    const std::string_view beginning = trimmed(text.ahead());
    if (text.is_zip()) {
        Workbook workbook([&](char* buffer, std::size_t size) { return text.read(buffer, size); });
        for (std::size_t i = 0; i < workbook.sheets().size(); ++i) {
            // Each further sheet counts its lines from the next full thousand.
            workbook.open_sheet(i, i == 0 ? 0 : (workbook.last_line() / 1'000 + 1) * 1'000);
            reader.read_table([&] { return workbook.next(); }, 0, workbook.sheets()[i]);
        }
    } else if (beginning.find_first_of("{[") == 0) {
        for_each_object(text, options, std::bind_front(&CardReader::read_object, &reader));
    } else {
        CsvReader csv(text,
                      [&](const std::vector<Cell>& names) { return CardHeader(names, options).score(); });
        reader.read_table([&] { return csv.next(); }, csv.separator());
    }
    return std::move(reader).finish();
}

} // namespace
} // namespace bookstore::shop::files

namespace bookstore::shop {

CardFile read_card_file(ByteSource source, const CatalogFileOptions& options) {
    for (const auto& [field, name] : options.columns)
        if (!files::is_among(field, files::card_fields))
            throw std::invalid_argument("'" + field + "' is no field of a gift card; allowed are " +
                                        files::replaced(files::card_fields, " ", ", "));
    try {
        files::TextReader text(std::move(source), options.encoding);
        return files::read_cards(text, options);
    } catch (const CatalogFileError& e) {
        std::string text = e.what();
        // Cut off the quoted line: it would reveal a card's code.
        if (!e.encodings.empty())
            text = text.substr(0, text.find(": --encoding")) + ", e.g. --encoding=windows-1252";
        throw CatalogFileError(files::replaced(text, " book", " card"), e.code);
    }
}

} // namespace bookstore::shop
