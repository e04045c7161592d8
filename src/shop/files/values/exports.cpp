#include "shop/files/values/exports.hpp"

#include <algorithm>
#include <utility>

#include "shop/files/book_csv.hpp"
#include "shop/files/cells.hpp"
#include "shop/files/values/html_text.hpp"

namespace bookstore::shop::files {
namespace {

/// "Books > Crime, Offers" -> "Crime". A backslash protects a comma.
std::string first_category(std::string_view categories, bool is_list) {
    std::size_t end = is_list ? categories.find(',') : std::string_view::npos;
    while (end != std::string_view::npos && end > 0 && categories[end - 1] == '\\')
        end = categories.find(',', end + 1);
    return replaced(split(categories.substr(0, end), ">").back(), "\\,", ",");
}

/// Gives a variant the values of its product that it lacks. A hidden product hides its variants.
void inherit(RawBook& variant, const RawBook& product) {
    for (const auto& [field, cell] : product.cells)
        if (is_among(
                field,
                "title topic description cover publisher published tax_class listed counter_only gift-card"))
            variant.put(field, cell);
    if (product.text("listed") == "false") variant.cells["listed"] = {"false"};
    if (product.text("counter_only") == "true") variant.cells["counter_only"] = {"true"};
    if (variant.authors.empty()) variant.authors = product.authors;
}

/// "Novels (QW3R5T7Y9U1I3O5P7A9S1D3F)" -> "Novels": Square adds the token of a category.
std::string_view without_token(std::string_view category) {
    constexpr std::size_t token_bytes_min = 12;
    const std::size_t open = category.rfind(" (");
    if (open == std::string_view::npos || !category.ends_with(')')) return category;
    const std::string_view token = category.substr(open + 2, category.size() - open - 3);
    const auto fits = [](char c) { return is_digit(c) || (c >= 'A' && c <= 'Z'); };
    return token.size() >= token_bytes_min && std::ranges::all_of(token, fits) ? category.substr(0, open)
                                                                               : category;
}

void set_cell(RawBook& book, Field field, std::string text) {
    book.cells.erase(field);
    book.put(field, {std::move(text)});
}

} // namespace

std::optional<RawBook> RowMapper::book_of(const TextRecord& row, const TextRecord* next) {
    RawBook book = columns_.empty_book(row);
    for (const Column& column : columns_.taken)
        if (column.index < row.cells.size()) take_cell(column, row.cells[column.index], book);
    const Column* price = columns_.find("price");
    book.currency =
        price != nullptr && !price->currency.empty() ? price->currency : std::string(book.text("currency"));
    const std::string_view system = columns_.system;
    if (is_among(system, "Shopify WooCommerce Square Wix")) take_shop_values(row, book);
    if (system == "Shopify" && !complete_shopify(row, book)) return std::nullopt;
    if (system == "WooCommerce" && !complete_woocommerce(row, book)) return std::nullopt;
    if (system == "Wix" && !complete_wix(row, next, book)) return std::nullopt;
    if (system == "Square") complete_square(row, book);
    if (is_among(system, "Shopify WooCommerce Square Wix") && !follow_effects(book)) return std::nullopt;
    columns_.settle_purchase(row, options_, book);
    constexpr const char* grades[] = {"like new", "very good", "good", "acceptable"};
    if (const auto code = parse_count(book.text("condition"), 0); code && system == "Amazon")
        book.cells["condition"] = {*code >= 1 && *code <= 8 ? grades[(*code - 1) % 4]
                                   : *code == 11            ? "new"
                                                            : "used"};
    for (const std::string_view name : split(book.text("coauthors"), ","))
        book.add_author(name);
    return book;
}

void RowMapper::take_cell(const Column& column, Cell cell, RawBook& book) const {
    const Field field = column.field;
    const std::string name(field);
    if (cell.text.empty()) return;
    if (cell.is_struck) // a struck-out title cancels the row, also where the title is a detail
        return book.refuse("struck-out", field == "title" ? "" : field,
                           shown(cell.text) + " is struck out; delete the row, or remove the line through it",
                           excerpt(cell.text));
    if (cell.is_hidden)
        notes_.add("hidden-column", "The hidden column " + shown(column.name) + " is read like the others.",
                   column.name);
    if (cell.kind == Cell::Kind::error)
        return book.refuse("formula", field,
                           name + " is " + shown(cell.text) + ", a formula without a result",
                           excerpt(cell.text));
    if (cell.kind == Cell::Kind::date && !is_among(field, "published status arrives begins ends"))
        return book.refuse("became-date", field,
                           name + " is the date " + cell.text + "; the spreadsheet has converted it. " +
                               "Format the cell as text and type it again",
                           excerpt(cell.text));
    // A time or a percentage is no price or stock.
    const bool is_number = is_among(
        field, "id price cost stock location isbn barcode sku published listed orderable arrives surcharge");
    // Use the stored value: a sheet may show 42.5% as 43%.
    if (field == "purchase_discount" && cell.display.ends_with('%'))
        cell = {csv_price(parse_grouped(rounded_to(cell.text, 5), 5, '.').value_or(0), 3) + '%'};
    if (!cell.display.empty() && (!(is_number || is_purchase_field(field)) || !cell.decimals))
        cell = {cell.display};
    if (is_purchase_field(field) && cell.currency.empty()) cell.currency = column.currency;
    const bool may_list_codes = column.rank >= guessed_rank || columns_.system == "Shopify";
    if (field == "barcode" && may_list_codes && !isbn_in(cell.text).empty()) cell.text = isbn_in(cell.text);
    const bool is_own = columns_.system == "own";
    if (is_own) cell.text = without_csv_guards(cell.text);
    if (columns_.system == "WooCommerce" && cell.text.starts_with('\'') &&
        needs_apostrophe(std::string_view(cell.text).substr(1)))
        cell.text.erase(0, 1);
    if (field == "description" && !is_own)
        cell.text = replaced(replaced(cell.text, "\r\n", "\n"), "\r", "\n");
    if (field != "authors") return book.put(field, cell);
    if (!is_own) return add_authors(book, cell.text, column.is_plural(), notes_);
    for (const std::string& author : split_exported_authors(cell.text))
        book.add_author(author);
}

/// The cells of all columns of a field, also empty ones.
std::vector<std::string> RowMapper::texts_of(const TextRecord& row, Field field) const {
    std::vector<std::string> texts;
    for (const Column& column : columns_.taken)
        if (column.field == field)
            texts.emplace_back(column.index < row.cells.size() ? trimmed(row.cells[column.index].text) : "");
    return texts;
}

void RowMapper::take_shop_values(const TextRecord& row, RawBook& book) {
    const std::string_view topic = book.text("topic");
    set_cell(book, "topic",
             columns_.system == "Wix" ? std::string(split(topic, ";").front())
                                      : first_category(topic, columns_.system != "Shopify"));
    if (columns_.system == "Square") set_cell(book, "topic", std::string(without_token(book.text("topic"))));
    if (!book.has("price") && options_.columns.contains("price") &&
        has_any_part(key_of(options_.columns.at("price")),
                     "sale angebot promo")) // the user has chosen the sale price
        for (Column column : columns_.all) {
            column.look_up(columns_.system);
            if (column.field == "price" && column.index < row.cells.size())
                take_cell(column, row.cells[column.index], book);
        }
    std::string description(book.text("description"));
    if (columns_.system == "WooCommerce") description = replaced(description, "\\n", "\n");
    set_cell(book, "description", html_to_text(description));
    if (options_.purpose == Purpose::catalogue) apply_rules(row, book);
    book.cells.erase("status");
    std::int64_t copies = 0;
    for (const std::string& text : texts_of(row, "location")) {
        if (text.empty() || lower_ascii(text) == "no" || book.has("stock")) continue;
        const auto count = parse_count(text, 0);
        if (count && *count >= -amount_max && *count <= amount_max)
            copies += *count;
        else
            book.put("stock", {text});
    }
    if (book.has("location")) book.put("stock", {std::to_string(copies)});
}

const Column* RowMapper::meeting(std::string_view condition, const TextRecord& row, RawBook& book,
                                 Field effect) {
    const std::string_view name = condition.substr(0, condition.find('=')),
                           wanted = condition.substr(name.size() + 1);
    const Column *first = nullptr, *unusual = nullptr;
    bool all_fit = true;
    std::string texts;
    for (const Column& column : columns_.all) {
        if (!fits_pattern(column.key, name)) continue;
        const std::string text = replaced(lower_ascii(unwrapped(text_at(row, column.index))), " ", "");
        if (first == nullptr) first = &column;
        texts += text;
        const auto truth = is_among(column.field, "location stock") // a count of 0 does not mean "no"
                               ? std::optional(!is_among(text, " no"))
                               : parse_truth(text);
        all_fit =
            all_fit && (is_among(wanted, "yes no") ? truth == (wanted == "yes") : fits_pattern(text, wanted));
        const Column* price = columns_.find("price");
        const auto number = number_at(row, column.index);
        if (wanted == "*" && unusual == nullptr && !text.empty() && number != 0 &&
            (price == nullptr ||
             (price->index != column.index && (!number || number != number_at(row, price->index)))))
            unusual = &column;
    }
    if (!texts.empty() && is_among(effect, "listed counter_only untracked"))
        book.put(effect, {effect == "listed" ? "true" : "false"}); // the default; a rule may override it
    if (wanted == "*") return unusual;
    if (wanted == "~")
        all_fit = !texts.empty() && first_cells_.try_emplace(condition, texts).first->second != texts;
    return all_fit ? first : nullptr;
}

void RowMapper::apply_rules(const TextRecord& row, RawBook& book) {
    std::set<Field> met;
    for (const auto& [effect, conditions] : rules_of(columns_.system)) {
        // A column or a default stock that the user has chosen overrides the rule.
        if (met.contains(effect) || options_.columns.contains(std::string(effect)) ||
            (effect == "other-price" && options_.columns.contains("price")) ||
            (effect == "other-tax" && options_.columns.contains("tax_class")) ||
            (effect == "untracked" &&
             (options_.defaults.contains("stock") || options_.columns.contains("stock"))))
            continue;
        const Column* column = nullptr;
        for (const std::string_view condition : split(conditions, "&"))
            if (column = meeting(condition, row, book, effect); column == nullptr) break;
        if (column == nullptr) continue;
        met.insert(effect);
        book.cells[effect] = {effect == "listed" ? "false" : "true"};
        if (effect.starts_with("other-"))
            book.remarks.push_back({"unfollowed",
                                    excerpt(replaced(replaced(column->name, ",", " "), "=", " ")),
                                    excerpt(text_at(row, column->index))});
    }
}

bool RowMapper::follow_effects(RawBook& book) {
    const auto note = [&](std::string_view code, const std::string& what) {
        notes_.count(code, book.line, what, book.text("title"));
    };
    if (book.text("sale").find_first_of("123456789") != std::string_view::npos)
        notes_.count("sale-price", book.line,
                     "the regular price is taken, not the sale price" +
                         std::string(columns_.system == "Wix"
                                         ? ""
                                         : "; --columns=price=NAME takes that where a row has one"));
    if (book.has("gift-card")) {
        note("gift-card", "a gift card is no book, and is left out; the till sells gift cards");
        return false;
    }
    const bool is_listed = book.text("listed") != "false";
    if (!is_listed) {
        note("hidden-row", "the book is sold or hidden, and is taken as unlisted");
        std::erase_if(book.remarks, [](const Remark& remark) { return remark.role == "unfollowed"; });
    } else if (book.text("counter_only") == "true") {
        note("counter-only", "the product was not online, and is sold only at the counter");
    }
    if (book.text("untracked") == "true") {
        note("untracked",
             "the product has no count of copies, so it is untracked, and sold only at the counter; "
             "--defaults=stock=N gives it a stock instead");
        book.cells["stock"] = {"0"};
        book.cells["counter_only"] = {"true"};
    } else if (book.has("backorder") && !options_.defaults.contains("orderable")) {
        note("backorder", "the product was sold beyond its stock, so customers may order " +
                              std::to_string(backorders_max) +
                              " further copies; --defaults=orderable=N changes that");
        book.put("orderable", {std::to_string(backorders_max)});
    }
    if (book.has("digital"))
        note("digital", "the product is digital or needs no shipping, and the shop delivers no files");
    if (book.has("one-per-order")) note("one-per-order", "the limit of one copy for each order is not taken");
    if (book.has("other-tax") && is_listed)
        note("other-tax",
             "the product had no tax, or another one; import the other rows first, and then take "
             "these with --defaults=tax_class=NAME");
    return true;
}

/// Only the first row of a product has its title. The others are variants or pictures.
bool RowMapper::complete_shopify(const TextRecord& row, RawBook& book) {
    const std::string variant = join(texts_of(row, "option"), " / ");
    if (variant != "Default Title") book.put("variant", {variant});
    // "Emma (signed)" and "Emma - Used" share the ordinary book's ISBN. Make them variants, so that they are
    // not sold as the ordinary book.
    const std::string title = replaced(book.text("title"), " - ", "(");
    if (const auto parts = split(title, "([");
        parts.size() > 1 && is_among(key_of(parts.back()), word_list("special-copy")))
        book.put("variant", {std::string(split(parts.back(), ")]").front())});
    if (book.has("title")) {
        latest_product_ = book;
    } else if (variant.empty() && !book.has("price") && !book.has("stock") && book.problems.empty()) {
        notes_.count("skipped-row", book.line, "a row with only a further picture is skipped");
        return false;
    } else if (book.text("handle") == latest_product_.text("handle")) {
        inherit(book, latest_product_);
    }
    return true;
}

bool RowMapper::complete_woocommerce(const TextRecord& row, RawBook& book) {
    const std::string type(split(book.text("type"), ",").front());
    for (const Field field : {"title", "topic"}) // WordPress stores "&" as "&amp;"
        set_cell(book, field, html_to_text(book.text(field)));
    set_cell(book, "cover", std::string(book.text("cover").substr(0, book.text("cover").find(", "))));
    // In a variation, an empty tax class means the standard class. Only "parent" inherits the product's
    // class.
    const bool has_standard_tax = !book.has("tax_class");
    for (const Field field : {"tax_class", "stock"})
        if (book.text(field) == "parent") book.cells.erase(field);
    const auto attributes = texts_of(row, "attribute"), values = texts_of(row, "option");
    std::vector<std::string> options;
    for (std::size_t i = 0; i < values.size(); ++i) {
        const Field field = i < attributes.size() ? usual_field(attributes[i]) : "";
        if (field == "authors" && book.authors.empty()) {
            add_authors(book, replaced(values[i], "\\,", ","), values[i].find("\\,") == std::string::npos,
                        notes_);
        } else if (is_among(field, "isbn publisher published")) {
            book.put(field, {values[i]});
        } else {
            options.push_back(values[i]);
        }
    }
    if (is_among(type, "variable grouped external")) {
        if (type == "variable")
            keep_product(book, {"id:" + std::string(book.text("key")), join(texts_of(row, "sku"), "")});
        notes_.count("skipped-row", book.line,
                     type == "variable" ? "a product with variations is no book itself; each variation is one"
                                        : "a group of products or a product of another shop is skipped");
        return false;
    }
    if (type != "variation") return true;
    book.put("variant", {join(options, " / ")});
    if (const auto product = products_.find(std::string(book.text("parent"))); product != products_.end()) {
        if (book.has("variant")) book.cells.erase("title"); // it repeats the options
        inherit(book, *product->second);
        if (has_standard_tax) book.cells.erase("tax_class");
        if (!book.has("stock") && parse_count(product->second->text("stock"), 0) > 0)
            notes_.count("stock-unknown", book.line,
                         "the variations share the stock of their product, which is not taken; count the "
                         "copies of each, and enter them in its row",
                         book.text("title"));
    }
    return true;
}

void RowMapper::keep_product(const RawBook& product, const std::vector<std::string>& keys) {
    constexpr std::size_t overhead_bytes = 100; // of each text
    const auto kept = std::make_shared<RawBook>();
    inherit(*kept, product);
    kept->put("stock", {std::string(product.text("stock"))});
    for (const auto& entry : kept->cells)
        products_bytes_ += overhead_bytes + entry.second.text.size();
    for (const auto* texts : {&std::as_const(kept->authors), &keys})
        for (const std::string& text : *texts)
            products_bytes_ += overhead_bytes + text.size();
    if (products_bytes_ > products_bytes_max)
        throw CatalogFileError(
            "line " + std::to_string(product.line) + ": the products with variations take more than " +
                std::to_string(products_bytes_max >> 20) + " MiB; export one category at a time",
            "too-large");
    for (const std::string& key : keys)
        if (!key.empty()) products_[key] = kept;
}

/// Variants follow their product, and cost its price plus their surcharge.
bool RowMapper::complete_wix(const TextRecord& row, const TextRecord* next, RawBook& book) {
    const auto is_variant = [&](const TextRecord& one) {
        return key_of(join(texts_of(one, "type"), "")) == "variant";
    };
    const std::string cover(split(book.text("cover"), ";").front());
    const bool is_name = !cover.empty() && !cover.contains('/');
    set_cell(book, "cover", is_name ? "https://static.wixstatic.com/media/" + cover : cover);
    if (!is_variant(row)) {
        latest_product_ = book;
        return next == nullptr || !is_variant(*next) || texts_of(*next, "handle") != texts_of(row, "handle");
    }
    std::vector<std::string> options = texts_of(row, "option");
    for (std::string& option : options)
        if (option.starts_with('#') && option.find(':') == 7) option.erase(0, 8); // "#000000:Black"
    book.put("variant", {join(options, " / ")});
    if (book.text("handle") != latest_product_.text("handle")) return true;
    inherit(book, latest_product_);
    constexpr int decimals = 4; // no currency has more
    const auto price = parse_grouped(latest_product_.text("price"), decimals, 0),
               surcharge = parse_grouped(book.has("surcharge") ? book.text("surcharge") : "0", decimals, 0);
    if (std::int64_t sum = 0; price && surcharge && !__builtin_add_overflow(*price, *surcharge, &sum))
        book.put("price", {csv_price(sum, decimals), Cell::Kind::number});
    else if (!book.has("price"))
        book.refuse("invalid", "price", "the product's price or the surcharge is no amount such as 12.50");
    return true;
}

void RowMapper::complete_square(const TextRecord& row, RawBook& book) {
    const std::string variant = join(texts_of(row, "option"), " / ");
    if (!is_among(variant, "Regular Normal")) book.put("variant", {variant}); // an item without variations
    if (texts_of(row, "location").size() > 1)
        notes_.add("stock-summed", "The stock is the sum of all locations.");
}

} // namespace bookstore::shop::files
