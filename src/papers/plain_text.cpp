#include "papers/plain_text.hpp"

#include <algorithm>
#include <memory>
#include <vector>

#include <cmark.h>

namespace bookstore::papers {
namespace {

std::string absolute_link(const std::string& link, const std::string& shop_url) {
    if (link.starts_with("mailto:") || link.starts_with("tel:")) return link.substr(link.find(':') + 1);
    if (link.find(':') < link.find_first_of("/?#")) return link;
    if (link.starts_with("//")) return "https:" + link;
    if (shop_url.empty()) return {};
    if (link.starts_with('/')) return shop_url.substr(0, shop_url.find('/', shop_url.find("//") + 2)) + link;
    return shop_url + "/" + link.substr(link.starts_with("./") ? 2 : 0);
}

} // namespace

std::string plain_text_of(std::string_view markdown, const std::string& shop_url) {
    constexpr std::size_t indents_max = 4;
    const std::unique_ptr<cmark_node, void (*)(cmark_node*)> document(
        cmark_parse_document(markdown.data(), markdown.size(), CMARK_OPT_VALIDATE_UTF8), &cmark_node_free);
    const std::unique_ptr<cmark_iter, void (*)(cmark_iter*)> walk(cmark_iter_new(document.get()),
                                                                  &cmark_iter_free);
    std::string text;
    std::vector<int> next_numbers; // of each open list
    while (cmark_iter_next(walk.get()) != CMARK_EVENT_DONE) {
        cmark_node* node = cmark_iter_get_node(walk.get());
        const bool enters = cmark_iter_get_event_type(walk.get()) == CMARK_EVENT_ENTER;
        if (const char* literal = cmark_node_get_literal(node)) text += literal;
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
            if (const auto link = absolute_link(cmark_node_get_url(node), shop_url);
                !enters && !text.ends_with(link))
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
            break;
        }
    }
    return text;
}

} // namespace bookstore::papers
