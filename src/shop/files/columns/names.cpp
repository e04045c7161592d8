// Looks the name of a column up in names.txt. It knows neither the file's purpose nor its values.
#include <algorithm>
#include <ranges>
#include <unordered_map>

#include "shop/files/columns/columns.hpp"
#include "shop/files/later_fields.hpp"

namespace bookstore::shop::files {

extern const std::string_view names_text;

namespace {

constexpr std::string_view of_prices = "price list selling gross net old fresh money";

struct NameTable {
    std::vector<std::pair<std::string, std::string>> lists = lists_in(names_text);
    std::unordered_map<std::string, std::pair<Field, std::size_t>> names; ///< field and rank, by "SYSTEM KEY"
    std::unordered_map<std::string_view, Sense> words;
    std::multimap<std::string_view, ExportRule> rules; ///< by the system, in lower case

    NameTable() {
        for (const auto& [head, entries] : lists) {
            const auto parts = split(head, " ");
            Sense sense;
            for (const std::string_view part : parts | std::views::drop(1))
                if (lower_ascii(part) == part)
                    sense.meanings.insert(part);
                else
                    (part.size() == 3 ? sense.currency : sense.country) = part;
            for (const std::string_view key : split(entries, " "))
                if (parts[0] == "word")
                    words.emplace(key, sense);
                else if (parts[0] == "rule")
                    rules.emplace(parts[1], ExportRule{parts[2], key});
                else
                    names.try_emplace((std::string(parts.size() > 1 ? parts[0] : "") += ' ') += key,
                                      parts.back() == "-" ? "" : parts.back(), names.size() + 1);
        }
    }
};

const NameTable& name_table() {
    static const NameTable table;
    return table;
}

/// The words of a name as names.txt has them: "Net £ (40%)" has "net" and "gbp".
std::vector<std::string> words_of(std::string_view name) {
    std::string text(name.substr(0, 200));
    for (std::size_t at = text.size(); at-- > 1;) // "sellPrice"
        if (text[at - 1] >= 'a' && text[at - 1] <= 'z' && text[at] >= 'A' && text[at] <= 'Z')
            text.insert(at, " ");
    for (const auto& [sign, word] : {std::pair{"€", " eur "},
                                     {"£", " gbp "},
                                     {"$", " dollar "},
                                     {" %", "%"},
                                     {"°", " "},
                                     {"º", " "},
                                     {"#", " no "},
                                     {"№", " no "}})
        text = replaced(text, sign, word);
    std::vector<std::string> words;
    for (const std::string_view word : split(text, " _-/.,:?()[]\n"))
        if (!key_of(word).empty() && !(is_digit(word.front()) && word.ends_with('%')))
            words.push_back(key_of(word));
    if (const auto dash = text.rfind('-'); dash != std::string::npos && text.ends_with('%') &&
                                           is_digit(trimmed(text.substr(dash + 1)).front()) &&
                                           mentions(text, "price preis prix precio"))
        words.emplace_back("net");                                         // "Price -35%"
    if (words.size() > 1 && words.back() == "number") words.back() = "no"; // "Invoice number" counts nothing
    return words;
}

/// Combines the meanings of `words`, matching the longest entries of names.txt first. An unknown word makes
/// the result empty, unless `skips_unknown`.
Sense sense_of(const std::vector<std::string>& words, bool skips_unknown = false) {
    constexpr std::ptrdiff_t entry_words_max = 4;
    Sense sum;
    for (auto first = words.begin(); first != words.end();) {
        auto end = first + std::min(entry_words_max, words.end() - first);
        while (end != first && !name_table().words.contains(join({first, end}, "")))
            --end;
        if (end == first && !skips_unknown) return {};
        const Sense found = end == first ? Sense() : name_table().words.at(join({first, end}, ""));
        sum.meanings.insert(found.meanings.begin(), found.meanings.end());
        if (!found.currency.empty()) sum.currency = found.currency;
        if (!found.country.empty()) sum.country = found.country;
        first = std::max(end, first + 1);
    }
    return sum;
}

bool names_stock(const std::string& key, const Sense& sense) {
    const auto found = name_table().names.find(' ' + key);
    return (found != name_table().names.end() && found->second.first == "stock") ||
           sense.has_only("copies held") || key == "count";
}

/// Whether a column with this remark still holds the stock: "Qty (pcs)" does, "Copies (sold)" does not.
bool leaves_stock(const std::string& remark, bool is_location) {
    return all_digits(key_of(remark)) ||
           sense_of(words_of("qty " + remark), is_location).has_only("copies held supplied counted fresh");
}

/// Column::kind, as far as the whole name shows it.
Field kind_of(const std::string& key, const Sense& sense) {
    if (is_among(key, word_list("line-total"))) return "total";
    if (key == "onorder") return "copies"; // they are neither delivered nor counted
    if (sense.has("percent") && !sense.has("price copies supplied counted")) return "percent";
    if (sense.has("price money net") &&
        sense.is_within(std::string(of_prices) + (sense.has("net") ? " percent" : "")))
        return sense.has("net old") ? "amount" : "price";
    if (sense.has_only("pack copies") && sense.has("pack")) return "pack";
    if (sense.has_only("parcel pack copies") && sense.has("parcel") && sense.has("copies pack"))
        return "carton";
    if (sense.has("label parcel") && sense.has_only("label parcel ordered net other held")) return "detail";
    if (!sense.has_only("copies supplied counted ordered backorder held other old fresh") ||
        sense.is_within(of_prices))
        return "";
    if (sense.has("other old") || (sense.has("held") && !sense.has("supplied counted fresh")))
        return "copies";
    return sense.has("backorder") ? "backorder" : sense.has("ordered") ? "ordered" : "stock";
}

} // namespace

bool Sense::has(std::string_view any) const {
    return std::ranges::any_of(meanings, [&](std::string_view meaning) { return is_among(meaning, any); });
}

bool Sense::is_within(std::string_view allowed) const {
    return std::ranges::all_of(meanings, [&](std::string_view one) { return is_among(one, allowed); });
}

Column::Column(std::string_view text) : name(text) {
    const std::string whole = replaced(replaced(trimmed(text), "\uff08", "("), "\uff09", ")");
    const std::size_t bracket = std::min(whole.find_first_of("(["), whole.size());
    const bool of_location = whole[bracket] == '['; // "Price [High Street]"
    std::string_view plain = trimmed(std::string_view(whole).substr(0, bracket));
    if (bracket < whole.size())
        remark = trimmed(whole.substr(bracket + 1, whole.find_first_of(")]", bracket) - bracket - 1));
    sense = sense_of(words_of(whole));
    hints = sense_of(words_of(whole), true);
    // "Qty Shp" is not in the pounds of St Helena.
    if (const std::size_t blank = plain.find_last_of(" _"); blank != std::string_view::npos &&
                                                            sense.is_within(of_prices) &&
                                                            is_currency_mark(plain.substr(blank + 1))) {
        if (remark.empty() || of_location || is_currency_mark(remark)) remark = plain.substr(blank + 1);
        plain = plain.substr(0, blank);
        if (plain.ends_with(" in")) plain.remove_suffix(3);
    }
    key = key_of(plain);
    const Sense before = sense_of(words_of(plain));
    if (!remark.empty() && names_stock(key, before) && !leaves_stock(remark, of_location))
        key += ' ' + remark; // so that the look-up fails, and the column is not taken as stock
    else if (sense.meanings.empty() &&
             (of_location || is_currency_mark(remark) || !before.has("price money")))
        sense = before;
    if (sense.country.empty() && is_currency_mark(remark)) sense.currency = remark;
}

void Column::look_up(std::string_view system) {
    constexpr std::size_t remark_penalty = 1'000;
    const auto takes = [&](const std::string& entry) {
        const auto found = name_table().names.find(entry);
        if (found != name_table().names.end()) std::tie(field, rank) = found->second;
        return found != name_table().names.end();
    };
    kind = kind_of(key, sense);
    std::string their_key = key.starts_with("currentquantity") ? "currentquantity" : key;
    std::erase_if(their_key, is_digit);
    if (!system.empty() && takes(lower_ascii(system) + ' ' + their_key)) return;
    if (takes(' ' + key)) {
        if (!remark.empty()) rank += remark_penalty;
        const bool is_numbering = has_any_part(name, "# № °") || is_among(key_of(remark), "no nr id");
        if (is_numbering && is_among(key, "stock inventory lager book title")) field = ""; // "Stock #"
    } else if (kind == "price") { // the plainest name comes first
        field = "price";
        rank = remark_penalty + 10 * (sense.meanings.size() + (sense.has("money") ? 2 : 0)) + remark.size();
        weight = (sense.has("selling") ? 1 : 0) + (sense.has("gross") ? 1 : 0);
    } else if (!is_catalogue_field(folded(name)) && !is_purchase_field(folded(name))) {
        field = field_named(folded(name)); // id and cost have no other names
    }
}

void Column::look_up_purchase(bool is_delivery) {
    auto found = name_table().names.find("purchase " + key);
    if (found == name_table().names.end() && is_delivery) found = name_table().names.find("delivery " + key);
    field = "";
    if (found != name_table().names.end()) std::tie(field, rank) = found->second;
}

std::vector<ExportRule> rules_of(std::string_view system) {
    const auto [first, end] = name_table().rules.equal_range(lower_ascii(system));
    return std::ranges::subrange(first, end) | std::views::values | std::ranges::to<std::vector>();
}

std::string_view system_of(const std::vector<Column>& columns) {
    const auto has = [&](std::string_view keys) {
        return std::ranges::any_of(columns, [&](const Column& column) { return is_among(column.key, keys); });
    };
    if (has("handle urlhandle") && has("title") && has("option1value variantprice vendor")) return "Shopify";
    if (has("name nom") && has("regularprice regulaererpreis tarifregulier") && !has("title"))
        return "WooCommerce";
    if (has("itemname") && has("token variationname")) return "Square";
    if (has("bookid") && has("exclusiveshelf myrating") && !has("id")) return "Goodreads";
    if (has("sellersku") && has("productidtype")) return "Amazon";
    if (has("handleid ribbon") && has("fieldtype collection")) return "Wix";
    const bool is_ours =
        has("id") && has("version") && std::ranges::all_of(columns, [](const Column& column) {
            return !field_named(column.key).empty() || is_among(column.key, "version reserved waiting");
        });
    return is_ours || has("listed") || (has("taxclass") && has("topic")) ? "own" : "";
}

Field option_field(Field field) {
    if (field == "location") return "stock";
    if (field == "status" || field == "archived") return "listed";
    if (field == "net_price") return "purchase_price";
    if (field == "volume") return "variant";
    if (field == "coauthors") return "authors";
    return field == "barcode" ? "isbn" : field_named(field);
}

Field group_of(Field field) {
    if (is_purchase_field(field)) return "purchase_price";
    return field == "cost" ? "price" : field == "barcode" ? "isbn" : field;
}

Field usual_field(std::string_view name) {
    Column column(name);
    column.look_up("");
    return column.field;
}

} // namespace bookstore::shop::files
