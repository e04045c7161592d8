// Changes to orders and stray payments.

#include <boost/algorithm/string/split.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/protocol/order_actions.hpp>

#include "roles/frontend/orders/order_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

http::Response order_change_failure(boost::system::error_code failure, bool has_key) {
    if (failure == base::Errc::not_found) return unknown_order();
    if (!base::outcome_is_unknown(failure) || has_key) return change_failure(failure, true);
    return http::problem_from(failure,
                              "The outcome could not be established in time. Look at the order before "
                              "repeating the request, or send an Idempotency-Key.");
}

http::Response tax_may_be_outdated() {
    return http::problem_from(base::Errc::outcome_unknown,
                              "The correction may be incomplete. Repeat the request.");
}

/// Adds the author to the terms of `command`. Refuses a command whose feature level is not reached.
Checked<void> prepare_change(const RouteContext& context, const http::Request& request,
                             shop::ChangeOrder& command) {
    if (request.header("If-None-Match"))
        return http::problem(400, "A change to an order takes If-Match, but not If-None-Match.");
    command.terms.author = author_of(context.node, request);
    if (!command.terms.key.empty()) command.terms.at = command.terms.author.at;
    const auto level = context.link.missing_level(shop::EncodedCommand(command).bytes);
    return level ? context.levels.refusal(*level) : Checked<void>();
}

/// Sets a payment's time from its date. Refuses a day before the order's, which could change a filed report.
Checked<void> set_time(shop::Payment& payment, const shop::OrderView& order, const std::string& time_zone,
                       base::WallTime now) {
    if (payment.date.empty()) return {};
    const auto day = base::parse_day(payment.date);
    const std::string first = base::local_day(std::min(order.at, now), time_zone),
                      last = base::local_day(now, time_zone);
    if (!day || payment.date < first || payment.date > last)
        return http::problem(400, "date must be a day from the order's, " + first + ", to today, " + last);
    constexpr std::int64_t noon_seconds = std::int64_t{12} * 3'600;
    payment.at = shop::later_by(base::start_of_day(*day, time_zone), noon_seconds);
    return {};
}

/// Stores the recipient of an invoice, and returns the id for shop::Invoice::billing. Data that no invoice
/// uses is erased.
Checking<std::uint64_t> store_billing(const RouteContext& context, shop::OrderNumber order,
                                      shop::Billing given, base::TimePoint deadline) {
    // A repetition gets the same id. No checkout's key has a line break.
    const std::uint64_t key_hash = base::hash64(std::to_string(number(order)) + "\n" + record::encode(given));
    const shop::StoreCustomer command{key_hash, shop::Customer::of(given), context.node.scheduler.wall_now()};
    CO_TRY(outcome, co_await context.link.ask(method::store_customer, command, deadline));
    if (const auto* stored = std::get_if<shop::CustomerStored>(&outcome)) co_return stored->id;
    co_return base::Errc::overloaded;
}

/// Returns the recipient for an invoice that replaces the one in `found`, or 0 if the recipient stays. It has
/// the customer's present reason and reference. If the old invoice names the customer, it also has the
/// corrected name and address. `former` is the address before a correction that is under way.
Checking<std::uint64_t> corrected_billing(const RouteContext& context, const ReadOrderAnswer& found,
                                          std::optional<shop::Address> former, base::TimePoint deadline) {
    if (!found.order || !found.customer || found.erased) co_return std::uint64_t{0};
    const shop::OrderView& order = *found.order;
    const shop::Customer& customer = *found.customer;
    const shop::Invoice* invoice = order.invoice();
    if (invoice == nullptr || (order.corrections == 0 && !former)) co_return std::uint64_t{0};
    CO_TRY(stored, co_await context.link.ask(method::read_billing, invoice->billing, deadline));
    const shop::Billing before = stored.value_or(shop::Billing());
    shop::Billing billing = customer.with_remarks(before);
    if (invoice->outdated || (former && before.name == customer.name && before.address == former)) {
        billing.name = customer.name;
        billing.address = customer.address;
    }
    if (billing == before || billing.problem()) co_return std::uint64_t{0};
    co_return co_await store_billing(context, order.number, std::move(billing), deadline);
}

Call<ReadOrderAnswer> read_with_customer(const RouteContext& context, shop::OrderNumber order,
                                         base::TimePoint deadline) {
    return context.link.read({.number = order, .with_customer = true, .with_erasure = true}, deadline);
}

