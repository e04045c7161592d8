#include <bookstore/platform/http/other_sites.hpp>

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/http/problem.hpp>

namespace bookstore::http {
namespace {

/// Browsers always send both headers. PowerShell sends only the first, and Node.js only the second.
bool is_from_browser(const Request& request) {
    return request.header("User-Agent").value_or("").starts_with("Mozilla/") &&
           request.header("Accept-Language");
}

/// Browsers send Sec-Fetch-Site only to loopback and over TLS, and Origin with every verb but GET and HEAD.
/// Without either, any page may have sent the request.
bool is_sent_by_another_site(const Request& request, const std::vector<std::string>& allowed) {
    const auto origin = request.header("Origin");
    const auto is_allowed = [&](const std::string& one) { return one == "*" || one == origin; };
    // A bearer token is safe: a browser sends one to another origin only if that server allows it (CORS).
    if (std::ranges::any_of(allowed, is_allowed) || bearer(request.headers)) return false;
    if (const auto site = request.header("Sec-Fetch-Site")) return *site != "same-origin" && *site != "none";
    if (!origin) return is_from_browser(request);
    return !origin->ends_with("://" + std::string(request.header("Host").value_or("")));
}

} // namespace

bool OwnSites::admits_host(const Request& request) const {
    if (!refuses_names) return true;
    const std::string_view host = request.header("Host").value_or(""); // every browser sends one
    const std::string_view name = host.substr(0, host.find(':'));      // just "[" for an IPv6 address
    return !name.contains('.') || name.find_first_not_of("0123456789.") == std::string_view::npos ||
           std::ranges::count(names, base::lower_ascii(name)) > 0;
}

std::vector<Route> closed_to_other_sites(std::vector<Route> routes,
                                         const std::shared_ptr<const OwnSites>& own) {
    for (Route& route : routes) {
        const bool only_reads = route.verb == Verb::get && route.safe;
        route.handler = [serve = std::move(route.handler), only_reads, own](Request& request,
                                                                            Responder responder) {
            if (!own->admits_host(request))
                return std::move(responder).send(
                    problem(403, "This server does not know the name in your request. Open it by its IP "
                                 "address or as localhost, or put its address into [checkout] url."));
            if (!only_reads && own->refuses_others && is_sent_by_another_site(request, own->origins))
                return std::move(responder).send(
                    problem(403, "This server takes no changes from the pages of other web sites."));
            serve(request, std::move(responder));
        };
    }
    return routes;
}

} // namespace bookstore::http
