#include "shop/files/values/html_text.hpp"

#include <libxml/HTMLparser.h>

#include <algorithm>
#include <memory>

#include <unicode/unistr.h>

#include "shop/files/cells.hpp"

namespace bookstore::shop::files {
namespace {

std::string_view text_of(const xmlChar* text) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): libxml2 has UTF-8 as unsigned bytes
    return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

/// Collects words, with at most one blank or two line ends between them.
struct PlainText {
    bool keeps_lines = false;
    std::string text{};
    std::size_t line_ends = 0;
    bool has_blank = false, has_bullet = false;

    void add(char c) {
        if (c == '\n' && keeps_lines) return mark("br");
        if (static_cast<unsigned char>(c) <= ' ') return mark("td");
        if (!text.empty()) text += line_ends > 0 ? std::string(line_ends, '\n') : has_blank ? " " : "";
        (text += has_bullet ? "- " : "") += c;
        line_ends = 0;
        has_blank = has_bullet = false;
    }

    void mark(std::string_view tag) {
        if (tag == "br") line_ends = std::min<std::size_t>(line_ends + 1, 2);
        if (is_among(tag, "td th")) has_blank = true;
        if (is_among(tag, "li tr dt dd")) line_ends = std::max<std::size_t>(line_ends, 1);
        if (is_among(tag, "p div ul ol dl table blockquote pre hr h1 h2 h3 h4 h5 h6")) line_ends = 2;
    }

    /// Walks the tree without recursion, because it may have any depth.
    void add_all(const xmlNode* node) {
        while (node != nullptr) {
            const std::string_view tag = text_of(node->name);
            for (const char c :
                 replaced(node->type == XML_TEXT_NODE ? text_of(node->content) : "", "\u00a0", " "))
                add(c);
            if (node->type == XML_ELEMENT_NODE && !is_among(tag, "script style")) {
                mark(tag);
                has_bullet |= tag == "li";
                if (node->children != nullptr) {
                    node = node->children;
                    continue;
                }
            }
            node = leave(node);
        }
    }

    /// Closes `node` and the elements that end with it. Returns the next node, or null.
    const xmlNode* leave(const xmlNode* node) {
        for (; node != nullptr && node->type != XML_HTML_DOCUMENT_NODE; node = node->parent) {
            const std::string_view tag = node->type == XML_ELEMENT_NODE ? text_of(node->name) : "";
            has_bullet &= tag != "li";
            if (!tag.empty() && tag != "br") mark(tag);
            if (node->next != nullptr) return node->next;
        }
        return nullptr;
    }
};

/// Decodes named entities, except markup such as &lt;, because libxml2 knows only those of HTML 4.
std::string with_letters(std::string_view html) {
    constexpr std::size_t name_bytes_max = 10;
    std::string text;
    for (std::size_t at = 0; at < html.size(); ++at) {
        const std::size_t size =
            html[at] == '&' ? html.substr(at + 1, name_bytes_max).find(';') : std::string::npos;
        const std::string letter =
            size == std::string::npos ? "" : html_entity(std::string(html.substr(at + 1, size)));
        const bool is_letter = !letter.empty() && !has_any_part(letter, "< > & \" ;");
        text += is_letter ? std::string_view(letter) : html.substr(at, 1);
        if (is_letter) at += size + 1;
    }
    return text;
}

} // namespace

std::string html_entity(const std::string& name) {
    static const auto of_onix = word_pairs("onix-entities");
    const htmlEntityDesc* known =
        htmlEntityLookup(std::vector<xmlChar>(name.c_str(), name.c_str() + name.size() + 1).data());
    const auto other = of_onix.find(name);
    std::string text;
    if (known == nullptr && other == of_onix.end()) return text;
    return icu::UnicodeString(known != nullptr ? static_cast<UChar32>(known->value)
                                               : std::stoi(std::string(other->second)))
        .toUTF8String(text);
}

std::string html_to_text(std::string_view marked_up) {
    [[maybe_unused]] static const bool is_ready = (xmlInitParser(), true);
    const std::string lower = lower_ascii(marked_up);
    const bool has_tags =
        // Only these count as tags, so that "<Dune>" stays plain text.
        has_any_part(lower, "</ /> <p> <b> <i> <br <li <div <img <!--");
    std::string html =
        "<body>" + with_letters(has_tags ? std::string(marked_up) : replaced(marked_up, "<", "&lt;"));
    // The parser searches all open elements for each end tag, which is slow if there are many. So turn end
    // tags into start tags, which separate the text just as well.
    constexpr std::ptrdiff_t nested_tags_max = 5'000;
    if (std::ranges::count(html, '<') > nested_tags_max) {
        html = replaced(html, "</", "<\1");
        for (const char* end : {"style", "STYLE", "script", "SCRIPT"}) // unclosed, these hide all later text
            html = replaced(html, std::string("<\1") + end, std::string("</") + end);
        html = replaced(html, "<\1", "<");
    }
    const std::unique_ptr<xmlDoc, void (*)(xmlDoc*)> document(
        htmlReadMemory(html.data(), static_cast<int>(html.size()), nullptr, "UTF-8",
                       HTML_PARSE_RECOVER | HTML_PARSE_NOERROR | HTML_PARSE_NOWARNING | HTML_PARSE_NONET |
                           HTML_PARSE_IGNORE_ENC | static_cast<int>(XML_PARSE_HUGE)),
        xmlFreeDoc);
    PlainText plain{!has_any_part(lower, "</p> <p> <br <li")};
    if (document) plain.add_all(document->children);
    return plain.text;
}

} // namespace bookstore::shop::files
