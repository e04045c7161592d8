/// \file
/// `backup --follow DIR`. Five tasks share the loop. They append the shop's commands to the newest set, begin
/// the next set when that is due, tell the order servers that the folder is up to date, learn the shop's
/// members, and watch the shop from outside for its owner.
#include <algorithm>
#include <memory>

#include <boost/asio/ip/host_name.hpp>
#include <boost/json/object.hpp>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/following.hpp>
#include <bookstore/cluster/description.hpp>
#include <bookstore/cluster/secret_file.hpp>
#include <bookstore/services/findings/alarm.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/hosts/entrance_check.hpp"
#include "bookstorectl/hosts/plan.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"
#include "platform/net/connect.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using offline::CommandLog;
using replication::LogPage;

std::vector<ReplicaAddress> replicas_in(const cluster::Description& shop) {
    std::vector<ReplicaAddress> found;
    for (const auto role : {cluster::Role::catalog, cluster::Role::order})
        for (unsigned id = 0; const net::Endpoint& line : shop.lines(role))
            if (++id; !cluster::is_retired(line))
                found.push_back({std::string(to_string(role)), id - 1, line});
    return found;
}

std::vector<ReplicaAddress> order_servers(std::vector<ReplicaAddress> replicas) {
    std::erase_if(replicas, [](const ReplicaAddress& replica) { return replica.catalog(); });
    return replicas;
}

/// Loop thread only.
class BackupFollower {
public:
    BackupFollower(Context& context, std::vector<ReplicaAddress> replicas)
        : context_(context),
          kept_days_(kept_days(context.options)),
          secret_(read_cluster_secret(context.options)),
          configured_(std::move(replicas)),
          folder_(context.options.arguments.front()) {}

    /// Until the command is interrupted.
    awaitable<void> run();

private:
    /// A lost shop loses this time, and that of one request.
    static constexpr base::Duration poll_pause = base::milliseconds(250);
    static constexpr base::Duration report_pause = base::seconds(5), learn_pause = base::seconds(2);
    static constexpr base::Duration retry_pause = base::seconds(1), backup_pause_max = base::seconds(300);
    static constexpr base::Duration silence_max =
        base::seconds(15); ///< then the patience of the Alarm begins
    static constexpr base::Duration visit_pause = base::seconds(10);
    /// A new backup leaves this room to the log.
    static constexpr std::uint64_t spare_bytes = 16u << 20;

    enum class Progress : std::uint8_t {
        complete, ///< the log has every change that the shop had answered before the request
        partial,
        gap, ///< the shop cannot continue the log
    };

    /// Repeats `step`, which returns the pause before the next one. Warns once of a failure that persists.
    awaitable<void> repeat(awaitable<base::Duration> (BackupFollower::*step)());
    awaitable<base::Duration> follow();
    awaitable<base::Duration> renew();
    awaitable<base::Duration> report();
    awaitable<base::Duration> learn();
    awaitable<base::Duration> watch();

    cluster::MailSettings mail_settings() const;
    awaitable<void> probe_mail_server(std::string url);
    std::string address() const {
        return public_address(shop_.one("frontend.public"), shop_.one("checkout.url"));
    }
    awaitable<void> visit_address();
    std::vector<findings::Finding> own_findings() const;
    bool is_silent() const { return context_.scheduler.now() > answered_at_ + silence_max; }
    awaitable<void> mail_owner();
    std::filesystem::path memo_file() const { return folder_.path() / "mailed"; }
    void adopt(const std::string& description);
    /// Empty: none.
    std::string set_ahead() const;
    void resume();
    awaitable<LogPage> read_page(ReplicaAddress replica, std::string query);
    awaitable<Progress> extend(std::shared_ptr<CommandLog> log);
    awaitable<std::uint64_t> ask_lineage();
    awaitable<void> begin_set(std::uint64_t lineage);
    void say(const offline::BackupSet& set, std::string_view event);
    bool is_complete() const {
        return complete_at_ && context_.scheduler.now() <= *complete_at_ + retry_pause;
    }
    std::string today() const { return local_day(base::unix_seconds(context_.scheduler.wall_now())); }

