#include "roles/frontend/pages/owners_style.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <memory>
#include <vector>

#include <cmark.h>

#include <bookstore/base/text.hpp>

namespace bookstore::roles::frontend {
namespace {

std::vector<cmark_node*> nodes_in(cmark_node* document) {
    const std::unique_ptr<cmark_iter, void (*)(cmark_iter*)> walk(cmark_iter_new(document), &cmark_iter_free);
    std::vector<cmark_node*> nodes;
    while (cmark_iter_next(walk.get()) != CMARK_EVENT_DONE)
        if (cmark_iter_get_event_type(walk.get()) == CMARK_EVENT_ENTER)
            nodes.push_back(cmark_iter_get_node(walk.get()));
    return nodes;
}

/// cmark's safe mode would drop the node, and with it a part of a legal text.
void replace_by_text(cmark_node* html) {
    cmark_node* text = cmark_node_new(CMARK_NODE_TEXT);
    cmark_node_set_literal(text, cmark_node_get_literal(html));
    if (cmark_node_get_type(html) == CMARK_NODE_HTML_BLOCK) {
        cmark_node* paragraph = cmark_node_new(CMARK_NODE_PARAGRAPH);
        cmark_node_append_child(paragraph, text);
        text = paragraph;
    }
    cmark_node_replace(html, text);
    cmark_node_free(html);
}

using Rgb = std::uint64_t; ///< 0xrrggbb

Rgb blended(Rgb from, Rgb to, unsigned percent) {
    Rgb blend = 0;
    for (const unsigned shift : {16u, 8u, 0u})
        blend |= ((from >> shift & 255) * (100 - percent) + (to >> shift & 255) * percent) / 100 << shift;
    return blend;
}

/// As WCAG 2 defines it.
double contrast_ratio(Rgb one, Rgb other) {
    const auto linear = [](Rgb channel) {
        const double part = static_cast<double>(channel & 255) / 255;
        return part <= 0.04045 ? part / 12.92 : std::pow((part + 0.055) / 1.055, 2.4);
    };
    const auto luminance = [&](Rgb colour) {
        return 0.2126 * linear(colour >> 16) + 0.7152 * linear(colour >> 8) + 0.0722 * linear(colour);
    };
    const double ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05);
    return std::max(ratio, 1 / ratio);
}

std::string accent_rule(Rgb colour, Rgb paper, Rgb ink) {
    constexpr unsigned tint_percent = 13;
    const Rgb worst_background = blended(paper, ink, tint_percent);
    Rgb accent = colour;
    for (unsigned percent = 1; contrast_ratio(accent, worst_background) < 4.5; ++percent)
        accent = blended(colour, ink, percent);
    const auto css = [](Rgb value) { return "#" + base::hex(value).substr(10); };
    return ":root{--accent:" + css(accent) + ";--on-accent:" + css(paper) +
           ";--accent-soft:" + css(blended(paper, colour, tint_percent)) + "}";
}

} // namespace

std::string markdown_html(std::string_view markdown) {
    const std::unique_ptr<cmark_node, void (*)(cmark_node*)> document(
        cmark_parse_document(markdown.data(), markdown.size(), CMARK_OPT_VALIDATE_UTF8), &cmark_node_free);
    std::vector<int> outline; // the written levels of the current heading and of those that contain it
    for (cmark_node* node : nodes_in(document.get())) {
        const cmark_node_type type = cmark_node_get_type(node);
        if (type == CMARK_NODE_HEADING) {
            const int level = cmark_node_get_heading_level(node);
            std::erase_if(outline, [level](int earlier) { return earlier >= level; });
            outline.push_back(level);
            cmark_node_set_heading_level(node, std::min(static_cast<int>(outline.size()) + 1, 6));
        } else if (type == CMARK_NODE_HTML_BLOCK || type == CMARK_NODE_HTML_INLINE) {
            replace_by_text(node);
        }
    }
    const std::unique_ptr<char, void (*)(void*)> html(cmark_render_html(document.get(), CMARK_OPT_HARDBREAKS),
                                                      &std::free);
    return html.get();
}

std::string theme_css(std::string_view colour) {
    if (colour.size() != 7 || colour.front() != '#') return "";
    const auto rgb = base::parse_unsigned(colour.substr(1), 16);
    if (!rgb) return "";
    return accent_rule(*rgb, 0xffffff, 0x000000) + "@media (prefers-color-scheme:dark){" +
           accent_rule(*rgb, 0x161614, 0xffffff) + "}";
}

} // namespace bookstore::roles::frontend
