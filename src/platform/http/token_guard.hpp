#pragma once
/// \file
/// Limits how fast strangers can guess the tokens of administrators.
///
/// A client that is over the limit gets 429 for the right token, too; otherwise it could go on guessing. So
/// that strangers cannot lock out the staff this way, a browser that has sent the right token gets a cookie,
/// which exempts this token from the limit (OWASP's "device cookie"). The cookie is no credential.
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/router.hpp>

namespace bookstore::http {

/// Allows `burst` events at once, and one more for each `interval` that passes.
struct Allowance {
    int burst = 0;
    base::Duration interval{};

    /// `paid_at`: when the allowance is whole again. The result is not positive if an event is allowed now.
    base::Duration wait(base::TimePoint paid_at, base::TimePoint now) const;
    /// `paid_at` after one more event.
    base::TimePoint charged(base::TimePoint paid_at, base::TimePoint now) const;
};

/// Loop thread only.
class TokenGuard {
public:
    /// An IPv6 network of 64 bits counts as one client.
    static constexpr Allowance per_client{10, base::seconds(30)};
    /// It also bounds the memory: a client is remembered for five minutes at most, and so at most 400 are.
    static constexpr Allowance for_all{100, base::seconds(1)};

    /// `scheduler` outlives it.
    explicit TokenGuard(base::Scheduler& scheduler);

    /// Counts the request's token if it is wrong. Returns 429 if the token must not be tried. Requests
    /// without a token always pass.
    std::optional<Response> check(const Credentials& credentials, const Request& request);

    /// Codes and tokens that the shop has made are too long to guess, so others' guesses do not block them.
    enum class Limit { of_client, both };
    /// The two steps of check(), for a secret that a handler checks. `address` is a Request::client.
    std::optional<Response> refuse(const std::string& address, Limit limit);
    void count_wrong(const std::string& address);

    /// The value of Set-Cookie, if the request has an administrator's token and lacks the cookie for it.
    std::optional<std::string> new_cookie(const Credentials& credentials, const Request& request) const;

    std::size_t clients() const { return clients_.size(); }

private:
    /// "NAME=VALUE". All frontends compute the same one from the cluster's token.
    std::string cookie_for(const Credentials& credentials, std::string_view token) const;

    base::Scheduler& scheduler_;
    std::string own_key_;                            ///< replaces the cluster's token where there is none
    std::map<std::string, base::TimePoint> clients_; ///< see Allowance::wait()
    base::TimePoint all_paid_at_;
    base::LogLimit log_limit_{base::seconds(60)};
};

} // namespace bookstore::http
