#include "shop/files/rows/xml_reader.hpp"

#include <expat.h>

#include <algorithm>
#include <new>

#include "shop/files/cells.hpp"
#include "shop/files/values/html_text.hpp"

namespace bookstore::shop::files {

#if XML_MAJOR_VERSION > 2 || XML_MINOR_VERSION >= 9
constexpr auto current_line = XML_GetCurrentLineNumber64;
#else
constexpr auto current_line = XML_GetCurrentLineNumber;
#endif

std::string_view XmlElement::attribute(std::string_view key) const {
    for (const auto& [its_key, its_value] : attributes)
        if (its_key == key) return its_value;
    return {};
}

const XmlElement& XmlElement::child(std::string_view key) const {
    static const XmlElement none;
    const auto found = std::ranges::find(children, key, &XmlElement::name);
    return found == children.end() ? none : *found;
}

std::vector<const XmlElement*> XmlElement::all(std::string_view key) const {
    std::vector<const XmlElement*> found;
    for (const XmlElement& element : children)
        if (element.name == key) found.push_back(&element);
    return found;
}

std::string_view XmlElement::value(std::string_view key) const {
    return trimmed(child(key).text);
}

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

struct XmlReader::Handlers {
    /// Exceptions must not pass through Expat.
    static void guarded(void* data, auto handle) {
        auto& reader = *static_cast<XmlReader*>(data);
        if (reader.failure_) return;
        reader.bytes_since_event_ = 0;
        try {
            handle(reader);
        } catch (...) {
            reader.failure_ = std::current_exception();
            XML_StopParser(reader.parser_.get(), XML_FALSE);
        }
    }

    static void refuse_declaration(void* data) {
        guarded(data, [](const XmlReader& reader) {
            throw CatalogFileError(reader.where() + "the DOCTYPE declares entities or attributes, which can "
                                                    "expand without end; ask for the file without them");
        });
    }

    static void install(XML_Parser parser) {
        XML_SetElementHandler(
            parser,
            [](void* data, const char* name, const char** attributes) {
                guarded(data, [&](XmlReader& reader) { reader.start(name, attributes); });
            },
            [](void* data, const char*) { guarded(data, [](XmlReader& reader) { reader.finish(); }); });
        XML_SetCharacterDataHandler(parser, [](void* data, const char* text, int size) {
            guarded(data, [&](XmlReader& reader) { reader.append({text, static_cast<std::size_t>(size)}); });
        });
        XML_SetSkippedEntityHandler(parser, [](void* data, const char* name, int) {
            guarded(data, [&](XmlReader& reader) {
                const std::string text = html_entity(name);
                if (text.empty())
                    throw CatalogFileError(reader.where() + "the entity " + shown(name) + " is unknown");
                reader.append(text);
            });
        });
        XML_SetEntityDeclHandler(parser,
                                 [](void* data, const char*, int, const char*, int, const char*, const char*,
                                    const char*, const char*) { refuse_declaration(data); });
        XML_SetAttlistDeclHandler(parser, [](void* data, const char*, const char*, const char*, const char*,
                                             int) { refuse_declaration(data); });
        // Makes an undeclared entity a skipped one also in a file without a DOCTYPE. No handler loads a DTD.
        XML_UseForeignDTD(parser, XML_TRUE);
    }
};

XmlReader::XmlReader(ByteSource source, std::string_view wanted, std::string_view sections)
    : source_(std::move(source)),
      wanted_(wanted),
      sections_(sections),
      parser_(XML_ParserCreate("UTF-8"), XML_ParserFree) {
    if (!parser_) throw std::bad_alloc();
    XML_SetUserData(parser_.get(), this);
    Handlers::install(parser_.get());
    while (root_.name.empty() && !ended_)
        feed();
}

XmlReader::~XmlReader() = default;

std::optional<XmlElement> XmlReader::next() {
    while (complete_.empty() && !ended_)
        feed();
    if (complete_.empty()) return std::nullopt;
    XmlElement element = std::move(complete_.front());
    complete_.pop_front();
    return element;
}

void XmlReader::feed() {
    constexpr std::size_t chunk_bytes = 32u << 10;

    chunk_.resize(chunk_bytes);
    chunk_.resize(source_(chunk_.data(), chunk_.size()));
    ended_ = chunk_.empty();
    bytes_since_event_ += chunk_.size();
    if (bytes_since_event_ > tag_bytes_max)
        throw CatalogFileError(where() + "a tag or comment is longer than " + std::to_string(tag_bytes_max) +
                               " bytes");
    const XML_Status status =
        XML_Parse(parser_.get(), chunk_.data(), static_cast<int>(chunk_.size()), ended_ ? 1 : 0);
    if (status == XML_STATUS_OK) return;
    if (failure_) std::rethrow_exception(failure_);
    throw CatalogFileError(where() + (ended_ ? "the XML ends too early; the file is not complete"
                                             : std::string("the XML is malformed: ") +
                                                   XML_ErrorString(XML_GetErrorCode(parser_.get()))));
}

void XmlReader::start(const char* name, const char** attributes) {
    if (++depth_ > depth_max)
        throw CatalogFileError(where() + "elements are nested deeper than " + std::to_string(depth_max));
    XmlElement element;
    element.name = local_name(name);
    std::size_t bytes = sizeof(XmlElement) + element.name.size();
    for (; *attributes != nullptr; attributes += 2) {
        const auto& added = element.attributes.emplace_back(local_name(attributes[0]), attributes[1]);
        bytes += sizeof(added) + added.first.size() + added.second.size();
    }
    if (depth_ == 1) root_ = element;
    if (depth_ == 2) in_section_ = sections_.empty() || is_among(element.name, sections_);
    if (open_.empty()) {
        if (!in_section_ || !is_among(element.name, wanted_)) return;
        element.line = current_line(parser_.get());
        element_bytes_ = 0;
    } else {
        element.offset = open_.back().text.size();
    }
    open_.push_back(std::move(element));
    charge(bytes);
}

void XmlReader::finish() {
    --depth_;
    if (open_.empty()) return;
    XmlElement element = std::move(open_.back());
    open_.pop_back();
    if (open_.empty())
        complete_.push_back(std::move(element));
    else
        open_.back().children.push_back(std::move(element));
}

void XmlReader::append(std::string_view text) {
    if (open_.empty()) return;
    charge(text.size());
    open_.back().text += text;
}

std::string_view XmlReader::local_name(const char* name) {
    const std::string_view whole = name;
    constexpr std::size_t overhead_bytes = 32;
    if (names_.insert(name).second) names_bytes_ += overhead_bytes + whole.size();
    if (names_bytes_ > names_bytes_max)
        throw CatalogFileError(where() + "there are too many different names of elements and attributes");
    return whole.substr(whole.rfind(':') + 1);
}

void XmlReader::charge(std::size_t bytes) {
    element_bytes_ += bytes;
    if (element_bytes_ > element_bytes_max)
        throw CatalogFileError(where() + "the element " + shown(open_.front().name) + " takes more than " +
                               std::to_string(element_bytes_max >> 20) + " MiB");
}

std::string XmlReader::where() const {
    return "line " + std::to_string(current_line(parser_.get())) + ": ";
}

} // namespace bookstore::shop::files
