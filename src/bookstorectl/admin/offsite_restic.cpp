#include "bookstorectl/admin/offsite_restic.hpp"

#include <charconv>
#include <csignal>
#include <iomanip>
#include <sstream>

#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/hosts/setup_files.hpp"
#include "cluster/config_text.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace fs = std::filesystem;

/// A file in memory for restic's output, so that errors are captured even when the disk is full.
struct MemoryFile {
    MemoryFile() {
        if (descriptor < 0) throw CommandFailed("cannot run restic: no memory for its output");
    }
    ~MemoryFile() { ::close(descriptor); }
    MemoryFile(const MemoryFile&) = delete;
    MemoryFile& operator=(const MemoryFile&) = delete;

    off_t size() const { return ::lseek(descriptor, 0, SEEK_CUR); }
    std::string text() const { return contents_of_file("/proc/self/fd/" + std::to_string(descriptor)); }

    const int descriptor = ::memfd_create("restic", MFD_CLOEXEC);
};

/// restic reports each retry. It has failed for good when at least five reports go on for `retries_max`, with
/// pauses below `pause_max`. Writing gets more time, because a short outage would waste a long upload.
struct RetryWatch {
    explicit RetryWatch(bool writes)
        : retries_max(base::seconds(writes ? 300 : 10)), pause_max(base::seconds(writes ? 100 : 30)) {}

    bool gives_up(off_t reported_bytes, base::TimePoint now) {
        if (reported_bytes == bytes) return false;
        bytes = reported_bytes;
        if (now > last + pause_max) reports = 0;
        if (++reports == 1) first = now;
        last = now;
        return reports >= 5 && now > first + retries_max;
    }

    base::Duration retries_max, pause_max;
    off_t bytes = 0;
    int reports = 0;
    base::TimePoint first{}, last{};
};

/// Returns advice for restic's error text `said`. The exit status is the same for most failures.
std::string remedy_for(const std::string& said) {
    constexpr const char* ssh_refusal =
        "ssh cannot log in. For the daily backup, bookstorectl setup --offsite=ADDRESS says which key to put "
        "where. Otherwise let your ssh log in to that server, or name a key in OFFSITE_SSH_KEY";
    constexpr std::pair<const char*, const char*> remedies[] = {
        {"wrong password", "the password is not that of the repository"},
        {"already locked", "another restic has locked it"},
        {"unknown authority", "its server has a private authority. Name the authority's certificate in "
                              "RESTIC_CACERT; bookstorectl setup --offsite keeps it for the daily backup"},
        {"identification has changed", "its server shows another ssh key than before. If that is right, "
                                       "remove the former one from the file below"},
        {"host key verification failed", ssh_refusal},
        {"permission denied (", ssh_refusal},
        {"signature", "the server refuses the access key"},
        {"access key", "the server refuses the access key"},
        {"access denied", "the server refuses the access key"},
        {"read-only file system", "the daily backup can write only below /mnt and /media"},
        {"no space left", "a disk is full"},
        {"ciphertext verification failed", "it is damaged; keep it, and begin another with setup --offsite"},
        {"dial tcp", "its server does not answer"},
        {"ssh: connect to host", "its server does not answer"},
    };
    for (const auto& [words, remedy] : remedies)
        if (boost::icontains(said, words)) return remedy;
    return said.empty() ? "its server does not answer" : "restic has failed";
}

/// Matches restic's message, because the exit status does not show this in restic 0.14, or for a missing
/// bucket. The phrases are narrow: restic suggests a missing repository after any failure to read `config`,
/// and `init` would then replace that file. S3 also says of a wrong access key that it "does not exist".
bool reports_no_repository(const std::string& said) {
    constexpr std::array signs{"no such file",
                               "file does not exist",
                               "specified key does not exist",
                               "<config/> does not exist",
                               "Object Not Found",
                               "Container Not Found",
                               " 404:",
                               "404 The specified"};
    const auto has = [&](const char* words) { return boost::contains(said, words); };
    return has("bucket does not exist") || (has("Is there a repository") && std::ranges::any_of(signs, has));
}

/// Returns restic's time limit. The default leaves time to send a mail before systemd stops the unit.
base::Duration time_for_restic(Variables& variables) {
    const std::string& text = variables.try_emplace("OFFSITE_SECONDS", "36000").first->second;
    int seconds = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), seconds);
    if (seconds < 1 || read.ptr != text.data() + text.size())
        throw CommandFailed("OFFSITE_SECONDS: allowed is a whole number from 1");
    return base::seconds(seconds);
}

/// The daily backup has no home and no terminal, so root's ssh must do without both, too. ssh refuses a key
/// that its group can read, so it gets a copy in `scratch`.
std::string ssh_command(const std::string& destination, Variables& variables, const fs::path& scratch) {
    write_file(scratch / "key", contents_of_file(variables["OFFSITE_SSH_KEY"]), fs::perms(0600));
    const std::string& known_hosts = variables["OFFSITE_KNOWN_HOSTS"];
    return "ssh -F /etc/ssh/ssh_config -o BatchMode=yes -o IdentitiesOnly=yes -o ServerAliveInterval=30 "
           "-o StrictHostKeyChecking=accept-new -o LogLevel=error " +
           (known_hosts.empty() ? "" : "-o 'UserKnownHostsFile=" + known_hosts + "' ") + "-i '" +
           (scratch / "key").string() + "' -s -- '" + destination + "' sftp";
}

} // namespace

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
        if (const std::string_view line = *entry; line.contains('='))
            found.emplace(line.substr(0, line.find('=')), line.substr(line.find('=') + 1));
    return found;
}

bool names_password(const Variables::value_type& variable) {
    return variable.first.starts_with("RESTIC_PASSWORD");
}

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

