#include "bookstored/watches.hpp"

#include <bookstore/platform/net/loop.hpp>

#include "roles/frontend/status/watcher.hpp"

namespace bookstore::server {
namespace {

using boost::asio::awaitable;
using roles::frontend::Watcher;

class FrontendWatch final : public roles::Node {
public:
    FrontendWatch(const roles::NodeContext& context, const roles::GroupNode& replica, roles::Memo memo)
        : context_(context), replica_(replica), mailer_(context, std::move(memo)) {}

    std::vector<http::Route> routes() override { return {}; }
    roles::Readiness readiness() const override { return replica_.readiness(); }
    void start() override {
        if (!mailer_.can_mail) return;
        timer_ = context_.scheduler.after(Watcher::interval, [this] {
            net::spawn(context_.executor, "frontends", [this] { return round(); });
        });
    }
    awaitable<void> stop(base::TimePoint /*deadline*/) override {
        timer_.reset();
        co_return;
    }

private:
    roles::Call<roles::ProcessReport> ask(cluster::Role role, std::size_t id) {
        return call_process(context_.transport, context_.directory->of(role)[id], roles::method::report,
                            roles::no_request, context_.scheduler.now() + Watcher::call_time);
    }

    /// One that has restarted since the last round does not count: in a crash loop, it never mails.
    awaitable<bool> any_frontend_runs() {
        const auto& frontends = context_.directory->of(cluster::Role::frontend);
        for (std::size_t id = 0; id < frontends.size(); ++id) {
            if (cluster::is_retired(frontends[id])) continue;
            const auto report = co_await ask(cluster::Role::frontend, id);
            if (!report) continue;
            seen_until_ = context_.scheduler.now() + 3 * Watcher::interval;
            findings::Process frontend;
            frontend.samples = findings::parse_metrics(report->metrics);
            const double started = findings::total(frontend, "process_start_time_seconds");
            if (std::exchange(started_[id], started) == started) co_return true;
        }
        const bool has_none = frontends.empty();
        co_return has_none;
    }

    /// Catalog servers come before order servers.
    awaitable<bool> is_first_replica() {
        for (const cluster::Role role : {cluster::Role::catalog, cluster::Role::order})
            for (std::size_t id = 0; id < context_.directory->of(role).size(); ++id) {
                if (role == context_.config.role && id == context_.config.id) co_return true;
                if (cluster::is_retired(context_.directory->of(role)[id])) continue;
                const auto report = co_await ask(role, id);
                if (report) co_return false;
            }
        co_return false;
    }

    /// While no frontend runs for long. Frontends need the catalog's majority, so a member of it can tell.
    findings::Effect effect() const {
        const cluster::Config& config = context_.config;
        if (context_.scheduler.now() < seen_until_) return findings::Effect::some;
        const bool is_alone =
            net::is_loopback(config.self()) && context_.directory->of(config.role).size() == 1;
        const bool can_tell = is_alone || (config.role == cluster::Role::catalog && readiness().ready);
        return can_tell ? findings::Effect::closed : findings::Effect::unknown;
    }

    awaitable<void> round() {
        std::vector<findings::Finding> found;
        const bool runs = co_await any_frontend_runs();
        if (!runs)
            found.push_back({"no-frontend", findings::Severity::error, "shop",
                             "no frontend answers, or it restarts again and again",
                             "on each host, systemctl status 'bookstored@frontend-*' says why"});
        mailer_.alarm.observe(std::move(found), context_.scheduler.now(), context_.scheduler.wall_now());
        bool mails = mailer_.alarm.is_open();
        if (!mails && mailer_.alarm.due(context_.scheduler.now())) mails = co_await is_first_replica();
        const shop::Settings* saved = replica_.saved_settings();
        if (mails) co_await mailer_.send_due(saved != nullptr ? *saved : context_.config.settings, effect());
        mailer_.remember();
        if (timer_) start();
    }

    roles::NodeContext context_;
    const roles::GroupNode& replica_;
    roles::frontend::AlarmMailer mailer_;
    std::map<std::size_t, double> started_; ///< by the frontend's id
    base::TimePoint seen_until_{};          ///< a frontend has answered lately
    std::unique_ptr<base::Timer> timer_;    ///< null after stop()
};

} // namespace

std::unique_ptr<roles::Node> make_frontend_watch(const roles::NodeContext& context,
                                                 const roles::GroupNode& replica, roles::Memo memo) {
    return std::make_unique<FrontendWatch>(context, replica, std::move(memo));
}

} // namespace bookstore::server