    Context& context_;
    const std::size_t kept_days_;
    const std::string secret_;
    const std::vector<ReplicaAddress> configured_;
    std::vector<ReplicaAddress> members_; ///< as the shop has last named them
    std::vector<ReplicaAddress> replicas_ =
        configured_;            ///< the one of these two lists that has last answered
    std::size_t preferred_ = 0; ///< the order server that was last current
    offline::FollowingFolder folder_;
    cluster::Description shop_; ///< of set_

    /// For a shop that has switched TLS on since this machine got its configuration.
    struct WithTls {
        WithTls(const Context& plain, net::Tls authority)
            : tls(std::move(authority)),
              http(plain.loop, plain.scheduler, {}, connect),
              context(plain.with(plain.options, http)) {}
        net::Tls tls;
        net::ConnectOptions connect{&tls};
        http::Client http;
        Context context;
    };
    std::unique_ptr<WithTls> with_tls_;
    Context* calls_ = &context_; ///< or that of with_tls_

    offline::BackupSet set_;
    std::shared_ptr<CommandLog> log_; ///< of set_; null: there is none that can be continued
    bool has_gap_ = false;
    bool said_complete_ = false;
    std::optional<base::TimePoint> complete_at_;
    base::TimePoint answered_at_ = context_.scheduler.now();
    base::TimePoint refused_at_{}; ///< the last answer of another shop
    findings::Alarm alarm_{exists(memo_file()) ? contents_of_file(memo_file()) : ""};
    const std::unique_ptr<outside::Network> network_ = outside::make_curl_network(context_.scheduler);
    base::TimePoint next_mail_{};
    findings::Visit visit_; ///< the last one
    base::TimePoint next_probe_{}, next_visit_{};
    bool cannot_mail_ = false, is_mail_refused_ = false, said_no_mail_ = false;
    std::optional<std::uint64_t> refused_lineage_;
    base::Duration backup_pause_ = retry_pause; ///< grows, because each attempt loads the shop
    base::TimePoint next_backup_{};
};

awaitable<void> BackupFollower::run() {
    resume();
    TaskGroup tasks(context_.loop.get_executor());
    for (const auto step : {&BackupFollower::follow, &BackupFollower::renew, &BackupFollower::report,
                            &BackupFollower::learn, &BackupFollower::watch})
        tasks.start([this, step] { return repeat(step); });
    co_await tasks.wait();
}

void BackupFollower::resume() {
    const auto sets = offline::find_sets(folder_.path());
    if (sets.empty()) return;
    try {
        set_ = sets.back();
        adopt(offline::description_of(set_.folder));
        members_ = replicas_in(shop_);
        if (!members_.empty()) replicas_ = members_;
        offline::verify_backup(set_.backup());
        log_ = std::make_shared<CommandLog>(set_.log());
        for (const auto& removed : folder_.remove_old(kept_days_))
            say(removed, "removed");
    } catch (const std::runtime_error& failure) {
        context_.warn(std::string(failure.what()) + (log_ ? "" : "; beginning a new set"));
    }
}

awaitable<void> BackupFollower::repeat(awaitable<base::Duration> (BackupFollower::*step)()) {
    std::string last_failure;
    while (!context_.interruption.happened()) {
        base::Duration pause = retry_pause;
        try {
            pause = co_await (this->*step)();
            last_failure.clear();
        } catch (const std::exception& failure) {
            if (last_failure != failure.what() && !context_.interruption.happened())
                context_.warn(std::string(failure.what()) + "; will keep trying");
            last_failure = failure.what();
        }
        for (; pause > base::Duration::zero() && !context_.interruption.happened(); pause -= poll_pause)
            co_await context_.pause(poll_pause);
    }
}

