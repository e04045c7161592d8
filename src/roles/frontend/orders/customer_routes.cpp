// PATCH and DELETE /v1/orders/{number}/customer.
#include <boost/algorithm/string/join.hpp>

#include <bookstore/base/hash.hpp>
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
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): readers know a record's exact type
    void read(http::Parameters& given) {
        OrderPath::read(given);
        given.choice("keep", keep, {"invoices"});
    }
};

/// The patch that leaves only the recipient, if an invoice has it in the customer's own row.
std::optional<std::string> reduce_to_recipient(const shop::OrderView& order,
                                               const std::optional<shop::Customer>& customer) {
    if (!customer || !customer->billing ||
        std::ranges::count(order.issued(), order.customer, &shop::Invoice::billing) == 0)
        return std::nullopt;
    return R"({"email":null,"address":null,"phone":null,"note":null,"name":)" +
           record::to_json(customer->billing->name) + "}";
}

/// The tax needs the state of some addresses.
Checking<void> check_address(const RouteContext& context, const http::Request& request,
                             const ReadOrderAnswer& found) {
    const auto corrected =
        found.customer ? patched_customer(*found.customer, request.body).value : std::nullopt;
    const bool is_shipped = found.order && !found.order->country.value_or("").empty();
    if (!corrected || !is_shipped || !record::has_member(request.body, "address")) co_return Checked<void>();
    const auto view = co_await context.settings.read_or_last();
    const auto tariff = tariff_for(view->settings, "", destination_of(*corrected));
    co_return tariff.value ? Checked<void>() : Checked<void>(http::problem(400, tariff.problem));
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
    command.terms.key = base::sha256_hex(
        record::to_json(std::vector{secret, known.key, command.text, before.email, request.body}));
    command.terms.at = command.terms.author.at;
    if (request.header("If-Match").value_or("*") != "*") command.terms.expected.emplace(1, known.version);
    if (before.email != after.email)
        CO_CHECK(co_await store_former_email(context, command, before.email, request.deadline));
    CO_TRY(noted, co_await make_order_change(context, std::move(command), request.deadline));
    const shop::OrderView then = noted.order.value_or(known);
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

/// Corrects the data with the merge patch in the body, or erases it.
Handling edit_customer_of_order(const RouteContext& context, http::Request& request, Erasure path) {
    std::optional<std::string> patch;
    if (request.verb == http::Verb::patch) patch = request.body;
    const bool is_conditional = request.header("If-Match").value_or("*") != "*";
    const ReadOrder wanted{.number = path.order,
                           .with_customer = patch || !path.keep.empty() || is_conditional,
                           .with_erasure = !patch && is_conditional};
    auto found = co_await context.link.read(wanted, request.deadline);
    if (!found) co_return found.error();
    CO_CHECK(check_version(request, *found));
    if (patch) CO_CHECK(co_await check_address(context, request, *found));
    if (patch) CO_CHECK(co_await tax_old_order(context, request, *found));

    const shop::OrderView order = found->order.value_or(shop::OrderView());
    if (!path.keep.empty()) patch = reduce_to_recipient(order, found->customer);
    EditCustomer edit{order.customer, patch, patch ? found->customer : std::nullopt};
    // The journal gets a hash of this and of personal data, which a short key would let somebody guess.
    std::string secret(request.header("Idempotency-Key").value_or(""));
    if (secret.size() < secret_bytes_min) secret = context.node.random.uuid();
    base::result<EditCustomerAnswer> answer;
    for (bool again = true; again; edit.seen = answer ? answer->customer : std::nullopt) {
        const shop::Customer seen = edit.seen.value_or(shop::Customer());
        if (edit.seen && path.keep.empty())
            CO_CHECK(co_await note_correction(context, request, secret, seen, *found));
        const auto call = edit.seen ? method::edit_seen_customer : method::edit_customer;
        answer = co_await context.link.ask(call, edit, request.deadline);
        again = answer && answer->outdated;
        if (again && is_conditional) co_return http::problem(412, "The order has changed; read it again.");
    }
    if (!answer) co_return answer.error();
    if (!answer->problem.empty()) co_return http::problem(400, answer->problem);
    if (!path.keep.empty()) co_return no_content();
    if (!edit.patch) co_return co_await erase_recipients(context, order, request.deadline);
    if (!answer->customer)
        co_return http::problem(409,
                                "The order has no personal data to correct: it is erased, or there was none.",
                                "order-state");
    const shop::Address former = found->customer.value_or(shop::Customer()).address.value_or(shop::Address());
    found->customer = answer->customer;
    auto taxed = co_await follow_country(context, request, *found, former);
    // Somebody else may have changed the order since it was read.
    for (int tries = 1; !taxed && taxed.error().status == 503 && tries < tax_tries_max; ++tries) {
        found = co_await context.link.read(wanted, request.deadline);
        if (!found) break;
        taxed = co_await follow_country(context, request, *found, former);
    }
    if (!taxed) co_return taxed.error();
    found->customer = std::move(answer->customer); // a repeated read may have a later correction
    co_return shown_order(context, std::move(*found), request);
}

Handling correct_customer(const RouteContext& context, http::Request& request, OrderPath path) {
    return edit_customer_of_order(context, request, {path, ""});
}

} // namespace

std::uint64_t tag_number(const ReadOrderAnswer& found) {
    if (!found.order) return 0;
    const bool is_corrected = found.order->corrections > 0 && found.customer;
    // The number stays exact in JavaScript.
    const std::uint64_t hash = is_corrected ? base::hash64(record::encode(found.customer)) >> 32U : 0;
    return hash * order_versions_max + found.order->version;
}

void customer_routes(Routes& routes, const RouteContext& context) {
    RouteRules rules{for_staff.access, for_staff.level, BodyType::any};
    rules.time = 2 * context.node.config.http.request_time; // it makes several writes to both groups in turn
    const auto route = routes.of(context);
    route(http::Verb::patch, "/v1/orders/{number}/customer", rules, &correct_customer);
    route(http::Verb::delete_, "/v1/orders/{number}/customer", rules, &edit_customer_of_order);
}

} // namespace bookstore::roles::frontend
