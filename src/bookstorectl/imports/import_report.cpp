#include "bookstorectl/imports/import_report.hpp"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <ranges>
#include <utility>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

#include "bookstorectl/books/books.hpp"

namespace bookstore::ctl {
namespace {

/// Cuts between two characters.
std::string cut_to(const std::string& text, std::size_t bytes_max) {
    if (text.size() <= bytes_max) return text;
    while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xc0) == 0x80)
        --bytes_max;
    return text.substr(0, bytes_max) + "...";
}

/// The value as the interface has it, also when it is empty.
boost::json::value value_in(const Book& book, const std::string& member) {
    boost::json::value value;
    record::for_each_field<Book>([&]<typename F>(F) {
        if (F::name == member) value = boost::json::parse(record::to_json(F::of(book)));
    });
    return value;
}

std::string show_value(const Book& book, const std::string& member, int decimals) {
    constexpr std::size_t bytes_max = 80;
    if (member == "cost") return amount(book.cost, decimals);
    if (member == "purchase_price")
        return book.purchase_price ? amount(*book.purchase_price, decimals) : "none";
    if (member == "listed") return book.listed ? "yes" : "no";
    const boost::json::value value = value_in(book, member);
    if (value.is_number()) return boost::json::serialize(value);
    const std::string text = member == "authors" ? boost::join(book.authors, "; ")
                             : value.is_string() ? std::string(value.get_string())
                                                 : boost::json::serialize(value);
    return text.empty() ? "none" : "\"" + cut_to(text, bytes_max) + "\"";
}

/// People call the cost a price.
std::string member_label(const std::string& member) {
    return member == "cost" ? "price" : member;
}

/// `line 2, item 101 "Tides": price 12.50 -> 14.00`
std::string show_difference(const BookDifference& one, int decimals) {
    std::vector<std::string> parts;
    for (const std::string& member : one.members) {
        const std::string before = show_value(one.in_shop, member, decimals);
        const std::string after = show_value(one.in_file, member, decimals);
        std::string& part = parts.emplace_back(member_label(member));
        part.append(" ").append(before).append(one.taken ? " -> " : " in the shop, ").append(after);
        if (!one.taken) part += " in the file";
    }
    return printable("line " + std::to_string(one.line) + ", item " + decimal(one.in_shop.id) + " " +
                     show_value(one.in_shop, "title", decimals) + ": " + boost::join(parts, "; "));
}

/// "3 books (price: 3, title: 1)"
std::string show_changed(const ChangedBooks& books) {
    std::vector<std::string> parts;
    parts.reserve(books.members.size());
    for (const auto& [member, count] : books.members)
        parts.push_back(printable(member_label(member)) + ": " + std::to_string(count));
    return quantity_of(books.count, "book", "books") + " (" + boost::join(parts, ", ") + ")";
}

std::string show_counts(const ImportReport& report) {
    using Kind = ImportReport::Kind;
    const bool dry = report.kind != Kind::import;
    std::string text = quantity_of(report.added, "book", "books") + (dry ? " could be added" : " added");
    if (report.updated.count > 0) text += ", " + std::to_string(report.updated.count) + " updated";
    if (const std::uint64_t present = report.same + report.kept.count; present > 0)
        text += ", " + quantity_of(present, dry ? "is" : "was", dry ? "are" : "were") + " there already";
    if (dry) text += report.kind == Kind::check ? "; nothing was sent" : "; nothing was changed";
    if (report.refused > 0) text += ", " + quantity_of(report.refused, "row", "rows") + " refused";
    return text;
}

std::vector<shop::RowProblem> by_line(std::vector<shop::RowProblem> problems) {
    std::ranges::stable_sort(problems, {}, &shop::RowProblem::line);
    return problems;
}

/// Returns `text`, quoted for a shell if necessary.
std::string as_argument(const std::string& text) {
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 || c > 0x7f || c == '_' || c == '=' || c == ',';
    };
    return std::ranges::all_of(text, is_plain) ? text
                                               : "'" + boost::replace_all_copy(text, "'", "'\\''") + "'";
}

std::string column_question(const std::string& column, const std::vector<std::uint64_t>& lines,
                            shop::Purpose purpose) {
    const std::string option = "--rows=" + as_argument(column);
    return "line " + std::to_string(lines.front()) + " and " + std::to_string(lines.size() - 1) +
           " more: the column '" + column + "' has remarks, so the " +
           (lists_quantities(purpose) ? "quantities" : "prices") + " may not hold; answer with " + option +
           "=take or " + option + "=skip, or for a single row with its line in place of the name";
}

