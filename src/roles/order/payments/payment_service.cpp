// The order leader's work for payments (docs/design/payments.md): it watches open checkouts, makes
// refunds, and looks for what events or a restore have lost.

#include <algorithm>
#include <map>
#include <set>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/order_queries.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/shop/outbox.hpp>

#include "roles/order/orders/journal_consumer.hpp"
#include "roles/order/payments/sweep.hpp"

namespace bookstore::roles::order {
namespace {

using boost::asio::awaitable;
using payments::StripeLink;
namespace stripe = outside::stripe;

class PaymentService final : public Service {
public:
    explicit PaymentService(const ServiceContext& context)
        : node_(context.node),
          replica_(context.replica),
          shop_(context.link),
          stripe_(context.link, {call_spacing, call_spacing},
                  std::bind_front(&PaymentService::has_handled, this)),
          refunds_(make_service(context, refund_consumer())) {}

    void start() override {
        serve(node_.transport, method::note_stripe_account,
              std::bind_front(&PaymentService::note_account, this));
        for (LeaderTask* task : {&watcher_, &sweeper_, &account_})
            task->start();
    }

    void stop() override {
        for (LeaderTask* task : {&watcher_, &sweeper_, &account_})
            task->stop();
        refunds_->stop();
    }

    std::vector<std::string> stuck() const override {
        std::vector<std::string> all = refunds_->stuck();
        const auto count =
            std::ranges::count_if(watched_, [](const auto& one) { return one.second.failures.is_stuck(); });
        if (count > 0 && watcher_.active())
            all.push_back("checkouts are stuck: " + std::to_string(count) +
                          " hold copies after their time, until Stripe closes them: " + reason_);
        if (sweeper_.backoff.is_stuck() && sweeper_.active())
            all.push_back("sweep is stuck: payments and refunds whose events were lost may be missing: " +
                          sweep_reason_);
        if (const std::string refusal = account_refusal(); !refusal.empty())
            all.push_back("Stripe refuses the account, so customers cannot pay online: " + refusal);
        return all;
    }

private:
    /// For each of Stripe's endpoints. The frontends use the rest of its rate.
    static constexpr base::Duration call_spacing = base::milliseconds(80);
    static constexpr std::size_t polls_per_round_max = 10; ///< checkouts whose time is over have no limit
    static constexpr base::Duration sweep_pause = std::chrono::minutes(30),
                                    check_pause_max = std::chrono::hours(2),
                                    review_pause = std::chrono::hours(12);

    /// An open checkout that can be paid.
    struct Watched {
        base::TimePoint due{};
        base::Duration pause{}; ///< doubles with each check
        bool overdue = false, asking = false;
        Backoff failures = {}; ///< since its time is over
        base::TimePoint since = due;
    };

    /// A shop with short holds does everything sooner.
    base::Duration interval(base::Duration usual) const {
        return std::min(usual, node_.config.checkout.hold / 2);
    }
    base::TimePoint now() const { return node_.scheduler.now(); }
    base::TimePoint deadline() const { return now() + stripe::Client::call_time; }

    /// Stripe allows a small account 10,000 reads a month, so idle work ignores the hold, unless that is too
    /// short for people to pay: tests cannot wait.
    base::Duration idle_pause(base::Duration longest) const {
        return node_.config.checkout.hold < base::seconds(60) ? interval(longest) : longest;
    }
    /// Work that has been under way for long is repeated ever more rarely.
    base::Duration slowed(base::Duration usual, base::TimePoint since, base::Duration longest) const {
        return std::clamp((now() - since) / 8, interval(usual), idle_pause(longest));
    }

    /// Adds what the three tasks have in common.
    LeaderTask make_task(LeaderTask::Options options) const {
        options.pause = [this] { return interval(base::seconds(1)) / 2; };
        options.report = [](const std::string& reason) {
            base::log::warning("cannot check payments; will try again", {{"reason", reason}});
        };
        return {node_, replica_, std::move(options)};
    }

    // The account

    base::Duration refused_for() {
        if (account_refusal().empty()) account_refused_since_ = now();
        return now() - account_refused_since_;
    }

    std::string account_refusal() const {
        const bool is_offered =
            settings_of(node_.config, replica_.state().settings()).offers(shop::payment_method::stripe);
        return is_offered && account_.active() ? replica_.state().outbox().stripe_refusal() : "";
    }

    Call<shop::OrderOutcome> note_account(shop::NoteStripeAccount note, base::TimePoint until) {
        CO_CHECK(co_await replica_.read_barrier(until));
        if (note.refusal == replica_.state().outbox().stripe_refusal())
            co_return shop::OrderOutcome(shop::Done());
        CO_CHECK(co_await replica_.propose_anywhere(shop::encode(note), until));
        co_return shop::OrderOutcome(shop::Done());
    }

    // Open checkouts

    base::Duration longest_failure() const {
        base::Duration longest{};
        for (const auto& [id, one] : watched_)
            longest = std::max(longest, one.failures.failing_for(now()));
        return longest;
    }

