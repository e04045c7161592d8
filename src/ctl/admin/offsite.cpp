#include "ctl/admin/offsite.hpp"

#include <charconv>
#include <csignal>
#include <fstream>
#include <iomanip>
#include <sstream>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/json/parse.hpp>
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <bookstore/storage/file.hpp>

#include "cluster/config_text.hpp"
#include "ctl/admin/backup.hpp"
#include "ctl/hosts/host_files.hpp"
#include "ctl/hosts/setup_files.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace fs = std::filesystem;
using Variables = std::map<std::string, std::string>;

constexpr std::string_view snapshot_tag = "bookstored";

Variables variables_in(const std::string& text) {
    Variables found;
    for (const std::string_view line : cluster::lines_of(text)) {
        const std::size_t equals = line.find('=');
        const std::string name(cluster::trimmed(line.substr(0, equals)));
        if (equals == std::string_view::npos || name.starts_with('#')) continue;
        std::string value(cluster::trimmed(line.substr(equals + 1)));
        if (value.starts_with('"') || value.starts_with('\'')) {
            const char quote = value.front();
            std::istringstream stream(value);
            stream >> std::quoted(value, quote, quote == '"' ? '\\' : '\0');
        }
        found[name] = value;
    }
    return found;
}

Variables own_environment() {
    Variables found;
    for (char** entry = environ; *entry != nullptr; ++entry)
        if (const std::string_view line = *entry; line.find('=') != std::string_view::npos)
            found.emplace(line.substr(0, line.find('=')), line.substr(line.find('=') + 1));
    return found;
}

bool names_password(const Variables::value_type& variable) {
    return variable.first.starts_with("RESTIC_PASSWORD");
}

/// On a terminal, asks for the keys of S3 and the password, unless `variables` has them.
void ask_for_credentials(Context& context, const std::string& repository, Variables& variables,
                         const std::string& password_question) {
    const auto ask = [&](const std::string& name, const std::string& question, bool hidden) {
        if (variables.contains(name) || ::isatty(STDIN_FILENO) == 0) return;
        context.err << question << ": " << std::flush;
        const auto answer = read_typed_line(hidden);
        if (!answer) throw UsageError("--offsite: no answer; nothing was changed");
        if (!answer->empty()) variables[name] = *answer;
    };
    if (repository.starts_with("s3:")) {
        ask("AWS_ACCESS_KEY_ID", "Id of the access key", false);
        ask("AWS_SECRET_ACCESS_KEY", "Secret of the access key", true);
    }
    if (std::ranges::none_of(variables, names_password)) ask("RESTIC_PASSWORD", password_question, true);
}

/// The process's environment, completed by the backup_env in `folder` if that is for this repository.
Variables variables_for(const std::string& repository, const fs::path& folder) {
    Variables variables = own_environment(), saved = variables_in(backup_env_in(folder));
    if (std::ranges::any_of(variables, names_password)) std::erase_if(saved, names_password);
    if (saved["OFFSITE"] == repository) variables.merge(saved);
    return variables;
}

/// restic 0.14 has one exit status for all failures, so its words tell them apart.
std::string remedy_for(const std::string& said) {
    constexpr std::pair<const char*, const char*> remedies[] = {
        {"wrong password", "the password is not that of the repository"},
        {"already locked",
         "another machine has locked it; a lock that was left behind ends after 30 minutes"},
        {"signature", "the server refuses the access key"},
        {"access key", "the server refuses the access key"},
        {"access denied", "the server refuses the access key"},
        {"read-only file system", "the daily backup can write only below /mnt and /media"},
        {"verification failed", "it is damaged; keep it, and begin another with setup --offsite"},
        {"dial tcp", "its server does not answer"},
    };
    for (const auto& [words, remedy] : remedies)
        if (boost::icontains(said, words)) return remedy;
    return "restic has failed";
}