awaitable<base::Duration> BackupFollower::follow() {
    // The open file would take commands for a folder that somebody has removed.
    for (const std::filesystem::path& file : {set_.log(), set_.backup()})
        if (log_ && !exists(file)) {
            log_.reset();
            throw CommandFailed(file.string() + ": is missing");
        }
    const std::shared_ptr<CommandLog> log = log_;
    if (!log) co_return poll_pause;
    const bool said = std::exchange(said_complete_, false); // a failure leaves it false
    const Progress progress = co_await extend(log);
    if (log != log_) co_return base::Duration::zero();
    has_gap_ = progress == Progress::gap;
    if (has_gap_) throw CommandFailed(set_.folder.string() + ": the shop cannot continue this set");
    said_complete_ = said;
    if (progress == Progress::partial) co_return base::Duration::zero();
    complete_at_ = context_.scheduler.now();
    if (!std::exchange(said_complete_, true)) say(set_, "up to date");
    co_return poll_pause;
}

awaitable<base::Duration> BackupFollower::renew() {
    if (log_ && !has_gap_ && !log_->spans_restore() && set_.day == today()) {
        if (said_complete_) backup_pause_ = retry_pause;
        co_return poll_pause;
    }
    if (context_.scheduler.now() < next_backup_) co_return poll_pause;
    const std::uint64_t lineage = co_await ask_lineage();
    if (lineage == refused_lineage_) co_return retry_pause;
    std::exception_ptr failure;
    try {
        co_await begin_set(lineage);
    } catch (const offline::AnotherShop& refusal) {
        refused_lineage_ = lineage;
        context_.warn(refusal.what());
    } catch (const std::exception&) {
        failure = std::current_exception();
    }
    next_backup_ = context_.scheduler.now() + backup_pause_;
    backup_pause_ = std::min(2 * backup_pause_, backup_pause_max);
    if (failure) std::rethrow_exception(failure);
    co_return poll_pause;
}

awaitable<base::Duration> BackupFollower::report() {
    if (!is_complete()) co_return poll_pause;
    if (backup_pause_ >= backup_pause_max) co_return poll_pause; // new sets keep failing: let the alert fire
    const std::string target = std::string("/v1/backup-followed?ahead=") +
                               (set_ahead().empty() ? "false" : "true") +
                               "&cannot_mail=" + (cannot_mail_ ? "true" : "false") +
                               (visit_.effect == findings::Effect::closed ? "&locked_out=true" : "");
    const auto sources = order_servers(replicas_);
    co_await report_backup(*calls_, sources, secret_, target);
    co_return report_pause;
}

std::string BackupFollower::set_ahead() const {
    for (const offline::BackupSet& set : offline::find_sets(folder_.path()))
        if (exists(set.ahead_mark())) return set.folder;
    return {};
}

void BackupFollower::adopt(const std::string& description) {
    shop_ = cluster::parse_description(description);
    next_visit_ = {};
    if (!context_.options.tls.authority.empty() || shop_.one("about.ca.pem").empty()) return;
    const net::TlsFiles files{{}, {}, folder_.path() / "ca.pem"};
    write_file(files.authority, shop_.one("about.ca.pem"), std::filesystem::perms(0600));
    if (with_tls_)
        with_tls_->tls = net::Tls(files);
    else
        with_tls_ = std::make_unique<WithTls>(context_, net::Tls(files));
    if (!shop_.one("tls.cert-file").empty()) calls_ = &with_tls_->context;
}

/// The configuration stays as a way to the shop: it may name a tunnel, or the hosts of a restored shop.
awaitable<base::Duration> BackupFollower::learn() {
    std::vector<Context*> ways{calls_}; // so the credential never goes back to plain text
    if (with_tls_ && calls_ == &context_) ways.push_back(&with_tls_->context);
    const std::array<std::vector<ReplicaAddress>, 2> lists{members_, configured_};
    for (const auto& list : lists)
        for (Context* way : ways)
            for (const ReplicaAddress& replica : list)
                try {
                    if (replica.catalog() || context_.interruption.happened()) continue;
                    const std::string text = co_await ask_description(*way, replica, secret_);
                    if (text.empty()) continue;
                    const cluster::Description told = cluster::parse_description(text);
                    if (way != &context_) calls_ = way;
                    replicas_ = list;
                    if (!log_ && !refused_lineage_) answered_at_ = context_.scheduler.now(); // follow() rests
                    members_ = replicas_in(told);
                    if (log_ && is_complete() && told.values != shop_.values) { // not that of another shop
                        set_.describe(text);
                        adopt(text);
                    }
                    co_return learn_pause;
                } catch (const ReplicaUnavailable&) { // NOLINT(bugprone-empty-catch): follow() warns
                }
    co_return retry_pause;
}

