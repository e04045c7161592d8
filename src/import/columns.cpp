#include "import/columns.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <unordered_map>

#include <unicode/unistr.h>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"

namespace bookstore::shop::files {
namespace {

struct Names {
    System system;
    Field field;           ///< empty: the column does not have its usual meaning
    std::string_view keys; ///< as key_of() writes them, best first
    int weight = 0;        ///< Column::weight
};

/// The keys of a system are without digits: "Option1 Value" and "Option2 Value" are "optionvalue".
constexpr auto column_names = std::to_array<Names>({
    {System::shopify, "", "id cost vendor"},
    {System::shopify, "handle", "handle urlhandle"},
    {System::shopify, "option", "optionvalue"},
    {System::shopify, "topic", "type customproducttype productcategory"},
    {System::shopify, "price", "variantprice"},
    {System::shopify, "stock", "variantinventoryqty inventoryquantity"},
    {System::shopify, "barcode", "variantbarcode variantbarcodes"},
    {System::shopify, "sku", "variantsku"},
    {System::shopify, "description", "body"},
    {System::shopify, "cover", "variantimage variantimageurl imagesrc productimageurl"},
    {System::shopify, "status", "status published publishedononlinestore"},

    {System::woocommerce, "", "cost"},
    {System::woocommerce, "available", "instock? vorraetig?"},
    {System::woocommerce, "key", "id"},
    {System::woocommerce, "type", "type typ"},
    {System::woocommerce, "parent", "parent uebergeordnetesprodukt"},
    {System::woocommerce, "price", "regularprice regulaererpreis"},
    {System::woocommerce, "sale", "saleprice angebotspreis"},
    {System::woocommerce, "status",
     "published veroeffentlicht visibilityincatalog visibilityincatalogue sichtbarkeitimkatalog"},
    {System::woocommerce, "barcode", "gtinupceanorisbn gtinupceanoderisbn"},
    {System::woocommerce, "attribute", "attributename attributname"},
    {System::woocommerce, "option", "attributevalue attributwert"},

    {System::square, "", "id cost"},
    {System::square, "topic", "categories category reportingcategory"},
    {System::square, "option", "variationname"},
    {System::square, "location", "currentquantity"},
    {System::square, "archived", "archived"},

    {System::goodreads, "", "id cost"},
    {System::goodreads, "coauthors", "additionalauthors"},

    {System::amazon, "barcode", "productid"},

    {System::unknown, "title",
     "title titel booktitle buchtitel titre titulo titolo itemname productname producttitle name "
     "artikelname produktname bezeichnung artikelbezeichnung book buch"},
    {System::unknown, "topic",
     "topic thema category kategorie categories kategorien genre subject sachgebiet "
     "warengruppe rubrik section department categorie categoria productcategory rayon wg materia"},
    {System::unknown, "price",
     "sellingprice salesprice retailprice retail ourprice shopprice verkaufspreis ladenpreis vk vkpreis "
     "vkbrutto bruttopreis preisbrutto preisinklmwst grossprice priceinclvat priceincvat priceincltax "
     "prixttc prixpublic prixpublicttc prixdevente pvp",
     1},
    {System::unknown, "price",
     "price preis regularprice listprice listenpreis rrp srp ussrp uvp msrp coverprice unitprice einzelpreis "
     "prix precio prezzo prijs"},
    {System::unknown, "stock",
     "stock bestand lagerbestand quantity qty instock onhand quantityonhand qtyonhand "
     "stockquantity inventory copies menge anzahl stueckzahl stueck exemplare lager quantite "
     "cantidad qte quantita aantal voorraad"},
    {System::unknown, "isbn", "isbn13 isbn isbnean eanisbn isbnnr isbnnummer isbnnumber isbnno isbn10"},
    {System::unknown, "barcode", "ean ean13 gtin gtin13 barcode strichcode"},
    {System::unknown, "sku", "sku artikelnummer sellersku"},
    {System::unknown, "authors",
     "authors autoren author autor autorin authorname primaryauthor verfasser writer auteur auteurs autore "
     "autores autori autorinnen contributor contributors contributor1"},
    {System::unknown, "variant", "variant variante variation"},
    {System::unknown, "publisher", "publisher verlag imprint editeur"},
    {System::unknown, "published",
     "published publicationdate pubdate datepublished publisheddate releasedate "
     "erscheinungsdatum erscheinungstermin erschienen yearpublished publicationyear "
     "dateparution datedeparution parution erscheinungsjahr year jahr originalpublicationyear"},
    {System::unknown, "description",
     "description beschreibung synopsis summary blurb klappentext shortdescription kurzbeschreibung "
     "itemdescription resume"},
    {System::unknown, "cover",
     "cover coverurl coverimage imageurl image images bild bilder bildurl titelbild"},
    {System::unknown, "tax_class", "taxclass steuerklasse"},
    {System::unknown, "currency", "currency waehrung"},
});

/// Only in a delivery or a count: in a catalogue, "Received" may be a date.
constexpr std::string_view quantity_keys =
    "counted count delivered received shipped quantitycounted quantitydelivered quantityreceived "
    "quantityshipped qtycounted qtydelivered qtyreceived qtyshipped countedquantity deliveredquantity "
    "receivedquantity countedqty deliveredqty receivedqty newstock gezaehlt geliefert erhalten zaehlung "
    "zaehlmenge liefermenge istmenge istbestand zaehlbestand inventurmenge inventurbestand gezaehltemenge "
    "geliefertemenge mengegezaehlt mengegeliefert zugang wareneingang supplied qtysupplied quantitysupplied "
    "suppliedqty dispatched despatched qtelivree quantitelivree";

/// Lower-case letters, digits and question marks: "In stock?" is no number of copies.
std::string key_of(std::string_view name) {
    std::string key = base::is_ascii(name) ? lower_ascii(name) : base::fold(name, base::Umlauts::spelled_out);
    std::erase_if(key,
                  [](char c) { return !is_ascii_letter(c) && !is_digit(c) && c != '?' && (c & 0x80) == 0; });
    return key;
}

/// "Price (EUR)", "Preis in €" and "price_usd" have a key and a remark.
struct ColumnName {
    std::string key;
    std::string_view remark;
    bool of_location = false; ///< "Price [High Street]"

