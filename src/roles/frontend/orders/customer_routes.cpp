// PATCH and DELETE /v1/orders/{number}/customer.
#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/protocol/customer_patch.hpp>
#include <bookstore/shop/customers.hpp>

#include "roles/frontend/orders/order_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

constexpr int tax_tries_max = 3;
constexpr std::size_t secret_bytes_min = 20;

/// Each invoice that was made on request has its recipient in a row of its own.
Handling erase_recipients(const RouteContext& context, const shop::OrderView& order,
                          base::TimePoint deadline) {
    for (const shop::Invoice& invoice : order.issued()) {
        if (invoice.is_credit_note() || invoice.billing == order.customer) continue;
        const EditCustomer erasure{invoice.billing};
        CO_CHECK(co_await context.link.ask(method::edit_customer, erasure, deadline));
    }
    co_return no_content();
}

struct Erasure : OrderPath {
    std::string keep;
    Confirmation answers = {};
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): readers know a record's exact type
    void read(http::Parameters& given) {
        OrderPath::read(given);
        given.choice("keep", keep, {"invoices"});
        answers.read(given);
    }
};

Checked<void> ask_before_erasure(const ReadOrderAnswer& found, shop::Questions confirmed) {
    shop::NeedsConfirmation asked;
    if (const auto& order = found.order;
        order && found.customer && !found.erased && (order->is_open() || shop::balance_of(*order) != 0))
        asked.ask(shop::Question::open_order, confirmed);
    return asked.questions.empty() ? Checked<void>() : Rejection(refusal_response(asked));
}

/// The patch that leaves only the recipient, if an invoice has it in the customer's own row.
std::optional<std::string> reduce_to_recipient(const shop::OrderView& order,
                                               const std::optional<shop::Customer>& customer) {
    if (!customer || !customer->billing ||
        std::ranges::count(order.issued(), order.customer, &shop::Invoice::billing) == 0)
        return std::nullopt;
    return R"({"email":null,"address":null,"phone":null,"note":null,"tax_exempt":null,"reference":null,"name":)" +
           record::to_json(customer->billing->name) + "}";
}

/// Checks a corrected address: the shop must deliver to its country, and some addresses need a state for the
/// tax. A new tax area replaces the invoice after the address has been stored, so any confirmation for that
/// invoice must be requested now.
Checking<void> check_address(const RouteContext& context, const http::Request& request,
                             const ReadOrderAnswer& found, shop::Questions confirmed) {
    const auto corrected =
        found.customer ? patched_customer(*found.customer, request.body).value : std::nullopt;
    const bool is_shipped = found.order && !found.order->country.value_or("").empty();
    if (!corrected || !is_shipped || !record::has_member(request.body, "address")) co_return Checked<void>();
    const auto view = co_await context.settings.read_or_last();
    const shop::Settings& settings = view->settings;
    const shop::OrderView& order = *found.order;
    const shop::Destination to = destination_of(*corrected);
    const bool moves = order.country != to.country;
    const auto serves = [&](const shop::Delivery& line) {
        return !line.countries.empty() && settings.find_delivery(line.name, to.country) == &line;
    };
    if (moves && corrected->address && std::ranges::none_of(settings.deliveries, serves))
        co_return http::problem(400, "No delivery in the settings goes to " + to.country + ".", "not-served");
    const auto tariff = tariff_for(settings, "", to);
    if (!tariff.value) co_return http::problem(400, tariff.problem);

    const shop::Invoice* invoice = order.invoice();
    if (invoice == nullptr || order.is_cancelled() || (!moves && tariff.value->area == order.tax_area))
        co_return Checked<void>();
    CO_TRY(named, co_await context.link.ask(method::read_billing, invoice->billing, request.deadline));
    const shop::Billing recipient = named.value_or(shop::Billing());
    if (!needs_invoice_question(settings, &recipient, confirmed)) co_return Checked<void>();
    shop::NeedsConfirmation asked;
    asked.ask(shop::Question::incomplete_invoice, confirmed);
    co_return refusal_response(asked);
}

/// An order without an account has no country of tax but its address. So its tax changes first: after the
/// address, a repeated request could not tell that the country is new.
Checking<void> tax_old_order(const RouteContext& context, const http::Request& request,
                             ReadOrderAnswer& found) {
    if (!found.order || found.order->country || !found.customer) co_return Checked<void>();
    const shop::Address former = found.customer->address.value_or(shop::Address());
    ReadOrderAnswer corrected{found.order, patched_customer(*found.customer, request.body).value};
    if (!corrected.customer) co_return Checked<void>(); // the order server refuses the patch
    auto taxed = co_await follow_country(context, request, corrected, former);
    found.order = std::move(corrected.order);
    co_return taxed;
}