boost::json::object difference_json(const BookDifference& one) {
    boost::json::object in_shop, in_file;
    for (const std::string& member : one.members) {
        in_shop[member] = value_in(one.in_shop, member);
        in_file[member] = value_in(one.in_file, member);
    }
    return {{"line", one.line},
            {"item", number(one.in_shop.id)},
            {"taken", one.taken},
            {"shop", std::move(in_shop)},
            {"file", std::move(in_file)}};
}

std::string show_surprise(const std::string& surprise, const Book& row, const shop::ImportResult& result,
                          int decimals, shop::Purpose purpose) {
    namespace is = shop::surprise;
    if (surprise == is::purchase_price)
        return "the purchase price is above the selling price, which needs --confirm=purchase-price";
    const Book& former = result.former.values;
    const bool is_new = result.item == ItemId{};
    const std::string book =
        is_new ? "the new book " + show_value(row, "title", decimals)
               : "item " + decimal(result.item) + " " + show_value(former, "title", decimals);
    if (surprise == is::other_title)
        return book + " gets the title " + show_value(row, "title", decimals) +
               "; if the id is another system's, use --columns=id=";
    if (surprise == is::price_zero || surprise == is::price_jump)
        return book + " gets the price " + amount(row.cost, decimals) +
               (is_new ? "" : " instead of " + amount(former.cost, decimals));
    if (surprise == is::other_variant) return book + " is a known book in another variant or condition";
    if (surprise == is::held_copies)
        return book + " has copies in orders; " +
               (purpose == shop::Purpose::catalogue && !result.stock && !is_new
                    ? "if the file's stock includes them, add --stock-on-shelf"
                    : "check its stock with `count`");
    if (surprise == is::counted) return book + " was counted after the delivery, and keeps its stock";
    if (surprise == is::gone)
        return book + " has fewer copies left than the correction takes; check its stock with `count`";
    if (surprise == is::capitals)
        return book + " keeps its texts, which the file has in capitals; --fields=title takes them";
    if (surprise == is::outdated) return book + " has changed since the export, and keeps its stock";
    if (surprise == is::awaited)
        return book + " has waiting orders, and keeps its date; `set ITEM arrives=never` ends them";
    if (surprise == is::sold_copies)
        return book + " has more copies than expected; if it was counted before its last sale, count again";
    if (surprise == is::unlisted) return book + " stays unlisted; `set ITEM listed=yes` puts it on sale";
    return book + ": " + surprise;
}

std::int64_t total_of(const ImportReport& report) {
    double sum = report.costs.sum;
    for (const Book& book : report.booked)
        if (const auto found = report.costs.of_own_price.find(book.id);
            found != report.costs.of_own_price.end())
            sum += found->second * static_cast<double>(book.cost);
    return std::llround(std::min(sum, 1e18));
}

/// Formats the delivery's total, for comparison with the supplier's invoice. Returns an empty string if the
/// file has no purchase prices.
std::string show_total(const ImportReport& report) {
    const DeliveryCosts& costs = report.costs;
    if (costs.priced == 0) return "";
    return "total of the delivery: " + amount(total_of(report), report.decimals) +
           (costs.discounted > 0 ? ", with any tax that the list prices include" : "") +
           (costs.unpriced > 0 ? ", and " + quantity_of(costs.unpriced, "copy", "copies") +
                                     " without a price, which get their book's last one"
                               : "") +
           "\n";
}

} // namespace

void DeliveryCosts::add(const shop::BookRow& row, ItemId item) {
    const auto copies = static_cast<std::uint64_t>(row.book.stock);
    const auto exact = shop::purchase_sum(row);
    (exact || row.purchase_discount > 0 ? priced : unpriced) += copies;
    sum += static_cast<double>(exact.value_or(0));
    if (row.purchase_discount == 0) return;
    discounted += copies;
    const double share = 1 - static_cast<double>(row.purchase_discount) / 100'000;
    if (row.book.cost > 0 && !row.keeps_cost)
        sum += static_cast<double>(copies) * std::round(share * static_cast<double>(row.book.cost));
    else
        of_own_price[item] += static_cast<double>(copies) * share;
}

