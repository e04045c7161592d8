#include <bookstore/roles/json.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <initializer_list>

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>

#include <bookstore/base/limits.hpp>
#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/base/time.hpp>

namespace bookstore::roles::json {

// Writing: by hand, so that a book takes a few hundred nanoseconds and no allocation.

namespace {

void append_number(std::string& out, std::integral auto value) {
    char digits[20];
    const auto end = std::to_chars(digits, digits + sizeof digits, value).ptr;
    out.append(digits, end);
}

void append_list(std::string& out, const std::vector<const shop::Book*>& books) {
    constexpr std::size_t book_bytes_usual = 128;
    out.reserve(out.size() + books.size() * book_bytes_usual);
    out += '[';
    for (std::size_t i = 0; i < books.size(); ++i) {
        if (i > 0) out += ',';
        append_book(out, *books[i]);
    }
    out += ']';
}

void append_line(std::string& out, const shop::SoldLine& line) {
    out += R"({"item":)";
    append_number(out, shop::number(line.item));
    out += R"(,"title":)";
    append_string(out, line.title);
    out += R"(,"quantity":)";
    append_number(out, line.quantity);
    out += R"(,"cost":)";
    append_number(out, line.cost);
    out += '}';
}

void append_lines_and_total(std::string& out, const shop::Order& order) {
    out += R"("lines":[)";
    for (std::size_t i = 0; i < order.lines.size(); ++i) {
        if (i > 0) out += ',';
        append_line(out, order.lines[i]);
    }
    out += R"(],"total":)";
    append_number(out, order.total);
}

} // namespace

void append_string(std::string& out, std::string_view text) {
    constexpr char hex[] = "0123456789abcdef";
    const auto is_plain = [](char c) {
        return c != '"' && c != '\\' && static_cast<unsigned char>(c) >= 0x20;
    };
    out += '"';
    for (;;) {
        const auto escaped = std::find_if_not(text.begin(), text.end(), is_plain);
        out.append(text.begin(), escaped);
        if (escaped == text.end()) break;
        if (const auto byte = static_cast<unsigned char>(*escaped); byte >= 0x20)
            out.append({'\\', *escaped});
        else
            out.append("\\u00").append({hex[byte >> 4], hex[byte & 0xf]});
        text.remove_prefix(static_cast<std::size_t>(escaped - text.begin()) + 1);
    }
    out += '"';
}

std::string hex(std::uint64_t value) {
    char text[17];
    std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(value));
    return text;
}

void append_book(std::string& out, const shop::Book& book) {
    out += R"({"id":)";
    append_number(out, shop::number(book.id));
    out += R"(,"title":)";
    append_string(out, book.title);
    out += R"(,"topic":)";
    append_string(out, book.topic);
    out += R"(,"cost":)";
    append_number(out, book.cost);
    out += R"(,"stock":)";
    append_number(out, book.stock);
    out += R"(,"version":)";
    append_number(out, book.change_number);
    out += '}';
}

std::string book(const shop::Book& book) {
    std::string out;
    append_book(out, book);
    return out;
}

std::string books(const std::vector<const shop::Book*>& books) {
    std::string out = R"({"books":)";
    append_list(out, books);
    out += '}';
    return out;
}

std::string page(const std::vector<const shop::Book*>& books, std::optional<std::uint64_t> next) {
    std::string out = R"({"books":)";
    append_list(out, books);
    out += R"(,"next":)";
    if (next)
        append_number(out, *next);
    else
        out += "null";
    out += '}';
    return out;
}

std::string topics(const std::vector<std::string_view>& topics, bool more) {
    std::string out = R"({"topics":[)";
    for (const std::string_view topic : topics) {
        if (topic != topics.front()) out += ',';
        append_string(out, topic);
    }
    out += R"(],"next":)";
    if (more)
        append_string(out, topics.back());
    else
        out += "null";
    out += '}';
    return out;
}

std::string order(const shop::Order& order) {
    constexpr std::size_t frame_bytes_usual = 128, line_bytes_usual = 96;
    std::string out;
    out.reserve(frame_bytes_usual + order.key.size() + order.lines.size() * line_bytes_usual);
    out += R"({"order":)";
    append_number(out, shop::number(order.number));
    out += R"(,"key":)";
    append_string(out, order.key);
    out += R"(,"at":)";
    append_string(out, base::to_iso8601(order.at));
    out += ',';
    append_lines_and_total(out, order);
    out += '}';
    return out;
}

