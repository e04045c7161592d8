// Finds the columns with purchase prices. These are never taken for the selling price or the stock.
#include <algorithm>
#include <cmath>

#include "shop/files/book_csv.hpp"
#include "shop/files/columns/columns.hpp"

namespace bookstore::shop::files {
namespace {

bool says_free(std::string_view text) {
    return is_among(key_of(text), word_list("free"));
}

/// Whether the text is meant as a number other than 0. It may be mistyped.
bool has_figure(std::string_view text) {
    return text.find_first_of("123456789") != std::string_view::npos;
}

bool has_numbers(const Column& column, const Sample& rows) {
    return std::ranges::any_of(rows, [&](const TextRecord* row) {
        return has_figure(text_at(*row, column.index)) || says_free(text_at(*row, column.index));
    });
}

bool has_percent_sign(const Column& column, const TextRecord& row) {
    return has_any_part(column.name + row.cells[column.index].text + row.cells[column.index].display, "%");
}

bool is_usual_discount(double value) {
    return value == 100 || (value >= 15 && value <= 65 && std::fmod(value, 0.5) == 0);
}

/// Whether the values look like the book trade's usual discounts in percent. Other values may be amounts,
/// fractions, or a cash discount off a net price.
bool has_trade_discounts(const Column& column, const Sample& rows) {
    int balance = 0, others = 0;
    bool may_be_amounts = false;
    for (const TextRecord* row : rows) {
        const double value = std::abs(number_at(*row, column.index).value_or(0));
        if (value == 0) continue;
        if (is_usual_discount(value) || has_percent_sign(column, *row)) {
            balance += value >= 10 ? 1 : -1;
        } else { // the user will be asked about this row
            ++others;
            may_be_amounts |= value != std::floor(value) || has_cents(text_at(*row, column.index));
        }
    }
    return balance > (may_be_amounts ? others : 0) && !column.hints.has("money") && !rows[0]->is_object;
}

bool has_amount(const Columns& columns, std::string_view fields) {
    return std::ranges::any_of(columns.amounts,
                               [&](const Column& one) { return is_among(one.field, fields); });
}

/// Whether the table has a column about packs, in which case a price may be per pack.
bool has_packs(const Columns& columns) {
    return std::ranges::count(columns.all, "pack", &Column::kind) > 0;
}

/// Whether the column really holds the field that its name suggests, judged by its remark, its values and the
/// other columns.
bool is_borne_out(const Column& column, const Columns& columns, const Sample& rows) {
    if (!is_among(column.remark, " %") && !is_currency_mark(column.remark) &&
        !mentions(column.remark, word_list("without-tax")))
        return false;
    if (column.field == "purchase_discount")
        return column.key == "purchasediscount" || has_trade_discounts(column, rows);
    const bool is_total = column.field.ends_with("_total");
    if (is_total && columns.find("stock") == nullptr) return false;
    if (is_total && !has_amount(columns, "net plain") && !has_amount(columns, "discount")) {
        // Without a unit price or a discount, we cannot tell whether the total includes tax or undelivered
        // copies.
        if (std::ranges::count(columns.all, "ordered", &Column::kind) > 0) return false;
        if (column.field == "line_total" && has_amount(columns, "tax") && !column.key.contains("net"))
            return false;
    }
    if (column.field == "line_total" && column.kind != "total" && !has_amount(columns, "list net plain") &&
        !has_mostly(rows, column.index, has_cents))
        return false; // the column may count copies, not money
    if (!is_total && columns.is_delivery && has_packs(columns)) return false;
    // Reject a delivery's column that has only zeros: a packing slip may print 0 for every price.
    return !columns.is_delivery || rows[0]->is_object || has_numbers(column, rows) ||
           !has_mostly(rows, column.index, [](auto) { return true; });
}

/// The field that a column with a name such as "Cost", "Net" or "Unit price" could have; else empty.
Field possible_field(const Column& column, bool is_delivery) {
    if (column.sense.has("gross old")) return "";
    if ((column.kind == "amount" && column.sense.has("net")) ||
        is_among(column.key, word_list("unit-price")) ||
        (is_delivery && column.kind == "price" && !column.is_retail))
        return "purchase_price";
    return is_delivery && column.kind == "total" ? "purchase_total" : "";
}

/// Returns the column's field for Columns::amounts, or an empty field if the column does not belong there.
Field amount_field(Column column, const Columns& columns, const CatalogFileOptions& options) {
    const bool is_list = column.field == "price";
    if (!column.field.empty() && !is_list) return "";
    if (!column.sense.currency.empty() && !marks_currency(column.sense.currency, options.currency)) return "";
    column.look_up_purchase(true);
    if (column.field == "purchase_discount") return "discount";
    if (column.kind == "percent") return mentions(column.name, word_list("taxes")) ? "tax" : "discount";
    if (column.kind.empty() && // such as "Extra discount"
        std::ranges::any_of(split(word_list("discounts"), " "),
                            [&](std::string_view word) { return column.key.ends_with(word); }))
        return "discount";
    if (column.kind == "ordered") return "ordered";
    if (is_list) return "list";
    if (has_packs(columns) || column.field.ends_with("_total")) return "";
    if (column.field.empty() && possible_field(column, true) != "purchase_price") return "";
    return column.field.empty() && column.kind == "price" ? "plain" : "net";
}

/// Whether the column's value is between the fractions `least` and `most` of the selling price in every row
/// that has both. A column of totals is compared with the selling price of all copies.
bool is_share_of_list(const Column& column, double least, double most, const Columns& columns,
                      const Sample& rows) {
    const Column *list = columns.find("price"), *stock = columns.find("stock");
    if (list == nullptr || stock == nullptr) return false;
    bool has_both = false;
    for (const TextRecord* row : rows) {
        const double value = number_at(*row, column.index).value_or(0),
                     copies =
                         column.field.ends_with("_total") ? number_at(*row, stock->index).value_or(0) : 1,
                     whole = copies * number_at(*row, list->index).value_or(0);
        if (value <= 0 || whole <= 0) continue;
        if (value < least * whole || value > most * whole) return false;
        has_both = true;
    }
    return has_both;
}

/// The amounts in one row of a delivery.
class LineAmounts {
public:
    struct Amount {
        const Column* column;
        double value;
    };

