#include "bookstorectl/hosts/setup_files.hpp"

#include <cstdlib>

#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/command.hpp"
#include "bookstorectl/hosts/entrance_check.hpp"
#include "bookstorectl/hosts/safe_config.hpp"
#include "cluster/config_text.hpp"

namespace bookstore::ctl {
namespace {

namespace fs = std::filesystem;

constexpr auto for_service = fs::perms::owner_read | fs::perms::owner_write | fs::perms::group_read;

/// Views into the text of a configuration file; empty where it has no such line.
struct KeyPlace {
    std::string_view line, value;
    std::string_view last_of_section;
};

KeyPlace place_of_key(std::string_view text, std::string_view key) {
    KeyPlace place;
    std::string section;
    for (const std::string_view line : cluster::lines_of(text)) {
        const std::string_view bare = cluster::trimmed(line.substr(0, line.find('#')));
        if (bare.empty()) continue;
        const std::size_t equals = line.find('=');
        if (bare.starts_with('[') && bare.ends_with(']')) {
            section = std::string(cluster::trimmed(bare.substr(1, bare.size() - 2))) + ".";
        } else if (section + std::string(cluster::trimmed(line.substr(0, equals))) == key) {
            place.line = line;
            place.value = cluster::trimmed(cluster::before_comment(line.substr(equals + 1)));
        }
        if (!section.empty() && key.starts_with(section)) place.last_of_section = line;
    }
    return place;
}

/// A private folder inside `parent`. Its files inherit the group that the service can read.
class StagingFolder {
public:
    explicit StagingFolder(const fs::path& parent) : path_((parent / ".setup-XXXXXX").string()) {
        if (mkdtemp(path_.data()) == nullptr)
            throw CommandFailed("cannot write to " + parent.string() + "; run this as root");
    }
    ~StagingFolder() {
        std::error_code ignored;
        fs::remove_all(path_, ignored);
    }
    StagingFolder(const StagingFolder&) = delete;
    StagingFolder& operator=(const StagingFolder&) = delete;

