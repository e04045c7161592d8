// Reads ONIX for Books 2.1, 3.0 and 3.1. Numbers in quotes are codes of EDItEUR's code lists. Only whole
// paths are matched: series and related products have titles and ISBNs, too.
#include <algorithm>
#include <set>
#include <unordered_map>

#include <bookstore/base/limits.hpp>
#include <bookstore/base/text.hpp>

#include "import/cells.hpp"
#include "import/formats.hpp"
#include "import/html_text.hpp"
#include "import/xml_reader.hpp"

namespace bookstore::shop::files {
namespace {

/// The short tags of the elements that are read. That of a composite is its reference name in lower case.
constexpr std::string_view short_tags =
    "a002=notificationtype b003=publicationdate b004=isbn b005=ean13 b028=distinctivetitle b029=subtitle "
    "b030=titleprefix b031=titlewithoutprefix b034=sequencenumber b035=contributorrole b036=personname "
    "b037=personnameinverted b039=namesbeforekey b040=keynames b047=corporatename "
    "b067=subjectschemeidentifier "
    "b070=subjectheadingtext b079=imprintname b081=publishername b191=mainsubjectschemeidentifier "
    "b202=titletype "
    "b203=titletext b221=productidtype b244=idvalue b247=prefixtokey b248=suffixtokey b291=publishingrole "
    "b306=date d100=annotation d101=maindescription d102=texttypecode d104=text f114=mediafiletypecode "
    "f116=mediafilelinktypecode f117=mediafilelink j148=pricetypecode j151=priceamount j152=currencycode "
    "j161=priceeffectivefrom m182=sentdate x307=sentdatetime "
    "j162=priceeffectiveuntil j260=dateformat j261=pricequalifier j263=minimumorderquantity "
    "m185=defaultpricetypecode m186=defaultcurrencycode x310=defaultpricetype x409=titleelementlevel "
    "x410=partnumber x425=mainsubject x426=texttype x435=resourcelink x436=resourcecontenttype "
    "x448=publishingdaterole x462=pricetype x476=pricedaterole";

using Elements = std::vector<const XmlElement*>;

/// Gives all elements their reference names, in lower case.
void use_reference_names(XmlElement& element) {
    static const auto names = [] {
        std::unordered_map<std::string_view, std::string_view> table;
        for (const std::string_view pair : split(short_tags, " "))
            table.emplace(pair.substr(0, 4), pair.substr(5));
        return table;
    }();
    const auto found = names.find(element.name);
    element.name = found == names.end() ? lower_ascii(element.name) : std::string(found->second);
    for (XmlElement& child : element.children)
        use_reference_names(child);
}

/// The first element whose child `key` has the earliest of the `codes`; else an empty element.
const XmlElement& with_code(const Elements& elements, std::string_view key, std::string_view codes) {
    static const XmlElement none;
    for (const std::string_view code : split(codes, " "))
        for (const XmlElement* element : elements)
            if (element->value(key) == code) return *element;
    return none;
}

std::string_view first_of(std::initializer_list<std::string_view> texts) {
    const auto* found = std::ranges::find_if(texts, [](std::string_view text) { return !text.empty(); });
    return found == texts.end() ? std::string_view() : *found;
}

/// Joins words with single blanks: XML is often indented within a text.
std::string as_words(std::initializer_list<std::string_view> texts) {
    std::vector<std::string> words;
    for (const std::string_view text : texts)
        for (const std::string_view word : split(text, " \t\r\n"))
            words.emplace_back(word);
    return join(words, " ");
}

/// The element's contents as HTML.
std::string inner_html(const XmlElement& element) {
    std::string html;
    std::size_t at = 0;
    const auto add_text = [&](std::size_t end) {
        html += replaced(replaced(element.text.substr(at, end - at), "&", "&amp;"), "<", "&lt;");
        at = end;
    };
    for (const XmlElement& child : element.children) {
        add_text(child.offset);
        html += "<" + child.name + ">";
        html += inner_html(child);
        if (child.name != "br") html += "</" + child.name + ">";
    }
    add_text(element.text.size());
    return html;
}

/// Senders also put escaped HTML into elements that they declare as plain text.
std::string plain_text(const XmlElement& element) {
    return html_to_text(element.children.empty() ? element.text : inner_html(element));
}

std::string title_text(const XmlElement& title) {
    const std::string_view prefix = title.value("titleprefix"), rest = title.value("titlewithoutprefix");
    const bool is_elided = prefix.ends_with('\'') || prefix.ends_with("\u2019"); // L'Étranger
    const std::string joined = std::string(prefix) + (is_elided ? "" : " ") + std::string(rest);
    const std::string main =
        as_words({first_of({title.value("titletext"), title.value("distinctivetitle"), joined})});
    std::string whole = join({main, as_words({title.value("subtitle")})}, ": ");
    return main.empty() || whole.size() > base::limits::title_bytes_max ? main : whole;
}

std::string title_of(const XmlElement& detail) {
    const Elements parts = with_code(detail.all("titledetail"), "titletype", "01 00").all("titleelement");
    const XmlElement& own = with_code(parts, "titleelementlevel", "01");
    const std::string collection = title_text(with_code(parts, "titleelementlevel", "02"));
    return std::string(
        first_of({title_text(own), as_words({collection, own.value("partnumber")}),
                  title_text(with_code(detail.all("title"), "titletype", "01 00")), title_text(detail)}));
}

std::string name_of(const XmlElement& person) {
    const std::string parts = as_words({person.value("namesbeforekey"), person.value("prefixtokey"),
                                        person.value("keynames"), person.value("suffixtokey")});
    const std::string_view inverted = person.value("personnameinverted");
    const auto halves = split(inverted, ",");
    return as_words({first_of({person.value("personname"),
                               person.value("namesbeforekey").empty() ? std::string_view() : parts,
                               halves.size() == 2 ? as_words({halves[1], halves[0]}) : std::string(inverted),
                               parts, person.value("corporatename")})});
}

/// The writers; in a book without any, its editors, illustrators and photographers.
void take_authors(const XmlElement& detail, RawBook& book) {
    Elements people = detail.all("contributor");
    std::ranges::stable_sort(people, {}, [](const XmlElement* person) {
        return parse_count(person->value("sequencenumber"), 0).value_or(0);
    });
    for (const std::string_view roles : {"A01 A02", "B01 A12 A13"}) {
        for (const XmlElement* person : people)
            if (std::ranges::any_of(person->all("contributorrole"), [&](const XmlElement* role) {
                    return is_among(trimmed(role->text), roles);
                }))
                book.add_author(name_of(*person));
        if (!book.authors.empty()) return;
    }
}

/// The heading of the main subject, else of another one. Keywords, places and periods are no topics.
std::string topic_of(const XmlElement& detail) {
    Elements subjects = detail.all("mainsubject"), others = detail.all("subject");
    std::ranges::stable_partition(
        others, [](const XmlElement* subject) { return !subject->all("mainsubject").empty(); });
    subjects.insert(subjects.end(), others.begin(), others.end());
    for (const XmlElement* subject : subjects) {
        const std::string_view scheme = first_of(
            {subject->value("subjectschemeidentifier"), subject->value("mainsubjectschemeidentifier")});
        std::string heading = as_words({subject->value("subjectheadingtext")});
        if (is_among(scheme, "10 12 23 24 26 29 32 93") && !heading.empty() &&
            heading.size() <= base::limits::topic_bytes_max)
            return heading;
    }
    return {};
}

void take_identifiers(const XmlElement& product, RawBook& book) {
    const auto id = [&](std::string_view type) {
        return Cell{
            std::string(with_code(product.all("productidentifier"), "productidtype", type).value("idvalue"))};
    };
    book.put("isbn", id("15"));
    book.put("isbn", id("02"));
    book.put("isbn", {std::string(product.value("isbn"))});
    book.put("barcode", id("03"));
    book.put("barcode", {std::string(product.value("ean13"))});
}

void take_collateral(const XmlElement& product, RawBook& book) {
    const XmlElement& collateral = product.child("collateraldetail");
    for (const XmlElement* text :
         {&with_code(collateral.all("textcontent"), "texttype", "03 02").child("text"),
          &product.child("maindescription"),
          &with_code(product.all("othertext"), "texttypecode", "01 03 02").child("text"),
          &product.child("annotation")})
        if (!book.has("description")) book.put("description", {plain_text(*text)});
    const XmlElement& front = with_code(collateral.all("supportingresource"), "resourcecontenttype", "01");
    book.put("cover", {std::string(front.child("resourceversion").value("resourcelink"))});
    const XmlElement& file = with_code(product.all("mediafile"), "mediafiletypecode", "04 06 07");
    if (file.value("mediafilelinktypecode") == "01")
        book.put("cover", {std::string(file.value("mediafilelink"))});
}

void take_publishing(const XmlElement& detail, RawBook& book) {
    book.put("publisher",
             {as_words({first_of(
                 {with_code(detail.all("publisher"), "publishingrole", "01 02 ").value("publishername"),
                  detail.value("publishername"), detail.child("imprint").value("imprintname"),
                  detail.value("imprintname")})})});
    const XmlElement& dated = with_code(detail.all("publishingdate"), "publishingdaterole", "01");
    const std::string_view format =
        first_of({dated.child("date").attribute("dateformat"), dated.value("dateformat"), "00"});
    std::string date(first_of({dated.value("date"), detail.value("publicationdate")}));
    if (is_among(format, "02 03 04")) date = date.substr(0, 4); // a week, quarter or season follows the year
    if (is_among(format, "13 14")) date = date.substr(0, 8);    // a time follows
    if (date.size() == 6) date.insert(4, "-");
    book.put("published", {date});
}

/// The digits of YYYY, YYYYMM or YYYYMMDD with which a date begins.
std::string day_digits(std::string_view date) {
    const std::string text = replaced(date, "-", "");
    return text.substr(0, std::min<std::size_t>(text.find_first_not_of(decimal_digits), 8));
}

/// Whether the price has begun and not ended on `day`, which is YYYYMMDD. Its last day counts.
bool is_valid_on(const XmlElement& price, const std::string& day) {
    const auto includes_day = [&](std::string_view from, std::string_view until) {
        const std::string first = day_digits(from), last = day_digits(until);
        return first <= day.substr(0, first.size()) && day.substr(0, last.size()) <= last;
    };
    return includes_day(price.value("priceeffectivefrom"), price.value("priceeffectiveuntil")) &&
           std::ranges::all_of(price.all("pricedate"), [&](const XmlElement* dated) {
               const std::string_view role = dated->value("pricedaterole"), date = dated->value("date");
               const std::string_view format =
                   first_of({dated->child("date").attribute("dateformat"), dated->value("dateformat")});
               // Of a week, quarter or season only the year is compared.
               const std::size_t size = is_among(format, "02 03 04 08 09 10") ? 4 : date.size();
               if (role == "14") return includes_day(date.substr(0, size), "");
               if (role == "15") return includes_day("", date.substr(0, size));
               const std::size_t half = date.size() / 2;
               return role != "24" ||
                      includes_day(date.substr(0, std::min(half, size)), date.substr(half, size));
           });
}

class OnixReader {
public:
    OnixReader(TextReader& text, const CatalogFileOptions& options, Notes& notes)
        : xml_([&text](char* buffer, std::size_t size) { return text.read(buffer, size); },
               "Header header Product product"),
          options_(options),
          notes_(notes),
          today_(day_digits(options.today)) {
        if (!is_among(lower_ascii(xml_.root().name), "onixmessage product"))
            throw CatalogFileError("is XML or HTML that begins with " + shown(xml_.root().name) +
                                   ", and no ONIX message; save a spreadsheet as xlsx or \"CSV UTF-8\"");
        const std::string_view release = xml_.root().attribute("release");
        notes_.add("The file is ONIX" + (is_among(release, "2.1 3.0 3.1") ? " " + std::string(release) : "") +
                   ". Its stock figures are the supplier's and are not taken.");
    }

