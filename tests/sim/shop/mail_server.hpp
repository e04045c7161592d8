#pragma once

/// \file
/// A mail server that refuses some mails, defers others for ever, and has a quota and passing troubles.

#include <bookstore/services/outside/network.hpp>
#include <bookstore/shop/mail.hpp>

#include "sim/shop/journal_checker.hpp"
#include "sim/shop/network.hpp"

namespace bookstore::shopsim {

class SimMailServer {
public:
    /// Both outlive this.
    SimMailServer(sim::Schedule& schedule, base::Random& random) : schedule_(schedule), random_(random) {}

    /// Calls `answer` once, outside any loop.
    void send(const outside::Mail& mail, const std::function<void(outside::Reply)>& answer);
    /// Ends the quota and the passing troubles. Bad addresses stay bad.
    void end_faults() { is_faulty_ = false; }
    /// The staff may have removed the mails of this order.
    void note_dismissal(std::uint64_t order) { dismissed_.insert(order); }

    /// The code of the last link to this address at staff.example; empty: none has come.
    std::string code_for(const std::string& email) const {
        return codes_.contains(email) ? codes_.at(email) : "";
    }

    /// Names a mail that the server has not taken, unless the staff sees why or it follows such a one.
    std::optional<std::string> find_missing(const Entries& entries,
                                            const std::vector<shop::UnsentMail>& outbox,
                                            const Observations& seen) const;

private:
    using Key = std::pair<std::uint64_t, bool>; ///< the entry, and whether the mail is for the customer
    enum class Fate : std::uint8_t { taken, refused, deferred };

    outside::Reply reply_to(const Key& key);
    bool is_over_quota();

    sim::Schedule& schedule_;
    base::Random& random_;
    std::map<Key, Fate> fates_;
    std::set<Key> taken_;
    std::map<std::string, std::string> codes_;
    std::set<std::uint64_t> dismissed_;
    std::size_t quota_ = 10; ///< of all mails so far
    base::TimePoint refuses_until_{};
    bool is_faulty_ = true;
};

} // namespace bookstore::shopsim
