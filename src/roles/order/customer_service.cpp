#include "roles/order/services.hpp"
// PLACEHOLDER
namespace bookstore::roles::order {
namespace {
struct PendingD final : Service {
    void start() override {}
};
} // namespace
std::unique_ptr<Service> make_customer_service(const ServiceContext&) {
    return std::make_unique<PendingD>();
}
boost::asio::awaitable<base::result<std::optional<shop::Customer>>>
read_customer(OrderReplica&, std::uint64_t, base::TimePoint) {
    co_return base::Errc::not_ready;
}
boost::asio::awaitable<base::result<std::vector<shop::OrderNumber>>>
orders_of_customer(OrderReplica&, std::string, shop::OrderNumber, std::size_t, base::TimePoint) {
    co_return base::Errc::not_ready;
}
} // namespace bookstore::roles::order
