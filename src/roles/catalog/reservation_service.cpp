#include "roles/catalog/reservation_service.hpp"

#include <bookstore/net/loop.hpp>

namespace bookstore::roles::catalog {
namespace {

using boost::asio::awaitable;

constexpr base::Duration expiry_interval = base::milliseconds(250);
constexpr base::Duration expiry_time = base::seconds(5);
constexpr std::size_t expiries_at_once_max = 500;
/// Of expiries that are proposed together. With one more, they still fit an entry of the log.
constexpr std::size_t expiries_bytes_max = 512u << 10;

} // namespace

void ReservationService::start() {
    rpc::Transport& transport = context_.transport;
    serve<FindReservations>(transport, method::find_reservations,
                            std::bind_front(&ReservationService::find, this));
    serve<FindStrayPayments>(transport, method::find_stray_payments,
                             std::bind_front(&ReservationService::find_payments, this));
    serve<QuoteRequest>(transport, method::quote, std::bind_front(&ReservationService::quote, this));
    schedule(expiry_interval);
}

void ReservationService::stop() {
    stopped_ = true;
    timer_.reset();
}

awaitable<base::result<std::uint64_t>> ReservationService::confirm_leadership(base::TimePoint deadline) {
    if (!replica_.leading()) co_return base::Errc::not_leader;
    const auto reached = co_await replica_.read_barrier(deadline);
    if (reached && (replica_.state().may_be_outdated() || !replica_.status().contents_whole))
        co_return base::Errc::not_ready;
    co_return reached;
}

awaitable<base::result<FoundReservations>> ReservationService::find(FindReservations wanted,
                                                                    base::TimePoint deadline) {
    const auto reached = co_await confirm_leadership(deadline);
    if (!reached) co_return reached.error();
    const shop::CatalogState& state = replica_.state();
    FoundReservations found;
    if (wanted.id == shop::EntryNumber{} && wanted.key.empty())
        found.reservations = state.payable(wanted.after, FindReservations::count_max);
    else if (const auto* one =
                 wanted.key.empty() ? state.find_reservation(wanted.id) : state.find_reservation(wanted.key))
        found.reservations.push_back(*one);
    co_return found;
}

awaitable<base::result<FoundStrayPayments>> ReservationService::find_payments(FindStrayPayments wanted,
                                                                              base::TimePoint deadline) {
    const auto reached = co_await confirm_leadership(deadline);
    if (!reached) co_return reached.error();
    FoundStrayPayments found{replica_.state().stray_payments(wanted.after, FindStrayPayments::count_max)};
    co_return found;
}

awaitable<base::result<shop::CatalogOutcome>> ReservationService::quote(QuoteRequest wanted,
                                                                        base::TimePoint deadline) {
    const auto reached = co_await confirm_leadership(deadline);
    if (!reached) co_return reached.error();
    co_return replica_.state().quote(wanted.lines, wanted.tariff);
}

void ReservationService::schedule(base::Duration pause) {
    if (stopped_) return;
    timer_ = context_.scheduler.after(pause, [this] {
        if (!replica_.leading()) return schedule(expiry_interval);
        auto due = replica_.state().expiries(context_.scheduler.wall_now(), expiries_at_once_max);
        if (due.empty()) return schedule(expiry_interval);
        net::spawn(context_.executor, "expiry", [this, due = std::move(due)] { return expire(due); });
    });
}

awaitable<void> ReservationService::expire(std::vector<shop::CatalogCommand> due) {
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
    const bool progressed = applied && replica_.state().journal().head != before;
    schedule(progressed ? base::milliseconds(10) : expiry_interval);
}

} // namespace bookstore::roles::catalog
