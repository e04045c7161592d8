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
    {System::square, "status", "squareonlineitemvisibility"},
    {System::square, "archived", "archived"},

    {System::wix, "topic", "collection"},
    {System::wix, "handle", "handleid"},
    {System::wix, "type", "fieldtype"},
    {System::wix, "option", "productoptiondescription"},
    {System::wix, "surcharge", "surcharge"},
    {System::wix, "sale", "discountvalue"},
    {System::wix, "cover", "productimageurl"},

    {System::own, "version", "version"},

    {System::goodreads, "", "id cost"},
    {System::goodreads, "coauthors", "additionalauthors"},

    {System::amazon, "barcode", "productid"},

    {System::unknown, "title",
     "title titel booktitle buchtitel titre titulo titolo itemname productname producttitle name "
     "bookname artikelname produktname bezeichnung artikelbezeichnung book buch"},
    {System::unknown, "topic",
     "topic thema category kategorie categories kategorien genre subject sachgebiet "
     "warengruppe rubrik section department categorie categoria productcategory rayon wg materia "
     "sellercatalog1"},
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
     "cantidad qte quantita aantal voorraad currentstock stocklevel stockonhand unitsinstock"},
    {System::unknown, "isbn", "isbn13 isbn isbnean eanisbn isbnnr isbnnummer isbnnumber isbnno isbn10"},
    {System::unknown, "barcode", "ean ean13 gtin gtin13 barcode strichcode"},
    {System::unknown, "sku", "sku artikelnummer sellersku listingid customlabel"},
    {System::unknown, "condition", "condition bookcondition itemcondition zustand erhaltung etat condizione"},
    {System::unknown, "volume", "volume vol volumenumber band bandnummer tome"},
    {System::unknown, "binding", "binding einband reliure format"},
    {System::unknown, "shelf",
     "location shelf shelflocation bin warehouse standort lagerort regal emplacement"},
    {System::unknown, "status", "status linestatus itemstatus lieferstatus statut visible visibility"},
    {System::unknown, "authors",
     "authors autoren author autor autorin authorname primaryauthor verfasser writer auteur auteurs autore "
     "autores autori autorinnen contributor contributors contributor1"},
    {System::unknown, "variant", "variant variante variation"},
    {System::unknown, "publisher", "publisher publishername verlag imprint editeur"},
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
    {System::unknown, "begins",
     "pricevalidfrom priceeffectivedate validfrom effectivefrom effectivedate effective preisgueltigab "
     "gueltigab datedeffet datedapplication"},
    {System::unknown, "ends",
     "pricevaliduntil validuntil validto validthrough effectiveuntil effectiveto preisgueltigbis gueltigbis"},
    {System::unknown, "currency",
     "currency waehrung currencycode pricecurrency waehrungscode devise moneda curr ccy"},
});

/// The names of quantities in deliveries and counts, as stem_of() writes them.
constexpr std::string_view
    supplied_stems =
        "delivered received shipped ship supplied supply dispatched despatched sent invoiced actual "
        "counted geliefert gelieferte liefer erhalten zugang wareneingang ist livree recue",
    counted_stems =
        "counted count actual actualcount actualstock physical physicalcount found newstock gezaehlt "
        "gezaehlte zaehlung zaehl zaehlbestand ist istbestand inventur inventurbestand comptee",
    ordered_stems = "ordered order ord bestellt bestell bestellte commandee",
    backorder_stems = "backorder backordered backorders bo outstanding rueckstand nachlieferung reliquat";

