#include "import/columns/columns.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <unordered_map>

#include <unicode/unistr.h>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"
#include "import/later_fields.hpp"

namespace bookstore::shop::files {
namespace {

struct Names {
    System system;
    Field field;           ///< empty: the column does not have its usual meaning
    std::string_view keys; ///< as key_of() writes them, best first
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
     "sellercatalog1 categoryname"},
    {System::unknown, "stock",
     "stock bestand lagerbestand quantity qty instock onhand quantityonhand qtyonhand "
     "stockquantity inventory copies menge anzahl stueckzahl stueck exemplare lager quantite "
     "cantidad qte quantita aantal voorraad currentstock stocklevel stockonhand unitsinstock"},
    {System::unknown, "isbn", "isbn13 isbn isbnean eanisbn isbnnr isbnnummer isbnnumber isbnno isbn10"},
    {System::unknown, "barcode", "ean ean13 gtin gtin13 barcode strichcode codeean"},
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
    {System::unknown, "publisher", "publisher publishername verlag imprint editeur editorial uitgever"},
    {System::unknown, "published",
     "published publicationdate pubdate datepublished publisheddate releasedate "
     "erscheinungsdatum erscheinungstermin erschienen yearpublished publicationyear "
     "dateparution datedeparution parution publication pub onsaledate fechadepublicacion fechapublicacion "
     "onsale release erscheint et erscheinungsjahr publishdate publdate pubmonth released erschtermin "
     "erschdatum datedepublication parule miseenvente fechaedicion fechadeedicion fpublicacion publicacion "
     "year jahr originalpublicationyear"},
    {System::unknown, "description",
     "description beschreibung synopsis summary blurb klappentext shortdescription kurzbeschreibung "
     "itemdescription resume"},
    {System::unknown, "cover",
     "cover coverurl coverimage imageurl image images bild bilder bildurl titelbild"},
    {System::unknown, "tax_class", "taxclass steuerklasse"},
    {System::unknown, "minimum", "minimumstock minstock mindestbestand stockminimum stockminimo"},
    {System::unknown, "begins",
     "pricevalidfrom priceeffectivedate validfrom effectivefrom effectivedate effective preisgueltigab "
     "gueltigab datedeffet datedapplication aenderungsdatum lastupdated dateofchange vigentedesde vigencia "
     "envigueurle apartirdu dateeffet dateeffective fechadevigencia fechaefecto fechadeefecto "
     "fechaaplicacion fechadeaplicacion validodesde gueltigseit"},
    {System::unknown, "ends",
     "pricevaliduntil validuntil validto validthrough effectiveuntil effectiveto preisgueltigbis gueltigbis"},
    {System::unknown, "currency",
     "currency waehrung currencycode pricecurrency waehrungscode devise moneda curr ccy"},
});

/// The meaning of a column, read from the words of its name.
struct Sense {
    enum Tag {
        price = 1 << 0,
        list = 1 << 1,
        selling = 1 << 2,
        gross = 1 << 3,
        net = 1 << 4,
        old = 1 << 5,
        fresh = 1 << 6,
        money = 1 << 7,
        copies = 1 << 8,
        supplied = 1 << 9,
        counted = 1 << 10,
        ordered = 1 << 11,
        backorder = 1 << 12,
        held = 1 << 13,
        other = 1 << 14,
        parcel = 1 << 15,
        pack = 1 << 16,
        percent = 1 << 17,
        label = 1 << 18,
    };
    int tags = 0;
    std::string_view currency{}, country{};

    bool has(int any) const { return (tags & any) != 0; }
    bool has_only(int allowed) const { return tags != 0 && (tags & ~allowed) == 0 && currency.empty(); }
};

