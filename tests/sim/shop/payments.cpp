// The part of a simulation that only shops with a checkout have.

#include <ranges>

#include "sim/shop/payment_checker.hpp"
#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {

void Simulation::add_stripe() {
    SimStripe::Hooks hooks;
    hooks.post = [this](http::Request event, std::function<void(int)> done) {
        spawn_task(
            [this, event = std::move(event), done = std::move(done)] { return post_event(event, done); });
    };
    // The shop is least sure of a refund right after it asked for it.
    hooks.on_refund = [this] {
        later(base::milliseconds(one_in(3) ? random_.below(20) : 0), [this] { pass_a_day(); });
    };
    hooks.last_entry = [this] { return replica_checker_.last_entry(); };
    if (options_.trace) hooks.trace = [this](const std::string& line) { trace(line); };
    stripe_ = std::make_unique<SimStripe>(schedule_, random_, scenario_, clients_clock_, std::move(hooks));
    context_.stripe = stripe_.get();
    seen_.has_checkout = true;
    seen_.short_keys = scenario_.payments->short_keys;
    seen_.clocks_jump = scenario_.every(Fault::clock_jump) != base::Duration{};
    seen_.tax_on_top = scenario_.config.settings.adds_tax();
    seen_.has_quota = scenario_.config.settings.open_per_client_max > 0;
}

void Simulation::start_checkout_clients() {
    const unsigned count = scenario_.payments->customers + scenario_.payments->staff;
    for (unsigned i = 0; i < count; ++i) {
        auto& client = *checkout_clients_.emplace_back(
            std::make_unique<CheckoutClient>(*client_context_, *stripe_, clients_.size() + 1 + i));
        spawn_client([this, &client, is_staff = i < scenario_.payments->staff] {
            return is_staff ? client.run_staff(clients_stopped_) : client.run_customer(clients_stopped_);
        });
    }
    for (unsigned owners = one_in(2) ? 2 : 0; owners > 0; --owners) { // the other shops keep their files
        Owner& owner = *owners_.emplace_back(std::make_unique<Owner>(
            *client_context_, clients_.size() + count + owners, &stripe_->mail_server));
        spawn_client([this, &owner] { return owner.run(clients_stopped_); });
    }
    later(options_.fault_time * static_cast<int>(random_.below(300)) / 100, [this] { pass_a_day(); });
}

boost::asio::awaitable<void> Simulation::post_event(http::Request event, std::function<void(int)> done) {
    const auto& frontends = client_context_->frontends;
    const base::Duration request_time = scenario_.config.http.request_time;
    const HostId frontend = frontends.at(random_.below(frontends.size()));
    const auto deadline = clients_loop_->now() + 2 * request_time; // Stripe waits longer than the shop works
    const auto response =
        co_await fetch(network_, client_context_->self, frontend, event, request_time, deadline);
    const int status = response ? response->status : 0;
    trace("Stripe: event " + event.body + ": " + std::to_string(status));
    const bool may_be_too_old = seen_.clocks_jump || seen_.day_passed; // its signature
    if (status != 0 && status != 200 && status != 503 && (status != 400 || !may_be_too_old))
        fail("status " + std::to_string(status) + " for an event of Stripe: " + response->body);
    CheckoutClient reader(*client_context_, *stripe_, 0);
    if (status == 200) co_await reader.read_event_back(frontend, std::move(event));
    done(status);
}

/// No process and no request lives through that time.
void Simulation::stop_until(base::WallTime end) {
    inject(Fault::blackout);
    const base::milliseconds time(static_cast<std::int64_t>(end) -
                                  static_cast<std::int64_t>(clients_clock_.wall(schedule_.now())));
    trace(std::to_string(time / std::chrono::hours(1)) + " hours pass");
    seen_.day_passed = true;
    stripe_->drop_requests();
    clients_clock_.leap(time);
    for (const auto& host : hosts_)
        host->clock.leap(time);
}

