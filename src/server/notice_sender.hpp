#pragma once
/// \file
/// Tells the first host of a shop that the shop exists, so that it opens no second one with an outdated file.
/// See "No second shop" in docs/design/membership.md.
#include <memory>

#include <boost/asio/io_context.hpp>

#include <bookstore/http/client.hpp>
#include <bookstore/protocol/directory.hpp>

namespace bookstore::server {

/// Thread: the loop. The arguments outlive it, and it lives as long as the loop runs.
class NoticeSender {
public:
    NoticeSender(boost::asio::io_context& loop, base::Scheduler& scheduler,
                 const net::ConnectOptions& connect, const cluster::Config& config,
                 const roles::Directory& directory);

    /// Sends notices now and then every second. A frontend sends none.
    void start();

private:
    boost::asio::io_context& loop_;
    base::Scheduler& scheduler_;
    const cluster::Config& config_;
    const roles::Directory& directory_;
    http::Client client_;
    std::unique_ptr<base::Timer> timer_;
};

} // namespace bookstore::server