    /// The references must outlive this object.
    LineAmounts(const Columns& columns, const TextRecord& row, int decimals)
        : columns_(columns), row_(row), decimals_(decimals) {}

    std::optional<double> at(const Column* column) const {
        if (column == nullptr || text_at(row_, column->index).empty()) return std::nullopt;
        const Cell& cell = row_.cells[column->index];
        if (cell.display.ends_with('%')) // a sheet may show 42.5% as 43%
            return static_cast<double>(parse_grouped(rounded_to(cell.text, 5), 5, '.').value_or(0)) / 1'000;
        for (const char sign : {'.', ','}) // 1,000 yen are not 1 yen
            if (const auto whole = parse_grouped(split_quantity(cell.text).number, 0, sign);
                whole && decimals_ == 0 && cell.kind == Cell::Kind::text)
                return static_cast<double>(*whole);
        return number_at(row_, column->index);
    }

    /// Returns the row's amounts in the columns with these `fields`. Zeros are skipped, except in "net" and
    /// "plain" columns, where 0 means free copies.
    std::vector<Amount> of(std::string_view fields) const {
        std::vector<Amount> found;
        for (const Column& column : columns_.amounts)
            if (const auto value = is_among(column.field, fields) ? at(&column) : std::nullopt;
                value && (*value != 0 || is_among(column.field, "net plain")))
                found.push_back({&column, std::abs(*value)});
        return found;
    }

    /// Whether two amounts are equal, allowing for a rounding error in the price of each copy.
    bool agree(double one, double other, double copies) const {
        return std::abs(one - other) <= 1.01 * copies * std::pow(10, -decimals_);
    }

    /// Whether `sum` equals `gross`, the amount for all copies at `price`. Unless the price is net, `sum` may
    /// also be `gross` without tax at one of the usual rates.
    bool is_sum(double sum, const Amount& price, double gross, double copies) const {
        return agree(sum, gross, copies) ||
               (price.column->field != "net" &&
                std::ranges::any_of(split(word_list("tax-rates"), " "), [&](std::string_view rate) {
                    return agree(sum, gross / (1 + std::stod(std::string(rate)) / 100), copies);
                }));
    }

