// Finds a table's header among its first rows.
#include <algorithm>
#include <ranges>

#include "shop/files/tables/table.hpp"

namespace bookstore::shop::files {
namespace {

/// The names of a header of two rows. A cell of the upper row also covers the empty cells to its right.
std::vector<Cell> merged_names(const TextRecord& upper, const TextRecord& lower) {
    std::vector<Cell> names;
    std::string group;
    for (std::size_t i = 0; i < std::max(upper.cells.size(), lower.cells.size()); ++i) {
        const std::string above(text_at(upper, i)), below(text_at(lower, i));
        if (!above.empty()) group = above.substr(0, 200);
        const std::string both = join({group, below}, " ");
        const bool is_purchase = is_among(folded(group), word_list("purchase"));
        // Join "Old" above "Price", or "Sold" above "Qty", so that the column is not taken as price or stock.
        const bool is_one_name =
            !above.empty() &&
            (!usual_field(both).empty() || Column(both).sense.has("old net other ordered backorder"));
        if (below.empty())
            names.push_back({above});
        else if (is_purchase ? usual_field(below) == "price" : is_one_name)
            names.push_back({both});
        else
            names.push_back({usual_field(below).empty() || (!above.empty() && is_currency_mark(below))
                                 ? join({group, below}, " (") + ")"
                                 : below});
    }
    return names;
}

} // namespace

void Table::find_header(const std::deque<TextRecord>& ahead) {
    columns_ = {};
    names_.clear();
    header_first_ = 0;
    header_end_ = 1;
    const auto consider = [&](std::vector<Cell> names, std::size_t first, std::size_t end, bool on_tie) {
        Columns columns = Columns(names, options_);
        if (columns.score() + (on_tie ? 1 : 0) <= columns_.score()) return;
        columns_ = std::move(columns);
        names_ = std::move(names);
        header_first_ = first;
        header_end_ = end;
    };
    const std::size_t count = std::min(ahead.size(), header_rows_max);
    for (std::size_t i = 0; i < count && !(columns_.identify_books() && has_isbn(ahead[i])); ++i)
        if (ahead[i].problem.empty()) consider(ahead[i].cells, i, i + 1, i == 0);
    const std::size_t best = header_first_;
    if (best > 0) consider(merged_names(ahead[best - 1], ahead[best]), best - 1, best + 1, false);
    if (header_first_ == best && best + 1 < ahead.size() && may_continue_header(ahead[best + 1]))
        consider(merged_names(ahead[best], ahead[best + 1]), best, best + 2, columns_.identify_books());
    // Spreadsheets leave unnamed columns at the end.
    while (!names_.empty() && folded(names_.back().text).empty())
        names_.pop_back();
}

bool Table::may_continue_header(const TextRecord& row) const {
    return row.problem.empty() && !has_any_of("id title isbn barcode handle", row) &&
           std::ranges::none_of(row.cells,
                                [](const Cell& cell) { return begins_with_digit(trimmed(cell.text)); });
}

void Table::check_header(const TextRecord& header) const {
    const std::string line = "line " + std::to_string(header.line) + ": ";
    if (!header.problem.empty()) throw CatalogFileError(line + header.problem);
    if (!columns_.duplicate.empty())
        throw CatalogFileError(line + "two columns are named " + shown(columns_.duplicate) +
                                   ", or alike; rename one, or choose with --columns=FIELD=NAME",
                               "duplicate-column");
    std::vector<std::string> names, missing;
    for (const auto& [field, theirs] : options_.columns)
        if (!theirs.empty() && columns_.find(field) == nullptr) missing.push_back(theirs);
    if (missing.empty() &&
        !(options_.partial ? columns_.identify_books() : columns_.find("title") != nullptr))
        missing.emplace_back(options_.partial ? "id, isbn or title" : "title");
    if (missing.empty() && options_.purpose == Purpose::prices && !columns_.find("price") &&
        !columns_.find("cost"))
        missing.emplace_back("price");
    if (missing.empty()) return;
    for (const Cell& name : names_ | std::views::take(30))
        names.push_back(shown(name.text));
    throw CatalogFileError(
        line + "no column is named " + join(missing, ", ") + "; it names " + join(names, ", ") +
            (options_.partial ? ". `--columns=" : ". `bookstorectl import --columns=") +
            (missing.front() == "price" ? "price" : "title") +
            "=NAME,...` takes other names, in one of the first " + std::to_string(header_rows_max) + " rows",
        "no-column");
}

} // namespace bookstore::shop::files
