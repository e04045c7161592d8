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

constexpr std::string_view reload_applied = "applied";
constexpr std::size_t reload_answer_bytes_max = 4'096;
constexpr std::chrono::seconds reload_time_max{60};

/// Containers that share a network have equal process ids, so the name also has the namespace of the id.
std::string reload_name(pid_t process) {
    struct stat ids{};
    ::stat("/proc/self/ns/pid", &ids);
    return "reload/" + std::to_string(ids.st_ino) + "/" + std::to_string(process);
}

} // namespace

ReloadSocket::ReloadSocket(boost::asio::io_context& loop, base::Scheduler& scheduler, Reload reload)
    : reload_(std::move(reload)) {
    try {
        listener_.emplace(loop, scheduler, reload_name(::getpid()),
                          std::bind_front(&ReloadSocket::answer, this));
    } catch (const boost::system::system_error& e) {
        base::log::warning("cannot listen for bookstored --reload; only SIGHUP reloads",
                           {{"reason", e.code().message()}});
    }
}

void ReloadSocket::answer(LocalSocket& caller) {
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
    LocalSocket socket(loop);
    if (connect_local(socket, reload_name(process)).pid != process)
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
