#pragma once
/// \file
/// From bytes to messages, with Beast's parser.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/http/message.hpp>

namespace bookstore::http {

struct ParserLimits {
    std::size_t header_bytes_max;
    std::size_t body_bytes_max;
};

enum class ParseState { need_more, done, failed };

/// One request after the other. Bytes may come in any pieces. A header must lie in one piece: offer what was
/// not consumed again, with more behind it.
class RequestParser {
public:
    /// Called after the header of a request whose body is longer than ParserLimits::body_bytes_max, or is
    /// chunked and has no `length`. Returns the limit for this body, 0 for the usual one, or nothing to
    /// refuse the body.
    using BodyLimit =
        std::function<std::optional<std::size_t>(Request& head, std::optional<std::uint64_t> length)>;

    explicit RequestParser(ParserLimits limits, BodyLimit body_limit = {});
    ~RequestParser();

    /// Forgets everything and begins a message.
    void start();
    /// Consumes from the front of `in`. After need_more, call it again only with more bytes.
    ParseState feed(std::string_view& in);

    /// Always the same object: whole after `done`, and until start(). The next request reuses its memory.
    Request& request();
    Request take() { return std::move(request()); }

    bool header_done() const;
    bool keep_alive() const; ///< as the version and `Connection` say
    bool is_upgrade() const; ///< `Connection: upgrade` on HTTP/1.1
    bool is_http_1_0() const;
    bool is_head() const; ///< also after `failed`
    bool expects_continue() const;

    /// After `failed`: the status to answer with, and the reason.
    int failure_status() const;
    std::string_view failure_detail() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// One response. Interim responses (1xx but 101) are skipped.
class ResponseParser {
public:
    /// `to_head`: a response to HEAD, which has no body whatever its header says.
    ResponseParser(ParserLimits limits, bool to_head);
    ~ResponseParser();

    ParseState feed(std::string_view& in);
    /// The connection ended. True when that completes the message.
    bool end_of_stream();

    /// After `failed`: protocol_error, or too_large over a limit.
    boost::system::error_code failure() const;
    bool keep_alive() const;
    Response take();

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// Sets `request.path` and `request.query`, given the verb, from a target in origin form, absolute form, or
/// "*" for OPTIONS (RFC 9112, section 3.2). False for any other target, and for a path with a bad percent
/// sequence or an encoded NUL. A query with one of these gives no parameters; the route decides about it.
bool parse_target(std::string_view target, Request& request);
bool has_malformed_query(const Request& request);

/// Whether a cached response may answer `request`: a GET that has only the fields that browsers, tools and
/// proxies always send, and so no credential, condition or body.
bool is_cacheable(const Request& request);

/// Appends `text` decoded to `out`. False on a bad sequence or a NUL.
bool percent_decode(std::string_view text, bool plus_is_space, std::string& out);

} // namespace bookstore::http