/// The default leaves time for a mail before the unit's limit.
base::Duration time_for_restic(Variables& variables) {
    const std::string& text = variables.try_emplace("OFFSITE_SECONDS", "36000").first->second;
    int seconds = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), seconds);
    if (seconds < 1 || read.ptr != text.data() + text.size())
        throw CommandFailed("OFFSITE_SECONDS: allowed is a whole number from 1");
    return base::seconds(seconds);
}

class Restic {
public:
    Restic(Context& context, const std::string& repository, Variables variables)
        : context_(context), deadline_(context.scheduler.now() + time_for_restic(variables)) {
        if (std::ranges::none_of(variables, names_password))
            throw CommandFailed(
                "the off-site repository needs a password; name its file in RESTIC_PASSWORD_FILE");
        variables.erase("RESTIC_REPOSITORY_FILE");
        variables["RESTIC_REPOSITORY"] = repository;
        for (const auto& [name, value] : variables)
            environment_.push_back(std::string(name).append("=").append(value));
        // As in rest:https://user:password@host/
        const std::size_t user = repository.find("://"), at = repository.rfind('@');
        if (user < at && at != std::string::npos) login_ = repository.substr(user + 3, at - user - 2);
    }

    /// Returns whether restic has succeeded.
    awaitable<bool> attempt(std::vector<std::string> words) {
        const pid_t child = start(std::move(words));
        int status = 0;
        std::optional<base::TimePoint> kill_at;
        while (::waitpid(child, &status, WNOHANG) == 0) {
            const base::TimePoint now = context_.scheduler.now();
            if (!kill_at && (context_.interruption.happened() || now >= deadline_)) {
                ::kill(child, SIGINT); // restic then removes its lock
                kill_at = now + base::seconds(10);
            }
            if (kill_at && now >= *kill_at) ::kill(child, SIGKILL);
            co_await context_.pause(base::milliseconds(20));
        }
        if (kill_at)
            throw CommandFailed(context_.interruption.happened()
                                    ? "interrupted"
                                    : "restic was stopped, because it took longer than OFFSITE_SECONDS");
        co_return status == 0;
    }

    /// `words`: separated by blanks.
    awaitable<bool> attempt_words(const std::string& words, const std::string& last = "") {
        std::istringstream stream(words);
        std::vector<std::string> all{std::istream_iterator<std::string>(stream), {}};
        if (!last.empty()) all.push_back(last);
        return attempt(std::move(all));
    }

    std::string output() const { return contents_of_file(scratch_.path() / "output"); }
    bool complains_of(std::string_view words) const { return boost::contains(complaint(), words); }

    /// restic asks its question after any failure to read the repository's `config`, and `init` would then
    /// replace that file. S3 also says of a wrong access key that it "does not exist".
    bool finds_no_repository() const {
        constexpr std::array signs{"no such file",
                                   "file does not exist",
                                   "specified key does not exist",
                                   "bucket does not exist",
                                   "<config/> does not exist",
                                   "Object Not Found",
                                   "Container Not Found",
                                   " 404:",
                                   "404 The specified"};
        return complains_of("Is there a repository") &&
               std::ranges::any_of(signs, [this](const char* sign) { return complains_of(sign); });
    }

    [[noreturn]] void fail(const std::string& doing) const {
        throw CommandFailed("cannot " + doing + " the off-site repository: " + remedy_for(complaint()) +
                            ". restic says:\n" + complaint());
    }

private:
    /// The last lines of the standard error, without Go's stack trace.
    std::string complaint() const {
        constexpr std::size_t lines_max = 6;
        const std::string said = contents_of_file(scratch_.path() / "errors");
        std::vector<std::string> lines;
        for (const std::string_view line : cluster::lines_of(said))
            if (!line.starts_with('\t') && boost::contains(line, " ") && std::ranges::count(lines, line) == 0)
                lines.emplace_back(line);
        std::string text;
        for (const std::string& line : std::span(lines).last(std::min(lines.size(), lines_max)))
            text.append(text.empty() ? "    " : "\n    ").append(line);
        return login_.empty() ? text : boost::replace_all_copy(text, login_, "");
    }

