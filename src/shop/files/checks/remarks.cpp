// Judges the text beside and above a row, and applies the user's answers.
#include <algorithm>
#include <array>

#include "shop/files/columns/columns.hpp"

namespace bookstore::shop::files {
namespace {

/// Whether the date in `text` is on or before `today` (with `ends`: on or after), in both day-month orders.
bool includes_today(std::string text, bool ends, std::string_view today) {
    if (text.size() > 3 && text.find_last_of("./-") == text.size() - 3 && text.find_first_of("./-") < 3)
        text.insert(text.size() - 2, "20"); // 01.03.27
    return std::ranges::all_of(
        std::array{DateOrder::day_first, DateOrder::month_first}, [&](DateOrder order) {
            const std::string day = parse_date_cell(text, order).date;
            return !day.empty() && (ends ? day >= today.substr(0, day.size()) : day <= today);
        });
}

bool is_figure(std::string_view text) {
    const auto [number, mark] = split_quantity(text);
    return number.find_first_not_of("0123456789.,-") == std::string::npos &&
           (is_among(mark, " %") || is_currency_mark(mark));
}

/// Whether each word of `text` is one of the `words`, or the terms of a free copy.
bool consists_of(std::string_view text, std::string_view words) {
    return std::ranges::any_of(text, is_ascii_letter) &&
           std::ranges::all_of(split(text, " ,.:;()-"), [&](std::string_view word) {
               const std::string key = key_of(word);
               return key.empty() || is_among(key, words) || is_among(word, "11/10 13/12");
           });
}

/// The meaning of a remark for its row. Naming the column of quantities answers `open`, but not `doubtful`.
enum class Saying { nothing, came, missing, open, doubtful, other_paper };

Saying saying_of(const Remark& remark, const CatalogFileOptions& options) {
    using enum Saying;
    const auto& [role, column, text, is_constant] = remark;
    const std::string key = key_of(text), day = text.size() > 5 ? parse_date_cell(text).date : "";
    const auto digits = std::ranges::count_if(text, is_digit);
    const bool is_delivery = options.purpose == Purpose::delivery;
    if (role == "total" || (is_delivery && role != "detail" && text.starts_with('-') && is_figure(text) &&
                            digits > 2)) // a credit
        return digits > 0 && has_any_part(text, "- ( − CR") && !has_any_part(text, ",- .-") ? open : nothing;
    if (is_among(role, "title text pack amount unfollowed")) return other_paper; // such as a credit note
    if (role == "carton") return doubtful;
    if (role == "heading") return text.ends_with(':') && says_not_delivered(text) ? missing : doubtful;
    if (options.purpose == Purpose::prices &&
        mentions(column, "min minimum moq mindestmenge mindestabnahme") && parse_count(text, 0) > 1)
        return doubtful;  // a bulk price
    if (role == "detail") // also "Emma (to follow)"
        return is_delivery && (says_not_delivered(text) ||
                               std::ranges::any_of(split(text, "-()[]*"), says_not_delivered))
                   ? doubtful
                   : nothing;
    if ((is_delivery && is_among(key, word_list("credit"))) ||
        mentions(text, is_among(key_of(column), "unit uom einheit unite unidad")
                           ? "box* carton* case* pack* karton* ve caja*"
                           : "box-of carton-of case-of pack-of"))
        return other_paper; // the number is not that of copies that came
    const bool is_day =
        (!day.empty() && (day.size() > 4 || digits > 4)) || (digits == 6 && split(text, "./").size() == 3);
    if (options.purpose == Purpose::prices) {
        if (is_day && day != options.today)
            return includes_today(text, false, options.today) ? open : doubtful;
        return price_doubt(text, options).empty() ? nothing : doubtful;
    }
    if (options.purpose == Purpose::count && role != "remark") return nothing;
    if (const auto truth = parse_truth(key); truth && digits == 0 && role == "status")
        return *truth ? came : missing;
    if (is_among(role, "status remark") && says_not_delivered(text))
        return options.purpose == Purpose::count ? nothing : missing;
    if (sounds_doubtful(text) || (role == "status" && key == "0")) return doubtful;
    const bool is_status = role == "status" || mentions(column, word_list("statuses"));
    if (role.empty() && !is_status) return nothing;
    if (is_day) return !options.today.empty() && day > options.today ? open : nothing;
    if (names_other_day(text, options.today)) return open;
    const auto words = split(text, " ");
    const auto is_reference = [](std::string_view word) { // not "15/03"
        return std::ranges::count_if(word, is_digit) >= 3 && (word.size() > 5 || !has_any_part(word, "/"));
    };
    const bool is_labelled =
        role == "odd" ? !parse_count(words[0], 0) // not "100 lost"
                      : words.size() <= 3 && mentions(words[0], "po ref order auftrag commande pedido");
    if ((role == "odd" && (is_figure(text) || (digits > 0 && words.size() == 1))) ||
        ((words.size() == 1 || is_labelled) && std::ranges::any_of(words, is_reference)))
        return nothing; // a reference or an amount
    if (consists_of(text, word_list("came")) && !is_among(key, "in stock")) return came;
    // A status that the shop cannot read may say that nothing came.
    if (is_constant && digits == 0 &&
        (is_status ? consists_of(text, word_list("settled")) : !mentions(text, word_list("not-yet"))))
        return nothing;
    const bool is_harmless = is_delivery && consists_of(text, word_list("harmless")) &&
                             (!mentions(text, "return") || mentions(text, "sale-or-return"));
    return is_harmless ? nothing : open;
}

std::string answer_for(const CatalogFileOptions& options, const std::string& key) {
    if (key.empty() || is_digit(key.front())) return options.rows.contains(key) ? options.rows.at(key) : "";
    const auto found =
        std::ranges::find(options.rows, folded(key), [](const auto& one) { return folded(one.first); });
    return found == options.rows.end() ? "" : found->second;
}

/// A book that lacks a recount may have been counted once.
bool is_other_count(const Remark& remark) {
    return remark.role == "other-count" && remark.text != "-";
}

bool is_about_money(const Remark& remark) {
    return is_among(remark.role, "amount unfollowed");
}

/// Sets RowRemark::text, and the outcome that the row has without an answer.
void judge_row(const RawBook& book, const CatalogFileOptions& options, bool is_confirmed, RowRemark& into) {
    const bool is_delivery = options.purpose == Purpose::delivery;
    std::set<Saying> said;
    bool is_general = book.keeps_cost; // no answer for a column settles the row
    for (const Remark& remark : book.remarks) {
        Saying saying = saying_of(remark, options);
        const std::string text = join({remark.column, remark.text}, ": ");
        const bool is_text =
            !is_among(remark.role, "detail total") && saying == Saying::nothing && !is_figure(remark.text);
        if (saying > Saying::came)
            into.text = excerpt(join({text, into.text}, "; "), 2 * Remark::bytes_max);
        else if ((is_text || remark.role == "remark") && into.text.size() < Remark::bytes_max)
            into.text = join({into.text, text}, "; ");
        const bool has_key =
            !remark.column.empty() && !is_digit(remark.column[0]) && folded(remark.column) != "all";
        const std::string answer =
            has_key && saying >= Saying::open ? answer_for(options, remark.column) : "";
        const bool may_count =
            lists_quantities(options.purpose) && std::ranges::any_of(remark.text, is_digit);
        if (answer == "take" || (answer == "ignore" && saying == Saying::open && !may_count)) continue;
        if (saying >= Saying::open && (into.column.empty() || answer == "skip")) into.column = remark.column;
        is_general |= saying >= Saying::open && !has_key;
        said.insert(saying);
    }
    if (is_general) into.column.clear();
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
    judge_row(book, options, book.is_confirmed && answer_for(options, "all").empty(), row);
    const bool is_text = !book.remarks.empty() && book.remarks.front().role == "text";
    if (is_text) row.outcome = "asked";
    book.keeps_cost |= is_price && row.outcome == "asked";
    if (row.outcome != "asked") row.column.clear();
    const std::string answer = row.outcome != "asked" || options.rows.contains(line)
                                   ? answer_for(options, line)
                               : answer_for(options, row.column) == "skip" ? "skip"
                                                                           : answer_for(options, "all");
    book.if_known = book.if_known && !options.rows.contains(line);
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
    } else if (const auto doubt = std::ranges::find_if(book.remarks, is_about_money);
               row.outcome == "asked" && doubt != book.remarks.end()) {
        const bool is_amount = doubt->role == "amount";
        book.refuse(is_amount ? "unclear-amount" : "unclear-column", "",
                    (is_amount ? "the amounts leave open what the line costs ("
                               : "the shop cannot follow this tax or price (") +
                        row.text + "); answer with --rows=" + line + "=take or --rows=" + line + "=skip" +
                        (is_amount ? ". `take` takes the total, or else the net price; "
                                     "--columns=purchase_price=NAME chooses a column for all lines"
                                   : ""),
                    row.text);
    } else if (row.outcome == "asked" && !is_price) { // only the shop knows whether a price would change
        book.refuse("unclear-status", "stock",
                    "the quantity " + shown(row.number) + " may not hold" +
                        (row.text.empty() ? "" : " (" + row.text + ")") + "; answer with --rows=" + line +
                        "=take, --rows=" + line + "=skip or --rows=" + line + "=COPIES",
                    row.text);
    }
    if (!row.text.empty() || book.if_known || options.rows.contains(line) ||
        (!is_price && row.outcome != "read"))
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
    const bool is_sold = is_among(status, word_list("sold"));
    if (is_negative || is_sold || is_among(stock, "outofstock soldout")) book.cells["stock"] = {"0"};
    if (is_sold || is_among(status, word_list("hidden"))) book.cells["listed"] = {"false"};
    if (is_among(status, "forsale onsale visible true") ||
        (updates_stock && is_among(status, "available active instock")))
        book.put("listed", {"true"}); // without the stock, "available" may be a supplier's word
    if (!status.empty() && book.text("listed") == "false")
        notes.count("hidden-row", book.line, "the book is sold or hidden, and is taken as unlisted",
                    book.text("title"));
}

} // namespace