    std::optional<RawBook> next() {
        while (auto element = xml_.next()) {
            use_reference_names(*element);
            const std::string_view notification = element->value("notificationtype");
            if (element->name == "header") {
                default_currency_ = element->value("defaultcurrencycode");
                if (options_.today.empty())
                    today_ =
                        day_digits(first_of({element->value("sentdatetime"), element->value("sentdate")}));
                default_type_ =
                    first_of({element->value("defaultpricetype"), element->value("defaultpricetypecode")});
            } else if (notification == "05") {
                notes_.count(element->line,
                             "the sender withdraws a record, which changes nothing in the shop");
            } else if (is_among(notification, "08 09 88 89")) {
                notes_.count(element->line, "a test record or a notice about rights is skipped");
            } else {
                return book_of(*element);
            }
        }
        return std::nullopt;
    }

private:
    RawBook book_of(const XmlElement& product) {
        // ONIX 2.1 has the same elements without the blocks around them.
        const auto block = [&](std::string_view name) -> const XmlElement& {
            return product.child(name).name.empty() ? product : product.child(name);
        };
        RawBook book;
        book.line = product.line;
        take_identifiers(product, book);
        book.put("title", {title_of(block("descriptivedetail"))});
        book.put("topic", {topic_of(block("descriptivedetail"))});
        take_authors(block("descriptivedetail"), book);
        take_collateral(product, book);
        take_publishing(block("publishingdetail"), book);
        take_price(product, book);
        if (product.value("notificationtype") == "04" && !book.has("title") && !options_.partial)
            book.refuse("",
                        "updates only some blocks of a record; --update applies it to a book of the shop");
        return book;
    }

