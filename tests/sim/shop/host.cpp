#include "sim/shop/host.hpp"

#include <algorithm>
#include <exception>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/raft/replication/identity.hpp>

namespace bookstore::shopsim {

// ---- Disk ----

class HostDisk::Worker final : public base::Worker {
public:
    Worker(HostDisk& disk, base::Scheduler& scheduler) : disk_(disk), scheduler_(scheduler) {
        disk_.workers_.push_back(this);
    }
    ~Worker() override { std::erase(disk_.workers_, this); }
    Worker(const Worker&) = delete;
    Worker& operator=(const Worker&) = delete;

    void submit(std::function<void()> job, Done done) override {
        queue_.emplace_back(std::move(job), std::move(done));
        if (queue_.size() == 1) start_job();
    }

    /// Runs the current job but not its completion.
    void finish_without_completion() {
        if (queue_.empty()) return;
        try {
            queue_.front().first();
        } catch (const std::exception&) {
            return; // a disk error; nobody is left to handle it
        }
    }

private:
    void start_job() {
        timer_ = scheduler_.after(disk_.job_duration(), [this] { finish_job(); });
    }

    void finish_job() {
        timer_.reset();
        if (disk_.stalled_until_ > disk_.schedule_.now()) return start_job();
        std::exception_ptr failure;
        try {
            queue_.front().first();
        } catch (...) {
            failure = std::current_exception();
        }
        const auto done = std::move(queue_.front().second);
        queue_.pop_front();
        if (!queue_.empty()) start_job();
        if (done) done(failure);
    }

