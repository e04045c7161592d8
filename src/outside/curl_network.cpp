#include <bookstore/outside/network.hpp>
// PLACEHOLDER
namespace bookstore::outside {
std::unique_ptr<Network> make_curl_network(base::Scheduler&) {
    return nullptr;
}
} // namespace bookstore::outside