std::string ssh_destination(const std::string& repository) {
    if (repository.starts_with("sftp://"))
        return "ssh://" + repository.substr(7, repository.find('/', 7) - 7);
    return repository.starts_with("sftp:") ? repository.substr(5, repository.find(':', 5) - 5) : "";
}

Restic::Restic(Context& context, const std::string& repository, Variables variables)
    : context_(context), deadline_(context.scheduler.now() + time_for_restic(variables)) {
    if (std::ranges::none_of(variables, names_password))
        throw CommandFailed(
            "the off-site repository needs a password; name its file in RESTIC_PASSWORD_FILE");
    variables.erase("RESTIC_REPOSITORY_FILE");
    variables["RESTIC_REPOSITORY"] = repository;
    for (const auto& [name, value] : variables)
        environment_.push_back(std::string(name).append("=").append(value));
    // restic 0.14 ignores these two variables, so pass them as options.
    for (const auto& [name, option] :
         {std::pair("RESTIC_CACERT", "--cacert="), std::pair("RESTIC_TLS_CLIENT_CERT", "--tls-client-cert=")})
        if (!variables[name].empty()) options_.push_back(option + variables[name]);
    if (const std::string server = ssh_destination(repository);
        !server.empty() && !variables["OFFSITE_SSH_KEY"].empty())
        options_.push_back("--option=sftp.command=" + ssh_command(server, variables, scratch_.path()));
    // Remember the login in "rest:https://user:password@host/", to remove it from error messages.
    const std::size_t user = repository.find("://"), at = repository.rfind('@');
    if (user < at && at != std::string::npos) login_ = repository.substr(user + 3, at - user - 2);
}

awaitable<bool> Restic::open() {
    constexpr int status_without_repository = 10; // from restic 0.17 on
    const bool is_open = co_await attempt_words("cat config --no-lock");
    if (!is_open && status_ != status_without_repository && !reports_no_repository(errors_)) fail("open");
    co_return is_open;
}

awaitable<bool> Restic::attempt(std::vector<std::string> words) {
    constexpr base::Duration answer_time_max = base::seconds(40), stop_time_max = base::seconds(10);
    const std::string command = words.front();
    RetryWatch retries(command == "backup" || command == "prune");
    const base::TimePoint answer_by =
        command == "cat" ? context_.scheduler.now() + answer_time_max : deadline_;
    const MemoryFile output, errors;
    const pid_t child =
        start(std::move(words), command == "dump" ? -1 : output.descriptor, errors.descriptor);
    int status = 0;
    std::optional<base::TimePoint> kill_at;
    while (::waitpid(child, &status, WNOHANG) == 0) {
        const base::TimePoint now = context_.scheduler.now();
        if (!kill_at && (context_.interruption.happened() || now >= std::min(deadline_, answer_by) ||
                         retries.gives_up(errors.size(), now))) {
            errors_ = errors.text(); // read now, to omit restic's messages about the signal
            ::kill(child, SIGINT);   // restic then removes its lock
            kill_at = now + stop_time_max;
        }
        if (kill_at && now >= *kill_at) ::kill(child, SIGKILL);
        co_await context_.pause(base::milliseconds(20));
    }
    if (context_.interruption.happened()) throw CommandFailed("interrupted");
    if (kill_at && context_.scheduler.now() >= deadline_)
        throw CommandFailed("restic was stopped, because it took longer than OFFSITE_SECONDS");
    if (!kill_at) errors_ = errors.text();
    output_ = output.text();
    status_ = kill_at || !WIFEXITED(status) ? -1 : WEXITSTATUS(status);
    co_return status_ == 0;
}

awaitable<bool> Restic::attempt_words(const std::string& words, const std::string& last) {
    std::istringstream stream(words);
    std::vector<std::string> all{std::istream_iterator<std::string>(stream), {}};
    if (!last.empty()) all.push_back(last);
    return attempt(std::move(all));
}

std::string Restic::complaint() const {
    constexpr std::size_t lines_max = 6;
    std::vector<std::string> lines;
    for (const std::string_view line : cluster::lines_of(errors_)) // without Go's stack trace
        if (!line.starts_with('\t') && boost::contains(line, " ") && std::ranges::count(lines, line) == 0)
            lines.emplace_back(cluster::trimmed(line));
    std::string text;
    for (const std::string& line : std::span(lines).last(std::min(lines.size(), lines_max)))
        text.append(text.empty() ? "    " : "\n    ").append(line);
    return login_.empty() ? text : boost::replace_all_copy(text, login_, "");
}

std::string Restic::failure(const std::string& doing) const {
    return "cannot " + doing + " the off-site repository: " + remedy_for(errors_) +
           (errors_.empty() ? "" : ". restic says:\n" + complaint());
}

/// Starts restic. An `output` of -1 discards its standard output.
pid_t Restic::start(std::vector<std::string> words, int output, int errors) {
    words.insert(words.begin(), options_.begin(), options_.end());
    const auto pointers = [](std::vector<std::string>& texts) {
        std::vector<char*> all(texts.size() + 1);
        std::ranges::transform(texts, all.begin(), [](std::string& text) { return text.data(); });
        return all;
    };
    posix_spawn_file_actions_t actions{};
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDWR, 0);
    posix_spawn_file_actions_adddup2(&actions, output < 0 ? STDIN_FILENO : output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, errors, STDERR_FILENO);
    pid_t child = 0;
    const int error = posix_spawnp(&child, "restic", &actions, nullptr, pointers(words).data(),
                                   pointers(environment_).data());
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) throw CommandFailed("off-site backups need restic: apt-get install restic");
    return child;
}

} // namespace bookstore::ctl
