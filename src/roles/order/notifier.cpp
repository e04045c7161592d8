#include "roles/order/services.hpp"
// PLACEHOLDER
namespace bookstore::roles::order {
namespace {
struct PendingB final : Service {
    void start() override {}
};
} // namespace
std::unique_ptr<Service> make_notifier(const ServiceContext&) {
    return std::make_unique<PendingB>();
}
} // namespace bookstore::roles::order
