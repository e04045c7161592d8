#pragma once
/// \file
/// The entrance as an outsider sees it: addresses and handshakes, and what `doctor` concludes from them. The
/// frontends check the rest themselves.
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <bookstore/services/findings/alarm.hpp>

#include "bookstorectl/command.hpp"
#include "bookstorectl/hosts/entrance.hpp"

namespace bookstore::ctl {

using HostAddresses = std::set<std::string>;

/// Only the first IPv4 address of an interface counts, because a further one may be shared.
HostAddresses addresses_of_this_machine();
/// Empty if the name is unknown. Debian maps a host's own name to 127.0.1.1, so such a name gets the
/// addresses of this machine.
boost::asio::awaitable<HostAddresses> addresses_of_host(Context& context, std::string host);

/// The entrance_record beside `config_file`, if there is one. Throws CommandFailed.
std::optional<Entrance> recorded_entrance(const std::filesystem::path& config_file);

/// Where customers find a shop with this `frontend.public` and `checkout.url`. Empty: there is nothing to
/// ask.
std::string public_address(const std::string& listener, const std::string& url);

namespace doctor {

using findings::Check, findings::Facts, findings::Finding, findings::Process, findings::Severity;

struct EntranceHost {
    std::string name;
    HostAddresses addresses;
    std::string failure{};    ///< of a TLS handshake for the domain; empty: it succeeds
    bool knows_fault = false; ///< its frontend reports the failure
};

struct EntranceFacts {
    Entrance entrance;
    bool is_recorded = false;     ///< bookstorectl has set the entrance up
    bool has_local_proxy = false; ///< the public listener is on loopback, so each host needs a proxy
    HostAddresses domain_addresses{};
    std::vector<EntranceHost> hosts{}; ///< those with a frontend, unless they are on loopback
    bool survives_a_host = true;       ///< the shop has three hosts or more
    std::string domain_failure{};      ///< of a request to the public address
};

/// Pure.
Check judge_entrance(const EntranceFacts& facts);

/// None without a public address. Sets `visit`.
boost::asio::awaitable<std::optional<Check>> examine_entrance(Context& context, const Facts& shop,
                                                              findings::Visit& visit);

} // namespace doctor
} // namespace bookstore::ctl