    explicit ColumnName(std::string_view name) {
        name = trimmed(name);
        const std::size_t bracket = std::min(name.find_first_of("(["), name.find("\uff08"));
        if (bracket != std::string_view::npos) {
            of_location = name[bracket] == '[';
            remark = name.substr(bracket + (name[bracket] == '(' || of_location ? 1 : 3));
            remark = trimmed(remark.substr(0, std::min(remark.find_first_of(")]"), remark.find("\uff09"))));
            name = trimmed(name.substr(0, bracket));
        }
        const std::size_t blank = name.find_last_of(" _");
        if (blank != std::string_view::npos && is_currency_mark(name.substr(blank + 1))) {
            if (remark.empty() || of_location || is_currency_mark(remark)) remark = name.substr(blank + 1);
            name = name.substr(0, blank);
            if (name.ends_with(" in")) name.remove_suffix(3);
        }
        key = key_of(name);
    }
};

struct Meaning {
    Field field;
    std::size_t rank = 0;
    int weight = 0;
};

std::optional<Meaning> listed_meaning(System system, const std::string& key) {
    static const auto meanings = [] {
        std::map<System, std::unordered_map<std::string_view, Meaning>> table;
        std::size_t rank = 0;
        for (const Names& names : column_names)
            for (const std::string_view its_key : split(names.keys, " "))
                table[names.system].emplace(its_key, Meaning{names.field, ++rank, names.weight});
        return table;
    }();
    const auto of_system = meanings.find(system);
    if (of_system == meanings.end()) return std::nullopt;
    const auto found = of_system->second.find(key);
    return found == of_system->second.end() ? std::nullopt : std::optional(found->second);
}

/// The country in "Preis (D)" or "Price (UK)"; else empty.
std::string_view country_marked(std::string_view remark) {
    if (remark == "D") return "DE";
    if (remark == "A") return "AT";
    if (remark == "UK") return "GB";
    return is_among(remark, "DE AT CH FR BE NL LU IT ES IE GB US CA AU NZ") ? remark : "";
}

bool has_any_part(std::string_view key, std::string_view parts) {
    return std::ranges::any_of(
        split(parts, " "), [&](std::string_view part) { return key.find(part) != std::string_view::npos; });
}

/// "price" or "stock" for an unknown name such as "Web price" or "Qty in shop"; else empty.
Field resembled_field(const std::string& key) {
    if (has_any_part(key, "cost purchase trade wholesale net excl einkauf total order min date type code"))
        return "";
    if (has_any_part(key, "price preis prix retail")) return "price";
    return has_any_part(key, "qty quantit copies available menge bestand") ? "stock" : "";
}

Meaning meaning_of(System system, const ColumnName& name, std::string_view whole_name) {
    constexpr std::size_t remark_penalty = 1'000;
    if (system != System::unknown) {
        std::string key = name.key.starts_with("currentquantity") ? "currentquantity" : name.key;
        std::erase_if(key, is_digit);
        if (const auto special = listed_meaning(system, key)) return *special;
    }
    auto usual = listed_meaning(System::unknown, name.key);
    if (!usual) return {field_named(folded(whole_name))}; // id and cost are never guessed
    const bool is_numbering = has_any_part(whole_name, "# № °") || is_among(key_of(name.remark), "no nr id");
    if (is_numbering && is_among(name.key, "stock inventory lager book title")) return {}; // "Stock #"
    if (name.remark.empty()) return *usual;
    // "Price (net)" and "Price (cents)" are not the selling price.
    const std::string remark = key_of(name.remark);
    const bool is_gross = is_among(remark, "gross brutto retail inclvat incvat incltax inklmwst inklust ttc");
    const bool is_harmless = name.of_location || remark.empty() || is_currency_mark(name.remark) ||
                             !country_marked(name.remark).empty();
    if (usual->field == "price" && !is_gross && !is_harmless) return {};
    if (usual->field == "price" && is_gross) ++usual->weight;
    usual->rank += remark_penalty;
    return *usual;
}

System system_of(const std::vector<ColumnName>& names) {
    const auto has = [&](std::string_view keys) {
        return std::ranges::any_of(names, [&](const ColumnName& name) { return is_among(name.key, keys); });
    };
    if (has("handle urlhandle") && has("title") && has("option1value variantprice vendor"))
        return System::shopify;
    if (has("name") && has("regularprice regulaererpreis") && !has("title")) return System::woocommerce;
    if (has("itemname") && has("token variationname")) return System::square;
    if (has("bookid") && has("exclusiveshelf myrating") && !has("id")) return System::goodreads;
    if (has("sellersku") && has("productidtype")) return System::amazon;
    return has("listed") || (has("taxclass") && has("topic")) ? System::own : System::unknown;
}

/// Fields that exclude each other: a till's "Cost" beside its price is what the shop paid.
Field group_of(Field field) {
    return field == "cost" ? "price" : field == "barcode" || field == "sku" ? "isbn" : field;
}

/// Whether all columns of the field count, and not only the best one.
bool takes_several(System system, Field field) {
    if (group_of(field) == "isbn" || is_among(field, "option attribute status location")) return true;
    return system != System::unknown && system != System::own &&
           is_among(field, "topic description cover published");
}

Column column_of(System system, const ColumnName& name, const std::string& text, bool has_backorders,
                 const CatalogFileOptions& options) {
    constexpr std::size_t quantity_rank = 30'000;
    constexpr int country_weight = 3, currency_weight = 10, cost_weight = -20;
    Meaning meaning = meaning_of(system, name, text);
    if (meaning.field == "cost") meaning.weight = cost_weight;
    if (options.lists_quantities) {
        // Beside a backorder, the plain quantity is the ordered one.
        if (is_among(name.key, quantity_keys) || name.key.starts_with("newquantity"))
            meaning = {"stock", quantity_rank, has_backorders ? 1 : 0};
        if (is_among(meaning.field, "price cost topic description cover tax_class listed")) meaning = {};
    }
    for (const auto& given : options.columns)
        if (group_of(field_named(given.first)) == group_of(option_field(meaning.field))) meaning = {};
    for (const auto& [given, theirs] : options.columns)
        if (!theirs.empty() && folded(theirs) == folded(text)) meaning = {field_named(given)};
    Column column{0,
                  text,
                  meaning.field,
                  meaning.rank,
                  "",
                  is_among(name.key, "authors autoren autorinnen auteurs autores autori contributors") ||
                      name.remark == "s",
                  meaning.weight};
    if (const auto country = country_marked(name.remark); column.field == "price" && !country.empty())
        column.weight +=
            country == country_of(options.locale, options.currency) ? country_weight : -country_weight;
    if (column.field == "price" && is_currency_mark(name.remark)) {
        column.currency = name.remark;
        if (!marks_currency(name.remark, options.currency)) column.weight -= currency_weight;
    }
    return column;
}

/// Notes `other`, which is not taken, if it could give the price or the stock.
void add_rival(Columns& columns, const Column& other, const CatalogFileOptions& options) {
    const Field field = other.field.empty() ? resembled_field(key_of(other.name)) : other.field;
    if (!is_among(field, "price stock")) return;
    const auto taken = std::ranges::find(
        columns.taken, field, [](const Column& column) { return group_of(option_field(column.field)); });
    if (taken == columns.taken.end() || options.columns.contains(std::string(taken->field))) return;
    const bool is_export = columns.system != System::unknown && columns.system != System::own;
    if (is_export && other.field.empty()) return;
    const bool is_equal = other.field.empty() ? taken->field == "cost" : taken->weight == other.weight;
    columns.rivals.push_back({field, taken->index, other.index, is_equal});
}

} // namespace

std::string folded(std::string_view text) {
    if (base::is_ascii(text)) return lower_ascii(trimmed(text));
    std::string result;
    icu::UnicodeString::fromUTF8(base::normalise(text).value_or(std::string(text)))
        .foldCase()
        .toUTF8String(result);
    return result;
}

Field option_field(Field field) {
    if (field == "location") return "stock";
    if (field == "status" || field == "archived") return "listed";
    if (field == "coauthors") return "authors";
    return field == "barcode" || field == "sku" ? "isbn" : field_named(field);
}

Field usual_field(std::string_view name) {
    return meaning_of(System::unknown, ColumnName(name), name).field;
}

Columns columns_named(const std::vector<Cell>& names, const CatalogFileOptions& options) {
    std::vector<ColumnName> parsed;
    parsed.reserve(names.size());
    for (const Cell& name : names)
        parsed.emplace_back(name.text);
    Columns columns;
    columns.system = system_of(parsed);
    const bool has_backorders = std::ranges::any_of(parsed, [](const ColumnName& name) {
        return has_any_part(name.key, "backorder outstanding rueckstand nachlieferung reliquat");
    });
    std::vector<Column> candidates;
    for (std::size_t i = 0; i < names.size(); ++i) {
        candidates.push_back(column_of(columns.system, parsed[i], names[i].text, has_backorders, options));
        candidates.back().index = i;
    }
    std::ranges::stable_sort(candidates, {},
                             [](const Column& column) { return std::pair(-column.weight, column.rank); });
    std::vector<bool> is_taken(names.size());
    for (const Column& column : candidates) {
        if (column.field.empty()) continue;
        const auto rival = std::ranges::find(columns.taken, group_of(column.field),
                                             [](const Column& other) { return group_of(other.field); });
        if (column.field == "stock" && columns.find("location") != nullptr) continue;
        if (rival == columns.taken.end() || takes_several(columns.system, column.field)) {
            is_taken[column.index] = true;
            columns.taken.push_back(column);
        } else if (is_among(column.field, "price stock")
                       ? folded(rival->name) == folded(column.name)
                       : rival->rank == column.rank && rival->field == column.field) {
            columns.duplicate = column.name;
        }
    }
    for (const Column& column : candidates)
        if (!is_taken[column.index]) add_rival(columns, column, options);
    if (const Column* stock = columns.find("stock"))
        columns.counts_shelf = parsed[stock->index].key != "stock" &&
                               !has_any_part(key_of(stock->name), "available verfuegbar disponible");
    for (std::size_t i = 0; i < names.size(); ++i) {
        const std::string name = folded(names[i].text);
        const bool is_read_only = is_among(name, "version reserved"); // in responses of this shop
        if (!is_taken[i] && !name.empty() && !is_read_only) columns.ignored.push_back(names[i].text);
    }
    return columns;
}

const Column* Columns::find(Field field) const {
    const auto found = std::ranges::find(taken, field, &Column::field);
    return found == taken.end() ? nullptr : &*found;
}

std::size_t Columns::score() const {
    std::set<Field> fields;
    for (const Column& column : taken)
        fields.insert(field_named(group_of(column.field)));
    fields.erase("");
    return fields.size();
}

bool Columns::identify_books() const {
    return std::ranges::any_of(
        taken, [](const Column& column) { return is_among(group_of(column.field), "id isbn title"); });
}

std::string Columns::renamed() const {
    std::vector<std::string> parts;
    for_each_column([&]<typename F>(F) {
        const Field field = group_of(F::name);
        std::vector<std::string> names;
        for (const Column& column : taken)
            if ((column.field == "location" ? "stock" : group_of(column.field)) == field)
                names.push_back(shown(column.name));
        const std::string all = join(names, " and ");
        if (!all.empty() && !is_among(folded(all), join({shown(field), shown(F::name)}, " ")))
            parts.push_back(join({std::string(field), all}, " from "));
    });
    return join(parts, ", ");
}

} // namespace bookstore::shop::files
