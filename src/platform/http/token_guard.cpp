#include "platform/http/token_guard.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>
#include <stdexcept>

#include <boost/algorithm/hex.hpp>
#include <boost/asio/ip/address.hpp>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include "platform/http/wire.hpp"
#include <bookstore/platform/http/client_address.hpp>
#include <bookstore/platform/http/problem.hpp>

namespace bookstore::http {
namespace {

using Digest = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

std::string hex_of(const Digest& digest) {
    std::string text;
    boost::algorithm::hex_lower(digest, std::back_inserter(text));
    return text;
}

std::string random_key() {
    Digest bytes{};
    if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
        throw std::runtime_error("cannot get random numbers");
    return hex_of(bytes);
}

bool has_cookie(const Request& request, std::string_view cookie) {
    for (const auto& [name, value] : request.headers) {
        if (!iequals(name, "Cookie")) continue;
        for (std::string_view rest = value; !rest.empty();) {
            const std::string_view pair = rest.substr(0, rest.find(';'));
            if (same_secret(trimmed(pair), cookie)) return true;
            rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
        }
    }
    return false;
}

} // namespace

std::string network_of(const std::string& client) {
    namespace ip = boost::asio::ip;
    boost::system::error_code not_v6;
    const ip::address_v6 address = ip::make_address_v6(client, not_v6);
    if (not_v6) return client;
    if (address.is_v4_mapped()) return ip::make_address_v4(ip::v4_mapped, address).to_string();
    auto bytes = address.to_bytes();
    std::fill(bytes.begin() + bytes.size() / 2, bytes.end(), 0);
    return ip::address_v6(bytes).to_string() + "/64";
}

base::Duration Allowance::wait(base::TimePoint paid_at, base::TimePoint now) const {
    return paid_at - now - (burst - 1) * interval;
}

base::TimePoint Allowance::charged(base::TimePoint paid_at, base::TimePoint now) const {
    return std::max(paid_at, now) + interval;
}

TokenGuard::TokenGuard(base::Scheduler& scheduler)
    : scheduler_(scheduler), own_key_(random_key()), all_paid_at_(scheduler.now()) {}

std::optional<Response> TokenGuard::check(const Credentials& credentials, const Request& request) {
    const auto token = bearer(request.headers);
    if (!token) return std::nullopt;
    // Both are computed for every token, so that the time of a 429 does not tell whether it was right.
    const bool is_right = administrator(credentials, request).has_value();
    const bool is_known = has_cookie(request, cookie_for(credentials, *token));
    if (is_known && is_right) return std::nullopt;
    auto refusal = refuse(request.client, request.person ? Limit::of_client : Limit::both);
    if (!refusal && !is_right) count_wrong(request.client);
    return refusal;
}

std::optional<Response> TokenGuard::refuse(const std::string& address, Limit limit) {
    const base::TimePoint now = scheduler_.now();
    const std::string client = network_of(address);
    const auto found = clients_.find(client);
    const base::TimePoint paid_at = found == clients_.end() ? now : found->second;
    auto wait = per_client.wait(paid_at, now);
    if (limit == Limit::both) wait = std::max(wait, for_all.wait(all_paid_at_, now));
    if (wait > base::Duration::zero()) {
        if (log_limit_.pass(now))
            base::log::warning("too many wrong tokens: refusing requests with a token", {{"client", client}});
        const std::string seconds = std::to_string(std::chrono::ceil<std::chrono::seconds>(wait).count());
        return problem(429, "Too many wrong tokens were tried; try again in " + seconds + " s.",
                       "too-many-wrong-tokens")
            .with("Retry-After", seconds);
    }
    return std::nullopt;
}

void TokenGuard::count_wrong(const std::string& address) {
    const base::TimePoint now = scheduler_.now();
    std::erase_if(clients_, [now](const auto& known) { return known.second <= now; });
    base::TimePoint& paid_at = clients_.try_emplace(network_of(address), now).first->second;
    paid_at = per_client.charged(paid_at, now);
    all_paid_at_ = for_all.charged(all_paid_at_, now);
}

std::optional<std::string> TokenGuard::new_cookie(const Credentials& credentials,
                                                  const Request& request) const {
    const auto token = bearer(request.headers);
    if (!token || !administrator(credentials, request)) return std::nullopt;
    const std::string cookie = cookie_for(credentials, *token);
    if (has_cookie(request, cookie)) return std::nullopt;
    // Without Path, the browser takes the request's folder, which is also right behind a proxy's prefix.
    return cookie + "; Max-Age=31536000; Secure; HttpOnly; SameSite=Strict";
}

std::string TokenGuard::cookie_for(const Credentials& credentials, std::string_view token) const {
    return "bookstored-staff=" +
           hmac_hex(credentials.cluster.empty() ? own_key_ : credentials.cluster, token);
}

std::string hmac_hex(const std::string& key, std::string_view message) {
    Digest digest{};
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): OpenSSL takes unsigned bytes
    const auto* bytes = reinterpret_cast<const unsigned char*>(message.data());
    if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes, message.size(), digest.data(),
             nullptr) == nullptr)
        throw std::runtime_error("cannot compute an HMAC");
    return hex_of(digest);
}

} // namespace bookstore::http
