#include "bookstored/systemd.hpp"

#include <algorithm>
#include <cstdlib>
#include <stdexcept>
#include <string_view>
#include <system_error>

#include <boost/asio/ip/tcp.hpp>

#include <sys/socket.h>
#include <systemd/sd-daemon.h>
#include <time.h>

namespace bookstore::server {
namespace {

net::Endpoint address_of_socket(int descriptor) {
    boost::asio::ip::tcp::endpoint local;
    auto size = static_cast<socklen_t>(local.capacity());
    if (::getsockname(descriptor, local.data(), &size) != 0)
        throw std::system_error(errno, std::system_category(), "cannot use a socket of systemd");
    return {local.address().to_string(), local.port()};
}

} // namespace

Systemd::Systemd(base::Scheduler& scheduler) : scheduler_(scheduler) {
    std::uint64_t timeout_us = 0;
    if (sd_watchdog_enabled(0, &timeout_us) <= 0) return;
    watchdog_interval_ = std::chrono::microseconds(timeout_us / 2);
    notify_watchdog();
}

void Systemd::ready() {
    sd_notify(0, "READY=1");
}

void Systemd::reloading() {
    timespec now{};
    ::clock_gettime(CLOCK_MONOTONIC, &now);
    sd_notifyf(0, "RELOADING=1\nMONOTONIC_USEC=%lld",
               static_cast<long long>(now.tv_sec) * 1'000'000 + now.tv_nsec / 1'000);
}

void Systemd::status(const std::string& text) {
    std::string line = "STATUS=" + text;
    std::replace(line.begin(), line.end(), '\n', ' '); // a newline would start another variable
    sd_notify(0, line.c_str());
}

void Systemd::stopping() {
    sd_notify(0, "STOPPING=1");
}

std::vector<Systemd::Socket> Systemd::listening_sockets() {
    char** names = nullptr;
    const int count = sd_listen_fds_with_names(1, &names);
    if (count < 0) throw std::runtime_error("cannot take over the sockets in LISTEN_FDS");
    std::vector<Socket> sockets;
    for (int i = 0; i < count; ++i) {
        const int descriptor = SD_LISTEN_FDS_START + i;
        sockets.push_back(
            {descriptor, address_of_socket(descriptor), std::string_view(names[i]) == "public"});
        std::free(names[i]);
    }
    std::free(names);
    return sockets;
}

void Systemd::notify_watchdog() {
    sd_notify(0, "WATCHDOG=1");
    timer_ = scheduler_.after(watchdog_interval_, [this] { notify_watchdog(); });
}

} // namespace bookstore::server
