#include "unit/api/shop.hpp"

#include <catch2/catch.hpp>
#include <prometheus/gauge.h>

#include <bookstore/bookstored/node.hpp>
#include <bookstore/platform/http/client_address.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include "sim/shop/network.hpp"
#include "support/cached_response.hpp"
#include "support/memory_log.hpp"
#include "support/memory_snapshots.hpp"
#include "support/memory_state.hpp"
#include "support/virtual_worker.hpp"
#include "unit/cluster/config_fixture.hpp"

namespace bookstore::api {
namespace {

using boost::asio::awaitable;

const std::string cluster_token = "the-secret-of-the-cluster-0123456789";
const std::string staff_token = "the-token-of-alice-0123456789abcdef";
constexpr base::Duration latency = base::milliseconds(1); ///< of disks and of every network
constexpr base::Duration poll_interval = base::milliseconds(50);
constexpr base::Duration wait_max = base::seconds(120);

/// Shared by all processes; outlives them.
struct World {
    explicit World(Outside& its_outside) : outside(its_outside) {
        scenario.message_delay = {latency, 2 * latency};
        scenario.dead_time = base::seconds(5);
    }

    Outside& outside;
    sim::Schedule schedule;
    base::Random random{1};
    shopsim::HostClock clock{{}, 0};
    shopsim::Scenario scenario;
    shopsim::Network network{schedule, random, scenario};
    shopsim::HostIds hosts;
};

struct GroupFiles {
    test::LogDisk log;
    test::StateDisk state;
};
struct HostFiles : std::map<std::string, GroupFiles> { // by group
    std::string alarm;
};

/// One bookstored with both its listeners. Destroying it is a crash.
class Process final : public outside::Network {
public:
    Process(World& world, cluster::Config config, HostFiles& files, const shopsim::HostClock& clock)
        : world_(world),
          config_(std::move(config)),
          loop_(world.schedule, clock),
          nodes_(server::make_nodes(context(), disks(files),
                                    [this](const net::Endpoint& to, base::TimePoint deadline) {
                                        return probe(world_.hosts.at(to), deadline);
                                    })) {
        http::trust_client_header(config_.client_header);
        if (config_.public_office) public_router_.limit_wrong_tokens(loop_);
        self_->router = &router_;
        self_->cached_responder = nodes_.back()->cached_responder();
        world_.network.set_process(self_->host, self_);
        loop_.deliver([this] {
            for (const auto& node : nodes_)
                node->start();
        });
    }
    ~Process() override {
        world_.network.set_process(self_->host, nullptr);
        self_->fail_pending_requests();
    }

    roles::Node& node() { return *nodes_.back(); }
    bool ready() const { return nodes_.back()->readiness().ready; }

    /// Does the work of an http::Session for one request.
    void serve(std::string_view bytes, bool is_public, const std::function<void(http::Response)>& respond) {
        const http::Router& router = is_public ? public_router_ : router_;
        std::optional<http::Response> refusal;
        const auto limit_body = [&](http::Request& head, std::optional<std::uint64_t>) {
            const auto allowance = router.allow_body(head);
            refusal = allowance.refusal;
            return refusal ? std::nullopt : std::optional(allowance.bytes_max);
        };
        http::RequestParser parser({config_.http.header_bytes_max, config_.http.body_bytes_max}, limit_body);
        parser.start();
        if (parser.feed(bytes) != http::ParseState::done)
            return respond(refusal ? *refusal
                                   : http::problem(parser.failure_status(), parser.failure_detail()));
        http::Request request = parser.take();
        if (http::is_cacheable(request))
            if (auto cached = test::cached_response(self_->cached_responder, request, loop_.now()))
                return respond(std::move(*cached));
        request.client = http::forwarded_client(request).value_or("127.0.0.1");
        request.deadline = loop_.now() + config_.http.request_time;
        loop_.deliver([&] { router.handle(request, http::Responder(loop_.executor(), respond)); });
    }

    awaitable<outside::Reply> call(outside::HttpCall request, base::TimePoint /*deadline*/) override {
        if (is_unconnected()) co_return co_await fail_to_connect(request.connect_time);
        const base::Duration connecting = std::min(world_.outside.slow_connect_time, request.connect_time);
        co_await net::sleep_until(loop_, loop_.now() + latency + connecting);
        outside::Reply reply{.problem = "cannot connect in time", .cannot_connect = true};
        if (connecting < request.connect_time)
            reply = world_.outside.answer(request, world_.clock.wall(world_.schedule.now()));
        if (world_.outside.answer_time > base::Duration{})
            co_await net::sleep_until(loop_, loop_.now() + world_.outside.answer_time);
        co_return reply;
    }

