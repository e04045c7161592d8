#include <bookstore/platform/http/router.hpp>

#include <algorithm>
#include <array>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <openssl/crypto.h>

#include "platform/http/parser.hpp"
#include "platform/http/token_guard.hpp"
#include "platform/http/wire.hpp"
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/http/problem.hpp>

namespace bookstore::http {

// Responders and handlers

namespace {

/// Passes a response to a function. Deletes itself after that.
class FunctionWriter final : public ResponseWriter {
public:
    FunctionWriter(boost::asio::any_io_executor executor, std::function<void(Response)> done)
        : executor_(std::move(executor)), done_(std::move(done)) {}

    void write(Response response) override {
        const std::unique_ptr<FunctionWriter> self(this);
        done_(std::move(response));
    }
    void abandon() override { delete this; }
    boost::asio::any_io_executor executor() override { return executor_; }

private:
    boost::asio::any_io_executor executor_;
    std::function<void(Response)> done_;
};

/// Passes an edited response on. Deletes itself after that.
class EditingWriter final : public ResponseWriter {
public:
    EditingWriter(Responder inner, std::function<void(Response&)> edit)
        : inner_(std::move(inner)), edit_(std::move(edit)) {}

    void write(Response response) override {
        const std::unique_ptr<EditingWriter> self(this);
        edit_(response);
        std::move(inner_).send(std::move(response));
    }
    void abandon() override { delete this; }
    boost::asio::any_io_executor executor() override { return inner_.executor(); }
    bool park(base::TimePoint deadline, const std::function<void()>& on_close) override {
        return inner_.park(deadline, on_close);
    }
    void prolong(base::Duration more) override { inner_.prolong(more); }

private:
    Responder inner_;
    std::function<void(Response&)> edit_;
};

Response failed(std::string_view method, std::string_view path, std::string_view reason) {
    base::log::error("handler failed", {{"method", method}, {"path", path}, {"reason", reason}});
    return problem(500, "The request failed; this server's log has the reason.");
}

/// Sends the response of `handler`, or 500 when it throws.
boost::asio::awaitable<void> run(const Handler::Coroutine& handler, Request request, Responder responder) {
    const std::string_view method = to_string(request.verb);
    const std::string_view path = request.route;
    std::optional<std::string> fault;
    Response response;
    try {
        response = co_await handler(std::move(request));
    } catch (const std::exception& e) {
        fault = e.what();
    } catch (...) {
        fault = "unknown exception";
    }
    if (fault) response = failed(method, path, *fault);
    std::move(responder).send(std::move(response));
}

} // namespace

Responder::Responder(boost::asio::any_io_executor executor, std::function<void(Response)> done)
    : writer_(new FunctionWriter(std::move(executor), std::move(done))) {}

Responder Responder::edited_by(std::function<void(Response&)> edit) && {
    return Responder(*new EditingWriter(std::move(*this), std::move(edit)));
}

Handler::Callback Handler::adapt(Function function) {
    return [function = std::move(function)](Request& request, Responder responder) {
        const std::string_view method = to_string(request.verb);
        const std::string_view path = request.route;
        Response response;
        try {
            response = function(std::move(request));
        } catch (const std::exception& e) {
            response = failed(method, path, e.what());
        }
        std::move(responder).send(std::move(response));
    };
}

Handler::Callback Handler::adapt(Coroutine coroutine) {
    return [coroutine = std::move(coroutine)](Request& request, Responder responder) {
        const auto executor = responder.executor();
        boost::asio::co_spawn(executor, run(coroutine, std::move(request), std::move(responder)),
                              boost::asio::detached);
    };
}

// Credentials

bool same_secret(std::string_view a, std::string_view b) {
    return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::optional<std::string_view> bearer(const Headers& headers) {
    constexpr std::string_view scheme = "Bearer ";
    const auto value = find_header(headers, "Authorization");
    if (!value || !iequals(value->substr(0, scheme.size()), scheme)) return std::nullopt;
    return value->substr(scheme.size());
}

std::optional<std::string> administrator(const Credentials& credentials, const Headers& headers) {
    if (credentials.administrators.empty()) return "anybody";
    const auto token = bearer(headers);
    if (!token) return std::nullopt;
    std::optional<std::string> name;
    // Compares with all of them, so that the time does not tell which one matches.
    for (const Administrator& known : credentials.administrators)
        if (same_secret(*token, known.token)) name = known.name;
    return name;
}

std::optional<std::string> administrator(const Credentials& credentials, const Request& request) {
    if (request.person) return request.person->name;
    return administrator(credentials, request.headers);
}

bool is_owner(const Credentials& credentials, const Request& request) {
    return request.person ? request.person->is_owner
                          : administrator(credentials, request.headers).has_value();
}

Response owners_only() {
    return problem(403, "Only an owner of the shop may do this.");
}

Response credential_missing() {
    return problem(401, "This request needs a credential: send the header Authorization: Bearer TOKEN.")
        .with("WWW-Authenticate", "Bearer");
}

Response credential_wrong() {
    return problem(403, "The token in Authorization does not give access to this resource.");
}

// Routes

Response unknown_path(const Request& request) {
    return problem(404, "There is nothing at " + request.path + ".");
}

namespace {

/// Turns the names behind the '?' of the pattern into parameters.
void take_listed_parameters(Route& route) {
    for (auto at = route.pattern.find_last_of("?&"); at != std::string::npos;
         at = route.pattern.find_last_of("?&")) {
        route.parameters.insert(route.parameters.begin(), {route.pattern.substr(at + 1)});
        route.pattern.resize(at);
    }
}

std::string_view take_segment(std::string_view& path) {
    const auto segment = path.substr(0, path.find('/', 1));
    path.remove_prefix(segment.size());
    return segment;
}

/// Whether `path` matches the pattern. Appends the values of its {name}s to `captures` unless that is null.
bool matches(std::string_view pattern, std::string_view path, std::vector<std::string>* captures) {
    while (!pattern.empty() && !path.empty()) {
        const auto wanted = take_segment(pattern);
        const auto given = take_segment(path);
        if (!wanted.starts_with("/{")) {
            if (wanted != given) return false;
        } else if (given.size() < 2) {
            return false;
        } else if (captures != nullptr) {
            captures->emplace_back(given.substr(1));
        }
    }
    return pattern.empty() && path.empty();
}

bool serves(const Route& route, Verb verb) {
    return route.verb == verb || (verb == Verb::head && route.verb == Verb::get);
}

bool is_in_api(const std::vector<Route>& routes, std::string_view path) {
    return std::ranges::any_of(routes, [path](const Route& route) {
        return route.in_api && path.starts_with(route.pattern.substr(0, route.pattern.find('/', 1) + 1));
    });
}

bool reads_client(const Route& route) {
    return route.limits_clients || route.access == Access::invited;
}

bool is_for_staff(const Route& route) {
    return route.access == Access::administrator || route.access == Access::owner;
}

Response signed_out() {
    return problem(403, "Nobody is signed in with this token; ask an owner for a new link.", "signed-out");
}

bool changes(const Route& route) {
    return route.verb != Verb::get || !route.safe;
}

/// Browsers fetch links ahead of a click that may never come, and say so: in Sec-Purpose by the standard, in
/// the other headers before it.
bool is_prefetch(const Request& request) {
    using std::literals::operator""sv;
    constexpr std::array names{"Sec-Purpose"sv, "Purpose"sv, "X-Purpose"sv, "X-Moz"sv};
    constexpr std::array ahead{"prefetch"sv, "prerender"sv, "preview"sv};
    return std::any_of(request.headers.begin(), request.headers.end(), [&](const auto& header) {
        const auto& [name, value] = header;
        const auto is_name = [&](std::string_view known) { return iequals(name, known); };
        const auto begins_value = [&](std::string_view purpose) {
            return iequals(std::string_view(value).substr(0, purpose.size()), purpose);
        };
        return std::any_of(names.begin(), names.end(), is_name) &&
               std::any_of(ahead.begin(), ahead.end(), begins_value);
    });
}

/// The refusal of a query with other parameters than `allowed`, or with one that is repeated.
std::optional<Response> refuse_parameters(const std::vector<Parameter>& allowed, const Request& request) {
    constexpr std::size_t quoted_bytes_max = 40;
    for (auto given = request.query.begin(); given != request.query.end(); ++given) {
        const auto& name = given->first;
        const auto quoted = '"' + name.substr(0, quoted_bytes_max) + '"';
        if (std::ranges::count(allowed, name, &Parameter::name) == 0) {
            std::string names;
            for (const auto& known : allowed)
                names.append(names.empty() ? "allowed: \"" : ", \"").append(known.name).append("\"");
            if (names.empty()) names = "none is allowed";
            return problem(400, "There is no query parameter " + quoted + " here; " + names + ".");
        }
        const auto same = [&](const auto& other) { return other.first == name; };
        if (std::any_of(request.query.begin(), given, same))
            return problem(400, "The query parameter " + quoted + " is given more than once.");
    }
    return std::nullopt;
}

} // namespace

std::vector<Route> public_routes(std::vector<Route> routes, bool with_staff) {
    std::erase_if(routes, [&](const Route& route) {
        const bool is_office = is_for_staff(route) || route.access == Access::invited;
        return route.access != Access::open && !(with_staff && is_office);
    });
    for (Route& route : routes) {
        if (!with_staff) route.staff = nullptr;
        route.handler = [serve = std::move(route.handler), with_staff](Request& request,
                                                                       Responder responder) {
            if (!with_staff)
                std::erase_if(request.headers,
                              [](const auto& header) { return iequals(header.first, "Authorization"); });
            request.is_public = true;
            serve(request, std::move(responder));
        };
    }
    return routes;
}

Router::Router(std::vector<Route> routes, Credentials credentials)
    : routes_(std::move(routes)), credentials_(std::move(credentials)) {
    for (Route& route : routes_) {
        if (route.staff != nullptr) staff_ = route.staff;
        take_listed_parameters(route);
        std::erase_if(route.parameters, [](const Parameter& parameter) { return parameter.in_path; });
    }
    const auto is_exact = [](const Route& route) { return route.pattern.find('{') == std::string::npos; };
    const auto first = std::stable_partition(routes_.begin(), routes_.end(), is_exact);
    exact_count_ = static_cast<std::size_t>(first - routes_.begin());
    for (std::size_t at = 0; at < routes_.size(); ++at)
        if (routes_[at].for_buyers || reads_client(routes_[at])) marked_.push_back(at);
}

void Router::limit_wrong_tokens(base::Scheduler& scheduler) {
    guard_ = std::make_shared<TokenGuard>(scheduler);
}

const Route* Router::find(Request& request) const {
    for (std::size_t at = 0; at < routes_.size(); ++at) {
        const auto& route = routes_[at];
        if (at < exact_count_) {
            if (route.pattern == request.path && serves(route, request.verb)) return &routes_[at];
        } else if (serves(route, request.verb)) {
            request.captures.clear();
            if (matches(route.pattern, request.path, &request.captures)) return &routes_[at];
        }
    }
    return nullptr;
}

/// The value of Allow for `path`; empty when no route serves it.
std::string Router::allowed(std::string_view path) const {
    std::vector<std::string_view> verbs;
    for (const Route& route : routes_) {
        if (path != "*" && !matches(route.pattern, path, nullptr)) continue;
        verbs.push_back(to_string(route.verb));
        if (serves(route, Verb::head)) verbs.push_back(to_string(Verb::head));
    }
    std::sort(verbs.begin(), verbs.end());
    verbs.erase(std::unique(verbs.begin(), verbs.end()), verbs.end());
    std::string out;
    for (const auto verb : verbs)
        out.append(out.empty() ? "" : ", ").append(verb);
    return out;
}

bool Router::admits(const Route& route, const Request& request) const {
    if (!request.person && staff_token(request)) return false;
    switch (route.access) {
    case Access::open:
    case Access::internal:
    case Access::invited:
        return true;
    case Access::administrator:
        return administrator(credentials_, request).has_value();
    case Access::owner:
        return is_owner(credentials_, request);
    case Access::cluster:
        break;
    }
    const auto token = bearer(request.headers);
    return credentials_.cluster.empty() || (token && same_secret(*token, credentials_.cluster));
}

Response Router::not_admitted(const Route& route, const Request& request) const {
    if (request.person && route.access == Access::owner) return owners_only();
    if (!request.person && staff_token(request)) return signed_out();
    return bearer(request.headers) ? credential_wrong() : credential_missing();
}

bool Router::serves_in_reserve(const Request& request) const {
    const auto end = routes_.begin() + static_cast<std::ptrdiff_t>(exact_count_);
    return std::any_of(routes_.begin(), end, [&](const Route& route) {
        return route.in_reserve && serves(route, request.verb) && route.pattern == request.path;
    });
}

const Route* Router::find_marked(const Request& request) const {
    for (const std::size_t at : marked_)
        if (serves(routes_[at], request.verb) && matches(routes_[at].pattern, request.path, nullptr))
            return &routes_[at];
    return nullptr;
}

bool Router::is_from_buyer(const Request& request) const {
    const Route* route = find_marked(request);
    return route != nullptr && route->for_buyers;
}

bool Router::needs_client(const Request& request) const {
    const Route* route = find_marked(request);
    return route != nullptr && reads_client(*route);
}

std::string_view Router::path_for_log(std::string_view path) const {
    for (const Route& route : routes_)
        if (route.pattern.ends_with("{key}") && matches(route.pattern, path, nullptr)) return route.pattern;
    return path;
}

std::string Router::describe(Request& request) const {
    const Route* route = find(request);
    std::string text = std::string(to_string(request.verb)) + ' ';
    if (route == nullptr) return text + "(no route)";
    if (route->in_reserve || route->access == Access::internal) return "";
    const auto is_number = [](const std::string& value) {
        return value.size() < 20 && value.find_first_not_of("0123456789") == std::string::npos;
    };
    text += std::ranges::all_of(request.captures, is_number) ? path_for_log(request.path) : route->pattern;
    char separator = '?';
    for (const auto& [name, value] : request.query) {
        const auto known = std::ranges::find(route->parameters, name, &Parameter::name);
        if (known != route->parameters.end() && known->type == "integer" && is_number(value))
            text += std::exchange(separator, '&') + name + '=' + value;
    }
    return text;
}

Response Router::not_served(const Request& request) const {
    auto allow = allowed(request.path);
    if (request.path == "*") return {204, "", {{"Allow", std::move(allow)}}, ""};
    if (allow.empty()) return unknown_path(request);
    auto detail = std::string(to_string(request.verb)) + " is not served here; allowed: " + allow + ".";
    return problem(405, detail).with("Allow", std::move(allow));
}

/// The response to a request that must not reach the handler.
std::optional<Response> Router::refuse(const Route& route, const Request& request) const {
    if (!route.any_query && has_malformed_query(request))
        return problem(400, "The query holds a bad percent sequence; write a percent sign as %25.");
    if (!admits(route, request)) return not_admitted(route, request);
    if (route.in_api) {
        if (auto refusal = refuse_parameters(route.parameters, request)) return refusal;
    }
    if (!route.safe && request.verb == Verb::head) return text_response("");
    if (changes(route) && is_prefetch(request))
        return problem(503, "This request changes something, so it is not served as a prefetch.", "not-done");
    return std::nullopt;
}

Router::BodyAllowance Router::allow_body(Request& head) const {
    const Route* found = find(head);
    if (found == nullptr || found->body_bytes_max == 0) return {};
    if (const auto token = staff_token(head)) {
        const auto person = staff_->find_now(*token);
        if (person)
            head.person = *person;
        else if (person.error() != base::Errc::not_found)
            return {found->body_bytes_max, {}, true}; // a stranger's upload, until handle() decides
    }
    if (auto refusal = guard_ ? guard_->check(credentials_, head) : std::nullopt)
        return {0, std::move(refusal)};
    if (!admits(*found, head)) return {0, not_admitted(*found, head)};
    return {found->body_bytes_max, {}, found->access == Access::open};
}

/// The request's token, if only the directory can know it.
std::optional<std::string_view> Router::staff_token(const Request& request) const {
    const auto token = staff_ == nullptr ? std::nullopt : bearer(request.headers);
    if (!token || !token->starts_with(StaffDirectory::token_prefix)) return std::nullopt;
    const bool is_configured =
        same_secret(*token, credentials_.cluster) ||
        (!credentials_.administrators.empty() && administrator(credentials_, request.headers));
    return is_configured ? std::nullopt : token;
}

void Router::handle(Request& request, Responder responder) const {
    request.person.reset(); // the person may have been removed while the body arrived
    const auto token = staff_token(request);
    if (!token) return dispatch(request, std::move(responder));
    std::string copy(*token);
    const auto executor = responder.executor();
    boost::asio::co_spawn(executor, identify(std::move(copy), std::move(request), std::move(responder)),
                          boost::asio::detached);
}

boost::asio::awaitable<void> Router::identify(std::string token, Request request, Responder responder) const {
    auto person = co_await staff_->find(token, request.deadline);
    if (const Route* found = find(request); person && found != nullptr && changes(*found))
        person = co_await staff_->confirm(std::move(token), request.deadline);
    if (person) request.person = *person;
    if (person || person.error() == base::Errc::not_found)
        dispatch(request, std::move(responder));
    else
        std::move(responder).send(
            not_done(problem_from(base::Errc::not_ready,
                                  "This server cannot check the token at the moment; nothing was changed.")));
}

void Router::dispatch(Request& request, Responder responder) const {
    // Before any route: open ones accept tokens, too, and their answers tell whether a token is right.
    if (guard_) {
        if (auto refusal = guard_->check(credentials_, request))
            return std::move(responder).send(std::move(*refusal));
        if (auto cookie = guard_->new_cookie(credentials_, request)) {
            responder = std::move(responder).edited_by([cookie = std::move(*cookie)](Response& response) {
                const bool may_be_cached = response.header("Cache-Control").has_value();
                if (!may_be_cached) response.with("Set-Cookie", cookie);
            });
        }
    }
    const Route* found = find(request);
    if (found == nullptr) {
        Response refusal = not_served(request);
        const auto other = std::ranges::find_if(routes_, &Route::takes_unknown);
        if (refusal.status == 404 && other != routes_.end() && serves(*other, request.verb) &&
            !is_in_api(routes_, request.path))
            return other->handler(request, std::move(responder));
        return std::move(responder).send(std::move(refusal));
    }
    if (auto refusal = refuse(*found, request)) return std::move(responder).send(std::move(*refusal));
    const Route& route = *found;
    request.route = route.pattern;
    if (guard_ && route.access == Access::invited) {
        if (auto refusal = guard_->refuse(request.client, TokenGuard::Limit::of_client))
            return std::move(responder).send(std::move(*refusal));
        responder =
            std::move(responder).edited_by([guard = guard_, client = request.client](Response& response) {
                if (response.status != 403) return;
                if (auto refusal = guard->refuse(client, TokenGuard::Limit::both))
                    response = std::move(*refusal);
                else
                    guard->count_wrong(client);
            });
    }
    if (is_for_staff(route) && changes(route)) {
        const auto log_change = [this, name = administrator(credentials_, request).value_or(""),
                                 method = to_string(request.verb), path = request.path](Response& response) {
            const std::string_view changed = path_for_log(response.header("Location").value_or(path));
            base::log::info("change by an administrator", {{"administrator", name},
                                                           {"method", method},
                                                           {"path", changed},
                                                           {"status", response.status}});
        };
        responder = std::move(responder).edited_by(log_change);
    }
    if (changes(route)) responder.mark_as_change();
    route.handler(request, std::move(responder));
}

} // namespace bookstore::http
