#include "roles/frontend/payments/cashier.hpp"

#include <algorithm>
#include <functional>
#include <set>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "roles/link/payments/stripe_link.hpp"

namespace bookstore::roles::payments {

using base::Errc;

struct Cashier::Impl {
    /// All frontends together. Stripe allows about 25 for each endpoint, and the order leader needs a part
    /// of that, except for new sessions.
    static constexpr int new_sessions_per_second = 20, others_per_second = 10;
    static constexpr int idempotency_keys_max = 3; ///< for the session of one checkout
    /// A checkout that is open this long after its time waits for a slow payment, which can take days.
    static constexpr std::int64_t slow_after_seconds = 600;

    /// A frontend asks Stripe about a checkout once in a period, however often browsers ask.
    struct Polls {
        base::Duration period;
        std::set<shop::EntryNumber> polled = {}; ///< in this period
        base::TimePoint period_end{};
    };

    explicit Impl(ShopLink& link) : shop(link), context(link.context()) {
        if (!StripeLink::is_configured(context)) return;
        stripe_link = std::make_unique<StripeLink>(link, pace());
        context.directory->on_change([this] { stripe_link->client().set_pace(pace()); });
    }

    stripe::Client::Pace pace() const {
        const auto frontends = std::ranges::count_if(context.directory->of(cluster::Role::frontend),
                                                     std::not_fn(cluster::is_retired));
        const base::Duration share = base::seconds(std::max<std::int64_t>(frontends, 1));
        return {share / new_sessions_per_second, share / others_per_second};
    }

    bool may_poll(const shop::Reservation& checkout) {
        const bool is_slow =
            context.scheduler.wall_now() > shop::later_by(checkout.expires_at, slow_after_seconds);
        auto& [period, polled, period_end] = is_slow ? slow_polls : polls;
        if (context.scheduler.now() >= period_end) {
            polled.clear();
            period_end = context.scheduler.now() + period;
        }
        return polled.insert(checkout.id).second;
    }

    /// Stripe replays a failure for the same key. Another key is safe: a second session gets no customer.
    Call<stripe::Session> create_session(shop::Reservation checkout, std::string email, stripe::Labels labels,
                                         base::TimePoint deadline) {
        for (int attempt = 1; attempt <= idempotency_keys_max; ++attempt) {
            std::optional<stripe::Request> request =
                stripe::create_session(checkout, email, attempt, context.gate->shop_id(), labels);
            if (!request) co_return Errc::invalid_argument;
            auto session = co_await stripe_link->client().session(std::move(*request), deadline);
            const std::string& refusal = stripe_link->client().account_problem();
            if (session || (!refusal.empty() && session.error() != Errc::overloaded)) note_account(refusal);
            if (session && session->url.empty()) co_return Errc::protocol_error;
            if (session || session.error() != Errc::outcome_unknown) co_return session;
        }
        co_return Errc::unreachable;
    }

    /// Tells the order group, which tells the staff. The checkout does not wait for that.
    void note_account(const std::string& refusal) {
        account_note = shop::NoteStripeAccount{refusal, context.scheduler.wall_now()};
        if (!std::exchange(noting, true))
            net::spawn(context.executor, "Stripe account", [this] { return send_account_notes(); });
    }

    /// The next checkout makes up for a lost note.
    boost::asio::awaitable<void> send_account_notes() {
        while (account_note) {
            const shop::NoteStripeAccount note = *account_note;
            account_note.reset();
            const base::TimePoint deadline = context.scheduler.now() + context.config.http.request_time;
            static_cast<void>(co_await shop.ask(method::note_stripe_account, note, deadline));
        }
        noting = false;
    }

    shop::ChangeReservation command(shop::ChangeReservation::Action action,
                                    const shop::Reservation& checkout) const {
        return shop::ChangeReservation::of(action, checkout, {"", context.scheduler.wall_now()});
    }

    ShopLink& shop;
    const NodeContext& context;
    std::unique_ptr<StripeLink> stripe_link; ///< null: the shop does not use Stripe
    Polls polls{base::seconds(1)}, slow_polls{std::chrono::hours(1)};
    std::optional<shop::NoteStripeAccount> account_note; ///< the latest, until it is sent
    bool noting = false;
    base::LogLimit log_limit{base::seconds(60)};
};

Cashier::Cashier(ShopLink& link) : impl_(std::make_unique<Impl>(link)) {}

Cashier::~Cashier() = default;

Call<shop::Reservation> Cashier::open(shop::Reservation checkout, std::string email, base::TimePoint deadline,
                                      stripe::Labels labels) {
    using Action = shop::ChangeReservation::Action;
    if (!checkout.is_open() || !checkout.session.empty()) co_return checkout;
    if (!impl_->stripe_link) co_return Errc::not_ready;
    if (impl_->context.scheduler.wall_now() >= checkout.expires_at) {
        auto expire = impl_->command(Action::expire, checkout);
        co_return co_await impl_->shop.change(std::move(expire), deadline);
    }
    const auto session =
        co_await impl_->create_session(checkout, std::move(email), std::move(labels), deadline);
    if (!session && session.error() != Errc::invalid_argument) co_return session.error();
    auto command = impl_->command(session ? Action::open_session : Action::release, checkout);
    if (session) {
        command.session = session->id;
        command.payment_url = session->url;
    }
    auto changed = co_await impl_->shop.change(std::move(command), deadline);
    // A request at the same time may have got a session, which prevents the release.
    if (!session && changed && changed->session.empty()) co_return Errc::invalid_argument;
    co_return changed;
}

bool Cashier::account_is_refused() const {
    return impl_->stripe_link && !impl_->stripe_link->client().account_problem().empty();
}

Call<shop::Reservation> Cashier::check(shop::Reservation checkout, bool give_up, base::TimePoint deadline) {
    if (!checkout.is_open() || checkout.session.empty()) co_return checkout;
    if (!impl_->stripe_link) co_return Errc::not_ready;
    if (!give_up && (!impl_->may_poll(checkout) || MUTANT("trusts-webhooks-alone"))) co_return checkout;
    CO_TRY(state, co_await impl_->stripe_link->check(checkout, give_up, deadline));
    if (state == stripe::Session::State::open || state == stripe::Session::State::processing)
        co_return checkout;
    const FindReservations wanted{checkout.id};
    CO_TRY(found, co_await impl_->shop.find(wanted, deadline));
    if (found.empty()) co_return Errc::not_found;
    co_return std::move(found.front());
}

Handling Cashier::receive(const http::Request& request) {
    const NodeContext& context = impl_->context;
    StripeLink* link = impl_->stripe_link.get();
    if (link == nullptr) co_return http::problem(400, "This shop does not use Stripe.");
    if (!stripe::is_signed(request.header("Stripe-Signature").value_or(""), request.body,
                           context.config.stripe.webhook_secret, context.scheduler.wall_now())) {
        if (const auto others = impl_->log_limit.pass(context.scheduler.now()))
            base::log::warning("refused an event without Stripe's signature; if it is Stripe's, check "
                               "[stripe] webhook-secret-file and the clock",
                               {{"others", *others}});
        co_return http::problem(400, "Stripe-Signature is missing, wrong, or older than five minutes.");
    }
    const stripe::Event event = stripe::parse_event(request.body).value_or(stripe::Event{});
    const auto handled = co_await link->receive(event, request.deadline);
    if (!handled)
        co_return http::problem_from(Errc::not_ready, "The event could not be committed. Send it again.");
    co_return http::json_response("{}");
}

} // namespace bookstore::roles::payments
