#include "bookstored/local_socket.hpp"

#include <string>
#include <utility>

namespace bookstore::server {
namespace {

constexpr ucred no_peer{0, static_cast<uid_t>(-1), static_cast<gid_t>(-1)};

boost::asio::local::stream_protocol::endpoint abstract_address(std::string_view name) {
    return {std::string(1, '\0') + "bookstored/" + std::string(name)};
}

} // namespace

ucred connect_local(LocalSocket& socket, std::string_view name) {
    boost::system::error_code failure;
    // Use a non-blocking socket: connect() would otherwise block while a stopped process's backlog is full.
    socket.open({}, failure);
    if (!failure) socket.non_blocking(true, failure);
    if (failure) return no_peer;
    const auto address = abstract_address(name);
    if (::connect(socket.native_handle(), address.data(), static_cast<socklen_t>(address.size())) != 0)
        return no_peer;
    return peer_of(socket);
}

ucred peer_of(LocalSocket& socket) {
    ucred peer = no_peer;
    socklen_t size = sizeof peer;
    ::getsockopt(socket.native_handle(), SOL_SOCKET, SO_PEERCRED, &peer, &size);
    return peer;
}

LocalListener::LocalListener(boost::asio::io_context& loop, base::Scheduler& scheduler, std::string_view name,
                             Handler handler)
    : scheduler_(scheduler), handler_(std::move(handler)), acceptor_(loop, abstract_address(name)) {
    accept();
}

void LocalListener::accept() {
    acceptor_.async_accept([this](boost::system::error_code error, LocalSocket caller) {
        if (error == boost::asio::error::operation_aborted) return;
        if (error) { // out of descriptors, most likely: trying again at once would spin
            retry_ = scheduler_.after(base::seconds(1), [this] { accept(); });
            return;
        }
        handler_(caller);
        accept();
    });
}

} // namespace bookstore::server
