#include "platform/http/parser.hpp"

#include <algorithm>
#include <array>
#include <span>

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/version.hpp>

#include "platform/http/wire.hpp"

namespace bookstore::http {

// Targets

namespace {

/// "http://host:port/path" → "/path"; any other form stays.
std::string_view without_authority(std::string_view target) {
    for (const std::string_view scheme : {"http://", "https://"}) {
        if (!iequals(target.substr(0, scheme.size()), scheme)) continue;
        const auto slash = target.find_first_of("/?", scheme.size());
        if (slash == std::string_view::npos) return "/";
        return target.substr(slash);
    }
    return target;
}

/// The pair number `at` of a list that is being refilled: emptied, with its memory.
std::pair<std::string, std::string>& reuse(std::vector<std::pair<std::string, std::string>>& list,
                                           std::size_t at) {
    if (at == list.size()) return list.emplace_back();
    list[at].first.clear();
    list[at].second.clear();
    return list[at];
}

bool parse_query(std::string_view text, Request& request) {
    std::size_t count = 0;
    while (!text.empty()) {
        const auto pair = text.substr(0, text.find('&'));
        text.remove_prefix(std::min(text.size(), pair.size() + 1));
        if (pair.empty()) continue;
        const auto name = pair.substr(0, pair.find('='));
        const auto value = pair.substr(std::min(pair.size(), name.size() + 1));
        auto& decoded = reuse(request.query, count++);
        if (!percent_decode(name, true, decoded.first) || !percent_decode(value, true, decoded.second))
            return false;
    }
    request.query.resize(count);
    return true;
}

/// An encoded slash stays encoded: it separates no segments (RFC 3986, section 2.2).
bool decode_path(std::string_view path, std::string& out) {
    for (;;) {
        const auto slash = std::min(path.find("%2F"), path.find("%2f"));
        if (!percent_decode(path.substr(0, slash), false, out)) return false;
        if (slash == std::string_view::npos) return true;
        out += "%2F";
        path.remove_prefix(slash + 3);
    }
}

} // namespace

bool percent_decode(std::string_view text, bool plus_is_space, std::string& out) {
    const auto has = [text](char c) { return text.find(c) != std::string_view::npos; };
    if (!has('%') && !has('+') && !has('\0')) {
        out.append(text);
        return true;
    }
    const auto encoded = boost::urls::make_pct_string_view(text);
    if (!encoded || has('\0') || text.find("%00") != std::string_view::npos) return false;
    boost::urls::encoding_opts options;
    options.space_as_plus = plus_is_space;
    encoded->decode(options, boost::urls::string_token::append_to(out));
    return true;
}

// Boost.URL's parsers follow RFC 3986, and refuse what browsers send in queries: | [ ] { } ^ and more.
bool parse_target(std::string_view target, Request& request) {
    request.path.clear();
    if (target == "*" && request.verb == Verb::options) {
        request.path = "*";
        request.query.clear();
        return true;
    }
    target = without_authority(target);
    if (target.empty() || target.find('#') != std::string_view::npos) return false;
    const auto path = target.substr(0, target.find('?'));
    if (path.empty()) {
        request.path = "/"; // "http://host?query"
    } else if (path.front() != '/' || !decode_path(path, request.path)) {
        return false;
    }
    if (!parse_query(target.substr(std::min(target.size(), path.size() + 1)), request)) request.query.clear();
    return true;
}

bool has_malformed_query(const Request& request) {
    const auto query = request.target.find('?');
    if (!request.query.empty() || query == std::string::npos) return false;
    std::string decoded;
    return !percent_decode(std::string_view(request.target).substr(query), false, decoded);
}

bool is_cacheable(const Request& request) {
    // Cookie counts only beside Authorization.
    static constexpr auto harmless = std::to_array<std::string_view>({
        "Host",
        "Accept",
        "Accept-Encoding",
        "Accept-Language",
        "Cache-Control",
        "Connection",
        "Cookie",
        "DNT",
        "Forwarded",
        "Origin",
        "Pragma",
        "Priority",
        "Referer",
        "Sec-CH-UA",
        "Sec-CH-UA-Mobile",
        "Sec-CH-UA-Platform",
        "Sec-Fetch-Dest",
        "Sec-Fetch-Mode",
        "Sec-Fetch-Site",
        "Sec-Fetch-User",
        "Upgrade-Insecure-Requests",
        "User-Agent",
        "Via",
        "X-Forwarded-For",
        "X-Forwarded-Host",
        "X-Forwarded-Port",
        "X-Forwarded-Proto",
        "X-Real-IP",
        "X-Varnish",
    });
    const auto is_harmless = [](const auto& header) {
        return std::ranges::any_of(harmless,
                                   [&](std::string_view name) { return iequals(name, header.first); });
    };
    return request.verb == Verb::get && request.target.starts_with('/') &&
           std::ranges::all_of(request.headers, is_harmless);
}

// Beast's parser, with the checks that a public server needs on top of it

namespace {

namespace beast = boost::beast::http;
using boost::system::error_code;

/// Collects the header and the body. Refuses messages whose end two parsers could see in different places
/// (RFC 9112, section 6.3): repeated framing fields, any coding but "chunked", both framings at once.
template <bool is_request>
class MessageParser : public beast::basic_parser<is_request> {
public:
    using beast_view = boost::beast::string_view;

