// Gift cards, apart from their part in sales and orders.

#include <map>
#include <ranges>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/json/parse.hpp>

#include <bookstore/platform/http/client_address.hpp>
#include <bookstore/protocol/gift_cards.hpp>
#include <bookstore/protocol/order_actions.hpp>

#include "roles/frontend/orders/order_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

struct CardPath : ReadCard {
    void read(http::Parameters& given) { card = shop::CardNumber{given.id("card", "A gift card's number")}; }
};

struct CardQuery : CardPath {
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the route calls read() on the exact type
    void read(http::Parameters& given) {
        CardPath::read(given);
        read_after(given, after, "the entry of a movement");
    }
};

struct CardsQuery : FindCards {
    void read(http::Parameters& given) {
        read_after(given, after, "the number of a gift card");
        given.number("limit", limit, {.max = count_max});
        const auto text = given.text({"last4"});
        if (text && text->size() != 4) given.refuse("last4", "must be the last four characters of a code");
        last4 = boost::to_upper_copy(std::string(text.value_or("")), std::locale::classic());
    }
};

http::Response unknown_card() {
    return refusal_response(shop::Refused{shop::Refused::Reason::unknown_card}.refusal());
}

Handling answer_card_lookup(const RouteContext& context, http::Request& request, json::GivenCode given) {
    CO_TRY(card, co_await look_up_card(context, request, std::move(given.code)));
    co_return Reply(card).with("Cache-Control", "no-store");
}

Handling list_cards(const RouteContext& context, http::Request& request, CardsQuery wanted,
                    Answers<CardPage> reply) {
    CO_TRY(page, co_await context.link.ask(method::find_cards, wanted, request.deadline));
    co_return reply(page).with("Cache-Control", "no-store");
}

Checking<CardHistory> find_history(const RouteContext& context, ReadCard wanted, base::TimePoint deadline) {
    CO_TRY(found, co_await ask_ledger(context, method::read_card, wanted, deadline));
    if (found.card != wanted.card) co_return unknown_card();
    co_return std::move(found);
}

Handling show_card(const RouteContext& context, http::Request& request, CardQuery wanted,
                   Answers<CardHistory> reply) {
    CO_TRY(found, co_await find_history(context, static_cast<const ReadCard&>(wanted), request.deadline));
    co_return reply(found).with("Cache-Control", "no-store");
}

/// Reads the card from the catalog, so that printing works while the order servers are down.
Handling print_card(const RouteContext& context, http::Request& request, CardPath path) {
    const FindCards wanted{.after = shop::CardNumber{number(path.card) - 1}, .limit = 1};
    CO_TRY(page, co_await context.link.ask(method::find_cards, wanted, request.deadline));
    if (page.gift_cards.empty() || page.gift_cards.front().card != path.card) co_return unknown_card();
    CO_TRY(view, co_await context.settings.read(request.deadline));
    papers::Printer printer(paper_format(request));
    printer.add_gift_card(papers::Shop::of(context.config, view->settings), page.gift_cards.front(),
                          context.node.scheduler.wall_now());
    co_return paper_response(request, printer);
}

/// `code` is the card's code in plain text; `change.code` has only its hash and last characters.
Handling change_card(const RouteContext& context, const http::Request& request, shop::ChangeGiftCard change,
                     std::string code) {
    if (const auto problem = change.problem()) co_return http::problem(400, *problem);
    CO_CHECK(co_await note_book(context, std::move(code), change.code, request.deadline));
    change.terms = keyed_terms(context.node, request, std::move(change.terms));
    CO_TRY(booked, co_await book_money(context, change, change.terms.key, request.deadline));
    const shop::CardMovement& moved = booked.gift_cards.at(0);
    co_return Reply(moved, 201)
        .with("Location", "/v1/gift-cards/" + std::to_string(number(moved.card)))
        .with("Idempotency-Key", change.terms.key);
}

Handling issue_card(const RouteContext& context, http::Request& request, json::NewCard card,
                    shop::ChangeTerms terms, Answers<shop::CardMovement, 201>) {
    return change_card(context, request,
                       {{},
                        shop::CardCode::of(card.code, card.is_new),
                        card.amount,
                        "",
                        std::move(card.reason),
                        card.opening,
                        std::move(terms)},
                       card.code);
}

Handling move_balance(const RouteContext& context, http::Request& request, CardPath path,
                      json::NewCardMovement moved, Confirmation answers, shop::ChangeTerms terms) {
    terms.confirmed = answers.confirmed;
    if (moved.method.empty() && !http::is_owner(context.config.credentials, request))
        co_return http::owners_only();
    shop::ChangeGiftCard change{
        path.card,       {}, moved.amount, std::move(moved.method), std::move(moved.reason), false,
        std::move(terms)};
    co_return co_await change_card(context, request, std::move(change), "");
}

Handling replace_code(const RouteContext& context, http::Request& request, CardPath path,
                      // NOLINTNEXTLINE(performance-unnecessary-value-param): handlers take inputs by value
                      json::GivenCode given, shop::ChangeTerms terms) {
    return change_card(context, request,
                       {.card = path.card, .code = shop::CardCode::of(given.code), .terms = std::move(terms)},
                       given.code);
}