std::vector<std::string> corrected_members(const shop::Customer& before, const shop::Customer& after) {
    std::vector<std::string> names;
    if (before.name != after.name) names.emplace_back("name");
    if (before.email != after.email) names.emplace_back("email");
    if (before.address != after.address) names.emplace_back("address");
    if (before.phone != after.phone) names.emplace_back("phone");
    if (before.note != after.note) names.emplace_back("note");
    if (before.tax_exempt != after.tax_exempt) names.emplace_back("tax_exempt");
    if (before.reference != after.reference) names.emplace_back("reference");
    return names;
}

/// Keeps the address for its notice, unless the confirmation has failed to reach it: then it is mistyped.
Checking<void> store_former_email(const RouteContext& context, const shop::ChangeOrder& correction,
                                  std::string email, base::TimePoint deadline) {
    if (email.empty() || context.config.mail.server.empty()) co_return Checked<void>();
    const MailsRequest wanted{correction.order};
    CO_TRY(unsent, co_await context.link.ask(method::unsent_mails, wanted, deadline));
    for (const shop::UnsentMail& mail : unsent.mails)
        if (mail.about == shop::entry_type::order_placed && !mail.is_for_staff() && !mail.is_waiting())
            co_return Checked<void>();
    const shop::StoreCustomer former{shop::Customers::former_email_key(correction.terms.key),
                                     {"former address", std::move(email)},
                                     correction.terms.at};
    CO_TRY(stored, co_await context.link.store(former, deadline));
    if (!std::holds_alternative<shop::CustomerStored>(stored)) co_return base::Errc::overloaded;
    co_return Checked<void>();
}

/// The id of the recipient of the order's invoice if the correction makes that recipient outdated; else 0.
Checking<std::uint64_t> outdated_billing(const RouteContext& context, const shop::OrderView& order,
                                         const shop::Customer& before, const shop::Customer& after,
                                         base::TimePoint deadline) {
    const shop::Invoice* invoice = order.invoice();
    if (invoice == nullptr || invoice->outdated ||
        (before.name == after.name && before.address == after.address))
        co_return std::uint64_t{0};
    CO_TRY(stored, co_await context.link.ask(method::read_billing, invoice->billing, deadline));
    const shop::Billing named = stored.value_or(shop::Billing());
    co_return named.name == before.name&& named.address == before.address ? invoice->billing : 0;
}

/// Enters the correction of `before` into the journal, and gives the order in `found` its new version. The
/// entry precedes the change, so no failure can leave a change without one. Attempts with the same `secret`
/// share their entry, unless another correction lies between them.
Checking<void> note_correction(const RouteContext& context, const http::Request& request, std::string secret,
                               shop::Customer before, ReadOrderAnswer& found) {
    const shop::Customer after = patched_customer(before, request.body).value.value_or(before);
    if (!found.order || after == before) co_return Checked<void>();
    shop::ChangeOrder command{shop::ChangeOrder::Action::note_correction, found.order->number,
                              boost::join(corrected_members(before, after), " ")};
    command.terms.author = author_of(context.node, request);
    const shop::OrderView known = *found.order;
    CO_TRY(billing, co_await outdated_billing(context, known, before, after, request.deadline));
    command.billing = billing;
    command.terms.key = base::sha256_hex(
        record::to_json(std::vector{secret, known.key, command.text, before.email, request.body}));
    command.terms.at = command.terms.author.at;
    if (request.header("If-Match").value_or("*") != "*") command.terms.expected.emplace(1, known.version);
    if (before.email != after.email)
        CO_CHECK(co_await store_former_email(context, command, before.email, request.deadline));
    const auto noted = co_await make_order_change(context, std::move(command), request.deadline);
    // Report a 503 as an unknown outcome, because an earlier step of this request may have changed the order.
    if (!noted)
        co_return noted.error().status == 503 ? Rejection(base::Errc::outcome_unknown) : noted.error();
    const shop::OrderView then = noted->order.value_or(known);
    if (then.corrections < known.corrections)
        co_return co_await note_correction(context, request, context.node.random.uuid(), std::move(before),
                                           found);
    if (then.version > known.version) found.order = then;
    co_return Checked<void>();
}

/// A correction or an erasure changes the tag, so its repetition needs no match (RFC 9110, 13.1.1).
Checked<void> check_version(const http::Request& request, const ReadOrderAnswer& found) {
    if (!found.order) return unknown_order();
    if (!fails_if_match(request, entity_tag(tag_number(found)))) return {};
    if (request.verb == http::Verb::delete_ && found.order->corrections > 0 && found.erased) return {};
    if (request.verb == http::Verb::patch && found.customer &&
        patched_customer(*found.customer, request.body).value == found.customer)
        return {};
    return http::problem(412, "The order has changed; read it again.");
}

