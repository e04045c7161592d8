#include "roles/frontend/books/book_data.hpp"

#include <algorithm>

#include <boost/json/parse.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/shop/images.hpp>

#include "services/papers/markdown.hpp"
#include "shop/files/cells.hpp"

namespace bookstore::roles::frontend {
namespace {

/// Null if there is none.
const boost::json::value& source_member(const boost::json::value& record, const char* name) {
    static const boost::json::value none;
    const boost::json::value* found = record.is_object() ? record.get_object().if_contains(name) : nullptr;
    return found != nullptr ? *found : none;
}

/// A text, {"value": text}, or the first of a list of those.
std::string source_text(const boost::json::value& given) {
    const auto& one = given.is_array() && !given.get_array().empty() ? given.get_array().front() : given;
    const auto& text = one.is_object() ? source_member(one, "value") : one;
    return text.is_string() ? std::string(text.get_string()) : "";
}

/// Cuts `text` to the length of the book's member, and turns control characters into blanks.
template <std::string shop::Book::* Member>
std::string fitted_to_book(const std::string& text) {
    record::Rules rules;
    record::for_each_field<shop::Book>([&]<typename F>(F) {
        if constexpr (std::is_same_v<typename F::Type, std::string>)
            if (F::member == Member) rules = F::rules;
    });
    const std::string whole = base::normalise(text).value_or("");
    std::string fitted;
    for (std::string_view rest = whole; !rest.empty();) {
        const std::string_view before = rest;
        const auto c = base::take_code_point(rest);
        if (!c || std::cmp_greater(whole.size() - rest.size(), rules.max)) break;
        if ((*c >= 0x20 && *c < 0x7f) || *c >= 0xa0 || (rules.lines && *c == '\n'))
            fitted += before.substr(0, before.size() - rest.size());
        else if (*c != '\r')
            fitted += ' ';
    }
    return std::string(shop::files::trimmed(fitted));
}

/// Takes a key, {"key": key} and {"author": either}. Empty unless it is `prefix` with letters and digits.
std::string source_key(const boost::json::value& given, std::string_view prefix) {
    constexpr std::size_t bytes_max = 40;
    const auto& link = source_member(given, "author").is_null() ? given : source_member(given, "author");
    const std::string key = source_text(link.is_object() ? source_member(link, "key") : link);
    const auto is_plain = [](char c) { return shop::files::is_digit(c) || shop::files::is_ascii_letter(c); };
    const bool is_key = key.starts_with(prefix) && key.size() > prefix.size() && key.size() <= bytes_max &&
                        std::ranges::all_of(key.substr(prefix.size()), is_plain);
    return is_key ? key : "";
}

/// Cleans the name of a publisher or an author. Empty for placeholders such as "[s.n.]" or "unknown".
std::string source_name(const std::string& text) {
    std::string name = fitted_to_book<&shop::Book::publisher>(text), letters = base::lower_ascii(name);
    std::erase_if(letters,
                  [](char c) { return std::string_view("?[].- ").find(c) != std::string_view::npos; });
    const bool is_unknown =
        letters.empty() || letters == "unknown" || letters == "sn" || letters == "publishernotidentified";
    return is_unknown ? "" : name;
}

} // namespace

std::optional<SourceRecord> read_source_record(std::string_view json) {
    boost::system::error_code invalid;
    const boost::json::value given = boost::json::parse(json, invalid);
    if (invalid || !given.is_object()) return std::nullopt;
    const auto text = [&](const char* name) { return source_text(source_member(given, name)); };
    const auto each = [&](const char* name) {
        return source_member(given, name).is_array() ? source_member(given, name).get_array()
                                                     : boost::json::array();
    };
    SourceRecord found;
    found.book.title =
        fitted_to_book<&shop::Book::title>(shop::files::join({text("title"), text("subtitle")}, ": "));
    found.book.publisher = source_name(text("publishers"));
    found.book.published = shop::files::parse_date_cell(shop::files::trimmed(text("publish_date"))).date;
    if (found.book.published.starts_with("1900")) found.book.published.clear(); // stands for an unknown date
    const std::string markdown = fitted_to_book<&shop::Book::description>(text("description"));
    found.book.description =
        fitted_to_book<&shop::Book::description>(papers::plain_text_of(markdown, std::nullopt));
    found.name = source_name(text("name"));
    for (const char* kind : {"/authors/", "/works/", "/books/"})
        if (found.merged_into.empty()) found.merged_into = source_key(source_member(given, "location"), kind);
    for (const boost::json::value& author : each("authors"))
        if (std::string key = source_key(author, "/authors/"); !key.empty())
            found.author_keys.push_back(std::move(key));
    for (const char* name : {"isbn_13", "isbn_10"})
        for (const boost::json::value& code : each(name))
            if (auto isbn = shop::parse_isbn(source_text(code))) found.isbns.push_back(std::move(*isbn));
    for (const boost::json::value& work : each("works"))
        if (found.work_key.empty()) found.work_key = source_key(work, "/works/");
    for (const boost::json::value& cover : each("covers")) // -1 and null stand for removed ones
        if (found.cover_id == 0 && cover.is_int64())
            found.cover_id = std::max<std::int64_t>(cover.get_int64(), 0);
    return found;
}

bool is_real_cover(std::string_view file) {
    constexpr std::size_t width_min = 10, png_width_at = 18, dot_bytes_max = 100;
    const auto two_bytes = [&](std::size_t at) {
        std::size_t number = 0;
        for (const char byte : file.substr(std::min(at, file.size()), 2))
            number = number * 256 + static_cast<unsigned char>(byte);
        return number;
    };
    const std::string_view type = shop::image_type(file);
    if (type == "image/png") return two_bytes(png_width_at) >= width_min;
    // The segments of a JPEG file have a marker and a length. That of the frame has the width.
    for (std::size_t at = 2; type == "image/jpeg" && two_bytes(at) > 0xff00; at += 2 + two_bytes(at + 2))
        if (two_bytes(at) >= 0xffc0 && two_bytes(at) <= 0xffc2) return two_bytes(at + 7) >= width_min;
    return !type.empty() && file.size() > dot_bytes_max;
}

RedirectRule redirect_rule(std::string_view first, std::string_view from, std::string_view to) {
    if (!to.starts_with("https://") && !(to.starts_with("http://") && from.starts_with("http://")))
        return RedirectRule::refused;
    const std::string server = std::string(first.substr(0, first.find('/', first.find("//") + 2))) + "/";
    return base::lower_ascii(to).starts_with(base::lower_ascii(server)) ? RedirectRule::same_server
                                                                        : RedirectRule::public_only;
}

} // namespace bookstore::roles::frontend
