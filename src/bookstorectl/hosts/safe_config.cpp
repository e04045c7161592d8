#include "bookstorectl/hosts/safe_config.hpp"

#include <algorithm>

#include <bookstore/platform/net/certificates.hpp>

#include "bookstorectl/hosts/setup_files.hpp"

namespace bookstore::ctl {

bool gets_tls(const std::vector<std::string>& former, const std::vector<std::string>& hosts) {
    const auto is_local = [](const std::string& host) { return net::is_loopback({host, 1}); };
    if (std::ranges::all_of(hosts, is_local)) return false;
    return std::ranges::all_of(former, is_local) || (former.size() == 1 && hosts.size() > 1);
}

std::string with_safe_keys(std::string text, const std::filesystem::path& folder, bool tls) {
    const auto has = [&](const char* key) { return !configured_value(text, key).empty(); };
    if (!has("cluster.new-shop-needs-permit"))
        text = with_configured_value(text, "cluster.new-shop-needs-permit", "yes");
    if (!tls || has("tls.cert-file")) return text;
    // Keep the public port without TLS: customers and proxies do not trust the new authority.
    if (has("frontend.public") && !has("frontend.public-cert-file"))
        text = with_configured_value(text, "frontend.public-tls", "no");
    text = with_configured_value(text, "tls.cert-file", (folder / "cert.pem").string());
    text = with_configured_value(text, "tls.key-file", (folder / "key.pem").string());
    return with_configured_value(text, "tls.trusted-ca-file", (folder / "ca.pem").string());
}

std::string with_checkout(std::string text) {
    if (!configured_value(text, "checkout.delivery").empty() ||
        configured_value(text, "checkout.sell-without-payment") == "yes")
        return text;
    std::string section = "\n# The shop takes no orders until its owner chooses a payment. Of this section, "
                          "only url counts once\n# settings are saved in the back office.\n[checkout]\n";
    for (const auto& [key, value] : {std::pair<std::string, const char*>{"delivery", "pickup 0"},
                                     {"unpaid-days", "7"},
                                     {"copies-max", "50"},
                                     {"open-per-client-max", "3"},
                                     {"open-max", "100"},
                                     {"unpaid-per-client-max", "3"},
                                     {"unpaid-max", "50"},
                                     {"mails-per-address-max", "10"}})
        if (configured_value(text, "checkout." + key).empty())
            section.append(key).append(" = ").append(value).append("\n");
    return text.append(section);
}

void write_host_certificates(const std::filesystem::path& top, const std::vector<std::string>& hosts) {
    net::write_certificates(top, hosts);
    for (const std::string& host : hosts)
        std::filesystem::copy_file(top / "ca-key.pem", top / host / "ca-key.pem",
                                   std::filesystem::copy_options::overwrite_existing);
}

} // namespace bookstore::ctl