bool says_not_delivered(std::string_view text) {
    return is_among(key_of(text), word_list("not-delivered"));
}

bool sounds_doubtful(std::string_view text) {
    std::string rest = lower_ascii(text);
    for (const char* harmless : {"next page", "balance due", "amount due", "total due"})
        rest = replaced(rest, harmless, "");
    return mentions(rest, word_list("doubtful")) || says_not_delivered(text);
}

bool names_other_day(std::string_view text, std::string_view today) {
    const std::string_view from = word_list("from"), until = word_list("until"), months = word_list("months"),
                           vague = word_list("vague-day");
    if (std::ranges::none_of(text, is_digit) && !mentions(text, months) && !mentions(text, vague))
        return false;
    const auto is_date = [](std::string_view word) {
        return parse_date_cell(word, DateOrder::day_first).date.size() > 4 ||
               (word.size() == 8 && is_digit(word[0]) && split(word, "./").size() == 3);
    };
    const auto words = split(text, " ,:;()");
    for (auto word = words.begin(); word != words.end(); ++word) {
        const bool ends = mentions(*word, until), is_led = ends || mentions(*word, from);
        const bool is_small =
            !word->empty() && is_digit(word->front()) && std::ranges::count_if(*word, is_digit) < 3;
        if (!is_led &&
            (today.empty() || *word == "may" || !(is_small || is_date(*word) || mentions(*word, months))))
            continue;
        std::string day;
        auto part = is_led ? word + 1 : word;
        for (; part != words.end() && part - word < 8 && !mentions(*part, until); ++part) {
            if (!part->empty() && is_digit(part->front())) // "1st"
                day = join({day, std::string(part->substr(0, part->find_first_of("snrte")))}, " ");
            else if (mentions(*part, months) || (is_led && !ends && day.empty() && mentions(*part, vague)))
                day = join({day, std::string(*part)}, " ");
            else if (!is_among(*part, " de of") && (part->size() > 3 || day.size() > 3 || !is_led))
                break;
        }
        const bool is_day =
            mentions(day, months) || mentions(day, vague) || is_date(*word) ||
            (is_led && (std::ranges::count_if(day, is_digit) > 4 || has_any_part(day, "202 203")));
        if (is_day &&
            !includes_today(is_date(*word) && is_digit(word->back()) ? std::string(*word) : day, ends, today))
            return true;
        if (is_day && part != word) word = part - 1;
    }
    return false;
}

