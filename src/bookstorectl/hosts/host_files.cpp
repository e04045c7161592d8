#include "bookstorectl/hosts/host_files.hpp"

#include <set>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/net/certificates.hpp>

#include "bookstorectl/admin/offsite.hpp"

namespace bookstore::ctl {
namespace {

namespace fs = std::filesystem;

/// The files for Stripe, mail and webhooks. A host cannot start without them.
std::set<fs::path> service_files(const cluster::Config& config) {
    std::set<fs::path> files{config.stripe.secret_key_file, config.stripe.webhook_secret_file,
                             config.mail.password_file, config.mail.ca_file};
    for (const cluster::WebhookEndpoint& webhook : config.webhooks)
        files.insert(webhook.secret_file);
    files.erase("");
    return files;
}

/// Whether the authority of `files` has signed their certificate.
bool belong_together(const net::TlsFiles& files) {
    try {
        const net::Tls usable(files);
        return true;
    } catch (const std::invalid_argument&) {
        return false;
    }
}

} // namespace

std::set<fs::path> files_for_all_hosts(const cluster::Config& config) {
    std::set<fs::path> files = service_files(config);
    for (const cluster::KeyInForce& key : config.keys)
        if (key.key.ends_with("-file") && key.key != "tls.cert-file" && key.key != "tls.key-file" &&
            !key.values.front().empty())
            files.insert(key.values.front());
    for (const char* name : {"backup.env", "ca-key.pem"})
        if (const fs::path file = config.file.parent_path() / name; fs::exists(file)) files.insert(file);
    for (const auto& [variable, file] : offsite_files(backup_env_in(config.file.parent_path())))
        files.insert(file);
    files.erase("");
    return files;
}

bool is_beside(const cluster::Config& config, const fs::path& file) {
    std::error_code missing;
    return fs::equivalent(file, config.file.parent_path() / file.filename(), missing);
}

SharedFile read_shared(const fs::path& file, const std::string& name) {
    const auto changed = std::chrono::file_clock::to_sys(fs::last_write_time(file)).time_since_epoch();
    const std::string contents = contents_of_file(file);
    return {name, contents, contents, base::WallTime{std::chrono::ceil<base::milliseconds>(changed).count()}};
}

void add_shared_files(const cluster::Config& config, std::vector<SharedFile> files, const HostChange& change,
                      HostPlan& plan) {
    std::vector<std::string> elsewhere;
    const auto staged = [](const fs::path& file, const std::string& contents) {
        fs::create_directories(file.parent_path());
        write_file(file, contents, fs::perms(0640));
        return " " + shell_word(file);
    };
    std::string copies, stand_ins;
    for (const fs::path& file : service_files(config)) {
        // The scripts on the hosts leave hidden files out.
        if (!is_beside(config, file) || file.filename().string().starts_with('.')) {
            elsewhere.push_back(file);
            continue;
        }
        files.push_back(read_shared(file, file.filename()));
        if (!change.leaving.empty())
            stand_ins += staged(planned_secrets / "+leaving" / file.filename(),
                                missing_secret(file == config.stripe.secret_key_file,
                                               base::sha256_hex(single_host_files().at("secret"))));
    }
    for (const SharedFile& file : std::span(files).subspan(1))
        copies += staged(planned_secrets / file.name, file.contents);
    const std::string secret = config.secret_file.empty() ? "" : contents_of_file(config.secret_file);
    for (HostStep& step : plan.steps) {
        if (step.files != planned_config) continue;
        const bool leaves = std::ranges::count(change.leaving, step.host) > 0;
        step.files += leaves ? stand_ins : copies;
        if (leaves) continue;
        for (const SharedFile& file : files)
            plan.checks.push_back(newer_file_check(step.host, file, secret, config.secret_file));
        std::vector<std::string> needed = elsewhere;
        // --check-config only warns about this one, because it does not know which hosts have a frontend.
        if (!config.public_cert_file.empty() &&
            std::ranges::count(config.of(cluster::Role::frontend), step.host, &net::Endpoint::host) > 0)
            needed.push_back(config.public_cert_file);
        for (const std::string& file : needed)
            plan.checks.push_back(
                {step.host, "needs a copy of " + file, "test -e " + shell_word(file), true});
    }
}

void take_own_authority(const cluster::Config& config) {
    const fs::path top(top_folder), own = config.file.parent_path();
    if (!fs::exists(top / "ca-key.pem") && fs::exists(own / "ca-key.pem"))
        for (const char* name : {"ca.pem", "ca-key.pem"})
            fs::copy_file(own / name, top / name, fs::copy_options::overwrite_existing);
}

std::string provide_certificate(const cluster::Config& config, const std::string& host) {
    const net::TlsFiles& tls = config.tls;
    const fs::path top(top_folder), folder = top / host;
    const fs::path certificate = folder / tls.certificate.filename(), key = folder / tls.key.filename();
    std::string files = certificate.string() + " " + key.string();
    take_own_authority(config);
    if (fs::exists(top / "ca-key.pem")) {
        net::write_certificates(top, {host});
        if (!belong_together({folder / "cert.pem", folder / "key.pem", tls.authority}))
            throw CommandFailed((top / "ca.pem").string() + " is not an authority of " +
                                tls.authority.string() + "; it may belong to another shop");
        // Only the shop's own authority never expires. The key of an operator's authority is not copied.
        const net::Tls made({folder / "cert.pem", folder / "key.pem", top / "ca.pem"});
        if (made.authority_expires() == net::no_expiry) {
            fs::copy_file(top / "ca-key.pem", folder / "ca-key.pem", fs::copy_options::overwrite_existing);
            files.append(" ").append(folder / "ca-key.pem");
        }
        fs::rename(folder / "cert.pem", certificate);
        fs::rename(folder / "key.pem", key);
        // Copy ca.pem too, which may have been prolonged, unless the operator has added authorities to it.
        const std::string trusted = contents_of_file(tls.authority);
        if (tls.authority.filename() == "ca.pem" && trusted.find("-----BEGIN") == trusted.rfind("-----BEGIN"))
            files.append(" ").append(folder / "ca.pem");
    } else if (!fs::exists(certificate) || !fs::exists(key)) {
        throw CommandFailed(host + " needs a certificate: put ca-key.pem and ca.pem of init into " +
                            top.string() + ", or let your own authority make " + certificate.string() +
                            " and " + key.string());
    }
    return files;
}

base::WallTime end_of_certificates(const cluster::Config& config) {
    if (config.tls.certificate.empty()) return net::no_expiry;
    const net::Tls present(config.tls);
    return std::min(present.certificate_expires(), present.authority_expires());
}

bool can_replace_certificates(const cluster::Config& config) {
    const net::TlsFiles& files = config.tls;
    if (!is_beside(config, files.certificate) || !is_beside(config, files.key)) return false;
    take_own_authority(config);
    const fs::path top(top_folder);
    return fs::exists(top / "ca-key.pem") && belong_together({files.certificate, files.key, top / "ca.pem"});
}

void write_new_host(Context& context, const cluster::Config& config, const std::string& host,
                    const std::string& text) {
    const auto is_beside_config = [&](const fs::path& file) {
        const bool found = is_beside(config, file);
        if (!found)
            context.warn("the commands do not create " + file.string() + " on " + host + "; do that first");
        return found;
    };
    const fs::path folder = fs::path(top_folder) / host;
    if (!config.tls.certificate.empty()) {
        provide_certificate(config, host);
        is_beside_config(config.tls.certificate);
        is_beside_config(config.tls.key);
    }
    fs::create_directory(folder);
    write_file(folder / "bookstored.conf", text, fs::status(config.file).permissions());
    for (const fs::path& file : files_for_all_hosts(config))
        if (is_beside_config(file))
            write_file(folder / file.filename(), contents_of_file(file), fs::status(file).permissions());
}

} // namespace bookstore::ctl