    pid_t start(std::vector<std::string> words) {
        words.insert(words.begin(), {"restic", "--no-cache", "--quiet"});
        const auto pointers = [](std::vector<std::string>& texts) {
            std::vector<char*> all(texts.size() + 1);
            std::ranges::transform(texts, all.begin(), [](std::string& text) { return text.data(); });
            return all;
        };
        const bool only_reads = std::ranges::count(words, "dump") > 0;
        const fs::path output = only_reads ? fs::path("/dev/null") : scratch_.path() / "output";
        const fs::path errors = scratch_.path() / "errors";
        posix_spawn_file_actions_t actions{};
        posix_spawn_file_actions_init(&actions);
        posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
        posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output.c_str(),
                                         O_WRONLY | O_CREAT | O_TRUNC, 0600);
        posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, errors.c_str(),
                                         O_WRONLY | O_CREAT | O_TRUNC, 0600);
        pid_t child = 0;
        const int error = posix_spawnp(&child, "restic", &actions, nullptr, pointers(words).data(),
                                       pointers(environment_).data());
        posix_spawn_file_actions_destroy(&actions);
        if (error != 0) throw CommandFailed("off-site backups need restic: apt-get install restic");
        return child;
    }

    Context& context_;
    base::TimePoint deadline_;
    offline::ScratchFolder scratch_;
    std::vector<std::string> environment_;
    std::string login_;
};

/// A complaint for each snapshot in restic's `listing` that a wrong clock has made the newest for good.
std::vector<std::string> future_snapshots(Context& context, const std::string& listing) {
    constexpr double day_seconds = 86400; // hosts may be in other time zones
    const std::string tomorrow = local_day(base::unix_seconds(context.scheduler.wall_now()) + day_seconds);
    std::vector<std::string> faults;
    const boost::json::value snapshots = boost::json::parse(listing);
    if (!snapshots.is_array()) return faults;
    for (const boost::json::value& snapshot : snapshots.as_array())
        if (const std::string day(snapshot.at("time").as_string().subview(0, 10)); day > tomorrow)
            faults.push_back("a restore takes the off-site snapshot of " + day +
                             ", which is in the future. If this host's clock is right, run restic forget " +
                             std::string(snapshot.at("short_id").as_string().subview()));
    return faults;
}

/// A shop that has lost its data and opened empty must not displace the real one. Returns future_snapshots().
awaitable<std::vector<std::string>> open_or_create(Context& context, Restic& restic, std::string shop_tag) {
    const bool is_open =
        co_await restic.attempt_words("snapshots --no-lock --json --tag", std::string(snapshot_tag));
    if (!is_open) {
        if (!restic.finds_no_repository()) restic.fail("open");
        const bool is_created = co_await restic.attempt_words("init");
        if (!is_created) restic.fail("open or create");
        context.warn("the off-site address had no repository, so a new one was created");
        co_return std::vector<std::string>();
    }
    const boost::json::value snapshots = boost::json::parse(restic.output());
    if (!snapshots.is_array()) co_return std::vector<std::string>();
    for (const boost::json::value& snapshot : snapshots.as_array())
        if (std::ranges::count(snapshot.at("tags").as_array(), boost::json::value(shop_tag)) == 0)
            throw CommandFailed("the off-site repository has the backups of another shop. If this shop has "
                                "lost its data, restore them; otherwise choose another repository");
    co_return future_snapshots(context, restic.output());
}

/// Copies the files, because restic would store a symbolic link without its target. Returns a complaint for
/// each that a restore would miss.
std::vector<std::string> gather_files(const cluster::Config& config, const fs::path& folder) {
    std::vector<std::string> faults;
    const auto add = [&](const fs::path& file, const fs::path& name) {
        if (::access(file.c_str(), R_OK) != 0) {
            if (file != config.catalog_file) // it fills only a new shop
                faults.push_back("the off-site backup lacks " + file.string() + ", which cannot be read");
            return;
        }
        fs::create_directories((folder / name).parent_path());
        write_file(folder / name, contents_of_file(file), fs::perms(0600));
    };
    add(config.file, "bookstored.conf");
    for (const fs::path& file : files_for_all_hosts(config)) {
        if (file.filename() == "ca-key.pem") continue; // only root reads it, and a restore makes another
        add(file, file.filename() == backup_env ? fs::path(backup_env) : stored_name(file));
    }
    return faults;
}