std::string lines_and_total(const shop::Order& order) {
    std::string out;
    append_lines_and_total(out, order);
    return out;
}

std::string shop_settings(std::string_view name, std::string_view currency, std::string_view locale) {
    std::string out = R"({"name":)";
    append_string(out, name);
    out += R"(,"currency":)";
    append_string(out, currency);
    out += R"(,"decimals":)";
    append_number(out, base::decimals_of(currency));
    out += R"(,"locale":)";
    append_string(out, locale);
    out += '}';
    return out;
}

std::string short_member(const std::vector<shop::Shortage>& shortages) {
    std::string out = R"("short":[)";
    for (std::size_t i = 0; i < shortages.size(); ++i) {
        if (i > 0) out += ',';
        out += R"({"item":)";
        append_number(out, shop::number(shortages[i].item));
        out += R"(,"stock":)";
        append_number(out, shortages[i].stock);
        out += '}';
    }
    out += ']';
    return out;
}

// Reading: Boost.JSON parses the text, then the shape is checked. An unknown member is an error that names
// it, because it is probably misspelt.

namespace {

namespace bj = boost::json;

/// 5, 5.0 and 5e0 are the same number. Nothing when it has a fraction, does not fit, or is no number.
std::optional<std::int64_t> to_integer(const bj::value& value) {
    constexpr double exact_max = 9'007'199'254'740'992.0; // 2^53: from there on a double skips some
    if (value.is_int64()) return value.get_int64();
    if (!value.is_double()) return std::nullopt;
    const double number = value.get_double();
    if (std::trunc(number) != number || std::abs(number) >= exact_max) return std::nullopt;
    return static_cast<std::int64_t>(number);
}

/// Reads one object and keeps the first problem.
class Reader {
public:
    explicit Reader(const bj::object& object) : object_(object) {}

    void only(std::initializer_list<std::string_view> names) {
        for (const auto& member : object_)
            if (std::find(names.begin(), names.end(), std::string_view(member.key())) == names.end())
                fail("there is no member \"" + shortened(member.key()) + "\" here, only " + joined(names));
    }

    std::optional<std::int64_t> integer(std::string_view name) {
        const bj::value* value = object_.if_contains(name);
        if (value == nullptr) return std::nullopt;
        const auto number = to_integer(*value);
        if (!number) fail("\"" + std::string(name) + "\" must be an integer of at most 64 bits");
        return number;
    }

    std::int64_t required_integer(std::string_view name) {
        require(name);
        return integer(name).value_or(0);
    }

    /// In Unicode NFC.
    std::string required_text(std::string_view name) {
        require(name);
        const bj::value* value = object_.if_contains(name);
        if (value == nullptr) return {};
        if (!value->is_string()) {
            fail("\"" + std::string(name) + "\" must be a string");
            return {};
        }
        auto text = base::normalise(std::string_view(value->get_string()));
        if (!text) fail("\"" + std::string(name) + "\" must be valid UTF-8");
        return std::move(text).value_or("");
    }

    void require(std::string_view name) {
        if (!object_.contains(name)) fail("\"" + std::string(name) + "\" is missing");
    }
    void fail(std::string problem) {
        if (problem_.empty()) problem_ = std::move(problem);
    }
    const std::string& problem() const { return problem_; }

private:
    static std::string shortened(std::string_view text) { return std::string(text.substr(0, 40)); }
    static std::string joined(std::initializer_list<std::string_view> names) {
        std::string out;
        for (const std::string_view name : names)
            out.append(out.empty() ? "\"" : ", \"").append(name).append("\"");
        return out;
    }

    const bj::object& object_;
    std::string problem_;
};

/// Memory for a parsed body: a buffer that is enough for most, then the heap. Outlives the values.
class Memory {
public:
    bj::storage_ptr pointer() { return &resource_; }

private:
    std::array<unsigned char, 2'048> buffer_; // NOLINT(cppcoreguidelines-pro-type-member-init)
    bj::monotonic_resource resource_{buffer_.data(), buffer_.size()};
};

/// The body as an object, or the problem.
Parsed<bj::object> parse_object(std::string_view body, Memory& memory) {
    boost::system::error_code error;
    bj::value value = bj::parse(body, error, memory.pointer());
    if (error) return {std::nullopt, "the body is not JSON: " + error.message()};
    if (!value.is_object()) return {std::nullopt, "the body must be a JSON object"};
    return {std::move(value.get_object()), {}};
}

template <typename T>
Parsed<T> finish(const Reader& reader, T value) {
    if (!reader.problem().empty()) return {std::nullopt, reader.problem()};
    return {std::move(value), {}};
}

shop::ItemId item_id(Reader& reader, std::string_view name) {
    const std::int64_t id = reader.required_integer(name);
    if (id < 1) reader.fail("\"" + std::string(name) + "\" must be a positive integer");
    return shop::ItemId{static_cast<std::uint64_t>(id)};
}

Parsed<shop::Line> parse_line(const bj::value& value) {
    if (!value.is_object()) return {std::nullopt, "each of \"lines\" must be an object"};
    Reader reader(value.get_object());
    reader.only({"item", "quantity"});
    shop::Line line;
    line.item = item_id(reader, "item");
    line.quantity = reader.integer("quantity").value_or(1);
    return finish(reader, line);
}

} // namespace

