// Living processes that look dead, and a second frontend with the same id. The usual checkers then find each
// stale read.
#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {

void Simulation::refuse_around(const std::set<HostId>& part) {
    for (const auto& host : hosts_)
        for (const HostId inside : part)
            if (!part.contains(host->id())) network_.refuse_between(inside, host->id());
}

void Simulation::feign_death() {
    const auto known = leaders_.find(one_in(5) ? Role::order : Role::catalog);
    if (feigns_death_ || known == leaders_.end()) return;
    const Host& leader = *hosts_[host_ids_.at(known->second)];
    // The first frontend may have tie-breakers.
    Host& frontend = *hosts_[client_context_->frontends.at(1 + random_.below(scenario_.frontends - 1))];
    const cluster::Timings& timings = scenario_.config.timings;

    switch (random_.below(4)) {
    case 0:
        trace(frontend.name() + " looks dead");
        refuse_around({frontend.id()});
        break;
    case 1: // the frontend renews its lease with the deposed leader
        trace(leader.name() + " and " + frontend.name() + " look dead to all others");
        refuse_around({leader.id(), frontend.id()});
        break;
    default: // the frontend registers with the new leader, and its next run reaches only the deposed one
        trace(leader.name() + " looks dead to all but " + frontend.name());
        for (const auto& host : hosts_)
            if (host.get() != &leader && host.get() != &frontend)
                network_.refuse_between(leader.id(), host->id());
        later(sim::random_duration(random_, {timings.election / 10, timings.election / 3}),
              [this, &leader, &frontend] {
                  crash(frontend, false);
                  refuse_around({leader.id(), frontend.id()});
              });
    }

    feigns_death_ = true;
    later(2 * timings.election + timings.lease, [this] {
        trace("accept all connections again");
        network_.mend_all();
    });
    later(4 * timings.election + timings.lease, [this] { feigns_death_ = false; });
}

void Simulation::start_twin() {
    const Host& original = *hosts_.back();
    trace("start a second " + original.name());
    twin_ = std::make_unique<Host>(context_, original.config(), original.clock);
    twin_->start();
    watch_twin();
}

void Simulation::watch_twin() {
    if (twin_->process()->shows_pages()) fail("a second " + twin_->name() + " has a lease");
    later(base::milliseconds(20), [this] { watch_twin(); });
}

} // namespace bookstore::shopsim