std::string show_choices(const shop::CatalogFileError& error, shop::Purpose purpose,
                         const std::map<std::string, std::string>& chosen) {
    constexpr std::size_t choices_max = 12;
    std::vector<shop::ColumnDoubt> doubts = error.doubts;
    if (error.code == "no-number" || std::ranges::count(error.missing, "price") > 0 ||
        (error.code == "no-column" && purpose == shop::Purpose::prices)) {
        doubts = {{lists_quantities(purpose) ? "stock" : "price", {}}};
        for (const auto& [name, field, values] : error.columns)
            if (field.empty() && !values.empty() && values[0].find_first_of("0123456789") < 5)
                doubts[0].columns.push_back(name);
    } else if (error.code != "ambiguous-columns" && error.code != "cost-unit") {
        return "";
    }
    if (error.code != "cost-unit") // doubts about purchase columns did not cause this error
        std::erase_if(doubts, [](const auto& doubt) { return doubt.field.starts_with("purchase_"); });
    std::string text;
    for (const auto& [field, names] : doubts)
        for (const std::string& name : names | std::views::take(choices_max)) {
            auto answer = chosen;
            answer[field] = name;
            std::vector<std::string> pairs;
            pairs.reserve(answer.size());
            for (const auto& pair : answer)
                pairs.push_back(pair.first + '=' + pair.second);
            const auto column = std::ranges::find(error.columns, name, &shop::FileColumn::name);
            text += "\n  " + printable("--columns=" + as_argument(boost::join(pairs, ",")) + "  takes " +
                                       (column == error.columns.end() || column->values.empty()
                                            ? "its cells"
                                            : boost::join(column->values, " | ")));
        }
    return text;
}

void ChangedBooks::add(const std::vector<std::string>& changed) {
    ++count;
    for (const std::string& member : changed)
        ++members[member];
}

void ImportReport::note_surprises(const shop::BookRow& row, const shop::ImportResult& result) {
    for (const std::string& surprise : result.surprises) {
        if (surprise == shop::surprise::purchase_price) ++doubted_prices;
        if (surprises.size() < problems_max)
            surprises.push_back(
                {row.line, surprise, show_surprise(surprise, row.book, result, decimals, purpose)});
        else
            ++surprises_not_shown;
    }
}

std::vector<std::string> ImportReport::warnings() const {
    std::vector<std::string> lines;
    lines.reserve(surprises.size() + 1);
    for (const shop::RowProblem& surprise : surprises)
        lines.push_back(printable(surprise.line == 0 ? surprise.reason : to_string(surprise)));
    if (surprises_not_shown > 0)
        lines.push_back("and " + quantity_of(surprises_not_shown, "more surprise", "more surprises"));
    return lines;
}

void ImportReport::refuse(const shop::BookRow& row, std::vector<shop::RowProblem> reasons) {
    ++refused;
    first_refused = std::min(first_refused, row.number);
    for (shop::RowProblem& reason : reasons) {
        has_open_text |= reason.code == "unclear-text" || reason.code == "unclear-table";
        if (problems.size() < problems_max)
            problems.push_back(std::move(reason));
        else
            ++problems_not_shown;
    }
}

void ImportReport::refuse(const shop::BookRow& row, const shop::ImportResult& result) {
    const std::string option = "--match=" + std::to_string(row.line) + "=";
    const std::string item = decimal(result.candidates.empty() ? result.item : result.candidates.front());
    const std::string choice = "decide with " + option + item + " or " + option + "new";
    const bool has_id = std::ranges::count(row.members, "id") > 0;
    std::string text = result.problem;
    if (result.reason == "repeated" && result.item == ItemId{}) {
        ++repeated;
        return refuse(row, std::vector{shop::repetition_of(row)});
    }
    if (result.reason == "repeated") text += "; --rows=LINE=skip leaves the wrong one out";
    // With --update, only the shop knows which books are new.
    if (result.reason == "other_book") text += "; --columns=id= ignores the file's ids";
    if (text.ends_with("has this SKU already.")) text += " --columns=sku= ignores a supplier's numbers";
    if (result.reason == "needs_topic") text += "; --defaults=topic=books gives it one";
    if (result.reason == "needs_price") text += "; --defaults=price=AMOUNT gives it one";
    if (result.reason == "tax_class")
        text += "; correct it, add the class to the taxes, or ignore the column with --columns=tax_class=";
    if (result.reason == "unknown")
        text += "; --add-new adds it, and --rows=unknown=skip leaves out all such rows";
    if (result.reason == "held") text += "; --take-from-orders lets the newest orders wait again";
    if (result.reason == "outdated")
        text += purpose == shop::Purpose::count ? "; count it again"
                                                : "; export it again, name the fields to take with --fields";
    if (result.reason == "other_book" && !has_id)
        text = "item " + item + " has this code, but may be another book; " + choice;
    else if (!result.candidates.empty() || result.reason == "outdated" || result.reason == "other_book")
        text += ", or " + choice;
    if (result.reason == "ambiguous" && !row.book.condition.empty())
        text += "; --columns=condition= ignores the conditions";
    refuse(row,
           std::vector<shop::RowProblem>{{row.line, has_id && result.item == row.book.id ? "id" : "", text}});
}