    fs::path add(const std::string& name, const std::string& text, fs::perms permissions) const {
        fs::path file = fs::path(path_) / name;
        write_file(file, text, permissions);
        return file;
    }
    /// An error about the staged files, without the places that are gone when the user reads it.
    std::string without_places(std::string message) const {
        for (auto at = message.find(path_); at != std::string::npos; at = message.find(path_)) {
            const std::size_t end = message.find(": ", at);
            message.erase(at, end == std::string::npos ? path_.size() + 1 : end + 2 - at);
        }
        return message;
    }

private:
    std::string path_;
};

} // namespace

std::string configured_value(std::string_view text, std::string_view key) {
    return std::string(cluster::unquoted(place_of_key(text, key).value));
}

std::string with_configured_value(std::string_view text, std::string_view key, std::string_view value) {
    const KeyPlace place = place_of_key(text, key);
    std::string result(text);
    if (cluster::unquoted(place.value) == value) return result;
    const auto offset = [&](std::string_view part) {
        return static_cast<std::size_t>(part.data() - text.data());
    };
    const std::string written = cluster::quoted_if_needed(value);
    if (value.empty()) return result.erase(offset(place.line), place.line.size() + 1);
    if (!place.value.empty()) return result.replace(offset(place.value), place.value.size(), written);
    if (!place.line.empty())
        return result.insert(offset(place.line) + place.line.find('=') + 1, " " + written);
    const std::size_t dot = key.find('.');
    const std::string line = "\n" + std::string(key.substr(dot + 1)) + " = " + written;
    if (place.last_of_section.empty())
        return result + "\n[" + std::string(key.substr(0, dot)) + "]" + line + "\n";
    return result.insert(offset(place.last_of_section) + place.last_of_section.size(), line);
}

SetupFiles::SetupFiles(fs::path folder)
    : folder_(std::move(folder)), is_new_(!fs::exists(folder_ / "bookstored.conf")) {
    if (!is_new_) {
        config_ = config_as_read_ = contents_of_file(folder_ / "bookstored.conf");
        return;
    }
    const auto files = single_host_files();
    config_ = files.at("bookstored.conf") + "\n[shop]\nstart-empty = yes\n";
    for (const std::string name : {"secret", "admin-secret"}) {
        const bool is_there = fs::exists(folder_ / name);
        set_secret("cluster." + name + "-file", name,
                   is_there ? contents_of_file(folder_ / name) : files.at(name));
    }
}

std::string SetupFiles::domain() const {
    return recorded_entrance(folder_ / "bookstored.conf").value_or(Entrance{}).domain;
}

void SetupFiles::set(std::string_view key, std::string_view value) {
    if (value.find_first_of("\r\n") != std::string_view::npos)
        throw UsageError(std::string(key) + ": allowed is one line");
    config_ = with_configured_value(config_, key, value);
}

void SetupFiles::set_secret(std::string_view key, const std::string& name, const std::string& secret) {
    set(key, (folder_ / name).string());
    secret_names_[std::string(key)] = name;
    secrets_[name] = secret.ends_with('\n') ? secret : secret + "\n";
}

void SetupFiles::set_domain(const std::string& name) {
    const Entrance entrance =
        choose_entrance(recorded_entrance(folder_ / "bookstored.conf"), name, std::nullopt)
            .value_or(Entrance{});
    if (!is_new_ && entrance.domain == domain()) return set("checkout.url", "https://" + entrance.domain);
    const std::string listener = value("frontend.public");
    const auto frontends = static_cast<std::size_t>(cluster::Role::frontend);
    if (!is_new_ &&
        (cluster::read_for_client(folder_ / "bookstored.conf").replicas.at(frontends).size() > 1 ||
         (!listener.empty() && listener != to_string(entrance_listener))))
        throw CommandFailed("this shop has several hosts, or a public listener of its own; run "
                            "bookstorectl host entrance --domain=" +
                            entrance.domain);
    entrance_ = entrance_files(entrance, "localhost", {"localhost"});
    for (const auto& [file, text] : entrance_)
        if (fs::exists(folder_ / file) && !is_generated(contents_of_file(folder_ / file)))
            throw CommandFailed((folder_ / file).string() +
                                " has lines that bookstorectl did not write; move the file away. "
                                "Your own directives belong in /etc/caddy/bookstored/*.caddy");
    if (domain().empty()) config_ = with_checkout(config_);
    const std::string keys = entrance_keys(entrance);
    set("checkout.url", configured_value(keys, "checkout.url"));
    for (const char* key :
         {"frontend.public", "frontend.public-tls", "frontend.public-office", "frontend.client-header"})
        if (value(key).empty()) set(key, configured_value(keys, key));
}

cluster::Config SetupFiles::check(const std::function<bool(const std::string& file)>& can_start) const {
    const StagingFolder staging(folder_);
    std::string text = config_;
    for (const auto& [key, name] : secret_names_)
        text = with_configured_value(text, key, staging.add(name, secrets_.at(name), for_service).string());
    Options staged;
    staged.config = staging.add("bookstored.conf", text, for_service);
    try {
        cluster::Config config = read_cluster_config(staged);
        if (!can_start(staged.config))
            throw UsageError("the installed bookstored refuses these answers; upgrade it first");
        return config;
    } catch (const UsageError& error) {
        throw UsageError(staging.without_places(error.what()));
    }
}

bool SetupFiles::write() const {
    const StagingFolder staging(folder_);
    std::vector<fs::path> staged; // all before the first replacement, in case the disk is full
    const auto stage = [&](const std::string& name, const std::string& text, fs::perms permissions) {
        if (!fs::exists(folder_ / name) || contents_of_file(folder_ / name) != text)
            staged.push_back(staging.add(name, text, permissions));
    };
    for (const auto& [name, text] : secrets_)
        stage(name, text, for_service);
    for (const auto& [name, text] : entrance_)
        stage(name, text, for_service | fs::perms::others_read);
    stage("bookstored.conf", config_, for_service | fs::perms::others_read);
    if (const fs::path file = folder_ / "bookstored.conf";
        fs::exists(file) && contents_of_file(file) != config_as_read_)
        throw CommandFailed(file.string() +
                            " has changed meanwhile, and stays; run bookstorectl setup again");
    for (const fs::path& file : staged)
        fs::rename(file, folder_ / file.filename());
    return !staged.empty();
}

} // namespace bookstore::ctl