/// Whether `action` replaces the order's invoice, or issues it again.
bool renews_invoice(shop::ChangeOrder::Action action, const shop::OrderView& order) {
    using enum shop::ChangeOrder::Action;
    const shop::StaffStep* step = shop::last_step(order);
    return action == replace_invoice || action == correct_tax_class || (action == pay && order.lapsed) ||
           (action == undo && step != nullptr && step->kind == shop::step_kind::cancellation);
}

/// Adds the issuer, the day and the recipient that `command` needs if it gives the order a new invoice.
Checking<void> add_invoice_terms(const RouteContext& context, const shop::Settings& settings,
                                 const ReadOrderAnswer& found, shop::ChangeOrder& command,
                                 base::TimePoint deadline) {
    command.issuer = issuer_of(settings, command.terms.author.at);
    if (found.order && found.order->due_days > 0) command.terms.day = context.link.today(settings.time_zone);
    CO_TRY(billing, co_await corrected_billing(context, found, std::nullopt, deadline));
    command.billing = billing;
    const shop::Invoice* former = found.order ? found.order->invoice() : nullptr;
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): only an order has an invoice
    if (former == nullptr || !renews_invoice(command.action, *found.order)) co_return Checked<void>();
    const std::uint64_t id = billing != 0 ? billing : former->billing;
    CO_TRY(named, co_await context.link.ask(method::read_billing, id, deadline));
    const shop::Billing recipient = named.value_or(shop::Billing());
    command.issuer->asks = needs_invoice_question(settings, &recipient, command.terms.confirmed);
    co_return Checked<void>();
}

/// Sets the rates of the order's place, which must have the command's class.
Checked<void> add_tax_rates(const shop::Settings& settings, const shop::OrderView& order,
                            const std::optional<shop::Customer>& customer, shop::ChangeOrder& command) {
    const std::string place = order.tax_place().value_or("");
    shop::Destination to = destination_of(customer.value_or(shop::Customer()));
    if (place.empty() || to.country != place.substr(0, 2)) // the address may be erased
        to = {place.substr(0, 2), place.substr(std::min<std::size_t>(place.size(), 3))};
    const auto tariff = tariff_for(settings, "", to);
    if (!tariff.value) return http::problem(400, tariff.problem);
    const std::vector<shop::TaxRate>& rates = tariff.value->rates;
    const std::string known = rates.empty() ? "" : rate_of(command.text, rates).tax_class;
    if (base::lower_ascii(known) != base::lower_ascii(command.text))
        return http::problem(400, "tax_class must be one of the classes in the setting taxes");
    command.tariff = tariff.value;
    return {};
}

/// Prepares a command that may give the order its first invoice. `given`: the invoice's recipient, if that is
/// not the customer.
Checking<void> prepare_invoice(const RouteContext& context, const shop::Settings& settings,
                               const ReadOrderAnswer& found, shop::ChangeOrder& command,
                               std::optional<shop::Billing>& given, base::TimePoint deadline) {
    CO_CHECK(co_await add_invoice_terms(context, settings, found, command, deadline));
    const bool is_first = !found.order || found.order->invoice() == nullptr;
    const bool replaces = command.action == shop::ChangeOrder::Action::replace_invoice && !is_first;
    const shop::Customer customer = found.customer.value_or(shop::Customer());
    if (given) given = customer.with_remarks(*given);
    std::optional<shop::Billing> recipient = given;
    if (!recipient && !replaces && found.customer)
        recipient = found.erased ? customer.as_billing() : customer.with_remarks(customer.as_billing());
    if (const shop::Billing named = recipient.value_or(shop::Billing()); is_first || (replaces && given))
        command.issuer->asks = needs_invoice_question(settings, &named, command.terms.confirmed);
    if (recipient && !recipient->problem()) {
        CO_TRY(stored, co_await store_billing(context, command.order, *recipient, deadline));
        command.billing = stored;
    }
    co_return Checked<void>();
}

/// An order with days to pay gets its invoice when it leaves. Otherwise it would never fall due.
Checking<void> prepare_shipment(const RouteContext& context, const shop::Settings& settings,
                                shop::ChangeOrder& command, base::TimePoint deadline) {
    const auto found = co_await read_with_customer(context, command.order, deadline);
    if (!found) co_return base::outcome_is_unknown(found.error()) ? base::Errc::not_ready : found.error();
    const auto& order = found->order;
    if (!order) co_return unknown_order();
    if (order->due_days == 0 || order->invoice() != nullptr) co_return Checked<void>();
    std::optional<shop::Billing> recipient;
    co_return co_await prepare_invoice(context, settings, *found, command, recipient, deadline);
}

