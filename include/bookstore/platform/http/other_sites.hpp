#pragma once
/// \file
/// Keeps other web sites that are open in a browser from using the routes that need no credential.
#include <memory>
#include <string>
#include <vector>

#include <bookstore/platform/http/router.hpp>

namespace bookstore::http {

/// The host names and origins that a server accepts as its own.
struct OwnSites {
    bool refuses_others = true; ///< refuses changes sent by pages of other origins
    bool refuses_names = true;  ///< refuses every request whose Host is a foreign name
    /// In lower case. IP addresses and names without a dot need no entry: no stranger can register those.
    std::vector<std::string> names = {};
    std::vector<std::string> origins = {}; ///< origins whose pages may change data; "*": all

    /// False if the Host is a foreign name. A site that points its own name at this host sends that name.
    bool admits_host(const Request& request) const;
};

/// Wraps `routes` so that they answer 403 to a foreign Host, and to a change that a page of a foreign origin
/// asks for. Reads pass, so that links work; browsers hide the answer from such a page. `own` may change
/// between requests.
std::vector<Route>
closed_to_other_sites(std::vector<Route> routes,
                      const std::shared_ptr<const OwnSites>& own = std::make_shared<OwnSites>());

} // namespace bookstore::http
