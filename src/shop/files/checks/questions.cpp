// The notes and the questions about the columns of a table or an object.
#include <algorithm>

#include "shop/files/tables/table.hpp"

namespace bookstore::shop::files {
namespace {

std::string printable_name(const Column& column) {
    return column.name.size() <= 200 ? column.name : shown(column.name);
}

void add_doubt(Field field, const Column& column, Notes& notes) {
    auto doubt = std::ranges::find(notes.doubts, field, &ColumnDoubt::field);
    if (doubt == notes.doubts.end()) doubt = notes.doubts.insert(doubt, {std::string(field), {}});
    if (doubt->columns.size() < columns_max &&
        std::ranges::count(doubt->columns, printable_name(column)) == 0)
        doubt->columns.push_back(printable_name(column));
}

void note_rival(const Rival& rival, const Columns& columns, Notes& notes) {
    const Column &taken = columns.all[rival.taken], &other = columns.all[rival.other];
    const std::string field(rival.field);
    add_doubt(field, taken, notes);
    add_doubt(field, other, notes);
    notes.add("chosen-column",
              "The " + field + " is taken from " + shown(taken.name) + ", not from " + shown(other.name) +
                  "; --columns=" + field + "=NAME chooses another column.",
              taken.name);
}

/// Whether "cost" is the price in the smallest unit, as in the shop's own files. In other files it is an
/// ordinary amount, or a purchase price. A file counts as the shop's own if it has the shop's column names,
/// and it has ids, is JSON, or has mostly costs of at least one whole unit.
bool has_own_cost(const Columns& columns, const Column& cost, const Sample& rows,
                  const CatalogFileOptions& options) {
    const auto is_own = [](const Column& column) {
        return !is_among(column.field, "title topic cost") || trimmed(column.name) == column.field;
    };
    const auto is_large = [&](std::string_view text) {
        return !all_digits(text) || std::ssize(text) > options.decimals;
    };
    return std::ranges::all_of(columns.taken, is_own) &&
           (columns.system == "own" || columns.find("id") != nullptr ||
            (columns.find("topic") != nullptr && options.purpose == Purpose::catalogue &&
             (has_mostly(rows, cost.index, is_large) || (!rows.empty() && rows[0]->is_object))));
}

} // namespace

void describe_columns(const Columns& columns, const Sample& rows, Notes& notes) {
    for (const Column& column : columns.all) {
        const std::string name = printable_name(column);
        auto described = std::ranges::find(notes.columns, name, &FileColumn::name);
        if (described == notes.columns.end()) {
            if (trimmed(name).empty() || notes.columns.size() == columns_max) continue;
            described = notes.columns.insert(described, {name, "", {}});
        }
        if (const Field field = columns.field_at(column.index); !field.empty())
            described->field = option_field(field);
        if (!columns.remarks.empty() && is_among(column.field, "remark status")) described->field = "remark";
        for (const TextRecord* row : rows) {
            if (text_at(*row, column.index).empty() || described->values.size() == FileColumn::values_max)
                continue;
            const Cell& cell = row->cells[column.index];
            described->values.push_back(excerpt(cell.display.empty() ? cell.text : cell.display));
        }
    }
}

void note_columns(const Columns& columns, Notes& notes) {
    const Column *stock = columns.find("stock"), *price = columns.find("price");
    notes.counts_shelf |= stock != nullptr && stock->key != "stock" &&
                          !mentions(stock->name, word_list("for-sale")) &&
                          !has_any_part(stock->key, "available");
    notes.has_shelves |= columns.find("shelf") != nullptr;
    std::vector<std::string> renamed;
    for_each_column([&]<typename F>(F) {
        const Field field = group_of(F::name);
        std::vector<std::string> names;
        for (const Column& column : columns.taken)
            if ((column.field == "location" ? "stock" : group_of(column.field)) == field)
                names.push_back(shown(column.name));
        if (!names.empty() &&
            !is_among(folded(join(names, " and ")), join({shown(field), shown(F::name)}, " ")))
            renamed.push_back(std::string(field) + " from " + join(names, " and "));
    });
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
    if (!renamed.empty()) notes.add("columns", "Columns: " + join(renamed, ", ") + ".");
    for (const std::size_t index : columns.ignored) {
        const Column& column = columns.all[index];
        notes.ignore_column(printable_name(column));
        if (price != nullptr && folded(column.name) == "cost")
            notes.add("chosen-column",
                      "The selling price is taken from " + shown(price->name) + ", not from " +
                          shown(column.name) + ".",
                      price->name);
    }
    for (const Rival& rival : columns.rivals)
        if (rival.asks != Rival::Asks::numbers) note_rival(rival, columns, notes);
    for (const Column& column : columns.possible_purchases) {
        add_doubt(column.field, column, notes);
        notes.add("purchase-column",
                  "The column " + shown(column.name) +
                      " may say what the shop pays, and is not taken; --columns=" +
                      std::string(column.field) + "=NAME takes it.",
                  column.name);
    }
}

void ask_about_guesses(const Columns& columns, const Sample& rows, bool is_workbook,
                       const CatalogFileOptions& options, Notes& notes) {
    // Always ask about a workbook's `cost`: it stores 12.00 as 12, which could also mean 12 cents.
    if (const Column* cost = columns.find("cost");
        cost != nullptr && options.decimals > 0 && !options.columns.contains("cost") &&
        (is_workbook || !has_own_cost(columns, *cost, rows, options))) {
        add_doubt("price", *cost, notes);
        for (const Rival& rival : columns.rivals)
            if (rival.field == "price" && has_mostly(rows, rival.other, has_cents))
                add_doubt("price", columns.all[rival.other], notes);
        add_doubt("cost", *cost, notes);
        add_doubt("purchase_price", *cost, notes);
        throw CatalogFileError(
            "the column " + shown(cost->name) +
                " may be the selling price (12 means 12.00), that price in the smallest unit (0.12), or what "
                "the shop pays. Name it Price if it is the first. In an import, choose with "
                "--columns=price=NAME, --columns=cost=NAME or --columns=purchase_price=NAME",
            "cost-unit");
    }
    if (options.purpose != Purpose::catalogue || !columns.system.empty() ||
        columns.find("stock") != nullptr || options.columns.contains("stock") ||
        options.defaults.contains("stock"))
        return;
    std::vector<std::string> names;
    for (const Column& column : columns.all) {
        if (!may_be_stock(column, rows)) continue;
        add_doubt("stock", column, notes);
        names.push_back(shown(column.name));
    }
    if (!names.empty())
        throw CatalogFileError("the stock may be in " + join(names, " or ") +
                                   "; choose with --columns=stock=NAME, or take none with --columns=stock=",
                               "ambiguous-columns");
}

std::string question_of(const Rival& rival, const Columns& columns, Purpose purpose) {
    return "both " + shown(columns.all[rival.taken].name) + " and " + shown(columns.all[rival.other].name) +
           (rival.field == "price" ? " could be the price; choose one with --columns=price=NAME"
                                   : " are quantities; choose one with --columns=stock=NAME") +
           (lists_quantities(purpose) ? "; --rows corrects single lines" : "");
}

void compare_rivals(Columns& columns, const TextRecord& row, const CatalogFileOptions& options,
                    Notes& notes) {
    const Rival* rival = columns.open_rival(columns.rivals, row, options);
    if (rival == nullptr) return;
    note_rival(*rival, columns, notes);
    throw CatalogFileError(question_of(*rival, columns, options.purpose), "ambiguous-columns");
}

} // namespace bookstore::shop::files
