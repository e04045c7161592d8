#pragma once
/// \file
/// The parts of the HTTP API that several roles serve: parameters, purchases, changes to books, and the time
/// that each tier took. Pure, except for random keys.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <bookstore/base/error.hpp>
#include <bookstore/base/random.hpp>
#include <bookstore/base/scheduler.hpp>
#include <bookstore/http/message.hpp>
#include <bookstore/http/router.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::roles {

/// 415 when `content_type` names anything but JSON. A missing header is accepted.
std::optional<http::Response> refuse_unless_json(std::optional<std::string_view> content_type);

/// ?after=N&limit=N of the lists that an administrator reads at one replica.
struct PageRequest {
    std::uint64_t after = 0; ///< 0: from the start
    std::optional<std::uint64_t> limit;
};
/// `number`: what the page is ordered by, with its article, for the error message.
std::variant<PageRequest, http::Response> parse_page(const http::Request& request, std::string_view number,
                                                     std::size_t limit_max);

/// 503 to a write that was refused because disks are nearly full; `shortage` says which.
http::Response disk_full_response(const std::string& shortage);

/// 503 to a request that needs a higher feature level than the shop uses.
http::Response feature_level_response(std::uint64_t level);

/// `members_json`: as for http::problem().
http::Response refusal_response(const shop::Refusal& refusal, std::string_view members_json = {});

// Reads of the catalogue.

/// The query, or the response to a request that is none.
using ReadRequest = std::variant<Query, http::Response>;

ReadRequest parse_search(const http::Request& request); ///< ?topic=T
ReadRequest parse_lookup(const http::Request& request); ///< ?item=N
ReadRequest parse_books(const http::Request& request);  ///< /v1/books?topic=T&q=words&limit=N&after=N
ReadRequest parse_book(const http::Request& request);   ///< /v1/books/{id}
ReadRequest parse_topics(const http::Request& request); ///< /v1/topics?limit=N&after=T

// Purchases and orders.

/// The purchase, or the response to a request that is none.
using PurchaseRequest = std::variant<Purchase, http::Response>;

/// GET or POST /buy?item=N. `random` makes the key when the client sent none.
PurchaseRequest parse_buy(const http::Request& request, base::Random& random);
/// POST /v1/orders.
PurchaseRequest parse_order(const http::Request& request, base::Random& random);

// Both answers to a purchase name its key in Idempotency-Key: the buyer needs it to read the order later.

/// `Bought <title>` with Bookstore-Order, or `Out of Stock`; an error is a problem document.
http::Response buy_response(const base::result<PurchaseAnswer>& answer);
/// 201 with Location and the order; an error is a problem document.
http::Response order_response(const base::result<PurchaseAnswer>& answer);

/// GET /v1/orders/{number}.
std::variant<FindOrderRequest, http::Response> parse_find_order(const http::Request& request);

// Changes to books. The entity tag of a book is its change number.

std::string entity_tag(std::uint64_t change_number); ///< "\"17\""

/// Idempotency-Key, If-Match and If-None-Match of a request that changes something, or 400. A command can
/// only list the versions that it accepts, so a request that only excludes some takes two attempts.
std::variant<shop::ChangeTerms, http::Response> parse_change_terms(const http::Request& request,
                                                                   base::WallTime now);
/// Whether `outcome` has only shown a version that the request accepts. Then changes `terms` for the attempt
/// that decides.
bool prepare_second_attempt(const http::Request& request, const shop::CatalogOutcome& outcome,
                            shop::ChangeTerms& terms);
/// Whether a read has an If-Match that does not list this entity tag.
bool fails_if_match(const http::Request& request, std::string_view tag);
/// The answer to a change that was applied at `version`: its books, or why it was refused. A preview has the
/// version 0.
http::Response change_response(const shop::CatalogOutcome& outcome, std::uint64_t version);
/// The answer to a change that failed, or whose outcome is unknown.
http::Response change_failure(boost::system::error_code failure, bool has_key);

// Server-Timing, for requests with the header Bookstore-Timing. A tier's time includes the tiers below it, so
// the difference between two tiers is the time on the network between them.

bool wants_timing(const http::Request& request);
void add_times(http::Response& response, const TierTimes& times);
/// `response` with the times of the tiers below, if the request asks for them.
http::Response with_times(http::Response response, const http::Request& request, const TierTimes& times);
/// The same routes, which add the time of `tier` itself. No tier is shown longer than
/// the one above it: a read that joined a pending query has waited for a part of it only. `scheduler`
/// outlives the routes.
std::vector<http::Route> with_timing(std::vector<http::Route> routes, std::string_view tier,
                                     const base::Scheduler& scheduler);

} // namespace bookstore::roles