bool shows_credentials_to_all(const fs::path& folder) {
    const auto is_credential = [](const Variables::value_type& variable) {
        const std::string &name = variable.first, &value = variable.second;
        if (name == "OFFSITE") return boost::contains(value, "://") && boost::contains(value, "@");
        return !name.ends_with("_FILE") && !name.ends_with("_COMMAND") &&
               (boost::contains(name, "PASS") || boost::contains(name, "KEY") ||
                boost::contains(name, "SECRET") || boost::contains(name, "TOKEN"));
    };
    return std::ranges::any_of(variables_in(backup_env_in(folder)), is_credential) &&
           (fs::status(folder / backup_env).permissions() & fs::perms::others_read) != fs::perms::none;
}

void write_secret(const fs::path& file, const std::string& text) {
    const fs::path staged = file.string() + ".new";
    write_file(staged, text, fs::perms(0640));
    storage::File(staged, storage::File::Mode::update).sync();
    storage::rename_durably(staged, file);
}

/// Keeps a former password, because it may be the only key of another repository.
void save_password(Context& context, const fs::path& file, Variables& variables) {
    std::string password = variables["RESTIC_PASSWORD"];
    if (const std::string& given = variables["RESTIC_PASSWORD_FILE"]; !given.empty())
        password = contents_of_file(given);
    if (password.empty() && fs::exists(file)) return;
    if (password.empty()) password = single_host_files().at("secret");
    if (!password.ends_with('\n')) password += '\n';
    if (fs::exists(file) && contents_of_file(file) != password)
        fs::rename(file, file.string() + ".before-" + base::to_iso8601(context.scheduler.wall_now()));
    write_secret(file, password);
}

/// Returns `text` with the password of `given`, which it saves in `file`. Without one, a former one stays.
std::string with_password(Context& context, std::string text, const fs::path& file, Variables given) {
    Variables saved = variables_in(text);
    if (saved["RESTIC_PASSWORD_FILE"].empty() || saved["RESTIC_PASSWORD_FILE"] == file.string())
        saved.erase("RESTIC_PASSWORD_FILE");
    if (std::ranges::none_of(given, names_password) && std::ranges::any_of(saved, names_password))
        return text;
    if (saved.contains("RESTIC_PASSWORD"))
        text = with_env_value(text, "FORMER_RESTIC_PASSWORD", saved["RESTIC_PASSWORD"]);
    text = with_env_value(with_env_value(text, "RESTIC_PASSWORD", ""), "RESTIC_PASSWORD_COMMAND", "");
    save_password(context, file, given);
    return with_env_value(text, "RESTIC_PASSWORD_FILE", file);
}

/// Throws unless the settings in `folder` open their repository, or find that it is missing.
awaitable<void> try_saved_settings(Context& context, fs::path folder) {
    Variables variables = variables_in(backup_env_in(folder)), own = own_environment();
    std::erase_if(own, names_password);
    variables.merge(own);
    const std::string repository = variables["OFFSITE"];
    Restic restic(context, repository, std::move(variables));
    const bool is_open = co_await restic.attempt_words("snapshots --no-lock");
    if (!is_open && !restic.finds_no_repository()) restic.fail("open");
}

awaitable<void> take_first_offsite_backup(Context& context) {
    HostPlan plan;
    plan.steps.push_back({this_machine, "takes the first off-site backup",
                          "since=$(date +%s); systemctl start bookstored-backup 2>/dev/null; status=$?; "
                          "journalctl --sync; journalctl -qo cat --since=@$since "
                          "_SYSTEMD_UNIT=bookstored-backup.service; exit $status"});
    co_await run_plan(context, plan);
}

} // namespace

