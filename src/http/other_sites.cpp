#include <bookstore/http/other_sites.hpp>

#include <algorithm>
#include <memory>
#include <utility>

#include <bookstore/http/problem.hpp>
#include <bookstore/net/endpoint.hpp>

namespace bookstore::http {
namespace {

bool is_sent_to_a_name(const Request& request) {
    const auto given = request.header("Host");
    if (!given) return false; // every browser sends one
    const auto host = net::parse_endpoint(*given, 80);
    return !host || !(net::is_numeric(*host) || net::is_loopback(*host));
}

/// Browsers send Sec-Fetch-Site only to loopback and over TLS, and Origin with every verb but GET and HEAD.
bool is_sent_by_another_site(const Request& request, const std::vector<std::string>& allowed) {
    const auto origin = request.header("Origin");
    const auto is_allowed = [&](const std::string& one) { return one == "*" || one == origin; };
    if (std::ranges::any_of(allowed, is_allowed)) return false;
    if (const auto site = request.header("Sec-Fetch-Site")) return *site != "same-origin" && *site != "none";
    return origin && *origin != "http://" + std::string(request.header("Host").value_or(""));
}

} // namespace

std::vector<Route> closed_to_other_sites(std::vector<Route> routes,
                                         const std::vector<std::string>& allowed_origins) {
    const auto allowed = std::make_shared<const std::vector<std::string>>(allowed_origins);
    for (Route& route : routes) {
        const bool only_reads = route.verb == Verb::get && route.safe;
        route.handler = [serve = std::move(route.handler), only_reads, allowed](Request& request,
                                                                                Responder responder) {
            if (is_sent_to_a_name(request))
                return std::move(responder).send(
                    problem(403, "Open this server by its IP address or as localhost, not by another name."));
            if (!only_reads && is_sent_by_another_site(request, *allowed))
                return std::move(responder).send(
                    problem(403, "This server takes no changes from the pages of other web sites."));
            serve(request, std::move(responder));
        };
    }
    return routes;
}

} // namespace bookstore::http
