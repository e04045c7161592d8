#include "roles/frontend/status/watcher.hpp"

#include <boost/asio/ip/host_name.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

constexpr base::Duration facts_lifetime = base::seconds(1); ///< limits the calls that requests cause
constexpr std::size_t restarts_of_crash_loop = 3; ///< such a frontend may never live long enough to mail
constexpr unsigned rounds_per_ping = 4;
constexpr base::Duration ping_time = base::seconds(12);
constexpr base::Duration sales_window = std::chrono::minutes(2), restarts_window = std::chrono::minutes(15);

/// For a process that has not reported since its state changed.
findings::Process known_by_heartbeats(const cluster::ReplicaView& replica) {
    findings::Process process{process_name(replica.role, replica.id), replica.endpoint};
    if (replica.state == cluster::ReplicaState::down) process.failure = "no heartbeat";
    if (replica.state == cluster::ReplicaState::resyncing) process.unready = "it is not ready";
    return process;
}

bool is_reported_as_retired(const findings::Facts& facts, const std::string& name) {
    return std::ranges::any_of(facts.processes, [&](const findings::Process& process) {
        const auto retired = member_or_default<std::vector<std::string>>(process.status, "retired");
        return std::ranges::count(retired, name) > 0;
    });
}

boost::json::value time_or_null(double seconds) {
    if (seconds == 0) return nullptr;
    return boost::json::value(base::to_iso8601(base::WallTime{std::llround(seconds * 1'000)}));
}

} // namespace

AlarmMailer::AlarmMailer(const NodeContext& context, Memo memo)
    : can_mail(context.outside != nullptr && !context.config.mail.alerts.empty()),
      alarm(memo.at_start),
      context_(context),
      memo_(std::move(memo)),
      open_(context.metrics.gauge("bookstored_alarm_open",
                                  "1 if this process's last mail to the owner had findings.")),
      failing_(context.metrics.gauge("bookstored_alarm_failing",
                                     "1 while this process cannot send a mail about findings.")) {
    open_.Set(alarm.is_open() ? 1 : 0);
    context.metrics.gauge("bookstored_alarm_enabled", "1 if this process can mail findings to the owner.")
        .Set(can_mail ? 1 : 0);
}

awaitable<void> AlarmMailer::send_due(const shop::Settings& settings, findings::Effect effect) {
    const auto found = alarm.due(context_.scheduler.now());
    if (!can_mail || is_sending_ || !found) co_return;
    const cluster::Config& config = context_.config;
    papers::Shop seller = papers::Shop::of(config, settings);
    if (!config.public_office && !config.public_addresses.empty())
        seller.url.clear(); // it has no back office
    const std::string host =
        net::is_loopback(config.self()) ? boost::asio::ip::host_name() : config.self().host;
    outside::Mail message =
        findings::alarm_mail(config.mail, seller, {*found, alarm.ended(*found), effect, config.name(), host},
                             context_.scheduler.wall_now());
    is_sending_ = true;
    const outside::Reply reply = co_await context_.outside->send(
        config.mail, std::move(message), context_.scheduler.now() + std::chrono::minutes(1));
    is_sending_ = false;
    if (outside::result_of_mail(reply) == outside::MailResult::sent) {
        base::log::info("mailed the findings to the owner", {{"findings", found->size()}});
        alarm.mailed(*found, context_.scheduler.now());
        failing_.Set(0);
        co_return;
    }
    if (!is_failing())
        base::log::error("cannot mail the findings to the owner, will keep trying",
                         {{"reason", outside::describe_mail_failure(reply)}});
    alarm.mail_failed(context_.scheduler.now(), reply.status != 0);
    // A frontend tries until it has mailed this finding, too. A replica could never end it.
    failing_.Set(config.role == cluster::Role::frontend ? 1 : 0);
}

void AlarmMailer::remember() {
    open_.Set(alarm.is_open() ? 1 : 0);
    if (std::string text = alarm.memo(); text != memo_.at_start && memo_.keep)
        memo_.keep(memo_.at_start = std::move(text));
}

bool AlarmMailer::is_failing() const {
    return failing_.Value() > 0;
}

Watcher::Watcher(const NodeContext& context, cluster::HealthMonitor& monitor, const SettingsCache& settings,
                 const FrontendMetrics& metrics, std::function<boost::json::object()> status, Memo memo)
    : context_(context),
      monitor_(monitor),
      settings_(settings),
      metrics_(metrics),
      status_(std::move(status)),
      mailer_(context, std::move(memo)) {
    facts_.of_frontend = true;
}

void Watcher::start() {
    monitor_.on_change(std::bind_front(&Watcher::note_change, this));
    schedule_round();
}

void Watcher::stop() {
    is_stopped_ = true;
    timer_.reset();
}

// Facts

void Watcher::follow_members() {
    std::vector<findings::Process> members;
    for (const cluster::ReplicaView& replica : monitor_.views()) {
        findings::Process process = known_by_heartbeats(replica);
        const auto known = std::ranges::find(facts_.processes, process.name, &findings::Process::name);
        const bool is_known = known != facts_.processes.end() && known->endpoint == process.endpoint;
        members.push_back(is_known ? std::move(*known) : std::move(process));
    }
    facts_.processes = std::move(members);
}

void Watcher::note_change(const cluster::ReplicaView& replica) {
    findings::Process now = known_by_heartbeats(replica);
    const auto known = std::ranges::find(facts_.processes, now.name, &findings::Process::name);
    if (known == facts_.processes.end()) return;
    if (now.failure.empty()) now.samples = std::move(known->samples);
    std::erase_if(now.samples,
                  [](const findings::Sample& sample) { return sample.name == "bookstored_raft_leader"; });
    *known = std::move(now);
}

awaitable<findings::Process> Watcher::report_of(std::string name, net::Endpoint endpoint,
                                                base::Duration time) {
    const base::WallTime asked = context_.scheduler.wall_now();
    const auto report = co_await call_process(context_.transport, endpoint, method::report, no_request,
                                              context_.scheduler.now() + time);
    findings::Process process{std::move(name), std::move(endpoint), report ? "" : report.error().message()};
    if (!report) co_return process;
    process.unready = report->unready;
    process.take_metrics(report->metrics, asked, context_.scheduler.wall_now());
    boost::system::error_code ignored; // it stays null
    process.status = boost::json::parse(report->status, ignored);
    co_return process;
}

/// Polls all processes now. The regular poll is no substitute: it may have begun before a fault, and it waits
/// a long time for a paused process.
awaitable<findings::Facts> Watcher::fresh_facts() {
    std::vector<net::Promise<findings::Process>> reports;
    for (const cluster::ReplicaView& replica : monitor_.views())
        net::spawn(context_.executor, "report",
                   [this, name = process_name(replica.role, replica.id), to = replica.endpoint,
                    report = reports.emplace_back()]() -> awaitable<void> {
                       findings::Process process =
                           co_await report_of(name, to, context_.config.http.request_time / 2);
                       report.set(std::move(process));
                   });
    findings::Facts facts;
    for (auto& report : reports) {
        findings::Process process = co_await std::move(report).wait();
        facts.processes.push_back(std::move(process));
    }
    co_return facts;
}

awaitable<void> Watcher::ask(std::string name, net::Endpoint endpoint) {
    findings::Process process = co_await report_of(std::move(name), std::move(endpoint), call_time);
    const auto known = std::ranges::find(facts_.processes, process.name, &findings::Process::name);
    if (known != facts_.processes.end()) *known = std::move(process);
    if (--calls_ > 0) co_return;
    for (const net::Promise<bool>& waiter : std::exchange(waiters_, {}))
        waiter.set(true);
}

void Watcher::ask_all() {
    follow_members();
    if (calls_ > 0 || is_stopped_ || context_.scheduler.now() < ask_again_at_) return;
    ask_again_at_ = context_.scheduler.now() + facts_lifetime;
    calls_ = facts_.processes.size();
    for (const findings::Process& process : facts_.processes)
        net::spawn(context_.executor, "report",
                   [this, name = process.name, to = process.endpoint] { return ask(name, to); });
}

awaitable<void> Watcher::wait_for_answers() {
    ask_all();
    if (calls_ == 0) co_return;
    net::Promise<bool> answered;
    waiters_.push_back(answered);
    co_await std::move(answered).wait();
}

std::vector<findings::Finding> Watcher::examine(boost::json::object status) {
    facts_.now = base::unix_seconds(context_.scheduler.wall_now());
    const bool was_retired = is_retired_;
    is_retired_ = !member_or_default<bool>(status["lease"], "live") &&
                  is_reported_as_retired(facts_, context_.config.name());
    if (is_retired_ && !was_retired)
        base::log::warning("this frontend was removed from the shop, and reports no findings; stop it");
    const auto self = std::ranges::find(facts_.processes, context_.config.name(), &findings::Process::name);
    if (self == facts_.processes.end() || is_retired_) return {}; // it is retired
    status["paused"] = settings_.last()->settings.paused;
    self->status = std::move(status);
    std::vector<findings::Finding> all;
    for (findings::Check& check : findings::examine(facts_))
        std::ranges::move(check.findings, std::back_inserter(all));
    return all;
}

// Routes

boost::json::array Watcher::shown_findings(boost::json::object status) {
    boost::json::array shown;
    std::vector<findings::Finding> found = examine(std::move(status));
    const findings::Effect effect = findings::effect_of(facts_);
    for (findings::Finding& finding : found) {
        finding.since = mailer_.alarm.since(finding).value_or(context_.scheduler.wall_now());
        shown.push_back(findings::to_json(finding, effect));
    }
    return shown;
}

Handling Watcher::status_page(http::Request& request) {
    ask_all();
    std::vector<std::string> missing = findings::find_missing(facts_);
    if (request.header("Cache-Control") == "no-cache") {
        if (fresh_requests_ == fresh_requests_max) co_return base::Errc::overloaded;
        ++fresh_requests_;
        const findings::Facts fresh = co_await fresh_facts();
        --fresh_requests_;
        missing = findings::find_missing(fresh);
    }

    boost::json::object page = status_();
    boost::json::array found = shown_findings(page);
    page["findings"] = std::move(found);
    page["whole"] = missing.empty();
    page["missing"] = boost::json::array(missing.begin(), missing.end());
    page["links"] = findings::links_to_json(facts_);
    co_return http::json_response(boost::json::serialize(page));
}

Handling Watcher::answer(http::Request& request) {
    if (request.is_public && !context_.config.public_office)
        co_return http::problem(404, "There is nothing at " + request.path + ".");
    if (request.is_public && !http::is_owner(context_.config.credentials, request))
        co_return request.person ? http::owners_only()
                                 : staff_only(http::bearer(request.headers).has_value());
    co_await wait_for_answers();
    boost::json::object page;
    page["findings"] = shown_findings(status_());
    page["last_backup"] = time_or_null(findings::last_backup(facts_));
    page["last_offsite"] = time_or_null(findings::last_offsite(facts_));
    page["last_followed"] = time_or_null(findings::last_followed(facts_));
    co_return http::json_response(boost::json::serialize(page)).with("Cache-Control", "no-store");
}

void Watcher::count_checkouts(http::Route& route) {
    route.handler = [this, handler = std::move(route.handler)](http::Request& request,
                                                               http::Responder responder) {
        handler(request, std::move(responder).edited_by([this](const http::Response& response) {
            ++checkouts_.all;
            if (response.status >= 500) ++checkouts_.failed;
            if (response.status >= 500 || response.status == 429 || response.status == 422)
                ++checkouts_.refused;
            if (response.status < 300) ++checkouts_.served;
        }));
    };
}

// Rounds

void Watcher::schedule_round() {
    timer_ = context_.scheduler.after(interval, [this] {
        net::spawn(context_.executor, "findings", [this] { return round(); });
        schedule_round();
    });
}

awaitable<void> Watcher::round() {
    count_recent_events();
    co_await wait_for_answers();
    if (is_stopped_) co_return;
    note_restarts();
    mailer_.alarm.observe(examine(status_()), context_.scheduler.now(), context_.scheduler.wall_now());
    show_lasting();
    if (is_retired_) co_return;                                           // it cannot tell that all is well
    const findings::Effect effect = findings::effect_from_inside(facts_); // a follower mails its own view
    // A lease may be lost for a moment, so a mail waits until a second round has seen the outage.
    const base::TimePoint now = context_.scheduler.now();
    const bool is_outage = effect >= findings::Effect::no_orders;
    const bool is_unconfirmed = is_outage && now >= outage_remembered_until_;
    if (is_outage) outage_remembered_until_ = now + findings::Alarm::calm_min;
    if (context_.outside != nullptr && !context_.config.ping_url.empty())
        net::spawn(context_.executor, "ping", [this, is_outage] { return ping(!is_outage); });
    if (is_responsible() && !is_unconfirmed) co_await mailer_.send_due(settings_.last()->settings, effect);
    mailer_.remember();
}

/// A frontend leaves the calls to one with a lower id while that one succeeds. The address may hold a token,
/// so the log does not get it.
awaitable<void> Watcher::ping(bool sells) {
    prometheus::Gauge& succeeding = context_.metrics.gauge(
        "bookstored_ping_succeeding", "1 while this frontend fetches monitor.ping-url with success.");
    prometheus::Gauge& failing =
        context_.metrics.gauge("bookstored_ping_failing", "1 while this frontend cannot fetch it.");
    const auto self = std::ranges::find(facts_.processes, context_.config.name(), &findings::Process::name);
    const auto pings = [](const findings::Process& process) {
        return findings::total(process, "bookstored_ping_succeeding") > 0;
    };
    if (rounds_until_ping_ > 0) --rounds_until_ping_;
    if (!sells || self == facts_.processes.end() || std::any_of(facts_.processes.begin(), self, pings)) {
        succeeding.Set(0);
        failing.Set(0);
        co_return;
    }
    if (rounds_until_ping_ > 0) co_return;
    rounds_until_ping_ = rounds_per_ping;
    outside::HttpCall call{http::Verb::get, context_.config.ping_url};
    const outside::Reply reply =
        co_await context_.outside->call(std::move(call), context_.scheduler.now() + ping_time);
    const bool is_unknown = reply.body.starts_with("OK (not found)"); // healthchecks.io: unknown check
    const bool has_failed = reply.status < 200 || reply.status > 299 || is_unknown;
    if (has_failed && failing.Value() == 0)
        base::log::warning(
            "cannot fetch monitor.ping-url, will keep trying",
            {{"status", reply.status},
             {"reason", is_unknown ? std::string("the monitor does not know this check") : reply.problem}});
    succeeding.Set(has_failed ? 0 : 1);
    failing.Set(has_failed ? 1 : 0);
}

/// Needs fresh reports, because the next crash of a process discards its report.
void Watcher::note_restarts() {
    for (const findings::Process& process : facts_.processes) {
        const double started = findings::total(process, "process_start_time_seconds");
        if (started == 0) continue;
        Starts& starts = starts_[process.name];
        if (starts.last != 0 && started != starts.last) starts.seen_at.push_back(context_.scheduler.now());
        starts.last = started;
    }
}

/// The rules see one moment, so these events become metrics.
void Watcher::count_recent_events() {
    const SalesCount purchases = metrics_.purchase_count();
    sales_.push_back({{purchases.all + checkouts_.all, purchases.failed + checkouts_.failed},
                      purchases.all - purchases.failed + checkouts_.served,
                      purchases.failed + checkouts_.refused});
    if (std::ssize(sales_) > sales_window / interval + 1) sales_.pop_front();
    context_.metrics.gauge("bookstored_recent_sales", "Purchases and checkouts in the last two minutes.")
        .Set(sales_.back().all - sales_.front().all);
    context_.metrics.gauge("bookstored_recent_failed_sales", "Those of them that got 503.")
        .Set(sales_.back().failed - sales_.front().failed);
    // Shorter than a finding's patience, so a mail does not count the sales from before the fault.
    const Sales& earlier = sales_[sales_.size() - std::min<std::size_t>(sales_.size(), 4)];
    context_.metrics
        .gauge("bookstored_latest_served_sales", "Purchases and checkouts served in the last 45 s.")
        .Set(sales_.back().served - earlier.served);
    context_.metrics.gauge("bookstored_latest_refused_sales", "Those refused by a fault, a limit or Stripe.")
        .Set(sales_.back().refused - earlier.refused);

    const base::TimePoint now = context_.scheduler.now();
    for (const findings::Process& process : facts_.processes) {
        Starts& starts = starts_[process.name];
        std::erase_if(starts.seen_at, [&](base::TimePoint at) { return now - at > restarts_window; });
        context_.metrics
            .gauge("bookstored_recent_restarts",
                   "Restarts that this frontend has seen in the last 15 minutes.",
                   {{"process", process.name}})
            .Set(static_cast<double>(starts.seen_at.size()));
    }
}

void Watcher::show_lasting() {
    const std::vector<prometheus::Gauge*> before = std::exchange(raised_, {});
    for (const findings::Finding& finding : mailer_.alarm.lasting()) {
        prometheus::Gauge& gauge = context_.metrics.gauge(
            "bookstored_finding", "1 while a finding with this code has outlasted its patience.",
            {{"code", finding.code}, {"severity", std::string(to_string(finding.severity))}});
        if (gauge.Value() == 0)
            base::log::warning(
                "a finding has lasted",
                {{"code", finding.code}, {"where", finding.where}, {"problem", finding.problem}});
        gauge.Set(1);
        raised_.push_back(&gauge);
    }
    for (prometheus::Gauge* gauge : before)
        if (std::ranges::count(raised_, gauge) == 0) gauge->Set(0);
}

/// The first frontend that can mail does so. The next one takes over after a minute, so a restart causes no
/// mail. It continues until all is well, or until the first one has mailed the owner, too.
bool Watcher::is_responsible() {
    const base::TimePoint now = context_.scheduler.now();
    for (const findings::Process& process : facts_.processes) {
        if (process.name == context_.config.name()) break;
        if (!process.name.starts_with("frontend")) continue; // a replica mails only that no frontend runs
        if (findings::total(process, "bookstored_alarm_enabled") == 0 ||
            findings::total(process, "bookstored_alarm_failing") > 0 ||
            starts_[process.name].seen_at.size() >= restarts_of_crash_loop)
            continue;
        relieved_until_ = now + findings::Kind::usual_patience;
        if (findings::total(process, "bookstored_alarm_open") > 0) mailer_.alarm.hand_over();
    }
    return now >= relieved_until_ || mailer_.alarm.is_open() || mailer_.is_failing();
}

} // namespace bookstore::roles::frontend
