#include "shop/files/values/book_values.hpp"

#include <algorithm>
#include <cmath>

#include <bookstore/platform/base/money.hpp>

#include "shop/files/cells.hpp"

namespace bookstore::shop::files {
namespace {

std::nullopt_t refuse_value(std::string_view code, BookRow& row, Field field, const std::string& reason,
                            std::string_view text = {}) {
    row.problems.push_back({row.line, std::string(field), reason, std::string(code), excerpt(text)});
    return std::nullopt;
}

std::nullopt_t refuse_text(BookRow& row, Field field, std::string_view text, const std::string& reason,
                           std::string_view code = "invalid") {
    return refuse_value(code, row, field, std::string(field) + " " + shown(text) + reason, text);
}

/// Rounds a computed number to `decimals` if its sheet shows no more than those.
std::string without_hidden_decimals(const Cell& cell, int decimals) {
    const auto wanted = static_cast<std::size_t>(decimals);
    return cell.decimals && *cell.decimals <= wanted ? rounded_to(cell.text, wanted)
                                                     : std::string(unwrapped(cell.text));
}

/// Returns the total cost of `copies` at the exact price in `cell`. Returns nothing unless `rounded` has lost
/// decimals of that price.
std::optional<std::int64_t> unrounded_total(const Cell& cell, std::int64_t rounded, std::int64_t copies,
                                            int decimals) {
    const std::string digits = split_quantity(without_hidden_decimals(cell, decimals)).number;
    if (split(digits, ".,").size() != 2) return std::nullopt;
    constexpr int exact_decimals = 6;
    const auto exact =
        base::parse_amount(rounded_to(replaced(digits, ",", "."), exact_decimals), exact_decimals);
    const double price = static_cast<double>(exact.value_or(0)) / std::pow(10, exact_decimals - decimals),
                 lost = std::abs(price - static_cast<double>(rounded)),
                 total = price * static_cast<double>(copies);
    if (lost == 0 || lost > 0.5 || total <= 0 || total > static_cast<double>(amount_max)) return std::nullopt;
    return std::llround(total);
}

/// Whether a whole number is written like a price. Only 1500.0 is not: pandas writes integers that way.
bool looks_like_price(std::string_view whole_number) {
    const std::size_t point = whole_number.find_first_of(".,");
    return point != std::string_view::npos && whole_number.substr(point) != ".0";
}

/// "an amount such as 12.50 or 12,50"
std::string allowed_price(int decimals) {
    if (decimals == 0) return "a whole amount such as 1250";
    const std::string fraction = "5" + std::string(static_cast<std::size_t>(decimals - 1), '0');
    return "an amount such as 12." + fraction + " or 12," + fraction;
}

/// Whether a text has U+FFFD, or an "Ã" with the second byte of a letter: UTF-8 read as Windows-1252.
bool looks_garbled(std::string_view text) {
    return has_any_part(text, "\xc3\x83\xc2 \xef\xbf\xbd");
}

/// Returns the discount in thousandths of a percent, or 0 if the cell has none: REG, NET, 0 or empty.
std::int64_t discount_of(const RawBook& raw, BookRow& row) {
    constexpr std::int64_t percent = 1'000;
    const std::string_view text = unwrapped(raw.text("purchase_discount"));
    if (text.find_first_of("123456789") == std::string_view::npos) return 0;
    const auto [digits, mark] = split_quantity(text.substr(text.starts_with('-') ? 1 : 0));
    const bool is_number = is_among(mark, " %") &&
                           digits.find_first_not_of("0123456789.,") == std::string::npos &&
                           split(digits, ".,").size() <= 2;
    const std::int64_t rate =
        is_number ? base::parse_amount(rounded_to(replaced(digits, ",", "."), 3), 3).value_or(0) : 0;
    // A bare number up to 1 is refused: 0.4 may mean 40%.
    if (rate > (mark.empty() ? percent : 0) && rate <= 100 * percent) return rate;
    refuse_text(row, "purchase_discount", text, ": allowed is a percentage such as 42.5");
    return 0;
}

template <typename T>
record::Problem problem_with_detail(T Book::* member, const T& value) {
    Book book;
    book.*member = value;
    return book.problem();
}

bool means_no_code(std::string_view text) {
    return is_among(lower_ascii(text), "- n/a na none nan null keine 0");
}

bool is_bookland(std::string_view code) {
    return is_among(code.substr(0, 3), "978 979 9.7 9,7");
}

/// Whether a code that is no valid ISBN was not meant to be one: "MAG 20", or the barcode of a magazine.
bool is_own_code(Field kind, const std::string& text) {
    const auto digits = std::ranges::count_if(text, is_digit);
    if (parse_isbn_cell(text, false).destroyed) return kind != "isbn" && !is_bookland(text);
    if (is_among(text, formula_errors)) return kind != "isbn";
    if (digits == 13 && is_bookland(std::string_view(text).substr(text.find_first_of(decimal_digits))))
        return false;
    if (is_bookland(text) || lower_ascii(text).starts_with("isbn")) return digits < 9;
    return kind != "isbn" || !is_digit(text.front()) || digits < 9 || digits > 10;
}

/// Returns the barcode as a scanner reads it. If a spreadsheet has saved it as a number, removes the
/// separators and restores a UPC's leading zero.
std::string as_scanned(const std::string& barcode) {
    constexpr std::size_t digits_min = 8, upc_digits = 12;
    std::string digits = split_quantity(barcode).number;
    if (digits.ends_with(".0") || digits.ends_with(",0")) digits.resize(digits.size() - 2);
    std::erase_if(digits, [](char c) { return c == ',' || c == '.' || c == ' '; });
    if (std::ranges::any_of(barcode, is_ascii_letter) || !all_digits(digits) || digits.size() < digits_min)
        return barcode;
    return digits.size() == upc_digits - 1 ? '0' + digits : digits;
}

} // namespace

BookValues::BookValues(const CatalogFileOptions& options, Notes& notes) : options_(options), notes_(notes) {
    RawBook raw;
    for (const auto& [name, value] : options_.defaults) {
        if (!base::normalise(value)) throw std::invalid_argument("the default of " + name + " is not UTF-8");
        if (name != "authors") raw.put(field_named(name), {value});
        for (const std::string& author : split_authors(name == "authors" ? value : "", false))
            raw.add_author(author);
    }
    BookRow row;
    take_values(raw, row);
    if (!row.problems.empty()) throw std::invalid_argument("invalid default: " + row.problems.front().reason);
    defaults_ = {std::move(row.book), std::move(row.members)};
    for (const Field field : {"published", "cover", "arrives"})
        if (raw.has(field) && !defaults_.has(field))
            throw std::invalid_argument("invalid default: " + std::string(field) + " " +
                                        shown(raw.text(field)));
    has_decimal_points_ = has_decimal_commas_ = false;
}

BookRow BookValues::row_of(const RawBook& raw) {
    BookRow row;
    row.line = raw.line;
    row.left_out = raw.left_out;
    if (row.left_out) return row;
    row.problems = raw.problems;
    row.form = raw.form;
    row.keeps_cost = raw.keeps_cost;
    forgive_details(row);
    if (!row.problems.empty() && !raw.if_known) return row;
    defaults_.apply_to(row.book);
    take_values(raw, row);
    forgive_details(row);
    if (raw.has("id"))
        row.exported = static_cast<std::uint64_t>(
            std::max<std::int64_t>(parse_count(raw.text("version"), 0).value_or(0), 0));
    require_values(raw, row);
    const bool lacks_price =
        options_.purpose == Purpose::prices && !row.problems.empty() &&
        std::ranges::count(row.problems, "price", &RowProblem::field) == std::ssize(row.problems);
    row.if_known =
        (raw.if_known || lacks_price) && (!identity_of(row.book).empty() || number(row.book.id) != 0);
    if (const auto problem = row.book.problem(); problem && row.problems.empty())
        refuse_value("unreadable-row", row, "", *problem);
    if (!row.problems.empty()) return row;
    if (looks_garbled(row.book.title) || std::ranges::any_of(row.book.authors, looks_garbled))
        notes_.count("garbled", row.line, "letters look damaged by an earlier conversion of the file",
                     row.book.title);
    if (has_any_part(row.book.title, "</ &amp; &nbsp; &#"))
        notes_.count("html-title", row.line, "the title has HTML in it, which the shop shows as it is",
                     row.book.title);
    if (std::string key = folded(row.book.topic);
        topics_.size() < topics_compared_max || topics_.contains(key)) {
        auto& spellings = topics_[std::move(key)];
        if (spellings.size() < 10) spellings.insert(row.book.topic);
    }
    return row;
}

void BookValues::forgive_details(BookRow& row) {
    std::erase_if(row.problems, [&](const RowProblem& problem) {
        if (!is_detail(problem.field, options_)) return false;
        notes_.count("member-left-out", problem.line,
                     "the value of " + problem.field + " is not allowed and is left out", problem.value);
        return true;
    });
}

/// Nothing if the row has no such value, or an unusable one.
template <typename F>
std::optional<typename F::Type> BookValues::value_of(const RawBook& raw, BookRow& row) {
    if constexpr (F::name == "isbn") {
        return isbn_of(raw, row);
    } else if constexpr (F::name == "authors") {
        if (raw.authors.empty()) return std::nullopt;
        const auto problem = problem_with_detail(&Book::authors, raw.authors);
        return problem ? refuse_value("out-of-range", row, "authors", *problem, raw.authors.front())
                       : std::optional(raw.authors);
    } else if constexpr (F::name == "sku") {
        return sku_of(raw, row);
    } else if constexpr (F::name == "purchase_price") {
        const auto paid = purchase_price_of(raw, row);
        return paid ? std::make_optional(paid) : std::nullopt;
    } else if constexpr (std::is_same_v<typename F::Type, std::string>) {
        return text_of(raw, F::name, static_cast<std::size_t>(F::rules.max));
    } else if constexpr (std::is_same_v<typename F::Type, bool>) {
        const auto truth = parse_truth(raw.text(F::name));
        return truth || !raw.has(F::name)
                   ? truth
                   : refuse_text(row, F::name, raw.text(F::name), ": allowed are true and false");
    } else {
        const auto value = F::name == "cost" && raw.has("price") ? price_of(raw, "price", row)
                                                                 : whole_number_of(raw, F::name, row);
        if (F::name == "id" && value.value_or(1) < 1)
            return refuse_value("invalid", row, "id", "id must be a positive number", raw.text("id"));
        return value ? std::optional(static_cast<F::Type>(*value)) : std::nullopt;
    }
}

void BookValues::take_values(const RawBook& raw, BookRow& row) {
    for_each_column([&]<typename F>(F) {
        auto value = value_of<F>(raw, row);
        if (!value) return;
        const bool is_price = F::name == "cost" && raw.has("price");
        if (const auto problem =
                record::check(*value, is_price ? "price, in the smallest unit," : F::name, F::rules)) {
            refuse_value("out-of-range", row, is_price ? "price" : F::name, *problem,
                         raw.text(is_price ? "price" : F::name));
            return;
        }
        F::of(row.book) = std::move(*value);
        row.members.emplace_back(F::name);
    });
}

void BookValues::require_values(const RawBook& raw, BookRow& row) {
    const bool has_price = raw.has("price") || raw.has("cost");
    if (!has_price && !raw.why_no_price.empty())
        notes_.count("no-price", row.line, "no price is taken: " + raw.why_no_price);
    if (options_.partial) {
        if (row.problems.empty() && !raw.has("id") && row.book.title.empty() && row.book.isbn.empty() &&
            row.book.sku.empty())
            refuse_value("no-identity", row, "", "has no id, ISBN or title, so it names no book");
        if (lists_quantities(options_.purpose) && !raw.has("stock"))
            refuse_value("missing", row, "stock",
                         "the quantity is missing; give it with --rows=" + std::to_string(row.line) +
                             "=COPIES");
        return;
    }
    const auto lacks = [&](const std::string& field, const std::string& reason) {
        refuse_value("missing", row, field, reason);
        notes_.count("default-needed", row.line,
                     "there is no " + field + "; " + defaults_option({field}) + " gives such books one",
                     field);
    };
    if (!has_price && !defaults_.has("cost"))
        lacks("price", join({"price is missing", raw.why_no_price}, ": "));
    if (!raw.has("topic") && !defaults_.has("topic")) lacks("topic", "topic must not be blank");
    if (!raw.has("title")) refuse_value("missing", row, "title", "title must not be blank");
    std::ranges::stable_sort(row.problems, {}, [](const RowProblem& problem) {
        return problem.field == "title" ? 0 : problem.field == "topic" ? 1 : 2;
    });
}

void BookValues::observe_date(const RawBook& raw) {
    const DateCell cell = parse_date_cell(unwrapped(raw.text("published")));
    if (cell.order != DateOrder::unknown && !cell.date.empty()) date_orders_.insert(cell.order);
}

bool BookValues::lacks_date_order(const RawBook& raw) const {
    return date_orders_.empty() && parse_date_cell(unwrapped(raw.text("published"))).ambiguous;
}

char BookValues::decimal_sign() const {
    return has_decimal_points_ == has_decimal_commas_ ? '\0' : has_decimal_points_ ? '.' : ',';
}

std::optional<std::int64_t> BookValues::price_of(const RawBook& raw, Field field, BookRow& row) {
    const Cell& cell = raw.cells.at(field);
    const auto [digits, mark] = split_quantity(without_hidden_decimals(cell, options_.decimals));
    const auto refuse = [&](const std::string& reason, std::string_view code = "invalid") {
        return refuse_text(row, field, cell.text, reason, code);
    };
    if (!mark.empty() && !is_currency_mark(mark))
        return refuse(": allowed is " + allowed_price(options_.decimals));
    if (!mark.empty() && options_.currency.empty())
        return refuse(" has a currency, and the shop's is not known", "currency");
    for (const std::string& named : {mark, cell.currency, raw.currency})
        if (!named.empty() && !options_.currency.empty() && !marks_currency(named, options_.currency))
            return refuse(" is in " + shown(named) + ", but the shop's currency is " + options_.currency,
                          "currency");
    char sign = cell.kind == Cell::Kind::number ? '.' : decimal_sign();
    if (cell.kind == Cell::Kind::text && options_.decimals == 0 && sign == 0) // 1,000 yen are not 1 yen
        sign = !digits.contains(',') ? ',' : '.';
    // In a delivery, the user has already been asked about an ambiguous price such as 8.125.
    const bool is_confirmed_fraction =
        options_.purpose == Purpose::delivery && is_among(field, "purchase_price net_price");
    auto value = parse_grouped(digits, options_.decimals, sign);
    if (const auto parts = split(digits, ".,");
        !value && parts.size() == 2 && !parts[0].empty() && !parts[1].empty() &&
        digits.find_first_not_of("0123456789.,") == std::string::npos &&
        (sign != 0 || decimal_sign_of(digits) != 0 || is_confirmed_fraction)) {
        if (!options_.rounds_prices && field == "price")
            return refuse(": allowed is " + allowed_price(options_.decimals) + "; --round-prices rounds it",
                          "decimals");
        value = base::parse_amount(
            rounded_to(replaced(digits, ",", "."), static_cast<std::size_t>(options_.decimals)),
            options_.decimals);
    }
    if (!value) {
        const bool is_ambiguous = sign == 0 && parse_grouped(digits, 0, !digits.contains(',') ? ',' : '.');
        return refuse(std::string(is_ambiguous ? " may have thousands or a fraction" : "") + ": allowed is " +
                          allowed_price(options_.decimals),
                      is_ambiguous ? "ambiguous-number" : "invalid");
    }
    if (cell.kind == Cell::Kind::text) {
        has_decimal_points_ = has_decimal_points_ || decimal_sign_of(digits) == '.';
        has_decimal_commas_ = has_decimal_commas_ || decimal_sign_of(digits) == ',';
    }
    return value;
}

/// Uses the first of these that the row has: the line's total, the purchase price, the discount, the net
/// price. In a catalogue, the purchase price comes before the total.
std::optional<std::int64_t> BookValues::purchase_price_of(const RawBook& raw, BookRow& row) {
    const bool is_delivery = options_.purpose == Purpose::delivery;
    if (is_delivery && row.book.stock == 0) return std::nullopt;
    const auto has = [&](Field field) { return !is_among(raw.text(field), " -"); };
    const Field field = has("purchase_total") && (is_delivery || !has("purchase_price")) ? "purchase_total"
                        : has("purchase_price")                                          ? "purchase_price"
                                                                                         : "net_price";
    const bool has_unusable_price = has("price") && std::ranges::count(row.members, "cost") == 0;
    if (field == "net_price" && !has_unusable_price) row.purchase_discount = discount_of(raw, row);
    if (!has(field) || row.purchase_discount > 0) return std::nullopt;
    if (raw.is_foreign) return refuse_text(row, field, raw.text(field), " may be in another currency");
    const bool is_like_cost = raw.has("cost") && field == "purchase_price" && all_digits(raw.text(field));
    const auto paid = is_like_cost ? whole_number_of(raw, field, row) : price_of(raw, field, row);
    // Treat 0 as unknown in another system's catalogue, which has 0 where nobody has entered a cost.
    if (!paid || (paid == 0 && !is_delivery && !raw.is_own && !is_like_cost)) return std::nullopt;
    if (field != "purchase_total") {
        if (is_delivery && !is_like_cost)
            row.purchase_total =
                unrounded_total(raw.cells.at(field), *paid, row.book.stock, options_.decimals);
        return paid;
    }
    const std::int64_t copies = raw.has("line_copies")
                                    ? parse_count(raw.text("line_copies"), decimal_sign()).value_or(0)
                                    : row.book.stock;
    if (copies <= 0 || row.book.stock <= 0) return std::nullopt;
    // Scale the total: the user's answer to a question may have changed the number of copies.
    const double total =
        static_cast<double>(*paid) * (static_cast<double>(row.book.stock) / static_cast<double>(copies));
    if (total < 0 || total > static_cast<double>(amount_max))
        return refuse_text(row, field, raw.text(field), " is out of range");
    row.purchase_total = std::llround(total);
    return std::nullopt;
}

std::optional<std::int64_t> BookValues::whole_number_of(const RawBook& raw, Field field, BookRow& row) const {
    if (!raw.has(field)) return std::nullopt;
    const Cell& cell = raw.cells.at(field);
    const std::string written = without_hidden_decimals(cell, 0);
    const bool may_be_price = field == "cost" && options_.decimals > 0;
    const auto value = field == "stock" && cell.kind == Cell::Kind::text
                           ? parse_count(written, decimal_sign())
                           : base::parse_amount(written, 0);
    if (value && !(may_be_price && looks_like_price(written))) return value;
    return refuse_text(
        row, field, cell.text,
        std::string(": allowed is a whole number, without thousands separator") +
            (may_be_price ? ", of the smallest currency unit; amounts such as 12.50 need a column named price"
                          : ""));
}

/// The first valid candidate. Without one, a candidate that was meant to be an ISBN refuses a row without an
/// id: that book would not be recognised once the file is corrected. It also refuses a change, because only
/// the ISBN can show that the id is another system's.
std::optional<std::string> BookValues::isbn_of(const RawBook& raw, BookRow& row) {
    std::string problem;
    std::string_view other, wrong;
    bool is_destroyed = false;
    for (const auto& [kind, text] : raw.codes) {
        auto [isbn, destroyed] = parse_isbn_cell(text, kind == "isbn");
        // A spreadsheet that opens 9.78123E+12 shows and saves 9781230000000, whose check digit may be right.
        destroyed = destroyed || (raw.from_spreadsheet && text.size() == 13 && text.ends_with("0000000"));
        if (isbn && !destroyed && (kind != "sku" || (is_bookland(text) && text.size() >= 13))) {
            if (text.size() < 10)
                notes_.count("isbn-padded", row.line,
                             "the ISBN has lost its leading zeros, which are put back", text);
            return isbn;
        }
        if (kind == "sku" || means_no_code(text) || !problem.empty()) continue;
        if (is_own_code(kind, text)) {
            other = text;
            continue;
        }
        wrong = text;
        is_destroyed = destroyed;
        problem = "isbn " + shown(text) +
                  (destroyed ? " was destroyed by a spreadsheet, which took it for a number; format the "
                               "column as text and enter the ISBN again"
                             : " is no ISBN: its length or its check digit is wrong");
    }
    if (!problem.empty() && (options_.partial || !raw.has("id")))
        return refuse_value(is_destroyed ? "isbn-destroyed" : "isbn-wrong", row, "isbn", problem, wrong);
    if (!problem.empty())
        notes_.count("isbn-left-out", row.line, "the ISBN is wrong or destroyed, and is left out",
                     raw.codes.front().second);
    if (!other.empty())
        notes_.count("own-code", row.line,
                     "the code is no ISBN; if it has a digit, it is the SKU of a book without one", other);
    return std::nullopt;
}

/// Returns the row's SKU, unless it is the row's ISBN. For goods without an ISBN, the barcode replaces the
/// SKU, because a scan can find them only by SKU. Any other non-ISBN code is used only if the SKU is missing.
std::optional<std::string> BookValues::sku_of(const RawBook& raw, BookRow& row) const {
    std::string sku(raw.text("sku"));
    if (raw.is_own && !sku.empty()) return sku;
    if (means_no_code(sku)) sku.clear();
    for (const auto& [kind, text] : raw.codes) {
        if (!row.book.isbn.empty() || options_.columns.contains("sku") || means_no_code(text) ||
            std::ranges::none_of(text, is_digit) || !is_own_code(kind, text))
            continue;
        const bool scans = kind == "barcode" ? !parse_isbn_cell(text, false).destroyed
                                             : kind == "isbn" && all_digits(text) && text.size() >= 8;
        if (scans && !sku.empty() && sku != text && sku != as_scanned(text)) {
            if (!record::check(sku, "sku", sku_rules)) row.former_sku = sku;
            notes_.count("barcode-sku", row.line,
                         "the barcode replaces the SKU, so that it scans; --columns=sku=NAME keeps the SKU",
                         sku);
        }
        if (scans || sku.empty()) sku = scans ? as_scanned(text) : text;
        if (scans) break;
    }
    const IsbnCell code = parse_isbn_cell(sku, false);
    if (code.destroyed) return refuse_text(row, "sku", sku, " was destroyed by a spreadsheet");
    return sku.empty() || code.isbn == row.book.isbn ? std::nullopt : std::optional(sku);
}

/// A book can be sold without its date, its cover and the end of its description, so these only give notes.
std::optional<std::string> BookValues::text_of(const RawBook& raw, Field field, std::size_t bytes_max) {
    if (!raw.has(field)) return std::nullopt;
    std::string text(raw.text(field));
    const auto leave_out = [&](const std::string& why) {
        notes_.count(field == "cover" ? "cover-left-out" : "date-left-out", raw.line,
                     why + " and is left out", raw.text(field));
        return std::nullopt;
    };
    const DateOrder known_order = date_orders_.size() == 1 ? *date_orders_.begin() : DateOrder::unknown;
    if (field == "arrives") {
        const std::string date = parse_date_cell(unwrapped(text), known_order).date;
        std::string days = replaced(replaced(lower_ascii(unwrapped(text)), "\u2013", "-"), " to ", "-");
        for (const char* unit : {" ", "days", "day", "tage", "jours"})
            days = replaced(days, unit, "");
        for (const std::string& value : {days, date})
            if (!value.empty() && !problem_with_detail(&Book::arrives, value)) return value;
        return leave_out("the arrival is neither a day such as 2027-04-15 nor days such as 2-4,");
    }
    if (field == "published") {
        const auto [date, ambiguous, order] = parse_date_cell(unwrapped(text), known_order);
        if (date.empty()) return leave_out("the date of publication is not like 1988, 1988-04 or 1988-04-30");
        if (ambiguous)
            notes_.count("date-year-only", raw.line,
                         "day and month cannot be told apart, so only the year is taken", text);
        return date;
    }
    if (field == "cover" && (text.size() > bytes_max || problem_with_detail(&Book::cover, text)))
        return leave_out("the cover is no http or https address of at most " + std::to_string(bytes_max) +
                         " bytes");
    if (field == "cover" && text.starts_with("http") && options_.purpose == Purpose::catalogue)
        notes_.count("cover-origin", raw.line,
                     "a cover is shown only if the setting cover_origins names its site",
                     text.substr(0, text.find('/', text.find("//") + 2)));
    if (field == "condition" && (means_new(text) || (!raw.is_own && means_no_code(text))))
        return raw.has("id") || defaults_.has("condition") ? std::optional<std::string>("") : std::nullopt;
    if (const auto first = trimmed(split(text, ",;|>").front());
        field == "topic" && text.size() > bytes_max && first.size() <= bytes_max) {
        notes_.count("topic-cut", raw.line, "of a long list of categories, the first is taken", first);
        return std::string(first);
    }
    if (field == "description" && text.size() > bytes_max) {
        notes_.count("description-cut", raw.line,
                     "the description is cut to " + std::to_string(bytes_max) + " bytes");
        while ((text[bytes_max] & 0xc0) == 0x80) // within a character
            --bytes_max;
        return std::string(trimmed(std::string_view(text).substr(0, bytes_max)));
    }
    return text;
}

std::string BookValues::defaults_option(const std::vector<std::string>& fields) const {
    const std::string price = options_.decimals == 0
                                  ? "990"
                                  : "9.9" + std::string(static_cast<std::size_t>(options_.decimals - 1), '0');
    std::vector<std::string> parts;
    for (const auto& [field, value] : options_.defaults)
        if (!value.empty()) parts.push_back(join({field, value}, "="));
    for (const std::string& field : fields)
        parts.push_back(field == "topic" ? "topic=books" : "price=" + price);
    const std::string option = "--defaults=" + join(parts, ",");
    return !option.contains(' ') ? option : '"' + option + '"';
}

std::vector<FileNote> BookValues::topic_warnings() const {
    constexpr std::size_t warnings_max = 20;
    std::vector<FileNote> warnings;
    for (const auto& [key, spellings] : topics_) {
        if (spellings.size() < 2 || warnings.size() == warnings_max) continue;
        std::vector<std::string> names;
        std::ranges::transform(spellings, std::back_inserter(names), shown);
        warnings.push_back({"topic-case",
                            std::to_string(names.size()) + " topics differ only in case: " +
                                join(names, ", ") + ". The shop keeps them apart.",
                            join(names, ", ")});
    }
    return warnings;
}

} // namespace bookstore::shop::files
