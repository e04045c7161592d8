#include <ranges>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/bookstorectl/offline/backup.hpp>
#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/following.hpp>
#include <bookstore/cluster/description.hpp>
#include <bookstore/platform/base/hash.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/admin/offsite.hpp"
#include "bookstorectl/hosts/entrance.hpp"
#include "bookstorectl/hosts/host_plans.hpp"
#include "bookstorectl/hosts/safe_config.hpp"
#include "cluster/config_text.hpp"
#include "platform/net/connect.hpp"

namespace bookstore::ctl {
namespace {

namespace fs = std::filesystem;
using cluster::Role;

/// A backup of an earlier release has no description, so it needs the shop's configuration.
cluster::Description described_shop(const Options& options, const fs::path& backup) {
    cluster::Description shop = cluster::parse_description(offline::description_of(backup));
    if (!shop.values.empty()) return shop;
    if (options.config.empty())
        throw UsageError(
            "--config is missing: a backup of a release before 0.3.0 has no configuration and no currency");
    shop = cluster::describe(read_cluster_config(options), options.shop.replicas);
    shop.add_files_beside(options.config);
    return shop;
}

std::vector<std::string> hosts_described(const cluster::Description& shop) {
    return hosts_in({shop.lines(Role::catalog), shop.lines(Role::order), shop.lines(Role::frontend)});
}

/// The files of a restored shop. All new secrets follow from one seed, so a repeated command makes the same.
class RestoredFiles {
public:
    /// Keeps the seed in `folder`. The hosts will have the files in `place`. `stored`: OffsiteCopy::files(),
    /// or empty.
    RestoredFiles(Context& context, cluster::Description shop, std::vector<std::string> hosts,
                  fs::path folder, fs::path place, fs::path stored);

    /// Writes the folder of each host.
    void write() const;

    std::map<std::string, std::string> texts; ///< by name, the same on all hosts
    cluster::Replicas replicas;
    std::optional<Entrance> entrance;

private:
    std::string token(const std::string& name) const { return base::sha256_hex(seed_ + name); }
    std::string add_file(const std::string& key, const fs::path& former);
    void add_files();
    void add_backup_env();
    bool has_outdated_stripe_key() const;
    bool has_own_configuration() const;