/// Returns the SKUs that match the scanned `text`.
std::vector<std::string> scanned_skus(const std::string& text) {
    std::vector<std::string> skus{text};
    // Scanners report a UPC with its 12 digits, or as an EAN with a leading zero.
    if (text.size() == 12) skus.push_back("0" + text);
    if (text.size() == 13 && text.starts_with('0')) skus.push_back(text.substr(1));
    return skus;
}

Handling import_cards(const RouteContext& context, http::Request& request, json::CardBatch batch,
                      DryRun options, Answers<shop::CardsImported>) {
    shop::ImportGiftCards import{.cards = {}, .update = batch.update};
    std::multimap<std::string, std::size_t> cards_by_scan;
    for (const json::FormerCard& card : batch.gift_cards) {
        for (std::string& sku : scanned_skus(card.code))
            cards_by_scan.emplace(std::move(sku), import.cards.size());
        if (auto isbn = shop::parse_isbn(card.code))
            cards_by_scan.emplace(std::move(*isbn), import.cards.size());
        import.cards.push_back({shop::CardCode::of(card.code), card.balance});
        import.cards.back().code.finds_book = json::is_book_barcode(card.code);
    }
    if (const auto problem = import.problem()) co_return http::problem(400, *problem);

    // The codes must not reach the replicated log in plain text. So a separate query first asks the catalog
    // which of them match a book.
    const BookCodes scans{cards_by_scan | std::views::keys | std::ranges::to<std::vector>()};
    CO_TRY(found, co_await context.link.ask(method::find_book_codes, scans, request.deadline));
    for (const std::string& code : found.codes)
        for (auto [card, end] = cards_by_scan.equal_range(code); card != end; ++card)
            import.cards[card->second].code.finds_book = true;
    co_return co_await propose_change(context.changes, request, std::move(import), options.dry_run);
}

Handling release_cards(const RouteContext& context, http::Request& request, OrEmpty<json::NoMembers>,
                       shop::ChangeTerms terms) {
    terms = keyed_terms(context.node, request, std::move(terms));
    const shop::ChangeGiftCard command{.terms = terms, .releases_all = true};
    CO_CHECK(co_await book_money(context, command, terms.key, request.deadline));
    co_return no_content().with("Idempotency-Key", terms.key);
}

} // namespace

Checking<shop::CardStatus> look_up_card(const RouteContext& context, const http::Request& request,
                                        std::string code) {
    const bool is_stranger = !is_staff(context.config, request);
    const std::string client = http::network_of(request.client);
    const base::TimePoint now = context.node.scheduler.now();
    if (is_stranger) {
        if (const base::Duration wait = context.wrong_codes.begin(client, now); wait > base::Duration::zero())
            co_return too_many_codes(wait);
        if (!shop::is_hard_to_guess(code)) co_return unknown_card();
    }
    const FindCards wanted{shop::CardCode::of(code)};
    auto found = co_await context.link.ask(method::find_cards, wanted, request.deadline);
    if (found && found->gift_cards.empty()) co_return unknown_card();
    if (is_stranger) context.wrong_codes.forgive(client, now);
    if (!found) co_return found.error();
    if (is_stranger && found->gift_cards.front().held)
        co_return refusal_response(shop::Refused{shop::Refused::Reason::card_held}.refusal());
    co_return std::move(found->gift_cards.front());
}

Checking<void> note_book(const RouteContext& context, std::string text, shop::CardCode& code,
                         base::TimePoint deadline) {
    if (code.empty() || text.empty()) co_return Checked<void>();
    // A book's barcode counts even if the shop does not have that book yet.
    code.finds_book = json::is_book_barcode(text);

    std::vector<Query> scans;
    const auto scan = [&]() -> Query& { return scans.emplace_back(Query::of(Query::Shape::books)); };
    if (const auto isbn = shop::parse_isbn(text)) scan().isbns = {*isbn};
    for (std::string& sku : scanned_skus(text))
        scan().sku = std::move(sku);
    for (const Query& query : scans) {
        if (code.finds_book || query.sku.size() > shop::sku_rules.max) continue;
        CO_TRY(found, co_await context.reads.find(query, deadline));
        code.finds_book = !boost::json::parse(found.body).at("books").as_array().empty();
    }
    co_return Checked<void>();
}

void gift_card_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    constexpr std::uint64_t level = shop::ChangeGiftCard::feature_level;
    constexpr RouteRules owners{http::Access::owner, level}, staff{http::Access::administrator, level};
    const auto route = routes.of(context);
    route(post, "/v1/gift-card-lookups", {http::Access::open, level}, &answer_card_lookup);
    route(post, "/v1/gift-card-releases", {http::Access::owner, 15}, &release_cards);
    route(post, "/v1/gift-card-batches",
          {.access = http::Access::owner,
           .level = shop::ImportGiftCards::feature_level,
           .body = BodyType::json,
           .body_bytes_max = json::CardBatch::json_bytes_max},
          &import_cards);
    route(get, "/v1/gift-cards", staff, &list_cards);
    route(post, "/v1/gift-cards", owners, &issue_card);
    route(get, "/v1/gift-cards/{card}", {.access = staff.access, .level = level, .time = ledger_wait_max},
          &show_card);
    route(get, "/v1/gift-cards/{card}/paper", staff, &print_card);
    route(post, "/v1/gift-cards/{card}/movements", staff, &move_balance);
    route(post, "/v1/gift-cards/{card}/replacement", owners, &replace_code);
}

} // namespace bookstore::roles::frontend