    awaitable<outside::Reply> send(cluster::MailSettings /*server*/, outside::Mail mail,
                                   base::TimePoint deadline) override {
        if (is_unconnected()) co_return co_await fail_to_connect();
        auto reply = world_.outside.answer(mail);
        const base::TimePoint replied = loop_.now() + latency + world_.outside.mail_time;
        if (replied > deadline) reply.reset();
        const base::TimePoint end = reply ? replied : deadline;
        co_await net::sleep_until(loop_, end);
        co_return reply.value_or(outside::Reply{.problem = "timed out"});
    }

private:
    bool is_unconnected() const { return world_.outside.unconnected.contains(config_.name()); }
    awaitable<outside::Reply> fail_to_connect(base::Duration limit = base::Duration::max()) {
        co_await net::sleep_until(loop_,
                                  loop_.now() + latency + std::min(limit, world_.outside.connect_time));
        co_return outside::Reply{.problem = "cannot connect", .cannot_connect = true};
    }

    roles::NodeContext context() {
        *self_ = {world_.hosts.at(config_.self()), &loop_, &transport_};
        metrics_.gauge("process_start_time_seconds", "").Set(base::unix_seconds(loop_.wall_now()));
        const auto fatal = [](const std::string& reason) {
            FAIL_CHECK("a process ended itself: " << reason);
        };
        return {config_, loop_.executor(), loop_, random_, metrics_, transport_, fatal, this};
    }

    /// The members of the groups never change, so no disk is erased.
    roles::Disks disks(HostFiles& files) {
        const auto open = [this, &files](const std::string& group, std::span<const base::Table> tables) {
            const auto worker = [this] { return std::make_unique<test::VirtualWorker>(loop_, latency); };
            return roles::GroupDisk{std::make_unique<test::MemoryLog>(files[group].log),
                                    std::make_unique<test::MemoryState>(files[group].state),
                                    std::make_unique<test::MemorySnapshots>(files[group].state, tables),
                                    worker(),
                                    worker(),
                                    worker()};
        };
        return {open,
                [&files](const std::string& group) { return files.contains(group); },
                {},
                {files.alarm, [&files](std::string text) { files.alarm = std::move(text); }}};
    }

    std::vector<http::Route> routes() {
        const auto metrics = [this](const http::Request&) { return http::text_response(metrics_.expose()); };
        std::vector<http::Route> all{{http::Verb::get, "/metrics", metrics, http::Access::internal}};
        for (const auto& node : nodes_)
            for (http::Route& route : node->routes())
                all.push_back(std::move(route));
        return all;
    }

    awaitable<base::result<cluster::Heartbeat>> probe(shopsim::HostId to, base::TimePoint deadline) {
        http::Request request;
        request.path = "/heartbeat";
        request.headers.emplace_back("Authorization", "Bearer " + cluster_token);
        const auto response = co_await shopsim::fetch(world_.network, self_, to, std::move(request),
                                                      config_.http.request_time, deadline);
        if (!response) co_return response.error();
        co_return roles::parse_heartbeat(response->body);
    }

    World& world_;
    const cluster::Config config_;
    shopsim::Loop loop_;
    base::Random random_{world_.random.next()};
    base::Metrics metrics_;
    std::shared_ptr<shopsim::NetworkPeer> self_ = std::make_shared<shopsim::NetworkPeer>();
    shopsim::SimTransport transport_{world_.network, world_.hosts, self_};
    std::vector<std::unique_ptr<roles::Node>> nodes_; ///< the last one is the role's own
    http::Router router_{routes(), config_.credentials};
    http::Router public_router_{http::public_routes(routes(), config_.public_office), config_.credentials};
};

struct Host {
    std::string role, id;
    shopsim::HostId in_network = 0;
    HostFiles files = {};
    shopsim::HostClock clock{{}, 0};
    std::unique_ptr<Process> process = {};
};

} // namespace

struct Shop::Impl {
    Impl(const ShopOptions& options, Outside& outside) : world(outside), settings(options.settings) {
        add_hosts("catalog", options.catalogs);
        add_hosts("order", options.orders);
        add_hosts("frontend", options.frontends);
        set_stripe_key(options.stripe_key);
        if (options.credentials)
            sections += "[cluster]\nsecret-file = " + file_with(cluster_token) +
                        "\nadmin-secret-file = " + file_with("alice: " + staff_token) + "\n";
        if (options.webhook)
            sections += "[webhook]\nendpoint = http://127.0.0.1:3291/hook " +
                        file_with("whsec_" + std::string(32, 'A')) + "\n";
        if (!options.books.empty())
            sections += "[process]\ncatalog-file = " + file_with(options.books) + "\n";
    }

