#pragma once
/// \file
/// Reads XML of any size with Expat, one repeated element at a time. Never loads a DTD or another file.
#include <cstdint>
#include <deque>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include <bookstore/shop/files/catalog_file.hpp>

struct XML_ParserStruct;

namespace bookstore::shop::files {

/// Names are without their namespace prefix.
struct XmlElement {
    std::string name;
    std::vector<std::pair<std::string, std::string>> attributes;
    std::string text; ///< without that of the children
    std::vector<XmlElement> children;
    std::size_t offset = 0; ///< the element's place in its parent's text
    std::uint64_t line = 0;

    /// Empty if there is none.
    std::string_view attribute(std::string_view key) const;
    /// The first child with this name, or an element without a name and without contents.
    const XmlElement& child(std::string_view key) const;
    std::vector<const XmlElement*> all(std::string_view key) const;
    /// The text of that child, trimmed.
    std::string_view value(std::string_view key) const;
};

using Elements = std::vector<const XmlElement*>;

/// The first element whose child `key` has the earliest of the `codes`; else an empty element.
const XmlElement& with_code(const Elements& elements, std::string_view key, std::string_view codes);
/// The first text that is not empty.
std::string_view first_of(std::initializer_list<std::string_view> texts);

class XmlReader {
public:
    static constexpr std::size_t depth_max = 64;
    static constexpr std::size_t element_bytes_max = 8u << 20; ///< in memory, with its children
    static constexpr std::size_t tag_bytes_max = 1u << 20;     ///< also of a comment
    static constexpr std::size_t names_bytes_max = 256u << 10; ///< all different names; Expat keeps them

    /// `source` gives UTF-8. `wanted` are names with blanks between them, in a literal. Reads up to the root
    /// element. This and next() throw CatalogFileError for XML that is malformed, exceeds a limit or declares
    /// entities. The entities of HTML are known. `sections` limits the search to these children of the root.
    XmlReader(ByteSource source, std::string_view wanted, std::string_view sections = {});
    ~XmlReader();
    XmlReader(const XmlReader&) = delete;
    XmlReader& operator=(const XmlReader&) = delete;

    /// Without its contents.
    const XmlElement& root() const { return root_; }
    /// The next wanted element that is not within another one.
    std::optional<XmlElement> next();

private:
    struct Handlers;

    void feed();
    void start(const char* name, const char** attributes);
    void finish();
    void append(std::string_view text);
    std::string_view local_name(const char* name);
    void charge(std::size_t bytes);
    std::string where() const;

    ByteSource source_;
    std::string_view wanted_, sections_;
    std::unique_ptr<XML_ParserStruct, void (*)(XML_ParserStruct*)> parser_;
    XmlElement root_;
    std::vector<XmlElement> open_; ///< a wanted element and its open descendants
    std::deque<XmlElement> complete_;
    std::unordered_set<std::string> names_;
    std::string chunk_;
    std::exception_ptr failure_; ///< of a handler
    std::size_t depth_ = 0, element_bytes_ = 0, names_bytes_ = 0, bytes_since_event_ = 0;

    bool ended_ = false, in_section_ = true;
};

} // namespace bookstore::shop::files
