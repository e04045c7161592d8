#include "services/papers/markdown.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <sstream>
#include <vector>

#include <boost/algorithm/string/replace.hpp>
#include <cmark-gfm-core-extensions.h>

namespace bookstore::papers {
namespace {

using MarkdownTree = std::unique_ptr<cmark_node, void (*)(cmark_node*)>;

/// Control characters, which no text has, hide these signs from the parser.
constexpr std::string_view masked_signs = "*.)", sign_masks = "\x01\x02\x03";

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

std::string unmasked(std::string text) {
    for (char& c : text)
        if (const std::size_t sign = sign_masks.find(c); sign != std::string_view::npos)
            c = masked_signs[sign];
    return text;
}

/// Those of "(*)", "[**]", "Kund*innen" and "20*30".
void mask_asterisks(std::string& text) {
    const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0; };
    for (std::size_t at = text.find('*', 1), end = 0; at != std::string::npos; at = text.find('*', end)) {
        end = std::min(text.find_first_not_of('*', at), text.size());
        const auto before = static_cast<unsigned char>(text[at - 1]),
                   after = static_cast<unsigned char>(text[end]);
        if ((before == '(' && after == ')') || (before == '[' && after == ']') ||
            (end == at + 1 && is_in_word(before) && is_in_word(after)))
            text.replace(at, end - at, end - at, sign_masks.front());
    }
}

/// Makes plain lines of each list in `tree` that would get other numbers than it has in `text`.
void mask_uneven_lists(std::string& text, cmark_node* tree) {
    constexpr std::string_view digits = "0123456789";
    std::vector<std::size_t> line_starts{0};
    for (std::size_t at = text.find('\n'); at != std::string::npos; at = text.find('\n', at + 1))
        line_starts.push_back(at + 1);
    for (cmark_node* node : nodes_in(tree)) {
        if (cmark_node_get_list_type(node) != CMARK_ORDERED_LIST) continue;
        std::vector<std::size_t> delimiters;
        bool is_even = true;
        int shown = cmark_node_get_list_start(node);
        for (cmark_node* item = cmark_node_first_child(node); item != nullptr; item = cmark_node_next(item)) {
            const auto line = static_cast<std::size_t>(cmark_node_get_start_line(item) - 1);
            const auto column = static_cast<std::size_t>(cmark_node_get_start_column(item) - 1);
            const std::size_t at = text.find_first_of(digits, line_starts.at(line) + column);
            delimiters.push_back(text.find_first_not_of(digits, at));
            if (text.substr(at, delimiters.back() - at) != std::to_string(shown++)) is_even = false;
        }
        if (is_even) continue;
        for (const std::size_t at : delimiters)
            text.at(at) = sign_masks.at(masked_signs.find(text.at(at)));
    }
}

/// A browser would look for "www.example.org" and "name@example.org" in the shop.
std::string with_scheme(const std::string& link) {
    const std::string first = link.substr(0, link.find_first_of("/?#"));
    const std::size_t dot = first.rfind('.');
    if (dot == std::string::npos || first.starts_with('.') || first.find(':') < first.find('.')) return link;
    for (const std::string_view file : {".html", ".htm", ".php", ".pdf", ".xml", ".txt", ".json"})
        if (first.ends_with(file)) return link;
    return (!first.contains('@') ? "https://" : "mailto:") + link;
}

MarkdownTree parse_markdown(const std::string& text) {
    // The parser fills short rows up with cells, so a small text could make millions of them.
    constexpr std::size_t cells_max = 100'000;
    std::size_t lines = 1, bars = 0, bars_most = 0;
    for (const char c : text) {
        if (c == '|') bars_most = std::max(bars_most, ++bars);
        if (c != '\n') continue;
        ++lines;
        bars = 0;
    }
    static const auto extensions = [] {
        cmark_gfm_core_extensions_ensure_registered();
        return std::pair(cmark_find_syntax_extension("autolink"), cmark_find_syntax_extension("table"));
    }();
    const std::unique_ptr<cmark_parser, void (*)(cmark_parser*)> parser(
        cmark_parser_new(CMARK_OPT_VALIDATE_UTF8), &cmark_parser_free);
    cmark_parser_attach_syntax_extension(parser.get(), extensions.first);
    if (lines * bars_most <= cells_max) cmark_parser_attach_syntax_extension(parser.get(), extensions.second);
    cmark_parser_feed(parser.get(), text.data(), text.size());
    return {cmark_parser_finish(parser.get()), &cmark_node_free};
}

std::uint64_t count_signs(std::string_view text, std::string_view signs) {
    return static_cast<std::uint64_t>(std::ranges::count_if(text, [&](char c) { return signs.contains(c); }));
}

/// At least the number of lists and quotations around one that begins in this line.
std::uint64_t nesting_of(std::string_view line) {
    line = line.substr(0, line.find_first_not_of(" \t>-+*.)0123456789"));
    return count_signs(line, ">-+*.)") == 0 ? 0 : count_signs(line, " >") + 2 * count_signs(line, "\t");
}

/// Estimates the work of cmark-gfm 0.29.0.gfm.6 that grows faster than the text, because nothing can
/// interrupt the parser. A step is a few nanoseconds, or two bytes.
std::uint64_t parsing_steps(const std::string& text) {
    std::uint64_t steps = 0, depth = 0, definition_most = 0;
    std::uint64_t bytes = 0, openers = 0, cell_steps = 0, definition = 0; // since the last empty line
    std::istringstream words(text), lines(text);
    for (std::string word; words >> word;) // each sign may begin or end a bare link
        steps += count_signs(word, "._:;)") * word.size();
    for (std::string line; std::getline(lines, line);) {
        if (count_signs(line, " \t") == line.size()) bytes = openers = cell_steps = definition = 0;
        bytes += line.size();
        depth = std::max(depth, nesting_of(line));
        const std::uint64_t bars = count_signs(line, "|");
        cell_steps += bars * bars;
        steps += bars * bars + 4 * count_signs(line, "@") * line.size();
        if (count_signs(line, "|:") > 0 && count_signs(line, "|:-> \t") == line.size())
            steps += 30 * bytes + cell_steps; // the paragraph is tried as the head of a table
        if (definition > 0 || line.contains("]:")) definition += line.size() + 1;
        definition_most = std::max(definition_most, definition);
        for (std::size_t at = 0; at < line.size(); ++at) {
            const char c = line[at], next = line[at + 1];
            if (c == '[' || ((c == '*' || c == '_') && next != c)) steps += ++openers;
            if (c == '<' && (next == '!' || next == '?')) steps += text.size(); // a search for its end
        }
    }
    // Each node walks up to the root, and each use of a link copies its definition.
    return steps + 12 * depth * count_signs(text, "\n*_`[]<&\\!:w|") +
           definition_most * count_signs(text, "]") / 2;
}

/// Its texts still have their masks. Null if the text is too complex.
MarkdownTree tree_as_typed(std::string_view markdown) {
    constexpr std::uint64_t steps_max = 10'000'000, link_bytes_max = 200'000;
    std::string text = boost::replace_all_copy(std::string(markdown), "\r\n", "\n");
    std::ranges::replace(text, '\r', '\n');
    boost::replace_all(text, "\uf0b7", "•"); // Word's bullet, which only its own font has
    if (parsing_steps(text) > steps_max) return {nullptr, &cmark_node_free};
    mask_asterisks(text);
    mask_uneven_lists(text, parse_markdown(text).get());
    MarkdownTree tree = parse_markdown(text);
    std::size_t link_bytes = 0;
    for (cmark_node* node : nodes_in(tree.get())) {
        if (cmark_node_get_url(node) == nullptr) continue;
        const std::string url = unmasked(cmark_node_get_url(node));
        link_bytes += url.size() + std::strlen(cmark_node_get_title(node));
        if (link_bytes > link_bytes_max) return {nullptr, &cmark_node_free};
        cmark_node_set_url(node,
                           (cmark_node_get_type(node) == CMARK_NODE_LINK ? with_scheme(url) : url).c_str());
    }
    return tree;
}

/// The plain text after a part of a table. Their types are no constants.
std::string_view table_separator(cmark_node* node) {
    const std::string_view type = cmark_node_get_type_string(node);
    if (type == "table_cell") return cmark_node_next(node) == nullptr ? "\n" : " · ";
    return type == "table" ? "\n" : "";
}

std::string absolute_link(const std::string& link, const std::string& shop_url) {
    if (link.starts_with("mailto:") || link.starts_with("tel:")) return link.substr(link.find(':') + 1);
    if (link.find(':') < link.find_first_of("/?#")) return link;
    if (link.starts_with("//")) return "https:" + link;
    if (shop_url.empty()) return {};
    if (link.starts_with('/')) return shop_url.substr(0, shop_url.find('/', shop_url.find("//") + 2)) + link;
    return shop_url + "/" + link.substr(link.starts_with("./") ? 2 : 0);
}

} // namespace

