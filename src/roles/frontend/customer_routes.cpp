#include "roles/frontend/checkout_routes.hpp"
// PLACEHOLDER
namespace bookstore::roles::frontend {
std::vector<http::Route> customer_routes(const RouteContext&) {
    return {};
}
} // namespace bookstore::roles::frontend
