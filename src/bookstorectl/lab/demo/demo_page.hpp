#pragma once
/// \file
/// The HTTP server behind the page of `demo`.
#include <functional>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include <bookstore/platform/http/server.hpp>

#include "bookstorectl/command.hpp"
#include "bookstorectl/lab/demo/demo_timeline.hpp"

namespace bookstore::ctl::demo {

/// Loop thread only.
class PageServer {
public:
    /// Gets the body of a POST, and returns that of the answer. Throws UsageError.
    using Action = std::function<boost::json::object(const boost::json::value& body)>;
    struct Actions {
        Action command; ///< what people type or click; none in a replay
        Action save;    ///< the result of recording the lessons; none without --export
    };

    /// All arguments outlive the server. Throws std::system_error when it cannot listen.
    PageServer(const Context& context, const net::Endpoint& address, const Timeline& timeline,
               Actions actions);

    /// For a browser on this host.
    std::string url() const;

private:
    std::vector<http::Route> routes();
    http::Response cluster() const;
    http::Response moments(const http::Request& request) const;

    const Timeline& timeline_;
    Actions actions_;
    base::Metrics metrics_;
    http::Router router_;
    http::Server server_;
    net::Endpoint address_;
};

} // namespace bookstore::ctl::demo
