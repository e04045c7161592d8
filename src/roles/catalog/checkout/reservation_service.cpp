#include "roles/catalog/checkout/reservation_service.hpp"

#include <prometheus/gauge.h>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/shop/ledger.hpp>

#include "roles/catalog/leader_reads.hpp"

namespace bookstore::roles::catalog {
namespace {

using boost::asio::awaitable;

constexpr base::Duration expiry_interval = base::milliseconds(250);
constexpr base::Duration expiry_pause = base::milliseconds(10); ///< between two proposals
constexpr base::Duration expiry_time = base::seconds(5);
constexpr std::size_t expiries_at_once_max = 500;
/// Of expiries that are proposed together. With one more, they still fit an entry of the log.
constexpr std::size_t expiries_bytes_max = 512u << 10;

/// Whether the stored payment deadline has passed, but the one shown to the customer has not. They can differ
/// by up to an hour after a change of daylight saving time.
bool has_an_hour_more(const shop::OrderView& order, const std::string& time_zone, base::WallTime now) {
    return order.pay_by && order.pay_by <= now && now < shop::deadline_in(order, time_zone);
}

} // namespace

ReservationService::ReservationService(const NodeContext& context, CatalogReplica& replica)
    : context_(context),
      replica_(replica),
      has_deadlines_(context.config.settings.has_checkout()),
      pause_seconds_(
          context.metrics.gauge("bookstored_deadline_pause_seconds",
                                "At the leader: how much longer cancellations and erasures by age pause")),
      overdue_orders_(context.metrics.gauge(
          "bookstored_overdue_orders", "At the leader: unpaid orders whose cancellation waits, up to 500")),
      cards_held_(
          context.metrics.gauge("bookstored_gift_cards_held",
                                "At the leader: 1 from a restore until an owner releases all gift cards")),
      task_(context, replica,
            {.name = "expiry",
             .pause = [this] { return std::exchange(progressed_, false) ? expiry_pause : expiry_interval; },
             .is_due = [this] { return has_due_work(); },
             .run = [this] { return expire(); }}) {}

void ReservationService::start() {
    rpc::Transport& transport = context_.transport;
    serve(transport, method::find_reservations, std::bind_front(&ReservationService::find, this));
    serve(transport, method::find_stray_payments, std::bind_front(&ReservationService::find_payments, this));
    serve(transport, method::quote, std::bind_front(&ReservationService::quote, this));
    serve(transport, method::quote_sale, std::bind_front(&ReservationService::quote_sale, this));
    serve(transport, method::try_checkouts, std::bind_front(&ReservationService::try_checkouts, this));
    serve(transport, method::find_overdue, std::bind_front(&ReservationService::find_overdue, this));
    task_.start();
}

void ReservationService::stop() {
    task_.stop();
    pause_seconds_.Set(0);
    overdue_orders_.Set(0);
    cards_held_.Set(0);
}

awaitable<base::result<FoundReservations>> ReservationService::find(FindReservations wanted,
                                                                    base::TimePoint deadline) {
    CO_CHECK(co_await confirm_leadership(replica_, deadline));
    const shop::CatalogState& state = replica_.state();
    FoundReservations found;
    if (wanted.id == shop::EntryNumber{} && wanted.key.empty())
        found.reservations = state.payable(wanted.after, FindReservations::count_max);
    else if (const auto* one =
                 wanted.key.empty() ? state.find_reservation(wanted.id) : state.find_reservation(wanted.key))
        found.reservations.push_back(*one);
    else if (!wanted.key.empty())
        found.order = state.order_of_reservation(wanted.key);
    else
        found.forgets_ordered = state.rules_level() >= 11;
    co_return found;
}

awaitable<base::result<FoundStrayPayments>> ReservationService::find_payments(FindStrayPayments wanted,
                                                                              base::TimePoint deadline) {
    CO_CHECK(co_await confirm_leadership(replica_, deadline));
    FoundStrayPayments found{replica_.state().stray_payments(wanted.after, FindStrayPayments::count_max)};
    co_return found;
}

Call<shop::Outcome> ReservationService::quote(QuoteRequest wanted, base::TimePoint deadline) {
    CO_CHECK(co_await confirm_leadership(replica_, deadline));
    const shop::Settings* saved = replica_.state().settings();
    if (wanted.settings != (saved == nullptr ? shop::EntryNumber{} : saved->version))
        co_return shop::Outcome(shop::NotReady());
    co_return shop::Outcome(replica_.state().quote_checkout(wanted.lines, {.method = "",
                                                                           .delivery = "",
                                                                           .tariff = wanted.tariff,
                                                                           .rest_min = wanted.rest_min,
                                                                           .day = wanted.day,
                                                                           .costs = wanted.costs,
                                                                           .waits = wanted.waits,
                                                                           .terms = wanted.terms}));
}

Call<shop::Outcome> ReservationService::quote_sale(shop::SellAtCounter sale, base::TimePoint deadline) {
    CO_CHECK(co_await confirm_leadership(replica_, deadline));
    co_return shop::Outcome(replica_.state().quote(sale));
}

/// Confirms no leadership. After a wrong answer the log refuses the checkout, as it does when another
/// customer is quicker, and the unused personal data is erased.
Call<Encoded> ReservationService::try_checkouts(Encoded commands, base::TimePoint) {
    if (!replica_.leading()) co_return base::Errc::not_leader;
    const bool is_current =
        replica_.phase() == replication::Phase::serving && context_.scheduler.now() < replica_.lease_until();
    for (std::string& bytes : commands) {
        const auto command = shop::decode_catalog_command(bytes);
        const auto* reserve = command ? std::get_if<shop::Reserve>(&*command) : nullptr;
        const bool is_possible =
            is_current && reserve != nullptr && replica_.state().needs_only_customer(*reserve);
        bytes = is_possible ? shop::encode(shop::CatalogOutcome(shop::CustomerNeeded{})) : "";
    }
    co_return commands;
}

Call<Overdue> ReservationService::find_overdue(NoRequest, base::TimePoint deadline) {
    CO_CHECK(co_await confirm_leadership(replica_, deadline));
    has_deadlines_ = true; // a shop that has given up its checkout still erases customers
    co_return find_due().overdue;
}

ReservationService::Due ReservationService::find_due() {
    const shop::CatalogState& state = replica_.state();
    if (state.settings() != nullptr && state.settings()->has_checkout()) has_deadlines_ = true;
    const TrustedTime& time = *context_.time;
    const shop::NoteTime last = state.time_note();
    Due due{{time.wall_now(), time.is_agreed(), last.pause_seconds}};
    if (state.journal().started && state.waits_for_order_number())
        due.overdue.pause_seconds = PauseClock::pause_after_restore.count();
    if (!time.is_known() || !state.journal().started || state.waits_for_order_number()) return due;
    if (time.is_agreed()) {
        const auto reading = pause_clock_.read(last, state.journal().restored, due.overdue.at, time.now());
        due.overdue.pause_seconds = reading.note.pause_seconds;
        const bool is_first = last == shop::NoteTime{};
        if ((reading.is_due || is_first) && (has_deadlines_ || !is_first)) due.note = reading.note;
    }

    const std::string& zone =
        (state.settings() != nullptr ? *state.settings() : context_.config.settings).time_zone;
    for (shop::CatalogCommand& command : state.expiries(due.overdue.at, expiries_at_once_max)) {
        const auto* cancellation = std::get_if<shop::ChangeOrder>(&command);
        if (cancellation != nullptr && has_an_hour_more(cancellation->known, zone, due.overdue.at)) continue;
        if (cancellation != nullptr && due.overdue.waits())
            due.overdue.orders.push_back(cancellation->order);
        else
            due.expiries.push_back(std::move(command));
    }
    if (auto items = books_to_serve(); !items.empty())
        due.expiries.emplace_back(shop::ServeQueues{std::move(items), due.overdue.at});
    if (time.is_agreed() && state.rules_level() >= 14) {
        const shop::ShopDay day = shop::shop_day_at(due.overdue.at, zone);
        if (auto items = outdated_embargoes(day); !items.empty()) // first, because this can move a deadline
            due.expiries.emplace(due.expiries.begin(),
                                 shop::ServeQueues{std::move(items), due.overdue.at, day});
    }
    if (MUTANT("repeats-invoice-number") && mutated_term_ != replica_.term())
        due.expiries.emplace_back(shop::ChangeOrder{.terms = {.author = {"", due.overdue.at}}});
    return due;
}

std::vector<shop::ItemId> ReservationService::books_to_serve() {
    const auto books = replica_.state().awaited(served_until_, shop::ServeQueues::items_max);
    std::vector<shop::ItemId> due;
    for (const shop::StoredBook* book : books)
        if (replica_.state().needs_serving(*book) ||
            (MUTANT("gives-copy-twice") && mutated_term_ != replica_.term()))
            due.push_back(book->id);
    if (due.empty())
        served_until_ = std::ssize(books) == shop::ServeQueues::items_max ? books.back()->id : shop::ItemId{};
    return due;
}

std::vector<shop::ItemId> ReservationService::outdated_embargoes(shop::ShopDay day) {
    const shop::CatalogState& state = replica_.state();
    std::vector<shop::ItemId> items = state.ordered_items(embargoes_until_, shop::ServeQueues::items_max);
    const shop::ItemId next =
        std::ssize(items) == shop::ServeQueues::items_max ? items.back() : shop::ItemId{};
    std::erase_if(items, [&](shop::ItemId item) { return !state.has_outdated_embargo(item, day); });
    if (items.empty()) embargoes_until_ = next;
    return items;
}

bool ReservationService::has_due_work() {
    const Due due = replica_.leading() ? find_due() : Due{};
    pause_seconds_.Set(has_deadlines_ ? static_cast<double>(due.overdue.pause_seconds) : 0);
    overdue_orders_.Set(static_cast<double>(due.overdue.orders.size()));
    cards_held_.Set(replica_.leading() && replica_.state().holds_cards() ? 1 : 0);
    return due.note || !due.expiries.empty();
}

awaitable<void> ReservationService::expire() {
    // A new leader may not have applied its predecessor's last note yet.
    const auto reached = co_await confirm_leadership(replica_, context_.scheduler.now() + expiry_time);
    Due found = reached ? find_due() : Due{};
    std::vector<shop::CatalogCommand>& due = found.expiries;
    if (found.note) {
        if (found.note->pause_seconds > 0 && log_limit_.pass(context_.scheduler.now()))
            base::log::warning(
                "cancellations and erasures by age pause after a jump in time, a long stop or a restore",
                {{"seconds", found.note->pause_seconds}, {"overdue_orders", found.overdue.orders.size()}});
        due.emplace(due.begin(), *found.note);
    }
    mutated_term_ = replica_.term();
    if (due.empty()) co_return;
    replication::PackedStrings commands;
    std::size_t bytes = 0;
    for (auto command = due.begin(); command != due.end() && bytes < expiries_bytes_max; ++command) {
        const std::string encoded = shop::encode(*command);
        bytes += encoded.size();
        commands.add(encoded);
    }
    const shop::Cursor before = replica_.state().journal().head;
    const auto applied =
        co_await replica_.propose_all(std::move(commands), context_.scheduler.now() + expiry_time);
    progressed_ = applied && replica_.state().journal().head != before;
}

} // namespace bookstore::roles::catalog
