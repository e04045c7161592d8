// Wrong wall clocks. In a shop of three hosts, one of which has a wrong clock, the processes with one id
// share a host.

#include <ranges>

#include "sim/shop/payment_checker.hpp"
#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {

void Simulation::plan_wrong_clock() {
    scenario_.catalogs = scenario_.orders = scenario_.frontends = 3;
    scenario_.every(Fault::clock_jump) = base::milliseconds(sim::pick(random_, {300, 1'000, 2'000}));
    seen_.wrong_host = static_cast<unsigned>(random_.below(3));
}

net::Endpoint Simulation::address_in_shop(Role role, unsigned id) const {
    if (!seen_.wrong_host && !scenario_.lasting_fault) return address_of(role, id);
    return {"host-" + std::to_string(scenario_.machine_of(role, id)),
            static_cast<std::uint16_t>(1 + static_cast<unsigned>(role) + id / scenario_.machines)};
}

void Simulation::set_wrong_clock() {
    constexpr int day = 86'400;
    const int size = sim::pick(random_, {10, 50, 600, 2 * day, 30 * day, 30 * day, 1'100 * day, 1'100 * day});
    const base::seconds error(one_in(2) ? size : -size);
    for (const auto& host : hosts_) {
        if (host->config().id != seen_.wrong_host) continue;
        trace("set the wall clock of " + host->name() + " ahead by " + std::to_string(error.count()) + " s");
        host->clock.set_wall_error(error);
    }
}

/// Nobody contradicts clocks that are wrong together, as on a single host. So the shop dates invoices
/// wrongly.
void Simulation::jump_clocks() {
    if (seen_.wrong_host) return set_wrong_clock();
    if (!stripe_ || !one_in(2)) return set_clock(random_host());
    const auto set_all = [this](std::chrono::days error) {
        trace("set all wall clocks ahead by " + std::to_string(error.count()) + " days");
        for (const auto& host : hosts_)
            host->clock.set_wall_error(error);
    };
    seen_.deadlines_pause = true; // to the shop, this looks like a long stop
    set_all(std::chrono::days(365));
    later(base::milliseconds(1'000 + random_.below(2'000)), [set_all] { set_all({}); });
}

/// The simulated shops are in UTC.
void Simulation::check_invoice_years(const Entries& entries) const {
    using namespace std::chrono;
    for (const shop::Entry& entry : entries | std::views::values) {
        if (!entry.invoice) continue;
        const sys_days day(floor<days>(milliseconds(static_cast<std::int64_t>(entry.invoice->at))));
        const std::string& number = entry.invoice->number;
        const year dated = year_month_day(day).year(),
                   numbered(std::stoi(number.substr(number.starts_with("TEST-") ? 5 : 0)));
        require(numbered == dated, entry,
                "has the invoice " + entry.invoice->number + " with a date in another year");
    }
}

/// Promise 11 for orders. check_customers() allows these shops no erasure that the staff did not ask for.
void Simulation::check_against_true_time() {
    const base::WallTime now = clients_clock_.wall(schedule_.now());
    const std::int64_t slack = (roles::TrustedTime::stamp_error_max + roles::TrustedTime::spread_max).count();
    const Entries entries = replica_checker_.entries();
    for (const shop::Entry& entry : entries | std::views::values) {
        const std::string name = "entry " + std::to_string(number(entry.number));
        if (entry.type == shop::entry_type::order_cancelled && entry.reason == "unpaid" &&
            (now < first_deadline() || entry.at > shop::later_by(now, slack)))
            throw sim::Failure(name + " cancels an order by a wrong clock");
        if (entry.expires_at && entry.at < shop::later_by(opened_at_, -slack))
            throw sim::Failure(name + " has an early deadline from a wrong clock");
    }
}

} // namespace bookstore::shopsim
