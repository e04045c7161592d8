// Chooses a table's columns for the file's purpose.
#include "shop/files/columns/columns.hpp"

#include <algorithm>
#include <ranges>

#include "shop/files/later_fields.hpp"

namespace bookstore::shop::files {
namespace {

/// The facts about a header that the meanings of its columns depend on.
struct HeaderFacts {
    bool has_isbn = false, has_title = false, has_new_price = false, is_invoice = false;
};

HeaderFacts facts_of(const Columns& columns, Purpose purpose) {
    const auto has = [&](Field kind, std::string_view meaning) {
        return std::ranges::any_of(
            columns.all, [&](const Column& one) { return one.kind == kind && one.sense.has(meaning); });
    };
    const auto has_key = [&](std::string_view keys) {
        return std::ranges::any_of(columns.all, [&](const Column& one) { return is_among(one.key, keys); });
    };
    const auto has_field = [&](Field field) {
        return std::ranges::count(columns.all, field, &Column::field) > 0;
    };
    const bool is_list = purpose == Purpose::prices, has_unit_price = has_key("unitprice einzelpreis");
    return {has_field("isbn") || has_field("barcode"), has_field("title"), is_list && has("price", "fresh"),
            columns.system.empty() && // a price list with a net price column is not taken for an invoice
                (has_unit_price ? has_key(word_list("invoice-total")) || has_key(word_list("invoice"))
                                : has_key(word_list("invoice")) && !(is_list && has("amount", "net")))};
}

void set_field(Column& column, Field field, std::size_t rank = 0, int weight = 0) {
    std::tie(column.field, column.rank, column.weight) = std::tuple(field, rank, weight);
}

/// The empty value if a row with several cells has it, else the one that most of those rows have.
std::optional<std::string> usual_value(const Sample& rows, std::size_t index) {
    std::multiset<std::string_view> values;
    for (const TextRecord* row : rows)
        if (std::ssize(row->cells) - std::ranges::count(row->cells, std::string(), &Cell::text) > 1)
            values.insert(text_at(*row, index));
    for (const std::string_view value : values)
        if (value.empty() || 2 * values.count(value) > values.size()) return std::string(value);
    return std::nullopt;
}

/// Guesses Column::kind if the name does not show it. `leads`: no earlier column has a field.
Field kind_by_values(const Column& column, const Sample& rows, bool leads) {
    if (column.field == "stock") return "copies";
    if (!column.field.empty() && column.field != "status") return "detail";
    if (column.hints.has("price copies supplied counted")) return "";
    const auto is_percent = [at = column.index](const TextRecord* row) {
        return !text_at(*row, at).empty() &&
               (row->cells[at].display.ends_with('%') || text_at(*row, at).ends_with('%'));
    };
    if (has_any_part(column.name, "%") || (!rows.empty() && std::ranges::all_of(rows, is_percent)))
        return "percent";
    const bool is_detail = is_among(folded(column.remark), "g kg lb lbs oz cm mm") ||
                           (column.key.empty() && column.index == 0) ||
                           (leads && counts_rows(rows, column.index));
    return is_detail ? "detail" : "";
}

/// Whether nearly each row has words of its own in the column.
bool has_titles(const Sample& rows, std::size_t index) {
    std::set<std::string_view> texts;
    for (const TextRecord* row : rows)
        if (std::ranges::count_if(text_at(*row, index), is_ascii_letter) > 9)
            texts.insert(text_at(*row, index));
    return texts.size() >= 5 && 4 * texts.size() >= 3 * rows.size();
}

/// Guesses the field of an unknown column from its values. A stock column also needs a name of known words.
void confirm_by_values(Column& column, const Sample& rows, bool has_isbn, Purpose purpose) {
    const std::string_view name = column.name;
    const std::size_t rank = guessed_rank + column.index;
    const auto has = [&](const auto& fits) { return has_mostly(rows, column.index, fits); };
    const bool names_isbn = column.key.contains("isbn");
    const auto is_isbn = [&](std::string_view text) {
        return (text.size() >= 13 || names_isbn) && parse_isbn_cell(unwrapped(text), names_isbn).isbn;
    };
    if (!has_isbn && purpose != Purpose::catalogue && column.kind == "detail" && !names_isbn &&
        is_among(column.field, " title description") && has([](auto text) { return !isbn_in(text).empty(); }))
        return set_field(column, "barcode", rank);
    // A name that begins with a digit may be data, in a file without a header.
    if (!column.field.empty() || column.key.empty() || is_digit(column.key[0])) return;
    if (!has_isbn && !mentions(name, word_list("other-isbn")) && has(is_isbn))
        set_field(column, names_isbn ? "isbn" : "barcode", rank);
    else if (column.sense.has_only("copies held supplied counted") && column.sense.has("copies held") &&
             !is_among(column.key, "number nb nbre nombre") && has_counts(rows, column.index))
        set_field(column, "stock", rank, -3);
    else if (mentions(name, word_list("authors")) && !mentions(name, word_list("about-authors")) &&
             has([](std::string_view text) { return std::ranges::none_of(text, is_digit); }))
        set_field(column, "authors", rank, mentions(name, "full complet") ? -2 : -3);
}

void fit_to_purpose(Column& column, const Sample& rows, Purpose purpose) {
    constexpr std::size_t quantity_rank = 30'000;
    const Field field = column.field;
    if (purpose == Purpose::catalogue) { // in a supplier's file, these names describe the supplier's data
        if (is_catalogue_field(folded(column.name))) set_field(column, field_named(folded(column.name)));
        return;
    }
    // True if most values are words or dates instead of counts, as in a column "Received" with dates.
    const bool has_words = has_mostly(rows, column.index, [](std::string_view text) {
        return parse_count(text, ',').value_or(parse_count(text, '.').value_or(amount_max)) >=
               lowest_day_number;
    });
    if (field == "minimum" ||
        (purpose == Purpose::prices && is_among(field, "stock location available status shelf")))
        return set_field(column, "");
    if (field.empty() && has_words && mentions(column.name, word_list("remarks")))
        return set_field(column, "remark");
    if (purpose == Purpose::prices) return;
    if ((column.kind == "stock" && column.sense.has(purpose == Purpose::delivery ? "supplied" : "counted")) ||
        column.key.starts_with("newquantity"))
        return set_field(column, has_words ? "status" : "stock", has_words ? 0 : quantity_rank, 1);
    if (is_among(field, "cost begins ends")) return set_field(column, "");
    if (!has_words && column.key != "number" && (column.sense.has_only("copies") || column.key == "count") &&
        (field.empty() || column.rank >= guessed_rank))
        return set_field(column, "stock", quantity_rank);
    if (purpose == Purpose::count) return;
    if (column.kind == "total") return set_field(column, "total");
    // Other stock is the supplier's, but "stock" is also this shop's own word for a number of copies.
    if (option_field(field) == "stock" && !column.sense.has_only("copies"))
        set_field(column, column.key == "stock" ? "stock" : "", column.rank, column.key == "stock" ? -1 : 0);
}

/// Sets the weight by which price columns compete, and applies the user's choice of columns.
void weigh(Column& column, bool is_invoice, const CatalogFileOptions& options) {
    constexpr int country_weight = 3, currency_weight = 10, cost_weight = -20;
    if (column.field == "cost") column.weight = cost_weight;
    const int named_weight = column.field == "stock" ? column.weight : 0;
    column.is_retail = column.weight > 0 || column.sense.has("list") || !column.sense.country.empty();
    if (column.field == "price" && !column.is_retail && is_invoice) --column.weight;
    if (column.field == "price" && !column.is_retail && options.purpose == Purpose::delivery)
        set_field(column, "");
    for (const auto& given : options.columns)
        if (group_of(field_named(given.first)) == group_of(option_field(column.field))) set_field(column, "");
    for (const auto& [given, theirs] : options.columns) {
        if (theirs.empty() || folded(theirs) != folded(column.name)) continue;
        if (!is_purchase_field(given))
            set_field(column, field_named(given), 0, named_weight);
        else if (column.field != "total") // keep the total, since a negative one reveals a credit
            set_field(column, "");
        column.is_retail = true;
    }
    if (column.field != "price") return;
    column.currency = column.sense.currency;
    const std::string home = country_of(options.locale, options.currency), &country = column.sense.country;
    if (column.currency.empty() || marks_currency(column.currency, options.currency))
        column.country = country;
    else
        column.weight -= currency_weight;
    if (!home.empty() && !country.empty() && !(country == home && column.sense.has("list")))
        column.weight += country == home ? country_weight : -country_weight;
}

/// Decides the field and the kind of `column`. Call it for the columns from left to right.
void judge_column(Columns& columns, Column& column, const HeaderFacts& header, const Sample& rows,
                  const CatalogFileOptions& options) {
    const Purpose purpose = options.purpose;
    const std::size_t at = column.index;
    const auto is_figure = [](std::string_view text) { return is_digit(split_quantity(text).number[0]); };
    const bool is_old = header.has_new_price && mentions(column.name, word_list("current")),
               is_list = column.sense.has("list") && purpose != Purpose::catalogue &&
                         has_mostly(rows, at, is_figure);
    if (!is_old && is_list && column.sense.has_only("list") && !has_mostly(rows, at, has_cents)) {
        column.kind = "amount";     // "Lp." numbers the rows in Polish
    } else if (is_old || is_list) { // "Current RRP", "List"
        column.sense.meanings.insert(is_old ? "old" : "price");
        set_field(column, "");
        column.look_up(columns.system);
    }
    const bool leads = std::ranges::all_of(columns.all | std::views::take(at), &Field::empty, &Column::field);
    if (column.kind.empty()) column.kind = kind_by_values(column, rows, leads);
    if (columns.system.empty()) confirm_by_values(column, rows, header.has_isbn, purpose);
    fit_to_purpose(column, rows, purpose);
    const bool is_quantity = column.field == "stock", is_count = is_quantity && column.weight > 0;
    weigh(column, header.is_invoice, options);
    if (is_quantity) column.kind = "stock";
    if (header.is_invoice && !lists_quantities(purpose) && is_among(column.key, word_list("invoice-total")))
        column.kind = "total";
    if (column.field.empty() && column.kind.empty() && !header.has_title && has_titles(rows, at))
        column.kind = "detail";
    if (column.field.empty() && columns.system.empty() && columns.is_delivery)
        column.usual = usual_value(rows, at);
    const auto is_like_first = [&](const TextRecord* row) {
        return text_at(*row, at) == text_at(*rows[0], at);
    };
    if (rows.size() > 1 && std::ranges::all_of(rows, is_like_first)) column.constant = text_at(*rows[0], at);
    columns.confirms |= column.field == "stock" && is_quantity && options.columns.contains("stock");
    // One object of JSON tells nothing about the others, and an unused count sheet counts nothing.
    column.is_empty = is_among(column.field, "price stock") && !rows.empty() && !rows[0]->is_object &&
                      (purpose != Purpose::count || column.weight <= 0) &&
                      !has_mostly(rows, at, [](auto) { return true; });
    if (purpose != Purpose::catalogue && (is_among(column.field, " status remark total") ||
                                          (column.field == "barcode" && column.rank >= guessed_rank)))
        columns.remarks.push_back(column);
    if (purpose == Purpose::count && column.field.empty() && is_count)
        columns.remarks.back().field = "other-count";
}

/// Whether all columns of the field count, and not only the best one.
bool takes_several(std::string_view system, Field field) {
    return is_catalogue_field(field) || // the first value counts
           is_among(field,
                    "isbn barcode sku option attribute status location condition volume shelf binding") ||
           (!is_among(system, " own") && is_among(field, "topic description cover published"));
}

/// Takes the best column for each field, and records the rivals and the ignored columns.
void take_best(Columns& columns, const Sample& rows, const CatalogFileOptions& options) {
    std::vector<Column> candidates = columns.all;
    std::ranges::stable_sort(candidates, {}, [](const Column& column) {
        return std::tuple(column.is_empty && column.weight > 0 ? 0 : -column.weight, column.is_empty,
                          column.rank);
    });
    for (const Column& column : candidates) {
        const auto competes = [&](const Column& other) { return is_country_open(column, other, options); };
        if (is_among(column.field, " remark total") ||
            (column.field == "stock" && columns.find("location")) ||
            (column.field == "location" && columns.find("stock")))
            continue;
        if (lists_quantities(options.purpose) && !rows.empty() && std::ranges::any_of(candidates, competes))
            continue; // only a new book needs the price, and then asks for it
        const auto rival = std::ranges::find(columns.taken, group_of(column.field),
                                             [](const Column& other) { return group_of(other.field); });
        if (rival == columns.taken.end() || takes_several(columns.system, column.field))
            columns.taken.push_back(column);
        else if ((is_among(column.field, "price stock")
                      ? folded(rival->name) == folded(column.name)
                      : rival->rank == column.rank && rival->field == column.field) &&
                 (options.purpose == Purpose::catalogue || !is_detail(column.field, options)))
            columns.duplicate = column.name;
    }
    for (const Column& column : candidates)
        columns.add_rivals(column, rows, options);
    const std::vector<ExportRule> rules =
        rules_of(options.purpose == Purpose::catalogue ? columns.system : "");
    const auto has_rule = [&](const Column& column) {
        return std::ranges::any_of(rules, [&](const ExportRule& rule) {
            return fits_pattern(column.key, rule.condition.substr(0, rule.condition.find('=')));
        });
    };
    // Report a binding column as ignored: it only tells repeated rows apart. Do not report "version",
    // "reserved" and "waiting", which the shop's own responses contain.
    for (const Column& column : columns.all)
        if (is_among(columns.field_at(column.index), " binding") && !is_among(column.field, "remark total") &&
            !is_among(folded(column.name), " version reserved waiting") && !has_rule(column))
            columns.ignored.push_back(column.index);
}

} // namespace

std::string_view text_at(const TextRecord& row, std::size_t index) {
    const std::string_view text = index < row.cells.size() ? trimmed(row.cells[index].text) : "";
    return text == "-" ? "" : text;
}

Columns::Columns(const std::vector<Cell>& names, const CatalogFileOptions& options, const Sample& rows)
    : is_delivery(options.purpose == Purpose::delivery) {
    for (std::size_t i = 0; i < names.size(); ++i)
        all.emplace_back(names[i].text).index = i;
    system = system_of(all);
    for (Column& column : all)
        column.look_up(system);
    const HeaderFacts header = facts_of(*this, options.purpose);
    for (Column& column : all)
        judge_column(*this, column, header, rows, options);
    if (system.empty() && lists_quantities(options.purpose)) take_only_quantity(rows, options);
    std::erase_if(remarks, [&](const Column& column) { return all[column.index].field == "stock"; });
    take_best(*this, rows, options);
    take_purchase_prices(rows, options);
    keeps_cost = header.is_invoice && std::ranges::any_of(taken, [](const Column& column) {
                     return group_of(column.field) == "price" && !column.is_retail;
                 });
    const Column* price = find("price");
    const bool is_list = options.purpose == Purpose::prices;
    if (price == nullptr) return;
    if (is_list && price->is_retail) // no minimum quantity changes it
        std::erase_if(remarks, [](const Column& column) { return column.kind == "copies"; });
    has_cents_only = (is_list || std::ranges::count(options.updates, "price") > 0) && !price->is_empty &&
                     !rows.empty() && !options.columns.contains("price") &&
                     is_among(options.currency, "USD EUR GBP CHF CAD AUD NZD") &&
                     std::ranges::all_of(rows, [&](const TextRecord* row) {
                         const std::string_view text = text_at(*row, price->index);
                         return text.empty() || (all_digits(text) && parse_count(text, 0) >= 200);
                     });
}

RawBook Columns::empty_book(const TextRecord& row) const {
    RawBook book;
    book.line = row.line;
    for (const Column& column : remarks) {
        const std::string text = excerpt(text_at(row, column.index), Remark::bytes_max);
        if (text.empty() && column.weight <= 0)
            continue; // a gap among the ticks under "Received" says something
        Field role = column.usual.value_or(text) == text ? column.field : "odd";
        if (is_among(column.kind, "pack carton"))
            role = is_delivery && !counts_copies(row, column.index) ? column.kind : "";
        else if ((column.field.empty() && !column.kind.empty()) || column.field == "barcode")
            role = "detail";
        book.remarks.push_back({role, excerpt(replaced(replaced(column.name, ",", " "), "=", " ")),
                                text.empty() ? "-" : text, !text.empty() && text == column.constant});
    }
    if (has_cents_only) book.remarks.push_back({"title", "", "the prices may be in cents"});
    book.is_confirmed = confirms;
    book.keeps_cost = keeps_cost || has_cents_only;
    book.is_own = system == "own";
    book.lists_supplied = find("stock") != nullptr && find("stock")->weight > 0;
    return book;
}

const Column* Columns::find(Field field) const {
    const auto found = std::ranges::find(taken, field, &Column::field);
    return found == taken.end() ? nullptr : &*found;
}

Field Columns::field_at(std::size_t index) const {
    const auto found = std::ranges::find(taken, index, &Column::index);
    return found == taken.end() ? "" : found->field;
}

std::size_t Columns::score() const {
    std::set<Field> fields{""};
    for (const Column& column : taken)
        if (!is_catalogue_field(column.field) || identify_books()) // not "Supplier" above the header
            fields.insert(field_named(group_of(column.field)));
    return fields.size() - 1;
}

} // namespace bookstore::shop::files