    HostDisk& disk_;
    base::Scheduler& scheduler_;
    std::deque<std::pair<std::function<void()>, Done>> queue_;
    std::unique_ptr<base::Timer> timer_;
};

roles::GroupDisk HostDisk::open(const std::string& group, std::span<const base::Table> tables,
                                base::Scheduler& scheduler) {
    GroupFiles& files = files_[group];
    return {std::make_unique<test::MemoryLog>(files.log),
            std::make_unique<test::MemoryState>(files.state),
            std::make_unique<test::MemorySnapshots>(files.state, tables),
            std::make_unique<Worker>(*this, scheduler),
            std::make_unique<Worker>(*this, scheduler),
            std::make_unique<Worker>(*this, scheduler)};
}

void HostDisk::erase(const std::string& group, roles::GroupDisk disk) {
    {
        const roles::GroupDisk closed = std::move(disk);
    }
    files_.erase(group);
}

replication::Roster HostDisk::roster(const std::string& group) {
    if (!files_.contains(group)) return {};
    const storage::LoadedLog& log = files_.at(group).log.content;
    const auto identity = replication::decode_identity(log.metadata);
    if (!identity || identity->removed) return {};
    return replication::roster_in(last_configuration(log, *identity));
}

void HostDisk::interrupt() {
    for (Worker* worker : workers_)
        if (sim::one_in(random_, 2)) worker->finish_without_completion();
}

void HostDisk::cut_power() {
    for (auto& [group, files] : files_)
        files.state.cut_power();
}

void HostDisk::fail_next_write() {
    failing_ = true;
    for (auto& [group, files] : files_) {
        if (sim::one_in(random_, 2))
            files.log.writes_left = 0;
        else
            files.state.broken = true;
    }
}

void HostDisk::set_full(bool full) {
    for (auto& [group, files] : files_)
        files.log.full = full;
}

void HostDisk::repair() {
    set_full(false);
    failing_ = false;
    slowness_ = 1;
    stalled_until_ = {};
    for (auto& [group, files] : files_) {
        files.log.writes_left.reset();
        files.state.broken = files.state.misread = false;
    }
}

void HostDisk::truncate_logs() {
    for (auto& [group, files] : files_) {
        auto& log = files.log.content;
        const auto stored = files.state.written.position.index;
        if (stored > log.base_index)
            log.entries.resize(std::min(log.entries.size(), random_.below(stored - log.base_index)));
        else
            files = {};
    }
}

base::Duration HostDisk::job_duration() {
    const auto duration = sim::random_duration(random_, scenario_.disk_delay) * slowness_;
    const auto now = schedule_.now();
    return stalled_until_ > now ? stalled_until_ - now + duration : duration;
}

// ---- Process ----

void SimRuns::offer(std::uint64_t session) {
    if (!context_.scenario.has_witnesses) return;
    offered_ = session;
    context_.witnesses[session];
}

bool SimRuns::watch(std::uint64_t session, std::function<void()> on_end) {
    const auto run = context_.witnesses.find(session);
    if (run == context_.witnesses.end() || (session + self_->host) % 2 == 0) return false; // on another host
    run->second.emplace_back([witness = std::weak_ptr(self_), on_end = std::move(on_end)] {
        if (const auto alive = witness.lock()) alive->loop->deliver(on_end);
    });
    return true;
}

void SimRuns::end(bool power_cut) {
    if (!offered_) return;
    const auto run = context_.witnesses.extract(*offered_);
    if (power_cut) return;
    for (const auto& report : run.mapped())
        context_.schedule.after(sim::random_duration(context_.random, context_.scenario.message_delay),
                                report);
}

Process::Process(SimulationContext& context, const cluster::Config& config, const HostClock& clock,
                 HostDisk& disk, HostId host)
    : loop(context.schedule, clock),
      context_(context),
      config_(config),
      random_(context.random.next()),
      transport_(context.network, context.host_ids, self_),
      outside_(context.stripe, self_),
      nodes_(server::make_nodes(make_context(disk), make_disks(disk),
                                [this](net::Endpoint to, base::TimePoint deadline) {
                                    return request_heartbeat(std::move(to), deadline);
                                })),
      router_(routes(), config.credentials) {
    self_->host = host;
    self_->router = &router_;
    self_->cached_responder = nodes_.back()->cached_responder();
}

roles::NodeContext Process::make_context(const HostDisk& disk) {
    // Only a group's single voter may end itself, after a disk error. fail_disk() restarts it.
    const auto end = [this, &disk](const std::string& reason) {
        if (context_.scenario.lasting_fault == LastingFault::older_disk &&
            reason.starts_with("its log has entries that its group has lost"))
            return context_.on_rejoin(self_->host);
        const bool may_be_alone =
            context_.scenario.resizing || context_.scenario.restores ||
            context_.scenario.recovered.contains(config_.role) ||
            (config_.role != cluster::Role::frontend && config_.of(config_.role).size() == 1);
        if (!may_be_alone || !disk.failing() || !reason.ends_with("disk I/O error"))
            context_.fail(config_.name() + " ended itself: " + reason);
    };
    self_->loop = &loop;
    self_->transport = &transport_;
    roles::NodeContext made{config_, loop.executor(), loop,      random_, metrics_, transport_,
                            end,     &outside_,       directory_};
    made.local_runs = &runs_;
    return made;
}

roles::Disks Process::make_disks(HostDisk& disk) {
    return {[this, &disk](const std::string& group, std::span<const base::Table> tables) {
                return disk.open(group, tables, loop);
            },
            [&disk](const std::string& group) { return disk.files().contains(group); },
            [this, &disk](const std::string& group, roles::GroupDisk open, base::Worker::Done done) {
                disk.erase(group, std::move(open));
                loop.post([done = std::move(done)] { done(nullptr); });
            }};
}

std::vector<http::Route> Process::routes() {
    std::vector<http::Route> routes;
    for (const auto& node : nodes_)
        for (http::Route& route : node->routes())
            routes.push_back(std::move(route));
    return routes;
}

boost::asio::awaitable<base::result<cluster::Heartbeat>>
Process::request_heartbeat(net::Endpoint to, base::TimePoint deadline) {
    // The process may end before the response arrives.
    SimulationContext& context = context_;
    const auto self = self_;
    http::Request request;
    request.path = "/heartbeat";
    const auto response = co_await fetch(context.network, self, context.host_ids.at(to), std::move(request),
                                         base::seconds(1), deadline);
    if (!response) co_return response.error();
    if (response->status != 200) co_return base::Errc::protocol_error;
    auto report = roles::parse_heartbeat(response->body);
    if (report) context.on_heartbeat(to, *report);
    co_return report;
}

void Process::start() {
    context_.network.set_process(self_->host, self_);
    for (const auto& node : nodes_)
        node->start();
    loop.deliver([] {}); // runs posted handlers
}

void Process::stop(std::function<void()> stopped) {
    stopping_ = true;
    loop.deliver([this, stopped = std::move(stopped)] {
        net::spawn(loop.executor(), "stop", [this, stopped]() -> boost::asio::awaitable<void> {
            co_await stop_nodes();
            stopped();
        });
    });
}

/// In the order of the real process: the role's own node first.
boost::asio::awaitable<void> Process::stop_nodes() {
    const auto deadline = loop.now() + config_.drain_time;
    for (auto node = nodes_.rbegin(); node != nodes_.rend(); ++node)
        co_await (*node)->stop(deadline);
}

bool Process::ready() const {
    return !stopping_ && !loop.paused() && nodes_.back()->readiness().ready;
}

std::string Process::describe_readiness() const {
    const auto readiness = nodes_.back()->readiness();
    return (readiness.ready ? "ready: " : "not ready: ") + readiness.reason;
}

// ---- Host ----

Host::Host(SimulationContext& context, cluster::Config config, HostClock its_clock)
    : clock(its_clock),
      disk(context.schedule, context.random, context.scenario),
      context_(context),
      config_(std::move(config)),
      id_(context.network.add_host()) {}

void Host::reload() {
    if (!process_) return;
    process_->loop.deliver([this] {
        config_.former_address = config_.self();
        config_.replicas = file_;
        process_->directory().reload(file_);
    });
}

void Host::start() {
    config_.replicas = file_;
    if (config_.retired()) {
        const auto stored = [this](cluster::Role group) {
            return disk.roster(std::string(to_string(group)));
        };
        config_.former_address = server::former_address(config_, stored);
        if (cluster::is_retired(config_.former_address)) return;
    }
    config_.feature_level_max = installed_level_;
    ++life_;
    context_.network.set_power(id_, true);
    process_ = std::make_unique<Process>(context_, config_, clock, disk, id_);
    process_->start();
}

void Host::stop(std::function<void()> stopped) {
    if (!process_ || process_->stopping()) return;
    process_->stop([this, life = life_, stopped = std::move(stopped)] {
        // Not inside the process's own loop.
        context_.schedule.after({}, [this, life, stopped] {
            if (life != life_) return;
            crash(false);
            if (stopped) stopped();
        });
    });
}

void Host::crash(bool power_cut) {
    if (!process_) return;
    ++life_;
    steps_ += process_->loop.steps();
    disk.interrupt();
    process_->runs().end(power_cut);
    if (power_cut) context_.network.set_power(id_, false);
    context_.network.set_process(id_, nullptr);
    process_.reset();
    if (power_cut) disk.cut_power();
    disk.repair();
}

void Host::lose_disk(bool announced) {
    crash(true);
    disk.erase();
    if (announced) config_.first_start = false;
}

void Host::lose_log_ends() {
    crash(true);
    disk.truncate_logs();
}

} // namespace bookstore::shopsim
