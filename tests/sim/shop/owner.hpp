#pragma once

/// \file
/// Owners who change the settings and the staff. Each answer must fit the journal at a time between the
/// request and the answer.

#include "sim/shop/client.hpp"
#include "sim/shop/mail_server.hpp"

namespace bookstore::shopsim {

class Owner : private Caller {
public:
    /// With `mail`, which outlives this, some people sign in by mail.
    Owner(ClientContext& context, std::uint64_t number, const SimMailServer* mail = nullptr)
        : Caller(context, number), mail_(mail) {}

    boost::asio::awaitable<void> run(const bool& stopped);
    /// Invites somebody, who signs in. Does nothing more if that fails.
    boost::asio::awaitable<void> hire();
    /// Removes that person, who then tries a change at `frontend` when that resumes at `end`.
    boost::asio::awaitable<void> dismiss_during_pause(HostId frontend, base::TimePoint end);

private:
    boost::asio::awaitable<void> save_settings();
    /// Ends the following backup. The replicas must agree on its mark, as on all their data.
    boost::asio::awaitable<void> note_follower(HostId replica);
    boost::asio::awaitable<void> read_postage(HostId frontend);
    /// Hires somebody, who then signs out or is removed.
    boost::asio::awaitable<void> employ();
    /// Returns the code, which must work at once at any frontend. Empty: no mail has come.
    boost::asio::awaitable<std::string> ask_for_link(std::string email);
    boost::asio::awaitable<void> list_staff(HostId frontend, std::string name);
    boost::asio::awaitable<void> try_token(HostId frontend, std::string name, std::string token);

    /// Repeats a change at any frontend, or reads once at `frontend`. The status is 0 without an outcome.
    boost::asio::awaitable<OwnerAnswer> send(http::Request sent, std::optional<HostId> frontend = {});
    void claim(OwnerAnswer answer, OwnerAnswer::Fits fits);

    const SimMailServer* mail_;
    std::string name_, token_; ///< of the last person who was hired; the token is empty after a failure
};

} // namespace bookstore::shopsim