Parsed<OrderRequest> parse_order_request(std::string_view body) {
    Memory memory;
    const auto object = parse_object(body, memory);
    if (!object.value) return {std::nullopt, object.problem};
    Reader reader(*object.value);
    reader.only({"lines", "expected_total"});
    reader.require("lines");
    const auto expected_total = reader.integer("expected_total");
    if (expected_total.value_or(0) < 0) reader.fail("\"expected_total\" must not be negative");
    if (!reader.problem().empty()) return {std::nullopt, reader.problem()};
    const bj::array* array = object.value->at("lines").if_array();
    if (array == nullptr) return {std::nullopt, "\"lines\" must be an array"};

    std::vector<shop::Line> lines;
    lines.reserve(array->size());
    for (const bj::value& element : *array) {
        auto line = parse_line(element);
        if (!line.value) return {std::nullopt, line.problem};
        lines.push_back(*line.value);
    }
    if (const auto problem = shop::problem_with(lines)) return {std::nullopt, *problem};
    return {OrderRequest{std::move(lines), expected_total}, {}};
}

Parsed<BookChange> parse_book_change(std::string_view body, bool with_order) {
    Memory memory;
    const auto object = parse_object(body, memory);
    if (!object.value) return {std::nullopt, object.problem};
    Reader reader(*object.value);
    if (with_order)
        reader.only({"delta", "cost", "order"});
    else
        reader.only({"delta", "cost"});

    BookChange change;
    change.delta = reader.integer("delta");
    change.cost = reader.integer("cost");
    const std::int64_t order = reader.integer("order").value_or(1);
    const std::string bound = std::to_string(shop::amount_max);
    if (change.delta && (*change.delta < -shop::amount_max || *change.delta > shop::amount_max))
        reader.fail("\"delta\" must be from -" + bound + " to " + bound);
    if (change.cost && (*change.cost < 0 || *change.cost > shop::amount_max))
        reader.fail("\"cost\" must be from 0 to " + bound);
    if (order != 0 && order != 1) reader.fail("\"order\" must be 0 or 1");
    if (!change.delta && !change.cost) reader.fail("\"delta\", \"cost\" or both must be given");
    change.order = static_cast<int>(order);
    return finish(reader, change);
}

Parsed<shop::Book> parse_book(std::string_view body) {
    Memory memory;
    const auto object = parse_object(body, memory);
    if (!object.value) return {std::nullopt, object.problem};
    Reader reader(*object.value);
    // Clients may send a book as they received it; its version is ignored.
    reader.only({"id", "title", "topic", "cost", "stock", "version"});

    shop::Book book;
    if (object.value->contains("id")) book.id = item_id(reader, "id");
    book.title = reader.required_text("title");
    book.topic = reader.required_text("topic");
    book.cost = reader.required_integer("cost");
    book.stock = reader.required_integer("stock");
    if (const auto problem = shop::problem_with(book)) reader.fail(*problem);
    return finish(reader, std::move(book));
}

std::optional<std::string> parse_topic(std::string_view text) {
    auto topic = base::normalise(text);
    if (!topic || topic->empty() || topic->size() > base::limits::topic_bytes_max) return std::nullopt;
    return topic;
}

Parsed<std::int64_t> parse_slot(std::string_view body) {
    Memory memory;
    const auto object = parse_object(body, memory);
    if (!object.value) return {std::nullopt, object.problem};
    Reader reader(*object.value);
    reader.only({"slot"});
    const std::int64_t slot = reader.required_integer("slot");
    return finish(reader, slot);
}

std::optional<std::uint64_t> parse_positive(std::string_view text) {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    if (value == 0 || value > shop::item_number_max) return std::nullopt;
    return value;
}

} // namespace bookstore::roles::json
