#include <bookstore/platform/http/client_address.hpp>

#include <boost/asio/ip/address.hpp>

#include <bookstore/platform/net/endpoint.hpp>

#include "platform/http/wire.hpp"

namespace bookstore::http {
namespace {

std::string& trusted_client_header() {
    static std::string name;
    return name;
}

} // namespace

void trust_client_header(std::string name) {
    trusted_client_header() = std::move(name);
}

std::optional<std::string> forwarded_client(const Request& request) {
    std::string_view list;
    for (const auto& [name, value] : request.headers)
        if (iequals(name, trusted_client_header())) list = value;
    // Some proxies add the client's port.
    const auto last = net::parse_endpoint(trimmed(list.substr(list.rfind(',') + 1)), 1);
    if (!last) return std::nullopt;
    boost::system::error_code not_an_address;
    const auto address = boost::asio::ip::make_address(last->host, not_an_address);
    return not_an_address ? std::nullopt : std::optional(address.to_string());
}

} // namespace bookstore::http
