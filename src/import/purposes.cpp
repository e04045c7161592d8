#include "import/purposes.hpp"

#include <algorithm>

#include "import/cells.hpp"
#include "import/columns.hpp"

namespace bookstore::shop::files {

bool says_not_delivered(const std::string& key) {
    constexpr std::string_view beginnings =
        "backorder onbackorder onorder cancel outofstock outofprint soldout notyet notship notsuppl "
        "notdeliver "
        "notavail notinstock unavail tofollow pending reprinting discontinued storn nachliefer rueckstand "
        "vorgemerkt vergriffen nichtliefer nichtgeliefer annul manquant epuise reliquat nonlivr";
    return is_among(key, "bo op os oos oop nyp") ||
           std::ranges::any_of(split(beginnings, " "),
                               [&](std::string_view word) { return key.starts_with(word); });
}

namespace {

void take_delivered(RawBook& book, const CatalogFileOptions& options, Notes& notes) {
    const std::string status = key_of(book.text("status"));
    const bool is_missing = book.lists_supplied
                                ? book.text("stock").empty() || book.text("stock") == "-"
                                : says_not_delivered(status) || !parse_truth(status).value_or(true) ||
                                      says_not_delivered(key_of(book.text("remark")));
    const bool has_come =
        status.empty() || is_digit(status.front()) || parse_truth(status).has_value() ||
        is_among(status, "shipped supplied delivered dispatched despatched sent received invoiced complete "
                         "completed ok active instock available geliefert lieferbar versandt livre expedie");
    if (is_missing) {
        notes.count("not-delivered", book.line, "the line did not come, and counts as 0 copies",
                    book.text("title"));
        book.cells["stock"] = {"0"};
    } else if (!has_come && !book.lists_supplied && !options.columns.contains("stock")) {
        book.refuse("unclear-status", "stock",
                    "the status " + shown(book.text("status")) +
                        " does not tell whether the copies came; correct the row, or book its quantity with "
                        "--columns=stock=NAME",
                    excerpt(book.text("status")));
    }
}

void take_offered(RawBook& book, Notes& notes) {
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
    const bool is_sold = is_among(status, "sold verkauft vendu vendue vendido venduto verkocht");
    if (is_negative || is_sold || is_among(stock, "outofstock soldout")) book.cells["stock"] = {"0"};
    if (is_sold ||
        is_among(status, "reserved onhold notforsale withdrawn hidden draft archived false reserviert"))
        book.cells["listed"] = {"false"};
    if (!status.empty() && book.text("listed") == "false")
        notes.count("hidden-row", book.line, "the book is sold or hidden, and is taken as unlisted",
                    book.text("title"));
}

} // namespace

bool is_detail(Field field, const CatalogFileOptions& options) {
    if (field == "topic") return options.partial || options.defaults.contains("topic");
    return is_among(field, "description authors coauthors publisher published cover sku shelf remark") ||
           (options.purpose != Purpose::catalogue && is_among(field, "title tax_class listed")) ||
           (lists_quantities(options.purpose) && is_among(field, "price cost currency sale"));
}

void apply_purpose(RawBook& book, const CatalogFileOptions& options, Notes& notes) {
    if (options.purpose == Purpose::catalogue) take_offered(book, notes);
    if (options.purpose == Purpose::delivery && book.problems.empty()) take_delivered(book, options, notes);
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
    if (lists_quantities(options.purpose) && options.defaults.contains("stock"))
        book.put("stock", {options.defaults.at("stock")});
}

} // namespace bookstore::shop::files
