#include "roles/group/witness.hpp"

#include <set>

#include <bookstore/platform/base/log.hpp>

namespace bookstore::roles {
namespace {

/// A frontend repeats its request at this interval: the request may be lost, and an idle stream does not
/// notice that the witness has restarted.
constexpr base::Duration witness_request_interval = base::seconds(10);

/// Notifies all members of the catalog group, including a tie-breaker, because any of them may be the leader.
void report_death(const NodeContext& context, const FrontendRun& run) {
    base::log::info("witnessed the end of a frontend's process",
                    {{"frontend", process_name(cluster::Role::frontend, run.frontend)}});
    for (const cluster::Slot& member : context.directory->group(cluster::Role::catalog).slots)
        if (!cluster::is_retired(member.endpoint))
            context.transport.notify(member.endpoint, method::frontend_died, encode(run));
}

} // namespace

void serve_as_witness(const NodeContext& context) {
    if (context.local_runs == nullptr) return;
    const auto watched = std::make_shared<std::set<std::uint64_t>>();
    context.transport.on_message(method::frontend_runs, [context, watched](const std::string& message) {
        const auto run = decode<FrontendRun>(message);
        if (!run || watched->contains(run->session)) return;

        const auto on_end = [context, watched, ended = *run] {
            watched->erase(ended.session);
            report_death(context, ended);
        };
        if (!context.local_runs->watch(run->session, on_end)) return;
        watched->insert(run->session);
        base::log::debug("watching a frontend's process",
                         {{"frontend", process_name(cluster::Role::frontend, run->frontend)}});
    });
}

void WitnessRequest::start() {
    if (context_.local_runs == nullptr) return;
    context_.local_runs->offer(run_.session);
    context_.transport.on_state([this](const net::Endpoint& peer, bool connected) {
        if (connected) context_.transport.notify(peer, method::frontend_runs, encode(run_));
    });
    tell_all();
}

void WitnessRequest::tell_all() {
    timer_ = context_.scheduler.after(witness_request_interval, [this] { tell_all(); });
    for (const cluster::Role role : {cluster::Role::catalog, cluster::Role::order, cluster::Role::frontend})
        for (const net::Endpoint& process : context_.directory->of(role))
            if (!cluster::is_retired(process) && process != context_.config.self())
                context_.transport.notify(process, method::frontend_runs, encode(run_));
}

} // namespace bookstore::roles