    /// Fills `headers` and `body`, which outlive the parser, and reuses their memory.
    MessageParser(ParserLimits limits, Headers& headers, std::string& body)
        : headers_(headers), body_(body), header_bytes_max_(limits.header_bytes_max) {
        body_.clear();
        this->header_limit(static_cast<std::uint32_t>(limits.header_bytes_max));
        this->body_limit(limits.body_bytes_max);
        this->eager(true);
    }

    /// Consumes from the front of `in`.
    ParseState feed(std::string_view& in, error_code& ec) {
        ec = {};
        // Before 1.87, Beast asserts that a final chunk is not looked at again with less than its smallest
        // size. Later versions consume its first line, so only the last CRLF may be left.
        constexpr std::size_t final_chunk_bytes = BOOST_VERSION < 108700 ? 5 : 1;
        if (in.empty() || (this->is_header_done() && this->chunked() && in.size() < final_chunk_bytes))
            return ParseState::need_more;
        in.remove_prefix(this->put(boost::asio::buffer(in), ec));
        drop_former_headers();
        if (ec && ec != beast::error::need_more) return ParseState::failed;
        return this->is_done() ? ParseState::done : ParseState::need_more;
    }

protected:
    void drop_former_headers() { headers_.resize(header_count_); }
#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(beast::field, beast_view, beast_view, error_code&) override {}
#endif
    void on_field_impl(beast::field field, beast_view name, beast_view value, error_code& ec) override {
        if (this->is_header_done()) return;                     // trailer fields are not used
        count_header_bytes(name.size() + value.size() + 3, ec); // ":" and the line's end
        if (field == beast::field::content_length) {
            const bool is_list = value.find(',') != beast_view::npos;
            if (std::exchange(has_length_, true) || is_list) ec = beast::error::multiple_content_length;
        }
        if (field == beast::field::transfer_encoding) {
            if (std::exchange(has_coding_, true) || !boost::beast::iequals(value, "chunked") || version_1_0)
                ec = beast::error::bad_transfer_encoding;
        }
        if (has_length_ && has_coding_) ec = beast::error::bad_transfer_encoding;
        if (!ec) add_header({name.data(), name.size()}, {value.data(), value.size()});
    }
    void on_body_init_impl(const boost::optional<std::uint64_t>& length, error_code&) override {
        constexpr std::uint64_t reserved_max = 1u << 20; // a length is a promise only
        if (length) body_.reserve(static_cast<std::size_t>(std::min(*length, reserved_max)));
    }
    std::size_t on_body_impl(beast_view piece, error_code&) override {
        body_.append(piece.data(), piece.size());
        return piece.size();
    }
    std::size_t on_chunk_body_impl(std::uint64_t, beast_view piece, error_code&) override {
        body_.append(piece.data(), piece.size());
        return piece.size();
    }
    void on_chunk_header_impl(std::uint64_t, beast_view, error_code&) override {}
    void on_finish_impl(error_code&) override {}