    awaitable<void> watch_checkouts() {
        constexpr base::Duration page_pause = base::milliseconds(50); // spares the catalog in a large sale
        if (MUTANT("trusts-webhooks-alone")) co_return;
        std::vector<shop::Reservation> due;
        std::size_t polls = 0;
        base::Duration pause{};
        for (FindReservations wanted;; pause += page_pause) {
            auto page = co_await shop_.find(wanted, deadline());
            if (!page || !watcher_.active()) co_return;
            const bool is_last = page->size() < FindReservations::count_max;
            forget_closed(wanted.after, *page, is_last);
            for (shop::Reservation& checkout : *page) {
                wanted.after = checkout.id;
                const Watched& one = watch(checkout);
                if (one.asking || one.due > now()) continue;
                if (one.overdue || ++polls <= polls_per_round_max) due.push_back(std::move(checkout));
            }
            if (is_last) break;
        }
        for (const shop::Reservation& checkout : due) {
            if (!watcher_.active()) co_return;
            watched_[checkout.id].asking = true;
            net::spawn(node_.executor, "checkout", [this, checkout] { return check(checkout); });
            co_await net::sleep_until(node_.scheduler, now() + call_spacing);
        }
        watcher_.backoff.next_attempt = now() + pause;
    }

    /// `page` has the open checkouts behind `after`.
    void forget_closed(shop::EntryNumber after, const std::vector<shop::Reservation>& page, bool is_last) {
        auto one = watched_.upper_bound(after);
        while (one != watched_.end() && (is_last || one->first <= page.back().id)) {
            const bool is_open = std::ranges::binary_search(page, one->first, {}, &shop::Reservation::id);
            one = is_open ? std::next(one) : watched_.erase(one);
        }
    }

    const Watched& watch(const shop::Reservation& checkout) {
        const base::Duration first_pause = interval(base::seconds(10));
        Watched& one =
            watched_.try_emplace(checkout.id, Watched{now() + first_pause, first_pause}).first->second;
        if (!one.overdue && !one.asking && node_.time->is_known() &&
            node_.scheduler.wall_now() >= checkout.expires_at)
            one = {now(), interval(base::seconds(1)), true};
        return one;
    }

    awaitable<void> check(shop::Reservation checkout) {
        const auto before = watched_.find(checkout.id);
        if (before == watched_.end()) co_return;
        const bool overdue = before->second.overdue;
        const auto state = co_await stripe_.check(checkout, overdue, deadline());
        const auto found = watched_.find(checkout.id);
        if (found == watched_.end()) co_return;
        Watched& one = found->second;
        // A slow payment, such as a direct debit, holds its copies for days, which is no fault.
        const bool failed = overdue && (!state || *state == stripe::Session::State::open);
        if (failed) reason_ = state ? "the session is still open" : stripe_.describe(state.error());
        one.failures.count(failed, now());
        one.asking = false;
        one.due = now() + one.pause;
        one.pause =
            std::min(2 * one.pause, failed ? slowed(base::seconds(60), one.failures.since, sweep_pause)
                                           : slowed(base::seconds(600), one.since, check_pause_max));
    }

    // Lost events

    void forget_sweeps() {
        sweep_.reset();
        next_review_ = now();
    }

    awaitable<void> sweep() {
        Backoff& backoff = sweeper_.backoff;
        backoff.next_attempt = now() + interval(base::seconds(5)); // if this one fails
        const auto journal = co_await stripe_.journal_status(deadline());
        if (!journal || !sweeper_.active()) co_return;
        if (!following_since_) {
            following_since_ =
                journal->restored == shop::EntryNumber{} ? journal->head.number : before(journal->restored);
            refunds_->start();
        }
        if (MUTANT("trusts-webhooks-alone")) co_return;
        if (!sweep_) sweep_ = std::make_unique<payments::Sweep>(node_, stripe_);
        const std::function<bool()> goes_on = [this] { return sweeper_.active(); };
        auto swept = co_await sweep_->run(goes_on);
        co_await review_unhandled();
        if (swept && now() >= next_review_) swept = co_await review_undecided();
        backoff.count(!swept, now());
        if (!swept) sweep_reason_ = stripe_.describe(swept.error());
        const base::seconds retry(backoff.is_stuck() ? 60 : 5);
        backoff.next_attempt =
            now() + (swept ? idle_pause(sweep_pause) : slowed(retry, backoff.since, sweep_pause));
    }

    /// Implements StripeLink::HasHandled. If it returns false, the next sweep reviews the payment again.
    bool has_handled(const shop::StrayPayment& stray) {
        if (replica_.state().follower("refunds") >= stray.refund) return true;
        unhandled_.insert(stray.payment_id);
        return false;
    }

    awaitable<void> review_unhandled() {
        const std::set<std::string> payments = std::exchange(unhandled_, {});
        for (const std::string& payment_id : payments) {
            const auto reviewed = co_await stripe_.review(payment_id, deadline());
            if (!reviewed && reviewed.error() != base::Errc::invalid_argument) unhandled_.insert(payment_id);
        }
    }