/// A name made only of these words is understood: "New US Price", "Bestellmenge", "Cust Order Ref".
constexpr auto name_words = std::to_array<std::pair<Sense, std::string_view>>({
    {{},
     "unit einzel unitaire unitario regular current aktuell aktueller actuel vigente in per pro par por each "
     "of inbox inthisbox now ?"},
    {{Sense::price}, "price preis prix precio prezzo prijs pu tarif pvpactual precioactual"},
    {{Sense::price | Sense::list}, "rrp srp uvp msrp pubprice publisherprice publishedprice prixediteur"},
    {{Sense::price | Sense::selling}, "retail vk pvp pv ppttc ppub"},
    {{Sense::list},
     "list listen lp cover recommended suggested sugg conseille recomendado advies dicopertina"},
    {{Sense::selling},
     "selling sell sales our shop verkaufs laden gebundener geb public publico alpublico vente devente venta "
     "deventa verkoop"},
    {{Sense::gross},
     "gross brutto ttc inclvat incvat incltax inklmwst inklust coniva civa ivaincluido ivaincl ivainc "
     "inclbtw"},
    {{Sense::net},
     "net nett netto neto ht cost trade wholesale purchase dealer your rate ek hap einkaufs haendler abgabe "
     "libraire achat dachat libreria coste inkoop exvat excvat exclvat ohnemwst siniva siva exclbtw cents"},
    {{Sense::old},
     "old prev previous previously former was alt alter bisher bisheriger ancien anterior antiguo oude"},
    {{Sense::fresh}, "new updated revised neu neuer nouveau nuevo nieuwe nuovo"},
    {{Sense::copies},
     "quantity quantite qty quan qte qt menge mge anzahl anz copies units cantidad cant ctd cdad unidades "
     "unid uds quantita aantal number nb nbre nombre ex expl exemplar exemplare exemplaires dexemplaires dex "
     "ejemplares ejs ejempl stk stck stueck stueckzahl pcs antal antall"},
    {{Sense::supplied},
     "delivered received shipped ship shp shpd supplied supply supp dispatched despatched desp sent invoiced "
     "qtyinv invqty geliefert gelieferte gel gelief liefer erhalten zugang wareneingang livre livres livree "
     "livrees qteliv servi servis servie servies expedie expedies expediee facturee recue servido servidos "
     "servida servidas serv entregado entregados entregada entregadas enviado enviados enviada enviadas "
     "geleverd"},
    {{Sense::supplied | Sense::counted}, "actual counted ist"},
    {{Sense::counted},
     "count physical found newstock actualstock gezaehlt gezaehlte zaehlung zaehl zaehlbestand "
     "istbestand inventur inventurbestand comptee"},
    {{Sense::ordered},
     "ordered order ord ordd requested req bestellt bestell bestellte bestellung best commande commandes "
     "commandee commandees cde cdee cmd pedido pedida pedidas pedidos ped solicitada solicitados besteld"},
    {{Sense::backorder},
     "backorder backordered backorders backord bo due dues tofollow outstanding short missing damaged "
     "returned owed cancelled canceled rueckstand nachlieferung vorgemerkt vormerk offen offene fehl rest "
     "reliquat reste restealivrer manquant manquants manquante pendiente pendientes pdte pte pend faltas "
     "nalevering"},
    {{Sense::other},
     "sold reserved min minimum minimo mindest max moq cartons kartons cajas bultos change adjustment page "
     "pages seiten"},
    {{Sense::held}, "onhand available avail stock bestand lager"},
    {{Sense::parcel},
     "carton ctn case box parcel tote pallet paket karton packstueck wanne kiste palette colis caja bulto"},
    {{Sense::pack}, "pack packsize packof bundle ve vpe verpackungseinheit gebinde colisage pcb"},
    {{Sense::percent},
     "discount disc pct percent rabatt rab remise rem taux dto descuento dcto korting sconto vat tax mwst "
     "ust satz tva iva btw margin"},
    {{Sense::label},
     "no nr n num nummer numero ln row line pos position ligne linea item product productservice artikel "
     "artnr artno article articulo code codigo cod ref reference referenz referencia zeichen customer cust "
     "kunde kunden client cliente po invoice rechnung rechnungs beleg lieferschein ls bl facture factura "
     "albaran auftrag auftrags account ihre ihr votre vref su weight wt gewicht poids peso paginas height "
     "width size edition auflage series reihe collection coleccion sello subtitle untertitel kurztitel "
     "designation libelle ouvrage descripcion concepto omschrijving bind fmt einbandart encuadernacion terms "
     "version waiting reorderpoint reorderlevel"},
    {{Sense::money}, "dollar"},
    {{Sense::money, "EUR"}, "eur euro euros"},
    {{Sense::money, "GBP"}, "gbp"},
    {{Sense::money, "USD"}, "usd"},
    {{Sense::money, "CHF"}, "chf sfr"},
    {{Sense::money, "CAD"}, "cad"},
    {{Sense::money, "AUD"}, "aud"},
    {{0, "USD", "US"}, "us"},
    {{0, "GBP", "GB"}, "uk gb"},
    {{0, "CHF", "CH"}, "ch schweiz suisse"},
    {{0, "CAD", "CA"}, "ca can cdn canada canadian"},
    {{0, "AUD", "AU"}, "au aus"},
    {{0, "NZD", "NZ"}, "nz"},
    {{0, "EUR", "DE"}, "d de deutschland germany"},
    {{0, "EUR", "AT"}, "a at oe oesterreich austria"},
});

/// Says nothing unless all of `key` consists of name_words.
Sense sense_of(std::string_view key) {
    static const auto senses = [] {
        std::unordered_map<std::string_view, Sense> table;
        for (const auto& [sense, words] : name_words)
            for (const std::string_view word : split(words, " "))
                table.emplace(word, sense);
        for (const std::string_view country : split("fr be nl lu it es ie", " "))
            table.emplace(country, Sense{0, "EUR", country});
        return table;
    }();
    std::array<std::optional<Sense>, 50> before{Sense()}; // each place in the key
    if (key.size() >= before.size()) return {};
    for (std::size_t at = 0; at < key.size(); ++at) {
        const auto left = before.at(at);
        for (std::size_t end = at + 1; left && end <= key.size(); ++end)
            if (const auto word = senses.find(key.substr(at, end - at));
                word != senses.end() && !before.at(end))
                before.at(end) = {left->tags | word->second.tags,
                                  std::max(left->currency, word->second.currency),
                                  std::max(left->country, word->second.country)};
    }
    return before.at(key.size()).value_or(Sense());
}

/// The words of a name as name_words has them: "Net £ (40%)" has "net" and "gbp".
std::vector<std::string> words_of(std::string_view name) {
    std::string text(name.substr(0, 200));
    for (std::size_t at = text.size(); at-- > 1;) // "sellPrice"
        if (text[at - 1] >= 'a' && text[at - 1] <= 'z' && text[at] >= 'A' && text[at] <= 'Z')
            text.insert(at, " ");
    for (const auto& [sign, word] :
         {std::pair{"€", " eur "}, {"£", " gbp "}, {"$", " dollar "}, {" %", "%"}, {"°", " "}, {"º", " "}})
        text = replaced(text, sign, word);
    std::vector<std::string> words;
    for (const std::string_view word : split(text, " _-/.()[]\n"))
        if (!key_of(word).empty() && !(is_digit(word.front()) && word.ends_with('%')))
            words.push_back(key_of(word));
    if (const auto dash = text.rfind('-'); dash != std::string::npos && text.ends_with('%') &&
                                           is_digit(trimmed(text.substr(dash + 1)).front()) &&
                                           mentions(text, "price preis prix precio"))
        words.emplace_back("net");                                         // "Price -35%"
    if (words.size() > 1 && words.back() == "number") words.back() = "no"; // "Invoice number" counts nothing
    return words;
}

