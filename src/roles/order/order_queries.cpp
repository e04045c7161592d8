#include "roles/order/services.hpp"
// PLACEHOLDER
namespace bookstore::roles::order {
namespace {
struct PendingA final : Service {
    void start() override {}
};
} // namespace
std::unique_ptr<Service> make_order_queries(const ServiceContext&) {
    return std::make_unique<PendingA>();
}
} // namespace bookstore::roles::order
