#include "services/papers/mustache.hpp"

#include <algorithm>
#include <span>
#include <stdexcept>
#include <utility>

#include <boost/json/serialize.hpp>

namespace bookstore::papers {
namespace {

bool counts_as_true(const boost::json::value* value) {
    if (value == nullptr || value->is_null()) return false;
    if (value->is_bool()) return value->get_bool();
    if (value->is_string()) return !value->get_string().empty();
    return value->is_array() ? !value->get_array().empty() : !value->is_number() || *value != 0;
}

const boost::json::value* member_in(const boost::json::value* value, std::string_view name) {
    return value != nullptr && value->is_object() ? value->get_object().if_contains(name) : nullptr;
}

} // namespace

const boost::json::value* Scopes::find(std::string_view name) const {
    if (name == ".") return back();
    std::size_t dot = name.find('.');
    const boost::json::value* found = nullptr;
    for (auto scope = rbegin(); scope != rend() && found == nullptr; ++scope)
        found = member_in(*scope, name.substr(0, dot));
    while (dot != std::string_view::npos) {
        name.remove_prefix(dot + 1);
        dot = name.find('.');
        found = member_in(found, name.substr(0, dot));
    }
    return found;
}

std::string Scopes::text(std::string_view name) const {
    const boost::json::value* value = find(name);
    if (!counts_as_true(value)) return {};
    if (value->is_string()) return std::string(value->get_string());
    if (value->is_int64()) return std::to_string(value->get_int64());
    return value->is_number() ? boost::json::serialize(*value) : "";
}

Template::Template(std::string_view source) : nodes_(parse(source, {})) {}

std::vector<Template::Node> Template::parse(std::string_view& source, std::string_view open) {
    std::vector<Node> nodes;
    while (!source.empty()) {
        const std::size_t text = std::min({source.find("{{"), source.find('\n'), source.size()});
        if (text > 0 || source.front() == '\n') {
            nodes.push_back({text > 0 ? Kind::text : Kind::line_end, std::string(source.substr(0, text))});
            source.remove_prefix(std::max<std::size_t>(text, 1));
            continue;
        }
        const std::string_view closing = source.starts_with("{{{") ? "}}}" : "}}";
        const std::size_t end = source.find(closing);
        if (end == std::string_view::npos) throw std::logic_error("a tag of a template is not closed");
        const char sign = source[2];
        const bool has_sign = std::string_view("{&#^/!").find(sign) != std::string_view::npos;
        std::string_view name = source.substr(0, end).substr(has_sign ? 3 : 2);
        source.remove_prefix(end + closing.size());
        name.remove_prefix(std::min(name.find_first_not_of(' '), name.size()));
        name = name.substr(0, name.find_last_not_of(' ') + 1);
        if (sign == '/' && name == open) return nodes;
        if (sign == '/')
            throw std::logic_error("a template ends " + std::string(name) + ", which is not open");
        Node node{!has_sign     ? Kind::escaped
                  : sign == '{' ? Kind::plain
                                : static_cast<Kind>(sign),
                  std::string(name)};
        if (node.kind == Kind::section || node.kind == Kind::inverted) node.inner = parse(source, name);
        nodes.push_back(std::move(node));
    }
    if (!open.empty()) throw std::logic_error("a template does not end " + std::string(open));
    return nodes;
}

struct Template::Filling {
    void add(const std::vector<Node>& nodes) {
        for (const Node& node : nodes) {
            if (node.kind == Kind::text) out += node.text;
            if (node.kind == Kind::line_end) end_line("\n");
            if (node.kind == Kind::escaped || node.kind == Kind::plain)
                append(out, node.text, node.kind == Kind::escaped, scopes);
            if (node.kind == Kind::comment) may_drop_line = true;
            if (node.kind == Kind::section || node.kind == Kind::inverted) add_section(node);
        }
    }

    void add_section(const Node& node) {
        const boost::json::value* value = scopes.find(node.text);
        if (counts_as_true(value) != (node.kind == Kind::section)) return;
        std::span<const boost::json::value> elements(node.kind == Kind::section ? value : scopes.back(), 1);
        if (node.kind == Kind::section && value->is_array())
            elements = {value->get_array().data(), value->get_array().size()};
        for (const boost::json::value& element : elements) {
            scopes.push_back(&element);
            may_drop_line = true;
            add(node.inner);
            may_drop_line = true;
            scopes.pop_back();
        }
    }

    void end_line(std::string_view ending) {
        if (std::exchange(may_drop_line, false) && out.find_first_not_of(" \t", line) == std::string::npos)
            out.resize(line);
        else
            line = out.append(ending).size();
    }

    const Append& append;
    Scopes scopes = {};
    std::string out = {};
    std::size_t line = 0; ///< its start in `out`
    bool may_drop_line = false;
};

std::string Template::fill(const boost::json::value& values, const Append& append) const {
    Filling filling{append};
    filling.scopes.push_back(&values);
    filling.add(nodes_);
    filling.end_line("");
    return std::move(filling.out);
}

} // namespace bookstore::papers
