#include "roles/order/services.hpp"
// PLACEHOLDER
namespace bookstore::roles::order {
namespace {
struct PendingC final : Service {
    void start() override {}
};
} // namespace
std::unique_ptr<Service> make_payment_service(const ServiceContext&) {
    return std::make_unique<PendingC>();
}
} // namespace bookstore::roles::order