    void set_stripe_key(const std::string& key) {
        stripe_section = std::string("[stripe]\napi-url = ") + Outside::stripe_url +
                         "\nsecret-key-file = " + file_with(key) + "\nwebhook-secret-file = " +
                         file_with(outside::StripeStandIn::Options().webhook_secret) + "\n";
    }

    void add_hosts(const std::string& role, unsigned count) {
        sections += "[" + role + "]\n";
        for (unsigned id = 0; id < count; ++id) {
            const net::Endpoint address{"127.0.0.1", static_cast<std::uint16_t>(4'000 + hosts.size())};
            sections += "replica = " + to_string(address) + "\n";
            world.hosts[address] = world.network.add_host();
            hosts[role + "-" + std::to_string(id)] = {role, std::to_string(id), world.hosts[address]};
        }
    }

    std::string file_with(const std::string& text) { return files.emplace_back(text + "\n").name(); }

    void start(Host& host) {
        const bool has_stripe = settings.find("stripe") != std::string::npos;
        const cluster::TemporaryFile file(settings + "\n" + sections + (has_stripe ? stripe_section : ""));
        auto config = cluster::read({"--config=" + file.name(), "--role=" + host.role, "--id=" + host.id});
        health_interval = config.health.interval;
        host.process = std::make_unique<Process>(world, std::move(config), host.files, host.clock);
    }

    World world;
    std::string settings, sections, stripe_section;
    base::Duration health_interval{};
    std::deque<cluster::TemporaryFile> files;
    std::map<std::string, Host> hosts;                ///< by the name of the process
    std::map<std::string, test::StateContent> backup; ///< by group
};

Shop::Shop(const ShopOptions& options)
    : staff(guest.with("Authorization", "Bearer " + staff_token)),
      peer(guest.with("Authorization", "Bearer " + cluster_token)),
      outside(options.stripe_key),
      impl_(std::make_unique<Impl>(options, outside)) {
    base::log::set_level(options.log_level);
    restart_all();
    deliver_stripe_events();
}

Shop::~Shop() {
    base::log::set_level(base::log::Level::off);
}

// Time

base::WallTime Shop::now() const {
    return impl_->world.clock.wall(impl_->world.schedule.now());
}

void Shop::run_for(base::Duration time) {
    sim::Schedule& schedule = impl_->world.schedule;
    const base::TimePoint end = schedule.now() + time;
    while (schedule.run_one(end)) {
    }
}

void Shop::run_until(const std::function<bool()>& done, std::source_location where) {
    const sim::Schedule& schedule = impl_->world.schedule;
    for (const base::TimePoint end = schedule.now() + wait_max; !done(); run_for(poll_interval))
        if (schedule.now() > end)
            FAIL(where.file_name() << ":" << where.line() << ": the condition stays false");
}

Answer Shop::wait(const Pending& pending) {
    sim::Schedule& schedule = impl_->world.schedule;
    for (const base::TimePoint end = schedule.now() + wait_max; !pending->has_value();)
        if (!schedule.run_one(end)) FAIL("a request gets no answer");
    return **pending;
}

void Shop::settle() {
    run_until([this] {
        for (const auto& [name, host] : impl_->hosts)
            if (host.process && !host.process->ready()) return false;
        return true;
    });
    run_for(2 * impl_->health_interval);
}

void Shop::skip(base::Duration time) {
    impl_->world.clock.leap(time);
    for (auto& [name, host] : impl_->hosts)
        host.clock.leap(time);
    settle();
}

void Shop::set_timer_slack(base::Duration slack) {
    impl_->world.clock.timer_slack = slack;
    for (auto& [name, host] : impl_->hosts)
        host.clock.timer_slack = slack;
}

void Shop::set_clock(const std::string& process, base::Duration error) {
    impl_->hosts.at(process).clock.set_wall_error(error);
}

// Processes

std::vector<std::string> Shop::frontend_routes() {
    std::vector<std::string> names;
    for (const http::Route& route : impl_->hosts.at("frontend-0").process->node().routes())
        names.push_back(std::string(to_string(route.verb)) + " " + route.pattern);
    return names;
}

std::string Shop::leader(const std::string& group) {
    std::string found;
    run_until([&] {
        for (const auto& [name, host] : impl_->hosts)
            if (host.role == group && host.process &&
                peer.at(name).get("/heartbeat").json("/leader").as_bool())
                found = name;
        return !found.empty();
    });
    return found;
}

void Shop::kill(const std::string& process) {
    impl_->hosts.at(process).process.reset();
}

void Shop::start(const std::string& process) {
    impl_->start(impl_->hosts.at(process));
}

void Shop::set_round_trip(const std::string& process, base::Duration time) {
    const shopsim::HostId distant = impl_->hosts.at(process).in_network;
    for (const auto& [name, host] : impl_->hosts) {
        impl_->world.network.set_extra_delay(distant, host.in_network, time / 2);
        impl_->world.network.set_extra_delay(host.in_network, distant, time / 2);
    }
}

void Shop::spread_hosts(base::Duration round_trip) {
    for (const auto& [name, from] : impl_->hosts)
        for (const auto& [other, to] : impl_->hosts)
            if (from.id != to.id)
                impl_->world.network.set_extra_delay(from.in_network, to.in_network, round_trip / 2);
}

void Shop::cut(const std::string& process, const std::string& other) {
    const shopsim::HostId a = impl_->hosts.at(process).in_network, b = impl_->hosts.at(other).in_network;
    impl_->world.network.cut(a, b);
    impl_->world.network.cut(b, a);
}

void Shop::cut_off(const std::string& process) {
    for (const auto& other : impl_->hosts)
        if (other.first != process) cut(process, other.first);
}

void Shop::restart(const std::string& process) {
    kill(process);
    impl_->start(impl_->hosts.at(process));
    settle();
}

void Shop::restart_all() {
    for (auto& [name, host] : impl_->hosts)
        host.process.reset();
    for (auto& [name, host] : impl_->hosts)
        impl_->start(host);
    settle();
}

void Shop::back_up(const std::function<void()>& meanwhile) {
    constexpr base::Duration until_stored = base::seconds(5);
    run_for(until_stored);
    for (const std::string group : {"catalog", "order"}) {
        if (meanwhile && group == "order") {
            meanwhile();
            run_for(until_stored);
        }
        impl_->backup[group] = impl_->hosts.at(leader(group)).files.at(group).state.written;
    }
}

void Shop::restore() {
    std::map<std::string, std::size_t> replicas;
    for (auto& [name, host] : impl_->hosts) {
        host.process.reset();
        host.files.clear();
        ++replicas[host.role];
    }
    const auto store = [&](const std::string& group, base::StateMachine& machine,
                           const std::function<void()>& fill) {
        GroupFiles& files = impl_->hosts.at(group + "-0").files[group];
        const auto position = impl_->backup.at(group).position;
        files.state.written = impl_->backup.at(group);
        test::MemoryState state(files.state);
        state.load(machine);
        fill();
        state.apply(machine.take_changes(), position, machine.digest());
        state.checkpoint();
        const std::size_t slots = replicas[group] == 2 ? 3 : replicas[group];
        test::MemoryLog(files.log).write(replication::new_cluster_from_state(
                                             position, 0, 0, slots, base::feature_level, impl_->world.random)
                                             .write);
    };
    shop::CatalogState catalog;
    store("catalog", catalog, [&] {
        catalog.apply(
            shop::RenumberChanges{catalog.last_change(), static_cast<std::uint64_t>(now()) * 1'000});
    });
    shop::OrderState orders;
    store("order", orders, [] {});
    restart_all();
    staff.repeating().get("/v1/orders?limit=1").expect(200);
}

void Shop::configure(const std::string& settings) {
    impl_->settings = settings;
}

// Requests

void Shop::deliver(const Client& from, const std::string& bytes, const Pending& pending) {
    const auto respond = [=, this](http::Response response) {
        if (from.repeats_ && response.status == 503)
            return impl_->world.schedule.after(poll_interval, [=, this] { deliver(from, bytes, pending); });
        *pending = Answer{bytes.substr(0, bytes.find(" HTTP/")), std::move(response)};
    };
    const auto& process = impl_->hosts.at(from.process_).process;
    if (!process) return respond(http::problem(503, from.process_ + " does not run."));
    process->serve(bytes, from.is_public_, respond);
}

void Shop::deliver_stripe_events() {
    for (const std::string& event : outside.stripe.take_events(now()))
        guest.in_public()
            .repeating()
            .with("Stripe-Signature", outside.stripe.signature(event, now()))
            .begin("POST", "/v1/stripe/events", event);
    impl_->world.schedule.after(std::max(poll_interval, impl_->world.clock.timer_slack),
                                [this] { deliver_stripe_events(); });
}

void Shop::set_stripe_key(const std::string& key) {
    impl_->set_stripe_key(key);
}

void Shop::lose_stripe_events() {
    outside.stripe.take_events(now());
}

} // namespace bookstore::api