Handling change_order(const RouteContext& context, const http::Request& request, shop::ChangeOrder command,
                      int status, std::string credited_code) {
    CO_CHECK(co_await note_book(context, std::move(credited_code), command.gift_card, request.deadline));
    CO_CHECK(co_await complete_change(context, request, command));
    const bool undoes = command.action == shop::ChangeOrder::Action::undo;
    shop::OrderChanged change;
    CO_TRY(made, co_await make_order_change(context, std::move(command), request.deadline, &change));
    if (undoes) co_return co_await shown_undoing(context, std::move(made), request, std::move(change));
    co_return shown_order(context, std::move(made), request, status, change);
}

/// Answers with the invoice instead of the order.
Handling issue_invoice(const RouteContext& context, const http::Request& request, shop::ChangeOrder command,
                       json::NewInvoice wanted, int status) {
    if (wanted.replace) command.action = shop::ChangeOrder::Action::replace_invoice;
    CO_CHECK(prepare_change(context, request, command));
    if (wanted.billing && wanted.billing->has_remarks())
        co_return http::problem(400, "An invoice takes tax_exempt and reference from the order's customer.");
    CO_TRY(found, co_await read_with_customer(context, command.order, request.deadline));
    CO_TRY(view, co_await context.settings.read(request.deadline));
    CO_CHECK(
        co_await prepare_invoice(context, view->settings, found, command, wanted.billing, request.deadline));
    CO_TRY(made, co_await make_order_change(context, command, request.deadline));
    const auto& order = made.order;
    const shop::Invoice* invoice = order ? order->invoice() : nullptr;
    if (invoice == nullptr) co_return order_change_failure(base::Errc::outcome_unknown, true);
    if (wanted.billing && invoice->billing != command.billing) {
        CO_TRY(named, co_await context.link.ask(method::read_billing, invoice->billing, request.deadline));
        if (named != wanted.billing)
            co_return http::problem(
                409,
                "The order has the invoice " + invoice->number +
                    R"( for another recipient. )"
                    R"(To credit it and issue a new one, send "replace": true with a new Idempotency-Key.)",
                "invoice-exists", R"("replace":true,"invoice":)" + record::to_json(invoice->number));
    }
    co_return Reply(*invoice, status)
        .with("Location",
              "/v1/orders/" + std::to_string(number(command.order)) + "/papers/" + invoice->number);
}

struct RefundPath : OrderPath {
    std::string id;
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): readers know a record's exact type
    void read(http::Parameters& given) {
        OrderPath::read(given);
        id = given.segment("id");
        if (record::problem_with_text("id", id, {.max = 200}))
            given.refuse("id", "must be the id of a refund");
    }
};

/// The copies that would come back: ?lines=3:2,5:1 by item, or ?line=1:2,2:1 by line. Without either, all
/// that are left.
struct PlannedReturn : OrderPath {
    std::optional<std::vector<shop::ReturnedLine>> lines;
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): as above
    void read(http::Parameters& given) {
        OrderPath::read(given);
        read_copies(given, "lines");
        read_copies(given, "line");
    }

private:
    void read_copies(http::Parameters& given, const std::string& name) {
        const auto text = given.text({name});
        if (!text) return;
        std::vector<shop::ReturnedLine>& all = lines ? *lines : lines.emplace();
        std::vector<std::string> words;
        if (!text->empty()) boost::split(words, *text, [](char c) { return c == ','; });
        for (const std::string_view word : words) {
            const std::size_t colon = std::min(word.find(':'), word.size());
            const auto quantity =
                colon == word.size() ? 1 : json::parse_positive(word.substr(colon + 1)).value_or(0);
            const std::uint64_t id = json::parse_positive(word.substr(0, colon)).value_or(0);
            all.push_back({shop::ItemId{name == "line" ? 0 : id}, static_cast<std::int64_t>(quantity),
                           static_cast<std::int64_t>(name == "line" ? id : 0)});
        }
        if (record::check(shop::Return{lines}))
            given.refuse(name, std::string(name == "line" ? "must be lines" : "must be items") +
                                   " with their copies, such as 3:2,5:1, or empty");
    }
};