/// The password comes from beside this machine's configuration: the shop must not choose that file.
cluster::MailSettings BackupFollower::mail_settings() const {
    const auto own = [&](const std::string& key) {
        const std::filesystem::path name = std::filesystem::path(shop_.one(key)).filename();
        return name.empty() ? name : context_.options.config.parent_path() / name;
    };
    cluster::MailSettings mail{
        shop_.one("mail.server"), shop_.one("mail.user"), "", own("mail.password-file"),
        own("mail.ca-file"),      shop_.one("mail.from"), "", shop_.one("about.alerts")};
    mail.greeting = shop_.one("mail.greeting");
    mail.login = shop_.one("mail.login");
    if (!mail.ca_file.empty() && !exists(mail.ca_file))
        mail.ca_file = shop_.one("mail.ca-file"); // it is no secret
    for (const auto& file : {mail.password_file, mail.ca_file})
        if (!file.empty() && ::access(file.c_str(), R_OK) != 0)
            throw CommandFailed("cannot mail the owner: copy " + file.string() + " from a host of the shop");
    if (!mail.user.empty()) mail.password = cluster::read_one_secret(mail.password_file);
    if (mail.user == cluster::Description::same_as_password) mail.user = mail.password;
    return mail;
}

/// A server that only the shop's host reaches, such as its localhost, must show before that host dies.
awaitable<void> BackupFollower::probe_mail_server(std::string url) {
    const std::string address = url.substr(url.find("//") + 2);
    const auto server =
        net::parse_endpoint(address.substr(0, address.find('/')), url.starts_with("smtps") ? 465 : 25);
    if (!server) throw CommandFailed("cannot mail the owner: " + url + " names no server");
    const auto stream = co_await net::connect(context_.loop, context_.scheduler, net::plain_tcp, *server,
                                              context_.scheduler.now() + context_.options.timeout);
    if (!stream) throw CommandFailed("cannot mail the owner: this machine does not reach " + url);
    next_probe_ = context_.scheduler.now() + std::chrono::hours(1);
}

awaitable<void> BackupFollower::visit_address() {
    findings::Visit visit;
    if (!address().empty())
        visit = co_await findings::visit_shop(*network_, address(), context_.scheduler.now());
    if (!visit.failure.empty() && visit_.failure.empty())
        context_.warn("the shop does not answer at " + address() + ": " + visit.failure);
    visit_ = std::move(visit);
    next_visit_ = context_.scheduler.now() + visit_pause;
}

std::vector<findings::Finding> BackupFollower::own_findings() const {
    std::vector<findings::Finding> found;
    const std::string restore = "on this machine, bookstorectl restore " +
                                shell_word(folder_.path().string()) + " --hosts=NAME --run";
    if (is_silent() && refused_at_ > answered_at_)
        found.push_back({"shop-replaced", findings::Severity::error, "shop",
                         "has other data than its following backup, and may have opened empty",
                         "stop the shop, and see docs/operate/restore.md#on-the-shops-own-hosts"});
    else if (is_silent())
        found.push_back(
            {"shop-silent", findings::Severity::error, "shop", "does not answer its following backup",
             "check its hosts, and this machine's way to them: systemctl status --all 'bookstored-tunnel@*'" +
                 (visit_.effect == findings::Effect::reachable ? "" : "; if they are lost: " + restore)});
    if (!visit_.failure.empty())
        found.push_back({"shop-unreachable",
                         visit_.effect == findings::Effect::closed ? findings::Severity::error
                                                                   : findings::Severity::warning,
                         address(), visit_.failure, findings::Visit::remedy});
    if (const std::string set = set_ahead(); !set.empty())
        found.push_back({"follower-ahead", findings::Severity::error, set,
                         "has changes that the shop has lost",
                         "bookstorectl verify on its folder counts the orders of each set; see "
                         "docs/operate/restore.md#if-the-shop-has-gone-back-in-time"});
    return found;
}

