#pragma once
/// \file
/// Calls to whichever frontend answers: fail-over from one endpoint to the next, within one deadline.
#include <stdexcept>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/retry.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/client.hpp>

namespace bookstore::ctl {

/// A command that was understood and did not succeed, in one line: exit status 1.
class CommandFailed : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// No answer that says whether the call was executed.
class OutcomeUnknown : public CommandFailed {
public:
    using CommandFailed::CommandFailed;
};

using cluster::Repeat;

/// What one attempt means for the next.
enum class AttemptOutcome {
    answered,    ///< hand it to the command, whatever its status
    try_another, ///< certainly not executed, or harmless to repeat
    unknown,     ///< may have been executed, and must not be repeated
};
AttemptOutcome classify(const base::result<http::Response>& attempt, Repeat repeat);

/// Loop thread only; one call at a time. References outlive the client.
class ShopClient {
public:
    ShopClient(http::Client& http, base::Scheduler& scheduler, std::vector<net::Endpoint> endpoints,
               base::Duration timeout, std::string admin_secret = {});

    /// Begins with the endpoint that answered last. When every endpoint in turn has failed, goes round again
    /// until the time is up, unless none could be reached at all. Throws CommandFailed when no frontend
    /// answered, and OutcomeUnknown when the call may have been executed nevertheless. Each says what
    /// happened where.
    boost::asio::awaitable<http::Response> send(http::ClientRequest request, Repeat repeat);

    /// The endpoint that gave the last answer.
    const net::Endpoint& endpoint() const { return endpoints_[preferred_]; }
    std::size_t endpoint_count() const { return endpoints_.size(); }
    /// The next request begins with another endpoint.
    void prefer_next() { preferred_ = (preferred_ + 1) % endpoints_.size(); }

private:
    http::Client& http_;
    base::Scheduler& scheduler_;
    std::vector<net::Endpoint> endpoints_;
    base::Duration timeout_;
    std::string admin_secret_;
    std::size_t preferred_ = 0;
};

} // namespace bookstore::ctl