bool is_too_complex(std::string_view markdown) {
    return tree_as_typed(markdown) == nullptr;
}

std::string markdown_html(std::string_view markdown) {
    MarkdownTree document = tree_as_typed(markdown);
    if (!document) {
        document.reset(cmark_node_new(CMARK_NODE_CODE_BLOCK));
        cmark_node_set_literal(document.get(), std::string(markdown).c_str());
    }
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
    const std::unique_ptr<char, void (*)(void*)> html(
        cmark_render_html(document.get(), CMARK_OPT_HARDBREAKS, nullptr), &std::free);
    // The keyboard can scroll a wide table.
    return boost::replace_all_copy(unmasked(html.get()), "<table>", R"(<table tabindex="0">)");
}

std::string plain_text_of(std::string_view markdown, const std::optional<std::string>& shop_url) {
    constexpr std::size_t indents_max = 4;
    const MarkdownTree document = tree_as_typed(markdown);
    if (!document) return std::string(markdown) + "\n\n";
    const std::unique_ptr<cmark_iter, void (*)(cmark_iter*)> walk(cmark_iter_new(document.get()),
                                                                  &cmark_iter_free);
    std::string text;
    std::vector<int> next_numbers; // of each open list
    while (cmark_iter_next(walk.get()) != CMARK_EVENT_DONE) {
        cmark_node* node = cmark_iter_get_node(walk.get());
        const bool enters = cmark_iter_get_event_type(walk.get()) == CMARK_EVENT_ENTER;
        if (const char* literal = cmark_node_get_literal(node)) text += unmasked(literal);
        switch (cmark_node_get_type(node)) {
        case CMARK_NODE_LIST:
            enters ? next_numbers.push_back(cmark_node_get_list_start(node)) : next_numbers.pop_back();
            if (next_numbers.empty()) text += '\n';
            break;
        case CMARK_NODE_ITEM:
            if (!enters) break;
            text.append(3 * std::min(next_numbers.size() - 1, indents_max), ' ');
            text += cmark_node_get_list_type(cmark_node_parent(node)) == CMARK_BULLET_LIST
                        ? "- "
                        : std::to_string(next_numbers.back()++) + ". ";
            break;
        case CMARK_NODE_LINK:
            if (const auto link = shop_url ? absolute_link(cmark_node_get_url(node), *shop_url) : "";
                !enters && !text.ends_with(link.substr(link.starts_with("http://www.") ? 7 : 0)))
                text.append(" <").append(link).append(">");
            break;
        case CMARK_NODE_PARAGRAPH:
        case CMARK_NODE_HEADING:
            if (!enters) text += next_numbers.empty() ? "\n\n" : "\n";
            break;
        case CMARK_NODE_THEMATIC_BREAK: // also a line to write on, in a form
            text += "________________\n\n";
            break;
        case CMARK_NODE_SOFTBREAK:
        case CMARK_NODE_LINEBREAK:
        case CMARK_NODE_CODE_BLOCK:
        case CMARK_NODE_HTML_BLOCK:
            text += '\n';
            break;
        default:
            if (!enters) text += table_separator(node);
            break;
        }
    }
    return text;
}

} // namespace bookstore::papers
