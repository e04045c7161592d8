// backup.env, and `setup --offsite`, which writes it.
#include <fstream>
#include <iomanip>
#include <sstream>

#include <boost/algorithm/string/split.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/raft/storage/file.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/admin/offsite.hpp"
#include "bookstorectl/admin/offsite_restic.hpp"
#include "bookstorectl/hosts/plan.hpp"
#include "cluster/config_text.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace fs = std::filesystem;

constexpr std::array file_variables{"RESTIC_PASSWORD_FILE",
                                    "RESTIC_CACERT",
                                    "RESTIC_TLS_CLIENT_CERT",
                                    "RCLONE_CONFIG",
                                    "AWS_SHARED_CREDENTIALS_FILE",
                                    "GOOGLE_APPLICATION_CREDENTIALS",
                                    "OFFSITE_SSH_KEY",
                                    "OFFSITE_KNOWN_HOSTS"};

void write_secret(const fs::path& file, const std::string& text) {
    const fs::path staged = file.string() + ".new";
    write_file(staged, text, fs::perms(0640));
    storage::File(staged, storage::File::Mode::update).sync();
    storage::rename_durably(staged, file);
}

/// Writes the password to `file`. Keeps a former one, which may be the only key of another repository.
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

/// Saves the password of `given` in `file`, and returns `text` with that file's name. If `given` has no
/// password, the former password stays.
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

/// Copies a file to `folder`: the daily backup reads no home, and only these files reach other hosts. The
/// name of the copy depends on its contents, so that the former settings stay usable.
std::string keep_beside(const std::string& variable, const std::string& value, const fs::path& folder) {
    if (fs::absolute(value).parent_path() == folder) return fs::absolute(value);
    std::vector<std::string> files{value};
    if (variable == "RESTIC_CACERT") boost::split(files, value, [](char c) { return c == ','; });
    std::string contents;
    for (const std::string& file : files) {
        if (!fs::is_regular_file(file)) throw UsageError(variable + ": allowed is the name of a file");
        contents.append(contents.empty() ? "" : "\n").append(contents_of_file(file));
    }
    const fs::path copy = folder / ("offsite-" + base::sha256_hex(contents).substr(0, 8) + "-" +
                                    fs::path(value).filename().string());
    write_secret(copy, contents);
    return copy;
}

/// Returns `text` with the variables of `given` that restic reads, except the password.
std::string with_variables(std::string text, const std::string& repository, Variables given,
                           const fs::path& folder) {
    if (const fs::path usual = fs::path(given["HOME"]) / ".config/rclone/rclone.conf";
        repository.starts_with("rclone:") && env_value(text, "RCLONE_CONFIG").empty() && fs::exists(usual))
        given.emplace("RCLONE_CONFIG", usual);
    for (const auto& variable : given)
        for (const char* start :
             {"RESTIC_", "AWS_", "B2_", "AZURE_", "GOOGLE_", "OS_", "ST_", "RCLONE_", "OFFSITE_"})
            if (variable.first.starts_with(start) && !names_password(variable))
                text = with_env_value(text, variable.first, variable.second);
    for (const auto& [variable, file] : offsite_files(text))
        if (variable != "RESTIC_PASSWORD_FILE")
            text = with_env_value(text, variable, keep_beside(variable, file, folder));
    return text;
}

/// Returns `text` with a key for ssh, which it makes if there is none, and with a file for the server's key.
awaitable<std::string> with_ssh_key(Context& context, std::string text, fs::path folder) {
    if (env_value(text, "OFFSITE_SSH_KEY").empty())
        text = with_env_value(text, "OFFSITE_SSH_KEY", folder / "offsite-ssh-key");
    if (env_value(text, "OFFSITE_KNOWN_HOSTS").empty())
        text = with_env_value(text, "OFFSITE_KNOWN_HOSTS", folder / "offsite-known-hosts");
    if (const fs::path known = env_value(text, "OFFSITE_KNOWN_HOSTS"); !fs::exists(known))
        write_secret(known, "");
    HostPlan plan;
    plan.steps.push_back(
        {this_machine, "prepares a key with ssh-keygen, of the package openssh-client",
         "key=" + shell_word(env_value(text, "OFFSITE_SSH_KEY")) +
             R"(; test -e "$key" || ssh-keygen -q -t ed25519 -N '' -C bookstored -f "$key"; )"
             R"(chmod 600 "$key" && ssh-keygen -y -P '' -f "$key" >"$key.pub"; status=$?; )"
             R"(chmod 640 "$key"; exit $status)"});
    co_await run_plan(context, plan);
    co_return text;
}

