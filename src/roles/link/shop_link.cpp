#include "roles/link/shop_link.hpp"

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/record/json_reader.hpp>

#include "roles/group/group_member.hpp"

namespace bookstore::roles {
namespace {

/// A command is outdated only if the catalog forgets entries between the read and the proposal.
constexpr int reads_before_proposal_max = 5;

struct EntryDeadline {
    base::WallTime expires_at{};
    static constexpr auto fields() {
        return record::list(record::field("expires_at", &EntryDeadline::expires_at, {.optional = true}));
    }
};

struct EntrySettings {
    std::optional<shop::Settings> settings;
    static constexpr auto fields() {
        return record::list(record::field("settings", &EntrySettings::settings));
    }
};

/// The error that an outcome stands for.
base::result<void> failure_in(const shop::Outcome& outcome) {
    if (outcome.is<shop::NotReady>()) return base::Errc::not_ready;
    if (outcome.is<shop::MemoryFull>()) return base::Errc::overloaded;
    if (outcome.is<shop::InvalidCommand>()) return base::Errc::invalid_argument;
    return {};
}

/// Released programs lack two outcomes: CustomerNeeded travels as Outdated, and other settings as NotReady.
ShopLink::PricedOutcome priced_outcome(shop::Outcome received) {
    if (received.is<shop::Outdated>()) return {shop::Outcome(shop::CustomerNeeded{})};
    const bool other_settings = received.is<shop::NotReady>();
    return {std::move(received), other_settings};
}

Call<Encoded> propose_together(cluster::LeaderClient& catalog, Encoded commands, base::TimePoint deadline) {
    replication::PackedStrings packed;
    for (const std::string& command : commands)
        packed.add(command);
    CO_TRY(applied, co_await propose_all_to(catalog, catalog_group_methods, std::move(packed), deadline,
                                            cluster::Repeat::always));
    co_return Encoded(applied.outcomes.begin(), applied.outcomes.end());
}

} // namespace

ShopLink::ShopLink(const NodeContext& context, cluster::LeaderClient& catalog, Ask orders, Level level)
    : feature_level(std::move(level)),
      context_(context),
      ask_catalog_([&catalog](rpc::Method method, std::string request, base::TimePoint deadline) {
          return catalog.call(method, std::move(request), deadline, cluster::Repeat::always);
      }),
      ask_orders_(std::move(orders)),
      send_([&catalog](std::string command, base::TimePoint deadline, cluster::Repeat repeat) {
          return propose_to(catalog, catalog_group_methods, std::move(command), deadline, repeat);
      }),
      reserves_(context.scheduler, std::bind_front(&propose_together, std::ref(catalog))) {}

std::optional<std::uint64_t> ShopLink::missing_level(std::string_view command) const {
    const std::uint64_t used = feature_level();
    if (used == 0 || used >= base::feature_level) return std::nullopt;
    const auto needed = shop::level_of_catalog_command(command);
    return needed > used ? needed : std::nullopt;
}

shop::ShopDay ShopLink::today(const std::string& time_zone) const {
    return shop::shop_day_at(context_.scheduler.wall_now(), time_zone);
}

Call<ShopLink::Decision> ShopLink::decide(std::string command, base::TimePoint deadline,
                                          cluster::Repeat repeat) {
    if (missing_level(command)) co_return base::Errc::not_ready;
    CO_TRY(applied, co_await send_(std::move(command), deadline, repeat));
    CO_TRY(outcome, shop::Outcome::decode(applied.outcome));
    co_return Decision{std::move(outcome), applied.version};
}

Call<shop::Outcome> ShopLink::propose(shop::EncodedCommand command, base::TimePoint deadline,
                                      cluster::Repeat repeat) {
    CO_TRY(decided, co_await decide(std::move(command.bytes), deadline, repeat));
    CO_CHECK(failure_in(decided.outcome));
    co_return std::move(decided.outcome);
}

Call<ShopLink::PricedOutcome> ShopLink::quote(QuoteRequest wanted, base::TimePoint deadline) {
    CO_TRY(outcome, co_await ask(method::quote, wanted, deadline));
    co_return priced_outcome(std::move(outcome));
}

Call<ShopLink::PricedOutcome> ShopLink::reserve(const shop::Reserve& command, base::TimePoint deadline) {
    const std::string bytes = shop::EncodedCommand(command).bytes;
    if (missing_level(bytes)) co_return base::Errc::not_ready;
    base::result<std::string> answer = std::string();
    const auto& checkout = command.checkout;
    if (checkout && checkout->customer == 0 && !checkout->anonymous)
        answer = co_await trials_.call(bytes, deadline);
    if (answer && answer->empty()) answer = co_await reserves_.call(bytes, deadline);
    if (!answer) co_return answer.error();
    CO_TRY(outcome, shop::Outcome::decode(*answer));
    if (const auto* sold = outcome.get<shop::AlreadySold>()) {
        const RecallReservation ordered{{}, sold->number};
        auto found = co_await ask(method::recall_reservation, ordered, deadline);
        // Empty after a gap in the journal. A refusal would make the client order again.
        if (!found || found->reservations.empty()) co_return base::Errc::outcome_unknown;
        outcome = shop::Outcome(shop::KeyReused{});
        if (command.has_made(found->reservations.front()))
            outcome = shop::Outcome(shop::Reserved{std::move(found->reservations.front())});
    }
    PricedOutcome priced = priced_outcome(std::move(outcome));
    if (!priced.other_settings) CO_CHECK(failure_in(priced.outcome));
    co_return priced;
}

Call<shop::OrderOutcome> ShopLink::store(const shop::StoreCustomer& command, base::TimePoint deadline) {
    const shop::OrderCommand customer = command;
    // A refusal travels alone, because a batch is repeated when its answer is lost.
    if (command.refused != 0) return ask(method::store_customer, customer, deadline);
    return method::store_customer.answer_to(customers_.call(shop::encode(customer), deadline));
}

/// The catalog has the key of a reservation that has become an order, and the journal has the rest.
Call<std::vector<shop::Reservation>> ShopLink::find(FindReservations wanted, base::TimePoint deadline) {
    CO_TRY(found, co_await ask(method::find_reservations, wanted, deadline));
    if (found.forgets_ordered) {
        const RecallReservation by_id{wanted.id};
        CO_TRY(made, co_await ask(method::recall_reservation, by_id, deadline));
        if (made.reservations.empty()) co_return std::move(made.reservations);
        const FindReservations by_key{{}, made.reservations.front().key};
        CO_TRY(known, co_await ask(method::find_reservations, by_key, deadline));
        found = std::move(known);
    }
    if (found.order != shop::OrderNumber{}) {
        const RecallReservation by_order{{}, found.order};
        CO_TRY(ordered, co_await ask(method::recall_reservation, by_order, deadline));
        found = std::move(ordered);
    }
    if (wanted.id != shop::EntryNumber{}) // its key may have been used again
        std::erase_if(found.reservations, [&](const shop::Reservation& one) { return one.id != wanted.id; });
    co_return std::move(found.reservations);
}

Call<shop::Reservation> ShopLink::change(shop::ChangeReservation command, base::TimePoint deadline) {
    const FindReservations wanted{command.id};
    CO_TRY(outcome, co_await propose(command, deadline));
    if (auto* reserved = outcome.get<shop::Reserved>()) co_return std::move(reserved->reservation);
    CO_TRY(ordered, co_await find(wanted, deadline));
    const bool is_asked = outcome.is<shop::NeedsConfirmation>();
    if (ordered.empty() || (ordered.front().is_open() && !is_asked)) co_return base::Errc::not_found;
    co_return std::move(ordered.front());
}

Call<ReadOrderAnswer> ShopLink::read(ReadOrder wanted, base::TimePoint deadline) {
    wanted.with_account = true;
    return ask(method::read_order, wanted, deadline);
}

Call<shop::Outcome> ShopLink::change(shop::ChangeOrder command, base::TimePoint deadline) {
    const auto repeat = command.is_repeatable() ? cluster::Repeat::always : cluster::Repeat::if_refused;
    const bool undoes = command.action == shop::ChangeOrder::Action::undo ||
                        command.action == shop::ChangeOrder::Action::undo_refund;
    command.opens_account = true;
    const ReadOrder wanted{
        .number = command.order, .with_customer = undoes, .with_shipment = true, .with_erasure = undoes};
    for (int reads = 0; reads < reads_before_proposal_max; ++reads) {
        auto found = co_await read(wanted, deadline);
        if (!found) co_return base::outcome_is_unknown(found.error()) ? base::Errc::not_ready : found.error();
        if (!found->order) co_return base::Errc::not_found;
        command.known = std::move(found->order).value_or(shop::OrderView());
        command.seen = found->seen;
        command.customer_erased = found->erased;
        if (command.issuer || command.known.by_totals) command.shipped_at = found->shipped_at;
        auto outcome = co_await propose(command, deadline, repeat);
        if (!outcome || !outcome->is<shop::Outdated>()) co_return outcome;
    }
    co_return base::Errc::not_ready;
}

Call<shop::Settings> ShopLink::settings_for(shop::OrderView order, shop::Settings current,
                                            base::TimePoint deadline) {
    shop::Seller& seller = current;
    if (order.settings.seller) seller = *order.settings.seller;
    const shop::EntryNumber version = order.settings.version;
    if (version == shop::EntryNumber{} || version == current.version) co_return current;
    // If a gap in the journal has taken that entry, the next one restates the settings.
    const ReadJournal wanted{shop::EntryNumber{number(version) - 1}, 1};
    CO_TRY(found, co_await ask(method::read_journal, wanted, deadline));
    if (found.entries.empty()) co_return current;
    if (const auto then = record::own_json<EntrySettings>(found.entries.front().json).settings) {
        seller = static_cast<const shop::Seller&>(*then);
        const auto is_used = [&](const shop::Delivery& line) { return line.name == order.delivery; };
        std::erase_if(current.deliveries, is_used);
        std::ranges::copy_if(then->deliveries, std::back_inserter(current.deliveries), is_used);
    }
    co_return current;
}

Call<base::WallTime> ShopLink::expiry_of(shop::EntryNumber id, base::TimePoint deadline) {
    const ReadJournal wanted{shop::EntryNumber{number(id) - 1}, 1};
    CO_TRY(found, co_await ask(method::read_journal, wanted, deadline));
    if (found.entries.empty() || found.entries.front().number != id) co_return base::WallTime{};
    co_return record::own_json<EntryDeadline>(found.entries.front().json).expires_at;
}

Call<void> ShopLink::confirm(shop::ConfirmPayment payment, base::WallTime expires_at,
                             base::TimePoint deadline) {
    const FindReservations reservation{payment.reservation};
    const ReadOrder history{{}, payment.payment_id};
    const base::result<void> confirmed;
    for (int reads = 0; reads < reads_before_proposal_max; ++reads) {
        std::optional<shop::Reservation> own;
        if (payment.reservation != shop::EntryNumber{}) {
            CO_TRY(found, co_await find(reservation, deadline));
            if (!found.empty() && found.front().session == payment.session) own = found.front();
        }
        if (own && own->status == shop::reservation_status::ordered) co_return confirmed;
        if (own) payment.items = shop::ChangeReservation::of({}, *own, {}).items;
        if (!own || !own->is_open()) {
            CO_TRY(known, co_await read(history, deadline));
            if (known.payment_known && !MUTANT("forgets-payments")) co_return confirmed;
            payment.seen = known.seen;
        }
        if (!own && !payment.hold) {
            CO_TRY(expiry, co_await expiry_of(payment.reservation, deadline));
            payment.hold = expiry < expires_at || expiry >= shop::later_by(expires_at, 1);
        }
        payment.at = context_.scheduler.wall_now();
        CO_TRY(outcome, co_await propose(payment, deadline));
        if (!outcome.is<shop::Outdated>()) co_return confirmed;
    }
    co_return base::Errc::not_ready;
}

} // namespace bookstore::roles