/// "Ship Qty" -> "ship"
std::string stem_of(std::string_view name) {
    std::string key = key_of(name);
    for (const char* word : {"quantity", "quantite", "qty", "qte", "menge", "anzahl", "copies", "units", "?"})
        key = replaced(key, word, "");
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

/// "price" or "stock" for an unknown name such as "Web price" or "Qty in shop"; else empty.
Field resembled_field(const std::string& key) {
    if (has_any_part(key, "cost purchase trade wholesale net excl einkauf total order min date type code "
                          "carton pack sold reserved change adjust"))
        return "";
    if (has_any_part(key, "price preis prix retail rrp srp uvp")) return "price";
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

bool has_key(const std::vector<ColumnName>& names, std::string_view keys) {
    return std::ranges::any_of(names, [&](const ColumnName& name) { return is_among(name.key, keys); });
}

System system_of(const std::vector<ColumnName>& names) {
    const auto has = [&](std::string_view keys) { return has_key(names, keys); };
    if (has("handle urlhandle") && has("title") && has("option1value variantprice vendor"))
        return System::shopify;
    if (has("name") && has("regularprice regulaererpreis") && !has("title")) return System::woocommerce;
    if (has("itemname") && has("token variationname")) return System::square;
    if (has("bookid") && has("exclusiveshelf myrating") && !has("id")) return System::goodreads;
    if (has("sellersku") && has("productidtype")) return System::amazon;
    if (has("handleid ribbon") && has("fieldtype collection")) return System::wix;
    const bool is_ours =
        has("id") && has("version") && std::ranges::all_of(names, [](const ColumnName& name) {
            return !field_named(name.key).empty() || is_among(name.key, "version reserved waiting");
        });
    return is_ours || has("listed") || (has("taxclass") && has("topic")) ? System::own : System::unknown;
}

bool looks_like_invoice(const std::vector<ColumnName>& names) {
    return has_key(names,
                   "discount disc discountpercent rabatt remise linetotal lineamount linevalue nettotal "
                   "netamount extendedprice extprice invoice invoiceno invoicenumber rechnungsnummer") ||
           (has_key(names, "unitprice einzelpreis") &&
            has_key(names, "total amount totalprice betrag gesamt gesamtpreis summe"));
}

/// Whether more than half of the column's values fit.
bool has_mostly(const Sample& rows, std::size_t index, auto fits) {
    int balance = 0;
    for (const TextRecord* row : rows)
        if (const std::string_view text = text_at(*row, index); !text.empty()) balance += fits(text) ? 1 : -1;
    return balance > 0;
}

/// The value, perhaps the empty one, that most rows with several cells have.
std::optional<std::string> usual_value(const Sample& rows, std::size_t index) {
    std::multiset<std::string_view> values;
    for (const TextRecord* row : rows)
        if (std::ssize(row->cells) - std::ranges::count(row->cells, std::string(), &Cell::text) > 1)
            values.insert(text_at(*row, index));
    for (const std::string_view value : values)
        if (2 * values.count(value) + (value.empty() ? 1 : 0) > values.size()) return std::string(value);
    return std::nullopt;
}

/// The meaning of a column without a usual name, by its values and by parts of its name.
Meaning guessed_meaning(const std::string& key, const Sample& rows, std::size_t index, bool has_isbn) {
    const auto is_isbn = [&](std::string_view text) {
        return (text.size() >= 13 || has_any_part(key, "isbn")) &&
               parse_isbn_cell(unwrapped(text), false).isbn;
    };
    const auto is_count = [](std::string_view text) { return parse_count(text, 0).has_value(); };
    const auto is_name = [](std::string_view text) { return std::ranges::none_of(text, is_digit); };
    Field field;
    if (key.empty() || is_digit(key.front())) return {}; // the file may have no header
    if (!has_isbn && !has_any_part(key, "related replac parent other") && has_mostly(rows, index, is_isbn))
        field = "barcode";
    else if (resembled_field(key) == "stock" && has_mostly(rows, index, is_count))
        field = "stock";
    else if (has_any_part(key, "author autor auteur verfasser") && has_mostly(rows, index, is_name) &&
             !has_any_part(
                 key, "first last sur vor nach prenom bio about url link country nation gender ised ized"))
        field = "authors";
    return {field, guessed_rank + index, field.empty() ? 0 : has_any_part(key, "full complet") ? -2 : -3};
}

/// `has_words`: the values are no numbers, like those of a column "Received" with dates.
Meaning for_purpose(Meaning meaning, const ColumnName& name, std::string_view text, Purpose purpose,
                    bool has_words) {
    constexpr std::size_t quantity_rank = 30'000;
    if (purpose == Purpose::prices && is_among(meaning.field, "stock location available status shelf"))
        return {};
    if (purpose != Purpose::catalogue && meaning.field.empty() &&
        has_any_part(name.key,
                     "note remar comment merkung hinweis notiz meld answer message reason info observ"))
        return {"remark"};
    if (!lists_quantities(purpose)) return meaning;
    const std::string stem = stem_of(name.key), whole = stem_of(text);
    const std::string_view exact = purpose == Purpose::delivery ? supplied_stems : counted_stems;
    if (is_among(stem, exact) || is_among(whole, exact) || name.key.starts_with("newquantity"))
        return has_words ? Meaning{"status", 0, 1} : Meaning{"stock", quantity_rank, 1};
    if (is_among(meaning.field, "cost begins ends")) return {};
    if (purpose == Purpose::count) return meaning;
    if (is_among(name.key, "linetotal lineamount linevalue nettotal netamount gesamtpreis betrag"))
        return {"total"};
    if (stem == "count") return {"stock", quantity_rank};
    if (option_field(meaning.field) != "stock") return meaning;
    // Other stock is the supplier's, but "stock" is also this shop's own word for a number of copies.
    if (name.key == "stock") return {"stock", meaning.rank, -1};
    const bool is_plain =
        stem.empty() || is_among(stem, "numberof noof stueckzahl stueck exemplare cantidad quantita aantal");
    return is_plain && !is_among(whole, ordered_stems) && !is_among(whole, backorder_stems) ? meaning
                                                                                            : Meaning{};
}

/// Fields that exclude each other: a till's "Cost" beside its price is what the shop paid.
Field group_of(Field field) {
    return field == "cost" ? "price" : field == "barcode" ? "isbn" : field;
}

/// Whether all columns of the field count, and not only the best one.
bool takes_several(System system, Field field) {
    if (is_among(field, "isbn barcode sku option attribute status location condition volume shelf binding"))
        return true;
    return system != System::unknown && system != System::own &&
           is_among(field, "topic description cover published");
}

Column column_of(Meaning meaning, const ColumnName& name, const std::string& text, bool is_invoice,
                 const CatalogFileOptions& options) {
    constexpr int country_weight = 3, currency_weight = 10, cost_weight = -20;
    if (meaning.field == "cost") meaning.weight = cost_weight;
    const int named_weight = meaning.field == "stock" ? meaning.weight : 0;
    bool is_retail =
        meaning.weight > 0 || is_among(name.key, "listprice listenpreis rrp srp ussrp uvp msrp coverprice");
    if (meaning.field == "price" && !is_retail && is_invoice) --meaning.weight;
    if (meaning.field == "price" && !is_retail && options.purpose == Purpose::delivery) meaning = {};
    for (const auto& given : options.columns)
        if (group_of(field_named(given.first)) == group_of(option_field(meaning.field))) meaning = {};
    for (const auto& [given, theirs] : options.columns) {
        if (theirs.empty() || folded(theirs) != folded(text)) continue;
        meaning = {field_named(given), 0, named_weight};
        is_retail = true;
    }
    Column column{0,
                  text,
                  meaning.field,
                  meaning.rank,
                  "",
                  is_among(name.key, "authors autoren autorinnen auteurs autores autori contributors") ||
                      name.remark == "s",
                  meaning.weight,
                  is_retail};
    if (const auto country = country_marked(name.remark); column.field == "price" && !country.empty())
        column.weight +=
            country == country_of(options.locale, options.currency) ? country_weight : -country_weight;
    if (column.field == "price" && is_currency_mark(name.remark)) {
        column.currency = name.remark;
        if (!marks_currency(name.remark, options.currency)) column.weight -= currency_weight;
    }
    return column;
}

/// When `other` leaves open that `taken` has the `field`. Nothing if it cannot have that field.
std::optional<Rival::Asks> rivalry(Field field, const Column& taken, const Column& other,
                                   const CatalogFileOptions& options) {
    using enum Rival::Asks;
    const std::string key = key_of(other.name), stem = stem_of(other.name);
    const bool are_copies = field == "stock" && lists_quantities(options.purpose),
               is_delivery = are_copies && options.purpose == Purpose::delivery;
    if (other.field == field && (other.rank < guessed_rank || taken.rank >= guessed_rank))
        return other.weight >= taken.weight ? values : is_delivery && other.weight == 0 ? fewer : never;
    // A name such as "Supplied" or "Counted" leaves nothing open, unless there was a second count.
    const bool is_open = are_copies ? taken.weight <= 0 || has_any_part(key, "recount second nachzaehl")
                                    : taken.field == "cost" || options.purpose == Purpose::prices ||
                                          std::ranges::count(options.updates, field) > 0;
    if (other.field == "status" && other.weight > 0 && are_copies && !is_delivery && is_open) return values;
    if (!other.field.empty() && other.field != field) return std::nullopt;
    if (is_delivery && is_open &&
        (is_among(stem, backorder_stems) || (taken.weight < 0 && is_among(stem, ordered_stems))))
        return copies;
    if (resembled_field(key) == field)
        return is_open && !has_any_part(key, "old prev alter cent prixht exvat") ? values : never;
    const bool is_other_number =
        key.empty() || is_among(key, "no nr ln po ek ust item row") || !usual_field(other.name).empty() ||
        !resembled_field(key).empty() ||
        has_any_part(key, "price preis prix cost trade wholesale net total amount value wert summe gesamt "
                          "disc rabatt remise "
                          "vat tax mwst tva marg order bestell command invoice line pos box carton size "
                          "weight gewicht page "
                          "seite edition auflage code min max sold version reserved waiting");
    return is_open && (taken.field == "cost" || !is_other_number) ? std::optional(numbers) : std::nullopt;
}

void add_rivals(Columns& columns, const Column& other, const CatalogFileOptions& options) {
    if (other.field.empty() && columns.system != System::unknown && columns.system != System::own) return;
    for (const Field field : {"price", "stock"}) {
        const auto taken = std::ranges::find(
            columns.taken, field, [](const Column& column) { return group_of(option_field(column.field)); });
        if (taken == columns.taken.end() || taken->index == other.index) continue;
        const auto asks = rivalry(field, *taken, other, options);
        if (asks && field == "stock") columns.confirms = false;
        if (asks && !options.columns.contains(std::string(taken->field)))
            columns.rivals.push_back({field, taken->index, other.index, *asks});
    }
}

} // namespace

std::string key_of(std::string_view name) {
    std::string key = base::is_ascii(name) ? lower_ascii(name) : base::fold(name, base::Umlauts::spelled_out);
    std::erase_if(key,
                  [](char c) { return !is_ascii_letter(c) && !is_digit(c) && c != '?' && (c & 0x80) == 0; });
    return key;
}

std::string_view text_at(const TextRecord& row, std::size_t index) {
    const std::string_view text = index < row.cells.size() ? trimmed(row.cells[index].text) : "";
    return text == "-" ? "" : text;
}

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
    if (field == "volume") return "variant";
    if (field == "coauthors") return "authors";
    return field == "barcode" ? "isbn" : field_named(field);
}