    Context& context_;
    cluster::Description shop_;
    std::vector<std::string> hosts_;
    fs::path folder_, place_, stored_;
    const bool has_tls_ = shop_.values.contains("tls.cert-file") ||
                          (gets_tls(hosts_described(shop_), hosts_) && !context_.options.has("no-tls"));
    std::string seed_;
    std::map<fs::path, std::string> added_; ///< the new paths by the former ones
};

RestoredFiles::RestoredFiles(Context& context, cluster::Description shop, std::vector<std::string> hosts,
                             fs::path folder, fs::path place, fs::path stored)
    : context_(context),
      shop_(std::move(shop)),
      hosts_(std::move(hosts)),
      folder_(std::move(folder)),
      place_(std::move(place)),
      stored_(std::move(stored)) {
    fs::create_directories(folder_);
    fs::permissions(folder_, fs::perms::owner_all);
    if (!fs::exists(folder_ / "seed")) {
        write_file(folder_ / "seed.new", single_host_files().at("secret"), fs::perms(0600));
        storage::File(folder_ / "seed.new", storage::File::Mode::update).sync();
        storage::rename_durably(folder_ / "seed.new", folder_ / "seed");
    }
    seed_ = contents_of_file(folder_ / "seed");
    // A rehearsal must not take the shop's address or ask for its certificate.
    if (const std::string record = shop_.one("about.entrance.env");
        !record.empty() && !context.options.has("rehearsal"))
        entrance = choose_entrance(parse_entrance_record(record), std::nullopt,
                                   context.options.setting("shared-address"));
    for (const Role role : {Role::catalog, Role::order, Role::frontend}) {
        std::uint16_t port = 0;
        for (const net::Endpoint& line : shop_.lines(role))
            if (port == 0) port = line.port;
        auto& lines = shop_.values[std::string(to_string(role)) + ".replica"] = {};
        for (const std::string& host :
             hosts_ | std::views::take(role == Role::frontend ? hosts_.size() : replicas_on(hosts_.size())))
            lines.push_back(to_string(
                replicas.at(static_cast<std::size_t>(role)).emplace_back(net::Endpoint{host, port})));
    }
    add_files();
    add_backup_env();
    std::string text = "# The same file on every host, from the restore " + token("id").substr(0, 16) + ".\n",
                section;
    for (const auto& [key, values] : shop_.values) {
        const std::size_t dot = key.find('.');
        if (key.starts_with("about.")) continue;
        if (std::exchange(section, key.substr(0, dot)) != section) text += "\n[" + section + "]\n";
        for (const std::string& value : values)
            text += key.substr(dot + 1) + " = " + cluster::quoted_if_needed(value) + "\n";
    }
    texts["bookstored.conf"] = with_safe_keys(text, place_, has_tls_);
}

void RestoredFiles::add_files() {
    auto& values = shop_.values;
    const bool had_tls = values.contains("tls.cert-file");
    for (const auto& [key, name] :
         std::map<std::string, std::string>{{"cluster.secret-file", "secret"},
                                            {"cluster.admin-secret-file", "admin-secret"},
                                            {"tls.cert-file", "cert.pem"},
                                            {"tls.key-file", "key.pem"},
                                            {"tls.trusted-ca-file", "ca.pem"}})
        if (had_tls || key.starts_with("cluster.")) values[key] = {place_ / name};
    values.erase("consensus.feature-level-max");   // only the former hosts' upgrade needed this cap
    values.erase("cluster.new-shop-needs-permit"); // with_safe_keys() sets it
    texts = {{"secret", token("secret") + "\n"}, {"admin-secret", "admin: " + token("admin") + "\n"}};
    for (auto& [key, lines] : values)
        for (std::string& line : lines) {
            const std::size_t start =
                key == "webhook.endpoint" ? line.find_first_not_of(" \t", line.find_first_of(" \t")) : 0;
            if (start != 0 ||
                (key.ends_with("-file") && !key.starts_with("cluster.") && !key.starts_with("tls.")))
                line = line.substr(0, start) + add_file(key, cluster::unquoted(line.substr(start)));
        }
    std::erase_if(values, [](const auto& key) { return key.second.front().empty(); });
    if (shop_.one("mail.user") == cluster::Description::same_as_password) {
        values["mail.user"] = {
            std::string(cluster::trimmed(texts.at(fs::path(shop_.one("mail.password-file")).filename())))};
        if (shop_.one("mail.user").find(missing_secret_mark) != std::string::npos)
            context_.warn("mail.user equals the password: write it into bookstored.conf on each host, too");
    }
}

/// The restored shop goes on with its off-site backups.
void RestoredFiles::add_backup_env() {
    if (context_.options.has("rehearsal")) return;
    std::string text = stored_.empty() ? "" : backup_env_in(stored_);
    if (text.empty() && has_own_configuration()) text = backup_env_in(context_.options.config.parent_path());
    for (const auto& [variable, file] : offsite_files(text))
        text = with_env_value(text, variable, add_file(variable, file));
    if (!text.empty()) texts[backup_env] = text;
}

/// Whether this machine has the shop's configuration, and so perhaps its files.
bool RestoredFiles::has_own_configuration() const {
    const Options& own = context_.options;
    return !own.config.empty() && own.shop.checkout.url == shop_.one("checkout.url");
}

/// This machine may have missed the shop's change to live mode, and in test mode anybody can pay with a test
/// card. A backup of release 0.3.0 does not know the mode.
bool RestoredFiles::has_outdated_stripe_key() const {
    const fs::path file =
        context_.options.config.parent_path() / fs::path(shop_.one("stripe.secret-key-file")).filename();
    if (!fs::is_regular_file(file) || shop_.one("about.stripe-mode") == "test") return false;
    return contents_of_file(file).find("k_test_") != std::string::npos;
}

/// Copies a file from the repository, or from this machine's configuration if that is the shop's. A missing
/// secret gets a value that nobody accepts, so mails and webhooks wait for the right one. Empty: the key is
/// left out.
std::string RestoredFiles::add_file(const std::string& key, const fs::path& former) {
    if (added_.contains(former)) return added_[former];
    const Options& own = context_.options;
    std::string name = former.filename();
    while (name.starts_with('.') || texts.contains(name) || name == "ca.pem" || name == "cert.pem" ||
           name == "key.pem")
        name.insert(0, "other-");
    const fs::path copy = own.config.parent_path() / name, path = place_ / name;
    const bool is_secret = !key.starts_with("frontend.") && key != "mail.ca-file";
    const bool is_outdated = key.starts_with("stripe.") && has_outdated_stripe_key();
    if (!stored_.empty() && fs::exists(stored_ / stored_name(former)) && !own.has("rehearsal")) {
        texts[name] = contents_of_file(stored_ / stored_name(former));
    } else if (!is_outdated && has_own_configuration() && fs::exists(copy) && !own.has("rehearsal")) {
        texts[name] = contents_of_file(copy);
    } else if (is_secret) {
        texts[name] = missing_secret(key == "stripe.secret-key-file", token(name));
        if (!own.has("rehearsal"))
            context_.warn(key + " is missing" +
                          (is_outdated ? ", because this machine has only that of test mode" : "") +
                          ": write the secret into " + path.string() +
                          (hosts_.size() == 1
                               ? ", and restart the processes"
                               : " on one host, and run bookstorectl host configure --run there"));
    } else {
        context_.warn(key + " is left out, because " + former.string() + " is missing");
        return {};
    }
    return added_[former] = path;
}

void RestoredFiles::write() const {
    if (has_tls_) write_host_certificates(folder_, hosts_);
    const auto first = net::parse_endpoint(shop_.one("frontend.public"));
    const net::Endpoint listener = first && net::is_loopback(*first) ? *first : entrance_listener;
    for (const std::string& host : hosts_) {
        fs::create_directory(folder_ / host);
        if (entrance) write_public_files(folder_ / host, entrance_files(*entrance, host, hosts_, listener));
        for (const auto& [name, text] : texts)
            write_file(folder_ / host / name, text, fs::perms(name == "bookstored.conf" ? 0644 : 0640));
    }
}

/// Two copies of a shop would both mail its customers, and refund their payments.
boost::asio::awaitable<void> require_shop_gone(Context& context, const cluster::Description& shop,
                                               const std::vector<std::string>& hosts) {
    const std::vector<net::Endpoint> lines = shop.lines(Role::order);
    for (const net::Endpoint& line : lines) {
        if (cluster::is_retired(line) || net::is_loopback(line) || std::ranges::count(hosts, line.host) > 0)
            continue;
        if (shop.values.contains("tls.cert-file")) { // this machine may lack its authority
            const auto stream = co_await net::connect(context.loop, context.scheduler, net::plain_tcp, line,
                                                      context.scheduler.now() + base::seconds(2));
            if (stream)
                throw CommandFailed("a shop still listens at " + to_string(line) +
                                    "; stop it, or add --rehearsal");
        }
        const auto answer = co_await context.get(line, "/readyz", base::seconds(2));
        if (answer && answer->status == 200)
            throw CommandFailed("a shop still serves at " + to_string(line) +
                                "; stop it, or add --rehearsal");
    }
    context.warn("the shop's former hosts (" + boost::join(hosts_described(shop), ", ") +
                 ") must not boot again with their data: they would be a second "
                 "shop, which takes the address, mails customers and refunds payments. Erase their disks, or "
                 "keep them off the network");
}

/// The names of `hosts` for the replica lines. A shop that listened only on loopback does so again on one
/// host.
std::vector<std::string> keep_private(const cluster::Description& shop,
                                      const std::vector<std::string>& hosts) {
    const auto former = hosts_described(shop);
    const auto is_local = [](const std::string& host) { return net::is_loopback({host, 1}); };
    if (former.empty() || !std::ranges::all_of(former, is_local) || is_local(hosts.front()) ||
        hosts.size() > 1)
        return hosts;
    return {this_machine};
}

/// The first host has the first replica of both groups. The others start empty, and join.
/// `hosts`: as ssh knows them.
HostPlan plan_of_restore(const RestoredFiles& files, const std::vector<std::string>& hosts,
                         const fs::path& folder, const fs::path& backup, const std::string& options,
                         bool is_run) {
    const std::string spool = "/var/backups/bookstored/restore/";
    const bool is_set = fs::is_directory(backup);
    const std::vector<std::string> names = hosts_in(files.replicas);
    const std::string& first = hosts.front();
    // A host that has started may have new orders. A killed command may have left its step running.
    const auto restore_and = [&](std::size_t id, const std::string& start) {
        return "exec 9</var/backups/bookstored && flock 9 && { test -e /var/lib/bookstored/frontend-" +
               std::to_string(id) + "/lock || bookstorectl restore " +
               shell_word(spool + (is_set ? "" : backup.filename().string())) + " --host=" + names[id] +
               options + "; } && " + start;
    };
    HostPlan plan;
    add_port_checks(files.replicas, names, plan);
    if (names != hosts)
        for (HostCheck& check : plan.checks)
            check.host = first;
    plan.steps.push_back(
        {first, "makes room for the backup",
         "install -d -m 700 " + spool + " && rm -f " + spool + "description " + spool + "ahead"});
    plan.steps.push_back(
        {first, "gets the backup", spool, shell_word(fs::absolute(backup)) + (is_set ? "/*" : "")});
    for (std::size_t id = 0; id < hosts.size(); ++id) {
        const std::string& host = hosts[id];
        plan.checks.push_back(
            {host, "lacks the packages bookstored and bookstorectl of release 0.6.0 or later",
             "command -v bookstored && command bookstorectl restore --help | grep -e --snapshot"});
        plan.checks.push_back(
            free_host_check(host, files.texts.at("bookstored.conf"), files.texts.at("secret")));
        plan.checks.back().problem +=
            ". If it is this shop, see docs/operate/restore.md#on-the-shops-own-hosts";
        if (files.texts.contains(backup_env))
            plan.checks.push_back(restic_check(host, files.texts.at(backup_env)));
        if (files.entrance) plan.checks.push_back(entrance_check(host, *files.entrance));
        plan.steps.push_back(copy_step(host, "gets its files", shell_word(folder / names[id]) + "/*"));
        std::string start = "systemctl enable --now --quiet bookstored-backup.timer";
        for (const auto& [process, its_host] : hosts_by_process(files.replicas))
            if (its_host == names[id]) start += " bookstored@" + process;
        start += " && sync -f /etc";
        plan.steps.push_back({host, id == 0 ? "restores the backup" : "joins", restore_and(id, start)});
    }
    for (const std::string& host : hosts)
        if (is_run && hosts.size() > 1) plan.steps.push_back(connect_step(host, files.replicas, hosts));
    plan.steps.push_back(
        {first, "waits until all processes serve", "bookstorectl host wait --ready && rm -rf " + spool});
    for (const std::string& host : files.entrance ? hosts : std::vector<std::string>())
        plan.steps.push_back({host, "opens the entrance", std::string(entrance_script) + " on"});
    // Back up at once, so that the repository refuses later backups from the former hosts.
    if (files.texts.contains(backup_env) && !env_value(files.texts.at(backup_env), "OFFSITE").empty())
        plan.steps.push_back({first, "takes its first off-site backup",
                              "systemctl start bookstored-backup || echo 'The shop runs, but its backup has "
                              "failed; journalctl -u bookstored-backup says why.'"});
    return plan;
}

} // namespace

boost::asio::awaitable<void> restore_on_bare_hosts(Context& context, std::vector<std::string> hosts,
                                                   fs::path stored) {
    const Options& options = context.options;
    const bool runs = options.has("run"), rehearses = options.has("rehearsal");
    if (!runs && options.arguments.front() == "-")
        throw UsageError("-: allowed with --hosts only together with --run");
    const offline::BackupInput input(options.arguments.front());
    fs::path backup = offline::choose_backup(input.file(), restored_until(options));
    const cluster::Description shop = described_shop(options, backup);
    if (options.has("no-tls") && shop.values.contains("tls.cert-file"))
        throw UsageError("--no-tls: allowed only for a shop that had no TLS");
    const auto contents = offline::verify_source(backup, options.has("until-damage"));
    std::string passed =
        std::string(rehearses ? " --rehearsal" : "") + (options.has("until-damage") ? " --until-damage" : "");
    if (const auto until = restored_until(options)) passed += " --until=" + base::to_iso8601(*until);
    // Only a repetition of this restore finds the same secrets, and so takes its hosts for free.
    const std::string identity = base::to_iso8601(contents.summary.at) +
                                 std::to_string(contents.summary.order.digest) + boost::join(hosts, ",") +
                                 passed;
    if (options.has("shop-is-gone")) passed += " --shop-is-gone";
    const fs::path folder = fs::path(top_folder) / ("restore-" + base::sha256_hex(identity).substr(0, 8));
    // On a repeated run the restored shop may answer, so skip this check. The first host checks again.
    if (!runs || !fs::exists(folder))
        co_await require_url_silent(context, shop.one("checkout.url"), std::vector<net::Endpoint>());
    if (!rehearses) co_await require_shop_gone(context, shop, hosts);
    const std::vector<std::string> names = keep_private(shop, hosts);
    const RestoredFiles files(context, shop, names, folder, "/etc/bookstored", stored);
    files.write();
    if (!stored.empty() && !runs) { // the printed steps outlive the temporary copy
        fs::copy_file(backup, folder / backup.filename(), fs::copy_options::overwrite_existing);
        backup = folder / backup.filename();
    }
    const HostPlan plan = plan_of_restore(files, hosts, folder, backup, passed, runs);
    if (!runs)
        co_return print_plan(context, plan,
                             "The folder " + folder.string() +
                                 " has the configuration and new secrets of each host.");
    co_await run_plan(context, plan);
    fs::remove_all(folder); // the folder contains the hosts' secrets
    if (context.json())
        co_return context.print_json({{"hosts", boost::json::array(hosts.begin(), hosts.end())}});
    context.out
        << "The shop runs on " << boost::join(hosts, ", ") << ", in " << printable(shop.one("shop.currency"))
        << ". Check it there with bookstorectl audit --wait=60 and bookstorectl doctor.\nAll sign-ins have "
           "ended. The owner's link is above, and bookstorectl staff add NAME prints another.\nThe shop's "
           "secrets are new, so a following backup needs a new copy of /etc/bookstored.\n"
        << (names != hosts
                ? "The shop listens only on localhost again, so that backup needs bookstored-tunnel@" +
                      hosts[0] + ".\n"
                : "")
        << (files.entrance ? dns_advice(*files.entrance, hosts) + "\n" : "");
}

boost::asio::awaitable<void> configure_from_backup(Context& context, fs::path backup, std::string host,
                                                   fs::path folder, fs::path stored) {
    if (fs::exists(folder / "bookstored.conf")) co_return;
    cluster::Description shop = described_shop(context.options, backup);
    co_await require_url_silent(context, shop.one("checkout.url"), std::vector<net::Endpoint>());
    fs::create_directories(folder);
    const offline::ScratchFolder scratch(folder);
    RestoredFiles(context, std::move(shop), parse_hosts({host}), scratch.path(), folder, stored).write();
    for (const auto& file : fs::directory_iterator(scratch.path() / host))
        if (file.path().filename() != "bookstored.conf")
            fs::copy_file(file, folder / file.path().filename(), fs::copy_options::skip_existing);
    fs::rename(scratch.path() / host / "bookstored.conf", folder / "bookstored.conf");
}

} // namespace bookstore::ctl