    /// Whether `sum` equals `copies` times one of the `prices`, less the row's discounts. A discount may be a
    /// percentage, a fraction, an amount per copy or an amount for the whole line.
    bool is_discounted(double sum, std::string_view prices, double copies) const {
        const auto discounts = of("discount");
        return std::ranges::any_of(of(prices), [&](const Amount& price) {
            const double whole = copies * price.value;
            double after_all = whole;
            for (const auto& [column, off] : discounts) {
                after_all *= 1 - off / 100;
                if (is_sum(sum, price, whole * (1 - off / 100), copies)) return true;
                for (const double rest : {whole * (1 - off), whole - off, whole - copies * off})
                    if (agree(sum, rest, copies)) return true;
            }
            return !discounts.empty() && is_sum(sum, price, after_all, copies);
        });
    }

    bool is_plain_sum(double sum, std::string_view prices, double copies) const {
        return std::ranges::any_of(
            of(prices), [&](const Amount& price) { return agree(sum, copies * price.value, copies); });
    }

    bool gives(double total, double copies) const {
        return is_discounted(total, "list net plain", copies) || is_plain_sum(total, "net plain", copies);
    }

    bool names_free_copies() const {
        const auto is_free = [&](const Column& column) {
            return (is_purchase_field(column.field) || is_among(column.field, "list net plain discount")) &&
                   says_free(text_at(row_, column.index));
        };
        return std::ranges::any_of(columns_.taken, is_free) || std::ranges::any_of(columns_.amounts, is_free);
    }

    /// Whether the row has a second discount. A margin does not count, nor does the first discount repeated
    /// as an amount of money.
    bool has_second_discount(double copies) const {
        const Column* first = columns_.find("purchase_discount");
        const double share = std::abs(at(first).value_or(0)) / 100;
        return first != nullptr && std::ranges::any_of(of("discount"), [&](const Amount& other) {
                   return other.column->index != first->index &&
                          !mentions(other.column->name, "margin marge") &&
                          std::ranges::none_of(of("list plain"), [&](const Amount& price) {
                              return agree(other.value, share * price.value, 1) ||
                                     agree(other.value, share * price.value * copies, copies);
                          });
               });
    }

    /// Checks a line that has no readable total. True if an amount is mistyped, or if the only information on
    /// the cost is a word or an unusual discount. `is_percent`: the discounts are known to be percentages.
    bool is_unreadable(bool is_percent) const {
        bool has_terms = false, has_other = false;
        for (const Column& column : columns_.taken) {
            const std::string_view text = text_at(row_, column.index);
            const bool is_discount = column.field == "purchase_discount";
            if (!is_purchase_field(column.field) || text.empty() || (is_discount && !has_figure(text)))
                continue;
            const auto value = at(&column);
            if (!value && !is_discount && has_figure(text)) return true;
            const double off = std::abs(value.value_or(0));
            const bool has_sign = text.contains('%') || row_.cells[column.index].display.contains('%');
            const bool is_rate = off > (has_sign ? 0 : 1) && off <= 100 &&
                                 (is_percent || column.key == "purchasediscount" || is_usual_discount(off) ||
                                  has_percent_sign(column, row_));
            ((is_discount ? is_rate : value.has_value()) ? has_terms : has_other) = true;
        }
        return has_other && !has_terms;
    }

    Cell cell_of(const Column& column) const {
        Cell cell = row_.cells[column.index];
        if (cell.currency.empty()) cell.currency = column.sense.currency;
        return cell;
    }

