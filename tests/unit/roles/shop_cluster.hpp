#pragma once
/// \file
/// The catalog and order nodes of a whole shop, on virtual time, with disks in memory.
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include <bookstore/protocol/methods.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/group/group_member.hpp"
#include "support/memory_log.hpp"
#include "support/memory_snapshots.hpp"
#include "support/memory_state.hpp"
#include "support/virtual_network.hpp"
#include "support/virtual_scheduler.hpp"
#include "support/virtual_worker.hpp"

namespace bookstore::roles {

/// Nobody plays the frontends: their part here is a place in the configuration, and the tie-breakers' host.
class ShopCluster {
public:
    ShopCluster(unsigned catalogs, unsigned orders, base::Duration retention = std::chrono::hours(24),
                std::uint64_t feature_level = shop::feature_level, cluster::Config settings = {},
                outside::Network* outside = nullptr)
        : layout_(std::move(settings)), outside_(outside) {
        add(cluster::Role::catalog, catalogs);
        add(cluster::Role::order, orders);
        add(cluster::Role::frontend, 1);
        layout_.sale_retention = retention;
        layout_.feature_level_max = feature_level;
        for (unsigned id = 0; id < catalogs; ++id)
            start(cluster::Role::catalog, id);
        for (unsigned id = 0; id < orders; ++id)
            start(cluster::Role::order, id);
        start(cluster::Role::frontend, 0);
    }

    const net::Endpoint& endpoint(cluster::Role role, unsigned id) const { return layout_.of(role).at(id); }
    Node& node(cluster::Role role, unsigned id) { return *process(role, id).nodes.front(); }
    test::StateDisk& stored_orders(unsigned id) {
        return process(cluster::Role::order, id).disks.at("order").state;
    }
    test::StateDisk& stored_catalog(unsigned id) {
        return process(cluster::Role::catalog, id).disks.at("catalog").state;
    }
    base::Metrics& metrics(cluster::Role role, unsigned id) { return process(role, id).metrics; }
    /// For the next start of that process.
    cluster::Config& config(cluster::Role role, unsigned id) { return process(role, id).config; }
    std::size_t nodes_of_frontend() { return process(cluster::Role::frontend, 0).nodes.size(); }

    bool run_until_ready(base::Duration at_most = base::seconds(10)) {
        return scheduler.run_until([this] { return all_ready(); }, at_most);
    }
    struct Disks {
        test::LogDisk log;
        test::StateDisk state;
    };
    using HostDisks = std::map<std::string, Disks>; ///< by group

    HostDisks disks_of(cluster::Role role, unsigned id) { return process(role, id).disks; }

    /// Stops a catalog or order server, and starts a new process on its disks, or on `other` ones.
    void restart(cluster::Role role, unsigned id, const HostDisks* other = nullptr) {
        start_again(role, id, other);
        REQUIRE(run_until_ready());
    }

    /// The same, without waiting for it.
    void start_again(cluster::Role role, unsigned id, const HostDisks* other) {
        bool stopped = false;
        boost::asio::co_spawn(scheduler.executor(), node(role, id).stop(scheduler.now() + base::seconds(5)),
                              [&](std::exception_ptr failure) { stopped = !failure; });
        REQUIRE(scheduler.run_until([&] { return stopped; }, base::seconds(10)));
        Process& restarted = process(role, id);
        restarted.transport->close();
        restarted.stopped.push_back({std::move(restarted.transport), std::exchange(restarted.nodes, {})});
        if (other != nullptr) restarted.disks = *other;
        start_nodes(restarted);
    }
    /// Nothing reaches the process any more, nor leaves it.
    void cut_off(cluster::Role role, unsigned id) {
        for (const Process& other : processes_)
            if (&other != &process(role, id)) network.cut(endpoint(role, id), other.config.self());
        network.cut(endpoint(role, id), client_at_);
    }

    void reconnect(cluster::Role role, unsigned id) {
        for (const Process& other : processes_)
            if (&other != &process(role, id)) network.mend(endpoint(role, id), other.config.self());
        network.mend(endpoint(role, id), client_at_);
    }

