#pragma once

/// \file
/// Mustache's variables, sections and comments, filled straight from JSON. Pure.

#include <functional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

namespace bookstore::papers {

/// The values of the sections around a tag, the outermost first.
struct Scopes : std::vector<const boost::json::value*> {
    /// Takes "name", "name.member" or ".". Null if there is no such value.
    const boost::json::value* find(std::string_view name) const;
    /// Empty unless the value is a string, or a number other than 0.
    std::string text(std::string_view name) const;
};

/// As in JavaScript, null, 0 and "" are false. A line that has a section or a comment is dropped if it comes
/// out blank.
class Template {
public:
    /// Appends the value of a variable; `escapes` is false for {{{name}}}.
    using Append = std::function<void(std::string& out, std::string_view name, bool escapes, const Scopes&)>;

    /// Throws std::logic_error if a tag or a section is not closed.
    explicit Template(std::string_view source);

    std::string fill(const boost::json::value& values, const Append& append) const;

private:
    enum class Kind : char {
        text,
        line_end,
        escaped,
        plain = '&',
        section = '#',
        inverted = '^',
        comment = '!'
    };
    struct Node {
        Kind kind = Kind::text;
        std::string text = {}; ///< or the name
        std::vector<Node> inner = {};
    };
    struct Filling;

    /// Reads up to the end of the section `open`, or else of the source.
    static std::vector<Node> parse(std::string_view& source, std::string_view open);

    std::vector<Node> nodes_;
};

} // namespace bookstore::papers