/// The tags of the single words of a name that is not understood. They dismiss no column.
Sense hints_in(std::string_view name) {
    Sense hints;
    for (const std::string& word : words_of(name)) {
        hints.tags |= sense_of(word).tags;
        for (std::size_t at = 1; at + 5 <= word.size(); ++at) // the noun of a compound: "Versandmenge"
            if (const Sense noun = sense_of(word.substr(at)); noun.has_only(Sense::price | Sense::copies))
                hints.tags |= noun.tags;
        if (word == "available" || word.ends_with("bestand")) hints.tags |= Sense::copies;
    }
    return hints;
}

/// "Price (EUR)", "Preis in €" and "price_usd" have a key and a remark.
struct ColumnName {
    std::string key;
    std::string_view remark;
    Sense sense;

    explicit ColumnName(std::string_view name) {
        name = trimmed(name);
        sense = sense_of(join(words_of(replaced(replaced(name, "\uff08", "("), "\uff09", ")")), ""));
        bool of_location = false; // "Price [High Street]"
        const std::size_t bracket = std::min(name.find_first_of("(["), name.find("\uff08"));
        if (bracket != std::string_view::npos) {
            of_location = name[bracket] == '[';
            remark = name.substr(bracket + (name[bracket] == '(' || of_location ? 1 : 3));
            remark = trimmed(remark.substr(0, std::min(remark.find_first_of(")]"), remark.find("\uff09"))));
            name = trimmed(name.substr(0, bracket));
        }
        const std::size_t blank = name.find_last_of(" _");
        // "Qty Shp" is not in the pounds of St Helena.
        if (blank != std::string_view::npos && sense.tags < Sense::copies &&
            is_currency_mark(name.substr(blank + 1))) {
            if (remark.empty() || of_location || is_currency_mark(remark)) remark = name.substr(blank + 1);
            name = name.substr(0, blank);
            if (name.ends_with(" in")) name.remove_suffix(3);
        }
        key = key_of(name);
        const Sense plain = sense_of(join(words_of(name), ""));
        if (sense.tags == 0 &&
            (of_location || is_currency_mark(remark) || !plain.has(Sense::price | Sense::money)))
            sense = plain;
        if (sense.country.empty() && is_currency_mark(remark)) sense.currency = remark;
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
                table[names.system].emplace(its_key, Meaning{names.field, ++rank});
        return table;
    }();
    const auto of_system = meanings.find(system);
    if (of_system == meanings.end()) return std::nullopt;
    const auto found = of_system->second.find(key);
    return found == of_system->second.end() ? std::nullopt : std::optional(found->second);
}

/// Column::kind, as far as the whole name shows it.
Field kind_of(const ColumnName& name) {
    using enum Sense::Tag;
    const Sense& sense = name.sense;
    if (is_among(name.key, "linetotal lineamount linevalue nettotal netamount gesamtpreis betrag"))
        return "total";
    if (name.key == "onorder") return "copies"; // they are neither delivered nor counted
    if (sense.has(percent) && !sense.has(price | copies | supplied | counted)) return "percent";
    if (sense.has(price | money | net) && (sense.tags & ~(sense.has(net) ? percent : 0)) < copies)
        return sense.has(net | old) ? "amount" : "price";
    if (sense.has_only(pack | copies) && sense.has(pack)) return "pack";
    if (sense.has_only(parcel | pack | copies) && sense.has(parcel) && sense.has(copies | pack))
        return "carton";
    if (sense.has(label | parcel) && sense.has_only(label | parcel | ordered | net | other | held))
        return "detail";
    if (!sense.has_only((parcel - copies) | old | fresh) || sense.tags < copies) return "";
    return sense.has(other | old) || (sense.has(held) && !sense.has(supplied | counted | fresh)) ? "copies"
           : sense.has(backorder)                                                                ? "backorder"
           : sense.has(ordered)                                                                  ? "ordered"
                                                                                                 : "stock";
}