std::string env_value(const std::string& text, const std::string& name) {
    return variables_in(text)[name];
}

std::string with_env_value(const std::string& text, const std::string& name, const std::string& value) {
    if (value.find_first_of("\r\n") != std::string::npos) throw UsageError(name + ": allowed is one line");
    std::ostringstream result;
    for (const std::string_view line : cluster::lines_of(text))
        if (!line.empty() && cluster::trimmed(line.substr(0, line.find('='))) != name) result << line << '\n';
    if (!value.empty()) result << name << '=' << std::quoted(value) << '\n';
    return result.str();
}

std::string backup_env_in(const fs::path& folder) {
    std::string text;
    std::getline(std::ifstream(folder / backup_env), text, '\0');
    return text;
}

fs::path stored_name(const fs::path& file) {
    return ("/" / file).lexically_normal().relative_path();
}

awaitable<void> store_offsite(Context& context, std::string repository, const cluster::Config& config,
                              fs::path backup, std::size_t keep, base::Duration wait) {
    Restic restic(context, repository, variables_for(repository, config.file.parent_path()));
    const std::string shop_tag = "shop-" + std::to_string(offline::shop_id_of_backup(backup));
    const std::string tags = "--tag=" + std::string(snapshot_tag) + "," + shop_tag;
    std::vector<std::string> faults = co_await open_or_create(context, restic, shop_tag);
    const offline::ScratchFolder scratch;
    std::ranges::copy(gather_files(config, scratch.path() / "bookstored-files"), std::back_inserter(faults));
    if (const fs::path folder = config.file.parent_path(); shows_credentials_to_all(folder))
        faults.push_back("every user can read the credentials; run chmod o-r " +
                         (folder / backup_env).string());
    const std::vector<std::string> store{"backup", tags, scratch.path() / "bookstored-files",
                                         fs::canonical(backup)};
    const base::TimePoint deadline = context.scheduler.now() + wait;
    for (;;) {
        const bool has_listed = co_await restic.attempt_words("list locks --no-lock");
        if (has_listed && !restic.output().empty()) {
            context.warn("the off-site repository has a lock; removing it if its process has ended");
            co_await restic.attempt_words("unlock");
        }
        const bool is_stored = co_await restic.attempt(store);
        if (is_stored) break;
        if (!restic.complains_of("already locked") || context.scheduler.now() >= deadline)
            restic.fail("write to");
        co_await pause_between_polls(context, std::min<base::Duration>(wait, base::seconds(30)));
    }
    // restic trusts the pieces that the repository has already. Only this snapshot has the scratch path.
    const std::vector<std::string> read{"dump",   "--no-lock", "--path", scratch.path() / "bookstored-files",
                                        "latest", "/"};
    const bool is_sound = co_await restic.attempt(read);
    if (!is_sound) restic.fail("read the new backup from");
    (context.json() ? context.err : context.out) << backup.string() << ": stored off-site\n" << std::flush;
    // Before old snapshots are removed, which may be the last complete ones.
    if (!faults.empty()) throw CommandFailed(boost::join(faults, "; "));
    const std::string policy = "forget --prune --group-by=tags --keep-within=20h --keep-daily=";
    const bool is_pruned = co_await restic.attempt_words(policy + std::to_string(keep), tags);
    if (is_pruned) co_return;
    if (!restic.complains_of("already locked")) restic.fail("remove old backups from");
    context.warn("another restic uses the off-site repository, so its old backups stay for now");
}