/// Stripe forgets its idempotency keys after a day.
void Simulation::pass_a_day() {
    if (scenario_.payments->stops != Payments::Stops::day || seen_.day_passed) return;
    seen_.deadlines_pause = true;
    stop_until(shop::later_by(clients_clock_.wall(schedule_.now()), 90'000));
}

/// Simulated shops are in UTC, and give their customers until the last second of the next day.
base::WallTime Simulation::first_deadline() const {
    constexpr std::int64_t day_ms = 86'400'000;
    return base::WallTime{(static_cast<std::int64_t>(opened_at_) / day_ms + 2) * day_ms - 1'000};
}

/// One stop of more than a day would pause the deadlines. So the shop must note the time between two stops.
void Simulation::pass_two_nights() {
    const base::WallTime morning = shop::later_by(first_deadline(), -64'800);
    stop_until(morning);
    for (int round = 0; replica_checker_.noted_time() < morning; ++round) {
        if (round == 16) return; // the faults keep the shop down
        run_for(base::milliseconds(250));
    }
    stop_until(shop::later_by(first_deadline(), -1));
    run_for(base::seconds(3));
}

std::optional<std::string> Simulation::unsettled() {
    if (!stripe_->idle()) return "a request, a payment or an event is still under way at Stripe";
    const Entries entries = replica_checker_.entries();
    seen_.deadlines_pause |= replica_checker_.was_restored();
    if (auto missing = stripe_->mail_server.find_missing(entries, replica_checker_.outbox(), seen_))
        return missing;
    return find_unsettled(Ledger(entries), *stripe_, seen_, clients_clock_.wall(schedule_.now()));
}

void Simulation::wait_until_settled() {
    stripe_->mail_server.end_faults();
    // A low limit at Stripe stays after the faults, and the shop pauses for up to a minute after each
    // refusal.
    const bool is_throttled = scenario_.payments->requests_per_second < Payments().requests_per_second;
    const auto end = schedule_.now() + base::seconds(is_throttled ? 180 : 60);
    for (bool converged = false;;) {
        const auto problem = unsettled();
        if (!problem && converged) return;
        if (problem && schedule_.now() >= end)
            throw sim::Failure("long after the faults, " + *problem + describe());
        converged = !problem;
        converged ? wait_until_converged()
                  : run_for(base::milliseconds(scenario_.lasting_fault ? 1'000 : 250));
    }
}

/// Few refunds fail early enough for the staff to see that among the faults.
void Simulation::fail_and_repeat_refunds() {
    const Entries entries = replica_checker_.entries();
    std::vector<std::uint64_t> cancelled;
    for (const shop::Entry& entry : entries | std::views::values) {
        const bool cancels =
            entry.type == shop::entry_type::order_cancelled && !entry.payment_id.empty() && cancelled.empty();
        if (cancels) cancelled.push_back(number(entry.order));
        if (cancels || entry.type == shop::entry_type::payment_refunded)
            stripe_->fail_refunds(entry.payment_id);
    }
    if (stripe_->idle()) return;
    wait_until_settled();
    spawn_client([this] { return checkout_clients_.at(0)->resolve_payments(); });
    spawn_client([this, cancelled] { return checkout_clients_.at(1)->refund_again(cancelled); });
    run_until([this] { return clients_running_ == 0; }, base::seconds(30), "the staff to repeat refunds");
    wait_until_settled();
}

void Simulation::settle_payments() {
    wait_until_settled();
    if (scenario_.lasting_fault) return; // the rest has nothing to do with that fault
    fail_and_repeat_refunds();
    if (!one_in(2)) return;
    trace("Stripe repeats its events");
    stripe_->repeat_events();
    wait_until_settled();
}

boost::asio::awaitable<void> Simulation::read_all_checkouts() {
    std::vector<std::uint64_t> orders;
    const Entries entries = replica_checker_.entries();
    for (const shop::Entry& entry : entries | std::views::values)
        if (entry.type == shop::entry_type::order_placed) orders.push_back(number(entry.order));
    return checkout_clients_.front()->read_everything(std::move(orders));
}

std::uint64_t Simulation::check_payments(const CheckedJournal& journal, Stats& stats) {
    const Entries entries = replica_checker_.entries();
    const Ledger ledger(entries);
    for (const shop::EntryNumber entry : ledger.reserved_in_gap)
        require(seen_.may_have_gap(), entries.at(number(entry)), "names an unknown reservation");
    if (const auto problem = find_unsettled(ledger, *stripe_, seen_, clients_clock_.wall(schedule_.now())))
        throw sim::Failure("in a quiet shop, " + *problem);
    if (seen_.wrong_host) check_against_true_time();
    check_invoice_years(entries);
    check_decisions(entries, ledger, *stripe_, seen_);
    check_customers(ledger, seen_);
    if (replica_checker_.stores(refused_customer))
        throw sim::Failure("a refused checkout has left personal data");

    stats.with_payments = 1;
    stats.paid_orders = ledger.paid.size();
    stats.stray_payments = ledger.strays.size();
    for (const Ledger::Hold& hold : ledger.holds | std::views::values) {
        ++(hold.made->checkout ? stats.checkouts : stats.reservations);
        stats.late_orders += hold.released != nullptr && hold.ordered != nullptr ? 1 : 0;
    }
    for (const SimStripe::Session& session : stripe_->sessions())
        stats.refunds += session.refunds.size();
    stats.count_steps(entries);
    for (const shop::Entry& entry : entries | std::views::values)
        if (entry.type == shop::entry_type::order_returned && ledger.orders.contains(number(entry.order)))
            stats.repeated_refunds +=
                ledger.orders.at(number(entry.order)).states.last().status == "cancelled" ? 1U : 0U;
    // A journal that lacks entries explains neither the copies in the catalog nor its answers.
    if (!ledger.reserved_in_gap.empty()) return 0;
    const auto lacks_end = [&](std::uint64_t hold) { return ledger.lacks_end(hold); };
    if (seen_.may_have_gap() && std::ranges::any_of(ledger.holds | std::views::keys, lacks_end)) return 0;
    replica_checker_.compare_copies(ledger);
    if (!seen_.may_have_gap()) check_shelves(entries, ledger, seen_, replica_checker_.books());
    return check_books(journal, seen_, scenario_.config.timings, &ledger,
                       with_window_claims(journal, claims_of(ledger, *stripe_, seen_)));
}

} // namespace bookstore::shopsim
