#include "unit/api/client.hpp"

#include <algorithm>

#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>

#include "unit/api/shop.hpp"

namespace bookstore::api {

// JSON

std::string filled_from(std::string_view text, const boost::json::array& values) {
    std::string result;
    std::size_t next = 0;
    for (const char c : text)
        result += c == '$' ? boost::json::serialize(values.at(next++)) : std::string(1, c);
    return result;
}

std::string merged(std::string_view body, std::string_view changes) {
    Json result = parse(body);
    const Json members = parse(changes);
    for (const auto& member : members.as_object())
        result.as_object()[member.key()] = member.value();
    return boost::json::serialize(result);
}

std::string repeated(std::string_view element, int count) {
    std::string list;
    for (int i = 0; i < count; ++i)
        list.append(i == 0 ? "" : ",").append(element);
    return list;
}

namespace {

Json member_or_null(const Json& object, std::string_view name) {
    const Json* found = object.as_object().if_contains(name);
    return found != nullptr ? *found : Json();
}

} // namespace

std::string each(const Json& list, std::string_view name) {
    boost::json::array members;
    for (const Json& element : list.as_array())
        members.push_back(member_or_null(element, name));
    return boost::json::serialize(members);
}

bool matches(const Json& value, const Json& pattern) {
    if (value.is_array() && pattern.is_array())
        return std::ranges::equal(value.as_array(), pattern.as_array(), matches);
    if (!value.is_object() || !pattern.is_object()) return value == pattern;
    return std::ranges::all_of(pattern.as_object(), [&](const auto& member) {
        return matches(member_or_null(value, member.key()), member.value());
    });
}

// Answer

Answer Answer::expect(int status, std::string_view pattern, std::source_location where) const {
    INFO(where.file_name() << ":" << where.line() << ": " << request);
    INFO("answer:   " << response.status << " " << response.body.substr(0, 4'000));
    INFO("expected: " << status << " " << pattern.substr(0, 4'000));
    REQUIRE(response.status == status);
    if (!pattern.empty()) REQUIRE(matches(json(), parse(pattern)));
    return *this;
}

std::string Answer::header(std::string_view name) const {
    return std::string(response.header(name).value_or(""));
}

Json Answer::json(std::string_view pointer) const {
    boost::system::error_code error;
    const Json body = parse(response.body, error);
    if (const Json* found = error ? nullptr : body.find_pointer(pointer, error)) return *found;
    throw std::runtime_error(request + ": no JSON at \"" + std::string(pointer) + "\" in " + response.body);
}

std::string Answer::text(std::string_view pointer) const {
    const Json value = json(pointer);
    return value.is_string() ? std::string(value.as_string()) : boost::json::serialize(value);
}

std::int64_t Answer::number(std::string_view pointer) const {
    return json(pointer).as_int64();
}

// Client

Client Client::at(std::string_view process) const {
    Client changed = *this;
    changed.process_ = process;
    return changed;
}

Client Client::in_public() const {
    Client changed = *this;
    changed.is_public_ = true;
    return changed;
}

Client Client::with(std::string_view header, std::string_view value) const {
    Client changed = *this;
    changed.header_lines_.append(header).append(": ").append(value).append("\r\n");
    return changed;
}

Client Client::new_key() const {
    return key("a-key-that-is-long-enough-" + std::to_string(++shop_->keys_));
}

Client Client::repeating() const {
    Client changed = *this;
    changed.repeats_ = true;
    return changed;
}

Answer Client::send(std::string_view method, std::string_view target, std::string_view body) const {
    return shop_->wait(begin(method, target, body));
}

Json Client::all(const std::string& target, const std::string& list) const {
    boost::json::array elements;
    for (std::string after = "0"; after != "null";) {
        const Answer page = get(target + "&after=" + after).expect(200);
        const Json found = page.json("/" + list);
        for (const Json& element : found.as_array())
            elements.push_back(element);
        if (page.text("/next") == after) break; // the journal has no last page
        after = page.text("/next");
    }
    return elements;
}

Pending Client::begin(std::string_view method, std::string_view target, std::string_view body) const {
    std::string bytes(method);
    bytes.append(" ").append(target).append(" HTTP/1.1\r\nHost: shop\r\n").append(header_lines_);
    if (!body.empty())
        bytes += "Content-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n";
    auto pending = std::make_shared<std::optional<Answer>>();
    shop_->deliver(*this, bytes.append("\r\n").append(body), pending);
    return pending;
}

} // namespace bookstore::api
