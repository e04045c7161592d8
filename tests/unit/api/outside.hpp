#pragma once
/// \file
/// The servers that a Shop calls: Stripe, the mail server and a receiver of webhooks.
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <bookstore/services/outside/stand_in.hpp>

namespace bookstore::api {

struct ReceivedMail {
    explicit ReceivedMail(const outside::Mail& mail);

    std::string to, message;       ///< as sent
    std::string id, subject, text; ///< decoded
};

struct Outside {
    static constexpr const char* stripe_url = "http://127.0.0.1:3290";

    explicit Outside(const std::string& stripe_key) : stripe({.secret_key = stripe_key, .url = stripe_url}) {}

    outside::StripeStandIn stripe;
    std::vector<outside::HttpCall> stripe_calls;
    std::optional<outside::Reply> stripe_failure; ///< replaces every answer of `stripe`

    /// The reply to each mail. Nothing: the server takes the mail, and never says so.
    std::function<std::optional<outside::Reply>(const std::string& to)> mail_server = [](const std::string&) {
        return outside::Reply{250};
    };
    base::Duration mail_time{};      ///< until the reply
    std::vector<ReceivedMail> mails; ///< those that the server has taken
    std::vector<ReceivedMail> mails_to(std::string_view address) const;

    std::set<std::string> unconnected; ///< these processes can connect to none of the servers
    base::Duration connect_time{};     ///< until they know it

    base::Duration slow_connect_time{}; ///< of the HTTP calls that can connect
    base::Duration answer_time{};       ///< after the server has handled such a call

    int webhook_status = 204;
    std::string webhook_answer;
    std::vector<outside::HttpCall> webhooks; ///< every attempt

    outside::Reply answer(const outside::HttpCall& call, base::WallTime now);
    std::optional<outside::Reply> answer(const outside::Mail& mail);
};

} // namespace bookstore::api
