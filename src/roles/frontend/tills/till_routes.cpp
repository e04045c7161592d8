// The money in a till, its movements and its closings.

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/protocol/tills.hpp>

#include "roles/frontend/orders/order_routes.hpp"
#include "shop/files/book_csv.hpp"

namespace bookstore::roles::frontend {
namespace {

struct TillPath : ReadClosings {
    void read(http::Parameters& given) {
        name = given.segment("name");
        if (const auto problem = problem_with_till(name)) given.refuse("name", *problem);
    }
};

struct ClosingPath : TillPath {
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the route calls read() on the exact type
    void read(http::Parameters& given) {
        TillPath::read(given);
        closing = static_cast<std::int64_t>(given.id("closing", "A closing's number"));
    }
};

struct ClosingsQuery : TillPath {
    std::string format = "json";
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): as above
    void read(http::Parameters& given) {
        TillPath::read(given);
        read_after(given, after, "the number of a closing");
        std::string sort = "oldest";
        given.choice("sort", sort, {"oldest", "newest"});
        newest = sort == "newest";
        given.choice("format", format, {"json", "csv"});
    }
};

Handling list_tills(const RouteContext& context, http::Request& request, Answers<Tills> reply) {
    const ReadTills all;
    CO_TRY(found, co_await ask_ledger(context, method::read_tills, all, request.deadline));
    co_return reply(found).with("Cache-Control", "no-store");
}

Handling show_till(const RouteContext& context, http::Request& request, TillPath path) {
    const ReadTills one{path.name};
    CO_TRY(found, co_await ask_ledger(context, method::read_tills, one, request.deadline));
    co_return Reply(found.tills.at(0)).with("Cache-Control", "no-store");
}

/// Whether `change` needs a confirmation. A withdrawal does if it exceeds the expected cash. A count does if
/// its difference from the expected cash exceeds both that cash and 100 units of the currency.
bool is_large_for(const Till& till, const shop::TillFacts& change, const std::string& currency) {
    if (!change.counted) return -change.amount > till.expected;
    std::int64_t plausible = 100;
    for (int i = 0; i < base::decimals_of(currency); ++i)
        plausible *= 10;
    return till.is_open && std::abs(*change.counted - till.expected) > std::max(till.expected, plausible);
}

/// Only the ledger knows the cash in the drawer, and only the catalog knows whether the request is a retry.
/// So the frontend sets `is_large` from the ledger, and the catalog asks for the confirmation. Deposits and
/// confirmed requests skip the ledger.
Checking<shop::MoneyBooked> change_till(const RouteContext& context, shop::ChangeTill change,
                                        base::TimePoint deadline) {
    if (change.till.amount <= 0 && !has_question(change.terms.confirmed, shop::Question::large_amount)) {
        const ReadTills one{change.till.name};
        CO_TRY(found, co_await ask_ledger(context, method::read_tills, one, deadline));
        change.is_large = is_large_for(found.tills.at(0), change.till, context.config.currency);
    }
    co_return co_await book_money(context, change, change.terms.key, step_deadline(context, deadline));
}

Handling move_cash(const RouteContext& context, http::Request& request, TillPath path, TillMovement moved,
                   Confirmation answers, shop::ChangeTerms terms, Answers<TillMovement, 201> reply) {
    terms = keyed_terms(context.node, request, std::move(terms));
    terms.confirmed = answers.confirmed;
    const shop::ChangeTill change{{path.name, moved.amount, moved.bank}, moved.reason, terms};
    CO_CHECK(co_await change_till(context, change, request.deadline));
    co_return reply(moved).with("Idempotency-Key", terms.key);
}

Checking<TillClosing> find_closing(const RouteContext& context, ReadClosings wanted,
                                   base::TimePoint deadline) {
    CO_TRY(found, co_await ask_ledger(context, method::read_closings, wanted, deadline));
    if (found.closings.empty())
        co_return http::problem(404, "The till has no closing with this number.", "unknown-closing");
    co_return std::move(found.closings.front());
}

Handling close_till(const RouteContext& context, http::Request& request, TillPath path,
                    json::NewClosing count, Confirmation answers, shop::ChangeTerms terms) {
    terms = keyed_terms(context.node, request, std::move(terms));
    terms.confirmed = answers.confirmed;
    const shop::ChangeTill change{
        {.name = path.name, .counted = count.counted, .left = count.left}, "", terms};
    CO_TRY(booked, co_await change_till(context, change, request.deadline));
    const ReadClosings made{.name = path.name, .entry = booked.entry};
    const auto found = co_await find_closing(context, made, request.deadline);
    if (!found)
        co_return change_failure(base::Errc::outcome_unknown, true).with("Idempotency-Key", terms.key);
    co_return Reply(*found, 201)
        .with("Location", "/v1/tills/" + http::percent_encode(found->name) + "/closings/" +
                              std::to_string(found->closing))
        .with("Idempotency-Key", terms.key);
}

/// Only owners may read a closing that is not its till's latest.
Checking<TillClosing> read_closing(const RouteContext& context, const http::Request& request,
                                   ReadClosings wanted) {
    if (!http::is_owner(context.config.credentials, request)) {
        const ReadClosings next{.name = wanted.name, .after = wanted.closing};
        CO_TRY(later, co_await ask_ledger(context, method::read_closings, next, request.deadline));
        if (!later.closings.empty()) co_return http::owners_only();
    }
    co_return co_await find_closing(context, std::move(wanted), request.deadline);
}

Handling show_closing(const RouteContext& context, http::Request& request, ClosingPath path) {
    CO_TRY(found, co_await read_closing(context, request, static_cast<const ReadClosings&>(path)));
    co_return Reply(found).with("Cache-Control", "no-store");
}

Handling print_closing(const RouteContext& context, http::Request& request, ClosingPath path) {
    CO_TRY(found, co_await read_closing(context, request, static_cast<const ReadClosings&>(path)));
    CO_TRY(view, co_await context.settings.read(step_deadline(context, request.deadline)));
    papers::Printer printer(paper_format(request));
    printer.add_closing(papers::Shop::of(context.config, view->settings), found);
    co_return paper_response(request, printer);
}

std::string closing_csv_line(const TillClosing& one, const std::string& time_zone,
                             const std::string& currency) {
    const int decimals = base::decimals_of(currency);
    const auto row = std::ranges::find(one.methods, shop::money_method::cash, &TillMethod::method);
    const TillMethod cash = row == one.methods.end() ? TillMethod() : *row;
    std::string line = shop::csv_text(one.name) + ',' + std::to_string(one.closing) + ',' +
                       base::local_day(one.at, time_zone) + ',' + shop::csv_text(one.by) + ',';
    for (const std::int64_t amount :
         {one.opening, cash.takings, cash.refunds, cash.cards_sold - cash.cards_paid_out, one.moved,
          one.expected, one.counted})
        line += shop::csv_price(amount, decimals) + ',';
    return line + (one.difference ? shop::csv_price(*one.difference, decimals) : "") + ',' +
           shop::csv_price(one.left, decimals) + ',' + currency + "\r\n";
}

Handling list_closings(const RouteContext& context, http::Request& request, ClosingsQuery query,
                       Answers<ClosingPage> reply) {
    CO_TRY(view, co_await context.settings.read(step_deadline(context, request.deadline)));
    std::string csv = std::string(shop::csv_byte_order_mark) +
                      "till,closing,day,by,opening,cash_takings,cash_refunds,cash_for_gift_cards,moved,"
                      "expected,counted,difference,left,currency\r\n";
    for (ReadClosings wanted = static_cast<const ReadClosings&>(query);;) {
        CO_TRY(page, co_await ask_ledger(context, method::read_closings, wanted, request.deadline));
        if (query.format == "json") co_return reply(page).with("Cache-Control", "no-store");
        for (const TillClosing& one : page.closings)
            csv += closing_csv_line(one, view->settings.time_zone, context.config.currency);
        if (!page.next) co_return csv_response(std::move(csv), "closings-" + query.name);
        wanted.after = *page.next;
    }
}

} // namespace