void ImportReport::refuse_price(const shop::BookRow& row) {
    const std::string option = "--rows=" + std::to_string(row.line);
    const std::string reason = "the price " + amount(row.book.cost, decimals) +
                               " is not taken: it may not be today's selling price; answer with " + option +
                               "=take or " + option + "=skip";
    refuse(row, std::vector<shop::RowProblem>{{row.line, "price", reason, "unclear-price"}});
}

void ImportReport::count_new(const shop::BookRow& row) {
    if (++added > books_max) return;
    Book& book = first_added.emplace_back(row.book);
    if (book.variant.empty()) book.variant = row.form;
}

void ImportReport::count_copies(const shop::BookRow& row, const shop::ImportResult& result) {
    if (purpose == shop::Purpose::delivery && row.book.stock == 0) return;
    const bool is_new = result.result == shop::import_result::added;
    copies += static_cast<std::uint64_t>(row.book.stock);
    if (purpose == shop::Purpose::delivery) costs.add(row, result.item);
    if (is_new) ++added;
    if (result.result == shop::import_result::updated) ++updated.count;
    if (result.reason == "repeated") {
        const auto first = std::ranges::find(booked.rbegin(), booked.rend(), result.item, &Book::id);
        if (first != booked.rend()) first->stock = result.stock.value_or(first->stock);
        return;
    }
    Book& book = booked.emplace_back(row.book);
    book.id = result.item;
    book.description.clear();
    book.stock =
        result.stock.value_or(result.changed.empty() && !is_new ? result.former.values.stock : book.stock);
}

void ImportReport::count_correction(const shop::BookRow& row, const shop::ImportResult& result,
                                    std::int64_t before) {
    if (result.result == shop::import_result::same) return;
    const bool is_new = result.result == shop::import_result::added;
    ++(is_new ? added : updated.count);
    Book& book = booked.emplace_back(row.book);
    book.id = result.item;
    book.stock = result.stock.value_or(book.stock);
    if (!corrections) return;
    const std::string copies_now = std::to_string(row.book.stock);
    *corrections += printable(show_value(is_new ? book : result.former.values, "title", decimals)) + ": " +
                    copies_now +
                    (row.book.stock == before ? " came, at this note's purchase price"
                                              : " came, not " + std::to_string(before)) +
                    "\n";
}

bool ImportReport::stops() const {
    return lists_quantities(purpose) ? refused > 0 : has_open_text;
}

std::uint64_t ImportReport::done() const {
    return std::min(answered, first_refused - 1);
}

std::string ImportReport::reading(const Style& style) const {
    std::string out;
    for (const std::string& note : notes)
        out += printable(note) + "\n";
    TextTable header({{"COLUMN"}, {"TAKEN FOR"}, {"FIRST VALUES"}});
    for (const auto& [name, field, values] : columns)
        header.add({printable(name), field.empty() ? "-" : field,
                    printable(cut_to(boost::join(values, " | "), 70))});
    if (kind != Kind::import && !columns.empty()) out += header.text(style) + "\n";
    TextTable rows({{"LINE", Align::right},
                    {"BOOK"},
                    {lists_quantities(purpose) ? "COPIES" : "PRICE", Align::right},
                    {"ROW"},
                    {"REMARK"}});
    for (const shop::RowRemark& row : remarks)
        rows.add({std::to_string(row.line), printable(row.book), printable(row.number), row.outcome,
                  printable(row.text)});
    return remarks.empty() ? out : out + rows.text(style) + "\n";
}

std::string ImportReport::problems_text() const {
    std::map<std::string, std::vector<std::uint64_t>> asked; // by column
    std::map<std::uint64_t, std::string> column_of;
    for (const shop::RowRemark& row : remarks)
        if (!row.column.empty()) column_of[row.line] = row.column;
    const std::vector<shop::RowProblem> sorted = by_line(problems);
    for (const shop::RowProblem& problem : sorted)
        if (problem.code.starts_with("unclear-") && column_of.contains(problem.line))
            asked[column_of[problem.line]].push_back(problem.line);
    std::erase_if(asked, [](const auto& column) { return column.second.size() == 1; });
    std::string out;
    for (const auto& [column, lines] : asked)
        out += printable(column_question(column, lines, purpose)) + "\n";
    for (const shop::RowProblem& problem : sorted)
        if (!problem.code.starts_with("unclear-") || !asked.contains(column_of[problem.line]))
            out += printable(to_string(problem)) + "\n";
    if (problems_not_shown > 0)
        out += "and " + quantity_of(problems_not_shown, "more problem", "more problems") + "\n";
    if (std::ranges::count_if(problems, [](const auto& one) { return one.code.starts_with("unclear-"); }) > 1)
        out += "commas join answers; `all` in place of a line answers all other questions\n";
    return out;
}