    /// Beast applies its limit to each piece that is offered; a header may come in many.
    void count_header_bytes(std::size_t bytes, error_code& ec) {
        header_bytes_ += bytes;
        if (header_bytes_ > header_bytes_max_) ec = beast::error::header_limit;
    }

    bool version_1_0 = false;

private:
    /// Several lines of a list are one, joined by ", " (RFC 9110, section 5.3). Two keys are joined, too, and
    /// refused, because a key has no space.
    void add_header(std::string_view name, std::string_view value) {
        constexpr auto joined =
            std::to_array<std::string_view>({"If-Match", "If-None-Match", "Idempotency-Key"});
        const auto is = [name](std::string_view other) { return iequals(other, name); };
        if (std::ranges::any_of(joined, is)) {
            const auto filled = std::span(headers_).first(header_count_);
            const auto first = std::ranges::find_if(filled, is, &Headers::value_type::first);
            if (first != filled.end()) {
                first->second.append(", ").append(value);
                return;
            }
        }
        auto& added = reuse(headers_, header_count_++);
        added.first.append(name);
        added.second.append(value);
    }

    Headers& headers_;
    std::string& body_;
    std::size_t header_count_ = 0;
    std::size_t header_bytes_max_;
    std::size_t header_bytes_ = 0;
    bool has_length_ = false;
    bool has_coding_ = false;
};

class RequestMessage final : public MessageParser<true> {
public:
    /// `own_limit` and `filled` outlive the message.
    RequestMessage(ParserLimits limits, const RequestParser::BodyLimit& own_limit, Request& filled)
        : MessageParser(limits, filled.headers, filled.body),
          request(filled),
          body_bytes_max_(limits.body_bytes_max),
          own_limit_(own_limit) {
        body_limit(boost::none); // until limit_body()
        request.captures.clear();
        request.client.clear();
        request.person.reset();
        request.is_public = false;
        request.route = {};
    }

    Request& request;
    int hosts = 0;
    bool expects_continue = false;
    bool is_1_0() const { return version_1_0; }

private:
    void on_request_impl(beast::verb, beast_view method, beast_view target, int version,
                         error_code& ec) override {
        version_1_0 = version == 10;
        request.verb = parse_verb({method.data(), method.size()});
        request.target.assign(target.data(), target.size());
        if (!http::parse_target(request.target, request)) ec = beast::error::bad_target;
        request.headers.reserve(8);
        count_header_bytes(method.size() + target.size() + sizeof "  HTTP/1.1\r\n" - 1, ec);
    }
    void on_response_impl(int, beast_view, int, error_code&) override {}
    void on_field_impl(beast::field field, beast_view name, beast_view value, error_code& ec) override {
        MessageParser::on_field_impl(field, name, value, ec);
        if (is_header_done()) return;
        if (field == beast::field::host) ++hosts;
        if (field == beast::field::expect)
            expects_continue = iequals({value.data(), value.size()}, "100-continue");
    }
    void on_header_impl(error_code& ec) override {
        // RFC 9112, section 3.2: exactly one Host in HTTP/1.1.
        if (hosts > 1 || (hosts == 0 && !version_1_0)) ec = beast::error::bad_field;
        if (!ec && !limit_body()) ec = beast::error::body_limit;
    }
    /// False when the body is refused.
    bool limit_body() {
        const std::uint64_t length = content_length().value_or(0);
        if (own_limit_ && (chunked() || length > body_bytes_max_)) {
            drop_former_headers();
            const auto limit = own_limit_(request, chunked() ? std::nullopt : std::optional(length));
            if (!limit) return false;
            body_bytes_max_ = std::max(body_bytes_max_, *limit);
            if (length <= *limit) request.body.reserve(static_cast<std::size_t>(length));
        }
        body_limit(body_bytes_max_);
        return length <= body_bytes_max_;
    }

    std::size_t body_bytes_max_;
    const RequestParser::BodyLimit& own_limit_;
};

class ResponseMessage final : public MessageParser<false> {
public:
    using MessageParser::MessageParser;