    static Elements prices_of(const XmlElement& product) {
        Elements supplies = product.all("productsupply"), prices;
        supplies.push_back(&product);
        for (const XmlElement* supply : supplies)
            for (const XmlElement* detail : supply->all("supplydetail"))
                std::ranges::copy(detail->all("price"), std::back_inserter(prices));
        return prices;
    }

    /// Lower is better: fixed, recommended and agency prices with tax, then without; in each, prices that do
    /// not end. Nothing for a price that is not for a consumer who buys one copy.
    std::optional<std::size_t> rank_of(const XmlElement& price) const {
        constexpr std::string_view types = "04 02 42 03 01 41";
        const std::string_view type =
            first_of({price.value("pricetype"), price.value("pricetypecode"), default_type_, "01"});
        if (!is_among(type, types) || price.value("priceamount").empty() ||
            !is_among(first_of({price.value("pricequalifier"), "00"}), "00 05") ||
            first_of({price.value("minimumorderquantity"), "1"}) != "1")
            return std::nullopt;
        const bool ends = !price.value("priceeffectiveuntil").empty() ||
                          !with_code(price.all("pricedate"), "pricedaterole", "15 24").name.empty();
        return types.find(type) / 3 * 2 + (ends ? 1 : 0);
    }

    void take_price(const XmlElement& product, RawBook& book) {
        const XmlElement* best = nullptr;
        std::size_t best_rank = 0;
        std::set<std::string> others, amounts;
        std::string why_none;
        const auto currency_of = [&](const XmlElement& price) {
            return first_of({price.value("currencycode"), default_currency_});
        };
        for (const XmlElement* price : prices_of(product)) {
            const auto rank = rank_of(*price);
            const std::string_view currency = currency_of(*price);
            if (!rank) continue;
            if (!currency.empty() && currency != options_.currency) {
                if (others.size() < 5) others.insert(shown(currency));
                continue;
            }
            if (!today_.empty() && !is_valid_on(*price, today_)) {
                why_none = "the prices have ended or not yet begun on " + parse_date_cell(today_).date;
                continue;
            }
            if (best == nullptr || *rank < best_rank) {
                if (*rank / 2 != best_rank / 2) amounts.clear();
                best = price;
                best_rank = *rank;
            }
            if (*rank / 2 == best_rank / 2) amounts.emplace(price->value("priceamount"));
        }
        if (best == nullptr) {
            book.why_no_price = why_none;
            if (others.empty() || !why_none.empty()) return;
            book.why_no_price = "the prices are in " + join({others.begin(), others.end()}, " and ") +
                                ", and the shop's currency is " +
                                std::string(first_of({options_.currency, "not known"}));
            return;
        }
        std::string amount(best->value("priceamount"));
        if (amount.size() > 4 && amount[amount.size() - 4] == '.')
            amount += '0'; // the point is a decimal point
        book.put("price", {amount, Cell::Kind::number});
        if (currency_of(*best).empty())
            notes_.count(book.line, "the price names no currency and is taken as the shop's");
        if (amounts.size() > 1)
            notes_.count(book.line,
                         "there are several prices for different countries or periods; one is taken", amount);
        if (best_rank >= without_tax_rank) notes_.count(book.line, "the price does not include tax");
    }

    static constexpr std::size_t without_tax_rank = 6;

    XmlReader xml_;
    const CatalogFileOptions& options_;
    Notes& notes_;
    std::string today_; ///< YYYYMMDD; empty if neither the options nor the message have a date
    std::string default_currency_, default_type_;
};

} // namespace

RawBooks read_onix(TextReader& text, const CatalogFileOptions& options, Notes& notes) {
    return [reader = std::make_shared<OnixReader>(text, options, notes)] { return reader->next(); };
}

} // namespace bookstore::shop::files