Handling suggest_refund(const RouteContext& context, http::Request& request, PlannedReturn planned,
                        Answers<json::SuggestedRefund> reply) {
    const ReadOrder wanted{planned.order};
    CO_TRY(found, co_await context.link.read(wanted, request.deadline));
    const std::optional<shop::OrderView>& order = found.order;
    if (!order) co_return unknown_order();
    std::vector<shop::ReturnedLine> copies = planned.lines.value_or(std::vector<shop::ReturnedLine>());
    for (std::size_t i = 0; i < order->lines.size() && !planned.lines; ++i)
        copies.push_back({order->lines[i].item, order->lines[i].quantity, order->line_at(i)});
    std::erase_if(copies, [&](const shop::ReturnedLine& one) {
        return one.line == 0 && order->index_of(one.item) == order->lines.size();
    });
    const auto named = order->lines_for(copies);
    if (!named) co_return refusal_response(shop::Refused{shop::Refused::Reason::not_in_order}.refusal());
    co_return reply(json::SuggestedRefund{shop::suggested_refund(*order, *named, context.levels.of_shop())});
}

struct PaymentsAfter : FindStrayPayments {
    void read(http::Parameters& given) { read_after(given, after, "the id of a payment"); }
};

struct PaymentPath {
    std::string id;
    void read(http::Parameters& given) { id = given.segment("payment_id"); }
};

Handling list_stray_payments(const RouteContext& context, http::Request& request, PaymentsAfter wanted,
                             Answers<FoundStrayPayments> reply) {
    CO_TRY(found, co_await context.link.ask(method::find_stray_payments, wanted, request.deadline));
    co_return reply(found);
}

Handling change_stray_payment(const RouteContext& context, http::Request& request, PaymentPath path) {
    using Action = shop::ChangeStrayPayment::Action;
    const bool refunds = request.path.ends_with("/refund");
    const shop::ChangeStrayPayment command{
        refunds ? Action::refund : Action::settle, path.id, {}, author_of(context.node, request)};
    CO_TRY(outcome, co_await context.link.propose(command, request.deadline));
    const auto* noted = outcome.get<shop::PaymentNoted>();
    if (noted == nullptr) co_return change_response(outcome, 0);
    if (noted->payment.status != (refunds ? shop::stray_status::refunded : shop::stray_status::settled))
        co_return http::problem(409, "The payment is " + noted->payment.status + " already.",
                                "payment-state");
    co_return noted->payment;
}

} // namespace

void order_change_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    const auto route = routes.of(context);
    for_each_order_route([&]<typename Body>(OrderRoute<Body> row) {
        using Path = std::conditional_t<std::is_same_v<Body, json::OneRefund>, RefundPath, OrderPath>;
        // NOLINTBEGIN(performance-unnecessary-value-param): a handler that waits takes its inputs by value
        const auto handle = [&context, row](http::Request& request, OrEmpty<Body> body, Path path,
                                            Confirmation answers, shop::ChangeTerms terms) {
            terms.confirmed = answers.confirmed;
            shop::ChangeOrder command{.action = row.action, .order = path.order, .terms = std::move(terms)};
            if constexpr (std::is_same_v<Body, json::NewInvoice>) {
                return issue_invoice(context, request, std::move(command), std::move(body), row.status);
            } else {
                body.fill(command);
                if constexpr (std::is_same_v<Path, RefundPath>) command.text = std::move(path.id);
                std::string code;
                if constexpr (requires { body.credited_code(); }) code = body.credited_code();
                return change_order(context, request, std::move(command), row.status, std::move(code));
            }
        };
        // NOLINTEND(performance-unnecessary-value-param)
        route(row.verb, "/v1/orders/{number}/" + std::string(row.part), {row.access, for_staff.level},
              handle);
    });
    route(get, "/v1/orders/{number}/suggested-refund", for_staff, &suggest_refund);
    route(get, "/v1/payments", for_staff, &list_stray_payments);
    route(post, "/v1/payments/{payment_id}/refund", for_staff, &change_stray_payment);
    route(post, "/v1/payments/{payment_id}/settlement", for_staff, &change_stray_payment);
}

