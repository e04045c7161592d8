#pragma once
/// \file
/// The route table and its access control. A role declares its whole API in one table; 404, and 405 with
/// Allow, follow from it.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/http/handler.hpp>
#include <bookstore/platform/http/parameters.hpp>

namespace bookstore::base {
class Scheduler;
}

namespace bookstore::record {
struct Shape;
}

namespace bookstore::http {

class TokenGuard;

/// Bearer tokens (RFC 6750).
struct Administrator {
    std::string name; ///< for logs
    std::string token;

    bool operator==(const Administrator&) const = default;
};

/// Routes whose kind of access has no configured token are open to everybody.
struct Credentials {
    std::string cluster; ///< the token that the processes of the cluster send each other
    std::vector<Administrator> administrators;
};

/// Compares in a time that depends on the lengths only.
bool same_secret(std::string_view a, std::string_view b);
/// HMAC-SHA256 (RFC 2104) as 64 hexadecimal digits.
std::string hmac_hex(const std::string& key, std::string_view message);
/// The token in `Authorization: Bearer TOKEN`.
std::optional<std::string_view> bearer(const Headers& headers);
/// The name of the administrator who sent these headers; "anybody" when no administrator is configured.
std::optional<std::string> administrator(const Credentials& credentials, const Headers& headers);
/// The same, or the name of Request::person. Handlers use this one.
std::optional<std::string> administrator(const Credentials& credentials, const Request& request);
/// Whether an owner or a configured administrator sent the request.
bool is_owner(const Credentials& credentials, const Request& request);

/// The people who have signed in. Unlike Credentials, they change while the process runs. Loop thread only.
class StaffDirectory {
public:
    /// Other tokens are never looked up, so they do not depend on the directory.
    static constexpr std::string_view token_prefix = "staff_";

    /// not_found: nobody holds the token now. Other errors: the directory cannot tell.
    virtual boost::asio::awaitable<base::result<Person>> find(std::string token,
                                                              base::TimePoint deadline) = 0;
    /// The same before a change, for a token that find() knows. The answer must not come from a cache.
    virtual boost::asio::awaitable<base::result<Person>> confirm(std::string token,
                                                                 base::TimePoint deadline) {
        return find(std::move(token), deadline);
    }
    /// find() without waiting. If the directory cannot tell, it prepares for the next call.
    virtual base::result<Person> find_now(std::string_view token) = 0;

protected:
    ~StaffDirectory() = default;
};

Response credential_missing();                 ///< 401
Response credential_wrong();                   ///< 403
Response owners_only();                        ///< 403
Response unknown_path(const Request& request); ///< 404

/// The credential that a route requires.
enum class Access {
    open,          ///< everybody, also on a listener for the public
    internal,      ///< everybody who reaches the cluster's own listener; needs no credential
    administrator, ///< a configured administrator, or any member of the staff
    owner,         ///< a configured administrator, or an owner
    invited,       ///< the handler checks a code, and its 403 counts as a wrong token
    cluster,       ///< the processes of the cluster
};

/// The JSON shapes of a route's request body and answer, for the API description. A shape is null if the
/// route has no such JSON or does not declare it.
struct Documents {
    const record::Shape *body = nullptr, *answer = nullptr;
    int status = 0; ///< of the answer
};

struct Route {
    Verb verb;
    /// "/v1/books/{id}": a {name} matches one non-empty segment. "/v1/books?topic&limit" also adds
    /// parameters. Logs never show the value of a {key}.
    std::string pattern;
    Handler handler;
    Access access = Access::open;
    /// GET changes nothing. Where it does, HEAD gets 200 without calling the handler, because link checkers
    /// send GET after a 405.
    bool safe = true;
    bool in_reserve = false; ///< also served on connections over the limit: health checks of a full server
    /// Raises Limits::body_bytes_max for requests that have the route's credential.
    std::size_t body_bytes_max = 0;
    /// Null: only Credentials count. Outlives the router, whose routes have one directory at most.
    StaffDirectory* staff = nullptr;
    /// In an API, a request with any other query parameter, or with one given twice, gets 400.
    std::vector<Parameter> parameters = {};
    bool any_query = false; ///< even a query that cannot be decoded is ignored
    /// An open route that also gets each GET outside an API whose path no route has.
    bool takes_unknown = false;
    bool in_api = false;     ///< the first segment of its path belongs to an API
    bool for_buyers = false; ///< served first: a reader can repeat a request, but a buyer who waits may leave
    bool limits_clients = false; ///< the handler reads Request::client
    Documents documents = {};
};

/// What a listener for the public serves of `routes`: the open ones, which ignore credentials there.
/// `with_staff`: also those for the staff and for owners, and credentials count on all of them.
std::vector<Route> public_routes(std::vector<Route> routes, bool with_staff = false);

/// Several servers may share one. A server for the public gets a router of its own, with
/// public_routes().
///
/// Other routes answer 401 to a request without a credential and 403 to one with a wrong one. Changes by an
/// administrator are logged with the name. A prefetch of a route that changes something gets 503.
class Router {
public:
    Router(std::vector<Route> routes, Credentials credentials);

    void set_credentials(Credentials credentials) { credentials_ = std::move(credentials); }

    /// From now on, clients that have sent too many wrong tokens get 429 for every request with a token. See
    /// src/platform/http/token_guard.hpp. `scheduler` outlives the router.
    void limit_wrong_tokens(base::Scheduler& scheduler);

    struct BodyAllowance {
        std::size_t bytes_max = 0;            ///< Route::body_bytes_max; 0 if there is no such route
        std::optional<Response> refusal = {}; ///< the request lacks that route's credential
        bool is_open = false;                 ///< the route needs none
    };
    /// For a request whose body has not been read and may exceed the server's limit.
    BodyAllowance allow_body(Request& head) const;

    /// Answers 404 when no pattern matches, 405 with Allow when one does for other verbs. Patterns without a
    /// {name} are preferred to those with one. May move from `request`.
    void handle(Request& request, Responder responder) const;

    /// Whether a connection over the limit may ask for it.
    bool serves_in_reserve(const Request& request) const;
    bool is_from_buyer(const Request& request) const;
    /// Whether the route limits each client, or counts wrong codes.
    bool needs_client(const Request& request) const;
    /// "GET /books/7?limit=5" for a log, with no value of the client's except the numbers that the route
    /// declares. Empty for a health check or other monitoring.
    std::string describe(Request& request) const;

private:
    const Route* find_marked(const Request& request) const;
    std::string_view path_for_log(std::string_view path) const;
    std::optional<std::string_view> staff_token(const Request& request) const;
    boost::asio::awaitable<void> identify(std::string token, Request request, Responder responder) const;
    void dispatch(Request& request, Responder responder) const;
    Response not_admitted(const Route& route, const Request& request) const;
    const Route* find(Request& request) const;
    std::string allowed(std::string_view path) const;
    Response not_served(const Request& request) const;
    std::optional<Response> refuse(const Route& route, const Request& request) const;
    bool admits(const Route& route, const Request& request) const;

    std::vector<Route> routes_;       ///< those without a {name} first
    std::size_t exact_count_;         ///< how many those are
    std::vector<std::size_t> marked_; ///< the few routes that are for buyers or need the client
    Credentials credentials_;
    StaffDirectory* staff_ = nullptr;
    std::shared_ptr<TokenGuard> guard_; ///< null: wrong tokens are not limited
};

} // namespace bookstore::http
