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

    /// The recursion is bounded, because the parser limits the depth to 256.
    void add_all(const xmlNode* first) {
        for (const xmlNode* node = first; node != nullptr; node = node->next) {
            const std::string_view tag = text_of(node->name);
            for (const char c :
                 replaced(node->type == XML_TEXT_NODE ? text_of(node->content) : "", "\u00a0", " "))
                add(c);
            if (node->type != XML_ELEMENT_NODE || is_among(tag, "script style")) continue;
            mark(tag);
            has_bullet |= tag == "li";
            add_all(node->children);
            has_bullet &= tag != "li";
            if (tag != "br") mark(tag);
        }
    }
};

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
    const std::string html =
        "<body>" + (has_tags ? std::string(marked_up) : replaced(marked_up, "<", "&lt;"));
    const std::unique_ptr<xmlDoc, void (*)(xmlDoc*)> document(
        htmlReadMemory(html.data(), static_cast<int>(html.size()), nullptr, "UTF-8",
                       HTML_PARSE_RECOVER | HTML_PARSE_NOERROR | HTML_PARSE_NOWARNING | HTML_PARSE_NONET |
                           HTML_PARSE_IGNORE_ENC),
        xmlFreeDoc);
    PlainText plain{!has_any_part(lower, "</p> <p> <br <li")};
    if (document) plain.add_all(document->children);
    return plain.text;
}

} // namespace bookstore::shop::files
