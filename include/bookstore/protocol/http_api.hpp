#pragma once
/// \file
/// The parts of the HTTP API that several roles serve: parameters, purchases, changes to books, and the time
/// that each tier took. Pure, except for random keys.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/protocol/route.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::roles {

http::Response no_content(); ///< 204
/// `response` with the headers that name the replica which has answered, and its version.
http::Response read_at(http::Response response, unsigned replica, std::uint64_t version);

/// ?after=N of a list that is ordered by a number. `subject` names that number, with its article.
template <typename Number>
void read_after(http::Parameters& given, Number& after, const std::string& subject) {
    given.number("after", after, {.min = 0, .must = subject + ", or 0"});
}

/// 503 to a write that was refused because disks are nearly full; `shortage` says which.
http::Response disk_full_response(const std::string& shortage);

/// 503 to a request that needs a higher feature level than the shop uses.
http::Response feature_level_response(std::uint64_t level);

/// `members_json`: as for http::problem().
http::Response refusal_response(const shop::Refusal& refusal, std::string_view members_json = {});
/// The same for an outcome, whose fields become members of the problem document.
template <record::Record Refused>
http::Response refusal_response(const Refused& refused) {
    return refusal_response(refused.refusal(), record::to_members(refused));
}

/// ?confirm=QUESTION,QUESTION of a request that may get shop::NeedsConfirmation.
struct Confirmation {
    shop::Questions confirmed{};
    void read(http::Parameters& given);
};

/// With ?dry_run=1, a batch of an import is only previewed.
struct DryRun {
    bool dry_run = false;
    void read(http::Parameters& given) { given.flag("dry_run", dry_run); }
};

// Reads of the catalogue.

/// Sets the topic from the parameter `name`, if that is there.
void read_topic(http::Parameters& given, const std::string& name, Query& query, bool required = false);
/// Reads the optional parameter `name`, and normalises it like the texts of a book.
std::optional<std::string> read_name(http::Parameters& given, const std::string& name,
                                     std::int64_t bytes_max);

struct SearchQuery : Query { ///< ?topic=T
    void read(http::Parameters& given);
};
struct LookupQuery : Query { ///< ?item=N
    void read(http::Parameters& given);
};
struct BookListQuery : Query { ///< /v1/books
    void read(http::Parameters& given);
};
struct BookQuery : Query { ///< /v1/books/{id}
    void read(http::Parameters& given);
};
struct TopicsQuery : Query { ///< /v1/topics
    void read(http::Parameters& given);
};

// Purchases and orders.

/// GET or POST /buy?item=N.
struct OneCopy : Purchase {
    void read(http::Parameters& given);
};

/// Gives `purchase` the request's Idempotency-Key, or else a random one. Returns 400 for an invalid key.
std::optional<http::Response> set_key(Purchase& purchase, const http::Request& request, base::Random& random);

// Both answers to a purchase name its key in Idempotency-Key: the buyer needs it to read the order later.

/// `Bought <title>` with Bookstore-Order, or `Out of Stock`; an error is a problem document.
http::Response buy_response(const base::result<PurchaseAnswer>& answer);
/// 201 with Location and the order; an error is a problem document.
http::Response order_response(const base::result<PurchaseAnswer>& answer);

/// /v1/orders/{number}.
struct OrderPath {
    shop::OrderNumber order{};
    void read(http::Parameters& given) { order = shop::OrderNumber{given.id("number", "An order's number")}; }
};
http::Response unknown_order(); ///< 404

/// The document of GET /v1/journal.
http::Response journal_page(const ReadJournalAnswer& page);

// Changes to books. The entity tag of a book is its change number.

std::string entity_tag(std::uint64_t change_number); ///< "\"17\""

/// Whether `outcome` has only shown a version that the request accepts. Then changes `terms` for the attempt
/// that decides.
bool prepare_second_attempt(const http::Request& request, const shop::Outcome& outcome,
                            shop::ChangeTerms& terms);
/// Whether a read has an If-Match that does not list this entity tag.
bool fails_if_match(const http::Request& request, std::string_view tag);
/// The answer to a change that was applied at `version`: its books, or why it was refused. A preview has the
/// version 0.
http::Response change_response(const shop::Outcome& outcome, std::uint64_t version);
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
