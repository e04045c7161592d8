#pragma once

/// \file
/// The part of Stripe's API that the shop uses: requests, objects and signed events
/// (docs/design/payments.md). Pure. Amounts in structs are the shop's, not Stripe's.

#include <bookstore/services/outside/network.hpp>
#include <bookstore/shop/checkout.hpp>

namespace bookstore::outside::stripe {

inline constexpr std::string_view api_version = "2026-12-16.endive";
inline constexpr std::size_t line_items_max = 100;
inline constexpr std::size_t name_characters_max = 250;
/// Stripe wants a session to last at least 30 minutes. With this margin behind the checkout's end, a session
/// can be created at any time of the hold.
inline constexpr std::int64_t session_margin_seconds = 35 * std::int64_t{60};
inline constexpr std::int64_t session_seconds_max = 86'400;
inline constexpr std::int64_t signature_seconds_max = 300;
/// The event of a dispute has its evidence: up to 150,000 characters, and their previous values.
inline constexpr std::size_t event_bytes_max = 1u << 20;

/// Stripe's number of decimals differs from ISO 4217's for some currencies. `currency` is in capitals.
int decimals_of(std::string_view currency);
/// Nothing when Stripe cannot express the amount.
std::optional<std::int64_t> to_stripe_amount(std::int64_t amount, std::string_view currency);
/// The least that Stripe charges, in the units of the shop (https://docs.stripe.com/currencies).
std::int64_t minimum_charge(std::string_view currency);
/// Rounds down.
std::int64_t from_stripe_amount(std::int64_t amount, std::string_view currency);

// Objects

struct Session {
    static constexpr std::string_view path = "/v1/checkout/sessions";
    enum class State : std::uint8_t {
        open,
        processing, ///< the customer has chosen a slow method, such as a direct debit
        paid,
        closed, ///< expired, or its payment has failed: no money will come
    };

    std::string id, url;
    base::WallTime created{};
    State state = State::open;
    std::string shop;             ///< the url of the shop that made it; empty for other users of the account
    shop::EntryNumber checkout{}; ///< 0 for other users of the account
    std::string payment_id, currency;
    std::int64_t amount = 0;
    base::WallTime deadline{}; ///< of its checkout, in whole seconds
    std::uint64_t shop_id = 0; ///< 0: the shop had none
    bool has_failed = false;   ///< the session closed because a delayed payment failed

    /// Whether the shop has to account for it: it has made the session, or an earlier shop at its url has.
    bool concerns(std::string_view own_url, std::uint64_t own_id) const {
        return shop == own_url || (shop_id != 0 && shop_id == own_id);
    }
};

struct Refund {
    static constexpr std::string_view path = "/v1/refunds";

    std::string id, payment_id;
    base::WallTime created{};
    shop::EntryNumber entry{}; ///< that asked for it; 0: it was made at Stripe
    std::string currency;
    std::int64_t amount = 0;
    bool failed = false;  ///< a pending refund has not failed
    bool pending = false; ///< it waits, for example for funds
};

struct Dispute {
    static constexpr std::string_view path = "/v1/disputes";

    std::string id, payment_id, status;
    base::WallTime created{};
    std::int64_t amount = 0;
};

/// Newest first.
template <typename Object>
struct Page {
    std::vector<Object> objects;
    bool more = false;
};

/// An event of another type is empty.
struct Event {
    std::optional<Session> session;
    std::string payment_id; ///< a refund or a dispute of this payment has changed
    /// A thin event has only these: the path of its object's type, and the id.
    std::string related_path, related_id;
};

/// The body of an answer with an error. Its message is left out: it may quote an e-mail address.
struct Error {
    std::string type, code, param;

    /// Whether the refusal of a new session is about that checkout, and not about the account.
    bool is_about_checkout() const;
};

// These return nothing when the text is not such an object.
std::optional<Session> parse_session(std::string_view json);
std::optional<Refund> parse_refund(std::string_view json);
template <typename Object>
std::optional<Page<Object>> parse_page(std::string_view json);
std::optional<Event> parse_event(std::string_view json);
/// For the answer to read_related().
std::optional<Event> parse_related(std::string_view json);
std::optional<Error> parse_error(std::string_view json);

// Requests

struct Request {
    http::Verb verb = http::Verb::get;
    std::string endpoint;  ///< the path without ids; Stripe limits the rate for each
    std::string path;      ///< encoded
    std::string form = {}; ///< the body of a POST, or the query of a GET
    std::string idempotency_key = {};
};

struct Filter {
    std::string payment_id = {};
    std::optional<base::WallTime> since = {}; ///< of the creation
    std::string status = {};                  ///< only for sessions
    std::string after = {};                   ///< the id of the last object of the page before
};

/// The names that Stripe's page shows for lines other than books, in the shop's language.
struct Labels {
    std::string delivery = {}; ///< for a delivery without a label; empty: use its name
    std::string tax = "Tax";
    std::string rest = "Rest after the gift card";
};

/// The same arguments give the same request. Another `attempt` has another idempotency key. Nothing when the
/// checkout is free, or Stripe cannot express an amount.
std::optional<Request> create_session(const shop::Reservation& checkout, std::string_view email, int attempt,
                                      std::uint64_t shop_id = 0, const Labels& labels = {});
Request read_session(std::string_view id);
Request read_related(const Event& thin);
Request expire_session(std::string_view id);
/// Takes `payment_id`, `entry`, `currency` and `amount`. Nothing when Stripe cannot express the amount.
std::optional<Request> create_refund(const Refund& refund);
/// `path`: that of the object's type.
Request list(std::string_view path, const Filter& filter);

HttpCall to_call(const Request& request, const cluster::StripeSettings& settings);

// Signatures

/// The header Stripe-Signature.
std::string sign(std::string_view body, std::string_view secret, base::WallTime now);
/// Whether `header` has a signature of `body` with `secret` that is at most signature_seconds_max old.
bool is_signed(std::string_view header, std::string_view body, std::string_view secret, base::WallTime now);

} // namespace bookstore::outside::stripe