    /// Refunds and disputes can stay undecided for longer than a sweep looks back.
    Call<void> review_undecided() {
        const auto waits = [](const shop::Refund& refund) { return refund.pending && !refund.failed; };
        ListOrders wanted{.flagged = true, .limit = 100};
        for (bool more = true; more && sweeper_.active();) {
            CO_TRY(page, co_await shop_.ask(method::list_orders, wanted, deadline()));
            for (const ShownOrder& order : page.orders) {
                const bool is_decided =
                    std::ranges::none_of(order.refunds, waits) &&
                    std::ranges::all_of(order.disputes, &shop::is_closed_dispute, &shop::Dispute::status);
                if (is_decided || !sweeper_.active()) continue;
                const auto reviewed = co_await stripe_.review(order.payment_id, deadline());
                if (!reviewed && reviewed.error() != base::Errc::invalid_argument) co_return reviewed;
            }
            more = page.next.has_value();
            wanted.after = page.next.value_or(wanted.after);
        }
        next_review_ = now() + idle_pause(review_pause);
        co_return base::result<void>();
    }

    // The journal

    static shop::EntryNumber before(shop::EntryNumber entry) { return shop::EntryNumber{number(entry) - 1}; }

    JournalConsumer refund_consumer() {
        return {.name = "refunds",
                .first_cursor =
                    [this] {
                        const shop::EntryNumber first = replica_.state().first_checkout();
                        const shop::EntryNumber latest = following_since_.value_or(shop::EntryNumber{});
                        return first == shop::EntryNumber{} ? latest : std::min(latest, before(first));
                    },
                .wants =
                    [](const shop::Entry& entry) {
                        return entry.kept ||
                               (entry.refund > 0 && !entry.payment_id.empty() && entry.refund_id.empty());
                    },
                .handle = [this](shop::Entry entry,
                                 base::TimePoint until) { return handle(std::move(entry), until); },
                .lane = [](const shop::Entry& entry) { return entry.payment_id; }};
    }

    awaitable<std::optional<std::string>> handle(shop::Entry entry, base::TimePoint until) {
        base::result<void> handled;
        if (entry.kept)
            handled = co_await sweep_after_restore(entry.number, *entry.kept);
        else
            handled = co_await stripe_.refund(std::move(entry), until);
        if (!handled) co_return stripe_.describe(handled.error());
        co_return std::nullopt;
    }

    /// Takes as long as it needs: each call has a deadline of its own.
    Call<void> sweep_after_restore(shop::EntryNumber restored, shop::EntryNumber kept) {
        if (restored != swept_restore_) {
            base::WallTime since{};
            if (kept != shop::EntryNumber{}) {
                const base::Selection selection = shop::OrderState::select_entries(before(kept), 1);
                CO_TRY(found, co_await read_entries(replica_, selection, deadline()));
                if (!found.entries.empty() && found.entries.front().entry.number == kept)
                    since = shop::later_by(found.entries.front().entry.at, -stripe::session_seconds_max);
            }
            restore_sweep_ = std::make_unique<payments::Sweep>(node_, stripe_, since);
            swept_restore_ = restored;
        }
        const std::function<bool()> goes_on = [this] { return sweeper_.leads(); };
        const auto swept = co_await restore_sweep_->run(goes_on);
        if (!swept) co_return swept;
        restore_sweep_.reset();
        swept_restore_ = {};
        base::log::info("payments since the restore are compared with Stripe's; the back office shows those "
                        "without an order");
        co_return swept;
    }

    NodeContext node_;
    OrderReplica& replica_;
    ShopLink& shop_;
    StripeLink stripe_;
    std::unique_ptr<Service> refunds_;
    base::TimePoint account_refused_since_ = now(), next_review_{};

    std::map<shop::EntryNumber, Watched> watched_;
    std::string reason_; ///< of the last failure for a checkout whose time is over
    std::unique_ptr<payments::Sweep> sweep_, restore_sweep_;
    std::string sweep_reason_;
    std::set<std::string> unhandled_;   ///< see has_handled()
    shop::EntryNumber swept_restore_{}; ///< the entry that restore_sweep_ is for
    /// A follower without a cursor begins here at the latest, so that it meets the last restore. Nothing:
    /// the follower has not started.
    std::optional<shop::EntryNumber> following_since_;

    LeaderTask watcher_ = make_task({.name = "checkouts",
                                     .reset = [this] { watched_.clear(); },
                                     .run = [this] { return watch_checkouts(); },
                                     .failing_for = [this] { return longest_failure(); }});
    LeaderTask sweeper_ = make_task({.name = "sweep",
                                     .reset = [this] { forget_sweeps(); },
                                     .run = [this] { return sweep(); },
                                     .failing_for = [this] { return sweeper_.backoff.failing_for(now()); }});
    LeaderTask account_ = make_task({.name = "stripe", .failing_for = [this] { return refused_for(); }});
};

} // namespace

std::unique_ptr<Service> make_payment_service(const ServiceContext& context) {
    if (!StripeLink::is_configured(context.node)) return nullptr;
    return std::make_unique<PaymentService>(context);
}

} // namespace bookstore::roles::order
