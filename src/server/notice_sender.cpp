#include "server/notice_sender.hpp"

#include <bookstore/net/loop.hpp>

namespace bookstore::server {
namespace {

constexpr base::Duration notice_interval = base::seconds(1);
constexpr std::size_t notice_answer_bytes_max = 4'096;

} // namespace

NoticeSender::NoticeSender(boost::asio::io_context& loop, base::Scheduler& scheduler,
                           const net::ConnectOptions& connect, const cluster::Config& config,
                           const roles::Directory& directory)
    : loop_(loop),
      scheduler_(scheduler),
      config_(config),
      directory_(directory),
      client_(loop, scheduler, {.body_bytes_max = notice_answer_bytes_max}, connect) {}

void NoticeSender::start() {
    if (config_.role == cluster::Role::frontend) return;
    timer_ = scheduler_.after(notice_interval, [this] { start(); });
    for (const net::Endpoint& address : directory_.origins(config_.role)) {
        if (address == config_.self() || net::is_loopback(address)) continue;
        // No credential: the address may belong to a stranger by now.
        net::spawn(loop_.get_executor(), "notice", [this, address]() -> boost::asio::awaitable<void> {
            http::ClientRequest request{http::Verb::post, "/v1/notice", {}, ""};
            co_await client_.send(address, std::move(request), scheduler_.now() + notice_interval);
        });
    }
}

} // namespace bookstore::server