    int status = 0;

private:
    void on_request_impl(beast::verb, beast_view, beast_view, int, error_code&) override {}
    void on_response_impl(int code, beast_view, int version, error_code&) override {
        version_1_0 = version == 10;
        status = code;
    }
    void on_header_impl(error_code&) override {}
};

} // namespace

struct RequestParser::Impl {
    ParserLimits limits;
    BodyLimit body_limit;
    Request request;
    std::optional<RequestMessage> message;
    error_code failure;
    bool consumed = false; ///< a part of this request
    bool is_head = false;
};

RequestParser::RequestParser(ParserLimits limits, BodyLimit body_limit) : impl_(std::make_unique<Impl>()) {
    impl_->limits = limits;
    impl_->body_limit = std::move(body_limit);
    start();
}
RequestParser::~RequestParser() = default;

void RequestParser::start() {
    for (Headers* list : {&impl_->request.headers, &impl_->request.query}) {
        std::size_t kept_bytes = list->capacity() * sizeof(Headers::value_type);
        for (const auto& [name, value] : *list)
            kept_bytes += name.capacity() + value.capacity();
        if (kept_bytes > impl_->limits.header_bytes_max) *list = Headers();
    }
    impl_->message.emplace(impl_->limits, impl_->body_limit, impl_->request);
    impl_->consumed = impl_->is_head = false;
}

ParseState RequestParser::feed(std::string_view& in) {
    if (!impl_->consumed) impl_->is_head = http::is_head(in);
    const std::size_t offered = in.size();
    const auto state = impl_->message->feed(in, impl_->failure);
    impl_->consumed = impl_->consumed || in.size() < offered;
    return state;
}

Request& RequestParser::request() {
    return impl_->request;
}

bool RequestParser::header_done() const {
    return impl_->message->is_header_done();
}
bool RequestParser::keep_alive() const {
    return impl_->message->keep_alive();
}
bool RequestParser::is_upgrade() const {
    return impl_->message->upgrade();
}
bool RequestParser::is_http_1_0() const {
    return impl_->message->is_1_0();
}
bool RequestParser::is_head() const {
    return impl_->is_head;
}
bool RequestParser::expects_continue() const {
    return impl_->message->expects_continue && !impl_->message->is_1_0();
}

int RequestParser::failure_status() const {
    if (impl_->failure == beast::error::header_limit) return 431;
    if (impl_->failure == beast::error::body_limit) return 413;
    return 400;
}

std::string_view RequestParser::failure_detail() const {
    if (impl_->failure == beast::error::header_limit)
        return "The request's header is longer than this server allows.";
    if (impl_->failure == beast::error::body_limit)
        return "The request's body is longer than this server allows.";
    if (impl_->failure == beast::error::bad_target)
        return "The request target is not a path, or holds a bad percent sequence.";
    return "This is not a well-formed HTTP/1.1 request.";
}

struct ResponseParser::Impl {
    ParserLimits limits;
    bool to_head;
    std::optional<ResponseMessage> message;
    error_code failure;
    bool started = false;
    Response response = {};

    void start() {
        message.emplace(limits, response.headers, response.body);
        message->skip(to_head);
        started = false;
    }
};

ResponseParser::ResponseParser(ParserLimits limits, bool to_head)
    : impl_(std::make_unique<Impl>(Impl{limits, to_head, {}, {}})) {
    impl_->start();
}
ResponseParser::~ResponseParser() = default;

ParseState ResponseParser::feed(std::string_view& in) {
    for (;;) {
        impl_->started = impl_->started || !in.empty();
        const auto state = impl_->message->feed(in, impl_->failure);
        const int status = impl_->message->status;
        if (state != ParseState::done || status >= 200 || status == 101) return state;
        impl_->start();
    }
}

bool ResponseParser::end_of_stream() {
    if (!impl_->started) return false;
    impl_->message->put_eof(impl_->failure);
    return !impl_->failure;
}

error_code ResponseParser::failure() const {
    const bool too_large =
        impl_->failure == beast::error::header_limit || impl_->failure == beast::error::body_limit;
    return too_large ? base::Errc::too_large : base::Errc::protocol_error;
}

bool ResponseParser::keep_alive() const {
    return impl_->message->keep_alive();
}

Response ResponseParser::take() {
    Response response = std::move(impl_->response);
    response.status = impl_->message->status;
    response.content_type = std::string(find_header(response.headers, "Content-Type").value_or(""));
    return response;
}

} // namespace bookstore::http
