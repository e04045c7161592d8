#pragma once

/// \file
/// Invitations, sign-ins and the tokens of the staff. Codes and tokens never leave the frontend, except in
/// the answer or the mail that hands them out: the catalog gets their hashes.

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {

/// Knows tokens only under a lease, so a removal holds at every frontend once it is answered. A
/// lease lasts too long on a machine whose clocks were stopped, so the leader confirms a token for each
/// change.
class LeasedStaff final : public http::StaffDirectory {
public:
    /// The references outlive this.
    LeasedStaff(const NodeContext& context, SettingsCache& settings, cluster::LeaderClient& catalog)
        : context_(context), settings_(settings), catalog_(catalog) {}

    boost::asio::awaitable<base::result<http::Person>> find(std::string token,
                                                            base::TimePoint deadline) override;
    boost::asio::awaitable<base::result<http::Person>> confirm(std::string token,
                                                               base::TimePoint deadline) override;
    base::result<http::Person> find_now(std::string_view token) override;

private:
    const NodeContext& context_;
    SettingsCache& settings_;
    cluster::LeaderClient& catalog_;
};

} // namespace bookstore::roles::frontend
