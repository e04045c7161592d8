#include "bookstored/watches.hpp"

#include <condition_variable>
#include <fstream>
#include <map>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <curl/curl.h>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::server {
namespace {

struct ProxyAnswer {
    bool is_up = false, is_trusted = false, is_shop = false;
    double valid_from = 0, valid_until = 0; ///< of the certificate, in seconds since 1970
};

std::size_t keep_first_bytes(char* data, std::size_t, std::size_t size, void* body) {
    static_cast<std::string*>(body)->append(data, size);
    return static_cast<std::string*>(body)->size() <= 16 ? size : 0;
}

int abort_at_stop(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

/// Asks as a browser would if `domain` led to this host. The query keeps the request out of an access log.
ProxyAnswer ask_own_proxy(const std::string& domain, std::stop_token stop) {
    const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy(curl_easy_init(), &curl_easy_cleanup);
    const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> loopback(
        curl_slist_append(nullptr, "::127.0.0.1:"), &curl_slist_free_all);
    if (!easy || !loopback) return {};
    std::string body;
    const auto set = [&](CURLoption option, auto value) { curl_easy_setopt(easy.get(), option, value); };
    set(CURLOPT_URL, ("https://" + domain + "/healthz?entrance").c_str());
    set(CURLOPT_CONNECT_TO, loopback.get());
    set(CURLOPT_PROXY, "");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TIMEOUT, 12L);                              // Caddy waits for a frontend for up to 8 s
    set(CURLOPT_CAINFO, static_cast<const char*>(nullptr)); // the bundle would be parsed for each request
    set(CURLOPT_CAPATH, "/etc/ssl/certs");
    set(CURLOPT_SSL_VERIFYPEER, domain.ends_with(".localhost") ? 0L : 1L); // Caddy signs those itself
    set(CURLOPT_CERTINFO, 1L);
    set(CURLOPT_WRITEFUNCTION, &keep_first_bytes);
    set(CURLOPT_WRITEDATA, &body);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, &abort_at_stop);
    set(CURLOPT_XFERINFODATA, &stop);
    const CURLcode result = curl_easy_perform(easy.get());
    if (result == CURLE_SSL_CONNECT_ERROR || result == CURLE_PEER_FAILED_VERIFICATION) return {.is_up = true};

    curl_certinfo* chain = nullptr;
    curl_easy_getinfo(easy.get(), CURLINFO_CERTINFO, &chain);
    if (chain == nullptr || chain->num_of_certs == 0) return {};
    const auto date = [&](std::string_view name) {
        for (const curl_slist* line = chain->certinfo[0]; line != nullptr; line = line->next)
            if (std::string_view(line->data).starts_with(name))
                return static_cast<double>(curl_getdate(line->data + name.size(), nullptr));
        return 0.0;
    };
    return {true, true, body == "ok\n", date("Start date:"), date("Expire date:")};
}

/// The service may not list addresses, which needs netlink. With ip_nonlocal_bind, only connect() fails for
/// the address of another host. Sends nothing.
bool holds_address(const std::string& address) try {
    boost::asio::io_context loop;
    boost::asio::ip::udp::socket socket(loop);
    boost::system::error_code error;
    const auto ip = boost::asio::ip::make_address_v4(address, error);
    if (!error) socket.open(boost::asio::ip::udp::v4(), error);
    if (!error) socket.bind({ip, 0}, error);
    if (!error) socket.connect({ip, 9}, error);
    return !error;
} catch (const boost::system::system_error&) { // no file can be opened
    return false;
}

/// The service sees no other process, but it sees keepalived's raw socket for IP protocol 112.
bool speaks_vrrp() {
    std::ifstream sockets("/proc/self/net/raw");
    for (std::string line; std::getline(sockets, line);)
        if (line.contains(":0070 ")) return true;
    return false;
}

/// Returns whether the proxy is in order, or is none of this check's business.
bool report_entrance(const std::filesystem::path& record, base::Metrics& metrics,
                     const std::stop_token& stop) {
    std::map<std::string, std::string> values;
    std::ifstream file(record);
    for (std::string line; std::getline(file, line);)
        values[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
    const std::string &domain = values["DOMAIN"], &address = values["SHARED_ADDRESS"];
    const bool shares = !address.empty() && address != "none";
    const ProxyAnswer proxy = domain.empty() ? ProxyAnswer{} : ask_own_proxy(domain, stop);
    const auto set = [&](const std::string& name, const char* help, auto value) {
        metrics.gauge("bookstored_entrance_" + name, help).Set(static_cast<double>(value));
    };
    if (!domain.empty()) {
        set("proxy_up", "1 if a proxy answers at this host's port 443.", proxy.is_up);
        set("certificate_start_seconds", "When the proxy's certificate became valid.", proxy.valid_from);
        set("certificate_expiry_seconds", "When that certificate expires.", proxy.valid_until);
        set("certificate_valid", "1 if the proxy has a valid certificate for the domain.", proxy.is_trusted);
        set("leads_to_shop", "1 if the proxy passes a request on to the shop.", proxy.is_shop);
        set("address_shared", "1 if the hosts share an address.", shares);
        set("address_held", "1 if this host has the shared address.", shares && holds_address(address));
        set("keepalived_up", "1 if keepalived runs for the shared address.", shares && speaks_vrrp());
    }
    set("configured", "1 if this host has an entrance; else its other gauges mean nothing.", !domain.empty());
    return domain.empty() || proxy.is_shop;
}

} // namespace

std::jthread watch_entrance(const std::filesystem::path& config_file, base::Metrics& metrics) {
    return std::jthread(
        [record = config_file.parent_path() / "entrance.env", &metrics](const std::stop_token& stop) {
            std::mutex mutex;
            std::unique_lock lock(mutex);
            std::condition_variable_any pause;
            // A finding should end soon after the repair.
            while (!stop.stop_requested())
                pause.wait_for(lock, stop, base::seconds(report_entrance(record, metrics, stop) ? 5 : 1),
                               [] { return false; });
        });
}

} // namespace bookstore::server