    /// Returns the amounts for a message, such as "Qty: 10; Price: 20.00; Total: 150.00".
    std::string text() const {
        std::vector<std::string> parts;
        for (const Column& column : columns_.all)
            if (!text_at(row_, column.index).empty() &&
                (is_among(columns_.field_at(column.index), "stock purchase_total") ||
                 std::ranges::contains(columns_.amounts, column.index, &Column::index)))
                parts.push_back(join({column.name, std::string(text_at(row_, column.index))}, ": "));
        return excerpt(join(parts, "; "), Remark::bytes_max);
    }

private:
    const Columns& columns_;
    const TextRecord& row_;
    int decimals_;
};

/// Makes `cell` the only purchase cell of the book.
void keep_only(RawBook& book, Field field, const Cell& cell) {
    std::erase_if(book.cells, [](const auto& one) { return is_purchase_field(one.first); });
    book.put(field, cell);
}

/// A computed amount, in the currency of `source`.
Cell computed(double value, const Cell& source) {
    const std::string mark = split_quantity(source.text).mark;
    return {csv_price(std::llround(std::clamp(value, 0.0, 1e14) * 10'000), 4), Cell::Kind::number,
            mark.empty() ? source.currency : mark};
}

/// Chooses the purchase cell for a line without a total. Returns false if the line's prices and discount
/// contradict each other.
bool settle_prices(const LineAmounts& line, double copies, RawBook& book) {
    if (line.of("discount").empty()) return true;
    const auto lists = line.of("list"), plain = line.of("plain");
    const bool has_two_prices = plain.size() > 1 && !line.agree(plain[0].value, plain[1].value, 1);
    const auto nets = line.of(lists.empty() && !has_two_prices ? "net" : "net plain");
    const std::string_view gross = lists.empty() ? "plain" : "list";
    if (lists.empty() && !has_two_prices && !plain.empty() && book.has("purchase_discount") &&
        (nets.empty() || line.is_plain_sum(nets[0].value, gross, 1)))
        book.put("price", line.cell_of(*plain[0].column)); // the shop applies the discount to this price
    const bool has_one_discount = !line.has_second_discount(copies);
    if (nets.empty()) return has_one_discount;
    for (const auto& [column, value] : nets)
        for (const double count : {1.0, copies})
            if (line.is_discounted(value, gross, count)) {
                keep_only(book, count == 1 ? "purchase_price" : "purchase_total", line.cell_of(*column));
                return true;
            }
    const auto& [column, value] = nets.front();
    if (book.has("purchase_discount") && !has_two_prices && line.is_plain_sum(value, gross, 1)) {
        keep_only(book, "purchase_discount", Cell(book.cells.at("purchase_discount")));
        return has_one_discount;
    }
    keep_only(book, "purchase_price", line.cell_of(*column));
    return value == 0 || (has_one_discount && line.of(gross).empty() && mentions(column->name, "net nett"));
}

/// Sets the purchase total of a line that has a total. Returns false if the line's prices and discounts
/// cannot explain that total.
bool settle_total(const LineAmounts& line, double total, double copies, RawBook& book) {
    const Cell written = book.cells.at("purchase_total");
    if (!line.gives(total, copies)) {
        for (const auto& [column, tax] : line.of("tax"))
            for (const double net : {total / (1 + tax / 100), total - tax})
                if (line.gives(net, copies)) {
                    keep_only(book, "purchase_total", computed(net, written));
                    return true;
                }
        for (const auto& [column, ordered] : line.of("ordered"))
            if (line.gives(total, ordered)) {
                keep_only(book, "purchase_total", computed(total * copies / ordered, written));
                return true;
            }
    }
    keep_only(book, "purchase_total", written);
    const auto lists = line.of("list");
    return line.gives(total, copies) ||
           (line.of("net plain").empty() &&
            (lists.empty() || (line.of("discount").empty() && total < copies * lists[0].value + 0.001)));
}

void take(Columns& columns, Column column) {
    if (column.field == "line_total") column.field = "purchase_total";
    column.rank = 0;
    column.currency = column.sense.currency;
    std::erase(columns.ignored, column.index);
    columns.taken.push_back(std::move(column));
}

/// Takes the purchase columns that the user has chosen. Returns false if the user has made no choice.
bool take_chosen(Columns& columns, const CatalogFileOptions& options) {
    bool is_chosen = false;
    for (const auto& [field, name] : options.columns) {
        if (!is_purchase_field(field)) continue;
        is_chosen = true;
        for (Column column : columns.all) {
            column.field = field_named(field);
            if (!name.empty() && folded(name) == folded(column.name)) take(columns, std::move(column));
        }
    }
    return is_chosen;
}

} // namespace

void Columns::take_purchase_prices(const Sample& rows, const CatalogFileOptions& options) {
    constexpr std::size_t amounts_max = 12;
    for (const Column& column : all) {
        Column amount = column;
        amount.field = is_delivery ? amount_field(column, *this, options) : "";
        // Skip a column of zeros: a packing slip may print 0 for every price.
        if (!amount.field.empty() && amounts.size() < amounts_max &&
            (has_numbers(column, rows) || !has_mostly(rows, column.index, [](auto) { return true; })))
            amounts.push_back(std::move(amount));
    }
    if (take_chosen(*this, options) || rows.empty() ||
        (!is_delivery && options.purpose != Purpose::catalogue))
        return;
    std::vector<Column> named;
    for (Column column : all) {
        if (!field_at(column.index).empty()) continue;
        column.look_up_purchase(is_delivery);
        const bool is_retail_value =
            column.field == "line_total" && is_share_of_list(column, 0.999, 1.001, *this, rows);
        if (!column.field.empty() && !is_retail_value && is_borne_out(column, *this, rows)) {
            named.push_back(std::move(column));
            continue;
        }
        const bool is_vague = column.field.empty();
        column.field = is_vague                       ? possible_field(column, is_delivery)
                       : column.field == "line_total" ? "purchase_total"
                                                      : option_field(column.field);
        if (column.field.empty() || !has_numbers(column, rows)) continue;
        constexpr double trade_share_max = 0.78; // a higher share may be the selling price without tax
        const bool is_trade_price = is_vague && is_delivery && column.field == "purchase_price" &&
                                    !has_packs(*this) &&
                                    is_share_of_list(column, 0, trade_share_max, *this, rows);
        if (is_trade_price) std::tie(column.field, column.rank) = std::pair("net_price", guessed_rank);
        (is_trade_price ? named : possible_purchases).push_back(std::move(column));
    }
    std::ranges::stable_sort(named, {}, &Column::rank);
    for (const Column& column : named)
        if (find(column.field == "line_total" ? "purchase_total" : column.field) == nullptr)
            take(*this, column);
    if (std::ranges::any_of(taken, is_purchase_field, &Column::field)) possible_purchases.clear();
}

void Columns::settle_purchase(const TextRecord& row, const CatalogFileOptions& options, RawBook& book) const {
    if (!is_delivery || std::ranges::none_of(taken, is_purchase_field, &Column::field)) return;
    const LineAmounts line(*this, row, options.decimals);
    const double copies =
        static_cast<double>(parse_count(book.text("stock"), 0).value_or(book.has("stock") ? 0 : 1));
    const auto total = book.has("purchase_total") ? line.at(find("purchase_total")) : std::nullopt;
    if (!total && (book.has("purchase_price") || book.has("net_price") || book.has("purchase_discount")))
        book.cells.erase("purchase_total"); // the cell has a word such as "TBC"
    const auto is_credit = [](const Remark& one) { return one.role == "total" && one.text.starts_with('('); };
    if (copies <= 0 || total.value_or(0) < 0 || std::ranges::any_of(book.remarks, is_credit)) return;
    const bool is_chosen =
        std::ranges::any_of(options.columns, [](const auto& one) { return is_purchase_field(one.first); });
    bool is_settled = true;
    if (line.names_free_copies()) {
        is_settled = total.value_or(0) == 0 && std::ranges::all_of(line.of("net plain"), [](const auto& one) {
                         return one.value == 0;
                     });
        keep_only(book, "purchase_total", total ? Cell(book.cells.at("purchase_total")) : Cell{"0"});
    } else if (is_chosen) {
        const auto price = line.at(find("purchase_price")), off = line.at(find("purchase_discount"));
        if (price && off && !total)
            keep_only(book, "purchase_total",
                      computed(copies * *price * (1 - std::abs(*off) / 100),
                               line.cell_of(*find("purchase_price"))));
        else if (const auto plain = line.of("plain"); off && !total && !plain.empty())
            book.put("price", line.cell_of(*plain[0].column));
    } else {
        is_settled = total ? settle_total(line, *total, copies, book) : settle_prices(line, copies, book);
    }
    if (!is_settled || (!total && !line.names_free_copies() && line.is_unreadable(is_chosen)))
        book.remarks.push_back({"amount", "", line.text()});
}

} // namespace bookstore::shop::files