Handling erase_customer(const RouteContext& context, http::Request& request, Erasure path) {
    const ReadOrder wanted{.number = path.order, .with_customer = true, .with_erasure = true};
    CO_TRY(found, co_await context.link.read(wanted, request.deadline));
    CO_CHECK(check_version(request, found));
    CO_CHECK(ask_before_erasure(found, path.answers.confirmed));
    const shop::OrderView order = found.order.value_or(shop::OrderView());
    EditCustomer edit{order.customer};
    if (!path.keep.empty()) edit.patch = reduce_to_recipient(order, found.customer);
    CO_TRY(answer, co_await context.link.ask(method::edit_customer, edit, request.deadline));
    if (!answer.problem.empty()) co_return http::problem(400, answer.problem);
    if (!path.keep.empty()) co_return no_content();
    co_return co_await erase_recipients(context, order, request.deadline);
}

/// Applies the request's merge patch to the customer in `found`, unless `mark` shows that this has happened.
/// Returns the customer as it is then.
Checking<shop::Customer> apply_patch(const RouteContext& context, const http::Request& request,
                                     ReadOrderAnswer& found, const std::string& mark) {
    EditCustomer edit{found.order.value_or(shop::OrderView()).customer, request.body, found.customer, mark};
    // The journal gets a hash of this and of personal data, which a short key would let somebody guess.
    std::string secret(request.header("Idempotency-Key").value_or(""));
    if (secret.size() < secret_bytes_min) secret = context.node.random.uuid();
    while (edit.seen) {
        const shop::Customer seen = edit.seen.value_or(shop::Customer());
        const KeyUse use = use_of_key(seen, mark);
        if (use == KeyUse::same_request) co_return seen;
        if (use == KeyUse::other_request) co_return refusal_response(shop::KeyReused().refusal());
        if (edit.seen != found.customer && request.header("If-Match").value_or("*") != "*")
            co_return http::problem(412, "The order has changed; read it again.");
        CO_CHECK(co_await note_correction(context, request, secret, seen, found));
        CO_TRY(answer, co_await context.link.ask(method::edit_seen_customer, edit, request.deadline));
        if (!answer.problem.empty()) co_return http::problem(400, answer.problem);
        if (!answer.outdated && answer.customer) co_return answer.customer.value_or(shop::Customer());
        edit.seen = answer.customer;
    }
    co_return http::problem(
        409, "The order has no personal data to correct: it is erased, or there was none.", "order-state");
}

Handling correct_customer(const RouteContext& context, http::Request& request, OrderPath path,
                          Confirmation answers, shop::ChangeTerms terms) {
    const ReadOrder wanted{.number = path.order, .with_customer = true};
    auto found = co_await context.link.read(wanted, request.deadline);
    if (!found) co_return found.error();
    const std::string mark = terms.key.empty() ? "" : correction_mark(terms.key, request.body);
    const shop::Customer before = found->customer.value_or(shop::Customer());
    if (use_of_key(before, mark) == KeyUse::none) {
        CO_CHECK(check_version(request, *found));
        CO_CHECK(co_await check_address(context, request, *found, answers.confirmed));
        CO_CHECK(co_await tax_old_order(context, request, *found));
    }
    CO_TRY(corrected, co_await apply_patch(context, request, *found, mark));
    const shop::Address former = before.address.value_or(shop::Address());
    found->customer = corrected;
    auto taxed = co_await follow_country(context, request, *found, former);
    // Somebody else may have changed the order since it was read.
    for (int tries = 1; !taxed && taxed.error().status == 503 && tries < tax_tries_max; ++tries) {
        found = co_await context.link.read(wanted, request.deadline);
        if (!found) break;
        taxed = co_await follow_country(context, request, *found, former);
    }
    if (!taxed) co_return taxed.error();
    found->customer = std::move(corrected); // a repeated read may have a later correction
    co_return shown_order(context, std::move(*found), request);
}

} // namespace

std::uint64_t tag_number(const ReadOrderAnswer& found) {
    if (!found.order) return 0;
    const bool is_corrected = found.order->corrections > 0 && found.customer;
    // The number stays exact in JavaScript.
    const std::uint64_t hash = is_corrected ? base::hash64(record::to_json(found.customer)) >> 32U : 0;
    return hash * order_versions_max + found.order->version;
}

void customer_routes(Routes& routes, const RouteContext& context) {
    RouteRules rules{for_staff.access, for_staff.level, BodyType::any};
    rules.time = 2 * context.node.config.http.request_time; // it makes several writes to both groups in turn
    const auto route = routes.of(context);
    route(http::Verb::patch, "/v1/orders/{number}/customer", rules, &correct_customer);
    route(http::Verb::delete_, "/v1/orders/{number}/customer", rules, &erase_customer);
}

} // namespace bookstore::roles::frontend