Field usual_field(std::string_view name) {
    return meaning_of(System::unknown, ColumnName(name), name).field;
}

Columns columns_named(const std::vector<Cell>& names, const CatalogFileOptions& options, const Sample& rows) {
    std::vector<ColumnName> parsed;
    parsed.reserve(names.size());
    for (const Cell& name : names)
        parsed.emplace_back(name.text);
    Columns columns;
    columns.system = system_of(parsed);
    const bool is_unknown = columns.system == System::unknown,
               is_invoice = is_unknown && looks_like_invoice(parsed);
    const bool has_isbn = !rows.empty() && std::ranges::any_of(names, [](const Cell& name) {
        return group_of(usual_field(name.text)) == "isbn";
    });
    const auto is_word = [](std::string_view text) {
        return parse_count(text, ',').value_or(parse_count(text, '.').value_or(amount_max)) >=
               lowest_day_number;
    };
    std::vector<Column> candidates;
    for (std::size_t i = 0; i < names.size(); ++i) {
        Meaning meaning = meaning_of(columns.system, parsed[i], names[i].text);
        if (meaning.field.empty() && is_unknown && !rows.empty())
            meaning = guessed_meaning(key_of(names[i].text), rows, i, has_isbn);
        meaning =
            for_purpose(meaning, parsed[i], names[i].text, options.purpose, has_mostly(rows, i, is_word));
        Column& column =
            candidates.emplace_back(column_of(meaning, parsed[i], names[i].text, is_invoice, options));
        column.index = i;
        if (column.field.empty() && is_unknown && options.purpose == Purpose::delivery)
            column.usual = usual_value(rows, i);
        columns.confirms |=
            column.field == "stock" && meaning.field == "stock" && options.columns.contains("stock");
        // One object of JSON tells nothing about the others, and an unused count sheet counts nothing.
        column.is_empty = is_among(column.field, "price stock") && !rows.empty() && rows[0]->json.empty() &&
                          (options.purpose != Purpose::count || column.weight <= 0) &&
                          !has_mostly(rows, i, [](auto) { return true; });
        if (options.purpose != Purpose::catalogue &&
            (column.field.empty() || is_among(column.field, "status remark total")))
            columns.remarks.push_back(column);
        if (options.purpose == Purpose::count && column.field.empty() && meaning.field == "stock" &&
            meaning.weight > 0)
            columns.remarks.back().field = "other-count";
    }
    std::ranges::stable_sort(candidates, {}, [](const Column& column) {
        return std::tuple(column.is_empty && column.weight > 0 ? 0 : -column.weight, column.is_empty,
                          column.rank);
    });
    std::vector<bool> is_taken(names.size());
    for (const Column& column : candidates) {
        is_taken[column.index] = is_among(column.field, "remark total");
        if (column.field.empty() || is_taken[column.index]) continue;
        const auto rival = std::ranges::find(columns.taken, group_of(column.field),
                                             [](const Column& other) { return group_of(other.field); });
        if (column.field == "stock" && columns.find("location") != nullptr) continue;
        if (column.field == "location" && columns.find("stock") != nullptr) continue;
        if (rival == columns.taken.end() || takes_several(columns.system, column.field)) {
            is_taken[column.index] = column.field != "binding"; // it only tells repeated rows apart
            columns.taken.push_back(column);
        } else if (is_among(column.field, "price stock")
                       ? folded(rival->name) == folded(column.name)
                       : rival->rank == column.rank && rival->field == column.field) {
            if (options.purpose == Purpose::catalogue || !is_detail(column.field, options))
                columns.duplicate = column.name;
        }
    }
    for (const Column& column : candidates)
        add_rivals(columns, column, options);
    columns.keeps_cost = is_invoice && std::ranges::any_of(columns.taken, [](const Column& column) {
                             return group_of(column.field) == "price" && !column.is_retail;
                         });
    if (const Column* stock = columns.find("stock"))
        columns.counts_shelf = parsed[stock->index].key != "stock" &&
                               !has_any_part(key_of(stock->name), "available verfuegbar disponible");
    for (std::size_t i = 0; i < names.size(); ++i) {
        const std::string name = folded(names[i].text);
        const bool is_read_only = is_among(name, "version reserved waiting"); // in responses of this shop
        if (!is_taken[i] && !name.empty() && !is_read_only) columns.ignored.push_back(names[i].text);
    }
    return columns;
}

RawBook Columns::empty_book(const TextRecord& row) const {
    const Column* stock = find("stock");
    RawBook book;
    book.line = row.line;
    for (const Column& column : remarks) // a gap among the ticks or days under "Received" says something, too
        if (const std::string text = excerpt(text_at(row, column.index), Remark::bytes_max);
            !text.empty() || column.weight > 0)
            book.remarks.push_back({column.usual.value_or(text) == text ? column.field : "odd",
                                    excerpt(column.name), text.empty() ? "-" : text});
    book.is_confirmed = confirms;
    book.keeps_cost = keeps_cost;
    book.is_own = system == System::own;
    book.lists_supplied = stock != nullptr && stock->weight > 0;
    return book;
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
        taken, [](const Column& column) { return is_among(group_of(column.field), "id isbn sku title"); });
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
