#include "roles/link/payments/stripe_link.hpp"

#include <algorithm>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/protocol/settings.hpp>

namespace bookstore::roles::payments {

using base::Errc;
using State = stripe::Session::State;

namespace {

const shop::Refund* refund_of(const shop::OrderView& order, shop::EntryNumber entry) {
    const auto found = std::ranges::find(order.refunds, std::to_string(number(entry)), &shop::Refund::id);
    return found == order.refunds.end() ? nullptr : &*found;
}

/// Whether the order has marked the refund of this entry as failed.
bool is_given_up(const std::optional<shop::OrderView>& order, shop::EntryNumber entry) {
    const shop::Refund* refund = order ? refund_of(*order, entry) : nullptr;
    return refund != nullptr && refund->failed;
}

/// Whether the shop has asked for `refund` in an entry that the order does not have.
bool is_lost(const shop::OrderView& order, const stripe::Refund& refund) {
    return refund.entry != shop::EntryNumber{} && refund_of(order, refund.entry) == nullptr;
}

} // namespace

bool StripeLink::is_configured(const NodeContext& context) {
    return context.outside != nullptr && !context.config.stripe.secret_key.empty();
}

StripeLink::StripeLink(ShopLink& shop, stripe::Client::Pace pace, HasHandled has_handled)
    : shop_(shop),
      client_(*shop.context().outside, shop.context().scheduler, shop.context().config.stripe, pace),
      has_handled_(std::move(has_handled)) {}

bool StripeLink::is_ours(const stripe::Session& session) const {
    return session.checkout != shop::EntryNumber{} &&
           session.concerns(shop_.context().config.checkout.url, shop_.context().gate->shop_id());
}

std::string StripeLink::describe(const boost::system::error_code& error) const {
    return client_.problem().empty() ? error.message() : client_.problem();
}

shop::Author StripeLink::author() const {
    return {"", shop_.context().scheduler.wall_now()};
}

Call<shop::JournalStatus> StripeLink::journal_status(base::TimePoint deadline) {
    const FetchJournal head;
    CO_TRY(answer, co_await shop_.ask(method::fetch_journal, head, deadline));
    if (answer.waiting) co_return Errc::not_ready;
    co_return answer.journal;
}

Call<void> StripeLink::receive(stripe::Event event, base::TimePoint deadline) {
    if (!event.related_id.empty()) {
        stripe::Request request = stripe::read_related(event);
        const auto body = co_await client_.send(std::move(request), deadline);
        if (!body) co_return body.error() == Errc::invalid_argument ? base::result<void>() : body.error();
        auto whole = stripe::parse_related(*body);
        if (!whole) co_return Errc::protocol_error;
        event = std::move(*whole);
    }
    if (event.session && is_ours(*event.session)) co_return co_await record(*event.session, deadline);
    if (!event.payment_id.empty()) co_return co_await review(event.payment_id, deadline);
    co_return base::result<void>();
}

// Sessions

Call<State> StripeLink::check(shop::Reservation checkout, bool expire, base::TimePoint deadline) {
    base::result<stripe::Session> session = Errc::invalid_argument;
    if (expire) {
        stripe::Request request = stripe::expire_session(checkout.session);
        session = co_await client_.session(std::move(request), deadline);
    }
    if (!session && session.error() == Errc::invalid_argument) { // Stripe expires only open sessions
        stripe::Request request = stripe::read_session(checkout.session);
        session = co_await client_.session(std::move(request), deadline);
    }
    // A session that Stripe does not know may belong to another key's account, and can still be paid there.
    if (!session && session.error() == Errc::invalid_argument) co_return Errc::unreachable;
    if (!session) co_return session.error();
    session->checkout = checkout.id;
    CO_CHECK(co_await record(*session, deadline));
    co_return session->state;
}

Call<void> StripeLink::record(stripe::Session session, base::TimePoint deadline) {
    if (session.state == State::paid) {
        if (session.amount == 0 || session.payment_id.empty()) co_return base::result<void>();
        CO_TRY(journal, co_await journal_status(deadline));
        shop::ConfirmPayment payment{.reservation = session.checkout,
                                     .session = session.id,
                                     .payment_id = session.payment_id,
                                     .amount = session.amount,
                                     .currency = session.currency};
        // Stripe repeats events for days, so a payment that a restore has lost may come by any path.
        payment.hold = session.checkout < journal.restored || session.checkout > journal.head.number;
        const std::uint64_t own_id = shop_.context().gate->shop_id();
        if (session.shop_id != 0 && own_id != 0 && session.shop_id != own_id) payment.hold = true;
        co_return co_await shop_.confirm(std::move(payment), session.deadline, deadline);
    }
    if (session.state != State::closed) co_return base::result<void>();
    const FindReservations wanted{session.checkout};
    CO_TRY(found, co_await shop_.find(wanted, deadline));
    if (found.empty() || !found.front().is_open() || found.front().session != session.id)
        co_return base::result<void>();
    using Action = shop::ChangeReservation::Action;
    auto command = shop::ChangeReservation::of(
        session.has_failed ? Action::payment_failed : Action::session_closed, found.front(), author());
    const auto changed = co_await shop_.change(std::move(command), deadline);
    if (!changed && changed.error() != Errc::not_found) co_return changed.error();
    co_return base::result<void>();
}

// Refunds and disputes

Call<std::optional<stripe::Session>> StripeLink::find_session(std::string payment_id,
                                                              base::TimePoint deadline) {
    const stripe::Filter filter{std::move(payment_id)};
    const auto sessions = co_await client_.page<stripe::Session>(filter, deadline);
    if (!sessions && sessions.error() != Errc::invalid_argument) co_return sessions.error();
    std::optional<stripe::Session> found;
    if (sessions && !sessions->objects.empty() && is_ours(sessions->objects.front()))
        found = sessions->objects.front();
    co_return found;
}

/// The event of a refund may come before that of its payment, so an unknown payment is confirmed first.
Call<ReadOrderAnswer> StripeLink::find_payment(std::string payment_id, base::TimePoint deadline) {
    const ReadOrder wanted{.payment_id = payment_id};
    auto known = co_await shop_.read(wanted, deadline);
    if (!known || known->payment_known) co_return known;
    CO_TRY(session, co_await find_session(payment_id, deadline));
    if (!session.has_value()) co_return known;
    CO_CHECK(co_await record(session.value_or(stripe::Session()), deadline));
    co_return co_await shop_.read(wanted, deadline);
}

/// Sums all refunds of the payment. The last refund pays only what the earlier ones have left, so the
/// customer is still owed money if any of them fails.
Call<void> StripeLink::review_stray_refund(std::string payment_id, base::TimePoint deadline) {
    CO_TRY(found, co_await find_stray(payment_id, deadline));
    const shop::StrayPayment stray = found.value_or(shop::StrayPayment());
    if (stray.status != shop::stray_status::refunded) co_return base::result<void>();
    // Check this before listing the refunds, so that the list includes a refund that counts as handled.
    const bool is_handled = has_handled_ && has_handled_(stray);
    const stripe::Filter filter{payment_id};
    CO_TRY(refunds, co_await client_.all<stripe::Refund>(filter, deadline));
    std::int64_t left = stray.amount;
    for (const stripe::Refund& refund : refunds)
        left -= refund.failed ? 0 : refund.amount;
    // Stripe does not list a refund that has not been sent, or that had nothing left to pay. If the staff
    // requested it and it is not handled yet, it will still be sent, so it has not failed. An automatic
    // refund is marked as failed so that it is not sent: a restore may have lost an earlier failure, after
    // which the staff paid by hand.
    const bool is_automatic = stray.refund == stray.id;
    const bool is_sent = std::ranges::contains(refunds, stray.refund, &stripe::Refund::entry);
    if (left <= 0 || !(is_sent || is_handled || is_automatic)) co_return base::result<void>();
    stripe::Refund last{};
    last.payment_id = payment_id;
    last.entry = stray.refund;
    last.failed = true;
    co_return co_await note_refund(std::nullopt, std::move(last), deadline);
}

Call<ReadOrderAnswer> StripeLink::review_refunds(std::string payment_id, base::TimePoint deadline) {
    const auto known = co_await find_payment(payment_id, deadline);
    if (!known || !known->payment_known) co_return known;
    const stripe::Filter filter{payment_id};
    CO_TRY(refunds, co_await client_.all<stripe::Refund>(filter, deadline));
    // Read the order again: the first read may lack the entries of refunds that Stripe has just listed.
    const ReadOrder wanted{.payment_id = payment_id};
    const auto current = co_await shop_.read(wanted, deadline);
    if (!current) co_return current.error();
    const std::optional<shop::OrderView>& order = current->order;
    if (!order && std::ranges::any_of(refunds, &stripe::Refund::failed)) {
        CO_CHECK(co_await review_stray_refund(payment_id, deadline));
        co_return current;
    }
    std::ranges::reverse(refunds);
    for (const stripe::Refund& refund : refunds) {
        // The refund may have failed after Stripe listed it.
        if (!refund.failed && is_given_up(order, refund.entry) && !is_given_up(known->order, refund.entry))
            co_return Errc::not_ready;
        CO_CHECK(co_await note_refund(order, refund, deadline));
    }
    co_return current;
}

Call<void> StripeLink::review_stray(std::string payment_id, base::TimePoint deadline) {
    const stripe::Filter filter{payment_id};
    CO_TRY(disputes, co_await client_.all<stripe::Dispute>(filter, deadline));
    CO_TRY(refunds, co_await client_.all<stripe::Refund>(filter, deadline));
    shop::ChangeStrayPayment note{shop::ChangeStrayPayment::Action::note_gone, payment_id, {}, author()};
    for (const stripe::Dispute& dispute : disputes)
        note.gone += dispute.status == "lost" ? dispute.amount : 0;
    for (const stripe::Refund& refund : refunds)
        note.gone += refund.failed ? 0 : refund.amount;
    const auto outcome = co_await shop_.propose(note, deadline);
    co_return outcome ? base::result<void>() : outcome.error();
}

Call<void> StripeLink::review(std::string payment_id, base::TimePoint deadline) {
    CO_TRY(known, co_await review_refunds(payment_id, deadline));
    const std::optional<shop::OrderView>& order = known.order;
    if (!order && known.payment_known) co_return co_await review_stray(payment_id, deadline);
    if (!order) co_return base::result<void>();
    const stripe::Filter filter{payment_id};
    CO_TRY(disputes, co_await client_.page<stripe::Dispute>(filter, deadline));
    // Oldest first.
    const std::size_t count = std::min<std::size_t>(disputes.objects.size(), shop::Dispute::count_max);
    const shop::OrderView before = *order;
    for (std::size_t i = count; i-- > 0;) {
        const stripe::Dispute& theirs = disputes.objects[i];
        const shop::Dispute dispute{theirs.id, theirs.status,
                                    theirs.amount > 0 ? theirs.amount : before.total};
        if (std::ranges::count(before.disputes, dispute) > 0 || dispute.status.empty()) continue;
        shop::ChangeOrder command{shop::ChangeOrder::Action::note_dispute, before.number, dispute.status};
        command.dispute = dispute;
        const auto noted = co_await change_order(std::move(command), deadline);
        if (!noted) co_return noted;
    }
    co_return base::result<void>();
}

Call<void> StripeLink::note_refund(std::optional<shop::OrderView> order, stripe::Refund refund,
                                   base::TimePoint deadline) {
    if (!order) {
        if (!refund.failed) co_return base::result<void>();
        const shop::ChangeStrayPayment command{shop::ChangeStrayPayment::Action::refund_failed,
                                               refund.payment_id, refund.entry, author()};
        const auto outcome = co_await shop_.propose(command, deadline);
        co_return outcome ? base::result<void>() : outcome.error();
    }
    // A refund counts as made at Stripe when a restore has lost its entry, or when Stripe has executed a late
    // copy of a request that it had refused.
    auto known = std::ranges::find(order->refunds, refund.id, &shop::Refund::id);
    if (known == order->refunds.end() && !is_given_up(order, refund.entry))
        known = std::ranges::find(order->refunds, std::to_string(number(refund.entry)), &shop::Refund::id);
    else if (known == order->refunds.end() && refund.failed)
        co_return base::result<void>();
    const bool is_new = known == order->refunds.end();
    if (refund.amount == 0 ||
        (!is_new && (known->failed || (!refund.failed && known->pending == refund.pending))))
        co_return base::result<void>();
    shop::ChangeOrder command{shop::ChangeOrder::Action::note_refund, order->number};
    command.refund = shop::Refund{is_new ? refund.id : known->id, refund.amount, refund.failed,
                                  refund.pending, is_lost(*order, refund)};
    co_return co_await change_order(std::move(command), deadline);
}

Call<void> StripeLink::note_waiting(shop::Entry entry, base::TimePoint deadline) {
    const ReadOrder wanted{.payment_id = entry.payment_id};
    CO_TRY(known, co_await shop_.read(wanted, deadline));
    const shop::OrderView order = known.order.value_or(shop::OrderView());
    const std::string first = std::to_string(number(entry.number));
    bool has_begun = false;
    for (const shop::Refund& refund : order.refunds) {
        const bool is_own = refund.id.find_first_not_of("0123456789") == std::string::npos;
        const bool follows = has_begun && is_own && refund.method == shop::money_method::stripe;
        if (refund.id != first && !follows) continue;
        has_begun = true;
        if (refund.pending || refund.failed) continue;
        shop::ChangeOrder command{shop::ChangeOrder::Action::note_refund, order.number};
        command.refund = shop::Refund{.id = refund.id, .amount = refund.amount, .pending = true};
        CO_CHECK(co_await change_order(std::move(command), deadline));
    }
    co_return base::result<void>();
}

/// A refusal is final, so it counts as done. `audit` shows the difference.
Call<void> StripeLink::change_order(shop::ChangeOrder command, base::TimePoint deadline) {
    const shop::OrderNumber order = command.order;
    command.terms.author = author();
    CO_TRY(outcome, co_await shop_.change(std::move(command), deadline));
    if (const auto* refused = outcome.get<shop::Refused>())
        base::log::warning("an order does not take a refund or a dispute that Stripe has",
                           {{"order", number(order)}, {"reason", refused->refusal().detail}});
    co_return base::result<void>();
}

Call<std::optional<shop::StrayPayment>> StripeLink::find_stray(std::string payment_id,
                                                               base::TimePoint deadline) {
    std::optional<shop::StrayPayment> found;
    for (FindStrayPayments wanted;;) {
        CO_TRY(page, co_await shop_.ask(method::find_stray_payments, wanted, deadline));
        const auto stray = std::ranges::find(page.payments, payment_id, &shop::StrayPayment::payment_id);
        if (stray != page.payments.end()) found = *stray;
        if (found || page.payments.size() < FindStrayPayments::count_max) co_return found;
        wanted.after = page.payments.back().id;
    }
}

Call<void> StripeLink::refund(shop::Entry entry, base::TimePoint deadline) {
    const ReadOrder wanted{.payment_id = entry.payment_id};
    CO_TRY(known, co_await shop_.read(wanted, deadline));
    // The live key cannot reach a payment of the test mode, and no money has to go back.
    const bool is_test = known.order ? known.order->is_test() : entry.is_test();
    if (is_test && !is_test_mode(shop_.context().config)) co_return base::result<void>();
    // The staff returns the money of a failed refund, so a new leader must not try it again.
    bool has_failed = is_given_up(known.order, entry.number);
    if (entry.order == shop::OrderNumber{}) {
        CO_TRY(stray, co_await find_stray(entry.payment_id, deadline));
        const shop::StrayPayment now = stray.value_or(shop::StrayPayment());
        has_failed =
            stray.has_value() && (now.status != shop::stray_status::refunded || now.refund > entry.number);
    }
    if (!has_failed) {
        CO_TRY(refund, co_await make_refund(entry, known.order, deadline));
        const shop::Refund* booked = known.order ? refund_of(*known.order, entry.number) : nullptr;
        const bool has_waited = booked != nullptr && booked->pending;
        if (!refund.failed && !refund.pending && !has_waited) co_return base::result<void>();
        if (refund.failed)
            base::log::warning("Stripe has refused a refund; the staff has to return the money",
                               {{"entry", number(entry.number)}, {"reason", client_.problem()}});
        const auto noted = co_await note_refund(known.order, refund, deadline);
        if (!noted) co_return noted;
        has_failed = refund.failed;
    }
    // After a failed refund, the staff handles the payment again. Record what has left it meanwhile.
    if (!known.order && has_failed) {
        const auto left = co_await review_stray(entry.payment_id, deadline);
        if (!left && left.error() != Errc::invalid_argument) co_return left;
    }
    // An earlier request for this refund may have succeeded meanwhile.
    const auto reviewed = co_await review_refunds(entry.payment_id, deadline);
    co_return reviewed || reviewed.error() == Errc::invalid_argument ? base::result<void>()
                                                                     : reviewed.error();
}

Call<std::int64_t> StripeLink::uncovered(shop::Entry entry, std::optional<shop::OrderView> order,
                                         std::vector<stripe::Refund> earlier, base::TimePoint deadline) {
    if (!order || !order->has_account()) co_return entry.refund;
    shop::OrderView current = std::move(*order);
    const auto covers = [&](const stripe::Refund& one) {
        return !one.failed && one.entry < entry.number && is_lost(current, one);
    };
    if (std::ranges::any_of(earlier, covers)) {
        CO_CHECK(co_await review_refunds(entry.payment_id, deadline));
        shop::ChangeOrder command{shop::ChangeOrder::Action::cover_refund, entry.order,
                                  std::to_string(number(entry.number))};
        CO_CHECK(co_await change_order(std::move(command), deadline));
        const ReadOrder wanted{entry.order};
        CO_TRY(found, co_await shop_.read(wanted, deadline));
        current = found.order.value_or(current);
    }
    const shop::Refund* refund = refund_of(current, entry.number);
    co_return refund == nullptr ? 0 : refund->amount;
}

Call<stripe::Refund> StripeLink::make_refund(shop::Entry entry, std::optional<shop::OrderView> order,
                                             base::TimePoint deadline) {
    const bool is_stray = entry.order == shop::OrderNumber{};
    stripe::Refund refund{};
    refund.id = std::to_string(number(entry.number));
    refund.payment_id = entry.payment_id;
    refund.entry = entry.number;
    refund.currency = is_stray ? entry.currency.text() : shop_.context().config.currency;
    if (order && !order->currency.empty()) refund.currency = order->currency;
    refund.amount = entry.refund;

    // Stripe forgets idempotency keys after a day, but not the metadata.
    const stripe::Filter filter{entry.payment_id};
    auto earlier = co_await client_.all<stripe::Refund>(filter, deadline);
    if (!earlier && earlier.error() != Errc::invalid_argument) co_return earlier.error();
    if (!earlier || MUTANT("refunds-again")) earlier = std::vector<stripe::Refund>();
    const auto made = std::ranges::find(*earlier, entry.number, &stripe::Refund::entry);
    if (made != earlier->end()) {
        refund.failed = made->failed;
        refund.pending = made->pending;
    } else {
        CO_TRY(amount, co_await uncovered(entry, std::move(order), *earlier, deadline));
        refund.amount = amount;
        // The shop does not record the dashboard's refunds of a stray payment.
        for (const stripe::Refund& other : *earlier)
            if (is_stray && !other.failed) refund.amount -= other.amount;
        if (refund.amount <= 0) co_return refund;
        std::optional<stripe::Request> request = stripe::create_refund(refund);
        base::result<std::string> answer = Errc::invalid_argument;
        if (request) answer = co_await client_.send(*request, deadline);
        // These errors can last long: Stripe replays a 500 for a day, and the API key may lack the permission
        // to refund. So each failed attempt tries to mark the refund as pending.
        if (!answer && (answer.error() == Errc::outcome_unknown || answer.error() == Errc::unreachable))
            std::ignore = co_await note_waiting(entry, deadline);
        if (!answer && answer.error() != Errc::invalid_argument) co_return answer.error();
        const auto created = answer ? stripe::parse_refund(*answer) : std::nullopt;
        if (answer && !created) co_return Errc::protocol_error;
        refund.failed = !created || created->failed;
        refund.pending = created && created->pending;
    }
    co_return refund;
}

} // namespace bookstore::roles::payments