awaitable<base::Duration> BackupFollower::watch() {
    if (context_.scheduler.now() >= next_visit_) co_await visit_address();
    alarm_.observe(own_findings(), context_.scheduler.now(), context_.scheduler.wall_now());
    if (!shop_.values.empty() && shop_.one("about.alerts").empty()) {
        cannot_mail_ = false; // the owner's choice
        if (!std::exchange(said_no_mail_, true))
            context_.warn("the shop has no [mail] alerts or staff, so nobody is told when it is silent");
    }
    if (shop_.one("about.alerts").empty()) co_return retry_pause;
    try {
        co_await mail_owner();
        cannot_mail_ = is_mail_refused_;
    } catch (const std::exception&) {
        cannot_mail_ = true;
        throw;
    }
    co_return retry_pause;
}

awaitable<void> BackupFollower::mail_owner() {
    const cluster::MailSettings settings = mail_settings();
    if (context_.scheduler.now() >= next_probe_) co_await probe_mail_server(settings.server);
    const auto due = alarm_.due(context_.scheduler.now());
    if (!due || context_.scheduler.now() < next_mail_) co_return;
    const bool was_reachable = visit_.effect == findings::Effect::reachable;
    co_await visit_address(); // this machine may just have got its network back
    if (was_reachable && visit_.effect != findings::Effect::reachable) { // perhaps only for a moment
        next_mail_ = context_.scheduler.now() + visit_pause;
        co_return;
    }
    const bool hears_nothing = is_silent() && refused_at_ <= answered_at_ && !visit_.has_answer;
    const findings::AlarmReport told{*due, alarm_.ended(*due),
                                     hears_nothing ? findings::Effect::unknown : visit_.effect,
                                     "bookstored-follow", boost::asio::ip::host_name()};
    papers::Shop shop;
    shop.name = shop_.one("about.name");
    shop.locale = shop_.one("about.locale");
    shop.time_zone = shop_.one("about.time-zone");
    shop.url = shop_.one("checkout.url");
    const outside::Mail mail = findings::alarm_mail(settings, shop, told, context_.scheduler.wall_now());
    const outside::Reply reply =
        co_await network_->send(settings, mail, context_.scheduler.now() + base::seconds(60));
    is_mail_refused_ = reply.status != 0 && reply.status != 250;
    if (reply.status != 250) {
        next_probe_ = {};
        alarm_.mail_failed(context_.scheduler.now(), is_mail_refused_);
        throw CommandFailed("cannot mail the owner: " + reply.problem);
    }
    alarm_.mailed(*due, context_.scheduler.now());
    write_file(memo_file(), alarm_.memo(), std::filesystem::perms(0600));
}

awaitable<LogPage> BackupFollower::read_page(ReplicaAddress replica, std::string query) {
    const auto answer =
        co_await send_to(*calls_, replica.endpoint, secret_, http::Verb::get, "/v1/backup-log" + query);
    const std::string name = replica.name() + ": ";
    if (!answer) throw CommandFailed(name + answer.error().message());
    if (answer->status != 200) throw CommandFailed(name + problem_text(*answer));
    auto page = replication::decode_log_page(answer->body);
    if (!page) throw CommandFailed(name + "its answer is not a page of commands");
    if (page->current)
        (page->to.lineage == refused_lineage_ ? refused_at_ : answered_at_) = context_.scheduler.now();
    co_return std::move(*page);
}