std::string_view price_doubt(std::string_view text, const CatalogFileOptions& options) {
    const auto words = split(text, " ,:;()");
    bool is_net = mentions(text, word_list("net-prices"));
    for (const std::string_view word : words) {
        const std::string mark = lower_ascii(word.substr(0, word.find('.'))); // other codes are words
        if (is_among(mark, "usd eur gbp chf cad aud jpy $ € £ euros pounds sterling dollars") &&
            !options.currency.empty() && !marks_currency(mark, options.currency))
            return "heading-currency";
        is_net |= is_among(mark, "net nett netto neto netos ht") && // but not the terms of payment
                  (words.size() < 3 || std::ranges::none_of(text, is_digit));
    }
    const bool dates_book = // "Reprint due in May"
        mentions(text, word_list("about-books")) && !mentions(text, word_list("about-prices"));
    return !dates_book && names_other_day(text, options.today) ? "heading-period"
           : is_net                                            ? "heading-net"
                                                               : "";
}

bool is_detail(Field field, const CatalogFileOptions& options) {
    if (is_purchase_field(field)) return true;
    if (field == "topic") return options.partial || options.defaults.contains("topic");
    return is_among(field, "description authors coauthors publisher published cover sku shelf binding "
                           "orderable arrives supplier minimum on_order untracked") ||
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
    if (book.has("purchase_total") && book.has("stock")) // an answer may change the stock
        book.put("line_copies", book.cells.at("stock"));
    for (const Field field : {"title", "description"})
        if (const std::string_view text = book.text(field);
            options.purpose == Purpose::delivery && has_any_part(text, "- ( [ *"))
            book.remarks.push_back({"detail", std::string(field), excerpt(text, Remark::bytes_max)});
    if (options.purpose == Purpose::delivery && book.has("version"))
        book.remarks.push_back({"title", "", "the shop's own export"});
    if (options.purpose != Purpose::catalogue || !options.rows.empty() ||
        std::ranges::any_of(book.remarks, is_about_money))
        take_answer(book, options, notes);
}

} // namespace bookstore::shop::files
