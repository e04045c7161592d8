// Reads ONIX for Books 2.1, 3.0 and 3.1. Numbers in quotes are codes of EDItEUR's code lists. Only whole
// paths are matched: series and related products have titles and ISBNs, too.
#include <algorithm>
#include <deque>
#include <unordered_map>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/text.hpp>

#include "shop/files/cells.hpp"
#include "shop/files/tables/onix_supply.hpp"
#include "shop/files/values/html_text.hpp"

namespace bookstore::shop::files {
namespace {

/// Gives all elements their reference names, in lower case.
void use_reference_names(XmlElement& element) {
    static const auto names = word_pairs("onix-tags");
    const auto found = names.find(element.name);
    element.name = found == names.end() ? lower_ascii(element.name) : std::string(found->second);
    for (XmlElement& child : element.children)
        use_reference_names(child);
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

/// With its part number and its subtitle.
std::string title_text(const XmlElement& title) {
    const std::string_view prefix = title.value("titleprefix"), rest = title.value("titlewithoutprefix");
    const bool is_elided = prefix.ends_with('\'') || prefix.ends_with("\u2019"); // L'Étranger
    const std::string joined = std::string(prefix) + (is_elided ? "" : " ") + std::string(rest);
    std::string main =
        as_words({first_of({title.value("titletext"), title.value("distinctivetitle"), joined})});
    const std::string part = as_words({title.value("partnumber")});
    if (!main.ends_with(" " + part)) main = join({main, part}, " ");
    std::string whole = join({main, as_words({title.value("subtitle")})}, ": ");
    return main.empty() || whole.size() > base::limits::title_bytes_max ? main : whole;
}

const XmlElement& title_at(const XmlElement& parent, std::string_view level) {
    return with_code(with_code(parent.all("titledetail"), "titletype", "01 00").all("titleelement"),
                     "titleelementlevel", level);
}

/// A collection within the product's title belongs to it. One outside only completes a bare part number.
std::string title_of(const XmlElement& detail) {
    const XmlElement& element = title_at(detail, "01");
    std::string own = title_text(element);
    const bool is_number = element.value("titletext").empty() && element.value("titlewithoutprefix").empty();
    std::string collection =
        join({title_text(title_at(detail, "02")), title_text(title_at(detail, "03"))}, ": ");
    if (collection.empty() && is_number) collection = title_text(title_at(detail.child("collection"), "02"));
    const std::string whole = join({collection, own}, is_number ? " " : ": ");
    if (!own.contains(collection) && whole.size() <= base::limits::title_bytes_max) own = whole;
    const XmlElement& series = detail.child("series");
    return std::string(
        first_of({own, title_text(with_code(detail.all("title"), "titletype", "01 00")), title_text(detail),
                  as_words({series.value("titleofseries"), series.value("numberwithinseries")})}));
}

constexpr std::string_view ebook_forms = "EA EB EC ED DG DH", audio_file_forms = "AJ AN AO";

/// Empty for an unspecified book, and for rare forms.
std::string_view form_name(std::string_view code, std::string_view locale) {
    struct Form {
        std::string_view codes, english, german, french;
    };
    static constexpr Form forms[] = {{"BB", "Hardback", "Gebunden", "Relié"},
                                     {"BC", "Paperback", "Kartoniert", "Broché"},
                                     {"BE", "Spiral bound", "Spiralbindung", "Spirale"},
                                     {"BG", "Fine binding", "Ledereinband", "Reliure de luxe"},
                                     {"BH", "Board book", "Pappbilderbuch", "Tout-carton"},
                                     {"AC AE", "Audio disc", "Audio-CD", "CD audio"},
                                     {"AA AB", "Audio", "Audio", "Audio"},
                                     {"CA CB CC CD", "Map", "Karte", "Carte"},
                                     {"PC", "Calendar", "Kalender", "Calendrier"},
                                     {ebook_forms, "E-book", "E-Book", "Livre numérique"},
                                     {audio_file_forms, "Audio file", "Audiodatei", "Fichier audio"}};
    for (const Form& form : forms)
        if (is_among(code, form.codes))
            return locale.starts_with("de")   ? form.german
                   : locale.starts_with("fr") ? form.french
                                              : form.english;
    return {};
}

std::string name_of(const XmlElement& person) {
    const std::string parts =
        as_words({person.value("namesbeforekey"), person.value("prefixtokey"), person.value("keynames"),
                  person.value("namesafterkey"), person.value("suffixtokey")});
    const std::string_view inverted = person.value("personnameinverted");
    const auto halves = split(inverted, ",");
    return as_words({first_of({person.value("personname"),
                               person.value("namesbeforekey").empty() && person.value("namesafterkey").empty()
                                   ? std::string_view()
                                   : parts,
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

/// Leaves out texts and pictures that are restricted, or only for the trade, the press or teachers.
Elements for_customers(Elements contents) {
    std::erase_if(contents, [](const XmlElement* content) {
        const Elements audiences = content->all("contentaudience");
        const auto has = [&](std::string_view codes) {
            return std::ranges::any_of(audiences, [&](const XmlElement* audience) {
                return is_among(trimmed(audience->text), codes);
            });
        };
        return !audiences.empty() && (has("01") || !has("00 03"));
    });
    return contents;
}

void take_collateral(const XmlElement& product, RawBook& book) {
    const XmlElement& collateral = product.child("collateraldetail");
    for (const XmlElement* text :
         {&with_code(for_customers(collateral.all("textcontent")), "texttype", "03 02").child("text"),
          &product.child("maindescription"),
          &with_code(product.all("othertext"), "texttypecode", "01 03 02").child("text"),
          &product.child("annotation")})
        if (!book.has("description")) book.put("description", {plain_text(*text)});
    const XmlElement& front =
        with_code(for_customers(collateral.all("supportingresource")), "resourcecontenttype", "01");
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

/// An estimate.
std::size_t memory_of(const RawBook& book) {
    constexpr std::size_t overhead_bytes = 150; // of each text
    std::size_t bytes = sizeof(RawBook);
    for (const auto& entry : book.cells)
        bytes += overhead_bytes + entry.second.text.size();
    for (const auto& code : book.codes)
        bytes += overhead_bytes + code.second.size();
    for (const std::string& author : book.authors)
        bytes += overhead_bytes + author.size();
    return bytes;
}

/// Empty if the book has none.
std::string first_isbn(const RawBook& book) {
    return book.codes.empty() ? "" : parse_isbn(book.codes.front().second).value_or("");
}

class OnixReader {
public:
    OnixReader(TextReader& text, const CatalogFileOptions& options, Notes& notes)
        : xml_([this, &text](char* buffer, std::size_t size) { return counted(text.read(buffer, size)); },
               "Header header Product product"),
          options_(options),
          notes_(notes),
          supply_(options, notes) {
        if (!is_among(lower_ascii(xml_.root().name), "onixmessage product"))
            throw CatalogFileError("is XML or HTML that begins with " + shown(xml_.root().name) +
                                       ", and no ONIX message; save a spreadsheet as xlsx or \"CSV UTF-8\"",
                                   "format");
        const std::string_view release = xml_.root().attribute("release");
        notes_.add("format",
                   "The file is ONIX" + (is_among(release, "2.1 3.0 3.1") ? " " + std::string(release) : "") +
                       ". Its stock figures are the supplier's and are not taken.",
                   "ONIX");
        for (const auto& [field, name] : options.columns)
            if (!name.empty())
                notes_.add("no-columns", "ONIX has no columns; --columns=FIELD= only leaves a field out.");
    }

    std::optional<RawBook> next() {
        while (waiting_bytes_ <= options_.waiting_bytes_max) {
            auto element = xml_.next();
            if (!element) break;
            skipped_bytes_ = 0;
            use_reference_names(*element);
            take_record(*element);
        }
        if (waiting_.empty()) return std::nullopt;
        RawBook book = std::move(waiting_.front());
        waiting_.pop_front();
        waiting_bytes_ -= memory_of(book);
        by_isbn_.erase(first_isbn(book));
        return book;
    }

private:
    std::size_t counted(std::size_t bytes) {
        if (skipped_bytes_ += bytes; skipped_bytes_ <= skipped_bytes_max) return bytes;
        throw CatalogFileError("has more than " + std::to_string(skipped_bytes_max >> 20) +
                                   " MiB of XML without a book",
                               "too-large");
    }

    void take_record(const XmlElement& element) {
        const std::string_view notification = element.value("notificationtype");
        if (element.name == "header")
            supply_.take_header(element);
        else if (notification == "05")
            notes_.count("skipped-row", element.line,
                         "the sender withdraws a record, which changes nothing in the shop");
        else if (is_among(notification, "08 09 88 89"))
            notes_.count("skipped-row", element.line, "a test record or a notice about rights is skipped");
        else
            add_waiting(book_of(element), notification == "04");
    }

    /// A later record replaces an earlier one, so that the shop gets one row for the book.
    void add_waiting(RawBook book, bool is_block_update) {
        const std::string isbn = first_isbn(book);
        const auto earlier = by_isbn_.find(isbn);
        RawBook& place = earlier == by_isbn_.end() ? waiting_.emplace_back() : *earlier->second;
        if (earlier != by_isbn_.end()) {
            notes_.count("later-record", book.line, "the record updates an earlier one of the file", isbn);
            waiting_bytes_ -= memory_of(place);
        }
        if (is_block_update) {
            if (book.authors.empty()) book.authors = place.authors;
            if (book.form.empty()) book.form = place.form;
            if (place.has("price") && (!book.has("price") || (book.keeps_cost && !place.keeps_cost))) {
                book.cells.erase("price");
                book.keeps_cost = place.keeps_cost;
            }
            book.cells.merge(place.cells);
            if (!book.has("title") && !options_.partial)
                book.refuse(
                    "needs-update", "",
                    "updates only some blocks of a record; --update applies it to a book of the shop");
        }
        place = std::move(book);
        waiting_bytes_ += memory_of(place);
        if (!isbn.empty()) by_isbn_[isbn] = &place;
    }

    RawBook book_of(const XmlElement& product) {
        // ONIX 2.1 has the same elements without the blocks around them.
        const auto block = [&](std::string_view name) -> const XmlElement& {
            return product.child(name).name.empty() ? product : product.child(name);
        };
        RawBook book;
        book.line = notes_.own_line(product.line);
        take_identifiers(product, book);
        book.put("title", {title_of(block("descriptivedetail"))});
        book.put("topic", {topic_of(block("descriptivedetail"))});
        take_authors(block("descriptivedetail"), book);
        take_collateral(product, book);
        take_publishing(block("publishingdetail"), book);
        const XmlElement& embargo =
            with_code(block("publishingdetail").all("publishingdate"), "publishingdaterole", "02");
        if (const std::string day = std::max(parse_date_cell(book.text("published")).date,
                                             parse_date_cell(embargo.value("date").substr(0, 8)).date);
            day.size() == options_.today.size() && day > options_.today)
            book.put("arrives", {day});
        const std::string_view form = block("descriptivedetail").value("productform");
        book.form = form_name(form, options_.locale);
        if (is_among(form, ebook_forms) || is_among(form, audio_file_forms))
            notes_.count("digital", book.line,
                         "the product is an e-book or audio file, and the shop delivers no files",
                         book.text("title"));
        supply_.take_price(product, book);
        supply_.take_availability(product, block("publishingdetail").value("publishingstatus"), book);
        return book;
    }

    /// Bytes read since the last record. Declared before `xml_`, whose constructor already reads.
    std::size_t skipped_bytes_ = 0;
    XmlReader xml_;
    const CatalogFileOptions& options_;
    Notes& notes_;
    OnixSupply supply_;
    std::deque<RawBook> waiting_;
    std::unordered_map<std::string, RawBook*> by_isbn_; ///< in waiting_
    std::size_t waiting_bytes_ = 0;
};

} // namespace

RawBooks read_onix(TextReader& text, const CatalogFileOptions& options, Notes& notes) {
    return [reader = std::make_shared<OnixReader>(text, options, notes)] { return reader->next(); };
}

} // namespace bookstore::shop::files
