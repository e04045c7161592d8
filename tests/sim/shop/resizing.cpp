// The operator of a shop whose sizes change: edits the file, and reaches the hosts in any order.

#include <algorithm>

#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {
namespace {

constexpr base::Duration resizing_timeout = base::seconds(60);
constexpr std::array<cluster::Role, 2> resized_groups{cluster::Role::catalog, cluster::Role::order};

void retire_random_line(std::vector<net::Endpoint>& lines, base::Random& random) {
    for (;;) {
        net::Endpoint& line = lines[random.below(lines.size())];
        if (!cluster::is_retired(std::exchange(line, {}))) return;
    }
}

std::size_t lines_in_use(const std::vector<net::Endpoint>& lines) {
    return lines.size() - static_cast<std::size_t>(std::ranges::count_if(lines, cluster::is_retired));
}

bool has_line(const cluster::Replicas& file, const cluster::Config& process) {
    return process.id < file[static_cast<std::size_t>(process.role)].size();
}

bool is_retired_in(const cluster::Replicas& file, const cluster::Config& process) {
    return cluster::is_retired(file[static_cast<std::size_t>(process.role)].at(process.id));
}

} // namespace

void Simulation::plan_files() {
    files_ = {scenario_.config.replicas};
    if (!scenario_.resizing) return;
    for (const auto& sizes : scenario_.resizing->sizes) {
        cluster::Replicas file = files_.back();
        for (std::size_t role = 0; role < file.size(); ++role) {
            auto& lines = file[role];
            if (one_in(4)) retire_random_line(lines, random_); // a new one may take its place
            while (lines_in_use(lines) > sizes[role])
                retire_random_line(lines, random_);
            while (lines_in_use(lines) < sizes[role])
                lines.push_back(address_of(static_cast<Role>(role), lines.size()));
        }
        files_.push_back(std::move(file));
    }
}

/// A replica that has not stored a roster yet starts only with the first file.
bool Simulation::may_edit_files() {
    return former_hosts_.empty() && std::ranges::all_of(hosts_, [](const auto& host) {
               return std::ranges::none_of(host->disk.files(), [&](const auto& files) {
                   return host->disk.roster(files.first).empty();
               });
           });
}

/// The next edit does not wait for the previous change.
void Simulation::schedule_edit() {
    if (edits_ + 1 == files_.size()) return;
    const auto turn = options_.fault_time / static_cast<int>(files_.size());
    later(sim::random_duration(random_, {turn / 20, edits_ == 0 ? turn / 2 : turn * 3 / 2}), [this] {
        if (edits_ > 0 || may_edit_files()) edit_files();
        schedule_edit();
    });
}

void Simulation::edit_files() {
    if (Host* host = std::exchange(mistyped_, nullptr)) hand_out_file(*host);
    ++edits_;
    std::string lines;
    for (const auto& role : files_[edits_])
        for (const net::Endpoint& line : role)
            lines += cluster::is_retired(line) ? " retired" : " " + line.host;
    trace("edit the file:" + lines);
    for (const auto& host : hosts_) {
        if (!has_line(files_[edits_], host->config()) || one_in(12)) continue; // some hosts are forgotten
        const base::Duration latest = base::milliseconds(one_in(5) ? 2'000 : 200);
        later(sim::random_duration(random_, {base::milliseconds(1), latest}),
              [this, host = host.get()] { hand_out_file(*host); });
    }
    if (scenario_.resizing->keeps_pairs && one_in(2))
        later(sim::random_duration(random_, {base::milliseconds(1), base::seconds(2)}),
              [this] { mistype_file(); });
}

void Simulation::hand_out_file(Host& host) {
    host.write_file(files_[edits_]);
    if (host.in_use) {
        trace("reload " + host.name());
        return host.reload();
    }
    if (is_retired_in(files_[edits_], host.config())) return;
    host.in_use = true;
    start(host);
    if (host.config().role != Role::frontend) return;
    client_context_->frontends.push_back(host.id());
    if (!one_in(3)) split_off_when_ready(host);
}

/// Cuts the catalog's leader and the new `frontend` off from the others, once the frontend has a lease.
/// The next leader must wait for that lease, too.
void Simulation::split_off_when_ready(Host& frontend) {
    if (!frontend.running() || !frontend.process()->ready())
        return later(base::milliseconds(50), [this, &frontend] { split_off_when_ready(frontend); });

    later(sim::random_duration(random_, {base::milliseconds(100), base::milliseconds(700)}),
          [this, &frontend] {
              const auto leader = leaders_.find(Role::catalog);
              if (leader == leaders_.end()) return;
              split_off(*hosts_[host_ids_.at(leader->second)], frontend);
              later(scenario_.config.timings.lease, [this] { network_.mend_all(); });
          });
}

/// The file of one host retires a process that is to stay. finish_resizing() fails if a group follows it.
void Simulation::mistype_file() {
    Host& host = random_host();
    cluster::Replicas file = files_[edits_];
    auto& lines = file[random_.below(file.size())];
    if (mistyped_ != nullptr || lines_in_use(lines) < 2) return;
    retire_random_line(lines, random_);
    // With too few lines for a second replica, a host that loses its disk would not start.
    if (is_retired_in(file, host.config()) ||
        lines_in_use(file.at(static_cast<std::size_t>(host.config().role))) < 2)
        return;
    trace("mistype the file of " + host.name());
    mistyped_ = &host;
    host.write_file(std::move(file));
    host.reload();
}

bool Simulation::knows_as_settled(Host& host, Role group, const cluster::Replicas& file) {
    const auto* heard = host.running() ? host.process()->directory().announced(group) : nullptr;
    if (heard == nullptr || heard->change.state != roles::ChangeStatus::State::none) return false;
    replication::Roster roster = heard->roster;
    roster.origins.clear();
    for (replication::Seat& seat : roster.frontends)
        seat.first_node = consensus::no_node;
    return roster == roles::lines_for(file, group) && heard->nodes.size() == roster.voter_slots().size();
}

bool Simulation::finished_a_change() {
    for (std::size_t edit = 1; edit <= edits_; ++edit)
        for (const Role group : resized_groups)
            for (const auto& host : hosts_)
                if (roles::lines_for(files_[edit], group) != roles::lines_for(files_.front(), group) &&
                    knows_as_settled(*host, group, files_[edit]))
                    return true;
    return false;
}

/// Gives all hosts the last file, waits until both groups have its members, and takes the retired hosts away.
void Simulation::finish_resizing() {
    edits_ = files_.size() - 1;
    for (const auto& host : hosts_) {
        hand_out_file(*host);
        if (host->in_use && !host->running()) start(*host);
    }
    const auto is_settled = [this](const std::unique_ptr<Host>& host) {
        return is_retired_in(files_.back(), host->config()) ||
               std::ranges::all_of(resized_groups,
                                   [&](Role group) { return knows_as_settled(*host, group, files_.back()); });
    };
    run_until([&] { return std::ranges::all_of(hosts_, is_settled); }, resizing_timeout,
              "both groups to have the members of the last file");
    for (const auto& host : hosts_) {
        if (!is_retired_in(files_.back(), host->config())) continue;
        trace("take " + host->name() + " away");
        host->lose_disk(false);
        host->in_use = false;
        std::erase(client_context_->frontends, host->id());
    }
    run_until([this] { return all_ready(); }, resizing_timeout, "the new members to be ready");
}

} // namespace bookstore::shopsim