awaitable<void> fetch_offsite(Context& context, OffsiteCopy& copy) {
    const std::string repository = context.options.setting("offsite").value_or("");
    Variables variables = variables_for(repository, context.options.config.parent_path());
    ask_for_credentials(context, repository, variables, "Password of the repository");
    Restic restic(context, repository, std::move(variables));
    // Without a lock, because a lost host may have left one, and the key may only read.
    const bool is_open =
        co_await restic.attempt_words("snapshots --no-lock --json --tag", std::string(snapshot_tag));
    if (!is_open) restic.fail("read");
    for (const std::string& fault : future_snapshots(context, restic.output()))
        context.warn(fault);
    const fs::path target = copy.folder.path() / "snapshot";
    const std::string words = "restore latest --no-lock --tag=" + std::string(snapshot_tag) + " --target";
    const bool is_fetched = co_await restic.attempt_words(words, target);
    if (!is_fetched) restic.fail("read");
    fs::path files;
    for (auto entry = fs::recursive_directory_iterator(target); entry != end(entry); ++entry) {
        if (entry->is_regular_file()) copy.backup = entry->path();
        if (entry->path().filename() != "bookstored-files") continue;
        files = entry->path();
        entry.disable_recursion_pending();
    }
    if (files.empty() || copy.backup.empty())
        throw CommandFailed("the newest snapshot of the off-site repository is incomplete");
    fs::rename(files, copy.files());
    const fs::path found = std::exchange(copy.backup, copy.folder.path() / copy.backup.filename());
    fs::rename(found, copy.backup);
}

awaitable<void> set_up_offsite(Context& context, fs::path folder, bool starts) {
    const std::string repository = context.options.setting("offsite").value_or("");
    const fs::path password = folder / "offsite-password";
    if (!fs::exists(folder / "bookstored.conf")) throw CommandFailed("first open a shop: bookstorectl setup");
    std::string text = backup_env_in(folder);
    if (repository == "none") {
        write_secret(folder / backup_env, with_env_value(text, "OFFSITE", ""));
        const auto replicas = co_await find_replicas(context);
        const bool is_known = co_await report_backup(context, replicas, read_cluster_secret(context.options),
                                                     "/v1/backup-reports/offsite-ended");
        if (!is_known) throw CommandFailed("the shop could not be told; repeat this when it runs");
        co_return;
    }
    if (repository.find(':') == std::string::npos && !repository.starts_with('/'))
        throw UsageError("--offsite: allowed is none, a folder such as /mnt/backups, or an address of restic "
                         "such as s3:https://s3.example/bucket");
    Variables variables = own_environment();
    if (variables.contains("RESTIC_PASSWORD_COMMAND"))
        throw UsageError(
            "RESTIC_PASSWORD_COMMAND: allowed with setup is RESTIC_PASSWORD_FILE or RESTIC_PASSWORD");
    const std::string former = text, former_password = fs::exists(password) ? contents_of_file(password) : "";
    const bool has_password = fs::exists(password) || std::ranges::any_of(variables_in(text), names_password);
    ask_for_credentials(context, repository, variables,
                        has_password ? "Password of the repository [unchanged]"
                                     : "Password of the repository [a new one]");
    for (const auto& variable : variables)
        for (const char* start : {"RESTIC_", "AWS_", "B2_", "AZURE_", "GOOGLE_", "OS_", "ST_", "RCLONE_"})
            if (variable.first.starts_with(start) && !names_password(variable))
                text = with_env_value(text, variable.first, variable.second);
    text = with_password(context, with_env_value(text, "OFFSITE", repository), password, variables);
    write_secret(folder / backup_env, text);
    const std::string named = env_value(text, "RESTIC_PASSWORD_FILE");
    context.err
        << "Keep the password in " << (named.empty() ? (folder / backup_env).string() : named)
        << " away from this host, together with the\n"
        << "repository's address and credentials. Without the password, nobody can restore the shop.\n";
    const bool replaces = !env_value(former, "OFFSITE").empty();
    try {
        if (replaces) co_await try_saved_settings(context, folder);
        if (starts) co_await take_first_offsite_backup(context);
    } catch (const CommandFailed& failure) {
        if (!replaces) throw;
        variables = {{"RESTIC_PASSWORD", former_password}};
        if (!former_password.empty()) save_password(context, password, variables);
        write_secret(folder / backup_env, former);
        throw CommandFailed(std::string(failure.what()) + "\nThe former off-site settings stay in force.");
    }
}

} // namespace bookstore::ctl
