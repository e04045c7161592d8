#include "bookstored/reload_socket.hpp"

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <string_view>
#include <utility>

#include <boost/asio/read.hpp>

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bookstore/bookstored/process.hpp>
#include <bookstore/platform/base/log.hpp>

namespace bookstore::server {
namespace {

using LocalProtocol = boost::asio::local::stream_protocol;

constexpr std::string_view reload_applied = "applied";
constexpr std::size_t reload_answer_bytes_max = 4'096;
constexpr std::chrono::seconds reload_time_max{60};

/// Containers that share a network have equal process ids, so the name also has the namespace of the id.
LocalProtocol::endpoint reload_address(pid_t process) {
    struct stat ids{};
    ::stat("/proc/self/ns/pid", &ids);
    return {std::string(1, '\0') + "bookstored/reload/" + std::to_string(ids.st_ino) + "/" +
            std::to_string(process)};
}

/// No process and no user when the kernel does not say.
ucred peer_of(LocalProtocol::socket& socket) {
    ucred peer{0, static_cast<uid_t>(-1), static_cast<gid_t>(-1)};
    socklen_t size = sizeof peer;
    ::getsockopt(socket.native_handle(), SOL_SOCKET, SO_PEERCRED, &peer, &size);
    return peer;
}

} // namespace

ReloadSocket::ReloadSocket(boost::asio::io_context& loop, base::Scheduler& scheduler, Reload reload)
    : scheduler_(scheduler), reload_(std::move(reload)), acceptor_(loop) {
    try {
        acceptor_ = Protocol::acceptor(loop, reload_address(::getpid()));
        accept();
    } catch (const boost::system::system_error& e) {
        base::log::warning("cannot listen for bookstored --reload; only SIGHUP reloads",
                           {{"reason", e.code().message()}});
    }
}

void ReloadSocket::accept() {
    acceptor_.async_accept([this](boost::system::error_code error, Protocol::socket caller) {
        if (error == boost::asio::error::operation_aborted) return;
        if (error) { // out of descriptors, most likely: trying again at once would spin
            retry_ = scheduler_.after(base::seconds(1), [this] { accept(); });
            return;
        }
        answer(caller);
        accept();
    });
}

void ReloadSocket::answer(Protocol::socket& caller) {
    const uid_t user = peer_of(caller).uid;
    std::string text =
        user == 0 || user == ::geteuid() ? reload_() : "only root and its own user may ask for it";
    if (text.empty()) text = reload_applied;
    ::send(caller.native_handle(), text.data(), std::min(text.size(), reload_answer_bytes_max),
           MSG_DONTWAIT | MSG_NOSIGNAL);
}

void request_reload(int process) {
    const std::string name = "process " + std::to_string(process);
    boost::asio::io_context loop{1};
    LocalProtocol::socket socket(loop, LocalProtocol());
    socket.non_blocking(true); // connect() would wait for as long as the queue of a stopped process is full
    const auto address = reload_address(process);
    if (::connect(socket.native_handle(), address.data(), static_cast<socklen_t>(address.size())) != 0 ||
        peer_of(socket).pid != process) // anybody can listen on an abstract name
        throw std::runtime_error(name + " takes no requests to reload; if it is a bookstored, send it SIGHUP "
                                        "and read its log");
    std::string answer;
    bool ended = false;
    boost::asio::async_read(socket, boost::asio::dynamic_buffer(answer, reload_answer_bytes_max),
                            [&](boost::system::error_code, std::size_t) { ended = true; });
    loop.run_for(reload_time_max);
    if (!ended || answer.empty()) throw std::runtime_error(name + " did not answer; read its log");
    if (answer != reload_applied)
        throw cluster::ConfigError(name + " refuses to reload, and nothing is changed: " + answer);
}

} // namespace bookstore::server