Meaning meaning_of(System system, const ColumnName& name, std::string_view whole_name) {
    constexpr std::size_t remark_penalty = 1'000;
    if (system != System::unknown) {
        std::string key = name.key.starts_with("currentquantity") ? "currentquantity" : name.key;
        std::erase_if(key, is_digit);
        if (const auto special = listed_meaning(system, key)) return *special;
    }
    auto usual = listed_meaning(System::unknown, name.key);
    if (!usual && kind_of(name) == "price") // the plainest name comes first
        return {"price", remark_penalty + static_cast<std::size_t>(name.sense.tags) + name.remark.size(),
                (name.sense.has(Sense::selling) ? 1 : 0) + (name.sense.has(Sense::gross) ? 1 : 0)};
    if (is_field_of_level_13(folded(whole_name))) return {}; // see for_purpose()
    if (!usual) return {field_named(folded(whole_name))};    // id and cost are never guessed
    const bool is_numbering = has_any_part(whole_name, "# № °") || is_among(key_of(name.remark), "no nr id");
    if (is_numbering && is_among(name.key, "stock inventory lager book title")) return {}; // "Stock #"
    if (!name.remark.empty()) usual->rank += remark_penalty;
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

constexpr std::string_view total_names = "total amount totalprice betrag gesamt gesamtpreis summe";

bool looks_like_invoice(const std::vector<ColumnName>& names) {
    return has_key(names,
                   "discount disc discountpercent rabatt remise linetotal lineamount linevalue nettotal "
                   "netamount extendedprice extprice invoice invoiceno invoicenumber rechnungsnummer") ||
           (has_key(names, "unitprice einzelpreis") && has_key(names, total_names));
}

/// Whether more than half of the column's values fit.
bool has_mostly(const Sample& rows, std::size_t index, auto fits) {
    int balance = 0;
    for (const TextRecord* row : rows)
        if (const std::string_view text = text_at(*row, index); !text.empty()) balance += fits(text) ? 1 : -1;
    return balance > 0;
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

/// 12.5 for "12,50 €" and for "12.5%".
std::optional<double> number_at(const TextRecord& row, std::size_t index) {
    if (text_at(row, index).empty()) return std::nullopt;
    const Cell& cell = row.cells[index];
    const auto [digits, mark] = split_quantity(cell.display.ends_with('%')       ? cell.display
                                               : cell.kind == Cell::Kind::number ? rounded_to(cell.text, 4)
                                                                                 : cell.text);
    const auto value = parse_grouped(digits, 4, 0);
    if (!value || !(mark.empty() || mark == "%" || is_currency_mark(mark) || parse_count(cell.text, 0)))
        return std::nullopt;
    return static_cast<double>(*value) / 10'000;
}

/// Whether a value could be the `field` in place of the taken one.
bool could_be(Field field, const Column& taken, std::size_t index, const TextRecord& row, Purpose purpose) {
    const std::string_view text = text_at(row, index);
    const double value = number_at(row, index).value_or(-1),
                 first = number_at(row, taken.index).value_or(value);
    if (value < 0 || text.ends_with('%') || row.cells[index].display.ends_with('%')) return false;
    if (field == "stock")
        return parse_count(text, 0) && (!has_cents(text) || has_cents(text_at(row, taken.index))) &&
               value < (purpose == Purpose::delivery ? 2 * first + 100 : 1'000);
    const double factor = has_cents(text) ? 4 : first == std::floor(first) ? 2 : 1.5;
    return taken.field == "cost" ? has_cents(text) : value <= factor * first && first <= factor * value;
}

/// How the numbers of a column compare with those of another one, in the first rows.
struct Comparison {
    static constexpr int rows_min = 4; ///< fewer rows agree or rise by chance

    int rows = 0, same = 0, above = 0, multiples = 0;
    std::set<double> steps; ///< from each row to the next
    double least = 1;

    Comparison(const Sample& sample, std::size_t index, std::size_t other_index) {
        double last = 0;
        for (const TextRecord* row : sample) {
            const auto value = number_at(*row, index);
            if (!value) continue;
            const double other = number_at(*row, other_index).value_or(0);
            if (rows++ > 0) steps.insert(*value - last);
            last = *value;
            least = std::min(least, last);
            same += last == other ? 1 : 0;
            above += last > other ? 1 : 0;
            multiples += other > 0 && last >= other && std::fmod(last, other) == 0 ? 1 : 0;
        }
    }
    bool mostly_agrees() const { return 2 * same > rows; }
    /// 1, 2, 3 or 10, 20, 30.
    bool counts_rows() const { return rows >= 3 && (steps == std::set{1.0} || steps == std::set{10.0}); }
    /// 1, 1, 2, 3, 3, or one number throughout.
    bool counts_boxes() const {
        return rows >= rows_min && least >= 1 && std::ranges::includes(std::set{0.0, 1.0}, steps);
    }
};

/// Whether the column as a whole could have the `field` in place of the taken one.
bool could_be(Field field, const Column& taken, std::size_t index, const Sample& rows, Purpose purpose) {
    const Comparison numbers(rows, index, taken.index);
    const auto fitting = std::ranges::count_if(
        rows, [&](const TextRecord* row) { return could_be(field, taken, index, *row, purpose); });
    if (numbers.rows < Comparison::rows_min || numbers.mostly_agrees()) return 2 * fitting >= numbers.rows;
    if (4 * fitting < 3 * std::ptrdiff_t{numbers.rows}) return false;
    // What came is seldom more than the quantity, unless that counts packs.
    return purpose != Purpose::delivery || numbers.multiples == numbers.rows ||
           !(numbers.counts_boxes() || 2 * numbers.above > numbers.rows);
}

/// The first numbers in the columns of these kinds, but for the column `except`.
std::vector<double> numbers_in(std::string_view kinds, const std::vector<Column>& all, const TextRecord& row,
                               std::size_t except) {
    std::vector<double> found;
    for (const Column& column : all)
        if (is_among(column.kind, kinds) && column.index != except && found.size() < 3)
            if (const auto value = number_at(row, column.index)) found.push_back(*value);
    return found;
}

/// Whether the cell has one of the `amounts` for so many copies, less any of the row's percentages.
bool is_value_of(double copies, std::vector<double> amounts, const std::vector<Column>& all,
                 const TextRecord& row, std::size_t index) {
    for (const double percent : numbers_in("percent", all, row, index))
        for (const double amount : std::vector(amounts))
            amounts.insert(amounts.end(), {amount * (1 - percent / 100), amount / (1 + percent / 100)});
    return std::ranges::any_of(amounts, [&, value = number_at(row, index).value_or(0)](double amount) {
        return std::abs(amount * copies - value) <= 0.011 * copies;
    });
}

/// Whether the rival's value is the ordered copies less the taken ones, a price or the value of the line.
bool is_computed(const Rival& rival, const std::vector<Column>& all, const TextRecord& row) {
    constexpr double trade_share_max = 0.8; // of a retail price
    const auto numbers = [&](std::string_view kinds) { return numbers_in(kinds, all, row, rival.other); };
    const double value = number_at(row, rival.other).value_or(0),
                 taken = number_at(row, rival.taken).value_or(0);
    if (rival.field == "price" &&
        (text_at(row, rival.other).empty() || is_value_of(1, {taken}, all, row, rival.other) ||
         (rival.asks == Rival::Asks::numbers && all[rival.taken].is_retail &&
          value <= trade_share_max * taken)))
        return true;
    for (const double copies : numbers("stock ordered copies"))
        if (all[rival.other].kind.empty() &&
            is_value_of(copies, numbers("price amount"), all, row, rival.other))
            return true;
    const auto total = std::ranges::find(all, "total", &Column::kind);
    const bool is_unit_price = total != all.end() && numbers("price amount").empty() && value > 0 &&
                               is_value_of(taken, {value}, all, row, total->index);
    return rival.field == "stock" &&
           (is_unit_price || std::ranges::count(numbers("ordered"), value + taken) > 0);
}

/// Whether the quantity counts copies, although the column `pack` says that they come in packs.
bool counts_copies(const Columns& columns, const TextRecord& row, std::size_t pack) {
    const Column *stock = columns.find("stock"), *price = columns.find("price");
    const double size = number_at(row, pack).value_or(0);
    if (stock == nullptr || size <= 1 ||
        mentions(stock->name,
                 "copies units exemplare expl stueck stk exemplaires ex ejemplares unidades uds"))
        return true;
    const double copies = number_at(row, stock->index).value_or(0),
                 retail = price == nullptr ? 0 : number_at(row, price->index).value_or(0);
    return (size > 3 && std::fmod(copies, size) == 0) ||
           std::ranges::any_of(columns.all, [&](const Column& line) {
               const double value = number_at(row, line.index).value_or(0);
               return is_among(line.kind, " total") && value > 0 && value <= retail * copies &&
                      is_value_of(copies, numbers_in("price amount", columns.all, row, line.index),
                                  columns.all, row, line.index);
           });
}

/// Whether nearly each row has words of its own in the column.
bool has_titles(const Sample& rows, std::size_t index) {
    std::set<std::string_view> texts;
    for (const TextRecord* row : rows)
        if (const std::string_view text = text_at(*row, index);
            std::ranges::count_if(text, is_ascii_letter) > 9)
            texts.insert(text);
    return texts.size() >= 5 && 4 * texts.size() >= 3 * rows.size();
}

/// The meaning of a column without a usual name: its name suggests one, and its values agree.
Meaning guessed_meaning(const std::string& name, const Sample& rows, std::size_t index, bool has_isbn) {
    using enum Sense::Tag;
    const std::string words = join(words_of(name), " ");
    const auto is_isbn = [&](std::string_view text) {
        return (text.size() >= 13 || mentions(words, "isbn isbn10")) &&
               parse_isbn_cell(unwrapped(text), false).isbn;
    };
    const auto is_count = [](std::string_view text) { return parse_count(text, 0).has_value(); };
    const auto is_name = [](std::string_view text) { return std::ranges::none_of(text, is_digit); };
    Field field;
    if (words.empty() || is_digit(words.front())) return {}; // the file may have no header
    if (!has_isbn && !mentions(words, "related replaces replaced replacement parent other") &&
        has_mostly(rows, index, is_isbn))
        field = "barcode";
    else if (const Sense hints = hints_in(name);
             hints.has(copies) && !hints.has(price | net | ordered | backorder | other | pack) &&
             !is_among(kind_of(ColumnName(name)), "carton detail") && !sounds_doubtful(name) &&
             has_mostly(rows, index, is_count))
        field = "stock";
    else if (mentions(
                 words,
                 "author authors autor autoren autorenname hauptautor autores auteur auteurs verfasser") &&
             has_mostly(rows, index, is_name) &&
             !mentions(words, "first firstname last lastname surname vorname nachname prenom bio biography "
                              "about url link country nationality gender"))
        field = "authors";
    return {field, guessed_rank + index, field.empty() ? 0 : mentions(words, "full complet") ? -2 : -3};
}

/// `has_words`: the values are no numbers, like those of a column "Received" with dates.
Meaning for_purpose(Meaning meaning, const ColumnName& name, std::string_view text, Purpose purpose,
                    bool has_words) {
    using enum Sense::Tag;
    constexpr std::size_t quantity_rank = 30'000;
    // In other files these names are the supplier's own.
    if (purpose == Purpose::catalogue && is_field_of_level_13(folded(text)))
        return {field_named(folded(text))};
    if (purpose != Purpose::catalogue && meaning.field == "minimum") return {};
    const Field kind = kind_of(name);
    if (purpose == Purpose::prices && is_among(meaning.field, "stock location available status shelf"))
        return {};
    if (purpose != Purpose::catalogue && meaning.field.empty() && has_words &&
        mentions(text,
                 "note notes remark remarks remarque remarques comment comments commentaire commentaires "
                 "bemerkung bemerkungen anmerkung anmerkungen hinweis hinweise notiz notizen meldung "
                 "meldetext answer message reason info observation observations observaciones opmerking"))
        return {"remark"};
    if (!lists_quantities(purpose)) return meaning;
    if ((kind == "stock" && name.sense.has(purpose == Purpose::delivery ? supplied : counted)) ||
        name.key.starts_with("newquantity"))
        return has_words ? Meaning{"status", 0, 1} : Meaning{"stock", quantity_rank, 1};
    if (is_among(meaning.field, "cost begins ends")) return {};
    if (!has_words && name.key != "number" && (name.sense.has_only(copies) || name.key == "count") &&
        (meaning.field.empty() || meaning.rank >= guessed_rank))
        return {"stock", quantity_rank};
    if (purpose == Purpose::count) return meaning;
    if (kind == "total") return {"total"};
    if (option_field(meaning.field) != "stock") return meaning;
    // Other stock is the supplier's, but "stock" is also this shop's own word for a number of copies.
    if (name.key == "stock") return {"stock", meaning.rank, -1};
    return name.sense.has_only(copies) ? meaning : Meaning{};
}

/// Fields that exclude each other: a till's "Cost" beside its price is what the shop paid.
Field group_of(Field field) {
    return field == "cost" ? "price" : field == "barcode" ? "isbn" : field;
}

/// Whether all columns of the field count, and not only the best one.
bool takes_several(System system, Field field) {
    if (is_field_of_level_13(field)) return true; // the first value counts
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
    bool is_retail = meaning.weight > 0 || name.sense.has(Sense::list) || !name.sense.country.empty();
    if (meaning.field == "price" && !is_retail && is_invoice) --meaning.weight;
    if (meaning.field == "price" && !is_retail && options.purpose == Purpose::delivery) meaning = {};
    for (const auto& given : options.columns)
        if (group_of(field_named(given.first)) == group_of(option_field(meaning.field))) meaning = {};
    for (const auto& [given, theirs] : options.columns) {
        if (theirs.empty() || folded(theirs) != folded(text)) continue;
        meaning = {field_named(given), 0, named_weight};
        is_retail = true;
    }
    const bool is_plural =
        is_among(name.key, "authors autoren autorinnen auteurs autores autori contributors") ||
        name.remark == "s";
    Column column{0, text, meaning.field, meaning.rank, "", is_plural, meaning.weight, is_retail};
    if (column.field != "price") return column;
    column.currency = name.sense.currency;
    const std::string home = lower_ascii(country_of(options.locale, options.currency)),
                      country = lower_ascii(name.sense.country);
    if (column.currency.empty() || marks_currency(column.currency, options.currency))
        column.country = country;
    else
        column.weight -= currency_weight;
    if (!home.empty() && !country.empty() && !(country == home && name.sense.has(Sense::list)))
        column.weight += country == home ? country_weight : -country_weight;
    return column;
}

/// Whether two prices may be for different countries, and the shop's country does not favour the first.
bool is_country_open(const Column& first, const Column& second, const CatalogFileOptions& options) {
    if (first.field != "price" || second.field != "price" || first.country == second.country ||
        !(second.currency.empty() || marks_currency(second.currency, options.currency)))
        return false;
    const std::string home = lower_ascii(country_of(options.locale, options.currency));
    return home.empty() || (!first.country.empty() && first.country != home);
}

/// When `other` leaves open that `taken` has the `field`. Nothing if it cannot have that field.
std::optional<Rival::Asks> rivalry(Field field, const Column& taken, const Column& other, const Sample& rows,
                                   const CatalogFileOptions& options) {
    using enum Rival::Asks;
    const Sense hints = hints_in(other.name);
    const bool are_copies = field == "stock" && lists_quantities(options.purpose),
               is_delivery = are_copies && options.purpose == Purpose::delivery,
               says_taken = hints.has(Sense::supplied | Sense::counted) ||
                            mentions(other.name, "recount recounted second final nachzaehlung");
    // A name such as "Supplied" or "Counted" leaves nothing open, unless another name says the same.
    const bool is_open = are_copies ? taken.weight <= 0 || says_taken
                                    : taken.field == "cost" || options.purpose == Purpose::prices ||
                                          std::ranges::count(options.updates, field) > 0;
    if (is_country_open(taken, other, options)) return values;
    for (const std::string_view sum : split("amount amt value total betrag montant importe", " "))
        if (field == "stock" && sense_of(replaced(key_of(other.name), sum, "")).tags == Sense::percent &&
            other.field.empty())
            return std::nullopt; // the whole name is that of a tax or a discount: "TaxAmount"
    if (field == "price" && hints.has(Sense::fresh) &&
        (other.field == "price" ? other.weight >= std::min(-1, taken.weight - 2)
                                : other.kind == "amount" && !hints_in(taken.name).has(Sense::fresh)))
        return is_open ? values : never;
    if (other.field == field && (other.rank < guessed_rank || taken.rank >= guessed_rank))
        return other.weight >= taken.weight ? values : is_delivery && other.weight == 0 ? fewer : never;
    if (other.field == "status" && other.weight > 0 && are_copies && !is_delivery && taken.weight <= 0)
        return values;
    if (!other.field.empty() && other.field != field) return std::nullopt;
    if (is_delivery && is_open &&
        (other.kind == "backorder" || (taken.weight < 0 && other.kind == "ordered")))
        return copies;
    if (taken.field == "cost") return hints.has(Sense::price) && other.kind.empty() ? values : numbers;
    if (!other.kind.empty() && other.kind != field && other.field != field) return std::nullopt;
    if (hints.has(field == "price" ? Sense::price : Sense::copies))
        return !is_open                                                        ? never
               : field == "price" && !hints.has(Sense::fresh | Sense::selling) ? numbers
                                                                               : values;
    if (!is_open || !could_be(field, taken, other.index, rows, says_taken ? Purpose::count : options.purpose))
        return std::nullopt;
    return numbers;
}

/// Without a name for the quantity, each column with a word for it is a candidate, and the others' rival. In
/// a delivery, a column that mostly has the ordered copies, and never more, has the supplied ones.
void guess_quantity(std::vector<Column>& all, const Sample& rows, const CatalogFileOptions& options) {
    const auto is_named = [](const Column& column) {
        return column.field == "stock" && column.rank < guessed_rank;
    };
    if (options.columns.contains("stock") || options.defaults.contains("stock") ||
        std::ranges::any_of(all, is_named))
        return;
    const auto is_count = [](std::string_view text) {
        return parse_count(text, 0).value_or(1'000) < 1'000 && !has_cents(text);
    };
    const auto ordered = std::ranges::find(all, "ordered", &Column::kind);
    const bool has_candidate = std::ranges::count(all, "stock", &Column::field) > 0;
    for (Column& column : all) {
        if (!is_among(column.field, " stock") || !is_among(column.kind, " stock") ||
            sounds_doubtful(column.name) || !has_mostly(rows, column.index, is_count))
            continue;
        const Comparison numbers(rows, column.index, ordered == all.end() ? column.index : ordered->index);
        const Sense hints = hints_in(column.name);
        const bool is_supplied = options.purpose == Purpose::delivery && ordered != all.end() &&
                                 numbers.rows >= Comparison::rows_min && numbers.mostly_agrees() &&
                                 numbers.above == 0 && !hints.has(Sense::ordered | Sense::backorder);
        if (!is_supplied &&
            (has_candidate ||
             !hints.has_only(Sense::copies | Sense::supplied | Sense::counted | Sense::label) ||
             !hints.has(~Sense::label)))
            continue;
        column.field = column.kind = "stock";
        column.rank = guessed_rank;
        column.weight = is_supplied ? 1 : -3;
    }
}

/// Column::kind. `meaning` is that of the name, for any purpose. `leads`: no column of a book is before it.
Field kind_of(const ColumnName& name, const std::string& text, Field meaning, const Sample& rows,
              std::size_t index, bool leads) {
    if (const Field kind = kind_of(name); !kind.empty()) return kind;
    if (meaning == "stock") return "copies";
    if (!meaning.empty() && meaning != "status") return "detail";
    if (hints_in(text).has(Sense::price | Sense::copies | Sense::supplied | Sense::counted)) return "";
    const auto is_percent = [&](const TextRecord* row) {
        return !text_at(*row, index).empty() &&
               (row->cells[index].display.ends_with('%') || text_at(*row, index).ends_with('%'));
    };
    if (has_any_part(text, "%") || (!rows.empty() && std::ranges::all_of(rows, is_percent))) return "percent";
    return is_among(folded(name.remark), "g kg lb lbs oz cm mm") || (name.key.empty() && index == 0) ||
                   (leads && Comparison(rows, index, index).counts_rows())
               ? "detail"
               : "";
}

void add_rivals(Columns& columns, const Column& other, const Sample& rows,
                const CatalogFileOptions& options) {
    if (other.field.empty() && columns.system != System::unknown && columns.system != System::own) return;
    for (const Field field : {"price", "stock"}) {
        const auto taken = std::ranges::find(
            columns.taken, field, [](const Column& column) { return group_of(option_field(column.field)); });
        if (taken == columns.taken.end() || taken->index == other.index) continue;
        const auto asks = rivalry(field, *taken, other, rows, options);
        if (asks && field == "stock") columns.confirms = false;
        if (!asks || options.columns.contains(std::string(taken->field))) continue;
        Rival& rival = columns.rivals.emplace_back(Rival{field, taken->index, other.index, *asks});
        if (field == "price") continue;
        // Nothing under "Supplied" may mean that nothing came; "Received" is for the shop to fill in.
        rival.has_value = other.is_empty && other.weight > 0 && !hints_in(other.name).has(Sense::counted) &&
                          !mentions(other.name, "received erhalten wareneingang zugang recue");
        const auto has_copies = [&](const TextRecord* row) { return number_at(*row, other.index) > 0; };
        rival.is_computed =
            !rival.has_value && (!other.kind.empty() || std::ranges::any_of(rows, has_copies));
    }
}

} // namespace

std::string key_of(std::string_view name) {
    std::string key = base::is_ascii(name) ? lower_ascii(name) : base::fold(name, base::Umlauts::spelled_out);
    std::erase_if(key,
                  [](char c) { return !is_ascii_letter(c) && !is_digit(c) && c != '?' && (c & 0x80) == 0; });
    return key;
}

bool mentions(std::string_view text, std::string_view words) {
    const std::string words_apart = replaced(text, ". ", " | "); // a full stop leaves two hyphens
    std::string joined = "-";
    for (const std::string_view word : split(words_apart, " _-/.,:;()[]*!?'\"\n"))
        if (!word.empty()) joined += key_of(word) + '-';
    return std::ranges::any_of(split(words, " "), [&](std::string_view word) {
        return joined.find(replaced('-' + std::string(word) + '-', "*-", "")) != std::string::npos;
    });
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
    const auto has_name = [&](Field kind, int tag) {
        return std::ranges::any_of(
            parsed, [&](const ColumnName& name) { return name.sense.has(tag) && kind_of(name) == kind; });
    };
    const bool is_unknown = columns.system == System::unknown, is_list = options.purpose == Purpose::prices,
               has_new_price = is_list && has_name("price", Sense::fresh);
    // The price beside a net price is not the net one.
    const bool is_invoice =
        is_unknown && looks_like_invoice(parsed) &&
        !(is_list && has_name("amount", Sense::net) && !has_key(parsed, "unitprice einzelpreis"));
    const auto usual_group = [](const Cell& name) { return group_of(usual_field(name.text)); };
    const bool has_isbn = !rows.empty() && std::ranges::count(names, "isbn", usual_group) > 0,
               has_title = !rows.empty() && std::ranges::count(names, "title", usual_group) > 0;
    const auto is_word = [](std::string_view text) {
        return parse_count(text, ',').value_or(parse_count(text, '.').value_or(amount_max)) >=
               lowest_day_number;
    };
    for (std::size_t i = 0; i < names.size(); ++i) {
        const std::string& name = names[i].text;
        Sense& sense = parsed[i].sense;
        if (has_new_price && mentions(name, "current aktuell aktueller actuel actual vigente"))
            sense.tags |= Sense::old;
        if (sense.has(Sense::list) && options.purpose != Purpose::catalogue &&
            has_mostly(rows, i,
                       [](std::string_view text) { return is_digit(split_quantity(text).number[0]); }))
            sense.tags |= Sense::price; // "List"
        Meaning meaning = meaning_of(columns.system, parsed[i], name);
        const Field kind =
            kind_of(parsed[i], name, meaning.field, rows, i,
                    std::ranges::all_of(columns.all, [](const Column& left) { return left.field.empty(); }));
        if (kind == "detail" && is_among(meaning.field, " title description") && !has_isbn && is_unknown &&
            options.purpose != Purpose::catalogue &&
            has_mostly(rows, i, [](std::string_view text) { return !isbn_in(text).empty(); }))
            meaning = {"barcode", guessed_rank + i};
        if (meaning.field.empty() && is_unknown && !rows.empty())
            meaning = guessed_meaning(name, rows, i, has_isbn);
        meaning = for_purpose(meaning, parsed[i], name, options.purpose, has_mostly(rows, i, is_word));
        Column& column = columns.all.emplace_back(column_of(meaning, parsed[i], name, is_invoice, options));
        column.index = i;
        column.kind = meaning.field == "stock" ? "stock" : kind;
        if (is_invoice && !lists_quantities(options.purpose) && is_among(parsed[i].key, total_names))
            column.kind = "total";
        if (column.field.empty() && column.kind.empty() && !has_title && has_titles(rows, i))
            column.kind = "detail";
        if (column.field.empty() && is_unknown && options.purpose == Purpose::delivery)
            column.usual = usual_value(rows, i);
        columns.confirms |=
            column.field == "stock" && meaning.field == "stock" && options.columns.contains("stock");
        // One object of JSON tells nothing about the others, and an unused count sheet counts nothing.
        column.is_empty = is_among(column.field, "price stock") && !rows.empty() && rows[0]->json.empty() &&
                          (options.purpose != Purpose::count || column.weight <= 0) &&
                          !has_mostly(rows, i, [](auto) { return true; });
        if (options.purpose != Purpose::catalogue &&
            (is_among(column.field, " status remark total") ||
             (column.field == "barcode" && column.rank >= guessed_rank)))
            columns.remarks.push_back(column);
        if (options.purpose == Purpose::count && column.field.empty() && meaning.field == "stock" &&
            meaning.weight > 0)
            columns.remarks.back().field = "other-count";
    }
    if (is_unknown && lists_quantities(options.purpose)) guess_quantity(columns.all, rows, options);
    std::erase_if(columns.remarks,
                  [&](const Column& column) { return columns.all[column.index].field == "stock"; });
    std::vector<Column> candidates = columns.all;
    std::ranges::stable_sort(candidates, {}, [](const Column& column) {
        return std::tuple(column.is_empty && column.weight > 0 ? 0 : -column.weight, column.is_empty,
                          column.rank);
    });
    std::vector<bool> is_taken(names.size());
    for (const Column& column : candidates) {
        is_taken[column.index] = is_among(column.field, "remark total");
        if (column.field.empty() || is_taken[column.index]) continue;
        const auto competes = [&](const Column& other) { return is_country_open(column, other, options); };
        if (lists_quantities(options.purpose) && !rows.empty() && std::ranges::any_of(candidates, competes))
            continue; // only a new book needs the price, and then asks for it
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
        add_rivals(columns, column, rows, options);
    columns.keeps_cost = is_invoice && std::ranges::any_of(columns.taken, [](const Column& column) {
                             return group_of(column.field) == "price" && !column.is_retail;
                         });
    if (const Column* stock = columns.find("stock"))
        columns.counts_shelf =
            parsed[stock->index].key != "stock" &&
            !mentions(join(words_of(stock->name), " "),
                      "available verfuegbar verfuegbare verfuegbarer disponible disponibles");
    columns.is_delivery = options.purpose == Purpose::delivery;
    if (const Column* price = columns.find("price")) {
        if (is_list && price->is_retail) // no minimum quantity changes it
            std::erase_if(columns.remarks, [](const Column& column) { return column.kind == "copies"; });
        const auto is_cents = [&](const TextRecord* row) {
            const std::string_view text = text_at(*row, price->index);
            return text.empty() || (all_digits(text) && parse_count(text, 0) >= 200);
        };
        columns.has_cents_only = (is_list || std::ranges::count(options.updates, "price") > 0) &&
                                 !price->is_empty && !rows.empty() && !options.columns.contains("price") &&
                                 is_among(options.currency, "USD EUR GBP CHF CAD AUD NZD") &&
                                 std::ranges::all_of(rows, is_cents);
    }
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
    for (const Column& column : remarks) {
        const std::string text = excerpt(text_at(row, column.index), Remark::bytes_max);
        if (text.empty() && column.weight <= 0)
            continue; // a gap among the ticks under "Received" says something
        Field role = column.usual.value_or(text) == text ? column.field : "odd";
        if (is_among(column.kind, "pack carton"))
            role = is_delivery && !counts_copies(*this, row, column.index) ? column.kind : "";
        else if ((column.field.empty() && !column.kind.empty()) || column.field == "barcode")
            role = "detail";
        book.remarks.push_back(
            {role, excerpt(replaced(replaced(column.name, ",", " "), "=", " ")), text.empty() ? "-" : text});
    }
    if (has_cents_only) book.remarks.push_back({"title", "", "the prices may be in cents"});
    book.is_confirmed = confirms;
    book.keeps_cost = keeps_cost || has_cents_only;
    book.is_own = system == System::own;
    book.lists_supplied = stock != nullptr && stock->weight > 0;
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

const Rival* Columns::open_rival(std::vector<Rival>& so_far, const TextRecord& row,
                                 const CatalogFileOptions& options) const {
    using enum Rival::Asks;
    for (Rival& rival : so_far) {
        if (rival.asks == never || is_detail(rival.field, options)) continue;
        const std::string_view first = text_at(row, rival.taken), second = text_at(row, rival.other);
        const double one = number_at(row, rival.taken).value_or(-1),
                     other = number_at(row, rival.other).value_or(-1);
        const bool counts = rival.asks == numbers
                                ? could_be(rival.field, all[rival.taken], rival.other, row, Purpose::count)
                            : rival.asks == fewer ? other >= 0 && other < one
                                                  : !second.empty() && (rival.asks != copies || other != 0);
        const bool is_cost = all[rival.taken].field == "cost",
                   is_same =
                       rival.asks != copies && (first == second || (one >= 0 && one == other && !is_cost));
        rival.has_value |= counts;
        rival.differs |= !is_same && (counts || lists_quantities(options.purpose));
        rival.is_computed = rival.is_computed && !is_cost && files::is_computed(rival, all, row);
        if (rival.has_value && rival.differs && !rival.is_computed) return &rival;
    }
    return nullptr;
}

std::size_t Columns::score() const {
    std::set<Field> fields;
    for (const Column& column : taken)
        if (!is_field_of_level_13(column.field) || identify_books()) // not "Supplier" above the header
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