std::string ImportReport::text(const Style& style) const {
    std::string out = problems_text();
    if (!ignored_columns.empty())
        out += "ignored columns: " + printable(boost::join(ignored_columns, ", ")) + "\n";
    if (!booked.empty())
        out += show_books(booked, decimals, style);
    else if (kind != Kind::import && !first_added.empty())
        out += show_books(first_added, decimals, style);
    for (const BookDifference& one : differences)
        out += show_difference(one, decimals) + "\n";
    if (unknown > 0)
        out += "the shop does not have " + quantity_of(unknown, "book", "books") + " of the list\n";
    if (updated.count > 0 && !lists_quantities(purpose))
        out += (kind == Kind::import ? "updated " : "would update ") + show_changed(updated) + "\n";
    if (kept.count > 0)
        out += "the shop has other values for " + show_changed(kept) +
               " and keeps them; --update takes those of the file\n";
    if (import != shop::EntryNumber{})
        out += "`bookstorectl import --undo " + decimal(import) + "` undoes this import\n";
    if (!lists_quantities(purpose)) return out + show_counts(*this) + "\n";
    if (corrections)
        return out + *corrections + quantity_of(booked.size(), "book", "books") +
               (kind == Kind::import ? " corrected\n" : " would be corrected; nothing was changed\n");
    const char* verb = purpose == shop::Purpose::count ? " counted" : " added";
    out += show_total(*this) + quantity_of(copies, "copy", "copies") + " of " +
           quantity_of(booked.size(), "book", "books");
    out += kind == Kind::import ? verb : std::string(" would be") + verb;
    if (added > 0) out += ", with " + quantity_of(added, "new title", "new titles");
    if (repeats_key) out += ", counting the earlier run with this key";
    return out + (kind == Kind::import ? "\n" : "; nothing was changed\n");
}

boost::json::object ImportReport::json() const {
    using boost::json::value_from;
    boost::json::array listed_problems, listed_differences, books;
    for (const shop::RowProblem& problem : by_line(problems))
        listed_problems.push_back(boost::json::object{
            {"line", problem.line}, {"field", problem.field}, {"reason", problem.reason}});
    for (const BookDifference& one : differences)
        listed_differences.push_back(difference_json(one));
    boost::json::object out{{"added", added},
                            {"updated", updated.count},
                            {"there_already", same + kept.count},
                            {"differing", kept.count},
                            {"refused", refused},
                            {"repeated", repeated},
                            {"problems", std::move(listed_problems)},
                            {"first_differences", std::move(listed_differences)},
                            {"ignored_columns", value_from(ignored_columns)},
                            {"notes", value_from(notes)}};
    if (!surprises.empty()) out["surprises"].emplace_array();
    for (const shop::RowProblem& surprise : surprises)
        out["surprises"].as_array().push_back(boost::json::object{
            {"line", surprise.line}, {"kind", surprise.field}, {"reason", surprise.reason}});
    if (import != shop::EntryNumber{}) out["import"] = number(import);
    if (!remarks.empty()) out["remarks"] = boost::json::parse(record::to_json(remarks));
    if (!taken.empty()) out["taken_from_orders"] = boost::json::parse(record::to_json(taken));
    if (!put_aside.empty()) out["put_aside"] = boost::json::parse(record::to_json(put_aside));
    if (purpose == shop::Purpose::prices) out["unknown"] = unknown;
    if (costs.priced > 0 && costs.discounted == 0) out["purchase_total"] = total_of(*this);
    if (lists_quantities(purpose)) {
        out["books"] = boost::json::parse(record::to_json(booked));
        return out;
    }
    if (kind == Kind::import) {
        out["done"] = done();
        return out;
    }
    for (const Book& book : first_valid)
        books.push_back(new_book_json(book));
    out["books"] = valid;
    out["compared"] = kind == Kind::preview;
    out["decimals"] = decimals;
    out["first_books"] = std::move(books);
    return out;
}

} // namespace bookstore::ctl