    /// One call from outside, until its answer has come.
    template <typename M>
    base::result<typename M::Answer> call(const net::Endpoint& to, M method,
                                          const typename M::Request& request,
                                          base::Duration time = base::seconds(3)) {
        const auto answer =
            test::begin(scheduler, call_process(client, to, method, request, scheduler.now() + time));
        REQUIRE(scheduler.run_until([&] { return answer->has_value(); }, base::seconds(30)));
        return **answer;
    }
    /// As a frontend does.
    base::result<PurchaseAnswer> buy(unsigned order_replica, const std::string& key,
                                     std::vector<shop::Line> lines) {
        const Purchase purchase{key, std::move(lines)};
        const auto& order_server = endpoint(cluster::Role::order, order_replica);
        auto answers = call(order_server, method::purchase, Purchases{{purchase}});
        if (!answers) return answers.error();
        auto answer = answers->answers.at(0);
        if (!answer || answer->result != PurchaseAnswer::Result::repeated) return answer;
        const FindOrderRequest before{shop::number(answer->order.number)};
        return answer_repeated(purchase, *answer, call(order_server, method::find_order, before));
    }
    base::result<replication::BatchResult> propose_to_catalog(replication::PackedStrings commands) {
        return propose(cluster::Role::catalog, catalog_group_methods, std::move(commands));
    }
    /// At the first server of the group, as soon as it leads.
    base::result<replication::BatchResult> propose(cluster::Role role, std::uint16_t methods,
                                                   replication::PackedStrings commands) {
        cluster::Group group;
        group.slots.push_back({endpoint(role, 0), false});
        cluster::LeaderClient leader(client, scheduler, group);
        const auto applied = test::begin(scheduler, propose_all_to(leader, methods, std::move(commands),
                                                                   scheduler.now() + base::seconds(3),
                                                                   cluster::Repeat::always));
        REQUIRE(scheduler.run_until([&] { return applied->has_value(); }, base::seconds(10)));
        return std::move(**applied);
    }

    test::VirtualScheduler scheduler;
    test::VirtualNetwork network{scheduler};

private:
    /// Tasks of a stopped node may still run, so it lives as long as the loop.
    struct Stopped {
        std::unique_ptr<test::VirtualTransport> transport;
        std::vector<std::unique_ptr<Node>> nodes;
    };
    struct Process {
        explicit Process(cluster::Config c) : config(std::move(c)) {}

        cluster::Config config;
        base::Random random{7};
        base::Metrics metrics;
        std::unique_ptr<test::VirtualTransport> transport;
        std::map<std::string, Disks> disks;
        std::vector<std::unique_ptr<Node>> nodes;
        std::vector<Stopped> stopped;
    };

    void add(cluster::Role role, unsigned count) {
        for (unsigned id = 0; id < count; ++id)
            layout_.replicas[static_cast<std::size_t>(role)].push_back(
                {std::string(cluster::to_string(role)), static_cast<std::uint16_t>(id + 1)});
    }
    void start(cluster::Role role, unsigned id) {
        cluster::Config config = layout_;
        config.role = role;
        config.id = id;
        Process& started = processes_.emplace_back(config);
        started.random = base::Random(processes_.size());
        start_nodes(started);
    }
    void start_nodes(Process& started) {
        started.transport = std::make_unique<test::VirtualTransport>(network, started.config.self());
        const NodeContext context{started.config,  scheduler.executor(), scheduler, started.random,
                                  started.metrics, *started.transport,   {},        outside_};
        const OpenDisk open = [this, &started](const std::string& group,
                                               std::span<const base::Table> tables) {
            Disks& disks = started.disks[group];
            return GroupDisk{std::make_unique<test::MemoryLog>(disks.log),
                             std::make_unique<test::MemoryState>(disks.state),
                             std::make_unique<test::MemorySnapshots>(disks.state, tables),
                             std::make_unique<test::VirtualWorker>(scheduler, base::milliseconds(2)),
                             std::make_unique<test::VirtualWorker>(scheduler, base::milliseconds(2)),
                             std::make_unique<test::VirtualWorker>(scheduler, base::milliseconds(2))};
        };
        const auto takes_part = [&](cluster::Role group) {
            const cluster::Config& own = started.config;
            return own.role == cluster::Role::frontend
                       ? lines_for(own.replicas, group).tie_breaker() == own.id
                       : own.role == group;
        };
        if (takes_part(cluster::Role::catalog)) started.nodes.push_back(make_catalog_node(context, open));
        if (takes_part(cluster::Role::order)) started.nodes.push_back(make_order_node(context, open));
        serve(*started.transport, method::supported_level,
              [&started](NoRequest, base::TimePoint) -> Call<std::uint64_t> {
                  co_return std::min(started.config.feature_level_max, shop::feature_level);
              });
        serve(*started.transport, method::invalidate,
              [](Invalidation told, base::TimePoint) -> Call<InvalidationAnswer> {
                  co_return InvalidationAnswer{told.session};
              });
        for (const auto& node : started.nodes)
            node->start();
    }
    Process& process(cluster::Role role, unsigned id) {
        for (Process& candidate : processes_)
            if (candidate.config.role == role && candidate.config.id == id) return candidate;
        throw std::out_of_range("no such process");
    }
    bool all_ready() const {
        for (const Process& candidate : processes_)
            for (const auto& node : candidate.nodes)
                if (!node->readiness().ready) return false;
        return true;
    }

    cluster::Config layout_;
    outside::Network* outside_;
    const net::Endpoint client_at_{"client", 1};

public:
    test::VirtualTransport client{network, client_at_};

private:
    std::deque<Process> processes_;
};

} // namespace bookstore::roles
