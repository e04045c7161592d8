#pragma once

/// \file
/// The way to servers outside the cluster: Stripe, the mail server and the receivers of webhooks. It is
/// libcurl in production; simulations and tests replace it.

#include <memory>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/checkout_settings.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/message.hpp>

namespace bookstore::outside {

struct HttpCall {
    http::Verb verb = http::Verb::post; ///< get or post
    std::string url;
    http::Headers headers = {};
    std::string body = {};
    base::Duration connect_time = base::seconds(10); ///< for the name, TCP and TLS
    std::size_t answer_bytes_max = 0; ///< a longer answer counts as none; 0: Network::body_bytes_max
    bool public_only = false;         ///< it connects to no private, local or link-local address
};

struct Mail {
    std::string to;      ///< one mailbox
    std::string message; ///< headers and body, as RFC 5322 has them
};

struct Reply {
    /// Of HTTP or SMTP. 0: there was no answer, and the server may have acted all the same.
    int status = 0;
    /// Of HTTP, or the lines with which a mail server has refused the recipient. Not for the log.
    std::string body = {};
    std::string problem = {};        ///< for the log, when there was no answer or a mail was refused
    base::Duration retry_after = {}; ///< of HTTP
    bool has_message = false;        ///< the mail server has answered after it received the message
    bool cannot_connect = false;     ///< no TCP connection in time, no TLS, or no greeting of a mail server
    std::string location = {};       ///< of a redirect, as a whole URL
};

/// Thread: the loop. Calls end by their deadline. Redirects are not followed.
class Network {
public:
    static constexpr std::size_t body_bytes_max = 4u << 20; ///< a longer answer counts as none

    virtual ~Network() = default;
    virtual boost::asio::awaitable<Reply> call(HttpCall request, base::TimePoint deadline) = 0;
    /// Status 250: the server has taken the mail. The steps before the end of the message get a minute at
    /// most.
    virtual boost::asio::awaitable<Reply> send(cluster::MailSettings server, Mail mail,
                                               base::TimePoint deadline) = 0;
};

/// Whether mail must be encrypted: always, except on loopback without a `ca_file`.
bool requires_tls(const cluster::MailSettings& settings);

/// Further calls on one thread of make_curl_network() fail at once.
inline constexpr std::size_t calls_max = 256;
/// Further mails may have to wait until the server has confirmed another one.
inline constexpr std::size_t mails_at_once_max = 8;

/// Works on one thread for HTTP and one for each mail at a time; each starts with its first call. `scheduler`
/// outlives it.
std::unique_ptr<Network> make_curl_network(base::Scheduler& scheduler);

} // namespace bookstore::outside