/// Throws unless the settings in `folder` open their repository, or find that it is missing. ssh learns the
/// server's key here, because the daily backup cannot write it down.
awaitable<void> try_saved_settings(Context& context, fs::path folder) {
    Variables variables = variables_in(backup_env_in(folder)), own = own_environment();
    std::erase_if(own, names_password);
    variables.merge(own);
    const std::string repository = variables["OFFSITE"], server = ssh_destination(repository);
    Restic restic(context, repository, variables);
    try {
        co_await restic.open();
    } catch (const CommandFailed& failure) {
        if (server.empty()) throw;
        throw CommandFailed(
            std::string(failure.what()) + "\nThe backup logs in to " + server +
            " with this key. Add it to .ssh/authorized_keys there, and repeat the command:\n\n" +
            contents_of_file(variables["OFFSITE_SSH_KEY"] + ".pub"));
    }
}

awaitable<void> take_first_offsite_backup(Context& context) {
    HostPlan plan;
    plan.steps.push_back({this_machine, "takes the first off-site backup",
                          "since=$(date +%s); systemctl start bookstored-backup 2>/dev/null; status=$?; "
                          "journalctl --sync; journalctl -qo cat --since=@$since "
                          "_SYSTEMD_UNIT=bookstored-backup.service; exit $status"});
    co_await run_plan(context, plan);
}

awaitable<void> end_offsite(Context& context, fs::path folder) {
    write_secret(folder / backup_env, with_env_value(backup_env_in(folder), "OFFSITE", ""));
    const auto replicas = co_await find_replicas(context);
    const bool is_known = co_await report_backup(context, replicas, read_cluster_secret(context.options),
                                                 "/v1/backup-reports/offsite-ended");
    if (!is_known) throw CommandFailed("the shop could not be told; repeat this when it runs");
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

std::map<std::string, std::string> offsite_files(const std::string& text) {
    Variables files = variables_in(text);
    std::erase_if(files, [](const Variables::value_type& variable) {
        return variable.second.empty() || std::ranges::count(file_variables, variable.first) == 0;
    });
    return files;
}

awaitable<void> set_up_offsite(Context& context, fs::path folder, bool starts) {
    const std::string repository = context.options.setting("offsite").value_or("");
    const fs::path password = folder / "offsite-password";
    if (!fs::exists(folder / "bookstored.conf")) throw CommandFailed("first open a shop: bookstorectl setup");
    std::string text = backup_env_in(folder);
    if (repository == "none") co_return co_await end_offsite(context, folder);
    if (!repository.contains(':') && !repository.starts_with('/'))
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
    text = with_variables(text, repository, variables, folder);
    const std::string server = ssh_destination(repository);
    if (!server.empty()) text = co_await with_ssh_key(context, text, folder);
    text = with_password(context, with_env_value(text, "OFFSITE", repository), password, variables);
    write_secret(folder / backup_env, text);
    const std::string named = env_value(text, "RESTIC_PASSWORD_FILE");
    context.err
        << "Keep the password in " << (named.empty() ? (folder / backup_env).string() : named)
        << " away from this host, together with the\n"
        << "repository's address and credentials. Without the password, nobody can restore the shop.\n";
    const bool replaces = !env_value(former, "OFFSITE").empty();
    try {
        if (replaces || !server.empty()) co_await try_saved_settings(context, folder);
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