/// Takes the commands of any replica, because applied ones are committed. Only a current replica can show a
/// gap: another may be behind, or left over from a former generation.
awaitable<BackupFollower::Progress> BackupFollower::extend(std::shared_ptr<CommandLog> log) {
    std::string problem = "a group of the shop has no leader";
    bool gap = false;
    const std::size_t first = preferred_;
    const auto sources = order_servers(replicas_);
    for (std::size_t tried = 0; tried < sources.size(); ++tried) {
        const std::size_t source = (first + tried) % sources.size();
        try {
            const LogPage page =
                co_await read_page(sources[source], "?after=" + std::to_string(log->end().index));
            const bool continues = page.from.matches(log->end());
            if (continues && page.to.index > page.from.index)
                log->append(page, context_.scheduler.wall_now());
            if (!page.current) continue;
            preferred_ = source;
            if (continues) co_return page.more ? Progress::partial : Progress::complete;
            gap = true;
        } catch (const CommandFailed& failure) {
            problem = failure.what();
        }
    }
    if (!gap) throw CommandFailed(problem);
    co_return Progress::gap;
}

awaitable<std::uint64_t> BackupFollower::ask_lineage() {
    std::string problem = "a group of the shop has no leader";
    const auto sources = order_servers(replicas_);
    for (const ReplicaAddress& source : sources) {
        try {
            const LogPage page = co_await read_page(source, "");
            if (page.current) co_return page.to.lineage;
        } catch (const CommandFailed& failure) {
            problem = failure.what();
        }
    }
    throw CommandFailed("cannot take a backup: " + problem);
}

awaitable<void> BackupFollower::begin_set(std::uint64_t lineage) {
    const std::vector<ReplicaAddress> replicas = replicas_;
    const bool rehearses = co_await is_rehearsal(*calls_, replicas);
    if (rehearses) throw offline::AnotherShop("the shop that answers is a rehearsal, and is not followed");
    const offline::ScratchFolder scratch(folder_.path());
    const offline::BackupSet unfinished{scratch.path()};
    const std::filesystem::path file = unfinished.backup();
    const auto contents = co_await write_backup(*calls_, replicas, secret_, file, spare_bytes);
    const std::uint64_t lineage_now = co_await ask_lineage();
    if (lineage_now != lineage) throw CommandFailed("the shop was replaced during the backup");

    const offline::BackupPart& orders = contents.summary.order;
    const replication::LogPoint start{lineage, orders.version, orders.term, orders.digest};
    const auto log = std::make_shared<CommandLog>(unfinished.log(), start, context_.scheduler.wall_now());
    // A restore takes the newest set, which therefore needs all that the one before it has.
    bool continues = log_ && !has_gap_;
    if (continues) continues = co_await extend(log_) != Progress::gap;
    while (continues && log_ && log->end().index < log_->end().index) {
        const Progress progress = co_await extend(log);
        if (progress == Progress::gap || context_.interruption.happened())
            throw CommandFailed("the shop has dropped its log during the backup; raise storage.log-keep-mb");
    }
    offline::BackupSet added = folder_.add(unfinished, today(), continues);
    log_ = std::make_shared<CommandLog>(added.log()); // so that its errors have the new name
    set_ = std::move(added);
    has_gap_ = said_complete_ = false;
    say(set_, "written and verified");
    if (const std::string ahead = set_ahead(); !ahead.empty())
        context_.warn(ahead + ": has changes that the shop has lost; it stays until you move it away");
    for (const auto& removed : folder_.remove_old(kept_days_))
        say(removed, "removed");
    adopt(offline::description_of(set_.folder));
}

void BackupFollower::say(const offline::BackupSet& set, std::string_view event) {
    if (context_.json())
        context_.print_json({{"set", set.folder.string()}, {"event", event}});
    else
        context_.out << set.folder.string() << ": " << event << "\n";
    context_.out.flush();
}

} // namespace

awaitable<int> following_backup(Context& context) {
    if (context.options.arguments.front() == "-") throw UsageError("-: allowed with --follow is a folder");
    auto replicas = co_await find_replicas(context);
    BackupFollower follower(context, std::move(replicas));
    co_await follower.run();
    co_return 0;
}

} // namespace bookstore::ctl
