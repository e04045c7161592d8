#include <bookstore/protocol/http_api.hpp>

#include <algorithm>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/tills.hpp>

namespace bookstore::roles {

http::Response no_content() {
    return {204, "", {}, ""};
}

http::Response read_at(http::Response response, unsigned replica, std::uint64_t version) {
    return std::move(response)
        .with("Bookstore-Version", std::to_string(version))
        .with("Bookstore-Source", "replica " + std::to_string(replica));
}

http::Response refusal_response(const shop::Refusal& refusal, std::string_view members_json) {
    auto response = http::problem(refusal.status, refusal.detail, refusal.type, members_json);
    if (refusal.status == 503) response.with("Retry-After", "1");
    return response;
}

http::Response disk_full_response(const std::string& shortage) {
    return http::problem(503,
                         "Writes are refused, and nothing was changed: " + shortage + ". Reads still work.",
                         "not-done")
        .with("Retry-After", "5");
}

namespace {

http::Response bad_idempotency_key() {
    return http::problem(400, "Idempotency-Key must be 1 to 255 visible ASCII characters",
                         "bad-idempotency-key");
}

/// The JSON of shop::OrderView::of(order), without a copy of the order.
std::string completed_order_json(const shop::Order& order) {
    std::string json = record::to_json(order);
    json.back() = ',';
    return json += R"("status":"completed"})";
}

/// The answers that both surfaces have in common.
http::Response purchase_refusal(const base::result<PurchaseAnswer>& answer) {
    if (!answer) {
        if (base::outcome_is_unknown(answer.error()))
            return http::problem_from(answer.error(),
                                      "The outcome could not be established in time. Repeating the request "
                                      "with the same Idempotency-Key is always safe.");
        return http::not_done(http::problem_from(answer.error()));
    }
    if (answer->result == PurchaseAnswer::Result::unknown_item)
        return refusal_response(shop::UnknownItem{shop::ItemId{answer->item}}.refusal());
    if (answer->result == PurchaseAnswer::Result::needs_day)
        return http::problem(
            409, "A book may be under an embargo. Only a frontend can sell it; nothing was bought.",
            "needs-confirmation");
    return refusal_response(shop::KeyReused{}.refusal());
}

} // namespace

void Confirmation::read(http::Parameters& given) {
    const auto text = given.text({"confirm"});
    if (!text) return;
    if (const auto named = shop::parse_questions(*text))
        confirmed = *named;
    else
        given.refuse("confirm", "must list, between commas, some of these: " + shop::question_names());
}

void OneCopy::read(http::Parameters& given) {
    given.number("item", lines.emplace_back().item, {.example = "/buy?item=N"});
}

std::optional<http::Response> set_key(Purchase& purchase, const http::Request& request,
                                      base::Random& random) {
    const auto given = request.header("Idempotency-Key");
    if (given && !shop::is_idempotency_key(*given)) return bad_idempotency_key();
    purchase.key = given ? std::string(*given) : random.uuid();
    return std::nullopt;
}

http::Response buy_response(const base::result<PurchaseAnswer>& answer) {
    if (!answer && MUTANT("guesses-out-of-stock")) return http::text_response("Out of Stock");
    if (answer && answer->result == PurchaseAnswer::Result::bought) {
        const shop::Order& order = answer->order;
        const std::string title = order.lines.empty() ? std::string() : order.lines.front().title;
        return http::text_response("Bought " + title)
            .with("Bookstore-Order", std::to_string(shop::number(order.number)))
            .with("Idempotency-Key", order.key);
    }
    if (answer && answer->result == PurchaseAnswer::Result::out_of_stock)
        return http::text_response("Out of Stock");
    return purchase_refusal(answer);
}

http::Response order_response(const base::result<PurchaseAnswer>& answer) {
    if (answer && answer->result == PurchaseAnswer::Result::bought)
        return http::json_response(completed_order_json(answer->order), 201)
            .with("Location", "/v1/orders/" + std::to_string(shop::number(answer->order.number)))
            .with("Idempotency-Key", answer->order.key);
    if (answer && answer->result == PurchaseAnswer::Result::out_of_stock) {
        const shop::OutOfStock refused{answer->shortages};
        return refusal_response(refused.refusal(), record::to_members(refused));
    }
    if (answer && answer->result == PurchaseAnswer::Result::total_changed) {
        const shop::TotalChanged refused{answer->order.lines, answer->order.total};
        return refusal_response(refused.refusal(), record::to_members(refused) + R"(,"total":)" +
                                                       std::to_string(answer->order.total));
    }
    return purchase_refusal(answer);
}

http::Response unknown_order() {
    return http::problem(404, "There is no order with this number.", "unknown-order");
}

http::Response journal_page(const ReadJournalAnswer& page) {
    std::string body = R"({"entries":[)";
    for (const ShownEntry& entry : page.entries)
        body.append(body.back() == '[' ? "" : ",").append(entry.json);
    return http::json_response(body + R"(],"next":)" + std::to_string(number(page.next)) + "}");
}

namespace {

/// The change numbers in If-Match. Weak and foreign tags match nothing.
std::optional<std::vector<std::uint64_t>> parse_if_match(std::string_view list) {
    const auto tags = http::parse_entity_tags(list);
    if (!tags || tags->empty()) return std::nullopt;
    std::vector<std::uint64_t> numbers;
    for (const http::EntityTag& tag : *tags) {
        const auto number = json::parse_positive(tag.opaque.substr(1, tag.opaque.size() - 2));
        if (number && !tag.weak) numbers.push_back(*number);
    }
    return numbers;
}

template <typename Outcome>
http::Response response_to(const Outcome& outcome) {
    if constexpr (std::is_same_v<Outcome, shop::Updated>)
        return http::json_response(record::to_json(outcome.book))
            .with("ETag", entity_tag(outcome.book.change_number));
    else if constexpr (std::is_same_v<Outcome, shop::StockChanged> ||
                       std::is_same_v<Outcome, shop::ReturnedToSupplier> ||
                       std::is_same_v<Outcome, shop::CardsImported> ||
                       std::is_same_v<Outcome, shop::Imported> || std::is_same_v<Outcome, shop::ImportRecord>)
        return http::json_response(record::to_json(outcome));
    else if constexpr (requires { outcome.refusal(); })
        return refusal_response(outcome);
    else
        return http::problem(500, "The catalog gave an outcome that no change has.");
}

} // namespace

std::string entity_tag(std::uint64_t change_number) {
    return '"' + std::to_string(change_number) + '"';
}

Checked<shop::ChangeTerms> read_change_terms(const http::Request& request) {
    shop::ChangeTerms terms;
    if (const auto key = request.header("Idempotency-Key")) {
        if (!shop::is_idempotency_key(*key)) return bad_idempotency_key();
        terms.key = *key;
    }
    if (const auto till = request.header("Bookstore-Till"); till && till != shop::TillFacts::main) {
        if (const auto problem = problem_with_till(*till))
            return http::problem(400, "Bookstore-Till " + *problem);
        terms.till = *till;
    }
    const auto condition = request.header("If-Match");
    if (condition && *condition != "*") { // an unknown book is 404 anyway
        terms.expected = parse_if_match(*condition);
        if (!terms.expected)
            return http::problem(400,
                                 "If-Match must be \"*\" or list entity tags in their quotes, as in ETag.",
                                 "bad-if-match");
    }
    const auto excluded = request.header("If-None-Match");
    if (!excluded) return terms;
    if (*excluded != "*" && !http::parse_entity_tags(*excluded))
        return http::problem(400,
                             "If-None-Match must be \"*\" or list entity tags in their quotes, as in ETag.");
    if (!terms.expected) terms.expected.emplace(); // fails, and so finds out the book's version
    std::erase_if(*terms.expected,
                  [&](std::uint64_t number) { return http::is_not_modified(request, entity_tag(number)); });
    return terms;
}

bool prepare_second_attempt(const http::Request& request, const shop::Outcome& outcome,
                            shop::ChangeTerms& terms) {
    const auto* failed = outcome.get<shop::ConditionFailed>();
    if (failed == nullptr || request.header("If-Match").value_or("*") != "*" ||
        http::is_not_modified(request, entity_tag(failed->change_number)))
        return false;
    terms.expected.reset(); // the book never returns to a version that a client has seen
    return true;
}

bool fails_if_match(const http::Request& request, std::string_view tag) {
    const auto condition = request.header("If-Match");
    if (!condition || *condition == "*") return false;
    const auto tags = http::parse_entity_tags(*condition);
    const auto matches = [tag](const http::EntityTag& given) { return !given.weak && given.opaque == tag; };
    return !tags || std::ranges::none_of(*tags, matches);
}

http::Response feature_level_response(std::uint64_t level) {
    return http::problem_from(base::Errc::not_ready,
                              "This request needs feature level " + std::to_string(level) +
                                  ", which the shop does not use yet: all its replicas have to be upgraded.");
}

http::Response change_response(const shop::Outcome& outcome, std::uint64_t version) {
    auto response = std::visit([](const auto& specific) { return response_to(specific); }, outcome.variant());
    if (version != 0) response.with("Bookstore-Version", std::to_string(version));
    return response;
}

http::Response change_failure(boost::system::error_code failure, bool has_key) {
    if (!base::outcome_is_unknown(failure)) return http::not_done(http::problem_from(failure));
    return http::problem_from(failure, has_key
                                           ? "The outcome could not be established in time. Repeating the "
                                             "request with the same Idempotency-Key is safe."
                                           : "The outcome could not be established in time. Look at the "
                                             "book before repeating the request, or send an "
                                             "Idempotency-Key.");
}

bool wants_timing(const http::Request& request) {
    return request.header("Bookstore-Timing").has_value();
}

void add_times(http::Response& response, const TierTimes& times) {
    if (times.order) response.timings.push_back({"order", *times.order});
    if (times.catalog) response.timings.push_back({"catalog", *times.catalog});
}

http::Response with_times(http::Response response, const http::Request& request, const TierTimes& times) {
    if (wants_timing(request)) add_times(response, times);
    return response;
}

std::vector<http::Route> with_timing(std::vector<http::Route> routes, std::string_view tier,
                                     const base::Scheduler& scheduler) {
    for (http::Route& route : routes)
        route.handler = [handler = std::move(route.handler), tier, &scheduler](http::Request& request,
                                                                               http::Responder responder) {
            if (wants_timing(request)) {
                const auto add = [&scheduler, tier, began = scheduler.now()](http::Response& response) {
                    const base::Duration own = scheduler.now() - began;
                    base::Duration above = own;
                    for (http::Timing& below : response.timings)
                        above = below.time = std::min(below.time, above);
                    response.timings.insert(response.timings.begin(), {std::string(tier), own});
                };
                responder = std::move(responder).edited_by(add);
            }
            handler(request, std::move(responder));
        };
    return routes;
}

} // namespace bookstore::roles
