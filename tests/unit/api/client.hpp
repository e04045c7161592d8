#pragma once
/// \file
/// Requests to a Shop, and their answers. Bodies and expectations are JSON text.
#include <cstdint>
#include <memory>
#include <optional>
#include <source_location>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include <bookstore/platform/http/message.hpp>

namespace bookstore::api {

class Shop;
using Json = boost::json::value;
using boost::json::parse;

/// Replaces each $ in `text` by the next value, written as JSON.
std::string filled_from(std::string_view text, const boost::json::array& values);
template <typename... Values>
std::string filled(std::string_view text, const Values&... values) {
    boost::json::array all;
    (all.emplace_back(values), ...);
    return filled_from(text, all);
}
/// The members of the object `changes` replace those of the object `body`.
std::string merged(std::string_view body, std::string_view changes);
/// `count` copies of `element`, with commas between them.
std::string repeated(std::string_view element, int count);
/// The member `name` of each element of `list`, such as "[3,1]"; null where it is missing.
std::string each(const Json& list, std::string_view name);

/// An object matches if it has the members of `pattern`; a missing member matches null. An array must have
/// the same length, and matching elements.
bool matches(const Json& value, const Json& pattern);

struct Answer {
    std::string request; ///< for messages
    http::Response response;

    /// Ends the test unless the answer has `status`, and its body matches `pattern`.
    Answer expect(int status, std::string_view pattern = {},
                  std::source_location where = std::source_location::current()) const;

    int status() const { return response.status; }
    std::string header(std::string_view name) const;
    // The part of the body at a JSON pointer, such as "/lines/0/cost". They throw if there is none.
    Json json(std::string_view pointer = "") const;
    std::string text(std::string_view pointer) const;
    std::int64_t number(std::string_view pointer) const;
};

/// Empty until the answer has come.
using Pending = std::shared_ptr<std::optional<Answer>>;

/// Sends requests to the cluster's listener of frontend-0, unless it is told otherwise.
class Client {
public:
    explicit Client(Shop& shop) : shop_(&shop) {}

    // Each returns a changed copy.
    Client at(std::string_view process) const;
    Client in_public() const; ///< uses the listener for the public
    Client with(std::string_view header, std::string_view value) const;
    Client key(std::string_view key) const { return with("Idempotency-Key", key); }
    Client new_key() const;
    Client repeating() const; ///< repeats its request after 503

    // Each runs the shop until the answer has come.
    Answer get(std::string_view target) const { return send("GET", target); }
    Answer post(std::string_view target, std::string_view body = {}) const {
        return send("POST", target, body);
    }
    Answer patch(std::string_view target, std::string_view body) const { return send("PATCH", target, body); }
    Answer remove(std::string_view target) const { return send("DELETE", target); }
    Answer send(std::string_view method, std::string_view target, std::string_view body = {}) const;
    /// The elements of the member `list` on all pages of `target`, which has a query.
    Json all(const std::string& target, const std::string& list) const;

    /// For requests that overlap. See Shop::wait().
    Pending begin(std::string_view method, std::string_view target, std::string_view body = {}) const;

private:
    friend class Shop;

    Shop* shop_;
    std::string process_ = "frontend-0";
    std::string header_lines_;
    bool is_public_ = false, repeats_ = false;
};

} // namespace bookstore::api