Checking<void> complete_change(const RouteContext& context, const http::Request& request,
                               shop::ChangeOrder& command) {
    using enum shop::ChangeOrder::Action;
    CO_CHECK(prepare_change(context, request, command));
    if (command.action == ship || command.action == ready) {
        CO_TRY(view, co_await context.settings.read(request.deadline));
        command.terms.day = context.link.today(view->settings.time_zone);
        if (command.action == ship)
            CO_CHECK(co_await prepare_shipment(context, view->settings, command, request.deadline));
    }
    // An order that opens again, or gets other rates, gets a new invoice.
    if (command.action == pay || command.action == undo || command.action == correct_tax_class) {
        CO_TRY(view, co_await context.settings.read(request.deadline));
        const shop::Settings& settings = view->settings;
        const auto found = co_await read_with_customer(context, command.order, request.deadline);
        if (!found) co_return base::outcome_is_unknown(found.error()) ? base::Errc::not_ready : found.error();
        const auto& order = found->order;
        if (!order) co_return unknown_order();
        if (command.action == correct_tax_class)
            CO_CHECK(add_tax_rates(settings, *order, found->customer, command));
        if (command.payment)
            CO_CHECK(set_time(*command.payment, *order, settings.time_zone, command.terms.author.at));
        CO_CHECK(co_await add_invoice_terms(context, settings, *found, command, request.deadline));
    }
    if (command.action == withdraw) {
        const ReadOrder wanted{command.order};
        CO_TRY(found, co_await context.link.read(wanted, request.deadline));
        if (const auto& order = found.order; !order || !may_read(context.config, request, order->key))
            co_return http::problem(
                404, "There is no such order, or it is somebody else's. Send its Idempotency-Key.",
                "unknown-order");
        command.terms.key.clear(); // the checkout has used it
    }
    co_return Checked<void>();
}

Checking<ReadOrderAnswer> make_order_change(const RouteContext& context, shop::ChangeOrder command,
                                            base::TimePoint deadline, shop::OrderChanged* change) {
    // The catalog knows only versions. It refuses an outdated tag, unless the key has made its change
    // already.
    if (auto tags = command.terms.expected.value_or(std::vector<std::uint64_t>());
        !tags.empty() && std::ranges::max(tags) >= order_versions_max) {
        const ReadOrder present{.number = command.order, .with_customer = true};
        CO_TRY(before, co_await context.link.read(present, deadline));
        std::ranges::replace(tags, tag_number(before), tag_number(before) % order_versions_max);
        command.terms.expected = std::move(tags);
    }
    const bool repeatable = command.is_repeatable();
    const auto outcome = co_await context.link.change(command, deadline);
    if (!outcome) co_return order_change_failure(outcome.error(), repeatable);
    const auto* changed = outcome->get<shop::OrderChanged>();
    if (changed == nullptr) co_return change_response(*outcome, 0);
    if (change != nullptr) *change = *changed;
    const ReadOrder wanted{command.order, "", changed->entry, true};
    auto found = co_await context.link.read(wanted, deadline);
    if (!found || !found->order) co_return order_change_failure(base::Errc::outcome_unknown, repeatable);
    co_return std::move(*found);
}

Checking<void> follow_country(const RouteContext& context, const http::Request& request,
                              ReadOrderAnswer& found, shop::Address former) {
    const auto view = co_await context.settings.read(request.deadline);
    if (!view) co_return tax_may_be_outdated();
    const shop::Settings& settings = (*view)->settings;
    const shop::OrderView order = found.order.value_or(shop::OrderView());
    const shop::Customer customer = found.customer.value_or(shop::Customer());
    const std::string from =
        order.country.value_or(settings.is_shipped(order.delivery) ? former.country : "");
    if (from.empty() || !customer.address) co_return Checked<void>();
    const shop::Destination place = destination_of(customer);
    const std::string& to = place.country;
    const auto tariff = tariff_for(settings, "", place).value;
    const bool is_exact = record::has_member(request.body, "address");
    const bool unrated = !order.exempt && lacks_tax_rate(settings, place);
    if (!tariff ||
        (from == to && (!is_exact || (tariff->area == order.tax_area && (unrated || !order.unrated)))))
        co_return Checked<void>();

    CO_TRY(billing, co_await corrected_billing(context, found, former, request.deadline));
    shop::ChangeOrder command{shop::ChangeOrder::Action::change_tax, order.number, to};
    command.terms.author = author_of(context.node, request);
    command.terms.expected.emplace(1, order.version); // a late copy must not undo a later correction
    command.issuer = issuer_of(settings, command.terms.author.at);
    if (order.due_days > 0) command.terms.day = context.link.today(settings.time_zone);
    command.tariff = tariff;
    command.unrated = unrated;
    command.billing = billing;
    auto made = co_await make_order_change(context, std::move(command), request.deadline);
    if (!made) co_return made.error().status == 409 ? made.error() : Rejection(tax_may_be_outdated());
    found.order = std::move(made->order);
    co_return Checked<void>();
}

} // namespace bookstore::roles::frontend