Checking<shop::MoneyBooked> book_money(const RouteContext& context, shop::EncodedCommand command,
                                       std::string key, base::TimePoint deadline) {
    auto outcome = co_await context.link.propose(std::move(command), deadline);
    if (!outcome) co_return change_failure(outcome.error(), true).with("Idempotency-Key", key);
    if (auto* booked = outcome->get<shop::MoneyBooked>()) co_return std::move(*booked);
    co_return pricing_refusal(context, *outcome).with("Idempotency-Key", key);
}

void till_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    constexpr std::uint64_t level = shop::ChangeTill::feature_level;
    constexpr RouteRules owners{.access = http::Access::owner, .level = level, .time = ledger_wait_max},
        staff{.access = http::Access::administrator, .level = level, .time = ledger_wait_max};
    const auto route = routes.of(context);
    route(get, "/v1/tills", staff, &list_tills);
    route(get, "/v1/tills/{name}", staff, &show_till);
    route(post, "/v1/tills/{name}/movements", staff, &move_cash);
    route(post, "/v1/tills/{name}/closings", staff, &close_till);
    route(get, "/v1/tills/{name}/closings", owners, &list_closings);
    route(get, "/v1/tills/{name}/closings/{closing}", staff, &show_closing);
    route(get, "/v1/tills/{name}/closings/{closing}/paper", staff, &print_closing);
}

} // namespace bookstore::roles::frontend
